//! How far this server has got with applying the committed log.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::consensus::message::{ClusterMessage, Entry};
use crate::types::{AccountId, LogIndex, RoomId, Span, Tick};

/// How long to wait before retrying a failed read of committed entries.
const READ_RETRY_INTERVAL: Span = Span::from_ms(100);

/// Progress of applying the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct ApplyProgress {
    /// Entries returned by the log reader that are not applied yet.
    pub entries: VecDeque<Entry>,
    /// Whether a read is in flight.
    pub is_reading: bool,
    /// The earliest time for the next read.
    pub not_before: Tick,
    /// Whether this iteration's budget ran out with entries left to apply.
    pub has_backlog: bool,
    /// The commit index in the first append received since startup. It comes from the leader because a server with an
    /// empty or outdated disk may lag behind it for a long time.
    pub catch_up_index: Option<LogIndex>,
    /// Whether everything up to `catch_up_index` has been applied.
    pub caught_up: bool,
    /// The time at which applying last made progress, if committed entries are still waiting.
    pub stalled_since: Option<Tick>,
    /// See [`Node::rooms_changed`](crate::node::Node::rooms_changed).
    pub rooms_changed: LogIndex,
    pub access_changes: AccessChanges,
}

/// Access changes made by a batch of commands. Open connections are rechecked once after the batch, before anything is
/// delivered. Rechecking after each command would visit every connection once per command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct AccessChanges {
    /// An account, key or ban may have changed, which can affect any connection.
    pub accounts: bool,
    /// Rooms whose subscribers may have lost access.
    pub rooms: BTreeSet<RoomId>,
    pub invitations: BTreeMap<AccountId, BTreeSet<RoomId>>,
}

impl ApplyProgress {
    pub fn on_entries_read(&mut self, now: Tick, entries: Vec<Entry>) {
        self.is_reading = false;
        if entries.is_empty() {
            self.not_before = now.after(READ_RETRY_INTERVAL);
        }
        self.entries = entries.into();
    }

    pub fn has_more(&self) -> bool {
        self.has_backlog
    }

    /// Records the commit index of the first append received from a leader.
    pub fn on_cluster_message(&mut self, message: &ClusterMessage) {
        if let ClusterMessage::Append { commit, .. } = message {
            self.catch_up_index.get_or_insert(*commit);
        }
    }

    /// Records progress. `all` is true if this server is the leader and has applied every committed entry.
    pub fn record_progress(&mut self, applied: LogIndex, all: bool) {
        self.caught_up |= all || self.catch_up_index.is_some_and(|catch_up_index| applied >= catch_up_index);
    }

    /// Returns whether everything that was committed at startup has been applied.
    pub fn is_caught_up(&self) -> bool {
        self.caught_up
    }

    /// Returns the time at which applying last made progress, if committed entries are still waiting.
    pub fn stuck_since(&self) -> Option<Tick> {
        self.stalled_since
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::LogPosition;
    use crate::types::{GroupId, Term};

    #[test]
    fn server_receiving_the_log_is_not_caught_up() {
        let mut applying = ApplyProgress::default();
        applying.record_progress(LogIndex(0), false);
        assert!(!applying.is_caught_up(), "no append received yet");
        for commit in [100, 200] {
            applying.on_cluster_message(&ClusterMessage::Append {
                group: GroupId::ROOT,
                term: Term(2),
                prev: LogPosition::default(),
                prev_chain: 0,
                commit: LogIndex(commit),
                round: 1,
                entries: Vec::new(),
            });
            applying.record_progress(LogIndex(99), false);
            assert!(!applying.is_caught_up(), "still below the leader's commit index");
        }
        applying.record_progress(LogIndex(100), false);
        assert!(applying.is_caught_up(), "the first commit index counts, because later ones keep moving under load");
    }
}
