//! The snapshot: the state serialized as rows, as stored in a checkpoint.
//!
//! Rows hold only what cannot be derived from other rows. Each fact appears once and in a fixed order, so equal states
//! produce equal rows. Indexes are rebuilt when the rows are loaded.
//!
//! Rows come from disk or from another server, so [`Builder`] does not trust them. It rejects rows that no log could
//! have produced, and a state that it builds satisfies the same invariants as one built by [`State::apply`].

mod builder;
mod records;

pub use builder::Builder;
pub use records::Records;

use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

use super::accounts::{Account, Invitation, Key};
use super::bans::Ban;
use super::command::{KeyId, SecretHash, Settings, Stamp};
use super::dedup::Posted;
use super::recent::Said;
use super::reminders::Reminder;
use super::sessions::Session;
use super::state::State;
use crate::limits;
use crate::talk::{Auth, Code, DedupKey, Name, Outcome, Privacy, Standing};
use crate::types::{
    AccountId, ClientSeq, FeatureLevel, Lamport, LogIndex, Network, Origin, Position, RoomId, Seq, SessionId,
};

/// One row of a snapshot. The order of variants and fields is part of the serialized format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Row {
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
    /// A room, in id order. The users present in it follow in `Members` rows.
    Room {
        /// The index of the entry that created the room.
        id: RoomId,
        name: Name,
        topic: Arc<str>,
        /// The position of the latest event.
        position: Position,
        /// The number of the latest message.
        seq: Seq,
    },
    /// A session, in id order. Its `Outcomes` rows follow immediately.
    Session {
        /// The index of the entry that opened the session.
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
        /// The log age of its last activity, in milliseconds.
        heard_ms: u64,
        /// The rooms that it has joined, in ascending order.
        rooms: Vec<RoomId>,
    },
    /// Outcomes of the preceding session, oldest first. At most `limits::IMAGE_OUTCOMES_MAX` per row.
    Outcomes(Vec<StoredOutcome>),
    /// The display names of all users present in a room, ordered by room and folded name. At most
    /// `limits::IMAGE_NAMES_MAX` per row.
    Members { room: RoomId, names: Vec<Name> },
    /// The display forms of all held names, ordered by folded name. At most `limits::IMAGE_NAMES_MAX` per row.
    Names(Vec<Name>),
    /// Idempotency keys, oldest first: (log age when added, client key, idempotency key, message). At most
    /// `limits::IMAGE_KEYS_MAX` per row.
    Keys(Vec<(u64, KeyId, DedupKey, Posted)>),
    /// The feature level, directly after the head. Omitted at the level of the first release, which cannot read this
    /// row.
    Level(FeatureLevel),
    /// The authentication mode. Omitted if it is `Auth::Open`.
    Auth(Auth),
    /// An account, in id order.
    Account(Account),
    /// A key of an account, in id order.
    Key(KeyId, Key),
    /// An invitation, ordered by the hash of its code.
    Invitation(KeyId, Invitation),
    /// The networks from which sessions were opened, in session order, omitting local sessions. At most
    /// `limits::IMAGE_ORIGINS_MAX` per row.
    Origins(Vec<(SessionId, Origin)>),
    /// The networks from which rooms were created, in room order, omitting local ones. At most
    /// `limits::IMAGE_ORIGINS_MAX` per row.
    Makers(Vec<(RoomId, Origin)>),
    /// Results of recent account changes, oldest first: (log age, ticket, error if rejected). At most
    /// `limits::IMAGE_CHANGES_MAX` per row.
    Changes(Vec<(u64, u64, Option<Code>)>),
    /// A network ban, in network order.
    Ban(Network, Ban),
    /// The access settings of the room in the next row: visibility, whether it is archived, and roles in account order.
    Group(RoomId, Privacy, bool, Vec<(AccountId, Standing)>),
    /// Messages that their authors may still change, oldest first. At most `limits::IMAGE_SAID_MAX` per row.
    Recent(Vec<Said>),
    /// Deleted messages, ordered by room and number. At most `limits::IMAGE_SAID_MAX` per row.
    Deleted(Vec<(RoomId, Seq)>),
    /// The total number of messages in deleted rooms.
    Gone(u64),
    /// Read markers, ordered by account and room. At most `limits::MARKS_PER_COMMAND` per row.
    Seen(Vec<(AccountId, RoomId, Seq)>),
    /// The latest messages that mention an account, oldest first. Rows are in account order.
    Named(AccountId, Vec<(RoomId, Seq)>),
    /// A reminder, ordered by due time: (due time, room, message number, creator's name, start of the message,
    /// interval).
    Reminder(u64, RoomId, Seq, String, String, u64),
    /// The members who address a private room by its numbered name, in account order. Rows are in room order.
    Numbered(RoomId, Vec<AccountId>),
    /// The latest messages posted by the reminder in the preceding row.
    Repeats(Vec<Seq>),
    /// The position of each edited message's latest edit, ordered by room and number. At most `limits::IMAGE_SAID_MAX`
    /// per row.
    Edited(Vec<((RoomId, Seq), Position)>),
    /// The tables of feature level 6. They replace `Recent`, `Deleted` and `Edited`.
    Records(Records),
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
    Refused(Code),
}

impl Row {
    /// Returns the sort order of this kind of row within a snapshot.
    fn rank(&self) -> u8 {
        match self {
            Row::Head { .. } => 0,
            Row::Level(_) => 1,
            Row::Auth(_) | Row::Gone(_) => 2,
            Row::Account(_) => 3,
            Row::Key(..) => 4,
            Row::Invitation(..) | Row::Ban(..) => 5,
            Row::Group(..) | Row::Room { .. } => 6,
            Row::Session { .. } | Row::Outcomes(_) => 7,
            Row::Origins(_) => 8,
            Row::Members { .. } => 9,
            Row::Names(_) => 10,
            Row::Keys(_) => 11,
            Row::Makers(_) => 12,
            Row::Changes(_) => 13,
            Row::Recent(_) => 14,
            Row::Deleted(_) => 15,
            Row::Seen(_) => 16,
            Row::Named(..) => 17,
            Row::Reminder(..) | Row::Repeats(_) => 18,
            Row::Numbered(..) => 19,
            Row::Edited(_) => 20,
            Row::Records(_) => 21,
        }
    }
}

/// Why a sequence of rows is not a valid snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ImageError {
    /// A row is out of order or duplicated.
    Order(&'static str),
    /// A count or size exceeds its limit.
    Bounds(&'static str),
    /// Rows contradict each other.
    Contradiction(&'static str),
    /// Rows are missing.
    Missing(&'static str),
}

impl fmt::Display for ImageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ImageError::Order(what) => write!(f, "out of order or duplicated: {what}"),
            ImageError::Bounds(what) => write!(f, "count or size out of bounds: {what}"),
            ImageError::Contradiction(what) => write!(f, "inconsistent rows: {what}"),
            ImageError::Missing(what) => write!(f, "missing: {what}"),
        }
    }
}

impl std::error::Error for ImageError {}

impl State {
    /// Serializes the whole state as rows in a fixed order, so equal states produce equal rows. Each row encodes to at
    /// most `limits::IMAGE_ROW_BYTES_MAX` bytes.
    pub fn rows(&self) -> impl Iterator<Item = Row> + '_ {
        let head = Row::Head {
            applied: self.applied,
            trimmed: self.trimmed,
            clock: self.clock,
            digest: self.digest.value(),
            messages: self.messages,
            settings: self.settings,
        };
        let level = (self.level > FeatureLevel::RELEASED).then_some(Row::Level(self.level));
        let auth = (self.auth != Auth::Open).then_some(Row::Auth(self.auth));
        let gone = (self.gone > 0).then_some(Row::Gone(self.gone));
        let accounts = self.accounts.all().cloned().map(Row::Account);
        let speaking = self.accounts.all_keys().map(|(id, key)| Row::Key(*id, key.clone()));
        let invitations =
            self.accounts.invitations().map(|(code, invitation)| Row::Invitation(*code, invitation.clone()));
        let bans = self.bans.all().map(|(network, ban)| Row::Ban(network, ban));
        let people = auth.into_iter().chain(gone).chain(accounts).chain(speaking).chain(invitations).chain(bans);
        let rooms = self.rooms_after(RoomId(0)).flat_map(|room| {
            let group = room.group.as_deref();
            let group =
                group.map(|group| Row::Group(room.id, group.privacy, group.is_archived, group.people().collect()));
            let (id, name, topic) = (room.id, room.name.clone(), room.topic.clone());
            group.into_iter().chain([Row::Room { id, name, topic, position: room.position, seq: room.seq }])
        });
        let sessions = self.sessions.all().flat_map(|session| {
            let outcomes = session.outcomes.iter().cloned().map(StoredOutcome);
            std::iter::once(session_row(session)).chain(pieces(outcomes, limits::IMAGE_OUTCOMES_MAX).map(Row::Outcomes))
        });
        let origins = self.sessions.all().filter(|session| session.origin != Origin(0));
        let origins = origins.map(|session| (session.id, session.origin));
        let origins = pieces(origins, limits::IMAGE_ORIGINS_MAX).map(Row::Origins);
        let makers = self.rooms_after(RoomId(0)).filter(|room| room.maker != Origin(0));
        let makers = makers.map(|room| (room.id, room.maker));
        let changes = self.accounts.recent().map(|(age_ms, ticket, result)| (age_ms, ticket, result.err()));
        let changes = pieces(changes, limits::IMAGE_CHANGES_MAX).map(Row::Changes);
        let makers = pieces(makers, limits::IMAGE_ORIGINS_MAX).map(Row::Makers);
        let members = self.rooms_after(RoomId(0)).flat_map(|room| {
            let names = pieces(room.names(), limits::IMAGE_NAMES_MAX);
            names.map(|names| Row::Members { room: room.id, names })
        });
        let names = pieces(self.names.all(), limits::IMAGE_NAMES_MAX).map(Row::Names);
        let keys = self.keys.all();
        let keys = keys.map(|(age_ms, (whose, which), posted)| (age_ms, whose, which, posted));
        let keys = pieces(keys, limits::IMAGE_KEYS_MAX).map(Row::Keys);
        let deleted = self.deleted.table().keys(..).take_while(|_| !self.is_hardened());
        let edited = self.edited.iter().take_while(|_| !self.is_hardened()).map(|(of, entry)| (of, entry.value));
        std::iter::once(head)
            .chain(level)
            .chain(people)
            .chain(rooms)
            .chain(sessions)
            .chain(origins)
            .chain(members)
            .chain(names)
            .chain(keys)
            .chain(makers)
            .chain(changes)
            .chain(pieces(self.recent.all(), limits::IMAGE_SAID_MAX).map(Row::Recent))
            .chain(pieces(deleted, limits::IMAGE_SAID_MAX).map(Row::Deleted))
            .chain(pieces(self.marks.all(), limits::MARKS_PER_COMMAND).map(Row::Seen))
            .chain(self.marks.all_named().map(|(person, named)| Row::Named(person, named)))
            .chain(self.reminders.all().flat_map(|(at_ms, room, seq, reminder)| {
                let Reminder { user, text, every_ms, repeats } = reminder.clone();
                let repeats = (!repeats.is_empty()).then_some(Row::Repeats(repeats));
                std::iter::once(Row::Reminder(at_ms, room, seq, user, text, every_ms)).chain(repeats)
            }))
            .chain(self.rooms_after(RoomId(0)).filter_map(|room| {
                let people = &room.group.as_deref()?.numbered_for;
                (!people.is_empty()).then(|| Row::Numbered(room.id, people.iter().copied().collect()))
            }))
            .chain(pieces(edited, limits::IMAGE_SAID_MAX).map(Row::Edited))
            .chain(Records::of(self).map(Row::Records))
    }
}

fn session_row(session: &Session) -> Row {
    Row::Session {
        id: session.id,
        name: session.name.clone(),
        key: session.key,
        secret: session.secret,
        last: session.last,
        named: session.named,
        heard_ms: session.heard_ms,
        rooms: session.rooms.to_vec(),
    }
}

/// Groups `items` into chunks of at most `most` elements.
fn pieces<T>(mut items: impl Iterator<Item = T>, most: usize) -> impl Iterator<Item = Vec<T>> {
    std::iter::from_fn(move || {
        let piece: Vec<T> = items.by_ref().take(most).collect();
        (!piece.is_empty()).then_some(piece)
    })
}
