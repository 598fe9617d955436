//! Job monitors and the users on call over HTTP and with `syncnet send`.

use serde_json::{Value, json};

use super::inbox_topic::{Account, as_user, new_account, poll};
use crate::support::cluster::{Cluster, Options};
use crate::support::wait_until;

pub fn server() -> Cluster {
    Cluster::start(Options { single_server: true, ..Options::default() })
}

/// Returns the status and the body of the response.
pub fn request(cluster: &Cluster, line: &str, body: &str) -> (u16, String) {
    // The helper appends a line end, which becomes part of the body.
    let head = format!("{line} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len() + 2);
    let response = cluster.http_request("server1", &head);
    (response[9..12].parse().unwrap(), response.split_once("\r\n\r\n").unwrap().1.to_string())
}

pub fn list(cluster: &Cluster, name: &str, query: &str) -> Vec<Value> {
    let response: Value = serde_json::from_str(&cluster.get("server1", &format!("/api/v1/{name}{query}"))).unwrap();
    response[name].as_array().unwrap().clone()
}

pub fn await_alert(cluster: &Cluster) -> Value {
    wait_until("an alert opens", || !list(cluster, "alerts", "").is_empty());
    let [alert] = &list(cluster, "alerts", "")[..] else { panic!("expected one alert") };
    alert.clone()
}

pub fn await_no_alert(cluster: &Cluster) {
    wait_until("the alert is resolved", || list(cluster, "alerts", "").is_empty());
}

#[test]
fn pings_open_and_resolve_alerts_and_post_nothing_else() {
    let cluster = server();
    let ping = |line: &str, body: &str| assert_eq!(request(&cluster, line, body), (200, "OK".into()), "{line}");
    ping("GET /api/v1/ping/ops/Backup?every=24H&grace=1+hour", "");
    ping("POST /api/v1/ping/OPS/backup/start", "");
    assert_eq!(list(&cluster, "monitors", "")[0]["state"], "started");
    ping("PUT /api/v1/ping/ops/backup/0", "done");
    assert_eq!(request(&cluster, "HEAD /api/v1/ping/ops/backup", ""), (200, String::new()));
    let [monitor] = &list(&cluster, "monitors", "?room=ops")[..] else { panic!("expected one monitor") };
    let deadline = monitor["last_ping"].as_u64().unwrap() + 25 * 3_600_000;
    assert!(monitor["deadline"].as_u64().unwrap().abs_diff(deadline) < 5_000, "{monitor}");
    assert_eq!(
        [&monitor["name"], &monitor["state"], &monitor["grace_ms"]],
        [&json!("Backup"), &json!("up"), &json!(3_600_000)]
    );
    assert!(cluster.messages("server1", "ops").lines().is_empty());

    let resolved = r#"{"status":"resolved","alerts":[]}"#;
    for (suffix, body, text) in [
        ("/3", "\x1b[31mno space", "with 3. Pinged by web.\nno space"),
        ("/FAIL", "", "a failure. Pinged by web."),
        ("", resolved, "has stopped."),
    ] {
        ping(&format!("POST /api/v1/ping/ops/backup{suffix}"), body);
        let alert = await_alert(&cluster);
        assert!(
            alert["title"] == "FIRING: Backup has failed" && alert["text"].as_str().unwrap().ends_with(text),
            "{alert}"
        );
        ping("POST /api/v1/ping/ops/backup", r#"{"status":"firing","alerts":[]}"#);
        await_no_alert(&cluster);
    }
    let titles = cluster.get("server1", "/ops/raw?poll=1");
    assert_eq!(["has failed", "has recovered", "\n"].map(|text| titles.matches(text).count()), [3, 3, 6], "{titles}");
    assert_eq!(cluster.syncnet(&["search", "recovered"], "").code(0).lines().len(), 3);

    ping("GET /api/v1/ping/ops/backup/start?grace=1s", "");
    assert_eq!(await_alert(&cluster)["title"], "FIRING: Backup has not finished");
    assert_eq!(request(&cluster, "POST /api/v1/monitors/ops/backup/pause", "").0, 200);
    await_no_alert(&cluster);
    assert_eq!(request(&cluster, "DELETE /api/v1/monitors/ops/backup", "").0, 200);
    assert!(list(&cluster, "monitors", "").is_empty());
}

#[test]
fn a_monitor_follows_a_cron_schedule() {
    let cluster = server();
    let ping = |rest: &str| {
        assert_eq!(request(&cluster, &format!("GET /api/v1/ping/ops/backup{rest}"), ""), (200, "OK".into()), "{rest}");
        list(&cluster, "monitors", "").remove(0)
    };
    let new_year = |monitor: &Value| {
        let next_run = monitor["cron"]["next_run"].as_u64().unwrap();
        assert!(monitor["deadline"].as_u64().unwrap().abs_diff(next_run + 3_600_000) < 5_000, "{monitor}");
        let time = jiff::Timestamp::from_millisecond(next_run.cast_signed()).unwrap().to_string();
        assert!(time.ends_with("-12-31T18:30:00Z") && Some(next_run) > monitor["last_ping"].as_u64(), "{monitor}");
    };
    let monitor = ping("?schedule=0+0+1+jan+*&tz=asia/kolkata");
    assert_eq!([&monitor["cron"]["schedule"], &monitor["cron"]["tz"]], ["0 0 1 jan *", "Asia/Kolkata"]);
    assert_eq!(monitor["every_ms"], 365 * 24 * 3_600_000_u64);
    new_year(&monitor);
    cluster.syncnet(&["send", "--monitor", "backup", "ops"], "").code(0);
    new_year(&ping(""));
    request(&cluster, "POST /api/v1/monitors/ops/backup/pause", "");
    assert_eq!(list(&cluster, "monitors", "")[0]["cron"]["next_run"], Value::Null);
    request(&cluster, "POST /api/v1/monitors/ops/backup/resume", "");
    new_year(&list(&cluster, "monitors", "")[0]);
    assert_eq!(ping("?schedule=@daily")["cron"]["tz"], "UTC");
    assert_eq!(ping("?every=1h").get("cron"), None);

    ping("/start?rid=A");
    ping("/start?rid=b");
    assert_eq!(ping("?rid=b")["state"], "started");
    assert_eq!(ping("?rid=a")["state"], "up");
}

#[test]
fn a_doubtful_parameter_costs_no_ping_and_gets_a_warning() {
    let cluster = server();
    for (query, warning) in [
        ("every=1M", "means minutes, not months"),
        ("grace=1M", "means minutes, not months"),
        ("garce=1h", "the unknown parameter \"garce\" is ignored"),
        ("tz=UTC", "tz is ignored"),
        ("every=1m&schedule=@daily", "schedule is ignored"),
    ] {
        let (status, body) = request(&cluster, &format!("GET /api/v1/ping/ops/a?{query}"), "");
        assert!(status == 200 && body.starts_with("OK\nwarning: ") && body.contains(warning), "{query}: {body}");
        assert_eq!((body.lines().count(), &list(&cluster, "monitors", "")[0]["every_ms"]), (2, &json!(60_000)));
    }
}

#[test]
fn a_held_cluster_rejects_a_schedule_and_ignores_a_run_id() {
    let mut cluster = Cluster::configured(Options { single_server: true, ..Options::default() });
    cluster.launch_under("server1", &["env", "SYNCNETD_MAX_LEVEL=8"]);
    cluster.await_serving("server1");
    let ping = |rest: &str| request(&cluster, &format!("GET /api/v1/ping/ops/a{rest}"), "");
    wait_until("the cluster has monitors", || ping("/start?every=1h&rid=1") == (200, "OK".into()));
    assert_eq!((ping("?rid=2").0, &list(&cluster, "monitors", "")[0]["state"]), (200, &json!("up")));
    let (status, body) = ping("?schedule=@daily");
    assert!(status == 503 && body.contains("not_yet") && body.contains("held at 8"), "{status} {body}");
}

#[test]
fn the_poll_for_a_relayed_summary_counts_the_other_items() {
    let cluster = server();
    let Account { topic, token } = new_account(&cluster, "ann");
    request(&cluster, "POST /lobby", "@ann look");
    let item = poll(&cluster, "server1", &topic, &token, "all").remove(0);
    let id = item["id"].as_str().unwrap();
    let (_, body) = request(&cluster, &format!("GET /{topic}/json?poll=1&id={id}-7&token={token}"), "");
    let summary: Value = serde_json::from_str(&body).unwrap();
    assert_eq!([&summary["id"], &summary["title"]], [id, "web in lobby and 7 more"]);
}

#[test]
fn a_bad_ping_is_rejected_with_the_reason() {
    let cluster = server();
    let long = "x".repeat(57);
    for (path, status, reason) in [
        ("ops/a?every=soon", 400, "is not a duration"),
        ("ops/a?every=3600", 400, "a number and a unit"),
        ("ops/a?every=", 400, "is not a duration"),
        ("ops/a?every=9s", 400, "between 10 seconds and 366 days"),
        ("ops/a?every=367d", 400, "between 10 seconds and 366 days"),
        ("ops/a?every=1h&grace=-1h", 400, "grace="),
        ("ops/a%20b?every=1h", 400, "invalid monitor name"),
        ("ops/a%2Fb?every=1h", 400, "invalid monitor name"),
        (&format!("ops/{long}?every=1h"), 400, "invalid monitor name"),
        ("ops/a/256?every=1h", 400, "an exit code from 0 to 255"),
        ("ops/%2E%2E?every=1h", 400, "invalid monitor name"),
        ("ops/a?schedule=", 400, "five fields"),
        ("ops/a?schedule=0+25+*+*+*", 400, "bad_schedule"),
        ("ops/a?schedule=0+0+30+2+*", 400, "it runs never"),
        ("ops/a?schedule=@daily&tz=Berlin", 400, "unknown_time_zone"),
        ("lobby/a", 404, "give a period"),
        ("ops/a", 404, "no such room"),
        ("ops", 404, "a room and a monitor"),
    ] {
        let response = request(&cluster, &format!("GET /api/v1/ping/{path}"), "");
        assert!(response.0 == status && response.1.contains(reason), "{path}: {response:?}");
    }
    for (header, status) in [("X-Real-IP: 192.0.2.7", "401"), ("User-Agent: Mozilla/5.0", "403")] {
        let response =
            cluster.http_request("server1", &format!("GET /api/v1/ping/ops/a?every=1h HTTP/1.0\r\n{header}\r\n"));
        assert_eq!(&response[9..12], status, "{response}");
    }
    assert!(list(&cluster, "monitors", "").is_empty());
    cluster.syncnet(&["send", "--monitor", "a", "ops"], "").code(1);
    cluster.syncnet(&["send", "--monitor", "a", "--every", "1h", "ops", "--exit-code", "1"], "").code(2);
    assert_eq!(cluster.syncnet(&["--rooms", "--json"], "").code(0).texts("room"), ["lobby"]);
}

#[test]
fn a_ping_needs_a_valid_token_that_may_post_in_the_room() {
    let cluster = server();
    new_account(&cluster, "ann");
    let token = |scope: &str| {
        let args = ["token", "new", "--scope", scope, "--room", "lobby", scope];
        as_user(&cluster, "ann", &args).stdout.trim().to_string()
    };
    let status =
        |room: &str, token: &str| request(&cluster, &format!("GET /api/v1/ping/{room}/a?every=1h&token={token}"), "").0;
    let (post, read) = (token("post"), token("read"));
    as_user(&cluster, "ann", &["send", "ops", "hello"]);
    assert_eq!([status("lobby", &post), status("ops", &post), status("lobby", &read)], [200, 403, 403]);
    let login = as_user(&cluster, "ann", &["token", "new", "cron"]).stdout.trim().to_string();
    let without_period = |room: &str| request(&cluster, &format!("GET /api/v1/ping/{room}/a?token={login}"), "").0;
    assert_eq!(["lobby", "lobby", "typo"].map(without_period), [200, 200, 404]);
    assert!(!as_user(&cluster, "ann", &["--rooms"]).stdout.contains("typo"));
    as_user(&cluster, "ann", &["token", "revoke", "post"]);
    assert_eq!(status("lobby", &post), 401);
    assert_eq!(list(&cluster, "monitors", "").len(), 1);
}

#[test]
fn the_list_of_monitors_has_pages() {
    let cluster = server();
    (0..300).for_each(|n| drop(cluster.get("server1", &format!("/api/v1/ping/room{}/job{n}/1?every=1h", n % 2))));
    let first: Value = serde_json::from_str(&cluster.get("server1", "/api/v1/monitors")).unwrap();
    let rest =
        list(&cluster, "monitors", &format!("?after={},{}", first["more"][0], first["more"][1].as_str().unwrap()));
    assert_eq!((first["monitors"].as_array().unwrap().len(), rest.len()), (256, 44));
    assert_eq!(["room0", "room1"].map(|room| list(&cluster, "monitors", &format!("?room={room}")).len()), [150, 150]);
}

#[test]
fn send_pings_through_a_failover() {
    let mut cluster = Cluster::start(Options::default());
    let send = |cluster: &Cluster, args: &[&str], stdin: &str| {
        cluster.syncnet(&[&["send", "--monitor", "backup"], args, &["ops"]].concat(), stdin)
    };
    cluster.syncnet(&["send", "ops", "hello"], "").code(0);
    assert!(send(&cluster, &[], "").code(1).stderr.contains("add --every or --schedule"));
    for misuse in [&["--every", "5"][..], &["--every", "1s"], &["--exit-code", "256"], &["--title", "x"]] {
        send(&cluster, misuse, "").code(2);
    }
    let sent = send(&cluster, &["--every", "24h", "--json"], "not read\n").code(0);
    assert_eq!(sent.json(), [json!({"room": "ops", "monitor": "backup"})]);
    cluster.kill("server3");
    let output = format!("{}the end\n", "line\n".repeat(100_000));
    send(&cluster, &["--exit-code", "2", "--multiline"], &output).code(0);
    let start = format!("The job exited with 2. Pinged by ann on {}.\n[…]\n", super::jobs::host());
    let listed = await_alert(&cluster)["text"].as_str().unwrap().to_string();
    assert!(listed.starts_with(&start) && listed.ends_with("line\nthe end"), "{listed}");
    assert!(cluster.messages("server1", "ops").texts("text")[1].ends_with("line\nthe end"));
    send(&cluster, &["--exit-code", "0"], "").code(0);
    await_no_alert(&cluster);
}

#[test]
fn a_script_sets_who_is_on_call() {
    let cluster = server();
    let (ann, bob) = (new_account(&cluster, "ann"), new_account(&cluster, "bob"));
    let on_call = |method: &str, room: &str, body: &str| {
        request(&cluster, &format!("{method} /api/v1/oncall/{room}?token={}", ann.token), body)
    };
    for (room, body, status) in [("lobby", "", 400), ("lobby", "zoe", 400), ("lobby", "{}", 400), ("typo", "bob", 404)]
    {
        assert_eq!(on_call("PUT", room, body).0, status, "{room} {body}");
    }
    assert!(on_call("PUT", "lobby", "zoe").1.contains("zoe: no such account"));
    assert_eq!(on_call("PUT", "lobby", r#"{"on_call":["ann","bob"]}"#).0, 200);
    assert_eq!(on_call("GET", "lobby", "").1.trim(), r#"{"no_destination":["ann","bob"],"on_call":["ann","bob"]}"#);
    assert_eq!(on_call("PUT", "lobby", "\u{FEFF}@BOB").0, 200);
    assert_eq!(on_call("PUT", "lobby", "bob").0, 200);
    request(&cluster, "POST /lobby", "@oncall look");
    assert_eq!(on_call("DELETE", "lobby", "").0, 200);
    let sent = cluster.syncnet(&["send", "-u", "guest", "lobby"], "@oncall one\n@oncall two\n").code(0);
    assert_eq!(sent.stderr.matches("no one was notified by @oncall").count(), 1, "{sent:?}");
    let texts = |Account { topic, token }: &Account| {
        Vec::from_iter(poll(&cluster, "server1", topic, token, "all").iter().map(|item| item["message"].clone()))
    };
    assert_eq!(texts(&bob), ["put ann, bob on call", "put BOB on call", "@oncall look"]);
    assert_eq!(texts(&ann), ["put ann, bob on call"]);
}
