//! The leader's decisions about files: when a majority has an upload, and which holders have left.

use super::FileService;
use crate::chat::LeaderFileCommand;
use crate::chat::command::LeaderCommand;
use crate::consensus::{Cluster, ReplicaRole};
use crate::model::{Member, Membership};
use crate::node::{Context, View};
use crate::types::{DirectoryId, FeatureLevel};

impl FileService {
    /// Proposes the next decision about files, if one is due. Returns whether it proposed one.
    pub fn propose_decision(&mut self, cx: &mut Context<'_>) -> bool {
        self.missing_receivers.update(cx);
        if cx.cluster.role() != ReplicaRole::Leader || cx.state.level() < FeatureLevel::FILES {
            return false;
        }
        let decision = durable_uploads(cx).or_else(|| departed_holder(cx));
        let decision = decision.or_else(|| self.missing_receivers.due(cx));
        decision.is_some_and(|decision| cx.propose_alone(LeaderCommand::Files(decision)))
    }
}

fn durable_uploads(view: &View) -> Option<LeaderFileCommand> {
    let is_stored = |holders| view.cluster.memberships().all(|members| has_majority(&view.cluster, members, holders));
    let waiting = view.state.files().reservations().filter(|(.., reservation)| !reservation.is_durable);
    let files: Vec<_> = waiting.filter(|(_, record, _)| is_stored(&record.holders)).map(|(id, ..)| id).collect();
    (!files.is_empty()).then(|| LeaderFileCommand::Durable { as_of: view.state.applied(), files })
}

fn departed_holder(view: &View) -> Option<LeaderFileCommand> {
    let mut holders = view.state.files().holder_sets().flat_map(|(holders, _)| holders.iter().copied());
    let directory = holders.find(|directory| view.cluster.has_departed(*directory))?;
    Some(LeaderFileCommand::ForgetHolder { directory })
}

/// Returns whether the holders include a majority of the voters. A voter that is connected with another data directory
/// has lost the listed one.
pub(super) fn has_majority(cluster: &Cluster, members: &Membership, holders: &[DirectoryId]) -> bool {
    let is_holder = |voter: &&Member| {
        holders.contains(&voter.directory)
            && cluster.connected_directory(voter.id).is_none_or(|directory| directory == voter.directory)
    };
    2 * members.voters().filter(is_holder).count() > members.voters().count()
}
