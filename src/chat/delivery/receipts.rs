//! Records what the destinations have done with their calls, and shows it. The order of variants and fields is part of the
//! log and checkpoint formats.

use serde::{Deserialize, Serialize};

use super::calls::PageInputs;
use super::pages::{Call, Page, PageId, Readers};
use super::slots::SlotSet;
use super::storm::StormLimit;
use super::{Destination, Destinations};
use crate::chat::unread::Unread;
use crate::chat::unread::inbox::Reference;
use crate::limits;
use crate::model::{InboxReason, Notice, PageResult, PagedUser, Target};
use crate::types::{AccountId, Lamport, RoomId};

/// The result of a request about a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Receipt {
    pub page: PageId,
    /// The id of the call, or of the change of phase.
    pub id: Lamport,
    pub is_accepted: bool,
}

/// What a sender of pages passes on to the next one. Any two values can be merged, in any order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PageProgress {
    /// Every call and change of phase up to this id was accepted, or not due.
    pub(crate) cursor: Lamport,
    pub(crate) service: ServiceState,
    pub(crate) page_storm: StormLimit,
    /// That of the inbox items, which the released format of their progress cannot hold.
    pub(crate) item_storm: StormLimit,
    /// That of resolutions and of the alerts below their threshold, which must delay neither an emergency nor `@oncall`. It
    /// is unused below feature level 10, and has its own command and checkpoint record.
    #[serde(skip)]
    pub(crate) warning_storm: StormLimit,
}

/// The higher value is the later one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct ServiceState {
    pub version: u64,
    /// The first call of the summary that is open at the service.
    pub summary: Option<Lamport>,
    /// The end of the current `Retry-After` as Unix time, and its length, in milliseconds.
    pub pause: Option<(u64, u64)>,
}

impl PageProgress {
    pub(crate) fn merge(&mut self, other: PageProgress) {
        (self.cursor, self.service) = (self.cursor.max(other.cursor), self.service.max(other.service));
        self.page_storm = self.page_storm.max(other.page_storm);
        self.item_storm = self.item_storm.max(other.item_storm);
        self.warning_storm = self.warning_storm.max(other.warning_storm);
    }

    /// Returns whether this has the result of a request that `other` lacks.
    pub(crate) fn has_later_result(self, other: PageProgress) -> bool {
        self.service > other.service || self.page_storm > other.page_storm || self.item_storm > other.item_storm
    }
}

impl Destinations {
    /// Removes the slots that have passed to newer destinations since a receipt's call.
    fn without_reused(&self, receipt: Receipt, mut slots: SlotSet) -> SlotSet {
        let newer = self.table.values().rev().take_while(|it| it.paging.since >= receipt.id);
        newer.for_each(|destination| slots.remove(destination.paging.slot));
        slots
    }

    /// Returns whether a receipt of these destinations would add to its page.
    pub fn lacks(&self, receipt: Receipt, slots: &SlotSet) -> bool {
        let Some(page) = self.pages.get(receipt.page) else { return false };
        let recorded = match (page.calls.iter().find(|call| call.id == receipt.id), receipt.is_accepted) {
            (Some(call), true) => &call.accepted,
            (Some(call), false) => &call.failed,
            (None, true) if page.phase.is_calling() => &page.reached,
            (None, true) if page.changed.0 == receipt.id => &page.ended,
            (None, _) => &page.attempted,
        };
        !recorded.includes(&self.without_reused(receipt, slots.clone()))
    }

    /// Returns whether the page has thereby reached someone who must act on it.
    pub(super) fn record_receipt(&mut self, inputs: PageInputs<'_>, receipt: Receipt, slots: &SlotSet) -> bool {
        let Receipt { page: id @ ((room, _), _), is_accepted, .. } = receipt;
        let (slots, Some(page)) = (&self.without_reused(receipt, slots.clone()), self.pages.get(id)) else {
            return false;
        };
        let is_awaited = page.deadline.map_or(page.is_missed, |(_, call)| call <= receipt.id);
        let is_delivered = is_accepted && is_awaited && self.is_sufficient(inputs, room, page, slots);
        if is_delivered && self.includes_reader(inputs, page, slots) {
            self.coverage.settle(inputs.access.env, room);
        }
        let skips_void = inputs.access.env.has_paging_policies();
        self.pages.update(id, |page| {
            page.attempted.extend(slots);
            if let Some(call) = page.calls.iter_mut().find(|call| call.id == receipt.id) {
                (if is_accepted { &mut call.accepted } else { &mut call.failed }).extend(slots);
                if is_accepted {
                    page.reached.extend(slots);
                }
            } else if is_accepted && page.phase.is_calling() {
                page.reached.extend(slots);
            } else if is_accepted && page.changed.0 == receipt.id {
                page.ended.extend(slots);
            }
            if is_delivered {
                // A handover can have left a later call without anyone who could accept it.
                let is_void = |call: &Call| skips_void && call.accounts.is_empty() && call.readers == Readers::None;
                let mut later = page.calls.iter().filter(|call| call.id > receipt.id);
                let next = later.find(|call| call.urgency().is_emergency() && !is_void(call));
                (page.deadline, page.is_missed) = (next.map(|call| (call.deadline_ms(), call.id)), false);
            }
        });
        is_delivered
    }

    /// Returns whether a page has reached someone who must act on it, if these destinations accept it.
    fn is_sufficient(&self, inputs: PageInputs<'_>, room: RoomId, page: &Page, slots: &SlotSet) -> bool {
        let responsible = inputs.alerts.readers_among(inputs.access, room, &Vec::from_iter(page.responsible()));
        let is_for_anyone = responsible.is_empty() || page.calls.last().is_some_and(|it| it.readers == Readers::All);
        if is_for_anyone {
            return slots.iter().filter_map(|slot| self.in_slot(slot)).any(|it| self.can_wake(inputs, page, it));
        }
        let mut destinations = responsible.into_iter().flat_map(|account| self.of(account));
        destinations.any(|(_, it)| slots.contains(it.paging.slot) && self.can_wake(inputs, page, it))
    }

    /// Returns whether one of these destinations would also get the room's next alert, regardless of who is responsible.
    fn includes_reader(&self, PageInputs { access, unread, .. }: PageInputs<'_>, page: &Page, slots: &SlotSet) -> bool {
        let Some(item) = page.calls.first().map(|call| Reference { reason: InboxReason::Alert, ..call.item.1 }) else {
            return false;
        };
        let mut live = slots.iter().filter_map(|slot| self.in_slot(slot)).filter(|it| !it.progress.status.is_expired);
        live.any(|it| {
            it.reader_priority(access.env).is_some_and(|lowest| lowest <= item.priority(Notice::DEFAULT_PRIORITY))
                && unread.wants_alert(it.account, &item, false)
                && access.rooms.get(item.room).is_some_and(|room| access.can_read(it.account, room))
        })
    }

    /// Returns whether a service has accepted a page for this target, which several destinations can share.
    pub fn has_reached(&self, page: &Page, target: &Target) -> bool {
        page.reached.iter().filter_map(|slot| self.in_slot(slot)).any(|it| it.target == *target)
    }

    /// Returns whether a destination with this target still needs a page, which must then not be withdrawn there.
    pub fn still_needs(&self, unread: &Unread, page: &Page, target: &Target) -> bool {
        let responsible = page.responsible().flat_map(|account| self.of(account)).map(|(_, it)| it);
        let mut known = page.attempted.iter().filter_map(|slot| self.in_slot(slot)).chain(responsible);
        known.any(|it| it.target == *target && page.addresses(unread, it))
    }

    fn in_slot(&self, slot: u16) -> Option<&Destination> {
        self.get(*self.by_slot.get(&slot)?)
    }

    /// Web Push cannot ring a silenced phone, so it does not count if the page also goes to an endpoint of its account.
    fn can_wake(&self, inputs: PageInputs<'_>, page: &Page, destination: &Destination) -> bool {
        let mut endpoints = self.of(destination.account).filter(|(_, it)| !it.is_push());
        !destination.is_push() || endpoints.all(|(_, it)| page.call_for(inputs.unread, it).is_none())
    }

    /// Returns the responsible users and then the others who were paged, and whether there are more of them.
    pub fn paged_users(&self, inputs: PageInputs<'_>, page: &Page) -> (Vec<PagedUser>, bool) {
        let slots = page.reached.iter().chain(page.attempted.iter());
        let others = slots.filter_map(|slot| self.in_slot(slot)).map(|it| it.account);
        let candidates = page.responsible().map(|account| (account, true)).chain(others.map(|it| (it, false)));
        let is_urgent = page.is_emergency();
        let mut users: Vec<PagedUser> = Vec::new();
        for (account, is_responsible) in candidates {
            let Some(name) = inputs.access.accounts.get(account).map(|it| &*it.name.shown) else { continue };
            let result = self.result_for(inputs, page, account);
            if users.iter().any(|it| it.user == name)
                || (result == PageResult::NoDestination && !(is_responsible && is_urgent))
            {
                continue;
            }
            if users.len() == limits::PAGED_USERS_SHOWN_MAX {
                return (users, true);
            }
            users.push(PagedUser { user: name.to_string(), result });
        }
        (users, false)
    }

    fn result_for(&self, inputs: PageInputs<'_>, page: &Page, account: AccountId) -> PageResult {
        let results = self.of(account).filter(|(_, it)| self.can_wake(inputs, page, it)).map(|(_, destination)| {
            let slot = destination.paging.slot;
            match page.call_for(inputs.unread, destination) {
                Some((call, _)) if call.accepted.contains(slot) => PageResult::Accepted,
                Some((call, _)) if call.failed.contains(slot) => PageResult::Failed,
                _ if page.reached.contains(slot) => PageResult::Accepted,
                Some(_) if destination.progress.status.is_expired => PageResult::NoDestination,
                Some(_) if page.phase.is_calling() => PageResult::Pending,
                Some(_) => PageResult::Cancelled,
                None => PageResult::NoDestination,
            }
        });
        results.min().unwrap_or(PageResult::NoDestination)
    }
}
