//! The node's part in a takeover. A worker makes the decisions, because they need connections to other clusters and the log on
//! disk. The node describes its situation to the worker, and passes the results on to clients.

use super::view::View;
use crate::model::Standing;
use crate::types::{ClusterId, DirectoryId, LogIndex, ServerId};

#[derive(Clone, Debug)]
pub(crate) struct Situation {
    pub cluster: ClusterId,
    pub last: LogIndex,
    /// Without this server.
    pub members: Vec<OtherMember>,
}

#[derive(Clone, Debug)]
pub(crate) struct OtherMember {
    pub id: ServerId,
    /// The client address that the cluster lists.
    pub address: String,
    /// Its data directory, if it is a voter.
    pub votes_with: Option<DirectoryId>,
    pub is_linked: bool,
    /// Whether it has recently proved the secret as a server of another cluster.
    pub has_other_cluster: bool,
}

pub(super) fn standing(view: &View) -> Standing {
    let last = view.cluster.last();
    Standing {
        server: view.me,
        cluster: view.cluster.sender().cluster,
        has_quorum: view.cluster.leader().is_some() && view.quorum.can_commit(),
        last: (last.term, last.index),
        takeover: view.succession.takeover.clone(),
        consent: view.succession.consent,
    }
}

/// `outsiders` have recently shown that they belong to another cluster.
pub(super) fn situation(view: &View, outsiders: &[ServerId]) -> Situation {
    let cluster = &view.cluster;
    let voters = || cluster.membership().into_iter().flat_map(|(_, membership)| membership.voters());
    let members = view.config.servers.iter().filter(|server| server.id != view.me).map(|server| OtherMember {
        id: server.id,
        address: server.address(server.client_port),
        votes_with: voters().find(|voter| voter.id == server.id).map(|voter| voter.directory),
        is_linked: cluster.link_directory(server.id).is_some(),
        has_other_cluster: outsiders.contains(&server.id),
    });
    Situation { cluster: cluster.sender().cluster, last: cluster.last().index, members: members.collect() }
}
