//! Exchanges the `auth` mode with the other servers, and enforces its changes.

use crate::consensus::JoinStage;
use crate::model::AuthMode;
use crate::node::view::forget_removed;
use crate::node::{Effect, LogLevel, Node};
use crate::protocol::wire::peer::{ANNOUNCES_AUTH, PeerMessage};
use crate::types::{LogIndex, ServerId};

impl Node {
    /// Enforces at least the `known` mode until this server has caught up, including the entry at that index. Before
    /// that, its state shows only how open the cluster once was. The file of a joining server may not mention `auth` at
    /// all, so it assumes the strictest mode if it knows none.
    pub(in crate::node) fn require_auth_until_caught_up(&mut self, known: Option<(AuthMode, LogIndex)>) {
        let policy = &mut self.view.auth_policy;
        policy.is_assumed = known.is_none() && self.view.cluster.join_stage() == JoinStage::Requesting;
        policy.at_startup = known.or(policy.is_assumed.then_some((AuthMode::Closed, LogIndex(0))));
        self.refresh_config();
    }

    /// Sends this server's setting over a new link, if the peer's protocol version supports that message.
    pub(in crate::node) fn announce_auth(&mut self, server: ServerId, version: u16) {
        if version >= ANNOUNCES_AUTH {
            self.output.emit(Effect::Peer(server, PeerMessage::ConfiguredAuth(self.view.file.chat.auth)));
        } else {
            self.view.peers.auth.remove(&server);
        }
    }

    pub(in crate::node) fn record_peer_auth(&mut self, server: ServerId, auth: AuthMode) {
        let own = self.view.file.chat.auth;
        forget_removed(&mut self.view.peers.auth, &self.view.config, &self.view.cluster);
        let is_news = self.view.peers.auth.insert(server, auth) != Some(auth);
        if is_news && auth != own && self.view.file_counts(server) && self.view.cluster.membership_at_join().is_none() {
            let (theirs, own) = (auth.name(), own.name());
            let text = format!(
                "{server} has auth = \"{theirs}\", but this server has \"{own}\": the stricter setting applies; \
                 set the same value on all servers"
            );
            self.output.log_event(LogLevel::Warn, text);
        }
    }

    /// Logs any change of the effective mode. If the mode became stricter, rechecks the open connections.
    pub(super) fn enforce_auth(&mut self) {
        if self.view.auth_policy.at_startup.is_some_and(|(_, index)| self.view.state.applied() >= index)
            && self.view.is_current()
        {
            (self.view.auth_policy.at_startup, self.view.auth_policy.is_assumed) = (None, false);
            self.refresh_config();
        }
        // An assumed mode applies from the start, so no connection predates it.
        if self.view.auth_policy.is_assumed {
            return;
        }
        let auth = self.view.auth();
        let before = self.view.auth_policy.enforced.replace(auth).unwrap_or(self.view.config.chat.auth);
        if auth == before {
            return;
        }
        let (from, to, own) = (before.name(), auth.name(), self.view.file.chat.auth.name());
        let level = if to == own || !self.view.follows_files() { LogLevel::Info } else { LogLevel::Warn };
        self.output.log_event(
            level,
            format!("effective auth changed from \"{from}\" to \"{to}\" (configured here: \"{own}\")"),
        );
        if auth > before {
            self.recheck_auth_mode();
        }
    }
}
