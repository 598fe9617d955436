//! Fan-out of room events to subscribers. Each event is encoded once and appended to the room's *tail*, a buffer of
//! recent events. A subscriber is a cursor into the room's events and receives slices of the shared bytes. A cursor
//! that falls behind the tail reads *blocks* of older events from the log. All cursors at the same position share these
//! blocks, so a slow subscriber needs only a cursor and no queue of its own.
//!
//! Events that retention has removed form a gap. If a log read starts after the cursor's position, the cursor jumps
//! there, and its client receives a gap frame before the events.
//!
//! A cursor always sits between two events. If a connection accepts only part of an event, [`Fanout::consume`] copies
//! the rest of that event to the connection's own output buffer. This allows the server to trim a tail or send other
//! responses at any time.

mod block;
mod cursor;
mod stream;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;

use block::Block;
use cursor::{Cursor, CursorPosition};
use stream::{RoomStream, SliceSource};

use crate::limits;
use crate::model::{EventDetails, RoomEvent};
use crate::protocol::Codec;
use crate::storage::log::ReadFrom;
use crate::types::{ConnId, Lamport, Position, RoomId, Seq};
use crate::util::ordered_table::OrderedTable;
use crate::util::small_list::SmallList;

released_paths!(node::fanout);

/// A room in one encoding. Subscribers with the same codec share its encoded events.
pub type Channel = (RoomId, Codec);

/// A slice that was offered to a connection and is not consumed yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Offer {
    conn: ConnId,
    channel: Channel,
    cursor: usize,
    source: SliceSource,
    from: usize,
    to: usize,
}

/// A read that should be sent to the log reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FanoutRead {
    /// Identifies the response.
    pub token: u64,
    /// The channel to read events for.
    pub channel: Channel,
    /// Where to start.
    pub from: ReadFrom,
}

/// All streams and cursors of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Fanout {
    streams: BTreeMap<Channel, RoomStream>,
    /// The cursors of each connection, in round-robin order. Most connections have only one.
    cursors: OrderedTable<ConnId, SmallList<Cursor>>,
    offer: Option<Offer>,
    /// The total size of all tails and blocks.
    bytes: usize,
    /// A logical clock that provides read tokens and the `last_used` values of blocks.
    clock: u64,
    /// Reads that are queued until the log reader has capacity.
    queued_reads: VecDeque<FanoutRead>,
    /// Tokens of the reads in flight.
    reads_in_flight: BTreeSet<u64>,
    /// Tokens of the reads that cannot complete until the log is repaired.
    blocked_reads: BTreeSet<u64>,
    /// Connections that may have something to send. May contain duplicates.
    ready: Vec<ConnId>,
    /// Channels with new events. All their subscribers are ready.
    updated: Vec<Channel>,
    done: BTreeSet<(ConnId, RoomId)>,
    /// The number of events that connections have consumed.
    delivered: u64,
}

impl Fanout {
    /// Returns the number of events sent to subscribers.
    #[must_use]
    pub fn delivered(&self) -> u64 {
        self.delivered
    }

    /// Returns whether the room has subscribers, so that its events must be encoded.
    #[must_use]
    pub fn has_subscribers(&self, room: RoomId) -> bool {
        self.streams.range(channels_of(room)).next().is_some()
    }

    /// Returns the number of other rooms that a connection subscribes to.
    #[must_use]
    pub fn subscriptions_except(&self, conn: ConnId, room: RoomId) -> usize {
        let cursors = self.cursors.get(&conn).into_iter().flat_map(|cursors| cursors.iter());
        cursors.filter(|cursor| cursor.channel.0 != room).count()
    }

    /// Subscribes a connection to a room's events from `from` up to `end`, replacing any earlier subscription to that
    /// room. `name` is the room's name, and `last` is the position of its latest event.
    pub fn subscribe(
        &mut self,
        conn: ConnId,
        channel: Channel,
        from: ReadFrom,
        end: Option<Position>,
        (name, last): (Arc<str>, Position),
    ) {
        self.unsubscribe(conn, channel.0);
        let stream = self.streams.entry(channel).or_insert_with(|| RoomStream {
            name,
            tail: Block::new(last.next()),
            blocks: BTreeMap::new(),
            subscribers: OrderedTable::default(),
            pending_reads: Vec::new(),
            has_new_events: false,
        });
        stream.subscribers.insert(conn, ());
        let at = match from {
            ReadFrom::Position(at) => CursorPosition::Position(Position(at.0.max(1))),
            ReadFrom::AfterSeq(Seq(0)) => CursorPosition::Position(Position(1)),
            ReadFrom::AfterSeq(seq) => CursorPosition::AfterSeq(seq),
            ReadFrom::Since(_, time_ms) => CursorPosition::Since(time_ms),
        };
        let cursor = Cursor {
            channel,
            at,
            end: end.unwrap_or(Position(u64::MAX)),
            awaited_read: 0,
            gap: None,
            skip_until: if let ReadFrom::Since(lamport, _) = from { lamport } else { Lamport(0) },
            next_lamport: None,
        };
        if cursor.is_done() {
            self.done.insert((conn, channel.0));
        }
        match self.cursors.get_mut(&conn) {
            Some(cursors) => cursors.push(cursor),
            None => drop(self.cursors.insert(conn, SmallList::One(cursor))),
        }
        self.ready.push(conn);
    }

    /// Returns all subscriptions.
    pub fn subscriptions(&self) -> Vec<(ConnId, RoomId)> {
        let all = self.cursors.iter();
        all.flat_map(|(conn, cursors)| cursors.iter().map(|cursor| (*conn, cursor.channel.0))).collect()
    }

    /// Returns the rooms that a connection subscribes to.
    pub(super) fn rooms_of(&self, conn: ConnId) -> Vec<RoomId> {
        self.cursors.get(&conn).into_iter().flat_map(|cursors| cursors.iter()).map(|cursor| cursor.channel.0).collect()
    }

    /// Returns the connections that subscribe to a room.
    pub(super) fn subscribers(&self, room: RoomId) -> Vec<ConnId> {
        self.streams.range(channels_of(room)).flat_map(|(_, stream)| stream.subscribers.keys().copied()).collect()
    }

    /// Ends a subscription immediately.
    pub fn unsubscribe(&mut self, conn: ConnId, room: RoomId) {
        self.offer = None;
        // The end of this subscription must not be mistaken for the end of its replacement.
        self.done.remove(&(conn, room));
        let Some(cursors) = self.cursors.get_mut(&conn) else { return };
        let ended = cursors.iter().map(|cursor| cursor.channel).find(|channel| channel.0 == room);
        cursors.change(|cursors| cursors.retain(|cursor| cursor.channel.0 != room));
        if cursors.is_empty() {
            self.cursors.remove(&conn);
        }
        // If this cursor was waiting for a read, another cursor of the connection can start one now.
        self.ready.push(conn);
        if let Some(channel) = ended {
            self.leave(conn, channel);
        }
    }

    /// Removes all subscriptions of a connection.
    pub fn forget(&mut self, conn: ConnId) {
        self.offer = None;
        self.ready.retain(|ready| *ready != conn);
        for cursor in self.cursors.remove(&conn).unwrap_or_default().iter() {
            self.leave(conn, cursor.channel);
        }
    }

    fn leave(&mut self, conn: ConnId, channel: Channel) {
        let Some(stream) = self.streams.get_mut(&channel) else {
            return;
        };
        stream.subscribers.remove(&conn);
        for pending in &mut stream.pending_reads {
            pending.waiting.remove(&conn);
        }
        if stream.subscribers.is_empty() {
            self.bytes -= stream.weight();
            self.streams.remove(&channel);
        }
    }

    /// Appends a new event to the room's tails, and marks its subscribers as ready.
    pub fn publish(&mut self, event: &RoomEvent<'_>) {
        self.publish_presented(event, EventDetails::default());
    }

    pub(super) fn publish_presented(&mut self, event: &RoomEvent<'_>, details: EventDetails<'_>) {
        let max_bytes = limits::TAIL_BYTES_MAX.min(limits::BLOCKS_BYTES_MAX / 2 / self.streams.len().max(1));
        for (&channel, stream) in self.streams.range_mut(channels_of(event.room)) {
            assert_eq!(stream.tail.next(), event.position, "room events must be published in order");
            let before = stream.tail.weight();
            stream.tail.push(channel.1, &stream.name, event, details);
            if stream.tail.weight() > max_bytes {
                // Trim to half, so that bytes are rarely moved.
                stream.tail.trim(max_bytes / 2);
            }
            self.bytes = self.bytes + stream.tail.weight() - before;
            // Queue the channel once per iteration rather than once per event.
            if !std::mem::replace(&mut stream.has_new_events, true) {
                self.updated.push(channel);
            }
        }
        if self.bytes > limits::BLOCKS_BYTES_MAX {
            self.evict(None);
        }
    }

    /// Drops all cached events, because retention may have removed some of them. Cursors read them from the log again.
    pub fn trim(&mut self) {
        let rooms: Vec<_> = self.streams.iter().map(|(&(room, _), it)| (room, it.tail.next().previous())).collect();
        self.reset(rooms);
    }

    /// Drops the cached events of the given rooms. Each room's new tail starts after the given position, which may be
    /// beyond the end of the old tail. Cursors keep their positions and read any missing events from the log.
    pub fn reset(&mut self, rooms: impl IntoIterator<Item = (RoomId, Position)>) {
        self.offer = None;
        for (room, last) in rooms {
            for (&channel, stream) in self.streams.range_mut(channels_of(room)) {
                self.bytes -= stream.weight();
                stream.tail = Block::new(last.next());
                stream.blocks.clear();
                if !std::mem::replace(&mut stream.has_new_events, true) {
                    self.updated.push(channel);
                }
            }
        }
    }

    /// Marks a failed read as blocked. The caller retries the read until it succeeds, and waiting connections may read
    /// other rooms in the meantime. Returns false if no cursor is waiting for the read anymore.
    pub fn mark_blocked(&mut self, token: u64, channel: Channel) -> bool {
        self.reads_in_flight.remove(&token);
        if !self.is_awaited(channel, token) {
            return false;
        }
        let mut pending = self.streams.get(&channel).into_iter().flat_map(|stream| &stream.pending_reads);
        if let Some(pending) = pending.find(|pending| pending.token == token)
            && self.blocked_reads.insert(token)
        {
            self.ready.extend(&pending.waiting);
        }
        true
    }

    /// Handles the result of a read: zero or more consecutive events, beginning at `start`. `before` is the number of
    /// messages in the room that precede `start`.
    pub fn complete_read(
        &mut self,
        token: u64,
        channel: Channel,
        start: Position,
        before: Seq,
        events: &[RoomEvent<'_>],
    ) {
        self.complete_presented_read(token, channel, (start, before), events, &[]);
    }

    /// Like [`Self::complete_read`], with the details of each event at the same index.
    pub(super) fn complete_presented_read(
        &mut self,
        token: u64,
        channel: Channel,
        (start, before): (Position, Seq),
        events: &[RoomEvent<'_>],
        details: &[EventDetails<'_>],
    ) {
        self.reads_in_flight.remove(&token);
        self.blocked_reads.remove(&token);
        let Some(stream) = self.streams.get_mut(&channel) else {
            return;
        };
        let Some(at) = stream.pending_reads.iter().position(|pending| pending.token == token) else {
            return;
        };
        for conn in stream.pending_reads.swap_remove(at).waiting {
            let mut cursors = self.cursors.get_mut(&conn).into_iter().flat_map(|all| all.iter_mut());
            if let Some(cursor) = cursors.find(|cursor| cursor.awaited_read == token) {
                cursor.awaited_read = 0;
                cursor.resolve(start, before);
                if let CursorPosition::Position(at) = cursor.at {
                    cursor.next_lamport = events.get((at.0 - start.0) as usize).map(|event| event.lamport);
                }
                if cursor.is_done() {
                    self.done.insert((conn, channel.0));
                }
                self.ready.push(conn);
            }
        }
        if !events.is_empty() {
            let mut block = Block::new(start);
            for (at, event) in events.iter().enumerate() {
                block.push(channel.1, &stream.name, event, details.get(at).copied().unwrap_or_default());
            }
            self.clock += 1;
            block.last_used = self.clock;
            self.bytes += block.weight();
            if let Some(old) = stream.blocks.insert(start, block) {
                self.bytes -= old.weight();
            }
        }
        self.evict(Some((channel, start)));
    }

    /// Evicts the least recently used blocks until the total size is within the limit. `protected` is the block that
    /// was just read. It is never evicted, which guarantees progress.
    fn evict(&mut self, protected: Option<(Channel, Position)>) {
        while self.bytes > limits::BLOCKS_BYTES_MAX {
            let oldest = self
                .streams
                .iter()
                .flat_map(|(&channel, it)| it.blocks.values().map(move |block| (block.last_used, channel, block.start)))
                .filter(|&(_, channel, start)| Some((channel, start)) != protected)
                .min();
            let Some((_, channel, start)) = oldest else {
                return self.trim_tails();
            };
            let block = self.streams.get_mut(&channel).and_then(|stream| stream.blocks.remove(&start));
            self.bytes -= block.map_or(0, |block| block.weight());
        }
    }

    /// Trims all tails, including those of inactive rooms. The dropped events can still be read from the log.
    fn trim_tails(&mut self) {
        let max_bytes = limits::BLOCKS_BYTES_MAX / 2 / self.streams.len().max(1);
        for stream in self.streams.values_mut() {
            let before = stream.tail.weight();
            stream.tail.trim(max_bytes);
            self.bytes = self.bytes + stream.tail.weight() - before;
        }
    }

    /// Finds the next complete events to send on a connection. Call [`Fanout::offered`] to get them. If there are none,
    /// the connection is reported as ready as soon as events become available.
    pub fn offer(&mut self, conn: ConnId) {
        let is_merged =
            self.cursors.get(&conn).is_some_and(|cursors| cursors.len() > 1 && cursors[0].channel.1.is_merged());
        if is_merged {
            self.offer_merged(conn);
        } else {
            self.offer_round_robin(conn);
        }
        if self.queued_reads.len() > 2 * self.cursors.len() {
            // Prune the queue. Most of these reads belong to subscriptions that have ended or been replaced.
            let queued = std::mem::take(&mut self.queued_reads);
            self.queued_reads = queued.into_iter().filter(|it| self.is_awaited(it.channel, it.token)).collect();
        }
    }

    /// Serves the connection's rooms round-robin.
    fn offer_round_robin(&mut self, conn: ConnId) {
        let cursors = self.cursors.get_mut(&conn).map(|cursors| &mut **cursors);
        let cursors = cursors.unwrap_or_default();
        let mut missing = None;
        self.offer = cursors.iter_mut().enumerate().find_map(|(index, cursor)| {
            let channel = cursor.channel;
            let found = self.streams.get_mut(&channel)?.offer(cursor, None, &mut self.clock);
            if cursor.is_done() {
                self.done.insert((conn, channel.0));
            }
            let (source, from, to) = found.unwrap_or_else(|from| {
                missing.get_or_insert((index, from));
                None
            })?;
            Some(Offer { conn, channel, cursor: index, source, from, to })
        });
        // Read one room at a time. If all rooms were read at once, the blocks would be evicted long before they could
        // be sent.
        if let Some((index, from)) = missing
            && (cursors.iter())
                .all(|cursor| cursor.awaited_read == 0 || self.blocked_reads.contains(&cursor.awaited_read))
            && let Some(stream) = self.streams.get_mut(&cursors[index].channel)
        {
            stream.request_read(conn, &mut cursors[index], from, &mut self.clock, &mut self.queued_reads);
            if self.blocked_reads.contains(&cursors[index].awaited_read) {
                // Another connection started the same read and it is blocked, so try the next room.
                self.offer_round_robin(conn);
            }
        }
    }

    /// Serves the connection's rooms merged in Lamport order. If one cursor has to wait for the log, all of them wait.
    fn offer_merged(&mut self, conn: ConnId) {
        self.offer = None;
        while let Some(cursors) = self.cursors.get_mut(&conn) {
            let mut next_times = Vec::new();
            for (index, cursor) in cursors.iter_mut().enumerate() {
                let Some(stream) = self.streams.get_mut(&cursor.channel) else { continue };
                match cursor.awaited_read {
                    0 => match stream.next_lamport(cursor) {
                        Ok(Some(due)) => next_times.push((due, index)),
                        Ok(None) if cursor.is_done() => drop(self.done.insert((conn, cursor.channel.0))),
                        Ok(None) => {}
                        Err(from) => {
                            return stream.request_read(conn, cursor, from, &mut self.clock, &mut self.queued_reads);
                        }
                    },
                    _ => return,
                }
            }
            next_times.sort_unstable();
            let Some(&(_, index)) = next_times.first() else { return };
            let before = next_times.get(1).map_or(Lamport(u64::MAX), |(due, _)| *due);
            let cursor = &mut cursors[index];
            let channel = cursor.channel;
            let Some(stream) = self.streams.get_mut(&channel) else { return };
            match stream.offer(cursor, Some(before), &mut self.clock) {
                Ok(Some((source, from, to))) => {
                    self.offer = Some(Offer { conn, channel, cursor: index, source, from, to });
                    return;
                }
                Ok(None) if cursor.is_done() => drop(self.done.insert((conn, channel.0))),
                Ok(None) => {}
                // The block was evicted in the meantime.
                Err(from) => return stream.request_read(conn, cursor, from, &mut self.clock, &mut self.queued_reads),
            }
        }
    }

    /// Returns the slice that [`Fanout::offer`] found.
    #[must_use]
    pub fn offered(&self) -> Option<&[u8]> {
        self.offered_with_room().map(|(bytes, _)| bytes)
    }

    /// Like [`Fanout::offered`], but also returns the room's id and the name that its events were encoded with.
    pub(super) fn offered_with_room(&self) -> Option<(&[u8], (RoomId, &str))> {
        let offer = self.offer.as_ref()?;
        let stream = self.streams.get(&offer.channel)?;
        let bytes = match offer.source {
            SliceSource::Gap => &self.cursor(offer)?.gap.as_ref()?.frame,
            source => &stream.block(source)?.bytes,
        };
        Some((bytes.get(offer.from..offer.to)?, (offer.channel.0, &stream.name)))
    }

    /// Returns whether a read can be started or a subscription has ended.
    #[must_use]
    pub fn has_work(&self) -> bool {
        self.can_start_read() || !self.done.is_empty()
    }

    fn cursor(&self, offer: &Offer) -> Option<&Cursor> {
        self.cursors.get(&offer.conn)?.get(offer.cursor)
    }

    fn block(&self, offer: &Offer) -> Option<&Block> {
        self.streams.get(&offer.channel)?.block(offer.source)
    }

    /// Records that the connection consumed `n` bytes of the offered slice. The remainder of a partly consumed event is
    /// appended to `rest`, which the connection must send before anything else.
    pub fn consume(&mut self, conn: ConnId, n: usize, rest: &mut Vec<u8>) {
        let Some(offer) = self.offer.take().filter(|offer| offer.conn == conn) else {
            return;
        };
        if offer.source == SliceSource::Gap {
            return self.consume_gap(&offer, n, rest);
        }
        let Some(block) = self.block(&offer) else { return };
        let sent = (offer.from + n).min(offer.to);
        let at = block.first_from(sent);
        let boundary = block.offset(at);
        rest.extend_from_slice(&block.bytes[sent..boundary]);
        let Some(cursors) = self.cursors.get_mut(&conn) else {
            return;
        };
        if let CursorPosition::Position(before) = cursors[offer.cursor].at {
            self.delivered += at.0 - before.0;
        }
        cursors[offer.cursor].seek(at);
        if cursors[offer.cursor].is_done() {
            self.done.insert((conn, offer.channel.0));
        }
        // Serve the connection's other cursors before this one again.
        cursors.rotate_left(offer.cursor + 1);
    }

    /// Like [`Fanout::consume`], but for a gap frame. The cursors are not rotated, so the events after the gap are sent
    /// next.
    fn consume_gap(&mut self, offer: &Offer, n: usize, rest: &mut Vec<u8>) {
        let cursor = self.cursors.get_mut(&offer.conn).and_then(|cursors| cursors.get_mut(offer.cursor));
        if let Some(cursor) = cursor.filter(|_| n > 0)
            && let Some(gap) = cursor.gap.take()
        {
            rest.extend_from_slice(gap.frame.get(n..).unwrap_or_default());
            if cursor.is_done() {
                self.done.insert((offer.conn, offer.channel.0));
            }
        }
    }

    /// Removes and returns the subscriptions that have ended since the last call.
    pub fn drain_done(&mut self) -> BTreeSet<(ConnId, RoomId)> {
        let done = std::mem::take(&mut self.done);
        for &(conn, room) in &done {
            self.unsubscribe(conn, room);
        }
        done
    }

    /// Returns the connections that may have something new to send, sorted and deduplicated.
    pub fn drain_ready(&mut self) -> Vec<ConnId> {
        for channel in self.updated.drain(..) {
            if let Some(stream) = self.streams.get_mut(&channel) {
                stream.has_new_events = false;
                self.ready.extend(stream.subscribers.keys());
            }
        }
        self.ready.sort_unstable();
        self.ready.dedup();
        std::mem::take(&mut self.ready)
    }

    /// Returns whether any cursor is still waiting for a read. If not, the read is dropped.
    fn is_awaited(&mut self, channel: Channel, token: u64) -> bool {
        let awaits = self.streams.get_mut(&channel).is_some_and(|stream| {
            stream.pending_reads.retain(|pending| pending.token != token || !pending.waiting.is_empty());
            stream.pending_reads.iter().any(|pending| pending.token == token)
        });
        if !awaits {
            self.blocked_reads.remove(&token);
        }
        awaits
    }

    fn can_start_read(&self) -> bool {
        !self.queued_reads.is_empty() && self.reads_in_flight.len() < limits::READER_QUERIES_MAX
    }

    /// Returns the next read to start. Only a few reads are in flight at a time, for two reasons. Reads for replication
    /// and apply have to queue behind them, and blocks read for all subscribers at once would be evicted before they
    /// could be sent.
    pub fn next_read(&mut self) -> Option<FanoutRead> {
        while self.can_start_read() {
            let read = self.queued_reads.pop_front()?;
            if self.is_awaited(read.channel, read.token) {
                self.reads_in_flight.insert(read.token);
                return Some(read);
            }
        }
        None
    }
}

/// Returns the range of all channels of a room.
fn channels_of(room: RoomId) -> RangeInclusive<Channel> {
    (room, Codec::FIRST)..=(room, Codec::LAST)
}

#[cfg(test)]
mod tests;
