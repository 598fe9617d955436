//! Simulates a slow network in user space, because `netem` is not always available. A relay delays all traffic between
//! servers, and duplicates and reorders datagrams.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, SocketAddrV4, TcpListener, TcpStream, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use socket2::{Domain, Protocol, Socket, Type};
use syncnet::util::rng::Rng;

use super::rig::{Rig, Rules, enter_namespace};
use crate::support::cluster::Cluster;

/// The range of packet delays.
#[derive(Clone, Copy)]
pub struct NetworkDelay {
    pub min: Duration,
    pub max: Duration,
    /// Percentage of datagrams that are duplicated.
    pub duplicate_percent: u64,
}

impl NetworkDelay {
    fn draw(self, rng: &mut Rng) -> Duration {
        let micros = |time: Duration| time.as_micros() as u64;
        Duration::from_micros(rng.between(micros(self.min), micros(self.max)))
    }
}

/// Relays all traffic between servers. Dropping it restores direct routing.
pub struct Relay<'a> {
    rig: &'a Rig,
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
}

/// State shared by the relay's threads.
#[derive(Default)]
struct Shared {
    stop: AtomicBool,
    /// Number of TCP chunks relayed.
    chunks: AtomicU64,
    datagrams: AtomicU64,
}

impl Shared {
    fn is_stopping(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}

/// How often waiting threads check the stop flag.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

impl<'a> Relay<'a> {
    /// Puts a relay between the servers of a cluster.
    pub fn start(rig: &'a Rig, cluster: &Cluster, unicast: bool, delay: NetworkDelay, rng: &mut Rng) -> Relay<'a> {
        let mut relay = Relay { rig, shared: Arc::default(), threads: Vec::new() };
        let here = rig.clients().address;
        let mut redirects = Vec::new();
        for (server, host) in cluster.servers.iter().zip(rig.servers()) {
            let target = |port: u16| SocketAddr::new(host.address.parse().expect("an address"), port);
            let (to, mut thread_rng) = (target(server.peer_port), rng.child());
            let port = relay.spawn(move |shared, port| {
                let listener = TcpListener::bind(("0.0.0.0", 0)).expect("a port");
                port.send(listener.local_addr().expect("a bound socket").port()).expect("a live receiver");
                accept(&listener, to, delay, &mut thread_rng, &shared);
            });
            redirects.push(("tcp", host.address.clone(), server.peer_port, here.clone(), port));
            if unicast {
                let (to, mut thread_rng) = (target(server.heartbeat_port), rng.child());
                let port = relay.spawn(move |shared, port| {
                    let socket = UdpSocket::bind(("0.0.0.0", 0)).expect("a port");
                    port.send(socket.local_addr().expect("a bound socket").port()).expect("a live receiver");
                    datagrams(&socket, &socket, to, delay, &mut thread_rng, &shared);
                });
                redirects.push(("udp", host.address.clone(), server.heartbeat_port, here.clone(), port));
            }
        }
        if !unicast {
            let (group, interface, mut thread_rng) = (cluster.multicast, address(&here), rng.child());
            relay.spawn(move |shared, port| {
                let from = join_group(group, interface);
                let to = UdpSocket::bind((interface, 0)).expect("a port");
                // Otherwise the relay would receive its own datagrams.
                to.set_multicast_loop_v4(false).expect("a socket option");
                port.send(group.port()).expect("a live receiver");
                datagrams(&from, &to, SocketAddr::V4(group), delay, &mut thread_rng, &shared);
            });
        }
        // Multicast is not redirected, so drop the originals.
        rig.set(&Rules::default().datagrams());
        rig.redirect(&redirects);
        relay
    }

    /// Returns the number of TCP chunks and datagrams relayed so far.
    pub fn relayed(&self) -> (u64, u64) {
        let count = |of: &AtomicU64| of.load(Ordering::Relaxed);
        (count(&self.shared.chunks), count(&self.shared.datagrams))
    }

    /// Starts a thread on the clients' host, and returns the port that it reports.
    fn spawn(&mut self, run: impl FnOnce(Arc<Shared>, &Sender<u16>) + Send + 'static) -> u16 {
        let (shared, host) = (Arc::clone(&self.shared), self.rig.clients());
        let (port, port_receiver) = channel();
        self.threads.push(thread::spawn(move || {
            enter_namespace(&host);
            run(shared, &port);
        }));
        port_receiver.recv().expect("the relay starts")
    }
}

impl Drop for Relay<'_> {
    fn drop(&mut self) {
        // Close the connections first. Once the redirect is removed, the servers would not notice them closing.
        self.shared.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
        if thread::panicking() {
            return;
        }
        self.rig.redirect(&[]);
        self.rig.heal();
    }
}

fn address(text: &str) -> Ipv4Addr {
    text.parse().expect("an address of the rig")
}

/// Returns a socket that has joined a multicast group.
fn join_group(group: SocketAddrV4, interface: Ipv4Addr) -> UdpSocket {
    let make = || -> std::io::Result<UdpSocket> {
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
        socket.set_reuse_address(true)?;
        socket.bind(&SocketAddr::V4(group).into())?;
        socket.join_multicast_v4(group.ip(), &interface)?;
        Ok(socket.into())
    };
    make().unwrap_or_else(|error| panic!("{group}: {error}"))
}

/// Accepts and relays connections until stopped.
fn accept(listener: &TcpListener, to: SocketAddr, delay: NetworkDelay, rng: &mut Rng, shared: &Arc<Shared>) {
    listener.set_nonblocking(true).expect("a socket option");
    let mut open: Vec<TcpStream> = Vec::new();
    let mut pumps = Vec::new();
    while !shared.is_stopping() {
        let Ok((inbound, _)) = listener.accept() else {
            thread::sleep(POLL_INTERVAL);
            continue;
        };
        // If the target does not respond, drop the connection, because a direct connection would have failed too.
        let Ok(outbound) = TcpStream::connect_timeout(&to, Duration::from_secs(1)) else {
            continue;
        };
        let _ = inbound.set_nonblocking(false);
        for (from, to) in [(&inbound, &outbound), (&outbound, &inbound)] {
            let _ = from.set_nodelay(true);
            if let (Ok(from), Ok(to)) = (from.try_clone(), to.try_clone()) {
                let thread_rng = rng.child();
                let shared = Arc::clone(shared);
                pumps.push(thread::spawn(move || pump(from, to, delay, thread_rng, &shared)));
            }
        }
        open.extend([inbound, outbound]);
    }
    for stream in open {
        let _ = stream.shutdown(Shutdown::Both);
    }
    for pump in pumps {
        let _ = pump.join();
    }
}

/// Relays one direction of a connection, with delays but in order.
fn pump(mut from: TcpStream, mut to: TcpStream, delay: NetworkDelay, mut rng: Rng, shared: &Shared) {
    let (later, due) = channel::<(Instant, Vec<u8>)>();
    let writer = thread::spawn(move || {
        for (at, bytes) in due {
            thread::sleep(at.saturating_duration_since(Instant::now()));
            if to.write_all(&bytes).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Both);
    });
    let mut bytes = vec![0; 64 << 10];
    while let Ok(n @ 1..) = from.read(&mut bytes) {
        shared.chunks.fetch_add(1, Ordering::Relaxed);
        let at = Instant::now() + delay.draw(&mut rng);
        if later.send((at, bytes[..n].to_vec())).is_err() {
            break;
        }
    }
    drop(later);
    let _ = writer.join();
    let _ = from.shutdown(Shutdown::Both);
}

/// Relays datagrams until stopped. Random delays reorder them, and some are duplicated.
fn datagrams(
    from: &UdpSocket,
    to: &UdpSocket,
    target: SocketAddr,
    delay: NetworkDelay,
    rng: &mut Rng,
    shared: &Arc<Shared>,
) {
    let mut waiting: BinaryHeap<Reverse<(Instant, Vec<u8>)>> = BinaryHeap::new();
    let mut bytes = vec![0; 64 << 10];
    while !shared.is_stopping() {
        let now = Instant::now();
        while waiting.peek().is_some_and(|Reverse((at, _))| *at <= now) {
            if let Some(Reverse((_, bytes))) = waiting.pop() {
                // A send error counts as packet loss.
                let _ = to.send_to(&bytes, target);
            }
        }
        let next = waiting.peek().map_or(POLL_INTERVAL, |Reverse((at, _))| at.saturating_duration_since(now));
        let wait = next.clamp(Duration::from_millis(1), POLL_INTERVAL);
        from.set_read_timeout(Some(wait)).expect("a socket option");
        if let Ok(n) = from.recv(&mut bytes) {
            shared.datagrams.fetch_add(1, Ordering::Relaxed);
            for _ in 0..if rng.chance(delay.duplicate_percent) { 2 } else { 1 } {
                waiting.push(Reverse((Instant::now() + delay.draw(rng), bytes[..n].to_vec())));
            }
        }
    }
}
