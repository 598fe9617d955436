//! The recent messages of each account, as proof of authorship. From feature level 6 on, this table is used instead of
//! `RecentMessages`.

use std::collections::{BTreeMap, VecDeque};

use super::recent::RecentMessage;
use crate::limits;
use crate::types::{AccountId, Lamport, MessageRef, RoomId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct Editable {
    /// Each account's messages with their ids, oldest first. Accounts without messages have no entry.
    by_author: BTreeMap<AccountId, VecDeque<(Lamport, RecentMessage)>>,
    len: usize,
}

impl Editable {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn iter(&self) -> impl Iterator<Item = (Lamport, RecentMessage)> {
        self.by_author.values().flatten().copied()
    }

    pub fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.by_author.values_mut().flatten().map(|(_, message)| &mut message.time_ms)
    }

    pub fn push(&mut self, lamport: Lamport, message: RecentMessage) {
        if self.len >= limits::evicting(limits::EDITABLE_MAX) {
            self.shrink(message.time_ms);
        }
        let messages = self.by_author.entry(message.author).or_default();
        self.len -= drop_oldest(messages, limits::RECENT_MAX - 1, message.time_ms);
        // Doubling would leave up to half of this large table unused.
        if messages.len() == messages.capacity() {
            messages.reserve_exact(messages.len() / 4 + 2);
        }
        messages.push_back((lamport, message));
        self.len += 1;
    }

    /// Returns when an account has posted a message, if that was recently.
    pub fn posted_ms(&self, account: AccountId, posted: MessageRef) -> Option<u64> {
        let (_, message) = self.by_author.get(&account)?.iter().rfind(|(_, it)| it.room.at(it.seq) == posted)?;
        Some(message.time_ms)
    }

    pub fn has_posted_in(&self, account: AccountId, room: RoomId) -> bool {
        self.by_author.get(&account).into_iter().flatten().any(|(_, message)| message.room == room)
    }

    /// Finds one of the account's messages by its id.
    pub fn find(&self, account: AccountId, id: Lamport) -> Option<RecentMessage> {
        let messages = self.by_author.get(&account)?;
        let at = messages.partition_point(|(lamport, _)| *lamport < id);
        messages.get(at).filter(|(lamport, _)| *lamport == id).map(|(_, message)| *message)
    }

    /// Shrinks the table to half its capacity by dropping the oldest messages of the accounts that have posted the
    /// most.
    fn shrink(&mut self, now_ms: u64) {
        let mut quota = limits::RECENT_MAX;
        while self.len > limits::evicting(limits::EDITABLE_MAX) / 2 {
            self.by_author.retain(|_, messages| {
                self.len -= drop_oldest(messages, quota, now_ms);
                !messages.is_empty()
            });
            quota /= 2;
        }
    }
}

fn is_expired(message: &RecentMessage, now_ms: u64) -> bool {
    message.time_ms < now_ms.saturating_sub(limits::EDIT_WINDOW.as_ms())
}

/// Drops expired messages, then the oldest messages until at most `quota` remain. Returns the number dropped.
fn drop_oldest(messages: &mut VecDeque<(Lamport, RecentMessage)>, quota: usize, now_ms: u64) -> usize {
    let before = messages.len();
    while messages.len() > quota || messages.front().is_some_and(|(_, oldest)| is_expired(oldest, now_ms)) {
        messages.pop_front();
    }
    if messages.capacity() > 4 * (messages.len() + 1) {
        messages.shrink_to_fit();
    }
    before - messages.len()
}
