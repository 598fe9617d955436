//! Writes a log into an empty data directory, with the index files, search indexes and checkpoints that a server would
//! have built. Memory use does not depend on the length of the log.

use std::io;

use super::progress::BuildError;
use super::replay::{Replay, ReplayError};
use super::worker::MaintenanceWorker;
use crate::chat::State;
use crate::config::LogConfig;
use crate::consensus::message::{Entry, HardState, LogPosition};
use crate::limits;
use crate::protocol::wire::checkpoint::TransferHeader;
use crate::storage::log::checkpoint::Checkpoints;
use crate::storage::log::disk::Disk;
use crate::storage::log::recovery::{LogOptions, OpenError};
use crate::storage::log::writer::Log;
use crate::storage::log::{Append, Record};
use crate::types::{AppendId, DirectoryId, GroupId, Lsn, Term};

const ROOT: GroupId = GroupId::ROOT;

/// Why an entry was not imported.
#[derive(Debug)]
pub(crate) enum ImportError {
    /// The entry cannot be applied, for this reason.
    Invalid(ReplayError),
    Io(io::Error),
}

impl From<io::Error> for ImportError {
    fn from(error: io::Error) -> ImportError {
        ImportError::Io(error)
    }
}

/// A log that is being written. All its entries count as committed.
#[derive(Debug)]
pub(crate) struct Import<D: Disk> {
    log: Log<D>,
    worker: MaintenanceWorker<D>,
    replay: Replay,
    /// The term of the last hard state that was written.
    term: Term,
    /// The end of the log when the last checkpoint was written.
    checkpointed: Lsn,
}

impl<D: Disk> Import<D> {
    /// Starts a log after the checkpoint `base`, or at entry 1.
    pub fn new(
        disk: D,
        directory: DirectoryId,
        config: &LogConfig,
        base: Option<(TransferHeader, State)>,
    ) -> io::Result<Import<D>> {
        let options =
            LogOptions { segment_size: config.segment_size, groups: vec![ROOT], reached: Lsn(0), checkpoint: None };
        let opened = Log::open(disk.clone(), directory, &options).map_err(|error| match error {
            OpenError::Io { error, .. } => error,
            other => io::Error::other(other),
        })?;
        let checkpoints = Checkpoints::open(disk.clone(), directory)?;
        let worker = MaintenanceWorker::new(disk, directory, opened.log.index(), opened.reader, checkpoints);
        let mut import = Import { log: opened.log, worker, replay: Replay::new(), term: Term(0), checkpointed: Lsn(0) };
        // A backup can span thousands of expired boundaries.
        import.log.rolls_at_boundaries = false;
        if let Some((head, state)) = base {
            import.replay = Replay::at(&head, state, head.at.index, Vec::new());
            import.checkpoint(true)?;
            import.write(Record::Base { group: ROOT, at: head.at, chain: head.chain, members: head.members }, 0)?;
            import.worker.remove_obsolete()?;
        }
        Ok(import)
    }

    pub fn state(&self) -> &State {
        &self.replay.state
    }

    pub fn last(&self) -> LogPosition {
        self.replay.at
    }

    /// Applies and appends the next entry.
    pub fn push(&mut self, entry: Entry) -> Result<(), ImportError> {
        let (events, segment) = (self.replay.pending.len(), self.log.segment());
        self.replay.apply(&entry).map_err(ImportError::Invalid)?;
        let record = Record::Entry { group: ROOT, entry, chain: self.replay.chain };
        self.write(record, self.replay.pending.len() - events)?;
        if self.log.segment() != segment {
            self.index_full_segments()?;
            // Retention trims only at checkpoints, so old entries need some too.
            let size = self.worker.checkpoints.list().last().map_or(0, |info| info.id.bytes);
            if self.log.end().0 - self.checkpointed.0 >= size * limits::IMPORT_LOG_BYTES_PER_CHECKPOINT_BYTE {
                self.checkpoint(false)?;
            }
        }
        Ok(())
    }

    /// Ends the current segment if the history had a retention age. Only a full segment can be erased in part.
    pub fn end_history(&mut self) -> io::Result<()> {
        if self.state().cluster().retention().boundaries.is_empty() { Ok(()) } else { self.log.roll() }
    }

    /// Makes everything durable, and returns the end of the log. A server that opens it has nothing to replay.
    pub fn finish(mut self) -> io::Result<Lsn> {
        self.log.seal()?;
        self.log.close()?;
        self.index_full_segments()?;
        if self.worker.checkpoints.list().last().is_none_or(|info| info.id.at != self.replay.at) {
            self.checkpoint(false)?;
        }
        while self.worker.build_search_index()? {}
        Ok(self.log.end())
    }

    /// Appends the record that takes the log to the position of the replay.
    fn write(&mut self, record: Record, events: usize) -> io::Result<()> {
        let LogPosition { term, index } = self.replay.at;
        let is_new_term = std::mem::replace(&mut self.term, term) != term;
        let state = Record::State { group: ROOT, state: HardState { term, ..HardState::default() } };
        let records = is_new_term.then_some(state).into_iter().chain([record]).collect();
        self.log.append(&Append {
            id: AppendId(index.0),
            records,
            commits: vec![(ROOT, index)],
            sync: false,
            items: events,
        })
    }

    fn index_full_segments(&mut self) -> io::Result<()> {
        self.log.flush()?;
        while self.worker.index_segment(&mut self.replay)? {}
        Ok(())
    }

    fn checkpoint(&mut self, begins: bool) -> io::Result<()> {
        self.worker.write_checkpoint(&self.replay, begins).map_err(|error| match error {
            BuildError::Unavailable(reason) => io::Error::other(reason),
            BuildError::Io(error) => error,
        })?;
        while self.worker.next_report().is_some() {}
        self.checkpointed = self.log.end();
        Ok(())
    }
}
