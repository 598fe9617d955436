//! Cluster-wide settings and reloads of the configuration file.
//!
//! The servers follow their files until an administrator sets a value or the membership becomes dynamic. The leader then
//! records its own values for all other settings, and from then on the log overrides the files. `issues` reports where
//! they disagree, and `requests` serves `syncnetctl config`.

mod issues;
mod requests;
mod sign_on;

pub(in crate::node) use requests::{check_setting, describe_settings};
pub(in crate::node) use sign_on::{compare_sign_on_rules, decides_roles};

use std::sync::Arc;

use crate::config::{Config, Setting, SettingSet, SignOnRules};
use crate::model::{ConfigIssue, ConfigIssueKind, Response};
use crate::node::view::forget_removed;
use crate::node::{Context, Effect, LogLevel, Node, View, context};
use crate::protocol::Codec;
use crate::protocol::wire::peer::{
    ANNOUNCES_AUTH, ANNOUNCES_SETTINGS, ANNOUNCES_SIGN_ON_RULES, AnnouncedSettings, PeerMessage,
};
use crate::types::{LogIndex, ServerId};

/// What this server knows about the configuration files of the cluster.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct SettingsMonitor {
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

    /// Announces this server's settings and logs new issues, if anything has changed. Does nothing while this server
    /// catches up, because it then passes through settings that are out of date.
    pub fn update(&mut self, cx: &mut Context<'_>) {
        let is_catching_up = !cx.apply_progress.is_caught_up()
            && (cx.cluster.leader().is_some() || cx.state.applied() < cx.cluster.commit());
        if self.is_current || is_catching_up {
            return;
        }
        self.is_current = true;
        let announced = settings_to_announce(cx);
        if announced != self.announced {
            broadcast(cx, ANNOUNCES_SETTINGS, &PeerMessage::Settings(announced.clone().into()));
            self.announced = announced;
        }
        let issues = self.find_config_issues(cx);
        let known = std::mem::replace(&mut self.issues, issues.clone());
        for issue in issues.into_iter().filter(|issue| !known.contains(issue)) {
            let level = if issue.kind == ConfigIssueKind::Note { LogLevel::Info } else { LogLevel::Warn };
            cx.output.log_event(level, issue.text);
        }
    }
}

impl Node {
    /// Recomputes the effective configuration, and announces it if it has changed.
    pub(in crate::node) fn refresh_config(&mut self) {
        let mut config = Config {
            servers: self.view.cluster.servers(),
            ..self.view.file.with_recorded(&self.view.state.env().recorded)
        };
        config.set_default_plain(config.chat.auth.max(self.view.auth_before_catch_up()));
        self.settings.invalidate();
        if config != *self.view.config {
            let old = std::mem::replace(&mut self.view.config, Arc::new(config));
            self.output.emit(Effect::Config(Arc::clone(&self.view.config)));
            self.on_config_changed(&old);
        }
    }

    /// Recomputes the effective configuration if the log has changed what it depends on.
    pub(in crate::node) fn follow_recorded_settings(&mut self) {
        let (recorded, index) =
            (&self.view.state.env().recorded, self.view.cluster.membership().map(|(index, _)| index));
        if self.settings.followed.0 != *recorded || self.settings.followed.1 != index {
            self.settings.followed = (recorded.clone(), index);
            self.refresh_config();
        }
    }

    /// Applies a reloaded file, or records that it was invalid.
    pub(in crate::node) fn reload(&mut self, new: Option<Arc<Config>>) {
        self.settings.invalidate();
        self.settings.is_file_invalid = new.is_none();
        let Some(new) = new else { return };
        let file = self.view.file.reloaded(&new);
        let settings = file.settings().zip(self.view.file.settings()).filter(|(new, old)| new != old);
        let changed: Vec<_> =
            settings.map(|(new, _)| new.key()).chain(self.view.file.changed_local_keys(&file)).collect();
        if !changed.is_empty() {
            self.output.log_event(LogLevel::Info, format!("reloaded the configuration file: {}", changed.join(", ")));
        }
        if file.chat.auth != self.view.file.chat.auth {
            broadcast(context!(self), ANNOUNCES_AUTH, &PeerMessage::ConfiguredAuth(file.chat.auth));
        }
        let old_rules = sign_on::own_rules(&self.view);
        self.view.file = Arc::new(file);
        self.settings.reloaded = Some(new);
        self.refresh_config();
        let rules = sign_on::own_rules(&self.view);
        if rules != old_rules {
            broadcast(context!(self), ANNOUNCES_SIGN_ON_RULES, &PeerMessage::SignOnRules(rules.into_iter().collect()));
        }
    }

    /// Passes a change of the effective configuration on to consensus, the clients and the server log.
    pub(super) fn on_config_changed(&mut self, old: &Config) {
        let config = Arc::clone(&self.view.config);
        self.view.cluster.reconfigure(&config);
        for (new, old) in config.settings().zip(old.settings()).filter(|(new, old)| new != old) {
            // Changes of the mode are logged when they are enforced.
            if !matches!(new, Setting::Auth(_)) {
                self.output.log_event(LogLevel::Info, format!("{} is now {new} instead of {old}", new.key()));
            }
        }
        // What follows from an assumed mode is not worth a warning.
        let known_warnings = if self.view.auth_policy.is_assumed { config.warnings() } else { old.warnings() };
        for warning in config.warnings().into_iter().filter(|warning| !known_warnings.contains(warning)) {
            self.output.log_event(LogLevel::Warn, warning);
        }
        if config.chat.message_size_max != old.chat.message_size_max {
            for conn in self.view.connections.ids() {
                let codec = self.view.connections.get(conn).and_then(|connection| connection.codec);
                if matches!(codec, Some(Codec::Native(2..) | Codec::WebUi)) {
                    self.reply(conn, Response::MessageLimit { bytes: config.chat.message_size_max as u32 });
                }
            }
        }
    }

    /// Sends this server's settings over a new link, if the peer's protocol version supports that message.
    pub(in crate::node) fn announce_settings(&mut self, server: ServerId, version: u16) {
        if version >= ANNOUNCES_SETTINGS {
            self.output.emit(Effect::Peer(server, PeerMessage::Settings(settings_to_announce(&self.view).into())));
        } else if self.view.peers.settings.remove(&server).is_some() {
            self.settings.invalidate();
        }
        if version >= ANNOUNCES_SIGN_ON_RULES {
            let rules = sign_on::own_rules(&self.view).into_iter().collect();
            self.output.emit(Effect::Peer(server, PeerMessage::SignOnRules(rules)));
        } else if self.view.peers.sign_on_rules.remove(&server).is_some() {
            self.settings.invalidate();
        }
    }

    pub(in crate::node) fn record_sign_on_rules(&mut self, server: ServerId, rules: SignOnRules) {
        forget_removed(&mut self.view.peers.sign_on_rules, &self.view.config, &self.view.cluster);
        self.view.peers.sign_on_rules.insert(server, rules);
        self.settings.invalidate();
    }

    pub(in crate::node) fn record_peer_settings(&mut self, server: ServerId, settings: AnnouncedSettings) {
        forget_removed(&mut self.view.peers.settings, &self.view.config, &self.view.cluster);
        self.view.peers.settings.insert(server, settings);
        self.settings.invalidate();
    }
}

/// Sends a message to the connected servers that support this version of the peer protocol.
fn broadcast(cx: &mut Context<'_>, version: u16, message: &PeerMessage) {
    let supports = |server: &ServerId| cx.peers.supports(*server, version);
    let servers: Vec<_> = cx.cluster.links().filter(supports).collect();
    cx.output.emit_all(servers.into_iter().map(|server| Effect::Peer(server, message.clone())));
}

fn settings_to_announce(view: &View) -> AnnouncedSettings {
    AnnouncedSettings {
        file: view.file.settings().collect(),
        written: view.file.written_settings().collect(),
        logged_auth: (!view.follows_files()).then(|| view.state.auth()),
    }
}

/// Returns the announced settings of this server and of the other members, in the order of their ids.
fn settings_of_members(view: &View) -> Vec<(ServerId, AnnouncedSettings)> {
    let of = |id| if id == view.me { Some(settings_to_announce(view)) } else { view.peers.settings.get(&id).cloned() };
    view.config.servers.iter().filter_map(|server| Some((server.id, of(server.id)?))).collect()
}
