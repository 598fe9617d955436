//! Tells the operator's endpoints that this server has lost or regained its quorum, and that it is alive. None of this
//! uses the log, so every server sends its own. A summary of the health alerts is sent by one server, which records that.

use super::address::{notification, outage_key};
use super::recorder::propose;
use super::workers::Workers;
use crate::chat::delivery::DeliveryCommand;
use crate::limits;
use crate::model::{
    Address, DeliveryError, DeliveryJob, FailureKind, Notice, Notification, Problem, Severity, Subject,
};
use crate::node::{Context, Effect, LogLevel, View};
use crate::types::{ClusterId, Lamport, Span, Tick};

/// Builds a notification about this server.
fn own_notification(view: &View, subject: Subject) -> Notification {
    let id = format!("{}-{}", view.me, view.now.wall_ms).replace('.', "_");
    notification(view, None, (id, view.now.wall_ms), subject)
}

/// Sends the latest notification for one endpoint. An earlier one that has not arrived is outdated.
#[derive(Clone, Debug, Default)]
struct Channel {
    pending: Option<(Notification, Tick)>,
    /// The ticket of the request in flight, and the id of its notification.
    in_flight: Option<(u64, String)>,
    retry_at: Tick,
    /// Set if the service has rejected the pending notification. A reload may fix the cause, so it ends this wait.
    rejected_until: Tick,
    /// The endpoint and the cause of the last attempt, if it failed.
    error: Option<(String, String)>,
}

impl Channel {
    fn replace(&mut self, view: &View, subject: Subject) {
        self.replace_with(view, own_notification(view, subject));
    }

    fn replace_with(&mut self, view: &View, notification: Notification) {
        self.pending = Some((notification, view.now.tick));
        self.retry_at = view.now.tick;
        self.rejected_until = Tick(0);
    }

    fn send(&mut self, cx: &mut Context<'_>, workers: &mut Workers, endpoint: Option<&String>, recipient: &str) {
        let (Some((notification, _)), Some(endpoint)) = (&self.pending, endpoint) else { return };
        if self.in_flight.is_none() && cx.now.tick >= self.retry_at.max(self.rejected_until) {
            let address = Address::Webhook { endpoint: endpoint.clone(), recipient: recipient.to_string() };
            let ticket = workers.next_ticket();
            self.in_flight = Some((ticket, notification.id.clone()));
            cx.output.emit(Effect::Delivery(DeliveryJob::Send(ticket, (address, notification.clone()).into())));
        }
    }

    fn on_result(&mut self, cx: &mut Context<'_>, endpoint: String, result: &Result<(), DeliveryError>) {
        let retry_min = cx.config.delivery().endpoint(&endpoint).and_then(|it| it.rules().retry_min);
        let error = result.as_ref().err().map(|error| (endpoint, error.to_string()));
        if let Some((endpoint, cause)) = error.as_ref().filter(|_| error != self.error) {
            cx.output.log_event(LogLevel::Warn, format!("cannot notify the endpoint {endpoint}: {cause}"));
        }
        self.error = error;
        let sent = self.in_flight.take().map(|(_, id)| id);
        let Some((notification, since)) = self.pending.as_mut().filter(|(it, _)| Some(&it.id) == sent.as_ref()) else {
            return;
        };
        let (now, (shortest, longest)) = (cx.now.tick, limits::DELIVERY_BACKOFF);
        let backoff = now.since(*since).clamp(retry_min.unwrap_or(shortest).max(shortest), longest);
        // The news of an outage or a problem is retried like a page.
        let is_page = notification.priority() > Notice::DEFAULT_PRIORITY;
        match result.as_ref().map_err(DeliveryError::kind) {
            Err(FailureKind::TooLong) if !notification.is_brief => notification.is_brief = true,
            Err(FailureKind::Throttled(delay)) => self.retry_at = now.after(backoff.max(delay)),
            Err(FailureKind::Rejected) if is_page => self.rejected_until = now.after(limits::REJECTION_PAUSE),
            Err(kind) if kind == FailureKind::Temporary || is_page => self.retry_at = now.after(backoff),
            _ => self.pending = None,
        }
    }
}

/// An outage that an earlier process has reported, but not its end.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ReportedOutage {
    pub lasted: Span,
    /// The cluster that the server belonged to, if that was another one.
    pub cluster: Option<ClusterId>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct OperatorNotices {
    /// Since when this server has had no quorum, and whether it has said so.
    outage: Option<(Tick, bool)>,
    /// The part of the outage before this process started.
    earlier: ReportedOutage,
    outages: Channel,
    heartbeat_at: Tick,
    heartbeats: Channel,
    /// The latest health notice that the outage endpoint has not accepted, and since when. `None` once it is in `summaries`.
    unreported: Option<(Lamport, Option<Tick>)>,
    /// The latest health notice in the summary that is in flight.
    summarized: Lamport,
    /// Separate from `outages`, so that neither replaces the other.
    summaries: Channel,
}

impl OperatorNotices {
    pub fn resume_outage(&mut self, now: Tick, reported: ReportedOutage) {
        (self.outage, self.earlier) = (Some((now, true)), reported);
    }

    pub fn advance(&mut self, cx: &mut Context<'_>, workers: &mut Workers) {
        let (now, me) = (cx.now.tick, cx.me);
        // A cluster that has never formed has had no quorum to lose.
        let is_lost = cx.cluster.formed() && (cx.cluster.leader().is_none() || !cx.quorum.can_commit());
        // An outage from before a restart ends only once this server knows the cluster's state.
        let is_known = cx.cluster.formed() && !cx.is_replaying();
        let ended = self.outage.take_if(|(_, is_reported)| !is_lost && (is_known || !*is_reported));
        self.outage = self.outage.or(is_lost.then_some((now, false)));
        let config = cx.config.delivery();
        if config.outage_endpoint.is_none() && config.heartbeat_endpoint.is_none() {
            return;
        }
        // Until the log is replayed, a pause may be unknown.
        if cx.state.env().is_delivery_paused() || cx.is_replaying() {
            return;
        }
        let config = cx.config.clone();
        let config = config.delivery();
        if let Some((since, true)) = ended {
            let earlier = std::mem::take(&mut self.earlier);
            let lasted_ms = now.since(since).as_ms() + earlier.lasted.as_ms();
            let mut restored = own_notification(cx, Subject::QuorumRestored(me, lasted_ms));
            if let Some(cluster) = earlier.cluster {
                restored.incident.key = outage_key(cluster, me);
            }
            self.outages.replace_with(cx, restored);
        }
        if let Some((since, is_reported @ false)) = &mut self.outage
            && config.outage_endpoint.is_some()
            && now.since(*since) >= limits::OUTAGE_NOTICE_DELAY
        {
            *is_reported = true;
            self.outages.replace(cx, Subject::QuorumLost(me));
        }
        // A server that no client can verify is of no use.
        let is_unusable = cx.has_invalid_certificate && config.notifies_of_problems;
        if !cx.is_serving() || is_unusable || config.heartbeat_endpoint.is_none() {
            self.heartbeats.pending = None;
        } else if now >= self.heartbeat_at {
            self.heartbeat_at = now.after(limits::DELIVERY_HEARTBEAT_INTERVAL);
            self.heartbeats.replace(cx, Subject::Heartbeat(me));
        }
        self.outages.send(cx, workers, config.outage_endpoint.as_ref(), &config.outage_recipient);
        self.heartbeats.send(cx, workers, config.heartbeat_endpoint.as_ref(), "");
        self.summarize(cx);
        if self.summaries.in_flight.is_none() {
            self.summarized = self.unreported.map_or(Lamport(0), |(notice, _)| notice);
            self.summaries.send(cx, workers, config.outage_endpoint.as_ref(), &config.outage_recipient);
        }
    }

    /// Queues a summary when it is this server's turn. The leader is first, and the others follow in case its uplink is down.
    fn summarize(&mut self, view: &View) {
        let (alerts, now) = (view.state.alerts().health(), view.now.tick);
        let latest = alerts.latest_unreported().filter(|_| view.is_serving());
        if self.unreported.map(|(notice, _)| notice) != latest.map(|(notice, _)| notice) {
            // A stream of notices must not keep postponing the summary.
            let since = self.unreported.and_then(|(_, since)| since).unwrap_or(now);
            (self.unreported, self.summaries.pending) = (latest.map(|(notice, _)| (notice, Some(since))), None);
        }
        let (Some((notice, time_ms)), Some((_, waiting))) = (latest, &mut self.unreported) else { return };
        let rank = |id| (Some(id) != view.cluster.leader(), id);
        let turn = view.quorum.members.iter().filter(|it| it.counts() && rank(it.id) < rank(view.me)).count() as u64;
        let delay = Span(limits::PROBLEM_SUMMARY_DELAY.0 + turn * limits::PROBLEM_SUMMARY_TURN.0);
        if waiting.take_if(|since| now.since(*since) >= delay).is_some() {
            let (id, subject) = (format!("health-{notice}"), Subject::Problems(alerts.summary().into()));
            self.summaries.replace_with(view, notification(view, None, (id, time_ms), subject));
        }
    }

    pub fn on_result(&mut self, cx: &mut Context<'_>, ticket: u64, result: Result<(), DeliveryError>) {
        let config = cx.config.delivery();
        let endpoints =
            [&config.outage_endpoint, &config.heartbeat_endpoint, &config.outage_endpoint].map(Clone::clone);
        if result.is_ok() && self.summaries.in_flight.as_ref().is_some_and(|(own, _)| *own == ticket) {
            propose(cx, DeliveryCommand::ProblemsReported(self.summarized));
        }
        for (channel, endpoint) in
            [&mut self.outages, &mut self.heartbeats, &mut self.summaries].into_iter().zip(endpoints)
        {
            if channel.in_flight.as_ref().is_some_and(|(own, _)| *own == ticket) {
                channel.on_result(cx, endpoint.unwrap_or_default(), &result);
            }
        }
    }

    pub fn problems(&self, view: &View) -> impl Iterator<Item = Problem> {
        let me = view.me;
        let outages = if self.outages.error.is_some() { &self.outages } else { &self.summaries };
        let channels = [(outages, "outage_notice_failed"), (&self.heartbeats, "heartbeat_failed")];
        channels.into_iter().filter_map(move |(channel, code)| {
            let (endpoint, cause) = channel.error.as_ref()?;
            let cause = format!("{me} cannot notify the endpoint {endpoint}: {cause}");
            let remedy = format!("check the endpoint and the uplink of {me}, and then reload {me}");
            Some(Problem::new(code, Severity::Warning, [me], cause, remedy))
        })
    }

    /// Forgets the failures, because the operator may have corrected the endpoints.
    pub fn on_reload(&mut self) {
        (self.outages.error, self.heartbeats.error, self.summaries.error) = (None, None, None);
        for channel in [&mut self.outages, &mut self.heartbeats, &mut self.summaries] {
            channel.rejected_until = Tick(0);
        }
        self.unreported = None;
        self.heartbeat_at = Tick(0);
    }
}
