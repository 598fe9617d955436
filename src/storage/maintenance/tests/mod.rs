//! Tests for the maintenance worker: checkpoints are validated against the disk, only unneeded data is removed,
//! corruption is reported and repaired, and the directory reopens after a crash at any point.

mod corruption;
mod erasure;
mod history_index;
mod search;
mod transfer;

use std::collections::BTreeMap;

use super::open::OpenedData;
use super::replay::load;
use super::worker::{MaintenanceStep, MaintenanceWorker};
use super::{MaintenanceJob, MaintenanceReport, RetentionStatus};
use crate::chat::command::{Command, KeyId, OpenCommand, SecretHash, Stamp};
use crate::chat::{OperationStatus, Reply, State};
use crate::consensus::chain::chain;
use crate::consensus::message::{CheckpointId, Entry, EntryKind, LogPosition};
use crate::model::{Name, Operation, OperationHeader, Outcome, SequencedOperation};
use crate::protocol::wire::{command, entry};
use crate::storage::log::checkpoint::{Checkpoints, file_name};
use crate::storage::log::disk::Disk;
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::reader::LogReader;
use crate::storage::log::recovery::LogOptions;
use crate::storage::log::writer::Log;
use crate::storage::log::{Append, FoundEvent, ReadFrom, ReadRequest, ReadResponse, Record, Recovered};
use crate::types::{
    AppendId, Blob, ClientSeq, DirectoryId, GroupId, Lamport, LogIndex, LogLevel, Lsn, Part, Position, RoomId,
    SessionId, Term,
};
use crate::util::rng::Rng;

const ROOT: GroupId = GroupId::ROOT;
const LOCAL: DirectoryId = DirectoryId(77);
const REMOTE: DirectoryId = DirectoryId(78);
const SEGMENT: u64 = 16 * 1024;
const TERM: Term = Term(1);

/// A log, its maintenance worker and the live state.
struct Fixture {
    disk: SimDisk,
    directory: DirectoryId,
    log: Log<SimDisk>,
    reader: LogReader<SimDisk>,
    worker: MaintenanceWorker<SimDisk>,
    recovered: Recovered,
    notes: Vec<String>,
    /// The checkpoint index from which the log was applied at startup.
    started_at: LogIndex,
    live: State,
    /// The live state's digest after each entry applied in this run.
    digests: BTreeMap<LogIndex, u64>,
    chain: u32,
    appends: u64,
}

fn name(text: &str) -> Name {
    Name::new(text, text)
}

fn try_open(disk: &SimDisk, directory: DirectoryId) -> Result<OpenedData<SimDisk>, String> {
    let options = LogOptions { segment_size: SEGMENT, groups: vec![ROOT], reached: Lsn(0), checkpoint: None };
    OpenedData::open(disk.clone(), directory, options).map_err(|error| error.to_string())
}

impl Fixture {
    /// Creates a log with a membership entry and one open session.
    fn new(directory: DirectoryId) -> Fixture {
        let mut fixture = Fixture::open(&SimDisk::new(), directory);
        fixture.append_entry(EntryKind::Members, Blob::new(b"members"));
        fixture.command(&Command::Open(OpenCommand {
            name: name("ann"),
            key: KeyId([1; 16]),
            secret: SecretHash([1; 16]),
            lamport: Lamport(0),
            ..OpenCommand::default()
        }));
        fixture
    }

    /// Creates a log with `count` segments of messages and a checkpoint after each.
    fn with_checkpoints(count: usize) -> Fixture {
        let mut fixture = Fixture::new(LOCAL);
        for _ in 0..count {
            fixture.fill_segments(1);
            fixture.checkpoint();
        }
        fixture
    }

    /// Opens an existing directory and applies the whole log.
    fn open(disk: &SimDisk, directory: DirectoryId) -> Fixture {
        let opened = try_open(disk, directory).unwrap();
        let mut fixture = Fixture {
            disk: disk.clone(),
            directory,
            log: opened.log,
            reader: opened.reader,
            worker: opened.keeper,
            started_at: opened.state.applied(),
            live: opened.state,
            digests: BTreeMap::new(),
            chain: opened.recovered.last_chain,
            recovered: opened.recovered,
            notes: opened.notes,
            appends: 0,
        };
        while fixture.live.applied() < fixture.recovered.last.index {
            let entries = fixture.entries(fixture.live.applied().next());
            assert!(!entries.is_empty(), "cannot read entry {}", fixture.live.applied().next());
            for entry in &entries {
                fixture.apply(entry);
            }
        }
        fixture
    }

    /// Simulates a process crash and restart.
    fn reopen(self) -> Fixture {
        self.disk.kill();
        Fixture::open(&self.disk, self.directory)
    }

    /// Reads one batch of entries starting at `from`.
    fn entries(&mut self, from: LogIndex) -> Vec<Entry> {
        let to = LogIndex(u64::MAX - 1);
        let request = ReadRequest::Entries { token: 0, group: ROOT, from, to, bytes_max: 1 << 20 };
        match self.reader.read(&request).unwrap() {
            ReadResponse::Entries { entries, .. } => entries,
            other => panic!("{other:?}"),
        }
    }

    /// Reads all entries.
    fn all_entries(&mut self) -> Vec<Entry> {
        let mut all = Vec::new();
        while all.len() < self.live.applied().0 as usize {
            let more = self.entries(LogIndex(all.len() as u64 + 1));
            assert!(!more.is_empty());
            all.extend(more);
        }
        all
    }

    fn apply(&mut self, entry: &Entry) -> Vec<Reply> {
        let mut replies = Vec::new();
        if entry.kind == EntryKind::Command {
            self.live.begin(entry.index);
            for (part, opened) in (0..).zip(entry::parse_commands(&entry.payload).unwrap()) {
                let (stamp, command) = opened.unwrap();
                let applied = self.live.command(&stamp, &command);
                let events = applied.items.iter().map(|&(room, position, seq)| crate::storage::log::EventRef {
                    room,
                    position,
                    seq,
                    group: ROOT,
                    index: entry.index,
                    part: Part(part),
                });
                self.reader.index(&events.collect::<Vec<_>>());
                replies.push(applied.result);
            }
        } else {
            self.live.skip(entry.index);
        }
        self.digests.insert(entry.index, self.live.digest());
        replies
    }

    /// Appends records and makes them durable.
    fn append(&mut self, records: Vec<Record>) {
        self.appends += 1;
        let append = Append {
            id: AppendId(self.appends),
            records,
            commits: vec![(ROOT, self.live.applied())],
            sync: true,
            items: 0,
        };
        self.log.append(&append).unwrap();
        self.log.flush().unwrap();
        self.log.sync().unwrap();
    }

    /// Durably appends and applies the next entry.
    fn append_and_apply(&mut self, kind: EntryKind, payload: Blob) -> Vec<Reply> {
        let index = self.live.applied().next();
        self.chain = chain(self.chain, TERM, index, kind, &payload);
        let entry = Entry { index, term: TERM, kind, payload };
        self.append(vec![Record::Entry { group: ROOT, entry: entry.clone(), chain: self.chain }]);
        self.apply(&entry)
    }

    fn append_entry(&mut self, kind: EntryKind, payload: Blob) {
        for reply in self.append_and_apply(kind, payload) {
            let opened = matches!(reply, Reply::Opened { result: Ok(_), .. });
            let posted = matches!(reply, Reply::Act { fate: OperationStatus::Outcome(Outcome::Posted { .. }), .. });
            assert!(opened || posted, "{reply:?}");
        }
    }

    fn command(&mut self, command: &Command) {
        let age_ms = self.live.applied().0 * 10;
        let stamp = Stamp { lamport: Lamport(age_ms), time_ms: 1_000_000 + age_ms, age_ms };
        self.append_entry(EntryKind::Command, entry::payload(&stamp, &command::encode(command)));
    }

    /// Posts a message.
    fn post(&mut self, text: &str) {
        let id = SessionId(2);
        let last = self.live.session(id).unwrap().last;
        let head = OperationHeader {
            session: id,
            seq: ClientSeq(last.0 + 1),
            unacknowledged: ClientSeq(last.0 + 1),
            lamport: Lamport(0),
        };
        let (user, text) = ("ann".into(), text.into());
        self.command(&Command::Act(SequencedOperation {
            head,
            user,
            act: Operation::Post { room: RoomId::LOBBY, text, dedup: None },
        }));
    }

    /// Posts messages until `count` more segments are full.
    fn fill_segments(&mut self, count: u64) {
        let target = self.log.segment().base.0 + count * SEGMENT;
        while self.log.segment().base.0 < target {
            let text = format!("{} {}", self.live.applied().0, "x".repeat(700));
            self.post(&text);
        }
        self.post("one more");
    }

    /// Runs the worker until it is idle and returns its reports.
    fn work(&mut self) -> Vec<MaintenanceReport> {
        let mut reports = Vec::new();
        for _ in 0..10_000 {
            let step = self.worker.step().unwrap();
            reports.extend(std::iter::from_fn(|| self.worker.next_report()));
            if step != MaintenanceStep::More {
                return reports;
            }
        }
        panic!("the worker never went idle");
    }

    fn job(&mut self, job: MaintenanceJob) -> Vec<MaintenanceReport> {
        self.worker.submit(job);
        self.work()
    }

    /// Requests a checkpoint at the last entry and returns the reports.
    fn try_checkpoint(&mut self) -> Vec<MaintenanceReport> {
        let (index, digest) = (self.live.applied(), self.live.digest());
        self.job(MaintenanceJob::Make { index, digest })
    }

    fn checkpoint(&mut self) -> CheckpointId {
        let reports = self.try_checkpoint();
        let made = reports.iter().find_map(|report| match report {
            MaintenanceReport::Made { id } => Some(*id),
            _ => None,
        });
        made.unwrap_or_else(|| panic!("{reports:?}"))
    }

    /// Reads the lobby's history starting at a position.
    fn history_from(&mut self, first: u64) -> Result<Vec<FoundEvent>, String> {
        let mut all: Vec<FoundEvent> = Vec::new();
        let mut next = Position(first);
        loop {
            let from = ReadFrom::Position(next);
            let request = ReadRequest::Items { token: 0, room: RoomId::LOBBY, from, bytes_max: 5000 };
            match self.reader.read(&request).unwrap() {
                ReadResponse::Items { items: events, .. } if events.is_empty() => return Ok(all),
                ReadResponse::Items { items: events, .. } => {
                    next = events.last().unwrap().position.next();
                    all.extend(events);
                }
                ReadResponse::Damaged { what, .. } => return Err(what),
                other => panic!("{other:?}"),
            }
        }
    }

    fn history(&mut self) -> Vec<FoundEvent> {
        self.history_from(1).unwrap()
    }

    fn log_files(&self, suffix: &str) -> Vec<Lsn> {
        let names = self.disk.list("log").unwrap();
        let bases = names.iter().filter_map(|name| name.strip_suffix(suffix)?.parse().ok());
        bases.map(Lsn).collect()
    }

    fn checkpoint_indexes(&self) -> Vec<u64> {
        self.worker.retention_status().marks.iter().map(|mark| mark.index.0).collect()
    }

    /// Loads the state from a checkpoint file.
    fn stored(&self, id: &CheckpointId) -> State {
        let checkpoints = Checkpoints::open(self.disk.clone(), self.directory).unwrap();
        let info = checkpoints.list().iter().find(|info| info.id == *id).unwrap();
        load(&checkpoints, info).unwrap().state
    }
}

fn reported_holes(reports: &[MaintenanceReport]) -> Vec<LogIndex> {
    let damaged = reports.iter().filter_map(|report| match report {
        MaintenanceReport::Damaged { holes, .. } => Some(holes.iter().map(|hole| hole.index)),
        _ => None,
    });
    damaged.flatten().collect()
}

fn reported_error(reports: &[MaintenanceReport], word: &str) -> bool {
    reports
        .iter()
        .any(|report| matches!(report, MaintenanceReport::Said { level: LogLevel::Error, text } if text.contains(word)))
}

#[test]
fn checkpoint_built_from_disk_equals_live_state() {
    let mut fixture = Fixture::new(LOCAL);
    for round in 0..3 {
        fixture.fill_segments(round);
        let id = fixture.checkpoint();
        assert_eq!((id.at.index, id.at.term), (fixture.live.applied(), TERM));
        assert_eq!((id.digest, id.chain), (fixture.live.digest(), fixture.chain));
        assert_eq!(fixture.stored(&id), fixture.live);
    }
    let fixture = fixture.reopen();
    // The last checkpoint covers the whole log, so there was nothing to apply.
    assert_eq!(fixture.started_at, fixture.recovered.last.index);
}

#[test]
fn checkpoint_at_earlier_entry_has_the_state_at_that_entry() {
    let mut fixture = Fixture::new(LOCAL);
    fixture.fill_segments(2);
    let (index, digest) = fixture.digests.iter().nth(20).map(|(&index, &digest)| (index, digest)).unwrap();
    assert!(index < fixture.live.applied() && digest != fixture.live.digest());
    let reports = fixture.job(MaintenanceJob::Make { index, digest });
    assert!(
        reports.iter().any(
            |report| matches!(report, MaintenanceReport::Made { id } if (id.at.index, id.digest) == (index, digest))
        )
    );
}

#[test]
fn digest_mismatch_is_reported_and_leaves_no_checkpoint() {
    let mut fixture = Fixture::new(LOCAL);
    fixture.fill_segments(1);
    let (index, made) = (fixture.live.applied(), fixture.live.digest());
    let live = made ^ 1;
    let reports = fixture.job(MaintenanceJob::Make { index, digest: live });
    assert!(reports.contains(&MaintenanceReport::Differs { index, live, made }), "{reports:?}");
    assert!(fixture.checkpoint_indexes().is_empty());
    assert!(fixture.disk.list("checkpoint").unwrap().is_empty());
    // The next checkpoint with a matching digest succeeds.
    fixture.checkpoint();
    assert_eq!(fixture.checkpoint_indexes(), [index.0]);
}

#[test]
fn failed_build_is_reported() {
    let mut fixture = Fixture::new(LOCAL);
    let index = LogIndex(fixture.live.applied().0 + 5);
    let reports = fixture.job(MaintenanceJob::Make { index, digest: 1 });
    assert!(
        reports.iter().any(|report| matches!(report, MaintenanceReport::Unmade { index: at, .. } if *at == index)),
        "{reports:?}"
    );
}

#[test]
fn indexing_full_segments_preserves_history() {
    let mut fixture = Fixture::new(LOCAL);
    fixture.fill_segments(3);
    let before = fixture.history();
    assert!(fixture.log_files(".idx").is_empty());
    fixture.checkpoint();
    let full: Vec<Lsn> =
        fixture.log_files(".seg").into_iter().filter(|&base| base < fixture.log.segment().base).collect();
    assert_eq!(fixture.log_files(".idx"), full);
    assert_eq!(fixture.history(), before);
    // After a restart, the indexed history can only come from the index files.
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.history(), before);
    fixture.fill_segments(2);
    let before = fixture.history();
    fixture.checkpoint();
    assert_eq!(fixture.log_files(".idx").len(), full.len() + 2);
    assert_eq!(fixture.history(), before);
    assert_eq!(fixture.reopen().history(), before);
}

#[test]
fn full_segment_is_indexed_only_by_a_checkpoint_beyond_its_last_entry() {
    let mut fixture = Fixture::new(LOCAL);
    fixture.fill_segments(1);
    let (_, _, last) = fixture.log.index().read().next_unindexed(ROOT).unwrap();
    for (index, index_files) in [(last, 0), (last.next(), 1)] {
        fixture.job(MaintenanceJob::Make { index, digest: fixture.digests[&index] });
        assert_eq!(fixture.log_files(".idx").len(), index_files);
    }
}

#[test]
fn trim_removes_only_data_before_the_base() {
    let mut fixture = Fixture::with_checkpoints(5);
    let checkpoints = fixture.checkpoint_indexes();
    assert_eq!(checkpoints.len(), 5);
    let (segments, history) = (fixture.log_files(".seg"), fixture.history());
    // Two checkpoints at or before the trim index must remain.
    fixture.job(MaintenanceJob::Trim { index: LogIndex(checkpoints[1] - 1) });
    assert_eq!((fixture.checkpoint_indexes(), fixture.log_files(".seg")), (checkpoints.clone(), segments.clone()));
    let index = LogIndex(checkpoints[3] - 1);
    let reports = fixture.job(MaintenanceJob::Trim { index });
    assert_eq!(fixture.checkpoint_indexes(), checkpoints[1..]);
    assert!(reports.contains(&MaintenanceReport::Holdings(fixture.worker.retention_status())));
    let base = LogIndex(checkpoints[1]);
    assert!(fixture.log_files(".seg").len() < segments.len());
    assert!(fixture.worker.retention_status().first <= base.next());
    assert_eq!(fixture.log_files(".idx")[0], fixture.log_files(".seg")[0]);
    let entries = fixture.entries(base.next());
    assert_eq!(entries.first().map(|entry| entry.index), Some(base.next()));
    // A checkpoint exactly at the trim index counts.
    fixture.job(MaintenanceJob::Trim { index: LogIndex(checkpoints[3]) });
    assert_eq!(fixture.checkpoint_indexes(), checkpoints[2..]);
    // There are no longer two checkpoints at or before this index, so nothing is removed.
    let left = fixture.log_files(".seg");
    fixture.job(MaintenanceJob::Trim { index: LogIndex(checkpoints[1]) });
    assert_eq!((fixture.checkpoint_indexes(), fixture.log_files(".seg")), (checkpoints[2..].to_vec(), left));
    let live = fixture.live.clone();
    let held = fixture.worker.retention_status().first;
    let kept: Vec<_> = history.into_iter().filter(|event| event.entry.index >= held).collect();
    assert_eq!(fixture.history(), kept);
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.live, live);
    assert_eq!(fixture.history(), kept);
    // The log keeps working afterwards.
    fixture.fill_segments(1);
    fixture.checkpoint();
}

#[test]
fn log_never_starts_after_an_overwritten_entry() {
    let mut fixture = Fixture::with_checkpoints(1);
    fixture.fill_segments(1);
    // A segment ends with an uncommitted entry, which the next leader overwrites in the next segment.
    let full = fixture.log.segment().base;
    let (before, chain_before) = (fixture.live.applied(), fixture.chain);
    let mut index = before;
    let mut uncommitted_chain = chain_before;
    while fixture.log.segment().base == full {
        index = index.next();
        let payload = Blob::new(&[b'x'; 3000]);
        uncommitted_chain = chain(uncommitted_chain, TERM, index, EntryKind::Command, &payload);
        let entry = Entry { index, term: TERM, kind: EntryKind::Command, payload };
        fixture.append(vec![Record::Entry { group: ROOT, entry, chain: uncommitted_chain }]);
    }
    let overwritten_base = fixture.log.segment().base;
    fixture.post("in the place of all these");
    let base = fixture.checkpoint().at.index;
    fixture.post("and another");
    let index = fixture.checkpoint().at.index;
    fixture.fill_segments(2);
    fixture.checkpoint();
    fixture.job(MaintenanceJob::Trim { index });
    assert_eq!(fixture.checkpoint_indexes()[0], base.0);
    assert_eq!(fixture.log_files(".seg")[0], full, "earlier segments are not needed, and the log can start here");
    let (live, history) = (fixture.live.clone(), fixture.history());
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.live, live);
    assert_eq!(fixture.history(), history);

    // Simulate a crash halfway through a later removal.
    for base in fixture.log_files(".seg").into_iter().filter(|&base| base < overwritten_base) {
        fixture.disk.remove(&crate::storage::log::index::file::file_name(base)).unwrap();
        fixture.disk.remove(&crate::storage::log::segment::file_name(base)).unwrap();
    }
    for indexed in [true, false] {
        if !indexed {
            fixture.disk.remove(&crate::storage::log::index::file::file_name(overwritten_base)).unwrap();
        }
        fixture = fixture.reopen();
        assert_eq!(fixture.live, live);
        assert!(
            fixture.worker.retention_status().first > base,
            "the segment that cannot start the log must be skipped"
        );
    }
    fixture.work();
    assert!(fixture.log_files(".seg")[0] > overwritten_base, "the skipped segment must be removed");
}

#[test]
fn old_segment_is_removed_even_if_its_index_file_is_lost() {
    let mut fixture = Fixture::with_checkpoints(5);
    let checkpoints = fixture.checkpoint_indexes();
    // Everything before the third checkpoint is unneeded, but the process dies before removing the segments.
    for &older in &checkpoints[..2] {
        fixture.disk.remove(&file_name(LogIndex(older))).unwrap();
    }
    let oldest = fixture.log_files(".idx")[0];
    fixture.disk.remove(&crate::storage::log::index::file::file_name(oldest)).unwrap();
    // As in any trimmed log, the index files of these segments can no longer be rebuilt.
    fixture = fixture.reopen();
    let base = LogIndex(checkpoints[2]);
    fixture.job(MaintenanceJob::Trim { index: LogIndex(checkpoints[3]) });
    assert!(fixture.log_files(".seg")[0] > oldest);
    assert!(fixture.worker.retention_status().first <= base.next());
    fixture.fill_segments(1);
    fixture.checkpoint();
    let history = fixture.history();
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.history(), history);
}

#[test]
fn trimmed_log_survives_losing_any_one_checkpoint() {
    for lost in 0..2 {
        let mut fixture = Fixture::with_checkpoints(3);
        let checkpoints = fixture.checkpoint_indexes();
        fixture.job(MaintenanceJob::Trim { index: LogIndex(checkpoints[2]) });
        assert_eq!(fixture.checkpoint_indexes(), checkpoints[1..]);
        let history = fixture.history();
        assert!(fixture.disk.flip_bit(&file_name(LogIndex(checkpoints[1 + lost])), 200, 1));
        // Test both at runtime and at startup.
        fixture.fill_segments(1);
        fixture.checkpoint();
        fixture.post("more");
        let (live, after) = (fixture.live.clone(), fixture.history());
        assert_eq!(after[..history.len()], history[..]);
        let mut fixture = fixture.reopen();
        assert_eq!((fixture.live.clone(), fixture.history()), (live, after));
    }
}

#[test]
fn thinning_keeps_the_oldest_and_newest_checkpoints() {
    let mut fixture = Fixture::new(LOCAL);
    fixture.checkpoint();
    let oldest = fixture.checkpoint_indexes()[0];
    for _ in 0..30 {
        fixture.post("hello");
        fixture.checkpoint();
    }
    let checkpoints = fixture.checkpoint_indexes();
    assert_eq!(checkpoints.len(), crate::limits::CHECKPOINTS_RETAINED_MIN);
    assert_eq!((checkpoints[0], checkpoints.last().copied()), (oldest, Some(fixture.live.applied().0)));
}

#[test]
fn indexing_continues_after_the_last_indexed_segment_was_removed() {
    let mut fixture = Fixture::with_checkpoints(1);
    fixture.post("spare");
    let index = fixture.checkpoint().at.index;
    fixture.job(MaintenanceJob::Trim { index });
    assert_eq!(fixture.log_files(".idx"), []);
    fixture.fill_segments(1);
    fixture.checkpoint();
    assert_eq!(fixture.log_files(".idx"), [Lsn(SEGMENT)]);
}
