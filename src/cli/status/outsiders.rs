//! Reports the addresses at which something other than a member of the cluster responds. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use super::exchange::StatusResponse;
use crate::model::{CHOOSE_A_CLUSTER, Problem, Severity};
use crate::types::{ClusterId, ServerId};

/// The cluster that a server says it belongs to.
#[derive(Clone, Debug)]
pub(super) struct Identity {
    pub address: String,
    /// The server's id and the cluster's name. `None` if it did not accept our credentials.
    pub names: Option<(ServerId, String)>,
    /// `None` if the server has no data yet, or is too old to tell.
    pub id: Option<ClusterId>,
}

impl Identity {
    pub fn of(address: &str, response: &StatusResponse) -> Identity {
        let names = Some((response.row.id, response.cluster.clone()));
        Identity { address: address.to_string(), names, id: response.row.health.cluster }
    }

    pub fn contradicts(&self, other: &Identity) -> bool {
        self.id.zip(other.id).is_some_and(|(ours, theirs)| ours != theirs)
            || self.names.as_ref().zip(other.names.as_ref()).is_some_and(|(ours, theirs)| ours.1 != theirs.1)
    }
}

/// Returns a problem if the identities belong to more than one cluster.
pub(super) fn several_clusters(identities: &[Identity]) -> Option<Problem> {
    let involved = || identities.iter().filter(|one| identities.iter().any(|other| one.contradicts(other)));
    let mut clusters: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for Identity { address, names, id } in involved() {
        let cluster = id.map(|id| format!("{:016x}", id.0)).or_else(|| Some(names.as_ref()?.1.clone()));
        let server = names.as_ref().map_or_else(|| address.clone(), |(server, _)| format!("{server} at {address}"));
        clusters.entry(cluster.unwrap_or_default()).or_default().insert(server);
    }
    let describe = |(cluster, servers)| format!("cluster {cluster} ({})", Vec::from_iter(servers).join(", "));
    let clusters: Vec<String> = clusters.into_iter().map(describe).collect();
    let cause = format!("the addresses belong to different clusters: {}", clusters.join(" and "));
    let remedy =
        format!("correct the addresses; if they are right, clients write to each cluster, so {CHOOSE_A_CLUSTER}");
    let servers: BTreeSet<_> = involved().filter_map(|it| Some(it.names.as_ref()?.0)).collect();
    (!clusters.is_empty()).then(|| Problem::new("several_clusters", Severity::Critical, servers, cause, remedy))
}

/// Describes a server that responds although the membership does not list it.
pub(super) fn not_a_member(address: &str, id: ServerId) -> Problem {
    let remedy = format!("start {id} with --join and an empty data directory, or stop it");
    Problem::new("not_a_member", Severity::Warning, [id], format!("{id} at {address} is not a member"), remedy)
}
