//! The pages of a destination. Each is retried on its own for as long as it is due, so one that fails holds up no other.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::backoff::Backoff;
use super::due_pages::{DueCall, DueEnd, DuePages, DueResolution, EndKind, PageSearch};
use super::page_drafts::PageDrafts;
use super::receipts::PageEvent;
use super::request::{Offer, Precedence, Recipient, Sources, TextWait};
use crate::chat::delivery::pages::{PageId, PagedMessage};
use crate::chat::delivery::receipts::{PageProgress, ServiceState};
use crate::chat::delivery::storm::StormLimit;
use crate::config::EndpointRules;
use crate::limits;
use crate::model::DestinationId;
use crate::node::{Context, View};
use crate::types::{Lamport, Now, Tick};

#[derive(Clone, Copy, Debug, Default)]
struct Retry {
    backoff: Backoff,
    /// How many of the failed requests had its text.
    shown: u32,
}

#[derive(Clone, Debug, Default)]
pub(super) struct PageQueue {
    /// The recorded progress, and what this server has added to it.
    pub progress: PageProgress,
    /// What has failed at this server. `None` stands for the end of the summary.
    retries: BTreeMap<Option<PageEvent>, Retry>,
    /// The latest change that was examined, and when to look again even without another.
    examined: (Lamport, Option<Tick>),
    /// While a storm holds back the emergencies, the queue is not examined before this time.
    rests_until: Tick,
    text_wait: TextWait,
    /// The unanswered pages whose text this server has delivered.
    shown: BTreeSet<PageId>,
    /// See [`PageSearch::sent`].
    sent: BTreeSet<PageEvent>,
    resolution_backoff: Backoff,
}

impl PageQueue {
    pub fn has_work(&self, view: &View, rules: EndpointRules) -> bool {
        let ((change, again_at), now) = (self.examined, view.now.tick);
        let is_due = change != view.state.destinations().pages().last_change() || again_at.is_some_and(|at| at <= now);
        is_due
            && (rules.gets_taken
                || rules.gets_resolved
                || rules.gets_withdrawn
                || self.rests_until <= now
                || !self.progress.page_storm.holds(view.now))
    }

    /// Returns whether a time has come, and makes the queue be examined again then.
    fn is_reached(&mut self, now: Tick, at: Tick) -> bool {
        self.examined.1 = Some(self.examined.1.map_or(at, |earlier| earlier.min(at)));
        at <= now
    }

    pub fn wake(&mut self) {
        self.examined.1 = Some(Tick(0));
    }

    pub fn end_backoffs(&mut self) {
        self.retries.clear();
        self.wake();
    }

    pub fn change_service(&mut self, change: impl FnOnce(&mut ServiceState)) {
        change(&mut self.progress.service);
        self.progress.service.version = self.progress.service.version.saturating_add(1);
    }

    pub fn fail(&mut self, now: Tick, event: Option<PageEvent>, was_shown: bool) {
        let retry = self.retries.entry(event).or_default();
        retry.backoff.fail(now);
        retry.shown = retry.shown.saturating_add(was_shown.into());
    }

    pub fn note_shown(&mut self, page: PageId) {
        self.shown.insert(page);
    }

    /// Records a withdrawal or a resolution that needs no further attempt.
    pub fn note_sent(&mut self, event: PageEvent) {
        self.sent.insert(event);
    }

    pub fn fail_resolutions(&mut self, now: Tick) {
        self.resolution_backoff.fail(now);
    }

    fn retry(&self, event: Option<PageEvent>) -> Retry {
        self.retries.get(&event).copied().unwrap_or_default()
    }

    /// Returns the next request. `failures` are those of the destination's latest requests of any kind.
    pub fn offer(
        &mut self,
        cx: &mut Context<'_>,
        (id, recipient): (DestinationId, Recipient<'_>),
        failures: Backoff,
        sources: &mut Sources<'_>,
    ) -> Option<Offer> {
        let (now, latest) = (cx.now.tick, cx.state.destinations().pages().last_change());
        let due = DuePages::find(cx, PageSearch { recipient, progress: self.progress, sent: &self.sent });
        sources.steps += due.scanned;
        self.advance(cx, &due);

        let (destination, summary) = (recipient.destination, self.progress.service.summary);
        // Warnings have a limit of their own, so that a storm of them delays no emergency.
        let (warnings, others): (Vec<_>, Vec<_>) = due.calls.iter().partition(|call| call.is_warning());
        let groups = [(others, self.progress.page_storm), (warnings, self.progress.warning_storm)];
        if let Some((precedence, calls)) =
            groups.iter().find_map(|(calls, storm)| self.next_calls(cx.now, recipient.rules, *storm, failures, calls))
        {
            let shown = self.call_to_show(&calls)?;
            let message = PagedMessage { id: shown.item.id, reference: shown.item.reference, index: shown.index };
            let item = self.text_wait.item(cx, destination.account, message, sources);
            let draft =
                item.and_then(|item| PageDrafts { view: cx, id, destination, summary }.calls(&calls, shown, item));
            return Some(Offer { precedence, first: calls.first()?.event.1, draft });
        }
        let draft = if let Some(end) = self.next_end(now, failures, &due) {
            self.text_wait = TextWait::default();
            Some(PageDrafts { view: cx, id, destination, summary }.end(end))
        } else if let Some(shown) = self.next_resolution(cx.now, failures, &due.resolutions) {
            let item = self.text_wait.item(cx, destination.account, shown.message, sources);
            item.map(|item| {
                PageDrafts { view: cx, id, destination, summary }.resolutions(&due.resolutions, shown, item)
            })
        } else {
            self.text_wait = TextWait::default();
            return None;
        };
        Some(Offer { precedence: Precedence::End, first: latest, draft })
    }

    /// Moves the cursor, and forgets what is no longer due.
    fn advance(&mut self, view: &View, due: &DuePages) {
        let pages = view.state.destinations().pages();
        let events: BTreeSet<_> = due.events().collect();
        self.retries.retain(|event, _| event.map_or(due.ends_summary, |event| events.contains(&event)));
        self.shown.retain(|id| pages.get(*id).is_some_and(|page| page.phase.is_calling()));
        if due.resolutions.is_empty() {
            self.resolution_backoff = Backoff::default();
        }

        let cursor = self.progress.cursor.max(due.oldest.map_or(pages.last_change(), Lamport::previous));
        self.progress.cursor = cursor;
        // A new version has the cursor recorded at once, so that the next sender does not repeat these.
        if self.sent.extract_if(.., |(_, id)| *id <= cursor).count() > 0 {
            self.change_service(|_| {});
        }
        let again_at = due.has_unrecorded.then(|| view.now.tick.after(limits::DELIVERY_RECORD_INTERVAL));
        self.examined = (pages.last_change(), again_at);
        self.rests_until = view.now.tick.after(limits::STORM_EXAMINATION_INTERVAL);
    }

    /// Returns the call whose text stands for all. That is normally the worst alert, and among equals one that was not shown
    /// yet. A text that the service rejects must not make every summary fail, so from the third attempt on, every other one has
    /// the text that has failed least.
    fn call_to_show(&self, calls: &[DueCall]) -> Option<DueCall> {
        let failures = |call: &DueCall| self.retry(Some(call.event)).shown;
        let rank = |call: &DueCall| (call.item.urgency, call.source_priority, !self.shown.contains(&call.event.0));
        let total: u64 = calls.iter().map(|call| u64::from(failures(call))).sum();
        let calls = calls.iter().copied();
        if total > 0 && total.is_multiple_of(2) {
            calls.max_by_key(|call| (Reverse(failures(call)), rank(call)))
        } else {
            calls.max_by_key(|call| (rank(call), Reverse(failures(call))))
        }
    }

    /// Returns whether a storm holds back the next request, and makes the queue be examined again when that ends.
    fn is_held(&mut self, now: Now, storm: StormLimit) -> bool {
        storm.next_summary(now).is_some_and(|at| at > now.tick && !self.is_reached(now.tick, at))
    }

    /// Returns the calls for one request: new ones, or else those whose retry has waited longest.
    fn next_calls(
        &mut self,
        time: Now,
        rules: EndpointRules,
        storm: StormLimit,
        failures: Backoff,
        due: &[DueCall],
    ) -> Option<(Precedence, Vec<DueCall>)> {
        let now = time.tick;
        if due.is_empty() || self.is_held(time, storm) {
            return None;
        }
        let has_failed =
            |it: &DueCall| (it.has_failed && !rules.is_ordered) || self.retries.contains_key(&Some(it.event));
        let (failed, new): (Vec<DueCall>, Vec<DueCall>) = due.iter().partition(|it| has_failed(it));
        let mut ready = failed.clone();
        ready.retain(|it| self.is_reached(now, self.retry(Some(it.event)).backoff.retry_behind(failures)));
        let retry = ready.into_iter().min_by_key(|it| self.retry(Some(it.event)).backoff.last);
        let (precedence, next, all) = match (new.first(), retry) {
            (Some(first), _) if failures.count > 0 || retry.is_none() => (Precedence::New, *first, new),
            // If the destination works again, the new calls have no reason to pass.
            (_, retry) => (Precedence::FailedPage, retry?, failed),
        };
        self.wake();
        let all = if storm.is_last_request(time) || failures.count == 0 { due.to_vec() } else { all };
        Some((precedence, if rules.summarizes && storm.summarizes(time, all.len()) { all } else { vec![next] }))
    }

    fn next_end(&mut self, now: Tick, failures: Backoff, due: &DuePages) -> Option<DueEnd> {
        // A round ends at the service only after the next one has started there.
        let calling: BTreeSet<_> = due.calls.iter().map(|call| call.event.0.0).collect();
        let of_pages = due.ends.iter().filter(|end| end.event.is_none_or(|((alert, _), _)| !calling.contains(&alert)));
        let of_summary = due.ends_summary.then_some(DueEnd { event: None, kind: EndKind::Resolved });
        let mut ends = Vec::from_iter(of_summary.into_iter().chain(of_pages.copied()));
        ends.retain(|end| {
            self.is_reached(now, self.retries.get(&end.event).map_or(now, |it| it.backoff.retry_behind(failures)))
        });
        ends.into_iter().min_by_key(|end| self.retry(end.event).backoff.last)
    }

    /// Returns the resolution whose alert is named, if one notification for all of them may be sent now.
    fn next_resolution(&mut self, now: Now, failures: Backoff, due: &[DueResolution]) -> Option<DueResolution> {
        let worst = *due.iter().max_by_key(|it| it.source_priority)?;
        let retry_at = self.resolution_backoff.retry_behind(failures);
        (!self.is_held(now, self.progress.warning_storm) && self.is_reached(now.tick, retry_at)).then_some(worst)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::delivery::due_items::DueItem;
    use crate::chat::delivery::pages::CallCause;
    use crate::chat::unread::inbox::{Reference, Routing};
    use crate::model::{InboxReason, PageUrgency};
    use crate::types::{LogIndex, Position, RoomId, Seq};

    /// Returns the escalation of an alert, which always has priority 5.
    fn call(number: u64, source_priority: u8) -> DueCall {
        let (id, room, seq) = (Lamport(number), RoomId::LOBBY, Seq(number));
        let reference = Reference {
            room,
            position: Position(1),
            seq,
            quotes: seq,
            reason: InboxReason::Escalation,
            author: None,
            time_ms: 0,
            routing: Routing::default(),
        };
        DueCall {
            event: (((room, seq), id), id),
            item: DueItem { id, reference, priority: 5, urgency: PageUrgency::Emergency },
            index: LogIndex(1),
            source_priority,
            cause: CallCause::MoreUrgent,
            has_failed: false,
            is_new: true,
        }
    }

    #[test]
    fn a_failing_summary_prefers_the_most_urgent_text_and_tries_every_other() {
        let (mut queue, calls) = (PageQueue::default(), [call(1, 3), call(2, 5), call(3, 4)]);
        let shown = [(); 6].map(|()| {
            let shown = queue.call_to_show(&calls).unwrap();
            queue.fail(Tick(0), Some(shown.event), true);
            shown.source_priority
        });
        assert_eq!(shown, [5, 5, 4, 5, 3, 5]);
    }

    #[test]
    fn a_summary_names_the_worst_alert_and_among_equals_one_that_it_has_not_named() {
        let (mut queue, calls) = (PageQueue::default(), [call(1, 5), call(2, 5), call(3, 4), call(4, 3)]);
        let shown = [(); 3].map(|()| {
            let (page, id) = queue.call_to_show(&calls).unwrap().event;
            queue.note_shown(page);
            id.0
        });
        assert_eq!(shown, [2, 1, 2]);
    }
}
