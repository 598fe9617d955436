//! The buffer that cursors point into: consecutive events of a room in their wire encoding.

use crate::limits;
use crate::model::{EventDetails, RoomEvent};
use crate::protocol::Codec;
use crate::types::{Lamport, Position};

/// An event of up to this size, such as a join or a short message, never doubles a block's buffer.
const SMALL_EVENT_BYTES: usize = 256;

/// Consecutive encoded events of one room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Block {
    /// The position of the first event.
    pub start: Position,
    /// The offset of each event in `bytes`.
    starts: Vec<usize>,
    /// The Lamport time of each event.
    lamports: Vec<Lamport>,
    pub bytes: Vec<u8>,
    /// The value of the fan-out's logical clock when the block was last used. Determines the eviction order.
    pub last_used: u64,
}

impl Block {
    pub fn new(start: Position) -> Block {
        Block { start, starts: Vec::new(), lamports: Vec::new(), bytes: Vec::new(), last_used: 0 }
    }

    /// Returns the size of this block for memory accounting. It includes a per-event overhead, because an event takes
    /// space in `starts` and `lamports` even if the codec writes no bytes for it.
    pub fn weight(&self) -> usize {
        self.bytes.len() + self.starts.len() * limits::EVENT_OVERHEAD_BYTES
    }

    /// Returns the position after the last event.
    pub fn next(&self) -> Position {
        Position(self.start.0 + self.starts.len() as u64)
    }

    pub fn contains(&self, at: Position) -> bool {
        self.start <= at && at < self.next()
    }

    /// Encodes and appends an event. `room` is the name of its room.
    pub fn push(&mut self, codec: Codec, room: &str, event: &RoomEvent<'_>, details: EventDetails<'_>) {
        reserve(&mut self.starts, 1);
        reserve(&mut self.lamports, 1);
        reserve(&mut self.bytes, SMALL_EVENT_BYTES);
        self.starts.push(self.bytes.len());
        self.lamports.push(event.lamport);
        codec.encode_presented(room, event, details, &mut self.bytes);
    }

    /// Returns the offset of the event at `at`, or the end of the bytes for the position after the last event.
    pub fn offset(&self, at: Position) -> usize {
        let ordinal = (at.0 - self.start.0) as usize;
        self.starts.get(ordinal).copied().unwrap_or(self.bytes.len())
    }

    /// Returns the first event that starts at or after `offset`.
    pub fn first_from(&self, offset: usize) -> Position {
        Position(self.start.0 + self.starts.partition_point(|&start| start < offset) as u64)
    }

    /// Returns the Lamport time of the event at `at`.
    pub fn lamport_at(&self, at: Position) -> Option<Lamport> {
        self.lamports.get(at.0.checked_sub(self.start.0)? as usize).copied()
    }

    /// Returns the first event at or after the given Lamport time.
    pub fn first_since(&self, lamport: Lamport) -> Position {
        Position(self.start.0 + self.lamports.partition_point(|time| *time < lamport) as u64)
    }

    /// Drops events from the front until the weight is at most `keep`.
    pub fn trim(&mut self, keep: usize) {
        let surplus = self.weight().saturating_sub(keep);
        if surplus == 0 {
            return;
        }
        let mut ends = self.starts.iter().enumerate();
        let count = ends.position(|(count, start)| start + count * limits::EVENT_OVERHEAD_BYTES >= surplus);
        let count = count.unwrap_or(self.starts.len());
        let cut = Position(self.start.0 + count as u64);
        let offset = self.offset(cut);
        self.bytes.drain(..offset);
        self.starts.drain(..count);
        self.lamports.drain(..count);
        for start in &mut self.starts {
            *start -= offset;
        }
        self.start = cut;
    }
}

/// Grows by an eighth instead of doubling, because every room with a subscriber keeps its tail while it is idle.
fn reserve<T>(items: &mut Vec<T>, count: usize) {
    if items.capacity() - items.len() < count {
        items.reserve_exact(count + items.len() / 8);
    }
}
