//! Tests going back to the latest release, with its real programs. Whatever this version writes while the feature level is
//! held, that release must read.

use std::path::Path;

use serde_json::{Value, json};
use syncnet::chat::State;
use syncnet::model::{KeySecret, Request, Response, RoomInfo};
use syncnet::types::{FeatureLevel, Seq};

use super::client::Client;
use super::recording::syncnetctl;
use super::replay::checkpoints;
use super::{await_highest_level, levels, released_programs};
use crate::processes::delivery::{attach_ann, call, endpoint, launch};
use crate::support::checker::check;
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::environment::isolated;
use crate::support::load::{Load, ROOM};
use crate::support::receiver::Receiver;
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

const IDS: [&str; 3] = ["server1", "server2", "server3"];

fn start_release(log: &'static str, settings: &str) -> Cluster {
    let mut cluster = Cluster::configured(Options { cluster: log, secret: true, ..Options::default() });
    cluster.programs = released_programs();
    launch(cluster, settings)
}

fn restart(cluster: &mut Cluster, id: &str, programs: &Path, hold: Option<FeatureLevel>) {
    assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
    cluster.programs = programs.to_path_buf();
    match hold {
        Some(level) => cluster.launch_under(id, &["env", &format!("SYNCNETD_MAX_LEVEL={level}")]),
        None => cluster.launch(id),
    }
}

fn restart_all(
    cluster: &mut Cluster,
    programs: &Path,
    hold: Option<FeatureLevel>,
    mut after_each: impl FnMut(&Cluster),
) {
    for id in IDS {
        restart(cluster, id, programs, hold);
        cluster.await_leader("server3");
        after_each(cluster);
    }
}

fn assert_no_corruption_was_reported(cluster: &Cluster) {
    for id in IDS {
        assert!(!cluster.path(id).join("quarantine").exists(), "{id} has quarantined a file");
        assert!(!cluster.log(id).contains("differs from"), "{id} has computed another state");
    }
}

/// A user who is on call.
struct OnCall {
    token: String,
    pager: Receiver,
    rounds: usize,
}

impl OnCall {
    /// Uses paging, monitors, replacements, unread counts and files, in a new room.
    fn work(&mut self, cluster: &Cluster) {
        self.rounds += 1;
        let room = format!("round{}", self.rounds);
        let request = |line: &str, body: &str| {
            let (status, response) = call(cluster, &self.token, &line.replace("ROOM", &room), body);
            assert_eq!(status, 200, "{line}: {response}");
            serde_json::from_str::<Value>(&response).unwrap_or_default()
        };
        let send = |args: &[&str], text: &str| {
            cluster.syncnet(&[&["-u", "ci", "send"], args, &[&room]].concat(), text).code(0)
        };
        request("POST /ROOM", "hello");
        send(&[], "one\ntwo @ann\n");
        let (mut client, info) = self.look_up(cluster, &room);
        client.send(&[Request::Seen { room: info.room, seq: Seq(1) }]);
        wait_until("two messages with one mention are unread", || self.look_up(cluster, &room).1.unread == (2, 1));
        send(&["--replace", "deploy"], "running\nfinished\n");
        send(&["--file", "-", "--filename", "log.txt"], &room);
        request("PUT /api/v1/oncall/ROOM", "ann");
        send(&[], &format!("@oncall look at {room}"));
        self.pager.expect(&format!("look at {room}"), 200);
        let open_alerts = || request("GET /api/v1/alerts?room=ROOM", "")["alerts"].as_array().map(Vec::len);
        cluster.get("server2", &format!("/api/v1/ping/{room}/job-{room}/fail?every=1h&rid=1"));
        self.pager.expect(&format!("job-{room}"), 200);
        assert_eq!(open_alerts(), Some(1));
        cluster.get("server3", &format!("/api/v1/ping/{room}/job-{room}"));
        assert_eq!(open_alerts(), Some(0));
        let shown = cluster.syncnet(&["tail", "--no-follow", &room], "").code(0).stdout;
        assert!(shown.contains("finished") && !shown.contains("running"), "{shown}");
    }

    fn look_up(&self, cluster: &Cluster, room: &str) -> (Client, RoomInfo) {
        let mut client = Client::identified(&cluster.address("server1"), KeySecret::from_token(&self.token).unwrap());
        let response = match client.request(Request::Lookup { id: 1, name: room.into(), fresh: true }) {
            Response::WithOwnMessages(response, _) => *response,
            other => other,
        };
        match response {
            Response::Room { room: Some(info), .. } => (client, info),
            other => panic!("{other:?}"),
        }
    }

    /// Reads what the first rounds have left, in a form that is the same for both versions.
    fn read(&self, cluster: &Cluster, rounds: usize) -> Vec<String> {
        let read = |room: String| {
            let messages = cluster.messages("server1", &room);
            let file = messages.json().iter().find_map(|it| it["attachment"]["id"].as_u64()).expect("a file");
            assert_eq!(cluster.get("server1", &format!("/api/v1/files/{file}")), room);
            let json = |path: String| serde_json::from_str::<Value>(&cluster.get("server1", &path)).unwrap();
            assert_eq!(json(format!("/api/v1/oncall/{room}"))["on_call"], json!(["ann"]));
            assert_eq!(json(format!("/api/v1/monitors?room={room}"))["monitors"][0]["state"], "up");
            format!("{:?} {:?}", messages.texts("text"), self.look_up(cluster, &room).1.unread)
        };
        (1..=rounds).map(|round| read(format!("round{round}"))).collect()
    }
}

/// Restores the backup with `programs`, and starts the release on the result.
fn restore_for_release(cluster: &Cluster, programs: &Path) -> Cluster {
    let mut restored = Cluster::configured(Options { single_server: true, secret: true, ..Options::default() });
    let mut copy = isolated("cp");
    copy.arg("-a").arg(cluster.path("backup")).arg(restored.path("backup"));
    run(copy, "").code(0);
    restored.programs = programs.to_path_buf();
    super::restore_server1(&restored, "backup");
    restored.programs = released_programs();
    restored.launch("server1");
    restored.await_serving("server1");
    restored
}

#[test]
#[ignore = "run SYNCNET_FULL=1 scripts/release/upgrade.sh"]
fn a_held_cluster_goes_back_with_nothing_lost() {
    let (pager, release) = (Receiver::start(), released_programs());
    let mut cluster =
        start_release("[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 200", &endpoint("pager", &pager.url));
    let level = levels(&cluster, "server1").0;
    cluster.user = "guest";
    let mut ann = OnCall { token: attach_ann(&cluster, &json!({"endpoint": "pager"})).token, pager, rounds: 0 };
    let mut load = Load::start(&cluster, 2, 2);
    ann.work(&cluster);
    syncnetctl(&cluster, "backup create --config cluster.toml backup");

    restart_all(&mut cluster, &current_build(), Some(level), |cluster| ann.work(cluster));
    assert!(cluster.status(&[]).code(0).stdout.ends_with(&format!("Feature level {level} is held\n")));
    // This version must write whole segments with their indexes, and the checkpoints from which the release starts.
    let applied = cluster.status(&["--json"]).json()[0]["servers"][0]["applied"].as_u64().unwrap();
    load.write(&cluster, "bulk", 1_000, 2_500);
    wait_until("every server has a new checkpoint", || IDS.iter().all(|id| last_checkpoint(&cluster, id) > applied));
    syncnetctl(&cluster, "backup create --config cluster.toml backup");
    let before = ann.read(&cluster, ann.rounds);

    restart_all(&mut cluster, &release, Some(level), |cluster| {
        load.await_progress(&load.mark(), "a server is downgraded");
        ann.work(cluster);
    });
    assert_eq!(IDS.map(|id| levels(&cluster, id)), [(level, level); 3]);
    assert_eq!(ann.read(&cluster, before.len()), before);
    let violations = check(&mut load, || IDS.map(|id| (id.to_string(), cluster.history(id, ROOM))).into());
    assert!(violations.is_empty(), "{violations:#?}");
    assert_no_corruption_was_reported(&cluster);

    // The release replays the whole log, and compares its digest with the one that this version had.
    syncnetctl(&cluster, "backup verify backup");
    for programs in [&release, &current_build()] {
        assert_eq!(ann.read(&restore_for_release(&cluster, programs), before.len()), before);
    }
    syncnetctl(&cluster, "backup create --config cluster.toml backup");
    for id in IDS {
        cluster.stop(id);
        syncnetctl(&cluster, &format!("log verify {id}"));
    }
}

#[test]
#[ignore = "run SYNCNET_FULL=1 scripts/release/upgrade.sh"]
fn an_upgrade_with_open_alerts_repeats_no_page_and_loses_none() {
    let receiver = Receiver::start();
    let mut cluster = start_release("", &endpoint("pager", &receiver.url));
    attach_ann(&cluster, &json!({"endpoint": "pager"}));
    let alert = |cluster: &Cluster, text: &str, status| {
        receiver.respond_with(status);
        cluster.get("server1", &format!("/ops/publish?message={text}&priority=5"));
        receiver.expect(text, status)
    };
    alert(&cluster, "delivered", 200);
    let pending = alert(&cluster, "pending", 503);
    // The cluster is not healthy while a delivery fails, so a commit marks the end of each step.
    for id in IDS {
        restart(&mut cluster, id, &current_build(), None);
        cluster.await_serving(id);
        cluster.syncnet(&["-u", "guest", "send", "filler", id], "").code(0);
    }
    await_highest_level(&cluster);
    alert(&cluster, "later", 200);
    assert_eq!(receiver.expect("pending", 200).headers["webhook-id"], pending.headers["webhook-id"]);
    restart_all(&mut cluster, &current_build(), None, |_| ());
    alert(&cluster, "final", 200);
    let (all, texts) = (receiver.all(), ["delivered", "pending", "later"]);
    assert_eq!(texts.map(|text| all.iter().filter(|it| it.status == 200 && it.body.contains(text)).count()), [1; 3]);
}

fn last_checkpoint(cluster: &Cluster, id: &str) -> u64 {
    let files = std::fs::read_dir(cluster.path(id).join("checkpoint")).unwrap().flatten();
    files.filter_map(|file| file.file_name().to_str()?.strip_suffix(".ckpt")?.parse().ok()).max().unwrap_or(0)
}

/// Waits until the `check` of this version exits with `code` and prints `text`.
fn await_check(cluster: &mut Cluster, code: i32, text: &str) {
    cluster.programs = current_build();
    wait_until(&format!("check says: {text}"), || {
        let RunOutput { status, stdout, .. } = run(cluster.command("syncnetctl", &["check"]), "");
        status.code() == Some(code) && stdout.contains(text) && !stdout.contains("repair")
    });
}

#[test]
#[ignore = "run SYNCNET_FULL=1 scripts/release/upgrade.sh"]
fn after_the_hold_is_removed_the_release_halts_and_harms_nothing() {
    let (mut cluster, release) = (start_release("[log]\ncheckpoint_every = 200", ""), released_programs());
    let level = levels(&cluster, "server1").0;
    restart_all(&mut cluster, &current_build(), Some(level), |_| ());
    let mut seen = Vec::new();
    restart_all(&mut cluster, &current_build(), None, |cluster| {
        seen.push(levels(cluster, "server3").0 > level);
        assert_eq!(cluster.status(&[]).stdout.contains("without the hold: server1"), seen.len() < 3);
    });
    assert!(cluster.log("server3").contains(&format!("the feature level is now {}", levels(&cluster, "server3").0)));
    assert_eq!(seen, [false, false, true], "the last hold decides");

    for (id, named) in [("server1", "server1 is too old"), ("server2", "server1, server2 are too old")] {
        restart(&mut cluster, id, &release, None);
        await_check(&mut cluster, 1, named);
        cluster.syncnet(&["send", ROOM, id], "").code(0);
    }
    restart(&mut cluster, "server3", &release, None);
    await_check(&mut cluster, 2, "server1, server2, server3 are too old");
    let sent = cluster.syncnet(&["send", "--timeout", "10", ROOM, "rejected"], "").code(4);
    assert!(sent.stderr.lines().last().is_some_and(|line| line.contains("too old")), "{}", sent.stderr);
    IDS.iter().for_each(|id| restart(&mut cluster, id, &current_build(), None));
    cluster.await_healthy();
    await_highest_level(&cluster);
    assert_eq!(cluster.messages("server1", ROOM).texts("text"), ["server1", "server2"]);

    cluster.syncnet(&["send", "filler"], &"line\n".repeat(200)).code(0);
    wait_until("a checkpoint is written", || last_checkpoint(&cluster, "server1") > 0);
    restart(&mut cluster, "server1", &release, None);
    assert_eq!(cluster.await_exit("server1"), Some(5));
    assert!(cluster.log("server1").contains("written by a newer version"));
    assert!(checkpoints(&cluster).last().map(State::level) > Some(level));
    assert_no_corruption_was_reported(&cluster);
}
