//! Tests for Alertmanager and Grafana webhooks.

use serde_json::{Value, json};

use super::{Sample, check, notice};
use crate::limits::ALERT_FIELDS_MAX;
use crate::protocol::webhooks::WebhookSender;

pub const ALERTMANAGER: &[Sample] = &[
    // A single alert, the most common case.
    (
        "",
        r#"{"version": "4", "groupKey": "{}:{alertname=\"DiskFull\"}", "status": "firing", "receiver": "chat", "truncatedAlerts": 0,
        "groupLabels": {"alertname": "DiskFull"}, "externalURL": "http://alerts.example.org",
        "commonLabels": {"alertname": "DiskFull", "instance": "db1", "job": "node", "mountpoint": "/var", "severity": "critical"},
        "commonAnnotations": {"summary": "Less than 5% left", "runbook_url": "https://example.org/runbooks/disk"},
        "alerts": [{"status": "firing", "labels": {"alertname": "DiskFull", "instance": "db1", "job": "node", "mountpoint": "/var",
        "severity": "critical"}, "annotations": {"summary": "Less than 5% left", "runbook_url": "https://example.org/runbooks/disk"},
        "startsAt": "2026-03-01T10:00:00.123Z", "endsAt": "0001-01-01T00:00:00Z", "generatorURL": "http://prometheus.example.org/graph?x=1",
        "fingerprint": "a1"}]}"#,
        "!! FIRING: DiskFull on db1: Less than 5% left (db1, job=node, mountpoint=/var)\nrunbook: https://example.org/runbooks/disk \
         <http://prometheus.example.org/graph?x=1> #firing #critical",
    ),
    // A partly resolved group.
    (
        "",
        r#"{"version": "4", "groupKey": "g", "status": "firing", "groupLabels": {"alertname": "DiskFull", "cluster": "eu"},
        "commonLabels": {"alertname": "DiskFull", "cluster": "eu"}, "commonAnnotations": {"summary": "Less than 5% left"},
        "externalURL": "http://alerts.example.org", "alerts": [
        {"status": "resolved", "labels": {"alertname": "DiskFull", "cluster": "eu", "instance": "db3", "severity": "critical"}},
        {"status": "firing", "labels": {"alertname": "DiskFull", "cluster": "eu", "instance": "db1", "severity": "warning"}},
        {"status": "firing", "labels": {"alertname": "DiskFull", "cluster": "eu", "instance": "db2", "severity": "high"}}]}"#,
        "! FIRING: DiskFull in eu (2, 1 resolved): Less than 5% left (cluster=eu)\ndb1, severity=warning\n\
         db2, severity=high\nresolved: db3, severity=critical <http://alerts.example.org> \
         #firing #high",
    ),
    // Each alert has its own description.
    (
        "",
        r#"{"version": "4", "groupKey": "g", "status": "resolved", "groupLabels": {"job": "web"},
        "commonLabels": {"job": "web", "severity": "critical"}, "commonAnnotations": {}, "alerts": [
        {"status": "resolved", "labels": {"alertname": "Slow", "job": "web", "instance": "web1", "severity": "critical"},
        "annotations": {"description": "web1 answers after 2 s"}, "startsAt": "2026-03-01T10:00:00Z", "endsAt": "2026-03-01T10:12:30Z"},
        {"status": "resolved", "labels": {"alertname": "Down", "job": "web", "instance": "web2", "severity": "critical"},
        "annotations": {"description": "no answer"}, "startsAt": "2026-03-01T10:02:00Z", "endsAt": "2026-03-01T10:05:00Z"}]}"#,
        "RESOLVED: web (2), after 12m: job=web\nSlow: web1 answers after 2 s\nDown, web2: no answer #resolved #critical",
    ),
    // No alert has a description.
    (
        "",
        r#"{"groupKey": "g", "commonLabels": {"alertname": "Watchdog", "job": "node", "severity": "none"}, "alerts": [
        {"status": "firing", "labels": {"alertname": "Watchdog", "job": "node", "severity": "none"}}]}"#,
        "FIRING: Watchdog: job=node #firing #none",
    ),
    ("", r#"{"status": "firing", "alerts": []}"#, ""),
    // All labels and annotations are shown, whether or not the alerts are grouped by them.
    (
        "",
        r#"{"groupLabels": {"alertname": "Crash"}, "alerts": [{"labels": {"alertname": "Crash", "namespace": "shop", "pod": "cart-1",
        "restarts": 7}, "annotations": {"summary": "Pod is crash looping", "impact": "No orders", "__id__": "1"}}]}"#,
        "FIRING: Crash on cart-1 in shop: Pod is crash looping (namespace=shop, pod=cart-1, restarts=7)\nimpact: No orders #firing",
    ),
    (
        "",
        r#"{"alerts": [{"labels": {"alertname": "Lag", "instance": "db1"}, "annotations": {"summary": "Behind db12", "title": "db"}}]}"#,
        "FIRING: Lag on db1: Behind db12 (db1)\ndb #firing",
    ),
    // With `max_alerts: 1`, after db1 has recovered. Nothing may suggest that db1 is firing or that the group is not.
    (
        "",
        r#"{"status": "resolved", "truncatedAlerts": 2, "groupLabels": {"alertname": "Down"}, "commonLabels": {"alertname": "Down",
        "instance": "db1"}, "alerts": [{"status": "resolved", "labels": {"alertname": "Down", "instance": "db1"}}]}"#,
        "FIRING: Down (1 resolved, others not listed): resolved: db1\nThe sender left out 2 more, which may still be firing. #firing",
    ),
];

pub const GRAFANA: &[Sample] = &[
    (
        "",
        r#"{"receiver": "chat", "status": "firing", "orgId": 1, "state": "alerting", "version": "1", "groupKey": "g", "truncatedAlerts": 0,
        "title": "[FIRING:1] High CPU Infra (db1)", "message": "**Firing**\n\nValue: B=93.251, C=1\nLabels:\n - alertname = High CPU\n",
        "groupLabels": {"alertname": "High CPU", "grafana_folder": "Infra"}, "externalURL": "https://grafana.example.org/",
        "commonLabels": {"alertname": "High CPU", "grafana_folder": "Infra", "instance": "db1"}, "commonAnnotations": {}, "alerts": [
        {"status": "firing", "labels": {"alertname": "High CPU", "grafana_folder": "Infra", "instance": "db1"}, "annotations": {},
        "startsAt": "2026-03-01T10:00:00+01:00", "endsAt": "0001-01-01T00:00:00Z", "values": {"A": 0.0041234, "B": 93.251, "C": 1},
        "generatorURL": "https://grafana.example.org/alerting/grafana/r1/view", "dashboardURL": "", "silenceURL": "https://grafana.example.org/s",
        "panelURL": "https://grafana.example.org/d/d1?viewPanel=2", "valueString": "[ var='B' labels={} value=93.251 ]"}]}"#,
        "FIRING: High CPU on db1: db1, grafana_folder=Infra, A=0.004123, B=93.25, C=1\n\
         source: https://grafana.example.org/alerting/grafana/r1/view\nsilence: https://grafana.example.org/s \
         <https://grafana.example.org/d/d1?viewPanel=2> #firing",
    ),
    // Grafana's "Test" button.
    (
        "",
        r#"{"receiver": "test", "status": "firing", "orgId": 1, "state": "alerting", "groupKey": "test-57c6d9296de2ad39-1772359200",
        "title": "[FIRING:1] TestAlert Grafana ", "message": "**Firing**\n\nValue: [no value]\n", "externalURL": "https://grafana.example.org/",
        "groupLabels": {"alertname": "TestAlert", "instance": "Grafana"}, "commonLabels": {"alertname": "TestAlert", "instance": "Grafana"},
        "commonAnnotations": {"summary": "Notification test"}, "alerts": [{"status": "firing", "values": null, "labels": {"alertname":
        "TestAlert", "instance": "Grafana"}, "annotations": {"summary": "Notification test"}}]}"#,
        "FIRING: TestAlert on Grafana: Notification test (Grafana) <https://grafana.example.org/> #firing",
    ),
    // The query failed, so the rule's summary is not a fact.
    (
        "",
        r#"{"alerts": [{"labels": {"alertname": "DatasourceError", "rulename": "Disk"}, "annotations": {"summary": "Disk is full",
        "Error": "connection refused"}}]}"#,
        "FIRING: DatasourceError for Disk: Error: connection refused (rulename=Disk)\nrule summary: Disk is full #firing",
    ),
    // Custom templates that start like the default ones.
    (
        "",
        r#"{"title": "[FIRING:1] Call Ann", "message": "**Firing**\nOrders are failing", "commonLabels": {"alertname": "Shop"},
        "alerts": [{"labels": {"alertname": "Shop", "instance": "web1"}, "values": {"A": 0}}]}"#,
        "[FIRING:1] Call Ann: **Firing**\nOrders are failing\nweb1, A=0 #firing",
    ),
    (
        "",
        r#"{"message": "**Firing**\n\nValue: A=1\nCall Ann", "alerts": [{"labels": {"alertname": "Shop"}}]}"#,
        "FIRING: Shop: **Firing**\n\nValue: A=1\nCall Ann #firing",
    ),
    // A custom title and message.
    (
        "",
        r#"{"status": "resolved", "orgId": 1, "groupKey": "g", "title": "Shop is up", "message": "Buy again.", "alerts": [
        {"status": "resolved", "labels": {"alertname": "Shop"}}]}"#,
        "Shop is up: Buy again. #resolved",
    ),
    (
        "",
        r#"{"title": "[Alerting] Load", "ruleId": 7, "ruleName": "Load", "ruleUrl": "https://grafana.example.org/d/d1?tab=alert", "orgId": 1,
        "state": "alerting", "message": "Too much to do", "tags": {"severity": "critical"}, "evalMatches": [{"metric": "load", "value": 92.5,
        "tags": {}}]}"#,
        "!! FIRING: Load: Too much to do\nload=92.5 <https://grafana.example.org/d/d1?tab=alert> #firing",
    ),
    ("", r#"{"ruleId": 7, "ruleName": "Load", "state": "no_data", "evalMatches": null}"#, "NO DATA: Load #firing"),
];

#[test]
fn a_group_of_alerts_is_one_notice() {
    check(WebhookSender::Alertmanager, ALERTMANAGER);
    check(WebhookSender::Grafana, GRAFANA);
}

/// Builds a group with the given numbers of firing and resolved alerts, each on its own instance.
fn group(key: &str, firing: usize, resolved: usize) -> Value {
    let alert = |n: usize| {
        let status = if n < firing { "firing" } else { "resolved" };
        json!({"status": status, "labels": {"alertname": "Down", "instance": format!("db{n}"), "severity": "critical"},
            "startsAt": "2026-03-01T10:00:00Z", "endsAt": if n < firing { "0001-01-01T00:00:00Z" } else { "2026-03-01T11:30:00Z" }})
    };
    let alerts: Vec<Value> = (0..firing + resolved).map(alert).collect();
    json!({"groupKey": key, "commonLabels": {"alertname": "Down", "severity": "critical"}, "alerts": alerts})
}

#[test]
fn a_resolved_alert_replaces_the_firing_one() {
    let notice = |json: Value| notice(WebhookSender::Alertmanager, "", &json);
    let (firing, some, resolved) = (notice(group("a", 3, 0)), notice(group("a", 1, 2)), notice(group("a", 0, 3)));
    let told = [&firing, &some, &resolved].map(|notice| (&*notice.title, notice.priority));
    assert_eq!(
        told,
        [("FIRING: Down (3)", 5), ("FIRING: Down (1, 2 resolved)", 5), ("RESOLVED: Down (3), after 1h 30m", 3)]
    );
    assert!(!firing.key.is_empty() && firing.key == some.key && firing.key == resolved.key);
    assert_ne!(firing.key, notice(group("b", 3, 0)).key);
}

#[test]
fn firing_alerts_are_not_hidden_by_resolved_ones() {
    let text = notice(WebhookSender::Alertmanager, "", &group("a", 7, 50)).text;
    assert_eq!(text, "db0; db1; db2; db3; db4; db5; db6; and 50 more");
}

#[test]
fn omitted_labels_are_counted_and_never_include_the_host() {
    let mut labels: Value = (0..ALERT_FIELDS_MAX + 2).map(|n| (format!("a{n}"), "x")).collect();
    labels["pod"] = json!("cart-1");
    let text = notice(WebhookSender::Alertmanager, "", &json!({"alerts": [{"labels": labels}]})).text;
    assert!(text.starts_with("pod=cart-1, a0=x") && text.ends_with(", and 3 more labels"), "{text}");
}

#[test]
fn the_title_of_a_truncated_group_does_not_name_one_host() {
    let mut json = group("a", 1, 0);
    assert_eq!(notice(WebhookSender::Alertmanager, "", &json).title, "FIRING: Down on db0");
    (json["truncatedAlerts"], json["groupLabels"]) = (json!(2), json!({"env": "staging"}));
    assert_eq!(notice(WebhookSender::Alertmanager, "", &json).title, "FIRING: Down in staging (1+)");
}

#[test]
fn large_groups_are_summarized() {
    let mut json = group("a", 100, 0);
    json["truncatedAlerts"] = json!(20);
    let notice = notice(WebhookSender::Alertmanager, "", &json);
    assert_eq!(notice.title, "FIRING: Down (100+)");
    assert_eq!(
        notice.text,
        "db0; db1; db2; db3; db4; and 95 more\nThe sender left out 20 more, which may still be firing."
    );
}
