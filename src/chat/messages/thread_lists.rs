//! Each account's list of the threads that it follows, and the latest replies of threads. Empty below feature level 10.
//!
//! The table of threads cannot serve as the list: it is a cache without times, and neither it nor the log has an index by
//! account.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::{Messages, messages_of};
use crate::chat::access::Access;
use crate::chat::env::{Entry, Env, Owner, SharedTable};
use crate::limits;
use crate::model::{FollowedThread, Privacy, ThreadPage};
use crate::types::{AccountId, FeatureLevel, Lamport, LogIndex, MessageRef, RoomId, Seq};

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct LatestReply {
    seq: Seq,
    id: Lamport,
    index: LogIndex,
    /// Unix time in milliseconds.
    time_ms: u64,
}

/// An entry of an account's list. The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct ListedThread {
    root: MessageRef,
    account: AccountId,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ThreadLists {
    /// The latest replies of each thread, oldest first. The rank is the entry of the last.
    pub replies: SharedTable<MessageRef, Vec<LatestReply>>,
    /// The owner is the account. The rank is the entry of the latest reply, or of a later choice to follow.
    pub listed: SharedTable<ListedThread, ()>,
}

impl ThreadLists {
    /// Updates an account's list after it has started or stopped following a thread. A thread without replies is listed
    /// with its first.
    pub fn follow(&mut self, env: &Env, account: AccountId, root: MessageRef, is_on: bool) {
        if !is_on {
            self.listed.remove(&ListedThread { root, account });
        } else if self.replies.get(&root).is_some() {
            self.list(ListedThread { root, account }, env.applied.0);
        }
    }

    fn list(&mut self, thread: ListedThread, rank: u64) {
        let owner = Owner::Account(thread.account);
        self.listed.insert(thread, Entry { owner, rank, value: () });
        let is_long = self.listed.count(owner) > limits::LISTED_THREADS_PER_ACCOUNT_MAX;
        let victim =
            if is_long { self.listed.lowest_ranked(owner) } else { self.listed.victim(limits::LISTED_THREADS_MAX) };
        if let Some(victim) = victim {
            self.listed.remove(&victim);
        }
    }

    /// Removes a batch of the threads whose replies retention has removed.
    pub fn prune(&mut self, trimmed: LogIndex) {
        self.replies.expired(trimmed.0).iter().for_each(|root| drop(self.replies.remove(root)));
        self.listed.expired(trimmed.0).iter().for_each(|thread| _ = self.listed.remove(thread));
    }

    pub fn forget_room(&mut self, room: RoomId) {
        for root in Vec::from_iter(self.replies.keys(messages_of(room))) {
            self.replies.remove(&root);
        }
        let first = ListedThread { root: room.at(Seq(0)), account: AccountId(0) };
        for thread in Vec::from_iter(self.listed.keys(first..).take_while(|it| it.root.room == room)) {
            self.listed.remove(&thread);
        }
    }

    pub fn forget_account(&mut self, account: AccountId) {
        for thread in self.listed.keys_of(Owner::Account(account)) {
            self.listed.remove(&thread);
        }
    }

    /// Returns `None` if the record is invalid.
    pub fn restore_replies(
        &mut self,
        access: Access<'_>,
        root: MessageRef,
        entry: Entry<Vec<LatestReply>>,
    ) -> Option<()> {
        let is_valid = access.env.level >= FeatureLevel::THREAD_LISTS
            && entry.value.len() <= limits::LATEST_REPLIES_MAX
            && access.rooms.has_reached(root.room.at(entry.value.last()?.seq));
        is_valid.then(|| self.replies.insert_evicting(root, entry, limits::ACTIVE_THREADS_MAX))
    }

    /// Returns `None` if the record is invalid.
    pub fn restore_listed(&mut self, access: Access<'_>, thread: ListedThread, rank: u64) -> Option<()> {
        let is_valid = access.env.level >= FeatureLevel::THREAD_LISTS
            && access.rooms.has_reached(thread.root)
            && access.accounts.get(thread.account).is_some();
        is_valid.then(|| self.list(thread, rank))
    }
}

impl Messages {
    /// Records the reply that is being applied, and moves its thread to the top of its followers' lists. In a direct
    /// conversation, all participants count as followers, because a reply notifies even those who have unfollowed.
    pub(super) fn list_reply(
        &mut self,
        access: Access<'_>,
        owner: Owner,
        root: MessageRef,
        seq: Seq,
        followers: &[AccountId],
    ) {
        let env = access.env;
        let Some(room) = access.rooms.get(root.room).filter(|_| env.level >= FeatureLevel::THREAD_LISTS) else {
            return;
        };
        let mut replies = self.threads.lists.replies.remove(&root).unwrap_or_default();
        replies.retain(|reply| !self.is_deleted(room.id, reply.seq));
        if replies.len() >= limits::LATEST_REPLIES_MAX {
            replies.remove(0);
        }
        replies.push(LatestReply { seq, id: env.clock.lamport, index: env.applied, time_ms: env.clock.time_ms });
        let lists = &mut self.threads.lists;
        lists.replies.insert_evicting(root, env.entry(owner, replies), limits::ACTIVE_THREADS_MAX);
        let participants = (room.privacy() == Privacy::Direct).then(|| room.private_members()).into_iter().flatten();
        // A hidden thread could otherwise evict a visible one, which would reveal activity in its room.
        for account in followers.iter().copied().chain(participants).filter(|account| access.can_read(*account, room)) {
            lists.list(ListedThread { root, account }, env.applied.0);
        }
    }

    /// Returns the entry that has last put a thread at the top of an account's list.
    #[cfg(feature = "internals")]
    pub(crate) fn listed_at(&self, account: AccountId, root: MessageRef) -> Option<LogIndex> {
        self.threads.lists.listed.entry(&ListedThread { root, account }).map(|entry| LogIndex(entry.rank))
    }

    /// Returns a page of the threads that an account follows, whose latest reply has an id below `before`.
    pub(crate) fn followed_threads(
        &self,
        env: &Env,
        account: AccountId,
        before: Option<Lamport>,
        is_readable: impl Fn(RoomId) -> bool,
    ) -> ThreadPage {
        let lists = &self.threads.lists;
        let with_latest = |ListedThread { root, .. }| {
            let is_visible = |reply: &&LatestReply| reply.index > env.trimmed && !self.is_deleted(root.room, reply.seq);
            Some((root, *lists.replies.get(&root)?.iter().rfind(is_visible)?))
        };
        let mut all = Vec::from_iter(lists.listed.keys_of(Owner::Account(account)).into_iter().filter_map(with_latest));
        all.retain(|(root, reply)| before.is_none_or(|before| reply.id < before) && is_readable(root.room));
        all.sort_unstable_by_key(|(_, reply)| Reverse(reply.id));
        let has_more = all.len() > limits::THREADS_PER_PAGE;
        all.truncate(limits::THREADS_PER_PAGE);
        let threads = all.iter().map(|(root, reply)| FollowedThread {
            room: root.room,
            thread: root.seq,
            latest: reply.seq,
            time_ms: reply.time_ms,
        });
        let more = all.last().filter(|_| has_more).map(|(_, reply)| reply.id);
        ThreadPage { threads: threads.collect(), more, fresh: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_list_loses_its_longest_idle_thread_and_spares_other_accounts() {
        let (mut lists, max) = (ThreadLists::default(), limits::LISTED_THREADS_PER_ACCOUNT_MAX as u64);
        let thread = |account, root| ListedThread { root: RoomId(1).at(Seq(root)), account: AccountId(account) };
        lists.list(thread(2, 1), 1);
        (1..=max).for_each(|root| lists.list(thread(1, root), root));
        lists.list(thread(1, 1), max + 1);
        lists.list(thread(1, max + 1), max + 2);
        let is_listed = |thread| lists.listed.get(&thread).is_some();
        assert_eq!([thread(2, 1), thread(1, 1), thread(1, 2), thread(1, 3)].map(is_listed), [true, true, false, true]);
    }
}
