//! Dials the servers that the core asks for, in parallel and without blocking. The first to send its welcome wins, and
//! the other attempts end before they have carried a credential.

mod attempt;
mod hosts;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;

use mio::net::TcpStream;
use mio::{Interest, Registry, Waker};

use super::core::servers::Candidate;
use super::core::timing::doubled;
use super::operator_codec::Fallback;
use super::socket::{CONNECTION, ClientSocket, describe_error};
use super::{resolver, tcp};
use crate::limits;
use crate::model::{Request, Response};
use crate::tls::trust::TlsConnector;
use crate::types::{Span, Tick};
use crate::util::dns::Answer;
use crate::util::tcp::start_connect;
use attempt::{Attempt, Stage, is_established};
use hosts::Hosts;

/// A connection on which the hello has been answered.
pub(super) struct Winner {
    pub server: Candidate,
    pub socket: ClientSocket,
    pub welcome: Response,
    pub round_trip: Span,
    /// The servers whose first attempt was overdue.
    pub silent: Vec<Candidate>,
}

pub(super) enum DialEvent {
    /// The TCP connection is established.
    Accepted(Candidate),
    /// An attempt has ended. The reason is left out if reporting it would suggest an outage too early.
    Failed(Candidate, Option<String>),
    Won(Box<Winner>),
}

pub(super) struct Dialer {
    registry: Registry,
    connector: TlsConnector,
    hello: Request,
    hosts: Hosts,
    /// The servers that wait for the lookup of their name.
    resolving: BTreeSet<Candidate>,
    /// Each address gets at most one per `CLIENT_REDIAL_DELAY`.
    attempts: VecDeque<(Attempt, Stage)>,
    /// The servers that have failed since the last connection, each with its number of timeouts.
    failed: BTreeMap<Candidate, u32>,
    /// When the recent connections have ended.
    left: BTreeMap<Candidate, Tick>,
    /// The addresses that have rejected the operator channel.
    fallbacks: BTreeMap<String, Fallback>,
    /// Set once a connection has gone silent, which an MTU black hole may have caused.
    has_small_segments: bool,
    events: VecDeque<DialEvent>,
}

impl Dialer {
    pub fn new(registry: Registry, waker: Arc<Waker>, connector: TlsConnector, agent: String) -> Dialer {
        Dialer {
            registry,
            hosts: Hosts::new(waker, &connector),
            connector,
            hello: Request::Hello { agent },
            resolving: BTreeSet::new(),
            attempts: VecDeque::new(),
            failed: BTreeMap::new(),
            left: BTreeMap::new(),
            fallbacks: BTreeMap::new(),
            has_small_segments: false,
            events: VecDeque::new(),
        }
    }

    /// Returns the number of servers behind an address, or 0 if it is no name that has been resolved.
    pub fn slots(&self, address: &str) -> usize {
        self.hosts.slots(address)
    }

    /// Records the end of a connection.
    pub fn on_left(&mut self, now: Tick, server: Candidate, has_timed_out: bool) {
        self.left.insert(server, now);
        self.has_small_segments |= has_timed_out;
    }

    /// Ends all attempts.
    pub fn cancel(&mut self) {
        self.resolving.clear();
        self.attempts.clear();
        self.failed.clear();
        self.events.clear();
    }

    /// Starts an attempt, unless those in progress make it pointless for now.
    pub fn dial(&mut self, now: Tick, server: Candidate) {
        self.left.retain(|_, at| now.since(*at) < limits::CLIENT_TIMEOUT_MEMORY);
        // A nearby server that cannot serve the client would otherwise always beat a distant one that can.
        if self.left.contains_key(&server) && self.pending().any(|it| it.is_first && !it.is_overdue(now)) {
            return;
        }
        match self.hosts.look_up(&server) {
            Ok(Some(found)) => self.connect(now, server, found),
            Ok(None) => _ = self.resolving.insert(server),
            Err(reason) => self.fail(server, now, reason),
        }
    }

    fn pending(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts.iter().map(|(attempt, _)| attempt)
    }

    fn connect(&mut self, now: Tick, server: Candidate, (mut others, answer): (Vec<SocketAddr>, Option<Answer>)) {
        let own: Vec<_> = self.pending().filter(|it| it.server == server).collect();
        // The kernel repeats a SYN less and less often, so a new attempt notices the end of an outage sooner.
        others.retain(|address| own.iter().all(|it| it.address != *address || it.is_overdue(now)));
        others.sort_by_key(|address| own.iter().filter(|it| it.address == *address).map(|it| it.started).max());
        if others.is_empty() || own.iter().any(|it| it.accepted.is_some()) {
            return;
        }
        let timeouts = self.failed.get(&server).copied();
        let attempt = Attempt {
            is_first: own.is_empty() && timeouts.is_none(),
            timeout: doubled(limits::CLIENT_DIAL_TIMEOUT, timeouts.unwrap_or(0)),
            server,
            address: others.remove(0),
            others,
            answer,
            started: now,
            accepted: None,
            last_progress: now,
        };
        let segment_bytes = tcp::small_segments(attempt.address).filter(|_| self.has_small_segments);
        let stream = start_connect(attempt.address, segment_bytes).and_then(|mut stream| {
            self.registry.register(&mut stream, CONNECTION, Interest::READABLE | Interest::WRITABLE)?;
            Ok(stream)
        });
        match stream {
            Ok(stream) => self.attempts.push_back((attempt, Stage::Connecting(stream))),
            Err(error) => self.on_refused(now, attempt, describe_error(&error)),
        }
    }

    /// Returns when [`Dialer::advance`] has work even if no socket becomes ready.
    pub fn deadline(&self) -> Option<Tick> {
        let has_unread = self.attempts.iter().any(|(_, it)| matches!(it, Stage::Greeting(it) if it.has_unread()));
        let is_due = has_unread || !self.events.is_empty();
        self.pending().map(Attempt::deadline).chain(is_due.then_some(Tick(0))).min()
    }

    pub fn next_event(&mut self) -> Option<DialEvent> {
        let event = self.events.pop_front();
        if let Some(DialEvent::Won(_)) = event {
            self.cancel();
        }
        event
    }

    /// Advances the lookups and the attempts.
    pub fn advance(&mut self, now: Tick) {
        while let Some((name, result)) = self.hosts.next_result() {
            for server in Vec::from_iter(self.resolving.extract_if(.., |server| server.address == name)) {
                match result.clone().map(|()| self.hosts.cached(&server).unwrap_or_default()) {
                    Ok(found) => self.connect(now, server, found),
                    Err(reason) => self.fail(server, now, reason),
                }
            }
        }
        for _ in 0..self.attempts.len() {
            match self.attempts.pop_front() {
                Some((attempt, Stage::Connecting(stream))) => self.advance_connect(now, attempt, stream),
                Some((attempt, Stage::Greeting(socket))) => self.advance_greeting(now, attempt, socket),
                None => {}
            }
        }
    }

    fn advance_connect(&mut self, now: Tick, mut attempt: Attempt, stream: TcpStream) {
        match is_established(&stream) {
            Ok(true) => {}
            Ok(false) if now < attempt.deadline() => {
                return self.attempts.push_back((attempt, Stage::Connecting(stream)));
            }
            Ok(false) => return self.on_timeout(attempt, "connection timed out"),
            Err(reason) => return self.on_refused(now, attempt, reason),
        }
        let address = &attempt.server.address;
        let fallback = self.fallbacks.get(address).copied();
        match ClientSocket::open(stream, self.connector.clone(), (address, attempt.answer.clone()), fallback) {
            Ok(mut socket) => {
                socket.send(&self.hello);
                (attempt.accepted, attempt.last_progress) = (Some(now), now);
                if attempt.is_first {
                    self.events.push_back(DialEvent::Accepted(attempt.server.clone()));
                }
                self.advance_greeting(now, attempt, socket.into());
            }
            Err(error) => self.on_failed(attempt, describe_error(&error)),
        }
    }

    fn advance_greeting(&mut self, now: Tick, mut attempt: Attempt, mut socket: Box<ClientSocket>) {
        socket.set_ready(true, true);
        match attempt.greet(now, &mut socket) {
            Ok(Some(welcome)) => {
                // The TCP handshake may have needed retransmissions, or may have ended at a nearby proxy.
                let round_trip = Span(now.since(attempt.accepted.unwrap_or(now)).0 / socket.handshake_round_trips());
                let silent =
                    self.pending().filter(|it| it.is_first && it.is_overdue(now) && it.server != attempt.server);
                let silent = silent.map(|it| it.server.clone()).collect();
                let winner = Winner { server: attempt.server, socket: *socket, welcome, round_trip, silent };
                self.events.push_back(DialEvent::Won(winner.into()));
            }
            Ok(None) if now < attempt.deadline() => self.attempts.push_back((attempt, Stage::Greeting(socket))),
            Ok(None) => {
                self.has_small_segments = true;
                self.on_timeout(attempt, "handshake timed out");
            }
            Err(reason) => {
                self.fallbacks.extend(socket.fallback.map(|it| (attempt.server.address.clone(), it)));
                self.on_failed(attempt, reason);
            }
        }
    }

    fn on_refused(&mut self, now: Tick, attempt: Attempt, reason: String) {
        if attempt.others.is_empty() {
            self.on_failed(attempt, reason);
        } else {
            self.connect(now, attempt.server, (attempt.others, attempt.answer));
        }
    }

    fn on_timeout(&mut self, attempt: Attempt, reason: &str) {
        let server = attempt.server.clone();
        self.on_failed(attempt, reason.to_string());
        self.failed.entry(server).and_modify(|timeouts| *timeouts = timeouts.saturating_add(1));
    }

    fn on_failed(&mut self, attempt: Attempt, reason: String) {
        let reason = attempt.answer.iter().fold(reason, |reason, answer| resolver::explain(answer, reason));
        self.fail(attempt.server, attempt.started, reason);
    }

    fn fail(&mut self, server: Candidate, started: Tick, reason: String) {
        if self.pending().any(|it| it.server == server && (it.started < started || it.accepted.is_some())) {
            return self.events.push_back(DialEvent::Failed(server, None));
        }
        let is_repeated = self.failed.contains_key(&server) || self.left.contains_key(&server);
        self.failed.entry(server.clone()).or_default();
        // Applications take the second failure of a server to mean that all others have failed too.
        let is_open =
            self.pending().map(|it| &it.server).chain(&self.resolving).any(|it| !self.failed.contains_key(it));
        self.events.push_back(DialEvent::Failed(server, (!is_repeated || !is_open).then_some(reason)));
    }
}

#[cfg(test)]
mod tests;
