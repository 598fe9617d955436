//! Tracks how many messages of each room have expired, so that they do not count as unread. Only the log's index knows
//! that, so the numbers are read again after each trim.

use std::collections::BTreeMap;

use crate::chat::State;
use crate::limits;
use crate::storage::log::{LinkQuery, LinkResult};
use crate::types::{LogIndex, RoomId, Seq, Tick};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct ExpiredMessages {
    last: BTreeMap<RoomId, Seq>,
    /// The trim point that all numbers reflect.
    trimmed: LogIndex,
    /// For a pass over the rooms, the trim point at its start and the last room that it has read.
    pass: Option<(LogIndex, RoomId)>,
    is_reading: bool,
    retry_at: Tick,
}

impl ExpiredMessages {
    /// Returns the last expired message of a room, or 0.
    pub fn last(&self, room: RoomId) -> Seq {
        self.last.get(&room).copied().unwrap_or_default()
    }

    #[cfg(feature = "internals")]
    pub fn trimmed(&self) -> LogIndex {
        self.trimmed
    }

    /// Returns the read that is due. Call it only after the log reader has been told about the latest trim.
    pub fn next_read(&mut self, now: Tick, state: &State) -> Option<LinkQuery> {
        while !self.is_reading && self.trimmed < state.trimmed() && self.retry_at <= now {
            let (trimmed, after) = *self.pass.get_or_insert((state.trimmed(), RoomId(0)));
            let rooms = state.rooms().after(after).filter(|room| room.seq > self.last(room.id));
            let rooms = Vec::from_iter(rooms.map(|room| room.id).take(limits::EXPIRED_ROOMS_PER_READ));
            if !rooms.is_empty() {
                self.is_reading = true;
                return Some(LinkQuery::Expired { rooms });
            }
            self.last.retain(|room, _| state.room(*room).is_some());
            (self.trimmed, self.pass) = (trimmed, None);
        }
        None
    }

    /// Returns the rooms in which further messages have expired.
    pub fn on_read(&mut self, now: Tick, result: LinkResult) -> Vec<RoomId> {
        self.is_reading = false;
        match (result, &mut self.pass) {
            (LinkResult::Expired(rooms), Some((_, after))) => {
                *after = rooms.last().map_or(*after, |(room, _)| *room);
                let changed =
                    rooms.into_iter().filter(|(room, seq)| self.last.insert(*room, *seq).unwrap_or_default() < *seq);
                changed.map(|(room, _)| room).collect()
            }
            _ => {
                self.retry_at = now.after(limits::EXPIRED_ROOMS_RETRY_INTERVAL);
                Vec::new()
            }
        }
    }
}
