//! The messages that wait for a file link, also while it is being established. A piece shares its bytes with the file
//! thread's report. If the queue is full, the oldest message is dropped, because the node has probably given up on it.

use std::collections::VecDeque;

use crate::limits;
use crate::protocol::wire::files::FilePeerMessage;

#[derive(Debug, Default)]
pub(super) struct FileQueue {
    /// All messages but pieces. They go first, so that a transfer in one direction does not stall one in the other.
    control: VecDeque<FilePeerMessage>,
    pieces: VecDeque<FilePeerMessage>,
}

impl FileQueue {
    pub fn push(&mut self, message: FilePeerMessage) {
        let (queue, max) = if matches!(message, FilePeerMessage::Piece { .. }) {
            (&mut self.pieces, limits::FILE_LINK_PIECES_MAX)
        } else {
            (&mut self.control, limits::FILE_LINK_MESSAGES_MAX)
        };
        if queue.len() >= max {
            queue.pop_front();
        }
        queue.push_back(message);
    }

    pub fn pop(&mut self) -> Option<FilePeerMessage> {
        self.control.pop_front().or_else(|| self.pieces.pop_front())
    }

    pub fn is_empty(&self) -> bool {
        self.control.is_empty() && self.pieces.is_empty()
    }

    pub fn drop_pieces(&mut self) {
        self.pieces.clear();
    }
}
