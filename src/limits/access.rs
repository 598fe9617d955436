//! Limits for the access control that each server enforces locally.

use super::{KEYS_PER_ACCOUNT_MAX, PROXY_SESSIONS_MAX, SESSION_RESULTS_MAX};
use crate::types::tick::Span;

/// Default for `read_without_quorum`. Outlasts most outages, and bounds how long a revocation can go unnoticed.
pub(crate) const READ_WITHOUT_QUORUM_DEFAULT: Span = Span::from_ms(24 * 3_600_000);
/// Timestamps that an idle cluster logs per `read_without_quorum` period: one an hour by default. A restarted server
/// underestimates its remaining time by at most one such interval.
pub(crate) const CONTACT_STAMPS_PER_PERIOD: u64 = 24;
/// Minimum interval between those timestamps, because each costs a disk sync on every server.
pub(crate) const CONTACT_STAMP_INTERVAL_MIN: Span = Span::from_ms(10_000);
/// Interval between log lines about rejected credentials of one kind from one network.
pub(crate) const REJECTION_LOG_INTERVAL: Span = Span::from_ms(10_000);
/// Maximum networks that get such a line per interval, so that many addresses cannot flood the log either.
pub(crate) const REJECTION_LOG_LINES: u64 = 20;
/// Maximum proxy sessions per account or cluster token on one server. Lets all keys of an account post at once.
pub(crate) const PROXY_SESSIONS_PER_OWNER_MAX: usize = KEYS_PER_ACCOUNT_MAX;
const _: () = assert!(4 * PROXY_SESSIONS_PER_OWNER_MAX <= PROXY_SESSIONS_MAX);
/// Maximum queued messages across all of an owner's proxy sessions, so that more keys do not yield a longer queue.
pub(crate) const PROXY_QUEUE_PER_OWNER_MAX: usize = SESSION_RESULTS_MAX;
/// Maximum bytes of those messages: a quarter of what a server accepts from all clients before it stops reading.
pub(crate) const PROXY_QUEUE_BYTES_PER_OWNER_MAX: usize = super::UNAPPLIED_BYTES_MAX / 4;
