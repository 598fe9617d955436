//! A TCP connection to another server: its socket, buffers and state.

use std::io::{ErrorKind, Read};
use std::net::SocketAddr;

use mio::net::TcpStream;

use super::handshake::PeerHandshake;
use crate::limits;
use crate::protocol::wire::encryption::LinkCipher;
use crate::server::buffer::Buffer;
use crate::server::clients::connection::{ReadStatus, SendStatus, write};
use crate::types::{Boot, ConnId, DirectoryId, ServerId, Tick};

/// The state of a link.
#[derive(Debug)]
pub enum LinkState {
    /// The TCP connection to this server is being established.
    Connecting(ServerId),
    /// The handshake is in progress. Holds the dialed server if this side initiated the link.
    Shaking(Option<ServerId>, PeerHandshake),
    /// The link is established.
    Up {
        /// The peer.
        server: ServerId,
        /// The peer's data directory.
        directory: DirectoryId,
        /// The boot count of that directory.
        boot: Boot,
    },
    /// A rejection is being sent.
    Closing,
}

/// A connection to another server.
#[derive(Debug)]
pub struct PeerLink {
    /// The connection id, unique within this process.
    pub id: ConnId,
    /// The socket.
    pub stream: TcpStream,
    /// The remote address.
    pub address: SocketAddr,
    /// The state of the link.
    pub phase: LinkState,
    /// Received bytes that do not form a complete frame yet.
    pub input: Buffer,
    /// Frames waiting to be sent.
    pub output: Buffer,
    /// The cipher and the record currently being sent, or `None` if the link is not encrypted. The next record is
    /// encrypted only after the current one has been written, so a burst is never buffered as both plaintext and
    /// ciphertext.
    cipher: Option<(LinkCipher, Buffer)>,
    /// Whether the socket may be readable.
    pub readable: bool,
    /// Whether the socket may be writable.
    pub writable: bool,
    /// When data was last received.
    pub heard: Tick,
}

impl PeerLink {
    /// Wraps a new connection.
    #[must_use]
    pub fn new(id: ConnId, stream: TcpStream, address: SocketAddr, phase: LinkState, now: Tick) -> PeerLink {
        let writable = !matches!(phase, LinkState::Connecting(_));
        PeerLink {
            id,
            stream,
            address,
            phase,
            input: Buffer::retaining(limits::LINK_BYTES_RETAINED),
            output: Buffer::retaining(limits::LINK_BYTES_RETAINED),
            cipher: None,
            readable: false,
            writable,
            heard: now,
        }
    }

    /// Returns the dialed server while an outgoing link is being established.
    #[must_use]
    pub fn dialed(&self) -> Option<ServerId> {
        match self.phase {
            LinkState::Connecting(server) => Some(server),
            LinkState::Shaking(server, _) => server,
            LinkState::Up { .. } | LinkState::Closing => None,
        }
    }

    /// Returns the peer if the link is established.
    #[must_use]
    pub fn server(&self) -> Option<ServerId> {
        match self.phase {
            LinkState::Up { server, .. } => Some(server),
            _ => None,
        }
    }

    /// Enables encryption for all further output and input, including input that is already buffered.
    ///
    /// # Errors
    /// Returns the reason if the link must be closed.
    pub fn enable_encryption(&mut self, cipher: LinkCipher) -> Result<(), String> {
        let mut plain = Buffer::retaining(limits::LINK_BYTES_RETAINED);
        // The final handshake frames are still sent in plaintext.
        plain.extend(self.output.pending());
        self.output.consume(plain.len());
        self.cipher = Some((cipher, plain));
        let rest = self.input.pending().to_vec();
        self.input.consume(rest.len());
        self.receive(&rest)
    }

    /// Appends received bytes to the input, decrypting them if necessary.
    ///
    /// # Errors
    /// Returns the reason if the link must be closed.
    pub fn receive(&mut self, bytes: &[u8]) -> Result<(), String> {
        match &mut self.cipher {
            _ if matches!(self.phase, LinkState::Closing) => {}
            Some((cipher, _)) => cipher.decrypt(bytes, self.input.append_target())?,
            None => self.input.extend(bytes),
        }
        Ok(())
    }

    /// Reads once into `scratch`.
    pub fn read(&mut self, scratch: &mut [u8], now: Tick) -> ReadStatus {
        loop {
            match self.stream.read(scratch) {
                Ok(0) => return ReadStatus::Closed,
                Ok(n) => {
                    // Even a partial record shows that the peer is alive. On a slow link, receiving a whole record may
                    // take longer than the timeout.
                    self.heard = now;
                    return ReadStatus::Bytes(n);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.readable = false;
                    return ReadStatus::Drained;
                }
                Err(_) => return ReadStatus::Closed,
            }
        }
    }

    /// Writes as much as the socket accepts.
    pub fn send(&mut self) -> SendStatus {
        while self.writable && !self.is_flushed() {
            let ready = match &mut self.cipher {
                None => &mut self.output,
                Some((cipher, record)) => {
                    if record.is_empty() {
                        let Some(n) = cipher.encrypt(self.output.pending(), record.append_target()) else {
                            return SendStatus::Broken;
                        };
                        self.output.consume(n);
                    }
                    record
                }
            };
            match write(&mut self.stream, ready.pending()) {
                Ok(n) => ready.consume(n),
                Err(SendStatus::Blocked) => self.writable = false,
                Err(sent) => return sent,
            }
        }
        if self.is_flushed() { SendStatus::All } else { SendStatus::Blocked }
    }

    /// Returns whether all output has been written to the socket.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.output.is_empty() && self.cipher.as_ref().is_none_or(|(_, record)| record.is_empty())
    }

    /// Returns whether the non-blocking connect has completed.
    ///
    /// # Errors
    /// Returns the OS error if it failed.
    pub fn connected(&self) -> std::io::Result<bool> {
        if let Some(error) = self.stream.take_error()? {
            return Err(error);
        }
        let other = match self.stream.peer_addr() {
            Ok(address) => address,
            Err(error) if error.kind() == ErrorKind::NotConnected => return Ok(false),
            Err(error) => return Err(error),
        };
        // The kernel may choose the dialed port as the local port, which connects the socket to itself.
        if self.stream.local_addr()? == other {
            return Err(ErrorKind::ConnectionRefused.into());
        }
        Ok(true)
    }
}
