//! Snapshot records for threads.

use serde::{Deserialize, Serialize};

use super::super::shares::Entry;
use super::super::state::State;
use super::super::threads::{Choice, ThreadRole};
use super::chunks;
use crate::limits;
use crate::types::{FeatureLevel, LogIndex, RoomId, Seq};

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum ThreadRecord {
    Evicted(LogIndex),
    Message((RoomId, Seq), Entry<ThreadRole>),
    Choice(Choice, u64),
    ThreadOnly(RoomId, Vec<Seq>),
}

impl ThreadRecord {
    /// Returns the records that may share a row.
    pub fn small(state: &State) -> impl Iterator<Item = ThreadRecord> {
        let threads = &state.threads;
        let thread_only = threads.thread_only.by_room().flat_map(|(room, numbers)| {
            chunks(numbers, limits::SNAPSHOT_DELETIONS_MAX).map(move |it| ThreadRecord::ThreadOnly(room, it))
        });
        (threads.evicted > LogIndex(0))
            .then_some(ThreadRecord::Evicted(threads.evicted))
            .into_iter()
            .chain(Self::messages(state).filter(|record| !record.is_large()))
            .chain(threads.choices.iter().map(|(choice, entry)| ThreadRecord::Choice(choice, entry.rank)))
            .chain(thread_only)
    }

    /// Returns the other records, which can be much larger.
    pub fn large(state: &State) -> impl Iterator<Item = ThreadRecord> {
        Self::messages(state).filter(ThreadRecord::is_large)
    }

    fn messages(state: &State) -> impl Iterator<Item = ThreadRecord> {
        state.threads.messages.iter().map(|(message, entry)| ThreadRecord::Message(message, entry))
    }

    fn is_large(&self) -> bool {
        matches!(self, ThreadRecord::Message(_, Entry { value: ThreadRole::Root(participants), .. })
            if participants.len() > limits::SNAPSHOT_DELETIONS_MAX)
    }

    /// Returns `None` if the record is invalid.
    pub fn restore(self, state: &mut State) -> Option<()> {
        let threads = &mut state.threads;
        match self {
            _ if state.level < FeatureLevel::THREADS => None,
            ThreadRecord::Evicted(index) => (index <= state.applied).then(|| threads.evicted = index),
            ThreadRecord::Message(message, entry) => {
                let is_full = matches!(&entry.value, ThreadRole::Root(all) if all.len() > limits::THREAD_FOLLOWERS_MAX);
                (!is_full).then(|| threads.insert(message, entry))
            }
            ThreadRecord::Choice(choice, rank) => (rank <= state.applied.0).then(|| threads.choose(choice, rank)),
            ThreadRecord::ThreadOnly(room, numbers) => {
                let last = state.rooms.get(room)?.seq;
                let is_valid = numbers.iter().all(|seq| *seq <= last && !state.deleted.numbers.contains(room, *seq));
                is_valid.then(|| numbers.into_iter().for_each(|seq| threads.thread_only.add(room, seq)))
            }
        }
    }
}
