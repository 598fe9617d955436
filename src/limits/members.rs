//! Limits for membership requests.

use crate::types::tick::Span;

/// Maximum server ids that the state remembers, at 24 bytes each. Removing a server again is an error only after this
/// many others have been members.
pub(crate) const KNOWN_MEMBERS_MAX: usize = 64;
/// Delay before a client repeats a membership change that the leader could not start yet. Most causes end with the next
/// commit or election.
pub(crate) const MEMBER_CHANGE_RETRY_DELAY: Span = Span::from_ms(50);
/// How long a joining server repeats its request on one connection. It covers an election and another server's join.
pub(crate) const JOIN_RETRY_SPAN: Span = Span::from_ms(5_000);
/// How long `syncnetctl member` waits while a change makes no progress, unless `--timeout` is longer. It covers several
/// elections. The time that a server takes to catch up does not count.
pub(crate) const MEMBER_CHANGE_PATIENCE: Span = Span::from_ms(10_000);
/// Minimum interval between the progress lines of `syncnetctl member`.
pub(crate) const MEMBER_PROGRESS_INTERVAL: Span = Span::from_ms(1_000);
/// How long the leader reports a change that waits for files, and trusts the verification for it, after the last attempt.
pub(crate) const WAITING_CHANGE_LIFETIME: Span = Span::from_ms(5_000);
