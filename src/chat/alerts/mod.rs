//! Alerts, and what opens and escalates them: webhook reports, job monitors, the cluster's problems and who is on call.

pub(super) mod announcements;
pub(super) mod arrivals;
pub(crate) mod cluster_notice;
mod departures;
pub(super) mod escalations;
pub(super) mod group;
pub(crate) mod health;
mod keys;
pub(super) mod monitors;
mod next_runs;
pub(crate) mod paging;
pub(crate) mod paging_state;
mod pings;
mod policies;
mod problems;
mod refires;
pub(super) mod reports;
pub(crate) mod rotations;
mod senders;
mod snapshot;
pub(super) mod steps;
pub(crate) mod table;
mod takes;
pub(super) mod tracking;

use std::collections::{BTreeMap, BTreeSet};

use self::announcements::Announcement;
use self::cluster_notice::{ClusterNotice, NoticeCause};
use self::escalations::EscalationPolicy;
use self::health::HealthAlerts;
use self::monitors::Monitors;
use self::policies::PagingPolicies;
use self::rotations::Rotations;
use self::table::{AlertId, AlertTable};
use crate::chat::access::Access;
use crate::chat::actor::KeyId;
use crate::chat::authors::Authorship;
use crate::chat::env::{Env, Owner, Stamp};
use crate::chat::messages::Messages;
use crate::limits;
use crate::types::{AccountId, Lamport, LogIndex, RoomId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Alerts {
    table: AlertTable,
    monitors: Monitors,
    health: HealthAlerts,
    policies: BTreeMap<RoomId, EscalationPolicy>,
    paging: PagingPolicies,
    users_on_call: BTreeMap<RoomId, Vec<AccountId>>,
    rotations: Rotations,
    /// The open alerts whose assignee cannot read their room. It follows from the other tables, so no checkpoint has it.
    abandoned: BTreeSet<AlertId>,
    announcements: BTreeMap<(RoomId, Lamport), Announcement>,
}

impl Alerts {
    pub fn table(&self) -> &AlertTable {
        &self.table
    }

    pub fn monitors(&self) -> &Monitors {
        &self.monitors
    }

    pub fn health(&self) -> &HealthAlerts {
        &self.health
    }

    /// Returns the notices that the leader must post at the log age `age_ms`.
    pub(super) fn due_notices(&self, env: &Env, age_ms: u64) -> impl Iterator<Item = ClusterNotice> {
        self.due_monitor_notices(env, age_ms)
            .chain(self.superseded_notices())
            .chain(self.due_refire_warnings(age_ms))
            .chain(self.due_announcements())
            .chain(self.due_hints())
    }

    /// Returns the log age of the next escalation, release, notice or end of a snooze.
    pub(super) fn next_due(&self) -> Option<u64> {
        [
            self.table.escalations().next().map(|(at_ms, _)| at_ms),
            self.monitors.timers().next().map(|(at_ms, _)| *at_ms),
            self.table.superseded().next().map(|_| 0),
            self.table.snoozes().next().map(|(at_ms, _)| at_ms),
            self.paging.hints.first().map(|_| 0),
            self.abandoned.first().map(|_| 0),
            self.announcements.first_key_value().map(|_| 0),
            self.table.possible_refires().next().map(|(at_ms, _)| at_ms),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Records that a notice of the leader is posted now, and returns its author and owner. Returns `None` if it is not due.
    pub(super) fn accept_notice(
        &mut self,
        access: Access<'_>,
        stamp: &Stamp,
        notice: &ClusterNotice,
    ) -> Option<(KeyId, Owner)> {
        // The log has no author for a message without a session, and these alerts count against no one.
        let cluster = (Authorship::default().id, Owner::Unknown);
        match &notice.cause {
            NoticeCause::Monitor(name, cause) | NoticeCause::PingedMonitor(name, cause, _) => {
                self.accept_monitor_notice(access.env, (notice.room, name.clone()), *cause, notice).then_some(cluster)
            }
            NoticeCause::Problem(change) => self.accept_problem(access, stamp, *change, notice).then_some(cluster),
            NoticeCause::PossibleRefire { first, .. } => self.accept_refire_warning(access.env, (notice.room, *first)),
            NoticeCause::Superseded(first) => self.remove_superseded((notice.room, *first)),
            NoticeCause::Schedule(name, until) => {
                self.accept_schedule_notice(access.env, &(notice.room, name.clone()), *until).then_some(cluster)
            }
            NoticeCause::Announcement(id, _) => self.announcements.remove(&(notice.room, *id)).map(|_| cluster),
            NoticeCause::ThresholdHint => self.paging.hints.remove(&notice.room).then_some(cluster),
            NoticeCause::Shift(change) => {
                let is_applied = self.change_shift(access, notice.room, change);
                let is_archived = access.rooms.get(notice.room).is_some_and(|room| room.is_archived());
                (is_applied && !is_archived && !notice.text.is_empty()).then_some(cluster)
            }
            // The pages decide on it.
            NoticeCause::MissedPages { .. } => None,
        }
    }

    /// Returns the owner of the monitor that a notice is about. Its inbox items count against them, unlike its alert.
    pub(super) fn monitor_owner(&self, env: &Env, notice: &ClusterNotice) -> Option<Owner> {
        let (NoticeCause::Monitor(name, _) | NoticeCause::PingedMonitor(name, ..) | NoticeCause::Schedule(name, _)) =
            &notice.cause
        else {
            return None;
        };
        self.monitors.get(&(notice.room, name.clone())).map(|monitor| monitor.owner).filter(|_| env.has_paging())
    }

    pub(super) fn expire_texts(&mut self, trimmed: LogIndex) {
        self.table.expire_texts(trimmed);
    }

    /// Removes the alerts of a room that is archived, and pauses its monitors.
    pub(super) fn archive_room(&mut self, room: RoomId) {
        self.table.forget_room(room);
        self.monitors.pause_room(room);
        self.paging.hints.remove(&room);
        self.announcements.retain(|id, _| id.0 != room);
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        self.table.forget_room(room);
        self.monitors.forget_room(room);
        self.announcements.retain(|id, _| id.0 != room);
        self.policies.remove(&room);
        self.paging.forget_room(room);
        self.users_on_call.remove(&room);
        self.rotations.remove(room);
    }

    /// Lowers the times that came from the log's wall clock to at most `max_ms`.
    pub(super) fn cap_times(&mut self, max_ms: u64) {
        self.table.cap_times(max_ms);
        self.monitors.times_mut().for_each(|time_ms| *time_ms = max_ms.min(*time_ms));
    }

    /// Migrates the alerts to feature level 8.
    pub(super) fn record_sources(&mut self, env: &Env, messages: &Messages) {
        // The entries of the alerts were not recorded, so all get the current one.
        for (id @ (room, _), seq) in self.table.all().map(|(id, alert)| (id, alert.seq)).collect::<Vec<_>>() {
            self.table.set_source(id, env.applied, messages.versions().get(room.at(seq)).map(|version| version.author));
        }
    }

    /// Returns the name, size and capacity of the tables that evict old entries.
    pub(super) fn cache_usage(&self) -> [(&'static str, usize, usize); 1] {
        [("key_versions", self.table.key_versions.len(), limits::KEY_VERSIONS_MAX)]
    }
}
