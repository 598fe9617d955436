//! WebSocket (RFC 6455) framing, without extensions.

use crate::limits;

const TEXT: u8 = 1;
const CLOSE: u8 = 8;
const PING: u8 = 9;
const PONG: u8 = 10;
const FIN: u8 = 0x80;

/// The result of reading from a WebSocket client. Each `usize` is the number of bytes consumed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Incoming {
    /// More bytes are needed.
    Incomplete,
    /// A frame to ignore.
    Ignored(usize),
    /// A complete text message.
    Text(Vec<u8>, usize),
    /// A ping, whose payload must be echoed in a pong.
    Ping(Vec<u8>, usize),
    /// The client is closing the connection.
    Close,
}

/// Reads the next frame from a subscriber. Data frames are ignored.
///
/// # Errors
/// Returns the close frame to send if the client violated the protocol or a size limit.
pub fn read_control(bytes: &[u8]) -> Result<Incoming, Vec<u8>> {
    Ok(match read(bytes, limits::WEBSOCKET_FRAME_BYTES_MAX)? {
        None => Incoming::Incomplete,
        Some(WebSocketFrame { kind: CLOSE, .. }) => Incoming::Close,
        Some(WebSocketFrame { kind: PING, payload, used, .. }) => Incoming::Ping(payload, used),
        Some(WebSocketFrame { used, .. }) => Incoming::Ignored(used),
    })
}

/// Reads the next message from a chat client, reassembling fragments.
///
/// # Errors
/// Returns the close frame to send if the client violated the protocol or a size limit.
pub fn read_message(bytes: &[u8]) -> Result<Incoming, Vec<u8>> {
    let (mut text, mut at) = (Vec::new(), 0);
    for _ in 0..limits::WEBSOCKET_FRAGMENTS_MAX {
        let Some(frame) = read(&bytes[at..], limits::CLIENT_FRAME_BYTES_MAX - text.len())? else {
            return Ok(Incoming::Incomplete);
        };
        let WebSocketFrame { kind, is_last, mut payload, used } = frame;
        at += used;
        match kind {
            CLOSE => return Ok(Incoming::Close),
            PING if text.is_empty() => return Ok(Incoming::Ping(payload, at)),
            PONG if text.is_empty() => return Ok(Incoming::Ignored(at)),
            // Pings between fragments are not answered.
            PING | PONG => {}
            _ => {
                text.append(&mut payload);
                if is_last {
                    return Ok(Incoming::Text(text, at));
                }
            }
        }
    }
    Err(close_frame(TOO_LONG))
}

/// A client frame.
struct WebSocketFrame {
    kind: u8,
    is_last: bool,
    payload: Vec<u8>,
    /// The frame's length on the wire.
    used: usize,
}

/// Parses the first frame. Returns `None` if it is incomplete.
fn read(bytes: &[u8], bytes_max: usize) -> Result<Option<WebSocketFrame>, Vec<u8>> {
    let end = |code| Err(close_frame(code));
    let [first, second, ..] = *bytes else { return Ok(None) };
    let (kind, is_masked) = (first & 0x0f, second & 0x80 != 0);
    if first & 0x70 != 0 || !is_masked || !matches!(kind, 0..=2 | 8..=10) {
        return end(PROTOCOL_ERROR);
    }
    let number = |at: usize, size: usize| {
        let bytes = bytes.get(at..at + size)?;
        Some(bytes.iter().fold(0u64, |number, &byte| number << 8 | u64::from(byte)))
    };
    let (length, start) = match second & 0x7f {
        126 => (number(2, 2), 4),
        127 => (number(2, 8), 10),
        short => (Some(u64::from(short)), 2),
    };
    let Some(length) = length else { return Ok(None) };
    // Control frames must be short and unfragmented.
    if kind >= CLOSE && (length > 125 || first & FIN == 0) {
        return end(PROTOCOL_ERROR);
    }
    if length > bytes_max as u64 {
        return end(TOO_LONG);
    }
    let (mask, from) = (start, start + 4);
    let Some(payload) = bytes.get(from..from + length as usize) else { return Ok(None) };
    let used = from + payload.len();
    let payload = payload.iter().enumerate().map(|(n, byte)| byte ^ bytes[mask + n % 4]).collect();
    Ok(Some(WebSocketFrame { kind, is_last: first & FIN != 0, payload, used }))
}

/// Close status codes.
pub const NORMAL: u16 = 1000;
const PROTOCOL_ERROR: u16 = 1002;
const TOO_LONG: u16 = 1009;

/// Returns a close frame.
#[must_use]
pub fn close_frame(code: u16) -> Vec<u8> {
    let mut out = Vec::new();
    frame(CLOSE, &code.to_be_bytes(), &mut out);
    out
}

pub fn text(payload: &[u8], out: &mut Vec<u8>) {
    frame(TEXT, payload, out);
}

pub fn ping(out: &mut Vec<u8>) {
    frame(PING, b"", out);
}

pub fn pong(payload: &[u8], out: &mut Vec<u8>) {
    frame(PONG, payload, out);
}

fn frame(kind: u8, payload: &[u8], out: &mut Vec<u8>) {
    out.push(FIN | kind);
    match payload.len() {
        short @ 0..=125 => out.push(short as u8),
        middle @ 126..=0xffff => {
            out.push(126);
            out.extend_from_slice(&(middle as u16).to_be_bytes());
        }
        long => {
            out.push(127);
            out.extend_from_slice(&(long as u64).to_be_bytes());
        }
    }
    out.extend_from_slice(payload);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(first: u8, payload: &[u8]) -> Vec<u8> {
        let mut frame = vec![first, 0x80 | payload.len() as u8, 1, 2, 3, 4];
        frame.extend(payload.iter().enumerate().map(|(n, byte)| byte ^ (n % 4 + 1) as u8));
        frame
    }

    #[test]
    fn endless_empty_fragments_close_the_connection() {
        let fragments = |count| [&[0x01, 0x81, 0, 0, 0, 0, b'{'], &[0, 0x80, 0, 0, 0, 0].repeat(count)[..]].concat();
        assert_eq!(read_message(&fragments(100)), Ok(Incoming::Incomplete));
        assert_eq!(read_message(&fragments(limits::WEBSOCKET_FRAGMENTS_MAX)), Err(close_frame(TOO_LONG)));
    }

    #[test]
    fn pings_are_reported_and_subscriber_data_is_ignored() {
        let ping = masked(FIN | PING, b"hello");
        for end in 0..ping.len() {
            assert_eq!(read_control(&ping[..end]), Ok(Incoming::Incomplete));
        }
        assert_eq!(read_control(&ping), Ok(Incoming::Ping(b"hello".to_vec(), ping.len())));
        assert_eq!(read_control(&masked(FIN | TEXT, b"hi")), Ok(Incoming::Ignored(8)));
        assert_eq!(read_control(&masked(FIN | CLOSE, b"")), Ok(Incoming::Close));
    }

    #[test]
    fn protocol_violations_close_the_connection() {
        let unmasked = [FIN | TEXT, 1, b'x'];
        let endless = [FIN | TEXT, 0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4];
        let bad = [&unmasked[..], &masked(FIN | 0x40 | TEXT, b""), &masked(FIN | 3, b""), &masked(PING, b""), &endless];
        for bytes in bad {
            assert!(read_control(bytes).is_err(), "{bytes:?}");
        }
    }

    #[test]
    fn lengths_use_the_shortest_encoding() {
        for (length, head) in [(125, 2), (126, 4), (65_535, 4), (65_536, 10)] {
            let mut out = Vec::new();
            text(&vec![b'x'; length], &mut out);
            assert_eq!(out.len(), length + head);
        }
    }
}
