//! Tests ordering by room homes, and `syncnetctl room`, against real servers.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::process::Signal;
use serde_json::{Value, json};
use syncnet::model::{Operation, Outcome, RoomChange, RoomOrdering};

use super::accounts::operator;
use super::faults::{assert_all_acknowledged, assert_all_have, lines};
use super::private_rooms::{RawClient, syncnet};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, Running, run};
use crate::support::wait_until;

const IDS: [&str; 3] = ["server1", "server2", "server3"];
/// Each is created at the server with the same index.
const ROOMS: [&str; 3] = ["ops", "dev", "qa"];

fn room(cluster: &Cluster, args: &[&str]) -> RunOutput {
    operator(cluster, &[&["room"], args, &["--timeout", "60"]].concat())
}

fn describe(cluster: &Cluster, name: &str) -> Value {
    room(cluster, &["list", "--json"]).code(0).json().into_iter().find(|room| room["name"] == name).unwrap_or_default()
}

fn await_homes(cluster: &Cluster) {
    let has_returned = |(name, id): (&str, &str)| describe(cluster, name)["ordered_by"] == id;
    wait_until("all rooms are ordered by their homes", || ROOMS.into_iter().zip(IDS).all(has_returned));
}

fn create_rooms(cluster: &Cluster) {
    for (name, id) in ROOMS.into_iter().zip(IDS) {
        cluster.syncnet(&["send", "--only", "-s", &cluster.address(id), name, "line 1"], "").code(0);
    }
}

fn start() -> Cluster {
    let cluster = Cluster::start(Options { cluster: "ordering = \"home\"", ..Options::default() });
    create_rooms(&cluster);
    await_homes(&cluster);
    cluster
}

/// Runs `action` while each sender gets a line every 10 ms, from `line 2` on. Returns the number of the last line.
fn while_sending(senders: &mut [Running], action: impl FnOnce()) -> usize {
    /// Ends the sending even if the action panics.
    struct Stop<'a>(&'a AtomicBool);
    impl Drop for Stop<'_> {
        fn drop(&mut self) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let sending = scope.spawn(|| {
            let mut last = 1;
            while !is_done.load(Ordering::Relaxed) {
                last += 1;
                senders.iter_mut().for_each(|sender| sender.write_stdin(&format!("line {last}\n")));
                std::thread::sleep(Duration::from_millis(10));
            }
            last
        });
        let stop = Stop(&is_done);
        action();
        drop(stop);
        sending.join().expect("the sending thread")
    })
}

fn metric(cluster: &Cluster, id: &str, name: &str) -> u64 {
    let page = cluster.get(id, "/metrics");
    let value = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok());
    value.unwrap_or_else(|| panic!("no {name} in {page}"))
}

/// `scripts/bench/homes.sh` checks the length of the pauses.
#[test]
fn three_homes_take_writes_while_each_server_is_killed_in_turn() {
    let mut cluster = start();
    // Each sender starts at a server that is not its room's home.
    let sender =
        |n: usize| cluster.spawn_syncnet(&["send", "--json", "-s", &cluster.address(IDS[(n + 1) % 3]), ROOMS[n]]);
    let mut senders = [0, 1, 2].map(sender);
    let last = while_sending(&mut senders, || {
        for (name, id) in ROOMS.into_iter().zip(IDS) {
            wait_until("the home orders messages", || metric(&cluster, id, "syncnet_home_operations_total") > 20);
            cluster.kill(id);
            wait_until("the leader stands in", || describe(&cluster, name)["ordered_by"] != id);
            assert_eq!(describe(&cluster, name)["home"], id);
            let status = cluster.status(&[]).stdout;
            assert!(status.contains(&format!("{id} 1 (the leader stands in)")), "{status}");
            cluster.launch(id);
            cluster.await_leader("server3");
            await_homes(&cluster);
        }
    });
    for (sender, name) in senders.into_iter().zip(ROOMS) {
        assert_all_acknowledged(sender.wait(), last - 1);
        assert_all_have(&cluster, name, &lines(1, last));
    }
}

#[test]
fn rooms_move_and_the_ordering_switches_under_load() {
    let cluster = Cluster::start(Options::default());
    create_rooms(&cluster);
    let listed = describe(&cluster, "ops");
    assert_eq!((&listed["home"], &listed["ordered_by"]), (&json!("server1"), &json!("server3")));
    assert!(room(&cluster, &["move", "ops", "server2"]).code(1).stderr.contains("cluster.ordering home"));
    assert!(!cluster.status(&[]).stdout.contains("Rooms"));

    let mut senders = [cluster.spawn_syncnet(&["send", "--json", "-s", &cluster.address("server2"), "ops"])];
    let switch = |value| operator(&cluster, &["config", "set", "ordering", value, "--timeout", "60"]).code(0);
    let last = while_sending(&mut senders, || {
        switch("home");
        await_homes(&cluster);
        for id in ["server2", "server3", "server1"] {
            let before = metric(&cluster, id, "syncnet_home_operations_total");
            let moved = room(&cluster, &["move", "OPS", id, "--json"]).code(0).json();
            assert_eq!(moved, [json!({"name": "OPS", "home": id, "deleted": false})]);
            assert_eq!(describe(&cluster, "ops")["home"], id);
            wait_until("the new home orders", || metric(&cluster, id, "syncnet_home_operations_total") > before);
        }
        let status = &cluster.status(&["--json"]).json()[0]["homes"];
        assert_eq!(status["transactions"], json!({"committed": 3, "aborted": 0, "open": 0}));
        assert_eq!(
            status["servers"][2],
            json!({"server": "server3", "home_rooms": 1, "ordered_rooms": 2, "is_active": true})
        );
        switch("leader");
    });
    let [sender] = senders;
    assert_all_acknowledged(sender.wait(), last - 1);
    assert_all_have(&cluster, "ops", &lines(1, last));
    assert!(operator(&cluster, &["audit"]).code(0).stdout.contains("moved the room ops to server2"));
    assert!(room(&cluster, &["delete", "qa"]).code(0).stdout.contains("deleted"));
}

#[test]
fn an_abort_names_the_server_and_a_deletion_reaches_all_servers() {
    let mut cluster = start();
    cluster.signal("server2", Signal::STOP);
    let aborted = room(&cluster, &["move", "ops", "server2"]).code(1);
    assert!(aborted.stderr.contains("the room is unchanged: server2 "), "{aborted:?}");
    cluster.kill("server2");
    assert_eq!(describe(&cluster, "ops")["home"], "server1");
    assert_eq!(metric(&cluster, "server1", "syncnet_room_transactions_total{outcome=\"aborted\"}"), 1);
    let time_ms = cluster.status(&["--json"]).json()[0]["homes"]["last_abort_ms"].as_i64().unwrap();
    assert!((0..600_000).contains(&(jiff::Timestamp::now().as_millisecond() - time_ms)));
    for (args, cause) in [
        (&["move", "ops", "server9"][..], "choose one of server1, server2, server3"),
        (&["move", "nothing", "server1"], "no such room"),
        (&["delete", "lobby"], "cannot be deleted"),
    ] {
        assert!(room(&cluster, args).code(1).stderr.contains(cause), "{args:?}");
    }
    // The home of `dev` is down, and takes no part.
    wait_until("the leader stands in", || describe(&cluster, "dev")["ordered_by"] == "server3");
    room(&cluster, &["delete", "dev"]).code(0);
    cluster.launch("server2");
    cluster.await_leader("server3");
    for id in IDS {
        assert!(cluster.tail(id, "dev", 0, &[]).code(1).stdout.is_empty());
    }
}

#[test]
fn private_rooms_stay_hidden_and_their_owners_delete_them() {
    let cluster = start();
    let [ann, eve] = ["ann", "eve"].map(|name| {
        syncnet(&cluster, name, &["login", "--new", name]);
        syncnet(&cluster, name, &["token", "new", "--scope", "all", "test"])
    });
    let room_as = |token: &str, args: &[&str]| {
        let mut command = cluster.command("syncnetctl", &[&["room"], args, &["--timeout", "60"]].concat());
        command.env("SYNCNET_TOKEN", token);
        run(command, "")
    };
    let counts = || cluster.status(&["--json"]).json()[0]["homes"]["servers"].clone();
    let before = counts();
    let mut owner = RawClient::open(&cluster, "server2", "ann", &ann);
    let created = owner.perform(Operation::Gather { name: Some("plans".into()), people: Vec::new() });
    let Outcome::Room { room: id, .. } = created else { panic!("{created:?}") };

    let own = room_as(&ann, &["list", "--json"]).code(0).json().pop();
    let expected =
        json!({"name": "plans", "home": "server2", "ordered_by": "server2", "visibility": "private", "id": id});
    assert_eq!(own, Some(expected));
    assert_eq!(counts(), before);
    for listed in [room_as(&eve, &["list"]), room(&cluster, &["list"])] {
        assert!(!listed.code(0).stdout.contains("plans"));
    }
    for run in
        [&|args: &[&str]| room_as(&eve, args), &|args: &[&str]| room(&cluster, args)] as [&dyn Fn(&[&str]) -> _; 2]
    {
        assert_eq!(run(&["delete", "plans"]).code(1).stderr, run(&["delete", "nothing"]).stderr);
    }
    for args in [&["delete", "ops"][..], &["move", "ops", "server2"]] {
        assert!(room_as(&eve, args).code(1).stderr.contains("permission denied"));
    }
    assert_eq!(owner.perform(Operation::Change { room: id, change: RoomChange::Deleted }), Outcome::Done);
    assert_eq!(metric(&cluster, "server2", "syncnet_room_transactions_total{outcome=\"committed\"}"), 1);
    assert!(!room_as(&ann, &["list"]).code(0).stdout.contains("plans"));
}

#[test]
fn the_example_configuration_orders_by_homes() {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("conf/homes.toml");
    let config = syncnet::config::read(&path).expect("a valid file").config;
    assert_eq!((config.ordering, config.servers.len()), (RoomOrdering::Home, 3));
}
