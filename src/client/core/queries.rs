//! The application's pending queries. They are resent on the next connection, in their original order.

use super::calls::{Event, Query, Ticket};
use super::notifications::{Next, NotificationQuery, Progress};
use crate::limits;
use crate::model::{AccountRequest, ErrorCode, EventTime, Request, Response, Selection, Watched};
use crate::types::{RoomId, Tick};
use crate::util::rng::Rng;

/// A query that has no response yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingQuery {
    ticket: Ticket,
    query: Query,
    /// A random ID for an account request, which lets servers recognize a retry of the same request.
    retry_key: u64,
    /// The request ID and the time it was sent. `None` if the query has not been sent on this connection.
    sent: Option<(u64, Tick)>,
    /// The query must not be sent before this time.
    not_before: Tick,
    /// The next page of `Rooms` starts after this room.
    after: RoomId,
    /// Whether a fresh lookup was sent as a stale one because the server has no quorum.
    is_downgraded: bool,
    /// The pages and the watch of a notification query.
    progress: Progress,
    /// Whether the query must wait until the server knows the user.
    is_held: bool,
}

impl PendingQuery {
    /// Returns whether the query is to be sent, now or at `not_before`.
    fn is_unsent(&self) -> bool {
        self.sent.is_none() && !self.is_held && !self.progress.is_idle
    }

    /// Returns whether the servers of earlier releases reject the query as unknown.
    fn is_new(&self) -> bool {
        matches!(self.query, Query::Notifications(_) | Query::Messages(_) | Query::Users { .. } | Query::OwnFiles(_))
    }

    /// Returns whether it is the query that release 0.3.0 does not know.
    fn is_unread(&self) -> bool {
        matches!(self.query, Query::Notifications(NotificationQuery::Unread { .. }))
    }

    /// Returns whether a server can know `WatchCluster` and the other new queries, but not this one.
    fn is_newest(&self) -> bool {
        self.is_unread()
            || matches!(self.query, Query::OwnFiles(_) | Query::Notifications(NotificationQuery::AlertSettings { .. }))
            || matches!(&self.query, Query::Messages(query) if matches!(query.selection, Selection::History(_)))
    }

    fn on_changed(&mut self, watched: Option<Watched>) {
        if let Query::Notifications(query) = &self.query {
            self.progress.on_changed(query, watched);
        }
    }
}

/// All queries that have no response yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientQueries {
    pending: Vec<PendingQuery>,
    /// Whether the server has yet to learn who the user is.
    is_anonymous: bool,
    /// Set when a response shows that the history has changed.
    pub(super) has_lost_cursor: bool,
}

/// The result of handling a response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[allow(clippy::large_enum_variant, reason = "a released type, which is only returned and never stored")]
pub enum QueryResult {
    /// Emit this event.
    Emit(Event),
    /// There is nothing to emit.
    Nothing,
    /// The server has no quorum, but the query needs one.
    NotFresh,
}

impl ClientQueries {
    /// Adds a query. Returns false if there are too many.
    pub fn add(&mut self, ticket: Ticket, query: Query, rng: &mut Rng) -> bool {
        let has_capacity = self.pending.len() < limits::CLIENT_QUERIES_MAX;
        if has_capacity {
            let retry_key = if matches!(query, Query::Account(_)) { rng.draw() } else { 0 };
            self.pending.push(PendingQuery {
                ticket,
                query,
                retry_key,
                sent: None,
                not_before: Tick(0),
                after: RoomId(0),
                is_downgraded: false,
                progress: Progress::default(),
                is_held: false,
            });
        }
        has_capacity
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Returns whether any query is doing more than waiting for a change or for the session.
    pub(super) fn awaits_response(&self) -> bool {
        self.pending.iter().any(|entry| entry.sent.is_some() || entry.is_unsent())
    }

    /// Returns when the oldest unanswered query was sent.
    pub(super) fn oldest_sent(&self) -> Option<Tick> {
        self.pending.iter().filter_map(|entry| entry.sent).map(|(_, at)| at).min()
    }

    /// Holds back notification queries while the server would answer them as it would for a guest. Without a quorum, the
    /// session cannot be attached, and a list of alerts that is marked as out of date is better than none.
    pub(super) fn set_anonymous(&mut self, is_anonymous: bool, quorum: bool) {
        self.is_anonymous = is_anonymous;
        for entry in &mut self.pending {
            entry.is_held = match entry.query {
                Query::Notifications(
                    NotificationQuery::Alerts { watch: false } | NotificationQuery::AlertSettings { .. },
                )
                | Query::Messages(_)
                | Query::OwnFiles(_)
                | Query::Users { .. } => is_anonymous && quorum,
                Query::Notifications(_) => is_anonymous,
                _ => false,
            };
        }
    }

    /// Holds back all queries but those that a sender starts with. Any server knows them, and they are safe to repeat.
    pub(super) fn hold_until_welcome(&mut self) {
        for entry in &mut self.pending {
            entry.is_held = !matches!(entry.query, Query::Lookup { .. } | Query::Account(AccountRequest::Whoami));
        }
    }

    /// Also holds back the inbox queries that have a cursor. Call it after [`ClientQueries::set_anonymous`].
    pub(super) fn hold_cursors(&mut self) {
        self.pending.iter_mut().for_each(|entry| entry.is_held |= entry.progress.has_cursor);
    }

    /// Also holds back the newest kinds of queries. Their rejection as unknown could overtake the response to
    /// `WatchCluster`, and would be taken for it. Call it after [`ClientQueries::set_anonymous`].
    pub(super) fn hold_newest(&mut self) {
        self.pending.iter_mut().for_each(|entry| entry.is_held |= entry.is_newest());
    }

    /// Makes the inbox queries continue in a changed history.
    pub(super) fn restart_inboxes(&mut self, first_contact: EventTime) {
        self.has_lost_cursor = false;
        for entry in &mut self.pending {
            if let Query::Notifications(query) = &mut entry.query {
                entry.progress.restart(query, first_contact);
            }
        }
    }

    /// Repeats the queries that watch something that may have changed.
    pub(super) fn on_changed(&mut self, watched: Watched) {
        self.pending.iter_mut().for_each(|entry| entry.on_changed(Some(watched)));
    }

    /// Removes the query that a server has rejected as unknown, and returns its ticket. Such a rejection has no id, but
    /// the server sends one for each request, in order. A server that does not know the newest kinds may know all the others.
    pub(super) fn pop_unknown(&mut self) -> Option<Ticket> {
        let newer = self.pending.iter().enumerate().filter(|(_, entry)| entry.is_new());
        let (.., at) =
            newer.filter_map(|(at, entry)| Some((!entry.is_unread(), !entry.is_newest(), entry.sent?.0, at))).min()?;
        Some(self.pending.remove(at).ticket)
    }

    /// Removes a query that a server without account support would not understand, and returns its ticket.
    pub fn pop_unsupported(&mut self) -> Option<Ticket> {
        let is_newer = |entry: &PendingQuery| {
            matches!(entry.query, Query::Account(_) | Query::OwnRooms | Query::Search { .. }) || entry.is_new()
        };
        let at = self.pending.iter().position(is_newer)?;
        Some(self.pending.remove(at).ticket)
    }

    /// Returns whether any query needs a server with a quorum.
    #[must_use]
    pub fn need_quorum(&self) -> bool {
        self.pending.iter().any(|entry| {
            matches!(entry.query, Query::Lookup { fresh: true, .. } | Query::Account(_) | Query::Notifications(_))
        })
    }

    /// Marks all queries for resending on a new connection.
    pub fn rewind(&mut self) {
        for entry in &mut self.pending {
            entry.sent = None;
            entry.not_before = Tick(0);
            entry.on_changed(None);
        }
    }

    /// Returns when the next query is due to be sent.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        let unsent = self.pending.iter().filter(|entry| entry.is_unsent());
        unsent.map(|entry| entry.not_before).min()
    }

    /// Returns the next request that is due, with `id` as its request ID. If the server has no quorum, a fresh lookup
    /// is sent as a stale one, because the server would otherwise hold it until it timed out.
    pub fn next_request(&mut self, now: Tick, id: u64, quorum: bool) -> Option<Request> {
        let due = |entry: &&mut PendingQuery| entry.is_unsent() && entry.not_before <= now;
        let entry = self.pending.iter_mut().find(due)?;
        entry.sent = Some((id, now));
        entry.is_downgraded = !quorum && matches!(entry.query, Query::Lookup { fresh: true, .. });
        Some(match &entry.query {
            Query::Lookup { name, fresh } => Request::Lookup { id, name: name.clone(), fresh: *fresh && quorum },
            Query::Rooms => Request::Rooms { id, after: entry.after },
            Query::OwnRooms => Request::OwnRooms { id },
            Query::Who { room } => Request::Who { id, room: *room },
            Query::Search { search, before } => Request::Search { id, search: search.clone(), before: *before },
            Query::Messages(query) => Request::Messages { id, query: query.clone() },
            Query::Users { after } => Request::Users { id, after: after.clone() },
            Query::OwnFiles(after) => Request::OwnFiles { id, after: *after },
            Query::Status => Request::Status { id },
            Query::Ping => Request::Ping { id },
            Query::Account(request) => Request::Account { id, once: entry.retry_key, ask: request.clone().into() },
            Query::Notifications(query) => entry.progress.request(query, id, self.is_anonymous),
        })
    }

    /// Handles a response. `is_last_server` means that no other server is left to try.
    pub fn on_response(&mut self, now: Tick, response: Response, is_last_server: bool) -> QueryResult {
        let id = match &response {
            Response::Room { id, .. }
            | Response::Rooms { id, .. }
            | Response::Who { id, .. }
            | Response::Found { id, .. }
            | Response::Messages { id, .. }
            | Response::Users { id, .. }
            | Response::OwnFiles { id, .. }
            | Response::Status { id, .. }
            | Response::Pong { id }
            | Response::Account { id, .. }
            | Response::Alerts { id, .. }
            | Response::AlertSettings { id, .. }
            | Response::Inbox { id, .. }
            | Response::Unread { id, .. }
            | Response::NotificationSettings { id, .. }
            | Response::Refused { id, .. } => *id,
            _ => return QueryResult::Nothing,
        };
        let has_id = |entry: &PendingQuery| entry.sent.is_some_and(|(has_id, _)| has_id == id);
        let Some(at) = self.pending.iter().position(has_id) else {
            return QueryResult::Nothing;
        };
        let Some(entry) = self.pending.get_mut(at) else {
            return QueryResult::Nothing;
        };
        let ticket = entry.ticket;
        let event = match response {
            Response::Room { fresh: false, .. } if !is_last_server => return QueryResult::NotFresh,
            Response::Room { room, fresh, .. } => Event::Room { ticket, room, fresh: fresh && !entry.is_downgraded },
            Response::Rooms { rooms, more, .. } => {
                // Stop if the page does not advance past the previous one. Otherwise the same page would be requested
                // forever.
                let last = rooms.last().map(|info| info.room).filter(|&last| last > entry.after);
                let more = more && last.is_some();
                let event = Event::Rooms { ticket, rooms, more };
                if let Some(last) = last.filter(|_| more) {
                    entry.after = last;
                    entry.sent = None;
                    return QueryResult::Emit(event);
                }
                event
            }
            Response::Messages { mut page, .. } => {
                if let Query::Messages(query) = &mut entry.query
                    && let Some(after) = page.more.take().filter(|after| *after > query.after)
                {
                    (query.after, entry.sent, page.more) = (after, None, Some(after));
                    return QueryResult::Emit(Event::Messages { ticket, page });
                }
                Event::Messages { ticket, page }
            }
            Response::Users { users, more, .. } => {
                if let Query::Users { after } = &mut entry.query
                    && let Some(last) = users.last().filter(|last| more && last.name != *after)
                {
                    (*after, entry.sent) = (last.name.clone(), None);
                    return QueryResult::Emit(Event::Users { ticket, users, more });
                }
                Event::Users { ticket, users, more: false }
            }
            Response::OwnFiles { page, .. } => Event::OwnFiles { ticket, page },
            Response::Who { users, away, .. } => Event::Who { ticket, users, away },
            Response::Found { hits, .. } => Event::Found { ticket, hits },
            Response::Status { row, servers, cluster, .. } => Event::Status { ticket, row, servers, cluster },
            Response::Pong { .. } => {
                Event::Pong { ticket, span: entry.sent.map_or_else(Default::default, |(_, when)| now.since(when)) }
            }
            Response::Account { told, .. } => Event::Account { ticket, told },
            Response::Refused { code: ErrorCode::Busy, .. } => {
                entry.sent = None;
                entry.not_before = now.after(limits::CLIENT_BUSY_RETRY_DELAY);
                return QueryResult::Nothing;
            }
            Response::Refused { code, text, .. } => Event::AskRefused { ticket, code, text },
            response => return self.on_notification_response(now, at, response, is_last_server),
        };
        self.pending.remove(at);
        QueryResult::Emit(event)
    }

    fn on_notification_response(&mut self, now: Tick, at: usize, response: Response, is_last: bool) -> QueryResult {
        let Some(entry) = self.pending.get_mut(at) else { return QueryResult::Nothing };
        let Query::Notifications(query) = &mut entry.query else { return QueryResult::Nothing };
        let (event, next) = entry.progress.on_response((entry.ticket, query), response, is_last);
        entry.sent = None;
        match next {
            Next::Done => drop(self.pending.remove(at)),
            Next::Request => {}
            Next::Retry => entry.not_before = now.after(limits::CLIENT_BUSY_RETRY_DELAY),
            Next::HistoryChanged => self.has_lost_cursor = true,
            Next::Quorum => return QueryResult::NotFresh,
        }
        event.map_or(QueryResult::Nothing, |event| QueryResult::Emit(Event::Notifications(event)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::RoomInfo;
    use crate::types::{Position, Seq, Span};

    fn info(room: u64) -> RoomInfo {
        RoomInfo {
            room: RoomId(room),
            name: format!("room{room}"),
            topic: String::new(),
            members: 0,
            position: Position(0),
            seq: Seq(0),
            ..RoomInfo::default()
        }
    }

    #[test]
    fn requests_pages_until_the_last() {
        let mut queries = ClientQueries::default();
        queries.add(Ticket(1), Query::Rooms, &mut Rng::new(1));
        queries.next_request(Tick(0), 1, true);
        let page = Response::Rooms { id: 1, rooms: vec![info(1), info(5)], more: true };
        assert!(matches!(
            queries.on_response(Tick(0), page, false),
            QueryResult::Emit(Event::Rooms { more: true, .. })
        ));
        assert_eq!(queries.next_request(Tick(0), 2, true), Some(Request::Rooms { id: 2, after: RoomId(5) }));
        // A server that reports more pages without making progress must not cause a loop.
        let page = Response::Rooms { id: 2, rooms: vec![info(5)], more: true };
        assert!(matches!(
            queries.on_response(Tick(0), page, false),
            QueryResult::Emit(Event::Rooms { more: false, .. })
        ));
        assert!(queries.is_empty());
    }

    #[test]
    fn resends_a_query_on_the_next_connection_and_ignores_a_late_response() {
        let mut queries = ClientQueries::default();
        queries.add(Ticket(1), Query::Ping, &mut Rng::new(1));
        queries.next_request(Tick(0), 1, true);
        queries.rewind();
        assert_eq!(queries.on_response(Tick(5), Response::Pong { id: 1 }, false), QueryResult::Nothing);
        assert_eq!(queries.next_request(Tick(10), 2, true), Some(Request::Ping { id: 2 }));
        assert_eq!(
            queries.on_response(Tick(15), Response::Pong { id: 2 }, false),
            QueryResult::Emit(Event::Pong { ticket: Ticket(1), span: Span(5) })
        );
    }
}
