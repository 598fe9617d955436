//! What the node tells monitoring.

use std::collections::BTreeMap;

use super::{Node, levels};
use crate::cluster::ReplicaRole;
use crate::figures::{Page, Times};
use crate::limits;
use crate::log::disk::Space;
use crate::talk::{Answer, Code, Outcome};
use crate::types::{LogIndex, Tick};

/// What is counted while the process runs.
#[derive(Clone, Debug, Default)]
pub(super) struct Counted {
    acknowledged: u64,
    refused: BTreeMap<&'static str, u64>,
    pub leaders: u64,
    /// Entries that couldn't be read: now, ever, and those that are there again.
    holes: u64,
    lost: u64,
    mended: u64,
    /// The entry whose way to a commit is being timed, and since when.
    timed: Option<(LogIndex, Tick)>,
    commits: Times,
}

impl Counted {
    /// A client is told something.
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
        // An outcome says that again.
        if code != Code::NotYet {
            self.refuse(code);
        }
    }

    /// Messages of this server's clients that are stored.
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged
    }

    fn refuse(&mut self, code: Code) {
        *self.refused.entry(code.name()).or_default() += 1;
    }
}

impl Node {
    /// Looks at what has changed in a turn. One entry at a time is followed to its commit.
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

    /// Writes what is known here.
    pub fn figures(&self, page: &mut Page) {
        let (cluster, counted) = (&self.cluster, &self.counted);
        let leads = cluster.role() == ReplicaRole::Leader;
        page.gauge("syncnet_ready", "1 if clients are served here.", u8::from(self.serves()));
        page.gauge("syncnet_leader", "1 if this server leads.", u8::from(leads));
        page.gauge("syncnet_term", "The term, which grows with each election.", cluster.term());
        page.counter("syncnet_leader_changes_total", "Leaders that came or went.", counted.leaders);
        page.gauge("syncnet_feature_level", "The feature level that is in force.", self.state.level().0);
        page.gauge("syncnet_feature_level_supported", "The highest that this program has.", levels::OURS.0);
        page.gauge("syncnet_log_last_index", "The last entry of the log.", cluster.last().index);
        page.gauge("syncnet_log_commit_index", "The last entry known to be on a majority.", cluster.commit());
        page.gauge("syncnet_log_applied_index", "The last entry that was applied.", self.state.applied());
        let behind = |(server, durable): (_, LogIndex)| (server, cluster.commit().0.saturating_sub(durable.0));
        let help = "Committed entries that another server's disk lacks; the leader knows.";
        page.each("gauge", "syncnet_follower_lag_entries", help, "server", cluster.followers().map(behind));
        page.times(
            "syncnet_commit_seconds",
            "From the leader's log to a majority of disks, sampled.",
            &counted.commits,
        );
        page.gauge("syncnet_log_unreadable_entries", "Entries that can't be read, and are fetched.", counted.holes);
        page.counter("syncnet_log_entries_lost_total", "Entries that were found unreadable.", counted.lost);
        page.counter("syncnet_log_entries_repaired_total", "Entries that are readable again.", counted.mended);
        if let Some(Space { free, .. }) = self.keeping.room() {
            page.gauge("syncnet_disk_free_bytes", "Free space for the data.", free);
        }
        let help = "Fill level of the tables that evict old entries when full, from 0 to 1.";
        page.each("gauge", "syncnet_cache_used_ratio", help, "of", self.state.cache_usage().map(ratio));
        page.gauge("syncnet_messages", "Messages in all rooms, ever.", self.state.messages());
        let help = "Messages that clients of this server were told are stored.";
        page.counter("syncnet_messages_acknowledged_total", help, counted.acknowledged);
        let help = "Messages, and whatever else happens in a room, that were sent to readers of it.";
        page.counter("syncnet_items_delivered_total", help, self.fanout.delivered());
        page.each("counter", "syncnet_refusals_total", "Refused requests.", "reason", &counted.refused);
        self.access.rejections.write_metrics(page);
    }

    /// What fills up, and how far, as parts of one.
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
