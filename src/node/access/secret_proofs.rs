//! Clients that prove the cluster secret on the operator channel. The server runs the handshake; the node limits failed
//! attempts and grants the identity.

use crate::config::Secret;
use crate::limits;
use crate::node::output::CredentialKind;
use crate::node::{Caller, Node, RateLimiter};
use crate::types::{ConnId, Now, Origin, Tick};

/// The failed proofs of each network.
#[derive(Clone, Debug)]
pub(in crate::node) struct FailedProofs(RateLimiter<Origin>);

impl Default for FailedProofs {
    fn default() -> FailedProofs {
        FailedProofs(RateLimiter::new(limits::LOGIN_ATTEMPT_BURST))
    }
}

impl Node {
    /// Returns the cluster's name and its current secrets.
    pub(crate) fn cluster_credentials(&self) -> (&str, &[Secret]) {
        (&self.view.config.name, &self.view.config.secrets)
    }

    /// Returns whether a network is within the limit for failed proofs.
    pub(crate) fn may_prove_secret(&self, now: Tick, origin: Origin) -> bool {
        self.failed_proofs.0.wait(now, &origin).is_none()
    }

    /// Counts a failed proof like a wrong password. Each server enforces its share of the cluster-wide limit.
    pub(crate) fn record_wrong_secret(&mut self, now: Now, origin: Origin) {
        self.clocks.set_time(&mut self.view, now);
        let cost = limits::LOGIN_ATTEMPT_COST.times(self.view.config.servers.len() as u64);
        self.failed_proofs.0.spend(now.tick, origin, cost);
        self.output.record_rejection(self.view.now.tick, CredentialKind::ClusterSecret, Some(origin));
    }

    /// Makes a connection the operator, and welcomes it again as after `Identify`.
    pub(in crate::node) fn on_secret_proved(&mut self, conn: ConnId) {
        if !self.view.config.secrets.is_empty() {
            self.set_caller(conn, Caller::OperatorChannel);
        }
        self.welcome(conn);
    }
}
