//! What goes on after a takeover: logins, pipes, pages, backups and files.

use std::collections::BTreeMap;

use super::*;
use crate::processes::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::copies::{has_exactly, sample};

fn ctl(cluster: &Cluster, line: &str) -> RunOutput {
    run(command(cluster, line), "")
}

/// Takes over on a server that is running.
fn restart_and_take_over(cluster: &mut Cluster, id: &str) {
    cluster.kill_all();
    take_over(cluster, id);
}

fn rejoin_the_others(cluster: &mut Cluster) {
    ["server2", "server3"].into_iter().for_each(|id| drop(rejoin(cluster, id)));
    await_three_voters(cluster);
}

#[test]
fn a_login_that_was_used_only_with_the_survivor_outlasts_it() {
    let (mut cluster, laptop) = (launch_with_ann(configure_secure(false)), Laptop::new());
    laptop.log_in(&cluster);
    laptop.run("syncnet send ops before").code(0);
    cluster.kill_all();
    at(&cluster, "server1", TAKE_OVER).code(0);
    cluster.launch("server1");
    laptop.run("syncnet send ops alone").code(0);
    assert_eq!(laptop.run("syncnet send ops again").code(0).stderr, "", "cron would mail a warning");
    for id in ["server2", "server3"] {
        at(&cluster, id, "rejoin").code(0);
        cluster.launch(id);
    }
    await_three_voters(&cluster);
    cluster.kill("server1");
    laptop.run("syncnet send ops after").code(0);
}

#[test]
#[ignore = "CI: waits until the outage is announced"]
fn queued_lines_survive_a_restart_of_the_survivor_and_the_takeover() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let mut pipe = cluster.spawn_syncnet(&["send", "ops"]);
    pipe.write_stdin("before\n");
    wait_until("the line is posted", || cluster.tail("server1", "ops", 0, &[]).lines().len() == 1);
    ["server2", "server3"].into_iter().for_each(|id| cluster.kill(id));
    await_status(&cluster, "--take-over` on server1");
    // A line that is sent before the server announces the outage may have been posted.
    std::thread::sleep(Duration::from_secs(8));
    pipe.write_stdin("one\ntwo\n");
    wait_until("the pipe knows of the outage", || pipe.errors().contains("quorum"));
    cluster.kill("server1");
    cluster.launch("server1");
    // The pipe must have the time to reconnect.
    std::thread::sleep(Duration::from_secs(3));
    restart_and_take_over(&mut cluster, "server1");
    pipe.wait().code(0);
    assert_eq!(texts(&cluster, "server1"), ["before", "one", "two"]);
}

/// Returns the title of each page that no request has resolved.
fn open_pages(pager: &Receiver) -> Vec<String> {
    let mut open = BTreeMap::new();
    for page in pager.all().iter().map(|request| request.json()["data"].clone()) {
        match page["event"] == "triggered" {
            true => open.insert(page["key"].to_string(), format!("{}: {}", page["title"], page["text"])),
            false => open.remove(&page["key"].to_string()),
        };
    }
    open.into_values().collect()
}

fn paged_cluster(pager: &Receiver) -> Cluster {
    let settings = "[health]\nnotify = true\n[delivery]\noutage_endpoint = 'pager'\n";
    let settings = format!("{settings}{}on_resolved = {{}}\n", endpoint("pager", &pager.url));
    launch(Cluster::configured(Options { secret: true, ..Options::default() }), &settings)
}

#[test]
#[ignore = "full tier: waits for pages, which take minutes"]
fn the_emergency_page_ends_with_the_takeover_and_the_page_about_one_copy_with_the_rejoin() {
    let pager = Receiver::start();
    let mut cluster = paged_cluster(&pager);
    ["server2", "server3"].into_iter().for_each(|id| cluster.kill(id));
    let key = pager.expect("quorum_lost", 200).json()["data"]["key"].clone();
    wait_until("the page is recorded", || cluster.path("server1/outage").exists());
    restart_and_take_over(&mut cluster, "server1");
    assert_eq!(pager.expect("quorum_restored", 200).json()["data"]["key"], key);
    pager.expect("tolerates no failure", 200);
    assert_eq!(open_pages(&pager).len(), 1, "{:?}", open_pages(&pager));
    rejoin_the_others(&mut cluster);
    std::thread::sleep(Duration::from_secs(60));
    wait_until("no page is open", || open_pages(&pager).is_empty());
}

#[test]
fn the_status_names_the_next_step_until_the_takeover_is_over() {
    let pager = Receiver::start();
    let mut cluster = paged_cluster(&pager);
    post(&cluster, "server1", "before");
    let back_up = |cluster: &Cluster| ctl(cluster, "backup create --verify --scheduled backup").code(0);
    back_up(&cluster);
    restart_and_take_over(&mut cluster, "server1");
    pager.expect("tolerates no failure", 200);
    let status = await_status(&cluster, "no backup since the takeover").code(0).stdout;
    assert!(status.contains("run `syncnetctl rejoin` on server2, server3"), "{status}");
    post(&cluster, "server1", "alone");
    assert!(back_up(&cluster).stderr.contains("continues with a new generation"));
    assert!(!ctl(&cluster, "status").stdout.contains("no backup"));
    assert_eq!(recover(&mut cluster, "backup"), ["before", "alone"]);

    rejoin(&mut cluster, "server2");
    await_status(&cluster, "run `syncnetctl rejoin` on server3");
    assert!(ctl(&cluster, "member remove server3").code(0).stdout.contains("server3 is no longer awaited"));
    cluster.kill_all();
    start(&mut cluster, &["server1", "server2"]);
    await_status(&cluster, "add another server, or run `syncnetctl member promote server2`");
    ctl(&cluster, "member promote server2").code(0);
    wait_until("the takeover is over", || !ctl(&cluster, "status").stdout.contains("takeover"));
}

#[test]
fn a_failing_scheduled_backup_or_verification_is_a_problem_until_it_succeeds() {
    let cluster = Cluster::start(Options { secret: true, single_server: true, ..Options::default() });
    fs::write(cluster.path("backup"), "not a directory").unwrap();
    ctl(&cluster, "backup create backup").code(1);
    ctl(&cluster, "check").code(0);
    ctl(&cluster, "backup create --scheduled backup").code(1);
    assert!(await_status(&cluster, "the scheduled backup on").code(1).stdout.contains("run the job again"));
    fs::remove_file(cluster.path("backup")).unwrap();
    ctl(&cluster, "backup create --scheduled backup").code(0);
    wait_until("the problem is over", || ctl(&cluster, "check").status.success());

    fs::rename(cluster.path("backup"), cluster.path("unmounted")).unwrap();
    ctl(&cluster, "backup verify --scheduled backup").code(3);
    await_status(&cluster, "the scheduled verification of the backup on").code(1);
    ctl(&cluster, "backup verify --scheduled unmounted").code(0);
    wait_until("the problem is over", || ctl(&cluster, "check").status.success());
}

#[test]
fn a_file_that_the_survivor_lacks_returns_with_a_server_that_has_it() {
    let (mut cluster, file) = (Cluster::start(Options { secret: true, ..Options::default() }), sample(1, 1000));
    fs::write(cluster.path("dump"), &file).unwrap();
    cluster.syncnet(&["send", "--file", "dump", "ops"], "").code(0);
    let have_it = |cluster: &Cluster| ALL.iter().all(|id| has_exactly(cluster, id, std::slice::from_ref(&file)));
    wait_until("all have the file", || have_it(&cluster));
    cluster.await_applied();
    cluster.kill_all();
    ["server1", "server2"].into_iter().for_each(|id| fs::remove_dir_all(cluster.path(id).join("files")).unwrap());
    assert!(at(&cluster, "server1", TAKE_OVER).code(0).stderr.contains("this server lacks file"));
    start(&mut cluster, &["server1"]);
    rejoin_the_others(&mut cluster);
    wait_until("all have the file again", || have_it(&cluster));
}
