//! The event loop's timers. The node's deadline is tracked separately. Each key has at most one timer, and setting a
//! key again reschedules its timer. All operations are O(log n), so even 20,000 pending connection timeouts add no work
//! while the server is idle.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

use crate::types::Tick;

/// A set of timers, identified by key.
#[derive(Debug)]
pub struct Timers<K> {
    order: BTreeSet<(Tick, K)>,
    deadlines: HashMap<K, Tick>,
}

impl<K: Copy + Ord + Hash> Default for Timers<K> {
    fn default() -> Self {
        Timers { order: BTreeSet::new(), deadlines: HashMap::new() }
    }
}

impl<K: Copy + Ord + Hash> Timers<K> {
    /// Sets or reschedules the timer for `key`.
    pub fn set(&mut self, key: K, at: Tick) {
        if let Some(before) = self.deadlines.insert(key, at) {
            self.order.remove(&(before, key));
        }
        self.order.insert((at, key));
    }

    /// Cancels the timer for `key`, if any.
    pub fn cancel(&mut self, key: K) {
        if let Some(before) = self.deadlines.remove(&key) {
            self.order.remove(&(before, key));
        }
    }

    /// Returns whether a timer is set for `key`.
    #[must_use]
    pub fn is_set(&self, key: K) -> bool {
        self.deadlines.contains_key(&key)
    }

    /// Returns the earliest deadline.
    #[must_use]
    pub fn next(&self) -> Option<Tick> {
        self.order.first().map(|&(at, _)| at)
    }

    /// Removes and returns the earliest expired timer.
    pub fn due(&mut self, now: Tick) -> Option<K> {
        let &(at, key) = self.order.first()?;
        if at > now {
            return None;
        }
        self.order.pop_first();
        self.deadlines.remove(&key);
        Some(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_fire_in_deadline_order() {
        let mut timers = Timers::default();
        timers.set('b', Tick(20));
        timers.set('a', Tick(30));
        timers.set('c', Tick(10));
        assert_eq!(timers.next(), Some(Tick(10)));
        assert_eq!(timers.due(Tick(9)), None);
        assert_eq!(timers.due(Tick(25)), Some('c'));
        assert_eq!(timers.due(Tick(25)), Some('b'));
        assert_eq!(timers.due(Tick(25)), None);
        assert_eq!(timers.next(), Some(Tick(30)));
    }

    #[test]
    fn setting_a_key_again_reschedules_it() {
        let mut timers = Timers::default();
        timers.set('a', Tick(10));
        timers.set('a', Tick(40));
        assert_eq!(timers.due(Tick(20)), None, "the first deadline was replaced");
        assert!(timers.is_set('a'));
        timers.cancel('a');
        assert!(!timers.is_set('a'));
        assert_eq!(timers.due(Tick(100)), None);
        assert_eq!(timers.next(), None);
    }
}
