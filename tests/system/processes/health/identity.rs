//! Servers that run, but have another secret or belong to another cluster.

use std::fs;

use rustix::process::Signal;

use super::{await_check, check};
use crate::support::cluster::{Cluster, Options};

#[test]
fn a_wrong_secret_is_a_warning_before_it_breaks_a_link() {
    let cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let file = cluster.path("cluster.secret");
    let (old, new) = (fs::read_to_string(&file).unwrap(), "ab".repeat(32));
    fs::write(&file, &new).unwrap();
    cluster.signal("server1", Signal::HUP);
    let report = await_check(&cluster, "SYNCNET WARNING - server1 and server").code(1);
    assert!(report.stdout.contains("have no cluster secret in common"), "{report:?}");
    assert!(report.stdout.contains("Remedy: give all servers the same secret file"), "{report:?}");
    // A rotation in progress is fine.
    fs::write(&file, format!("{old}\nnext:\n{new}")).unwrap();
    cluster.signal("server1", Signal::HUP);
    await_check(&cluster, "SYNCNET OK").code(0);
}

#[test]
fn addresses_of_two_clusters_with_one_name_are_critical_even_if_one_rejects_the_query() {
    let options = Options { single_server: true, ..Options::default() };
    let ours = Cluster::start(options);
    for settings in ["", "[chat]\nauth = \"closed\""] {
        let other = Cluster::start(Options { cluster: settings, ..options });
        let addresses = [ours.address("server1"), other.address("server1")];
        let report = check(&ours, &["-s", &addresses[0], "-s", &addresses[1], "--timeout", "60"]).code(2);
        let line = report.lines()[0];
        assert!(line.starts_with("SYNCNET CRITICAL - the addresses belong to different clusters"), "{report:?}");
        assert!(addresses.iter().all(|address| line.contains(address)), "{report:?}");
    }
}
