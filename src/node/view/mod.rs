//! The state that all features of the node may read, and the facts that follow from it. Only the node changes it, and it calls
//! no feature. Start at `View` in this file. `authorization` has the permission checks, and `connections` each client's state.

mod apply_progress;
mod auth_mode;
mod authorization;
mod availability;
mod certainty;
mod confusables;
mod connections;
mod expired_messages;
mod feature_levels;
mod lane;
mod log_survey;
mod members;
mod messages;
mod peers;
mod retention_policy;

pub(super) use apply_progress::{AccessChanges, ApplyProgress};
pub(super) use availability::{APPLY_STALL_TIMEOUT, QuorumContact};
pub(super) use confusables::{Confusables, NameClaim};
pub(super) use connections::{Caller, RESEND_DELAY, SequenceCheck};
pub(super) use lane::{HeldOperation, Lane};
pub(super) use peers::forget_removed;
pub(super) use retention_policy::AgePolicy;

use std::sync::Arc;

use crate::chat::State;
use crate::config::{Config, Setting, SettingSet};
use crate::consensus::Cluster;
use crate::model::QuorumStatus;
use crate::storage::maintenance::RetentionStatus;
use crate::types::{FeatureLevel, Lamport, LogIndex, Now, ServerId, Tick};
use connections::Connections;
use expired_messages::ExpiredMessages;
use log_survey::LogSurvey;
use peers::Announcements;

/// What this server knows about itself, the cluster and its clients. The node keeps it up to date.
#[derive(Clone, Debug)]
pub(super) struct View {
    /// The configuration as loaded.
    pub file: Arc<Config>,
    /// The effective configuration: the file, except where the log overrides it.
    pub config: Arc<Config>,
    pub me: ServerId,
    pub started: Tick,
    /// The wall time is that of the clock that counts in the cluster, which may not be this machine's.
    pub now: Now,
    /// Whether the first reading of the leader's clock is still on its way.
    pub awaits_leader_clock: bool,
    pub cluster: Cluster,
    pub state: State,
    pub confusables: Confusables,
    pub connections: Connections,
    pub peers: Announcements,
    /// The retained log range and checkpoints.
    pub holdings: RetentionStatus,
    pub survey: LogSurvey,
    pub expired: ExpiredMessages,
    pub apply_progress: ApplyProgress,
    pub auth_policy: auth_mode::AuthPolicy,
    pub contact: QuorumContact,
    /// The condition of each member at the end of the last iteration.
    pub quorum: QuorumStatus,
    /// The time at which this server became unable to serve clients, or `None` if it is serving.
    pub unavailable_since: Option<Tick>,
    /// The reason why this server has stopped applying entries, if it has. For example, it may be unable to decode an
    /// entry.
    pub halted: Option<String>,
    pub stopping: bool,
    /// The Lamport time after which this server starts, if it is the first to lead a new cluster.
    pub first_lamport: Lamport,
    /// Whether commands wait for a group commit, and checkpoints for the end of a burst.
    pub is_batching: bool,
    /// The level above which this server keeps the cluster from rising. It is below that of this program.
    pub level_hold: Option<FeatureLevel>,
    /// The configured name that has the addresses of several servers.
    pub shared_name: Option<String>,
    pub succession: crate::model::SuccessionStatus,
    /// Read it with [`View::takeover`], because a joining server may have got it from a cluster that it did not join.
    pub(super) takeover: Option<crate::model::TakeoverRecord>,
    /// Whether this server's certificate is outside its validity period.
    pub has_invalid_certificate: bool,
}

impl View {
    pub fn new(config: Arc<Config>, me: ServerId, now: Now, cluster: Cluster, state: State) -> View {
        View {
            file: Arc::clone(&config),
            config,
            me,
            started: now.tick,
            now,
            awaits_leader_clock: false,
            contact: QuorumContact::new(cluster.commit()),
            cluster,
            confusables: Confusables::of(&state),
            state,
            connections: Connections::default(),
            peers: Announcements::default(),
            holdings: RetentionStatus::default(),
            survey: LogSurvey::default(),
            expired: ExpiredMessages::default(),
            apply_progress: ApplyProgress::default(),
            auth_policy: auth_mode::AuthPolicy::default(),
            unavailable_since: Some(now.tick),
            quorum: QuorumStatus::default(),
            halted: None,
            stopping: false,
            is_batching: false,
            level_hold: None,
            shared_name: None,
            succession: Default::default(),
            takeover: None,
            has_invalid_certificate: false,
            first_lamport: Lamport(0),
        }
    }

    /// Returns the first entry that this server can send to other servers and to backups. Entries that are no longer on
    /// disk are excluded.
    ///
    /// The entries covered by the oldest checkpoint are also excluded once retention hides all of them, even if their
    /// segment still exists. Other servers may have removed them, so they could not be repaired. As long as the
    /// checkpoint covers visible entries, it cannot replace them, because a server that received it would lack those
    /// entries.
    pub fn first_offered_entry(&self) -> LogIndex {
        let trimmed = self.state.trimmed();
        let oldest = self.holdings.marks.first().map(|mark| mark.index);
        let unneeded = oldest.filter(|&oldest| oldest <= trimmed).unwrap_or(LogIndex(0));
        self.holdings.first.max(unneeded.next())
    }

    /// Returns the address at which users open the web UI, or an empty string if there is none.
    pub fn web_url(&self) -> String {
        self.config.web_url(self.me, self.shared_name.as_deref()).unwrap_or_default()
    }

    pub fn has_dynamic_membership(&self) -> bool {
        self.cluster.membership().is_some_and(|(_, membership)| membership.is_dynamic())
    }

    /// Returns whether the files, rather than the log, determine the cluster-wide settings.
    pub fn follows_files(&self) -> bool {
        self.state.env().recorded.is_empty() && !self.has_dynamic_membership()
    }

    /// Returns the values that this server must record as the leader. Until there are none, no newcomer may get a vote:
    /// if it were elected, it would record the values of its own file.
    pub fn unrecorded_settings(&self) -> SettingSet {
        if self.follows_files() || self.state.env().recorded.is_complete() {
            return SettingSet::default();
        }
        let missing = self.config.settings().filter(|setting| self.state.env().recorded.get(*setting).is_none());
        let in_force = |setting| match setting {
            Setting::Auth(_) => Setting::Auth(self.auth_to_replicate()),
            other => other,
        };
        missing.map(in_force).collect()
    }
}
