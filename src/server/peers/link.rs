//! A TCP connection to another server: its socket, buffers and state.

use std::io::{ErrorKind, Read};
use std::net::SocketAddr;
use std::time::Duration;

use mio::net::TcpStream;
use mio::{Interest, Token};
use socket2::SockRef;

use super::handshake::{HandshakeParams, PeerHandshake};
use crate::limits;
use crate::protocol::wire::encryption::LinkCipher;
use crate::server::LoopContext;
use crate::server::buffer::Buffer;
use crate::server::clients::connection::{ReadStatus, SendStatus, write};
use crate::types::{Boot, ConnId, DirectoryId, ServerId, Span, Tick};
use crate::util::tcp::start_connect;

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
    /// Whether the end of the input would cause another readiness event. If so, a short read has drained the socket.
    pub(super) awaits_hangup: bool,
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
            awaits_hangup: false,
            writable,
            heard: now,
        }
    }

    /// Wraps a new connection, and registers it with the poll. It fails if sent data is unacknowledged for `timeout` and
    /// the allowance of the slowest link.
    pub(super) fn register(
        mut stream: TcpStream,
        address: SocketAddr,
        phase: LinkState,
        timeout: Span,
        context: &mut LoopContext<'_>,
    ) -> std::io::Result<PeerLink> {
        let id = context.ids.allocate();
        let token = Token(usize::try_from(id.0).unwrap_or(usize::MAX));
        context.registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE)?;
        // If the network silently drops packets, a new dial succeeds as soon as it recovers, whereas TCP retransmission
        // could back off for minutes.
        let timeout = timeout.plus(limits::TIMEOUT_ALLOWANCE_MAX);
        let _ = SockRef::from(&stream).set_tcp_user_timeout(Some(Duration::from_micros(timeout.0)));
        let _ = stream.set_nodelay(true);
        Ok(PeerLink::new(id, stream, address, phase, context.now.tick))
    }

    /// Starts the handshake if a pending connect has completed, and returns whether it has.
    pub(super) fn start_handshake(
        &mut self,
        identity: &HandshakeParams<'_>,
        initiate: fn(&HandshakeParams<'_>, ServerId, [u8; 16], &mut Vec<u8>) -> PeerHandshake,
    ) -> Result<bool, String> {
        let LinkState::Connecting(server) = self.phase else { return Ok(false) };
        if !self.connected().map_err(|error| format!("{}: {error}", self.address))? {
            return Ok(false);
        }
        let nonce = nonce().ok_or("cannot generate random bytes")?;
        self.phase = LinkState::Shaking(Some(server), initiate(identity, server, nonce, self.output.append_target()));
        self.writable = true;
        Ok(true)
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
            if self.send_once(usize::MAX) == Err(SendStatus::Broken) {
                return SendStatus::Broken;
            }
        }
        if self.is_flushed() { SendStatus::All } else { SendStatus::Blocked }
    }

    /// Takes up to `limit` bytes of output, or one record if that is less, and writes once. There must be output. Returns the
    /// number of bytes written.
    pub(super) fn send_once(&mut self, limit: usize) -> Result<usize, SendStatus> {
        let taken = self.output.len().min(limit);
        let (length, ready) = match &mut self.cipher {
            None => (taken, &mut self.output),
            Some((cipher, record)) => {
                if record.is_empty() {
                    let plain = &self.output.pending()[..taken];
                    let n = cipher.encrypt(plain, record.append_target()).ok_or(SendStatus::Broken)?;
                    self.output.consume(n);
                }
                (record.len(), record)
            }
        };
        let written = write(&mut self.stream, &ready.pending()[..length]);
        ready.consume(written.unwrap_or(0));
        self.writable &= written != Err(SendStatus::Blocked);
        written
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

/// Starts to connect. Small segments get through a tunnel that silently drops full-size packets, in both directions.
pub(super) fn connect(address: SocketAddr, has_small_segments: bool) -> std::io::Result<TcpStream> {
    start_connect(address, has_small_segments.then_some(limits::SMALL_SEGMENT_BYTES))
}

pub(super) fn nonce() -> Option<[u8; 16]> {
    let mut nonce = [0; 16];
    match getrandom::fill(&mut nonce) {
        Ok(()) => Some(nonce),
        Err(error) => {
            log::error!("cannot generate random bytes: {error}");
            None
        }
    }
}
