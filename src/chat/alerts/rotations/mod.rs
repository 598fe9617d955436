//! The rotations of the users on call.
//!
//! Time zone rules differ between releases, so `apply` never works out a shift. Every change makes its rotation due, and the
//! leader then proposes who is on call and until when: see `shifts`. The order of the fields is part of the log and checkpoint
//! formats.

mod changes;
mod shifts;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Alerts;
use super::cluster_notice::ShiftChange;
use crate::chat::access::Access;
use crate::chat::env::Env;
use crate::limits;
use crate::model::Handovers;
use crate::types::{AccountId, Lamport, RoomId};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Rotation {
    handovers: Handovers,
    /// Not empty. A user who has left keeps their place, so that no other shift moves.
    accounts: Vec<AccountId>,
    /// Oldest first. The latest one that applies wins.
    overrides: Vec<Override>,
    last_override: u32,
    /// The Lamport time of the latest change. Only a shift that the leader has worked out since then is applied.
    revision: Lamport,
    /// The Unix time at which the leader must work out the shift again, or 0 after a change. It is no log age, because that
    /// stops during an outage.
    due_ms: u64,
    /// The accounts that could not read the room at the latest change of shift.
    absent: Vec<AccountId>,
    /// The start of the turn in which the room was told that no one is left.
    vacant_since: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Override {
    number: u32,
    /// Empty if no one is to be on call.
    accounts: Vec<AccountId>,
    /// Unix time in milliseconds.
    start_ms: u64,
    /// `None` for the first handover after the start. A rotation has at most one such override.
    end_ms: Option<u64>,
}

impl Rotation {
    /// Returns the accounts of the rotation and its overrides. One may appear several times.
    pub fn members(&self) -> impl Iterator<Item = AccountId> {
        self.accounts.iter().chain(self.overrides.iter().flat_map(|it| &it.accounts)).copied()
    }

    fn absent_from(&self, access: Access<'_>, room: RoomId) -> Vec<AccountId> {
        let room = access.rooms.get(room);
        let absent = self.members().filter(|account| !room.is_some_and(|room| access.can_read(*account, room)));
        Vec::from_iter(BTreeSet::from_iter(absent))
    }

    pub(super) fn is_valid(&self) -> bool {
        let users_max = limits::ESCALATION_USERS_MAX;
        self.handovers.is_valid()
            && (1..=limits::ROTATION_USERS_MAX).contains(&self.accounts.len())
            && self.overrides.len() <= limits::OVERRIDES_MAX + 1
            && self.overrides.iter().all(|it| it.accounts.len() <= users_max)
            && self.absent.len() <= limits::ROTATION_USERS_MAX + (limits::OVERRIDES_MAX + 1) * users_max
    }
}

/// Empty below feature level 10.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Rotations {
    table: BTreeMap<RoomId, Rotation>,
    by_due_time: BTreeSet<(u64, RoomId)>,
}

impl Rotations {
    pub fn all(&self) -> &BTreeMap<RoomId, Rotation> {
        &self.table
    }

    pub fn insert(&mut self, room: RoomId, rotation: Rotation) {
        self.remove(room);
        self.by_due_time.insert((rotation.due_ms, room));
        self.table.insert(room, rotation);
    }

    pub fn remove(&mut self, room: RoomId) -> Option<Rotation> {
        self.table.remove(&room).inspect(|rotation| _ = self.by_due_time.remove(&(rotation.due_ms, room)))
    }

    /// Changes a room's rotation, if it has one, and has the leader work out its shift again.
    fn change(&mut self, env: &Env, room: RoomId, change: impl FnOnce(&mut Rotation)) {
        if let Some(mut rotation) = self.remove(room) {
            change(&mut rotation);
            self.insert(room, Rotation { revision: env.clock.lamport, due_ms: 0, ..rotation });
        }
    }

    /// Has the leader work out the shifts again where the readers of one room, or of any, have changed.
    pub fn review(&mut self, access: Access<'_>, room: Option<RoomId>) {
        let rooms = self.table.range(room.unwrap_or_default()..=room.unwrap_or(RoomId(u64::MAX)));
        // If it is due already, the leader may have proposed a shift for readers that have since changed back.
        let outdated = rooms.filter(|(room, it)| it.due_ms == 0 || it.absent != it.absent_from(access, **room));
        for room in Vec::from_iter(outdated.map(|(room, _)| *room)) {
            self.change(access.env, room, |_| {});
        }
    }

    pub fn replace_user(&mut self, env: &Env, room: RoomId, [old, new]: [AccountId; 2]) {
        self.change(env, room, |rotation| {
            let places = rotation.overrides.iter_mut().flat_map(|it| &mut it.accounts).chain(&mut rotation.accounts);
            places.filter(|account| **account == old).for_each(|account| *account = new);
        });
    }
}

impl Alerts {
    pub(crate) fn rotation(&self, room: RoomId) -> Option<&Rotation> {
        self.rotations.table.get(&room)
    }

    /// Has the leader work out every shift again, because the cluster's time may have jumped. It is now `now_ms`.
    pub(in crate::chat) fn restart_rotations(&mut self, env: &Env, now_ms: u64) {
        for room in Vec::from_iter(self.rotations.table.keys().copied()) {
            self.rotations.change(env, room, |rotation| {
                let from_clock = rotation.overrides.iter_mut().filter(|it| it.end_ms.is_none());
                from_clock.for_each(|it| it.start_ms = it.start_ms.min(now_ms));
            });
        }
    }

    /// Applies a change of shift. Returns false if it is outdated, or was applied before.
    pub(super) fn change_shift(&mut self, access: Access<'_>, room: RoomId, change: &ShiftChange) -> bool {
        let now = access.env.clock;
        let is_current = self.rotation(room).is_some_and(|it| it.revision == change.revision)
            && change.accounts.len() <= limits::ESCALATION_USERS_MAX;
        let Some(mut rotation) = is_current.then(|| self.rotations.remove(room)).flatten() else { return false };
        rotation.overrides.retain(|it| it.end_ms.map_or(it.start_ms >= change.turn_start_ms, |end| end > now.time_ms));
        let exists = |account: &AccountId| access.accounts.get(*account).is_some();
        rotation.overrides.retain(|it| it.accounts.is_empty() || it.accounts.iter().any(exists));
        (rotation.revision, rotation.due_ms) = (now.lamport, change.due_ms);
        rotation.absent = rotation.absent_from(access, room);
        rotation.vacant_since = change.is_vacant.then_some(change.turn_start_ms);
        self.rotations.insert(room, rotation);
        if change.accounts != self.on_call(room) {
            self.hand_over(access.env, room, change.accounts.clone());
        }
        true
    }
}
