//! End-to-end account tests: invitations, logins, tokens and secret rotation.

use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::Signal;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

pub const CLOSED: Options = Options {
    cluster: "[chat]\nauth = \"closed\"",
    unicast: false,
    secret: true,
    single_server: false,
    descriptor_limit: None,
    slow_timing: false,
};

/// A user with their own key file and a preferred server.
struct TestUser<'a> {
    cluster: &'a Cluster,
    name: &'a str,
    server: &'a str,
}

impl TestUser<'_> {
    fn command(&self, args: &[&str]) -> Command {
        let server = self.cluster.address(self.server);
        // The other servers are tried too.
        let mut command = self.cluster.command("syncnet", args);
        let others = self.cluster.servers.iter().map(|server| self.cluster.address(&server.id));
        command.env(
            "SYNCNET_SERVERS",
            others.filter(|other| *other != server).chain([server.clone()]).collect::<Vec<_>>().join(","),
        );
        command.env("SYNCNET_KEY_FILE", self.cluster.path(self.name)).env_remove("SYNCNET_USER").env("USER", "root");
        command.env("SYNCNET_PASSWORD", format!("{}'s password", self.name));
        command
    }

    #[track_caller]
    fn run(&self, args: &[&str]) -> RunOutput {
        run(self.command(args), "")
    }
}

#[track_caller]
pub fn operator(cluster: &Cluster, args: &[&str]) -> RunOutput {
    run(cluster.bare_command("syncnetctl", &[args, &["--config", "cluster.toml"]].concat()), "")
}

#[test]
fn a_login_survives_the_failure_of_any_server() {
    let mut cluster = Cluster::start(CLOSED);
    let code = operator(&cluster, &["invite", "new", "--uses", "2"]).code(0).stdout;
    {
        let ann = TestUser { cluster: &cluster, name: "ann", server: "server1" };
        let bob = TestUser { cluster: &cluster, name: "bob", server: "server2" };
        let rejected = ann.run(&["send", "ops", "hello"]).code(5);
        assert!(rejected.stderr.contains("syncnet login"), "{rejected:?}");
        ann.run(&["login", "ann", "--new"]).code(5);
        ann.run(&["login", "ann", "--invitation", code.trim()]).code(0);
        bob.run(&["login", "bob", "--invitation", &code.trim().to_lowercase()]).code(0);
        ann.run(&["send", "ops", "hello bob"]).code(0);
        bob.run(&["send", "ops", "hello ann"]).code(0);
    }
    for server in ["server3", "server1"] {
        cluster.kill(server);
        cluster.await_other_leader(server);
        let ann = TestUser { cluster: &cluster, name: "ann", server: "server1" };
        ann.run(&["send", "ops", &format!("without {server}")]).code(0);
        cluster.launch(server);
        cluster.await_healthy();
    }
    let bob = TestUser { cluster: &cluster, name: "bob", server: "server2" };
    let read = bob.run(&["tail", "--json", "--no-follow", "ops"]).code(0);
    assert_eq!(read.texts("user"), ["ann", "bob", "ann", "ann"]);
    let stranger = TestUser { cluster: &cluster, name: "stranger", server: "server2" };
    for args in [&["tail", "--no-follow", "ops"][..], &["tail", "--no-follow", "nothing"], &["send", "ops", "hello"]] {
        let rejected = stranger.run(args);
        assert!(rejected.status.code() == Some(5) && rejected.stdout.is_empty(), "{rejected:?}");
    }
}

#[test]
fn a_token_authenticates_over_http_until_it_is_revoked() {
    let cluster = Cluster::start(Options { single_server: true, ..CLOSED });
    let users = |args: &[&str]| {
        let mut command =
            cluster.bare_command("syncnetctl", &[&["user"], args, &["--config", "cluster.toml"]].concat());
        command.env("SYNCNET_PASSWORD", "ann's password");
        run(command, "").code(0)
    };
    users(&["add", "ann"]);
    let ann = TestUser { cluster: &cluster, name: "ann", server: "server1" };
    ann.run(&["login", "ann"]).code(0);
    let token = ann.run(&["token", "new", "--room", "ops", "ci"]).code(0).stdout;
    let request = |what: &str, token: &str| {
        let body = "built";
        let length = if what.starts_with("POST") { body.len() } else { 0 };
        let head = format!(
            "{what} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: {length}\r\nAuthorization: Bearer {}\r\n\r\n{}",
            token.trim(),
            &body[..length]
        );
        cluster.http_request("server1", &head)
    };
    assert!(request("POST /ops", &token).starts_with("HTTP/1.1 200 "), "{}", request("POST /ops", &token));
    assert!(request("GET /ops/raw?poll=1", &token).contains("built"));
    assert!(request("POST /dev", &token).starts_with("HTTP/1.1 403 "), "{}", request("POST /dev", &token));
    for invalid_token in ["", "syncnet_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"] {
        for what in ["POST /ops", "GET /ops/raw?poll=1", "GET /ops/auth"] {
            let response = request(what, invalid_token);
            assert!(!response.contains("built") && !response.starts_with("HTTP/1.1 200 "), "{what}: {response}");
        }
    }
    let read = ann.run(&["tail", "--json", "--no-follow", "ops"]).code(0);
    assert!(read.texts("user").iter().all(|user| user == "ann"), "{read:?}");
    ann.run(&["token", "revoke", "ci"]).code(0);
    assert!(request("POST /ops", &token).starts_with("HTTP/1.1 401 "), "{}", request("POST /ops", &token));

    // Suspending an account also ends its subscriptions.
    let following = spawn(ann.command(&["tail", "--timeout", "0", "ops"]));
    wait_until("ann receives the message", || following.output().contains("built"));
    users(&["suspend", "ann"]);
    assert_eq!(following.wait().status.code(), Some(5));
    ann.run(&["send", "ops", "me again"]).code(5);
    users(&["restore", "ann"]);
    ann.run(&["send", "ops", "me again"]).code(0);
    let audit = operator(&cluster, &["audit", "--json"]).code(0);
    let entries = audit.texts("text");
    let id = syncnet::protocol::wire::auth::key_id(&syncnet::model::KeySecret::from_token(&token).expect("a token").0)
        .short();
    let (created, revoked) = (format!("created the token \"ci\" ({id}, scope write)"), format!("revoked 1 key ({id})"));
    assert_eq!(entries[0], "made the account ann (member)");
    // The label of a login key is the host name.
    assert!(entries[1].starts_with("logged in with the key "), "{entries:?}");
    assert_eq!(entries[2..], [&created, &revoked, "suspended ann", "let ann in again"]);
    for secret in ["ann's password", token.trim()] {
        assert_eq!(files_containing(&cluster.path(""), secret.as_bytes()), Vec::<PathBuf>::new(), "{secret}");
    }
}

#[test]
fn the_secret_can_be_rotated_without_downtime() {
    let mut cluster = Cluster::start(CLOSED);
    let file = cluster.path("cluster.secret");
    let (old, next) = (std::fs::read_to_string(&file).expect("a readable secret file"), "cd".repeat(32));
    let steps = [("both", format!("{old}\nnext:\n{next}\n")), ("none", "nonsense".to_string()), ("next", next)];
    for (what, text) in steps {
        std::fs::write(&file, text).expect("a writable file");
        let ids: Vec<String> = cluster.servers.iter().map(|server| server.id.clone()).collect();
        for id in &ids {
            let is_logged = |log: &str| match what {
                "both" => log.contains("reloaded 2 cluster secret(s) and 0 token(s)"),
                "none" => log.contains("keeping the current secrets and tokens"),
                _ => log.contains("reloaded 1 cluster secret(s) and 0 token(s)"),
            };
            cluster.signal(id, Signal::HUP);
            wait_until(&format!("{id} has reloaded the secret file ({what})"), || is_logged(&cluster.log(id)));
        }
        if what != "none" {
            operator(&cluster, &["user", "list"]).code(0);
            // A restarted server must authenticate with a secret that the other servers accept.
            let links = |cluster: &Cluster| cluster.log("server1").matches("link to server3 established").count();
            let before = links(&cluster);
            cluster.kill("server1");
            cluster.launch("server1");
            wait_until("server1 has reconnected", || links(&cluster) > before);
        }
    }
}

/// Returns the files in a directory tree that contain these bytes.
fn files_containing(directory: &Path, bytes: &[u8]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(directory).expect("a readable directory") {
        let path = entry.expect("a readable directory").path();
        if path.is_dir() {
            found.extend(files_containing(&path, bytes));
        } else if std::fs::read(&path).is_ok_and(|text| text.windows(bytes.len()).any(|part| part == bytes)) {
            found.push(path);
        }
    }
    found
}

#[test]
fn send_checks_its_token_before_it_creates_or_posts_anything() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let ann = TestUser { cluster: &cluster, name: "ann", server: "server1" };
    ann.run(&["login", "--new", "ann"]).code(0);
    let send = |token: &str, room, lines| {
        let mut command = ann.command(&["send", "-u", "job", room]);
        command.env("SYNCNET_TOKEN", token.trim());
        run(command, lines)
    };
    for (room, lines) in [("lobby", "private\n"), ("new", "private\n"), ("lobby", "")] {
        let output = send(&syncnet::model::KeySecret([9; 32]).token(), room, lines).code(5);
        assert!(output.stderr.contains("the token in SYNCNET_TOKEN"), "{output:?}");
    }
    let reader = ann.run(&["token", "new", "--scope", "read", "reader"]).code(0).stdout;
    let output = send(&reader, "lobby", "one\ntwo\n").code(1);
    assert!(output.stderr.contains("line 1:") && !output.stderr.contains("line 2:"), "{output:?}");
    assert!(cluster.history("server1", "lobby").is_empty());
    // Neither the guest's name nor the room's is taken.
    assert!(cluster.syncnet(&["send", "-u", "job", "new", "x"], "").code(0).stderr.contains("created"));
}
