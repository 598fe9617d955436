//! A poll loop over many connections that speak a line-based protocol. Like the loop of `syncnetctl bench`, it runs in
//! one thread, takes a short plaintext read to mean that a socket is drained, and has a timer with sub-millisecond
//! resolution.

use std::io::{ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::time::{Duration, Instant};

use mio::net::TcpStream;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use rustix::time::{Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, timerfd_create, timerfd_settime};
use syncnet::tls::stream::MaybeTlsStream;
use syncnet::tls::trust::TlsConnector;

use crate::Result;

const TIMER: Token = Token(usize::MAX);
/// A run fails if the server is silent for this long.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A received line, without its line feed.
pub struct Line<'a> {
    pub connection: usize,
    pub bytes: &'a [u8],
    pub received: Instant,
    /// Bytes to send on the same connection, once its input is handled.
    pub reply: &'a mut Vec<u8>,
}

struct Connection {
    stream: MaybeTlsStream<TcpStream>,
    /// The start of a line whose end has not arrived.
    partial: Vec<u8>,
}

pub struct Connections {
    address: SocketAddr,
    trust: TlsConnector,
    poll: Poll,
    events: Events,
    timer: OwnedFd,
    all: Vec<Connection>,
    buffer: Vec<u8>,
}

impl Connections {
    pub fn new(address: SocketAddr, trust: TlsConnector) -> Result<Connections> {
        let poll = Poll::new()?;
        let timer = timerfd_create(TimerfdClockId::Monotonic, TimerfdFlags::NONBLOCK)?;
        poll.registry().register(&mut SourceFd(&timer.as_raw_fd()), TIMER, Interest::READABLE)?;
        let (events, buffer) = (Events::with_capacity(4096), vec![0; 1 << 21]);
        Ok(Connections { address, trust, poll, events, timer, all: Vec::new(), buffer })
    }

    /// Opens a connection and returns its number. Numbers start at 0.
    pub fn open(&mut self) -> Result<usize> {
        let stream = std::net::TcpStream::connect(self.address)?;
        stream.set_nodelay(true)?;
        stream.set_nonblocking(true)?;
        let mut stream = TcpStream::from_std(stream);
        let number = self.all.len();
        self.poll.registry().register(&mut stream, Token(number), Interest::READABLE)?;
        let stream = self.trust.connect(stream, &self.address.to_string())?;
        self.all.push(Connection { stream, partial: Vec::new() });
        Ok(number)
    }

    /// Completes the TLS handshakes, so that they do not count toward a measurement.
    pub fn finish_handshakes(&mut self) -> Result<()> {
        self.all.iter_mut().try_for_each(|connection| connection.stream.flush())?;
        while self.all.iter().any(|connection| connection.stream.is_handshaking()) {
            self.receive(|_| Ok(()))?;
        }
        Ok(())
    }

    /// Sends bytes. The workloads never have more outstanding than a socket's buffer holds.
    pub fn send(&mut self, connection: usize, bytes: &[u8]) -> Result<()> {
        Ok(self.all[connection].stream.write_all(bytes)?)
    }

    /// Ends the `receive` that is waiting at `time`.
    pub fn wake_at(&mut self, time: Instant) -> Result<()> {
        // Zero would disarm the timer.
        let left = time.saturating_duration_since(Instant::now()).max(Duration::from_nanos(1));
        let setting = Itimerspec { it_interval: Duration::ZERO.try_into()?, it_value: left.try_into()? };
        timerfd_settime(&self.timer, TimerfdTimerFlags::empty(), &setting)?;
        Ok(())
    }

    /// Waits for input or for the timer, and calls `on_line` for each complete line.
    pub fn receive(&mut self, mut on_line: impl FnMut(Line<'_>) -> Result<()>) -> Result<()> {
        self.poll.poll(&mut self.events, Some(TIMEOUT))?;
        if self.events.is_empty() {
            return Err("timed out waiting for the server".into());
        }
        let mut reply = Vec::new();
        for Token(connection) in self.events.iter().map(mio::event::Event::token).filter(|token| *token != TIMER) {
            let Connection { stream, partial } = &mut self.all[connection];
            loop {
                let (received, held) = (Instant::now(), partial.len());
                self.buffer[..held].copy_from_slice(partial);
                let length = match stream.read(&mut self.buffer[held..]) {
                    Ok(0) => return Err("the server closed a connection".into()),
                    Ok(length) => held + length,
                    Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                    Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                    Err(error) => return Err(error.into()),
                };
                let mut start = 0;
                for end in memchr::memchr_iter(b'\n', &self.buffer[..length]) {
                    on_line(Line { connection, bytes: &self.buffer[start..end], received, reply: &mut reply })?;
                    start = end + 1;
                }
                partial.clear();
                partial.extend_from_slice(&self.buffer[start..length]);
                stream.write_all(&reply)?;
                reply.clear();
                if length < self.buffer.len() && !stream.is_tls() {
                    break;
                }
            }
        }
        Ok(())
    }
}
