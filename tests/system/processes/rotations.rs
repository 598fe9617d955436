//! Rotations with real processes. The simulator checks their handovers over five years.

use serde_json::{Value, json};

use super::delivery::{call, ctl, single_server};
use super::paging::{Team, open_endpoint};
use crate::support::receiver::Receiver;
use crate::support::wait_until;

/// Returns a time of day that is hours away, so that no handover disturbs a test.
fn far_time() -> String {
    (jiff::Timestamp::now() - jiff::SignedDuration::from_hours(2)).strftime("%H:%M").to_string()
}

fn on_call(team: &Team) -> Value {
    serde_json::from_str(&team.call("ann", "GET /api/v1/oncall/ops", "")).unwrap()
}

fn await_on_call(team: &Team, users: &[&str]) {
    wait_until(&format!("{users:?} are on call"), || on_call(team)["on_call"] == json!(users));
}

#[test]
fn one_command_sets_up_a_rotation_and_an_override_hands_over_and_back() {
    let receiver = Receiver::start();
    let team = Team::new(single_server(&open_endpoint("pager", &receiver)));
    team.attach("bob", &json!({"endpoint": "pager", "duty": true}));
    let shown = team.ctl("ann", &format!("oncall rotation ops ann @Bob daily {} utc", far_time()));
    let lines = shown.lines();
    assert_eq!([lines[0], lines[lines.len() - 1]], ["rotation in ops: ann, bob", "on call now: ann"]);
    assert!(lines.len() == 32 && lines[3].ends_with("bob") && shown.stderr.contains("ann has no working"), "{lines:?}");
    await_on_call(&team, &["ann"]);
    team.alert("disk?priority=4", "full");

    let terminal = team.chat("bob", "/override bob for 5s", "override 1");
    receiver.expect("full", 200);
    receiver.expect("@bob is on call until", 200);
    wait_until("the room is told twice", || terminal.count("@ann is on call until") == 2);
    assert_eq!(on_call(&team)["rotation"]["overrides"], json!([]));

    // A cron job that is left over lasts only until the next handover.
    assert!(team.ctl("bob", "oncall set ops bob").stderr.contains("next in the rotation: ann from"));
    let shifts = on_call(&team)["rotation"]["shifts"].clone();
    assert_eq!([0, 1, 2].map(|at| shifts[at]["users"][0].clone()), ["bob", "bob", "ann"]);
    team.ctl("ann", "oncall rotation ops off");
    assert_eq!((&on_call(&team)["rotation"], &on_call(&team)["on_call"]), (&Value::Null, &json!(["bob"])));
}

#[test]
fn a_script_can_repeat_its_rotation_and_swap_a_day() {
    let team = Team::new(single_server(""));
    let plan = json!({"users": ["bob", "ann"], "schedule": format!("daily {}", far_time())}).to_string();
    let try_as = |user: &str, request: &str, body: &str| call(&team.cluster, &team.accounts[user].token, request, body);
    assert_eq!(try_as("bob", "PUT /api/v1/oncall/ops/rotation", &plan).0, 403);
    assert_eq!(try_as("bob", "POST /api/v1/oncall/ops/overrides", r#"{"users":["ann"],"to":"1h"}"#).0, 404);
    for wrong in [plan.replace("daily", "monthly"), plan.replace("daily", "Mars/Olympus"), plan.replace("ann", "zed")] {
        assert!(matches!(try_as("ann", "PUT /api/v1/oncall/ops/rotation", &wrong).0, 400 | 404), "{wrong}");
    }
    (0..2).for_each(|_| drop(team.call("ann", "PUT /api/v1/oncall/ops/rotation", &plan)));
    await_on_call(&team, &["bob"]);
    assert_eq!(team.call("ann", "GET /ops/raw?poll=1", "").matches("to rotate").count(), 1);

    let swap = team.call("bob", "POST /api/v1/oncall/ops/overrides", r#"{"users":["ann"],"from":"2099-01-03"}"#);
    let expected =
        json!([{"start": 4_071_081_600_000_u64, "end": 4_071_168_000_000_u64, "users": ["ann"], "override": 1}]);
    assert_eq!(serde_json::from_str::<Value>(&swap).unwrap()["rotation"]["overrides"], expected);
    team.call("bob", "DELETE /api/v1/oncall/ops/overrides/1", "");
    assert_eq!(try_as("bob", "DELETE /api/v1/oncall/ops/overrides/1", "").0, 404);
}

#[test]
fn a_departure_passes_the_shift_on_or_tells_everyone() {
    let team = Team::new(single_server(""));
    let await_notice = |text: &str| wait_until(text, || team.call("ann", "GET /ops/raw?poll=1", "").contains(text));
    team.ctl("ann", &format!("oncall rotation ops bob ann daily {} UTC", far_time()));
    await_on_call(&team, &["bob"]);
    ctl(&team.cluster, "user suspend bob").code(0);
    await_notice("The rotation skips bob, who can no longer read this room. @ann is on call.");
    ctl(&team.cluster, "user restore bob").code(0);
    await_on_call(&team, &["bob"]);

    team.ctl("ann", &format!("oncall rotation ops bob daily {} UTC", far_time()));
    team.chat("ann", "/mute", "muted");
    ctl(&team.cluster, "user delete bob").code(0);
    let inbox = format!("GET /{}/raw?poll=1", team.accounts["ann"].topic);
    wait_until("Ann is told despite her mute", || team.call("ann", &inbox, "").contains("@all No one is on call"));
    await_on_call(&team, &[]);
}

#[test]
fn a_retyped_rotation_keeps_its_zone_and_a_later_start_leaves_no_gap() {
    let team = Team::new(single_server(""));
    let day = (jiff::Timestamp::now() + jiff::SignedDuration::from_hours(72)).strftime("%Y-%m-%d").to_string();
    team.ctl("ann", &format!("oncall rotation ops bob ann weekly {day} 09:00 Asia/Kolkata"));
    await_on_call(&team, &["bob"]);
    team.ctl("ann", &format!("oncall rotation ops ann bob weekly {day} 09:00"));
    let rotation = on_call(&team)["rotation"].clone();
    assert_eq!(rotation["tz"], "Asia/Kolkata");
    assert_eq!([0, 1].map(|at| rotation["shifts"][at]["users"][0].clone()), ["bob", "ann"]);
}
