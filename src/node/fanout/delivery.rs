//! Delivery to connections that may have to rewrite the shared bytes, and therefore need to know their room.

use crate::node::Node;
use crate::types::{ConnId, RoomId};

impl Node {
    /// Like [`Node::next_delivery`], but also returns the room's id and the name that its events were encoded with.
    pub(crate) fn next_room_delivery(&mut self, conn: ConnId) -> Option<(&[u8], (RoomId, &str))> {
        self.fanout.offer(conn);
        // This may have queued a log read.
        self.dirty |= self.fanout.has_work();
        self.fanout.offered_with_room()
    }
}
