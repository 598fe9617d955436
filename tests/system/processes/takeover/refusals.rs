//! What keeps two clusters from accepting writes, and one working cluster from being stopped.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::*;

fn rotate_the_secret_without_server1(cluster: &mut Cluster) {
    let rotated = fs::read_to_string(cluster.path("cluster.toml")).unwrap().replace("cluster.secret", "rotated.secret");
    fs::write(cluster.path("rotated.toml"), rotated).unwrap();
    run(cluster.bare_command("syncnetctl", &["secret", "rotated.secret"]), "").code(0);
    ["server2", "server3"].into_iter().for_each(|id| cluster.server_mut(id).config = "rotated.toml".into());
}

#[test]
fn servers_with_another_secret_count_as_alive() {
    let mut cluster = lost_cluster();
    rotate_the_secret_without_server1(&mut cluster);
    start(&mut cluster, &["server2", "server3"]);
    assert_fails(&cluster, "server1", TAKE_OVER, "cluster secret is not accepted by server2, server3");

    let forced = at(&cluster, "server1", "restore --take-over --force").code(0);
    assert!(forced.stdout.contains("do not retire by themselves"), "{forced:?}");
    start(&mut cluster, &["server1"]);
    await_dispute(&cluster, "server1", "lacks this cluster's secret");
}

#[test]
fn status_advises_no_takeover_beside_servers_that_reject_it() {
    let options = Options { secret: true, cluster: "[chat]\nauth = \"closed\"", ..Options::default() };
    let mut cluster = Cluster::start(options);
    cluster.kill_all();
    rotate_the_secret_without_server1(&mut cluster);
    cluster.launch("server1");
    start(&mut cluster, &["server2", "server3"]);
    let status = await_status(&cluster, "do not take over").stdout;
    assert!(status.contains("copy the current ones") && !status.contains("--take-over"), "{status}");
}

/// The survivor has the lowest ring position, so the others would otherwise wait for it to dial.
#[test]
fn returning_servers_retire_before_they_elect_a_leader() {
    let mut cluster = lost_cluster();
    take_over(&mut cluster, "server1");
    let before = ["server2", "server3"].map(|id| cluster.log(id).len());
    ["server2", "server3"].into_iter().for_each(|id| cluster.launch(id));
    for (id, before) in ["server2", "server3"].into_iter().zip(before) {
        assert_eq!(cluster.await_exit(id), Some(2));
        let log = cluster.log(id).split_off(before);
        assert!(!log.contains("leader"), "{log}");
    }
}

#[test]
fn the_only_voter_retires_for_a_learner_that_has_taken_over() {
    let mut cluster = lost_cluster();
    take_over(&mut cluster, "server1");
    rejoin(&mut cluster, "server2");
    post(&cluster, "server2", "through the learner");
    wait_until("server2 has stored whom the cluster awaits", || cluster.path("server2/takeover").exists());
    cluster.kill_all();
    let second = at(&cluster, "server2", TAKE_OVER).code(0);
    assert!(second.stderr.contains("server2 was no voter") && second.stdout.contains("retire when"), "{second:?}");
    start(&mut cluster, &["server2"]);
    cluster.launch("server1");
    assert_eq!(cluster.await_exit("server1"), Some(2));
    await_status(&cluster, "run `syncnetctl rejoin` on server1, server3");
}

#[test]
fn the_old_servers_retire_for_a_cluster_whose_survivor_was_replaced() {
    let mut cluster = lost_cluster();
    take_over(&mut cluster, "server1");
    cluster.join("server4", "server1", &[]);
    let replace = format!("member replace server1 server4 -s {}", cluster.address("server1"));
    run(command(&cluster, &replace), "").code(0);
    end(&mut cluster, "server1");
    for id in ["server2", "server3"] {
        cluster.launch(id);
        assert_eq!(cluster.await_exit(id), Some(2));
    }
    assert!(rejoin(&mut cluster, "server2").contains("joins the cluster of server4"));
    assert_eq!(texts(&cluster, "server2"), ["before"]);
}

#[test]
#[ignore = "CI: waits for a quorum that does not come"]
fn the_only_working_cluster_retires_only_by_force_and_can_undo_that() {
    let mut cluster = lost_cluster();
    take_over(&mut cluster, "server1");
    cluster.launch("server2");
    assert_eq!(cluster.await_exit("server2"), Some(2));
    assert_fails(&cluster, "server2", "retire --undo", "specify --force");
    at(&cluster, "server2", "retire --undo --force").code(0);
    cluster.launch("server2");
    await_dispute(&cluster, "server1", "refuses that successor");
    assert_fails(&cluster, "server1", "retire", "run `syncnetctl restore --take-over` on server2");
    post(&cluster, "server1", "still here");

    at(&cluster, "server1", "retire --force").code(0);
    assert_eq!(cluster.await_exit("server1"), Some(2));
    at(&cluster, "server1", "retire --undo").code(0);
    start(&mut cluster, &["server1"]);
    assert_eq!(texts(&cluster, "server1"), ["before", "still here"]);
}

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: PathBuf| match path.is_dir() {
        true => contents(&path).into_iter().chain([(path, Vec::new())]).collect(),
        false => vec![(path.clone(), fs::read(path).unwrap())],
    };
    paths.flat_map(read).collect()
}

#[test]
fn a_dry_run_says_what_would_be_lost_and_changes_nothing() {
    let mut cluster = lost_cluster();
    start(&mut cluster, &["server2", "server3"]);
    post(&cluster, "server2", "only the others have this");
    cluster.kill_all();
    let before = ALL.map(|id| contents(&cluster.path(id)));
    let dry = at(&cluster, "server1", "restore --take-over --dry-run").code(0);
    assert!(dry.stdout.starts_with("Nothing was changed.") && dry.stdout.contains("readable messages: 1;"), "{dry:?}");
    assert!(dry.stderr.contains("would be undone") && dry.stderr.contains("may be lost"), "{dry:?}");
    assert!(contents(&cluster.path("server1")) == before[0]);

    cluster.launch("server1");
    let status = await_status(&cluster, "--take-over` on server1").stdout;
    assert!(status.contains("will return, wait") && status.contains("--dry-run"), "{status}");
    let while_running = at(&cluster, "server1", "restore --take-over --dry-run --json").code(0).json().remove(0);
    assert_eq!((&while_running["dry_run"], cluster.exit_status("server1")), (&json!(true), None));
    cluster.kill("server1");
    take_over(&mut cluster, "server1");
    assert!(at(&cluster, "server2", "rejoin --dry-run").code(0).stdout.contains("messages: 1; revocations: 0"));
    assert!(contents(&cluster.path("server2")) == before[1]);

    fs::remove_dir_all(cluster.path("server3")).unwrap();
    let rebuilt = at(&cluster, "server3", "rejoin");
    assert!(!rebuilt.status.success() && rebuilt.stderr.contains("--join"), "{rebuilt:?}");
}
