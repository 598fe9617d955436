//! The model of the replies that stay in their threads at feature level 8: each is unread until a client has shown it.

use std::collections::BTreeMap;
use std::ops::Range;

use syncnet::model::InboxItem;
use syncnet::types::{LogIndex, RoomId, Seq};

use super::principals::ACCOUNTS;

#[derive(Clone, Default)]
pub struct Replies {
    /// For a room, an account and a reply: when it was posted, and whether it is unread.
    replies: BTreeMap<(RoomId, usize, Seq), (LogIndex, bool)>,
}

impl Replies {
    /// A full table loses the oldest reply of the account with the most. A tie goes to the newest account.
    pub fn add(&mut self, key: (RoomId, usize, Seq), at: LogIndex, capacity: usize) {
        self.replies.insert(key, (at, true));
        let of = |account| self.replies.iter().filter(move |(key, _)| key.1 == account);
        let heaviest = (0..ACCOUNTS.len()).max_by_key(|account| of(*account).count()).expect("an account");
        let oldest = of(heaviest).min_by_key(|(_, (at, _))| *at).filter(|_| self.replies.len() > capacity);
        if let Some((&key, _)) = oldest {
            self.replies.remove(&key);
        }
    }

    pub fn unread(&self, account: usize) -> impl Iterator<Item = (RoomId, Seq)> {
        let unread = self.replies.iter().filter(move |(key, (_, is_unread))| key.1 == account && *is_unread);
        unread.map(|((room, _, seq), _)| (*room, *seq))
    }

    /// Applies reading a reply in its thread. Returns whether it was unread.
    pub fn read(&mut self, key: (RoomId, usize, Seq), marker: Seq) -> bool {
        let was_unread = self.replies.get_mut(&key).is_some_and(|(_, is_unread)| std::mem::take(is_unread));
        self.replies.retain(|other, _| *other != key || key.2 > marker);
        was_unread
    }

    /// Applies a read marker that has passed these messages, or has them among its last ten.
    pub fn pass(&mut self, (account, room): (usize, RoomId), passed: Range<Seq>, skips_replies: bool) {
        self.replies.retain(|key, (_, is_unread)| {
            (key.0, key.1) != (room, account) || !passed.contains(&key.2) || (skips_replies && *is_unread)
        });
    }

    /// Checks an item if it is such a reply. Mentions have further rules, which only keep them unread.
    pub fn compare(&self, account: usize, item: &InboxItem) -> Result<(), String> {
        let Some((_, is_unread)) = self.replies.get(&(item.room_id, account, item.seq)) else { return Ok(()) };
        let is_right = item.unread == *is_unread || (item.unread && item.text.contains('@'));
        ensure!(is_right, "a reply in a thread differs from the model: {item:?}");
        Ok(())
    }
}
