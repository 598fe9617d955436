//! Outgoing webhooks with real processes. `tests/system/foreign/delivery.rs` and `tests/page/push.mjs` use other implementations.

use std::fs;
use std::net::TcpListener;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::{Value, json};

use super::clocks::{libfaketime, restart_next_year};
use super::inbox_topic::{Account, as_user, new_account};
use crate::support::cluster::{Cluster, Options};
use crate::support::namespace::Namespace;
use crate::support::receiver::{HANG, Receiver};
use crate::support::run::{RunOutput, run};
use crate::support::terminal::Terminal;
use crate::support::wait_until;

const ALERT: &str = r#"{"version":"4","groupKey":"{}:{}","status":"firing","groupLabels":{"alertname":"DiskFull"},
    "alerts":[{"status":"firing","labels":{"alertname":"DiskFull","severity":"critical"},"fingerprint":"1",
    "startsAt":"2026-01-01T00:00:00Z"}]}"#;

/// Returns an `[[endpoint]]` that is open to ann.
pub fn endpoint(name: &str, url: &str) -> String {
    format!("[[endpoint]]\nname = '{name}'\nurl = '{url}'\nsecret_file = 'hook.secret'\nusers = ['Ann']\n")
}

/// Adds settings to a cluster that has not started, and starts it.
pub fn launch(mut cluster: Cluster, settings: &str) -> Cluster {
    run(cluster.command("syncnetctl", &["secret", "hook.secret"]), "").code(0);
    let file = cluster.path("cluster.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap() + settings).unwrap();
    cluster.launch_all();
    cluster.await_leader(&cluster.servers.last().unwrap().id);
    cluster
}

pub fn single_server(settings: &str) -> Cluster {
    launch(Cluster::configured(Options { single_server: true, secret: true, ..Options::default() }), settings)
}

/// Sends a request to server1, and returns the status and the body.
pub fn call(cluster: &Cluster, token: &str, request: &str, body: &str) -> (u16, String) {
    let head = format!(
        "{request} HTTP/1.0\r\nAuthorization: Bearer {token}\r\nContent-Length: {}\r\n\r\n{body}",
        body.len() + 2
    );
    let response = cluster.http_request("server1", &head);
    (response[9..12].parse().unwrap(), response.split_once("\r\n\r\n").unwrap().1.to_string())
}

/// Creates the account ann, and attaches it to an endpoint.
pub fn attach_ann(cluster: &Cluster, destination: &Value) -> Account {
    let ann = new_account(cluster, "ann");
    let token = as_user(cluster, "ann", &["token", "new", "--scope", "all", "admin"]).stdout.trim().to_string();
    assert_eq!(call(cluster, &token, "POST /api/v1/destinations", &destination.to_string()), (200, "ok".into()));
    Account { token, ..ann }
}

fn destination(cluster: &Cluster, token: &str) -> Value {
    serde_json::from_str::<Value>(&call(cluster, token, "GET /api/v1/destinations", "").1).unwrap()["destinations"][0]
        .clone()
}

fn mention(cluster: &Cluster, text: &str) {
    cluster.get("server1", &format!("/ops/publish?message={text}+@ann"));
}

pub fn ctl(cluster: &Cluster, line: &str) -> RunOutput {
    run(cluster.command("syncnetctl", &Vec::from_iter(line.split(' ').chain(["--config", "cluster.toml"]))), "")
}

#[test]
fn a_failure_is_retried_with_the_same_id_and_shown_until_the_endpoint_works() {
    let receiver = Receiver::start();
    let cluster = single_server(&endpoint("pager", &receiver.url));
    let Account { token, .. } = attach_ann(&cluster, &json!({"endpoint": "Pager"}));
    receiver.respond_with(503);
    mention(&cluster, "first");
    let failed = receiver.expect("first", 503);
    wait_until("the failure is recorded", || destination(&cluster, &token)["problem"] == "HTTP 503");
    assert!(ctl(&cluster, "check").code(1).stdout.contains("pager (HTTP 503)"));
    assert!(cluster.get("server1", "/metrics").contains("syncnet_destinations_failing{endpoint=\"pager\"} 1"));
    let warning = call(&cluster, &token, "PUT /api/v1/oncall/ops", "ann").1;
    assert!(warning.starts_with("ok\nwarning: ann has no working destination"), "{warning}");

    receiver.respond_with(200);
    assert_eq!(receiver.expect("first", 200).headers["webhook-id"], failed.headers["webhook-id"]);
    wait_until("the success is recorded", || destination(&cluster, &token)["problem"].is_null());
    ctl(&cluster, "check").code(0);
    assert_eq!(call(&cluster, &token, "PUT /api/v1/oncall/ops", "ann").1, "ok");

    receiver.expect("on call", 200);
    receiver.respond_with(302);
    mention(&cluster, "second");
    wait_until("it is given up", || destination(&cluster, &token)["missed"] == 1);
    assert_eq!(destination(&cluster, &token)["problem"], "HTTP 302, and redirects are not followed");
    assert!(cluster.get("server1", "/metrics").contains("syncnet_delivery_missed_total 1"));
    assert!(receiver.all().iter().all(|request| request.path == "/"));
    receiver.respond_with(200);
    assert_eq!(call(&cluster, &token, "POST /api/v1/destinations/1/test", "").0, 200);
    assert_eq!(receiver.expect("Test from test", 200).json()["type"], "test");
    for (value, status) in [("loud", 400), ("1", 200)] {
        let request = format!("POST /api/v1/destinations/1/test?emergency={value}");
        assert_eq!(call(&cluster, &token, &request, "").0, status);
    }
}

#[test]
fn only_an_account_itself_attaches_its_inbox_and_only_while_the_endpoint_is_open_to_it() {
    let receiver = Receiver::start();
    let cluster = single_server(&endpoint("pager", &receiver.url));
    let Account { token, .. } = attach_ann(&cluster, &json!({"endpoint": "pager"}));
    new_account(&cluster, "bob");
    let new_token =
        |user, scope| as_user(&cluster, user, &["token", "new", "--scope", scope, scope]).stdout.trim().to_string();
    let (bob, reader) = (new_token("bob", "all"), new_token("ann", "read"));
    let (keys, url) = (format!(r#""p256dh":"B{}","auth":"{}""#, "A".repeat(86), "A".repeat(22)), &receiver.url);
    let push = format!(r#"{{"push":{{"endpoint":"{url}",{keys},"base_url":"{url}","label":"a"}}}}"#);
    for (token, request, body, status, cause) in [
        (&bob, "POST /api/v1/destinations", r#"{"endpoint":"pager"}"#, 400, "is open to your account"),
        (&bob, "DELETE /api/v1/destinations/1", "", 404, "no_such_destination"),
        (&bob, "POST /api/v1/destinations/1/test", "", 404, "no_such_destination"),
        (&reader, "GET /api/v1/destinations", "", 403, "not_permitted"),
        (&reader, "POST /api/v1/destinations", r#"{"endpoint":"pager"}"#, 403, "not_permitted"),
        (&token, "POST /api/v1/destinations", &push, 400, "Web Push is not enabled"),
        (&token, "POST /api/v1/destinations", r#"{"endpoint":"pager","priority":6}"#, 400, "1 to 5"),
    ] {
        let response = call(&cluster, token, request, body);
        assert!(response.0 == status && response.1.contains(cause), "{request} {body}: {response:?}");
    }
    assert_eq!(destination(&cluster, &bob), Value::Null);

    let file = cluster.path("cluster.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("['Ann']", "['bob']")).unwrap();
    cluster.signal("server1", Signal::HUP);
    wait_until("the file is reloaded", || destination(&cluster, &token)["problem"].is_string());
    mention(&cluster, "secret");
    wait_until("it is given up", || destination(&cluster, &token)["missed"] == 1);
    assert_eq!(receiver.all().len(), 0);
}

#[test]
#[ignore = "CI: needs other programs"]
fn a_destination_whose_token_has_expired_is_reported() {
    let Some(library) = libfaketime() else { return };
    let receiver = Receiver::start();
    let mut cluster = single_server(&endpoint("pager", &receiver.url));
    new_account(&cluster, "ann");
    let token = as_user(&cluster, "ann", &["token", "new", "--scope", "all", "--days", "30", "team"]).stdout;
    assert_eq!(call(&cluster, token.trim(), "POST /api/v1/destinations", r#"{"endpoint":"pager"}"#).0, 200);
    let is_reported = |cluster: &Cluster| ctl(cluster, "status").stdout.contains("some destinations of pager fail");
    assert!(!is_reported(&cluster));
    restart_next_year(&mut cluster, "server1", &library);
    wait_until("it is reported", || is_reported(&cluster));
}

#[test]
fn a_restored_cluster_sends_nothing_until_it_is_resumed() {
    let receiver = Receiver::start();
    let mut cluster = single_server(&endpoint("pager", &receiver.url));
    let Account { token, .. } = attach_ann(&cluster, &json!({"endpoint": "pager"}));
    ctl(&cluster, "backup create backup").code(0);
    cluster.kill("server1");
    fs::remove_dir_all(cluster.path("server1")).unwrap();
    ctl(&cluster, "restore --from backup --data-dir server1 --keep-credentials").code(0);
    cluster.launch("server1");
    cluster.await_serving("server1");
    (0..6).for_each(|n| mention(&cluster, &format!("drill{n}")));
    assert!(ctl(&cluster, "check").code(1).stdout.contains("delivery is paused"));
    assert!(call(&cluster, &token, "POST /api/v1/destinations/1/test", "").1.contains("delivery is paused"));
    assert_eq!(receiver.all().len(), 0);
    ctl(&cluster, "config set delivery.paused false").code(0);
    let summary = receiver.expect("drill5", 200).json();
    assert_eq!((&summary["type"], &summary["data"]["count"]), (&json!("summary"), &json!(6)));
}

#[test]
fn the_terminal_manages_destinations_and_a_message_that_is_read_there_is_not_sent() {
    let receiver = Receiver::start();
    let cluster = single_server(&endpoint("pager", &receiver.url));
    new_account(&cluster, "ann");
    cluster.get("server1", "/ops/publish?message=hello");
    let mut command = cluster.command("syncnet", &["ops"]);
    command.env("SYNCNET_KEY_FILE", cluster.path("ann"));
    let mut chat = Terminal::start(&command);
    chat.expect_text("hello");
    for (line, response) in [
        ("/oncall off", "warning: no one is on call"),
        ("/oncall ann", "warning: ann has no working destination"),
        ("/destinations", "endpoints for /destination add: pager"),
        ("/destination add pager +1 555 priority 4", "1  pager (+1 555), priority 4 and up: nothing sent yet"),
        ("/destination test 1", "the test is being sent"),
        ("/destination remove 2", "no destination with that number"),
    ] {
        chat.enter(line);
        chat.expect_text(response);
    }
    assert_eq!(receiver.expect("Test from", 200).json()["data"]["recipient"], "+1 555");
    mention(&cluster, "seen");
    chat.expect_text("seen @ann");
    cluster.get("server1", "/other/publish?message=elsewhere+@ann");
    receiver.expect("elsewhere", 200);
    assert!(receiver.all().iter().all(|request| !request.body.contains("seen @ann")));
}

#[test]
fn an_alert_arrives_within_five_seconds_if_the_leader_is_killed_after_the_acknowledgment() {
    let receiver = Receiver::start();
    let mut cluster = launch(Cluster::configured(Options::default()), &endpoint("pager", &receiver.url));
    let Account { token, .. } = attach_ann(&cluster, &json!({"endpoint": "pager"}));
    // The leader's own attempt must not count.
    receiver.respond_with(HANG);
    assert_eq!(call(&cluster, &token, "POST /hooks/alertmanager/ops", ALERT).0, 200);
    let acknowledged = Instant::now();
    cluster.kill("server3");
    receiver.respond_with(200);
    let delivered = receiver.expect("DiskFull", 200);
    assert!(acknowledged.elapsed() < Duration::from_secs(5), "{:?}", acknowledged.elapsed());
    assert!(receiver.all().iter().all(|it| it.headers["webhook-id"] == delivered.headers["webhook-id"]));
}

#[test]
#[ignore = "CI: needs root"]
fn an_alert_arrives_within_thirty_seconds_if_only_the_uplink_of_the_leader_is_cut() {
    let Some(networks) = (0..4).map(|_| Namespace::create()).collect::<Option<Vec<_>>>() else { return };
    let (outside, machines) = networks.split_first().unwrap();
    outside
        .ip("link add lan type bridge\naddr add 10.0.0.100/24 dev lan\naddr add 10.9.0.1/32 dev lan\nlink set lan up");
    for (n, machine) in (1..).zip(machines) {
        outside
            .ip(&format!("link add m{n} type veth peer name eth0 netns {}\nlink set m{n} master lan up", machine.pid));
        machine.ip(&format!("addr add 10.0.0.{n}/24 dev eth0\nlink set eth0 up\nroute add 10.9.0.1 via 10.0.0.100"));
    }
    let receiver = Receiver::on(outside.enter(|| TcpListener::bind("10.9.0.1:80").unwrap()));
    let hosts: Vec<_> = (1..).zip(machines).map(|(n, machine)| machine.host(&format!("10.0.0.{n}"))).collect();
    let options = Options { secret: true, unicast: true, cluster: "[http]\nremote_page = true", ..Options::default() };
    let cluster = Cluster::configured_on(options, &hosts, outside.host(""), &std::env::temp_dir());
    let cluster = launch(cluster, &endpoint("pager", &receiver.url));
    outside.enter(|| {
        let Account { token, .. } = attach_ann(&cluster, &json!({"endpoint": "pager"}));
        // This leaves the leader a connection that looks alive.
        call(&cluster, &token, "POST /api/v1/destinations/1/test", "");
        receiver.expect("Test from", 200);
        machines[2].ip("link add lost type veth peer name sink\nlink set lost up arp off\nlink set sink up");
        machines[2].ip("route replace 10.9.0.1 dev lost");
        assert_eq!(call(&cluster, &token, "POST /hooks/alertmanager/ops", ALERT).0, 200);
        let acknowledged = Instant::now();
        receiver.expect("DiskFull", 200);
        assert!(acknowledged.elapsed() < Duration::from_secs(30), "{:?}", acknowledged.elapsed());
    });
    assert!(cluster.log("server3").contains("server1 sends to it instead"), "{}", cluster.log("server3"));
    cluster.await_healthy();
}

#[test]
#[ignore = "CI: an outage is reported after a minute"]
fn servers_send_heartbeats_and_report_a_lost_quorum_and_its_return() {
    let receiver = Receiver::start();
    let settings = "[delivery]\noutage_endpoint = 'pager'\noutage_recipient = 'ops'\nheartbeat_endpoint = 'pager'\n";
    let mut cluster = launch(Cluster::configured(Options::default()), &(endpoint("pager", &receiver.url) + settings));
    receiver.expect("server1 of test is serving clients", 200);
    ["server2", "server3"].into_iter().for_each(|id| cluster.kill(id));
    let killed = Instant::now();
    let notice = receiver.expect("server1 of test has no quorum", 200).json();
    assert!(killed.elapsed() > Duration::from_secs(59), "{:?}", killed.elapsed());
    assert_eq!([&notice["type"], &notice["data"]["recipient"]], ["quorum_lost", "ops"]);
    assert_eq!(receiver.all().iter().filter(|it| it.body.contains("server1 of test is serving")).count(), 1);
    wait_until("the notice is recorded", || cluster.path("server1/outage").exists());
    cluster.kill("server1");
    cluster.launch("server1");
    cluster.launch("server2");
    receiver.expect("server1 of test has a quorum again", 200);
    wait_until("a restart would not repeat the notice", || !cluster.path("server1/outage").exists());
}

#[test]
fn new_clusters_issue_different_message_ids() {
    let first = |_| {
        let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
        let posted: Value = serde_json::from_str(&cluster.get("server1", "/ops/publish?message=a")).unwrap();
        assert_eq!((posted["id"].as_str().unwrap().len(), &posted["seq"]), (12, &json!(1)));
        posted["id"].as_str().unwrap().parse::<u64>().unwrap()
    };
    let [one, other] = [1, 2].map(first);
    assert!(one.abs_diff(other) > 1000, "{one} {other}");
}
