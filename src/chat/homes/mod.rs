//! The replicated tables of room homes: the home of each room, the homes that may order now, and the transactions.
//!
//! A home orders its rooms while it has a *lease*. The leader grants and revokes it with one entry for all of them. A
//! lease does not expire with time: an operation is checked against it when it is applied.

mod commands;
pub(crate) mod routing;
mod snapshot;
mod transactions;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::chat::rooms::Room;
use crate::limits;
use crate::model::{Operation, Privacy, RoomChange, RoomOrdering, RoomUse};
use crate::types::{LogIndex, RoomId, ServerId};

pub use commands::{Incarnation, LeaderHomeCommand, Proposal, Requester, RoomAction, ServerHomeCommand};
pub(crate) use transactions::{Outcomes, Transaction, Transactions};

/// What decides the [`Route`] of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Target {
    /// The operation creates a room, concerns presence, or adds nothing to a room's history.
    Cluster,
    /// It adds to the history of this room.
    Room(RoomId),
    /// It deletes this room.
    Deletion(RoomId),
}

impl Target {
    pub fn of(operation: &Operation<'_>) -> Target {
        match (operation, operation.room_use()) {
            (Operation::Change { room, change: RoomChange::Deleted }, _) => Target::Deletion(*room),
            (_, RoomUse::History(room)) => Target::Room(room),
            (_, RoomUse::Reference(_) | RoomUse::None) => Target::Cluster,
        }
    }
}

/// How an operation must reach the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Route {
    #[default]
    Leader,
    Home(ServerId),
    /// As the commit record of a transaction on this room.
    Transaction(RoomId),
}

/// The order of fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Lease {
    pub epoch: LogIndex,
    /// The process whose numbers count. After a restart, a server numbers from the start again.
    pub incarnation: Incarnation,
    /// The lowest number that the home's next command may have.
    next: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Homes {
    ordering: RoomOrdering,
    of_room: BTreeMap<RoomId, ServerId>,
    /// The number of public rooms in `of_room` per server. Never 0.
    public_rooms: BTreeMap<ServerId, u64>,
    leases: BTreeMap<ServerId, Lease>,
    /// The number of commands left in the current batch, and its route, which is `None` if the batch is stale. Both have
    /// their defaults between entries.
    batch: (u8, Option<Route>),
    transactions: Transactions,
}

impl Homes {
    pub fn ordering(&self) -> RoomOrdering {
        self.ordering
    }

    pub fn is_on(&self) -> bool {
        self.ordering == RoomOrdering::Home
    }

    pub fn home(&self, room: RoomId) -> Option<ServerId> {
        self.of_room.get(&room).copied()
    }

    /// Returns the room's home if it orders the room now.
    pub fn active_home(&self, room: RoomId) -> Option<ServerId> {
        self.home(room).filter(|home| self.leases.contains_key(home))
    }

    pub fn public_rooms(&self, server: ServerId) -> u64 {
        self.public_rooms.get(&server).copied().unwrap_or(0)
    }

    pub fn lease(&self, server: ServerId) -> Option<Lease> {
        self.leases.get(&server).copied()
    }

    pub fn leases(&self) -> impl Iterator<Item = (ServerId, Lease)> + '_ {
        self.leases.iter().map(|(server, lease)| (*server, *lease))
    }

    pub(super) fn set_ordering(&mut self, ordering: RoomOrdering) {
        self.ordering = ordering;
        if !self.is_on() {
            self.leases.clear();
        }
    }

    /// Sets or removes the home of a room.
    pub(super) fn set_home(&mut self, room: &Room, home: Option<ServerId>) {
        let old = match home {
            Some(home) => self.of_room.insert(room.id, home),
            None => self.of_room.remove(&room.id),
        };
        if room.privacy() == Privacy::Everybody {
            home.into_iter().for_each(|home| *self.public_rooms.entry(home).or_default() += 1);
            old.into_iter().for_each(|old| *self.public_rooms.entry(old).or_default() -= 1);
            if let Some(old) = old.filter(|old| self.public_rooms(*old) == 0) {
                self.public_rooms.remove(&old);
            }
        }
    }

    pub(super) fn grant(&mut self, server: ServerId, epoch: LogIndex, incarnation: Incarnation) {
        self.add_lease(server, Lease { epoch, incarnation, next: 0 });
    }

    /// Returns false if the server has a lease or cannot have one.
    pub(super) fn add_lease(&mut self, server: ServerId, lease: Lease) -> bool {
        let fits = self.is_on() && self.leases.len() < limits::SERVERS_MAX && !self.leases.contains_key(&server);
        fits && self.leases.insert(server, lease).is_none()
    }

    pub(super) fn revoke(&mut self, server: ServerId) {
        self.leases.remove(&server);
    }

    /// Starts a batch. It is stale unless it has the current epoch and follows the home's earlier batches.
    pub(super) fn begin_batch(&mut self, server: ServerId, epoch: LogIndex, first: u64, count: u8) {
        let lease = self.leases.get_mut(&server).filter(|lease| lease.epoch == epoch && lease.next <= first);
        let route = lease.map(|lease| {
            lease.next = first.saturating_add(u64::from(count));
            Route::Home(server)
        });
        self.batch = (count, route.filter(|_| count > 0));
    }

    pub(super) fn end_batch(&mut self) {
        self.batch = (0, None);
    }

    /// Returns how the next command has reached the log, or `None` if it is from a stale batch.
    pub(super) fn take_route(&mut self) -> Option<Route> {
        let (left @ 1.., route) = self.batch else { return Some(Route::Leader) };
        self.batch = (left - 1, route.filter(|_| left > 1));
        route
    }

    pub fn transactions(&self) -> &Transactions {
        &self.transactions
    }

    /// Returns the times that came from the log's wall clock.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.transactions.last_abort_ms.iter_mut()
    }
}
