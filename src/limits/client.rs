//! Limits and timeouts of the client library and the command-line client.

use crate::types::tick::Span;

/// Maximum servers that a client tracks, both configured and discovered.
pub const CLIENT_SERVERS_MAX: usize = 32;
/// Maximum unsent commands in a client's outbox, excluding those in flight. Beyond this, the application must wait.
pub const CLIENT_WAITING_MAX: usize = 1024;
/// Maximum bytes of text in a client's outbox. Beyond this, the application must wait.
pub const CLIENT_WAITING_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum unacknowledged bytes of text that a client has in flight. One command is always allowed.
pub const CLIENT_INFLIGHT_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Maximum outstanding queries per client. Further queries are rejected.
pub const CLIENT_QUERIES_MAX: usize = 64;
/// Maximum events queued for the application. Beyond this, the client stops reading from the connection. The server
/// later resumes delivery from its log.
pub const CLIENT_EVENTS_MAX: usize = 4096;
/// Maximum application calls queued for the client thread.
pub const CLIENT_CALLS_MAX: usize = 64;
/// Maximum bytes that a client reads from its connection per iteration.
pub const CLIENT_READ_BYTES_PER_ITERATION: usize = 256 * 1024;
/// Connect timeout of a client that dials one server at a time.
pub const CLIENT_CONNECT_TIMEOUT: Span = Span::from_ms(1_000);
/// How long a client waits for the response to its hello before it dials the next server.
pub const CLIENT_HELLO_TIMEOUT: Span = Span::from_ms(1_000);
/// How long a client waits for a TCP connection before it also dials the next server, as RFC 8305 recommends.
pub(crate) const CLIENT_DIAL_STAGGER: Span = Span::from_ms(250);
/// The first timeout for each step of connecting. It covers a round trip of 1.5 s during a stall of 2 s.
pub(crate) const CLIENT_DIAL_TIMEOUT: Span = Span::from_ms(4_000);
/// How long a client waits for a TCP connection before it dials the same address again, or a server that it has just left.
pub(crate) const CLIENT_REDIAL_DELAY: Span = Span::from_ms(2_000);
/// The most that a timeout adds for a slow link, and the longest that doubling makes it.
pub(crate) const CLIENT_ALLOWANCE_MAX: Span = Span::from_ms(10_000);
/// How often a timeout doubles at most. On a LAN, this adds only milliseconds.
pub(crate) const CLIENT_DOUBLINGS_MAX: u32 = 3;
/// How long a client remembers a timeout, and that it has left a server.
pub(crate) const CLIENT_TIMEOUT_MEMORY: Span = Span::from_ms(60_000);
/// The most that a default timeout grows while a server keeps responding: a dozen slow round trips with stalls.
pub(crate) const CLIENT_TIMEOUT_EXTENSION: Span = Span::from_ms(45_000);
/// How many allowances a default timeout adds during an outage: one to reach each of three servers, and one for the request.
pub(crate) const CLIENT_OUTAGE_ALLOWANCES: u32 = 4;
/// How long a client waits for a response that needs a quorum read. It outlasts the longest such read.
pub(crate) const CLIENT_QUORUM_READ_TIMEOUT: Span =
    super::READ_TIMEOUT.plus(super::TIMEOUT_ALLOWANCE_MAX).plus(Span::from_ms(500));
/// The shortest and longest time between two checks of a client's first choice of server. Each costs a handshake.
pub(crate) const CLIENT_REBALANCE_INTERVAL: (Span, Span) = (Span::from_ms(10_000), Span::from_ms(30_000));
/// The time limit of such a check, including the wait for a moment without outstanding requests.
pub(crate) const CLIENT_REBALANCE_CHECK_TIMEOUT: Span = Span::from_ms(10_000);
/// The number of consecutive checks that the server must pass, so that one that keeps crashing gets no clients.
pub(crate) const CLIENT_REBALANCE_CHECKS: u32 = 3;
/// By how much its round-trip time may exceed 1.25 times that of the current server. Users do not notice this much.
pub(crate) const CLIENT_REBALANCE_TOLERANCE: Span = Span::from_ms(20);
/// Maximum backoff after the first failed round of connection attempts. Doubles with each round.
pub const CLIENT_BACKOFF_MIN: Span = Span::from_ms(50);
/// Upper bound for the backoff between rounds of connection attempts.
pub const CLIENT_BACKOFF_MAX: Span = Span::from_ms(1_000);
/// How long the client waits for an expected response before it pings a silent server. A server responds to pings
/// immediately, even while it waits for its disk or for a leader.
pub const CLIENT_SILENCE: Span = Span::from_ms(500);
/// Replaces `CLIENT_SILENCE` while more than `CLIENT_LARGE_BYTES` are in flight, because a ping would queue behind that
/// data.
pub const CLIENT_SILENCE_LARGE: Span = Span::from_ms(1_500);
/// Bytes of text in flight above which `CLIENT_SILENCE_LARGE` applies. On a slow link, this much data would delay a
/// ping too long.
pub const CLIENT_LARGE_BYTES: usize = 32 * 1024;
/// Speed of the slowest supported link, in bytes per second. The client extends its silence threshold by the time
/// needed to send a message at this speed. It therefore takes longer to detect a hung server after sending a long
/// message.
pub const CLIENT_LINK_BYTES_PER_S: u64 = 8 * 1024;
/// Idle time after which a connection that only has subscriptions is pinged.
pub const CLIENT_IDLE_PING: Span = Span::from_ms(2_000);
/// A server that does not respond to a ping within this time counts as hung, and the client tries the next one.
pub const CLIENT_PONG_TIMEOUT: Span = Span::from_ms(1_000);
/// How long a client stays connected to a server without a quorum before it tries other servers. Must exceed
/// `READ_TIMEOUT`, or the client would always disconnect before the response arrives.
pub const CLIENT_QUORUM_RETRY: Span = Span::from_ms(2_000);
/// How long a client batches read markers before sending them.
pub const CLIENT_READ_MARKER_DELAY: Span = Span::from_ms(1_000);
/// Delay before retrying a query, subscription or session open that the server rejected as busy.
pub const CLIENT_BUSY_RETRY_DELAY: Span = Span::from_ms(200);
/// Initial backoff when the server repeatedly requests a resend without acknowledging anything. The first resend is
/// immediate, and the backoff doubles up to `CLIENT_BACKOFF_MAX`.
pub const CLIENT_RESEND_BACKOFF_MIN: Span = Span::from_ms(20);
/// Commands that are unacknowledged for this long are resent on the same connection, because the server may have lost
/// them when its link to the leader failed. This is safe because duplicates are detected.
pub const CLIENT_RESEND_AFTER: Span = Span::from_ms(2_500);
/// How long a client waits for its session to close before exiting anyway.
pub const CLIENT_CLOSE_TIMEOUT: Span = Span::from_ms(2_000);
/// Maximum lines that are read from standard input but not yet sent.
pub const CLIENT_LINES_AHEAD_MAX: usize = 256;
/// How much `send` keeps of the start, and of the end, of a text. It exceeds the largest message, because colors and carriage returns are removed.
pub(crate) const CLIENT_MULTILINE_BYTES_MAX: usize = 4 * super::MESSAGE_BYTES_CEILING;
/// How much input `send` reads beyond what it can post, so that the producer can finish. This takes a second if the input is
/// endless.
pub(crate) const CLIENT_DISCARDED_BYTES_MAX: u64 = 1 << 30;
/// The memory for lines that `send` has read and not yet submitted: about 90,000 lines of a typical log.
pub(crate) const CLIENT_BUFFER_BYTES_MAX: usize = 16 << 20;
/// The memory that such a line needs besides its text.
pub(crate) const CLIENT_BUFFERED_LINE_OVERHEAD: usize = 80;
/// How long `send --run` tries to report its job after a request to exit. This outlasts a failover, and ends before Docker
/// kills the process.
pub(crate) const CLIENT_JOB_SIGNAL_TIMEOUT: Span = Span::from_ms(5_000);
/// How long `send --run` waits for the end of the output after its job has exited. A script that logs through `tee` exits
/// before its last lines arrive.
pub(crate) const CLIENT_JOB_OUTPUT_TIMEOUT: Span = Span::from_ms(500);
/// The messages per request when the terminal reads much history. A server returns no more than this.
pub(crate) const CLIENT_HISTORY_PAGE: u32 = 500;
/// The pages that one `/history` reads and holds, about 5 MiB. `/history more` continues after them.
pub(crate) const CLIENT_HISTORY_PAGES_MAX: usize = 40;
/// The messages that the terminal shows as context: one, and ten on each side, which fills a small screen.
pub(crate) const CLIENT_CONTEXT_MESSAGES: u32 = 21;
/// The events that `tail --last` reads at once behind many replaced or deleted messages. It keeps about 200 bytes of each.
pub(crate) const CLIENT_LAST_SPAN_EVENTS: u64 = 20_000;
/// Maximum lines that the interactive client buffers for a room that it is still joining. All are sent at once after
/// the join.
pub const CLIENT_HELD_TEXTS_MAX: usize = CLIENT_CALLS_MAX;
/// Maximum lines in the interactive client's input history.
pub const CLIENT_HISTORY_LINES_MAX: usize = 1000;
/// Delays before a rejected token is verified again: a new token may not have replicated to this server yet.
pub(crate) const CLIENT_TOKEN_RETRIES: [Span; 2] = [Span::from_ms(300); 2];
/// Maximum messages per room that the terminal tracks, so that later events and commands can refer to them. This is
/// several screens.
pub(crate) const CLIENT_TIMELINE_MESSAGES_MAX: usize = 200;
/// The latest inbox items among which the chat counts the unread ones for its prompt.
pub(crate) const CLIENT_UNREAD_ITEMS_MAX: u32 = 100;
/// Maximum versions tracked per message. Users amend the version that they see, which is a recent one.
pub(crate) const CLIENT_TIMELINE_VERSIONS_MAX: usize = 64;
/// Maximum message identities that a client remembers per room, at 24 bytes each. It exceeds the events that it holds back.
pub(crate) const CLIENT_IDENTITIES_MAX: usize = 2048;
/// Maximum reactions tracked per message. More would not fit on its line.
pub(crate) const CLIENT_TIMELINE_REACTIONS_MAX: usize = 16;
/// Maximum rooms whose last event a client remembers in order to notice a restore. A reconnect checks the next one only
/// if the previous room is gone.
pub(crate) const CLIENT_HISTORY_MARKS_MAX: usize = 8;
/// How long a client finds only the cluster that was replaced, before it returns to a server of it that has a quorum.
pub(crate) const CLIENT_REPLACED_CLUSTER_DELAY: Span = Span::from_ms(10_000);
/// Maximum room ids that a client accepts after a restore, at 8 bytes each. It leaves room for as many deleted rooms as a
/// cluster can have rooms.
pub(crate) const CLIENT_RELEARNED_ROOMS_MAX: usize = 2 * super::ROOMS_MAX;
/// Maximum clusters that a client remembers. Every command reads all of them. The oldest login is forgotten first.
pub(crate) const CLIENT_REMEMBERED_CLUSTERS_MAX: usize = 64;
/// Maximum addresses whose cluster id a client remembers. Each takes about 40 bytes in a file that every command reads.
pub(crate) const CLIENT_CLUSTER_IDS_MAX: usize = 512;
/// Maximum tokens whose cluster is remembered, per cluster. Each takes 36 bytes in a file that every command reads.
pub(crate) const CLIENT_REMEMBERED_TOKENS_MAX: usize = 256;
/// Maximum bytes that are read from a key file. A key has 32, and a token in a text file about 55.
pub(crate) const CLIENT_KEY_FILE_BYTES_MAX: u64 = 4096;

/// How long a client waits to learn which cluster is at an address. A server that hangs delays a login by this much.
pub(crate) const CLIENT_PROBE_TIMEOUT: Span = Span::from_ms(1_500);
/// The number of logged-out and replaced keys that a machine never uses again, at 33 bytes each.
pub(crate) const CLIENT_RETIRED_KEYS_MAX: usize = 4096;
/// The number of its own latest messages among which a chat chooses for `/edit` and `/undo`, at 16 bytes each.
pub(crate) const CLIENT_OWN_MESSAGES_MAX: usize = 1024;
