//! What alerts mean for replacement. An alert holds its key, its identity and some ids after its messages have expired.

use super::Alerts;
use super::table::Alert;
use crate::chat::access::Access;
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::chat::messages::Messages;
use crate::chat::operation::Identity;
use crate::model::{Name, Slot};
use crate::types::{Lamport, MessageRef, RoomId, Seq, SessionId};

impl Alerts {
    /// Returns the identity of an alert's first or latest message.
    pub(in crate::chat) fn identity_of(&self, message: MessageRef) -> Option<Identity> {
        let alert =
            self.table.get(self.table.with_latest(message.room, message.seq).unwrap_or((message.room, message.seq)))?;
        Some(Identity::new(alert.slot, alert.author?))
    }

    /// Returns the identity of the open alert that `user`, who is `author`, can name by this message id.
    pub(in crate::chat) fn identity_named(
        &self,
        room: RoomId,
        (user, author): (&str, KeyId),
        id: Lamport,
    ) -> Option<Slot> {
        let mut open = self.table.open_after((room, Seq(0))).take_while(|((other, _), _)| *other == room);
        let key = id.message_id();
        let (_, alert) = open.find(|(_, it)| {
            it.author == Some(author) && it.user == user && (it.details.ids.contains(&Some(id)) || it.key == key)
        })?;
        Some(alert.slot)
    }

    /// Returns the latest message of each open alert with its owner, and its identity.
    pub(in crate::chat) fn open_identities(&self) -> impl Iterator<Item = ((MessageRef, Owner), Slot)> {
        self.table.open_after(Default::default()).map(|((room, _), it)| ((room.at(it.seq), it.owner), it.slot))
    }

    pub(in crate::chat) fn with_identity(&self, room: RoomId, identity: Slot) -> Option<&Alert> {
        self.table.get(self.table.in_slot(room, identity)?)
    }

    /// Returns the latest message of the alert with this identity.
    pub(crate) fn latest_of(&self, room: RoomId, identity: Identity) -> Option<Seq> {
        let alert = self.with_identity(room, identity.slot)?;
        (alert.author == Some(identity.author.id)).then_some(alert.seq)
    }

    /// Returns an author-specific replacement key to store instead of `key`, if `key` could match another author's
    /// message. Returns `None` if `key` can be stored as is.
    pub(crate) fn qualified_key(
        &self,
        access: Access<'_>,
        messages: &Messages,
        session: SessionId,
        room: RoomId,
        key: &str,
    ) -> Option<String> {
        if key.is_empty() || !access.env.is_hardened() {
            return None;
        }
        let (session, author) = access.author_in(session).ok()?;
        let alert_author = |slot| self.table.author_of(room, slot);
        messages.versions().qualify(
            (room, &alert_author),
            &session.name,
            author.id,
            key,
            access.env.clock.lamport,
            access.env.level,
        )
    }

    /// Returns whether clients could take a replacement key for that of another author's message.
    pub(in crate::chat) fn is_foreign_key(
        &self,
        env: &Env,
        messages: &Messages,
        room: RoomId,
        (name, author): (&Name, KeyId),
        key: &str,
    ) -> bool {
        let alert_author = |slot| self.table.author_of(room, slot);
        messages.versions().is_foreign((room, &alert_author), name, author, key, env.clock.lamport)
    }
}
