//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `metrics`.

use std::fmt;

use crate::metrics::{DurationHistogram, MetricsPage};
use crate::types::Span;

#[doc(hidden)]
impl DurationHistogram {
    pub fn note(&mut self, duration: Span) {
        self.observe(duration)
    }
}

#[doc(hidden)]
impl MetricsPage {
    pub fn each<T: fmt::Display>(
        &mut self,
        kind: &str,
        name: &str,
        help: &str,
        label: &str,
        values: impl IntoIterator<Item = (impl fmt::Display, T)>,
    ) {
        self.labeled(kind, name, help, label, values)
    }

    pub fn times(&mut self, name: &str, help: &str, in_bucket: &DurationHistogram) {
        self.histogram(name, help, in_bucket)
    }
}
