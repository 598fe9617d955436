//! What the cluster does with a paging service's replies. `tests/system/foreign/paging.rs` has each preset's replies.

use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::json;

use super::delivery::{ctl, launch, single_server};
use super::paging::{Team, open_endpoint};
use crate::support::cluster::{Cluster, Options};
use crate::support::receiver::Receiver;
use crate::support::wait_until;

const RULES: &str =
    "error_fields = ['/error']\nreplies = [{ status = '400', field = '/error', result = 'rejected' }]\n";
const UNKNOWN_USER: &str = r#"{"error": "the user ann-phone is unknown"}"#;

/// Longer than the first two backoffs, or a handover.
const QUIET: Duration = Duration::from_secs(4);

fn team_with_destination(cluster: Cluster) -> Team {
    let team = Team::new(cluster);
    team.attach("ann", &json!({"endpoint": "pager", "recipient": "ann-phone", "duty": true}));
    team.ctl("ann", "oncall set ops ann");
    team
}

fn await_pause(cluster: &Cluster) {
    let line = "is paused, because its service rejects it: HTTP 400: the user [redacted] is unknown";
    wait_until("the pause is logged", || cluster.servers.iter().any(|server| cluster.log(&server.id).contains(line)));
}

#[test]
fn a_rejection_is_tried_once_per_server_and_then_pauses_until_a_test_succeeds() {
    let receiver = Receiver::start();
    let cluster = Cluster::configured(Options { secret: true, ..Options::default() });
    let team = team_with_destination(launch(cluster, &(open_endpoint("pager", &receiver) + RULES)));
    team.cluster.await_healthy();
    receiver.reply_with(400, UNKNOWN_USER);
    team.alert("disk?priority=5", "full");
    await_pause(&team.cluster);
    team.alert("link?priority=5", "down");
    sleep(QUIET);
    assert_eq!(receiver.all().len(), 3);
    let list = team.call("ann", "GET /api/v1/destinations", "");
    assert!(list.contains(r#""problem":"HTTP 400: the user [redacted] is unknown""#), "{list}");

    receiver.respond_with(200);
    team.call("ann", "POST /api/v1/destinations/1/test", "");
    receiver.expect("full", 200);
    receiver.expect("down", 200);
}

#[test]
fn the_operators_test_shows_the_reason_and_ends_the_pause_of_its_recipient() {
    let receiver = Receiver::start();
    let team = team_with_destination(single_server(&(open_endpoint("pager", &receiver) + RULES)));
    receiver.reply_with(400, UNKNOWN_USER);
    team.alert("disk?priority=5", "full");
    await_pause(&team.cluster);
    let failed = ctl(&team.cluster, "test-endpoint pager ann-phone").code(1);
    assert_eq!(failed.lines(), ["server1: FAILED: HTTP 400: the user [redacted] is unknown"]);

    receiver.respond_with(200);
    ctl(&team.cluster, "test-endpoint pager bob-phone").code(0);
    sleep(QUIET);
    assert_eq!(receiver.all().len(), 3);
    ctl(&team.cluster, "test-endpoint pager ann-phone").code(0);
    receiver.expect("full", 200);
}

#[test]
fn a_rejected_end_is_not_repeated_soon_and_pauses_no_page() {
    let receiver = Receiver::start();
    let team =
        team_with_destination(single_server(&(open_endpoint("pager", &receiver) + RULES + "on_resolved = {}\n")));
    team.alert("disk?priority=5", "full");
    receiver.expect("full", 200);
    receiver.reply_with(400, UNKNOWN_USER);
    team.alert("disk?tags=resolved", "over");
    receiver.expect("resolved", 400);
    receiver.respond_with(200);
    sleep(QUIET);
    team.alert("link?priority=5", "down");
    receiver.expect("down", 200);
    assert_eq!(receiver.all().len(), 3);
}

#[test]
fn a_retry_waits_for_retry_min() {
    let receiver = Receiver::start();
    let team = team_with_destination(single_server(&(open_endpoint("pager", &receiver) + "retry_min = '3s'\n")));
    receiver.respond_with(500);
    let started = Instant::now();
    team.alert("disk?priority=5", "full");
    receiver.expect("full", 500);
    receiver.respond_with(200);
    receiver.expect("full", 200);
    assert!(started.elapsed() >= Duration::from_secs(3));
}

#[test]
fn a_held_level_names_the_keys_that_the_previous_release_rejects() {
    let preset = "[[endpoint]]\nname = 'a'\npreset = 'pagerduty'\nurl = 'http://127.0.0.1:1'\nconcurrency = 1\n";
    let mut cluster = Cluster::configured(Options { single_server: true, secret: true, ..Options::default() });
    let file = cluster.path("cluster.toml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + preset).unwrap();
    cluster.launch_under("server1", &["env", "SYNCNETD_MAX_LEVEL=9"]);
    wait_until("the key is named", || ctl(&cluster, "check").stdout.contains("remove concurrency from [[endpoint]]"));
}
