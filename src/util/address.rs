//! The syntax of `HOST[:PORT]`. Each caller decides which hosts and ports it accepts.

use std::net::{IpAddr, Ipv6Addr};

/// Splits off the port, if there is one. An IPv6 address has a port only after a closing bracket.
pub(crate) fn split_port(text: &str) -> (&str, Option<&str>) {
    match text.rsplit_once(':') {
        Some((host, port)) if !text.ends_with(']') && text.parse::<Ipv6Addr>().is_err() => (host, Some(port)),
        _ => (text, None),
    }
}

/// Returns the inside of a host in brackets.
pub(crate) fn strip_brackets(host: &str) -> Option<&str> {
    host.strip_circumfix('[', ']')
}

/// Parses an IP address. An IPv6 address may be in brackets.
pub(crate) fn parse_ip(host: &str) -> Option<IpAddr> {
    strip_brackets(host).map_or_else(|| host.parse(), |inside| inside.parse().map(IpAddr::V6)).ok()
}

pub(crate) fn is_host(text: &str) -> bool {
    let is_name = |text: &str| {
        !text.is_empty()
            && text.len() <= 253
            && text.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'.' | b'_'))
    };
    text.parse::<IpAddr>().is_ok() || is_name(text)
}
