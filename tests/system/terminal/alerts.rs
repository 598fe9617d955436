//! Tests alerts, the inbox and notification settings in the chat and in `tail --inbox`.

use super::{as_user, member, register, start_chat};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{run, spawn};
use crate::support::wait_until;

/// Posts a message that replaces the earlier one with the same title.
fn publish(cluster: &Cluster, room: &str, title: &str, query: &str) {
    let head = format!("POST /{room}/{title}?title={title}&{query} HTTP/1.0\r\nContent-Length: 0\r\n");
    let response = cluster.http_request("server1", &head);
    assert!(response.starts_with("HTTP/1.1 200 "), "{response}");
}

#[test]
fn an_alert_is_snoozed_and_the_paging_policy_is_changed() {
    let cluster = Cluster::start(Options::default());
    let mut ann = member(&cluster, "ann", "server1");
    ann.enter("/create prod");
    ann.expect_text("you are in prod");
    publish(&cluster, "prod", "DiskFull", "priority=4&message=db1");
    ann.expect_text("DiskFull");
    for (line, expected) in [
        ("/take disk 8h", ["you snoozed \"DiskFull\" in prod for 8h", "then it pages if it is still open"]),
        ("/alerts", ["(snoozed by ann)", "quiet until"]),
        ("/paging", ["alerts in prod ring from priority 4", "a take ends after 12h"]),
    ] {
        ann.enter(line);
        for text in expected {
            ann.expect_text(text);
        }
    }
    ann.enter("/paging take off");
    ann.expect_text("you removed the time limit of takes in prod");
    ann.enter("/take 1");
    ann.expect_text("quiet without a time limit");
}

#[test]
fn alerts_of_other_rooms_are_announced_listed_and_handled() {
    let cluster = Cluster::start(Options::default());
    let mut ann = member(&cluster, "ann", "server1");
    let mut bob = member(&cluster, "bob", "server2");
    bob.enter("/create staging");
    bob.enter("/leave");
    bob.expect_text("you are now in lobby");
    for chat in [&mut ann, &mut bob] {
        chat.enter("/inbox");
        chat.expect_text("your inbox is empty");
    }
    publish(&cluster, "prod", "DiskFull", "priority=4&message=db1");
    publish(&cluster, "staging", "DiskSlow", "priority=5&message=db2");
    ann.expect_text("[staging] alert from web: !! DiskSlow: db2");
    ann.enter("/alerts");
    assert!(ann.expect_text("[prod] (firing) ! DiskFull: db1").starts_with("  1. "));
    ann.enter("/take 1");
    ann.expect_text("you took \"DiskFull\" in prod");

    publish(&cluster, "prod", "DiskFull", "priority=5&message=worse");
    bob.enter("/take disk");
    bob.expect_text("2 alerts match");
    bob.expect_text("[prod] (worse since ann took it) !! DiskFull: worse");
    bob.enter("/take disk PROD");
    bob.expect_text("you took over \"DiskFull\" in prod from ann");
    bob.enter("/release");
    bob.expect_text("you released \"DiskFull\" in prod");
    bob.enter("/done diskfull");
    bob.expect_text("you marked \"DiskFull\" in prod as done");
    ann.enter("/take 1");
    ann.expect_text("that alert is no longer open");

    bob.enter("/join staging");
    bob.enter("/escalate 1s @ann");
    ann.expect_text("[staging] escalation from web: !! @ann no one has taken this alert for 1s: DiskSlow");
    bob.enter("/escalate");
    bob.wait_until("the setting is shown", |bob| bob.count("alerts in staging escalate to ann if no one") == 2);
    assert_eq!([ann.count("alert from web: !! DiskSlow"), ann.count("escalation from")], [1, 1], "{ann:?}");

    bob.enter("/notify muted");
    bob.expect_text("notification level of staging: muted");
    bob.enter("/notify");
    bob.expect_text("your inbox as an ntfy topic: -inbox-");
    assert_eq!(bob.count("notification level of staging: muted"), 2, "{bob:?}");

    bob.enter("/private plans");
    bob.enter("@ann knows nothing");
    bob.expect_text("not notified, because they cannot read the room: ann");
    let sent = run(as_user(&cluster, "bob", &["send", "--no-create", "plans", "@ann again"]), "").code(0);
    assert!(sent.stderr.contains("cannot read the room: ann"), "{}", sent.stderr);
}

#[test]
fn each_inbox_item_is_shown_once_when_the_leader_dies() {
    let mut cluster = Cluster::start(Options::default());
    register(&cluster, &["ann", "bob"]);
    let guest = run(as_user(&cluster, "eve", &["tail", "--inbox"]), "").code(5);
    assert!(guest.stderr.contains("log in with syncnet login"), "{}", guest.stderr);

    let leader = cluster.address("server3");
    let mut chat = start_chat(&cluster, "ann", &["-s", &leader, "lobby"]);
    chat.expect_text("you are in lobby");
    chat.enter("/inbox");
    chat.expect_text("your inbox is empty");
    let tail = spawn(as_user(&cluster, "ann", &["tail", "--inbox", "--json", "--count", "31", "-s", &leader]));
    let texts: Vec<String> = (1..=30).map(|n| format!("@ann item {n}.")).collect();
    let send = |cluster: &Cluster, args: &[&str], texts: &[String]| {
        run(as_user(cluster, "bob", args), &(texts.join("\n") + "\n")).code(0);
    };
    send(&cluster, &["send", "ops"], &texts[..3]);
    wait_until("tail prints the first items", || tail.output().lines().count() == 3);
    cluster.kill("server3");
    send(&cluster, &["send", "ops"], &texts[3..]);
    send(&cluster, &["send", "--to", "ann"], &["the last".to_string()]);

    let printed = tail.wait().code(0);
    assert_eq!(printed.texts("text")[..30], texts);
    assert_eq!(printed.texts("reason")[29..], ["mention", "direct"]);
    chat.expect_text("bob: the last");
    chat.expect_text("[ops] mention from bob: @ann item 30.");
    chat.enter("/inbox");
    chat.wait_until("the inbox is listed", |chat| chat.count("(unread) ") == 20);
    let announced =
        |text: &str| chat.rows().iter().filter(|row| row.contains(text) && !row.contains("(unread)")).count();
    assert!(texts.iter().map(String::as_str).chain(["the last"]).all(|text| announced(text) == 1), "{chat:?}");

    let read = |args: &[&str]| {
        run(as_user(&cluster, "ann", &[&["tail", "--inbox", "--no-follow"], args].concat()), "").code(0)
    };
    assert_eq!(read(&["--since", "1h"]).lines().len(), 31, "more than one page");
    let after = printed.numbers("id")[29].to_string();
    assert_eq!(read(&["--json", "--after", &after]).texts("text"), ["the last"]);
    assert!(read(&["--last", "2"]).lines()[0].ends_with(" [ops] mention from bob: @ann item 30."));

    // A server without a quorum still lists the alerts that it knows.
    publish(&cluster, "ops", "DiskFull", "priority=4&message=db1");
    chat.expect_text("alert from web: ! DiskFull");
    cluster.kill("server2");
    chat.expect_text("no reachable server has a quorum");
    chat.enter("/alerts");
    chat.expect_text("the list of alerts may be out of date");
    chat.expect_text("[ops] (firing) ! DiskFull: db1");
}

#[test]
fn done_all_closes_the_alerts_of_one_room() {
    let cluster = Cluster::start(Options::default());
    (0..70).for_each(|n| publish(&cluster, "jobs", &format!("job{n}"), "priority=4&message=ran"));
    publish(&cluster, "prod", "DiskFull", "priority=5&message=db1");
    let mut ann = member(&cluster, "ann", "server2");
    ann.enter("/done-all Jobs");
    ann.expect_text("you marked 70 of 70 alerts in Jobs as done");
    ann.enter("/alerts");
    assert!(ann.expect_text("[prod] (firing)").starts_with("  1. "));
    ann.enter("/done-all jobs");
    ann.expect_text("no open alert is in a room named jobs");
}

#[test]
fn the_chat_sets_steps_users_on_call_and_monitors_and_reopens_an_alert() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let (mut ann, mut bob) = (member(&cluster, "ann", "server1"), member(&cluster, "bob", "server1"));
    for (line, response) in [
        ("/create ops", "ops"),
        ("@oncall hello", "no one was notified by @oncall"),
        ("/oncall bbo", "bbo: no such account"),
        ("/oncall bob", "you put bob on call in ops"),
        ("/oncall", "on call in ops: bob"),
        ("/escalate 5m ann, 1m bob", "a longer time than the step before"),
        ("/escalate 1s ann, 2s oncall, repeat 1h", "you set untaken alerts to escalate"),
        ("/escalate", "in ops escalate to ann after 1s, then to oncall after 2s, and again every 1h"),
        ("/monitor backup 7d 2h", "you set the monitor backup to expect a ping every 7d"),
        ("/monitors", "backup"),
        ("/monitor report 1M", "means minutes, not months"),
        ("/monitor report 0 3 30 2 *", "it runs never"),
        ("/monitor report @daily Berlin", "unknown time zone"),
        ("/monitor report 0 3 * * 1-5 europe/berlin 2h", "on the schedule `0 3 * * 1-5` in"),
        ("/monitors", "0 3 * * 1-5 Europe/Berlin"),
    ] {
        ann.enter(line);
        ann.expect_text(response);
    }
    cluster.get("server1", "/api/v1/ping/ops/backup/fail");
    bob.expect_text("@bob no one has taken this alert for 2s");
    ann.enter("/done backup");
    ann.expect_text("you marked");
    ann.enter("/reopen reported a failure");
    ann.expect_text("you reopened \"FIRING: backup has failed\"");
    bob.enter("/alerts");
    bob.expect_text("[ops] (firing");
}

#[test]
fn archiving_ends_alerts_and_reopening_names_the_paused_monitors() {
    let cluster = Cluster::start(Options::default());
    let (mut ann, mut bob) = (member(&cluster, "ann", "server1"), member(&cluster, "bob", "server2"));
    ann.enter("/create prod");
    ann.enter("/monitor backup 24h");
    ann.expect_text("backup");
    publish(&cluster, "prod", "DiskFull", "priority=4&message=db1");
    ann.expect_text("DiskFull");
    bob.enter("/join prod");
    for (line, action) in [("/archive", "archive"), ("/rename dev", "rename"), ("/delete prod", "delete")] {
        bob.enter(line);
        bob.expect_text(&format!("only the room's owner can {action} it; ask ann"));
    }
    ann.enter("/archive");
    ann.expect_text("archiving prod has ended its alerts above");
    bob.expect_text("archiving prod has ended its alerts above");
    ann.enter("/reopen");
    ann.expect_text("these monitors of prod remain paused: backup;");
    let later = start_chat(&cluster, "ann", &["prod"]);
    later.expect_text("[ended by archiving]");
}
