//! The application's pending queries. They are resent on the next connection, in their original order.

use super::calls::{Event, Question, Ticket};
use crate::limits;
use crate::rng::Rng;
use crate::talk::{Answer, Ask, Code};
use crate::types::{RoomId, Tick};

/// A query that has no response yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Open {
    ticket: Ticket,
    question: Question,
    /// The retry key of an account request, by which servers recognize a repeat.
    once: u64,
    /// Its wire id and send time. `None` if it was not sent on this connection.
    asked: Option<(u64, Tick)>,
    /// The earliest time to send it.
    not_before: Tick,
    /// The next page of `Rooms` starts after this room.
    after: RoomId,
    /// Whether it was sent without the freshness requirement, because the server has no quorum.
    weakened: bool,
}

/// All queries that have no response yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Questions {
    open: Vec<Open>,
}

/// The result of handling a response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Heard {
    /// Emit this event.
    Tell(Event),
    /// There is nothing to emit.
    Nothing,
    /// The server has no quorum, but the query needs one.
    NotFresh,
}

impl Questions {
    /// Adds a query. Returns false if there are too many.
    pub fn add(&mut self, ticket: Ticket, question: Question, rng: &mut Rng) -> bool {
        let room = self.open.len() < limits::CLIENT_QUESTIONS_MAX;
        if room {
            let once = if matches!(question, Question::Account(_)) { rng.draw() } else { 0 };
            self.open.push(Open {
                ticket,
                question,
                once,
                asked: None,
                not_before: Tick(0),
                after: RoomId(0),
                weakened: false,
            });
        }
        room
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Removes a query that a server without account support would not understand, and returns its ticket.
    pub fn without_accounts(&mut self) -> Option<Ticket> {
        let is_newer =
            |open: &Open| matches!(open.question, Question::Account(_) | Question::OwnRooms | Question::Search { .. });
        let at = self.open.iter().position(is_newer)?;
        Some(self.open.remove(at).ticket)
    }

    /// Returns whether any query needs a server with a quorum.
    #[must_use]
    pub fn want_quorum(&self) -> bool {
        self.open
            .iter()
            .any(|open| matches!(open.question, Question::Lookup { fresh: true, .. } | Question::Account(_)))
    }

    /// Marks all queries for resending on a new connection.
    pub fn rewind(&mut self) {
        for open in &mut self.open {
            open.asked = None;
            open.not_before = Tick(0);
        }
    }

    /// Returns when the next query is due to be sent.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        let unasked = self.open.iter().filter(|open| open.asked.is_none());
        unasked.map(|open| open.not_before).min()
    }

    /// Returns the next request that is due, using `id` for it. Freshness is not requested from a server without a
    /// quorum, which would only hold the query until it times out.
    pub fn ask(&mut self, now: Tick, id: u64, quorum: bool) -> Option<Ask> {
        let due = |open: &&mut Open| open.asked.is_none() && open.not_before <= now;
        let open = self.open.iter_mut().find(due)?;
        open.asked = Some((id, now));
        open.weakened = !quorum && matches!(open.question, Question::Lookup { fresh: true, .. });
        Some(match &open.question {
            Question::Lookup { name, fresh } => Ask::Lookup { id, name: name.clone(), fresh: *fresh && quorum },
            Question::Rooms => Ask::Rooms { id, after: open.after },
            Question::OwnRooms => Ask::OwnRooms { id },
            Question::Who { room } => Ask::Who { id, room: *room },
            Question::Search { search, before } => Ask::Search { id, search: search.clone(), before: *before },
            Question::Status => Ask::Status { id },
            Question::Ping => Ask::Ping { id },
            Question::Account(ask) => Ask::Account { id, once: open.once, ask: ask.clone().into() },
        })
    }

    /// Handles a response. `last_try` means that no other server is left to try.
    pub fn answered(&mut self, now: Tick, response: Answer, last_try: bool) -> Heard {
        let id = match &response {
            Answer::Room { id, .. }
            | Answer::Rooms { id, .. }
            | Answer::Who { id, .. }
            | Answer::Found { id, .. }
            | Answer::Status { id, .. }
            | Answer::Pong { id }
            | Answer::Account { id, .. }
            | Answer::Refused { id, .. } => *id,
            _ => return Heard::Nothing,
        };
        let asked = |open: &Open| open.asked.is_some_and(|(asked, _)| asked == id);
        let Some(at) = self.open.iter().position(asked) else {
            return Heard::Nothing;
        };
        let Some(open) = self.open.get_mut(at) else {
            return Heard::Nothing;
        };
        let ticket = open.ticket;
        let event = match response {
            Answer::Room { fresh: false, .. } if !last_try => return Heard::NotFresh,
            Answer::Room { room, fresh, .. } => Event::Room { ticket, room, fresh: fresh && !open.weakened },
            Answer::Rooms { rooms, more, .. } => {
                // A page that makes no progress would be requested forever.
                let last = rooms.last().map(|info| info.room).filter(|&last| last > open.after);
                let more = more && last.is_some();
                let event = Event::Rooms { ticket, rooms, more };
                if let Some(last) = last.filter(|_| more) {
                    open.after = last;
                    open.asked = None;
                    return Heard::Tell(event);
                }
                event
            }
            Answer::Who { users, away, .. } => Event::Who { ticket, users, away },
            Answer::Found { hits, .. } => Event::Found { ticket, hits },
            Answer::Status { row, servers, cluster, .. } => Event::Status { ticket, row, servers, cluster },
            Answer::Pong { .. } => {
                Event::Pong { ticket, span: open.asked.map_or_else(Default::default, |(_, when)| now.since(when)) }
            }
            Answer::Account { told, .. } => Event::Account { ticket, told },
            Answer::Refused { code: Code::Busy, .. } => {
                open.asked = None;
                open.not_before = now.after(limits::CLIENT_BUSY_REST);
                return Heard::Nothing;
            }
            Answer::Refused { code, text, .. } => Event::AskRefused { ticket, code, text },
            _ => return Heard::Nothing,
        };
        self.open.remove(at);
        Heard::Tell(event)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::RoomInfo;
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
        let mut questions = Questions::default();
        questions.add(Ticket(1), Question::Rooms, &mut Rng::new(1));
        questions.ask(Tick(0), 1, true);
        let page = Answer::Rooms { id: 1, rooms: vec![info(1), info(5)], more: true };
        assert!(matches!(questions.answered(Tick(0), page, false), Heard::Tell(Event::Rooms { more: true, .. })));
        assert_eq!(questions.ask(Tick(0), 2, true), Some(Ask::Rooms { id: 2, after: RoomId(5) }));
        // A server that reports more pages without making progress must not cause a loop.
        let page = Answer::Rooms { id: 2, rooms: vec![info(5)], more: true };
        assert!(matches!(questions.answered(Tick(0), page, false), Heard::Tell(Event::Rooms { more: false, .. })));
        assert!(questions.is_empty());
    }

    #[test]
    fn resends_a_query_on_the_next_connection_and_ignores_a_late_response() {
        let mut questions = Questions::default();
        questions.add(Ticket(1), Question::Ping, &mut Rng::new(1));
        questions.ask(Tick(0), 1, true);
        questions.rewind();
        assert_eq!(questions.answered(Tick(5), Answer::Pong { id: 1 }, false), Heard::Nothing);
        assert_eq!(questions.ask(Tick(10), 2, true), Some(Ask::Ping { id: 2 }));
        assert_eq!(
            questions.answered(Tick(15), Answer::Pong { id: 2 }, false),
            Heard::Tell(Event::Pong { ticket: Ticket(1), span: Span(5) })
        );
    }
}
