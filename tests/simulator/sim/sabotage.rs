//! Deliberate bugs that prove the invariant checks can fail. Each is injected in the simulated environment; the code
//! under test is not modified.

use syncnet::chat::command::{Command, OpenCommand, ServerCommand};
use syncnet::consensus::message::{AppendResult, ClusterMessage, Entry, EntryKind, PreVoteRejection};
use syncnet::model::{Operation, Request, SequencedOperation};
use syncnet::protocol::native::encode_request;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::protocol::wire::{command, entry};
use syncnet::storage::log::ReadResponse;
use syncnet::storage::maintenance::MaintenanceJob;
use syncnet::types::{Blob, Lsn};

use super::plan::server_id;
use super::world::World;

/// A deliberate bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sabotage {
    /// Disks report syncs as successful without performing them.
    LyingDisks,
    /// The network turns rejected votes into granted ones.
    ForgedVotes,
    /// The network reports a follower's received entries as durable.
    ForgedAppends,
    /// Each client message is sent again with the next sequence number, as if the client renumbered its retries.
    RenumberedRetries,
    /// After a power cut, a machine restarts from a backup of its disk taken at an earlier fault.
    RestoredDisks,
    /// The log reader changes one character of a message, as if it ignored checksums.
    AlteredItems,
    /// A replica that rereads its log misses the commands that open sessions.
    ForgottenSessions,
    /// At a checkpoint, the digest of the in-memory state differs from the digest computed from the log, as it would
    /// after memory corruption.
    OtherStates,
    /// Servers send each client's events to the next client, which may not be authorized to read them.
    MixedUpReaders,
}

pub const SABOTAGES: [Sabotage; 9] = [
    Sabotage::LyingDisks,
    Sabotage::ForgedVotes,
    Sabotage::ForgedAppends,
    Sabotage::RenumberedRetries,
    Sabotage::RestoredDisks,
    Sabotage::AlteredItems,
    Sabotage::ForgottenSessions,
    Sabotage::OtherStates,
    Sabotage::MixedUpReaders,
];

impl Sabotage {
    pub fn from_name(name: &str) -> Option<Sabotage> {
        SABOTAGES.into_iter().find(|sabotage| format!("{sabotage:?}") == name)
    }
}

impl World {
    pub(super) fn take_backups(&mut self) {
        if self.sabotage == Some(Sabotage::RestoredDisks) {
            let backup = |server: &super::server::Server| (server.disk.disk.copy(), server.reached);
            self.backups = self.servers.iter().map(backup).collect();
        }
    }

    pub(super) fn restore_backup(&mut self, at: usize) {
        // Skip backups taken before the server wrote its identity file, since they contain nothing to restore.
        if let Some((disk, reached)) = self.backups.get(at)
            && *reached > Lsn(0)
        {
            self.servers[at].disk.disk = disk.copy();
            self.servers[at].reached = *reached;
        }
    }

    /// Returns the client that actually receives the events meant for `client`.
    pub fn actual_recipient(&self, client: usize) -> usize {
        let is_mixed_up = self.sabotage == Some(Sabotage::MixedUpReaders);
        if is_mixed_up { (client + 1) % self.plan.workload.count.max(1) } else { client }
    }

    /// Applies the sabotage to a peer message.
    pub fn forge(&mut self, from: usize, to: usize, message: PeerMessage) -> PeerMessage {
        let (Some(sabotage), PeerMessage::Cluster(message)) = (self.sabotage, &message) else {
            return message;
        };
        let forged = match (sabotage, message) {
            (Sabotage::ForgedVotes, ClusterMessage::PreVote { term, .. }) => {
                self.pre_vote_terms[from] = *term;
                message.clone()
            }
            (Sabotage::ForgedVotes, &ClusterMessage::PreVoteAnswer { group, granted: false, .. }) => {
                ClusterMessage::PreVoteAnswer {
                    group,
                    term: self.pre_vote_terms[to],
                    granted: true,
                    refusal: PreVoteRejection::None,
                }
            }
            (Sabotage::ForgedVotes, &ClusterMessage::VoteAnswer { group, term, .. }) => {
                ClusterMessage::VoteAnswer { group, term, granted: true }
            }
            (Sabotage::ForgedAppends, ClusterMessage::AppendAnswer { group, term, round, result }) => {
                let result = match *result {
                    AppendResult::Matched { received, .. } => AppendResult::Matched { received, durable: received },
                    rejected => rejected,
                };
                ClusterMessage::AppendAnswer { group: *group, term: *term, round: *round, result }
            }
            _ => message.clone(),
        };
        PeerMessage::Cluster(forged)
    }
}

/// Applies the sabotage to a maintenance job.
pub fn tamper_with_job(sabotage: Option<Sabotage>, mut job: MaintenanceJob) -> MaintenanceJob {
    if let (Some(Sabotage::OtherStates), MaintenanceJob::Make { digest, .. }) = (sabotage, &mut job) {
        *digest ^= 1;
    }
    job
}

/// Applies the sabotage to a log reader's response.
pub fn tamper_with_read(sabotage: Option<Sabotage>, mut response: ReadResponse) -> ReadResponse {
    match (sabotage, &mut response) {
        (Some(Sabotage::AlteredItems), ReadResponse::Items { items, .. }) => {
            items.iter_mut().for_each(|item| alter(&mut item.entry, change_text));
        }
        (Some(Sabotage::ForgottenSessions), ReadResponse::Entries { entries, .. }) => {
            entries.iter_mut().for_each(|entry| alter(entry, drop_session_open));
        }
        _ => {}
    }
    response
}

/// Rewrites an entry's commands, keeping its format and stamp.
fn alter(entry: &mut Entry, change: impl Fn(Command<'_>) -> Option<Command<'_>>) {
    if entry.kind != EntryKind::Command {
        return;
    }
    let Ok(commands) = entry::parse_commands(&entry.payload) else {
        return;
    };
    let mut payload = entry.payload[..entry::STAMP_BYTES].to_vec();
    for (_, command) in commands.flatten() {
        let other = change(command.clone()).unwrap_or(command);
        command::encode_into(&other, &mut payload);
    }
    entry.payload = Blob::new(&payload);
}

fn change_text(command: Command<'_>) -> Option<Command<'_>> {
    match command {
        Command::Act(SequencedOperation { head, user, act: Operation::Post { room, text, dedup } }) => {
            Some(Command::Act(SequencedOperation {
                head,
                user,
                act: Operation::Post { room, text: text.replacen('/', ":", 1).into(), dedup },
            }))
        }
        _ => None,
    }
}

fn drop_session_open(command: Command<'_>) -> Option<Command<'_>> {
    matches!(command, Command::Open(OpenCommand { .. }))
        .then(|| Command::Server(ServerCommand::Touch { server: server_id(0), sessions: Vec::new() }))
}

/// Appends a copy of a post with the next sequence number.
pub fn append_renumbered(request: &Request, bytes: &mut Vec<u8>) {
    if let Request::Act(operation @ SequencedOperation { act: Operation::Post { .. }, .. }) = request {
        let mut operation = operation.clone();
        operation.head.seq = operation.head.seq.next();
        encode_request(&Request::Act(operation), bytes);
    }
}
