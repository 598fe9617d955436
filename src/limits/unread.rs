//! Limits on what accounts have not read.

/// Maximum rows from which public rooms count for accounts without a read marker, at 16 bytes each. A room adds one with its
/// first message after a registration. The room with the most loses its oldest.
pub(crate) const UNREAD_BASELINES_MAX: usize = 1_048_576;
/// Maximum pairs of account and unread reply, at 16 bytes each and about 150 per account and room. The longest list is
/// shortened.
pub(crate) const UNREAD_REPLIES_MAX: usize = 524_288;
/// Maximum length of one account's list in one room. It bounds the work of reading a reply, and the size of a response.
pub(crate) const UNREAD_REPLIES_PER_ROOM_MAX: usize = 1024;
/// A list loses an eighth at once, so that most replies do not scan it.
pub(crate) const UNREAD_REPLIES_EVICTION_DIVISOR: usize = 8;
/// Maximum messages that count as read only because accounts have seen them in threads, at 8 bytes each and about 150
/// per account and room. The longest list loses its oldest, which is then unread again.
pub(crate) const SEEN_MESSAGES_MAX: usize = 262_144;
/// Maximum length of one account's list in one room. It bounds the work of counting, and the size of a response.
pub(crate) const SEEN_MESSAGES_PER_ROOM_MAX: usize = 1024;
/// Maximum rooms that one account has starred, at 8 bytes each. It bounds the size of a response.
pub(crate) const STARS_PER_ACCOUNT_MAX: usize = 256;
/// Maximum entries of these tables per checkpoint record.
pub(crate) const UNREAD_ENTRIES_PER_RECORD: usize = 32;
/// Maximum unread inbox items of one kind that are listed in a room's unread state.
pub(crate) const NOTIFIED_MAX: usize = 200;
/// Maximum changes of rooms and read markers that a server remembers, at about 150 bytes each. Then its watchers get all their
/// rooms once.
pub(crate) const UNREAD_CHANGES_MAX: usize = 65_536;
/// A page of unread rooms ends after this much work. Examining a room counts as 1, and so does each listed message.
pub(crate) const UNREAD_PAGE_WORK_MAX: usize = 4096;
/// The work of listing a room, and the bytes of its name that count as 1 more. A page then fits into a frame.
pub(crate) const UNREAD_ROOM_WORK: usize = 3;
pub(crate) const UNREAD_BYTES_PER_WORK: usize = 16;
/// A page counts as this many queries, so that an iteration computes at most two.
pub(crate) const UNREAD_QUERY_COST: usize = super::CLIENT_QUERIES_PER_ITERATION / 2;
