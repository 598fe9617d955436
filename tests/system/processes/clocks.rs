//! Servers whose wall clock is a year ahead, through libfaketime.

use std::fs;
use std::time::Duration;

use jiff::Timestamp;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

/// Returns the library that `faketime` preloads. The program itself would stay as the server's parent.
pub fn libfaketime() -> Option<String> {
    // The program fails if a killed process with the same pid has left the library's semaphore behind.
    for _ in 0..20 {
        let Ok(output) = isolated("faketime").args(["-m", "-f", "+0", "printenv", "LD_PRELOAD"]).output() else {
            skip(Skip::NotInstalled("faketime"));
            return None;
        };
        if output.status.success() {
            return Some(String::from_utf8(output.stdout).unwrap().trim().to_string());
        }
    }
    panic!("faketime keeps failing");
}

pub fn restart_next_year(cluster: &mut Cluster, id: &str, library: &str) {
    cluster.kill(id);
    let preload = format!("LD_PRELOAD={library}");
    cluster.launch_under(id, &["env", &preload, "FAKETIME=+365d", "FAKETIME_DONT_FAKE_MONOTONIC=1"]);
}

#[track_caller]
fn ctl(cluster: &Cluster, line: &str) -> RunOutput {
    let args: Vec<&str> = line.split(' ').chain(["--config", "cluster.toml"]).collect();
    run(cluster.command("syncnetctl", &args), "")
}

#[track_caller]
fn syncnet(cluster: &Cluster, line: &str) -> RunOutput {
    cluster.syncnet(&Vec::from_iter(line.split(' ')), "").code(0)
}

/// Starts a cluster with one message, and returns it with a token that is valid for 30 days.
fn start(single_server: bool) -> (Cluster, String) {
    let cluster = Cluster::start(Options { secret: true, single_server, ..Options::default() });
    fs::write(cluster.path("password"), "correct horse battery\n").unwrap();
    ctl(&cluster, "user add ann --password-file password").code(0);
    syncnet(&cluster, "login --password-file password");
    let token = syncnet(&cluster, "token new --days 30 script").stdout.trim().to_string();
    syncnet(&cluster, "send ops first");
    (cluster, token)
}

/// Returns the HTTP status.
fn post(cluster: &Cluster, id: &str, token: &str, text: &str) -> String {
    let head = format!("GET /ops/publish?message={text} HTTP/1.0\r\nAuthorization: Bearer {token}\r\n");
    cluster.http_request(id, &head)[9..12].to_string()
}

fn metric(cluster: &Cluster, id: &str, name: &str) -> f64 {
    cluster.get(id, "/metrics").lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap()
}

/// Returns a time that is clearly between the previous and the next command.
fn pause() -> Timestamp {
    std::thread::sleep(Duration::from_millis(500));
    let now = Timestamp::now();
    std::thread::sleep(Duration::from_millis(500));
    now
}

#[test]
#[ignore = "CI: needs other programs"]
fn a_leader_with_a_wrong_clock_is_reported_and_harms_nothing() {
    let Some(library) = libfaketime() else { return };
    let (mut cluster, token) = start(false);
    restart_next_year(&mut cluster, "server3", &library);
    cluster.await_serving("server3");
    wait_until("server3 leads", || metric(&cluster, "server3", "syncnet_leader") == 1.0);
    assert_eq!(post(&cluster, "server3", &token, "second"), "200");
    assert_eq!(cluster.get("server3", "/ops/raw?poll=1&since=10m"), "first\nsecond\n");
    let times = cluster.messages("server1", "ops").texts("time");
    assert!(times[0] < times[1] && times[1].parse::<Timestamp>().unwrap() <= Timestamp::now(), "{times:?}");
    wait_until("check warns", || ctl(&cluster, "check").stdout.contains("the clock of server3 is 365 days ahead"));
    ctl(&cluster, "check").code(1);
    assert!((metric(&cluster, "server3", "syncnet_clock_skew_seconds") - 365.0 * 86_400.0).abs() < 5.0);
    cluster.kill("server3");
    cluster.launch("server3");
    wait_until("check is OK", || ctl(&cluster, "check").status.success());
}

#[test]
#[ignore = "CI: needs other programs"]
fn a_server_that_cannot_compare_its_clock_calls_no_token_expired() {
    let Some(library) = libfaketime() else { return };
    let (mut cluster, token) = start(false);
    cluster.await_applied();
    ["server2", "server3"].into_iter().for_each(|id| cluster.kill(id));
    restart_next_year(&mut cluster, "server1", &library);
    wait_until("server1 listens", || std::net::TcpStream::connect(cluster.http("server1")).is_ok());
    pause();
    let read = format!("GET /ops/raw?poll=1 HTTP/1.0\r\nAuthorization: Bearer {token}\r\n");
    assert_eq!(&cluster.http_request("server1", &read)[9..12], "503");
    assert_eq!(post(&cluster, "server1", &token, "alone"), "503");
    cluster.launch("server2");
    wait_until("the token works", || {
        let status = post(&cluster, "server1", &token, "second");
        assert!(status == "200" || status == "503", "{status}");
        status == "200"
    });
}

#[test]
#[ignore = "CI: needs other programs"]
fn a_cluster_returns_from_the_future() {
    let Some(library) = libfaketime() else { return };
    let (mut cluster, token) = start(true);
    restart_next_year(&mut cluster, "server1", &library);
    cluster.await_serving("server1");
    syncnet(&cluster, "send ops wrong");
    cluster.kill("server1");
    cluster.launch("server1");
    wait_until("check warns", || ctl(&cluster, "check").stdout.contains("the cluster's time is frozen"));
    assert!(metric(&cluster, "server1", "syncnet_log_time_ahead_seconds") > 364.0 * 86_400.0);
    assert_ne!(post(&cluster, "server1", &token, "expired"), "200");
    let while_frozen = pause();
    syncnet(&cluster, "send ops frozen");
    ctl(&cluster, "backup create backup").code(0);
    let cut = syncnet(&cluster, "tail --json --after 0 --until now ops");
    assert!(cut.texts("text") == ["first"] && cut.stderr.contains("dated in the future"), "{}", cut.stderr);
    let cut = ctl(&cluster, "restore --from backup --data-dir drill --keep-credentials --until now").code(0);
    assert!(cut.stderr.contains("restore without --until"), "{}", cut.stderr);

    assert!(ctl(&cluster, "reset-time").code(1).stderr.contains("add --force"));
    assert!(!run(cluster.command("syncnetctl", &["reset-time", "--force"]), "").status.success(), "as a member");
    ctl(&cluster, "reset-time --force").code(0);
    ctl(&cluster, "reset-time").code(0);
    wait_until("check is OK", || ctl(&cluster, "check").status.success());
    let backup_time = metric(&cluster, "server1", "syncnet_backup_last_success_timestamp_seconds");
    assert!((1.0..=Timestamp::now().as_second() as f64).contains(&backup_time));
    assert_eq!(post(&cluster, "server1", &token, "right"), "200");
    let later = pause();
    syncnet(&cluster, "send ops last");
    let texts = |line: String| syncnet(&cluster, &line).texts("text");
    assert_eq!(texts(format!("tail --json --no-follow --since {later} ops")), ["last"]);
    assert_eq!(texts(format!("tail --json --since 1h --until {later} ops")), ["first", "wrong", "frozen", "right"]);
    assert_eq!(texts(format!("tail --json --last 2 --until {later} ops")), ["frozen", "right"]);
    assert_eq!(texts(format!("tail --json --stale --last 2 --until {later} ops")), ["frozen", "right"]);
    assert_eq!(texts(format!("search --json in:ops after:{later}")), ["last"]);
    assert_eq!(texts(format!("search --json in:ops before:{later}")).len(), 4);

    ctl(&cluster, "backup create backup").code(0);
    let tail = cluster.spawn_syncnet(&["tail", "ops"]);
    wait_until("the reader has caught up", || tail.output().contains("last"));
    for (until, count) in [(later, 4), (while_frozen, 2)] {
        cluster.kill("server1");
        fs::remove_dir_all(cluster.path("server1")).unwrap();
        ctl(&cluster, &format!("restore --from backup --data-dir server1 --keep-credentials --until {until}")).code(0);
        cluster.launch("server1");
        cluster.await_serving("server1");
        assert_eq!(cluster.messages("server1", "ops").texts("text"), ["first", "wrong", "frozen", "right"][..count]);
        ctl(&cluster, "reset-time --force").code(0);
        assert_eq!(post(&cluster, "server1", &token, &format!("restored{count}")), "200");
        wait_until("the reader continues", || tail.output().contains(&format!("restored{count}")));
    }
}

#[test]
#[ignore = "CI: needs other programs"]
fn threads_inboxes_and_pruning_treat_misdated_messages_as_posted_at_the_reset() {
    let Some(library) = libfaketime() else { return };
    let (mut cluster, _) = start(true);
    let mention =
        |cluster: &Cluster, text: &str| cluster.get("server1", &format!("/ops/publish?message=@ann+{text}&reply_to=2"));
    restart_next_year(&mut cluster, "server1", &library);
    cluster.await_serving("server1");
    syncnet(&cluster, "send ops parent");
    mention(&cluster, "wrong");
    cluster.kill("server1");
    cluster.launch("server1");
    cluster.await_serving("server1");
    ctl(&cluster, "reset-time --force").code(0);
    let later = pause();
    mention(&cluster, "right");
    let texts = |line: &str| syncnet(&cluster, &format!("tail --json {line}")).texts("text");
    assert_eq!(texts("--thread 2 ops"), ["parent", "@ann wrong", "@ann right"]);
    assert_eq!(texts("--inbox --no-follow --since 1h"), ["@ann wrong", "@ann right"]);
    assert_eq!(texts("--inbox --since 1h --until now"), ["@ann wrong", "@ann right"]);
    assert_eq!(syncnet(&cluster, "tail --thread 3 ops").stderr, "");
    assert_eq!(texts(&format!("--inbox --no-follow --since {later}")), ["@ann right"]);

    ctl(&cluster, "backup create backup").code(0);
    let readable_after = |keep: &str| {
        let backup = |args: &[&str]| {
            run(cluster.bare_command("syncnetctl", &[&["backup"], args, &["backup"]].concat()), "").code(0)
        };
        backup(&["prune", "--force", "--keep", keep]);
        backup(&["verify", "--json"]).json()[0]["readable_messages"].clone()
    };
    assert_eq!(readable_after("1h"), 4);
    pause();
    assert_eq!(readable_after("1s"), 0);

    let until = pause();
    mention(&cluster, "late");
    assert_eq!(texts(&format!("--inbox --last 1 --until {until}")), ["@ann right"]);
}
