//! Tracks whether this server is in contact with a quorum, and reports that to clients.
//!
//! A server without a quorum does not learn of revocations, so it serves reads only for `read_without_quorum`. After
//! a restart that time counts from the last timestamp in its log, which an idle cluster therefore keeps current.

use super::{APPLY_STALL_TIMEOUT, LogLevel, Node};
use crate::chat::authorization::Permission;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::{ErrorCode, Response};
use crate::types::{ConnId, LogIndex, Span, Tick};

const REPLAYING: &str = "this server is replaying its log: use another server, or retry later";
const STALE: &str =
    "this server has had no quorum for longer than read_without_quorum allows: use another server, or retry later";

#[derive(Clone, Debug, Default)]
pub(super) struct QuorumContact {
    /// The commit index recovered from the log when this process started.
    recovered: LogIndex,
    /// When this process last served with a quorum.
    last: Option<Tick>,
    /// No timestamp is requested before this.
    next_stamp: Tick,
    /// Whether the streams were already ended in this outage.
    is_stale: bool,
}

impl QuorumContact {
    pub fn new(recovered: LogIndex) -> QuorumContact {
        QuorumContact { recovered, ..QuorumContact::default() }
    }
}

impl Node {
    /// Returns whether the state is being rebuilt after a restart or the loss of the disk. During replay it temporarily
    /// contains permissions that were revoked long ago. A server that cannot finish is treated like one without a
    /// quorum.
    pub(super) fn is_replaying(&self) -> bool {
        let recovered = self.access.contact.recovered;
        let is_refilling =
            recovered == LogIndex(0) && self.cluster.leader().is_some() && !self.apply_progress.is_caught_up();
        (self.state.applied() < recovered || is_refilling) && !self.state.accounts().is_unused() && !self.is_stuck()
    }

    fn is_stuck(&self) -> bool {
        self.halted.is_some()
            || self.apply_progress.stuck_since().is_some_and(|since| self.now.tick.since(since) >= APPLY_STALL_TIMEOUT)
    }

    /// Returns the age of the last applied command, if there is one.
    fn last_command_age_ms(&self) -> Option<u64> {
        let time_ms = self.state.clock().time_ms;
        (time_ms > 0).then(|| self.now.wall_ms.saturating_sub(time_ms))
    }

    /// Returns `read_without_quorum`, unless this is the only server and so cannot miss anything.
    fn read_limit(&self) -> Option<Span> {
        self.config.chat.read_without_quorum.filter(|_| self.config.servers.len() > 1)
    }

    fn is_stale(&self) -> bool {
        let Some(limit) = self.read_limit().filter(|_| !self.is_serving()) else { return false };
        let cut_off_ms = match self.access.contact.last {
            Some(last) => self.now.tick.since(last).as_ms(),
            None => self.now.tick.since(self.started).as_ms().max(self.last_command_age_ms().unwrap_or(0)),
        };
        cut_off_ms >= limit.as_ms()
    }

    /// Rejects a read if this server is replaying its log or has been cut off for too long. Returns whether it did.
    pub(super) fn reject_if_stale(&mut self, conn: ConnId, id: u64) -> bool {
        // A proxy session looks rooms up only to post in them.
        let is_client = self.connections.get(conn).is_some_and(|connection| connection.codec.is_some());
        let text = match is_client {
            true if self.is_replaying() => REPLAYING,
            true if self.is_stale() => STALE,
            _ => return false,
        };
        self.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text: text.to_string() });
        // Clients retry `busy` at the same server, but fail over when the connection closes.
        if self.is_quorum_lost() {
            self.end_streams(conn, text);
        }
        true
    }

    /// Records contact with the quorum, or ends all streams if there has been none for too long.
    pub(super) fn track_quorum_contact(&mut self) {
        let Some(limit) = self.read_limit() else { return };
        if self.is_serving() {
            self.access.contact.last = Some(self.now.tick);
            let interval = Span(limit.0 / limits::CONTACT_STAMPS_PER_PERIOD).max(limits::CONTACT_STAMP_INTERVAL_MIN);
            let is_idle = self.last_command_age_ms().is_some_and(|age_ms| age_ms >= interval.as_ms());
            if is_idle && self.now.tick >= self.access.contact.next_stamp {
                self.access.contact.next_stamp = self.now.tick.after(interval);
                self.push_command(&Command::Server(ServerCommand::Touch { server: self.me, sessions: Vec::new() }));
            }
        }
        let is_stale = self.is_stale() && self.is_quorum_lost();
        let was_stale = std::mem::replace(&mut self.access.contact.is_stale, is_stale);
        if is_stale && !was_stale {
            let text = "no quorum for longer than read_without_quorum: rejecting reads until the quorum is restored";
            self.log_event(LogLevel::Warn, text.to_string());
            let mut subscribers = self.fanout.subscriptions();
            subscribers.dedup_by_key(|(conn, _)| *conn);
            subscribers.into_iter().for_each(|(conn, _)| self.end_streams(conn, STALE));
        }
    }

    /// Returns whether this server can serve clients: it knows a leader and is applying committed entries.
    pub(super) fn is_serving(&self) -> bool {
        self.cluster.leader().is_some() && self.apply_progress.is_caught_up() && !self.is_stuck()
    }

    /// Returns whether this server has been unable to serve for longer than a leader change takes.
    pub(super) fn is_quorum_lost(&self) -> bool {
        let lost = |since| self.now.tick.since(since) >= limits::NO_QUORUM_NOTICE;
        !self.is_serving() && self.unavailable_since.is_some_and(lost)
    }

    /// Notifies clients when the leader changes, or when this server has been unavailable for so long that they should
    /// try another.
    pub(super) fn announce_leader(&mut self) {
        if self.is_serving() {
            self.unavailable_since = None;
        } else {
            self.unavailable_since.get_or_insert(self.now.tick);
        }
        let leader = self.cluster.leader();
        let status = if self.unavailable_since.is_none() {
            (leader, true)
        } else if self.is_quorum_lost() {
            (leader, false)
        } else {
            return;
        };
        if status == self.announced {
            return;
        }
        self.announced = status;
        for conn in self.connections.ids() {
            let (leader, available) = status;
            let leader = leader.filter(|_| self.authorize(conn, Permission::ViewCluster).is_ok());
            self.reply(conn, Response::Quorum { available, leader });
        }
    }
}
