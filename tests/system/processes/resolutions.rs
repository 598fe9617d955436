//! What the resolution of an alert does to the notifications on a phone.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::inbox_topic::{Account, as_user, new_account, poll};
use super::monitors::{request, server};
use super::senders::Responder;
use crate::support::wait_until;

#[test]
fn a_resolution_quietly_replaces_the_notification_on_a_phone() {
    let cluster = server();
    let Account { token, topic } = new_account(&cluster, "ann");
    for query in [
        "priority=4",
        "tags=resolved",
        "tags=resolved",
        "priority=4",
        "priority=5",
        "priority=3",
        "priority=1&tags=firing",
    ] {
        request(&cluster, &format!("POST /ops/disk?{query}"), query);
    }
    let mut items = poll(&cluster, "server1", &topic, &token, "all");
    let clear = items.remove(4);
    assert_eq!([&clear["event"], &clear["sequence_id"]], [&json!("message_clear"), &items[2]["sequence_id"]]);
    let resumed = poll(&cluster, "server1", &topic, &token, clear["id"].as_str().unwrap());
    assert!(resumed.ends_with(&items[4..]), "{resumed:?}");
    assert_eq!(Vec::from_iter(items.iter().map(|item| &item["priority"])), [4, 2, 4, 5, 2, 1]);
    // An item that must ring replaces no other.
    let first_with_id =
        |item: &Value| items.iter().position(|other| other["sequence_id"] == item["sequence_id"]).unwrap();
    assert_eq!(Vec::from_iter(items.iter().map(first_with_id)), [0, 0, 2, 3, 3, 5]);

    let mut tail = cluster.command("syncnet", &["tail", "--inbox", "--no-follow", "--json"]);
    tail.env("SYNCNET_TOKEN", token);
    assert_eq!(crate::support::run::run(tail, "").code(0).numbers("priority"), [4, 4, 5, 1]);
}

/// Returns the titles of the notifications that ntfy's Android app shows after these events, and how often it rings.
fn notification_tray(events: &[Value]) -> (Vec<String>, usize) {
    let (mut tray, mut rings) = (BTreeMap::new(), 0);
    for event in events {
        let id = event["sequence_id"].as_str().or(event["id"].as_str()).unwrap();
        if event["event"] == "message_clear" {
            tray.remove(id);
        } else if tray.insert(id, event["title"].as_str().unwrap().to_string()).is_none() {
            rings += 1;
        }
    }
    (tray.into_values().collect(), rings)
}

#[test]
fn a_resolution_ends_the_escalations_on_a_phone_even_if_the_room_is_muted() {
    let cluster = server();
    let accounts = ["ann", "bob", "cy", "dee"].map(|name| new_account(&cluster, name));
    let act = |name: &str, act: Value| {
        let token = as_user(&cluster, name, &["token", "new", "settings", "--scope", "all"]).stdout;
        Responder::new(&cluster, name, token.trim()).act(&act)
    };
    let room = &act("ann", json!({"create": {"room": "ops"}}))["room"];
    for name in ["cy", "dee"] {
        act(name, json!({"notification_level": {"room": room, "level": "muted"}}));
    }
    let steps = json!([{"after_ms": 1000, "users": ["ann", "cy"]}, {"after_ms": 2000, "users": ["cy"]}]);
    act("ann", json!({"escalation_steps": {"room": room, "steps": steps}}));
    let trays = || {
        let inboxes = accounts.each_ref().map(|it| poll(&cluster, "server1", &it.topic, &it.token, "all"));
        inboxes.map(|events| notification_tray(&events))
    };
    request(&cluster, "POST /ops/disk?priority=4&title=full", "");
    wait_until("both steps have escalated", || trays()[2].1 == 2);
    // Ann's phone already shows the alert and its first escalation.
    let before = poll(&cluster, "server1", &accounts[0].topic, &accounts[0].token, "all");
    act("ann", json!({"notification_level": {"room": room, "level": "muted"}}));
    request(&cluster, "POST /ops/disk?tags=resolved&title=ok", "");
    let after = poll(&cluster, "server1", &accounts[0].topic, &accounts[0].token, before[1]["id"].as_str().unwrap());
    let resolved = || vec!["ok (web in ops)".to_string()];
    assert_eq!(notification_tray(&[before, after].concat()), (resolved(), 2));
    assert_eq!(trays()[1..], [(resolved(), 1), (resolved(), 2), (Vec::new(), 0)]);

    // A resolution that mentions the user rings, and still ends the alert's notification.
    request(&cluster, "POST /ops/load?priority=4&title=high", "@bob");
    request(&cluster, "POST /ops/load?tags=resolved&title=ok", "@bob");
    assert_eq!(trays()[1], ([resolved(), resolved()].concat(), 3));
}
