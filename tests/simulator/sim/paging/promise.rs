//! The calls that have yet to be accepted or reported, and their deadlines.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::types::{Lamport, RoomId, Span, Tick};

use super::situation::{AlertId, Call, Situation, Urgency};
use super::{PROMISE, Stage};
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

/// While a page is pending, a working cluster commits an entry at least this often.
const ENTRY_INTERVAL_MS: u64 = 2_000;
/// A notice that comes sooner after a call is not about it.
const EARLIEST_NOTICE_MS: u64 = 80_000;
/// The time that a sender has to record an acceptance.
const RECORDING: Span = Span::from_ms(3_000);
/// The working time within which an alert escalates after its page was reported as missed.
const ESCALATION_MS: u64 = 8_000;
/// The time that a working service needs for all calls that are due at once.
const BACKLOG: Span = Span::from_ms(20_000);

#[derive(Clone, Copy, Debug)]
struct Start {
    at: Tick,
    age_ms: u64,
    working_ms: u64,
    stage: Stage,
}

#[derive(Debug)]
struct Pending {
    start: Start,
    is_exempt: bool,
    /// The destinations that have accepted the call or a later one.
    accepted: BTreeSet<u64>,
}

/// A call that was accepted, but may be reported all the same.
#[derive(Debug)]
struct Acceptance {
    alert: AlertId,
    at: Tick,
    age_ms: u64,
    /// Whether it may never count. Its deadline then passes with the log age, which stands still without a quorum.
    may_be_lost: bool,
}

#[derive(Default)]
pub struct Promise {
    pub stage: Stage,
    pub now: Tick,
    age_ms: u64,
    /// The log age, without the times in which nothing was committed.
    working_ms: u64,
    /// The calls that no responsible user's destination has accepted.
    pending: BTreeMap<(AlertId, Lamport), Pending>,
    /// The alerts whose rooms have been told.
    reported: BTreeSet<AlertId>,
    unrecorded: Vec<Acceptance>,
    /// The calls that each destination has yet to accept.
    undelivered: BTreeMap<(AlertId, u64, Lamport), Start>,
    /// When each of them was first left out of a request that a working service has accepted.
    passed_over: BTreeMap<(AlertId, u64, Lamport), Tick>,
    /// The oldest reported call that the administrators, and the outage endpoint, do not know of.
    untold: [Option<Start>; 2],
    /// The alerts that must escalate because their page was missed, each with the working time of that notice.
    pub unescalated: BTreeMap<AlertId, u64>,
}

impl Promise {
    pub fn advance(&mut self, age_ms: u64) {
        self.working_ms += (age_ms - std::mem::replace(&mut self.age_ms, age_ms)).min(ENTRY_INTERVAL_MS);
    }

    pub fn add(&mut self, now: &Situation, (alert, call): (AlertId, &Call), is_exempt: bool, is_reported_again: bool) {
        let start = Start { at: self.now, age_ms: self.age_ms, working_ms: self.working_ms, stage: self.stage };
        let is_exempt = is_exempt || (self.reported.contains(&alert) && !is_reported_again);
        if call.urgency == Urgency::Emergency {
            self.pending.insert((alert, call.id), Pending { start, is_exempt, accepted: BTreeSet::new() });
        }
        let stage = if now.alerts[&alert].is_rejectable { Stage::FailingServices } else { self.stage };
        self.undelivered
            .extend(now.addressed(alert.0, call).map(|id| ((alert, id, call.id), Start { stage, ..start })));
    }

    pub fn expect_escalation(&mut self, alert: AlertId) {
        self.unescalated.insert(alert, self.working_ms);
    }

    /// Ends what is no longer due.
    pub fn update(&mut self, now: &Situation) {
        self.unescalated.retain(|id, _| !now.calls(*id).is_empty() && now.urgency(*id) == Urgency::Emergency);
        self.reported.retain(|alert| !now.calls(*alert).is_empty());
        self.pending.retain(|(alert, _), _| !now.calls(*alert).is_empty());
        // A user who has accepted the alert may have become responsible since.
        for ((alert, _), call) in &mut self.pending {
            call.is_exempt |= call.accepted.iter().any(|id| now.counts(*alert, *id));
        }
        self.undelivered.retain(|(alert, destination, id), _| {
            now.calls(*alert).iter().any(|call| call.id == *id && now.addresses(alert.0, call, *destination))
        });
        // An acceptance can be recorded after this change, and a user who is no longer responsible then does not count.
        let mut reached = Vec::new();
        for acceptance in self.unrecorded.iter_mut().filter(|it| self.now.since(it.at) <= RECORDING) {
            acceptance.may_be_lost = true;
            reached.push(acceptance.alert);
        }
        reached.into_iter().for_each(|alert| self.exempt_void_calls(alert, now));
    }

    /// Records that a destination has accepted the calls of an alert up to `last`. `counts` says whether that keeps the promise,
    /// as the sender saw it and as it is now.
    pub fn accept(&mut self, (alert, last): (AlertId, Lamport), destination: u64, counts: [bool; 2]) {
        self.undelivered.retain(|(other, id, call), _| (*other, *id) != (alert, destination) || *call > last);
        for (_, call) in self.pending.range_mut((alert, Lamport(0))..=(alert, last)) {
            call.accepted.insert(destination);
            call.is_exempt |= counts.contains(&true);
        }
        if counts == [true; 2] {
            self.pending.retain(|(other, call), _| *other != alert || *call > last);
            let may_be_lost = self.stage == Stage::FailingServers;
            self.unrecorded.push(Acceptance { alert, at: self.now, age_ms: self.age_ms, may_be_lost });
        }
    }

    /// Records that an alert has reached someone, so that its calls which a handover has left without an audience are not due.
    pub fn exempt_void_calls(&mut self, alert: AlertId, now: &Situation) {
        for call in now.calls(alert).iter().filter(|it| it.personal.is_empty() && !it.has_readers && !it.is_fallback) {
            self.pending.entry((alert, call.id)).and_modify(|it| it.is_exempt = true);
        }
    }

    /// Records that a destination has accepted a request. Its other calls, which the sender has `seen`, must follow without a pause.
    /// Warnings and the other calls have separate limits for storms, so neither follow from each other.
    pub fn pass_over(&mut self, destination: u64, is_warning: bool, seen: &Situation) {
        for &call @ (alert, other, id) in self.undelivered.keys() {
            let is_alike = |it: &Call| it.id == id && (it.urgency == Urgency::Warning) == is_warning;
            if other == destination && seen.calls(alert).iter().any(is_alike) {
                self.passed_over.entry(call).or_insert(self.now);
            }
        }
    }

    /// `marked` has the alerts that users now see as not paged.
    pub fn tell_room(&mut self, room: RoomId, marked: &[AlertId], counts: &mut Coverage) -> Result<(), String> {
        let overdue = self
            .pending
            .iter()
            .filter(|(id, it)| id.0.0 == room && self.age_ms - it.start.age_ms >= EARLIEST_NOTICE_MS);
        let overdue: Vec<_> = overdue.map(|((alert, _), it)| (*alert, it.start, it.is_exempt)).collect();
        let may_be_reported = |it: &&Acceptance| {
            self.now.since(it.at) <= RECORDING || (it.may_be_lost && self.age_ms - it.age_ms <= PROMISE.as_ms())
        };
        let unrecorded = self.unrecorded.iter().filter(may_be_reported).map(|it| it.alert);
        let unrecorded = Vec::from_iter(unrecorded.filter(|alert| alert.0 == room && marked.contains(alert)));
        let has_cause = !overdue.is_empty() || (!unrecorded.is_empty() && tolerate(Tolerance::AcceptedPageReported));
        ensure!(has_cause, "room {room} was told of a missed page without cause");
        for &(_, start, _) in overdue.iter().filter(|(.., is_exempt)| !is_exempt) {
            self.untold = self.untold.map(|oldest| oldest.or(Some(start)));
        }
        for alert in
            overdue.into_iter().map(|(alert, ..)| alert).chain(unrecorded).filter(|alert| marked.contains(alert))
        {
            self.reported.insert(alert);
            self.pending
                .range_mut((alert, Lamport(0))..=(alert, Lamport(u64::MAX)))
                .for_each(|(_, it)| it.is_exempt = true);
        }
        counts.increment("rooms told");
        Ok(())
    }

    pub fn tell_administrators(&mut self, counts: &mut Coverage) {
        counts.add("administrators told", self.untold[0].take().is_some().into());
    }

    pub fn tell_endpoint(&mut self, counts: &mut Coverage) {
        counts.add("outage endpoint told", self.untold[1].take().is_some().into());
    }

    fn is_late(&self, start: &Start, from: Stage) -> bool {
        start.stage >= from && self.now.since(start.at) > PROMISE
    }

    /// Like `is_late`, but counts a miss before that stage as a use of the tolerance.
    fn misses_deadline(&self, start: &Start, from: Stage, tolerance: Tolerance) -> bool {
        self.now.since(start.at) > PROMISE && (start.stage >= from || !tolerate(tolerance))
    }

    pub fn check_deadlines(&self) -> Result<(), String> {
        for (id, Pending { start, .. }) in self.pending.iter().filter(|(_, it)| !it.is_exempt) {
            let is_late = self.misses_deadline(start, Stage::FailingServices, Tolerance::LatePageDuringFailures)
                || self.working_ms - start.working_ms > PROMISE.as_ms();
            ensure!(!is_late, "a page was neither accepted nor reported: {id:?}, {start:?}");
        }
        let late = self.unescalated.iter().find(|(_, since_ms)| self.working_ms - **since_ms > ESCALATION_MS);
        ensure!(late.is_none(), "a missed page was not escalated: {late:?}");
        let rules = [
            (Stage::FailingServices, Tolerance::LatePageDuringFailures),
            (Stage::Deliverable, Tolerance::LateOutageReport),
        ];
        for (start, (from, tolerance)) in self.untold.iter().zip(rules) {
            ensure!(
                start.is_none_or(|it| !self.misses_deadline(&it, from, tolerance)),
                "the operators were not told in time: {:?}",
                self.untold
            );
        }
        let is_held = |call| self.passed_over.get(call).is_some_and(|at| self.now.since(*at) > BACKLOG);
        let late =
            self.undelivered.iter().find(|(call, start)| self.is_late(start, Stage::Deliverable) || is_held(*call));
        late.map_or(Ok(()), |late| Err(format!("a page that could be delivered was not: {late:?}")))
    }

    pub fn is_kept(&self) -> bool {
        self.pending.values().all(|it| it.is_exempt) && self.untold[0].is_none()
    }

    /// Checks that nothing is left after everything has worked for a while.
    pub fn check_settled(&self) -> Result<(), String> {
        let silent = self.pending.iter().find(|(_, it)| !it.is_exempt);
        ensure!(silent.is_none(), "a page was neither accepted nor reported: {silent:?}");
        ensure!(self.untold.iter().all(Option::is_none), "the operators were not told: {:?}", self.untold);
        ensure!(self.unescalated.is_empty(), "a missed page was not escalated: {:?}", self.unescalated);
        ensure!(self.undelivered.is_empty(), "a page that could be delivered was not: {:?}", self.undelivered);
        Ok(())
    }
}
