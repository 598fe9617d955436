//! Where an inbox item comes from, and how it is routed.

use super::inbox::{Reference, Routing};
use crate::chat::access::Access;
use crate::chat::applied::EventLocation;
use crate::chat::env::{Env, Owner};
use crate::model::InboxReason;
use crate::types::{AccountId, Seq, SessionId};

/// Who has posted a message.
#[derive(Clone, Copy)]
pub(in crate::chat) enum Poster {
    Session(SessionId),
    /// The leader, on the quota of this owner.
    Cluster(Owner),
    /// The same, for a notice that passes a mute: pages were missed, or a user has a new duty.
    Urgent(Owner),
}

#[derive(Clone, Copy)]
pub(super) struct Sender {
    pub owner: Owner,
    /// See [`Reference::author`].
    pub author: Option<AccountId>,
    /// See [`Reference::quotes`]. `None` if the message quotes no other.
    pub quotes: Option<Seq>,
    pub routing: Routing,
}

impl Sender {
    pub fn cluster(owner: Owner) -> Sender {
        Sender { owner, author: None, quotes: None, routing: Routing::default() }
    }

    pub fn of(access: Access<'_>, poster: Poster) -> Option<Sender> {
        match poster {
            Poster::Session(id) => sender(access, id),
            Poster::Cluster(owner) => Some(Sender::cluster(owner)),
            Poster::Urgent(owner) => Some(Sender::cluster(owner).passing_mute()),
        }
    }

    pub fn passing_mute(self) -> Sender {
        Sender { routing: Routing { passes_mute: true, ..self.routing }, ..self }
    }

    pub fn for_duty(self, is_duty: bool) -> Sender {
        if is_duty { Sender { routing: Routing { is_duty, ..self.routing }, ..self }.passing_mute() } else { self }
    }

    pub fn starting_shift(self, env: &Env, starts_shift: bool) -> Sender {
        Sender { routing: Routing { starts_shift: starts_shift && env.has_paging_policies(), ..self.routing }, ..self }
    }

    pub fn paging(self, is_paged: bool) -> Sender {
        Sender { routing: Routing { is_paged, ..self.routing }, ..self }
    }

    pub fn item(self, env: &Env, (room, position, seq): EventLocation, reason: InboxReason) -> Reference {
        let (quotes, time_ms) = (self.quotes.unwrap_or(seq), env.clock.time_ms);
        let routing = if env.has_paging() { self.routing } else { Routing::default() };
        Reference { room, position, seq, quotes, reason, author: self.author, time_ms, routing }
    }
}

/// A script that posts with a user's token can mention that user.
pub(super) fn sender(access: Access<'_>, id: SessionId) -> Option<Sender> {
    let (session, author) = access.author_in(id).ok()?;
    let account = if let Owner::Account(account) = author.owner { Some(account) } else { None };
    Some(Sender {
        author: account.filter(|_| !access.accounts.is_token(&session.key)),
        ..Sender::cluster(author.owner)
    })
}
