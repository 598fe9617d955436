//! Shares the delivery workers among the services, so that one that hangs delays no other.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits;
use crate::model::{DeliveryError, DestinationId};
use crate::node::reads::has_share;
use crate::types::Tick;

#[derive(Clone, Debug, Default)]
struct Service {
    in_flight: usize,
    /// The most requests that it allows at once, as configured when a destination last asked for a worker.
    concurrency: Option<usize>,
    waiting: BTreeSet<DestinationId>,
    /// The destination whose turn it was last. The next one follows it in a circle.
    last_turn: DestinationId,
    /// The consecutive requests without a response.
    failures: u32,
    handed_over: Option<Tick>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Workers {
    services: BTreeMap<String, Service>,
    /// The services that have waiting destinations.
    queued: BTreeSet<String>,
    in_flight: BTreeMap<u64, (DestinationId, String)>,
    last_ticket: u64,
}

impl Workers {
    fn has_worker_for(&self, service: &str) -> bool {
        let service = self.services.get(service);
        let own = service.map_or(0, |service| service.in_flight);
        let is_allowed = service.and_then(|service| service.concurrency).is_none_or(|max| own < max);
        is_allowed && has_share(own, self.in_flight.len(), limits::DELIVERY_WORKERS_MAX)
    }

    /// Returns whether a destination may start a request now. If not, it waits for its turn.
    pub fn admit(&mut self, service: &str, concurrency: Option<usize>, id: DestinationId) -> bool {
        self.services.entry(service.to_string()).or_default().concurrency = concurrency;
        let has_worker = self.has_worker_for(service);
        if !has_worker {
            self.enqueue(service, id);
        }
        has_worker
    }

    pub fn enqueue(&mut self, service: &str, id: DestinationId) {
        self.services.entry(service.to_string()).or_default().waiting.insert(id);
        self.queued.insert(service.to_string());
    }

    fn startable(&self) -> Option<&String> {
        let is_full = self.in_flight.len() >= limits::DELIVERY_WORKERS_MAX;
        self.queued.iter().take_while(|_| !is_full).find(|service| self.has_worker_for(service))
    }

    pub fn has_startable(&self) -> bool {
        self.startable().is_some()
    }

    /// Removes and returns a waiting destination for which there is a worker.
    pub fn next_startable(&mut self) -> Option<DestinationId> {
        let name = self.startable()?.clone();
        let service = self.services.get_mut(&name)?;
        let later = service.waiting.range(service.last_turn..).find(|id| **id != service.last_turn);
        let id = later.or(service.waiting.first()).copied()?;
        service.waiting.remove(&id);
        service.last_turn = id;
        if service.waiting.is_empty() {
            self.queued.remove(&name);
        }
        Some(id)
    }

    pub fn next_ticket(&mut self) -> u64 {
        self.last_ticket += 1;
        self.last_ticket
    }

    /// Takes a worker, and returns the ticket of its job.
    pub fn start(&mut self, service: &str, id: DestinationId) -> u64 {
        let ticket = self.next_ticket();
        self.services.entry(service.to_string()).or_default().in_flight += 1;
        self.in_flight.insert(ticket, (id, service.to_string()));
        ticket
    }

    pub fn finish(&mut self, ticket: u64) -> Option<DestinationId> {
        let (id, service) = self.in_flight.remove(&ticket)?;
        self.services.get_mut(&service)?.in_flight -= 1;
        Some(id)
    }

    /// Counts a result, and returns whether another server should try the service.
    pub fn needs_handover(&mut self, now: Tick, service: &str, result: &Result<(), DeliveryError>) -> bool {
        // Users choose the hosts below a wildcard, so idle ones must not accumulate.
        if self.services.len() > 2 * limits::DESTINATIONS_MAX {
            self.services.retain(|_, service| service.in_flight > 0 || !service.waiting.is_empty());
        }
        let service = self.services.entry(service.to_string()).or_default();
        service.failures = if matches!(result, Err(DeliveryError::Unreachable(_))) { service.failures + 1 } else { 0 };
        // Requests that were started together also fail together, before the handover is applied.
        let is_pending = service.handed_over.is_some_and(|at| now.since(at) < limits::DELIVERY_RECORD_INTERVAL);
        let is_due = service.failures >= limits::HANDOVER_FAILURES && !is_pending;
        if is_due {
            (service.failures, service.handed_over) = (0, Some(now));
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_gets_no_more_requests_at_once_than_it_allows() {
        let mut workers = Workers::default();
        let mut start = |service, concurrency, id| {
            workers.admit(service, concurrency, DestinationId(id)).then(|| workers.start(service, DestinationId(id)))
        };
        assert_eq!([1, 2, 3].map(|id| start("limited", Some(2), id)), [Some(1), Some(2), None]);
        assert_eq!([4, 5, 6].map(|id| start("other", None, id)), [Some(3), Some(4), Some(5)]);
        assert!(!workers.has_startable());
        workers.finish(1);
        assert_eq!(workers.next_startable(), Some(DestinationId(3)));
    }
}
