//! Warns of a resolved alert group that may be firing again.
//!
//! Just after a resolution, a notification that an alert fires since before then is ignored as a delayed copy. It could
//! also be a new occurrence with the old start time. A sender that was merely late reports the resolution too. If none
//! does, the leader posts a warning. It is a message of its own, because clients show a new version as firing or resolved.

use super::super::alerts::{AlertId, PossibleRefire, Status, excerpt, stored_link};
use super::super::cluster_notice::{ClusterNotice, NoticeCause};
use super::super::command::Stamp;
use super::reports::GroupUpdate;
use super::{EventLocations, State};
use crate::limits;
use crate::model::Notice;

const WARNING: &str = "The sender reported it as firing just after its resolution, which can also be a delayed copy. \
                       Check the alert at its source.";

impl State {
    /// Schedules or cancels the warning for a notification that is not posted.
    pub(super) fn track_refire(&mut self, update: &GroupUpdate, notice: &Notice<'_>) {
        if !self.has_alerting() || update.state.is_firing() {
            return;
        }
        // One warning is enough for alerts that turn out to be of the same site.
        let count = if update.describes_alert { 1 } else { update.linked.len() };
        for &id in update.linked.iter().take(count) {
            let changes = self.alerts.get(id).is_some_and(|alert| {
                matches!(alert.status, Status::Resolved(_))
                    && alert.details.possible_refire.is_some() != update.describes_alert
            });
            let Some(mut alert) = changes.then(|| self.alerts.remove(id)).flatten() else { continue };
            let subject = ["RESOLVED: ", "FIRING: "].into_iter().find_map(|state| notice.title.strip_prefix(state));
            let due_at = self.clock.age_ms.saturating_add(limits::REFIRE_WARNING_DELAY.as_ms());
            let (title, link) = (excerpt(subject.unwrap_or(&notice.title)), stored_link(&notice.link));
            alert.details.possible_refire = update.describes_alert.then_some(PossibleRefire { due_at, title, link });
            self.alerts.insert(id, alert);
        }
    }

    pub(super) fn due_refire_warnings(&self, age_ms: u64) -> impl Iterator<Item = ClusterNotice> {
        let due = self.alerts.possible_refires().take_while(move |(due_at, _)| *due_at <= age_ms);
        due.filter_map(|(_, id @ (room, first))| {
            let alert = self.alerts.get(id)?;
            let PossibleRefire { title, link, .. } = alert.details.possible_refire.as_ref()?;
            let notifies = alert.priority > limits::QUIET_PRIORITY_MAX;
            Some(ClusterNotice {
                room,
                cause: NoticeCause::PossibleRefire { first, notifies },
                user: alert.user.clone(),
                key: String::new(),
                title: format!("MAY BE FIRING: {title}"),
                text: format!("{}{WARNING} {link}", if notifies { "@all " } else { "" }).trim_end().to_string(),
                is_firing: false,
            })
        })
    }

    /// Posts a warning, unless that has happened or a notification has made it unnecessary since the proposal.
    pub(super) fn warn_of_refire(
        &mut self,
        stamp: &Stamp,
        id: AlertId,
        notice: &ClusterNotice,
        events: &mut EventLocations,
    ) {
        let pending = self.alerts.get(id).and_then(|alert| alert.details.possible_refire.as_ref());
        let is_due = pending.is_some_and(|refire| refire.due_at <= self.clock.age_ms);
        let Some(mut alert) = is_due.then(|| self.alerts.remove(id)).flatten() else { return };
        self.post_cluster_notice(stamp, (alert.author.unwrap_or_default(), alert.owner), notice, events);
        alert.details.possible_refire = None;
        self.alerts.insert(id, alert);
    }
}
