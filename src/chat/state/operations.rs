//! Applies session operations: sequencing and dispatch, and the basic room operations.

use super::super::accounts::Principal;
use super::super::authorization::{Permission, authorize};
use super::super::command::Stamp;
use super::super::groups::Group;
use super::super::mentions::Mentions;
use super::super::recall::{Recall, Target};
use super::super::rooms::Room;
use super::posts::Author;
use super::{EventLocations, OperationStatus, Reply, State};
use crate::config::Setting;
use crate::limits;
use crate::model::{
    AlertChange, AuthMode, ErrorCode, Name, Operation, OperationHeader, Outcome, RoomRole, SequencedOperation,
};
use crate::types::{FeatureLevel, LogIndex, Position, RoomId, SessionId};

/// An operation with what its admission has added.
type Admitted<'a> = (&'a SequencedOperation<'a>, Option<&'a Mentions>, Option<&'a Recall>);

impl State {
    pub(super) fn apply_operation(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        admitted: Admitted<'_>,
        events: &mut EventLocations,
    ) -> Reply {
        let head = &admitted.0.head;
        let status = self.apply_in_sequence(index, stamp, head, Ok(admitted), events);
        Reply::Act { session: head.session, seq: head.seq, fate: status }
    }

    /// Consumes the sequence number of an operation that was rejected at admission.
    pub(super) fn skip_operation(&mut self, head: &OperationHeader, code: ErrorCode) -> Reply {
        let status =
            self.apply_in_sequence(LogIndex(0), &Stamp::default(), head, Err(code), &mut EventLocations::default());
        Reply::Act { session: head.session, seq: head.seq, fate: status }
    }

    /// Applies an operation if it is next in its session's sequence. An error is that of its admission.
    fn apply_in_sequence(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        head: &OperationHeader,
        admitted: Result<Admitted<'_>, ErrorCode>,
        events: &mut EventLocations,
    ) -> OperationStatus {
        let id = head.session;
        let named = self.touch_session(id);
        let Some(session) = self.sessions.get_mut(id) else {
            return OperationStatus::Outcome(Outcome::Refused(ErrorCode::NoSuchSession));
        };
        let stored_before = session.outcomes();
        session.discard_outcomes_below(head.unacknowledged);
        self.stored_outcomes -= stored_before - session.outcomes();
        if head.seq <= session.last {
            return session
                .outcome(head.seq)
                .map_or(OperationStatus::Forgotten, |outcome| OperationStatus::Outcome(outcome.clone()));
        }
        let expected = session.last.next();
        // Backpressure: when the outcome table is full, a client that does not acknowledge is told to resend.
        let is_full = self.stored_outcomes >= limits::OUTCOMES_MAX && session.outcomes() >= limits::OUTCOMES_GUARANTEED;
        if head.seq != expected || is_full {
            return OperationStatus::Gap { expected };
        }
        let Some(session) = self.sessions.get(id) else { return OperationStatus::Forgotten };
        let principal = self.accounts.principal(&session.key, self.clock.time_ms);
        let author = Author::of(principal, session);
        let (mentions, recall) = admitted.map_or((None, None), |(_, mentions, recall)| (mentions, recall));
        let operation = admitted.and_then(|(SequencedOperation { user, act: operation, .. }, ..)| {
            if !named && operation.needs_name() {
                Err(ErrorCode::NameTaken)
            } else if **user != *session.name.shown {
                Err(ErrorCode::WrongName)
            } else if self.auth == AuthMode::Open
                && self.accounts.is_unused()
                && !matches!(operation, Operation::Named { .. })
            {
                // Fast path for clusters without accounts.
                Ok(operation)
            } else {
                let is_owned = self.accounts.named(&session.name.folded).is_some();
                match principal {
                    // The key has expired or was revoked.
                    Principal::Guest
                        if is_owned || self.accounts.is_revoked_or_expired_token(&session.key, self.clock.time_ms) =>
                    {
                        Err(ErrorCode::LoginNeeded)
                    }
                    // The session took this name while the authentication mode was still open.
                    Principal::Account(account, _)
                        if self.auth != AuthMode::Open
                            && account.name.folded != session.name.folded
                            && operation.needs_name() =>
                    {
                        Err(ErrorCode::WrongName)
                    }
                    _ => self.authorize_operation((&session.key, principal), operation).map(|()| operation),
                }
            }
        });
        if operation.and(admitted).is_ok_and(|(operation, ..)| {
            self.needs_readmission(operation, recall) || self.lacks_next_run(&operation.act)
        }) {
            return OperationStatus::Gap { expected };
        }
        let thread = recall.and_then(|recall| recall.thread.as_ref());
        let Ok(reply) = operation.map_or(Ok(None), |operation| self.thread_reply(operation, thread)) else {
            return OperationStatus::Gap { expected };
        };
        let target = recall.and_then(|recall| recall.target.as_ref());
        let result = operation
            .and_then(|operation| self.execute(index, stamp, (id, author), (operation, mentions, target), events));
        if let (Some(reply), &[location @ (room, _, seq)]) = (reply, &events[..]) {
            let followers = self.add_reply((id, author.owner), (room, seq), reply);
            self.notify_followers(id, location, &followers);
        }
        self.evict_versions();
        OperationStatus::Outcome(self.record_outcome(id, result))
    }

    /// Executes an operation that has passed the session and permission checks.
    fn execute(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        (id, author): (SessionId, Author),
        (operation, mentions, target): (&Operation<'_>, Option<&Mentions>, Option<&Target>),
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        if let Some(target) = target {
            self.restore_versions(operation, author.owner, target);
        }
        match operation {
            Operation::Post { room, dedup, .. }
            | Operation::Notify { room, dedup, .. }
            | Operation::Report { room, dedup, .. } => {
                self.post((id, author), stamp, (*room, *dedup), (operation, mentions), events)
            }
            // The target's versions have been restored above, and only amendments need it further.
            Operation::Presented { post, .. } | Operation::Named { post, .. } => {
                self.execute(index, stamp, (id, author), (post, mentions, None), events)
            }
            Operation::ReserveFile { room, size, dedup } => self.reserve_file((id, author), *room, *size, *dedup),
            Operation::PostFile { .. } => self.post_file((id, author), stamp, (operation, mentions), events),
            Operation::CancelFile { file } => {
                self.cancel_file(id, *file);
                Ok(Outcome::Done)
            }
            Operation::SetNotificationLevel { room, level } => self.set_notification_level(id, *room, *level),
            Operation::SetEscalation { room, after_ms, users } => {
                let steps = Vec::from_iter((!users.is_empty()).then(|| (*after_ms, users.clone())));
                self.configure_alerts(
                    (id, author.owner),
                    *room,
                    &AlertChange::Escalation { steps, repeat_ms: None },
                    events,
                )
            }
            Operation::ConfigureAlerts { room, change } => {
                self.configure_alerts((id, author.owner), *room, change, events)
            }
            Operation::Personal { change } => self.change_personal(id, change),
            Operation::Ping { room, ping } => self.ping(author.owner, *room, ping),
            Operation::Create { room, or_find } => self.create(id, RoomId(self.id_at(index)), room, *or_find, events),
            Operation::Join { room } => self.join(id, room, events),
            Operation::Leave { room } => self.leave(id, *room, events),
            Operation::Topic { room, text } => self.set_topic(id, *room, text, events),
            Operation::Rename { name } => self.rename(id, name, events),
            Operation::Gather { name, people: members } => {
                self.create_private_room(id, RoomId(self.id_at(index)), name.as_ref(), members, events)
            }
            Operation::Place { room, person: user, standing: role } => self.set_role(id, *room, user, *role, events),
            Operation::Change { room, change } => self.change_room(id, *room, change, events),
            Operation::Amend { room, seq, amendment } => {
                self.amend(id, (*room, *seq), (amendment, mentions, target), events)
            }
            Operation::Close => {
                self.leave_all_rooms(id, events);
                self.release_name(id);
                self.remove_session(id);
                Ok(Outcome::Done)
            }
        }
    }

    /// Converts a result to an outcome and stores it in the session, so that a retry gets the same response.
    fn record_outcome(&mut self, id: SessionId, result: Result<Outcome, ErrorCode>) -> Outcome {
        let mut outcome = result.unwrap_or_else(Outcome::Refused);
        if let Outcome::Room { room, name, .. } = &mut outcome
            && let Some(room) = self.rooms.get(*room)
            && !matches!(self.principal_of(id), Ok(Principal::Bot(..)))
        {
            *name = self.room_name(self.account_of(id).ok(), room);
        }
        if let Some(session) = self.sessions.get_mut(id) {
            let stored_before = session.outcomes();
            session.record(outcome.clone());
            self.stored_outcomes += session.outcomes() - stored_before;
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
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let owner = self.account_of(session).ok();
        if or_find {
            let key = self.sessions.get(session).ok_or(ErrorCode::NoSuchSession)?.key;
            let is_bot = self.accounts.bot(&key).is_some();
            match self.room_for_sender(&key, &name.folded)? {
                Some(room) if is_bot => {
                    let (name, topic) = (name.shown.clone(), "".into());
                    return Ok(Outcome::Room { room, name, topic, position: Position(0), created: false });
                }
                Some(room) => return self.find_readable(session, room),
                None if is_bot || !self.may_create_by_sending(name) => return Err(ErrorCode::NoSuchRoom),
                None => {}
            }
        } else {
            // Private rooms with this name are considered only if the caller is a member. Other users must not learn that
            // they exist.
            match (self.rooms.resolve(self.principal_of(session)?, &name.folded), owner) {
                (Ok(Some(_)), _) => return Err(ErrorCode::RoomExists),
                (Ok(None), _) => {}
                // Only an explicit create may reuse a blocked name.
                (Err(_), Some(account)) => {
                    if let Some(successor) = self.rooms.successor(account, &name.folded)? {
                        let outcome = self.find_readable(session, successor)?;
                        self.rooms.claim_name(account, successor);
                        self.pin_tokens(successor);
                        return Ok(outcome);
                    }
                }
                (Err(code), None) => return Err(code),
            }
        }
        let mut group = Group::default();
        if let Some(owner) = owner {
            group.set_role(owner, Some(RoomRole::Owner))?;
        }
        let room = self.create_room_in_quota(session, id, &Name::new(&name.shown, &name.folded), group)?;
        events.push(room.next_event(false));
        Ok(room_outcome(room, true))
    }

    fn may_create_by_sending(&self, name: &Name) -> bool {
        let mut recipients =
            name.folded.strip_prefix('@').into_iter().flat_map(|list| list.split([',', '@']).chain([list]));
        let is_account = recipients.any(|user| self.accounts.named(user).is_some());
        let is_forbidden = self.recorded.iter().any(|setting| setting == Setting::ExplicitRooms(true));
        self.level < FeatureLevel::GUARDED_ROOMS || !(is_account || is_forbidden)
    }

    fn check_former_key(&self, session: SessionId, room: &Name) -> Result<(), ErrorCode> {
        let key = &self.sessions.get(session).ok_or(ErrorCode::NoSuchSession)?.key;
        if self.may_mean_private_room(key, &room.folded) { Err(ErrorCode::LoginNeeded) } else { Ok(()) }
    }

    /// Returns the outcome for an existing room. This requires read permission, because the outcome includes the topic,
    /// which a banned account may not see.
    fn find_readable(&self, session: SessionId, room: RoomId) -> Result<Outcome, ErrorCode> {
        let room = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        if self.is_hardened() {
            authorize(self.auth, self.principal_of(session)?, Permission::Read(room.into()))?;
        }
        Ok(room_outcome(room, false))
    }

    fn join(&mut self, id: SessionId, name: &Name, events: &mut EventLocations) -> Result<Outcome, ErrorCode> {
        let room = self.rooms.lookup(self.principal_of(id)?, &name.folded)?.ok_or(ErrorCode::NoSuchRoom)?.id;
        self.check_former_key(id, name)?;
        let session = self.sessions.get_mut(id).ok_or(ErrorCode::NoSuchSession)?;
        let room = self.rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?;
        if session.is_in(room.id) {
            return Ok(room_outcome(room, false));
        }
        if session.rooms().len() >= limits::ROOMS_PER_SESSION_MAX {
            return Err(ErrorCode::TooManyRooms);
        }
        session.enter(room.id);
        if room.enter(&session.name) {
            events.push(room.next_event(false));
        }
        Ok(room_outcome(room, false))
    }

    fn leave(&mut self, id: SessionId, room: RoomId, events: &mut EventLocations) -> Result<Outcome, ErrorCode> {
        let principal = self.account_of(id).ok();
        let session = self.sessions.get_mut(id).ok_or(ErrorCode::NoSuchSession)?;
        let is_known = self.rooms.get(room).is_some_and(|room| self.rooms.is_visible(principal, room));
        let room = self.rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?;
        if !session.leave(room.id) {
            return Err(if is_known { ErrorCode::NotMember } else { ErrorCode::NoSuchRoom });
        }
        if room.exit(&session.name.folded) {
            events.push(room.next_event(false));
        }
        Ok(Outcome::Done)
    }

    fn set_topic(
        &mut self,
        id: SessionId,
        room: RoomId,
        text: &str,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let room = self.rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?;
        if !session.is_in(room.id) {
            return Err(ErrorCode::NotMember);
        }
        room.topic = text.into();
        events.push(room.next_event(false));
        Ok(Outcome::Done)
    }

    /// Renames a session and adds an event to each of its rooms whose user list changes. That includes rooms where
    /// another session keeps the old name, because the new name is added there.
    fn rename(&mut self, id: SessionId, name: &Name, events: &mut EventLocations) -> Result<Outcome, ErrorCode> {
        let session = self.sessions.get_mut(id).ok_or(ErrorCode::NoSuchSession)?;
        let holder = self.accounts.holder(&name.folded, session.key).ok_or(ErrorCode::NameOwned)?;
        if !self.names.is_free_for(&name.folded, holder) {
            return Err(ErrorCode::NameTaken);
        }
        if session.named {
            self.names.release(&session.name.folded);
        }
        let name = &Name::new(&name.shown, &name.folded);
        self.names.acquire(name, holder);
        let old = std::mem::replace(&mut session.name, name.clone());
        for room in session.rooms() {
            if let Some(room) = self.rooms.get_mut(*room)
                && room.rename(&old.folded, name)
            {
                events.push(room.next_event(false));
            }
        }
        self.sessions.set_activity(id, self.clock.age_ms, true);
        Ok(Outcome::Done)
    }
}

pub(super) fn room_outcome(room: &Room, created: bool) -> Outcome {
    Outcome::Room {
        room: room.id,
        name: room.name.shown.clone(),
        topic: room.topic.clone(),
        position: room.position,
        created,
    }
}
