//! What only ntfy clients get of a message: buttons, an external file, an icon and the content type.

use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::net::TcpListener;

use serde_json::{Value, json};
use syncnet::model::KeySecret;

use super::inbox_topic::{Account, connect, new_account};
use super::threads::{log_in, single_server};
use crate::support::cluster::{Cluster, Options};

fn post(cluster: &Cluster, head: &str, body: &str) -> Value {
    let mut socket = connect(cluster, "server1");
    write!(socket, "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
    let response = std::io::read_to_string(socket).unwrap();
    assert!(response.starts_with("HTTP/1.1 200 "), "{response}");
    serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
}

fn get(cluster: &Cluster, id: &str, path: &str) -> Vec<Value> {
    cluster.get(id, path).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the fields that a presentation determines, without the ids of the actions.
fn shown(message: &Value) -> Value {
    let mut fields = message.as_object().unwrap().clone();
    fields.retain(|name, _| ["message", "click", "actions", "attachment", "icon", "content_type"].contains(&&**name));
    for action in fields.get_mut("actions").and_then(Value::as_array_mut).into_iter().flatten() {
        assert!(action.as_object_mut().unwrap().remove("id").is_some_and(|id| id.is_string()), "{message}");
    }
    fields.into()
}

#[test]
fn ntfy_clients_get_it_everywhere_and_others_get_links() {
    let mut cluster = Cluster::start(Options { slow_timing: true, ..Options::default() });
    let Account { token, topic } = new_account(&cluster, "ann");
    let site = TcpListener::bind("127.0.0.1:0").unwrap();
    let base = format!("http://{}", site.local_addr().unwrap());
    // The path is that of a stored file, whose URL a server adapts to the subscriber.
    let (stop, image, icon) = (format!("{base}/stop"), format!("{base}/api/v1/files/7"), format!("{base}/icon"));
    let actions = json!([{"action": "http", "label": "Stop", "clear": true, "url": stop, "method": "PUT",
        "headers": {"Authorization": "swordfish"}, "body": "swordfish @bob"}]);
    let expected = json!({"message": "**down** @ann", "actions": actions, "icon": icon,
        "attachment": {"name": "load.png", "url": image}, "content_type": "text/markdown"});
    let bob = new_account(&cluster, "bob");

    let mut socket = connect(&cluster, "server2");
    write!(socket, "GET /ops,{topic}/json?token={token} HTTP/1.0\r\nHost: localhost\r\n\r\n").unwrap();
    let mut live = BufReader::new(socket).lines().filter_map(|line| serde_json::from_str::<Value>(&line.unwrap()).ok());
    assert_eq!(live.next().unwrap()["event"], "open");
    let sent = json!({"topic": "ops", "message": "**down** @ann", "actions": actions, "icon": icon, "attach": image,
        "filename": "load.png", "markdown": true});
    assert_eq!(shown(&post(&cluster, "POST / HTTP/1.0", &sent.to_string())), expected);
    assert_eq!(Vec::from_iter(live.take(2).map(|message| shown(&message))), [expected.clone(), expected.clone()]);

    cluster.kill_all();
    cluster.launch_all();
    cluster.await_healthy();
    cluster.await_applied();
    for id in ["server1", "server2", "server3"] {
        let mut messages = get(&cluster, id, &format!("/ops,{topic}/json?poll=1&token={token}"));
        for query in ["before=end", "seq=1"] {
            messages.push(get(&cluster, id, &format!("/api/v1/messages?room=ops&{query}"))[0]["messages"][0].take());
        }
        assert_eq!(Vec::from_iter(messages.iter().map(shown)), vec![expected.clone(); 4], "{id}");
    }

    let native = cluster.messages("server3", "ops");
    assert_eq!(native.texts("text"), [format!("**down** @ann\nStop: {stop}\nload.png: {image}")]);
    assert!(!native.stdout.contains("swordfish") && !native.stdout.contains(&icon), "{}", native.stdout);
    let search = |word| cluster.syncnet(&["search", word], "").stdout;
    assert!(search("stop").contains("down") && !search("swordfish").contains("down"));
    assert_eq!(cluster.get("server1", &format!("/{}/json?poll=1&token={}", bob.topic, bob.token)), "");
    site.set_nonblocking(true).unwrap();
    assert_eq!(site.accept().unwrap_err().kind(), ErrorKind::WouldBlock, "a server has fetched a URL");
}

#[test]
fn an_edit_keeps_its_whole_text_and_a_deletion_removes_the_buttons() {
    let cluster = single_server();
    let (mut ann, token) = (log_in(&cluster, "ann", "1"), KeySecret([0x11; 32]).token());
    let room = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    ann.submit(&json!({"post": {"room": room, "text": "first"}}));
    let head =
        format!("POST /ops/door?token={token} HTTP/1.0\r\nActions: http, Close, http://127.0.0.1/, body=swordfish");
    let seq = post(&cluster, &head, "open")["seq"].clone();
    let reads = ["/ops/json?poll=1", "/api/v1/messages?room=ops&before=end", "/api/v1/messages?room=ops&seq=2"];
    let with_button = || reads.map(|path| cluster.get("server1", path).contains("swordfish"));
    assert_eq!((seq, with_button()), (json!(2), [true; 3]));
    ann.submit(&json!({"edit": {"room": room, "seq": 2, "text": "open since noon"}}));
    assert_eq!(get(&cluster, "server1", reads[2])[0]["messages"][0]["message"], "open since noon");
    ann.submit(&json!({"delete": {"room": room, "seq": 2}}));
    assert_eq!(with_button(), [false; 3]);
}

#[test]
fn an_alert_with_buttons_opens_and_resolves() {
    let cluster = single_server();
    let open_alerts = || get(&cluster, "server1", "/api/v1/alerts")[0]["alerts"].as_array().unwrap().len();
    for (priority, count) in [(5, 1), (3, 0)] {
        let head = format!("POST /ops/disk?p={priority} HTTP/1.0\r\nActions: view, Open, http://127.0.0.1/");
        assert_eq!(post(&cluster, &head, "disk")["actions"][0]["label"], "Open");
        assert_eq!(open_alerts(), count);
    }
}
