//! Encodes and decodes membership entries, and compares the membership with the configuration. The encoding is written
//! by hand because the consensus core needs to read these entries but must not depend on `protocol::wire`.
//!
//! Layout (little-endian): version u16 (1), cluster id u64, member count u16, then for each member: id length u8, id,
//! ring position u16, directory id u64.

use crate::config::Config;
use crate::consensus::message::{ClusterMember, ClusterMembers};
use crate::limits;
use crate::types::{ClusterId, DirectoryId, RingPosition, ServerId};
use crate::util::rng::mix;

const VERSION: u16 = 1;

#[must_use]
pub fn encode_members(members: &ClusterMembers) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(12 + members.members.len() * 24);
    bytes.extend_from_slice(&VERSION.to_le_bytes());
    bytes.extend_from_slice(&members.cluster.0.to_le_bytes());
    bytes.extend_from_slice(&(members.members.len() as u16).to_le_bytes());
    for member in &members.members {
        let id = member.id.as_str().as_bytes();
        bytes.push(id.len() as u8);
        bytes.extend_from_slice(id);
        bytes.extend_from_slice(&member.ring.0.to_le_bytes());
        bytes.extend_from_slice(&member.directory.0.to_le_bytes());
    }
    bytes
}

/// Decodes an entry's payload. Returns `None` if it is not a valid membership entry.
#[must_use]
pub fn decode_members(bytes: &[u8]) -> Option<ClusterMembers> {
    let mut rest = bytes;
    if u16::from_le_bytes(take(&mut rest)?) != VERSION {
        return None;
    }
    let cluster = ClusterId(u64::from_le_bytes(take(&mut rest)?));
    let count = usize::from(u16::from_le_bytes(take(&mut rest)?));
    if count == 0 || count > limits::SERVERS_MAX {
        return None;
    }
    let mut members = Vec::with_capacity(count);
    for _ in 0..count {
        let [length] = take(&mut rest)?;
        let (id, after) = rest.split_at_checked(usize::from(length))?;
        rest = after;
        let id = ServerId::new(std::str::from_utf8(id).ok()?)?;
        let ring = RingPosition(u16::from_le_bytes(take(&mut rest)?));
        let directory = DirectoryId(u64::from_le_bytes(take(&mut rest)?));
        members.push(ClusterMember { id, ring, directory });
    }
    let members = ClusterMembers { cluster, members };
    (rest.is_empty() && is_valid(&members)).then_some(members)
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

/// Returns an error message if the membership in the log differs from the configured servers.
pub(super) fn config_mismatch(members: &ClusterMembers, config: &Config) -> Option<String> {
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
        format!("the configuration does not match the cluster membership: {details}. Restore the previous server list")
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
