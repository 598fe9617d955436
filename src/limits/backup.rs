//! Limits for backups.

use super::{CLIENT_FRAME_BYTES_MAX, PAYLOAD_BYTES_MAX, READ_ENTRIES_MAX};
use crate::types::tick::Span;

/// Maximum connections per server that read for a backup. Each has at most one read in flight.
pub(crate) const BACKUPS_MAX: usize = 4;
/// Pause between a response to a backup and its next read. With `BACKUP_READ_BYTES_MAX`, this limits a backup to about
/// 100 MB/s, and leaves the log reader and the event loop to other clients most of the time.
pub(crate) const BACKUP_READ_PAUSE: Span = Span::from_ms(2);
/// Maximum payload bytes per read for a backup, unless a single entry is larger. The entries must fit into one frame.
pub(crate) const BACKUP_READ_BYTES_MAX: usize = 192 * 1024;
/// Maximum unanswered reads of a backup. Their responses fill `OPERATOR_SOCKET_BYTES`.
pub(crate) const BACKUP_READS_AHEAD_MAX: usize = 16;
/// Maximum files per page of a backup's listing. Each takes up to 160 bytes.
pub(crate) const BACKUP_FILES_PER_PAGE: usize = 1024;
/// Maximum size of a block in a pack, in bytes. A block is held in memory until its hash has been checked.
pub(crate) const BACKUP_BLOCK_BYTES_MAX: usize = 1024 * 1024;
/// Size at which a pack is closed, in bytes. A terabyte takes 16,384 files, and pruning rewrites at most one of them.
pub(crate) const BACKUP_PACK_BYTES: u64 = 64 * 1024 * 1024;
/// Maximum size of a manifest that is read, in bytes. This is enough for 30 TB of packs and `FILES_CEILING` files.
pub(crate) const BACKUP_MANIFEST_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// How long a backup waits for a response before it tries the next server. It is longer than `READ_TIMEOUT`, and
/// shorter than the ten seconds that container runtimes allow for stopping.
pub(crate) const BACKUP_RESPONSE_TIMEOUT: Span = Span::from_ms(5_000);
/// Delay before a backup tries all servers again. An election takes about this long.
pub(crate) const BACKUP_RETRY_DELAY: Span = Span::from_ms(250);
/// Maximum delay before `--every` repeats a failed run, so that a short outage does not cost a whole interval.
pub(crate) const BACKUP_REPEAT_DELAY_MAX: Span = Span::from_ms(300_000);
/// Bytes of packs per byte of checkpoint, so that the checkpoints add about 6% to a backup at most.
pub(crate) const BACKUP_BYTES_PER_CHECKPOINT_BYTE: u64 = 16;
/// Checkpoints are at least this fraction of the preceding packs apart, so that a terabyte has fewer than 200. Skipping a
/// corrupt block loses the history before it in any case.
pub(crate) const BACKUP_CHECKPOINT_DISTANCE_DIVISOR: u64 = 8;

/// Returns the space that posted files leave free on a backup's disk of this size, for the manifest and later messages.
pub(crate) fn backup_disk_reserve(disk_bytes: u64) -> u64 {
    (disk_bytes / 20).min(BACKUP_PACK_BYTES)
}

// An entry's term, kind and length take at most 15 bytes.
const _: () = assert!(BACKUP_READ_BYTES_MAX + 15 * READ_ENTRIES_MAX + 64 <= CLIENT_FRAME_BYTES_MAX);
const _: () = assert!(BACKUP_FILES_PER_PAGE * 160 + 256 <= CLIENT_FRAME_BYTES_MAX);
const _: () = assert!(PAYLOAD_BYTES_MAX + 15 + 64 <= CLIENT_FRAME_BYTES_MAX);
const _: () = assert!(CLIENT_FRAME_BYTES_MAX <= BACKUP_BLOCK_BYTES_MAX);
/// Maximum scheduled jobs whose failure the cluster remembers. Another one displaces the oldest.
pub(crate) const FAILED_BACKUPS_MAX: usize = 8;
/// Maximum bytes of the host name and of the cause in the report of a scheduled backup.
pub(crate) const BACKUP_REPORT_BYTES_MAX: usize = 300;
/// How long a repeated failure of a scheduled backup needs no log entry.
pub(crate) const BACKUP_FAILURE_REFRESH: Span = Span::from_ms(1_800_000);
/// How long a failed job must not have run before another machine's success replaces it. It covers a daily job.
pub(crate) const BACKUP_JOB_ABANDONED: Span = Span::from_ms(26 * 3_600_000);
