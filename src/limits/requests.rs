//! Limits on the work that one request, or one user's requests, can cause.

/// Maximum values in a JSON body: one per 8 bytes of the largest body, whereas real payloads use 12 to 40 bytes per
/// value. Each value takes 12 bytes, plus 16 if it is an object member.
pub(crate) const JSON_VALUES_MAX: usize = super::HTTP_BODY_BYTES_MAX / 8;
/// Maximum members of a JSON object, which are sorted by name. The largest objects in real webhooks have about 100.
pub(crate) const JSON_MEMBERS_MAX: usize = 4096;
/// Maximum attachments read from a Slack message, at eight lookups each. At most 100 of their texts are shown.
pub(crate) const SLACK_ATTACHMENTS_MAX: usize = 4096;
/// Maximum values in a WebSocket request, which serde buffers at up to 256 bytes each. The largest valid request has
/// 41.
pub(crate) const WEBSOCKET_VALUES_MAX: usize = 1024;
/// Maximum frames per WebSocket message. All are parsed again whenever more bytes arrive, and empty frames would never
/// hit a size limit.
pub(crate) const WEBSOCKET_FRAGMENTS_MAX: usize = 4096;
/// Bytes of an HTTP or WebSocket request that count as one query in the budget of a loop iteration, so that an
/// iteration parses at most one large body.
pub(crate) const BYTES_PER_QUERY: usize = 8 * 1024;
/// A room listing counts as one extra query per this many rooms in the cluster, so an iteration scans a full table at
/// most twice.
pub(crate) const ROOMS_PER_QUERY: usize = 2 * super::ROOMS_MAX / super::CLIENT_QUERIES_PER_ITERATION;
/// Table entries whose scan costs about as much as applying one message.
pub(crate) const SCANNED_PER_MESSAGE: usize = 16;
/// Messages that cost about as much as updating the name index for one member of a renamed or deleted room.
pub(crate) const MESSAGES_PER_MEMBER: usize = 2;
