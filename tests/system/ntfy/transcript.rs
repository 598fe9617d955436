//! Runs a case on one server, and describes the results in lines that do not depend on IDs, times or error wording.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde_json::Value;

use super::cases::{Case, Request, Step};
use super::client::{self, Response};
use super::servers::{Access, TOKEN, Target};

/// The message fields that are not compared. A case with `SHOW fields` covers their presence and types.
const IGNORED: [&str; 5] = ["id", "time", "expires", "user", "seq"];

/// Returns one line for each response, and a last one with the messages that `$T` has afterward. `n` numbers the case.
pub fn record(case: &Case, n: usize, target: &Target) -> Vec<String> {
    let topics = [("$T", format!("t{n}x")), ("$U", format!("u{n}x"))];
    let mut variables = vec![
        ("$TOKEN", TOKEN.to_string()),
        ("$SCOPED", target.scoped_token.clone()),
        ("$BASIC", STANDARD.encode(format!(":{TOKEN}"))),
        ("$QUERY", URL_SAFE_NO_PAD.encode(format!("Bearer {TOKEN}"))),
    ];
    variables.extend(topics.clone());
    let (mut exchanges, mut stream) = (Vec::<Exchange>::new(), None);
    for step in &case.steps {
        match step {
            Step::Request(request) => {
                let exchange = Exchange::start(target, request, &variables).read_until(None);
                variables.extend(exchange.json()["id"].as_str().map(|id| ("$ID", id.to_string())));
                exchanges.push(exchange);
            }
            Step::Stream(request) => stream = Some(Exchange::start(target, request, &variables)),
            Step::Await(text) => stream = stream.map(|stream| stream.read_until(Some(text))),
            Step::Show(what) => exchanges.last_mut().expect("a request to show").show(what),
        }
    }
    let auth = if target.access == Access::Closed { "&auth=$QUERY" } else { "" };
    let poll = Request { line: format!("GET /$T/json?poll=1{auth}"), ..Request::default() };
    let stored = Exchange::start(target, &poll, &variables).read_until(None);
    assert_eq!(stored.response.status, 200, "{}: cannot poll", case.name);
    let stored = stored.items();
    // A response that only repeats a stored message is shortened to its status.
    let describe = |exchange: &Exchange| {
        let is_echo = exchange.is_publish && exchange.items().iter().all(|item| stored.contains(item));
        let items = if is_echo { Vec::new() } else { exchange.items() };
        [vec![exchange.response.status.to_string()], items, exchange.shown.clone()].concat().join(" ")
    };
    let mut lines: Vec<String> = exchanges.iter().chain(&stream).map(describe).collect();
    lines.extend((!stored.is_empty()).then(|| format!("stored {}", stored.join(" "))));
    let restore = |line: String| topics.iter().fold(line, |line, (name, value)| line.replace(value, name));
    lines.into_iter().map(|line| abbreviate(&restore(line).replace(" topic=\"$T\"", ""))).collect()
}

/// A response and the lines of its body that have been read.
struct Exchange {
    response: Response,
    is_publish: bool,
    lines: Vec<String>,
    shown: Vec<String>,
}

impl Exchange {
    fn start(target: &Target, request: &Request, variables: &[(&str, String)]) -> Exchange {
        let is_publish =
            ["POST", "PUT", "/publish", "/send", "/trigger"].iter().any(|word| request.line.contains(word));
        let response = client::send(&target.address, request, variables);
        Exchange { response, is_publish, lines: Vec::new(), shown: Vec::new() }
    }

    /// Reads until a line contains `text`, or to the end of the response.
    fn read_until(mut self, text: Option<&str>) -> Exchange {
        while !text.is_some_and(|text| self.lines.iter().any(|line| line.contains(text))) {
            match self.response.next_line() {
                Ok(Some(line)) => self.lines.push(line),
                Ok(None) => break,
                Err(error) => {
                    self.shown.push(format!("({error})"));
                    break;
                }
            }
        }
        self
    }

    fn json(&self) -> Value {
        serde_json::from_str(&self.lines.concat()).unwrap_or_default()
    }

    fn show(&mut self, what: &str) {
        if what != "fields" {
            return self.shown.push(format!("{what}: {}", self.response.header(what).unwrap_or("(none)")));
        }
        let json = self.json();
        self.lines.clear();
        self.shown.extend(json.as_object().into_iter().flatten().map(|(name, value)| match value {
            Value::String(_) => format!("{name}:string"),
            Value::Number(_) => format!("{name}:number"),
            _ => name.clone(),
        }));
    }

    /// Describes each JSON object, SSE field or line of text in the body.
    fn items(&self) -> Vec<String> {
        let is_sse = self.response.header("Content-Type").is_some_and(|kind| kind.starts_with("text/event-stream"));
        let describe = |line: &String| match line.split_once(": ").filter(|_| is_sse) {
            Some(("data", json)) => Some(object(&serde_json::from_str(json).expect("JSON data"))),
            // The case with `Last-Event-ID` covers event IDs.
            Some(("id", _)) => None,
            _ if is_sse => (!line.is_empty()).then(|| format!("{line:?}")),
            _ => match serde_json::from_str::<Value>(line) {
                // An error is described by its status alone, if its body has the same one.
                Ok(json) if json["http"] == self.response.status && json["error"].is_string() => None,
                Ok(json) if json.is_object() => Some(object(&json)),
                _ => Some(format!("{line:?}")),
            },
        };
        self.lines.iter().filter_map(describe).collect()
    }
}

fn object(json: &Value) -> String {
    // Clients read a missing priority as 3, and a missing sequence ID as the message's ID.
    let is_default = |name: &str, value: &Value| match name {
        "event" => value == "message",
        "priority" => value == 3,
        "sequence_id" => *value == json["id"],
        _ => false,
    };
    // The URL and the expiry of an uploaded file differ for each server.
    let mut json = json.clone();
    let uploaded = json.get_mut("attachment").and_then(Value::as_object_mut).filter(|file| file.contains_key("type"));
    if let Some(file) = uploaded {
        assert!(file.remove("url").is_some_and(|url| url.to_string().starts_with("\"http://127.0.0.1:")), "{file:?}");
        file.remove("expires");
        // ntfy omits the size of an empty file.
        file.entry("size").or_insert(0.into());
    }
    // ntfy draws the ID of an action at random.
    for action in json.get_mut("actions").and_then(Value::as_array_mut).into_iter().flatten() {
        assert!(action.as_object_mut().and_then(|action| action.remove("id")).is_some(), "{action}");
    }
    let fields = json.as_object().into_iter().flatten();
    let fields = fields.filter(|(name, value)| !IGNORED.contains(&name.as_str()) && !is_default(name, value));
    format!("{{{}}}", fields.map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" "))
}

/// Writes each long run of one character as in the case files: `<x*2000>`.
fn abbreviate(line: &str) -> String {
    let chars: Vec<char> = line.chars().collect();
    let run = |run: &[char]| if run.len() > 20 { format!("<{}*{}>", run[0], run.len()) } else { run.iter().collect() };
    chars.chunk_by(|a, b| a == b).map(run).collect()
}
