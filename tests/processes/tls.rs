//! End-to-end TLS tests: server verification, and certificate renewal without a restart.

use std::fs;

use rustix::process::Signal;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

const TLS: &str = "[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";

/// Starts a cluster with a certificate from `syncnetctl cert`.
fn cluster(single_server: bool) -> Cluster {
    let mut cluster = Cluster::configured(Options { cluster: TLS, single_server, ..Options::default() });
    generate_certificate(&cluster).code(0);
    cluster.launch_all();
    cluster.await_leader(if single_server { "server1" } else { "server3" });
    cluster
}

fn generate_certificate(cluster: &Cluster) -> RunOutput {
    run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml", "--json"]), "")
}

#[test]
fn tls_clients_survive_a_failover() {
    let mut cluster = cluster(false);
    let mut writer = cluster.spawn_syncnet(&["send", "--tls", "tls/ca.crt", "--json", "ops"]);
    // The reader may connect after the first messages have been posted.
    let mut reader =
        cluster.spawn_syncnet(&["tail", "--tls", "tls/ca.crt", "--wait", "--after", "0", "--count", "40", "ops"]);
    for n in 0..20 {
        writer.write_stdin(&format!("{n}\n"));
    }
    wait_until("half of the lines are acknowledged", || writer.output().lines().count() == 20);
    cluster.kill("server3");
    for n in 20..40 {
        writer.write_stdin(&format!("{n}\n"));
    }
    writer.finish().code(0);
    assert_eq!(reader.finish().code(0).lines().len(), 40);
    let status = cluster.status(&["--tls", "tls/ca.crt", "--json"]).code(1);
    assert_eq!(status.json()[0]["health"], "degraded");
    let texts = cluster.messages("server1", "ops").texts("text");
    assert_eq!(texts, (0..40).map(|n| n.to_string()).collect::<Vec<_>>());
}

#[test]
fn clients_send_nothing_to_an_untrusted_server() {
    let cluster = cluster(true);
    // A verification failure must be immediate, despite the long timeout.
    let send = |tls: &str, text: &str| cluster.syncnet(&["send", "--tls", tls, "--timeout", "3600", "ops", text], "");
    let other = run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml", "--out", "other"]), "");
    other.code(0);
    let rejected = send("other/ca.crt", "by another authority").code(3);
    assert!(rejected.stderr.contains("not signed by a trusted CA"), "{rejected:?}");
    // Pinning the key fingerprint that the error message suggests must work.
    let pin = rejected
        .stderr
        .split_whitespace()
        .find(|word| word.starts_with("sha256:"))
        .expect("the server's key fingerprint");
    send(pin, "by its key").code(0);
    // System CAs are located through OpenSSL's environment variables.
    for (authority, code) in [("tls/ca.crt", 0), ("other/ca.crt", 3)] {
        let mut by_system = cluster.command("syncnet", &["send", "--tls", "system", "ops", "by the system"]);
        by_system.env("SSL_CERT_FILE", cluster.path(authority));
        run(by_system, "").code(code);
    }
    let wrong = format!("sha256:{}", "0".repeat(64));
    assert!(send(&wrong, "by another key").code(3).stderr.contains("does not match the pinned key"));
    assert!(send("nothing.crt", "x").code(2).stderr.contains("nothing.crt"));
    let status = cluster.status(&["--tls", &wrong]).code(3);
    assert!(status.stderr.contains("does not match the pinned key"), "{status:?}");
    let bench = ["bench", "publish", "--tls", pin, "--count", "100", "--json"];
    run(cluster.command("syncnetctl", &bench), "").code(0);

    let plain = Cluster::start(Options { single_server: true, ..Options::default() });
    let ran = plain.syncnet(&["send", "--tls", pin, "--timeout", "1", "ops", "never in plain"], "").code(3);
    assert!(ran.stderr.contains("did not respond with TLS"), "{ran:?}");
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["by its key", "by the system"]);
}

#[test]
fn a_renewed_certificate_is_reloaded_and_a_broken_one_is_rejected() {
    let cluster = cluster(true);
    let server = cluster.path("tls/server.crt");
    let logged = |text: &str| wait_until(text, || cluster.log("server1").contains(text));
    let send = || cluster.syncnet(&["send", "--tls", "tls/ca.crt", "ops", "hello"], "").code(0);
    let mut reader = cluster.spawn_syncnet(&["tail", "--tls", "tls/ca.crt", "--wait", "--count", "2", "ops"]);
    send();
    let renewed = generate_certificate(&cluster).code(0).json();
    assert_eq!(renewed[0]["new"], serde_json::json!(["server.crt"]));
    logged("server.crt for new connections");
    let good = fs::read(&server).unwrap();
    fs::write(&server, &good[..good.len() / 2]).unwrap();
    cluster.signal("server1", Signal::HUP);
    logged("keeping the current certificate");
    send();
    reader.finish().code(0);
    let check = cluster.bare_command("syncnetd", &["--config", "cluster.toml", "--check-config"]);
    let ran = run(check, "").code(2);
    assert!(ran.stderr.contains("server.crt: the file is truncated"), "{ran:?}");
}
