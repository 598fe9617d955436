//! The threads that send push messages and webhooks. They are spawned on demand, and the node limits how many are busy.

mod client;
mod outage_file;
mod reply;
#[cfg(test)]
mod sample;
mod vapid;
mod web_push;
mod webhook;

use std::sync::Arc;
use std::thread;

use crossbeam_channel::{Receiver, Sender, bounded};
use ring::rand::SystemRandom;

use crate::config::{DeliveryConfig, Endpoint};
use crate::limits;
use crate::model::{Address, DeliveryError, DeliveryJob, DeliveryReport, Notification, Subject, TakeLinkKey};
use client::{Client, Post};
pub(in crate::server) use outage_file::OutageFile;
use reply::Acceptance;
#[cfg(feature = "internals")]
pub(crate) use reply::Reply;

/// Besides the jobs for destinations, the node has at most four for the operator, and two for the keys.
const JOBS_MAX: usize = limits::DELIVERY_WORKERS_MAX + 8;

/// A job, with the configuration and the cluster's time in Unix milliseconds.
type Task = (DeliveryJob, Arc<Client>, u64);

/// The event loop's handle to the threads.
pub(in crate::server) struct DeliveryWorkers {
    client: Arc<Client>,
    outage: OutageFile,
    tasks: (Sender<Task>, Receiver<Task>),
    reports: (Sender<Option<DeliveryReport>>, Receiver<Option<DeliveryReport>>),
    notify: Arc<dyn Fn() + Send + Sync>,
    threads: usize,
    busy: usize,
}

impl DeliveryWorkers {
    /// `notify` is called whenever a report is ready.
    pub fn new(config: &DeliveryConfig, outage: OutageFile, notify: Arc<dyn Fn() + Send + Sync>) -> DeliveryWorkers {
        let client = Arc::new(Client::new(config.clone()));
        DeliveryWorkers {
            client,
            outage,
            tasks: bounded(JOBS_MAX),
            reports: bounded(JOBS_MAX),
            notify,
            threads: 0,
            busy: 0,
        }
    }

    pub fn set_config(&mut self, config: &DeliveryConfig) {
        if self.client.config != *config {
            self.client = Arc::new(Client::new(config.clone()));
        }
    }

    /// Starts a job at once, or reports that it has failed. It never waits in a queue, where its reader could lose access.
    pub fn push(&mut self, job: DeliveryJob, now_ms: u64) {
        self.busy += 1;
        match (if self.busy > self.threads { self.spawn() } else { Ok(()) }, job) {
            (Ok(()), job) => drop(self.tasks.0.try_send((job, Arc::clone(&self.client), now_ms))),
            (Err(error), job) => {
                let error = Err(DeliveryError::Unreachable(format!("cannot spawn delivery thread: {error}")));
                let ticket = if let DeliveryJob::Send(ticket, _) = job { Some(ticket) } else { None };
                let _ = self.reports.0.try_send(ticket.map(|ticket| DeliveryReport::Sent(ticket, error)));
                (self.notify)();
            }
        }
    }

    fn spawn(&mut self) -> std::io::Result<()> {
        let (tasks, reports, notify) = (self.tasks.1.clone(), self.reports.0.clone(), Arc::clone(&self.notify));
        let outage = self.outage.clone();
        thread::Builder::new().name("delivery".to_string()).spawn(move || {
            for (job, client, now_ms) in tasks {
                if reports.send(run(job, &client, &outage, now_ms)).is_err() {
                    return;
                }
                notify();
            }
        })?;
        self.threads += 1;
        Ok(())
    }

    pub fn next_report(&mut self) -> Option<DeliveryReport> {
        while self.busy > 0 {
            let report = self.reports.1.try_recv().ok()?;
            self.busy -= 1;
            if report.is_some() {
                return report;
            }
        }
        None
    }
}

fn run(job: DeliveryJob, client: &Client, outage: &OutageFile, now_ms: u64) -> Option<DeliveryReport> {
    match job {
        DeliveryJob::GenerateKey => vapid::generate_key(&SystemRandom::new())
            .inspect_err(|_| log::error!("cannot generate the key for Web Push: no random numbers"))
            .ok()
            .map(DeliveryReport::Key),
        DeliveryJob::GenerateTakeLinkKey => ring::rand::generate(&SystemRandom::new())
            .inspect_err(|_| log::error!("cannot generate the key for take links: no random numbers"))
            .ok()
            .map(|key| DeliveryReport::TakeLinkKey(TakeLinkKey(key.expose()))),
        DeliveryJob::Send(ticket, send) => {
            let (address, notification) = &*send;
            Some(match outage.track(notification, || deliver(client, address, notification, now_ms)) {
                Ok(Acceptance::Queued) => DeliveryReport::Queued(ticket),
                result => DeliveryReport::Sent(ticket, result.map(drop)),
            })
        }
    }
}

fn deliver(
    client: &Client,
    to: &Address,
    notification: &Notification,
    now_ms: u64,
) -> Result<Acceptance, DeliveryError> {
    let send = |notification: &Notification| send(client, to, notification, now_ms);
    let endpoint = if let Address::Webhook { endpoint, .. } = to { client.config.endpoint(endpoint) } else { None };
    let (rules, incident) = (endpoint.map(Endpoint::rules).unwrap_or_default(), &notification.incident);
    let replaced = (incident.replaces && rules.gets_resolved).then_some(Subject::Resolved);
    if let Some(subject) = replaced.or((incident.renews && rules.gets_withdrawn).then_some(Subject::Withdrawn)) {
        let end = Notification { id: format!("{}-end", notification.id), subject, ..notification.clone() };
        // A service may reject the end of an incident that it does not have.
        if let Err(error) = send(&end)
            && (error.is_throttled() || matches!(error, DeliveryError::Unreachable(_)))
        {
            return Err(error);
        }
    }
    send(notification)
}

fn send(client: &Client, to: &Address, notification: &Notification, now_ms: u64) -> Result<Acceptance, DeliveryError> {
    let reply = client.send(build(client, to, notification, now_ms / 1000)?, now_ms)?;
    match to {
        Address::Webhook { endpoint, recipient } | Address::NtfyRelay { endpoint, topic_url: recipient } => {
            client.config.endpoint(endpoint).map_or_else(|| reply.by_status(), |it| reply.by_rules(it, recipient))
        }
        Address::Push(..) => reply.by_status(),
    }
}

fn build(client: &Client, to: &Address, notification: &Notification, now: u64) -> Result<Post, DeliveryError> {
    let find = |name: &str| -> Result<&Endpoint, _> {
        client
            .config
            .endpoint(name)
            .ok_or_else(|| DeliveryError::Unreachable(format!("the endpoint {name} was removed")))
    };
    match to {
        Address::Webhook { endpoint, recipient } => Ok(webhook::signed(find(endpoint)?, recipient, notification, now)),
        Address::NtfyRelay { endpoint, topic_url } => Ok(webhook::relayed(find(endpoint)?, topic_url, notification)),
        Address::Push(subscription, key) => web_push::request(client, (subscription, key), notification, now),
    }
}
