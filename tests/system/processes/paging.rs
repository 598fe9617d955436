//! Pages with real processes. The simulator checks the promise under faults, and `tests/system/foreign/paging.rs` the presets.

use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::Duration;

use serde_json::{Value, json};

use super::delivery::{call, ctl, endpoint, launch, single_server};
use super::inbox_topic::{Account, as_user, new_account};
use crate::support::cluster::{Cluster, Options};
use crate::support::receiver::{Receiver, THROTTLED};
use crate::support::run::{RunOutput, run};
use crate::support::terminal::Terminal;
use crate::support::wait_until;

/// The accounts ann and bob, and Ann's room `ops`.
pub struct Team {
    pub cluster: Cluster,
    pub accounts: BTreeMap<&'static str, Account>,
}

impl Team {
    pub fn new(cluster: Cluster) -> Team {
        let accounts = ["ann", "bob"].map(|name| {
            let account = new_account(&cluster, name);
            let token = as_user(&cluster, name, &["token", "new", "--scope", "all", "all"]).stdout.trim().to_string();
            (name, Account { token, ..account })
        });
        as_user(&cluster, "ann", &["send", "ops", "hello"]);
        Team { cluster, accounts: accounts.into() }
    }

    pub fn call(&self, user: &str, request: &str, body: &str) -> String {
        let (status, body) = call(&self.cluster, &self.accounts[user].token, request, body);
        assert_eq!(status, 200, "{request}: {body}");
        body
    }

    pub fn attach(&self, user: &str, destination: &Value) {
        self.call(user, "POST /api/v1/destinations", &destination.to_string());
    }

    /// Returns the only open alert.
    pub fn open_alert(&self) -> Value {
        let list: Value = serde_json::from_str(&self.call("ann", "GET /api/v1/alerts", "")).unwrap();
        assert_eq!(list["alerts"].as_array().unwrap().len(), 1, "{list}");
        list["alerts"][0].clone()
    }

    /// `key` may be followed by a query.
    pub fn alert(&self, key: &str, text: &str) {
        self.call("ann", &format!("POST /ops/{key}"), text);
    }

    pub fn ctl(&self, user: &str, line: &str) -> RunOutput {
        let mut command = self.cluster.command("syncnetctl", &Vec::from_iter(line.split(' ')));
        command.env("SYNCNET_KEY_FILE", self.cluster.path(user)).env("SYNCNET_USER", user);
        run(command, "").code(0)
    }

    /// Types a line in `ops`, and waits for its response.
    pub fn chat(&self, user: &str, line: &str, response: &str) -> Terminal {
        assert!(!line.contains(response), "the echo of {line:?} would pass for its response");
        let mut command = self.cluster.command("syncnet", &["ops"]);
        command.env("SYNCNET_KEY_FILE", self.cluster.path(user)).env("SYNCNET_USER", user);
        let mut terminal = Terminal::start(&command);
        terminal.expect_text("hello");
        terminal.enter(line);
        terminal.expect_text(response);
        terminal
    }

    pub fn await_results(&self, expected: &Value) {
        let results = || self.ctl("ann", "alert list --json").json().pop().unwrap()["paging"]["users"].clone();
        wait_until(&format!("the alert shows {expected}"), || results() == *expected);
    }
}

pub fn open_endpoint(name: &str, receiver: &Receiver) -> String {
    endpoint(name, &receiver.url).replace("'Ann'", "'*'")
}

/// Returns the account, type and text of each accepted request.
pub fn accepted(receiver: &Receiver) -> Vec<String> {
    let bodies = receiver.all().into_iter().filter(|it| it.status == 200).map(|it| it.json());
    bodies
        .map(|it| format!("{} {} {}", it["data"]["account"], it["type"], it["data"]["text"]).replace('"', ""))
        .collect()
}

#[test]
fn only_the_user_on_call_is_paged_even_in_a_muted_or_renamed_room() {
    let receiver = Receiver::start();
    let team = Team::new(single_server(&open_endpoint("pager", &receiver)));
    ["ann", "bob"]
        .iter()
        .for_each(|user| team.attach(user, &json!({"endpoint": "pager", "recipient": "+1555", "duty": true})));
    team.ctl("ann", "oncall set ops ann");
    team.chat("ann", "/rename sre", "renamed");
    // This terminal marks everything as read.
    let _unattended = team.chat("bob", "/mute", "muted");
    team.call("ann", "POST /ops", "@all lunch?");
    team.alert("disk?priority=4", "full");
    team.await_results(&json!([{"user": "ann", "result": "accepted"}]));
    team.call("ann", "PUT /api/v1/oncall/ops", "bob");
    team.await_results(&json!([{"user": "bob", "result": "accepted"}, {"user": "ann", "result": "accepted"}]));
    receiver.expect("put bob on call", 200);
    team.call("ann", "POST /ops", "@oncall help");
    receiver.expect("help", 200);
    let expected = ["ann alert full", "bob alert full", "bob mention put bob on call", "bob mention @oncall help"];
    assert_eq!(accepted(&receiver), expected);
    assert!(!team.ctl("ann", "alert list --json").stdout.contains("+1555"));

    // ntfy's iOS app finds the alert, although Bob's inbox does not show it.
    let id = format!("{:012}-i", receiver.all()[1].json()["data"]["item"]["id"].as_u64().unwrap());
    assert!(team.call("bob", &format!("GET /{}/json?poll=1&id={id}", team.accounts["bob"].topic), "").contains("full"));
}

#[test]
fn a_rejected_page_is_sent_briefly_and_retried_without_text_that_was_edited_out() {
    let receiver = Receiver::start();
    let team = Team::new(single_server(&open_endpoint("pager", &receiver)));
    team.attach("bob", &json!({"endpoint": "pager"}));
    team.chat("ann", "/escalate 1s bob", "for 1s");
    receiver.respond_with(413);
    team.alert("disk?priority=4", &"password ".repeat(50));
    receiver.expect("no one has taken", 413);
    team.await_results(&json!([{"user": "bob", "result": "failed"}]));
    let texts = Vec::from_iter(receiver.all().iter().map(|it| it.json()["data"]["text"].to_string()));
    assert!(texts[0].len() > 400 && texts.iter().any(|it| it.len() < 150 && it.contains("/#ops/")), "{texts:?}");
    team.alert("disk?priority=4", "redacted");
    receiver.expect("redacted", 413);
    receiver.respond_with(200);
    assert!(!receiver.expect("no one has taken this alert for 1s: redacted", 200).body.contains("password"));
}

#[test]
fn retry_after_holds_pages_until_a_test_succeeds() {
    let receiver = Receiver::start();
    let team = Team::new(single_server(&(open_endpoint("pager", &receiver) + "preset = 'pagerduty'\n")));
    let mistyped = call(
        &team.cluster,
        &team.accounts["bob"].token,
        "POST /api/v1/destinations",
        r#"{"endpoint":"pager","recipient":"k dutty"}"#,
    );
    assert!(mistyped.1.contains("takes one recipient"), "{mistyped:?}");
    team.attach("bob", &json!({"endpoint": "pager", "recipient": "k"}));
    receiver.respond_with(THROTTLED);
    team.alert("disk?priority=4", "full");
    receiver.expect("full", THROTTLED);
    receiver.respond_with(200);
    sleep(Duration::from_secs(3));
    assert_eq!(receiver.all().len(), 1);
    team.call("bob", "POST /api/v1/destinations/1/test", "");
    receiver.expect("full", 200);
}

#[test]
fn an_ordered_endpoint_gets_nothing_before_the_page_that_fails() {
    let [passing, ordered] = [Receiver::start(), Receiver::start()];
    let team =
        Team::new(single_server(&(open_endpoint("a", &passing) + &open_endpoint("b", &ordered) + "ordered = true\n")));
    for (name, receiver) in [("a", &passing), ("b", &ordered)] {
        team.attach("bob", &json!({"endpoint": name}));
        receiver.respond_with(500);
    }
    ["first", "second"].iter().for_each(|key| team.alert(&format!("{key}?priority=4"), key));
    passing.expect("second", 500);
    wait_until("the first page is retried", || ordered.all().len() > 1);
    assert!(ordered.all().iter().all(|it| it.body.contains("first")));
    ordered.respond_with(200);
    ordered.expect("second", 200);
    assert_eq!(accepted(&ordered), ["bob alert first", "bob alert second"]);
}

#[test]
fn one_users_wrong_recipient_and_an_unused_name_are_notes_and_tests_are_limited() {
    let receiver = Receiver::start();
    let team = Team::new(single_server(&endpoint("pager", &receiver.url).replace("'Ann'", "'ann', 'bob', 'zed'")));
    for (id, user, status, result) in [(1, "ann", 200, "\"error\":null"), (2, "bob", 400, "HTTP 400")] {
        receiver.respond_with(status);
        team.attach(user, &json!({"endpoint": "pager"}));
        team.call(user, &format!("POST /api/v1/destinations/{id}/test"), "");
        wait_until("the result is recorded", || team.call(user, "GET /api/v1/destinations", "").contains(result));
    }
    let status = ctl(&team.cluster, "status").code(0).stdout;
    assert!(status.contains("destinations of pager fail") && status.contains("the unused name zed"), "{status}");
    let test = |_| call(&team.cluster, &team.accounts["bob"].token, "POST /api/v1/destinations/2/test", "").1;
    assert!((0..15).map(test).any(|body| body.contains("too_fast")));
    for name in ["OnCall", "everyone", "channel", "here", "all"] {
        let mut register = team.cluster.command("syncnet", &["login", "--new", name]);
        register.env("SYNCNET_PASSWORD", "correct horse");
        assert!(run(register, "").stderr.contains("reserved"), "{name}");
    }
}

#[test]
fn an_administrator_tests_an_endpoint_from_every_server_even_without_a_quorum() {
    let receiver = Receiver::start();
    let settings = format!(
        "[delivery]\noutage_endpoint = 'pager'\noutage_recipient = 'root'\n{}",
        endpoint("pager", &receiver.url)
    );
    let mut cluster = launch(Cluster::configured(Options { secret: true, ..Options::default() }), &settings);
    let mut as_member = cluster.command("syncnetctl", &["test-endpoint"]);
    as_member.env("SYNCNET_TOKEN", new_account(&cluster, "ann").token);
    run(as_member, "").code(1);
    assert!(ctl(&cluster, "test-endpoint sms").code(1).stdout.contains("it has no endpoint \"sms\""));
    assert_eq!(ctl(&cluster, "test-endpoint").code(0).lines(), [1, 2, 3].map(|n| format!("server{n}: accepted")));
    assert_eq!(
        (receiver.all().len(), &receiver.expect("server2", 200).json()["data"]["recipient"]),
        (3, &json!("root"))
    );
    ["server2", "server3"].iter().for_each(|id| cluster.kill(id));
    receiver.respond_with(403);
    let failed = ctl(&cluster, "test-endpoint Pager +1555").code(1);
    assert_eq!(failed.lines()[..2], ["server1: FAILED: HTTP 403", "server2: FAILED: the server does not respond"]);
}

#[test]
#[ignore = "full tier: a storm is summarized after a minute"]
fn a_storm_of_pages_or_mentions_is_still_summarized_after_a_failover() {
    let receiver = Receiver::start();
    let cluster = Cluster::configured(Options { secret: true, ..Options::default() });
    let mut team = Team::new(launch(cluster, &open_endpoint("pager", &receiver)));
    team.attach("bob", &json!({"endpoint": "pager"}));
    let post = |team: &Team, number: usize| {
        team.alert(&format!("disk{number}?priority=4"), "full");
        team.call("ann", "POST /ops", "@bob look");
    };
    for number in 1..=10 {
        post(&team, number);
        wait_until("both have arrived", || receiver.all().len() == 2 * number);
    }
    // The sender records its results once a second.
    sleep(Duration::from_secs(3));
    team.cluster.kill("server3");
    team.cluster.await_other_leader("server3");
    (11..=13).for_each(|number| post(&team, number));
    sleep(Duration::from_secs(55));
    wait_until("the summaries have arrived", || receiver.all().len() >= 22);
    let types = Vec::from_iter(receiver.all()[20..].iter().map(|it| it.json()["type"].clone()));
    assert_eq!(types, ["summary", "summary"]);
}

#[test]
#[ignore = "full tier: a missed page is reported after two minutes"]
fn a_missed_page_is_reported_to_the_room_the_administrators_and_the_operator_once() {
    let [pager, outage] = [Receiver::start(), Receiver::start()];
    let endpoints = open_endpoint("pager", &pager) + &endpoint("outage", &outage.url);
    let team = Team::new(single_server(&format!(
        "[health]\nnotify = true\n[delivery]\noutage_endpoint = 'outage'\n{endpoints}"
    )));
    ctl(&team.cluster, "user promote ann").code(0);
    ["ann", "bob"]
        .iter()
        .for_each(|user| team.attach(user, &json!({"endpoint": "pager", "duty": true, "priority": 5})));
    team.chat("ann", "/mute", "muted");
    team.ctl("ann", "oncall set ops bob");
    pager.respond_with(403);
    team.alert("disk?priority=5", "confidential");
    sleep(Duration::from_secs(110));
    let notice = outage.expect("has reached no one who is responsible", 200).body;
    assert!(!["confidential", "ops", "bob"].iter().any(|word| notice.contains(word)), "{notice}");
    assert!(ctl(&team.cluster, "check").code(1).stdout.contains("has reached no one"));
    assert!(team.cluster.get("server1", "/metrics").contains("syncnet_pages_missed 1"));

    // The administrator's own page fails too, which must cause no further notice.
    assert_eq!(pager.expect("has reached no one", 403).json()["data"]["account"], "ann");
    sleep(Duration::from_secs(120));
    let inbox = team.call("ann", &format!("GET /{}/json?poll=1", team.accounts["ann"].topic), "");
    assert_eq!(
        ["NOT PAGED", "No destination of bob", "has reached no one"].map(|it| inbox.matches(it).count()),
        [1; 3],
        "{inbox}"
    );
    team.ctl("ann", "alert take ops disk");
    assert!(team.cluster.get("server1", "/metrics").contains("syncnet_pages_missed 0"));
}
