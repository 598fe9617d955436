//! Limits of file transfers over HTTP.

use super::{FILE_WINDOW_BYTES, HTTP_BODY_BYTES_MAX, KEEPALIVE_TICK};
use crate::types::tick::Span;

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
