//! Finds where the last N messages of a room start, not counting those that were replaced or deleted. Does no I/O.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use crate::limits;
use crate::model::{Amendment, EventKind, HistoryAnchor, HistoryRange, MessagePage, RoomEvent, RoomInfo, StartAt};
use crate::types::Seq;

/// A search that reads pages backward from the end of a room.
pub(super) struct LastMessages {
    pub count: u32,
    found: u32,
    /// The number of replaced and deleted messages so far.
    pub skipped: u64,
    /// The message after which to start.
    pub after: Seq,
    /// The deleted messages that are yet to be read.
    deleted: BTreeSet<Seq>,
    /// The author and replacement key of each message that was read.
    keys: BTreeSet<(String, String)>,
}

impl LastMessages {
    /// Returns the search and its first page, or `None` if no search could move the start.
    pub fn start(count: u32, room: &RoomInfo) -> Option<(LastMessages, HistoryRange)> {
        let after = Seq(room.seq.0.checked_sub(count.into()).filter(|after| count > 0 && *after > 0)?);
        let search =
            LastMessages { count, found: 0, skipped: 0, after, deleted: BTreeSet::new(), keys: BTreeSet::new() };
        Some((search, HistoryRange::new(HistoryAnchor::Position(room.position.next()), count, 0)))
    }

    /// Returns where to start printing, or the next page to read.
    pub fn push(&mut self, page: &MessagePage) -> ControlFlow<StartAt, HistoryRange> {
        for event in page.events.iter().rev().filter(|event| page.is_in_range(event)) {
            if self.found < self.count {
                self.record(event);
            }
        }
        match page.older().filter(|_| self.found < self.count) {
            Some(at) => ControlFlow::Continue(HistoryRange::new(at, limits::CLIENT_HISTORY_PAGE, 0)),
            None if self.skipped == 0 => ControlFlow::Break(StartAt::Last(self.count)),
            None => ControlFlow::Break(StartAt::AfterSeq(self.after)),
        }
    }

    fn record(&mut self, event: &RoomEvent<'_>) {
        if matches!(&event.what, EventKind::Amended(_, amendment) if **amendment == Amendment::Deleted) {
            self.deleted.insert(event.subject());
        }
        if !event.what.is_message() {
            return;
        }
        let (user, key) = (event.user.to_string(), event.key());
        let is_named = self.keys.remove(&(user.clone(), event.id()));
        let is_replaced = !key.is_empty() && !self.keys.insert((user, key.to_string()));
        if self.deleted.remove(&event.seq) || is_named || is_replaced {
            self.skipped += 1;
        } else {
            self.found += 1;
            self.after = self.after.min(event.seq.previous());
        }
    }
}
