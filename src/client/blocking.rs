//! Sends requests and receives responses of the native protocol on a blocking stream, which enforces the timeouts.

use std::io::{self, ErrorKind, Read, Write};

use crate::limits;
use crate::model::Request;
use crate::protocol::native::{ResponseFrame, decode_response, encode_request};
use crate::protocol::wire;
use crate::protocol::wire::encryption::LinkCipher;
use crate::protocol::wire::frame::{Split, split};

#[derive(Debug)]
pub(crate) enum ReceiveError {
    Io(io::Error),
    /// A frame has this length, which exceeds the limit.
    TooLong(u32),
    Malformed(wire::Error),
}

#[derive(Debug)]
pub(crate) struct BlockingConnection<S> {
    pub stream: S,
    /// Encrypts the operator channel.
    cipher: Option<LinkCipher>,
    frame_bytes_max: usize,
    scratch: Vec<u8>,
    /// Received plaintext, of which the first `consumed` bytes have been decoded.
    input: Vec<u8>,
    consumed: usize,
    /// The protocol version of the latest welcome.
    version: u16,
}

impl<S: Read + Write> BlockingConnection<S> {
    pub fn new(stream: S) -> Self {
        BlockingConnection {
            stream,
            cipher: None,
            frame_bytes_max: limits::CLIENT_FRAME_BYTES_MAX,
            scratch: vec![0; 4 * limits::RECORD_BYTES_MAX],
            input: Vec::new(),
            consumed: 0,
            version: 1,
        }
    }

    /// Wraps a stream on which the handshake of the operator channel is complete.
    pub fn for_operator(stream: S, cipher: LinkCipher) -> Self {
        BlockingConnection { cipher: Some(cipher), frame_bytes_max: limits::PEER_FRAME_BYTES_MAX, ..Self::new(stream) }
    }

    /// Sends the requests in one write.
    pub fn send<'a>(&mut self, requests: impl IntoIterator<Item = &'a Request>) -> io::Result<()> {
        let mut frames = Vec::new();
        requests.into_iter().for_each(|request| encode_request(request, &mut frames));
        let Some(cipher) = &mut self.cipher else { return self.stream.write_all(&frames) };
        let (mut rest, mut records) = (&frames[..], Vec::new());
        while !rest.is_empty() {
            let used = cipher.encrypt(rest, &mut records).ok_or(ErrorKind::BrokenPipe)?;
            rest = &rest[used..];
        }
        self.stream.write_all(&records)
    }

    /// Waits for the next frame.
    pub fn receive(&mut self) -> Result<ResponseFrame, ReceiveError> {
        loop {
            match split(&self.input[self.consumed..], self.frame_bytes_max) {
                Split::Incomplete => self.fill().map_err(ReceiveError::Io)?,
                Split::TooLong(length) => return Err(ReceiveError::TooLong(length)),
                Split::Complete { body, consumed } => {
                    self.consumed += consumed;
                    let frame = decode_response(self.version, body).map_err(ReceiveError::Malformed)?;
                    if let ResponseFrame::Welcome(version, _) = frame {
                        self.version = version;
                    }
                    return Ok(frame);
                }
            }
        }
    }

    fn fill(&mut self) -> io::Result<()> {
        self.input.drain(..std::mem::take(&mut self.consumed));
        let received = read_some(&mut self.stream, &mut self.scratch)?;
        match &mut self.cipher {
            Some(cipher) => cipher.decrypt(received, &mut self.input).map_err(io::Error::other)?,
            None => self.input.extend_from_slice(received),
        }
        Ok(())
    }
}

/// Waits for at least one byte. The end of the stream is an error.
pub(super) fn read_some<'a>(stream: &mut impl Read, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
    loop {
        match stream.read(buffer) {
            Ok(0) => return Err(io::Error::other("the server closed the connection")),
            Ok(count) => return Ok(&buffer[..count]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}
