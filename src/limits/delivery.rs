//! Limits of outgoing delivery: Web Push, webhooks and ntfy's relay.

use crate::types::tick::Span;

/// Maximum destinations, at up to 3 KiB each. The sender visits each of them once a second.
pub(crate) const DESTINATIONS_MAX: usize = 4096;
/// Maximum destinations of one account: a few browsers and phones, and a paging service.
pub(crate) const DESTINATIONS_PER_ACCOUNT_MAX: usize = 8;
/// Maximum length of a subscription's URL, and of the web UI's, in bytes. Those of Windows are the longest, at about 500.
pub(crate) const PUSH_URL_BYTES_MAX: usize = 2048;
/// Maximum length of a recipient, such as a phone number or a routing key, in bytes.
pub(crate) const RECIPIENT_BYTES_MAX: usize = 256;
/// Maximum length of an endpoint's name and of a browser's label, in bytes.
pub(crate) const DESTINATION_NAME_BYTES_MAX: usize = 64;
/// Maximum endpoints in the configuration. An account's list of destinations names them all.
pub(crate) const ENDPOINTS_MAX: usize = 64;
/// Minimum length of a signing secret, in bytes, as Standard Webhooks specifies.
pub(crate) const SIGNING_SECRET_BYTES_MIN: usize = 24;
/// Maximum length of the cause of a failure, in bytes. It is stored with its destination.
pub(crate) const DELIVERY_ERROR_BYTES_MAX: usize = 200;
/// Maximum length of the VAPID key, which has 138 bytes in PKCS #8.
pub(crate) const VAPID_KEY_BYTES_MAX: usize = 256;
/// Maximum plaintext of a push message, in bytes. RFC 8291 allows 3,993, but push services add overhead of their own.
pub(crate) const PUSH_PAYLOAD_BYTES_MAX: usize = 2048;
/// How long a push service stores a message for a device that is offline.
pub(crate) const PUSH_TTL: Span = Span::from_ms(24 * 3_600_000);
/// How long a VAPID token is valid. RFC 8292 allows 24 hours, and the rest is a margin for a wrong clock.
pub(crate) const VAPID_TOKEN_LIFETIME: Span = Span::from_ms(12 * 3_600_000);

/// How long a VAPID token is reused. Apple asks for at most one per hour.
pub(crate) const VAPID_TOKEN_REUSE: Span = Span::from_ms(2 * 3_600_000);

/// Maximum requests in flight, each on a thread that is spawned on demand. A service takes at most half of the free ones,
/// so while one hangs, another that answers in 100 ms still gets 160 requests per second.
pub(crate) const DELIVERY_WORKERS_MAX: usize = 64;
/// The deadline of a request, which Standard Webhooks recommends to be 15 to 30 seconds. With a handover, it fits into 30.
pub(crate) const DELIVERY_TIMEOUT: Span = Span::from_ms(25_000);
/// How much of that a lookup may take. It outlasts the resolver's failover from two silent name servers.
pub(crate) const DELIVERY_DNS_TIMEOUT: Span = Span::from_ms(12_000);
/// A request that fails after this long causes a handover by itself.
pub(crate) const DELIVERY_SLOW_FAILURE: Span = Span::from_ms(10_000);
/// The longest `Retry-After` that is honored.
pub(crate) const RETRY_AFTER_MAX: Span = Span::from_ms(3_600_000);
/// Maximum bytes of the title, and of an untitled message's text, after a service has rejected the whole.
pub(crate) const BRIEF_TEXT_BYTES: usize = 100;
/// Maximum length of a text message, in characters. Twilio recommends it, because carriers may reject longer ones.
pub(crate) const SMS_LENGTH_MAX: usize = 320;
/// How long a destination gets nothing but tests after its service has rejected every server. Pushover blocks an address that
/// sends many invalid requests within a few minutes, which would stop everyone's pages.
pub(crate) const REJECTION_PAUSE: Span = Span::from_ms(300_000);
/// Maximum `replies` of an endpoint, and maximum `error_fields`. Each may scan a whole reply.
pub(crate) const REPLY_RULES_MAX: usize = 32;
/// Maximum length of a service's reason, in bytes. With the status and a delay, it fits into [`DELIVERY_ERROR_BYTES_MAX`].
pub(crate) const REPLY_REASON_BYTES_MAX: usize = 160;
/// The deadline of a request's connection and TLS handshake.
pub(crate) const DELIVERY_CONNECT_TIMEOUT: Span = Span::from_ms(4_000);
/// Maximum bytes of a response's body that are read, for its endpoint's rules and so that its connection can be reused.
pub(crate) const DELIVERY_RESPONSE_BYTES_MAX: u64 = 4096;
/// The shortest and the longest delay before a retry. The delay is the time for which the attempts have failed.
pub(crate) const DELIVERY_BACKOFF: (Span, Span) = (Span::from_ms(1_000), Span::from_ms(60_000));
/// How long an inbox item is retried before it counts as missed. A page is retried until its alert is answered.
pub(crate) const DELIVERY_EXPIRY: Span = Span::from_ms(3_600_000);
/// What a test costs against [`ACCOUNT_CHANGE_BURST`](super::ACCOUNT_CHANGE_BURST), which then covers all of an account's destinations
/// once. A test goes to a recipient of the user's choice, at the operator's expense.
pub(crate) const DESTINATION_TEST_COST: Span = Span::from_ms(14_000);
/// How long a test waits for the ntfy app's stream.
pub(crate) const APP_TEST_TIMEOUT: Span = Span::from_ms(10_000);
/// If one command calls the ntfy app for more alerts than this without a message of theirs, it gets one summary.
pub(crate) const APP_CALLS_MAX: usize = 5;
/// Maximum buttons on a page in the ntfy app, which shows no more.
pub(crate) const APP_BUTTONS_MAX: usize = 3;
/// For how long after the latest call of its page a take link works, in log age.
pub(crate) const TAKE_LINK_LIFETIME: Span = Span::from_ms(24 * 3_600_000);
/// What a take link that does not work costs its sender's network against [`LOGIN_ATTEMPT_BURST`](super::LOGIN_ATTEMPT_BURST).
/// Each needs a quorum read. A server thus answers 28 at once, and then one every two seconds.
pub(crate) const BAD_TAKE_LINK_COST: Span = Span::from_ms(2_000);
/// How long a test is retried. It covers a handover.
pub(crate) const DELIVERY_TEST_EXPIRY: Span = Span::from_ms(30_000);
/// The number of consecutive failures after which another server sends to a destination, or without responses, to its service.
pub(crate) const HANDOVER_FAILURES: u32 = 2;
/// How long a server sends nothing to a destination that it hands over. That covers the next record of results.
pub(crate) const HANDOVER_PAUSE: Span = Span::from_ms(1_500);
/// How long a server stays the sender after a handover or its last attempt. It exceeds the longest backoff and a request.
/// The leader then sends again, so a sender that has stopped for any reason cannot hold a destination.
pub(crate) const SENDER_LEASE: Span = Span::from_ms(90_000);

/// How long a call may stay unaccepted before its room is told. The rest of two minutes is for telling the administrators.
pub(crate) const PAGE_DEADLINE: Span = Span::from_ms(110_000);
/// That notice also covers the calls with a deadline in this time, so it is the least time between a room's notices.
pub(crate) const MISSED_PAGE_BATCH: Span = Span::from_ms(30_000);
/// How long missed pages in private rooms are a warning. After that, they are a note.
pub(crate) const PRIVATE_MISS_WARNING: Span = Span::from_ms(3_600_000);
/// Maximum calls of a page, at up to 2 KiB each. Few have more than three, because a call replaces those that it covers.
pub(crate) const CALLS_PER_PAGE_MAX: usize = 16;
/// Maximum pages without an open alert. The sender with the most loses its oldest.
pub(crate) const CLOSED_PAGES_MAX: usize = 8192;
/// How long such a page is kept, and how long the end of a page is retried.
pub(crate) const CLOSED_PAGE_LIFETIME: Span = Span::from_ms(24 * 3_600_000);
/// How often a destination looks for warnings and resolutions while a storm holds back its emergencies. Each look reads all its
/// due pages.
pub(crate) const STORM_EXAMINATION_INTERVAL: Span = Span::from_ms(2_000);
/// For how long the incident of a message stays open at a preset's service. No alert would ever resolve it.
pub(crate) const MESSAGE_INCIDENT_LIFETIME: Span = Span::from_ms(3_600_000);
/// With this many open at one destination, the oldest is resolved early. Each takes about 80 bytes.
pub(crate) const MESSAGE_INCIDENTS_MAX: usize = 32;
/// Maximum paged users that an alert lists.
pub(crate) const PAGED_USERS_SHOWN_MAX: usize = 8;
/// Maximum receipts in one command, at up to 550 bytes each.
pub(crate) const RECEIPTS_PER_COMMAND: usize = 64;

/// After this many accepted requests within [`STORM_WINDOW`], a destination gets only summaries. Pages and chat count separately.
/// It is part of the log and checkpoint formats.
pub(crate) const STORM_REQUESTS: usize = 10;
pub(crate) const STORM_WINDOW: Span = Span::from_ms(300_000);
pub(crate) const STORM_SUMMARY_INTERVAL: Span = Span::from_ms(60_000);
/// More due items than this are sent as one summary.
pub(crate) const DELIVERY_BACKLOG_MAX: usize = 5;
/// Maximum items of one summary.
pub(crate) const SUMMARY_ITEMS_MAX: usize = 1024;
/// How long a message waits for the read marker of a user who is connected. Alerts do not wait.
pub(crate) const DELIVERY_READ_DELAY: Span = Span(super::READ_MARKERS_INTERVAL.0 + Span::from_ms(3_000).0);
/// How long a notification waits for the log reader, before it is sent without its text.
pub(crate) const DELIVERY_TEXT_TIMEOUT: Span = Span::from_ms(5_000);
/// Maximum log reads in flight for the texts of due items. With ten passes a second, that is 320 texts.
pub(crate) const DELIVERY_READS_MAX: usize = 32;
/// The time between two passes over all destinations, while entries are applied and while none are.
pub(crate) const DELIVERY_PASS_INTERVAL: (Span, Span) = (Span::from_ms(100), Span::from_ms(1_000));
/// The destinations and inbox items after which an iteration ends its pass. That takes about a millisecond.
pub(crate) const DELIVERY_STEPS_PER_ITERATION: usize = 1024;
/// How often a sender records its results in the log. A failover repeats the deliveries that were not recorded.
pub(crate) const DELIVERY_RECORD_INTERVAL: Span = Span::from_ms(1_000);
/// How often it records the cursors that have only passed items for others. A new sender scans those again.
pub(crate) const DELIVERY_CURSOR_INTERVAL: Span = Span::from_ms(300_000);
/// Maximum destinations in one command, at up to 300 bytes each.
pub(crate) const DELIVERY_RESULTS_PER_COMMAND: usize = 128;

/// How long a server is without a quorum before it notifies the operator's endpoint.
pub(crate) const OUTAGE_NOTICE_DELAY: Span = Span::from_ms(60_000);
/// How often a server that is serving clients sends a heartbeat to the operator's endpoint.
pub(crate) const DELIVERY_HEARTBEAT_INTERVAL: Span = Span::from_ms(60_000);
