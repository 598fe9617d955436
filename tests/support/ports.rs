//! Assigns ports to tests. No port is assigned twice, because it appears free whenever its server is down.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{self, UnixDatagram};
use std::sync::{Mutex, PoisonError};

use socket2::{Domain, Socket, Type};

/// These are below the ephemeral range, from which any client could take a port while its server restarts. The browser
/// tests use the ports from 28,000.
const PORTS: Range<u16> = 10_000..28_000;
const BLOCK_PORTS: u16 = 100;

/// The ports that this process may assign.
struct Pool {
    unassigned: Range<u16>,
    /// Each reserves a block against other test processes, until this one exits.
    reservations: Vec<UnixDatagram>,
}

static POOL: Mutex<Pool> = Mutex::new(Pool { unassigned: 0..0, reservations: Vec::new() });

impl Pool {
    fn next(&mut self) -> u16 {
        if self.unassigned.is_empty() {
            let reserve = |first: u16| {
                let name = net::SocketAddr::from_abstract_name(format!("syncnet-test-ports-{first}")).ok()?;
                Some((first, UnixDatagram::bind_addr(&name).ok()?))
            };
            // The servers of a test process that was killed may still use its ports, so do not start at the same block.
            let blocks = PORTS.step_by(BLOCK_PORTS.into());
            let mut shifted =
                blocks.clone().cycle().skip(std::process::id() as usize % blocks.len()).take(blocks.len());
            let (first, reservation) = shifted.find_map(reserve).expect("a block of ports that no test uses");
            self.reservations.push(reservation);
            self.unassigned = first..first + BLOCK_PORTS;
        }
        self.unassigned.next().expect("a port")
    }
}

/// Probes by binding. Connecting would reach another program, and a listening socket could be inherited briefly by a
/// process that another test is spawning.
fn is_free_for_tcp(port: u16) -> bool {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).expect("a socket");
    socket.set_reuse_address(true).expect("a socket option");
    socket.bind(&SocketAddr::from((Ipv4Addr::UNSPECIFIED, port)).into()).is_ok()
}

/// Consults the kernel's socket tables. Any bound UDP socket blocks its port, so a probe would block it for as long as a
/// process that another test is spawning holds an inherited copy.
pub fn is_free_for_udp(port: u16) -> bool {
    let suffix = format!(":{port:04X}");
    ["udp", "udp6"].iter().all(|table| {
        // A machine without IPv6 lacks the second table.
        let sockets = fs::read_to_string(format!("/proc/thread-self/net/{table}")).unwrap_or_default();
        !sockets.lines().filter_map(|line| line.split_whitespace().nth(1)).any(|local| local.ends_with(&suffix))
    })
}

fn free_port(is_free: fn(u16) -> bool) -> u16 {
    let mut pool = POOL.lock().unwrap_or_else(PoisonError::into_inner);
    std::iter::repeat_with(|| pool.next()).find(|port| is_free(*port)).expect("a free port")
}

pub fn tcp_port() -> u16 {
    free_port(is_free_for_tcp)
}

pub fn udp_port() -> u16 {
    free_port(is_free_for_udp)
}
