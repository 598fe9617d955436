//! Parses the case files. A case is a series of requests on topics of its own:
//!
//! ```text
//! == the name of the case
//! POST /$T                 a request; HTTP/1.0 may follow the path
//! Title: db1               a header
//! > disk full              the body
//! STREAM /$T/json          a subscription that stays open until the end of the case
//! AWAIT disk full          reads the subscription until it has received this text
//! SHOW fields              records the types of the last response's JSON fields, or else the named header
//! DIFFERS Action buttons   the row of docs/reference/ntfy.md that explains why the results differ
//! = 200                    one line of SyncNet's result, for a case that differs
//! ```
//!
//! `$T` and `$U` are the case's topics, and `$ID` is the ID of its first message. `$TOKEN` may do anything, `$BASIC` is
//! that token as a Basic password, and `$QUERY` is it as ntfy's `auth` parameter. `$SCOPED` may use only the topic
//! `code`. `<FC>` is a byte, and `<ab*3>` is `ababab`.

use std::fs;

use crate::support::package_dir;

#[derive(Default)]
pub struct Case {
    pub name: String,
    pub steps: Vec<Step>,
    pub difference: Option<String>,
    pub expected: Vec<String>,
}

pub enum Step {
    Request(Request),
    Stream(Request),
    Await(String),
    Show(String),
}

#[derive(Default)]
pub struct Request {
    /// The method, the path and optionally the version.
    pub line: String,
    pub headers: Vec<String>,
    pub body: String,
}

impl Case {
    pub fn requests(&self) -> usize {
        self.steps.iter().filter(|step| matches!(step, Step::Request(_) | Step::Stream(_))).count()
    }

    pub fn has_stream(&self) -> bool {
        self.steps.iter().any(|step| matches!(step, Step::Stream(_)))
    }

    fn add_line(&mut self, line: &str) {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        let request = |line: String| Request { line, ..Request::default() };
        match (word, self.steps.last_mut()) {
            ("DIFFERS", _) => self.difference = Some(rest.to_string()),
            ("=", _) if self.difference.is_some() => self.expected.push(rest.to_string()),
            ("AWAIT", _) => self.steps.push(Step::Await(rest.to_string())),
            ("SHOW", _) => self.steps.push(Step::Show(rest.to_string())),
            ("STREAM", _) => self.steps.push(Step::Stream(request(format!("GET {rest}")))),
            (">", Some(Step::Request(request))) => request.body += rest,
            (_, Some(Step::Request(request) | Step::Stream(request))) if word.ends_with(':') => {
                request.headers.push(line.to_string());
            }
            _ if rest.starts_with('/') => self.steps.push(Step::Request(request(line.to_string()))),
            _ => panic!("{}: cannot parse {line:?}", self.name),
        }
    }
}

pub fn read(file: &str) -> Vec<Case> {
    let text = fs::read_to_string(package_dir().join(format!("tests/system/ntfy/{file}.txt"))).expect("a case file");
    let mut cases = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.strip_prefix("== ") {
            Some(name) => cases.push(Case { name: format!("{file}.txt: {name}"), ..Case::default() }),
            None => cases.last_mut().expect("a case name first").add_line(line),
        }
    }
    cases
}

/// Replaces the variables, bytes and repetitions in a part of a request.
pub fn expand(text: &str, variables: &[(&str, String)]) -> Vec<u8> {
    let text = variables.iter().fold(text.to_string(), |text, (name, value)| text.replace(name, value));
    let mut parts = text.split('<');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let (escape, rest) = part.split_once('>').expect("a closing bracket");
        bytes.extend(match escape.split_once('*') {
            Some((unit, count)) => unit.repeat(count.parse().expect("a count")).into_bytes(),
            None => hex::decode(escape).expect("hexadecimal bytes"),
        });
        bytes.extend(rest.bytes());
    }
    bytes
}
