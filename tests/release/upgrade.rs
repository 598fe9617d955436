//! A rolling upgrade from the release, under load: its own `syncnet` writes and reads while its servers are exchanged one by one for
//! today's. `scripts/upgrade.sh` builds the release and names its programs.

use std::path::Path;
use std::time::{Duration, Instant};

use crate::accounts::{Team, check_login};
use crate::checker::check;
use crate::load::{Load, ROOM};
use crate::support::cluster::{Cluster, Options, today};
use crate::watch::Watch;

/// A restart of a server costs a writer up to a second and a half, when its client has to find out that a server is silent. The rest is for
/// machines that are busy.
const GAP_MAX: Duration = Duration::from_secs(10);

/// How many times half of the cluster must acknowledge something new before the next server is exchanged.
const ROUNDS_HALF_WAY: usize = 40;

fn has_level_5() -> bool {
    std::env::var("SYNCNET_RELEASE_COMMIT").is_ok_and(|commit| commit.starts_with("30973f4"))
}

/// Exchanges the servers in that order. The first of them stays alone with two of the release for a while.
fn upgrade(release: &Path, order: [&str; 3]) {
    let log = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 500";
    let mut cluster = Cluster::configured(Options { cluster: log, secret: true, ..Options::default() });
    cluster.programs = release.to_path_buf();
    cluster.launch_all();
    cluster.await_leader("server3");
    let mut team = has_level_5().then(|| Team::create(&cluster));
    let mut load = Load::start(&cluster, 2, 2);
    let watch = Watch::start(&cluster);
    load.await_progress(&load.mark(), "everything is of the release");
    cluster.programs = today();
    for (at, id) in order.into_iter().enumerate() {
        let began = Instant::now();
        assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
        cluster.launch(id);
        cluster.await_leader("server3");
        let rounds = if at == 0 { ROUNDS_HALF_WAY } else { 1 };
        (0..rounds).for_each(|_| load.await_progress(&load.mark(), &format!("{id} is exchanged")));
        let gap = load.longest_gap(began);
        println!("{id} exchanged, {} of 3: healthy, longest gap {} ms", at + 1, gap.as_millis());
        assert!(gap < GAP_MAX, "a writer waited for {gap:?} when {id} was exchanged");
        if let Some(team) = &mut team {
            if at == 0 {
                check_login(&cluster, id);
            }
            // The token stays unused at the new level, so that only the upgrade can have pinned it.
            if at < 2 {
                team.check_access(&cluster, "pay");
            }
        }
    }
    crate::await_highest_level(&cluster);
    if let Some(team) = &mut team {
        team.check_token_is_pinned(&cluster);
    }
    let history = |id: &str| (id.to_string(), cluster.history(id, ROOM));
    let complaints = check(&mut load, || order.map(history).into());
    assert!(complaints.is_empty(), "{complaints:#?}");
    let (complaints, _) = watch.judge();
    assert!(complaints.is_empty(), "{complaints:#?}");
}

/// Today's server follows a leader of the release at first, and then leads followers of the release.
#[test]
fn a_rolling_upgrade_loses_nothing() {
    let Some(release) = std::env::var_os("SYNCNET_RELEASE") else { return };
    upgrade(Path::new(&release), ["server1", "server2", "server3"]);
    upgrade(Path::new(&release), ["server3", "server2", "server1"]);
}

#[test]
fn the_release_itself_gives_the_recorded_responses() {
    if let Some(release) = std::env::var_os("SYNCNET_RELEASE").filter(|_| has_level_5()) {
        crate::level5::verify_recordings(Path::new(&release));
    }
}
