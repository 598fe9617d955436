//! Queries for the open alerts, the inbox and the notification settings: their pages, cursors and watches.

use super::ticket::Ticket;
use crate::limits;
use crate::model::{
    AlertSettings, ErrorCode, EventTime, InboxPage, MonitorInfo, NotificationSettings, OpenAlert, Request, Response,
    StartAt, UnreadQuery, UnreadRoom, Watched,
};
use crate::types::RoomId;

/// A query about alerts or notifications. With `watch`, it stays active on every later connection, until it is rejected.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum NotificationQuery {
    /// List the open alerts. With `watch`, list them again whenever they may have changed.
    Alerts { watch: bool },
    /// Read the inbox. With `watch`, also deliver new items. Each item is delivered once, in order.
    Inbox { from: StartAt, watch: bool },
    /// Get the user's notification settings, and the escalation of `room`.
    Settings { room: Option<RoomId> },
    /// Get the alert settings of `room`, or the monitors of all rooms, starting after the monitor `after`.
    AlertSettings { room: Option<RoomId>, after: Option<(RoomId, String)> },
    /// Get what the user has not read in `room`, or in all rooms after `after`.
    Unread { room: Option<RoomId>, after: RoomId },
}

/// An event about alerts or notifications.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum NotificationEvent {
    /// All open alerts. `fresh` is false if the list may be out of date.
    Alerts { ticket: Ticket, alerts: Vec<OpenAlert>, fresh: bool },
    /// The next page of the inbox.
    Inbox { ticket: Ticket, page: InboxPage },
    /// The notification settings.
    Settings { ticket: Ticket, settings: NotificationSettings },
    /// A message that the client has sent mentions users who cannot read its room.
    Unreached { room: RoomId, users: Vec<String> },
    /// A message that the client has sent has these mentions, without their `@`, which notify no one.
    Unmatched { room: RoomId, mentions: Vec<String> },
    /// The alert settings, with the monitors of all pages.
    AlertSettings { ticket: Ticket, settings: Box<AlertSettings> },
    /// The unread rooms of all pages. `fresh` is false if they may be out of date.
    Unread { ticket: Ticket, rooms: Vec<UnreadRoom>, fresh: bool },
    /// Precedes the rejection of an operation. `text` replaces the message of `code`.
    Explanation { ticket: Ticket, code: ErrorCode, text: String },
}

impl NotificationQuery {
    fn watched(&self) -> Option<Watched> {
        match self {
            NotificationQuery::Alerts { watch: true } => Some(Watched::Alerts),
            NotificationQuery::Inbox { watch: true, .. } => Some(Watched::Inbox),
            _ => None,
        }
    }
}

/// What a query needs after a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Nothing: it is complete.
    Done,
    /// Another request, once [`Progress::is_idle`] is false.
    Request,
    /// The same request after a delay.
    Retry,
    /// A server with a quorum.
    Quorum,
    /// A new start, because the cluster has never reached the inbox's cursor.
    HistoryChanged,
}

/// How far a query has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Progress {
    /// The alerts of the pages so far.
    alerts: Vec<OpenAlert>,
    monitors: Vec<MonitorInfo>,
    unread: Vec<UnreadRoom>,
    /// Whether any of those pages may be out of date.
    is_stale: bool,
    /// Whether something may have changed since the first page was requested.
    is_changed: bool,
    /// Whether the query has delivered everything and is waiting for a change.
    pub is_idle: bool,
    /// Whether a server has moved the inbox's cursor.
    pub has_cursor: bool,
    /// The time of the last inbox item that was delivered.
    seen: Option<EventTime>,
    /// Items up to this time were delivered before the history changed.
    skip_until: Option<EventTime>,
}

impl Progress {
    /// Returns the next request. `is_anonymous` means that the server does not know the user yet, and will therefore
    /// leave out private rooms.
    pub fn request(&mut self, query: &NotificationQuery, id: u64, is_anonymous: bool) -> Request {
        if self.alerts.is_empty() && self.monitors.is_empty() && self.unread.is_empty() {
            (self.is_stale, self.is_changed) = (false, false);
        }
        self.is_stale |= is_anonymous;
        match *query {
            NotificationQuery::Alerts { watch } => {
                let after = self.alerts.last().map(|alert| (alert.room_id, alert.first_seq));
                Request::Alerts { id, after: after.unwrap_or_default(), watch }
            }
            NotificationQuery::Inbox { from, watch } => Request::Inbox { id, from, watch },
            NotificationQuery::AlertSettings { room, ref after } => {
                Request::AlertSettings { id, room, after: after.clone() }
            }
            NotificationQuery::Unread { room, after } => {
                Request::Unread { id, query: UnreadQuery { room, after, ..UnreadQuery::default() } }
            }
            NotificationQuery::Settings { room } => Request::NotificationSettings { id, room },
        }
    }

    /// Records that `watched` may have changed. `None` stands for everything, because a new connection has no watches.
    pub fn on_changed(&mut self, query: &NotificationQuery, watched: Option<Watched>) {
        if watched.is_none() || watched == query.watched() {
            (self.is_changed, self.is_idle) = (true, false);
        }
    }

    /// Replaces an inbox's cursor, which means nothing in a changed history, with the time of the last item.
    /// `first_contact` stands in for that if there was none.
    pub fn restart(&mut self, query: &mut NotificationQuery, first_contact: EventTime) {
        self.alerts.clear();
        if let NotificationQuery::Inbox { from, .. } = query
            && std::mem::take(&mut self.has_cursor)
        {
            *from = StartAt::Time(self.seen.get_or_insert(first_contact).time_ms);
            self.skip_until = self.seen;
        }
    }

    /// Handles a response, and advances the start of an inbox query. `is_last_server` means that no other server is
    /// left to try.
    pub fn on_response(
        &mut self,
        (ticket, query): (Ticket, &mut NotificationQuery),
        response: Response,
        is_last_server: bool,
    ) -> (Option<NotificationEvent>, Next) {
        let is_watching = query.watched().is_some();
        let (event, more) = match (response, query) {
            (
                Response::Alerts { fresh: false, .. } | Response::Inbox { page: InboxPage { fresh: false, .. }, .. },
                _,
            ) if !is_watching && !is_last_server => {
                return (None, Next::Quorum);
            }
            (Response::Alerts { alerts, more, fresh, .. }, NotificationQuery::Alerts { .. }) => {
                let last = |alerts: &[OpenAlert]| alerts.last().map(|alert| (alert.room_id, alert.first_seq));
                // A page that does not advance would be requested forever.
                let continues =
                    more && last(&alerts) > last(&self.alerts) && self.alerts.len() < limits::LISTED_ALERTS_MAX;
                self.alerts.extend(alerts);
                self.is_stale |= !fresh || more != continues;
                if continues {
                    return (None, Next::Request);
                }
                let alerts = std::mem::take(&mut self.alerts);
                (NotificationEvent::Alerts { ticket, alerts, fresh: !self.is_stale }, false)
            }
            (Response::Inbox { mut page, .. }, NotificationQuery::Inbox { from, .. }) => {
                if self.has_cursor && matches!(*from, StartAt::After(cursor) if page.cursor < cursor) {
                    return (None, Next::HistoryChanged);
                }
                // A server that lags behind would start too early, and old items would appear to be new.
                if is_watching && !page.fresh && matches!(from, StartAt::Last(_)) {
                    return (None, Next::Retry);
                }
                (*from, self.has_cursor) = (StartAt::After(page.cursor), true);
                page.items.retain(|item| item.event_time().follows(self.skip_until));
                self.seen = page.items.last().map(|item| item.event_time()).or(self.seen);
                let more = page.more;
                (NotificationEvent::Inbox { ticket, page }, more)
            }
            (Response::NotificationSettings { settings, .. }, NotificationQuery::Settings { .. }) => {
                (NotificationEvent::Settings { ticket, settings }, false)
            }
            (Response::AlertSettings { settings, .. }, _) if !settings.fresh && !is_last_server => {
                return (None, Next::Quorum);
            }
            (Response::AlertSettings { mut settings, .. }, NotificationQuery::AlertSettings { after, .. }) => {
                self.monitors.append(&mut settings.monitors);
                self.is_stale |= !settings.fresh;
                // A page that does not advance would be requested forever.
                if settings.more > *after && self.monitors.len() < limits::MONITORS_MAX {
                    *after = settings.more;
                    return (None, Next::Request);
                }
                (settings.monitors, settings.fresh) = (std::mem::take(&mut self.monitors), !self.is_stale);
                (NotificationEvent::AlertSettings { ticket, settings }, false)
            }
            (Response::Unread { mut page, .. }, NotificationQuery::Unread { after, .. }) => {
                self.unread.append(&mut page.rooms);
                self.is_stale |= !page.fresh;
                if let Some(last) = page.more.filter(|last| last > after && self.unread.len() < limits::ROOMS_MAX) {
                    *after = last;
                    return (None, Next::Request);
                }
                let rooms = std::mem::take(&mut self.unread);
                (NotificationEvent::Unread { ticket, rooms, fresh: !self.is_stale }, false)
            }
            _ => return (None, Next::Retry),
        };
        self.is_idle = !more && !self.is_changed;
        (Some(event), if more || is_watching { Next::Request } else { Next::Done })
    }
}
