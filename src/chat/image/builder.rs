//! Makes a state of rows again. Rows come from a disk or from another server, and may say anything.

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

/// Makes a state of rows again. What it holds is bounded by what a state may hold, whatever the rows say.
#[derive(Clone, Debug)]
pub struct Builder {
    state: State,
    /// The rank of the last row; `None` before the head.
    rank: Option<u8>,
    /// The first error: nothing comes of these rows any more.
    failed: Option<ImageError>,
    /// The session whose outcomes may follow; it isn't in the state yet.
    open: Option<Session>,
    /// Who belongs to the room that comes next.
    group: Option<(RoomId, Group)>,
    /// The last member that was told.
    member: Option<(RoomId, Arc<str>)>,
    members_told: usize,
    /// The last name that was told.
    name: Option<Arc<str>>,
    names_told: usize,
}

impl Default for Builder {
    fn default() -> Builder {
        Builder::new()
    }
}

impl Builder {
    /// Before the first row.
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

    /// Takes the next row.
    ///
    /// # Errors
    /// What is wrong with it; nothing comes of the rows then, whatever follows.
    pub fn take(&mut self, row: Row) -> Result<(), ImageError> {
        let taken = self.try_take(row);
        if let Err(error) = taken {
            self.failed.get_or_insert(error);
        }
        taken
    }

    /// The state that the rows are of.
    ///
    /// # Errors
    /// What is missing, or was wrong with a row.
    pub fn finish(mut self) -> Result<State, ImageError> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        self.close_session()?;
        let mut state = self.state;
        state.rooms.private.tracks_history = state.is_hardened();
        if self.rank.is_none() {
            return Err(ImageError::Missing("the head"));
        }
        if state.rooms.get(RoomId::LOBBY).is_none() {
            return Err(ImageError::Missing("the lobby"));
        }
        let members: usize = state.rooms_after(RoomId(0)).map(|room| room.members()).sum();
        if self.members_told != members {
            return Err(ImageError::Missing("how a member is shown"));
        }
        if self.names_told != state.names.len() {
            return Err(ImageError::Missing("how a name is written"));
        }
        if self.group.is_some() {
            return Err(ImageError::Missing("the room of a group"));
        }
        let messages = state.rooms_after(RoomId(0)).try_fold(state.gone, |sum, room| sum.checked_add(room.seq.0));
        if messages != Some(state.messages) {
            return Err(ImageError::Contradiction("the number of all messages"));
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
                    return Err(ImageError::Contradiction("entries that are gone before they came"));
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
            Row::Level(_) => Err(ImageError::Order("the feature level")),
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
            Row::Gone(_) => Err(ImageError::Order("messages of rooms that are gone")),
            Row::Auth(auth) if auth > self.state.auth => {
                self.state.auth = auth;
                Ok(())
            }
            Row::Auth(_) => Err(ImageError::Order("who may talk")),
            Row::Account(account) => self.account(account),
            Row::Key(id, key) => self.restore_key(id, key),
            Row::Invitation(code, invitation) => {
                let fits = self.state.accounts.restore_invitation(code, invitation);
                fits.then_some(()).ok_or(ImageError::Order("an invitation"))
            }
            Row::Ban(network, ban) => {
                let fits = self.state.bans.restore(network, ban);
                fits.then_some(()).ok_or(ImageError::Order("a network that is kept out"))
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
            return Err(ImageError::Order("a kind of rows"));
        }
        self.rank = Some(rank);
        if !matches!(row, Row::Outcomes(_)) {
            self.close_session()?;
        }
        if self.group.is_some() && !matches!(row, Row::Room { .. }) {
            return Err(ImageError::Order("a group without its room"));
        }
        Ok(())
    }

    fn open_session(&mut self, session: Session) -> Result<(), ImageError> {
        check_name(&session.name, limits::NAME_BYTES_MAX)?;
        if !ascending(session.rooms()) {
            return Err(ImageError::Order("the rooms of a session"));
        }
        self.open = Some(Session { name: Name::new(&session.name.shown, &session.name.folded), ..session });
        Ok(())
    }

    fn restore_session_origins(&mut self, origins: Vec<(SessionId, Origin)>) -> Result<(), ImageError> {
        check_piece(origins.len(), limits::IMAGE_ORIGINS_MAX, "origins in a row")?;
        let sessions = &mut self.state.sessions;
        let is_new = |(id, origin): (SessionId, Origin)| origin != Origin(0) && sessions.came_from(id, origin);
        origins.into_iter().all(is_new).then_some(()).ok_or(ImageError::Order("where a session comes from"))
    }

    fn restore_change_results(&mut self, changes: Vec<(u64, u64, Option<Code>)>) -> Result<(), ImageError> {
        check_piece(changes.len(), limits::IMAGE_CHANGES_MAX, "changes in a row")?;
        for (age_ms, ticket, refused) in changes {
            let last_ms = self.state.accounts.recent().last().map_or(0, |(last_ms, ..)| last_ms);
            if age_ms < last_ms || age_ms > self.state.clock.age_ms {
                return Err(ImageError::Order("changes of accounts"));
            }
            self.state.accounts.note(ticket, refused.map_or(Ok(()), Err), age_ms);
        }
        Ok(())
    }

    fn restore_room_origins(&mut self, makers: Vec<(RoomId, Origin)>) -> Result<(), ImageError> {
        check_piece(makers.len(), limits::IMAGE_ORIGINS_MAX, "makers of rooms in a row")?;
        let rooms = &mut self.state.rooms;
        let is_new = |(room, origin)| origin != Origin(0) && rooms.came_from(room, origin);
        makers.into_iter().all(is_new).then_some(()).ok_or(ImageError::Order("where a room comes from"))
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
            is_new.map_err(|_| ImageError::Bounds("the people of a room"))?;
        }
        if group.is_plain() || !people.is_sorted_by(|one, next| one.0 < next.0) {
            return Err(ImageError::Order("the people of a room"));
        }
        self.group = Some((id, group));
        Ok(())
    }

    fn restore_recent_messages(&mut self, said: Vec<Said>) -> Result<(), ImageError> {
        check_piece(said.len(), limits::IMAGE_SAID_MAX, "messages in a row")?;
        let state = &mut self.state;
        for said in said {
            let last_ms = state.recent.all().last().map_or(0, |last| last.time_ms);
            if said.time_ms < last_ms || said.time_ms > state.clock.time_ms {
                return Err(ImageError::Order("messages that can be changed"));
            }
            state.recent.push(said);
        }
        Ok(())
    }

    fn restore_deletions(&mut self, messages: Vec<(RoomId, Seq)>) -> Result<(), ImageError> {
        check_piece(messages.len(), limits::IMAGE_SAID_MAX, "messages in a row")?;
        let state = &mut self.state;
        for message in messages {
            let is_there = state.rooms.get(message.0).is_some_and(|room| (Seq(1)..=room.seq).contains(&message.1));
            if !is_there || state.deleted.table().keys(message..).next().is_some() {
                return Err(ImageError::Order("messages that aren't shown"));
            }
            if state.deleted.table().len() >= limits::DELETED_MAX {
                return Err(ImageError::Bounds("messages that aren't shown"));
            }
            state.deleted.insert(message, state.entry(Owner::Unknown, None));
        }
        Ok(())
    }

    fn restore_read_markers(&mut self, marks: Vec<(AccountId, RoomId, Seq)>) -> Result<(), ImageError> {
        check_piece(marks.len(), limits::MARKS_PER_COMMAND, "marks in a row")?;
        for (person, room, seq) in marks {
            if self.state.marks.last().is_some_and(|last| last >= (person, room)) {
                return Err(ImageError::Order("how far somebody has read"));
            }
            self.check_message(person, room, seq)?;
            self.state.marks.see(person, room, seq);
        }
        Ok(())
    }

    fn restore_mentions(&mut self, person: AccountId, named: Vec<(RoomId, Seq)>) -> Result<(), ImageError> {
        check_piece(named.len(), limits::MENTIONS_MAX, "messages that name somebody")?;
        if self.state.marks.last_named().is_some_and(|last| last >= person) {
            return Err(ImageError::Order("who was named"));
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
        is_taken.then_some(()).ok_or(ImageError::Order("a reminder"))
    }

    fn restore_reminder_repeats(&mut self, repeats: Vec<Seq>) -> Result<(), ImageError> {
        check_piece(repeats.len(), limits::REMINDER_REPEATS_MAX, "repetitions of a reminder")?;
        let reminder = self.state.reminders.last_mut().filter(|reminder| reminder.repeats.is_empty());
        reminder.ok_or(ImageError::Order("repetitions of a reminder"))?.repeats = repeats;
        Ok(())
    }

    fn restore_edits(&mut self, edits: Vec<((RoomId, Seq), Position)>) -> Result<(), ImageError> {
        check_piece(edits.len(), limits::IMAGE_SAID_MAX, "messages in a row")?;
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
        check_piece(people.len(), limits::PEOPLE_PER_ROOM_MAX, "the people of a room")?;
        let are_members = people.into_iter().all(|person| self.state.rooms.set_numbered(person, id, true));
        are_members.then_some(()).ok_or(ImageError::Contradiction("a numbered name for a non-member"))
    }

    fn restore_key(&mut self, id: KeyId, key: Key) -> Result<(), ImageError> {
        let fits = key.label.len() <= limits::KEY_LABEL_BYTES_MAX
            && key.reach.rooms.len() <= limits::ROOMS_PER_KEY_MAX
            && key.reach.rooms.iter().all(|room| room.len() <= limits::ROOM_NAME_BYTES_MAX);
        (fits && self.state.accounts.restore_key(id, key)).then_some(()).ok_or(ImageError::Order("a key"))
    }

    /// Whether there are such a person, room and message; number 0 is before the first.
    fn check_message(&self, person: AccountId, room: RoomId, seq: Seq) -> Result<(), ImageError> {
        let is_there = self.state.rooms.get(room).is_some_and(|room| seq <= room.seq);
        let is_known = is_there && self.state.accounts.get(person).is_some();
        is_known.then_some(()).ok_or(ImageError::Contradiction("a mark of nobody, or at nothing"))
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
            return Err(ImageError::Contradiction("an account that can't be yet"));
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
            Some(_) => return Err(ImageError::Order("a group before another room")),
            None => None,
        };
        let is_public = group.as_ref().is_none_or(|group| group.privacy == Privacy::Everybody);
        if topic.len() > limits::TOPIC_BYTES_MAX {
            return Err(ImageError::Bounds("a topic"));
        }
        let rooms = &mut self.state.rooms;
        // The record of administrators finds a place in any case.
        if rooms.len() > limits::ROOMS_MAX {
            return Err(ImageError::Bounds("rooms"));
        }
        let applied = self.state.applied;
        if id == RoomId(0) || (id.0 > applied.0 && id != RoomId::LOBBY) {
            return Err(ImageError::Contradiction("a room that isn't there yet"));
        }
        if rooms.after(id.previous()).next().is_some() {
            return Err(ImageError::Order("rooms"));
        }
        if is_public && rooms.named(&name.folded).is_some() {
            return Err(ImageError::Order("the name of a room"));
        }
        if seq.0 > position.0 || position.0 > commands_max(applied.0) {
            return Err(ImageError::Contradiction("the last item of a room"));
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
        check_piece(outcomes.len(), limits::IMAGE_OUTCOMES_MAX, "outcomes in a row")?;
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
                return Err(ImageError::Bounds("the name or topic of an outcome"));
            }
            // What is the same is in memory once, as it was.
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

    /// The session is whole: it goes into the state, with its name, and into its rooms.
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
        // Every command that it took is in an entry after the one that opened it.
        let entries = state.applied.0.checked_sub(session.id.0);
        if entries.is_none_or(|entries| session.last.0 > commands_max(entries)) || session.heard_ms > state.clock.age_ms
        {
            return Err(ImageError::Contradiction("a session ahead of the log"));
        }
        if session.outcomes.len() as u64 > session.last.0 {
            return Err(ImageError::Contradiction("outcomes of commands that weren't given"));
        }
        if session.rooms.len() > limits::ROOMS_PER_SESSION_MAX {
            return Err(ImageError::Bounds("rooms of a session"));
        }
        if !session.named && !session.rooms.is_empty() {
            return Err(ImageError::Contradiction("a session without a name in a room"));
        }
        let holder = state.accounts.holder(&session.name.folded, session.key);
        if session.named && !holder.is_some_and(|holder| state.names.take(&session.name, holder)) {
            return Err(ImageError::Contradiction("a name that two keys hold"));
        }
        for room in session.rooms() {
            let Some(room) = state.rooms.get_mut(*room) else {
                return Err(ImageError::Contradiction("a session in a room that isn't there"));
            };
            room.enter(&session.name);
        }
        state.kept += session.outcomes();
        if !state.sessions.restore(session) {
            return Err(ImageError::Order("the secret of a session"));
        }
        Ok(())
    }

    fn members(&mut self, id: RoomId, names: Vec<Name>) -> Result<(), ImageError> {
        check_piece(names.len(), limits::IMAGE_NAMES_MAX, "members in a row")?;
        let Some(room) = self.state.rooms.get_mut(id) else {
            return Err(ImageError::Contradiction("members of a room that isn't there"));
        };
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            let member = (id, name.folded.clone());
            if self.member.as_ref().is_some_and(|last| *last >= member) {
                return Err(ImageError::Order("members"));
            }
            if !room.show(&name) {
                return Err(ImageError::Contradiction("a member without a session"));
            }
            self.member = Some(member);
            self.members_told += 1;
        }
        Ok(())
    }

    fn names(&mut self, names: Vec<Name>) -> Result<(), ImageError> {
        check_piece(names.len(), limits::IMAGE_NAMES_MAX, "names in a row")?;
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            if self.name.as_ref().is_some_and(|last| *last >= name.folded) {
                return Err(ImageError::Order("names"));
            }
            self.name = Some(name.folded.clone());
            if !self.state.names.show(&name) {
                return Err(ImageError::Contradiction("a name that nobody holds"));
            }
            self.names_told += 1;
        }
        Ok(())
    }

    fn keys(&mut self, keys: &[(u64, KeyId, DedupKey, Posted)]) -> Result<(), ImageError> {
        check_piece(keys.len(), limits::IMAGE_KEYS_MAX, "idempotency keys in a row")?;
        let state = &mut self.state;
        for &(age_ms, whose, which, posted) in keys {
            if state.keys.is_full() {
                return Err(ImageError::Bounds("idempotency keys"));
            }
            if state.keys.newest_ms().is_some_and(|newest_ms| newest_ms > age_ms) {
                return Err(ImageError::Order("the ages of idempotency keys"));
            }
            if age_ms > state.clock.age_ms {
                return Err(ImageError::Contradiction("an idempotency key ahead of the log"));
            }
            let key = (whose, which);
            if state.keys.get(&key).is_some() {
                return Err(ImageError::Order("an idempotency key"));
            }
            let room = state.rooms.get(posted.room);
            // A room that is gone leaves its keys behind.
            if room.is_some_and(|room| posted.seq > room.seq || posted.position > room.position) {
                return Err(ImageError::Contradiction("where the message of a key stands"));
            }
            state.keys.add(key, posted, age_ms);
        }
        Ok(())
    }
}

/// As many commands as so many entries can have, each of which makes at most one item in a room.
fn commands_max(entries: u64) -> u64 {
    entries.saturating_mul(limits::ENTRY_COMMANDS_MAX as u64)
}

fn check_name(name: &Name, bytes_max: usize) -> Result<(), ImageError> {
    let fits = name.shown.len() <= bytes_max && name.folded.len() <= bytes_max;
    fits.then_some(()).ok_or(ImageError::Bounds("a name"))
}

fn check_piece(len: usize, most: usize, what: &'static str) -> Result<(), ImageError> {
    let fits = (1..=most).contains(&len);
    fits.then_some(()).ok_or(ImageError::Bounds(what))
}

fn ascending(rooms: &[RoomId]) -> bool {
    rooms.windows(2).all(|pair| pair[0] < pair[1])
}
