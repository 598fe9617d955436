//! Tracks whether this server is in contact with a quorum, and reports that to clients.
//!
//! A server without a quorum does not learn of revocations, so it stops serving reads after `read_without_quorum`.
//! After a restart, this period is measured from the last timestamp in the log. An idle cluster therefore writes an
//! entry periodically to keep that timestamp recent.

use crate::chat::authorization::Permission;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::{ErrorCode, Response};
use crate::node::{LogLevel, Node};
use crate::types::{ConnId, Span};

const STALE: &str =
    "this server has had no quorum for longer than read_without_quorum allows: use another server, or retry later";

impl Node {
    /// Rejects a read if this server lacks the data, is replaying its log or has been without a quorum for too long.
    /// Returns true if the read was rejected.
    pub(super) fn reject_if_stale(&mut self, conn: ConnId, id: u64) -> bool {
        let reason = match self.view.is_stale() {
            true if !self.view.is_replaying() => Some(STALE),
            _ if self.view.is_replaying() || self.view.lacks_data() => self.view.provisional_reason(),
            _ => None,
        };
        reason.is_some_and(|reason| self.send_elsewhere(conn, id, reason))
    }

    /// Rejects a read that is not authorized, and makes the client fail over if another server may allow it.
    pub(super) fn deny_read(&mut self, conn: ConnId, id: u64, code: ErrorCode) {
        if !self.view.doubt_about(conn, code).is_some_and(|reason| self.send_elsewhere(conn, id, reason)) {
            self.reject(conn, id, code);
        }
    }

    /// Rejects a read with `busy`. Returns false for a proxy session, which looks up rooms only to post messages.
    fn send_elsewhere(&mut self, conn: ConnId, id: u64, text: &str) -> bool {
        if self.view.connections.get(conn).is_none_or(|connection| connection.codec.is_none()) {
            return false;
        }
        self.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text: text.to_string() });
        // Close the connection to make the client fail over. After a `busy` error alone, it would retry on this server.
        if self.view.is_quorum_lost() {
            self.end_streams(conn, text);
        }
        true
    }

    /// Records contact with the quorum, or ends all streams if the quorum has been unreachable for too long.
    pub(in crate::node) fn track_quorum_contact(&mut self) {
        let Some(limit) = self.view.read_limit() else { return };
        if self.view.is_current() {
            self.view.contact.last = Some(self.view.now.tick);
            let interval = Span(limit.0 / limits::CONTACT_STAMPS_PER_PERIOD).max(limits::CONTACT_STAMP_INTERVAL_MIN);
            let is_idle = self.view.last_command_age_ms().is_some_and(|age_ms| age_ms >= interval.as_ms());
            if is_idle && self.view.now.tick >= self.view.contact.next_stamp {
                self.view.contact.next_stamp = self.view.now.tick.after(interval);
                self.output.push_command(&Command::Server(ServerCommand::Touch {
                    server: self.view.me,
                    sessions: Vec::new(),
                }));
            }
        }
        let is_stale = self.view.is_stale() && self.view.is_quorum_lost();
        let was_stale = std::mem::replace(&mut self.view.contact.is_stale, is_stale);
        if is_stale && !was_stale {
            let text = "no quorum for longer than read_without_quorum: rejecting reads until the quorum is restored";
            self.output.log_event(LogLevel::Warn, text.to_string());
            let mut subscribers = self.fanout.subscriptions();
            subscribers.dedup_by_key(|(conn, _)| *conn);
            subscribers.into_iter().for_each(|(conn, _)| self.end_streams(conn, STALE));
        }
    }

    /// Notifies clients when the leader changes, or when this server has been unavailable for so long that they should
    /// try another server.
    pub(in crate::node) fn announce_leader(&mut self) {
        if self.view.is_serving() {
            self.view.unavailable_since = None;
        } else {
            self.view.unavailable_since.get_or_insert(self.view.now.tick);
        }
        let leader = self.view.cluster.leader();
        let status = if self.view.unavailable_since.is_none() {
            (leader, true)
        } else if self.view.is_quorum_lost() {
            (leader, false)
        } else {
            return;
        };
        if status == self.announced {
            return;
        }
        self.announced = status;
        for conn in self.view.connections.ids() {
            let (leader, available) = status;
            let leader = leader.filter(|_| self.view.authorize(conn, Permission::FindServers).is_ok());
            self.reply(conn, Response::Quorum { available, leader });
        }
    }
}
