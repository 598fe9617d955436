//! Read access to the state and its parts.

use std::sync::Arc;

use super::State;
use crate::chat::access::Access;
use crate::chat::accounts::Accounts;
use crate::chat::accounts::bans::Bans;
use crate::chat::actor::SecretHash;
use crate::chat::alerts::Alerts;
use crate::chat::applied::EventLocations;
use crate::chat::authors::AuthorLog;
use crate::chat::cluster::ClusterState;
use crate::chat::command::Command;
use crate::chat::delivery::Destinations;
use crate::chat::delivery::calls::PageInputs;
use crate::chat::env::{Env, Settings, Stamp};
use crate::chat::files::Files;
use crate::chat::homes::Homes;
use crate::chat::messages::Messages;
use crate::chat::rooms::{Room, Rooms};
use crate::chat::sessions::{Session, Sessions};
use crate::chat::state::readmission::Readmission;
use crate::chat::unread::Unread;
use crate::chat::unread::read_markers::ReadMarkers;
use crate::limits;
use crate::model::{AuthMode, Outcome, RoomEvent};
use crate::types::{
    AccountId, ClientSeq, DirectoryId, FeatureLevel, FileId, LogIndex, Position, RoomId, Seq, SessionId,
};

impl State {
    /// Returns the index of the last applied entry.
    #[must_use]
    pub fn applied(&self) -> LogIndex {
        self.env.applied
    }

    /// Returns the trim point: events of entries up to this index are hidden.
    #[must_use]
    pub fn trimmed(&self) -> LogIndex {
        self.env.trimmed
    }

    /// Returns the digest of all results up to [`State::applied`].
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.digest.value()
    }

    /// Returns the highest Lamport time, wall-clock time and log age among the applied commands.
    #[must_use]
    pub fn clock(&self) -> Stamp {
        self.env.clock
    }

    /// Returns the total number of messages ever posted in all rooms.
    #[must_use]
    pub fn messages(&self) -> u64 {
        self.rooms.message_count()
    }

    /// Returns the current settings.
    #[must_use]
    pub fn settings(&self) -> Settings {
        self.env.settings
    }

    /// Returns the cluster's feature level.
    #[must_use]
    pub fn level(&self) -> FeatureLevel {
        self.env.level
    }

    /// Returns the authentication mode.
    #[must_use]
    pub fn auth(&self) -> AuthMode {
        self.env.auth
    }

    /// Returns the accounts, keys and invitations.
    #[must_use]
    pub fn accounts(&self) -> &Accounts {
        &self.accounts
    }

    /// Returns the network bans.
    #[must_use]
    pub fn bans(&self) -> &Bans {
        self.accounts.bans()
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
        self.unread.rooms_of(&self.rooms, person)
    }

    /// Returns the read markers.
    #[must_use]
    pub fn read_markers(&self) -> &ReadMarkers {
        self.unread.markers()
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

    /// Returns the id, latest event position and latest message number of every room.
    pub fn room_ends(&self) -> impl Iterator<Item = (RoomId, Position, Seq)> + '_ {
        let rooms = self.rooms.after(RoomId(0));
        rooms.map(|room| (room.id, room.position, room.seq))
    }

    /// Returns the position of a room's latest event, or `None` if the room does not exist.
    #[must_use]
    pub fn end_of(&self, room: RoomId) -> Option<(RoomId, Position)> {
        self.rooms.get(room).map(|room| (room.id, room.position))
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

    /// Returns whether a message was deleted.
    #[must_use]
    pub fn is_deleted(&self, room: RoomId, seq: Seq) -> bool {
        self.messages.is_deleted(room, seq)
    }

    /// Returns whether an event produced by `command` must be hidden, because it is a deleted message or contains the
    /// text of a deleted message.
    #[must_use]
    pub fn is_redacted(&self, command: &Command<'_>, event: &RoomEvent<'_>) -> bool {
        command.quoted().is_some_and(|it| self.messages.is_deleted(it.room, it.seq))
            || self.messages.is_deleted(event.room, event.subject())
            || self.messages.is_deleted_version(event, command.event_details().identity)
    }

    /// Returns whether one of the latest edits has replaced the text of an event. Only the log has all edits.
    #[must_use]
    pub fn is_outdated(&self, event: &RoomEvent<'_>) -> bool {
        self.messages.is_outdated(event)
    }

    /// Returns every reserved or posted file, with the data directories that have reported a copy.
    pub fn file_holders(&self) -> impl Iterator<Item = (FileId, &[DirectoryId])> {
        self.files.after(FileId(0)).map(|(file, record)| (file, &record.holders[..]))
    }

    /// Returns whether a file may be posted, or has been.
    #[must_use]
    pub fn is_file_durable(&self, file: FileId) -> bool {
        self.files.get(file).is_some_and(|record| record.reservation().is_none_or(|upload| upload.is_durable))
    }

    /// Records the author of the command that was just applied, if it has posted a message.
    pub(crate) fn record_author(
        &self,
        log: &mut AuthorLog,
        stamp: &Stamp,
        command: &Command<'_>,
        events: &EventLocations,
    ) {
        if let ([(_, _, Seq(1..))], Some(head)) = (&events[..], command.head()) {
            log.record((head.session, stamp.lamport), self.env.applied, || self.access().authorship(head.session));
        }
    }

    pub(crate) fn env(&self) -> &Env {
        &self.env
    }

    pub(crate) fn cluster(&self) -> &ClusterState {
        &self.cluster
    }

    pub(crate) fn rooms(&self) -> &Rooms {
        &self.rooms
    }

    pub(crate) fn sessions(&self) -> &Sessions {
        &self.sessions
    }

    pub(crate) fn access(&self) -> Access<'_> {
        access!(self)
    }

    pub(crate) fn message_tables(&self) -> &Messages {
        &self.messages
    }

    pub(crate) fn files(&self) -> &Files {
        &self.files
    }

    pub(crate) fn homes(&self) -> &Homes {
        &self.homes
    }

    pub(crate) fn alerts(&self) -> &Alerts {
        &self.alerts
    }

    pub(crate) fn unread(&self) -> &Unread {
        &self.unread
    }

    pub(crate) fn page_inputs(&self) -> PageInputs<'_> {
        page_inputs!(self)
    }

    pub(crate) fn destinations(&self) -> &Destinations {
        &self.destinations
    }

    pub(crate) fn readmission(&self) -> Readmission<'_> {
        Readmission { access: access!(self), messages: &self.messages, alerts: &self.alerts }
    }
}
