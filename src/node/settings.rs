//! Cluster-wide settings and reloads of the configuration file.
//!
//! The servers follow their files until an administrator sets a value or the membership becomes dynamic. The leader then
//! records its own values for all other settings, and from then on the log overrides the files. `issues` reports where
//! they disagree, and `requests` serves `syncnetctl config`.

mod issues;
mod requests;

use std::sync::Arc;

use super::peers::forget_removed;
use super::{Effect, LogLevel, Node};
use crate::config::{Config, Setting, SettingSet};
use crate::model::{ConfigIssue, ConfigIssueKind, Response};
use crate::protocol::Codec;
use crate::protocol::wire::peer::{ANNOUNCES_AUTH, ANNOUNCES_SETTINGS, AnnouncedSettings, PeerMessage};
use crate::types::{LogIndex, ServerId};

/// What this server knows about the configuration files of the cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct SettingsMonitor {
    /// The file as it was last reloaded, including the keys that need a restart.
    reloaded: Option<Arc<Config>>,
    /// Whether the last reload was rejected.
    is_file_invalid: bool,
    /// What this server last announced.
    announced: AnnouncedSettings,
    issues: Vec<ConfigIssue>,
    /// The recorded settings and the index of the membership when the effective configuration was last computed.
    followed: (SettingSet, Option<LogIndex>),
    /// Whether `announced` and `issues` are up to date.
    is_current: bool,
}

impl SettingsMonitor {
    pub fn issues(&self) -> &[ConfigIssue] {
        &self.issues
    }

    pub fn invalidate(&mut self) {
        self.is_current = false;
    }
}

impl Node {
    fn has_dynamic_membership(&self) -> bool {
        self.cluster.membership().is_some_and(|(_, membership)| membership.is_dynamic())
    }

    /// Returns whether the files, rather than the log, determine the cluster-wide settings.
    pub(super) fn follows_files(&self) -> bool {
        self.state.recorded().is_empty() && !self.has_dynamic_membership()
    }

    /// Returns the values that this server must record as the leader. Until there are none, no newcomer may get a vote:
    /// if it were elected, it would record the values of its own file.
    pub(super) fn unrecorded_settings(&self) -> SettingSet {
        if self.follows_files() {
            return SettingSet::default();
        }
        let missing = self.config.settings().filter(|setting| self.state.recorded().get(*setting).is_none());
        let in_force = |setting| match setting {
            Setting::Auth(_) => Setting::Auth(self.auth_to_replicate()),
            other => other,
        };
        missing.map(in_force).collect()
    }

    /// Recomputes the effective configuration if the log has changed what it depends on.
    pub(super) fn follow_recorded_settings(&mut self) {
        let (recorded, index) = (self.state.recorded(), self.cluster.membership().map(|(index, _)| index));
        if self.settings.followed.0 != *recorded || self.settings.followed.1 != index {
            self.settings.followed = (recorded.clone(), index);
            self.refresh_config();
        }
    }

    /// Applies a reloaded file, or records that it was invalid.
    pub(super) fn reload(&mut self, new: Option<Arc<Config>>) {
        self.settings.invalidate();
        self.settings.is_file_invalid = new.is_none();
        let Some(new) = new else { return };
        let file = self.file.reloaded(&new);
        let settings = file.settings().zip(self.file.settings()).filter(|(new, old)| new != old);
        let changed: Vec<_> = settings.map(|(new, _)| new.key()).chain(self.file.changed_local_keys(&file)).collect();
        if !changed.is_empty() {
            self.log_event(LogLevel::Info, format!("reloaded the configuration file: {}", changed.join(", ")));
        }
        if file.chat.auth != self.file.chat.auth {
            self.broadcast(ANNOUNCES_AUTH, &PeerMessage::ConfiguredAuth(file.chat.auth));
        }
        self.file = Arc::new(file);
        self.settings.reloaded = Some(new);
        self.refresh_config();
    }

    /// Sends a message to the connected servers that support this version of the peer protocol.
    fn broadcast(&mut self, version: u16, message: &PeerMessage) {
        let supports = |server: &ServerId| self.peers.levels.get(server).is_some_and(|level| level.0 >= version);
        self.effects.extend(self.cluster.links().filter(supports).map(|server| Effect::Peer(server, message.clone())));
    }

    /// Passes a change of the effective configuration on to consensus, the clients and the server log.
    pub(super) fn on_config_changed(&mut self, old: &Config) {
        let config = Arc::clone(&self.config);
        self.cluster.reconfigure(&config);
        for (new, old) in config.settings().zip(old.settings()).filter(|(new, old)| new != old) {
            // Changes of the mode are logged when they are enforced.
            if !matches!(new, Setting::Auth(_)) {
                self.log_event(LogLevel::Info, format!("{} is now {new} instead of {old}", new.key()));
            }
        }
        let known_warnings = old.warnings();
        for warning in config.warnings().into_iter().filter(|warning| !known_warnings.contains(warning)) {
            self.log_event(LogLevel::Warn, warning);
        }
        if config.chat.message_size_max != old.chat.message_size_max {
            for conn in self.connections.ids() {
                let codec = self.connections.get(conn).and_then(|connection| connection.codec);
                if matches!(codec, Some(Codec::Native(2..) | Codec::WebUi)) {
                    self.reply(conn, Response::MessageLimit { bytes: config.chat.message_size_max as u32 });
                }
            }
        }
    }

    /// Sends this server's settings over a new link, if the peer's protocol version supports that message.
    pub(super) fn announce_settings(&mut self, server: ServerId, version: u16) {
        if version >= ANNOUNCES_SETTINGS {
            self.effects.push_back(Effect::Peer(server, PeerMessage::Settings(self.settings_to_announce().into())));
        } else if self.peers.settings.remove(&server).is_some() {
            self.settings.invalidate();
        }
    }

    fn settings_to_announce(&self) -> AnnouncedSettings {
        AnnouncedSettings {
            file: self.file.settings().collect(),
            written: self.file.written_settings().collect(),
            logged_auth: (!self.follows_files()).then(|| self.state.auth()),
        }
    }

    pub(super) fn record_peer_settings(&mut self, server: ServerId, settings: AnnouncedSettings) {
        forget_removed(&mut self.peers.settings, &self.config, &self.cluster);
        self.peers.settings.insert(server, settings);
        self.settings.invalidate();
    }

    /// Announces this server's settings and logs new issues, if anything has changed. Does nothing while this server
    /// catches up, because it then passes through settings that are out of date.
    pub(super) fn update_settings(&mut self) {
        let is_catching_up = !self.apply_progress.is_caught_up()
            && (self.cluster.leader().is_some() || self.state.applied() < self.cluster.commit());
        if self.settings.is_current || is_catching_up {
            return;
        }
        self.settings.is_current = true;
        let announced = self.settings_to_announce();
        if announced != self.settings.announced {
            self.broadcast(ANNOUNCES_SETTINGS, &PeerMessage::Settings(announced.clone().into()));
            self.settings.announced = announced;
        }
        let issues = self.find_config_issues();
        let known = std::mem::replace(&mut self.settings.issues, issues.clone());
        for issue in issues.into_iter().filter(|issue| !known.contains(issue)) {
            let level = if issue.kind == ConfigIssueKind::Note { LogLevel::Info } else { LogLevel::Warn };
            self.log_event(level, issue.text);
        }
    }

    /// Returns the announced settings of this server and of the other members, in the order of their ids.
    fn settings_of_members(&self) -> Vec<(ServerId, AnnouncedSettings)> {
        let of =
            |id| if id == self.me { Some(self.settings_to_announce()) } else { self.peers.settings.get(&id).cloned() };
        self.config.servers.iter().filter_map(|server| Some((server.id, of(server.id)?))).collect()
    }
}
