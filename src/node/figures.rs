//! The node's metrics.

use std::collections::BTreeMap;

use super::{Node, levels};
use crate::cluster::ReplicaRole;
use crate::figures::{Page, Times};
use crate::limits;
use crate::log::disk::Space;
use crate::talk::{Answer, Code, Outcome};
use crate::types::{LogIndex, Tick};

/// Counters since the process started.
#[derive(Clone, Debug, Default)]
pub(super) struct Counted {
    acknowledged: u64,
    refused: BTreeMap<&'static str, u64>,
    pub leaders: u64,
    /// Unreadable entries: currently (`holes`), in total (`lost`), and those that were repaired (`mended`).
    holes: u64,
    lost: u64,
    mended: u64,
    /// The entry whose commit latency is being measured, and the start time.
    timed: Option<(LogIndex, Tick)>,
    commits: Times,
}

impl Counted {
    /// Counts a response to a client.
    pub fn told(&mut self, answer: &Answer) {
        let code = match answer {
            Answer::Acks(acks) => {
                for ack in acks {
                    match &ack.outcome {
                        Outcome::Refused(code) => self.refuse(*code),
                        Outcome::Posted { .. } => self.acknowledged += 1,
                        Outcome::Room { .. } | Outcome::Done => {}
                    }
                }
                return;
            }
            Answer::Refused { code, .. } | Answer::OpenRefused { code, .. } => *code,
            _ => return,
        };
        // This rejection is reported again as the command's outcome, and is counted then.
        if code != Code::NotYet {
            self.refuse(code);
        }
    }

    /// Returns the number of messages acknowledged to this server's clients.
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged
    }

    fn refuse(&mut self, code: Code) {
        *self.refused.entry(code.name()).or_default() += 1;
    }
}

impl Node {
    /// Updates the counters at the end of an iteration. Commit latency is sampled one entry at a time.
    pub(super) fn measure(&mut self) {
        let holes = self.cluster.holes() as u64;
        let counted = &mut self.counted;
        counted.lost += holes.saturating_sub(counted.holes);
        counted.mended += counted.holes.saturating_sub(holes);
        counted.holes = holes;
        let leads = self.cluster.role() == ReplicaRole::Leader;
        match counted.timed {
            Some((index, since)) if self.cluster.commit() >= index => {
                counted.commits.note(self.now.tick.since(since));
                counted.timed = None;
            }
            Some(_) if leads => return,
            _ => counted.timed = None,
        }
        let last = self.cluster.last().index;
        if leads && last > self.cluster.commit() {
            counted.timed = Some((last, self.now.tick));
        }
    }

    /// Writes the node's metrics.
    pub fn figures(&self, page: &mut Page) {
        let (cluster, counted) = (&self.cluster, &self.counted);
        let leads = cluster.role() == ReplicaRole::Leader;
        page.gauge("syncnet_ready", "1 if this server is serving clients.", u8::from(self.serves()));
        page.gauge("syncnet_leader", "1 if this server is the leader.", u8::from(leads));
        page.gauge("syncnet_term", "Current term, which increases with each election.", cluster.term());
        page.counter(
            "syncnet_leader_changes_total",
            "Leader changes, including the loss of a leader.",
            counted.leaders,
        );
        page.gauge("syncnet_feature_level", "Feature level in effect.", self.state.level().0);
        page.gauge(
            "syncnet_feature_level_supported",
            "Highest feature level that this binary supports.",
            levels::OURS.0,
        );
        page.gauge("syncnet_log_last_index", "Index of the last log entry.", cluster.last().index);
        page.gauge("syncnet_log_commit_index", "Index of the last entry known to be committed.", cluster.commit());
        page.gauge("syncnet_log_applied_index", "Index of the last applied entry.", self.state.applied());
        let behind = |(server, durable): (_, LogIndex)| (server, cluster.commit().0.saturating_sub(durable.0));
        let help = "Committed entries that a follower has not persisted. Reported by the leader.";
        page.each("gauge", "syncnet_follower_lag_entries", help, "server", cluster.followers().map(behind));
        page.times(
            "syncnet_commit_seconds",
            "Time from the leader's append until a majority has persisted the entry (sampled).",
            &counted.commits,
        );
        page.gauge(
            "syncnet_log_unreadable_entries",
            "Log entries that are unreadable and being fetched from other servers.",
            counted.holes,
        );
        page.counter("syncnet_log_entries_lost_total", "Log entries that were found to be unreadable.", counted.lost);
        page.counter(
            "syncnet_log_entries_repaired_total",
            "Unreadable log entries that were repaired.",
            counted.mended,
        );
        if let Some(Space { free, .. }) = self.keeping.room() {
            page.gauge("syncnet_disk_free_bytes", "Free space on the data disk.", free);
        }
        let help = "Fill level of the tables that evict old entries when full, from 0 to 1.";
        page.each("gauge", "syncnet_cache_used_ratio", help, "of", self.state.cache_usage().map(ratio));
        page.gauge("syncnet_messages", "Total number of messages ever posted in all rooms.", self.state.messages());
        let help = "Messages acknowledged to clients of this server.";
        page.counter("syncnet_messages_acknowledged_total", help, counted.acknowledged);
        let help = "Messages and other room events sent to subscribers.";
        page.counter("syncnet_items_delivered_total", help, self.fanout.delivered());
        page.each("counter", "syncnet_refusals_total", "Rejected requests.", "reason", &counted.refused);
        self.access.rejections.write_metrics(page);
    }

    /// Returns the fill level of each bounded queue and table, from 0 to 1.
    pub fn fullness(&self) -> impl Iterator<Item = (&'static str, f64)> {
        let queues = [
            ("unapplied_bytes", self.connections.unapplied_bytes(), limits::UNAPPLIED_BYTES_MAX),
            ("questions", self.questions.len(), limits::READS_WAITING_MAX),
        ];
        queues.into_iter().chain(self.desk.usage()).chain(self.state.table_usage()).map(ratio)
    }
}

fn ratio((name, used, capacity): (&'static str, usize, usize)) -> (&'static str, f64) {
    (name, used as f64 / capacity as f64)
}
