//! Checks each request to a destination, and keeps the incidents that the services have open.

use std::collections::BTreeMap;

use syncnet::internals::{DeliveryError, Subject};
use syncnet::types::{Lamport, Span, Tick};

use super::model::Model;
use super::situation::{AlertId, Situation};
use super::{Stage, USERS};
use crate::sim::coverage::Coverage;
use crate::sim::delivery::receivers::Sent;
use crate::sim::tolerances::{Tolerance, tolerate};

/// Ten pages, and then one summary a minute.
const PAGES_PER_TWO_MINUTES_MAX: usize = 13;
/// Another server may have started a request before it learns of a `Retry-After`.
const THROTTLE_SLACK: Span = Span::from_ms(3_000);

/// An alert, and the first call of one of its rounds.
type Round = (AlertId, Lamport);

#[derive(Default)]
pub struct Services {
    keys: BTreeMap<Round, String>,
    /// The end of the last request that hangs, or of its `Retry-After`.
    pub busy_until: Tick,
    /// By destination and key.
    open: BTreeMap<(u64, String), Incident>,
    pacing: Pacing,
    /// The same while servers fail, which must not affect the later stages.
    pacing_during_failures: Pacing,
}

/// An incident at a service.
#[derive(Clone, Copy)]
struct Incident {
    /// `None` for a summary.
    round: Option<Round>,
    is_acknowledged: bool,
    /// Whether it was paged only while servers failed. Only the sender knows of a request until it has recorded it.
    may_be_unrecorded: bool,
}

/// Checks how often requests are sent.
#[derive(Default)]
struct Pacing {
    /// When each destination's latest `Retry-After` starts and ends.
    throttled: BTreeMap<u64, (Tick, Tick)>,
    /// When each destination has accepted pages.
    accepted: BTreeMap<u64, Vec<Tick>>,
}

impl Pacing {
    fn check(&mut self, id: u64, sent: &Sent, summarizes: bool, counts: &mut Coverage) -> Result<(), String> {
        if let Some((from, to)) = self.throttled.get(&id).filter(|(from, to)| *from < sent.at && sent.at < *to) {
            let is_marginal = sent.at <= from.after(THROTTLE_SLACK) || sent.at.after(THROTTLE_SLACK) >= *to;
            ensure!(
                is_marginal && tolerate(Tolerance::RetryAfterMargin),
                "Retry-After was ignored: {from:?} to {to:?}"
            );
        }
        if let Err(DeliveryError::Throttled(_, delay)) = sent.result {
            self.throttled.insert(id, (sent.at, sent.at.after(delay)));
            counts.increment("requests throttled");
        }
        let times = self.accepted.entry(id).or_default();
        times.retain(|at| sent.at.since(*at) < Span::from_ms(120_000));
        times.extend(
            (summarizes && sent.is_accepted() && !sent.notification.incident.alerts.is_empty()).then_some(sent.at),
        );
        ensure!(times.len() <= PAGES_PER_TWO_MINUTES_MAX, "a storm was not summarized: {times:?}");
        Ok(())
    }
}

impl Services {
    pub fn receive(&mut self, sent: &Sent, model: &mut Model, counts: &mut Coverage) -> Result<(), String> {
        let id: u64 = sent.notification.id.split('-').nth(1).and_then(|id| id.parse().ok()).ok_or("a malformed id")?;
        let (seen, incident) = (model.at(sent.applied), &sent.notification.incident);
        let destination = seen.destinations.get(&id).ok_or("the destination does not exist")?;
        ensure!(sent.notification.account == USERS[destination.user], "misdirected: {destination:?}");
        let summarizes = destination.endpoint() != Some("incidents");
        let are_servers_failing = model.promise.stage <= Stage::FailingServers;
        if !are_servers_failing {
            self.pacing.check(id, sent, summarizes, counts)?;
        } else if self.pacing_during_failures.check(id, sent, summarizes, counts).is_err() {
            tolerate(Tolerance::UnpacedDuringFailures);
        }
        let (gets_ends, key) =
            (matches!(destination.endpoint(), Some("incidents" | "rings")), (id, incident.key.clone()));
        let Subject::Items { count, last, .. } = sent.notification.subject else {
            ensure!(gets_ends, "the endpoint has not asked for the end of a page");
            counts.add("ends of pages accepted", sent.is_accepted().into());
            return self.end(key, sent, seen);
        };
        ensure!(count == 1 || destination.endpoint() != Some("incidents"), "the endpoint takes no summaries");
        ensure!(!destination.is_for_duty || !incident.alerts.is_empty(), "someone was paged who is not responsible");
        for alert in &incident.alerts {
            ensure!(
                seen.is_paged(*alert, id),
                "someone was paged who is not responsible for {:?}",
                seen.alerts.get(alert)
            );
        }
        let round = if let [alert] = incident.alerts[..] { Some((alert, seen.calls(alert)[0].id)) } else { None };
        if let Some(round) = round {
            ensure!(
                *self.keys.entry(round).or_insert_with(|| key.1.clone()) == key.1,
                "the key of {round:?} has changed"
            );
            ensure!(self.keys.values().filter(|other| **other == key.1).count() == 1, "two rounds have this key");
        }
        if !sent.is_accepted() || incident.alerts.is_empty() {
            return Ok(());
        }
        if gets_ends && self.open.get(&key).is_none_or(|it| it.may_be_unrecorded) {
            self.open.insert(key, Incident { round, is_acknowledged: false, may_be_unrecorded: are_servers_failing });
        }
        counts.increment(match (count, sent.notification.is_brief) {
            (_, true) => "brief pages accepted",
            (1, _) => "pages accepted",
            _ => "summaries accepted",
        });
        let accepted = incident.alerts.iter().map(|&alert| {
            let call = seen.calls(alert).iter().rfind(|call| call.id <= last && seen.addresses(alert.0, call, id));
            ((alert, call.map_or(last, |call| call.id)), [seen, &model.now].map(|it| it.counts(alert, id)))
        });
        for (call, counts) in accepted.collect::<Vec<_>>() {
            model.promise.accept(call, id, counts);
        }
        if model.promise.stage == Stage::Working {
            model.promise.pass_over(id, &model.at(sent.applied).clone());
        }
        Ok(())
    }

    fn end(&mut self, key: (u64, String), sent: &Sent, seen: &Situation) -> Result<(), String> {
        let round = self.keys.iter().find(|(_, other)| **other == key.1).map(|(round, _)| *round);
        ensure!(!round.is_some_and(|round| is_ringing(seen, round)), "the page of an unanswered alert was ended");
        match sent.notification.subject {
            Subject::Taken if sent.is_accepted() => {
                self.open.get_mut(&key).into_iter().for_each(|it| it.is_acknowledged = true)
            }
            Subject::Resolved if sent.is_accepted() => drop(self.open.remove(&key)),
            _ => {}
        }
        Ok(())
    }

    /// Checks that only unanswered alerts ring, and that only open ones have an incident.
    pub fn check_settled(&self, now: &Situation, time: Tick) -> Result<(), String> {
        ensure!(time >= self.busy_until, "a request still hangs or is throttled");
        for ((id, key), Incident { round, is_acknowledged, may_be_unrecorded }) in
            self.open.iter().filter(|(it, _)| now.destinations.contains_key(&it.0))
        {
            let is_right = match *round {
                Some(round @ (alert, first)) => {
                    now.alerts.get(&alert).is_some_and(|it| it.calls[0].id == first)
                        && is_ringing(now, round) != *is_acknowledged
                }
                None => now.alerts.values().any(|alert| !alert.is_answered),
            };
            let is_right = is_right || (*may_be_unrecorded && tolerate(Tolerance::RingingAfterFailures));
            ensure!(is_right, "destination {id} still has the incident {key} (acknowledged: {is_acknowledged})");
        }
        Ok(())
    }
}

fn is_ringing(situation: &Situation, (alert, first): Round) -> bool {
    situation.calls(alert).first().is_some_and(|call| call.id == first)
}
