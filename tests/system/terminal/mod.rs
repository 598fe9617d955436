//! Tests the programs on a terminal. Typed input must survive incoming messages and server failures, and other users
//! must not be able to inject escape sequences.

mod alerts;
mod attention;
mod dashboard;
mod editing;
mod feedback;
mod files;
mod history;
mod threads;

use std::process::Command;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::terminal::Terminal;

/// Starts the chat as the given user.
fn start_chat(cluster: &Cluster, name: &str, args: &[&str]) -> Terminal {
    start_chat_with_color(cluster, name, args, true)
}

fn start_chat_with_color(cluster: &Cluster, name: &str, args: &[&str], color: bool) -> Terminal {
    let mut command = as_user(cluster, name, args);
    if !color {
        command.env("NO_COLOR", "1");
    }
    Terminal::start(&command)
}

/// Returns a `syncnet` command with the home directory and the key of `name`.
fn as_user(cluster: &Cluster, name: &str, args: &[&str]) -> Command {
    let mut command = cluster.command("syncnet", args);
    command
        .env("TERM", "xterm")
        .env("SYNCNET_USER", name)
        .env("HOME", cluster.path(name))
        .env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key")));
    command
}

/// Starts a cluster with an empty room `ops`.
fn cluster_with_room() -> Cluster {
    let cluster = Cluster::start(Options::default());
    let mut creator = start_chat(&cluster, "maker", &["ops"]);
    creator.expect_text("room ops does not exist; /create ops creates it");
    creator.enter("/create ops");
    creator.expect_text("you are in ops");
    creator.enter_last("/quit");
    assert_eq!(creator.wait_for_exit(), Some(0), "{creator:?}");
    cluster
}

#[test]
fn partial_input_survives_incoming_messages() {
    let cluster = cluster_with_room();
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    let mut bob = start_chat(&cluster, "bob", &["ops"]);
    bob.expect_text("you are in ops");
    ann.expect_text("bob joined");
    ann.type_text("half a");
    bob.enter("hello from bob");
    ann.expect_text("bob: hello from bob");
    ann.expect_prompt("half a");
    ann.type_text(" line");
    ann.expect_prompt("half a line");
    ann.send_keys("\r");
    bob.expect_text("ann: half a line");
    ann.enter("ann's last");
    bob.expect_text("ann: ann's last");
    bob.enter("bob's last");
    ann.expect_text("bob: bob's last");
    // A user's own line appears once, where it was typed. A duplicate would have arrived before the later messages.
    assert_eq!(ann.count("half a line"), 1, "{ann:?}");
    assert_eq!(ann.count("ann: "), 0, "{ann:?}");
    assert_eq!(bob.count("hello from bob"), 1, "{bob:?}");
    assert_eq!(bob.count("bob: "), 0, "{bob:?}");
    let posted = cluster.messages("server1", "ops").texts("text");
    assert_eq!(posted, ["hello from bob", "half a line", "ann's last", "bob's last"]);
}

/// Creates accounts and logs in each user's key.
fn register(cluster: &Cluster, names: &[&str]) {
    for name in names {
        let mut login = cluster.command("syncnet", &["login", "--new", name]);
        login.env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key"))).env("SYNCNET_PASSWORD", "correct horse");
        crate::support::run::run(login, "").code(0);
    }
}

#[test]
fn messages_update_in_place_and_the_timeline_shows_every_step() {
    let cluster = cluster_with_room();
    register(&cluster, &["bob"]);
    let [mut ann, mut bob] = ["ann", "bob"].map(|name| start_chat(&cluster, name, &["ops"]));
    ann.expect_text("you are in ops");
    bob.expect_text("you are in ops");
    ann.type_text("half a");
    let deploy = |text| cluster.syncnet(&["send", "-u", "ci", "ops", "--replace", "deploy", text], "").code(0);
    deploy("3 of 5 hosts");
    bob.enter("hullo");
    ann.expect_text("bob: hullo");
    cluster.syncnet(&["send", "-u", "ci", "ops", "chatter"], "").code(0);
    bob.expect_text("chatter");
    bob.enter("/ack HOSTS");
    ann.expect_text("ci: 3 of 5 hosts  [taken by bob]");
    bob.expect_text("* bob took on \"3 of 5 hosts\"");
    deploy("5 of 5 hosts");
    bob.enter("/edit hello");
    ann.expect_text("bob: hello  [edited]");
    ann.expect_text("ci: 5 of 5 hosts  [taken by bob]");
    ann.expect_prompt("half a");
    assert_eq!(["hosts", "hullo", "chatter", "you are in"].map(|text| ann.count(text)), [1, 0, 1, 1], "{ann:?}");

    start_chat(&cluster, "cy", &["ops"]).expect_text("ci: 5 of 5 hosts  [taken by bob]");

    let tail = |form| cluster.syncnet(&["tail", "--no-follow", form, "ops"], "").code(0).stdout;
    let timeline = tail("--markdown");
    let steps: Vec<&str> = timeline.lines().filter_map(|line| line.split("** ").nth(1)).collect();
    assert_eq!(
        steps,
        ["ci: 3 of 5 hosts", "bob: hello", "ci: chatter", "bob sees to \"3 of 5 hosts\"", "ci: 5 of 5 hosts"]
    );
    assert!(tail("--events").contains("bob: hullo"), "the event log must keep the original text");

    bob.enter("/undo h");
    bob.expect_text("3 messages match");
    bob.enter("/undo hello");
    ann.expect_text("bob: (deleted)");
}

#[test]
fn a_direct_message_reaches_a_user_who_connects_later() {
    let cluster = cluster_with_room();
    register(&cluster, &["ann", "bob"]);
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    ann.enter("/join missing");
    ann.enter("/msg bob");
    ann.enter("lunch?");
    ann.enter("/private plans");
    ann.enter("/invite bob");
    ann.expect_text("set the role of bob to member");
    let mut bob = start_chat(&cluster, "bob", &["plans"]);
    assert!(bob.expect_text("ann: lunch?").starts_with("[ann & bob]"));
    bob.expect_text("you are in plans");
    ann.enter("/msg bob lunch?");
    bob.wait_until("the second message arrives", |bob| bob.count("lunch?") == 2);
    bob.enter("/reply not for plans");
    bob.expect_text("the last message is in ann & bob");
    bob.enter("/msg ann");
    bob.enter("/reply yes");
    ann.expect_text("bob: (re: \"lunch?\") yes");
    ann.enter("/rename schemes");
    bob.expect_text("renamed the room to schemes");
    ann.enter("/remove bob");
    bob.expect_text("schemes was deleted or you no longer have access");
    assert_eq!(cluster.messages("server1", "ops").stdout, "");
}

#[test]
fn a_reply_or_edit_for_a_private_message_does_not_reach_a_public_room() {
    let cluster = cluster_with_room();
    register(&cluster, &["ann", "bob"]);
    let [mut ann, mut bob] = ["ann", "bob"].map(|name| start_chat(&cluster, name, &["ops"]));
    ann.expect_text("you are in ops");
    bob.expect_text("you are in ops");
    ann.enter("/msg bob pin?");
    bob.expect_text("ann: pin?");
    ann.enter("lunch?");
    bob.expect_text("ann: lunch?");
    bob.enter("/reply secret");
    bob.expect_text("another room has new messages");
    bob.enter("/reply yes");
    ann.expect_text("yes");

    ann.enter("/msg nobody secret");
    ann.expect_text("not sent");
    ann.enter("/history");
    // If the inbox item arrives after later output, the mention also gets a line of its own.
    ann.wait_until("history is shown", |ann| ann.count("(re: \"lunch?\") @ann yes") == 2);
    ann.enter("/edit secret");
    ann.expect_text("your last line was not sent");
    ann.enter("/mgs bob secret");
    ann.enter("/edit secret");
    ann.wait_until("it is rejected again", |ann| ann.count("your last line was not sent") == 2);
    // A direct message must not be sent ahead of room changes that were typed before it.
    ann.send_keys("/join lobby\r/join ops\r/msg bob typo\r");
    bob.expect_text("ann: typo");
    ann.wait_until("she is back", |ann| ann.count("you are in ops") == 2);
    ann.enter("/edit secret");
    ann.wait_until("it is rejected", |ann| ann.count("is in ann & bob") + ann.count("is still pending") == 1);
    ann.enter("/private ops");
    ann.expect_text("already");
    ann.enter("secret");
    ann.expect_text("not in a room");

    for line in ["/private plans", "/invite bob"] {
        ann.enter(line);
    }
    ann.expect_text("set the role of bob to member");
    bob.enter("/join plans");
    bob.enter("/join ops");
    bob.wait_until("he is back", |bob| bob.count("you are in ops") == 2);
    ann.enter("price?");
    bob.expect_text("ann: price?");
    ann.enter("/delete plans");
    bob.expect_text("plans was deleted or you no longer have access");
    bob.enter("/reply secret");
    bob.expect_text("the last message is in another room");
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["lunch?", "@ann yes"]);

    // Quitting waits for a direct message whose conversation is still being looked up.
    bob.send_keys("/msg ann goodbye\r/quit\r");
    ann.expect_text("bob: goodbye");
    assert_eq!(bob.wait_for_exit(), Some(0), "{bob:?}");
}

fn assert_survives_crash_of(server: &str) {
    let mut cluster = cluster_with_room();
    let address = cluster.address(server);
    let mut ann = start_chat(&cluster, "ann", &["-s", &address, "ops"]);
    ann.expect_text("you are in ops");
    ann.enter("/whereami");
    ann.expect_text(&format!("on {server} ({address}) in cluster test"));
    ann.enter("before");
    ann.type_text("while it ");
    cluster.kill(server);
    ann.type_text("dies");
    ann.expect_prompt("while it dies");
    ann.send_keys("\r");
    ann.enter("once more");
    ann.expect_text(&format!("connection to {server} lost"));
    let back = ann.expect_text("reconnected to ");
    assert!(!back.contains(server), "{back}");
    ann.enter("after");
    ann.enter("/ping");
    ann.expect_text("pong from server");
    let at = if server == "server2" { "server1" } else { "server2" };
    crate::support::wait_until("all lines are posted", || cluster.messages(at, "ops").stdout.contains("\"after\""));
    let tail = cluster.messages(at, "ops");
    assert_eq!(tail.texts("text"), ["before", "while it dies", "once more", "after"], "{tail:?}");
    // Every pending line must eventually be reported as sent.
    ann.wait_until("nothing is pending", |ann| {
        let rows = ann.rows();
        let last = |what| rows.iter().rposition(|row| row.contains(what));
        last("… pending").is_none() || last("✓ sent") > last("… pending")
    });
    ann.enter_last("/quit");
    assert_eq!(ann.wait_for_exit(), Some(0), "{ann:?}");
}

#[test]
fn input_during_a_follower_crash_is_posted_once() {
    assert_survives_crash_of("server1");
}

#[test]
fn input_during_a_leader_crash_is_posted_once() {
    assert_survives_crash_of("server3");
}

#[test]
fn a_burst_of_lines_is_sent_in_order() {
    let cluster = cluster_with_room();
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    ann.expect_prompt("");
    ann.send_keys("one\rtwo\rthree\r");
    crate::support::wait_until("the last line is posted", || {
        cluster.messages("server1", "ops").stdout.contains("\"three\"")
    });
    let posted = cluster.messages("server1", "ops").texts("text");
    assert_eq!(posted, ["one", "two", "three"], "{ann:?}");
}

#[test]
fn slash_commands_work() {
    let cluster = cluster_with_room();
    let mut bob = start_chat(&cluster, "bob", &["ops"]);
    bob.expect_text("you are in ops");
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    ann.enter("/join nowhere");
    ann.expect_text("room nowhere does not exist; /create nowhere creates it");
    ann.enter("/create Nowhere");
    ann.expect_text("you are in Nowhere");
    ann.enter("/create nowhere");
    ann.expect_text("exists");
    ann.enter("/join ops");
    ann.wait_until("she is back in ops", |ann| ann.count("you are in ops") == 2);
    ann.enter("/topic the pager is quiet");
    bob.expect_text("ann set the topic: the pager is quiet");
    cluster.await_applied();
    ann.enter("/topic");
    ann.expect_text("topic: the pager is quiet");
    ann.enter("/rooms");
    let ops = ann.expect_text("* ops ");
    assert!(ops.contains("2 online") && ops.ends_with("the pager is quiet"), "{ops}");
    assert!(ann.expect_text("* Nowhere ").contains("1 online"), "{ann:?}");
    ann.enter("/who");
    let who = ann.expect_text("in ops: ");
    assert!(who.contains("ann") && who.contains("bob"), "{who}");
    ann.enter("/whereami");
    let here = ann.expect_text("you are ann in ops, on server");
    assert!(here.ends_with("leader is server3"), "{here}");
    ann.expect_text("your rooms: ");
    ann.enter("/name anna");
    ann.expect_text("you are now anna");
    bob.expect_text("ann is now anna");
    ann.enter("/name bob");
    ann.expect_text("that name is already in use");
    ann.enter("/ping");
    assert!(ann.expect_text("pong from server").ends_with(" ms"), "{ann:?}");
    ann.enter("/status");
    ann.expect_text("leader server3, term");
    ann.enter("/help all");
    ann.expect_text("//TEXT ");
    ann.expect_text("/whereami   ");
    ann.expect_text("Alerts (example: /take disk)");
    ann.enter("/jion ops");
    ann.expect_text("unknown command /jion; did you mean /join?");
    ann.enter("/archive Nowhere");
    ann.expect_text("nothing was done: /archive takes no arguments");
    ann.enter("//etc is full");
    bob.expect_text("anna: /etc is full");
    ann.enter("/leave nowhere");
    ann.expect_text("you have left Nowhere");
    ann.enter_last("/quit");
    assert_eq!(ann.wait_for_exit(), Some(0), "{ann:?}");
    bob.expect_text("anna left");
    // None of the commands was posted as a message.
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["/etc is full"]);
    bob.expect_prompt("");
    bob.send_keys("\x04");
    assert_eq!(bob.wait_for_exit(), Some(0), "Ctrl-D: {bob:?}");
}

/// Starts a chat with no reachable server, on the given terminal type.
fn offline_chat(terminal: &str) -> Terminal {
    let mut command = isolated(env!("CARGO_BIN_EXE_syncnet"));
    command.args(["-s", "127.0.0.1:1", "-u", "ann"]).env("TERM", terminal);
    Terminal::start(&command)
}

#[test]
fn the_chat_can_be_recorded_with_tee() {
    let cluster = cluster_with_room();
    let chat = r#""$0" ops | tee chat.log"#;
    let mut command = cluster.command("/bin/sh", &["-c", chat, env!("CARGO_BIN_EXE_syncnet")]);
    command.env("TERM", "xterm").env("SYNCNET_USER", "ann").env("SYNCNET_KEY_FILE", cluster.path("ann.key"));
    let mut ann = Terminal::start(&command);
    ann.expect_text("you are in ops");
    let mut bob = start_chat(&cluster, "bob", &["ops"]);
    bob.enter("hello");
    ann.expect_text("bob: hello");
    ann.send_keys("hello bob\r");
    ann.expect_text("ann: hello bob");
    ann.send_keys("\x04");
    assert_eq!(ann.wait_for_exit(), Some(0), "{ann:?}");
    let record = std::fs::read_to_string(cluster.path("chat.log")).expect("the file written by tee");
    assert!(record.contains("bob: hello\n") && record.contains("ann: hello bob\n"), "{record}");
}

/// Parses a line's leading timestamp as seconds since midnight.
fn second_of_day(line: &str) -> u64 {
    let time = line.split(' ').next().unwrap_or_default();
    time.split(':')
        .fold(0, |sum, part| sum * 60 + part.parse::<u64>().unwrap_or_else(|error| panic!("{error}: {line}")))
}

#[test]
fn times_are_local_on_a_terminal_and_utc_in_a_pipe() {
    let cluster = cluster_with_room();
    cluster.syncnet(&["send", "ops", "hello"], "").code(0);
    let args = ["tail", "--no-follow", "ops"];
    let mut tail = cluster.command("syncnet", &args);
    // UTC+05:30.
    tail.env("TERM", "xterm").env("TZ", "IST-5:30");
    let shown = second_of_day(&Terminal::start(&tail).expect_text(": hello"));
    tail.env("TZ", "UTC0");
    let in_utc = second_of_day(&Terminal::start(&tail).expect_text(": hello"));
    assert_eq!(shown, (in_utc + 19_800) % 86_400);
    let mut piped = cluster.command("syncnet", &args);
    piped.env("TZ", "IST-5:30");
    assert_eq!(second_of_day(&crate::support::run::run(piped, "").code(0).stdout), in_utc);
}

#[test]
fn suspending_and_resuming_preserves_the_prompt() {
    let mut command = isolated("sh");
    command.arg("-i").env("TERM", "xterm").env("PS1", "$ ").env("CHAT", env!("CARGO_BIN_EXE_syncnet"));
    let mut shell = Terminal::start(&command);
    shell.expect_text("$");
    shell.send_keys("\"$CHAT\" -s 127.0.0.1:1 -u ann\r");
    for stops in 1..=5 {
        shell.expect_prompt(if stops == 1 { "" } else { "half a line" });
        if stops == 1 {
            shell.type_text("half a line");
        }
        shell.send_keys("\x1a");
        shell.wait_until("the shell is back", |shell| shell.count("Stopped") == stops);
        // The shell reads whole lines, so it only receives this input if the chat has restored the terminal mode.
        shell.send_keys("fg\r");
    }
    shell.expect_prompt("half a line");
    shell.send_keys("\x15");
    shell.enter_last("/quit");
    shell.wait_until("the shell is back", |shell| shell.rows().last().is_some_and(|row| row == "$"));
    shell.send_keys("exit\r");
    shell.wait_for_exit();
}

#[test]
fn a_dumb_terminal_gets_a_helpful_error() {
    let mut chat = offline_chat("dumb");
    chat.expect_text("cannot show a prompt on this terminal");
    assert_eq!(chat.wait_for_exit(), Some(1), "{chat:?}");
}

#[test]
fn invalid_utf_8_does_not_end_the_chat() {
    let mut chat = offline_chat("xterm");
    chat.expect_prompt("");
    chat.send_keys(b"gr\xfce");
    chat.expect_text("input discarded: not valid UTF-8");
    chat.expect_prompt("");
    chat.send_keys("an alle\r");
    chat.expect_text("not sent: part of the line was lost");
    chat.expect_prompt("an alle");
    assert_eq!(chat.count("pending"), 0, "{chat:?}");
    chat.send_keys("\x15");
    chat.enter_last("/quit");
    assert_eq!(chat.wait_for_exit(), Some(0), "{chat:?}");
}

#[test]
fn pasted_color_codes_are_removed() {
    let mut chat = offline_chat("xterm");
    chat.expect_prompt("");
    let colors = ["0m", "m", "01;34m", "1;31m", "38;5;196m", "0;1;38;2;1;2;3m", "91m", "K"];
    for (n, color) in colors.into_iter().enumerate() {
        // Not every terminal brackets a paste.
        let (start, end) = if n % 2 == 0 { ("\x1b[200~", "\x1b[201~") } else { ("", "") };
        chat.send_keys(format!("{start}\x1b[31mFAILED \x1b[{color}{n}m db1{end}\r"));
        chat.expect_text(&format!("pending ({})", n + 1));
        assert_eq!(chat.count(&format!("> FAILED {n}m db1")), 1, "{chat:?}");
    }
    chat.send_keys("\x1b[200~cut off\x1b[31\x1b[201~");
    chat.expect_prompt("cut off");
    chat.send_keys("\x15\x1b[200~one\x1b(B\x1b]8;;http://x/\x07 É\r\ntwo\x1b[0m\x1b[201~");
    chat.expect_text("> one É");
    chat.wait_until("the second line is in the editor", |chat| chat.rows().iter().any(|row| row.trim() == "two"));
    assert_eq!(chat.count("pending (9)"), 0, "{chat:?}");
}

#[test]
fn escape_holds_back_no_message_and_a_pasted_tab_is_posted() {
    let cluster = cluster_with_room();
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    ann.expect_prompt("");
    ann.send_keys("\x1b");
    std::thread::sleep(std::time::Duration::from_millis(200));
    cluster.syncnet(&["send", "-u", "bob", "ops", "still there?"], "").code(0);
    ann.expect_text("bob: still there?");
    ann.send_keys("bo\t97%\r");
    let last = || cluster.messages("server3", "ops").texts("text").pop().unwrap();
    ann.wait_until("the line is posted", |_| last() != "still there?");
    assert_eq!(last(), "bo\t97%");
}

#[test]
fn the_second_ctrl_c_ends_the_chat() {
    let cluster = cluster_with_room();
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    ann.type_text("never mind");
    ann.send_keys("\x03");
    ann.expect_text("press Ctrl-C again, Ctrl-D or type /quit to exit");
    ann.expect_prompt("");
    ann.send_keys("\x03");
    assert_eq!(ann.wait_for_exit(), Some(0), "{ann:?}");
    let tail = cluster.messages("server1", "ops");
    assert_eq!(tail.stdout, "", "discarded input was posted: {tail:?}");
}

#[test]
fn messages_cannot_inject_escape_sequences() {
    let cluster = cluster_with_room();
    let ann = start_chat(&cluster, "ann", &["ops"]);
    ann.expect_text("you are in ops");
    let malicious = "a\x1b[7mb\x1b]0;title\x07c\rd\u{9b}7me\u{202e}f";
    let mut mallory = cluster.command("syncnet", &["send", "ops", malicious]);
    mallory.env("SYNCNET_USER", "mallory");
    crate::support::run::run(mallory, "").code(0);
    let mut end = cluster.command("syncnet", &["send", "ops", "the end"]);
    end.env("SYNCNET_USER", "mallory");
    crate::support::run::run(end, "").code(0);
    ann.expect_text("mallory: the end");
    assert_eq!(["mallory: abc", "| de\u{FFFD}f"].map(|text| ann.count(text)), [1, 1], "{ann:?}");
    let raw = ann.raw();
    for sequence in ["\x1b[7m", "\x1b]", "\x07", "c\rd", "\u{9b}", "\u{202e}"] {
        assert!(!raw.contains(sequence), "{sequence:?} arrived: {raw:?}");
    }
}

/// Checks whether the output contains a color (SGR) sequence.
fn has_color(raw: &str) -> bool {
    raw.split("\x1b[").skip(1).any(|rest| {
        let end = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';');
        end.starts_with('m')
    })
}

#[test]
fn no_color_disables_colors() {
    let cluster = cluster_with_room();
    let ann = start_chat_with_color(&cluster, "ann", &["ops"], false);
    ann.expect_text("you are in ops");
    let mut bob = start_chat_with_color(&cluster, "bob", &["ops"], true);
    bob.expect_text("you are in ops");
    bob.enter("hello");
    ann.expect_text("bob: hello");
    ann.expect_text("* bob joined");
    assert!(!has_color(&ann.raw()), "{:?}", ann.raw());
    // As a sanity check, `has_color` must find colors when they are enabled.
    assert!(has_color(&bob.raw()), "{:?}", bob.raw());
}

/// Registers an account and starts its chat on the given server.
fn member(cluster: &Cluster, name: &str, server: &str) -> Terminal {
    let mut login = cluster.command("syncnet", &["login", "--new", name]);
    login.env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key"))).env("SYNCNET_PASSWORD", "correct horse");
    crate::support::run::run(login, "").code(0);
    let chat = start_chat(cluster, name, &["-s", &cluster.address(server), "lobby"]);
    chat.expect_text("you are in lobby");
    chat
}

#[test]
fn users_on_different_servers_share_a_private_room() {
    let cluster = Cluster::start(Options::default());
    let mut ann = member(&cluster, "ann", "server1");
    let mut bob = member(&cluster, "bob", "server2");
    let mut cy = member(&cluster, "cy", "server3");
    ann.enter("/private plans");
    ann.expect_text("you are in plans");
    ann.enter("/invite bob");
    ann.expect_text("ann set the role of bob to member");
    bob.expect_text("you were invited to plans");
    bob.enter("/join plans");
    bob.expect_text("you are in plans");
    ann.enter("the disk of db1 is fullish");
    bob.expect_text("ann: the disk of db1 is fullish");
    bob.enter("/take");
    ann.expect_text("bob took on \"the disk of db1 is fullish\"");
    ann.enter("/edit the disk of db1 is full");
    bob.expect_text("changed \"the disk of db1 is fullish\" to: the disk of db1 is full");
    bob.enter("/react +1");
    ann.expect_text("bob reacted with +1 to \"the disk of db1");
    // A non-member can neither join nor see the room.
    cy.enter("/join plans");
    cy.expect_text("room plans does not exist");
    cy.enter("/rooms");
    cy.expect_text("lobby");
    assert_eq!(cy.count("plans  "), 0, "{cy:?}");
    ann.enter("/msg cy,bob are you there?");
    cy.expect_text("[ann & bob & cy] ");
    cy.expect_text("ann: are you there?");
    bob.expect_text("ann: are you there?");
    let key = |name: &str| cluster.path(&format!("{name}.key"));
    let read = |name: &str, args: &[&str]| {
        let mut command = cluster.command("syncnet", args);
        command.env("SYNCNET_KEY_FILE", key(name));
        crate::support::run::run(command, "")
    };
    let tail = ["tail", "--no-follow", "--json", "--after", "0", "plans"];
    assert_eq!(read("bob", &tail).code(0).texts("text"), ["the disk of db1 is full"]);
    assert!(read("cy", &tail).code(1).stderr.contains("room plans does not exist"));
    read("ann", &["send", "--to", "bob", "the", "backup", "is", "done"]).code(0);
    bob.expect_text("[ann & bob] ");
    bob.expect_text("ann: the backup is done");
    for selection in [["--after", "0", "--no-follow"].as_slice(), &["--thread", "1"]] {
        let direct = |name, room| read(name, &[&["tail", "--json", room], selection].concat());
        assert_eq!(direct("ann", "ann & bob").code(0).texts("text"), ["the backup is done"]);
        assert_eq!(direct("cy", "Cy & ann & bob").code(0).texts("text"), ["are you there?"]);
        assert!(direct("cy", "ann & bob").code(1).stderr.contains("room ann & bob does not exist"));
    }
    // A user who reconnects through another server still sees which messages are unread.
    bob.enter_last("/quit");
    assert_eq!(bob.wait_for_exit(), Some(0));
    ann.enter("/who");
    ann.expect_text("in plans: ann; away: bob");
    ann.enter("@bob the disk is empty again");
    let posted = ["tail", "--json", "--after", "1", "--count", "1", "plans"];
    assert_eq!(read("ann", &posted).code(0).texts("text"), ["@bob the disk is empty again"]);
    // A server collects read markers for a moment before it stores them.
    crate::support::wait_until("the first message counts as read", || {
        let rooms = read("bob", &["-s", &cluster.address("server3"), "--rooms", "--json"]).code(0).json();
        rooms.iter().any(|room| room["room"] == "plans" && room["unread"] == 1)
    });
    let mut bob = start_chat(&cluster, "bob", &["-s", &cluster.address("server3"), "lobby"]);
    // The direct messages were displayed, but not in the current room.
    bob.expect_text("unread: plans 1, 1 mentioning you; ann & bob 1; ann & bob & cy 1; use /since in a room to read");
    bob.enter("/join plans");
    bob.expect_text("ann: @bob the disk is empty again");
    bob.type_text("/sear");
    bob.send_keys("\t");
    bob.expect_prompt("/search");
    bob.send_keys("disk db1 from:an\t");
    bob.expect_prompt("/search disk db1 from:ann");
    bob.send_keys("\r");
    bob.expect_text("[plans] ");
    cy.enter("/search disk");
    cy.expect_text("no messages found");
    let search = |name| {
        cluster.await_applied();
        read(name, &["search", "--json", "disk", "in:plans"])
    };
    assert_eq!(search("bob").code(0).texts("text").len(), 2, "an edited message is found once");
    assert!(search("cy").code(1).stderr.contains("no such room"));
    ann.enter("/undo");
    ann.expect_text("ann deleted a message of ann");
    assert_eq!(read("bob", &tail).code(0).texts("text"), ["the disk of db1 is full"]);
    assert_eq!(search("bob").code(0).texts("text").len(), 1, "a deleted message isn't found");
    ann.enter("/remove bob");
    ann.expect_text("ann removed bob from the room");
    assert!(read("bob", &tail).code(1).stderr.contains("room plans does not exist"));
}
