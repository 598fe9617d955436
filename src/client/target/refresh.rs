//! Keeps the addresses and the pin of a remembered cluster up to date as its servers and their key are replaced.
//!
//! An address in the entry selects its key and its TLS settings. So a list is accepted only from a server that was reached
//! at one of the entry's addresses, verified as at the login, and shown to belong to the same cluster.

use super::{Target, is_loopback};
use crate::client::probe;
use crate::client::remembered::{RememberedCluster, StateDirectory, contains};
use crate::client::settings::host_port;
use crate::limits;
use crate::model::{ClusterInfo, KeyPins};
use crate::tls::pin::Pin;
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::types::ClusterId;

/// The entry of the cluster that a command talks to.
#[derive(Debug)]
pub(crate) struct RememberedEntry {
    state: StateDirectory,
    cluster: RememberedCluster,
}

impl Target {
    /// Returns the remembered cluster, if this client verifies the servers as its login did.
    pub(crate) fn remembered_entry(&self) -> Option<RememberedEntry> {
        let cluster = self.owner.as_ref().or(self.cluster.as_ref())?.clone();
        let is_verified = self.has_tls_of(&cluster) || self.required_identity.is_some();
        Some(RememberedEntry { state: self.state.clone().filter(|_| is_verified)?, cluster })
    }
}

impl RememberedEntry {
    /// Returns the id of the login's cluster if the server at one of its addresses reports another id and other servers.
    pub fn contradicted_id(&self, address: &str, info: &ClusterInfo) -> Option<ClusterId> {
        let id = self.cluster.cluster_id()?;
        let mut followed = RememberedCluster { id: None, ..self.cluster.clone() };
        let known = &self.cluster.advertised;
        let is_same = |listed: &[String]| listed.len() == known.len() && listed.iter().all(|it| contains(known, it));
        (id != info.id && apply(&mut followed, &[], address, info) && !is_same(&followed.advertised)).then_some(id)
    }

    /// Follows a rotation of the pinned key, in every entry that has pinned it.
    pub fn follow_pins(&mut self, pins: KeyPins) {
        let old = self.cluster.clone();
        let own = &mut self.cluster;
        own.learn_next_pin(pins);
        // The servers switch one after another, so the old key stays pinned while one of them has it.
        if own.rotation().is_some_and(|(_, next)| next.0 == pins.current)
            && TlsConnector::new(&own.tls).is_ok_and(|trust| probe::cluster_ids(&own.addresses(), &trust).is_empty())
        {
            (own.tls, own.next_pin) = (TlsMode::Key(Pin(pins.current)), None);
        }
        if *own != old {
            let _ = self.state.update(|clusters| {
                for cluster in clusters.iter_mut().filter(|it| it.tls == old.tls) {
                    (cluster.tls, cluster.next_pin) = (own.tls.clone(), own.next_pin.clone());
                }
            });
        }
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
    let is_successor = cluster.cluster_id().is_some_and(|known| info.former_ids.contains(&known));
    let is_same = cluster.id.is_none() || cluster.id == id || is_successor || matches!(cluster.tls, TlsMode::Key(_));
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
    let has_changed = cluster.id.is_some() && cluster.id != id;
    let mut former = if has_changed { cluster.addresses() } else { std::mem::take(&mut cluster.former) };
    // The address of a removed server may be given to another cluster. Mapped ports, which no server has advertised, stay.
    cluster.servers.retain(|server| contains(&advertised, server) || !contains(&cluster.advertised, server));
    if cluster.servers.is_empty() {
        cluster.servers.push(advertised.first().map_or(address, String::as_str).to_string());
    }
    // Once the list has enough servers, one of them outlasts any failure, and tells of the others.
    let is_needed = advertised.len() < limits::TOLERANT_VOTERS_MIN;
    former.retain(|it| is_needed && !contains(&advertised, it) && !contains(&cluster.servers, it));
    former.truncate(limits::CLIENT_SERVERS_MAX);
    (cluster.advertised, cluster.former, cluster.id) = (advertised, former, id);
    // A CA vouches for other clusters too, and an id can be copied. But another cluster would not list this one's servers.
    let is_proven = matches!(cluster.tls, TlsMode::Key(_) | TlsMode::Off)
        || cluster.servers.iter().all(|it| contains(&cluster.advertised, it));
    let is_free = !others.iter().any(|other| other.tls != cluster.tls && other.has_verified(address));
    let is_verified =
        |it: &String| cluster.has_verified(it) || (is_proven && is_free && it.eq_ignore_ascii_case(address));
    cluster.verified = cluster.addresses().into_iter().filter(is_verified).collect();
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
            ..RememberedCluster::default()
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
        assert_eq!(cluster, RememberedCluster { verified: strings(&["a:1"]), ..before });
    }

    #[test]
    fn keeps_the_addresses_from_before_a_takeover_until_the_cluster_tolerates_a_failure() {
        let all = ["a:1", "b:1", "c:1"];
        let mut cluster = RememberedCluster { verified: strings(&all), ..remembered(&all, &all, 1) };
        let successor =
            |addresses| ClusterInfo { former_ids: vec![ClusterId(7), ClusterId(1)], ..report(2, addresses) };
        for (listed, expected) in [(&["c:1"][..], ["c:1", "a:1", "b:1"]), (&["b:1", "c:1"], ["c:1", "b:1", "a:1"])] {
            assert!(apply(&mut cluster, &[], "c:1", &successor(listed)));
            assert_eq!((cluster.addresses(), cluster.cluster_id()), (strings(&expected), Some(ClusterId(2))));
            assert!(all.iter().all(|address| cluster.has_verified(address)));
        }
        assert!(apply(&mut cluster, &[], "c:1", &successor(&["b:1", "c:1", "d:1"])));
        assert_eq!(cluster.addresses(), ["c:1", "b:1", "d:1"]);
    }

    #[test]
    fn follows_a_restored_cluster_that_has_the_pinned_key() {
        let tls = TlsMode::parse(&format!("sha256:{}", "ab".repeat(32))).unwrap();
        let mut cluster = RememberedCluster { tls: tls.clone(), ..remembered(&["a:1"], &["a:1"], 1) };
        assert!(apply(&mut cluster, &[], "a:1", &report(2, &["a:1", "b:1"])));
        assert_eq!(
            cluster,
            RememberedCluster { tls, verified: strings(&["a:1"]), ..remembered(&["a:1"], &["a:1", "b:1"], 2) }
        );
    }
}
