//! The state as rows and back: what a checkpoint holds. Rows say what can't be told from other rows, each thing once and in one
//! order, so that equal states have equal rows; the tables by which things are found are built anew from them.
//!
//! Rows come from a disk or from another server. [`Builder`] takes any: what no history could have led to is an error, and a state
//! that comes of it is as sound as one that [`State::apply`] made.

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

/// A piece of the state. The number of a variant and the order of its fields are part of the formats.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Row {
    /// First, once: what there is one of.
    Head {
        /// The last entry that was applied.
        applied: LogIndex,
        /// What stands in entries up to this one isn't shown any more.
        trimmed: LogIndex,
        /// The highest stamp.
        clock: Stamp,
        /// The running digest.
        digest: u64,
        /// Messages in all rooms, ever.
        messages: u64,
        /// The settings in force.
        settings: Settings,
    },
    /// A room, by id; who is in it follows later.
    Room {
        /// The index of the entry that made it.
        id: RoomId,
        /// Its name.
        name: Name,
        /// Its topic.
        topic: Arc<str>,
        /// Its last item.
        position: Position,
        /// Its last message.
        seq: Seq,
    },
    /// A session, by id; its outcomes follow at once.
    Session {
        /// The index of the entry that opened it.
        id: SessionId,
        /// Its name.
        name: Name,
        /// Who holds the name.
        key: KeyId,
        /// By which the client proves itself.
        secret: SecretHash,
        /// The number of the last command that was taken.
        last: ClientSeq,
        /// Whether it holds its name.
        named: bool,
        /// The log age at which it was last heard of, in milliseconds.
        heard_ms: u64,
        /// The rooms that it is in, ascending.
        rooms: Vec<RoomId>,
    },
    /// Outcomes of the session of the row before, oldest first, at most `limits::IMAGE_OUTCOMES_MAX`.
    Outcomes(Vec<StoredOutcome>),
    /// How people in a room are shown, by room and folded name, at most `limits::IMAGE_NAMES_MAX`; all who are in it.
    Members {
        /// The room.
        room: RoomId,
        /// The names.
        names: Vec<Name>,
    },
    /// How names that are held are written, by folded name, at most `limits::IMAGE_NAMES_MAX`; all that are held.
    Names(Vec<Name>),
    /// Idempotency keys, the oldest first, at most `limits::IMAGE_KEYS_MAX`: (log age at which it came, whose, which, where its message
    /// stands).
    Keys(Vec<(u64, KeyId, DedupKey, Posted)>),
    /// The feature level, behind the head. Absent at the first release's, which doesn't know such rows.
    Level(FeatureLevel),
    /// Who may talk without an account. Absent if everybody may.
    Auth(Auth),
    /// An account, by id.
    Account(Account),
    /// A key that speaks for an account, by its hash.
    Key(KeyId, Key),
    /// An invitation, by the hash of its code.
    Invitation(KeyId, Invitation),
    /// From which networks sessions were opened, by session, at most `limits::IMAGE_ORIGINS_MAX`. Those of this machine aren't named.
    Origins(Vec<(SessionId, Origin)>),
    /// From which networks rooms were made, by room, at most `limits::IMAGE_ORIGINS_MAX`. Those of this machine aren't named.
    Makers(Vec<(RoomId, Origin)>),
    /// What the last changes of accounts came to, the oldest first, at most `limits::IMAGE_CHANGES_MAX`: (log age, ticket, why it was refused).
    Changes(Vec<(u64, u64, Option<Code>)>),
    /// From where nobody may connect, by network.
    Ban(Network, Ban),
    /// Who may find the room of the next row, whether it is archived, and what people are in it, by account.
    Group(RoomId, Privacy, bool, Vec<(AccountId, Standing)>),
    /// Messages that their authors may still change, the oldest first, at most `limits::IMAGE_SAID_MAX`.
    Recent(Vec<Said>),
    /// Messages that nobody is shown any more, by room and number, at most `limits::IMAGE_SAID_MAX`.
    Deleted(Vec<(RoomId, Seq)>),
    /// How many messages there were in rooms that are no more.
    Gone(u64),
    /// How far people have read, by person and room, at most `limits::MARKS_PER_COMMAND`.
    Seen(Vec<(AccountId, RoomId, Seq)>),
    /// The last messages that name somebody, the oldest first; by person.
    Named(AccountId, Vec<(RoomId, Seq)>),
    /// A message of which its room is reminded: when that is due, who asked for it, how the message begins, and how often. By when it is due.
    Reminder(u64, RoomId, Seq, String, String, u64),
    /// The people for whom a private room has its numbered name, by account; by room.
    Numbered(RoomId, Vec<AccountId>),
    /// The last messages that repeated the reminder of the row before.
    Repeats(Vec<Seq>),
    /// Where the texts of edited messages stand now, by room and number, at most `limits::IMAGE_SAID_MAX`.
    Edited(Vec<((RoomId, Seq), Position)>),
    /// The tables of feature level 6. They replace `Recent`, `Deleted` and `Edited`.
    Records(Records),
}

/// An outcome as it stands in a row.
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
    /// Where rows of this kind stand among the others.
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

/// Why rows aren't those of a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ImageError {
    /// A row stands where none of its kind can, or says again what was said.
    Order(&'static str),
    /// There is more of something than there can be.
    Bounds(&'static str),
    /// Rows contradict each other.
    Contradiction(&'static str),
    /// Rows are missing.
    Missing(&'static str),
}

impl fmt::Display for ImageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ImageError::Order(what) => write!(f, "out of order, or there twice: {what}"),
            ImageError::Bounds(what) => write!(f, "more or larger than it can be: {what}"),
            ImageError::Contradiction(what) => write!(f, "rows that contradict each other: {what}"),
            ImageError::Missing(what) => write!(f, "missing: {what}"),
        }
    }
}

impl std::error::Error for ImageError {}

impl State {
    /// All that there is of the state, in one order: equal states have equal rows. Each is at most `limits::IMAGE_ROW_BYTES_MAX`
    /// encoded.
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

/// The items, at most so many at a time.
fn pieces<T>(mut items: impl Iterator<Item = T>, most: usize) -> impl Iterator<Item = Vec<T>> {
    std::iter::from_fn(move || {
        let piece: Vec<T> = items.by_ref().take(most).collect();
        (!piece.is_empty()).then_some(piece)
    })
}
