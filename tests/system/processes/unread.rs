//! The unread state that the server computes, and the inbox's earlier pages.

use serde_json::{Value, json};

use super::files_websocket::Client;
use super::thread_followers::{inbox, reply};
use super::threads::{field, log_in, single_server};

fn post(client: &mut Client, room: &Value, text: &str) {
    assert_eq!(client.submit(&json!({"post": {"room": room, "text": text}}))["code"], Value::Null);
}

fn lobby(client: &mut Client) -> Value {
    client.request(&json!({"type": "unread", "id": 8, "room": 1}), "unread")["rooms"][0].clone()
}

#[test]
fn rooms_that_were_never_opened_count_from_the_creation_of_the_account() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    post(&mut ann, &json!(1), "before");
    let mut bob = log_in(&cluster, "bob", "2");
    let first = bob.request(&json!({"type": "unread", "id": 8, "watch": true}), "unread");
    assert_eq!(first["rooms"], json!([]));

    let incident = ann.submit(&json!({"create": {"room": "inc-7"}}))["room"].clone();
    assert_eq!(bob.receive("changed")["watched"], "unread");
    post(&mut ann, &incident, "db down");
    let changes = bob.request(&json!({"type": "unread", "id": 8, "since": first["cursor"]}), "unread");
    assert_eq!((field(&changes["rooms"], "name"), &changes["complete"]), (json!(["inc-7"]), &json!(false)));

    post(&mut ann, &json!(1), "after");
    post(&mut bob, &json!(1), "own");
    for kind in ["unread", "rooms"] {
        let rooms = &bob.request(&json!({"type": kind, "id": 8}), kind)["rooms"];
        assert_eq!([field(rooms, "unread"), field(rooms, "read")], [json!([1, 1]), json!([1, 0])], "{kind}");
    }
}

#[test]
fn taking_an_alert_or_being_mentioned_follows_the_thread() {
    let cluster = single_server();
    let [mut ann, mut bob, mut cy] = [("ann", "1"), ("bob", "2"), ("cy", "3")].map(|it| log_in(&cluster, it.0, it.1));
    let alert = |priority, text| {
        cluster.syncnet(&["-u", "ci", "send", "--priority", priority, "--replace", "queue", "lobby", text], "").code(0);
    };
    alert("5", "stuck");
    alert("5", "still stuck");
    ann.submit(&json!({"take": {"room": 1, "seq": 2}}));
    alert("3", "resolved");
    reply(&mut bob, 3, "do not restart it");
    reply(&mut bob, 1, "@cy use db1");
    reply(&mut bob, 1, "db2, I mean");
    assert_eq!(lobby(&mut ann)["threads"], json!([{"thread": 1, "replies": [4, 5, 6]}]));
    assert_eq!(inbox(&mut cy), json!(["stuck", "@cy use db1", "db2, I mean"]));

    post(&mut bob, &json!(1), "@cy a question");
    reply(&mut bob, 7, "never mind");
    cy.submit(&json!({"follow": {"room": 1, "thread": 1, "on": false}}));
    assert_eq!(lobby(&mut cy)["threads"], json!([{"thread": 7, "replies": [8]}]));
    cy.submit(&json!({"follow": {"room": 1, "thread": 7, "on": false}}));
    reply(&mut bob, 7, "unfollowed");
    reply(&mut bob, 7, "@all in the room");
    let state = lobby(&mut cy);
    assert_eq!([&state["threads"], &state["mentioned"], &state["unread"]], [&json!([]), &json!([7, 10]), &json!(5)]);

    cy.submit(&json!({"unread_replies": {"room": 1, "thread": 7, "replies": [7, 9, 99]}}));
    cy.submit(&json!({"notification_level": {"room": 1, "level": "all"}}));
    reply(&mut bob, 7, "for all messages");
    assert_eq!(lobby(&mut cy)["threads"], json!([{"thread": 7, "replies": [9, 11]}]));
}

#[test]
fn newer_items_displace_no_unread_reply_or_mention() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    post(&mut bob, &json!(1), "@ann question");
    ["@ann first", "second"].into_iter().for_each(|text| reply(&mut bob, 1, text));
    bob.submit(&json!({"create": {"room": "noise"}}));
    cluster.syncnet(&["-u", "ci", "send", "noise"], &"@ann noise\n".repeat(105)).code(0);
    let state = lobby(&mut ann);
    assert_eq!([&state["mentioned"], &state["notified"]], [&json!([1, 2]), &json!([1, 2, 3])]);

    ann.submit(&json!({"read_replies": {"room": 1, "replies": [2]}}));
    let mut earlier = |reason: Value, unread| {
        let (mut before, mut texts) = (json!(u64::MAX), Vec::new());
        while before != 0 {
            let request =
                json!({"type": "earlier_inbox", "id": 5, "before": before, "reason": reason, "unread": unread});
            let page = ann.request(&request, "inbox");
            texts.extend_from_slice(field(&page["items"], "text").as_array().unwrap());
            before = page["cursor"].clone();
        }
        texts
    };
    assert_eq!(earlier(Value::Null, false)[105..], ["second", "@ann first", "@ann question"]);
    assert_eq!(earlier(json!("mention"), true)[105..], ["@ann question"]);
    assert_eq!(earlier(json!("message"), false), ["second"]);
}

#[test]
fn a_deleted_reply_stays_out_of_the_timeline() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    post(&mut ann, &json!(1), "question");
    reply(&mut ann, 1, "secret");
    ann.submit(&json!({"delete": {"room": 1, "seq": 2}}));
    let select = json!({"history": {"at": {"message": 2}, "after": 1}});
    let page = ann.request(&json!({"type": "messages", "id": 6, "room": 1, "select": select}), "messages");
    let paged = page["items"].as_array().unwrap().iter().find(|it| it["seq"] == 2).unwrap().clone();
    let streamed = ann.request(&json!({"type": "subscribe", "id": 7, "room": 1, "from": {"last": 1}}), "item");
    for item in [paged, streamed] {
        assert_eq!([&item["text"], &item["thread_only"]], [&json!("(deleted)"), &json!(true)]);
    }
}

#[test]
fn room_messages_seen_in_a_thread_count_as_read_until_marked_as_unread() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    ["@ann first", "other"].into_iter().for_each(|text| post(&mut bob, &json!(1), text));
    bob.submit(&json!({"post": {"room": 1, "text": "also in the room", "reply_to": 1}}));
    let state = |ann: &mut Client| {
        let room = lobby(ann);
        json!([room["unread"], room["mentioned"], room["notified"], room["seen"]])
    };
    let see = |ann: &mut Client, seen| ann.submit(&json!({"read_replies": {"room": 1, "replies": seen}}));
    see(&mut ann, json!([1, 3]));
    assert_eq!(state(&mut ann), json!([1, [], [], [1, 3]]));
    let page = ann.request(&json!({"type": "inbox", "id": 5, "from": {"last": 9}}), "inbox");
    assert_eq!(field(&page["items"], "unread"), json!([false, false]));

    bob.submit(&json!({"edit": {"room": 1, "seq": 3, "text": "now for @ann"}}));
    assert_eq!(state(&mut ann), json!([2, [3], [3], [1]]));
    ann.submit(&json!({"mark_unread": {"room": 1, "seq": 1}}));
    assert_eq!(state(&mut ann), json!([3, [1, 3], [1, 3], null]));

    see(&mut ann, json!([1, 2, 3]));
    let all = ann.request(&json!({"type": "unread", "id": 8}), "unread");
    assert_eq!([field(&all["rooms"], "unread"), field(&all["rooms"], "seen")], [json!([0]), json!([[1, 2, 3]])]);
    ann.submit(&json!({"mark_unread": {"room": 1, "seq": 3}}));
    assert_eq!(state(&mut ann), json!([1, [3], [3], null]));
}

#[test]
fn followed_threads_are_listed_by_their_latest_reply_whether_read_or_not() {
    let cluster = single_server();
    let [mut ann, mut bob, mut cy] = [("ann", "1"), ("bob", "2"), ("cy", "3")].map(|it| log_in(&cluster, it.0, it.1));
    let page = |client: &mut Client, before: &Value| {
        client.request(&json!({"type": "threads", "id": 9, "before": before}), "threads")
    };
    let listed = |client: &mut Client| {
        let threads = &page(client, &Value::Null)["threads"];
        json!([field(threads, "thread"), field(threads, "latest")])
    };
    ["one", "two", "unanswered"].into_iter().for_each(|text| post(&mut bob, &json!(1), text));
    [1, 2, 1].into_iter().for_each(|root| reply(&mut ann, root, "reply"));
    bob.submit(&json!({"read_replies": {"room": 1, "replies": [4, 5, 6]}}));
    assert_eq!([listed(&mut ann), listed(&mut bob)], [json!([[1, 2], [6, 5]]), json!([[1, 2], [6, 5]])]);

    ann.submit(&json!({"delete": {"room": 1, "seq": 6}}));
    assert_eq!([listed(&mut bob), listed(&mut cy)], [json!([[2, 1], [5, 4]]), json!([[], []])]);
    bob.submit(&json!({"follow": {"room": 1, "thread": 2, "on": false}}));
    [2, 3].into_iter().for_each(|it| _ = cy.submit(&json!({"follow": {"room": 1, "thread": it, "on": true}})));
    assert_eq!([listed(&mut bob), listed(&mut cy)], [json!([[1], [4]]), json!([[2], [5]])]);

    for root in (7..87).step_by(2) {
        post(&mut cy, &json!(1), "question");
        reply(&mut cy, root, "answer");
    }
    let first = page(&mut cy, &Value::Null);
    assert_eq!(field(&first["threads"], "thread"), json!(Vec::from_iter((7..87).step_by(2).rev())));
    let second = page(&mut cy, &first["more"]);
    assert_eq!([&field(&second["threads"], "thread"), &second["more"]], [&json!([2]), &Value::Null]);
}

#[test]
fn a_reply_lists_its_thread_for_all_participants_of_a_direct_conversation_but_not_of_a_private_room() {
    let cluster = single_server();
    let [mut ann, mut bob, mut cy] = [("ann", "1"), ("bob", "2"), ("cy", "3")].map(|it| log_in(&cluster, it.0, it.1));
    let direct = ann.submit(&json!({"gather": {"people": ["bob"]}}))["room"].clone();
    let plans = ann.submit(&json!({"gather": {"name": "plans", "people": ["bob"]}}))["room"].clone();
    let answer = |client: &mut Client, room: &Value| {
        client.submit(&json!({"post": {"room": room, "text": "reply", "reply_to": 1, "thread_only": true}}));
    };
    let listed = |client: &mut Client| {
        let threads = &client.request(&json!({"type": "threads", "id": 9}), "threads")["threads"];
        json!([field(threads, "room"), field(threads, "latest")])
    };
    for room in [&direct, &plans] {
        post(&mut ann, room, "question");
        answer(&mut ann, room);
    }
    bob.submit(&json!({"read_replies": {"room": direct, "replies": [2]}}));
    assert_eq!([listed(&mut bob), listed(&mut cy)], [json!([[direct], [2]]), json!([[], []])]);

    // Unfollowing does not keep the next reply from being unread, so that reply lists the thread again.
    bob.submit(&json!({"follow": {"room": direct, "thread": 1, "on": false}}));
    assert_eq!(listed(&mut bob), json!([[], []]));
    answer(&mut ann, &direct);
    let unread = bob.request(&json!({"type": "unread", "id": 8, "room": direct}), "unread");
    assert_eq!(unread["rooms"][0]["threads"], json!([{"thread": 1, "replies": [3]}]));
    assert_eq!(listed(&mut bob), json!([[direct], [3]]));
}

#[test]
fn stars_follow_the_account_and_omit_rooms_that_it_cannot_read() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    let plans = ann.submit(&json!({"gather": {"name": "plans", "people": ["bob"]}}))["room"].clone();
    let star = |client: &mut Client, room: &Value, on| client.submit(&json!({"star": {"room": room, "on": on}}));
    let stars = |client: &mut Client| {
        client.request(&json!({"type": "notification_settings", "id": 4}), "notification_settings")["stars"].clone()
    };
    [&plans, &json!(1)].into_iter().for_each(|room| _ = star(&mut bob, room, true));
    assert_eq!([stars(&mut bob), stars(&mut ann)], [json!([1, plans]), json!([])]);

    ann.submit(&json!({"place": {"room": plans, "person": "bob"}}));
    assert_eq!(star(&mut bob, &plans, true)["code"], "no_such_room");
    assert_eq!(stars(&mut bob), json!([1]));
    star(&mut bob, &json!(1), false);
    assert_eq!(stars(&mut bob), json!([]));
}
