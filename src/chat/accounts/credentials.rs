//! The credentials that commands carry. The order of fields is part of the log format.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::chat::actor::KeyId;
use crate::model::TokenScope;

/// A key to be added to an account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NewKey {
    pub id: KeyId,
    pub label: Arc<str>,
    pub reach: TokenScope,
    /// Expiry as Unix time in milliseconds, or 0 if the key never expires.
    pub expires_ms: u64,
}

/// An Argon2id password hash in PHC string format, which includes the salt and cost parameters.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PasswordHash(pub Arc<str>);

impl std::fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(hash)")
    }
}
