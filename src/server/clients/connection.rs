//! A single client connection: its unparsed input, its queued responses and its socket readiness.
//!
//! Room events are not copied per connection. They are sent directly from each room's shared buffer of recent events.
//! If a short write splits an event, the rest of that event is queued here so that it is sent before anything else.
//! The exception is an HTTP subscriber that needs different bytes: its events are rewritten a few at a time.

use std::io::{ErrorKind, Read, Write};
use std::net::IpAddr;

use super::stream::DetectingStream;
use crate::limits;
use crate::model::Response;
use crate::protocol::http::{Gate, HttpProtocol};
use crate::protocol::{ClientProtocol, DecodeResult};
use crate::server::buffer::Buffer;
use crate::types::{ConnId, Now, Origin, RoomId};

/// The id of a room, and the name that its events were encoded with.
type EncodedRoom<'a> = (RoomId, &'a str);

/// Supplies the encoded room events for a connection's subscriptions.
pub trait EventSource {
    /// Returns the next complete events for the connection, if there are any.
    fn pump(&mut self, conn: ConnId) -> Option<&[u8]>;
    /// Like `pump`, but also returns the room of the events, if the source knows it.
    fn pump_with_room(&mut self, conn: ConnId) -> Option<(&[u8], Option<EncodedRoom<'_>>)> {
        self.pump(conn).map(|events| (events, None))
    }
    /// Records that `n` of the bytes returned by `pump` were sent. If an event was cut off, returns the rest of it.
    fn taken(&mut self, conn: ConnId, n: usize) -> &[u8];
}

/// Who controls the size of a socket's receive buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReceiveBuffer {
    /// The kernel. The buffer had the normal size when it was last checked, and there has been no read since.
    Checked,
    /// The kernel, which may have enlarged it.
    Unchecked,
    /// The server, which cannot be undone.
    Fixed,
}

/// The lifecycle state of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionState {
    /// The client has not sent its hello yet.
    New,
    /// Requests are being served.
    Open,
    /// Pending output is being sent before closing. Input is discarded.
    Closing,
    /// All output is sent and the write side is shut down. Waiting for the client to close.
    Lingering,
}

/// The result of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadStatus {
    /// The number of bytes read. More may be available.
    Bytes(usize),
    /// No more data until the next readiness event.
    Drained,
    /// The peer closed the connection, or the read failed.
    Closed,
}

/// The client used plaintext where TLS is required.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TlsRequired;

/// The result of sending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendStatus {
    /// All pending output was sent.
    All,
    /// The socket buffer is full until the next readiness event.
    Blocked,
    /// Output remains, but this iteration's budget is exhausted.
    More,
    /// The connection failed.
    Broken,
}

/// A client connection. A server holds thousands of idle ones, so this struct must stay small.
#[derive(Debug)]
pub struct Connection<S> {
    /// The client's IP address.
    pub address: IpAddr,
    /// The client's network, which is the key for rate limits and bans.
    pub origin: Origin,
    /// The plaintext or TLS socket.
    pub stream: DetectingStream<S>,
    /// The lifecycle state.
    pub state: ConnectionState,
    /// Received bytes that have not been consumed yet.
    pub input: Buffer,
    /// Whether the socket was reported readable and has not been drained since.
    pub readable: bool,
    /// Whether the client has closed its write side.
    pub ended: bool,
    /// Whether the subscriptions may have events to send.
    pub delivering: bool,
    /// Whether reading is paused until pending responses are sent.
    pub choked: bool,
    /// Whether a timer is running for the client's hello or next request.
    pub is_timed: bool,
    /// A fatal error to send before closing, after the responses to earlier requests.
    pub last_words: Option<Box<Response>>,
    /// The protocol state.
    pub conversation: ClientProtocol,
    pub(super) receive_buffer: ReceiveBuffer,
    /// Whether the end of the input would cause another readiness event. If so, a short read means that the socket is
    /// drained (see epoll(7)), which saves the read that would block.
    pub(super) awaits_hangup: bool,
    output: Buffer,
    writable: bool,
}

impl<S: Read + Write> Connection<S> {
    /// Wraps a newly accepted socket.
    pub fn new(
        (address, origin): (IpAddr, Origin),
        stream: DetectingStream<S>,
        conversation: ClientProtocol,
    ) -> Connection<S> {
        Connection {
            address,
            origin,
            stream,
            state: ConnectionState::New,
            input: Buffer::default(),
            readable: false,
            ended: false,
            delivering: false,
            choked: false,
            is_timed: false,
            last_words: None,
            conversation,
            receive_buffer: ReceiveBuffer::Unchecked,
            awaits_hangup: false,
            output: Buffer::default(),
            writable: true,
        }
    }

    /// Returns the protocol state if this is a connection to the HTTP port.
    pub(super) fn http(&mut self) -> Option<&mut HttpProtocol> {
        if let ClientProtocol::Web(http) = &mut self.conversation { Some(http) } else { None }
    }

    /// Records that the socket is writable again.
    pub fn set_writable(&mut self) {
        self.writable = true;
    }

    /// Queues a response.
    pub fn queue_response(&mut self, response: &Response) {
        if self.state != ConnectionState::Lingering {
            self.conversation.write_response(response, self.output.append_target());
        }
    }

    /// Queues bytes that are already encoded.
    pub(super) fn queue_bytes(&mut self, bytes: &[u8]) {
        self.output.extend(bytes);
    }

    /// Queues the rendered metrics.
    pub fn queue_metrics(&mut self, metrics: &str) {
        if self.state != ConnectionState::Lingering {
            self.conversation.write_metrics(metrics, self.output.append_target());
        }
    }

    /// Queues a "TLS required" error in the client's protocol.
    pub fn queue_tls_required(&mut self) {
        self.conversation.reject_plaintext(self.output.append_target());
    }

    /// Queues the error for a remote client of a server that has no certificate.
    pub(super) fn queue_remote_rejected(&mut self) {
        self.conversation.reject_remote(self.output.append_target());
    }

    /// Queues the error for a plaintext client of a server that cannot tell yet whether TLS is required.
    pub(super) fn queue_not_joined(&mut self) {
        self.conversation.reject_until_joined(self.output.append_target());
    }

    /// Passes the unconsumed input to the protocol parser.
    pub fn parse_next(&mut self, now: Now) -> DecodeResult<'_> {
        let mut output = Vec::new();
        let next = self.conversation.next(self.input.pending(), now.wall_ms, &mut output);
        self.output.extend(&output);
        next
    }

    /// Like [`Connection::parse_next`], but HTTP requests must be admitted by `gate`.
    pub(in crate::server) fn parse_next_gated(&mut self, now: Now, gate: &mut dyn Gate) -> DecodeResult<'_> {
        let ClientProtocol::Web(http) = &mut self.conversation else { return self.parse_next(now) };
        let mut response = Vec::new();
        http.set_tls(self.stream.is_tls());
        let next = http.next_gated(self.input.pending(), now.wall_ms, gate, &mut response);
        self.output.extend(&response);
        next
    }

    /// Runs the protocol's periodic keepalive.
    pub fn keepalive(&mut self, now: Now) {
        let mut output = Vec::new();
        self.conversation.keepalive_tick(now.wall_ms, &mut output);
        // A client with unsent output needs no keepalive.
        if self.output.is_empty() {
            self.output.extend(&output);
        }
    }

    /// Returns the number of queued output bytes, excluding shared room events.
    #[must_use]
    pub fn queued_bytes(&self) -> usize {
        self.output.len()
    }

    /// Returns whether more than `max` bytes are queued. If so, the server stops reading until the client catches up.
    #[must_use]
    pub fn is_full(&self, max: usize) -> bool {
        self.queued_bytes() > max
    }

    /// Returns whether there is output to send and the socket is writable.
    #[must_use]
    pub fn can_send(&self) -> bool {
        self.writable && (!self.is_flushed() || (self.delivering && self.state == ConnectionState::Open))
    }

    /// Reads once into the input buffer. The data is discarded if the connection is closing.
    ///
    /// # Errors
    /// Returns [`TlsRequired`] if the client must use TLS and does not.
    pub fn read(&mut self, scratch: &mut [u8]) -> Result<ReadStatus, TlsRequired> {
        if self.receive_buffer == ReceiveBuffer::Checked {
            self.receive_buffer = ReceiveBuffer::Unchecked;
        }
        Ok(match self.stream.read(scratch) {
            Ok(0) => self.mark_ended(),
            Ok(n) => {
                if matches!(self.state, ConnectionState::New | ConnectionState::Open) {
                    self.input.extend(scratch.get(..n).unwrap_or_default());
                }
                self.readable &= !(self.awaits_hangup && self.stream.is_drained(n < scratch.len()));
                ReadStatus::Bytes(n)
            }
            Err(error) if error.kind() == ErrorKind::Interrupted => ReadStatus::Bytes(0),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                self.readable = false;
                ReadStatus::Drained
            }
            Err(error) if error.kind() == ErrorKind::PermissionDenied => return Err(TlsRequired),
            Err(error) => {
                log::debug!("client {} disconnected: {error}", self.address);
                if let Some(http) = self.http().filter(|_| error.kind() == ErrorKind::InvalidData) {
                    http.record_tls_failure(&error.to_string());
                }
                self.mark_ended()
            }
        })
    }

    fn mark_ended(&mut self) -> ReadStatus {
        self.readable = false;
        self.ended = true;
        ReadStatus::Closed
    }

    /// Sends the queued responses, followed by room events from `source`. `id` identifies this connection. The bytes
    /// sent are subtracted from `total_budget`, which is shared by all connections.
    pub fn send(&mut self, id: ConnId, source: &mut impl EventSource, total_budget: &mut usize) -> SendStatus {
        let mut budget = limits::SEND_BYTES_PER_ITERATION;
        while self.writable {
            if self.stream.has_buffered_output()
                && let Err(sent) = flush(&mut self.stream)
            {
                return self.record_status(sent);
            }
            if !self.output.is_empty() {
                match write(&mut self.stream, self.output.pending()) {
                    Ok(n) => {
                        *total_budget = total_budget.saturating_sub(n);
                        self.output.consume(n);
                    }
                    Err(sent) => return self.record_status(sent),
                }
                continue;
            }
            // Hold back events while the protocol layer has pending requests. Those requests may subscribe to more
            // rooms, and the client receives the events of all its rooms as one stream.
            if !self.delivering || self.state != ConnectionState::Open || self.conversation.has_pending() {
                return SendStatus::All;
            }
            // Nothing may follow the end of a response or a WebSocket close frame.
            if self.conversation.is_finished() {
                self.delivering = false;
                return SendStatus::All;
            }
            if budget == 0 {
                return SendStatus::More;
            }
            let Some((slice, room)) = source.pump_with_room(id) else {
                self.delivering = false;
                return SendStatus::All;
            };
            if let ClientProtocol::Web(http) = &mut self.conversation
                && let Some(room) = room
                && http.merges_inbox()
            {
                let used = http.merge_events(room, slice, self.output.append_target());
                if used > 0 {
                    budget = budget.saturating_sub(used);
                    source.taken(id, used);
                } else if self.output.is_empty() {
                    // The events wait for the inbox. Its response resumes the delivery.
                    return SendStatus::All;
                }
                continue;
            }
            if let ClientProtocol::Web(http) = &self.conversation
                && let Some(rewriter) = room.and_then(|room| http.rewriter(room, slice))
            {
                let used = rewriter.rewrite(slice, self.output.append_target());
                budget = budget.saturating_sub(used);
                source.taken(id, used);
                continue;
            }
            match write(&mut self.stream, slice) {
                Ok(n) => {
                    *total_budget = total_budget.saturating_sub(n);
                    budget = budget.saturating_sub(n);
                    self.output.extend(source.taken(id, n));
                }
                Err(sent) => return self.record_status(sent),
            }
        }
        SendStatus::Blocked
    }

    fn record_status(&mut self, sent: SendStatus) -> SendStatus {
        if sent == SendStatus::Blocked {
            self.writable = false;
        }
        sent
    }

    /// Returns whether all queued output, including any buffered TLS record, has been written to the socket.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.output.is_empty() && !self.stream.has_buffered_output()
    }
}

/// Writes once. A short write does not mean that the socket is full: the caller retries until it would block.
pub fn write(stream: &mut impl Write, bytes: &[u8]) -> Result<usize, SendStatus> {
    loop {
        match stream.write(bytes) {
            Ok(0) => return Err(SendStatus::Broken),
            Ok(n) => return Ok(n),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(status_for_error(&error)),
        }
    }
}

/// Writes the data buffered in the TLS layer.
fn flush(stream: &mut impl Write) -> Result<(), SendStatus> {
    stream.flush().map_err(|error| status_for_error(&error))
}

fn status_for_error(error: &std::io::Error) -> SendStatus {
    if error.kind() == ErrorKind::WouldBlock { SendStatus::Blocked } else { SendStatus::Broken }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::PlainFrom;
    use crate::server::clients::stream::TlsSettings;
    use std::io;
    use std::net::Ipv4Addr;

    /// A mock socket that accepts `capacity` bytes in total and at most `step` per write.
    #[derive(Default)]
    struct MockSocket {
        capacity: usize,
        step: usize,
        written: Vec<u8>,
        incoming: Vec<u8>,
        closed: bool,
    }

    impl Read for MockSocket {
        fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
            if self.incoming.is_empty() && !self.closed {
                return Err(ErrorKind::WouldBlock.into());
            }
            let n = out.len().min(self.incoming.len());
            out[..n].copy_from_slice(&self.incoming[..n]);
            self.incoming.drain(..n);
            Ok(n)
        }
    }

    impl Write for MockSocket {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let n = bytes.len().min(self.capacity).min(self.step);
            if n == 0 {
                return Err(ErrorKind::WouldBlock.into());
            }
            self.capacity -= n;
            self.written.extend_from_slice(&bytes[..n]);
            Ok(n)
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Events of ten bytes each.
    struct MockEvents {
        bytes: Vec<u8>,
        at: usize,
    }

    impl EventSource for MockEvents {
        fn pump(&mut self, _: ConnId) -> Option<&[u8]> {
            let end = (self.at + 40).min(self.bytes.len());
            (self.at < end).then(|| &self.bytes[self.at..end])
        }
        fn taken(&mut self, _: ConnId, n: usize) -> &[u8] {
            let sent = self.at + n;
            self.at = sent.div_ceil(10) * 10;
            &self.bytes[sent..self.at]
        }
    }

    fn connection(socket: MockSocket) -> Connection<MockSocket> {
        let (from, encryption) =
            (Ipv4Addr::LOCALHOST.into(), TlsSettings { identity: None, plain: PlainFrom::Anywhere });
        let mut conn = Connection::new(
            (from, Origin(0)),
            DetectingStream::new(socket, from, &encryption),
            ClientProtocol::Native(Default::default()),
        );
        conn.state = ConnectionState::Open;
        conn
    }

    fn send(conn: &mut Connection<MockSocket>, events: &mut MockEvents) -> SendStatus {
        let mut total_budget = usize::MAX;
        conn.send(ConnId(1), events, &mut total_budget)
    }

    #[test]
    fn response_is_never_sent_inside_an_event() {
        let bytes: Vec<u8> = (0..100).map(|n| b'a' + (n / 10) as u8).collect();
        let mut events = MockEvents { bytes: bytes.clone(), at: 0 };
        let mut conn = connection(MockSocket { capacity: 25, step: 25, ..MockSocket::default() });
        conn.delivering = true;
        assert_eq!(send(&mut conn, &mut events), SendStatus::Blocked);
        conn.queue_response(&Response::Pong { id: 7 });
        assert!(!conn.can_send(), "the socket has not become writable again");
        conn.stream.socket().capacity = 1000;
        conn.stream.socket().step = 3;
        conn.set_writable();
        assert_eq!(send(&mut conn, &mut events), SendStatus::All);
        let mut pong = Vec::new();
        ClientProtocol::Native(Default::default()).write_response(&Response::Pong { id: 7 }, &mut pong);
        let mut expected = bytes[..30].to_vec();
        expected.extend_from_slice(&pong);
        expected.extend_from_slice(&bytes[30..]);
        assert_eq!(conn.stream.socket().written, expected);
        assert!(!conn.delivering);
    }

    #[test]
    fn connection_sends_only_its_budget_per_iteration() {
        let mut events = MockEvents { bytes: vec![b'x'; 10 * limits::SEND_BYTES_PER_ITERATION], at: 0 };
        let mut conn = connection(MockSocket { capacity: usize::MAX, step: 4096, ..MockSocket::default() });
        conn.delivering = true;
        assert_eq!(send(&mut conn, &mut events), SendStatus::More);
        assert!(conn.stream.socket().written.len() < limits::SEND_BYTES_PER_ITERATION + 8192);
        assert!(conn.can_send());
    }

    #[test]
    fn client_that_never_reads_becomes_full() {
        let mut events = MockEvents { bytes: Vec::new(), at: 0 };
        let mut conn = connection(MockSocket::default());
        let text = "x".repeat(1000);
        while !conn.is_full(limits::OUTPUT_BYTES_MAX) {
            conn.queue_response(&Response::Fatal { text: text.clone() });
            assert_eq!(send(&mut conn, &mut events), SendStatus::Blocked);
        }
        assert!(conn.output.len() < limits::OUTPUT_BYTES_MAX + 2000);
        conn.stream.socket().capacity = usize::MAX;
        conn.stream.socket().step = usize::MAX;
        conn.set_writable();
        assert_eq!(send(&mut conn, &mut events), SendStatus::All);
        assert!(!conn.is_full(0) && conn.is_flushed());
    }

    #[test]
    fn eof_is_reported_after_the_last_bytes() {
        let mut conn = connection(MockSocket { incoming: b"abc".to_vec(), closed: true, ..MockSocket::default() });
        conn.readable = true;
        let mut scratch = [0; 2];
        assert_eq!(conn.read(&mut scratch), Ok(ReadStatus::Bytes(2)));
        assert_eq!(conn.read(&mut scratch), Ok(ReadStatus::Bytes(1)));
        assert_eq!(conn.read(&mut scratch), Ok(ReadStatus::Closed));
        assert_eq!(conn.input.pending(), b"abc");
        assert!(conn.ended && !conn.readable);
    }

    #[test]
    fn input_is_discarded_while_closing() {
        let mut conn = connection(MockSocket { incoming: vec![0; 100], ..MockSocket::default() });
        conn.state = ConnectionState::Closing;
        assert_eq!(conn.read(&mut [0; 64]), Ok(ReadStatus::Bytes(64)));
        assert_eq!(conn.read(&mut [0; 64]), Ok(ReadStatus::Bytes(36)));
        assert_eq!(conn.read(&mut [0; 64]), Ok(ReadStatus::Drained));
        assert!(conn.input.is_empty());
    }
}
