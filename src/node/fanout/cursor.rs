//! A subscriber's position in a room.

use super::Channel;
use crate::model::Response;
use crate::storage::log::ReadFrom;
use crate::types::{Lamport, Position, Seq};

/// The position of a cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum CursorPosition {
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
    pub at: CursorPosition,
    /// The last event to deliver, or the maximum position for an endless subscription.
    pub end: Position,
    /// The token of the read that it is waiting for, or 0.
    pub awaited_read: u64,
    /// A gap frame to send before anything else. Boxed because it is rare.
    pub gap: Option<Box<GapFrame>>,
    /// Events up to this Lamport time are skipped here, because the log reader cannot see events that are not written
    /// yet. Reset to 0 at the first later event.
    pub skip_until: Lamport,
    /// The Lamport time of the event at the cursor, if known.
    pub next_lamport: Option<Lamport>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct GapFrame {
    pub frame: Vec<u8>,
}

impl Cursor {
    /// Moves the cursor to an event.
    pub fn seek(&mut self, at: Position) {
        (self.at, self.next_lamport) = (CursorPosition::Position(at), None);
    }

    /// Returns where a log read for this cursor must start.
    pub fn read_from(&self) -> ReadFrom {
        match self.at {
            CursorPosition::Position(at) => ReadFrom::Position(at),
            CursorPosition::AfterSeq(seq) => ReadFrom::AfterSeq(seq),
            CursorPosition::Since(lamport, time_ms) => ReadFrom::Since(lamport, time_ms),
        }
    }

    pub fn is_done(&self) -> bool {
        self.gap.is_none() && matches!(self.at, CursorPosition::Position(at) if at > self.end)
    }

    /// Handles a read result that starts at `start`, after `before` messages. If that is beyond the cursor, the cursor
    /// jumps there.
    pub fn resolve(&mut self, start: Position, before: Seq) {
        let (first, first_seq) = match self.at {
            CursorPosition::Position(at) if start <= at => return,
            CursorPosition::Position(Position(1)) => (Position(1), Seq(1)),
            CursorPosition::Position(at) => (at, Seq(0)),
            CursorPosition::Since(lamport, _) => {
                self.seek(start);
                self.skip_until = lamport;
                return;
            }
            CursorPosition::AfterSeq(seq) if before <= seq => {
                // Only events other than messages can be missing before the first retained one, and the client did not
                // request those.
                self.seek(start);
                return;
            }
            CursorPosition::AfterSeq(seq) => (Position(0), seq.next()),
        };
        self.seek(start);
        let ((room, codec), mut frame) = (self.channel, Vec::new());
        let gap = Response::Gap { room, positions: (first, start.previous()), seqs: (first_seq, before) };
        codec.write_response(&gap, &mut frame);
        // Some codecs have no gap frame.
        self.gap = (!frame.is_empty()).then(|| GapFrame { frame }.into());
    }
}
