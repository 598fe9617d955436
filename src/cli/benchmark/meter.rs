//! Measures the resource usage of a run by taking samples before and after it. The servers report their own usage, and
//! the load generator's usage comes from the OS.

use std::time::Instant;

use super::connections::TargetCluster;
use crate::cli::status::query::query_usage_at;
use crate::types::Usage;
use crate::util::machine;

/// The resources that a process used during a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProcessUsage {
    /// User CPU time in microseconds.
    pub user_us: u64,
    /// System CPU time in microseconds.
    pub system_us: u64,
    /// Resident memory before the run, in bytes.
    pub before_bytes: u64,
    /// Resident memory after the run, in bytes.
    pub after_bytes: u64,
    /// The CPUs that the process may run on.
    pub processors: Vec<u16>,
    /// The CPU that the process last ran on.
    pub processor: u16,
    /// The 99.9th percentile and maximum duration of recent event loop iterations, in microseconds.
    pub turns_us: (u64, u64),
    pub is_unoptimized: bool,
}

impl ProcessUsage {
    fn between(before: &Usage, from: &Usage, after: &Usage) -> ProcessUsage {
        ProcessUsage {
            user_us: after.user_us.saturating_sub(from.user_us),
            system_us: after.system_us.saturating_sub(from.system_us),
            before_bytes: before.resident_bytes,
            after_bytes: after.resident_bytes,
            processors: after.processors.clone(),
            processor: after.processor,
            turns_us: (after.turn_most_us, after.turn_longest_us),
            is_unoptimized: after.is_unoptimized,
        }
    }

    /// Returns the total CPU time in seconds.
    #[must_use]
    pub fn seconds(&self) -> f64 {
        (self.user_us + self.system_us) as f64 / 1e6
    }
}

/// The resource usage of all processes in a run.
#[derive(Clone, Debug, PartialEq)]
pub struct RunUsage {
    /// The duration of the run in seconds.
    pub seconds: f64,
    /// Each server's id, address and usage. The usage is `None` if the server did not report it.
    pub servers: Vec<(String, String, Option<ProcessUsage>)>,
    /// The load generator's usage.
    pub generator: ProcessUsage,
}

/// A measurement in progress.
pub struct Meter<'a> {
    cluster: &'a TargetCluster,
    before: Vec<Option<Usage>>,
    from: Vec<Option<Usage>>,
    own: Usage,
    started: Instant,
}

impl Meter<'_> {
    /// Starts measuring.
    #[must_use]
    pub fn start(cluster: &TargetCluster) -> Meter<'_> {
        let before = query_all(cluster);
        Meter { cluster, from: before.clone(), before, own: machine::usage(), started: Instant::now() }
    }

    /// Restarts the CPU time measurement but keeps the memory baseline.
    pub fn reset_cpu_baseline(&mut self) {
        self.from = query_all(self.cluster);
        self.own = machine::usage();
        self.started = Instant::now();
    }

    /// Stops measuring and returns the usage.
    #[must_use]
    pub fn stop(self) -> RunUsage {
        let seconds = self.started.elapsed().as_secs_f64();
        let own = machine::usage();
        let after = query_all(self.cluster);
        let used = self.before.iter().zip(&self.from).zip(&after);
        let used = used.map(|((before, from), after)| match (before, from, after) {
            // If the CPU time went down, the server was restarted and its usage is unknown.
            (Some(before), Some(from), Some(after)) if total(after) >= total(from) => {
                Some(ProcessUsage::between(before, from, after))
            }
            _ => None,
        });
        RunUsage {
            seconds,
            servers: self
                .cluster
                .servers
                .iter()
                .zip(used)
                .map(|((id, address), used)| (id.clone(), address.address.clone(), used))
                .collect(),
            generator: ProcessUsage::between(&self.own, &self.own, &own),
        }
    }
}

fn total(usage: &Usage) -> u64 {
    usage.user_us + usage.system_us
}

fn query_all(cluster: &TargetCluster) -> Vec<Option<Usage>> {
    cluster.servers.iter().map(|(_, at)| query_usage_at(at, cluster.timeout, &cluster.access.status).ok()).collect()
}
