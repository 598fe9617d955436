//! Text that must not appear in logs.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A password, an invitation code or another secret. Its `Debug` output is redacted.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SecretString(pub String);

impl fmt::Debug for SecretString {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(hidden)")
    }
}
