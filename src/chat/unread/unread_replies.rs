//! The replies that stay in their threads, for each account that has yet to read them. Empty below feature level 9.
//!
//! Each reply is listed, because a marker per thread could not tell which of the later ones the account has written or seen.

use std::collections::BTreeSet;

use super::list_table::ListTable;
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

pub(in crate::chat) type Reader = (RoomId, AccountId);
/// A reply and its thread.
pub(in crate::chat) type Reply = (Seq, Seq);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct UnreadReplies {
    /// Deleted and expired replies stay until they are evicted.
    pub table: ListTable<Reader, Reply>,
}

impl UnreadReplies {
    pub fn contains(&self, reader: Reader, seq: Seq) -> bool {
        self.table.get(reader).binary_search_by_key(&seq, |(reply, _)| *reply).is_ok()
    }

    pub fn add(&mut self, reader: Reader, reply: Reply) {
        self.table.change(reader, |list| {
            if let Err(at) = list.binary_search_by_key(&reply.0, |(seq, _)| *seq) {
                list.insert(at, reply);
            }
            if list.len() > limits::UNREAD_REPLIES_PER_ROOM_MAX {
                shorten(list);
            }
        });
        self.table.evict(limits::UNREAD_REPLIES_MAX, shorten);
    }

    pub fn mark_read(&mut self, reader: Reader, is_read: impl Fn(&Reply) -> bool) {
        if self.table.get(reader).iter().any(&is_read) {
            self.table.change(reader, |list| list.retain(|reply| !is_read(reply)));
        }
    }
}

/// Removes a batch of the oldest replies. Within the older half, the first of each thread goes last, so that a busy thread
/// does not make a quiet one look read.
fn shorten(list: &mut Vec<Reply>) {
    let (mut surplus, mut threads) = (list.len().div_ceil(limits::UNREAD_REPLIES_EVICTION_DIVISOR), BTreeSet::new());
    let later = list.extract_if(..list.len().div_ceil(2), |(_, thread)| !threads.insert(*thread));
    surplus -= later.take(surplus).count();
    list.drain(..surplus);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_thread_does_not_make_a_quiet_one_look_read() {
        let (mut replies, reader) = (UnreadReplies::default(), (RoomId(1), AccountId(2)));
        replies.add(reader, (Seq(3), Seq(1)));
        (4..=5_000).for_each(|seq| replies.add(reader, (Seq(seq), Seq(2))));
        assert!([3, 4, 5_000].iter().all(|seq| replies.contains(reader, Seq(*seq))));
        assert!(replies.table.len() <= limits::UNREAD_REPLIES_PER_ROOM_MAX);
    }
}
