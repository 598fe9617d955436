//! Interoperability tests with unmodified third-party programs: curl, wget, Python's websockets, Apprise, ntfy's CLI,
//! Alertmanager, Prometheus, nginx, haproxy and croniter. `scripts/check` installs them. Outside CI, a test whose program is
//! missing is skipped with a message.

mod cron;
mod delivery;
mod paging;
mod prometheus;
mod proxies;
mod web_parsers;

use std::fs;
use std::time::{Duration, SystemTime};

use jiff::Timestamp;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::run::{run, spawn};
use crate::support::skip::{Skip, has_curl, is_installed, skip};
use crate::support::{package_dir, wait_until};

/// The system Python, which can import Debian's Python packages.
const PYTHON: &str = "/usr/bin/python3";

/// Returns the latest version of each message in a room on one server.
fn texts(cluster: &Cluster, id: &str, room: &str) -> Vec<String> {
    cluster.messages(id, room).texts("text")
}

/// Models a script that needs exactly-once delivery: it tries each server in turn until one acknowledges the post.
#[test]
fn a_curl_loop_posts_each_number_once_and_in_order_while_servers_are_killed_in_turn() {
    if !has_curl() {
        return;
    }
    let mut cluster = Cluster::start(Options::default());
    let servers = ["server1", "server2", "server3"];
    let urls = servers.map(|id| format!("http://{}/ops", cluster.http(id))).join(" ");
    let script = r#"
        n=0
        while [ ! -e enough ]; do
            n=$((n + 1))
            until for url in $URLS; do
                curl -fsS -m 3 --retry 1 --retry-delay 1 -H "Idempotency-Key: $n" -d "$n" "$url" >/dev/null 2>>errors && break
            done; do sleep 0.1; done
            echo "$n"
        done"#;
    let mut shell = isolated("sh");
    shell.args(["-c", script]).env("URLS", &urls).current_dir(cluster.path(""));
    let mut numbers = spawn(shell);
    for id in ["server3", "server1", "server2", "server3"] {
        let count = || numbers.output().lines().count();
        let before = count();
        wait_until("some numbers are posted", || count() >= before + 20);
        cluster.kill(id);
        let before = count();
        wait_until("more are posted without the killed server", || count() >= before + 20);
        cluster.launch(id);
        cluster.await_healthy();
    }
    fs::write(cluster.path("enough"), "").unwrap();
    let posted: Vec<String> = numbers.finish().code(0).lines().into_iter().map(str::to_string).collect();
    assert!(posted.len() >= 160, "{}", posted.len());
    for id in servers {
        wait_until("the server has all messages", || texts(&cluster, id, "ops").len() >= posted.len());
        assert_eq!(texts(&cluster, id, "ops"), posted, "{id}");
    }
}

#[test]
fn curl_trusts_the_generated_certificate_authority() {
    if !has_curl() {
        return;
    }
    let tls = "[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
    let mut cluster = Cluster::configured(Options { cluster: tls, single_server: true, ..Options::default() });
    run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml"]), "").code(0);
    cluster.launch_all();
    cluster.await_leader("server1");
    let curl = |args: &[&str]| {
        let mut curl = isolated("curl");
        curl.current_dir(cluster.path("")).args(["-sS", "-m", "20"]);
        curl.args(args).arg(format!("https://{}/ops", cluster.http("server1")));
        run(curl, "")
    };
    // Longer than one TLS record.
    let text = "x".repeat(40_000);
    curl(&["-f", "--tlsv1.3", "--cacert", "tls/ca.crt", "-d", &text]).code(0);
    assert_eq!(texts(&cluster, "server1", "ops"), [text]);
    // curl exits with 60 when it cannot verify a certificate.
    curl(&["-d", "never"]).code(60);
}

#[test]
#[ignore = "CI: needs other programs"]
fn a_python_websocket_reads_history_and_live_messages() {
    if !is_installed(PYTHON, &["-c", "import websockets"]) {
        return;
    }
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    cluster.syncnet(&["send", "ops", "before"], "").code(0);
    let script = r#"
import asyncio, json, sys, websockets

async def read():
    async with websockets.connect(sys.argv[1], ping_interval=0.1, ping_timeout=20) as socket:
        async for frame in socket:
            event = json.loads(frame)
            print(event["event"], event.get("message", ""), flush=True)
            if event.get("message") == "after":
                return

asyncio.run(read())"#;
    let mut python = isolated(PYTHON);
    python.args(["-c", script, &format!("ws://{}/ops/ws?since=all", cluster.http("server1"))]);
    let mut reader = spawn(python);
    wait_until("the client has read the history", || reader.output().contains("before"));
    // Give the client time to send pings, which the server must answer.
    std::thread::sleep(Duration::from_millis(500));
    cluster.syncnet(&["send", "ops", "after"], "").code(0);
    assert_eq!(reader.finish().code(0).lines(), ["open ", "message before", "message after"]);
}

#[test]
#[ignore = "CI: needs other programs"]
fn apprise_posts_to_a_room_as_to_an_ntfy_topic() {
    if !is_installed("apprise", &["--version"]) {
        return;
    }
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let url = format!("ntfy://{}/ops?priority=high&tags=disk", cluster.http("server1"));
    let mut apprise = isolated("apprise");
    apprise.args(["-v", "-t", "db1", "-b", "disk full", &url]).env("HOME", cluster.path(""));
    run(apprise, "").code(0);
    let posted = cluster.messages("server1", "ops").json().remove(0);
    assert_eq!(
        (&posted["title"], &posted["text"], &posted["priority"], &posted["tags"]),
        (&"db1".into(), &"disk full".into(), &4.into(), &"disk".into()),
        "{posted}"
    );
}

#[test]
#[ignore = "CI: needs other programs"]
fn apprise_delivers_a_text_and_its_attachment() {
    if !is_installed("apprise", &["--version"]) {
        return;
    }
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let log = "no space left\n".repeat(30_000);
    fs::write(cluster.path("Büro 1.log"), &log).unwrap();
    let mut apprise = isolated("apprise");
    apprise.args(["-v", "-t", "db1", "-b", "disk full", "--attach"]).arg(cluster.path("Büro 1.log"));
    apprise.arg(format!("ntfy://{}/ops", cluster.http("server1"))).env("HOME", cluster.path(""));
    run(apprise, "").code(0);
    let posted: serde_json::Value = serde_json::from_str(&cluster.get("server1", "/ops/json?poll=1")).unwrap();
    let (file, expected) = (&posted["attachment"], ["db1", "disk full", "Büro 1.log"]);
    assert_eq!([&posted["title"], &posted["message"], &file["name"]], expected, "{posted}");
    assert!(cluster.get("server1", file["url"].as_str().unwrap()) == log);
}

#[test]
#[ignore = "CI: needs other programs"]
fn the_ntfy_command_reads_past_a_message_that_exceeds_its_line_limit() {
    let installed = package_dir().join("target/foreign/ntfy/bin/ntfy");
    let ntfy = if installed.exists() { installed.to_string_lossy().into_owned() } else { "ntfy".to_string() };
    // ntfy is not a Debian package, so it is optional even in CI. An unrelated Python program has the same name.
    let help = isolated(&ntfy).args(["subscribe", "--help"]).output();
    if !help.is_ok_and(|help| String::from_utf8_lossy(&help.stdout).contains("--poll")) {
        return skip(Skip::NoNtfy);
    }
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let long = vec!["\"ab\""; 10_000].join("\n");
    for text in ["one", &long, "three"] {
        cluster.syncnet(&["send", "ops", text], "").code(0);
    }
    let server = format!("http://{}", cluster.http("server1"));
    fs::write(cluster.path("client.yml"), format!("default-host: {server}\n")).unwrap();
    let mut command = isolated(&ntfy);
    command.current_dir(cluster.path(""));
    command.env("HOME", cluster.path("")).args([
        "subscribe",
        "--config",
        "client.yml",
        "--poll",
        &format!("{server}/ops"),
    ]);
    let texts = run(command, "").code(0).texts("message");
    assert!(texts.len() == 4 && texts.concat() == format!("one{long}three"), "{} messages", texts.len());
    // Other clients get the message in one piece.
    assert_eq!(cluster.get("server1", "/ops/json?poll=1").lines().count(), 3);
}

/// Returns the command line for Alertmanager, using the copy that `scripts/check` unpacked or else the system's copy.
/// The unpacked copy looks for its templates in `/usr/share`, so it runs with a private bind mount there.
fn alertmanager() -> Vec<String> {
    let unpacked = package_dir().join("target/foreign/usr");
    if !unpacked.exists() {
        return vec!["prometheus-alertmanager".to_string()];
    }
    let bind_mount = "mount --bind \"$0/share\" /usr/share && exec \"$0/bin/prometheus-alertmanager\" \"$@\"";
    let unpacked = unpacked.to_string_lossy().into_owned();
    [&["unshare", "--map-root-user", "--mount", "sh", "-c", bind_mount], &[&*unpacked][..]]
        .concat()
        .into_iter()
        .map(str::to_string)
        .collect()
}

#[test]
#[ignore = "CI: needs other programs"]
fn promtool_accepts_the_metrics_and_alert_rules() {
    let unpacked = package_dir().join("target/foreign/usr/bin/promtool");
    let promtool = if unpacked.exists() { unpacked.to_string_lossy().into_owned() } else { "promtool".to_string() };
    if !is_installed(&promtool, &["--version"]) {
        return;
    }
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let promtool = |args: &[&str], stdin: &str| {
        let mut command = isolated(&promtool);
        command.args(args).current_dir(cluster.path(""));
        run(command, stdin).code(0)
    };
    promtool(&["check", "metrics"], &cluster.get("server1", "/metrics"));
    let rules = package_dir().join("conf/alerts.yml");
    // For the first minute, one of the two servers is not ready. After that, neither is ready.
    let test = format!(
        "rule_files: ['{}']\nevaluation_interval: 10s\ntests:\n- interval: 10s\n  input_series:\n\
         \x20 - {{series: 'syncnet_ready{{job=\"syncnet\", instance=\"a\"}}', values: '0x30'}}\n\
         \x20 - {{series: 'syncnet_ready{{job=\"syncnet\", instance=\"b\"}}', values: '1x6 0x30'}}\n\
         \x20 promql_expr_test:\n\
         \x20 - {{expr: 'count(ALERTS{{alertname=\"SyncNetNoQuorum\"}})', eval_time: 1m, exp_samples: []}}\n\
         \x20 - {{expr: 'count(ALERTS{{alertname=\"SyncNetNoQuorum\", alertstate=\"firing\"}})', eval_time: 2m,\n\
         \x20    exp_samples: [{{labels: '{{}}', value: 1}}]}}\n",
        rules.display()
    );
    fs::write(cluster.path("test.yml"), test).unwrap();
    let [health, backup, file, clock, paging] = ["health", "backup", "file", "clock", "paging"]
        .map(|it| package_dir().join(format!("tests/system/foreign/{it}_rules.yml")));
    promtool(
        &[
            "test",
            "rules",
            "test.yml",
            &health.to_string_lossy(),
            &backup.to_string_lossy(),
            &file.to_string_lossy(),
            &clock.to_string_lossy(),
            &paging.to_string_lossy(),
        ],
        "",
    );
}

/// Sends a disk-full alert to Alertmanager. If `ends` is set, the alert is marked as resolved at that time.
fn alert(api: &str, ends: Option<SystemTime>) {
    let ends = ends.map(|time| format!(r#", "endsAt": "{}""#, Timestamp::try_from(time).unwrap())).unwrap_or_default();
    let alert = format!(
        r#"[{{"labels": {{"alertname": "DiskFull", "instance": "db1", "severity": "critical"}},
             "annotations": {{"summary": "98 % of /data"}}{ends}}}]"#
    );
    let mut curl = isolated("curl");
    curl.args(["-fsS", "--retry", "20", "--retry-connrefused", "--retry-delay", "1"]);
    curl.args(["-H", "Content-Type: application/json", "-d", &alert, api]);
    run(curl, "").code(0);
}

#[test]
#[ignore = "CI: needs other programs"]
fn an_alertmanager_alert_survives_a_server_crash_and_resolves_in_place() {
    let argv = alertmanager();
    let argv: Vec<&str> = argv.iter().map(String::as_str).collect();
    if !is_installed(argv[0], &[&argv[1..], &["--version"]].concat()) {
        return;
    }
    let mut cluster = Cluster::start(Options::default());
    let configuration = format!(
        "route: {{receiver: chat, group_by: [alertname], group_wait: 100ms, group_interval: 1s}}\n\
         receivers: [{{name: chat, webhook_configs: [{{url: 'http://{}/hooks/alertmanager/ops'}}]}}]\n",
        cluster.http("server3")
    );
    fs::write(cluster.path("alertmanager.yml"), configuration).unwrap();
    let address = format!("127.0.0.1:{}", tcp_port());
    let mut command = isolated(argv[0]);
    command
        .current_dir(cluster.path(""))
        .args(&argv[1..])
        .args(["--config.file=alertmanager.yml", "--storage.path=alertmanager"]);
    command.args([&format!("--web.listen-address={address}"), "--cluster.listen-address="]);
    let _alertmanager = spawn(command);
    let api = format!("http://{address}/api/v2/alerts");

    // The target server is down, so Alertmanager retries until it is back.
    cluster.kill("server3");
    alert(&api, None);
    cluster.await_other_leader("server3");
    std::thread::sleep(Duration::from_secs(1));
    cluster.launch("server3");
    let shown = |cluster: &Cluster| {
        let history = cluster.syncnet(&["tail", "--no-follow", "--only", "-s", &cluster.address("server1"), "ops"], "");
        history.lines().iter().map(|line| line.split_once(' ').unwrap_or_default().1.to_string()).collect::<Vec<_>>()
    };
    wait_until("the alert is in the room", || !shown(&cluster).is_empty());
    let firing = shown(&cluster);
    assert!(firing.len() == 1 && firing[0].contains("FIRING: DiskFull"), "{firing:?}");

    // The target server crashes after accepting the alert.
    cluster.kill("server3");
    cluster.await_other_leader("server3");
    assert_eq!(shown(&cluster), firing);
    cluster.launch("server3");
    alert(&api, Some(SystemTime::now()));
    wait_until("the alert is resolved", || shown(&cluster).iter().all(|line| line.contains("RESOLVED: DiskFull")));
    assert_eq!(shown(&cluster).len(), 1, "the alert must be updated in place");
}

/// wget sends credentials only after a challenge.
#[test]
#[ignore = "CI: needs other programs"]
fn wget_logs_in_with_a_token_as_the_password() {
    if !is_installed("wget", &["--version"]) {
        return;
    }
    let settings = "[http]\ntrust_loopback = false";
    let cluster = Cluster::start(Options { cluster: settings, single_server: true, ..Options::default() });
    let mut login = cluster.command("syncnet", &["login", "--new", "ann"]);
    login.env("SYNCNET_PASSWORD", "correct horse");
    run(login, "").code(0);
    let token = cluster.syncnet(&["token", "new", "ci"], "").code(0).stdout.trim().to_string();
    let wget = |password: &str, text: &str| {
        let mut wget = isolated("wget");
        wget.args(["--no-config", "--no-proxy", "-O-", "--user", "ann", "--password", password, "--post-data", text]);
        wget.arg(format!("http://{}/ops", cluster.http("server1")));
        run(wget, "")
    };
    wget(&token, "plain").code(0);
    wget(&format!("tk_{token}"), "prefixed").code(0);
    wget("correct horse", "refused").code(6);
    assert_eq!(texts(&cluster, "server1", "ops"), ["plain", "prefixed"]);
}
