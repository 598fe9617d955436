//! The effective `auth` mode: the strictest of the replicated value and of the configuration of every server.

use std::collections::BTreeMap;

use super::feature_levels::ACCOUNTS_LEVEL;
use super::{Effect, LogLevel, Node};
use crate::model::AuthMode;
use crate::protocol::wire::peer::{ANNOUNCES_AUTH, PeerMessage};
use crate::types::ServerId;

/// What this server knows about the `auth` settings in the cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct AuthPolicy {
    /// The last setting that each peer reported. It outlives the link, so that an outage never relaxes the mode.
    peers: BTreeMap<ServerId, AuthMode>,
    /// The effective mode that open connections were last checked against; `None` before the first check.
    enforced: Option<AuthMode>,
}

impl Node {
    /// Returns the effective mode: the strictest of the replicated value and all known configurations.
    ///
    /// The exception is a cluster with a server whose release has no accounts. It stays open, because no user could log
    /// in.
    #[must_use]
    pub fn auth(&self) -> AuthMode {
        // A low level alone proves nothing: the disk may be new, or the log not yet replayed.
        let predates_accounts = self.state.level() < ACCOUNTS_LEVEL
            && self.apply_progress.is_caught_up()
            && self.peer_levels.values().any(|level| *level < ACCOUNTS_LEVEL);
        if predates_accounts { AuthMode::Open } else { self.state.auth().max(self.strictest_configured()) }
    }

    fn strictest_configured(&self) -> AuthMode {
        self.access.mode.peers.values().copied().fold(self.config.chat.auth, AuthMode::max)
    }

    /// Returns the mode that a leader replicates. It is lowered only if the setting of every server is known.
    pub(super) fn auth_to_replicate(&self) -> AuthMode {
        let knows_all = self.access.mode.peers.len() + 1 >= self.config.servers.len();
        if knows_all { self.strictest_configured() } else { self.strictest_configured().max(self.state.auth()) }
    }

    /// Sends this server's setting over a new link, if the peer's version has the message.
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
                "{server} has auth = \"{theirs}\", but this server has \"{own}\": the stricter applies; \
                 set the same value on all servers"
            );
            self.log_event(LogLevel::Warn, text);
        }
    }

    /// Logs a change of the effective mode, and applies a stricter one to open connections.
    pub(super) fn enforce_auth(&mut self) {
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
