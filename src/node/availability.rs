//! Tracks whether this server is in contact with a quorum, and reports that to clients.
//!
//! A server without a quorum does not learn of revocations, so it stops serving reads after `read_without_quorum`.
//! After a restart, this period is measured from the last timestamp in the log. An idle cluster therefore writes an
//! entry periodically to keep that timestamp recent.

use super::{APPLY_STALL_TIMEOUT, LogLevel, Node};
use crate::chat::authorization::Permission;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::{ErrorCode, Response};
use crate::types::{ConnId, LogIndex, Span, Tick};

const REPLAYING: &str = "this server is replaying its log: use another server, or retry later";
const EMPTY: &str = "this server has not received the cluster's data yet: use another server, or retry later";
const STALE: &str =
    "this server has had no quorum for longer than read_without_quorum allows: use another server, or retry later";

#[derive(Clone, Debug, Default)]
pub(super) struct QuorumContact {
    /// The commit index recovered from the log when this process started.
    recovered: LogIndex,
    /// The last time that this process was in contact with a quorum and serving clients.
    last: Option<Tick>,
    /// The earliest time at which to propose another entry to refresh the log's timestamp.
    next_stamp: Tick,
    /// Whether the current outage has exceeded `read_without_quorum`, in which case all streams have been closed.
    is_stale: bool,
}

impl QuorumContact {
    pub fn new(recovered: LogIndex) -> QuorumContact {
        QuorumContact { recovered, ..QuorumContact::default() }
    }
}

impl Node {
    /// Returns whether the state is being rebuilt after a restart or a disk loss. During replay, the state temporarily
    /// contains permissions that were revoked long ago. If replay is stuck, this returns false and the server is
    /// treated as having no quorum.
    pub(super) fn is_replaying(&self) -> bool {
        let recovered = self.access.contact.recovered;
        let is_refilling =
            recovered == LogIndex(0) && self.cluster.leader().is_some() && !self.apply_progress.is_caught_up();
        (self.state.applied() < recovered || is_refilling) && !self.state.accounts().is_unused() && !self.is_stuck()
    }

    /// Returns whether this server is new or has lost its data, and has yet to catch up. Its state then says nothing about
    /// the cluster, unlike that of a server that is merely behind.
    fn lacks_data(&self) -> bool {
        if self.apply_progress.is_caught_up() {
            return false;
        }
        let Some((index, membership)) = self.cluster.membership() else { return self.state.applied() == LogIndex(0) };
        let directory = membership.member(self.me).map(|own| own.directory);
        self.state.applied() < index || directory != Some(self.cluster.sender().directory)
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

    /// Returns `read_without_quorum`, or `None` in a single-server cluster, whose server cannot miss any updates.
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

    /// Rejects a read if this server lacks the data, is replaying its log or has been without a quorum for too long.
    /// Returns true if the read was rejected.
    pub(super) fn reject_if_stale(&mut self, conn: ConnId, id: u64) -> bool {
        // Proxy sessions are exempt, because they look up rooms only to post messages.
        let is_client = self.connections.get(conn).is_some_and(|connection| connection.codec.is_some());
        let text = match is_client {
            true if self.is_replaying() => REPLAYING,
            true if self.is_stale() => STALE,
            true if self.lacks_data() => EMPTY,
            _ => return false,
        };
        self.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text: text.to_string() });
        // Close the connection to make the client fail over. After a `busy` error alone, it would retry on this server.
        if self.is_quorum_lost() {
            self.end_streams(conn, text);
        }
        true
    }

    /// Records contact with the quorum, or ends all streams if the quorum has been unreachable for too long.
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
    /// try another server.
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
