//! What a server reports about the members of its cluster. The order of fields is part of the native protocol.

use serde::{Deserialize, Serialize};

use crate::model::{MemberAddress, MemberRole, Membership};
use crate::types::{FeatureLevel, LogIndex, ServerId};

/// The last committed membership that a server knows, and the state of each member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MemberList {
    /// The index of the membership's log entry, which a change names as its base.
    pub index: LogIndex,
    pub membership: Membership,
    /// One per member, in the same order.
    pub states: Vec<MemberState>,
    /// The ids of recently removed members.
    pub removed: Vec<ServerId>,
    pub leader: Option<ServerId>,
    /// The feature level that a joining server must support.
    pub level: FeatureLevel,
}

impl MemberList {
    #[must_use]
    pub fn state(&self, id: ServerId) -> Option<&MemberState> {
        self.states.iter().find(|state| state.id == id)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MemberState {
    pub id: ServerId,
    /// The address in the log or, unless the membership is dynamic, in the configuration.
    pub address: MemberAddress,
    /// The number of committed entries that the member lacks. `None` if the reporting server does not hear from it.
    pub lag: Option<u64>,
}

/// The part of a server's status that says who votes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MembershipStatus {
    /// The index of the server's last committed membership entry, or 0 if `roles` is empty.
    pub index: LogIndex,
    /// Empty while the configured servers are the members, and all vote.
    pub roles: Vec<(ServerId, MemberRole)>,
    /// The term of the server's last log entry.
    pub last_term: u64,
}

impl MembershipStatus {
    /// Returns a key that is greatest for the server that knows the newest membership.
    pub(crate) fn recency(&self) -> (bool, LogIndex) {
        (!self.roles.is_empty(), self.index)
    }

    /// Returns the role of a member, or `None` if it is not listed.
    #[must_use]
    pub fn role(&self, id: ServerId) -> Option<MemberRole> {
        self.roles.iter().find(|(member, _)| *member == id).map(|&(_, role)| role)
    }
}
