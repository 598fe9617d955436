//! A plaintext or TLS stream that behaves like the underlying socket, which may be blocking or non-blocking.
//!
//! A write may succeed even though the socket cannot take the data yet. Further writes block until that data is sent,
//! so at most one TLS record is buffered. After the last write, the caller must call `flush` until nothing is buffered.

use std::io::{self, ErrorKind, Read, Write};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, ServerConfig};

use super::error::{describe, plaintext_rejection};
use super::server_session::ServerSession;
use crate::limits;

released_paths!(tls::stream);

/// A socket with an optional TLS session.
#[derive(Debug)]
pub struct MaybeTlsStream<S> {
    pub socket: S,
    session: Session,
}

#[derive(Debug)]
enum Session {
    Plain,
    Client(Box<ClientConnection>),
    Server(Box<ServerSession>),
}

impl<S> MaybeTlsStream<S> {
    /// Creates a plaintext stream.
    pub fn plain(socket: S) -> MaybeTlsStream<S> {
        MaybeTlsStream { socket, session: Session::Plain }
    }

    /// Creates a client-side TLS stream.
    ///
    /// # Errors
    /// Fails if the TLS configuration is inconsistent.
    pub fn client(socket: S, config: Arc<ClientConfig>, name: ServerName<'static>) -> io::Result<MaybeTlsStream<S>> {
        let mut tls = ClientConnection::new(config, name).map_err(io::Error::other)?;
        tls.set_buffer_limit(Some(limits::TLS_HELD_BYTES_MAX));
        Ok(MaybeTlsStream { socket, session: Session::Client(tls.into()) })
    }

    /// Switches to TLS as the server.
    ///
    /// # Errors
    /// Fails if the TLS configuration is inconsistent.
    pub fn accept_tls(&mut self, config: Arc<ServerConfig>) -> io::Result<()> {
        self.session = Session::Server(ServerSession::new(config)?.into());
        Ok(())
    }

    #[must_use]
    pub fn is_tls(&self) -> bool {
        !matches!(self.session, Session::Plain)
    }

    /// Returns whether the TLS handshake is still in progress.
    #[must_use]
    pub fn is_handshaking(&self) -> bool {
        match &self.session {
            Session::Plain => false,
            Session::Client(tls) => tls.is_handshaking(),
            Session::Server(session) => session.is_handshaking(),
        }
    }

    /// Returns whether the last read, which returned bytes, has taken all that had arrived. `is_short` says whether it left
    /// space in its buffer.
    pub(crate) fn is_drained(&self, is_short: bool) -> bool {
        match &self.session {
            Session::Plain => is_short,
            Session::Client(_) => false,
            Session::Server(session) => session.is_drained(),
        }
    }

    /// Returns whether output is buffered that the socket has not accepted yet.
    #[must_use]
    pub fn has_buffered_output(&self) -> bool {
        match &self.session {
            Session::Plain => false,
            Session::Client(tls) => tls.wants_write(),
            Session::Server(session) => session.has_buffered_output(),
        }
    }
}

impl<S: Read + Write> MaybeTlsStream<S> {
    /// Processes bytes that the caller has already read from the socket. `bytes` must contain only the start of a
    /// handshake, because this method has nowhere to put application data.
    ///
    /// # Errors
    /// Fails if the bytes are not valid TLS.
    pub fn feed(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        let tls = match &mut self.session {
            Session::Plain => return Ok(()),
            Session::Server(session) => return session.feed(&mut self.socket, bytes),
            Session::Client(tls) => tls,
        };
        while !bytes.is_empty() {
            tls.read_tls(&mut bytes)?;
            advance(tls, &mut self.socket)?;
        }
        Ok(())
    }

    /// Sends `close_notify`, so that the peer can distinguish a clean close from a truncated connection.
    pub fn finish(&mut self) {
        match &mut self.session {
            Session::Plain => {}
            Session::Server(session) => session.finish(&mut self.socket),
            Session::Client(tls) => {
                tls.send_close_notify();
                // If the socket has failed, the alert is not needed.
                let _ = write_pending(tls, &mut self.socket);
            }
        }
    }
}

impl<S: Read + Write> Read for MaybeTlsStream<S> {
    /// Reads like the socket. [`ErrorKind::Interrupted`] means that the received bytes were not application data, and
    /// the caller should read again.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let tls = match &mut self.session {
            Session::Plain => return self.socket.read(out),
            Session::Server(session) => return session.read(&mut self.socket, out),
            Session::Client(tls) => tls,
        };
        if let Some(read) = decrypted(tls, out) {
            return read;
        }
        // Flush first, since the peer may be waiting for our buffered output. The read below reports any socket error.
        let _ = write_pending(tls, &mut self.socket);
        if tls.protocol_version().is_some() {
            tls.read_tls(&mut self.socket)?;
        } else {
            read_first_response(tls, &mut self.socket)?;
        }
        advance(tls, &mut self.socket)?;
        decrypted(tls, out).unwrap_or_else(|| Err(ErrorKind::Interrupted.into()))
    }
}

impl<S: Read + Write> Write for MaybeTlsStream<S> {
    /// Writes like the socket. Accepted bytes may remain buffered: see [`MaybeTlsStream::has_buffered_output`].
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let tls = match &mut self.session {
            Session::Plain => return self.socket.write(bytes),
            Session::Server(session) => return session.write(&mut self.socket, bytes),
            Session::Client(tls) => tls,
        };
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
        match &mut self.session {
            Session::Plain => self.socket.flush(),
            Session::Server(session) => session.flush(&mut self.socket),
            Session::Client(tls) => write_pending(tls, &mut self.socket),
        }
    }
}

/// Reads the response to the client's hello, which a server without capacity sends in plaintext.
fn read_first_response(tls: &mut ClientConnection, socket: &mut impl Read) -> io::Result<()> {
    // `read_tls` accepts this much at once.
    let mut chunk = [0; 512];
    let count = socket.read(&mut chunk)?;
    let mut bytes = chunk.get(..count).unwrap_or_default();
    plaintext_rejection(bytes)
        .map_or_else(|| tls.read_tls(&mut bytes).map(drop), |reason| Err(io::Error::other(reason)))
}

/// Reads buffered plaintext. Returns `None` if there is none.
fn decrypted(tls: &mut ClientConnection, out: &mut [u8]) -> Option<io::Result<usize>> {
    match tls.reader().read(out) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => None,
        // The peer closed without `close_notify`. Treating this as a normal EOF is safe: frames and requests are
        // self-delimiting, so a truncated one is never mistaken for a complete one.
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => Some(Ok(0)),
        read => Some(read),
    }
}

/// Processes received records and sends any resulting output, including the alert after an error.
fn advance(tls: &mut ClientConnection, socket: &mut impl Write) -> io::Result<()> {
    let advanced = tls.process_new_packets();
    let _ = write_pending(tls, socket);
    advanced.map(drop).map_err(|error| io::Error::new(ErrorKind::InvalidData, describe(&error)))
}

fn write_pending(tls: &mut ClientConnection, socket: &mut impl Write) -> io::Result<()> {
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
