//! Keeps a restored server from starting a second cluster at an address that the clients of a running one use. This runs
//! before the data directory is opened, so a refused start is not the first one. Later starts never depend on other clusters.

use std::path::Path;
use std::time::{Duration, Instant};

use crate::client::operator_channel::OperatorChannel;
use crate::config::{Config, ServerConfig, join_host_port};
use crate::consensus::members::decode_membership;
use crate::limits;
use crate::model::{BackupRequest, MemberAddress, MemberList, Membership, Request, Response};
use crate::server::{ServerError, system_error};
use crate::storage::log::data_directory::restored::{FORMER_MEMBERS, awaits_first_start, check_level};
use crate::types::ServerId;
use crate::util::dns::{self, Policy};

/// Fails if the server has retired, or if a restore is misplaced.
pub(crate) fn check(
    config: &Config,
    me: ServerId,
    data: &Path,
    allows_second_cluster: bool,
) -> Result<(), ServerError> {
    crate::server::succession::check_not_retired(data)?;
    check_level(data).map_err(ServerError::Misconfigured)?;
    if allows_second_cluster { Ok(()) } else { check_no_other_cluster(config, me, data) }
}

/// Fails on the first start after a restore if a cluster with the same secret has a quorum and conflicts with this server.
fn check_no_other_cluster(config: &Config, me: ServerId, data: &Path) -> Result<(), ServerError> {
    let Some(own) = config.server(me).filter(|_| !config.secrets.is_empty() && awaits_first_start(data)) else {
        return Ok(());
    };
    let former = std::fs::read(data.join(FORMER_MEMBERS)).ok().and_then(|payload| decode_membership(&payload));
    let deadline = Instant::now() + Duration::from_micros(limits::RESTORED_PROBE_TIMEOUT.0);
    let addresses = addresses_to_ask(config, own, former.as_ref());
    let (results, receiver) = crossbeam_channel::bounded(addresses.len());
    for address in addresses {
        let (config, results) = (config.clone(), results.clone());
        let ask =
            move || _ = members_with_quorum(&config, &address, deadline).map(|list| results.send((address, list)));
        std::thread::Builder::new().name("probe".to_owned()).spawn(ask).map_err(system_error("cannot spawn thread"))?;
    }
    drop(results);
    while let Ok((address, list)) = receiver.recv_deadline(deadline) {
        if let Some(conflict) = conflict(own, former.as_ref(), &list) {
            return Err(ServerError::Misconfigured(format!(
                "cannot start the restored {me}: the cluster at {address} has a quorum and {conflict}, so clients would \
                 write to two clusters. To add this server to that cluster, run `syncnetctl rejoin`, or start it with an \
                 empty data directory and --join {address}. To replace that cluster, stop all of its servers first. To run both, specify \
                 --allow-second-cluster"
            )));
        }
    }
    Ok(())
}

/// Returns the other servers of the file, which may be outdated, and those of the source if this server takes the place of
/// one of them.
fn addresses_to_ask(config: &Config, own: &ServerConfig, former: Option<&Membership>) -> Vec<String> {
    let logged = former.into_iter().flat_map(|former| &former.members).filter_map(|member| member.address.clone());
    let takes_place = logged.clone().any(|address| shares_address(own, &address));
    let all = config.servers.iter().map(MemberAddress::of).chain(logged.filter(|_| takes_place));
    let mut addresses: Vec<String> = all.map(|it| join_host_port(&it.host, it.client_port)).collect();
    addresses.retain(|address| *address != own.address(own.client_port));
    addresses.sort_unstable();
    addresses.dedup();
    addresses
}

/// Returns the members of the server's cluster. A server that proves the secret has until `deadline` to find a quorum.
pub(crate) fn members_with_quorum(config: &Config, address: &str, deadline: Instant) -> Option<Box<MemberList>> {
    loop {
        let timeout = deadline.checked_duration_since(Instant::now())?;
        let mut channel = OperatorChannel::connect(address, &config.name, &config.secrets, timeout).ok()?;
        // The welcome still reports a quorum for a moment after its loss, but only a majority can confirm the head.
        if channel.send(&Request::Backup { id: 1, request: BackupRequest::Head }).is_ok()
            && matches!(channel.receive(), Ok(Response::Backup { .. }))
            && channel.send(&Request::Members { id: 2 }).is_ok()
            && let Ok(Response::Members { list, .. }) = channel.receive()
        {
            return Some(list);
        }
        std::thread::sleep(Duration::from_micros(limits::RESTORED_PROBE_INTERVAL.0));
    }
}

fn conflict(own: &ServerConfig, former: Option<&Membership>, running: &MemberList) -> Option<String> {
    if let Some(member) = running.states.iter().find(|member| shares_address(own, &member.address)) {
        return Some(format!("lists this server's address for its member {}", member.id));
    }
    // The same source was restored on several of its machines.
    let former = former.filter(|former| former.cluster != running.membership.cluster)?;
    let is_awaited = former.member(own.id).is_some() && running.state(own.id).is_none();
    let is_successor = running.states.iter().any(|member| former.member(member.id).is_some());
    (is_awaited && is_successor).then(|| "has already replaced the cluster that this server belonged to".to_owned())
}

/// Returns whether a client of `member` could arrive at this server.
fn shares_address(own: &ServerConfig, member: &MemberAddress) -> bool {
    let own = MemberAddress::of(own);
    let resolve = |host: &str| {
        dns::cache().resolve_host(host, 0, Policy::for_server(true, None)).map_or(Vec::new(), |it| it.addresses)
    };
    let is_same_host = || {
        own.host.eq_ignore_ascii_case(&member.host) || {
            let theirs = resolve(&member.host);
            resolve(&own.host).iter().any(|address| theirs.contains(address))
        }
    };
    let is_same_port =
        own.client_port == member.client_port || (own.http_port.is_some() && own.http_port == member.http_port);
    (own.public_client_address.is_some() && own.public_client_address == member.public_client_address)
        || (is_same_port && is_same_host())
}
