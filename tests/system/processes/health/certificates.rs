//! Runs a server with certificates that are expiring, expired or issued for other hosts.

use jiff::{Timestamp, ToSpan};
use syncnet::config;
use syncnet::tls::issue::issue;

use super::{await_check, await_log, check, configure, metric};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;

const TLS: &str = "[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
const EXPIRY: &str = "syncnet_certificate_expiry_timestamp_seconds";
/// How long a certificate from `syncnetctl cert` is valid after it was issued.
const VALID_DAYS: i64 = 824;

fn configured() -> Cluster {
    let cluster = Cluster::configured(Options { cluster: TLS, single_server: true, ..Options::default() });
    reissue(&cluster, VALID_DAYS);
    cluster
}

/// Issues a certificate for the current configuration that expires in `days`.
fn reissue(cluster: &Cluster, days: i64) {
    let config = config::read(&cluster.path("cluster.toml")).unwrap().config;
    issue(&config, &cluster.path("tls"), Timestamp::now() + ((days - VALID_DAYS) * 24).hours()).unwrap();
}

fn check_config(cluster: &Cluster) -> String {
    let args = ["--config", "cluster.toml", "--server-id", "server1", "--check-config"];
    run(cluster.bare_command("syncnetd", &args), "").code(0).stdout
}

#[test]
fn an_expired_certificate_is_critical_and_an_expiring_one_a_warning() {
    let mut cluster = configured();
    reissue(&cluster, -1);
    cluster.launch_all();
    await_check(&cluster, "SYNCNET CRITICAL - the certificate of server1 expired on 20").code(2);
    let status = cluster.status(&["--json"]).code(2).json().remove(0);
    assert_eq!(status["health"], "critical");
    assert!(status["warnings"][0].as_str().is_some_and(|text| text.contains("expired on")), "{status}");
    assert_eq!(status["servers"][0]["certificate"]["expires_at"], metric(&cluster, "server1", EXPIRY));
    assert_eq!(metric(&cluster, "server1", "syncnet_certificate_valid"), 0);
    // A load balancer must keep the server, which still serves clients that pin its key.
    cluster.get("server1", "/readyz");
    assert!(cluster.get("server1", "/healthz").contains("the certificate expired on"));
    let verified = check(&cluster, &["--tls", "tls/ca.crt"]).code(2);
    assert!(verified.stdout.starts_with("SYNCNET CRITICAL - the server's certificate has expired"), "{verified:?}");

    reissue(&cluster, 29);
    await_check(&cluster, "SYNCNET WARNING - the certificate of server1 expires on 20").code(1);
    assert_eq!((metric(&cluster, "server1", EXPIRY) - Timestamp::now().as_second() + 3600) / 3600 / 24, 29);
    reissue(&cluster, 31);
    await_check(&cluster, "SYNCNET OK");
}

#[test]
fn a_certificate_that_is_not_valid_yet_is_critical() {
    let mut cluster = configured();
    reissue(&cluster, VALID_DAYS + 3);
    cluster.launch_all();
    await_check(&cluster, "SYNCNET CRITICAL - the certificate of server1 is not valid until 20").code(2);
    assert!(check(&cluster, &["--tls", "tls/ca.crt"]).code(2).stdout.contains("is not valid yet"));
}

#[test]
fn a_server_whose_certificate_is_rejected_is_not_called_unreachable() {
    let mut cluster = Cluster::configured(Options { cluster: TLS, ..Options::default() });
    reissue(&cluster, VALID_DAYS);
    configure(&cluster, "= 1\nhost = \"127.0.0.1\"", "= 1\nhost = \"127.0.0.22\"");
    cluster.launch_all();
    await_check(&cluster, "SYNCNET WARNING - the certificate of server2 is not valid for 127.0.0.22 |");
    let report = check(&cluster, &["--tls", "tls/ca.crt", "-s", &cluster.address("server1")]).code(1);
    let line = report.lines()[0];
    assert!(line.contains("server2 is running but cannot be queried") && line.contains("not valid for"), "{report:?}");
}

#[test]
fn a_certificate_must_cover_the_address_that_clients_use() {
    let mut cluster = configured();
    configure(&cluster, "host = \"127.0.0.1\"", "host = \"127.0.0.22\"\nlisten = \"127.0.0.1\"");
    assert!(check_config(&cluster).contains("server.crt: the certificate is not valid for 127.0.0.22"));
    cluster.launch_all();
    await_check(&cluster, "SYNCNET WARNING - the certificate of server1 is not valid for 127.0.0.22 |").code(1);
    await_log(&cluster, "server1", "the certificate is not valid for 127.0.0.22");
    assert_eq!(metric(&cluster, "server1", "syncnet_certificate_uncovered_hosts"), 1);
    reissue(&cluster, VALID_DAYS);
    await_check(&cluster, "SYNCNET OK");

    // With a public address, `host` is an inner name.
    configure(&cluster, "host = \"127.0.0.22\"", "host = \"127.0.0.23\"\npublic_client_address = \"localhost\"");
    assert!(!check_config(&cluster).contains("not valid for"));
    configure(&cluster, "listen = ", "public_http_address = \"chat.example.org\"\nlisten = ");
    assert!(check_config(&cluster).contains("not valid for chat.example.org"));
}
