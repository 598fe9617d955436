//! Occasional leadership transfers requested through the web UI, and final checks of what the servers know about each
//! other.

use syncnet::doors::Codec;
use syncnet::node::Input;
use syncnet::rng::Rng;
use syncnet::talk::{Ask, Doing};
use syncnet::types::{ConnId, FeatureLevel, Origin, Span};

use super::plan::server_id;
use super::world::{Happening, World};

/// The feature level from which servers share presence.
const TELLS: FeatureLevel = FeatureLevel(5);
/// The time between two leadership transfers.
const REST: (u64, u64) = (4_000_000, 20_000_000);

impl World {
    /// Schedules leadership transfers in a quarter of the seeds.
    pub fn somebody_steers(&mut self) {
        let mut rng = Rng::new(self.plan.seed ^ 0x57EE);
        if rng.chance(25) {
            self.later(Span(rng.between(REST.0, REST.1)), Happening::Steer { rng });
        }
    }

    /// Asks the leader to transfer leadership to a random server, which may be lagging or down.
    pub fn steer(&mut self, mut rng: Rng) {
        if !self.storm {
            return;
        }
        let to = server_id(rng.below(self.servers.len() as u64) as usize);
        let next = Span(rng.between(REST.0, REST.1));
        self.later(next, Happening::Steer { rng });
        let leads =
            |at: &usize| self.servers[*at].node().is_some_and(|node| node.cluster().leader() == Some(server_id(*at)));
        let Some(at) = (0..self.servers.len()).find(leads) else { return };
        self.say(|| format!("requesting a leadership transfer from {} to {to}", server_id(at)));
        self.counts.one("hand-overs asked for");
        self.steered_at = Some(self.now);
        self.conns_made += 1;
        let conn = ConnId(self.conns_made);
        self.step(at, Input::ClientCame(conn, Codec::Page, Origin(0)));
        self.step(at, Input::Client(conn, Ask::HandOver { id: 1, to }));
        self.drain(at);
        if self.servers[at].node().is_some() {
            self.step(at, Input::ClientGone(conn));
            self.drain(at);
        }
    }

    /// Checks after convergence that every server's cluster history shows the current leader and no unreachable server.
    pub fn compare_memories(&self) -> Result<(), String> {
        for at in 0..self.servers.len() {
            let Some(node) = self.servers[at].node() else { continue };
            let past = node.past(u64::MAX);
            let leaders = past.changes.iter().filter(|change| change.does == Doing::Leads).map(|change| change.server);
            let leaders: Vec<_> = leaders.collect();
            let silent = past.changes.iter().find(|change| change.does == Doing::Silent);
            if leaders != node.cluster().leader().into_iter().collect::<Vec<_>>() || silent.is_some() {
                return Err(format!(
                    "the cluster history of {} shows leaders {leaders:?} and unreachable server {silent:?}",
                    server_id(at)
                ));
            }
        }
        Ok(())
    }

    /// Checks that every server knows who is connected to the others, if the feature level supports it.
    pub fn compare_presence(&self) -> Result<(), String> {
        for at in 0..self.servers.len() {
            let Some(node) = self.servers[at].node().filter(|node| node.state().level() >= TELLS) else { continue };
            for other in 0..self.servers.len() {
                let there = self.servers[other].node().map(|node| node.present(server_id(other)));
                let told = node.present(server_id(other));
                if there.as_ref().is_some_and(|there| *there != told) {
                    let (at, other) = (server_id(at), server_id(other));
                    return Err(format!("{at} believes {told:?} are connected to {other}, which has {there:?}"));
                }
            }
        }
        Ok(())
    }
}
