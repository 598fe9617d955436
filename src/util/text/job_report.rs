//! Shortens the report of a job, which has the exit status in its first line and usually the error in its last lines.
//!
//! The results can be part of the replicated state, so a change to them needs a feature level.

use super::truncate::{OMISSION, shorten};

/// How `syncnet send --run` and the job monitors start a text that continues with a job's output.
const FIRST_WORDS: [&str; 2] = ["The job exited with ", "The job reported a failure."];

/// Below this, neither end of a report would be legible.
const SPLIT_BYTES_MIN: usize = 32;

pub(crate) fn is_job_report(text: &str) -> bool {
    FIRST_WORDS.iter().any(|words| text.starts_with(words))
}

/// Shortens a message's text to `bytes_max`. A job report loses its middle, and any other text its end.
pub(crate) fn shorten_message(text: &str, bytes_max: usize) -> String {
    if is_job_report(text) { keep_first_and_last_lines(text, bytes_max) } else { shorten(text, bytes_max) }
}

/// Replaces the lines after the first with [`OMISSION`], except for as many of the last ones as fit into `bytes_max`.
pub(crate) fn keep_first_and_last_lines(text: &str, bytes_max: usize) -> String {
    let must_split = text.len() > bytes_max && bytes_max >= SPLIT_BYTES_MIN;
    let Some((first_line, output)) = text.split_once('\n').filter(|_| must_split) else {
        return shorten(text, bytes_max);
    };
    let output = output.trim_end();
    let space = bytes_max - OMISSION.len();
    // A long first line gives up to half of the space to the last line.
    let last_line = output.rsplit('\n').next().unwrap_or_default();
    let head = shorten(first_line, space - last_line.len().min(space / 2));
    let tail = last_lines(output, space - head.len());
    let separator = if tail.len() == output.len() { "\n" } else { OMISSION };
    [&head, separator, tail].concat()
}

/// Returns the end of a text. It starts with a whole line, unless that would leave more than half of `bytes_max` unused.
fn last_lines(text: &str, bytes_max: usize) -> &str {
    let (omitted, end) = text.split_at(text.ceil_char_boundary(text.len().saturating_sub(bytes_max)));
    match end.split_once('\n') {
        _ if omitted.is_empty() || omitted.ends_with('\n') => end,
        Some((_, lines)) if lines.len() >= bytes_max / 2 => lines,
        _ => end,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn a_report_keeps_its_first_line_and_its_last_lines() {
        let copied: String = (1..=200).map(|n| format!("copied file-{n}\n")).collect();
        let report = format!("The job exited with 1.\n{copied}ERROR: no space left");
        assert_eq!(shorten_message(&report, 70), "The job exited with 1.\n[…]\ncopied file-200\nERROR: no space left");
        assert_eq!(shorten_message(&report, 45), "The job exited w…\n[…]\nRROR: no space left");
        assert_eq!(shorten_message(&report, 10), "The job…");
    }

    #[test]
    fn any_report_fits_and_keeps_its_end_and_any_other_text_loses_its_end() {
        let long = "x".repeat(90);
        let pieces = ["a", "é", "😀", "\n", " ", "…", &long];
        for seed in 0..5000 {
            let mut rng = Rng::new(seed);
            let output: String = (0..rng.below(30)).map(|_| *rng.pick(&pieces).unwrap()).collect();
            let bytes_max = rng.between(8, 300) as usize;
            assert_eq!(shorten_message(&output, bytes_max), shorten(&output, bytes_max), "seed {seed}");

            let report = format!("{}{output}\nfailed", rng.pick(&FIRST_WORDS).unwrap());
            let short = shorten_message(&report, bytes_max);
            assert!(short.len() <= bytes_max && short.starts_with("The j"), "seed {seed}: {short}");
            assert!(bytes_max < SPLIT_BYTES_MIN || short.ends_with("\nfailed"), "seed {seed}: {short}");
            assert_eq!(short == report, report.len() <= bytes_max, "seed {seed}");
        }
    }
}
