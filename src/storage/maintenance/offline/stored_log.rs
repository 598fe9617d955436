//! Reads the log of a stopped server in order, as that server would recover it.

use super::OfflineDirectory;
use crate::chat::State;
use crate::consensus::message::{Entry, LogPosition, Recovered};
use crate::limits;
use crate::protocol::wire::checkpoint::TransferHeader;
use crate::storage::log::checkpoint::{CheckpointInfo, Checkpoints, DIR_NAME, file_name};
use crate::storage::log::disk::Disk;
use crate::storage::log::reader::LogReader;
use crate::storage::log::recovery::OpenError;
use crate::storage::log::recovery::dry_run::{open_read_only, segments};
use crate::storage::log::{CORRUPTION_PREFIX, ReadRequest, ReadResponse};
use crate::storage::maintenance::replay::decode_snapshot;
use crate::types::{GroupId, LogIndex};
use LogError::{Corrupt, Other};

/// A state from which a log can be replayed. `None` is the state before entry 1.
pub(crate) type Base = Option<(TransferHeader, State)>;

/// Why a stored log cannot be read.
#[derive(Clone, Debug)]
pub(crate) enum LogError {
    Corrupt(String),
    Other(String),
}

impl From<LogError> for String {
    fn from(error: LogError) -> String {
        match error {
            Corrupt(text) => format!("{CORRUPTION_PREFIX} {text}"),
            Other(text) => text,
        }
    }
}

impl From<OpenError> for LogError {
    fn from(error: OpenError) -> LogError {
        match error {
            OpenError::Untrusted { file, offset, text } => Corrupt(format!("{file} at offset {offset}: {text}")),
            other => Other(other.to_string()),
        }
    }
}

/// The log and the checkpoints of a data directory. The log includes the entries that are not known to be committed.
#[derive(Debug)]
pub(crate) struct StoredLog<D: Disk> {
    reader: LogReader<D>,
    recovered: Recovered,
    checkpoints: Checkpoints<D>,
    /// The checkpoints that the log continues and that are not known to be corrupt, in ascending order.
    usable: Vec<CheckpointInfo>,
    /// The corruption that was found so far.
    pub problems: Vec<String>,
}

impl<D: Disk> StoredLog<D> {
    /// Reads all records. Fails if corruption makes the end of the log unknown.
    pub fn open(offline: &OfflineDirectory<D>) -> Result<StoredLog<D>, LogError> {
        StoredLog::open_with(offline, false)
    }

    /// With `skips_segments`, starts after any segments whose corruption makes the log as a whole unusable.
    pub fn open_with(offline: &OfflineDirectory<D>, skips_segments: bool) -> Result<StoredLog<D>, LogError> {
        let OfflineDirectory { disk, identity } = offline;
        let checkpoints = Checkpoints::open_read_only(disk.clone(), identity.directory)
            .map_err(|error| Other(format!("{DIR_NAME}: {error}")))?;
        if let Some(file) = checkpoints.newer() {
            return Err(Other(format!("{file}: written by a newer version of this program; upgrade to read it")));
        }
        let newest = checkpoints.list().last().copied();
        let (mut skipped, mut causes) = (0, Vec::new());
        let (examined, reader) = loop {
            let opened = open_read_only(disk, identity.directory, identity.log_end, newest.map(|it| it.id.at), skipped);
            if let (true, Err(OpenError::Untrusted { file, offset, text })) = (skips_segments, &opened) {
                let all = segments(disk)?;
                skipped = all.partition_point(|segment| segment.file() < *file).max(skipped + 1);
                if skipped < all.len() {
                    causes.push((file.clone(), *offset, text.clone()));
                    continue;
                }
            }
            break opened?;
        };
        let root = examined.groups.into_iter().find(|(group, _)| *group == GroupId::ROOT);
        let mut recovered = root.map(|(_, recovered)| recovered).unwrap_or_default();
        if let Some(info) = newest.filter(|_| examined.behind) {
            if !info.begins {
                let file = file_name(info.id.at.index);
                return Err(Corrupt(format!("{file}: the log lacks the entries that this checkpoint covers")));
            }
            // The server stopped after it had received this checkpoint and before it could restart its log there.
            recovered = Recovered { base: info.id.at, last: info.id.at, ..Recovered::default() };
        }
        let usable = checkpoints.list().iter().filter(|info| info.id.at.index >= recovered.base.index);
        let problems = checkpoints.bad().iter().chain(&causes).chain(&examined.report.damaged);
        Ok(StoredLog {
            usable: usable.copied().collect(),
            problems: problems.map(|(file, offset, text)| format!("{file} at offset {offset}: {text}")).collect(),
            reader,
            recovered,
            checkpoints,
        })
    }

    /// Returns the entry that precedes the first one.
    pub fn base(&self) -> LogPosition {
        self.recovered.base
    }

    /// Returns the last entry.
    pub fn last(&self) -> LogIndex {
        self.recovered.last.index
    }

    /// Returns the digests that the server's state had at some entries, in ascending order.
    pub fn digests(&self) -> Vec<(LogIndex, u64)> {
        self.usable.iter().map(|info| (info.id.at.index, info.id.digest)).collect()
    }

    /// Loads the state that is followed by the fewest entries.
    pub fn newest_base(&mut self) -> Result<Base, LogError> {
        while let Some(info) = self.usable.last().copied() {
            if let Some(base) = self.load(info) {
                return Ok(Some(base));
            }
        }
        self.base_from(LogIndex(0))
    }

    /// Loads the state that is followed by all retained history.
    pub fn oldest_base(&mut self) -> Result<Base, LogError> {
        if self.recovered.holes.is_empty() {
            return self.base_from(LogIndex(0));
        }
        // Servers do not repair entries that retention has hidden.
        let trimmed = self.newest_base()?.map_or(LogIndex(0), |(_, state)| state.trimmed());
        let hidden = self.recovered.holes.iter().map(|hole| hole.index).rfind(|index| *index <= trimmed);
        self.base_from(hidden.unwrap_or_default())
    }

    /// Loads the oldest state that includes the entry `first`.
    pub fn base_from(&mut self, first: LogIndex) -> Result<Base, LogError> {
        let first = first.max(self.recovered.base.index);
        if first == LogIndex(0) {
            return Ok(None);
        }
        while let Some(info) = self.usable.iter().find(|info| info.id.at.index >= first).copied() {
            if let Some(base) = self.load(info) {
                return Ok(Some(base));
            }
        }
        let causes: String = self.problems.iter().map(|problem| format!("; {problem}")).collect();
        Err(Corrupt(format!("the log starts after entry {first}, and no checkpoint is readable{causes}")))
    }

    fn load(&mut self, info: CheckpointInfo) -> Base {
        let stream = self.checkpoints.open_stream(&info.id);
        let loaded = stream.and_then(|stream| decode_snapshot(stream, info.id.at.index));
        if let Err(error) = &loaded {
            self.problems.push(error.to_string());
            self.usable.retain(|other| *other != info);
        }
        loaded.ok()
    }

    /// Returns the entries after `index`. The first error ends the iteration.
    pub fn entries_after(&self, index: LogIndex) -> impl Iterator<Item = Result<Entry, LogError>> + use<D> {
        let (mut reader, mut next, last) = (self.reader.fork(), index.next(), self.last());
        let batches = std::iter::from_fn(move || {
            if next > last {
                return None;
            }
            let batch = read(&mut reader, next, last);
            next = batch.as_ref().ok().and_then(|entries| entries.last()).map_or(last, |entry| entry.index).next();
            Some(batch)
        });
        batches.flat_map(|batch| {
            let error = batch.as_ref().err().cloned();
            batch.unwrap_or_default().into_iter().map(Ok).chain(error.map(Err))
        })
    }
}

fn read<D: Disk>(reader: &mut LogReader<D>, from: LogIndex, to: LogIndex) -> Result<Vec<Entry>, LogError> {
    let request = ReadRequest::Entries { token: 0, group: GroupId::ROOT, from, to, bytes_max: limits::READ_BYTES_MAX };
    match reader.read(&request).map_err(|error| Other(error.to_string()))? {
        ReadResponse::Entries { entries, .. } if !entries.is_empty() => Ok(entries),
        ReadResponse::Damaged { what, .. } => Err(Corrupt(what)),
        _ => Err(Corrupt(format!("entry {from} is not in the log"))),
    }
}
