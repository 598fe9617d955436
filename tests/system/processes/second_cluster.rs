//! Restores that would put a second cluster at the addresses of a running one.

use std::fs;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run};

#[track_caller]
fn ctl(cluster: &Cluster, line: &str) -> RunOutput {
    run(cluster.bare_command("syncnetctl", &line.split(' ').collect::<Vec<_>>()), "")
}

fn back_up(cluster: &Cluster) {
    cluster.syncnet(&["send", "ops", "kept"], "").code(0);
    ctl(cluster, "backup create --config cluster.toml backup").code(0);
}

fn restore_in_place(cluster: &mut Cluster, id: &str) {
    cluster.kill(id);
    fs::remove_dir_all(cluster.path(id)).unwrap();
    let line =
        format!("restore --config cluster.toml --from backup --keep-credentials --server-id {id} --data-dir {id}");
    ctl(cluster, &line).code(0);
}

#[track_caller]
fn assert_refused(cluster: &Cluster, id: &str, cause: &str) {
    let refused = run(cluster.server_command(id), "").code(2);
    assert!(refused.stderr.contains(cause) && refused.stderr.contains("--allow-second-cluster"), "{refused:?}");
}

fn start(cluster: &mut Cluster, id: &str, arguments: &[&str]) {
    cluster.server_mut(id).arguments = arguments.iter().map(ToString::to_string).collect();
    cluster.launch(id);
    cluster.await_serving(id);
}

#[test]
fn a_misplaced_restore_is_refused_and_is_reported_if_it_is_forced() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    back_up(&cluster);
    restore_in_place(&mut cluster, "server1");
    (0..2).for_each(|_| assert_refused(&cluster, "server1", "its member server1"));
    start(&mut cluster, "server1", &["--allow-second-cluster"]);
    cluster.kill("server1");
    start(&mut cluster, "server1", &[]);

    let warns = |[first, second]: [&str; 2]| {
        let (first, second) = (cluster.address(first), cluster.address(second));
        let sent = cluster.syncnet(&["send", "--json", "-s", &first, "-s", &second, "ops", "hello"], "").code(0);
        assert_eq!(sent.json().len(), 1);
        sent.stderr.contains("the cluster has changed")
    };
    let (old, new) = (["server2", "server1"], ["server1", "server2"]);
    assert_eq!([old, new, new, old, old].map(warns), [false, true, false, true, false]);
    for [first, second] in [old, new] {
        let line = format!("check -s {} -s {}", cluster.address(first), cluster.address(second));
        let check = ctl(&cluster, &line).code(2);
        assert!(check.stdout.contains("CRITICAL") && check.stdout.contains("different clusters"), "{check:?}");
    }
    ctl(&cluster, "check --config cluster.toml").code(2);
}

#[test]
fn a_spare_copy_and_a_restore_beside_a_minority_start_but_a_second_restore_does_not() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    back_up(&cluster);
    cluster.configure_joiner("spare", "server1", &[]);
    // Its file also lists the running servers.
    let name = cluster.server_mut("spare").config.clone();
    let [own, shared] = [&*name, "cluster.toml"].map(|name| fs::read_to_string(cluster.path(name)).unwrap());
    fs::write(cluster.path(&name), shared + &own[own.rfind("[[server]]").unwrap()..]).unwrap();
    ctl(
        &cluster,
        &format!("restore --config {name} --from backup --keep-credentials --server-id spare --data-dir spare"),
    )
    .code(0);
    start(&mut cluster, "spare", &[]);
    assert_eq!(cluster.history("spare", "ops").len(), 1);

    restore_in_place(&mut cluster, "server3");
    restore_in_place(&mut cluster, "server2");
    start(&mut cluster, "server3", &[]);
    assert_refused(&cluster, "server2", "has already replaced");
}

#[test]
fn members_that_the_file_does_not_list_are_asked_too() {
    let mut cluster = Cluster::start(Options { secret: true, single_server: true, ..Options::default() });
    ["server2", "server3"].into_iter().for_each(|id| cluster.join(id, "server1", &[]));
    ctl(&cluster, "member promote --config cluster.toml server2 server3").code(0);
    back_up(&cluster);
    restore_in_place(&mut cluster, "server1");
    assert_refused(&cluster, "server1", "its member server1");
}
