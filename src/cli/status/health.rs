//! Derives cluster health from the status that each server reports. Does no I/O.
//!
//! `syncnetctl check` prints the reasons for monitoring systems, so their wording must not change.

use std::collections::{BTreeMap, BTreeSet};

pub use super::rows::ServerRow;
use super::rows::is_unreachable;
use super::voters::{self, is_voter, role_of};
use crate::model::{MemberRole, Role, Severity, StatusRow, describe_missing_link};
use crate::types::ServerId;

/// The maximum number of log entries that a server may lag behind the leader and still count as caught up.
pub const LAG_MAX: u64 = 1000;

const UNTRACKED_ALERTS: &str = "an alert of the last hour did not fit in the list of open alerts: \
    look for it in the rooms, and resolve old alerts or mark them as done";

/// Overall cluster health.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// All servers are online, caught up and agree on one leader.
    Healthy,
    /// The cluster has a quorum but at least one problem.
    Degraded,
    /// No majority agrees on a leader.
    NoQuorum,
    /// No server reported its status.
    Unknown,
    /// A certificate is outside its validity period, so clients that verify it cannot connect.
    Critical,
}

impl Health {
    /// Returns the name used in JSON output.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Health::Healthy => "healthy",
            Health::Degraded => "degraded",
            Health::NoQuorum => "no-quorum",
            Health::Unknown => "unknown",
            Health::Critical => "critical",
        }
    }

    /// Returns the name used in the status table.
    #[must_use]
    pub const fn title(self) -> &'static str {
        match self {
            Health::Healthy => "HEALTHY",
            Health::Degraded => "DEGRADED",
            Health::NoQuorum => "NO QUORUM",
            Health::Unknown => "UNKNOWN",
            Health::Critical => "CRITICAL",
        }
    }

    /// Returns the monitoring plugin state.
    #[must_use]
    pub const fn state(self) -> &'static str {
        match self {
            Health::Healthy => "OK",
            Health::Degraded => "WARNING",
            Health::NoQuorum | Health::Critical => "CRITICAL",
            Health::Unknown => "UNKNOWN",
        }
    }

    /// Returns the exit code of `syncnetctl status`, following the monitoring plugin convention.
    #[must_use]
    pub const fn exit_code(self) -> u8 {
        match self {
            Health::Healthy => 0,
            Health::Degraded => 1,
            Health::NoQuorum | Health::Critical => 2,
            Health::Unknown => 3,
        }
    }
}

/// Cluster health with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub health: Health,
    /// A one-line explanation.
    pub reason: String,
}

impl std::fmt::Display for Verdict {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} - {}", self.health.title(), self.reason)
    }
}

/// Evaluates cluster health. If any server responded, `rows` must list all servers of the cluster.
#[must_use]
pub fn evaluate(rows: &[ServerRow]) -> Verdict {
    let online: Vec<&StatusRow> = rows.iter().filter_map(|row| row.answer.as_ref()).collect();
    if online.is_empty() {
        return Verdict { health: Health::Unknown, reason: "No server answers".to_string() };
    }
    let mut certificates = online.iter().filter_map(|row| row.health.certificate.as_ref());
    let is_critical = certificates.any(|certificate| certificate.validity.is_rejected());
    let (health, mut reasons) = match majority_leader(rows, &online) {
        Ok(leader) => (if is_critical { Health::Critical } else { Health::Degraded }, faults(rows, &online, leader)),
        Err(reason) => (Health::NoQuorum, [reason].into_iter().chain(voters::lost_majority(rows)).collect()),
    };
    reasons.extend(reported_faults(rows));
    if reasons.is_empty() {
        return Verdict { health: Health::Healthy, reason: "All servers online with single leader".to_string() };
    }
    Verdict { health, reason: reasons.join("; ") }
}

fn is_offline(rows: &[ServerRow], id: &str) -> bool {
    rows.iter().any(|row| row.name == id && row.answer.is_none() && !is_unreachable(rows, row))
}

/// Returns the leader of a majority, or the reason why there is none.
fn majority_leader(rows: &[ServerRow], online: &[&StatusRow]) -> Result<ServerId, String> {
    let voters = || rows.iter().filter(|row| is_voter(rows, &row.name));
    let (all, majority) = (voters().count(), voters::majority(voters().count()));
    let unreachable = voters().filter(|row| is_unreachable(rows, row)).count();
    let running = voters().filter(|row| row.answer.is_some()).count() + unreachable;
    if running < majority {
        let servers = if all < rows.len() { "voters" } else { "servers" };
        return Err(format!("Only {running} of {all} {servers} online, {majority} are needed"));
    }
    let mut followers: BTreeMap<ServerId, usize> = BTreeMap::new();
    for (id, leader) in online.iter().filter_map(|row| Some((row.id, row.leader?))) {
        *followers.entry(leader).or_default() += usize::from(is_voter(rows, id.as_str()));
    }
    // A leader steps down without a majority, so a server that serves clients vouches for the unreachable ones.
    let is_serving = |leader: ServerId| online.iter().any(|row| row.serves && row.leader == Some(leader));
    let has_majority = |&(&leader, &n): &(&ServerId, &usize)| {
        n >= majority || (n + unreachable >= majority && is_serving(leader) && !is_offline(rows, leader.as_str()))
    };
    match followers.iter().find(has_majority) {
        Some((&leader, _)) => Ok(leader),
        None if followers.is_empty() => Err("No server knows a leader".to_string()),
        None => Err("No majority agrees on a leader".to_string()),
    }
}

/// Returns the missing links that the servers report, except those of offline servers.
pub(super) fn missing_links(rows: &[ServerRow]) -> BTreeSet<(ServerId, ServerId)> {
    let reported = rows.iter().filter_map(|row| row.answer.as_ref()).flat_map(|status| &status.health.missing_links);
    reported
        .filter(|(one, other)| !is_offline(rows, one.as_str()) && !is_offline(rows, other.as_str()))
        .copied()
        .collect()
}

/// Lists the problems that the servers report themselves, which matter with or without a quorum.
pub(super) fn reported_faults(rows: &[ServerRow]) -> Vec<String> {
    let online = || rows.iter().filter_map(|row| row.answer.as_ref());
    let mut certificates: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for row in online() {
        for problem in row.health.certificate.iter().flat_map(|certificate| certificate.problems()) {
            certificates.entry(problem).or_default().push(row.id.as_str());
        }
    }
    let certificates =
        certificates.iter().map(|(problem, ids)| format!("the certificate of {} {problem}", ids.join(", ")));
    let lost = online().filter(|row| row.health.has_lost_data);
    let lost = lost.map(|row| format!("the data files of {} were deleted or replaced", row.id));
    let config = super::config_issues::faults(rows);
    let links = missing_links(rows);
    let faults = lost.chain(links.iter().map(describe_missing_link)).chain(certificates).chain(config);
    let problems = online().flat_map(|row| &row.health.problems).filter(|it| it.severity > Severity::Note);
    faults.chain(super::files::faults(rows)).chain(problems.map(|it| it.cause.clone())).collect()
}

/// Lists the problems of a cluster whose majority follows `leader`.
fn faults(rows: &[ServerRow], online: &[&StatusRow], leader: ServerId) -> Vec<String> {
    let mut faults = Vec::new();
    let mut fault = |servers: Vec<String>, singular: &str, plural: &str| match servers.as_slice() {
        [] => {}
        [one] => faults.push(format!("{one} {singular}")),
        more => faults.push(format!("{} {plural}", more.join(", "))),
    };
    let names = |select: &dyn Fn(&StatusRow) -> bool| -> Vec<String> {
        let selected = online.iter().filter(|row| select(row));
        selected.map(|row| row.id.to_string()).collect()
    };

    let offline = rows.iter().filter(|row| is_offline(rows, &row.name));
    fault(offline.map(|row| row.name.clone()).collect(), "is offline", "are offline");
    let unreachable = rows.iter().filter(|row| is_unreachable(rows, row)).map(|row| row.name.clone());
    fault(unreachable.collect(), "is running but unreachable from here", "are running but unreachable from here");

    let leading = names(&|row| row.role == Role::Leader);
    if leading.len() > 1 {
        fault(vec![leading.join(" and ")], "both say that they lead", "");
    }
    fault(names(&|row| row.leader.is_none()), "knows no leader", "know no leader");
    let other = names(&|row| row.leader.is_some_and(|other| other != leader));
    fault(other, &format!("doesn't follow {leader}"), &format!("don't follow {leader}"));

    let leader_status = online.iter().find(|row| row.id == leader);
    if let Some(leader_status) = leader_status {
        if leader_status.role != Role::Leader {
            fault(vec![leader.to_string()], "doesn't say that it leads", "");
        }
        let in_other_term = names(&|row| row.leader == Some(leader) && row.term != leader_status.term);
        fault(
            in_other_term,
            &format!("is in another term than {leader}"),
            &format!("are in another term than {leader}"),
        );
        for row in online {
            let behind = leader_status.last_log.saturating_sub(row.last_log);
            if behind > LAG_MAX {
                let singular = format!("is {behind} entries behind");
                fault(vec![row.id.to_string()], &singular, "");
            }
        }
    }
    fault(names(&|row| row.repairing), "is repairing", "are repairing");
    fault(names(&|row| row.role == Role::Learner && is_voter(rows, row.id.as_str())), "doesn't vote", "don't vote");
    let with_role = |role| names(&|row| role_of(rows, row.id.as_str()) == role);
    fault(
        with_role(MemberRole::Learner),
        "is a learner and does not vote yet (see `syncnetctl member list`)",
        "are learners and do not vote yet (see `syncnetctl member list`)",
    );
    fault(with_role(MemberRole::Leaving), "is being removed", "are being removed");
    faults.extend(auth_disagreement(online));
    faults.extend(online.iter().any(|row| row.has_untracked_alerts).then(|| UNTRACKED_ALERTS.to_string()));
    faults
}

/// Lists the servers' `auth` settings if they differ.
fn auth_disagreement(online: &[&StatusRow]) -> Option<String> {
    let settings = || online.iter().filter_map(|row| Some((row.id, row.configured_auth?)));
    let strictest = settings().map(|(_, auth)| auth).max()?;
    settings().any(|(_, auth)| auth != strictest).then(|| {
        let listed: Vec<String> = settings().map(|(id, auth)| format!("{id}: {}", auth.name())).collect();
        format!("auth differs between servers ({}), the strictest applies", listed.join(", "))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::ServerAddress;
    use crate::types::FeatureLevel;

    fn id(n: usize) -> ServerId {
        ServerId::new(&format!("server{n}")).expect("an id")
    }

    /// Returns `n` healthy servers, of which the last is the leader.
    fn cluster(n: usize) -> Vec<ServerRow> {
        let rows = (1..=n).map(|i| {
            let server = ServerAddress {
                id: id(i),
                address: format!("127.0.0.1:{}", 7999 + i),
                ring: i as u16 - 1,
                heartbeat_port: 8019 + i as u16,
            };
            let response = StatusRow {
                id: server.id,
                role: if i == n { Role::Leader } else { Role::Follower },
                leader: Some(id(n)),
                term: 2,
                ring_position: server.ring,
                uptime_ms: 41_800,
                clients: 0,
                messages: 15,
                commit: 5000,
                applied: 5000,
                last_log: 5000,
                repairing: false,
                address: server.address.clone(),
                level: FeatureLevel::RELEASED,
                supports: FeatureLevel::RELEASED,
                serves: true,
                configured_auth: None,
                has_untracked_alerts: false,
                health: Box::default(),
                web_url: Box::default(),
            };
            ServerRow::known(&server, Some(response))
        });
        rows.collect()
    }

    fn change(rows: &mut [ServerRow], n: usize, change: impl FnOnce(&mut StatusRow)) {
        change(rows[n - 1].answer.as_mut().expect("online"));
    }

    #[track_caller]
    fn expect(rows: &[ServerRow], health: Health, reason: &str) {
        let verdict = evaluate(rows);
        assert_eq!((verdict.health, verdict.reason.as_str()), (health, reason));
    }

    #[test]
    fn healthy_when_all_online_with_one_leader() {
        for n in 1..=5 {
            let verdict = evaluate(&cluster(n));
            assert_eq!(verdict.to_string(), "HEALTHY - All servers online with single leader");
            assert_eq!(verdict.health.exit_code(), 0);
        }
    }

    #[test]
    fn offline_minority_is_degraded_and_offline_majority_is_no_quorum() {
        let mut rows = cluster(3);
        rows[0].answer = None;
        expect(&rows, Health::Degraded, "server1 is offline");
        rows[1].answer = None;
        expect(&rows, Health::NoQuorum, "Only 1 of 3 servers online, 2 are needed");
        rows[2].answer = None;
        expect(&rows, Health::Unknown, "No server answers");
        expect(&[], Health::Unknown, "No server answers");
        let mut rows = cluster(5);
        (rows[0].answer, rows[1].answer) = (None, None);
        expect(&rows, Health::Degraded, "server1, server2 are offline");
        let mut rows = cluster(4);
        (rows[0].answer, rows[1].answer) = (None, None);
        expect(&rows, Health::NoQuorum, "Only 2 of 4 servers online, 3 are needed");
    }

    #[test]
    fn no_quorum_unless_a_majority_agrees_on_a_leader() {
        let mut rows = cluster(3);
        for n in 1..=3 {
            change(&mut rows, n, |row| row.leader = None);
        }
        expect(&rows, Health::NoQuorum, "No server knows a leader");
        for n in 1..=3 {
            change(&mut rows, n, |row| row.leader = Some(id(n)));
        }
        expect(&rows, Health::NoQuorum, "No majority agrees on a leader");
    }

    #[test]
    fn disagreement_is_degraded() {
        let mut rows = cluster(3);
        change(&mut rows, 1, |row| row.leader = None);
        expect(&rows, Health::Degraded, "server1 knows no leader");
        let mut rows = cluster(3);
        change(&mut rows, 1, |row| row.leader = Some(id(2)));
        expect(&rows, Health::Degraded, "server1 doesn't follow server3");
        let mut rows = cluster(3);
        change(&mut rows, 1, |row| row.term = 1);
        expect(&rows, Health::Degraded, "server1 is in another term than server3");
        let mut rows = cluster(3);
        change(&mut rows, 1, |row| row.role = Role::Leader);
        expect(&rows, Health::Degraded, "server1 and server3 both say that they lead");
        let mut rows = cluster(3);
        change(&mut rows, 3, |row| row.role = Role::Follower);
        expect(&rows, Health::Degraded, "server3 doesn't say that it leads");
    }

    #[test]
    fn server_within_1000_entries_of_the_leader_is_caught_up() {
        let mut rows = cluster(3);
        change(&mut rows, 1, |row| row.last_log = 4000);
        assert_eq!(evaluate(&rows).health, Health::Healthy);
        change(&mut rows, 1, |row| row.last_log = 3999);
        expect(&rows, Health::Degraded, "server1 is 1001 entries behind");
        // A follower of a failed leader may have a longer log than the new leader.
        change(&mut rows, 1, |row| row.last_log = 9000);
        assert_eq!(evaluate(&rows).health, Health::Healthy);
    }

    #[test]
    fn repairing_and_not_voting_are_degraded() {
        let mut rows = cluster(3);
        change(&mut rows, 1, |row| row.repairing = true);
        change(&mut rows, 2, |row| row.role = Role::Learner);
        expect(&rows, Health::Degraded, "server1 is repairing; server2 doesn't vote");
    }

    #[test]
    fn untracked_alerts_are_degraded_and_reported_once() {
        let mut rows = cluster(3);
        for n in 1..=2 {
            change(&mut rows, n, |row| row.has_untracked_alerts = true);
            expect(&rows, Health::Degraded, UNTRACKED_ALERTS);
        }
    }

    #[test]
    fn servers_that_a_peer_hears_from_are_unreachable_and_count_toward_the_quorum() {
        let mut rows = cluster(3);
        (rows[1].answer, rows[2].answer) = (None, None);
        change(&mut rows, 1, |row| row.health.running = vec![id(2), id(3)]);
        expect(&rows, Health::Degraded, "server2, server3 are running but unreachable from here");
        change(&mut rows, 1, |row| row.health.running = vec![id(3)]);
        expect(&rows, Health::Degraded, "server2 is offline; server3 is running but unreachable from here");
        change(&mut rows, 1, |row| row.health.running = vec![id(2)]);
        expect(&rows, Health::NoQuorum, "No majority agrees on a leader");
        change(&mut rows, 1, |row| (row.health.running, row.leader) = (vec![id(2), id(3)], None));
        expect(&rows, Health::NoQuorum, "No server knows a leader");
    }

    #[test]
    fn a_missing_link_is_named_once_and_not_for_an_offline_server() {
        let mut rows = cluster(3);
        for n in 1..=3 {
            change(&mut rows, n, |row| row.health.missing_links = vec![(id(1), id(2))]);
        }
        expect(&rows, Health::Degraded, "no link between server1 and server2");
        rows[0].answer = None;
        expect(&rows, Health::Degraded, "server1 is offline");
    }

    /// Returns `voters` voters, of which the last is the leader, followed by members with other roles.
    fn cluster_with(voters: usize, others: &[MemberRole]) -> Vec<ServerRow> {
        let roles = std::iter::repeat_n(MemberRole::Voter, voters).chain(others.iter().copied());
        let roles: Vec<_> = (1..).map(id).zip(roles).collect();
        let mut rows = cluster(roles.len());
        for n in 1..=roles.len() {
            change(&mut rows, n, |row| {
                row.role = [Role::Follower, Role::Leader, Role::Learner][(n.cmp(&voters) as i8 + 1) as usize];
                (row.leader, row.health.membership.roles) = (Some(id(voters)), roles.clone());
            });
        }
        rows
    }

    #[test]
    fn only_voters_count_toward_the_quorum() {
        let healthy = || cluster_with(3, &[MemberRole::Replica; 3]);
        expect(&healthy(), Health::Healthy, "All servers online with single leader");
        let without = |offline: &[usize]| {
            let mut rows = healthy();
            offline.iter().for_each(|n| rows[n - 1].answer = None);
            rows
        };
        expect(&without(&[1, 4, 5, 6]), Health::Degraded, "server1, server4, server5, server6 are offline");
        expect(&without(&[1, 2]), Health::NoQuorum, "Only 1 of 3 voters online, 2 are needed");
        let mut rows = healthy();
        (1..=2).for_each(|n| change(&mut rows, n, |row| row.leader = None));
        expect(&rows, Health::NoQuorum, "No majority agrees on a leader");
    }

    #[test]
    fn learners_and_leaving_members_are_degraded() {
        let reason =
            "server2 is a learner and does not vote yet (see `syncnetctl member list`); server3 is being removed";
        expect(&cluster_with(1, &[MemberRole::Learner, MemberRole::Leaving]), Health::Degraded, reason);
    }

    #[test]
    fn a_lost_majority_names_the_log_with_the_highest_term_and_then_index() {
        let mut rows = cluster(5);
        for (n, last) in (1..).zip([(3, 70), (2, 90), (0, 0), (0, 0), (2, 80)]) {
            change(&mut rows, n, |row| {
                (row.health.membership.last_term, row.last_log) = last;
                (row.leader, row.role) = (None, if last.1 == 0 { Role::Learner } else { Role::Follower });
            });
        }
        expect(&rows, Health::NoQuorum, "No server knows a leader");
        change(&mut rows, 5, |row| row.role = Role::Learner);
        let reason = "No server knows a leader; the data of server3, server4, server5 is lost, so the quorum cannot \
            return: stop all servers and run `syncnetctl restore --from DATA_DIR` on server1, which has the most recent \
            log (term 3, index 70); see docs/recovery.md";
        expect(&rows, Health::NoQuorum, reason);
        // A cluster that is still forming has lost nothing.
        (1..=2).for_each(|n| change(&mut rows, n, |row| row.last_log = 1));
        expect(&rows, Health::NoQuorum, "No server knows a leader");
    }

    #[test]
    fn names_and_exit_codes_are_stable() {
        let all = [Health::Healthy, Health::Degraded, Health::NoQuorum, Health::Unknown];
        assert_eq!(all.map(Health::name), ["healthy", "degraded", "no-quorum", "unknown"]);
        assert_eq!(all.map(Health::exit_code), [0, 1, 2, 3]);
    }
}
