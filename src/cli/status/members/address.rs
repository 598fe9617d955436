//! Checks the result of `member set-address`. A doubtful address is only a warning, because the command may precede the move.

use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

use crate::config::{is_loopback, join_host_port};
use crate::model::MemberList;
use crate::types::{ServerId, Span};

/// Returns a warning if the other members probably cannot reach a server at its listed address.
pub(super) fn warning(id: ServerId, list: &MemberList, timeout: Span) -> Option<String> {
    let address = &list.state(id)?.address;
    let hosts = list.states.iter().map(|state| (state.id, state.address.host.as_str()));
    if let Some(warning) = loopback_warning(id, &address.host, hosts) {
        return Some(warning);
    }
    // Nothing is sent, because a mistyped address must not get the operator's key.
    let target = join_host_port(&address.host, address.client_port);
    let connects = |socket| TcpStream::connect_timeout(&socket, Duration::from_micros(timeout.0)).is_ok();
    let is_listening = target.to_socket_addrs().is_ok_and(|mut sockets| sockets.any(connects));
    (!is_listening).then(|| format!("warning: nothing responds at {target}; start {id} there, or correct the address"))
}

fn loopback_warning<'a>(
    id: ServerId,
    host: &str,
    mut members: impl Iterator<Item = (ServerId, &'a str)>,
) -> Option<String> {
    let (other, remote) = members.find(|(_, other)| is_loopback(host) && !is_loopback(other))?;
    Some(format!(
        "warning: {host} is a loopback address, so {other} at {remote} cannot reach {id} there from another machine; set \
         the address of its network interface"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loopback_address_is_doubtful_only_among_remote_servers() {
        let [a, b] = ["a", "b"].map(|id| ServerId::new(id).unwrap());
        let warns = |host, other| loopback_warning(a, host, [(a, host), (b, other)].into_iter()).is_some();
        assert!(["127.0.0.1", "::1", "localhost"].into_iter().all(|host| warns(host, "192.0.2.2")));
        assert!(!warns("127.0.0.1", "127.0.0.2") && !warns("192.0.2.1", "192.0.2.2"));
    }
}
