//! All limits, each with its cost and the reason for its value. Anything that an untrusted client can grow is bounded
//! here.

mod access;
mod alerts;
mod backup;
mod client;
mod clocks;
mod delivery;
mod dns;
mod files;
mod health;
mod history;
mod homes;
mod identity;
mod joining;
mod links;
mod members;
mod messages;
mod ownership;
mod requests;
mod restore;
mod retention;
mod threads;
mod unread;
mod users;
mod webhooks;

use crate::types::tick::Span;
pub(crate) use crate::util::table_size::evicting;
pub(crate) use access::*;
pub(crate) use alerts::*;
pub(crate) use backup::*;
pub use client::*;
pub(crate) use clocks::*;
pub(crate) use delivery::*;
pub(crate) use dns::*;
pub(crate) use files::*;
pub(crate) use health::*;
pub(crate) use history::*;
pub(crate) use homes::*;
pub(crate) use identity::*;
pub(crate) use joining::*;
pub(crate) use links::*;
pub(crate) use members::*;
pub(crate) use messages::*;
pub(crate) use ownership::*;
pub(crate) use requests::*;
pub(crate) use restore::*;
pub(crate) use retention::*;
pub(crate) use threads::*;
pub(crate) use unread::*;
pub use users::*;
pub(crate) use webhooks::*;

released_paths!(limits);

/// Maximum servers per cluster. More voters make every commit wait for more disks, and five already tolerate two
/// failures.
pub const SERVERS_MAX: usize = 9;
/// Maximum peers, including connected servers that are not known as members: a server that has missed every change may
/// meet a completely different set.
pub(crate) const PEERS_MAX: usize = 2 * SERVERS_MAX;
/// Maximum data directories of removed servers that a membership entry remembers, at 8 bytes each. A server that was
/// removed earlier is not told to exit, but cannot affect the cluster either.
pub(crate) const RETIRED_DIRECTORIES_MAX: usize = 64;
/// Maximum size of the author of a membership change, in bytes: well above any user name or server id.
pub(crate) const CHANGE_AUTHOR_BYTES_MAX: usize = 1024;
/// Maximum length of a server ID, in bytes. IDs are stored inline in every message that names a server.
pub const SERVER_ID_BYTES_MAX: usize = 23;
/// Maximum length of a cluster name, in bytes.
pub const CLUSTER_NAME_BYTES_MAX: usize = 64;
/// The length of `public_url`, which is repeated in HTTP headers and invitations. Leaves room for the longest host name.
pub(crate) const PUBLIC_URL_BYTES_MAX: usize = 512;
/// Minimum `heartbeat_interval`. Below this, the overhead outweighs the faster failure detection.
pub const HEARTBEAT_INTERVAL_MIN: Span = Span::from_ms(10);
/// Minimum `failure_timeout` and `election_timeout`, in heartbeat intervals. With a shorter timeout, one late heartbeat
/// would look like a server failure.
pub const TIMEOUT_HEARTBEATS_MIN: u64 = 2;
/// Timeouts shorter than this many heartbeat intervals cause a warning, because one lost heartbeat followed by a late
/// one would look like a server failure.
pub const TIMEOUT_HEARTBEATS_RECOMMENDED: u64 = 3;
/// Maximum configurable interval or timeout. A longer value most likely has the wrong unit.
pub const TIMING_MAX: Span = Span::from_ms(3_600_000);
/// Maximum size of a secret file, in bytes. Far larger than any real secret.
pub const SECRET_FILE_BYTES_MAX: u64 = 64 * 1024;
/// Minimum length of a cluster secret, in bytes. Matches the output size of the hash function that uses it as a key.
pub const SECRET_BYTES_MIN: usize = 32;
/// Maximum secrets active at once: the old and the new one during a rotation. Each costs one datagram per heartbeat and
/// one message per link handshake.
pub const SECRETS_MAX: usize = 2;
/// Minimum length of an HTTP token, in bytes, so that it cannot be guessed.
pub const TOKEN_BYTES_MIN: usize = 16;
/// Maximum size of a certificate file, in bytes. A system CA bundle is about a quarter of this.
pub const CERTIFICATE_FILE_BYTES_MAX: u64 = 1024 * 1024;
/// A certificate that expires within this many days causes a warning. This leaves time for a manual renewal.
pub const CERTIFICATE_WARNING_DAYS: i64 = 30;
/// A short-lived certificate warns only in this fraction of its lifetime. ACME clients renew it when a third is left.
pub(crate) const CERTIFICATE_WARNING_DIVISOR: i64 = 6;

// --- Chat ---------------------------------------------------------------------------------------

/// Maximum length of a username, in UTF-8 bytes. Fits a terminal column in most scripts.
pub const NAME_BYTES_MAX: usize = 32;
/// Maximum length of a room name, in UTF-8 bytes.
pub const ROOM_NAME_BYTES_MAX: usize = 64;
/// Maximum length of a topic, in UTF-8 bytes.
pub const TOPIC_BYTES_MAX: usize = 1024;
/// Maximum length of a notice's single-line fields (title and tags), in bytes. The fields and the text together must
/// still fit the message size limit, so notices do not require larger frames or entries.
pub const NOTICE_LINE_BYTES_MAX: usize = 1024;
/// Maximum length of a notice's link, in bytes. Dashboard URLs are long.
pub const NOTICE_LINK_BYTES_MAX: usize = 4096;
/// Maximum length of a notice's replacement key, in bytes.
pub const NOTICE_KEY_BYTES_MAX: usize = 64;
/// Upper bound for the `message_size_max` setting, in bytes.
pub const MESSAGE_BYTES_CEILING: usize = 256 * 1024;
/// Default `message_size_max`, in bytes.
pub const MESSAGE_BYTES_DEFAULT: usize = 64 * 1024;
/// Default limit on the average message rate of all clients in one network.
pub const MESSAGES_PER_SECOND_DEFAULT: u32 = 10_000;
/// Default limit on the rooms of a cluster, at about 300 bytes each.
pub const ROOMS_MAX: usize = 65_536;
/// Maximum rooms that one session can join.
pub const ROOMS_PER_SESSION_MAX: usize = 256;
/// Maximum sessions per cluster, active or idle, at about 300 bytes each.
pub const SESSIONS_MAX: usize = 100_000;
/// Maximum outcomes retained per session until the client acknowledges them. This also limits a client's unacknowledged
/// commands. The value is enough for 10,000 messages per second with a 100 ms round trip.
pub const SESSION_RESULTS_MAX: usize = 1024;
/// Maximum idempotency keys per cluster, at about 100 bytes each.
pub const IDEMPOTENCY_KEYS_MAX: usize = 1_000_000;
/// How far a client's Lamport clock may be ahead of the cluster's. Higher values are clamped.
pub const LAMPORT_STEP_MAX: u64 = 1 << 20;
/// Maximum sessions per Touch entry. A server with more sessions proposes several entries.
pub const TOUCH_SESSIONS_MAX: usize = 1024;
/// How long a session must be inactive before other users can take its name. Measured on the log's monotonic clock.
pub const NAME_RELEASE: Span = Span::from_ms(60_000);
/// Default time after which idle sessions and idempotency keys expire. Measured on the log's monotonic clock.
pub const SESSION_EXPIRY_DEFAULT: Span = Span::from_ms(24 * 3_600_000);
/// How long expired idempotency keys may accumulate, so that a single log entry can remove many at once.
pub const EXPIRE_KEYS_INTERVAL: Span = Span::from_ms(60_000);
/// Maximum idempotency keys removed per log entry (about 5 ms of work). If more have expired, another entry follows
/// immediately.
pub const EXPIRE_KEYS_MAX: usize = 8192;
/// How often a server reports its active sessions. Several intervals fit in `NAME_RELEASE`.
pub const TOUCH_INTERVAL: Span = Span::from_ms(20_000);
/// Maximum amount by which the log's monotonic clock (the log age) advances in one step. Keeps a leader that resumes
/// from suspend from expiring sessions.
pub const AGE_STEP_MAX: Span = Span::from_ms(1_000);

/// Maximum size of a snapshot row, in bytes. A checkpoint reader buffers one row at a time.
pub const SNAPSHOT_ROW_BYTES_MAX: usize = 64 * 1024;
/// Maximum size of a checkpoint header, in bytes: the membership entry and a few integers.
pub const CHECKPOINT_HEADER_BYTES_MAX: usize = PAYLOAD_BYTES_MAX + 1024;
/// Maximum source networks (of sessions or room creators) per snapshot row.
pub const SNAPSHOT_ORIGINS_MAX: usize = 256;
/// Maximum account change results per snapshot row.
pub const SNAPSHOT_CHANGES_MAX: usize = 1024;
/// Maximum editable or hidden messages per snapshot row.
pub const SNAPSHOT_MESSAGES_MAX: usize = 1024;
/// Maximum outcomes per snapshot row: about 40 KiB with the longest names and topics.
pub const SNAPSHOT_OUTCOMES_MAX: usize = 32;
/// Maximum usernames per snapshot row: at most 20 KiB.
pub const SNAPSHOT_NAMES_MAX: usize = 256;
/// Maximum idempotency keys per snapshot row: at most 25 KiB.
pub const SNAPSHOT_KEYS_MAX: usize = 256;

// --- Frames -------------------------------------------------------------------------------------

/// Maximum size of a client-server frame, in bytes, excluding the length prefix.
pub const CLIENT_FRAME_BYTES_MAX: usize = MESSAGE_BYTES_CEILING + 4096;
/// Maximum size of a server-to-server frame, in bytes, excluding the length prefix.
pub const PEER_FRAME_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum datagram size, in bytes. Fits one Ethernet frame with room for tunnel headers.
pub const DATAGRAM_BYTES_MAX: usize = 1200;
/// Maximum size of an entry's payload, in bytes: a message plus its header.
pub const PAYLOAD_BYTES_MAX: usize = MESSAGE_BYTES_CEILING + 2048;
/// Rate-limit cost of each room event caused by a rename. A rename creates one event in every room that the user is in.
/// A server accepts renames from its clients at this rate, with a burst of [`RENAME_BURST`].
pub const RENAME_EVENT_COST: Span = Span::from_ms(4);
/// Rename burst for all clients of a server. Allows sixteen renames by users who are each in the maximum number of
/// rooms.
pub const RENAME_BURST: Span = Span::from_ms(16_000);
/// Rename burst for one client, so that it cannot use up the server's burst.
pub const RENAME_BURST_PER_CLIENT: Span = Span::from_ms(2_000);
/// Maximum commands per entry. The commands share the entry's overhead (its header and checksums) on disk, on links and
/// in memory. A higher limit would save little, and the message index has only 6 bits for a command's position in its
/// entry.
pub const ENTRY_COMMANDS_MAX: usize = 64;
/// Payload size, in bytes, beyond which no more commands are added to an entry. It is small because reading one command
/// requires reading the whole entry.
pub const ENTRY_COMMANDS_BYTES_MAX: usize = 32 * 1024;

// --- Replication --------------------------------------------------------------------------------

/// Maximum bytes of unacknowledged entries that a leader has in flight to a follower.
pub const INFLIGHT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum bytes of entries per append. A follower responds only to a complete append, and a leader steps down if it
/// gets no responses. An append of this size crosses a 10 Mbit/s link within the shortest default timeout.
pub const APPEND_BYTES_MAX: usize = 256 * 1024;
/// Maximum bytes of new entries that a follower buffers while corruption in its own log keeps it from checking whether
/// they match.
pub const UNDECIDED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Overhead of an entry in a frame or in memory, in bytes, excluding its payload.
pub const ENTRY_OVERHEAD_BYTES: usize = 48;
/// Maximum entries per append.
pub const APPEND_ENTRIES_MAX: usize = 8192;
/// Maximum bytes of recent entries cached for replication and apply.
pub const ENTRY_CACHE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum bytes of entries that stay cached although no server needs them. A server that reconnects quickly catches up
/// from these entries; otherwise it is served from disk. The limit is small so that the reused memory stays in the CPU
/// cache.
pub const ENTRY_CACHE_SPARE_BYTES_MAX: usize = 64 * 1024;
const _: () = assert!(ENTRY_CACHE_SPARE_BYTES_MAX < ENTRY_CACHE_BYTES_MAX);
/// Maximum bytes that a leader has proposed but not committed. Beyond this, it accepts no more commands.
pub const UNCOMMITTED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum bytes of forwarded commands that a leader buffers while it assumes or transfers leadership.
pub const HELD_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum bytes of client commands that a server has accepted but not applied. Beyond this, it stops reading commands.
pub const UNAPPLIED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// One connection's share of `UNAPPLIED_BYTES_MAX`, so that a single writer cannot starve other clients.
pub const UNAPPLIED_BYTES_PER_CONNECTION_MAX: usize = 1024 * 1024;
/// Maximum appends queued for the log writer. Beyond this, nothing is proposed, but votes can still be persisted.
pub const UNPERSISTED_APPENDS_MAX: usize = 1024;
/// Replicas compare state digests at every index that is a multiple of this.
pub const DIGEST_INTERVAL: u64 = 1024;
/// Number of failed elections after which a server's backoff stops growing. From then on, it also waits for its
/// election timeout instead of campaigning immediately or preempting a lower-ranked candidate.
pub const ELECTION_BACKOFF_MAX: u32 = 3;
/// Number of its own digests that a server retains, so that it can compare with replicas that are slightly ahead or
/// behind.
pub const DIGESTS_RETAINED: usize = 8;
/// How long a read waits for a quorum.
pub const READ_TIMEOUT: Span = Span::from_ms(1_500);
/// How long a preferred server must be eligible before it receives leadership, so that an unstable link does not make
/// leadership flap.
pub const PREFERRED_AFTER: Span = Span::from_ms(2_000);
/// Initial and maximum time for which a server is skipped after it has failed as the leader or as the target of a transfer.
/// A failed transfer blocks commands for one election timeout.
pub const TRANSFER_BACKOFF: (Span, Span) = (Span::from_ms(2_000), Span::from_ms(60_000));
/// Maximum lag, in entries, at which a server counts as caught up: a fraction of a second at full load.
pub const CAUGHT_UP_ENTRIES: u64 = 1024;
/// How long a leader that is shutting down tries to transfer leadership. Below the 5 s shutdown limit.
pub const TRANSFER_TIMEOUT: Span = Span::from_ms(2_000);
/// How often a server logs which peers it is waiting for during cluster formation.
pub const FORMATION_REPORT_INTERVAL: Span = Span::from_ms(5_000);
/// Maximum reads (such as `tail --no-follow`) waiting for a quorum. Further reads are rejected.
pub const READS_WAITING_MAX: usize = 4096;
/// Maximum unreadable entries per fetch request to a peer.
pub const FETCH_ENTRIES_MAX: usize = 1024;
/// Maximum bytes of entries per fetch response: one disk read. A single entry may exceed this.
pub const FETCH_BYTES_MAX: usize = 256 * 1024;
/// Fetch timeout, after which the next peer is tried.
pub const FETCH_TIMEOUT: Span = Span::from_ms(1_000);
/// Retry delay when no peer had the requested entries. The retry happens sooner if a new link comes up.
pub const FETCH_RETRY_DELAY: Span = Span::from_ms(1_000);
/// Maximum size of a checkpoint chunk, in bytes. Only one chunk per peer is in flight, so appends never wait long.
pub const CHECKPOINT_CHUNK_BYTES_MAX: usize = 256 * 1024;
/// Timeout after which a follower is asked again how much of a checkpoint it has received.
pub const CHECKPOINT_TIMEOUT: Span = Span::from_ms(2_000);
/// Delay before a leader without a checkpoint checks for one again.
pub const CHECKPOINT_RETRY_DELAY: Span = Span::from_ms(1_000);

/// Buffer capacity, in bytes, that `BlobBuilder` retains between iterations, since the next iteration is likely to need
/// a similar amount.
pub const PIECES_RETAINED_BYTES: usize = 256 * 1024;

/// Maximum commands applied per iteration (about 10 ms). The rest is applied in the next one.
pub const APPLIES_PER_ITERATION: usize = 8192;

// --- The log ------------------------------------------------------------------------------------

/// Size of a record header on disk, in bytes.
pub const RECORD_HEADER_BYTES: usize = 64;
/// Minimum `segment_size`, in bytes. The largest record must fit.
pub const SEGMENT_BYTES_MIN: u64 = 1024 * 1024;
/// Maximum `segment_size`, in bytes. Offsets within a segment are 32 bits.
pub const SEGMENT_BYTES_MAX: u64 = 1 << 30;
/// Default `segment_size`, in bytes.
pub const SEGMENT_BYTES_DEFAULT: u64 = 16 * 1024 * 1024;
/// Limits the number of room events in a segment to one per this many bytes. A new segment is started early if the
/// limit is exceeded. The maintenance worker holds a segment's events in memory at 40 bytes each, and one short entry
/// can create hundreds of events (a rename creates one in each of the user's rooms). Messages alone never reach this
/// limit.
pub const SEGMENT_BYTES_PER_EVENT: u64 = 16;
/// Minimum size-based `retention`, in segments, because only whole segments are deleted.
pub const RETENTION_SEGMENTS_MIN: u64 = 4;
/// Minimum age-based `retention`. Below this, reconnecting readers would miss very recent messages.
pub const RETENTION_AGE_MIN: Span = Span::from_ms(60_000);
/// Maximum bytes per response of the reader thread. A single entry may exceed this.
pub const READ_BYTES_MAX: usize = 256 * 1024;
/// Maximum jobs queued for the reader thread.
pub const READ_JOBS_MAX: usize = 4096;
/// Maximum entries or events per response of the reader thread. Bounds the index lookups per query.
pub const READ_ENTRIES_MAX: usize = 4096;
/// Bytes read from a segment at once, so that one system call also fetches neighboring records.
pub const READ_WINDOW_BYTES: u64 = 256 * 1024;
/// Requested records closer together than this are fetched in one read. Reading a larger gap costs more than another
/// system call.
pub const READ_GAP_BYTES: u64 = 32 * 1024;
/// Maximum segments that the reader keeps open.
pub const READ_FILES_MAX: usize = 16;
/// Maximum index files that the reader keeps open.
pub const READ_INDEXES_MAX: usize = 16;
/// Cached 4 KiB blocks per open index file: 2 MiB in total.
pub const INDEX_BLOCKS_CACHED: usize = 32;
/// Log bytes that a search reads before it yields. Visiting another segment counts as `SEARCH_SEGMENT_BYTES`.
pub const SEARCH_BYTES: usize = 2 * 1024 * 1024;
pub const SEARCH_SEGMENT_BYTES: usize = 32 * 1024;
/// Entries that a search reads at once from a part of the log that has no search index.
pub const SEARCH_ENTRIES: usize = 256;
/// Maximum hits per response. A search also yields after this many hits. `SEARCH_RESPONSE_BYTES` limits the size of a
/// response, unless it contains only one hit.
pub const SEARCH_HITS: usize = 50;
pub const SEARCH_RESPONSE_BYTES: usize = 128 * 1024;
/// A search inside words may scan the whole log. It ends a page after this time, even an empty one, so that the client can
/// show the hits so far, give up, or continue at another server.
pub(crate) const SEARCH_SCAN_TIME: Span = Span::from_ms(400);
/// Maximum concurrent searches per server.
pub const SEARCHES_MAX: usize = 8;
/// Maximum terms per search. `SEARCH_WORDS_BYTES_MAX` limits their total length in bytes.
pub const SEARCH_WORDS_MAX: usize = 32;
pub const SEARCH_WORDS_BYTES_MAX: usize = 1024;
/// Longest delay between steps of building a search index, so that indexing does not slow a busy server. Each step reads
/// `READ_BYTES_MAX` and takes 1 to 2 ms, so a 16 MiB segment then takes a few seconds.
pub const SEARCH_INDEX_STEP_DELAY: Span = Span::from_ms(100);
/// That delay on an idle server. Each entry that was appended during the previous step and delay adds as much, so the delay
/// reaches its maximum at about 250 entries per second.
pub(crate) const SEARCH_INDEX_IDLE_DELAY: Span = Span::from_ms(4);
/// Granularity of the search index, in log bytes. The granularity becomes coarser if an index file would exceed
/// `SEARCH_INDEX_POSTINGS_MAX` postings besides the first of each term. A file with more terms than that stays empty. A
/// posting takes 8 bytes of memory while the file is built.
pub const SEARCH_INDEX_RANGE_BYTES: u64 = 16 * 1024;
pub const SEARCH_INDEX_POSTINGS_MAX: usize = 2 * 1024 * 1024;
/// Maximum segments that one response reads events from. Finding the next such segment can require reading a dozen
/// blocks from each of a dozen index files.
pub const READ_SEGMENTS_MAX: usize = 16;
/// Records checked after an unreadable one, so that all corrupt records nearby are fetched in one request.
pub const CORRUPTION_LOOKAHEAD: usize = 256;
/// Block size of a checkpoint file, in bytes.
pub const CHECKPOINT_BLOCK_BYTES: usize = 64 * 1024;
/// Maximum client queries outstanding at the reader thread. Their responses total about 10 MiB, which is at most 50 ms
/// of work in one iteration.
pub const READER_QUERIES_MAX: usize = 32;
/// Maximum responses from the log threads queued for the event loop. Each is at most `READ_BYTES_MAX`, so 64 cost 16
/// MiB. Also the maximum read results handled per iteration.
pub const LOG_RESPONSES_MAX: usize = 64;
/// Extra slots in the log writer's channel beyond `UNPERSISTED_APPENDS_MAX`, so that a vote fits even when proposals do
/// not.
pub const APPEND_SLOTS_FOR_VOTES: usize = 64;
/// Maximum bytes that the log writer batches per write and sync. Larger batches would delay the earliest entries.
pub const LOG_BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Disk space, in bytes, that the log leaves free when it allocates segments. Even if the log has filled the disk, a
/// server can then still record restarts, save its metadata and finish a checkpoint in progress.
pub const DISK_RESERVED_BYTES: u64 = 1024 * 1024;
/// Free disk space, in bytes, that a leader needs in addition to two segments. Other processes also use the disk, and a
/// leader that runs out of space forces an election. To avoid flapping, a server needs twice this margin to lead again.
pub const DISK_MARGIN_BYTES: u64 = 8 * 1024 * 1024;
/// Total attempts before a read error counts as corruption. Linux reports the same error for a bad sector and for
/// transient faults such as a timeout, a lost path or a controller reset.
pub const READ_TRIES: usize = 4;
/// Delay between read attempts. All attempts together block the reader for about a second.
pub const READ_RETRY: Span = Span::from_ms(300);
/// Interval between free-space checks, at one system call each.
pub const DISK_CHECK_INTERVAL: Span = Span::from_ms(1_000);
/// Delay before retrying a write that failed because the disk was full.
pub const DISK_FULL_RETRY_DELAY: Span = Span::from_ms(500);
/// Maximum size of a record's payload, in bytes: an entry, or a segment header with the members of every group.
pub const RECORD_PAYLOAD_BYTES_MAX: usize = PAYLOAD_BYTES_MAX + 64 * 1024;
/// Maximum bytes that can follow the last synced position after a crash: a full batch, one more record, and piggybacked
/// data. Recovery wipes this many bytes.
pub const LOG_UNSYNCED_BYTES_MAX: usize = LOG_BATCH_BYTES_MAX + 2 * RECORD_PAYLOAD_BYTES_MAX;
/// Maximum corrupt ranges that recovery reports individually. Each costs a log line, and more would add no information.
pub const CORRUPT_RANGES_MAX: usize = 64;
/// Maximum corrupt ranges that an offline check reports individually, at about 200 bytes of memory each. The rest are
/// only counted.
pub const OFFLINE_CORRUPT_RANGES_MAX: usize = 10_000;
/// How long after a group of commands the leader may hold the next ones, so that they share a sync. It is the most latency
/// that this adds, apart from the poll timeout's rounding to a millisecond.
pub(crate) const GROUP_COMMIT_WINDOW: Span = Span::from_ms(2);
/// Bytes of commands that are worth a sync of their own. Waiting for more would leave the CPUs idle during the sync.
pub(crate) const GROUP_COMMIT_BYTES: usize = 48 * 1024;
/// The longest that iterations which only replicate posts defer other work, such as a notification or a health report.
pub(crate) const HOUSEKEEPING_INTERVAL: Span = Span::from_ms(5);
/// Idle time after which the log writer seals the records that it has synced.
pub const SEAL_AFTER: Span = Span::from_ms(50);
/// The operating system's minimum unit of file I/O, or a multiple of it.
pub const BLOCK_BYTES: usize = 4096;
/// Bytes of the next segment preallocated per step. A log write may have to wait for one step.
pub const PREWRITE_STEP_BYTES: usize = 256 * 1024;
/// Bytes preallocated between syncs of the next segment. If the disk has its own cache or the file system buffers
/// direct writes, a log sync may have to wait for this much data to be flushed.
pub const PREWRITE_SYNC_BYTES: usize = 4 * 1024 * 1024;
/// Average size of a log write from which segments are not filled with zeros first. A sync then writes a few blocks of
/// metadata instead.
pub(crate) const BULK_WRITE_BYTES: u64 = 32 * 1024;
/// Delay between preallocation steps, unless the current segment is filling faster.
pub const PREWRITE_PAUSE: Span = Span::from_ms(5);
/// Delay after a failed preallocation step (disk full). If necessary, the log writer itself terminates the process.
pub const PREWRITE_RETRY: Span = Span::from_ms(1_000);

// --- Maintenance ----------------------------------------------------------------------------------

/// How long the leader holds back a new commit index in order to piggyback it on the next append. It does so only while
/// proposals arrive at least this often.
pub const COMMIT_HOLD: Span = Span::from_ms(1);
/// Maximum events buffered until the next query to the reader thread.
pub const INDEX_EVENTS_BUFFERED: usize = 1024;
/// Number of checkpoints that are kept regardless of their size, unless retention removes them first. Each can be as
/// large as the state.
pub const CHECKPOINTS_RETAINED_MIN: usize = 8;
/// Number of checkpoints that are kept while their total size is small relative to the log. The log can be trimmed only
/// at a checkpoint, so more checkpoints make retention more precise. With this many, at most a twentieth of the log is
/// retained needlessly, compared with half for `CHECKPOINTS_RETAINED_MIN`.
pub const CHECKPOINTS_RETAINED_MAX: usize = 64;
/// Checkpoints count as small while their total size is at most the log size divided by this value.
pub const CHECKPOINTS_LOG_DIVISOR: u64 = 16;
/// A burst has at least `BURST_COMMANDS_MIN` commands in every window, which is 20,000 per second.
pub(crate) const BURST_WINDOW: Span = Span::from_ms(100);
pub(crate) const BURST_COMMANDS_MIN: u64 = 2_000;
/// How many checkpoints a burst may merge into one. A restart after a crash applies that many times `checkpoint_every`
/// commands again, which by default takes about a second.
pub(crate) const BURST_CHECKPOINTS_MAX: u64 = 10;
/// Maximum jobs queued for the maintenance worker.
pub const MAINTENANCE_JOBS_MAX: usize = 64;
/// Duration of a full scrub. Short enough to find corruption while peers still have the same data.
pub const SCRUB_PERIOD: Span = Span::from_ms(3 * 24 * 3_600_000);
/// Maximum delay between scrub steps.
pub const SCRUB_DELAY_MAX: Span = Span::from_ms(60_000);
/// How often the idle maintenance worker checks whether a reader has reported a corrupt index file. Each check takes a
/// lock.
pub const MAINTENANCE_POLL_INTERVAL: Span = Span::from_ms(100);
/// Bytes of a segment verified per scrub step.
pub const SCRUB_STEP_BYTES: usize = 64 * 1024;

// --- Fan-out ------------------------------------------------------------------------------------

/// Maximum size of the in-memory buffer of recent events (the tail), in bytes, per room and encoding.
pub const TAIL_BYTES_MAX: usize = 256 * 1024;
/// Overhead per event in a tail or block, in bytes: its offset and its timestamp.
pub const EVENT_OVERHEAD_BYTES: usize = 16;
/// Maximum total bytes of all tails and all blocks read from disk.
pub const BLOCKS_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Maximum log reads in flight for history checks, so that they leave the log reader to subscribers. Further checks wait
/// their turn, one per connection.
pub(crate) const HISTORY_CHECK_READS_MAX: usize = 8;
/// Maximum subscriptions per connection.
pub const SUBSCRIPTIONS_PER_CONNECTION_MAX: usize = 256;

// --- The poll loop ------------------------------------------------------------------------------

/// Maximum events per poll call.
pub const EVENTS_PER_ITERATION: usize = 1024;
/// Maximum bytes read from one connection per iteration. A connection with more data stays on the ready list.
pub const READ_BYTES_PER_ITERATION: usize = 64 * 1024;
/// Maximum bytes read from one peer link per iteration: more than one full append.
pub const PEER_READ_BYTES_PER_ITERATION: usize = 2 * 1024 * 1024;
/// Maximum bytes of room events sent to one connection per iteration.
pub const SEND_BYTES_PER_ITERATION: usize = 256 * 1024;
/// Maximum bytes sent to all clients per iteration (about 30 ms of work), before heartbeats and peers are served again.
/// This is enough to send a burst of short messages to ten thousand readers.
pub const CLIENT_SEND_BYTES_PER_ITERATION: usize = 64 * 1024 * 1024;
/// Maximum client connections written to per iteration (about 0.7 ms of work). Sending a message to a thousand readers
/// takes the kernel 10 ms. Without this limit, new messages would sit unread for that long, and then wait another long
/// iteration to be committed.
pub const CLIENTS_FLUSHED_PER_ITERATION: usize = 64;
/// Listen backlog. When a server fails, all its clients connect to the others at once. The kernel drops connections
/// that do not fit, and their clients repeat them only after a second. The kernel caps this at
/// `net.core.somaxconn`, which is also 4096.
pub const ACCEPT_QUEUE: i32 = 4096;
/// Rate-limit cost of a remote connection. `CONNECT_BURST` is the burst per network. It equals the network's connection
/// limit, so that all clients in a network can fail over at once.
pub const CONNECT_COST: Span = Span::from_ms(5);
pub const CONNECT_BURST: u64 = CONNECTIONS_PER_NETWORK_MAX as u64;
/// Maximum connections accepted per iteration.
pub const ACCEPTS_PER_ITERATION: usize = 64;
/// Maximum connections accepted on the peer port per iteration. Less than half of `HANDSHAKES_MAX`, so that a new
/// connection can send its hello before newer ones evict it.
pub const PEER_ACCEPTS_PER_ITERATION: usize = 12;
/// Maximum datagrams read per iteration.
pub const DATAGRAMS_PER_ITERATION: usize = 256;
/// Maximum buffered input across all clients, in bytes: incomplete frames, and commands blocked by backpressure. Above
/// this, reads are limited to `INPUT_BYTES_GUARANTEED`, and connections that buffer more than that are closed if they
/// hold a large share.
pub const CLIENTS_INPUT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of an incomplete frame that the server always buffers for a client, even above `CLIENTS_INPUT_BYTES_MAX`.
/// Costs 80 MiB at the connection limit.
pub const INPUT_BYTES_GUARANTEED: usize = 4 * 1024;
/// Maximum bytes of responses queued for one client. Above this, the server stops reading from the client until it
/// catches up.
pub const OUTPUT_BYTES_MAX: usize = 512 * 1024;
/// Maximum bytes of responses queued across all clients. Above this, each client is limited to
/// `OUTPUT_BYTES_GUARANTEED` of output, one query per iteration and `COMMANDS_GUARANTEED` commands in flight. If the
/// maximum number of clients all stop reading, they then cost about 320 MiB plus one response each, instead of 10 GiB.
pub const CLIENTS_OUTPUT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of responses that the server always queues for a client, even above `CLIENTS_OUTPUT_BYTES_MAX`. A read of a file
/// then returns at most this many.
pub const OUTPUT_BYTES_GUARANTEED: usize = 16 * 1024;
/// Maximum bytes of a client's output that the TLS layer holds before writing them to the socket. This is one
/// maximum-size record. It does not count toward the other limits, and costs 320 MiB if the maximum number of clients
/// all stop reading.
pub const TLS_HELD_BYTES_MAX: usize = 16 * 1024;
/// Maximum bytes of a client's input that the TLS layer holds because a record or a handshake message is incomplete.
pub(crate) const TLS_INCOMPLETE_BYTES_MAX: usize = 64 * 1024;
/// Maximum reads per iteration from clients that are still in the TLS handshake. A handshake takes two or three reads
/// and costs the server 0.4 ms with an ECDSA P-256 key, 1.4 ms with RSA-2048 and 7 ms with RSA-4096.
pub const CLIENT_HANDSHAKE_READS_PER_ITERATION: usize = 8;
/// Minimum bytes charged per client read, because a read may yield only TLS overhead and no data.
pub const READ_BYTES_CHARGED_MIN: usize = 1024;
/// Commands that a client may have in flight even above `CLIENTS_OUTPUT_BYTES_MAX`. The number is small because each
/// response may include a room topic.
pub const COMMANDS_GUARANTEED: usize = 16;
/// Send and receive buffer size of client sockets; Linux doubles it for overhead. Auto-tuned buffers grow to 4 MiB or
/// more, so a thousand clients that stop reading would exhaust socket memory (`tcp_mem`, an eleventh of RAM) and slow
/// the peer links to a crawl. With this limit, 700 clients per GiB of RAM can stop reading. A client still receives at
/// least about 64 KiB per round trip. A receive buffer is auto-tuned until the server pauses reading from it.
pub const CLIENT_SOCKET_BYTES: usize = 64 * 1024;
/// Send buffer of an operator channel's socket, in bytes, if `net.core.wmem_max` allows it. A backup receives up to
/// this much per round trip. Only a client that has proved the cluster secret gets it.
pub(crate) const OPERATOR_SOCKET_BYTES: usize = 4 * 1024 * 1024;
/// Maximum bytes of frames queued for one peer. On overflow, frames are dropped and the link is reset so that both
/// sides notice.
pub const PEER_OUTPUT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Capacity that an empty link buffer retains, in bytes. Each link has two buffers.
pub const LINK_BYTES_RETAINED: u32 = 1024 * 1024;
/// Maximum size of an encrypted record between servers, in bytes, excluding the length prefix. Each record costs a
/// write, so this is the largest size that the Noise protocol allows. A link buffers at most one record on top of
/// `PEER_OUTPUT_BYTES_MAX`.
pub const RECORD_BYTES_MAX: usize = 65_535;
/// Maximum client connections, if the file descriptor limit allows.
pub const CONNECTIONS_MAX: usize = 20_000;
/// The server warns if the file descriptor limit allows fewer connections than this.
pub const CONNECTIONS_WARNING_THRESHOLD: usize = 256;
/// Maximum client connections per non-loopback address.
pub const CONNECTIONS_PER_ADDRESS_MAX: usize = 1_000;
/// Maximum client connections per IPv6 /64 network, which may be a single machine or many.
pub const CONNECTIONS_PER_NETWORK_MAX: usize = 5_000;
/// File descriptors reserved for peers, the log, files and the process's own needs. They are never used for clients, so
/// a server at its connection limit can still replicate and write.
pub const DESCRIPTORS_RESERVED: usize = 280;
/// The reserved descriptors not used by links or the two readers: standard streams, listeners, poll, wakers, signals,
/// the lock file, the current and next segment, the maintenance worker's output, and clients being rejected.
pub const DESCRIPTORS_FIXED: usize = 40;
/// Maximum connections beyond the limit, which serve operators. Their descriptors are among `DESCRIPTORS_FIXED`.
pub(crate) const SURPLUS_CONNECTIONS_MAX: usize = 8;
/// How long such a connection is kept for its handshake while others wait.
pub(crate) const SURPLUS_HANDSHAKE_TIME: Span = Span::from_ms(1_000);
/// How long the log waits for a free file descriptor before treating it as a disk failure.
pub const DESCRIPTORS_TIMEOUT: Span = Span::from_ms(10_000);
/// Delay between attempts to get a file descriptor.
pub const DESCRIPTORS_RETRY: Span = Span::from_ms(20);
/// Maximum size of a client's first frame, in bytes, excluding the length prefix: a hello with a long user agent.
pub const HELLO_BYTES_MAX: usize = 1024;
/// Maximum size of an HTTP request head, in bytes. Large enough for browsers with many cookies. `HTTP_HEADERS_MAX`
/// limits the number of headers.
pub const HTTP_HEAD_BYTES_MAX: usize = 16 * 1024;
pub const HTTP_HEADERS_MAX: usize = 64;
/// Maximum size of an HTTP request body, in bytes. Fits an Alertmanager payload with a thousand alerts. An incomplete
/// body counts toward `CLIENTS_INPUT_BYTES_MAX`.
pub const HTTP_BODY_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Maximum chunks in a chunked body. A message of the default size fits even if it is sent one byte at a time, and
/// joining the chunks takes about a millisecond. `HTTP_CHUNK_HEAD_BYTES_MAX` limits the length of a chunk-size line.
pub const HTTP_CHUNKS_MAX: usize = MESSAGE_BYTES_DEFAULT;
pub const HTTP_CHUNK_HEAD_BYTES_MAX: usize = 1024;
/// Maximum size of a message from a WebSocket subscriber, in bytes. Such messages are ignored.
pub const WEBSOCKET_FRAME_BYTES_MAX: usize = 64 * 1024;
/// Idle timeout of an HTTP connection, and the time allowed for the rest of a request. Longer than most clients keep
/// idle connections.
pub const HTTP_TIMEOUT: Span = Span::from_ms(75_000);
/// Timer interval for HTTP subscriptions. If a subscriber gains access to an existing room, for example by an
/// invitation, delivery starts within this time.
pub const KEEPALIVE_TICK: Span = Span::from_ms(5_000);
/// How often the event loop's progress is checked within systemd's `WatchdogSec`. An idle loop runs at least once per
/// [`KEEPALIVE_TICK`], so several checks in a row can find none without causing a restart.
pub(crate) const WATCHDOG_CHECKS_PER_TIMEOUT: u32 = 6;
/// Maximum rooms per HTTP subscription.
pub const HTTP_ROOMS_MAX: usize = 64;
const _: () = assert!(HTTP_ROOMS_MAX <= SUBSCRIPTIONS_PER_CONNECTION_MAX);
/// How long a message posted over HTTP may wait to be committed. This is longer than a failover, but shorter than the
/// timeouts of typical alerting systems.
pub const PROXY_TIMEOUT: Span = Span::from_ms(8_000);
/// Maximum proxy sessions per server: one per account that posts over HTTP, plus a few for the server itself. Idle ones
/// are evicted.
pub const PROXY_SESSIONS_MAX: usize = 256;
/// Maximum room names cached per proxy session.
pub const PROXY_ROOMS_MAX: usize = 1024;
/// A connection that has not completed its hello within this time is closed. It covers a retransmission on a slow link.
pub const HELLO_TIMEOUT: Span = Span::from_ms(10_000);
/// How long a listener pauses when the system is out of file descriptors.
pub const ACCEPT_RETRY_DELAY: Span = Span::from_ms(100);
/// Time limit for a graceful shutdown. Below the documented 5 s.
pub const STOP_TIMEOUT: Span = Span::from_ms(4_000);
/// How long shutdown waits for clients that are not reading: a round trip or two. A suspended client would otherwise
/// use up the whole time limit.
pub const STOP_DRAIN_TIMEOUT: Span = Span::from_ms(300);
/// How long a server is without a leader before it tells its clients that there is no quorum.
pub const NO_QUORUM_NOTICE: Span = Span::from_ms(1_000);
/// Maximum frames processed per client and iteration: one full window of commands.
pub const FRAMES_PER_ITERATION: usize = 1024;
/// Maximum users in a `who` response. Even with the longest names, the list fills only half a frame.
pub const WHO_USERS_MAX: usize = CLIENT_FRAME_BYTES_MAX / (2 * NAME_BYTES_MAX);
/// Cost of a `who` request, counted in queries, for the per-iteration query budget.
pub const WHO_QUERY_COST: usize = QUERIES_PER_ITERATION;
/// Maximum queries (requests other than commands) per client and iteration. Each response can be as large as a frame.
pub const QUERIES_PER_ITERATION: usize = 8;
/// Maximum queries across all clients per iteration (a fraction of a millisecond), so that a flood of queries does not
/// delay messages. Deferred clients go first in the next iteration.
pub const CLIENT_QUERIES_PER_ITERATION: usize = 64;
/// Maximum frames across all clients per iteration (tens of milliseconds of work), so that they never delay heartbeats.
pub const CLIENT_FRAMES_PER_ITERATION: usize = 16_384;
/// Maximum incomplete handshakes on the peer port. A new connection evicts the oldest that has not sent its hello. Each
/// costs a file descriptor and `HANDSHAKE_BYTES_MAX`.
pub const HANDSHAKES_MAX: usize = 32;
/// Maximum size of a peer handshake frame, in bytes.
pub const HANDSHAKE_BYTES_MAX: usize = 4096;
/// How long a starting server waits for host names that it does not have to bind. They are resolved again in the
/// background, so this only has to cover a working name server.
pub(crate) const RESOLVE_STARTUP_WAIT: Span = Span::from_ms(250);
/// The same for a server that would bind only a loopback address, and has to know whether its peers are remote.
pub(crate) const RESOLVE_STARTUP_WAIT_LOOPBACK: Span = Span::from_ms(1_000);
/// Interval between lookups of the host name of a peer without a link, which may be starting or moving.
pub(crate) const RESOLVE_INTERVAL: Span = Span::from_ms(1_000);
/// The host name of a peer with a link is looked up once in this many intervals.
pub(crate) const RESOLVE_INTERVALS_LINKED: u64 = 5;
/// Maximum number of unfinished lookups per host name, each of which is a thread. A silent name server blocks a lookup
/// for ten intervals by default.
pub(crate) const RESOLVE_PENDING_MAX: usize = 16;
/// Maximum delay between attempts to connect to an unreachable peer.
pub const DIAL_BACKOFF_MAX: Span = Span::from_ms(1_000);
/// How long a client has to read the final error before its connection is closed.
pub const LINGER_TIMEOUT: Span = Span::from_ms(2_000);
/// Minimum interval between presence updates to peers. The first change is sent immediately, and later changes are
/// batched.
pub const PRESENCE_BATCH_DELAY: Span = Span::from_ms(50);
/// Time span of the leadership history, which is held in memory.
pub const CLUSTER_HISTORY_SPAN: Span = Span::from_ms(15 * 60_000);
/// Sampling interval of the cluster history. Yields enough points for a sparkline.
pub const CLUSTER_HISTORY_SAMPLE_INTERVAL: Span = Span::from_ms(10_000);
/// Maximum cluster events retained, regardless of age, at about 100 bytes each.
pub const CLUSTER_HISTORY_EVENTS_MAX: usize = 64;
/// Maximum server state changes retained, at about 30 bytes each. All are sent in one response.
pub const CLUSTER_HISTORY_CHANGES_MAX: usize = 1024;
/// How long a manually chosen leader keeps leadership even if another server has a higher ring position.
pub const MANUAL_LEADER_HOLD: Span = Span::from_ms(60_000);
/// Cooldown after a leader change before a manual transfer is allowed. Each transfer pauses writes for a few
/// milliseconds.
pub const TRANSFER_COOLDOWN: Span = Span::from_ms(5_000);
/// Minimum interval between repeats of the same warning.
pub const WARNING_INTERVAL: Span = Span::from_ms(60_000);
/// Window for iteration duration statistics. Each sample also remains counted during the following window.
pub const ITERATION_STATS_WINDOW: Span = Span::from_ms(60_000);
/// If an iteration starts this long after its deadline, the process is assumed to have stalled. It then reads all
/// pending input before it considers any peer to have failed.
pub const LATE_WAKE: Span = Span::from_ms(20);
/// Maximum rounds of reading pending input after a late wakeup. Sixteen full rounds read more than the socket buffers
/// can hold.
pub const CATCH_UP_ROUNDS: usize = 16;
/// Maximum log lines queued for the log file. Further lines are counted and dropped.
pub const LOG_LINES_MAX: usize = 8192;

const _: () = assert!(APPEND_BYTES_MAX + PAYLOAD_BYTES_MAX + 65_536 <= PEER_FRAME_BYTES_MAX);
const _: () = assert!(FETCH_BYTES_MAX + PAYLOAD_BYTES_MAX + 65_536 <= PEER_FRAME_BYTES_MAX);
const _: () = assert!(CHECKPOINT_CHUNK_BYTES_MAX + 4096 <= PEER_FRAME_BYTES_MAX);
const _: () = assert!(RECORD_PAYLOAD_BYTES_MAX < SEGMENT_BYTES_MIN as usize / 2);
const _: () = assert!(ENTRY_COMMANDS_BYTES_MAX < PAYLOAD_BYTES_MAX);
const _: () = assert!(MESSAGE_BYTES_DEFAULT <= MESSAGE_BYTES_CEILING);
const _: () = assert!(SNAPSHOT_OUTCOMES_MAX * (TOPIC_BYTES_MAX + ROOM_NAME_BYTES_MAX + 64) < SNAPSHOT_ROW_BYTES_MAX);
const _: () = assert!(SNAPSHOT_NAMES_MAX * (2 * NAME_BYTES_MAX + 8) < SNAPSHOT_ROW_BYTES_MAX);
const _: () = assert!(SNAPSHOT_KEYS_MAX * 128 < SNAPSHOT_ROW_BYTES_MAX);
const _: () = assert!(ROOMS_PER_SESSION_MAX * 9 + 1024 < SNAPSHOT_ROW_BYTES_MAX);
const _: () = assert!(CLIENT_FRAME_BYTES_MAX <= OUTPUT_BYTES_MAX);
const _: () = assert!(TOUCH_INTERVAL.0 * 2 < NAME_RELEASE.0);
const _: () = assert!(CLIENT_QUORUM_RETRY.0 > READ_TIMEOUT.0);
const _: () = assert!(CLIENT_FRAME_BYTES_MAX > PAYLOAD_BYTES_MAX);
const _: () = assert!(PEER_ACCEPTS_PER_ITERATION * 2 < HANDSHAKES_MAX);
const _: () = assert!(
    DESCRIPTORS_RESERVED
        >= HANDSHAKES_MAX
            + 2 * SERVERS_MAX
            + 2 * (READ_FILES_MAX + READ_INDEXES_MAX)
            + FILE_DESCRIPTORS
            + DESCRIPTORS_FIXED
);
