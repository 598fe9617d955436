//! A byte-level native client that shares no types with the server. It replays recorded conversations and lists rooms
//! and members.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::TcpStream;

use crate::support::TIMEOUT;

/// The body of a hello: kind 0, the magic `SYNC` as a varint, versions 1 to 1, and user agent `test`.
const HELLO: &[u8] = b"\x00\xfcSYNC\x01\x01\x04test";

/// A connection to a server's client port.
pub struct Connection(TcpStream);

impl Connection {
    pub fn open(address: &str) -> Connection {
        let stream = TcpStream::connect(address).expect("connect to the server");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
        Connection(stream)
    }

    pub fn send(&mut self, body: &[u8]) {
        let length = u32::try_from(body.len()).expect("a short frame");
        self.send_frames(&[&length.to_le_bytes(), body].concat());
    }

    pub fn send_frames(&mut self, frames: &[u8]) {
        self.0.write_all(frames).expect("write to the server");
    }

    /// Returns the body of the next frame, which is empty if the connection is closed.
    pub fn receive(&mut self) -> Vec<u8> {
        let mut length = [0; 4];
        if self.0.read_exact(&mut length).is_err() {
            return Vec::new();
        }
        let mut body = vec![0; u32::from_le_bytes(length) as usize];
        self.0.read_exact(&mut body).expect("the rest of a frame");
        body
    }

    /// Sends a query, checks that the response has the given `kind` and request id 1, and returns the rest of the
    /// response.
    fn query(&mut self, body: &[u8], kind: u8) -> Vec<u8> {
        self.send(body);
        let mut response = self.receive();
        assert!(response.starts_with(&[kind, 1]), "unexpected response to {body:?}: {response:?}");
        response.split_off(2)
    }
}

/// Consumes a varint.
fn number(bytes: &mut &[u8]) -> Option<u64> {
    let (&first, rest) = bytes.split_first()?;
    let length = match first {
        251 => 2,
        252 => 4,
        253 => 8,
        254.. => return None,
        small => {
            *bytes = rest;
            return Some(small.into());
        }
    };
    let (number, rest) = rest.split_at_checked(length)?;
    *bytes = rest;
    Some(number.iter().rev().fold(0, |sum, &byte| sum << 8 | u64::from(byte)))
}

/// Consumes a length-prefixed string.
fn text<'b>(bytes: &mut &'b [u8]) -> Option<&'b str> {
    let length = number(bytes)?;
    let (text, rest) = bytes.split_at_checked(usize::try_from(length).ok()?)?;
    *bytes = rest;
    std::str::from_utf8(text).ok()
}

/// An entry of the room list.
pub struct Room {
    pub name: String,
    pub topic: String,
    pub member_names: Vec<String>,
    pub position: u64,
    pub messages: u64,
}

/// Lists all rooms of a server, with their members.
pub fn rooms(address: &str) -> Vec<Room> {
    let mut connection = Connection::open(address);
    connection.send(HELLO);
    assert_eq!(connection.receive().first(), Some(&0), "expected a welcome");
    let response = connection.query(&[5, 1, 0], 8);
    read_rooms(&mut &response[..], &mut connection).expect("a list of rooms")
}

fn read_rooms(response: &mut &[u8], connection: &mut Connection) -> Option<Vec<Room>> {
    let mut rooms = Vec::new();
    for _ in 0..number(response)? {
        let id = u8::try_from(number(response)?).expect("a room id that fits in one byte");
        let (name, topic) = (text(response)?.to_string(), text(response)?.to_string());
        let (members, position, messages) = (number(response)?, number(response)?, number(response)?);
        let who = connection.query(&[6, 1, id], 9);
        let mut who = &who[..];
        let member_names: Vec<String> =
            (0..number(&mut who)?).filter_map(|_| Some(text(&mut who)?.to_string())).collect();
        assert_eq!(member_names.len() as u64, members, "{name}");
        rooms.push(Room { name, topic, member_names, position, messages });
    }
    Some(rooms)
}

/// A frame of a recorded conversation. Each word is either hex or a placeholder for a value that varies between runs.
struct Frame<'t> {
    line: usize,
    client: &'t str,
    is_request: bool,
    words: Vec<&'t str>,
}

fn frames(script: &str) -> Vec<Frame<'_>> {
    let mut frames = Vec::new();
    for (line, text) in (1..).zip(script.lines()) {
        let mut words = text.split('#').next().unwrap_or_default().split_whitespace();
        let Some(first) = words.next() else { continue };
        let who = first.trim_end_matches(['>', '<']);
        frames.push(Frame { line, client: who, is_request: first.ends_with('>'), words: words.collect() });
    }
    frames
}

fn hex(word: &str) -> Vec<u8> {
    let digits = |at| word.get(at..at + 2).and_then(|pair| u8::from_str_radix(pair, 16).ok());
    (0..word.len()).step_by(2).map(|at| digits(at).unwrap_or_else(|| panic!("{word} is no hex"))).collect()
}

fn is_placeholder(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_uppercase())
}

/// Matches a response against its recording, and binds named placeholders. Returns `None` on a mismatch.
fn matches_recording<'t>(words: &[&'t str], mut found: &[u8], known: &mut BTreeMap<&'t str, u64>) -> Option<()> {
    let mut after_records = Vec::new();
    for word in words {
        match *word {
            "{" => {
                let length = usize::try_from(number(&mut found)?).ok()?;
                let (record, rest) = found.split_at_checked(length)?;
                after_records.push(rest);
                found = record;
            }
            "}" => found = after_records.pop()?,
            "..." => found = &[],
            "NUMBER" => drop(number(&mut found)?),
            "NUMBERS" => (0..number(&mut found)?).try_for_each(|_| number(&mut found).map(drop))?,
            "TEXT" => drop(text(&mut found)?),
            name if is_placeholder(name) => {
                let number = number(&mut found)?;
                (*known.entry(name).or_insert(number) == number).then_some(())?;
            }
            bytes => found = found.strip_prefix(&hex(bytes)[..])?,
        }
    }
    found.is_empty().then_some(())
}

fn request(words: &[&str], known: &BTreeMap<&str, u64>) -> Vec<u8> {
    let bytes = |word: &&str| match known.get(word) {
        // The lengths in the recording assume that this number is encoded as a single byte.
        Some(&number) => vec![u8::try_from(number).ok().filter(|&byte| byte < 251).expect("a fresh directory")],
        None => hex(word),
    };
    words.iter().flat_map(bytes).collect()
}

/// Replays a conversation against a server. `tests/system/release/conversation.txt` describes the format.
///
/// # Panics
/// If a response differs from its recording.
pub fn play(script: &str, address: &str) {
    let mut connections: BTreeMap<&str, Connection> = BTreeMap::new();
    let mut known = BTreeMap::new();
    for Frame { line, client: who, is_request, words } in frames(script) {
        let connection = connections.entry(who).or_insert_with(|| Connection::open(address));
        if is_request {
            connection.send(&request(&words, &known));
        } else {
            let response = connection.receive();
            let shown: String = response.iter().map(|byte| format!("{byte:02x}")).collect();
            assert!(
                matches_recording(&words, &response, &mut known).is_some(),
                "line {line} of the conversation: expected\n{}\nbut received\n{shown}\nwith {known:?}",
                words.join(" ")
            );
        }
    }
}

/// Plays a script with one connection, and returns it with each response replaced after its last placeholder.
pub fn record(script: &str, address: &str) -> String {
    let (mut connection, mut known, mut recorded) = (Connection::open(address), BTreeMap::new(), String::new());
    for line in script.lines() {
        let mut text = line.to_string();
        if let Some(Frame { client, is_request, words, .. }) = frames(line).pop() {
            if is_request {
                connection.send(&request(&words, &known));
            } else {
                let response = connection.receive();
                let last = words.iter().rposition(|word| is_placeholder(word));
                let kept = &words[..last.map_or(0, |at| at + 1 + usize::from(words.get(at + 1) == Some(&"}")))];
                let end =
                    (0..=response.len()).find(|&end| matches_recording(kept, &response[..end], &mut known).is_some());
                let rest =
                    hex::encode(&response[end.unwrap_or_else(|| panic!("the response does not match {line}"))..]);
                text = format!("{client}< {}", [kept, &[&rest, "..."]].concat().join(" "));
            }
        }
        recorded += &(text + "\n");
    }
    recorded
}

#[test]
fn a_mismatched_response_is_detected() {
    let words = ["03", "ANN", "fd", "TEXT", "NUMBER", "NUMBERS", "ANN", "00"];
    let matches_recording = |response: &[u8]| matches_recording(&words, response, &mut BTreeMap::new()).is_some();
    let response = [3, 7, 0xFD, 2, b'h', b'i', 251, 0, 1, 2, 8, 9, 7, 0];
    assert!(matches_recording(&response));
    assert!(!matches_recording(&response[..13]), "too short");
    assert!(!matches_recording(&[&response[..], &[0]].concat()), "too long");
    for at in [0, 2, 3, 9, 12, 13] {
        let mut other = response;
        other[at] += 1;
        assert!(!matches_recording(&other), "byte {at}");
    }
}

#[test]
fn records_and_frames_may_grow_but_not_shrink() {
    let matches_recording =
        |response: &[u8]| matches_recording(&["{", "0708", "}", "09", "..."], response, &mut BTreeMap::new()).is_some();
    assert!(matches_recording(&[2, 7, 8, 9]) && matches_recording(&[3, 7, 8, 0, 9, 0]));
    assert!(!matches_recording(&[1, 7, 8, 9]) && !matches_recording(&[3, 7, 8, 9]));
}
