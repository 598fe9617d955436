//! Detects TLS or plaintext from a client's first bytes, so that every client port accepts both.

use std::io::{self, ErrorKind, Read, Write};
use std::net::IpAddr;
use std::sync::Arc;

use rustls::ServerConfig;

use crate::config::PlainFrom;
use crate::tls;

/// The TLS settings for client connections.
#[derive(Clone, Debug)]
pub struct TlsSettings {
    /// The TLS server configuration. `None` if TLS is disabled.
    pub identity: Option<Arc<ServerConfig>>,
    pub plain: PlainFrom,
}

/// A client socket that detects whether the client uses TLS.
#[derive(Debug)]
pub struct DetectingStream<S> {
    inner: tls::stream::MaybeTlsStream<S>,
    /// The detection state. `None` once the transport is known.
    detection: Option<Box<Detection>>,
}

/// Detection state for a client that has not sent enough bytes yet.
#[derive(Debug)]
struct Detection {
    identity: Option<Arc<ServerConfig>>,
    allows_plaintext: bool,
    /// The bytes received so far, kept until the transport is known.
    buffered: Vec<u8>,
}

/// The transport that a client's first bytes indicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Transport {
    /// More bytes are needed.
    Unknown,
    Tls,
    Plain,
}

/// Detects the transport from a client's first bytes. A TLS record starts with the bytes 22, 3 and a small nonzero
/// number. A native client starts with the length of its hello as a little-endian `u32`. A hello is short, so the third
/// byte is always 0. An HTTP request starts with a letter.
fn detect_transport(bytes: &[u8]) -> Transport {
    match bytes {
        [] | [22] | [22, 3] => Transport::Unknown,
        [22, 3, 1..=4, ..] => Transport::Tls,
        _ => Transport::Plain,
    }
}

impl<S> DetectingStream<S> {
    /// Wraps a socket newly accepted from `from`.
    pub fn new(socket: S, from: IpAddr, encryption: &TlsSettings) -> DetectingStream<S> {
        let (identity, allows_plaintext) = (encryption.identity.clone(), encryption.plain.allows(from));
        // Skip detection if plaintext is the only option.
        let is_plaintext_only = identity.is_none() && allows_plaintext;
        let detection =
            (!is_plaintext_only).then(|| Detection { identity, allows_plaintext, buffered: Vec::new() }.into());
        DetectingStream { inner: tls::stream::MaybeTlsStream::plain(socket), detection }
    }

    pub fn socket(&mut self) -> &mut S {
        &mut self.inner.socket
    }

    /// Returns whether the next read may have to do the work of a TLS handshake.
    #[must_use]
    pub fn is_handshaking(&self) -> bool {
        self.detection.is_some() || self.inner.is_handshaking()
    }

    /// Returns whether written bytes are still buffered. [`Write::flush`] sends them.
    #[must_use]
    pub fn has_buffered_output(&self) -> bool {
        self.inner.has_buffered_output()
    }
}

impl<S: Read + Write> DetectingStream<S> {
    /// Signals the end of output.
    pub fn finish(&mut self) {
        self.inner.finish();
    }
}

impl<S: Read + Write> Read for DetectingStream<S> {
    /// Reads like the socket, with two special errors. [`ErrorKind::Interrupted`] means that the received bytes were
    /// not application data. [`ErrorKind::PermissionDenied`] means that the client must use TLS.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let Some(detection) = &mut self.detection else { return self.inner.read(out) };
        let buffered = detection.buffered.len();
        let Some((front, rest)) = out.split_at_mut_checked(buffered).filter(|(_, rest)| !rest.is_empty()) else {
            return Err(ErrorKind::InvalidInput.into());
        };
        front.copy_from_slice(&detection.buffered);
        let len = match self.inner.socket.read(rest)? {
            0 => return Ok(0),
            read => buffered + read,
        };
        let bytes = out.get(..len).unwrap_or_default();
        match (detect_transport(bytes), detection.identity.take()) {
            (Transport::Unknown, identity) => {
                detection.identity = identity;
                detection.buffered = bytes.to_vec();
                return Err(ErrorKind::Interrupted.into());
            }
            (Transport::Tls, Some(identity)) => {
                self.detection = None;
                self.inner.accept_tls(identity)?;
                self.inner.feed(bytes)?;
                return Err(ErrorKind::Interrupted.into());
            }
            // Without a certificate, TLS bytes go to the protocol parser, which rejects them.
            (Transport::Plain | Transport::Tls, _) => {}
        }
        let allows_plaintext = detection.allows_plaintext;
        self.detection = None;
        if allows_plaintext { Ok(len) } else { Err(ErrorKind::PermissionDenied.into()) }
    }
}

impl<S: Read + Write> Write for DetectingStream<S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.inner.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

#[cfg(test)]
mod tests;
