//! The job queue for the reader thread. Indexing new events is not urgent, and waking the thread on every iteration of
//! the poll loop would cost more than the indexing itself. Events are therefore held back until the next job is queued
//! or until many have accumulated.

use std::collections::VecDeque;

use crate::limits::INDEX_EVENTS_BUFFERED;
use crate::storage::log::{EventRef, ReadRequest};
use crate::types::{LogIndex, Position, RoomId, Seq};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ReaderJob {
    /// Adds these applied events to the room index.
    Index(Vec<EventRef>),
    /// Resets the room index so that each room ends at the given position and message number.
    Seed(Vec<(RoomId, Position, Seq)>),
    /// Hides the events from entries up to this index.
    Trim(LogIndex),
    Read(ReadRequest),
}

#[derive(Debug, Default)]
pub struct ReaderQueue {
    jobs: VecDeque<ReaderJob>,
}

impl ReaderQueue {
    /// Appends a job.
    pub fn push(&mut self, job: ReaderJob) {
        match (self.jobs.back_mut(), job) {
            (Some(ReaderJob::Index(before)), ReaderJob::Index(mut events)) => before.append(&mut events),
            (_, job) => self.jobs.push_back(job),
        }
    }

    /// Returns a job to the front of the queue because the thread's channel was full.
    pub fn put_back(&mut self, job: ReaderJob) {
        self.jobs.push_front(job);
    }

    /// Returns whether the first job should be sent to the thread now.
    #[must_use]
    pub fn is_due(&self) -> bool {
        match self.jobs.front() {
            Some(ReaderJob::Index(events)) => self.jobs.len() > 1 || events.len() >= INDEX_EVENTS_BUFFERED,
            Some(_) => true,
            None => false,
        }
    }

    #[must_use]
    pub fn is_read(&self) -> bool {
        matches!(self.jobs.front(), Some(ReaderJob::Read(_)))
    }

    /// Takes the first job if it is due.
    pub fn pop(&mut self) -> Option<ReaderJob> {
        if self.is_due() { self.jobs.pop_front() } else { None }
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.jobs.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.jobs.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{GroupId, Part};

    fn events(count: usize) -> ReaderJob {
        let event = EventRef {
            room: RoomId::LOBBY,
            position: Position(1),
            seq: Seq(1),
            group: GroupId::ROOT,
            index: LogIndex(1),
            part: Part(0),
        };
        ReaderJob::Index(vec![event; count])
    }

    #[test]
    fn events_are_held_until_the_next_job_and_precede_it() {
        let mut queue = ReaderQueue::default();
        queue.push(events(2));
        queue.push(events(3));
        assert_eq!((queue.pop(), queue.len()), (None, 1));
        let trim = ReaderJob::Trim(LogIndex(7));
        queue.push(trim.clone());
        queue.push(events(1));
        assert_eq!(queue.pop(), Some(events(5)));
        queue.put_back(events(5));
        assert_eq!(queue.pop(), Some(events(5)));
        assert_eq!(queue.pop(), Some(trim));
        assert_eq!((queue.pop(), queue.is_due(), queue.is_empty()), (None, false, false));
        queue.push(events(INDEX_EVENTS_BUFFERED - 1));
        assert_eq!(queue.pop(), Some(events(INDEX_EVENTS_BUFFERED)));
    }
}
