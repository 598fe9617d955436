//! Limits of room homes and their transactions.

use crate::types::Span;

/// How many committed entries a server may lack when it gets a lease. Its rooms pause until it has applied the grant.
pub(crate) const HOME_LAG_MAX: u64 = 256;
/// The maximum number of open transactions. Further ones wait. Each pauses one room, and makes every server scan its
/// busy connections once.
pub(crate) const TRANSACTIONS_MAX: usize = 64;
/// How long a transaction may stay open, and thus pause its room. A healthy cluster needs three commits.
pub(crate) const TRANSACTION_TIMEOUT: Span = Span::from_ms(2_000);
/// How long a participant waits for its messages to be committed before it refuses. Its vote must arrive before
/// [`TRANSACTION_TIMEOUT`].
pub(crate) const TRANSACTION_DRAIN_TIMEOUT: Span = Span::from_ms(1_000);
/// How often a step of a transaction is proposed again until it is applied, in case it was lost on the way to the leader.
pub(crate) const TRANSACTION_RETRY_INTERVAL: Span = Span::from_ms(250);
/// The maximum number of rooms per page of `syncnetctl room list`. With the longest names, a page fills half a frame.
pub(crate) const ROOM_HOMES_PER_PAGE: usize =
    super::CLIENT_FRAME_BYTES_MAX / 2 / (super::DIRECT_NAME_BYTES_MAX + 2 * super::SERVER_ID_BYTES_MAX + 32);
