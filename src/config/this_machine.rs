//! Finds the configured servers that run on this machine.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;

use super::{Config, SYSTEM_DATA, ServerConfig};
use crate::types::ServerId;
use crate::util::dns::{self, Policy};
use crate::util::machine;

/// Returns this server's id. If `given` is `None`, looks for a server whose id or host matches the host name `machine`,
/// with or without its domain.
///
/// # Errors
/// Fails if no configured server matches.
pub fn own_server(config: &Config, given: Option<&str>, machine: &str) -> Result<ServerId, String> {
    let short = machine.split('.').next().unwrap_or(machine);
    let all = || config.servers.iter().map(|s| s.id.as_str()).collect::<Vec<_>>().join(", ");
    let found = match given {
        Some(id) => config.servers.iter().find(|s| s.id.as_str() == id),
        None => config.servers.iter().find(|s| {
            let id = s.id.as_str();
            [machine, short].iter().any(|name| name.eq_ignore_ascii_case(id) || name.eq_ignore_ascii_case(&s.host))
        }),
    };
    match (found, given) {
        (Some(server), _) => Ok(server.id),
        (None, Some(id)) => Err(format!("server {id:?} is not in the configuration; configured servers: {}", all())),
        (None, None) => Err(format!(
            "no configured server matches this machine's name {machine:?}; select one with --server-id (one \
                 of {})",
            all()
        )),
    }
}

/// Like [`own_server`] for this machine's host name, but falls back to the only server that has an address of this
/// machine. The fallback resolves the servers' host names, which can block.
///
/// # Errors
/// Fails if no server matches, or several do.
pub fn find_own_server(config: &Config, given: Option<&str>) -> Result<ServerId, String> {
    let by_name = own_server(config, given, &machine::hostname());
    if by_name.is_ok() || given.is_some() {
        return by_name;
    }
    match config.servers.iter().filter(|server| is_here(server)).collect::<Vec<_>>()[..] {
        [server] => Ok(server.id),
        [] => by_name.map_err(|text| format!("no configured host is an address of this machine, and {text}")),
        _ => by_name,
    }
}

/// Returns the addresses at which a client on this machine is served, if the cluster rejects all remote clients and has
/// a server here. Resolves the servers' host names in that case.
pub(crate) fn loopback_addresses(config: &Config) -> Option<Vec<String>> {
    let has_loopback = |server: &&ServerConfig| config.local.listen_loopback || server.bound_host().is_none();
    if config.servers.iter().any(|server| required_loopback(config, server).is_none()) {
        return None;
    }
    let own = find_own_server(config, None).ok();
    let here = config.servers.iter().filter(has_loopback).filter(|server| Some(server.id) == own || is_here(server));
    let addresses: Vec<_> = here.filter_map(|server| required_loopback(config, server)).collect();
    (!addresses.is_empty()).then_some(addresses)
}

/// Returns a server's loopback address if it would reject a client on its own machine at its configured address.
pub(crate) fn required_loopback(config: &Config, server: &ServerConfig) -> Option<String> {
    let is_required = config.tls.rejects_remote_clients() && !server.bound_host().is_some_and(super::is_loopback);
    is_required.then(|| SocketAddr::from((Ipv4Addr::LOCALHOST, server.client_port)).to_string())
}

/// Returns the client address of this machine's server and where it listens, if it sets `listen`. Resolves no names.
pub(crate) fn own_listener(config: &Config) -> Option<(String, SocketAddr)> {
    let by_name = own_server(config, None, &machine::hostname()).ok();
    config.servers.iter().find_map(|server| {
        let ip: IpAddr = server.listen.as_ref()?.parse().ok()?;
        let is_own =
            by_name.map_or_else(|| Path::new(SYSTEM_DATA).join(server.id.as_str()).exists(), |id| id == server.id);
        let ip = if ip.is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { ip };
        (is_own && machine::has_address(ip))
            .then(|| (server.address(server.client_port), (ip, server.client_port).into()))
    })
}

fn is_here(server: &ServerConfig) -> bool {
    let host = server.bound_host().unwrap_or(&server.host);
    let answer = dns::cache().resolve_host(host, 0, Policy::for_server(true, None));
    answer.is_ok_and(|answer| answer.addresses.iter().any(|address| machine::has_address(address.ip())))
}

impl ServerConfig {
    /// Returns the name or address that the server binds, or `None` if it binds all addresses.
    pub(crate) fn bound_host(&self) -> Option<&str> {
        let host = self.listen.as_ref().unwrap_or(&self.host);
        (!host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())).then_some(host)
    }
}
