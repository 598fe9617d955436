//! Keeps a replacement key from matching another author's message. An alert holds its key after its messages have expired.

use super::Alerts;
use crate::chat::access::Access;
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::model::Name;
use crate::types::{RoomId, SessionId};

impl Alerts {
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
