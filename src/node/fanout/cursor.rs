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
    /// At the first event after [`Cursor::skip_until`] and since this wall-clock time. The log reader resolves the position.
    Since(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Cursor {
    pub channel: Channel,
    pub at: CursorPosition,
    /// The position of the last event to deliver, or the maximum position if the subscription is open-ended.
    pub end: Position,
    /// The token of the read that the cursor is waiting for, or 0 if it is not waiting.
    pub awaited_read: u64,
    /// A gap frame to send before anything else. Boxed because it is rare.
    pub gap: Option<Box<GapFrame>>,
    /// The cursor skips events up to this Lamport time. The log reader cannot always do that itself, because it does
    /// not see events that are not on disk yet. Reset to 0 once the cursor reaches a later event.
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
            CursorPosition::Since(time_ms) => ReadFrom::Since(self.skip_until, time_ms),
        }
    }

    pub fn is_done(&self) -> bool {
        self.gap.is_none() && matches!(self.at, CursorPosition::Position(at) if at > self.end)
    }

    /// Handles a read result that begins at `start`. `before` is the number of messages that precede `start`. If
    /// `start` is ahead of the cursor, the cursor jumps there.
    pub fn resolve(&mut self, start: Position, before: Seq) {
        let (first, first_seq) = match self.at {
            CursorPosition::Position(at) if start <= at => return,
            CursorPosition::Position(Position(1)) => (Position(1), Seq(1)),
            CursorPosition::Position(at) => (at, Seq(0)),
            CursorPosition::Since(_) => return self.seek(start),
            CursorPosition::AfterSeq(seq) if before <= seq => {
                // No requested message is missing, so there is no gap to report. Other kinds of events may have been
                // trimmed, but the client did not request those.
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
