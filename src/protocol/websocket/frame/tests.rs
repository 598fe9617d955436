//! Tests of frame validation, including a comparison with tungstenite.

use std::io::{self, Read, Write};

use tungstenite::protocol::{Role, WebSocket};
use tungstenite::{Error, Message};

use super::*;
use crate::util::rng::Rng;

fn masked(first: u8, payload: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame(0, payload, &mut bytes);
    bytes.truncate(bytes.len() - payload.len());
    (bytes[0], bytes[1]) = (first, bytes[1] | MASKED);
    bytes.extend([1, 2, 3, 4]);
    bytes.extend(payload.iter().enumerate().map(|(n, byte)| byte ^ (n % 4 + 1) as u8));
    bytes
}

fn read(bytes: &[u8]) -> Result<Incoming, u16> {
    MessageReader::default().read(bytes, 1000, &mut Vec::new()).map_err(|violation| violation.status)
}

#[test]
fn each_violation_has_its_close_status() {
    let long = |length: &[u8]| [&[FIN | TEXT], length, &[0; 4]].concat();
    for (bytes, status) in [
        (vec![FIN | TEXT, 1, b'x'], 1002),
        (masked(FIN | 0x40 | TEXT, b""), 1002),
        (masked(FIN | 3, b""), 1002),
        (masked(FIN | 11, b""), 1002),
        (masked(PING, b""), 1002),
        (masked(FIN | PING, &[0; 126]), 1002),
        (masked(FIN | CONTINUATION, b"x"), 1002),
        ([masked(TEXT, b""), masked(FIN | TEXT, b"")].concat(), 1002),
        (long(&[0xfe, 0, 125]), 1002),
        (long(&[0xff, 0, 0, 0, 0, 0, 0, 0xff, 0xff]), 1002),
        (long(&[0xff, 0x80, 0, 0, 0, 0, 0, 0, 0]), 1002),
        (masked(FIN | CLOSE, &[3]), 1002),
        (masked(FIN | CLOSE, &1005_u16.to_be_bytes()), 1002),
        (masked(FIN | CLOSE, &[3, 232, 0xff]), 1007),
        (masked(FIN | TEXT, &[0xed, 0xa0, 0x80]), 1007),
        (long(&[0xfe, 3, 233]), 1009),
        ([masked(TEXT, &[b'x'; 600]), masked(FIN, &[b'x'; 401])].concat(), 1009),
        ([masked(TEXT, b"{"), masked(CONTINUATION, b"").repeat(limits::WEBSOCKET_FRAGMENTS_MAX)].concat(), 1009),
    ] {
        assert_eq!(read(&bytes), Err(status), "{:?}", &bytes[..bytes.len().min(20)]);
    }
}

#[test]
fn a_ping_between_fragments_is_answered_at_once_and_only_once() {
    let start = [masked(TEXT, &[0xc3]), masked(FIN | PING, b"hi")].concat();
    let all = [start.clone(), masked(FIN, &[0xa9])].concat();
    let (mut reader, mut out) = (MessageReader::default(), Vec::new());
    for end in 0..all.len() {
        assert_eq!(reader.read(&all[..end], 2, &mut out), Ok(Incoming::Incomplete));
        assert_eq!(out.is_empty(), end < start.len());
    }
    assert_eq!(reader.read(&all, 2, &mut out), Ok(Incoming::Text("é".to_string(), all.len())));
    assert_eq!(out, [FIN | PONG, 2, b'h', b'i']);
}

#[test]
fn lengths_use_the_shortest_encoding() {
    for (length, head) in [(125, 2), (126, 4), (65_535, 4), (65_536, 10)] {
        let mut out = Vec::new();
        text(&vec![b'x'; length], &mut out);
        assert_eq!((out.len(), split_first(&out).unwrap().0.len()), (length + head, length));
    }
}

/// A socket that has received these bytes and stays open.
struct Received<'a>(&'a [u8]);

impl Read for Received<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.0.is_empty() { Err(io::ErrorKind::WouldBlock.into()) } else { self.0.read(out) }
    }
}

impl Write for Received<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn tungstenite_reads(bytes: &[u8]) -> Vec<String> {
    let config = tungstenite::protocol::WebSocketConfig::default().read_buffer_size(1024);
    let (mut socket, mut seen) = (WebSocket::from_raw_socket(Received(bytes), Role::Server, Some(config)), Vec::new());
    loop {
        let last = match socket.read() {
            Ok(Message::Text(text)) => Ok(format!("text {text}")),
            Ok(Message::Binary(bytes)) => Ok(format!("binary {:?}", &bytes[..])),
            Ok(Message::Close(close)) => Err(match close.map_or(NORMAL, |close| close.code.into()) {
                // tungstenite reports a reserved status as this one.
                PROTOCOL_ERROR => "failed".to_string(),
                status => format!("close {status}"),
            }),
            Ok(_) => continue,
            Err(Error::Io(_)) => Err("open".to_string()),
            Err(_) => Err("failed".to_string()),
        };
        match last {
            Ok(message) => seen.push(message),
            Err(end) => return [seen, vec![end]].concat(),
        }
    }
}

fn reader_reads(mut bytes: &[u8]) -> Vec<String> {
    let mut seen = Vec::new();
    let end = loop {
        match MessageReader::default().read(bytes, 1 << 20, &mut Vec::new()) {
            Ok(Incoming::Control(used)) => bytes = &bytes[used..],
            Ok(Incoming::Text(text, used)) => {
                seen.push(format!("text {text}"));
                bytes = &bytes[used..];
            }
            Ok(Incoming::Binary(payload, used)) => {
                seen.push(format!("binary {payload:?}"));
                bytes = &bytes[used..];
            }
            Ok(Incoming::Close(status)) => break format!("close {status}"),
            Ok(Incoming::Incomplete) => break "open".to_string(),
            Err(_) => break "failed".to_string(),
        }
    };
    [seen, vec![end]].concat()
}

#[test]
fn random_frames_are_judged_as_tungstenite_judges_them() {
    let payloads: [&[u8]; 7] = [b"", b"a", b"hello", &[0xc3], &[0xa9], "é".as_bytes(), &[b'x'; 126]];
    let statuses: [u16; 12] = [0, 999, 1000, 1001, 1004, 1005, 1006, 1011, 1015, 2999, 3000, 5000];
    let mut endings = std::collections::BTreeSet::new();
    for seed in 0..3000 {
        let mut rng = Rng::new(seed);
        let mut bytes = Vec::new();
        for _ in 0..=rng.below(5) {
            let opcode = [TEXT, TEXT, TEXT, CONTINUATION, BINARY, PING, PONG, CLOSE][rng.below(8) as usize];
            let opcode = if rng.chance(3) { rng.below(0x80) as u8 } else { opcode };
            let mut payload = payloads[rng.below(7) as usize].to_vec();
            if opcode == CLOSE && rng.chance(80) {
                payload.splice(..0, statuses[rng.below(12) as usize].to_be_bytes());
            }
            bytes.extend(masked(if rng.chance(80) { FIN | opcode } else { opcode }, &payload));
        }
        let ours = reader_reads(&bytes);
        assert_eq!(ours, tungstenite_reads(&bytes), "seed {seed}");
        endings.insert(ours.last().unwrap().clone());
    }
    assert!(endings.len() >= 6, "{endings:?}");
}
