//! Tests the HTTP listener's access control and metrics. Tests with third-party clients are in `tests/system/foreign/mod.rs`.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::support::cluster::{Cluster, Options};
use crate::support::package_dir;

#[test]
fn alerts_and_dashboard_use_only_existing_metrics() {
    // Some metrics exist only with a certificate.
    let cluster = super::remembered::launch_with_ann(super::remembered::configure_secure(false));
    let page = cluster.get("server3", "/metrics");
    let exported: BTreeSet<&str> =
        page.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
    assert!(exported.len() > 20, "{page}");
    for file in ["conf/alerts.yml", "conf/dashboard.json"] {
        let text = fs::read_to_string(package_dir().join(file)).unwrap();
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        let names: Vec<&str> =
            words.filter(|word| word.starts_with("syncnet_") || word.starts_with("process_")).collect();
        assert!(names.len() > 8, "{file}: {names:?}");
        for name in names {
            assert!(exported.contains(name.trim_end_matches("_bucket")), "{file}: unknown metric {name}");
        }
    }
}

#[test]
fn proxied_requests_need_a_token() {
    let mut cluster = Cluster::configured(Options {
        cluster: "[http]\ntoken_file = \"http.tokens\"",
        single_server: true,
        ..Options::default()
    });
    fs::write(cluster.path("http.tokens"), "\u{FEFF}0123456789abcdef\r\n").unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    let read = |headers: &str| {
        cluster.http_request("server1", &format!("GET /ops/raw?poll=1 HTTP/1.1\r\nHost: x\r\n{headers}"))
    };
    assert!(read("").starts_with("HTTP/1.1 200 "));
    let forwarded = "X-Forwarded-For: 10.0.0.7\r\n";
    assert!(read(forwarded).starts_with("HTTP/1.1 401 "), "{}", read(forwarded));
    assert!(read(&format!("{forwarded}Authorization: Bearer 0123456789abcdef\r\n")).starts_with("HTTP/1.1 200 "));
}

/// Quitting leaves several rooms at once, which gives the events the same timestamp.
#[test]
fn a_multi_room_read_handles_simultaneous_leave_events() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    for room in ["a", "b"] {
        cluster.syncnet(&["send", room, "before"], "").code(0);
    }
    cluster.syncnet(&["a"], "/join b\n/quit\n").code(0);
    cluster.syncnet(&["send", "b", "after"], "").code(0);
    let texts = cluster.http_request("server1", "GET /a,b/raw?poll=1 HTTP/1.1\r\nHost: x\r\n");
    assert!(texts.contains("after"), "{texts}");
}

#[test]
fn http_is_disabled_without_an_http_port() {
    let mut cluster = Cluster::configured(Options { single_server: true, ..Options::default() });
    let file = cluster.path("cluster.toml");
    let text = fs::read_to_string(&file).unwrap();
    let kept: Vec<&str> = text.lines().filter(|line| !line.starts_with("http_port")).collect();
    fs::write(&file, kept.join("\n")).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    assert!(cluster.log("server1").contains("HTTP none"), "{}", cluster.log("server1"));
}
