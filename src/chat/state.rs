//! The replicated state, which changes only through [`State::apply`].
//!
//! Applying a command is deterministic, depends only on the log, and never fails: every command produces an outcome. A
//! rejection is also an outcome, and it consumes the operation's sequence number just as a success does.
//!
//! # Names
//!
//! A session holds its name until it is closed or renamed, or until it has been idle for so long that the name is
//! released. Releasing the name also removes the session from its rooms. When the session becomes active again, it
//! reacquires the name if the name is still free. Otherwise all of its operations except rename and close are rejected
//! with `NameTaken`.

mod account_notices;
mod accounts;
mod alerts;
mod amendments;
mod capacities;
mod commands;
mod destinations;
mod due_items;
mod escalations;
mod files;
mod health_alerts;
mod homes;
mod inbox;
mod invitations;
mod members;
mod monitors;
mod next_runs;
mod notifications;
mod operations;
mod permissions;
mod personal;
mod pins;
mod posts;
mod recall;
mod refires;
mod reports;
mod restore;
mod rooms;
mod settings;
mod threads;
mod time;
mod tokens;
mod unread;
mod upgrade;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use due_items::{Backlog, DueItem};
pub(super) use members::MemberAudit;

use super::accounts::Accounts;
use super::alerts::Alerts;
use super::applied::{OperationStatus, Reply};
use super::bans::Bans;
use super::command::{Command, LeaderCommand, SecretHash, Settings, Stamp};
use super::dedup::IdempotencyKeys;
use super::deletions::Deletions;
use super::destinations::Destinations;
use super::digest::Digest;
use super::editable::Editable;
use super::event_locations::EventLocations;
use super::files::{Files, LeaderFileCommand};
use super::health_alerts::HealthAlerts;
use super::homes::Homes;
use super::inbox::Inbox;
use super::monitors::Monitors;
use super::names::Names;
use super::notification_settings::NotificationTable;
use super::read_markers::ReadMarkers;
use super::recent::RecentMessages;
use super::reminders::Reminders;
use super::restores::Restores;
use super::retention::RetentionState;
use super::rooms::{Room, Rooms};
use super::sessions::{Session, Sessions};
use super::shares::SharedTable;
use super::threads::Threads;
use super::time_resets::TimeResets;
use super::versions::Versions;
use crate::config::{Capacity, SettingSet};
use crate::limits;
use crate::model::{AuthMode, ErrorCode, Name, Operation, Outcome, Privacy};
use crate::types::{AccountId, ClientSeq, FeatureLevel, LogIndex, Position, RoomId, Seq, SessionId};

// Re-exported because earlier releases of the library exposed this path.
#[doc(hidden)]
pub use super::applied::Applied;
released_paths!(chat::state);

/// The replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    pub(super) applied: LogIndex,
    pub(super) trimmed: LogIndex,
    pub(super) clock: Stamp,
    pub(super) digest: Digest,
    pub(super) messages: u64,
    /// The total number of messages in deleted rooms.
    pub(super) deleted_room_messages: u64,
    pub(super) settings: Settings,
    pub(super) recorded: SettingSet,
    pub(super) level: FeatureLevel,
    pub(super) auth: AuthMode,
    pub(super) accounts: Accounts,
    pub(super) bans: Bans,
    pub(super) member_audit: MemberAudit,
    pub(super) restores: Restores,
    pub(super) time_resets: TimeResets,
    pub(super) retention: RetentionState,
    pub(super) rooms: Rooms,
    /// Deleted messages.
    pub(super) deleted: Deletions,
    /// For each edited message, the position of its latest edit.
    pub(super) edited: SharedTable<(RoomId, Seq), Position>,
    /// The pinned messages.
    pub(super) pins: SharedTable<(RoomId, Seq), ()>,
    pub(super) recent: RecentMessages,
    pub(super) editable: Editable,
    pub(super) versions: Versions,
    pub(super) read_markers: ReadMarkers,
    pub(super) threads: Threads,
    pub(super) full_names: BTreeMap<AccountId, Arc<str>>,
    pub(super) reminders: Reminders,
    pub(super) alerts: Alerts,
    pub(super) monitors: Monitors,
    pub(super) health_alerts: HealthAlerts,
    pub(super) inbox: Inbox,
    pub(super) destinations: Destinations,
    pub(super) notification_settings: NotificationTable,
    pub(super) sessions: Sessions,
    /// The total number of outcomes stored for all sessions.
    pub(super) stored_outcomes: usize,
    pub(super) names: Names,
    pub(super) idempotency_keys: IdempotencyKeys,
    pub(super) last_backup: LastBackup,
    pub(super) files: Files,
    pub(super) homes: Homes,
}

/// The latest successful backup. Both fields are 0 if there has been none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct LastBackup {
    /// The last entry in the backup.
    pub index: LogIndex,
    /// When the success was recorded, as Unix time in milliseconds.
    pub time_ms: u64,
}

impl Default for State {
    fn default() -> State {
        State::new()
    }
}

impl State {
    /// Creates the state before the first entry, which contains only the empty lobby.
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
            deleted_room_messages: 0,
            settings: Settings::default(),
            recorded: SettingSet::default(),
            level: FeatureLevel::RELEASED,
            auth: AuthMode::Open,
            accounts: Accounts::default(),
            bans: Bans::default(),
            member_audit: MemberAudit::default(),
            restores: Restores::default(),
            time_resets: TimeResets::default(),
            retention: RetentionState::default(),
            rooms,
            deleted: Deletions::default(),
            edited: SharedTable::default(),
            pins: SharedTable::default(),
            editable: Editable::default(),
            versions: Versions::default(),
            threads: Threads::default(),
            full_names: BTreeMap::new(),
            recent: RecentMessages::default(),
            read_markers: ReadMarkers::default(),
            reminders: Reminders::default(),
            alerts: Alerts::default(),
            health_alerts: HealthAlerts::default(),
            monitors: Monitors::default(),
            inbox: Inbox::default(),
            destinations: Destinations::default(),
            notification_settings: NotificationTable::default(),
            sessions: Sessions::default(),
            stored_outcomes: 0,
            names: Names::default(),
            idempotency_keys: IdempotencyKeys::default(),
            last_backup: LastBackup::default(),
            files: Files::default(),
            homes: Homes::default(),
        }
    }

    /// Applies the next entry, which consists of a single command.
    ///
    /// # Panics
    /// If `index` does not directly follow [`State::applied`], which means that the caller skipped or repeated an
    /// entry.
    pub fn apply(&mut self, index: LogIndex, stamp: &Stamp, command: &Command<'_>) -> Applied {
        self.begin(index);
        self.command(stamp, command)
    }

    /// Starts applying the next entry. Call [`State::command`] for each of its commands.
    ///
    /// # Panics
    /// If `index` does not directly follow [`State::applied`].
    pub fn begin(&mut self, index: LogIndex) {
        assert_eq!(index, self.applied.next(), "log entries must be applied in order");
        self.applied = index;
        self.homes.end_batch();
        self.prune_trimmed();
    }

    /// Applies the next command of the current entry.
    pub fn command(&mut self, stamp: &Stamp, command: &Command<'_>) -> Applied {
        let index = self.applied;
        // A file's id is its Lamport time, and servers delete unlisted files with ids up to the clock.
        let stale_reservation = command.operation().filter(|operation| {
            matches!(operation.act, Operation::ReserveFile { .. }) && stamp.lamport <= self.clock.lamport
        });
        // The leader's timestamps should never decrease. Take the maximum anyway, because expiry relies on a monotonic
        // clock.
        self.clock.lamport = self.clock.lamport.max(stamp.lamport);
        self.clock.time_ms = self.clock.time_ms.max(stamp.time_ms);
        self.clock.age_ms = self.clock.age_ms.max(stamp.age_ms);

        let mut events = EventLocations::default();
        let result = self.fence(command).unwrap_or_else(|| match stale_reservation {
            Some(operation) => self.skip_operation(&operation.head, ErrorCode::Busy),
            None => self.dispatch(stamp, command, &mut events),
        });
        self.end_transaction(&result);
        if self.files.len() > 0 {
            self.digest.files(self.files.checksum());
        }
        self.digest.entry(index, &result, &events);
        if let Command::Account(_) | Command::Leader(_) = command {
            self.seed_topics();
        }
        Applied { result, items: events }
    }

    fn dispatch(&mut self, stamp: &Stamp, command: &Command<'_>, events: &mut EventLocations) -> Reply {
        let index = self.applied;
        match command {
            Command::Act(operation) => self.apply_operation(index, stamp, (operation, None, None), events),
            Command::Recalled(recalled) => {
                let (operation, mentions, recall) = &**recalled;
                self.apply_operation(
                    index,
                    stamp,
                    (operation, mentions.as_ref(), Some(recall).filter(|_| self.recalls())),
                    events,
                )
            }
            Command::Mentioning(mentioning) => {
                self.apply_operation(index, stamp, (&mentioning.0, Some(&mentioning.1), None), events)
            }
            Command::Open(open) => Reply::Opened { secret: open.secret, result: self.open_session(index, open) },
            Command::Server(command) => self.server_command(command),
            Command::Leader(command) => self.leader_command(index, stamp, command, events),
            Command::Account(command) => self.account_command(index, command, events),
        }
    }

    /// Skips an entry that has no commands, advancing the applied index and the digest.
    ///
    /// # Panics
    /// If `index` does not directly follow [`State::applied`].
    pub fn skip(&mut self, index: LogIndex) {
        self.begin(index);
        self.digest.skip(index);
    }

    // --- Queries ---

    /// Returns the index of the last applied entry.
    #[must_use]
    pub fn applied(&self) -> LogIndex {
        self.applied
    }

    /// Returns the trim point: events of entries up to this index are hidden.
    #[must_use]
    pub fn trimmed(&self) -> LogIndex {
        self.trimmed
    }

    /// Returns the digest of all results up to [`State::applied`].
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.digest.value()
    }

    /// Returns the highest Lamport time, wall-clock time and log age among the applied commands.
    #[must_use]
    pub fn clock(&self) -> Stamp {
        self.clock
    }

    /// Returns the total number of messages ever posted in all rooms.
    #[must_use]
    pub fn messages(&self) -> u64 {
        self.messages
    }

    /// Returns the name, size and capacity of the main bounded tables.
    #[must_use]
    pub fn main_table_usage(&self) -> [(&'static str, usize, usize); 4] {
        [
            ("rooms", self.rooms.len(), self.capacity(Capacity::Rooms)),
            ("sessions", self.sessions.len(), limits::SESSIONS_MAX),
            ("idempotency_keys", self.idempotency_keys.len(), limits::IDEMPOTENCY_KEYS_MAX),
            ("accounts", self.accounts.count(), self.capacity(Capacity::Accounts)),
        ]
    }

    /// Returns the name, size and capacity of every table that rejects new entries when it is full.
    pub(crate) fn table_usage(&self) -> impl Iterator<Item = (&'static str, usize, usize)> + use<> {
        let now_ms = self.clock.time_ms;
        let limited_markers = if self.level < FeatureLevel::AGING { self.read_markers.table.len() } else { 0 };
        let invitations = self.accounts.invitations().filter(|(_, invitation)| invitation.expires_ms > now_ms);
        self.main_table_usage().into_iter().chain([
            // No deletion counts against the limit from feature level 8 on.
            ("deletions", if self.recalls() { 0 } else { self.deleted.table().len() }, limits::DELETED_MAX),
            ("reminders", self.reminders.count(), limits::REMINDERS_MAX),
            ("read_markers", limited_markers, limits::READ_MARKERS_MAX),
            ("outcomes", self.stored_outcomes, limits::OUTCOMES_MAX),
            ("invitations", invitations.count(), limits::INVITATIONS_MAX),
            ("bans", self.active_bans(), self.capacity(Capacity::Bans)),
            ("alerts", self.alerts.limited_count(), limits::ALERTS_MAX),
            ("monitors", self.monitors.len(), limits::MONITORS_MAX),
            ("destinations", self.destinations.len(), limits::DESTINATIONS_MAX),
            (
                "notification_levels",
                self.notification_settings.level_count(),
                self.capacity(Capacity::NotificationLevels),
            ),
            ("pins", self.pins.len(), self.capacity(Capacity::Pins)),
            ("files", self.files.len(), self.files.capacity(self.level)),
            ("uploads", self.files.uploads().count(), limits::FILE_UPLOADS_MAX),
        ])
    }

    /// Returns the name, size and capacity of every table that evicts old entries. It is normal for these tables to be
    /// full.
    pub(crate) fn cache_usage(&self) -> [(&'static str, usize, usize); 14] {
        let [personal, urgent, ordinary] = self.inbox.sizes();
        [
            ("editable_messages", self.editable.len(), limits::EDITABLE_MAX),
            ("edits", self.edited.len(), limits::EDITED_MAX),
            ("message_versions", self.versions.table().len(), limits::VERSIONS_MAX),
            ("author_names", self.versions.tenures.len(), limits::AUTHOR_NAMES_MAX),
            ("former_room_names", self.rooms.private.former.len(), limits::FORMER_NAMES_MAX),
            ("vacated_room_names", self.rooms.private.vacated.len(), limits::VACATED_NAMES_MAX),
            ("revoked_keys", self.accounts.former_keys.len(), limits::REVOKED_KEYS_MAX),
            ("account_changes", self.accounts.recent_results().count(), limits::CHANGE_RESULTS_MAX),
            ("key_versions", self.alerts.key_versions.len(), limits::KEY_VERSIONS_MAX),
            ("read_markers", self.read_markers.table.evictable(), limits::EVICTABLE_MARKERS_MAX),
            ("own_messages", self.read_markers.own.table.len(), limits::OWN_MESSAGE_ROOMS_MAX),
            ("inbox_personal", personal, limits::INBOX_PERSONAL_MAX),
            ("inbox_urgent", urgent, limits::INBOX_SHARED_MAX),
            ("inbox_ordinary", ordinary, limits::INBOX_SHARED_MAX),
        ]
    }

    pub(crate) fn is_hardened(&self) -> bool {
        self.level >= FeatureLevel::HARDENED
    }

    /// Returns whether the state has open alerts and inboxes.
    pub(crate) fn has_notifications(&self) -> bool {
        self.level >= FeatureLevel::NOTIFICATIONS
    }

    pub(crate) fn has_alerting(&self) -> bool {
        self.level >= FeatureLevel::ALERTING
    }

    pub(crate) fn alerts(&self) -> &Alerts {
        &self.alerts
    }

    pub(crate) fn inbox(&self) -> &Inbox {
        &self.inbox
    }

    pub(crate) fn notification_settings(&self) -> &NotificationTable {
        &self.notification_settings
    }

    pub(crate) fn files(&self) -> &Files {
        &self.files
    }

    pub(crate) fn last_backup(&self) -> LastBackup {
        self.last_backup
    }

    pub(crate) fn retention(&self) -> &RetentionState {
        &self.retention
    }

    pub(crate) fn rooms(&self) -> &Rooms {
        &self.rooms
    }

    /// Returns the current settings.
    #[must_use]
    pub fn settings(&self) -> Settings {
        self.settings
    }

    /// Returns the cluster's feature level.
    #[must_use]
    pub fn level(&self) -> FeatureLevel {
        self.level
    }

    /// Returns the authentication mode.
    #[must_use]
    pub fn auth(&self) -> AuthMode {
        self.auth
    }

    /// Returns the accounts, keys and invitations.
    #[must_use]
    pub fn accounts(&self) -> &Accounts {
        &self.accounts
    }

    /// Returns the network bans.
    #[must_use]
    pub fn bans(&self) -> &Bans {
        &self.bans
    }

    /// Returns the room that a folded name refers to for an account, or for a guest if `person` is `None`.
    #[must_use]
    pub fn room_named(&self, person: Option<AccountId>, folded: &str) -> Option<&Room> {
        self.rooms.find(person, folded)
    }

    /// Returns the name by which an account addresses a room.
    #[must_use]
    pub fn room_name(&self, person: Option<AccountId>, room: &Room) -> Arc<str> {
        self.rooms.name_for(person, room)
    }

    /// Returns an account's private rooms, followed by the public rooms in which it has a read marker. Each group is
    /// ordered newest first.
    pub fn rooms_of(&self, person: AccountId) -> impl Iterator<Item = &Room> {
        let read = self.read_markers.rooms(person).rev().filter_map(|room| self.rooms.get(room));
        // List only a limited number of unopened invitations first and move the rest to the end, so that a flood of
        // invitations cannot push the account's own rooms off the first page.
        let private = move |are_surplus: bool| {
            let mut unopened = 0;
            self.rooms.private_rooms_of(person).rev().filter(move |room| {
                let is_unopened = self.rooms.private.unconfirmed.contains(&(person, room.id))
                    && self.read_markers.of(person, room.id).is_none();
                unopened += usize::from(is_unopened);
                are_surplus == (is_unopened && unopened > limits::INVITATIONS_LISTED_FIRST)
            })
        };
        private(false).chain(read.filter(|room| room.privacy() == Privacy::Everybody)).chain(private(true))
    }

    /// Returns the read markers.
    #[must_use]
    pub fn read_markers(&self) -> &ReadMarkers {
        &self.read_markers
    }

    /// Looks up a room by id.
    #[must_use]
    pub fn room(&self, id: RoomId) -> Option<&Room> {
        self.rooms.get(id)
    }

    /// Returns the rooms with an id above `id`, in ascending order.
    pub fn rooms_after(&self, id: RoomId) -> impl Iterator<Item = &Room> {
        self.rooms.after(id)
    }

    pub(crate) fn session_count(&self) -> usize {
        self.sessions.len()
    }

    pub(crate) fn room_count(&self) -> usize {
        self.rooms.len()
    }

    /// Returns the number of public rooms, without the cluster's own.
    pub(crate) fn public_room_count(&self) -> u64 {
        self.rooms.public_count().saturating_sub(self.accounts.audit_room.iter().chain(&self.health_room()).count())
            as u64
    }

    /// Returns the id, latest event position and latest message number of every room.
    pub fn room_ends(&self) -> impl Iterator<Item = (RoomId, Position, Seq)> + '_ {
        let rooms = self.rooms.after(RoomId(0));
        rooms.map(|room| (room.id, room.position, room.seq))
    }

    /// Returns the display names of the users in a room, sorted by folded name. At most `limits::WHO_USERS_MAX`.
    #[must_use]
    pub fn users_in(&self, id: RoomId) -> Vec<String> {
        let room = self.rooms.get(id).into_iter();
        let users = room.flat_map(|room| room.users()).take(limits::WHO_USERS_MAX);
        users.map(str::to_string).collect()
    }

    /// Looks up a session by id.
    #[must_use]
    pub fn session(&self, id: SessionId) -> Option<&Session> {
        self.sessions.get(id)
    }

    /// Returns the session that was opened with `secret`.
    #[must_use]
    pub fn session_by_secret(&self, secret: &SecretHash) -> Option<SessionId> {
        self.sessions.by_secret(secret)
    }

    /// Returns the outcome of a session's operation, if it is still stored.
    #[must_use]
    pub fn outcome(&self, session: SessionId, seq: ClientSeq) -> Option<&Outcome> {
        self.sessions.get(session)?.outcome(seq)
    }

    // --- Commands for the leader to propose ---

    /// Returns up to `max` commands for the timeouts, expiries, reminders, escalations and notices that are due at `age_ms`, a
    /// timestamp on the log's monotonic clock. The same commands are returned until they have been applied, so the leader
    /// waits for them to be applied before calling this again.
    #[must_use]
    pub fn due(&self, age_ms: u64, max: usize) -> Vec<Command<'static>> {
        let release_ms = self.settings.name_release_ms;
        let expiry_ms = self.settings.session_expiry_ms;
        let releases = self
            .sessions
            .named_by_idle_time()
            .take_while(|(heard_ms, _)| heard_ms.saturating_add(release_ms) <= age_ms)
            .filter_map(|(_, id)| self.sessions.get(id))
            .map(|session| LeaderCommand::Release { session: session.id, user: session.name.shown.to_string().into() });
        let expiries = self
            .sessions
            .nameless_by_idle_time()
            .take_while(|(heard_ms, _)| heard_ms.saturating_add(expiry_ms) <= age_ms)
            .map(|(_, session)| LeaderCommand::Expire { session });
        let forget = self.key_expiry_due().filter(|due_ms| *due_ms <= age_ms);
        let reminders = self.reminders.due(age_ms).map(|(room, seq, reminder)| LeaderCommand::Remind {
            room,
            seq,
            user: reminder.user.clone().into(),
            text: reminder.text.clone().into(),
        });
        let expires_files = self.file_expiry_due().is_some_and(|due_ms| due_ms <= age_ms);
        // Repeating the settings changes nothing but the clock.
        let records_age = self.age_record_due().is_some_and(|due_ms| due_ms <= age_ms);
        let notices =
            self.due_monitor_notices(age_ms).chain(self.superseded_notices()).chain(self.due_refire_warnings(age_ms));
        self.due_aborts(age_ms)
            .chain(releases)
            .chain(expiries)
            .chain(forget.map(|_| LeaderCommand::ForgetKeys))
            .chain(expires_files.then_some(LeaderCommand::Files(LeaderFileCommand::Expire)))
            .chain(reminders)
            .chain(self.due_escalations(age_ms))
            .chain(notices.map(|notice| LeaderCommand::Notice(notice.into())))
            .chain(records_age.then_some(LeaderCommand::Settings(self.settings)))
            .take(max)
            .map(Command::Leader)
            .collect()
    }

    /// Returns the earliest time at which [`State::due`] will return a command, in milliseconds on the log's monotonic
    /// clock. Returns `None` if nothing is scheduled.
    #[must_use]
    pub fn next_due(&self) -> Option<u64> {
        let release = self.sessions.named_by_idle_time().next();
        let expiry = self.sessions.nameless_by_idle_time().next();
        [
            release.map(|(heard_ms, _)| heard_ms.saturating_add(self.settings.name_release_ms)),
            expiry.map(|(heard_ms, _)| heard_ms.saturating_add(self.settings.session_expiry_ms)),
            self.key_expiry_due(),
            self.file_expiry_due(),
            self.reminders.next().map(|(at_ms, ..)| at_ms),
            self.alerts.escalations().next().map(|(at_ms, _)| at_ms),
            self.monitors.timers().next().map(|(at_ms, _)| *at_ms),
            self.alerts.superseded().next().map(|_| 0),
            self.alerts.possible_refires().next().map(|(at_ms, _)| at_ms),
            self.age_record_due(),
            self.homes.transactions.all().map(|transaction| transaction.deadline_ms).min(),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Returns the log age at which the leader must write an entry for the sake of a pending timer. A new leader continues
    /// from the age of the last entry, so an idle cluster would otherwise lose the time since then.
    fn age_record_due(&self) -> Option<u64> {
        let interval = match self.alerts.escalations().next() {
            Some(_) => limits::ESCALATION_AGE_INTERVAL,
            None if self.monitors.timers().next().is_some() || self.reminders.count() > 0 => limits::TIMER_AGE_INTERVAL,
            None if self.clock.age_ms < self.destinations.shared.leases_end_ms => limits::TIMER_AGE_INTERVAL,
            None => return None,
        };
        Some(self.clock.age_ms.saturating_add(interval.as_ms()))
    }

    /// Returns when to remove expired idempotency keys. This is a little after the oldest key expires, so that a single
    /// command can remove many keys.
    fn key_expiry_due(&self) -> Option<u64> {
        let expiry_ms = self.settings.session_expiry_ms;
        let slack_ms = limits::EXPIRE_KEYS_INTERVAL.as_ms();
        let oldest_ms = self.idempotency_keys.oldest_ms()?;
        Some(oldest_ms.saturating_add(expiry_ms).saturating_add(slack_ms))
    }

    /// Returns the number of sessions, names and idempotency keys.
    #[cfg(test)]
    pub(super) fn sizes(&self) -> (usize, usize, usize) {
        (self.sessions.len(), self.names.len(), self.idempotency_keys.len())
    }

    #[cfg(test)]
    pub(super) fn sessions(&self) -> &Sessions {
        &self.sessions
    }
}
