//! The node's metrics.

use std::collections::BTreeMap;

use super::{Node, feature_levels};
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::metrics::{DurationHistogram, MetricsPage};
use crate::model::{ErrorCode, Outcome, Response};
use crate::storage::log::disk::Space;
use crate::types::{LogIndex, Tick};

/// Counters since the process started.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeCounters {
    acknowledged: u64,
    rejected: BTreeMap<String, u64>,
    pub leader_changes: u64,
    /// The number of log entries that are currently unreadable. `lost` and `repaired` count all entries that have
    /// become unreadable and that have been repaired, respectively.
    holes: u64,
    lost: u64,
    repaired: u64,
    /// The entry whose commit latency is being measured, and the start time.
    sampled_entry: Option<(LogIndex, Tick)>,
    commit_latency: DurationHistogram,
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

    /// Returns the number of messages acknowledged to this server's clients.
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged
    }

    pub fn count_rejection(&mut self, reason: &str) {
        *self.rejected.entry(reason.to_string()).or_default() += 1;
    }
}

impl Node {
    /// Updates the counters at the end of an iteration. Commit latency is sampled one entry at a time.
    pub(super) fn update_metrics(&mut self) {
        let holes = self.cluster.holes() as u64;
        let counters = &mut self.counters;
        counters.lost += holes.saturating_sub(counters.holes);
        counters.repaired += counters.holes.saturating_sub(holes);
        counters.holes = holes;
        let is_leader = self.cluster.role() == ReplicaRole::Leader;
        match counters.sampled_entry {
            Some((index, since)) if self.cluster.commit() >= index => {
                counters.commit_latency.observe(self.now.tick.since(since));
                counters.sampled_entry = None;
            }
            Some(_) if is_leader => return,
            _ => counters.sampled_entry = None,
        }
        let last = self.cluster.last().index;
        if is_leader && last > self.cluster.commit() {
            counters.sampled_entry = Some((last, self.now.tick));
        }
    }

    /// Writes the node's metrics.
    pub fn write_metrics(&self, metrics: &mut MetricsPage) {
        let (cluster, counters) = (&self.cluster, &self.counters);
        let is_leader = cluster.role() == ReplicaRole::Leader;
        metrics.gauge("syncnet_ready", "1 if this server is serving clients.", u8::from(self.is_serving()));
        metrics.gauge("syncnet_leader", "1 if this server is the leader.", u8::from(is_leader));
        metrics.gauge("syncnet_term", "Current term, which increases with each election.", cluster.term());
        metrics.counter(
            "syncnet_leader_changes_total",
            "Leader changes, including the loss of a leader.",
            counters.leader_changes,
        );
        metrics.gauge("syncnet_feature_level", "Feature level in effect.", self.state.level().0);
        metrics.gauge(
            "syncnet_feature_level_supported",
            "Highest feature level that this binary supports.",
            feature_levels::SUPPORTED_LEVEL.0,
        );
        metrics.gauge("syncnet_log_last_index", "Index of the last log entry.", cluster.last().index);
        metrics.gauge("syncnet_log_commit_index", "Index of the last entry known to be committed.", cluster.commit());
        metrics.gauge("syncnet_log_applied_index", "Index of the last applied entry.", self.state.applied());
        let lag = |(server, durable): (_, LogIndex)| (server, cluster.commit().0.saturating_sub(durable.0));
        let help = "Committed entries that a follower has not persisted. Reported by the leader.";
        metrics.labeled("gauge", "syncnet_follower_lag_entries", help, "server", cluster.followers().map(lag));
        metrics.histogram(
            "syncnet_commit_seconds",
            "Time from the leader's append until a majority has persisted the entry (sampled).",
            &counters.commit_latency,
        );
        metrics.gauge(
            "syncnet_log_unreadable_entries",
            "Log entries that are unreadable and being fetched from other servers.",
            counters.holes,
        );
        metrics.counter(
            "syncnet_log_entries_lost_total",
            "Log entries that were found to be unreadable.",
            counters.lost,
        );
        metrics.counter(
            "syncnet_log_entries_repaired_total",
            "Unreadable log entries that were repaired.",
            counters.repaired,
        );
        if let Some(Space { free, .. }) = self.maintenance.disk_space() {
            metrics.gauge("syncnet_disk_free_bytes", "Free space on the data disk.", free);
        }
        let help = "Unix time of the cluster's last successful backup, or 0 if there has been none.";
        metrics.gauge("syncnet_backup_last_success_timestamp_seconds", help, self.state.last_backup().time_ms / 1000);
        let help = "Fill level of the tables that evict old entries when full, from 0 to 1.";
        metrics.labeled("gauge", "syncnet_cache_used_ratio", help, "of", self.state.cache_usage().map(ratio));
        let help = "1 if an alert was posted in the last hour that the full table of open alerts does not list.";
        metrics.gauge("syncnet_alerts_untracked", help, u8::from(self.has_untracked_alerts()));
        metrics.gauge("syncnet_messages", "Total number of messages ever posted in all rooms.", self.state.messages());
        let help = "Messages acknowledged to clients of this server.";
        metrics.counter("syncnet_messages_acknowledged_total", help, counters.acknowledged);
        let help = "Messages and other room events sent to subscribers.";
        metrics.counter("syncnet_items_delivered_total", help, self.fanout.delivered());
        metrics.labeled("counter", "syncnet_refusals_total", "Rejected requests.", "reason", &counters.rejected);
        self.write_health_metrics(metrics);
        self.write_member_metrics(metrics);
        self.write_file_metrics(metrics);
        self.write_home_metrics(metrics);
        self.access.rejections.write_metrics(metrics);
    }

    /// Returns the utilization of each bounded queue and table, from 0 to 1.
    pub fn fill_levels(&self) -> impl Iterator<Item = (&'static str, f64)> {
        let queues = [
            ("unapplied_bytes", self.connections.unapplied_bytes(), limits::UNAPPLIED_BYTES_MAX),
            ("questions", self.queries.len(), limits::READS_WAITING_MAX),
        ];
        queues.into_iter().chain(self.pending_auth.usage()).chain(self.state.table_usage()).map(ratio)
    }
}

fn ratio((name, used, capacity): (&'static str, usize, usize)) -> (&'static str, f64) {
    (name, used as f64 / capacity as f64)
}
