//! Each preset against a mock that enforces its service's documented limits.

use std::fs;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use super::{PYTHON, has_curl, is_installed};
use crate::processes::delivery::{ctl, launch};
use crate::processes::paging::Team;
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::run::{Running, run, spawn};
use crate::support::{package_dir, wait_until};

/// The mock's services, each with its credential and a recipient.
const SERVICES: [(&str, &str, &str); 4] = [
    ("pagerduty", "", "0123456789abcdef0123456789abcdef"),
    ("pushover", "aFakeToken01234567890123456789", "uFakeAlice01234567890123456789"),
    ("twilio", "AC00000000000000000000000000000001:00112233445566778899aabbccddeeff", "+12025550123"),
    ("telegram", "123456789:AAFake-Token_0123456789012345678901", "111111111"),
];

/// Returns the mock's process and URL.
fn start_mock() -> (Running, String) {
    let (port, mut mock) = (tcp_port(), isolated(PYTHON));
    mock.arg(package_dir().join("tests/system/foreign/paging_services.py")).args(["127.0.0.1", &port.to_string()]);
    let running = spawn(mock);
    wait_until("the mock listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
    (running, format!("http://127.0.0.1:{port}"))
}

/// Starts a server with the manual's endpoints, which differ only in their host and name.
fn start_server(url: &str) -> Cluster {
    let cluster = Cluster::configured(Options { single_server: true, secret: true, ..Options::default() });
    for (name, credential, _) in SERVICES {
        let file = cluster.path(&format!("{name}.key"));
        fs::write(&file, format!("\u{FEFF}{credential}\r\n")).unwrap();
        fs::set_permissions(file, fs::Permissions::from_mode(0o600)).unwrap();
    }
    let manual = fs::read_to_string(package_dir().join("docs/install/paging-services.md")).unwrap();
    let blocks =
        manual.split("```").filter_map(|block| block.strip_prefix("toml")).filter(|it| it.contains("preset ="));
    launch(
        cluster,
        &blocks
            .collect::<String>()
            .replace("\"sms\"", "'twilio'")
            .replace("preset =", &format!("url = '{url}'\npreset =")),
    )
}

/// Waits until each service's pages have these states and levels, and returns the pages.
fn await_pages(url: &str, expected: [&str; 4]) -> Vec<Value> {
    let mut pages = Vec::new();
    wait_until(&format!("the services have {expected:?}"), || {
        let mut curl = isolated("curl");
        curl.args(["-sS", &format!("{url}/state")]);
        let state: Value = serde_json::from_str(&run(curl, "").code(0).stdout).unwrap();
        assert_eq!(state["rejected"], json!([]));
        pages = state["pages"].as_array().unwrap().clone();
        let describe = |it: &Value| format!("{} {}", it["state"], it["level"]).replace('"', "").trim().to_string();
        let of = |name: &str| Vec::from_iter(pages.iter().filter(|it| it["service"] == name).map(describe)).join(", ");
        let seen = SERVICES.map(|(name, ..)| of(name));
        seen.iter().zip(expected).all(|(seen, expected)| seen.ends_with(expected))
    });
    pages
}

#[test]
#[ignore = "CI: needs other programs"]
fn each_preset_pages_for_a_long_alert_and_ends_the_page_where_it_can() {
    if !is_installed(PYTHON, &["--version"]) || !has_curl() {
        return;
    }
    let (_mock, url) = start_mock();
    let team = Team::new(start_server(&url));
    for (name, _, recipient) in SERVICES {
        let recipient = recipient.replace("+1202555", "+1 (202) 555-");
        team.attach("ann", &json!({"endpoint": name, "recipient": recipient, "duty": true}));
    }
    team.ctl("ann", "oncall set ops ann");

    let long = "\"db1\" & é=100% 😀\n".repeat(170);
    team.alert(&format!("disk?priority=4&title={}", "D".repeat(250)), &long);
    for page in await_pages(&url, ["ringing critical", "ringing 2", "sent", "sent"]) {
        let shown = format!("{} {}", page["text"].as_str().unwrap(), page["url"]);
        assert!(shown.contains("\"db1\" & é=100% 😀") && shown.contains("/#ops/"), "{page}");
        assert!(page["service"] != "twilio" || page["text"].as_str().unwrap().encode_utf16().count() <= 320, "{page}");
    }
    team.ctl("ann", "alert take ops disk");
    await_pages(&url, ["acknowledged critical", "cancelled 2", "sent", "sent"]);
    team.alert("disk?priority=5", "worse");
    await_pages(&url, ["resolved critical, ringing critical", "cancelled 2, ringing 2", "sent, sent", "sent, sent"]);
    team.alert("disk?tags=resolved", "over");
    assert_eq!(await_pages(&url, ["resolved critical", "cancelled 2", "sent", "sent"]).len(), 8);

    // A backlog becomes one emergency, which replaces the previous one and ends with its last alert.
    for (first, summaries) in [(0, "cancelled 2, ringing 2"), (6, "cancelled 2, cancelled 2, cancelled 2, ringing 2")] {
        ctl(&team.cluster, "config set delivery.paused true").code(0);
        (first..first + 6).for_each(|n| team.alert(&format!("host{n}?priority=5"), "down"));
        ctl(&team.cluster, "config set delivery.paused false").code(0);
        let sent = vec!["sent"; 3 + first / 6].join(", ");
        await_pages(&url, [&vec!["ringing critical"; first + 6].join(", "), summaries, &sent, &sent]);
    }
    (0..12).for_each(|n| team.alert(&format!("host{n}?tags=resolved"), "up"));
    await_pages(&url, [&["resolved critical"; 14].join(", "), "cancelled 2", "sent", "sent"]);

    for (name, _, recipient) in SERVICES {
        let recipient = recipient.replace("+1202555", "+1-202-555.");
        let tested = ctl(&team.cluster, &format!("test-endpoint {name} {recipient}")).code(0);
        assert_eq!(tested.lines(), ["server1: accepted"]);
        assert_eq!(tested.stderr.contains("only queued"), name == "twilio");
    }
    await_pages(&url, ["ringing warning", "sent 0", "sent", "sent"]);
}

#[test]
#[ignore = "CI: needs other programs"]
fn each_preset_carries_a_take_link_and_pushovers_callback_takes_the_alert() {
    if !is_installed(PYTHON, &["--version"]) || !has_curl() {
        return;
    }
    let (_mock, url) = start_mock();
    let team = Team::new(start_server(&url));
    for (name, _, recipient) in SERVICES {
        team.attach("ann", &json!({"endpoint": name, "recipient": recipient, "duty": true, "take": true}));
    }
    team.ctl("ann", "oncall set ops ann");
    team.alert(&format!("disk?priority=4&title={}", "D".repeat(250)), &"é=100% 😀\n".repeat(300));
    let pages = await_pages(&url, ["ringing critical", "ringing 2", "sent", "sent"]);
    let post = |url: &str, form: &str| {
        let mut curl = isolated("curl");
        curl.args(["-fsS", "-d", form, url]);
        run(curl, "").code(0).json().remove(0)
    };
    let phone = pages.iter().find(|it| it["service"] == "pushover").unwrap();
    let taken = post(phone["callback"].as_str().unwrap(), phone["acknowledgment"].as_str().unwrap());
    assert_eq!([&taken["assignee"], &taken["changed"]], [&json!("ann"), &json!(true)]);
    for page in await_pages(&url, ["acknowledged critical", "cancelled 2", "sent", "sent"]) {
        let shown = format!("{} {}", page["text"].as_str().unwrap(), page["url"].as_str().unwrap());
        let link = shown.split_whitespace().find(|word| word.contains("/take/")).unwrap_or_else(|| panic!("{page}"));
        assert_eq!(post(link, "")["changed"], false);
    }
}

#[test]
#[ignore = "CI: needs other programs"]
fn each_preset_shows_why_its_service_denies_delivery_and_pauses() {
    if !is_installed(PYTHON, &["--version"]) {
        return;
    }
    let (_mock, url) = start_mock();
    let team = Team::new(start_server(&url));
    let denials = [
        ("pagerduty", "unknown", "HTTP 400: Event object is invalid: routing_key is invalid"),
        ("pushover", "uFakeNoDevice01234567890123456", "HTTP 200: no active devices to send to"),
        ("pushover", "unknown", "HTTP 400: user is invalid"),
        ("twilio", "+12025550166", "HTTP 400: 21610: [redacted] has unsubscribed from [redacted] of [redacted]"),
        ("twilio", "+12025550177", "HTTP 201: status failed"),
        ("telegram", "-333333333", "HTTP 400: group chat was upgraded to a supergroup chat"),
    ];
    for (name, recipient, reason) in denials {
        let mut test = team.cluster.command("syncnetctl", &["test-endpoint", "--config", "cluster.toml"]);
        test.args(["--", name, recipient]);
        assert_eq!(run(test, "").code(1).lines(), [format!("server1: FAILED: {reason}")]);
        team.attach("ann", &json!({"endpoint": name, "recipient": recipient, "duty": true}));
    }
    team.ctl("ann", "oncall set ops ann");
    team.alert("disk?priority=5", "full");
    for (_, recipient, reason) in denials {
        let paused = format!("is paused, because its service rejects it: {reason}");
        wait_until(&paused, || team.cluster.log("server1").contains(&paused));
        wait_until("the list has the reason", || team.call("ann", "GET /api/v1/destinations", "").contains(reason));
        assert!(recipient == "unknown" || !team.cluster.log("server1").contains(recipient));
    }
}

#[test]
#[ignore = "CI: needs other programs"]
fn each_preset_shows_the_error_of_a_job() {
    if !is_installed(PYTHON, &["--version"]) || !has_curl() {
        return;
    }
    let (_mock, url) = start_mock();
    let team = Team::new(start_server(&url));
    for (name, _, recipient) in SERVICES {
        team.attach("ann", &json!({"endpoint": name, "recipient": recipient, "duty": true}));
    }
    team.ctl("ann", "oncall set ops ann");
    let job = "seq -f 'copied /srv/data/file-%g' 200; echo 'ERROR: no space left on device'; exit 1";
    let mut send = team.cluster.command("syncnet", &["send", "--run", "--replace", "backup", "ops"]);
    send.args(["--", "sh", "-c", job]).env("SYNCNET_KEY_FILE", team.cluster.path("bob")).env("SYNCNET_USER", "bob");
    run(send, "").code(1);
    for page in await_pages(&url, ["ringing critical", "ringing 2", "sent", "sent"]) {
        let text = page["text"].as_str().unwrap();
        assert!(text.contains("The job exited with 1") && text.contains("\nERROR: no space left on device"), "{page}");
        assert!(page["service"] != "twilio" || (text.is_ascii() && text.len() <= 320), "{page}");
    }
}
