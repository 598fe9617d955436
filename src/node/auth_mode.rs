//! Determines the effective `auth` mode. This is the stricter of the replicated value and this server's file. While the
//! cluster follows its files, those of the other members count too.

use super::feature_levels::ACCOUNTS_LEVEL;
use super::peers::forget_removed;
use super::{Effect, LogLevel, Node};
use crate::config::{ServerConfig, Setting};
use crate::model::AuthMode;
use crate::protocol::wire::peer::{ANNOUNCES_AUTH, PeerMessage};
use crate::types::{LogIndex, ServerId};

/// What this server knows about the `auth` settings in the cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct AuthPolicy {
    /// The effective mode that open connections were last checked against; `None` before the first check.
    enforced: Option<AuthMode>,
    /// The cluster's mode as known at startup. It applies until this server serves clients and has reached the index.
    at_startup: Option<(AuthMode, LogIndex)>,
}

impl Node {
    /// Returns the effective mode, which is the strictest among the replicated value and the files that count.
    ///
    /// If any server runs a release without account support, the cluster stays open instead, because no user could log
    /// in.
    #[must_use]
    pub fn auth(&self) -> AuthMode {
        // A low feature level is not sufficient evidence, because the disk may be new or the log may not be replayed
        // yet.
        let predates_accounts = self.state.level() < ACCOUNTS_LEVEL
            && self.apply_progress.is_caught_up()
            && self.peers.levels.values().any(|level| *level < ACCOUNTS_LEVEL);
        if predates_accounts {
            AuthMode::Open
        } else {
            self.state.auth().max(self.strictest_configured()).max(self.auth_at_startup())
        }
    }

    /// Enforces at least `auth` until this server has caught up, including the entry at `index`. Before that, its state
    /// shows only how open the cluster once was, and its file may not mention `auth` at all.
    pub(crate) fn require_auth_until_caught_up(&mut self, auth: AuthMode, index: LogIndex) {
        self.access.mode.at_startup = Some((auth, index));
        self.refresh_config();
    }

    /// Returns the mode from [`Node::require_auth_until_caught_up`] while it applies.
    pub(super) fn auth_before_catch_up(&self) -> AuthMode {
        self.access.mode.at_startup.map_or(AuthMode::Open, |(auth, _)| auth)
    }

    fn auth_at_startup(&self) -> AuthMode {
        // A server with an empty or old data directory may not have reached the entry that restricts access.
        let of_peers = (!self.apply_progress.is_caught_up()).then(|| self.peers.logged_auth()).flatten();
        self.auth_before_catch_up().max(of_peers.unwrap_or_default())
    }

    fn strictest_configured(&self) -> AuthMode {
        let own = self.file.chat.auth;
        let stricter = self.peers.auth.iter().filter(|(id, auth)| **auth > own && self.file_counts(**id));
        stricter.map(|(_, auth)| *auth).fold(own, AuthMode::max)
    }

    /// Returns whether the file of another server affects this one. A server may connect before it is a member.
    fn file_counts(&self, server: ServerId) -> bool {
        self.follows_files() && self.config.server(server).is_some()
    }

    /// Returns the mode that this server should replicate as the leader. Files relax the mode only while the cluster
    /// follows them, and only if all of them are known.
    pub(super) fn auth_to_replicate(&self) -> AuthMode {
        let logged = self.state.auth();
        if self.state.recorded().get(Setting::Auth(logged)).is_some() {
            return logged;
        }
        let is_known = |server: &ServerConfig| server.id == self.me || self.peers.auth.contains_key(&server.id);
        let may_relax = self.follows_files() && self.config.servers.iter().all(is_known);
        if may_relax { self.strictest_configured() } else { self.strictest_configured().max(logged) }
    }

    /// Sends this server's setting over a new link, if the peer's protocol version supports that message.
    pub(super) fn announce_auth(&mut self, server: ServerId, version: u16) {
        if version >= ANNOUNCES_AUTH {
            self.effects.push_back(Effect::Peer(server, PeerMessage::ConfiguredAuth(self.file.chat.auth)));
        } else {
            self.peers.auth.remove(&server);
        }
    }

    pub(super) fn record_peer_auth(&mut self, server: ServerId, auth: AuthMode) {
        let own = self.file.chat.auth;
        forget_removed(&mut self.peers.auth, &self.config, &self.cluster);
        let is_news = self.peers.auth.insert(server, auth) != Some(auth);
        if is_news && auth != own && self.file_counts(server) && self.cluster.membership_at_join().is_none() {
            let (theirs, own) = (auth.name(), own.name());
            let text = format!(
                "{server} has auth = \"{theirs}\", but this server has \"{own}\": the stricter setting applies; \
                 set the same value on all servers"
            );
            self.log_event(LogLevel::Warn, text);
        }
    }

    /// Logs any change of the effective mode. If the mode became stricter, rechecks the open connections.
    pub(super) fn enforce_auth(&mut self) {
        if self.access.mode.at_startup.is_some_and(|(_, index)| self.state.applied() >= index) && self.is_serving() {
            self.access.mode.at_startup = None;
            self.refresh_config();
        }
        let auth = self.auth();
        let before = self.access.mode.enforced.replace(auth).unwrap_or(self.config.chat.auth);
        if auth == before {
            return;
        }
        let (from, to, own) = (before.name(), auth.name(), self.file.chat.auth.name());
        let level = if to == own || !self.follows_files() { LogLevel::Info } else { LogLevel::Warn };
        self.log_event(
            level,
            format!("effective auth changed from \"{from}\" to \"{to}\" (configured here: \"{own}\")"),
        );
        if auth > before {
            self.recheck_auth_mode();
        }
    }
}
