//! Lets a follower commit without waiting for the leader's commit index, where the two servers are a quorum.
//!
//! The leader sends an append before its own sync, so a follower cannot tell from the append that a majority has the
//! entry. After the sync, the leader therefore announces its durable index with [`ClusterMessage::LeaderDurable`]. The
//! follower then applies Raft's commit rule to the two logs, which saves a round trip. The announcement takes the place
//! of the empty append that would carry the commit index.
//!
//! A follower can now be ahead of the leader's commit index, which a read must allow for. See `read_index`.

use crate::consensus::Cluster;
use crate::consensus::message::ClusterMessage;
use crate::consensus::replication::progress::{FollowerProgress, SendMode};
use crate::consensus::role::RoleState;
use crate::types::{GroupId, LogIndex, ServerId, Term};

impl Cluster {
    /// Records that the peer on the current link understands [`ClusterMessage::LeaderDurable`].
    pub(crate) fn enable_follower_commit(&mut self, server: ServerId) {
        if let Some(link) = self.peers.get_mut(&server).and_then(|peer| peer.link.as_mut()) {
            link.supports_follower_commit = true;
        }
    }

    /// Returns whether an entry is committed once it is durable here and on the connected server `other`.
    fn is_quorum_with(&self, other: ServerId) -> bool {
        self.roster.is_settled()
            && self.is_voter()
            && self.is_link_member(other)
            && self.roster.quorum_value(|server| server == self.me || server == other)
    }

    // --- Leader -----------------------------------------------------------------------------------

    /// Returns whether a follower commits what this leader announces. It must have been told that the membership is
    /// committed, or it would ignore the announcement.
    fn commits_announcements(&self, server: ServerId, progress: &FollowerProgress) -> bool {
        progress.mode == SendMode::Replicate
            && !progress.lost_data
            && progress.commit_sent >= self.roster.latest_index()
            && self.peer(server).and_then(|peer| peer.link.as_ref()).is_some_and(|link| link.supports_follower_commit)
            && self.is_quorum_with(server)
    }

    /// Returns the message that would let a follower commit more than it can so far.
    pub(super) fn due_notice(&self, server: ServerId) -> Option<Notice> {
        let progress = self.leader_state()?.progress.get(&server)?;
        // Entries that the follower has not been sent are of no use to it, and would only delay reads.
        let durable = self.durable().min(progress.next.previous());
        if progress.mode != SendMode::Replicate || progress.commit_sent >= self.commit.max(durable) {
            return None;
        }
        let commits = self.commits_announcements(server, progress);
        let known =
            if commits { progress.commit_sent.max(progress.announcements.on_link) } else { progress.commit_sent };
        if commits && durable > known.max(self.commit) {
            Some(Notice::Durable(durable))
        } else {
            (self.commit > known).then_some(Notice::Commit)
        }
    }

    pub(super) fn announce_durable(&mut self, server: ServerId, index: LogIndex) {
        if let RoleState::Leader(leader) = &mut self.role
            && let Some(progress) = leader.progress.get_mut(&server)
        {
            progress.announcements.on_link = index;
            self.send(
                server,
                ClusterMessage::LeaderDurable { group: GroupId::ROOT, term: self.hard_state.term, index },
            );
        }
    }

    // --- Follower ---------------------------------------------------------------------------------

    pub(in crate::consensus) fn on_leader_durable(&mut self, from: ServerId, term: Term, index: LogIndex) {
        if let RoleState::Following(following) = &mut self.role
            && following.leader == from
            && term == self.hard_state.term
        {
            following.leader_durable = following.leader_durable.max(index);
        }
    }

    /// Commits the last entry that is durable both here and on the leader, provided that it is from the current term. An
    /// entry from an older term could still be overwritten, no matter how many servers have it (Raft §5.4.2).
    ///
    /// Only entries that this follower has acknowledged count, because the leader's read index relies on that.
    pub(in crate::consensus) fn commit_with_leader(&mut self) {
        let RoleState::Following(following) = &self.role else {
            return;
        };
        let acknowledged = following.last_response.map_or(LogIndex(0), |response| response.durable);
        let index = following.leader_durable.min(acknowledged);
        if index > self.commit
            && self.log.term_at(index) == Some(self.hard_state.term)
            && self.is_quorum_with(following.leader)
        {
            self.set_commit(index);
        }
    }
}

/// What the leader tells a follower so that it commits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Notice {
    /// The leader's commit index, in an empty append.
    Commit,
    /// The leader's durable index, which is beyond its commit index.
    Durable(LogIndex),
}
