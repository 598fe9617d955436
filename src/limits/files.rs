//! Limits of files and their transfers.

use super::{
    CLIENT_FRAME_BYTES_MAX, DISK_MARGIN_BYTES, HTTP_BODY_BYTES_MAX, KEEPALIVE_TICK, SERVERS_MAX, UNLISTED_LINKS_MAX,
};
use crate::types::tick::Span;

// --- The file table -----------------------------------------------------------------------------

/// The default of `files.size_max`, in bytes.
pub(crate) const FILE_BYTES_DEFAULT: u64 = 100 << 20;
/// The default of `files.user_quota`, in bytes.
pub(crate) const FILE_USER_QUOTA_DEFAULT: u64 = 2 << 30;
/// The default of `files.total_quota`, in bytes. Every server needs this much disk space for files.
pub(crate) const FILE_TOTAL_QUOTA_DEFAULT: u64 = 10 << 30;
/// The highest value of `files.size_max`, in bytes. A server keeps 2 MiB of hashes in memory while it writes such a file.
pub(crate) const FILE_BYTES_CEILING: u64 = 16 << 30;
/// The lowest value of `files.retention`.
pub(crate) const FILE_RETENTION_MIN: Span = Span::from_ms(1_000);
/// Maximum reserved and posted files below feature level 8.
pub(crate) const LEGACY_FILES_MAX: usize = 65_536;
/// A quota allows one file per this many bytes, and at least as many as its default does. A file takes up to 1 KiB of
/// memory, so empty files cannot take more memory than 3% of the quota. Ordinary files reach the quota's bytes first.
pub(crate) const QUOTA_BYTES_PER_FILE: u64 = 32 * 1024;
/// Maximum reserved and posted files with any quota. A backup's manifest must be able to list them.
pub(crate) const FILES_CEILING: usize = 1 << 22;
/// Changing the record of one file costs about as much as applying this many messages.
pub(crate) const MESSAGES_PER_FILE: usize = 8;
/// Maximum files per page of a user's list, at up to 700 bytes each. That is about a screen.
pub(crate) const OWN_FILES_PER_PAGE: usize = 50;
/// Maximum length of a file's name, in bytes. Common file systems allow no more.
pub(crate) const FILE_NAME_BYTES_MAX: usize = 255;
/// Maximum length of the extension that a shortened name keeps, in bytes.
pub(crate) const FILE_EXTENSION_BYTES_MAX: usize = 16;
/// Maximum size of the notice of a message with a file, in bytes. The rest of a frame is for the attachment and its URL.
pub(crate) const FILE_NOTICE_BYTES_MAX: usize = super::MESSAGE_BYTES_CEILING - 4096;
/// Maximum data directories that are recorded for a file. This leaves room for a replacement of every server.
pub(crate) const FILE_HOLDERS_MAX: usize = 2 * super::SERVERS_MAX;
/// Maximum length of a media type, in bytes. The longest that is detected has 73.
pub(crate) const MEDIA_TYPE_BYTES_MAX: usize = 96;
/// Maximum uploads in progress in the cluster. Each takes a file descriptor and a window on every server.
pub(crate) const FILE_UPLOADS_MAX: usize = 64;
/// Maximum uploads in progress of one user.
pub(crate) const FILE_UPLOADS_PER_USER_MAX: usize = 8;
/// How long an upload may be idle before it is abandoned. This covers a client's failover.
pub(crate) const FILE_UPLOAD_TIMEOUT: Span = Span::from_ms(120_000);
/// Maximum files that one command names or removes. A report of a copy takes up to 160 bytes.
pub(crate) const FILES_PER_COMMAND_MAX: usize = 256;

// --- Transfers ----------------------------------------------------------------------------------

/// The unit in which files are hashed and transferred, in bytes. It is part of the file format. Encrypting one piece
/// holds the event loop for about 0.2 ms.
pub(crate) const FILE_PIECE_BYTES: u64 = 256 * 1024;
/// Maximum bytes of one file that a server has received or requested, but not written.
pub(crate) const FILE_WINDOW_BYTES: u64 = 8 * FILE_PIECE_BYTES;
/// Maximum unanswered writes of one upload, which bounds the cost of tiny writes.
pub(crate) const FILE_WRITES_MAX: usize = 64;
/// Maximum bytes of all files that wait for the disk. It is reached only with many uploads and a slow disk.
pub(crate) const FILE_QUEUE_BYTES_MAX: u64 = FILE_UPLOADS_MAX as u64 * FILE_WINDOW_BYTES;
/// Maximum large posted files that a server starts to fetch at the same time. It can fetch this many beside any uploads.
pub(crate) const FILE_REPAIRS_MAX: usize = 4;
/// A server fetches more files at once, in the places that uploads leave free, while their windows add up to fewer bytes.
pub(crate) const FILE_REPAIR_BYTES_MAX: u64 = FILE_REPAIRS_MAX as u64 * FILE_WINDOW_BYTES;
/// Maximum incomplete copies on a server, each with an open file.
pub(crate) const FILE_TRANSFERS_MAX: usize = FILE_UPLOADS_MAX + FILE_REPAIRS_MAX;
/// Maximum reads of one client that a server works on. Their responses fill `OUTPUT_BYTES_MAX`.
pub(crate) const FILE_READS_PER_CLIENT_MAX: usize = 2;
/// Maximum pieces that a server reads for clients at the same time. Further clients wait their turn.
pub(crate) const FILE_CLIENT_READS_MAX: usize = 16;
/// Maximum pieces that a server requests from other servers at the same time for its own copies, unless it has more copies
/// than that. Their responses may wait in the sender's memory.
pub(crate) const FILE_FETCHES_MAX: usize = 32;
/// Maximum pieces that a server reads for other servers at the same time. Further requests are dropped and repeated.
pub(crate) const FILE_PEER_READS_MAX: usize = 256;
/// How long a server waits for a piece while its source sends nothing, before it asks the next source.
pub(crate) const FILE_FETCH_TIMEOUT: Span = Span::from_ms(4_000);
/// How long a server holds back the response to `Finish` while it waits for a majority. Well below the timeouts of
/// clients.
pub(crate) const FILE_FINISH_WAIT: Span = Span::from_ms(1_000);
/// The interval at which a server repeats offers and reports that have had no effect.
pub(crate) const FILE_RETRY_INTERVAL: Span = Span::from_ms(500);
/// The first and the longest delay before a server fetches a file again after a failure. It doubles each time.
pub(crate) const FILE_FAILURE_DELAY: (Span, Span) = (Span::from_ms(1_000), Span::from_ms(30_000));

// --- Connections --------------------------------------------------------------------------------

/// Maximum bytes that all file links together read per iteration, and that they write: about a millisecond each.
pub(crate) const FILE_LINK_BYTES_PER_ITERATION: usize = 512 * 1024;
/// Maximum size of a frame on a file link, in bytes: a piece and its fields.
pub(crate) const FILE_LINK_FRAME_BYTES_MAX: usize = FILE_PIECE_BYTES as usize + 256;
/// Maximum pieces that wait for one file link, which is 21 MiB. The other server requests no more than this at a time.
pub(crate) const FILE_LINK_PIECES_MAX: usize = FILE_TRANSFERS_MAX + FILE_CLIENT_READS_MAX;
/// Maximum other messages that wait for one file link, at about 150 bytes each: several for each transfer.
pub(crate) const FILE_LINK_MESSAGES_MAX: usize = 512;
/// The interval at which an idle file link carries a keepalive, and a failed one is dialed again.
pub(crate) const FILE_LINK_INTERVAL: Span = Span::from_ms(500);
/// The bytes that a file link may write in each such interval regardless of pacing: one packet.
pub(crate) const FILE_LINK_KEEPALIVE_BYTES: usize = 1024;
/// The shortest silence after which a file link is closed. Otherwise it has the timeout of the main link.
pub(crate) const FILE_LINK_SILENCE_MIN: Span = Span(4 * FILE_LINK_INTERVAL.0);
/// Buffer size of a client socket that transfers a file, in bytes, if `net.core.wmem_max` allows it. That is 10 MB/s
/// at a round-trip time of 100 ms. An auto-tuned receive buffer grows to a few times `FILE_WINDOW_BYTES` instead.
pub(crate) const FILE_SOCKET_BYTES: usize = 1024 * 1024;
/// Maximum client sockets with such buffers. Together they take a few hundred MiB of socket memory at most.
pub(crate) const FILE_SOCKETS_MAX: usize = 32;
/// A read or write of a file counts as one query per this many bytes, so an iteration copies at most 2 MiB of them.
pub(crate) const FILE_BYTES_PER_QUERY: usize = 32 * 1024;
/// File descriptors for files: the incomplete copies, one more file or directory, and the file links.
pub(crate) const FILE_DESCRIPTORS: usize = FILE_TRANSFERS_MAX + 1 + SERVERS_MAX + UNLISTED_LINKS_MAX;

// --- Clients ------------------------------------------------------------------------------------

/// Maximum transfers of one client. Each may hold a window in memory.
pub(crate) const CLIENT_TRANSFERS_MAX: usize = 16;
/// The size of the first writes on a connection, in bytes. One takes a second at `CLIENT_LINK_BYTES_PER_S`.
pub(crate) const CLIENT_FILE_WRITE_BYTES_MIN: u64 = 8 * 1024;
/// A client doubles its writes while they are answered within the first time, and halves them beyond the second. The
/// times include the wait behind the rest of the window.
pub(crate) const CLIENT_FILE_WRITE_LATENCY: (Span, Span) = (Span::from_ms(800), Span::from_ms(2_000));
/// Silence after which a client pings while writes are unanswered. The ping has to wait behind them, so this is longer
/// than a write takes on the slowest link.
pub(crate) const CLIENT_SILENCE_UPLOAD: Span = Span::from_ms(2_500);
/// Maximum pieces of a download that are requested or received, but not consumed by the application.
pub(crate) const CLIENT_FILE_PIECES_MAX: usize = 8;
/// The round-trip time from which a client requests that many at once. Below it, `FILE_READS_PER_CLIENT_MAX` reach
/// 50 MB/s, and do not delay other requests.
pub(crate) const CLIENT_READ_AHEAD_ROUND_TRIP: Span = Span::from_ms(10);
/// The sizes of a download's reads, in bytes. A lost connection discards an incomplete response, so the download then
/// takes the next size. The server verifies a whole piece for each read.
pub(crate) const CLIENT_FILE_READ_BYTES: [u64; 3] = [FILE_PIECE_BYTES, FILE_PIECE_BYTES / 4, FILE_PIECE_BYTES / 16];
/// During a transfer, a client tolerates this many more allowances of silence. A retransmission has to pass the queue that
/// the transfer has filled, which can take ten times as long as the idle link.
pub(crate) const CLIENT_TRANSFER_ALLOWANCES: u64 = 8;
/// How long a transfer makes no progress before the user is told. It is longer than a failover.
pub(crate) const CLIENT_TRANSFER_STALL_NOTICE: Span = Span::from_ms(15_000);
/// How often a client tries each server before it accepts that none can store or serve a file.
pub(crate) const CLIENT_FILE_ROUNDS: usize = 2;
/// Maximum bytes that a client keeps in its send buffer after it has sent them. Removing them moves up to a window.
pub(crate) const CLIENT_SENT_BYTES_MAX: usize = 4 * FILE_WINDOW_BYTES as usize;
/// Input up to this size is read into memory before its upload, in bytes. That covers the files in `/sys`, whose
/// reported size is wrong.
pub(crate) const CLIENT_FILE_MEMORY_BYTES: u64 = FILE_PIECE_BYTES;
/// The highest number that a download adds to a name that is taken. Each attempt is a system call.
pub(crate) const CLIENT_FILE_NUMBER_MAX: u32 = 99_999;
/// Maximum files that the chat remembers for `/download`.
pub(crate) const CLIENT_SHOWN_FILES_MAX: usize = 1_000;

// --- The disk -----------------------------------------------------------------------------------

/// The capacity of the channels to and from the file thread. Further jobs wait in the event loop.
pub(crate) const FILE_JOBS_MAX: usize = 256;
/// Bytes written to a file between syncs. A sync of the log may have to wait for this many, so its latency during an upload
/// is about proportional to this value.
pub(crate) const FILE_SYNC_BYTES: u64 = 1 << 20;
/// Bytes at the end of a growing copy that stay in the page cache, for the servers that are fetching it. Reusing the other
/// pages is faster than allocating new ones, and a large upload then does not evict the log.
pub(crate) const FILE_CACHED_BYTES: u64 = 16 << 20;
/// The minimum interval between comparisons of the file table with the disk's contents.
pub(crate) const FILE_SWEEP_INTERVAL: Span = Span::from_ms(1_000);
/// The interval between comparisons for each file, if that is longer. A file takes about a microsecond, so comparisons
/// use a few percent of the event loop however many files there are.
pub(crate) const FILE_SWEEP_INTERVAL_PER_FILE: Span = Span(25);
/// Maximum files that a comparison visits per iteration of the event loop.
pub(crate) const FILE_SWEEP_STEP: usize = 2_048;
/// The minimum interval at which a server checks that its files still exist.
pub(crate) const FILE_SCAN_INTERVAL: Span = Span::from_ms(5_000);
/// The interval between such checks for each file, if that is longer. Transfers wait while the directory is listed, for
/// about a microsecond per file.
pub(crate) const FILE_SCAN_INTERVAL_PER_FILE: Span = Span(250);
/// The pause between two pieces that the scrubber verifies, which limits it to about 8 MB/s.
pub(crate) const FILE_SCRUB_PAUSE: Span = Span::from_ms(30);
/// The delay before the first pass of the scrubber, and the pause between passes.
pub(crate) const FILE_SCRUB_DELAY: (Span, Span) = (Span::from_ms(10_000), Span::from_ms(6 * 3_600_000));

/// Returns the disk space that files leave free for the log, in bytes: a tenth of the disk up to 1 GiB, and at least
/// what a leader needs with two more segments.
pub(crate) fn file_disk_reserve(capacity: u64, segment_size: u64) -> u64 {
    (capacity / 10).min(1 << 30).max(4 * segment_size + 2 * DISK_MARGIN_BYTES)
}

const _: () = assert!(
    super::SNAPSHOT_RECORDS_MAX * (FILE_NAME_BYTES_MAX + MEDIA_TYPE_BYTES_MAX + 10 * FILE_HOLDERS_MAX + 256)
        < super::SNAPSHOT_ROW_BYTES_MAX
);
const _: () = assert!(FILE_PIECE_BYTES as usize + 64 <= CLIENT_FRAME_BYTES_MAX);

// --- Transfers over HTTP ------------------------------------------------------------------------

/// An upload that falls behind this rate by more than `HTTP_FILE_GRACE` is abandoned, because it holds a reservation.
pub(crate) const HTTP_FILE_BYTES_PER_SECOND_MIN: u64 = 4 * 1024;
/// This covers a mobile network's interruptions, and is well below `FILE_UPLOAD_TIMEOUT`.
pub(crate) const HTTP_FILE_GRACE: Span = KEEPALIVE_TICK.times(12);
/// How long the bytes of a slow upload are collected for one write. Other servers copy a file only while it grows.
pub(crate) const HTTP_FILE_WRITE_DELAY: Span = Span::from_ms(1_000);
/// How long an upload may wait for the disk or for other servers without progress. Below the timeouts of reverse proxies.
pub(crate) const PROXY_UPLOAD_TIMEOUT: Span = Span::from_ms(30_000);
/// The delay before a proxy session repeats the requests of an upload that the node was too busy for.
pub(crate) const PROXY_UPLOAD_RETRY_DELAY: Span = Span::from_ms(250);

// A body that was buffered before it turned out to be a file is written at once.
const _: () = assert!(HTTP_BODY_BYTES_MAX as u64 <= FILE_WINDOW_BYTES);
/// How long the leader may lack a link to a server before it frees the reservations of that server's HTTP uploads. A link
/// that was only reset is back sooner, and a client that retries for a few seconds still succeeds.
pub(crate) const UPLOAD_RECEIVER_GRACE: Span = Span::from_ms(3_000);
