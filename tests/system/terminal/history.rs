//! Tests paging, deleting by number, and conversations that a user has left.

use super::{member, start_chat};
use crate::support::cluster::{Cluster, Options};
use crate::support::terminal::Terminal;

fn single_server() -> Cluster {
    Cluster::start(Options { single_server: true, ..Options::default() })
}

#[test]
fn history_pages_both_ways_and_shows_the_context_of_a_search_hit() {
    let cluster = single_server();
    let mut ann = member(&cluster, "ann", "server1");
    ann.enter("password hunter2");
    // History has only the messages that are stored.
    cluster.syncnet(&["tail", "--after", "0", "--count", "1", "lobby"], "").code(0);
    ann.enter("/history");
    ann.expect_text("ann: password");
    let lines: Vec<String> = (2..=40).map(|n| format!("line {n}.")).collect();
    cluster.syncnet(&["-u", "ci", "send", "lobby"], &lines.join("\n")).code(0);
    ann.enter("/edit see the vault");
    ann.expect_text("see the vault");

    let mut bob = member(&cluster, "bob", "server1");
    bob.enter("/history 25");
    bob.expect_text("/history more shows older messages");
    assert_eq!(["line 15.", "line 16."].map(|text| bob.count(text)), [0, 1], "{bob:?}");
    bob.enter("/history more");
    bob.expect_text("there are no older messages");
    assert!(bob.expect_text("ann: see the vault  [edited]").starts_with("    1  "));
    assert_eq!(["line 15.", "line 16.", "hunter2"].map(|text| bob.count(text)), [1, 1, 0], "{bob:?}");
    bob.enter("/react +1 vault");
    bob.expect_text("bob reacted with +1");
    bob.enter("/search vault");
    bob.expect_text("(message 1)");
    bob.enter("/history #1");
    bob.expect_text("ann: see the vault  [edited, +1 bob]");
    bob.expect_text("/history newer shows newer messages");
    let shown = |bob: &Terminal| Vec::from_iter((2..=40).map(|n| bob.count(&format!("line {n}."))));
    let before = shown(&bob);
    bob.enter("/history newer");
    bob.wait_until("the next page", |bob| bob.count("/history newer shows newer messages") == 2);
    bob.enter("/history newer");
    bob.expect_text("there are no newer messages");
    let added = Vec::from_iter(shown(&bob).iter().zip(before).map(|(now, before)| now - before));
    assert_eq!(added, [vec![0; 10], vec![1; 29]].concat(), "{bob:?}");
}

#[test]
fn an_old_pin_can_be_selected_once_it_is_listed() {
    let cluster = single_server();
    let mut ann = member(&cluster, "ann", "server1");
    ann.enter("the runbook");
    cluster.syncnet(&["tail", "--after", "0", "--count", "1", "lobby"], "").code(0);
    ann.enter("/history");
    ann.expect_text("there are no older messages");
    ann.enter("/pin runbook");
    ann.expect_text("ann pinned");
    cluster.syncnet(&["-u", "ci", "send", "lobby"], &"filler\n".repeat(40)).code(0);
    let mut bob = member(&cluster, "bob", "server1");
    bob.enter("/pins");
    bob.expect_text("ann: the runbook");
    bob.enter("/react +1 runbook");
    ann.expect_text("bob reacted with +1");
}

#[test]
fn a_message_from_another_chat_is_deleted_by_number() {
    let cluster = single_server();
    let (mut ann, bob) = (member(&cluster, "ann", "server1"), member(&cluster, "bob", "server1"));
    ann.enter("/msg bob a secret");
    bob.expect_text("a secret");
    for line in ["/create old", "a secret", "/archive"] {
        ann.enter(line);
    }
    ann.expect_text("archived the room");
    ann.enter_last("/quit");
    assert_eq!(ann.wait_for_exit(), Some(0));
    for switch in ["/join old", "/msg bob"] {
        let mut ann = start_chat(&cluster, "ann", &["lobby"]);
        ann.expect_text("you are in lobby");
        ann.enter(switch);
        for expected in ["to delete this message, repeat", "-- deleted message 1", "message 1 was replaced or deleted"]
        {
            ann.enter("/undo #1");
            ann.expect_text(expected);
        }
        ann.enter_last("/quit");
        assert_eq!(ann.wait_for_exit(), Some(0));
    }
}

#[test]
fn a_message_to_a_user_who_has_left_is_shown_or_reported() {
    let cluster = single_server();
    let (mut ann, mut bob) = (member(&cluster, "ann", "server1"), member(&cluster, "bob", "server1"));
    ann.enter("/msg bob");
    ann.expect_text("you are in ann & bob");
    bob.enter("/msg ann");
    bob.enter("/remove bob");
    bob.expect_text("you no longer have access");
    ann.enter("still there?");
    ann.expect_text("cannot read the room: bob");
    ann.enter("/msg bob come back");
    assert!(bob.expect_text("ann: still there?").starts_with("[ann & bob]"));
    bob.expect_text("come back");
}
