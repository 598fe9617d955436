//! Minimal HTTP and WebSocket clients that share no code with the server.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::TIMEOUT;

pub struct HttpResponse {
    pub status: u16,
    pub content_type: String,
    pub body: String,
}

/// Sends a request and reads the head of its response.
fn exchange(address: &str, line: &str, headers: &[&str], body: &str) -> (String, BufReader<TcpStream>) {
    let mut stream = TcpStream::connect(address).expect("connect to the server");
    stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
    let headers: String = headers.iter().flat_map(|header| [header, "\r\n"]).collect();
    let request =
        format!("{line} HTTP/1.1\r\nHost: {address}\r\n{headers}Content-Length: {}\r\n\r\n{body}", body.len());
    stream.write_all(request.as_bytes()).expect("write to the server");
    let (mut head, mut reader) = (String::new(), BufReader::new(stream));
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(reader.read_line(&mut head).expect("a response"), 0, "{line}: {head}");
    }
    (head, reader)
}

/// Sends one request; `line` is its method and target.
pub fn http(address: &str, line: &str, headers: &[&str], body: &str) -> HttpResponse {
    let (head, mut reader) = exchange(address, line, &[headers, &["Connection: close"]].concat(), body);
    let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    let mut body = String::new();
    reader.read_to_string(&mut body).expect("the server closes the connection");
    if header("Transfer-Encoding: ") == "chunked" {
        body = join_chunks(&body).unwrap_or_else(|| panic!("{line}: truncated body {body:?}"));
    }
    let status = header("HTTP/1.1 ")[..3].parse().expect("a status");
    HttpResponse { status, content_type: header("Content-Type: ").to_string(), body }
}

fn join_chunks(mut chunks: &str) -> Option<String> {
    let mut body = String::new();
    loop {
        let (length, rest) = chunks.split_once("\r\n")?;
        let (chunk, rest) = rest.split_at_checked(usize::from_str_radix(length, 16).ok()?)?;
        if chunk.is_empty() {
            return Some(body);
        }
        body += chunk;
        chunks = rest.strip_prefix("\r\n")?;
    }
}

const TEXT: u8 = 0x81;
const BINARY: u8 = 0x82;

pub struct WebSocket(BufReader<TcpStream>);

impl WebSocket {
    pub fn connect(address: &str, path: &str) -> WebSocket {
        // The key and the expected `Sec-WebSocket-Accept` value are taken from the example in RFC 6455.
        let key = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
        let headers = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13", key];
        let (head, reader) = exchange(address, &format!("GET {path}"), &headers, "");
        assert!(head.starts_with("HTTP/1.1 101 ") && head.contains("s3pPLMBiTxaQ9kYGzzhZRbK+xOo="), "{head}");
        WebSocket(reader)
    }

    pub fn send(&mut self, text: &str) {
        self.send_frame(TEXT, text.as_bytes());
    }

    pub fn send_binary(&mut self, bytes: &[u8]) {
        self.send_frame(BINARY, bytes);
    }

    fn send_frame(&mut self, kind: u8, payload: &[u8]) {
        let head = match u16::try_from(payload.len()).expect("a short message").to_be_bytes() {
            [0, length @ ..126] => vec![kind, 0x80 | length],
            [high, low] => vec![kind, 0x80 | 126, high, low],
        };
        let mask = [0; 4];
        self.0.get_mut().write_all(&[&head, &mask[..], payload].concat()).expect("write to the server");
    }

    /// Returns the next message, or `None` after the timeout or at the end of the connection.
    pub fn receive(&mut self, timeout: Duration) -> Option<Value> {
        self.0.get_ref().set_read_timeout(Some(timeout)).expect("a socket option");
        loop {
            let [kind, length] = self.take()?;
            let length = match length {
                126 => u16::from_be_bytes(self.take()?).into(),
                127 => u64::from_be_bytes(self.take()?),
                short => short.into(),
            };
            let mut payload = vec![0; length as usize];
            self.0.read_exact(&mut payload).expect("the rest of a frame");
            match kind {
                TEXT => return Some(serde_json::from_slice(&payload).expect("JSON")),
                BINARY => return Some(json!({"binary": hex::encode(payload)})),
                _ => {}
            }
        }
    }

    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let mut bytes = [0; N];
        self.0.read_exact(&mut bytes).ok().map(|()| bytes)
    }
}
