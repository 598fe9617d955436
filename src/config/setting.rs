//! The values of cluster-wide settings, as they are stored in the log.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::quantity::{format_duration, format_size};
use super::{Capacity, Config, Election, LeaderMode, Retention, Routing};
use crate::model::{AuthMode, FileLimits, RoomOrdering};
use crate::types::{FeatureLevel, Span};

/// A cluster-wide setting with its value. The order of variants, also of the types in them, is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Setting {
    Auth(AuthMode),
    MessageSizeMax(usize),
    MessagesPerSecond(u32),
    SessionExpiry(Span),
    ReadWithoutQuorum(Option<Span>),
    Retention(Retention),
    Election(Election),
    Leader(LeaderMode),
    Routing(Routing),
    HeartbeatInterval(Span),
    FailureTimeout(Span),
    ElectionTimeout(Span),
    FileSizeMax(u64),
    FileUserQuota(u64),
    FileTotalQuota(u64),
    FileRetention(Option<Span>),
    Ordering(RoomOrdering),
    /// Whether sending to a missing room fails instead of creating it. Only the log has this setting.
    ExplicitRooms(bool),
    /// How long authors can edit their messages, or `None` for no limit. Only the log has this setting.
    EditWindow(Option<Span>),
    /// Only the log has these settings.
    Capacity(Capacity, usize),
    /// Whether nothing is sent to destinations and endpoints. Only the log has this setting.
    DeliveryPaused(bool),
    /// Whether other accounts than emergency accounts can use a password. Only the log has this setting.
    Passwords(bool),
}

impl Setting {
    /// Returns the key, qualified with its section.
    #[must_use]
    pub const fn key(self) -> &'static str {
        match self {
            Setting::Auth(_) => "chat.auth",
            Setting::MessageSizeMax(_) => "chat.message_size_max",
            Setting::MessagesPerSecond(_) => "chat.messages_per_second",
            Setting::SessionExpiry(_) => "chat.session_expiry",
            Setting::ReadWithoutQuorum(_) => "chat.read_without_quorum",
            Setting::Retention(_) => "log.retention",
            Setting::Election(_) => "cluster.election",
            Setting::Leader(_) => "cluster.leader",
            Setting::Routing(_) => "cluster.routing",
            Setting::Ordering(_) => "cluster.ordering",
            Setting::HeartbeatInterval(_) => "timing.heartbeat_interval",
            Setting::FailureTimeout(_) => "timing.failure_timeout",
            Setting::ElectionTimeout(_) => "timing.election_timeout",
            Setting::Capacity(capacity, _) => capacity.key(),
            Setting::FileSizeMax(_) => "files.size_max",
            Setting::FileUserQuota(_) => "files.user_quota",
            Setting::FileTotalQuota(_) => "files.total_quota",
            Setting::FileRetention(_) => "files.retention",
            Setting::ExplicitRooms(_) => "chat.explicit_rooms",
            Setting::EditWindow(_) => "chat.edit_window",
            Setting::DeliveryPaused(_) => "delivery.paused",
            Setting::Passwords(_) => "chat.passwords",
        }
    }

    /// Returns the feature level at which the log can record the setting.
    pub(crate) fn level(self) -> FeatureLevel {
        match self {
            Setting::ExplicitRooms(_) => FeatureLevel::GUARDED_ROOMS,
            Setting::EditWindow(_) | Setting::Capacity(..) => FeatureLevel::AGING,
            Setting::DeliveryPaused(_) => FeatureLevel::DELIVERY,
            Setting::Passwords(_) => FeatureLevel::GUARDED_SIGN_ON,
            _ => FeatureLevel::SETTINGS,
        }
    }

    pub(crate) fn write_to(self, config: &mut Config) {
        match self {
            Setting::Auth(auth) => config.chat.auth = auth,
            Setting::MessageSizeMax(bytes) => config.chat.message_size_max = bytes,
            Setting::MessagesPerSecond(rate) => config.chat.messages_per_second = rate,
            Setting::SessionExpiry(span) => config.chat.session_expiry = span,
            Setting::ReadWithoutQuorum(span) => config.chat.read_without_quorum = span,
            Setting::Retention(retention) => config.log.retention = retention,
            Setting::Election(election) => config.election = election,
            Setting::Leader(mode) => config.leader = mode,
            Setting::Routing(routing) => config.routing = routing,
            Setting::Ordering(ordering) => config.ordering = ordering,
            Setting::EditWindow(_)
            | Setting::ExplicitRooms(_)
            | Setting::Capacity(..)
            | Setting::DeliveryPaused(_)
            | Setting::Passwords(_) => {}
            Setting::HeartbeatInterval(span) => config.timing.heartbeat_interval = span,
            Setting::FailureTimeout(span) => config.timing.failure_timeout = span,
            Setting::ElectionTimeout(span) => config.timing.election_timeout = span,
            Setting::FileSizeMax(_)
            | Setting::FileUserQuota(_)
            | Setting::FileTotalQuota(_)
            | Setting::FileRetention(_) => self.write_to_file_limits(&mut config.files),
        }
    }

    /// Does nothing unless the setting is one of `[files]`.
    pub(crate) fn write_to_file_limits(self, limits: &mut FileLimits) {
        match self {
            Setting::FileSizeMax(bytes) => limits.size_max = bytes,
            Setting::FileUserQuota(bytes) => limits.user_quota = bytes,
            Setting::FileTotalQuota(bytes) => limits.total_quota = bytes,
            Setting::FileRetention(span) => limits.retention = span,
            _ => {}
        }
    }
}

/// Formats the value as in the file, without quotes. The audit log contains this text, so it must not change.
impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Setting::Auth(auth) => f.write_str(auth.name()),
            Setting::MessageSizeMax(bytes) => f.write_str(&format_size(bytes as u64)),
            Setting::Capacity(_, count) => write!(f, "{count}"),
            Setting::MessagesPerSecond(rate) => write!(f, "{rate}"),
            Setting::Retention(Retention::Size(bytes))
            | Setting::FileSizeMax(bytes)
            | Setting::FileUserQuota(bytes)
            | Setting::FileTotalQuota(bytes) => f.write_str(&format_size(bytes)),
            Setting::Retention(Retention::Forever)
            | Setting::ReadWithoutQuorum(None)
            | Setting::EditWindow(None)
            | Setting::FileRetention(None) => f.write_str("forever"),
            Setting::Retention(Retention::Age(span))
            | Setting::ReadWithoutQuorum(Some(span))
            | Setting::EditWindow(Some(span))
            | Setting::FileRetention(Some(span))
            | Setting::SessionExpiry(span)
            | Setting::HeartbeatInterval(span)
            | Setting::FailureTimeout(span)
            | Setting::ElectionTimeout(span) => f.write_str(&format_duration(span)),
            Setting::Election(Election::Highest) => f.write_str("highest"),
            Setting::Election(Election::Lcr) => f.write_str("lcr"),
            Setting::Leader(LeaderMode::Preferred) => f.write_str("preferred"),
            Setting::Leader(LeaderMode::Sticky) => f.write_str("sticky"),
            Setting::Routing(Routing::Forward) => f.write_str("forward"),
            Setting::Routing(Routing::Redirect) => f.write_str("redirect"),
            Setting::Ordering(ordering) => f.write_str(ordering.name()),
            Setting::ExplicitRooms(is_on) | Setting::DeliveryPaused(is_on) | Setting::Passwords(is_on) => {
                write!(f, "{is_on}")
            }
        }
    }
}

/// At most one value for each cluster-wide setting, in the order in which the keys were added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "Vec<Setting>")]
#[non_exhaustive]
pub struct SettingSet(Vec<Setting>);

impl SettingSet {
    pub fn iter(&self) -> impl Iterator<Item = Setting> + '_ {
        self.0.iter().copied()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the value for the key of `like`.
    pub(crate) fn get(&self, like: Setting) -> Option<Setting> {
        self.iter().find(|setting| setting.key() == like.key())
    }

    pub(crate) fn ordering(&self) -> Option<RoomOrdering> {
        self.iter().find_map(|setting| if let Setting::Ordering(ordering) = setting { Some(ordering) } else { None })
    }

    /// Adds or replaces a value. Returns false if the set already had it.
    pub(crate) fn insert(&mut self, new: Setting) -> bool {
        match self.0.iter_mut().find(|setting| setting.key() == new.key()) {
            Some(setting) => std::mem::replace(setting, new) != new,
            None => {
                self.0.push(new);
                true
            }
        }
    }
}

impl FromIterator<Setting> for SettingSet {
    fn from_iter<I: IntoIterator<Item = Setting>>(settings: I) -> SettingSet {
        let mut set = SettingSet::default();
        for setting in settings {
            set.insert(setting);
        }
        set
    }
}

impl From<Vec<Setting>> for SettingSet {
    fn from(settings: Vec<Setting>) -> SettingSet {
        settings.into_iter().collect()
    }
}
