//! Reports the state of delivery to operators: problems for `syncnetctl check`, and metrics.

use std::collections::BTreeMap;

use super::address::is_open_to;
use crate::chat::admission::fold_user;
use crate::chat::alerts::health::{PAGE_MISSED, Recipients};
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{Attempt, DeliveryError, NTFY_APP, Privacy, Problem, Severity, Target};
use crate::node::View;
use crate::types::AccountId;

/// Stands for all push services. No endpoint has this name, because it contains a space.
const WEB_PUSH: &str = "Web Push";

/// What this server has sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Counters {
    accepted: u64,
    failed: u64,
    pub missed: u64,
}

impl Counters {
    pub fn count(&mut self, result: &Result<(), DeliveryError>) {
        *(if result.is_ok() { &mut self.accepted } else { &mut self.failed }) += 1;
    }
}

/// The destinations of one endpoint, of Web Push, or of the ntfy app.
#[derive(Default)]
struct Group<'a> {
    count: usize,
    failing: usize,
    /// The last attempt of each destination.
    attempts: Vec<(&'a Attempt, AccountId)>,
    is_configured: bool,
}

impl Group<'_> {
    /// Returns the latest error, unless the service works for others and only one account's recipient may be wrong.
    fn error(&self) -> Option<&str> {
        let (latest, account) = self.attempts.iter().max()?;
        let accepted = self.attempts.iter().filter(|(it, _)| it.error.is_none()).map(|(it, _)| it.time).max();
        let is_alone =
            accepted.is_some_and(|time| self.attempts.iter().all(|(it, other)| it.time <= time || other == account));
        latest.error.as_deref().filter(|_| !is_alone)
    }
}

/// Groups the destinations, except those that have expired or that the operator has shut out.
fn groups(view: &View) -> BTreeMap<&str, Group<'_>> {
    let config = view.config.delivery();
    let configured = config.endpoints.iter().map(|it| &*it.name).chain(config.web_push.as_ref().map(|_| WEB_PUSH));
    let mut groups: BTreeMap<_, _> =
        configured.map(|name| (name, Group { is_configured: true, ..Group::default() })).collect();
    for (_, destination) in view.state.destinations().all().filter(|(_, it)| !it.progress.status.is_expired) {
        let name = match &destination.target {
            Target::Endpoint { name, .. } => name,
            Target::Push(_) => WEB_PUSH,
            Target::NtfyApp(_) => NTFY_APP,
        };
        let has_expired_token = destination.keys().any(|key| !view.is_valid_key(&key));
        let is_failing = has_expired_token || destination.progress.error().is_some();
        if is_failing && config.endpoint(name).is_some_and(|it| !is_open_to(view, it, destination.account)) {
            continue;
        }
        let group = groups.entry(name).or_default();
        (group.count, group.failing) = (group.count + 1, group.failing + usize::from(is_failing));
        // The app needs no configuration, and has no service that could fail.
        let is_app = destination.app_token().is_some();
        group.is_configured |= is_app;
        group
            .attempts
            .extend(destination.progress.status.last.as_ref().filter(|_| !is_app).map(|it| (it, destination.account)));
    }
    groups
}

pub(super) fn problems(view: &View) -> Vec<Problem> {
    missed_pages(view).into_iter().chain(destination_problems(view)).chain(unregistered_users(view)).collect()
}

/// Returns whether a room has been told of missed pages since the administrators were.
pub(in crate::node) fn has_unreported_misses(view: &View) -> bool {
    let reported = view.state.alerts().health().get(PAGE_MISSED).map(|alert| alert.latest.0);
    view.state.destinations().last_missed().0 > reported.unwrap_or_default()
}

/// Names no room, because it may be private, and no number, which would be out of date in the health alert.
fn missed_pages(view: &View) -> Option<Problem> {
    let (table, is_unreported) = (view.state.destinations(), has_unreported_misses(view));
    if table.pages().missed().len() == 0 && !is_unreported {
        return None;
    }
    let cause = "the page for at least one unanswered alert has reached no one who is responsible".to_string();
    // An administrator cannot take an alert in another user's private room.
    let is_public = |((room, _), _)| view.state.room(room).is_some_and(|room| room.privacy() == Privacy::Everybody);
    let is_recent = view.now.wall_ms.abs_diff(table.last_missed().1) < limits::PRIVATE_MISS_WARNING.as_ms();
    let severity = if is_unreported || is_recent || table.pages().missed().any(is_public) {
        Severity::Warning
    } else {
        Severity::Note
    };
    let remedy = "take the alerts that /alerts marks as not paged, and have the users on call run /destinations; see docs/use/paging.md";
    Some(Problem::new(PAGE_MISSED, severity, [], cause, remedy))
}

/// Reports the endpoints that would admit any user who registers a name.
fn unregistered_users(view: &View) -> Option<Problem> {
    let is_unused = |user: &&String| {
        *user != "*" && fold_user(user).is_ok_and(|name| view.state.accounts().named(&name.folded).is_none())
    };
    let mut endpoints = view.config.delivery().endpoints.iter();
    let (endpoint, user) = endpoints.find_map(|it| Some((&it.name, it.users.iter().find(is_unused)?)))?;
    let cause = format!("the endpoint {endpoint} is open to any user who registers the unused name {user}");
    let remedy = "create that account with `syncnetctl user add`, or remove the name from the endpoint's users";
    Some(Problem::new("endpoint_user_unknown", Severity::Note, [], cause, remedy))
}

fn destination_problems(view: &View) -> Vec<Problem> {
    let config = view.config.delivery();
    if view.state.env().is_delivery_paused() {
        let is_used = !view.state.destinations().is_empty()
            || config.outage_endpoint.is_some()
            || config.heartbeat_endpoint.is_some();
        let cause = "delivery is paused, so no push notification or webhook is sent";
        let remedy = "unless this cluster is a drill, run `syncnetctl config set delivery.paused false`";
        return Vec::from_iter(is_used.then(|| Problem::new("delivery_paused", Severity::Warning, [], cause, remedy)));
    }
    let (mut failing, mut partial, mut missing) = (Vec::new(), Vec::new(), Vec::new());
    for (name, group) in groups(view) {
        match group.error() {
            _ if !group.is_configured => missing.push(name),
            Some(error) => failing.push(format!("{name} ({error})")),
            None if group.failing > 0 => partial.push(name),
            None => {}
        }
    }
    let mut problems = Vec::new();
    if !failing.is_empty() {
        let cause = format!("the last notification has failed for {}", failing.join(" and "));
        let remedy = "check the service, its settings and the servers' uplinks, and then send a test; see docs/install/paging-services.md";
        problems.push(Problem::new("delivery_failing", Severity::Warning, [], cause, remedy));
    }
    if !partial.is_empty() {
        let cause = format!("some destinations of {} fail", partial.join(" and "));
        let remedy = "have their users run /destinations; the server logs name them, unless their token has expired";
        problems.push(Problem::new("destinations_failing", Severity::Note, [], cause, remedy));
    }
    if !missing.is_empty() {
        let cause = format!("destinations use {}, which {} is not configured for", missing.join(" and "), view.me);
        let remedy = "give every server the same [delivery] and [[endpoint]] settings, or have the users remove them";
        problems.push(Problem::new("delivery_not_configured", Severity::Note, [view.me], cause, remedy));
    }
    problems
}

/// Returns who is notified of an alert about a problem. One about delivery creates no inbox item, which would be delivered too,
/// and does not go to the endpoint that fails.
pub(in crate::node) fn recipients_of(view: &View, problem: &Problem) -> Recipients {
    let config = view.config.delivery();
    let is_failing = |name: &str| groups(view).get(name).is_some_and(|it| it.error().is_some());
    let (inboxes, endpoint) = match problem.code.as_str() {
        PAGE_MISSED => (true, config.notifies_of_problems),
        _ if !config.notifies_of_problems => (false, false),
        "outage_notice_failed" | "delivery_paused" => (false, false),
        "heartbeat_failed" => (false, config.heartbeat_endpoint != config.outage_endpoint),
        "delivery_failing" => (false, !config.outage_endpoint.as_deref().is_some_and(is_failing)),
        _ => (true, true),
    };
    Recipients { inboxes, endpoint: endpoint && config.outage_endpoint.is_some() }
}

pub(super) fn write_metrics(view: &View, counters: &Counters, metrics: &mut MetricsPage) {
    let groups = groups(view);
    let each = |value: fn(&Group<'_>) -> usize| groups.iter().map(move |(name, group)| (name, value(group)));
    let help = "Destinations of each endpoint, and of Web Push.";
    metrics.labeled("gauge", "syncnet_destinations", help, "endpoint", each(|group| group.count));
    let help = "Destinations whose last attempt has failed, or whose token has expired.";
    metrics.labeled("gauge", "syncnet_destinations_failing", help, "endpoint", each(|group| group.failing));
    let help = "Requests that this server has sent to destinations.";
    let results = [("accepted", counters.accepted), ("failed", counters.failed)];
    metrics.labeled("counter", "syncnet_delivery_requests_total", help, "result", results);
    let help = "Unanswered alerts whose page no responsible user's destination has accepted in time.";
    metrics.gauge("syncnet_pages_missed", help, view.state.destinations().pages().missed().len());
    let help = "Notifications that this server has given up.";
    metrics.counter("syncnet_delivery_missed_total", help, counters.missed);
}
