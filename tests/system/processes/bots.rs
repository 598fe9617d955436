//! Tests tokens of scope `post`, and which rooms sending may create.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::cluster::{Cluster, Options};

/// Sends a request as a remote client.
fn http(cluster: &Cluster, token: &str, path: &str) -> String {
    let headers = format!("X-Forwarded-For: 192.0.2.1\r\nAuthorization: Bearer {}\r\n", token.trim());
    cluster.http_request("server1", &format!("GET {path} HTTP/1.0\r\n{headers}"))
}

#[test]
fn a_post_token_posts_uploads_and_replaces_as_a_bot_and_reads_nothing() {
    let (mut cluster, ann) = (launch_with_ann(configure_secure(true)), Laptop::new());
    ann.log_in(&cluster);
    ann.run("syncnet send --replace state ops secret").code(0);
    let token = ann.run("syncnet token new --scope post --room ops ci").code(0).stdout;
    let bot = |line: &str| ann.run_with("SYNCNET_TOKEN", &token, line);
    fs::write(ann.0.path().join("log.txt"), "contents").unwrap();
    assert!(bot("syncnet send -u ann --replace state ops running").code(0).stderr.contains("posts as ci [bot]"));
    bot("syncnet send --no-create --replace state #ops done").code(0);
    bot("syncnet send --file log.txt ops log").code(0);
    cluster.kill("server1");
    cluster.launch("server1");
    cluster.await_serving("server1");
    assert!(http(&cluster, &token, "/ops/publish?message=web").contains(r#""user":"ci [bot]","bot":true"#));

    let shown = ann.run("syncnet tail --no-follow ops").code(0).stdout;
    assert!(shown.contains("ann: secret") && shown.contains("ci [bot]: done") && !shown.contains("running"), "{shown}");
    let messages = ann.run("syncnet tail --no-follow --json ops").code(0).json();
    assert!(messages.iter().all(|message| (message["user"] == "ann") == message["bot"].is_null()));
    assert_eq!(ann.run("syncnet search --json from:ci web").code(0).texts("text"), ["web"]);
    assert!(ann.run("syncnet token list --json").code(0).texts("scope").contains(&"post".to_string()));

    let url = messages.iter().find_map(|message| message["attachment"]["url"].as_str()).unwrap();
    let file = &url[url.find("/api/").unwrap()..];
    for path in
        ["/ops/json?poll=1", "/ops/sse", "/ops/auth", "/api/v1/alerts", "/metrics", "/lobby/publish?message=x", file]
    {
        let response = http(&cluster, &token, path);
        assert!(response.starts_with("HTTP/1.1 403"), "{path}: {response}");
    }
    for line in [
        "tail --no-follow ops",
        "tail --inbox --no-follow",
        "search secret",
        "--rooms",
        "token list",
        "send --to ann x",
    ] {
        let output = bot(&format!("syncnet {line}")).code(1);
        assert!(output.stdout.is_empty() && output.stderr.contains("permission denied"), "{output:?}");
    }
    bot("syncnetctl status").code(3);
    for label in ["Ann", "\u{430}nn", "@ann", "a-label-that-is-too-long-for-a-name"] {
        assert!(ann.run(&format!("syncnet token new --scope post {label}")).code(5).stderr.contains("the bot's name"));
    }
}

#[test]
fn sending_creates_no_room_for_a_user_a_bot_or_against_the_setting() {
    let (cluster, ann) = (launch_with_ann(configure_secure(true)), Laptop::new());
    ann.log_in(&cluster);
    assert!(ann.run("syncnet send @Ann secret").code(1).stderr.contains("--to Ann"));
    assert!(ann.run("syncnet send @eve,ann secret").code(1).stderr.contains("--to eve,ann"));
    assert_eq!(ann.run("syncnet send @bob one").code(0).stderr, "syncnet: created the public room @bob\n");
    ann.run("syncnetctl user add bob").code(0);
    assert_eq!(ann.run("syncnet send @bob two").code(0).stderr, "");
    let waiting = ann.run("syncnet token new --scope post --room soc ci").code(0);
    assert!(waiting.stderr.contains("no room named soc"));
    assert!(http(&cluster, &waiting.stdout, "/soc/publish?message=x").contains("no_such_room"));

    let token = ann.run("syncnet token new script").code(0).stdout;
    ann.run("syncnetctl config set explicit_rooms TRUE").code(0);
    assert!(ann.run("syncnet send soc x").code(1).stderr.contains("create the room first"));
    assert!(http(&cluster, &token, "/soc/publish?message=x").starts_with("HTTP/1.1 404"));
    ann.run("syncnet send lobby x").code(0);
    ann.run("syncnetctl config set explicit_rooms false").code(0);
    ann.run("syncnet send soc x").code(0);
    assert!(http(&cluster, &waiting.stdout, "/soc/publish?message=x").starts_with("HTTP/1.1 200"));
}

#[test]
fn a_local_sender_with_a_wrong_signature_is_not_a_guest() {
    let mut cluster = Cluster::configured(Options {
        cluster: "[http]\ntoken_file = \"tokens\"",
        single_server: true,
        ..Options::default()
    });
    fs::write(cluster.path("tokens"), "ab".repeat(32)).unwrap();
    fs::set_permissions(cluster.path("tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_serving("server1");
    for (header, status) in
        [(format!("X-Hub-Signature-256: sha256={}\r\n", "0".repeat(64)), "401"), (String::new(), "200")]
    {
        let head =
            format!("POST /hooks/github/ops HTTP/1.0\r\nX-GitHub-Event: ping\r\n{header}Content-Length: 4\r\n\r\n{{}}");
        let response = cluster.http_request("server1", &head);
        assert_eq!(response.split(' ').nth(1), Some(status), "{response}");
    }
}

/// An invalid body gets status 400 only from a server that has parsed it.
#[test]
fn the_scope_of_a_token_is_checked_before_the_body() {
    let (cluster, ann) = (launch_with_ann(configure_secure(true)), Laptop::new());
    ann.log_in(&cluster);
    for (scope, expected) in [("read", ["403"; 3]), ("post", ["400", "400", "403"]), ("write", ["400"; 3])] {
        let token = ann.run(&format!("syncnet token new --scope {scope} {scope}")).code(0).stdout;
        let statuses = ["/", "/hooks/grafana/lobby", "/api/v1/oncall/lobby"].map(|path| {
            let headers = format!("Authorization: Bearer {}\r\nContent-Length: 3\r\n", token.trim());
            cluster.http_request("server1", &format!("PUT {path} HTTP/1.0\r\n{headers}\r\n{{"))[9..12].to_string()
        });
        assert_eq!(statuses, expected, "{scope}");
    }
}
