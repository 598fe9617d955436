//! Limits for accounts, room membership and per-user state.

use super::{NAME_BYTES_MAX, PROXY_TIMEOUT, ROOMS_MAX, SESSIONS_MAX};
use crate::types::tick::Span;

/// Default limit on the accounts of a cluster, at about 300 bytes each.
pub const ACCOUNTS_MAX: usize = 50_000;
/// Maximum login keys of an account, and the default limit on its tokens. Below feature level 8, it applies to their sum.
pub const KEYS_PER_ACCOUNT_MAX: usize = 64;
/// The highest limit on the tokens of an account. The list of its keys must fit in one response.
pub(crate) const TOKENS_PER_ACCOUNT_CEILING: usize = 192;
const _: () = assert!(
    TOKENS_PER_ACCOUNT_CEILING * ROOMS_PER_KEY_MAX * (super::ROOM_NAME_BYTES_MAX + 2)
        + (TOKENS_PER_ACCOUNT_CEILING + KEYS_PER_ACCOUNT_MAX) * (KEY_LABEL_BYTES_MAX + 128)
        < super::PAYLOAD_BYTES_MAX
);
/// Maximum rooms in a token's scope.
pub const ROOMS_PER_KEY_MAX: usize = 16;
/// Maximum outstanding invitations.
pub const INVITATIONS_MAX: usize = 4096;
/// Maximum sessions per remote user (an account, a cluster token, or all guests of a network). Idle sessions count
/// until they expire.
pub const SESSIONS_PER_ORIGIN_MAX: u32 = 5_000;
/// Default limit on the existing rooms that one remote account has created: an incident room per hour for two years.
pub(crate) const ROOMS_PER_ACCOUNT_MAX: usize = ROOMS_PER_ORIGIN_MAX as usize * GUEST_ROOMS_DIVISOR;
/// Other remote users get a quarter of that, and so do accounts below feature level 8.
pub(crate) const GUEST_ROOMS_DIVISOR: usize = 4;
/// Default limit on the existing rooms that such a user has created.
pub const ROOMS_PER_ORIGIN_MAX: u32 = 4_096;
const _: () =
    assert!(SESSIONS_PER_ORIGIN_MAX as usize * 10 < SESSIONS_MAX && ROOMS_PER_ORIGIN_MAX as usize * 10 < ROOMS_MAX);
/// Default limit on the users with a role in one room, including banned users, and their maximum per snapshot row.
pub const MEMBERS_PER_ROOM_MAX: usize = 4096;
/// Maximum participants in a direct message, including its creator. The room name lists them all.
pub const DIRECT_PARTICIPANTS_MAX: usize = 8;
/// Maximum length of a direct message's room name, in bytes.
pub const DIRECT_NAME_BYTES_MAX: usize = DIRECT_PARTICIPANTS_MAX * (NAME_BYTES_MAX + 3);
/// The default of `chat.edit_window`, and how long the state remembers the author of a message.
pub const EDIT_WINDOW: Span = Span::from_ms(3_600_000);
/// Number of an account's most recent messages whose author the state remembers. Below feature level 6, all accounts share
/// this limit.
pub const RECENT_MAX: usize = 16_384;
/// Maximum deletions below feature level 8, at about 250 bytes each. From then on, they take about 2 bytes and have no limit.
pub const DELETED_MAX: usize = 262_144;
/// Maximum latest edits in the state, at about 250 bytes each. Reads use the amendment index, which has all of them.
pub const EDITED_MAX: usize = 65_536;
/// Maximum length of a reaction, in bytes. The longest emoji has 35.
pub const REACTION_BYTES_MAX: usize = 64;
/// Maximum outcomes retained across all sessions, at 40 bytes each. Beyond this limit, a session with more than
/// [`OUTCOMES_GUARANTEED`] outcomes must acknowledge some of them before it can continue.
pub const OUTCOMES_MAX: usize = 524_288;
pub const OUTCOMES_GUARANTEED: usize = 16;
/// Maximum read markers (one per user and room) that wait at a server, and that are stored below feature level 8.
pub const READ_MARKERS_MAX: usize = 262_144;
/// Maximum read markers outside their accounts' private rooms, at about 40 bytes each: 2,000 for each of 500 accounts.
pub(crate) const EVICTABLE_MARKERS_MAX: usize = 1_048_576;
/// An eviction sorts an account's markers, so it removes 1/16 of them at once.
pub(crate) const MARKER_EVICTION_DIVISOR: usize = 16;
/// Maximum pairs of account and room whose own messages are tracked, at 300 to 800 bytes each.
pub(crate) const OWN_MESSAGE_ROOMS_MAX: usize = 32_768;
/// Maximum runs of consecutive own messages per pair, at 16 bytes each. Older runs are merged, or dropped if they
/// were read.
pub(crate) const OWN_RUNS_MAX: usize = 32;
/// Maximum mentions tracked for a user.
pub const MENTIONS_MAX: usize = 64;
/// Maximum read markers per command and per snapshot row.
pub const READ_MARKERS_PER_COMMAND: usize = 1024;
/// Interval at which a server batches its users' read markers into a command, so that a thousand readers of a message
/// cost one command.
pub const READ_MARKERS_INTERVAL: Span = Span::from_ms(2_000);
/// Replaces `READ_MARKERS_INTERVAL` when a user disconnects, because the user may reconnect to another server soon.
pub const READ_MARKERS_DISCONNECT_DELAY: Span = Span::from_ms(50);
/// Maximum messages with an active reminder.
pub const REMINDERS_MAX: usize = 1024;
/// Number of recent repetitions that are tracked per reminder. A user can take the alert by referring to any of them or
/// to the original message.
pub const REMINDER_REPEATS_MAX: usize = 64;
/// Minimum and maximum reminder interval.
pub const REMINDER_INTERVAL_RANGE: (Span, Span) = (Span::from_ms(60_000), Span::from_ms(24 * 3_600_000));
/// Maximum length of the text that a reminder repeats, in bytes.
pub const REMINDER_BYTES_MAX: usize = 512;
/// Default limit on banned networks. Every connection is checked against each of them.
pub const BANS_MAX: usize = 1024;
/// Maximum accounts per response.
pub const ACCOUNTS_PER_PAGE: usize = 256;
/// Rate-limit cost of one login attempt. With `LOGIN_ATTEMPT_BURST`, this allows ten attempts at once and then one
/// every six seconds, per username and network. Each server enforces its share of the limit, so trying several servers
/// gains nothing.
pub const LOGIN_ATTEMPT_COST: Span = Span::from_ms(6_000);
pub const LOGIN_ATTEMPT_BURST: Span = Span::from_ms(54_000);
/// The login rate limits per username (across networks) and per network (across usernames) are this many times higher.
/// That is enough for an office, and keeps a single client from locking out other clients.
pub const LOGIN_SHARED_MULTIPLIER: u64 = 20;
/// How long the results of account changes are retained, measured on the log's monotonic clock. This is longer than
/// clients and servers keep retrying. `CHANGE_RESULTS_MAX` limits the number of results.
pub const CHANGE_RESULT_TTL: Span = Span::from_ms(120_000);
pub const CHANGE_RESULTS_MAX: usize = 4096;
const _: () = assert!(CHANGE_RESULT_TTL.0 > 2 * PROXY_TIMEOUT.0);
/// Rate-limit cost of one account change, charged per user with a burst of `ACCOUNT_CHANGE_BURST`. Changes are limited
/// because each one scans all sessions and connections.
pub const ACCOUNT_CHANGE_COST: Span = Span::from_ms(1_000);
pub const ACCOUNT_CHANGE_BURST: Span = Span::from_ms(100_000);
/// Rate-limit cost of registering an account from a remote machine, so that one client cannot fill the account table.
pub const REGISTER_COST: Span = Span::from_ms(10_000);
/// Maximum passwords queued for hashing. They are hashed one at a time, at about 40 ms and 34 MiB each.
pub const HASHES_MAX: usize = 64;
/// Maximum account changes waiting to be applied, across all clients of a server.
pub const ACCOUNT_CHANGES_MAX: usize = 1024;
/// Of those, the logouts that a server keeps proposing after their clients have stopped waiting.
pub(crate) const ABANDONED_LOGOUTS_MAX: usize = ACCOUNT_CHANGES_MAX / 2;
/// Maximum length of an encoded password hash, in bytes.
pub const PASSWORD_HASH_BYTES_MAX: usize = 256;
/// Maximum length of a key label, in bytes.
pub const KEY_LABEL_BYTES_MAX: usize = 64;
/// Minimum and maximum password length, in bytes. A password of the minimum length is easy to remember but slow to
/// guess. The maximum bounds the hash input.
pub const PASSWORD_BYTES: (usize, usize) = (8, 256);

/// The last quarter of a shared table is reserved for users who hold less than 1/64 of the table (`SHARE_DIVISOR`). One
/// user can therefore run a bulk job, but it takes 16 more users to fill the table.
pub(crate) const RESERVE_DIVISOR: usize = 4;
pub(crate) const SHARE_DIVISOR: usize = 64;
/// A setting can raise a table's capacity to this multiple of its default. Some requests scan these tables.
pub(crate) const CAPACITY_FACTOR_MAX: usize = 8;
/// The usage of a limit, in percent, from which the cluster warns.
pub(crate) const CAPACITY_WARNING_PERCENT: usize = 80;
/// The users of one remote network can together hold at most half of the rooms and sessions, no matter how many
/// accounts they register.
pub(crate) const NETWORK_DIVISOR: usize = 2;
/// Number of an account's key slots that cannot be filled using a token, so that a leaked token cannot keep its owner
/// from adding keys.
pub(crate) const KEYS_RESERVED: usize = 8;
/// Maximum revoked keys that are tracked to distinguish them from guest keys, at about 200 bytes each.
pub(crate) const REVOKED_KEYS_MAX: usize = 16_384;
/// Maximum sessions that the cluster has ended and whose secrets it remembers, so that none repeats a first post, at about 200
/// bytes each.
pub(crate) const ENDED_SESSIONS_MAX: usize = 16_384;
/// Maximum tracked former names of public rooms, at about 300 bytes each.
pub(crate) const VACATED_NAMES_MAX: usize = 16_384;
/// Maximum unopened invitations that are listed before an account's other rooms. A client gets only one page of the
/// list, so any further invitations go to the end.
pub(crate) const INVITATIONS_LISTED_FIRST: usize = 32;
/// Maximum rows that retention frees from each table per log entry, so that a large trim does not stall the event loop.
pub(crate) const PRUNED_PER_ENTRY: usize = 256;
/// Maximum editable messages across all accounts, at 40 bytes each.
pub(crate) const EDITABLE_MAX: usize = 262_144;
/// Maximum tracked former names of private rooms, counted per member, at about 300 bytes each.
pub(crate) const FORMER_NAMES_MAX: usize = 131_072;
/// Maximum usernames for which the state tracks who last posted under that name, at about 300 bytes each. Exceeds
/// `ACCOUNTS_MAX`.
pub(crate) const AUTHOR_NAMES_MAX: usize = 65_536;
/// Maximum messages with a replacement key for which the state tracks the author, at about 400 bytes each.
pub(crate) const VERSIONS_MAX: usize = 32_768;
/// Message versions tracked per replacement key, so that a frequently updated message such as a progress bar does not
/// evict its author's other keys.
pub(crate) const VERSIONS_PER_KEY: usize = 16;
/// Maximum versions of a message that `apply` follows in its tables. A deletion of more also hides them by their key.
pub(crate) const LINKED_VERSIONS_MAX: usize = 256;
/// Maximum feature level 6 records per snapshot row. The largest record is a token with all its rooms.
pub(crate) const SNAPSHOT_RECORDS_MAX: usize = 48;
const _: () = assert!(
    SNAPSHOT_RECORDS_MAX * (ROOMS_PER_KEY_MAX * (super::ROOM_NAME_BYTES_MAX + 2) + 64) < super::SNAPSHOT_ROW_BYTES_MAX
);
/// Maximum owners of a room that the explanation of a denied change names.
pub(crate) const OWNERS_NAMED_MAX: usize = 3;
