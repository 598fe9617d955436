//! The ntfy app as a destination: its stream of the inbox topic accepts pages, and has their buttons.

use std::io::{BufRead, BufReader, Write};

use serde_json::{Value, json};

use super::delivery::{call, single_server};
use super::inbox_topic::{as_user, connect};
use super::paging::Team;
use super::take_links::visit;
use crate::support::wait_until;

/// Subscribes to Bob's inbox with a new token that can only read. Returns a function that waits for a message with a text.
fn subscribe(team: &Team, label: &str) -> impl FnMut(&str) -> Value + use<> {
    let token = as_user(&team.cluster, "bob", &["token", "new", "--scope", "read", label]).stdout;
    let mut socket = connect(&team.cluster, "server1");
    let (topic, host) = (&team.accounts["bob"].topic, team.cluster.http("server1"));
    write!(socket, "GET /{topic}/json?token={} HTTP/1.0\r\nHost: {host}\r\n\r\n", token.trim()).unwrap();
    let mut lines = BufReader::new(socket).lines().map(Result::unwrap).filter(|line| line.starts_with('{'));
    assert!(lines.next().unwrap().contains(r#""event":"open""#));
    move |text| serde_json::from_str(&lines.find(|line| line.contains(text)).unwrap()).unwrap()
}

#[test]
fn the_app_accepts_pages_and_only_its_token_gets_their_buttons() {
    let team = Team::new(single_server(""));
    let (mut app, mut wallboard) = (subscribe(&team, "android"), subscribe(&team, "wallboard"));
    team.chat("bob", "/destination add ntfy-app Android take", "ntfy-app (android)");
    team.call("bob", "POST /api/v1/destinations/1/test", "");
    app("arrive here");
    team.ctl("ann", "oncall set ops bob");
    team.alert("disk?priority=4", "full");
    assert_eq!(wallboard("full")["actions"], Value::Null);
    let actions = app("full")["actions"].clone();
    team.await_results(&json!([{"user": "bob", "result": "accepted"}]));
    assert_eq!([&actions[0]["label"], &actions[1]["label"], &actions[1]["action"]], ["Take", "Snooze 1 hour", "http"]);
    let press = |action: &Value, body: &str| {
        let [method, url] = ["method", "url"].map(|it| action[it].as_str().unwrap());
        visit(&team.cluster, "server1", method, url, ("", body)).json(200)
    };
    assert_eq!(press(&actions[1], "for=1s")["snoozed"], true);

    // The end of the snooze adds no message.
    let again = app("Snooze ended");
    assert_eq!(press(&again["actions"][1], again["actions"][1]["body"].as_str().unwrap())["changed"], true);
    as_user(&team.cluster, "bob", &["token", "revoke", "android"]);
    assert!(team.call("bob", "GET /api/v1/destinations", "").contains(r#""destinations":[]"#));
}

#[test]
fn a_handover_pages_the_app_in_a_muted_room() {
    let team = Team::new(single_server(""));
    let mut app = subscribe(&team, "android");
    team.attach("bob", &json!({"endpoint": "ntfy-app", "recipient": "android"}));
    team.chat("bob", "/mute", "muted");
    team.alert("disk?priority=5", "full");
    team.ctl("ann", "oncall set ops bob");
    let page = app("full");
    assert_eq!([&page["priority"], &page["actions"]], [&json!(5), &Value::Null]);
    team.await_results(&json!([{"user": "bob", "result": "accepted"}]));
}

#[test]
fn an_app_that_is_not_subscribed_accepts_nothing_and_fails_its_test() {
    let team = Team::new(single_server(""));
    for (mistake, remedy) in [(json!({"recipient": "tablet"}), "no token"), (json!({"duty": true}), "leave out")] {
        let mut destination = json!({"endpoint": "ntfy-app", "recipient": "phone"});
        destination.as_object_mut().unwrap().extend(mistake.as_object().unwrap().clone());
        let reply =
            call(&team.cluster, &team.accounts["bob"].token, "POST /api/v1/destinations", &destination.to_string());
        assert!(reply.0 == 400 && reply.1.contains(remedy), "{reply:?}");
    }
    team.attach("bob", &json!({"endpoint": "ntfy-app", "recipient": "phone"}));
    team.ctl("ann", "oncall set ops bob");
    team.alert("disk?priority=5", "full");
    team.call("bob", "POST /api/v1/destinations/1/test", "");
    wait_until("the test fails", || {
        team.call("bob", "GET /api/v1/destinations", "").contains("no ntfy app is subscribed")
    });
    assert_ne!(team.open_alert()["paging"]["users"][0]["result"], "accepted");
}
