//! The node's part in a takeover: it remembers the takeover that has created its cluster, and notices servers of other clusters.
//!
//! The record of a takeover is not in the log, because it has to work at the feature level that the former members support.
//! Each member stores a copy, and sends it on every link. A copy only ever loses awaited servers, so all copies converge.
//!
//! A worker decides whether to retire, because that needs connections to other clusters and the log on disk. The node describes
//! its situation to the worker, does not vote while the decision is open, and passes the results on to clients.

use std::collections::BTreeMap;

use crate::limits;
use crate::model::{
    AWAITS_MEMBERS, CHOOSE_A_CLUSTER, Introduction, MemberRole, Problem, RUNNING_ALONE, Severity, Standing,
    TakeoverRecord,
};
use crate::node::{Context, Effect, View};
use crate::protocol::wire::peer::{PeerMessage, SHARES_TAKEOVER};
use crate::types::{DirectoryId, ServerId, Tick};

#[derive(Clone, Debug)]
pub(crate) struct Situation {
    /// How this server describes itself to other clusters.
    pub introduction: Introduction,
    pub record: Option<TakeoverRecord>,
    /// Without this server.
    pub members: Vec<OtherMember>,
    /// The servers of other clusters that have recently introduced themselves.
    pub introduced: Vec<Introduction>,
}

#[derive(Clone, Debug)]
pub(crate) struct OtherMember {
    pub id: ServerId,
    /// The client address that the cluster lists.
    pub address: String,
    /// The data directory that the cluster lists.
    pub directory: Option<DirectoryId>,
    pub is_linked: bool,
    /// Whether it has recently proved the secret as a server of another cluster.
    pub has_other_cluster: bool,
}

/// A server that has proved the name and the secret, but belongs to another cluster.
#[derive(Clone, Debug)]
struct Outsider {
    since: Tick,
    /// When it is forgotten, unless it shows up again.
    until: Tick,
    introduction: Option<Introduction>,
}

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Succession {
    outsiders: BTreeMap<ServerId, Outsider>,
    /// Whether an outsider has appeared since the worker last got the situation.
    pub has_news: bool,
}

impl Succession {
    pub fn on_outsider(&mut self, cx: &mut Context<'_>, server: ServerId, introduction: Option<Introduction>) {
        let now = cx.now.tick;
        self.outsiders.retain(|_, outsider| outsider.until > now);
        let is_new = !self.outsiders.contains_key(&server);
        if is_new && self.outsiders.len() >= limits::SERVERS_MAX {
            return;
        }
        self.has_news |= is_new;
        let outsider = self.outsiders.entry(server).or_insert(Outsider { since: now, until: now, introduction: None });
        outsider.until = now.after(limits::OTHER_CLUSTER_MEMORY.max(cx.config.timing.heartbeat_interval.times(3)));
        outsider.introduction = introduction.or(outsider.introduction.take());
        // A request for a vote may be the next input.
        self.update_abstention(cx);
    }

    pub fn on_introduction(&mut self, cx: &mut Context<'_>, introduction: Introduction) {
        let own = cx.cluster.sender().cluster;
        if own.0 != 0 && introduction.standing.is_of_other_cluster(own) {
            self.on_outsider(cx, introduction.standing.server, Some(introduction));
        }
    }

    pub fn update(&mut self, cx: &mut Context<'_>) {
        let returned = returned_members(cx);
        stop_awaiting(cx, &returned);
        self.update_abstention(cx);
    }

    fn update_abstention(&self, cx: &mut Context<'_>) {
        let is_undecided = |(server, outsider): (ServerId, &Outsider)| {
            cx.config.server(server).is_some()
                && !cx.succession.judged.contains(&server)
                && cx.now.tick.since(outsider.since) < limits::ABSTENTION_MAX
        };
        let abstains = self.current(cx).any(is_undecided);
        cx.consensus().0.set_abstains(abstains);
    }

    fn current(&self, view: &View) -> impl Iterator<Item = (ServerId, &Outsider)> {
        // A link shows that the server has changed sides.
        let all = self.outsiders.iter().map(|(server, outsider)| (*server, outsider));
        all.filter(|(server, outsider)| {
            outsider.until > view.now.tick && view.cluster.link_directory(*server).is_none()
        })
    }

    pub fn situation(&self, view: &View) -> Situation {
        let (cluster, record) = (&view.cluster, view.takeover());
        let address_of = |id| view.config.server(id).map(|server| server.address(server.client_port));
        let others = view.config.servers.iter().filter(|server| server.id != view.me);
        let members = others.map(|server| OtherMember {
            id: server.id,
            address: server.address(server.client_port),
            directory: cluster.membership().and_then(|(_, it)| it.member(server.id)).map(|member| member.directory),
            is_linked: cluster.link_directory(server.id).is_some(),
            has_other_cluster: self.current(view).any(|(id, _)| id == server.id),
        });
        let is_vacated = |address: &String| view.config.servers.iter().all(|it| it.address(it.client_port) != *address);
        let introduction = Introduction {
            standing: standing(view),
            address: address_of(view.me).unwrap_or_default(),
            vacated_address: record.and_then(|it| it.details.survivor_address.clone()).filter(is_vacated),
        };
        let introduced = self.current(view).filter_map(|(_, outsider)| outsider.introduction.clone());
        Situation {
            introduction,
            record: record.cloned(),
            members: members.collect(),
            introduced: introduced.collect(),
        }
    }

    pub fn problems(&self, view: &View) -> impl Iterator<Item = Problem> {
        let disputes = &view.succession.problems;
        // A takeover has a more specific cause.
        let is_unexplained = |server: &ServerId| !disputes.iter().any(|problem| problem.servers.contains(server));
        let servers: Vec<_> = self.current(view).map(|(server, _)| server).filter(is_unexplained).collect();
        let cause = format!("a second cluster with the same name and secret runs on {}", ServerId::list(&servers));
        let other = (!servers.is_empty())
            .then(|| Problem::new("other_cluster", Severity::Critical, servers, cause, CHOOSE_A_CLUSTER));
        other.into_iter().chain(disputes.clone()).chain(missing_backup(view)).chain(unfinished_takeover(view))
    }
}

pub(in crate::node) fn standing(view: &View) -> Standing {
    let last = view.cluster.last();
    Standing {
        server: view.me,
        cluster: view.cluster.sender().cluster,
        has_quorum: view.cluster.leader().is_some() && view.quorum.can_commit(),
        last: (last.term, last.index),
        takeover: view.takeover().map(|record| record.takeover.clone()),
        consent: view.succession.consent,
    }
}

pub(in crate::node) fn send_record(cx: &mut Context<'_>, server: ServerId) {
    if let Some(record) = cx.takeover().filter(|_| cx.peers.supports(server, SHARES_TAKEOVER)) {
        let message = PeerMessage::Takeover(record.clone().into());
        cx.output.emit(Effect::Peer(server, message));
    }
}

/// Merges another server's copy of the record. A server that is joining gets it before it knows its cluster's id.
pub(in crate::node) fn on_record(cx: &mut Context<'_>, mut theirs: TakeoverRecord) {
    if ![0, theirs.takeover.cluster.0].contains(&cx.cluster.sender().cluster.0) {
        return;
    }
    if let Some(own) = cx.takeover() {
        let ended: Vec<_> = own.awaited().filter(|id| !theirs.awaits(*id)).collect();
        return stop_awaiting(cx, &ended);
    }
    theirs.takeover.former_members.truncate(limits::AWAITED_MEMBERS_MAX);
    theirs.details.former_ids.truncate(limits::AWAITED_MEMBERS_MAX);
    theirs.details.earlier_clusters.truncate(limits::EARLIER_CLUSTERS_MAX);
    cx.set_takeover(theirs);
}

/// Dismisses former members. Returns false until the data directory shows that.
pub(super) fn dismiss(cx: &mut Context<'_>, servers: &[ServerId]) -> bool {
    let was_awaited = cx.awaited().any(|id| servers.contains(&id));
    stop_awaiting(cx, servers);
    !was_awaited && !servers.iter().any(|id| cx.succession.stored.contains(id))
}

fn stop_awaiting(cx: &mut Context<'_>, servers: &[ServerId]) {
    let Some(mut record) = cx.takeover().filter(|it| servers.iter().any(|id| it.awaits(*id))).cloned() else { return };
    record.takeover.former_members.retain(|(id, _)| !servers.contains(id));
    cx.set_takeover(record);
    for server in cx.cluster.links().collect::<Vec<_>>() {
        send_record(cx, server);
    }
}

/// Returns the awaited servers that are back. A learner is not, as long as the cluster needs it to tolerate a failure.
fn returned_members(view: &View) -> Vec<ServerId> {
    let role = |id| view.roles().find(|(member, _)| *member == id).map(|(_, role)| role);
    // Release 0.4.0 does not record who has returned, so a server that has been replaced since would be awaited forever.
    if view.takeover().is_some_and(|record| record.details.former_ids.is_empty()) && is_tolerant(view) {
        return view.awaited().collect();
    }
    let has_returned = |id: &ServerId| role(*id).is_some_and(|it| it != MemberRole::Learner || is_tolerant(view));
    view.awaited().filter(has_returned).collect()
}

fn with_role(view: &View, role: MemberRole) -> Vec<ServerId> {
    view.roles().filter(|(_, other)| *other == role).map(|(id, _)| id).collect()
}

fn is_tolerant(view: &View) -> bool {
    with_role(view, MemberRole::Voter).len() >= limits::TOLERANT_VOTERS_MIN
}

/// Names the next step while the cluster awaits former members.
fn unfinished_takeover(view: &View) -> Option<Problem> {
    view.awaited().next()?;
    let absent: Vec<_> = view.absent_former_members().collect();
    let rejoin = format!(
        "run `syncnetctl rejoin` on {} when they are back; for one that will not return, run `syncnetctl member remove ID`",
        ServerId::list(&absent)
    );
    if is_tolerant(view) {
        let cause = format!("since the takeover, the cluster awaits {}", ServerId::list(&absent));
        return Some(Problem::new(AWAITS_MEMBERS, Severity::Note, absent, cause, rejoin));
    }
    let (voters, learners) = (with_role(view, MemberRole::Voter), with_role(view, MemberRole::Learner));
    let remedy = if voters.len() + learners.len() >= limits::TOLERANT_VOTERS_MIN {
        format!("wait until {} have caught up; `syncnetctl member list` shows the progress", ServerId::list(&learners))
    } else if absent.is_empty() {
        let learners = Vec::from_iter(learners.iter().map(ServerId::as_str)).join(" ");
        format!("add another server, or run `syncnetctl member promote {learners}`")
    } else {
        rejoin
    };
    let cause = "since the takeover, the cluster tolerates no failure";
    Some(Problem::new(RUNNING_ALONE, Severity::Note, absent, cause, remedy))
}

fn missing_backup(view: &View) -> Option<Problem> {
    let is_missing = view.awaited().next().is_some() && view.state.cluster().last_backup().time_ms == 0;
    let remedy = "run `sudo systemctl start syncnet-backup`, or your own `syncnetctl backup create` command";
    (is_missing && view.is_serving())
        .then(|| Problem::new("no_backup", Severity::Note, [], "there is no backup since the takeover", remedy))
}
