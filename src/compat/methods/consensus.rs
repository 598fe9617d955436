//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `consensus`.

use crate::consensus::message::{EntryKind, Hole};
use crate::consensus::{Cluster, PeerStatus};
use crate::types::{LogIndex, Now, ServerId};

#[doc(hidden)]
impl Cluster {
    pub fn heirs(&self) -> Vec<ServerId> {
        self.transfer_targets()
    }

    pub fn hand_over(&mut self, now: Now, to: ServerId, reason: &str) -> bool {
        self.transfer_leadership(now, to, reason)
    }

    pub fn was_handed_over(&self) -> bool {
        self.had_recent_transfer()
    }

    pub fn heard(&mut self, now: Now, server: ServerId) {
        self.link_activity(now, server)
    }

    pub fn is_out_of_step(&self) -> bool {
        self.has_diverged()
    }

    pub fn room_for_proposals(&self) -> usize {
        self.proposal_budget()
    }

    pub fn damaged(&mut self, now: Now, holes: &[Hole]) {
        self.mark_unreadable(now, holes)
    }

    pub fn kept_from(&mut self, now: Now, first: LogIndex) {
        self.trim_before(now, first)
    }

    pub fn set_room(&mut self, now: Now, has_disk_space: bool) {
        self.set_has_disk_space(now, has_disk_space)
    }

    pub fn sights(&self) -> impl Iterator<Item = PeerStatus> + '_ {
        self.peer_statuses()
    }
}

#[doc(hidden)]
impl EntryKind {
    pub fn of_number(number: u8) -> Option<EntryKind> {
        Self::from_number(number)
    }
}
