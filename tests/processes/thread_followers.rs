//! Whom a reply notifies, where it is shown, and what it leaves unread.

use serde_json::{Value, json};

use super::files_websocket::Client;
use super::threads::{field, log_in, single_server, syncnet};

fn inbox(client: &mut Client) -> Value {
    let page = client.request(&json!({"type": "inbox", "id": 5, "from": {"after": 0}}), "inbox");
    field(&page["items"], "text")
}

fn thread(client: &mut Client, seq: u64) -> Value {
    client.request(&json!({"type": "messages", "id": 6, "room": 1, "select": {"thread": seq}}), "messages")
}

fn reply(client: &mut Client, parent: u64, text: &str) {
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
