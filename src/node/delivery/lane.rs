//! One destination as its sender sees it: which of its queues sends next, and what a result means. It has at most one request in
//! flight.

use super::address::notification;
use super::backoff::Backoff;
use super::item_queue::ItemQueue;
use super::message_incidents::MessageIncidents;
use super::page_queue::PageQueue;
use super::receipts::{PageEvent, Receipts};
use super::rejection::Rejection;
use super::request::{Draft, Offer, Precedence, Recipient, Request, Sources, rules_of};
use super::senders::sender_count;
use crate::chat::delivery::receipts::PageProgress;
use crate::chat::delivery::{Destination, Progress, Status};
use crate::config::EndpointRules;
use crate::limits;
use crate::model::{Attempt, DeliveryError, DestinationId, FailureKind, Incident, Notification, Subject};
use crate::node::{Context, View};
use crate::types::{Lamport, Now, Span, Tick};
use crate::util::text::truncate::shorten;

#[derive(Clone, Debug)]
struct InFlight {
    request: Request,
    started: Tick,
    is_brief: bool,
    /// The key of the incident that it opens, if that is a message's and must be resolved later.
    message_key: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Lane {
    /// The recorded progress, and what this server has added to it.
    pub progress: Progress,
    items: ItemQueue,
    pub pages: PageQueue,
    message_incidents: MessageIncidents,
    /// The latest test, with its failures.
    test: (Lamport, Backoff),
    in_flight: Option<InFlight>,
    /// The failures since the last accepted request.
    failures: Backoff,
    /// Those of them that count toward the next handover.
    handover_failures: u32,
    /// Nothing but a test is sent before this time.
    paused_until: Tick,
    /// The request whose text the service has just rejected.
    too_long: Option<PageEvent>,
    /// Set until the next attempt or pause.
    rejection: Option<Rejection>,
}

impl Lane {
    /// Takes over what other senders have recorded, and returns whether something may be due now.
    pub fn has_work(&mut self, view: &View, destination: &Destination, latest: Lamport) -> bool {
        self.merge(view.now, destination);
        let is_queued = || {
            self.items.has_work(view, destination, (&self.progress, &self.pages.progress.item_storm), latest)
                || self.pages.has_work(view, rules_of(view, destination))
                || self.message_incidents.has_work(view.now.tick)
        };
        let is_idle = self.in_flight.is_none() && !self.progress.status.is_expired;
        is_idle && (self.has_test(view.now.tick) || (self.paused_until <= view.now.tick && is_queued()))
    }

    fn merge(&mut self, now: Now, destination: &Destination) {
        // A test follows a repair, so it cuts the backoffs short.
        if self.test.0 != destination.test.0 {
            (self.test, self.items.backoff) = ((destination.test.0, Backoff::default()), Backoff::default());
            self.pages.end_backoffs();
            self.rejection = None;
        }
        if destination.progress.cursor > self.progress.cursor {
            self.items.backoff = Backoff::default();
        }
        let service = destination.paging.progress.service;
        if service > self.pages.progress.service {
            // This server's clock may be ahead of the cluster's, and the previous sender's behind.
            let now_ms = now.wall_ms.saturating_sub(2 * limits::CLOCK_TOLERANCE.as_ms());
            let left_ms = service.pause.map(|(end_ms, length_ms)| end_ms.saturating_sub(now_ms).min(length_ms));
            self.paused_until = now.tick.after(Span::from_ms(left_ms.unwrap_or(0)));
            self.pages.wake();
            // After another server's pause, every server gets a new attempt.
            self.rejection.take_if(|_| service.pause != self.pages.progress.service.pause);
        }
        self.progress.merge(&destination.progress);
        self.pages.progress.merge(destination.paging.progress);
    }

    fn has_test(&self, now: Tick) -> bool {
        self.progress.tested < self.test.0 && self.test.1.retry_at() <= now
    }

    pub fn pause(&mut self, until: Tick) {
        self.paused_until = self.paused_until.max(until);
    }

    /// Pauses the destination on every server.
    fn pause_all(&mut self, now: Now, length: Span) {
        self.pause(now.tick.after(length));
        let end_ms = now.wall_ms.saturating_add(length.as_ms());
        self.pages.change_service(|service| service.pause = Some((end_ms, length.as_ms())));
    }

    /// Pauses the destination if its service has now rejected every server, and returns whether it has.
    pub fn pause_if_rejected(&mut self, view: &View) -> bool {
        let pause = |it: Rejection| it.pause(view.now.tick, &self.progress.status, sender_count(view));
        let Some(length) = self.rejection.and_then(pause) else { return false };
        self.rejection = None;
        self.pause_all(view.now, length);
        true
    }

    /// Ends the pause on every server, because the service has accepted the operator's test for the same recipient.
    pub fn resume(&mut self, now: Now, destination: &Destination) {
        self.merge(now, destination);
        self.end_pause();
        self.pages.end_backoffs();
    }

    fn end_pause(&mut self) {
        self.paused_until = Tick::default();
        self.rejection = None;
        if self.pages.progress.service.pause.is_some() {
            self.pages.change_service(|service| service.pause = None);
        }
    }

    /// Returns the next notification, which is then in flight, or moves the cursors if nothing is due.
    pub fn start(
        &mut self,
        cx: &mut Context<'_>,
        (id, destination): (DestinationId, &Destination),
        receipts: &Receipts,
        sources: &mut Sources<'_>,
    ) -> Option<Notification> {
        let recipient = Recipient { destination, rules: rules_of(cx, destination), receipts };
        let draft = if self.has_test(cx.now.tick) {
            test_draft(destination)
        } else {
            self.choose(cx, (id, recipient), sources)?.draft?
        };
        if let (Request::Calls { calls, are_warnings: false, .. }, true) =
            (&draft.request, recipient.rules.gets_resolved)
            && let [(_, first), _, ..] = calls[..]
        {
            self.pages.change_service(|it| it.summary = Some(it.summary.map_or(first, |open| open.min(first))));
        }
        let is_brief = self.too_long.take_if(|head| Some(*head) == draft.request.head()).is_some();
        let built = notification(cx, Some(destination), (format!("{id}-{}", draft.id), draft.time_ms), draft.subject);
        // An `@oncall` stays open, because its user can acknowledge it only at the service.
        let is_message = matches!(draft.request, Request::Items { .. }) && !draft.incident.is_emergency;
        let message_key = (is_message && recipient.rules.resolves_messages).then(|| built.id.clone());
        self.in_flight = Some(InFlight { request: draft.request, started: cx.now.tick, is_brief, message_key });
        Some(Notification { incident: Incident { destination: id, ..draft.incident }, is_brief, ..built })
    }

    /// Returns the older of the queues' requests. Only one that has failed is passed.
    fn choose(
        &mut self,
        cx: &mut Context<'_>,
        to @ (_, recipient): (DestinationId, Recipient<'_>),
        sources: &mut Sources<'_>,
    ) -> Option<Offer> {
        let has_pages = self.pages.has_work(cx, recipient.rules);
        let page = has_pages.then(|| self.pages.offer(cx, to, self.failures, sources)).flatten();
        let has_call = page.as_ref().is_some_and(|offer| offer.precedence != Precedence::End);
        let storm = &self.pages.progress.item_storm;
        let has_items = self.items.has_work(cx, recipient.destination, (&self.progress, storm), sources.latest);
        let item = has_items
            .then(|| self.items.offer(cx, recipient, (&mut self.progress, storm), has_call, sources))
            .flatten();
        let keeps_order = self.failures.count == 0 || recipient.rules.is_ordered;
        page.into_iter().chain(item).chain(self.message_incidents.offer(cx.now)).min_by_key(|offer| {
            match offer.precedence {
                Precedence::FailedPage | Precedence::FailedItem if keeps_order => (Precedence::New, offer.first),
                precedence => (precedence, offer.first),
            }
        })
    }

    /// Returns whether this server has only begun to fail at the destination.
    pub fn has_few_failures(&self) -> bool {
        self.failures.count <= limits::HANDOVER_FAILURES
    }

    /// Forgets the request in flight.
    pub fn abandon(&mut self) {
        self.in_flight = None;
    }

    /// Returns whether another server should try this destination.
    pub fn finish(
        &mut self,
        view: &View,
        destination: &Destination,
        receipts: &mut Receipts,
        result: &Result<(), DeliveryError>,
    ) -> bool {
        let (now, Some(InFlight { request, started, is_brief, message_key })) = (view.now, self.in_flight.take())
        else {
            return false;
        };
        self.merge(now, destination);
        self.pages.wake();
        if !is_brief && request.head().is_some() && result.as_ref().is_err_and(DeliveryError::may_be_too_long) {
            self.too_long = request.head();
            return false;
        }
        let rules = rules_of(view, destination);
        // A service may reject the end of a page and still accept pages, and a test is often sent before a repair.
        let is_rejected = request.head().is_some() && result.as_ref().is_err_and(DeliveryError::is_rejection);
        match result {
            Ok(()) => {
                (self.failures, self.handover_failures) = Default::default();
                self.end_pause();
            }
            Err(error) => {
                // Two timeouts on each server would take longer than a page may.
                let is_slow = now.tick.since(started) >= limits::DELIVERY_SLOW_FAILURE;
                self.count_failure(now, rules, error, is_slow || is_rejected);
            }
        }
        if let (Some(key), Some((_, id)), Ok(())) = (message_key, request.head(), result) {
            self.message_incidents.add(now.tick, key, id);
        }
        self.finish_request(now, (destination.paging.slot, rules), request, receipts, result);
        let error = result.as_ref().err().map(|error| shorten(&error.to_string(), limits::DELIVERY_ERROR_BYTES_MAX));
        self.progress.status = Status {
            is_expired: self.progress.status.is_expired
                || (destination.is_push() && matches!(result, Err(DeliveryError::Status(404 | 410)))),
            attempts: self.progress.status.attempts.saturating_add(1),
            last: Some(Attempt { time: now.wall_ms, error }),
        };
        self.rejection = is_rejected.then(|| Rejection::new(now.tick, &self.progress.status));
        let hands_over = self.handover_failures >= limits::HANDOVER_FAILURES;
        if hands_over {
            self.handover_failures = 0;
        }
        hands_over
    }

    /// Records the result of writing to a stream of the ntfy app, which has no queues.
    pub fn finish_stream(&mut self, now: Now, destination: &Destination, test: Option<Lamport>, error: Option<String>) {
        self.progress.merge(&destination.progress);
        self.progress.tested = self.progress.tested.max(test.unwrap_or_default());
        let attempts = self.progress.status.attempts.saturating_add(1);
        self.progress.status = Status { is_expired: false, attempts, last: Some(Attempt { time: now.wall_ms, error }) };
    }

    /// Fails a test that no stream has got in time, and returns whether it has.
    pub fn expire_stream_test(&mut self, now: Now, destination: &Destination) -> bool {
        let (test, requested_ms) = destination.test;
        let is_over = test > self.progress.tested.max(destination.progress.tested)
            && now.wall_ms.abs_diff(requested_ms) >= limits::APP_TEST_TIMEOUT.as_ms();
        if is_over {
            let error = "no ntfy app is subscribed to your inbox topic with this token";
            self.finish_stream(now, destination, Some(test), Some(error.into()));
        }
        is_over
    }

    /// Counts a failure toward the backoff and the next handover, and starts the pause that the service asks for.
    fn count_failure(&mut self, now: Now, rules: EndpointRules, error: &DeliveryError, hands_over: bool) {
        self.failures.fail(now.tick);
        self.handover_failures += match error {
            DeliveryError::Invalid(_) => 0,
            _ if hands_over && !error.is_throttled() => limits::HANDOVER_FAILURES,
            _ => 1,
        };
        let delay = match error.kind() {
            FailureKind::Throttled(delay) => rules.retry_min.max(Some(delay)),
            // A test that fails during a longer pause must not shorten it.
            FailureKind::Temporary => rules.retry_min.filter(|min| now.tick.after(*min) > self.paused_until),
            FailureKind::TooLong | FailureKind::Rejected | FailureKind::Permanent => None,
        };
        if let Some(delay) = delay {
            self.pause_all(now, delay);
        }
    }

    fn finish_request(
        &mut self,
        now: Now,
        (slot, rules): (u16, EndpointRules),
        request: Request,
        receipts: &mut Receipts,
        result: &Result<(), DeliveryError>,
    ) {
        let is_temporary = result.as_ref().is_err_and(DeliveryError::is_temporary);
        let blocks = rules.is_ordered && is_temporary && self.failures.duration() < limits::DELIVERY_EXPIRY;
        if blocks {
            self.pause(self.failures.retry_at());
        }
        let is_limited = rules.summarizes && result.is_ok();
        match request {
            Request::Test { id, requested_ms } => {
                let is_over =
                    !is_temporary || now.wall_ms.abs_diff(requested_ms) >= limits::DELIVERY_TEST_EXPIRY.as_ms();
                if is_over || result.as_ref().is_err_and(DeliveryError::is_throttled) {
                    self.progress.tested = self.progress.tested.max(id);
                } else {
                    // A test ignores pauses, so its backoff starts when a retry is allowed.
                    self.test.1.fail(rules.retry_min.map_or(now.tick, |min| now.tick.after(min)));
                }
            }
            Request::Items { items, end, is_urgent } => {
                self.items.finish(now, &mut self.progress, (&items, end, is_urgent), result);
                if is_limited {
                    self.pages.progress.item_storm.count(now);
                }
            }
            Request::Calls { calls, shown, are_warnings } => {
                for call in calls {
                    receipts.add(call, slot, result.is_ok());
                    if result.is_err() && !blocks {
                        self.pages.fail(now.tick, Some(call), call == shown);
                    }
                }
                if result.is_ok() {
                    self.pages.note_shown(shown.0);
                }
                if is_limited {
                    let PageProgress { page_storm, warning_storm, .. } = &mut self.pages.progress;
                    (if are_warnings { warning_storm } else { page_storm }).count(now);
                }
            }
            Request::Withdrawal(event) if result.is_ok() => self.pages.note_sent(event),
            Request::Withdrawal(event) => self.fail_end(now.tick, Some(event), result),
            Request::Resolutions(_) if is_temporary => self.pages.fail_resolutions(now.tick),
            Request::Resolutions(events) => {
                events.into_iter().for_each(|event| self.pages.note_sent(event));
                if is_limited {
                    self.pages.progress.warning_storm.count(now);
                }
            }
            Request::MessageEnd => self.message_incidents.finish(now.tick, result),
            Request::End(event) if result.is_err() => self.fail_end(now.tick, event, result),
            Request::End(Some(event)) => receipts.add(event, slot, true),
            Request::End(None) => self.pages.change_service(|service| service.summary = None),
        }
    }

    fn fail_end(&mut self, now: Tick, event: Option<PageEvent>, result: &Result<(), DeliveryError>) {
        // After a rejection, only this request waits, by starting its backoff after the length of a pause.
        let is_rejected = result.as_ref().is_err_and(DeliveryError::is_rejection);
        self.pages.fail(if is_rejected { now.after(limits::REJECTION_PAUSE) } else { now }, event, false);
    }
}

fn test_draft(destination: &Destination) -> Draft {
    let (id, requested_ms) = destination.test;
    let request = Request::Test { id, requested_ms };
    let incident = Incident { is_emergency: destination.details.tests_emergency, ..Incident::default() };
    Draft { request, id: id.to_string(), time_ms: requested_ms, subject: Subject::Test, incident }
}
