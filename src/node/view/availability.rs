//! Decides whether this server can serve clients, and how far its state can be trusted.

use super::View;
use crate::consensus::JoinStage;
use crate::limits;
use crate::model::Condition;
use crate::types::{LogIndex, Span, Tick};

/// A server stops serving clients if it has committed entries to apply but makes no progress for this long, for example
/// because its disk hangs.
pub(in crate::node) const APPLY_STALL_TIMEOUT: Span = Span::from_ms(500);

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct QuorumContact {
    /// The commit index recovered from the log when this process started.
    recovered: LogIndex,
    /// The last time that this process was in contact with a quorum and serving clients.
    pub last: Option<Tick>,
    /// The earliest time at which to propose another entry to refresh the log's timestamp.
    pub next_stamp: Tick,
    /// Whether the current outage has exceeded `read_without_quorum`, in which case all streams have been closed.
    pub is_stale: bool,
}

impl QuorumContact {
    pub fn new(recovered: LogIndex) -> QuorumContact {
        QuorumContact { recovered, ..QuorumContact::default() }
    }
}

impl View {
    /// Returns whether the state is being rebuilt after a restart or a disk loss. During replay, the state temporarily
    /// contains permissions that were revoked long ago. If replay is stuck, this returns false and the server is
    /// treated as having no quorum.
    pub fn is_replaying(&self) -> bool {
        let recovered = self.contact.recovered;
        let is_refilling =
            recovered == LogIndex(0) && self.cluster.leader().is_some() && !self.apply_progress.is_caught_up();
        (self.state.applied() < recovered || is_refilling) && !self.state.accounts().is_unused() && !self.is_stuck()
    }

    /// Returns whether this server is new or has lost its data, and has yet to catch up. Its state then says nothing about
    /// the cluster, unlike that of a server that is merely behind.
    pub fn lacks_data(&self) -> bool {
        if self.apply_progress.is_caught_up() {
            return false;
        }
        let Some((index, _)) = self.cluster.membership() else { return self.state.applied() == LogIndex(0) };
        self.state.applied() < index || self.cluster.join_stage() != JoinStage::Member
    }

    /// Returns whether this server is still applying what was committed before it started.
    pub fn is_catching_up(&self) -> bool {
        self.state.applied() < self.contact.recovered
            || (self.cluster.leader().is_some() && !self.apply_progress.is_caught_up())
    }

    /// Returns whether an earlier process of this server had already seen the entry committed.
    pub fn is_replayed(&self, index: LogIndex) -> bool {
        index <= self.contact.recovered
    }

    fn is_stuck(&self) -> bool {
        self.halted.is_some()
            || self.apply_progress.stuck_since().is_some_and(|since| self.now.tick.since(since) >= APPLY_STALL_TIMEOUT)
    }

    /// Returns the age of the last applied command, if there is one.
    pub fn last_command_age_ms(&self) -> Option<u64> {
        let time_ms = self.state.clock().time_ms;
        (time_ms > 0).then(|| self.now.wall_ms.saturating_sub(time_ms))
    }

    /// Returns `read_without_quorum`, or `None` in a single-server cluster, whose server cannot miss any updates.
    pub fn read_limit(&self) -> Option<Span> {
        self.config.chat.read_without_quorum.filter(|_| self.config.servers.len() > 1)
    }

    pub fn is_stale(&self) -> bool {
        let Some(limit) = self.read_limit().filter(|_| !self.is_current()) else { return false };
        let cut_off_ms = match self.contact.last {
            Some(last) => self.now.tick.since(last).as_ms(),
            None => self.now.tick.since(self.started).as_ms().max(self.last_command_age_ms().unwrap_or(0)),
        };
        cut_off_ms >= limit.as_ms()
    }

    /// Returns whether this server's state follows the cluster's: it knows a leader, and receives and applies its entries.
    pub fn is_current(&self) -> bool {
        let is_cut_off = matches!(self.own_condition(), Condition::Disconnected | Condition::Stalled);
        self.cluster.leader().is_some() && self.apply_progress.is_caught_up() && !self.is_stuck() && !is_cut_off
    }

    /// Returns whether this server can serve clients: it is current, and a write through it would be acknowledged.
    pub fn is_serving(&self) -> bool {
        self.is_current() && self.quorum.can_commit() && !self.own_condition().is_disk_fault()
    }

    fn own_condition(&self) -> Condition {
        self.quorum.member(self.me).map_or(Condition::Working, |own| own.condition)
    }

    pub fn has_served_recently(&self) -> bool {
        let is_recent = |since| since > self.started && self.now.tick.since(since) < limits::STALL_TIMEOUT;
        self.unavailable_since.is_none_or(is_recent)
    }

    /// Returns whether it is pointless to wait for a read index. Reads and backups still work if only commits fail.
    pub fn cannot_read_fresh(&self) -> bool {
        self.is_quorum_lost() && !self.is_current()
    }

    /// Returns how long a leader change may take.
    pub fn no_quorum_notice(&self) -> Span {
        limits::NO_QUORUM_NOTICE.plus(self.cluster.voter_allowance())
    }

    /// Returns whether this server has been unable to serve for longer than a leader change takes.
    pub fn is_quorum_lost(&self) -> bool {
        let lost = |since| self.now.tick.since(since) >= self.no_quorum_notice();
        !self.is_serving() && self.unavailable_since.is_some_and(lost)
    }
}
