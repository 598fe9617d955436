//! Queries the cluster and prepares the output for `syncnetctl watch`.

mod dashboard;
mod terminal;

pub(crate) use terminal::run as show_dashboard;

use std::collections::BTreeMap;

use super::discovery::discover;
use super::query::{StatusClient, Survey, event_source};
use super::report::ClusterReport;
use super::rows::FreeSpace;
use crate::cli::commands::connection;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::time::{now_ms, rfc3339};
use crate::limits;
use crate::model::ClusterEvent;
use crate::types::{ServerId, Span};
use dashboard::Snapshot;

/// What a refresh prints if it is not shown as a dashboard.
#[derive(Clone, Copy)]
pub(crate) enum WatchFormat {
    /// One line per change.
    Changes,
    /// One JSON object.
    Json,
}

/// Queries a cluster periodically, and remembers what it has reported.
pub(crate) struct Watch {
    servers: Vec<String>,
    client: StatusClient,
    timeout: Span,
    previous: Option<ClusterReport>,
    upgrade: Option<String>,
    filter: EventFilter,
    event_source: Option<ServerId>,
    /// The dashboard's events, which stay on the screen while no server responds.
    shown_events: Vec<ClusterEvent>,
    advice: Option<String>,
}

impl Watch {
    pub fn new(servers: Vec<String>, client: StatusClient, timeout: Span) -> Watch {
        Watch {
            servers,
            client,
            timeout,
            previous: None,
            upgrade: None,
            filter: EventFilter::new(now_ms()),
            event_source: None,
            shown_events: Vec::new(),
            advice: connection::take_address_advice(),
        }
    }

    /// Queries the servers, and returns the text to print.
    pub fn refresh(&mut self, format: WatchFormat) -> String {
        let (survey, free, events) = self.query(self.filter.since_ms());
        let report = ClusterReport::next(survey, self.previous.as_ref());
        let now_ms = now_ms();
        let text = match format {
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

    /// Queries the servers for the dashboard.
    pub(super) fn snapshot(&mut self) -> Snapshot {
        let (survey, free, events) = self.query(0);
        self.advice.take_if(|_| !survey.is_silent());
        if !events.is_empty() {
            self.shown_events = events;
        }
        let report = ClusterReport::next(survey, self.previous.as_ref());
        self.previous = Some(report.clone());
        Snapshot { report, free, events: self.shown_events.clone(), advice: self.advice.clone(), time_ms: now_ms() }
    }

    fn query(&mut self, since_ms: u64) -> (Survey, FreeSpace, Vec<ClusterEvent>) {
        let mut addresses = self.servers.clone();
        // Also query discovered servers, in case the configured ones go down.
        addresses.extend(self.previous.iter().flat_map(ClusterReport::addresses));
        let (survey, mut histories) = discover(&addresses, Some(since_ms), self.timeout, &self.client);
        let free = histories.iter().filter(|(_, it)| it.disk.1 > 0).map(|(id, it)| (*id, it.disk.0)).collect();
        self.event_source = event_source(&survey, self.event_source).map(|(row, _)| row.id);
        let history = self.event_source.and_then(|id| histories.remove(&id));
        (survey, free, history.map(|it| it.events).unwrap_or_default())
    }

    fn new_events(&mut self, mut events: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
        events.retain(|event| self.filter.admit(event));
        events
    }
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
}
