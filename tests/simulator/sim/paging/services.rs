//! Checks each request to a destination, and keeps the incidents that the services have open.

use std::collections::BTreeMap;

use syncnet::internals::{DeliveryError, OptionValues, Subject};
use syncnet::types::{Lamport, Span, Tick};

use super::links::Link;
use super::model::Model;
use super::situation::{AlertId, Call, Situation, Urgency};
use super::{Stage, USERS};
use crate::sim::coverage::Coverage;
use crate::sim::delivery::receivers::Sent;
use crate::sim::tolerances::{Tolerance, tolerate};

/// Ten pages, and then one summary a minute.
const PAGES_PER_TWO_MINUTES_MAX: usize = 13;
/// Another server may have started a request before it learns of a `Retry-After`.
const THROTTLE_SLACK: Span = Span::from_ms(3_000);

/// The time that a sender has to record a request, and the other servers to apply that.
const RECORDING: Span = Span::from_ms(5_000);

/// An alert, and the first call of one of its rounds.
type Round = (AlertId, Lamport);

#[derive(Default)]
pub struct Services {
    keys: BTreeMap<Round, String>,
    /// Those that the users have yet to see.
    pub links: Vec<Link>,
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
    opened: Tick,
    /// Whether it was paged only while servers failed. Only the sender knows of a request until it has recorded it.
    may_be_unrecorded: bool,
    /// Those that its destination had then.
    options: OptionValues,
}

/// Checks how often requests are sent.
#[derive(Default)]
struct Pacing {
    /// When each destination's latest `Retry-After` starts and ends.
    throttled: BTreeMap<u64, (Tick, Tick)>,
    /// When each destination has accepted pages, separately for those that must not delay an emergency.
    accepted: BTreeMap<(u64, bool), Vec<Tick>>,
}

impl Pacing {
    fn check(
        &mut self,
        (id, is_minor): (u64, bool),
        sent: &Sent,
        summarizes: bool,
        counts: &mut Coverage,
    ) -> Result<(), String> {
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
        let times = self.accepted.entry((id, is_minor)).or_default();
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
        if sent.notification.subject == Subject::Withdrawn {
            counts.add("pages withdrawn", sent.is_accepted().into());
            return self.withdraw((id, incident.key.clone()), sent, model);
        }
        let destination = seen.destinations.get(&id).ok_or("the destination does not exist")?;
        let calls = Vec::from_iter(incident.alerts.iter().filter_map(|alert| seen.call_for(*alert, id)));
        let is_resolution = matches!(sent.notification.subject, Subject::Resolution(_));
        let lane = (id, is_resolution || calls.iter().any(|call| call.urgency == Urgency::Warning));
        ensure!(sent.notification.account == USERS[destination.user], "misdirected: {destination:?}");
        let summarizes = destination.endpoint() != Some("incidents");
        let are_servers_failing = model.promise.stage <= Stage::FailingServers;
        if !are_servers_failing {
            self.pacing.check(lane, sent, summarizes, counts)?;
        } else if self.pacing_during_failures.check(lane, sent, summarizes, counts).is_err() {
            tolerate(Tolerance::UnpacedDuringFailures);
        }
        let (gets_ends, key) =
            (matches!(destination.endpoint(), Some("incidents" | "rings")), (id, incident.key.clone()));
        if is_resolution {
            ensure!(
                destination.options.gets_resolutions && !incident.is_emergency,
                "the resolution is unwanted, or rings"
            );
            ensure!(
                incident.alerts.iter().all(|id| !seen.alerts.contains_key(id)),
                "an open alert is shown as resolved"
            );
            counts.add("resolutions accepted", sent.is_accepted().into());
            return Ok(());
        }
        let Subject::Items { ref item, count, last, .. } = sent.notification.subject else {
            ensure!(gets_ends, "the endpoint has not asked for the end of a page");
            counts.add("ends of pages accepted", sent.is_accepted().into());
            return self.end(key, sent, seen);
        };
        ensure!(count == 1 || destination.endpoint() != Some("incidents"), "the endpoint takes no summaries");
        if incident.alerts.is_empty() {
            let is_call = model.on_call_mentions.contains(&item.id);
            let is_successor = model.successions.get(&item.id).is_some_and(|users| users.contains(&destination.user));
            let is_shift = seen.has_level_10 && (model.handovers.contains(&item.id) || is_successor);
            ensure!(
                !destination.options.is_for_duty || is_call || is_shift,
                "someone was paged who is not responsible"
            );
            ensure!(incident.is_emergency == is_call, "among messages, only @oncall must ring");
            counts.add("calls of @oncall", is_call.into());
            counts.add("shifts announced", (destination.options.is_for_duty && is_shift).into());
        } else {
            check_urgency(sent, &calls)?;
            counts.add("warnings sent", lane.1.into());
        }
        if count > 1 && !incident.alerts.is_empty() && model.promise.stage == Stage::Working {
            let shown = seen
                .call_for(model.alert_of[&(item.room_id, item.seq)], id)
                .ok_or("an alert without a call is shown")?;
            let rank = |call: &Call| (call.urgency == Urgency::Emergency, call.source_priority);
            ensure!(calls.iter().all(|call| rank(call) <= rank(shown)), "a summary hides a worse alert: {calls:?}");
        }
        if let ([call], Some(open)) = (&calls[..], self.open.get(&key).filter(|it| !it.may_be_unrecorded))
            && call.must_renew
            && call.urgency == Urgency::Emergency
            && sent.at.since(open.opened) > RECORDING
        {
            ensure!(incident.renews, "an acknowledged incident would not ring again");
            counts.increment("incidents renewed");
        }
        for alert in &incident.alerts {
            ensure!(
                seen.is_paged(*alert, id),
                "someone was paged who is not responsible for {:?}",
                seen.alerts.get(alert)
            );
        }
        let round = if let [alert] = incident.alerts[..] { Some((alert, seen.calls(alert)[0].id)) } else { None };
        let is_link_due = round.is_some() && count == 1 && destination.gets_links() && seen.has_level_10;
        // The key for links is created a moment after an upgrade.
        let is_right = incident.take_token.is_some() == is_link_due || (is_link_due && are_servers_failing);
        ensure!(is_right, "a take link is missing, or was not asked for");
        if let Some(round) = round {
            self.links.extend(incident.take_token.clone().map(|token| Link::new(token, id, round)));
            ensure!(
                *self.keys.entry(round).or_insert_with(|| key.1.clone()) == key.1,
                "the key of {round:?} has changed"
            );
            ensure!(self.keys.values().filter(|other| **other == key.1).count() == 1, "two rounds have this key");
        }
        if !sent.is_accepted() || incident.alerts.is_empty() {
            return Ok(());
        }
        // A summary of warnings has no key, because nothing ends it.
        if gets_ends && !key.1.is_empty() && self.open.get(&key).is_none_or(|it| it.may_be_unrecorded) {
            let (may_be_unrecorded, options) = (are_servers_failing, destination.options);
            self.open
                .insert(key, Incident { round, is_acknowledged: false, opened: sent.at, may_be_unrecorded, options });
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
            if counts == [true; 2] {
                model.promise.exempt_void_calls(call.0, &model.now);
            }
        }
        if model.promise.stage == Stage::Working {
            model.promise.pass_over(id, lane.1, &model.at(sent.applied).clone());
        }
        Ok(())
    }

    fn withdraw(&mut self, key: (u64, String), sent: &Sent, model: &Model) -> Result<(), String> {
        let seen = model.at(sent.applied);
        let round = self.keys.iter().find(|(_, other)| **other == key.1).map(|(round, _)| *round);
        let is_needed = |round: Round| is_ringing(seen, round) && seen.is_paged(round.0, key.0);
        ensure!(!round.is_some_and(is_needed), "a page was withdrawn from a user who must get it");
        if sent.is_accepted() {
            self.open.remove(&key);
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
    pub fn check_settled(&self, model: &Model) -> Result<(), String> {
        ensure!(model.promise.now >= self.busy_until, "a request still hangs or is throttled");
        let now = &model.now;
        for ((id, key), Incident { round, is_acknowledged, opened, may_be_unrecorded, options }) in &self.open {
            let is_right = match *round {
                // A removed destination's page is withdrawn, unless it may have been in flight or its successor needs it.
                _ if !now.destinations.contains_key(id) => model.removed.get(id).is_none_or(|(removed, at)| {
                    let mut others =
                        now.destinations.values().chain(model.removed.range(id + 1..).map(|(_, it)| &it.0));
                    at.since(*opened) <= RECORDING || others.any(|it| it.target == removed.target)
                }),
                Some(round @ (alert, first)) => now.alerts.get(&alert).is_some_and(|it| {
                    let is_everyones =
                        it.calls.iter().any(|call| call.is_fallback) || !now.destinations[id].options.is_for_duty;
                    let is_withdrawn = is_ringing(now, round) && it.withdrawn.contains(id) && !is_everyones;
                    it.calls[0].id == first && is_ringing(now, round) != *is_acknowledged && !is_withdrawn
                }),
                None => now.alerts.values().any(|alert| !alert.is_answered),
            };
            // A removal also withdraws the pages that no server has recorded, which it finds by the destination's options.
            let has_other_options = model.removed.get(id).is_some_and(|(it, _)| it.options != *options);
            let may_stay_open = *may_be_unrecorded && (now.destinations.contains_key(id) || has_other_options);
            let is_right = is_right || (may_stay_open && tolerate(Tolerance::RingingAfterFailures));
            ensure!(is_right, "destination {id} still has the incident {key} (acknowledged: {is_acknowledged})");
        }
        Ok(())
    }
}

fn is_ringing(situation: &Situation, (alert, first): Round) -> bool {
    situation.calls(alert).first().is_some_and(|call| call.id == first)
}

/// Checks that a page rings if it is an emergency, and that nothing else does. `calls` are those that it stands for.
fn check_urgency(sent: &Sent, calls: &[&Call]) -> Result<(), String> {
    let has = |urgency| calls.iter().any(|call| call.urgency == urgency);
    if sent.notification.incident.is_emergency {
        ensure!(has(Urgency::Emergency) && !has(Urgency::Warning), "an alert below the threshold rings: {calls:?}");
    } else {
        // A summary rings only for the alerts that are new to its destination.
        ensure!(calls.len() > 1 || !has(Urgency::Emergency), "an emergency does not ring: {calls:?}");
    }
    Ok(())
}
