//! Opens TCP connections for clients, and gives blocking ones a timeout that follows their round-trip time.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use super::core::timing::allowance;
use crate::limits;
use crate::types::Span;
use crate::util::tcp::new_socket;

pub(crate) const fn duration(span: Span) -> Duration {
    Duration::from_micros(span.0)
}

/// Returns the segment size that passes a path which silently drops large packets, unless there can be no such path.
pub(super) fn small_segments(address: SocketAddr) -> Option<u32> {
    (!address.ip().is_loopback()).then_some(limits::SMALL_SEGMENT_BYTES)
}

/// The time limits of a blocking connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    pub connect: Duration,
    /// For each read and write, before the allowance for the round-trip time.
    pub step: Duration,
    /// For everything together.
    pub deadline: Option<Instant>,
}

impl Timeouts {
    /// Allows `timeout` in total.
    pub fn fixed(timeout: Duration) -> Timeouts {
        Timeouts { connect: timeout, step: timeout, deadline: Instant::now().checked_add(timeout) }
    }

    /// Allows more than `timeout` as long as the server keeps responding.
    pub fn adaptive(timeout: Duration) -> Timeouts {
        let total = Timeouts::fixed(timeout.saturating_add(duration(limits::CLIENT_TIMEOUT_EXTENSION)));
        Timeouts { connect: timeout.max(duration(limits::CLIENT_DIAL_TIMEOUT)), step: timeout, ..total }
    }

    /// Shortens `timeout` to the time until the deadline, and fails if none is left.
    pub fn limit(&self, timeout: Duration) -> io::Result<Duration> {
        let left = self.deadline.map_or(timeout, |at| timeout.min(at.saturating_duration_since(Instant::now())));
        if left.is_zero() { Err(ErrorKind::TimedOut.into()) } else { Ok(left) }
    }
}

/// A blocking connection. It always uses small segments, because most of its users make only one attempt.
#[derive(Debug)]
pub(crate) struct TimedStream {
    stream: TcpStream,
    allowance: Duration,
    pub peer: SocketAddr,
    pub timeouts: Timeouts,
}

impl TimedStream {
    /// Tries each address in turn. They share the time until the deadline, so that a silent one cannot use it all.
    pub fn connect(addresses: &[SocketAddr], timeouts: Timeouts) -> io::Result<TimedStream> {
        let mut last = io::Error::other("the name has no address");
        for (&peer, untried) in addresses.iter().zip((1..=addresses.len() as u32).rev()) {
            let (timeout, start) = (timeouts.connect.min(timeouts.limit(Duration::MAX)? / untried), Instant::now());
            let socket = new_socket(peer, small_segments(peer));
            match socket.and_then(|it| it.connect_timeout(&peer.into(), timeout).map(|()| it)) {
                Ok(socket) => {
                    let allowance = duration(allowance(Span(start.elapsed().as_micros() as u64)));
                    return Ok(TimedStream { stream: socket.into(), allowance, peer, timeouts });
                }
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    fn timeout(&self) -> io::Result<Duration> {
        self.timeouts.limit(self.timeouts.step.saturating_add(self.allowance))
    }
}

impl Read for TimedStream {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.stream.set_read_timeout(Some(self.timeout()?))?;
        self.stream.read(out)
    }
}

impl Write for TimedStream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.set_write_timeout(Some(self.timeout()?))?;
        self.stream.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
pub(super) mod tests {
    use socket2::{Domain, Socket, Type};

    use super::*;

    /// Returns an address that ignores new connections as long as the sockets exist, because its backlog is full.
    pub fn silent_address() -> (SocketAddr, Vec<Socket>) {
        let full = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        full.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        full.listen(0).unwrap();
        let silent = full.local_addr().unwrap().as_socket().unwrap();
        let waiting = std::iter::from_fn(|| TcpStream::connect_timeout(&silent, Duration::from_millis(50)).ok());
        (silent, waiting.take(16).map(Socket::from).chain([full]).collect())
    }

    #[test]
    fn unresponsive_address_leaves_time_for_the_next() {
        let (silent, _sockets) = silent_address();
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let addresses = [silent, listener.local_addr().unwrap()];
        let stream = TimedStream::connect(&addresses, Timeouts::fixed(Duration::from_millis(500))).unwrap();
        assert_eq!(stream.peer, addresses[1]);
    }
}
