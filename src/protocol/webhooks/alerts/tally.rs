//! Finds the most common values of each label in bounded memory, with the Misra-Gries algorithm.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::alert::shown;
use crate::limits::{ALERT_FIELDS_MAX, ALERT_LABEL_BYTES_MAX, ALERT_VALUES_COUNTED, ALERT_VALUES_SHOWN};
use crate::protocol::json::Json;
use crate::protocol::webhooks::text::line;
use crate::util::text::truncate::cut;

#[derive(Clone, Default)]
pub struct Tally {
    labels: BTreeMap<String, Counters>,
}

#[derive(Clone, Default)]
struct Counters {
    values: Vec<(String, usize)>,
    /// Whether there were too many values, which makes each count a lower bound.
    has_overflowed: bool,
}

impl Tally {
    pub fn add(&mut self, labels: Json<'_>) {
        for (name, value) in shown(labels).filter(|(name, _)| name.len() <= ALERT_LABEL_BYTES_MAX) {
            if self.labels.len() < ALERT_FIELDS_MAX && !self.labels.contains_key(name) {
                self.labels.insert(name.to_string(), Counters::default());
            }
            if let Some(counters) = self.labels.get_mut(name) {
                counters.add(&cut(value, ALERT_LABEL_BYTES_MAX));
            }
        }
    }

    /// Returns one line per label that has a repeated value, such as `namespace: shop (60), mail (40)`.
    pub fn lines(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
        let labels = self.labels.iter().filter(|(name, _)| is_wanted(name));
        labels
            .filter_map(|(name, counters)| Some(line(&format!("{name}: {}", counters.format()?), usize::MAX)))
            .collect()
    }
}

impl Counters {
    fn add(&mut self, value: &str) {
        if let Some((_, count)) = self.values.iter_mut().find(|(known, _)| known == value) {
            *count += 1;
        } else if self.values.len() < ALERT_VALUES_COUNTED {
            self.values.push((value.to_string(), 1));
        } else {
            self.has_overflowed = true;
            self.values.retain_mut(|(_, count)| {
                *count -= 1;
                *count > 0
            });
        }
    }

    fn format(&self) -> Option<String> {
        let mut values: Vec<_> = self.values.iter().filter(|(_, count)| *count > 1 || !self.has_overflowed).collect();
        values.sort_by_key(|(_, count)| Reverse(*count));
        values.first().filter(|(_, count)| *count > 1)?;
        let at_least = if self.has_overflowed { "+" } else { "" };
        let shown = values.iter().take(ALERT_VALUES_SHOWN).map(|(value, count)| format!("{value} ({count}{at_least})"));
        let others = (self.has_overflowed || values.len() > ALERT_VALUES_SHOWN).then(|| "and others".to_string());
        Some(shown.chain(others).collect::<Vec<_>>().join(", "))
    }
}
