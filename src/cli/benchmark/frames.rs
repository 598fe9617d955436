//! Fast encoding of posts and decoding of acknowledgments and room events. A load generator must spend less time per
//! message than the server, so posts are written without building a request value, and only the fields needed to check
//! ordering are read from responses. The formats are those of [`native`](crate::protocol::native) and are the same in
//! all protocol versions. The tests verify that they match.

use crate::protocol::wire::{frame, varint};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};

/// The variant tags of `Request::Act`, `Response::Acks` and `Response::Item`.
const COMMAND: u8 = 3;
const ACKS: u8 = 3;
const EVENT: u8 = 12;
/// The encoded operation kind and version of a post. The length of the body follows them.
const POST: [u8; 4] = [1, 0, 1, 0];
/// The combined size of an operation's kind, version and length fields.
const ENVELOPE_BYTES: usize = 8;

/// A message to post.
#[derive(Clone, Copy, Debug)]
pub struct RawPost<'a> {
    /// The posting session.
    pub session: SessionId,
    /// The sequence number within the session.
    pub seq: ClientSeq,
    /// The lowest sequence number that has not been acknowledged yet.
    pub unacknowledged: ClientSeq,
    /// The highest Lamport time seen.
    pub lamport: Lamport,
    /// The destination room.
    pub room: RoomId,
    /// The session's user name.
    pub user: &'a str,
    /// The message text, in UTF-8.
    pub text: &'a [u8],
}

/// Appends the frame for a post.
pub fn push_post(post: &RawPost<'_>, out: &mut Vec<u8>) {
    let numbers = [post.session.0, post.seq.0, post.unacknowledged.0, post.lamport.0, post.room.0];
    let texts = [post.user.as_bytes(), post.text];
    let bytes_of = |text: &&[u8]| varint::encoded_len(text.len() as u64) + text.len();
    // The extra byte after the text encodes "no idempotency key".
    let body =
        numbers.iter().map(|n| varint::encoded_len(*n)).sum::<usize>() + texts.iter().map(bytes_of).sum::<usize>() + 1;
    let command = (ENVELOPE_BYTES + body) as u64;
    let length = 1 + varint::encoded_len(command) + ENVELOPE_BYTES + body;
    out.reserve(frame::LENGTH_BYTES + length);
    out.extend_from_slice(&(length as u32).to_le_bytes());
    out.push(COMMAND);
    varint::push(command, out);
    out.extend_from_slice(&POST);
    out.extend_from_slice(&(body as u32).to_le_bytes());
    for n in numbers {
        varint::push(n, out);
    }
    for text in texts {
        varint::push(text.len() as u64, out);
        out.extend_from_slice(text);
    }
    out.push(0);
}

/// The acknowledgment of a post.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PostAck {
    /// The post's sequence number within the session.
    pub seq: ClientSeq,
    /// The room that was posted to.
    pub room: RoomId,
    /// The message number within the room.
    pub message: Seq,
    /// The event position within the room.
    pub position: Position,
    /// The message's Lamport time.
    pub lamport: Lamport,
}

/// Calls `on_ack` for each post acknowledgment in a frame body. Stops and returns false on encountering anything else.
/// In that case `on_ack` has already been called for the acknowledgments up to that point.
pub fn for_each_ack(body: &[u8], mut on_ack: impl FnMut(PostAck)) -> bool {
    let Some((&ACKS, mut rest)) = body.split_first() else {
        return false;
    };
    let Some(count) = varint::take(&mut rest) else {
        return false;
    };
    for _ in 0..count {
        let Some(post_ack) = take_ack(&mut rest) else { return false };
        on_ack(post_ack);
    }
    rest.is_empty()
}

fn take_ack(rest: &mut &[u8]) -> Option<PostAck> {
    let seq = varint::take(rest)?;
    let 0 = varint::take(rest)? else { return None };
    let post_ack = PostAck {
        seq: ClientSeq(seq),
        room: RoomId(varint::take(rest)?),
        message: Seq(varint::take(rest)?),
        position: Position(varint::take(rest)?),
        lamport: Lamport(varint::take(rest)?),
    };
    let _time = varint::take(rest)?;
    Some(post_ack)
}

/// A partially decoded room event. Only the room and position are decoded up front.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delivered<'a> {
    /// The event's room.
    pub room: RoomId,
    /// The event's position within the room.
    pub position: Position,
    rest: &'a [u8],
}

impl<'a> Delivered<'a> {
    /// Parses a frame body. Returns `None` if it is not a room event.
    #[must_use]
    pub fn parse(body: &'a [u8]) -> Option<Delivered<'a>> {
        let (&EVENT, mut rest) = body.split_first()? else {
            return None;
        };
        let room = RoomId(varint::take(&mut rest)?);
        let position = Position(varint::take(&mut rest)?);
        Some(Delivered { room, position, rest })
    }

    /// Returns the session and text if the event is a message.
    #[must_use]
    pub fn message(&self) -> Option<(SessionId, &'a [u8])> {
        let mut rest = self.rest;
        let [_seq, _lamport, _time] = [varint::take(&mut rest)?, varint::take(&mut rest)?, varint::take(&mut rest)?];
        let session = SessionId(varint::take(&mut rest)?);
        let _number = varint::take(&mut rest)?;
        let _user = varint::take_bytes(&mut rest)?;
        let 0 = varint::take(&mut rest)? else { return None };
        let text = varint::take_bytes(&mut rest)?;
        rest.is_empty().then_some((session, text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{
        Ack, ErrorCode, EventKind, Operation, OperationHeader, Outcome, Request, Response, RoomEvent,
        SequencedOperation,
    };
    use crate::protocol::native::{encode_request, encode_response};

    const NUMBERS: [u64; 8] = [0, 7, 250, 251, 65_535, 65_536, u32::MAX as u64 + 1, u64::MAX];

    fn body(response: &Response) -> Vec<u8> {
        let mut out = Vec::new();
        encode_response(1, response, &mut out);
        out.split_off(frame::LENGTH_BYTES)
    }

    #[test]
    fn post_encoding_matches_the_native_protocol() {
        for (at, n) in NUMBERS.into_iter().enumerate() {
            let next = NUMBERS[(at + 1) % NUMBERS.len()];
            for length in [0, 1, 200, 230, 250, 251, 1000, 65_535, 70_000] {
                let text = "x".repeat(length);
                let operation = SequencedOperation {
                    head: OperationHeader {
                        session: SessionId(n),
                        seq: ClientSeq(next),
                        unacknowledged: ClientSeq(n),
                        lamport: Lamport(next),
                    },
                    user: "bench-1".into(),
                    act: Operation::Post { room: RoomId(n), text: text.clone().into(), dedup: None },
                };
                let mut expected = Vec::new();
                encode_request(&Request::Act(operation), &mut expected);
                let mut out = Vec::new();
                let post = RawPost {
                    session: SessionId(n),
                    seq: ClientSeq(next),
                    unacknowledged: ClientSeq(n),
                    lamport: Lamport(next),
                    room: RoomId(n),
                    user: "bench-1",
                    text: text.as_bytes(),
                };
                push_post(&post, &mut out);
                assert_eq!(out, expected, "{n} {length}");
            }
        }
    }

    fn ack(n: u64) -> Ack {
        Ack {
            seq: ClientSeq(n),
            outcome: Outcome::Posted {
                room: RoomId(n),
                seq: Seq(n),
                position: Position(n),
                lamport: Lamport(n),
                time_ms: n,
            },
        }
    }

    #[test]
    fn acknowledgment_decoding_matches_the_native_protocol() {
        let bytes = body(&Response::Acks(NUMBERS.map(ack).to_vec()));
        let mut received = Vec::new();
        assert!(for_each_ack(&bytes, |post_ack| received.push(post_ack)));
        let expected = NUMBERS.map(|n| PostAck {
            seq: ClientSeq(n),
            room: RoomId(n),
            message: Seq(n),
            position: Position(n),
            lamport: Lamport(n),
        });
        assert_eq!(received, expected);
        for end in 0..bytes.len() {
            assert!(!for_each_ack(&bytes[..end], |_| {}), "{end}");
        }
        let rejected = Ack { seq: ClientSeq(2), outcome: Outcome::Refused(ErrorCode::NoSuchRoom) };
        received.clear();
        let bytes = body(&Response::Acks(vec![ack(1), rejected, ack(3)]));
        assert!(!for_each_ack(&bytes, |post_ack| received.push(post_ack)));
        assert_eq!(received.len(), 1);
        assert!(!for_each_ack(&body(&Response::Pong { id: 1 }), |_| {}));
    }

    #[test]
    fn event_decoding_matches_the_native_protocol() {
        for n in NUMBERS {
            let mut event = RoomEvent {
                room: RoomId(n),
                position: Position(n),
                seq: Seq(n),
                lamport: Lamport(n),
                time_ms: n,
                session: SessionId(n),
                client_seq: ClientSeq(n),
                user: "ann".into(),
                what: EventKind::Message("hello".repeat(100).into()),
            };
            let bytes = body(&Response::Item(event.clone()));
            let read = Delivered::parse(&bytes).unwrap();
            assert_eq!((read.room, read.position), (RoomId(n), Position(n)));
            assert_eq!(read.message(), Some((SessionId(n), "hello".repeat(100).as_bytes())));
            for end in 0..bytes.len() {
                assert_eq!(Delivered::parse(&bytes[..end]).and_then(|read| read.message()), None);
            }
            event.what = EventKind::Joined;
            let bytes = body(&Response::Item(event));
            let read = Delivered::parse(&bytes).unwrap();
            assert_eq!((read.position, read.message()), (Position(n), None));
        }
        assert_eq!(Delivered::parse(&body(&Response::Pong { id: 1 })), None);
    }
}
