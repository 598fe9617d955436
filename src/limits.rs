//! Every limit, with its cost and the reason for its value. Anything that a stranger can make grow has its limit here.

mod access;
mod people;
mod requests;

use crate::tick::Span;
pub(crate) use access::*;
pub use people::*;
pub(crate) use requests::*;

/// Servers in a cluster. More voters make every commit wait for more disks; five survive two failures already.
pub const SERVERS_MAX: usize = 9;
/// Bytes of a server's id: it is kept inline in every message that names a server.
pub const SERVER_ID_BYTES_MAX: usize = 23;
/// Bytes of a cluster's name.
pub const CLUSTER_NAME_BYTES_MAX: usize = 64;
/// The shortest `heartbeat_interval`: below it, heartbeats cost more than they find out sooner.
pub const HEARTBEAT_INTERVAL_MIN: Span = Span::from_ms(10);
/// The least `failure_timeout` and `election_timeout`, in heartbeats: with less, one late heartbeat looks like a dead server.
pub const TIMEOUT_HEARTBEATS_MIN: u64 = 2;
/// Time-outs of fewer heartbeats are accepted with a warning: one lost and one late heartbeat then look like a dead server.
pub const TIMEOUT_HEARTBEATS_GOOD: u64 = 3;
/// The longest interval or time-out of a configuration: what is longer is a mistake in the unit.
pub const TIMING_MAX: Span = Span::from_ms(3_600_000);
/// Bytes of a file with a secret: many times more than any secret has.
pub const SECRET_FILE_BYTES_MAX: u64 = 64 * 1024;
/// Bytes of the shortest cluster secret: as many as the hash that it keys.
pub const SECRET_BYTES_MIN: usize = 32;
/// Secrets that a server has at a time: the old and the next, while one is exchanged for the other. Each costs a datagram a heartbeat and a
/// message in the handshake of a link.
pub const SECRETS_MAX: usize = 2;
/// Bytes of a token for HTTP, which nobody may guess.
pub const TOKEN_BYTES_MIN: usize = 16;
/// Bytes of a file with certificates: those of all authorities of a system have a quarter of it.
pub const CERTIFICATE_FILE_BYTES_MAX: u64 = 1024 * 1024;
/// A certificate that expires within so many days is worth a warning.
pub const CERTIFICATE_SOON_DAYS: i64 = 14;

// --- Chat ---------------------------------------------------------------------------------------

/// Bytes of a user's name (UTF-8). Fits a column of a terminal in most scripts.
pub const NAME_BYTES_MAX: usize = 32;
/// Bytes of a room's name (UTF-8).
pub const ROOM_NAME_BYTES_MAX: usize = 64;
/// Bytes of a topic (UTF-8).
pub const TOPIC_BYTES_MAX: usize = 1024;
/// A notice's title, link and tags, in bytes: a line each. Together with its text they are no longer than a message, so no other limit grows.
pub const NOTICE_LINE_BYTES_MAX: usize = 1024;
/// Bytes of its link: those of dashboards are long.
pub const NOTICE_LINK_BYTES_MAX: usize = 4096;
/// A notice's key, in bytes.
pub const NOTICE_KEY_BYTES_MAX: usize = 64;
/// The largest `message_size_max` that a configuration may ask for, in bytes.
pub const MESSAGE_BYTES_CEILING: usize = 256 * 1024;
/// The `message_size_max` of a configuration that says nothing, in bytes.
pub const MESSAGE_BYTES_DEFAULT: usize = 64 * 1024;
/// What clients of one network may write, on average, unless the configuration says something else.
pub const MESSAGES_PER_SECOND_DEFAULT: u32 = 10_000;
/// Rooms of a cluster: some 300 bytes each.
pub const ROOMS_MAX: usize = 65_536;
/// Rooms that one session is in.
pub const ROOMS_PER_SESSION_MAX: usize = 256;
/// Sessions of a cluster, live and silent: some 300 bytes each.
pub const SESSIONS_MAX: usize = 100_000;
/// Outcomes kept for one session until its client has acknowledged them; also how many commands a client
/// may have unacknowledged. 1,024 fill a 100 ms round trip at 10,000 messages a second.
pub const SESSION_RESULTS_MAX: usize = 1024;
/// Idempotency keys kept by a cluster: some 100 bytes each.
pub const DEDUP_KEYS_MAX: usize = 1_000_000;
/// A client's Lamport clock may be this far ahead of the cluster's; a higher one is clamped.
pub const LAMPORT_STEP_MAX: u64 = 1 << 20;
/// Sessions named in one Touch entry; a server with more sends several.
pub const TOUCH_SESSIONS_MAX: usize = 1024;
/// Log age without a sign of life after which a session's name is free for others.
pub const NAME_RELEASE: Span = Span::from_ms(60_000);
/// Log age after which a silent session and an idempotency key are forgotten, if nobody says otherwise.
pub const SESSION_EXPIRY_DEFAULT: Span = Span::from_ms(24 * 3_600_000);
/// How long idempotency keys that have run out may wait for others, so that one entry forgets many.
pub const FORGET_KEYS_INTERVAL: Span = Span::from_ms(60_000);
/// Idempotency keys that one entry forgets: some 5 ms; what is left is due again at once.
pub const FORGET_KEYS_MAX: usize = 8192;
/// How often a server reports its live sessions; several of these fit in `NAME_RELEASE`.
pub const TOUCH_INTERVAL: Span = Span::from_ms(20_000);
/// Log age advances by at most this much a step, so that a leader that was asleep expires nobody.
pub const AGE_STEP_MAX: Span = Span::from_ms(1_000);

/// Bytes of one row of the state's image: what a reader of a checkpoint holds at once.
pub const IMAGE_ROW_BYTES_MAX: usize = 64 * 1024;
/// Bytes of the head of a checkpoint: the members entry and a few numbers.
pub const CHECKPOINT_HEAD_BYTES_MAX: usize = PAYLOAD_BYTES_MAX + 1024;
/// Networks in one row of the state's image.
pub const IMAGE_ORIGINS_MAX: usize = 256;
/// Outcomes of changes of accounts in one row.
pub const IMAGE_CHANGES_MAX: usize = 1024;
/// Messages in one row of those that can be changed, or aren't shown.
pub const IMAGE_SAID_MAX: usize = 1024;
/// Outcomes in one row: with the longest names and topics some 40 KiB.
pub const IMAGE_OUTCOMES_MAX: usize = 32;
/// Names of people in one row: at most 20 KiB.
pub const IMAGE_NAMES_MAX: usize = 256;
/// Idempotency keys in one row: at most 25 KiB.
pub const IMAGE_KEYS_MAX: usize = 256;

// --- Frames -------------------------------------------------------------------------------------

/// Bytes of a frame between client and server, without its length.
pub const CLIENT_FRAME_BYTES_MAX: usize = MESSAGE_BYTES_CEILING + 4096;
/// Bytes of a frame between servers, without its length.
pub const PEER_FRAME_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Bytes of a datagram: one Ethernet frame with room for tunnels.
pub const DATAGRAM_BYTES_MAX: usize = 1200;
/// Bytes of an entry's payload: a message and its head.
pub const PAYLOAD_BYTES_MAX: usize = MESSAGE_BYTES_CEILING + 2048;
/// A rename makes an item in every room of its owner. Each item counts as this much time, and a server accepts renames from its clients only at
/// that pace, except for a burst of [`RENAMES_AHEAD`].
pub const RENAME_ITEM_TIME: Span = Span::from_ms(4);
/// The burst of renames for all clients of a server: sixteen people in the most rooms possible.
pub const RENAMES_AHEAD: Span = Span::from_ms(16_000);
/// The burst of renames for one client, so that the others can still take a name.
pub const RENAMES_AHEAD_OF_ONE: Span = Span::from_ms(2_000);
/// Commands that one entry holds at most. All that an entry costs (its head and checks on disk, on links and in memory) is shared by them; more
/// would save little, and the number of a command in its entry takes 6 bits where messages are looked up.
pub const ENTRY_COMMANDS_MAX: usize = 64;
/// Bytes of an entry's payload beyond which no other command is added: reading one command reads the whole entry.
pub const ENTRY_COMMANDS_BYTES_MAX: usize = 32 * 1024;

// --- Replication --------------------------------------------------------------------------------

/// Bytes of entries that a leader sends ahead of a follower's answers.
pub const INFLIGHT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Bytes of entries in one append to a follower. It answers only when all are there, and a leader without answers steps down: so much goes over
/// a link of 10 Mbit/s in less than the shortest time that it waits by default.
pub const APPEND_BYTES_MAX: usize = 256 * 1024;
/// Bytes of entries that a follower with unreadable entries holds until it can tell whether they match its log.
pub const UNDECIDED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// What an entry costs in a frame or in memory beside its payload, in bytes.
pub const ENTRY_OVERHEAD_BYTES: usize = 48;
/// Entries in one append to a follower.
pub const APPEND_ENTRIES_MAX: usize = 8192;
/// Bytes of recent entries kept in memory for followers and for applying.
pub const ENTRY_CACHE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Of these, bytes that no server waits for any more. A server that comes back after a moment finds what it missed here, any other
/// is served from the disk; and memory that is used again and again stays in the processor's cache.
pub const ENTRY_CACHE_SPARE_BYTES_MAX: usize = 64 * 1024;
const _: () = assert!(ENTRY_CACHE_SPARE_BYTES_MAX < ENTRY_CACHE_BYTES_MAX);
/// Bytes that a leader has proposed and not yet seen committed; beyond it, it takes no more commands.
pub const UNCOMMITTED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Bytes of forwarded commands that a leader holds while it takes office or hands over.
pub const HELD_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Bytes of commands that a server has accepted from its clients and not yet applied; beyond it, it reads no more of them.
pub const UNAPPLIED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Of these, from one connection: one writer alone can't keep the others from being heard.
pub const UNAPPLIED_BYTES_PER_CONNECTION_MAX: usize = 1024 * 1024;
/// Appends handed to the log writer and not yet persisted; beyond it, nothing is proposed (votes still find room).
pub const UNPERSISTED_APPENDS_MAX: usize = 1024;
/// Replicas compare digests of their state at every index that this divides.
pub const DIGEST_EVERY: u64 = 1024;
/// After so many failed attempts, a server no longer stands without waiting or in the place of a worse candidate, and its waits stop growing.
pub const ELECTION_BACKOFF_MAX: u32 = 3;
/// Own digests kept for comparing: heartbeats of replicas that are a little behind or ahead still find their index.
pub const DIGESTS_KEPT: usize = 8;
/// How long a read waits for a majority.
pub const READ_TIMEOUT: Span = Span::from_ms(1_500);
/// How long a preferred server must be able to lead before it gets the lead, so that an unsteady link doesn't move the lead to and fro.
pub const PREFERRED_AFTER: Span = Span::from_ms(2_000);
/// How long a server is passed over after a failed hand-over: at first, and at most (it doubles each time). A failed hand-over costs an
/// election time-out in which no command is accepted.
pub const PASSED_OVER: (Span, Span) = (Span::from_ms(2_000), Span::from_ms(60_000));
/// How many entries a server may be behind and still count as caught up: a fraction of a second of full load.
pub const CAUGHT_UP_ENTRIES: u64 = 1024;
/// How long a stopping leader tries to hand over: less than the 5 s that a stop may take.
pub const HAND_OVER_TIMEOUT: Span = Span::from_ms(2_000);
/// How often a server logs for which others the first start waits.
pub const FORMATION_REPORT_INTERVAL: Span = Span::from_ms(5_000);
/// Reads (`tail --no-follow` and the like) that wait for a majority; the next one is refused.
pub const READS_WAITING_MAX: usize = 4096;
/// Unreadable entries in one request to another server.
pub const FETCH_ENTRIES_MAX: usize = 1024;
/// Bytes of entries in one answer to such a request: one read of the disk. A single entry may be larger.
pub const FETCH_BYTES_MAX: usize = 256 * 1024;
/// After this long without an answer, the next server is asked.
pub const FETCH_TIMEOUT: Span = Span::from_ms(1_000);
/// The pause after no server had the entries. A new link ends it.
pub const FETCH_REST: Span = Span::from_ms(1_000);
/// Bytes of a checkpoint in one frame. Only one piece at a time is under way to a server, so that appends never wait long.
pub const CHECKPOINT_PIECE_BYTES_MAX: usize = 256 * 1024;
/// After this long without an answer, a follower is asked again how much of a checkpoint it has.
pub const CHECKPOINT_TIMEOUT: Span = Span::from_ms(2_000);
/// The pause before a leader without a checkpoint looks for one again.
pub const CHECKPOINT_REST: Span = Span::from_ms(1_000);

/// Bytes of the buffer of `Pieces` that are kept for the next turn, which needs about as many.
pub const PIECES_KEPT_BYTES: usize = 256 * 1024;

/// Commands applied in a turn: some 10 ms; what is left is applied in the next.
pub const APPLIES_PER_TURN: usize = 8192;

// --- The log ------------------------------------------------------------------------------------

/// Bytes of a record's header on disk.
pub const RECORD_HEADER_BYTES: usize = 64;
/// The smallest `segment_size`, in bytes: the largest record must fit.
pub const SEGMENT_BYTES_MIN: u64 = 1024 * 1024;
/// The largest `segment_size`, in bytes: offsets in a segment are 32 bits.
pub const SEGMENT_BYTES_MAX: u64 = 1 << 30;
/// The `segment_size` of a configuration that says nothing, in bytes.
pub const SEGMENT_BYTES_DEFAULT: u64 = 16 * 1024 * 1024;
/// Where items have come to more than one for so many bytes of a segment, the next one begins. The housekeeper has the items of a segment in
/// memory, 40 bytes each, and one short entry may make hundreds: a new name, in every room of its owner. Messages never come to as many.
pub const SEGMENT_BYTES_PER_ITEM: u64 = 16;
/// Segments of the smallest `retention` that is a size: what is given up goes in whole ones.
pub const RETENTION_SEGMENTS_MIN: u64 = 4;
/// The shortest `retention` that is an age: below it, readers that reconnect would miss what they were sent a moment ago.
pub const RETENTION_AGE_MIN: Span = Span::from_ms(60_000);
/// Bytes that one answer of the reader thread holds at most (one entry more if that alone is larger).
pub const READ_BYTES_MAX: usize = 256 * 1024;
/// Jobs waiting for the reader thread.
pub const READ_JOBS_MAX: usize = 4096;
/// Entries or items that one answer of the reader thread holds at most: bounds the places looked up for one question.
pub const READ_ENTRIES_MAX: usize = 4096;
/// Bytes read from a segment at once: neighbours come along for the price of one system call.
pub const READ_WINDOW_BYTES: u64 = 256 * 1024;
/// Two records that are wanted and lie closer than this are read at once; beyond it, reading what lies between costs more than a call.
pub const READ_GAP_BYTES: u64 = 32 * 1024;
/// Segments that the reader keeps open.
pub const READ_FILES_MAX: usize = 16;
/// Index files that the reader keeps open.
pub const READ_INDEXES_MAX: usize = 16;
/// Blocks of 4 KiB that each of these keeps in memory: 2 MiB for all.
pub const INDEX_BLOCKS_KEPT: usize = 32;
/// Bytes of the log that a search reads before others get their turn, and what a look into another segment counts as.
pub const SEARCH_BYTES: usize = 2 * 1024 * 1024;
pub const SEARCH_SEGMENT_BYTES: usize = 32 * 1024;
/// Entries that it reads at once where no word file says which.
pub const SEARCH_ENTRIES: usize = 256;
/// Messages that it finds before others get their turn, and at most in an answer, which has more bytes than this only for a single one.
pub const SEARCH_HITS: usize = 50;
pub const SEARCH_ANSWER_BYTES: usize = 128 * 1024;
/// Searches that a server does at once.
pub const SEARCHES_MAX: usize = 8;
/// Words and the like in one, and bytes of all of them.
pub const SEARCH_WORDS_MAX: usize = 32;
pub const SEARCH_WORDS_BYTES_MAX: usize = 1024;
/// Between two steps of making word files, each of `READ_BYTES_MAX` and a millisecond or two: while many write and read, that must cost them
/// nothing. A segment of 16 MiB takes some seconds.
pub const WORDS_REST: Span = Span::from_ms(100);
/// Bytes of the log in a stretch that a word file tells apart, and places in such a file, at 8 bytes while it is made: with more, stretches are longer.
pub const WORD_STRETCH_BYTES: u64 = 16 * 1024;
pub const WORD_PLACES_MAX: usize = 2 * 1024 * 1024;
/// Segments with items that one answer goes through: finding the next costs up to a dozen blocks of each of a dozen index files.
pub const READ_SEGMENTS_MAX: usize = 16;
/// Records behind one that can't be read that are looked at, so that what can't be read either is asked for in one go.
pub const DAMAGE_LOOKAHEAD: usize = 256;
/// Bytes of a block of a checkpoint file.
pub const CHECKPOINT_BLOCK_BYTES: usize = 64 * 1024;
/// Questions of clients that the reader thread has at a time. Their answers are some 10 MiB, a turn's work of at most 50 ms.
pub const READER_QUESTIONS_MAX: usize = 32;
/// Answers of the log's threads that wait for the loop. Each is at most `READ_BYTES_MAX`, so 64 cost 16 MiB. No more are taken in a turn that
/// hold what was read.
pub const ANSWERS_MAX: usize = 64;
/// Places in the channel to the log writer beyond `UNPERSISTED_APPENDS_MAX`, so that a vote finds room when proposals don't.
pub const APPEND_PLACES_FOR_VOTES: usize = 64;
/// Bytes that the log writer gathers before it writes and syncs. More would make everybody wait for the last to come.
pub const LOG_BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Bytes of the disk that segments leave free, so that a server whose log has filled the disk can still count its starts, note what it
/// knows and end a checkpoint that it has begun.
pub const DISK_KEPT_FREE_BYTES: u64 = 1024 * 1024;
/// Bytes that must be free beside two segments for a server to lead: others write to the disk too, and a leader that stops at a full one
/// makes everybody wait for an election. Lead is taken again only when as much again is free, so that it doesn't go to and fro.
pub const DISK_MARGIN_BYTES: u64 = 8 * 1024 * 1024;
/// How often what the disk can't read is read in all before that counts as damage. Linux has one error for a bad sector and for what passes:
/// a time-out, a lost path, a controller that begins anew.
pub const READ_TRIES: usize = 4;
/// The rest between two of them. Together they take about a second, for which who reads has to wait.
pub const READ_RETRY: Span = Span::from_ms(300);
/// How often the free space is looked at: one call of the system.
pub const DISK_LOOK: Span = Span::from_ms(1_000);
/// The rest before a write is tried again for which there was no space.
pub const DISK_FULL_REST: Span = Span::from_ms(500);
/// Bytes of a record's payload: an entry's, or the head of a segment with the members of every group.
pub const RECORD_PAYLOAD_BYTES_MAX: usize = PAYLOAD_BYTES_MAX + 64 * 1024;
/// Bytes that can stand behind the last synced position after a crash: a full batch, one record more, and what rides along.
/// Recovery wipes so much.
pub const LOG_UNSYNCED_BYTES_MAX: usize = LOG_BATCH_BYTES_MAX + 2 * RECORD_PAYLOAD_BYTES_MAX;
/// Damaged places that a recovery names one by one: more tell nobody more, and each costs a line.
pub const DAMAGED_PLACES_MAX: usize = 64;
/// Damaged places that a look at a directory from outside names one by one, at about 200 bytes of memory each; the rest is counted.
pub const OFFLINE_PLACES_MAX: usize = 10_000;
/// How long the log writer is without work before it seals what it has synced.
pub const SEAL_AFTER: Span = Span::from_ms(50);
/// What the system reads and writes of a file at least; or a multiple of that.
pub const BLOCK_BYTES: usize = 4096;
/// Bytes of the next segment that are written in one step: so much a write of the log may have to wait for.
pub const PREWRITE_STEP_BYTES: usize = 256 * 1024;
/// Bytes of the next segment after which they are synced: so much, at most, a sync of the log may have to wait for, where the disk has a
/// cache of its own, or the file system takes direct writes for others.
pub const PREWRITE_SYNC_BYTES: usize = 4 * 1024 * 1024;
/// The rest between two such steps, unless the current segment fills faster.
pub const PREWRITE_PAUSE: Span = Span::from_ms(5);
/// The rest after a step that failed (the disk is full): the writer itself ends the process if it comes to that.
pub const PREWRITE_RETRY: Span = Span::from_ms(1_000);

// --- Housekeeping ---------------------------------------------------------------------------------

/// While proposals come as often as this, followers learn of a commit with the next append; if none follows, after this time.
pub const COMMIT_HOLD: Span = Span::from_ms(1);
/// Items that may wait for the next question to the reading thread.
pub const INDEX_ITEMS_HELD: usize = 1024;
/// Checkpoints that are kept however large they are, if no retention removes them before: each may be as large as the state.
pub const CHECKPOINTS_FEW: usize = 8;
/// Checkpoints that are kept while all together are small beside the log. Retention goes from one to the next: with so many, no more than a twentieth
/// of the log is kept for nothing; with the few, half of it.
pub const CHECKPOINTS_MANY: usize = 64;
/// What small means: this part of the log.
pub const CHECKPOINTS_PART: u64 = 16;
/// Jobs waiting for the housekeeper.
pub const KEEP_JOBS_MAX: usize = 64;
/// How long it takes to look at everything that is on the disk: damage is found while others still hold the same.
pub const SCRUB_PERIOD: Span = Span::from_ms(3 * 24 * 3_600_000);
/// The longest rest between two looks at something.
pub const SCRUB_REST_MAX: Span = Span::from_ms(60_000);
/// While it rests, the housekeeper looks so often whether a reader has found an index file damaged. It costs a look at a lock.
pub const KEEP_LOOK: Span = Span::from_ms(100);
/// Bytes of a segment that are looked at in one step.
pub const SCRUB_STEP_BYTES: usize = 64 * 1024;

// --- Fan-out ------------------------------------------------------------------------------------

/// Bytes of the live tail of one room and encoding.
pub const TAIL_BYTES_MAX: usize = 256 * 1024;
/// What each item in a tail or block takes beside its bytes: where it begins, and when it was made.
pub const ITEM_PLACE_BYTES: usize = 16;
/// Bytes of all tails and of all blocks read from disk together.
pub const BLOCKS_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Subscriptions of one connection.
pub const SUBSCRIPTIONS_PER_CONNECTION_MAX: usize = 256;

// --- The poll loop ------------------------------------------------------------------------------

/// Events taken from one poll.
pub const EVENTS_PER_TURN: usize = 1024;
/// Bytes read from one connection in a turn; what is left waits on the ready list.
pub const READ_BYTES_PER_TURN: usize = 64 * 1024;
/// Bytes read from one peer link in a turn: one full append and more.
pub const PEER_READ_BYTES_PER_TURN: usize = 2 * 1024 * 1024;
/// Bytes of items sent to one connection in a turn.
pub const SEND_BYTES_PER_TURN: usize = 256 * 1024;
/// Bytes sent to all clients in a turn, after which heartbeats and other servers have theirs: some 30 ms. A burst of short messages for ten
/// thousand readers is less.
pub const CLIENT_SEND_BYTES_PER_TURN: usize = 64 * 1024 * 1024;
/// Connections of clients sent to in a turn: some 0.7 ms. A message to a thousand readers takes the system 10 ms, in which others' messages would wait
/// unread, and then a whole turn more for their commit.
pub const CLIENTS_SENT_TO_PER_TURN: usize = 64;
/// Connections that wait to be accepted. All clients of a server that dies come to the others at once, and the system drops what finds no
/// place; a client gives up after [`CLIENT_CONNECT_TIMEOUT`]. The kernel allows no more than `net.core.somaxconn`, which is 4096 too.
pub const ACCEPT_QUEUE: i32 = 4096;
/// What a connection from another machine counts as, and how many may come at once from one network: as many as may be there, when another
/// server has died.
pub const CONNECT_TIME: Span = Span::from_ms(5);
pub const CONNECTS_AHEAD: u64 = CONNECTIONS_PER_NETWORK_MAX as u64;
/// Connections accepted in a turn.
pub const ACCEPTS_PER_TURN: usize = 64;
/// Connections accepted at the peer port in a turn: fewer than half of `HANDSHAKES_MAX`, so that one that is new can say hello before newer ones push it out.
pub const PEER_ACCEPTS_PER_TURN: usize = 12;
/// Datagrams read in a turn.
pub const DATAGRAMS_PER_TURN: usize = 256;
/// Bytes that came from all clients together and can't be used yet: frames that aren't whole, or commands for which there is no room. While there
/// are more, no more than `INPUT_BYTES_FEW` are read at once, and connections that hold up more than that are ended if these are many.
pub const CLIENTS_INPUT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of an unfinished frame that any client may always have sent: as many as may connect cost 80 MiB.
pub const INPUT_BYTES_FEW: usize = 4 * 1024;
/// Bytes of answers waiting for one client; a client that lets more pile up isn't read from until it has taken them.
pub const OUTPUT_BYTES_MAX: usize = 512 * 1024;
/// Bytes of answers waiting for all clients together. While there are more, `OUTPUT_BYTES_FEW` are enough for a client to be left unread, and it
/// may ask one question a turn and have `COMMANDS_FEW` commands on their way: as many as may connect, of which none reads, cost some 320 MiB and an
/// answer to each of these, not 10 GiB.
pub const CLIENTS_OUTPUT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of answers that one client may always have waiting.
pub const OUTPUT_BYTES_FEW: usize = 16 * 1024;
/// Bytes of a client's answers or items that its TLS has taken and its socket has not: the longest record. They aren't counted with the others; as
/// many clients as may connect, of which none reads, cost 320 MiB. `rustls` also holds what it can't decrypt yet: at most a record, and 64 KiB of a
/// handshake until [`HELLO_TIMEOUT`].
pub const TLS_HELD_BYTES_MAX: usize = 16 * 1024;
/// Reads in a turn from clients whose TLS handshake isn't done. A handshake is two or three of them, and one costs the server 0.4 ms with an ECDSA
/// key (P-256), 1.4 ms with an RSA key of 2048 bits, and 7 ms with one of 4096.
pub const CLIENT_HANDSHAKE_READS_PER_TURN: usize = 8;
/// A read from a client counts as so many bytes at least: what came may have been no data, but a part of TLS.
pub const READ_BYTES_LEAST: usize = 1024;
/// Commands that one client may always have on their way. The answer to each may tell a topic.
pub const COMMANDS_FEW: usize = 16;
/// The size of a client socket's buffers, in each direction; Linux doubles it for its own overhead. Buffers that the system sizes itself grow
/// to 4 MiB and more. A thousand clients that read nothing then use up the memory for all sockets (`tcp_mem`, an eleventh of the machine's),
/// and the links between the servers crawl. With this limit, 700 clients per GiB of the machine's memory may stop reading. A client still gets
/// some 64 KiB a round trip at least.
pub const CLIENT_SOCKET_BYTES: usize = 64 * 1024;
/// Bytes of frames waiting for one peer; what doesn't fit is dropped, and the link is reset so that both sides know.
pub const PEER_OUTPUT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Memory that an empty buffer of a link keeps, in bytes; there are two a link.
pub const LINK_BYTES_KEPT: u32 = 1024 * 1024;
/// Bytes of a sealed record between servers, without its length: the most that the Noise protocol allows, for each costs a write. A link has
/// only one beside what `PEER_OUTPUT_BYTES_MAX` counts.
pub const RECORD_BYTES_MAX: usize = 65_535;
/// Connections of clients, if the descriptor limit allows.
pub const CONNECTIONS_MAX: usize = 20_000;
/// Where the descriptor limit allows less than so many, it is worth a warning.
pub const CONNECTIONS_FEW: usize = 256;
/// Connections of clients from one address that isn't loopback.
pub const CONNECTIONS_PER_ADDRESS_MAX: usize = 1_000;
/// The same from one IPv6 network of 64 bits: one machine may have all addresses in it, or many machines some.
pub const CONNECTIONS_PER_NETWORK_MAX: usize = 5_000;
/// Descriptors held back for servers, the log and what every process has open: clients never get them, so that a server that is full still
/// links and writes.
pub const DESCRIPTORS_RESERVED: usize = 192;
/// Of these, what isn't a link or a file of the two readers: standard streams, listeners, poll, wakers, signals, lock, the segments that
/// are written and made, what the housekeeper writes, clients that are being turned away.
pub const DESCRIPTORS_FIXED: usize = 40;
/// How long the log waits for a descriptor when there is none, before that counts as a disk that failed.
pub const DESCRIPTORS_PATIENCE: Span = Span::from_ms(10_000);
/// The rest between two tries.
pub const DESCRIPTORS_RETRY: Span = Span::from_ms(20);
/// Bytes of the first frame of a client, without its length: a hello and a long name of a program.
pub const HELLO_BYTES_MAX: usize = 1024;
/// Bytes of the head of an HTTP request, and the headers in it: what browsers with many cookies send.
pub const HTTP_HEAD_BYTES_MAX: usize = 16 * 1024;
pub const HTTP_HEADERS_MAX: usize = 64;
/// Bytes of the body of an HTTP request: what an alert manager sends of a thousand alerts. Until it is whole it waits with the other input of
/// clients, below `CLIENTS_INPUT_BYTES_MAX`.
pub const HTTP_BODY_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Pieces of a chunked body, at 16 bytes each beside their own, and bytes of the line in front of one.
pub const HTTP_CHUNKS_MAX: usize = 4096;
pub const HTTP_CHUNK_HEAD_BYTES_MAX: usize = 1024;
/// Bytes of a frame from a client of a WebSocket.
pub const WEBSOCKET_FRAME_BYTES_MAX: usize = 64 * 1024;
/// How long a connection over HTTP may be idle, and how long the rest of a request may take. Longer than most programs keep an idle connection.
pub const HTTP_TIMEOUT: Span = Span::from_ms(75_000);
/// How often connections that follow rooms over HTTP are looked after: a room that was missing is found so soon.
pub const PULSE: Span = Span::from_ms(5_000);
/// Rooms that one HTTP request may follow.
pub const HTTP_ROOMS_MAX: usize = 64;
const _: () = assert!(HTTP_ROOMS_MAX <= SUBSCRIPTIONS_PER_CONNECTION_MAX);
/// How long a message that came over HTTP may wait to be on the disks of a majority. Longer than a fail-over, shorter than the time-outs of those
/// that send alerts.
pub const AGENT_PATIENCE: Span = Span::from_ms(8_000);
/// Agents of a server: one for each account that posts over HTTP, and some of the server's own. An idle one makes room for another.
pub const AGENTS_MAX: usize = 256;
/// Rooms whose names a server's agent remembers.
pub const AGENT_ROOMS_MAX: usize = 1024;
/// A connection that has not finished its hello by then is closed.
pub const HELLO_TIMEOUT: Span = Span::from_ms(5_000);
/// How long a listener rests when the system has no descriptor left.
pub const ACCEPT_REST: Span = Span::from_ms(100);
/// How long an orderly stop may take: less than the 5 s that are promised.
pub const STOP_TIMEOUT: Span = Span::from_ms(4_000);
/// Of that, how long it waits for clients that take nothing: a round trip or two. One that was halted would use up all of it.
pub const STOP_PATIENCE: Span = Span::from_ms(300);
/// How long a server without a leader waits before it tells its clients that there is no quorum.
pub const NO_QUORUM_NOTICE: Span = Span::from_ms(1_000);
/// Frames taken from one client in a turn: one full window of commands.
pub const FRAMES_PER_TURN: usize = 1024;
/// People named when somebody asks who is in a room: with the longest names they fill half a frame.
pub const WHO_USERS_MAX: usize = CLIENT_FRAME_BYTES_MAX / (2 * NAME_BYTES_MAX);
/// For how many other questions such a list counts in what is taken in a turn.
pub const WHO_QUESTIONS: usize = QUESTIONS_PER_TURN;
/// Requests other than commands taken from one client in a turn: each may have an answer as large as a frame.
pub const QUESTIONS_PER_TURN: usize = 8;
/// Requests other than commands taken from all clients in a turn: a fraction of a millisecond, so that a crowd that asks without end doesn't
/// hold up what others say. Those that are left go first in the next.
pub const CLIENT_QUESTIONS_PER_TURN: usize = 64;
/// Frames taken from all clients in a turn: some tens of milliseconds of work, so that heartbeats are never late for them.
pub const CLIENT_FRAMES_PER_TURN: usize = 16_384;
/// Connections at the peer port whose handshake isn't done; one more pushes out the oldest that has not said hello. Each costs a descriptor and `HANDSHAKE_BYTES_MAX`.
pub const HANDSHAKES_MAX: usize = 32;
/// Bytes of a frame of the handshake between servers.
pub const HANDSHAKE_BYTES_MAX: usize = 4096;
/// A server that can't be reached is dialled at least so often.
pub const DIAL_REST_MAX: Span = Span::from_ms(1_000);
/// A connection that was told why it ends has so long to take it.
pub const LINGER_TIMEOUT: Span = Span::from_ms(2_000);
/// How long a server gathers who comes and goes before it tells the others again. The first is told at once.
pub const PRESENCE_REST: Span = Span::from_ms(50);
/// How far a server remembers who led. It is kept in memory.
pub const PAST_TIME: Span = Span::from_ms(15 * 60_000);
/// How often it measures what it does: what is remembered fills a small picture.
pub const PAST_SAMPLE: Span = Span::from_ms(10_000);
/// Events that it remembers, however old: some 100 bytes each.
pub const PAST_EVENTS_MAX: usize = 64;
/// Changes of what servers do: some 30 bytes each, and all in one answer.
pub const PAST_CHANGES_MAX: usize = 1024;
/// A leader that was chosen by a person stays for so long, though another may be higher on the ring.
pub const CHOSEN_FOR: Span = Span::from_ms(60_000);
/// After another leader began, nobody can have the lead handed over for so long: each time there is a pause of some milliseconds.
pub const HAND_OVER_REST: Span = Span::from_ms(5_000);
/// The same complaint is logged at most this often.
pub const COMPLAINT_INTERVAL: Span = Span::from_ms(60_000);
/// Turns of the poll loop are counted by their lengths for so long, and for as long again after that.
pub const TURNS_COUNTED_FOR: Span = Span::from_ms(60_000);
/// A turn that begins so much later than its deadline was held up: what waits is read before anybody is suspected.
pub const LATE_WAKE: Span = Span::from_ms(20);
/// Rounds of reading after a late wake: 16 full rounds are more than socket buffers hold.
pub const CATCH_UP_ROUNDS: usize = 16;
/// Log lines waiting for the log file; beyond it they are counted and dropped.
pub const LOG_LINES_MAX: usize = 8192;

// --- Clients ------------------------------------------------------------------------------------

/// Servers that a client keeps in mind: what is given and what it learns.
pub const CLIENT_SERVERS_MAX: usize = 32;
/// Commands that wait unsent in a client's outbox, behind those that are on the way; beyond it the program must wait.
pub const CLIENT_WAITING_MAX: usize = 1024;
/// Bytes of texts in a client's outbox beyond which the program must wait.
pub const CLIENT_WAITING_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Bytes of texts that a client sends ahead of the acknowledgements (one command always goes).
pub const CLIENT_INFLIGHT_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Questions of a client without an answer yet; the next is refused.
pub const CLIENT_QUESTIONS_MAX: usize = 64;
/// Events waiting for a client's program; beyond it the connection isn't read, and the server reads on from its log later.
pub const CLIENT_EVENTS_MAX: usize = 4096;
/// Calls of a program waiting for its client's thread.
pub const CLIENT_CALLS_MAX: usize = 64;
/// Bytes that a client reads from its connection in a turn.
pub const CLIENT_READ_BYTES_PER_TURN: usize = 256 * 1024;
/// A connection that isn't made by then is given up for the next server. Longer than any round trip on earth.
pub const CLIENT_CONNECT_TIMEOUT: Span = Span::from_ms(1_000);
/// A server that hasn't answered the hello by then is given up for the next one.
pub const CLIENT_HELLO_TIMEOUT: Span = Span::from_ms(1_000);
/// The longest rest after the first round of attempts that failed; doubles with each round.
pub const CLIENT_BACKOFF_MIN: Span = Span::from_ms(50);
/// The longest rest after any round of attempts.
pub const CLIENT_BACKOFF_MAX: Span = Span::from_ms(1_000);
/// A connection that was silent for so long, although an answer is due, is pinged. A server answers a ping at once, even one that waits for
/// its disk or for a leader.
pub const CLIENT_SILENCE: Span = Span::from_ms(500);
/// The same while more than `CLIENT_LARGE_BYTES` are on the way to the server: a ping comes behind them.
pub const CLIENT_SILENCE_LARGE: Span = Span::from_ms(1_500);
/// Bytes of texts on the way that take a slow line longer than a ping should wait.
pub const CLIENT_LARGE_BYTES: usize = 32 * 1024;
/// The slowest line on which texts of any length get through, in bytes a second: a text has as long as it takes there before the
/// silence of its server counts. A server that hangs is noticed so much later, by whoever has just sent it a long one.
pub const CLIENT_LINE_BYTES_PER_S: u64 = 8 * 1024;
/// A connection that only follows is pinged when it was silent for so long.
pub const CLIENT_IDLE_PING: Span = Span::from_ms(2_000);
/// A server that doesn't answer a ping by then hangs: the next one is tried.
pub const CLIENT_PONG_TIMEOUT: Span = Span::from_ms(1_000);
/// How long a client stays with a server without a quorum before it asks the others again: longer than that server takes
/// to answer that it can't know, or the client would always leave before the answer.
pub const CLIENT_QUORUM_RETRY: Span = Span::from_ms(2_000);
/// How long a client gathers what its user has seen before it tells.
pub const CLIENT_SEEN_REST: Span = Span::from_ms(1_000);
/// Rest before a question, subscription or opening that a server had no room for is tried again.
pub const CLIENT_BUSY_REST: Span = Span::from_ms(200);
/// The shortest rest between two repetitions that servers ask for without an acknowledgement in between; doubles up to
/// `CLIENT_BACKOFF_MAX`. The first is free.
pub const CLIENT_RESEND_REST: Span = Span::from_ms(20);
/// Commands without any acknowledgement for so long are sent again on the same connection: a server on the way may have
/// lost them with its own link. Harmless, since a repetition is recognised.
pub const CLIENT_RESEND_AFTER: Span = Span::from_ms(2_500);
/// How long closing a session may take before the client ends without.
pub const CLIENT_CLOSE_TIMEOUT: Span = Span::from_ms(2_000);
/// Lines of standard input read ahead of what can be sent.
pub const CLIENT_LINES_AHEAD_MAX: usize = 256;
/// Lines that the chat holds for a room that it is still joining. When it is there, all go on at once.
pub const CLIENT_HELD_TEXTS_MAX: usize = CLIENT_CALLS_MAX;
/// Lines that the chat keeps as its history.
pub const CLIENT_HISTORY_LINES_MAX: usize = 1000;

const _: () = assert!(APPEND_BYTES_MAX + PAYLOAD_BYTES_MAX + 65_536 <= PEER_FRAME_BYTES_MAX);
const _: () = assert!(FETCH_BYTES_MAX + PAYLOAD_BYTES_MAX + 65_536 <= PEER_FRAME_BYTES_MAX);
const _: () = assert!(CHECKPOINT_PIECE_BYTES_MAX + 4096 <= PEER_FRAME_BYTES_MAX);
const _: () = assert!(RECORD_PAYLOAD_BYTES_MAX < SEGMENT_BYTES_MIN as usize / 2);
const _: () = assert!(ENTRY_COMMANDS_BYTES_MAX < PAYLOAD_BYTES_MAX);
const _: () = assert!(MESSAGE_BYTES_DEFAULT <= MESSAGE_BYTES_CEILING);
const _: () = assert!(IMAGE_OUTCOMES_MAX * (TOPIC_BYTES_MAX + ROOM_NAME_BYTES_MAX + 64) < IMAGE_ROW_BYTES_MAX);
const _: () = assert!(IMAGE_NAMES_MAX * (2 * NAME_BYTES_MAX + 8) < IMAGE_ROW_BYTES_MAX);
const _: () = assert!(IMAGE_KEYS_MAX * 128 < IMAGE_ROW_BYTES_MAX);
const _: () = assert!(ROOMS_PER_SESSION_MAX * 9 + 1024 < IMAGE_ROW_BYTES_MAX);
const _: () = assert!(CLIENT_FRAME_BYTES_MAX <= OUTPUT_BYTES_MAX);
const _: () = assert!(TOUCH_INTERVAL.0 * 2 < NAME_RELEASE.0);
const _: () = assert!(CLIENT_QUORUM_RETRY.0 > READ_TIMEOUT.0);
const _: () = assert!(CLIENT_FRAME_BYTES_MAX > PAYLOAD_BYTES_MAX);
const _: () = assert!(PEER_ACCEPTS_PER_TURN * 2 < HANDSHAKES_MAX);
const _: () = assert!(
    DESCRIPTORS_RESERVED
        >= HANDSHAKES_MAX + 2 * SERVERS_MAX + 2 * (READ_FILES_MAX + READ_INDEXES_MAX) + DESCRIPTORS_FIXED
);
