//! Breaks the link between the two followers.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{await_check, await_log, check, metric};
use crate::support::cluster::{Cluster, Options, SECRET};
use crate::support::relay::launch_with_relays;

const WARNING: &str = "SYNCNET WARNING - no link between server1 and server2 |";
const METRIC: &str = "syncnet_link_missing{servers=\"server1,server2\"}";

#[test]
fn a_one_way_link_between_followers_is_a_warning_until_it_works_again() {
    let (mut cluster, is_broken) = (Cluster::configured(Options::default()), Arc::new(AtomicBool::new(false)));
    launch_with_relays(&mut cluster, &["server2"], &is_broken);
    assert_eq!(metric(&cluster, "server3", METRIC), 0);

    is_broken.store(true, Ordering::Relaxed);
    await_check(&cluster, WARNING).code(1);
    assert_eq!(cluster.status(&["--json"]).json()[0]["missing_links"], serde_json::json!([["server1", "server2"]]));
    for id in ["server1", "server2", "server3"] {
        await_log(&cluster, id, "no link between server1 and server2");
        assert_eq!(metric(&cluster, id, METRIC), 1);
    }
    assert!(cluster.get("server3", "/healthz").contains(r#""warnings":["no link between server1 and server2"]"#));

    is_broken.store(false, Ordering::Relaxed);
    await_check(&cluster, "SYNCNET OK");
}

#[test]
fn a_server_forgotten_in_a_rotation_of_the_secret_is_a_warning_but_a_restart_is_not() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let new = "ff".repeat(32);
    fs::write(cluster.path("cluster.secret"), format!("{SECRET}\nnext:\n{new}\n")).unwrap();
    cluster.stop("server3");
    cluster.launch("server3");
    cluster.await_healthy();
    assert!(["server1", "server2", "server3"].iter().all(|id| !cluster.log(id).contains("no link between")));

    fs::write(cluster.path("cluster.secret"), new).unwrap();
    cluster.stop("server2");
    cluster.launch("server2");
    await_check(&cluster, WARNING).code(1);

    cluster.kill("server2");
    let offline = check(&cluster, &[]).code(1);
    assert!(offline.stdout.starts_with("SYNCNET WARNING - server2 is offline |"), "{offline:?}");
}
