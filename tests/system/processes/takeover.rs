//! `restore --take-over`, `retire` and `rejoin`. Servers that run at different times stand in for the sides of a partition.

mod aftermath;
mod full_disks;
mod operator;
mod refusals;

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::json;
use syncnet::util::rng::Rng;

use super::delivery::{attach_ann, endpoint, launch};
use crate::support::cluster::{Cluster, Host, Options};
use crate::support::receiver::Receiver;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;
use crate::test_length::is_full;

const ALL: [&str; 3] = ["server1", "server2", "server3"];
const TAKE_OVER: &str = "restore --take-over";

fn command(cluster: &Cluster, line: &str) -> std::process::Command {
    cluster.bare_command("syncnetctl", &Vec::from_iter(line.split(' ').chain(["--config", "cluster.toml"])))
}

/// Returns a command for the data directory of a server.
fn command_at(cluster: &Cluster, id: &str, line: &str) -> std::process::Command {
    let mut command = command(cluster, &format!("{line} --server-id {id}"));
    command.arg("--data-dir").arg(cluster.data_dir(id));
    command
}

fn at(cluster: &Cluster, id: &str, line: &str) -> RunOutput {
    run(command_at(cluster, id, line), "")
}

#[track_caller]
fn assert_fails(cluster: &Cluster, id: &str, line: &str, cause: &str) {
    let output = at(cluster, id, line).code(1);
    assert!(output.stderr.contains(cause), "{output:?}");
}

fn start(cluster: &mut Cluster, ids: &[&str]) {
    ids.iter().for_each(|id| cluster.launch(id));
    ids.iter().for_each(|id| cluster.await_serving(id));
}

/// Kills or reaps a server, unless that has happened.
fn end(cluster: &mut Cluster, id: &str) {
    if cluster.pid(id).is_some() {
        cluster.kill(id);
    }
}

#[track_caller]
fn post(cluster: &Cluster, id: &str, text: &str) {
    cluster.syncnet(&["send", "-s", &cluster.address(id), "ops", text], "").code(0);
}

fn texts(cluster: &Cluster, id: &str) -> Vec<String> {
    cluster.messages(id, "ops").texts("text")
}

/// Returns the output of `syncnetctl status` once it has this text.
#[track_caller]
fn await_status(cluster: &Cluster, text: &str) -> RunOutput {
    let mut status = None;
    wait_until(&format!("the status has {text:?}"), || {
        status.insert(run(command(cluster, "status"), "")).stdout.contains(text)
    });
    status.unwrap()
}

#[track_caller]
fn await_three_voters(cluster: &Cluster) {
    wait_until("all three vote", || run(command(cluster, "member list"), "").stdout.contains("\n3 voters"));
}

/// Waits until a server reports a critical problem with this cause.
#[track_caller]
fn await_dispute(cluster: &Cluster, id: &str, cause: &str) {
    wait_until(&format!("{id} listens"), || std::net::TcpStream::connect(cluster.http(id)).is_ok());
    wait_until(&format!("{id} reports {cause:?}"), || {
        let status = run(command(cluster, &format!("status --json -s {}", cluster.address(id))), "");
        let metrics = cluster.get(id, "/metrics");
        status.status.code() == Some(2)
            && cluster.log(id).contains(cause)
            && metrics.contains("{code=\"takeover_disputed\"} 2")
    });
}

/// Returns a stopped cluster in which all servers have the message "before".
fn lost_cluster() -> Cluster {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    post(&cluster, "server1", "before");
    cluster.await_applied();
    cluster.kill_all();
    cluster
}

fn five_servers() -> Cluster {
    let (options, host) = (Options { secret: true, ..Options::default() }, Host::localhost());
    let mut cluster = Cluster::configured_on(options, &vec![host.clone(); 5], host, &std::env::temp_dir());
    cluster.launch_all();
    cluster.await_leader("server5");
    cluster
}

fn take_over(cluster: &mut Cluster, id: &str) {
    at(cluster, id, TAKE_OVER).code(0);
    start(cluster, &[id]);
}

fn rejoin(cluster: &mut Cluster, id: &str) -> String {
    let output = at(cluster, id, "rejoin").code(0);
    end(cluster, id);
    start(cluster, &[id]);
    output.stdout
}

/// Lets the old majority accept a message well after the fork.
fn diverge(cluster: &mut Cluster, pair: [&str; 2]) {
    start(cluster, &pair);
    std::thread::sleep(Duration::from_millis(10_500));
    post(cluster, pair[0], "late");
}

/// Reads a directory that was set aside, through a temporary cluster.
fn recover(cluster: &mut Cluster, directory: &str) -> Vec<String> {
    let id = format!("reader{}", cluster.servers.len());
    cluster.configure_joiner(&id, "server1", &[]);
    let restore =
        format!("restore --from {directory} --keep-credentials --config {id}.toml --server-id {id} --data-dir {id}");
    run(cluster.bare_command("syncnetctl", &Vec::from_iter(restore.split(' '))), "").code(0);
    cluster.server_mut(&id).arguments.clear();
    start(cluster, &[&id]);
    let found = texts(cluster, &id);
    cluster.kill(&id);
    found
}

#[test]
fn a_survivor_goes_on_alone_and_the_others_retire_and_rejoin() {
    let receiver = Receiver::start();
    let mut cluster =
        launch(Cluster::configured(Options { secret: true, ..Options::default() }), &endpoint("pager", &receiver.url));
    attach_ann(&cluster, &json!({"endpoint": "pager"}));
    cluster.user = "bob";
    receiver.respond_with(503);
    post(&cluster, "server1", "pending @ann");
    fs::write(cluster.path("notes.txt"), "a file").unwrap();
    cluster.syncnet(&["send", "--file", "notes.txt", "ops"], "").code(0);
    cluster.await_applied();
    wait_until("server2 has the file", || fs::read_dir(cluster.path("server2/files")).is_ok_and(|it| it.count() > 0));
    assert_fails(&cluster, "server1", TAKE_OVER, "has a quorum");
    assert_fails(&cluster, "server1", "retire", "no second cluster");
    assert_fails(&cluster, "server1", "rejoin", "already a member");
    cluster.kill_all();
    cluster.launch("server2");
    wait_until("server2 runs", || cluster.log("server2").matches("data directory id").count() == 2);
    assert_fails(&cluster, "server1", TAKE_OVER, "are a majority");
    assert_fails(&cluster, "server2", TAKE_OVER, "it is running");
    cluster.kill("server2");
    at(&cluster, "server1", "restore --take-over --until 1h").code(2);

    receiver.respond_with(200);
    take_over(&mut cluster, "server1");
    receiver.expect("pending", 200);
    post(&cluster, "server1", "alone @ann");
    receiver.expect("alone", 200);
    wait_until("it notes that it is alone", || {
        cluster.get("server1", "/metrics").contains("{code=\"running_alone\"} 0")
    });
    assert_fails(&cluster, "server2", TAKE_OVER, "server1 has already taken over");

    ["server2", "server3"].into_iter().for_each(|id| cluster.launch(id));
    for id in ["server2", "server3"] {
        assert_eq!(cluster.await_exit(id), Some(2));
        assert!(run(cluster.server_command(id), "").code(2).stderr.contains("syncnetctl rejoin"));
    }
    for id in ["server2", "server3"] {
        assert!(rejoin(&mut cluster, id).contains("It has no messages or changes"));
        assert_eq!(texts(&cluster, id), texts(&cluster, "server1"));
    }
    assert_eq!(fs::read_dir(cluster.path("server2/set-aside/1/files")).unwrap().count(), 1);
    wait_until("the cluster is healthy", || run(command(&cluster, "check"), "").status.success());
    cluster.kill("server1");
    post(&cluster, "server2", "without the survivor");
}

#[test]
#[ignore = "CI: waits for the end of the grace period"]
fn a_majority_that_has_accepted_messages_retires_only_on_command() {
    let mut cluster = lost_cluster();
    take_over(&mut cluster, "server1");
    cluster.kill("server1");
    diverge(&mut cluster, ["server2", "server3"]);
    cluster.launch("server1");
    ALL.into_iter().for_each(|id| await_dispute(&cluster, id, "has accepted messages or changes"));
    assert_fails(&cluster, "server2", "rejoin", "run `syncnetctl retire` here first");
    at(&cluster, "server2", "retire").code(0);
    assert_eq!(cluster.await_exit("server2"), Some(2));
    assert!(rejoin(&mut cluster, "server2").contains("messages: 1; revocations: 0"));
    assert!(rejoin(&mut cluster, "server3").contains("messages: 1; revocations: 0"));
    assert_eq!(texts(&cluster, "server3"), ["before"]);
    assert_eq!(recover(&mut cluster, "server2/set-aside/1"), ["before", "late"]);
}

#[test]
fn a_retirement_is_undone_and_the_successor_and_its_reader_return_to_the_old_cluster() {
    let mut cluster = lost_cluster();
    start(&mut cluster, &ALL);
    let reader = spawn(cluster.bare_command("syncnet", &["tail", "-s", &cluster.address("server3"), "ops"]));
    wait_until("the reader has the history", || reader.output().contains("before"));
    ALL.into_iter().for_each(|id| cluster.kill(id));
    take_over(&mut cluster, "server3");
    post(&cluster, "server3", "alone");
    wait_until("the reader follows the takeover", || reader.output().contains("alone"));
    for id in ["server1", "server2"] {
        cluster.launch(id);
        assert_eq!(cluster.await_exit(id), Some(2));
    }
    assert_fails(&cluster, "server1", "retire --undo", "still runs on server3");
    cluster.kill("server3");
    ["server1", "server2"].into_iter().for_each(|id| drop(at(&cluster, id, "retire --undo").code(0)));
    start(&mut cluster, &["server1", "server2"]);
    start(&mut cluster, &["server3"]);
    ALL.into_iter().for_each(|id| await_dispute(&cluster, id, "refuses that successor"));
    at(&cluster, "server3", "retire").code(0);
    assert!(rejoin(&mut cluster, "server3").contains("messages: 1;"));
    assert_eq!(texts(&cluster, "server3"), ["before"]);
    post(&cluster, "server3", "undone");
    wait_until("the reader has returned", || reader.output().contains("undone"));
    assert_eq!(recover(&mut cluster, "server3/set-aside/2"), ["before", "alone"]);
}

#[test]
fn only_the_survivor_with_the_most_recent_log_takes_over_and_status_then_describes_its_cluster() {
    let mut cluster = five_servers();
    cluster.kill("server1");
    post(&cluster, "server2", "only the others have this");
    ["server3", "server4", "server5"].into_iter().for_each(|id| cluster.kill(id));
    wait_until("it has no quorum", || run(command(&cluster, "status"), "").stdout.contains("--take-over` on server2"));
    assert_fails(&cluster, "server1", TAKE_OVER, "server2 has a more recent log");
    assert!(!cluster.path("server1/incoming").exists());

    cluster.kill("server2");
    take_over(&mut cluster, "server2");
    // After an undo, a former member keeps running without a quorum.
    cluster.launch("server1");
    assert_eq!(cluster.await_exit("server1"), Some(2));
    cluster.kill("server2");
    at(&cluster, "server1", "retire --undo").code(0);
    cluster.launch("server1");
    start(&mut cluster, &["server2"]);
    await_dispute(&cluster, "server2", "refuses that successor");
    for _ in 0..5 {
        let status = run(command(&cluster, "status"), "").code(2);
        assert!(status.stdout.contains("server1 still runs") && !status.stdout.contains("--take-over"), "{status:?}");
    }
}

#[test]
fn rejoin_waits_for_a_successor_that_is_starting() {
    let mut cluster = lost_cluster();
    at(&cluster, "server1", TAKE_OVER).code(0);
    let rejoining = command_at(&cluster, "server2", "rejoin");
    let rejoining = std::thread::spawn(move || run(rejoining, ""));
    std::thread::sleep(Duration::from_secs(1));
    cluster.launch("server1");
    assert!(rejoining.join().unwrap().code(0).stdout.contains("joins the cluster of server1"));
}

#[test]
fn a_majority_that_has_missed_two_takeovers_is_critical_on_both_sides_until_it_rejoins() {
    let mut cluster = five_servers();
    post(&cluster, "server1", "before");
    cluster.await_applied();
    cluster.kill_all();
    take_over(&mut cluster, "server4");
    rejoin(&mut cluster, "server5");
    let promote = format!("member promote server5 -s {}", cluster.address("server4"));
    wait_until("server5 votes", || run(command(&cluster, &promote), "").status.success());
    cluster.await_applied();
    cluster.kill_all();
    take_over(&mut cluster, "server5");
    start(&mut cluster, &ALL);
    for id in ["server1", "server5"] {
        let is_critical = |line: &str| line.starts_with("syncnet_problem{") && line.ends_with(" 2");
        wait_until(&format!("{id} is critical"), || cluster.get(id, "/metrics").lines().any(is_critical));
    }
    for id in ALL {
        at(&cluster, id, "retire").code(0);
    }
    rejoin(&mut cluster, "server1");
    assert_eq!(texts(&cluster, "server1"), ["before"]);
}

#[test]
fn an_ordinary_restore_retires_nothing_even_if_it_is_of_a_successor() {
    let mut cluster = lost_cluster();
    at(&cluster, "server1", TAKE_OVER).code(0);
    fs::rename(cluster.path("server1"), cluster.path("copy")).unwrap();
    at(&cluster, "server1", "restore --from copy --keep-credentials").code(0);
    start(&mut cluster, &["server1"]);
    start(&mut cluster, &["server2", "server3"]);
    wait_until("server2 has noticed", || cluster.get("server2", "/metrics").contains("{code=\"other_cluster\"} 2"));
    std::thread::sleep(Duration::from_secs(3));
    post(&cluster, "server2", "still here");
    assert!(ALL.into_iter().all(|id| cluster.exit_status(id).is_none()));
}

/// Kills a command after a random time, until one of its runs completes. A server must not start on a half-replaced directory.
fn interrupt(cluster: &mut Cluster, rng: &mut Rng, id: &str, line: &str, is_done: impl Fn(&Cluster) -> bool) {
    for attempt in 0..12 {
        let mut running = spawn(command_at(cluster, id, line));
        std::thread::sleep(Duration::from_micros(rng.below(15_000 << (attempt / 2))));
        running.signal(Signal::KILL);
        if running.finish().status.success() {
            return;
        }
        if cluster.path(id).join("replacing").exists() {
            assert!(!run(cluster.server_command(id), "").status.success());
        } else if is_done(cluster) {
            break;
        }
    }
    at(cluster, id, line).code(0);
}

/// Some servers take over, and all of them return in a random order, with crashes. Whatever retires by itself, the clusters that
/// are left must be critical until the operator has chosen one, and no acknowledged message may be gone.
fn run_seed(seed: u64) {
    let (mut cluster, mut rng, mut order) = (lost_cluster(), Rng::new(seed), ALL);
    rng.shuffle(&mut order);
    let (successors, former) = order.split_at(1 + (seed % 2) as usize);
    let mut acknowledged = BTreeSet::from(["before".to_string()]);
    for id in successors {
        interrupt(&mut cluster, &mut rng, id, TAKE_OVER, |cluster| cluster.path(id).join("takeover").exists());
        start(&mut cluster, &[id]);
        post(&cluster, id, id);
        acknowledged.insert(id.to_string());
        cluster.kill(id);
    }
    let has_diverged = seed % 4 == 2;
    if has_diverged {
        diverge(&mut cluster, [former[0], former[1]]);
        acknowledged.insert("late".to_string());
    }
    for _ in 0..rng.below(8) {
        let id = *rng.pick(&ALL).unwrap();
        end(&mut cluster, id);
        cluster.launch(id);
        std::thread::sleep(Duration::from_millis(rng.below(700)));
    }
    cluster.kill_all();
    ALL.into_iter().for_each(|id| cluster.launch(id));
    successors.iter().for_each(|id| cluster.await_serving(id));
    match (has_diverged, successors.len()) {
        (true, _) => ALL.into_iter().for_each(|id| await_dispute(&cluster, id, "has accepted messages")),
        (false, count) => {
            former.iter().for_each(|id| assert_eq!(cluster.await_exit(id), Some(2), "seed {seed}"));
            successors.iter().filter(|_| count > 1).for_each(|id| await_dispute(&cluster, id, "has taken over too"));
        }
    }
    order[1..].iter().for_each(|id| drop(at(&cluster, id, "retire").code(0)));
    let mut recovered = BTreeSet::from_iter(texts(&cluster, order[0]));
    for id in &order[1..] {
        interrupt(&mut cluster, &mut rng, id, "rejoin", |cluster| cluster.path(id).join("join").exists());
        end(&mut cluster, id);
        start(&mut cluster, &[id]);
        recovered.extend(recover(&mut cluster, &format!("{id}/set-aside/{}", 1 + u8::from(successors.contains(id)))));
    }
    assert_eq!(recovered, acknowledged, "seed {seed}");
    wait_until("the cluster is healthy", || run(command(&cluster, "check"), "").status.success());
}

#[test]
#[ignore = "CI: starts many servers"]
fn seeded_takeovers_with_crashes_and_rivals_lose_nothing() {
    (0..if is_full() { 12 } else { 2 }).for_each(run_seed);
}
