//! Each room's paging policy: which of its alerts are emergencies, and for how long a take lasts.

use std::collections::{BTreeMap, BTreeSet};

use super::Alerts;
use super::cluster_notice::{ClusterNotice, NoticeCause, PAGING_USER};
use super::paging_state::{AlertEvent, TakeTerm};
use super::table::{Alert, AlertId, Status};
use crate::chat::access::Access;
use crate::chat::env::Env;
use crate::limits;
use crate::model::{Notice, PageCause, PageUrgency, PagingPolicy, Threshold};
use crate::types::RoomId;

const HINT: &str = "Warnings ring like emergencies in this room. To sleep through them, a moderator can type \
    `/paging threshold 4`. Alerts of priority 3 then neither ring nor escalate, unless their severity is unknown.";

/// Empty below feature level 10.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PagingPolicies {
    /// Rooms with a lower id predate feature level 10, and keep the lowest threshold. `None` below that level.
    pub first_new_room: Option<RoomId>,
    /// The rooms that have changed their policy, or have been told that they can.
    pub rooms: BTreeMap<RoomId, PagingPolicy>,
    /// The rooms that the leader has yet to tell.
    pub hints: BTreeSet<RoomId>,
}

impl PagingPolicies {
    pub fn forget_room(&mut self, room: RoomId) {
        self.rooms.remove(&room);
        self.hints.remove(&room);
    }
}

impl Alerts {
    pub(crate) fn policy(&self, room: RoomId) -> PagingPolicy {
        let is_new = self.paging.first_new_room.is_some_and(|first| first <= room);
        self.paging.rooms.get(&room).copied().unwrap_or(PagingPolicy {
            threshold: if is_new { Threshold(limits::THRESHOLD_DEFAULT) } else { Threshold::LOWEST },
            take_limit_ms: Some(limits::TAKE_LIMIT_DEFAULT.as_ms()),
        })
    }

    /// Returns the threshold for an alert in a room.
    pub(in crate::chat) fn threshold(&self, room: RoomId, is_unrated: bool) -> Threshold {
        if is_unrated { Threshold::LOWEST } else { self.policy(room).threshold }
    }

    pub(in crate::chat) fn threshold_of(&self, room: RoomId, alert: &Alert) -> Threshold {
        self.threshold(room, alert.paging_details.is_unrated)
    }

    pub(super) fn urgency_of(&self, room: RoomId, alert: &Alert) -> PageUrgency {
        PageUrgency::of(PageCause::Alert { priority: alert.priority, threshold: self.threshold_of(room, alert) })
    }

    /// Returns the unanswered alerts of a room that are emergencies.
    pub(super) fn ringing(&self, room: RoomId) -> BTreeSet<AlertId> {
        let rings = |alert: &Alert| {
            alert.status == Status::Open && alert.is_unanswered() && self.urgency_of(room, alert).is_emergency()
        };
        self.table.in_room(room).filter(|id| self.table.get(*id).is_some_and(rings)).collect()
    }

    /// Changes a room's policy, which also applies to its open alerts.
    pub(super) fn set_policy(&mut self, env: &Env, room: RoomId, policy: PagingPolicy) {
        let before = self.ringing(room);
        self.paging.rooms.insert(room, policy);
        self.paging.hints.remove(&room);
        let after = self.ringing(room);
        for &id in before.symmetric_difference(&after) {
            self.update(env, id, |alert| alert.restart_escalation(env));
            self.table.note(id, if after.contains(&id) { AlertEvent::Released } else { AlertEvent::Silenced });
        }
    }

    /// Has the leader tell an older room how to sleep through warnings, when the first one rings there.
    pub(in crate::chat) fn hint_at_threshold(&mut self, id @ (room, _): AlertId) {
        let is_warning = |alert: &Alert| alert.priority == Notice::DEFAULT_PRIORITY && !alert.paging_details.is_unrated;
        if self.paging.first_new_room.is_some_and(|first| room < first)
            && !self.paging.rooms.contains_key(&room)
            && self.table.get(id).is_some_and(is_warning)
        {
            self.paging.rooms.insert(room, self.policy(room));
            self.paging.hints.insert(room);
        }
    }

    pub(super) fn due_hints(&self) -> impl Iterator<Item = ClusterNotice> {
        self.paging
            .hints
            .iter()
            .map(|room| ClusterNotice::plain(*room, NoticeCause::ThresholdHint, PAGING_USER, HINT.into()))
    }

    /// Migrates the rooms and their alerts to feature level 10.
    pub(in crate::chat) fn start_policies(&mut self, Access { env, rooms, .. }: Access<'_>) {
        // Every cluster starts at a lower level, but a new one has no behavior to keep.
        self.paging.first_new_room = Some(RoomId(if rooms.message_count() > 0 { env.new_id() } else { 0 }));
        for id in Vec::from_iter(self.table.open_after(AlertId::default()).map(|(id, _)| id)) {
            self.update(env, id, |alert| {
                let is_taken = alert.status == Status::Open && alert.assignee.is_some();
                alert.paging_details.term = is_taken.then(|| TakeTerm::new(env, None));
                // Their severity was not recorded.
                alert.paging_details.is_unrated = alert.priority == Notice::DEFAULT_PRIORITY;
            });
        }
    }
}
