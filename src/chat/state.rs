//! The replicated state and its one way to change: [`State::apply`]. It is deterministic, knows nothing but the log, and is
//! total: whatever a command says, it comes to an outcome. What a command may not do is an outcome too, and takes the
//! command's number in its session like any other.
//!
//! Names. A session holds its name until it closes, renames itself or has been silent for so long that the name is released;
//! then its memberships end. When it is heard of again it takes the name back if that is still free; if not, all its commands
//! are refused with `NameTaken`, except those that help: another name, or the end of the session.

mod accounts;
mod acts;
mod amendments;
mod commands;
mod posts;
mod rooms;
mod tokens;
mod upgrade;

use std::sync::Arc;

use super::accounts::Accounts;
use super::applied::{ActFate, Applied, Reply};
use super::bans::Bans;
use super::command::{Command, LeaderCommand, SecretHash, Settings, Stamp};
use super::dedup::Keys;
use super::deletions::Deletions;
use super::digest::Digest;
use super::editable::Editable;
use super::items::Items;
use super::marks::Marks;
use super::names::Names;
use super::recent::Recent;
use super::reminders::Reminders;
use super::rooms::{Room, Rooms};
use super::sessions::{Session, Sessions};
use super::shares::SharedTable;
use super::versions::Versions;
use crate::limits;
use crate::talk::{Auth, Name, Outcome, Privacy};
use crate::types::{AccountId, ClientSeq, FeatureLevel, LogIndex, Position, RoomId, Seq, SessionId};

/// The replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    pub(super) applied: LogIndex,
    pub(super) trimmed: LogIndex,
    pub(super) clock: Stamp,
    pub(super) digest: Digest,
    pub(super) messages: u64,
    /// Those of rooms that are no more.
    pub(super) gone: u64,
    pub(super) settings: Settings,
    pub(super) level: FeatureLevel,
    pub(super) auth: Auth,
    pub(super) accounts: Accounts,
    pub(super) bans: Bans,
    pub(super) rooms: Rooms,
    /// Messages that nobody is shown any more.
    pub(super) deleted: Deletions,
    /// Where the text of an edited message stands now.
    pub(super) edited: SharedTable<(RoomId, Seq), Position>,
    pub(super) recent: Recent,
    pub(super) editable: Editable,
    pub(super) versions: Versions,
    pub(super) marks: Marks,
    pub(super) reminders: Reminders,
    pub(super) sessions: Sessions,
    /// Outcomes that are kept for all of them.
    pub(super) kept: usize,
    pub(super) names: Names,
    pub(super) keys: Keys,
}

impl Default for State {
    fn default() -> State {
        State::new()
    }
}

impl State {
    /// The state before the first entry: the lobby is there, and nobody in it.
    #[must_use]
    pub fn new() -> State {
        let mut rooms = Rooms::default();
        rooms.add(RoomId::LOBBY, &Name::new("lobby", "lobby"));
        State {
            applied: LogIndex(0),
            trimmed: LogIndex(0),
            clock: Stamp::default(),
            digest: Digest::default(),
            messages: 0,
            gone: 0,
            settings: Settings::default(),
            level: FeatureLevel::RELEASED,
            auth: Auth::Open,
            accounts: Accounts::default(),
            bans: Bans::default(),
            rooms,
            deleted: Deletions::default(),
            edited: SharedTable::default(),
            editable: Editable::default(),
            versions: Versions::default(),
            recent: Recent::default(),
            marks: Marks::default(),
            reminders: Reminders::default(),
            sessions: Sessions::default(),
            kept: 0,
            names: Names::default(),
            keys: Keys::default(),
        }
    }

    /// Applies the next entry, which has this one command.
    ///
    /// # Panics
    /// If `index` isn't the one after [`State::applied`]: the caller has lost its place in the log.
    pub fn apply(&mut self, index: LogIndex, stamp: &Stamp, command: &Command<'_>) -> Applied {
        self.begin(index);
        self.command(stamp, command)
    }

    /// Begins the next entry: its commands follow.
    ///
    /// # Panics
    /// As [`State::apply`].
    pub fn begin(&mut self, index: LogIndex) {
        assert_eq!(index, self.applied.next(), "entries are applied one after the other");
        self.applied = index;
        self.prune_trimmed();
    }

    /// Applies the next command of the entry that was begun.
    pub fn command(&mut self, stamp: &Stamp, command: &Command<'_>) -> Applied {
        let index = self.applied;
        // Leaders stamp values that never go back. The maximum keeps expiry in order even if one did.
        self.clock.lamport = self.clock.lamport.max(stamp.lamport);
        self.clock.time_ms = self.clock.time_ms.max(stamp.time_ms);
        self.clock.age_ms = self.clock.age_ms.max(stamp.age_ms);

        let mut items = Items::default();
        let result = match command {
            Command::Act(act) => self.act(index, stamp, act, &mut items),
            Command::Open(open) => Reply::Opened { secret: open.secret, result: self.open(index, open) },
            Command::Server(command) => self.server_command(command),
            Command::Leader(command) => self.leader_command(index, command, &mut items),
            Command::Account(command) => self.account_command(index, command, &mut items),
        };
        self.digest.entry(index, &result, &items);
        Applied { result, items }
    }

    /// Passes an entry that isn't a command: only the applied index and the digest move.
    ///
    /// # Panics
    /// As [`State::apply`].
    pub fn skip(&mut self, index: LogIndex) {
        self.begin(index);
        self.digest.skip(index);
    }

    // --- What can be asked ----------------------------------------------------------------------

    /// The last entry that was applied.
    #[must_use]
    pub fn applied(&self) -> LogIndex {
        self.applied
    }

    /// What stands in entries up to this one isn't shown any more.
    #[must_use]
    pub fn trimmed(&self) -> LogIndex {
        self.trimmed
    }

    /// A digest of all that has been decided up to [`State::applied`].
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.digest.value()
    }

    /// The highest stamp that was applied, each part for itself.
    #[must_use]
    pub fn clock(&self) -> Stamp {
        self.clock
    }

    /// Messages in all rooms, ever.
    #[must_use]
    pub fn messages(&self) -> u64 {
        self.messages
    }

    /// What has a limit: its name, how many there are, and how many there may be.
    #[must_use]
    pub fn limited(&self) -> [(&'static str, usize, usize); 4] {
        [
            ("rooms", self.rooms.len(), limits::ROOMS_MAX),
            ("sessions", self.sessions.len(), limits::SESSIONS_MAX),
            ("idempotency_keys", self.keys.len(), limits::DEDUP_KEYS_MAX),
            ("accounts", self.accounts.count(), limits::ACCOUNTS_MAX),
        ]
    }

    /// Returns the name, size and capacity of every table that rejects new entries when it is full.
    pub(crate) fn table_usage(&self) -> impl Iterator<Item = (&'static str, usize, usize)> + use<> {
        self.limited().into_iter().chain([
            ("deletions", self.deleted.table().len(), limits::DELETED_MAX),
            ("reminders", self.reminders.count(), limits::REMINDERS_MAX),
            ("read_markers", self.marks.count(), limits::MARKS_MAX),
            ("outcomes", self.kept, limits::OUTCOMES_MAX),
            ("invitations", self.accounts.invitations().count(), limits::INVITATIONS_MAX),
            ("bans", self.bans.all().count(), limits::BANS_MAX),
        ])
    }

    /// Returns the same for the tables that evict old entries, for which being full is normal.
    pub(crate) fn cache_usage(&self) -> [(&'static str, usize, usize); 8] {
        [
            ("editable_messages", self.editable.len(), limits::EDITABLE_MAX),
            ("edits", self.edited.len(), limits::EDITED_MAX),
            ("message_versions", self.versions.table().len(), limits::VERSIONS_MAX),
            ("author_names", self.versions.tenures.len(), limits::AUTHOR_NAMES_MAX),
            ("former_room_names", self.rooms.private.former.len(), limits::FORMER_NAMES_MAX),
            ("vacated_room_names", self.rooms.private.vacated.len(), limits::VACATED_NAMES_MAX),
            ("revoked_keys", self.accounts.former_keys.len(), limits::REVOKED_KEYS_MAX),
            ("account_changes", self.accounts.recent().count(), limits::CHANGES_REMEMBERED_MAX),
        ]
    }

    pub(crate) fn is_hardened(&self) -> bool {
        self.level >= FeatureLevel::HARDENED
    }

    pub(crate) fn rooms(&self) -> &Rooms {
        &self.rooms
    }

    /// The settings in force.
    #[must_use]
    pub fn settings(&self) -> Settings {
        self.settings
    }

    /// What every server of the cluster understands.
    #[must_use]
    pub fn level(&self) -> FeatureLevel {
        self.level
    }

    /// Who may talk without an account.
    #[must_use]
    pub fn auth(&self) -> Auth {
        self.auth
    }

    /// Accounts, keys and invitations.
    #[must_use]
    pub fn accounts(&self) -> &Accounts {
        &self.accounts
    }

    /// Networks from which nobody may connect.
    #[must_use]
    pub fn bans(&self) -> &Bans {
        &self.bans
    }

    /// The room that somebody means by a folded name.
    #[must_use]
    pub fn room_named(&self, person: Option<AccountId>, folded: &str) -> Option<&Room> {
        self.rooms.find(person, folded)
    }

    /// The name by which somebody finds a room.
    #[must_use]
    pub fn room_name(&self, person: Option<AccountId>, room: &Room) -> Arc<str> {
        self.rooms.name_for(person, room)
    }

    /// The rooms of somebody: those that not everybody may find, and then those where they have read, each the newest first.
    pub fn rooms_of(&self, person: AccountId) -> impl Iterator<Item = &Room> {
        let read = self.marks.rooms(person).rev().filter_map(|room| self.rooms.get(room));
        // A flood of invitations must not push the account's own rooms off the list.
        let private = move |are_surplus: bool| {
            let mut unopened = 0;
            self.rooms.of(person).rev().filter(move |room| {
                let is_unopened = self.rooms.private.unconfirmed.contains(&(person, room.id))
                    && self.marks.of(person, room.id).is_none();
                unopened += usize::from(is_unopened);
                are_surplus == (is_unopened && unopened > limits::INVITATIONS_LISTED_FIRST)
            })
        };
        private(false).chain(read.filter(|room| room.privacy() == Privacy::Everybody)).chain(private(true))
    }

    /// How far people have read.
    #[must_use]
    pub fn marks(&self) -> &Marks {
        &self.marks
    }

    /// The room of that id.
    #[must_use]
    pub fn room(&self, id: RoomId) -> Option<&Room> {
        self.rooms.get(id)
    }

    /// The rooms after that id, ascending.
    pub fn rooms_after(&self, id: RoomId) -> impl Iterator<Item = &Room> {
        self.rooms.after(id)
    }

    pub(crate) fn session_count(&self) -> usize {
        self.sessions.len()
    }

    pub(crate) fn room_count(&self) -> usize {
        self.rooms.len()
    }

    /// All rooms: id, last position, last number.
    pub fn room_ends(&self) -> impl Iterator<Item = (RoomId, Position, Seq)> + '_ {
        let rooms = self.rooms.after(RoomId(0));
        rooms.map(|room| (room.id, room.position, room.seq))
    }

    /// The names of those in the room as they are shown, sorted as they are compared, each once. Of a crowd only the first ones.
    #[must_use]
    pub fn users_in(&self, id: RoomId) -> Vec<String> {
        let room = self.rooms.get(id).into_iter();
        let users = room.flat_map(|room| room.users()).take(limits::WHO_USERS_MAX);
        users.map(str::to_string).collect()
    }

    /// The session of that id.
    #[must_use]
    pub fn session(&self, id: SessionId) -> Option<&Session> {
        self.sessions.get(id)
    }

    /// The session that was opened with that secret.
    #[must_use]
    pub fn session_by_secret(&self, secret: &SecretHash) -> Option<SessionId> {
        self.sessions.by_secret(secret)
    }

    /// What a session's command came to, while that is remembered.
    #[must_use]
    pub fn outcome(&self, session: SessionId, seq: ClientSeq) -> Option<&Outcome> {
        self.sessions.get(session)?.outcome(seq)
    }

    // --- What the leader should propose ---------------------------------------------------------

    /// What has run out at that log age, at most `max` commands. It is the same until the commands are applied, so the leader
    /// asks again only then.
    #[must_use]
    pub fn due(&self, age_ms: u64, max: usize) -> Vec<Command<'static>> {
        let release_ms = self.settings.name_release_ms;
        let expiry_ms = self.settings.session_expiry_ms;
        let releases = self
            .sessions
            .named_by_silence()
            .take_while(|(heard_ms, _)| heard_ms.saturating_add(release_ms) <= age_ms)
            .filter_map(|(_, id)| self.sessions.get(id))
            .map(|session| LeaderCommand::Release { session: session.id, user: session.name.shown.to_string().into() });
        let expiries = self
            .sessions
            .nameless_by_silence()
            .take_while(|(heard_ms, _)| heard_ms.saturating_add(expiry_ms) <= age_ms)
            .map(|(_, session)| LeaderCommand::Expire { session });
        let forget = self.forget_due().filter(|due_ms| *due_ms <= age_ms);
        let reminders = self.reminders.due(age_ms).map(|(room, seq, reminder)| LeaderCommand::Remind {
            room,
            seq,
            user: reminder.user.clone().into(),
            text: reminder.text.clone().into(),
        });
        releases
            .chain(expiries)
            .chain(forget.map(|_| LeaderCommand::ForgetKeys))
            .chain(reminders)
            .take(max)
            .map(Command::Leader)
            .collect()
    }

    /// The log age in milliseconds at which [`State::due`] next has something; `None` if nothing can run out.
    #[must_use]
    pub fn next_due(&self) -> Option<u64> {
        let release = self.sessions.named_by_silence().next();
        let expiry = self.sessions.nameless_by_silence().next();
        [
            release.map(|(heard_ms, _)| heard_ms.saturating_add(self.settings.name_release_ms)),
            expiry.map(|(heard_ms, _)| heard_ms.saturating_add(self.settings.session_expiry_ms)),
            self.forget_due(),
            self.reminders.next().map(|(at_ms, ..)| at_ms),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Somewhat later than the oldest key runs out, so that one command forgets many.
    fn forget_due(&self) -> Option<u64> {
        let expiry_ms = self.settings.session_expiry_ms;
        let slack_ms = limits::FORGET_KEYS_INTERVAL.as_ms();
        let oldest_ms = self.keys.oldest_ms()?;
        Some(oldest_ms.saturating_add(expiry_ms).saturating_add(slack_ms))
    }

    /// For tests: how much there is of everything (sessions, names, keys).
    #[cfg(test)]
    pub(super) fn sizes(&self) -> (usize, usize, usize) {
        (self.sessions.len(), self.names.len(), self.keys.len())
    }

    /// For tests: all sessions.
    #[cfg(test)]
    pub(super) fn sessions(&self) -> &Sessions {
        &self.sessions
    }
}
