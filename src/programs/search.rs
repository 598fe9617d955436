//! The `syncnet search` command and the search query syntax.

use std::time::Duration;

use jiff::Timestamp;

use super::asking::Asker;
use super::render::Style;
use super::time::{Clock, for_people};
use super::{Out, complain, json};
use crate::agent::calls::{Event, Options, Question};
use crate::programs;
use crate::talk::{Hit, Search};
use crate::tls::trust::Trust;

/// Parses search terms: words, phrases and the filters `from:ann`, `in:ops`, `after:10m` and `before:2026-12-01`.
///
/// # Errors
/// Returns a message if a filter is invalid or the query is empty.
pub fn read(typed: &[String], clock: &Clock, now: Timestamp) -> Result<Search, String> {
    let mut search = Search::default();
    for word in typed {
        let (key, value) = word.split_once(':').unwrap_or(("", word));
        let text = || match value.is_empty() {
            true => Err(format!("{key}: must be followed by a name, with no space in between")),
            false => Ok(Some(value.to_string())),
        };
        let moment = || {
            let moment = clock.moment(value, now, None);
            moment.ok_or_else(|| format!("invalid time {value:?}; use {key}:10m, {key}:02:10 or {key}:2026-12-20"))
        };
        match key.to_ascii_lowercase().as_str() {
            "from" => search.user = text()?,
            "in" => search.room = text()?,
            "after" => search.since_ms = moment()?,
            "before" => search.until_ms = Some(moment()?),
            _ => search.words.push(word.clone()),
        }
    }
    if search == Search::default() {
        return Err("no search terms given".to_string());
    }
    Ok(search)
}

/// Splits a line into terms. A quoted phrase is one term.
#[must_use]
pub fn split(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut is_quoted = false;
    for c in line.chars() {
        match c {
            '"' => is_quoted = !is_quoted,
            c if c.is_whitespace() && !is_quoted => words.push(String::new()),
            c => words.last_mut().into_iter().for_each(|word| word.push(c)),
        }
    }
    words.retain(|word| !word.trim().is_empty());
    words
}

/// Formats a search result, preceded by a date line if its day differs from the previous result's.
pub fn lines(hit: &Hit, clock: &mut Clock, style: Style) -> Vec<String> {
    let (day, time) = clock.read(hit.item.time_ms);
    let room = programs::render::clean(&hit.room);
    let line = format!("[{room}] {}", style.item(time, &hit.item));
    day.map(|day| style.faint(&day)).into_iter().chain([line]).collect()
}

/// Output options for search results.
#[derive(Clone, Debug)]
pub struct Form {
    /// Maximum number of results.
    pub count: u64,
    /// Whether to print JSON.
    pub json: bool,
    /// The local clock if stdout is a terminal; piped output uses UTC.
    pub clock: Option<Clock>,
    /// Output styling.
    pub style: Style,
}

/// Runs the search and returns the exit code.
#[must_use]
pub fn run(options: Options, trust: Trust, search: &Search, form: Form, timeout: Option<Duration>) -> u8 {
    let asked = Asker::start(options, trust, timeout).map(|asker| print(asker, search, form));
    match asked {
        Ok(Ok(code)) => code,
        Ok(Err((code, text))) | Err((code, text)) => {
            complain(&text);
            code
        }
    }
}

fn print(mut asker: Asker, search: &Search, mut form: Form) -> Result<u8, (u8, String)> {
    let (mut out, mut before, mut printed) = (Out::default(), None, 0);
    while printed < form.count {
        let Event::Found { hits, .. } = asker.ask(Question::Search { search: search.clone(), before })? else { break };
        for hit in hits.hits.iter().take((form.count - printed) as usize) {
            let lines = match &mut form.clock {
                _ if form.json => vec![json::item(&hit.room, &hit.item)],
                Some(clock) => lines(hit, clock, form.style),
                None => vec![format!(
                    "[{}] {}",
                    programs::render::clean(&hit.room),
                    form.style.item(for_people(hit.item.time_ms), &hit.item)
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
        complain("no messages found");
    }
    Ok(programs::OK)
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::tz::TimeZone;

    #[test]
    fn parses_words_phrases_and_filters() {
        let now = "2026-12-20T02:00:00Z".parse().unwrap();
        let clock = Clock::new(TimeZone::UTC, now);
        let read = |line: &str| read(&split(line), &clock, now);
        let search = read("  disk \"is full\" From:ann in:ops after:10m before:2026-12-20 http://db1/ ").unwrap();
        assert_eq!(search.words, ["disk", "is full", "http://db1/"]);
        assert_eq!((search.user.as_deref(), search.room.as_deref()), (Some("ann"), Some("ops")));
        assert_eq!((search.since_ms, search.until_ms), (1_797_731_400_000, Some(1_797_724_800_000)));
        assert!(read("from:ann").is_ok());
        for (wrong, named) in
            [("", "no search terms"), ("\" \"", "no search terms"), ("from: ann", "from:"), ("after:soon", "soon")]
        {
            assert!(read(wrong).unwrap_err().contains(named), "{wrong}");
        }
    }
}
