//! Withdraws the open pages of destinations that were removed. The leader sends these requests, which have no text.

use std::collections::BTreeMap;

use super::address::{notification, page_key, summary_key};
use super::backoff::Backoff;
use super::recorder::propose;
use super::workers::Workers;
use crate::chat::delivery::DeliveryCommand;
use crate::chat::delivery::removed::RemovedDestination;
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::model::{
    Address, DeliveryError, DeliveryJob, DestinationId, FailureKind, Incident, Notification, Subject, Target,
};
use crate::node::{Context, Effect, View};
use crate::types::Tick;

#[derive(Clone, Copy, Debug, Default)]
struct Removal {
    /// How many of its pages are done. The summary counts as the last one.
    done: usize,
    backoff: Backoff,
    in_flight: Option<u64>,
    paused_until: Tick,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Removals(BTreeMap<DestinationId, Removal>);

impl Removals {
    pub fn advance(&mut self, cx: &mut Context<'_>, workers: &mut Workers) {
        let removed = Vec::from_iter(cx.state.destinations().removed().map(|(id, _)| id));
        self.0.retain(|id, _| removed.binary_search(id).is_ok());
        for id in removed {
            let removal = self.0.entry(id).or_default();
            let is_ready =
                removal.in_flight.is_none() && removal.backoff.retry_at().max(removal.paused_until) <= cx.now.tick;
            if is_ready && cx.cluster.role() == ReplicaRole::Leader {
                removal.start(cx, workers, id);
            }
        }
    }

    /// Returns false if the ticket is that of another request.
    pub fn on_result(&mut self, now: Tick, id: DestinationId, ticket: u64, result: &Result<(), DeliveryError>) -> bool {
        let Some(removal) = self.0.get_mut(&id).filter(|it| it.in_flight == Some(ticket)) else { return false };
        match result {
            Err(error) => {
                removal.backoff.fail(now);
                removal.in_flight = None;
                match error.kind() {
                    FailureKind::Throttled(delay) => removal.paused_until = now.after(delay),
                    FailureKind::Rejected => removal.paused_until = now.after(limits::REJECTION_PAUSE),
                    _ => {}
                }
            }
            Ok(()) => *removal = Removal { done: removal.done + 1, ..Removal::default() },
        }
        true
    }
}

impl Removal {
    fn start(&mut self, cx: &mut Context<'_>, workers: &mut Workers, id: DestinationId) {
        let Some((_, removed)) = cx.state.destinations().removed().find(|(other, _)| *other == id) else { return };
        let config = cx.config.delivery();
        let is_old = cx.state.clock().age_ms.saturating_sub(removed.age_ms) >= limits::CLOSED_PAGE_LIFETIME.as_ms();
        let endpoint = config.endpoint(&removed.endpoint).filter(|it| it.rules().gets_withdrawn && !is_old);
        let Some((endpoint, key)) = endpoint.and_then(|endpoint| Some((endpoint, self.next_key(cx, id, removed)?)))
        else {
            self.paused_until = cx.now.tick.after(limits::DELIVERY_RECORD_INTERVAL);
            return propose(cx, DeliveryCommand::PagesWithdrawn(id));
        };
        if !workers.admit(&endpoint.origin, config.concurrency(&endpoint.origin), id) {
            return;
        }
        let ticket = workers.start(&endpoint.origin, id);
        self.in_flight = Some(ticket);
        let address = Address::Webhook { endpoint: removed.endpoint.clone(), recipient: removed.recipient.clone() };
        let built = notification(cx, None, (format!("{id}-removed{}", self.done), cx.now.wall_ms), Subject::Withdrawn);
        let withdrawal = Notification { incident: Incident { key, destination: id, ..Incident::default() }, ..built };
        cx.output.emit(Effect::Delivery(DeliveryJob::Send(ticket, (address, withdrawal).into())));
    }

    /// Returns the key of the next page to withdraw. It skips those that another destination with the same target needs.
    fn next_key(&mut self, view: &View, id: DestinationId, removed: &RemovedDestination) -> Option<String> {
        let table = view.state.destinations();
        let target = Target::Endpoint { name: removed.endpoint.clone(), recipient: removed.recipient.clone() };
        while let Some(&page) = removed.pages.get(self.done) {
            if table.pages().get(page).is_none_or(|it| !table.still_needs(view.state.unread(), it, &target)) {
                return Some(page_key(view, page));
            }
            self.done += 1;
        }
        (removed.has_summary && self.done == removed.pages.len()).then(|| summary_key(view, id))
    }
}
