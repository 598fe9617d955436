//! Tracks which positions have reached all readers of a room.

use std::collections::VecDeque;

use crate::types::Position;

/// Counts how many readers have received each position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeliveryWindow {
    readers: u32,
    /// The next expected position of each reader.
    next: Vec<Position>,
    /// The lowest position that has not reached all readers.
    lowest: Position,
    /// The number of readers that have received each position, starting at `lowest`.
    reached: VecDeque<u32>,
}

/// An out-of-order delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryError {
    /// Earlier events are missing, starting at this position.
    Lost(Position),
    /// This position was already delivered.
    Repeated(Position),
}

impl DeliveryWindow {
    /// Creates a window for `readers` readers that all start at `first`.
    #[must_use]
    pub fn new(readers: usize, first: Position) -> DeliveryWindow {
        DeliveryWindow {
            readers: u32::try_from(readers).unwrap_or(u32::MAX),
            next: vec![first; readers],
            lowest: first,
            reached: VecDeque::new(),
        }
    }

    /// Records that a reader received a position.
    ///
    /// # Errors
    /// Fails if it is not the reader's next expected position.
    pub fn record(&mut self, reader: usize, position: Position) -> Result<(), DeliveryError> {
        let Some(next) = self.next.get_mut(reader) else {
            return Ok(());
        };
        if position != *next {
            return Err(match position > *next {
                true => DeliveryError::Lost(*next),
                false => DeliveryError::Repeated(position),
            });
        }
        *next = position.next();
        let at = (position.0 - self.lowest.0) as usize;
        if at >= self.reached.len() {
            // Readers advance one position at a time, so at most one new counter is needed.
            self.reached.push_back(0);
        }
        if let Some(count) = self.reached.get_mut(at) {
            *count += 1;
        }
        while self.reached.front() == Some(&self.readers) {
            self.reached.pop_front();
            self.lowest = self.lowest.next();
        }
        Ok(())
    }

    /// Returns the lowest position that has not reached all readers.
    #[must_use]
    pub fn lowest(&self) -> Position {
        self.lowest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn position_completes_when_all_readers_have_it() {
        let mut window = DeliveryWindow::new(2, Position(5));
        for position in 5..8 {
            window.record(0, Position(position)).unwrap();
        }
        assert_eq!(window.lowest(), Position(5));
        window.record(1, Position(5)).unwrap();
        assert_eq!(window.lowest(), Position(6));
        window.record(1, Position(6)).unwrap();
        window.record(1, Position(7)).unwrap();
        assert_eq!((window.lowest(), window.reached.len()), (Position(8), 0));
    }

    #[test]
    fn detects_lost_and_duplicate_deliveries() {
        let mut window = DeliveryWindow::new(2, Position(1));
        assert_eq!(window.record(0, Position(2)), Err(DeliveryError::Lost(Position(1))));
        window.record(0, Position(1)).unwrap();
        assert_eq!(window.record(0, Position(1)), Err(DeliveryError::Repeated(Position(1))));
        assert_eq!(window.record(0, Position(3)), Err(DeliveryError::Lost(Position(2))));
        window.record(1, Position(1)).unwrap();
        assert_eq!(window.lowest(), Position(2));
    }
}
