//! Leadership transfer (Ongaro's thesis, 2014, §3.10). The leader stops accepting proposals, waits until the whole log
//! is durable on the target, and tells the target to start an election. The cluster is leaderless for one election
//! instead of a full failure timeout.

use crate::cluster::Cluster;
use crate::cluster::message::ClusterMessage;
use crate::cluster::replication::progress::{FollowerProgress, SendMode};
use crate::cluster::role::{LeaderTransfer, RoleState};
use crate::config::LeaderMode;
use crate::limits;
use crate::types::{GroupId, Level, Now, ServerId, Term};

impl Cluster {
    /// Starts a graceful shutdown: a leader transfers leadership, and this server stops campaigning.
    pub fn stop(&mut self, now: Now) {
        self.wake(now);
        if self.stopping.is_none() {
            self.stopping = Some(self.now.tick);
            self.beat_due = true;
            self.check_transfer();
        }
    }

    /// Returns whether the process may exit after [`stop`](Cluster::stop): leadership has been transferred, or cannot
    /// be.
    #[must_use]
    pub fn stopped(&self, now: Now) -> bool {
        let Some(since) = self.stopping else {
            return false;
        };
        let alone = self.linked_members().is_empty();
        let late = now.tick.since(since) >= limits::HAND_OVER_TIMEOUT;
        !matches!(self.role, RoleState::Leader(_)) || alone || late
    }

    /// Returns whether a server could take over now: it is eligible, nearly caught up and responsive.
    fn could_take_over(&self, server: ServerId, progress: &FollowerProgress) -> bool {
        let timing = &self.config.timing;
        let patience = timing.heartbeat_interval.times(3);
        self.is_link_member(server)
            && self.peer(server).is_some_and(|peer| self.is_eligible(server, peer))
            && progress.mode == SendMode::Replicate
            && self.log.last().index.0 - progress.received.0 <= limits::CAUGHT_UP_ENTRIES
            && self.now.tick.since(progress.answered_at) <= patience
            && (self.stopping.is_some() || !progress.is_passed_over(self.now.tick))
    }

    /// Returns the servers to which leadership could be transferred now.
    #[must_use]
    pub fn heirs(&self) -> Vec<ServerId> {
        let RoleState::Leader(leader) = &self.role else {
            return Vec::new();
        };
        let fits = |&(&server, progress): &(&ServerId, &FollowerProgress)| {
            self.could_take_over(server, progress) && self.is_reached_by_all(server)
        };
        leader.progress.iter().filter(fits).map(|(&server, _)| server).collect()
    }

    /// Starts a leadership transfer requested by an operator. Returns false if it cannot be started.
    pub fn hand_over(&mut self, now: Now, to: ServerId, why: &str) -> bool {
        self.wake(now);
        if !self.heirs().contains(&to) {
            return false;
        }
        let RoleState::Leader(leader) = &mut self.role else {
            return false;
        };
        if leader.transfer.is_some() {
            return false;
        }
        leader.transfer = Some(LeaderTransfer { to, since: now.tick, is_chosen: true, is_told: false });
        self.event(Level::Info, format!("{} is transferring leadership to {to}: {why}", self.me));
        true
    }

    /// Returns whether every server connected to us is also connected to `server`. If not, a transfer would cut one of
    /// them off from the leader.
    fn is_reached_by_all(&self, server: ServerId) -> bool {
        let beat = self.peer(server).and_then(|peer| peer.beat.as_ref());
        let reaches = |other: &ServerId| *other == server || beat.is_none_or(|beat| beat.links.contains(other));
        self.working_members().iter().all(reaches)
    }

    /// Returns the best transfer target. If `is_higher` is set, only servers with a higher ring position than ours
    /// qualify.
    fn heir(&self, is_higher: bool) -> Option<ServerId> {
        let RoleState::Leader(leader) = &self.role else {
            return None;
        };
        let own = self.rank_of(self.me);
        let fits = |&(&server, progress): &(&ServerId, &FollowerProgress)| {
            (!is_higher || self.rank_of(server) > own && self.is_reached_by_all(server))
                && self.could_take_over(server, progress)
        };
        let heirs = leader.progress.iter().filter(fits);
        let merit = |&(&server, progress): &(&ServerId, &FollowerProgress)| {
            (!progress.is_passed_over(self.now.tick), self.rank_of(server))
        };
        heirs.max_by_key(merit).map(|(&server, _)| server)
    }

    /// On the leader, starts a transfer if one is due, or aborts one that has timed out.
    pub(in crate::cluster) fn check_transfer(&mut self) {
        let now = self.now.tick;
        let stopping = self.stopping.is_some();
        let urgent = if stopping {
            Some("it is shutting down")
        } else if !self.room {
            Some("its disk is nearly full")
        } else if !self.fit {
            // Clients cannot post until the leader has applied the first entry of its term.
            Some("it is not applying committed entries")
        } else if self.repair.is_vain() {
            // A different leader can replace the unreadable entries with a checkpoint.
            Some("it has unreadable log entries that no other server can supply")
        } else {
            None
        };
        let heir = self.heir(urgent.is_none());
        let is_chosen = self.chosen_at.is_some_and(|at| now.since(at) < limits::CHOSEN_FOR);
        let preferred = self.config.leader == LeaderMode::Preferred && !is_chosen;
        let timeout = self.config.timing.election_timeout;
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        if let Some(transfer) = &leader.transfer {
            if now.since(transfer.since) >= timeout {
                let to = transfer.to;
                leader.transfer = None;
                leader.preferred = None;
                if let Some(progress) = leader.progress.get_mut(&to) {
                    progress.pass_over(now);
                }
                self.event(Level::Warn, format!("leadership transfer to {to} timed out; {} remains leader", self.me));
            }
            return;
        }
        let Some(heir) = heir.filter(|_| urgent.is_some() || preferred) else {
            leader.preferred = None;
            return;
        };
        let since = leader.preferred.filter(|&(server, _)| server == heir).map_or(now, |(_, since)| since);
        leader.preferred = Some((heir, since));
        if stopping || now.since(since) >= limits::PREFERRED_AFTER {
            leader.transfer = Some(LeaderTransfer { to: heir, since: now, is_chosen: false, is_told: false });
            let why = urgent.unwrap_or("the target has a higher ring position");
            self.event(Level::Info, format!("{} is transferring leadership to {heir}: {why}", self.me));
        }
    }

    /// Returns whether a leadership transfer took place within the last election timeout.
    #[must_use]
    pub fn was_handed_over(&self) -> bool {
        self.now.tick < self.yields_until
    }

    /// Tells the target to start an election once the whole log is durable there.
    pub(in crate::cluster) fn flush_transfer(&mut self) {
        let (last, term) = (self.log.last().index, self.hard.term);
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(transfer) = &mut leader.transfer else {
            return;
        };
        let to = transfer.to;
        let ready = leader.progress.get(&to).is_some_and(|progress| progress.durable >= last);
        if ready && !transfer.is_told {
            transfer.is_told = true;
            let (group, is_chosen) = (GroupId::ROOT, transfer.is_chosen);
            let message = if is_chosen {
                ClusterMessage::TransferChosen { group, term }
            } else {
                ClusterMessage::TransferNow { group, term }
            };
            self.send(to, message);
        }
    }

    /// Handles the leader's request to take over leadership.
    pub(in crate::cluster) fn on_transfer(&mut self, from: ServerId, term: Term, is_chosen: bool) {
        let asked =
            term == self.hard.term && matches!(&self.role, RoleState::Following(following) if following.leader == from);
        if asked && self.could_lead() {
            self.yields_until = self.now.tick.after(self.config.timing.election_timeout);
            self.chosen_at = is_chosen.then_some(self.now.tick);
            self.become_candidate(true);
        }
    }
}
