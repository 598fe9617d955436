//! Sends a session's first post together with the request to open the session, so that both need only one commit.
//!
//! The post names its room, and the server fills in the ids of the room and the session. The cluster applies it in the log
//! entry that creates the session, or never. So the first `Opened` on any server decides: either the session has applied one
//! operation, or the post is declined with `NotYet`, and the application submits it in the ordinary way. If
//! the cluster has ended that session in the meantime, it rejects the secret, and the outcome is unknown.

use super::ClientCore;
use super::calls::{Event, Ticket};
use crate::limits;
use crate::model::{ErrorCode, FirstPostRequest, Operation, Outcome, Request};
use crate::types::{ClientSeq, SessionId, Tick};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct FirstPost {
    /// Whether the server must decline the post unless the key belongs to an account.
    requires_account: bool,
    /// The post whose fate is not decided yet.
    pending: Option<(Ticket, PostStage)>,
    /// Whether a server that the client has left may still propose the post. That is harmless while the session exists, so
    /// the session is left to expire instead of being closed.
    pub keeps_session: bool,
    was_suspended: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum PostStage {
    Unsent,
    /// Sent on the current connection, in the request `id`.
    Sent {
        id: u64,
        at: Tick,
    },
    /// Sent on a connection that was lost.
    InDoubt {
        at: Tick,
    },
}

impl FirstPost {
    pub fn on_connection_lost(&mut self) {
        if let Some((ticket, PostStage::Sent { at, .. })) = self.pending {
            self.pending = Some((ticket, PostStage::InDoubt { at }));
        }
    }

    /// Returns whether the post was sent on this connection, and has not been decided.
    pub fn is_sent(&self) -> bool {
        matches!(self.pending, Some((_, PostStage::Sent { .. })))
    }

    pub fn has_request(&self, request: u64) -> bool {
        matches!(self.pending, Some((_, PostStage::Sent { id, .. })) if id == request)
    }

    /// Forgets the post after the history has changed. Returns whether it has left the client.
    pub fn abandon(&mut self) -> bool {
        self.pending.take().is_some_and(|(_, stage)| stage != PostStage::Unsent)
    }
}

impl ClientCore {
    /// Makes servers decline a first post if the key is unknown. An open cluster would take such a key for a guest's.
    pub(crate) fn require_account_for_first_post(&mut self) {
        self.first_post.requires_account = true;
    }

    /// Records that this machine was suspended for longer than [`limits::FIRST_POST_RETRY_WINDOW`], which no tick shows.
    pub(crate) fn on_long_suspend(&mut self) {
        self.first_post.was_suspended = true;
    }

    /// Queues a first post, or declines it if it is too late or too large.
    pub(super) fn submit_first_post(&mut self, ticket: Ticket, post: Operation<'static>, deadline: Option<Tick>) {
        let is_first = self.session.id().is_none() && !self.session.is_requested() && self.outbox.is_empty();
        if is_first && self.closing.is_none() && post.text_bytes() <= limits::FIRST_POST_BYTES_MAX {
            self.session.want();
            self.outbox.push(ticket, post, deadline);
            self.first_post.pending = Some((ticket, PostStage::Unsent));
        } else {
            self.emit(declined(ticket));
        }
    }

    /// Sends the post, if there is one, ahead of the request `open`. A server that declines it or is too old for it still
    /// opens the session.
    pub(super) fn send_first_post(&mut self, now: Tick, open: &Request) {
        if let Some((ticket, PostStage::Unsent)) = self.first_post.pending
            && let Request::Open { name, secret, is_guess, .. } = open
            && self.outbox.is_next(ticket)
            && let Some(operation) = self.outbox.next(SessionId(0), name, self.lamport)
        {
            let id = self.next_id();
            let requires_account = self.first_post.requires_account;
            let post = FirstPostRequest { secret: *secret, is_guess: *is_guess, requires_account, operation };
            self.send(Request::FirstPost { id, post: post.into() });
            self.first_post.pending = Some((ticket, PostStage::Sent { id, at: now }));
        }
    }

    /// Handles a server's rejection of the post or of the session, which says nothing about an earlier connection.
    pub(super) fn on_first_post_rejected(&mut self) {
        let is_certain = |(_, stage): &mut (Ticket, PostStage)| !matches!(stage, PostStage::InDoubt { .. });
        if let Some((ticket, _)) = self.first_post.pending.take_if(is_certain)
            && self.outbox.remove_first(ticket)
        {
            self.emit(declined(ticket));
        }
    }

    /// Handles a rejected session whose first post the cluster may have applied: reports an unknown outcome, and chooses a new
    /// secret for the next session. Returns false, and does nothing, if there is no such post.
    pub(super) fn give_up_first_post(&mut self, rejection: ErrorCode) -> bool {
        let may_be_applied = |(_, stage): &mut (Ticket, PostStage)| match stage {
            PostStage::Unsent => false,
            // The cluster has ended the session that began with this post.
            PostStage::Sent { .. } => rejection == ErrorCode::WrongSecret,
            PostStage::InDoubt { .. } => true,
        };
        let Some((ticket, _)) = self.first_post.pending.take_if(may_be_applied) else { return false };
        self.session.forget();
        if self.outbox.remove_first(ticket) {
            self.emit(Event::Unknown { ticket });
        }
        true
    }

    /// Decides the post once the session is open and has applied the operations up to `last`. Returns true if the server
    /// is about to acknowledge the post, so that it need not be resent.
    pub(super) fn decide_first_post(&mut self, now: Tick, last: ClientSeq) -> bool {
        let Some((ticket, stage)) = self.first_post.pending.take() else { return false };
        if last > ClientSeq(0) && stage != PostStage::Unsent {
            return matches!(stage, PostStage::Sent { .. });
        }
        let mut event = declined(ticket);
        if let PostStage::InDoubt { at } = stage {
            self.first_post.keeps_session = true;
            // The session that has applied the post may have expired, and this one be its replacement.
            if now.since(at) > limits::FIRST_POST_RETRY_WINDOW || self.first_post.was_suspended {
                event = Event::Unknown { ticket };
            }
        }
        if self.outbox.remove_first(ticket) {
            self.emit(event);
        }
        false
    }
}

fn declined(ticket: Ticket) -> Event {
    Event::Done { ticket, session: SessionId(0), seq: ClientSeq(0), outcome: Outcome::Refused(ErrorCode::NotYet) }
}
