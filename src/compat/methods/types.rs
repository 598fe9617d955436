//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `types`.

use std::ops::Range;

use crate::types::{Blob, Span};

#[doc(hidden)]
impl Blob {
    pub fn part(&self, range: Range<usize>) -> Blob {
        self.slice(range)
    }
}

#[doc(hidden)]
impl Span {
    pub fn read(text: &str) -> Option<Span> {
        Self::parse(text)
    }
}
