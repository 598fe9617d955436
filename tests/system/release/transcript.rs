//! Records and replays JSON conversations with a single server. A transcript consists of these kinds of lines:
//!
//! | line | meaning |
//! |---|---|
//! | `connect NAME PATH` | opens a WebSocket |
//! | `send NAME JSON` | sends a message on that WebSocket |
//! | `upload NAME FILE TEXT` | writes the contents of a reserved file on that WebSocket |
//! | `http METHOD TARGET ¦ HEADER ¦ … ¦ BODY` | sends an HTTP request |
//! | `run PROGRAM ARGUMENT…` | runs a program |
//! | `sleep N ms` | waits |
//! | `await TARGET N TEXT` | waits until the response to a GET request contains the text N times |
//! | `reload with ¦ LINE ¦ …` | reloads the configuration with these lines in place of those of the last `reload` |
//! | `< NAME JSON` | the next message on that WebSocket, or the result of the last `http` or `run` |
//!
//! `KEY(a1)` stands for a key of 32 `0xa1` bytes in hex, and `TOKEN(a1)` for the same key as a token. `"$room1"`,
//! `"$session1"` and `"$file1"` are ids, numbered by first appearance. `"$number"` and `"$text"` stand for human-readable
//! text and for values that differ between runs. A response may have more fields than its recording.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::{Value, json};

use super::client::key;
use super::web::{WebSocket, http};
use crate::support::cluster::Cluster;
use crate::support::run::run;
use crate::support::{TIMEOUT, wait_until};

/// Fields whose values vary between runs, so only their types are compared.
const VARIABLE: &str = "address applied clients commit cursor error expires first_time lag lamport last last_log \
                        last_time level messages now_ms ordered_by room_id since_ms supports term time uptime \
                        uptime_ms used deadline last_ping next_run";
/// While recording, the responses are considered complete after this long without a message.
const SILENCE: Duration = Duration::from_millis(250);

struct Player<'a> {
    cluster: &'a Cluster,
    sockets: BTreeMap<String, WebSocket>,
    /// Room, session and file ids, by field name, in order of appearance.
    ids: BTreeMap<String, Vec<Value>>,
}

impl Player<'_> {
    /// Executes one transcript line. Returns the result for `http` and `run` lines, and `None` for other lines.
    fn perform(&mut self, line: &str) -> Option<Value> {
        let (line, address) = (self.expand(line), self.cluster.http("server1"));
        let (verb, rest) = line.split_once(' ').expect("a verb");
        let (name, argument) = rest.split_once(' ').expect("two arguments");
        match verb {
            "connect" => drop(self.sockets.insert(name.to_string(), WebSocket::connect(&address, argument))),
            "send" => self.sockets.get_mut(name).expect("an open WebSocket").send(argument),
            "upload" => {
                let (file, contents) = argument.split_once(' ').expect("a file and its contents");
                let header = [1, file.parse().expect("a file id"), 0].map(u64::to_be_bytes);
                let message = [&[1], header.as_flattened(), contents.as_bytes()].concat();
                self.sockets.get_mut(name).expect("an open WebSocket").send_binary(&message);
            }
            "http" => {
                let parts: Vec<&str> = rest.split('¦').map(str::trim).collect();
                let (body, headers) = parts[1..].split_last().unwrap_or((&"", &[]));
                let response = http(&address, parts[0], headers, body);
                return Some(
                    json!({"status": response.status, "type": response.content_type, "body": lines(&response.body)}),
                );
            }
            "run" => {
                let ran = run(self.cluster.command(name, &argument.split(' ').collect::<Vec<_>>()), "");
                return Some(json!({"status": ran.status.code(), "output": lines(&ran.stdout)}));
            }
            "sleep" => std::thread::sleep(Duration::from_millis(name.parse().expect("milliseconds"))),
            "await" => {
                let (count, text) = argument.split_once(' ').expect("a number and a text");
                wait_until(&line, || self.cluster.get("server1", name).matches(text).count().to_string() == count);
            }
            "reload" => self.reload(argument),
            _ => panic!("unknown verb in {line}"),
        }
        None
    }

    fn reload(&self, lines: &str) {
        const MARKER: &str = "# Added by the transcript.";
        let (cluster, file) = (self.cluster, self.cluster.path("cluster.toml"));
        let text = fs::read_to_string(&file).expect("a readable file");
        let original = text.split(MARKER).next().unwrap_or_default();
        fs::write(file, format!("{original}{MARKER}{}\n", lines.replace('¦', "\n"))).expect("a writable file");
        for id in cluster.servers.iter().map(|server| &server.id) {
            let reloads = || cluster.log(id).matches("reloaded").count();
            let before = reloads();
            cluster.signal(id, Signal::HUP);
            wait_until(&format!("{id} has reloaded its configuration"), || reloads() > before);
        }
    }

    fn expand(&self, line: &str) -> String {
        let mut line = line.to_string();
        for byte in 0..=u8::MAX {
            line = line.replace(&format!("KEY({byte:02x})"), &format!("{byte:02x}").repeat(32));
            line = line.replace(&format!("TOKEN({byte:02x})"), &key(byte).token());
        }
        for (field, ids) in &self.ids {
            for (n, id) in (1..).zip(ids) {
                line = line.replace(&format!("\"${field}{n}\""), &id.to_string());
                line = line.replace(&format!("/${field}{n}/"), &format!("/{id}/"));
            }
        }
        line
    }

    fn placeholder(&mut self, kind: &str, id: &Value) -> String {
        let ids = self.ids.entry(kind.to_string()).or_default();
        let at = ids.iter().position(|known| known == id).unwrap_or(ids.len());
        if at == ids.len() {
            ids.push(id.clone());
        }
        format!("${kind}{}", at + 1)
    }

    /// Replaces the id in a file's URL. Returns `None` if the text has no such URL.
    fn mask_url(&mut self, text: &str) -> Option<String> {
        let (before, rest) = text.split_once("/api/v1/files/")?;
        let (id, after) = rest.split_once('/')?;
        let addresses = self.cluster.servers.iter().map(|server| self.cluster.http(&server.id));
        let before = addresses.fold(before.to_string(), |text, address| text.replace(&address, "$address"));
        Some(format!("{before}/api/v1/files/{}/{after}", self.placeholder("file", &id.parse().ok()?)))
    }

    /// Replaces ids, human-readable text and values that vary between runs with placeholders.
    fn mask(&mut self, value: &mut Value) {
        if let Value::Array(values) = value {
            return values.iter_mut().for_each(|value| self.mask(value));
        }
        if let Some(masked) = value.as_str().and_then(|text| self.mask_url(text)) {
            *value = masked.into();
        }
        // This difference is an intentional bug fix. Release 30973f4 dropped the key of a deleted notice, which made
        // earlier versions of the notice reappear.
        if value["event"] == "notice" && value["text"] == "(deleted)" && value["key"] != "" {
            value["event"] = "message".into();
        }
        // A client numbers its own operations. Up to 0.3.0, `syncnet send` used the first to find its room.
        if value["text"] == "a reply from a script" && value["n"] == 1 {
            value["n"] = 2.into();
        }
        // From feature level 9, a monitor's alert names its sender.
        if value["text"] == "The job exited with 3. Pinged by cron [bot] of ann.\nno space left" {
            value["text"] = "The job exited with 3.\nno space left".into();
        }
        let is_error = value["code"].is_string() || value["type"] == "fatal";
        // Only message ids vary between runs. Keys and invitations (which have `expires`) and servers (which have
        // `address` or `host`) have stable ids.
        let is_message =
            ["expires", "address", "host"].iter().all(|field| value.get(field).is_none()) && value["id"].is_string();
        let is_attachment = value["size"].is_number();
        let is_reminder = value["event"] == "message" && value["n"] == 0;
        for (field, value) in value.as_object_mut().into_iter().flatten() {
            let is_variable = VARIABLE.split(' ').any(|name| name == field)
                || ((is_error || is_reminder) && field == "text")
                || (is_message && field == "id");
            match value {
                Value::Number(_) if ["room", "session", "file"].contains(&&**field) => {
                    *value = self.placeholder(field, value).into()
                }
                Value::Number(_) if is_attachment && field == "id" => *value = self.placeholder("file", value).into(),
                Value::Number(_) if is_variable => *value = "$number".into(),
                Value::String(_) if is_variable => *value = "$text".into(),
                _ => self.mask(value),
            }
        }
    }
}

/// Parses each line as JSON, as a field of a server-sent event, or as plain text.
fn lines(text: &str) -> Vec<Value> {
    let parse = |text: &str| serde_json::from_str(text).unwrap_or_else(|_| json!(text));
    let line = |line: &str| match line.split_once(": ") {
        Some(("data", data)) => json!({"data": parse(data)}),
        Some(("id", id)) => json!({"id": id}),
        _ => parse(line),
    };
    text.lines().map(line).collect()
}

/// Checks that a response equals its recording, apart from added fields.
fn extends(found: &Value, recorded: &Value) -> bool {
    match (found, recorded) {
        (Value::Object(found), Value::Object(recorded)) => {
            recorded.iter().all(|(name, recorded)| found.get(name).is_some_and(|found| extends(found, recorded)))
        }
        (Value::Array(found), Value::Array(recorded)) => {
            found.len() == recorded.len()
                && found.iter().zip(recorded).all(|(found, recorded)| extends(found, recorded))
        }
        _ => found == recorded,
    }
}

fn is_comment(line: &str) -> bool {
    line.is_empty() || line.starts_with('#')
}

/// Sends the requests of a transcript and compares the responses.
pub fn play(file: &Path, cluster: &Cluster) {
    let mut player = Player { cluster, sockets: BTreeMap::new(), ids: BTreeMap::new() };
    let script = fs::read_to_string(file).expect("a readable file");
    let mut result = None;
    for (number, line) in (1..).zip(script.lines()).filter(|(_, line)| !is_comment(line)) {
        let Some((name, recorded)) = line.strip_prefix("< ").and_then(|line| line.split_once(' ')) else {
            result = player.perform(line);
            continue;
        };
        let found = player.sockets.get_mut(name).map_or_else(|| result.take(), |socket| socket.receive(TIMEOUT));
        let mut found = found.unwrap_or_default();
        player.mask(&mut found);
        let recorded = serde_json::from_str(recorded).expect("JSON");
        assert!(extends(&found, &recorded), "{}:{number}\nrecorded {recorded}\nreceived {found}", file.display());
    }
}

/// Sends the requests of a transcript and writes the responses into it.
pub fn record(file: &Path, cluster: &Cluster) {
    let mut player = Player { cluster, sockets: BTreeMap::new(), ids: BTreeMap::new() };
    let mut text = String::new();
    for line in fs::read_to_string(file).expect("a readable file").lines().filter(|line| !line.starts_with("< ")) {
        let _ = writeln!(text, "{line}");
        if is_comment(line) {
            continue;
        }
        let mut responses = Vec::from_iter(player.perform(line).map(|result| ("result".to_string(), result)));
        // The first response may have to wait for a password hash.
        let sender = line.split(' ').nth(1).unwrap_or_default();
        let first = player.sockets.get_mut(sender).and_then(|socket| socket.receive(20 * SILENCE));
        responses.extend(first.map(|message| (sender.to_string(), message)));
        std::thread::sleep(SILENCE);
        for (name, socket) in &mut player.sockets {
            let messages = std::iter::from_fn(|| socket.receive(Duration::from_millis(5)));
            responses.extend(messages.map(|message| (name.clone(), message)));
        }
        for (name, mut response) in responses {
            player.mask(&mut response);
            let _ = writeln!(text, "< {name} {response}");
        }
    }
    fs::write(file, text).expect("a writable directory");
}

#[test]
fn only_added_fields_are_tolerated() {
    let recorded = json!({"acks": [{"code": "muted", "room": null}]});
    assert!(extends(&json!({"acks": [{"code": "muted", "room": null, "new": 1}], "new": 1}), &recorded));
    for acks in [json!([]), json!([{"code": "muted"}]), json!([{"code": "busy", "room": null}]), json!({})] {
        assert!(!extends(&json!({"acks": acks}), &recorded), "{acks}");
    }
}
