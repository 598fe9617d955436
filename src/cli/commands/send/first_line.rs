//! The first line of `send`, which is posted together with the opening of the session if it is ready in time. If that does
//! not succeed, for whatever reason, the line is sent again like any other, so it gets the same errors.

use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Select};

use super::input::{Input, Item};
use crate::client::core::calls::{Event, Ticket};
use crate::limits;
use crate::model::Outcome;
use crate::types::RoomId;

#[derive(Default)]
pub(super) enum FirstLine {
    /// There is none, or it is done.
    #[default]
    None,
    /// Later lines wait for its outcome, so that they cannot overtake it.
    Submitted { ticket: Ticket, room: RoomCheck },
    /// It has not been posted, and has waited since this time.
    Declined(Item, Instant),
}

/// An idempotency key that was used in another room returns the message there, which must not count as a success.
#[derive(Clone, Copy)]
pub(super) enum RoomCheck {
    /// The line has no key.
    Unneeded,
    /// Waiting for this lookup, which the server answers from its own state.
    Requested(Ticket),
    Found(RoomId),
}

impl FirstLine {
    pub fn ticket(&self) -> Option<Ticket> {
        if let FirstLine::Submitted { ticket, .. } = self { Some(*ticket) } else { None }
    }

    pub fn is_declined(&self) -> bool {
        matches!(self, FirstLine::Declined(..))
    }

    pub fn on_event(&mut self, event: &Event) {
        if let FirstLine::Submitted { room: check, .. } = self
            && let (RoomCheck::Requested(lookup), Event::Room { ticket, room: Some(info), .. }) = (*check, event)
            && lookup == *ticket
        {
            *check = RoomCheck::Found(info.room);
        }
    }

    /// Returns the room if the outcome shows that the line is posted where it should be.
    pub fn posted_in(&self, outcome: &Outcome) -> Option<RoomId> {
        match (self, outcome) {
            (FirstLine::Submitted { room: RoomCheck::Unneeded, .. }, Outcome::Posted { room, .. }) => Some(*room),
            (FirstLine::Submitted { room: RoomCheck::Found(expected), .. }, Outcome::Posted { room, .. }) => {
                Some(*room).filter(|room| room == expected)
            }
            _ => None,
        }
    }
}

/// Takes the first item if it arrives before the client has anything to report.
pub(super) fn take_early(input: &Input, events: &Receiver<Event>) -> Option<Item> {
    let mut select = Select::new();
    select.recv(&input.items);
    select.recv(events);
    select.ready_timeout(Duration::from_micros(limits::FIRST_LINE_WAIT.0)).ok()?;
    input.items.try_recv().ok().inspect(|item| input.taken(item))
}
