//! The UDP socket for heartbeats and election messages, sent by multicast or by unicast to each server. Datagrams are
//! only hints: losing or forging one must cost nothing but time. Datagrams that are from another cluster,
//! unauthenticated or replayed are dropped, the first two with a rate-limited warning. Errors on this socket are never
//! fatal.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

use mio::net::UdpSocket;
use mio::{Interest, Registry, Token};
use socket2::{Domain, Protocol, Socket, Type};

use super::complaints::Complaints;
use super::handshake::agree;
use super::replay::Window;
use crate::cluster::message::{Datagram, SenderIdentity};
use crate::config::Secret;
use crate::limits;
use crate::types::{Boot, DirectoryId, ServerId, Tick};
use crate::wire::datagram::{Sealed, open, seal};

/// How datagrams are addressed.
#[derive(Clone, Debug)]
pub enum Route {
    /// To a multicast group, through the interface with the given address.
    Multicast(SocketAddrV4, Ipv4Addr),
    /// From the given local address to each server. Servers whose hosts are not resolved yet are absent.
    Unicast(SocketAddr, BTreeMap<ServerId, SocketAddr>),
}

/// A received datagram.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Heard {
    /// A valid datagram for the node.
    Datagram(ServerId, DirectoryId, Datagram),
    /// An authentic datagram from a server boot that no peer link has confirmed. It only hints that the server is up.
    Unknown(ServerId),
}

/// The heartbeat socket and the replay state of each sender.
#[derive(Debug)]
pub struct Datagrams {
    socket: UdpSocket,
    route: Route,
    /// Whether the socket may have datagrams to read.
    pub ready: bool,
    gate: Gate,
    sequence: u64,
    complaints: Complaints,
}

impl Datagrams {
    /// Opens the socket and registers it under `token`.
    ///
    /// # Errors
    /// Returns the OS error, for example if the address is in use or the interface does not exist.
    pub fn open(
        route: Route,
        secrets: Vec<Secret>,
        servers: Vec<ServerId>,
        registry: &Registry,
        token: Token,
    ) -> io::Result<Datagrams> {
        let socket = match &route {
            Route::Multicast(group, interface) => {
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
            Route::Unicast(address, _) => {
                let socket = Socket::new(Domain::for_address(*address), Type::DGRAM, Some(Protocol::UDP))?;
                socket.bind(&(*address).into())?;
                socket
            }
        };
        socket.set_nonblocking(true)?;
        let mut socket = UdpSocket::from_std(socket.into());
        registry.register(&mut socket, token, Interest::READABLE)?;
        Ok(Datagrams {
            socket,
            route,
            ready: true,
            gate: Gate { secrets, servers, windows: BTreeMap::new() },
            sequence: 0,
            complaints: Complaints::default(),
        })
    }

    /// Updates a server's address after its host was resolved or has changed.
    pub fn locate(&mut self, server: ServerId, addresses: &[SocketAddr]) {
        if let Route::Unicast(own, targets) = &mut self.route
            && let Some(address) = reachable(own, addresses)
        {
            targets.insert(server, address);
        }
    }

    /// Replaces the cluster secrets.
    pub fn renew(&mut self, secrets: Vec<Secret>) {
        self.gate.secrets = secrets;
    }

    /// Records a server's data directory and boot, as confirmed by a peer link.
    pub fn introduce(&mut self, server: ServerId, directory: DirectoryId, boot: Boot) {
        self.gate.introduce(server, directory, boot);
    }

    /// Sends a datagram to all servers, or only to its addressee.
    pub fn send(&mut self, datagram: Datagram, sender: SenderIdentity, now: Tick) {
        self.sequence += 1;
        let to = match &datagram {
            Datagram::Heartbeat(_) => None,
            Datagram::Token { to, .. } => Some(*to),
        };
        let sealed = Sealed { sender, sequence: self.sequence, datagram };
        // During secret rotation, some servers have only the old secret and some only the new one. Send one copy per
        // secret: each server accepts the first copy that it can authenticate.
        let copies = match &self.gate.secrets[..] {
            [] => vec![seal(&sealed, None)],
            secrets => secrets.iter().map(|secret| seal(&sealed, Some(secret))).collect(),
        };
        for bytes in &copies {
            match &self.route {
                Route::Multicast(group, _) => {
                    let sent = self.socket.send_to(bytes, SocketAddr::V4(*group));
                    complain(&mut self.complaints, sent, "the multicast group", now);
                }
                Route::Unicast(_, targets) => {
                    for (server, address) in targets.iter().filter(|(server, _)| to.is_none_or(|to| to == **server)) {
                        let sent = self.socket.send_to(bytes, *address);
                        complain(&mut self.complaints, sent, server.as_str(), now);
                    }
                }
            }
        }
    }

    /// Reads a bounded number of pending datagrams.
    pub fn read(&mut self, ours: &SenderIdentity, now: Tick) -> Vec<Heard> {
        let mut heard = Vec::new();
        // The extra byte reveals a truncated datagram as too long.
        let mut bytes = [0; limits::DATAGRAM_BYTES_MAX + 1];
        for _ in 0..limits::DATAGRAMS_PER_TURN {
            if !self.ready {
                break;
            }
            match self.socket.recv_from(&mut bytes) {
                Ok((n, from)) => match self.gate.admit(bytes.get(..n).unwrap_or_default(), ours) {
                    Ok(one) => heard.extend(one),
                    Err(why) => self.complaints.warn(now, &format!("dropped datagram from {}: {why}", from.ip())),
                },
                Err(error) if error.kind() == ErrorKind::WouldBlock => self.ready = false,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => self.complaints.warn(now, &format!("cannot receive datagrams: {error}")),
            }
        }
        heard
    }
}

/// Returns the first of a server's addresses that a socket bound to `own` can send to. The families must match, except
/// that `::` reaches IPv4 through mapped addresses.
#[must_use]
pub fn reachable(own: &SocketAddr, addresses: &[SocketAddr]) -> Option<SocketAddr> {
    let same = addresses.iter().find(|address| address.is_ipv4() == own.is_ipv4()).copied();
    same.or_else(|| match addresses.first()? {
        SocketAddr::V4(v4) if own.ip() == Ipv6Addr::UNSPECIFIED => {
            Some(SocketAddr::new(v4.ip().to_ipv6_mapped().into(), v4.port()))
        }
        _ => None,
    })
}

fn complain(complaints: &mut Complaints, sent: io::Result<usize>, to: &str, now: Tick) {
    match sent {
        Ok(_) => {}
        // The send buffer is full. The next heartbeat makes up for this one.
        Err(error) if error.kind() == ErrorKind::WouldBlock => {}
        Err(error) => complaints.warn(now, &format!("cannot send heartbeat to {to}: {error}")),
    }
}

/// Authenticates incoming datagrams and filters out replays.
#[derive(Debug)]
struct Gate {
    secrets: Vec<Secret>,
    servers: Vec<ServerId>,
    windows: BTreeMap<ServerId, Window>,
}

impl Gate {
    fn introduce(&mut self, server: ServerId, directory: DirectoryId, boot: Boot) {
        // A new link to the same boot keeps the window, so that earlier datagrams cannot be replayed.
        if self.windows.get(&server).is_none_or(|window| window.of != (directory, boot)) {
            self.windows.insert(server, Window::new(directory, boot));
        }
    }

    /// Returns `Ok(None)` for a datagram that is silently ignored.
    fn admit(&mut self, bytes: &[u8], ours: &SenderIdentity) -> Result<Option<Heard>, String> {
        let Sealed { sender, sequence, datagram } = open(bytes, &self.secrets).map_err(|error| error.to_string())?;
        let SenderIdentity { server, directory, boot, .. } = sender;
        if server == ours.server {
            if (directory, boot) != (ours.directory, ours.boot) {
                return Err(format!("another process claims to be {server}"));
            }
            return Ok(None);
        }
        if !self.servers.contains(&server) {
            return Err(format!("{server} is not a configured server"));
        }
        agree(ours, &sender)?;
        let known = self.windows.get(&server).map(|window| window.of);
        if known != Some((directory, boot)) {
            // With a secret, only an authenticated link can confirm a boot, because a recorded datagram from an earlier
            // boot is authentic too. Without a secret nothing can be verified, so the latest boot wins.
            let older = known.is_some_and(|(known, last)| known == directory && boot < last);
            if !self.secrets.is_empty() || older {
                return Ok(Some(Heard::Unknown(server)));
            }
            self.introduce(server, directory, boot);
        }
        let first = self.windows.get_mut(&server).is_some_and(|window| window.admit(sequence));
        Ok(first.then_some(Heard::Datagram(server, directory, datagram)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::message::{Flags, Heartbeat};
    use crate::types::ClusterId;

    fn id(n: u64) -> ServerId {
        ServerId::new(&format!("server{n}")).unwrap()
    }

    fn sender(n: u64, boot: u64) -> SenderIdentity {
        SenderIdentity { cluster: ClusterId(0), members: 9, server: id(n), directory: DirectoryId(n), boot: Boot(boot) }
    }

    fn beat() -> Datagram {
        Datagram::Heartbeat(Heartbeat {
            flags: Flags { formed: true, fit: true, stopping: false },
            links: Vec::new(),
            groups: Vec::new(),
        })
    }

    fn gate(secrets: &[&Secret]) -> Gate {
        let secrets = secrets.iter().map(|&secret| secret.clone()).collect();
        Gate { secrets, servers: (1..=3).map(id).collect(), windows: BTreeMap::new() }
    }

    fn sealed(sender: SenderIdentity, sequence: u64, secret: Option<&Secret>) -> Vec<u8> {
        seal(&Sealed { sender, sequence, datagram: beat() }, secret)
    }

    #[test]
    fn replayed_heartbeat_does_not_revive_a_dead_server() {
        let secret = Secret(vec![7; 32]);
        let mut gate = gate(&[&secret]);
        let ours = sender(1, 1);
        let bytes = sealed(sender(2, 4), 10, Some(&secret));
        assert_eq!(gate.admit(&bytes, &ours), Ok(Some(Heard::Unknown(id(2)))), "no link has confirmed this boot");
        gate.introduce(id(2), DirectoryId(2), Boot(4));
        assert!(matches!(gate.admit(&bytes, &ours), Ok(Some(Heard::Datagram(..)))));
        assert_eq!(gate.admit(&bytes, &ours), Ok(None), "a replay");
        gate.introduce(id(2), DirectoryId(2), Boot(4));
        assert_eq!(gate.admit(&bytes, &ours), Ok(None), "a new link does not reset the window");
        gate.introduce(id(2), DirectoryId(2), Boot(5));
        let next = sealed(sender(2, 4), 11, Some(&secret));
        assert_eq!(gate.admit(&next, &ours), Ok(Some(Heard::Unknown(id(2)))), "from the previous boot");
        let first = sealed(sender(2, 5), 1, Some(&secret));
        assert!(
            matches!(gate.admit(&first, &ours), Ok(Some(Heard::Datagram(..)))),
            "the new boot starts at sequence 1"
        );
    }

    #[test]
    fn datagrams_are_accepted_in_every_phase_of_secret_rotation() {
        let [old, next] = [7, 8].map(|byte| Secret(vec![byte; 32]));
        let (only_old, both, only_next) = (vec![&old], vec![&old, &next], vec![&next]);
        for (speaker, hearer) in
            [(&only_old, &both), (&both, &only_old), (&both, &both), (&both, &only_next), (&only_next, &both)]
        {
            let mut gate = gate(hearer);
            gate.introduce(id(2), DirectoryId(2), Boot(1));
            let copies = speaker.iter().map(|secret| sealed(sender(2, 1), 1, Some(secret)));
            let heard =
                copies.filter(|bytes| matches!(gate.admit(bytes, &sender(1, 1)), Ok(Some(Heard::Datagram(..)))));
            assert_eq!(heard.count(), 1, "{} to {}", speaker.len(), hearer.len());
        }
    }

    #[test]
    fn server_with_a_new_data_directory_is_accepted() {
        let mut gate = gate(&[]);
        let ours = sender(1, 1);
        assert!(matches!(gate.admit(&sealed(sender(2, 9), 100, None), &ours), Ok(Some(Heard::Datagram(..)))));
        let reborn = SenderIdentity { directory: DirectoryId(77), ..sender(2, 1) };
        assert!(matches!(gate.admit(&sealed(reborn, 1, None), &ours), Ok(Some(Heard::Datagram(..)))));
    }

    #[test]
    fn ipv6_wildcard_socket_reaches_both_families() {
        let end = |text: &str| -> SocketAddr { text.parse().unwrap() };
        let hosts = [end("10.0.0.2:8020")];
        assert_eq!(reachable(&end("[::]:8020"), &hosts), Some(end("[::ffff:10.0.0.2]:8020")));
        assert_eq!(reachable(&end("0.0.0.0:8020"), &hosts), Some(hosts[0]));
        assert_eq!(reachable(&end("[2001:db8::1]:8020"), &hosts), None);
    }

    #[test]
    fn drops_untrusted_datagrams_and_duplicate_ids() {
        let secret = Secret(vec![7; 32]);
        let mut gate = gate(&[&secret]);
        let ours = sender(1, 1);
        assert!(gate.admit(b"hello", &ours).is_err());
        assert!(gate.admit(&sealed(sender(2, 1), 1, None), &ours).is_err());
        assert!(gate.admit(&sealed(sender(4, 1), 1, Some(&secret)), &ours).is_err());
        let other = SenderIdentity { members: 8, ..sender(2, 1) };
        assert!(gate.admit(&sealed(other, 1, Some(&secret)), &ours).is_err());
        assert_eq!(gate.admit(&sealed(ours, 1, Some(&secret)), &ours), Ok(None), "our own datagram, looped back");
        let twin = SenderIdentity { directory: DirectoryId(99), ..ours };
        assert!(gate.admit(&sealed(twin, 1, Some(&secret)), &ours).unwrap_err().contains("another process"));
    }
}
