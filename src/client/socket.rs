//! One established connection of a client: encryption and framing, without blocking.

use std::io::{self, Read, Write};

use mio::Token;
use mio::net::TcpStream;

use super::key;
use super::operator_codec::{Fallback, OperatorCodec};
use super::reachability::describe_oversized_frame;
use super::resolver;
use crate::limits;
use crate::model::{ClusterInfo, KeyPins, KeySecret, Request, Response};
use crate::protocol::native::{ResponseFrame, decode_response, encode_request};
use crate::protocol::wire::frame::{self, Split};
use crate::tls::pin::Pin;
use crate::tls::stream::MaybeTlsStream;
use crate::tls::trust::TlsConnector;
use crate::util::dns::Answer;

/// The poll token of all connections. There is rarely more than one, and a needless read does no harm.
pub(super) const CONNECTION: Token = Token(1);

/// The connection and its buffers.
pub(super) struct ClientSocket {
    stream: MaybeTlsStream<TcpStream>,
    connector: TlsConnector,
    /// Set while the connection is an operator channel.
    channel: Option<OperatorCodec>,
    /// Set if the server has rejected the operator channel, on this connection or an earlier one.
    pub fallback: Option<Fallback>,
    address: String,
    /// The protocol version chosen by the server.
    version: u16,
    /// The lookup that has led to this connection, until the server has responded.
    unconfirmed: Option<Answer>,
    readable: bool,
    writable: bool,
    input: Vec<u8>,
    /// The number of bytes at the start of `input` that have been consumed.
    used: usize,
    output: Vec<u8>,
    /// The number of bytes at the start of `output` that have been sent.
    sent: usize,
    /// The reason why the connection ended. It is reported only after the buffered input has been consumed.
    ended: Option<String>,
}

impl ClientSocket {
    /// Starts the TLS handshake, or that of the operator channel.
    pub(super) fn open(
        stream: TcpStream,
        connector: TlsConnector,
        (address, unconfirmed): (&str, Option<Answer>),
        fallback: Option<Fallback>,
    ) -> io::Result<ClientSocket> {
        let mut output = Vec::new();
        let operator = connector.operator.as_ref().filter(|_| fallback.is_none());
        let channel = operator.map(|operator| OperatorCodec::start(operator, &mut output));
        let stream =
            if channel.is_some() { MaybeTlsStream::plain(stream) } else { connector.connect(stream, address)? };
        Ok(ClientSocket {
            stream,
            connector,
            channel,
            fallback,
            address: address.to_string(),
            version: 1,
            unconfirmed,
            readable: false,
            writable: true,
            input: Vec::new(),
            used: 0,
            output,
            sent: 0,
            ended: None,
        })
    }

    /// Returns the number of round trips between the TCP handshake and the welcome.
    pub(super) fn handshake_round_trips(&self) -> u64 {
        1 + u64::from(self.channel.is_some() || self.stream.is_tls())
    }

    /// Records a readiness event.
    pub(super) fn set_ready(&mut self, readable: bool, writable: bool) {
        self.readable |= readable;
        self.writable |= writable;
    }

    /// Returns whether the socket may still have unread data. Polling is edge-triggered, so no new event would report
    /// it.
    pub(super) fn has_unread(&self) -> bool {
        self.readable
    }

    /// Reads a bounded amount of input. Returns whether any bytes were received.
    pub(super) fn fill(&mut self) -> bool {
        let mut received = false;
        self.input.drain(..self.used);
        self.used = 0;
        let start = self.input.len();
        let mut budget = limits::CLIENT_READ_BYTES_PER_ITERATION;
        while self.readable && budget > 0 {
            let old = self.input.len();
            self.input.resize(old + budget.min(64 * 1024), 0);
            let result = self.stream.read(self.input.get_mut(old..).unwrap_or_default());
            let read = *result.as_ref().unwrap_or(&0);
            self.input.truncate(old + read);
            budget -= read;
            received |= read > 0;
            match result {
                Ok(0) => {
                    self.readable = false;
                    self.ended.get_or_insert_with(|| "the server closed the connection".to_string());
                }
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.readable = false,
                // A part of a TLS record has arrived.
                Err(error) if error.kind() == io::ErrorKind::Interrupted => received = true,
                Err(error) => {
                    self.readable = false;
                    self.ended = Some(describe_error(&error));
                }
            }
        }
        self.decrypt_from(start);
        received
    }

    /// On an operator channel, replaces the bytes that were just read with their frames.
    fn decrypt_from(&mut self, start: usize) {
        let (Some(channel), Some(operator)) = (&mut self.channel, &self.connector.operator) else { return };
        if let Err(error) = channel.decrypt(&self.input.split_off(start), &mut self.input) {
            self.fallback = Fallback::after(&error, operator, &self.address);
            self.ended = Some(error.to_string());
        }
    }

    /// Returns the next complete response, skipping unknown ones from newer servers. An error ends the connection.
    pub(super) fn next_response(&mut self) -> Result<Option<Response>, String> {
        loop {
            let bytes = self.input.get(self.used..).unwrap_or_default();
            let (body, consumed) = match frame::split(bytes, limits::CLIENT_FRAME_BYTES_MAX) {
                Split::Complete { body, consumed } => (body, consumed),
                Split::Incomplete => return self.ended.take().map_or(Ok(None), Err),
                Split::TooLong(length) => return Err(describe_oversized_frame(length)),
            };
            let decoded =
                decode_response(self.version, body).map_err(|error| format!("invalid server response: {error}"))?;
            self.used += consumed;
            match decoded {
                ResponseFrame::Welcome(version, response) => {
                    self.version = version;
                    // A closed cluster lists its servers only in the second welcome.
                    if let (Some(answer), Response::Welcome { servers, .. }) = (&self.unconfirmed, &response) {
                        if self.connector.is_tls() {
                            resolver::confirm(answer, servers);
                        }
                        self.unconfirmed.take_if(|answer| !servers.is_empty() || answer.failure.is_some());
                    }
                    return Ok(Some(response));
                }
                ResponseFrame::Answer(response) => {
                    if let Response::Cluster(ClusterInfo {
                        pins: Some(KeyPins { current, next: Some(next) }), ..
                    }) = response
                    {
                        self.connector.add_next_pin(Pin(current), Pin(next));
                    }
                    return Ok(Some(response));
                }
                ResponseFrame::Unknown(_) => {}
            }
        }
    }

    /// Buffers a request. The buffer is bounded by the core's limits on commands, queries and subscriptions in flight.
    pub(super) fn send(&mut self, request: &Request) {
        match (request, &mut self.channel) {
            // The channel has authenticated the client, and the server sends its second welcome without being asked.
            (Request::Identify { .. }, Some(_)) => {}
            (_, Some(channel)) => encode_request(request, &mut channel.frames),
            (Request::Identify { .. }, None) if self.fallback == Some(Fallback::Guest) => {
                encode_request(&Request::Identify { key: KeySecret(key::random()) }, &mut self.output);
            }
            (_, None) => encode_request(request, &mut self.output),
        }
    }

    /// Writes as much as the socket accepts. An error ends the connection.
    pub(super) fn flush(&mut self) -> Result<(), String> {
        let stream = &mut self.stream;
        self.channel.iter_mut().for_each(|channel| channel.encrypt(&mut self.output));
        while self.writable && (self.sent < self.output.len() || stream.has_buffered_output()) {
            match stream.write(self.output.get(self.sent..).unwrap_or_default()) {
                Ok(written) => self.sent += written,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.writable = false,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => {
                    // Do not close yet: the server's last responses may still be unread. The read path will detect the
                    // closed connection afterward.
                    if self.readable || !self.input.is_empty() {
                        self.sent = self.output.len();
                        self.readable = true;
                        break;
                    }
                    return Err(describe_error(&error));
                }
            }
        }
        if self.sent == self.output.len() {
            self.output.clear();
            self.sent = 0;
        } else if self.sent > limits::CLIENT_SENT_BYTES_MAX {
            // During an upload, the buffer may never become empty.
            self.output.drain(..std::mem::take(&mut self.sent));
        }
        Ok(())
    }
}

impl Drop for ClientSocket {
    fn drop(&mut self) {
        self.stream.finish();
    }
}

/// Describes an I/O error, omitting the OS error number for the common cases.
pub(super) fn describe_error(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "connection refused".to_string(),
        io::ErrorKind::ConnectionReset => "connection reset".to_string(),
        _ => error.to_string(),
    }
}
