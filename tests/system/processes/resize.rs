//! Grows, shrinks and replaces a whole cluster under continuous writes, with kills during the changes.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::checker::check;
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::load::Load;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::{package_dir, wait_until};

/// No recorded data directory has this room.
const ROOM: &str = "resize";
/// A planned change pauses writes for well under a second. The rest is a margin for busy machines.
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// Returns `syncnetctl member ARGS --json`, run as the operator.
pub fn member_command(cluster: &Cluster, args: &str) -> Command {
    let args: Vec<_> = ["member", "--json", "--config", "cluster.toml"].into_iter().chain(args.split(' ')).collect();
    cluster.command("syncnetctl", &args)
}

/// Runs a member command, and repeats it while the cluster has no leader or is not ready for the change.
#[track_caller]
pub fn member(cluster: &Cluster, args: &str) -> Value {
    let mut last: Option<RunOutput> = None;
    wait_until(&format!("`member {args}` succeeds"), || {
        let ran = last.insert(run(member_command(cluster, args), ""));
        if !ran.status.success() {
            println!("member {args}: {}", ran.stderr.trim());
        }
        ran.status.success()
    });
    last.unwrap().json().remove(0)
}

/// Waits until the members are exactly these voters, and the last one is the leader.
#[track_caller]
pub fn await_voters(cluster: &Cluster, numbers: &[u32]) {
    let expected: Vec<_> = numbers.iter().map(|n| format!("server{n}")).collect();
    wait_until(&format!("the voters are {expected:?}"), || {
        let list = member(cluster, "list");
        let members = list["members"].as_array().unwrap();
        members.iter().map(|member| member["id"].as_str().unwrap()).eq(&expected)
            && members.iter().all(|member| member["role"] == "voter")
            && list["leader"].as_str() == expected.last().map(String::as_str)
    });
}

struct Trial {
    cluster: Cluster,
    load: Load,
    longest_pause: Duration,
}

impl Trial {
    fn step(&mut self, what: &str, change: impl FnOnce(&mut Cluster)) -> Duration {
        let start = Instant::now();
        change(&mut self.cluster);
        self.load.await_progress(&self.load.mark(), what);
        let pause = self.load.longest_gap(start);
        println!("{what}: took {:?}, longest pause {pause:?}", start.elapsed());
        pause
    }

    fn planned_step(&mut self, what: &str, change: impl FnOnce(&mut Cluster)) {
        self.longest_pause = self.longest_pause.max(self.step(what, change));
    }
}

fn start_joiner(cluster: &mut Cluster, id: &str, via: &str) {
    cluster.configure_joiner(id, via, &[]);
    cluster.launch(id);
}

fn crash(cluster: &mut Cluster, id: &str) {
    cluster.kill(id);
    cluster.launch(id);
}

fn await_joined(cluster: &Cluster, id: &str) {
    wait_until(&format!("{id} has joined"), || cluster.log(id).contains("joined a cluster"));
}

/// Takes a running cluster of one or three servers through 3, 5 and 3 servers, and then replaces all of them. The
/// clients know only the first servers. `old_room` has messages from before.
fn resize(cluster: Cluster, old_room: &str) {
    let old_history = cluster.history("server1", old_room);
    assert!(!old_history.is_empty());
    let load = Load::start_in(&cluster, ROOM, 2, 1);
    load.await_progress(&load.mark(), "before any change");
    let mut trial = Trial { cluster, load, longest_pause: Duration::ZERO };

    if trial.cluster.servers.len() == 1 {
        trial.planned_step("1 to 3", |cluster| {
            ["server2", "server3"].into_iter().for_each(|id| start_joiner(cluster, id, "server1"));
            await_voters(cluster, &[1, 2, 3]);
        });
    }
    trial.step("3 to 5, killing the leader and a joiner", |cluster| {
        start_joiner(cluster, "server4", "server3");
        await_joined(cluster, "server4");
        start_joiner(cluster, "server5", "server2");
        crash(cluster, "server3");
        await_joined(cluster, "server5");
        crash(cluster, "server5");
        await_voters(cluster, &[1, 2, 3, 4, 5]);
    });
    trial.planned_step("5 to 3, removing the leader", |cluster| {
        member(cluster, "remove server4 server5");
        assert_eq!(["server4", "server5"].map(|id| cluster.await_exit(id)), [Some(0); 2]);
        await_voters(cluster, &[1, 2, 3]);
    });
    trial.planned_step("replacing server1", |cluster| {
        cluster.join("server6", "server1", &[]);
        member(cluster, "replace server1 server6");
        assert_eq!(cluster.await_exit("server1"), Some(0));
        await_voters(cluster, &[2, 3, 6]);
    });
    trial.step("replacing server2, killing the leader", |cluster| {
        cluster.join("server7", "server2", &[]);
        let interrupted = spawn(member_command(cluster, "replace server2 server7"));
        wait_until("the change has begun", || cluster.log("server6").contains("started to remove server2"));
        // It restarts with a --join address that no longer exists.
        crash(cluster, "server6");
        drop(interrupted);
        member(cluster, "replace server2 server7");
        assert_eq!(cluster.await_exit("server2"), Some(0));
        await_voters(cluster, &[3, 6, 7]);
    });
    trial.step("replacing server3 after it was killed", |cluster| {
        cluster.kill("server3");
        cluster.join("server8", "server6", &[]);
        member(cluster, "replace server3 server8");
        await_voters(cluster, &[6, 7, 8]);
        cluster.launch("server3");
        assert_eq!(cluster.await_exit("server3"), Some(0), "it learns of its removal");
    });

    let Trial { cluster, mut load, longest_pause } = trial;
    println!("longest pause of a planned change: {longest_pause:?}");
    assert!(longest_pause < PAUSE_MAX);
    let survivors = ["server6", "server7", "server8"];
    let violations = check(&mut load, || survivors.map(|id| (id.to_string(), cluster.history(id, ROOM))).into());
    assert!(violations.is_empty(), "{violations:#?}");
    for id in survivors {
        assert_eq!(cluster.history(id, old_room), old_history, "{id}");
    }
}

/// Joiners receive both log entries and checkpoints.
const LOG: &str = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 200";

#[test]
fn a_new_cluster_is_resized_and_replaced_without_losing_a_message() {
    let options = Options { cluster: LOG, secret: true, single_server: true, unicast: true, ..Options::default() };
    let cluster = Cluster::start(options);
    cluster.syncnet(&["send", "ops"], "before\n").code(0);
    resize(cluster, "ops");
}

fn resize_release(archive: &str, single_server: bool, old_room: &str) {
    let mut cluster = Cluster::configured(Options { cluster: LOG, secret: true, single_server, ..Options::default() });
    let archive = package_dir().join("tests/system/release").join(archive);
    assert!(isolated("tar").arg("-xzf").arg(archive).current_dir(cluster.path("")).status().unwrap().success());
    // The recorded users still hold their names.
    cluster.user = "newcomer";
    cluster.launch_all();
    cluster.await_leader(if single_server { "server1" } else { "server3" });
    resize(cluster, old_room);
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn a_cluster_of_the_first_release_is_resized_and_replaced() {
    resize_release("three.tar.gz", false, "ops");
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn a_server_of_the_second_release_is_resized_and_replaced() {
    resize_release("30973f4/data.tar.gz", true, "lobby");
}
