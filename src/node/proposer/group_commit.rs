//! Lets concurrent writers share a sync. Without it, they split into small groups that each need a sync on every server,
//! which costs CPU time and exhausts the I/O operations of a cloud disk. So the leader waits until as many commands are queued
//! as were recently in flight. A single writer never waits, and no one does after a pause of [`limits::GROUP_COMMIT_WINDOW`].

use crate::limits;
use crate::types::{LogIndex, Tick};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct GroupCommit {
    /// The last entry of the previous group, and the group's number of commands.
    previous: (LogIndex, usize),
    /// The most commands that were queued or in that group while it was uncommitted.
    expected: usize,
    window_end: Tick,
    is_waiting: bool,
}

impl GroupCommit {
    /// Returns whether the queued commands, of which there are `count` with `bytes` in all, should wait for more.
    pub fn waits(&mut self, now: Tick, commit: LogIndex, (count, bytes): (usize, usize)) -> bool {
        if commit < self.previous.0 {
            self.expected = self.previous.1 + count;
        }
        let is_small = count < self.expected && bytes < limits::GROUP_COMMIT_BYTES;
        self.is_waiting = count > 0 && is_small && now < self.window_end;
        self.is_waiting
    }

    /// Records that `count` commands were proposed, up to the entry `last`.
    pub fn record_group(&mut self, now: Tick, last: LogIndex, count: usize) {
        let window_end = now.after(limits::GROUP_COMMIT_WINDOW);
        *self = GroupCommit { previous: (last, count), expected: count, window_end, is_waiting: false };
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.is_waiting.then_some(self.window_end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Tick = Tick::from_ms(1000);
    const BEFORE: LogIndex = LogIndex(6);
    const COMMITTED: LogIndex = LogIndex(7);

    fn after_group_of(count: usize) -> GroupCommit {
        let mut group = GroupCommit::default();
        assert!(!group.waits(NOW, BEFORE, (count, 100)));
        group.record_group(NOW, COMMITTED, count);
        group
    }

    #[test]
    fn a_single_writer_never_waits() {
        let mut group = after_group_of(1);
        assert!(!group.waits(NOW, BEFORE, (0, 0)) && !group.waits(NOW, COMMITTED, (1, 100)));
        assert_eq!(group.deadline(), None);
    }

    #[test]
    fn writers_that_have_missed_a_group_wait_for_its_writers() {
        let mut group = after_group_of(3);
        assert!(group.waits(NOW, BEFORE, (2, 100)) && group.waits(NOW, COMMITTED, (4, 100)));
        assert!(!group.waits(NOW, COMMITTED, (5, 100)));
    }

    #[test]
    fn the_wait_ends_with_the_window_or_with_enough_bytes() {
        let (mut group, end) = (after_group_of(3), NOW.after(limits::GROUP_COMMIT_WINDOW));
        assert!(group.waits(NOW, BEFORE, (1, 100)));
        assert_eq!(group.deadline(), Some(end));
        assert!(!group.waits(NOW, BEFORE, (1, limits::GROUP_COMMIT_BYTES)) && !group.waits(end, BEFORE, (1, 100)));
        assert_eq!(group.deadline(), None);
    }
}
