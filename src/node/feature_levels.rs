//! Feature levels, which track the features that all servers support. A binary's feature level equals its highest peer
//! protocol version, so peers learn it from the link handshake. The leader raises the cluster's level once it has seen
//! that every server supports a higher level.

use crate::protocol::wire::peer::VERSIONS;
use crate::types::FeatureLevel;

/// The highest level that this binary supports.
pub(super) const SUPPORTED_LEVEL: FeatureLevel = FeatureLevel(VERSIONS.1);
/// The level that introduced accounts.
pub(super) const ACCOUNTS_LEVEL: FeatureLevel = FeatureLevel(5);
