//! The counters behind the metrics of the node.

use std::collections::BTreeMap;

use crate::consensus::{Cluster, ReplicaRole};
use crate::metrics::DurationHistogram;
use crate::model::{ErrorCode, Outcome, Response};
use crate::types::{LogIndex, Tick};

/// Counters since the process started.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct NodeCounters {
    pub acknowledged: u64,
    pub rejected: BTreeMap<String, u64>,
    pub leader_changes: u64,
    /// The number of log entries that are currently unreadable. `lost` and `repaired` count all entries that have
    /// become unreadable and that have been repaired, respectively.
    pub holes: u64,
    pub lost: u64,
    pub repaired: u64,
    /// The entry whose commit latency is being measured, and the start time.
    sampled_entry: Option<(LogIndex, Tick)>,
    pub commit_latency: DurationHistogram,
}

impl NodeCounters {
    /// Counts a response to a client. Rejections count only for native clients, because the HTTP listener reports its
    /// own.
    pub fn count_response(&mut self, response: &Response, is_native: bool) {
        let code = match response {
            Response::Acks(acks) => {
                for ack in acks {
                    match &ack.outcome {
                        Outcome::Refused(code) if is_native => self.count_rejection(code.name()),
                        Outcome::Posted { .. } => self.acknowledged += 1,
                        Outcome::Refused(_) | Outcome::Room { .. } | Outcome::Done | Outcome::Reserved { .. } => {}
                    }
                }
                return;
            }
            Response::Refused { code, .. } | Response::OpenRefused { code, .. } => *code,
            _ => return,
        };
        // A `NotYet` rejection is reported again as the command's outcome, so do not count it twice.
        if is_native && code != ErrorCode::NotYet {
            self.count_rejection(code.name());
        }
    }

    pub fn count_rejection(&mut self, reason: &str) {
        *self.rejected.entry(reason.to_string()).or_default() += 1;
    }

    /// Updates the counters at the end of an iteration. Commit latency is sampled one entry at a time.
    pub fn update(&mut self, now: Tick, cluster: &Cluster) {
        let holes = cluster.holes() as u64;
        self.lost += holes.saturating_sub(self.holes);
        self.repaired += self.holes.saturating_sub(holes);
        self.holes = holes;
        let is_leader = cluster.role() == ReplicaRole::Leader;
        match self.sampled_entry {
            Some((index, since)) if cluster.commit() >= index => {
                self.commit_latency.observe(now.since(since));
                self.sampled_entry = None;
            }
            Some(_) if is_leader => return,
            _ => self.sampled_entry = None,
        }
        let last = cluster.last().index;
        if is_leader && last > cluster.commit() {
            self.sampled_entry = Some((last, now));
        }
    }
}
