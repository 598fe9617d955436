//! Compares what each interface returns with the samples.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Mutex;

use crate::Server;
use crate::interfaces::{CommandLine, Http, Interface, Native, Read, WebSocket};
use crate::samples::Sample;
use crate::timeline::{Shown, fold, hit};

/// The number of wrong answers that are printed for each interface and request.
const EXAMPLES: usize = 3;

/// An interface and a request.
type Check = (&'static str, &'static str);

/// The numbers of answers and of wrong answers, by interface and request.
#[derive(Default)]
struct Results(Mutex<BTreeMap<Check, (usize, usize)>>);

/// Divides the samples among the servers.
pub fn verify(samples: &[Sample], program: &Path, servers: &[Server]) -> ExitCode {
    let results = &Results::default();
    std::thread::scope(|scope| {
        for (server, share) in servers.iter().zip(samples.chunks(samples.len().div_ceil(servers.len()))) {
            scope.spawn(move || {
                let home = tempfile::tempdir().expect("a temporary directory");
                for sample in share {
                    results.check(sample, Native::connect(server, sample.reader));
                    results.check(sample, WebSocket::connect(server, sample.reader));
                    results.check(sample, Http(server));
                    results.check(sample, CommandLine { server, program, home: home.path() });
                }
            });
        }
    });
    let counts = results.0.lock().expect("no thread has panicked").clone();
    let mut lines = BTreeMap::<&str, Vec<String>>::new();
    for ((interface, request), (all, wrong)) in &counts {
        lines.entry(interface).or_default().push(format!("{request} {}/{all}", all - wrong));
    }
    for (interface, requests) in lines {
        println!("  Right answers, {interface}: {}", requests.join(", "));
    }
    if counts.values().all(|&(_, wrong)| wrong == 0) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

impl Results {
    fn check<I: Interface>(&self, sample: &Sample, mut interface: I) {
        for (read, request, expected) in [
            (Read::Number, "number", sample.message.as_slice()),
            (Read::Page, "page", if I::HAS_SHORT_PAGES { &sample.short_page } else { &sample.page }),
            (Read::Thread, "thread", &sample.thread),
            (Read::Pins, "pins", &sample.pins),
        ] {
            let Some(events) = interface.read(sample, read) else { continue };
            let mut expected = expected.to_vec();
            if read != Read::Page || !I::HAS_AMENDMENTS {
                expected.iter_mut().for_each(|shown| (shown.has_reaction, shown.is_pinned) = (false, false));
            }
            self.compare(sample, (I::NAME, request), &fold(&events), &expected);
            if let (Read::Thread, Some(contents), Some(event)) = (read, &sample.file_contents, events.first()) {
                let bytes = interface.download(sample, &event["attachment"]);
                self.compare(sample, (I::NAME, "download"), &[String::from_utf8_lossy(&bytes)], &[contents.into()]);
            }
        }
        let current = sample.message.iter().map(|Shown { seq, text, .. }| (text, Some((*seq, text.clone()))));
        for (phrase, expected) in current.chain(sample.removed_texts.iter().map(|text| (text, None))) {
            let Some(hits) = interface.search(sample, phrase) else { continue };
            self.compare(sample, (I::NAME, "search"), &Vec::from_iter(hits.iter().map(hit)), expected.as_slice());
        }
    }

    fn compare<T: Debug + PartialEq>(
        &self,
        sample: &Sample,
        key: (&'static str, &'static str),
        actual: &[T],
        expected: &[T],
    ) {
        let mut counts = self.0.lock().expect("no thread has panicked");
        let (all, wrong) = counts.entry(key).or_default();
        *all += 1;
        *wrong += usize::from(actual != expected);
        if actual != expected && *wrong <= EXAMPLES {
            let Sample { category, room_name, first_seq, .. } = sample;
            println!("  WRONG: {} {} for message {first_seq} in {room_name} ({category})", key.0, key.1);
            expected.iter().filter(|item| !actual.contains(item)).for_each(|item| println!("    missing {item:?}"));
            actual.iter().filter(|item| !expected.contains(item)).for_each(|item| println!("    unexpected {item:?}"));
        }
    }
}
