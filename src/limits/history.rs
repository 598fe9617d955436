//! Limits of the amendment and author indexes, and of the reads that use them.

use crate::types::tick::Span;

/// Maximum consecutive events on a page of history. Each costs one log read.
pub(crate) const HISTORY_EVENTS_MAX: usize = 500;
/// Maximum size of a page of history with several events, in bytes. The consecutive ones take `SEARCH_RESPONSE_BYTES`.
pub(crate) const HISTORY_PAGE_BYTES_MAX: usize = 160 * 1024;
/// Maximum reactions to one message on a page of history, so that the message fits in a frame. The latest are listed.
pub(crate) const HISTORY_REACTIONS_MAX: usize = 512;
/// Maximum changes of one alert's state on a page of history, apart from the first. The latest are listed.
pub(crate) const HISTORY_STATE_CHANGES_MAX: usize = 16;
/// Maximum numbers of replies per message on a page of history. The thread has all of them.
pub(crate) const HISTORY_REPLIES_MAX: usize = 256;
/// Index rows that a read loads for several messages at once, at 64 bytes each. Beyond this, it takes fewer messages.
pub(crate) const LINKS_PER_READ_MAX: usize = 262_144;
/// Maximum rows that the log reader holds for segments whose amendment index is not written yet, at about 25 bytes
/// each. Beyond this, reads are rejected as busy until the files exist.
pub(crate) const UNFILED_LINKS_MAX: usize = 2 * 1024 * 1024;
/// How many such rows are collected, at about 80 bytes each, before they are packed. A lookup visits each packed run.
pub(crate) const UNPACKED_LINKS_MAX: usize = 16 * 1024;
/// Events per file when the author index is rebuilt. A file has at most one row of 40 bytes per event.
pub(crate) const AUTHOR_FILE_EVENTS: usize = 100_000;
/// Versions that only share a replacement key, and quotes of them, are hidden without being listed. A deletion lists this
/// many of the latest of each anyway, so that they do not count as unread.
pub(crate) const DELETED_LATEST_MAX: usize = 1024;
/// Maximum messages that one deletion lists, at up to 5 bytes each in its command.
pub(crate) const DELETED_TOGETHER_MAX: usize = 32_768 + 2 * DELETED_LATEST_MAX;
/// Maximum pinned or reminded versions that any other command lists, so that it still fits beside the longest text.
pub(crate) const RECALLED_VERSIONS_MAX: usize = 16;
/// Maximum concurrent log reads for the admission of operations. Connections take turns.
pub(crate) const RECALLS_MAX: usize = 8;
/// Delay before such a read is repeated because an index or an entry is being restored.
pub(crate) const RECALL_RETRY_INTERVAL: Span = Span::from_ms(100);
/// The number of rooms whose expired messages one read counts, so that other reads do not wait for all rooms.
pub(crate) const EXPIRED_ROOMS_PER_READ: usize = 256;
/// The shortest time after which such a read is repeated if it has failed.
pub(crate) const EXPIRED_ROOMS_RETRY_INTERVAL: Span = Span::from_ms(1_000);
/// Attempts before the operation is rejected as busy. Its session's later operations wait meanwhile.
pub(crate) const RECALL_ATTEMPTS: u32 = 15;
/// Deleted messages per snapshot record, at up to 9 bytes each.
pub(crate) const SNAPSHOT_DELETIONS_MAX: usize = 128;
