//! Warns of a resolved alert group that may be firing again.
//!
//! Just after a resolution, a notification that an alert fires since before then is ignored as a delayed copy. It could
//! also be a new occurrence with the old start time. A sender that was merely late reports the resolution too. If none
//! does, the leader posts a warning. It is a message of its own, because clients show a new version as firing or resolved.

use super::Alerts;
use super::cluster_notice::{ClusterNotice, NoticeCause};
use super::reports::GroupUpdate;
use super::table::{AlertId, PossibleRefire, Status, excerpt, stored_link};
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::limits;
use crate::model::Notice;
use crate::model::PageUrgency;

const WARNING: &str = "The sender reported it as firing just after its resolution, which can also be a delayed copy. \
                       Check the alert at its source.";

impl Alerts {
    /// Schedules or cancels the warning for a notification that is not posted.
    pub(super) fn track_refire(&mut self, env: &Env, update: &GroupUpdate, notice: &Notice<'_>) {
        if !env.has_alerting() || update.state.is_firing() {
            return;
        }
        // One warning is enough for alerts that turn out to be of the same site.
        let count = if update.describes_alert { 1 } else { update.linked.len() };
        for &id in update.linked.iter().take(count) {
            let changes = self.table.get(id).is_some_and(|alert| {
                matches!(alert.status, Status::Resolved(_))
                    && alert.details.possible_refire.is_some() != update.describes_alert
            });
            let Some(mut alert) = changes.then(|| self.table.remove(id)).flatten() else { continue };
            let subject = ["RESOLVED: ", "FIRING: "].into_iter().find_map(|state| notice.title.strip_prefix(state));
            let due_at = env.clock.age_ms.saturating_add(limits::REFIRE_WARNING_DELAY.as_ms());
            let (title, link) = (excerpt(subject.unwrap_or(&notice.title)), stored_link(&notice.link));
            alert.details.possible_refire = update.describes_alert.then_some(PossibleRefire { due_at, title, link });
            self.table.insert(id, alert);
        }
    }

    pub(super) fn due_refire_warnings(&self, age_ms: u64) -> impl Iterator<Item = ClusterNotice> {
        let due = self.table.possible_refires().take_while(move |(due_at, _)| *due_at <= age_ms);
        due.filter_map(|(_, id @ (room, first))| {
            let alert = self.table.get(id)?;
            let PossibleRefire { title, link, .. } = alert.details.possible_refire.as_ref()?;
            let notifies = !PageUrgency::is_quiet(alert.priority);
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

    /// Ends the wait for a warning, and returns the alert's author and owner. Returns `None` if the warning was posted, or a
    /// notification has made it unnecessary since the proposal.
    pub(super) fn accept_refire_warning(&mut self, env: &Env, id: AlertId) -> Option<(KeyId, Owner)> {
        self.table.get(id)?.details.possible_refire.as_ref().filter(|refire| refire.due_at <= env.clock.age_ms)?;
        let mut alert = self.table.remove(id)?;
        alert.details.possible_refire = None;
        let author = (alert.author.unwrap_or_default(), alert.owner);
        self.table.insert(id, alert);
        Some(author)
    }
}
