//! Asks a member of a cluster to add this server.

use std::fmt;
use std::time::{Duration, Instant};

use super::operator_channel::{ChannelError, OperatorChannel};
use crate::limits;
use crate::model::{ChangeError, ErrorCode, MemberChange, MemberList, Membership, Request, Response};
use crate::protocol::wire::peer::VERSIONS;
use crate::types::LogIndex;

/// Why a join or another change of the members failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum JoinError {
    /// A retry cannot succeed until an operator changes something.
    Rejected(String),
    /// The request may or may not have taken effect. Repeat it on a new connection.
    Unavailable(String),
}

impl JoinError {
    /// Returns the exit code of `syncnetctl member`.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            JoinError::Rejected(_) => 1,
            JoinError::Unavailable(_) => 3,
        }
    }
}

impl fmt::Display for JoinError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (JoinError::Rejected(reason) | JoinError::Unavailable(reason)) = self;
        f.write_str(reason)
    }
}

impl std::error::Error for JoinError {}

impl From<ChannelError> for JoinError {
    fn from(error: ChannelError) -> JoinError {
        let kind = if error.is_permanent() { JoinError::Rejected } else { JoinError::Unavailable };
        kind(error.to_string())
    }
}

/// Requests a [`MemberChange::Join`], and returns the committed membership that lists the server, with its index. Waits
/// a few seconds if the cluster has no leader or is busy with another change.
///
/// # Errors
/// Fails if the join is rejected, or if it has no result in time. The message does not name the contacted member.
pub fn join(channel: &mut OperatorChannel, change: MemberChange) -> Result<(LogIndex, Membership), JoinError> {
    let level = match exchange(channel, &Request::Members { id: 1 })? {
        Ok(list) => list.level.0,
        Err(error) => return Err(JoinError::Unavailable(error.to_string())),
    };
    if level > VERSIONS.1 {
        return Err(JoinError::Rejected(format!(
            "the cluster has feature level {level}, but this program supports only {}: upgrade it",
            VERSIONS.1
        )));
    }
    let request = Request::ChangeMembers { id: 2, base: LogIndex(0), change: change.into() };
    let deadline = Instant::now() + Duration::from_micros(limits::JOIN_RETRY_SPAN.0);
    loop {
        match exchange(channel, &request)? {
            Ok(list) => return Ok((list.index, list.membership)),
            Err(ChangeError::Rejected(reason)) => return Err(JoinError::Rejected(reason)),
            Err(_) if Instant::now() < deadline => {
                std::thread::sleep(Duration::from_micros(limits::MEMBER_CHANGE_RETRY_DELAY.0))
            }
            Err(ChangeError::NotLeader) => {
                return Err(JoinError::Unavailable("the server has no contact with a leader".to_string()));
            }
            Err(error) => return Err(JoinError::Unavailable(error.to_string())),
        }
    }
}

fn exchange(
    channel: &mut OperatorChannel,
    request: &Request,
) -> Result<Result<Box<MemberList>, ChangeError>, JoinError> {
    channel.send(request)?;
    loop {
        match channel.receive()? {
            Response::Members { list, .. } => return Ok(Ok(list)),
            Response::MembersChanged { result, .. } => return Ok(result),
            Response::Refused { code: ErrorCode::Busy, text, .. } => return Err(JoinError::Unavailable(text)),
            Response::Refused { text, .. } => return Err(JoinError::Rejected(text)),
            _ => {}
        }
    }
}
