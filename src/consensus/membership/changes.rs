//! How the leader changes the membership.
//!
//! It proposes one entry at a time, and only after it has committed an entry of its own term. A request names the entry
//! that it builds on, so that a delayed retry cannot undo a later change.
//!
//! A server whose data directory differs from the listed one receives the log but does not count. Once it has caught up,
//! the leader proposes an entry with the new directory ("admission"). Two rules make this safe:
//!
//! 1. While a server has the new entry in its log but does not know it to be committed, it counts neither the old nor
//!    the new directory, for commits or for elections. Any majority without the entry therefore overlaps the majority
//!    that committed it.
//! 2. The leader that proposes the entry must have been elected without the replaced server's vote. Any vote cast with
//!    the old directory then belongs to an earlier term, so the server cannot vote twice in the same term.

use crate::consensus::members::{cluster_members, encode_membership, fixed_membership};
use crate::consensus::membership::peer::PeerState;
use crate::consensus::membership::plan;
use crate::consensus::message::{EntryKind, LogPosition};
use crate::consensus::replication::progress::SendMode;
use crate::consensus::role::{Leader, RoleState};
use crate::consensus::{Cluster, quorum};
use crate::limits;
use crate::model::{ChangeError, ChangeRecord, Member, MemberChange, MemberRole, Membership};
use crate::types::{Blob, DirectoryId, LogIndex, LogLevel, Now, ServerId};

impl Cluster {
    /// On the leader, proposes a change to the membership entry at index `base`. Returns the index of the new entry, or
    /// `None` if the membership is already as requested. Except for an admission, every server must support feature
    /// level 7.
    ///
    /// # Errors
    /// Returns why the change was not proposed.
    pub fn change_members(
        &mut self,
        now: Now,
        base: LogIndex,
        change: &MemberChange,
        author: &str,
    ) -> Result<Option<LogIndex>, ChangeError> {
        self.change_members_if(now, base, (change, author), |_, _| Ok(()))
    }

    /// Like [`change_members`](Cluster::change_members), if `check` also accepts the resulting membership.
    pub(crate) fn change_members_if(
        &mut self,
        now: Now,
        base: LogIndex,
        (change, author): (&MemberChange, &str),
        check: impl FnOnce(&Cluster, &Membership) -> Result<(), ChangeError>,
    ) -> Result<Option<LogIndex>, ChangeError> {
        self.advance_clock(now);
        let (index, active) = self.changeable()?;
        if let MemberChange::Join { id, directory, .. } = *change
            && self.is_live(id)
            && !self.is_member(id, directory)
        {
            return Err(ChangeError::Rejected(format!("a running member already has the id {id}")));
        }
        let Some((mut next, summary)) = plan::apply(active, &self.config, change).map_err(ChangeError::Rejected)?
        else {
            return Ok(None);
        };
        if base != index {
            return Err(ChangeError::Outdated);
        }
        self.check_servers(active, &next, change)?;
        // A dropped member may be running with a new data directory that was never admitted.
        let dropped = active.members.iter().filter(|member| next.member(member.id).is_none());
        let unlisted = dropped.filter_map(|member| self.link_directory(member.id));
        let unlisted: Vec<_> = unlisted.filter(|directory| !next.retired.contains(directory)).collect();
        next.retired.extend(unlisted);
        check(self, &next)?;
        if matches!(change, MemberChange::Admit { .. }) && !active.is_dynamic() {
            // The servers have never changed, so the entry keeps the format that earlier releases read.
            next = fixed_membership(&cluster_members(&next));
        } else {
            next.change = Some(ChangeRecord { author: author.to_owned(), summary });
        }
        if let MemberChange::Admit { id, directory } = *change
            && !self.prepare_admission(id, directory)
        {
            return Err(ChangeError::Busy);
        }
        self.propose_members(next).map(Some).ok_or(ChangeError::Busy)
    }

    /// On the leader, returns the change that needs no operator, if one is due: to drop the members that are leaving, to
    /// admit a new data directory, or to promote as many learners as make the number of voters odd.
    #[must_use]
    pub fn due_change(&self) -> Option<MemberChange> {
        let (_, active) = self.changeable().ok()?;
        let with_role = |role| active.members.iter().filter(move |member| member.role == role).map(|member| member.id);
        let leaving: Vec<_> = with_role(MemberRole::Leaving).collect();
        if !leaving.is_empty() {
            return Some(MemberChange::Remove(leaving));
        }
        if let Some((id, directory)) = self.due_admission() {
            return Some(MemberChange::Admit { id, directory });
        }
        let mut ready: Vec<_> =
            with_role(MemberRole::Learner).filter(|&id| self.is_live(id) && self.is_caught_up(id)).collect();
        if (active.voters().count() + ready.len()).is_multiple_of(2) {
            ready.pop();
        }
        (!ready.is_empty()).then_some(MemberChange::Promote(ready))
    }

    pub(in crate::consensus) fn leader_state(&self) -> Option<&Leader> {
        match &self.role {
            RoleState::Leader(leader) => Some(leader),
            _ => None,
        }
    }

    /// Returns the active membership and its index if this server may propose a change to it now.
    fn changeable(&self) -> Result<(LogIndex, &Membership), ChangeError> {
        let leader = self.leader_state().ok_or(ChangeError::NotLeader)?;
        let is_ready = self.roster.is_settled() && self.commit >= leader.term_start;
        self.membership().filter(|_| is_ready && self.is_voter() && self.can_propose()).ok_or(ChangeError::Busy)
    }

    /// Checks a change against the state of the servers.
    fn check_servers(&self, active: &Membership, next: &Membership, change: &MemberChange) -> Result<(), ChangeError> {
        if let MemberChange::Admit { id, directory } = *change
            && self.due_admission() != Some((id, directory))
        {
            return Err(ChangeError::CatchingUp(id));
        }
        if ids(active.voters()) == ids(next.voters()) {
            return Ok(());
        }
        for voter in next.voters().filter(|voter| !self.roster.has_vote(voter.id)) {
            if !self.is_linked(voter.id) {
                return Err(ChangeError::Rejected(format!("{} is not connected to the leader", voter.id)));
            }
            if !self.is_live(voter.id) || !self.is_caught_up(voter.id) {
                return Err(ChangeError::CatchingUp(voter.id));
            }
        }
        let down = ids(next.voters().filter(|voter| !self.is_live(voter.id)));
        let voters = ids(next.voters());
        let needed = quorum::majority(voters.len());
        if voters.len() - down.len() < needed {
            return Err(ChangeError::Rejected(format!(
                "the cluster would lose its quorum: it would need {needed} of {}, but the leader has no contact with {}",
                ServerId::list(&voters),
                ServerId::list(&down)
            )));
        }
        Ok(())
    }

    /// Returns whether a member responds to this leader, with the listed data directory.
    fn is_live(&self, server: ServerId) -> bool {
        let progress = self.leader_state().and_then(|leader| leader.progress.get(&server));
        let responds = progress.is_some_and(|progress| {
            self.now.tick.since(progress.last_response_at) <= self.failure_timeout(server) && !progress.lost_data
        });
        let has_link = self.is_link_member(server) && self.peer(server).is_some_and(PeerState::has_working_link);
        server == self.me || (responds && has_link)
    }

    /// Returns whether a follower has nearly the whole log. That includes the active membership entry, without which it
    /// would not grant votes.
    fn is_caught_up(&self, server: ServerId) -> bool {
        let Some(leader) = self.leader_state() else {
            return false;
        };
        let required = if self.roster.is_dynamic() { self.roster.latest_index() } else { LogIndex(0) };
        leader.progress.get(&server).is_some_and(|progress| {
            progress.mode == SendMode::Replicate
                && progress.durable.0.saturating_add(limits::CAUGHT_UP_ENTRIES) >= self.log.last().index.0
                && progress.durable >= leader.term_start.max(required)
        })
    }

    fn propose_members(&mut self, membership: Membership) -> Option<LogIndex> {
        let payload = Blob::new(&encode_membership(&membership));
        let index = self.propose(self.now, EntryKind::Members, payload)?;
        self.roster.push(LogPosition { term: self.hard_state.term, index }, membership);
        self.follow_roster();
        Some(index)
    }

    // --- Admission --------------------------------------------------------------------------------

    /// Returns a member that has caught up with a new data directory.
    fn due_admission(&self) -> Option<(ServerId, DirectoryId)> {
        self.leader_state()?.progress.keys().find_map(|&server| {
            let directory = self.link_directory(server)?;
            let is_new = self.member(server)?.directory != directory && !self.roster.is_obsolete(directory);
            (is_new && self.is_caught_up(server)).then_some((server, directory))
        })
    }

    /// Returns whether this leader may admit the directory. If its majority depends on that server's vote, it seeks
    /// re-election instead.
    fn prepare_admission(&mut self, server: ServerId, directory: DirectoryId) -> bool {
        let RoleState::Leader(leader) = &mut self.role else { return false };
        let mut others = &leader.votes | &leader.late_votes;
        others.remove(&server);
        // The votes can be counted again only among the members that have cast them.
        if self.roster.latest_index() < leader.term_start && self.roster.is_quorum(|voter| others.contains(&voter)) {
            leader.votes = others;
        }
        if !leader.votes.contains(&server) {
            return true;
        }
        if self.reelected_for != Some(directory) {
            self.reelected_for = Some(directory);
            let text = format!(
                "{} is seeking re-election before admitting {server}, which voted for it with its old \
                         data directory",
                self.me
            );
            self.log_event(LogLevel::Info, text);
            self.become_candidate(true);
        }
        false
    }
}

fn ids<'a>(members: impl Iterator<Item = &'a Member>) -> Vec<ServerId> {
    members.map(|member| member.id).collect()
}
