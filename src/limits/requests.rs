//! Limits on what one request, or one user's requests, may cost a server.

/// Values in a JSON body: one for every 8 bytes of the largest body, where real senders need 12 to 40. Each takes 12
/// bytes, and 16 more as a member of an object.
pub(crate) const JSON_VALUES_MAX: usize = super::HTTP_BODY_BYTES_MAX / 8;
/// Members of one JSON object, which are sorted by name. The largest objects of real webhooks have about 100.
pub(crate) const JSON_MEMBERS_MAX: usize = 4096;
/// Attachments of a Slack message that are read, at eight lookups each. At most 100 of their texts are shown.
pub(crate) const SLACK_ATTACHMENTS_MAX: usize = 4096;
/// Values in a WebSocket request, which serde buffers at up to 256 bytes each. The largest valid request has 41.
pub(crate) const WEBSOCKET_VALUES_MAX: usize = 1024;
/// Frames of one WebSocket message. All are read again whenever more bytes arrive, and empty ones reach no size limit.
pub(crate) const WEBSOCKET_FRAGMENTS_MAX: usize = 4096;
/// Bytes of an HTTP or WebSocket request that count as one query in the budget of a loop iteration, so that an iteration
/// parses at most one large body.
pub(crate) const BYTES_PER_QUERY: usize = 8 * 1024;
/// Rooms of the cluster for which a room list counts as one more query: an iteration scans a full table twice at most.
pub(crate) const ROOMS_PER_QUERY: usize = 2 * super::ROOMS_MAX / super::CLIENT_QUESTIONS_PER_TURN;
/// Table entries whose scan costs about as much as applying one message.
pub(crate) const SCANNED_PER_MESSAGE: usize = 16;
/// Messages that cost about as much as updating the name index for one member of a renamed or deleted room.
pub(crate) const MESSAGES_PER_MEMBER: usize = 2;
