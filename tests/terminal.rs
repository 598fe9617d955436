//! Tests the programs on a terminal. Typed input must survive incoming messages and server failures, and other users
//! must not be able to inject escape sequences.

mod support;

use support::cluster::{Cluster, Options};
use support::terminal::Terminal;

/// Starts the chat as the given user.
fn person(cluster: &Cluster, name: &str, args: &[&str]) -> Terminal {
    coloured(cluster, name, args, true)
}

fn coloured(cluster: &Cluster, name: &str, args: &[&str], colour: bool) -> Terminal {
    let mut command = cluster.command("syncnet", args);
    command
        .env("TERM", "xterm")
        .env("SYNCNET_USER", name)
        .env("HOME", cluster.path(name))
        .env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key")));
    if !colour {
        command.env("NO_COLOR", "1");
    }
    Terminal::start(&command)
}

/// Starts a cluster with an empty room `ops`.
fn with_room() -> Cluster {
    let cluster = Cluster::start(Options::default());
    let mut maker = person(&cluster, "maker", &["ops"]);
    maker.sees("there is no room ops; /create ops makes it");
    maker.enters("/create ops");
    maker.sees("you are in ops");
    maker.enters_last("/quit");
    assert_eq!(maker.ends(), Some(0), "{maker:?}");
    cluster
}

#[test]
fn partial_input_survives_incoming_messages() {
    let cluster = with_room();
    let mut ann = person(&cluster, "ann", &["ops"]);
    ann.sees("you are in ops");
    let mut bob = person(&cluster, "bob", &["ops"]);
    bob.sees("you are in ops");
    ann.sees("bob joined");
    ann.types("half a");
    bob.enters("hello from bob");
    ann.sees("bob: hello from bob");
    ann.prompts("half a");
    ann.types(" line");
    ann.prompts("half a line");
    ann.keys("\r");
    bob.sees("ann: half a line");
    ann.enters("ann's last");
    bob.sees("ann: ann's last");
    bob.enters("bob's last");
    ann.sees("bob: bob's last");
    // A user's own line appears once, where it was typed. A duplicate would have arrived before the later messages.
    assert_eq!(ann.count("half a line"), 1, "{ann:?}");
    assert_eq!(ann.count("ann: "), 0, "{ann:?}");
    assert_eq!(bob.count("hello from bob"), 1, "{bob:?}");
    assert_eq!(bob.count("bob: "), 0, "{bob:?}");
    let said = cluster.messages("server1", "ops").texts("text");
    assert_eq!(said, ["hello from bob", "half a line", "ann's last", "bob's last"]);
}

/// Creates accounts and logs in each user's key.
fn register(cluster: &Cluster, names: &[&str]) {
    for name in names {
        let mut login = cluster.command("syncnet", &["login", "--new", name]);
        login.env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key"))).env("SYNCNET_PASSWORD", "correct horse");
        support::run::run(login, "").code(0);
    }
}

#[test]
fn messages_update_in_place_and_the_timeline_shows_every_step() {
    let cluster = with_room();
    register(&cluster, &["bob"]);
    let [mut ann, mut bob] = ["ann", "bob"].map(|name| person(&cluster, name, &["ops"]));
    ann.sees("you are in ops");
    bob.sees("you are in ops");
    ann.types("half a");
    let deploy = |text| cluster.syncnet(&["send", "-u", "ci", "ops", "--replace", "deploy", text], "").code(0);
    deploy("3 of 5 hosts");
    bob.enters("hullo");
    ann.sees("bob: hullo");
    cluster.syncnet(&["send", "-u", "ci", "ops", "chatter"], "").code(0);
    bob.sees("chatter");
    bob.enters("/ack HOSTS");
    ann.sees("ci: 3 of 5 hosts  [bob sees to it]");
    bob.sees("* bob sees to \"3 of 5 hosts\"");
    deploy("5 of 5 hosts");
    bob.enters("/edit hello");
    ann.sees("bob: hello  [edited]");
    ann.sees("ci: 5 of 5 hosts  [bob sees to it]");
    ann.prompts("half a");
    assert_eq!(["hosts", "hullo", "chatter", "you are in"].map(|text| ann.count(text)), [1, 0, 1, 1], "{ann:?}");

    person(&cluster, "cy", &["ops"]).sees("ci: 5 of 5 hosts  [bob sees to it]");

    let tail = |form| cluster.syncnet(&["tail", "--no-follow", form, "ops"], "").code(0).stdout;
    let timeline = tail("--markdown");
    let steps: Vec<&str> = timeline.lines().filter_map(|line| line.split("** ").nth(1)).collect();
    assert_eq!(
        steps,
        ["ci: 3 of 5 hosts", "bob: hello", "ci: chatter", "bob sees to \"3 of 5 hosts\"", "ci: 5 of 5 hosts"]
    );
    assert!(tail("--events").contains("bob: hullo"), "the event log must keep the original text");

    bob.enters("/undo h");
    bob.sees("3 messages have these words");
    bob.enters("/undo hello");
    ann.sees("bob: (deleted)");
}

#[test]
fn a_direct_message_reaches_a_user_who_connects_later() {
    let cluster = with_room();
    register(&cluster, &["ann", "bob"]);
    let mut ann = person(&cluster, "ann", &["ops"]);
    ann.sees("you are in ops");
    ann.enters("/join missing");
    ann.enters("/msg bob");
    ann.enters("lunch?");
    ann.enters("/private plans");
    ann.enters("/invite bob");
    ann.sees("made bob member");
    let mut bob = person(&cluster, "bob", &["plans"]);
    assert!(bob.sees("ann: lunch?").starts_with("[ann & bob]"));
    bob.sees("you are in plans");
    ann.enters("/msg bob lunch?");
    bob.until("the second message arrives", |bob| bob.count("lunch?") == 2);
    bob.enters("/reply not for plans");
    bob.sees("the last message is in ann & bob");
    bob.enters("/msg ann");
    bob.enters("/reply yes");
    ann.sees("bob: @ann \"lunch?\": yes");
    ann.enters("/rename schemes");
    bob.sees("named the room schemes");
    ann.enters("/remove bob");
    bob.sees("schemes is gone");
    assert_eq!(cluster.messages("server1", "ops").stdout, "");
}

#[test]
fn a_reply_or_edit_for_a_private_message_does_not_reach_a_public_room() {
    let cluster = with_room();
    register(&cluster, &["ann", "bob"]);
    let [mut ann, mut bob] = ["ann", "bob"].map(|name| person(&cluster, name, &["ops"]));
    ann.sees("you are in ops");
    bob.sees("you are in ops");
    ann.enters("/msg bob pin?");
    bob.sees("ann: pin?");
    ann.enters("lunch?");
    bob.sees("ann: lunch?");
    bob.enters("/reply secret");
    bob.sees("another room has new messages");
    bob.enters("/reply yes");
    ann.sees("yes");

    ann.enters("/msg nobody secret");
    ann.sees("not sent");
    ann.enters("/history");
    ann.until("history is shown", |ann| ann.count(": yes") == 2);
    ann.enters("/edit secret");
    ann.sees("your last line was not sent");
    ann.enters("/mgs bob secret");
    ann.enters("/edit secret");
    ann.until("it is rejected again", |ann| ann.count("your last line was not sent") == 2);
    // A direct message does not overtake room changes.
    ann.keys("/join lobby\r/join ops\r/msg bob typo\r");
    bob.sees("ann: typo");
    ann.until("she is back", |ann| ann.count("you are in ops") == 2);
    ann.enters("/edit secret");
    ann.until("it is rejected", |ann| ann.count("is in ann & bob") + ann.count("isn't stored yet") == 1);
    ann.enters("/private ops");
    ann.sees("already");
    ann.enters("secret");
    ann.sees("in no room");

    for line in ["/private plans", "/invite bob"] {
        ann.enters(line);
    }
    ann.sees("made bob member");
    bob.enters("/join plans");
    bob.enters("/join ops");
    bob.until("he is back", |bob| bob.count("you are in ops") == 2);
    ann.enters("price?");
    bob.sees("ann: price?");
    ann.enters("/delete plans");
    bob.sees("plans is gone");
    bob.enters("/reply secret");
    bob.sees("the last message is in another room");
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["lunch?", "@ann \"lunch?\": yes"]);
}

fn survives_the_end_of(server: &str) {
    let mut cluster = with_room();
    let address = cluster.address(server);
    let mut ann = person(&cluster, "ann", &["-s", &address, "ops"]);
    ann.sees("you are in ops");
    ann.enters("/whereami");
    ann.sees(&format!("on {server} ({address}) of test"));
    ann.enters("before");
    ann.types("while it ");
    cluster.kill(server);
    ann.types("dies");
    ann.prompts("while it dies");
    ann.keys("\r");
    ann.enters("once more");
    ann.sees(&format!("connection to {server} lost"));
    let back = ann.sees("back, on ");
    assert!(!back.contains(server), "{back}");
    ann.enters("after");
    ann.enters("/ping");
    ann.sees("pong from server");
    let at = if server == "server2" { "server1" } else { "server2" };
    support::wait_until("all lines are posted", || cluster.messages(at, "ops").stdout.contains("\"after\""));
    let tail = cluster.messages(at, "ops");
    assert_eq!(tail.texts("text"), ["before", "while it dies", "once more", "after"], "{tail:?}");
    // Every pending line must eventually be reported as sent.
    ann.until("nothing is pending", |ann| {
        let rows = ann.rows();
        let last = |what| rows.iter().rposition(|row| row.contains(what));
        last("… pending").is_none() || last("✓ sent") > last("… pending")
    });
    ann.enters_last("/quit");
    assert_eq!(ann.ends(), Some(0), "{ann:?}");
}

#[test]
fn input_during_a_follower_crash_is_posted_once() {
    survives_the_end_of("server1");
}

#[test]
fn input_during_a_leader_crash_is_posted_once() {
    survives_the_end_of("server3");
}

#[test]
fn a_burst_of_lines_is_sent_in_order() {
    let cluster = with_room();
    let mut ann = person(&cluster, "ann", &["ops"]);
    ann.sees("you are in ops");
    ann.prompts("");
    ann.keys("one\rtwo\rthree\r");
    support::wait_until("the last line is posted", || cluster.messages("server1", "ops").stdout.contains("\"three\""));
    let said = cluster.messages("server1", "ops").texts("text");
    assert_eq!(said, ["one", "two", "three"], "{ann:?}");
}

#[test]
fn slash_commands_work() {
    let cluster = with_room();
    let mut bob = person(&cluster, "bob", &["ops"]);
    bob.sees("you are in ops");
    let mut ann = person(&cluster, "ann", &["ops"]);
    ann.sees("you are in ops");
    ann.enters("/join nowhere");
    ann.sees("there is no room nowhere; /create nowhere makes it");
    ann.enters("/create Nowhere");
    ann.sees("you are in Nowhere");
    ann.enters("/create nowhere");
    ann.sees("exists");
    ann.enters("/join ops");
    ann.until("she is back in ops", |ann| ann.count("you are in ops") == 2);
    ann.enters("/topic the pager is quiet");
    bob.sees("ann set the topic: the pager is quiet");
    ann.enters("/topic");
    ann.sees("topic: the pager is quiet");
    ann.enters("/rooms");
    let ops = ann.sees("* ops ");
    assert!(ops.contains("2 here") && ops.ends_with("the pager is quiet"), "{ops}");
    assert!(ann.sees("* Nowhere ").contains("1 here"), "{ann:?}");
    ann.enters("/who");
    let who = ann.sees("in ops: ");
    assert!(who.contains("ann") && who.contains("bob"), "{who}");
    ann.enters("/whereami");
    let here = ann.sees("you are ann in ops, on server");
    assert!(here.ends_with("server3 leads"), "{here}");
    ann.sees("your rooms: ");
    ann.enters("/name anna");
    ann.sees("you are anna now");
    bob.sees("ann is now anna");
    ann.enters("/name bob");
    ann.sees("somebody else has that name");
    ann.enters("/ping");
    assert!(ann.sees("pong from server").ends_with(" ms"), "{ann:?}");
    ann.enters("/status");
    ann.sees("server3 leads in term");
    ann.enters("/help");
    ann.sees("//TEXT ");
    ann.sees("/whereami   ");
    ann.enters("/jion ops");
    ann.sees("there is no command /jion; /help lists them");
    ann.enters("//etc is full");
    bob.sees("anna: /etc is full");
    ann.enters("/leave nowhere");
    ann.sees("you have left Nowhere");
    ann.enters_last("/quit");
    assert_eq!(ann.ends(), Some(0), "{ann:?}");
    bob.sees("anna left");
    // None of the commands was posted as a message.
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["/etc is full"]);
    bob.prompts("");
    bob.keys("\x04");
    assert_eq!(bob.ends(), Some(0), "Ctrl-D: {bob:?}");
}

/// Starts a chat with no reachable server, on the given terminal type.
fn unanswered(terminal: &str) -> Terminal {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_syncnet"));
    command.args(["-s", "127.0.0.1:1", "-u", "ann"]).env("TERM", terminal);
    Terminal::start(&command)
}

#[test]
fn the_chat_can_be_recorded_with_tee() {
    let cluster = with_room();
    let chat = format!("{} ops | tee chat.log", env!("CARGO_BIN_EXE_syncnet"));
    let mut command = cluster.command("/bin/sh", &["-c", &chat]);
    command.env("TERM", "xterm").env("SYNCNET_USER", "ann").env("SYNCNET_KEY_FILE", cluster.path("ann.key"));
    let mut ann = Terminal::start(&command);
    ann.sees("you are in ops");
    let mut bob = person(&cluster, "bob", &["ops"]);
    bob.enters("hello");
    ann.sees("bob: hello");
    ann.keys("hello bob\r");
    ann.sees("ann: hello bob");
    ann.keys("\x04");
    assert_eq!(ann.ends(), Some(0), "{ann:?}");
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
    let cluster = with_room();
    cluster.syncnet(&["send", "ops", "hello"], "").code(0);
    let args = ["tail", "--no-follow", "ops"];
    let mut tail = cluster.command("syncnet", &args);
    // UTC+05:30.
    tail.env("TERM", "xterm").env("TZ", "IST-5:30");
    let shown = second_of_day(&Terminal::start(&tail).sees(": hello"));
    tail.env("TZ", "UTC0");
    let in_utc = second_of_day(&Terminal::start(&tail).sees(": hello"));
    assert_eq!(shown, (in_utc + 19_800) % 86_400);
    let mut piped = cluster.command("syncnet", &args);
    piped.env("TZ", "IST-5:30");
    assert_eq!(second_of_day(&support::run::run(piped, "").code(0).stdout), in_utc);
}

#[test]
fn suspending_and_resuming_preserves_the_prompt() {
    let mut command = std::process::Command::new("sh");
    command.arg("-i").env("TERM", "xterm").env("PS1", "$ ");
    let mut shell = Terminal::start(&command);
    shell.sees("$");
    shell.keys(format!("{} -s 127.0.0.1:1 -u ann\r", env!("CARGO_BIN_EXE_syncnet")));
    for stops in 1..=5 {
        shell.prompts(if stops == 1 { "" } else { "half a line" });
        if stops == 1 {
            shell.types("half a line");
        }
        shell.keys("\x1a");
        shell.until("the shell is back", |shell| shell.count("Stopped") == stops);
        // A line-buffered shell only receives this if the chat restored the terminal mode.
        shell.keys("fg\r");
    }
    shell.prompts("half a line");
    shell.keys("\x15");
    shell.enters_last("/quit");
    shell.until("the shell is back", |shell| shell.rows().last().is_some_and(|row| row == "$"));
    shell.keys("exit\r");
    shell.ends();
}

#[test]
fn a_dumb_terminal_gets_a_helpful_error() {
    let mut chat = unanswered("dumb");
    chat.sees("this terminal can't show a prompt");
    assert_eq!(chat.ends(), Some(1), "{chat:?}");
}

#[test]
fn invalid_utf_8_does_not_end_the_chat() {
    let mut chat = unanswered("xterm");
    chat.prompts("");
    chat.keys(b"gr\xfce");
    chat.sees("this terminal doesn't send UTF-8");
    chat.prompts("");
    chat.keys("an alle\r");
    chat.sees("nothing was sent: this is what is left of the line");
    chat.prompts("an alle");
    assert_eq!(chat.count("pending"), 0, "{chat:?}");
    chat.keys("\x15");
    chat.enters_last("/quit");
    assert_eq!(chat.ends(), Some(0), "{chat:?}");
}

#[test]
fn a_partial_pasted_color_code_is_not_sent() {
    let mut chat = unanswered("xterm");
    chat.prompts("");
    chat.keys("\x1b[200~\x1b[31mFAILED \x1b[0mdb1\x1b[201~\r");
    chat.sees("nothing was sent: pieces of colour codes may be left");
    chat.prompts("FAILED mdb1");
    assert_eq!(chat.count("pending"), 0, "{chat:?}");
    chat.keys("\x15");
    // A complete code leaves no residue.
    chat.keys("\x1b[200~\x1b[31mFAILED\x1b[m db1\x1b[201~\r");
    chat.sees("pending (1)");
    assert_eq!(chat.count("> FAILED db1"), 1, "{chat:?}");
}

#[test]
fn the_second_ctrl_c_ends_the_chat() {
    let cluster = with_room();
    let mut ann = person(&cluster, "ann", &["ops"]);
    ann.sees("you are in ops");
    ann.types("never mind");
    ann.keys("\x03");
    ann.sees("Ctrl-C again, Ctrl-D or /quit leaves the chat");
    ann.prompts("");
    ann.keys("\x03");
    assert_eq!(ann.ends(), Some(0), "{ann:?}");
    let tail = cluster.messages("server1", "ops");
    assert_eq!(tail.stdout, "", "discarded input was posted: {tail:?}");
}

#[test]
fn messages_cannot_inject_escape_sequences() {
    let cluster = with_room();
    let ann = person(&cluster, "ann", &["ops"]);
    ann.sees("you are in ops");
    let evil = "a\x1b[7mb\x1b]0;title\x07c\rd\u{9b}7me\u{202e}f";
    let mut mallory = cluster.command("syncnet", &["send", "ops", evil]);
    mallory.env("SYNCNET_USER", "mallory");
    let sent = support::run::run(mallory, "");
    let refused = sent.status.code() != Some(0);
    let mut end = cluster.command("syncnet", &["send", "ops", "the end"]);
    end.env("SYNCNET_USER", "mallory");
    support::run::run(end, "").code(0);
    ann.sees("mallory: the end");
    assert!(refused || ann.count("mallory: a\u{FFFD}[7mb") == 1, "{sent:?} {ann:?}");
    let raw = ann.raw();
    for harm in ["\x1b[7m", "\x1b]", "\x07", "c\rd", "\u{9b}", "\u{202e}"] {
        assert!(!raw.contains(harm), "{harm:?} arrived: {raw:?}");
    }
}

/// Checks whether the output contains a color (SGR) sequence.
fn has_colour(raw: &str) -> bool {
    raw.split("\x1b[").skip(1).any(|rest| {
        let end = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';');
        end.starts_with('m')
    })
}

#[test]
fn no_color_disables_colors() {
    let cluster = with_room();
    let ann = coloured(&cluster, "ann", &["ops"], false);
    ann.sees("you are in ops");
    let mut bob = coloured(&cluster, "bob", &["ops"], true);
    bob.sees("you are in ops");
    bob.enters("hello");
    ann.sees("bob: hello");
    ann.sees("* bob joined");
    assert!(!has_colour(&ann.raw()), "{:?}", ann.raw());
    // Control: the check does find colors when they are enabled.
    assert!(has_colour(&bob.raw()), "{:?}", bob.raw());
}

#[test]
fn watch_redraws_until_ctrl_c() {
    let mut cluster = Cluster::start(Options::default());
    let mut command = cluster.command("syncnetctl", &["watch", "-i", "1"]);
    command.env("TERM", "xterm");
    let mut watch = Terminal::start(&command);
    watch.sees("HEALTHY");
    watch.until("the screen is redrawn", |watch| watch.raw().contains("\x1b[H\x1b[J"));
    let plain = Terminal::start(command.env("TERM", "dumb"));
    plain.sees("health HEALTHY");
    assert!(!plain.raw().contains('\x1b'), "{:?}", plain.raw());
    cluster.kill("server1");
    watch.sees("DEGRADED");
    watch.until("the previous output is cleared", |watch| watch.count("DEGRADED") == 1 && watch.count("HEALTHY") == 0);
    assert_eq!(watch.count("server2  online"), 1, "{watch:?}");
    watch.sees("server1  Went silent.");
    watch.keys("\x03");
    assert_eq!(watch.ends(), Some(0), "{watch:?}");
}

/// Registers an account and starts its chat on the given server.
fn member(cluster: &Cluster, name: &str, server: &str) -> Terminal {
    let mut login = cluster.command("syncnet", &["login", "--new", name]);
    login.env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key"))).env("SYNCNET_PASSWORD", "correct horse");
    support::run::run(login, "").code(0);
    let person = person(cluster, name, &["-s", &cluster.address(server), "lobby"]);
    person.sees("you are in lobby");
    person
}

#[test]
fn users_on_different_servers_share_a_private_room() {
    let cluster = Cluster::start(Options::default());
    let mut ann = member(&cluster, "ann", "server1");
    let mut bob = member(&cluster, "bob", "server2");
    let mut cy = member(&cluster, "cy", "server3");
    ann.enters("/private plans");
    ann.sees("you are in plans");
    ann.enters("/invite bob");
    ann.sees("ann made bob member");
    bob.sees("you may come into plans");
    bob.enters("/join plans");
    bob.sees("you are in plans");
    ann.enters("the disk of db1 is fullish");
    bob.sees("ann: the disk of db1 is fullish");
    bob.enters("/take");
    ann.sees("bob sees to \"the disk of db1 is fullish\"");
    ann.enters("/edit the disk of db1 is full");
    bob.sees("changed \"the disk of db1 is fullish\" to: the disk of db1 is full");
    bob.enters("/react +1");
    ann.sees("bob +1 \"the disk of db1");
    // A non-member can neither join nor see the room.
    cy.enters("/join plans");
    cy.sees("there is no room plans");
    cy.enters("/rooms");
    cy.sees("lobby");
    assert_eq!(cy.count("plans  "), 0, "{cy:?}");
    ann.enters("/msg cy,bob are you there?");
    cy.sees("[ann & bob & cy] ");
    cy.sees("ann: are you there?");
    bob.sees("ann: are you there?");
    let key = |name: &str| cluster.path(&format!("{name}.key"));
    let read = |name: &str, args: &[&str]| {
        let mut command = cluster.command("syncnet", args);
        command.env("SYNCNET_KEY_FILE", key(name));
        support::run::run(command, "")
    };
    let tail = ["tail", "--no-follow", "--json", "--after", "0", "plans"];
    assert_eq!(read("bob", &tail).code(0).texts("text"), ["the disk of db1 is full"]);
    assert!(read("cy", &tail).code(1).stderr.contains("there is no room plans"));
    read("ann", &["send", "--to", "bob", "the", "backup", "is", "done"]).code(0);
    bob.sees("[ann & bob] ");
    bob.sees("ann: the backup is done");
    // A user who reconnects through another server sees what is unread.
    bob.enters_last("/quit");
    assert_eq!(bob.ends(), Some(0));
    ann.enters("/who");
    ann.sees("in plans: ann; away: bob");
    ann.enters("@bob the disk is empty again");
    let said = ["tail", "--json", "--after", "1", "--count", "1", "plans"];
    assert_eq!(read("ann", &said).code(0).texts("text"), ["@bob the disk is empty again"]);
    let mut bob = person(&cluster, "bob", &["-s", &cluster.address("server3"), "lobby"]);
    bob.sees("unread: plans 1, 1 for you; /since shows it in the room");
    bob.enters("/join plans");
    bob.sees("ann: @bob the disk is empty again");
    bob.types("/sear");
    bob.keys("\tdisk db1 from:an\t\r");
    bob.sees("[plans] ");
    cy.enters("/search disk");
    cy.sees("nothing is found");
    let search = |name| read(name, &["search", "--json", "disk", "in:plans"]);
    assert_eq!(search("bob").code(0).texts("text").len(), 2, "an edited message is found once");
    assert!(search("cy").code(1).stderr.contains("there is no such room"));
    ann.enters("/undo");
    ann.sees("ann deleted a message of ann");
    assert_eq!(read("bob", &tail).code(0).texts("text"), ["the disk of db1 is full"]);
    assert_eq!(search("bob").code(0).texts("text").len(), 1, "a deleted message isn't found");
    ann.enters("/remove bob");
    ann.sees("ann took bob out of the room");
    assert!(read("bob", &tail).code(1).stderr.contains("there is no room plans"));
}
