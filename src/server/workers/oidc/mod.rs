//! The threads that call the identity provider. The first login spawns them, and nothing else contacts the provider.

mod claims;
mod client_auth;
mod diagnosis;
mod provider;
pub(crate) mod signature;
#[cfg(test)]
mod tests;
mod transport;

use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded};

use crate::config::Config;
use crate::limits;
use crate::model::ErrorCode;
use crate::node::interface::{ProviderError, ProviderJob, ProviderReport};
use crate::util::text::truncate::shorten;
use provider::Provider;

/// The cluster's time, which goes on while a job waits and runs.
#[derive(Clone, Copy)]
struct JobClock {
    started: Instant,
    started_ms: u64,
}

impl JobClock {
    fn now_ms(self) -> u64 {
        self.started_ms.saturating_add(self.started.elapsed().as_millis() as u64)
    }
}

type Task = (u64, ProviderJob, Arc<Provider>, JobClock);
type Channel<T> = (Sender<T>, Receiver<T>);

/// The event loop's handle to the threads. The node has no more jobs in flight than the channels hold.
pub(in crate::server) struct ProviderWorkers {
    provider: Option<Arc<Provider>>,
    tasks: Channel<Task>,
    reports: Channel<(u64, ProviderReport)>,
    notify: Arc<dyn Fn() + Send + Sync>,
    threads: usize,
    /// When a failure was last logged. Any client can cause one.
    logged: Option<Instant>,
}

impl ProviderWorkers {
    /// `notify` is called whenever a report is ready.
    pub fn new(config: &Config, notify: Arc<dyn Fn() + Send + Sync>) -> ProviderWorkers {
        let (tasks, reports) = (bounded(limits::PROVIDER_JOBS_MAX), bounded(limits::PROVIDER_JOBS_MAX));
        ProviderWorkers {
            provider: Provider::of(config).map(Arc::new),
            tasks,
            reports,
            notify,
            threads: 0,
            logged: None,
        }
    }

    pub fn set_config(&mut self, config: &Config) {
        self.provider = Provider::of(config).map(Arc::new);
    }

    /// `now_ms` is the cluster's time in Unix milliseconds.
    pub fn push(&mut self, id: u64, job: ProviderJob, now_ms: u64) {
        let clock = JobClock { started: Instant::now(), started_ms: now_ms };
        let queued = self.spawn().and_then(|()| {
            let provider = self.provider.clone().ok_or_else(|| failure("this server has no [oidc] section"))?;
            self.tasks.0.try_send((id, job, provider, clock)).map_err(|_| unavailable("too many logins are waiting"))
        });
        if let Err(error) = queued {
            let _ = self.reports.0.try_send((id, ProviderReport::Failed(error)));
            (self.notify)();
        }
    }

    fn spawn(&mut self) -> Result<(), ProviderError> {
        while self.threads < limits::PROVIDER_THREADS {
            let (tasks, reports, notify) = (self.tasks.1.clone(), self.reports.0.clone(), Arc::clone(&self.notify));
            let work = move || {
                for (id, job, provider, clock) in tasks {
                    let _ = reports.send((id, run(job, &provider, clock).unwrap_or_else(ProviderReport::Failed)));
                    notify();
                }
            };
            let spawned = std::thread::Builder::new().name("oidc".to_string()).spawn(work);
            spawned.map_err(|error| failure(format!("cannot spawn thread: {error}")))?;
            self.threads += 1;
        }
        Ok(())
    }

    pub fn next_report(&mut self) -> Option<(u64, ProviderReport)> {
        let (id, report) = self.reports.1.try_recv().ok()?;
        if let ProviderReport::Failed(ProviderError(_, text)) | ProviderReport::UserInfoFailed(ProviderError(_, text)) =
            &report
            && self.logged.is_none_or(|at| at.elapsed() >= Duration::from_micros(limits::PROVIDER_LOG_INTERVAL.0))
        {
            self.logged = Some(Instant::now());
            log::warn!("single sign-on failed: {text}");
        }
        Some((id, report))
    }
}

fn run(job: ProviderJob, provider: &Provider, clock: JobClock) -> Result<ProviderReport, ProviderError> {
    if clock.started.elapsed() >= Duration::from_micros(limits::PROVIDER_TIMEOUT.0) {
        return Err(unavailable("earlier logins are still waiting for it"));
    }
    Ok(match job {
        ProviderJob::Authorize(flow) => {
            let endpoints = provider.endpoints(limits::PROVIDER_REFRESH_INTERVAL)?;
            ProviderReport::Redirect { url: provider.authorization_url(&endpoints, &flow), state: flow.state }
        }
        ProviderJob::Redeem { flow, code, iss } => provider.redeem(&flow, (&code.0, iss.as_deref()), clock)?,
        ProviderJob::Test(addresses) => ProviderReport::Checks(diagnosis::run(provider, &addresses, clock)),
    })
}

/// Returns the error for a wrong setting, or for a response that must not be trusted.
fn failure(text: impl Into<String>) -> ProviderError {
    ProviderError(ErrorCode::SsoFailed, text.into())
}

/// Returns the error for a fault that `test-sso` also finds. It alerts the administrators, so no client must be able to cause it.
fn misconfigured(text: String) -> ProviderError {
    ProviderError(ErrorCode::SsoMisconfigured, text)
}

fn unavailable(cause: &str) -> ProviderError {
    ProviderError(ErrorCode::ProviderUnavailable, format!("the identity provider is unavailable: {cause}"))
}

/// Quotes text that the provider or a browser has sent, without control characters.
fn quote(text: &str) -> String {
    format!("{:?}", shorten(text, limits::PROVIDER_QUOTE_BYTES_MAX))
}
