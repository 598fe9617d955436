//! Limits of accounts, of who belongs to a room, and of what is remembered of people.

use super::{AGENT_PATIENCE, NAME_BYTES_MAX, ROOMS_MAX, SESSIONS_MAX};
use crate::tick::Span;

/// Accounts of a cluster, at some 300 bytes each.
pub const ACCOUNTS_MAX: usize = 50_000;
/// Keys that speak for one account: machines, browsers and scripts.
pub const KEYS_PER_ACCOUNT_MAX: usize = 64;
/// Rooms to which a key can be bound.
pub const ROOMS_PER_KEY_MAX: usize = 16;
/// Invitations that wait for somebody.
pub const INVITATIONS_MAX: usize = 4096;
/// Sessions of one remote user: an account, a cluster token, or the guests of a network. Idle ones count until they expire.
pub const SESSIONS_PER_ORIGIN_MAX: u32 = 5_000;
/// Rooms that one remote user has created and that still exist.
pub const ROOMS_PER_ORIGIN_MAX: u32 = 4_096;
const _: () =
    assert!(SESSIONS_PER_ORIGIN_MAX as usize * 10 < SESSIONS_MAX && ROOMS_PER_ORIGIN_MAX as usize * 10 < ROOMS_MAX);
/// People of a room who are something there: members, moderators, or banned.
pub const PEOPLE_PER_ROOM_MAX: usize = 4096;
/// People who talk among themselves, all of them. Each knows the others by name, which the room's name tells.
pub const DIRECT_PEOPLE_MAX: usize = 8;
/// Bytes of the name of such a room.
pub const DIRECT_NAME_BYTES_MAX: usize = DIRECT_PEOPLE_MAX * (NAME_BYTES_MAX + 3);
/// For how long the author of a message may change it.
pub const AMEND_WITHIN: Span = Span::from_ms(3_600_000);
/// The most recent messages of an account that it can edit or delete. Below feature level 6, of all accounts together.
pub const RECENT_MAX: usize = 16_384;
/// Messages that were deleted, at some 250 bytes each: they aren't shown, wherever they are still in the log.
pub const DELETED_MAX: usize = 262_144;
/// Edited messages whose earlier texts a search leaves out, at some 250 bytes each. Beyond it, some are found by all their texts.
pub const EDITED_MAX: usize = 65_536;
/// Bytes of the sign with which a message is marked: the longest family of people is shorter.
pub const REACTION_BYTES_MAX: usize = 32;
/// Outcomes that are kept for all sessions together, at 40 bytes each. Beyond it, a session with more than [`OUTCOMES_FEW`] must acknowledge
/// some before it goes on.
pub const OUTCOMES_MAX: usize = 524_288;
pub const OUTCOMES_FEW: usize = 16;
/// Rooms in which somebody has read, for all people together, at some 80 bytes each.
pub const MARKS_MAX: usize = 262_144;
/// Messages that name somebody and are remembered for them.
pub const MENTIONS_MAX: usize = 64;
/// Marks of people in one command, and in one row of the state's image.
pub const MARKS_PER_COMMAND: usize = 1024;
/// Between two commands with what the people at a server have read: a thousand readers of a message cost one.
pub const MARKS_INTERVAL: Span = Span::from_ms(2_000);
/// The same when somebody goes.
pub const MARKS_SOON: Span = Span::from_ms(50);
/// Messages of which rooms are reminded.
pub const REMINDERS_MAX: usize = 1024;
/// The last repetitions by which a reminder can be taken, beside its message.
pub const REMINDER_REPEATS_MAX: usize = 64;
/// How often a room can be reminded of the same.
pub const REMINDER_EVERY: (Span, Span) = (Span::from_ms(60_000), Span::from_ms(24 * 3_600_000));
/// Bytes of what a reminder repeats.
pub const REMINDER_BYTES_MAX: usize = 512;
/// Networks from which nobody may connect: each is looked at for every connection.
pub const BANS_MAX: usize = 1024;
/// Accounts in one answer.
pub const ACCOUNTS_PER_PAGE: usize = 256;
/// What a try of a password counts as, and the burst that is allowed: of one name from one network ten at once, and then one in six seconds. Each server allows its share, so that it makes no difference how many are tried.
pub const LOGIN_TRY_TIME: Span = Span::from_ms(6_000);
pub const LOGIN_TRIES_AHEAD: Span = Span::from_ms(54_000);
/// So many times as many tries of one name from all networks, and from one network of all names: enough for an office, and to hold up nobody
/// else.
pub const LOGIN_TRIES_SHARED: u64 = 20;
/// For how long, in log age, it is remembered what a change of accounts came to, and of how many at most: longer than clients and servers repeat it.
pub const CHANGE_REMEMBERED: Span = Span::from_ms(120_000);
pub const CHANGES_REMEMBERED_MAX: usize = 4096;
const _: () = assert!(CHANGE_REMEMBERED.0 > 2 * AGENT_PATIENCE.0);
/// What a change of accounts counts as, and the burst that is allowed to one person: each costs a look at every session and connection.
pub const ACCOUNT_CHANGE_TIME: Span = Span::from_ms(1_000);
pub const ACCOUNT_CHANGES_AHEAD: Span = Span::from_ms(100_000);
/// The same of an account that somebody makes from another machine: nobody fills the table of accounts alone.
pub const REGISTER_TIME: Span = Span::from_ms(10_000);
/// Passwords that wait to be hashed. Each takes some 40 ms and 34 MiB, one at a time.
pub const HASHES_MAX: usize = 64;
/// Changes of accounts that wait to be applied, for all clients of a server.
pub const ACCOUNT_CHANGES_MAX: usize = 1024;
/// Bytes of the hash of a password in its text form.
pub const PASSWORD_HASH_BYTES_MAX: usize = 256;
/// Bytes of the label of a key.
pub const KEY_LABEL_BYTES_MAX: usize = 64;
/// Bytes of a password. The shortest that people can remember and that takes long to guess; the longest that a hash is made of.
pub const PASSWORD_BYTES: (usize, usize) = (8, 256);

/// The last quarter of a shared table is reserved for users who hold less than 1/64 of it. One user can therefore run a
/// bulk job, and it takes 16 more to fill the table.
pub(crate) const RESERVE_DIVISOR: usize = 4;
pub(crate) const SHARE_DIVISOR: usize = 64;
/// All users of one remote network hold at most half of the rooms and sessions, however many accounts they register.
pub(crate) const NETWORK_DIVISOR: usize = 2;
/// Keys of an account that its tokens cannot fill, so that a leaked token does not lock out the password.
pub(crate) const KEYS_RESERVED: usize = 8;
/// Revoked keys that are told apart from the keys of guests, at some 200 bytes each.
pub(crate) const REVOKED_KEYS_MAX: usize = 16_384;
/// Former names of public rooms, at some 300 bytes each.
pub(crate) const VACATED_NAMES_MAX: usize = 16_384;
/// Unopened invitations that may precede other rooms in an account's list, of which a client gets one page.
pub(crate) const INVITATIONS_LISTED_FIRST: usize = 32;
/// Entries of each table that retention frees per log entry, so that a large trim does not stall the event loop.
pub(crate) const PRUNED_PER_ENTRY: usize = 256;
/// Editable messages of all accounts together, at 40 bytes each.
pub(crate) const EDITABLE_MAX: usize = 262_144;
/// Former names of private rooms, counted per member, at some 300 bytes each.
pub(crate) const FORMER_NAMES_MAX: usize = 131_072;
/// User names whose last author is known, at some 300 bytes each. Exceeds the number of accounts.
pub(crate) const AUTHOR_NAMES_MAX: usize = 65_536;
/// Messages with a replacement key whose author is known, at some 400 bytes each.
pub(crate) const VERSIONS_MAX: usize = 32_768;
/// Tracked versions per replacement key, so that a progress bar does not evict its author's other keys.
pub(crate) const VERSIONS_PER_KEY: usize = 16;
/// Tracked versions that one deletion follows. Only a chain in which each names the id of the previous gets this long.
pub(crate) const LINKED_VERSIONS_MAX: usize = 256;
/// Records of feature level 6 in one checkpoint row. The largest is a token with all its rooms.
pub(crate) const IMAGE_RECORDS_MAX: usize = 48;
const _: () = assert!(
    IMAGE_RECORDS_MAX * (ROOMS_PER_KEY_MAX * (super::ROOM_NAME_BYTES_MAX + 2) + 64) < super::IMAGE_ROW_BYTES_MAX
);
