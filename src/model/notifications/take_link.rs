//! Take links: URLs in pages, with which a user takes or snoozes an alert without a login.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The path of a link, without its token.
pub(crate) const TAKE_PATH: &str = "api/v1/take/";

/// The cluster's key for signing take links. It is part of the log and checkpoint formats.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TakeLinkKey(pub [u8; 32]);

impl fmt::Debug for TakeLinkKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(key)")
    }
}

/// Says that the account of a link has its alert. The field names are those of the HTTP API, and their order is part of the
/// native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TakeOutcome {
    pub assignee: String,
    /// False if the account had the alert already.
    pub changed: bool,
    pub snoozed: bool,
    /// For how many more milliseconds the alert is quiet. `None` if the take has no time limit.
    pub quiet_ms: Option<u64>,
}
