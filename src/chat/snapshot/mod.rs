//! The snapshot: the state serialized as rows, as stored in a checkpoint.
//!
//! Rows hold only what cannot be derived from other rows. Each fact appears once and in a fixed order, so equal states
//! produce equal rows. Indexes are rebuilt when the rows are loaded.
//!
//! Rows come from disk or from another server, so [`SnapshotBuilder`] does not trust them. It rejects rows that could
//! not result from applying a log, so the rebuilt state satisfies the same invariants as one built by [`State::apply`].

mod builder;
mod records;
mod threads;
mod unread;

pub use builder::SnapshotBuilder;
pub use records::Records;

use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

use super::accounts::{Account, AccountKey, Invitation};
use super::bans::Ban;
use super::command::{KeyId, SecretHash, Settings, Stamp};
use super::dedup::PostedMessage;
use super::recent::RecentMessage;
use super::reminders::Reminder;
use super::restores::Restores;
use super::sessions::Session;
use super::state::State;
use crate::config::SettingSet;
use crate::limits;
use crate::model::{AuthMode, ErrorCode, IdempotencyKey, Name, Outcome, Privacy, RoomRole};
use crate::types::{
    AccountId, ClientSeq, FeatureLevel, FileId, Lamport, LogIndex, Network, Origin, Position, RoomId, Seq, SessionId,
};

/// One row of a snapshot. The order of variants and fields is part of the serialized format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SnapshotRow {
    /// The scalar fields of the state. Always the first row, and appears once.
    Head {
        /// The index of the last applied entry.
        applied: LogIndex,
        /// Events of entries up to this index are hidden.
        trimmed: LogIndex,
        /// The highest timestamps applied.
        clock: Stamp,
        /// The running digest.
        digest: u64,
        /// The total number of messages ever posted in all rooms.
        messages: u64,
        /// The current settings.
        settings: Settings,
    },
    /// A room. These rows are ordered by room id. The users present in the room are stored in later `Members` rows.
    Room {
        /// Derived from the index of the entry that created the room.
        id: RoomId,
        name: Name,
        topic: Arc<str>,
        /// The position of the latest event.
        position: Position,
        /// The number of the latest message.
        seq: Seq,
    },
    /// A session, directly followed by its `Outcomes` rows. Sessions are ordered by id.
    Session {
        /// Derived from the index of the entry that opened the session.
        id: SessionId,
        /// The session's user name.
        name: Name,
        /// The client key that holds the name.
        key: KeyId,
        /// Authenticates the client when it resumes the session.
        secret: SecretHash,
        /// The sequence number of the last applied operation.
        last: ClientSeq,
        /// Whether the session currently holds its name.
        named: bool,
        /// When the session was last active, in milliseconds on the log's monotonic clock.
        heard_ms: u64,
        /// The rooms that the session has joined, in ascending order.
        rooms: Vec<RoomId>,
    },
    /// Outcomes of the preceding session, oldest first. At most `limits::SNAPSHOT_OUTCOMES_MAX` per row.
    Outcomes(Vec<StoredOutcome>),
    /// The display names of all users present in a room, ordered by room and folded name. At most
    /// `limits::SNAPSHOT_NAMES_MAX` per row.
    Members { room: RoomId, names: Vec<Name> },
    /// The display forms of all user names in use, ordered by folded name. At most `limits::SNAPSHOT_NAMES_MAX` per
    /// row.
    Names(Vec<Name>),
    /// Idempotency keys, oldest first, as (time added on the log's monotonic clock, client key, idempotency key,
    /// message). At most `limits::SNAPSHOT_KEYS_MAX` per row.
    Keys(Vec<(u64, KeyId, IdempotencyKey, PostedMessage)>),
    /// The feature level. Directly follows the `Head` row. Omitted while the cluster is at the first release's feature
    /// level, because that release cannot read this row.
    Level(FeatureLevel),
    /// The authentication mode. Omitted if it is `AuthMode::Open`.
    Auth(AuthMode),
    /// An account. These rows are ordered by account id.
    Account(Account),
    /// A key of an account. These rows are ordered by key id.
    Key(KeyId, AccountKey),
    /// An invitation. These rows are ordered by the hash of the invitation code.
    Invitation(KeyId, Invitation),
    /// The networks from which sessions were opened, in session order, omitting local sessions. At most
    /// `limits::SNAPSHOT_ORIGINS_MAX` per row.
    Origins(Vec<(SessionId, Origin)>),
    /// The networks from which rooms were created, in room order, omitting local ones. At most
    /// `limits::SNAPSHOT_ORIGINS_MAX` per row.
    Makers(Vec<(RoomId, Origin)>),
    /// Results of recent account changes, oldest first, as (time applied on the log's monotonic clock, ticket, error if
    /// rejected). At most `limits::SNAPSHOT_CHANGES_MAX` per row.
    Changes(Vec<(u64, u64, Option<ErrorCode>)>),
    /// A network ban. These rows are ordered by network.
    Ban(Network, Ban),
    /// The access settings of the room in the next row: visibility, whether it is archived, and roles in account order.
    Group(RoomId, Privacy, bool, Vec<(AccountId, RoomRole)>),
    /// Messages that their authors may still change, oldest first. At most `limits::SNAPSHOT_MESSAGES_MAX` per row.
    Recent(Vec<RecentMessage>),
    /// Deleted messages, ordered by room and number. At most `limits::SNAPSHOT_MESSAGES_MAX` per row.
    Deleted(Vec<(RoomId, Seq)>),
    /// The total number of messages in deleted rooms.
    Gone(u64),
    /// Read markers, ordered by account and room. At most `limits::READ_MARKERS_PER_COMMAND` per row.
    Seen(Vec<(AccountId, RoomId, Seq)>),
    /// The latest messages that mention an account, oldest first. Rows are in account order.
    Named(AccountId, Vec<(RoomId, Seq)>),
    /// A reminder, as (due time, room, message number, creator's name, start of the message, interval). Both times are
    /// in milliseconds. These rows are ordered by due time.
    Reminder(u64, RoomId, Seq, String, String, u64),
    /// The members who address a private room as `NAME~ID`, ordered by account. These rows are ordered by room.
    Numbered(RoomId, Vec<AccountId>),
    /// The latest messages posted by the reminder in the preceding row.
    Repeats(Vec<Seq>),
    /// For each edited message, the position of its latest edit. Ordered by room and message number. At most
    /// `limits::SNAPSHOT_MESSAGES_MAX` per row.
    Edited(Vec<((RoomId, Seq), Position)>),
    /// Entries of the tables that were added in feature level 6. From that level on, these rows also replace the
    /// `Recent`, `Deleted` and `Edited` rows.
    Records(Records),
    /// The offsets that restores have added to ids. Omitted if the cluster was never restored.
    Restores(Restores),
    /// The recorded cluster-wide settings. Omitted if there are none.
    Recorded(SettingSet),
    /// The user name of a token of scope `post`. These rows precede the sessions, which hold such names.
    Bot(KeyId, Name),
}

/// The serializable form of an outcome.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StoredOutcome(#[serde(with = "OutcomeFields")] pub Outcome);

#[derive(Serialize, Deserialize)]
#[serde(remote = "Outcome")]
enum OutcomeFields {
    Posted { room: RoomId, seq: Seq, position: Position, lamport: Lamport, time_ms: u64 },
    Room { room: RoomId, name: Arc<str>, topic: Arc<str>, position: Position, created: bool },
    Done,
    Refused(ErrorCode),
    Reserved { file: FileId, size_max: u64 },
}

impl SnapshotRow {
    /// Returns the sort order of this kind of row within a snapshot.
    fn section(&self) -> u8 {
        match self {
            SnapshotRow::Head { .. } => 0,
            SnapshotRow::Level(_) => 1,
            SnapshotRow::Auth(_) | SnapshotRow::Gone(_) | SnapshotRow::Restores(_) => 2,
            SnapshotRow::Account(_) => 3,
            SnapshotRow::Key(..) => 4,
            SnapshotRow::Invitation(..) | SnapshotRow::Ban(..) | SnapshotRow::Bot(..) => 5,
            SnapshotRow::Group(..) | SnapshotRow::Room { .. } => 6,
            SnapshotRow::Session { .. } | SnapshotRow::Outcomes(_) => 7,
            SnapshotRow::Origins(_) => 8,
            SnapshotRow::Members { .. } => 9,
            SnapshotRow::Names(_) => 10,
            SnapshotRow::Keys(_) => 11,
            SnapshotRow::Makers(_) => 12,
            SnapshotRow::Changes(_) => 13,
            SnapshotRow::Recent(_) => 14,
            SnapshotRow::Deleted(_) => 15,
            SnapshotRow::Seen(_) => 16,
            SnapshotRow::Named(..) => 17,
            SnapshotRow::Reminder(..) | SnapshotRow::Repeats(_) => 18,
            SnapshotRow::Numbered(..) => 19,
            SnapshotRow::Edited(_) => 20,
            SnapshotRow::Records(_) => 21,
            SnapshotRow::Recorded(_) => 22,
        }
    }
}

/// Why a sequence of rows is not a valid snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SnapshotError {
    /// A row is out of order or duplicated.
    Order(&'static str),
    /// A count or size exceeds its limit.
    Bounds(&'static str),
    /// Rows contradict each other.
    Contradiction(&'static str),
    /// Rows are missing.
    Missing(&'static str),
}

impl fmt::Display for SnapshotError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SnapshotError::Order(detail) => write!(f, "out of order or duplicated: {detail}"),
            SnapshotError::Bounds(detail) => write!(f, "count or size out of bounds: {detail}"),
            SnapshotError::Contradiction(detail) => write!(f, "inconsistent rows: {detail}"),
            SnapshotError::Missing(detail) => write!(f, "missing: {detail}"),
        }
    }
}

impl std::error::Error for SnapshotError {}

impl State {
    /// Serializes the whole state as rows in a fixed order, so equal states produce equal rows. Each row encodes to at
    /// most `limits::SNAPSHOT_ROW_BYTES_MAX` bytes.
    pub fn rows(&self) -> impl Iterator<Item = SnapshotRow> + '_ {
        let head = SnapshotRow::Head {
            applied: self.applied,
            trimmed: self.trimmed,
            clock: self.clock,
            digest: self.digest.value(),
            messages: self.messages,
            settings: self.settings,
        };
        let level = (self.level > FeatureLevel::RELEASED).then_some(SnapshotRow::Level(self.level));
        let auth = (self.auth != AuthMode::Open).then_some(SnapshotRow::Auth(self.auth));
        let deleted_room_messages =
            (self.deleted_room_messages > 0).then_some(SnapshotRow::Gone(self.deleted_room_messages));
        let accounts = self.accounts.all().cloned().map(SnapshotRow::Account);
        let account_keys = self.accounts.all_keys().map(|(id, key)| SnapshotRow::Key(*id, key.clone()));
        let invitations =
            self.accounts.invitations().map(|(code, invitation)| SnapshotRow::Invitation(*code, invitation.clone()));
        let bans = self.bans.all().map(|(network, ban)| SnapshotRow::Ban(network, ban));
        let users = auth
            .into_iter()
            .chain(deleted_room_messages)
            .chain(self.is_restored().then(|| SnapshotRow::Restores(self.restores.clone())))
            .chain(accounts)
            .chain(account_keys)
            .chain(invitations)
            .chain(bans)
            .chain(self.accounts.bots.iter().map(|(key, name)| SnapshotRow::Bot(key, name)));
        let rooms = self.rooms_after(RoomId(0)).flat_map(|room| {
            let group = room.group.iter().flat_map(move |group| {
                let roles =
                    chunks(group.roles(), limits::MEMBERS_PER_ROOM_MAX).chain((group.size() == 0).then(Vec::new));
                roles.map(move |roles| SnapshotRow::Group(room.id, group.privacy, group.is_archived, roles))
            });
            let (id, name, topic) = (room.id, room.name.clone(), room.topic.clone());
            group.chain([SnapshotRow::Room { id, name, topic, position: room.position, seq: room.seq }])
        });
        let sessions = self.sessions.all().flat_map(|session| {
            let outcomes = session.outcomes.iter().cloned().map(StoredOutcome);
            std::iter::once(session_row(session))
                .chain(chunks(outcomes, limits::SNAPSHOT_OUTCOMES_MAX).map(SnapshotRow::Outcomes))
        });
        let origins = self.sessions.all().filter(|session| session.origin != Origin(0));
        let origins = origins.map(|session| (session.id, session.origin));
        let origins = chunks(origins, limits::SNAPSHOT_ORIGINS_MAX).map(SnapshotRow::Origins);
        let room_origins = self.rooms_after(RoomId(0)).filter(|room| room.creator_origin != Origin(0));
        let room_origins = room_origins.map(|room| (room.id, room.creator_origin));
        let changes = self.accounts.recent_results().map(|(age_ms, ticket, result)| (age_ms, ticket, result.err()));
        let changes = chunks(changes, limits::SNAPSHOT_CHANGES_MAX).map(SnapshotRow::Changes);
        let room_origins = chunks(room_origins, limits::SNAPSHOT_ORIGINS_MAX).map(SnapshotRow::Makers);
        let members = self.rooms_after(RoomId(0)).flat_map(|room| {
            let names = chunks(room.names(), limits::SNAPSHOT_NAMES_MAX);
            names.map(|names| SnapshotRow::Members { room: room.id, names })
        });
        let names = chunks(self.names.all(), limits::SNAPSHOT_NAMES_MAX).map(SnapshotRow::Names);
        let keys = self.idempotency_keys.all();
        let keys =
            keys.map(|(age_ms, (client_key, idempotency_key), posted)| (age_ms, client_key, idempotency_key, posted));
        let keys = chunks(keys, limits::SNAPSHOT_KEYS_MAX).map(SnapshotRow::Keys);
        let deleted = self.deleted.table().keys(..).take_while(|_| !self.is_hardened());
        let edited =
            self.edited.iter().take_while(|_| !self.is_hardened()).map(|(message, entry)| (message, entry.value));
        std::iter::once(head)
            .chain(level)
            .chain(users)
            .chain(rooms)
            .chain(sessions)
            .chain(origins)
            .chain(members)
            .chain(names)
            .chain(keys)
            .chain(room_origins)
            .chain(changes)
            .chain(chunks(self.recent.all(), limits::SNAPSHOT_MESSAGES_MAX).map(SnapshotRow::Recent))
            .chain(chunks(deleted, limits::SNAPSHOT_MESSAGES_MAX).map(SnapshotRow::Deleted))
            .chain(chunks(self.read_markers.table.all(), limits::READ_MARKERS_PER_COMMAND).map(SnapshotRow::Seen))
            .chain(
                self.read_markers.all_mentions().map(|(account_id, mentions)| SnapshotRow::Named(account_id, mentions)),
            )
            .chain(self.reminders.all().flat_map(|(at_ms, room, seq, reminder)| {
                let Reminder { user, text, every_ms, repeats } = reminder.clone();
                let repeats = (!repeats.is_empty()).then_some(SnapshotRow::Repeats(repeats));
                std::iter::once(SnapshotRow::Reminder(at_ms, room, seq, user, text, every_ms)).chain(repeats)
            }))
            .chain(self.rooms_after(RoomId(0)).flat_map(|room| {
                let users = room.group.iter().flat_map(|group| group.numbered_for.iter().copied());
                chunks(users, limits::MEMBERS_PER_ROOM_MAX).map(|users| SnapshotRow::Numbered(room.id, users))
            }))
            .chain(chunks(edited, limits::SNAPSHOT_MESSAGES_MAX).map(SnapshotRow::Edited))
            .chain(Records::of(self).map(SnapshotRow::Records))
            .chain((!self.recorded.is_empty()).then(|| SnapshotRow::Recorded(self.recorded.clone())))
    }
}

fn session_row(session: &Session) -> SnapshotRow {
    SnapshotRow::Session {
        id: session.id,
        name: session.name.clone(),
        key: session.key,
        secret: session.secret,
        last: session.last,
        named: session.named,
        heard_ms: session.last_active_ms,
        rooms: session.rooms.to_vec(),
    }
}

/// Groups `items` into chunks of at most `max_len` elements.
fn chunks<T>(mut items: impl Iterator<Item = T>, max_len: usize) -> impl Iterator<Item = Vec<T>> {
    std::iter::from_fn(move || {
        let chunk: Vec<T> = items.by_ref().take(max_len).collect();
        (!chunk.is_empty()).then_some(chunk)
    })
}
