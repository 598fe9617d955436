//! The servers of a cluster, and changes to them. The order of variants and fields is part of the native protocol.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::types::{ClusterId, DirectoryId, FileId, RingPosition, ServerId};

/// The code of the leader's problem that says why a change of the members waits for files.
pub(crate) const CHANGE_WAITING: &str = "change_waiting";

/// The contents of a membership entry in the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Membership {
    pub cluster: ClusterId,
    /// Sorted by id. At least one is a voter.
    pub members: Vec<Member>,
    /// The data directories that were most recently removed or replaced, oldest first.
    pub retired: Vec<DirectoryId>,
    /// The change that produced this membership. `None` if the servers are still those that formed the cluster, in
    /// which case all are voters and the configuration files have their addresses.
    pub change: Option<ChangeRecord>,
}

impl Membership {
    #[must_use]
    pub fn member(&self, id: ServerId) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| member.role == MemberRole::Voter)
    }

    /// Returns whether the log, rather than the configuration files, lists the servers and their addresses.
    #[must_use]
    pub fn is_dynamic(&self) -> bool {
        self.change.is_some()
    }
}

/// What the audit log says about a membership change.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChangeRecord {
    /// Who requested the change. Empty if the leader made it by itself.
    pub author: String,
    /// What changed, as a predicate such as "added server4 as a learner".
    pub summary: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    pub id: ServerId,
    pub ring: RingPosition,
    /// The member's votes and responses count only while it uses this data directory.
    pub directory: DirectoryId,
    pub role: MemberRole,
    /// `Some` exactly if the membership [is dynamic](Membership::is_dynamic).
    pub address: Option<MemberAddress>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberRole {
    /// Counts toward the quorum.
    Voter,
    /// Becomes a voter once it has caught up and the number of voters would be odd.
    Learner,
    /// Serves clients without voting, until an operator promotes it.
    Replica,
    /// Has lost its vote, and is dropped once that change is committed.
    Leaving,
}

impl MemberRole {
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            MemberRole::Voter => "voter",
            MemberRole::Learner => "learner",
            MemberRole::Replica => "replica",
            MemberRole::Leaving => "leaving",
        }
    }
}

/// Where other servers and clients reach a member. The fields are the keys of `[[server]]` with the same names.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MemberAddress {
    pub host: String,
    pub client_port: u16,
    pub http_port: Option<u16>,
    pub heartbeat_port: u16,
    pub peer_port: u16,
    pub public_client_address: Option<String>,
    pub public_http_address: Option<String>,
}

/// A change to the membership. Each takes one log entry, and repeating it has no effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MemberChange {
    /// Adds a server as a learner or replica. For a member that has lost its data directory, only updates the address.
    Join {
        id: ServerId,
        ring: RingPosition,
        directory: DirectoryId,
        address: MemberAddress,
        is_replica: bool,
    },
    /// Turns learners or replicas into voters.
    Promote(Vec<ServerId>),
    /// Takes the vote from voters, which are then `Leaving`, and drops any other members.
    Remove(Vec<ServerId>),
    /// Promotes `new` and removes `old` in one step.
    Replace {
        old: ServerId,
        new: ServerId,
    },
    /// Accepts the new data directory of a member that has lost its old one and caught up again.
    Admit {
        id: ServerId,
        directory: DirectoryId,
    },
    SetAddress {
        id: ServerId,
        address: MemberAddress,
    },
    /// Removes those of the files that no connected member has, so that other changes need not wait for them. Their messages
    /// remain. It changes no member, and fails with [`ChangeError::MissingFiles`] as long as there are such files. A server
    /// before 0.5.0 closes the connection.
    AbandonFiles(Vec<FileId>),
}

/// Why the leader did not start a [`MemberChange`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ChangeError {
    NotLeader,
    /// Another change or a leadership transfer is in progress, or the leader was just elected. Retry shortly.
    Busy,
    /// The membership has changed since the entry that the request builds on.
    Outdated,
    /// This server would become a voter, but has not caught up yet.
    CatchingUp(ServerId),
    /// The change is invalid or would lose the quorum. Carries the reason.
    Rejected(String),
    /// This many files are not at a majority of the new voters yet. Retry while the servers copy them.
    CopyingFiles(u64),
    /// No connected member has these files, and possibly more. Only [`MemberChange::AbandonFiles`] fails in this way.
    MissingFiles(Vec<FileId>),
}

impl fmt::Display for ChangeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ChangeError::NotLeader => f.write_str("this server is not the leader"),
            ChangeError::Busy => f.write_str("another membership or leadership change is in progress"),
            ChangeError::Outdated => f.write_str("the membership has changed since the request was made"),
            ChangeError::CatchingUp(id) => write!(f, "{id} has not caught up yet"),
            ChangeError::Rejected(reason) => f.write_str(reason),
            ChangeError::CopyingFiles(count) => {
                write!(f, "{count} file(s) must first be copied to a majority of the new voters")
            }
            ChangeError::MissingFiles(files) => {
                write!(f, "no connected server has {}", crate::model::list_files(files.len() as u64, files))
            }
        }
    }
}
