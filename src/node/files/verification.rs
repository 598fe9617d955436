//! Before a voter leaves, the leader has the voters that stay read all their copies. A corrupt copy is then repaired while the
//! one that leaves can still supply it.

use std::collections::BTreeMap;

use super::FileService;
use crate::limits;
use crate::node::{Context, Effect, View};
use crate::protocol::wire::peer::{PeerMessage, VERIFIES_FILES};
use crate::types::{DirectoryId, FileId, LogIndex, ServerId, Tick};

#[derive(Clone, Debug)]
pub(super) struct Verification {
    /// What this server has asked for as the leader.
    round: Option<Round>,
    /// Starts at a random value, so that a request of an earlier process is not taken for the same one.
    last_token: u64,
    /// What this server was asked for.
    task: Option<Task>,
}

#[derive(Clone, Debug)]
struct Round {
    /// The membership entry that is about to change.
    base: LogIndex,
    token: u64,
    /// The data directories that have finished, each with the entry by which the table was right about it.
    finished: BTreeMap<DirectoryId, LogIndex>,
    /// When to ask the others again.
    ask_at: Tick,
    /// When the results are outdated, unless the change is attempted again.
    until: Tick,
}

#[derive(Clone, Copy, Debug)]
struct Task {
    leader: ServerId,
    token: u64,
    /// Whether the leader has asked since the last attempt to respond.
    is_response_due: bool,
}

impl Verification {
    pub fn new(seed: u64) -> Verification {
        Verification { round: None, last_token: seed, task: None }
    }

    /// Returns the data directories whose copies count for a change of the membership entry `base`.
    pub fn verified_directories(&mut self, view: &View, base: LogIndex) -> Vec<DirectoryId> {
        let (now, active) = (view.now.tick, view.cluster.membership().map(|(index, _)| index));
        self.round.take_if(|round| round.until <= now || Some(round.base) != active);
        let round = self.round.as_mut().filter(|round| round.base == base).map(|round| {
            round.until = now.after(limits::WAITING_CHANGE_LIFETIME);
            &round.finished
        });
        let finished = round.into_iter().flatten().filter(|(_, index)| **index <= view.state.applied());
        // An older release cannot be asked.
        let older = view.cluster.links().filter(|server| !view.peers.supports(*server, VERIFIES_FILES));
        finished
            .map(|(directory, _)| *directory)
            .chain(older.filter_map(|it| view.cluster.link_directory(it)))
            .collect()
    }

    /// Returns whether a change may rely on copies that were read a moment ago.
    #[cfg(feature = "internals")]
    pub fn is_active(&self, now: Tick) -> bool {
        self.round.as_ref().is_some_and(|round| now < round.until)
    }
}

impl FileService {
    /// Asks the voters that have not finished yet. The request is repeated, because any message may be lost.
    pub(super) fn verify_voters(&mut self, cx: &mut Context<'_>, base: LogIndex, voters: &[ServerId]) {
        let (now, Verification { round, last_token, .. }) = (cx.now.tick, &mut self.verification);
        let round = round.get_or_insert_with(|| {
            *last_token = last_token.wrapping_add(1);
            let until = now.after(limits::WAITING_CHANGE_LIFETIME);
            Round { base, token: *last_token, finished: BTreeMap::new(), ask_at: now, until }
        });
        if now < round.ask_at {
            return;
        }
        round.ask_at = now.after(limits::FILE_RETRY_INTERVAL);
        let is_due =
            |id: &ServerId| cx.cluster.connected_directory(*id).is_some_and(|it| !round.finished.contains_key(&it));
        let (token, due) = (round.token, Vec::from_iter(voters.iter().copied().filter(is_due)));
        for server in due {
            if server == cx.me {
                self.on_verification_request(cx, server, token);
            } else if cx.peers.supports(server, VERIFIES_FILES) {
                cx.output.emit(Effect::Peer(server, PeerMessage::VerifyFiles { token }));
            }
        }
    }

    pub fn on_verification_request(&mut self, view: &View, leader: ServerId, token: u64) {
        if view.cluster.leader() != Some(leader) {
            return;
        }
        let earlier = self.verification.task.replace(Task { leader, token, is_response_due: true });
        if earlier.is_none_or(|task| (task.leader, task.token) != (leader, token)) {
            self.scrubber.hurry(view.now.tick);
        }
    }

    pub fn on_verified(&mut self, view: &View, server: ServerId, token: u64, applied: LogIndex) {
        let round = self.verification.round.as_mut().filter(|round| round.token == token);
        if let Some((round, directory)) = round.zip(view.cluster.connected_directory(server)) {
            round.finished.insert(directory, applied);
        }
    }

    /// Responds once all copies are read, and the table lists none that this server lacks.
    pub(super) fn advance_verification(&mut self, cx: &mut Context<'_>) {
        let task = self.verification.task.as_mut().filter(|task| task.is_response_due && !self.scrubber.is_hurried());
        let Some(task) = task else { return };
        task.is_response_due = false;
        let (Task { leader, token, .. }, own) = (*task, cx.cluster.sender().directory);
        let mut listed = cx.state.files().after(FileId(0)).filter(|(_, record)| record.holders.contains(&own));
        if !cx.apply_progress.is_caught_up() || listed.any(|(file, _)| self.inventory.content(file).is_none()) {
            return;
        }
        drop(listed);
        let applied = cx.state.applied();
        if leader == cx.me {
            self.on_verified(cx, leader, token, applied);
        } else {
            cx.output.emit(Effect::Peer(leader, PeerMessage::FilesVerified { token, applied }));
        }
    }
}
