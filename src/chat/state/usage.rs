//! How full the tables are, and the warning that precedes the first rejection.

use super::State;
use crate::chat::env::with_reserve;
use crate::config::Capacity;
use crate::limits;
use crate::model::{Problem, Severity};
use crate::types::FeatureLevel;

impl State {
    /// Returns the name, size and capacity of the main bounded tables.
    #[must_use]
    pub fn main_table_usage(&self) -> [(&'static str, usize, usize); 4] {
        [
            ("rooms", self.rooms.len(), self.env.capacity(Capacity::Rooms)),
            ("sessions", self.sessions.len(), limits::SESSIONS_MAX),
            ("idempotency_keys", self.messages.idempotency_keys().len(), limits::IDEMPOTENCY_KEYS_MAX),
            ("accounts", self.accounts.count(), self.env.capacity(Capacity::Accounts)),
        ]
    }

    /// Returns the name, size and capacity of every table that rejects new entries when it is full.
    pub(crate) fn table_usage(&self) -> impl Iterator<Item = (&'static str, usize, usize)> + use<> {
        let now_ms = self.env.clock.time_ms;
        let limited_markers = self.unread.limited_markers(&self.env);
        let invitations = self.accounts.invitations().filter(|(_, invitation)| invitation.expires_ms > now_ms);
        self.main_table_usage().into_iter().chain([
            ("deletions", self.messages.limited_deletions(&self.env), limits::DELETED_MAX),
            ("reminders", self.messages.reminders().count(), limits::REMINDERS_MAX),
            ("read_markers", limited_markers, limits::READ_MARKERS_MAX),
            ("outcomes", self.sessions.outcome_count(), limits::OUTCOMES_MAX),
            ("invitations", invitations.count(), limits::INVITATIONS_MAX),
            ("bans", self.accounts.active_bans(&self.env), self.env.capacity(Capacity::Bans)),
            ("alerts", self.alerts.table().limited_count(), limits::ALERTS_MAX),
            ("monitors", self.alerts.monitors().len(), limits::MONITORS_MAX),
            ("destinations", self.destinations.len(), limits::DESTINATIONS_MAX),
            (
                "notification_levels",
                self.unread.levels().level_count(),
                self.env.capacity(Capacity::NotificationLevels),
            ),
            ("pins", self.messages.pins().len(), self.env.capacity(Capacity::Pins)),
            ("files", self.files.len(), self.files.capacity(self.env.level)),
            ("uploads", self.files.uploads().count(), limits::FILE_UPLOADS_MAX),
        ])
    }

    /// Returns the name, size and capacity of every table that evicts old entries. It is normal for these tables to be
    /// full.
    pub(crate) fn cache_usage(&self) -> Vec<(&'static str, usize, usize)> {
        [
            &self.messages.cache_usage()[..],
            &self.rooms.cache_usage(),
            &self.accounts.cache_usage(),
            &self.sessions.cache_usage(),
            &self.alerts.cache_usage(),
            &self.unread.cache_usage(),
        ]
        .concat()
    }

    /// Returns the value of a limit at which some user would be rejected now.
    fn demand(&self, capacity: Capacity) -> usize {
        match capacity {
            Capacity::Rooms => self.rooms.demand(),
            Capacity::RoomsPerUser => self.rooms.most_per_user(&self.env),
            Capacity::Accounts => self.accounts.demand(),
            Capacity::Pins => with_reserve(self.messages.pins().len(), self.messages.pins().largest_count()),
            Capacity::NotificationLevels => self.unread.level_demand(),
            Capacity::Bans => self.accounts.active_bans(&self.env),
            Capacity::MembersPerRoom => self.rooms.most_members(),
            Capacity::PinsPerRoom => self.messages.most_pins(),
            Capacity::TokensPerAccount => self.accounts.most_tokens(self.env.clock.time_ms),
        }
    }

    /// Returns a warning that names the limits which are nearly reached.
    pub(crate) fn capacity_problem(&self) -> Option<Problem> {
        let percent = limits::CAPACITY_WARNING_PERCENT;
        // A rolling upgrade waits for a healthy cluster, and the settings exist only afterwards.
        let is_near = |capacity: &Capacity| {
            self.env.level >= FeatureLevel::AGING
                && self.demand(*capacity) * 100 >= self.env.capacity(*capacity) * percent
        };
        let keys: Vec<_> = Capacity::ALL.into_iter().filter(is_near).map(Capacity::key).collect();
        let remedy = format!(
            "raise it with `syncnetctl config set {} NUMBER`, or remove entries; see docs/reference/limits.md",
            keys.first()?
        );
        let cause = format!("at least {percent}% of the quota from {} is used", keys.join(" and "));
        Some(Problem::new("limit_near", Severity::Warning, [], cause, remedy))
    }
}
