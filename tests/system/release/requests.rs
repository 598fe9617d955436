//! Plays the same alerts to the latest release, and to a room of that release after an upgrade. The requests of the presets and
//! of an operator's templates may differ only by the corrections in the changelog.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use super::{await_highest_level, released_programs};
use crate::processes::delivery::launch;
use crate::processes::paging::{Team, open_endpoint};
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::receiver::{Received, Receiver};
use crate::support::wait_until;

const TEMPLATE: &str = "format = 'text'\nlevels = ['a', 'b', 'c', 'd', 'e']\nemergency_level = 'EMERGENCY'\n\
    body = '{{type}}|{{event}}|{{key}}|{{priority}}|{{level}}|{{room}}|{{user}}|{{account}}|{{summary:60}}|{{url}}'\n\
    on_taken = { path = '/taken/{{key}}' }\non_resolved = { path = '/closed/{{key}}', body = '{{event}}' }";

/// The endpoints, each with its settings.
const ENDPOINTS: [(&str, &str); 6] = [
    ("pagerduty", "preset = 'pagerduty'"),
    ("pushover", "preset = 'pushover'\ncredential_file = 'api.key'"),
    ("twilio", "preset = 'twilio'\ncredential_file = 'api.key'\nsender = '+12025550100'"),
    ("telegram", "preset = 'telegram'\ncredential_file = 'api.key'"),
    ("plain", ""),
    ("template", TEMPLATE),
];

struct Installation {
    team: Team,
    receiver: Receiver,
    /// The number of requests that were compared.
    compared: usize,
    /// The keys of pages, in the order of their first use.
    keys: Vec<String>,
}

impl Installation {
    /// Starts the release. Bob is on call, and has a destination at each endpoint.
    fn start() -> Installation {
        let receiver = Receiver::start();
        let mut cluster = Cluster::configured(Options { single_server: true, secret: true, ..Options::default() });
        cluster.programs = released_programs();
        fs::write(cluster.path("api.key"), "AC1:secret").unwrap();
        fs::set_permissions(cluster.path("api.key"), fs::Permissions::from_mode(0o600)).unwrap();
        let endpoints = ENDPOINTS.map(|(name, settings)| format!("{}{settings}\n", open_endpoint(name, &receiver)));
        let team = Team::new(launch(cluster, &endpoints.concat()));
        team.ctl("bob", "oncall set ops bob");
        for (name, _) in ENDPOINTS {
            team.attach("bob", &json!({"endpoint": name, "recipient": "+12025550123", "priority": 1}));
        }
        Installation { team, receiver, compared: 0, keys: Vec::new() }
    }

    /// Returns the requests without the notices of new destinations, which the restart can repeat.
    fn received(&self) -> Vec<Received> {
        self.receiver.all().into_iter().filter(|request| !request.body.contains("attached")).collect()
    }

    fn upgrade(&mut self) {
        let cluster = &mut self.team.cluster;
        cluster.stop("server1");
        cluster.programs = current_build();
        cluster.launch("server1");
        cluster.await_leader("server1");
        await_highest_level(cluster);
    }

    /// Waits for this many further requests, and returns all that are new, sorted.
    fn take_requests(&mut self, count: usize) -> Vec<String> {
        wait_until(&format!("{count} requests"), || self.received().len() >= self.compared + count);
        let new = self.received().split_off(self.compared);
        self.compared += new.len();
        let mut requests = Vec::from_iter(new.iter().map(|request| self.describe(request)));
        requests.sort();
        requests
    }

    /// Describes a request without its times, ids and ports.
    fn describe(&mut self, request: &Received) -> String {
        let mut body = request.body.clone();
        if body.starts_with("{\"data\"") {
            let mut json = request.json();
            for field in
                ["/timestamp", "/data/id", "/data/range", "/data/item/id", "/data/item/time", "/data/item/room_id"]
            {
                json.pointer_mut(field).into_iter().for_each(|value| *value = json!("*"));
            }
            body = json.to_string();
        }
        let header = |name| request.headers.get(name).map_or("", String::as_str);
        let text = format!("{} {} {} {body}", request.path, header("content-type"), header("authorization"));
        let port = self.team.cluster.http("server1").rsplit(':').next().unwrap().to_string();
        let text = text.replace("%2C", ",").replace(&format!(":{port}"), "").replace(&format!("%3A{port}"), "");
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
        text.split_inclusive(is_separator)
            .map(|part| self.name_key(part, part.trim_end_matches(is_separator)))
            .collect()
    }

    /// Replaces `word` in `part` if it starts with a cluster's id, as keys do.
    fn name_key(&mut self, part: &str, word: &str) -> String {
        if !word.split_once('-').is_some_and(|(id, _)| id.len() == 16 && u64::from_str_radix(id, 16).is_ok()) {
            return part.to_string();
        }
        let is_prefix =
            |key: &String| word.strip_prefix(key).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'));
        let key = self.keys.iter().find(|key| is_prefix(key)).cloned().unwrap_or_else(|| word.to_string());
        if !self.keys.contains(&key) {
            self.keys.push(key.clone());
        }
        part.replace(&key, "KEY")
    }
}

/// Pushover has a second tag, with the number of Bob's destination.
fn add_second_tag(request: &str) -> String {
    request.replace("&tags=KEY", "&tags=KEY,KEY-2")
}

fn make_emergency(request: &str) -> String {
    let request = request.replace("&priority=0", "&priority=2").replace("|d|", "|EMERGENCY|");
    request.replace("\"severity\": \"warning\"", "\"severity\": \"critical\"")
}

fn report(team: &Team, name: &str, severity: &str, status: &str) {
    let end = if status == "firing" { "0001-01-01T00:00:00Z" } else { "2026-01-01T01:00:00Z" };
    let alert = json!({"status": status, "labels": {"alertname": name, "severity": severity}, "fingerprint": name,
        "annotations": {"summary": "Störung & 100% \"voll\""}, "startsAt": "2026-01-01T00:00:00Z", "endsAt": end});
    let body = json!({"version": "4", "groupKey": name, "status": status, "groupLabels": {"alertname": name}, "alerts": [alert]});
    team.call("ann", "POST /hooks/alertmanager/ops", &body.to_string());
}

/// A page is renewed only where its acceptance is recorded, which takes up to a second.
fn worsen_recorded_alert(team: &Team) {
    let opened_ms = team.ctl("bob", "alert list --json").numbers("first_time").into_iter().max();
    wait_until("every result is recorded", || {
        let list: Value = serde_json::from_str(&team.call("bob", "GET /api/v1/destinations", "")).unwrap();
        list["destinations"].as_array().unwrap().iter().all(|it| it["last"]["time"].as_u64() >= opened_ms)
    });
    team.alert("db?priority=5&title=db1", "down");
}

fn take_last_alert(team: &Team) {
    let number = team.ctl("bob", "alert list --json").numbers("first_seq").into_iter().max().unwrap();
    team.ctl("bob", &format!("alert take ops {number}"));
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn rooms_presets_and_templates_send_the_same_requests_as_the_release() {
    let (mut release, mut upgraded) = (Installation::start(), Installation::start());
    upgraded.upgrade();
    // `count` is the number of the release's requests, and `correct` turns them into this version's.
    let mut compare = |count: usize, action: &dyn Fn(&Team), correct: &dyn Fn(&mut Vec<String>)| {
        action(&release.team);
        action(&upgraded.team);
        let mut expected = Vec::from_iter(release.take_requests(count).iter().map(|it| add_second_tag(it)));
        correct(&mut expected);
        expected.sort();
        let actual = upgraded.take_requests(expected.len());
        assert!(actual == expected, "expected:\n{}\n\nactual:\n{}", expected.join("\n"), actual.join("\n"));
    };

    compare(6, &|team| report(team, "Backlog", "info", "firing"), &|_| {});
    compare(6, &|team| report(team, "Unknown", "sev1", "firing"), &|_| {});
    compare(6, &|team| _ = team.call("ann", "POST /ops", "@bob lunch?"), &|_| {});
    compare(6, &|team| _ = team.call("ann", "POST /ops", "@oncall the shop is down"), &|requests| {
        requests.iter_mut().for_each(|request| *request = make_emergency(request));
    });
    compare(6, &|team| team.alert("db?priority=4&title=db1", "slow"), &|_| {});
    compare(6, &worsen_recorded_alert, &|requests| {
        let form = "application/x-www-form-urlencoded";
        requests.push(format!("/1/receipts/cancel_by_tag/KEY-2.json {form}  token=AC1%3Asecret"));
        let event = r#"{"routing_key": "+12025550123", "event_action": "resolve", "dedup_key": "KEY"}"#;
        requests.push(format!("/v2/enqueue application/json  {event}"));
    });
    compare(3, &|team| team.alert("db?tags=resolved", "up"), &|_| {});
    // It is the last alert, because the hint at the threshold then takes a message's number.
    compare(6, &|team| report(team, "DiskFull", "warning", "firing"), &|_| {});
    compare(3, &take_last_alert, &|_| {});
    compare(3, &|team| report(team, "DiskFull", "warning", "resolved"), &|_| {});
    compare(1, &|team| _ = team.call("bob", "POST /api/v1/destinations/6/test", ""), &|_| {});
    assert_eq!(upgraded.keys.len(), release.keys.len());
}
