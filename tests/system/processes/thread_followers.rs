//! Whom a reply notifies, where it is shown, and what it leaves unread.

use serde_json::{Value, json};

use super::files_websocket::Client;
use super::threads::{field, log_in, single_server, syncnet};
use crate::support::run::run;
use crate::support::terminal::Terminal;
use crate::support::wait_until;

pub(super) fn inbox(client: &mut Client) -> Value {
    let page = client.request(&json!({"type": "inbox", "id": 5, "from": {"after": 0}}), "inbox");
    field(&page["items"], "text")
}

fn thread(client: &mut Client, seq: u64) -> Value {
    client.request(&json!({"type": "messages", "id": 6, "room": 1, "select": {"thread": seq}}), "messages")
}

pub(super) fn reply(client: &mut Client, parent: u64, text: &str) {
    let ack = client.submit(&json!({"post": {"room": 1, "text": text, "reply_to": parent, "thread_only": true}}));
    assert_eq!(ack["code"], Value::Null);
}

pub(super) fn unread(client: &mut Client) -> Value {
    client.request(&json!({"type": "rooms", "id": 7}), "rooms")["rooms"][0]["unread"].clone()
}

#[test]
fn a_reply_notifies_those_who_wrote_in_its_thread_until_they_unfollow() {
    let cluster = single_server();
    let [mut ann, mut bob, mut cy] = [("ann", "1"), ("bob", "2"), ("cy", "3")].map(|it| log_in(&cluster, it.0, it.1));
    ann.submit(&json!({"post": {"room": 1, "text": "question"}}));
    reply(&mut bob, 1, "answer");
    syncnet(&cluster, &["send", "--reply-to", "2", "lobby", "from a script"]).code(0);
    assert_eq!(inbox(&mut ann), json!(["answer", "from a script"]));
    assert_eq!((inbox(&mut bob), inbox(&mut cy)), (json!(["from a script"]), json!([])));

    let page = thread(&mut ann, 1);
    assert_eq!(page["thread"], json!({"root": 1, "following": true}));
    assert_eq!(field(&page["items"], "reply_to"), json!([null, 1, 2]), "a reply names the message that it answers");
    assert_eq!(field(&page["items"], "thread"), json!([null, null, 1]));
    assert_eq!(thread(&mut cy, 3)["thread"], json!({"root": 1, "following": false}));

    ann.submit(&json!({"follow": {"room": 1, "thread": 1, "on": false}}));
    cy.submit(&json!({"follow": {"room": 1, "thread": 1, "on": true}}));
    reply(&mut bob, 3, "unfollowed");
    assert_eq!((inbox(&mut ann), inbox(&mut cy)), (json!(["answer", "from a script"]), json!(["unfollowed"])));
    reply(&mut ann, 1, "@cy back again");
    reply(&mut bob, 1, "welcome");
    assert_eq!(inbox(&mut ann), json!(["answer", "from a script", "welcome"]), "writing follows again");
    assert_eq!(inbox(&mut cy), json!(["unfollowed", "@cy back again", "welcome"]), "a mention notifies once");
}

#[test]
fn an_account_that_writes_under_another_name_follows_too() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    assert_eq!(ann.submit(&json!({"rename": {"name": "annie"}}))["code"], Value::Null);
    ann.submit(&json!({"post": {"room": 1, "text": "question"}}));
    reply(&mut bob, 1, "answer");
    assert_eq!(inbox(&mut ann), json!(["answer"]));
}

#[test]
fn a_reply_that_stays_in_its_thread_is_not_unread_and_other_clients_see_it() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    ann.submit(&json!({"post": {"room": 1, "text": "question"}}));
    bob.submit(&json!({"mark_unread": {"room": 1, "seq": 1}}));
    reply(&mut ann, 1, "aside");
    ann.submit(&json!({"post": {"room": 1, "text": "for everyone", "reply_to": 1}}));
    assert_eq!(unread(&mut bob), 2);
    assert_eq!(field(&thread(&mut bob, 1)["items"], "thread_only"), json!([null, true, null]));
    let all = syncnet(&cluster, &["tail", "--no-follow", "--json", "lobby"]).code(0);
    assert_eq!(all.texts("text"), ["question", "aside", "for everyone"]);
    ann.submit(&json!({"delete": {"room": 1, "seq": 2}}));
    assert_eq!(unread(&mut bob), 2, "a deleted reply is subtracted once");
}

/// Waits until the room has this read marker, and returns which inbox items are unread.
fn unread_items(client: &mut Client, marker: u64) -> Value {
    wait_until("the read marker is stored", || {
        client.request(&json!({"type": "own_rooms", "id": 7}), "rooms")["rooms"][0]["read"] == marker
    });
    field(&client.request(&json!({"type": "inbox", "id": 5, "from": {"after": 0}}), "inbox")["items"], "unread")
}

#[test]
fn a_reply_stays_unread_until_a_client_has_shown_it() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    ann.submit(&json!({"post": {"room": 1, "text": "question"}}));
    ["first", "@ann second"].into_iter().for_each(|text| reply(&mut bob, 1, text));
    bob.submit(&json!({"post": {"room": 1, "text": "also in the room", "reply_to": 1}}));
    ["fifth", "sixth", "seventh"].into_iter().for_each(|text| reply(&mut bob, 1, text));

    ann.send(&json!({"type": "seen", "room": 1, "seq": 4, "skip_replies": true}));
    assert_eq!(unread_items(&mut ann, 4), json!([true, true, false, true, true, true]));
    ann.submit(&json!({"read_replies": {"room": 1, "replies": [3, 7, 99]}}));
    assert_eq!(unread_items(&mut ann, 4), json!([true, false, false, true, true, false]));
    // A client that shows all replies in the room has shown the last ten messages, but not the first reply.
    cluster.syncnet(&["-u", "ci", "send", "lobby"], &"later\n".repeat(6)).code(0);
    ann.send(&json!({"type": "seen", "room": 1, "seq": 13, "skip_replies": true}));
    assert_eq!(unread_items(&mut ann, 13), json!([true, false, false, true, true, false]));
    ann.request(&json!({"type": "inbox", "id": 5, "from": {"last": 1}, "watch": true}), "inbox");
    ann.send(&json!({"type": "seen", "room": 1, "seq": 13}));
    assert_eq!(ann.receive("changed")["watched"], "inbox");
    assert_eq!(unread_items(&mut ann, 13), json!([true, false, false, false, false, false]));
    assert_eq!(ann.submit(&json!({"read_replies": {"room": 1, "replies": vec![2; 101]}}))["code"], "malformed");
}

#[test]
fn the_terminal_chat_reads_the_old_replies_that_it_shows() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    for (question, first) in [("by since", 1), ("by history", 15), ("by thread", 29), ("unread", 43)] {
        ann.submit(&json!({"post": {"room": 1, "text": question}}));
        reply(&mut bob, first, "answer");
        cluster.syncnet(&["-u", "ci", "send", "lobby"], &"later\n".repeat(12)).code(0);
    }
    reply(&mut bob, 29, "recent");
    ann.send(&json!({"type": "seen", "room": 1, "seq": 57, "skip_replies": true}));
    assert_eq!(unread_items(&mut ann, 57), json!([true, true, true, true, true]));

    let command = |args: &[&str]| {
        let mut command = cluster.command("syncnet", args);
        command.env("TERM", "xterm").env("HOME", cluster.path("ann")).env("SYNCNET_USER", "ann");
        command.env("SYNCNET_KEY_FILE", cluster.path("ann.key")).env("SYNCNET_PASSWORD", "correct horse");
        command
    };
    run(command(&["login", "ann"]), "").code(0);
    let mut chat = Terminal::start(&command(&["lobby"]));
    let mut expect = |unread: [bool; 5]| {
        wait_until(&format!("the unread items are {unread:?}"), || unread_items(&mut ann, 57) == json!(unread));
    };
    chat.expect_text("recent");
    expect([true, true, true, true, false]);
    chat.enter("/thread recent");
    expect([true, true, false, true, false]);
    chat.enter("/inbox");
    chat.expect_text("answer (message 16)");
    chat.enter("/history #16");
    expect([true, false, false, true, false]);
    chat.enter("/history 15");
    expect([true, false, false, false, false]);
    chat.enter("/since");
    chat.expect_text("unread in your inbox:");
    expect([false; 5]);
    chat.enter("/since");
    chat.expect_text("no unread messages in this room");
    assert_eq!(chat.count("uptime"), 0, "{chat:?}");

    chat.enter_last("/quit");
    assert_eq!(chat.wait_for_exit(), Some(0), "{chat:?}");
    reply(&mut bob, 1, "late");
    cluster.syncnet(&["-u", "ci", "send", "lobby"], &"last\n".repeat(12)).code(0);
    ann.send(&json!({"type": "seen", "room": 1, "seq": 70, "skip_replies": true}));
    assert_eq!(unread_items(&mut ann, 70)[5], true);
    let mut chat = Terminal::start(&command(&["lobby"]));
    chat.expect_text("ci: last");
    wait_until("the summary has the reply", || chat.count("unread: lobby 0, 1 in threads;") == 1);
    chat.enter("/inbox");
    chat.expect_text("late (message 58)");
    chat.enter("/since 1h");
    wait_until("a replay reads the reply", || unread_items(&mut ann, 70)[5] == false);
    chat.enter("/since 2099-01-01");
    chat.expect_text("no messages since 2099-01-01");
    assert_eq!(chat.count("no messages since"), 1, "{chat:?}");
}

#[test]
fn a_deletion_of_many_versions_leaves_none_unread() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    let room = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    syncnet(&cluster, &["send", "ops", "hello"]).code(0);
    ann.submit(&json!({"mark_unread": {"room": room, "seq": 1}}));
    cluster.syncnet(&["-u", "ci", "send", "--replace", "load", "ops"], &"high\n".repeat(300)).code(0);
    let unread = |client: &mut Client| {
        client.request(&json!({"type": "lookup", "id": 7, "name": "ops"}), "room")["room"]["unread"].clone()
    };
    assert_eq!(unread(&mut ann), 301);
    assert_eq!(ann.submit(&json!({"delete": {"room": room, "seq": 301}}))["code"], Value::Null);
    assert_eq!(unread(&mut ann), 1);
}

#[test]
fn a_reply_has_room_for_as_many_tags_as_any_message() {
    let cluster = single_server();
    syncnet(&cluster, &["send", "lobby", "question"]).code(0);
    let post = |tags: &str, header: &str| {
        cluster.http_request("server1", &format!("POST /lobby?message=x&tags={tags} HTTP/1.0\r\n{header}"))
    };
    let longest = "t".repeat(1024);
    for header in ["", "Reply-To: 1\r\n"] {
        assert!(post(&longest, header).contains(&format!(r#""tags":["{longest}"]"#)), "{header}");
    }
    assert!(post("reply-to:1,db", "").contains(r#""reply_to":1"#));
}
