//! Takes over and rejoins between the latest release and this version, with the real programs of both.

use std::fs;
use std::path::Path;

use super::{levels, released_programs};
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

const OTHERS: [&str; 2] = ["server2", "server3"];

fn ctl(cluster: &mut Cluster, programs: &Path, line: &str) -> RunOutput {
    cluster.programs = programs.to_path_buf();
    run(cluster.bare_command("syncnetctl", &Vec::from_iter(line.split(' ').chain(["--config", "cluster.toml"]))), "")
}

/// server1 takes over with the programs `survivor`. The others retire and rejoin with `returning`.
fn take_over_and_rejoin(survivor: &Path, returning: &Path) {
    let mut cluster = Cluster::configured(Options { secret: true, ..Options::default() });
    cluster.programs = returning.to_path_buf();
    let programs = [("server1", survivor), ("server2", returning), ("server3", returning)];
    cluster.server_programs = programs.map(|(id, programs)| (id.to_string(), programs.to_path_buf())).into();
    cluster.launch_all();
    cluster.await_leader("server3");
    let level = levels(&cluster, "server1").0;
    fs::write(cluster.path("notes.txt"), "a file").unwrap();
    cluster.syncnet(&["send", "--file", "notes.txt", "ops"], "").code(0);
    wait_until("server1 has the file", || cluster.path("server1/files").read_dir().is_ok_and(|it| it.count() > 0));
    cluster.await_applied();
    ctl(&mut cluster, returning, "backup create backup").code(0);
    cluster.kill("server1");
    cluster.syncnet(&["send", "ops", "only the others have this"], "").code(0);
    cluster.kill_all();

    ctl(&mut cluster, survivor, "restore --take-over --server-id server1 --data-dir server1").code(0);
    cluster.launch("server1");
    cluster.await_serving("server1");
    cluster.syncnet(&["send", "ops", "alone"], "").code(0);
    ctl(&mut cluster, &current_build(), "backup create --verify backup").code(0);
    for id in OTHERS {
        cluster.launch(id);
        assert_eq!(cluster.await_exit(id), Some(2), "{id} retires");
        let rejoined = ctl(&mut cluster, returning, &format!("rejoin --server-id {id} --data-dir {id}")).code(0);
        assert!(rejoined.stdout.contains("messages: 1;"), "{rejoined:?}");
        cluster.launch(id);
        cluster.await_serving(id);
    }
    wait_until("all three vote", || ctl(&mut cluster, returning, "member list").stdout.contains("\n3 voters"));
    for programs in [survivor, returning] {
        wait_until("the cluster is healthy", || ctl(&mut cluster, programs, "check").status.success());
    }
    assert_eq!(levels(&cluster, "server1").0, level);

    cluster.kill("server1");
    cluster.syncnet(&["send", "ops", "without the survivor"], "").code(0);
    for id in OTHERS {
        let messages = cluster.messages(id, "ops");
        assert_eq!(messages.texts("text")[1..], ["alone", "without the survivor"]);
        let file = &messages.json()[0]["attachment"]["id"];
        assert_eq!(cluster.get(id, &format!("/api/v1/files/{file}")), "a file");
    }
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn the_release_rejoins_a_survivor_of_this_version() {
    take_over_and_rejoin(&current_build(), &released_programs());
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn this_version_rejoins_a_survivor_of_the_release() {
    take_over_and_rejoin(&released_programs(), &current_build());
}
