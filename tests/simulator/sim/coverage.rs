//! Coverage counters. A run in which nothing happened proves nothing, so the seeds of a long run together must reach
//! a minimum for each counter.

use std::collections::BTreeMap;

/// Coverage counters by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage(BTreeMap<&'static str, u64>);

impl Coverage {
    pub fn add(&mut self, name: &'static str, count: u64) {
        *self.0.entry(name).or_default() += count;
    }

    pub fn increment(&mut self, name: &'static str) {
        self.add(name, 1);
    }

    pub fn get(&self, name: &str) -> u64 {
        self.0.get(name).copied().unwrap_or(0)
    }

    /// Raises the counter to `value` if it is currently lower.
    pub fn record_max(&mut self, name: &'static str, value: u64) {
        let entry = self.0.entry(name).or_default();
        *entry = value.max(*entry);
    }

    pub fn counters(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.0.iter().map(|(name, count)| (*name, *count))
    }

    pub fn lines(&self) -> String {
        self.0.iter().map(|(name, count)| format!("  {count:>9}  {name}\n")).collect()
    }
}
