//! The model of each account's list of followed threads, from feature level 10 on. It has no limits.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use syncnet::internals::ThreadPage;
use syncnet::types::{Lamport, LogIndex, RoomId, Seq};

use super::model::Model;
use super::room::{Message, Moment, Room};
use super::threads::Thread;

const THREADS_PER_PAGE: usize = 40;

#[derive(Clone, Default)]
pub struct ThreadLists {
    /// The entry that has raised the feature level. Earlier replies do not count.
    pub since: Option<LogIndex>,
    /// The threads that each account follows, with the entry that has last confirmed that.
    followed: BTreeMap<(usize, RoomId, Seq), LogIndex>,
}

impl ThreadLists {
    /// A thread is listed only while it has a reply that has not expired. The next reply lists it for those who follow it then.
    pub fn follow(&mut self, account: usize, Thread { room, root }: Thread<'_>, now: Moment) {
        if self.replies(room, root, now).any(|it| now.has(it.index)) {
            self.followed.insert((account, room.id, root), now.index);
        }
    }

    /// Drops the threads that have had neither a reply nor a choice since the expired entries.
    pub fn trim(&mut self, trimmed: LogIndex) {
        self.followed.retain(|_, index| *index > trimmed);
    }

    pub fn unfollow(&mut self, account: usize, Thread { room, root }: Thread<'_>) {
        self.followed.remove(&(account, room.id, root));
    }

    /// Returns the replies of a thread, newest first.
    pub fn replies<'a>(&self, room: &'a Room, root: Seq, at: Moment) -> impl Iterator<Item = &'a Message> {
        let is_counted = move |index| self.since.is_some_and(|since| (since..=at.index).contains(&index));
        room.messages
            .values()
            .rev()
            .filter(move |it| it.thread.is_some_and(|(other, _)| other == root) && is_counted(it.index))
    }

    pub fn compare(
        &self,
        model: &Model,
        account: usize,
        before: Option<Lamport>,
        page: &ThreadPage,
        at: Moment,
    ) -> Result<&'static str, String> {
        let mut expected = Vec::new();
        for &(_, id, root) in self.followed.keys().filter(|it| it.0 == account) {
            let room = model.room(id);
            let latest = self.replies(room, root, at).map(|it| &it.event).find(|it| room.is_visible(it.seq, at));
            let latest =
                latest.filter(|it| room.is_readable(Some(account)) && before.is_none_or(|end| it.lamport < end));
            expected.extend(latest.map(|it| (Reverse(it.lamport), (id, root, it.seq, it.time_ms))));
        }
        expected.sort();
        let more = (expected.len() > THREADS_PER_PAGE).then(|| expected[THREADS_PER_PAGE - 1].0.0);
        let expected = Vec::from_iter(expected.into_iter().take(THREADS_PER_PAGE).map(|(_, thread)| thread));
        let actual = Vec::from_iter(page.threads.iter().map(|it| (it.room, it.thread, it.latest, it.time_ms)));
        ensure!(
            actual == expected && page.more == more,
            "followed threads differ from the model: {actual:?} instead of {expected:?}"
        );
        Ok(if actual.is_empty() { "empty lists of threads compared" } else { "followed threads compared" })
    }
}
