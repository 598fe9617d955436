//! One attempt to connect to one socket address: TCP, encryption and the hello. It sends no credential.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use mio::net::TcpStream;

use crate::client::core::servers::Candidate;
use crate::client::core::timing::allowance;
use crate::client::socket::{ClientSocket, describe_error};
use crate::limits;
use crate::model::Response;
use crate::types::{Span, Tick};
use crate::util::dns::Answer;

pub(super) enum Stage {
    Connecting(TcpStream),
    /// Waiting for the welcome.
    Greeting(Box<ClientSocket>),
}

/// What is known about an attempt, apart from its socket.
pub(super) struct Attempt {
    pub server: Candidate,
    pub address: SocketAddr,
    /// The server's other addresses, which are tried at once if this one rejects the connection.
    pub others: Vec<SocketAddr>,
    /// The lookup that the addresses come from.
    pub answer: Option<Answer>,
    /// Whether this is the first attempt at this server since the last connection.
    pub is_first: bool,
    /// For each step, before the allowance for the round-trip time.
    pub timeout: Span,
    pub started: Tick,
    /// When the TCP connection was established.
    pub accepted: Option<Tick>,
    pub last_progress: Tick,
}

impl Attempt {
    fn allowance(&self) -> Span {
        self.accepted.map_or(Span(0), |at| allowance(at.since(self.started)))
    }

    pub fn deadline(&self) -> Tick {
        let of_step = self.last_progress.after(self.timeout).after(self.allowance());
        of_step.min(self.started.after(limits::CLIENT_TIMEOUT_EXTENSION))
    }

    /// Returns whether a working server would usually have responded by now, even on a slow link.
    pub fn is_overdue(&self, now: Tick) -> bool {
        now >= match self.accepted {
            Some(at) => at.after(limits::CLIENT_HELLO_TIMEOUT).after(self.allowance()),
            None => self.started.after(limits::CLIENT_REDIAL_DELAY),
        }
    }

    /// Advances the handshake, and returns the welcome once it has arrived.
    pub fn greet(&mut self, now: Tick, socket: &mut ClientSocket) -> Result<Option<Response>, String> {
        if socket.fill() {
            self.last_progress = now;
        }
        while let Some(response) = socket.next_response()? {
            match response {
                Response::Welcome { .. } => return Ok(Some(response)),
                Response::Fatal { text } => return Err(text),
                _ => {}
            }
        }
        socket.flush().map(|()| None)
    }
}

pub(super) fn is_established(stream: &TcpStream) -> Result<bool, String> {
    let peer: io::Result<_> = stream.take_error().and_then(|error| error.map_or_else(|| stream.peer_addr(), Err));
    match peer {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == ErrorKind::NotConnected => Ok(false),
        Err(error) => Err(describe_error(&error)),
    }
}
