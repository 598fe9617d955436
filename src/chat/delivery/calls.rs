//! Makes the pages follow their alerts, and decides which call a destination gets.

use std::collections::BTreeSet;

use super::pages::{Call, CallCause, CallDetails, Page, PageId, PagedMessage, Readers, Withdrawal};
use super::{Destination, Destinations};
use crate::chat::access::Access;
use crate::chat::alerts::Alerts;
use crate::chat::alerts::paging::Phase;
use crate::chat::alerts::paging_state::{AlertEvent, Closure};
use crate::chat::alerts::table::{Alert, AlertId};
use crate::chat::env::{Env, Owner};
use crate::chat::unread::Unread;
use crate::chat::unread::inbox::{Audience, Reference, Routing};
use crate::limits;
use crate::model::{InboxReason, PageCause, PageUrgency, Slot, Threshold};
use crate::types::{AccountId, Lamport, RoomId};

/// The parts of the state from which the pages follow.
#[derive(Clone, Copy)]
pub(crate) struct PageInputs<'a> {
    pub access: Access<'a>,
    pub alerts: &'a Alerts,
    pub unread: &'a Unread,
}

/// Whom a call addresses.
pub(in crate::chat) struct Callees {
    pub accounts: Vec<AccountId>,
    pub readers: Readers,
}

/// The priority of an alert, and the threshold that applies to it.
#[derive(Clone, Copy)]
pub(in crate::chat) struct Rating {
    pub priority: u8,
    pub threshold: Threshold,
}

impl Rating {
    pub fn of(alerts: &Alerts, room: RoomId, alert: &Alert) -> Rating {
        Rating { priority: alert.priority, threshold: alerts.threshold_of(room, alert) }
    }
}

/// The alert that a call is for.
pub(in crate::chat) struct CalledAlert {
    pub id: AlertId,
    /// Whose quota its page counts against.
    pub owner: Owner,
    /// The slot of its replacement key, if the command has posted a message with that key.
    pub identity: Option<Slot>,
}

impl Call {
    pub(in crate::chat) fn new(
        env: &Env,
        (item, reference): (Lamport, Reference),
        Rating { priority, threshold }: Rating,
        Callees { accounts, readers }: Callees,
        cause: CallCause,
    ) -> Call {
        let item = (item, Reference { routing: Routing::default(), ..reference });
        let (id, age_ms, (accepted, failed)) = (env.clock.lamport, env.clock.age_ms, Default::default());
        let details = if env.has_paging_policies() { CallDetails { threshold, cause } } else { CallDetails::default() };
        Call { id, age_ms, item, index: env.applied, priority, accounts, readers, accepted, failed, details }
    }

    pub fn urgency(&self) -> PageUrgency {
        PageUrgency::of(PageCause::Alert { priority: self.priority, threshold: self.details.threshold })
    }

    /// Returns whether its command has posted nothing about the alert. Such a command may call for several alerts.
    pub(super) fn is_repeated_item(&self) -> bool {
        self.item.0 != self.id
    }

    /// Returns the priority with which it notifies.
    pub(super) fn shown_priority(&self) -> u8 {
        self.item.1.priority(self.priority)
    }

    /// Returns whether it addresses every destination that another call does.
    fn covers(&self, other: &Call) -> bool {
        self.readers >= other.readers
            && self.shown_priority() >= other.shown_priority()
            // An alert below the threshold skips the destinations for duty.
            && (self.urgency() != PageUrgency::Normal || !other.urgency().is_emergency())
            && other.accounts.iter().all(|account| self.accounts.contains(account))
    }

    /// Returns the item for a destination, if the call addresses it. The caller checks that its account may read the room.
    pub fn item_for(&self, unread: &Unread, destination: &Destination) -> Option<Reference> {
        let (account, shared) = (destination.account, self.item.1);
        // The alert may also mention the account.
        let own = unread
            .inbox()
            .get(Audience::Account(account), self.id)
            .filter(|own| own.seq == shared.seq && own.reason == InboxReason::Mention);
        let item = own.unwrap_or(shared);
        let is_skipped = destination.paging.is_for_duty && self.urgency() == PageUrgency::Normal;
        let is_responsible = !is_skipped && (self.readers == Readers::All || self.accounts.contains(&account));
        let is_duty = is_responsible || item.routing.is_duty;
        let is_reader = || {
            self.readers == Readers::Unmuted
                && !destination.paging.is_for_duty
                && unread.wants_alert(account, &item, own.is_some())
        };
        let is_eligible = self.id > destination.paging.since && item.priority(self.priority) >= destination.priority;
        (is_eligible && (is_duty || is_reader())).then_some(item)
    }
}

impl Page {
    /// Returns the latest call that a destination has accepted, or that addresses it.
    pub fn call_for(&self, unread: &Unread, destination: &Destination) -> Option<(&Call, Reference)> {
        self.calls.iter().rev().find_map(|call| match call.accepted.contains(destination.paging.slot) {
            true => Some((call, call.item.1)),
            false => Some((call, call.item_for(unread, destination)?)),
        })
    }

    pub(super) fn is_emergency(&self) -> bool {
        self.calls.iter().any(|call| call.urgency().is_emergency())
    }

    /// Returns whether any call addresses a destination now.
    pub fn addresses(&self, unread: &Unread, destination: &Destination) -> bool {
        self.calls.iter().any(|call| call.item_for(unread, destination).is_some())
    }

    /// Updates the details for a call that is about to be added.
    fn note_call(&mut self, call: &mut Call, identity: Option<Slot>) {
        let (id, reference) = call.item;
        if reference.reason == InboxReason::Alert {
            self.details.message = Some(PagedMessage { id, reference, index: call.index });
        }
        self.details.identity = self.details.identity.or(identity);
        // A repeat must not take the place of a worsening that has yet to ring.
        let is_pending = |earlier: &Call| {
            earlier.details.cause == CallCause::MoreUrgent && !earlier.accepted.includes(&self.attempted)
        };
        if self.calls.iter().any(|earlier| call.covers(earlier) && is_pending(earlier)) {
            call.details.cause = CallCause::MoreUrgent;
        }
    }
}

impl Destinations {
    /// Returns the item with this id that a call has sent to an account, even if its inbox lacks it.
    pub fn paged_item(&self, env: &Env, unread: &Unread, account: AccountId, id: Lamport) -> Option<Reference> {
        self.of(account).next()?;
        let calls = self.pages.changed_after(id.previous()).flat_map(|(_, page)| &page.calls);
        let mut calls = calls.filter(|call| call.item.0 == id && call.index > env.trimmed);
        calls.find_map(|call| self.of(account).find_map(|(_, destination)| call.item_for(unread, destination)))
    }

    /// Adds a call to an alert's page. It starts a round unless the current one is unanswered. From feature level 10 on, so
    /// does an alert's first emergency, which must ring like a new alert.
    pub(in crate::chat) fn call(&mut self, inputs: PageInputs<'_>, called: CalledAlert, mut call: Call) {
        let (env, CalledAlert { id: alert, owner, identity }) = (inputs.access.env, called);
        if !self.has_paging(env) {
            return;
        }
        let phase = if inputs.alerts.phase(alert) == Phase::Closed { Phase::Unlisted } else { Phase::Unanswered };
        let starts_ringing =
            |page: &Page| env.has_paging_policies() && call.urgency().is_emergency() && !page.is_emergency();
        let current =
            self.pages.of(alert).filter(|(_, it)| it.phase.is_calling() && !starts_ringing(it)).map(|(id, _)| id);
        if current.is_none() {
            self.set_phase(inputs, alert, Phase::Closed);
        }
        let id = current.unwrap_or((alert, call.id));
        let mut page = self.pages.remove(id).unwrap_or_else(|| Page::new(owner, phase));
        // A room that knows that this alert reaches no one is told again only if a handover or a release has not helped.
        let is_known = page.is_missed && !call.is_repeated_item();
        let is_notice = inputs.alerts.table().get(alert).is_some_and(Alert::is_about_missed_pages);
        if !is_known && !is_notice && page.deadline.is_none() && self.must_be_accepted(inputs, &call) {
            page.deadline = Some((call.deadline_ms(), call.id));
        }
        page.changed = (call.id, call.age_ms);
        if env.has_paging_policies() {
            page.note_call(&mut call, identity);
        }
        page.calls.retain(|earlier| !call.covers(earlier));
        page.calls.push(call);
        page.calls.drain(..page.calls.len().saturating_sub(limits::CALLS_PER_PAGE_MAX));
        self.pages.insert(id, page);
        self.evict_pages(inputs);
    }

    /// Returns whether alerts have pages, which they need only once the cluster has had a destination.
    fn has_paging(&self, env: &Env) -> bool {
        env.has_paging() && self.shared.last_id.0 > 0
    }

    /// Updates the page of an alert that the current command has changed.
    pub(in crate::chat) fn follow(&mut self, inputs: PageInputs<'_>, alert @ (room, _): AlertId, event: AlertEvent) {
        let PageInputs { access, alerts, .. } = inputs;
        if !self.has_paging(access.env) {
            return;
        }
        match event {
            AlertEvent::Changed => self.set_phase(inputs, alert, alerts.phase(alert)),
            AlertEvent::Worsened => {
                self.set_phase(inputs, alert, alerts.phase(alert));
                self.mark_more_urgent(access.env, alert);
            }
            AlertEvent::Closed(closure) => self.close(inputs, alert, closure),
            AlertEvent::Displaced => self.set_phase(inputs, alert, Phase::Unlisted),
            // That stops the ringing, and leaves the incident to be resolved with its alert.
            AlertEvent::Silenced => self.set_phase(inputs, alert, Phase::Taken),
            AlertEvent::Released | AlertEvent::HandedOver => {
                self.withdraw_calls(access.env, alert, &alerts.responsible(access, alert));
                let accounts = alerts.readers_among(access, room, alerts.on_call(room));
                let readers = if accounts.is_empty() { Readers::Unmuted } else { Readers::None };
                if !accounts.is_empty() || event == AlertEvent::Released {
                    self.call_again(inputs, alert, Callees { accounts, readers }, CallCause::Unanswered);
                }
            }
            AlertEvent::SnoozeEnded => {
                let callees = Callees { accounts: alerts.responsible(access, alert), readers: Readers::Unmuted };
                self.call_again(inputs, alert, callees, CallCause::SnoozeEnded);
            }
        }
    }

    /// Marks the call that the current command has made for an alert.
    fn mark_more_urgent(&mut self, env: &Env, alert: AlertId) {
        let Some((id, _)) = self.pages.of(alert) else { return };
        self.pages.update(id, |page| {
            if let Some(call) = page.calls.last_mut().filter(|call| call.id == env.clock.lamport) {
                call.details.cause = CallCause::MoreUrgent;
            }
        });
    }

    /// Makes a call with the alert's latest message.
    fn call_again(&mut self, inputs: PageInputs<'_>, id @ (room, _): AlertId, callees: Callees, cause: CallCause) {
        let (env, Some(alert)) = (inputs.access.env, inputs.alerts.table().get(id)) else { return };
        let reference = Reference {
            room,
            position: alert.position,
            seq: alert.seq,
            quotes: alert.seq,
            reason: InboxReason::Alert,
            author: None,
            time_ms: alert.last_ms,
            routing: Routing::default(),
        };
        let item = (alert.latest_id().unwrap_or(env.clock.lamport.previous()), reference);
        let call = Call::new(env, item, Rating::of(inputs.alerts, room, alert), callees, cause);
        let called = CalledAlert { id, owner: inputs.alerts.sender_of(id), identity: Some(alert.identity()) };
        self.call(inputs, called, Call { index: alert.index, ..call });
    }

    /// Ends the calls to those who are no longer responsible. A request to them may be in flight.
    fn withdraw_calls(&mut self, env: &Env, alert: AlertId, responsible: &[AccountId]) {
        let Some((id, page)) = self.pages.of(alert) else { return };
        let former = page.responsible().filter(|account| !responsible.contains(account));
        let destinations = former.flat_map(|account| self.of(account)).map(|(_, it)| &it.paging);
        let slots: BTreeSet<_> = destinations.filter(|it| it.since < page.changed.0).map(|it| it.slot).collect();
        self.pages.update(id, |page| {
            slots.iter().for_each(|slot| page.attempted.insert(*slot));
            page.calls.iter_mut().for_each(|call| call.accounts.retain(|account| responsible.contains(account)));
            if env.has_paging_policies() && page.phase.is_calling() && !slots.is_empty() {
                let withdrawals = &mut page.details.withdrawals;
                withdrawals.retain(|it| !slots.contains(&it.slot));
                withdrawals.extend(slots.iter().map(|&slot| Withdrawal { slot, id: env.clock.lamport }));
                withdrawals.drain(..withdrawals.len().saturating_sub(limits::WITHDRAWALS_PER_PAGE_MAX));
                page.changed = (env.clock.lamport, env.clock.age_ms);
            }
        });
    }

    /// Moves an alert's latest round to a later phase.
    fn set_phase(&mut self, inputs: PageInputs<'_>, alert: AlertId, phase: Phase) {
        let Some((id, _)) = self.pages.of(alert).filter(|(_, page)| page.phase < phase) else { return };
        let now = inputs.access.env.clock;
        self.pages.update(id, |page| {
            (page.phase, page.changed) = (phase, (now.lamport, now.age_ms));
            if !phase.is_calling() {
                (page.ended, page.deadline, page.is_missed, page.details.withdrawals) = Default::default();
            }
        });
        self.evict_pages(inputs);
    }

    fn close(&mut self, inputs: PageInputs<'_>, alert: AlertId, closure: Closure) {
        let open = self.pages.of(alert).filter(|(_, page)| page.phase != Phase::Closed);
        if let Some((id, _)) = open.filter(|_| inputs.access.env.has_paging_policies()) {
            self.pages.update(id, |page| page.details.closure = Some(closure));
        }
        self.set_phase(inputs, alert, Phase::Closed);
    }

    /// Closes the pages of alerts that are not in the list, because a message with their replacement key has followed.
    pub(in crate::chat) fn close_unlisted(
        &mut self,
        inputs: PageInputs<'_>,
        room: RoomId,
        identity: Slot,
        is_firing: bool,
    ) {
        for alert in Vec::from_iter(self.pages.unlisted_with(room, identity)) {
            match is_firing {
                true => self.set_phase(inputs, alert, Phase::Closed),
                false => self.close(inputs, alert, Closure::Resolved),
            }
        }
    }

    /// Closes the pages of a room that is archived or deleted.
    pub(in crate::chat) fn close_room(&mut self, inputs: PageInputs<'_>, room: RoomId) {
        for (alert, _) in self.pages.in_room(room).map(|(id, _)| id).collect::<Vec<PageId>>() {
            self.set_phase(inputs, alert, Phase::Closed);
        }
        self.coverage.forget_room(room);
        self.evicted_deadlines.remove(&room);
    }

    fn evict_pages(&mut self, inputs: PageInputs<'_>) {
        let env = inputs.access.env;
        for _ in 0..limits::PRUNED_PER_ENTRY {
            let Some((((room, _), _), page)) = self.pages.evict(env.clock.age_ms) else { return };
            if let Some((at_ms, _)) = page.deadline {
                let earliest = self.evicted_deadlines.entry(room).or_insert(at_ms);
                *earliest = at_ms.min(*earliest);
            }
            if env.has_paging_policies() && page.phase.is_calling() {
                self.count_lost(inputs, room, &page);
            }
        }
    }

    /// Counts an evicted page as missed at each destination that has yet to accept it.
    fn count_lost(&mut self, PageInputs { access, unread, .. }: PageInputs<'_>, room: RoomId, page: &Page) {
        let Some(room) = access.rooms.get(room) else { return };
        for destination in self.all_mut().filter(|it| !it.progress.status.is_expired) {
            let call = page.call_for(unread, destination).map(|(call, _)| call);
            if call.is_some_and(|call| !call.accepted.contains(destination.paging.slot))
                && access.can_read(destination.account, room)
            {
                destination.details.lost_pages = destination.details.lost_pages.saturating_add(1);
            }
        }
    }
}
