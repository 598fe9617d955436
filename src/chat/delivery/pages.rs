//! The table of pages. A page is one round of an alert: from the time when it needs an answer until it is closed, or needs
//! one again. `calls` has the rules. The order of variants and fields is part of the checkpoint format.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::slots::SlotSet;
use crate::chat::alerts::paging::Phase;
use crate::chat::alerts::paging_state::Closure;
use crate::chat::alerts::table::AlertId;
use crate::chat::env::{Entry, Owner, SharedTable};
use crate::chat::unread::inbox::Reference;
use crate::limits;
use crate::model::{Slot, Threshold};
use crate::types::{AccountId, Lamport, LogIndex, RoomId, Seq};

/// An alert, and the id of the call that started the round.
pub(crate) type PageId = (AlertId, Lamport);

/// Which readers of the room a call addresses, besides its accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Readers {
    None,
    /// Those who have neither muted nor left the room, except at destinations that are limited to their duty.
    Unmuted,
    /// The fallback of an escalation that reaches none of its users.
    All,
}

/// One reason to notify users of an alert.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Call {
    /// The Lamport time of its command.
    pub id: Lamport,
    pub age_ms: u64,
    /// The inbox item to send, which the inbox need not have. Its id is older than the call's if the command has posted
    /// nothing about the alert.
    pub item: (Lamport, Reference),
    /// The entry with that item's message.
    pub index: LogIndex,
    /// That of the alert.
    pub priority: u8,
    /// The responsible accounts that it addresses personally.
    pub accounts: Vec<AccountId>,
    pub readers: Readers,
    pub accepted: SlotSet,
    pub failed: SlotSet,
    /// Has its default below feature level 10. It is in a checkpoint record of its own.
    #[serde(skip)]
    pub details: CallDetails,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct CallDetails {
    /// That of the alert at the time of the call.
    pub threshold: Threshold,
    pub cause: CallCause,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum CallCause {
    /// The alert was opened, repeated, released or handed over.
    #[default]
    Unanswered,
    /// It has become worse or was escalated, so it must ring even where a user has acknowledged an earlier call.
    MoreUrgent,
    SnoozeEnded,
}

impl CallCause {
    /// Returns the title of the call, given that of its message. An old message would not explain why a snoozed alert rings.
    pub fn title(self, title: String) -> String {
        match self {
            CallCause::SnoozeEnded if title.is_empty() => "Snooze ended".into(),
            CallCause::SnoozeEnded => format!("Snooze ended: {title}"),
            CallCause::Unanswered | CallCause::MoreUrgent => title,
        }
    }
}

/// The parts of a page that need feature level 10.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct PageDetails {
    /// The slot of the alert's replacement key, by which its resolution finds a page that has outlasted the alert.
    pub identity: Option<Slot>,
    /// The latest message of the alert itself that a call has sent.
    pub message: Option<PagedMessage>,
    /// Oldest first, and at most one per destination.
    pub withdrawals: Vec<Withdrawal>,
    /// `None` if the page is open, or has ended for another reason, such as a new round.
    pub closure: Option<Closure>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct PagedMessage {
    pub id: Lamport,
    pub reference: Reference,
    /// The entry with the message.
    pub index: LogIndex,
}

/// The end of a page at one destination, whose user is no longer responsible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Withdrawal {
    pub slot: u16,
    /// The Lamport time of the handover.
    pub id: Lamport,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Page {
    pub owner: Owner,
    pub phase: Phase,
    /// The Lamport time and the log age of the latest call or change of phase.
    pub changed: (Lamport, u64),
    /// Oldest first, without those that a later one has made redundant.
    pub calls: Vec<Call>,
    /// The destinations that have accepted any call.
    pub reached: SlotSet,
    /// The destinations at which a call may have arrived.
    pub attempted: SlotSet,
    /// The destinations that have accepted the change to the current phase.
    pub ended: SlotSet,
    /// The log age at which the room is told, unless this call or a later one is accepted.
    pub deadline: Option<(u64, Lamport)>,
    /// Whether the room was told, and the alert has been neither accepted nor answered since.
    pub is_missed: bool,
    /// Empty below feature level 10. It is in a checkpoint record of its own.
    #[serde(skip)]
    pub details: PageDetails,
}

impl Page {
    pub(super) fn new(owner: Owner, phase: Phase) -> Page {
        let (changed, calls, reached, attempted, ended, details) = Default::default();
        Page { owner, phase, changed, calls, reached, attempted, ended, deadline: None, is_missed: false, details }
    }

    /// Returns the accounts that were called personally. One may appear several times.
    pub fn responsible(&self) -> impl Iterator<Item = AccountId> {
        self.calls.iter().flat_map(|call| &call.accounts).copied()
    }

    pub(super) fn is_valid(&self) -> bool {
        let fits = |call: &Call| {
            call.accounts.len() <= limits::RESPONSIBLE_USERS_MAX
                && call.accepted.is_valid()
                && call.failed.is_valid()
                && call.details.threshold.is_valid()
        };
        (1..=limits::CALLS_PER_PAGE_MAX).contains(&self.calls.len())
            && self.calls.iter().all(fits)
            && self.details.withdrawals.len() <= limits::WITHDRAWALS_PER_PAGE_MAX
            && [&self.reached, &self.attempted, &self.ended].into_iter().all(SlotSet::is_valid)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Pages {
    table: BTreeMap<PageId, Page>,
    by_change: BTreeSet<(Lamport, PageId)>,
    deadlines: BTreeSet<(u64, PageId)>,
    missed: BTreeSet<PageId>,
    /// The pages without an open alert, by the log age of their last change. Only these are ever evicted.
    unlisted: SharedTable<PageId, ()>,
    /// Those of them whose alert may still be firing.
    by_identity: BTreeSet<(RoomId, Slot, PageId)>,
}

impl Pages {
    pub fn get(&self, id: PageId) -> Option<&Page> {
        self.table.get(&id)
    }

    pub(super) fn len(&self) -> usize {
        self.table.len()
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (PageId, &Page)> {
        self.table.iter().map(|(id, page)| (*id, page))
    }

    /// Returns an alert's latest round.
    pub fn of(&self, alert: AlertId) -> Option<(PageId, &Page)> {
        self.table.range((alert, Lamport(0))..=(alert, Lamport(u64::MAX))).next_back().map(|(id, page)| (*id, page))
    }

    pub(super) fn in_room(&self, room: RoomId) -> impl Iterator<Item = (PageId, &Page)> {
        let later = self.table.range(((room, Seq(0)), Lamport(0))..).map(|(id, page)| (*id, page));
        later.take_while(move |(((other, _), _), _)| *other == room)
    }

    /// Returns the alerts with this identity that have left the list, or did not fit, and whose pages are still open.
    pub(super) fn unlisted_with(&self, room: RoomId, identity: Slot) -> impl Iterator<Item = AlertId> {
        let later = self.by_identity.range((room, identity, PageId::default())..);
        later.take_while(move |it| (it.0, it.1) == (room, identity)).map(|(.., (alert, _))| *alert)
    }

    pub fn changed_after(&self, time: Lamport) -> impl Iterator<Item = (PageId, &Page)> {
        self.by_change.range((time.next(), PageId::default())..).filter_map(|(_, id)| Some((*id, self.get(*id)?)))
    }

    pub fn last_change(&self) -> Lamport {
        self.by_change.last().map_or(Lamport(0), |(time, _)| *time)
    }

    /// Returns the deadlines, earliest first.
    pub(super) fn deadlines(&self) -> impl Iterator<Item = (u64, PageId)> {
        self.deadlines.iter().copied()
    }

    /// Returns the missed pages of open alerts.
    pub fn missed(&self) -> impl ExactSizeIterator<Item = PageId> {
        self.missed.iter().copied()
    }

    pub(super) fn insert(&mut self, id: PageId, page: Page) {
        self.remove(id);
        self.by_change.insert((page.changed.0, id));
        self.deadlines.extend(page.deadline.map(|(at_ms, _)| (at_ms, id)));
        if matches!(page.phase, Phase::Unlisted | Phase::Closed) {
            self.unlisted.insert(id, Entry { owner: page.owner, rank: page.changed.1, value: () });
        } else if page.is_missed {
            self.missed.insert(id);
        }
        if let (Phase::Unlisted, Some(identity)) = (page.phase, page.details.identity) {
            self.by_identity.insert((id.0.0, identity, id));
        }
        self.table.insert(id, page);
    }

    pub(super) fn remove(&mut self, id: PageId) -> Option<Page> {
        let page = self.table.remove(&id)?;
        self.by_change.remove(&(page.changed.0, id));
        if let Some((at_ms, _)) = page.deadline {
            self.deadlines.remove(&(at_ms, id));
        }
        self.missed.remove(&id);
        self.unlisted.remove(&id);
        if let Some(identity) = page.details.identity {
            self.by_identity.remove(&(id.0.0, identity, id));
        }
        Some(page)
    }

    pub(super) fn update(&mut self, id: PageId, change: impl FnOnce(&mut Page)) {
        if let Some(mut page) = self.remove(id) {
            change(&mut page);
            self.insert(id, page);
        }
    }

    /// Removes and returns a page without an open alert that is too old, or does not fit.
    pub(super) fn evict(&mut self, age_ms: u64) -> Option<(PageId, Page)> {
        let (oldest_ms, oldest) = self.unlisted.oldest()?;
        let expired = (age_ms.saturating_sub(oldest_ms) >= limits::CLOSED_PAGE_LIFETIME.as_ms()).then_some(oldest);
        let id = expired.or_else(|| self.unlisted.victim(limits::evicting(limits::CLOSED_PAGES_MAX)))?;
        Some((id, self.remove(id)?))
    }

    /// Forgets the receipts of a slot's previous destination.
    pub(super) fn clear_slot(&mut self, slot: u16) {
        for Page { calls, reached, attempted, ended, details, .. } in self.table.values_mut() {
            details.withdrawals.retain(|it| it.slot != slot);
            let of_calls = calls.iter_mut().flat_map(|call| [&mut call.accepted, &mut call.failed]);
            of_calls.chain([reached, attempted, ended]).for_each(|set| set.remove(slot));
        }
    }
}
