//! A room's events in one codec: the recent tail, older blocks read from the log, and the pending reads.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use super::Wanted;
use super::block::Block;
use super::cursor::{At, Cursor};
use crate::limits;
use crate::log::ReadFrom;
use crate::ordered_table::OrderedTable;
use crate::types::{ConnId, Lamport, Position};

/// A channel that has subscribers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Stream {
    /// The room's name.
    pub name: Arc<str>,
    /// The most recent events.
    pub tail: Block,
    /// Older events read from the log, keyed by their first position.
    pub blocks: BTreeMap<Position, Block>,
    pub subscribers: OrderedTable<ConnId, ()>,
    /// Log reads that have not completed.
    pub asked: Vec<Asked>,
    /// Whether it has new events since its subscribers were last marked as ready.
    pub is_fresh: bool,
}

/// A pending log read, shared by all cursors that wait at the same position.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Asked {
    pub token: u64,
    pub from: ReadFrom,
    /// The connections whose cursors are waiting for it.
    pub waiting: BTreeSet<ConnId>,
}

impl Stream {
    /// Returns the memory charged for the tail and all blocks.
    pub fn weight(&self) -> usize {
        self.tail.weight() + self.blocks.values().map(Block::weight).sum::<usize>()
    }

    /// Returns where the event at a position is in memory, if it is.
    fn source(&self, at: Position) -> Option<Source> {
        if self.tail.holds(at) {
            return Some(Source::Tail);
        }
        let (&start, block) = self.blocks.range(..=at).next_back()?;
        block.holds(at).then_some(Source::Block(start))
    }

    /// Returns the block of a source, or `None` for a gap or an evicted block.
    pub fn block(&self, source: Source) -> Option<&Block> {
        match source {
            Source::Tail => Some(&self.tail),
            Source::Block(start) => self.blocks.get(&start),
            Source::Gap => None,
        }
    }

    /// Advances a cursor past the events that it must skip, as far as they are in memory.
    fn pass(&self, cursor: &mut Cursor) {
        while cursor.skips > Lamport(0)
            && let At::Position(at) = cursor.at
            && let Some(block) = self.source(at).and_then(|source| self.block(source))
        {
            let first = block.first_since(Lamport(cursor.skips.0.saturating_add(1)));
            if first > at {
                cursor.go(first);
            } else {
                cursor.skips = Lamport(0);
            }
        }
    }

    /// Returns the Lamport time of the cursor's next event, or `None` if there is none now. An error means that the log
    /// must be read from there.
    pub fn due(&self, cursor: &mut Cursor) -> Result<Option<Lamport>, ReadFrom> {
        self.pass(cursor);
        let At::Position(at) = cursor.at else { return Err(cursor.wanted()) };
        if cursor.is_done() || at >= self.tail.next() {
            return Ok(None);
        }
        cursor.due = cursor.due.or_else(|| self.block(self.source(at)?)?.made(at));
        cursor.due.map(Some).ok_or_else(|| cursor.wanted())
    }

    /// Returns the source and byte range to send next for a cursor. An error means that the log must be read from
    /// there. With `before`, only earlier events are offered, and `None` can also mean that the cursor has advanced.
    pub fn offer(
        &mut self,
        cursor: &mut Cursor,
        before: Option<Lamport>,
        clock: &mut u64,
    ) -> Result<Option<(Source, usize, usize)>, ReadFrom> {
        if cursor.waits != 0 {
            return Ok(None);
        }
        if let Some(gap) = &cursor.gap {
            return Ok(Some((Source::Gap, 0, gap.frame.len())));
        }
        self.pass(cursor);
        while let At::Position(at) = cursor.at {
            if cursor.is_done() || at >= self.tail.next() {
                return Ok(None);
            }
            let Some(source) = self.source(at) else { break };
            if let Source::Block(start) = source
                && let Some(block) = self.blocks.get_mut(&start)
            {
                *clock += 1;
                block.used = *clock;
            }
            let Some(block) = self.block(source) else { break };
            let most = before.map_or(block.next(), |before| block.first_since(before).max(at.next()));
            let end = most.min(cursor.end.next());
            let from = block.offset(at);
            let mut to = block.offset(end);
            if from == to {
                // This codec writes nothing for these events.
                cursor.go(end);
                if before.is_some() {
                    return Ok(None);
                }
                continue;
            }
            if to - from > limits::SEND_BYTES_PER_TURN {
                let cut = block.first_from(from + limits::SEND_BYTES_PER_TURN).min(end);
                to = block.offset(cut);
            }
            return Ok(Some((source, from, to)));
        }
        Err(cursor.wanted())
    }

    /// Makes a cursor wait for a log read, which is queued unless the same one is already pending.
    pub fn ask(
        &mut self,
        conn: ConnId,
        cursor: &mut Cursor,
        from: ReadFrom,
        clock: &mut u64,
        wanted: &mut VecDeque<Wanted>,
    ) {
        let pending = self.asked.iter().position(|asked| asked.from == from);
        let at = pending.unwrap_or_else(|| {
            *clock += 1;
            let (token, channel, waiting) = (*clock, cursor.channel, BTreeSet::new());
            wanted.push_back(Wanted { token, channel, from });
            self.asked.push(Asked { token, from, waiting });
            self.asked.len() - 1
        });
        self.asked[at].waiting.insert(conn);
        cursor.waits = self.asked[at].token;
    }
}

/// The buffer that an offered slice points into.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Source {
    Tail,
    /// The block that starts at this position.
    Block(Position),
    /// The cursor's own gap frame.
    Gap,
}
