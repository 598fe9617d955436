//! Client sessions: their identity, the outcomes of their recent operations, and their last activity.

mod first_posts;
pub(crate) mod lifecycle;
pub(crate) mod names;
mod presence;
pub(super) mod snapshot;

use std::collections::BTreeMap;

use self::first_posts::FirstPosts;
use self::names::Names;
use crate::chat::actor::{KeyId, SecretHash};
use crate::chat::applied::OperationStatus;
use crate::chat::env::Ledger;
use crate::limits;
use crate::model::{ErrorCode, Name, OperationHeader, Outcome};
use crate::types::{ClientSeq, Origin, RoomId, SessionId};
use crate::util::ordered_table::OrderedTable;
use crate::util::small_list::{SmallList, SmallQueue};

/// A client session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session {
    /// Derived from the index of the entry that opened the session.
    pub id: SessionId,
    /// The session's user name. If `named` is false, this is the name that the session held last.
    pub name: Name,
    /// The client key that holds the name.
    pub key: KeyId,
    /// Authenticates the client when it resumes the session.
    pub secret: SecretHash,
    /// The sequence number of the last applied operation.
    pub last: ClientSeq,
    /// Whether the session holds its name. An idle session's name is released, and is reacquired if the session becomes
    /// active again while the name is still free.
    pub named: bool,
    /// The network from which the session was opened.
    pub(super) origin: Origin,
    /// When the session was last active, in milliseconds on the log's monotonic clock.
    pub(super) last_active_ms: u64,
    /// The outcomes of the session's latest operations, oldest first. The newest has sequence number `last`.
    pub(super) outcomes: SmallQueue<Outcome>,
    /// The rooms that the session has joined, in ascending order.
    pub(super) rooms: SmallList<RoomId>,
}

impl Session {
    /// Returns when the session was last active, in milliseconds on the log's monotonic clock.
    #[must_use]
    pub fn last_active_ms(&self) -> u64 {
        self.last_active_ms
    }

    /// Returns the rooms that the session has joined, in ascending order.
    #[must_use]
    pub fn rooms(&self) -> &[RoomId] {
        &self.rooms
    }

    /// Returns whether the session has joined `room`.
    #[must_use]
    pub fn is_in(&self, room: RoomId) -> bool {
        self.rooms.binary_search(&room).is_ok()
    }

    /// Adds the session to a room.
    pub fn enter(&mut self, room: RoomId) {
        if let Err(at) = self.rooms.binary_search(&room) {
            self.rooms.change(|rooms| rooms.insert(at, room));
        }
    }

    /// Removes the session from a room. Returns false if it had not joined it.
    pub fn leave(&mut self, room: RoomId) -> bool {
        let at = self.rooms.binary_search(&room);
        at.map(|at| self.rooms.change(|rooms| rooms.remove(at))).is_ok()
    }

    /// Removes the session from all rooms and returns them in ascending order.
    pub fn take_rooms(&mut self) -> SmallList<RoomId> {
        std::mem::take(&mut self.rooms)
    }

    /// Returns the outcome of an operation, if it is still stored.
    #[must_use]
    pub fn outcome(&self, seq: ClientSeq) -> Option<&Outcome> {
        let back = self.last.0.checked_sub(seq.0)?;
        let back = usize::try_from(back).ok()?;
        let at = self.outcomes.len().checked_sub(back + 1)?;
        self.outcomes.get(at)
    }

    /// Returns the number of stored outcomes.
    #[must_use]
    pub fn outcomes(&self) -> usize {
        self.outcomes.len()
    }

    /// Discards the outcomes with sequence numbers below `seq`. The client has acknowledged them.
    pub fn discard_outcomes_below(&mut self, seq: ClientSeq) {
        let first = (self.last.0 + 1).saturating_sub(self.outcomes.len() as u64);
        let known = seq.0.saturating_sub(first).min(self.outcomes.len() as u64);
        self.outcomes.skip(known as usize);
    }

    /// Stores the outcome of the next operation and advances `last`.
    pub fn record(&mut self, outcome: Outcome) {
        self.last = self.last.next();
        if self.outcomes.len() == limits::SESSION_RESULTS_MAX {
            self.outcomes.pop();
        }
        self.outcomes.push(outcome);
    }
}

/// All sessions, with indexes for finding idle ones without a full scan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sessions {
    sessions: OrderedTable<SessionId, Session>,
    /// Keyed by the first half of the secret's hash. Lookups compare the full hash to resolve collisions.
    by_secret: OrderedTable<(u64, SessionId), ()>,
    /// Sessions that hold their name, by last activity.
    named: OrderedTable<(u64, SessionId), ()>,
    /// Sessions whose name was released, by last activity.
    nameless: OrderedTable<(u64, SessionId), ()>,
    /// The number of sessions opened from each remote network. Networks without sessions have no entry.
    by_origin: BTreeMap<Origin, u32>,
    /// The user whose quota each session counts against. Maintained from feature level 6 on.
    owners: Ledger<SessionId>,
    names: Names,
    first_posts: FirstPosts,
    /// The total number of outcomes stored for all sessions.
    stored_outcomes: usize,
}

impl Sessions {
    /// Looks up a session by id.
    #[must_use]
    pub fn get(&self, id: SessionId) -> Option<&Session> {
        self.sessions.get(&id)
    }

    /// Looks up a session by id, for modification. Use [`Sessions::set_activity`] to change `last_active_ms` or
    /// `named`, so that the indexes stay in sync.
    pub fn get_mut(&mut self, id: SessionId) -> Option<&mut Session> {
        self.sessions.get_mut(&id)
    }

    /// Returns the session that was opened with `secret`.
    #[must_use]
    pub fn by_secret(&self, secret: &SecretHash) -> Option<SessionId> {
        let first = (secret_prefix(secret), SessionId(0));
        let mut candidates = self.by_secret.keys_from(&first).take_while(|key| key.0 == first.0);
        let found = candidates.find(|key| self.get(key.1).is_some_and(|session| session.secret == *secret));
        found.map(|key| key.1)
    }

    /// Adds a session that holds its name. The caller must ensure that its id and secret are unused.
    pub fn add(
        &mut self,
        id: SessionId,
        name: Name,
        (key, secret): (KeyId, SecretHash),
        origin: Origin,
        last_active_ms: u64,
    ) {
        let session = Session {
            id,
            name,
            key,
            secret,
            last: ClientSeq(0),
            named: true,
            origin: Origin(0),
            last_active_ms,
            outcomes: SmallQueue::default(),
            rooms: SmallList::default(),
        };
        self.sessions.insert(id, session);
        self.by_secret.insert((secret_prefix(&secret), id), ());
        self.named.insert((last_active_ms, id), ());
        self.set_origin(id, origin);
    }

    /// Records the network from which a session was opened. Returns false if it is already set or the session is
    /// unknown.
    pub(super) fn set_origin(&mut self, id: SessionId, origin: Origin) -> bool {
        let Some(session) = self.sessions.get_mut(&id).filter(|session| session.origin == Origin(0)) else {
            return false;
        };
        session.origin = origin;
        if origin != Origin(0) {
            *self.by_origin.entry(origin).or_default() += 1;
        }
        true
    }

    /// Returns the number of sessions opened from `origin`. Local sessions are not counted.
    #[must_use]
    pub fn count_from(&self, origin: Origin) -> u32 {
        self.by_origin.get(&origin).copied().unwrap_or_default()
    }

    /// Restores a session from a snapshot. Returns false if its id or secret is already in use.
    pub(super) fn restore(&mut self, session: Session) -> bool {
        let (id, secret, last_active_ms) = (session.id, session.secret, session.last_active_ms);
        if self.sessions.contains_key(&id) || self.by_secret(&secret).is_some() {
            return false;
        }
        self.idle_index(session.named).insert((last_active_ms, id), ());
        self.by_secret.insert((secret_prefix(&secret), id), ());
        self.sessions.insert(id, session);
        true
    }

    fn idle_index(&mut self, named: bool) -> &mut OrderedTable<(u64, SessionId), ()> {
        if named { &mut self.named } else { &mut self.nameless }
    }

    /// Returns all sessions in id order.
    pub(super) fn all(&self) -> impl Iterator<Item = &Session> {
        self.sessions.values()
    }

    /// Sets a session's last activity and whether it holds its name, and updates the indexes.
    pub fn set_activity(&mut self, id: SessionId, last_active_ms: u64, named: bool) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        let before = (session.last_active_ms, session.named);
        if before == (last_active_ms, named) {
            return;
        }
        (session.last_active_ms, session.named) = (last_active_ms, named);
        self.idle_index(before.1).remove(&(before.0, id));
        self.idle_index(named).insert((last_active_ms, id), ());
    }

    /// Frees unused memory in a session's outcome queue. Called for sessions that are connected but idle.
    pub fn shrink(&mut self, id: SessionId) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.outcomes.shrink_to_fit();
        }
    }

    /// Removes a session.
    pub fn remove(&mut self, id: SessionId) -> Option<Session> {
        let session = self.sessions.remove(&id)?;
        self.owners.release(id);
        self.first_posts.sessions.remove(&id);
        self.by_secret.remove(&(secret_prefix(&session.secret), id));
        self.idle_index(session.named).remove(&(session.last_active_ms, id));
        if let Some(count) = self.by_origin.get_mut(&session.origin) {
            *count -= 1;
            if *count == 0 {
                self.by_origin.remove(&session.origin);
            }
        }
        Some(session)
    }

    /// Returns (last activity, id) of the sessions that hold their name, longest idle first.
    pub fn named_by_idle_time(&self) -> impl Iterator<Item = (u64, SessionId)> {
        self.named.keys().copied()
    }

    /// Returns (last activity, id) of the sessions whose name was released, longest idle first.
    pub fn nameless_by_idle_time(&self) -> impl Iterator<Item = (u64, SessionId)> {
        self.nameless.keys().copied()
    }

    /// Returns the highest session id.
    pub(super) fn last(&self) -> Option<SessionId> {
        self.sessions.last().copied()
    }

    /// Returns all session ids in ascending order.
    pub fn ids(&self) -> impl Iterator<Item = SessionId> {
        self.sessions.keys().copied()
    }

    /// Returns the number of sessions.
    #[must_use]
    pub fn len(&self) -> usize {
        self.sessions.len()
    }

    /// Returns whether there are no sessions.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sessions.is_empty()
    }

    #[cfg(test)]
    pub(super) fn outcome_count_mut(&mut self) -> &mut usize {
        &mut self.stored_outcomes
    }

    pub(super) fn names(&self) -> &Names {
        &self.names
    }

    pub(super) fn outcome_count(&self) -> usize {
        self.stored_outcomes
    }

    /// Discards the outcomes that a client has acknowledged. Returns the status of an operation that must not be applied now.
    #[inline]
    pub(super) fn check_sequence(&mut self, head: &OperationHeader) -> Option<OperationStatus> {
        let Some(session) = self.sessions.get_mut(&head.session) else {
            return Some(OperationStatus::Outcome(Outcome::Refused(ErrorCode::NoSuchSession)));
        };
        let stored_before = session.outcomes();
        session.discard_outcomes_below(head.unacknowledged);
        self.stored_outcomes -= stored_before - session.outcomes();
        if head.seq <= session.last {
            return Some(
                session.outcome(head.seq).cloned().map_or(OperationStatus::Forgotten, OperationStatus::Outcome),
            );
        }
        let expected = session.last.next();
        // Backpressure: when the outcome table is full, a client that does not acknowledge is told to resend.
        let is_full = self.stored_outcomes >= limits::OUTCOMES_MAX && session.outcomes() >= limits::OUTCOMES_GUARANTEED;
        (head.seq != expected || is_full).then_some(OperationStatus::Gap { expected })
    }

    /// Stores the outcome of a session's next operation, so that a retry gets the same response.
    #[inline]
    pub(super) fn record_outcome(&mut self, id: SessionId, outcome: Outcome) {
        if let Some(session) = self.sessions.get_mut(&id) {
            let stored_before = session.outcomes();
            session.record(outcome);
            self.stored_outcomes += session.outcomes() - stored_before;
        }
    }
}

fn secret_prefix(secret: &SecretHash) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = secret.0;
    u64::from_le_bytes([a, b, c, d, e, f, g, h])
}
