//! Replays the log from a checkpoint, producing the state and the room events of its entries.

use std::collections::BTreeMap;

use crate::chat::State;
use crate::cluster::chain::chain;
use crate::cluster::message::{Entry, EntryKind, LogPosition};
use crate::log::ItemRef;
use crate::log::checked_file::FileError;
use crate::log::checkpoint::{CheckpointInfo, CheckpointStream, Checkpoints, file_name};
use crate::log::disk::{Disk, DiskFile};
use crate::types::{GroupId, LogIndex, Part, Position, RoomId, Seq};
use crate::wire::checkpoint::{Assembly, Head};
use crate::wire::{Error, entry};

/// A state being advanced from one checkpoint to the next.
#[derive(Debug)]
pub(super) struct Replay {
    pub state: State,
    pub at: LogPosition,
    /// The running checksum up to and including `at`.
    pub chain: u32,
    /// The membership entry in effect.
    pub members: Option<Entry>,
    /// The last entry covered by an index file.
    pub indexed: LogIndex,
    /// The events of later entries, in order.
    pub pending: Vec<ItemRef>,
    /// Each room's last position and message number at `indexed`.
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
    pub fn at(head: &Head, state: State, indexed: LogIndex, pending: Vec<ItemRef>) -> Replay {
        let mut ends: BTreeMap<RoomId, (Position, Seq)> = BTreeMap::new();
        for (room, position, seq) in state.room_ends() {
            ends.insert(room, (position, seq));
        }
        // The state's rooms end after the pending events, so rewind over those.
        for item in pending.iter().rev() {
            let before = ends.entry(item.room).or_default();
            let number = if item.seq == Seq(0) { before.1 } else { item.seq.previous() };
            *before = (item.position.previous(), number);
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
                for (part, opened) in (0..).zip(entry::open(&entry.payload).map_err(unreadable)?) {
                    let (stamp, command) = opened.map_err(unreadable)?;
                    for &(room, position, seq) in self.state.command(&stamp, &command).items.iter() {
                        self.pending.push(ItemRef {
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
        let kept = self.pending.partition_point(|item| item.index <= last);
        for item in self.pending.drain(..kept) {
            let end = self.ends.entry(item.room).or_default();
            end.0 = item.position;
            if item.seq != Seq(0) {
                end.1 = item.seq;
            }
        }
        self.indexed = self.indexed.max(last);
    }
}

/// Loads a checkpoint.
pub(super) fn load<D: Disk>(checkpoints: &Checkpoints<D>, info: &CheckpointInfo) -> Result<Replay, FileError> {
    let (head, state) = assemble(checkpoints.open_stream(&info.id)?, info.id.at.index)?;
    let pending = checkpoints.pending(&info.id)?;
    Ok(Replay::at(&head, state, info.indexed, pending))
}

/// Decodes a checkpoint's snapshot.
pub(super) fn assemble<F: DiskFile>(stream: CheckpointStream<F>, index: LogIndex) -> Result<(Head, State), FileError> {
    let damaged = |error: &dyn std::fmt::Display| FileError::Damaged {
        file: file_name(index),
        offset: 0,
        text: error.to_string(),
    };
    let mut assembly = Assembly::new();
    let mut bytes = Vec::new();
    for block in stream {
        bytes.extend_from_slice(&block?);
        let taken = assembly.take(&bytes).map_err(|error| damaged(&error))?;
        bytes.drain(..taken);
    }
    let (head, state) = assembly.finish().map_err(|error| damaged(&error))?;
    if head.at.index != index || state.applied() != index || state.digest() != head.digest {
        return Err(damaged(&"the contents do not match the header"));
    }
    Ok((head, state))
}
