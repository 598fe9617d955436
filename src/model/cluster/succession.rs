//! What servers know about a takeover, in which one survivor of a cluster has gone on as a new cluster, its successor. The order
//! of variants and fields is part of the client protocol, and their names are part of the data directory's format.

use serde::{Deserialize, Serialize};

use crate::model::Problem;
use crate::types::{ClusterId, DirectoryId, LogIndex, ServerId, Term};

/// The code of the note that a cluster tolerates no failure since its takeover.
pub(crate) const RUNNING_ALONE: &str = "running_alone";
/// The code of the note that it tolerates one again, but still awaits former members.
pub(crate) const AWAITS_MEMBERS: &str = "awaits_members";
/// What to do about two clusters with the same clients.
pub(crate) const CHOOSE_A_CLUSTER: &str = "choose the cluster that goes on, and run `syncnetctl retire` and then \
    `syncnetctl rejoin` on each server of the other; `syncnetctl rejoin --dry-run` counts what a server would set aside; \
    see docs/operate/recovery.md";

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
    /// The other servers of the former cluster, with their client addresses, until they rejoin or are dismissed.
    pub former_members: Vec<(ServerId, String)>,
}

/// What every member remembers of the takeover that has created its cluster. The members copy it from each other.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TakeoverRecord {
    pub(crate) takeover: Takeover,
    pub(crate) details: TakeoverDetails,
}

/// What release 0.4.0 does not record of a takeover.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct TakeoverDetails {
    /// The ids that the former cluster had before its own takeovers, latest first.
    pub earlier_clusters: Vec<ClusterId>,
    /// The id in the key of the operator's page about health problems, if it is not the cluster's own.
    pub health_key_cluster: Option<ClusterId>,
    /// All servers that the cluster has awaited, so that a removal can be repeated. Empty if release 0.4.0 has taken over.
    pub former_ids: Vec<ServerId>,
    /// The client address at which the survivor has taken over.
    pub survivor_address: Option<String>,
}

impl TakeoverRecord {
    /// Returns the former members that have neither rejoined nor been dismissed.
    pub(crate) fn awaited(&self) -> impl Iterator<Item = ServerId> {
        self.takeover.former_members.iter().map(|(id, _)| *id)
    }

    pub(crate) fn awaits(&self, server: ServerId) -> bool {
        self.awaited().any(|id| id == server)
    }

    /// Returns the ids that the cluster has had, latest first.
    pub(crate) fn former_clusters(&self) -> Vec<ClusterId> {
        [self.takeover.former_cluster].into_iter().chain(self.details.earlier_clusters.iter().copied()).collect()
    }
}

/// A server that has found a server of another cluster, and tells it so. The other server may not know its address.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Introduction {
    pub standing: Standing,
    /// Its client address.
    pub address: String,
    /// The address at which the takeover ran, if no member has that address any more.
    pub vacated_address: Option<String>,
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
    /// The takeover that has created its cluster. In release 0.4.0, only the survivor knows it.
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
    /// The awaited servers that the data directory lists.
    pub stored: Vec<ServerId>,
    pub consent: Option<(ClusterId, Consent)>,
    /// The members that run in another cluster, and for which this server is not about to retire.
    pub judged: Vec<ServerId>,
    pub problems: Vec<Problem>,
}

/// The response to a request for a server's standing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum StandingReply {
    Known(Box<Standing>),
    /// The server runs a release that knows no takeovers.
    OlderRelease,
    /// Something responds that lacks the cluster's name or secret, or that does not let this machine prove it.
    Unauthenticated,
    Unreachable,
}

impl StandingReply {
    pub fn known(&self) -> Option<&Standing> {
        if let StandingReply::Known(standing) = self { Some(standing) } else { None }
    }
}
