//! A queue of connections that still have work to do. Readiness is edge-triggered, so if a connection exhausts its
//! budget before its socket is drained, the poll will not report it again. This list remembers such connections. The
//! next poll does not block while the list is non-empty.

use std::collections::VecDeque;

use crate::types::ConnId;
use crate::util::ordered_table::OrderedTable;

/// A FIFO queue of connections with pending work, without duplicates.
#[derive(Debug, Default)]
pub struct ReadyList {
    queue: VecDeque<ConnId>,
    queued: OrderedTable<ConnId, ()>,
}

impl ReadyList {
    /// Appends a connection unless it is already queued.
    pub fn push(&mut self, conn: ConnId) {
        if self.queued.insert(conn, ()).is_none() {
            self.queue.push_back(conn);
        }
    }

    /// Removes and returns the first connection.
    pub fn pop(&mut self) -> Option<ConnId> {
        let conn = self.queue.pop_front()?;
        self.queued.remove(&conn);
        Some(conn)
    }

    /// Iterates from front to back.
    pub fn iter(&self) -> impl Iterator<Item = ConnId> {
        self.queue.iter().copied()
    }

    /// Returns the queue length. Callers pop at most this many connections per event loop iteration, so a requeued
    /// connection waits until the next iteration.
    #[must_use]
    pub fn len(&self) -> usize {
        self.queue.len()
    }

    /// Returns whether the queue is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requeued_connection_goes_to_the_back() {
        let mut ready = ReadyList::default();
        for id in [1, 2, 2, 1, 3] {
            ready.push(ConnId(id));
        }
        assert_eq!(ready.len(), 3);
        assert_eq!(ready.pop(), Some(ConnId(1)));
        ready.push(ConnId(1));
        let rest: Vec<_> = std::iter::from_fn(|| ready.pop()).map(|c| c.0).collect();
        assert_eq!(rest, [2, 3, 1]);
        assert!(ready.is_empty());
    }
}
