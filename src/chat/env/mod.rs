//! What every part of the state reads: the clocks, the feature level and the settings.

mod restores;
mod shares;

pub(super) use restores::Restores;
pub(super) use shares::{Counts, Entry, Ledger, Quota, SharedTable, with_reserve};
pub(crate) use shares::{Owner, has_share};

use serde::{Deserialize, Serialize};

use crate::config::{Capacity, Setting, SettingSet};
use crate::limits;
use crate::model::AuthMode;
use crate::types::{AccountId, FeatureLevel, Lamport, LogIndex};

/// The timestamps that the leader adds to a command when appending it. The leader contributes nothing else to an entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Stamp {
    /// One more than the highest Lamport time that the leader or the client has seen.
    pub lamport: Lamport,
    /// The cluster's wall clock, as Unix time in milliseconds. Decreases only after a reset of the time.
    pub time_ms: u64,
    /// The log age: a timestamp in milliseconds on the log's monotonic clock. Session expiry and reminders use this
    /// clock.
    pub age_ms: u64,
}

/// The configuration that `apply` depends on. It is replicated, so that editing configuration files cannot make the
/// replicas diverge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Settings {
    /// How long an idle session or an idempotency key is kept, in milliseconds.
    pub session_expiry_ms: u64,
    /// How long an idle session keeps its name, in milliseconds.
    pub name_release_ms: u64,
}

impl Default for Settings {
    /// Returns the settings that apply before the leader's first settings entry.
    fn default() -> Settings {
        Settings {
            session_expiry_ms: limits::SESSION_EXPIRY_DEFAULT.as_ms(),
            name_release_ms: limits::NAME_RELEASE.as_ms(),
        }
    }
}

/// The position in the log, its clocks, and the settings. Only `State` changes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Env {
    /// The entry that is being applied, or else the last one.
    pub applied: LogIndex,
    /// The events of entries up to this index are hidden.
    pub trimmed: LogIndex,
    pub clock: Stamp,
    pub level: FeatureLevel,
    pub auth: AuthMode,
    pub settings: Settings,
    /// The cluster-wide settings. There are none while the servers follow their files.
    pub recorded: SettingSet,
    pub restores: Restores,
}

impl Default for Env {
    fn default() -> Env {
        let (applied, trimmed, clock, settings, recorded, restores) = Default::default();
        Env {
            applied,
            trimmed,
            clock,
            level: FeatureLevel::RELEASED,
            auth: AuthMode::Open,
            settings,
            recorded,
            restores,
        }
    }
}

impl Env {
    pub(crate) fn is_hardened(&self) -> bool {
        self.level >= FeatureLevel::HARDENED
    }

    /// Returns whether the state has open alerts and inboxes.
    pub(crate) fn has_notifications(&self) -> bool {
        self.level >= FeatureLevel::NOTIFICATIONS
    }

    pub(crate) fn has_alerting(&self) -> bool {
        self.level >= FeatureLevel::ALERTING
    }

    pub(crate) fn has_paging(&self) -> bool {
        self.level >= FeatureLevel::PAGING
    }

    pub(crate) fn has_paging_policies(&self) -> bool {
        self.level >= FeatureLevel::PAGING_POLICIES
    }

    pub(crate) fn has_ownership(&self) -> bool {
        self.level >= FeatureLevel::OWNERSHIP
    }

    pub(crate) fn tracks_unread(&self) -> bool {
        self.level >= FeatureLevel::UNREAD
    }

    pub(crate) fn recalls(&self) -> bool {
        self.level >= FeatureLevel::AGING
    }

    pub(crate) fn records_identities(&self) -> bool {
        self.level >= FeatureLevel::IDENTITIES
    }

    /// Returns the id of the room, session or account that the entry at `index` creates.
    pub(crate) fn id_at(&self, index: LogIndex) -> u64 {
        self.restores.id_at(index)
    }

    /// Returns the id of the room, session or account that the current entry creates.
    pub(super) fn new_id(&self) -> u64 {
        self.id_at(self.applied)
    }

    /// Returns whether an account is older than a log entry. Ids grow with the log index.
    pub(super) fn existed_at(&self, account: AccountId, index: LogIndex) -> bool {
        self.id_at(index) > account.0
    }

    /// Creates a `SharedTable` entry that is ranked by the current log index. Below feature level 6, the owner and rank
    /// are placeholders, because checkpoints at those levels cannot store them.
    pub(super) fn entry<V>(&self, owner: Owner, value: V) -> Entry<V> {
        let (owner, rank) = if self.is_hardened() { (owner, self.applied.0) } else { (Owner::Unknown, 0) };
        Entry { owner, rank, value }
    }

    pub(super) fn capacity(&self, capacity: Capacity) -> usize {
        match self.recorded.get(Setting::Capacity(capacity, 0)) {
            Some(Setting::Capacity(_, count)) => count.min(capacity.ceiling()),
            _ => capacity.by_default(),
        }
    }

    pub(super) fn is_in_edit_window(&self, time_ms: u64) -> bool {
        let window = match self.recorded.get(Setting::EditWindow(None)) {
            Some(Setting::EditWindow(window)) => window,
            _ => Some(limits::EDIT_WINDOW),
        };
        window.is_none_or(|window| self.clock.time_ms.saturating_sub(time_ms) <= window.as_ms())
    }

    pub(crate) fn has_passwords(&self) -> bool {
        self.recorded.iter().all(|setting| setting != Setting::Passwords(false))
    }

    pub(crate) fn guards_sign_on(&self) -> bool {
        self.level >= FeatureLevel::GUARDED_SIGN_ON
    }

    pub(crate) fn is_delivery_paused(&self) -> bool {
        self.recorded.iter().any(|setting| setting == Setting::DeliveryPaused(true))
    }

    /// Records the leader's values for the settings that have none yet.
    pub(super) fn record_missing(&mut self, settings: &SettingSet) {
        for setting in settings.iter() {
            if self.recorded.get(setting).is_none() {
                self.recorded.insert(setting);
            }
        }
    }
}
