//! The limits that are settings, because their tables keep entries until a user removes them.

use serde::{Deserialize, Serialize};

use crate::limits;

/// A limit on the entries of a replicated table. The order of variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Capacity {
    Rooms,
    RoomsPerUser,
    Accounts,
    Pins,
    NotificationLevels,
    Bans,
    MembersPerRoom,
    PinsPerRoom,
    TokensPerAccount,
}

impl Capacity {
    pub(crate) const ALL: [Capacity; 9] = [
        Capacity::Rooms,
        Capacity::RoomsPerUser,
        Capacity::Accounts,
        Capacity::Pins,
        Capacity::NotificationLevels,
        Capacity::Bans,
        Capacity::MembersPerRoom,
        Capacity::PinsPerRoom,
        Capacity::TokensPerAccount,
    ];

    pub(crate) const fn key(self) -> &'static str {
        match self {
            Capacity::Rooms => "limits.rooms",
            Capacity::RoomsPerUser => "limits.rooms_per_user",
            Capacity::Accounts => "limits.accounts",
            Capacity::Pins => "limits.pins",
            Capacity::NotificationLevels => "limits.notification_levels",
            Capacity::Bans => "limits.bans",
            Capacity::MembersPerRoom => "limits.members_per_room",
            Capacity::PinsPerRoom => "limits.pins_per_room",
            Capacity::TokensPerAccount => "limits.tokens_per_account",
        }
    }

    pub(crate) fn by_default(self) -> usize {
        match self {
            Capacity::Rooms => limits::ROOMS_MAX,
            Capacity::RoomsPerUser => limits::ROOMS_PER_ACCOUNT_MAX,
            Capacity::Accounts => limits::ACCOUNTS_MAX,
            Capacity::Pins => limits::PINS_MAX,
            Capacity::NotificationLevels => limits::NOTIFICATION_LEVELS_MAX,
            Capacity::Bans => limits::BANS_MAX,
            Capacity::MembersPerRoom => limits::MEMBERS_PER_ROOM_MAX,
            Capacity::PinsPerRoom => limits::PINS_PER_ROOM_MAX,
            Capacity::TokensPerAccount => limits::KEYS_PER_ACCOUNT_MAX,
        }
    }

    /// Returns the highest value. It also bounds checkpoints, because lowering a limit removes no entries.
    pub(crate) fn ceiling(self) -> usize {
        match self {
            Capacity::TokensPerAccount => limits::TOKENS_PER_ACCOUNT_CEILING,
            _ => self.by_default() * limits::CAPACITY_FACTOR_MAX,
        }
    }

    pub(super) fn parse(self, value: &str) -> Result<usize, String> {
        // In a smaller table, a user's share would be empty.
        let (min, max) = (limits::SHARE_DIVISOR.min(self.by_default()), self.ceiling());
        let count = value.replace('_', "").parse().ok().filter(|count| (min..=max).contains(count));
        count.ok_or_else(|| format!("invalid value for {}: use a number from {min} to {max}", self.key()))
    }
}
