//! What servers know about a takeover, in which one survivor of a cluster has gone on as a new cluster, its successor. The order
//! of variants and fields is part of the client protocol, and their names are part of the data directory's format.

use serde::{Deserialize, Serialize};

use super::Problem;
use crate::types::{ClusterId, DirectoryId, LogIndex, ServerId, Term};

/// The last entry that the survivor had of the former cluster's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Fork {
    pub term: Term,
    pub index: LogIndex,
    /// The log age at that entry.
    pub age_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Takeover {
    pub cluster: ClusterId,
    pub former_cluster: ClusterId,
    /// The data directory with which the survivor was a member of the former cluster.
    pub former_directory: DirectoryId,
    pub fork: Fork,
    /// The other servers of the former cluster, with their client addresses.
    pub former_members: Vec<(ServerId, String)>,
}

/// Whether a member of the former cluster agrees that it retires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Consent {
    Given,
    /// It has messages, files or changes of access from well after the fork, or cannot rule that out.
    Diverged,
    /// The operator has undone a retirement in favor of this successor.
    Refused,
}

/// Says which cluster a server belongs to, and what it knows of takeovers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Standing {
    pub(crate) server: ServerId,
    /// 0 if the server is empty.
    pub(crate) cluster: ClusterId,
    pub(crate) has_quorum: bool,
    /// The end of its log.
    pub(crate) last: (Term, LogIndex),
    /// The takeover with which this server has created its cluster.
    pub(crate) takeover: Option<Takeover>,
    /// The successor of its cluster that it has reached, and its response.
    pub(crate) consent: Option<(ClusterId, Consent)>,
}

impl Standing {
    /// Returns the takeover if this server has succeeded that cluster.
    pub(crate) fn takeover_from(&self, former: ClusterId) -> Option<&Takeover> {
        self.takeover.as_ref().filter(|it| it.cluster == self.cluster && it.former_cluster == former)
    }

    pub(crate) fn is_of_other_cluster(&self, own: ClusterId) -> bool {
        self.cluster != own && self.cluster != ClusterId(0)
    }
}

/// What a server has found out about takeovers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SuccessionStatus {
    pub takeover: Option<Takeover>,
    pub consent: Option<(ClusterId, Consent)>,
    pub problems: Vec<Problem>,
}

/// The response to a request for a server's standing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum StandingReply {
    Known(Box<Standing>),
    /// The server runs a release that knows no takeovers.
    OlderRelease,
    /// Something responds that lacks the cluster's name or secret.
    Unauthenticated,
    Unreachable,
}

impl StandingReply {
    pub fn known(&self) -> Option<&Standing> {
        if let StandingReply::Known(standing) = self { Some(standing) } else { None }
    }
}
