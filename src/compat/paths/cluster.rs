//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::cluster`.

pub use crate::consensus::{
    Cluster, ClusterOutput, ClusterOutput as Output, PeerStatus as Sight, ReadPurpose as Purpose, ReadPurpose,
    ReplicaIdentity as Identity, ReplicaIdentity, ReplicaRole,
};
pub use crate::model::Role;

pub mod chain {
    pub use crate::consensus::chain::chain;
}

pub mod members {
    pub use crate::consensus::members::{decode_members, encode_members};
}

pub mod message {
    pub use crate::consensus::message::{
        AppendResult, CheckpointId, ClusterMember, ClusterMember as Member, ClusterMembers, ClusterMembers as Members,
        ClusterMessage, ClusterMessage as Message, Datagram, Entry, EntryKind, GroupHeartbeat as GroupBeat, HardState,
        Heartbeat, HeartbeatFlags as Flags, Hole, LogPosition, PreVoteRejection as PreVoteRefusal,
        PreVoteRejection as Refusal, Record, Recovered, RingToken as Token, SenderIdentity as Sender, SenderIdentity,
    };
}
