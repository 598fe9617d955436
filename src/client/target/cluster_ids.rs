//! Remembers which cluster is expected at each address, so that a command notices a change since the previous one. Unlike
//! a remembered login, this selects no credential, so it also serves guests and tokens.

use super::{Target, is_loopback};
use crate::client::remembered::{StateDirectory, contains};
use crate::client::settings::host_port;
use crate::limits;
use crate::model::ClusterInfo;
use crate::types::ClusterId;

/// Each line has an address and a cluster id, most recently changed first.
const FILE: &str = "cluster-ids";

pub(crate) struct ClusterIds {
    state: StateDirectory,
    /// The addresses that the command treats as one cluster.
    servers: Vec<String>,
}

impl ClusterIds {
    pub fn of(target: &Target) -> Option<ClusterIds> {
        Some(ClusterIds { state: target.state.clone()?, servers: target.settings.servers.clone() })
    }

    /// Records what the server at `address` has reported. Returns the cluster that was expected there, if it is another.
    pub fn record(&self, address: &str, info: &ClusterInfo) -> Option<ClusterId> {
        let path = self.state.file(FILE);
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let known: Vec<(&str, ClusterId)> = text.lines().filter_map(parse_line).collect();
        let expected = |address: &str| known.iter().find(|(it, _)| it.eq_ignore_ascii_case(address)).map(|(_, id)| *id);
        // The loopback addresses of another machine mean something else here.
        let advertised = info.servers.iter().take(limits::CLIENT_SERVERS_MAX).map(|server| server.address.as_str());
        let advertised = advertised.filter(|it| host_port(it).is_ok() && (is_loopback(address) || !is_loopback(it)));
        let all = self.servers.iter().map(String::as_str).chain(advertised).chain([address]);
        let mut changed: Vec<String> = all.filter(|it| expected(it) != Some(info.id)).map(str::to_owned).collect();
        changed.sort_unstable();
        changed.dedup();
        if !changed.is_empty() {
            let kept = known.iter().copied().filter(|(it, _)| !contains(&changed, it));
            let rows = changed.iter().map(|it| (it.as_str(), info.id)).chain(kept).take(limits::CLIENT_CLUSTER_IDS_MAX);
            let text: String = rows.map(|(address, id)| format!("{address} {:016x}\n", id.0)).collect();
            // The command itself is not affected by a failure, and the next one tries again.
            let _ = self.state.replace(&path, text.as_bytes());
        }
        expected(address).filter(|id| *id != info.id)
    }
}

fn parse_line(line: &str) -> Option<(&str, ClusterId)> {
    let (address, id) = line.split_once(' ')?;
    Some((address, ClusterId(u64::from_str_radix(id, 16).ok()?)))
}
