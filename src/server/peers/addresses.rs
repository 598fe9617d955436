//! Where to reach the other members. A member has the address in the effective configuration and, if that differs, also
//! the one in this server's file. Both are tried, so that a cluster can be renumbered without a quorum by editing the
//! files, while an outdated file does no harm.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use crossbeam_channel::Receiver;
use mio::Waker;

use super::PeerAddress;
use crate::config::{Config, ServerConfig};
use crate::limits;
use crate::server::workers::resolve::{HostWatcher, LinkFlags, ResolvedHost, recall};
use crate::types::{RingPosition, ServerId};

/// At most one address for each server, and the thread that resolves their host names.
#[derive(Debug, Default)]
struct AddressList {
    servers: Vec<ServerConfig>,
    watch: Option<(Receiver<ResolvedHost>, LinkFlags)>,
}

impl Drop for AddressList {
    fn drop(&mut self) {
        self.watch.iter().for_each(|(_, flags)| flags.stop_watching());
    }
}

#[derive(Debug)]
pub(in crate::server) struct AddressBook {
    me: ServerId,
    ring: RingPosition,
    /// The servers in this server's file.
    file: Vec<ServerConfig>,
    /// The other members, and their entries in `file` where those differ.
    lists: [AddressList; 2],
    /// The latest members to have left or moved, oldest first.
    former: Vec<ServerConfig>,
    /// The last known addresses of each host.
    resolved: BTreeMap<String, Vec<IpAddr>>,
    linked: BTreeSet<ServerId>,
    waker: Arc<Waker>,
}

impl AddressBook {
    /// Starts with the servers in the file. `resolved` has the addresses that are known already.
    pub fn new(
        file: &Config,
        own: &ServerConfig,
        resolved: BTreeMap<String, Vec<IpAddr>>,
        waker: Arc<Waker>,
    ) -> io::Result<AddressBook> {
        let (me, ring, servers) = (own.id, own.ring, file.servers.clone());
        let (lists, former, linked) = Default::default();
        let mut book = AddressBook { me, ring, file: servers, lists, former, resolved, linked, waker };
        book.set_members(&file.servers)?;
        Ok(book)
    }

    /// Returns addresses that the cluster does not advertise, but from which a browser may have loaded the web UI: this
    /// server's in its file, and those that members had earlier.
    pub fn unadvertised(&self) -> impl Iterator<Item = &ServerConfig> + Clone {
        self.file.iter().filter(|server| server.id == self.me).chain(&self.former)
    }

    /// Replaces the members, which include this server. New host names are resolved in the background.
    pub fn set_members(&mut self, members: &[ServerConfig]) -> io::Result<()> {
        self.ring = members.iter().find(|member| member.id == self.me).map_or(self.ring, |own| own.ring);
        let others: Vec<_> = members.iter().filter(|member| member.id != self.me).cloned().collect();
        self.former.extend(self.lists[0].servers.iter().filter(|server| !others.contains(server)).cloned());
        self.former.drain(..self.former.len().saturating_sub(limits::SERVERS_MAX));
        let endpoint = |server: &ServerConfig| (server.host.clone(), server.peer_port, server.heartbeat_port);
        let differs = |server: &&ServerConfig| {
            others.iter().any(|member| member.id == server.id && endpoint(member) != endpoint(server))
        };
        let alternatives: Vec<_> = self.file.iter().filter(differs).cloned().collect();
        self.resolved.retain(|host, _| members.iter().chain(&self.file).any(|server| server.host == *host));
        for member in others.iter().chain(&alternatives) {
            if let (false, Some(addresses)) = (self.resolved.contains_key(&member.host), recall(&member.host)) {
                self.resolved.insert(member.host.clone(), addresses);
            }
        }
        let results = [(0, others), (1, alternatives)].map(|(at, servers)| self.replace_list(at, servers));
        results.into_iter().collect()
    }

    fn replace_list(&mut self, at: usize, servers: Vec<ServerConfig>) -> io::Result<()> {
        if self.lists[at].servers == servers {
            return Ok(());
        }
        let hosts = servers.iter().map(|server| (server.id, server.host.clone(), self.sockets(server, 0).collect()));
        let watcher = HostWatcher::of(hosts);
        let flags = watcher.link_flags();
        self.linked.iter().for_each(|&server| flags.set(server, true));
        self.lists[at] = AddressList { servers, watch: None };
        self.lists[at].watch = watcher.watch(&self.waker)?.map(|changes| (changes, flags));
        Ok(())
    }

    /// Records whether there is a link to a server. Its name is looked up more often while there is none.
    pub fn set_linked(&mut self, server: ServerId, is_linked: bool) {
        if is_linked {
            self.linked.insert(server);
        } else {
            self.linked.remove(&server);
        }
        self.lists.iter().flat_map(|list| &list.watch).for_each(|(_, flags)| flags.set(server, is_linked));
    }

    /// Takes the results of lookups. Returns whether any address has changed.
    pub fn collect_lookups(&mut self) -> bool {
        let mut has_changed = false;
        for list in &self.lists {
            for (id, addresses) in list.watch.iter().flat_map(|(changes, _)| changes.try_iter()) {
                let Some(server) = list.servers.iter().find(|server| server.id == id) else { continue };
                addresses.iter().take(1).for_each(|first| log::info!("resolved the host of {id} to {}", first.ip()));
                self.resolved.insert(server.host.clone(), addresses.iter().map(SocketAddr::ip).collect());
                has_changed = true;
            }
        }
        has_changed
    }

    pub fn peers(&self) -> Vec<PeerAddress> {
        let peer = |member: &ServerConfig| PeerAddress {
            id: member.id,
            addresses: self.entries(member.id).flat_map(|server| self.sockets(server, server.peer_port)).collect(),
            dials: self.ring < member.ring,
        };
        self.lists[0].servers.iter().map(peer).collect()
    }

    /// Returns the heartbeat addresses of each host of each member, with the member's own host first.
    pub fn heartbeat_targets(&self) -> Vec<(ServerId, Vec<SocketAddr>)> {
        let servers = self.lists.iter().flat_map(|list| &list.servers);
        servers.map(|server| (server.id, self.sockets(server, server.heartbeat_port).collect())).collect()
    }

    fn entries(&self, id: ServerId) -> impl Iterator<Item = &ServerConfig> {
        self.lists.iter().flat_map(|list| &list.servers).filter(move |server| server.id == id)
    }

    fn sockets(&self, server: &ServerConfig, port: u16) -> impl Iterator<Item = SocketAddr> + use<> {
        let ips = match server.host.parse() {
            Ok(ip) => vec![ip],
            Err(_) => self.resolved.get(&server.host).cloned().unwrap_or_default(),
        };
        ips.into_iter().map(move |ip| SocketAddr::new(ip, port))
    }
}
