//! Writes a [`Recording`] with the programs of its release. `scripts/release/record_release.sh` runs this.

use std::fs;
use std::path::Path;

use syncnet::chat::State;

use super::recording::{
    LEADER, MEMBERS, Recording, four_servers, reserve_addresses, start, syncnet_at_home, syncnetctl,
};
use super::replay::checkpoints;
use super::{conversation, transcript};
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::run;
use crate::support::wait_until;

const SETTINGS: &str = "[cluster]\nname = \"test\"\nsecret_file = \"cluster.secret\"\n\
                        [log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 300\n";

#[test]
#[ignore = "writes tests/system/release"]
fn record() {
    let (recording, programs) = Recording::selected().expect("a release from scripts/release/record_release.sh");
    let mut single = recording.single_server(&programs);
    start(&mut single);
    transcript::record(&recording.file("activity.txt"), &single);

    let _addresses = reserve_addresses();
    record_archives(&recording, &programs);
    let mut cluster = recording.unpack(&programs);
    start(&mut cluster);
    transcript::record(&recording.file("contents.txt"), &cluster);
    let native = conversation::record(&recording.read("native.txt"), &cluster.address("server1"));
    fs::write(recording.file("native.txt"), native).expect("a writable directory");

    // The ports of a restored server vary, so its member list cannot be recorded.
    let contents = recording.read("contents.txt");
    let requests: String = contents.split_inclusive('\n').filter(|line| !line.contains(" member list ")).collect();
    fs::write(recording.file("restored.txt"), requests).expect("a writable directory");
    transcript::record(&recording.file("restored.txt"), &recording.restore(&programs));
}

fn record_archives(recording: &Recording, programs: &Path) {
    let mut cluster = four_servers(programs);
    let sections: Vec<String> = cluster.servers.iter().enumerate().map(|(ring, server)| server.section(ring)).collect();
    let settings = recording.settings_with_receiver();
    let configure = |cluster: &Cluster, rings: &[usize], settings: &str| {
        let servers: String = rings.iter().map(|&ring| sections[ring].as_str()).collect();
        fs::write(cluster.path("cluster.toml"), format!("{SETTINGS}{servers}{settings}"))
            .expect("a writable directory");
    };
    let mut joiner = cluster.servers.pop().expect("a server");
    configure(&cluster, &[0, 1, 2], &settings);
    start(&mut cluster);
    // Only the effects of the requests matter here, so the responses go into a copy.
    fs::copy(recording.file("activity.txt"), cluster.path("activity.txt")).expect("a writable directory");
    transcript::record(&cluster.path("activity.txt"), &cluster);
    take_over(&mut cluster);
    syncnetctl(&cluster, "backup create --config cluster.toml backup");

    configure(&cluster, &[0, 2, 3], &settings);
    joiner.arguments = vec!["--join".into(), cluster.address("server1"), "--replica".into()];
    cluster.servers.push(joiner);
    cluster.launch(LEADER);
    cluster.await_serving(LEADER);
    syncnetctl(&cluster, "member replace --config cluster.toml server2 server4");
    cluster.await_exit("server2");
    cluster.servers.remove(1);
    cluster.await_leader(LEADER);
    syncnetctl(&cluster, "room move --config cluster.toml ops server3");
    log_in(&cluster);

    // The last checkpoint must contain all of the activity.
    let last_checkpoint = || checkpoints(&cluster).last().map(State::applied);
    let before = last_checkpoint();
    wait_until("a checkpoint is written", || {
        cluster.syncnet(&["send", "filler"], &"until the checkpoint\n".repeat(20)).code(0);
        last_checkpoint() > before
    });
    syncnetctl(&cluster, "backup create --config cluster.toml backup");
    for id in MEMBERS {
        assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
    }
    configure(&cluster, &[0, 2, 3], &recording.settings());
    let data = [&MEMBERS[..], &["cluster.toml", "home", "key"]].concat();
    for (archive, contents) in [("data.tar.gz", data), ("backup.tar.gz", vec!["backup", "key"])] {
        let mut tar = isolated("tar");
        tar.args(["-I", "gzip -9", "-cf"]).arg(recording.file(archive)).args(contents).current_dir(cluster.path(""));
        run(tar, "").code(0);
    }
}

/// Lets `server1` take over after the other two have failed, and lets those rejoin.
fn take_over(cluster: &mut Cluster) {
    let run_at = |cluster: &Cluster, id: &str, line: &str| {
        let line = format!("{line} --config cluster.toml --server-id {id} --data-dir {id}");
        run(cluster.bare_command("syncnetctl", &Vec::from_iter(line.split(' '))), "").code(0);
    };
    cluster.await_applied();
    cluster.kill_all();
    for (id, line) in [("server1", "restore --take-over"), ("server2", "rejoin"), ("server3", "rejoin")] {
        if line == "rejoin" {
            cluster.launch(id);
            assert_eq!(cluster.await_exit(id), Some(2), "{id} should retire");
        }
        run_at(cluster, id, line);
        cluster.launch(id);
        cluster.await_serving(id);
    }
    wait_until("all three vote", || {
        syncnetctl(cluster, "member list --config cluster.toml").stdout.contains("3 voters")
    });
    cluster.await_leader("server3");
}

/// Fills `clusters.toml` by logging in to a temporary cluster with a pinned certificate, and then to `cluster`.
fn log_in(cluster: &Cluster) {
    let tls = "[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
    let mut other = Cluster::configured(Options { cluster: tls, single_server: true, ..Options::default() });
    other.programs.clone_from(&cluster.programs);
    let pin = syncnetctl(&other, "cert --json --config cluster.toml").texts("pin").remove(0);
    start(&mut other);
    fs::write(cluster.path("password"), "password of cleo").expect("a writable directory");
    let (login, address) = ("login --new --label laptop --password-file password", other.address("server1"));
    syncnet_at_home(cluster, &format!("{login} -s {address} --tls {pin} cleo"));
    fs::write(cluster.path("home/pinned"), format!("{address} {pin}")).expect("a writable directory");
    syncnet_at_home(cluster, &format!("{login} -s {} cleo", cluster.address("server1")));
    syncnet_at_home(cluster, "token new ci");
}
