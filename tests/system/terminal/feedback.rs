//! Tests that the chat says what became of a line, and wraps what it prints.

use syncnet::limits;

use super::member;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::terminal::WIDE;

/// No page of the room list is longer.
const PAGE_ROOMS_MAX: usize =
    limits::CLIENT_FRAME_BYTES_MAX / 2 / (limits::TOPIC_BYTES_MAX + limits::DIRECT_NAME_BYTES_MAX);

#[test]
fn each_result_names_its_text_user_or_room() {
    let mut cluster = Cluster::start(Options::default());
    let [mut ann, mut bob] = ["ann", "bob"].map(|name| member(&cluster, name, "server1"));
    for line in ["\\msg bob secret", " .MSG bob secret", "\\quit", "\\quit", "\\o/"] {
        ann.enter(line);
    }
    bob.expect_text("ann: \\o/");
    assert_eq!(ann.count("did you mean /msg?"), 2, "{ann:?}");
    assert_eq!(cluster.messages("server1", "lobby").texts("text"), ["\\quit", "\\o/"]);

    ann.enter("/msg bbo hello");
    ann.expect_text("hello: bbo: no such account");
    ann.enter("/private plans");
    ann.enter("/invite obb");
    ann.expect_text("obb: no such account");
    bob.enter("/who plans");
    bob.expect_text("room plans does not exist");
    ann.enter("/invite bob");
    bob.expect_text("you were invited to plans");
    bob.enter("/who #plans");
    bob.expect_text("in plans: ann");
    ann.enter("/delete plans");
    ann.expect_text("✓ deleted plans");
    ann.enter("/join lobby");
    ann.wait_until("she is back", |ann| ann.count("you are in lobby") == 2);
    assert_eq!(ann.count("no longer have access") + ann.count("lost"), 0, "{ann:?}");

    ["server2", "server3"].into_iter().for_each(|id| cluster.kill(id));
    ann.enter("/msg bob");
    ann.expect_text("opening the conversation with bob; your next lines are queued for it");
    ann.enter("only for you");
    cluster.launch("server2");
    ann.expect_text("✓ sent: only for you");
    assert!(bob.expect_text("only for you").contains("[ann & bob]"));
}

#[test]
fn tail_finds_a_conversation_beyond_the_first_page_of_rooms() {
    let cluster = Cluster::start(Options::default());
    let [mut ann, _bob, _eve] = ["ann", "bob", "eve"].map(|name| member(&cluster, name, "server3"));
    ann.enter("/msg bob hello");
    ann.expect_text("✓ sent to bob: hello");
    for n in 0..PAGE_ROOMS_MAX {
        ann.enter(&format!("/private room{n}"));
        ann.enter("/leave");
        ann.expect_text(&format!("you have left room{n}"));
    }
    let tail = |user: &str| {
        let mut command = cluster.command("syncnet", &["tail", "--json", "--no-follow", "Bob & ann"]);
        command.env("SYNCNET_KEY_FILE", cluster.path(&format!("{user}.key")));
        run(command, "")
    };
    assert_eq!(tail("ann").code(0).texts("text"), ["hello"]);
    assert!(tail("eve").code(1).stderr.contains("does not exist"));
}

#[test]
fn a_wrapped_message_keeps_its_words_and_is_updated_in_place() {
    let cluster = Cluster::start(Options::default());
    let ann = member(&cluster, "ann", "server1");
    let words = usize::from(WIDE.columns) / 4;
    for (word, end) in [("deploying ", "started"), ("deployed ", "finished")] {
        cluster.syncnet(&["send", "-u", "ci", "--replace", "k", "lobby", &(word.repeat(words) + end)], "").code(0);
        assert!(ann.expect_text(end).starts_with(&format!("         {word}")), "{ann:?}");
        assert_eq!(ann.rows().join(" ").matches(word).count(), words, "{ann:?}");
    }
    assert_eq!((ann.count("deploying"), ann.count("you are in lobby")), (0, 1), "{ann:?}");
}
