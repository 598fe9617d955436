//! `syncnetctl ready`, the health check of the container image. `scripts/test_docker.sh` covers the image itself.

use super::remembered::{configure_secure, launch_with_ann};
use crate::support::cluster::Cluster;
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

fn ready(cluster: &Cluster, id: &str) -> RunOutput {
    let config = cluster.path("cluster.toml");
    run(cluster.bare_command("syncnetctl", &["ready", "--config", config.to_str().unwrap(), "--server-id", id]), "")
}

#[test]
fn a_server_is_ready_while_it_has_a_quorum_whatever_the_state_of_the_others() {
    let mut cluster = launch_with_ann(configure_secure(false));
    cluster.kill("server3");
    assert!(ready(&cluster, "server3").code(1).stderr.contains("server3 is not ready: 127.0.0.1:"));
    wait_until("server1 is ready without server3", || ready(&cluster, "server1").stdout == "server1 is ready\n");

    cluster.kill("server2");
    wait_until("server1 has lost the quorum", || ready(&cluster, "server1").stderr.contains("it knows no leader"));
    ready(&cluster, "server1").code(1);
    assert!(ready(&cluster, "server4").code(1).stderr.contains("not in the configuration"));
}
