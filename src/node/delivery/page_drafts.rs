//! Builds the requests about pages.

use super::address::{page_key, summary_key};
use super::due_pages::{DueCall, DueEnd, DueResolution, EndKind};
use super::request::{Draft, Request};
use crate::chat::alerts::paging_state::Closure;
use crate::chat::delivery::Destination;
use crate::chat::delivery::pages::CallCause;
use crate::chat::delivery::take_links::TakeLink;
use crate::model::{DestinationId, InboxItem, Incident, Resolution, Subject};
use crate::node::View;
use crate::node::reads::take_token;
use crate::types::Lamport;

/// Builds the requests to one destination.
pub(super) struct PageDrafts<'a> {
    pub view: &'a View,
    pub id: DestinationId,
    pub destination: &'a Destination,
    /// The first call of the summary that is open at the service.
    pub summary: Option<Lamport>,
}

impl PageDrafts<'_> {
    /// Builds the request that stands for all `calls`. `item` is the message of `shown`.
    pub fn calls(&self, calls: &[DueCall], shown: DueCall, mut item: InboxItem) -> Option<Draft> {
        let (head, last, count) = (calls.first()?, calls.last()?.event.1, calls.len());
        let (page @ ((_, number), _), first) = head.event;
        item.priority = calls.iter().map(|it| it.item.priority).max()?;
        item.title = shown.cause.title(item.title);
        let is_emergency = calls.iter().any(|it| it.item.urgency.is_emergency() && (it.is_new || count == 1));
        let key = match count {
            1 => page_key(self.view, page),
            _ if head.is_warning() => String::new(),
            _ => summary_key(self.view, self.id),
        };
        let table = self.view.state.destinations();
        let has_reached = || table.pages().get(page).is_some_and(|it| table.has_reached(it, &self.destination.target));
        let range = if count == 1 { first.to_string() } else { format!("{first}-{last}") };
        let events = calls.iter().map(|it| it.event).collect();
        Some(Draft {
            request: Request::Calls { calls: events, shown: shown.event, are_warnings: head.is_warning() },
            // One handover calls for several alerts.
            id: if head.item.id == first { range } else { format!("{range}-a{number}") },
            time_ms: item.time,
            subject: Subject::Items { item: item.into(), count, first, last },
            incident: Incident {
                key,
                alerts: calls.iter().map(|it| it.event.0.0).collect(),
                is_emergency,
                replaces: is_emergency && count > 1 && self.summary.is_some(),
                renews: is_emergency && count == 1 && head.cause == CallCause::MoreUrgent && has_reached(),
                take_token: (count == 1)
                    .then(|| take_token(self.view, TakeLink { destination: self.id, page }))
                    .flatten(),
                ..Incident::default()
            },
        })
    }

    pub fn end(&self, DueEnd { event, kind }: DueEnd) -> Draft {
        let (id, key) = match event {
            Some((page @ ((_, number), round), change)) => {
                (format!("{change}-a{number}-r{round}"), page_key(self.view, page))
            }
            None => (format!("summary{}", self.summary.unwrap_or_default()), summary_key(self.view, self.id)),
        };
        let (request, subject) = match (kind, event) {
            (EndKind::Withdrawn, Some(event)) => (Request::Withdrawal(event), Subject::Withdrawn),
            (EndKind::Taken, _) => (Request::End(event), Subject::Taken),
            _ => (Request::End(event), Subject::Resolved),
        };
        Draft {
            request,
            id,
            time_ms: self.view.now.wall_ms,
            subject,
            incident: Incident { key, ..Incident::default() },
        }
    }

    /// Builds the notification that stands for all of `due`. `item` is the message of `shown`.
    pub fn resolutions(&self, due: &[DueResolution], shown: DueResolution, item: InboxItem) -> Draft {
        let ((((_, number), _), change), count) = (shown.event, due.len());
        let resolution = Resolution { item, is_done: shown.closure == Closure::Done, count };
        Draft {
            request: Request::Resolutions(due.iter().map(|it| it.event).collect()),
            id: format!("{change}-a{number}-closed{count}"),
            time_ms: self.view.now.wall_ms,
            subject: Subject::Resolution(resolution.into()),
            incident: Incident { alerts: due.iter().map(|it| it.event.0.0).collect(), ..Incident::default() },
        }
    }
}
