//! A plaintext or TLS stream that behaves like the underlying socket, which may be blocking or non-blocking.
//!
//! A write may succeed even though the socket cannot take the data yet. Further writes block until that data is sent,
//! so at most one TLS record is buffered. After the last write, the caller must call `flush` until nothing is buffered.

use std::io::{self, ErrorKind, Read, Write};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, Connection, ServerConfig, ServerConnection};

use super::error::describe;
use crate::limits;

released_paths!(tls::stream);

/// A socket with an optional TLS session.
#[derive(Debug)]
pub struct MaybeTlsStream<S> {
    pub socket: S,
    tls: Option<Box<Connection>>,
}

impl<S> MaybeTlsStream<S> {
    /// Creates a plaintext stream.
    pub fn plain(socket: S) -> MaybeTlsStream<S> {
        MaybeTlsStream { socket, tls: None }
    }

    /// Creates a client-side TLS stream.
    ///
    /// # Errors
    /// Fails if the TLS configuration is inconsistent.
    pub fn client(socket: S, config: Arc<ClientConfig>, name: ServerName<'static>) -> io::Result<MaybeTlsStream<S>> {
        let tls = ClientConnection::new(config, name).map_err(io::Error::other)?;
        Ok(MaybeTlsStream { socket, tls: Some(bounded(tls.into())) })
    }

    /// Switches to TLS as the server.
    ///
    /// # Errors
    /// Fails if the TLS configuration is inconsistent.
    pub fn accept_tls(&mut self, config: Arc<ServerConfig>) -> io::Result<()> {
        let tls = ServerConnection::new(config).map_err(io::Error::other)?;
        self.tls = Some(bounded(tls.into()));
        Ok(())
    }

    #[must_use]
    pub fn is_tls(&self) -> bool {
        self.tls.is_some()
    }

    /// Returns whether the TLS handshake is still in progress.
    #[must_use]
    pub fn is_handshaking(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.is_handshaking())
    }

    /// Returns whether output is buffered that the socket has not accepted yet.
    #[must_use]
    pub fn has_buffered_output(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.wants_write())
    }
}

impl<S: Read + Write> MaybeTlsStream<S> {
    /// Processes bytes that the caller has already read from the socket. `bytes` must contain only the start of a
    /// handshake, because this method has nowhere to put application data.
    ///
    /// # Errors
    /// Fails if the bytes are not valid TLS.
    pub fn feed(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        let Some(tls) = &mut self.tls else { return Ok(()) };
        while !bytes.is_empty() {
            tls.read_tls(&mut bytes)?;
            advance(tls, &mut self.socket)?;
        }
        Ok(())
    }

    /// Sends `close_notify`, so that the peer can distinguish a clean close from a truncated connection.
    pub fn finish(&mut self) {
        if let Some(tls) = &mut self.tls {
            tls.send_close_notify();
            // All earlier output has already been written. If the socket has failed since then, the alert is not
            // needed.
            let _ = write_pending(tls, &mut self.socket);
        }
    }
}

impl<S: Read + Write> Read for MaybeTlsStream<S> {
    /// Reads like the socket. [`ErrorKind::Interrupted`] means that the received bytes were not application data, and
    /// the caller should read again.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let Some(tls) = &mut self.tls else { return self.socket.read(out) };
        if let Some(read) = decrypted(tls, out) {
            return read;
        }
        // Flush first, since the peer may be waiting for our buffered output. The read below reports any socket error.
        let _ = write_pending(tls, &mut self.socket);
        tls.read_tls(&mut self.socket)?;
        advance(tls, &mut self.socket)?;
        decrypted(tls, out).unwrap_or_else(|| Err(ErrorKind::Interrupted.into()))
    }
}

impl<S: Read + Write> Write for MaybeTlsStream<S> {
    /// Writes like the socket. Accepted bytes may remain buffered: see [`MaybeTlsStream::has_buffered_output`].
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(tls) = &mut self.tls else { return self.socket.write(bytes) };
        write_pending(tls, &mut self.socket)?;
        match tls.writer().write(bytes)? {
            // This happens only if the buffer fills up during the handshake, which is rare because callers send very
            // little at that stage.
            0 if !bytes.is_empty() => Err(ErrorKind::WouldBlock.into()),
            accepted => {
                // The TLS layer has accepted the bytes even if this write fails. The next call reports the error.
                let _ = write_pending(tls, &mut self.socket);
                Ok(accepted)
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.tls {
            None => self.socket.flush(),
            Some(tls) => write_pending(tls, &mut self.socket),
        }
    }
}

fn bounded(mut tls: Connection) -> Box<Connection> {
    tls.set_buffer_limit(Some(limits::TLS_HELD_BYTES_MAX));
    Box::new(tls)
}

/// Reads buffered plaintext. Returns `None` if there is none.
fn decrypted(tls: &mut Connection, out: &mut [u8]) -> Option<io::Result<usize>> {
    match tls.reader().read(out) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => None,
        // The peer closed without `close_notify`. Treating this as a normal EOF is safe: frames and requests are
        // self-delimiting, so a truncated one is never mistaken for a complete one.
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => Some(Ok(0)),
        read => Some(read),
    }
}

/// Processes received records and sends any resulting output, including the alert after an error.
fn advance(tls: &mut Connection, socket: &mut impl Write) -> io::Result<()> {
    let advanced = tls.process_new_packets();
    let _ = write_pending(tls, socket);
    advanced.map(drop).map_err(|error| io::Error::new(ErrorKind::InvalidData, describe(&error)))
}

fn write_pending(tls: &mut Connection, socket: &mut impl Write) -> io::Result<()> {
    while tls.wants_write() {
        match tls.write_tls(socket) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
