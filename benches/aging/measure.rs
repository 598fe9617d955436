//! Times reads of early messages and searches, from sending the native request to decoding the response.

use std::time::Instant;

use crate::interfaces::{Interface, Native, Read};
use crate::samples::Sample;
use crate::{Server, texts};

const READ_TARGET_MS: u32 = 50;
const SEARCH_TARGET_MS: u32 = 500;
const READS: usize = 101;
const SEARCHES: usize = 5;

/// Prints a line `TITLE|MEDIAN|HIGHEST|UNIT|TARGET` for each request.
pub fn measure(samples: &[Sample], server: &Server) {
    let early = || samples.iter().filter(|sample| sample.is_early);
    for (title, read, samples) in [
        ("Old page of 50 messages", Read::Page, Vec::from_iter(early())),
        ("Old thread", Read::Thread, early().filter(|sample| sample.thread.len() > 1).collect()),
        ("Pin list", Read::Pins, early().filter(|sample| !sample.pins.is_empty()).collect()),
    ] {
        let run = |sample: &Sample| time_ms(server, sample.reader, |client| drop(client.read(sample, read)));
        report(title, samples.into_iter().take(READS).map(run).collect(), READ_TARGET_MS);
    }
    // The least common word of the vocabulary occurs a few times in each segment, so a page of hits spans many of them.
    let [common, uncommon] = [1, texts::VOCABULARY].map(|rank| String::from_iter(texts::word(rank)));
    for (frequency, word, expected) in [
        ("common", &*common, 2..=usize::MAX),
        ("uncommon", &*uncommon, 0..=usize::MAX),
        ("rare", texts::RARE_WORD, 1..=1),
        ("absent", texts::ABSENT_WORD, 0..=0),
    ] {
        let prefixes = [4, 3, 2].map(|letters| (format!("{letters}-letter prefix"), format!("{}*", &word[..letters])));
        let inside = ("text inside words".to_string(), format!("contains:{word}"));
        for (form, term) in [("word".to_string(), word.to_string()), inside].into_iter().chain(prefixes) {
            let search = |client: &mut Native| {
                let hits = client.find(&term, None).len();
                assert!(expected.contains(&hits), "{hits} hits for {term}");
            };
            let times = (0..SEARCHES).map(|account| time_ms(server, account, search)).collect();
            report(&format!("Search: {frequency} {form}"), times, SEARCH_TARGET_MS);
        }
    }
}

fn time_ms(server: &Server, account: usize, request: impl Fn(&mut Native)) -> f64 {
    let mut client = Native::connect(server, account);
    let started = Instant::now();
    request(&mut client);
    started.elapsed().as_secs_f64() * 1000.0
}

fn report(title: &str, mut times: Vec<f64>, target: u32) {
    times.sort_by(f64::total_cmp);
    println!("{title}|{:.1}|{:.1}|ms|{target}", times[times.len() / 2], times[times.len() - 1]);
}
