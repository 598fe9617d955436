//! Tests replies, threads, pins and names with a sign in the chat.

use super::member;
use crate::support::cluster::{Cluster, Options};

#[test]
fn replies_form_a_thread_and_pins_are_listed() {
    let cluster = Cluster::start(Options::default());
    let mut ann = member(&cluster, "ann", "server1");
    let mut bob = member(&cluster, "bob", "server2");
    ann.enter("/create #ops");
    ann.expect_text("you are in ops");
    bob.enter("/join #ops");
    bob.expect_text("you are in ops");
    ann.enter("disk full on db1");
    ann.enter("/me gets coffee");
    bob.expect_text("ann: * ann gets coffee");
    bob.enter("/reply-to \"disk full\" on it");
    ann.expect_text("bob: (re: \"disk full on db1\") @ann on it");
    ann.enter("/reply thanks");
    bob.expect_text("ann: (re: \"@ann on it\") @bob thanks");
    bob.enter("/thread");
    assert!(bob.expect_text("ann: (re: message 3) @bob thanks").starts_with("    4  "));
    assert_eq!(bob.count("bob: (re: message 1) @ann on it"), 1, "{bob:?}");
    assert_eq!(bob.count("gets coffee"), 1, "{bob:?}");

    bob.enter("/pin db1");
    bob.expect_text("bob pinned \"disk full on db1\"");
    ann.enter("/pins");
    ann.wait_until("the pin is listed", |ann| ann.rows().iter().any(|row| row.starts_with("    1  ")));
    ann.enter("/unpin");
    bob.wait_until("the pin is removed", |bob| bob.count("ann unpinned") == 1);
    ann.enter("/pins");
    ann.expect_text("no messages are pinned");
    ann.enter("/users");
    ann.expect_text("  ann (online)");
    ann.enter("/help pin");
    ann.expect_text("Pin the last message");
}
