//! Replays the log from a checkpoint, producing the state and the room events of its entries.

use std::collections::BTreeMap;

use crate::chat::State;
use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, EntryKind, LogPosition};
use crate::protocol::wire::checkpoint::{CheckpointAssembler, TransferHeader};
use crate::protocol::wire::{Error, entry};
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::{CheckpointInfo, CheckpointStream, Checkpoints, file_name};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::types::{GroupId, LogIndex, Part, Position, RoomId, Seq};

/// A replay in progress: the state from a checkpoint, with the later entries up to `at` applied.
#[derive(Debug)]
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
        Replay { state, at: head.at, chain: head.chain, members: Some(head.members.clone()), indexed, pending, ends }
    }

    /// Applies the next entry, or returns the reason why it cannot be applied.
    pub fn apply(&mut self, entry: &Entry) -> Result<(), String> {
        let index = entry.index;
        if index != self.at.index.next() || entry.term < self.at.term {
            return Err(format!("entry {index} does not follow entry {}", self.at.index));
        }
        match entry.kind {
            EntryKind::Noop => self.state.skip(index),
            EntryKind::Members => {
                self.state.skip(index);
                self.members = Some(entry.clone());
            }
            EntryKind::Command => {
                let unreadable = |error: Error| format!("cannot decode entry {index}: {error}");
                self.state.begin(index);
                for (part, opened) in (0..).zip(entry::parse_commands(&entry.payload).map_err(unreadable)?) {
                    let (stamp, command) = opened.map_err(unreadable)?;
                    for &(room, position, seq) in self.state.command(&stamp, &command).items.iter() {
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
    let mut assembly = CheckpointAssembler::new();
    let mut bytes = Vec::new();
    for block in stream {
        bytes.extend_from_slice(&block?);
        let consumed = assembly.take(&bytes).map_err(|error| damaged(&error))?;
        bytes.drain(..consumed);
    }
    let (head, state) = assembly.finish().map_err(|error| damaged(&error))?;
    if head.at.index != index || state.applied() != index || state.digest() != head.digest {
        return Err(damaged(&"the contents do not match the header"));
    }
    Ok((head, state))
}
