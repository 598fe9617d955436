//! The datagram format of the heartbeat socket. A datagram consists of a magic number, a version range and a body. If
//! the cluster has a secret, a 16-byte HMAC-SHA-256 of those fields follows. The first six bytes have the same layout
//! in every version, so an unknown version can be distinguished from unrelated traffic.

use serde::{Deserialize, Serialize};

use super::{Error, auth, decode, encode};
use crate::config::Secret;
use crate::consensus::message::{Datagram, SenderIdentity};
use crate::limits;

/// The first four bytes of every datagram.
const MAGIC: [u8; 4] = *b"SYND";
/// The lowest and highest supported datagram version.
const VERSIONS: (u8, u8) = (1, 1);
/// The size of the magic and the version range.
const HEADER_BYTES: usize = 6;
/// The size of the truncated MAC.
const MAC_BYTES: usize = 16;

/// A datagram with its sender and sequence number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatagramEnvelope {
    /// The sender.
    pub sender: SenderIdentity,
    /// Counts the datagrams sent since the sender started. A number that was already seen indicates a replay.
    pub sequence: u64,
    /// The payload.
    pub datagram: Datagram,
}

/// Encodes a datagram, with a MAC if there is a secret.
#[must_use]
pub fn encode_datagram(envelope: &DatagramEnvelope, secret: Option<&Secret>) -> Vec<u8> {
    let mut out = Vec::with_capacity(256);
    out.extend_from_slice(&MAGIC);
    out.extend_from_slice(&[VERSIONS.0, VERSIONS.1]);
    encode(envelope, &mut out);
    if let Some(secret) = secret {
        let proof = auth::prove(secret, &[b"syncnet datagram", &out]);
        out.extend_from_slice(&proof[..MAC_BYTES]);
    }
    out
}

/// Decodes a datagram. If there are secrets, its MAC must match one of them. The caller is responsible for checking the
/// sender and detecting replays.
///
/// # Errors
/// Returns [`Error::NotOurs`], [`Error::Version`], [`Error::NotAuthentic`] or [`Error::Malformed`]. The caller counts
/// the error and drops the datagram.
pub fn decode_datagram(bytes: &[u8], secrets: &[Secret]) -> Result<DatagramEnvelope, Error> {
    let Some((head, rest)) = bytes.split_first_chunk::<HEADER_BYTES>() else {
        return Err(Error::NotOurs);
    };
    if head[..4] != MAGIC {
        return Err(Error::NotOurs);
    }
    if bytes.len() > limits::DATAGRAM_BYTES_MAX {
        return Err(Error::Malformed { what: "datagram", why: format!("too large ({} bytes)", bytes.len()) });
    }
    super::common_version((u16::from(VERSIONS.0), u16::from(VERSIONS.1)), (u16::from(head[4]), u16::from(head[5])))?;
    let body = if secrets.is_empty() {
        rest
    } else {
        let end = rest.len().checked_sub(MAC_BYTES).ok_or(Error::NotAuthentic)?;
        let (body, proof) = rest.split_at(end);
        let parts: [&[u8]; 2] = [b"syncnet datagram", &bytes[..HEADER_BYTES + end]];
        if !secrets.iter().any(|secret| auth::verify(secret, &parts, proof)) {
            return Err(Error::NotAuthentic);
        }
        body
    };
    decode::<DatagramEnvelope, { 4 * limits::DATAGRAM_BYTES_MAX }>(body, "datagram")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::{GroupHeartbeat, Heartbeat, HeartbeatFlags, LogPosition, RingToken};
    use crate::types::*;

    fn id(text: &str) -> ServerId {
        ServerId::new(text).unwrap()
    }

    fn heartbeat(servers: usize) -> DatagramEnvelope {
        let links = (0..servers).map(|n| id(&format!("a-server-with-a-name-{n:02}"))).collect();
        DatagramEnvelope {
            sender: SenderIdentity {
                cluster: ClusterId(u64::MAX),
                members: u64::MAX,
                server: id("server1"),
                directory: DirectoryId(u64::MAX),
                boot: Boot(u64::MAX),
            },
            sequence: u64::MAX,
            datagram: Datagram::Heartbeat(Heartbeat {
                flags: HeartbeatFlags { formed: true, fit: true, stopping: false },
                links,
                groups: vec![GroupHeartbeat {
                    group: GroupId::ROOT,
                    term: Term(u64::MAX),
                    leader: Some(id("server3")),
                    last: LogPosition { term: Term(u64::MAX), index: LogIndex(u64::MAX) },
                    commit: LogIndex(u64::MAX),
                    digest: (LogIndex(u64::MAX), u64::MAX),
                }],
            }),
        }
    }

    #[test]
    fn largest_heartbeat_fits() {
        let bytes = encode_datagram(&heartbeat(limits::SERVERS_MAX), Some(&Secret(vec![1; 32])));
        assert!(bytes.len() <= limits::DATAGRAM_BYTES_MAX, "{}", bytes.len());
    }

    #[test]
    fn round_trips_and_detects_tampering_with_a_secret() {
        let [secret, other] = [7, 8].map(|n| Secret(vec![n; 32]));
        let secrets = std::slice::from_ref(&secret);
        let envelope = heartbeat(2);
        let bytes = encode_datagram(&envelope, Some(&secret));
        assert_eq!(decode_datagram(&bytes, secrets), Ok(envelope.clone()));
        assert_eq!(decode_datagram(&bytes, &[other.clone(), secret.clone()]), Ok(envelope.clone()));
        for at in 0..bytes.len() {
            let mut forged = bytes.clone();
            forged[at] ^= 1;
            assert!(decode_datagram(&forged, secrets).is_err(), "byte {at}");
        }
        assert!(decode_datagram(&bytes, &[other]).is_err());
        assert!(decode_datagram(&encode_datagram(&envelope, None), secrets).is_err());
    }

    #[test]
    fn distinguishes_foreign_traffic_from_unknown_versions() {
        let mut bytes = encode_datagram(&heartbeat(0), None);
        assert_eq!(decode_datagram(b"GET / HTTP/1.1", &[]), Err(Error::NotOurs));
        assert_eq!(decode_datagram(b"", &[]), Err(Error::NotOurs));
        bytes[4] = 2;
        bytes[5] = 3;
        assert_eq!(decode_datagram(&bytes, &[]), Err(Error::Version { min: 2, max: 3 }));
    }

    #[test]
    fn golden_bytes() {
        let token = RingToken {
            origin: id("server3"),
            round: Term(2),
            last: LogPosition { term: Term(1), index: LogIndex(1) },
            ring: RingPosition(2),
            hops: 1,
        };
        let envelope = DatagramEnvelope {
            sender: SenderIdentity {
                cluster: ClusterId(3),
                members: 4,
                server: id("server1"),
                directory: DirectoryId(5),
                boot: Boot(6),
            },
            sequence: 7,
            datagram: Datagram::Token { to: id("server2"), group: GroupId::ROOT, token },
        };
        let hex = hex::encode(encode_datagram(&envelope, None));
        assert_eq!(hex, "53594e440101030407736572766572310506070107736572766572320007736572766572330201010201");
    }
}
