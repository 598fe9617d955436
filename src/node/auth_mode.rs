//! Determines the effective `auth` mode. This is the strictest mode among the replicated value and the settings of all
//! servers.

use std::collections::BTreeMap;

use super::feature_levels::ACCOUNTS_LEVEL;
use super::{Effect, LogLevel, Node};
use crate::model::AuthMode;
use crate::protocol::wire::peer::{ANNOUNCES_AUTH, PeerMessage};
use crate::types::{LogIndex, ServerId};

/// What this server knows about the `auth` settings in the cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct AuthPolicy {
    /// The last setting that each peer reported. It is kept when the link goes down, so that an outage never relaxes
    /// the mode.
    peers: BTreeMap<ServerId, AuthMode>,
    /// The effective mode that open connections were last checked against; `None` before the first check.
    enforced: Option<AuthMode>,
    /// The cluster's mode as known at startup. It applies until this server serves clients and has reached the index.
    at_startup: Option<(AuthMode, LogIndex)>,
}

impl Node {
    /// Returns the effective mode, which is the strictest among the replicated value and all known server settings.
    ///
    /// If any server runs a release without account support, the cluster stays open instead, because no user could log
    /// in.
    #[must_use]
    pub fn auth(&self) -> AuthMode {
        // A low feature level is not sufficient evidence, because the disk may be new or the log may not be replayed
        // yet.
        let predates_accounts = self.state.level() < ACCOUNTS_LEVEL
            && self.apply_progress.is_caught_up()
            && self.peer_levels.values().any(|level| *level < ACCOUNTS_LEVEL);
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
    }

    fn auth_at_startup(&self) -> AuthMode {
        self.access.mode.at_startup.map_or(AuthMode::Open, |(auth, _)| auth)
    }

    fn strictest_configured(&self) -> AuthMode {
        self.access.mode.peers.values().copied().fold(self.config.chat.auth, AuthMode::max)
    }

    /// Returns the mode that this server should replicate as the leader. The mode is relaxed only if the settings of
    /// all servers are known.
    pub(super) fn auth_to_replicate(&self) -> AuthMode {
        let knows_all = self.access.mode.peers.len() + 1 >= self.config.servers.len();
        if knows_all { self.strictest_configured() } else { self.strictest_configured().max(self.state.auth()) }
    }

    /// Sends this server's setting over a new link, if the peer's protocol version supports that message.
    pub(super) fn announce_auth(&mut self, server: ServerId, version: u16) {
        if version >= ANNOUNCES_AUTH {
            self.effects.push_back(Effect::Peer(server, PeerMessage::ConfiguredAuth(self.config.chat.auth)));
        } else {
            self.access.mode.peers.remove(&server);
        }
    }

    pub(super) fn record_peer_auth(&mut self, server: ServerId, auth: AuthMode) {
        let own = self.config.chat.auth;
        if self.access.mode.peers.insert(server, auth) != Some(auth) && auth != own {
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
        }
        let auth = self.auth();
        let before = self.access.mode.enforced.replace(auth).unwrap_or(self.config.chat.auth);
        if auth == before {
            return;
        }
        let (from, to, own) = (before.name(), auth.name(), self.config.chat.auth.name());
        let level = if to == own { LogLevel::Info } else { LogLevel::Warn };
        self.log_event(
            level,
            format!("effective auth changed from \"{from}\" to \"{to}\" (configured here: \"{own}\")"),
        );
        if auth > before {
            self.recheck_auth_mode();
        }
    }
}
