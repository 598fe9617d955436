//! Keeps the links, the heartbeat socket and the addresses of the other servers consistent with each other.

use super::LoopContext;
use super::peers::Peers;
use super::peers::addresses::AddressBook;
use super::peers::datagrams::{HeartbeatSocket, ReceivedDatagram};
use crate::config::{Secret, ServerConfig};
use crate::node::{Input, JoinEvent, Node};
use crate::protocol::wire::clocks::ClockMessage;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::Now;

pub(super) struct PeerNetwork {
    pub links: Peers,
    pub datagrams: HeartbeatSocket,
    addresses: AddressBook,
}

impl PeerNetwork {
    pub fn new(links: Peers, datagrams: HeartbeatSocket, addresses: AddressBook) -> PeerNetwork {
        PeerNetwork { links, datagrams, addresses }
    }

    /// Returns whether a peer link or the heartbeat socket has work left. File links do not count.
    pub fn is_busy(&self) -> bool {
        self.links.is_busy() || self.datagrams.ready
    }

    pub fn unadvertised(&self) -> impl Iterator<Item = &ServerConfig> + Clone {
        self.addresses.unadvertised()
    }

    pub fn set_secrets(&mut self, secrets: &[Secret]) {
        self.datagrams.set_secrets(secrets.to_vec());
        self.links.set_secrets(secrets.to_vec());
    }

    pub fn set_members(&mut self, members: &[ServerConfig], context: &mut LoopContext<'_>) {
        if let Err(error) = self.addresses.set_members(members) {
            log::error!("cannot spawn resolver thread: {error}; members with new host names are not dialed");
        }
        self.update_addresses(context);
    }

    /// Applies the results of host name lookups.
    pub fn collect_lookups(&mut self, context: &mut LoopContext<'_>) {
        if self.addresses.collect_lookups() {
            self.update_addresses(context);
        }
    }

    /// Reads datagrams and peer links and passes the results to the node.
    pub fn read(&mut self, node: &mut Node, scratch: &mut [u8], context: &mut LoopContext<'_>) {
        let now = context.now;
        for received in self.datagrams.read(&node.sender(), now.tick) {
            let server = match received {
                ReceivedDatagram::Datagram(server, directory, datagram) => {
                    node.step(now, Input::Datagram(server, directory, datagram));
                    // The identity includes the cluster and its members, which any step may change.
                    context.sender = node.sender();
                    server
                }
                ReceivedDatagram::Unknown(server) => server,
            };
            self.links.on_datagram(server, context);
        }
        if self.datagrams.take_cluster_hint() {
            node.on_join_event(now, JoinEvent::ClusterHeard);
        }
        self.links.read(scratch, context);
        for sender in self.links.take_outsiders() {
            node.on_join_event(now, JoinEvent::OtherCluster(sender));
        }
        self.forward_inputs(node, now);
    }

    /// Passes the inputs from the links to the node. Returns whether there were any.
    pub fn forward_inputs(&mut self, node: &mut Node, now: Now) -> bool {
        let mut forwarded = false;
        while let Some(input) = self.links.take_input() {
            forwarded = true;
            match input {
                Input::LinkUp { server, directory, boot, .. } => {
                    self.datagrams.confirm_boot(server, directory, boot);
                    self.addresses.set_linked(server, true);
                    if self.links.has_small_segments(server) {
                        node.record_small_segments(server);
                    }
                }
                Input::LinkDown { server } => {
                    self.datagrams.on_link_down(server);
                    self.addresses.set_linked(server, false);
                }
                Input::Peer(server, PeerMessage::Clock(ClockMessage::Response { .. })) => {
                    node.step(now, input);
                    self.links.on_round_trip(server, node.cluster().allowance(server), now.tick);
                    continue;
                }
                _ => {}
            }
            node.step(now, input);
        }
        forwarded
    }

    /// Writes to the file links as much as pacing allows, and tells the node what they have transferred.
    pub fn flush_files(&mut self, node: &mut Node, context: &mut LoopContext<'_>) {
        let files = &mut self.links.files;
        files.set_budgets(|server| node.cluster().transfer_budget(server));
        files.flush(context);
        for (server, activity) in files.take_activity() {
            node.record_transfer(server, activity.sent_bytes);
            if activity.has_partial_piece {
                node.record_partial_piece(context.now.tick, server);
            }
        }
    }

    fn update_addresses(&mut self, context: &mut LoopContext<'_>) {
        self.datagrams.set_servers(&self.addresses.heartbeat_targets());
        self.links.set_servers(self.addresses.peers(), context);
    }
}
