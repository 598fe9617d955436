//! WebSocket (RFC 6455) framing, without extensions. Any violation of the RFC ends the connection.

use crate::limits;

const CONTINUATION: u8 = 0;
const TEXT: u8 = 1;
const BINARY: u8 = 2;
const CLOSE: u8 = 8;
const PING: u8 = 9;
const PONG: u8 = 10;
const FIN: u8 = 0x80;
const MASKED: u8 = 0x80;

/// Close status codes.
pub const NORMAL: u16 = 1000;
const PROTOCOL_ERROR: u16 = 1002;
pub const UNSUPPORTED_DATA: u16 = 1003;
const INVALID_DATA: u16 = 1007;
const TOO_LONG: u16 = 1009;

/// The result of reading from a WebSocket client. Each `usize` is the number of bytes consumed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Incoming {
    /// More bytes are needed.
    Incomplete,
    /// A ping, which has been answered, or a pong.
    Control(usize),
    Text(String, usize),
    Binary(Vec<u8>, usize),
    /// The client is closing the connection with this status code.
    Close(u16),
}

/// A reason to fail the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The close status code.
    pub status: u16,
    pub reason: &'static str,
}

impl Violation {
    /// Appends the close frame.
    pub fn write(self, out: &mut Vec<u8>) {
        frame(CLOSE, &[&self.status.to_be_bytes(), self.reason.as_bytes()].concat(), out);
    }
}

const NOT_UTF8: Violation = Violation { status: INVALID_DATA, reason: "text must be UTF-8" };

fn protocol_error<T>(reason: &'static str) -> Result<T, Violation> {
    Err(Violation { status: PROTOCOL_ERROR, reason })
}

/// Reads a client's messages. Fragments stay in the input until their message is complete, so that they count toward
/// the server's input limit.
#[derive(Clone, Copy, Debug, Default)]
pub struct MessageReader {
    /// The pings up to this offset in the incomplete message have been answered.
    answered: u32,
}

impl MessageReader {
    /// Reads the next message of at most `bytes_max` bytes. Appends a pong to `out` for each ping.
    ///
    /// # Errors
    /// Fails if the client violated the protocol or a size limit.
    pub fn read(&mut self, bytes: &[u8], bytes_max: usize, out: &mut Vec<u8>) -> Result<Incoming, Violation> {
        let answered = std::mem::take(&mut self.answered) as usize;
        let (mut text, mut kind, mut at, mut valid) = (Vec::new(), None, 0, 0);
        // An incomplete message is read again and again, so binary fragments are not unmasked before the last arrives.
        let (mut fragments, mut length) = (Vec::new(), 0);
        for _ in 0..limits::WEBSOCKET_FRAGMENTS_MAX {
            let Some(next) = read_frame(&bytes[at..], kind.is_some(), bytes_max - length)? else {
                self.answered = at as u32;
                return Ok(Incoming::Incomplete);
            };
            at += next.used;
            match next.opcode {
                CLOSE => return close_status(&unmask(&[next])).map(Incoming::Close),
                PING | PONG => {
                    if next.opcode == PING && at > answered {
                        frame(PONG, &unmask(&[next]), out);
                    }
                    if kind.is_none() {
                        return Ok(Incoming::Control(at));
                    }
                }
                opcode => {
                    length += next.masked.len();
                    let is_text = *kind.get_or_insert(opcode) == TEXT;
                    if is_text {
                        next.append_payload(&mut text);
                    } else {
                        fragments.push(next);
                    }
                    match (is_text, next.is_last) {
                        (true, false) => valid += valid_prefix(&text[valid..])?,
                        (false, false) => {}
                        (true, true) => return utf8(text).map(|text| Incoming::Text(text, at)),
                        (false, true) => return Ok(Incoming::Binary(unmask(&fragments), at)),
                    }
                }
            }
        }
        Err(Violation { status: TOO_LONG, reason: "the message has too many frames" })
    }
}

fn utf8(bytes: Vec<u8>) -> Result<String, Violation> {
    String::from_utf8(bytes).map_err(|_| NOT_UTF8)
}

/// Returns the length of the complete characters in the start of a text, which may end within a character.
fn valid_prefix(bytes: &[u8]) -> Result<usize, Violation> {
    match str::from_utf8(bytes) {
        Ok(_) => Ok(bytes.len()),
        Err(error) if error.error_len().is_none() => Ok(error.valid_up_to()),
        Err(_) => Err(NOT_UTF8),
    }
}

/// Validates the payload of a close frame, and returns its status code.
fn close_status(payload: &[u8]) -> Result<u16, Violation> {
    let Some((status, reason)) = payload.split_first_chunk() else {
        return if payload.is_empty() { Ok(NORMAL) } else { protocol_error("the close status is truncated") };
    };
    utf8(reason.to_vec())?;
    match u16::from_be_bytes(*status) {
        status @ (1000..=1003 | 1007..=1014 | 3000..=4999) => Ok(status),
        _ => protocol_error("the close status is reserved"),
    }
}

/// A client frame.
#[derive(Clone, Copy)]
struct WebSocketFrame<'a> {
    opcode: u8,
    is_last: bool,
    mask: &'a [u8; 4],
    masked: &'a [u8],
    /// The frame's length on the wire.
    used: usize,
}

impl WebSocketFrame<'_> {
    /// Appends the payload, which is unmasked 16 bytes at a time.
    fn append_payload(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(self.masked);
        let mask: [u8; 16] = std::array::from_fn(|n| self.mask[n % 4]);
        let (words, rest) = out[start..].as_chunks_mut();
        for word in words {
            *word = (u128::from_ne_bytes(*word) ^ u128::from_ne_bytes(mask)).to_ne_bytes();
        }
        rest.iter_mut().zip(mask).for_each(|(byte, mask)| *byte ^= mask);
    }
}

/// Returns the joined payloads of frames.
fn unmask(frames: &[WebSocketFrame<'_>]) -> Vec<u8> {
    let mut payload = Vec::with_capacity(frames.iter().map(|frame| frame.masked.len()).sum());
    frames.iter().for_each(|frame| frame.append_payload(&mut payload));
    payload
}

/// Parses the first frame. Returns `None` if it is incomplete. `is_continued` is whether a message has been started.
fn read_frame(bytes: &[u8], is_continued: bool, bytes_max: usize) -> Result<Option<WebSocketFrame<'_>>, Violation> {
    let [first, second, ..] = *bytes else { return Ok(None) };
    let (opcode, is_last) = (first & 0x0f, first & FIN != 0);
    match opcode {
        _ if first & 0x70 != 0 => return protocol_error("a reserved bit is set"),
        _ if second & MASKED == 0 => return protocol_error("client frames must be masked"),
        CONTINUATION if !is_continued => return protocol_error("a continuation frame has no message to continue"),
        TEXT | BINARY if is_continued => return protocol_error("the previous message is not finished"),
        CLOSE | PING | PONG if !is_last || second & !MASKED > 125 => {
            return protocol_error("control frames must be unfragmented and at most 125 bytes long");
        }
        CONTINUATION | TEXT | BINARY | CLOSE | PING | PONG => {}
        _ => return protocol_error("the opcode is reserved"),
    }
    let Some((length, start)) = payload_length(bytes) else { return Ok(None) };
    if matches!((start, length), (4, ..=125) | (10, ..=0xffff)) || length >> 63 != 0 {
        return protocol_error("the length must use the shortest encoding, and at most 63 bits");
    }
    if opcode < CLOSE && length > bytes_max as u64 {
        return Err(Violation { status: TOO_LONG, reason: "the message is too long" });
    }
    let Some((mask, rest)) = bytes[start..].split_first_chunk() else { return Ok(None) };
    let frame = |masked| WebSocketFrame { opcode, is_last, mask, masked, used: start + 4 + length as usize };
    Ok(rest.get(..length as usize).map(frame))
}

/// Returns a frame's payload length, and the offset at which its length field ends.
fn payload_length(bytes: &[u8]) -> Option<(u64, usize)> {
    let (second, rest) = bytes.get(1..)?.split_first()?;
    Some(match second & !MASKED {
        126 => (u16::from_be_bytes(*rest.first_chunk()?).into(), 4),
        127 => (u64::from_be_bytes(*rest.first_chunk()?), 10),
        short => (short.into(), 2),
    })
}

/// Returns the payload of the first frame that this server encoded, and the bytes that follow the frame.
pub fn split_first(frames: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, start) = payload_length(frames)?;
    frames[start..].split_at_checked(usize::try_from(length).ok()?)
}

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

/// Appends a binary message that consists of `parts`.
pub fn binary(parts: &[&[u8]], out: &mut Vec<u8>) {
    header(BINARY, parts.iter().map(|part| part.len()).sum(), out);
    parts.iter().for_each(|part| out.extend_from_slice(part));
}

pub fn ping(out: &mut Vec<u8>) {
    frame(PING, b"", out);
}

fn frame(kind: u8, payload: &[u8], out: &mut Vec<u8>) {
    header(kind, payload.len(), out);
    out.extend_from_slice(payload);
}

fn header(kind: u8, length: usize, out: &mut Vec<u8>) {
    out.push(FIN | kind);
    match length {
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
}

#[cfg(test)]
mod tests;
