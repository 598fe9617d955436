//! The application's pending queries. They are resent on the next connection, in their original order.

use super::calls::{Event, Query, Ticket};
use crate::limits;
use crate::model::{ErrorCode, Request, Response};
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
}

/// All queries that have no response yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientQueries {
    pending: Vec<PendingQuery>,
}

/// The result of handling a response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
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
            });
        }
        has_capacity
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Removes a query that a server without account support would not understand, and returns its ticket.
    pub fn pop_unsupported(&mut self) -> Option<Ticket> {
        let is_newer =
            |entry: &PendingQuery| matches!(entry.query, Query::Account(_) | Query::OwnRooms | Query::Search { .. });
        let at = self.pending.iter().position(is_newer)?;
        Some(self.pending.remove(at).ticket)
    }

    /// Returns whether any query needs a server with a quorum.
    #[must_use]
    pub fn need_quorum(&self) -> bool {
        self.pending.iter().any(|entry| matches!(entry.query, Query::Lookup { fresh: true, .. } | Query::Account(_)))
    }

    /// Marks all queries for resending on a new connection.
    pub fn rewind(&mut self) {
        for entry in &mut self.pending {
            entry.sent = None;
            entry.not_before = Tick(0);
        }
    }

    /// Returns when the next query is due to be sent.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        let unsent = self.pending.iter().filter(|entry| entry.sent.is_none());
        unsent.map(|entry| entry.not_before).min()
    }

    /// Returns the next request that is due, with `id` as its request ID. If the server has no quorum, a fresh lookup
    /// is sent as a stale one, because the server would otherwise hold it until it timed out.
    pub fn next_request(&mut self, now: Tick, id: u64, quorum: bool) -> Option<Request> {
        let due = |entry: &&mut PendingQuery| entry.sent.is_none() && entry.not_before <= now;
        let entry = self.pending.iter_mut().find(due)?;
        entry.sent = Some((id, now));
        entry.is_downgraded = !quorum && matches!(entry.query, Query::Lookup { fresh: true, .. });
        Some(match &entry.query {
            Query::Lookup { name, fresh } => Request::Lookup { id, name: name.clone(), fresh: *fresh && quorum },
            Query::Rooms => Request::Rooms { id, after: entry.after },
            Query::OwnRooms => Request::OwnRooms { id },
            Query::Who { room } => Request::Who { id, room: *room },
            Query::Search { search, before } => Request::Search { id, search: search.clone(), before: *before },
            Query::Status => Request::Status { id },
            Query::Ping => Request::Ping { id },
            Query::Account(request) => Request::Account { id, once: entry.retry_key, ask: request.clone().into() },
        })
    }

    /// Handles a response. `is_last_server` means that no other server is left to try.
    pub fn on_response(&mut self, now: Tick, response: Response, is_last_server: bool) -> QueryResult {
        let id = match &response {
            Response::Room { id, .. }
            | Response::Rooms { id, .. }
            | Response::Who { id, .. }
            | Response::Found { id, .. }
            | Response::Status { id, .. }
            | Response::Pong { id }
            | Response::Account { id, .. }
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
            _ => return QueryResult::Nothing,
        };
        self.pending.remove(at);
        QueryResult::Emit(event)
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
