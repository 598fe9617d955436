//! Rebuilds the state from snapshot rows. The rows come from disk or from another server and are not trusted.

use std::sync::Arc;

use super::super::accounts::{Account, AccountKey, Accounts};
use super::super::authorization::AUDIT_ROOM;
use super::super::command::KeyId;
use super::super::dedup::{IdempotencyKeys, PostedMessage};
use super::super::digest::Digest;
use super::super::groups::Group;
use super::super::marker_table::Marker;
use super::super::names::Names;
use super::super::recent::RecentMessage;
use super::super::reminders::Reminder;
use super::super::rooms::{Room, Rooms};
use super::super::sessions::{Session, Sessions};
use super::super::shares::Owner;
use super::super::state::State;
use super::{SnapshotError, SnapshotRow, StoredOutcome};
use crate::config::Capacity;
use crate::limits;
use crate::model::{ErrorCode, IdempotencyKey, Name, Outcome, Privacy, RoomRole};
use crate::types::{AccountId, FeatureLevel, Origin, Position, RoomId, Seq, SessionId};
use crate::util::small_list::SmallQueue;

/// Rebuilds a [`State`] from rows. The state's table limits bound its memory use, even for malicious input.
#[derive(Clone, Debug)]
pub struct SnapshotBuilder {
    state: State,
    /// The section of the previous row (see `SnapshotRow::section`), or `None` before the first row.
    section: Option<u8>,
    /// The first error. Once it is set, the builder rejects all further input.
    error: Option<SnapshotError>,
    /// The session being restored. It is not added to the state until all of its `Outcomes` rows have been read.
    pending_session: Option<Session>,
    /// The access settings from a `Group` row. They apply to the `Room` row that must follow.
    pending_group: Option<(RoomId, Group)>,
    /// The last member restored, for checking the order.
    last_member: Option<(RoomId, Arc<str>)>,
    members_restored: usize,
    /// The last name restored, for checking the order.
    last_name: Option<Arc<str>>,
    names_restored: usize,
}

impl Default for SnapshotBuilder {
    fn default() -> SnapshotBuilder {
        SnapshotBuilder::new()
    }
}

impl SnapshotBuilder {
    /// Creates a builder that expects the head row.
    #[must_use]
    pub fn new() -> SnapshotBuilder {
        let state = State {
            accounts: Accounts::default(),
            rooms: Rooms::default(),
            sessions: Sessions::default(),
            names: Names::default(),
            idempotency_keys: IdempotencyKeys::default(),
            ..State::new()
        };
        SnapshotBuilder {
            state,
            section: None,
            error: None,
            pending_session: None,
            pending_group: None,
            last_member: None,
            members_restored: 0,
            last_name: None,
            names_restored: 0,
        }
    }

    /// Adds the next row.
    ///
    /// # Errors
    /// If the row is invalid. All later calls then fail with the same error.
    pub fn push(&mut self, row: SnapshotRow) -> Result<(), SnapshotError> {
        let result = self.try_push(row);
        if let Err(error) = result {
            self.error.get_or_insert(error);
        }
        result
    }

    /// Returns the rebuilt state.
    ///
    /// # Errors
    /// If a row was invalid, or rows are missing or inconsistent.
    pub fn finish(mut self) -> Result<State, SnapshotError> {
        if let Some(error) = self.error {
            return Err(error);
        }
        self.finish_session()?;
        let mut state = self.state;
        state.rooms.private.tracks_history = state.is_hardened();
        state.versions.recalls = state.recalls();
        if self.section.is_none() {
            return Err(SnapshotError::Missing("head row"));
        }
        if state.rooms.get(RoomId::LOBBY).is_none() {
            return Err(SnapshotError::Missing("lobby room"));
        }
        let members: usize = state.rooms_after(RoomId(0)).map(|room| room.members()).sum();
        if self.members_restored != members {
            return Err(SnapshotError::Missing("display name of a room member"));
        }
        if self.names_restored != state.names.len() {
            return Err(SnapshotError::Missing("display form of a user name"));
        }
        if self.pending_group.is_some() {
            return Err(SnapshotError::Missing("room row after a group row"));
        }
        if !state.files.finish_restore(|room| state.rooms.get(room).is_some()) {
            return Err(SnapshotError::Contradiction("two files belong to the same message"));
        }
        let messages =
            state.rooms_after(RoomId(0)).try_fold(state.deleted_room_messages, |sum, room| sum.checked_add(room.seq.0));
        if messages != Some(state.messages) {
            return Err(SnapshotError::Contradiction("total message count"));
        }
        Ok(state)
    }

    fn try_push(&mut self, row: SnapshotRow) -> Result<(), SnapshotError> {
        if let Some(error) = self.error {
            return Err(error);
        }
        self.check_order(&row)?;
        match row {
            SnapshotRow::Head { applied, trimmed, clock, digest, messages, settings } => {
                if trimmed > applied.previous() {
                    return Err(SnapshotError::Contradiction("trim point is not before the applied index"));
                }
                let state = &mut self.state;
                (state.applied, state.trimmed, state.clock) = (applied, trimmed, clock);
                (state.digest, state.messages, state.settings) = (Digest(digest), messages, settings);
                Ok(())
            }
            SnapshotRow::Room { id, name, topic, position, seq } => self.restore_room(id, &name, topic, position, seq),
            SnapshotRow::Session { id, name, key, secret, last, named, heard_ms, rooms } => {
                let (origin, outcomes, rooms) = (Origin(0), SmallQueue::default(), rooms.into());
                self.begin_session(Session {
                    id,
                    name,
                    key,
                    secret,
                    last,
                    named,
                    origin,
                    last_active_ms: heard_ms,
                    outcomes,
                    rooms,
                })
            }
            SnapshotRow::Outcomes(outcomes) => self.restore_outcomes(outcomes),
            SnapshotRow::Members { room, names } => self.restore_members(room, names),
            SnapshotRow::Bot(key, name) => {
                self.state.accounts.restore_bot(key, name).then_some(()).ok_or(SnapshotError::Contradiction("bot"))
            }
            SnapshotRow::Names(names) => self.restore_names(names),
            SnapshotRow::Keys(keys) => self.restore_idempotency_keys(&keys),
            // The checkpoint of a newer program is recognized earlier, by its version.
            SnapshotRow::Level(level) if level > FeatureLevel::SUPPORTED => Err(SnapshotError::Bounds("feature level")),
            SnapshotRow::Level(level) if level > self.state.level => {
                self.state.level = level;
                Ok(())
            }
            SnapshotRow::Level(_) => Err(SnapshotError::Order("feature level")),
            SnapshotRow::Origins(origins) => self.restore_session_origins(origins),
            SnapshotRow::Changes(changes) => self.restore_change_results(changes),
            SnapshotRow::Makers(room_origins) => self.restore_room_origins(room_origins),
            SnapshotRow::Group(id, privacy, is_archived, members) => {
                self.restore_group(id, privacy, is_archived, &members)
            }
            SnapshotRow::Recent(recent) => self.restore_recent_messages(recent),
            SnapshotRow::Deleted(messages) => self.restore_deletions(messages),
            SnapshotRow::Seen(markers) => self.restore_read_markers(markers),
            SnapshotRow::Named(account_id, named) => self.restore_mentions(account_id, named),
            SnapshotRow::Reminder(at_ms, room, seq, user, text, every_ms) => {
                self.restore_reminder((at_ms, room, seq), Reminder { user, text, every_ms, repeats: Vec::new() })
            }
            SnapshotRow::Repeats(repeats) => self.restore_reminder_repeats(repeats),
            SnapshotRow::Edited(edits) => self.restore_edits(edits),
            SnapshotRow::Numbered(id, members) => self.restore_numbered_names(id, members),
            SnapshotRow::Records(records) => records.restore(&mut self.state),
            SnapshotRow::Recorded(settings) if self.state.recorded.is_empty() && !settings.is_empty() => {
                self.state.recorded = settings;
                Ok(())
            }
            SnapshotRow::Recorded(_) => Err(SnapshotError::Order("recorded settings")),
            SnapshotRow::Gone(messages) if self.state.deleted_room_messages == 0 && messages > 0 => {
                self.state.deleted_room_messages = messages;
                Ok(())
            }
            SnapshotRow::Gone(_) => Err(SnapshotError::Order("message count of deleted rooms")),
            SnapshotRow::Restores(restores) if !self.state.is_restored() && restores.is_valid(self.state.applied) => {
                self.state.restores = restores;
                Ok(())
            }
            SnapshotRow::Restores(_) => Err(SnapshotError::Order("restores")),
            SnapshotRow::Auth(auth) if auth > self.state.auth => {
                self.state.auth = auth;
                Ok(())
            }
            SnapshotRow::Auth(_) => Err(SnapshotError::Order("authentication mode")),
            SnapshotRow::Account(account) => self.restore_account(account),
            SnapshotRow::Key(id, key) => self.restore_key(id, key),
            SnapshotRow::Invitation(code, invitation) => {
                let fits = self.state.accounts.restore_invitation(code, invitation);
                fits.then_some(()).ok_or(SnapshotError::Order("invitation"))
            }
            SnapshotRow::Ban(network, ban) => {
                let fits = self.state.bans.restore(network, ban);
                fits.then_some(()).ok_or(SnapshotError::Order("network ban"))
            }
        }
    }

    /// Checks that `row` may follow the previous row. Also adds the pending session to the state, unless `row` contains
    /// more of its outcomes.
    fn check_order(&mut self, row: &SnapshotRow) -> Result<(), SnapshotError> {
        let section = row.section();
        let in_order = match self.section {
            None => section == 0,
            Some(last) => section > 0 && section >= last,
        };
        if !in_order {
            return Err(SnapshotError::Order("row type"));
        }
        self.section = Some(section);
        if !matches!(row, SnapshotRow::Outcomes(_)) {
            self.finish_session()?;
        }
        if self.pending_group.is_some() && !matches!(row, SnapshotRow::Group(..) | SnapshotRow::Room { .. }) {
            return Err(SnapshotError::Order("group row not followed by its room"));
        }
        Ok(())
    }

    fn begin_session(&mut self, session: Session) -> Result<(), SnapshotError> {
        check_name(&session.name, limits::NAME_BYTES_MAX)?;
        if !is_ascending(session.rooms()) {
            return Err(SnapshotError::Order("rooms of a session"));
        }
        self.pending_session = Some(Session { name: Name::new(&session.name.shown, &session.name.folded), ..session });
        Ok(())
    }

    fn restore_session_origins(&mut self, origins: Vec<(SessionId, Origin)>) -> Result<(), SnapshotError> {
        check_chunk_len(origins.len(), limits::SNAPSHOT_ORIGINS_MAX, "session source addresses per row")?;
        let sessions = &mut self.state.sessions;
        let is_new = |(id, origin): (SessionId, Origin)| origin != Origin(0) && sessions.set_origin(id, origin);
        origins.into_iter().all(is_new).then_some(()).ok_or(SnapshotError::Order("source address of a session"))
    }

    fn restore_change_results(&mut self, changes: Vec<(u64, u64, Option<ErrorCode>)>) -> Result<(), SnapshotError> {
        check_chunk_len(changes.len(), limits::SNAPSHOT_CHANGES_MAX, "account changes per row")?;
        for (age_ms, ticket, error) in changes {
            let last_ms = self.state.accounts.recent_results().last().map_or(0, |(last_ms, ..)| last_ms);
            if age_ms < last_ms || age_ms > self.state.clock.age_ms {
                return Err(SnapshotError::Order("account changes"));
            }
            self.state.accounts.record_result(ticket, error.map_or(Ok(()), Err), age_ms);
        }
        Ok(())
    }

    fn restore_room_origins(&mut self, room_origins: Vec<(RoomId, Origin)>) -> Result<(), SnapshotError> {
        check_chunk_len(room_origins.len(), limits::SNAPSHOT_ORIGINS_MAX, "room creator addresses per row")?;
        let rooms = &mut self.state.rooms;
        let is_new = |(room, origin)| origin != Origin(0) && rooms.set_origin(room, origin);
        room_origins.into_iter().all(is_new).then_some(()).ok_or(SnapshotError::Order("address of a room's creator"))
    }

    fn restore_group(
        &mut self,
        id: RoomId,
        privacy: Privacy,
        is_archived: bool,
        members: &[(AccountId, RoomRole)],
    ) -> Result<(), SnapshotError> {
        // A room can be archived without having any roles.
        check_chunk_len(members.len().max(1), limits::MEMBERS_PER_ROOM_MAX, "member roles of a room")?;
        let is_continued = |group: &Group| {
            (group.privacy, group.is_archived) == (privacy, is_archived)
                && group.size().is_multiple_of(limits::MEMBERS_PER_ROOM_MAX)
                && group.roles().last().zip(members.first()).is_some_and(|(last, next)| last.0 < next.0)
        };
        let mut group = match self.pending_group.take() {
            None => Group::of(privacy, []),
            Some((room, group)) if room == id && is_continued(&group) => group,
            Some(_) => return Err(SnapshotError::Order("group row not followed by its room")),
        };
        group.is_archived = is_archived;
        for (account_id, role) in members {
            let is_new = group.set_role(*account_id, Some(*role));
            is_new.map_err(|_| SnapshotError::Bounds("member roles of a room"))?;
        }
        if group.is_default() || !members.is_sorted_by(|one, next| one.0 < next.0) {
            return Err(SnapshotError::Order("member roles of a room"));
        }
        self.pending_group = Some((id, group));
        Ok(())
    }

    fn restore_recent_messages(&mut self, recent: Vec<RecentMessage>) -> Result<(), SnapshotError> {
        check_chunk_len(recent.len(), limits::SNAPSHOT_MESSAGES_MAX, "recent messages per row")?;
        let state = &mut self.state;
        for recent in recent {
            let last_ms = state.recent.all().last().map_or(0, |last| last.time_ms);
            if recent.time_ms < last_ms || recent.time_ms > state.clock.time_ms {
                return Err(SnapshotError::Order("recent messages"));
            }
            state.recent.push(recent);
        }
        Ok(())
    }

    fn restore_deletions(&mut self, messages: Vec<(RoomId, Seq)>) -> Result<(), SnapshotError> {
        check_chunk_len(messages.len(), limits::SNAPSHOT_MESSAGES_MAX, "deleted messages per row")?;
        let state = &mut self.state;
        for message in messages {
            let exists = state.rooms.get(message.0).is_some_and(|room| (Seq(1)..=room.seq).contains(&message.1));
            if !exists || state.deleted.table().keys(message..).next().is_some() {
                return Err(SnapshotError::Order("deleted messages"));
            }
            if state.deleted.table().len() >= limits::DELETED_MAX {
                return Err(SnapshotError::Bounds("deleted messages"));
            }
            state.deleted.insert(message, state.entry(Owner::Unknown, None));
        }
        Ok(())
    }

    fn restore_read_markers(&mut self, markers: Vec<(AccountId, RoomId, Seq)>) -> Result<(), SnapshotError> {
        check_chunk_len(markers.len(), limits::READ_MARKERS_PER_COMMAND, "read markers per row")?;
        for (account_id, room, seq) in markers {
            if self.state.read_markers.last().is_some_and(|last| last >= (account_id, room)) {
                return Err(SnapshotError::Order("read markers"));
            }
            self.check_message(account_id, room, seq)?;
            let is_evictable = self.state.is_marker_evictable(account_id, room);
            self.state.read_markers.table.insert(account_id, Marker { room, seq, is_evictable });
        }
        let fits = self.state.read_markers.table.evictable() <= limits::EVICTABLE_MARKERS_MAX;
        fits.then_some(()).ok_or(SnapshotError::Bounds("read markers"))
    }

    fn restore_mentions(&mut self, account_id: AccountId, mentions: Vec<(RoomId, Seq)>) -> Result<(), SnapshotError> {
        check_chunk_len(mentions.len(), limits::MENTIONS_MAX, "mentions of an account")?;
        if self.state.read_markers.last_mentioned().is_some_and(|last| last >= account_id) {
            return Err(SnapshotError::Order("mentions"));
        }
        for (room, seq) in mentions {
            self.check_message(account_id, room, seq)?;
            self.state.read_markers.add_mention(account_id, room, seq);
        }
        Ok(())
    }

    fn restore_reminder(
        &mut self,
        (at_ms, room, seq): (u64, RoomId, Seq),
        reminder: Reminder,
    ) -> Result<(), SnapshotError> {
        let exists = self.state.rooms.get(room).is_some_and(|room| (Seq(1)..=room.seq).contains(&seq));
        let fits = reminder.user.len() <= limits::NAME_BYTES_MAX && reminder.text.len() <= limits::REMINDER_BYTES_MAX;
        let is_restored = exists && fits && self.state.reminders.restore((at_ms, room, seq), reminder);
        is_restored.then_some(()).ok_or(SnapshotError::Order("reminder"))
    }

    fn restore_reminder_repeats(&mut self, repeats: Vec<Seq>) -> Result<(), SnapshotError> {
        check_chunk_len(repeats.len(), limits::REMINDER_REPEATS_MAX, "repetitions of a reminder")?;
        let reminder = self.state.reminders.last_mut().filter(|reminder| reminder.repeats.is_empty());
        reminder.ok_or(SnapshotError::Order("repetitions of a reminder"))?.repeats = repeats;
        Ok(())
    }

    fn restore_edits(&mut self, edits: Vec<((RoomId, Seq), Position)>) -> Result<(), SnapshotError> {
        check_chunk_len(edits.len(), limits::SNAPSHOT_MESSAGES_MAX, "edited messages per row")?;
        let state = &mut self.state;
        for (message, position) in edits {
            let exists = state.rooms.get(message.0).is_some_and(|room| position <= room.position);
            if !exists || state.edited.keys(message..).next().is_some() {
                return Err(SnapshotError::Order("edited messages"));
            }
            state.edited.insert(message, state.entry(Owner::Unknown, position));
        }
        check_chunk_len(state.edited.len(), limits::EDITED_MAX, "edited messages")
    }

    fn restore_numbered_names(&mut self, id: RoomId, members: Vec<AccountId>) -> Result<(), SnapshotError> {
        check_chunk_len(members.len(), limits::MEMBERS_PER_ROOM_MAX, "members who see the room as NAME~ID")?;
        let are_members = members.into_iter().all(|account_id| self.state.rooms.set_numbered(account_id, id, true));
        are_members.then_some(()).ok_or(SnapshotError::Contradiction("a NAME~ID entry refers to a non-member"))
    }

    fn restore_key(&mut self, id: KeyId, key: AccountKey) -> Result<(), SnapshotError> {
        let fits = key.label.len() <= limits::KEY_LABEL_BYTES_MAX
            && key.reach.rooms.len() <= limits::ROOMS_PER_KEY_MAX
            && key.reach.rooms.iter().all(|room| room.len() <= limits::ROOM_NAME_BYTES_MAX);
        (fits && self.state.accounts.restore_key(id, key)).then_some(()).ok_or(SnapshotError::Order("account key"))
    }

    /// Checks that the account, room and message exist. Message number 0 means "before the first message".
    fn check_message(&self, account_id: AccountId, room: RoomId, seq: Seq) -> Result<(), SnapshotError> {
        let exists = self.state.rooms.get(room).is_some_and(|room| seq <= room.seq);
        let is_known = exists && self.state.accounts.get(account_id).is_some();
        is_known
            .then_some(())
            .ok_or(SnapshotError::Contradiction("read marker or mention refers to an unknown account, room or message"))
    }

    fn restore_account(&mut self, account: Account) -> Result<(), SnapshotError> {
        check_name(&account.name, limits::NAME_BYTES_MAX)?;
        let accounts = &mut self.state.accounts;
        if accounts.all().last().is_some_and(|last| last.id >= account.id)
            || accounts.named(&account.name.folded).is_some()
        {
            return Err(SnapshotError::Order("accounts"));
        }
        let password = account.password.as_ref().map_or(0, |hash| hash.0.len());
        if account.id.0 > self.state.restores.id_at(self.state.applied) || password > limits::PASSWORD_HASH_BYTES_MAX {
            return Err(SnapshotError::Contradiction(
                "account id exceeds the applied index, or password hash is too long",
            ));
        }
        let name = Name::new(&account.name.shown, &account.name.folded);
        accounts.add(Account { name, ..account }).map_err(|_| SnapshotError::Bounds("accounts"))
    }

    fn restore_room(
        &mut self,
        id: RoomId,
        name: &Name,
        topic: Arc<str>,
        position: Position,
        seq: Seq,
    ) -> Result<(), SnapshotError> {
        check_name(name, limits::DIRECT_NAME_BYTES_MAX)?;
        let group = match self.pending_group.take() {
            Some((group_room, group)) if group_room == id => Some(Box::new(group)),
            Some(_) => return Err(SnapshotError::Order("group row followed by a different room")),
            None => None,
        };
        let is_public = group.as_ref().is_none_or(|group| group.privacy == Privacy::Everybody);
        if topic.len() > limits::TOPIC_BYTES_MAX {
            return Err(SnapshotError::Bounds("room topic"));
        }
        let rooms = &mut self.state.rooms;
        // The cluster's own rooms and the notices of accounts may exceed the limit.
        if rooms.len() > Capacity::Rooms.ceiling() + Capacity::Accounts.ceiling() + 1 {
            return Err(SnapshotError::Bounds("rooms"));
        }
        let applied = self.state.applied;
        if id == RoomId(0) || (id.0 > self.state.restores.id_at(applied) && id != RoomId::LOBBY) {
            return Err(SnapshotError::Contradiction("room id is zero or exceeds the applied index"));
        }
        if rooms.after(id.previous()).next().is_some() {
            return Err(SnapshotError::Order("rooms"));
        }
        if is_public && rooms.named(&name.folded).is_some() {
            return Err(SnapshotError::Order("room name"));
        }
        if seq.0 > position.0 || position.0 > commands_max(applied.0) {
            return Err(SnapshotError::Contradiction("latest event position of a room"));
        }
        if *name.folded == *AUDIT_ROOM {
            self.state.accounts.audit_room = Some(id);
        }
        let name = Name::new(&name.shown, &name.folded);
        let mut room = Room::new(id, name);
        (room.topic, room.position, room.seq, room.group) = (topic, position, seq, group);
        rooms.insert(room);
        Ok(())
    }

    fn restore_outcomes(&mut self, mut outcomes: Vec<StoredOutcome>) -> Result<(), SnapshotError> {
        check_chunk_len(outcomes.len(), limits::SNAPSHOT_OUTCOMES_MAX, "outcomes per row")?;
        let Some(session) = &mut self.pending_session else {
            return Err(SnapshotError::Order("outcomes without a session"));
        };
        if session.outcomes.len() + outcomes.len() > limits::SESSION_RESULTS_MAX {
            return Err(SnapshotError::Bounds("outcomes of a session"));
        }
        for StoredOutcome(outcome) in &mut outcomes {
            let Outcome::Room { room, name, topic, .. } = outcome else {
                continue;
            };
            if name.len() > limits::DIRECT_NAME_BYTES_MAX || topic.len() > limits::TOPIC_BYTES_MAX {
                return Err(SnapshotError::Bounds("room name or topic in an outcome"));
            }
            // If the name or topic equals the room's, share the room's allocation, as the original state did.
            if let Some(room) = self.state.rooms.get(*room) {
                for (stored, shared) in [(name, &room.name.shown), (topic, &room.topic)] {
                    if stored == shared {
                        *stored = Arc::clone(shared);
                    }
                }
            }
        }
        outcomes.into_iter().for_each(|outcome| session.outcomes.push(outcome.0));
        Ok(())
    }

    /// Adds the pending session to the state, along with its name and its presence in rooms.
    fn finish_session(&mut self) -> Result<(), SnapshotError> {
        let Some(session) = self.pending_session.take() else {
            return Ok(());
        };
        let state = &mut self.state;
        if state.sessions.len() >= limits::SESSIONS_MAX {
            return Err(SnapshotError::Bounds("sessions"));
        }
        if state.sessions.last().is_some_and(|last| last >= session.id) {
            return Err(SnapshotError::Order("sessions"));
        }
        // A session's operations come after the entry that opened it, which bounds how many it can have.
        let entries = state.id_at(state.applied).checked_sub(session.id.0);
        if entries.is_none_or(|entries| session.last.0 > commands_max(entries))
            || session.last_active_ms > state.clock.age_ms
        {
            return Err(SnapshotError::Contradiction("session is ahead of the log"));
        }
        if session.outcomes.len() as u64 > session.last.0 {
            return Err(SnapshotError::Contradiction("session has more outcomes than operations"));
        }
        if session.rooms.len() > limits::ROOMS_PER_SESSION_MAX {
            return Err(SnapshotError::Bounds("rooms of a session"));
        }
        if !session.named && !session.rooms.is_empty() {
            return Err(SnapshotError::Contradiction("session without a name is in a room"));
        }
        let holder = state.accounts.holder(&session.name.folded, session.key);
        if session.named && !holder.is_some_and(|holder| state.names.acquire(&session.name, holder)) {
            return Err(SnapshotError::Contradiction("name is held by two keys"));
        }
        for room in session.rooms() {
            let Some(room) = state.rooms.get_mut(*room) else {
                return Err(SnapshotError::Contradiction("session is in an unknown room"));
            };
            room.enter(&session.name);
        }
        state.stored_outcomes += session.outcomes();
        if !state.sessions.restore(session) {
            return Err(SnapshotError::Order("session secret"));
        }
        Ok(())
    }

    fn restore_members(&mut self, id: RoomId, names: Vec<Name>) -> Result<(), SnapshotError> {
        check_chunk_len(names.len(), limits::SNAPSHOT_NAMES_MAX, "members per row")?;
        let Some(room) = self.state.rooms.get_mut(id) else {
            return Err(SnapshotError::Contradiction("members of an unknown room"));
        };
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            let member = (id, name.folded.clone());
            if self.last_member.as_ref().is_some_and(|last| *last >= member) {
                return Err(SnapshotError::Order("members"));
            }
            if !room.set_display_name(&name) {
                return Err(SnapshotError::Contradiction("room member has no session"));
            }
            self.last_member = Some(member);
            self.members_restored += 1;
        }
        Ok(())
    }

    fn restore_names(&mut self, names: Vec<Name>) -> Result<(), SnapshotError> {
        check_chunk_len(names.len(), limits::SNAPSHOT_NAMES_MAX, "names per row")?;
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            if self.last_name.as_ref().is_some_and(|last| *last >= name.folded) {
                return Err(SnapshotError::Order("names"));
            }
            self.last_name = Some(name.folded.clone());
            if !self.state.names.set_display_name(&name) {
                return Err(SnapshotError::Contradiction("name is not held by any session"));
            }
            self.names_restored += 1;
        }
        Ok(())
    }

    fn restore_idempotency_keys(
        &mut self,
        keys: &[(u64, KeyId, IdempotencyKey, PostedMessage)],
    ) -> Result<(), SnapshotError> {
        check_chunk_len(keys.len(), limits::SNAPSHOT_KEYS_MAX, "idempotency keys per row")?;
        let state = &mut self.state;
        for &(age_ms, client_key, idempotency_key, posted) in keys {
            if state.idempotency_keys.is_full() {
                return Err(SnapshotError::Bounds("idempotency keys"));
            }
            if state.idempotency_keys.newest_ms().is_some_and(|newest_ms| newest_ms > age_ms) {
                return Err(SnapshotError::Order("ages of idempotency keys"));
            }
            if age_ms > state.clock.age_ms {
                return Err(SnapshotError::Contradiction("idempotency key has a future timestamp"));
            }
            let key = (client_key, idempotency_key);
            if state.idempotency_keys.get(&key).is_some() {
                return Err(SnapshotError::Order("idempotency key"));
            }
            let room = state.rooms.get(posted.room);
            // Idempotency keys are kept when their room is deleted, so the room may be missing.
            if room.is_some_and(|room| posted.seq > room.seq || posted.position > room.position) {
                return Err(SnapshotError::Contradiction("idempotency key refers to an unknown message"));
            }
            state.idempotency_keys.add(key, posted, age_ms);
        }
        Ok(())
    }
}

/// Returns the maximum number of commands in `entries` entries. Each command adds at most one event to a room.
fn commands_max(entries: u64) -> u64 {
    entries.saturating_mul(limits::ENTRY_COMMANDS_MAX as u64)
}

fn check_name(name: &Name, bytes_max: usize) -> Result<(), SnapshotError> {
    let fits = name.shown.len() <= bytes_max && name.folded.len() <= bytes_max;
    fits.then_some(()).ok_or(SnapshotError::Bounds("name length"))
}

fn check_chunk_len(len: usize, max_len: usize, detail: &'static str) -> Result<(), SnapshotError> {
    let fits = (1..=max_len).contains(&len);
    fits.then_some(()).ok_or(SnapshotError::Bounds(detail))
}

fn is_ascending(rooms: &[RoomId]) -> bool {
    rooms.windows(2).all(|pair| pair[0] < pair[1])
}
