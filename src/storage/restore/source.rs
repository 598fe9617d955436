//! What a restore reads: a backup, or the data directory of a stopped server. Neither is modified.

use std::fs::File;
use std::path::Path;

use super::Plan;
use super::error::RestoreError;
use crate::chat::cluster::time_resets::TimeResets;
use crate::consensus::message::Entry;
use crate::model::AuthMode;
use crate::storage::backup::{Backup, BackupError, is_backup};
use crate::storage::log::data_directory::unfinished::check_finished;
use crate::storage::log::data_directory::{DirError, lock_for_reading, read_identity};
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::maintenance::offline::OfflineDirectory;
use crate::storage::maintenance::offline::stored_log::{Base, LogError, StoredLog};
use crate::storage::maintenance::replay::Replay;
use crate::types::LogIndex;

type Entries<'a> = Box<dyn Iterator<Item = Result<Entry, RestoreError>> + 'a>;

#[derive(Debug)]
pub(super) enum Source {
    Backup {
        backup: Box<Backup>,
        /// Why the copy of the manifest is used.
        problem: Option<String>,
    },
    Directory {
        log: Box<StoredLog<ReadOnlyDisk>>,
        /// Keeps a server from starting on the directory. A copy may have no lock file.
        _lock: Option<File>,
    },
}

/// The last state that a source holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SourceEnd {
    pub index: LogIndex,
    /// Unix time in milliseconds.
    pub time_ms: u64,
    /// The number of messages ever posted.
    pub messages: u64,
    pub auth: AuthMode,
    pub time_resets: TimeResets,
    /// Why the entries after `index` cannot be read, if there are any.
    pub problem: Option<String>,
}

impl Source {
    pub fn open(plan: &Plan<'_>) -> Result<Source, RestoreError> {
        let Plan { source: path, skips_corrupt, .. } = *plan;
        std::fs::read_dir(path).map_err(|error| RestoreError::Source(error.to_string()))?;
        if !is_backup(path) {
            let may_run = plan.is_dry_run && plan.takes_over;
            let (offline, lock) = Source::open_directory(path, may_run).map_err(RestoreError::Source)?;
            let log = StoredLog::open_with(&offline, skips_corrupt).map_err(log_error)?;
            return Ok(Source::Directory { log: log.into(), _lock: lock });
        }
        match Backup::open(path) {
            Err(error @ BackupError::Corrupt { .. }) => match Backup::open_by_copy(path) {
                Ok(backup) if skips_corrupt => {
                    Ok(Source::Backup { backup: backup.into(), problem: Some(error.to_string()) })
                }
                Ok(_) => Err(error.into()),
                Err(_) => Err(RestoreError::Source(error.to_string())),
            },
            opened => Ok(Source::Backup { backup: opened?.into(), problem: None }),
        }
    }

    fn open_directory(path: &Path, may_run: bool) -> Result<(OfflineDirectory<ReadOnlyDisk>, Option<File>), String> {
        let describe = |error| match error {
            DirError::Taken { .. } => "a server is using this data directory; stop it first".to_owned(),
            other => other.to_string(),
        };
        let lock = if may_run { None } else { lock_for_reading(path).map_err(describe)? };
        check_finished(path).map_err(describe)?;
        let disk = ReadOnlyDisk::new(path);
        let identity = read_identity(&disk, path).map_err(describe)?.ok_or_else(|| {
            "neither a backup, which has a file `manifest`, nor one server's data directory, which has a file \
             `identity`"
                .to_owned()
        })?;
        Ok((OfflineDirectory { disk, identity }, lock))
    }

    /// Replays the source to its end, or as far as it is readable. Must precede [`Source::select`].
    pub fn end(&mut self) -> SourceEnd {
        let base = match self {
            Source::Backup { backup, .. } => match backup.checkpoint(None) {
                Ok(None) | Err(_) => backup.base().map_err(RestoreError::from),
                Ok(newest) => Ok(newest),
            },
            Source::Directory { log, .. } => log.newest_base().map_err(log_error),
        };
        let mut replay = Replay::new();
        let replayed = base.and_then(|base| {
            replay = Replay::from_base(base);
            let mut entries = self.entries_after(replay.at.index);
            entries
                .try_for_each(|entry| replay.apply_unindexed(&entry?).map_err(|error| RestoreError::Source(error.text)))
        });
        let problem = match replayed {
            Err(RestoreError::Source(problem) | RestoreError::Corrupt { problem, .. }) => Some(problem),
            _ => None,
        };
        let Replay { state, at, .. } = replay;
        let (time_ms, messages, auth) = (state.clock().time_ms, state.messages(), state.auth());
        SourceEnd {
            index: at.index,
            time_ms,
            messages,
            auth,
            time_resets: state.cluster().time_resets().clone(),
            problem,
        }
    }

    /// Selects the generation of a backup that has the history up to `until_ms`.
    pub fn select(&mut self, until_ms: Option<u64>) -> Result<(), RestoreError> {
        let (Source::Backup { backup, .. }, Some(until_ms)) = (self, until_ms) else { return Ok(()) };
        match backup.select(until_ms) {
            // The generation with the corrupt base stays selected, and loading that reports it.
            Err(BackupError::Corrupt { .. }) => Ok(()),
            selected => Ok(selected?),
        }
    }

    /// Loads the oldest state that includes the entry `covered`, or else the one that precedes all history.
    pub fn base(&mut self, covered: Option<LogIndex>) -> Result<Base, RestoreError> {
        match (self, covered) {
            (Source::Backup { backup, .. }, None) => Ok(backup.base()?),
            (Source::Backup { backup, .. }, Some(index)) => match backup.checkpoint(covered)? {
                None => Err(RestoreError::corrupt(format!("no readable checkpoint covers entry {index}"))),
                found => Ok(found),
            },
            (Source::Directory { log, .. }, None) => log.oldest_base().map_err(log_error),
            (Source::Directory { log, .. }, Some(index)) => log.base_from(index).map_err(log_error),
        }
    }

    /// Returns the oldest checkpoint after which a log of `bytes` takes at most `bytes_max`, or else the newest. Returns `None`
    /// if the whole log fits.
    pub fn checkpoint_that_fits(&self, bytes: u64, bytes_max: u64) -> Result<Option<LogIndex>, RestoreError> {
        let Source::Directory { log, .. } = self else { return Ok(None) };
        if bytes <= bytes_max {
            return Ok(None);
        }
        let payload_after =
            |index| self.entries_after(index).try_fold(0, |sum, it| it.map(|it| sum + it.payload.len() as u128));
        let (total, checkpoints) = (payload_after(log.base().index)?, log.digests());
        for (index, _) in &checkpoints {
            // The indexes grow with the payload.
            if payload_after(*index)? * u128::from(bytes) <= total * u128::from(bytes_max) {
                return Ok(Some(*index));
            }
        }
        Ok(checkpoints.last().map(|(index, _)| *index))
    }

    /// Returns the entries after a base that ends with the entry `index`.
    pub fn entries_after(&self, index: LogIndex) -> Entries<'_> {
        match self {
            Source::Backup { backup, .. } => Box::new(backup.entries_after(index).map(|entry| Ok(entry?))),
            Source::Directory { log, .. } => Box::new(log.entries_after(index).map(|entry| entry.map_err(log_error))),
        }
    }

    pub fn last(&self) -> LogIndex {
        match self {
            Source::Backup { backup, .. } => backup.end().index,
            Source::Directory { log, .. } => log.last(),
        }
    }

    /// Returns the digests that the original state had at some entries, in ascending order.
    pub fn digests(&self) -> Vec<(LogIndex, u64)> {
        match self {
            Source::Backup { backup, .. } => vec![(backup.end().index, backup.end().digest)],
            Source::Directory { log, .. } => log.digests(),
        }
    }

    /// Returns the corruption that did not prevent the restore.
    pub fn into_problems(self) -> Vec<String> {
        match self {
            Source::Backup { problem, .. } => problem.into_iter().collect(),
            Source::Directory { log, .. } => log.problems,
        }
    }
}

fn log_error(error: LogError) -> RestoreError {
    match error {
        LogError::Corrupt(_) => RestoreError::corrupt(error.into()),
        LogError::Other(text) => RestoreError::Source(text),
    }
}
