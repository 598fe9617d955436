//! Checks that no message is lost or duplicated when servers fail.

use std::time::Duration;

use rustix::process::Signal;

use crate::support::cluster::{Cluster, Options, SECRET};
use crate::support::run::{RunOutput, Running, run};
use crate::support::wait_until;

/// Returns the lines `line {from}` to `line {to}`.
pub fn lines(from: usize, to: usize) -> Vec<String> {
    (from..=to).map(|n| format!("line {n}")).collect()
}

/// Asserts that every server has exactly these messages, in order, with gapless sequence numbers and identical output.
#[track_caller]
pub fn assert_all_have(cluster: &Cluster, room: &str, texts: &[String]) {
    let mut first: Option<String> = None;
    for id in ["server1", "server2", "server3"] {
        let messages = cluster.messages(id, room);
        assert_eq!(messages.texts("text"), texts, "at {id}");
        let numbers: Vec<u64> = (1..=texts.len() as u64).collect();
        assert_eq!(messages.numbers("seq"), numbers, "at {id}");
        let same = first.get_or_insert_with(|| messages.stdout.clone());
        assert_eq!(&messages.stdout, same, "at {id}");
    }
}

/// Asserts that `send --json` acknowledged each of `count` lines once, in order.
#[track_caller]
pub fn assert_all_acknowledged(sent: RunOutput, count: usize) {
    let sent = sent.code(0);
    let numbers: Vec<u64> = (1..=count as u64).collect();
    assert_eq!(sent.numbers("line"), numbers, "{sent:?}");
}

/// Sends lines at a steady rate, then waits until `acknowledged` lines are acknowledged in total.
fn send_lines(sender: &mut Running, from: usize, to: usize, acknowledged: usize) {
    for chunk in lines(from, to).chunks(20) {
        sender.write_stdin(&(chunk.join("\n") + "\n"));
        std::thread::sleep(Duration::from_millis(2));
    }
    wait_until(&format!("{acknowledged} lines are acknowledged"), || sender.output().lines().count() >= acknowledged);
}

#[test]
fn three_servers_agree_on_two_thousand_messages() {
    let cluster = Cluster::start(Options::default());
    let texts = lines(1, 2000);
    assert_all_acknowledged(cluster.syncnet(&["send", "--json", "ops"], &texts.join("\n")), 2000);
    assert_all_have(&cluster, "ops", &texts);
}

#[test]
fn killing_the_leader_mid_stream_loses_and_duplicates_nothing() {
    let mut cluster = Cluster::start(Options::default());
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    send_lines(&mut sender, 1, 1000, 200);
    cluster.kill("server3");
    send_lines(&mut sender, 1001, 2000, 1500);
    cluster.launch("server3");
    send_lines(&mut sender, 2001, 3000, 3000);
    assert_all_acknowledged(sender.wait(), 3000);
    cluster.await_healthy();
    assert_all_have(&cluster, "ops", &lines(1, 3000));
}

#[test]
fn a_hung_leader_is_replaced_and_catches_up_after_resuming() {
    let cluster = Cluster::start(Options::default());
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    send_lines(&mut sender, 1, 1000, 200);
    cluster.signal("server3", Signal::STOP);
    send_lines(&mut sender, 1001, 2000, 2000);
    cluster.await_other_leader("server3");
    cluster.signal("server3", Signal::CONT);
    send_lines(&mut sender, 2001, 3000, 3000);
    assert_all_acknowledged(sender.wait(), 3000);
    cluster.await_healthy();
    assert_all_have(&cluster, "ops", &lines(1, 3000));
}

#[test]
fn a_client_fails_over_when_its_server_dies() {
    let mut cluster = Cluster::start(Options::default());
    let server = cluster.address("server1");
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "-s", &server, "ops"]);
    let follower =
        cluster.spawn_syncnet(&["tail", "--json", "--wait", "--after", "0", "--count", "2000", "-s", &server, "ops"]);
    send_lines(&mut sender, 1, 1000, 200);
    cluster.kill("server1");
    send_lines(&mut sender, 1001, 2000, 2000);
    assert_all_acknowledged(sender.wait(), 2000);
    assert_eq!(follower.wait().code(0).texts("text"), lines(1, 2000));
    cluster.launch("server1");
    cluster.await_healthy();
    assert_all_have(&cluster, "ops", &lines(1, 2000));
}

#[test]
fn acknowledged_messages_survive_killing_all_servers() {
    let mut cluster = Cluster::start(Options::default());
    assert_all_acknowledged(cluster.syncnet(&["send", "--json", "ops"], &lines(1, 500).join("\n")), 500);
    for id in ["server1", "server2", "server3"] {
        cluster.kill(id);
    }
    cluster.launch_all();
    cluster.await_healthy();
    assert_all_have(&cluster, "ops", &lines(1, 500));
    assert_all_acknowledged(cluster.syncnet(&["send", "--json", "ops"], &lines(501, 600).join("\n")), 100);
    assert_all_have(&cluster, "ops", &lines(1, 600));
}

#[test]
fn a_rolling_restart_is_not_noticed_by_a_sender() {
    let mut cluster = Cluster::start(Options::default());
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    send_lines(&mut sender, 1, 200, 200);
    for (n, id) in ["server1", "server2", "server3"].into_iter().enumerate() {
        let (status, _) = cluster.stop(id);
        assert_eq!(status.code(), Some(0), "{id}");
        let sent = 200 + n * 200;
        send_lines(&mut sender, sent + 1, sent + 200, sent + 200);
        cluster.launch(id);
        cluster.await_leader("server3");
    }
    assert_all_acknowledged(sender.wait(), 800);
    assert_all_have(&cluster, "ops", &lines(1, 800));
}

#[test]
fn the_secret_can_be_rotated_by_rolling_restart_under_load() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let next = "next".bytes().map(|byte| format!("{byte:02x}")).collect::<String>().repeat(8);
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    let mut sent = 0;
    for file in [format!("{SECRET}\nnext:\n{next}\n"), next] {
        std::fs::write(cluster.path("cluster.secret"), file).expect("a writable directory");
        for id in ["server1", "server2", "server3"] {
            assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
            cluster.launch(id);
            // Once the cluster is healthy, the restarted server has connected to all its peers.
            cluster.await_leader("server3");
            send_lines(&mut sender, sent + 1, sent + 100, sent + 100);
            sent += 100;
        }
    }
    assert_all_acknowledged(sender.wait(), sent);
    assert_all_have(&cluster, "ops", &lines(1, sent));
    for id in ["server1", "server2", "server3"] {
        // A peer that is still starting has not opened its port.
        let log = cluster.log(id).replace("Connection refused", "");
        assert!(!log.contains("rejected") && !log.contains("refused"), "{log}");
    }
}

#[test]
fn a_stopping_leader_transfers_leadership_and_exits_in_time() {
    let mut cluster = Cluster::start(Options::default());
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    send_lines(&mut sender, 1, 100, 100);
    let (status, took) = cluster.stop("server3");
    assert_eq!(status.code(), Some(0));
    assert!(took < Duration::from_secs(5), "{took:?}");
    cluster.await_other_leader("server3");
    send_lines(&mut sender, 101, 200, 200);
    assert_all_acknowledged(sender.wait(), 200);
}

/// Checks that a cluster with this configuration forms, survives the loss of its leader under load, and lets the old
/// leader rejoin and lead again.
fn assert_survives_failover(options: Options) {
    let mut cluster = Cluster::start(options);
    let server = cluster.address("server1");
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "-s", &server, "ops"]);
    send_lines(&mut sender, 1, 300, 100);
    cluster.kill("server3");
    send_lines(&mut sender, 301, 600, 600);
    cluster.await_other_leader("server3");
    cluster.launch("server3");
    cluster.await_leader("server3");
    send_lines(&mut sender, 601, 900, 900);
    assert_all_acknowledged(sender.wait(), 900);
    assert_all_have(&cluster, "ops", &lines(1, 900));
}

#[test]
fn failover_works_with_ring_election() {
    assert_survives_failover(Options { cluster: "election = \"lcr\"", ..Options::default() });
}

#[test]
fn clients_that_are_redirected_to_the_leader_lose_nothing() {
    assert_survives_failover(Options { cluster: "routing = \"redirect\"", ..Options::default() });
}

#[test]
fn failover_works_with_unicast_heartbeats() {
    assert_survives_failover(Options { unicast: true, ..Options::default() });
}

#[test]
fn failover_works_with_a_cluster_secret() {
    assert_survives_failover(Options { secret: true, ..Options::default() });
}

#[test]
fn failover_works_with_slow_timing() {
    assert_survives_failover(Options {
        cluster: "[timing]\nheartbeat_interval = \"2s\"\nfailure_timeout = \"10s\"\nelection_timeout = \"6s\"\nconnect_timeout = \"3s\"",
        ..Options::default()
    });
}

#[test]
fn a_sticky_leader_keeps_its_leadership() {
    let mut cluster = Cluster::start(Options { cluster: "leader = \"sticky\"", ..Options::default() });
    cluster.kill("server3");
    cluster.await_other_leader("server3");
    cluster.launch("server3");
    cluster.await_leader("server2");
    assert_all_acknowledged(cluster.syncnet(&["send", "--json", "ops"], "hello\n"), 1);
    // Wait long enough that the preferred server would have taken over if it were going to.
    std::thread::sleep(Duration::from_secs(3));
    cluster.await_leader("server2");
}

#[test]
fn lamport_time_follows_causality_across_rooms_and_servers() {
    let cluster = Cluster::start(Options::default());
    let mut last = 0;
    for n in 0..6 {
        let server = cluster.address(["server1", "server2", "server3"][n % 3]);
        let room = ["ops", "dev"][n % 2];
        let sent = cluster.syncnet(&["send", "--json", "--only", "-s", &server, room, "hello"], "");
        let stamps = sent.code(0).numbers("lamport");
        assert_eq!(stamps.len(), 1);
        assert!(stamps[0] > last, "{} after {last}", stamps[0]);
        last = stamps[0];
    }
    for room in ["ops", "dev"] {
        let stamps = cluster.messages("server1", room).numbers("lamport");
        assert!(stamps.windows(2).all(|pair| pair[0] < pair[1]), "{stamps:?}");
        assert_eq!(stamps, cluster.messages("server2", room).numbers("lamport"));
    }
}

#[test]
fn a_send_with_a_full_outbox_still_times_out() {
    let mut cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "--timeout", "2", "ops"]);
    send_lines(&mut sender, 1, 1, 1);
    cluster.kill("server1");
    // Write more data than the outbox and the input buffers can hold.
    let line = "x".repeat(60_000) + "\n";
    (0..215).for_each(|_| sender.write_stdin(&line));
    let output = sender.wait();
    assert!(matches!(output.status.code(), Some(3 | 6)), "{output:?}");
}

#[test]
fn a_manual_leadership_transfer_loses_nothing() {
    let cluster = Cluster::start(Options::default());
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    send_lines(&mut sender, 1, 100, 100);
    let lead = |server: &str| run(cluster.command("syncnetctl", &["lead", server]), "");
    // A newly elected leader rejects leadership transfers for a while, so retry.
    wait_until("the leadership transfer is accepted", || lead("server1").status.success());
    send_lines(&mut sender, 101, 200, 200);
    assert_all_acknowledged(sender.wait(), 200);
    cluster.await_leader("server1");
    assert_all_have(&cluster, "ops", &lines(1, 200));
    assert!(lead("sever2").code(1).stderr.contains("there is no server sever2; the servers are server1, "));
    // On a busy machine, the last transfer may be long ago. A request then succeeds, and the following one is too early.
    let mut targets = ["server2", "server1"].into_iter().cycle();
    wait_until("a second transfer is rejected", || {
        let next = lead(targets.next().expect("an endless cycle"));
        next.status.code() == Some(1) && next.stderr.contains("try again in 5 seconds")
    });
}
