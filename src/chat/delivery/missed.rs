//! Tells a room when no one who is responsible has accepted the page for one of its alerts in time.

use std::collections::BTreeSet;

use super::Destinations;
use super::calls::PageInputs;
use super::pages::{Call, Page, PageId, Readers};
use crate::chat::access::Access;
use crate::chat::alerts::cluster_notice::{ClusterNotice, NoticeCause, PAGING_USER};
use crate::chat::alerts::table::AlertId;
use crate::chat::env::{Env, Owner};
use crate::limits;
use crate::types::{AccountId, RoomId};

/// What a notice about missed pages has reported.
pub(in crate::chat) struct MissedPages {
    /// Who has sent one of the alerts.
    pub owner: Owner,
    /// The alerts that have not called all readers yet, each with the accounts that were not reached.
    pub unreached: Vec<(AlertId, Vec<AccountId>)>,
}

impl Call {
    pub(super) fn deadline_ms(&self) -> u64 {
        self.age_ms.saturating_add(limits::PAGE_DEADLINE.as_ms())
    }
}

impl Page {
    /// Returns the calls of which one must be accepted before the deadline.
    fn awaited_calls(&self) -> impl Iterator<Item = &Call> {
        self.calls.iter().filter(|call| self.deadline.is_some_and(|(_, first)| first <= call.id))
    }
}

impl Destinations {
    /// Returns false if a call is no emergency, or its room is not meant to page anyone.
    pub(super) fn must_be_accepted(&self, inputs: PageInputs<'_>, call: &Call) -> bool {
        let PageInputs { access, alerts, unread } = inputs;
        let Some(room) = access.rooms.get(call.item.1.room).filter(|_| call.urgency().is_emergency()) else {
            return false;
        };
        let mut live = self.all().map(|(_, it)| it).filter(|it| !it.progress.status.is_expired);
        alerts.has_duties(room.id)
            || live.any(|it| call.item_for(unread, it).is_some() && access.can_read(it.account, room))
            || self.coverage.has_lost(inputs, room, call)
    }

    /// Records that an account's destinations no longer get the alerts of one room, or of any.
    pub(in crate::chat) fn lose_reader(&mut self, env: &Env, account: AccountId, room: Option<RoomId>) {
        let priority = self.of(account).filter_map(|(_, it)| it.reader_priority(env)).min();
        match (priority, room) {
            (_, Some(room)) => self.coverage.lose_reader(room, account, priority),
            (Some(priority), None) => self.coverage.lose_destination(env, account, priority),
            (None, None) => {}
        }
    }

    /// Records that a room does not miss the destinations that it has lost.
    pub(in crate::chat) fn dismiss_losses(&mut self, env: &Env, room: RoomId) {
        if env.has_paging() {
            self.coverage.settle(env, room);
        }
    }

    /// Returns the log age of the next notice.
    pub(in crate::chat) fn next_due(&self) -> Option<u64> {
        let next = self.pages.deadlines().next().map(|(at_ms, _)| at_ms);
        self.evicted_deadlines.values().copied().chain(next).min()
    }

    fn overdue(&self, room: RoomId, until_ms: u64) -> impl Iterator<Item = (PageId, &Page)> {
        self.pages.in_room(room).filter(move |(_, page)| page.deadline.is_some_and(|(at_ms, _)| at_ms <= until_ms))
    }

    /// Returns the notices that are due at the log age `age_ms`, one per room.
    pub(in crate::chat) fn due_notices(
        &self,
        inputs: PageInputs<'_>,
        age_ms: u64,
    ) -> impl Iterator<Item = ClusterNotice> {
        let due = self.pages.deadlines().take_while(|(at_ms, _)| *at_ms <= age_ms).map(|(_, ((room, _), _))| room);
        let evicted = self.evicted_deadlines.iter().filter(|(_, at_ms)| **at_ms <= age_ms).map(|(room, _)| *room);
        BTreeSet::from_iter(due.chain(evicted)).into_iter().map(move |room| {
            let until_ms = age_ms.saturating_add(limits::MISSED_PAGE_BATCH.as_ms());
            ClusterNotice {
                room,
                cause: NoticeCause::MissedPages { until_ms },
                user: PAGING_USER.to_string(),
                key: String::new(),
                title: format!("NOT PAGED: {}", self.describe(inputs, room, until_ms)),
                text: format!("@all {}", self.explain(inputs, room, until_ms)),
                is_firing: false,
            }
        })
    }

    /// Names the senders of the overdue alerts. It quotes none, because that text could be neither edited nor deleted here.
    fn describe(&self, inputs: PageInputs<'_>, room: RoomId, until_ms: u64) -> String {
        let alerts = Vec::from_iter(self.overdue(room, until_ms).map(|((id, _), _)| inputs.alerts.table().get(id)));
        let subject = if alerts.len() < 2 { "an alert".to_string() } else { format!("{} alerts", alerts.len()) };
        // The sender of an alert that did not fit into the list is unknown.
        let senders: Option<BTreeSet<_>> = alerts.into_iter().map(|alert| Some(alert?.user.as_str())).collect();
        match Vec::from_iter(senders.unwrap_or_default())[..] {
            [sender] => format!("{subject} from {sender}"),
            [first, second] => format!("{subject} from {first} and {second}"),
            _ => subject,
        }
    }

    fn explain(&self, PageInputs { access, alerts, .. }: PageInputs<'_>, room: RoomId, until_ms: u64) -> String {
        let calls = self.overdue(room, until_ms).flat_map(|(_, page)| page.awaited_calls());
        let names = names_of(access, calls.flat_map(|call| &call.accounts).copied().collect());
        let cause = if access.env.is_delivery_paused() {
            "Delivery is paused, so no page was sent."
        } else if !names.is_empty() {
            &format!("No destination of {names} has accepted the page.")
        } else if alerts.has_duties(room) {
            "No one who can read this room is on call, and no reader's destination has accepted the page. Put a user \
             on call with `/oncall NAME`."
        } else {
            "No reader's destination has accepted the page. If the room has lost its last destination and needs none, a \
             moderator can end these notices with `/escalate off`."
        };
        format!("{cause} Open `/alerts`, and take what is unanswered.")
    }

    /// Records that a room is told now. Returns `None` if no notice is due.
    pub(in crate::chat) fn accept_notice(&mut self, env: &Env, room: RoomId, until_ms: u64) -> Option<MissedPages> {
        let now = env.clock;
        let evicted = self.evicted_deadlines.get(&room).filter(|at_ms| **at_ms <= now.age_ms).map(|_| Owner::Unknown);
        let owner = self.overdue(room, now.age_ms).next().map(|(_, page)| page.owner).or(evicted)?;
        let until_ms = until_ms.max(now.age_ms);
        let unreached = self
            .overdue(room, until_ms)
            .filter(|(_, page)| page.awaited_calls().all(|call| call.readers != Readers::All))
            .map(|((alert, _), page)| {
                let accounts = BTreeSet::from_iter(page.awaited_calls().flat_map(|call| &call.accounts).copied());
                (alert, Vec::from_iter(accounts))
            })
            .collect();
        for id in self.overdue(room, until_ms).map(|(id, _)| id).collect::<Vec<_>>() {
            self.pages.update(id, |page| {
                // A recent handover gets its own time, and its own notice.
                let recent = page
                    .calls
                    .iter()
                    .find(|it| it.is_repeated_item() && it.urgency().is_emergency() && it.deadline_ms() > until_ms);
                (page.deadline, page.is_missed) = (recent.map(|call| (call.deadline_ms(), call.id)), true);
            });
        }
        self.evicted_deadlines.remove(&room);
        self.last_missed = (now.lamport, now.time_ms);
        Some(MissedPages { owner, unreached })
    }
}

fn names_of(access: Access<'_>, accounts: BTreeSet<AccountId>) -> String {
    let names = accounts.into_iter().filter_map(|account| access.accounts.get(account)).map(|it| &*it.name.shown);
    Vec::from_iter(names.take(limits::ESCALATION_USERS_MAX)).join(" or ")
}
