//! The few requests and responses of Redis, IRC and ntfy that the workloads need.

use crate::Result;

/// The size of a message's text, as in `syncnetctl bench`.
const TEXT_BYTES: usize = 128;
/// A text ends with this many digits, after a `=`.
const STAMP_DIGITS: usize = 20;

#[derive(Clone, Copy, PartialEq)]
pub enum Protocol {
    Redis,
    Irc,
    Ntfy,
}

impl Protocol {
    /// Returns a request that posts `count` messages to room 0. Each carries `stamp`.
    pub fn post(self, count: usize, stamp: u64) -> Vec<u8> {
        let text = format!("{}={stamp:0STAMP_DIGITS$}", "x".repeat(TEXT_BYTES - STAMP_DIGITS - 1));
        let request = match self {
            Protocol::Redis => {
                format!("*5\r\n$4\r\nXADD\r\n$5\r\nroom0\r\n$1\r\n*\r\n$1\r\nt\r\n${TEXT_BYTES}\r\n{text}\r\n")
            }
            Protocol::Irc => format!("PRIVMSG #room0 :{text}\r\n"),
            Protocol::Ntfy => {
                format!("POST /room0 HTTP/1.1\r\nHost: bench\r\nContent-Length: {TEXT_BYTES}\r\n\r\n{text}")
            }
        };
        // WAIT blocks its connection, so Redis is fastest with one after each batch.
        let wait = if self == Protocol::Redis { "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$1\r\n0\r\n" } else { "" };
        (request.repeat(count) + wait).into_bytes()
    }

    /// Returns whether a line completes the response to [`Protocol::post`]. IRC has no such response.
    pub fn is_acknowledgment(self, line: &[u8]) -> Result<bool> {
        match self {
            Protocol::Redis if line.starts_with(b"-") || line.starts_with(b":0") => Err(rejected(line)),
            Protocol::Redis => Ok(line.starts_with(b":")),
            Protocol::Ntfy if line.starts_with(b"{\"code\"") => Err(rejected(line)),
            Protocol::Ntfy => Ok(line.starts_with(b"{\"id\"")),
            Protocol::Irc => Ok(false),
        }
    }

    /// Returns the first request of a connection that reads `room`.
    pub fn greeting(self, connection: usize, room: usize) -> String {
        match self {
            Protocol::Irc => format!("NICK u{connection}\r\nUSER u 0 * :u\r\n"),
            _ => format!("GET /room{room}/raw HTTP/1.0\r\n\r\n"),
        }
    }

    /// Handles a line of the response to the greeting. Returns true once the connection is subscribed.
    pub fn subscribe(self, line: &[u8], room: usize, reply: &mut Vec<u8>) -> Result<bool> {
        match (self, line.split(|byte| *byte == b' ').nth(1)) {
            // The welcome, and the end of the list of members (RFC 2812).
            (Protocol::Irc, Some(b"001")) => reply.extend(format!("JOIN #room{room}\r\n").bytes()),
            (Protocol::Irc, Some(b"366")) => return Ok(true),
            (Protocol::Irc, _) if line.starts_with(b"ERROR") => return Err(rejected(line)),
            (Protocol::Ntfy, _) if line.starts_with(b"{\"code\"") => return Err(rejected(line)),
            // The headers end with a carriage return. The `open` event is an empty line without one.
            (Protocol::Ntfy, _) => return Ok(line.is_empty()),
            _ => {}
        }
        Ok(false)
    }
}

/// Returns the stamp if the line is a delivered message.
pub fn stamp_of(line: &[u8]) -> Option<u64> {
    let (before, digits) = line.trim_ascii_end().split_last_chunk::<STAMP_DIGITS>()?;
    before.ends_with(b"x=").then(|| str::from_utf8(digits).ok()?.parse().ok())?
}

fn rejected(line: &[u8]) -> Box<dyn std::error::Error> {
    format!("the server rejected a request: {}", String::from_utf8_lossy(line)).into()
}
