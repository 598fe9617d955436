//! Occasional leadership transfers requested through the web UI, and final checks of what the servers know about each
//! other.

use syncnet::model::{Request, ServerActivity};
use syncnet::node::Input;
use syncnet::protocol::Codec;
use syncnet::types::{ConnId, FeatureLevel, Origin, Span};
use syncnet::util::rng::Rng;

use super::plan::server_id;
use super::world::{SimEvent, World};

/// The feature level from which servers share presence.
const PRESENCE_LEVEL: FeatureLevel = FeatureLevel(5);
/// The minimum and maximum time between leadership transfers, in microseconds.
const TRANSFER_INTERVAL: (u64, u64) = (4_000_000, 20_000_000);

impl World {
    /// Schedules leadership transfers in a quarter of the seeds.
    pub fn schedule_leadership_transfers(&mut self) {
        let mut rng = Rng::new(self.plan.seed ^ 0x57EE);
        if rng.chance(25) {
            self.schedule_after(
                Span(rng.between(TRANSFER_INTERVAL.0, TRANSFER_INTERVAL.1)),
                SimEvent::TransferLeadership { rng },
            );
        }
    }

    /// Asks the leader to transfer leadership to a random server, which may be lagging or down.
    pub fn request_leadership_transfer(&mut self, mut rng: Rng) {
        if !self.faults_active {
            return;
        }
        let to = server_id(*rng.pick(&self.in_service()).expect("a machine in service"));
        let next = Span(rng.between(TRANSFER_INTERVAL.0, TRANSFER_INTERVAL.1));
        self.schedule_after(next, SimEvent::TransferLeadership { rng });
        let leads =
            |at: &usize| self.servers[*at].node().is_some_and(|node| node.cluster().leader() == Some(server_id(*at)));
        let Some(at) = (0..self.servers.len()).find(leads) else { return };
        self.log_trace(|| format!("requesting a leadership transfer from {} to {to}", server_id(at)));
        self.coverage.increment("leadership transfers requested");
        self.last_transfer_at = Some(self.now);
        self.conn_count += 1;
        let conn = ConnId(self.conn_count);
        self.step(at, Input::ClientCame(conn, Codec::WebUi, Origin(0)));
        self.step(at, Input::Client(conn, Request::HandOver { id: 1, to }));
        self.drain(at);
        if self.servers[at].node().is_some() {
            self.step(at, Input::ClientGone(conn));
            self.drain(at);
        }
    }

    /// Checks after convergence that every server's cluster history shows the current leader and no unreachable server.
    pub fn check_cluster_history(&self) -> Result<(), String> {
        for (at, server) in self.servers.iter().enumerate() {
            let Some(node) = server.node() else { continue };
            let history = node.cluster_history(u64::MAX);
            let leaders = history
                .changes
                .iter()
                .filter(|change| change.does == ServerActivity::Leads)
                .map(|change| change.server);
            let leaders: Vec<_> = leaders.collect();
            let silent = history.changes.iter().find(|change| change.does == ServerActivity::Silent);
            if leaders != node.cluster().leader().into_iter().collect::<Vec<_>>() || silent.is_some() {
                return Err(format!(
                    "the cluster history of {} shows leaders {leaders:?} and unreachable server {silent:?}",
                    server_id(at)
                ));
            }
        }
        Ok(())
    }

    /// Checks that every server knows which users are connected to the other servers, if the feature level supports
    /// presence.
    pub fn check_presence(&self) -> Result<(), String> {
        for at in 0..self.servers.len() {
            let Some(node) = self.servers[at].node().filter(|node| node.state().level() >= PRESENCE_LEVEL) else {
                continue;
            };
            for (other, server) in self.servers.iter().enumerate() {
                let actual = server.node().map(|node| node.present(server_id(other)));
                let reported = node.present(server_id(other));
                if actual.as_ref().is_some_and(|actual| *actual != reported) {
                    let (at, other) = (server_id(at), server_id(other));
                    return Err(format!("{at} believes {reported:?} are connected to {other}, which has {actual:?}"));
                }
            }
        }
        Ok(())
    }
}
