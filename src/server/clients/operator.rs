//! The server's side of the [operator channel](crate::protocol::wire::operator): its handshake and its record layer.

use std::io::{self, ErrorKind, Read, Write};

use mio::net::TcpStream;
use socket2::SockRef;

use super::connection::{Connection, ConnectionState};
use super::dispatch::Dispatch;
use crate::config::Secret;
use crate::limits;
use crate::node::Node;
use crate::protocol::ClientProtocol;
use crate::protocol::wire::encryption::LinkCipher;
use crate::protocol::wire::frame::Split;
use crate::protocol::wire::operator::{self, PREAMBLE, Rejection};
use crate::server::buffer::Buffer;
use crate::types::Now;

/// The share of an iteration's query budget that a handshake uses. It costs about as much as a TLS handshake.
const HANDSHAKE_COST: usize = limits::CLIENT_QUERIES_PER_ITERATION / limits::CLIENT_HANDSHAKE_READS_PER_ITERATION;

/// Returns whether the client has opened its connection with the handshake of the operator channel.
pub(super) fn is_offered(conn: &Connection<TcpStream>) -> bool {
    conn.state == ConnectionState::New
        && matches!(conn.conversation, ClientProtocol::Native(_))
        && !conn.stream.is_tls()
        && conn.input.pending().starts_with(&PREAMBLE)
}

/// Responds to the client's offer once it is complete, and encrypts the connection if the offer matches a secret.
pub(super) fn handshake(conn: &mut Connection<TcpStream>, node: &mut Node, now: Now) -> Dispatch {
    let input = conn.input.pending();
    let body = match operator::split_message(input) {
        Some(Split::Incomplete) => return Dispatch::Incomplete,
        // Bytes after the offer are not encrypted, so they must never be taken for the operator's requests.
        Some(Split::Complete { body, consumed }) if consumed == input.len() => body,
        _ => return Dispatch::Invalid("malformed handshake for the operator channel".to_owned()),
    };
    let mut response = Vec::new();
    let (cluster, secrets) = node.cluster_credentials();
    let accepted = if secrets.is_empty() {
        Err(Rejection::NoSecret)
    } else if !node.may_prove_secret(now.tick, conn.origin) {
        Err(Rejection::TooManyTries)
    } else {
        let cipher = operator::accept(cluster, secrets, body, &mut response);
        if cipher.is_none() {
            node.record_wrong_secret(now, conn.origin);
        }
        cipher.ok_or(Rejection::WrongSecret)
    };
    conn.input.consume(conn.input.len());
    let dispatch = match accepted {
        Ok(cipher) => {
            conn.stream.encrypt(RecordLayer::new(cipher, response.len(), node.cluster_credentials().1));
            Dispatch::Consumed { cost: HANDSHAKE_COST }
        }
        Err(rejection) => {
            operator::reject(rejection, &mut response);
            Dispatch::Invalid("the operator channel was rejected".to_owned())
        }
    };
    conn.queue_bytes(&response);
    dispatch
}

/// Lifts the limit on the socket's send buffer, which would slow a backup to one small buffer per round trip.
pub(super) fn widen(socket: &TcpStream) {
    let _ = SockRef::from(socket).set_send_buffer_size(limits::OPERATOR_SOCKET_BYTES);
}

/// Encrypts and decrypts the bytes of a non-blocking socket. Like the TLS layer, it buffers at most one outgoing record.
#[derive(Debug)]
pub(super) struct RecordLayer {
    cipher: LinkCipher,
    /// The secrets at the time of the handshake. The client has proved one of them.
    secrets: Vec<Secret>,
    /// The number of bytes of the handshake response that are still to be written. They are not encrypted.
    handshake_bytes: usize,
    decrypted: Buffer,
    encrypted: Buffer,
}

impl RecordLayer {
    fn new(cipher: LinkCipher, handshake_bytes: usize, secrets: &[Secret]) -> RecordLayer {
        let encrypted = Buffer::retaining(2 * limits::RECORD_BYTES_MAX as u32);
        RecordLayer { cipher, secrets: secrets.to_vec(), handshake_bytes, decrypted: Buffer::default(), encrypted }
    }

    /// Returns whether the proof still holds. A client can delay its hello until after its secret has been removed.
    pub fn proves_one_of(&self, current: &[Secret]) -> bool {
        self.secrets.iter().all(|secret| current.contains(secret))
    }

    pub fn has_buffered_output(&self) -> bool {
        !self.encrypted.is_empty()
    }

    /// Reads like the socket. [`ErrorKind::Interrupted`] means that no record is complete yet.
    pub fn read(&mut self, socket: &mut impl Read, out: &mut [u8]) -> io::Result<usize> {
        if self.decrypted.is_empty() {
            let n = socket.read(out)?;
            if n == 0 {
                return Ok(0);
            }
            let decrypted = self.cipher.decrypt(&out[..n], self.decrypted.append_target());
            decrypted.map_err(|text| io::Error::new(ErrorKind::InvalidData, text))?;
        }
        let n = self.decrypted.pending().read(out)?;
        self.decrypted.consume(n);
        if n == 0 { Err(ErrorKind::Interrupted.into()) } else { Ok(n) }
    }

    pub fn write(&mut self, socket: &mut impl Write, bytes: &[u8]) -> io::Result<usize> {
        if self.handshake_bytes > 0 {
            let n = socket.write(&bytes[..bytes.len().min(self.handshake_bytes)])?;
            self.handshake_bytes -= n;
            return Ok(n);
        }
        self.flush(socket)?;
        let n = self.cipher.encrypt(bytes, self.encrypted.append_target()).ok_or(ErrorKind::BrokenPipe)?;
        // The bytes are accepted even if this write fails. The next call reports the error.
        let _ = self.flush(socket);
        Ok(n)
    }

    pub fn flush(&mut self, socket: &mut impl Write) -> io::Result<()> {
        while self.has_buffered_output() {
            match socket.write(self.encrypted.pending()) {
                Ok(0) => return Err(ErrorKind::WriteZero.into()),
                Ok(n) => self.encrypted.consume(n),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
