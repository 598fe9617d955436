//! Adapts the encoded events that all subscribers of a room share to a subscriber that needs different bytes:
//!
//! - An HTTP/1.0 client cannot read chunks.
//! - A client that spelled the room's name differently expects its own spelling as the topic.
//! - ntfy's CLI stops at a long line, so it gets a long message in several parts.
//! - A client that reached the server under another name needs that name in the URLs of files.
//!
//! All other subscribers receive the shared bytes without a copy.

use std::sync::LazyLock;

use memchr::memmem::Finder;
use serde_json::Value;

use super::stream::{self, StreamFormat};
use crate::limits;
use crate::model::FILES_PATH;
use crate::protocol::http::{HttpRequest, parameter};
use crate::protocol::websocket::frame;
use crate::types::Lamport;
use crate::util::text::json_line;

/// What precedes the URL of a file in a message object. Users cannot write this, because their quotes are escaped.
const BEFORE_URL: &str = r#","attachment":{"url":""#;

static FILE_FINDER: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(BEFORE_URL));

/// How one subscriber's stream is encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::protocol::http) struct StreamEncoding {
    pub format: StreamFormat,
    /// Whether the body has no chunks and ends with the connection.
    is_http_10: bool,
    splits_lines: bool,
}

impl StreamEncoding {
    pub fn for_request(request: &HttpRequest, format: StreamFormat) -> StreamEncoding {
        let splits_lines = match parameter(request, &["x-split", "split"]) {
            Some(value) => matches!(&*value.to_lowercase(), "1" | "yes" | "true"),
            // ntfy's CLI uses Go's default name, and the line limit is that of Go's standard line reader.
            None => request.header("User-Agent").is_some_and(|agent| agent.starts_with("Go-http-client/")),
        };
        let splits_lines = splits_lines && format == StreamFormat::Json;
        StreamEncoding { format, is_http_10: !request.is_modern, splits_lines }
    }

    /// Appends one event.
    pub fn write(self, payload: &[u8], out: &mut Vec<u8>) {
        if self.is_http_10 { out.extend_from_slice(payload) } else { self.format.wrap(payload, out) }
    }

    /// Appends the end of the stream. An incomplete chunked body gets no last chunk, so that the client sees an error.
    pub fn write_end(self, is_complete: bool, out: &mut Vec<u8>) {
        if self.format == StreamFormat::Socket {
            out.extend_from_slice(&frame::close_frame(frame::NORMAL));
        } else if is_complete && !self.is_http_10 {
            out.extend_from_slice(stream::END);
        }
    }

    /// Returns a rewriter unless `events` can be sent unchanged. `topics` are the one that they were encoded with, and
    /// the subscriber's.
    pub fn rewriter<'a>(self, topics: [&'a str; 2], base_url: Option<&'a str>, events: &[u8]) -> Option<Rewriter<'a>> {
        let is_json = self.format != StreamFormat::Raw;
        let topics = (is_json && topics[0] != topics[1]).then_some(topics);
        let base_url = base_url.filter(|_| is_json && FILE_FINDER.find(events).is_some());
        let may_split = self.splits_lines && events.len() > limits::STREAM_LINE_BYTES_MAX;
        let differs = self.is_http_10 || topics.is_some() || base_url.is_some() || may_split;
        differs.then_some(Rewriter { encoding: self, topics, base_url })
    }
}

/// Rewrites the events of one room for one subscriber.
pub(crate) struct Rewriter<'a> {
    encoding: StreamEncoding,
    /// The topic to replace, and its replacement.
    topics: Option<[&'a str; 2]>,
    /// The new start of file URLs.
    base_url: Option<&'a str>,
}

impl Rewriter<'_> {
    /// Appends the first few `events` to `out`. Returns the number of bytes consumed, which is at an event boundary.
    pub fn rewrite(&self, events: &[u8], out: &mut Vec<u8>) -> usize {
        let fields =
            self.topics.map(|topics| topics.map(|topic| format!(",\"topic\":{}", json_line::to_string(&topic))));
        let mut rest = events;
        while !rest.is_empty() && events.len() - rest.len() < limits::STREAM_REWRITE_BYTES {
            let Some((payload, after)) = self.encoding.format.split_first(rest) else {
                panic!("the fan-out must offer whole events")
            };
            rest = after;
            // The topic precedes all fields that contain user text, so the first match is the right one.
            let renamed = fields.as_ref().map(|[old, new]| String::from_utf8_lossy(payload).replacen(old, new, 1));
            let payload = renamed.as_ref().map_or(payload, String::as_bytes);
            let rebased = self.base_url.and_then(|base_url| rebase(payload, base_url));
            let payload = rebased.as_deref().unwrap_or(payload);
            let is_too_long = self.encoding.splits_lines && payload.len() > limits::STREAM_LINE_BYTES_MAX;
            match is_too_long.then(|| split_message(payload)).flatten() {
                Some(lines) => lines.iter().for_each(|line| self.encoding.write(line.as_bytes(), out)),
                None => self.encoding.write(payload, out),
            }
        }
        events.len() - rest.len()
    }
}

/// Replaces the start of a file's URL, if the event has one.
fn rebase(event: &[u8], base_url: &str) -> Option<Vec<u8>> {
    let (before, url) = event.split_at(FILE_FINDER.find(event)? + BEFORE_URL.len());
    let path = memchr::memmem::find(&url[..memchr::memchr(b'"', url)?], FILES_PATH.as_bytes())?;
    Some([before, base_url.as_bytes(), &url[path..]].concat())
}

/// Splits a message object into lines whose texts add up to the original. Only the last part has the message's id, so
/// that a client that resumes after an earlier part gets the message again.
fn split_message(line: &[u8]) -> Option<Vec<String>> {
    const PART_FIELDS_BYTES: usize = r#"-999,"part":999,"parts":999"#.len();
    let mut object: Value = serde_json::from_slice(line).ok()?;
    let (id, message) = (object.get("id")?.as_str()?.to_string(), object.get_mut("message")?.take());
    let capacity =
        limits::STREAM_LINE_BYTES_MAX.checked_sub(json_line::to_string(&object).len() + PART_FIELDS_BYTES)?;
    let texts = split_text(message.as_str()?, capacity);
    object["parts"] = texts.len().into();
    let line = |(part, text): (usize, &&str)| {
        object["id"] = if part == texts.len() { id.clone() } else { format!("{id}-{part}") }.into();
        (object["part"], object["message"]) = (part.into(), (*text).into());
        json_line::to_string(&object) + "\n"
    };
    Some((1..).zip(&texts).map(line).collect())
}

/// Returns the id of the message that a part belongs to, if `id` is that of a part other than the last, or of a page
/// that the inbox lacks.
pub(super) fn part_of(id: &str) -> Option<Lamport> {
    let (message, part) = id.split_once('-')?;
    Lamport::from_message_id(message).filter(|_| part.parse::<u16>().is_ok() || part.starts_with('p'))
}

/// Splits a text into pieces of at most `capacity` bytes when escaped as JSON, after a line break where that is near.
fn split_text(text: &str, capacity: usize) -> Vec<&str> {
    let (mut pieces, mut rest) = (Vec::new(), text);
    while !rest.is_empty() {
        let mut length = 0;
        let overflow = rest.char_indices().find(|&(at, c)| {
            length += json_line::escaped_len(c);
            length > capacity && at > 0
        });
        let end = overflow
            .map_or(rest.len(), |(end, _)| rest[..end].rfind('\n').filter(|at| *at > end / 2).map_or(end, |at| at + 1));
        pieces.push(&rest[..end]);
        rest = &rest[end..];
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{EventKind, Notice, RoomEvent};
    use crate::types::{ClientSeq, Position, RoomId, Seq, SessionId};
    use crate::util::rng::Rng;

    fn encode(format: StreamFormat, topic: &str, texts: &[String]) -> Vec<u8> {
        let mut out = Vec::new();
        for text in texts {
            let notice = Notice { title: "\"".repeat(1000).into(), text: text.into(), ..Notice::default() };
            let event = RoomEvent {
                room: RoomId(1),
                position: Position(3),
                seq: Seq(2),
                lamport: Lamport(70),
                time_ms: 0,
                session: SessionId(1),
                client_seq: ClientSeq(1),
                user: "ann".into(),
                what: EventKind::Notice(notice.into()),
            };
            format.encode_presented(topic, &event, None, &mut out);
        }
        out
    }

    fn rewrite(encoding: StreamEncoding, [shared, topic]: [&str; 2], texts: &[String]) -> Vec<u8> {
        let events = encode(encoding.format, shared, texts);
        let (mut rest, mut out) = (&events[..], Vec::new());
        while !rest.is_empty() {
            rest = &rest[encoding.rewriter([shared, topic], None, &events).unwrap().rewrite(rest, &mut out)..];
        }
        out
    }

    fn random_text(rng: &mut Rng, pieces: u64) -> String {
        let all = ["a", "é", "😀", "\"", "\\", "\n", "\u{1}", "\u{2028}", "\r\n0\r\n", ",\"topic\":\"ops\""];
        (0..=rng.below(pieces)).map(|_| all[rng.below(all.len() as u64) as usize]).collect()
    }

    #[test]
    fn the_usual_subscriber_shares_the_encoded_bytes() {
        let request = HttpRequest { is_modern: true, ..HttpRequest::default() };
        let events = encode(StreamFormat::Json, "ops", &[BEFORE_URL.repeat(9_000)]);
        let encoding = StreamEncoding::for_request(&request, StreamFormat::Json);
        assert!(encoding.rewriter(["ops"; 2], Some("http://a"), &events).is_none());
    }

    #[test]
    fn a_rewritten_topic_equals_encoding_with_that_topic() {
        let mut rng = Rng::new(1);
        for format in [StreamFormat::Json, StreamFormat::Sse, StreamFormat::Socket] {
            let texts: Vec<String> = [3, 50, 40_000, 9].map(|pieces| random_text(&mut rng, pieces)).into();
            let encoding = StreamEncoding { format, is_http_10: false, splits_lines: false };
            for topics in [["ops", "ＯＰＳ"], ["a\"b\\", "A\"B\\"]] {
                assert!(rewrite(encoding, topics, &texts) == encode(format, topics[1], &texts), "{format:?}");
            }
        }
    }

    #[test]
    fn the_parts_of_a_long_message_fit_a_line_and_add_up_to_it() {
        let encoding = StreamEncoding { format: StreamFormat::Json, is_http_10: true, splits_lines: true };
        let mut rng = Rng::new(2);
        for text in [random_text(&mut rng, 30_000) + &"\"".repeat(40_000), "é".repeat(100_000)] {
            let body = String::from_utf8(rewrite(encoding, ["ops"; 2], std::slice::from_ref(&text))).unwrap();
            assert!(body.lines().all(|line| line.len() < limits::STREAM_LINE_BYTES_MAX));
            assert!(!body.contains('\u{2028}'));
            let parts: Vec<Value> = body.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
            assert!(parts.iter().map(|part| part["message"].as_str().unwrap()).collect::<String>() == text);
            let (last, earlier) = parts.split_last().unwrap();
            assert_eq!((&last["id"], &last["part"]), (&"000000000070".into(), &last["parts"]));
            assert!(earlier.iter().all(|part| part_of(part["id"].as_str().unwrap()) == Some(Lamport(70))));
        }
    }
}
