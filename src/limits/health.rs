//! Limits for the checks that a server runs on its own files and links, and for status queries.

use crate::types::tick::Span;

/// Interval at which an idle log writer checks that its files still exist, at a few system calls each. A deletion must
/// be noticed within a second.
pub(crate) const FILE_CHECK_INTERVAL: Span = Span::from_ms(250);
/// Maximum number of segments that are looked up before an acknowledgment if the log directory has changed, at a few
/// microseconds each. The segments of a longer log are looked up once per `FILE_CHECK_INTERVAL`.
pub(crate) const SEGMENTS_CHECKED_PER_SYNC_MAX: usize = 256;
/// Delay before a server whose files were deleted creates new ones, so that a running `rm -r` or `mv` can finish.
pub(crate) const DATA_LOSS_RESTART_DELAY: Span = Span::from_ms(500);
/// Minimum interval between scans for missing links, each of which visits every pair of servers.
pub(crate) const LINK_SCAN_INTERVAL: Span = Span::from_ms(100);
/// How long a link may be missing, in addition to the failure timeout, before it is reported. After a restart, the
/// other servers need up to one dial backoff to reconnect; the second one leaves time for handshakes and heartbeats.
pub(crate) const MISSING_LINK_GRACE: Span = super::DIAL_BACKOFF_MAX.times(2);
/// Maximum number of addresses of one DNS name that a status query contacts, at one thread each: an IPv4 and an IPv6
/// address per server.
pub(crate) const STATUS_ADDRESSES_PER_NAME_MAX: usize = 2 * super::SERVERS_MAX;
/// Minimum time between the two reports that a server is running, after which it counts as unreachable instead of
/// offline. The servers need a moment to tell each other that one of them has just died.
pub(crate) const UNREACHABLE_CONFIRMATION_DELAY: Span = Span::from_ms(250);
/// Maximum size of a key or a value in `syncnetctl config`, in bytes. The longest valid one has 25. A waiting request
/// holds both, and the event loop parses them.
pub(crate) const SETTING_TEXT_BYTES_MAX: usize = 64;
/// How long a server may lack a file after its upload before that is reported. The majority does not wait for the
/// slowest server.
pub(crate) const FILE_COPY_GRACE: Span = Span::from_ms(30_000);
/// How long it is reported that the disk has rejected a file. A server that still lacks the file tries again before then.
pub(crate) const FILE_REJECTION_SHOWN: Span = super::FILE_FAILURE_DELAY.1.times(2);
/// Maximum file ids in a status or a warning, which must fit on a line or two.
pub(crate) const FILE_IDS_SHOWN_MAX: usize = 8;
/// How long a write, a follower or the commit index may make no progress before that counts as a stall. A sync on a busy
/// disk can take a second or two.
pub(crate) const STALL_TIMEOUT: Span = Span::from_ms(5_000);
/// Interval at which an idle server tests its disk, at one block and one sync each. With `STALL_TIMEOUT`, it bounds the time
/// until a stall is reported.
pub(crate) const DISK_PROBE_INTERVAL: Span = Span::from_ms(3_000);
/// Maximum time between two checks for a stall. It matters only if heartbeats are rarer.
pub(crate) const STALL_CHECK_INTERVAL: Span = Span::from_ms(750);
/// How long a loss of data files is reported after it happened, so that a periodic check sees it despite the quick repair.
pub(crate) const DATA_LOSS_SHOWN: Span = Span::from_ms(3_600_000);
/// A status query waits only this fraction of its timeout for the addresses that a working cluster does not hear from. They
/// matter if another cluster runs there, which responds about as fast as this one.
pub(crate) const SILENT_ADDRESS_TIMEOUT_DIVISOR: u64 = 6;
/// Interval at which a server checks its inodes, and the results of its host name lookups.
pub(crate) const SURROUNDINGS_INTERVAL: Span = Span::from_ms(1_000);
/// The number of free inodes below which a server warns, unless that is more than a tenth of them. Each segment, index and
/// file needs one.
pub(crate) const INODES_FREE_MIN: u64 = 10_000;
