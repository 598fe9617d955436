//! A differential test: sends the same requests to SyncNet and to a real ntfy server, and compares the statuses and the
//! resulting messages. The requests are in `tests/system/ntfy/*.txt`, and every difference must be listed in `docs/reference/ntfy.md`.
//!
//! ntfy must be in `target/foreign` (see `scripts/test/install_ntfy.sh`) or on the `PATH`. Without it, only SyncNet's side of
//! the listed differences is checked.

mod cases;
mod client;
pub mod servers;
mod transcript;

use std::collections::BTreeSet;
use std::fs;

use cases::Case;
use servers::{Access, Ntfy, SyncNet};

use crate::support::package_dir;
use crate::support::run::run;

const FILES: [(&str, Access); 4] =
    [("publish", Access::Open), ("json", Access::Open), ("subscribe", Access::Open), ("auth", Access::Closed)];

/// Runs the cases of every file with the given access mode on both servers.
fn compare(access: Access) {
    let (syncnet, ntfy) = (SyncNet::start(access), Ntfy::start(access));
    let files = FILES.iter().filter(|(_, mode)| *mode == access);
    let cases: Vec<Case> = files.flat_map(|(file, _)| cases::read(file)).collect();
    let mut failures = Vec::new();
    for (n, case) in cases.iter().enumerate() {
        let ours = transcript::record(case, n, &syncnet.target);
        let record = |n| ntfy.as_ref().map(|ntfy| transcript::record(case, n, &ntfy.target));
        // ntfy delivers in the background, so on a busy machine a new stream may get a message from before it opened.
        // ntfy therefore gets two more attempts at such a case, on other topics. SyncNet gets only one.
        let retries = if case.has_stream() { 2 } else { 0 };
        let mut theirs = record(n);
        for retry in 1..=retries {
            if theirs.as_ref() != Some(&ours) {
                theirs = record(n + retry * cases.len());
            }
        }
        let problem = match &case.difference {
            None if theirs.as_ref().is_some_and(|theirs| *theirs != ours) => "the difference is not listed",
            Some(_) if theirs.as_ref() == Some(&ours) => "the listed difference no longer exists",
            Some(_) if ours != case.expected => "SyncNet's result is not the expected one",
            _ => continue,
        };
        let [ours, theirs] = [ours, theirs.unwrap_or_default()].map(|lines| lines.join("\n    "));
        failures.push(format!("{}: {problem}\n  SyncNet:\n    {ours}\n  ntfy:\n    {theirs}", case.name));
    }
    assert!(failures.is_empty(), "{} of {} cases failed:\n{}", failures.len(), cases.len(), failures.join("\n"));
    if ntfy.is_some() {
        let requests: usize = cases.iter().map(Case::requests).sum();
        let equal = cases.iter().filter(|case| case.difference.is_none()).count();
        println!("{access:?}: {requests} requests in {} cases, of which {equal} have equal results", cases.len());
    }
}

#[test]
fn an_open_server_differs_from_ntfy_only_as_listed() {
    compare(Access::Open);
}

#[test]
fn a_closed_server_differs_from_ntfy_only_as_listed() {
    compare(Access::Closed);
}

#[test]
fn the_manual_lists_exactly_the_differences_that_the_cases_show() {
    let page = fs::read_to_string(package_dir().join("docs/reference/ntfy.md")).unwrap();
    let (_, section) = page.split_once("\n## Differences from ntfy\n").expect("the section exists");
    let rows = section.split("\n## ").next().unwrap().lines().filter_map(|line| line.strip_prefix("| **"));
    let listed: BTreeSet<&str> = rows.map(|row| row.split("**").next().unwrap()).collect();
    let cases: Vec<Case> = FILES.iter().flat_map(|(file, _)| cases::read(file)).collect();
    let shown: BTreeSet<&str> = cases.iter().filter_map(|case| case.difference.as_deref()).collect();
    let unmatched: Vec<_> = listed.symmetric_difference(&shown).collect();
    assert!(unmatched.is_empty(), "in only one of docs/reference/ntfy.md and the cases: {unmatched:?}");
    assert!(cases.iter().filter(|case| case.difference.is_none()).count() >= 100);
}

#[test]
#[ignore = "CI: needs other programs"]
fn the_ntfy_command_publishes_with_files_and_buttons_and_polls_the_result() {
    let Some(program) = servers::find_ntfy() else { return };
    let syncnet = SyncNet::start(Access::Open);
    let (url, directory) = (format!("http://{}/ops", syncnet.target.address), syncnet.cluster.path(""));
    fs::write(directory.join("a.log"), "no space left\n").unwrap();
    fs::write(directory.join("client.yml"), format!("default-host: http://{}\n", syncnet.target.address)).unwrap();
    let ntfy = |subcommand: &str, options: &[&str], message: Option<&str>| {
        let mut command = servers::command(&program, &directory);
        command.args([subcommand, "--config", "client.yml"]).args(options).arg(&url).args(message);
        run(command, "").code(0)
    };
    ntfy("publish", &["--file", "a.log"], Some("backup FAILED"));
    ntfy(
        "publish",
        &["--no-cache", "--markdown", "--actions", "view, Open, http://127.0.0.1/db1"],
        Some("db1 is down"),
    );
    let polled = ntfy("subscribe", &["--poll"], None);
    assert_eq!(polled.texts("message"), ["backup FAILED", "db1 is down"]);
    let file = polled.json().remove(0)["attachment"].take();
    assert_eq!((&file["name"], &file["size"]), (&"a.log".into(), &14.into()));
    assert_eq!(syncnet.cluster.get("server1", file["url"].as_str().unwrap()), "no space left\n");
    let presented = polled.json().remove(1);
    assert_eq!(presented["actions"][0]["url"], "http://127.0.0.1/db1");
    assert_eq!(presented["content_type"], "text/markdown");
}
