//! The peer protocol, which servers use over TCP. A frame is a 4-byte little-endian length (at most
//! `limits::PEER_FRAME_BYTES_MAX`) followed by the bincode encoding of a [`Handshake`] (the first two frames in each
//! direction) or a [`PeerMessage`].

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::clocks::ClockMessage;
use super::files::FilePeerMessage;
use super::health::{HealthMessage, ProblemReport};
use super::homes::HomeMessage;
use super::{Error, append, decode, deserialize_shared_blobs, encode, frame};
use crate::config::SettingSet;
use crate::consensus::message::{ClusterMessage, Heartbeat, SenderIdentity};
use crate::limits;
use crate::model::{AuthMode, ChangeError, MemberChange, MemberList, TakeoverRecord};
use crate::types::{Blob, FeatureLevel, GroupId, LogIndex, RoomId, Seq, Term};

/// The lowest and highest supported peer protocol versions. The lowest is the version of the first release. The highest
/// is also the highest feature level that this build supports.
pub const VERSIONS: (u16, u16) = (FeatureLevel::RELEASED.0, FeatureLevel::SUPPORTED.0);
/// The first version that encrypts peer links, provided that the cluster has a secret.
pub const ENCRYPTED_SINCE: u16 = 5;
/// The first version in which servers send [`PeerMessage::ConfiguredAuth`].
pub(crate) const ANNOUNCES_AUTH: u16 = 6;
/// The first version in which servers send [`PeerMessage::Settings`].
pub(crate) const ANNOUNCES_SETTINGS: u16 = 7;
/// The first version in which servers open file links.
pub(crate) const FILE_LINK_SINCE: u16 = 7;
/// The first version in which servers send [`ClusterMessage::Obsolete`].
pub(crate) const OBSOLETE_SINCE: u16 = 8;
/// The first version in which servers of different clusters prove the secret before they reject each other.
pub(crate) const PROVES_TO_OTHER_CLUSTER: u16 = 8;
/// The first version in which servers send [`PeerMessage::Clock`].
pub(crate) const COMPARES_CLOCKS: u16 = 8;
/// The first version in which servers send [`PeerMessage::MaxLevel`].
pub(crate) const ANNOUNCES_MAX_LEVEL: u16 = 9;
/// The first version in which servers send [`PeerMessage::Takeover`].
pub(crate) const SHARES_TAKEOVER: u16 = 10;
/// The first version in which servers respond to [`PeerMessage::VerifyFiles`].
pub(crate) const VERIFIES_FILES: u16 = 10;
/// The first version in which servers send [`PeerMessage::SignOnRules`].
pub(crate) const ANNOUNCES_SIGN_ON_RULES: u16 = 10;
/// The first version in which servers send [`ClusterMessage::LeaderDurable`].
pub(crate) const FOLLOWER_COMMIT_SINCE: u16 = 10;
/// The magic number that starts a handshake.
pub const MAGIC: u32 = u32::from_le_bytes(*b"SYNP");
/// Replaces [`MAGIC`] in the handshake of a file link.
pub(crate) const FILE_LINK_MAGIC: u32 = u32::from_le_bytes(*b"SYNF");

/// The frames that open a link. Both sides send `Hello`. For an encrypted link, the initiator then sends `Noise` and
/// the responder replies with `Noise`. Otherwise each side sends `Proof` after receiving the other's hello. The proof
/// is empty if there is no secret.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Handshake {
    /// Identifies the sender.
    Hello {
        /// [`MAGIC`], except on a file link.
        magic: u32,
        /// The lowest and highest version that the sender supports.
        versions: (u16, u16),
        /// The cluster name in the sender's configuration.
        cluster_name: String,
        /// The sender's identity.
        sender: SenderIdentity,
        /// The server that the initiator expects to reach. `None` when sent by the responder.
        to: Option<crate::types::ServerId>,
        /// A random value that prevents a proof from being replayed.
        nonce: [u8; 16],
    },
    /// Proves that the sender knows the cluster secret. This is an HMAC-SHA-256, keyed with the secret, over a label
    /// for the sender's side, the initiator's hello and the responder's hello. See `protocol::wire::auth::link_proof`.
    Proof {
        /// 32 bytes, or empty if there is no secret.
        mac: Vec<u8>,
    },
    /// Rejects the link. The connection is then closed.
    Refused {
        /// A human-readable reason.
        text: String,
    },
    /// Messages of the Noise handshake `NNpsk0_25519_ChaChaPoly_BLAKE2s`. The Noise prologue is the initiator's hello
    /// followed by the responder's hello.
    Noise {
        /// The initiator sends one opening message for each of its configured secrets. The responder replies to just
        /// one of them.
        messages: Vec<Vec<u8>>,
    },
}

/// A frame on an established link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum PeerMessage {
    /// A consensus message.
    Cluster(ClusterMessage),
    /// Client commands that a follower forwards to its leader, in order.
    Forward {
        /// The replication group.
        group: GroupId,
        /// The term in which the sender believes the receiver to be leader.
        term: Term,
        /// The commands, encoded by `protocol::wire::command`.
        #[serde(deserialize_with = "deserialize_shared_blobs")]
        commands: Vec<Blob>,
    },
    /// Rejects a `Forward` because the receiver is not the leader or has no capacity. The follower then asks its
    /// clients to resend.
    ForwardRefused {
        /// The replication group.
        group: GroupId,
        /// The current term of the rejecting server.
        term: Term,
    },
    /// A copy of each multicast heartbeat, for networks that drop datagrams.
    Heartbeat(Heartbeat),
    /// Presence changes: the names of users who have connected to the sending server (`here`) or disconnected from it
    /// (`gone`). Requires version 5.
    Presence {
        /// Whether `here` lists all connected users instead of only the changes. True in the first `Presence` message
        /// on every link.
        is_all: bool,
        here: Vec<Arc<str>>,
        gone: Vec<Arc<str>>,
    },
    /// The `auth` setting of the sender. Sent on every link of version 6 or later, and again when it changes.
    ConfiguredAuth(AuthMode),
    /// A membership change that the sender has authorized, for the leader. Requires feature level 7.
    ChangeMembers { token: u64, base: LogIndex, change: Box<MemberChange>, author: String },
    /// The result of the `ChangeMembers` with the same token.
    MembersChanged { token: u64, result: Result<Box<MemberList>, ChangeError> },
    /// The cluster-wide settings of the sender. Sent on every link of version 7 or later, and again when they change.
    Settings(Box<AnnouncedSettings>),
    /// A message about the bytes of a file.
    File(FilePeerMessage),
    /// A message about room homes.
    Home(HomeMessage),
    /// The health of the sender. Requires version 8.
    Health(Box<HealthMessage>),
    /// A request for the wall clock, or its response. Requires version 8.
    Clock(ClockMessage),
    /// A user of the sending server is typing. Requires version 8.
    Typing { room: RoomId, thread: Option<Seq>, user: Arc<str> },
    /// The feature level at which the sender holds the cluster, if any. Sent on every link of version 9 or later.
    MaxLevel(Option<FeatureLevel>),
    /// The problems of the sender. Requires version 9.
    Problems(ProblemReport),
    /// What the sender remembers of its cluster's takeover. Sent on every link of version 10 or later, and again when it changes.
    Takeover(Box<TakeoverRecord>),
    /// The leader asks the receiver to verify its copies of all files, once for each token. Requires version 10.
    VerifyFiles { token: u64 },
    /// The sender has verified its copies. As of the entry `applied`, the file table lists only intact ones. Requires version 10.
    FilesVerified { token: u64, applied: LogIndex },
    /// The sender's values in `[oidc]` by key, without the files. Sent on every link of version 10 or later, and again when they
    /// change.
    SignOnRules(Vec<(String, String)>),
}

/// What a server tells the others about its cluster-wide settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AnnouncedSettings {
    /// The values of its configuration file, including the defaults.
    pub file: SettingSet,
    /// The values that the file sets.
    pub written: SettingSet,
    /// The replicated `auth` mode, if the log overrides the files.
    pub logged_auth: Option<AuthMode>,
}

/// Appends a handshake frame to `out`.
pub fn encode_handshake(handshake: &Handshake, out: &mut Vec<u8>) {
    frame::frame(out, |out| encode(handshake, out));
}

/// Decodes a handshake from a frame body.
///
/// # Errors
/// Returns [`Error::Malformed`] if the body is invalid.
pub fn decode_handshake(body: &[u8]) -> Result<Handshake, Error> {
    decode::<_, 4096>(body, "handshake")
}

/// Appends a message frame to `out`.
pub fn encode_message(message: &PeerMessage, out: &mut Vec<u8>) {
    frame::frame(out, |out| {
        let used_fast_path = match message {
            PeerMessage::Cluster(message) => append::encode(message, out),
            PeerMessage::Forward { .. }
            | PeerMessage::ForwardRefused { .. }
            | PeerMessage::Heartbeat(_)
            | PeerMessage::ChangeMembers { .. }
            | PeerMessage::MembersChanged { .. }
            | PeerMessage::ConfiguredAuth(_)
            | PeerMessage::Clock(_)
            | PeerMessage::Settings(_)
            | PeerMessage::File(_)
            | PeerMessage::Home(_)
            | PeerMessage::Health(_)
            | PeerMessage::MaxLevel(_)
            | PeerMessage::Problems(_)
            | PeerMessage::Takeover(_)
            | PeerMessage::VerifyFiles { .. }
            | PeerMessage::FilesVerified { .. }
            | PeerMessage::SignOnRules(_)
            | PeerMessage::Typing { .. }
            | PeerMessage::Presence { .. } => false,
        };
        if !used_fast_path {
            encode(message, out);
        }
    });
}

/// Decodes a message from a frame body.
///
/// # Errors
/// Returns [`Error::Malformed`] if the body is invalid.
pub fn decode_message(body: &[u8]) -> Result<PeerMessage, Error> {
    match append::decode(body) {
        Some(append) => Ok(PeerMessage::Cluster(append)),
        None => decode::<_, { 8 * limits::PEER_FRAME_BYTES_MAX }>(body, "peer message"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::{
        AppendResult, CheckpointId, Entry, EntryKind, GroupHeartbeat, HeartbeatFlags, LogPosition,
    };
    use crate::types::{ClusterId, ServerId};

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
        let hex = hex::encode(&out);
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
            (ClusterMessage::Removed { directory: crate::types::DirectoryId(7) }, "001307"),
            (
                ClusterMessage::Obsolete {
                    directory: crate::types::DirectoryId(7),
                    at: LogPosition { term: Term(2), index: LogIndex(3) },
                    address: None,
                },
                "001407020300",
            ),
            (ClusterMessage::LeaderDurable { group, term, index: LogIndex(9) }, "0015000209"),
        ];
        for (message, golden) in messages {
            let mut out = Vec::new();
            let message = PeerMessage::Cluster(message);
            encode_message(&message, &mut out);
            let body = &out[frame::LENGTH_BYTES..];
            let hex = hex::encode(body);
            assert_eq!(hex, golden, "{message:?}");
            assert_eq!(decode_message(body), Ok(message));
        }
    }

    #[test]
    fn golden_bytes_of_presence() {
        let presence = PeerMessage::Presence { is_all: true, here: vec!["ann".into()], gone: vec!["bob".into()] };
        let mut out = Vec::new();
        encode_message(&presence, &mut out);
        let body = &out[frame::LENGTH_BYTES..];
        assert_eq!(body, b"\x04\x01\x01\x03ann\x01\x03bob");
        assert_eq!(decode_message(body), Ok(presence));
    }

    #[test]
    fn golden_bytes_of_file_messages() {
        use crate::protocol::wire::files::PieceRequest;
        let (file, hash) = (crate::types::FileId(7), crate::model::FileHash([0xab; 32]));
        let piece = PieceRequest { file, index: 2, content: None, is_verified: true };
        let messages = [
            (FilePeerMessage::Offer { file, pieces: 3 }, "09000703".to_owned()),
            (FilePeerMessage::Declined { file }, "090107".to_owned()),
            (FilePeerMessage::Fetch { token: 5, piece }, "09020507020001".to_owned()),
            (
                FilePeerMessage::Piece { token: 5, piece, hash, bytes: Blob::new(b"ab") },
                format!("09030507020001{}026162", "ab".repeat(32)),
            ),
            (FilePeerMessage::Unavailable { token: 5 }, "090405".to_owned()),
            (FilePeerMessage::Dial, "0905".to_owned()),
        ];
        for (message, golden) in messages {
            let (message, mut out) = (PeerMessage::File(message), Vec::new());
            encode_message(&message, &mut out);
            assert_eq!(hex::encode(&out[frame::LENGTH_BYTES..]), golden);
            assert_eq!(decode_message(&out[frame::LENGTH_BYTES..]), Ok(message));
        }
    }

    #[test]
    fn golden_bytes_of_the_configured_auth() {
        let (message, mut out) = (PeerMessage::ConfiguredAuth(AuthMode::Closed), Vec::new());
        encode_message(&message, &mut out);
        assert_eq!(out[frame::LENGTH_BYTES..], [5, 2]);
        assert_eq!(decode_message(&[5, 2]), Ok(message));
    }

    #[test]
    fn golden_bytes_of_sign_on_rules() {
        let (message, mut out) = (PeerMessage::SignOnRules([("a".into(), "bc".into())].into()), Vec::new());
        encode_message(&message, &mut out);
        assert_eq!(out[frame::LENGTH_BYTES..], *b"\x13\x01\x01a\x02bc");
        assert_eq!(decode_message(&out[frame::LENGTH_BYTES..]), Ok(message));
    }

    #[test]
    fn golden_bytes_of_a_heartbeat() {
        let server3 = ServerId::new("server3").unwrap();
        let heartbeat = PeerMessage::Heartbeat(Heartbeat {
            flags: HeartbeatFlags { formed: true, fit: true, stopping: false },
            links: vec![server3],
            groups: vec![GroupHeartbeat {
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
        let hex = hex::encode(body);
        assert_eq!(hex, "030101000107736572766572330100020107736572766572330209080706");
        assert_eq!(decode_message(body), Ok(heartbeat));
    }

    #[test]
    fn rejects_truncated_messages() {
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
