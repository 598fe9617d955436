//! Tests a rolling upgrade under load. Clients from an earlier release write and read while that release's servers are
//! replaced one by one with the current build. `scripts/release/upgrade.sh` builds the release and sets `SYNCNET_RELEASE`.

use std::path::Path;
use std::time::{Duration, Instant};

use syncnet::types::FeatureLevel;

use super::accounts::{Team, check_login};
use super::recording::{self, Recording};
use super::web::http;
use super::{levels, released_programs};
use crate::support::checker::check;
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::load::{Load, ROOM};
use crate::support::run::run;
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;
use crate::support::watch::StatusMonitor;

/// The longest that a writer may wait for an acknowledgment. A server restart delays a writer by up to 1.5 s, which is
/// how long its client needs to detect an unresponsive server. The rest is a margin for busy machines.
const GAP_MAX: Duration = Duration::from_secs(10);

/// How many times the writers must make progress in the mixed-version cluster after the first server is upgraded.
const MIXED_VERSION_ROUNDS: usize = 40;

/// The feature level of this version, at which every upgrade must end.
const FINAL_LEVEL: FeatureLevel = FeatureLevel(10);

fn has_level_5() -> bool {
    std::env::var("SYNCNET_RELEASE_COMMIT").is_ok_and(|commit| commit.starts_with("30973f4"))
}

fn await_final_level(cluster: &Cluster) {
    super::await_highest_level(cluster);
    for server in &cluster.servers {
        assert_eq!(levels(cluster, &server.id).0, FINAL_LEVEL, "at {}", server.id);
    }
}

/// Upgrades the servers in the given order. The first upgraded server runs alongside two old servers for a while.
fn upgrade(release: &Path, order: [&str; 3]) {
    let log = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 500";
    let mut cluster = Cluster::configured(Options { cluster: log, secret: true, ..Options::default() });
    cluster.programs = release.to_path_buf();
    cluster.launch_all();
    cluster.await_leader("server3");
    // The first release has no accounts.
    let mut team = (has_level_5() || Recording::selected().is_some()).then(|| Team::create(&cluster));
    let released_level = team.as_ref().map(|_| levels(&cluster, "server3").1);
    let mut load = Load::start(&cluster, 2, 2);
    let watch = StatusMonitor::start(&cluster);
    load.await_progress(&load.mark(), "before the upgrade");
    cluster.programs = current_build();
    for (at, id) in order.into_iter().enumerate() {
        let start = Instant::now();
        assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
        cluster.launch(id);
        cluster.await_leader("server3");
        let rounds = if at == 0 { MIXED_VERSION_ROUNDS } else { 1 };
        (0..rounds).for_each(|_| load.await_progress(&load.mark(), &format!("{id} is upgraded")));
        let gap = load.longest_gap(start);
        println!("{id} upgraded, {} of 3: healthy, longest gap {} ms", at + 1, gap.as_millis());
        assert!(gap < GAP_MAX, "a writer waited for {gap:?} while {id} was upgraded");
        if let Some(team) = &mut team {
            if at == 0 {
                check_login(&cluster, id);
            }
            // Do not use the token after the last server is upgraded. If it is later found to be pinned to its room,
            // the upgrade itself must have pinned it.
            if at < 2 {
                assert_eq!(Some(levels(&cluster, id).0), released_level, "at {id}");
                team.check_access(&cluster, "pay");
            }
        }
    }
    await_final_level(&cluster);
    if let Some(team) = &mut team {
        team.check_token_is_pinned(&cluster);
    }
    let history = |id: &str| (id.to_string(), cluster.history(id, ROOM));
    let violations = check(&mut load, || order.map(history).into());
    assert!(violations.is_empty(), "{violations:#?}");
    let (violations, _) = watch.results();
    assert!(violations.is_empty(), "{violations:#?}");
}

/// In the first run, the upgraded server follows an old leader. In the second run, it leads old followers.
#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn a_rolling_upgrade_loses_nothing() {
    let release = released_programs();
    upgrade(&release, ["server1", "server2", "server3"]);
    upgrade(&release, ["server3", "server2", "server1"]);
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn released_clients_work_with_room_homes() {
    let release = released_programs();
    let mut cluster = Cluster::start(Options { cluster: "ordering = \"home\"", secret: true, ..Options::default() });
    cluster.programs = release;
    let mut load = Load::start(&cluster, 2, 2);
    cluster.programs = current_build();
    load.await_progress(&load.mark(), "the room is created");
    let room = |cluster: &Cluster, args: &[&str]| {
        run(
            cluster.bare_command("syncnetctl", &[&["room"], args, &["--json", "--config", "cluster.toml"]].concat()),
            "",
        )
    };
    let ids = ["server1", "server2", "server3"];
    for id in ids {
        // A transaction may be aborted while the previous server is still returning.
        wait_until(&format!("the room moves to {id}"), || room(&cluster, &["move", ROOM, id]).status.success());
        wait_until(&format!("{id} orders the room"), || {
            room(&cluster, &["list"]).json().iter().any(|listed| listed["name"] == ROOM && listed["ordered_by"] == id)
        });
        load.await_progress(&load.mark(), &format!("{id} is the home"));
        cluster.kill(id);
        load.await_progress(&load.mark(), &format!("the leader stands in for {id}"));
        cluster.launch(id);
        cluster.await_leader("server3");
    }
    let violations = check(&mut load, || ids.map(|id| (id.to_string(), cluster.history(id, ROOM))).into());
    assert!(violations.is_empty(), "{violations:#?}");
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn the_release_itself_gives_the_recorded_responses() {
    if has_level_5() {
        super::level5::verify_recordings(&released_programs());
    } else if let Some((recording, release)) = Recording::selected() {
        recording.check_activity(&release, &release);
        recording.check_data(&release);
        recording.check_backup(&release);
    } else {
        skip(Skip::NotInRelease);
    }
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn released_programs_give_the_recorded_output_with_current_servers() {
    let Some((recording, release)) = Recording::selected() else { return skip(Skip::NotInRelease) };
    recording.check_activity(&current_build(), &release);
}

/// The recorded cluster has room homes and a changed membership, and copies files between the two versions.
#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn a_rolling_upgrade_keeps_the_recorded_data() {
    let Some((recording, release)) = Recording::selected() else { return skip(Skip::NotInRelease) };
    let _addresses = recording::reserve_addresses();
    let mut cluster = recording.unpack(&release);
    recording::start(&mut cluster);
    cluster.programs = current_build();
    for id in recording::MEMBERS {
        assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
        cluster.launch(id);
        cluster.await_leader(recording::LEADER);
        for writer in recording::MEMBERS {
            let contents = format!("from {writer} after the upgrade of {id}");
            let args =
                ["send", "--json", "-s", &cluster.address(writer), "--file", "-", "--filename", "a.txt", "filler"];
            let file = cluster.syncnet(&args, &contents).code(0).json()[0]["attachment"]["id"].clone();
            for reader in recording::MEMBERS {
                let response = http(&cluster.http(reader), &format!("GET /api/v1/files/{file}/a.txt"), &[], "");
                assert_eq!(response.body, contents, "at {reader}");
            }
        }
    }
    await_final_level(&cluster);
    recording.check_contents(&cluster);
}
