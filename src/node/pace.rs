//! A keyed rate limiter (GCRA). Each action costs time, and a key may run ahead of the clock by at most the burst.

use std::collections::BTreeMap;

use crate::types::{Span, Tick};

/// The number of keys above which expired ones are pruned.
const KEPT: usize = 64;

/// A rate limiter with a separate budget for each key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Pace<K> {
    /// How far ahead of the clock a key may run.
    burst: Span,
    /// The time up to which each key has spent its budget.
    until: BTreeMap<K, Tick>,
    /// The number of keys that remained after the last pruning.
    left: usize,
}

impl<K: Ord> Pace<K> {
    #[must_use]
    pub fn new(burst: Span) -> Pace<K> {
        Pace { burst, until: BTreeMap::new(), left: 0 }
    }

    /// Returns how long the key must wait, or `None` if it may proceed now.
    #[must_use]
    pub fn wait(&self, now: Tick, who: &K) -> Option<Span> {
        let ahead = self.until.get(who).map_or(Span(0), |until| until.since(now));
        (ahead > self.burst).then(|| Span(ahead.0 - self.burst.0))
    }

    /// Resets the key's budget.
    pub fn forgive(&mut self, who: &K) {
        self.until.remove(who);
    }

    /// Charges `cost` to the key.
    pub fn spend(&mut self, now: Tick, who: K, cost: Span) {
        if cost == Span(0) {
            return;
        }
        if self.until.len() >= KEPT + 2 * self.left {
            self.until.retain(|_, until| *until > now);
            self.left = self.until.len();
        }
        let until = self.until.entry(who).or_default();
        *until = (*until).max(now).after(cost);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_key_that_exceeds_its_burst_waits() {
        let (second, now) = (Span::from_ms(1000), Tick::from_ms(5000));
        let mut pace = Pace::new(Span::from_ms(2000));
        let mut done = 0;
        while pace.wait(now, &"ann").is_none() {
            pace.spend(now, "ann", second);
            done += 1;
        }
        assert_eq!(done, 3, "the burst, plus the action that exceeds it");
        assert_eq!(pace.wait(now, &"ann"), Some(second));
        assert_eq!(pace.wait(now, &"bob"), None);
        assert_eq!(pace.wait(now.after(second), &"ann"), None);
        pace.forgive(&"ann");
        pace.spend(now, "ann", second);
        assert_eq!(pace.wait(now, &"ann"), None);
    }

    #[test]
    fn prunes_expired_keys() {
        let mut pace = Pace::new(Span(0));
        for n in 0..10_000u64 {
            pace.spend(Tick(n * 1000), n, Span(5000));
        }
        assert!(pace.until.len() < 2 * KEPT, "{}", pace.until.len());
    }
}
