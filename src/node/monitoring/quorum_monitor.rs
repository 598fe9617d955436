//! Determines the condition of every member, and whether the cluster commits.
//!
//! The leader judges by its followers' responses, so it notices a stall whatever its cause and the follower's release. Each
//! server also announces the state of its own storage, which names the cause, and shows it sooner and in an idle cluster.
//! The leader announces the result, so that all servers report the same.

use std::collections::BTreeMap;

use crate::config::Secret;
use crate::consensus::{ReplicaRole, Replication};
use crate::limits;
use crate::model::{Condition, MemberHealth, MemberRole, Problem, QuorumStatus, Severity};
use crate::node::{Context, Effect, LogLevel, View};
use crate::protocol::wire::auth::secret_fingerprint;
use crate::protocol::wire::health::{ANNOUNCES_HEALTH, HealthMessage};
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{LogIndex, ServerId, Span, Tick};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct QuorumMonitor {
    followers: BTreeMap<ServerId, FollowerProgress>,
    /// The commit index, and since when later entries have been waiting.
    commit_wait: Option<(LogIndex, Tick)>,
    /// The last announcement on each current link.
    received: BTreeMap<ServerId, HealthMessage>,
    announced: HealthMessage,
    /// The secrets whose fingerprints are in `announced`.
    secrets: Vec<Secret>,
}

impl QuorumMonitor {
    pub fn on_link_up(&mut self, cx: &mut Context<'_>, server: ServerId) {
        self.forget(server);
        self.announce_to(cx, server);
    }

    pub fn forget(&mut self, server: ServerId) {
        self.received.remove(&server);
    }

    pub fn on_message(&mut self, from: ServerId, message: HealthMessage) {
        self.received.insert(from, message);
    }

    /// Returns the current status, and announces any change. `disk` is the condition of this server's disk.
    pub fn update(&mut self, cx: &mut Context<'_>, disk: Condition) -> QuorumStatus {
        let storage = if disk == Condition::Working && cx.cluster.holes() > 0 { Condition::Corrupt } else { disk };
        let is_leader = cx.cluster.role() == ReplicaRole::Leader;
        self.followers.retain(|id, _| is_leader && cx.config.server(*id).is_some());
        let mut status = self.status_from_leader(cx).cloned().unwrap_or_else(|| self.observe(cx));
        status.is_commit_stalled |= self.is_commit_stalled(cx);
        if storage != Condition::Working {
            status.members.iter_mut().filter(|it| it.id == cx.me).for_each(|own| own.condition = storage);
        }
        self.announce_changes(cx, storage, is_leader.then_some(&status));
        if status != cx.quorum {
            log_changes(cx, &status);
        }
        status
    }

    fn status_from_leader(&self, view: &View) -> Option<&QuorumStatus> {
        let (term, status) = self.received.get(&view.cluster.leader()?)?.quorum.as_ref()?;
        (*term == view.cluster.term()).then_some(status)
    }

    fn observe(&mut self, view: &View) -> QuorumStatus {
        let pending = view.cluster.memberships().last().filter(|_| view.cluster.is_changing_members());
        let member = |(id, role)| MemberHealth {
            id,
            is_voter: role == MemberRole::Voter,
            condition: self.condition_of(view, id),
        };
        QuorumStatus {
            pending_change: pending.and_then(|it| it.change.as_ref()).map(|change| change.summary.clone()),
            ..QuorumStatus::of(view.roles().map(member))
        }
    }

    fn condition_of(&mut self, view: &View, id: ServerId) -> Condition {
        let (cluster, now) = (&view.cluster, view.now.tick);
        let replication = cluster.replication_to(id);
        let storage = self.received.get(&id).map_or(Condition::Working, |message| message.storage);
        let condition = if id != view.me && !cluster.has_working_link(id) {
            // Only the leader needs a link to every member.
            let is_following = cluster.leader().is_some_and(|leader| leader != view.me);
            if is_following && cluster.running_peers().contains(&id) {
                Condition::Working
            } else {
                Condition::Disconnected
            }
        } else if storage == Condition::Working && cluster.is_unadmitted(id) {
            Condition::NotAdmitted
        } else {
            storage
        };
        let Some(replication) = replication else { return condition };
        let progress = self.followers.entry(id).or_insert_with(|| FollowerProgress::new(now));
        progress.record(now, cluster.last().index, replication.durable);
        if condition != Condition::Working {
            progress.able_since = now;
            return condition;
        }
        progress.condition(now, replication, stall_timeout(view))
    }

    fn is_commit_stalled(&mut self, view: &View) -> bool {
        let (now, commit) = (view.now.tick, view.cluster.commit());
        let wait = self.commit_wait.filter(|(index, _)| *index == commit).unwrap_or((commit, now));
        self.commit_wait = (view.cluster.last().index > commit).then_some(wait);
        self.commit_wait.is_some_and(|(_, since)| now.since(since) >= stall_timeout(view))
    }

    fn announce_changes(&mut self, cx: &mut Context<'_>, storage: Condition, status: Option<&QuorumStatus>) {
        let quorum = status.map(|status| (cx.cluster.term(), status));
        let known = self.announced.quorum.as_ref().map(|(term, status)| (*term, status));
        if (storage, quorum, &cx.config.secrets) == (self.announced.storage, known, &self.secrets) {
            return;
        }
        self.secrets.clone_from(&cx.config.secrets);
        self.announced = HealthMessage {
            storage,
            quorum: quorum.map(|(term, status)| (term, status.clone())),
            secrets: self.secrets.iter().map(secret_fingerprint).collect(),
        };
        for server in cx.cluster.links().collect::<Vec<_>>() {
            self.announce_to(cx, server);
        }
    }

    fn announce_to(&self, cx: &mut Context<'_>, server: ServerId) {
        if cx.peers.supports(server, ANNOUNCES_HEALTH) {
            cx.output.emit(Effect::Peer(server, PeerMessage::Health(Box::new(self.announced.clone()))));
        }
    }

    /// Reports the links that work only because they are older than a change of the secret.
    pub fn secret_problems(&self, me: ServerId) -> impl Iterator<Item = Problem> {
        let ours = &self.announced.secrets;
        let is_shared = move |theirs: &Vec<_>| theirs == ours || theirs.iter().any(|secret| ours.contains(secret));
        self.received.iter().filter(move |(_, message)| !is_shared(&message.secrets)).map(move |(&peer, _)| {
            let (one, other) = (me.min(peer), me.max(peer));
            let cause = format!("{one} and {other} have no cluster secret in common, so they cannot reconnect");
            let remedy = "give all servers the same secret file, and reload them before you restart one";
            Problem::new("secret_differs", Severity::Warning, [one, other], cause, remedy)
        })
    }
}

/// Returns how long replication may make no progress. An operator who expects slow links has raised `failure_timeout`.
fn stall_timeout(view: &View) -> Span {
    limits::STALL_TIMEOUT.max(view.config.timing.failure_timeout)
}

/// Logs the stalls that have begun. The other conditions are logged where they are found.
fn log_changes(cx: &mut Context<'_>, status: &QuorumStatus) {
    let stalled =
        status.members.iter().filter(|it| matches!(it.condition, Condition::Stalled | Condition::DiskStalled));
    let new = stalled.filter(|it| !cx.quorum.members.contains(it)).filter_map(MemberHealth::problem);
    let has_stalled = status.is_commit_stalled && !cx.quorum.is_commit_stalled && cx.cluster.leader().is_some();
    for Problem { cause, remedy, .. } in new.chain(status.outage().filter(|_| has_stalled)).collect::<Vec<_>>() {
        cx.output.log_event(LogLevel::Warn, format!("{cause}: {remedy}"));
    }
}

/// How well a follower keeps up. It is measured in time, because a number of entries depends on the load.
#[derive(Clone, Debug)]
struct FollowerProgress {
    /// Since when nothing is known to keep the follower from making progress.
    able_since: Tick,
    /// Its durable index, and when that changed.
    durable: (LogIndex, Tick),
    /// An index that it has yet to reach, and when our log ended there.
    target: Option<(LogIndex, Tick)>,
}

impl FollowerProgress {
    fn new(now: Tick) -> FollowerProgress {
        FollowerProgress { able_since: now, durable: (LogIndex(0), now), target: None }
    }

    fn record(&mut self, now: Tick, last: LogIndex, durable: LogIndex) {
        if durable != self.durable.0 {
            self.durable = (durable, now);
        }
        self.target = self.target.filter(|(index, _)| durable < *index).or((durable < last).then_some((last, now)));
    }

    fn condition(&self, now: Tick, replication: Replication, timeout: Span) -> Condition {
        let is_overdue = |since: Tick| now.since(since) >= timeout;
        if is_overdue(replication.responded_at.max(self.able_since)) {
            Condition::Disconnected
        } else if replication.is_sending_checkpoint {
            Condition::CatchingUp
        } else if !self.target.is_some_and(|(_, since)| is_overdue(since)) {
            Condition::Working
        } else if is_overdue(self.durable.1.max(self.able_since)) {
            Condition::Stalled
        } else {
            Condition::CatchingUp
        }
    }
}
