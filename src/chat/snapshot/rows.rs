//! The rows of a snapshot.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::records::Records;
use crate::chat::accounts::bans::Ban;
use crate::chat::accounts::{Account, AccountKey, Invitation};
use crate::chat::actor::{KeyId, SecretHash};
use crate::chat::env::{Restores, Settings, Stamp};
use crate::chat::messages::dedup::PostedMessage;
use crate::chat::messages::recent::RecentMessage;
use crate::config::SettingSet;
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

impl SnapshotRow {
    /// Returns the sort order of this kind of row within a snapshot.
    pub(in crate::chat) fn section(&self) -> u8 {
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
