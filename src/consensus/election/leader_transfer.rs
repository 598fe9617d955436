//! Leadership transfer (Ongaro's thesis, 2014, §3.10). The leader stops accepting proposals, waits until the whole log
//! is durable on the target, and tells the target to start an election. The cluster is leaderless for one election
//! instead of a full failure timeout.

use crate::config::LeaderMode;
use crate::consensus::Cluster;
use crate::consensus::message::ClusterMessage;
use crate::consensus::replication::progress::{FollowerProgress, SendMode};
use crate::consensus::role::{LeaderTransfer, RoleState};
use crate::limits;
use crate::types::{GroupId, LogLevel, Now, ServerId, Span, Term};

impl Cluster {
    /// Starts a graceful shutdown: a leader transfers leadership, and this server stops campaigning.
    pub fn stop(&mut self, now: Now) {
        self.advance_clock(now);
        if self.stopping.is_none() {
            self.stopping = Some(self.now.tick);
            self.heartbeat_due = true;
            self.check_transfer();
        }
    }

    /// Returns whether the process may exit after [`stop`](Cluster::stop). This is the case once this server is not the
    /// leader, no other voter is connected, or the leadership transfer has timed out.
    #[must_use]
    pub fn stopped(&self, now: Now) -> bool {
        let Some(since) = self.stopping else {
            return false;
        };
        let alone = !self.linked_members().into_iter().any(|server| self.roster.has_vote(server));
        let timed_out = now.tick.since(since) >= limits::TRANSFER_TIMEOUT;
        !matches!(self.role, RoleState::Leader(_)) || alone || timed_out
    }

    /// Returns whether a server could take over now: it is eligible, nearly caught up and responsive.
    fn could_take_over(&self, server: ServerId, progress: &FollowerProgress) -> bool {
        let timing = &self.config.timing;
        let max_silence = timing.heartbeat_interval.times(3).plus(self.allowance(server));
        self.is_link_member(server)
            && self.roster.latest().is_some_and(|latest| latest.voters().any(|voter| voter.id == server))
            && self.peer(server).is_some_and(|peer| self.is_eligible(server, peer))
            && progress.mode == SendMode::Replicate
            && self.log.last().index.0 - progress.received.0 <= limits::CAUGHT_UP_ENTRIES
            && self.now.tick.since(progress.last_response_at) <= max_silence
    }

    fn is_avoided(&self, server: ServerId) -> bool {
        self.peer(server).is_some_and(|peer| peer.failures.is_avoided(self.now.tick))
    }

    fn return_delay(&self, server: ServerId) -> Span {
        self.peer(server).map_or(limits::PREFERRED_AFTER, |peer| peer.failures.return_delay(self.now.tick))
    }

    /// Returns the server with a higher ring position that has to wait longer than usual for leadership, and its delay.
    pub(crate) fn deferred_leader(&self) -> Option<(ServerId, Span)> {
        let RoleState::Leader(leader) = &self.role else { return None };
        let (server, _) = leader.preferred.filter(|(server, _)| self.rank_of(*server) > self.rank_of(self.me))?;
        Some((server, self.return_delay(server))).filter(|(_, delay)| *delay > limits::PREFERRED_AFTER)
    }

    /// Returns the servers to which leadership could be transferred now.
    #[must_use]
    pub fn transfer_targets(&self) -> Vec<ServerId> {
        let RoleState::Leader(leader) = &self.role else {
            return Vec::new();
        };
        let qualifies = |&(&server, progress): &(&ServerId, &FollowerProgress)| {
            self.could_take_over(server, progress) && self.is_reachable_by_all(server) && !self.is_avoided(server)
        };
        leader.progress.iter().filter(qualifies).map(|(&server, _)| server).collect()
    }

    /// Starts a leadership transfer requested by an operator. Returns false if it cannot be started.
    pub fn transfer_leadership(&mut self, now: Now, to: ServerId, reason: &str) -> bool {
        self.advance_clock(now);
        if !self.transfer_targets().contains(&to) {
            return false;
        }
        let RoleState::Leader(leader) = &mut self.role else {
            return false;
        };
        if leader.transfer.is_some() {
            return false;
        }
        leader.transfer = Some(LeaderTransfer { to, since: now.tick, is_manual: true, is_target_notified: false });
        self.log_event(LogLevel::Info, format!("{} is transferring leadership to {to}: {reason}", self.me));
        true
    }

    /// Returns whether every member connected to us is also connected to `server`. If not, transferring leadership to
    /// `server` would leave a member without a link to the leader.
    fn is_reachable_by_all(&self, server: ServerId) -> bool {
        let heartbeat = self.peer(server).and_then(|peer| peer.last_heartbeat.as_ref());
        let reaches =
            |other: &ServerId| *other == server || heartbeat.is_none_or(|heartbeat| heartbeat.links.contains(other));
        self.working_members().iter().all(reaches)
    }

    /// Returns the best transfer target. If `higher_only` is set, only servers with a higher ring position than ours
    /// qualify.
    fn best_transfer_target(&self, higher_only: bool) -> Option<ServerId> {
        let RoleState::Leader(leader) = &self.role else {
            return None;
        };
        let own = self.rank_of(self.me);
        let qualifies = |&(&server, progress): &(&ServerId, &FollowerProgress)| {
            let is_wanted = match higher_only {
                true => self.rank_of(server) > own && self.is_reachable_by_all(server),
                false => self.stopping.is_some() || !self.is_avoided(server),
            };
            is_wanted && self.could_take_over(server, progress)
        };
        let targets = leader.progress.iter().filter(qualifies).map(|(&server, _)| server);
        targets.max_by_key(|&server| (!self.is_avoided(server), self.rank_of(server)))
    }

    /// On the leader, starts a transfer if one is due, or aborts one that has timed out.
    pub(in crate::consensus) fn check_transfer(&mut self) {
        let now = self.now.tick;
        let (stopping, is_leaving) = (self.stopping.is_some(), !self.roster.has_vote(self.me));
        let urgent_reason = if stopping {
            Some("it is shutting down")
        } else if is_leaving {
            Some("it is being removed")
        } else if !self.has_disk_space {
            Some("its disk is nearly full")
        } else if !self.fit {
            // Clients cannot post until the leader has applied the first entry of its term.
            Some("it is not applying committed entries")
        } else if self.repair.is_exhausted() {
            // A different leader can replace the unreadable entries with a checkpoint.
            Some("it has unreadable log entries that no other server can supply")
        } else {
            None
        };
        let target = self.best_transfer_target(urgent_reason.is_none());
        let is_manual = self.manual_transfer_at.is_some_and(|at| now.since(at) < limits::MANUAL_LEADER_HOLD);
        let preferred = self.config.leader == LeaderMode::Preferred && !is_manual;
        let delay =
            target.filter(|_| urgent_reason.is_none()).map_or(limits::PREFERRED_AFTER, |it| self.return_delay(it));
        let transfer = self.leader_state().and_then(|leader| leader.transfer.as_ref());
        let has_timed_out = transfer.is_some_and(|it| now.since(it.since) >= self.response_timeout(it.to));
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        if let Some(transfer) = &leader.transfer {
            if has_timed_out {
                let to = transfer.to;
                leader.transfer = None;
                leader.preferred = None;
                self.peers.entry(to).and_modify(|peer| peer.failures.record_transfer_timeout(now));
                self.log_event(
                    LogLevel::Warn,
                    format!("leadership transfer to {to} timed out; {} remains leader", self.me),
                );
            }
            return;
        }
        let Some(target) = target.filter(|_| urgent_reason.is_some() || preferred) else {
            leader.preferred = None;
            return;
        };
        let since = leader.preferred.filter(|&(server, _)| server == target).map_or(now, |(_, since)| since);
        leader.preferred = Some((target, since));
        if stopping || is_leaving || now.since(since) >= delay {
            leader.transfer =
                Some(LeaderTransfer { to: target, since: now, is_manual: false, is_target_notified: false });
            let reason = urgent_reason.unwrap_or("the target has a higher ring position");
            self.log_event(LogLevel::Info, format!("{} is transferring leadership to {target}: {reason}", self.me));
        }
    }

    /// Returns whether a leadership transfer took place within the last election timeout.
    #[must_use]
    pub fn had_recent_transfer(&self) -> bool {
        self.now.tick < self.transfer_until
    }

    /// Gives the target of a transfer time to win its election.
    pub(in crate::consensus) fn expect_transfer(&mut self, target: ServerId, timeout: Span) {
        self.expected_leader = Some(target);
        self.transfer_until = self.now.tick.after(timeout);
        self.defer_campaign_until = self.transfer_until;
    }

    /// Tells the transfer target to start an election once it has stored the whole log durably.
    pub(in crate::consensus) fn flush_transfer(&mut self) {
        let (last, term) = (self.log.last().index, self.hard_state.term);
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(transfer) = &mut leader.transfer else {
            return;
        };
        let to = transfer.to;
        let ready = leader.progress.get(&to).is_some_and(|progress| progress.durable >= last);
        if ready && !transfer.is_target_notified {
            transfer.is_target_notified = true;
            let (group, is_manual) = (GroupId::ROOT, transfer.is_manual);
            let message = if is_manual {
                ClusterMessage::TransferChosen { group, term }
            } else {
                ClusterMessage::TransferNow { group, term }
            };
            self.send(to, message);
        }
    }

    /// Handles the leader's request to take over leadership.
    pub(in crate::consensus) fn on_transfer(&mut self, from: ServerId, term: Term, is_manual: bool) {
        let is_from_leader = term == self.hard_state.term
            && matches!(&self.role, RoleState::Following(following) if following.leader == from);
        if is_from_leader && self.could_lead() {
            self.expect_transfer(self.me, self.election_timeout());
            self.manual_transfer_at = is_manual.then_some(self.now.tick);
            self.become_candidate(true);
        }
    }
}
