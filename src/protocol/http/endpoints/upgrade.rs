//! The HTTP handshake that upgrades a connection to a WebSocket (RFC 6455).

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha1::{Digest, Sha1};

use crate::protocol::http::{HttpError, HttpRequest};

/// The GUID that is appended to the key to compute `Sec-WebSocket-Accept`.
const MAGIC: &str = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

/// Returns true if the request asks for a WebSocket upgrade.
#[must_use]
fn is_upgrade(request: &HttpRequest) -> bool {
    request.header_contains("Upgrade", "websocket")
}

/// Returns the handshake response.
///
/// # Errors
/// Fails if the request is not a valid handshake.
pub fn accept(request: &HttpRequest) -> Result<String, HttpError> {
    if !request.is_modern {
        let text = "a WebSocket needs HTTP/1.1: for nginx, set `proxy_http_version 1.1` and pass on the Upgrade and \
                    Connection headers";
        return Err(HttpError::new(426, "no_websocket", text));
    }
    if request.method != "GET" || !is_upgrade(request) || !request.header_contains("Connection", "upgrade") {
        let text = if request.header("Sec-WebSocket-Key").is_some() {
            "the WebSocket handshake lacks `Upgrade: websocket` or `Connection: upgrade`: a proxy must pass on the \
             Upgrade and Connection headers"
        } else {
            "this endpoint requires a WebSocket: for plain HTTP, use /json, /sse or /raw"
        };
        return Err(HttpError::new(426, "no_websocket", text));
    }
    if request.header("Sec-WebSocket-Version").as_deref() != Some("13") {
        return Err(HttpError::new(426, "websocket_version", "only WebSocket version 13 is supported"));
    }
    let key = request.header("Sec-WebSocket-Key").filter(|key| STANDARD.decode(key).is_ok_and(|key| key.len() == 16));
    let key =
        key.ok_or_else(|| HttpError::new(400, "websocket_key", "Sec-WebSocket-Key must be 16 bytes in base64"))?;
    let proof = STANDARD.encode(Sha1::new().chain_update(key).chain_update(MAGIC).finalize());
    Ok(format!(
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: {proof}\r\n\r\n"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_handshake_matches_the_rfc_example() {
        let headers =
            [("Upgrade", "WebSocket"), ("Connection", "keep-alive, Upgrade"), ("Sec-WebSocket-Version", "13")];
        let key = ("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==");
        let request = |headers: &[(&str, &str)]| HttpRequest {
            method: "GET".to_string(),
            is_modern: true,
            headers: headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect(),
            ..HttpRequest::default()
        };
        let response = accept(&request(&[&headers[..], &[key]].concat())).unwrap();
        assert!(response.contains("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"), "{response}");
        assert_eq!(accept(&request(&headers)).unwrap_err().status, 400);
        assert_eq!(accept(&request(&headers[1..])).unwrap_err().status, 426);
    }
}
