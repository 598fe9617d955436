//! The scheduled backups and verifications whose last run has failed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::{BackupJob, BackupResult};

/// The order of fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub cause: String,
    /// The log age at which it was last recorded.
    age_ms: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct FailedBackups(BTreeMap<BackupJob, Failure>);

impl BackupResult {
    pub(crate) fn is_valid(&self) -> bool {
        self.failure.iter().chain([&self.job.host]).all(|text| text.len() <= limits::BACKUP_REPORT_BYTES_MAX)
    }
}

impl FailedBackups {
    pub fn all(&self) -> impl Iterator<Item = (&BackupJob, &Failure)> {
        self.0.iter()
    }

    /// Returns whether recording a result would change anything that matters.
    pub fn is_news(&self, result: &BackupResult, age_ms: u64) -> bool {
        let is_recent = |known: &Failure| age_ms.saturating_sub(known.age_ms) < limits::BACKUP_FAILURE_REFRESH.as_ms();
        match &result.failure {
            Some(cause) => !self.0.get(&result.job).is_some_and(|known| known.cause == *cause && is_recent(known)),
            None => self.0.iter().any(|(job, failure)| ends(&result.job, job, failure, age_ms)),
        }
    }

    pub(in crate::chat) fn record(&mut self, result: &BackupResult, age_ms: u64) {
        let Some(cause) = result.failure.clone() else {
            return self.0.retain(|job, failure| !ends(&result.job, job, failure, age_ms));
        };
        self.0.remove(&result.job);
        if self.0.len() >= limits::FAILED_BACKUPS_MAX {
            let oldest = self.0.iter().min_by_key(|(_, failure)| failure.age_ms).map(|(job, _)| job.clone());
            self.0.retain(|job, _| Some(job) != oldest.as_ref());
        }
        self.restore(result.job.clone(), Failure { cause, age_ms });
    }

    /// Returns false if the entry is invalid, repeated or does not fit.
    pub(super) fn restore(&mut self, job: BackupJob, failure: Failure) -> bool {
        let is_valid = job.host.len().max(failure.cause.len()) <= limits::BACKUP_REPORT_BYTES_MAX;
        is_valid && self.0.len() < limits::FAILED_BACKUPS_MAX && self.0.insert(job, failure).is_none()
    }
}

/// Returns whether a job's success ends a failure. That of another machine ends too once it is not repeated any more, because
/// the job has moved.
fn ends(succeeded: &BackupJob, failed: &BackupJob, failure: &Failure, age_ms: u64) -> bool {
    let is_abandoned = age_ms.saturating_sub(failure.age_ms) >= limits::BACKUP_JOB_ABANDONED.as_ms();
    succeeded == failed || (succeeded.kind == failed.kind && is_abandoned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::BackupJobKind::{self, Create, Verify};

    const HOUR_MS: u64 = 3_600_000;

    fn result(kind: BackupJobKind, host: &str, failure: Option<&str>) -> BackupResult {
        BackupResult { job: BackupJob { kind, host: host.into() }, failure: failure.map(Into::into) }
    }

    #[test]
    fn a_failure_ends_with_its_own_success_or_once_the_job_has_moved() {
        let mut failed = FailedBackups::default();
        let mut run = |hour: u64, result: BackupResult| {
            if failed.is_news(&result, hour * HOUR_MS) {
                failed.record(&result, hour * HOUR_MS);
            }
            assert!(!failed.is_news(&result, hour * HOUR_MS));
            Vec::from_iter(failed.all().map(|(job, _)| (job.kind, job.host.clone())))
        };
        run(0, result(Verify, "a", Some("corrupt")));
        for hour in 0..50 {
            run(hour, result(Create, "a", Some("full")));
            assert_eq!(run(hour, result(Create, "b", None)).len(), 2);
        }
        assert_eq!(run(80, result(Create, "b", None)), [(Verify, "a".to_string())]);
        assert_eq!(run(80, result(Verify, "a", None)), []);
        (0..100).for_each(|host| drop(run(81 + host, result(Create, &host.to_string(), Some("full")))));
        assert_eq!(run(200, result(Verify, "a", None)).len(), limits::FAILED_BACKUPS_MAX);
    }
}
