//! Limits of pins, of queries for selected messages, and of Markdown.

use crate::types::Span;

/// Default limit on the pinned messages in all rooms, at about 200 bytes each.
pub(crate) const PINS_MAX: usize = 65_536;
/// Maximum `limit` of a page of history over HTTP. The event loop compares each pair of its messages.
pub(crate) const HTTP_HISTORY_MESSAGES_MAX: u32 = 200;
/// Default limit on the pinned messages in one room. More would no longer stand out.
pub(crate) const PINS_PER_ROOM_MAX: usize = 50;
/// Maximum selected messages per response. Each costs up to three log reads.
pub(crate) const MESSAGES_PER_PAGE: usize = 50;
/// Maximum queries for selected messages in progress on a server. Each holds one page.
pub(crate) const MESSAGE_QUERIES_MAX: usize = 16;
/// Maximum size of a selected message together with its edit, so that both fit in one frame. A longer edit is cut.
pub(crate) const EDITED_MESSAGE_BYTES_MAX: usize = super::MESSAGE_BYTES_CEILING - 1024;

/// Markdown is parsed on the event loop, at a cost per markup character. A text is shown literally if it has more of
/// them than this allowance plus one per [`MARKUP_BYTES_PER_MARK`] bytes. Code blocks do not count.
pub(crate) const MARKUP_MARKS_FREE: usize = 32;
pub(crate) const MARKUP_BYTES_PER_MARK: usize = 8;
/// Maximum nesting of lists. It bounds the recursion of the encoder and of clients.
pub(crate) const MARKUP_LIST_DEPTH_MAX: usize = 6;
/// Delay before an amendment or author index is built again after a failure. An attempt can replay much of the log.
pub(crate) const HISTORY_INDEX_RETRY_INTERVAL: Span = Span::from_ms(60_000);
