//! Makes the pages follow their alerts, and decides which call a destination gets.

use super::pages::{Call, Page, PageId, Readers};
use super::{Destination, Destinations};
use crate::chat::access::Access;
use crate::chat::alerts::Alerts;
use crate::chat::alerts::paging::Phase;
use crate::chat::alerts::paging_state::AlertEvent;
use crate::chat::alerts::table::{Alert, AlertId};
use crate::chat::env::{Env, Owner};
use crate::chat::unread::Unread;
use crate::chat::unread::inbox::{Audience, Reference, Routing};
use crate::limits;
use crate::model::InboxReason;
use crate::types::{AccountId, Lamport, RoomId};

/// The parts of the state from which the pages follow.
#[derive(Clone, Copy)]
pub(crate) struct PageInputs<'a> {
    pub access: Access<'a>,
    pub alerts: &'a Alerts,
    pub unread: &'a Unread,
}

impl Call {
    pub(in crate::chat) fn new(
        env: &Env,
        (item, reference): (Lamport, Reference),
        priority: u8,
        (accounts, readers): (Vec<AccountId>, Readers),
    ) -> Call {
        let item = (item, Reference { routing: Routing::default(), ..reference });
        let (id, age_ms, (accepted, failed)) = (env.clock.lamport, env.clock.age_ms, Default::default());
        Call { id, age_ms, item, index: env.applied, priority, accounts, readers, accepted, failed }
    }

    /// Returns whether its command has posted nothing about the alert. Such a command may call for several alerts.
    pub(super) fn is_repeated_item(&self) -> bool {
        self.item.0 != self.id
    }

    /// Returns the priority with which it notifies.
    pub(super) fn urgency(&self) -> u8 {
        self.item.1.priority(self.priority)
    }

    /// Returns whether it addresses every destination that another call does.
    fn covers(&self, other: &Call) -> bool {
        self.readers >= other.readers
            && self.urgency() >= other.urgency()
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
        let is_duty = self.readers == Readers::All || self.accounts.contains(&account) || item.routing.is_duty;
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
}

impl Destinations {
    /// Returns the item with this id that a call has sent to an account, even if its inbox lacks it.
    pub fn paged_item(&self, env: &Env, unread: &Unread, account: AccountId, id: Lamport) -> Option<Reference> {
        self.of(account).next()?;
        let calls = self.pages.changed_after(id.previous()).flat_map(|(_, page)| &page.calls);
        let mut calls = calls.filter(|call| call.item.0 == id && call.index > env.trimmed);
        calls.find_map(|call| self.of(account).find_map(|(_, destination)| call.item_for(unread, destination)))
    }

    /// Adds a call to an alert's page. It starts a round unless the current one is unanswered.
    pub(in crate::chat) fn call(&mut self, inputs: PageInputs<'_>, (alert, owner): (AlertId, Owner), call: Call) {
        let env = inputs.access.env;
        if !self.has_paging(env) {
            return;
        }
        let phase = if inputs.alerts.phase(alert) == Phase::Closed { Phase::Unlisted } else { Phase::Unanswered };
        let current = self.pages.of(alert).filter(|(_, page)| page.phase.is_calling()).map(|(id, _)| id);
        if current.is_none() {
            self.set_phase(env, alert, Phase::Closed);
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
        page.calls.retain(|earlier| !call.covers(earlier));
        page.calls.push(call);
        page.calls.drain(..page.calls.len().saturating_sub(limits::CALLS_PER_PAGE_MAX));
        self.pages.insert(id, page);
        self.evict_pages(env);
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
            AlertEvent::Changed => self.set_phase(access.env, alert, alerts.phase(alert)),
            AlertEvent::Displaced => self.set_phase(access.env, alert, Phase::Unlisted),
            AlertEvent::Released | AlertEvent::HandedOver => {
                self.withdraw_calls(alert, &alerts.responsible(access, alert));
                let on_call = alerts.readers_among(access, room, alerts.on_call(room));
                if !on_call.is_empty() {
                    self.call_again(inputs, alert, (on_call, Readers::None));
                } else if event == AlertEvent::Released {
                    self.call_again(inputs, alert, (on_call, Readers::Unmuted));
                }
            }
        }
    }

    /// Makes a call with the alert's latest message.
    fn call_again(&mut self, inputs: PageInputs<'_>, id @ (room, _): AlertId, audience: (Vec<AccountId>, Readers)) {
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
        let call = Call::new(
            env,
            (alert.latest_id().unwrap_or(env.clock.lamport.previous()), reference),
            alert.priority,
            audience,
        );

        self.call(inputs, (id, inputs.alerts.sender_of(id)), Call { index: alert.index, ..call });
    }

    /// Ends the calls to those who are no longer responsible. A request to them may be in flight.
    fn withdraw_calls(&mut self, alert: AlertId, responsible: &[AccountId]) {
        let Some((id, page)) = self.pages.of(alert) else { return };
        let former = page.responsible().filter(|account| !responsible.contains(account));
        let destinations = former.flat_map(|account| self.of(account)).map(|(_, it)| &it.paging);
        let slots: Vec<_> = destinations.filter(|it| it.since < page.changed.0).map(|it| it.slot).collect();
        self.pages.update(id, |page| {
            slots.into_iter().for_each(|slot| page.attempted.insert(slot));
            page.calls.iter_mut().for_each(|call| call.accounts.retain(|account| responsible.contains(account)));
        });
    }

    /// Moves an alert's latest round to a later phase.
    fn set_phase(&mut self, env: &Env, alert: AlertId, phase: Phase) {
        let Some((id, _)) = self.pages.of(alert).filter(|(_, page)| page.phase < phase) else { return };
        self.pages.update(id, |page| {
            (page.phase, page.changed) = (phase, (env.clock.lamport, env.clock.age_ms));
            if !phase.is_calling() {
                (page.ended, page.deadline, page.is_missed) = Default::default();
            }
        });
        self.evict_pages(env);
    }

    /// Closes the pages of a room that is archived or deleted.
    pub(in crate::chat) fn close_room(&mut self, env: &Env, room: RoomId) {
        for (alert, _) in self.pages.in_room(room).map(|(id, _)| id).collect::<Vec<PageId>>() {
            self.set_phase(env, alert, Phase::Closed);
        }
        self.coverage.forget_room(room);
        self.evicted_deadlines.remove(&room);
    }

    fn evict_pages(&mut self, env: &Env) {
        for _ in 0..limits::PRUNED_PER_ENTRY {
            let Some((((room, _), _), page)) = self.pages.evict(env.clock.age_ms) else { return };
            if let Some((at_ms, _)) = page.deadline {
                let earliest = self.evicted_deadlines.entry(room).or_insert(at_ms);
                *earliest = at_ms.min(*earliest);
            }
        }
    }
}
