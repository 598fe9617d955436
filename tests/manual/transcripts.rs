//! Runs the transcripts of all pages. `SYNCNET_PAGE` selects the pages whose paths contain it, and `SYNCNET_UPDATE_DOCS`
//! replaces wrong output in them with the real one.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Instant;
use std::{env, fs, thread};

use crate::page::{blocks, pages, parse};
use crate::support::generated::{check_list, is_update};
use crate::support::skip::has_curl;
use crate::support::{package_dir, read};
use crate::transcript::{Mismatch, Transcript};

/// Transcripts mostly wait, but each runs three servers.
const PAGES_AT_ONCE: usize = 4;

#[test]
#[ignore = "CI: needs root"]
fn every_transcript_shows_the_real_output() {
    if !has_curl() {
        return;
    }
    let filter = env::var("SYNCNET_PAGE").unwrap_or_default();
    let selected = Vec::from_iter(pages().into_iter().filter(|page| format!("./{page}").contains(&filter)));
    assert!(!selected.is_empty(), "no page matches {filter}");
    let pending = Mutex::new(selected.into_iter());
    let failures = Mutex::new(Vec::new());
    let next = || pending.lock().unwrap().next();
    thread::scope(|scope| {
        for _ in 0..PAGES_AT_ONCE {
            scope.spawn(|| {
                while let Some(page) = next() {
                    let found = check(&page);
                    failures.lock().unwrap().extend(found);
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "\n{}", failures.join("\n\n"));
}

/// Runs a page's transcript, and returns a description of each failure.
fn check(page: &str) -> Vec<String> {
    let is_update = is_update();
    let text = read(page);
    let started = Instant::now();
    let mut transcript = Transcript::new(is_update);
    let mut site = None;
    let result = catch_unwind(AssertUnwindSafe(|| transcript.run(&parse(&text), &mut site)));
    println!("{page}: {} s", started.elapsed().as_secs());
    let describe = |it: &Mismatch| format!("{page}:{}: {}\nprints instead:\n{}", it.lines.start, it.input, it.actual);
    let mut failures = Vec::from_iter(transcript.mismatches.iter().map(describe));
    if is_update && !failures.is_empty() {
        assert!(read(page) == text, "{page} was edited while its transcript ran");
        println!("{}", std::mem::take(&mut failures).join("\n\n"));
        fs::write(package_dir().join(page), updated(&text, &transcript.mismatches)).expect("a writable page");
    }
    if let Err(panic) = result {
        let message = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        let logs = site.map(|site| site.logs()).unwrap_or_default();
        failures.push(format!("{page}:{}: {}\n{logs}", transcript.line, message.unwrap_or_default()));
    }
    failures
}

fn updated(text: &str, mismatches: &[Mismatch]) -> String {
    let mut lines = Vec::from_iter(text.lines().map(str::to_string));
    for mismatch in mismatches.iter().rev() {
        let indent = |line| format!("{}{line}", " ".repeat(mismatch.indent)).trim_end().to_string();
        lines.splice(mismatch.lines.clone(), mismatch.actual.lines().map(indent));
    }
    lines.join("\n") + "\n"
}

/// Keeps the list of the blocks that do not run complete, with their reasons. This test needs no root.
#[test]
fn the_manual_lists_the_transcripts_that_do_not_run() {
    let mut table = String::from("\n| Page | Blocks | Why they do not run |\n|---|--:|---|\n");
    for page in pages() {
        let mut reasons = BTreeMap::<String, usize>::new();
        for reason in blocks(&read(&page)).filter_map(|block| block.directives.not_run) {
            *reasons.entry(reason).or_default() += 1;
        }
        table.extend(reasons.iter().map(|(reason, count)| format!("| `{page}` | {count} | {reason} |\n")));
    }
    check_list("docs/internals/testing.md", "not-run", &(table + "\n"));
}
