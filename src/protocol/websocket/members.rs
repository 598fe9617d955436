//! The JSON form of the cluster's members, and of the changes to them that the WebSocket protocol offers.

use serde::{Deserialize, Serialize};

use crate::config::join_host_port;
use crate::model::{ChangeError, MemberChange, MemberList, MemberRole};
use crate::types::{LogIndex, ServerId};

/// The other changes need work on a server's machine, and exist only in the native protocol.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum MemberChangeJson {
    Promote(Vec<ServerId>),
    Remove(Vec<ServerId>),
}

impl From<MemberChangeJson> for MemberChange {
    fn from(change: MemberChangeJson) -> MemberChange {
        match change {
            MemberChangeJson::Promote(ids) => MemberChange::Promote(ids),
            MemberChangeJson::Remove(ids) => MemberChange::Remove(ids),
        }
    }
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum MembersResponseJson {
    Members { id: u64, index: LogIndex, leader: Option<ServerId>, members: Vec<MemberJson> },
    MembersError { id: u64, code: &'static str, text: String },
}

#[derive(Serialize)]
pub(super) struct MemberJson {
    id: ServerId,
    role: MemberRole,
    /// The address of its client port.
    address: String,
    lag: Option<u64>,
}

impl MembersResponseJson {
    pub(super) fn new(id: u64, result: Result<&MemberList, &ChangeError>) -> MembersResponseJson {
        let list = match result {
            Ok(list) => list,
            Err(error) => return MembersResponseJson::MembersError { id, code: code(error), text: error.to_string() },
        };
        let members = list.membership.members.iter().filter_map(|member| {
            let state = list.state(member.id)?;
            let address = join_host_port(&state.address.host, state.address.client_port);
            Some(MemberJson { id: member.id, role: member.role, address, lag: state.lag })
        });
        MembersResponseJson::Members { id, index: list.index, leader: list.leader, members: members.collect() }
    }
}

fn code(error: &ChangeError) -> &'static str {
    match error {
        ChangeError::NotLeader => "not_leader",
        ChangeError::Busy => "busy",
        ChangeError::Outdated => "outdated",
        ChangeError::CatchingUp(_) => "catching_up",
        ChangeError::Rejected(_) => "rejected",
        ChangeError::CopyingFiles(_) => "copying_files",
        ChangeError::MissingFiles(_) => "missing_files",
    }
}
