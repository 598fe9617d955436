//! The pages of a destination. Each is retried on its own for as long as it is due, so one that fails holds up no other.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::backoff::Backoff;
use super::due_pages::{DueCall, DuePages};
use super::receipts::PageEvent;
use super::request::{Draft, Offer, Precedence, Recipient, Request, Sources, TextWait};
use crate::chat::delivery::due_items::DueItem;
use crate::chat::delivery::pages::PageId;
use crate::chat::delivery::receipts::{PageProgress, ServiceState};
use crate::config::EndpointRules;
use crate::limits;
use crate::model::{DestinationId, InboxItem, Incident, Subject};
use crate::node::reads::{ItemText, item_without_text};
use crate::node::{Context, View};
use crate::types::{AccountId, Lamport, Now, Tick};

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
    text_wait: TextWait,
}

impl PageQueue {
    pub fn has_work(&self, view: &View, rules: EndpointRules) -> bool {
        let ((change, again_at), now) = (self.examined, view.now.tick);
        let is_due = change != view.state.destinations().pages().last_change() || again_at.is_some_and(|at| at <= now);
        is_due && (rules.gets_taken || rules.gets_resolved || !self.progress.page_storm.holds(view.now))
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
        let due = DuePages::find(cx, recipient, self.progress);
        sources.steps += due.scanned;
        let events: BTreeSet<_> = due.events().collect();
        self.retries.retain(|event, _| event.map_or(due.ends_summary, |event| events.contains(&event)));

        self.progress.cursor = self.progress.cursor.max(due.oldest.map_or(latest, Lamport::previous));
        self.examined = (latest, due.has_unrecorded.then(|| now.after(limits::DELIVERY_RECORD_INTERVAL)));

        let Some((precedence, calls)) = self.next_calls(cx.now, recipient.rules, failures, &due.calls) else {
            self.text_wait = TextWait::default();
            let end = self.next_end(now, failures, &due)?;
            return Some(Offer {
                precedence: Precedence::End,
                first: latest,
                draft: Some(self.end_draft(cx, id, end)),
            });
        };
        let shown = self.call_to_show(&calls)?;
        let priority = calls.iter().map(|it| it.item.priority).max()?;
        let item =
            self.text_of(cx, recipient.destination.account, shown, sources).map(|item| InboxItem { priority, ..item });
        let draft = item.and_then(|item| self.call_draft(cx, id, &calls, (shown, item)));
        Some(Offer { precedence, first: calls.first()?.event.1, draft })
    }

    /// Returns the call whose text stands for all, which is normally the most urgent one. A text that the service rejects must
    /// not make every summary fail, so from the third attempt on, every other one has the text that has failed least.
    fn call_to_show(&self, calls: &[DueCall]) -> Option<DueCall> {
        let failures = |call: &DueCall| self.retry(Some(call.event)).shown;
        let total: u64 = calls.iter().map(|call| u64::from(failures(call))).sum();
        let calls = calls.iter().copied();
        if total > 0 && total.is_multiple_of(2) {
            calls.max_by_key(|call| (Reverse(failures(call)), call.item.priority))
        } else {
            calls.max_by_key(|call| (call.item.priority, Reverse(failures(call))))
        }
    }

    /// Returns the calls for one request: new ones, or else those whose retry has waited longest.
    fn next_calls(
        &mut self,
        time: Now,
        rules: EndpointRules,
        failures: Backoff,
        due: &[DueCall],
    ) -> Option<(Precedence, Vec<DueCall>)> {
        let (now, storm) = (time.tick, self.progress.page_storm);
        if due.is_empty() || storm.next_summary(time).is_some_and(|at| at > now && !self.is_reached(now, at)) {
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

    /// Returns the next end, with whether it is a take.
    fn next_end(&mut self, now: Tick, failures: Backoff, due: &DuePages) -> Option<(Option<PageEvent>, bool)> {
        // A round ends at the service only after the next one has started there.
        let calling: BTreeSet<_> = due.calls.iter().map(|call| call.event.0.0).collect();
        let of_pages = due.ends.iter().filter(|(((alert, _), _), _)| !calling.contains(alert));
        let of_summary = due.ends_summary.then_some((None, false));
        let mut ends =
            Vec::from_iter(of_summary.into_iter().chain(of_pages.map(|(event, is_take)| (Some(*event), *is_take))));
        ends.retain(|(event, _)| {
            self.is_reached(now, self.retries.get(event).map_or(now, |it| it.backoff.retry_behind(failures)))
        });
        ends.into_iter().min_by_key(|(event, _)| self.retry(*event).backoff.last)
    }

    /// Returns the item of a call, or `None` while its text is being read. The alert stands in for a message that is gone.
    fn text_of(
        &mut self,
        cx: &mut Context<'_>,
        account: AccountId,
        call: DueCall,
        sources: &mut Sources<'_>,
    ) -> Option<InboxItem> {
        let DueItem { id, reference, .. } = call.item;
        let is_gone =
            call.index <= cx.state.trimmed() || cx.state.message_tables().is_deleted(reference.room, reference.seq);
        let text =
            if is_gone { ItemText::Gone } else { sources.inboxes.item_for_delivery(cx, account, (id, &reference)) };
        let item = match text {
            ItemText::Ready(item) => *item,
            ItemText::Pending if !self.text_wait.is_over(cx.now.tick) => return None,
            ItemText::Pending | ItemText::Gone => item_without_text(cx, account, (id, &reference))?,
        };
        self.text_wait = TextWait::default();
        Some(item)
    }

    fn call_draft(
        &self,
        view: &View,
        id: DestinationId,
        calls: &[DueCall],
        (shown, item): (DueCall, InboxItem),
    ) -> Option<Draft> {
        let (head, last, count) = (calls.first()?, calls.last()?.event.1, calls.len());
        let (page @ ((_, number), _), first) = head.event;
        let is_emergency = calls.iter().any(|it| it.item.urgency.is_emergency() && (it.is_new || count == 1));
        let key = if count == 1 { page_key(view, page) } else { summary_key(view, id) };
        let replaces = count > 1 && is_emergency && self.progress.service.summary.is_some();
        let range = if count == 1 { first.to_string() } else { format!("{first}-{last}") };
        Some(Draft {
            request: Request::Calls { calls: calls.iter().map(|it| it.event).collect(), shown: shown.event },
            // One handover calls for several alerts.
            id: if head.item.id == first { range } else { format!("{range}-a{number}") },
            time_ms: item.time,
            subject: Subject::Items { item: item.into(), count, first, last },
            incident: Incident { key, alerts: calls.iter().map(|it| it.event.0.0).collect(), is_emergency, replaces },
        })
    }

    fn end_draft(&self, view: &View, destination: DestinationId, (event, is_take): (Option<PageEvent>, bool)) -> Draft {
        let (id, key) = match event {
            Some((page @ ((_, number), round), change)) => {
                (format!("{change}-a{number}-r{round}"), page_key(view, page))
            }
            None => (
                format!("summary{}", self.progress.service.summary.unwrap_or_default()),
                summary_key(view, destination),
            ),
        };
        let subject = if is_take { Subject::Taken } else { Subject::Resolved };
        Draft {
            request: Request::End(event),
            id,
            time_ms: view.now.wall_ms,
            subject,
            incident: Incident { key, ..Incident::default() },
        }
    }
}

fn page_key(view: &View, ((room, number), round): PageId) -> String {
    format!("{}-{room}-{number}-{round}", view.state.unread().paging_prefix())
}

fn summary_key(view: &View, destination: DestinationId) -> String {
    format!("{}-summary-{destination}", view.state.unread().paging_prefix())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::unread::inbox::{Reference, Routing};
    use crate::model::InboxReason;
    use crate::types::{LogIndex, Position, RoomId, Seq};

    fn call(priority: u8) -> DueCall {
        let (id, room, seq) = (Lamport(priority.into()), RoomId::LOBBY, Seq(priority.into()));
        let reference = Reference {
            room,
            position: Position(1),
            seq,
            quotes: seq,
            reason: InboxReason::Alert,
            author: None,
            time_ms: 0,
            routing: Routing::default(),
        };
        let item = DueItem { id, reference, priority, urgency: crate::model::PageUrgency::Emergency };
        DueCall { event: (((room, seq), id), id), item, index: LogIndex(1), has_failed: false, is_new: true }
    }

    #[test]
    fn a_failing_summary_prefers_the_most_urgent_text_and_tries_every_other() {
        let (mut queue, calls) = (PageQueue::default(), [3, 5, 4].map(call));
        let shown = [(); 6].map(|()| {
            let shown = queue.call_to_show(&calls).unwrap();
            queue.fail(Tick(0), Some(shown.event), true);
            shown.item.priority
        });
        assert_eq!(shown, [5, 5, 4, 5, 3, 5]);
    }
}
