//! End-to-end TLS tests: server verification, and certificate renewal without a restart.

use std::fs;

use rustix::process::Signal;

use super::finding_servers::edit_configuration;
use super::remembered::configure_secure;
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

/// Creates a CA that is not the cluster's own.
pub fn public_authority() -> rcgen::CertifiedIssuer<'static, rcgen::KeyPair> {
    let mut authority = rcgen::CertificateParams::default();
    authority.distinguished_name.push(rcgen::DnType::CommonName, "Public CA");
    authority.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    rcgen::CertifiedIssuer::self_signed(authority, rcgen::KeyPair::generate().unwrap()).unwrap()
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

#[test]
fn the_operator_verifies_servers_whose_own_keys_are_certified_only_for_their_public_addresses() {
    let authority = public_authority();
    let (mut cluster, hosts) = (configure_secure(false), ["127.0.0.2", "127.0.0.3", "127.0.0.4"]);
    fs::write(cluster.path("public.crt"), authority.pem()).unwrap();
    for (server, host) in cluster.servers.iter().zip(hosts) {
        let line = format!("client_port = {}\n", server.client_port);
        let public = format!("listen = '0.0.0.0'\npublic_client_address = '{host}'\npublic_http_address = '{host}'\n");
        edit_configuration(&cluster, |text| text.replace(&line, &(public + &line)));
    }
    let shared = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    for (id, host) in ["server1", "server2", "server3"].into_iter().zip(hosts) {
        let key = rcgen::KeyPair::generate().unwrap();
        let leaf = rcgen::CertificateParams::new([host.to_string()]).unwrap().signed_by(&key, &authority).unwrap();
        // The copy has the mode that a key needs.
        fs::copy(cluster.path("tls/server.key"), cluster.path(&format!("tls/{id}.key"))).unwrap();
        fs::write(cluster.path(&format!("tls/{id}.key")), key.serialize_pem()).unwrap();
        fs::write(cluster.path(&format!("tls/{id}.crt")), leaf.pem()).unwrap();
        fs::write(cluster.path(&format!("{id}.toml")), shared.replace("tls/server.", &format!("tls/{id}."))).unwrap();
        cluster.server_mut(id).config = format!("{id}.toml");
    }
    cluster.launch_all();
    let check = || {
        let mut check = cluster.bare_command("syncnetctl", &["check", "--config", "server1.toml"]);
        check.env("SSL_CERT_FILE", cluster.path("public.crt"));
        run(check, "")
    };
    wait_until("check is OK, and lists no failed address", || {
        let output = check();
        output.status.success() && output.stdout.lines().count() == 1
    });
}
