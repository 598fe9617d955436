//! A subscriber's position in a room.

use super::Channel;
use crate::log::ReadFrom;
use crate::talk::Answer;
use crate::types::{Lamport, Position, Seq};

/// The position of a cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum At {
    /// At this event.
    Position(Position),
    /// After the message with this number. The log reader resolves the position.
    AfterSeq(Seq),
    /// At the first event since this Lamport time and wall-clock time. The log reader resolves the position.
    Since(Lamport, u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Cursor {
    pub channel: Channel,
    pub at: At,
    /// The last event to deliver, or the maximum position for an endless subscription.
    pub end: Position,
    /// The token of the read that it is waiting for, or 0.
    pub waits: u64,
    /// A gap frame to send before anything else. Boxed because it is rare.
    pub gap: Option<Box<Gap>>,
    /// Events up to this Lamport time are skipped here, because the log reader cannot see events that are not written
    /// yet. Reset to 0 at the first later event.
    pub skips: Lamport,
    /// The Lamport time of the event at the cursor, if known.
    pub due: Option<Lamport>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Gap {
    pub frame: Vec<u8>,
}

impl Cursor {
    /// Moves the cursor to an event.
    pub fn go(&mut self, at: Position) {
        (self.at, self.due) = (At::Position(at), None);
    }

    /// Returns where a log read for this cursor must start.
    pub fn wanted(&self) -> ReadFrom {
        match self.at {
            At::Position(at) => ReadFrom::Position(at),
            At::AfterSeq(seq) => ReadFrom::AfterSeq(seq),
            At::Since(lamport, time_ms) => ReadFrom::Since(lamport, time_ms),
        }
    }

    pub fn is_done(&self) -> bool {
        self.gap.is_none() && matches!(self.at, At::Position(at) if at > self.end)
    }

    /// Handles a read result that starts at `start`, after `before` messages. If that is beyond the cursor, the cursor
    /// jumps there.
    pub fn found(&mut self, start: Position, before: Seq) {
        let (first, first_seq) = match self.at {
            At::Position(at) if start <= at => return,
            At::Position(Position(1)) => (Position(1), Seq(1)),
            At::Position(at) => (at, Seq(0)),
            At::Since(lamport, _) => {
                self.go(start);
                self.skips = lamport;
                return;
            }
            At::AfterSeq(seq) if before <= seq => {
                // Only events other than messages can be missing before the first retained one, and the client did not
                // request those.
                self.go(start);
                return;
            }
            At::AfterSeq(seq) => (Position(0), seq.next()),
        };
        self.go(start);
        let ((room, codec), mut frame) = (self.channel, Vec::new());
        let gap = Answer::Gap { room, positions: (first, start.previous()), seqs: (first_seq, before) };
        codec.answer(&gap, &mut frame);
        // Some codecs have no gap frame.
        self.gap = (!frame.is_empty()).then(|| Gap { frame }.into());
    }
}
