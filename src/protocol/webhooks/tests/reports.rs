//! Tests for the reports with which the state machine orders notices.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{deliver, notice};
use crate::limits::REPORT_MEMBERS_MAX;
use crate::model::{AlertGroup, Report};
use crate::protocol::webhooks::WebhookSender::{self, Alertmanager, Github, Gitlab, Grafana};

/// 2026-03-01T10:00:00Z.
const TEN_MS: u64 = 1_772_359_200_000;

fn report(sender: WebhookSender, event: &str, json: &Value) -> Option<Report> {
    deliver(sender, event, json.to_string().as_bytes()).unwrap().report.map(|report| *report)
}

fn group(sender: WebhookSender, json: &Value) -> AlertGroup {
    let Some(Report::Alerts(group)) = report(sender, "", json) else { panic!("no alerts in {json}") };
    group
}

fn alert(status: &str, instance: usize) -> Value {
    json!({"status": status, "labels": {"alertname": "Down", "instance": format!("db{instance}"), "severity": "critical"}})
}

fn fingerprint(alert: &Value) -> u64 {
    group(Alertmanager, &json!({"alerts": [alert]})).members[0].fingerprint
}

#[test]
fn a_fingerprint_covers_all_labels_and_nothing_else() {
    let of = |labels: Value, given: &str| fingerprint(&json!({"labels": labels, "fingerprint": given}));
    // printf 'a\xff1\xffb\xff2\xff' | sha256sum
    assert_eq!(of(json!({"b": "2", "a": "1"}), "x"), 0x52b2_3e3c_6c43_b81f);
    assert_ne!(of(json!({"a": "1", "__b__": "2"}), "x"), of(json!({"a": "1", "__b__": "3"}), "x"));
    assert_ne!(of(json!({"a": 1}), "x"), of(json!({"a": 2}), "x"));
    assert_ne!(of(json!({}), "x"), of(json!({}), "y"));
}

#[test]
fn a_member_has_the_time_of_its_last_change() {
    let (ten, eleven, unset) = ("2026-03-01T10:00:00Z", "2026-03-01T12:00:00.5+01:00", "0001-01-01T00:00:00Z");
    for (status, starts, ends, wanted) in [
        ("firing", ten, eleven, TEN_MS),
        ("resolved", ten, eleven, TEN_MS + 3_600_500),
        ("resolved", eleven, ten, TEN_MS + 3_600_500),
        ("resolved", ten, unset, TEN_MS),
        ("firing", unset, "", 0),
    ] {
        let group = group(Grafana, &json!({"alerts": [{"startsAt": starts, "endsAt": ends}], "status": status}));
        assert_eq!((group.members[0].time_ms, group.time_ms, group.is_firing), (wanted, wanted, status == "firing"));
    }
}

#[test]
fn large_groups_name_the_smallest_fingerprints_of_each_state() {
    let (all, half) = (REPORT_MEMBERS_MAX, REPORT_MEMBERS_MAX / 2);
    for (firing, resolved, named) in
        [(3, 2, (3, 2)), (600, 300, (half, half)), (600, 5, (all - 5, 5)), (5, 600, (5, all - 5))]
    {
        let mut alerts: Vec<Value> =
            (0..firing + resolved).map(|n| alert(if n < firing { "firing" } else { "resolved" }, n)).collect();
        let mut wanted = BTreeMap::new();
        for (alerts, count, is_firing) in [(&alerts[..firing], named.0, true), (&alerts[firing..], named.1, false)] {
            let mut fingerprints: Vec<u64> = alerts.iter().map(fingerprint).collect();
            fingerprints.sort_unstable();
            wanted.extend(fingerprints[..count].iter().map(|fingerprint| (*fingerprint, is_firing)));
        }
        alerts.reverse();
        let group = group(Alertmanager, &json!({"alerts": alerts}));
        assert!(group.members.iter().map(|member| (member.fingerprint, member.is_firing)).eq(wanted));
        assert_eq!((group.firing as usize, group.resolved as usize), (firing, resolved));
    }
}

#[test]
fn an_alert_in_both_states_is_firing() {
    for (count, resolved) in [(1, 1), (1000, 100)] {
        let alerts = (0..resolved).map(|n| alert("resolved", n)).chain((0..count).map(|n| alert("firing", n)));
        let group = group(Alertmanager, &json!({"alerts": alerts.collect::<Vec<_>>()}));
        assert!(group.members.len() == count.min(REPORT_MEMBERS_MAX) && group.members.iter().all(|m| m.is_firing));
    }
}

#[test]
fn a_site_ignores_only_the_host() {
    let site =
        |url: &str, labels: Value| group(Grafana, &json!({"externalURL": url, "alerts": [{"labels": labels}]})).site;
    let production = site("a", json!({"env": "production", "instance": "db1", "pod": "p1"}));
    assert_eq!(production, site("a", json!({"env": "production", "instance": "db2", "pod": "p2"})));
    assert_ne!(production, site("b", json!({"env": "production"})));
    assert_ne!(production, site("a", json!({"env": "staging"})));
}

#[test]
fn a_truncated_or_firing_group_is_never_resolved() {
    for (status, truncated) in [("resolved", 2), ("firing", 2), ("firing", 0)] {
        let json = json!({"status": status, "truncatedAlerts": truncated, "title": "All is well", "alerts": [alert("resolved", 1)]});
        for sender in [Alertmanager, Grafana] {
            let (notice, group) = (notice(sender, "", &json), group(sender, &json));
            assert!(notice.title.starts_with("FIRING: Down"), "{notice:?}");
            assert_eq!((&*notice.tags, notice.priority), ("firing,critical", 5));
            assert_eq!(notice.text.contains("may still be firing"), truncated > 0, "{notice:?}");
            assert_eq!((group.is_firing, group.truncated, group.resolved), (status == "firing", truncated, 1));
        }
    }
}

#[test]
fn a_resolution_without_a_group_key_finds_its_alert() {
    let key = |status: &str, name: &str, group: Value| {
        let alerts = json!([{"status": status, "labels": {"alertname": name}}]);
        notice(Alertmanager, "", &json!({"groupLabels": group, "alerts": alerts})).key
    };
    assert_eq!(key("firing", "A", json!({})), key("resolved", "A", Value::Null));
    assert_ne!(key("firing", "A", json!({})), key("firing", "B", json!({})));
    assert_eq!(key("firing", "A", json!({"job": "db"})), key("resolved", "B", json!({"job": "db"})));
    assert_ne!(key("firing", "A", json!({"job": "db"})), key("firing", "A", json!({"job": "web"})));
}

#[test]
fn only_ok_resolves_a_legacy_grafana_alert() {
    let rule = |state: &str| json!({"ruleId": 7, "ruleName": "Load", "state": state});
    let [alerting, no_data, ok] = ["alerting", "no_data", "ok"].map(|state| group(Grafana, &rule(state)).members[0]);
    assert!(alerting == no_data && alerting.is_firing && !ok.is_firing && ok.fingerprint == alerting.fingerprint);
    for state in ["paused", "pending"] {
        assert_eq!(report(Grafana, "", &rule(state)), None);
        assert_ne!(notice(Grafana, "", &rule(state)).key, notice(Grafana, "", &rule("alerting")).key);
    }
}

#[test]
fn later_build_events_have_higher_versions() {
    let check = |sender: WebhookSender, event: &str, history: &[Value]| {
        let version = |json| match report(sender, event, json) {
            Some(Report::Version(version)) => version,
            other => panic!("{other:?} for {json}"),
        };
        assert!(history.iter().map(version).is_sorted_by(|a, b| a < b), "{history:?}");
        assert!(history.iter().all(|json| notice(sender, event, json).key == notice(sender, event, &history[0]).key));
    };
    let at = |second: u32| format!("2026-03-01T10:00:0{second}Z");
    let run = |second, attempt: u32, conclusion: Option<&str>| {
        let run = json!({"status": "in_progress", "conclusion": conclusion, "updated_at": at(second), "run_attempt": attempt});
        json!({"repository": {}, "workflow_run": run})
    };
    check(
        Github,
        "workflow_run",
        &[run(1, 1, None), run(1, 1, Some("failure")), run(1, 2, None), run(2, 2, Some("skipped"))],
    );
    let status = |second, state: &str| json!({"repository": {}, "state": state, "updated_at": at(second)});
    check(Github, "status", &[status(1, "pending"), status(1, "error"), status(2, "pending")]);
    let deployment = |second, state: &str| json!({"repository": {}, "deployment_status": {"state": state, "created_at": at(second)}});
    check(Github, "deployment_status", &[deployment(1, "in_progress"), deployment(2, "success")]);
    let lint = |run: Value| json!({"repository": {}, "check_run": run});
    let done = json!({"conclusion": "stale", "started_at": at(1), "completed_at": at(2)});
    check(Github, "check_run", &[lint(json!({"status": "in_progress", "started_at": at(1)})), lint(done)]);

    let at = |second: u32| format!("2026-03-01 10:00:0{second} UTC");
    let pipeline = |status: &str, finished: Option<u32>, job: u32| {
        let attributes = json!({"status": status, "created_at": at(0), "finished_at": finished.map(at)});
        json!({"object_kind": "pipeline", "object_attributes": attributes, "builds": [{"created_at": at(job)}]})
    };
    let retried = [("running", None, 0), ("failed", Some(2), 0), ("running", None, 3), ("canceled", Some(3), 3)];
    check(Gitlab, "", &retried.map(|(status, finished, job)| pipeline(status, finished, job)));
    let job =
        |status: &str, second| json!({"object_kind": "build", "build_status": status, "build_started_at": at(second)});
    check(Gitlab, "", &[job("running", 1), job("failed", 1), job("running", 2), job("skipped", 2)]);
    let deployment =
        |status: &str, at: &str| json!({"object_kind": "deployment", "status": status, "status_changed_at": at});
    check(Gitlab, "", &[deployment("running", "2026-03-01 12:00:00 +0200"), deployment("success", &at(1))]);
}
