//! Formats cluster status as a table, as JSON, for monitoring, or as changes since the previous report. Does no I/O.

mod homes;
mod round_trips;

use serde::Serialize;

use super::files::{self, JsonCopies, JsonFiles};
use super::health::{Assessment, Health, ServerRow, Verdict};
use super::problems::{self, missing_links};
use super::query::Survey;
use super::rows::{FreeSpace, is_unreachable, lag, online};
use super::{config_issues, levels, voters};
use crate::cli::commands::render::{columns, sanitize};
use crate::cli::commands::time;
use crate::model::{
    CertificateValidity, ClusterEvent, HomesJson, LinkStatus, MemberRole, Problem, QuorumJson, Role, Severity,
    StatusRow,
};
use crate::types::ServerId;

/// Number of events shown below the table, chosen to fit a 24-line screen.
const EVENTS_SHOWN: usize = 6;

const COLUMNS: [&str; 7] = ["Server", "Status", "Leader", "Uptime", "Clients", "Messages", "Ports"];

/// A survey with its health verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterReport {
    /// The servers' responses.
    pub survey: Survey,
    /// The health derived from them.
    pub verdict: Verdict,
}

impl ClusterReport {
    /// Evaluates a survey.
    #[must_use]
    pub fn new(survey: Survey) -> ClusterReport {
        let verdict = survey.verdict();
        ClusterReport { survey, verdict }
    }

    /// Evaluates a follow-up survey. If no server responded, the previously known servers are listed as offline.
    #[must_use]
    pub fn next(survey: Survey, previous: Option<&ClusterReport>) -> ClusterReport {
        let known = previous.map(|previous| &previous.survey).filter(|previous| previous.cluster.is_some());
        let Some(known) = known.filter(|_| survey.cluster.is_none()) else {
            return ClusterReport::new(survey);
        };
        let rows = known.rows.iter().map(|row| ServerRow { answer: None, reached_at: None, ..row.clone() });
        ClusterReport::new(Survey { cluster: known.cluster.clone(), rows: rows.collect(), failures: survey.failures })
    }

    /// Returns the `host:port` of each server.
    pub fn addresses(&self) -> impl Iterator<Item = String> {
        self.survey.rows.iter().map(|row| row.address.clone())
    }

    fn leaders(&self) -> usize {
        let online = online(&self.survey.rows);
        online.filter(|row| row.role == Role::Leader).count() + usize::from(self.survey.unreachable_leader().is_some())
    }

    /// Formats the human-readable table. `now_ms` is the current Unix time in milliseconds.
    #[must_use]
    pub fn table(&self, now_ms: u64) -> String {
        let mut cells = vec![COLUMNS.map(str::to_string)];
        cells.extend(self.survey.rows.iter().map(|row| table_row(row, self.survey.state_of(row))));
        let rows = &self.survey.rows;
        let (lines, width) = columns(&cells);
        let cluster = self.survey.cluster.as_deref().map_or(String::new(), |name| format!(": {}", sanitize(name)));
        let mut text = format!("SyncNet cluster status{cluster}\n{}\n\n", time::format_utc(now_ms));
        for (n, line) in lines.iter().enumerate() {
            text += line;
            text.push('\n');
            if n == 0 {
                text += &"-".repeat(width);
                text.push('\n');
            }
        }
        let problems = self.survey.assessment().problems;
        // These precede the summary, because scripts look for the verdict at the end.
        let round_trips = round_trips::summary(rows);
        if !round_trips.is_empty() {
            text += &format!("\n{}\n", round_trips.join("\n"));
        }
        for (remedy, causes) in by_remedy(&problems) {
            text += &format!("\nProblem: {}\nRemedy: {}\n", sanitize(&causes.join("; ")), sanitize(remedy));
        }
        let online = rows.iter().filter(|row| row.answer.is_some()).count();
        let (all, leaders) = (rows.len(), self.leaders());
        text += &format!("\nSummary: {online}/{all} servers online, {leaders} leader(s)");
        match rows.iter().filter(|row| is_unreachable(rows, row)).count() {
            0 => {}
            unreachable => text += &format!(", {unreachable} unreachable from here"),
        }
        text.extend(self.summaries().iter().map(|line| format!("\n{line}")));
        text += &format!("\n{}\n", sanitize(&self.verdict.to_string()));
        if let Some(advice) = self.outage_advice() {
            text += "If the offline servers will return, wait: nothing is lost.\n";
            text += &format!("If the offline servers are lost, or you cannot wait, {advice}\n");
            text += "A takeover loses what only they have stored, so run it with --dry-run first.\n";
        }
        text.extend(self.notes(&problems).iter().map(|note| format!("Note: {}\n", sanitize(note))));
        if let Some(upgrade) = self.upgrade() {
            text += &upgrade;
            text.push('\n');
        }
        text
    }

    /// Returns a line each about the members, the files and the homes, if there is something to say.
    fn summaries(&self) -> Vec<String> {
        let (rows, Assessment { quorum, tolerated_failures, .. }) = (&self.survey.rows, self.survey.assessment());
        let mut lines = Vec::new();
        // The count of servers says enough if all of them vote, and those that are online count.
        let running = rows.iter().filter(|row| self.survey.state_of(row) != "offline").count();
        if online(rows).next().is_some()
            && (quorum.voters() < rows.len() || tolerated_failures + quorum.needed() < running)
        {
            let roles = quorum.members.iter().map(|member| (member.id, voters::role_of(rows, member.id.as_str())));
            lines.push(format!("Members: {}", voters::describe_voters(roles, tolerated_failures)));
        }
        lines.extend(files::summary(rows));
        lines.extend(homes::summary(rows).iter().map(|(label, line)| format!("{label}: {line}")));
        lines
    }

    /// Returns the lines of the table that are neither about one server nor about a problem, most important first.
    pub(super) fn details(&self) -> Vec<String> {
        let notes = self.notes(&self.survey.assessment().problems).into_iter().map(|note| format!("Note: {note}"));
        self.upgrade()
            .into_iter()
            .chain(self.summaries())
            .chain(notes)
            .chain(round_trips::summary(&self.survey.rows))
            .collect()
    }

    /// Lists what an operator should know, although it leaves the cluster healthy.
    fn notes(&self, problems: &[Problem]) -> Vec<String> {
        let notes = problems.iter().filter(|it| it.severity == Severity::Note);
        notes.map(|it| format!("{}: {}", it.cause, it.remedy)).chain(config_issues::notes(&self.survey.rows)).collect()
    }

    /// Returns the way back from an outage that offline servers cause, unless the verdict already has it.
    pub(super) fn outage_advice(&self) -> Option<String> {
        let rows = &self.survey.rows;
        let is_outage = self.verdict.health == Health::NoQuorum && voters::lost_majority(rows).is_none();
        let voting = || rows.iter().filter(|row| voters::is_voter(rows, &row.name));
        let running = voting().filter(|row| self.survey.state_of(row) != "offline").count();
        voters::restore_advice(rows).filter(|_| is_outage && running < voters::majority(voting().count()))
    }

    fn upgrade(&self) -> Option<String> {
        levels::upgrade_progress(&self.survey.rows)
    }

    /// Formats one line per server with its state and, if it is online, its role.
    #[must_use]
    pub fn simple(&self) -> String {
        let line = |row: &ServerRow| match &row.answer {
            None => format!("{} {}\n", sanitize(&row.name), self.survey.state_of(row)),
            Some(response) => format!("{} online {}\n", sanitize(&row.name), response.role_name()),
        };
        self.survey.rows.iter().map(line).collect()
    }

    /// Formats monitoring plugin output. Alerts show only the first line, so that line contains the state, the cause
    /// and the performance data (after a `|`). Query failures, advice and notes follow on separate lines.
    #[must_use]
    pub fn check(&self) -> String {
        // Replace `|` in the text, because monitoring systems would parse what follows as performance data.
        let line = |text: &str| sanitize(text).replace('|', "/");
        let Verdict { health, reason } = &self.verdict;
        let mut text = format!("SYNCNET {} - {}", health.state(), line(reason));
        let rows = &self.survey.rows;
        let online: Vec<&StatusRow> = online(rows).collect();
        if let Some(messages) = online.iter().map(|row| row.messages).max() {
            let clients: u64 = online.iter().map(|row| row.clients).sum();
            let servers = format!("{};;;0;{}", online.len(), rows.len());
            text += &format!(" | servers={servers} clients={clients} messages={messages}c");
        }
        text.push('\n');
        for (address, error) in &self.survey.failures {
            text += &line(&format!("{address}: {error}"));
            text.push('\n');
        }
        let problems = self.survey.assessment().problems;
        text.extend(by_remedy(&problems).iter().map(|(remedy, _)| format!("Remedy: {}\n", line(remedy))));
        text.extend(self.notes(&problems).iter().map(|note| line(note) + "\n"));
        text
    }

    /// Formats one JSON object without a trailing newline.
    #[must_use]
    pub fn json(&self) -> String {
        // Serializing strings and numbers cannot fail.
        serde_json::to_string(&self.json_report()).unwrap_or_default()
    }

    /// Like [`ClusterReport::json`], with the fields of `watch`.
    pub(super) fn watch_json(&self, free: &FreeSpace, events: &[ClusterEvent], now_ms: u64) -> String {
        let (mut report, rows) = (self.json_report(), &self.survey.rows);
        for (json, row) in report.servers.iter_mut().zip(rows) {
            let lag = row.answer.as_ref().map(|status| lag(rows, status));
            json.watched =
                Some(JsonWatchedRow { lag, disk_free_bytes: row.id().and_then(|id| free.get(&id).copied()) });
        }
        let events =
            events.iter().map(|it| JsonEvent { time: time::rfc3339(it.at_ms), server: it.server, text: &it.text });
        let refresh = JsonRefresh { time: time::rfc3339(now_ms), report, events: events.collect() };
        serde_json::to_string(&refresh).unwrap_or_default()
    }

    fn json_report(&self) -> JsonReport<'_> {
        let Assessment { problems, quorum, tolerated_failures, .. } = self.survey.assessment();
        let reported = problems::reported(&self.survey.rows).into_iter();
        JsonReport {
            cluster: self.survey.cluster.as_deref(),
            health: self.verdict.health.name(),
            error: self.survey.is_rejected().then_some(&self.verdict.reason),
            servers: self.survey.rows.iter().map(|row| JsonRow::new(&self.survey, row)).collect(),
            warnings: reported.filter(|it| it.severity > Severity::Note).map(|it| it.cause).collect(),
            notes: self.notes(&problems),
            missing_links: missing_links(&self.survey.rows).into_iter().collect(),
            files: JsonFiles::new(&self.survey.rows),
            homes: homes::latest(&self.survey.rows).map(HomesJson::of),
            quorum: (quorum.voters() > 0).then(|| QuorumJson::new(&quorum, tolerated_failures)),
            problems,
        }
    }

    /// Returns one line per change since `previous`, giving its kind and the new value. Without `previous`, returns the
    /// full state.
    #[must_use]
    pub fn changes(&self, previous: Option<&ClusterReport>) -> Vec<String> {
        self.changes_after(previous, &mut previous.and_then(ClusterReport::upgrade))
    }

    /// Like [`ClusterReport::changes`]. `announced` is the upgrade that was last reported, and outlasts an outage.
    pub(super) fn changes_after(
        &self,
        previous: Option<&ClusterReport>,
        announced: &mut Option<String>,
    ) -> Vec<String> {
        let mut lines = Vec::new();
        for row in &self.survey.rows {
            let old = previous.and_then(|report| report.survey.rows.iter().find(|old| old.name == row.name));
            let status = self.survey.state_of(row);
            if previous.zip(old).map(|(report, old)| report.survey.state_of(old)) != Some(status) {
                lines.push(format!("server {} {status} ({})", sanitize(&row.name), sanitize(&row.address)));
            } else if let (Some(old), Some(new)) = (old.and_then(|old| old.answer.as_ref()), &row.answer)
                && new.uptime_ms < old.uptime_ms
            {
                // The server restarted between two polls.
                let since = time::format_duration(new.uptime_ms);
                lines.push(format!("server {} restarted ({since} ago)", row.name));
            }
        }
        lines.extend(self.member_changes(previous));
        let old = previous.map(ClusterReport::leader);
        let new = self.leader();
        if old.as_ref() != Some(&new) {
            lines.push(match &new {
                Some((leader, term)) => format!("leader {leader} (term {term})"),
                None => "leader none".to_string(),
            });
        }
        let known = previous.map_or_else(Vec::new, |report| homes::summary(&report.survey.rows));
        let changed = homes::summary(&self.survey.rows).into_iter().filter(|line| !known.contains(line));
        lines.extend(changed.map(|(label, line)| format!("{} {line}", label.to_lowercase())));
        if previous.map(|report| &report.verdict) != Some(&self.verdict) {
            lines.push(sanitize(&format!("health {}", self.verdict)));
        }
        let upgrade = self.upgrade();
        if *announced != upgrade && (upgrade.is_some() || levels::is_level_known(&self.survey.rows)) {
            lines.push(format!("upgrade {}", upgrade.as_deref().unwrap_or("finished")));
            *announced = upgrade;
        }
        lines
    }

    /// Returns one line per member that was removed or whose role has changed. A new voter needs none.
    fn member_changes(&self, previous: Option<&ClusterReport>) -> Vec<String> {
        let (new, is_known) =
            (voters::roles(&self.survey.rows), |report: &&ClusterReport| report.survey.cluster.is_some());
        let old = previous.filter(is_known).map_or(&[][..], |report| &report.survey.rows);
        let changed = new.iter().filter(|(id, role)| voters::role_of(old, id.as_str()) != *role);
        let removed = old.iter().filter(|row| !new.is_empty() && new.iter().all(|(id, _)| id.as_str() != row.name));
        let changed = changed.map(|(id, role)| format!("member {id} {}", role.name()));
        changed.chain(removed.map(|row| format!("member {} removed", sanitize(&row.name)))).collect()
    }

    /// Returns the server that claims leadership or leads while unreachable from here, preferring the highest term.
    fn leader(&self) -> Option<(String, u64)> {
        let online = online(&self.survey.rows);
        let unreachable = self.survey.unreachable_leader();
        let leader = |row: &StatusRow| match row.role {
            Role::Leader => Some((row.id.to_string(), row.term)),
            _ => row.leader.filter(|_| row.leader == unreachable).map(|leader| (leader.to_string(), row.term)),
        };
        online.filter_map(leader).max_by_key(|(_, term)| *term)
    }
}

/// Groups the causes of the problems by their remedy. Notes are left out.
pub(super) fn by_remedy(problems: &[Problem]) -> Vec<(&str, Vec<&str>)> {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for Problem { cause, remedy, .. } in problems.iter().filter(|it| it.severity > Severity::Note) {
        match groups.iter_mut().find(|(known, _)| known == remedy) {
            Some((_, causes)) => causes.push(cause),
            None => groups.push((remedy, vec![cause])),
        }
    }
    groups
}

/// Formats recent cluster events, newest first, for display below the table.
#[must_use]
pub fn format_events(events: &[ClusterEvent]) -> String {
    let recent = events.iter().rev().take(EVENTS_SHOWN);
    let line = |event: &ClusterEvent| {
        format!("{}  {}  {}\n", time::format_utc(event.at_ms), event.server, sanitize(&event.text))
    };
    let lines: String = recent.map(line).collect();
    if lines.is_empty() { lines } else { format!("\n{lines}") }
}

fn table_row(row: &ServerRow, state: &str) -> [String; 7] {
    let port = row.address.rsplit(':').next().unwrap_or_default();
    let ports = match row.heartbeat_port {
        Some(heartbeat) => format!("{}/{heartbeat}", sanitize(port)),
        None => sanitize(port),
    };
    let name = sanitize(&row.name);
    let none = || "-".to_string();
    match &row.answer {
        None => [name, state.to_string(), none(), none(), none(), none(), ports],
        Some(response) => [
            name,
            state.to_string(),
            response.leader.map_or_else(none, |leader| leader.to_string()),
            time::format_duration(response.uptime_ms),
            response.clients.to_string(),
            response.messages.to_string(),
            ports,
        ],
    }
}

#[derive(Serialize)]
struct JsonRefresh<'a> {
    time: String,
    #[serde(flatten)]
    report: JsonReport<'a>,
    events: Vec<JsonEvent<'a>>,
}

#[derive(Serialize)]
struct JsonEvent<'a> {
    time: String,
    server: ServerId,
    text: &'a str,
}

#[derive(Serialize)]
struct JsonWatchedRow {
    lag: Option<u64>,
    disk_free_bytes: Option<u64>,
}

#[derive(Serialize)]
struct JsonReport<'a> {
    cluster: Option<&'a str>,
    health: &'static str,
    /// Why the servers that responded did not report their status, such as a rejected credential.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
    servers: Vec<JsonRow<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing_links: Vec<(ServerId, ServerId)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    files: Option<JsonFiles<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    homes: Option<HomesJson<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    quorum: Option<QuorumJson>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    problems: Vec<Problem>,
}

/// For an offline server, all fields except the ID, status, ring position and address are `null`.
#[derive(Serialize)]
struct JsonRow<'a> {
    id: &'a str,
    status: &'static str,
    role: Option<&'static str>,
    leader: Option<String>,
    term: Option<u64>,
    ring_position: Option<u16>,
    uptime_s: Option<f64>,
    clients: Option<u64>,
    messages: Option<u64>,
    commit: Option<u64>,
    applied: Option<u64>,
    last_log: Option<u64>,
    repairing: Option<bool>,
    address: &'a str,
    feature_level: Option<u16>,
    supported_level: Option<u16>,
    /// Omitted until the membership changes for the first time.
    #[serde(skip_serializing_if = "Option::is_none")]
    member_role: Option<MemberRole>,
    /// The address at which the server responded, if it is not `address`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reached_at: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    certificate: Option<JsonCertificate<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    files: Option<JsonCopies<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    links: &'a [LinkStatus],
    #[serde(flatten)]
    watched: Option<JsonWatchedRow>,
}

#[derive(Serialize)]
struct JsonCertificate<'a> {
    validity: CertificateValidity,
    /// Unix time in seconds.
    expires_at: i64,
    uncovered_hosts: &'a [String],
}

impl<'a> JsonRow<'a> {
    fn new(survey: &Survey, row: &'a ServerRow) -> JsonRow<'a> {
        let response = row.answer.as_ref();
        let number = |get: fn(&StatusRow) -> u64| response.map(get);
        JsonRow {
            id: &row.name,
            status: survey.state_of(row),
            role: response.map(StatusRow::role_name),
            leader: response.and_then(|row| row.leader).map(|leader| leader.to_string()),
            term: number(|row| row.term),
            ring_position: row.ring,
            // Truncate to tenths of a second to keep the output short.
            uptime_s: response.map(|row| (row.uptime_ms / 100) as f64 / 10.0),
            clients: number(|row| row.clients),
            messages: number(|row| row.messages),
            commit: number(|row| row.commit),
            applied: number(|row| row.applied),
            last_log: number(|row| row.last_log),
            repairing: response.map(|row| row.repairing),
            address: &row.address,
            feature_level: response.map(|row| row.level.0),
            supported_level: response.map(|row| row.supports.0),
            member_role: (!voters::roles(&survey.rows).is_empty()).then(|| voters::role_of(&survey.rows, &row.name)),
            reached_at: row.reached_at.as_ref().map(|at| at.address.as_str()).filter(|at| *at != row.address),
            certificate: response.and_then(|row| row.health.certificate.as_ref()).map(|certificate| JsonCertificate {
                validity: certificate.validity,
                expires_at: certificate.period.1,
                uncovered_hosts: &certificate.uncovered,
            }),
            files: response.and_then(|row| row.health.files.as_ref()).map(JsonCopies::new),
            links: response.map_or(&[], |row| &row.health.links),
            watched: None,
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::cli::status::query::QueryError;
    use crate::model::ServerAddress;
    use crate::types::FeatureLevel;

    fn report(online: [bool; 3], leader: usize, term: u64) -> ClusterReport {
        report_of(&online, leader, term)
    }

    pub fn report_of(online: &[bool], leader: usize, term: u64) -> ClusterReport {
        let id = |n: usize| ServerId::new(&format!("server{}", n + 1)).unwrap();
        let row = |n: usize| {
            let address = format!("127.0.0.1:{}", 8000 + n);
            let server =
                ServerAddress { id: id(n), address: address.clone(), ring: n as u16, heartbeat_port: 8020 + n as u16 };
            let response = StatusRow {
                id: id(n),
                role: if n == leader { Role::Leader } else { Role::Follower },
                leader: Some(id(leader)),
                term,
                ring_position: n as u16,
                uptime_ms: 41_867,
                clients: n as u64,
                messages: 15,
                commit: 17,
                applied: 17,
                last_log: 17,
                repairing: false,
                address,
                level: FeatureLevel::RELEASED,
                supports: FeatureLevel::RELEASED,
                serves: true,
                configured_auth: None,
                has_untracked_alerts: false,
                health: Box::default(),
                web_url: Box::default(),
            };
            ServerRow::known(&server, online[n].then_some(response))
        };
        ClusterReport::new(Survey {
            cluster: Some("sync\u{1b}\u{202E}net".to_string()),
            rows: (0..online.len()).map(row).collect(),
            failures: vec![],
        })
    }

    #[test]
    fn table_lists_every_server() {
        let expected = "\
SyncNet cluster status: sync\u{FFFD}\u{FFFD}net
2000-02-29 12:34:56 UTC

Server   Status   Leader   Uptime  Clients  Messages  Ports
---------------------------------------------------------------
server1  offline  -        -       -        -         8000/8020
server2  online   server3  41s     1        15        8001/8021
server3  online   server3  41s     2        15        8002/8022

Problem: server1 is offline
Remedy: start or restart server1, or check the network

Summary: 2/3 servers online, 1 leader(s)
DEGRADED - server1 is offline
";
        assert_eq!(report([false, true, true], 2, 2).table(951_827_696_789), expected);
        let healthy = report([true; 3], 2, 2).table(0);
        assert!(healthy.ends_with(
            "\nSummary: 3/3 servers online, 1 leader(s)\nHEALTHY - All servers online with single leader\n"
        ));
    }

    #[test]
    fn the_json_of_watch_has_lag_and_free_space() {
        let mut report = report([false, true, true], 2, 2);
        report.survey.rows[1].answer.as_mut().unwrap().applied = 12;
        let free = FreeSpace::from([(ServerId::new("server3").unwrap(), 3 << 29)]);
        let json: serde_json::Value = serde_json::from_str(&report.watch_json(&free, &[], 0)).unwrap();
        let fields = [0, 1, 2].map(|n| ["lag", "disk_free_bytes"].map(|key| json["servers"][n][key].as_u64()));
        assert_eq!(fields, [[None, None], [Some(5), None], [Some(0), Some(3 << 29)]]);
    }

    #[test]
    fn check_puts_everything_an_alert_needs_on_the_first_line() {
        assert_eq!(
            report([true, true, false], 1, 3).check(),
            "SYNCNET WARNING - server3 is offline | servers=2;;;0;3 clients=1 messages=15c\n\
             Remedy: start or restart server3, or check the network\n"
        );
        let failures = vec![("127.0.0.1:8000".to_string(), QueryError::Refused("a | b".to_string()))];
        let silent = Survey { cluster: None, rows: vec![ServerRow::unknown("127.0.0.1:8000")], failures };
        let lines = "SYNCNET UNKNOWN - Cannot get the status: a / b\n127.0.0.1:8000: refused: a / b\n";
        assert_eq!(ClusterReport::new(silent).check(), lines);
    }

    #[test]
    fn json_keys_and_their_order_are_stable() {
        let json = report([false, true, true], 2, 2).json();
        let start = "{\"cluster\":\"sync\\u001b\u{202E}net\",\"health\":\"degraded\",\"servers\":[";
        let offline = "{\"id\":\"server1\",\"status\":\"offline\",\"role\":null,\"leader\":null,\"term\":null,\
             \"ring_position\":0,\"uptime_s\":null,\"clients\":null,\"messages\":null,\"commit\":null,\"applied\":null,\
             \"last_log\":null,\"repairing\":null,\"address\":\"127.0.0.1:8000\",\
             \"feature_level\":null,\"supported_level\":null},";
        let online = "{\"id\":\"server2\",\"status\":\"online\",\"role\":\"follower\",\"leader\":\"server3\",\"term\":2,\
             \"ring_position\":1,\"uptime_s\":41.8,\"clients\":1,\"messages\":15,\"commit\":17,\"applied\":17,\
             \"last_log\":17,\"repairing\":false,\"address\":\"127.0.0.1:8001\",\
             \"feature_level\":3,\"supported_level\":3},";
        assert!(json.starts_with(&format!("{start}{offline}{online}")), "{json}");
    }

    #[test]
    fn each_change_is_reported_once() {
        let first = report([true; 3], 2, 2);
        assert_eq!(first.changes(None).len(), 5);
        assert!(first.changes(Some(&first)).is_empty());
        let second = report([true, true, false], 1, 3);
        assert_eq!(
            second.changes(Some(&first)),
            [
                "server server3 offline (127.0.0.1:8002)",
                "leader server2 (term 3)",
                "health DEGRADED - server3 is offline"
            ]
        );
        let none = ClusterReport::new(Survey {
            cluster: None,
            rows: vec![ServerRow::unknown("127.0.0.1:8000")],
            failures: vec![],
        });
        assert_eq!(
            none.changes(None),
            ["server 127.0.0.1:8000 offline (127.0.0.1:8000)", "leader none", "health UNKNOWN - No server answers"]
        );
        let gone = ClusterReport::next(none.survey.clone(), Some(&second));
        assert_eq!(
            gone.changes(Some(&second)),
            [
                "server server1 offline (127.0.0.1:8000)",
                "server server2 offline (127.0.0.1:8001)",
                "leader none",
                "health UNKNOWN - No server answers"
            ]
        );
        assert_eq!(gone.addresses().count(), 3);
        let mut restarted = first.clone();
        if let Some(response) = &mut restarted.survey.rows[0].answer {
            response.uptime_ms = 100;
        }
        assert_eq!(restarted.changes(Some(&first)), ["server server1 restarted (0s ago)"]);
    }

    #[test]
    fn upgrade_is_shown_until_the_feature_level_is_raised() {
        let with = |levels: [(u16, u16); 3], online: [bool; 3]| {
            let mut report = report(online, 2, 2);
            for (row, (level, supports)) in report.survey.rows.iter_mut().zip(levels) {
                if let Some(response) = &mut row.answer {
                    (response.level, response.supports) = (FeatureLevel(level), FeatureLevel(supports));
                }
            }
            report
        };
        let behind = |reason: &str| Some(format!("Feature level 3 of 4; {reason}"));
        let half = with([(3, 4), (3, 3), (3, 3)], [true; 3]);
        assert_eq!(half.upgrade(), behind("still to upgrade: server2, server3"));
        assert_eq!(
            with([(3, 4); 3], [true, false, true]).upgrade(),
            behind("waiting for offline servers, which may hold it: server2")
        );
        let mut new = with([(3, 4); 3], [true, false, false]);
        new.survey.rows[0].answer.as_mut().unwrap().last_log = 0;
        let forming = "A new cluster forms once all servers have started; waiting for server2, server3";
        assert_eq!(new.upgrade().unwrap(), forming);
        assert_eq!(with([(3, 4); 3], [true; 3]).upgrade(), behind("the leader is about to raise it"));
        // One follower has not yet learned of the new level.
        let done = with([(4, 4), (3, 4), (4, 4)], [true; 3]);
        assert_eq!(done.upgrade(), None);
        assert!(half.table(0).ends_with("still to upgrade: server2, server3\n"));
        assert_eq!(done.changes(Some(&half)), ["upgrade finished"]);
        assert_eq!(half.changes(Some(&done)), [format!("upgrade {}", half.upgrade().unwrap_or_default())]);

        // A restart neither begins an upgrade nor ends one.
        let mut replaying = with([(3, 4); 3], [true, false, false]);
        replaying.survey.rows[0].answer.as_mut().unwrap().serves = false;
        let mut announced = half.upgrade();
        for report in [&with([(3, 4); 3], [false; 3]), &replaying] {
            assert_eq!(report.upgrade(), None);
            assert!(report.changes_after(Some(report), &mut announced).is_empty());
        }
        assert_eq!(done.changes_after(Some(&done), &mut announced), ["upgrade finished"]);
    }
}
