//! Records the notices about the cluster's own problems.

use super::Alerts;
use super::cluster_notice::ClusterNotice;
use super::health::{HealthAlert, ProblemChange, Recipients};
use crate::chat::access::Access;
use crate::chat::env::Stamp;
use crate::types::{FeatureLevel, Lamport};

impl Alerts {
    /// Records a notice about a problem. Returns false if another one has come first, or it does not fit.
    pub(super) fn accept_problem(
        &mut self,
        access: Access<'_>,
        stamp: &Stamp,
        change: ProblemChange,
        notice: &ClusterNotice,
    ) -> bool {
        let (previous, age_ms) = (self.health.get(&notice.key), access.env.clock.age_ms);
        let open = previous.filter(|it| it.is_open);
        let is_next = previous.map_or(Lamport(0), |it| it.latest.0) == change.follows;
        let is_in_room = notice.room == access.rooms.health_room_at(access.env, access.env.applied);
        if access.env.level < FeatureLevel::HEALTH_ALERTS
            || !is_next
            || !is_in_room
            || (open.is_none() && !notice.is_firing)
        {
            return false;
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
        self.health.insert(&notice.key, alert, age_ms)
    }

    pub(in crate::chat) fn mark_problems_reported(&mut self, until: Lamport) {
        self.health.mark_reported(until);
    }
}
