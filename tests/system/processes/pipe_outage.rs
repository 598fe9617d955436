//! A pipe into `send` outlives an outage that is longer than the default timeout.

use std::fs;

use super::inbox_topic::new_account;
use super::jobs::{await_file, sh, shell};
use super::monitors::server;
use crate::support::run::spawn;
use crate::support::wait_until;

#[test]
#[ignore = "CI: waits for the default timeout"]
fn a_pipe_outlives_an_outage() {
    let mut cluster = server();
    let token = new_account(&cluster, "bob").token;
    let (down, up) = (await_file("down"), await_file("up"));
    let start = |cluster: &_, producer: &str, options: &str| {
        spawn(shell(cluster, "bash", &format!("{{ {producer}; }} | {options}; echo ${{PIPESTATUS[*]}}")))
    };
    let slow = start(&cluster, &format!("echo 1; {down}; seq 2 50; {up}; seq 51 60"), "syncnet send slow");
    let flood = format!("echo 0; {down}; seq -f %09999g 3000; touch flooded; {up}; echo last");
    let flood = start(&cluster, &flood, "syncnet send flood");
    wait_until("both rooms have a line", || {
        ["slow", "flood"].iter().all(|room| cluster.tail("server1", room, 0, &[]).lines().len() == 1)
    });
    cluster.kill_all();
    fs::write(cluster.path("down"), "").unwrap();
    // The token and the name with a sign are checked before the first line is sent.
    let late = start(&cluster, &format!("seq 3; {up}"), &format!("SYNCNET_TOKEN={token} syncnet send -u bob '#slow'"));
    let ended = start(&cluster, "seq 3", "syncnet send ops");
    sh(&cluster, "seq -f %09999g 3000 >big").code(0);
    let from_file = start(&cluster, "true", "syncnet send ops <big");
    let explicit = sh(&cluster, "yes | syncnet send --timeout 1 ops; echo ${PIPESTATUS[*]}");
    assert_eq!(explicit.stdout, "141 3\n");
    assert!(!cluster.path("flooded").exists(), "before the timeout, a full buffer blocks");

    wait_until("the default timeout has passed", || {
        cluster.path("flooded").exists() && [&slow, &late].iter().all(|it| it.errors().contains("stdin is still read"))
    });
    for finished in [ended.wait(), from_file.wait()] {
        assert!(finished.stdout == "0 3\n" && !finished.stderr.contains("dropping"), "{finished:?}");
    }
    cluster.launch("server1");
    wait_until("the outage is over", || {
        flood.errors().contains("were dropped") || flood.errors().contains("available again")
    });
    fs::write(cluster.path("up"), "").unwrap();
    let [slow, late, flood] = [slow, late, flood].map(|running| running.wait());
    assert!(slow.stdout == "0 0\n" && slow.stderr.contains("available again"), "{slow:?}");
    assert_eq!((&*late.stdout, &*flood.stdout), ("0 0\n", "0 1\n"), "{late:?} {flood:?}");
    let texts_of = |user: &str| {
        let messages = cluster.messages("server1", "slow").json().into_iter().filter(|it| it["user"] == user);
        Vec::from_iter(messages.map(|it| it["text"].as_str().unwrap().parse::<u32>().unwrap()))
    };
    assert_eq!((texts_of(cluster.user), texts_of("bob")), (Vec::from_iter(1..=60), vec![1, 2, 3]));

    let texts = cluster.messages("server1", "flood").texts("text");
    let kept = texts.len() - 2;
    assert!(texts[..=kept].iter().zip(0..).all(|(text, n)| text.parse() == Ok(n)) && texts[kept + 1] == "last");
    let report = format!("line {}: {} lines were dropped", kept + 2, 3000 - kept);
    assert!(kept > 1600 && flood.stderr.contains(&report), "{report}: {flood:?}");
}
