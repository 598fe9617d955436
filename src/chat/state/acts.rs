//! Applies session operations: sequencing, authorization and dispatch, and the basic room operations.

use super::super::accounts::Person;
use super::super::command::Stamp;
use super::super::groups::Group;
use super::super::rights::{Place, Wish, may};
use super::super::rooms::{Room, Rooms};
use super::posts::Author;
use super::{ActFate, Items, Reply, State};
use crate::limits;
use crate::talk::{Act, Auth, Code, Head, Name, Numbered, Outcome, RoomChange, Standing};
use crate::types::{LogIndex, RoomId, SessionId};

impl State {
    pub(super) fn act(&mut self, index: LogIndex, stamp: &Stamp, act: &Numbered<'_>, items: &mut Items) -> Reply {
        let Numbered { head, user, act } = act;
        let fate = self.take_turn(index, stamp, head, Ok((user, act)), items);
        Reply::Act { session: head.session, seq: head.seq, fate }
    }

    /// Consumes the sequence number of an operation that was rejected at admission.
    pub(super) fn skip_act(&mut self, head: &Head, code: Code) -> Reply {
        let fate = self.take_turn(LogIndex(0), &Stamp::default(), head, Err(code), &mut Items::default());
        Reply::Act { session: head.session, seq: head.seq, fate }
    }

    /// Applies an operation if it is next in its session's sequence. `act` holds the sender's name and the operation,
    /// or the error from admission.
    fn take_turn(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        head: &Head,
        act: Result<(&str, &Act<'_>), Code>,
        items: &mut Items,
    ) -> ActFate {
        let id = head.session;
        let named = self.hear(id);
        let Some(session) = self.sessions.get_mut(id) else {
            return ActFate::Outcome(Outcome::Refused(Code::NoSuchSession));
        };
        let known = session.outcomes();
        session.acknowledged_below(head.unacknowledged);
        self.kept -= known - session.outcomes();
        if head.seq <= session.last {
            return session.outcome(head.seq).map_or(ActFate::Forgotten, |outcome| ActFate::Outcome(outcome.clone()));
        }
        let expected = session.last.next();
        // Backpressure: when the outcome table is full, a client that does not acknowledge is told to resend.
        let is_full = self.kept >= limits::OUTCOMES_MAX && session.outcomes() >= limits::OUTCOMES_FEW;
        if head.seq != expected || is_full {
            return ActFate::Gap { expected };
        }
        let person = self.accounts.person(&session.key, self.clock.time_ms);
        let author = Author::of(person, session);
        let act = act.and_then(|(user, act)| {
            if !named && needs_name(act) {
                Err(Code::NameTaken)
            } else if *user != *session.name.shown {
                Err(Code::WrongName)
            } else if self.auth == Auth::Open && self.accounts.is_unused() {
                // Fast path for clusters without accounts.
                Ok(act)
            } else {
                let is_owned = self.accounts.named(&session.name.folded).is_some();
                match person {
                    // The key has expired or was revoked.
                    Person::Guest if is_owned || self.accounts.is_ended_token(&session.key, self.clock.time_ms) => {
                        Err(Code::LoginNeeded)
                    }
                    // The session took this name while the authentication mode was still open.
                    Person::Account(account, _)
                        if self.auth != Auth::Open && account.name.folded != session.name.folded && needs_name(act) =>
                    {
                        Err(Code::WrongName)
                    }
                    _ => permit(self.auth, person, &self.rooms, act).map(|()| act),
                }
            }
        });
        let done = act.and_then(|act| self.execute(index, stamp, (id, author), act, items));
        ActFate::Outcome(self.record_outcome(id, done))
    }

    /// Executes an operation that has passed the session and permission checks.
    fn execute(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        (id, author): (SessionId, Author),
        act: &Act<'_>,
        items: &mut Items,
    ) -> Result<Outcome, Code> {
        match act {
            Act::Post { room, dedup, .. } | Act::Notify { room, dedup, .. } => {
                self.post((id, author), stamp, (*room, *dedup), act, items)
            }
            Act::Create { room, or_find } => self.create(id, RoomId(index.0), room, *or_find, items),
            Act::Join { room } => self.join(id, room, items),
            Act::Leave { room } => self.leave(id, *room, items),
            Act::Topic { room, text } => self.topic(id, *room, text, items),
            Act::Rename { name } => self.rename(id, name, items),
            Act::Gather { name, people } => self.gather(id, RoomId(index.0), name.as_ref(), people, items),
            Act::Place { room, person, standing } => self.place(id, *room, person, *standing, items),
            Act::Change { room, change } => self.change_room(id, *room, change, items),
            Act::Amend { room, seq, amendment } => self.amend(id, (*room, *seq), amendment, items),
            Act::Close => {
                self.end_memberships(id, items);
                self.let_name_go(id);
                self.forget_session(id);
                Ok(Outcome::Done)
            }
        }
    }

    /// Converts a result to an outcome and stores it in the session, so that a retry gets the same response.
    fn record_outcome(&mut self, id: SessionId, done: Result<Outcome, Code>) -> Outcome {
        let mut outcome = done.unwrap_or_else(Outcome::Refused);
        if let Outcome::Room { room, name, .. } = &mut outcome
            && let Some(room) = self.rooms.get(*room)
        {
            *name = self.room_name(self.speaker(id).ok(), room);
        }
        if let Some(session) = self.sessions.get_mut(id) {
            let known = session.outcomes();
            session.record(outcome.clone());
            self.kept += session.outcomes() - known;
        }
        outcome
    }

    /// Creates a public room. If the caller has an account, it becomes the owner.
    fn create(
        &mut self,
        session: SessionId,
        id: RoomId,
        name: &Name,
        or_find: bool,
        items: &mut Items,
    ) -> Result<Outcome, Code> {
        let owner = self.speaker(session).ok();
        if or_find {
            self.check_former_key(session, name)?;
        }
        // A private room with this name matters only to its members. Other users must not learn that it exists.
        let pinned = self.rooms.pinned(self.person_in(session)?, &name.folded);
        match (pinned.map_or_else(|| self.rooms.resolve(owner, &name.folded), |room| Ok(Some(room))), owner) {
            (Ok(Some(room)), _) => {
                return if or_find { self.find_readable(session, room.id) } else { Err(Code::RoomExists) };
            }
            (Ok(None), _) => {}
            // Only an explicit create reuses the name of a private room; a sender's find-or-create does not.
            (Err(_), Some(account)) if !or_find => {
                if let Some(successor) = self.rooms.successor(account, &name.folded)? {
                    let outcome = self.find_readable(session, successor)?;
                    self.rooms.claim_name(account, successor);
                    self.pin_tokens(successor);
                    return Ok(outcome);
                }
            }
            (Err(code), _) => return Err(code),
        }
        let mut group = Group::default();
        if let Some(owner) = owner {
            group.place(owner, Some(Standing::Owner))?;
        }
        let room = self.make_room(session, id, &Name::new(&name.shown, &name.folded), group)?;
        items.push(room.place(false));
        Ok(found(room, true))
    }

    fn check_former_key(&self, session: SessionId, room: &Name) -> Result<(), Code> {
        let key = &self.sessions.get(session).ok_or(Code::NoSuchSession)?.key;
        if self.may_mean_private_room(key, &room.folded) { Err(Code::LoginNeeded) } else { Ok(()) }
    }

    /// Describes an existing room. The outcome includes the topic, which a banned account may not read.
    fn find_readable(&self, session: SessionId, room: RoomId) -> Result<Outcome, Code> {
        let room = self.rooms.get(room).ok_or(Code::NoSuchRoom)?;
        if self.is_hardened() {
            may(self.auth, self.person_in(session)?, Wish::Read(room.into()))?;
        }
        Ok(found(room, false))
    }

    fn join(&mut self, id: SessionId, name: &Name, items: &mut Items) -> Result<Outcome, Code> {
        let room = self.rooms.lookup(self.person_in(id)?, &name.folded)?.ok_or(Code::NoSuchRoom)?.id;
        self.check_former_key(id, name)?;
        let session = self.sessions.get_mut(id).ok_or(Code::NoSuchSession)?;
        let room = self.rooms.get_mut(room).ok_or(Code::NoSuchRoom)?;
        if session.is_in(room.id) {
            return Ok(found(room, false));
        }
        if session.rooms().len() >= limits::ROOMS_PER_SESSION_MAX {
            return Err(Code::TooManyRooms);
        }
        session.enter(room.id);
        if room.enter(&session.name) {
            items.push(room.place(false));
        }
        Ok(found(room, false))
    }

    fn leave(&mut self, id: SessionId, room: RoomId, items: &mut Items) -> Result<Outcome, Code> {
        let person = self.speaker(id).ok();
        let session = self.sessions.get_mut(id).ok_or(Code::NoSuchSession)?;
        let is_known = self.rooms.get(room).is_some_and(|room| self.rooms.is_visible(person, room));
        let room = self.rooms.get_mut(room).ok_or(Code::NoSuchRoom)?;
        if !session.leave(room.id) {
            return Err(if is_known { Code::NotMember } else { Code::NoSuchRoom });
        }
        if room.exit(&session.name.folded) {
            items.push(room.place(false));
        }
        Ok(Outcome::Done)
    }

    fn topic(&mut self, id: SessionId, room: RoomId, text: &str, items: &mut Items) -> Result<Outcome, Code> {
        let session = self.sessions.get(id).ok_or(Code::NoSuchSession)?;
        let room = self.rooms.get_mut(room).ok_or(Code::NoSuchRoom)?;
        if !session.is_in(room.id) {
            return Err(Code::NotMember);
        }
        room.topic = text.into();
        items.push(room.place(false));
        Ok(Outcome::Done)
    }

    /// Renames a session and adds an event to each of its rooms whose user list changes. That includes rooms where
    /// another session keeps the old name, because the new name is added there.
    fn rename(&mut self, id: SessionId, name: &Name, items: &mut Items) -> Result<Outcome, Code> {
        let session = self.sessions.get_mut(id).ok_or(Code::NoSuchSession)?;
        let holder = self.accounts.holder(&name.folded, session.key).ok_or(Code::NameOwned)?;
        if !self.names.is_free_for(&name.folded, holder) {
            return Err(Code::NameTaken);
        }
        if session.named {
            self.names.let_go(&session.name.folded);
        }
        let name = &Name::new(&name.shown, &name.folded);
        self.names.take(name, holder);
        let old = std::mem::replace(&mut session.name, name.clone());
        for room in session.rooms() {
            if let Some(room) = self.rooms.get_mut(*room)
                && room.rename(&old.folded, name)
            {
                items.push(room.place(false));
            }
        }
        self.sessions.hear(id, self.clock.age_ms, true);
        Ok(Outcome::Done)
    }
}

/// Checks that a principal may perform an operation.
fn permit<'a>(auth: Auth, person: Person<'_>, rooms: &'a Rooms, act: &'a Act<'_>) -> Result<(), Code> {
    let place = |id: RoomId| rooms.get(id).map(Place::from).ok_or(Code::NoSuchRoom);
    let own = match person {
        Person::Account(account, _) => Some(account),
        Person::Operator | Person::Agent | Person::Guest => None,
    };
    let named = |room: &'a Name| {
        let found =
            rooms.pinned(person, &room.folded).or_else(|| rooms.find(own.map(|account| account.id), &room.folded));
        found.map_or(Place::named(&room.folded), Place::from)
    };
    let wish = match act {
        Act::Post { room, .. } | Act::Notify { room, .. } | Act::Topic { room, .. } | Act::Amend { room, .. } => {
            Wish::Write(place(*room)?)
        }
        // A pinned token may find its room, but not create another of the same name.
        Act::Create { room, .. } if rooms.private.tracks_history => Wish::Create(named(room)),
        Act::Create { room, .. } => Wish::Create(Place::named(&room.folded)),
        Act::Gather { name, .. } => Wish::Create(Place::named(name.as_ref().map_or("", |name| &name.folded))),
        Act::Join { room } => Wish::Read(named(room)),
        Act::Rename { name } => match own {
            // Unless the authentication mode is open, an account must use its own name.
            Some(account) if auth != Auth::Open && name.folded != account.name.folded => {
                return Err(Code::NotPermitted);
            }
            _ => Wish::Enter,
        },
        Act::Place { room, person, standing: None } if own.is_some_and(|own| own.name.folded == person.folded) => {
            Wish::Resign(place(*room)?)
        }
        Act::Place { room, .. } => Wish::Moderate(place(*room)?),
        // A name affects the whole account, so a token limited to certain rooms may neither take nor probe one.
        Act::Change { room, change: RoomChange::Name(_) } if rooms.private.tracks_history => {
            may(auth, person, Wish::Govern(place(*room)?))?;
            Wish::Own
        }
        Act::Change { room, .. } => Wish::Govern(place(*room)?),
        Act::Leave { .. } | Act::Close => return Ok(()),
    };
    may(auth, person, wish)
}

/// Returns whether an operation requires the session to hold its name. Renaming and closing do not, so that a session
/// that has lost its name can recover.
fn needs_name(act: &Act<'_>) -> bool {
    match act {
        Act::Post { .. }
        | Act::Notify { .. }
        | Act::Create { .. }
        | Act::Join { .. }
        | Act::Leave { .. }
        | Act::Topic { .. }
        | Act::Gather { .. }
        | Act::Place { .. }
        | Act::Change { .. }
        | Act::Amend { .. } => true,
        Act::Rename { .. } | Act::Close => false,
    }
}

pub(super) fn found(room: &Room, created: bool) -> Outcome {
    Outcome::Room {
        room: room.id,
        name: room.name.shown.clone(),
        topic: room.topic.clone(),
        position: room.position,
        created,
    }
}
