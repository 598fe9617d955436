//! Prometheus metrics. Each component keeps its own metrics and writes them to a [`MetricsPage`] when scraped.

use std::fmt::{Display, Write};

use crate::types::Span;

/// Metrics in the Prometheus text format.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetricsPage {
    text: String,
}

impl MetricsPage {
    /// Writes a gauge.
    pub fn gauge(&mut self, name: &str, help: &str, value: impl Display) {
        self.write_header("gauge", name, help);
        self.line(name, "", value);
    }

    /// Writes a counter.
    pub fn counter(&mut self, name: &str, help: &str, value: impl Display) {
        self.write_header("counter", name, help);
        self.line(name, "", value);
    }

    /// Writes a metric with one sample per label value. The number of label values must be bounded.
    pub fn labeled<T: Display>(
        &mut self,
        kind: &str,
        name: &str,
        help: &str,
        label: &str,
        values: impl IntoIterator<Item = (impl Display, T)>,
    ) {
        self.write_header(kind, name, help);
        for (label_value, value) in values {
            self.line(name, &format!("{{{label}=\"{label_value}\"}}"), value);
        }
    }

    /// Writes a histogram of durations.
    pub fn histogram(&mut self, name: &str, help: &str, in_bucket: &DurationHistogram) {
        self.write_header("histogram", name, help);
        let mut count = 0;
        for (at, in_bucket) in in_bucket.counts.iter().enumerate() {
            count += in_bucket;
            let bound = BOUNDS_US.get(at).map_or("+Inf".to_string(), |us| seconds(*us).to_string());
            self.line(&format!("{name}_bucket"), &format!("{{le=\"{bound}\"}}"), count);
        }
        self.line(&format!("{name}_sum"), "", seconds(in_bucket.sum_us));
        self.line(&format!("{name}_count"), "", count);
    }

    fn write_header(&mut self, kind: &str, name: &str, help: &str) {
        // Writing to a `String` cannot fail.
        let _ = write!(self.text, "# HELP {name} {help}\n# TYPE {name} {kind}\n");
    }

    fn line(&mut self, name: &str, labels: &str, value: impl Display) {
        let _ = writeln!(self.text, "{name}{labels} {value}");
    }

    #[must_use]
    pub fn into_text(self) -> String {
        self.text
    }
}

/// Converts microseconds to seconds, the unit that Prometheus expects.
#[must_use]
pub fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

/// The inclusive upper bound of each bucket of [`DurationHistogram`].
const BOUNDS_US: [u64; 13] =
    [100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 1_000_000, 5_000_000];

/// A histogram of durations. The last bucket is unbounded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DurationHistogram {
    counts: [u64; BOUNDS_US.len() + 1],
    sum_us: u64,
}

impl DurationHistogram {
    pub fn observe(&mut self, duration: Span) {
        self.counts[BOUNDS_US.partition_point(|bound| *bound < duration.0)] += 1;
        self.sum_us = self.sum_us.saturating_add(duration.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_help_and_type_before_samples() {
        let mut page = MetricsPage::default();
        page.gauge("a_bytes", "What it is.", 3);
        page.labeled("counter", "b_total", "Another.", "reason", [("busy", 1), ("old", 2)]);
        let expected = "# HELP a_bytes What it is.\n# TYPE a_bytes gauge\na_bytes 3\n\
                      # HELP b_total Another.\n# TYPE b_total counter\nb_total{reason=\"busy\"} 1\nb_total{reason=\"old\"} 2\n";
        assert_eq!(page.into_text(), expected);
    }

    #[test]
    fn histogram_buckets_are_cumulative() {
        let mut times = DurationHistogram::default();
        for us in [0, 100, 101, 60_000_000] {
            times.observe(Span(us));
        }
        let mut page = MetricsPage::default();
        page.histogram("t_seconds", "Times.", &times);
        let text = page.into_text();
        for line in [
            "t_seconds_bucket{le=\"0.0001\"} 2\n",
            "t_seconds_bucket{le=\"0.00025\"} 3\n",
            "t_seconds_bucket{le=\"5\"} 3\n",
            "t_seconds_bucket{le=\"+Inf\"} 4\n",
            "t_seconds_sum 60.000201\n",
            "t_seconds_count 4\n",
        ] {
            assert!(text.contains(line), "{line}{text}");
        }
    }
}
