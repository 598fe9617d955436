//! Limits of the access control that each server applies by itself.

use super::{AGENTS_MAX, KEYS_PER_ACCOUNT_MAX, SESSION_RESULTS_MAX};
use crate::tick::Span;

/// Default of `read_without_quorum`: longer than most outages, and the longest that a revocation can go unnoticed.
pub(crate) const READ_WITHOUT_QUORUM_DEFAULT: Span = Span::from_ms(24 * 3_600_000);
/// Timestamps that an idle cluster logs per `read_without_quorum` period: one an hour by default. A restarted server
/// underestimates its remaining time by at most one such interval.
pub(crate) const CONTACT_STAMPS_PER_PERIOD: u64 = 24;
/// The shortest interval between them, as each costs a disk sync on every server.
pub(crate) const CONTACT_STAMP_INTERVAL_MIN: Span = Span::from_ms(10_000);
/// Interval between log lines about rejected credentials of one kind from one network.
pub(crate) const REJECTION_LOG_INTERVAL: Span = Span::from_ms(10_000);
/// Networks that get such a line per interval, so that many addresses cannot flood the log either.
pub(crate) const REJECTION_LOG_LINES: u64 = 20;
/// Proxy sessions of one account or cluster token on a server: enough for all keys of an account to post at once.
pub(crate) const PROXY_SESSIONS_PER_OWNER_MAX: usize = KEYS_PER_ACCOUNT_MAX;
const _: () = assert!(4 * PROXY_SESSIONS_PER_OWNER_MAX <= AGENTS_MAX);
/// Messages that wait in all of those sessions together: more keys must not buy a longer queue.
pub(crate) const PROXY_QUEUE_PER_OWNER_MAX: usize = SESSION_RESULTS_MAX;
/// Bytes of those messages: a quarter of what a server accepts from all clients before it stops reading.
pub(crate) const PROXY_QUEUE_BYTES_PER_OWNER_MAX: usize = super::UNAPPLIED_BYTES_MAX / 4;
