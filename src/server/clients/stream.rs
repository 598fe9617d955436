//! Detects TLS or plaintext from a client's first bytes, so that every client port accepts both. The native port also
//! accepts the operator channel, which has its own encryption.

use std::io::{self, ErrorKind, Read, Write};
use std::net::IpAddr;
use std::sync::Arc;

use rustls::ServerConfig;

use super::record_layer::RecordLayer;
use crate::protocol::wire::operator::PREAMBLE;
pub use crate::server::tls_settings::TlsSettings;
use crate::tls;

/// A client socket that detects whether the client uses TLS.
#[derive(Debug)]
pub struct DetectingStream<S> {
    inner: tls::stream::MaybeTlsStream<S>,
    /// The detection state. `None` once the transport is known.
    detection: Option<Box<Detection>>,
    /// Present once the handshake of the operator channel has succeeded.
    records: Option<Box<RecordLayer>>,
}

/// Detection state for a client that has not sent enough bytes yet.
#[derive(Debug)]
struct Detection {
    identity: Option<Arc<ServerConfig>>,
    allows_plaintext: bool,
    allows_operator_channel: bool,
    /// The bytes received so far, kept until the transport is known.
    buffered: Vec<u8>,
}

/// The transport that a client's first bytes indicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Transport {
    /// More bytes are needed.
    Unknown,
    Tls,
    OperatorChannel,
    Plain,
}

/// Detects the transport from a client's first bytes. A TLS record starts with the bytes 22, 3 and a small nonzero
/// number. A native client starts with the length of its hello as a little-endian `u32`. A hello is short, so the third
/// byte is always 0. An HTTP request starts with a letter.
fn detect_transport(bytes: &[u8]) -> Transport {
    match bytes {
        [] | [22] | [22, 3] => Transport::Unknown,
        [22, 3, 1..=4, ..] => Transport::Tls,
        _ if bytes.starts_with(&PREAMBLE) => Transport::OperatorChannel,
        _ if PREAMBLE.starts_with(bytes) => Transport::Unknown,
        _ => Transport::Plain,
    }
}

impl<S> DetectingStream<S> {
    /// Wraps a socket newly accepted from `from`.
    pub fn new(socket: S, from: IpAddr, encryption: &TlsSettings) -> DetectingStream<S> {
        let (identity, allows_plaintext) = (encryption.identity.clone(), encryption.plain.allows(from));
        // Skip detection if plaintext is the only option.
        let is_plaintext_only = identity.is_none() && allows_plaintext;
        let detection = Detection { identity, allows_plaintext, allows_operator_channel: false, buffered: Vec::new() };
        let detection = (!is_plaintext_only).then(|| detection.into());
        DetectingStream { inner: tls::stream::MaybeTlsStream::plain(socket), detection, records: None }
    }

    /// Sets whether the handshake of the operator channel is passed on even if plaintext is not allowed.
    pub(super) fn with_operator_channel(mut self, is_allowed: bool) -> DetectingStream<S> {
        if let Some(detection) = &mut self.detection {
            detection.allows_operator_channel = is_allowed;
        }
        self
    }

    /// Turns a plaintext stream into an operator channel.
    pub(super) fn encrypt(&mut self, records: RecordLayer) {
        self.records = Some(records.into());
    }

    pub(super) fn operator_channel(&self) -> Option<&RecordLayer> {
        self.records.as_deref()
    }

    pub(super) fn is_tls(&self) -> bool {
        self.inner.is_tls()
    }

    /// See [`MaybeTlsStream::is_drained`](tls::stream::MaybeTlsStream::is_drained).
    pub(super) fn is_drained(&self, is_short: bool) -> bool {
        self.records.is_none() && self.inner.is_drained(is_short)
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
        self.inner.has_buffered_output() || self.records.as_ref().is_some_and(|records| records.has_buffered_output())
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
        if let Some(records) = &mut self.records {
            return records.read(&mut self.inner.socket, out);
        }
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
            (Transport::OperatorChannel, _) => detection.allows_plaintext |= detection.allows_operator_channel,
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
        match &mut self.records {
            Some(records) => records.write(&mut self.inner.socket, bytes),
            None => self.inner.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.records {
            Some(records) => records.flush(&mut self.inner.socket),
            None => self.inner.flush(),
        }
    }
}

#[cfg(test)]
mod tests;
