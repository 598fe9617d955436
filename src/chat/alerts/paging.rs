//! What paging needs to know about an alert: whether it is answered, who is responsible, and when that changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Alerts;
use super::health::{HEALTH_USER, PAGE_MISSED};
use super::paging_state::{AlertEvent, AlertPaging, Take};
use super::table::{Alert, AlertId, Status};
use crate::chat::access::Access;
use crate::chat::env::{Env, Owner};
use crate::chat::operation::ON_CALL;
use crate::model::Slot;
use crate::types::{AccountId, Lamport, RoomId};

/// A round of paging only moves to later phases. The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Phase {
    Unanswered,
    /// The alert may still be firing, but was displaced from the list, or did not fit into it.
    Unlisted,
    Taken,
    Closed,
}

impl Phase {
    pub fn is_calling(self) -> bool {
        self < Phase::Taken
    }
}

impl Alert {
    pub(in crate::chat) fn assignee_account(&self) -> Option<AccountId> {
        self.paging.take.account
    }

    pub fn is_unanswered(&self) -> bool {
        matches!(self.status, Status::Open | Status::Displaced(_)) && (self.assignee.is_none() || self.has_worsened())
    }

    /// Returns whether the alert has become worse since it was taken, or the take has lapsed.
    pub fn has_worsened(&self) -> bool {
        self.paging.take.is_outdated
    }

    /// Makes a taken alert unanswered, because a take covers only what preceded it.
    pub(super) fn worsen(&mut self, env: &Env) {
        if env.has_paging() && self.status == Status::Open && !self.is_unanswered() {
            self.paging.take.is_outdated = true;
            self.restart_escalation(env);
        }
    }

    pub(in crate::chat) fn identity(&self) -> Slot {
        self.slot
    }

    pub(in crate::chat) fn latest_id(&self) -> Option<Lamport> {
        self.details.ids[1]
    }

    pub(in crate::chat) fn is_about_missed_pages(&self) -> bool {
        self.user == HEALTH_USER && self.key == PAGE_MISSED
    }
}

impl Alerts {
    pub(in crate::chat) fn phase(&self, id: AlertId) -> Phase {
        match self.table.get(id).map(|alert| (alert.status, alert.is_unanswered())) {
            Some((Status::Open, true)) => Phase::Unanswered,
            Some((Status::Open, false)) => Phase::Taken,
            Some((Status::Displaced(_), _)) => Phase::Unlisted,
            _ => Phase::Closed,
        }
    }

    /// Returns the readers who are on call, have taken the alert, or were named by one of its escalations. An assignee
    /// who has gone off call counts only if no one has taken their place.
    pub(in crate::chat) fn responsible(&self, access: Access<'_>, id @ (room, _): AlertId) -> Vec<AccountId> {
        let paging = self.table.get(id).map(|alert| alert.paging).unwrap_or_default();
        let steps = self.escalation(room).into_iter().flat_map(|it| &it.steps).take(paging.steps_done.into());
        let is_relieved = self.table.get(id).is_some_and(Alert::is_handed_over)
            && !self.readers_among(access, room, &[ON_CALL]).is_empty();
        let assignee = paging.take.account.filter(|_| !is_relieved);
        let named = steps.flat_map(|(_, accounts)| accounts).copied().chain(assignee);
        self.readers_among(access, room, &Vec::from_iter([ON_CALL].into_iter().chain(named)))
    }

    /// Returns whether a room has an escalation, a rotation or users on call, even if those have left.
    pub(in crate::chat) fn has_duties(&self, room: RoomId) -> bool {
        self.policies.contains_key(&room) || self.users_on_call.contains_key(&room) || self.rotation(room).is_some()
    }

    /// Returns whether a room has duties, monitors or open alerts, which its senders would miss in another room.
    pub(in crate::chat) fn is_in_use(&self, room: RoomId) -> bool {
        self.has_duties(room)
            || self.monitors.after((room, "".into())).next().is_some_and(|(id, _)| id.0 == room)
            || self.table.in_room(room).any(|id| self.phase(id) != Phase::Closed)
    }

    /// Returns the user whose quota the inbox items and pages of an alert count against.
    pub(in crate::chat) fn sender_of(&self, id: AlertId) -> Owner {
        self.table.get(id).map_or(Owner::Unknown, |alert| alert.paging.sender.unwrap_or(alert.owner))
    }

    pub(in crate::chat) fn set_sender(&mut self, id: AlertId, sender: Owner) {
        self.table.paging_mut(id).into_iter().for_each(|paging| paging.sender = Some(sender));
    }

    /// Replaces the users on call in a room. Its emergencies then page the new ones, and the takes of the others end.
    pub(super) fn hand_over(&mut self, env: &Env, room: RoomId, accounts: Vec<AccountId>) {
        let former = Vec::from_iter(self.on_call(room).iter().copied().filter(|it| !accounts.contains(it)));
        self.set_on_call(room, accounts);
        self.end_takes_of(env, room, &former);
        for id in self.ringing(room) {
            self.table.note(id, AlertEvent::HandedOver);
        }
    }

    /// Returns an alert that the current command has changed.
    #[inline]
    pub(in crate::chat) fn take_event(&mut self) -> Option<(AlertId, AlertEvent)> {
        if self.table.events.is_empty() { None } else { self.table.events.pop_first() }
    }

    /// Migrates the alerts to feature level 9.
    pub(in crate::chat) fn start_paging(&mut self, access: Access<'_>) {
        let accounts: BTreeMap<_, _> = access.accounts.all().map(|it| (&*it.name.shown, it.id)).collect();
        let migrate = |(id, alert): (AlertId, &Alert)| {
            let account = alert.assignee.as_deref().and_then(|name| accounts.get(name)).copied();
            let (take, steps_done) = (Take { account, is_outdated: false }, alert.escalations().count() as u8);
            (id, AlertPaging { take, steps_done, sender: None })
        };
        for (id, migrated) in self.table.all().map(migrate).collect::<Vec<_>>() {
            self.table.paging_mut(id).into_iter().for_each(|paging| *paging = migrated);
        }
    }
}
