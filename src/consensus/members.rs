//! Encodes and decodes membership entries, and compares the membership with the configuration. The encoding is written
//! by hand because the consensus core needs to read these entries but must not depend on `protocol::wire`.
//!
//! Layout (little-endian): version u16, cluster id u64, member count u16, then for each member: id length u8, id,
//! ring position u16, directory id u64. That is all of version 1, which a cluster uses until its servers first change.
//!
//! Version 2 continues with each member's role u8, host, client port u16, HTTP port u16 (0 for none), heartbeat port
//! u16, peer port u16, public client address and public HTTP address (empty for none). Then follow the number of retired
//! directories u16, their ids, and the author and summary of the change. A text is a length u16 and UTF-8.

use crate::config::{Config, ServerConfig};
use crate::consensus::message::{ClusterMember, ClusterMembers};
use crate::limits;
use crate::model::{ChangeRecord, Member, MemberAddress, MemberRole, Membership};
use crate::types::{ClusterId, DirectoryId, RingPosition, ServerId};
use crate::util::rng::mix;

const FIXED_VERSION: u16 = 1;
const DYNAMIC_VERSION: u16 = 2;
/// The roles, indexed by their number in an entry.
const ROLES: [MemberRole; 4] = [MemberRole::Voter, MemberRole::Learner, MemberRole::Replica, MemberRole::Leaving];

/// Stands in for the digest of the configured servers if a server takes the membership from the log. It matches any
/// digest.
pub const ANY_SERVERS: u64 = 0;

/// The advice for a server that has formed a cluster alone.
pub(crate) const JOIN_INSTEAD: &str =
    "to add it to an existing cluster instead, start it with --join and an empty data directory";

/// Encodes a membership that has never changed.
#[must_use]
pub fn encode_members(members: &ClusterMembers) -> Vec<u8> {
    encode_membership(&fixed_membership(members))
}

/// Decodes an entry's payload. Returns `None` unless it is a valid membership entry of version 1.
#[must_use]
pub fn decode_members(bytes: &[u8]) -> Option<ClusterMembers> {
    decode_membership(bytes).filter(|membership| !membership.is_dynamic()).as_ref().map(cluster_members)
}

#[must_use]
pub fn encode_membership(membership: &Membership) -> Vec<u8> {
    let version = if membership.is_dynamic() { DYNAMIC_VERSION } else { FIXED_VERSION };
    let mut bytes = Vec::with_capacity(12 + membership.members.len() * 24);
    bytes.extend_from_slice(&version.to_le_bytes());
    bytes.extend_from_slice(&membership.cluster.0.to_le_bytes());
    bytes.extend_from_slice(&(membership.members.len() as u16).to_le_bytes());
    for member in &membership.members {
        let id = member.id.as_str().as_bytes();
        bytes.push(id.len() as u8);
        bytes.extend_from_slice(id);
        bytes.extend_from_slice(&member.ring.0.to_le_bytes());
        bytes.extend_from_slice(&member.directory.0.to_le_bytes());
    }
    let Some(change) = &membership.change else {
        return bytes;
    };
    for member in &membership.members {
        bytes.extend(ROLES.iter().position(|&role| role == member.role).map(|number| number as u8));
        member.address.iter().for_each(|address| put_address(address, &mut bytes));
    }
    bytes.extend_from_slice(&(membership.retired.len() as u16).to_le_bytes());
    bytes.extend(membership.retired.iter().flat_map(|directory| directory.0.to_le_bytes()));
    put_text(&change.author, &mut bytes);
    put_text(&change.summary, &mut bytes);
    bytes
}

fn put_address(address: &MemberAddress, bytes: &mut Vec<u8>) {
    put_text(&address.host, bytes);
    let ports = [address.client_port, address.http_port.unwrap_or(0), address.heartbeat_port, address.peer_port];
    bytes.extend(ports.into_iter().flat_map(u16::to_le_bytes));
    put_text(address.public_client_address.as_deref().unwrap_or_default(), bytes);
    put_text(address.public_http_address.as_deref().unwrap_or_default(), bytes);
}

fn put_text(text: &str, bytes: &mut Vec<u8>) {
    bytes.extend_from_slice(&(text.len() as u16).to_le_bytes());
    bytes.extend_from_slice(text.as_bytes());
}

/// Decodes an entry's payload. Returns `None` if it is not a valid membership entry.
#[must_use]
pub fn decode_membership(bytes: &[u8]) -> Option<Membership> {
    let rest = &mut &*bytes;
    let version = take_u16(rest)?;
    let cluster = ClusterId(u64::from_le_bytes(take(rest)?));
    let count = usize::from(take_u16(rest)?);
    if count > limits::SERVERS_MAX {
        return None;
    }
    let mut members = Vec::with_capacity(count);
    for _ in 0..count {
        let [length] = take(rest)?;
        let id = ServerId::new(std::str::from_utf8(rest.split_off(..usize::from(length))?).ok()?)?;
        let ring = RingPosition(take_u16(rest)?);
        let directory = DirectoryId(u64::from_le_bytes(take(rest)?));
        members.push(ClusterMember { id, ring, directory });
    }
    let mut membership = Some(ClusterMembers { cluster, members }).filter(is_valid).as_ref().map(fixed_membership)?;
    match version {
        FIXED_VERSION => {}
        DYNAMIC_VERSION => take_dynamic_part(rest, &mut membership)?,
        _ => return None,
    }
    (rest.is_empty() && membership.voters().next().is_some()).then_some(membership)
}

fn take_dynamic_part(rest: &mut &[u8], membership: &mut Membership) -> Option<()> {
    for member in &mut membership.members {
        let [role] = take(rest)?;
        member.role = *ROLES.get(usize::from(role))?;
        member.address = Some(MemberAddress {
            host: take_text(rest)?,
            client_port: take_u16(rest)?,
            http_port: Some(take_u16(rest)?).filter(|&port| port != 0),
            heartbeat_port: take_u16(rest)?,
            peer_port: take_u16(rest)?,
            public_client_address: Some(take_text(rest)?).filter(|text| !text.is_empty()),
            public_http_address: Some(take_text(rest)?).filter(|text| !text.is_empty()),
        });
    }
    for _ in 0..take_u16(rest)? {
        membership.retired.push(DirectoryId(u64::from_le_bytes(take(rest)?)));
    }
    membership.change = Some(ChangeRecord { author: take_text(rest)?, summary: take_text(rest)? });
    Some(())
}

fn take_text(rest: &mut &[u8]) -> Option<String> {
    let length = usize::from(take_u16(rest)?);
    std::str::from_utf8(rest.split_off(..length)?).ok().map(str::to_owned)
}

fn take_u16(rest: &mut &[u8]) -> Option<u16> {
    take(rest).map(u16::from_le_bytes)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, after) = rest.split_first_chunk::<N>()?;
    *rest = after;
    Some(*taken)
}

/// Returns whether the membership is valid: it has a cluster id and between 1 and [`limits::SERVERS_MAX`] members,
/// sorted by id without duplicates.
pub(super) fn is_valid(members: &ClusterMembers) -> bool {
    let sorted = members.members.windows(2).all(|pair| pair[0].id < pair[1].id);
    let count = members.members.len();
    sorted && count > 0 && count <= limits::SERVERS_MAX && members.cluster.0 != 0
}

pub(super) fn fixed_membership(members: &ClusterMembers) -> Membership {
    let voter = |&ClusterMember { id, ring, directory }: &ClusterMember| Member {
        id,
        ring,
        directory,
        role: MemberRole::Voter,
        address: None,
    };
    let (cluster, members) = (members.cluster, members.members.iter().map(voter).collect());
    Membership { cluster, members, retired: Vec::new(), change: None }
}

pub(super) fn cluster_members(membership: &Membership) -> ClusterMembers {
    let member = |member: &Member| ClusterMember { id: member.id, ring: member.ring, directory: member.directory };
    ClusterMembers { cluster: membership.cluster, members: membership.members.iter().map(member).collect() }
}

/// Returns the membership of a restored cluster, in which `server` is the only member.
#[must_use]
pub fn restored_membership(cluster: ClusterId, server: &ServerConfig, directory: DirectoryId) -> Membership {
    let address = Some(MemberAddress::of(server));
    let member = Member { id: server.id, ring: server.ring, directory, role: MemberRole::Voter, address };
    let change = ChangeRecord { author: String::new(), summary: format!("started over with {} alone", server.id) };
    Membership { cluster, members: vec![member], retired: Vec::new(), change: Some(change) }
}

/// Computes a digest of the configured server ids and ring positions. Servers with different digests must not
/// communicate.
pub(super) fn configured_digest(config: &Config) -> u64 {
    let mut digest = 0;
    for server in &config.servers {
        for &byte in server.id.as_str().as_bytes() {
            digest = mix(digest ^ u64::from(byte));
        }
        digest = mix(digest ^ (1 << 32) ^ u64::from(server.ring.0));
    }
    digest
}

/// Returns an error message if a membership that has never changed differs from the configured servers.
pub(crate) fn config_mismatch(members: &Membership, config: &Config) -> Option<String> {
    if members.is_dynamic() {
        return None;
    }
    let mut differences = Vec::new();
    for member in &members.members {
        match config.server(member.id) {
            None => differences.push(format!("{} is a member but is missing from the configuration", member.id)),
            Some(server) if server.ring != member.ring => differences.push(format!(
                "{} has ring position {} in the cluster but {} in the configuration",
                member.id, member.ring, server.ring
            )),
            Some(_) => {}
        }
    }
    for server in &config.servers {
        if members.members.iter().all(|member| member.id != server.id) {
            differences.push(format!("{} is in the configuration but is not a member", server.id));
        }
    }
    let details = differences.join("; ");
    (!differences.is_empty()).then(|| {
        format!(
            "the configuration does not match the cluster membership: {details}. Restore the previous server list; \
             add servers with `syncnetd --join`, and remove them with `syncnetctl member remove`"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members() -> ClusterMembers {
        let member = |id: &str, ring, directory| ClusterMember {
            id: ServerId::new(id).unwrap(),
            ring: RingPosition(ring),
            directory: DirectoryId(directory),
        };
        ClusterMembers {
            cluster: ClusterId(0x0102_0304_0506_0708),
            members: vec![member("a", 3, 9), member("bc", 258, 1)],
        }
    }

    #[test]
    fn membership_encoding_is_stable() {
        let golden = [
            1, 0, 8, 7, 6, 5, 4, 3, 2, 1, 2, 0, // version, cluster, count
            1, b'a', 3, 0, 9, 0, 0, 0, 0, 0, 0, 0, // a
            2, b'b', b'c', 2, 1, 1, 0, 0, 0, 0, 0, 0, 0, // bc
        ];
        assert_eq!(encode_members(&members()), golden);
        assert_eq!(decode_members(&golden), Some(members()));
    }

    #[test]
    fn dynamic_membership_encoding_is_stable() {
        let mut membership = fixed_membership(&members());
        let address = |host: &str, http_port, public: Option<&str>| MemberAddress {
            host: host.to_owned(),
            client_port: 1,
            http_port,
            heartbeat_port: 3,
            peer_port: 4,
            public_client_address: public.map(str::to_owned),
            public_http_address: None,
        };
        membership.members[0].address = Some(address("x", Some(2), None));
        membership.members[1].address = Some(address("y", None, Some("p")));
        membership.members[1].role = MemberRole::Replica;
        membership.retired = vec![DirectoryId(7)];
        membership.change = Some(ChangeRecord { author: "A".to_owned(), summary: "S".to_owned() });
        let rest = [
            0, 1, 0, b'x', 1, 0, 2, 0, 3, 0, 4, 0, 0, 0, 0, 0, // a
            2, 1, 0, b'y', 1, 0, 0, 0, 3, 0, 4, 0, 1, 0, b'p', 0, 0, // bc
            1, 0, 7, 0, 0, 0, 0, 0, 0, 0, 1, 0, b'A', 1, 0, b'S', // retired, author, summary
        ];
        let golden = [&[2, 0], &encode_members(&members())[2..], &rest].concat();
        assert_eq!(encode_membership(&membership), golden);
        assert_eq!(decode_membership(&golden), Some(membership.clone()));
        assert!((0..golden.len()).all(|end| decode_membership(&golden[..end]).is_none()));
        membership.members[0].role = MemberRole::Leaving;
        assert_eq!(decode_membership(&encode_membership(&membership)), None, "no voter");
    }

    #[test]
    fn rejects_malformed_membership_entries() {
        let bytes = encode_members(&members());
        for end in 0..bytes.len() {
            assert_eq!(decode_members(&bytes[..end]), None, "{end} bytes");
        }
        let mut longer = bytes.clone();
        longer.push(0);
        assert_eq!(decode_members(&longer), None);
        let mut twice = members();
        twice.members[1].id = twice.members[0].id;
        assert_eq!(decode_members(&encode_members(&twice)), None);
        for at in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[at] ^= 0xFF;
            let _ = decode_members(&changed);
        }
    }
}
