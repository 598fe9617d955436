//! An HTTP client that sends exactly the given bytes, and reads responses, streams and WebSockets line by line.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use tungstenite::protocol::Role;
use tungstenite::{Message, WebSocket};

use super::cases::{Request, expand};

/// A case that misses a message waits this long. It is shorter than both servers' keepalive interval.
const TIMEOUT: Duration = Duration::from_secs(20);

const UPGRADE: &str = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

pub struct Response {
    pub status: u16,
    headers: Vec<String>,
    body: Body,
}

enum Body {
    Lines(Box<dyn BufRead>),
    Socket(Box<WebSocket<TcpStream>>),
}

/// Sends a request on a new connection, and reads the head of the response.
pub fn send(address: &str, request: &Request, variables: &[(&str, String)]) -> Response {
    let (line, body) = (&request.line, expand(&request.body, variables));
    let version = if line.ends_with(" HTTP/1.0") { "" } else { " HTTP/1.1" };
    let mut head = format!("{line}{version}\r\nHost: {address}\r\n");
    head += if line.contains("/ws") { UPGRADE } else { "Connection: close\r\n" };
    head.extend(request.headers.iter().flat_map(|header| [header, "\r\n"]));
    if !body.is_empty() && !head.contains("Transfer-Encoding") {
        head += &format!("Content-Length: {}\r\n", body.len());
    }
    let mut stream = TcpStream::connect(address).expect("a running server");
    stream.set_read_timeout(Some(TIMEOUT)).expect("a valid timeout");
    // A server may reject a large body before it has received all of it.
    let _ = stream.write_all(&[expand(&(head + "\r\n"), variables), body].concat());
    // Read single bytes, so that no WebSocket frame is consumed with the head.
    let lines = BufReader::with_capacity(1, &stream).lines().map(|line| line.expect("a response"));
    let mut headers: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let status = headers.remove(0)[9..12].parse().expect("a status");
    let is_chunked = header(&headers, "Transfer-Encoding") == Some("chunked");
    let length = header(&headers, "Content-Length").map_or(u64::MAX, |length| length.parse().expect("a length"));
    let body = match status {
        101 => Body::Socket(WebSocket::from_raw_socket(stream, Role::Client, None).into()),
        _ if is_chunked => Body::Lines(Box::new(BufReader::new(Chunks { input: BufReader::new(stream), left: 0 }))),
        _ => Body::Lines(Box::new(BufReader::new(stream.take(length)))),
    };
    Response { status, headers, body }
}

fn header<'a>(headers: &'a [String], name: &str) -> Option<&'a str> {
    let mut pairs = headers.iter().filter_map(|header| header.split_once(':'));
    pairs.find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
}

impl Response {
    pub fn header(&self, name: &str) -> Option<&str> {
        header(&self.headers, name)
    }

    /// Returns the next line of the body or the next WebSocket message, or `None` at the end.
    ///
    /// # Errors
    /// Fails if the server neither sends a line nor ends the response in time.
    pub fn next_line(&mut self) -> Result<Option<String>, String> {
        match &mut self.body {
            Body::Lines(lines) => lines.lines().next().transpose().map_err(|error| error.to_string()),
            Body::Socket(socket) => loop {
                match socket.read() {
                    Ok(Message::Text(text)) => return Ok(Some(text.trim_end().to_string())),
                    Err(tungstenite::Error::Io(error)) if error.kind() == std::io::ErrorKind::Interrupted => {}
                    Err(tungstenite::Error::Io(error)) => return Err(error.to_string()),
                    // ntfy ends a poll without a closing handshake.
                    Ok(Message::Close(_)) | Err(_) => return Ok(None),
                    Ok(_) => {}
                }
            },
        }
    }
}

/// Decodes a chunked body.
struct Chunks {
    input: BufReader<TcpStream>,
    /// The bytes that remain in the current chunk.
    left: u64,
}

impl Read for Chunks {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        if self.left == 0 {
            let size = (&mut self.input).lines().find(|line| !line.as_ref().is_ok_and(String::is_empty)).transpose()?;
            self.left = size.map_or(0, |size| u64::from_str_radix(&size, 16).expect("a chunk size"));
        }
        let count = (&mut self.input).take(self.left).read(buffer)?;
        self.left -= count as u64;
        Ok(count)
    }
}
