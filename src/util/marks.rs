//! Coverage marks. A mark names a rare case in the product's code, so that a simulator seed can prove that it reaches the
//! case. Without the `internals` feature, a mark compiles to nothing.

#[cfg(feature = "internals")]
use std::{cell::RefCell, collections::BTreeMap};

#[cfg(feature = "internals")]
thread_local! {
    static HITS: RefCell<BTreeMap<&'static str, u64>> = const { RefCell::new(BTreeMap::new()) };
}

/// Counts a hit of the mark if `is_reached` holds.
#[cfg_attr(not(feature = "internals"), expect(unused_variables))]
#[inline]
pub(crate) fn mark(name: &'static str, is_reached: bool) {
    #[cfg(feature = "internals")]
    if is_reached {
        HITS.with_borrow_mut(|hits| *hits.entry(name).or_default() += 1);
    }
}

/// Returns and resets the hits on this thread.
#[cfg(feature = "internals")]
pub fn take_marks() -> BTreeMap<&'static str, u64> {
    HITS.take()
}
