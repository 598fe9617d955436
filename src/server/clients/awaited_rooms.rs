//! Tracks which HTTP subscribers wait for which room names, so that a new room wakes only its own subscribers.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::chat::{State, admission};
use crate::types::{ConnId, RoomId};

/// Pairs of a connection and a case-folded room name, indexed both ways. A connection has at most
/// `limits::HTTP_ROOMS_MAX` of them.
#[derive(Debug, Default)]
pub(super) struct AwaitedRooms {
    by_name: BTreeSet<(Arc<str>, ConnId)>,
    by_connection: BTreeSet<(ConnId, Arc<str>)>,
    /// Rooms up to this id have been checked.
    checked: RoomId,
}

impl AwaitedRooms {
    pub fn insert(&mut self, conn: ConnId, name: &str) {
        let Ok(name) = admission::fold_room(name) else { return };
        self.by_name.insert((Arc::clone(&name.folded), conn));
        self.by_connection.insert((conn, name.folded));
    }

    pub fn forget(&mut self, conn: ConnId) {
        if self.by_connection.is_empty() {
            return;
        }
        let own = (conn, Arc::default())..(ConnId(conn.0 + 1), Arc::default());
        for (_, name) in self.by_connection.extract_if(own, |_| true) {
            self.by_name.remove(&(name, conn));
        }
    }

    /// Removes and returns the connections that wait for a room that was created since the last call.
    pub fn take_woken(&mut self, state: &State) -> Vec<ConnId> {
        let checked = std::mem::replace(&mut self.checked, RoomId(state.env().id_at(state.applied())));
        let mut woken = Vec::new();
        if self.by_name.is_empty() {
            return woken;
        }
        for name in state.rooms_after(checked).map(|room| &room.name.folded) {
            let waiting = (Arc::clone(name), ConnId(0))..=(Arc::clone(name), ConnId(u64::MAX));
            for (name, conn) in self.by_name.extract_if(waiting, |_| true) {
                self.by_connection.remove(&(conn, name));
                woken.push(conn);
            }
        }
        woken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_closed_connection_leaves_nothing_behind() {
        let mut awaited = AwaitedRooms::default();
        for (conn, name) in [(1, "Ops"), (1, "ops"), (1, "dev"), (2, "OPS"), (2, "not a name")] {
            awaited.insert(ConnId(conn), name);
        }
        awaited.forget(ConnId(1));
        assert_eq!(Vec::from_iter(awaited.by_name), [("ops".into(), ConnId(2))]);
        assert_eq!(Vec::from_iter(awaited.by_connection), [(ConnId(2), "ops".into())]);
    }
}
