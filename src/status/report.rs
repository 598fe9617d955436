//! Formats cluster status as a table, as JSON, for monitoring, or as changes since the previous report. Does no I/O.

use serde::Serialize;

use super::ask::Survey;
use super::health::{Row, Verdict, judge};
use crate::programs::render::{clean, columns};
use crate::programs::time;
use crate::talk::{Happening, Role, StatusRow};
use crate::types::FeatureLevel;

/// Number of events shown below the table, chosen to fit a 24-line screen.
const EVENTS_SHOWN: usize = 6;

const COLUMNS: [&str; 7] = ["Server", "Status", "Leader", "Uptime", "Clients", "Messages", "Ports"];

/// A survey with its health verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The servers' responses.
    pub survey: Survey,
    /// The health derived from them.
    pub verdict: Verdict,
}

impl Report {
    /// Evaluates a survey.
    #[must_use]
    pub fn new(survey: Survey) -> Report {
        let verdict = judge(&survey.rows);
        Report { survey, verdict }
    }

    /// Evaluates a follow-up survey. If no server responded, the previously known servers are listed as offline.
    #[must_use]
    pub fn next(survey: Survey, before: Option<&Report>) -> Report {
        let known = before.map(|before| &before.survey).filter(|before| before.cluster.is_some());
        let Some(known) = known.filter(|_| survey.cluster.is_none()) else {
            return Report::new(survey);
        };
        let rows = known.rows.iter().map(|row| Row { answer: None, ..row.clone() });
        Report::new(Survey { cluster: known.cluster.clone(), rows: rows.collect(), failures: survey.failures })
    }

    /// Returns the `host:port` of each server.
    pub fn addresses(&self) -> impl Iterator<Item = String> {
        self.survey.rows.iter().map(|row| row.address.clone())
    }

    fn leaders(&self) -> usize {
        let online = self.survey.rows.iter().filter_map(|row| row.answer.as_ref());
        online.filter(|row| row.role == Role::Leader).count()
    }

    /// Formats the human-readable table. `now_ms` is the current Unix time in milliseconds.
    #[must_use]
    pub fn table(&self, now_ms: u64) -> String {
        let rows = &self.survey.rows;
        let mut cells = vec![COLUMNS.map(str::to_string)];
        cells.extend(rows.iter().map(table_row));
        let (lines, width) = columns(&cells);

        let cluster = self.survey.cluster.as_deref().map_or(String::new(), |name| format!(": {}", clean(name)));
        let mut text = format!("SyncNet cluster status{cluster}\n{}\n\n", time::for_people(now_ms));
        for (n, line) in lines.iter().enumerate() {
            text += line;
            text.push('\n');
            if n == 0 {
                text += &"-".repeat(width);
                text.push('\n');
            }
        }
        let online = rows.iter().filter(|row| row.answer.is_some()).count();
        let (all, leaders) = (rows.len(), self.leaders());
        text += &format!("\nSummary: {online}/{all} servers online, {leaders} leader(s)\n{}\n", self.verdict);
        if let Some(upgrade) = self.upgrade() {
            text += &upgrade;
            text.push('\n');
        }
        text
    }

    /// Explains why the feature level is below what the newest server supports; `None` if it is not.
    fn upgrade(&self) -> Option<String> {
        let rows = &self.survey.rows;
        let online = || rows.iter().filter_map(|row| row.answer.as_ref());
        let level = online().map(|row| row.level).max()?;
        let newest = online().map(|row| row.supports).max()?;
        let names = |waits: fn(&Row, FeatureLevel) -> bool| {
            let names: Vec<String> = rows.iter().filter(|row| waits(row, newest)).map(|row| clean(&row.name)).collect();
            names.join(", ")
        };
        let older = names(|row, newest| row.answer.as_ref().is_some_and(|answer| answer.supports < newest));
        let absent = names(|row, _| row.answer.is_none());
        let why = match (older.as_str(), absent.as_str()) {
            ("", _) if level >= newest => return None,
            ("", "") => "the leader is about to raise it".to_string(),
            ("", absent) => format!("not seen since the upgrade: {absent}"),
            (older, _) => format!("still to upgrade: {older}"),
        };
        Some(format!("Feature level {level} of {newest}; {why}"))
    }

    /// Formats one line per server with its role, or `offline`.
    #[must_use]
    pub fn simple(&self) -> String {
        let line = |row: &Row| match &row.answer {
            None => format!("{} offline\n", clean(&row.name)),
            Some(answer) => format!("{} online {}\n", clean(&row.name), answer.role.name()),
        };
        self.survey.rows.iter().map(line).collect()
    }

    /// Formats monitoring plugin output. Alerts show only the first line, so it has the state, the cause and, after a
    /// `|`, the performance data. Query failures follow on separate lines.
    #[must_use]
    pub fn check(&self) -> String {
        // Another `|` would start more performance data.
        let line = |text: &str| clean(text).replace('|', "/");
        let Verdict { health, reason } = &self.verdict;
        let mut text = format!("SYNCNET {} - {}", health.state(), line(reason));
        let rows = &self.survey.rows;
        let online: Vec<&StatusRow> = rows.iter().filter_map(|row| row.answer.as_ref()).collect();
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
        text
    }

    /// Formats one JSON object without a trailing newline.
    #[must_use]
    pub fn json(&self) -> String {
        let report = JsonReport {
            cluster: self.survey.cluster.as_deref(),
            health: self.verdict.health.name(),
            servers: self.survey.rows.iter().map(JsonRow::new).collect(),
        };
        // Serializing strings and numbers cannot fail.
        serde_json::to_string(&report).unwrap_or_default()
    }

    /// Returns one line per change since `before`, giving its kind and the new value. Without `before`, returns the
    /// full state.
    #[must_use]
    pub fn changes(&self, before: Option<&Report>) -> Vec<String> {
        let mut lines = Vec::new();
        for row in &self.survey.rows {
            let old = before.and_then(|report| report.survey.rows.iter().find(|old| old.name == row.name));
            if old.map(|old| old.answer.is_some()) != Some(row.answer.is_some()) {
                let status = if row.answer.is_some() { "online" } else { "offline" };
                lines.push(format!("server {} {status} ({})", clean(&row.name), clean(&row.address)));
            } else if let (Some(old), Some(new)) = (old.and_then(|old| old.answer.as_ref()), &row.answer)
                && new.uptime_ms < old.uptime_ms
            {
                // The server restarted between two polls.
                let since = time::span(new.uptime_ms);
                lines.push(format!("server {} restarted ({since} ago)", row.name));
            }
        }
        let old = before.map(Report::leader);
        let new = self.leader();
        if old.as_ref() != Some(&new) {
            lines.push(match &new {
                Some((leader, term)) => format!("leader {leader} (term {term})"),
                None => "leader none".to_string(),
            });
        }
        if before.map(|report| &report.verdict) != Some(&self.verdict) {
            lines.push(format!("health {}", self.verdict));
        }
        let upgrade = self.upgrade();
        if before.and_then(Report::upgrade) != upgrade {
            lines.push(format!("upgrade {}", upgrade.as_deref().unwrap_or("finished")));
        }
        lines
    }

    /// Returns the server that claims leadership, preferring the highest term.
    fn leader(&self) -> Option<(String, u64)> {
        let online = self.survey.rows.iter().filter_map(|row| row.answer.as_ref());
        let leading = online.filter(|row| row.role == Role::Leader);
        leading.max_by_key(|row| row.term).map(|row| (row.id.to_string(), row.term))
    }
}

/// Formats recent cluster events, newest first, for display below the table.
#[must_use]
pub fn story(events: &[Happening]) -> String {
    let told = events.iter().rev().take(EVENTS_SHOWN);
    let line =
        |event: &Happening| format!("{}  {}  {}\n", time::for_people(event.at_ms), event.server, clean(&event.text));
    let lines: String = told.map(line).collect();
    if lines.is_empty() { lines } else { format!("\n{lines}") }
}

fn table_row(row: &Row) -> [String; 7] {
    let port = row.address.rsplit(':').next().unwrap_or_default();
    let ports = match row.heartbeat_port {
        Some(heartbeat) => format!("{}/{heartbeat}", clean(port)),
        None => clean(port),
    };
    let name = clean(&row.name);
    let none = || "-".to_string();
    match &row.answer {
        None => [name, "offline".to_string(), none(), none(), none(), none(), ports],
        Some(answer) => [
            name,
            "online".to_string(),
            answer.leader.map_or_else(none, |leader| leader.to_string()),
            time::span(answer.uptime_ms),
            answer.clients.to_string(),
            answer.messages.to_string(),
            ports,
        ],
    }
}

#[derive(Serialize)]
struct JsonReport<'a> {
    cluster: Option<&'a str>,
    health: &'static str,
    servers: Vec<JsonRow<'a>>,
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
}

impl<'a> JsonRow<'a> {
    fn new(row: &'a Row) -> JsonRow<'a> {
        let answer = row.answer.as_ref();
        let number = |get: fn(&StatusRow) -> u64| answer.map(get);
        JsonRow {
            id: &row.name,
            status: if answer.is_some() { "online" } else { "offline" },
            role: answer.map(|row| row.role.name()),
            leader: answer.and_then(|row| row.leader).map(|leader| leader.to_string()),
            term: number(|row| row.term),
            ring_position: row.ring,
            // Truncate to tenths of a second to keep the output short.
            uptime_s: answer.map(|row| (row.uptime_ms / 100) as f64 / 10.0),
            clients: number(|row| row.clients),
            messages: number(|row| row.messages),
            commit: number(|row| row.commit),
            applied: number(|row| row.applied),
            last_log: number(|row| row.last_log),
            repairing: answer.map(|row| row.repairing),
            address: &row.address,
            feature_level: answer.map(|row| row.level.0),
            supported_level: answer.map(|row| row.supports.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::ask::AskError;
    use crate::talk::ServerAddress;
    use crate::types::ServerId;

    fn report(online: [bool; 3], leader: usize, term: u64) -> Report {
        let id = |n: usize| ServerId::new(&format!("server{}", n + 1)).unwrap();
        let row = |n: usize| {
            let address = format!("127.0.0.1:{}", 8000 + n);
            let server =
                ServerAddress { id: id(n), address: address.clone(), ring: n as u16, heartbeat_port: 8020 + n as u16 };
            let answer = StatusRow {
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
            };
            Row::of(&server, online[n].then_some(answer))
        };
        Report::new(Survey {
            cluster: Some("sync\u{1b}\u{202E}net".to_string()),
            rows: vec![row(0), row(1), row(2)],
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
    fn check_puts_everything_an_alert_needs_on_the_first_line() {
        assert_eq!(
            report([true, true, false], 1, 3).check(),
            "SYNCNET WARNING - server3 is offline | servers=2;;;0;3 clients=1 messages=15c\n"
        );
        let failures = vec![("127.0.0.1:8000".to_string(), AskError::Refused("a | b".to_string()))];
        let silent = Survey { cluster: None, rows: vec![Row::unknown("127.0.0.1:8000")], failures };
        let lines = "SYNCNET UNKNOWN - No server answers\n127.0.0.1:8000: refused: a / b\n";
        assert_eq!(Report::new(silent).check(), lines);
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
        let none = Report::new(Survey { cluster: None, rows: vec![Row::unknown("127.0.0.1:8000")], failures: vec![] });
        assert_eq!(
            none.changes(None),
            ["server 127.0.0.1:8000 offline (127.0.0.1:8000)", "leader none", "health UNKNOWN - No server answers"]
        );
        let gone = Report::next(none.survey.clone(), Some(&second));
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
        if let Some(answer) = &mut restarted.survey.rows[0].answer {
            answer.uptime_ms = 100;
        }
        assert_eq!(restarted.changes(Some(&first)), ["server server1 restarted (0s ago)"]);
    }

    #[test]
    fn upgrade_is_shown_until_the_feature_level_is_raised() {
        let with = |levels: [(u16, u16); 3], online: [bool; 3]| {
            let mut report = report(online, 2, 2);
            for (row, (level, supports)) in report.survey.rows.iter_mut().zip(levels) {
                if let Some(answer) = &mut row.answer {
                    (answer.level, answer.supports) = (FeatureLevel(level), FeatureLevel(supports));
                }
            }
            report
        };
        let behind = |why: &str| Some(format!("Feature level 3 of 4; {why}"));
        let half = with([(3, 4), (3, 3), (3, 3)], [true; 3]);
        assert_eq!(half.upgrade(), behind("still to upgrade: server2, server3"));
        assert_eq!(with([(3, 4); 3], [true, false, true]).upgrade(), behind("not seen since the upgrade: server2"));
        assert_eq!(with([(3, 4); 3], [true; 3]).upgrade(), behind("the leader is about to raise it"));
        // One follower has not yet learned of the new level.
        let done = with([(4, 4), (3, 4), (4, 4)], [true; 3]);
        assert_eq!(done.upgrade(), None);
        assert!(half.table(0).ends_with("still to upgrade: server2, server3\n"));
        assert_eq!(done.changes(Some(&half)), ["upgrade finished"]);
        assert_eq!(half.changes(Some(&done)), [format!("upgrade {}", half.upgrade().unwrap_or_default())]);
    }
}
