//! Log entries, and the messages and datagrams that servers use to replicate them. The order of variants and fields is
//! part of the wire format, so add new variants at the end.

use serde::{Deserialize, Serialize};

use crate::model::MemberAddress;
use crate::types::{Blob, Boot, ClusterId, DirectoryId, GroupId, LogIndex, RingPosition, ServerId, Term};

/// One entry of a group's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry {
    pub index: LogIndex,
    /// The term of the leader that created the entry.
    pub term: Term,
    pub kind: EntryKind,
    pub payload: Blob,
}

impl Entry {
    pub(crate) fn position(&self) -> LogPosition {
        LogPosition { term: self.term, index: self.index }
    }
}

/// The type of an entry's payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum EntryKind {
    /// The empty entry that a leader appends at the start of its term.
    Noop,
    /// A [`Membership`](crate::model::Membership), encoded by `consensus::members`.
    Members,
    /// Commands for the state machine.
    Command,
}

impl EntryKind {
    /// Returns the number that represents this kind on disk, on the wire and in the chain checksum.
    #[must_use]
    pub fn number(self) -> u8 {
        match self {
            EntryKind::Noop => 0,
            EntryKind::Members => 1,
            EntryKind::Command => 2,
        }
    }

    #[must_use]
    pub fn from_number(number: u8) -> Option<EntryKind> {
        [EntryKind::Noop, EntryKind::Members, EntryKind::Command].into_iter().find(|kind| kind.number() == number)
    }
}

/// An entry's term and index. Ordered by term first, which is how elections compare logs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LogPosition {
    pub term: Term,
    pub index: LogIndex,
}

/// The servers that formed a cluster. See [`Membership`](crate::model::Membership) for the general form.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterMembers {
    /// The random id assigned when the cluster was formed.
    pub cluster: ClusterId,
    /// The members, sorted by id.
    pub members: Vec<ClusterMember>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterMember {
    pub id: ServerId,
    pub ring: RingPosition,
    /// The member's data directory. Its votes and responses count only while it uses this directory.
    pub directory: DirectoryId,
}

/// A consensus message, sent over a peer link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClusterMessage {
    /// A keepalive, sent to any peer when nothing else was sent to it for a heartbeat interval.
    Ping,
    /// Sent by a prospective candidate to ask all members whether they would vote for it. It does not change the
    /// receiver's term or vote.
    PreVote {
        group: GroupId,
        /// The term that the sender would campaign for.
        term: Term,
        last: LogPosition,
        /// The sender's ring position. An eligible server that outranks the sender rejects the request and campaigns
        /// itself.
        ring: RingPosition,
        /// Set during a leadership transfer to the sender, so that voters grant the vote even if they have an active
        /// leader.
        transfer: bool,
    },
    /// The response to a `PreVote`.
    PreVoteAnswer {
        group: GroupId,
        /// The requested term if granted, otherwise the voter's current term.
        term: Term,
        /// Whether the voter would vote for the requester.
        granted: bool,
        refusal: PreVoteRejection,
    },
    /// Sent by a candidate to all other members (Raft's RequestVote).
    Vote {
        group: GroupId,
        term: Term,
        last: LogPosition,
        /// See `PreVote`.
        transfer: bool,
    },
    /// The response to a `Vote`. A granted vote is sent only after the term and vote are durable.
    VoteAnswer {
        group: GroupId,
        term: Term,
        /// Whether the vote was granted.
        granted: bool,
    },
    /// Sent by the leader to a follower (Raft's AppendEntries). Without entries it serves as a heartbeat or announces a
    /// new commit index.
    Append {
        group: GroupId,
        term: Term,
        /// The entry before the first of `entries`.
        prev: LogPosition,
        /// The chain checksum up to and including `prev`, or 0 if the leader does not know it.
        prev_chain: u32,
        /// The leader's commit index.
        commit: LogIndex,
        /// The leader's current round number, a counter that it uses to confirm its leadership. The follower echoes the
        /// number in its response, which proves that it heard from the leader after the round started.
        round: u64,
        /// Consecutive entries after `prev`.
        entries: Vec<Entry>,
    },
    /// The response to an `Append`. A follower sends it when more entries have become durable or when it sees a new
    /// round number. It also responds to every heartbeat, even if nothing has changed.
    AppendAnswer {
        group: GroupId,
        term: Term,
        /// The highest round that the follower has seen from the leader in this term.
        round: u64,
        /// Whether the logs match.
        result: AppendResult,
    },
    /// Sent by the leader to make the transfer target start an election immediately (Raft's TimeoutNow).
    TransferNow { group: GroupId, term: Term },
    /// Sent by a follower to ask the leader for a read index. Once the follower has applied the log up to that index,
    /// its state includes everything committed so far.
    ReadIndex {
        group: GroupId,
        /// Chosen by the requester and echoed in the response.
        id: u64,
    },
    /// The response to a `ReadIndex`.
    ReadIndexAnswer {
        group: GroupId,
        id: u64,
        /// `None` if the responder is not the leader.
        index: Option<LogIndex>,
    },
    /// Sent by a member to give the first log entry to a member whose log is empty.
    Form {
        /// The initial membership, which is entry 1 of every group's log.
        members: ClusterMembers,
    },
    /// The first frame on a link. It is sent again once the sender has joined a cluster. Bootstrap uses it to verify
    /// that every server has an empty log, because datagrams may not get through.
    Hello {
        /// The sender's cluster id, or 0 if the sender has not joined a cluster yet.
        cluster: ClusterId,
        /// A digest of the ids and ring positions in the sender's configuration.
        members: u64,
        /// Whether the sender's data directory replaces an earlier one. Such a server never bootstraps a cluster, even
        /// if its log is empty.
        replaced: bool,
    },
    /// Sent by a server with unreadable entries to request them from a peer. The peer returns only entries that it
    /// knows to be committed.
    Fetch { group: GroupId, from: LogIndex, to: LogIndex },
    /// The response to a `Fetch`.
    Fetched {
        group: GroupId,
        /// The first requested index.
        from: LogIndex,
        /// Consecutive committed entries starting at `from`, possibly fewer than requested. Empty if the sender does
        /// not have the entry at `from`.
        entries: Vec<Entry>,
    },
    /// A checkpoint chunk (Raft's InstallSnapshot). The leader sends a checkpoint when a follower needs entries that
    /// have been trimmed from the leader's log.
    Checkpoint {
        group: GroupId,
        term: Term,
        id: CheckpointId,
        /// The chunk's offset in the checkpoint's portable encoding.
        offset: u64,
        /// The chunk. An empty chunk asks how many bytes the follower already has.
        bytes: Blob,
    },
    /// The response to a `Checkpoint`, reporting how many bytes the follower has.
    CheckpointAnswer {
        group: GroupId,
        term: Term,
        id: CheckpointId,
        /// The offset of the next chunk, or the total size once the checkpoint is installed.
        next: u64,
    },
    /// Announces that an entry is committed. Sent when a link comes up and with each pre-vote response. A receiver that
    /// has the same entry advances its commit index.
    Committed { group: GroupId, at: LogPosition },
    /// Sent by the leader to a member whose log no longer contains an entry that the member had acknowledged. The
    /// member's disk has lost data, so it must quarantine its data directory and restart with an empty one. It cannot
    /// vote until it is admitted again.
    LogLost { group: GroupId, term: Term, acknowledged: LogIndex },
    /// Like `TransferNow`, but requested by an operator. The target keeps leadership for a while, even if another
    /// server has a higher ring position. Requires feature level 5.
    TransferChosen { group: GroupId, term: Term },
    /// Tells a server that a committed membership entry has removed it. Requires feature level 7.
    Removed { directory: DirectoryId },
    /// Sent by a leader with a confirmed quorum to a member whose data directory has been replaced. Requires version 8.
    Obsolete {
        directory: DirectoryId,
        /// The committed membership entry, which lists another directory.
        at: LogPosition,
        /// The member's address in that entry, if it has one.
        address: Option<Box<MemberAddress>>,
    },
    /// Sent by the leader after a sync, to each follower that forms a quorum with it. The follower can then commit the
    /// entries up to `index` as soon as they are durable on its own disk. Requires version 10.
    LeaderDurable { group: GroupId, term: Term, index: LogIndex },
}

/// The reason why a pre-vote was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum PreVoteRejection {
    /// The pre-vote was granted.
    None,
    /// The voter has an active leader on a working link.
    HasLeader,
    /// The requester's log is behind.
    LogBehind,
    /// The voter has a higher priority than the requester and will campaign instead.
    Outranked,
    /// The requester's term is behind.
    TermBehind,
}

/// The outcome of an append: whether the follower's log matches the leader's at the append's `prev` position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AppendResult {
    /// The log matches up to `received` and is durable on the follower up to `durable`.
    Matched { received: LogIndex, durable: LogIndex },
    /// The log does not match. The leader searches for the last common entry at or before `hint`.
    Mismatch {
        /// The rejected `prev` index, which lets the leader recognize stale responses.
        refused: LogIndex,
        /// The follower's last entry that could match.
        hint: LogPosition,
    },
    /// The follower has an unreadable entry at or before `prev`. It cannot fetch the entry from a peer, because the
    /// entry is not known to be committed or no server has it. The leader must resend the log starting at `from`, and
    /// must no longer count those entries as durable on the follower.
    Damaged { from: LogIndex },
}

/// The status that a server multicasts on every heartbeat interval and immediately after a change. It is also sent over
/// the links.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Heartbeat {
    pub flags: HeartbeatFlags,
    /// The servers to which the sender has a working peer link.
    pub links: Vec<ServerId>,
    /// One element per group.
    pub groups: Vec<GroupHeartbeat>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HeartbeatFlags {
    /// The sender belongs to a formed cluster.
    pub formed: bool,
    /// The sender is able to lead: it can vote, its disk works and has free space, its log has no unreadable entries,
    /// and its state machine is keeping up with the log.
    pub fit: bool,
    pub stopping: bool,
}

/// The per-group part of a heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GroupHeartbeat {
    pub group: GroupId,
    pub term: Term,
    pub leader: Option<ServerId>,
    pub last: LogPosition,
    pub commit: LogIndex,
    /// The sender's latest state digest and the log index at which it was computed. The index is a multiple of
    /// `limits::DIGEST_INTERVAL`, or that of a step of retention.
    pub digest: (LogIndex, u64),
}

/// The contents of a datagram. Every datagram goes to all servers, by multicast or unicast.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Datagram {
    Heartbeat(Heartbeat),
    /// A Le Lann–Chang–Roberts election token, addressed to the sender's successor on the ring of live servers.
    Token {
        to: ServerId,
        group: GroupId,
        token: RingToken,
    },
}

/// The token of a ring election (Le Lann 1977, Chang and Roberts 1979). Each server forwards the token to its successor
/// only if the token's candidate has a higher priority than the server itself. If the token travels all the way around
/// the ring, its candidate becomes the nominee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RingToken {
    /// The candidate, which is the server that created the token.
    pub origin: ServerId,
    /// The term that this election is for: one higher than the term whose leader was lost. Tokens from earlier rounds
    /// are stale.
    pub round: Term,
    /// The candidate's last log position. Candidates are compared by this first.
    pub last: LogPosition,
    /// The candidate's ring position, which breaks ties.
    pub ring: RingPosition,
    /// The number of hops so far, at most twice the number of servers.
    pub hops: u16,
}

/// The sender of a datagram or handshake. Verified before anything reaches the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SenderIdentity {
    /// The sender's cluster id, or 0 if the cluster is not formed yet.
    pub cluster: ClusterId,
    /// A digest of the configured servers. Servers with different digests must not communicate.
    pub members: u64,
    pub server: ServerId,
    pub directory: DirectoryId,
    pub boot: Boot,
}

/// Raft's persistent state other than the entries. A vote is made durable before it is sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct HardState {
    /// The highest term that the server has seen.
    pub term: Term,
    /// The candidate that this server voted for in `term`, with its data directory.
    pub vote: Option<(ServerId, DirectoryId)>,
    /// The last known commit index.
    pub commit: LogIndex,
}

/// A record in the on-disk log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Record {
    /// Replaces the group's previous hard state.
    State { group: GroupId, state: HardState },
    /// Replaces the group's entries at this index and above.
    Entry {
        group: GroupId,
        entry: Entry,
        /// The chain checksum up to and including this entry, or 0 if unknown. The checksum is unknown if the log was
        /// truncated to an entry that is not in memory (for example after a restart) and the leader could not supply
        /// the checksum either.
        chain: u32,
    },
    /// Replaces one unreadable entry and leaves the later entries in place.
    Fill {
        group: GroupId,
        /// The committed entry, as received from another server.
        entry: Entry,
        /// The chain checksum up to and including it; 0 if unknown.
        chain: u32,
    },
    /// Resets the log so that it continues after a durable checkpoint. All previously written entries are discarded.
    Base {
        group: GroupId,
        /// The last entry covered by the checkpoint.
        at: LogPosition,
        /// The chain checksum up to and including `at`.
        chain: u32,
        /// The membership entry that is active at `at`.
        members: Entry,
    },
}

/// The state of one group as recovered from disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Recovered {
    /// The last hard state, with the highest commit index found in any record.
    pub state: HardState,
    /// The position just before the first entry in the log, or 0 if nothing has been trimmed. Entries up to and
    /// including this position have been trimmed and are covered by a checkpoint.
    pub base: LogPosition,
    /// The chain checksum up to and including `base`; 0 if unknown.
    pub base_chain: u32,
    pub last: LogPosition,
    /// The chain checksum up to and including the last entry; 0 if unknown.
    pub last_chain: u32,
    /// The first index of each term in the log, in ascending order. The term of `base` may have started before the
    /// listed index, because its earlier entries have been trimmed.
    pub terms: Vec<(LogIndex, Term)>,
    /// The membership entries in ascending order. The list starts with the last one that was committed before the
    /// oldest segment was created, and includes all later ones.
    pub members: Vec<Entry>,
    /// Unreadable entries after `base`, in ascending order.
    pub holes: Vec<Hole>,
}

/// A log entry that cannot be read from disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Hole {
    pub index: LogIndex,
    /// `None` if the term cannot be determined from what is left of the record.
    pub term: Option<Term>,
}

/// Identifies a checkpoint. Checkpoints with the same id are byte-identical, regardless of which server created them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CheckpointId {
    /// The last entry covered by the checkpoint.
    pub at: LogPosition,
    /// The chain checksum up to and including that entry.
    pub chain: u32,
    /// The state digest.
    pub digest: u64,
    /// The size of the portable encoding.
    pub bytes: u64,
    /// The CRC-32C of the portable encoding.
    pub check: u32,
}
