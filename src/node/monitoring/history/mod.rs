//! Cluster history as this server observed it: leaders, outages and write activity. It is kept in memory and is
//! bounded. Other servers may have observed a different history.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::chat::accounts::Principal;
use crate::chat::authorization::Permission;
use crate::config::LeaderMode;
use crate::consensus::{PeerStatus, ReplicaRole};
use crate::limits;
use crate::model::{
    ActivityChange, ClusterEvent, ClusterHistory, ErrorCode, MemberRole, OUTAGE_EVENT, Response, Sample, ServerActivity,
};
use crate::node::replication::MaintenanceState;
use crate::node::{Context, View};
use crate::types::{AppendId, ConnId, FeatureLevel, LogIndex, Now, RingPosition, ServerId, Span, Tick};

/// How often peer status is polled while the leader stays the same.
const POLL_INTERVAL: Span = Span::from_ms(100);
/// A peer that is unreachable for less than this is assumed to have merely reconnected, and no outage is recorded.
const MIN_OUTAGE: Span = Span::from_ms(300);
/// The maximum time between a leader being replaced and this server detecting that the old leader has failed.
const DETECTION_DELAY_MAX: Span = Span::from_ms(5_000);

/// This server's current view of the cluster.
struct ClusterView {
    me: ServerId,
    /// This server's activity when it is not the leader.
    own_activity: ServerActivity,
    leader: Option<ServerId>,
    commit: LogIndex,
    peers: Vec<PeerStatus>,
    non_voters: Vec<ServerId>,
    /// The members that do not count toward the quorum.
    not_counting: Vec<ServerId>,
    /// The voters once the log is committed, or `None` if the log has no entry from the current leader yet.
    upcoming_voters: Option<Vec<ServerId>>,
    /// Whether the previous leader has just transferred leadership.
    was_transferred: bool,
    /// The ring position of each server.
    ring: BTreeMap<ServerId, RingPosition>,
    /// Whether rooms are ordered by their homes, so that the loss of any server pauses some.
    has_homes: bool,
}

impl ClusterView {
    /// Returns whether a former leader is losing its vote. It transfers leadership as soon as it has committed that
    /// change, which is usually before the other servers know of the commit.
    fn is_leaving(&self, server: ServerId) -> bool {
        self.non_voters.contains(&server)
            || self.upcoming_voters.as_ref().is_some_and(|voters| !voters.contains(&server))
    }

    fn is_stopping(&self, server: ServerId) -> bool {
        self.peers.iter().any(|peer| peer.server == server && peer.is_stopping)
    }
}

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct HistoryRecorder {
    /// Until then, a lost link is put down to a pause of this server.
    resumed_until: Tick,
    since_ms: u64,
    polled_at: Option<Now>,
    leader: Option<ServerId>,
    /// The most recent leader. Unlike `leader`, this stays set while the cluster has no leader.
    last_leader: Option<ServerId>,
    /// When the leader last changed or was lost.
    leader_changed_at: Tick,
    /// When this server last heard from `leader`, if that is another server.
    leader_contact: Option<Tick>,
    /// When the last leader stopped serving, as far as this server can tell.
    leaderless_since: Tick,
    /// Whether an event may report a loss of the quorum that has not ended.
    is_in_outage: bool,
    servers: BTreeMap<ServerId, ObservedServer>,
    changes: VecDeque<ActivityChange>,
    events: VecDeque<RecordedEvent>,
    samples: VecDeque<Sample>,
    /// The last requested leadership transfer: target, requester and time.
    requested_transfer: Option<(ServerId, String, Tick)>,
    /// A transfer that is not recorded yet, because its reason may be in log entries that this server still lacks.
    unexplained_transfer: Option<LeaderChange>,
    /// The write that is being timed.
    timed_write: Option<(AppendId, Tick)>,
    /// The number of timed writes since the last sample.
    writes: u64,
    write_time: Span,
    sampled_at: Tick,
    /// The number of acknowledged messages at the last sample.
    acknowledged: u64,
}

#[derive(Clone, Copy, Debug)]
struct LeaderChange {
    from: ServerId,
    to: ServerId,
    /// How long the cluster was without a leader.
    pause: Span,
}

#[derive(Clone, Copy, Debug)]
struct ObservedServer {
    activity: ServerActivity,
    /// The time at which the server became unreachable, or `None` if it is reachable.
    unreachable_since: Option<Tick>,
    /// The log index that the server must reach to count as caught up.
    catch_up_index: Option<LogIndex>,
}

#[derive(Clone, Debug)]
struct RecordedEvent {
    at: Now,
    server: ServerId,
    kind: ClusterEventKind,
}

#[derive(Clone, Debug)]
enum ClusterEventKind {
    Started,
    Removed,
    /// This server did not run for so long.
    Paused(Span),
    Down {
        /// Whether the server announced its shutdown.
        was_stopped: bool,
        was_leader: bool,
        was_home: bool,
        /// The new leader, and how long the cluster was without a leader.
        successor: Option<(ServerId, Span)>,
        /// The number of voters that count, minus the size of a majority. Negative if the quorum is lost.
        spare_servers: i64,
        /// How long the quorum was lost, once it is back.
        outage: Option<Span>,
    },
    Recovered {
        downtime: Span,
        /// Whether its first report showed that it lacked entries. It may have fetched others before that report, so
        /// the number that it had missed is unknown.
        was_behind: bool,
        is_caught_up: bool,
    },
    /// Another server became the leader while the old leader was still reachable.
    LeadershipMoved {
        to: ServerId,
        /// Set if leadership was transferred. Contains the reason, if that is known.
        reason: Option<String>,
        pause: Span,
    },
}

impl HistoryRecorder {
    /// Returns whether it is time to poll peer status.
    fn is_due(&self, now: Tick, leader: Option<ServerId>) -> bool {
        leader != self.leader || self.polled_at.is_none_or(|at| now.since(at.tick) >= POLL_INTERVAL)
    }

    /// Starts timing an append, unless one is already being timed.
    pub fn on_write_started(&mut self, now: Tick, id: AppendId) {
        self.timed_write.get_or_insert((id, now));
    }

    /// Records that all appends up to `id` are durable.
    pub fn on_write_persisted(&mut self, now: Tick, id: AppendId) {
        if let Some((_, since)) = self.timed_write.take_if(|(timed, _)| *timed <= id) {
            self.writes += 1;
            self.write_time = Span(self.write_time.0 + now.since(since).0);
        }
    }

    fn observe(&mut self, now: Now, view: &ClusterView) {
        if self.polled_at.is_none() {
            self.since_ms = now.wall_ms;
            self.push(now, view.me, ClusterEventKind::Started);
        }
        self.follow_clock_step(now);
        self.polled_at = Some(now);
        self.explain_transfer(now, view);
        self.forget_removed(now, view);
        let servers = view.peers.iter().map(|peer| (peer.server, peer.is_here)).chain([(view.me, true)]);
        let voters = servers.filter(|(server, _)| !view.non_voters.contains(server));
        let reachable =
            voters.clone().filter(|(id, is_here)| *is_here && !view.not_counting.contains(id)).count() as i64;
        let spare_servers = reachable - voters.count() as i64 / 2 - 1;
        let has_just_resumed = now.tick < self.resumed_until;
        for peer in view.peers.iter().filter(|peer| peer.is_here || !has_just_resumed) {
            self.observe_peer(now, view, peer, spare_servers);
        }
        if view.leader != self.leader {
            self.on_leader_changed(now, view);
        }
        self.is_in_outage |= spare_servers < 0;
        if self.is_in_outage && spare_servers >= 0 && view.leader.is_some() {
            self.end_outage(now.tick);
        }
        let leads = |server, otherwise| if view.leader == Some(server) { ServerActivity::Leads } else { otherwise };
        self.record_activity(now, view.me, leads(view.me, view.own_activity));
        for peer in &view.peers {
            let Some(observed) = self.servers.get(&peer.server) else { continue };
            let otherwise = match observed {
                ObservedServer { unreachable_since: Some(_), .. } => ServerActivity::Silent,
                ObservedServer { catch_up_index: Some(_), .. } => ServerActivity::CatchesUp,
                _ => ServerActivity::Follows,
            };
            self.record_activity(
                now,
                peer.server,
                if observed.unreachable_since.is_some() { otherwise } else { leads(peer.server, otherwise) },
            );
        }
    }

    /// Adds the duration to the events that report a loss of the quorum, so that they no longer describe the present.
    fn end_outage(&mut self, now: Tick) {
        self.is_in_outage = false;
        for RecordedEvent { at, kind, .. } in &mut self.events {
            if let ClusterEventKind::Down { spare_servers: ..0, outage: outage @ None, .. } = kind {
                *outage = Some(now.since(at.tick));
            }
        }
    }

    /// Records a pause of this server that its peers must have taken for a failure. They may have closed their links.
    fn notice_pause(&mut self, now: Now, me: ServerId, failure_timeout: Span) {
        let is_long_ago = |last: &Now| now.tick > last.tick.after(failure_timeout).after(limits::STALL_CHECK_INTERVAL);
        if let Some(last) = self.polled_at.filter(is_long_ago) {
            self.record_activity(last, me, ServerActivity::Silent);
            let pause = now.tick.since(last.tick);
            // `follow_clock_step` has yet to account for a jump of the wall clock.
            self.push(
                Now { wall_ms: last.wall_ms.saturating_add(pause.as_ms()), ..now },
                me,
                ClusterEventKind::Paused(pause),
            );
            self.resumed_until = now.tick.after(limits::MISSING_LINK_GRACE);
        }
    }

    /// Moves the recorded times along if the wall time has jumped, as it does when a wrong clock is outvoted or corrected.
    fn follow_clock_step(&mut self, now: Now) {
        let Some(last) = self.polled_at else { return };
        let expected_ms = last.wall_ms.saturating_add(now.tick.since(last.tick).as_ms());
        if now.wall_ms.abs_diff(expected_ms) > limits::CLOCK_TOLERANCE.as_ms() {
            let changes = self.changes.iter_mut().map(|change| &mut change.at_ms);
            let events = self.events.iter_mut().map(|event| &mut event.at.wall_ms);
            let samples = self.samples.iter_mut().map(|sample| &mut sample.at_ms);
            for time_ms in changes.chain(events).chain(samples).chain([&mut self.since_ms]) {
                *time_ms = time_ms.saturating_add(now.wall_ms).saturating_sub(expected_ms);
            }
        }
    }

    /// Drops the activity of servers that are no longer members, and records their removal.
    fn forget_removed(&mut self, now: Now, view: &ClusterView) {
        let is_member = |server: ServerId| server == view.me || view.peers.iter().any(|peer| peer.server == server);
        let removed: Vec<_> = self.servers.extract_if(.., |server, _| !is_member(*server)).collect();
        for (server, _) in removed {
            self.changes.retain(|change| change.server != server);
            self.push(now, server, ClusterEventKind::Removed);
        }
    }

    /// Records whether a peer has disappeared, returned or caught up.
    fn observe_peer(&mut self, now: Now, view: &ClusterView, peer: &PeerStatus, spare_servers: i64) {
        let server = peer.server;
        let first = ObservedServer {
            activity: ServerActivity::Silent,
            unreachable_since: Some(now.tick),
            catch_up_index: None,
        };
        let is_new = !self.servers.contains_key(&server);
        let observed = self.servers.entry(server).or_insert(first);
        match (observed.unreachable_since, peer.last) {
            (None, _) if !peer.is_here => {
                observed.unreachable_since = Some(now.tick);
                observed.catch_up_index = None;
                self.on_peer_lost(now, peer, spare_servers, view.has_homes);
            }
            (Some(unreachable_since), Some((last, reported_at)))
                if peer.is_here && (is_new || reported_at > unreachable_since) =>
            {
                observed.unreachable_since = None;
                // Entries that are still in flight to every follower do not count as missed.
                let missed = view.commit.0.saturating_sub(last.0);
                let is_behind = missed > limits::CAUGHT_UP_ENTRIES || (missed > 0 && !is_new);
                observed.catch_up_index = is_behind.then_some(view.commit);
                let before = self.events.iter().rposition(|event| event.server == server);
                let was_recorded =
                    before.is_some_and(|at| matches!(self.events[at].kind, ClusterEventKind::Down { .. }));
                let downtime = now.tick.since(unreachable_since);
                match before {
                    Some(at) if was_recorded && downtime < MIN_OUTAGE && self.last_leader != Some(server) => {
                        self.events.remove(at);
                    }
                    _ if was_recorded => self.push(
                        now,
                        server,
                        ClusterEventKind::Recovered { downtime, was_behind: is_behind, is_caught_up: !is_behind },
                    ),
                    _ => {}
                }
            }
            (None, Some((last, _))) if observed.catch_up_index.is_some_and(|catch_up_index| last >= catch_up_index) => {
                observed.catch_up_index = None;
                let event = self.events.iter_mut().rev().find(|event| event.server == server);
                if let Some(RecordedEvent { kind: ClusterEventKind::Recovered { is_caught_up, .. }, .. }) = event {
                    *is_caught_up = true;
                }
            }
            _ => {}
        }
    }

    /// Records that a server has disappeared.
    fn on_peer_lost(&mut self, now: Now, peer: &PeerStatus, spare_servers: i64, was_home: bool) {
        let (server, was_stopped) = (peer.server, peer.is_stopping);
        let before = self.events.iter_mut().rev().find(|event| event.server == server);
        if let Some(RecordedEvent { at, kind, .. }) = before
            && let ClusterEventKind::LeadershipMoved { to, reason, pause } = kind
            && reason.is_none()
            && now.tick.since(at.tick) < DETECTION_DELAY_MAX
        {
            *kind = ClusterEventKind::Down {
                was_stopped,
                was_leader: true,
                was_home,
                successor: Some((*to, *pause)),
                spare_servers,
                outage: None,
            };
            return;
        }
        let was_leader = self.last_leader == Some(server);
        self.push(
            now,
            server,
            ClusterEventKind::Down { was_stopped, was_leader, was_home, successor: None, spare_servers, outage: None },
        );
    }

    /// Records that the leader has changed or was lost.
    fn on_leader_changed(&mut self, now: Now, view: &ClusterView) {
        if let Some(old) = self.leader {
            // Users also wait while a failure is still undetected. A silence that this server has caused does not count.
            let has_failed = !view.was_transferred && !view.is_stopping(old) && now.tick >= self.resumed_until;
            self.leaderless_since = self.leader_contact.take().filter(|_| has_failed).unwrap_or(now.tick);
        }
        let pause = now.tick.since(self.leaderless_since);
        (self.leader, self.leader_changed_at) = (view.leader, now.tick);
        let Some(leader) = view.leader else { return };
        let Some(old) = self.last_leader.replace(leader).filter(|old| *old != leader) else { return };
        // If the old leader has returned before the election, the new one still belongs to the event of its failure.
        let is_return = |event: &RecordedEvent| {
            matches!(event.kind, ClusterEventKind::Recovered { .. }) && event.at.tick > self.leaderless_since
        };
        let last_event = self.events.iter_mut().rev().find(|event| event.server == old && !is_return(event));
        if let Some(RecordedEvent { kind: ClusterEventKind::Down { was_leader: true, successor, .. }, .. }) = last_event
        {
            // Keep the first successor. If the successor also fails, the next leader is recorded in the event for that
            // failure.
            successor.get_or_insert((leader, pause));
            return;
        }
        let is_fresh = |at: Tick| now.tick.since(at) < DETECTION_DELAY_MAX;
        let requested = self.requested_transfer.take().filter(|(to, _, at)| *to == leader && is_fresh(*at));
        let reason = match requested {
            Some((_, requester, _)) => Some(format!(" at the request of {requester}")),
            None if view.is_leaving(old) || view.is_stopping(old) || view.was_transferred => {
                self.unexplained_transfer = Some(LeaderChange { from: old, to: leader, pause });
                return self.explain_transfer(now, view);
            }
            None => None,
        };
        self.push(now, old, ClusterEventKind::LeadershipMoved { to: leader, reason, pause });
    }

    /// Records a transfer once the new leader's log shows whether the old leader is being removed. A removed server also
    /// shuts down, and a slow server can learn that first. If the log does not arrive in time, the event may name no reason.
    fn explain_transfer(&mut self, now: Now, view: &ClusterView) {
        let has_log = view.upcoming_voters.is_some();
        let is_late = now.tick.since(self.leader_changed_at) >= DETECTION_DELAY_MAX;
        let is_due = |LeaderChange { from, to, .. }: &mut LeaderChange| {
            // The event must precede the one about the old leader's exit.
            let is_gone = view.peers.iter().any(|peer| peer.server == *from && !peer.is_here);
            has_log || is_late || is_gone || view.is_leaving(*from) || view.leader != Some(*to)
        };
        let Some(LeaderChange { from, to, pause }) = self.unexplained_transfer.take_if(is_due) else { return };
        let reason = if view.is_leaving(from) {
            " before its removal"
        } else if view.is_stopping(from) {
            " before shutting down"
        } else if has_log && view.ring.get(&to) > view.ring.get(&from) {
            ", which has a higher ring position"
        } else {
            ""
        };
        self.push(now, from, ClusterEventKind::LeadershipMoved { to, reason: Some(reason.to_string()), pause });
    }

    fn push(&mut self, at: Now, server: ServerId, kind: ClusterEventKind) {
        if self.events.len() >= limits::CLUSTER_HISTORY_EVENTS_MAX {
            self.events.pop_front();
        }
        self.events.push_back(RecordedEvent { at, server, kind });
    }

    /// Records a server's activity if it has changed.
    fn record_activity(&mut self, now: Now, server: ServerId, does: ServerActivity) {
        let is_known = self.changes.iter().any(|change| change.server == server);
        let observed = self.servers.entry(server).or_insert(ObservedServer {
            activity: does,
            unreachable_since: None,
            catch_up_index: None,
        });
        if observed.activity == does && is_known {
            return;
        }
        observed.activity = does;
        self.changes.push_back(ActivityChange { at_ms: now.wall_ms, server, does });
        self.changes = self.changes_since(now.wall_ms.saturating_sub(limits::CLUSTER_HISTORY_SPAN.as_ms()));
        while self.changes.len() > limits::CLUSTER_HISTORY_CHANGES_MAX {
            self.changes.pop_front();
        }
    }

    /// Returns the activity changes after `since_ms`. The result also includes each server's last change up to that
    /// time, so that the caller knows what the server was doing at the start of the period.
    fn changes_since(&self, since_ms: u64) -> VecDeque<ActivityChange> {
        let mut older = BTreeSet::new();
        let mut changes = VecDeque::new();
        for change in self.changes.iter().rev() {
            if change.at_ms > since_ms || older.insert(change.server) {
                changes.push_front(*change);
            }
        }
        changes
    }

    /// Takes a sample of throughput and write latency, if one is due.
    fn sample(&mut self, now: Now, acknowledged: u64) {
        let elapsed = now.tick.since(self.sampled_at);
        if elapsed < limits::CLUSTER_HISTORY_SAMPLE_INTERVAL {
            return;
        }
        let messages = (acknowledged - self.acknowledged).saturating_mul(60_000) / elapsed.as_ms().max(1);
        let write_us = self.write_time.0.checked_div(self.writes).unwrap_or(0);
        let narrow = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
        if self.samples.len() as u64 >= limits::CLUSTER_HISTORY_SPAN.0 / limits::CLUSTER_HISTORY_SAMPLE_INTERVAL.0 {
            self.samples.pop_front();
        }
        self.samples.push_back(Sample {
            at_ms: now.wall_ms,
            messages_a_minute: narrow(messages),
            write_us: narrow(write_us),
        });
        (self.sampled_at, self.acknowledged, self.writes, self.write_time) = (now.tick, acknowledged, 0, Span(0));
    }

    /// Updates the cluster history.
    pub fn update(&mut self, cx: &mut Context<'_>) {
        let leader = cx.cluster.leader();
        // The time of a link's last data is gone with the link, so this cannot wait for a poll.
        self.leader_contact = self.leader_contact.max(self.leader.and_then(|leader| cx.cluster.last_contact(leader)));
        if !self.is_due(cx.now.tick, leader) {
            return;
        }
        let non_voters: Vec<_> = cx.roles().filter(|(_, role)| *role != MemberRole::Voter).map(|(id, _)| id).collect();
        // A voter that is a learner has lost its data. Other members have caught up once they serve clients.
        let has_caught_up = non_voters.contains(&cx.me) && cx.apply_progress.is_caught_up();
        let is_learner = cx.cluster.role() == ReplicaRole::Learner && !has_caught_up;
        let view = ClusterView {
            me: cx.me,
            own_activity: if is_learner { ServerActivity::CatchesUp } else { ServerActivity::Follows },
            leader,
            commit: cx.cluster.commit(),
            peers: cx.cluster.peer_statuses().filter(|peer| cx.config.server(peer.server).is_some()).collect(),
            non_voters,
            not_counting: cx.quorum.members.iter().filter(|it| !it.counts()).map(|it| it.id).collect(),
            upcoming_voters: cx.cluster.upcoming_voters(),
            was_transferred: cx.cluster.had_recent_transfer(),
            ring: cx.config.servers.iter().map(|server| (server.id, server.ring)).collect(),
            has_homes: cx.state.homes().is_on(),
        };
        self.notice_pause(cx.now, cx.me, cx.config.timing.failure_timeout);
        self.observe(cx.now, &view);
        self.sample(cx.now, cx.output.counters.acknowledged);
    }

    /// Returns the cluster history since `from_ms`, a Unix timestamp in milliseconds.
    pub fn cluster_history(&self, view: &View, maintenance: &MaintenanceState, from_ms: u64) -> ClusterHistory {
        let HistoryRecorder { since_ms, samples, events, .. } = self;
        let to_cluster_event = |event: &RecordedEvent| ClusterEvent {
            at_ms: event.at.wall_ms,
            server: event.server,
            text: event.kind.to_string(),
        };
        ClusterHistory {
            now_ms: view.now.wall_ms,
            since_ms: *since_ms,
            changes: self.changes_since(from_ms).into(),
            samples: samples.iter().filter(|sample| sample.at_ms > from_ms).copied().collect(),
            events: events.iter().filter(|event| event.at.wall_ms > from_ms).map(to_cluster_event).collect(),
            people: view.connections.user_count() as u64,
            disk: maintenance.disk_space().map_or((0, 0), |space| (space.free, space.all)),
            heirs: view.cluster.transfer_targets(),
            goes_back: view.config.leader == LeaderMode::Preferred,
        }
    }

    /// Handles a request to transfer leadership.
    pub fn transfer_leadership(&mut self, cx: &mut Context<'_>, conn: ConnId, id: u64, to: ServerId) {
        if let Err(code) = cx.authorize(conn, Permission::TransferLeadership) {
            return cx.reject(conn, id, code);
        }
        // Older servers do not support choosing the leader.
        if cx.state.level() < FeatureLevel::ACCOUNTS {
            let text = cx.upgrade_needed_message(FeatureLevel::ACCOUNTS);
            return cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        let text = match cx.cluster.leader() {
            Some(leader) if leader != cx.me => format!("this server is not the leader; send the request to {leader}"),
            _ if cx.roles().any(|(id, role)| id == to && role != MemberRole::Voter) => {
                format!("cannot transfer leadership to {to}, which is not a voter")
            }
            _ if cx.now.tick.since(self.leader_changed_at) < limits::TRANSFER_COOLDOWN => {
                format!(
                    "the leader has just changed; try again in {} seconds",
                    limits::TRANSFER_COOLDOWN.as_ms() / 1000
                )
            }
            _ => {
                let requester = match cx.principal_of(conn) {
                    Principal::Account(account, _) | Principal::Bot(account, _) => account.name.shown.to_string(),
                    Principal::Operator => "an operator".to_string(),
                    Principal::Proxy | Principal::Guest => "a user".to_string(),
                };
                let now = cx.now;
                let (cluster, _) = cx.consensus();
                if cluster.transfer_leadership(now, to, &format!("requested by {requester}")) {
                    self.requested_transfer = Some((to, requester, cx.now.tick));
                    return cx.reply(conn, Response::Done { id });
                }
                format!(
                    "cannot transfer leadership to {to}: it must be reachable, up to date and connected to \
                         the other servers, and no other transfer may be in progress"
                )
            }
        };
        cx.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text });
    }
}

impl std::fmt::Display for ClusterEventKind {
    /// Describes the event in a few sentences, without the server's name.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            ClusterEventKind::Started => f.write_str("Started. Earlier history is not available."),
            ClusterEventKind::Paused(pause) => write!(f, "Resumed after hanging for {}.", format_duration(*pause)),
            ClusterEventKind::Removed => f.write_str("Was removed from the cluster."),
            ClusterEventKind::Down { was_stopped, was_leader, was_home, successor, spare_servers, outage } => {
                f.write_str(if *was_stopped { "Shut down. " } else { "Became unreachable. " })?;
                match successor {
                    Some((successor, pause)) => {
                        write!(f, "{successor} became the leader after {} without one. ", format_duration(*pause))?
                    }
                    None if *was_leader && outage.is_some() => f.write_str("It was the leader. ")?,
                    None if *was_leader => f.write_str("It was the leader, and no new leader has been elected. ")?,
                    None if *spare_servers >= 0 && *was_home => {
                        f.write_str("It was a follower, and its rooms paused until the leader stood in. ")?
                    }
                    None if *spare_servers >= 0 => f.write_str("It was a follower, so service was not affected. ")?,
                    None => {}
                }
                match spare_servers {
                    ..0 if let Some(outage) = outage => {
                        write!(f, "No messages could be stored for the next {}.", format_duration(*outage))
                    }
                    ..0 => write!(f, "{OUTAGE_EVENT} until another server is back."),
                    0 => f.write_str("The cluster cannot tolerate another failure."),
                    1 => f.write_str("The cluster can tolerate 1 more failure."),
                    more => write!(f, "The cluster can tolerate {more} more failures."),
                }
            }
            ClusterEventKind::Recovered { downtime, was_behind, is_caught_up } => {
                let progress = match (was_behind, is_caught_up) {
                    (false, _) => "",
                    (true, false) => " and is catching up",
                    (true, true) => " and caught up",
                };
                write!(f, "Reconnected after {}{progress}.", format_duration(*downtime))
            }
            ClusterEventKind::LeadershipMoved { to, reason, pause } => {
                match reason {
                    None => write!(f, "Lost leadership to {to}."),
                    Some(reason) => write!(f, "Transferred leadership to {to}{reason}."),
                }?;
                write!(f, " Time without a leader: {}.", format_duration(*pause))
            }
        }
    }
}

/// Formats a duration in the largest unit that is still informative.
fn format_duration(span: Span) -> String {
    match span.as_ms() {
        0 => "less than 1 ms".to_string(),
        ms @ ..1_000 => format!("{ms} ms"),
        ms @ ..120_000 => format!("{} s", ms / 1_000),
        ms @ ..7_200_000 => format!("{} min", ms / 60_000),
        ms @ ..172_800_000 => format!("{} h", ms / 3_600_000),
        ms => format!("{} days", ms / 86_400_000),
    }
}

#[cfg(test)]
mod tests;
