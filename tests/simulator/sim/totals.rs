//! The coverage counters of many seeds, and the checks of their rates. The seeds are a random sample, so each check
//! allows for chance.

use std::collections::BTreeMap;

use super::coverage::Coverage;
use super::coverage_minimums::minimums;
use super::mixes::Mix;
use super::tolerances::{Limit, Tolerance};

/// The rates of a run with fewer seeds vary too much to be checked.
pub const LONG_RUN_SEEDS: u64 = 100;
/// A run with fewer seeds can miss the few seeds in which most events of a kind occur, and then underestimates the margin.
const BURST_SEEDS: u64 = 500;
/// A rate may be off by this many standard deviations.
const DEVIATIONS: f64 = 4.0;

#[derive(Clone, Copy, Debug, Default)]
struct Total {
    /// For a counter whose name starts with "longest" or "most", the maximum instead.
    sum: u64,
    sum_of_squares: f64,
    /// The number of seeds in which the counter was not zero.
    seeds: u64,
}

#[derive(Debug, Default)]
pub struct Totals {
    seeds: u64,
    counters: BTreeMap<&'static str, Total>,
}

impl Totals {
    /// Adds the counters of one seed.
    pub fn add(&mut self, coverage: &Coverage) {
        self.seeds += 1;
        for (name, count) in coverage.counters() {
            let total = self.counters.entry(name).or_default();
            total.seeds += u64::from(count > 0);
            if name.starts_with("longest") || name.starts_with("most") {
                total.sum = total.sum.max(count);
            } else {
                total.sum += count;
                total.sum_of_squares += (count as f64).powi(2);
            }
        }
    }

    fn total(&self, name: &str) -> Total {
        self.counters.get(name).copied().unwrap_or_default()
    }

    pub fn get(&self, name: &str) -> u64 {
        self.total(name).sum
    }

    /// Lists each counter with its total and the number of seeds that have reached it.
    pub fn lines(&self) -> String {
        self.counters.iter().map(|(name, it)| format!("  {:>10} in {:>5} seeds  {name}\n", it.sum, it.seeds)).collect()
    }

    /// Describes the counters that are too low and the tolerances that are too frequent.
    pub fn violations(&self, mix: Mix) -> Vec<String> {
        let mut violations = Vec::new();
        if self.get("worlds") < self.seeds {
            violations.push(format!("only {} of {} seeds ran to their end", self.get("worlds"), self.seeds));
        }
        violations.extend(self.shortfalls(mix));
        if self.seeds >= LONG_RUN_SEEDS {
            violations.extend(Tolerance::ALL.iter().filter_map(|tolerance| self.excess(*tolerance)));
        }
        violations
    }

    /// Returns a larger number of seeds, if the run's only violations are counters that may be too low by chance.
    pub fn seeds_needed(&self, mix: Mix) -> Option<u64> {
        let shortfalls = self.shortfalls(mix);
        let is_undecided = self.seeds < BURST_SEEDS && !shortfalls.is_empty() && shortfalls == self.violations(mix);
        is_undecided.then_some(BURST_SEEDS)
    }

    fn shortfalls(&self, mix: Mix) -> Vec<String> {
        if self.seeds < LONG_RUN_SEEDS {
            return Vec::new();
        }
        minimums(mix, self.seeds).into_iter().filter_map(|(name, least)| self.shortfall(name, least)).collect()
    }

    /// Returns how far chance can move a counter's sum from the expected one.
    fn margin(&self, total: Total, expected: u64) -> f64 {
        // Many events come in bursts within one seed, and then vary far more than independent ones.
        let variance = total.sum_of_squares - (total.sum as f64).powi(2) / self.seeds as f64;
        DEVIATIONS * variance.max(expected as f64).sqrt()
    }

    fn shortfall(&self, name: &str, minimum: u64) -> Option<String> {
        let total = self.total(name);
        let is_short = total.sum as f64 + self.margin(total, minimum) < minimum as f64;
        is_short.then(|| format!("{name}: {}, expected at least {minimum}", total.sum))
    }

    fn excess(&self, tolerance: Tolerance) -> Option<String> {
        let (total, limit) = (self.total(tolerance.counter()), tolerance.limit());
        let is_excessive = match limit {
            Limit::PercentOfSeeds(percent) => {
                let share = percent as f64 / 100.0;
                let expected = self.seeds as f64 * share;
                total.seeds as f64 > expected + DEVIATIONS * (expected * (1.0 - share)).sqrt()
            }
            Limit::UsesPerSeed(uses) => {
                let expected = uses * self.seeds;
                total.sum as f64 > expected as f64 + self.margin(total, expected)
            }
        };
        is_excessive.then(|| {
            format!("{tolerance:?} was tolerated {} times in {} seeds; its limit is {limit}", total.sum, total.seeds)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the totals of 1,000 seeds, of which the first `seeds` have this count.
    fn totals(name: &'static str, seeds: u64, count: u64) -> Totals {
        let mut totals = Totals::default();
        for seed in 0..1_000 {
            let mut coverage = Coverage::default();
            coverage.increment("worlds");
            coverage.add(name, if seed < seeds { count } else { 0 });
            totals.add(&coverage);
        }
        totals
    }

    #[test]
    fn a_long_run_fails_if_a_tolerance_is_needed_too_often() {
        for &tolerance in Tolerance::ALL {
            let is_reported = |seeds, count| {
                let violations = totals(tolerance.counter(), seeds, count).violations(Mix::Delivery);
                violations.iter().any(|text| text.starts_with(&format!("{tolerance:?} was tolerated")))
            };
            let reported = match tolerance.limit() {
                Limit::PercentOfSeeds(percent) => [0, 70].map(|extra| is_reported(10 * percent + extra, 5)),
                Limit::UsesPerSeed(uses) => [0, 1].map(|extra| is_reported(1_000, uses + extra)),
            };
            assert_eq!(reported, [false, true], "{tolerance:?}");
        }
    }

    #[test]
    fn only_a_small_run_with_nothing_but_low_counters_needs_more_seeds() {
        let run = |seeds, counters: &[&'static str]| {
            let (mut totals, mut coverage) = (Totals::default(), Coverage::default());
            counters.iter().for_each(|name| coverage.add(name, 1_000_000));
            (0..seeds).for_each(|_| totals.add(&coverage));
            totals
        };
        assert_eq!(run(100, &["worlds"]).seeds_needed(Mix::Swarm), Some(500));
        let all = Vec::from_iter(minimums(Mix::Swarm, 100).into_iter().map(|(name, _)| name).chain(["worlds"]));
        assert_eq!(run(100, &all).seeds_needed(Mix::Swarm), None);
        for failed in [run(500, &["worlds"]), run(100, &[]), run(100, &["worlds", Tolerance::ALL[0].counter()])] {
            assert_eq!(failed.seeds_needed(Mix::Swarm), None);
            assert!(!failed.violations(Mix::Swarm).is_empty());
        }
    }

    #[test]
    fn a_minimum_has_a_margin_that_grows_with_the_bursts() {
        let is_short = |seeds, count| totals("events", seeds, count).shortfall("events", 1_000).is_some();
        assert!(is_short(0, 0) && is_short(800, 1) && is_short(4, 50));
        assert!(!is_short(900, 1) && !is_short(16, 50));
    }
}
