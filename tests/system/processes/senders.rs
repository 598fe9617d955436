//! The cycle of an alert for every documented sender: a failure opens one alert, its recovery closes it, and the next
//! failure is a new alert that no one has taken.

mod payloads;

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};
use syncnet::model::KeySecret;
use tungstenite::WebSocket;

use self::payloads::{BUILDS, Event, Request, SENDERS, State};
use super::inbox_topic::{connect, new_account};
use crate::support::cluster::{Cluster, Options};
use crate::support::read_message;

const CLUSTER_TOKENS: [&str; 2] = ["0123456789abcdef0123456789abcdef", "fedcba9876543210fedcba9876543210"];

fn server() -> Cluster {
    let http = "[http]\ntoken_file = \"http.tokens\"";
    let mut cluster = Cluster::configured(Options { cluster: http, single_server: true, ..Options::default() });
    fs::write(cluster.path("http.tokens"), CLUSTER_TOKENS.join("\n")).unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    cluster
}

struct Room<'a> {
    cluster: &'a Cluster,
    name: &'a str,
}

impl Room<'_> {
    /// Sends a request as a remote client, and returns the room's open alerts.
    fn post(&self, token: &str, Request { hook, event, mut body }: Request) -> Vec<Value> {
        let path = if hook.is_empty() { "/".to_string() } else { format!("/hooks/{hook}/{}", self.name) };
        if hook.is_empty() {
            body["topic"] = self.name.into();
        }
        let (mut socket, body, mut response) = (connect(self.cluster, "server1"), body.to_string(), String::new());
        let headers =
            format!("X-Forwarded-For: 192.0.2.7\r\nX-GitHub-Event: {event}\r\nContent-Length: {}", body.len());
        write!(socket, "POST {path}?token={token} HTTP/1.0\r\n{headers}\r\n\r\n{body}").unwrap();
        socket.read_to_string(&mut response).unwrap();
        assert!(response.starts_with("HTTP/1.1 200 "), "{}: {body}\n{response}", self.name);
        self.alerts()
    }

    fn alerts(&self) -> Vec<Value> {
        let list = self.cluster.get("server1", &format!("/api/v1/alerts?room={}", self.name));
        serde_json::from_str::<Value>(&list).unwrap()["alerts"].as_array().unwrap().clone()
    }
}

/// A user of the web UI.
pub struct Responder {
    socket: WebSocket<TcpStream>,
    operations: u64,
}

impl Responder {
    pub fn new(cluster: &Cluster, name: &str, token: &str) -> Responder {
        let url = format!("ws://{}/api/v1/chat", cluster.http("server1"));
        let socket = tungstenite::client(url, connect(cluster, "server1")).unwrap().0;
        let (mut responder, key) = (Responder { socket, operations: 0 }, KeySecret::from_token(token).unwrap());
        let key = hex::encode(key.0);
        responder.request(&json!({"type": "identify", "key": key}), "welcome");
        responder.request(&json!({"type": "open", "name": name, "key": key, "secret": key[..32]}), "opened");
        responder
    }

    pub fn request(&mut self, request: &Value, response_type: &str) -> Value {
        self.socket.send(request.to_string().into()).unwrap();
        let frames = std::iter::repeat_with(|| read_message(&mut self.socket).unwrap().into_data());
        let mut responses = frames.filter_map(|frame| serde_json::from_slice::<Value>(&frame).ok());
        let response = responses.find(|it| it["type"] == response_type || it["type"] == "refused").unwrap();
        assert_eq!(response["type"], response_type, "{response}");
        response
    }

    /// Submits an operation that must succeed, and returns its acknowledgment.
    pub fn act(&mut self, act: &Value) -> Value {
        self.operations += 1;
        let n = self.operations;
        let response = self.request(&json!({"type": "act", "n": n, "oldest": n, "act": act}), "acks");
        assert!(response["acks"][0]["code"].is_null(), "{response}");
        response["acks"][0].clone()
    }

    fn take(&mut self, alert: &Value) {
        self.act(&json!({"join": {"room": alert["room"]}}));
        self.act(&json!({"take": {"room": alert["room_id"], "seq": alert["seq"]}}));
    }
}

/// Returns the id and the state of each alert.
fn summary(alerts: &[Value]) -> Vec<(u64, String)> {
    alerts.iter().map(|alert| (alert["first_seq"].as_u64().unwrap(), alert["state"].as_str().unwrap().into())).collect()
}

#[test]
fn every_sender_opens_resolves_and_reopens_its_own_alert() {
    let cluster = server();
    let mut ann = Responder::new(&cluster, "ann", &new_account(&cluster, "ann").token);
    let [token, other_token] = CLUSTER_TOKENS;
    for (name, payload) in SENDERS.iter().chain(BUILDS) {
        let (room, mut run) = (Room { cluster: &cluster, name }, 0);
        let mut post = |token, monitor, state| {
            run += 1;
            summary(&room.post(token, payload(Event { monitor, state, run, attempt: 1 })))
        };
        assert_eq!(post(token, "shop", State::Up), [], "{name}: a recovery alone");
        let first = post(token, "shop", State::Down);
        assert!(matches!(&first[..], [(_, state)] if state == "firing"), "{name}: a failure gave {first:?}");
        assert_eq!(post(token, "blog", State::Up), first, "{name}: the recovery of another monitor");
        assert_eq!(post(other_token, "shop", State::Up), first, "{name}: a recovery with another credential");

        ann.take(&room.alerts()[0]);
        assert_eq!(post(token, "shop", State::StillDown), [(first[0].0, "taken".into())], "{name}: a repeat");
        assert_eq!(post(token, "shop", State::Up), [], "{name}: the recovery");
        let second = post(token, "shop", State::Down);
        assert!(matches!(&second[..], [(id, state)] if *id > first[0].0 && state == "firing"), "{name}: {second:?}");
        assert_eq!(post(token, "blog", State::Down).len(), 2, "{name}: two monitors");
        assert_eq!(post(token, "blog", State::Up), second, "{name}: one of two monitors recovers");
    }
}

#[test]
fn only_the_result_of_the_latest_run_decides_a_builds_alert() {
    let cluster = server();
    for (name, payload) in BUILDS {
        let room = Room { cluster: &cluster, name };
        for (step, (run, attempt, state, open)) in [
            (1, 1, State::Running, 0),
            (2, 1, State::Down, 1),
            // An older run finishes late, and is retried.
            (1, 1, State::Up, 1),
            (1, 2, State::Up, 1),
            (2, 2, State::Running, 1),
            (3, 1, State::Running, 1),
            (3, 1, State::Canceled, 1),
            // The failed run is the latest one with a result, so its retry counts.
            (2, 2, State::Up, 0),
            (5, 1, State::Up, 0),
            (4, 1, State::Down, 0),
            (6, 1, State::Down, 1),
        ]
        .into_iter()
        .enumerate()
        {
            let alerts = room.post(CLUSTER_TOKENS[0], payload(Event { monitor: "shop", state, run, attempt }));
            assert_eq!(alerts.len(), open, "{name}, step {step}: {alerts:?}");
        }
    }
}

#[test]
fn other_builds_of_the_default_branchs_name_neither_open_nor_resolve_its_alert() {
    let cluster = server();
    let fork = json!({"event": "pull_request", "head_repository": {"full_name": "eve/shop"}});
    let deleted_fork = json!({"event": "pull_request", "head_repository": null});
    let (github, gitlab) = (payloads::github_workflow as fn(Event) -> Request, payloads::gitlab_pipeline);
    for (name, payload, object, changes, opens) in [
        ("fork", github, "workflow_run", fork, 0),
        ("deleted-fork", github, "workflow_run", deleted_fork, 0),
        ("branch", github, "workflow_run", json!({"head_branch": "fix"}), 0),
        ("namesake", github, "workflow_run", json!({"path": ".github/workflows/other.yml"}), 1),
        ("merge-request", gitlab, "object_attributes", json!({"source": "merge_request_event"}), 0),
        ("child", gitlab, "object_attributes", json!({"source": "parent_pipeline"}), 1),
        ("schedule", gitlab, "object_attributes", json!({"source": "schedule"}), 1),
    ] {
        let room = Room { cluster: &cluster, name };
        let request = |run, state| payload(Event { monitor: "shop", state, run, attempt: 1 });
        let other = |run, state| {
            let mut request = request(run, state);
            request.body[object].as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
            request
        };
        let open = [request(1, State::Down), other(2, State::Up), other(3, State::Down)]
            .map(|request| room.post(CLUSTER_TOKENS[0], request).len());
        assert_eq!(open, [1, 1, 1 + opens], "{name}");
    }
}

#[test]
fn a_deployment_shares_the_alert_of_its_workflow_run_but_does_not_resolve_it() {
    let cluster = server();
    let room = Room { cluster: &cluster, name: "code" };
    let (deployment, workflow) = (payloads::actions_deployment as fn(Event) -> Request, payloads::github_workflow);
    let post = |payload: fn(Event) -> Request, run, attempt, state| {
        summary(&room.post(CLUSTER_TOKENS[0], payload(Event { monitor: "shop", state, run, attempt })))
    };
    let first = post(deployment, 1, 1, State::Down);
    assert_eq!(first.len(), 1);
    assert_eq!(post(workflow, 1, 1, State::Down), first);
    assert_eq!(post(deployment, 1, 2, State::Up), first);
    assert_eq!(post(workflow, 1, 2, State::Up), []);
    let second = post(workflow, 2, 1, State::Down);
    assert_eq!(post(deployment, 2, 1, State::Down), second);
}

#[test]
fn slack_notifies_the_channel_and_a_code_host_notifies_no_one() {
    let cluster = server();
    let (ann, room) = (new_account(&cluster, "ann"), Room { cluster: &cluster, name: "code" });
    let comment =
        json!({"action": "created", "issue": {"number": 4, "title": "@ann"}, "comment": {"body": "Thanks @all"}});
    room.post(CLUSTER_TOKENS[0], Request { hook: "github", event: "issue_comment", body: comment });
    room.post(CLUSTER_TOKENS[0], Request { hook: "slack", event: "", body: json!({"text": "down <!channel>"}) });
    let inbox = cluster.get("server1", &format!("/{}/json?poll=1&token={}", ann.topic, ann.token));
    let items: Vec<Value> = inbox.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(matches!(&items[..], [item] if item["message"] == "down @all"), "{inbox}");
}

#[test]
fn two_tokens_of_one_account_do_not_resolve_each_other() {
    let cluster = server();
    let (first, room) = (new_account(&cluster, "ann").token, Room { cluster: &cluster, name: "ops" });
    let mut command = cluster.command("syncnet", &["token", "new", "second"]);
    command.env("SYNCNET_KEY_FILE", cluster.path("ann")).env("SYNCNET_PASSWORD", "correct horse");
    let second = crate::support::run::run(command, "").code(0).stdout.trim().to_string();
    let open = [(&first, State::Down), (&second, State::Up), (&first, State::Up)].map(|(token, state)| {
        room.post(token, payloads::kuma_ntfy(Event { monitor: "shop", state, run: 1, attempt: 1 })).len()
    });
    assert_eq!(open, [1, 1, 0]);
}
