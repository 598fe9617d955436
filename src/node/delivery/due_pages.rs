//! Finds the calls and the ends of pages that a destination has yet to accept.

use super::receipts::{PageEvent, Receipts};
use super::request::Recipient;
use crate::chat::alerts::paging::Phase;
use crate::chat::delivery::due_items::{DueItem, read_filter};
use crate::chat::delivery::receipts::PageProgress;
use crate::limits;
use crate::node::View;
use crate::types::{Lamport, LogIndex};

#[derive(Clone, Copy, Debug)]
pub(super) struct DueCall {
    pub event: PageEvent,
    pub item: DueItem,
    /// The entry with the item's message.
    pub index: LogIndex,
    /// Whether some server has recorded a failed attempt.
    pub has_failed: bool,
    /// Whether the destination has accepted no call of this round.
    pub is_new: bool,
}

#[derive(Debug, Default)]
pub(super) struct DuePages {
    /// Oldest first.
    pub calls: Vec<DueCall>,
    /// Each with whether the alert was taken instead of closed.
    pub ends: Vec<(PageEvent, bool)>,
    /// The lowest id that the cursor must not pass yet.
    pub oldest: Option<Lamport>,
    /// Whether something was accepted that the state does not show yet.
    pub has_unrecorded: bool,
    /// Whether all alerts of the open summary are answered.
    pub ends_summary: bool,
    pub scanned: usize,
}

impl DuePages {
    pub fn find(
        view: &View,
        Recipient { destination, rules, receipts }: Recipient<'_>,
        progress: PageProgress,
    ) -> DuePages {
        let (slot, summary) = (destination.paging.slot, progress.service.summary.filter(|_| rules.gets_resolved));
        let is_readable = read_filter(view.state.access(), destination, view.now.wall_ms);
        let mut due = DuePages { ends_summary: summary.is_some(), ..DuePages::default() };
        let start = summary.map_or(progress.cursor, |first| first.previous().min(progress.cursor));
        for (id @ ((room, _), _), page) in view.state.destinations().pages().changed_after(start) {
            due.scanned += 1;
            let (changed, changed_ms) = page.changed;
            let is_old = view.state.clock().age_ms.saturating_sub(changed_ms) >= limits::CLOSED_PAGE_LIFETIME.as_ms();
            let is_wanted = match page.phase {
                Phase::Unanswered => true,
                Phase::Unlisted => !is_old,
                Phase::Taken => !is_old && rules.gets_taken,
                Phase::Closed => !is_old && rules.gets_resolved,
            };
            if !is_wanted {
                continue;
            }
            let call = page.call_for(view.state.unread(), destination);
            let call = call.filter(|_| view.state.room(room).is_some_and(&is_readable));
            if !page.phase.is_calling() {
                // A request that no one has recorded may have arrived.
                let is_addressed = call.is_some() || page.attempted.contains(slot) || receipts.has_any(id, slot);
                if is_addressed && !page.ended.contains(slot) && due.awaits(progress, (id, changed), receipts, slot) {
                    due.ends.push(((id, changed), page.phase == Phase::Taken));
                }
            } else if let Some((call, reference)) = call {
                due.ends_summary &= summary.is_some_and(|first| call.id < first);
                if !call.accepted.contains(slot) && due.awaits(progress, (id, call.id), receipts, slot) {
                    // An earlier call becomes due again if a handover withdraws this one.
                    due.hold(id.1);
                    let priority = reference.priority(call.priority);
                    let urgency = if reference.routing.is_duty { reference.routing.urgency() } else { call.urgency() };
                    let (has_failed, is_new) = (call.failed.contains(slot), !page.reached.contains(slot));
                    let item = DueItem { id: call.item.0, reference, priority, urgency };
                    due.calls.push(DueCall { event: (id, call.id), item, index: call.index, has_failed, is_new });
                }
            }
        }
        due.calls.sort_by_key(|call| call.event.1);
        due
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

    fn hold(&mut self, id: Lamport) {
        self.oldest = Some(self.oldest.map_or(id, |oldest| oldest.min(id)));
    }

    pub fn events(&self) -> impl Iterator<Item = PageEvent> {
        self.calls.iter().map(|call| call.event).chain(self.ends.iter().map(|(event, _)| *event))
    }
}
