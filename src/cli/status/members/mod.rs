//! `syncnetctl member`: lists the members, or repeats a change until the leader confirms that it is complete.

mod address;
mod output;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::exchange::{Denial, Endpoint, REQUEST_ID, StatusClient, try_round_trip};
use super::query::survey;
use crate::cli::args::member::{MemberCommand, RequestedChange};
pub use crate::client::members::JoinError as MemberError;
use crate::limits;
use crate::model::{ChangeError, MemberChange, MemberList, MemberRole, Problem, Request, Response, Role, Severity};
use crate::types::{FeatureLevel, FileId, ServerId, Span};

/// Runs a command, and returns its output. While it waits, it passes lines of text to `progress`.
///
/// # Errors
/// Fails if the change is rejected, or if the cluster does not complete it in time.
pub fn run(
    command: &MemberCommand,
    servers: &[String],
    timeout: Span,
    client: &StatusClient,
    progress: &mut dyn FnMut(&str),
) -> Result<String, MemberError> {
    let mut cluster = ClusterAccess { addresses: servers.to_vec(), endpoints: VecDeque::new(), timeout, client };
    let before = cluster.first_list()?;
    let health = cluster.health(&before);
    let Some(change) = &command.change else {
        return Ok(if command.json { output::json(&before, &health, None) } else { output::table(&before, &health) });
    };
    change.check_ids(&before)?;
    let dismissed: Vec<_> = change.ids().1.iter().copied().filter(|id| health.awaited.contains(id)).collect();
    let abandoned_files = if command.accepts_file_loss { cluster.abandon_files(progress)? } else { Vec::new() };
    let after = cluster.repeat(|cluster| cluster.attempt(change), progress)?;
    if let RequestedChange::SetAddress(id, _) = change
        && let Some(warning) = address::warning(*id, &after, timeout)
    {
        progress(&warning);
    }
    let health = cluster.health(&after);
    // The leader of an earlier release does not wait for the files of a stopped server.
    let is_needed = |id: &ServerId| health.may_lack_files && before.state(*id).is_none_or(|state| state.lag.is_none());
    let needed: Vec<ServerId> = change.ids().1.iter().copied().filter(is_needed).collect();
    for id in &needed {
        progress(&format!(
            "warning: if `syncnetctl status` names lost files, copy them from {id}; see docs/operate/lost-file.md"
        ));
    }
    let is_changed = !change.is_complete(&before) || !dismissed.is_empty();
    let outcome = output::Outcome { is_changed, needed, dismissed, abandoned_files };
    Ok(if command.json {
        output::json(&after, &health, Some(&outcome))
    } else {
        output::result(change, &after, &health, &outcome)
    })
}

impl RequestedChange {
    /// Returns the servers that must be members, and those that may also have been removed.
    fn ids(&self) -> (&[ServerId], &[ServerId]) {
        match self {
            RequestedChange::Remove(ids) => (&[], ids),
            RequestedChange::Replace { old, new } => (std::slice::from_ref(new), std::slice::from_ref(old)),
            RequestedChange::Promote(ids) => (ids, &[]),
            RequestedChange::SetAddress(id, _) => (std::slice::from_ref(id), &[]),
        }
    }

    fn check_ids(&self, list: &MemberList) -> Result<(), MemberError> {
        let (staying, going) = self.ids();
        let mut ids = staying.iter().chain(going.iter().filter(|id| !list.removed.contains(id)));
        ids.find(|id| list.state(**id).is_none()).map_or(Ok(()), |id| Err(not_a_member(*id, list)))
    }

    fn to_change(&self, list: &MemberList) -> Result<MemberChange, MemberError> {
        Ok(match self {
            RequestedChange::Remove(ids) => MemberChange::Remove(ids.clone()),
            RequestedChange::Replace { old, new } => MemberChange::Replace { old: *old, new: *new },
            RequestedChange::Promote(ids) => MemberChange::Promote(ids.clone()),
            RequestedChange::SetAddress(id, update) => {
                let old = list.state(*id).ok_or_else(|| not_a_member(*id, list))?;
                MemberChange::SetAddress { id: *id, address: update.applied_to(&old.address) }
            }
        })
    }

    fn is_complete(&self, list: &MemberList) -> bool {
        if let RequestedChange::SetAddress(id, update) = self {
            return list.state(*id).is_some_and(|state| update.applied_to(&state.address) == state.address);
        }
        self.candidates(list).next().is_none() && self.ids().1.iter().all(|id| list.membership.member(*id).is_none())
    }

    /// Returns the servers that the change has yet to make voters.
    fn candidates(&self, list: &MemberList) -> impl Iterator<Item = ServerId> {
        let ids = if let RequestedChange::SetAddress(..) = self { &[] } else { self.ids().0 };
        ids.iter().copied().filter(|id| list.membership.member(*id).is_none_or(|it| it.role != MemberRole::Voter))
    }
}

fn not_a_member(id: ServerId, list: &MemberList) -> MemberError {
    let members = ServerId::list(list.states.iter().map(|state| state.id));
    MemberError::Rejected(format!("{id} is not a member; the members are {members}"))
}

/// The result of one attempt to make a change.
enum Attempt {
    Complete(Box<MemberList>),
    /// The cluster is working on the change, which may take any time.
    InProgress(String),
    /// The change cannot be made now. The command fails with this error if that lasts.
    Blocked(MemberError),
}

/// Sends requests to one server at a time, and moves on when it fails.
struct ClusterAccess<'a> {
    /// The given addresses, and those learned since.
    addresses: Vec<String>,
    /// The servers that responded to the last survey and have not failed since, best first.
    endpoints: VecDeque<Endpoint>,
    timeout: Span,
    client: &'a StatusClient,
}

impl ClusterAccess<'_> {
    /// Returns the list of the best server that has one.
    fn first_list(&mut self) -> Result<Box<MemberList>, MemberError> {
        loop {
            match self.list() {
                Err(MemberError::Unavailable(_)) if !self.endpoints.is_empty() => {}
                result => return result,
            }
        }
    }

    /// Has the leader remove the files that no connected server has. Each is listed before it is given up.
    fn abandon_files(&mut self, progress: &mut dyn FnMut(&str)) -> Result<Vec<FileId>, MemberError> {
        let (mut all, mut page) = (Vec::new(), Vec::new());
        loop {
            let mut next = Vec::new();
            let attempt = |cluster: &mut Self| {
                let list = cluster.list()?;
                Ok(match cluster.request_change(&list, MemberChange::AbandonFiles(page.clone()))? {
                    Ok(list) => Attempt::Complete(list),
                    Err(ChangeError::MissingFiles(files)) => {
                        next = files;
                        Attempt::Complete(list)
                    }
                    Err(error) => cluster.failed_attempt(error)?,
                })
            };
            self.repeat(attempt, progress)?;
            if next.is_empty() {
                return Ok(all);
            }
            let ids = Vec::from_iter(next.iter().map(FileId::to_string)).join(", ");
            progress(&format!("warning: giving up the files that no connected server has, with the IDs {ids}"));
            all.extend(&next);
            page = next;
        }
    }

    /// Repeats an attempt until it is complete, or has been blocked for too long.
    fn repeat(
        &mut self,
        mut attempt: impl FnMut(&mut Self) -> Result<Attempt, MemberError>,
        progress: &mut dyn FnMut(&str),
    ) -> Result<Box<MemberList>, MemberError> {
        let duration = |span: Span| Duration::from_micros(span.0);
        let (mut progressed_at, mut reported_at, mut reported) = (Instant::now(), Instant::now(), String::new());
        loop {
            let state = match attempt(self) {
                Ok(Attempt::Complete(list)) => return Ok(list),
                Ok(Attempt::InProgress(state)) => {
                    progressed_at = Instant::now();
                    state
                }
                Ok(Attempt::Blocked(error)) | Err(error @ MemberError::Unavailable(_)) => {
                    if progressed_at.elapsed() >= duration(limits::MEMBER_CHANGE_PATIENCE.max(self.timeout)) {
                        return Err(error);
                    }
                    format!("waiting: {error}")
                }
                Err(error) => return Err(error),
            };
            if state != reported && reported_at.elapsed() >= duration(limits::MEMBER_PROGRESS_INTERVAL) {
                progress(&state);
                (reported_at, reported) = (Instant::now(), state);
            }
            std::thread::sleep(duration(limits::MEMBER_CHANGE_RETRY_DELAY));
        }
    }

    /// Requests the change even if the server's list already shows it, because only the leader's response is current.
    fn attempt(&mut self, change: &RequestedChange) -> Result<Attempt, MemberError> {
        let list = self.list()?;
        let result = self.request_change(&list, change.to_change(&list)?)?;
        let lag = |id| list.state(id).and_then(|state| state.lag);
        Ok(match result {
            Ok(list) if change.is_complete(&list) => Attempt::Complete(list),
            Ok(_) => Attempt::InProgress(format!("dropping {}", ServerId::list(change.ids().1.iter().copied()))),
            Err(error @ ChangeError::CatchingUp(id)) => match lag(id) {
                Some(lag) => Attempt::InProgress(format!("{id} is catching up: {}", output::entries_behind(lag))),
                None => Attempt::Blocked(MemberError::Rejected(error.to_string())),
            },
            Err(error @ ChangeError::CopyingFiles(_)) => Attempt::InProgress(match self.health(&list).waiting_change {
                Some(Problem { severity: Severity::Note, cause, .. }) => cause,
                Some(Problem { cause, remedy, .. }) => format!("{cause}: {remedy}"),
                None => error.to_string(),
            }),
            // A server that has just joined needs a moment to connect.
            Err(ChangeError::Rejected(reason)) if change.candidates(&list).any(|id| lag(id).is_none()) => {
                Attempt::Blocked(MemberError::Rejected(reason))
            }
            Err(error) => self.failed_attempt(error)?,
        })
    }

    fn request_change(
        &mut self,
        list: &MemberList,
        change: MemberChange,
    ) -> Result<Result<Box<MemberList>, ChangeError>, MemberError> {
        let request = Request::ChangeMembers { id: REQUEST_ID, base: list.index, change: change.into() };
        self.request(&request, |response| match response {
            Response::MembersChanged { id: REQUEST_ID, result } => Some(result),
            _ => None,
        })
    }

    fn failed_attempt(&mut self, error: ChangeError) -> Result<Attempt, MemberError> {
        Ok(match error {
            ChangeError::Rejected(reason) => return Err(MemberError::Rejected(reason)),
            ChangeError::NotLeader => {
                self.endpoints.pop_front();
                let reason = "no leader has confirmed the change, which needs a quorum; see `syncnetctl status`";
                Attempt::Blocked(MemberError::Unavailable(reason.to_string()))
            }
            error => Attempt::Blocked(MemberError::Unavailable(error.to_string())),
        })
    }

    /// Asks the server that provided `list` which of its members count.
    fn health(&mut self, list: &MemberList) -> output::ListHealth {
        let row = self.request(&Request::Status { id: REQUEST_ID }, |response| match response {
            Response::Status { id: REQUEST_ID, row, .. } => Some(row),
            _ => None,
        });
        // A follower forwards a change, but only the leader knows what it waits for. The next request looks for it.
        if list.leader.is_some() && row.as_ref().is_ok_and(|row| row.role != Role::Leader) {
            self.endpoints.clear();
        }
        output::ListHealth::new(list, *row.map(|row| row.health).unwrap_or_default())
    }

    fn list(&mut self) -> Result<Box<MemberList>, MemberError> {
        self.request(&Request::Members { id: REQUEST_ID }, |response| match response {
            Response::Members { id: REQUEST_ID, list } => Some(list),
            _ => None,
        })
    }

    fn request<T>(&mut self, request: &Request, pick: impl Fn(Response) -> Option<T>) -> Result<T, MemberError> {
        let endpoint = match self.endpoints.pop_front() {
            Some(endpoint) => endpoint,
            None => self.discover()?,
        };
        match try_round_trip(&endpoint, self.timeout, self.client, request, pick) {
            Ok(Ok(response)) => {
                self.endpoints.push_front(endpoint);
                Ok(response)
            }
            Ok(Err(Denial(code))) => Err(MemberError::Rejected(format!(
                "{code}; changing the members needs an administrator, or a configuration (--config) with the cluster secret"
            ))),
            Err(error) => Err(MemberError::Unavailable(format!("{}: {error}", endpoint.address))),
        }
    }

    /// Surveys the cluster. Returns the leader, or else the server that knows the most, and remembers the others.
    fn discover(&mut self) -> Result<Endpoint, MemberError> {
        let survey = survey(&self.addresses, self.timeout, self.client);
        if survey.cluster.is_none() {
            let is_denied = survey.failures.iter().any(|(_, error)| error.denial().is_some());
            let kind = if is_denied { MemberError::Rejected } else { MemberError::Unavailable };
            return Err(kind(survey.notes().join("; ")));
        }
        let learned = survey.rows.iter().map(|row| row.address.clone()).filter(|it| !self.addresses.contains(it));
        self.addresses.extend(learned.collect::<Vec<_>>());
        let mut online: Vec<_> = survey.online().filter(|(row, _)| row.supports >= FeatureLevel::MEMBERSHIP).collect();
        online.sort_by_key(|(row, _)| (row.serves, row.term, row.role == Role::Leader, row.commit));
        self.endpoints = online.into_iter().rev().map(|(_, endpoint)| endpoint).collect();
        self.endpoints.pop_front().ok_or_else(|| {
            let old = ServerId::list(survey.online().map(|(row, _)| row.id));
            MemberError::Rejected(format!("the servers do not support membership commands: upgrade {old}"))
        })
    }
}
