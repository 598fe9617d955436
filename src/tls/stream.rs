//! A connection that is plain or TLS, and looks like its socket. It works with a socket that blocks and with one that doesn't.
//!
//! TLS takes bytes that the socket may not take yet. It takes no others before those are gone, so a connection holds one record at most,
//! and whoever has nothing more to write calls `flush` until nothing is held.

use std::io::{self, ErrorKind, Read, Write};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, Connection, ServerConfig, ServerConnection};

use super::error::explain;
use crate::limits;

/// A socket, and what encrypts if anything does.
#[derive(Debug)]
pub struct Stream<S> {
    pub socket: S,
    tls: Option<Box<Connection>>,
}

impl<S> Stream<S> {
    /// One without TLS.
    pub fn plain(socket: S) -> Stream<S> {
        Stream { socket, tls: None }
    }

    /// A client's side.
    ///
    /// # Errors
    /// If the parameters don't fit together.
    pub fn client(socket: S, config: Arc<ClientConfig>, name: ServerName<'static>) -> io::Result<Stream<S>> {
        let tls = ClientConnection::new(config, name).map_err(io::Error::other)?;
        Ok(Stream { socket, tls: Some(bounded(tls.into())) })
    }

    /// Goes on with TLS, as a server.
    ///
    /// # Errors
    /// If the parameters don't fit together.
    pub fn begin(&mut self, config: Arc<ServerConfig>) -> io::Result<()> {
        let tls = ServerConnection::new(config).map_err(io::Error::other)?;
        self.tls = Some(bounded(tls.into()));
        Ok(())
    }

    #[must_use]
    pub fn is_tls(&self) -> bool {
        self.tls.is_some()
    }

    /// Whether the sides haven't agreed on keys yet.
    #[must_use]
    pub fn is_shaking(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.is_handshaking())
    }

    /// Whether bytes are held that the socket has not taken.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.wants_write())
    }
}

impl<S: Read + Write> Stream<S> {
    /// Takes bytes that somebody else has read from the socket. No more than the beginning of a handshake: there is no place for data.
    ///
    /// # Errors
    /// What is wrong with them.
    pub fn feed(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        let Some(tls) = &mut self.tls else { return Ok(()) };
        while !bytes.is_empty() {
            tls.read_tls(&mut bytes)?;
            advance(tls, &mut self.socket)?;
        }
        Ok(())
    }

    /// Says that nothing more will be written. The other side can then tell an end from a connection that was cut.
    pub fn finish(&mut self) {
        if let Some(tls) = &mut self.tls {
            tls.send_close_notify();
            // The socket has just taken everything before these few bytes; if it is broken, nobody misses them.
            let _ = push(tls, &mut self.socket);
        }
    }
}

impl<S: Read + Write> Read for Stream<S> {
    /// As the socket does it. [`ErrorKind::Interrupted`] says that bytes came which were none of the data: read again.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let Some(tls) = &mut self.tls else { return self.socket.read(out) };
        if let Some(read) = decrypted(tls, out) {
            return read;
        }
        // The other side may be waiting for what is held. Whether the socket is broken is found by reading.
        let _ = push(tls, &mut self.socket);
        tls.read_tls(&mut self.socket)?;
        advance(tls, &mut self.socket)?;
        decrypted(tls, out).unwrap_or_else(|| Err(ErrorKind::Interrupted.into()))
    }
}

impl<S: Read + Write> Write for Stream<S> {
    /// As the socket does it. What is taken may be held: see [`Stream::holds`].
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(tls) = &mut self.tls else { return self.socket.write(bytes) };
        push(tls, &mut self.socket)?;
        match tls.writer().write(bytes)? {
            // Only before the handshake is done, and nobody has that much to say then.
            0 if !bytes.is_empty() => Err(ErrorKind::WouldBlock.into()),
            taken => {
                // These bytes are taken, whatever becomes of them now; the next call tells.
                let _ = push(tls, &mut self.socket);
                Ok(taken)
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.tls {
            None => self.socket.flush(),
            Some(tls) => push(tls, &mut self.socket),
        }
    }
}

fn bounded(mut tls: Connection) -> Box<Connection> {
    tls.set_buffer_limit(Some(limits::TLS_HELD_BYTES_MAX));
    Box::new(tls)
}

/// What was decrypted and not read; `None` if there is nothing now.
fn decrypted(tls: &mut Connection, out: &mut [u8]) -> Option<io::Result<usize>> {
    match tls.reader().read(out) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => None,
        // Cut off without a word. Frames and requests say by themselves whether they are whole.
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => Some(Ok(0)),
        read => Some(read),
    }
}

/// Makes what it can of the bytes that came, and sends what that asks for: also after an error, of which the other side is told.
fn advance(tls: &mut Connection, socket: &mut impl Write) -> io::Result<()> {
    let advanced = tls.process_new_packets();
    let _ = push(tls, socket);
    advanced.map(drop).map_err(|error| io::Error::new(ErrorKind::InvalidData, explain(&error)))
}

fn push(tls: &mut Connection, socket: &mut impl Write) -> io::Result<()> {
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
