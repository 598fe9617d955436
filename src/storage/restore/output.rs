//! Where a restore puts the entries.

use std::io;

use crate::chat::State;
use crate::config::LogConfig;
use crate::consensus::message::{Entry, LogPosition};
use crate::storage::log::data_directory::unfinished::UnfinishedDirectory;
use crate::storage::log::disk::RealDisk;
use crate::storage::maintenance::import::{Import, ImportError};
use crate::storage::maintenance::offline::stored_log::Base;
use crate::storage::maintenance::replay::Replay;

pub(super) enum Output {
    Written(Box<Import<RealDisk>>),
    /// A dry run only applies them.
    Discarded(Box<Replay>),
}

impl Output {
    pub fn new(target: Option<&UnfinishedDirectory>, config: &LogConfig, base: Base) -> io::Result<Output> {
        Ok(match target {
            Some(target) => Output::Written(Import::new(target.disk.clone(), target.id, config, base)?.into()),
            None => Output::Discarded(Replay::from_base(base).into()),
        })
    }

    pub fn state(&self) -> &State {
        match self {
            Output::Written(import) => import.state(),
            Output::Discarded(replay) => &replay.state,
        }
    }

    pub fn last(&self) -> LogPosition {
        match self {
            Output::Written(import) => import.last(),
            Output::Discarded(replay) => replay.at,
        }
    }

    pub fn push(&mut self, entry: Entry) -> Result<(), ImportError> {
        match self {
            Output::Written(import) => import.push(entry),
            Output::Discarded(replay) => replay.apply_unindexed(&entry).map_err(ImportError::Invalid),
        }
    }
}
