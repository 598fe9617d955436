//! Tests team integrations, offboarding and the end of an account's other access, with the real programs.

use serde_json::{Value, json};

use super::delivery::{call, ctl, launch, single_server};
use super::inbox_topic::as_user;
use super::paging::{Team, accepted, open_endpoint};
use super::senders::Responder;
use crate::support::cluster::{Cluster, Options};
use crate::support::receiver::Receiver;
use crate::support::run::RunOutput;
use crate::support::wait_until;

fn run_as(cluster: &Cluster, user: &str, line: &str) -> RunOutput {
    as_user(cluster, user, &Vec::from_iter(line.split(' ')))
}

fn printed(output: RunOutput) -> String {
    output.code(0).stdout.trim().to_string()
}

fn alertmanager(cluster: &Cluster, token: &str, name: &str, status: &str) -> u16 {
    let alert = json!({"status": status, "labels": {"alertname": name}, "startsAt": "2026-01-01T00:00:00Z", "fingerprint": name});
    let body = json!({"status": status, "groupKey": name, "groupLabels": {"alertname": name}, "alerts": [alert]});
    call(cluster, token, "POST /hooks/alertmanager/ops", &body.to_string()).0
}

/// Sends the result of a GitLab pipeline, whose alert belongs to a token and not to its bot.
fn pipeline(cluster: &Cluster, token: &str, id: u64, status: &str) -> u16 {
    let project = json!({"id": 1, "path_with_namespace": "a/b", "web_url": "https://git.example.org/a/b", "default_branch": "main"});
    let body = json!({"object_kind": "pipeline", "project": project, "object_attributes": {"id": id, "ref": "main", "status": status}});
    call(cluster, token, "POST /hooks/gitlab/ops", &body.to_string()).0
}

fn await_problems(cluster: &Cluster, expected: &[&str]) {
    wait_until(&format!("the problems of integrations are {expected:?}"), || {
        let status = ctl(cluster, "status --json").stdout;
        ["integration_rejected", "token_exposed"].iter().all(|code| status.contains(code) == expected.contains(code))
    });
}

fn await_text(cluster: &Cluster, arguments: &str, text: &str) {
    wait_until(text, || run_as(cluster, "bob", &format!("tail --no-follow {arguments}")).stdout.contains(text));
}

#[test]
fn alerts_keep_coming_and_resolving_after_their_sender_and_assignee_has_left() {
    let receiver = Receiver::start();
    let cluster = Cluster::configured(Options { secret: true, ..Options::default() });
    let mut team = Team::new(launch(cluster, &open_endpoint("pager", &receiver)));
    ["ann", "bob"].iter().for_each(|user| team.attach(user, &json!({"endpoint": "pager", "duty": true})));
    let old = printed(run_as(&team.cluster, "ann", "token new --scope post --room ops am"));
    assert_eq!(
        [alertmanager(&team.cluster, &old, "Disk", "firing"), pipeline(&team.cluster, &old, 1, "failed")],
        [200; 2]
    );
    team.ctl("ann", "alert take ops 2");
    team.ctl("ann", "oncall set ops ann");
    team.chat("ann", "/private merger", "you are in merger");

    let suspended = ctl(&team.cluster, "user suspend ann").code(0);
    assert_eq!(suspended.stdout, "ann is suspended\n");
    for text in [
        "on call in ops",
        "1 taken alert in ops: released",
        "of ops and 1 private room",
        "am [bot] in ops",
        "--keep-bots",
    ] {
        assert!(suspended.stderr.contains(text) && !suspended.stderr.contains("merger"), "{text}: {suspended:?}");
    }
    await_text(&team.cluster, "ops", "am [bot] can no longer post here");
    assert_eq!(alertmanager(&team.cluster, &old, "Load", "firing"), 403);
    await_problems(&team.cluster, &["integration_rejected"]);
    ctl(&team.cluster, "check").code(1);

    team.cluster.kill("server3");
    team.cluster.await_other_leader("server3");
    let cluster = &team.cluster;
    await_problems(cluster, &["integration_rejected"]);
    for options in ["--successor bbo --keep-bots", "--successor ann --dry-run"] {
        assert!(ctl(cluster, &format!("user delete ann {options}")).code(1).stderr.contains("nothing was changed"));
    }
    assert_eq!(ctl(cluster, "integration list --json").texts("owner"), ["ann"]);
    let report = ctl(cluster, "user delete ann --keep-bots --successor bob").code(0).stderr;
    assert!(report.contains("on call in ops: passed to bob") && !report.contains("again with"), "{report}");
    await_problems(cluster, &["token_exposed"]);
    assert_eq!(team.ctl("bob", "alert list ops --json").texts("state"), ["firing"; 2]);
    assert_eq!(alertmanager(cluster, &old, "Load", "firing"), 200);
    assert_eq!(receiver.expect("Load", 200).json()["data"]["account"], "bob");
    assert_eq!(call(cluster, &old, "GET /ops/json?poll=1", "").0, 403);

    let second = printed(ctl(cluster, "integration rotate am"));
    await_problems(cluster, &[]);
    let third = printed(ctl(cluster, "integration rotate AM --overlap 0"));
    assert_eq!([&second, &old].map(|token| alertmanager(cluster, token, "Load", "resolved")), [401, 200]);
    assert_eq!([alertmanager(cluster, &third, "Disk", "resolved"), pipeline(cluster, &third, 2, "success")], [200; 2]);
    assert_eq!(team.ctl("bob", "alert list ops --json").stdout, "");
    await_problems(cluster, &["integration_rejected"]);
    let tokens = ctl(cluster, "integration list --json").code(0).json();
    let rejected = tokens.iter().find(|token| !token["rejected"].is_null()).unwrap();
    ctl(cluster, &format!("integration dismiss {}", rejected["key"].as_str().unwrap())).code(0);
    await_problems(cluster, &[]);
    assert_eq!(ctl(cluster, "user list --json").texts("name"), ["bob"]);
    assert!(ctl(cluster, "token list --all").code(0).stdout.contains("am [bot]"));
}

#[test]
fn a_destination_of_someone_who_knew_the_password_is_announced_and_can_be_ended() {
    let receiver = Receiver::start();
    let team = Team::new(single_server(&open_endpoint("sms", &receiver)));
    let cluster = &team.cluster;
    team.chat("bob", "/destination add sms +1555", "sms (+1555)");
    run_as(cluster, "bob", "logout");
    run_as(cluster, "bob", "login bob");
    await_text(cluster, "--inbox", "attached their inbox to the endpoint sms");
    assert!(run_as(cluster, "bob", "token list").stderr.contains("(sms: +1555)"));
    assert!(printed(ctl(cluster, "user show bob")).contains("the destination 1 (sms)"));

    std::fs::write(cluster.path("passwords"), "correct horse\nbattery staple\n").unwrap();
    let changed = run_as(cluster, "bob", "password --end-other-access --password-file passwords");
    assert!(changed.stderr.contains("(sms: +1555): removed"), "{changed:?}");
    assert_eq!(printed(ctl(cluster, "user show bob")), "1 login");
    team.chat("bob", "/destination add sms +1666", "sms (+1666)");
    run_as(cluster, "ann", "send --to bob secret");
    receiver.expect("+1666", 200);
    assert_eq!(accepted(&receiver), ["bob direct secret"]);
    ctl(cluster, "user detach ann 2").code(1);
    ctl(cluster, "user detach bob 2").code(0);
    await_text(cluster, "--inbox", "removed the destination 2 of bob");
    ctl(cluster, "user suspend bob").code(0);
    assert!(run_as(cluster, "ann", "send --to bob hello?").stderr.contains("cannot read the room: bob"));
}

#[test]
fn a_reset_link_works_once_keeps_tokens_and_is_announced_despite_a_mute() {
    let cluster = Team::new(single_server("")).cluster;
    let token = printed(run_as(&cluster, "bob", "token new --scope all web"));
    ctl(&cluster, "user password --link bob").code(0);
    let mut web = Responder::new(&cluster, "bob", &token);
    let notices = web.request(&json!({"type": "own_rooms", "id": 1}), "rooms")["rooms"][0]["room"].clone();
    web.act(&json!({"notification_level": {"room": notices, "level": "muted"}}));
    let link = printed(ctl(&cluster, "user password --link bob"));
    let code = link.split_once("/#reset=").unwrap().1.strip_suffix("&user=bob").unwrap().to_lowercase();
    let mut redeem = |once: u64, name: &str, response: &str| {
        let request = json!({"use_reset_link": {"name": name, "code": code, "password": "battery staple"}});
        web.request(&json!({"type": "ownership", "id": 2, "once": once, "request": request}), response)["code"].clone()
    };
    assert_eq!(redeem(1, "ann", "refused"), "bad_reset_link");
    assert_eq!([redeem(2, "Bob", "account"), redeem(2, "Bob", "account")], [Value::Null, Value::Null]);
    assert_eq!(redeem(3, "bob", "refused"), "bad_reset_link");
    await_text(&cluster, "--inbox", "set their password with a reset link");
    cluster.syncnet(&["login", "bob", "--password-file", "-"], "battery staple").code(0);
    assert_eq!(call(&cluster, &token, "POST /ops", "still valid").0, 200);
}

#[test]
fn a_monitor_names_its_sender_who_can_delete_the_output_and_can_be_excluded() {
    let team = Team::new(single_server(""));
    let cluster = &team.cluster;
    team.call("bob", "POST /api/v1/ping/ops/mine/1?every=1h", "password=xyz");
    await_text(cluster, "ops", "Pinged by bob.");
    team.ctl("ann", "monitor remove ops mine");
    await_text(cluster, "ops", "no longer monitored");
    team.chat("bob", "/undo monitored", "deleted");
    assert!(!team.call("ann", "GET /ops/json?poll=1", "").contains("xyz"));

    let token = printed(ctl(cluster, "integration add cron --room ops"));
    let ping = || call(cluster, &token, "POST /api/v1/ping/ops/backup?every=1h", "").0;
    for (senders, status) in [("ann", 403), ("ann,Cron [bot]", 200), ("all", 200)] {
        team.ctl("ann", "monitor set ops backup --every 1h");
        team.ctl("bob", &format!("monitor senders ops backup {senders}"));
        assert_eq!(ping(), status, "{senders}");
    }
    assert_eq!(team.ctl("bob", "monitor list --json").texts("last_sender"), ["cron [bot]"]);
    team.chat("ann", "/set cron [bot] muted", "of cron [bot] to muted");
    assert_eq!(ping(), 403);
    team.ctl("ann", "monitor senders ops backup bob");
    assert!(team.ctl("ann", "monitor list").stderr.contains("only bob may ping backup in ops"));
    assert!(ctl(cluster, "user delete bob").code(0).stderr.contains("the only sender of 1 monitor in ops: no ping"));
    await_text(cluster, "ops", "A monitor accepts only their pings");
    assert_eq!(team.ctl("ann", "monitor list --json").json()[0]["senders"], json!(["bob (deleted)"]));
}

#[test]
fn a_bot_cannot_take_or_imitate_the_name_of_another() {
    let cluster = Team::new(single_server("")).cluster;
    run_as(&cluster, "ann", "token new --scope post deploy");
    assert!(ctl(&cluster, "integration add Deploy").code(5).stderr.contains("belongs to ann"));
    assert!(ctl(&cluster, "integration add d\u{435}ploy").code(5).stderr.contains("could be mistaken"));
    assert!(ctl(&cluster, "integration rotate deploy").code(1).stderr.contains("adopt it"));
    ctl(&cluster, "integration adopt deploy").code(0);
    let token = printed(run_as(&cluster, "ann", "token new --scope all web"));
    let mut web = Responder::new(&cluster, "ann", &token);
    for (label, code) in [("deploy", "name_owned"), ("d\u{435}ploy", "confusable_name")] {
        let request =
            json!({"type": "add_token", "id": 1, "once": 0, "key": "ab".repeat(32), "label": label, "scope": "post"});
        assert_eq!(web.request(&request, "refused")["code"], code);
    }
    cluster.syncnet(&["login", "--new", "deploy[bot]", "--password-file", "-"], "correct horse").code(5);
}

#[test]
fn an_administrator_can_hand_over_and_the_rooms_that_lose_a_bot_are_told() {
    let team = Team::new(single_server(""));
    ctl(&team.cluster, "user promote ann").code(0);
    let token = printed(run_as(&team.cluster, "ann", "token new --scope post deploy"));
    let mut chat = team.chat("ann", "/private plans", "you are in plans");
    chat.enter("/invite bob");
    wait_until("bob is a member", || run_as(&team.cluster, "bob", "tail --no-follow --inbox").stdout.contains("plans"));
    assert!(team.ctl("ann", "user suspend ann --keep-bots --dry-run").stderr.contains("cannot post in 1 of"));
    assert_eq!(team.ctl("ann", "user suspend ann --keep-bots --successor bob").stdout, "ann is suspended\n");
    await_text(&team.cluster, "plans", "`/invite deploy [bot]`");
    await_text(&team.cluster, "plans", "bob is now an owner");

    await_problems(&team.cluster, &["token_exposed"]);
    let post = || call(&team.cluster, &token, "POST /plans", "deployed").0;
    let mut chat = team.chat("bob", "/join plans", "you are in plans");
    for (status, remedy) in [(404, "/invite deploy [bot]"), (403, "/set deploy [bot] member")] {
        wait_until("the room rejects the bot", || post() == status);
        await_problems(&team.cluster, &["token_exposed", "integration_rejected"]);
        chat.enter(remedy);
        await_problems(&team.cluster, &["token_exposed"]);
        assert_eq!(post(), 200);
        chat.enter("/set deploy [bot] muted");
    }
}

#[test]
fn a_room_learns_that_its_integration_posts_to_a_namesake_and_how_to_correct_that() {
    let team = Team::new(single_server(""));
    let cluster = &team.cluster;
    let mut chat = team.chat("bob", "/private plans", "you are in plans");
    ctl(cluster, "integration add ci --room plans").code(0);
    team.chat("ann", "/create plans", "you are in plans");
    chat.enter("/invite ci [bot]");
    await_text(cluster, "plans", "has no working token for this room");
    let history = printed(run_as(cluster, "bob", "tail --no-follow plans"));
    let token = printed(ctl(cluster, &format!("integration add ci --room {}", history.split('`').nth(1).unwrap())));
    assert_eq!(call(cluster, &token, "POST /plans", "it works").0, 200);
    await_text(cluster, "plans", "it works");

    ctl(cluster, "integration suspend ci").code(0);
    ctl(cluster, "integration restore ci").code(0);
    await_text(cluster, "plans", "ci [bot] can post here again");
}

#[test]
fn suspending_the_only_administrator_is_reported() {
    let cluster = Team::new(single_server("")).cluster;
    ["ann", "bob"].iter().for_each(|user| drop(ctl(&cluster, &format!("user promote {user}")).code(0)));
    let reports = ["ann", "bob"].map(|user| ctl(&cluster, &format!("user suspend {user}")).code(0).stderr);
    assert_eq!(reports.map(|report| report.contains("the only administrator")), [false, true]);
}
