//! Derives cluster health from the status that each server reports. Does no I/O.
//!
//! `syncnetctl check` prints the reasons for monitoring systems, so their wording must not change.

use std::collections::BTreeMap;

use super::levels;
pub use super::problems::LAG_MAX;
use super::problems::{self, ELECTION_REMEDY, ProblemList};
pub use super::rows::ServerRow;
use super::rows::{is_offline, is_unreachable, online};
use super::voters::{self, is_voter};
use crate::model::{Problem, QuorumStatus, Severity};
use crate::types::ServerId;

/// Overall cluster health.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// All servers are online, agree on one leader, store its entries and serve clients.
    Healthy,
    /// The cluster has a quorum but at least one problem.
    Degraded,
    /// No majority agrees on a leader and stores its entries.
    NoQuorum,
    /// No server reported its status.
    Unknown,
    /// There is a quorum, but clients cannot rely on it: a certificate is not valid, another cluster responds too, or all
    /// servers are too old for the log.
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
    Assessment::of(rows, |_| None).verdict
}

/// A verdict with the evidence for it.
pub(super) struct Assessment {
    pub verdict: Verdict,
    /// The critical problems come first, and the notes last.
    pub problems: Vec<Problem>,
    pub quorum: QuorumStatus,
    pub tolerated_failures: usize,
}

impl Assessment {
    /// `rejection` returns why a server that runs did not report its status, if that is known.
    pub fn of(rows: &[ServerRow], rejection: impl Fn(&ServerRow) -> Option<String>) -> Assessment {
        if online(rows).next().is_none() {
            let verdict = Verdict { health: Health::Unknown, reason: "No server answers".to_string() };
            return Assessment {
                verdict,
                problems: Vec::new(),
                quorum: QuorumStatus::default(),
                tolerated_failures: 0,
            };
        }
        let found = majority_leader(rows);
        let leader = found.as_ref().ok().copied();
        let (quorum, mut list) = (voters::quorum(rows, leader), ProblemList::new(rows));
        match found {
            Ok(leader) => {
                list.problems.extend(quorum.outage());
                list.add_absent(rejection);
                list.add_disagreements(leader);
                list.add_roles();
                list.add_cluster_wide();
            }
            Err(_) if levels::are_all_too_old(rows) => {}
            Err(cause) => {
                list.problems.push(no_leader(rows, cause, &rejection));
                list.add_running(|row| problems::has_rejected(row, &rejection), &rejection);
            }
        }
        list.problems.extend(levels::problems(rows));
        list.problems.extend(problems::reported(rows));
        list.add_conditions(&quorum, leader.is_some());
        let mut problems = list.problems;
        problems.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
        let health = match problems.first().map(|problem| problem.severity) {
            _ if levels::are_all_too_old(rows) => Health::Critical,
            _ if leader.is_none() || !quorum.can_commit() => Health::NoQuorum,
            Some(Severity::Critical) => Health::Critical,
            Some(Severity::Warning) => Health::Degraded,
            Some(Severity::Note) | None => Health::Healthy,
        };
        let causes: Vec<_> =
            problems.iter().filter(|it| it.severity > Severity::Note).map(|it| &it.cause[..]).collect();
        let reason =
            if causes.is_empty() { "All servers online with single leader".to_string() } else { causes.join("; ") };
        let tolerated_failures = leader.map_or(0, |_| quorum.tolerated_failures(problems::missing_links(rows)));
        // A server that is too old still stores the log, but cannot take over.
        let tolerated_failures = tolerated_failures.min(levels::capable_servers(rows).saturating_sub(1));
        Assessment { verdict: Verdict { health, reason }, problems, quorum, tolerated_failures }
    }
}

fn no_leader(rows: &[ServerRow], cause: String, rejection: impl Fn(&ServerRow) -> Option<String>) -> Problem {
    let offline = problems::silent_servers(rows, &rejection);
    let (cause, remedy) = match voters::lost_majority(rows) {
        Some(lost) => (format!("{cause}; {lost}"), "restore the cluster; see docs/operate/recovery.md".to_string()),
        None if offline.is_empty() && rows.iter().any(|row| problems::has_rejected(row, &rejection)) => {
            (cause, "do not take over: the other servers run, and may have a quorum".to_string())
        }
        None if offline.is_empty() => (cause, ELECTION_REMEDY.to_string()),
        None => (cause, format!("start or restart {}, or check the network", ServerId::list(&offline))),
    };
    Problem::new("no_leader", Severity::Critical, offline, cause, remedy)
}

/// Returns the leader of a majority, or the reason why there is none.
fn majority_leader(rows: &[ServerRow]) -> Result<ServerId, String> {
    let voters = || rows.iter().filter(|row| is_voter(rows, &row.name));
    let (all, majority) = (voters().count(), voters::majority(voters().count()));
    let unreachable = voters().filter(|row| is_unreachable(rows, row)).count();
    let running = voters().filter(|row| row.answer.is_some()).count() + unreachable;
    if running < majority {
        let servers = if all < rows.len() { "voters" } else { "servers" };
        return Err(format!("Only {running} of {all} {servers} online, {majority} are needed"));
    }
    let mut followers: BTreeMap<ServerId, usize> = BTreeMap::new();
    for (id, leader) in online(rows).filter_map(|row| Some((row.id, row.leader?))) {
        *followers.entry(leader).or_default() += usize::from(is_voter(rows, id.as_str()));
    }
    // A leader steps down without a majority, so a server that serves clients vouches for the unreachable ones.
    let is_serving = |leader: ServerId| online(rows).any(|row| row.serves && row.leader == Some(leader));
    let has_majority = |&(&leader, &n): &(&ServerId, &usize)| {
        n >= majority || (n + unreachable >= majority && is_serving(leader) && !is_offline(rows, leader.as_str()))
    };
    match followers.iter().find(has_majority) {
        Some((&leader, _)) => Ok(leader),
        None if followers.is_empty() => Err("No server knows a leader".to_string()),
        None => Err("No majority agrees on a leader".to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::status::problems::UNTRACKED_ALERTS;
    use crate::model::{Condition, MemberHealth, MemberRole, Role, ServerAddress, StatusRow};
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
            log (term 3, index 70); see docs/operate/recovery.md";
        expect(&rows, Health::NoQuorum, reason);
        // A cluster that is still forming has lost nothing.
        (1..=2).for_each(|n| change(&mut rows, n, |row| row.last_log = 1));
        expect(&rows, Health::NoQuorum, "No server knows a leader");
    }

    /// Returns servers that all report these conditions.
    fn cluster_in(conditions: &[Condition]) -> Vec<ServerRow> {
        let member = |(n, &condition)| MemberHealth { id: id(n), is_voter: true, condition };
        let (quorum, mut rows) = (QuorumStatus::of((1..).zip(conditions).map(member)), cluster(conditions.len()));
        (1..=conditions.len()).for_each(|n| change(&mut rows, n, |row| row.health.quorum = Some(quorum.clone())));
        rows
    }

    #[test]
    fn a_member_in_any_condition_but_working_does_not_count() {
        for condition in (1..8).map(Condition::from) {
            let one = Assessment::of(&cluster_in(&[condition, Condition::Working, Condition::Working]), |_| None);
            assert_eq!((one.verdict.health, one.tolerated_failures), (Health::Degraded, 0), "{condition:?}");
            assert_eq!((&one.problems[0].code[..], &one.problems[0].servers[..]), (condition.name(), &[id(1)][..]));
            assert_eq!(evaluate(&cluster_in(&[condition, condition, Condition::Working])).health, Health::NoQuorum);
        }
    }

    #[test]
    fn a_fault_without_a_known_cause_is_not_healthy() {
        let mut rows = cluster_in(&[Condition::Working; 3]);
        change(&mut rows, 1, |row| row.serves = false);
        expect(&rows, Health::Degraded, "server1 cannot serve clients");
        change(&mut rows, 3, |row| row.health.quorum.as_mut().unwrap().is_commit_stalled = true);
        expect(&rows, Health::NoQuorum, "the leader commits no writes");
    }

    #[test]
    fn load_is_no_problem_while_the_leader_sees_progress() {
        let mut rows = cluster_in(&[Condition::Working; 3]);
        change(&mut rows, 1, |row| (row.last_log, row.serves, row.health.has_served_recently) = (10, false, true));
        assert_eq!(evaluate(&rows).health, Health::Healthy);
    }

    #[test]
    fn mixed_releases_are_healthy_but_a_pending_feature_level_is_not() {
        let mut rows = cluster(2);
        change(&mut rows, 1, |row| row.supports = FeatureLevel(8));
        assert_eq!(evaluate(&rows).health, Health::Healthy);
        change(&mut rows, 2, |row| (row.level, row.supports) = (FeatureLevel(8), FeatureLevel(8)));
        expect(&rows, Health::Degraded, "server1 has not raised its feature level yet");
    }

    #[test]
    fn servers_that_are_too_old_are_named_and_critical_if_no_other_runs() {
        let mut rows = cluster_in(&[Condition::Working; 3]);
        (1..=2).for_each(|n| change(&mut rows, n, |row| (row.repairing, row.serves) = (true, false)));
        change(&mut rows, 3, |row| (row.level, row.supports) = (FeatureLevel(9), FeatureLevel(9)));
        expect(&rows, Health::Degraded, "server1, server2 are too old for the cluster's feature level");
        assert_eq!(Assessment::of(&rows, |_| None).tolerated_failures, 0);
        change(&mut rows, 3, |row| row.supports = FeatureLevel(8));
        assert_eq!(evaluate(&rows).health, Health::Critical);
        (1..=3).for_each(|n| change(&mut rows, n, |row| row.leader = None));
        let reason = "no server can apply the log, so all writes fail; server1, server2, server3 are too old for the \
                      cluster's feature level";
        expect(&rows, Health::Critical, reason);
    }

    #[test]
    fn a_halted_server_is_too_old_only_if_it_cannot_decode_the_log() {
        let mut rows = cluster_in(&[Condition::Working; 3]);
        for (reason, expected) in [
            ("cannot decode entry 29", "server1 is too old for the cluster's feature level; halted"),
            ("the state rebuilt from the log differs", "halted"),
        ] {
            let halt = Problem::new("halted", Severity::Warning, [id(1)], "halted", reason);
            change(&mut rows, 1, |row| {
                (row.repairing, row.serves, row.health.problems) = (true, false, vec![halt.clone()])
            });
            expect(&rows, Health::Degraded, expected);
        }
    }

    #[test]
    fn a_server_with_a_late_hold_needs_no_upgrade() {
        let mut rows = cluster(2);
        (1..=2)
            .for_each(|n| change(&mut rows, n, |row| (row.level, row.supports) = (FeatureLevel(8), FeatureLevel(9))));
        let late = Problem::new(crate::model::LEVEL_HOLD_LATE, Severity::Warning, [id(1)], "late", "remove it");
        change(&mut rows, 1, |row| (row.supports, row.health.problems) = (FeatureLevel(8), vec![late.clone()]));
        assert_eq!(levels::upgrade_progress(&rows).unwrap(), "Feature level 8 is held; without the hold: server2");
        (1..=2)
            .for_each(|n| change(&mut rows, n, |row| (row.level, row.supports) = (FeatureLevel(9), FeatureLevel(9))));
        assert_eq!(levels::upgrade_progress(&rows), None);
    }

    #[test]
    fn names_and_exit_codes_are_stable() {
        let all = [Health::Healthy, Health::Degraded, Health::NoQuorum, Health::Unknown];
        assert_eq!(all.map(Health::name), ["healthy", "degraded", "no-quorum", "unknown"]);
        assert_eq!(all.map(Health::exit_code), [0, 1, 2, 3]);
    }
}
