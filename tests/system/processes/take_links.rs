//! Take links as their users may misuse them, and the routes with which scripts answer alerts.

use std::fs;

use serde_json::{Value, json};

use super::delivery::{call, ctl, launch, single_server};
use super::inbox_topic::as_user;
use super::paging::{Team, open_endpoint};
use crate::support::cluster::{Cluster, Options};
use crate::support::receiver::Receiver;
use crate::support::wait_until;

const BROWSER: &str = "Accept: text/html\r\nOrigin: null\r\n";

/// Ann and Bob, each with a destination that gets links.
struct Phones {
    team: Team,
    receiver: Receiver,
}

pub struct Reply {
    pub status: u16,
    head: String,
    body: String,
}

impl Reply {
    #[track_caller]
    pub fn json(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{}", self.body);
        serde_json::from_str(&self.body).unwrap()
    }
}

/// Sends a request without a token to the path of a link, at any server.
pub fn visit(cluster: &Cluster, id: &str, method: &str, url: &str, (headers, body): (&str, &str)) -> Reply {
    let path = &url[url.find("/api/").unwrap()..];
    let request = format!("{method} {path} HTTP/1.0\r\n{headers}Content-Length: {}\r\n\r\n{body}", body.len() + 2);
    let response = cluster.http_request(id, &request);
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    Reply { status: head[9..12].parse().unwrap(), head: head.into(), body: body.into() }
}

impl Phones {
    fn start(start: impl FnOnce(&str) -> Cluster) -> Phones {
        let receiver = Receiver::start();
        let team = Team::new(start(&open_endpoint("pager", &receiver)));
        ["ann", "bob"].iter().for_each(|user| team.attach(user, &json!({"endpoint": "pager", "take": true})));
        Phones { team, receiver }
    }

    /// Returns the link of a user's latest page with a text.
    fn link(&self, user: &str, text: &str) -> String {
        let latest = || {
            let mut pages = self.receiver.all().into_iter().map(|it| it.json()["data"].clone());
            pages.rfind(|it| it["account"] == user && it["text"] == text)
        };
        wait_until(&format!("{user} is paged for {text}"), || latest().is_some());
        latest().unwrap()["take_url"].as_str().unwrap().to_string()
    }

    fn tap(&self, url: &str) -> Reply {
        visit(&self.team.cluster, "server1", "POST", url, ("", ""))
    }

    #[track_caller]
    fn assert_rejected(&self, url: &str, status: u16, code: &str) {
        assert_eq!(self.tap(url).json(status)["code"], code);
    }
}

#[test]
fn a_forwarded_link_reveals_nothing_and_takes_the_alert_once_at_any_server() {
    let mut phones =
        Phones::start(|it| launch(Cluster::configured(Options { secret: true, ..Options::default() }), it));
    phones.team.ctl("ann", "oncall set ops ann bob");
    phones.team.alert("disk?priority=4", "full");
    let [anns, bobs] = ["ann", "bob"].map(|user| phones.link(user, "full"));
    phones.team.cluster.kill("server3");
    phones.team.cluster.await_other_leader("server3");
    ctl(&phones.team.cluster, "config set chat.auth closed --force").code(0);
    let (team, cluster) = (&phones.team, &phones.team.cluster);

    let preview = visit(cluster, "server2", "GET", &format!("{bobs}?for=1h"), ("", ""));
    assert_eq!(preview.body, visit(cluster, "server1", "GET", "/api/v1/take/00", (BROWSER, "")).body);
    assert!(preview.body.contains("<form method=post>") && !preview.body.contains("<script"));
    assert!(["no-store", "no-referrer"].iter().all(|it| preview.head.contains(it)), "{}", preview.head);
    assert_eq!(visit(cluster, "server2", "HEAD", &bobs, ("", "")).status, 200);
    assert_eq!(team.open_alert()["state"], "firing");
    for body in ["for=1y2", "8h", "--x\r\nContent-Disposition: form-data; name=for\r\n\r\n8h\r\n--x--"] {
        assert_eq!(visit(cluster, "server2", "POST", &bobs, ("", body)).json(400)["code"], "bad_take_duration");
    }

    assert!(visit(cluster, "server1", "POST", &bobs, (BROWSER, "")).body.contains("Snooze for 4 hours"));
    let page = visit(cluster, "server2", "POST", &bobs, (BROWSER, "for=4h")).body;
    assert!(page.contains("assigned to bob. It pages again in 4h") && !page.contains("full"), "{page}");
    let until = || team.open_alert()["paging"]["take"]["until"].as_i64().unwrap();
    let first = until();
    let again = visit(cluster, "server1", "POST", &format!("{bobs}."), ("", "for=8h")).json(200);
    assert_eq!(
        [&again["assignee"], &again["changed"], &again["snoozed"]],
        [&json!("bob"), &json!(false), &json!(true)]
    );
    assert!((until() - first).abs() < 60_000, "a repeat must not change the snooze");
    let late = visit(cluster, "server1", "POST", &anns, (BROWSER, ""));
    assert!(late.status == 409 && late.body.contains("bob has already taken this alert"), "{}", late.body);
    let token = bobs.rsplit('/').next().unwrap();
    assert_eq!(call(cluster, token, "GET /api/v1/alerts", "").0, 401);

    // Each release or worsening starts a round with its own links.
    team.alert("disk?priority=5", "worse");
    let next = phones.link("ann", "worse");
    phones.assert_rejected(&bobs, 410, "take_link_expired");
    assert_eq!(phones.tap(&next).json(200)["assignee"], "ann");
    team.alert("disk?tags=resolved", "over");
    phones.assert_rejected(&next, 404, "no_open_alert");
    team.alert("disk?priority=4", "again");
    assert!(phones.tap(&next).status >= 400 && team.open_alert()["state"] == "firing");
    for id in ["server1", "server2", "server3"] {
        let log = cluster.log(id);
        assert!([&anns, &bobs, &next].iter().all(|url| !log.contains(&url[url.len() - 20..])), "{log}");
    }
}

#[test]
fn a_link_outlasts_a_handover_but_not_the_access_of_its_user() {
    let phones = Phones::start(single_server);
    let team = &phones.team;
    team.ctl("ann", "oncall set ops bob");
    team.alert("disk?priority=4", "full");
    let link = phones.link("bob", "full");
    team.ctl("ann", "oncall set ops ann");
    ctl(&team.cluster, "user suspend bob").code(0);
    phones.assert_rejected(&link, 403, "take_link_revoked");
    ctl(&team.cluster, "user restore bob").code(0);
    assert_eq!(phones.tap(&link).json(200)["assignee"], "bob");

    team.alert("disk?priority=5", "worse");
    let link = phones.link("bob", "worse");
    as_user(&team.cluster, "bob", &["token", "revoke", "all"]);
    phones.assert_rejected(&link, 403, "take_link_revoked");
    assert_eq!(team.open_alert()["paging"]["worsened"], true);
    let link = phones.link("ann", "worse");
    team.chat("ann", "/archive", "archived");
    phones.assert_rejected(&link, 404, "no_open_alert");
}

#[test]
fn a_restore_ends_every_link() {
    let mut phones = Phones::start(single_server);
    phones.team.ctl("ann", "oncall set ops bob");
    phones.team.alert("disk?priority=4", "full");
    let link = phones.link("bob", "full");
    let cluster = &mut phones.team.cluster;
    ctl(cluster, "backup create backup").code(0);
    cluster.kill("server1");
    fs::remove_dir_all(cluster.path("server1")).unwrap();
    ctl(cluster, "restore --from backup --data-dir server1 --keep-credentials").code(0);
    cluster.launch("server1");
    cluster.await_serving("server1");
    phones.assert_rejected(&link, 403, "bad_take_link");
    ctl(&phones.team.cluster, "config set delivery.paused false").code(0);
    phones.team.alert("disk?priority=5", "worse");
    assert_eq!(phones.tap(&phones.link("bob", "worse")).json(200)["changed"], true);
    phones.assert_rejected(&link, 403, "bad_take_link");
}

#[test]
fn forged_links_are_rate_limited_without_blocking_a_real_one() {
    let phones = Phones::start(single_server);
    phones.team.attach("ann", &json!({"endpoint": "pager"}));
    phones.team.ctl("ann", "oncall set ops ann bob");
    phones.team.alert("disk?priority=4", "full");
    let link = phones.link("bob", "full");
    let forged = format!("{}{}", &link[..link.len() - 1], if link.ends_with('0') { 1 } else { 0 });
    phones.assert_rejected(&forged, 403, "bad_take_link");
    assert!((0..500).any(|_| phones.tap(&forged).body.contains("too_many_bad_links")));
    assert_eq!(phones.tap(&link).json(200)["changed"], true);
    assert!(!phones.team.cluster.log("server1").contains(&link[link.len() - 20..link.len() - 1]));
    let pages = phones.receiver.all();
    assert!(pages.iter().all(|it| it.json()["data"]["account"] == "bob" || !it.body.contains("/take/")));
}

#[test]
fn a_script_takes_snoozes_releases_and_closes_an_alert_with_a_token_that_may_write() {
    let team = Team::new(single_server(""));
    team.alert("disk?priority=4", "full");
    let act = |path: &str, body: &str| -> Value {
        serde_json::from_str(&team.call("bob", &format!("POST /api/v1/alerts/{path}"), body)).unwrap()
    };
    for scope in ["read", "post"] {
        let token = as_user(&team.cluster, "bob", &["token", "new", "--scope", scope, scope]).stdout;
        assert_eq!(call(&team.cluster, token.trim(), "POST /api/v1/alerts/ops/disk/take", "").0, 403, "{scope}");
    }
    for (path, status) in
        [("ops/3/take", 404), ("dev/2/take", 404), ("ops/2/done?for=1h", 400), ("ops/2/take?for=31d", 400)]
    {
        let request = format!("POST /api/v1/alerts/{path}");
        assert_eq!(call(&team.cluster, &team.accounts["bob"].token, &request, "").0, status, "{path}");
    }
    let misspelled = r#"{"duration":"2h"}"#;
    assert_eq!(call(&team.cluster, &team.accounts["bob"].token, "POST /api/v1/alerts/ops/2/take", misspelled).0, 400);
    assert_eq!(team.open_alert()["state"], "firing");
    assert_eq!(act("ops/2/take", "")["take"]["snoozed"], false);
    assert_eq!(team.open_alert()["assignee"], "bob");
    assert_eq!(act("OPS/disk/take", "\u{FEFF}{\"for\": \"8H\"}")["take"]["snoozed"], true);
    assert_eq!(act("ops/disk/release", ""), json!({"first_seq": 2, "room": "ops", "state": "firing"}));
    assert_eq!(team.open_alert()["assignee"], Value::Null);
    assert_eq!(act("ops/disk/done", "")["state"], "done");
    assert_eq!(team.call("ann", "GET /api/v1/alerts", "").trim(), r#"{"alerts":[]}"#);
}
