//! A server's append-only log. This module treats entry payloads as opaque bytes. It depends on `protocol::wire` (to
//! encode its own records) and on the utility modules. From `consensus` it uses only the entry types and their running
//! checksum.
//!
//! Terms used throughout this module:
//!
//! - A *log position* (LSN) is a byte offset into the sequence of all segment files.
//! - A *head record* is the first record of a segment. It repeats the state of every Raft group.
//! - A *seal* is a record that is written after a sync and proves that all earlier records are durable.
//! - A *hole* is an entry whose record is corrupt or unreadable on this server.
//! - A *fill* is a record that repairs a hole with a copy of the entry from another server.
//! - The *running checksum* (`chain`) of an entry covers that entry and all entries before it.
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
//! | [`writer`] | appending, with one write and one sync per batch; segment preallocation; detection of deleted files |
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
pub(crate) mod data_loss;
pub mod disk;
pub mod index;
pub(crate) mod link_query;
pub mod reader;
pub mod recovery;
pub mod scrubber;
pub mod segment;
pub mod segment_removal;
pub(crate) mod shortening;
#[cfg(test)]
mod tests;
pub mod threads;
pub mod writer;

pub use crate::consensus::message::{HardState, Record, Recovered};
pub(crate) use link_query::{FoundTarget, FoundThread, LinkQuery, LinkResult, PageEvent, Wanted};

use std::sync::Arc;

use crate::consensus::message::{Entry, Hole};
use crate::protocol::wire::search::PreparedQuery;
use crate::types::{AppendId, GroupId, Lamport, LogIndex, Part, Position, RoomId, Seq};

/// The code that starts every message about corrupt data on disk, followed by a space and the details.
///
/// Operators search logs for it, so the value must not change.
pub(crate) const CORRUPTION_PREFIX: &str = "damaged:";
/// The directory of the attached files, relative to the data directory.
pub(crate) const FILES_DIR: &str = "files";

/// The records that the node passes to the log writer in one iteration.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Append {
    /// Identifies this append in the writer's acknowledgment. Ids are consecutive.
    pub id: AppendId,
    pub records: Vec<Record>,
    /// Each group's commit index. It is written with the next batch of records, or in the next seal record.
    pub commits: Vec<(GroupId, LogIndex)>,
    /// Whether a response is waiting for this append to become durable. Without records and commits, it asks for a test
    /// write.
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
    /// At the first event whose Lamport time is greater than the first field and whose Unix time, in milliseconds, is
    /// at least the second field.
    Since(Lamport, u64),
}

/// A request to the log reader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ReadRequest {
    /// Reads the entries in `from..=to`. The response is limited to about `bytes_max` bytes of payload, but includes at
    /// least one entry.
    Entries {
        /// Echoed in the response.
        token: u64,
        group: GroupId,
        from: LogIndex,
        to: LogIndex,
        bytes_max: usize,
    },
    /// Reads a room's events. The response is limited to about `bytes_max` bytes of payload, but includes at least one
    /// event if any exists.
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
    /// Reads messages together with the later events that refer to them.
    Links { token: u64, query: Box<LinkQuery> },
}

/// The log reader's response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ReadResponse {
    /// Consecutive entries starting at `from`. Empty if entry `from` is not in the log.
    Entries { token: u64, group: GroupId, from: LogIndex, entries: Vec<Entry> },
    /// Consecutive events of a room. Empty if the room has no event at that position yet.
    Items {
        token: u64,
        room: RoomId,
        /// The position of the first event in `items`. If `items` is empty, this is the position that the room's next
        /// event will have. It is later than the requested position if older events were trimmed.
        start: Position,
        /// The number of messages in the room before `start`.
        before: Seq,
        items: Vec<FoundEvent>,
    },
    /// A batch of search results with their rooms, newest first. If `next` is set, the search is incomplete and can be
    /// continued with the entries before that index.
    Found { token: u64, found: Vec<(RoomId, FoundEvent)>, next: Option<LogIndex> },
    /// The first requested entry or event is unreadable. Retry after the entries in `holes` have been restored from
    /// other servers.
    Damaged {
        token: u64,
        group: GroupId,
        holes: Vec<Hole>,
        /// The file, the offset and a description of the problem.
        what: String,
    },
    /// The response to [`ReadRequest::Links`].
    Links { token: u64, result: Box<LinkResult> },
}

impl ReadResponse {
    #[must_use]
    pub fn token(&self) -> u64 {
        match self {
            ReadResponse::Entries { token, .. }
            | ReadResponse::Items { token, .. }
            | ReadResponse::Found { token, .. }
            | ReadResponse::Links { token, .. }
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
    /// The entry that produced the event. Consecutive events may come from the same entry.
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
