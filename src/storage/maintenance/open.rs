//! Opens a data directory: loads the newest readable checkpoint, recovers the log after it, and creates the reader and
//! the maintenance worker. Corrupt files that are not essential are quarantined.

use std::io;

use super::progress::SearchIndexProgress;
use super::replay::{Replay, load};
use super::worker::MaintenanceWorker;
use crate::chat::State;
use crate::consensus::message::Recovered;
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::{CheckpointInfo, Checkpoints, DIR_NAME, file_name};
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::SharedIndex;
use crate::storage::log::reader::LogReader;
use crate::storage::log::recovery::{LogOptions, OpenError, RecoveryReport};
use crate::storage::log::writer::Log;
use crate::types::{DirectoryId, GroupId, LogIndex};

/// An open data directory.
#[derive(Debug)]
pub struct OpenedData<D: Disk> {
    pub log: Log<D>,
    pub reader: LogReader<D>,
    pub keeper: MaintenanceWorker<D>,
    pub recovered: Recovered,
    /// The state from the checkpoint. The node applies the log from there.
    pub state: State,
    pub report: RecoveryReport,
    /// Log messages about unreadable checkpoints.
    pub notes: Vec<String>,
}

impl<D: Disk> OpenedData<D> {
    /// Opens a data directory, initializing it if it is empty.
    ///
    /// # Errors
    /// Returns an [`OpenError`] if the directory cannot be opened. After an `Untrusted` or `Newer` error the directory
    /// is unchanged, except that unreadable checkpoints may have been quarantined.
    pub fn open(disk: D, directory: DirectoryId, options: LogOptions) -> Result<OpenedData<D>, OpenError> {
        let mut checkpoints = Checkpoints::open(disk.clone(), directory).map_err(io_error)?;
        if let Some(file) = checkpoints.newer() {
            let file = file.to_owned();
            return Err(OpenError::Newer { file, offset: 0 });
        }
        let mut notes = Vec::new();
        for (file, offset, text) in checkpoints.bad().to_vec() {
            let path = checkpoints.quarantine(&file).map_err(io_error)?;
            notes.push(format!("{CORRUPTION_PREFIX} {file} at offset {offset}: {text}; moved the file to {path}"));
        }
        let mut search_indexing = SearchIndexProgress::default();
        // Find the newest fully readable checkpoint.
        let mut newest = None;
        while let Some(info) = checkpoints.list().last().copied() {
            match load(&checkpoints, &info) {
                Ok(replay) => {
                    search_indexing.on_checkpoint(&replay.state);
                    newest = Some((info, replay));
                    break;
                }
                Err(error) => quarantine(&mut checkpoints, &info, error, &mut notes)?,
            }
        }
        let options = LogOptions { checkpoint: newest.as_ref().map(|(info, _)| info.id.at), ..options };
        let mut opened = Log::open(disk.clone(), directory, &options)?;
        let shared = opened.reader.shared().clone();
        let replay = match newest {
            None => None,
            // The process died after installing the checkpoint but before resetting the log to continue from it.
            Some((info, replay)) if opened.behind && info.begins => {
                let members =
                    replay.members.clone().ok_or_else(|| untrusted(&info, "the checkpoint has no membership"))?;
                opened
                    .restart_after_checkpoint(GroupId::ROOT, info.id.at, info.id.chain, &members)
                    .map_err(io_error)?;
                remove_older(&mut checkpoints, info.id.at.index)?;
                Some(replay)
            }
            Some((info, _)) if opened.behind => {
                return Err(untrusted(&info, "the log does not contain the entries that this checkpoint covers"));
            }
            Some((info, replay)) => {
                let base = base_of(&opened.groups);
                if info.begins && info.id.at.index == base {
                    remove_older(&mut checkpoints, base)?;
                }
                Some(select_checkpoint(&mut checkpoints, (info, replay), &shared, base, &mut notes)?)
            }
        };
        let base = base_of(&opened.groups);
        let replay = match replay {
            Some(replay) => replay,
            None if base == LogIndex(0) => Replay::new(),
            None => {
                return Err(OpenError::Untrusted {
                    file: DIR_NAME.to_owned(),
                    offset: 0,
                    text: format!("the log starts after entry {base}, and no checkpoint is readable"),
                });
            }
        };
        let mut recovered = recovered_of(opened.groups);
        // Everything that a checkpoint covers is committed.
        recovered.state.commit = recovered.state.commit.max(replay.at.index);
        let ends = replay.ends.iter().map(|(&room, &(position, seq))| (room, position, seq));
        opened.reader.seed(ends, &replay.pending);
        opened.reader.trim(replay.state.trimmed());
        let mut worker = MaintenanceWorker::new(disk, directory, shared, opened.reader.fork(), checkpoints);
        worker.search_indexing = search_indexing;
        Ok(OpenedData {
            keeper: worker,
            log: opened.log,
            reader: opened.reader,
            recovered,
            state: replay.state,
            report: opened.report,
            notes,
        })
    }
}

/// Returns the newest checkpoint that makes all room events after `base` available. A checkpoint stores the events that
/// were not yet indexed when it was written, so it qualifies if the index files cover all earlier events. If an index
/// file has been lost, an older checkpoint may be needed.
fn select_checkpoint<D: Disk>(
    checkpoints: &mut Checkpoints<D>,
    newest: (CheckpointInfo, Replay),
    shared: &SharedIndex,
    base: LogIndex,
    notes: &mut Vec<String>,
) -> Result<Replay, OpenError> {
    let indexed = shared.read().last_indexed(GroupId::ROOT).unwrap_or(LogIndex(0)).max(base);
    let fits = |info: &CheckpointInfo| info.indexed <= indexed && (!info.begins || info.id.at.index == base);
    if fits(&newest.0) {
        return Ok(newest.1);
    }
    let mut oldest = newest;
    let mut candidates = checkpoints.list().to_vec();
    while let Some(info) = candidates.pop() {
        // Skip checkpoints that were received from another server but never used, and checkpoints from before the start
        // of the log.
        if (info.begins && info.id.at.index != base) || info.id.at.index < base {
            continue;
        }
        match load(checkpoints, &info) {
            Ok(replay) if fits(&info) => return Ok(replay),
            Ok(replay) => oldest = (info, replay),
            Err(error) => {
                quarantine(checkpoints, &info, error, notes)?;
                // Its spare may have taken its place.
                candidates.extend(checkpoints.list().iter().find(|other| other.id == info.id));
            }
        }
    }
    if base == LogIndex(0) {
        return Ok(Replay::new());
    }
    // Room events before this checkpoint cannot be located and are no longer served.
    Ok(oldest.1)
}

fn remove_older<D: Disk>(checkpoints: &mut Checkpoints<D>, keep: LogIndex) -> Result<(), OpenError> {
    for info in checkpoints.list().to_vec() {
        if info.id.at.index < keep {
            checkpoints.remove(info.id.at.index).map_err(io_error)?;
        }
    }
    Ok(())
}

fn quarantine<D: Disk>(
    checkpoints: &mut Checkpoints<D>,
    info: &CheckpointInfo,
    error: FileError,
    notes: &mut Vec<String>,
) -> Result<(), OpenError> {
    if let FileError::Io { .. } | FileError::Newer { .. } = error {
        return Err(error.into());
    }
    let path = checkpoints.quarantine(&file_name(info.id.at.index)).map_err(io_error)?;
    notes.push(format!("{CORRUPTION_PREFIX} {error}; moved the file to {path}"));
    Ok(())
}

fn base_of(groups: &[(GroupId, Recovered)]) -> LogIndex {
    let root = groups.iter().find(|(group, _)| *group == GroupId::ROOT);
    root.map_or(LogIndex(0), |(_, recovered)| recovered.base.index)
}

fn recovered_of(groups: Vec<(GroupId, Recovered)>) -> Recovered {
    let root = groups.into_iter().find(|(group, _)| *group == GroupId::ROOT);
    root.map(|(_, recovered)| recovered).unwrap_or_default()
}

fn untrusted(info: &CheckpointInfo, text: &str) -> OpenError {
    OpenError::Untrusted { file: file_name(info.id.at.index), offset: 0, text: text.to_owned() }
}

fn io_error(error: io::Error) -> OpenError {
    OpenError::Io { file: DIR_NAME.to_owned(), error }
}
