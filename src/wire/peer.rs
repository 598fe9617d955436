//! The peer protocol: what servers say to each other over TCP. A frame is a length of 4 bytes (little-endian, at most
//! `limits::PEER_FRAME_BYTES_MAX`) and the bincode form of a [`Handshake`] (the first two frames each way) or of a [`PeerMessage`].

use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};

use super::{Error, append, decode, encode, frame};
use crate::cluster::message::{ClusterMessage, Heartbeat, SenderIdentity};
use crate::limits;
use crate::talk::Auth;
use crate::types::{Blob, GroupId, Pieces, Term};

/// The peer protocol's versions that this program speaks: (lowest, highest). The lowest is the first release's; the highest is also the feature
/// level that this program supports, so a new kind of command raises it.
pub const VERSIONS: (u16, u16) = (3, 6);
/// From this version on, links between servers with a secret are sealed.
pub const SEALED: u16 = 5;
/// From this version on, servers send [`PeerMessage::ConfiguredAuth`].
pub(crate) const ANNOUNCES_AUTH: u16 = 6;
/// The first word of a handshake.
pub const MAGIC: u32 = u32::from_le_bytes(*b"SYNP");

/// The frames with which a link begins. Both sides send `Hello`. Then, if the link is to be sealed, the caller sends `Noise` and the called
/// answers with `Noise`. Otherwise each, having the other's hello, sends `Proof`, which is empty without a secret.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Handshake {
    /// Who I am.
    Hello {
        /// [`MAGIC`].
        magic: u32,
        /// The versions that the sender speaks: (lowest, highest).
        versions: (u16, u16),
        /// The cluster's name in the sender's configuration.
        cluster_name: String,
        /// The sender.
        sender: SenderIdentity,
        /// Whom the sender believes to talk to; `None` from the side that was called.
        to: Option<crate::types::ServerId>,
        /// Random, so that a proof can't be replayed.
        nonce: [u8; 16],
    },
    /// `wire::auth::link_proof`: HMAC-SHA-256 by the cluster's secret over a label of the side and the bodies of both hellos, the caller's first.
    Proof {
        /// 32 bytes, or none without a secret.
        mac: Vec<u8>,
    },
    /// Why the link can't be; the connection ends.
    Refused {
        /// In words.
        text: String,
    },
    /// Messages of the Noise handshake `NNpsk0_25519_ChaChaPoly_BLAKE2s`. The bodies of both hellos, the caller's first, are its prologue.
    Noise {
        /// From the caller the first message by each of its secrets; from the called the answer to one of them.
        messages: Vec<Vec<u8>>,
    },
}

/// A frame of a link that works.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum PeerMessage {
    /// About the replicated log.
    Cluster(ClusterMessage),
    /// From a follower to its leader: commands of its clients, in order.
    Forward {
        /// The group.
        group: GroupId,
        /// The term in which the sender takes the receiver for the leader.
        term: Term,
        /// The commands, as `wire::command` encodes them.
        #[serde(deserialize_with = "blobs_in_one")]
        commands: Vec<Blob>,
    },
    /// The answer to a `Forward` that wasn't taken: not the leader, or no room. The sender has its clients send again.
    ForwardRefused {
        /// The group.
        group: GroupId,
        /// The receiver's term.
        term: Term,
    },
    /// From anybody to anybody, whenever it is multicast: what it says must be known where no datagram arrives too.
    Heartbeat(Heartbeat),
    /// From anybody to anybody who speaks version 5: the names of people who are connected to the sender now, and of those who aren't any more.
    Presence {
        /// Nobody else is connected there. The first on every link.
        is_all: bool,
        here: Vec<Arc<str>>,
        gone: Vec<Arc<str>>,
    },
    /// The `auth` setting of the sender. Sent once on every link of version 6 or later.
    ConfiguredAuth(Auth),
}

/// Blobs that share one piece of memory.
fn blobs_in_one<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Blob>, D::Error> {
    let mut pieces = Pieces::default();
    for piece in Vec::<&'de [u8]>::deserialize(deserializer)? {
        pieces.push(piece);
    }
    Ok(pieces.take().collect())
}

/// Appends the frame of a handshake.
pub fn encode_handshake(handshake: &Handshake, out: &mut Vec<u8>) {
    frame::frame(out, |out| encode(handshake, out));
}

/// The handshake in a frame's body.
///
/// # Errors
/// [`Error::Malformed`].
pub fn decode_handshake(body: &[u8]) -> Result<Handshake, Error> {
    decode::<_, 4096>(body, "handshake")
}

/// Appends the frame of a message.
pub fn encode_message(message: &PeerMessage, out: &mut Vec<u8>) {
    frame::frame(out, |out| {
        let by_hand = match message {
            PeerMessage::Cluster(message) => append::encode(message, out),
            PeerMessage::Forward { .. }
            | PeerMessage::ForwardRefused { .. }
            | PeerMessage::Heartbeat(_)
            | PeerMessage::ConfiguredAuth(_)
            | PeerMessage::Presence { .. } => false,
        };
        if !by_hand {
            encode(message, out);
        }
    });
}

/// The message in a frame's body.
///
/// # Errors
/// [`Error::Malformed`].
pub fn decode_message(body: &[u8]) -> Result<PeerMessage, Error> {
    match append::decode(body) {
        Some(append) => Ok(PeerMessage::Cluster(append)),
        None => decode::<_, { 8 * limits::PEER_FRAME_BYTES_MAX }>(body, "message of a peer"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::message::{AppendResult, CheckpointId, Entry, EntryKind, Flags, GroupBeat, LogPosition};
    use crate::types::{ClusterId, LogIndex, ServerId};

    #[test]
    fn golden_bytes() {
        let append = PeerMessage::Cluster(ClusterMessage::Append {
            group: GroupId::ROOT,
            term: Term(2),
            prev: LogPosition { term: Term(1), index: LogIndex(1) },
            prev_chain: 0x0102_0304,
            commit: LogIndex(1),
            round: 300,
            entries: vec![Entry {
                index: LogIndex(2),
                term: Term(2),
                kind: EntryKind::Command,
                payload: Blob::new(b"abc"),
            }],
        });
        let mut out = Vec::new();
        encode_message(&append, &mut out);
        let hex: String = out.iter().map(|b| format!("{b:02x}")).collect();
        assert_eq!(hex, "1700000000050002010 1fc0403020101fb2c01010202020361 6263".replace(' ', ""));
        assert_eq!(decode_message(&out[frame::LENGTH_BYTES..]), Ok(append));
    }

    #[test]
    fn golden_bytes_of_repair_and_checkpoints() {
        let (group, term) = (GroupId::ROOT, Term(2));
        let at = LogPosition { term, index: LogIndex(9) };
        let entry = Entry { index: LogIndex(9), term, kind: EntryKind::Noop, payload: Blob::empty() };
        let id = CheckpointId { at, chain: 1, digest: 3, bytes: 4, check: 5 };
        let result = AppendResult::Damaged { from: LogIndex(9) };
        let hello = ClusterMessage::Hello { cluster: ClusterId(6), members: 7, replaced: true };
        let (from, to) = (LogIndex(9), LogIndex(10));
        let messages = [
            (hello, "000b060701"),
            (ClusterMessage::AppendAnswer { group, term, round: 8, result }, "00060002080209"),
            (ClusterMessage::Fetch { group, from, to }, "000c00090a"),
            (ClusterMessage::Fetched { group, from, entries: vec![entry] }, "000d00090109020000"),
            (
                ClusterMessage::Checkpoint { group, term, id, offset: 1, bytes: Blob::new(b"ab") },
                "000e000202090103040501026162",
            ),
            (ClusterMessage::CheckpointAnswer { group, term, id, next: 3 }, "000f000202090103040503"),
            (ClusterMessage::Committed { group, at }, "0010000209"),
            (ClusterMessage::LogLost { group, term, acknowledged: LogIndex(9) }, "0011000209"),
            (ClusterMessage::TransferChosen { group, term }, "00120002"),
        ];
        for (message, golden) in messages {
            let mut out = Vec::new();
            let message = PeerMessage::Cluster(message);
            encode_message(&message, &mut out);
            let body = &out[frame::LENGTH_BYTES..];
            let hex: String = body.iter().map(|b| format!("{b:02x}")).collect();
            assert_eq!(hex, golden, "{message:?}");
            assert_eq!(decode_message(body), Ok(message));
        }
    }

    #[test]
    fn golden_bytes_of_who_is_there() {
        let presence = PeerMessage::Presence { is_all: true, here: vec!["ann".into()], gone: vec!["bob".into()] };
        let mut out = Vec::new();
        encode_message(&presence, &mut out);
        let body = &out[frame::LENGTH_BYTES..];
        assert_eq!(body, b"\x04\x01\x01\x03ann\x01\x03bob");
        assert_eq!(decode_message(body), Ok(presence));
    }

    #[test]
    fn golden_bytes_of_the_configured_auth() {
        let (message, mut out) = (PeerMessage::ConfiguredAuth(Auth::Closed), Vec::new());
        encode_message(&message, &mut out);
        assert_eq!(out[frame::LENGTH_BYTES..], [5, 2]);
        assert_eq!(decode_message(&[5, 2]), Ok(message));
    }

    #[test]
    fn golden_bytes_of_a_heartbeat() {
        let server3 = ServerId::new("server3").unwrap();
        let heartbeat = PeerMessage::Heartbeat(Heartbeat {
            flags: Flags { formed: true, fit: true, stopping: false },
            links: vec![server3],
            groups: vec![GroupBeat {
                group: GroupId::ROOT,
                term: Term(2),
                leader: Some(server3),
                last: LogPosition { term: Term(2), index: LogIndex(9) },
                commit: LogIndex(8),
                digest: (LogIndex(7), 6),
            }],
        });
        let mut out = Vec::new();
        encode_message(&heartbeat, &mut out);
        let body = &out[frame::LENGTH_BYTES..];
        let hex: String = body.iter().map(|b| format!("{b:02x}")).collect();
        assert_eq!(hex, "030101000107736572766572330100020107736572766572330209080706");
        assert_eq!(decode_message(body), Ok(heartbeat));
    }

    #[test]
    fn truncated_bytes_are_refused() {
        let forward =
            PeerMessage::Forward { group: GroupId::ROOT, term: Term(2), commands: vec![Blob::new(b"abc"); 3] };
        let mut out = Vec::new();
        encode_message(&forward, &mut out);
        let body = &out[frame::LENGTH_BYTES..];
        for end in 0..body.len() {
            assert!(decode_message(&body[..end]).is_err());
        }
        assert_eq!(decode_message(body), Ok(forward));
    }
}
