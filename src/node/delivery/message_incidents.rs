//! Resolves the incidents that mentions and other messages have opened at a paging service, which no alert would close.
//!
//! Only the server that has sent a message knows of its incident, so a change of sender leaves the latest ones open.

use std::collections::VecDeque;

use super::backoff::Backoff;
use super::request::{Draft, Offer, Precedence, Request};
use crate::limits;
use crate::model::{DeliveryError, Incident, Subject};
use crate::types::{Lamport, Now, Tick};

#[derive(Clone, Debug)]
struct MessageIncident {
    key: String,
    /// Unique among the destination's notifications.
    id: Lamport,
    opened: Tick,
}

#[derive(Clone, Debug, Default)]
pub(super) struct MessageIncidents {
    /// Oldest first.
    open: VecDeque<MessageIncident>,
    backoff: Backoff,
}

impl MessageIncidents {
    pub fn add(&mut self, now: Tick, key: String, id: Lamport) {
        // Messages go first, so a steady stream of them must not make this grow.
        if self.open.len() < 2 * limits::MESSAGE_INCIDENTS_MAX {
            self.open.push_back(MessageIncident { key, id, opened: now });
        }
    }

    fn due(&self, now: Tick) -> Option<&MessageIncident> {
        let is_full = self.open.len() >= limits::MESSAGE_INCIDENTS_MAX;
        let oldest = self.open.front().filter(|_| self.backoff.retry_at() <= now)?;
        (is_full || now.since(oldest.opened) >= limits::MESSAGE_INCIDENT_LIFETIME).then_some(oldest)
    }

    pub fn has_work(&self, now: Tick) -> bool {
        self.due(now).is_some()
    }

    pub fn offer(&self, now: Now) -> Option<Offer> {
        let MessageIncident { key, id, .. } = self.due(now.tick)?;
        let draft = Draft {
            request: Request::MessageEnd,
            id: format!("{id}-end"),
            time_ms: now.wall_ms,
            subject: Subject::Resolved,
            incident: Incident { key: key.clone(), ..Incident::default() },
        };
        Some(Offer { precedence: Precedence::End, first: *id, draft: Some(draft) })
    }

    pub fn finish(&mut self, now: Tick, result: &Result<(), DeliveryError>) {
        if result.as_ref().is_err_and(DeliveryError::is_temporary) {
            self.backoff.fail(now);
        } else {
            self.open.pop_front();
            self.backoff = Backoff::default();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incident_is_resolved_after_an_hour_or_when_too_many_are_open() {
        let (mut incidents, hour) = (MessageIncidents::default(), Tick(0).after(limits::MESSAGE_INCIDENT_LIFETIME));
        let key_at =
            |incidents: &MessageIncidents, tick| Some(incidents.offer(Now { tick, wall_ms: 0 })?.draft?.incident.key);
        incidents.add(Tick(0), "first".into(), Lamport(1));
        assert_eq!([Tick(hour.0 - 1), hour].map(|at| key_at(&incidents, at)), [None, Some("first".into())]);
        incidents.finish(hour, &Err(DeliveryError::Status(503)));
        assert_eq!(key_at(&incidents, hour), None);
        incidents.finish(hour, &Ok(()));

        (0..limits::MESSAGE_INCIDENTS_MAX).for_each(|n| incidents.add(hour, n.to_string(), Lamport(2)));
        assert_eq!(key_at(&incidents, hour), Some("0".into()));
    }
}
