//! Limits for restoring a cluster.

use crate::types::tick::Span;

/// Maximum restores that the state remembers, at 16 bytes each. Forgetting one only affects how ids from before the next
/// restore compare with log indexes, which can hide old inbox items.
pub(crate) const RESTORES_MAX: usize = 256;
/// Maximum amount by which a restore shifts ids. Ids must stay below 2^53 to be exact in JavaScript. A restore uses the
/// Unix time in microseconds, which reaches this value in the year 2112.
pub(crate) const ID_OFFSET_MAX: u64 = 1 << 52;
/// Minimum step of ids and Lamport times if a restore cannot derive them from the clock. It covers 12 hours of lost
/// history at 100,000 commands per second.
pub(crate) const RESTORE_STEP_MIN: u64 = 1 << 32;
/// Bytes of log that a restore writes per byte of checkpoint, so that a large state does not dominate its duration.
pub(crate) const IMPORT_LOG_BYTES_PER_CHECKPOINT_BYTE: u64 = 4;
/// How long a restored server looks for a running cluster before its first start. It covers an election.
pub(crate) const RESTORED_PROBE_TIMEOUT: Span = Span::from_ms(3_000);
/// Delay before it asks a server without a quorum again.
pub(crate) const RESTORED_PROBE_INTERVAL: Span = Span::from_ms(200);
/// Where the Lamport times of a new cluster start: above those of clusters that have counted from 0, and below those that a
/// restore takes from the clock. Two clusters of ten million commands overlap with a chance of 1 in 2,500.
pub(crate) const FIRST_LAMPORT_RANGE: (u64, u64) = (1_000_000_000, 50_000_000_000);
/// How much log age after a takeover's fork a former member may have accepted writes in, and still retire by itself. It covers
/// the moments before the failure, and those between its return and its contact with the successor.
pub(crate) const TAKEOVER_GRACE: Span = Span::from_ms(10_000);
/// Interval at which a successor looks for its former members, and they check whether to retire.
pub(crate) const SUCCESSION_INTERVAL: Span = Span::from_ms(500);
/// How long an address is left alone that has responded without the secret. More attempts would get this network blocked there.
pub(crate) const UNAUTHENTICATED_RETRY_DELAY: Span = Span::from_ms(60_000);
/// The deadline of each step of a request for a server's standing.
pub(crate) const STANDING_STEP_TIMEOUT: Span = Span::from_ms(2_000);
/// The deadline of the whole request.
pub(crate) const STANDING_TIMEOUT: Span = Span::from_ms(8_000);
/// How long `rejoin` waits for another cluster with a quorum, because the successor may be starting.
pub(crate) const SUCCESSOR_START_TIMEOUT: Span = Span::from_ms(10_000);
/// How long `retire` and `rejoin` wait for the running server to exit. It may be in the middle of three such requests.
pub(crate) const RETIREMENT_TIMEOUT: Span = Span::from_ms(40_000);
/// How long after its start a server waits with a campaign for the handshake of a member that has accepted its connection. For
/// one that has not, it waits an election timeout, which passes anyway if a voter is missing.
pub(crate) const FIRST_HANDSHAKE_TIMEOUT: Span = Span::from_ms(2_000);
/// How long a server does not vote after it has found another cluster at a member's address, unless it learns sooner that it
/// will not retire. It covers reading the log, and two rounds of requests to members that do not respond.
pub(crate) const ABSTENTION_MAX: Span = Span::from_ms(10_000);
/// Maximum former members that a cluster awaits, including those of earlier takeovers.
pub(crate) const AWAITED_MEMBERS_MAX: usize = 2 * super::SERVERS_MAX;
/// Maximum ids from before the last takeover that a cluster remembers. A client that knows none of them has to log in again.
pub(crate) const EARLIER_CLUSTERS_MAX: usize = 8;
/// The number of voters with which a cluster tolerates a failure.
pub(crate) const TOLERANT_VOTERS_MIN: usize = 3;
/// How often the data that was set aside is measured while the disk is nearly full.
pub(crate) const SET_ASIDE_INTERVAL: Span = Span::from_ms(60_000);
/// That data is no problem while the disk's size divided by this is free, even if the largest file would not fit.
pub(crate) const SET_ASIDE_FREE_DIVISOR: u64 = 4;
/// Nor is it one if it takes less than the disk's size divided by this.
pub(crate) const SET_ASIDE_SHARE_DIVISOR: u64 = 20;
/// `restore --skip-history` uses the free space divided by this for the log, so that the rest is left for new messages.
pub(crate) const SHORTENED_LOG_DIVISOR: u64 = 2;
