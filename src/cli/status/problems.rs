//! Lists the problems of a cluster, from what its servers report and from how their reports differ. Does no I/O.
//!
//! `syncnetctl check` prints the causes for monitoring systems, so their wording must not change.

use std::collections::{BTreeMap, BTreeSet};

use super::levels::cannot_apply;
use super::rows::{ServerRow, is_offline, is_unreachable, online};
use super::voters::{is_voter, role_of};
use crate::model::{Condition, MemberRole, Problem, QuorumStatus, Role, Severity, StatusRow, missing_link_problem};
use crate::types::ServerId;

/// The maximum number of log entries that a server may lag behind a leader that does not report on its followers.
pub const LAG_MAX: u64 = 1000;

pub(super) const UNTRACKED_ALERTS: &str = "an alert of the last hour did not fit in the list of open alerts: \
    look for it in the rooms, and resolve old alerts or mark them as done";
pub(super) const ELECTION_REMEDY: &str =
    "wait a few seconds for the election; if it lasts, check the disks of the servers and the network between them";

/// Returns the missing links that the servers report, except those of offline servers.
pub(super) fn missing_links(rows: &[ServerRow]) -> BTreeSet<(ServerId, ServerId)> {
    let reported = online(rows).flat_map(|status| &status.health.missing_links);
    reported
        .filter(|(one, other)| !is_offline(rows, one.as_str()) && !is_offline(rows, other.as_str()))
        .copied()
        .collect()
}

/// Lists the problems that the servers report themselves, which matter with or without a quorum.
pub(super) fn reported(rows: &[ServerRow]) -> Vec<Problem> {
    let mut problems: Vec<Problem> = online(rows).filter_map(StatusRow::data_loss_problem).collect();
    problems.extend(missing_links(rows).iter().map(missing_link_problem));
    problems.extend(certificate_problems(rows));
    problems.extend(super::config_issues::problems(rows));
    problems.extend(super::files::problems(rows));
    for problem in online(rows).flat_map(|row| &row.health.problems) {
        match problems.iter_mut().find(|known| (&known.code, &known.servers) == (&problem.code, &problem.servers)) {
            Some(known) if known.severity < problem.severity => *known = problem.clone(),
            Some(_) => {}
            None => problems.push(problem.clone()),
        }
    }
    problems
}

/// Returns one problem for all servers that have it, because they usually share a certificate.
fn certificate_problems(rows: &[ServerRow]) -> impl Iterator<Item = Problem> {
    let mut found = BTreeMap::new();
    for row in online(rows) {
        let Some(certificate) = &row.health.certificate else { continue };
        for text in certificate.problems() {
            let key = (text, certificate.validity.is_rejected());
            found.entry(key).or_insert((certificate, Vec::new())).1.push(row.id);
        }
    }
    found.into_iter().map(|((text, _), (certificate, ids))| {
        let cause = format!("the certificate of {} {text}", ServerId::list(&ids));
        certificate.problem(ids, cause)
    })
}

/// Returns whether a server has responded, but not with its status. It is running, so a takeover is no remedy.
pub(super) fn has_rejected(row: &ServerRow, rejection: impl Fn(&ServerRow) -> Option<String>) -> bool {
    row.answer.is_none() && rejection(row).is_some()
}

/// Returns the servers of which nothing shows that they run.
pub(super) fn silent_servers(rows: &[ServerRow], rejection: impl Fn(&ServerRow) -> Option<String>) -> Vec<ServerId> {
    let silent = rows.iter().filter(|row| is_offline(rows, &row.name) && !has_rejected(row, &rejection));
    silent.filter_map(ServerRow::id).collect()
}

/// Builds the list of problems that follow from comparing the servers.
pub(super) struct ProblemList<'a> {
    rows: &'a [ServerRow],
    pub problems: Vec<Problem>,
}

impl ProblemList<'_> {
    pub fn new(rows: &[ServerRow]) -> ProblemList<'_> {
        ProblemList { rows, problems: Vec::new() }
    }

    /// Adds one warning for all of `ids`, unless there are none. `predicate` has the singular and the plural.
    fn add(&mut self, code: &str, ids: Vec<ServerId>, predicate: [&str; 2], remedy: &str) {
        if !ids.is_empty() {
            let cause = format!("{} {}", ServerId::list(&ids), predicate[usize::from(ids.len() > 1)]);
            self.problems.push(Problem::new(code, Severity::Warning, ids, cause, remedy));
        }
    }

    fn select(&self, select: impl Fn(&StatusRow) -> bool) -> Vec<ServerId> {
        online(self.rows).filter(|row| select(row)).map(|row| row.id).collect()
    }

    /// Adds the servers that did not report. `rejection` returns why one that runs did not, if that is known.
    pub fn add_absent(&mut self, rejection: impl Fn(&ServerRow) -> Option<String>) {
        let rows = self.rows;
        let offline = silent_servers(rows, &rejection);
        let remedy = format!("start or restart {}, or check the network", ServerId::list(&offline));
        self.add("offline", offline, ["is offline", "are offline"], &remedy);
        self.add_running(|row| is_unreachable(rows, row) || has_rejected(row, &rejection), &rejection);
    }

    /// Adds the selected servers, which run but did not report.
    pub fn add_running(
        &mut self,
        select: impl Fn(&ServerRow) -> bool,
        rejection: impl Fn(&ServerRow) -> Option<String>,
    ) {
        let mut unreachable: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for row in self.rows.iter().filter(|row| select(row)) {
            unreachable.entry(rejection(row)).or_default().extend(row.id());
        }
        for (rejection, ids) in unreachable {
            let (code, state, remedy) = match rejection {
                Some(cause) => (
                    "query_rejected",
                    format!("cannot be queried ({cause})"),
                    "compare the certificate and the secret with those of the other servers; copy the current ones to the \
                     server that has missed a change, and restart it",
                ),
                None => (
                    "unreachable",
                    "unreachable from here".to_string(),
                    "check the firewall, set public_client_address, or specify the address with -s HOST:PORT",
                ),
            };
            self.add(code, ids, [&format!("is running but {state}"), &format!("are running but {state}")], remedy);
        }
    }

    /// Adds the servers that disagree with the majority, which follows `leader`.
    pub fn add_disagreements(&mut self, leader: ServerId) {
        let (code, remedy) = ("leader_disputed", ELECTION_REMEDY);
        let leading = self.select(|row| row.role == Role::Leader);
        if leading.len() > 1 {
            let cause = format!(
                "{} both say that they lead",
                Vec::from_iter(leading.iter().map(ServerId::as_str)).join(" and ")
            );
            self.problems.push(Problem::new(code, Severity::Warning, leading, cause, remedy));
        }
        self.add(code, self.select(|row| row.leader.is_none()), ["knows no leader", "know no leader"], remedy);
        let other = self.select(|row| row.leader.is_some_and(|other| other != leader));
        self.add(code, other, [&format!("doesn't follow {leader}"), &format!("don't follow {leader}")], remedy);
        let Some(status) = online(self.rows).find(|row| row.id == leader) else { return };
        if status.role != Role::Leader {
            self.add(code, vec![leader], ["doesn't say that it leads", ""], remedy);
        }
        let term = format!("in another term than {leader}");
        let in_other_term = self.select(|row| row.leader == Some(leader) && row.term != status.term);
        self.add(code, in_other_term, [&format!("is {term}"), &format!("are {term}")], remedy);
        for row in online(self.rows) {
            // The servers respond at different moments, so under load their indexes differ by any amount.
            let judged = status.health.quorum.as_ref().and_then(|quorum| quorum.member(row.id));
            let behind = status.last_log.saturating_sub(row.last_log);
            if behind > LAG_MAX && judged.is_none_or(|member| member.condition.is_routine()) {
                let remedy = format!("wait; if the number does not fall, check the disk and the network of {}", row.id);
                self.add("catching_up", vec![row.id], [&format!("is {behind} entries behind"), ""], &remedy);
            }
        }
    }

    /// Adds the members that do not have their final role yet.
    pub fn add_roles(&mut self) {
        let rows = self.rows;
        let remedy =
            "wait for the repair, and keep the other servers running; see docs/operate/troubleshooting.md if it lasts";
        self.add(
            "repairing",
            self.select(|row| row.repairing && !cannot_apply(rows, row)),
            ["is repairing", "are repairing"],
            remedy,
        );
        let voteless = self.select(|row| row.role == Role::Learner && is_voter(rows, row.id.as_str()));
        self.add("not_admitted", voteless, ["doesn't vote", "don't vote"], remedy);
        let [learners, leaving] = [MemberRole::Learner, MemberRole::Leaving]
            .map(|role| self.select(|row| role_of(rows, row.id.as_str()) == role));
        let predicate = [
            "is a learner and does not vote yet (see `syncnetctl member list`)",
            "are learners and do not vote yet (see `syncnetctl member list`)",
        ];
        self.add("learner", learners, predicate, "wait, add a second server, or run `syncnetctl member promote`");
        self.add("leaving", leaving, ["is being removed", "are being removed"], "wait until the removal is complete");
    }

    /// Adds the problems that concern no particular server.
    pub fn add_cluster_wide(&mut self) {
        let mut add = |code, cause: String, remedy| {
            self.problems.push(Problem::new(code, Severity::Warning, [], cause, remedy));
        };
        let settings = || online(self.rows).filter_map(|row| Some((row.id, row.configured_auth?)));
        if settings().map(|(_, auth)| auth).collect::<BTreeSet<_>>().len() > 1 {
            let listed: Vec<String> = settings().map(|(id, auth)| format!("{id}: {}", auth.name())).collect();
            let cause = format!("auth differs between servers ({}), the strictest applies", listed.join(", "));
            add("config", cause, "set the same `auth` on all servers");
        }
        if online(self.rows).any(|row| row.has_untracked_alerts) {
            add("untracked_alerts", UNTRACKED_ALERTS.to_string(), "list the open alerts with /alerts in the chat");
        }
    }

    /// Adds each member that does not store the log or cannot serve. A general symptom is left out if a problem that is
    /// already listed names the server.
    pub fn add_conditions(&mut self, quorum: &QuorumStatus, has_leader: bool) {
        for member in &quorum.members {
            let is_explained = !has_leader || self.names_server(member.id);
            let is_repair = member.condition == Condition::Corrupt && has_leader && quorum.can_commit();
            if !(is_explained && (member.condition.is_routine() || is_repair)) {
                self.problems.extend(member.problem());
            }
        }
        if !has_leader || !quorum.can_commit() {
            return;
        }
        let unready = self.select(|row| !row.serves && !row.health.has_served_recently && !self.names_server(row.id));
        let remedy = "wait until it has applied the log; if it lasts, check its disk and read its log";
        self.add("not_ready", unready, ["cannot serve clients", "cannot serve clients"], remedy);
        // Until then, the newer features are rejected.
        let common = self.rows.iter().map(|row| row.answer.as_ref().map(|status| status.supports)).min().flatten();
        let waiting = self.select(|row| Some(row.level) < common && !self.names_server(row.id));
        let predicate = ["has not raised its feature level yet", "have not raised their feature level yet"];
        self.add("level_pending", waiting, predicate, "wait a moment");
    }

    fn names_server(&self, id: ServerId) -> bool {
        self.problems.iter().any(|problem| problem.severity > Severity::Note && problem.servers.contains(&id))
    }
}
