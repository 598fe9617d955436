//! Finds the calls, the ends of pages and the resolutions that a destination has yet to accept.

use std::collections::BTreeSet;

use super::receipts::{PageEvent, Receipts};
use super::request::Recipient;
use crate::chat::alerts::paging::Phase;
use crate::chat::alerts::paging_state::Closure;
use crate::chat::delivery::due_items::{DueItem, read_filter};
use crate::chat::delivery::pages::{CallCause, Page, PageId, PagedMessage};
use crate::chat::delivery::receipts::PageProgress;
use crate::limits;
use crate::model::PageUrgency;
use crate::node::View;
use crate::types::{Lamport, LogIndex};

#[derive(Clone, Copy, Debug)]
pub(super) struct DueCall {
    pub event: PageEvent,
    pub item: DueItem,
    /// The entry with the item's message.
    pub index: LogIndex,
    /// The priority that the alert's source has given it. The item's is raised, so it does not tell alerts apart.
    pub source_priority: u8,
    pub cause: CallCause,
    /// Whether some server has recorded a failed attempt.
    pub has_failed: bool,
    /// Whether the destination has accepted no call of this round.
    pub is_new: bool,
}

impl DueCall {
    /// Returns whether its alert is below its room's threshold, but not quiet.
    pub fn is_warning(&self) -> bool {
        self.item.urgency == PageUrgency::Normal
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EndKind {
    Taken,
    Resolved,
    /// The page goes on at other destinations.
    Withdrawn,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct DueEnd {
    /// `None` for the open summary.
    pub event: Option<PageEvent>,
    pub kind: EndKind,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct DueResolution {
    pub event: PageEvent,
    pub message: PagedMessage,
    pub source_priority: u8,
    pub closure: Closure,
}

#[derive(Debug, Default)]
pub(super) struct DuePages {
    /// Oldest first.
    pub calls: Vec<DueCall>,
    pub ends: Vec<DueEnd>,
    pub resolutions: Vec<DueResolution>,
    /// The lowest id that the cursor must not pass yet.
    pub oldest: Option<Lamport>,
    /// Whether something was accepted that the state does not show yet.
    pub has_unrecorded: bool,
    /// Whether all alerts of the open summary are answered.
    pub ends_summary: bool,
    pub scanned: usize,
}

/// What a search for due pages starts from.
#[derive(Clone, Copy)]
pub(super) struct PageSearch<'a> {
    pub recipient: Recipient<'a>,
    pub progress: PageProgress,
    /// The withdrawals and resolutions after the cursor that were sent. They have no receipts, so only the cursor records them.
    pub sent: &'a BTreeSet<PageEvent>,
}

impl DuePages {
    pub fn find(view: &View, search: PageSearch<'_>) -> DuePages {
        let PageSearch { recipient: Recipient { destination, rules, receipts }, progress, .. } = search;
        let (slot, summary) = (destination.paging.slot, progress.service.summary.filter(|_| rules.gets_resolved));
        let is_readable = read_filter(view.state.access(), destination, view.now.wall_ms);
        let mut due = DuePages { ends_summary: summary.is_some(), ..DuePages::default() };
        let start = summary.map_or(progress.cursor, |first| first.previous().min(progress.cursor));
        for (id @ ((room, _), _), page) in view.state.destinations().pages().changed_after(start) {
            due.scanned += 1;
            let (changed, changed_ms) = page.changed;
            let age_ms = view.state.clock().age_ms.saturating_sub(changed_ms);
            let is_readable = || view.state.room(room).is_some_and(&is_readable);
            if destination.details.gets_resolutions && age_ms < limits::RESOLUTION_EXPIRY.as_ms() && is_readable() {
                due.add_resolution(view, search, id, page);
            }
            let is_old = age_ms >= limits::CLOSED_PAGE_LIFETIME.as_ms();
            let is_wanted = match page.phase {
                Phase::Unanswered => true,
                Phase::Unlisted => !is_old,
                Phase::Taken => !is_old && rules.gets_taken,
                Phase::Closed => !is_old && rules.gets_resolved,
            };
            if !is_wanted {
                continue;
            }
            let call = page.call_for(view.state.unread(), destination).filter(|_| is_readable());
            if !page.phase.is_calling() {
                // A request that no one has recorded may have arrived.
                let is_addressed = call.is_some() || page.attempted.contains(slot) || receipts.has_any(id, slot);
                if is_addressed && !page.ended.contains(slot) && due.awaits(progress, (id, changed), receipts, slot) {
                    let kind = if page.phase == Phase::Taken { EndKind::Taken } else { EndKind::Resolved };
                    due.ends.push(DueEnd { event: Some((id, changed)), kind });
                }
                continue;
            }
            if rules.gets_withdrawn && due.add_withdrawal(view, search, id, page) {
                continue;
            }
            let Some((call, reference)) = call else { continue };
            let urgency = if reference.routing.is_duty { reference.routing.urgency() } else { call.urgency() };
            due.ends_summary &= urgency == PageUrgency::Normal || summary.is_some_and(|first| call.id < first);
            if !call.accepted.contains(slot) && due.awaits(progress, (id, call.id), receipts, slot) {
                // An earlier call becomes due again if a handover withdraws this one.
                due.hold(id.1);
                due.calls.push(DueCall {
                    event: (id, call.id),
                    item: DueItem { id: call.item.0, reference, priority: reference.priority(call.priority), urgency },
                    index: call.index,
                    source_priority: call.priority,
                    cause: call.details.cause,
                    has_failed: call.failed.contains(slot),
                    is_new: !page.reached.contains(slot),
                });
            }
        }
        due.calls.sort_by_key(|call| call.event.1);
        due
    }

    /// Returns whether the page no longer concerns the destination, so that it does not keep a summary open either.
    fn add_withdrawal(&mut self, view: &View, search: PageSearch<'_>, id: PageId, page: &Page) -> bool {
        let destination = search.recipient.destination;
        let withdrawal = page.details.withdrawals.iter().find(|it| it.slot == destination.paging.slot);
        let is_needed = || view.state.destinations().still_needs(view.state.unread(), page, &destination.target);
        let Some(event) = withdrawal.filter(|_| !is_needed()).map(|it| (id, it.id)) else { return false };
        if self.awaits_cursor(search, event) {
            self.ends.push(DueEnd { event: Some(event), kind: EndKind::Withdrawn });
        }
        true
    }

    fn add_resolution(&mut self, view: &View, search: PageSearch<'_>, id: PageId, page: &Page) {
        let Recipient { destination, receipts, .. } = search.recipient;
        let Some((closure, message)) = page.details.closure.zip(page.details.message) else { return };
        let (slot, event) = (destination.paging.slot, (id, page.changed.0));
        let was_paged =
            page.reached.contains(slot) || page.calls.iter().any(|it| receipts.is_accepted((id, it.id), slot));
        if was_paged && page.addresses(view.state.unread(), destination) && self.awaits_cursor(search, event) {
            let source_priority = page.calls.iter().map(|call| call.priority).max().unwrap_or_default();
            self.resolutions.push(DueResolution { event, message, source_priority, closure });
        }
    }

    /// Returns whether something must be sent that has no receipt in the state.
    fn awaits(&mut self, progress: PageProgress, event: PageEvent, receipts: &Receipts, slot: u16) -> bool {
        let (is_accepted, is_new) = (receipts.is_accepted(event, slot), event.1 > progress.cursor);
        self.has_unrecorded |= is_accepted;
        // The cursor must not reach the log before the receipt does.
        if is_new {
            self.hold(event.1);
        }
        is_new && !is_accepted
    }

    /// Returns whether something must be sent that never gets a receipt.
    fn awaits_cursor(&mut self, search: PageSearch<'_>, event: PageEvent) -> bool {
        let is_due = event.1 > search.progress.cursor && !search.sent.contains(&event);
        if is_due {
            self.hold(event.1);
        }
        is_due
    }

    fn hold(&mut self, id: Lamport) {
        self.oldest = Some(self.oldest.map_or(id, |oldest| oldest.min(id)));
    }

    pub fn events(&self) -> impl Iterator<Item = PageEvent> {
        self.calls.iter().map(|call| call.event).chain(self.ends.iter().filter_map(|end| end.event))
    }
}
