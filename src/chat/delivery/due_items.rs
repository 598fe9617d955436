//! Decides which inbox items are sent to a destination.

use super::calls::PageInputs;
use super::{Destination, Destinations, Progress};
use crate::chat::access::Access;
use crate::chat::alerts::Alerts;
use crate::chat::alerts::tracking::Handling;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::chat::rooms::Room;
use crate::chat::unread::Unread;
use crate::chat::unread::inbox::{Audience, Reference, Routing};
use crate::limits;
use crate::model::{InboxReason, Notice, NotificationLevel, PageCause, PageUrgency, Threshold};
use crate::types::Lamport;

#[derive(Clone, Copy, Debug)]
pub(crate) struct DueItem {
    pub id: Lamport,
    pub reference: Reference,
    pub priority: u8,
    pub urgency: PageUrgency,
}

/// The due items after a cursor.
#[derive(Debug)]
pub(crate) struct Backlog {
    /// Oldest first.
    pub items: Vec<DueItem>,
    /// The id up to which the inbox was examined.
    pub end: Lamport,
    pub scanned: usize,
}

impl Destinations {
    /// Returns the highest id of an item that may have been for a destination, and that the inbox has dropped unnoticed.
    pub(crate) fn last_dropped_item(
        &self,
        unread: &Unread,
        destination: &Destination,
        progress: &Progress,
    ) -> Option<Lamport> {
        let cursor = progress.cursor.max(progress.dropped);
        let [personal, readers, followers] = self.shared.dropped;
        let mut levels = unread.levels().levels_of(destination.account);
        let follows = followers > cursor && levels.any(|(_, level)| level == NotificationLevel::All);
        Some(personal.max(readers).max(if follows { followers } else { cursor })).filter(|id| *id > cursor)
    }
}

/// Returns whether a destination may read a room, with the rights of its key at `now_ms`.
pub(crate) fn read_filter(access: Access<'_>, destination: &Destination, now_ms: u64) -> impl Fn(&Room) -> bool {
    let principal = destination.key.as_ref().map(|key| access.accounts.principal(key, now_ms));
    move |room| match principal {
        Some(it) => it.account_id().is_some() && authorize(access.env.auth, it, Permission::Read(room.into())).is_ok(),
        None => access.can_read(destination.account, room),
    }
}

/// Returns what is due for a destination after `cursor` and up to `latest`.
pub(crate) fn backlog(
    PageInputs { access, alerts, unread }: PageInputs<'_>,
    messages: &Messages,
    destination: &Destination,
    (cursor, latest): (Lamport, Lamport),
    now_ms: u64,
) -> Backlog {
    let is_readable = read_filter(access, destination, now_ms);
    let selection = unread.select_inbox(
        access,
        messages,
        destination.account,
        (cursor.next()..=latest, false),
        (limits::SUMMARY_ITEMS_MAX, false),
        |room, _| is_readable(room),
    );
    let is_wanted =
        |routing: Routing| !routing.is_paged && (routing.concerns_duty() || !destination.paging.is_for_duty);
    let due = selection.items.into_iter().filter(|(_, item)| is_wanted(item.routing)).filter_map(|(id, reference)| {
        let (notice_priority, urgency) = match handling(access.env, messages, alerts, unread, &reference) {
            // Only an alert from before feature level 9 has no page, and it had no threshold.
            Handling::Untaken(priority) => {
                let priority = reference.priority(priority);
                (priority, PageUrgency::of(PageCause::Alert { priority, threshold: Threshold::LOWEST }))
            }
            Handling::Handled => return None,
            // A client that no one is watching may have marked it as read.
            Handling::NoAlert
                if reference.routing.concerns_duty()
                    || unread.is_unread(
                        access.env,
                        messages,
                        destination.account,
                        reference.room.at(reference.seq),
                    ) =>
            {
                (Notice::DEFAULT_PRIORITY, reference.routing.urgency())
            }
            Handling::NoAlert => return None,
        };
        let priority = reference.priority(notice_priority);
        (priority >= destination.priority).then_some(DueItem { id, reference, priority, urgency })
    });
    let end = selection.stopped_at.unwrap_or(latest.max(cursor));
    Backlog { items: due.collect(), end, scanned: selection.scanned }
}

/// Returns what has become of the alert that an item is about.
fn handling(env: &Env, messages: &Messages, alerts: &Alerts, unread: &Unread, item: &Reference) -> Handling {
    let seq = match item.reason {
        InboxReason::Message | InboxReason::Invitation => return Handling::NoAlert,
        _ if item.quotes != item.seq => item.quotes,
        InboxReason::Alert => item.seq,
        // A personal item takes the place of the alert's own.
        _ if unread.inbox().reason(Audience::Readers, item.room, item.seq) == Some(InboxReason::Alert) => item.seq,
        _ => return Handling::NoAlert,
    };
    alerts.alert_handling(env, messages, item.room.at(seq), item.time_ms)
}
