//! Slowly reads and verifies every piece of every copy, so that corruption is repaired before the other copies fail too.

use super::FileService;
use super::pieces::Recipient;
use crate::limits;
use crate::node::Context;
use crate::protocol::wire::files::PieceRequest;
use crate::types::{FileId, Tick};

#[derive(Clone, Debug)]
pub(super) struct Scrubber {
    /// The file that is being verified, and its next piece.
    cursor: (FileId, u64),
    /// When to verify the next piece. `None` while one is being read.
    next_at: Option<Tick>,
    /// Whether the current pass makes no pauses, because a membership change waits for it.
    is_hurried: bool,
}

impl Scrubber {
    pub fn new(now: Tick) -> Scrubber {
        Scrubber::resting_until(now.after(limits::FILE_SCRUB_DELAY.0))
    }

    fn resting_until(next_at: Tick) -> Scrubber {
        Scrubber { cursor: Default::default(), next_at: Some(next_at), is_hurried: false }
    }

    /// Starts over with a pass that makes no pauses.
    pub fn hurry(&mut self, now: Tick) {
        *self = Scrubber { cursor: Default::default(), next_at: self.next_at.map(|_| now), is_hurried: true };
    }

    pub fn is_hurried(&self) -> bool {
        self.is_hurried
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.next_at
    }

    /// Records that a piece was read. If it is corrupt, the file store reports that separately.
    pub fn on_verified(&mut self, now: Tick) {
        self.next_at = Some(if self.is_hurried { now } else { now.after(limits::FILE_SCRUB_PAUSE) });
    }
}

impl FileService {
    pub(super) fn advance_scrubber(&mut self, cx: &mut Context<'_>) {
        let (now, inventory, scrubber) = (cx.now.tick, &self.inventory, &mut self.scrubber);
        if scrubber.next_at.is_none_or(|at| now < at) {
            return;
        }
        // An empty file has no piece, but an attempt to read one checks its footer.
        let has_piece =
            |(file, index): &(FileId, u64)| inventory.content(*file).is_some_and(|it| *index < it.pieces().max(1));
        let later = inventory.after(scrubber.cursor.0).map(|file| (file, 0));
        let Some((file, index)) = [scrubber.cursor].into_iter().chain(later).find(has_piece) else {
            *scrubber = Scrubber::resting_until(now.after(limits::FILE_SCRUB_DELAY.1));
            return;
        };
        (scrubber.cursor, scrubber.next_at) = ((file, index + 1), None);
        let request = PieceRequest { file, index, content: None, is_verified: true };
        self.read_piece(cx, Recipient::Scrubber, request, vec![cx.me]);
    }
}
