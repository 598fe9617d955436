//! The inbox items after a destination's cursor. They are sent in order, and given up if they keep failing.

use super::backoff::Backoff;
use super::request::{Draft, Offer, Precedence, Recipient, Request, Sources, TextWait};
use crate::chat::delivery::due_items::{Backlog, DueItem, backlog};
use crate::chat::delivery::storm::StormLimit;
use crate::chat::delivery::{Destination, Progress};
use crate::limits;
use crate::model::{DeliveryError, InboxItem, Incident, PageUrgency, Subject};
use crate::node::reads::{ItemText, Presence, item_without_text};
use crate::node::{Context, View};
use crate::types::{Lamport, Now};

#[derive(Clone, Debug, Default)]
pub(super) struct ItemQueue {
    pub backoff: Backoff,
    text_wait: TextWait,
}

impl ItemQueue {
    pub fn has_work(
        &self,
        view: &View,
        destination: &Destination,
        (progress, storm): (&Progress, &StormLimit),
        latest: Lamport,
    ) -> bool {
        let has_dropped = || view.state.destinations().last_dropped_item(view.state.unread(), destination, progress);
        let is_ready = self.backoff.retry_at() <= view.now.tick && !storm.holds(view.now);
        is_ready && (progress.cursor < latest || has_dropped().is_some())
    }

    /// Returns the next request, or moves the cursor if nothing is due. A page that is due ends the wait for a read marker.
    pub fn offer(
        &mut self,
        cx: &mut Context<'_>,
        Recipient { destination, rules, .. }: Recipient<'_>,
        (progress, storm): (&mut Progress, &StormLimit),
        has_page: bool,
        sources: &mut Sources<'_>,
    ) -> Option<Offer> {
        // How many of the dropped items were due is unknown.
        if let Some(dropped) = cx.state.destinations().last_dropped_item(cx.state.unread(), destination, progress) {
            (progress.missed, progress.dropped) = (progress.missed + 1, dropped);
        }
        let (inputs, range) = (cx.state.page_inputs(), (progress.cursor, sources.latest));
        let mut backlog = backlog(inputs, cx.state.message_tables(), destination, range, cx.now.wall_ms);
        sources.steps += backlog.scanned;
        loop {
            let first = backlog.items.first().map(|first| first.id);
            progress.cursor = progress.cursor.max(first.map_or(backlog.end, Lamport::previous));
            let Some(first) = first else {
                (self.backoff, self.text_wait) = Default::default();
                return None;
            };
            if !has_page && awaits_read_marker(cx, sources.presence, destination, &backlog.items) {
                return None;
            }
            let precedence = if self.backoff.count > 0 { Precedence::FailedItem } else { Precedence::New };
            let is_summary = rules.summarizes && storm.summarizes(cx.now, backlog.items.len());
            let count = if is_summary { backlog.items.len() } else { 1 };
            let urgency = |it: &DueItem| (it.urgency, it.priority, it.reference.routing.passes_mute);
            let at = (0..count).max_by_key(|at| urgency(&backlog.items[*at]))?;
            let DueItem { id, reference, priority, .. } = backlog.items[at];
            let item = match sources.inboxes.item_for_delivery(cx, destination.account, (id, &reference)) {
                ItemText::Ready(item) => Some(*item),
                ItemText::Gone => None,
                ItemText::Pending if self.text_wait.is_over(cx.now.tick) => {
                    item_without_text(cx, destination.account, (id, &reference)).map(|it| InboxItem { priority, ..it })
                }
                ItemText::Pending => return Some(Offer { precedence, first, draft: None }),
            };
            self.text_wait = TextWait::default();
            match item {
                Some(item) => return Some(Offer { precedence, first, draft: draft(&backlog, count, item) }),
                None => drop(backlog.items.remove(at)),
            }
        }
    }

    pub fn finish(
        &mut self,
        now: Now,
        progress: &mut Progress,
        (items, end, is_urgent): (&[(Lamport, u64)], Lamport, bool),
        result: &Result<(), DeliveryError>,
    ) {
        // By this server's next failure after a handover, the others have tried too.
        let is_for_others = is_urgent && self.backoff.count < limits::HANDOVER_FAILURES;
        if !result.as_ref().is_err_and(|error| error.is_temporary() || is_for_others) {
            progress.missed += if result.is_ok() { 0 } else { items.len() as u64 };
            (progress.cursor, self.backoff) = (progress.cursor.max(end), Backoff::default());
            return;
        }
        self.backoff.fail(now.tick);
        // An item that is old because the cluster was down still gets its retries.
        if self.backoff.duration() >= limits::DELIVERY_EXPIRY {
            let is_old = |time_ms: u64| now.wall_ms.abs_diff(time_ms) >= limits::DELIVERY_EXPIRY.as_ms();
            for (id, _) in items.iter().take_while(|(_, time_ms)| is_old(*time_ms)) {
                (progress.missed, progress.cursor) = (progress.missed + 1, progress.cursor.max(*id));
            }
        }
    }
}

/// Builds the request that shows `item`, and stands for the first `count` items of the backlog.
fn draft(backlog: &Backlog, count: usize, item: InboxItem) -> Option<Draft> {
    let due = &backlog.items[..count];
    let (first, last) = (due.first()?.id, due.last()?.id);
    let is_emergency = due.iter().any(|it| it.urgency.is_emergency());
    Some(Draft {
        request: Request::Items {
            items: due.iter().map(|it| (it.id, it.reference.time_ms)).collect(),
            end: backlog.items.get(count).map_or(backlog.end, |next| next.id.previous()),
            is_urgent: is_emergency || due.iter().any(|it| it.reference.routing.passes_mute),
        },
        id: if count == 1 { first.to_string() } else { format!("{first}-{last}") },
        time_ms: item.time,
        subject: Subject::Items { item: item.into(), count, first, last },
        incident: Incident { is_emergency, ..Incident::default() },
    })
}

/// Returns whether the user may be reading these items in a client right now.
fn awaits_read_marker(view: &View, presence: &Presence, destination: &Destination, items: &[DueItem]) -> bool {
    let is_new =
        |item: &DueItem| view.now.wall_ms.abs_diff(item.reference.time_ms) < limits::DELIVERY_READ_DELAY.as_ms();
    items.first().is_some_and(is_new)
        && !items.iter().any(|item| item.urgency != PageUrgency::Normal || item.reference.routing.concerns_duty())
        && view
            .state
            .accounts()
            .get(destination.account)
            .is_some_and(|it| presence.connection_check(view)(&it.name.folded))
}
