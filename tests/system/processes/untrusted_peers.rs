//! Sends forged and replayed traffic to the peer port and the multicast group. All of it must be rejected and logged
//! without any effect: the leader and term stay the same, and every message is acknowledged.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream, UdpSocket};
use std::time::Instant;

use socket2::{Domain, Protocol, Socket, Type};
use syncnet::config::Secret;
use syncnet::consensus::message::{
    Datagram, GroupHeartbeat, Heartbeat, HeartbeatFlags, LogPosition, RingToken, SenderIdentity,
};
use syncnet::limits;
use syncnet::protocol::wire::auth::{LinkSide, link_proof};
use syncnet::protocol::wire::datagram::{DatagramEnvelope, decode_datagram, encode_datagram};
use syncnet::protocol::wire::encryption::NoiseOffers;
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::protocol::wire::peer::{Handshake, MAGIC, VERSIONS, decode_handshake, encode_handshake};
use syncnet::types::{Boot, ClusterId, DirectoryId, GroupId, LogIndex, RingPosition, ServerId, Term};

use super::hostile::{NormalClient, term_and_leader};
use crate::support::cluster::{Cluster, Options, SECRET};
use crate::support::{TIMEOUT, uninterrupted, wait_until};

fn cluster() -> Cluster {
    Cluster::start(Options { secret: true, slow_timing: true, ..Options::default() })
}

fn secret() -> Secret {
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).expect("hex"), 16).expect("hex");
    Secret(SECRET.as_bytes().chunks(2).map(byte).collect())
}

fn id(n: u64) -> ServerId {
    ServerId::new(&format!("server{n}")).expect("an id")
}

/// An unauthorized member of the multicast group.
struct Eavesdropper {
    socket: UdpSocket,
    group: SocketAddr,
}

impl Eavesdropper {
    fn join(cluster: &Cluster) -> Eavesdropper {
        let group = cluster.multicast;
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP)).expect("a socket");
        socket.set_reuse_address(true).expect("a socket option");
        socket.bind(&SocketAddr::V4(group).into()).expect("a shared port");
        socket.join_multicast_v4(group.ip(), &Ipv4Addr::LOCALHOST).expect("a group");
        socket.set_multicast_if_v4(&Ipv4Addr::LOCALHOST).expect("a socket option");
        socket.set_multicast_loop_v4(true).expect("a socket option");
        let socket: UdpSocket = socket.into();
        socket.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
        Eavesdropper { socket, group: group.into() }
    }

    /// Receives the group's next datagrams.
    fn capture(&self, count: usize) -> Vec<Vec<u8>> {
        let mut bytes = [0; 2048];
        let mut next = |_| {
            let n = uninterrupted(|| self.socket.recv(&mut bytes)).expect("servers send heartbeats");
            bytes[..n].to_vec()
        };
        (0..count).map(&mut next).collect()
    }

    fn send(&self, bytes: &[u8]) {
        // Ignore errors: the flood itself can fill the send buffer.
        let _ = self.socket.send_to(bytes, self.group);
    }

    /// Returns the identity that a server announces in its datagrams.
    fn sender_of(&self, n: u64, secret: Option<&Secret>) -> SenderIdentity {
        let deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            let sealed = decode_datagram(&self.capture(1)[0], secret.map_or(&[], std::slice::from_ref))
                .expect("a datagram of this cluster");
            if sealed.sender.server == id(n) {
                return sealed.sender;
            }
        }
        panic!("no datagram from server{n}");
    }
}

fn datagram(sender: SenderIdentity, sequence: u64, term: u64, stopping: bool, secret: Option<&Secret>) -> Vec<u8> {
    let last = LogPosition { term: Term(term), index: LogIndex(1 << 40) };
    let heartbeat = Heartbeat {
        flags: HeartbeatFlags { formed: true, fit: true, stopping },
        links: vec![id(1), id(2), id(3)],
        groups: vec![GroupHeartbeat {
            group: GroupId::ROOT,
            term: Term(term),
            leader: Some(id(1)),
            last,
            commit: LogIndex(1 << 40),
            digest: (LogIndex(1024), 0),
        }],
    };
    let sealed = DatagramEnvelope { sender, sequence, datagram: Datagram::Heartbeat(heartbeat) };
    encode_datagram(&sealed, secret)
}

fn token(sender: SenderIdentity, sequence: u64, secret: Option<&Secret>) -> Vec<u8> {
    let last = LogPosition { term: Term(1 << 20), index: LogIndex(1 << 40) };
    let token = RingToken { origin: id(1), round: Term(1 << 20), last, ring: RingPosition(9), hops: 1 };
    let datagram = Datagram::Token { to: id(2), group: GroupId::ROOT, token };
    encode_datagram(&DatagramEnvelope { sender, sequence, datagram }, secret)
}

/// Runs `inject` repeatedly while a client posts. Checks that the only effect is that `warnings` are logged.
fn assert_no_effect(cluster: &Cluster, warnings: &[&str], inject: impl Fn(u64)) {
    let before = term_and_leader(cluster);
    let mut normal = NormalClient::connect(cluster.servers[0].client_port, "normal");
    // `scripts/test/hostile.sh` sets a higher count.
    for round in 0..std::env::var("SYNCNET_TRIES").map_or(20, |text| text.parse().expect("a number")) {
        inject(round);
        normal.post("normal");
    }
    assert_eq!(term_and_leader(cluster), before);
    for warning in warnings {
        wait_until(&format!("the log contains: {warning}"), || cluster.log("server2").contains(warning));
    }
}

#[test]
fn datagrams_that_are_forged_replayed_or_of_others_are_counted_and_without_effect() {
    let cluster = cluster();
    let (eavesdropper, secret) = (Eavesdropper::join(&cluster), secret());
    let real = eavesdropper.sender_of(3, Some(&secret));
    let captured = eavesdropper.capture(30);
    let other_cluster = SenderIdentity { cluster: ClusterId(real.cluster.0 ^ 1), ..real };
    let other_members = SenderIdentity { members: real.members ^ 1, ..real };
    let earlier = SenderIdentity { boot: Boot(real.boot.0 - 1), ..real };
    let warnings = [
        "authentication failed: invalid or missing proof of the cluster secret",
        "belongs to cluster",
        "different sets of servers",
        "no common version",
        "is not a configured server",
    ];
    assert_no_effect(&cluster, &warnings, |round| {
        for bytes in &captured {
            eavesdropper.send(bytes);
            let mut forged = bytes.clone();
            let at = (round as usize * 7) % forged.len();
            forged[at] ^= 1 << (round % 8);
            eavesdropper.send(&forged);
            eavesdropper.send(&bytes[..at]);
        }
        for stopping in [false, true] {
            eavesdropper.send(&datagram(real, 1 << 40, 1 << 20, stopping, None));
            eavesdropper.send(&datagram(real, 1 << 40, 1 << 20, stopping, Some(&Secret(vec![9; 32]))));
            eavesdropper.send(&datagram(other_cluster, 1 << 40, 1 << 20, stopping, Some(&secret)));
            eavesdropper.send(&datagram(other_members, 1 << 40, 1 << 20, stopping, Some(&secret)));
            // This datagram is from before the server restarted, so it is authentic but stale.
            eavesdropper.send(&datagram(earlier, round, 1 << 20, stopping, Some(&secret)));
        }
        let unknown_server = SenderIdentity { server: id(4), ..real };
        eavesdropper.send(&token(unknown_server, round, Some(&secret)));
        let mut future = datagram(real, 1 << 40, 1 << 20, false, Some(&secret));
        (future[4], future[5]) = (200, 201);
        eavesdropper.send(&future);
        for n in 0..500usize {
            eavesdropper.send(&vec![n as u8; n * 3]);
        }
    });
    // Real heartbeats must still get through, or this server would report its peers as down.
    assert!(!cluster.log("server2").contains("appears to be down"));
}

#[test]
fn without_a_secret_forged_datagrams_are_only_hints() {
    // Followers believe that their leader has stepped down once it has sent them nothing for a heartbeat interval, so
    // the interval must outlast any stall of a busy machine.
    let timing = "[timing]\nheartbeat_interval = \"2s\"\nfailure_timeout = \"20s\"\nelection_timeout = \"6s\"";
    let cluster = Cluster::start(Options { cluster: timing, ..Options::default() });
    let eavesdropper = Eavesdropper::join(&cluster);
    let senders = [1, 2, 3].map(|n| eavesdropper.sender_of(n, None));
    assert_no_effect(&cluster, &["belongs to cluster"], |round| {
        for sender in senders {
            let other_cluster = SenderIdentity { cluster: ClusterId(sender.cluster.0 ^ 1), ..sender };
            eavesdropper.send(&datagram(other_cluster, 1 << 40, 1 << 20, true, None));
            for stopping in [false, true] {
                eavesdropper.send(&datagram(
                    sender,
                    (1 << 40) + 2 * round + u64::from(stopping),
                    1 << 20,
                    stopping,
                    None,
                ));
            }
            eavesdropper.send(&token(sender, (1 << 41) + round, None));
            let restarted = SenderIdentity { directory: DirectoryId(round + 1), boot: Boot(u64::MAX), ..sender };
            eavesdropper.send(&datagram(restarted, 1, 1 << 20, true, None));
        }
    });
}

/// A connection to the peer port of a server.
struct PeerConnection {
    stream: TcpStream,
    input: Vec<u8>,
    /// The bodies of the two hello frames: first ours, then the server's.
    hellos: (Vec<u8>, Vec<u8>),
}

impl PeerConnection {
    fn connect(port: u16) -> PeerConnection {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
        PeerConnection { stream, input: Vec::new(), hellos: (Vec::new(), Vec::new()) }
    }

    fn send(&mut self, handshake: &Handshake) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode_handshake(handshake, &mut bytes);
        // The server may have closed the connection already.
        let _ = self.stream.write_all(&bytes);
        bytes.split_off(4)
    }

    /// Returns the next frame, or `None` if the server has closed the connection.
    fn read(&mut self) -> Option<Handshake> {
        loop {
            if let Split::Complete { body, consumed } = split(&self.input, limits::HANDSHAKE_BYTES_MAX) {
                let handshake = decode_handshake(body).expect("a valid frame from the server");
                if matches!(handshake, Handshake::Hello { .. }) {
                    self.hellos.1 = body.to_vec();
                }
                self.input.drain(..consumed);
                return Some(handshake);
            }
            let mut bytes = [0; 4096];
            match uninterrupted(|| self.stream.read(&mut bytes)) {
                Ok(n) if n > 0 => self.input.extend_from_slice(&bytes[..n]),
                _ => return None,
            }
        }
    }

    /// Sends a hello and returns the server's response, if any.
    fn greet(&mut self, hello: Handshake) -> Option<Handshake> {
        self.hellos.0 = self.send(&hello);
        self.read()
    }

    /// Finishes the handshake with this proof, and returns the reason for its rejection.
    #[track_caller]
    fn expect_rejection(&mut self, proof: &Handshake) -> String {
        self.send(proof);
        self.read_rejection()
    }

    /// Returns a proof of the secret in the format of older versions.
    fn proof(&self, secret: &Secret) -> Handshake {
        Handshake::Proof { mac: link_proof(secret, LinkSide::Caller, &self.hellos.0, &self.hellos.1).to_vec() }
    }

    /// Returns the first handshake message of an encrypted link.
    fn offer(&self, secret: &Secret) -> Handshake {
        let hellos = [&self.hellos.0[..], &self.hellos.1].concat();
        Handshake::Noise { messages: NoiseOffers::create(std::slice::from_ref(secret), &hellos).1 }
    }

    #[track_caller]
    fn read_rejection(&mut self) -> String {
        loop {
            match self.read() {
                Some(Handshake::Refused { text }) => return text,
                Some(_) => {}
                None => panic!("closed without a rejection message"),
            }
        }
    }
}

/// The protocol versions of a server without link encryption.
const OLD_VERSIONS: (u16, u16) = (3, 4);

fn hello(versions: (u16, u16), sender: SenderIdentity) -> Handshake {
    Handshake::Hello {
        magic: MAGIC,
        versions,
        cluster_name: "test".to_owned(),
        sender,
        to: Some(id(2)),
        nonce: [7; 16],
    }
}

#[test]
fn handshakes_that_are_forged_replayed_or_of_others_are_refused_and_without_effect() {
    let cluster = cluster();
    let (port, secret) = (cluster.servers[1].peer_port, secret());
    let real = Eavesdropper::join(&cluster).sender_of(1, Some(&secret));
    let warnings =
        ["rejected link from 127.0.0.1: authentication failed: invalid or missing proof of the cluster secret"];
    assert_no_effect(&cluster, &warnings, |_| {
        let greeted = |versions| {
            let mut connection = PeerConnection::connect(port);
            let response = connection.greet(hello(versions, real));
            assert!(matches!(response, Some(Handshake::Hello { .. })), "{response:?}");
            connection
        };
        let wrong = "authentication failed: invalid or missing proof of the cluster secret";
        let another = Secret(vec![9; 32]);
        for (versions, prove) in [
            (OLD_VERSIONS, PeerConnection::proof as fn(&PeerConnection, &Secret) -> Handshake),
            (VERSIONS, PeerConnection::offer),
        ] {
            assert_eq!(
                greeted(versions).expect_rejection(&Handshake::Proof { mac: Vec::new() }),
                wrong,
                "without the secret"
            );
            let mut connection = greeted(versions);
            let forged = prove(&connection, &another);
            assert_eq!(connection.expect_rejection(&forged), wrong, "with another secret");
            // Replay a valid proof from one connection on another with the same hello, as an eavesdropper could.
            let captured = prove(&greeted(versions), &secret);
            assert_eq!(greeted(versions).expect_rejection(&captured), wrong, "replayed");
        }
        let mut connection = greeted(VERSIONS);
        let old = connection.proof(&secret);
        assert_eq!(connection.expect_rejection(&old), wrong, "downgrade to an unencrypted link");
        let mut connection = greeted(OLD_VERSIONS);
        let Some(proof @ Handshake::Proof { .. }) = connection.read() else {
            panic!("with an older version, the accepting side must send its proof first");
        };
        assert_eq!(connection.expect_rejection(&proof), wrong, "reflected");

        let other = SenderIdentity { cluster: ClusterId(real.cluster.0 ^ 1), ..real };
        let mut connection = PeerConnection::connect(port);
        connection.greet(hello(VERSIONS, SenderIdentity { server: id(4), members: 0, ..other }));
        let forged = connection.offer(&another);
        assert_eq!(connection.expect_rejection(&forged), wrong, "another cluster without the secret raises no alarm");
        let mut connection = PeerConnection::connect(port);
        connection.greet(hello(VERSIONS, other));
        let offer = connection.offer(&secret);
        assert!(connection.expect_rejection(&offer).contains("another cluster"));
        let unknown_server = SenderIdentity { server: id(4), ..real };
        for (hello, reason) in [
            (hello(OLD_VERSIONS, other), "another cluster"),
            (hello(VERSIONS, unknown_server), "not listed in the configuration"),
            (hello((200, 201), real), "no common version"),
        ] {
            let mut connection = PeerConnection::connect(port);
            match connection.greet(hello) {
                Some(Handshake::Refused { text }) => assert!(text.contains(reason), "{text}"),
                response => panic!("{reason}: {response:?}"),
            }
        }
        let mut early = PeerConnection::connect(port);
        assert!(early.expect_rejection(&Handshake::Proof { mac: vec![0; 32] }).contains("unexpected handshake frame"));
        let mut flood = PeerConnection::connect(port);
        let _ = flood.stream.write_all(&vec![0xFF; 1 << 20]);
        assert!(flood.read().is_none(), "a 4 GiB frame must close the connection");
    });
}

#[test]
fn servers_connect_while_idle_handshakes_occupy_the_peer_port() {
    let mut cluster = cluster();
    let mut normal = NormalClient::connect(cluster.servers[2].client_port, "normal");
    let hold = |n: usize| {
        let port = cluster.servers[n].peer_port;
        (0..3 * limits::HANDSHAKES_MAX).map(|_| PeerConnection::connect(port)).collect::<Vec<_>>()
    };
    // These idle connections only expire after `connect_timeout`, which is longer than the test runs.
    let mut held = [hold(1), hold(2)];
    cluster.kill("server1");
    normal.post("normal");
    cluster.launch("server1");
    cluster.await_healthy();
    normal.post("normal");
    for port in &mut held {
        assert!(port[0].read().is_none(), "the oldest handshake must be evicted");
    }
}
