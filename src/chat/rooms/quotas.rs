//! The limits on rooms, and how much of them is used.

use super::Rooms;
use crate::chat::accounts::Accounts;
use crate::chat::env::{Env, Owner, Quota, with_reserve};
use crate::config::Capacity;
use crate::limits;
use crate::types::{FeatureLevel, RoomId};

impl Rooms {
    /// Returns the limit on rooms at which some user would be rejected now.
    pub(in crate::chat) fn demand(&self) -> usize {
        with_reserve(self.len(), self.owners.counts().map(|(_, count)| count).max())
            .max(self.most_from_one_network() * limits::NETWORK_DIVISOR)
    }

    /// Returns the largest part of the limit on rooms per user that a user has taken.
    pub(in crate::chat) fn most_per_user(&self, env: &Env) -> usize {
        let remote = self.owners.counts().filter(|(owner, _)| !matches!(owner, Owner::Local(_)));
        remote.map(|(owner, count)| count * room_weight(env, owner)).max().unwrap_or(0)
    }

    /// Returns the highest number of roles in one room.
    pub(in crate::chat) fn most_members(&self) -> usize {
        self.after(RoomId(0)).filter_map(|room| Some(room.group.as_ref()?.size())).max().unwrap_or(0)
    }

    /// Returns the number of public rooms, without the cluster's own.
    pub(crate) fn public_room_count(&self, accounts: &Accounts) -> u64 {
        self.public_count().saturating_sub(accounts.audit_room().iter().chain(&self.health_room()).count()) as u64
    }

    /// Returns the name, size and capacity of the tables that evict old entries.
    pub(in crate::chat) fn cache_usage(&self) -> [(&'static str, usize, usize); 2] {
        [
            ("former_room_names", self.private.former.len(), limits::FORMER_NAMES_MAX),
            ("vacated_room_names", self.private.vacated.len(), limits::VACATED_NAMES_MAX),
        ]
    }
}

pub(super) fn room_quota(env: &Env, owner: Owner) -> Quota {
    let per_remote_user = (env.capacity(Capacity::RoomsPerUser) / room_weight(env, owner)) as u32;
    Quota { capacity: env.capacity(Capacity::Rooms), per_remote_user }
}

/// Returns how much of [`Capacity::RoomsPerUser`] one room of this user takes.
fn room_weight(env: &Env, owner: Owner) -> usize {
    match owner {
        Owner::Account(_) if env.level >= FeatureLevel::AGING => 1,
        _ => limits::GUEST_ROOMS_DIVISOR,
    }
}
