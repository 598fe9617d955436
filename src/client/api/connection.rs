//! Turns the event stream of a [`link::Client`] into blocking calls.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};

use super::error::Error;
use crate::client::core::calls::{DeliveryStatus, Event, Options, Query};
use crate::client::core::subscriptions::ResumePoint;
use crate::client::key;
use crate::client::link::{self, ClientStopped};
use crate::client::reachability::Reachability;
use crate::client::target::RememberedEntry;
use crate::model::{Operation, Outcome, StartAt, StopAt};
use crate::tls::trust::TlsConnector;
use crate::types::RoomId;

/// Everything that is needed to open a [`Connection`].
#[derive(Debug)]
pub(super) struct Connector {
    pub options: Options,
    pub trust: TlsConnector,
    pub timeout: Duration,
    /// The remembered login that this client uses. All its connections share it.
    pub login: Option<Arc<Mutex<RememberedEntry>>>,
}

impl Connector {
    /// Starts connecting in the background, with a new session secret.
    pub fn open(&self) -> Result<Connection, Error> {
        let options = Options { secret: key::session_secret(), ..self.options.clone() };
        let (link, events) = link::Client::start(options, self.trust.clone()).map_err(Error::Io)?;
        link.show_attachments();
        Ok(Connection {
            link,
            events,
            is_connected: false,
            has_session: false,
            has_new_history: false,
            servers: Reachability::default(),
            login: self.login.clone(),
        })
    }

    pub fn deadline(&self) -> Option<Instant> {
        Instant::now().checked_add(self.timeout)
    }
}

/// A connection to the cluster with automatic failover. Its methods wait forever if their deadline is `None`.
pub(super) struct Connection {
    pub link: link::Client,
    events: Receiver<Event>,
    is_connected: bool,
    /// Whether a session was opened and has not expired. Operations are sent only within a session.
    pub has_session: bool,
    /// Set when the history changes, which voids all room ids.
    pub has_new_history: bool,
    servers: Reachability,
    login: Option<Arc<Mutex<RememberedEntry>>>,
}

impl Connection {
    pub fn wait_until_connected(&mut self, deadline: Option<Instant>) -> Result<(), Error> {
        while !self.is_connected {
            self.next_event(deadline)?.ok_or_else(|| self.timeout_error())?;
        }
        Ok(())
    }

    /// Submits an operation and waits for its outcome.
    pub fn submit(&mut self, operation: Operation<'static>, deadline: Option<Instant>) -> Result<Outcome, Error> {
        let submitted = self.link.submit(operation, deadline).map_err(Error::stopped)?;
        loop {
            // The client core enforces the deadline, because only it knows whether the operation was sent.
            let event = match self.next_event(None) {
                // A server refused to resume the session, but the operation may have been sent and applied before.
                Err(Error::Rejected { .. }) if self.has_session => return Err(Error::Unacknowledged),
                event => event?,
            };
            match event {
                Some(Event::Done { ticket, outcome, .. }) if ticket == submitted => return Ok(outcome),
                Some(Event::Unknown { ticket }) if ticket == submitted => return Err(Error::Unacknowledged),
                Some(Event::TimedOut { ticket, fate }) if ticket == submitted => {
                    return Err(match fate {
                        DeliveryStatus::Unreached => self.timeout_error(),
                        DeliveryStatus::NoQuorum => Error::NoQuorum,
                        DeliveryStatus::Unknown => Error::Unacknowledged,
                    });
                }
                _ => {}
            }
        }
    }

    /// Sends a room lookup or an account query and returns the response event.
    pub fn query(&mut self, query: Query, deadline: Option<Instant>) -> Result<Event, Error> {
        let sent = self.link.query(query).map_err(Error::stopped)?;
        loop {
            let event = self.next_event(deadline)?.ok_or_else(|| self.timeout_error())?;
            if matches!(event, Event::Room { ticket, .. } | Event::Account { ticket, .. } if ticket == sent) {
                return Ok(event);
            }
        }
    }

    pub fn subscribe(&self, room: RoomId, from: StartAt) -> Result<(), Error> {
        self.link.subscribe(room, from, StopAt::Forever, false).map_err(Error::stopped)
    }

    /// Starts a lookup. Its response arrives as an event.
    pub fn start_lookup(&self, name: &str) -> Result<(), Error> {
        self.link.query(Query::Lookup { name: name.to_string(), fresh: true }).map(drop).map_err(Error::stopped)
    }

    pub fn resume(&self, room: RoomId, point: ResumePoint) -> Result<(), Error> {
        self.link.resume(room, point).map_err(Error::stopped)
    }

    /// Returns the next event, or `None` if the deadline passes first. Rejection events are returned as errors.
    pub fn next_event(&mut self, deadline: Option<Instant>) -> Result<Option<Event>, Error> {
        let received = match deadline {
            Some(deadline) => self.events.recv_deadline(deadline),
            None => self.events.recv().map_err(RecvTimeoutError::from),
        };
        let event = match received {
            Ok(event) => event,
            Err(RecvTimeoutError::Timeout) => return Ok(None),
            Err(RecvTimeoutError::Disconnected) => return Err(Error::stopped(ClientStopped)),
        };
        match &event {
            Event::Connected { address, .. } => {
                self.is_connected = true;
                self.servers.on_connected(address);
            }
            // Otherwise the program's next run would reject the servers once they have rotated their key.
            Event::Cluster(info) => {
                if let Some((login, pins)) = self.login.as_ref().zip(info.pins)
                    && let Ok(mut login) = login.lock()
                {
                    login.follow_pins(pins);
                }
            }
            Event::Opened { .. } => self.has_session = true,
            Event::Expired => self.has_session = false,
            Event::HistoryChanged(_) => self.has_new_history = true,
            Event::Disconnected { address, reason } => {
                self.is_connected = false;
                self.servers.on_disconnected(address, reason);
            }
            Event::Unreachable { address, reason } => {
                self.is_connected = false;
                self.servers.on_unreachable(address, reason);
                if self.servers.is_untrusted() {
                    return Err(self.timeout_error());
                }
            }
            Event::OpenRefused { code, text }
            | Event::AskRefused { code, text, .. }
            | Event::SubscribeRefused { code, text, .. } => {
                return Err(Error::Rejected { code: code.name(), message: text.clone() });
            }
            _ => {}
        }
        Ok(Some(event))
    }

    pub fn timeout_error(&self) -> Error {
        if self.is_connected {
            return Error::NoQuorum;
        }
        Error::Unreachable(self.servers.last_failure().unwrap_or("timed out").to_string())
    }

    /// Closes the session, which immediately frees the user name for other clients.
    pub fn close(self) {
        self.link.close_and_wait(&self.events);
    }
}
