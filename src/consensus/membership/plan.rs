//! Computes the membership that results from a change, without regard to the state of the servers.
//!
//! A voter is never dropped in one step. It first becomes `Leaving`, and a second entry drops it. Any server that has the
//! second entry knows that the first is committed, so once the second is committed too, no quorum depends on the server
//! and it can be switched off.

use crate::config::{Config, is_loopback};
use crate::limits;
use crate::model::{Member, MemberAddress, MemberChange, MemberRole, Membership};
use crate::types::ServerId;

/// What a change did, for the audit log. Empty if it did nothing.
type Summary = Vec<String>;

/// Returns the new membership and a summary of the change, or `None` if the change has no effect. `config` supplies the
/// addresses that `active` lacks.
pub(super) fn apply(
    active: &Membership,
    config: &Config,
    change: &MemberChange,
) -> Result<Option<(Membership, String)>, String> {
    let mut next = active.clone();
    for member in next.members.iter_mut().filter(|member| member.address.is_none()) {
        let server = config.server(member.id).ok_or_else(|| format!("the leader has no address for {}", member.id))?;
        member.address = Some(MemberAddress::of(server));
    }
    let summary = match change {
        MemberChange::Join { id, ring, directory, address, is_replica } => {
            let role = if *is_replica { MemberRole::Replica } else { MemberRole::Learner };
            join(&mut next, Member { id: *id, ring: *ring, directory: *directory, role, address: None }, address)?
        }
        MemberChange::Promote(ids) => promote(&mut next, ids)?,
        MemberChange::Remove(ids) => remove(&mut next, ids),
        MemberChange::Replace { old, new } => replace(&mut next, *old, *new)?,
        MemberChange::Admit { id, directory } => {
            let former = std::mem::replace(&mut find(&mut next, *id)?.directory, *directory);
            // Otherwise a delayed join with the former directory could undo a later change to this member.
            next.retired.extend((former != *directory).then_some(former));
            Vec::from_iter((former != *directory).then(|| format!("admitted {id} with a new data directory")))
        }
        MemberChange::SetAddress { id, address } => set_address(&mut next, *id, address)?,
        MemberChange::AbandonFiles(_) => Vec::new(),
    };
    next.retired.drain(..next.retired.len().saturating_sub(limits::RETIRED_DIRECTORIES_MAX));
    if next.voters().next().is_none() {
        return Err("the cluster would have no voter left".to_owned());
    }
    Ok((!summary.is_empty()).then(|| (next, summary.join(", and "))))
}

fn join(next: &mut Membership, joiner: Member, address: &MemberAddress) -> Result<Summary, String> {
    let (id, role) = (joiner.id, joiner.role);
    if next.retired.contains(&joiner.directory) {
        return Err(format!("{id} was removed from the cluster: join with an empty data directory"));
    }
    match next.member(id) {
        Some(member) if member.directory == joiner.directory => return Ok(Vec::new()),
        // The newcomer's configuration may list only itself, so the log has to list the servers from now on.
        Some(_) if !next.is_dynamic() => {
            set_address(next, id, address)?;
            return Ok(vec![format!("accepted {id} ({}) with an empty data directory", address.host)]);
        }
        Some(_) => return set_address(next, id, address),
        None if next.members.len() >= limits::SERVERS_MAX => {
            return Err(format!("the cluster already has the maximum of {} servers", limits::SERVERS_MAX));
        }
        None => {}
    }
    let hosts = || next.members.iter().filter_map(|member| Some((member.id, &member.address.as_ref()?.host)));
    if hosts().all(|(_, host)| is_loopback(host) != is_loopback(&address.host))
        && let Some((other, host)) = hosts().next()
    {
        return Err(format!(
            "{id} has host {}, but {other} has {host}, and other machines cannot reach a loopback address: change the \
             host in the configuration, and for a member also with `syncnetctl member set-address`",
            address.host
        ));
    }
    next.members.push(joiner);
    next.members.sort_unstable_by_key(|member| member.id);
    set_address(next, id, address)?;
    Ok(vec![format!("added {id} ({}) as a {}", address.host, role.name())])
}

fn set_address(next: &mut Membership, id: ServerId, address: &MemberAddress) -> Result<Summary, String> {
    address.validate().map_err(|problem| format!("invalid address for {id}: {problem}"))?;
    let member = find(next, id)?;
    if member.address.replace(address.clone()).as_ref() == Some(address) {
        return Ok(Vec::new());
    }
    let member = member.clone();
    if let Some(problem) = next.members.iter().filter(|other| other.id != id).find_map(|other| other.collision(&member))
    {
        return Err(problem);
    }
    let MemberAddress { host, client_port, peer_port, .. } = address;
    Ok(vec![format!("set the address of {id} to {host} (client port {client_port}, peer port {peer_port})")])
}

fn promote(next: &mut Membership, ids: &[ServerId]) -> Result<Summary, String> {
    let mut promoted = Vec::new();
    for &id in ids {
        match std::mem::replace(&mut find(next, id)?.role, MemberRole::Voter) {
            MemberRole::Voter => {}
            MemberRole::Learner | MemberRole::Replica => promoted.push(id),
            MemberRole::Leaving => return Err(format!("{id} is being removed")),
        }
    }
    Ok(describe("promoted", &promoted).collect())
}

fn remove(next: &mut Membership, ids: &[ServerId]) -> Summary {
    let (mut demoted, mut dropped) = (Vec::new(), Vec::new());
    for member in next.members.iter_mut().filter(|member| ids.contains(&member.id)) {
        if std::mem::replace(&mut member.role, MemberRole::Leaving) == MemberRole::Voter {
            demoted.push(member.id);
        } else {
            dropped.push(member.id);
            next.retired.push(member.directory);
        }
    }
    next.members.retain(|member| !dropped.contains(&member.id));
    describe("started to remove", &demoted).chain(describe("removed", &dropped)).collect()
}

fn replace(next: &mut Membership, old: ServerId, new: ServerId) -> Result<Summary, String> {
    if old == new {
        return Err(format!("cannot replace {old} with itself: restart it with an empty data directory instead"));
    }
    let promoted = promote(next, &[new])?;
    match next.member(old).map(|member| member.role) {
        Some(MemberRole::Voter) => Ok([promoted, remove(next, &[old])].concat()),
        None | Some(MemberRole::Leaving) if promoted.is_empty() => Ok(promoted),
        _ => Err(format!("cannot replace {old}, which is not a voter")),
    }
}

fn find(membership: &mut Membership, id: ServerId) -> Result<&mut Member, String> {
    membership.members.iter_mut().find(|member| member.id == id).ok_or_else(|| format!("{id} is not a member"))
}

fn describe(verb: &str, ids: &[ServerId]) -> impl Iterator<Item = String> {
    (!ids.is_empty()).then(|| format!("{verb} {}", ServerId::list(ids))).into_iter()
}
