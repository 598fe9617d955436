//! The encryption of an [operator channel](crate::protocol::wire::operator) after its handshake.

use std::io::{self, ErrorKind, Read, Write};

use crate::config::Secret;
use crate::limits;
use crate::protocol::wire::encryption::LinkCipher;
use crate::server::buffer::Buffer;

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
    pub fn new(cipher: LinkCipher, handshake_bytes: usize, secrets: &[Secret]) -> RecordLayer {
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
