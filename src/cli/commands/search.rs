//! The `syncnet search` command and the search query syntax.

use std::time::Duration;

use jiff::Timestamp;

use super::connection::Requester;
use super::render::Style;
use super::time::{LocalClock, format_utc, time_warning};
use super::{Output, json, print_error};
use crate::cli::commands;
use crate::client::core::calls::{Event, Options, Query};
use crate::model::{Hit, Search};
use crate::tls::trust::TlsConnector;

/// The characters that enclose a phrase, including those that phones and word processors substitute.
const QUOTES: [char; 4] = ['"', '“', '”', '„'];

/// What a user at a terminal is told about a search without results.
pub(crate) const NO_RESULTS: &str = "no messages found; a term of the form contains:TEXT also matches inside words";

/// Parses search terms: words, phrases, `contains:TEXT` and the filters `from:ann`, `in:ops`, `after:10m` and `before:2026-12-01`.
///
/// # Errors
/// Returns a message if a filter is invalid or the query is empty.
pub fn parse_query(terms: &[String], clock: &LocalClock, now: Timestamp) -> Result<Search, String> {
    let mut search = Search::default();
    for word in terms {
        let (key, value) = word.split_once(':').unwrap_or(("", word));
        let value = value.trim_matches(QUOTES);
        let text = || match value.is_empty() {
            true => Err(format!("{key}: must be followed by a name, with no space in between")),
            false => Ok(Some(value.to_string())),
        };
        let time = || clock.parse_option(value, now, None).map_err(|text| format!("{key}: {text}"));
        match key.to_ascii_lowercase().as_str() {
            "from" => search.user = text()?,
            "in" => search.room = text()?,
            "after" => search.since_ms = time()?,
            "before" => search.until_ms = Some(time()?),
            // Quotes reach this point if they were protected from the shell, or enclose the name of a filter.
            _ if word[filter_length(word)..].starts_with(QUOTES) => {
                search.words.extend(split(word).iter().map(|term| term.trim_matches(QUOTES).to_string()))
            }
            _ => search.words.push(word.clone()),
        }
    }
    if search == Search::default() {
        return Err("no search terms given".to_string());
    }
    Ok(search)
}

/// Returns a warning about the first filter whose time may not mean what the user expects.
pub(crate) fn query_warning(terms: &[String]) -> Option<String> {
    let is_time = |key: &str| key.eq_ignore_ascii_case("after") || key.eq_ignore_ascii_case("before");
    let mut filters = terms.iter().filter_map(|word| word.split_once(':')).filter(|(key, _)| is_time(key));
    filters.find_map(|(_, value)| time_warning(value.trim_matches(QUOTES)))
}

/// Splits a line into terms. A quoted phrase is one term, and keeps its quotes only if it would look like a filter. A quote
/// within a word, as in `job="api"`, is part of the word.
#[must_use]
pub fn split(line: &str) -> Vec<String> {
    let (mut terms, mut rest) = (Vec::new(), line.trim_start());
    while !rest.is_empty() {
        let (term, tail) = first_term(rest);
        terms.extend(Some(term).filter(|term| !term.is_empty()));
        rest = tail.trim_start();
    }
    terms
}

/// Returns the first term, which may be empty, and the text after it.
fn first_term(text: &str) -> (String, &str) {
    let (filter, value) = text.split_at(filter_length(text));
    let Some(quoted) = value.strip_prefix(QUOTES) else {
        let (word, tail) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        return (word.to_string(), tail);
    };
    let (phrase, tail) = quoted.split_once(QUOTES).unwrap_or((quoted, ""));
    let (star, tail) = tail.split_at(usize::from(tail.starts_with('*')));
    let term = match phrase.trim() {
        phrase if phrase.is_empty() || !filter.is_empty() => format!("{filter}{phrase}"),
        phrase if filter_length(phrase) > 0 => format!("\"{phrase}{star}\""),
        phrase => format!("{phrase}{star}"),
    };
    (term, tail)
}

/// Returns the length of the filter name and colon at the start of a text, or 0 if there is none.
fn filter_length(text: &str) -> usize {
    let is_prefix = |name: &&str| text.get(..name.len()).is_some_and(|start| start.eq_ignore_ascii_case(name));
    ["from:", "in:", "after:", "before:", Search::CONTAINS].into_iter().find(is_prefix).map_or(0, str::len)
}

/// Formats a search result, preceded by a date line if its day differs from the previous result's.
pub fn lines(hit: &Hit, clock: &mut LocalClock, style: Style) -> Vec<String> {
    let (day, time) = clock.format(hit.item.time_ms);
    let room = commands::render::sanitize(&hit.room);
    let number = style.dim(&format!("(message {})", hit.item.subject()));
    let line = format!("[{room}] {}  {number}", style.event_line(time, &commands::render::expand_tabs(&hit.item)));
    day.map(|day| style.dim(&day)).into_iter().chain([line]).collect()
}

/// Output options for search results.
#[derive(Clone, Debug)]
pub struct SearchOutput {
    /// Maximum number of results.
    pub count: u64,
    /// Print each result as a JSON object on its own line instead of as text.
    pub json: bool,
    /// Formats timestamps in local time if stdout is a terminal. `None` for piped output, which uses UTC.
    pub clock: Option<LocalClock>,
    /// Output styling.
    pub style: Style,
}

/// Runs the search and returns the exit code.
#[must_use]
pub fn run(
    options: Options,
    trust: TlsConnector,
    search: &Search,
    output: SearchOutput,
    timeout: Option<Duration>,
) -> u8 {
    let result = Requester::start(options, trust, timeout).map(|requester| print(requester, search, output));
    match result {
        Ok(Ok(code)) => code,
        Ok(Err(failure)) | Err(failure) => commands::report(failure),
    }
}

fn print(mut requester: Requester, search: &Search, mut output: SearchOutput) -> Result<u8, (u8, String)> {
    let (mut out, mut before, mut printed) = (Output::default(), None, 0);
    while printed < output.count {
        let Event::Found { hits, .. } = requester.query(Query::Search { search: search.clone(), before })? else {
            break;
        };
        for hit in hits.hits.iter().take((output.count - printed) as usize) {
            let lines = match &mut output.clock {
                _ if output.json => vec![json::event_line(&hit.room, &hit.item, None)],
                Some(clock) => lines(hit, clock, output.style),
                None => vec![format!(
                    "[{}] {}",
                    commands::render::sanitize(&hit.room),
                    output.style.event_line(format_utc(hit.item.time_ms), &hit.item)
                )],
            };
            printed += 1;
            if let Err(stop) = lines.iter().try_for_each(|line| out.line(line)) {
                return Ok(stop.code());
            }
        }
        if let Err(stop) = out.flush() {
            return Ok(stop.code());
        }
        match hits.more {
            Some(more) if before.is_none_or(|before| more < before) => before = Some(more),
            _ => break,
        }
    }
    if printed == 0 {
        print_error(if output.clock.is_some() { NO_RESULTS } else { "no messages found" });
    }
    Ok(commands::EXIT_OK)
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::tz::TimeZone;

    #[test]
    fn passes_the_shared_cases() {
        let cases: serde_json::Value =
            serde_json::from_str(include_str!("../../../tests/cases/searches.json")).unwrap();
        let (clock, now) = (LocalClock::local(), Timestamp::now());
        for case in cases["queries"].as_array().unwrap() {
            let search = match parse_query(&split(case["text"].as_str().unwrap()), &clock, now) {
                Ok(search) => search,
                Err(error) => {
                    assert!(case["error"].as_str().is_some_and(|expected| error.contains(expected)), "{case}: {error}");
                    continue;
                }
            };
            let since = Some(search.since_ms).filter(|since| *since > 0);
            let found = serde_json::json!([search.words, search.user, search.room, since, search.until_ms]);
            assert_eq!(found, serde_json::json!(["words", "user", "room", "since", "until"].map(|key| &case[key])));
        }
        assert_eq!(parse_query(&["\"link down\"".to_string()], &clock, now).unwrap().words, ["link down"]);
    }

    #[test]
    fn parses_words_phrases_and_filters() {
        let now = "2026-12-20T02:00:00Z".parse().unwrap();
        let clock = LocalClock::new(TimeZone::UTC, now);
        let read = |line: &str| parse_query(&split(line), &clock, now);
        let search = read("  disk \"is full\" From:ann in:ops after:10m before:2026-12-20 http://db1/ ").unwrap();
        assert_eq!(search.words, ["disk", "is full", "http://db1/"]);
        assert_eq!((search.user.as_deref(), search.room.as_deref()), (Some("ann"), Some("ops")));
        assert_eq!((search.since_ms, search.until_ms), (1_797_731_400_000, Some(1_797_724_800_000)));
        assert!(read("from:ann").is_ok());
        for (invalid, expected) in
            [("", "no search terms"), ("\" \"", "no search terms"), ("from: ann", "from:"), ("after:soon", "soon")]
        {
            assert!(read(invalid).unwrap_err().contains(expected), "{invalid}");
        }
    }
}
