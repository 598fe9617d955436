//! The life cycle of a machine in a cluster whose membership changes: it enters service with an empty disk, joins, may
//! move to another address, and is switched off for good. The same machine and server id can enter service again later.

use std::sync::Arc;

use syncnet::config::{Config, ServerConfig};
use syncnet::internals::{accept_join, is_requesting_join};
use syncnet::model::{Member, MemberAddress, MemberChange, Membership};
use syncnet::types::{DirectoryId, LogIndex, RingPosition};

use super::history::peer_port;
use super::requests::Requester;
use crate::sim::plan::{server_config, server_id, server_index};
use crate::sim::world::World;

/// The state of a server that is started with `--join`.
#[derive(Clone, Debug, Default)]
pub struct JoinState {
    is_replica: bool,
}

impl World {
    /// Returns the committed membership's entry for a machine.
    fn listing(&self, at: usize) -> Option<&Member> {
        self.oracle.members.current()?.member(server_id(at))
    }

    pub fn is_member(&self, at: usize) -> bool {
        self.listing(at).is_some()
    }

    /// Returns true if the server is a voter, has just been one, or may be about to become one.
    pub fn may_vote(&self, at: usize) -> bool {
        self.oracle.members.possible_voters().iter().any(|voters| voters.contains(&server_id(at)))
    }

    /// Returns true if the server is a member without which the others are still a quorum.
    pub fn tolerates_loss_of(&self, at: usize) -> bool {
        let possible = self.oracle.members.possible_voters();
        self.is_member(at) && possible.iter().all(|voters| voters.len() > 2 || !voters.contains(&server_id(at)))
    }

    /// Puts a spare machine into service, with a configuration file that lists only itself.
    pub fn add_machine(&mut self, at: usize, ring: RingPosition, is_replica: bool) {
        self.log_trace(|| format!("{} enters service at ring position {ring}", server_id(at)));
        let directory = DirectoryId(self.membership.rng.draw() | 1);
        self.install_empty_disk(at, directory);
        let file = Config { servers: vec![server_config(at, ring)], ..(*self.plan.config).clone() };
        let server = &mut self.servers[at];
        (server.file, server.corrupted) = (Some(Arc::new(file)), false);
        server.join = Some(JoinState { is_replica });
        self.start(at);
    }

    /// Asks the cluster to add a server, if its node wants that.
    pub fn request_join(&mut self, at: usize) {
        let server = &self.servers[at];
        let (Some(own), Some(JoinState { is_replica })) = (server.own_config(), &server.join) else { return };
        let change = MemberChange::Join {
            id: own.id,
            ring: own.ring,
            directory: server.directory,
            address: MemberAddress::of(own),
            is_replica: *is_replica,
        };
        if self.is_joining(at) {
            self.set_goal(Requester::Joiner(at), change);
        }
    }

    /// Returns the membership to start a server's node with, if it has `--join`. A server that already has a log asks a
    /// member for it, but does not wait if none responds.
    pub fn membership_at_start(&mut self, at: usize, has_log: bool) -> Option<(LogIndex, Membership)> {
        self.servers[at].join.as_ref()?;
        if !has_log || !self.is_member(at) || self.membership.rng.chance(50) {
            return None;
        }
        let current = self.oracle.members.current().filter(|current| current.is_dynamic())?;
        Some((self.oracle.members.current_index(), current.clone()))
    }

    pub fn cancel_join(&mut self, at: usize) {
        self.membership.tasks.remove(&Requester::Joiner(at));
    }

    pub(super) fn on_joined(&mut self, at: usize, accepted: (LogIndex, Membership)) {
        if !self.is_joining(at) || self.servers[at].paused {
            return;
        }
        self.cancel_join(at);
        let (now, auth) = (self.servers[at].now(self.now), self.oracle.model().auth());
        if let Some(process) = &mut self.servers[at].process {
            accept_join(&mut process.node, now, accepted, auth);
        }
        self.wake_server(at);
    }

    /// Returns true if the server is running and asks to be added.
    pub fn is_joining(&self, at: usize) -> bool {
        self.servers[at].node().is_some_and(is_requesting_join)
    }

    /// Prepares the restart of a server that has lost its disk, with or without `--join`.
    pub fn rejoin_after_disk_loss(&mut self, at: usize) {
        let is_dynamic = self.oracle.members.current().is_some_and(Membership::is_dynamic);
        let server = &mut self.servers[at];
        if is_dynamic && self.membership.rng.chance(60) {
            server.join.get_or_insert_default();
        } else if is_dynamic {
            // A server whose file lists no other server listens before it forms a cluster, and the members dial it.
            (server.join, server.replaced) = (None, server.file.as_ref().is_some_and(|file| file.servers.len() == 1));
        }
    }

    /// Takes a machine out of service.
    pub fn switch_off(&mut self, at: usize) {
        self.log_trace(|| format!("{} is switched off for good", server_id(at)));
        self.end_process(at, false);
        self.forget_detached_drive(at);
        let is_member = self.is_member(at);
        let server = &mut self.servers[at];
        (server.file, server.config, server.join, server.trigger) = (None, None, None, None);
        server.powered = false;
        server.corrupted &= is_member;
    }

    /// Makes a member fail for good, if the cluster can tolerate that.
    pub fn destroy_machine(&mut self, at: usize) {
        if self.others_hold_everything(at) {
            self.coverage.increment("machines destroyed");
            self.mark_corrupted(at);
            self.switch_off(at);
        }
    }

    /// Handles a server that exits because its data directory is retired.
    pub fn on_removed(&mut self, at: usize) {
        // The server may have learned of the commit in this very iteration.
        self.observe(at);
        if !self.is_retired(at) {
            return self.fail(format!("{} exited, but has not been removed", server_id(at)));
        }
        self.coverage.increment("removed servers that exited");
        self.end_process(at, true);
        let was_dropped = self.oracle.members.was_dropped_with(server_id(at), self.servers[at].directory);
        if self.is_member(at) && was_dropped && !self.has_detached_drive(at) {
            // The server was removed and added again, and the disk from before its removal has returned.
            self.join_with_empty_disk(at);
        } else if self.is_member(at) {
            // Its old disk has returned while its file has another address than the cluster lists.
            self.move_to_listed_address(at);
        } else if !self.has_detached_drive(at) {
            self.switch_off(at);
        }
    }

    /// Does what a removed server's last message says: starts it with `--join` and an empty data directory.
    fn join_with_empty_disk(&mut self, at: usize) {
        self.log_trace(|| format!("{} joins again with an empty disk", server_id(at)));
        let directory = DirectoryId(self.membership.rng.draw() | 1);
        self.mark_corrupted(at);
        self.install_empty_disk(at, directory);
        self.servers[at].join.get_or_insert_default();
        self.start(at);
    }

    fn is_retired(&self, at: usize) -> bool {
        self.oracle.members.current().is_some_and(|current| current.retired.contains(&self.servers[at].directory))
    }

    pub(super) fn is_at_listed_address(&self, at: usize) -> bool {
        self.listing(at).zip(self.servers[at].own_config()).is_none_or(|(it, own)| peer_port(it) == own.peer_port)
    }

    /// Does what an operator has to do on the machines themselves.
    pub(super) fn maintain_machines(&mut self) {
        for at in 0..self.servers.len() {
            if !self.is_at_listed_address(at) {
                self.move_to_listed_address(at);
            }
            if self.oracle.members.current().is_none() || self.is_member(at) || self.is_joining(at) {
                continue;
            }
            if !self.servers[at].is_in_service() {
                self.servers[at].corrupted = false;
            } else if !self.faults_active && self.servers[at].process.is_some() && !self.can_learn_of_removal(at) {
                self.coverage.increment("removed servers that could not be told");
                self.switch_off(at);
            }
        }
    }

    /// Returns false for a server that had lost its disk when it was removed, or that dials none of today's members.
    fn can_learn_of_removal(&self, at: usize) -> bool {
        let members = self.oracle.members.current().into_iter().flat_map(|current| &current.members);
        self.is_retired(at)
            && members.map(|it| server_index(it.id)).any(|to| self.dials(at, to) && self.has_address(at, to))
    }

    /// Edits a server's file after `set-address`, and restarts the server.
    fn move_to_listed_address(&mut self, at: usize) {
        let Some(peer_port) = self.listing(at).map(peer_port) else { return };
        self.log_trace(|| format!("{} moves to peer port {peer_port}", server_id(at)));
        let server = &mut self.servers[at];
        for file in [&mut server.file, &mut server.config].into_iter().flatten() {
            let own = Arc::make_mut(file).servers.iter_mut().filter(|own| own.id == server.id);
            own.for_each(|own| *own = ServerConfig { peer_port, ..own.clone() });
        }
        self.kill(at);
        self.start(at);
    }

    /// Restarts the clients that were cut off until none of the servers that they knew was left.
    pub(super) fn restart_stranded_clients(&mut self) {
        for at in 0..self.clients.len() {
            let client = &self.clients[at];
            if !client.known_servers.iter().any(|&server| self.servers[server].is_in_service()) {
                self.coverage.increment("clients that knew no remaining server");
                self.restart_client(at);
            }
        }
    }
}
