//! Passes an event on to the models of the tables.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::State;
use syncnet::internals::{has_listed_thread, notified_accounts};
use syncnet::model::RoomEvent;
use syncnet::types::{AccountId, LogIndex, RoomId, Seq};

use super::alerts::Alerts;
use super::following;
use super::inboxes::Inboxes;
use super::keys::Keys;
use super::markers::Markers;
use super::principals::{ACCOUNTS, Principal};
use super::replies::Replies;
use super::room::{Message, Moment, Room};
use super::seen::Seen;
use super::spans::Spans;
use super::thread_lists::ThreadLists;
use super::threads::{Thread, Threads};
use super::unread::Unread;
use crate::sim::coverage::Coverage;

/// The part of the model that is copied for every log position.
#[derive(Clone, Default)]
pub struct Tables {
    pub alerts: Alerts,
    pub inboxes: Inboxes,
    pub keys: Keys,
    pub markers: Markers,
    pub replies: Replies,
    pub seen: Seen,
    pub spans: Spans,
    pub thread_lists: ThreadLists,
    pub threads: Threads,
    pub unread: Unread,
    /// The accounts that have taken each message.
    pub takers: BTreeSet<(RoomId, Seq, usize)>,
    pub trimmed: LogIndex,
}

/// An event that is being applied to the tables. The room already has it.
pub struct Step<'a> {
    pub room: &'a Room,
    pub event: &'a RoomEvent<'static>,
    /// For an escalation, the sender of the alert.
    pub sender: &'static Principal,
    pub is_escalation: bool,
    pub now: Moment,
    pub capacity: usize,
}

impl Tables {
    pub fn apply(
        &mut self,
        step: &Step<'_>,
        replica: &State,
        accounts: &BTreeMap<AccountId, usize>,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let Step { room, event, now, capacity, .. } = *step;
        let (before, message) = (self.alerts.clone(), room.messages.get(&event.seq));
        let is_alert = self.alerts.apply(step, replica, counts)?;
        if event.what.is_message() {
            before.check_resolution(step, counts)?;
            self.spans.post(step, (&before, &self.alerts), replica);
        }
        self.inboxes.items.retain(|item| !replica.is_deleted(item.room, item.seq));
        if !self.inboxes.apply(step, is_alert, counts) && message.is_some_and(Message::is_post) {
            self.markers.post(step, self.unread.is_active);
        }
        // An edit makes its message unread again for those whom it newly mentions.
        for item in self.inboxes.items.iter().filter(|it| it.id == event.lamport && !event.what.is_message()) {
            for account in (0..ACCOUNTS.len()).filter(|it| item.account.is_none_or(|other| other == *it)) {
                self.seen.remove(room.id, account, |seq| seq == item.seq);
            }
        }
        following::apply(self, step, replica, |id| accounts[&id], counts)?;
        let notified = Vec::from_iter(notified_accounts(replica, event).iter().map(|id| accounts[id]));
        let followers = self.threads.apply(step, &notified, counts);
        if let Some((root, _)) = message.and_then(|it| it.thread) {
            let thread = Thread { room, root };
            for (&id, &account) in accounts {
                let is_participant = room.is_direct && room.is_readable(Some(account));
                let is_known = has_listed_thread(replica, id, room.id, root);
                if is_participant || self.threads.follows(account, thread, now, is_known) {
                    self.thread_lists.follow(account, thread, now);
                }
            }
        }
        let readers = self.inboxes.notify_followers(step, &followers, counts);
        let Some((root, true)) = message.and_then(|it| it.thread) else { return Ok(()) };
        for account in readers {
            match self.unread.is_active {
                true => self.unread.add_reply((room.id, account), (event.seq, root), capacity, counts),
                false => self.replies.add((room.id, account, event.seq), now.index, capacity),
            }
        }
        Ok(())
    }
}
