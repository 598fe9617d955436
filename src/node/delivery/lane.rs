//! One destination as its sender sees it: what to send next, and what a result means for its cursor.

use super::address::notification;
use crate::chat::delivery::due_items::{Backlog, DueItem, backlog};
use crate::chat::delivery::{Destination, Progress, Status};
use crate::limits;
use crate::model::{Attempt, DeliveryError, DestinationId, InboxItem, Notification, Subject, Target};
use crate::node::context::Context;
use crate::node::inbox::{Inboxes, ItemText, item_without_text};
use crate::node::presence::Presence;
use crate::node::view::View;
use crate::types::{Lamport, Now, Tick};
use crate::util::truncate::shorten;

/// What the lanes share during one iteration.
pub(super) struct Sources<'a> {
    pub inboxes: &'a mut Inboxes,
    pub presence: &'a Presence,
    /// The id of the newest item in any inbox.
    pub latest: Lamport,
    /// The work done so far.
    pub steps: usize,
}

#[derive(Clone, Debug)]
enum Request {
    Test {
        id: Lamport,
        requested_ms: u64,
    },
    /// The id and the time of each item, and the cursor that follows them.
    Items {
        items: Vec<(Lamport, u64)>,
        end: Lamport,
    },
}

#[derive(Clone, Debug, Default)]
pub(super) struct Lane {
    /// The recorded progress, and what this server has added to it.
    pub progress: Progress,
    in_flight: Option<Request>,
    /// When this server's attempts started to fail, and when it tries again.
    retry: Option<(Tick, Tick)>,
    /// The latest test that has cut a backoff short.
    seen_test: Lamport,
    /// Since when the next notification has waited for the log reader.
    awaits_text: Option<Tick>,
}

impl Lane {
    /// Takes over what other senders have recorded, and returns whether something may be due now.
    pub fn has_work(&mut self, view: &View, destination: &Destination, latest: Lamport) -> bool {
        let is_new_test = std::mem::replace(&mut self.seen_test, destination.test.0) != destination.test.0;
        if destination.progress.cursor > self.progress.cursor {
            self.retry = None;
        } else if let Some((_, at)) = self.retry.as_mut().filter(|_| is_new_test) {
            *at = view.now.tick;
        }
        self.progress.merge(&destination.progress);
        let has_dropped =
            view.state.destinations().last_dropped_item(view.state.unread(), destination, &self.progress).is_some();
        let is_ready = self.in_flight.is_none() && self.retry.is_none_or(|(_, at)| at <= view.now.tick);
        let is_behind = self.progress.cursor < latest || self.progress.tested < destination.test.0;
        is_ready && (is_behind || has_dropped) && !self.progress.status.is_expired
    }

    /// Returns the next notification, which is then in flight, or moves the cursor if nothing is due.
    pub fn start(
        &mut self,
        cx: &mut Context<'_>,
        id: DestinationId,
        destination: &Destination,
        sources: &mut Sources<'_>,
    ) -> Option<Notification> {
        if let (test, requested_ms) = destination.test
            && test > self.progress.tested
        {
            self.in_flight = Some(Request::Test { id: test, requested_ms });
            return Some(notification(cx, Some(destination), (format!("{id}-{test}"), requested_ms), Subject::Test));
        }
        // How many of the dropped items were due is unknown.
        if let Some(dropped) = cx.state.destinations().last_dropped_item(cx.state.unread(), destination, &self.progress)
        {
            (self.progress.missed, self.progress.dropped) = (self.progress.missed + 1, dropped);
        }
        let mut backlog = backlog(
            cx.state.access(),
            cx.state.message_tables(),
            cx.state.alerts(),
            cx.state.unread(),
            destination,
            (self.progress.cursor, sources.latest),
            cx.now.wall_ms,
        );
        sources.steps += backlog.scanned;
        let (item, count) = self.choose(cx, destination, &mut backlog, sources)?;
        let items: Vec<_> = backlog.items[..count].iter().map(|it| (it.id, it.reference.time_ms)).collect();
        let (first, last) = (items.first()?.0, items.last()?.0);
        let end = backlog.items.get(count).map_or(backlog.end, |next| next.id.previous());
        self.in_flight = Some(Request::Items { items, end });
        let local_id = if count == 1 { format!("{id}-{first}") } else { format!("{id}-{first}-{last}") };
        let (time_ms, item) = (item.time, item.into());
        Some(notification(cx, Some(destination), (local_id, time_ms), Subject::Items { item, count, first, last }))
    }

    /// Returns the item to show, and how many of the backlog's first items it stands for. Removes those without a message.
    fn choose(
        &mut self,
        cx: &mut Context<'_>,
        destination: &Destination,
        backlog: &mut Backlog,
        sources: &mut Sources<'_>,
    ) -> Option<(InboxItem, usize)> {
        loop {
            self.move_cursor(backlog.items.first().map_or(backlog.end, |first| first.id.previous()));
            if backlog.items.is_empty() {
                (self.retry, self.awaits_text) = (None, None);
                return None;
            }
            if awaits_read_marker(cx, sources.presence, destination, &backlog.items) {
                return None;
            }
            let is_summary = backlog.items.len() > limits::DELIVERY_BACKLOG_MAX && summarizes(cx, destination);
            let count = if is_summary { backlog.items.len() } else { 1 };
            let at = (0..count).max_by_key(|at| (backlog.items[*at].priority, backlog.items[*at].is_alert))?;
            let DueItem { id, reference, priority, .. } = backlog.items[at];
            let item = match sources.inboxes.item_for_delivery(cx, destination.account, (id, &reference)) {
                ItemText::Ready(item) => Some(*item),
                ItemText::Gone => None,
                ItemText::Pending => {
                    let since = *self.awaits_text.get_or_insert(cx.now.tick);
                    if cx.now.tick.since(since) < limits::DELIVERY_TEXT_TIMEOUT {
                        return None;
                    }
                    item_without_text(cx, destination.account, (id, &reference)).map(|it| InboxItem { priority, ..it })
                }
            };
            self.awaits_text = None;
            match item {
                Some(item) => return Some((item, count)),
                None => drop(backlog.items.remove(at)),
            }
        }
    }

    fn move_cursor(&mut self, to: Lamport) {
        self.progress.cursor = self.progress.cursor.max(to);
    }

    /// Forgets the request in flight.
    pub fn abandon(&mut self) {
        self.in_flight = None;
    }

    pub fn finish(&mut self, now: Now, destination: &Destination, result: &Result<(), DeliveryError>) {
        let is_temporary = result.as_ref().is_err_and(DeliveryError::is_temporary);
        let since = self.retry.map_or(now.tick, |(since, _)| since);
        let (failing, (shortest, longest)) = (now.tick.since(since), limits::DELIVERY_BACKOFF);
        self.retry = is_temporary.then(|| (since, now.tick.after(failing.clamp(shortest, longest))));
        let age_ms = |time_ms: u64| now.wall_ms.abs_diff(time_ms);
        match self.in_flight.take() {
            Some(Request::Test { id, requested_ms })
                if !is_temporary || age_ms(requested_ms) >= limits::DELIVERY_TEST_EXPIRY.as_ms() =>
            {
                self.progress.tested = self.progress.tested.max(id);
            }
            Some(Request::Items { items, end }) if !is_temporary => {
                self.progress.missed += if result.is_ok() { 0 } else { items.len() as u64 };
                self.move_cursor(end);
            }
            // An item that is old because the cluster was down still gets its retries.
            Some(Request::Items { items, .. }) if failing >= limits::DELIVERY_EXPIRY => {
                for (id, _) in items.iter().take_while(|(_, ms)| age_ms(*ms) >= limits::DELIVERY_EXPIRY.as_ms()) {
                    self.progress.missed += 1;
                    self.move_cursor(*id);
                }
            }
            _ => {}
        }
        let error = result.as_ref().err().map(|error| shorten(&error.to_string(), limits::DELIVERY_ERROR_BYTES_MAX));
        self.progress.merge(&destination.progress);
        self.progress.status = Status {
            is_expired: self.progress.status.is_expired
                || (destination.is_push() && matches!(result, Err(DeliveryError::Status(404 | 410)))),
            attempts: self.progress.status.attempts.saturating_add(1),
            last: Some(Attempt { time: now.wall_ms, error }),
        };
    }
}

fn summarizes(view: &View, destination: &Destination) -> bool {
    let Target::Endpoint { name, .. } = &destination.target else { return true };
    view.config.delivery().endpoint(name).is_none_or(|endpoint| endpoint.summarizes)
}

/// Returns whether the user may be reading these items in a client right now.
fn awaits_read_marker(view: &View, presence: &Presence, destination: &Destination, items: &[DueItem]) -> bool {
    let is_new =
        |item: &DueItem| view.now.wall_ms.abs_diff(item.reference.time_ms) < limits::DELIVERY_READ_DELAY.as_ms();
    items.first().is_some_and(is_new)
        && !items.iter().any(|item| item.is_alert)
        && view
            .state
            .accounts()
            .get(destination.account)
            .is_some_and(|it| presence.connection_check(view)(&it.name.folded))
}
