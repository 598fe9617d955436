//! Replay protection for datagrams. A replayed datagram passes authentication and would make a dead server look alive.
//! To prevent this, each server numbers its datagrams, starting over at every boot, and the receiver accepts each
//! number only once.
//!
//! This is the sliding window of RFC 4303, section 3.4.3: the highest number seen plus a bitmap of the numbers just
//! below it.

use crate::types::{Boot, DirectoryId};

/// The window size. A late or reordered datagram is accepted if its sequence number is less than this far below the
/// highest one seen. This covers a few seconds of heartbeats.
const WINDOW: u64 = 64;

/// The sequence numbers received from one server since it last started.
#[derive(Clone, Copy, Debug)]
pub struct ReplayWindow {
    /// The sender's data directory id and boot count. If either changes, the window is replaced.
    pub of: (DirectoryId, Boot),
    highest: u64,
    seen: u64,
}

impl ReplayWindow {
    /// Creates an empty window.
    #[must_use]
    pub fn new(directory: DirectoryId, boot: Boot) -> ReplayWindow {
        ReplayWindow { of: (directory, boot), highest: 0, seen: 0 }
    }

    /// Marks a sequence number as seen and returns whether it was new. Numbers start at 1.
    pub fn admit(&mut self, sequence: u64) -> bool {
        if sequence > self.highest {
            let ahead = sequence - self.highest;
            self.seen = if ahead >= WINDOW { 0 } else { self.seen << ahead };
            self.seen |= 1;
            self.highest = sequence;
            return true;
        }
        let behind = self.highest - sequence;
        if sequence == 0 || behind >= WINDOW || self.seen & (1 << behind) != 0 {
            return false;
        }
        self.seen |= 1 << behind;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn window() -> ReplayWindow {
        ReplayWindow::new(DirectoryId(7), Boot(1))
    }

    #[test]
    fn accepts_each_number_once() {
        let mut window = window();
        assert!(window.admit(1));
        assert!(!window.admit(1));
        assert!(window.admit(5));
        assert!(!window.admit(5));
        assert!(!window.admit(1));
        assert!(!window.admit(0), "numbers start at 1");
    }

    #[test]
    fn accepts_late_datagrams_within_the_window() {
        let mut window = window();
        assert!(window.admit(100));
        assert!(window.admit(99));
        assert!(window.admit(37), "the oldest number in the window");
        assert!(!window.admit(36), "below the window");
        assert!(!window.admit(37));
        assert!(window.admit(101));
        assert!(!window.admit(100));
        assert!(!window.admit(37));
    }

    #[test]
    fn large_gap_advances_the_window() {
        let mut window = window();
        assert!(window.admit(1));
        assert!(window.admit(u64::MAX));
        assert!(window.admit(u64::MAX - 63));
        assert!(!window.admit(u64::MAX - 64));
        assert!(!window.admit(1));
    }
}
