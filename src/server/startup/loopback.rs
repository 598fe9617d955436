//! The additional loopback sockets of a server that listens on one specific address. They let programs on its machine
//! connect to the default address, as local clients.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use mio::{Registry, Token};

use crate::config::ServerConfig;
use crate::server::listener::Listener;
use crate::util::machine::has_address;

/// Makes `listener` also accept connections on the loopback addresses, if it does not already. A failure is only logged.
///
/// `others` are the cluster's other servers with their addresses. If one of them runs on this machine and has the same
/// port, the port is left alone. Otherwise the start order would decide which server a loopback address leads to.
pub(super) fn add_loopback<'a>(
    listener: &mut Listener,
    others: impl IntoIterator<Item = (&'a ServerConfig, IpAddr)>,
    registry: &Registry,
    token: Token,
) {
    let is_specific = |ip: IpAddr| !ip.is_loopback() && !ip.is_unspecified();
    let Some(own) = listener.address().ok().filter(|own| is_specific(own.ip().to_canonical())) else { return };
    let port = own.port();
    let has_port = |server: &ServerConfig| server.tcp_ports().any(|(_, other)| other == port);
    if let Some((other, _)) = others.into_iter().find(|&(server, ip)| has_port(server) && has_address(ip)) {
        return log::info!("not listening on loopback port {port}: {} has the same port on this machine", other.id);
    }
    // Stop at the first failure, so that `localhost` does not lead to this server over IPv6 and to another over IPv4.
    for address in [SocketAddr::from((Ipv4Addr::LOCALHOST, port)), SocketAddr::from((Ipv6Addr::LOCALHOST, port))] {
        match listener.add(address, registry, token) {
            Ok(()) => log::info!("also listening on {address}"),
            // Many machines have no IPv6.
            Err(error) if address.is_ipv6() && error.kind() != ErrorKind::AddrInUse => {}
            Err(error) => {
                return log::warn!(
                    "cannot also listen on {address}: {error}; clients on this machine must connect to {own}"
                );
            }
        }
    }
}
