//! Detects TLS or plaintext from a client's first bytes, so that every client port accepts both.

use std::io::{self, ErrorKind, Read, Write};
use std::net::IpAddr;
use std::sync::Arc;

use rustls::ServerConfig;

use crate::config::PlainFrom;
use crate::tls;

/// The TLS settings for client connections.
#[derive(Clone, Debug)]
pub struct Encryption {
    /// The TLS server configuration. `None` if TLS is disabled.
    pub identity: Option<Arc<ServerConfig>>,
    pub plain: PlainFrom,
}

/// A client socket that detects whether the client uses TLS.
#[derive(Debug)]
pub struct Stream<S> {
    inner: tls::stream::Stream<S>,
    /// Present until TLS or plaintext has been detected.
    newcomer: Option<Box<Newcomer>>,
}

/// Detection state for a client that has not sent enough bytes yet.
#[derive(Debug)]
struct Newcomer {
    identity: Option<Arc<ServerConfig>>,
    may_be_plain: bool,
    /// Buffered until TLS or plaintext is detected.
    held: Vec<u8>,
}

/// The transport that a client's first bytes indicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Speech {
    /// More bytes are needed.
    Unknown,
    Tls,
    Plain,
}

/// A TLS record starts with 22, 3 and a small nonzero number. A native client starts with the length of its hello as
/// four little-endian bytes, and a hello is so short that the third is 0. HTTP starts with a letter.
fn speech(bytes: &[u8]) -> Speech {
    match bytes {
        [] | [22] | [22, 3] => Speech::Unknown,
        [22, 3, 1..=4, ..] => Speech::Tls,
        _ => Speech::Plain,
    }
}

impl<S> Stream<S> {
    /// Wraps a socket newly accepted from `from`.
    pub fn new(socket: S, from: IpAddr, encryption: &Encryption) -> Stream<S> {
        let (identity, may_be_plain) = (encryption.identity.clone(), encryption.plain.allows(from));
        // Skip detection if plaintext is the only option.
        let is_open = identity.is_none() && may_be_plain;
        let newcomer = (!is_open).then(|| Newcomer { identity, may_be_plain, held: Vec::new() }.into());
        Stream { inner: tls::stream::Stream::plain(socket), newcomer }
    }

    pub fn socket(&mut self) -> &mut S {
        &mut self.inner.socket
    }

    /// Returns whether the next read may have to do the work of a TLS handshake.
    #[must_use]
    pub fn is_shaking(&self) -> bool {
        self.newcomer.is_some() || self.inner.is_shaking()
    }

    /// Returns whether written bytes are still buffered. [`Write::flush`] sends them.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.inner.holds()
    }
}

impl<S: Read + Write> Stream<S> {
    /// Signals the end of output.
    pub fn finish(&mut self) {
        self.inner.finish();
    }
}

impl<S: Read + Write> Read for Stream<S> {
    /// Reads like the socket, with two special errors. [`ErrorKind::Interrupted`] means that the received bytes were
    /// not application data. [`ErrorKind::PermissionDenied`] means that the client must use TLS.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let Some(newcomer) = &mut self.newcomer else { return self.inner.read(out) };
        let held = newcomer.held.len();
        let Some((front, room)) = out.split_at_mut_checked(held).filter(|(_, room)| !room.is_empty()) else {
            return Err(ErrorKind::InvalidInput.into());
        };
        front.copy_from_slice(&newcomer.held);
        let came = match self.inner.socket.read(room)? {
            0 => return Ok(0),
            read => held + read,
        };
        let bytes = out.get(..came).unwrap_or_default();
        match (speech(bytes), newcomer.identity.take()) {
            (Speech::Unknown, identity) => {
                newcomer.identity = identity;
                newcomer.held = bytes.to_vec();
                return Err(ErrorKind::Interrupted.into());
            }
            (Speech::Tls, Some(identity)) => {
                self.newcomer = None;
                self.inner.begin(identity)?;
                self.inner.feed(bytes)?;
                return Err(ErrorKind::Interrupted.into());
            }
            // Without a certificate, TLS bytes go to the protocol parser, which rejects them.
            (Speech::Plain | Speech::Tls, _) => {}
        }
        let may_be_plain = newcomer.may_be_plain;
        self.newcomer = None;
        if may_be_plain { Ok(came) } else { Err(ErrorKind::PermissionDenied.into()) }
    }
}

impl<S: Read + Write> Write for Stream<S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.inner.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

#[cfg(test)]
mod tests;
