//! A subscription to the events of one room.

use std::fmt;
use std::time::{Duration, Instant};

use super::connection::{Connection, Connector};
use super::error::Error;
use super::event::Event;
use crate::client::core::calls::{self, Query};
use crate::client::core::subscriptions::{self, ResumePoint};
use crate::client::link::ClientStopped;
use crate::limits;
use crate::model::{ErrorCode, RoomInfo, StartAt};
use crate::types::Seq;

const RETRY_DELAY: Duration = Duration::from_micros(limits::CLIENT_BUSY_RETRY_DELAY.0);

/// Where a subscription starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Start {
    /// Start with the next message that is posted.
    Now,
    /// Start with the last `n` messages.
    Last(u32),
    /// Start after the message with this number. `After(0)` starts at the beginning of the room. If the room has
    /// fewer messages, the subscription fails with the code `history_changed`.
    After(u64),
}

/// An iterator over the events of a room. Each event is delivered exactly once and in order, even if servers fail.
///
/// Iterating blocks until the next event arrives, and keeps waiting during an outage. The iterator ends only after an
/// error, for example when the room is deleted or the token is revoked.
pub struct Subscription {
    /// `None` after an error.
    connection: Option<Connection>,
    room: String,
    /// Set from a change of the history until the room is found again.
    resume_point: Option<ResumePoint>,
    /// When to look for that room next.
    lookup_at: Option<Instant>,
}

impl Subscription {
    pub(super) fn open(connector: &Connector, room: &str, start: Start) -> Result<Subscription, Error> {
        let mut connection = connector.open()?;
        let info = look_up(&mut connection, room, connector.deadline())?;
        let from = match start {
            Start::Now => subscriptions::last(0, &info),
            Start::Last(count) => subscriptions::last(count, &info),
            Start::After(seq) => StartAt::AfterSeq(Seq(seq)),
        };
        connection.subscribe(info.room, from)?;
        Ok(Subscription { connection: Some(connection), room: room.to_string(), resume_point: None, lookup_at: None })
    }

    /// Returns the next event, or `None` if there is none within `timeout`.
    ///
    /// # Errors
    /// [`Error::Rejected`] if the room can no longer be read. After an error, all later calls fail too.
    pub fn next_timeout(&mut self, timeout: Duration) -> Result<Option<Event>, Error> {
        self.receive(Instant::now().checked_add(timeout))
    }

    fn receive(&mut self, deadline: Option<Instant>) -> Result<Option<Event>, Error> {
        let mut connection = self.connection.take().ok_or_else(|| Error::stopped(ClientStopped))?;
        let event = loop {
            if self.lookup_at.take_if(|at| *at <= Instant::now()).is_some() {
                connection.start_lookup(&self.room)?;
            }
            let wake_at = [deadline, self.lookup_at].into_iter().flatten().min();
            let event = match connection.next_event(wake_at)? {
                None if wake_at == deadline => break None,
                Some(calls::Event::HistoryChanged(change)) => {
                    if let Some(&(_, point)) = change.subscriptions.first() {
                        (self.resume_point, self.lookup_at) = (Some(point), Some(Instant::now()));
                    }
                    Some(Event::HistoryChanged)
                }
                Some(calls::Event::Room { room, fresh, .. }) => {
                    match room.filter(|_| fresh) {
                        Some(info) => self.resume_point.take().map_or(Ok(()), |at| connection.resume(info.room, at))?,
                        // The room may be created again.
                        None => self.lookup_at = Some(Instant::now() + RETRY_DELAY),
                    }
                    None
                }
                Some(calls::Event::Item(event)) => Event::from_room_event(event),
                Some(calls::Event::Gap { seqs: (first, last), .. }) if first <= last => {
                    Some(Event::Gap { first: first.0, last: last.0 })
                }
                _ => None,
            };
            if event.is_some() {
                break event;
            }
        };
        self.connection = Some(connection);
        Ok(event)
    }
}

impl Iterator for Subscription {
    type Item = Result<Event, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        self.connection.as_ref()?;
        self.receive(None).transpose()
    }
}

impl fmt::Debug for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscription").finish_non_exhaustive()
    }
}

/// Resolves a room name. Retries while there is no quorum, because a server with stale state may map the name to the
/// wrong room.
fn look_up(connection: &mut Connection, name: &str, deadline: Option<Instant>) -> Result<RoomInfo, Error> {
    loop {
        match connection.query(Query::Lookup { name: name.to_string(), fresh: true }, deadline)? {
            calls::Event::Room { room, fresh: true, .. } => {
                return room.ok_or_else(|| Error::rejected(ErrorCode::NoSuchRoom));
            }
            _ if deadline.is_some_and(|deadline| deadline <= Instant::now()) => return Err(Error::NoQuorum),
            _ => std::thread::sleep(RETRY_DELAY),
        }
    }
}
