//! How a server becomes a member: it forms a cluster, asks to join one, or waits for its new data directory to be
//! admitted. [`JoinStage`] says how far it has got.
//!
//! Only a committed membership ends the request to join. A link proves nothing, because a member with an outdated log
//! also dials, and neither does an uncommitted entry, which may be lost together with its leader.

use std::sync::Arc;

use crate::config::Config;
use crate::consensus::{Cluster, ClusterOutput};
use crate::limits;
use crate::model::Membership;
use crate::types::{ClusterId, LogIndex, LogLevel, Now, Tick};

/// What a server knows at startup about its cluster, apart from its log.
#[derive(Clone, Debug, Default)]
pub(crate) struct JoinPlan {
    /// A committed membership that lists this server's id, with its index.
    pub told: Option<(LogIndex, Membership)>,
    /// Whether to ask to be added, unless a committed membership lists the data directory.
    pub requests: bool,
    /// Whether to give the members of an existing cluster time to connect before forming a new one.
    pub listens: bool,
    /// Whether the server does not campaign until [`Cluster::end_first_contact`] is called.
    pub awaits_first_contact: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JoinStage {
    /// The log is empty, and the server waits to form a cluster or to be found by one.
    Unformed,
    /// The server asks to be added.
    Requesting,
    /// The log has not reached the entry that lists this server.
    Copying,
    /// The cluster lists this server with another data directory, which this one is to replace.
    AwaitingAdmission,
    /// The cluster has replaced or removed this data directory.
    Obsolete,
    /// A committed entry in the log lists this server with this data directory.
    Member,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct JoinState {
    pub told: Option<Arc<(LogIndex, Membership)>>,
    is_requesting: bool,
    /// No cluster is formed before this time.
    listens_until: Tick,
    /// The time by which any running member has dialed this server.
    dialed_by: Tick,
}

impl JoinState {
    pub fn new(plan: JoinPlan, config: &Config, now: Tick) -> JoinState {
        let heartbeats = config.timing.heartbeat_interval.times(2);
        let dialed_by = now.after(limits::FORMATION_LISTEN.max(heartbeats));
        let (listens_until, dialed_by) = match config.servers.len() {
            _ if !plan.listens => (Tick(0), Tick(0)),
            1 => (dialed_by, dialed_by),
            // Several servers rarely lose their disks together, so they wait longer only if a heartbeat arrives.
            _ => (now.after(heartbeats), dialed_by),
        };
        JoinState { told: plan.told.map(Arc::new), is_requesting: plan.requests, listens_until, dialed_by }
    }
}

impl Cluster {
    pub(crate) fn join_stage(&self) -> JoinStage {
        let is_retired = self.membership_at_join().is_some_and(|told| told.retired.contains(&self.directory));
        let is_listed = self.membership().is_some_and(|(_, committed)| self.is_listed_in(committed));
        if is_retired || (!is_listed && self.roster.is_obsolete(self.directory)) {
            JoinStage::Obsolete
        } else if is_listed {
            JoinStage::Member
        } else if self.join.is_requesting {
            JoinStage::Requesting
        } else if self.awaits_admission() {
            JoinStage::AwaitingAdmission
        } else if self.cluster_id().is_none() && self.log.last().index.0 == 0 {
            JoinStage::Unformed
        } else {
            JoinStage::Copying
        }
    }

    fn is_listed_in(&self, membership: &Membership) -> bool {
        membership.member(self.me).is_some_and(|member| member.directory == self.directory)
    }

    /// Returns the membership that this server was told when it joined, until its own log has caught up with that.
    pub(crate) fn membership_at_join(&self) -> Option<&Membership> {
        let (index, membership) = self.join.told.as_deref()?;
        (*index > self.roster.latest_index()).then_some(membership)
    }

    /// Returns whether the cluster does not accept this server's data directory, because it replaces a lost one.
    pub(in crate::consensus) fn awaits_admission(&self) -> bool {
        match self.membership_at_join() {
            Some(told) => !self.is_listed_in(told),
            None => self.member_count() > 0 && !self.is_member(self.me, self.directory),
        }
    }

    /// Returns the id of the cluster that this server belongs to or is joining.
    pub(in crate::consensus) fn cluster_id(&self) -> Option<ClusterId> {
        self.membership_at_join().or(self.roster.active()).map(|membership| membership.cluster)
    }

    /// Handles the leader's response to the request: a committed membership that lists this server's id.
    pub(crate) fn join_accepted(&mut self, now: Now, told: (LogIndex, Membership)) {
        self.advance_clock(now);
        if self.cluster_id().is_some_and(|ours| ours != told.1.cluster) {
            return self.outputs.push_back(ClusterOutput::Misconfigured(OTHER_CLUSTER.to_owned()));
        }
        let role = told.1.member(self.me).map_or("member", |member| member.role.name());
        self.log_event(LogLevel::Info, format!("joined a cluster of {} servers as a {role}", told.1.members.len()));
        (self.join.told, self.join.is_requesting) = (Some(Arc::new(told)), false);
        self.follow_roster();
        self.report_catching_up();
    }

    /// Ends the request once it is not needed, and for good, so that a later removal does not lead to another one.
    pub(in crate::consensus) fn settle_join_request(&mut self) {
        let is_told = self.membership_at_join().is_some_and(|told| self.is_listed_in(told));
        self.join.is_requesting &= self.join_stage() == JoinStage::Requesting && !is_told;
    }

    /// Returns the time until which this server waits for an existing cluster, while it does.
    pub(crate) fn listens_until(&self) -> Option<Tick> {
        Some(self.join.listens_until).filter(|&end| end > self.now.tick && self.join_stage() == JoinStage::Unformed)
    }

    /// Records a hint that a cluster with this secret exists. If this server is a member of it, a link follows.
    pub(crate) fn expect_members(&mut self) {
        self.join.listens_until = self.join.dialed_by;
    }
}

pub(super) const OTHER_CLUSTER: &str = "the data directory belongs to another cluster: join with an empty one";
