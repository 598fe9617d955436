//! A list and a queue that store a single element without allocating. The server keeps a list of rooms and a queue of
//! recent command outcomes for each session, and both usually hold at most one element.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::ops::{Deref, DerefMut};

/// A list that rarely changes. Dereferences to a slice.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SmallList<T> {
    One(T),
    /// Zero elements, or two or more.
    Many(Box<[T]>),
}

impl<T> Default for SmallList<T> {
    fn default() -> SmallList<T> {
        SmallList::Many(Box::default())
    }
}

impl<T> From<Vec<T>> for SmallList<T> {
    fn from(mut all: Vec<T>) -> SmallList<T> {
        match all.pop() {
            Some(one) if all.is_empty() => SmallList::One(one),
            last => {
                all.extend(last);
                SmallList::Many(all.into())
            }
        }
    }
}

impl<T> SmallList<T> {
    /// Modifies the list through a `Vec`.
    pub fn change<R>(&mut self, change: impl FnOnce(&mut Vec<T>) -> R) -> R {
        let mut all = match std::mem::take(self) {
            SmallList::One(one) => vec![one],
            SmallList::Many(all) => all.into_vec(),
        };
        let result = change(&mut all);
        *self = all.into();
        result
    }

    pub fn push(&mut self, item: T) {
        if self.is_empty() {
            *self = SmallList::One(item);
        } else {
            self.change(|all| all.push(item));
        }
    }
}

impl<T> Deref for SmallList<T> {
    type Target = [T];
    fn deref(&self) -> &[T] {
        match self {
            SmallList::One(one) => std::slice::from_ref(one),
            SmallList::Many(all) => all,
        }
    }
}

impl<T> DerefMut for SmallList<T> {
    fn deref_mut(&mut self) -> &mut [T] {
        match self {
            SmallList::One(one) => std::slice::from_mut(one),
            SmallList::Many(all) => all,
        }
    }
}

/// A queue that stores a single element inline. Once it has held two elements, it keeps its heap allocation until
/// [`shrink_to_fit`](SmallQueue::shrink_to_fit) is called, because a busy client would need the allocation again
/// immediately.
#[derive(Clone, Debug)]
pub enum SmallQueue<T> {
    Inline(Option<T>),
    Many(VecDeque<T>),
}

impl<T> Default for SmallQueue<T> {
    fn default() -> SmallQueue<T> {
        SmallQueue::Inline(None)
    }
}

impl<T> SmallQueue<T> {
    #[must_use]
    pub fn len(&self) -> usize {
        match self {
            SmallQueue::Inline(inline) => usize::from(inline.is_some()),
            SmallQueue::Many(all) => all.len(),
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    #[must_use]
    pub fn get(&self, at: usize) -> Option<&T> {
        match self {
            SmallQueue::Inline(inline) => inline.as_ref().filter(|_| at == 0),
            SmallQueue::Many(all) => all.get(at),
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = &T> {
        let (inline, many) = match self {
            SmallQueue::Inline(inline) => (inline.as_ref(), None),
            SmallQueue::Many(all) => (None, Some(all)),
        };
        inline.into_iter().chain(many.into_iter().flatten())
    }

    pub fn push(&mut self, item: T) {
        match self {
            SmallQueue::Inline(inline) => match inline.take() {
                None => *inline = Some(item),
                Some(first) => *self = SmallQueue::Many(VecDeque::from([first, item])),
            },
            SmallQueue::Many(all) => all.push_back(item),
        }
    }

    pub fn pop(&mut self) -> Option<T> {
        match self {
            SmallQueue::Inline(inline) => inline.take(),
            SmallQueue::Many(all) => all.pop_front(),
        }
    }

    /// Drops the first `n` elements, or all if there are fewer.
    pub fn skip(&mut self, n: usize) {
        match self {
            SmallQueue::Inline(inline) if n > 0 => *inline = None,
            SmallQueue::Inline(_) => {}
            SmallQueue::Many(all) => (0..n.min(all.len())).for_each(|_| drop(all.pop_front())),
        }
    }

    /// Releases unused capacity.
    pub fn shrink_to_fit(&mut self) {
        if let SmallQueue::Many(all) = self {
            if all.len() <= 1 {
                *self = SmallQueue::Inline(all.pop_front());
            } else {
                all.shrink_to_fit();
            }
        }
    }
}

/// Equality depends only on the elements, not on how they are stored.
impl<T: PartialEq> PartialEq for SmallQueue<T> {
    fn eq(&self, other: &SmallQueue<T>) -> bool {
        self.len() == other.len() && self.iter().eq(other.iter())
    }
}

impl<T: Eq> Eq for SmallQueue<T> {}

impl<T: Hash> Hash for SmallQueue<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        self.iter().for_each(|item| item.hash(state));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn list_behaves_like_vec() {
        let (mut inline, mut vector) = (SmallList::default(), Vec::new());
        let mut rng = Rng::new(1);
        for n in 0..1000 {
            if rng.chance(50) {
                inline.push(n);
                vector.push(n);
            } else if !vector.is_empty() {
                let at = rng.below(vector.len() as u64) as usize;
                assert_eq!(inline.change(|all| all.remove(at)), vector.remove(at));
            }
            assert_eq!(*inline, *vector);
            assert_eq!(inline, SmallList::from(vector.clone()), "equality must depend only on the elements");
        }
    }

    #[test]
    fn queue_behaves_like_vec_deque() {
        let (mut queue, mut deque) = (SmallQueue::default(), VecDeque::new());
        let mut rng = Rng::new(1);
        for n in 0..10_000 {
            match rng.below(10) {
                0 => queue.shrink_to_fit(),
                1 => {
                    let count = rng.below(4) as usize;
                    queue.skip(count);
                    deque.drain(..count.min(deque.len()));
                }
                2..=5 => assert_eq!(queue.pop(), deque.pop_front()),
                _ => {
                    queue.push(n);
                    deque.push_back(n);
                }
            }
            assert_eq!(queue.len(), deque.len());
            assert!(queue.iter().eq(&deque));
            assert!((0..=deque.len()).all(|at| queue.get(at) == deque.get(at)));
            let mut rebuilt = SmallQueue::default();
            deque.iter().for_each(|&item| rebuilt.push(item));
            assert_eq!(queue, rebuilt, "equality must not depend on the representation");
        }
    }

    #[test]
    fn list_of_one_u64_takes_16_bytes() {
        assert_eq!(size_of::<SmallList<u64>>(), 16);
    }
}
