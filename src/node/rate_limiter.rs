//! A keyed rate limiter based on the generic cell rate algorithm (GCRA). Each key has a timestamp, which every action
//! advances by its cost. A key must wait while its timestamp is ahead of the clock by more than the burst.

use std::collections::BTreeMap;

use crate::types::{Span, Tick};

/// The number of keys above which expired ones are pruned.
const PRUNE_THRESHOLD: usize = 64;

/// A rate limiter with a separate budget for each key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RateLimiter<K> {
    /// How far a key's timestamp may be ahead of the clock.
    burst: Span,
    /// The time up to which each key has spent its budget.
    until: BTreeMap<K, Tick>,
    /// The number of keys that remained after the last pruning.
    len_after_prune: usize,
}

impl<K: Ord> RateLimiter<K> {
    #[must_use]
    pub fn new(burst: Span) -> RateLimiter<K> {
        RateLimiter { burst, until: BTreeMap::new(), len_after_prune: 0 }
    }

    /// Returns how long the key must wait, or `None` if it may proceed now.
    #[must_use]
    pub fn wait(&self, now: Tick, key: &K) -> Option<Span> {
        let ahead = self.until.get(key).map_or(Span(0), |until| until.since(now));
        (ahead > self.burst).then(|| Span(ahead.0 - self.burst.0))
    }

    /// Resets the key's budget.
    pub fn reset(&mut self, key: &K) {
        self.until.remove(key);
    }

    /// Charges `cost` to the key.
    pub fn spend(&mut self, now: Tick, key: K, cost: Span) {
        if cost == Span(0) {
            return;
        }
        if self.until.len() >= PRUNE_THRESHOLD + 2 * self.len_after_prune {
            self.until.retain(|_, until| *until > now);
            self.len_after_prune = self.until.len();
        }
        let until = self.until.entry(key).or_default();
        *until = (*until).max(now).after(cost);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_key_that_exceeds_its_burst_waits() {
        let (second, now) = (Span::from_ms(1000), Tick::from_ms(5000));
        let mut limiter = RateLimiter::new(Span::from_ms(2000));
        let mut done = 0;
        while limiter.wait(now, &"ann").is_none() {
            limiter.spend(now, "ann", second);
            done += 1;
        }
        assert_eq!(done, 3, "the burst, plus the action that exceeds it");
        assert_eq!(limiter.wait(now, &"ann"), Some(second));
        assert_eq!(limiter.wait(now, &"bob"), None);
        assert_eq!(limiter.wait(now.after(second), &"ann"), None);
        limiter.reset(&"ann");
        limiter.spend(now, "ann", second);
        assert_eq!(limiter.wait(now, &"ann"), None);
    }

    #[test]
    fn prunes_expired_keys() {
        let mut limiter = RateLimiter::new(Span(0));
        for n in 0..10_000u64 {
            limiter.spend(Tick(n * 1000), n, Span(5000));
        }
        assert!(limiter.until.len() < 2 * PRUNE_THRESHOLD, "{}", limiter.until.len());
    }
}
