//! A real Prometheus and Alertmanager: the Watchdog as a job monitor, silences and inhibition.

use std::fs;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::{alertmanager, is_installed};
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::run::{Running, run, spawn};
use crate::support::{package_dir, wait_until};

/// Starts Alertmanager with this configuration, and returns its address. Returns `None` if it is not installed.
fn start_alertmanager(cluster: &Cluster, configuration: &str) -> Option<(Running, String)> {
    let argv = alertmanager();
    let argv: Vec<&str> = argv.iter().map(String::as_str).collect();
    is_installed(argv[0], &[&argv[1..], &["--version"]].concat()).then_some(())?;
    fs::write(cluster.path("alertmanager.yml"), configuration).unwrap();
    let address = format!("127.0.0.1:{}", tcp_port());
    let mut command = isolated(argv[0]);
    command.current_dir(cluster.path("")).args(&argv[1..]);
    command.args(["--config.file=alertmanager.yml", "--storage.path=alertmanager", "--cluster.listen-address="]);
    command.arg(format!("--web.listen-address={address}"));
    Some((spawn(command), address))
}

/// Returns a list from server1's API, or `None` while it has no quorum.
fn list(cluster: &Cluster, name: &str) -> Option<Vec<Value>> {
    let response = cluster.http_request("server1", &format!("GET /api/v1/{name} HTTP/1.0\r\n"));
    serde_json::from_str::<Value>(response.split_once("\r\n\r\n")?.1).ok()?[name].as_array().cloned()
}

/// Waits until the open alerts are exactly those whose titles start like this.
fn await_alerts(cluster: &Cluster, titles: &[&str]) {
    let is_match = |alerts: Vec<Value>| {
        alerts.len() == titles.len()
            && alerts.iter().zip(titles).all(|(alert, title)| alert["title"].as_str().unwrap().starts_with(title))
    };
    wait_until(&format!("the open alerts are {titles:?}"), || list(cluster, "alerts").is_some_and(is_match));
}

#[test]
#[ignore = "CI: needs other programs"]
fn stopping_prometheus_opens_an_alert_and_starting_it_resolves_it_across_a_failover() {
    let unpacked = package_dir().join("target/foreign/usr/bin/prometheus");
    let program = if unpacked.exists() { unpacked.to_string_lossy().into_owned() } else { "prometheus".to_string() };
    if !is_installed(&program, &["--version"]) {
        return;
    }
    let mut cluster = Cluster::start(Options::default());
    let url = |id| format!("{{url: 'http://{}/api/v1/ping/ops/prometheus?every=10s&grace=20s'}}", cluster.http(id));
    let configuration = format!(
        "route: {{receiver: watchdog, group_wait: 0s, group_interval: 1s, repeat_interval: 1s}}\n\
         receivers: [{{name: watchdog, webhook_configs: [{}, {}]}}]\n",
        url("server1"),
        url("server2"),
    );
    let Some((_alertmanager, address)) = start_alertmanager(&cluster, &configuration) else { return };
    fs::write(cluster.path("rules.yml"), "groups: [{name: watchdog, rules: [{alert: Watchdog, expr: vector(1)}]}]")
        .unwrap();
    let configuration = format!(
        "global: {{evaluation_interval: 1s}}\nrule_files: [rules.yml]\n\
         alerting: {{alertmanagers: [{{static_configs: [{{targets: ['{address}']}}]}}]}}\n"
    );
    fs::write(cluster.path("prometheus.yml"), configuration).unwrap();
    let start_prometheus = |cluster: &Cluster| {
        let mut command = isolated(&program);
        command.current_dir(cluster.path("")).arg(format!("--web.listen-address=127.0.0.1:{}", tcp_port()));
        // An alert ends four resend delays after it was last sent.
        command.args([
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=prometheus",
            "--rules.alert.resend-delay=2s",
        ]);
        spawn(command)
    };

    let prometheus = start_prometheus(&cluster);
    wait_until("the monitor is up", || {
        list(&cluster, "monitors").is_some_and(|it| it.iter().any(|it| it["state"] == "up"))
    });
    await_alerts(&cluster, &[]);
    drop(prometheus);
    await_alerts(&cluster, &["FIRING: prometheus has "]);
    cluster.kill("server3");
    cluster.await_other_leader("server3");
    await_alerts(&cluster, &["FIRING: prometheus has "]);
    let _prometheus = start_prometheus(&cluster);
    await_alerts(&cluster, &[]);
    let history = cluster.messages("server1", "ops");
    assert_eq!(
        (history.texts("title"), history.numbers("seq")),
        (vec!["RESOLVED: prometheus has recovered".into()], vec![2])
    );
}

#[test]
#[ignore = "CI: needs other programs"]
fn silenced_and_inhibited_alerts_leave_no_alert_open() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let configuration = format!(
        "route: {{receiver: chat, group_by: [alertname], group_wait: 100ms, group_interval: 1s}}\n\
         inhibit_rules: [{{source_matchers: [severity=critical], target_matchers: [severity=warning], equal: [instance]}}]\n\
         receivers: [{{name: chat, webhook_configs: [{{url: 'http://{}/hooks/alertmanager/ops'}}]}}]\n",
        cluster.http("server1")
    );
    let Some((_alertmanager, address)) = start_alertmanager(&cluster, &configuration) else { return };
    let post = |path: &str, body: Value| {
        let mut curl = isolated("curl");
        curl.args(["-fsS", "--retry", "20", "--retry-connrefused", "--retry-delay", "1", "--json", &body.to_string()]);
        curl.arg(format!("http://{address}/api/v2/{path}"));
        run(curl, "").code(0);
    };
    let in_hours = |hours| (Timestamp::now() + SignedDuration::from_hours(hours)).to_string();
    let start = in_hours(-1);
    // Reports alerts that end in this many hours.
    let report = |name: &str, alerts: &[(&str, &str)], hours| {
        let labels =
            alerts.iter().map(|(host, severity)| json!({"alertname": name, "instance": host, "severity": severity}));
        post(
            "alerts",
            labels.map(|labels| json!({"labels": labels, "startsAt": start, "endsAt": in_hours(hours)})).collect(),
        );
    };

    let hosts = [("db1", "error"), ("db2", "error")];
    report("DiskFull", &hosts, 1);
    await_alerts(&cluster, &["FIRING: DiskFull (2)"]);
    let matchers = json!([{"name": "instance", "value": "db1", "isRegex": false}]);
    post(
        "silences",
        json!({"matchers": matchers, "startsAt": in_hours(0), "endsAt": in_hours(1), "createdBy": "a", "comment": "b"}),
    );
    report("DiskFull", &hosts, 0);
    await_alerts(&cluster, &[]);
    assert!(cluster.messages("server1", "ops").texts("text")[0].starts_with("1 more alert is no longer reported"));

    let levels = [("web1", "warning"), ("web1", "critical")];
    report("Latency", &levels[..1], 1);
    await_alerts(&cluster, &["FIRING: Latency"]);
    report("Latency", &levels[1..], 1);
    wait_until("only the critical alert is open", || {
        list(&cluster, "alerts").is_some_and(|it| it.len() == 1 && it[0]["priority"] == 5)
    });
    report("Latency", &levels, 0);
    await_alerts(&cluster, &[]);
}
