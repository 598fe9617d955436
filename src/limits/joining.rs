//! Limits for a server that joins a cluster, and for links to servers that are not known as members.

use crate::types::tick::Span;

/// Maximum links to servers that are not known as members. A server that has missed every change may be dialed by a
/// completely different set.
pub(crate) const UNLISTED_LINKS_MAX: usize = super::SERVERS_MAX;
const _: () = assert!(UNLISTED_LINKS_MAX + super::SERVERS_MAX <= super::PEERS_MAX);
/// How long a server with a secret and an empty data directory waits for members to dial it before it forms a
/// cluster, unless two heartbeats take longer. It covers their longest delay between dials, and delays only the very
/// first start.
pub(crate) const FORMATION_LISTEN: Span = Span(super::DIAL_BACKOFF_MAX.0 * 3 / 2);
/// How long a server of another cluster is reported after its last handshake. It covers a few missed dials.
pub(crate) const OTHER_CLUSTER_MEMORY: Span = Span(super::DIAL_BACKOFF_MAX.0 * 5);
/// Timeout for each step of connecting to a `--join` address.
pub(crate) const JOIN_CONNECT_TIMEOUT: Span = super::CLIENT_DIAL_TIMEOUT;
/// Timeout for the response to a join, which has to be committed first.
pub(crate) const JOIN_RESPONSE_TIMEOUT: Span = Span::from_ms(10_000);
/// Delay before the `--join` addresses are tried again.
pub(crate) const JOIN_ROUND_DELAY: Span = Span::from_ms(500);
/// The longest that `--join` delays the restart of a member, while it checks that the cluster is the same.
pub(crate) const REJOIN_QUERY_TIMEOUT: Span = Span::from_ms(1_000);
