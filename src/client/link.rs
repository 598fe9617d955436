//! Runs the client core over a real socket on a dedicated thread, which communicates with the application through
//! bounded channels.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

use crossbeam_channel::{Receiver, SendTimeoutError, Sender, TryRecvError, TrySendError, bounded};
use mio::{Events, Poll, Token, Waker};

use super::dialer::{DialEvent, Dialer, Winner};
use super::rebalancer::Rebalancer;
use super::socket::{CONNECTION, ClientSocket};
use crate::client::core::ClientCore;
use crate::client::core::calls::{Call, Event, Input, Options, Output, Query, Ticket};
use crate::client::core::files::FileCall;
use crate::client::core::servers::Candidate;
use crate::client::core::subscriptions::ResumePoint;
use crate::limits;
use crate::model::{Operation, Request, StartAt, StatusRow, StopAt};
use crate::tls::trust::TlsConnector;
use crate::types::{RoomId, Tick};
use crate::util::rng::Rng;

released_paths!(client::link);

const WAKE: Token = Token(0);
/// How long the client thread waits for space in a full event channel before it handles calls and timers again.
const EVENTS_WAIT: Duration = Duration::from_millis(100);
/// The ticket of the status query that follows [`Event::NoQuorum`]. A server that has halted, for example because it is
/// too old for the log, only says that it has no quorum. Its status has the cause.
const DIAGNOSIS: Ticket = Ticket(u64::MAX - 1);

/// The application's handle to a cluster client. Dropping it closes the connection but not the session.
pub struct Client {
    operations: Sender<Call>,
    calls: Sender<Call>,
    waker: Arc<Waker>,
    start: Instant,
    last_ticket: AtomicU64,
    expirations: Sender<Ticket>,
    /// What timeouts add for the current link, in microseconds.
    allowance: Arc<AtomicU64>,
}

/// The client thread has exited and accepts no more calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientStopped;

impl std::fmt::Display for ClientStopped {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the client thread has exited")
    }
}

impl std::error::Error for ClientStopped {}

impl Client {
    /// Starts the client thread, which connects using `connector`. The application must keep receiving from the
    /// returned channel. If the channel fills up, the client stops reading from the connection.
    ///
    /// # Errors
    /// Returns the OS error if file descriptors or threads run out.
    pub fn start(options: Options, connector: TlsConnector) -> io::Result<(Client, Receiver<Event>)> {
        Client::start_with(options, connector, |_| {})
    }

    /// Like [`Client::start`], with settings of the core that `Options` lacks.
    pub(crate) fn start_with(
        options: Options,
        connector: TlsConnector,
        configure: impl FnOnce(&mut ClientCore),
    ) -> io::Result<(Client, Receiver<Event>)> {
        let poll = Poll::new()?;
        let waker = Arc::new(Waker::new(poll.registry(), WAKE)?);
        let (operations, operations_in) = bounded(limits::CLIENT_CALLS_MAX);
        let (calls, calls_in) = bounded(limits::CLIENT_CALLS_MAX);
        let (events, events_in) = bounded(limits::CLIENT_EVENTS_MAX);
        let (expirations, expirations_in) = bounded(1);
        let start = Instant::now();
        let seed = getrandom::u64().unwrap_or_else(|_| u64::from(std::process::id()));
        let allowance = Arc::default();
        let mut thread = ClientThread {
            dialer: Dialer::new(poll.registry().try_clone()?, Arc::clone(&waker), connector, options.agent.clone()),
            core: ClientCore::new(options, seed).with_parallel_dials(),
            connection: None,
            rebalancer: Rebalancer::new(Rng::new(!seed)),
            waker: Arc::clone(&waker),
            allowance: Arc::clone(&allowance),
            poll,
            start,
            start_time: SystemTime::now(),
            operations: operations_in,
            calls: calls_in,
            expirations: expirations_in,
            events,
            pending: VecDeque::new(),
            backpressured: false,
        };
        configure(&mut thread.core);
        std::thread::Builder::new().name("syncnet-client".to_string()).spawn(move || thread.run())?;
        let client = Client { operations, calls, waker, start, last_ticket: AtomicU64::new(0), expirations, allowance };
        Ok((client, events_in))
    }

    /// Adds an operation to the outbox, blocking while it is full. Suitable only for applications with few
    /// unacknowledged operations.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn submit(&self, operation: Operation<'static>, deadline: Option<Instant>) -> Result<Ticket, ClientStopped> {
        let (ticket, call) = self.submission(operation, deadline);
        self.operations.send(call).map_err(|_| ClientStopped)?;
        self.wake();
        Ok(ticket)
    }

    /// Adds an operation to the outbox. Returns `None` if the outbox is full.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn try_submit(
        &self,
        operation: Operation<'static>,
        deadline: Option<Instant>,
    ) -> Result<Option<Ticket>, ClientStopped> {
        let (ticket, call) = self.submission(operation, deadline);
        Ok(self.try_call(call)?.then_some(ticket))
    }

    /// Makes a call with a ticket chosen by the caller. Do not also use [`Client::submit`] or [`Client::query`],
    /// because the tickets that they assign could collide. Returns false if the call is an operation and the outbox is
    /// full.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn try_call(&self, call: Call) -> Result<bool, ClientStopped> {
        if !matches!(call, Call::Submit { .. }) {
            return self.call(call).map(|()| true);
        }
        match self.operations.try_send(call) {
            Ok(()) => {
                self.wake();
                Ok(true)
            }
            Err(TrySendError::Full(_)) => Ok(false),
            Err(TrySendError::Disconnected(_)) => Err(ClientStopped),
        }
    }

    /// Makes the oldest operation time out now, unless it has finished. This is for deadlines that move.
    pub(crate) fn expire(&self, ticket: Ticket) {
        let _ = self.expirations.send(ticket);
        self.wake();
    }

    /// Returns whether the outbox has room for another operation.
    #[must_use]
    pub fn room_in_outbox(&self) -> bool {
        !self.operations.is_full()
    }

    /// Sends a query.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn query(&self, query: Query) -> Result<Ticket, ClientStopped> {
        let ticket = self.ticket();
        self.call(Call::Ask { ticket, question: query })?;
        Ok(ticket)
    }

    /// Opens the session immediately.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn open(&self) -> Result<(), ClientStopped> {
        self.call(Call::Open)
    }

    /// Subscribes to a room.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn subscribe(&self, room: RoomId, from: StartAt, until: StopAt, stale: bool) -> Result<(), ClientStopped> {
        self.call(Call::Subscribe { room, from, until, stale })
    }

    /// Continues a subscription after the history has changed.
    pub(crate) fn resume(&self, room: RoomId, point: ResumePoint) -> Result<(), ClientStopped> {
        self.call(Call::Resume(room, point))
    }

    /// Makes a call about files. A new transfer takes its ticket from [`Client::ticket`].
    pub(crate) fn file_call(&self, call: FileCall) -> Result<(), ClientStopped> {
        self.call(Call::File(call))
    }

    /// Makes the events that follow carry attachments instead of their text form.
    pub(crate) fn show_attachments(&self) {
        // If the client thread has exited, the caller notices the closed channel of events.
        let _ = self.file_call(FileCall::ShowAttachments);
    }

    /// Closes the session and the connection. [`Event::Closed`] is the last event.
    ///
    /// # Errors
    /// Returns [`ClientStopped`] if the client thread has exited.
    pub fn close(&self) -> Result<(), ClientStopped> {
        self.call(Call::Close)
    }

    /// Calls [`Client::close`] and discards events until the client has closed or a timeout expires.
    pub fn close_and_wait(&self, events: &Receiver<Event>) {
        let until = Instant::now() + self.close_timeout() + EVENTS_WAIT;
        if self.close().is_err() {
            return;
        }
        while let Ok(event) = events.recv_deadline(until) {
            if event == Event::Closed {
                return;
            }
        }
    }

    /// Returns how long to wait for a last response before exiting.
    pub(crate) fn close_timeout(&self) -> Duration {
        Duration::from_micros(limits::CLIENT_CLOSE_TIMEOUT.0) + self.allowance()
    }

    /// Returns what a timeout should add for the current link.
    pub(crate) fn allowance(&self) -> Duration {
        Duration::from_micros(self.allowance.load(Ordering::Relaxed))
    }

    fn submission(&self, operation: Operation<'static>, deadline: Option<Instant>) -> (Ticket, Call) {
        let ticket = self.ticket();
        let deadline = deadline.map(|at| tick(self.start, at));
        let call = Call::Submit { ticket, act: operation, deadline };
        (ticket, call)
    }

    pub(crate) fn ticket(&self) -> Ticket {
        Ticket(self.last_ticket.fetch_add(1, Ordering::Relaxed) + 1)
    }

    fn call(&self, call: Call) -> Result<(), ClientStopped> {
        self.calls.send(call).map_err(|_| ClientStopped)?;
        self.wake();
        Ok(())
    }

    fn wake(&self) {
        // This fails only if the poll is gone, in which case the client thread has exited too.
        let _ = self.waker.wake();
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        // Disconnect the channels first, then wake the thread so that it notices.
        let (closed, _) = bounded(0);
        self.operations = closed.clone();
        self.calls = closed;
        self.wake();
    }
}

fn tick(start: Instant, at: Instant) -> Tick {
    let micros = at.saturating_duration_since(start).as_micros();
    Tick(u64::try_from(micros).unwrap_or(u64::MAX))
}

fn describe_halt(row: &StatusRow) -> Option<String> {
    let reason = row.health.halt_reason()?;
    let reason = if row.health.is_too_old() { "its version is too old for the cluster's data" } else { reason };
    Some(format!("{} serves no clients: {reason}; `syncnetctl check` lists all such servers", row.id))
}

/// The state of the client thread.
struct ClientThread {
    core: ClientCore,
    connection: Option<(Candidate, ClientSocket)>,
    /// Works for the core while there is no connection, and for the rebalancer otherwise.
    dialer: Dialer,
    rebalancer: Rebalancer,
    waker: Arc<Waker>,
    allowance: Arc<AtomicU64>,
    poll: Poll,
    start: Instant,
    /// Unlike `start`, this clock advances while the machine is suspended.
    start_time: SystemTime,
    operations: Receiver<Call>,
    calls: Receiver<Call>,
    expirations: Receiver<Ticket>,
    events: Sender<Event>,
    /// Events that did not fit into the channel.
    pending: VecDeque<Event>,
    backpressured: bool,
}

impl ClientThread {
    fn run(mut self) {
        let mut ready = Events::with_capacity(16);
        self.step(Input::Timer);
        loop {
            if self.wait(&mut ready).is_err() {
                return;
            }
            let suspended = self.start_time.elapsed().unwrap_or_default().saturating_sub(self.start.elapsed());
            if suspended > Duration::from_micros(limits::FIRST_POST_RETRY_WINDOW.0) {
                self.core.on_long_suspend();
            }
            // Read input before checking deadlines. If this process was suspended, deadlines may have passed even
            // though the response has already arrived.
            let writable = ready.iter().any(|event| event.token() == CONNECTION && event.is_writable());
            let readable = ready
                .iter()
                .any(|event| event.token() == CONNECTION && (event.is_readable() || event.is_read_closed()));
            if let Some(socket) = self.socket() {
                socket.set_ready(readable, writable);
            }
            self.poll_dialer();
            self.poll_connection();
            self.rebalance();
            // Its submission precedes it.
            let expired = self.expirations.try_recv();
            if self.take_calls().is_err() {
                return;
            }
            if let Ok(ticket) = expired {
                self.core.set_deadline(ticket, self.now());
            }
            if self.core.deadline().is_some_and(|deadline| deadline <= self.now()) {
                self.step(Input::Timer);
            }
            if let Some(Err(reason)) = self.socket().map(ClientSocket::flush) {
                self.on_lost(reason);
            }
            self.allowance.store(self.core.allowance().0, Ordering::Relaxed);
            if self.deliver().is_err() {
                return;
            }
        }
    }

    fn now(&self) -> Tick {
        tick(self.start, Instant::now())
    }

    fn wait(&mut self, ready: &mut Events) -> io::Result<()> {
        let timeout = if self.socket().is_some_and(|socket| socket.has_unread()) {
            Some(Duration::ZERO)
        } else {
            // Round up, to avoid spinning through the last fraction of a millisecond.
            let deadlines = [self.core.deadline(), self.dialer.deadline(), self.rebalancer.deadline()];
            let until = deadlines.into_iter().flatten().min().map(|deadline| deadline.since(self.now()));
            until.map(|span| Duration::from_millis(span.0.div_ceil(1000)))
        };
        match self.poll.poll(ready, timeout) {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => Err(error),
            _ => Ok(()),
        }
    }

    fn socket(&mut self) -> Option<&mut ClientSocket> {
        self.connection.as_mut().map(|(_, socket)| socket)
    }

    fn poll_dialer(&mut self) {
        let now = self.now();
        self.dialer.advance(now);
        while self.connection.is_none() {
            self.count_slots();
            match self.dialer.next_event() {
                Some(DialEvent::Accepted(server)) => self.core.on_dial_accepted(now, &server),
                Some(DialEvent::Failed(server, reason)) => self.core.on_dial_failed(now, &server, reason),
                Some(DialEvent::Won(winner)) => {
                    self.core.on_dial_won(now, &winner.server, winner.round_trip, &winner.silent);
                    self.adopt(*winner);
                }
                None => return,
            }
            self.drain(now);
        }
    }

    fn count_slots(&mut self) {
        self.core.set_address_slots(self.dialer.slots(&self.core.candidate().address));
    }

    fn rebalance(&mut self) {
        if self.connection.is_none() {
            return;
        }
        let Some(choice) = self.core.first_choice() else { return self.rebalancer.cancel(&mut self.dialer) };
        let (now, is_idle) = (self.now(), self.core.is_idle() && !self.backpressured);
        if let Some(winner) = self.rebalancer.advance(now, &mut self.dialer, &choice, is_idle) {
            self.disconnect();
            self.core.on_rebalanced(now, &winner.server, winner.round_trip);
            self.adopt(*winner);
        }
    }

    fn adopt(&mut self, Winner { server, mut socket, welcome, .. }: Winner) {
        // Responses may have followed the welcome.
        socket.set_ready(true, true);
        self.connection = Some((server, socket));
        self.count_slots();
        self.drain(self.now());
        self.step(Input::Answer(welcome));
    }

    fn disconnect(&mut self) {
        if let Some((server, mut socket)) = self.connection.take() {
            // Flush the final requests, such as closing the session.
            let _ = socket.flush();
            self.rebalancer.cancel(&mut self.dialer);
            self.dialer.on_left(self.now(), server, self.core.has_timed_out());
        }
    }

    fn on_lost(&mut self, reason: String) {
        self.disconnect();
        self.step(Input::Lost(reason));
    }

    fn poll_connection(&mut self) {
        if self.backpressured {
            return;
        }
        let mut received = self.socket().is_some_and(ClientSocket::fill);
        while let Some(socket) = self.socket() {
            match socket.next_response() {
                Ok(Some(response)) => {
                    received = false;
                    self.step(Input::Answer(response));
                }
                Ok(None) => break,
                Err(reason) => return self.on_lost(reason),
            }
        }
        if received {
            // Even a partial frame shows that the server is alive. On a slow link, receiving a large frame may take
            // longer than the keepalive timeout.
            self.step(Input::Heard);
        }
    }

    fn take_calls(&mut self) -> Result<(), ClientStopped> {
        loop {
            match self.calls.try_recv() {
                Ok(Call::Close) => {
                    // Send the operations that were submitted before closing.
                    self.take_operations(true)?;
                    self.step(Input::Call(Call::Close));
                }
                Ok(call) => self.step(Input::Call(call)),
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => return Err(ClientStopped),
            }
        }
        self.take_operations(false)
    }

    /// Takes as many submitted operations as fit into the outbox, or all of them if `all` is set.
    fn take_operations(&mut self, all: bool) -> Result<(), ClientStopped> {
        while all || self.core.has_outbox_capacity() {
            match self.operations.try_recv() {
                Ok(call) => self.step(Input::Call(call)),
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => return Err(ClientStopped),
            }
        }
        Ok(())
    }

    /// Feeds one input to the core and carries out the resulting outputs.
    fn step(&mut self, input: Input) {
        let now = self.now();
        self.core.step(now, input);
        self.drain(now);
    }

    fn drain(&mut self, now: Tick) {
        while let Some(output) = self.core.poll() {
            match output {
                Output::Connect { .. } => self.dialer.dial(now, self.core.candidate()),
                // The dialer has sent it.
                Output::Send(Request::Hello { .. }) => {}
                Output::Send(request) => self.socket().into_iter().for_each(|socket| socket.send(&request)),
                Output::Disconnect => self.disconnect(),
                Output::Event(Event::NoQuorum) => {
                    self.pending.push_back(Event::NoQuorum);
                    self.core.step(now, Input::Call(Call::Ask { ticket: DIAGNOSIS, question: Query::Status }));
                }
                Output::Event(Event::Status { ticket: DIAGNOSIS, row, .. }) => {
                    self.pending.extend(describe_halt(&row).map(Event::Remark));
                }
                Output::Event(Event::AskRefused { ticket: DIAGNOSIS, .. }) => {}
                Output::Event(event) => self.pending.push_back(event),
            }
        }
    }

    /// Passes pending events to the application. If the channel is full, waits for space and pauses reading from the
    /// connection.
    fn deliver(&mut self) -> Result<(), ClientStopped> {
        while let Some(event) = self.pending.pop_front() {
            let last = event == Event::Closed;
            match self.events.try_send(event) {
                Ok(()) if last => return Err(ClientStopped),
                Ok(()) => {}
                Err(TrySendError::Disconnected(_)) => {}
                Err(TrySendError::Full(event)) => {
                    self.set_backpressure(true);
                    match self.events.send_timeout(event, EVENTS_WAIT) {
                        Ok(()) | Err(SendTimeoutError::Disconnected(_)) => {}
                        Err(SendTimeoutError::Timeout(event)) => {
                            self.pending.push_front(event);
                            // Let calls and timers run in the meantime.
                            self.wake_soon();
                            return Ok(());
                        }
                    }
                }
            }
        }
        self.set_backpressure(false);
        Ok(())
    }

    fn set_backpressure(&mut self, backpressured: bool) {
        if self.backpressured != backpressured {
            self.backpressured = backpressured;
            self.step(Input::Held(backpressured));
            if !backpressured {
                self.wake_soon();
            }
        }
    }

    fn wake_soon(&self) {
        let _ = self.waker.wake();
    }
}
