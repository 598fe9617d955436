//! Replays the log from a checkpoint, producing the state and the room events of its entries.

use std::collections::BTreeMap;

use crate::chat::State;
use crate::chat::authors::AuthorLog;
use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, EntryKind, LogPosition};
use crate::protocol::wire::checkpoint::{CheckpointAssembler, TransferHeader};
use crate::protocol::wire::{Error, entry};
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::{CheckpointInfo, CheckpointStream, Checkpoints, file_name};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::types::{GroupId, LogIndex, Part, Position, RoomId, Seq};

/// Why an entry cannot be applied.
#[derive(Debug)]
pub(crate) struct ReplayError {
    pub text: String,
    /// Whether a newer version wrote the entry. It is not corrupt then.
    pub is_too_new: bool,
}

/// A replay in progress: the state from a checkpoint, with the later entries up to `at` applied.
#[derive(Clone, Debug)]
pub(crate) struct Replay {
    pub state: State,
    pub at: LogPosition,
    /// The chain checksum up to and including `at`.
    pub chain: u32,
    /// The membership entry that is active at `at`.
    pub members: Option<Entry>,
    /// The last entry covered by an index file.
    pub indexed: LogIndex,
    /// The room events of the entries after `indexed`, in log order.
    pub pending: Vec<EventRef>,
    /// Each room's last event position and last message number as of entry `indexed`.
    pub ends: BTreeMap<RoomId, (Position, Seq)>,
    /// If set, the replay records the authors of messages.
    pub authors: Option<AuthorLog>,
}

impl Replay {
    /// Starts before the first entry.
    pub fn new() -> Replay {
        Replay {
            state: State::new(),
            at: LogPosition::default(),
            chain: 0,
            members: None,
            indexed: LogIndex(0),
            pending: Vec::new(),
            ends: BTreeMap::new(),
            authors: None,
        }
    }

    /// Starts at a loaded checkpoint. `pending` holds the events of entries after `indexed`.
    pub fn at(head: &TransferHeader, state: State, indexed: LogIndex, pending: Vec<EventRef>) -> Replay {
        let mut ends: BTreeMap<RoomId, (Position, Seq)> = BTreeMap::new();
        for (room, position, seq) in state.room_ends() {
            ends.insert(room, (position, seq));
        }
        // `state` already includes the pending events. Step back over them to find where each room ended at `indexed`.
        for event in pending.iter().rev() {
            let before = ends.entry(event.room).or_default();
            let number = if event.seq == Seq(0) { before.1 } else { event.seq.previous() };
            *before = (event.position.previous(), number);
        }
        Replay {
            state,
            at: head.at,
            chain: head.chain,
            members: Some(head.members.clone()),
            indexed,
            pending,
            ends,
            authors: None,
        }
    }

    /// Starts after a checkpoint whose room events are not needed, or before the first entry if there is none.
    pub fn from_base(base: Option<(TransferHeader, State)>) -> Replay {
        base.map_or_else(Replay::new, |(head, state)| Replay::at(&head, state, head.at.index, Vec::new()))
    }

    /// Like [`Replay::apply`], but drops the room events, which only a server's index needs.
    pub fn apply_unindexed(&mut self, entry: &Entry) -> Result<(), ReplayError> {
        let applied = self.apply(entry);
        self.pending.clear();
        applied
    }

    /// Applies the next entry, or returns the reason why it cannot be applied.
    pub fn apply(&mut self, entry: &Entry) -> Result<(), ReplayError> {
        let index = entry.index;
        if index != self.at.index.next() || entry.term < self.at.term {
            let text = format!("entry {index} does not follow entry {}", self.at.index);
            return Err(ReplayError { text, is_too_new: false });
        }
        match entry.kind {
            EntryKind::Noop => self.state.skip(index),
            EntryKind::Members => {
                self.state.skip(index);
                self.members = Some(entry.clone());
            }
            EntryKind::Command => {
                let unreadable = |error: Error| ReplayError {
                    text: format!("cannot decode entry {index}: {error}"),
                    is_too_new: error.is_too_new(),
                };
                self.state.begin(index);
                for (part, opened) in (0..).zip(entry::parse_commands(&entry.payload).map_err(unreadable)?) {
                    let (stamp, command) = opened.map_err(unreadable)?;
                    let events = self.state.command(&stamp, &command).items;
                    if let Some(authors) = &mut self.authors {
                        self.state.record_author(authors, &stamp, &command, &events);
                    }
                    for &(room, position, seq) in events.iter() {
                        self.pending.push(EventRef {
                            room,
                            position,
                            seq,
                            group: GroupId::ROOT,
                            index,
                            part: Part(part),
                        });
                    }
                }
            }
        }
        self.chain = chain(self.chain, entry.term, index, entry.kind, &entry.payload);
        self.at = LogPosition { term: entry.term, index };
        Ok(())
    }

    /// Drops the pending events of entries up to `last`, which an index file now covers.
    pub fn indexed_to(&mut self, last: LogIndex) {
        let covered = self.pending.partition_point(|event| event.index <= last);
        for event in self.pending.drain(..covered) {
            let end = self.ends.entry(event.room).or_default();
            end.0 = event.position;
            if event.seq != Seq(0) {
                end.1 = event.seq;
            }
        }
        self.indexed = self.indexed.max(last);
    }
}

/// Loads a checkpoint.
pub(super) fn load<D: Disk>(checkpoints: &Checkpoints<D>, info: &CheckpointInfo) -> Result<Replay, FileError> {
    let (head, state) = decode_snapshot(checkpoints.open_stream(&info.id)?, info.id.at.index)?;
    let pending = checkpoints.pending(&info.id)?;
    Ok(Replay::at(&head, state, info.indexed, pending))
}

/// Decodes a checkpoint's snapshot.
pub(super) fn decode_snapshot<F: DiskFile>(
    stream: CheckpointStream<F>,
    index: LogIndex,
) -> Result<(TransferHeader, State), FileError> {
    let damaged = |error: &dyn std::fmt::Display| FileError::Damaged {
        file: file_name(index),
        offset: 0,
        text: error.to_string(),
    };
    let unreadable =
        |error: Error| if error.is_too_new() { FileError::Newer { file: file_name(index) } } else { damaged(&error) };
    let mut decoder = SnapshotDecoder::default();
    for block in stream {
        decoder.push(&block?).map_err(unreadable)?;
    }
    let snapshot = decoder.finish(index).map_err(unreadable)?;
    snapshot.ok_or_else(|| damaged(&"the contents do not match the header"))
}

/// Decodes a snapshot from blocks of any size, for checkpoint files and for the bases of backups.
#[derive(Debug, Default)]
pub(crate) struct SnapshotDecoder {
    assembler: CheckpointAssembler,
    /// The start of a row that continues in the next block.
    unparsed: Vec<u8>,
}

impl SnapshotDecoder {
    pub fn push(&mut self, block: &[u8]) -> Result<(), Error> {
        self.unparsed.extend_from_slice(block);
        let consumed = self.assembler.take(&self.unparsed)?;
        self.unparsed.drain(..consumed);
        Ok(())
    }

    /// Returns the snapshot, or `None` if it was not taken at entry `index`. Fails if it is incomplete, or if the index
    /// or digest of its state differs from that in its header.
    pub fn finish(self, index: LogIndex) -> Result<Option<(TransferHeader, State)>, Error> {
        Ok(Some(self.assembler.finish()?).filter(|(head, _)| head.at.index == index))
    }
}
