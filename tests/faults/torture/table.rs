//! Summarizes the downtime caused by each kind of fault.

use std::fmt::Write as _;
use std::time::Duration;

use super::faults::{ALL, Fault};
use super::trial::Mode;

pub struct FaultRecord {
    pub kind: Fault,
    /// The affected servers, unless the fault always targets the leader.
    pub targets: String,
    /// The longest interval between two acknowledgments of any writer.
    pub gap: Duration,
    /// The time from reverting the fault until the cluster was healthy.
    pub recovery: Duration,
}

/// The results of a run.
#[derive(Default)]
pub struct Table {
    pub records: Vec<FaultRecord>,
    /// The configuration of each cluster.
    pub clusters: Vec<Mode>,
}

fn ms(times: &[Duration], at: usize) -> String {
    times.get(at).map_or("-".to_string(), |time| time.as_millis().to_string())
}

impl Table {
    /// Formats the results as a table.
    pub fn text(&self) -> String {
        let mut text = format!(
            "{:<42} {:>5} {:>12} {:>12} {:>14}\n",
            "fault", "times", "median gap", "longest gap", "longest repair"
        );
        for (kind, name) in ALL {
            let of_kind = || self.records.iter().filter(|record| record.kind == kind);
            let mut gaps: Vec<Duration> = of_kind().map(|record| record.gap).collect();
            let mut recovery: Vec<Duration> = of_kind().map(|record| record.recovery).collect();
            gaps.sort();
            recovery.sort();
            let last = gaps.len().wrapping_sub(1);
            let _ = writeln!(
                text,
                "{name:<42} {:>5} {:>9} ms {:>9} ms {:>11} ms",
                gaps.len(),
                ms(&gaps, gaps.len() / 2),
                ms(&gaps, last),
                ms(&recovery, last)
            );
        }
        for mode in Mode::ALL {
            let clusters = self.clusters.iter().filter(|of| **of == mode).count();
            let _ = writeln!(text, "cluster: {:<33} {clusters:>5}", mode.name());
        }
        text
    }

    /// Returns the faults and configurations that are possible here but never occurred.
    pub fn missing(&self, can_freeze: bool) -> Vec<&'static str> {
        let kinds = ALL.iter().filter(|(kind, _)| can_freeze || !kind.needs_freezing());
        let unseen = kinds.filter(|(kind, _)| !self.records.iter().any(|record| record.kind == *kind));
        let modes = Mode::ALL.iter().filter(|mode| !self.clusters.contains(mode));
        unseen.map(|(_, name)| *name).chain(modes.map(|mode| mode.name())).collect()
    }
}

#[test]
fn an_uncovered_fault_is_detected() {
    let mut table = Table::default();
    for (kind, _) in ALL {
        table.records.push(FaultRecord {
            kind,
            targets: String::new(),
            gap: Duration::from_millis(5),
            recovery: Duration::from_millis(7),
        });
    }
    table.clusters = Mode::ALL.to_vec();
    assert!(table.missing(true).is_empty());
    table.records.retain(|record| record.kind != Fault::Loss);
    assert_eq!(table.missing(true), [Fault::Loss.name()]);
    table.clusters.pop();
    assert_eq!(table.missing(true).len(), 2);
    assert_eq!(table.text().lines().count(), 1 + ALL.len() + Mode::ALL.len());
}
