//! Places `--since` and `--until` in a room's history. Timestamps alone cannot: expired events have none, and a wrong
//! clock may have dated events too late.

use crate::chat::cluster::time_resets::is_in_future;
use crate::cli::commands::tail_options::{StartPosition, TailOptions};
use crate::cli::commands::time::now_ms;
use crate::model::{HistoryAnchor, HistoryRange, MessagePage};
use crate::types::{Position, Seq};

pub(super) const EXPIRED: &str = "earlier messages are no longer retained; some may have been posted after --since";
pub(super) const MISDATED: &str =
    "left out messages that a wrong clock has dated in the future; omit --until to read them";

#[derive(Default)]
pub(in crate::cli::commands) struct TimeLimits {
    /// The limits that the server has yet to place.
    since: Option<u64>,
    until: Option<u64>,
    /// The events before this position were posted until the limit, whatever their timestamps.
    end: Position,
    /// The last message before `end`, if there is one.
    pub last: Option<Seq>,
}

impl TimeLimits {
    /// `last` is the room's latest message.
    pub fn new(tail: &TailOptions, last: Seq) -> TimeLimits {
        let since = if let StartPosition::Since(since) = tail.begin { Some(since) } else { None };
        // A server takes a time in the future for the timestamp of a misdated event.
        let until = tail.until.map(|until| until.min(now_ms()));
        TimeLimits { since: since.filter(|_| last > Seq(0)), until, ..TimeLimits::default() }
    }

    /// Returns the page to read next, until both limits are placed.
    pub fn next_page(&self) -> Option<HistoryRange> {
        let first = self.since.map(|since| HistoryRange::new(HistoryAnchor::Time(since), 0, 1));
        first.or(self.until.map(|until| HistoryRange::new(HistoryAnchor::Time(until + 1), 1, 0)))
    }

    /// Takes that page. Returns whether messages from after `--since` may have expired.
    pub fn push(&mut self, page: &MessagePage) -> bool {
        let info = page.history.as_deref();
        if self.since.take().is_some() {
            let starts_at_oldest = info.is_some_and(|info| info.anchor == info.oldest && info.oldest > Position(1));
            return starts_at_oldest && page.numbers().next() != Some(Seq(1));
        }
        (self.until, self.end) = (None, info.map_or(Position(0), |info| info.anchor));
        self.last = page.numbers().last();
        false
    }

    /// Places `--until` without a page, given the first message after it.
    pub fn end_before(&mut self, (position, seq): (Position, Seq)) {
        (self.end, self.last) = (position, Some(seq.previous()));
    }

    /// Returns whether `--until` is placed.
    pub fn has_end(&self) -> bool {
        self.end > Position(0)
    }

    /// Returns where an event lies in relation to `--until`.
    pub fn place(&self, until: Option<u64>, (position, time_ms): (Position, u64)) -> Place {
        match until {
            Some(until) if time_ms > until && position >= self.end => {
                if is_in_future(time_ms, now_ms()) {
                    Place::Unknown
                } else {
                    Place::After
                }
            }
            _ => Place::Within,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli::commands) enum Place {
    Within,
    After,
    /// The event is dated in the future, so earlier times may follow it.
    Unknown,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::HistoryInfo;

    fn page(oldest: u64, anchor: u64) -> MessagePage {
        let info = HistoryInfo { oldest: Position(oldest), anchor: Position(anchor), ..HistoryInfo::default() };
        MessagePage { history: Some(info.into()), ..MessagePage::default() }
    }

    #[test]
    fn messages_may_be_missing_only_if_no_retained_event_precedes_the_start() {
        for (oldest, anchor, expected) in [(1, 1, false), (5, 6, false), (5, 5, true)] {
            let mut limits = TimeLimits { since: Some(10), ..TimeLimits::default() };
            assert_eq!((limits.push(&page(oldest, anchor)), limits.next_page()), (expected, None));
        }
    }

    #[test]
    fn a_misdated_event_does_not_end_the_period_after_its_date_has_passed() {
        let mut limits = TimeLimits { until: Some(100), ..TimeLimits::default() };
        assert_eq!(limits.next_page(), Some(HistoryRange::new(HistoryAnchor::Time(101), 1, 0)));
        limits.push(&page(1, 8));
        let place = |position, time_ms| limits.place(Some(100), (Position(position), time_ms));
        assert_eq!([place(7, 900), place(8, 100)], [Place::Within; 2]);
        assert_eq!([place(8, 900), place(8, u64::MAX)], [Place::After, Place::Unknown]);
    }
}
