//! Determines the effective `auth` mode. This is the stricter of the replicated value and this server's file. While the
//! cluster follows its files, those of the other members count too.

use super::View;
use crate::config::{ServerConfig, Setting};
use crate::model::AuthMode;
use crate::types::{FeatureLevel, LogIndex, ServerId};

/// What this server knows about the `auth` settings in the cluster.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct AuthPolicy {
    /// The effective mode that open connections were last checked against; `None` before the first check.
    pub enforced: Option<AuthMode>,
    /// The cluster's mode as known at startup. It applies until this server serves clients and has reached the index.
    pub at_startup: Option<(AuthMode, LogIndex)>,
    /// Whether `at_startup` is only the safest guess.
    pub is_assumed: bool,
}

impl View {
    /// Returns the effective mode, which is the strictest among the replicated value and the files that count.
    ///
    /// If any server runs a release without account support, the cluster stays open instead, because no user could log
    /// in.
    pub fn auth(&self) -> AuthMode {
        // A low feature level is not sufficient evidence, because the disk may be new or the log may not be replayed
        // yet.
        let predates_accounts = self.state.level() < FeatureLevel::ACCOUNTS
            && self.apply_progress.is_caught_up()
            && self.peers.levels.values().any(|level| *level < FeatureLevel::ACCOUNTS);
        if predates_accounts {
            AuthMode::Open
        } else {
            self.state.auth().max(self.strictest_configured()).max(self.auth_at_startup())
        }
    }

    /// Returns the mode from `Node::require_auth_until_caught_up` while it applies.
    pub fn auth_before_catch_up(&self) -> AuthMode {
        self.auth_policy.at_startup.map_or(AuthMode::Open, |(auth, _)| auth)
    }

    /// Returns whether the effective mode may relax once this server has caught up.
    pub fn is_auth_provisional(&self) -> bool {
        self.auth_before_catch_up() > self.state.auth().max(self.strictest_configured())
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
    pub fn file_counts(&self, server: ServerId) -> bool {
        self.follows_files() && self.config.server(server).is_some()
    }

    /// Returns the mode that this server should replicate as the leader. Files relax the mode only while the cluster
    /// follows them, and only if all of them are known.
    pub fn auth_to_replicate(&self) -> AuthMode {
        let logged = self.state.auth();
        if self.state.env().recorded.get(Setting::Auth(logged)).is_some() {
            return logged;
        }
        let is_known = |server: &ServerConfig| server.id == self.me || self.peers.auth.contains_key(&server.id);
        let may_relax = self.follows_files() && self.config.servers.iter().all(is_known);
        if may_relax { self.strictest_configured() } else { self.strictest_configured().max(logged) }
    }
}
