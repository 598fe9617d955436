//! Finds where the last N messages of a room start, not counting those that were replaced or deleted. Does no I/O.

use std::collections::VecDeque;

use super::backlog::Backlog;
use crate::limits;
use crate::model::{RoomEvent, RoomInfo, StartAt};
use crate::types::{Position, Seq};

/// The factor by which the window grows if it has too few messages.
const GROWTH: u64 = 10;

/// A search that reads ever larger windows at the end of a room.
pub(super) struct LastMessages {
    count: u32,
    /// The room's last position and message when the search began.
    end: (Position, Seq),
    window: u64,
    backlog: Backlog,
    /// The latest `count` messages of the window that would be printed.
    visible: VecDeque<Seq>,
}

impl LastMessages {
    /// Returns `None` if no search could move the start.
    pub fn new(count: u32, room: &RoomInfo) -> Option<LastMessages> {
        let (end, backlog) = ((room.position, room.seq), Backlog::new(room.position));
        let search = LastMessages { count, end, window: count.into(), backlog, visible: VecDeque::new() };
        (1..search.window_max()).contains(&search.window).then_some(search)
    }

    /// Returns the start of the window to read.
    pub fn window(&self) -> StartAt {
        StartAt::AfterSeq(Seq(self.end.1.0 - self.window))
    }

    pub fn push(&mut self, event: RoomEvent<'static>) {
        if event.position <= self.end.0 {
            let events = self.backlog.push(event);
            self.record(&events);
        }
    }

    /// Returns where to start printing, or `None` if a larger window must be read.
    pub fn end_window(&mut self) -> Option<StartAt> {
        let rest = self.backlog.finish();
        self.record(&rest);
        if self.visible.len() < self.count as usize && self.window < self.window_max() {
            self.window = (self.window * GROWTH).min(self.window_max());
            self.visible.clear();
            return None;
        }
        let earlier = self.visible.front().filter(|first| first.0 <= self.end.1.0 - u64::from(self.count));
        Some(earlier.map_or(StartAt::Last(self.count), |first| StartAt::AfterSeq(first.previous())))
    }

    fn window_max(&self) -> u64 {
        self.end.1.0.min(limits::CLIENT_LAST_WINDOW_MAX)
    }

    fn record(&mut self, events: &[RoomEvent<'static>]) {
        self.visible.extend(events.iter().filter(|event| event.what.is_message()).map(|event| event.seq));
        self.visible.drain(..self.visible.len().saturating_sub(self.count as usize));
    }
}
