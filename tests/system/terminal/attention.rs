//! Tests what the chat calls attention to, and what it remembers, on small screens and through failures.

use super::{as_user, register};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::terminal::{SMALL, STANDARD, Size, Terminal};

fn open(cluster: &Cluster, name: &str, args: &[&str], size: Size) -> Terminal {
    let chat = Terminal::with_size(as_user(cluster, name, args).env("NO_COLOR", "1"), size);
    chat.expect_text("you are in ");
    chat
}

fn send(cluster: &Cluster, name: &str, args: &[&str]) {
    run(as_user(cluster, name, &[&["send"], args].concat()), "").code(0);
}

#[track_caller]
fn expect_prompt(chat: &Terminal, prompt: &str) {
    chat.wait_until(&format!("the prompt is {prompt:?}"), |chat| chat.cursor_row() == prompt);
}

/// Waits until the screen has this text, however it is wrapped.
#[track_caller]
fn expect_on_screen(chat: &Terminal, text: &str) {
    chat.wait_until(&format!("{text:?} is on the screen"), |chat| {
        Vec::from_iter(chat.screen().join(" ").split_whitespace()).join(" ").contains(text)
    });
}

fn marked(chat: &Terminal) -> usize {
    chat.rows().iter().filter(|row| row.starts_with("» ")).count()
}

/// Waits until the chat follows the inbox and the alerts. It has asked for those before the user's own query.
fn settle(chat: &mut Terminal) {
    chat.enter("/alerts");
    chat.expect_text("no open alerts");
}

fn an_incident_with_a_failover_and_a_lost_quorum(size: Size) {
    let mut cluster = Cluster::start(Options::default());
    register(&cluster, &["dora", "bob"]);
    send(&cluster, "bob", &["lobby", "@dora this is history"]);
    let mut dora = open(&cluster, "dora", &["-s", &cluster.address("server3")], size);
    settle(&mut dora);
    send(&cluster, "bob", &["lobby", "morning"]);
    dora.expect_text("bob: morning");
    expect_prompt(&dora, "lobby>");
    assert_eq!((marked(&dora), dora.bells()), (0, 0), "{dora:?}");

    dora.type_text("half a");
    send(&cluster, "bob", &["lobby", "@dora the roof"]);
    dora.wait_until("the mention is marked", |dora| marked(dora) == 1 && dora.bells() == 1);
    assert!(dora.expect_text("@dora the roof").starts_with("» ") && dora.count("the roof") == 1, "{dora:?}");
    send(&cluster, "bob", &["--to", "dora", "which password?"]);
    expect_on_screen(&dora, "which password? -- answer with /msg bob TEXT");
    expect_prompt(&dora, "lobby (1 mention)> half a");
    dora.send_keys("\x15");
    dora.enter("/msg bob hunter2");
    expect_prompt(&dora, "lobby>");

    cluster.kill("server3");
    dora.expect_text("reconnected to");
    send(&cluster, "dora", &["--replace", "disk", "-p", "5", "-t", "db1", "ops", "the disk is full"]);
    expect_on_screen(&dora, "[ops] alert from dora: !! db1: the disk is full (/take db1)");
    expect_prompt(&dora, "lobby (1 alert)>");
    dora.enter("/take db1");
    expect_on_screen(&dora, "you took \"db1\" in ops");
    expect_prompt(&dora, "lobby>");
    send(&cluster, "dora", &["--replace", "disk", "--tag", "resolved", "ops", "fine"]);
    expect_on_screen(&dora, "[ops] alert closed: \"db1\"");
    assert_eq!(marked(&dora), 3, "{dora:?}");

    dora.enter("/j ops");
    dora.expect_text("you are in ops");
    cluster.kill("server2");
    dora.expect_text("has a quorum");
    expect_prompt(&dora, "ops (offline)>");
    dora.enter("rotating logs");
    dora.enter("/quit");
    expect_on_screen(&dora, "not sent yet: \"rotating logs\"; /quit again discards it");
    cluster.launch("server2");
    dora.expect_text("✓ sent: rotating logs");
    expect_prompt(&dora, "ops>");
    dora.enter_last("/quit");
    assert_eq!(dora.wait_for_exit(), Some(0), "{dora:?}");
    assert_eq!(cluster.messages("server1", "lobby").texts("text").len(), 3, "the answer was private");
}

#[test]
fn an_incident_at_80_columns() {
    an_incident_with_a_failover_and_a_lost_quorum(STANDARD);
}

#[test]
fn an_incident_in_a_small_window() {
    an_incident_with_a_failover_and_a_lost_quorum(SMALL);
}

fn rooms_are_remembered_and_muted(is_guest: bool) {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    register(&cluster, if is_guest { &["bob"] } else { &["bob", "dora"] });
    ["ops", "dev", "old"].into_iter().for_each(|room| send(&cluster, "bob", &[room, "an early line"]));
    let mut dora = open(&cluster, "dora", &[], STANDARD);
    for line in ["/join ops", "/join old", "/part", "/join dev", "/mute"] {
        dora.enter(line);
    }
    dora.expect_text("muted");
    dora.enter_last("/quit");
    assert_eq!(dora.wait_for_exit(), Some(0), "{dora:?}");

    let mut dora = open(&cluster, "dora", &["--no-bell"], STANDARD);
    dora.expect_text("rejoined ops, dev (muted)");
    settle(&mut dora);
    send(&cluster, "bob", &["dev", "@dora muted chatter"]);
    send(&cluster, "bob", &["-p", "5", "dev", "a muted alert"]);
    send(&cluster, "bob", &["old", "in a room that she has left"]);
    send(&cluster, "bob", &["-p", "4", "-t", "db2", "other", "slow"]);
    send(&cluster, "bob", &["ops", "@Dora look"]);
    expect_on_screen(&dora, "@Dora look (/join ops)");
    expect_prompt(&dora, "lobby (1 mention, 1 alert)>");
    assert_eq!(["early", "muted ", "has left"].map(|text| dora.count(text)), [0; 3], "{dora:?}");
    assert_eq!((marked(&dora), dora.bells()), (2, 0), "{dora:?}");
    dora.enter("/join dev");
    dora.expect_text("bob: @dora muted chatter");
    dora.enter("/join ops");
    expect_prompt(&dora, "ops (1 alert)>");
}

#[test]
fn an_account_finds_its_rooms_again_and_hears_nothing_of_a_muted_one() {
    rooms_are_remembered_and_muted(false);
}

#[test]
fn a_guest_finds_its_rooms_again_and_hears_nothing_of_a_muted_one() {
    rooms_are_remembered_and_muted(true);
}

#[test]
fn a_new_chat_shows_what_is_waiting_without_ringing() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    register(&cluster, &["dora", "bob"]);
    send(&cluster, "bob", &["dev", "@dora please review"]);
    send(&cluster, "bob", &["-p", "5", "-t", "db1", "ops", "the disk is full"]);
    let mut dora = open(&cluster, "dora", &[], STANDARD);
    assert_eq!(dora.expect_text("open alert"), "» [ops] open alert: db1 (/take db1)");
    expect_prompt(&dora, "lobby (1 mention, 1 alert)>");
    dora.send_keys("/join de\t");
    dora.expect_prompt("/join dev");
    dora.send_keys("\r");
    dora.expect_text("please review");
    dora.send_keys("bo\t");
    expect_prompt(&dora, "dev (1 alert)> @bob");
    assert_eq!(dora.bells(), 0, "{dora:?}");
}

#[test]
fn a_transcript_has_no_marks_and_no_announcements() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let mut command = cluster.command("/bin/sh", &["-c", r#""$0" -u dora | cat"#, env!("CARGO_BIN_EXE_syncnet")]);
    let chat = Terminal::start(command.env("SYNCNET_KEY_FILE", cluster.path("dora.key")));
    chat.expect_text("you are in lobby");
    send(&cluster, "bob", &["-p", "5", "ops", "the disk is full"]);
    send(&cluster, "bob", &["lobby", "@dora look"]);
    chat.expect_text("bob: @dora look");
    assert_eq!((marked(&chat), chat.bells(), chat.count("disk")), (0, 0, 0), "{chat:?}");
}

#[test]
fn a_command_without_an_argument_selects_the_waiting_alert_or_asks() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    send(&cluster, "bob", &["lobby", "morning"]);
    send(&cluster, "bob", &["-p", "5", "-t", "db1", "ops", "the disk is full"]);
    let mut dora = open(&cluster, "dora", &[], STANDARD);
    expect_prompt(&dora, "lobby (1 alert)>");
    dora.enter("/done");
    dora.expect_text("nothing was done");
    dora.enter("/take");
    dora.expect_text("you took \"db1\" in ops");
    send(&cluster, "bob", &["lobby", "who orders lunch?"]);
    dora.expect_text("lunch");
    dora.enter("/done");
    dora.wait_until("it asks again", |dora| dora.count("nothing was done; add the number") == 2);
    dora.enter("/done 1");
    dora.expect_text("you marked \"db1\" in ops as done");
    dora.enter("/take");
    dora.expect_text("dora took on \"who orders lunch?\"");
}

#[test]
fn a_guest_is_told_what_needs_an_account() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    register(&cluster, &["bob"]);
    let [mut dora, mut bob] = ["dora", "bob"].map(|name| open(&cluster, name, &[], STANDARD));
    dora.enter("/msg bob psst");
    expect_on_screen(&dora, "need an account; run `syncnet login NAME` in another terminal, or add --new");
    dora.enter("/private plans");
    expect_on_screen(&dora, "this needs an account; run `syncnet login NAME`");
    bob.enter("/join alerts");
    expect_on_screen(&bob, "did you mean /alerts, or in a shell `syncnetctl alert list`?");
    bob.enter("/msg dora psst");
    expect_on_screen(&bob, "a guest must first run `syncnet login --new NAME`");
}
