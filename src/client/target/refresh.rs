//! Keeps the addresses of a remembered cluster up to date as its servers are replaced.
//!
//! An address in the entry selects its key and its TLS settings. So a list is accepted only from a server that was reached
//! at one of the entry's addresses, verified as at the login, and shown to belong to the same cluster.

use super::{Target, is_loopback};
use crate::client::remembered::{RememberedCluster, StateDirectory, contains};
use crate::client::settings::host_port;
use crate::limits;
use crate::model::ClusterInfo;
use crate::tls::trust::TlsMode;
use crate::types::ClusterId;

/// The entry of the cluster that a command talks to.
pub(crate) struct RememberedEntry {
    state: StateDirectory,
    cluster: RememberedCluster,
}

impl Target {
    /// Returns the remembered cluster, if this client uses the credential and the TLS settings of its login.
    pub(crate) fn remembered_entry(&self) -> Option<RememberedEntry> {
        let (state, cluster) = (self.state.clone()?, self.cluster.clone()?);
        let has_same_tls = state.remembered_tls(&self.settings.tls, false).is_ok_and(|tls| tls == cluster.tls);
        (has_same_tls && self.has_credential_of(&cluster)).then_some(RememberedEntry { state, cluster })
    }
}

impl RememberedEntry {
    /// Returns the id of the login's cluster if the server at one of its addresses reports another id and other servers.
    pub fn contradicted_id(&self, address: &str, info: &ClusterInfo) -> Option<ClusterId> {
        let id = ClusterId(u64::from_str_radix(self.cluster.id.as_ref()?, 16).ok()?);
        let mut followed = RememberedCluster { id: None, ..self.cluster.clone() };
        let known = &self.cluster.advertised;
        let is_same = |listed: &[String]| listed.len() == known.len() && listed.iter().all(|it| contains(known, it));
        (id != info.id && apply(&mut followed, &[], address, info) && !is_same(&followed.advertised)).then_some(id)
    }

    /// Stores what the server at `address` has reported. The file is written only if that changes the entry.
    pub fn refresh(&mut self, address: &str, info: &ClusterInfo) {
        let mut expected = self.cluster.clone();
        if !apply(&mut expected, &[], address, info) || expected == self.cluster {
            return;
        }
        let own = &mut self.cluster;
        // The command itself is not affected by a failure, and the next one tries again.
        let _ = self.state.update(|clusters| {
            let is_own =
                |it: &RememberedCluster| it.key_file == own.key_file && it.tls == own.tls && it.has_address(address);
            let Some(at) = clusters.iter().position(is_own) else { return };
            let mut cluster = clusters.remove(at);
            apply(&mut cluster, clusters, address, info);
            own.clone_from(&cluster);
            clusters.insert(at, cluster);
        });
    }
}

/// Replaces a cluster's addresses. Returns false if the report may be about another cluster.
fn apply(cluster: &mut RememberedCluster, others: &[RememberedCluster], address: &str, info: &ClusterInfo) -> bool {
    let id = Some(format!("{:016x}", info.id.0));
    // A restored cluster has a new id, but only the same operator has the pinned key.
    let is_same = cluster.id.is_none() || cluster.id == id || matches!(cluster.tls, TlsMode::Key(_));
    if !is_same || !cluster.has_address(address) {
        return false;
    }
    let is_acceptable = |listed: &String| {
        let is_taken = !cluster.has_address(listed) && others.iter().any(|it| it.id != id && it.has_address(listed));
        // The loopback addresses of another machine mean something else here.
        host_port(listed).is_ok() && (is_loopback(address) || !is_loopback(listed)) && !is_taken
    };
    let listed = info.servers.iter().map(|server| server.address.clone());
    let advertised: Vec<String> = listed.filter(is_acceptable).take(limits::CLIENT_SERVERS_MAX).collect();
    // The address of a removed server may be given to another cluster. Mapped ports, which no server has advertised, stay.
    cluster.servers.retain(|server| contains(&advertised, server) || !contains(&cluster.advertised, server));
    if cluster.servers.is_empty() {
        cluster.servers.push(advertised.first().map_or(address, String::as_str).to_string());
    }
    (cluster.advertised, cluster.id) = (advertised, id);
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{MemberRole, ServerInfo};
    use crate::types::ServerId;

    fn strings(list: &[&str]) -> Vec<String> {
        list.iter().map(ToString::to_string).collect()
    }

    fn remembered(servers: &[&str], advertised: &[&str], id: u64) -> RememberedCluster {
        RememberedCluster {
            servers: strings(servers),
            advertised: strings(advertised),
            id: Some(format!("{id:016x}")),
            tls: TlsMode::System,
            key_file: "key".into(),
            custom_key_file: false,
            tokens: Vec::new(),
        }
    }

    fn report(id: u64, addresses: &[&str]) -> ClusterInfo {
        let (server, role) = (ServerId::new("s").unwrap(), MemberRole::Voter);
        let describe = |address| ServerInfo { id: server, address, http_address: None, role };
        let servers = strings(addresses).into_iter().map(describe).collect();
        ClusterInfo { id: ClusterId(id), servers, ..ClusterInfo::default() }
    }

    #[test]
    fn forgets_removed_servers_and_keeps_mapped_ports() {
        let mut cluster = remembered(&["a:1", "gateway:1"], &["a:1", "b:1"], 1);
        assert!(apply(&mut cluster, &[], "b:1", &report(1, &["b:1", "c:1"])));
        assert_eq!(cluster, remembered(&["gateway:1"], &["b:1", "c:1"], 1));
        let mut cluster = remembered(&["a:1"], &["a:1"], 1);
        assert!(apply(&mut cluster, &[], "a:1", &report(1, &["d:1"])));
        assert_eq!(cluster, remembered(&["d:1"], &["d:1"], 1));
    }

    #[test]
    fn takes_no_address_from_or_of_another_cluster() {
        let before = remembered(&["a:1"], &["a:1"], 1);
        let mut cluster = before.clone();
        assert!(!apply(&mut cluster, &[], "a:1", &report(2, &["x:1"])), "another cluster has the address now");
        assert!(!apply(&mut cluster, &[], "x:1", &report(1, &["x:1"])), "the user named an unrelated server too");
        let other = remembered(&["x:1"], &[], 2);
        assert!(apply(&mut cluster, &[other], "a:1", &report(1, &["a:1", "X:1", "127.0.0.1:1", "no port"])));
        assert_eq!(cluster, before);
    }

    #[test]
    fn follows_a_restored_cluster_that_has_the_pinned_key() {
        let tls = TlsMode::parse(&format!("sha256:{}", "ab".repeat(32))).unwrap();
        let mut cluster = RememberedCluster { tls: tls.clone(), ..remembered(&["a:1"], &["a:1"], 1) };
        assert!(apply(&mut cluster, &[], "a:1", &report(2, &["a:1", "b:1"])));
        assert_eq!(cluster, RememberedCluster { tls, ..remembered(&["a:1"], &["a:1", "b:1"], 2) });
    }
}
