//! Measures the resource usage of a run, by querying the servers before and after it and the OS for the load generator
//! itself.

use std::time::Instant;

use super::crew::Cluster;
use crate::machine;
use crate::status::ask::{Asker, ask_usage};
use crate::tls::trust::Trust;
use crate::types::{Span, Usage};

/// The resources that a process used during a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Spent {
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
    /// The CPU that it last ran on.
    pub processor: u16,
    /// The 99.9th percentile and maximum duration of recent event loop iterations, in microseconds.
    pub turns_us: (u64, u64),
}

impl Spent {
    fn between(before: &Usage, from: &Usage, after: &Usage) -> Spent {
        Spent {
            user_us: after.user_us.saturating_sub(from.user_us),
            system_us: after.system_us.saturating_sub(from.system_us),
            before_bytes: before.resident_bytes,
            after_bytes: after.resident_bytes,
            processors: after.processors.clone(),
            processor: after.processor,
            turns_us: (after.turn_most_us, after.turn_longest_us),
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
pub struct Bill {
    /// The duration of the run in seconds.
    pub seconds: f64,
    /// Each server's id, address and usage. The usage is `None` if the server did not report it.
    pub servers: Vec<(String, String, Option<Spent>)>,
    /// The load generator's usage.
    pub generator: Spent,
}

/// A measurement in progress.
pub struct Meter {
    servers: Vec<(String, String)>,
    timeout: Span,
    trust: Trust,
    before: Vec<Option<Usage>>,
    from: Vec<Option<Usage>>,
    own: Usage,
    begun: Instant,
}

impl Meter {
    /// Starts measuring.
    #[must_use]
    pub fn start(cluster: &Cluster, timeout: Span, trust: &Trust) -> Meter {
        let before = ask_all(&cluster.servers, timeout, trust);
        Meter {
            servers: cluster.servers.clone(),
            timeout,
            trust: trust.clone(),
            from: before.clone(),
            before,
            own: machine::usage(),
            begun: Instant::now(),
        }
    }

    /// Restarts the CPU time measurement but keeps the memory baseline.
    pub fn rest(&mut self) {
        self.from = ask_all(&self.servers, self.timeout, &self.trust);
        self.own = machine::usage();
        self.begun = Instant::now();
    }

    /// Stops measuring and returns the usage.
    #[must_use]
    pub fn stop(self) -> Bill {
        let seconds = self.begun.elapsed().as_secs_f64();
        let own = machine::usage();
        let after = ask_all(&self.servers, self.timeout, &self.trust);
        let spent = self.before.iter().zip(&self.from).zip(&after);
        let spent = spent.map(|((before, from), after)| match (before, from, after) {
            // A restarted server has reset its counters.
            (Some(before), Some(from), Some(after)) if total(after) >= total(from) => {
                Some(Spent::between(before, from, after))
            }
            _ => None,
        });
        Bill {
            seconds,
            servers: self
                .servers
                .iter()
                .zip(spent)
                .map(|((id, address), spent)| (id.clone(), address.clone(), spent))
                .collect(),
            generator: Spent::between(&self.own, &self.own, &own),
        }
    }
}

fn total(usage: &Usage) -> u64 {
    usage.user_us + usage.system_us
}

fn ask_all(servers: &[(String, String)], timeout: Span, trust: &Trust) -> Vec<Option<Usage>> {
    let ask = |(_, address): &(String, String)| ask_usage(address, timeout, &Asker::guest(trust.clone())).ok();
    servers.iter().map(ask).collect()
}
