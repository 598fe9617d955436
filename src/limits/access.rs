//! Limits for the access control that each server enforces locally.

use super::{KEYS_PER_ACCOUNT_MAX, PROXY_SESSIONS_MAX, SESSION_RESULTS_MAX};
use crate::types::tick::Span;

/// Default for `read_without_quorum`. It is longer than most outages, but still bounds how long a server can miss a
/// revocation.
pub(crate) const READ_WITHOUT_QUORUM_DEFAULT: Span = Span::from_ms(24 * 3_600_000);
/// Number of timestamps that an idle cluster writes to its log per `read_without_quorum` period (one per hour by
/// default). After a restart, a server may therefore stop serving reads up to one interval early.
pub(crate) const CONTACT_STAMPS_PER_PERIOD: u64 = 24;
/// Minimum interval between the timestamps that an idle cluster writes, because each costs a disk sync on every server.
pub(crate) const CONTACT_STAMP_INTERVAL_MIN: Span = Span::from_ms(10_000);
/// Minimum interval between log lines about rejected credentials or requests, per reason and network.
pub(crate) const REJECTION_LOG_INTERVAL: Span = Span::from_ms(10_000);
/// Maximum log lines about rejected credentials per `REJECTION_LOG_INTERVAL`, across all networks. Rejected requests
/// have a separate budget of the same size. Keeps a client with many addresses from flooding the log.
pub(crate) const REJECTION_LOG_LINES: u64 = 20;
/// Maximum proxy sessions per account or cluster token on one server. Lets all tokens of an account post at once.
pub(crate) const PROXY_SESSIONS_PER_OWNER_MAX: usize = KEYS_PER_ACCOUNT_MAX;
const _: () = assert!(4 * PROXY_SESSIONS_PER_OWNER_MAX <= PROXY_SESSIONS_MAX);
/// Maximum queued messages across all proxy sessions of one account or cluster token. The limit is shared so that
/// creating more keys does not allow a longer queue.
pub(crate) const PROXY_QUEUE_PER_OWNER_MAX: usize = SESSION_RESULTS_MAX;
/// Maximum total size of those queued messages, in bytes. This is a quarter of what a server accepts from all clients
/// before it stops reading.
pub(crate) const PROXY_QUEUE_BYTES_PER_OWNER_MAX: usize = super::UNAPPLIED_BYTES_MAX / 4;
/// How long a server may be unable to serve before it ends its live HTTP subscriptions, whose formats cannot report an
/// outage. An election is much shorter, so it does not make every subscriber reconnect.
pub(crate) const LIVE_STREAM_OUTAGE_MAX: Span = Span::from_ms(10_000);

/// The earlier names under which a token still reaches a renamed room, besides the name for which it was issued. Each costs
/// up to 64 bytes per renamed room.
pub(crate) const FORMER_NAMES_PER_ROOM: usize = 4;
