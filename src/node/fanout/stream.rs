//! A room's events in one codec: the recent tail, older blocks read from the log, and the pending reads.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use super::FanoutRead;
use super::block::Block;
use super::cursor::{Cursor, CursorPosition};
use crate::limits;
use crate::storage::log::ReadFrom;
use crate::types::{ConnId, Lamport, Position};
use crate::util::ordered_table::OrderedTable;

/// The buffered events and the subscribers of one channel. It exists only while the channel has subscribers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct RoomStream {
    /// The room's name.
    pub name: Arc<str>,
    /// The most recent events.
    pub tail: Block,
    /// Older events read from the log, keyed by their first position.
    pub blocks: BTreeMap<Position, Block>,
    pub subscribers: OrderedTable<ConnId, ()>,
    /// Log reads that have not completed.
    pub pending_reads: Vec<SharedRead>,
    /// Whether events were added since the subscribers were last marked as ready.
    pub has_new_events: bool,
}

/// A pending log read, shared by all cursors that wait at the same position.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct SharedRead {
    pub token: u64,
    pub from: ReadFrom,
    /// The connections whose cursors are waiting for it.
    pub waiting: BTreeSet<ConnId>,
}

impl RoomStream {
    /// Returns the memory charged for the tail and all blocks.
    pub fn weight(&self) -> usize {
        self.tail.weight() + self.blocks.values().map(Block::weight).sum::<usize>()
    }

    /// Returns the buffer that holds the event at `at`, or `None` if the event is not in memory.
    fn source(&self, at: Position) -> Option<SliceSource> {
        if self.tail.contains(at) {
            return Some(SliceSource::Tail);
        }
        let (&start, block) = self.blocks.range(..=at).next_back()?;
        block.contains(at).then_some(SliceSource::Block(start))
    }

    /// Returns the block of a source, or `None` for a gap or an evicted block.
    pub fn block(&self, source: SliceSource) -> Option<&Block> {
        match source {
            SliceSource::Tail => Some(&self.tail),
            SliceSource::Block(start) => self.blocks.get(&start),
            SliceSource::Gap => None,
        }
    }

    /// Advances a cursor past the events up to its `skip_until` time. Stops early at an event that is not in memory.
    fn skip_old_events(&self, cursor: &mut Cursor) {
        while cursor.skip_until > Lamport(0)
            && let CursorPosition::Position(at) = cursor.at
            && let Some(block) = self.source(at).and_then(|source| self.block(source))
        {
            let first = block.first_since(Lamport(cursor.skip_until.0.saturating_add(1)));
            if first > at {
                cursor.seek(first);
            } else {
                cursor.skip_until = Lamport(0);
            }
        }
    }

    /// Returns the Lamport time of the cursor's next event, or `None` if there is no next event yet. `Err(from)` means
    /// that the log must first be read starting at `from`.
    pub fn next_lamport(&self, cursor: &mut Cursor) -> Result<Option<Lamport>, ReadFrom> {
        self.skip_old_events(cursor);
        let CursorPosition::Position(at) = cursor.at else { return Err(cursor.read_from()) };
        if cursor.is_done() || at >= self.tail.next() {
            return Ok(None);
        }
        cursor.next_lamport = cursor.next_lamport.or_else(|| self.block(self.source(at)?)?.lamport_at(at));
        cursor.next_lamport.map(Some).ok_or_else(|| cursor.read_from())
    }

    /// Returns the buffer and byte range to send next for a cursor. `Err(from)` means that the log must first be read
    /// starting at `from`. If `before` is set, only events before that Lamport time are offered, and `None` can also
    /// mean that the cursor skipped events that this codec omits.
    pub fn offer(
        &mut self,
        cursor: &mut Cursor,
        before: Option<Lamport>,
        clock: &mut u64,
    ) -> Result<Option<(SliceSource, usize, usize)>, ReadFrom> {
        if cursor.awaited_read != 0 {
            return Ok(None);
        }
        if let Some(gap) = &cursor.gap {
            return Ok(Some((SliceSource::Gap, 0, gap.frame.len())));
        }
        self.skip_old_events(cursor);
        while let CursorPosition::Position(at) = cursor.at {
            if cursor.is_done() || at >= self.tail.next() {
                return Ok(None);
            }
            let Some(source) = self.source(at) else { break };
            if let SliceSource::Block(start) = source
                && let Some(block) = self.blocks.get_mut(&start)
            {
                *clock += 1;
                block.last_used = *clock;
            }
            let Some(block) = self.block(source) else { break };
            let limit = before.map_or(block.next(), |before| block.first_since(before).max(at.next()));
            let end = limit.min(cursor.end.next());
            let from = block.offset(at);
            let mut to = block.offset(end);
            if from == to {
                // This codec writes nothing for these events.
                cursor.seek(end);
                if before.is_some() {
                    return Ok(None);
                }
                continue;
            }
            if to - from > limits::SEND_BYTES_PER_ITERATION {
                let cut = block.first_from(from + limits::SEND_BYTES_PER_ITERATION).min(end);
                to = block.offset(cut);
            }
            return Ok(Some((source, from, to)));
        }
        Err(cursor.read_from())
    }

    /// Makes a cursor wait for a log read. The read is queued unless an identical read is already pending.
    pub fn request_read(
        &mut self,
        conn: ConnId,
        cursor: &mut Cursor,
        from: ReadFrom,
        clock: &mut u64,
        queue: &mut VecDeque<FanoutRead>,
    ) {
        let pending = self.pending_reads.iter().position(|read| read.from == from);
        let at = pending.unwrap_or_else(|| {
            *clock += 1;
            let (token, channel, waiting) = (*clock, cursor.channel, BTreeSet::new());
            queue.push_back(FanoutRead { token, channel, from });
            self.pending_reads.push(SharedRead { token, from, waiting });
            self.pending_reads.len() - 1
        });
        self.pending_reads[at].waiting.insert(conn);
        cursor.awaited_read = self.pending_reads[at].token;
    }
}

/// The buffer that an offered slice points into.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum SliceSource {
    Tail,
    /// The block that starts at this position.
    Block(Position),
    /// The cursor's own gap frame.
    Gap,
}
