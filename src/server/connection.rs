//! A single client connection: its unparsed input, its private output and its socket readiness. Room events are not
//! copied here but sent directly from the shared room tails. Only the remainder of an event split by a short write is
//! buffered, so that it is sent before anything else.

use std::io::{ErrorKind, Read, Write};
use std::net::IpAddr;

use super::buffer::Buffer;
use super::stream::Stream;
use crate::doors::web::Gate;
use crate::doors::{Conversation, Next};
use crate::limits;
use crate::talk::Answer;
use crate::types::{ConnId, Now, Origin};

/// Supplies the encoded room events for a connection's subscriptions.
pub trait Source {
    /// Returns the next complete events for the connection, if there are any.
    fn pump(&mut self, conn: ConnId) -> Option<&[u8]>;
    /// Records that `n` of those bytes were sent. Returns the remainder of the partially sent event.
    fn taken(&mut self, conn: ConnId, n: usize) -> &[u8];
}

/// The lifecycle state of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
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
pub enum Got {
    /// This many bytes were read. More may be available.
    Bytes(usize),
    /// No more data until the next readiness event.
    Drained,
    /// The peer closed the connection, or it failed.
    End,
}

/// The client used plaintext where TLS is required.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Barred;

/// The result of sending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sent {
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
    /// The network that the address counts toward for rate limits and bans.
    pub origin: Origin,
    /// The plaintext or TLS socket.
    pub stream: Stream<S>,
    /// The lifecycle state.
    pub state: State,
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
    /// Whether the hello or request timeout is set.
    pub is_timed: bool,
    /// The final error, sent after the responses to earlier requests.
    pub last_words: Option<Box<Answer>>,
    /// The protocol state.
    pub conversation: Conversation,
    output: Buffer,
    writable: bool,
}

impl<S: Read + Write> Connection<S> {
    /// Wraps a newly accepted socket.
    pub fn new((address, origin): (IpAddr, Origin), stream: Stream<S>, conversation: Conversation) -> Connection<S> {
        Connection {
            address,
            origin,
            stream,
            state: State::New,
            input: Buffer::default(),
            readable: false,
            ended: false,
            delivering: false,
            choked: false,
            is_timed: false,
            last_words: None,
            conversation,
            output: Buffer::default(),
            writable: true,
        }
    }

    /// Records that the socket is writable again.
    pub fn set_writable(&mut self) {
        self.writable = true;
    }

    /// Queues a response.
    pub fn answer(&mut self, answer: &Answer) {
        if self.state != State::Lingering {
            self.conversation.answer(answer, self.output.end());
        }
    }

    /// Queues the rendered metrics.
    pub fn show(&mut self, figures: &str) {
        if self.state != State::Lingering {
            self.conversation.show(figures, self.output.end());
        }
    }

    /// Queues a "TLS required" error in the client's protocol.
    pub fn bar(&mut self) {
        self.conversation.bar(self.output.end());
    }

    /// Passes the unconsumed input to the protocol parser.
    pub fn hear(&mut self, now: Now) -> Next<'_> {
        let mut told = Vec::new();
        let next = self.conversation.next(self.input.pending(), now.wall_ms, &mut told);
        self.output.extend(&told);
        next
    }

    /// Like [`Connection::hear`], but HTTP requests must be admitted by `gate`.
    pub(super) fn hear_gated(&mut self, now: Now, gate: &mut dyn Gate) -> Next<'_> {
        let Conversation::Web(http) = &mut self.conversation else { return self.hear(now) };
        let mut response = Vec::new();
        let next = http.next_gated(self.input.pending(), now.wall_ms, gate, &mut response);
        self.output.extend(&response);
        next
    }

    /// Runs the protocol's periodic keepalive.
    pub fn pulse(&mut self, now: Now) {
        let mut told = Vec::new();
        self.conversation.pulse(now.wall_ms, &mut told);
        // A client with unsent output needs no keepalive.
        if self.output.is_empty() {
            self.output.extend(&told);
        }
    }

    /// Returns the number of queued output bytes, excluding shared room events.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.output.len()
    }

    /// Returns whether more than `most` bytes are queued. Such a client is not read until it catches up.
    #[must_use]
    pub fn is_full(&self, most: usize) -> bool {
        self.waiting() > most
    }

    /// Returns whether there is output to send and the socket is writable.
    #[must_use]
    pub fn can_send(&self) -> bool {
        self.writable && (!self.is_flushed() || (self.delivering && self.state == State::Open))
    }

    /// Reads once into the input buffer. The data is discarded if the connection is closing.
    ///
    /// # Errors
    /// Returns [`Barred`] if the client must use TLS and does not.
    pub fn read(&mut self, scratch: &mut [u8]) -> Result<Got, Barred> {
        Ok(match self.stream.read(scratch) {
            Ok(0) => self.end(),
            Ok(n) => {
                if matches!(self.state, State::New | State::Open) {
                    self.input.extend(scratch.get(..n).unwrap_or_default());
                }
                Got::Bytes(n)
            }
            Err(error) if error.kind() == ErrorKind::Interrupted => Got::Bytes(0),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                self.readable = false;
                Got::Drained
            }
            Err(error) if error.kind() == ErrorKind::PermissionDenied => return Err(Barred),
            Err(error) => {
                log::debug!("client {} disconnected: {error}", self.address);
                self.end()
            }
        })
    }

    fn end(&mut self) -> Got {
        self.readable = false;
        self.ended = true;
        Got::End
    }

    /// Sends the connection's own output, then events from the shared room tails. `id` identifies this connection. The
    /// bytes sent are subtracted from `all`, the budget shared by all connections.
    pub fn send(&mut self, id: ConnId, source: &mut impl Source, all: &mut usize) -> Sent {
        let mut budget = limits::SEND_BYTES_PER_TURN;
        while self.writable {
            if self.stream.holds()
                && let Err(sent) = flush(&mut self.stream)
            {
                return self.stop(sent);
            }
            if !self.output.is_empty() {
                match write(&mut self.stream, self.output.pending()) {
                    Ok(n) => {
                        *all = all.saturating_sub(n);
                        self.output.consume(n);
                    }
                    Err(sent) => return self.stop(sent),
                }
                continue;
            }
            // Requests generated by the protocol layer go first: they may subscribe to more rooms, which are read as
            // one stream.
            if !self.delivering || self.state != State::Open || self.conversation.has_wishes() {
                return Sent::All;
            }
            if budget == 0 {
                return Sent::More;
            }
            let Some(slice) = source.pump(id) else {
                self.delivering = false;
                return Sent::All;
            };
            match write(&mut self.stream, slice) {
                Ok(n) => {
                    *all = all.saturating_sub(n);
                    budget = budget.saturating_sub(n);
                    self.output.extend(source.taken(id, n));
                }
                Err(sent) => return self.stop(sent),
            }
        }
        Sent::Blocked
    }

    fn stop(&mut self, sent: Sent) -> Sent {
        if sent == Sent::Blocked {
            self.writable = false;
        }
        sent
    }

    /// Returns whether all queued output, including any buffered TLS record, has been written to the socket.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.output.is_empty() && !self.stream.holds()
    }
}

/// Writes once. A short write does not mean that the socket is full: the caller retries until it would block.
pub fn write(stream: &mut impl Write, bytes: &[u8]) -> Result<usize, Sent> {
    loop {
        match stream.write(bytes) {
            Ok(0) => return Err(Sent::Broken),
            Ok(n) => return Ok(n),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(unsent(&error)),
        }
    }
}

/// Writes the data buffered in the TLS layer.
fn flush(stream: &mut impl Write) -> Result<(), Sent> {
    stream.flush().map_err(|error| unsent(&error))
}

fn unsent(error: &std::io::Error) -> Sent {
    if error.kind() == ErrorKind::WouldBlock { Sent::Blocked } else { Sent::Broken }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::PlainFrom;
    use crate::server::stream::Encryption;
    use std::io;
    use std::net::Ipv4Addr;

    /// A mock socket that accepts `room` bytes in total and at most `step` per write.
    #[derive(Default)]
    struct Socket {
        room: usize,
        step: usize,
        taken: Vec<u8>,
        incoming: Vec<u8>,
        closed: bool,
    }

    impl Read for Socket {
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

    impl Write for Socket {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let n = bytes.len().min(self.room).min(self.step);
            if n == 0 {
                return Err(ErrorKind::WouldBlock.into());
            }
            self.room -= n;
            self.taken.extend_from_slice(&bytes[..n]);
            Ok(n)
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Events of ten bytes each.
    struct Items {
        bytes: Vec<u8>,
        at: usize,
    }

    impl Source for Items {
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

    fn connection(socket: Socket) -> Connection<Socket> {
        let (from, encryption) =
            (Ipv4Addr::LOCALHOST.into(), Encryption { identity: None, plain: PlainFrom::Anywhere });
        let mut conn = Connection::new(
            (from, Origin(0)),
            Stream::new(socket, from, &encryption),
            Conversation::Native(Default::default()),
        );
        conn.state = State::Open;
        conn
    }

    fn send(conn: &mut Connection<Socket>, items: &mut Items) -> Sent {
        let mut all = usize::MAX;
        conn.send(ConnId(1), items, &mut all)
    }

    #[test]
    fn response_is_never_sent_inside_an_event() {
        let bytes: Vec<u8> = (0..100).map(|n| b'a' + (n / 10) as u8).collect();
        let mut items = Items { bytes: bytes.clone(), at: 0 };
        let mut conn = connection(Socket { room: 25, step: 25, ..Socket::default() });
        conn.delivering = true;
        assert_eq!(send(&mut conn, &mut items), Sent::Blocked);
        conn.answer(&Answer::Pong { id: 7 });
        assert!(!conn.can_send(), "the socket has not become writable again");
        conn.stream.socket().room = 1000;
        conn.stream.socket().step = 3;
        conn.set_writable();
        assert_eq!(send(&mut conn, &mut items), Sent::All);
        let mut pong = Vec::new();
        Conversation::Native(Default::default()).answer(&Answer::Pong { id: 7 }, &mut pong);
        let mut wanted = bytes[..30].to_vec();
        wanted.extend_from_slice(&pong);
        wanted.extend_from_slice(&bytes[30..]);
        assert_eq!(conn.stream.socket().taken, wanted);
        assert!(!conn.delivering);
    }

    #[test]
    fn connection_sends_only_its_budget_per_iteration() {
        let mut items = Items { bytes: vec![b'x'; 10 * limits::SEND_BYTES_PER_TURN], at: 0 };
        let mut conn = connection(Socket { room: usize::MAX, step: 4096, ..Socket::default() });
        conn.delivering = true;
        assert_eq!(send(&mut conn, &mut items), Sent::More);
        assert!(conn.stream.socket().taken.len() < limits::SEND_BYTES_PER_TURN + 8192);
        assert!(conn.can_send());
    }

    #[test]
    fn client_that_never_reads_becomes_full() {
        let mut items = Items { bytes: Vec::new(), at: 0 };
        let mut conn = connection(Socket::default());
        let text = "x".repeat(1000);
        while !conn.is_full(limits::OUTPUT_BYTES_MAX) {
            conn.answer(&Answer::Fatal { text: text.clone() });
            assert_eq!(send(&mut conn, &mut items), Sent::Blocked);
        }
        assert!(conn.output.len() < limits::OUTPUT_BYTES_MAX + 2000);
        conn.stream.socket().room = usize::MAX;
        conn.stream.socket().step = usize::MAX;
        conn.set_writable();
        assert_eq!(send(&mut conn, &mut items), Sent::All);
        assert!(!conn.is_full(0) && conn.is_flushed());
    }

    #[test]
    fn eof_is_reported_after_the_last_bytes() {
        let mut conn = connection(Socket { incoming: b"abc".to_vec(), closed: true, ..Socket::default() });
        conn.readable = true;
        let mut scratch = [0; 2];
        assert_eq!(conn.read(&mut scratch), Ok(Got::Bytes(2)));
        assert_eq!(conn.read(&mut scratch), Ok(Got::Bytes(1)));
        assert_eq!(conn.read(&mut scratch), Ok(Got::End));
        assert_eq!(conn.input.pending(), b"abc");
        assert!(conn.ended && !conn.readable);
    }

    #[test]
    fn input_is_discarded_while_closing() {
        let mut conn = connection(Socket { incoming: vec![0; 100], ..Socket::default() });
        conn.state = State::Closing;
        assert_eq!(conn.read(&mut [0; 64]), Ok(Got::Bytes(64)));
        assert_eq!(conn.read(&mut [0; 64]), Ok(Got::Bytes(36)));
        assert_eq!(conn.read(&mut [0; 64]), Ok(Got::Drained));
        assert!(conn.input.is_empty());
    }
}
