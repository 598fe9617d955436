//! Finds where the last N messages of a room start, not counting those that were replaced or deleted. Does no I/O.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::limits;
use crate::model::{Amendment, EventKind, HistoryAnchor, HistoryRange, MessagePage, RoomEvent, RoomInfo, StartAt};
use crate::types::{Position, Seq};

/// A search that reads backward from the end of a room: first pages, and then spans of raw events.
pub(in crate::cli::commands) struct LastMessages {
    pub count: u32,
    found: u32,
    /// The number of replaced and deleted messages so far.
    skipped: u64,
    /// The message after which to start.
    after: Seq,
    /// The oldest event that was read.
    oldest: Position,
    /// The deleted messages that are yet to be read.
    deleted: BTreeSet<Seq>,
    /// The author and replacement key of each message that was read.
    keys: BTreeSet<(String, String)>,
}

/// What a search needs next.
pub(in crate::cli::commands) enum Step {
    /// Nothing: printing starts here.
    Start(StartAt),
    Page(HistoryRange),
    /// The events at these positions. A page costs the server far more per event, because it looks up each message's
    /// latest version.
    Span(Range<Position>),
}

/// What the search needs to know of an event.
pub(in crate::cli::commands) enum Trace {
    Message { seq: Seq, user: String, key: String, id: String },
    Deletion(Seq),
}

impl Trace {
    pub fn of(event: &RoomEvent<'_>) -> Option<Trace> {
        if matches!(&event.what, EventKind::Amended(_, amendment) if **amendment == Amendment::Deleted) {
            return Some(Trace::Deletion(event.subject()));
        }
        event.what.is_message().then(|| Trace::Message {
            seq: event.seq,
            user: event.user.to_string(),
            key: event.key().to_string(),
            id: event.id(),
        })
    }
}

impl LastMessages {
    /// Returns the search and its first page, or `None` if no search could move the start.
    pub fn start(count: u32, room: &RoomInfo) -> Option<(LastMessages, HistoryRange)> {
        let after = Seq(room.seq.0.checked_sub(count.into()).filter(|after| count > 0 && *after > 0)?);
        let oldest = room.position.next();
        let search = LastMessages {
            count,
            found: 0,
            skipped: 0,
            after,
            oldest,
            deleted: BTreeSet::new(),
            keys: BTreeSet::new(),
        };
        Some((search, HistoryRange::new(HistoryAnchor::Position(oldest), count, 0)))
    }

    pub fn push_page(&mut self, page: &MessagePage) -> Step {
        for event in page.events.iter().rev().filter(|event| page.is_in_range(event)) {
            self.oldest = self.oldest.min(event.position);
            Trace::of(event).into_iter().for_each(|trace| self.record(trace));
        }
        match page.older() {
            Some(at) if self.found < self.count && self.skipped < limits::CLIENT_HISTORY_PAGE.into() => {
                Step::Page(HistoryRange::new(at, limits::CLIENT_HISTORY_PAGE, 0))
            }
            older => self.next_span(older.is_some()),
        }
    }

    /// Takes the events of the span that starts at `start`, oldest first. It `has_expired` if its first events are gone.
    pub fn push_span(&mut self, start: Position, traces: Vec<Trace>, has_expired: bool) -> Step {
        self.oldest = start;
        traces.into_iter().rev().for_each(|trace| self.record(trace));
        self.next_span(!has_expired && start > Position(1))
    }

    fn next_span(&self, has_older: bool) -> Step {
        if has_older && self.found < self.count {
            let start = self.oldest.0.saturating_sub(limits::CLIENT_LAST_SPAN_EVENTS).max(1);
            return Step::Span(Position(start)..self.oldest);
        }
        Step::Start(if self.skipped == 0 { StartAt::Last(self.count) } else { StartAt::AfterSeq(self.after) })
    }

    fn record(&mut self, trace: Trace) {
        match trace {
            _ if self.found == self.count => {}
            Trace::Deletion(seq) => _ = self.deleted.insert(seq),
            Trace::Message { seq, user, key, id } => {
                let is_named = self.keys.remove(&(user.clone(), id));
                let is_replaced = !key.is_empty() && !self.keys.insert((user, key));
                if self.deleted.remove(&seq) || is_named || is_replaced {
                    self.skipped += 1;
                } else {
                    self.found += 1;
                    self.after = self.after.min(seq.previous());
                }
            }
        }
    }
}
