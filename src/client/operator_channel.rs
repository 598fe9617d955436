//! A blocking connection to one server's client port, encrypted and authenticated in both directions with the cluster
//! secret. It works the same with and without TLS.

use std::fmt;
use std::io::{self, ErrorKind, Write};
use std::time::Duration;

use super::blocking::{BlockingConnection, ReceiveError, read_some};
use super::reachability::describe_oversized_frame;
use super::tcp::{TimedStream, Timeouts};
use crate::config::Secret;
use crate::limits;
use crate::model::{Request, Response};
use crate::protocol::native::{ResponseFrame, decode_response};
use crate::protocol::wire::encryption::LinkCipher;
use crate::protocol::wire::frame::{Split, split};
use crate::protocol::wire::operator::{self, PREAMBLE, Rejection};
use crate::util::dns::{self, Policy};

/// Why the operator channel failed. The messages do not name the server, so callers put its address in front.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ChannelError {
    /// The connection failed, was lost or timed out.
    Unreachable(String),
    /// The server closed the connection with this reason.
    Closed(String),
    /// Too many proofs from this network have failed recently.
    TooManyTries,
    /// The server has another secret or cluster name.
    WrongSecret,
    /// The server has no secret.
    NoSecret,
    /// The server runs a release without the operator channel.
    OlderRelease,
    /// The other side does not follow the protocol.
    Protocol(String),
}

const TIMED_OUT: &str = "timed out";

impl ChannelError {
    pub(crate) fn is_timeout(&self) -> bool {
        matches!(self, ChannelError::Unreachable(cause) if cause == TIMED_OUT)
    }

    /// Returns whether a retry at the same server cannot succeed until an operator changes something.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        !matches!(self, ChannelError::Unreachable(_) | ChannelError::Closed(_) | ChannelError::TooManyTries)
    }
}

impl fmt::Display for ChannelError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ChannelError::Unreachable(cause) => write!(f, "no connection: {cause}"),
            ChannelError::Closed(reason) => write!(f, "the server closed the connection: {reason}"),
            ChannelError::TooManyTries => {
                f.write_str("too many attempts with a wrong cluster secret from this network; retry in a minute")
            }
            ChannelError::WrongSecret => f.write_str(
                "the server has a different cluster secret or cluster name: use the name and secret_file of its \
                 configuration",
            ),
            ChannelError::NoSecret => f.write_str(
                "the server has no cluster secret: give every server this configuration's secret_file, then stop \
                 all servers and start them again",
            ),
            ChannelError::OlderRelease => f.write_str("the server runs an older release: upgrade it"),
            ChannelError::Protocol(cause) => write!(f, "not the client port of a SyncNet server: {cause}"),
        }
    }
}

impl std::error::Error for ChannelError {}

impl From<Rejection> for ChannelError {
    fn from(rejection: Rejection) -> ChannelError {
        match rejection {
            Rejection::WrongSecret => ChannelError::WrongSecret,
            Rejection::NoSecret => ChannelError::NoSecret,
            Rejection::TooManyTries => ChannelError::TooManyTries,
        }
    }
}

impl From<io::Error> for ChannelError {
    fn from(error: io::Error) -> ChannelError {
        ChannelError::Unreachable(match error.kind() {
            ErrorKind::TimedOut | ErrorKind::WouldBlock => TIMED_OUT.to_owned(),
            _ => error.to_string(),
        })
    }
}

/// An established operator channel.
#[derive(Debug)]
pub struct OperatorChannel {
    connection: BlockingConnection<TimedStream>,
    welcome: Option<Response>,
}

impl OperatorChannel {
    /// Connects to the client port at `host:port` and authenticates as the operator. `timeout` applies to each step of
    /// this call except the DNS lookup, and to each later wait for the server. A slow link adds a few round trips.
    ///
    /// # Errors
    /// Fails if the server is unreachable, or has none of the secrets.
    pub fn connect(
        address: &str,
        cluster: &str,
        secrets: &[Secret],
        timeout: Duration,
    ) -> Result<OperatorChannel, ChannelError> {
        let timeouts = Timeouts { connect: timeout, ..Timeouts::adaptive(timeout) };
        let mut channel = OperatorChannel::connect_within(address, cluster, secrets, timeouts)?;
        channel.connection.stream.timeouts.deadline = None;
        Ok(channel)
    }

    /// Like [`OperatorChannel::connect`], but the deadline also applies to later calls.
    pub(crate) fn connect_within(
        address: &str,
        cluster: &str,
        secrets: &[Secret],
        timeouts: Timeouts,
    ) -> Result<OperatorChannel, ChannelError> {
        let answer = dns::cache().resolve(address, Policy::for_server(true, None))?;
        let connected = TimedStream::connect(&answer.addresses, timeouts).map_err(ChannelError::from);
        let established = connected.and_then(|mut socket| Ok((handshake(&mut socket, cluster, secrets)?, socket)));
        let (cipher, socket) = established.map_err(|error| match answer.failure {
            // Whatever has that address now says nothing about the server.
            Some(_) => ChannelError::Unreachable(super::resolver::explain(&answer, error.to_string())),
            None => error,
        })?;
        dns::cache().confirm(&answer);
        let mut channel =
            OperatorChannel { connection: BlockingConnection::for_operator(socket, cipher), welcome: None };
        channel.send(&Request::Hello { agent: format!("syncnet operator {}", env!("CARGO_PKG_VERSION")) })?;
        // The server welcomes the client as a guest, and then as the operator.
        for _ in 0..2 {
            channel.welcome = match channel.receive()? {
                welcome @ Response::Welcome { .. } => Some(welcome),
                _ => return Err(ChannelError::Protocol("expected a welcome".to_owned())),
            };
        }
        Ok(channel)
    }

    /// Returns the [`Response::Welcome`] that names the server and its cluster.
    #[must_use]
    pub fn welcome(&self) -> Option<&Response> {
        self.welcome.as_ref()
    }

    /// Changes the timeout for later calls.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.connection.stream.timeouts.step = timeout;
    }

    /// Sends a request.
    ///
    /// # Errors
    /// Fails if the connection is lost.
    pub fn send(&mut self, request: &Request) -> Result<(), ChannelError> {
        Ok(self.connection.send([request])?)
    }

    /// Returns the next response. Skips unknown responses and unsolicited [`Response::Quorum`] notices.
    ///
    /// # Errors
    /// Fails if the connection is lost or times out. A [`Response::Fatal`] becomes [`ChannelError::Closed`].
    pub fn receive(&mut self) -> Result<Response, ChannelError> {
        loop {
            let frame = self.connection.receive().map_err(|error| match error {
                ReceiveError::Io(error) => error.into(),
                ReceiveError::TooLong(length) => ChannelError::Protocol(format!("frame of {length} bytes")),
                ReceiveError::Malformed(error) => ChannelError::Protocol(error.to_string()),
            })?;
            match frame.into_response() {
                None | Some(Response::Quorum { .. }) => {}
                Some(Response::Fatal { text }) => return Err(closed(&text)),
                Some(response) => return Ok(response),
            }
        }
    }
}

fn handshake(socket: &mut TimedStream, cluster: &str, secrets: &[Secret]) -> Result<LinkCipher, ChannelError> {
    let (mut request, mut response) = (Vec::new(), Vec::new());
    let offers = operator::offer(cluster, secrets, &mut request);
    socket.write_all(&request)?;
    let mut buffer = [0; limits::HANDSHAKE_BYTES_MAX];
    loop {
        response.extend_from_slice(read_some(socket, &mut buffer)?);
        if let Some(body) = handshake_response(&response)? {
            return Ok(operator::finish(offers, body)?);
        }
    }
}

/// Returns the body of the server's handshake message once it is complete.
pub(super) fn handshake_response(received: &[u8]) -> Result<Option<&[u8]>, ChannelError> {
    let message = operator::split_message(received);
    match message.unwrap_or_else(|| split(received, limits::HANDSHAKE_BYTES_MAX)) {
        Split::Incomplete => Ok(None),
        Split::TooLong(length) => Err(ChannelError::Protocol(describe_oversized_frame(length))),
        Split::Complete { body, .. } if message.is_none() => Err(plaintext_error(body)),
        Split::Complete { body, .. } => Ok(Some(body)),
    }
}

/// Interprets a native frame in place of the handshake. Any server sends one if it is full or has banned the client.
fn plaintext_error(body: &[u8]) -> ChannelError {
    let Ok(ResponseFrame::Answer(Response::Fatal { text })) = decode_response(1, body) else {
        return ChannelError::Protocol("unexpected response".to_owned());
    };
    // Older releases have no code for this. They quote the preamble as a frame length, or demand TLS.
    if text.contains(&u32::from_le_bytes(PREAMBLE).to_string()) || text.contains("TLS") {
        ChannelError::OlderRelease
    } else {
        closed(&text)
    }
}

fn closed(reason: &str) -> ChannelError {
    ChannelError::Closed(reason.chars().filter(|c| !c.is_control()).collect())
}
