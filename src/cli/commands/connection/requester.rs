//! A blocking request/response client. It opens a session only to submit an operation.

use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;

use crate::cli::commands::render::sanitize;
use crate::cli::commands::{
    ConnectionStatus, EXIT_REJECTED, EXIT_UNKNOWN, cannot_start, open_failure, rejection_code, timeout_code,
};
use crate::client::core::calls::{DeliveryStatus, Event, Options, Query, Ticket};
use crate::client::core::notifications::NotificationEvent;
use crate::client::link::Client;
use crate::model::{ClusterInfo, ErrorCode, INVALID_TOKEN, Operation, Outcome, RoomEvent, StartAt, StopAt};
use crate::tls::trust::TlsConnector;
use crate::types::{FeatureLevel, Position, RoomId, Seq};

/// An exit code and an error message.
pub type Failure = (u8, String);

const MAY_BE_APPLIED: &str =
    "no response in time, but the change may have been made; check, or retry with a longer --timeout";

/// Sends queries one at a time and waits for each response.
pub struct Requester {
    client: Client,
    events: Receiver<Event>,
    status: ConnectionStatus,
    deadline: Option<Instant>,
    address: String,
    info: ClusterInfo,
    /// The ticket of the last query.
    ticket: Ticket,
}

impl Requester {
    /// Starts the client. `timeout` covers all queries together; `None` waits forever.
    ///
    /// # Errors
    /// Fails if the client thread cannot be started.
    pub fn start(options: Options, trust: TlsConnector, timeout: Option<Duration>) -> Result<Requester, Failure> {
        let status = ConnectionStatus::new(&trust);
        let (client, events) = Client::start(options, trust).map_err(|error| cannot_start(&error))?;
        client.show_attachments();
        let deadline = timeout.map(|timeout| Instant::now() + timeout);
        Ok(Requester {
            client,
            events,
            status,
            deadline,
            address: String::new(),
            info: ClusterInfo::default(),
            ticket: Ticket(0),
        })
    }

    /// Sends a query and returns the response event.
    ///
    /// # Errors
    /// Returns the exit code and message if the query is rejected or times out.
    pub fn query(&mut self, query: Query) -> Result<Event, Failure> {
        self.try_query(query)?.map_err(|(code, text)| (rejection_code(code), text))
    }

    /// Fails if the server is too old for `command`. It would close the connection instead of rejecting the request. Otherwise
    /// returns the cluster's level, if the server tells it.
    pub(crate) fn require_level(
        &mut self,
        level: FeatureLevel,
        command: &str,
    ) -> Result<Option<FeatureLevel>, Failure> {
        match self.try_query(Query::Status)? {
            Ok(Event::Status { row, .. }) if row.supports < level => {
                let remedy = "it is outdated, or SYNCNETD_MAX_LEVEL holds its level; `syncnetctl status` tells which";
                Err((EXIT_REJECTED, format!("{} does not support `{command}`: {remedy}", row.id)))
            }
            Ok(Event::Status { row, .. }) => Ok(Some(row.level)),
            _ => Ok(self.info.level),
        }
    }

    /// Returns the address of the last server that was connected.
    pub(crate) fn address(&self) -> &str {
        &self.address
    }

    /// Returns what a server has last reported about its cluster.
    pub(crate) fn info(&self) -> &ClusterInfo {
        &self.info
    }

    /// Restarts the timeout.
    pub(crate) fn reset_timeout(&mut self, timeout: Duration) {
        self.deadline = Some(Instant::now() + timeout);
    }

    /// Like [`Requester::query`], but returns a server rejection as an inner `Err` so that the caller can inspect its
    /// code.
    pub(crate) fn try_query(&mut self, query: Query) -> Result<Result<Event, (ErrorCode, String)>, Failure> {
        let is_change = matches!(&query, Query::Account(request) if request.is_change());
        self.ticket = self.client.query(query).map_err(|error| cannot_start(&error))?;
        self.wait(is_change)
    }

    /// Submits an operation and returns its outcome.
    pub(in crate::cli::commands) fn submit(&mut self, operation: Operation<'static>) -> Result<Outcome, Failure> {
        let mut unexpired = Some(self.client.submit(operation, None).map_err(|error| cannot_start(&error))?);
        loop {
            let event = unexpired.and_then(|_| self.next_event()).map_or_else(
                || {
                    // Only the client knows whether the operation was sent.
                    unexpired.take().into_iter().for_each(|ticket| self.client.expire(ticket));
                    self.events.recv().map_err(|error| cannot_start(&error))
                },
                Ok,
            )?;
            self.status.watch(&event)?;
            return match event {
                Event::Done { outcome, .. } => Ok(outcome),
                Event::OpenRefused { code, text } => Err(open_failure(code, &text)),
                Event::Unknown { .. } | Event::TimedOut { fate: DeliveryStatus::Unknown, .. } => {
                    Err((EXIT_UNKNOWN, MAY_BE_APPLIED.to_string()))
                }
                Event::TimedOut { fate, .. } => Err((timeout_code(fate), self.status.failure().1)),
                _ => continue,
            };
        }
    }

    /// Closes the session, if that can be done at once. Otherwise it expires.
    pub(in crate::cli::commands) fn close(&self) {
        if self.status.connected && !self.status.no_quorum {
            self.client.close_and_wait(&self.events);
        }
    }

    /// Returns the next response to the last query, which must have announced another page.
    pub(in crate::cli::commands) fn next_page(&mut self) -> Result<Event, Failure> {
        self.wait(false)?.map_err(|(code, text)| (rejection_code(code), text))
    }

    /// Returns the position and number of a room's first message from `time_ms` on.
    pub(in crate::cli::commands) fn first_message_since(
        &mut self,
        room: RoomId,
        time_ms: u64,
        timeout: Option<Duration>,
    ) -> Result<Option<(Position, Seq)>, Failure> {
        let mut first = None;
        self.scan(room, StartAt::Time(time_ms), timeout, |event| {
            // Servers of the first release cannot seek by time.
            first = (event.seq > Seq(0) && event.time_ms >= time_ms).then_some((event.position, event.seq));
            first.is_none()
        })?;
        Ok(first)
    }

    /// Passes a room's events to `visit`, until it returns false or the room ends. Returns whether some had expired. Unlike
    /// a page of history, this needs no quorum, and every release supports it. `timeout` applies to each event.
    pub(in crate::cli::commands) fn scan(
        &mut self,
        room: RoomId,
        from: StartAt,
        timeout: Option<Duration>,
        mut visit: impl FnMut(&RoomEvent<'_>) -> bool,
    ) -> Result<bool, Failure> {
        self.client.subscribe(room, from, StopAt::Here, true).map_err(|error| cannot_start(&error))?;
        let deadline = || timeout.map(|timeout| Instant::now() + timeout);
        self.deadline = deadline();
        let mut has_expired = false;
        loop {
            let event = self.next_event().ok_or_else(|| self.status.failure())?;
            self.status.watch(&event)?;
            match event {
                Event::Item(event) if visit(&event) => self.deadline = deadline(),
                Event::Item(_) | Event::End { .. } | Event::HistoryChanged(_) => return Ok(has_expired),
                Event::Gap { .. } => has_expired = true,
                Event::SubscribeRefused { code, text, .. } => return Err((rejection_code(code), sanitize(&text))),
                _ => {}
            }
        }
    }

    /// Returns `None` after the timeout, or if the client has stopped.
    fn next_event(&self) -> Option<Event> {
        match self.deadline {
            Some(deadline) => self.events.recv_deadline(self.status.extend(deadline, self.client.allowance())).ok(),
            None => self.events.recv().ok(),
        }
    }

    fn wait(&mut self, is_change: bool) -> Result<Result<Event, (ErrorCode, String)>, Failure> {
        let expected = self.ticket;
        let mut may_be_applied = false;
        loop {
            may_be_applied |= is_change && self.status.connected && !self.status.no_quorum;
            let Some(event) = self.next_event() else {
                return Err(if may_be_applied {
                    (EXIT_UNKNOWN, MAY_BE_APPLIED.to_string())
                } else {
                    self.status.failure()
                });
            };
            self.status.watch(&event)?;
            match event {
                Event::Connected { address, .. } => self.address = address,
                Event::Cluster(info) => self.info = info,
                Event::Account { ticket, .. }
                | Event::Found { ticket, .. }
                | Event::Status { ticket, .. }
                | Event::Room { ticket, .. }
                | Event::Rooms { ticket, .. }
                | Event::Messages { ticket, .. }
                | Event::Notifications(
                    NotificationEvent::Alerts { ticket, .. } | NotificationEvent::AlertSettings { ticket, .. },
                ) if ticket == expected => {
                    return Ok(Ok(event));
                }
                Event::AskRefused { ticket, code, text } if ticket == expected => {
                    let is_bad_token = code == ErrorCode::LoginNeeded && super::remembering::uses_token();
                    return Ok(Err((code, sanitize(if is_bad_token { INVALID_TOKEN } else { &text }))));
                }
                _ => {}
            }
        }
    }
}
