//! Determines which client a request comes from, given the TCP peer and the forwarding headers.
//!
//! A proxy sets some of these headers itself and copies the rest from the client, who can forge them. The server cannot
//! tell which are which, so it uses a forwarded address only if all headers agree on it.

use core::net::{IpAddr, SocketAddr};

use crate::config::HttpTrust;
use crate::protocol::http::error::too_long;
use crate::protocol::http::{HttpError, HttpRequest};
use crate::protocol::webhooks::WebhookReader;
use crate::types::Origin;

const FORWARDED: &str = "Forwarded";
const HEADERS: [&str; 3] = [FORWARDED, "X-Forwarded-For", "X-Real-IP"];

/// The client of one request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestSource {
    /// The client's network, used as the key for rate limits and quotas. `Origin(0)` is exempt from those limits and is
    /// assigned only to trusted connections that did not pass through a proxy.
    pub origin: Origin,
    /// Whether the client has the rights of a local user.
    pub is_local: bool,
    /// The client addresses that a trusted proxy passed on, one per header. Bans apply to each of them.
    pub forwarded: Vec<IpAddr>,
}

/// Server-level checks for requests, including those that never reach the node.
pub(crate) trait Gate {
    /// Decides whether a request from this client is served.
    fn admit(&mut self, source: &RequestSource) -> Result<(), HttpError>;
    /// Returns whether an HTTP/1.1 request without a `Host` header is rejected, as RFC 9112 requires of a server.
    fn requires_host(&self) -> bool;
    /// Returns whether an uploaded file is stored. Otherwise its message is posted with a note.
    fn stores_files(&self) -> bool;
    /// Returns whether a message's presentation is stored. Otherwise ntfy clients get links, like all others.
    fn stores_presentations(&self) -> bool {
        false
    }

    /// Returns whether the connection has authenticated with a token of scope `read`.
    fn is_read_only(&self) -> bool {
        false
    }

    /// Returns what identifies the connection's token across rotations, if anything does.
    fn token_lineage(&self) -> Option<u64> {
        None
    }

    /// Returns why the server cannot tell yet what guests may do.
    fn provisional_reason(&self) -> Option<&'static str> {
        None
    }
    /// Records that a request carried a wrong cluster token or signature.
    fn token_rejected(&mut self, origin: Origin);
    /// Stores the reader of a large body, if the server has capacity. `client` is the sender's network, and whether it
    /// is authenticated.
    fn begin_upload(&mut self, reader: WebhookReader, client: (Origin, bool), now_ms: u64) -> Result<(), HttpError>;
    /// Returns the reader for the next `bytes` bytes, unless the client has lost it for being slow.
    fn continue_upload(&mut self, bytes: usize, now_ms: u64) -> Option<&mut WebhookReader>;
    fn end_upload(&mut self) -> Option<WebhookReader>;
}

/// Admits every request whose body can be buffered.
pub(in crate::protocol::http) struct NoGate;

impl Gate for NoGate {
    fn admit(&mut self, _: &RequestSource) -> Result<(), HttpError> {
        Ok(())
    }

    fn requires_host(&self) -> bool {
        false
    }

    fn stores_files(&self) -> bool {
        false
    }

    fn token_rejected(&mut self, _: Origin) {}

    fn begin_upload(&mut self, _: WebhookReader, _: (Origin, bool), _: u64) -> Result<(), HttpError> {
        Err(too_long(crate::limits::HTTP_BODY_BYTES_MAX))
    }

    fn continue_upload(&mut self, _: usize, _: u64) -> Option<&mut WebhookReader> {
        None
    }

    fn end_upload(&mut self) -> Option<WebhookReader> {
        None
    }
}

impl RequestSource {
    /// Identifies the client that sent `request`. `peer_origin` is `Origin(0)` if the TCP peer is on this machine, even
    /// if it connected from a non-loopback address. For a client in `local_addresses`, `peer` is a loopback address, and
    /// `trusted_proxies` can list either that or its `socket_address`.
    pub(in crate::protocol::http) fn of(
        request: &HttpRequest,
        (peer, peer_origin): (IpAddr, Origin),
        socket_address: IpAddr,
        trust: &HttpTrust,
    ) -> RequestSource {
        let peer = peer.to_canonical();
        let present = || HEADERS.into_iter().filter(|name| request.header(name).is_some());
        if trust.loopback && !has_forwarding_header(request) {
            return RequestSource { origin: peer_origin, is_local: peer.is_loopback(), forwarded: Vec::new() };
        }
        let is_proxy = |address: IpAddr| match &trust.proxies {
            Some(ranges) => ranges.iter().any(|range| range.contains(&address)),
            None => address.is_loopback() || (address == peer && peer_origin == Origin(0)),
        };
        let trusted = present().filter(|_| is_proxy(peer) || is_proxy(socket_address.to_canonical()));
        let mut claims: Vec<Option<IpAddr>> = trusted.map(|name| client_in(request, name, is_proxy)).collect();
        // In a chain of proxies, X-Real-IP may contain the address of the previous proxy instead of the client. Ignore
        // proxy addresses unless there are no others.
        if !claims.iter().all(|claim| claim.is_some_and(is_proxy)) {
            claims.retain(|claim| !claim.is_some_and(is_proxy));
        }
        claims.dedup();
        let agreed = if let [claim] = claims[..] { claim } else { None };
        let address = agreed.into_iter().chain([peer]).find(is_remote);
        RequestSource {
            origin: address.map_or(Origin::UNTRUSTED_LOOPBACK, Origin::of),
            is_local: false,
            forwarded: claims.into_iter().flatten().filter(is_remote).collect(),
        }
    }
}

pub(super) fn has_forwarding_header(request: &HttpRequest) -> bool {
    HEADERS.iter().any(|name| request.header(name).is_some())
}

/// Returns true if `address` can identify a remote client. That is not the case if its `Origin` would collide with the
/// `Origin` of this machine, of a cluster token or (for an IPv6 address) of an IPv4 client.
fn is_remote(address: &IpAddr) -> bool {
    let origin = Origin::of(*address);
    origin != Origin(0) && !origin.is_cluster_token() && (address.is_ipv4() || origin.0 > u32::MAX.into())
}

/// Returns the client address in a forwarding header: the rightmost address that is not a trusted proxy, or the
/// leftmost address if all are trusted proxies. Returns `None` on reaching an entry that cannot be parsed, because the
/// client may have forged the entries to its left.
fn client_in(request: &HttpRequest, header: &str, is_proxy: impl Fn(IpAddr) -> bool) -> Option<IpAddr> {
    let mut client = None;
    for (_, line) in request.headers.iter().rev().filter(|(name, _)| name.eq_ignore_ascii_case(header)) {
        for hop in rsplit_unquoted(&String::from_utf8_lossy(line), ',') {
            let address = parse_address(if header == FORWARDED { for_parameter(hop)? } else { hop })?;
            if !is_proxy(address) {
                return Some(address);
            }
            client = Some(address);
        }
    }
    client
}

/// Splits from the right, so that an unclosed quote from the client cannot hide what the proxy appended.
fn rsplit_unquoted(text: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    text.rsplit(move |c| {
        is_quoted ^= c == '"';
        c == separator && !is_quoted
    })
}

/// Returns the value of the `for` parameter in an RFC 7239 `Forwarded` element. Returns `None` unless there is exactly
/// one, or if the element contains backslash escapes, which no address or host name needs.
fn for_parameter(element: &str) -> Option<&str> {
    let pairs = rsplit_unquoted(element, ';').filter_map(|pair| pair.trim().split_once('='));
    let mut values = pairs.filter(|(name, _)| name.eq_ignore_ascii_case("for"));
    let (_, value) = values.next()?;
    (values.next().is_none() && !element.contains('\\')).then(|| value.trim_matches('"'))
}

/// Parses an address with optional brackets and port.
fn parse_address(text: &str) -> Option<IpAddr> {
    let text = text.trim();
    let with_port = text.parse().map(|address: SocketAddr| address.ip());
    with_port.or_else(|_| text.trim_matches(['[', ']']).parse()).ok().map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    fn origin(address: &str) -> Origin {
        Origin::of(address.parse().unwrap())
    }

    fn request(headers: &str) -> HttpRequest {
        let headers = headers.lines().map(|line| line.split_once(": ").unwrap());
        HttpRequest {
            headers: headers.map(|(name, value)| (name.into(), value.into())).collect(),
            ..HttpRequest::default()
        }
    }

    fn source(peer: &str, headers: &str, trust: &HttpTrust) -> RequestSource {
        RequestSource::of(&request(headers), (peer.parse().unwrap(), origin(peer)), peer.parse().unwrap(), trust)
    }

    #[test]
    fn the_client_is_the_rightmost_untrusted_hop() {
        let trust = HttpTrust { proxies: Some(vec!["10.0.0.0/24".parse().unwrap()]), loopback: true };
        for (headers, client) in [
            ("X-Forwarded-For: 198.51.100.1, 192.0.2.7:80, 10.0.0.2", "192.0.2.7"),
            ("X-Forwarded-For: 198.51.100.1\nx-forwarded-for: ::ffff:192.0.2.7", "192.0.2.7"),
            ("X-Forwarded-For: 192.0.2.7, 10.0.0.2\nX-Real-IP: 10.0.0.2", "192.0.2.7"),
            ("X-Forwarded-For: 192.0.2.7\nX-Real-IP: 192.0.2.7", "192.0.2.7"),
            ("X-Real-IP: 10.0.0.9", "10.0.0.9"),
            ("Forwarded: for=198.51.100.1, For=\"[2001:db8::17]:4711\";proto=https", "2001:db8::17"),
            ("Forwarded: for=192.0.2.7;host=\"x,for=198.51.100.1;y\"", "192.0.2.7"),
            ("X-Forwarded-For: 198.51.100.1, unknown", "10.0.0.1"),
            ("X-Forwarded-For: 198.51.100.1\nX-Real-IP: 192.0.2.7", "10.0.0.1"),
        ] {
            assert_eq!(source("10.0.0.1", headers, &trust).origin, origin(client), "{headers}");
            assert_eq!(source("10.0.1.1", headers, &trust).origin, origin("10.0.1.1"), "{headers}");
            assert_eq!(source("127.0.0.1", headers, &trust).origin, Origin::UNTRUSTED_LOOPBACK, "{headers}");
        }
    }

    #[test]
    fn by_default_only_this_machine_is_a_proxy() {
        let (request, peer) = (request("X-Real-IP: 192.0.2.7"), "10.0.0.1".parse().unwrap());
        let resolve =
            |peer_origin| RequestSource::of(&request, (peer, peer_origin), peer, &HttpTrust::default()).origin;
        assert_eq!((resolve(Origin(0)), resolve(Origin::of(peer))), (origin("192.0.2.7"), Origin::of(peer)));
    }

    #[test]
    fn a_forwarded_request_is_never_local() {
        for claim in ["127.0.0.1", "::1", "::ffff:127.0.0.1", "0.0.0.0", "::2", "0:0:c000:207::", "ff00::1", ""] {
            let source = source("127.0.0.1", &format!("X-Forwarded-For: {claim}"), &HttpTrust::default());
            assert_eq!((source.origin, source.is_local), (Origin::UNTRUSTED_LOOPBACK, false), "{claim}");
        }
    }

    #[test]
    fn no_client_header_selects_another_address_or_hides_the_real_one() {
        let pieces = ["198.51.100.1", "127.0.0.1", "for=", "\"", "\\", ",", ";", " ", "[", "é", "unknown"];
        let mut rng = Rng::new(5);
        for _ in 0..10_000 {
            let set_by_proxy = HEADERS[rng.below(3) as usize];
            let mut headers = String::new();
            for name in HEADERS {
                let sent: String = (0..rng.below(5)).map(|_| pieces[rng.below(pieces.len() as u64) as usize]).collect();
                if name == set_by_proxy {
                    headers += &format!("{name}: {sent}, {}192.0.2.7\n", if name == FORWARDED { "for=" } else { "" });
                } else if rng.chance(50) {
                    headers += &format!("{name}: {sent}\n");
                }
            }
            let source = source("127.0.0.1", &headers, &HttpTrust::default());
            assert!([origin("192.0.2.7"), Origin::UNTRUSTED_LOOPBACK].contains(&source.origin), "{headers}");
            assert!(!source.is_local && source.forwarded.contains(&[192, 0, 2, 7].into()), "{headers}");
        }
    }
}
