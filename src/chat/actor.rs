//! Identifies who is behind a command.

use serde::{Deserialize, Serialize};

use crate::types::Origin;

/// Identifies a client key by its hash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyId(pub [u8; 16]);

impl KeyId {
    /// The key id of the sessions that servers use to post for HTTP clients. It cannot collide with real ids, which are
    /// hashes.
    pub const PROXY: KeyId = KeyId(*b"syncnet's agents");

    /// Returns the short form shown to users.
    #[must_use]
    pub fn short(&self) -> String {
        hex::encode(&self.0[..4])
    }
}

/// Who requested an account change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Actor {
    /// A client without a key. It may have presented a password or an invitation.
    Anonymous,
    /// The account that this key authenticates as.
    Key(KeyId),
    /// A client that has the cluster secret.
    Operator,
    /// Like `Anonymous`, but for a registration that counts against this network's account quota. Requires feature
    /// level 6.
    Network(Origin),
    /// Like `Anonymous`, but for a registration whose audit entry names its invitation. Requires feature level 8.
    Invited,
}

impl Actor {
    /// Returns whether the request came without a key.
    pub(crate) fn is_anonymous(self) -> bool {
        matches!(self, Actor::Anonymous | Actor::Network(_) | Actor::Invited)
    }
}

/// A hash of a session's secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SecretHash(pub [u8; 16]);
