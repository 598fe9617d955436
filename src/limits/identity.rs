//! Limits of single sign-on and pairing.

use crate::types::tick::Span;

pub(crate) const PAIRING_LIFETIME: Span = Span::from_ms(300_000);
/// The letters and digits of a pairing code, which the client chooses. In base 32, they have more than 128 bits.
pub(crate) const PAIRING_CODE_LENGTH_MIN: usize = 26;
/// For how long `syncnet password` delays its prompt to learn whether the account is linked, and so has none.
pub(crate) const LINK_LOOKUP_TIMEOUT: Span = Span::from_ms(6_000);
/// The text of a QR code. The event loop encodes it.
pub(crate) const QR_TEXT_BYTES_MAX: usize = 384;
/// An issuer or a subject. OpenID Connect sets this limit for subjects.
pub(crate) const EXTERNAL_ID_BYTES_MAX: usize = 255;
/// An authorization code. Those of Entra ID can exceed 2 KB.
pub(crate) const AUTHORIZATION_CODE_BYTES_MAX: usize = 8192;
/// The linked accounts of one response, each of less than 768 bytes.
pub(crate) const LINKS_PER_PAGE: usize = 256;
/// The file of `syncnetctl user sync`, which is read into memory. It is enough for half a million users.
pub(crate) const SYNC_FILE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Without `--force`, a sync suspends at most this part of the linked accounts, or else this many.
pub(crate) const SYNC_SUSPENSION_DIVISOR: usize = 10;
pub(crate) const SYNC_SUSPENSIONS_ALLOWED: usize = 2;
/// The time in which a user must confirm a link after logging in at the provider.
pub(crate) const LINK_OFFER_LIFETIME: Span = Span::from_ms(600_000);
/// The accounts that can keep a password. One response lists them all.
pub(crate) const EMERGENCY_ACCOUNTS_MAX: usize = 16;
/// The accounts that one message names. It counts the others.
pub(crate) const NAMED_ACCOUNTS_MAX: usize = 20;
/// The sign-ons in a row that must fail at UserInfo before that is a problem. One failure may concern only one user.
pub(crate) const USER_INFO_FAILURES_MAX: u32 = 3;
/// The value of a key of `[oidc]` that servers send each other. A longer one ends in its hash.
pub(crate) const SIGN_ON_RULE_BYTES_MAX: usize = 120;

/// The threads that call the provider. They send no pages, so a provider that hangs delays none.
pub(crate) const PROVIDER_THREADS: usize = 2;
/// The logins that wait for those threads or run on them. One network cannot take all.
pub(crate) const PROVIDER_JOBS_MAX: usize = 128;
/// The time for one call, and the longest that a login waits for a thread.
pub(crate) const PROVIDER_TIMEOUT: Span = Span::from_ms(10_000);
/// After this long, a test of the configuration starts no further call.
pub(crate) const PROVIDER_TEST_TIME: Span = Span::from_ms(45_000);
pub(crate) const PROVIDER_RESPONSE_BYTES_MAX: u64 = 256 * 1024;
/// The text of the provider that an error message quotes.
pub(crate) const PROVIDER_QUOTE_BYTES_MAX: usize = 300;
/// For how long the provider's endpoints and keys are cached, and so for how long a withdrawn key is accepted.
pub(crate) const PROVIDER_CACHE_LIFETIME: Span = Span::from_ms(600_000);
/// The shortest time between two fetches of the endpoints or the keys. Each login starts with one, so that a browser is not
/// sent to a provider that is down.
pub(crate) const PROVIDER_REFRESH_INTERVAL: Span = Span::from_ms(2_000);
/// The shortest time between two log lines about failed sign-ons.
pub(crate) const PROVIDER_LOG_INTERVAL: Span = Span::from_ms(1_000);
/// By how much the clocks of the provider and the cluster may differ.
pub(crate) const PROVIDER_CLOCK_SKEW: Span = Span::from_ms(120_000);

const _: () = assert!(LINKS_PER_PAGE * 768 < super::CLIENT_FRAME_BYTES_MAX);
const _: () = assert!(super::SNAPSHOT_RECORDS_MAX * (2 * EXTERNAL_ID_BYTES_MAX + 64) < super::SNAPSHOT_ROW_BYTES_MAX);
