//! Posting a message: deduplication, authorship, replacement and mentions.

use super::super::accounts::{Principal, holder_of};
use super::super::command::{KeyId, Stamp};
use super::super::dedup::PostedMessage;
use super::super::read_markers;
use super::super::recent::RecentMessage;
use super::super::sessions::Session;
use super::super::shares::{Entry, Owner};
use super::super::versions::{Slot, Version};
use super::{EventLocations, State};
use crate::model::{ErrorCode, IdempotencyKey, Notice, Operation, Outcome};
use crate::types::{Lamport, RoomId, SessionId};

/// The identity behind a session, independent of the user name that the session uses.
#[derive(Clone, Copy)]
pub(super) struct Author {
    /// The account's pseudo key id (see `holder_of`), or the guest's key id.
    pub id: KeyId,
    pub owner: Owner,
}

impl Author {
    pub fn of(principal: Principal<'_>, session: &Session) -> Author {
        let owner = principal.owner(&session.key, session.origin);
        Author { id: if let Owner::Account(account) = owner { holder_of(account) } else { session.key }, owner }
    }
}

impl State {
    pub(super) fn author_in(&self, id: SessionId) -> Result<(&Session, Author), ErrorCode> {
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        Ok((session, Author::of(self.accounts.principal(&session.key, self.clock.time_ms), session)))
    }

    /// Returns an author-specific replacement key to store instead of `key`, if `key` could match another author's
    /// message. Returns `None` if `key` can be stored as is.
    pub(crate) fn qualified_key(&self, session: SessionId, room: RoomId, key: &str) -> Option<String> {
        if key.is_empty() || !self.is_hardened() {
            return None;
        }
        let (session, author) = self.author_in(session).ok()?;
        self.versions.qualify(room, &session.name, author.id, key, self.clock.lamport)
    }

    /// Appends a message to a room, or finds the one that was posted with the same idempotency key.
    pub(super) fn post(
        &mut self,
        (id, author): (SessionId, Author),
        stamp: &Stamp,
        (room, dedup): (RoomId, Option<IdempotencyKey>),
        operation: &Operation<'_>,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let is_hardened = self.is_hardened();
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let key = dedup.map(|dedup| (session.key, dedup));
        if let Some(key) = &key {
            if let Some(posted) = self.idempotency_keys.get(key) {
                return Ok(posted.outcome());
            }
            if self.idempotency_keys.is_full() || (is_hardened && !self.idempotency_keys.has_share(author.owner)) {
                return Err(ErrorCode::KeysFull);
            }
        }
        let replacement = match operation {
            Operation::Notify { notice, .. } if is_hardened && !notice.key.is_empty() => Some(notice),
            _ => None,
        };
        // Admission rewrites keys that could match another author's message (see `qualified_key`). Such a key can still
        // get here if the name passed to another user while the message was in flight.
        let is_foreign = |key| self.versions.is_foreign(room, &session.name, author.id, key, self.clock.lamport);
        if replacement.is_some_and(|notice| is_foreign(&notice.key)) {
            return Err(ErrorCode::NotAuthor);
        }

        let (room, position, seq) = self.rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?.next_event(true);
        let posted = PostedMessage { room, seq, position, lamport: stamp.lamport, time_ms: stamp.time_ms };
        events.push((room, position, seq));
        self.messages += 1;
        if let Some(key) = key {
            self.idempotency_keys.add(key, posted, self.clock.age_ms);
            if is_hardened {
                self.idempotency_keys.charge(author.owner, 1);
            }
        }
        if is_hardened {
            self.versions.posted(&session.name, author.id, author.owner, stamp.lamport);
        }
        if let Some(notice) = replacement {
            self.add_version(&session.name.shown.clone(), author, &posted, notice);
        }
        if let Owner::Account(account) = author.owner {
            let message = RecentMessage { room, seq, author: account, time_ms: self.clock.time_ms };
            if is_hardened {
                self.editable.push(self.clock.lamport, message);
                self.rooms.confirm(account, room);
            } else {
                self.recent.push(message);
            }
        }
        if !self.accounts.is_unused()
            && let Some(text) = operation.message_text().filter(|text| text.contains('@'))
        {
            // Record mentions only for accounts that can see the room. Otherwise a hidden mention could evict a visible
            // one, which would reveal activity in the private room.
            let can_see = |account| {
                !is_hardened || self.rooms.get(room).is_some_and(|room| self.rooms.is_visible(Some(account), room))
            };
            let mentioned = read_markers::mentioned_names(text)
                .filter_map(|name| self.accounts.named(&name))
                .filter(|account| can_see(account.id));
            mentioned.for_each(|account| self.read_markers.add_mention(account.id, room, seq));
        }
        Ok(posted.outcome())
    }

    /// Links a message to the earlier messages that it replaces, and updates their reminders.
    fn add_version(&mut self, user: &str, author: Author, posted: &PostedMessage, notice: &Notice<'_>) {
        let (room, key, rank) = (posted.room, Slot::of(user, &notice.key), self.applied.0);
        let entry =
            |id| Entry { owner: author.owner, rank, value: Version { author: author.id, key, id, is_quoted: false } };
        // A message without a replacement key is not tracked until another message replaces it by id. Start tracking it
        // now.
        if let (Owner::Account(account), Some(id)) = (author.owner, Lamport::from_message_id(&notice.key))
            && let Some(target) = self.editable.find(account, id).filter(|target| target.room == room)
            && self.versions.table().get(&(room, target.seq)).is_none()
        {
            self.versions.insert((room, target.seq), entry(key));
        }
        self.versions.insert((room, posted.seq), entry(Slot::of(user, &posted.lamport.message_id())));
        if self.has_reminders(room) {
            self.update_reminders((room, posted.seq), (user, author.owner), &notice.plain());
        }
        self.versions.compact(room, key);
    }
}
