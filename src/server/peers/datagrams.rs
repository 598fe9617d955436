//! The UDP socket for heartbeats and election messages, sent by multicast or by unicast to each server.
//!
//! Datagrams are only hints: a lost or forged datagram may cause a delay but must never affect correctness. Datagrams
//! that come from another cluster or fail authentication are dropped with a rate-limited warning. Replayed datagrams
//! are dropped silently. Errors on this socket are never fatal.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

use mio::net::UdpSocket;
use mio::{Interest, Registry, Token};
use socket2::{Domain, Protocol, Socket, Type};

use super::handshake::{check_same_cluster, follow_files};
use super::replay::ReplayWindow;
use crate::config::Secret;
use crate::consensus::message::{Datagram, SenderIdentity};
use crate::limits;
use crate::protocol::wire::datagram::{DatagramEnvelope, decode_datagram, encode_datagram};
use crate::server::listener::open_socket;
use crate::server::warnings::WarningLimiter;
use crate::types::{Boot, DirectoryId, ServerId, Tick};

/// How datagrams are addressed.
#[derive(Clone, Debug)]
pub enum DatagramRoute {
    /// Send to a multicast group, through the interface with the given address.
    Multicast(SocketAddrV4, Ipv4Addr),
    /// Send from the given local address to each server in the map. The map omits servers whose hosts are not resolved
    /// yet.
    Unicast(SocketAddr, BTreeMap<ServerId, SocketAddr>),
}

/// A received datagram.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReceivedDatagram {
    /// A valid datagram for the node.
    Datagram(ServerId, DirectoryId, Datagram),
    /// An authentic datagram whose data directory and boot count have not been confirmed by a peer link. It could be a
    /// replay, so it is treated only as a hint that the server is up.
    Unknown(ServerId),
}

/// The heartbeat socket and the replay state of each sender.
#[derive(Debug)]
pub struct HeartbeatSocket {
    socket: UdpSocket,
    route: DatagramRoute,
    /// Further unicast targets, for servers that may be at either of two addresses.
    alternatives: Vec<(ServerId, SocketAddr)>,
    /// Whether the socket may have datagrams to read.
    pub ready: bool,
    filter: DatagramFilter,
    sequence: u64,
    warnings: WarningLimiter,
}

impl HeartbeatSocket {
    /// Opens the socket and registers it under `token`.
    ///
    /// # Errors
    /// Returns the OS error, for example if the address is in use or the interface does not exist.
    pub fn open(
        route: DatagramRoute,
        secrets: Vec<Secret>,
        servers: Vec<ServerId>,
        registry: &Registry,
        token: Token,
    ) -> io::Result<HeartbeatSocket> {
        let socket = match &route {
            DatagramRoute::Multicast(group, interface) => {
                let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
                // Servers on the same machine share the port, and each receives every datagram sent to the group.
                socket.set_reuse_address(true)?;
                // Binding to the group address instead of the wildcard keeps out unicast datagrams to this port.
                socket.bind(&SocketAddr::V4(*group).into())?;
                socket.join_multicast_v4(group.ip(), interface)?;
                socket.set_multicast_if_v4(interface)?;
                socket.set_multicast_loop_v4(true)?;
                socket
            }
            DatagramRoute::Unicast(address, _) => {
                let socket = open_socket(*address, Type::DGRAM, Protocol::UDP)?;
                socket.bind(&(*address).into())?;
                socket
            }
        };
        socket.set_nonblocking(true)?;
        let mut socket = UdpSocket::from_std(socket.into());
        registry.register(&mut socket, token, Interest::READABLE)?;
        Ok(HeartbeatSocket {
            socket,
            route,
            alternatives: Vec::new(),
            ready: true,
            filter: DatagramFilter { secrets, servers, windows: BTreeMap::new(), has_cluster_hint: false },
            sequence: 0,
            warnings: WarningLimiter::default(),
        })
    }

    /// Updates a server's address after its host was resolved or has changed.
    pub fn set_address(&mut self, server: ServerId, addresses: &[SocketAddr]) {
        if let DatagramRoute::Unicast(own, targets) = &mut self.route
            && let Some(address) = reachable(own, addresses)
        {
            targets.insert(server, address);
        }
    }

    /// Replaces the other servers. Each element has the addresses of one host, and a server may have several hosts.
    pub(in crate::server) fn set_servers(&mut self, hosts: &[(ServerId, Vec<SocketAddr>)]) {
        self.filter.servers = hosts.iter().map(|(server, _)| *server).collect();
        let DatagramRoute::Unicast(own, targets) = &mut self.route else { return };
        targets.clear();
        self.alternatives.clear();
        for (server, address) in hosts.iter().filter_map(|(server, all)| Some((*server, reachable(own, all)?))) {
            if *targets.entry(server).or_insert(address) != address {
                self.alternatives.push((server, address));
            }
        }
    }

    /// Forgets a server that is not a member once its link has closed.
    pub(in crate::server) fn on_link_down(&mut self, server: ServerId) {
        if !self.filter.servers.contains(&server) {
            self.filter.windows.remove(&server);
        }
    }

    /// Returns whether this server, which belongs to no cluster, has heard from one since the last call.
    pub(in crate::server) fn take_cluster_hint(&mut self) -> bool {
        std::mem::take(&mut self.filter.has_cluster_hint)
    }

    /// Replaces the cluster secrets.
    pub fn set_secrets(&mut self, secrets: Vec<Secret>) {
        self.filter.secrets = secrets;
    }

    /// Records a server's data directory id and boot count, as confirmed by a peer link handshake.
    pub fn confirm_boot(&mut self, server: ServerId, directory: DirectoryId, boot: Boot) {
        self.filter.confirm_boot(server, directory, boot);
    }

    /// Sends a heartbeat to all servers, or an election token to the server that it is addressed to.
    pub fn send(&mut self, datagram: Datagram, sender: SenderIdentity, now: Tick) {
        self.sequence += 1;
        let to = match &datagram {
            Datagram::Heartbeat(_) => None,
            Datagram::Token { to, .. } => Some(*to),
        };
        let sealed = DatagramEnvelope { sender, sequence: self.sequence, datagram };
        // During secret rotation, some servers have only the old secret and some only the new one. Send one copy per
        // secret: each server accepts the first copy that it can authenticate.
        let copies = match &self.filter.secrets[..] {
            [] => vec![encode_datagram(&sealed, None)],
            secrets => secrets.iter().map(|secret| encode_datagram(&sealed, Some(secret))).collect(),
        };
        for bytes in &copies {
            match &self.route {
                DatagramRoute::Multicast(group, _) => {
                    let sent = self.socket.send_to(bytes, SocketAddr::V4(*group));
                    warn_on_send_error(&mut self.warnings, sent, "the multicast group", now);
                }
                DatagramRoute::Unicast(_, targets) => {
                    let alternatives = self.alternatives.iter().map(|(server, address)| (server, address));
                    for (server, address) in
                        targets.iter().chain(alternatives).filter(|(server, _)| to.is_none_or(|to| to == **server))
                    {
                        let sent = self.socket.send_to(bytes, *address);
                        warn_on_send_error(&mut self.warnings, sent, server.as_str(), now);
                    }
                }
            }
        }
    }

    /// Reads a bounded number of pending datagrams.
    pub fn read(&mut self, ours: &SenderIdentity, now: Tick) -> Vec<ReceivedDatagram> {
        let mut received = Vec::new();
        // The buffer has one extra byte, so that an oversized datagram is detected instead of silently truncated.
        let mut bytes = [0; limits::DATAGRAM_BYTES_MAX + 1];
        for _ in 0..limits::DATAGRAMS_PER_ITERATION {
            if !self.ready {
                break;
            }
            match self.socket.recv_from(&mut bytes) {
                Ok((n, from)) => match self.filter.admit(bytes.get(..n).unwrap_or_default(), ours) {
                    Ok(one) => received.extend(one),
                    Err(reason) => self.warnings.warn(now, &format!("dropped datagram from {}: {reason}", from.ip())),
                },
                Err(error) if error.kind() == ErrorKind::WouldBlock => self.ready = false,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => self.warnings.warn(now, &format!("cannot receive datagrams: {error}")),
            }
        }
        received
    }
}

/// Returns the first of `addresses` that a socket bound to `own` can send to. The address families must match, except
/// that a socket bound to `::` can reach IPv4 hosts through IPv4-mapped addresses.
#[must_use]
pub fn reachable(own: &SocketAddr, addresses: &[SocketAddr]) -> Option<SocketAddr> {
    addresses.iter().find_map(|address| match address {
        SocketAddr::V4(v4) if own.ip() == Ipv6Addr::UNSPECIFIED => {
            Some(SocketAddr::new(v4.ip().to_ipv6_mapped().into(), v4.port()))
        }
        _ => (address.is_ipv4() == own.is_ipv4()).then_some(*address),
    })
}

fn warn_on_send_error(warnings: &mut WarningLimiter, sent: io::Result<usize>, to: &str, now: Tick) {
    match sent {
        Ok(_) => {}
        // The send buffer is full. Dropping this heartbeat is harmless, since another one follows shortly.
        Err(error) if error.kind() == ErrorKind::WouldBlock => {}
        Err(error) => warnings.warn(now, &format!("cannot send heartbeat to {to}: {error}")),
    }
}

/// Authenticates incoming datagrams and filters out replays.
#[derive(Debug)]
struct DatagramFilter {
    secrets: Vec<Secret>,
    servers: Vec<ServerId>,
    windows: BTreeMap<ServerId, ReplayWindow>,
    has_cluster_hint: bool,
}

impl DatagramFilter {
    fn confirm_boot(&mut self, server: ServerId, directory: DirectoryId, boot: Boot) {
        // Keep the replay window if the peer reconnected without restarting. Resetting it would allow earlier datagrams
        // to be replayed.
        if self.windows.get(&server).is_none_or(|window| window.of != (directory, boot)) {
            self.windows.insert(server, ReplayWindow::new(directory, boot));
        }
    }

    /// Returns `Ok(None)` for a datagram that is silently ignored.
    fn admit(&mut self, bytes: &[u8], ours: &SenderIdentity) -> Result<Option<ReceivedDatagram>, String> {
        let DatagramEnvelope { sender, sequence, datagram } =
            decode_datagram(bytes, &self.secrets).map_err(|error| error.to_string())?;
        let SenderIdentity { server, directory, boot, .. } = sender;
        if server == ours.server {
            if (directory, boot) != (ours.directory, ours.boot) {
                return Err(format!("another process claims to be {server}"));
            }
            return Ok(None);
        }
        self.has_cluster_hint |= ours.cluster.0 == 0 && sender.cluster.0 != 0;
        if !self.servers.contains(&server) {
            // A server that has just joined or left is not a mistake.
            return if follow_files(ours, &sender) {
                Err(format!("{server} is not a configured server"))
            } else {
                Ok(None)
            };
        }
        check_same_cluster(ours, &sender)?;
        let known = self.windows.get(&server).map(|window| window.of);
        if known != Some((directory, boot)) {
            // If the cluster has a secret, only an authenticated link can confirm a new boot count, because a replayed
            // datagram from an earlier boot would also pass authentication. Without a secret nothing can be verified,
            // so the highest boot count is accepted.
            let older = known.is_some_and(|(known, last)| known == directory && boot < last);
            if !self.secrets.is_empty() || older {
                return Ok(Some(ReceivedDatagram::Unknown(server)));
            }
            self.confirm_boot(server, directory, boot);
        }
        let first = self.windows.get_mut(&server).is_some_and(|window| window.admit(sequence));
        Ok(first.then_some(ReceivedDatagram::Datagram(server, directory, datagram)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::{Heartbeat, HeartbeatFlags};
    use crate::types::ClusterId;

    fn id(n: u64) -> ServerId {
        ServerId::new(&format!("server{n}")).unwrap()
    }

    fn sender(n: u64, boot: u64) -> SenderIdentity {
        SenderIdentity { cluster: ClusterId(0), members: 9, server: id(n), directory: DirectoryId(n), boot: Boot(boot) }
    }

    fn heartbeat() -> Datagram {
        Datagram::Heartbeat(Heartbeat {
            flags: HeartbeatFlags { formed: true, fit: true, stopping: false },
            links: Vec::new(),
            groups: Vec::new(),
        })
    }

    fn filter(secrets: &[&Secret]) -> DatagramFilter {
        let secrets = secrets.iter().map(|&secret| secret.clone()).collect();
        DatagramFilter {
            secrets,
            servers: (1..=3).map(id).collect(),
            windows: BTreeMap::new(),
            has_cluster_hint: false,
        }
    }

    fn sealed(sender: SenderIdentity, sequence: u64, secret: Option<&Secret>) -> Vec<u8> {
        encode_datagram(&DatagramEnvelope { sender, sequence, datagram: heartbeat() }, secret)
    }

    #[test]
    fn replayed_heartbeat_does_not_revive_a_dead_server() {
        let secret = Secret(vec![7; 32]);
        let mut filter = filter(&[&secret]);
        let ours = sender(1, 1);
        let bytes = sealed(sender(2, 4), 10, Some(&secret));
        assert_eq!(
            filter.admit(&bytes, &ours),
            Ok(Some(ReceivedDatagram::Unknown(id(2)))),
            "no link has confirmed this boot"
        );
        filter.confirm_boot(id(2), DirectoryId(2), Boot(4));
        assert!(matches!(filter.admit(&bytes, &ours), Ok(Some(ReceivedDatagram::Datagram(..)))));
        assert_eq!(filter.admit(&bytes, &ours), Ok(None), "a replay");
        filter.confirm_boot(id(2), DirectoryId(2), Boot(4));
        assert_eq!(filter.admit(&bytes, &ours), Ok(None), "a new link does not reset the window");
        filter.confirm_boot(id(2), DirectoryId(2), Boot(5));
        let next = sealed(sender(2, 4), 11, Some(&secret));
        assert_eq!(filter.admit(&next, &ours), Ok(Some(ReceivedDatagram::Unknown(id(2)))), "from the previous boot");
        let first = sealed(sender(2, 5), 1, Some(&secret));
        assert!(
            matches!(filter.admit(&first, &ours), Ok(Some(ReceivedDatagram::Datagram(..)))),
            "the new boot starts at sequence 1"
        );
    }

    #[test]
    fn datagrams_are_accepted_in_every_phase_of_secret_rotation() {
        let [old, next] = [7, 8].map(|byte| Secret(vec![byte; 32]));
        let (only_old, both, only_next) = (vec![&old], vec![&old, &next], vec![&next]);
        for (sending, receiving) in
            [(&only_old, &both), (&both, &only_old), (&both, &both), (&both, &only_next), (&only_next, &both)]
        {
            let mut filter = filter(receiving);
            filter.confirm_boot(id(2), DirectoryId(2), Boot(1));
            let copies = sending.iter().map(|secret| sealed(sender(2, 1), 1, Some(secret)));
            let received = copies
                .filter(|bytes| matches!(filter.admit(bytes, &sender(1, 1)), Ok(Some(ReceivedDatagram::Datagram(..)))));
            assert_eq!(received.count(), 1, "{} to {}", sending.len(), receiving.len());
        }
    }

    #[test]
    fn server_with_a_new_data_directory_is_accepted() {
        let mut filter = filter(&[]);
        let ours = sender(1, 1);
        assert!(matches!(
            filter.admit(&sealed(sender(2, 9), 100, None), &ours),
            Ok(Some(ReceivedDatagram::Datagram(..)))
        ));
        let replaced = SenderIdentity { directory: DirectoryId(77), ..sender(2, 1) };
        assert!(matches!(filter.admit(&sealed(replaced, 1, None), &ours), Ok(Some(ReceivedDatagram::Datagram(..)))));
    }

    #[test]
    fn ipv6_wildcard_socket_reaches_both_families() {
        let address = |text: &str| -> SocketAddr { text.parse().unwrap() };
        let hosts = [address("10.0.0.2:8020")];
        assert_eq!(reachable(&address("[::]:8020"), &hosts), Some(address("[::ffff:10.0.0.2]:8020")));
        assert_eq!(reachable(&address("0.0.0.0:8020"), &hosts), Some(hosts[0]));
        assert_eq!(reachable(&address("[2001:db8::1]:8020"), &hosts), None);
    }

    #[test]
    fn drops_untrusted_datagrams_and_duplicate_ids() {
        let secret = Secret(vec![7; 32]);
        let mut filter = filter(&[&secret]);
        let ours = sender(1, 1);
        assert!(filter.admit(b"hello", &ours).is_err());
        assert!(filter.admit(&sealed(sender(2, 1), 1, None), &ours).is_err());
        assert!(filter.admit(&sealed(sender(4, 1), 1, Some(&secret)), &ours).is_err());
        let joiner = SenderIdentity { members: crate::consensus::members::ANY_SERVERS, ..sender(4, 1) };
        assert_eq!(filter.admit(&sealed(joiner, 1, Some(&secret)), &ours), Ok(None), "not known as a member yet");
        let other = SenderIdentity { members: 8, ..sender(2, 1) };
        assert!(filter.admit(&sealed(other, 1, Some(&secret)), &ours).is_err());
        assert_eq!(filter.admit(&sealed(ours, 1, Some(&secret)), &ours), Ok(None), "our own datagram, looped back");
        let duplicate = SenderIdentity { directory: DirectoryId(99), ..ours };
        assert!(filter.admit(&sealed(duplicate, 1, Some(&secret)), &ours).unwrap_err().contains("another process"));
    }
}
