//! Who follows which thread. An account follows those in which it has written, unless it has chosen otherwise.
//!
//! The participants are a cache of what the log has. For a thread that is missing here, admission
//! [recalls](crate::chat::operation::recall) them.

use serde::{Deserialize, Serialize};

use super::message_set::MessageSet;
use super::thread_lists::ThreadLists;
use super::thread_spans::ThreadSpans;
use crate::chat::env::{Entry, Owner, SharedTable};
use crate::limits;
use crate::types::{AccountId, LogIndex, MessageRef, RoomId, Seq};

/// What a message is to its thread. The order of variants is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum ThreadRole {
    /// It starts the thread. These accounts have written in it, the latest last.
    Root(Vec<AccountId>),
    /// It is a reply, or a later version of this first message.
    Member(Seq),
}

/// A thread, whether the account follows it, and the account.
pub(in crate::chat) type Choice = (RoomId, Seq, bool, AccountId);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Threads {
    pub messages: SharedTable<MessageRef, ThreadRole>,
    /// The last entry that has changed an evicted thread. An earlier read of the log may have missed a participant.
    pub evicted: LogIndex,
    pub choices: SharedTable<Choice, ()>,
    pub spans: ThreadSpans,
    pub lists: ThreadLists,
    /// The replies that stay out of their room's timeline, except those that were deleted.
    pub thread_only: MessageSet,
}

impl Threads {
    /// Returns the first message and the participants of a message's thread, if they are known.
    pub fn find(&self, room: RoomId, message: Seq) -> Option<(Seq, &[AccountId])> {
        let root = if let ThreadRole::Member(root) = self.messages.get(&room.at(message))? { *root } else { message };
        Some((root, self.participants(room, root)?))
    }

    pub fn participants(&self, room: RoomId, root: Seq) -> Option<&[AccountId]> {
        if let ThreadRole::Root(participants) = self.messages.get(&room.at(root))? { Some(participants) } else { None }
    }

    pub fn insert(&mut self, message: MessageRef, entry: Entry<ThreadRole>) {
        self.messages.insert(message, entry);
        if let Some(victim) = self.messages.victim(limits::evicting(limits::THREAD_MESSAGES_MAX)) {
            if let Some(Entry { rank, value: ThreadRole::Root(_), .. }) = self.messages.entry(&victim) {
                self.evicted = self.evicted.max(LogIndex(*rank));
            }
            self.messages.remove(&victim);
        }
    }

    /// Returns the accounts that follow a thread by choice.
    pub fn subscribers(&self, room: RoomId, root: Seq) -> impl Iterator<Item = AccountId> {
        let choices = self.choices.keys((room, root, true, AccountId(0))..=(room, root, true, AccountId(u64::MAX)));
        choices.map(|(.., account)| account)
    }

    pub fn has_chosen(&self, account: AccountId, MessageRef { room, seq: root }: MessageRef) -> bool {
        [false, true].iter().any(|on| self.choices.get(&(room, root, *on, account)).is_some())
    }

    pub fn followers(&self, room: RoomId, root: Seq, participants: &[AccountId]) -> Vec<AccountId> {
        let writers = participants.iter().copied().filter(|it| !self.has_chosen(*it, room.at(root)));
        writers.chain(self.subscribers(room, root)).collect()
    }

    pub fn choose(&mut self, choice @ (room, root, is_on, account): Choice, rank: u64) {
        self.choices.remove(&(room, root, !is_on, account));
        let entry = Entry { owner: Owner::Account(account), rank, value: () };
        self.choices.insert_evicting(choice, entry, limits::evicting(limits::THREAD_CHOICES_MAX));
    }
}

/// Makes an account the latest participant of a thread.
pub(crate) fn add_participant(participants: &mut Vec<AccountId>, account: AccountId) {
    participants.retain(|other| *other != account);
    if participants.len() >= limits::THREAD_FOLLOWERS_MAX {
        participants.remove(0);
    }
    participants.push(account);
}
