//! `syncnetctl backup create`: connects to the servers in turn until the backup is complete and the cluster knows it.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Select, TryRecvError, bounded};

use super::connection::Connection;
use super::{Failure, Meter, add_redundancy, require_intact};
use crate::cli::commands::{EXIT_REJECTED, EXIT_UNREACHABLE, EXIT_USAGE};
use crate::client::operator_channel::ChannelError;
use crate::client::settings::{Environment, ExplicitSettings, SettingsError};
use crate::client::target::{ChannelTarget, Operator};
use crate::config::find_trusted_config;
use crate::limits;
use crate::model::{BackupRequest, BackupResponse, ErrorCode, Response};
use crate::storage::backup::{CopyError, Created, Run, WriteLock};
use crate::types::LogIndex;

/// How often, and at what interval, a server is asked whether it has applied the record of a backup.
pub(super) const RECORD_POLLS: (u32, Duration) = (50, Duration::from_millis(20));

/// The inputs of a run.
pub(super) struct Job<'a> {
    pub directory: &'a Path,
    pub config: Option<&'a Path>,
    /// The values of `--server`.
    pub servers: &'a [String],
    /// How long to keep trying without progress.
    pub timeout: Duration,
    /// Whether a run succeeds only if the whole backup passes verification.
    pub verifies: bool,
    /// Holds a message once a signal has arrived.
    pub stop: &'a Receiver<()>,
}

/// The result of a run that has added to the backup.
pub(super) struct Outcome {
    pub created: Created,
    /// Fails if the backup turned out to be corrupt.
    pub checked: Result<(), Failure>,
    /// Whether the cluster has recorded the success. `None` if the backup is corrupt or lacks a file, which is no success.
    pub recorded: Option<Result<(), Failure>>,
}

impl Job<'_> {
    /// Updates the backup.
    pub fn run(&self) -> Result<Outcome, Failure> {
        // Each run reads the files again, so that `--every` follows a change of the secret.
        let mut servers = Servers::load(self).map_err(|error| Failure { code: EXIT_USAGE, text: error.0 })?;
        let failure = |error| Failure::of(self.directory, &error);
        let lock = WriteLock::for_create(self.directory).map_err(failure)?;
        let mut run = Run::begin(lock.disk.clone()).map_err(failure)?;
        let mut meter = Meter::new("copying");
        let created = servers.try_each(|connection| {
            connection.negotiate().map_err(|text| Attempt::Retry { text, progressed: false })?;
            let before = run.progress();
            match run.copy(connection, &mut |done, total, unit| meter.show(done, total, unit)) {
                Ok(created) => Ok(created),
                Err(CopyError::Source(text)) => Err(Attempt::Retry { text, progressed: run.progress() > before }),
                Err(CopyError::Backup(error)) => Err(Attempt::Abort(failure(error))),
            }
        })?;
        drop((run, meter));
        let checked = self.check(lock);
        let report = || servers.try_each(|connection| record(connection, created.head.index));
        let recorded = (checked.is_ok() && created.unavailable.is_empty()).then(report);
        Ok(Outcome { created, checked, recorded })
    }

    /// Adds the redundancy, and verifies if requested. That can take long and is safe to abandon, so a signal does not wait
    /// for it.
    fn check(&self, lock: WriteLock) -> Result<(), Failure> {
        let (directory, verifies) = (self.directory.to_path_buf(), self.verifies);
        let (sender, result) = bounded(1);
        let work = move || {
            let added = add_redundancy(&directory, &lock);
            let checked = added.and_then(|()| if verifies { require_intact(&directory) } else { Ok(()) });
            drop(lock);
            let _ = sender.send(checked);
        };
        let failure = |text| Failure { code: EXIT_REJECTED, text };
        std::thread::Builder::new().spawn(work).map_err(|error| failure(format!("cannot spawn thread: {error}")))?;
        // This leaves the signal in its channel.
        let mut select = Select::new();
        select.recv(&result);
        select.recv(self.stop);
        loop {
            select.ready();
            match result.try_recv() {
                Err(TryRecvError::Empty) if !self.is_stopped() => {}
                received => return received.unwrap_or_else(|_| Err(failure("interrupted".to_owned()))),
            }
        }
    }

    pub fn is_stopped(&self) -> bool {
        !self.stop.is_empty()
    }
}

/// Returns the cluster that the values of `--config` and `--server` select.
pub(super) fn find_servers(config: Option<&Path>, servers: &[String]) -> Result<ChannelTarget, SettingsError> {
    let given = ExplicitSettings { servers: servers.to_vec(), ..ExplicitSettings::default() };
    // The configuration decides which cluster is meant, even if the user has logged in to another one.
    let config = find_trusted_config(config).map_err(SettingsError)?;
    Operator::resolve(&given, &Environment::from_process(), Some(&config))?.channel_target()
}

/// How an attempt at one server has failed.
enum Attempt {
    Retry { text: String, progressed: bool },
    Abort(Failure),
}

/// The servers to try, and what is needed to connect to them.
struct Servers<'a> {
    job: &'a Job<'a>,
    target: ChannelTarget,
    /// The next server to try comes first.
    addresses: Vec<String>,
}

impl<'a> Servers<'a> {
    fn load(job: &'a Job<'a>) -> Result<Servers<'a>, SettingsError> {
        let target = find_servers(job.config, job.servers)?;
        Ok(Servers { job, addresses: target.addresses.clone(), target })
    }

    /// Runs `attempt` at one server after the other, until it succeeds or has made no progress for too long.
    fn try_each<T>(
        &mut self,
        mut attempt: impl FnMut(&mut Connection<'_>) -> Result<T, Attempt>,
    ) -> Result<T, Failure> {
        let mut deadline = Instant::now() + self.job.timeout;
        // The latest error of each server since the last progress, and its cause if the server could not be used at all.
        let mut errors: BTreeMap<String, (String, Option<ChannelError>)> = BTreeMap::new();
        while let Some(address) = self.addresses.first().cloned() {
            let error = match self.connect(&address).map(|mut connection| attempt(&mut connection)) {
                Ok(Ok(result)) => return Ok(result),
                Ok(Err(Attempt::Abort(failure))) => return Err(failure),
                Ok(Err(Attempt::Retry { text, progressed })) => {
                    if progressed {
                        errors.clear();
                        deadline = Instant::now() + self.job.timeout;
                    }
                    (text, None)
                }
                Err(error) => (error.to_string(), Some(error)),
            };
            if self.job.is_stopped() {
                return Err(Failure { code: EXIT_REJECTED, text: "interrupted".to_owned() });
            }
            errors.insert(address, error);
            let is_permanent =
                |(_, cause): &(_, Option<ChannelError>)| cause.as_ref().is_some_and(|it| it.is_permanent());
            let has_tried_all = self.addresses.iter().all(|address| errors.contains_key(address));
            // Repeating a wrong secret would get this network throttled.
            self.addresses.rotate_left(1);
            self.addresses.retain(|address| !errors.get(address).is_some_and(is_permanent));
            if has_tried_all && Instant::now() >= deadline {
                break;
            }
            if has_tried_all && !self.addresses.is_empty() {
                std::thread::sleep(Duration::from_micros(limits::BACKUP_RETRY_DELAY.0));
            }
        }
        let is_wrong_secret = errors.values().any(|(_, cause)| *cause == Some(ChannelError::WrongSecret));
        let causes: Vec<String> = errors.iter().map(|(address, (text, _))| format!("{address}: {text}")).collect();
        Err(Failure {
            code: if is_wrong_secret { EXIT_REJECTED } else { EXIT_UNREACHABLE },
            text: format!("no server could complete the request: {}", causes.join("; ")),
        })
    }

    /// Connects to a server, and learns the other members from it.
    fn connect(&mut self, address: &str) -> Result<Connection<'a>, ChannelError> {
        let timeout = self.job.timeout.min(Duration::from_micros(limits::BACKUP_RESPONSE_TIMEOUT.0));
        let channel = self.target.connect(address, timeout)?;
        if let Some(Response::Welcome { servers, .. }) = channel.welcome() {
            for server in servers {
                if !self.addresses.contains(&server.address) {
                    self.addresses.push(server.address.clone());
                }
            }
        }
        Ok(Connection::new(channel, self.job.stop))
    }
}

/// Has the cluster record that the backup up to `index` has succeeded.
fn record(connection: &mut Connection<'_>, index: LogIndex) -> Result<(), Attempt> {
    let failed = |(code, text)| match code {
        Some(ErrorCode::NotYet) => Attempt::Abort(Failure { code: EXIT_REJECTED, text }),
        _ => Attempt::Retry { text, progressed: false },
    };
    connection.call(BackupRequest::Record { index }).map_err(failed)?;
    for _ in 0..RECORD_POLLS.0 {
        match connection.call(BackupRequest::Head).map_err(failed)? {
            BackupResponse::Head { recorded, .. } if recorded >= index => return Ok(()),
            _ => std::thread::sleep(RECORD_POLLS.1),
        }
    }
    Err(failed((None, "the record was not committed".to_owned())))
}
