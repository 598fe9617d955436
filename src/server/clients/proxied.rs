//! Bans and connection limits for clients behind a trusted proxy. These are checked per request, because the client's
//! address is not known when the connection is accepted.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::uploads::Uploads;
use crate::node::{BANNED_MESSAGE, CredentialKind, Node};
use crate::protocol::http::{Gate, HttpError, RequestSource};
use crate::protocol::webhooks::WebhookReader;
use crate::server::listener::ConnectionCounter;
use crate::types::{ConnId, Origin};

/// Tracks the connections whose latest request was forwarded by a trusted proxy.
#[derive(Debug)]
pub(super) struct ProxiedClients {
    sources: BTreeMap<ConnId, RequestSource>,
    counter: ConnectionCounter,
}

impl Default for ProxiedClients {
    fn default() -> ProxiedClients {
        // No total limit is needed here, because it is enforced when connections are accepted.
        ProxiedClients { sources: BTreeMap::new(), counter: ConnectionCounter::new(usize::MAX) }
    }
}

impl ProxiedClients {
    fn enter(&mut self, conn: ConnId, source: &RequestSource) -> Result<(), String> {
        self.leave(conn);
        if !source.forwarded.is_empty() {
            self.counter.acquire(counted_as(source))?;
            self.sources.insert(conn, source.clone());
        }
        Ok(())
    }

    pub fn leave(&mut self, conn: ConnId) {
        if let Some(source) = self.sources.remove(&conn) {
            self.counter.release(counted_as(&source));
        }
    }

    /// Returns the connections that have a banned address in one of several conflicting forwarding headers. The node
    /// cannot find these itself, because it knows only one origin per connection.
    pub fn banned(&self, node: &Node) -> Vec<ConnId> {
        let ambiguous = self.sources.iter().filter(|(_, source)| counted_as(source).is_unspecified());
        ambiguous.filter(|(_, source)| is_banned(source, node)).map(|(conn, _)| *conn).collect()
    }
}

/// Returns the address whose connection limit a request counts toward. Clients with conflicting forwarding headers all
/// count as `0.0.0.0`, so that they cannot use up another client's limit by spoofing its address.
fn counted_as(source: &RequestSource) -> IpAddr {
    match source.forwarded[..] {
        [address] if Origin::of(address) == source.origin => address,
        _ => IpAddr::from([0; 4]),
    }
}

fn is_banned(source: &RequestSource, node: &Node) -> bool {
    source.forwarded.iter().any(|address| node.is_banned(Origin::of(*address)))
}

/// Admission control for the HTTP requests of one connection.
pub(super) struct RequestGate<'a> {
    pub conn: ConnId,
    pub node: &'a mut Node,
    pub proxied: &'a mut ProxiedClients,
    pub uploads: &'a mut Uploads,
}

impl Gate for RequestGate<'_> {
    fn admit(&mut self, source: &RequestSource) -> Result<(), HttpError> {
        // This also rejects requests on a direct keep-alive connection that was opened before the ban.
        if self.node.is_banned(source.origin) || is_banned(source, self.node) {
            // A server that replays its log passes through bans that were lifted.
            return Err(match self.provisional_reason() {
                Some(reason) => HttpError::new(503, "busy", reason),
                None => HttpError::new(403, "banned", BANNED_MESSAGE),
            });
        }
        self.proxied.enter(self.conn, source).map_err(|text| HttpError::new(503, "busy", &text))
    }

    fn requires_host(&self) -> bool {
        true
    }

    fn stores_files(&self) -> bool {
        self.node.stores_files()
    }

    fn stores_presentations(&self) -> bool {
        self.node.stores_presentations()
    }

    fn token_lineage(&self) -> Option<u64> {
        self.node.token_lineage(self.conn)
    }

    fn is_read_only(&self) -> bool {
        self.node.is_read_only(self.conn)
    }

    fn provisional_reason(&self) -> Option<&'static str> {
        self.node.provisional_reason()
    }

    fn token_rejected(&mut self, origin: Origin) {
        self.node.record_rejection(CredentialKind::ClusterToken, Some(origin));
    }

    fn begin_upload(&mut self, reader: WebhookReader, client: (Origin, bool), now_ms: u64) -> Result<(), HttpError> {
        let text = "this server is reading too many large webhooks: retry in a second";
        if self.uploads.begin(self.conn, reader, client, now_ms) {
            Ok(())
        } else {
            Err(HttpError::new(503, "busy", text))
        }
    }

    fn continue_upload(&mut self, bytes: usize, now_ms: u64) -> Option<&mut WebhookReader> {
        self.uploads.progress(self.conn, bytes, now_ms)
    }

    fn end_upload(&mut self) -> Option<WebhookReader> {
        self.uploads.end(self.conn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_proxied_client_has_its_own_connection_limit() {
        let [one, other] = [[192, 0, 2, 7], [198, 51, 100, 1]].map(IpAddr::from).map(|address| RequestSource {
            origin: Origin::of(address),
            is_local: false,
            forwarded: vec![address],
        });
        let mut proxied = ProxiedClients::default();
        let rejected = (0..100_000).map(ConnId).find(|conn| proxied.enter(*conn, &one).is_err()).unwrap();
        assert_eq!(proxied.enter(ConnId(0), &other), Ok(()));
        assert_eq!(proxied.enter(rejected, &one), Ok(()), "the proxy reused a connection for the other client");
    }
}
