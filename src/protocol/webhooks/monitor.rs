//! Pairs the failure and the recovery of a monitor whose sender states them only in its wording, as Uptime Kuma, Gatus
//! and Healthchecks do in the formats of both ntfy and Slack.

use super::text::key;
use crate::limits;
use crate::model::{FIRING_TAG, Notice, RESOLVED_TAG};

/// The state of one monitor, as a message reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MonitorState {
    key: String,
    is_down: bool,
}

impl MonitorState {
    /// `identity` names the sender and the monitor. It must be certain, because a false recovery is worse than an alert
    /// that stays open.
    pub fn new(identity: &[&str], is_down: bool) -> MonitorState {
        MonitorState { key: key(identity), is_down }
    }

    /// Recognizes a check of Healthchecks by its link, which is unique and permanent, unlike its name.
    pub fn of_healthchecks(link: &str, is_down: bool) -> Option<MonitorState> {
        let id = link.rsplit_once("/cloaked/")?.1.trim_end_matches('/');
        let is_id = !id.is_empty() && id.bytes().all(|digit| digit.is_ascii_hexdigit());
        is_id.then(|| MonitorState::new(&["healthchecks", id], is_down))
    }

    /// Makes the notice open or resolve the monitor's alert. A key or a state that the sender has set is kept, and a
    /// failure for which it has chosen a low priority opens no alert.
    pub fn apply(self, notice: &mut Notice<'_>) {
        if notice.key.is_empty() {
            notice.key = self.key.into();
        }
        if notice.has_tag(FIRING_TAG) || notice.has_tag(RESOLVED_TAG) {
            return;
        }
        if !self.is_down {
            notice.priority = notice.priority.min(Notice::DEFAULT_PRIORITY);
            add_tag(notice, RESOLVED_TAG);
        } else if notice.priority >= Notice::DEFAULT_PRIORITY {
            add_tag(notice, FIRING_TAG);
        }
    }
}

/// Appends a tag, in place of the last ones if there is no space.
fn add_tag(notice: &mut Notice<'_>, tag: &str) {
    let mut tags = &*notice.tags;
    while tags.len() + ",".len() + tag.len() > limits::NOTICE_LINE_BYTES_MAX {
        tags = tags.rsplit_once(',').map_or("", |(others, _)| others);
    }
    notice.tags = if tags.is_empty() { tag.to_string() } else { format!("{tags},{tag}") }.into();
}

/// Restricts a key that was derived from a payload to the credential that sent it, if any. Several credentials can post
/// as one author, and one site must not resolve the alert of another.
pub(crate) fn restrict_key(notice: &mut Notice<'_>, credential: &str) {
    if !notice.key.is_empty() && !credential.is_empty() {
        notice.key = key(&[&notice.key, credential]).into();
    }
}
