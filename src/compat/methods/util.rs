//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `util`.

use crate::util::small_list::SmallQueue;

#[doc(hidden)]
impl<T> SmallQueue<T> {
    pub fn rest(&mut self) {
        self.shrink_to_fit()
    }
}
