//! A single-threaded poll loop that drives many server connections. It is designed to spend less time per message than
//! a server does. Frames usually arrive whole, so all connections share one large read buffer, and a connection only
//! stores a trailing partial frame. Output is flushed once per connection per iteration.

use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream as Blocking;
use std::os::fd::{AsRawFd, OwnedFd};
use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;
use mio::net::TcpStream;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create, timerfd_settime,
};

use super::{BenchError, seconds};
use crate::cli::commands;
use crate::cli::status::query::Endpoint;
use crate::client::reachability::describe_oversized_frame;
use crate::limits;
use crate::model::{ErrorCode, Request, Response};
use crate::protocol::native::{VERSIONS, decode_response, encode_request};
use crate::protocol::wire::frame::{Split, split};
use crate::tls::stream::MaybeTlsStream;
use crate::tls::trust::TlsConnector;
use crate::types::Span;

/// The size of the shared read buffer. It holds many frames of the maximum size.
const BUFFER_BYTES: usize = 2 * 1024 * 1024;
/// The maximum number of events per poll.
const EVENTS: usize = 4096;
/// The timer's poll token. Connections use their index.
const TIMER: Token = Token(usize::MAX);
/// The longest wait per iteration, so that Ctrl-C and deadlines are noticed.
const MAX_POLL_WAIT: Duration = Duration::from_millis(50);
/// The maximum number of concurrent requests during setup.
const SETUP_BATCH: usize = 256;
/// The timeout for a setup request.
const SETUP_TIMEOUT: Duration = Duration::from_secs(30);

/// A benchmark's workload, which handles incoming frames and produces outgoing ones.
pub trait Load {
    /// Handles a frame body received on connection `link` at time `now`, in nanoseconds.
    ///
    /// # Errors
    /// Fails if the frame is unexpected, which ends the run.
    fn hear(&mut self, link: usize, body: &[u8], now: u64) -> Result<(), BenchError>;

    /// Called after a connection's input for this iteration has been handled. Anything appended to `out` is sent
    /// immediately.
    fn fill(&mut self, _link: usize, _now: u64, _out: &mut Vec<u8>) {}
}

/// A connection to a server.
struct BenchConnection {
    stream: MaybeTlsStream<TcpStream>,
    /// A partially received frame.
    partial: Vec<u8>,
    out: Vec<u8>,
    sent: usize,
    writable: bool,
    /// Whether the connection is on the ready list for the next iteration.
    listed: bool,
}

/// The poll loop and all its connections.
pub struct Net {
    trust: TlsConnector,
    poll: Poll,
    events: Events,
    links: Vec<BenchConnection>,
    buffer: Vec<u8>,
    ready: Vec<usize>,
    timer: OwnedFd,
    armed: Option<u64>,
    start: Instant,
    interrupts: Receiver<()>,
    interrupted: bool,
}

impl Net {
    /// Creates a poll loop with no connections. `trust` determines how servers are verified. Ctrl-C ends the run early.
    ///
    /// # Errors
    /// Fails if a system resource is exhausted.
    pub fn start(trust: TlsConnector) -> Result<Net, BenchError> {
        let net = commands::interrupts(|| ()).and_then(Net::new).map_err(BenchError::failed)?;
        Ok(Net { trust, ..net })
    }

    /// Creates a loop that ends the run early when a message arrives on `interrupts`.
    fn new(interrupts: Receiver<()>) -> io::Result<Net> {
        let poll = Poll::new()?;
        let flags = TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC;
        let timer = timerfd_create(TimerfdClockId::Monotonic, flags)?;
        poll.registry().register(&mut SourceFd(&timer.as_raw_fd()), TIMER, Interest::READABLE)?;
        Ok(Net {
            trust: TlsConnector::off(),
            poll,
            events: Events::with_capacity(EVENTS),
            links: Vec::new(),
            buffer: vec![0; BUFFER_BYTES],
            ready: Vec::new(),
            timer,
            armed: None,
            start: Instant::now(),
            interrupts,
            interrupted: false,
        })
    }

    /// Returns the nanoseconds elapsed since the start.
    #[must_use]
    pub fn now(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// Returns whether Ctrl-C was pressed, and clears the flag so that the same key press does not also abort the
    /// cleanup that follows.
    #[must_use]
    pub fn interrupted(&mut self) -> bool {
        std::mem::take(&mut self.interrupted)
    }

    /// Returns `start` plus `span`, in nanoseconds.
    #[must_use]
    pub fn end_of(start: u64, span: Span) -> u64 {
        start.saturating_add(u64::try_from(seconds(span).as_nanos()).unwrap_or(u64::MAX / 2))
    }

    /// Connects to a server and returns the connection's index.
    ///
    /// # Errors
    /// Fails if the server is unreachable.
    pub fn connect(&mut self, endpoint: &Endpoint) -> Result<usize, BenchError> {
        let address = &endpoint.address;
        let timeout = Duration::from_micros(limits::CLIENT_CONNECT_TIMEOUT.0);
        let mut last = io::Error::from(ErrorKind::NotFound);
        let addresses = endpoint.resolve().map_err(|error| BenchError::unreachable(address, &error))?;
        for socket in addresses {
            // Use a longer timeout, because this connection may be queued behind many others that were just opened.
            match Blocking::connect_timeout(&socket, timeout.saturating_mul(5)) {
                Ok(stream) => {
                    return self
                        .add(stream, address)
                        .map_err(|error| BenchError::failed(format!("{address}: {error}")));
                }
                Err(error) => last = error,
            }
        }
        Err(BenchError::unreachable(address, &last))
    }

    fn add(&mut self, stream: Blocking, address: &str) -> io::Result<usize> {
        stream.set_nonblocking(true)?;
        stream.set_nodelay(true)?;
        let mut stream = TcpStream::from_std(stream);
        let link = self.links.len();
        let both = Interest::READABLE | Interest::WRITABLE;
        self.poll.registry().register(&mut stream, Token(link), both)?;
        let stream = self.trust.connect(stream, address)?;
        self.links.push(BenchConnection {
            stream,
            partial: Vec::new(),
            out: Vec::new(),
            sent: 0,
            writable: true,
            listed: false,
        });
        Ok(link)
    }

    /// Runs one iteration: waits for input or until `wake` (nanoseconds since the start), passes the input to `load`,
    /// and sends its output.
    ///
    /// # Errors
    /// Fails if `load` returns an error or a connection is lost.
    pub fn poll_once(&mut self, wake: Option<u64>, load: &mut impl Load) -> Result<(), BenchError> {
        let timeout = if self.ready.is_empty() && !self.set_timer(wake)? { MAX_POLL_WAIT } else { Duration::ZERO };
        match self.poll.poll(&mut self.events, Some(timeout)) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            result => result.map_err(BenchError::failed)?,
        }
        self.interrupted |= self.interrupts.try_recv().is_ok();
        for event in &self.events {
            if event.token() == TIMER {
                self.armed = None;
                continue;
            }
            let Some(link) = self.links.get_mut(event.token().0) else {
                continue;
            };
            link.writable |= event.is_writable();
            // Include connections that only became writable, because their pending output is flushed below.
            if !link.listed {
                link.listed = true;
                self.ready.push(event.token().0);
            }
        }
        for n in 0..self.ready.len() {
            let Some(&id) = self.ready.get(n) else { break };
            let now = self.now();
            let Some(link) = self.links.get_mut(id) else { continue };
            let drained = link.read(&mut self.buffer, |body| load.hear(id, body, now))?;
            link.listed = !drained;
            load.fill(id, now, &mut link.out);
            link.flush()?;
        }
        self.ready.retain(|id| self.links.get(*id).is_some_and(|link| link.listed));
        Ok(())
    }

    /// Calls `fill` to append to the connection's output buffer, then flushes the buffer.
    ///
    /// # Errors
    /// Fails if the connection is lost.
    pub fn send(&mut self, link: usize, fill: impl FnOnce(&mut Vec<u8>)) -> Result<(), BenchError> {
        let Some(link) = self.links.get_mut(link) else {
            return Ok(());
        };
        fill(&mut link.out);
        link.flush()
    }

    /// Arms the timer for `wake`, or returns true if that time has passed. Poll timeouts have millisecond resolution,
    /// which is far too coarse for a fixed message rate.
    fn set_timer(&mut self, wake: Option<u64>) -> Result<bool, BenchError> {
        let Some(wake) = wake else { return Ok(false) };
        let left = wake.saturating_sub(self.now());
        if left == 0 {
            return Ok(true);
        }
        if self.armed == Some(wake) {
            return Ok(false);
        }
        self.armed = Some(wake);
        let none = Timespec { tv_sec: 0, tv_nsec: 0 };
        let at = Itimerspec {
            it_interval: none,
            it_value: Timespec {
                tv_sec: i64::try_from(left / 1_000_000_000).unwrap_or(i64::MAX),
                tv_nsec: (left % 1_000_000_000) as _,
            },
        };
        timerfd_settime(&self.timer, TimerfdTimerFlags::empty(), &at).map_err(BenchError::failed)?;
        Ok(false)
    }

    /// Sends a request on each connection, `SETUP_BATCH` at a time, and waits for all responses. `pick` returns `Some`
    /// for the expected response and `None` for any response to ignore.
    ///
    /// # Errors
    /// Fails if a request is rejected, a connection is lost or a response times out.
    pub fn request_all<T>(
        &mut self,
        links: &[usize],
        request: impl Fn(usize) -> Request,
        pick: impl FnMut(usize, Response) -> Option<T>,
    ) -> Result<Vec<T>, BenchError> {
        let mut pending = PendingResponses { answers: links.iter().map(|_| None).collect(), links, missing: 0, pick };
        for (batch, ids) in links.chunks(SETUP_BATCH).enumerate() {
            pending.missing = ids.len();
            for (n, &id) in ids.iter().enumerate() {
                let request = request(batch * SETUP_BATCH + n);
                self.send(id, |out| encode_request(&request, out))?;
            }
            let deadline = Instant::now() + SETUP_TIMEOUT;
            while pending.missing > 0 {
                self.poll_once(None, &mut pending)?;
                if self.interrupted() {
                    return Err(BenchError::interrupted());
                }
                if Instant::now() > deadline {
                    return Err(BenchError::no_response("timed out waiting for a server; run syncnetctl status"));
                }
            }
        }
        Ok(pending.answers.into_iter().flatten().collect())
    }
}

impl BenchConnection {
    /// Reads once and calls `on_body` with the body of each complete frame. Returns whether the socket is drained.
    fn read(
        &mut self,
        buffer: &mut [u8],
        mut on_body: impl FnMut(&[u8]) -> Result<(), BenchError>,
    ) -> Result<bool, BenchError> {
        let held = self.partial.len();
        let (front, spare) = buffer.split_at_mut(held.min(buffer.len()));
        front.copy_from_slice(&self.partial);
        let received = match self.stream.read(spare) {
            Ok(0) => return Err(BenchError::connection_lost("closed by the server")),
            Ok(received) => received,
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                return Ok(error.kind() == ErrorKind::WouldBlock);
            }
            Err(error) => return Err(BenchError::connection_lost(&error.to_string())),
        };
        // Per epoll(7), a short read means that the stream is drained, and later data triggers a new event, so a second
        // read would be wasted. With TLS, however, a read returns at most one record.
        let drained = received < spare.len() && !self.stream.is_tls();
        let mut bytes = buffer.get(..held + received).unwrap_or_default();
        loop {
            match split(bytes, limits::CLIENT_FRAME_BYTES_MAX) {
                Split::Complete { body, consumed } => {
                    on_body(body)?;
                    bytes = bytes.get(consumed..).unwrap_or_default();
                }
                Split::Incomplete => break,
                Split::TooLong(length) => {
                    return Err(BenchError::unexpected(describe_oversized_frame(length)));
                }
            }
        }
        self.partial.clear();
        self.partial.extend_from_slice(bytes);
        Ok(drained)
    }

    fn flush(&mut self) -> Result<(), BenchError> {
        while self.writable && (self.sent < self.out.len() || self.stream.has_buffered_output()) {
            match self.stream.write(self.out.get(self.sent..).unwrap_or_default()) {
                Ok(n) => self.sent += n,
                Err(error) if error.kind() == ErrorKind::WouldBlock => self.writable = false,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(BenchError::connection_lost(&error.to_string())),
            }
        }
        if self.sent == self.out.len() {
            self.out.clear();
            self.sent = 0;
        }
        Ok(())
    }
}

/// Waits for one response on each of a set of connections.
struct PendingResponses<'a, T, P> {
    links: &'a [usize],
    answers: Vec<Option<T>>,
    missing: usize,
    pick: P,
}

impl<T, P: FnMut(usize, Response) -> Option<T>> Load for PendingResponses<'_, T, P> {
    fn hear(&mut self, link: usize, body: &[u8], _now: u64) -> Result<(), BenchError> {
        let response = decode(body)?;
        // The connection indexes are in ascending order.
        let Ok(at) = self.links.binary_search(&link) else {
            return Ok(());
        };
        if let Some(answer) = (self.pick)(at, response)
            && let Some(slot) = self.answers.get_mut(at)
            && slot.replace(answer).is_none()
        {
            self.missing = self.missing.saturating_sub(1);
        }
        Ok(())
    }
}

/// Decodes a server response.
///
/// # Errors
/// Fails if the response is malformed or is a rejection.
pub fn decode(body: &[u8]) -> Result<Response, BenchError> {
    // The responses used here are the same in all protocol versions.
    let decoded = decode_response(VERSIONS.1, body);
    let decoded = decoded.map_err(|error| BenchError::unexpected(format!("invalid server response: {error}")))?;
    match decoded.into_response().ok_or_else(|| BenchError::unexpected("unknown response type".to_string()))? {
        Response::Refused { code: ErrorCode::LoginNeeded | ErrorCode::NotPermitted, text, .. }
        | Response::OpenRefused { code: ErrorCode::LoginNeeded | ErrorCode::NotPermitted, text } => {
            Err(BenchError::denied(&text))
        }
        Response::Fatal { text } | Response::Refused { text, .. } | Response::OpenRefused { text, .. } => {
            Err(BenchError::rejected(&text))
        }
        Response::Redirect { leader } => Err(BenchError::rejected(&format!(
            "this cluster redirects commands to the leader; connect only to {} with -s {}",
            leader.id, leader.address
        ))),
        response => Ok(response),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    /// Records the size of each received frame.
    #[derive(Default)]
    struct Counted(Vec<usize>);

    impl Load for Counted {
        fn hear(&mut self, _: usize, body: &[u8], _: u64) -> Result<(), BenchError> {
            self.0.push(body.len());
            Ok(())
        }
    }

    #[test]
    fn reassembles_frames_split_at_any_point() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut net = Net::new(crossbeam_channel::never()).unwrap();
        let link = net.connect(&Endpoint::named(&listener.local_addr().unwrap().to_string())).unwrap();
        let (mut server, _) = listener.accept().unwrap();
        let lengths = [0, 1, 300, 5, 200_000, 0, 7];
        let mut bytes = Vec::new();
        for length in lengths {
            crate::protocol::wire::frame::frame(&mut bytes, |out| out.resize(out.len() + length, 1));
        }
        let mut counted = Counted::default();
        for cut in [1, 2, 5, 9, 100, 309, 310, 311, 100_000, bytes.len()] {
            counted.0.clear();
            let (one, two) = bytes.split_at(cut);
            for part in [one, two] {
                server.write_all(part).unwrap();
                // Let the receiver read this part first, or both parts would arrive together.
                for _ in 0..20 {
                    net.poll_once(Some(0), &mut counted).unwrap();
                }
            }
            while counted.0.len() < lengths.len() {
                net.poll_once(None, &mut counted).unwrap();
            }
            assert_eq!(counted.0, lengths, "{cut}");
            assert!(net.links[link].partial.is_empty());
        }
        server.write_all(&u32::MAX.to_le_bytes()).unwrap();
        let error = std::iter::from_fn(|| net.poll_once(None, &mut counted).err()).next();
        assert!(error.unwrap().text.contains("4294967295 bytes"));
    }

    #[test]
    fn reports_a_closed_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut net = Net::new(crossbeam_channel::never()).unwrap();
        net.connect(&Endpoint::named(&listener.local_addr().unwrap().to_string())).unwrap();
        drop(listener.accept().unwrap());
        let mut load = Counted::default();
        let error = loop {
            if let Err(error) = net.poll_once(None, &mut load) {
                break error;
            }
        };
        assert!(error.text.contains("connection"), "{}", error.text);
    }

    #[test]
    fn interrupt_does_not_abort_later_requests() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (interrupt, interrupts) = crossbeam_channel::bounded(1);
        let mut net = Net::new(interrupts).unwrap();
        let link = net.connect(&Endpoint::named(&listener.local_addr().unwrap().to_string())).unwrap();
        interrupt.send(()).unwrap();
        net.poll_once(Some(0), &mut Counted::default()).unwrap();
        assert!(net.interrupted());
        let mut pong = Vec::new();
        crate::protocol::native::encode_response(1, &Response::Pong { id: 1 }, &mut pong);
        listener.accept().unwrap().0.write_all(&pong).unwrap();
        let is_pong = |_, response| matches!(response, Response::Pong { .. }).then_some(());
        let responses = net.request_all(&[link], |_| Request::Ping { id: 1 }, is_pong);
        assert_eq!(responses, Ok(vec![()]));
    }

    #[test]
    fn timer_fires_on_time() {
        let mut net = Net::new(crossbeam_channel::never()).unwrap();
        let wake = net.now() + 3_000_000;
        let mut load = Counted::default();
        while net.now() < wake {
            net.poll_once(Some(wake), &mut load).unwrap();
        }
        assert!(net.armed.is_none() || net.now() >= wake);
    }
}
