//! The notifications for systemd's watchdog, received on a socket like systemd's.

use std::fs;
use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use rustix::process::Signal;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::run;
use crate::support::{TIMEOUT, uninterrupted, wait_until};

fn receive(socket: &UnixDatagram, timeout: Duration) -> Option<String> {
    let mut buffer = [0; 512];
    socket.set_read_timeout(Some(timeout)).unwrap();
    uninterrupted(|| socket.recv(&mut buffer))
        .ok()
        .map(|length| String::from_utf8_lossy(&buffer[..length]).into_owned())
}

/// Discards the queued notifications, and expects new ones for longer than the watchdog's timeout.
#[track_caller]
fn assert_notifies(socket: &UnixDatagram) {
    while receive(socket, Duration::from_millis(1)).is_some() {}
    let notifications = std::iter::from_fn(|| receive(socket, TIMEOUT)).filter(|text| text == "WATCHDOG=1\n");
    assert_eq!(notifications.take(8).count(), 8);
}

#[test]
fn a_server_notifies_without_a_quorum_and_during_a_restart_but_not_while_it_hangs() {
    let mut cluster = Cluster::configured(Options::default());
    let socket = UnixDatagram::bind(cluster.path("notify")).unwrap();
    let address = format!("NOTIFY_SOCKET={}", cluster.path("notify").display());
    cluster.launch_under("server1", &["env", &address, "WATCHDOG_USEC=600000"]);
    assert_notifies(&socket);
    ["server2", "server3"].into_iter().for_each(|id| cluster.launch(id));
    wait_until("the cluster is healthy", || {
        while receive(&socket, Duration::from_millis(1)).is_some() {}
        cluster.status(&[]).status.success()
    });
    ["server2", "server3"].into_iter().for_each(|id| cluster.kill(id));
    wait_until("the quorum is lost", || cluster.http_request("server1", "GET /readyz HTTP/1.0\r\n").contains(" 503 "));
    assert_notifies(&socket);

    cluster.signal("server1", Signal::STOP);
    wait_until("the notifications stop", || receive(&socket, Duration::from_millis(600)).is_none());
    cluster.signal("server1", Signal::CONT);

    // After losing its data, the server restarts within the process. It reads its configuration first, and a pipe in place
    // of that file makes the restart last.
    fs::remove_file(cluster.path("cluster.toml")).unwrap();
    let mut mkfifo = isolated("mkfifo");
    mkfifo.arg(cluster.path("cluster.toml"));
    run(mkfifo, "").code(0);
    fs::rename(cluster.path("server1"), cluster.path("moved")).unwrap();
    wait_until("the event loop has ended", || cluster.log("server1").contains("has stopped acknowledging"));
    assert_notifies(&socket);
}
