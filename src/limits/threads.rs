//! Threads, full names and typing indicators.

use crate::types::Span;

/// Maximum accounts that follow a thread because they wrote in it, and again that follow it by choice. It bounds the work
/// of one reply. Beyond it, the accounts that have not written for the longest time are no longer notified.
pub(crate) const THREAD_FOLLOWERS_MAX: usize = 200;
/// Maximum messages whose thread the state remembers, at about 200 bytes each and 8 per participant. A reply to another
/// message first reads its thread from the log.
pub(crate) const THREAD_MESSAGES_MAX: usize = 32_768;
/// Maximum stored choices to follow or unfollow a thread, at about 200 bytes each. The account with the most loses its
/// oldest.
pub(crate) const THREAD_CHOICES_MAX: usize = 131_072;
/// Maximum threads that stay with their message when its first version expires, at about 300 bytes each. Those of messages
/// that were never replaced are evicted first, down to an eighth of the table.
pub(crate) const THREAD_SPANS_MAX: usize = 65_536;
/// Mentions add no followers once this many follow by choice, so that `@here` does not keep others from following.
pub(crate) const THREAD_FOLLOWERS_BY_MENTION_MAX: usize = 150;
/// Maximum pairs of account and reply that are read separately from their room at feature level 8, at about 200 bytes each.
/// The account with the most loses its oldest, which then follows the read marker.
pub(crate) const THREAD_REPLIES_MAX: usize = 32_768;
/// Maximum replies that one operation marks as read or unread.
pub(crate) const READ_REPLIES_MAX: usize = 100;
/// Maximum replies that are followed back to find a thread's first message. Only those from before feature level 8 do not
/// name it themselves.
pub(crate) const REPLY_DEPTH_MAX: usize = 32;

/// Maximum threads in one account's list of followed threads. It bounds the work of a page. The longest idle is dropped.
pub(crate) const LISTED_THREADS_PER_ACCOUNT_MAX: usize = 1000;
/// Maximum entries in all those lists, at about 200 bytes each. The account with the most loses its longest idle thread.
pub(crate) const LISTED_THREADS_MAX: usize = 262_144;
/// Maximum threads whose latest replies are stored for those lists, at about 200 bytes each and 32 per reply.
pub(crate) const ACTIVE_THREADS_MAX: usize = 65_536;
/// Maximum replies that are stored per thread, so that an earlier one takes the place of a deleted one.
pub(crate) const LATEST_REPLIES_MAX: usize = 8;
/// Maximum followed threads in one response.
pub(crate) const THREADS_PER_PAGE: usize = 40;

/// Maximum size of a full name.
pub(crate) const FULL_NAME_BYTES_MAX: usize = 96;
/// Maximum accounts in one request for profiles.
pub(crate) const PROFILES_MAX: usize = 100;

/// The sustained interval between the typing signals of one connection, and how far a burst may run ahead of that. Others
/// are dropped.
pub(crate) const TYPING_INTERVAL: Span = Span::from_ms(2_000);
pub(crate) const TYPING_BURST: Span = Span::from_ms(2_000);
/// The same for the signals that a server passes on for one room, each of which goes to all its watchers.
pub(crate) const ROOM_TYPING_INTERVAL: Span = Span::from_ms(400);

/// Maximum recent changes of read markers that a server remembers, at 24 bytes each, so that a user's other devices list
/// those rooms again.
pub(crate) const MARKER_CHANGES_MAX: usize = 4096;

/// The messages up to a read marker that its client has shown, even if the marker was past them already.
pub(crate) const SHOWN_WITH_MARKER: u32 = 10;
