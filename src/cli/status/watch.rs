//! Prepares the output of `syncnetctl watch`.

use std::collections::BTreeMap;

use crate::cli::commands::render::wrap_line;
use crate::limits;
use crate::model::ClusterEvent;
use crate::types::ServerId;

/// Passes each event once. Every server records an event at its own time, and the server that is asked can change.
pub(crate) struct EventFilter {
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
pub(crate) fn wrap(text: &str, columns: usize) -> String {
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
