//! What a restore reads: a backup, or the data directory of a stopped server. Neither is modified.

use std::fs::File;
use std::path::Path;

use crate::chat::time_resets::TimeResets;
use crate::consensus::message::Entry;
use crate::model::AuthMode;
use crate::storage::backup::{Backup, is_backup};
use crate::storage::log::data_directory::unfinished::check_finished;
use crate::storage::log::data_directory::{DirError, lock_for_reading, read_identity};
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::maintenance::offline::OfflineDirectory;
use crate::storage::maintenance::offline::stored_log::{Base, StoredLog};
use crate::storage::maintenance::replay::Replay;
use crate::types::LogIndex;

type Entries<'a> = Box<dyn Iterator<Item = Result<Entry, String>> + 'a>;

#[derive(Debug)]
pub(super) enum Source {
    Backup(Box<Backup>),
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
    pub fn open(path: &Path) -> Result<Source, String> {
        std::fs::read_dir(path).map_err(|error| error.to_string())?;
        if is_backup(path) {
            return Ok(Source::Backup(Backup::open(path).map_err(|error| error.to_string())?.into()));
        }
        let describe = |error| match error {
            DirError::Taken { .. } => "a server is using this data directory; stop it first".to_owned(),
            other => other.to_string(),
        };
        let lock = lock_for_reading(path).map_err(describe)?;
        check_finished(path).map_err(describe)?;
        let disk = ReadOnlyDisk::new(path);
        let identity = read_identity(&disk, path).map_err(describe)?.ok_or_else(|| {
            "neither a backup, which has a file `manifest`, nor one server's data directory, which has a file \
             `identity`"
                .to_owned()
        })?;
        Ok(Source::Directory { log: StoredLog::open(&OfflineDirectory { disk, identity })?.into(), _lock: lock })
    }

    /// Replays the source to its end, or as far as it is readable. Must precede [`Source::start`].
    pub fn end(&mut self) -> SourceEnd {
        let base = match self {
            Source::Backup(backup) => backup.base().map_err(|error| error.to_string()),
            Source::Directory { log, .. } => log.newest_base(),
        };
        let mut replay = Replay::new();
        let replayed = base.and_then(|base| {
            replay = Replay::from_base(base);
            self.entries_after(replay.at.index).try_for_each(|entry| replay.apply_unindexed(&entry?))
        });
        let Replay { state, at, .. } = replay;
        let (time_ms, messages, auth) = (state.clock().time_ms, state.messages(), state.auth());
        SourceEnd {
            index: at.index,
            time_ms,
            messages,
            auth,
            time_resets: state.time_resets().clone(),
            problem: replayed.err(),
        }
    }

    /// Loads the state from which to copy the history up to `until_ms`.
    pub fn start(&mut self, until_ms: Option<u64>) -> Result<Base, String> {
        match self {
            Source::Backup(backup) => {
                let selected = until_ms.map_or(Ok(()), |until_ms| backup.select(until_ms));
                selected.and_then(|()| backup.base()).map_err(|error| error.to_string())
            }
            Source::Directory { log, .. } => log.oldest_base(),
        }
    }

    /// Returns the entries after a base that ends with the entry `index`.
    pub fn entries_after(&self, index: LogIndex) -> Entries<'_> {
        match self {
            Source::Backup(backup) => Box::new(backup.entries().map(|entry| entry.map_err(|error| error.to_string()))),
            Source::Directory { log, .. } => Box::new(log.entries_after(index)),
        }
    }

    pub fn last(&self) -> LogIndex {
        match self {
            Source::Backup(backup) => backup.end().index,
            Source::Directory { log, .. } => log.last(),
        }
    }

    /// Returns the digests that the original state had at some entries, in ascending order.
    pub fn digests(&self) -> Vec<(LogIndex, u64)> {
        match self {
            Source::Backup(backup) => vec![(backup.end().index, backup.end().digest)],
            Source::Directory { log, .. } => log.digests(),
        }
    }

    /// Returns the corruption that did not prevent the restore.
    pub fn into_problems(self) -> Vec<String> {
        match self {
            Source::Backup(_) => Vec::new(),
            Source::Directory { log, .. } => log.problems,
        }
    }
}
