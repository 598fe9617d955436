//! Sends pages and inbox items to their destinations, at least once.
//!
//! The leader is the sender, unless a server has failed at a destination or its whole service, and handed over.
//! A sender passes over the table, starts a request for each destination that has something due, and records its
//! progress in the log. Whatever it has not recorded, the next sender repeats with the same id.

mod address;
mod alert_settings;
mod backoff;
mod due_pages;
mod endpoint_test;
mod health;
mod item_queue;
mod lane;
mod listing;
mod message_incidents;
mod operator;
mod page_drafts;
mod page_queue;
mod receipts;
mod recorder;
mod rejection;
mod removals;
mod request;
mod senders;
mod workers;

pub(super) use alert_settings::send_alert_settings;
pub(crate) use operator::ReportedOutage;

pub(super) use health::{has_unreported_misses, recipients_of};
pub(super) use listing::{check_change, list_destinations, users_without_destination};

use super::reads::{Inboxes, Presence, StreamReceipt};
use super::{Context, Effect, LogLevel, View};
use crate::chat::delivery::DeliveryCommand;
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{Address, DeliveryError, DeliveryJob, DeliveryReport, DestinationId, Problem, Target};
use crate::types::{ConnId, FeatureLevel, LogIndex, Tick};
use address::{address_of, describe, service_of};
use endpoint_test::EndpointTest;
use operator::OperatorNotices;
use recorder::{Lanes, Recorder, propose};
use removals::Removals;
use request::Sources;
use senders::{is_sender, may_send, next_sender};
use workers::Workers;

const DROPPED: &str = "the inbox has dropped items before they were sent";

#[derive(Clone, Debug, Default)]
pub(super) struct DeliveryService {
    lanes: Lanes,
    workers: Workers,
    recorder: Recorder,
    removals: Removals,
    operator: OperatorNotices,
    test: EndpointTest,
    /// Where the current pass continues.
    pass: Option<DestinationId>,
    /// When the last pass started, and the entry that was applied then.
    last_pass: (Tick, LogIndex),
    key_requested: Option<Tick>,
    counters: health::Counters,
}

impl DeliveryService {
    /// Returns the next deadline that the node's periodic timer would miss.
    pub fn deadline(&self, view: &View) -> Option<Tick> {
        let has_work = self.pass.is_some() || self.workers.has_startable();
        let next = || if has_work { view.now.tick } else { self.next_pass(view) };
        let sending = (!view.state.destinations().is_empty() && may_send(view)).then(next);
        sending.into_iter().chain(self.recorder.deadline()).min()
    }

    pub fn resume_outage(&mut self, now: Tick, reported: ReportedOutage) {
        self.operator.resume_outage(now, reported);
    }

    fn next_pass(&self, view: &View) -> Tick {
        let ((at, applied), (busy, idle)) = (self.last_pass, limits::DELIVERY_PASS_INTERVAL);
        at.after(if view.state.applied() > applied { busy } else { idle })
    }

    /// Call it only after the log reader has been told about this iteration's events.
    pub fn advance(&mut self, cx: &mut Context<'_>, inboxes: &mut Inboxes, presence: &Presence) {
        self.operator.advance(cx, &mut self.workers);
        self.request_keys(cx);
        std::mem::take(&mut inboxes.apps.written).into_iter().for_each(|it| self.accept_stream(cx, it));
        self.recorder.advance(cx, &mut self.lanes);
        if cx.state.destinations().removed().next().is_some() && may_send(cx) {
            self.removals.advance(cx, &mut self.workers);
        }
        if cx.state.destinations().is_empty() || !may_send(cx) {
            return;
        }
        if self.pass.is_none() && cx.now.tick >= self.next_pass(cx) {
            (self.pass, self.last_pass) = (Some(DestinationId(0)), (cx.now.tick, cx.state.applied()));
        }
        if self.pass.is_none() && !self.workers.has_startable() {
            return;
        }
        let sources =
            &mut Sources { inboxes, presence, latest: cx.state.unread().latest_item(cx.state.env()), steps: 0 };
        while sources.steps < limits::DELIVERY_STEPS_PER_ITERATION
            && let Some(id) = self.workers.next_startable().or_else(|| self.next_in_pass(cx))
        {
            sources.steps += 1;
            self.visit(cx, id, sources);
        }
    }

    fn next_in_pass(&mut self, view: &View) -> Option<DestinationId> {
        let next = view.state.destinations().starting_at(self.pass?).next().map(|(id, _)| id);
        self.pass = next.and_then(|id| id.0.checked_add(1)).map(DestinationId);
        next
    }

    /// Starts a destination's next request, if this server is its sender and something is due.
    fn visit(&mut self, cx: &mut Context<'_>, id: DestinationId, sources: &mut Sources<'_>) {
        let Some(destination) = cx.state.destinations().get(id).filter(|it| is_sender(cx, it)) else { return };
        let lane = self.lanes.entry(id).or_default();
        if destination.app_token().is_some() {
            if lane.expire_stream_test(cx.now, destination) {
                self.recorder.note_result();
            }
            return;
        }
        if !lane.has_work(cx, destination, sources.latest) {
            return;
        }
        if lane.pause_if_rejected(cx) {
            self.recorder.note_result();
            let cause = lane.progress.error().unwrap_or_default();
            let text = format!("{} is paused, because its service rejects it: {cause}", describe(cx, id));
            return cx.output.log_event(LogLevel::Warn, text);
        }
        let service = service_of(cx, destination);
        if !self.workers.admit(service, cx.config.delivery().concurrency(service), id) {
            return;
        }
        let (destination, missed) = (destination.clone(), lane.progress.missed);
        let service = lane.pages.progress.service;
        let next = lane.start(cx, (id, &destination), &self.recorder.receipts, sources);
        if next.is_none() && lane.pages.progress.service > service {
            self.recorder.note_result();
        }
        if lane.progress.missed > missed {
            self.count_missed(cx, id, 1, DROPPED);
        }
        let Some(notification) = next else { return };
        match address_of(cx, &destination) {
            Ok(address) => {
                let ticket = self.workers.start(service_of(cx, &destination), id);
                cx.output.emit(Effect::Delivery(DeliveryJob::Send(ticket, (address, notification).into())));
            }
            Err(error) => self.finish(cx, id, Err(error)),
        }
    }

    /// Records what this server has written to a stream of the ntfy app.
    fn accept_stream(&mut self, view: &View, StreamReceipt { destination: id, calls, test }: StreamReceipt) {
        let Some(destination) = view.state.destinations().get(id) else { return };
        calls.into_iter().for_each(|call| self.recorder.receipts.add(call, destination.paging.slot, true));
        self.lanes.entry(id).or_default().finish_stream(view.now, destination, test, None);
        self.counters.count(&Ok(()));
        self.recorder.note_result();
    }

    pub fn test_endpoint(&mut self, cx: &mut Context<'_>, request: (ConnId, u64), to: (&str, &str)) {
        self.test.start(cx, &mut self.workers, request, to);
    }

    pub fn on_report(&mut self, cx: &mut Context<'_>, report: DeliveryReport) {
        match report {
            DeliveryReport::Key(key) => propose(cx, DeliveryCommand::Key(key.into())),
            DeliveryReport::TakeLinkKey(key) => propose(cx, DeliveryCommand::TakeLinkKey(key)),
            DeliveryReport::Sent(ticket, result) => self.on_result(cx, ticket, result),
            DeliveryReport::Queued(ticket) => {
                self.test.on_queued(cx, ticket);
                self.on_result(cx, ticket, Ok(()));
            }
        }
    }

    fn on_result(&mut self, cx: &mut Context<'_>, ticket: u64, result: Result<(), DeliveryError>) {
        if let Some(id) = self.workers.finish(ticket) {
            if !self.removals.on_result(cx.now.tick, id, ticket, &result) {
                self.finish(cx, id, result);
            }
            return;
        }
        if let Some(Address::Webhook { endpoint, recipient }) = self.test.on_result(cx, ticket, &result)
            && cx.config.delivery().endpoint(&endpoint).is_some_and(|it| !it.replies.is_empty())
        {
            self.resume(cx, &Target::Endpoint { name: endpoint, recipient });
        }
        self.operator.on_result(cx, ticket, result);
    }

    /// Ends the pauses of the destinations with this target for which this server is the sender.
    fn resume(&mut self, view: &View, target: &Target) {
        for (id, destination) in view.state.destinations().all() {
            if destination.target == *target && is_sender(view, destination) {
                self.lanes.entry(id).or_default().resume(view.now, destination);
                self.recorder.note_result();
            }
        }
    }

    fn finish(&mut self, cx: &mut Context<'_>, id: DestinationId, result: Result<(), DeliveryError>) {
        self.counters.count(&result);
        let (Some(destination), Some(lane)) = (cx.state.destinations().get(id), self.lanes.get_mut(&id)) else {
            return;
        };
        // A late failure must not replace the result of the new sender.
        let may_be_local = |error: &DeliveryError| !error.is_throttled() && !matches!(error, DeliveryError::Invalid(_));
        if result.as_ref().is_err_and(may_be_local) && !is_sender(cx, destination) {
            return lane.abandon();
        }
        let (service, name) = (service_of(cx, destination).to_string(), describe(cx, id));
        let (missed, was_failing) = (lane.progress.missed, lane.progress.error().is_some());
        if lane.finish(cx, destination, &mut self.recorder.receipts, &result)
            && let Some(next) = next_sender(cx)
        {
            // The next sender would repeat a request that starts now.
            lane.pause(cx.now.tick.after(limits::HANDOVER_PAUSE));
            self.recorder.handovers.insert(id);
            if lane.has_few_failures() {
                cx.output.log_event(LogLevel::Info, format!("{name} fails at this server; {next} sends to it instead"));
            }
        }
        let missed = lane.progress.missed - missed;
        self.recorder.note_result();
        self.workers.enqueue(&service, id);
        match &result {
            Err(error) if missed > 0 => self.count_missed(cx, id, missed, &error.to_string()),
            Err(error) if !was_failing => {
                cx.output.log_event(LogLevel::Warn, format!("cannot send to {name}: {error}"))
            }
            Ok(()) if was_failing => cx.output.log_event(LogLevel::Info, format!("sending to {name} works again")),
            _ => {}
        }
        if self.workers.needs_handover(cx.now.tick, &service, &result) {
            self.hand_over(cx, &service);
        }
    }

    fn count_missed(&mut self, cx: &mut Context<'_>, id: DestinationId, count: u64, cause: &str) {
        self.counters.missed += count;
        self.recorder.note_result();
        let text = format!("gave up {count} notification(s) for {}: {cause}", describe(cx, id));
        cx.output.log_event(LogLevel::Warn, text);
    }

    /// Makes the next working member the sender of a service's destinations.
    fn hand_over(&mut self, cx: &mut Context<'_>, service: &str) {
        let Some(next) = next_sender(cx) else { return };
        let served = cx.state.destinations().all().filter(|(_, it)| service_of(cx, it) == service);
        self.recorder.handovers.extend(served.map(|(id, _)| id));
        self.recorder.record_results(cx, &self.lanes);
        cx.output.log_event(LogLevel::Info, format!("cannot reach {service}; {next} sends to it instead"));
    }

    /// Has a worker generate the keys that the cluster needs. The first one of each kind in the log counts.
    fn request_keys(&mut self, cx: &mut Context<'_>) {
        let (config, table, level) = (cx.config.delivery(), cx.state.destinations(), cx.state.level());
        let lacks_push_key =
            config.web_push.is_some() && table.shared().key.is_none() && level >= FeatureLevel::DELIVERY;
        // It must be there before the first page.
        let may_page = config.web_push.is_some() || !config.endpoints.is_empty() || !table.is_empty();
        let lacks_link_key = may_page && table.take_link_key().is_none() && level >= FeatureLevel::TAKE_LINKS;
        let is_due = self.key_requested.is_none_or(|at| cx.now.tick.since(at) >= limits::DELIVERY_RECORD_INTERVAL);
        if (lacks_push_key || lacks_link_key) && is_due && cx.is_serving() {
            self.key_requested = Some(cx.now.tick);
            let jobs = [
                lacks_push_key.then_some(DeliveryJob::GenerateKey),
                lacks_link_key.then_some(DeliveryJob::GenerateTakeLinkKey),
            ];
            jobs.into_iter().flatten().for_each(|job| cx.output.emit(Effect::Delivery(job)));
        }
    }

    /// Makes the next pass come soon, because a text has been read.
    pub fn on_text(&mut self) {
        self.last_pass.1 = LogIndex(0);
    }

    pub fn on_reload(&mut self) {
        self.operator.on_reload();
    }

    pub fn problems(&self, view: &View) -> Vec<Problem> {
        health::problems(view).into_iter().chain(self.operator.problems(view)).collect()
    }

    pub fn write_metrics(&self, view: &View, metrics: &mut MetricsPage) {
        health::write_metrics(view, &self.counters, metrics);
    }
}
