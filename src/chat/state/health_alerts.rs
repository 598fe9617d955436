//! Posts the cluster's own problems to the health room.

use super::super::authorization::HEALTH_ROOM;
use super::super::authors::Authorship;
use super::super::cluster_notice::ClusterNotice;
use super::super::command::Stamp;
use super::super::health_alerts::{HealthAlert, HealthAlerts, ProblemChange, Recipients};
use super::super::shares::Owner;
use super::{EventLocations, State};
use crate::model::Name;
use crate::types::{FeatureLevel, Lamport, LogIndex, RoomId};

impl State {
    pub(crate) fn health_alerts(&self) -> &HealthAlerts {
        &self.health_alerts
    }

    pub(crate) fn health_room(&self) -> Option<RoomId> {
        self.rooms.named(HEALTH_ROOM).map(|room| room.id)
    }

    /// Returns the id that the health room has after a notice in the entry at `index`.
    pub(crate) fn health_room_at(&self, index: LogIndex) -> RoomId {
        self.health_room().unwrap_or(RoomId(self.id_at(index)))
    }

    /// Posts a notice unless another one has come first, and creates the room for the first.
    pub(super) fn post_problem(
        &mut self,
        (index, stamp): (LogIndex, &Stamp),
        change: ProblemChange,
        notice: &ClusterNotice,
        events: &mut EventLocations,
    ) {
        let (previous, age_ms) = (self.health_alerts.get(&notice.key), self.clock.age_ms);
        let open = previous.filter(|it| it.is_open);
        let is_next = previous.map_or(Lamport(0), |it| it.latest.0) == change.follows;
        let is_in_room = notice.room == self.health_room_at(index);
        if self.level < FeatureLevel::HEALTH_ALERTS || !is_next || !is_in_room || (open.is_none() && !notice.is_firing)
        {
            return;
        }
        let (told, known) = (change.recipients, open.map_or(Recipients::default(), |it| it.informed));
        let notifies = notice.is_firing && !told.is_empty();
        let (cause, remedy) = match open.filter(|_| !notice.is_firing) {
            Some(open) => (open.cause.clone(), open.remedy.clone()),
            None => (notice.title.clone(), notice.text.clone()),
        };
        let alert = HealthAlert {
            is_open: notice.is_firing,
            severity: change.severity,
            cause,
            remedy,
            latest: (stamp.lamport, stamp.time_ms),
            informed: Recipients { inboxes: known.inboxes || told.inboxes, endpoint: known.endpoint || told.endpoint },
            notified: notifies.then_some((age_ms, change.severity)).or(previous.and_then(|it| it.notified)),
            is_unreported: told.endpoint || open.is_some_and(|it| it.is_unreported),
        };
        if !self.health_alerts.insert(&notice.key, alert, age_ms) {
            return;
        }
        if self.rooms.get(notice.room).is_none() {
            self.rooms.add(notice.room, &Name::from(HEALTH_ROOM));
        }
        self.post_cluster_notice(stamp, (Authorship::default().id, Owner::Unknown), notice, events);
    }
}
