//! Limits on the work that one request, or one user's requests, can cause.

use crate::types::tick::Span;

/// Maximum values in a JSON body. This allows one value per 8 bytes of the largest body; real payloads use 12 to 40
/// bytes per value. Each parsed value takes 12 bytes of memory, plus 16 if it is an object member.
pub(crate) const JSON_VALUES_MAX: usize = super::HTTP_BODY_BYTES_MAX / 8;
/// Maximum members of a JSON object. The parser sorts them by name. The largest objects in real webhooks have about 100
/// members.
pub(crate) const JSON_MEMBERS_MAX: usize = 4096;
/// Maximum attachments read from a Slack message, at eight lookups each. At most 100 of their texts are shown.
pub(crate) const SLACK_ATTACHMENTS_MAX: usize = 4096;
/// Maximum texts and list elements read from a Slack message, at about five allocations each. Slack allows 50 blocks.
pub(crate) const SLACK_PARTS_MAX: usize = 2 * SLACK_ATTACHMENTS_MAX;
/// Maximum action buttons read from a published message, each of which adds a line to its text. ntfy allows three.
pub(crate) const PUBLISH_ACTIONS_MAX: usize = 16;
/// Maximum size of a message's buttons, icon and external attachment together, in bytes of JSON. That is twice what ntfy
/// accepts for a whole JSON message. Every part of a split message repeats them, so they must leave most of a line free.
pub(crate) const PRESENTATION_BYTES_MAX: usize = 16 * 1024;
const _: () = assert!(PRESENTATION_BYTES_MAX < STREAM_LINE_BYTES_MAX / 3);
/// Maximum size of a message together with its presentation, which leaves space for a file or a report in the log entry.
pub(crate) const PRESENTED_MESSAGE_BYTES_MAX: usize = super::MESSAGE_BYTES_CEILING - 4096;
/// Maximum size of a message that carries its room's name, which leaves space for that name in the log entry. A larger one
/// needs a quorum read instead.
pub(crate) const NAMED_MESSAGE_BYTES_MAX: usize = PRESENTED_MESSAGE_BYTES_MAX - 1024;
/// Maximum size of a published text before it is decoded and its control sequences are removed, in bytes. This allows
/// the largest message in UTF-16. Anything longer is rejected, or treated as a file, without being scanned.
pub(crate) const PUBLISH_TEXT_BYTES_MAX: usize = 2 * super::MESSAGE_BYTES_CEILING;
/// The text of an uploaded file is left out unless the message stays this far below the size limit, so that the message
/// itself is not rejected. The margin is for separators and a repeated title.
pub(crate) const PUBLISH_MARGIN_BYTES: usize = 2 * super::NOTICE_LINE_BYTES_MAX;
/// Maximum values in a WebSocket request, which serde buffers at up to 256 bytes each. The largest valid request has
/// 41.
pub(crate) const WEBSOCKET_VALUES_MAX: usize = 1024;
/// Maximum list elements and fields in a native request, each of which can cost an allocation. The largest valid request
/// is a presentation of nothing but empty headers, at three values per six bytes.
pub(crate) const REQUEST_VALUES_MAX: usize = PRESENTATION_BYTES_MAX / 2 + 1024;
/// Maximum size of an HTTP body that names the users on call or a destination. A push subscription takes up to 3 KiB.
pub(crate) const SETTINGS_BODY_BYTES_MAX: usize = 16 * 1024;
/// Maximum frames per WebSocket message. All frames are parsed again whenever more bytes arrive, and a size limit alone
/// would not bound the number of empty frames.
pub(crate) const WEBSOCKET_FRAGMENTS_MAX: usize = 4096;
/// An HTTP or WebSocket request counts as one query per this many bytes in the per-iteration budget. An iteration
/// therefore parses at most one large body.
pub(crate) const BYTES_PER_QUERY: usize = 8 * 1024;
/// A room listing counts as one extra query per this many rooms in the cluster, so an iteration scans a full room table
/// at most twice.
pub(crate) const ROOMS_PER_QUERY: usize = 2 * super::ROOMS_MAX / super::CLIENT_QUERIES_PER_ITERATION;
/// Scanning this many table entries costs about as much as applying one message.
pub(crate) const SCANNED_PER_MESSAGE: usize = 16;
/// When a room is renamed or deleted, updating the name index for one member costs about as much as applying this many
/// messages.
pub(crate) const MESSAGES_PER_MEMBER: usize = 2;
/// Maximum bytes of chunk-size lines in one chunked body. They stay in the input buffer until the body is complete.
pub(crate) const HTTP_CHUNK_FRAMING_BYTES_MAX: usize = 8 * super::HTTP_CHUNKS_MAX;
/// Maximum length of a line in a JSON stream for clients that need long messages split. ntfy's CLI stops reading at a
/// line of 64 KiB.
pub(crate) const STREAM_LINE_BYTES_MAX: usize = 63 * 1024;
/// Bytes of shared room events that are rewritten at a time for one subscriber, rounded up to a whole event. This is
/// what a subscriber that stops reading can hold in its output buffer.
pub(crate) const STREAM_REWRITE_BYTES: usize = 16 * 1024;
/// Maximum characters of an error message in a log line. The message can quote the request.
pub(crate) const LOGGED_ERROR_CHARS_MAX: usize = 240;
/// A list of open alerts that exceeds this many bytes is sent as it is read, so that a request holds little memory.
pub(crate) const ALERT_LIST_BUFFER_BYTES: usize = 64 * 1024;
/// Maximum webhook bodies above `HTTP_BODY_BYTES_MAX` that a server reads at once from authenticated clients. Contrived
/// input can make each reader hold about 20 MB.
pub(crate) const UPLOADS_MAX: usize = 4;
/// The same for bodies whose only credential is a signature, which anyone can claim to have.
pub(crate) const UNVERIFIED_UPLOADS_MAX: usize = 2;
/// A large body that falls behind this rate by more than `UPLOAD_GRACE` gives way to a new one if no slot is free.
/// Alertmanager's retries then succeed within seconds.
pub(crate) const UPLOAD_BYTES_PER_SECOND_MIN: usize = 256 * 1024;
pub(crate) const UPLOAD_GRACE: Span = Span::from_ms(2_000);
/// Maximum time for receiving a large body. It allows the largest one at `UPLOAD_BYTES_PER_SECOND_MIN`.
pub(crate) const UPLOAD_TIMEOUT: Span = Span::from_ms(300_000);
/// How long the rest of a rejected large body is discarded, so that its sender gets to read the rejection.
pub(crate) const UPLOAD_LINGER_TIMEOUT: Span = Span::from_ms(30_000);
/// Maximum rooms that a request for changed rooms can name. They are sorted, and searched once per room in the cluster.
pub(crate) const INCLUDED_ROOMS_MAX: usize = 256;
/// Maximum size of a post that accompanies the opening of its session, in bytes. A declined one is sent a second time, and
/// for a larger one that would cost more than the commit that it could save.
pub(crate) const FIRST_POST_BYTES_MAX: usize = 16 * 1024;
/// How long after such a post a client takes a session without operations as proof that the post was not applied. The client
/// allows for a suspension of the same length.
pub(crate) const FIRST_POST_RETRY_WINDOW: Span = Span::from_ms(3_600_000);
/// The shortest `chat.session_expiry` with which servers accept such posts, so that no session expires within that window.
pub(crate) const FIRST_POST_SESSION_EXPIRY_MIN: Span = FIRST_POST_RETRY_WINDOW.times(3);
/// How long `send` waits for its first line before it goes on without it. It connects in the meantime.
pub(crate) const FIRST_LINE_WAIT: Span = Span::from_ms(100);
