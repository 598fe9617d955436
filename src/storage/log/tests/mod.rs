//! Shared fixtures for the log's tests: a small log that can be written, reopened and compared with a reference model.

mod corruption;
mod crashes;

use super::disk::Disk;
use super::disk::simulated::SimDisk;
use super::reader::LogReader;
use super::recovery::{LogOptions, OpenError, OpenedLog, RecoveryReport};
use super::writer::Log;
use super::{Append, HardState, ReadRequest, ReadResponse, Record, Recovered};
use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, EntryKind, LogPosition};
use crate::types::{AppendId, Blob, DirectoryId, GroupId, LogIndex, ServerId, Term};

pub(super) const DIRECTORY: DirectoryId = DirectoryId(77);
pub(super) const ROOT: GroupId = GroupId::ROOT;
pub(super) const SEGMENT: u64 = 16 * 1024;

/// Opens a simulated log with small segments.
pub(super) fn try_open<D: Disk>(disk: &D) -> Result<OpenedLog<D>, OpenError> {
    Log::open(
        disk.clone(),
        DIRECTORY,
        &LogOptions { segment_size: SEGMENT, groups: vec![ROOT], reached: crate::types::Lsn(0), checkpoint: None },
    )
}

/// An open log and a model of what was appended to it.
pub(super) struct TestLog<D: Disk> {
    pub disk: D,
    pub log: Log<D>,
    pub reader: LogReader<D>,
    pub report: RecoveryReport,
    pub found: Recovered,
    pub model: LogModel,
    pub appends: u64,
}

impl TestLog<SimDisk> {
    /// Creates an empty log on a simulated disk.
    pub fn new() -> TestLog<SimDisk> {
        TestLog::open(&SimDisk::new(), LogModel::default())
    }
}

impl<D: Disk> TestLog<D> {
    /// Opens a log whose contents match `model`.
    pub fn open(disk: &D, model: LogModel) -> TestLog<D> {
        let opened = try_open(disk).unwrap_or_else(|error| panic!("{error}"));
        let mut groups = opened.groups;
        assert_eq!(groups.len(), 1);
        let fixture = TestLog {
            disk: disk.clone(),
            log: opened.log,
            reader: opened.reader,
            report: opened.report,
            found: groups.remove(0).1,
            model,
            appends: 0,
        };
        assert_eq!(fixture.found.state.commit.0.max(fixture.found.last.index.0), fixture.found.last.index.0);
        fixture
    }

    /// Reopens the log, as after a process crash.
    pub fn reopen(self) -> TestLog<D> {
        TestLog::open(&self.disk, self.model)
    }

    /// Appends records and a commit index without flushing.
    pub fn append(&mut self, records: Vec<Record>, commit: u64) {
        self.appends += 1;
        let append = Append {
            id: AppendId(self.appends),
            records,
            commits: vec![(ROOT, LogIndex(commit))],
            sync: true,
            items: 0,
        };
        self.log.append(&append).unwrap();
    }

    /// Durably appends entries with these texts.
    pub fn post(&mut self, texts: &[&str]) {
        let records = texts.iter().map(|text| self.model.post(text.as_bytes())).collect();
        self.append(records, 0);
        self.log.flush().unwrap();
        assert_eq!(self.log.sync().unwrap(), Some(AppendId(self.appends)));
    }

    /// Reads back the texts of all entries.
    pub fn texts(&mut self) -> Vec<String> {
        let entries = read_all(&mut self.reader);
        let texts = entries.iter().map(|entry| String::from_utf8_lossy(&entry.payload).into_owned());
        texts.collect()
    }
}

/// Reads all entries of the group in small batches.
pub(super) fn read_all<D: Disk>(reader: &mut LogReader<D>) -> Vec<Entry> {
    read_from(reader, LogIndex(1))
}

/// Reads the group's entries from `first` up to the end or the first hole.
pub(super) fn read_from<D: Disk>(reader: &mut LogReader<D>, first: LogIndex) -> Vec<Entry> {
    let mut all: Vec<Entry> = Vec::new();
    loop {
        let from = LogIndex(all.len() as u64 + first.0);
        let request = ReadRequest::Entries { token: 1, group: ROOT, from, to: LogIndex(u64::MAX - 1), bytes_max: 5000 };
        match reader.read(&request).unwrap_or_else(|error| panic!("{error}")) {
            ReadResponse::Entries { entries, .. } if entries.is_empty() => return all,
            ReadResponse::Damaged { .. } => return all,
            ReadResponse::Entries { entries, .. } => {
                assert_eq!(entries[0].index, from);
                all.extend(entries);
            }
            other => panic!("{other:?}"),
        }
    }
}

/// A simple reference model of the state that a sequence of records produces.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LogModel {
    pub base: LogPosition,
    pub base_chain: u32,
    pub base_members: Option<Entry>,
    /// The entries after the base.
    pub entries: Vec<Entry>,
    pub chains: Vec<u32>,
    pub state: HardState,
    pub term: Term,
}

impl LogModel {
    pub fn of(records: &[Record]) -> LogModel {
        let mut model = LogModel::default();
        records.iter().for_each(|record| model.apply(record));
        model
    }

    pub fn apply(&mut self, record: &Record) {
        match record {
            Record::State { state, .. } => self.state = *state,
            Record::Entry { entry, chain, .. } => {
                let keep = (entry.index.0 - self.base.index.0) as usize - 1;
                self.entries.truncate(keep);
                self.chains.truncate(keep);
                self.entries.push(entry.clone());
                self.chains.push(*chain);
                self.term = entry.term;
            }
            Record::Fill { entry, .. } => {
                assert_eq!(Some(entry), self.get(entry.index), "a fill must match the original entry")
            }
            Record::Base { at, chain, members, .. } => {
                (self.base, self.base_chain, self.base_members) = (*at, *chain, Some(members.clone()));
                self.entries.clear();
                self.chains.clear();
                self.term = at.term;
            }
        }
    }

    /// Returns the entry at an index.
    pub fn get(&self, index: LogIndex) -> Option<&Entry> {
        self.entries.get(index.0.checked_sub(self.base.index.0 + 1)? as usize)
    }

    /// Returns the index of the last entry.
    pub fn last(&self) -> u64 {
        self.base.index.0 + self.entries.len() as u64
    }

    /// Records a vote in the next term.
    pub fn vote(&mut self) -> Record {
        let vote = ServerId::new("server1").map(|server| (server, DIRECTORY));
        let state = HardState { term: Term(self.state.term.0 + 1), vote, commit: LogIndex(0) };
        let record = Record::State { group: ROOT, state };
        self.apply(&record);
        record
    }

    /// Appends a command entry in the current term.
    pub fn post(&mut self, payload: &[u8]) -> Record {
        let index = LogIndex(self.last() + 1);
        let (term, kind) = (self.term.max(Term(1)), EntryKind::Command);
        self.entry(index, term, kind, payload)
    }

    /// Appends an entry, overwriting any entries at or after its index.
    pub fn entry(&mut self, index: LogIndex, term: Term, kind: EntryKind, payload: &[u8]) -> Record {
        let before = ((index.0 - self.base.index.0) as usize).checked_sub(2);
        let before = before.map_or(self.base_chain, |before| self.chains[before]);
        let record = Record::Entry {
            group: ROOT,
            entry: Entry { index, term, kind, payload: Blob::new(payload) },
            chain: chain(before, term, index, kind, payload),
        };
        self.apply(&record);
        record
    }

    /// Returns the fill record that restores an entry.
    pub fn fill(&self, index: LogIndex) -> Record {
        let at = (index.0 - self.base.index.0) as usize - 1;
        Record::Fill { group: ROOT, entry: self.entries[at].clone(), chain: self.chains[at] }
    }

    /// Returns what recovery should find, given the commit index.
    pub fn recovered(&self, commit: LogIndex) -> Recovered {
        let mut terms: Vec<(LogIndex, Term)> = Vec::new();
        if self.base.index > LogIndex(0) {
            terms.push((self.base.index, self.base.term));
        }
        for entry in &self.entries {
            if terms.last().is_none_or(|&(_, term)| term != entry.term) {
                terms.push((entry.index, entry.term));
            }
        }
        let members = self.entries.iter().filter(|entry| entry.kind == EntryKind::Members);
        Recovered {
            state: HardState { commit, ..self.state },
            base: self.base,
            base_chain: self.base_chain,
            last: self.entries.last().map_or(self.base, |entry| LogPosition { term: entry.term, index: entry.index }),
            last_chain: self.chains.last().copied().unwrap_or(self.base_chain),
            terms,
            members: self.base_members.iter().chain(members).cloned().collect(),
            holes: Vec::new(),
        }
    }
}
