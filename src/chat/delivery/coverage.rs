//! Remembers the rooms that have lost a destination, so that they are not mistaken for rooms that are meant to page no one.
//! Times are the ids that log entries give out, so they can be compared with a room's id.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::calls::PageInputs;
use super::pages::Call;
use crate::chat::env::Env;
use crate::chat::rooms::Room;
use crate::chat::rooms::own_rooms::is_cluster_room;
use crate::limits;
use crate::types::{AccountId, RoomId};

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Loss {
    time: u64,
    /// The lowest priority that was sent.
    priority: u8,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct RoomCoverage {
    /// The losses up to this time no longer matter.
    settled: u64,
    /// The lowest priority that was sent to a reader who has lost access since.
    lost_priority: Option<u8>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Coverage {
    /// The accounts that have lost a destination, and have added none since. They may have been deleted.
    pub accounts: BTreeMap<AccountId, Loss>,
    pub rooms: BTreeMap<RoomId, RoomCoverage>,
}

impl Coverage {
    pub fn lose_destination(&mut self, env: &Env, account: AccountId, priority: u8) {
        let priority = self.accounts.get(&account).map_or(priority, |earlier| earlier.priority.min(priority));
        self.accounts.insert(account, Loss { time: env.new_id(), priority });
        if self.accounts.len() > limits::DESTINATIONS_MAX
            && let Some((_, oldest)) = self.accounts.iter().map(|(account, loss)| (loss.time, *account)).min()
        {
            self.accounts.remove(&oldest);
        }
    }

    /// `priority` is that of the account's remaining destinations. The room also keeps missing those that it has lost before.
    pub fn lose_reader(&mut self, room: RoomId, account: AccountId, priority: Option<u8>) {
        let RoomCoverage { settled, lost_priority } = self.rooms.get(&room).copied().unwrap_or_default();
        let earlier =
            self.accounts.get(&account).filter(|loss| loss.time > settled.max(room.0)).map(|loss| loss.priority);
        if let lost_priority @ Some(_) = [lost_priority, earlier, priority].into_iter().flatten().min() {
            self.rooms.insert(room, RoomCoverage { settled, lost_priority });
        }
    }

    /// Forgets a room's losses, because it still reaches someone or is not meant to.
    pub fn settle(&mut self, env: &Env, room: RoomId) {
        self.rooms.insert(room, RoomCoverage { settled: env.new_id(), lost_priority: None });
    }

    pub fn forget_room(&mut self, room: RoomId) {
        self.rooms.remove(&room);
    }

    /// Returns whether a call would have addressed a destination that its room has lost.
    pub fn has_lost(&self, PageInputs { access, unread, .. }: PageInputs<'_>, room: &Room, call: &Call) -> bool {
        let RoomCoverage { settled, lost_priority } = self.rooms.get(&room.id).copied().unwrap_or_default();
        // The account may be suspended or deleted.
        let was_reader = |account| {
            !is_cluster_room(&room.name.folded)
                && !access.rooms.excludes(room.id, account)
                && unread.wants_alert(account, &call.item.1, false)
        };
        let mut recent = self.accounts.iter().filter(|(_, loss)| loss.time > settled.max(room.id.0));
        lost_priority.is_some_and(|priority| priority <= call.shown_priority())
            || recent.any(|(account, loss)| loss.priority <= call.shown_priority() && was_reader(*account))
    }
}
