//! Compares a command's output with what the manual shows. Spacing is ignored, `…` stands for any text, and values that
//! differ between runs are masked.

use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

const DAY: &str = "Mon|Tue|Wed|Thu|Fri|Sat|Sun";
const MONTH: &str = "Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec";

struct Mask {
    pattern: Regex,
    replacement: &'static str,
}

static TIME: LazyLock<Regex> = LazyLock::new(|| {
    let date = format!(r"\d{{4}}-\d\d-\d\dT?|(?:{DAY})\b,?|\d\d? (?:{MONTH})\b(?: \d{{4}})?|(?:{MONTH}) \d\d?\b");
    let moment = format!(r"(?:{date}|\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d| UTC| GMT|\b))");
    Regex::new(&format!(r"\b{moment}(?: ?{moment})*")).expect("a valid pattern")
});

static MASKS: LazyLock<Vec<Mask>> = LazyLock::new(|| {
    let duration = r"\d+(?:\.\d+)? ?(?:ms|µs|s|m|min|h|d|(?:second|minute|hour|day)s?)";
    let mask =
        |pattern: &str, replacement| Mask { pattern: Regex::new(pattern).expect("a valid pattern"), replacement };
    vec![
        // An id such as 487d9d4d would also pass for a duration.
        mask(r"\b[0-9a-f]{8,}\b", "<id>"),
        mask(&format!(r"\b{duration}(?: ?{duration})*\b"), "<duration>"),
        mask(r"\b\d[\d.,]* ?(?:B|[KMGT]iB|bytes)\b", "<size>"),
        mask(r#"(^|[ ("_])0\.\d+\.\d+\b(?: \([0-9a-f]{7,}[^)]*\))?"#, "${1}<version>"),
        // A row of `status` counts the connections, which come and go, and the log's entries.
        mask(r"<duration> \d+ \d+ (\d+/\d+)", "<duration> <number> <number> $1"),
        mask(r"operator of server\d", "operator of <server>"),
        mask(r"\b(term|index|pid|PID) \d+", "$1 <number>"),
    ]
});

/// Matches a word that is long enough to be a token or a fingerprint.
static LONG_WORD: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[\w-]{16,}").expect("a valid pattern"));
/// Matches `…` and the part of a word that it has cut off.
static ELLIPSIS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[\w-]*…[\w-]*").expect("a valid pattern"));

fn is_random(word: &str) -> bool {
    word.contains(|c: char| c.is_ascii_digit())
        || (word.contains(char::is_uppercase) && word.contains(char::is_lowercase))
}

fn normalize(text: &str, varies: &[String]) -> String {
    let mut text = Vec::from_iter(text.split_whitespace()).join(" ");
    for pattern in varies {
        let pattern = Regex::new(pattern).unwrap_or_else(|error| panic!("varies: {pattern}: {error}"));
        text = pattern.replace_all(&text, "<varies>").into_owned();
    }
    let mask_word = |word: &Captures<'_>| if is_random(&word[0]) { "<id>".to_string() } else { word[0].to_string() };
    // A timestamp in ISO form starts like a long word.
    text = TIME.replace_all(&text, "<time>").into_owned();
    text = LONG_WORD.replace_all(&text, mask_word).into_owned();
    for mask in MASKS.iter() {
        text = mask.pattern.replace_all(&text, mask.replacement).into_owned();
    }
    text.replace(' ', "")
}

/// Returns whether `shown` describes the whole of `actual`.
pub fn matches(shown: &str, actual: &str, varies: &[String]) -> bool {
    let shown = normalize(&ELLIPSIS.replace_all(shown, "…"), varies);
    let actual = normalize(actual, varies);
    let Some((first, rest)) = shown.split_once('…') else { return shown == actual };
    let (middle, last) = rest.rsplit_once('…').unwrap_or(("", rest));
    let between = actual.strip_prefix(first).and_then(|actual| actual.strip_suffix(last));
    let after = |text: &'_ str, part: &str| text.find(part).map(|at| at + part.len());
    between.is_some_and(|text| middle.split('…').try_fold(0, |at, part| Some(at + after(&text[at..], part)?)).is_some())
}

/// Returns whether the chat has printed the lines of `shown`, among others. A command's reply must be in order, but the
/// room's events, which start with a time or a mark, can arrive before, within or after it.
pub fn matches_chat(shown: &str, actual: &str, varies: &[String]) -> bool {
    let is_event = |line: &&str| line.starts_with('»') || line.get(2..3) == Some(":");
    let (events, reply): (Vec<&str>, Vec<&str>) = shown.lines().partition(is_event);
    let appear = |lines: &[&str]| matches(&format!("… {} …", lines.join(" … ")), actual, varies);
    appear(&reply) && events.iter().all(|event| appear(&[event]))
}

#[test]
fn times_ids_and_spacing_are_ignored() {
    for (shown, actual) in [
        ("ops 2  2027-01-04 09:24:16\nfiring", "ops 2 2031-11-30 23:00:01 firing"),
        (r#"{"id":"038976468011","time":1799054656}"#, r#"{"id":"938976468012","time":1899054657}"#),
        ("key 487d9d4d", "key b391ffc9"),
        ("up 3s, 12 KiB", "up 1m 2s, 1.5 MiB"),
        ("key sha256:4f1a… of ann", "key sha256:99b0aa of ann"),
        ("Restored … as … server1.", "Restored /a as a cluster with server1."),
    ] {
        assert!(matches(shown, actual, &[]), "{shown}");
    }
}

#[test]
fn words_counts_addresses_and_missing_output_are_not_ignored() {
    for (shown, actual) in [
        ("3/3 servers online", "2/3 servers online"),
        ("https://10.0.0.1:8010", "https://10.0.0.2:8010"),
        ("", "a warning"),
        ("done", "a warning\ndone"),
        ("one … two … three", "one three two"),
        ("syncnet_pages_missed_total 0", "syncnet_pages_failed_total 0"),
    ] {
        assert!(!matches(shown, actual, &[]), "{shown}");
    }
}
