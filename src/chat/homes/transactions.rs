//! The open transactions, and how the earlier ones have ended.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::commands::{Proposal, Requester};
use crate::limits;
use crate::model::{Abort, AbortCause, TransactionCounts};
use crate::types::{LogIndex, RoomId, ServerId};

/// The order of fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Transaction {
    /// The index of the entry that prepared it.
    pub id: LogIndex,
    pub proposal: Proposal,
    /// The log age at which it times out.
    pub deadline_ms: u64,
    /// The participants that have yet to vote, in the order of their ids.
    pub awaited: Vec<ServerId>,
}

impl Transaction {
    /// Returns the servers that can hold the transaction up now.
    pub fn blockers(&self) -> &[ServerId] {
        if self.awaited.is_empty() { std::slice::from_ref(&self.proposal.coordinator) } else { &self.awaited }
    }

    /// Returns who is to blame for a timeout.
    pub fn timeout(&self) -> Abort {
        match self.awaited.first() {
            Some(&server) => Abort { server, cause: AbortCause::NoVote },
            None => Abort { server: self.proposal.coordinator, cause: AbortCause::NoCommit },
        }
    }
}

/// The order of fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Outcomes {
    committed: u64,
    aborted: u64,
    last_abort: Option<(Requester, Abort)>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Transactions {
    open: BTreeMap<RoomId, Transaction>,
    pub(super) outcomes: Outcomes,
    /// When the last abort happened, as Unix time in milliseconds. Recorded from feature level 8 on.
    pub last_abort_ms: Option<u64>,
}

impl Transactions {
    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub fn all(&self) -> impl Iterator<Item = &Transaction> {
        self.open.values()
    }

    pub fn of_room(&self, room: RoomId) -> Option<&Transaction> {
        self.open.get(&room)
    }

    /// Returns how many more transactions can be opened.
    pub fn free(&self) -> usize {
        limits::TRANSACTIONS_MAX.saturating_sub(self.open.len())
    }

    /// Returns whether a transaction for the room could be opened now.
    pub fn admits(&self, room: RoomId) -> bool {
        self.free() > 0 && !self.open.contains_key(&room)
    }

    /// Returns whether all participants have agreed to the requester's transaction.
    pub fn is_agreed(&self, room: RoomId, requester: Requester) -> bool {
        self.of_room(room).is_some_and(|open| open.proposal.requester == requester && open.awaited.is_empty())
    }

    pub fn counts(&self) -> TransactionCounts {
        let Outcomes { committed, aborted, .. } = self.outcomes;
        TransactionCounts { committed, aborted, open: self.open.len() as u64 }
    }

    pub fn last_abort(&self) -> Option<(Requester, Abort)> {
        self.outcomes.last_abort
    }

    /// Adds a transaction. Returns false if it is not admitted.
    pub(super) fn begin(&mut self, transaction: Transaction) -> bool {
        let room = transaction.proposal.room;
        self.admits(room) && self.open.insert(room, transaction).is_none()
    }

    pub(super) fn agree(&mut self, room: RoomId, id: LogIndex, server: ServerId) {
        if let Some(transaction) = self.open.get_mut(&room).filter(|transaction| transaction.id == id) {
            transaction.awaited.retain(|awaited| *awaited != server);
        }
    }

    /// Records why a transaction ends, and returns its requester. Returns `None` if it has already ended.
    pub(super) fn abort(&mut self, room: RoomId, id: LogIndex, abort: Abort) -> Option<Requester> {
        let requester = self.of_room(room).filter(|transaction| transaction.id == id)?.proposal.requester;
        self.outcomes.last_abort = Some((requester, abort));
        self.end(requester, false);
        Some(requester)
    }

    /// Ends the transaction of a requester whose command has got its result, if there is one.
    pub(super) fn end(&mut self, requester: Requester, is_committed: bool) {
        let ended = self.open.extract_if(.., |_, transaction| transaction.proposal.requester == requester).count();
        let count = if is_committed { &mut self.outcomes.committed } else { &mut self.outcomes.aborted };
        *count = count.saturating_add(ended as u64);
    }
}
