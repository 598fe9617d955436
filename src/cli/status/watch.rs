//! Queries the cluster and prepares the output for `syncnetctl watch`.

use std::collections::BTreeMap;
use std::thread;

use super::query::{StatusClient, Survey, cluster_events, free_space, survey};
use super::report::{ClusterReport, format_events};
use super::rows::FreeSpace;
use crate::cli::commands::render::{sanitize, wrap_line};
use crate::cli::commands::time::{now_ms, rfc3339};
use crate::limits;
use crate::model::ClusterEvent;
use crate::types::{ServerId, Span};

/// What a refresh prints.
#[derive(Clone, Copy)]
pub(crate) enum WatchFormat {
    /// The table, redrawn on a terminal of this width.
    Table { columns: usize },
    /// One line per change.
    Changes,
    /// One JSON object.
    Json,
}

/// What a refresh shows besides the status.
type Details = (FreeSpace, Vec<ClusterEvent>);

/// Queries a cluster periodically, and remembers what it has reported.
pub(crate) struct Watch {
    servers: Vec<String>,
    client: StatusClient,
    timeout: Span,
    previous: Option<ClusterReport>,
    upgrade: Option<String>,
    filter: EventFilter,
}

impl Watch {
    pub fn new(servers: Vec<String>, client: StatusClient, timeout: Span) -> Watch {
        Watch { servers, client, timeout, previous: None, upgrade: None, filter: EventFilter::new(now_ms()) }
    }

    /// Queries the servers, and returns the text to print.
    pub fn refresh(&mut self, format: WatchFormat) -> String {
        let (survey, (free, events)) = self.query(format);
        let report = ClusterReport::next(survey, self.previous.as_ref());
        let now_ms = now_ms();
        let text = match format {
            WatchFormat::Table { columns } => {
                // Move the cursor home and clear below it, which redraws without flicker.
                let clear = if self.previous.is_none() { "\x1b[2J\x1b[H" } else { "\x1b[H\x1b[J" };
                let table = report.watch_table(&free, now_ms);
                clear.to_string() + &wrap(&(table + &format_events(&events)), columns)
            }
            WatchFormat::Changes => {
                let events = self.new_events(events).into_iter();
                let events =
                    events.map(|it| format!("{} event {} {}\n", rfc3339(it.at_ms), it.server, sanitize(&it.text)));
                let lines = report.changes_after(self.previous.as_ref(), &mut self.upgrade).into_iter();
                events.chain(lines.map(|line| format!("{} {line}\n", rfc3339(now_ms)))).collect()
            }
            WatchFormat::Json => report.watch_json(&free, &self.new_events(events), now_ms) + "\n",
        };
        self.previous = Some(report);
        text
    }

    /// Requests the details together with the status, from the servers that were online before. On a slow link, one query after
    /// the other would show an old status. If the status has changed, the details are requested again.
    fn query(&self, format: WatchFormat) -> (Survey, Details) {
        let mut addresses = self.servers.clone();
        // Also query discovered servers, in case the configured ones go down.
        addresses.extend(self.previous.iter().flat_map(ClusterReport::addresses));
        let previous = self.previous.as_ref().map(|report| &report.survey);
        let early = previous.and_then(|it| thread::Builder::new().spawn(self.details_query(it, format)).ok());
        let survey = survey(&addresses, self.timeout, &self.client);
        let states = |survey: &Survey| Vec::from_iter(survey.online().map(|(row, _)| (row.id, row.term, row.serves)));
        // After a change, the thread may be waiting for a server that has hung.
        let early = early.filter(|_| previous.map(states) == Some(states(&survey)));
        let details = early.and_then(|it| it.join().ok()).unwrap_or_else(self.details_query(&survey, format));
        (survey, details)
    }

    fn details_query(&self, survey: &Survey, format: WatchFormat) -> impl FnOnce() -> Details + use<> {
        let (survey, client, timeout, since_ms) =
            (survey.clone(), self.client.clone(), self.timeout, self.filter.since_ms());
        move || {
            let free = || free_space(&survey, timeout, &client);
            let events = |since_ms| cluster_events(&survey, since_ms, timeout, &client);
            match format {
                WatchFormat::Table { .. } => in_parallel(free, || events(0)),
                WatchFormat::Changes => (FreeSpace::new(), events(since_ms)),
                WatchFormat::Json => in_parallel(free, || events(since_ms)),
            }
        }
    }

    fn new_events(&mut self, mut events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
        events.retain(|event| self.filter.admit(event));
        events
    }
}

/// Runs two queries at once, or in turn if no thread can be spawned.
fn in_parallel<A, B: Send>(first: impl FnOnce() -> A, second: impl Fn() -> B + Sync) -> (A, B) {
    thread::scope(|scope| {
        let spawned = thread::Builder::new().spawn_scoped(scope, &second);
        (first(), spawned.ok().and_then(|it| it.join().ok()).unwrap_or_else(&second))
    })
}

/// Passes each event once. Every server records an event at its own time, and the server that is asked can change.
struct EventFilter {
    since_ms: u64,
    /// The last event about each server.
    latest: BTreeMap<ServerId, ClusterEvent>,
}

impl EventFilter {
    pub fn new(since_ms: u64) -> EventFilter {
        EventFilter { since_ms, latest: BTreeMap::new() }
    }

    /// Returns the time after which to ask for events.
    pub fn since_ms(&self) -> u64 {
        self.since_ms
    }

    /// Records an event, and returns whether it is new.
    pub fn admit(&mut self, event: &ClusterEvent) -> bool {
        self.since_ms = event.at_ms;
        // The protocol has no kinds of events. Two servers use the same verb for one, but measure different durations.
        self.latest.insert(event.server, event.clone()).is_none_or(|last| {
            last.text.split(' ').next() != event.text.split(' ').next()
                || last.at_ms.abs_diff(event.at_ms) > limits::CLOCK_TOLERANCE.as_ms()
        })
    }
}

/// Breaks lines that are wider than `columns` at spaces, and indents their continuations.
fn wrap(text: &str, columns: usize) -> String {
    text.lines().map(|line| wrap_line(line, columns, "    ") + "\n").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_that_two_servers_report_passes_once() {
        let mut filter = EventFilter::new(0);
        for (at_ms, server, text, is_new) in [
            (100, "a", "Reconnected after 480 ms.", true),
            (130, "a", "Reconnected after 510 ms and caught up.", false),
            (140, "b", "Reconnected after 480 ms.", true),
            (200, "a", "Became unreachable.", true),
            (900, "a", "Reconnected after 700 ms.", true),
            (1_000, "a", "Lost leadership to b.", true),
            (9_000, "a", "Lost leadership to b.", true),
        ] {
            let event = ClusterEvent { at_ms, server: ServerId::new(server).unwrap(), text: text.to_string() };
            assert_eq!((filter.admit(&event), filter.since_ms()), (is_new, at_ms));
        }
    }

    #[test]
    fn long_lines_break_between_words() {
        assert_eq!(wrap("a   table\n\none two three four five\n", 13), "a   table\n\none two three\n    four five\n");
    }
}
