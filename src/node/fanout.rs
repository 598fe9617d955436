//! Fan-out: a subscriber is a cursor. What happens in a room is encoded once into the room's tail of recent bytes; a subscriber is a
//! position in that stream, and what it gets is a slice of the shared bytes. One that fell behind the tail reads blocks from the
//! log, which all who are at the same place share. So a slow reader costs its cursor, not a queue.
//!
//! What isn't kept any more is a gap: when the reader's answer begins later than a cursor stands, the cursor jumps there, and before the
//! items it is handed a frame of its own that says so.
//!
//! A cursor always stands between two items: when a connection takes only a part of an item, [`Fanout::taken`] gives the rest away to
//! be kept with the connection's own output, at most one item. So a tail may be cut, and private answers sent, at any time.

mod block;
mod cursor;
mod stream;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;

use block::Block;
use cursor::{At, Cursor};
use stream::{Source, Stream};

use crate::doors::Codec;
use crate::limits;
use crate::log::ReadFrom;
use crate::ordered_table::OrderedTable;
use crate::small_list::SmallList;
use crate::talk::Item;
use crate::types::{ConnId, Lamport, Position, RoomId, Seq};

/// A room as it is written for some of its readers: those with the same codec share its encoded items.
pub type Channel = (RoomId, Codec);

/// A slice that was handed out and not yet taken.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Offer {
    conn: ConnId,
    channel: Channel,
    cursor: usize,
    source: Source,
    from: usize,
    to: usize,
}

/// A question that the reader should be asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Wanted {
    /// By which the answer is told.
    pub token: u64,
    /// For whom.
    pub channel: Channel,
    /// Where to begin.
    pub from: ReadFrom,
}

/// All streams and cursors of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Fanout {
    streams: BTreeMap<Channel, Stream>,
    /// The cursors of a connection; the one at the front has the next turn. Most follow one room.
    cursors: OrderedTable<ConnId, SmallList<Cursor>>,
    offer: Option<Offer>,
    /// Bytes of all tails and blocks.
    bytes: usize,
    /// Counts uses of blocks and questions to the reader.
    clock: u64,
    /// Questions that wait until the reader has answered others.
    wanted: VecDeque<Wanted>,
    /// Questions that the reader has.
    reading: BTreeSet<u64>,
    /// Questions that the reader can't answer before the log is mended.
    put_off: BTreeSet<u64>,
    /// Connections for which there may be something; some stand here more than once.
    ready: Vec<ConnId>,
    /// Those in which something new stands: all their subscribers are ready.
    fresh: Vec<Channel>,
    done: BTreeSet<(ConnId, RoomId)>,
    /// Items that connections have taken.
    delivered: u64,
}

impl Fanout {
    /// How many items were sent to readers.
    #[must_use]
    pub fn delivered(&self) -> u64 {
        self.delivered
    }

    /// Whether anybody subscribes to the room, so that its items must be encoded.
    #[must_use]
    pub fn has(&self, room: RoomId) -> bool {
        self.streams.range(all_of(room)).next().is_some()
    }

    /// How many rooms a connection subscribes to beside this one.
    #[must_use]
    pub fn subscriptions_beside(&self, conn: ConnId, room: RoomId) -> usize {
        let cursors = self.cursors.get(&conn).into_iter().flat_map(|cursors| cursors.iter());
        cursors.filter(|cursor| cursor.channel.0 != room).count()
    }

    /// Sends a room's items to a connection: from `from` on, up to `end`. `room` is its name and its last item now. Takes the place of
    /// an earlier subscription of the connection to the room.
    pub fn subscribe(
        &mut self,
        conn: ConnId,
        channel: Channel,
        from: ReadFrom,
        end: Option<Position>,
        (name, last): (Arc<str>, Position),
    ) {
        self.unsubscribe(conn, channel.0);
        let stream = self.streams.entry(channel).or_insert_with(|| Stream {
            name,
            tail: Block::new(last.next()),
            blocks: BTreeMap::new(),
            subscribers: OrderedTable::default(),
            asked: Vec::new(),
            is_fresh: false,
        });
        stream.subscribers.insert(conn, ());
        let at = match from {
            ReadFrom::Position(at) => At::Position(Position(at.0.max(1))),
            ReadFrom::AfterSeq(Seq(0)) => At::Position(Position(1)),
            ReadFrom::AfterSeq(seq) => At::AfterSeq(seq),
            ReadFrom::Since(lamport, time_ms) => At::Since(lamport, time_ms),
        };
        let cursor = Cursor {
            channel,
            at,
            end: end.unwrap_or(Position(u64::MAX)),
            waits: 0,
            gap: None,
            skips: Lamport(0),
            due: None,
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

    /// Who follows which rooms.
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
        self.streams.range(all_of(room)).flat_map(|(_, stream)| stream.subscribers.keys().copied()).collect()
    }

    /// Ends a subscription at once.
    pub fn unsubscribe(&mut self, conn: ConnId, room: RoomId) {
        self.offer = None;
        // The end of this one must not be taken for that of its successor.
        self.done.remove(&(conn, room));
        let Some(cursors) = self.cursors.get_mut(&conn) else { return };
        let ended = cursors.iter().map(|cursor| cursor.channel).find(|channel| channel.0 == room);
        cursors.change(|cursors| cursors.retain(|cursor| cursor.channel.0 != room));
        if cursors.is_empty() {
            self.cursors.remove(&conn);
        }
        // If this one waited for the reader, another may ask now.
        self.ready.push(conn);
        if let Some(channel) = ended {
            self.leave(conn, channel);
        }
    }

    /// The connection is gone.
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
        for asked in &mut stream.asked {
            asked.waiting.remove(&conn);
        }
        if stream.subscribers.is_empty() {
            self.bytes -= stream.weight();
            self.streams.remove(&channel);
        }
    }

    /// Something new stands in a room: it goes into the tails, and the room's subscribers are ready.
    pub fn publish(&mut self, item: &Item<'_>) {
        let most = limits::TAIL_BYTES_MAX.min(limits::BLOCKS_BYTES_MAX / 2 / self.streams.len().max(1));
        for (&channel, stream) in self.streams.range_mut(all_of(item.room)) {
            assert_eq!(stream.tail.next(), item.position, "a room's items come in order");
            let before = stream.tail.weight();
            stream.tail.push(channel.1, &stream.name, item);
            if stream.tail.weight() > most {
                // Half is kept, so that the move of bytes is rare.
                stream.tail.trim(most / 2);
            }
            self.bytes = self.bytes + stream.tail.weight() - before;
            // Once a turn, not once an item.
            if !std::mem::replace(&mut stream.is_fresh, true) {
                self.fresh.push(channel);
            }
        }
        if self.bytes > limits::BLOCKS_BYTES_MAX {
            self.evict(None);
        }
    }

    /// What was read or heard may not be shown any more: everything but what is yet to come is to be read again.
    pub fn trim(&mut self) {
        let rooms: Vec<_> = self.streams.iter().map(|(&(room, _), it)| (room, it.tail.next().previous())).collect();
        self.reset(rooms);
    }

    /// The rooms begin anew behind these last positions, which may be later than where they were. Cursors go on from where they are,
    /// through the reader.
    pub fn reset(&mut self, rooms: impl IntoIterator<Item = (RoomId, Position)>) {
        self.offer = None;
        for (room, last) in rooms {
            for (&channel, stream) in self.streams.range_mut(all_of(room)) {
                self.bytes -= stream.weight();
                stream.tail = Block::new(last.next());
                stream.blocks.clear();
                if !std::mem::replace(&mut stream.is_fresh, true) {
                    self.fresh.push(channel);
                }
            }
        }
    }

    /// What was asked for can't be read now, and is to be asked for again until it can. Those who wait may ask for other rooms meanwhile.
    /// False if nobody waits for it any more.
    pub fn put_off(&mut self, token: u64, channel: Channel) -> bool {
        self.reading.remove(&token);
        if !self.awaits(channel, token) {
            return false;
        }
        let mut asked = self.streams.get(&channel).into_iter().flat_map(|stream| &stream.asked);
        if let Some(asked) = asked.find(|asked| asked.token == token)
            && self.put_off.insert(token)
        {
            self.ready.extend(&asked.waiting);
        }
        true
    }

    /// The reader's answer: consecutive items from `start` on, perhaps none; the room has had so many messages before.
    pub fn answer(&mut self, token: u64, channel: Channel, start: Position, before: Seq, items: &[Item<'_>]) {
        self.reading.remove(&token);
        self.put_off.remove(&token);
        let Some(stream) = self.streams.get_mut(&channel) else {
            return;
        };
        let Some(at) = stream.asked.iter().position(|asked| asked.token == token) else {
            return;
        };
        for conn in stream.asked.swap_remove(at).waiting {
            let mut cursors = self.cursors.get_mut(&conn).into_iter().flat_map(|all| all.iter_mut());
            if let Some(cursor) = cursors.find(|cursor| cursor.waits == token) {
                cursor.waits = 0;
                cursor.found(start, before);
                if let At::Position(at) = cursor.at {
                    cursor.due = items.get((at.0 - start.0) as usize).map(|item| item.lamport);
                }
                if cursor.is_done() {
                    self.done.insert((conn, channel.0));
                }
                self.ready.push(conn);
            }
        }
        if !items.is_empty() {
            let mut block = Block::new(start);
            for item in items {
                block.push(channel.1, &stream.name, item);
            }
            self.clock += 1;
            block.used = self.clock;
            self.bytes += block.weight();
            if let Some(old) = stream.blocks.insert(start, block) {
                self.bytes -= old.weight();
            }
        }
        self.evict(Some((channel, start)));
    }

    /// Drops the blocks that were unused for longest until all fit; the one just read stays, or nobody would get on.
    fn evict(&mut self, kept: Option<(Channel, Position)>) {
        while self.bytes > limits::BLOCKS_BYTES_MAX {
            let oldest = self
                .streams
                .iter()
                .flat_map(|(&channel, it)| it.blocks.values().map(move |block| (block.used, channel, block.start)))
                .filter(|&(_, channel, start)| Some((channel, start)) != kept)
                .min();
            let Some((_, channel, start)) = oldest else {
                return self.trim_tails();
            };
            let block = self.streams.get_mut(&channel).and_then(|stream| stream.blocks.remove(&start));
            self.bytes -= block.map_or(0, |block| block.weight());
        }
    }

    /// Tails of rooms in which nothing happens any more give way too: their items are in the log.
    fn trim_tails(&mut self) {
        let most = limits::BLOCKS_BYTES_MAX / 2 / self.streams.len().max(1);
        for stream in self.streams.values_mut() {
            let before = stream.tail.weight();
            stream.tail.trim(most);
            self.bytes = self.bytes + stream.tail.weight() - before;
        }
    }

    /// Looks for the next whole items for a connection; [`Fanout::offered`] has them. If there are none, the connection will be among
    /// the ready ones when there are.
    pub fn offer(&mut self, conn: ConnId) {
        let is_merged =
            self.cursors.get(&conn).is_some_and(|cursors| cursors.len() > 1 && cursors[0].channel.1.is_merged());
        if is_merged {
            self.offer_merged(conn);
        } else {
            self.offer_in_turn(conn);
        }
        if self.wanted.len() > 2 * self.cursors.len() {
            // Most are of subscriptions that have ended, or begun anew.
            let wanted = std::mem::take(&mut self.wanted);
            self.wanted = wanted.into_iter().filter(|it| self.awaits(it.channel, it.token)).collect();
        }
    }

    /// The rooms of the connection take turns.
    fn offer_in_turn(&mut self, conn: ConnId) {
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
        // One question at a time: what is read for all rooms at once would have made room for other blocks long before it is sent.
        if let Some((index, from)) = missing
            && (cursors.iter()).all(|cursor| cursor.waits == 0 || self.put_off.contains(&cursor.waits))
            && let Some(stream) = self.streams.get_mut(&cursors[index].channel)
        {
            stream.ask(conn, &mut cursors[index], from, &mut self.clock, &mut self.wanted);
            if self.put_off.contains(&cursors[index].waits) {
                // Others asked that before, and there is no answer yet: the next room has its turn.
                self.offer_in_turn(conn);
            }
        }
    }

    /// The connection is sent what was made first in any of its rooms. Where a cursor has to wait for the log, all do.
    fn offer_merged(&mut self, conn: ConnId) {
        self.offer = None;
        while let Some(cursors) = self.cursors.get_mut(&conn) {
            let mut all_due = Vec::new();
            for (index, cursor) in cursors.iter_mut().enumerate() {
                let Some(stream) = self.streams.get_mut(&cursor.channel) else { continue };
                match cursor.waits {
                    0 => match stream.due(cursor) {
                        Ok(Some(due)) => all_due.push((due, index)),
                        Ok(None) if cursor.is_done() => drop(self.done.insert((conn, cursor.channel.0))),
                        Ok(None) => {}
                        Err(from) => return stream.ask(conn, cursor, from, &mut self.clock, &mut self.wanted),
                    },
                    _ => return,
                }
            }
            all_due.sort_unstable();
            let Some(&(_, index)) = all_due.first() else { return };
            let before = all_due.get(1).map_or(Lamport(u64::MAX), |(due, _)| *due);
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
                // Other blocks have taken its place meanwhile.
                Err(from) => return stream.ask(conn, cursor, from, &mut self.clock, &mut self.wanted),
            }
        }
    }

    /// The slice that [`Fanout::offer`] found.
    #[must_use]
    pub fn offered(&self) -> Option<&[u8]> {
        let offer = self.offer.as_ref()?;
        let bytes = match offer.source {
            Source::Gap => &self.cursor(offer)?.gap.as_ref()?.frame,
            _ => &self.block(offer)?.bytes,
        };
        bytes.get(offer.from..offer.to)
    }

    /// Whether there is a question to the reader, or a subscription that has come to its end.
    #[must_use]
    pub fn has_news(&self) -> bool {
        self.may_ask() || !self.done.is_empty()
    }

    fn cursor(&self, offer: &Offer) -> Option<&Cursor> {
        self.cursors.get(&offer.conn)?.get(offer.cursor)
    }

    fn block(&self, offer: &Offer) -> Option<&Block> {
        self.streams.get(&offer.channel)?.block(offer.source)
    }

    /// The connection has taken `n` bytes of the slice that was offered. What is left of the item that was cut into is appended to
    /// `rest`: the connection keeps it and sends it before anything else.
    pub fn taken(&mut self, conn: ConnId, n: usize, rest: &mut Vec<u8>) {
        let Some(offer) = self.offer.take().filter(|offer| offer.conn == conn) else {
            return;
        };
        if offer.source == Source::Gap {
            return self.gap_taken(&offer, n, rest);
        }
        let Some(block) = self.block(&offer) else { return };
        let sent = (offer.from + n).min(offer.to);
        let at = block.first_from(sent);
        let boundary = block.offset(at);
        rest.extend_from_slice(&block.bytes[sent..boundary]);
        let Some(cursors) = self.cursors.get_mut(&conn) else {
            return;
        };
        if let At::Position(before) = cursors[offer.cursor].at {
            self.delivered += at.0 - before.0;
        }
        cursors[offer.cursor].go(at);
        if cursors[offer.cursor].is_done() {
            self.done.insert((conn, offer.channel.0));
        }
        // The other cursors of the connection have their turn before this one's next.
        cursors.rotate_left(offer.cursor + 1);
    }

    /// As [`Fanout::taken`], of what a cursor was told of a gap. It keeps its turn: the items behind the gap come next.
    fn gap_taken(&mut self, offer: &Offer, n: usize, rest: &mut Vec<u8>) {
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

    /// Subscriptions that have come to their end since the last call; they are gone now.
    pub fn drain_done(&mut self) -> BTreeSet<(ConnId, RoomId)> {
        let done = std::mem::take(&mut self.done);
        for &(conn, room) in &done {
            self.unsubscribe(conn, room);
        }
        done
    }

    /// Connections for which there may be something since the last call, ascending, each once.
    pub fn drain_ready(&mut self) -> Vec<ConnId> {
        for channel in self.fresh.drain(..) {
            if let Some(stream) = self.streams.get_mut(&channel) {
                stream.is_fresh = false;
                self.ready.extend(stream.subscribers.keys());
            }
        }
        self.ready.sort_unstable();
        self.ready.dedup();
        std::mem::take(&mut self.ready)
    }

    /// Whether anybody still waits for an answer of the reader. If nobody does, it is forgotten that it was asked.
    fn awaits(&mut self, channel: Channel, token: u64) -> bool {
        let awaits = self.streams.get_mut(&channel).is_some_and(|stream| {
            stream.asked.retain(|asked| asked.token != token || !asked.waiting.is_empty());
            stream.asked.iter().any(|asked| asked.token == token)
        });
        if !awaits {
            self.put_off.remove(&token);
        }
        awaits
    }

    fn may_ask(&self) -> bool {
        !self.wanted.is_empty() && self.reading.len() < limits::READER_QUESTIONS_MAX
    }

    /// The next question to the reader. It has only a few at a time: what other servers and this one need of the log waits behind them, and
    /// what is read for all at once would be given up before it is sent.
    pub fn next_wanted(&mut self) -> Option<Wanted> {
        while self.may_ask() {
            let wanted = self.wanted.pop_front()?;
            if self.awaits(wanted.channel, wanted.token) {
                self.reading.insert(wanted.token);
                return Some(wanted);
            }
        }
        None
    }
}

/// The channels of a room.
fn all_of(room: RoomId) -> RangeInclusive<Channel> {
    (room, Codec::FIRST)..=(room, Codec::LAST)
}

#[cfg(test)]
mod tests;
