//! Client sessions: who they are, what their last commands came to, and when they were last heard of.

use std::collections::BTreeMap;

use super::command::{KeyId, SecretHash};
use super::shares::Ledger;
use crate::limits;
use crate::ordered_table::OrderedTable;
use crate::small_list::{SmallList, SmallQueue};
use crate::talk::{Name, Outcome};
use crate::types::{ClientSeq, Origin, RoomId, SessionId};

/// A client session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session {
    /// The index of the entry that opened it.
    pub id: SessionId,
    /// The name that it has, or had while `named` is false.
    pub name: Name,
    /// Who holds the name.
    pub key: KeyId,
    /// By which the client proves itself.
    pub secret: SecretHash,
    /// The number of the last command that was taken.
    pub last: ClientSeq,
    /// Whether it holds its name; false after a release until it is heard of again and the name is still free.
    pub named: bool,
    /// From where it was opened.
    pub(super) origin: Origin,
    /// The log age at which it was last heard of, in milliseconds.
    pub(super) heard_ms: u64,
    /// Of the last commands, the newest at the back; the last one's number is `last`.
    pub(super) outcomes: SmallQueue<Outcome>,
    /// Ascending.
    pub(super) rooms: SmallList<RoomId>,
}

impl Session {
    /// The log age at which it was last heard of, in milliseconds.
    #[must_use]
    pub fn heard_ms(&self) -> u64 {
        self.heard_ms
    }

    /// The rooms that it is in, ascending.
    #[must_use]
    pub fn rooms(&self) -> &[RoomId] {
        &self.rooms
    }

    /// Whether it is in the room.
    #[must_use]
    pub fn is_in(&self, room: RoomId) -> bool {
        self.rooms.binary_search(&room).is_ok()
    }

    /// It is in the room from now on.
    pub fn enter(&mut self, room: RoomId) {
        if let Err(at) = self.rooms.binary_search(&room) {
            self.rooms.change(|rooms| rooms.insert(at, room));
        }
    }

    /// It isn't in the room any more; false if it wasn't.
    pub fn leave(&mut self, room: RoomId) -> bool {
        let at = self.rooms.binary_search(&room);
        at.map(|at| self.rooms.change(|rooms| rooms.remove(at))).is_ok()
    }

    /// It is in no room any more. Gives those that it was in, ascending.
    pub fn take_rooms(&mut self) -> SmallList<RoomId> {
        std::mem::take(&mut self.rooms)
    }

    /// What a command came to, while that is remembered.
    #[must_use]
    pub fn outcome(&self, seq: ClientSeq) -> Option<&Outcome> {
        let back = self.last.0.checked_sub(seq.0)?;
        let back = usize::try_from(back).ok()?;
        let at = self.outcomes.len().checked_sub(back + 1)?;
        self.outcomes.get(at)
    }

    /// How many outcomes are remembered.
    #[must_use]
    pub fn outcomes(&self) -> usize {
        self.outcomes.len()
    }

    /// Forgets the outcomes below the number that the client has said it doesn't know yet.
    pub fn acknowledged_below(&mut self, seq: ClientSeq) {
        let first = (self.last.0 + 1).saturating_sub(self.outcomes.len() as u64);
        let known = seq.0.saturating_sub(first).min(self.outcomes.len() as u64);
        self.outcomes.skip(known as usize);
    }

    /// Takes the next command's outcome.
    pub fn record(&mut self, outcome: Outcome) {
        self.last = self.last.next();
        if self.outcomes.len() == limits::SESSION_RESULTS_MAX {
            self.outcomes.pop();
        }
        self.outcomes.push(outcome);
    }
}

/// All sessions, with what is needed to find the ones that have been silent without looking at every one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sessions {
    sessions: OrderedTable<SessionId, Session>,
    /// By half of the hash of their secret: two with the same half are looked at both.
    by_secret: OrderedTable<(u64, SessionId), ()>,
    /// Those that hold their name, by when they were last heard of.
    named: OrderedTable<(u64, SessionId), ()>,
    /// Those that don't, by when they were last heard of.
    nameless: OrderedTable<(u64, SessionId), ()>,
    /// How many were opened from each network but this machine; never 0.
    by_origin: BTreeMap<Origin, u32>,
    /// Maintained from feature level 6.
    pub(super) owners: Ledger<SessionId>,
}

impl Sessions {
    /// The session of that id.
    #[must_use]
    pub fn get(&self, id: SessionId) -> Option<&Session> {
        self.sessions.get(&id)
    }

    /// The session of that id, to be changed. When it was heard of and whether it is named are changed by
    /// [`Sessions::hear`] only.
    pub fn get_mut(&mut self, id: SessionId) -> Option<&mut Session> {
        self.sessions.get_mut(&id)
    }

    /// The session that was opened with that secret.
    #[must_use]
    pub fn by_secret(&self, secret: &SecretHash) -> Option<SessionId> {
        let first = (half(secret), SessionId(0));
        let mut alike = self.by_secret.keys_from(&first).take_while(|key| key.0 == first.0);
        let found = alike.find(|key| self.get(key.1).is_some_and(|session| session.secret == *secret));
        found.map(|key| key.1)
    }

    /// Adds a session that holds its name. The caller has made sure that neither its id nor its secret is there.
    pub fn add(
        &mut self,
        id: SessionId,
        name: Name,
        (key, secret): (KeyId, SecretHash),
        origin: Origin,
        heard_ms: u64,
    ) {
        let session = Session {
            id,
            name,
            key,
            secret,
            last: ClientSeq(0),
            named: true,
            origin: Origin(0),
            heard_ms,
            outcomes: SmallQueue::default(),
            rooms: SmallList::default(),
        };
        self.sessions.insert(id, session);
        self.by_secret.insert((half(&secret), id), ());
        self.named.insert((heard_ms, id), ());
        self.came_from(id, origin);
    }

    /// The session was opened from there; false, and nothing changes, if that is known of it.
    pub(super) fn came_from(&mut self, id: SessionId, origin: Origin) -> bool {
        let Some(session) = self.sessions.get_mut(&id).filter(|session| session.origin == Origin(0)) else {
            return false;
        };
        session.origin = origin;
        if origin != Origin(0) {
            *self.by_origin.entry(origin).or_default() += 1;
        }
        true
    }

    /// How many were opened from there; of this machine's nobody counts them.
    #[must_use]
    pub fn from(&self, origin: Origin) -> u32 {
        self.by_origin.get(&origin).copied().unwrap_or_default()
    }

    /// Puts a session back as it was; false, and nothing changes, if its id or its secret is there already.
    pub(super) fn restore(&mut self, session: Session) -> bool {
        let (id, secret, heard_ms) = (session.id, session.secret, session.heard_ms);
        if self.sessions.contains_key(&id) || self.by_secret(&secret).is_some() {
            return false;
        }
        self.silent(session.named).insert((heard_ms, id), ());
        self.by_secret.insert((half(&secret), id), ());
        self.sessions.insert(id, session);
        true
    }

    fn silent(&mut self, named: bool) -> &mut OrderedTable<(u64, SessionId), ()> {
        if named { &mut self.named } else { &mut self.nameless }
    }

    /// All sessions, by id.
    pub(super) fn all(&self) -> impl Iterator<Item = &Session> {
        self.sessions.values()
    }

    /// The session was heard of at that age, and from now on has its name or not.
    pub fn hear(&mut self, id: SessionId, heard_ms: u64, named: bool) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        let before = (session.heard_ms, session.named);
        if before == (heard_ms, named) {
            return;
        }
        (session.heard_ms, session.named) = (heard_ms, named);
        self.silent(before.1).remove(&(before.0, id));
        self.silent(named).insert((heard_ms, id), ());
    }

    /// The session says nothing but that it is there: it needs no memory for more to come.
    pub fn rest(&mut self, id: SessionId) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.outcomes.rest();
        }
    }

    /// Removes a session.
    pub fn remove(&mut self, id: SessionId) -> Option<Session> {
        let session = self.sessions.remove(&id)?;
        self.owners.release(id);
        self.by_secret.remove(&(half(&session.secret), id));
        self.silent(session.named).remove(&(session.heard_ms, id));
        if let Some(count) = self.by_origin.get_mut(&session.origin) {
            *count -= 1;
            if *count == 0 {
                self.by_origin.remove(&session.origin);
            }
        }
        Some(session)
    }

    /// Those that hold their name, the longest silent first: (when it was last heard of, the session).
    pub fn named_by_silence(&self) -> impl Iterator<Item = (u64, SessionId)> {
        self.named.keys().copied()
    }

    /// Those that don't, the longest silent first.
    pub fn nameless_by_silence(&self) -> impl Iterator<Item = (u64, SessionId)> {
        self.nameless.keys().copied()
    }

    /// The highest id.
    pub(super) fn last(&self) -> Option<SessionId> {
        self.sessions.last().copied()
    }

    /// All ids, ascending.
    pub fn ids(&self) -> impl Iterator<Item = SessionId> {
        self.sessions.keys().copied()
    }

    /// How many there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.sessions.len()
    }

    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sessions.is_empty()
    }
}

fn half(secret: &SecretHash) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = secret.0;
    u64::from_le_bytes([a, b, c, d, e, f, g, h])
}
