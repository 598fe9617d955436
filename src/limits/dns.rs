//! Limits of host name lookups, and of the addresses that are remembered for a DNS outage.

use crate::types::tick::Span;

/// Maximum remembered host names, at about 100 bytes each. Those that were looked up longest ago are dropped.
pub(crate) const REMEMBERED_HOSTS_MAX: usize = 256;
/// Maximum remembered addresses of a name: an IPv4 and an IPv6 address per server.
pub(crate) const REMEMBERED_ADDRESSES_MAX: usize = 2 * super::SERVERS_MAX;
/// How outdated the stored time of a lookup may get. Each update syncs the file.
pub(crate) const REMEMBERED_REFRESH_INTERVAL: Span = Span::from_ms(3_600_000);
/// How long a server or a client waits for a name server before it uses remembered addresses.
pub(crate) const DNS_PATIENCE: Span = Span::from_ms(250);
/// The same for delivery. Other organizations' names are not cached nearby, and their addresses change more often.
pub(crate) const DELIVERY_DNS_PATIENCE: Span = Span::from_ms(2_000);
/// How long after the last successful lookup delivery uses an address. Removing a name may be deliberate.
pub(crate) const DELIVERY_ADDRESS_LIFETIME: Span = Span::from_ms(7 * 24 * 3_600_000);
/// How long the result of a slow lookup counts as current. Behind a dead name server, each lookup takes 5 seconds.
pub(crate) const SLOW_ANSWER_LIFETIME: Span = Span::from_ms(60_000);
/// How long a client's connection attempt waits for a lookup. A later answer is used by the next attempt.
pub(crate) const CLIENT_LOOKUP_TIMEOUT: Span = Span::from_ms(900);
/// How often a server looks up its endpoints and its shared name, or retries a failed lookup of them.
pub(crate) const DNS_PREFETCH_INTERVAL: Span = Span::from_ms(60_000);
