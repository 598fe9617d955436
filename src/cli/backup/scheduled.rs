//! Tells the cluster the result of a scheduled run, because no one reads that run's output.

use std::path::Path;
use std::time::Duration;

use super::create::{RECORD_POLLS, find_servers};
use super::{Failure, warn};
use crate::client::target::ChannelTarget;
use crate::limits;
use crate::model::{
    BackupJob, BackupJobKind, BackupResult, ErrorCode, OperatorReport, ReportContent, Request, Response,
};
use crate::util::machine;
use crate::util::text::truncate::shorten;

/// Where a scheduled run reports.
pub(super) struct Reporter<'a> {
    pub config: Option<&'a Path>,
    /// The values of `--server`.
    pub servers: &'a [String],
}

impl Reporter<'_> {
    /// Tries each server once, because the next run reports again.
    pub fn report(&self, kind: BackupJobKind, result: &Result<(), Failure>) {
        let bounded = |text: &str| shorten(text, limits::BACKUP_REPORT_BYTES_MAX);
        let job = BackupJob { kind, host: bounded(&machine::hostname()) };
        let failure = result.as_ref().err().map(|failure| bounded(&failure.text));
        let report = OperatorReport(ReportContent::Backup(BackupResult { job, failure }));
        let request = Request::Report { id: 1, report: report.into() };
        let sent = find_servers(self.config, self.servers).map_err(|error| error.0).and_then(|target| {
            let mut attempts = target.addresses.iter().map(|address| send(&target, address, &request));
            let first = attempts.next().unwrap_or(Ok(()));
            first.or_else(|cause| attempts.find(Result::is_ok).unwrap_or(Err(cause)))
        });
        if let (Err(cause), Err(_)) = (sent, result) {
            warn(&format!("the cluster's health does not show this failure: {cause}"));
        }
    }
}

fn send(target: &ChannelTarget, address: &str, request: &Request) -> Result<(), String> {
    let timeout = Duration::from_micros(limits::STANDING_STEP_TIMEOUT.0);
    let mut channel = target.connect(address, timeout).map_err(|error| format!("{address}: {error}"))?;
    for _ in 0..RECORD_POLLS.0 {
        match channel.send(request).and_then(|()| channel.receive()).map_err(|error| format!("{address}: {error}"))? {
            Response::Done { .. } => return Ok(()),
            Response::Refused { code: ErrorCode::Busy, .. } => std::thread::sleep(RECORD_POLLS.1),
            Response::Refused { code: ErrorCode::NotYet, text, .. } => return Err(text),
            _ => return Err(format!("{address}: the server runs an older release")),
        }
    }
    Err(format!("{address}: the server has no quorum"))
}
