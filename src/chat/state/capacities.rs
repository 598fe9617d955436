//! The limits that are settings, and the warning that precedes the first rejection.

use super::super::shares::{Owner, Quota};
use super::State;
use crate::config::{Capacity, Setting};
use crate::limits;
use crate::model::{Problem, Severity};
use crate::types::{FeatureLevel, RoomId};

impl State {
    pub(super) fn capacity(&self, capacity: Capacity) -> usize {
        match self.recorded.get(Setting::Capacity(capacity, 0)) {
            Some(Setting::Capacity(_, count)) => count.min(capacity.ceiling()),
            _ => capacity.by_default(),
        }
    }

    pub(super) fn room_quota(&self, owner: Owner) -> Quota {
        let per_remote_user = (self.capacity(Capacity::RoomsPerUser) / self.room_weight(owner)) as u32;
        Quota { capacity: self.capacity(Capacity::Rooms), per_remote_user }
    }

    /// Returns how much of [`Capacity::RoomsPerUser`] one room of this user takes.
    fn room_weight(&self, owner: Owner) -> usize {
        match owner {
            Owner::Account(_) if self.level >= FeatureLevel::AGING => 1,
            _ => limits::GUEST_ROOMS_DIVISOR,
        }
    }

    pub(super) fn active_bans(&self) -> usize {
        self.bans.all().filter(|(_, ban)| ban.is_active(self.clock.time_ms)).count()
    }

    /// Returns the value of a limit at which some user would be rejected now.
    fn demand(&self, capacity: Capacity) -> usize {
        // The reserve is closed only to users who have more than their share.
        let with_reserve = |total: usize, largest: Option<usize>| {
            let unreserved = total * limits::RESERVE_DIVISOR / (limits::RESERVE_DIVISOR - 1);
            (largest.unwrap_or(0) * limits::SHARE_DIVISOR).clamp(total, unreserved)
        };
        let (rooms, levels) = (&self.rooms, &self.notification_settings);
        match capacity {
            Capacity::Rooms => with_reserve(rooms.len(), rooms.owners.counts().map(|(_, count)| count).max())
                .max(rooms.most_from_one_network() * limits::NETWORK_DIVISOR),
            Capacity::RoomsPerUser => {
                let remote = rooms.owners.counts().filter(|(owner, _)| !matches!(owner, Owner::Local(_)));
                remote.map(|(owner, count)| count * self.room_weight(owner)).max().unwrap_or(0)
            }
            Capacity::Accounts => {
                with_reserve(self.accounts.count(), self.accounts.owners.counts().map(|(_, count)| count).max())
            }
            Capacity::Pins => with_reserve(self.pins.len(), self.pins.largest_count()),
            Capacity::NotificationLevels => {
                let shares = levels.counts.iter().map(|(_, count)| count * limits::SHARE_DIVISOR);
                shares.fold(levels.level_count(), usize::max)
            }
            Capacity::Bans => self.active_bans(),
            Capacity::MembersPerRoom => {
                self.rooms_after(RoomId(0)).filter_map(|room| Some(room.group.as_ref()?.size())).max().unwrap_or(0)
            }
            Capacity::PinsPerRoom => {
                let rooms = Vec::from_iter(self.pins.keys(..).map(|(room, _)| room));
                rooms.chunk_by(RoomId::eq).map(<[_]>::len).max().unwrap_or(0)
            }
            Capacity::TokensPerAccount => self.accounts.most_tokens(self.clock.time_ms),
        }
    }

    /// Returns a warning that names the limits which are nearly reached.
    pub(crate) fn capacity_problem(&self) -> Option<Problem> {
        let percent = limits::CAPACITY_WARNING_PERCENT;
        // A rolling upgrade waits for a healthy cluster, and the settings exist only afterwards.
        let is_near = |capacity: &Capacity| {
            self.level >= FeatureLevel::AGING && self.demand(*capacity) * 100 >= self.capacity(*capacity) * percent
        };
        let keys: Vec<_> = Capacity::ALL.into_iter().filter(is_near).map(Capacity::key).collect();
        let remedy = format!(
            "raise it with `syncnetctl config set {} NUMBER`, or remove entries; see docs/limits.md",
            keys.first()?
        );
        let cause = format!("at least {percent}% of the quota from {} is used", keys.join(" and "));
        Some(Problem::new("limit_near", Severity::Warning, [], cause, remedy))
    }
}
