//! Raises the cluster's lasting problems as alerts in the health room, and resolves them.
//!
//! Each server times its own problems and the conditions of the members, and reports them to the others. So neither an election nor
//! a restart of the leader resets anything. The leader compares the reports with the replicated alerts, and proposes a notice for
//! each difference.

mod timers;

use std::collections::BTreeMap;

use crate::chat::alerts::cluster_notice::{ClusterNotice, NoticeCause};
use crate::chat::alerts::health::{HEALTH_USER, HealthAlert, PAGE_MISSED, ProblemChange, Recipients};
use crate::chat::command::LeaderCommand;
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::model::{Condition, MemberHealth, Problem, RUNNING_ALONE, Severity};
use crate::node::delivery::{has_unreported_misses, recipients_of};
use crate::node::{Context, Effect, View};
use crate::protocol::wire::health::{ProblemReport, REPORTS_PROBLEMS};
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{FeatureLevel, Lamport, ServerId, Span, Tick};
use crate::util::text::truncate::shorten;
use timers::{Timers, key_of, servers_in};

const OFFLINE: &str = "offline";

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct ProblemAlerts {
    scanned_at: Option<Tick>,
    timers: Timers,
    /// This server's report, and the last one on each current link.
    reports: BTreeMap<ServerId, ProblemReport>,
    /// The problems that must be alerts as of the last scan, by key.
    lasting: BTreeMap<String, Problem>,
    /// For each open alert, how long its problem has been known to be absent.
    absent: BTreeMap<String, Span>,
}

impl ProblemAlerts {
    pub fn on_link_up(&mut self, cx: &mut Context<'_>, server: ServerId) {
        self.forget(server);
        self.report_to(cx, server);
    }

    pub fn forget(&mut self, server: ServerId) {
        self.reports.remove(&server);
    }

    pub fn on_report(&mut self, from: ServerId, mut report: ProblemReport) {
        report.0.truncate(limits::REPORTED_PROBLEMS_MAX);
        self.reports.insert(from, report);
    }

    fn report_to(&self, cx: &mut Context<'_>, server: ServerId) {
        let is_supported = cx.peers.supports(server, REPORTS_PROBLEMS);
        if let Some(report) = self.reports.get(&cx.me).filter(|_| is_supported) {
            cx.output.emit(Effect::Peer(server, PeerMessage::Problems(report.clone())));
        }
    }

    pub fn is_scan_due(&self, now: Tick) -> bool {
        self.scanned_at.is_none_or(|at| now.since(at) >= limits::PROBLEM_SCAN_INTERVAL)
    }

    /// Advances the timers. `own` has this server's problems, without the conditions of the members.
    pub fn scan(&mut self, cx: &mut Context<'_>, own: Vec<Problem>) {
        let now = cx.now.tick;
        // A process that was suspended has seen nothing.
        let elapsed = now.since(self.scanned_at.replace(now).unwrap_or(now));
        let elapsed = elapsed.min(Span(2 * limits::PROBLEM_SCAN_INTERVAL.0));
        // A server without a leader cannot tell whether the others are absent or it is.
        let has_leader = cx.cluster.leader().is_some();
        let members = cx.quorum.members.iter().filter(|_| has_leader).filter_map(|member| member_problem(cx, member));
        let all = members
            .chain(own.into_iter().map(escalated))
            .filter(is_alarming)
            .take(limits::REPORTED_PROBLEMS_MAX)
            .map(self_contained);
        let report = ProblemReport(self.timers.advance(elapsed, all.collect()));
        if self.reports.insert(cx.me, report.clone()) != Some(report) {
            cx.cluster.links().collect::<Vec<_>>().into_iter().for_each(|server| self.report_to(cx, server));
        }
        self.lasting.clear();
        if has_leader {
            self.compare(cx, elapsed);
        }
    }

    fn compare(&mut self, view: &View, elapsed: Span) {
        let reports = self.reports.iter().filter(|(id, _)| view.quorum.member(**id).is_some());
        let present: Vec<_> = reports.flat_map(|(_, report)| &report.0).collect();
        for (problem, _) in present.iter().filter(|(_, is_lasting)| *is_lasting) {
            let key = key_of(problem);
            let is_explained = problem.servers.len() == 2 && problem.servers.iter().any(|id| is_offline(view, *id));
            if !is_explained && self.lasting.get(&key).is_none_or(|other| other.severity < problem.severity) {
                self.lasting.insert(key, problem.clone());
            }
        }
        // A missing report is no evidence of a recovery.
        let is_silent = |name: &str| {
            let mut members = view.quorum.members.iter().map(|member| member.id);
            members.any(|id| id.as_str() == name && (is_offline(view, id) || !self.reports.contains_key(&id)))
                || view.awaited().any(|id| id.as_str() == name)
        };
        let open = view.state.alerts().health().all().filter(|(_, alert)| alert.is_open).map(|(key, _)| key);
        let absent =
            open.filter(|key| !present.iter().any(|(it, _)| key_of(it) == *key) && !servers_in(key).any(is_silent));
        let timed =
            absent.map(|key| (key.to_string(), self.absent.get(key).map_or(Span(0), |it| Span(it.0 + elapsed.0))));
        self.absent = timed.collect();
    }

    /// Proposes the next notice that is due, if this server is the leader. Returns whether it did.
    pub fn propose(&mut self, cx: &mut Context<'_>) -> bool {
        if cx.cluster.role() != ReplicaRole::Leader || cx.state.level() < FeatureLevel::HEALTH_ALERTS || cx.stopping {
            return false;
        }
        let (alerts, Some(age_ms)) = (cx.state.alerts().health(), cx.output.proposer.age_ms()) else { return false };
        let over = self.absent.iter().filter(|(_, absent)| **absent >= limits::PROBLEM_RESOLVE_DELAY);
        let mut resolutions = over.filter_map(|(key, _)| resolution(cx, key, alerts.get(key)?));
        // The last scan may predate a server's return, which is also what lets the feature level rise.
        let has_returned =
            |problem: &Problem| problem.code == OFFLINE && !problem.servers.iter().any(|id| is_offline(cx, *id));
        let notice = self
            .lasting
            .iter()
            .filter(|(_, problem)| !has_returned(problem))
            .find_map(|(key, problem)| alert(cx, key, problem, age_ms))
            .or_else(|| resolutions.next());
        let Some(notice) = notice else { return false };
        cx.propose_alone(LeaderCommand::Notice(notice.into()))
    }
}

fn is_offline(view: &View, id: ServerId) -> bool {
    view.quorum.member(id).is_some_and(|it| it.condition == Condition::Disconnected)
}

/// Makes the note that a cluster runs alone an alert. It is no warning in the status, because scripts wait for a healthy cluster
/// after a takeover.
fn escalated(problem: Problem) -> Problem {
    match problem.code == RUNNING_ALONE {
        // Without the servers, it stays one alert while they return.
        true => Problem { severity: Severity::Warning, servers: Vec::new(), ..problem },
        false => problem,
    }
}

/// Returns whether a problem can become an alert. A server that copies the data makes progress, or else it is stalled.
fn is_alarming(problem: &Problem) -> bool {
    problem.severity > Severity::Note && problem.code != "joining"
}

fn member_problem(view: &View, member: &MemberHealth) -> Option<Problem> {
    let problem = member.problem()?;
    match member.condition {
        Condition::CatchingUp | Condition::NotAdmitted => None,
        Condition::Disconnected => {
            let is_running = view.cluster.running_peers().contains(&member.id);
            let cause =
                format!("{} {}", member.id, if is_running { "is cut off from the leader" } else { "is offline" });
            Some(Problem { code: OFFLINE.to_string(), cause, ..problem })
        }
        _ => Some(problem),
    }
}

/// Bounds the texts, and names the server in a cause that relies on being shown beside it.
fn self_contained(problem: Problem) -> Problem {
    let cause = match &problem.servers[..] {
        [id] if !problem.cause.contains(id.as_str()) => format!("on {id}, {}", problem.cause),
        _ => problem.cause,
    };
    let [cause, remedy] = [cause, problem.remedy].map(|text| shorten(&text, limits::PROBLEM_TEXT_BYTES_MAX));
    Problem { cause, remedy, ..problem }
}

/// Returns the notice that opens an alert, changes its severity, or notifies of one that has been quiet so far.
fn alert(view: &View, key: &str, problem: &Problem, age_ms: u64) -> Option<ClusterNotice> {
    let (alerts, severity) = (view.state.alerts().health(), problem.severity);
    let (previous, open) = (alerts.get(key), alerts.get(key).filter(|alert| alert.is_open));
    let is_known = open.is_some_and(|open| !open.informed.is_empty() && severity <= open.severity);
    // The notices in the rooms are limited already.
    let may_notify = match key {
        PAGE_MISSED => has_unreported_misses(view),
        // Each takeover is news, however recent the last one was.
        RUNNING_ALONE => !is_known,
        _ => !is_known && previous.is_none_or(|alert| alert.may_notify(severity, age_ms)),
    };
    let recipients = if may_notify { recipients_of(view, problem) } else { Recipients::default() };
    let is_due = open.is_none_or(|open| open.severity != severity) || !recipients.is_empty();
    let change = ProblemChange { follows: previous.map_or(Lamport(0), |alert| alert.latest.0), severity, recipients };
    let texts = (problem.cause.as_str(), format!("Remedy: {}.", problem.remedy));
    (is_due && alerts.has_room_for(key, age_ms)).then(|| notice(view, key, change, texts, true))
}

fn resolution(view: &View, key: &str, alert: &HealthAlert) -> Option<ClusterNotice> {
    let change = ProblemChange { follows: alert.latest.0, severity: alert.severity, recipients: alert.informed };
    let has_recurred = key == PAGE_MISSED && has_unreported_misses(view);
    if !alert.is_open || has_recurred {
        return None;
    }
    // The operator's summary shows only the title, so that must not read like a recovery.
    let is_member = |name: &&str| view.config.servers.iter().any(|server| server.id.as_str() == *name);
    let (title, text) = match servers_in(key).find(|name| !is_member(name)) {
        Some(name) => (format!("{name} is no longer a member"), format!("That ends the alert \"{}\".", alert.cause)),
        None => (alert.cause.clone(), "The problem is over.".to_string()),
    };
    Some(notice(view, key, change, (&title, text), false))
}

fn notice(
    view: &View,
    key: &str,
    change: ProblemChange,
    (title, text): (&str, String),
    is_firing: bool,
) -> ClusterNotice {
    ClusterNotice {
        room: view.state.rooms().health_room_at(view.state.env(), view.cluster.last().index.next()),
        cause: NoticeCause::Problem(change),
        user: HEALTH_USER.to_string(),
        key: key.to_string(),
        title: shorten(title, limits::PROBLEM_TEXT_BYTES_MAX),
        text: shorten(&text, limits::PROBLEM_TEXT_BYTES_MAX),
        is_firing,
    }
}
