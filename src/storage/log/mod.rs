//! A server's append-only log. Entry payloads are opaque to it. It depends on `protocol::wire` (to encode its own
//! records), on the utility modules, and on `consensus` only for entries and their running checksum.
//!
//! All file operations go through [`disk::Disk`], so the simulator can run this code on simulated disks. The
//! [`threads`] are thin wrappers around [`Log`](writer::Log) and [`LogReader`](reader::LogReader).
//!
//! Suggested reading order:
//!
//! | module | contents |
//! |---|---|
//! | [`disk`] | the file system trait, with real, simulated and read-only implementations |
//! | [`segment`] | segment files and the record format |
//! | [`writer`] | appending, with one write and one sync per batch; segment preallocation |
//! | [`recovery`] | opening the log after a shutdown or crash: torn writes and corruption |
//! | [`index`] | positions of entries and room events: in memory, or in index files for full segments |
//! | [`reader`] | reading entries and pages of room history |
//! | [`threads`] | the writer, reader and preallocation threads |
//! | [`checkpoint`] | files that hold a snapshot of the replicated state |
//! | [`checked_file`] | checksums and errors shared by index and checkpoint files |
//! | [`scrubber`], [`segment_removal`] | verifying and removing old segments |
//! | [`data_directory`] | locking, identity, and quarantine of an untrusted directory |

pub mod checked_file;
pub mod checkpoint;
pub mod data_directory;
pub mod disk;
pub mod index;
pub mod reader;
pub mod recovery;
pub mod scrubber;
pub mod segment;
pub mod segment_removal;
#[cfg(test)]
mod tests;
pub mod threads;
pub mod writer;

pub use crate::consensus::message::{HardState, Record, Recovered};

use std::sync::Arc;

use crate::consensus::message::{Entry, Hole};
use crate::protocol::wire::search::PreparedQuery;
use crate::types::{AppendId, GroupId, Lamport, LogIndex, Part, Position, RoomId, Seq};

/// The code that starts every message about corrupt data on disk, followed by a space and the details.
///
/// Storage errors cross threads as plain strings, so the server picks its exit code by this prefix. Operators also
/// search logs for it. The value must not change.
pub(crate) const CORRUPTION_PREFIX: &str = "damaged:";

/// The records that the node passes to the log writer in one iteration.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Append {
    /// The id by which the writer acknowledges this append. Ids are consecutive.
    pub id: AppendId,
    pub records: Vec<Record>,
    /// Each group's commit index. It is written with the records or in the next seal.
    pub commits: Vec<(GroupId, LogIndex)>,
    /// Whether a response is waiting for this append to become durable.
    pub sync: bool,
    /// The number of room events applied since the previous append. The writer tracks this because a segment's index
    /// file holds a limited number of events.
    pub items: usize,
}

/// Where to start reading a room's history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ReadFrom {
    /// At the event with this position.
    Position(Position),
    /// At the event after the message with this number. 0 starts at the first event.
    AfterSeq(Seq),
    /// At the first event after this Lamport time and not before this Unix time in milliseconds.
    Since(Lamport, u64),
}

/// A request to the log reader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ReadRequest {
    /// Reads entries in `from..=to`, up to about `bytes_max` of payload but at least one entry.
    Entries {
        /// Echoed in the response.
        token: u64,
        group: GroupId,
        from: LogIndex,
        to: LogIndex,
        bytes_max: usize,
    },
    /// Reads a room's events, up to about `bytes_max` of payload but at least one event if there is any.
    Items {
        /// Echoed in the response.
        token: u64,
        room: RoomId,
        from: ReadFrom,
        bytes_max: usize,
    },
    /// Searches the entries before `end` for matching messages, newest first.
    Search {
        /// Echoed in the response.
        token: u64,
        sought: Arc<PreparedQuery>,
        end: LogIndex,
    },
}

/// The log reader's response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ReadResponse {
    /// Consecutive entries. Empty if the first is not in the log.
    Entries { token: u64, group: GroupId, from: LogIndex, entries: Vec<Entry> },
    /// Consecutive events of a room. Empty if the room has no event at that position yet.
    Items {
        token: u64,
        room: RoomId,
        /// The position of the first event, or of the next event if there is none. This is later than requested if
        /// older events were trimmed.
        start: Position,
        /// The number of messages in the room before `start`.
        before: Seq,
        items: Vec<FoundEvent>,
    },
    /// A batch of search results with their rooms, newest first. There may be more before `next`.
    Found { token: u64, found: Vec<(RoomId, FoundEvent)>, next: Option<LogIndex> },
    /// The first entry or event is unreadable. Retry once the holes are filled.
    Damaged {
        token: u64,
        group: GroupId,
        holes: Vec<Hole>,
        /// The file, the offset and a description of the problem.
        what: String,
    },
}

impl ReadResponse {
    #[must_use]
    pub fn token(&self) -> u64 {
        match self {
            ReadResponse::Entries { token, .. }
            | ReadResponse::Items { token, .. }
            | ReadResponse::Found { token, .. }
            | ReadResponse::Damaged { token, .. } => *token,
        }
    }
}

/// A room event and the entry that produced it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FoundEvent {
    pub position: Position,
    /// The message number, or 0 if the event is not a message.
    pub seq: Seq,
    /// Adjacent events may share an entry.
    pub entry: Entry,
    /// The command within the entry that produced the event.
    pub part: Part,
}

/// Identifies the command that produced a room event. Within a room, `index` never decreases and each command produces
/// at most one event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct EventRef {
    pub room: RoomId,
    pub position: Position,
    /// The message number, or 0 if the event is not a message.
    pub seq: Seq,
    pub group: GroupId,
    pub index: LogIndex,
    /// The command within the entry that produced the event.
    pub part: Part,
}
