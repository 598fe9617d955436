//! Rebuilds the state from snapshot rows. The rows come from disk or from another server and are not trusted.

use std::sync::Arc;

use super::super::accounts::{Account, Accounts, Key};
use super::super::command::KeyId;
use super::super::dedup::{Keys, Posted};
use super::super::digest::Digest;
use super::super::groups::Group;
use super::super::names::Names;
use super::super::recent::Said;
use super::super::reminders::Reminder;
use super::super::rights::RECORD;
use super::super::rooms::{Room, Rooms};
use super::super::sessions::{Session, Sessions};
use super::super::shares::Owner;
use super::super::state::State;
use super::{ImageError, Row, StoredOutcome};
use crate::limits;
use crate::small_list::SmallQueue;
use crate::talk::{Code, DedupKey, Name, Outcome, Privacy, Standing};
use crate::types::{AccountId, Origin, Position, RoomId, Seq, SessionId};

/// Rebuilds a [`State`] from rows. Its memory use is bounded by the limits of the state, whatever the input.
#[derive(Clone, Debug)]
pub struct Builder {
    state: State,
    /// The section of the previous row, or `None` before the head.
    rank: Option<u8>,
    /// The first error. Once it is set, the builder rejects all further input.
    failed: Option<ImageError>,
    /// The session whose outcomes may still follow. It has not been added to the state yet.
    open: Option<Session>,
    /// The access settings of the room in the next row.
    group: Option<(RoomId, Group)>,
    /// The last member restored, for checking the order.
    member: Option<(RoomId, Arc<str>)>,
    members_told: usize,
    /// The last name restored, for checking the order.
    name: Option<Arc<str>>,
    names_told: usize,
}

impl Default for Builder {
    fn default() -> Builder {
        Builder::new()
    }
}

impl Builder {
    /// Creates a builder that expects the head row.
    #[must_use]
    pub fn new() -> Builder {
        let state = State {
            accounts: Accounts::default(),
            rooms: Rooms::default(),
            sessions: Sessions::default(),
            names: Names::default(),
            keys: Keys::default(),
            ..State::new()
        };
        Builder {
            state,
            rank: None,
            failed: None,
            open: None,
            group: None,
            member: None,
            members_told: 0,
            name: None,
            names_told: 0,
        }
    }

    /// Adds the next row.
    ///
    /// # Errors
    /// If the row is invalid. All later calls then fail with the same error.
    pub fn take(&mut self, row: Row) -> Result<(), ImageError> {
        let taken = self.try_take(row);
        if let Err(error) = taken {
            self.failed.get_or_insert(error);
        }
        taken
    }

    /// Returns the rebuilt state.
    ///
    /// # Errors
    /// If a row was invalid, or rows are missing or inconsistent.
    pub fn finish(mut self) -> Result<State, ImageError> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        self.close_session()?;
        let mut state = self.state;
        state.rooms.private.tracks_history = state.is_hardened();
        if self.rank.is_none() {
            return Err(ImageError::Missing("head row"));
        }
        if state.rooms.get(RoomId::LOBBY).is_none() {
            return Err(ImageError::Missing("lobby room"));
        }
        let members: usize = state.rooms_after(RoomId(0)).map(|room| room.members()).sum();
        if self.members_told != members {
            return Err(ImageError::Missing("display name of a room member"));
        }
        if self.names_told != state.names.len() {
            return Err(ImageError::Missing("display form of a user name"));
        }
        if self.group.is_some() {
            return Err(ImageError::Missing("room row after a group row"));
        }
        let messages = state.rooms_after(RoomId(0)).try_fold(state.gone, |sum, room| sum.checked_add(room.seq.0));
        if messages != Some(state.messages) {
            return Err(ImageError::Contradiction("total message count"));
        }
        Ok(state)
    }

    fn try_take(&mut self, row: Row) -> Result<(), ImageError> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        self.check_order(&row)?;
        match row {
            Row::Head { applied, trimmed, clock, digest, messages, settings } => {
                if trimmed > applied.previous() {
                    return Err(ImageError::Contradiction("trim point is not before the applied index"));
                }
                let state = &mut self.state;
                (state.applied, state.trimmed, state.clock) = (applied, trimmed, clock);
                (state.digest, state.messages, state.settings) = (Digest(digest), messages, settings);
                Ok(())
            }
            Row::Room { id, name, topic, position, seq } => self.room(id, &name, topic, position, seq),
            Row::Session { id, name, key, secret, last, named, heard_ms, rooms } => {
                let (origin, outcomes, rooms) = (Origin(0), SmallQueue::default(), rooms.into());
                self.open_session(Session { id, name, key, secret, last, named, origin, heard_ms, outcomes, rooms })
            }
            Row::Outcomes(outcomes) => self.outcomes(outcomes),
            Row::Members { room, names } => self.members(room, names),
            Row::Names(names) => self.names(names),
            Row::Keys(keys) => self.keys(&keys),
            Row::Level(level) if level > self.state.level => {
                self.state.level = level;
                Ok(())
            }
            Row::Level(_) => Err(ImageError::Order("feature level")),
            Row::Origins(origins) => self.restore_session_origins(origins),
            Row::Changes(changes) => self.restore_change_results(changes),
            Row::Makers(makers) => self.restore_room_origins(makers),
            Row::Group(id, privacy, is_archived, people) => self.restore_group(id, privacy, is_archived, &people),
            Row::Recent(said) => self.restore_recent_messages(said),
            Row::Deleted(messages) => self.restore_deletions(messages),
            Row::Seen(marks) => self.restore_read_markers(marks),
            Row::Named(person, named) => self.restore_mentions(person, named),
            Row::Reminder(at_ms, room, seq, user, text, every_ms) => {
                self.restore_reminder((at_ms, room, seq), Reminder { user, text, every_ms, repeats: Vec::new() })
            }
            Row::Repeats(repeats) => self.restore_reminder_repeats(repeats),
            Row::Edited(edits) => self.restore_edits(edits),
            Row::Numbered(id, people) => self.restore_numbered_names(id, people),
            Row::Records(records) => records.restore(&mut self.state),
            Row::Gone(messages) if self.state.gone == 0 && messages > 0 => {
                self.state.gone = messages;
                Ok(())
            }
            Row::Gone(_) => Err(ImageError::Order("message count of deleted rooms")),
            Row::Auth(auth) if auth > self.state.auth => {
                self.state.auth = auth;
                Ok(())
            }
            Row::Auth(_) => Err(ImageError::Order("authentication mode")),
            Row::Account(account) => self.account(account),
            Row::Key(id, key) => self.restore_key(id, key),
            Row::Invitation(code, invitation) => {
                let fits = self.state.accounts.restore_invitation(code, invitation);
                fits.then_some(()).ok_or(ImageError::Order("invitation"))
            }
            Row::Ban(network, ban) => {
                let fits = self.state.bans.restore(network, ban);
                fits.then_some(()).ok_or(ImageError::Order("network ban"))
            }
        }
    }

    /// Checks that `row` may follow the previous row, and completes the open session unless `row` continues it.
    fn check_order(&mut self, row: &Row) -> Result<(), ImageError> {
        let rank = row.rank();
        let in_order = match self.rank {
            None => rank == 0,
            Some(last) => rank > 0 && rank >= last,
        };
        if !in_order {
            return Err(ImageError::Order("row type"));
        }
        self.rank = Some(rank);
        if !matches!(row, Row::Outcomes(_)) {
            self.close_session()?;
        }
        if self.group.is_some() && !matches!(row, Row::Room { .. }) {
            return Err(ImageError::Order("group row not followed by its room"));
        }
        Ok(())
    }

    fn open_session(&mut self, session: Session) -> Result<(), ImageError> {
        check_name(&session.name, limits::NAME_BYTES_MAX)?;
        if !ascending(session.rooms()) {
            return Err(ImageError::Order("rooms of a session"));
        }
        self.open = Some(Session { name: Name::new(&session.name.shown, &session.name.folded), ..session });
        Ok(())
    }

    fn restore_session_origins(&mut self, origins: Vec<(SessionId, Origin)>) -> Result<(), ImageError> {
        check_piece(origins.len(), limits::IMAGE_ORIGINS_MAX, "session origins per row")?;
        let sessions = &mut self.state.sessions;
        let is_new = |(id, origin): (SessionId, Origin)| origin != Origin(0) && sessions.came_from(id, origin);
        origins.into_iter().all(is_new).then_some(()).ok_or(ImageError::Order("session origin"))
    }

    fn restore_change_results(&mut self, changes: Vec<(u64, u64, Option<Code>)>) -> Result<(), ImageError> {
        check_piece(changes.len(), limits::IMAGE_CHANGES_MAX, "account changes per row")?;
        for (age_ms, ticket, refused) in changes {
            let last_ms = self.state.accounts.recent().last().map_or(0, |(last_ms, ..)| last_ms);
            if age_ms < last_ms || age_ms > self.state.clock.age_ms {
                return Err(ImageError::Order("account changes"));
            }
            self.state.accounts.note(ticket, refused.map_or(Ok(()), Err), age_ms);
        }
        Ok(())
    }

    fn restore_room_origins(&mut self, makers: Vec<(RoomId, Origin)>) -> Result<(), ImageError> {
        check_piece(makers.len(), limits::IMAGE_ORIGINS_MAX, "room origins per row")?;
        let rooms = &mut self.state.rooms;
        let is_new = |(room, origin)| origin != Origin(0) && rooms.came_from(room, origin);
        makers.into_iter().all(is_new).then_some(()).ok_or(ImageError::Order("room origin"))
    }

    fn restore_group(
        &mut self,
        id: RoomId,
        privacy: Privacy,
        is_archived: bool,
        people: &[(AccountId, Standing)],
    ) -> Result<(), ImageError> {
        let mut group = Group::of(privacy, []);
        group.is_archived = is_archived;
        for (person, standing) in people {
            let is_new = group.place(*person, Some(*standing));
            is_new.map_err(|_| ImageError::Bounds("member roles of a room"))?;
        }
        if group.is_plain() || !people.is_sorted_by(|one, next| one.0 < next.0) {
            return Err(ImageError::Order("member roles of a room"));
        }
        self.group = Some((id, group));
        Ok(())
    }

    fn restore_recent_messages(&mut self, said: Vec<Said>) -> Result<(), ImageError> {
        check_piece(said.len(), limits::IMAGE_SAID_MAX, "recent messages per row")?;
        let state = &mut self.state;
        for said in said {
            let last_ms = state.recent.all().last().map_or(0, |last| last.time_ms);
            if said.time_ms < last_ms || said.time_ms > state.clock.time_ms {
                return Err(ImageError::Order("recent messages"));
            }
            state.recent.push(said);
        }
        Ok(())
    }

    fn restore_deletions(&mut self, messages: Vec<(RoomId, Seq)>) -> Result<(), ImageError> {
        check_piece(messages.len(), limits::IMAGE_SAID_MAX, "deleted messages per row")?;
        let state = &mut self.state;
        for message in messages {
            let is_there = state.rooms.get(message.0).is_some_and(|room| (Seq(1)..=room.seq).contains(&message.1));
            if !is_there || state.deleted.table().keys(message..).next().is_some() {
                return Err(ImageError::Order("deleted messages"));
            }
            if state.deleted.table().len() >= limits::DELETED_MAX {
                return Err(ImageError::Bounds("deleted messages"));
            }
            state.deleted.insert(message, state.entry(Owner::Unknown, None));
        }
        Ok(())
    }

    fn restore_read_markers(&mut self, marks: Vec<(AccountId, RoomId, Seq)>) -> Result<(), ImageError> {
        check_piece(marks.len(), limits::MARKS_PER_COMMAND, "read markers per row")?;
        for (person, room, seq) in marks {
            if self.state.marks.last().is_some_and(|last| last >= (person, room)) {
                return Err(ImageError::Order("read markers"));
            }
            self.check_message(person, room, seq)?;
            self.state.marks.see(person, room, seq);
        }
        Ok(())
    }

    fn restore_mentions(&mut self, person: AccountId, named: Vec<(RoomId, Seq)>) -> Result<(), ImageError> {
        check_piece(named.len(), limits::MENTIONS_MAX, "mentions of an account")?;
        if self.state.marks.last_named().is_some_and(|last| last >= person) {
            return Err(ImageError::Order("mentions"));
        }
        for (room, seq) in named {
            self.check_message(person, room, seq)?;
            self.state.marks.name(person, room, seq);
        }
        Ok(())
    }

    fn restore_reminder(
        &mut self,
        (at_ms, room, seq): (u64, RoomId, Seq),
        reminder: Reminder,
    ) -> Result<(), ImageError> {
        let is_there = self.state.rooms.get(room).is_some_and(|room| (Seq(1)..=room.seq).contains(&seq));
        let fits = reminder.user.len() <= limits::NAME_BYTES_MAX && reminder.text.len() <= limits::REMINDER_BYTES_MAX;
        let is_taken = is_there && fits && self.state.reminders.restore((at_ms, room, seq), reminder);
        is_taken.then_some(()).ok_or(ImageError::Order("reminder"))
    }

    fn restore_reminder_repeats(&mut self, repeats: Vec<Seq>) -> Result<(), ImageError> {
        check_piece(repeats.len(), limits::REMINDER_REPEATS_MAX, "repetitions of a reminder")?;
        let reminder = self.state.reminders.last_mut().filter(|reminder| reminder.repeats.is_empty());
        reminder.ok_or(ImageError::Order("repetitions of a reminder"))?.repeats = repeats;
        Ok(())
    }

    fn restore_edits(&mut self, edits: Vec<((RoomId, Seq), Position)>) -> Result<(), ImageError> {
        check_piece(edits.len(), limits::IMAGE_SAID_MAX, "edited messages per row")?;
        let state = &mut self.state;
        for (message, position) in edits {
            let is_there = state.rooms.get(message.0).is_some_and(|room| position <= room.position);
            if !is_there || state.edited.keys(message..).next().is_some() {
                return Err(ImageError::Order("edited messages"));
            }
            state.edited.insert(message, state.entry(Owner::Unknown, position));
        }
        check_piece(state.edited.len(), limits::EDITED_MAX, "edited messages")
    }

    fn restore_numbered_names(&mut self, id: RoomId, people: Vec<AccountId>) -> Result<(), ImageError> {
        check_piece(people.len(), limits::PEOPLE_PER_ROOM_MAX, "members with a numbered room name")?;
        let are_members = people.into_iter().all(|person| self.state.rooms.set_numbered(person, id, true));
        are_members.then_some(()).ok_or(ImageError::Contradiction("a numbered name for a non-member"))
    }

    fn restore_key(&mut self, id: KeyId, key: Key) -> Result<(), ImageError> {
        let fits = key.label.len() <= limits::KEY_LABEL_BYTES_MAX
            && key.reach.rooms.len() <= limits::ROOMS_PER_KEY_MAX
            && key.reach.rooms.iter().all(|room| room.len() <= limits::ROOM_NAME_BYTES_MAX);
        (fits && self.state.accounts.restore_key(id, key)).then_some(()).ok_or(ImageError::Order("account key"))
    }

    /// Checks that the account, room and message exist. Message number 0 means "before the first message".
    fn check_message(&self, person: AccountId, room: RoomId, seq: Seq) -> Result<(), ImageError> {
        let is_there = self.state.rooms.get(room).is_some_and(|room| seq <= room.seq);
        let is_known = is_there && self.state.accounts.get(person).is_some();
        is_known
            .then_some(())
            .ok_or(ImageError::Contradiction("read marker or mention refers to an unknown account, room or message"))
    }

    fn account(&mut self, account: Account) -> Result<(), ImageError> {
        check_name(&account.name, limits::NAME_BYTES_MAX)?;
        let accounts = &mut self.state.accounts;
        if accounts.all().last().is_some_and(|last| last.id >= account.id)
            || accounts.named(&account.name.folded).is_some()
        {
            return Err(ImageError::Order("accounts"));
        }
        let password = account.password.as_ref().map_or(0, |hash| hash.0.len());
        if account.id.0 > self.state.applied.0 || password > limits::PASSWORD_HASH_BYTES_MAX {
            return Err(ImageError::Contradiction("account is ahead of the log, or its password hash is too long"));
        }
        let name = Name::new(&account.name.shown, &account.name.folded);
        accounts.add(Account { name, ..account }).map_err(|_| ImageError::Bounds("accounts"))
    }

    fn room(
        &mut self,
        id: RoomId,
        name: &Name,
        topic: Arc<str>,
        position: Position,
        seq: Seq,
    ) -> Result<(), ImageError> {
        check_name(name, limits::DIRECT_NAME_BYTES_MAX)?;
        let group = match self.group.take() {
            Some((of, group)) if of == id => Some(Box::new(group)),
            Some(_) => return Err(ImageError::Order("group row followed by a different room")),
            None => None,
        };
        let is_public = group.as_ref().is_none_or(|group| group.privacy == Privacy::Everybody);
        if topic.len() > limits::TOPIC_BYTES_MAX {
            return Err(ImageError::Bounds("room topic"));
        }
        let rooms = &mut self.state.rooms;
        // The audit log room may exceed the limit by one.
        if rooms.len() > limits::ROOMS_MAX {
            return Err(ImageError::Bounds("rooms"));
        }
        let applied = self.state.applied;
        if id == RoomId(0) || (id.0 > applied.0 && id != RoomId::LOBBY) {
            return Err(ImageError::Contradiction("room id is zero or ahead of the log"));
        }
        if rooms.after(id.previous()).next().is_some() {
            return Err(ImageError::Order("rooms"));
        }
        if is_public && rooms.named(&name.folded).is_some() {
            return Err(ImageError::Order("room name"));
        }
        if seq.0 > position.0 || position.0 > commands_max(applied.0) {
            return Err(ImageError::Contradiction("latest event position of a room"));
        }
        if *name.folded == *RECORD {
            self.state.accounts.record = Some(id);
        }
        let name = Name::new(&name.shown, &name.folded);
        let mut room = Room::new(id, name);
        (room.topic, room.position, room.seq, room.group) = (topic, position, seq, group);
        rooms.insert(room);
        Ok(())
    }

    fn outcomes(&mut self, mut outcomes: Vec<StoredOutcome>) -> Result<(), ImageError> {
        check_piece(outcomes.len(), limits::IMAGE_OUTCOMES_MAX, "outcomes per row")?;
        let Some(session) = &mut self.open else {
            return Err(ImageError::Order("outcomes without a session"));
        };
        if session.outcomes.len() + outcomes.len() > limits::SESSION_RESULTS_MAX {
            return Err(ImageError::Bounds("outcomes of a session"));
        }
        for StoredOutcome(outcome) in &mut outcomes {
            let Outcome::Room { room, name, topic, .. } = outcome else {
                continue;
            };
            if name.len() > limits::DIRECT_NAME_BYTES_MAX || topic.len() > limits::TOPIC_BYTES_MAX {
                return Err(ImageError::Bounds("room name or topic in an outcome"));
            }
            // Share equal strings with the room, as the original state did.
            if let Some(room) = self.state.rooms.get(*room) {
                for (told, held) in [(name, &room.name.shown), (topic, &room.topic)] {
                    if told == held {
                        *told = Arc::clone(held);
                    }
                }
            }
        }
        outcomes.into_iter().for_each(|outcome| session.outcomes.push(outcome.0));
        Ok(())
    }

    /// Adds the pending session to the state, along with its name and its presence in rooms.
    fn close_session(&mut self) -> Result<(), ImageError> {
        let Some(session) = self.open.take() else {
            return Ok(());
        };
        let state = &mut self.state;
        if state.sessions.len() >= limits::SESSIONS_MAX {
            return Err(ImageError::Bounds("sessions"));
        }
        if state.sessions.last().is_some_and(|last| last >= session.id) {
            return Err(ImageError::Order("sessions"));
        }
        // All operations of a session are in entries after the one that opened it.
        let entries = state.applied.0.checked_sub(session.id.0);
        if entries.is_none_or(|entries| session.last.0 > commands_max(entries)) || session.heard_ms > state.clock.age_ms
        {
            return Err(ImageError::Contradiction("session is ahead of the log"));
        }
        if session.outcomes.len() as u64 > session.last.0 {
            return Err(ImageError::Contradiction("session has more outcomes than operations"));
        }
        if session.rooms.len() > limits::ROOMS_PER_SESSION_MAX {
            return Err(ImageError::Bounds("rooms of a session"));
        }
        if !session.named && !session.rooms.is_empty() {
            return Err(ImageError::Contradiction("session without a name is in a room"));
        }
        let holder = state.accounts.holder(&session.name.folded, session.key);
        if session.named && !holder.is_some_and(|holder| state.names.take(&session.name, holder)) {
            return Err(ImageError::Contradiction("name is held by two keys"));
        }
        for room in session.rooms() {
            let Some(room) = state.rooms.get_mut(*room) else {
                return Err(ImageError::Contradiction("session is in an unknown room"));
            };
            room.enter(&session.name);
        }
        state.kept += session.outcomes();
        if !state.sessions.restore(session) {
            return Err(ImageError::Order("session secret"));
        }
        Ok(())
    }

    fn members(&mut self, id: RoomId, names: Vec<Name>) -> Result<(), ImageError> {
        check_piece(names.len(), limits::IMAGE_NAMES_MAX, "members per row")?;
        let Some(room) = self.state.rooms.get_mut(id) else {
            return Err(ImageError::Contradiction("members of an unknown room"));
        };
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            let member = (id, name.folded.clone());
            if self.member.as_ref().is_some_and(|last| *last >= member) {
                return Err(ImageError::Order("members"));
            }
            if !room.show(&name) {
                return Err(ImageError::Contradiction("room member has no session"));
            }
            self.member = Some(member);
            self.members_told += 1;
        }
        Ok(())
    }

    fn names(&mut self, names: Vec<Name>) -> Result<(), ImageError> {
        check_piece(names.len(), limits::IMAGE_NAMES_MAX, "names per row")?;
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            if self.name.as_ref().is_some_and(|last| *last >= name.folded) {
                return Err(ImageError::Order("names"));
            }
            self.name = Some(name.folded.clone());
            if !self.state.names.show(&name) {
                return Err(ImageError::Contradiction("name is not held by any session"));
            }
            self.names_told += 1;
        }
        Ok(())
    }

    fn keys(&mut self, keys: &[(u64, KeyId, DedupKey, Posted)]) -> Result<(), ImageError> {
        check_piece(keys.len(), limits::IMAGE_KEYS_MAX, "idempotency keys per row")?;
        let state = &mut self.state;
        for &(age_ms, whose, which, posted) in keys {
            if state.keys.is_full() {
                return Err(ImageError::Bounds("idempotency keys"));
            }
            if state.keys.newest_ms().is_some_and(|newest_ms| newest_ms > age_ms) {
                return Err(ImageError::Order("ages of idempotency keys"));
            }
            if age_ms > state.clock.age_ms {
                return Err(ImageError::Contradiction("idempotency key is ahead of the log"));
            }
            let key = (whose, which);
            if state.keys.get(&key).is_some() {
                return Err(ImageError::Order("idempotency key"));
            }
            let room = state.rooms.get(posted.room);
            // Keys outlive a deleted room, so the room may be missing.
            if room.is_some_and(|room| posted.seq > room.seq || posted.position > room.position) {
                return Err(ImageError::Contradiction("idempotency key refers to an unknown message"));
            }
            state.keys.add(key, posted, age_ms);
        }
        Ok(())
    }
}

/// Returns the maximum number of commands in `entries` entries. Each command adds at most one event to a room.
fn commands_max(entries: u64) -> u64 {
    entries.saturating_mul(limits::ENTRY_COMMANDS_MAX as u64)
}

fn check_name(name: &Name, bytes_max: usize) -> Result<(), ImageError> {
    let fits = name.shown.len() <= bytes_max && name.folded.len() <= bytes_max;
    fits.then_some(()).ok_or(ImageError::Bounds("name length"))
}

fn check_piece(len: usize, most: usize, what: &'static str) -> Result<(), ImageError> {
    let fits = (1..=most).contains(&len);
    fits.then_some(()).ok_or(ImageError::Bounds(what))
}

fn ascending(rooms: &[RoomId]) -> bool {
    rooms.windows(2).all(|pair| pair[0] < pair[1])
}
