//! Tests for the maintenance worker: checkpoints are validated against the disk, only unneeded data is removed,
//! corruption is reported and repaired, and the directory reopens after a crash at any point.

mod damage;
mod search;
mod transfer;

use std::collections::BTreeMap;

use super::keeper::{Keeper, KeeperStep};
use super::open::OpenedData;
use super::replay::load;
use super::{Holdings, KeepJob, Kept};
use crate::chat::command::{Command, KeyId, Open, SecretHash, Stamp};
use crate::chat::{ActFate, Reply, State};
use crate::cluster::chain::chain;
use crate::cluster::message::{CheckpointId, Entry, EntryKind, LogPosition};
use crate::log::checkpoint::{Checkpoints, file_name};
use crate::log::disk::Disk;
use crate::log::disk::simulated::SimDisk;
use crate::log::reader::LogReader;
use crate::log::recovery::LogOptions;
use crate::log::writer::Log;
use crate::log::{Append, FoundItem, ReadAnswer, ReadFrom, ReadRequest, Record, Recovered};
use crate::rng::Rng;
use crate::talk::{Act, Head, Name, Numbered, Outcome};
use crate::types::{
    AppendId, Blob, ClientSeq, DirectoryId, GroupId, Lamport, Level, LogIndex, Lsn, Part, Position, RoomId, SessionId,
    Term,
};
use crate::wire::{command, entry};

const ROOT: GroupId = GroupId::ROOT;
const HERE: DirectoryId = DirectoryId(77);
const THERE: DirectoryId = DirectoryId(78);
const SEGMENT: u64 = 16 * 1024;
const TERM: Term = Term(1);

/// A log, its maintenance worker and the live state.
struct House {
    disk: SimDisk,
    directory: DirectoryId,
    log: Log<SimDisk>,
    reader: LogReader<SimDisk>,
    keeper: Keeper<SimDisk>,
    recovered: Recovered,
    notes: Vec<String>,
    /// The checkpoint index from which the log was applied at startup.
    begun: LogIndex,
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

impl House {
    /// Creates a log with a membership entry and one open session.
    fn new(directory: DirectoryId) -> House {
        let mut house = House::open(&SimDisk::new(), directory);
        house.enter(EntryKind::Members, Blob::new(b"members"));
        house.command(&Command::Open(Open {
            name: name("ann"),
            key: KeyId([1; 16]),
            secret: SecretHash([1; 16]),
            lamport: Lamport(0),
            ..Open::default()
        }));
        house
    }

    /// Creates a log with `count` segments of messages and a checkpoint after each.
    fn with_checkpoints(count: usize) -> House {
        let mut house = House::new(HERE);
        for _ in 0..count {
            house.fill_segments(1);
            house.make();
        }
        house
    }

    /// Opens an existing directory and applies the whole log.
    fn open(disk: &SimDisk, directory: DirectoryId) -> House {
        let opened = try_open(disk, directory).unwrap();
        let mut house = House {
            disk: disk.clone(),
            directory,
            log: opened.log,
            reader: opened.reader,
            keeper: opened.keeper,
            begun: opened.state.applied(),
            live: opened.state,
            digests: BTreeMap::new(),
            chain: opened.recovered.last_chain,
            recovered: opened.recovered,
            notes: opened.notes,
            appends: 0,
        };
        while house.live.applied() < house.recovered.last.index {
            let entries = house.entries(house.live.applied().next());
            assert!(!entries.is_empty(), "cannot read entry {}", house.live.applied().next());
            for entry in &entries {
                house.apply(entry);
            }
        }
        house
    }

    /// Simulates a process crash and restart.
    fn again(self) -> House {
        self.disk.kill();
        House::open(&self.disk, self.directory)
    }

    /// Reads one batch of entries starting at `from`.
    fn entries(&mut self, from: LogIndex) -> Vec<Entry> {
        let to = LogIndex(u64::MAX - 1);
        let request = ReadRequest::Entries { token: 0, group: ROOT, from, to, bytes_max: 1 << 20 };
        match self.reader.read(&request).unwrap() {
            ReadAnswer::Entries { entries, .. } => entries,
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
        let mut answers = Vec::new();
        if entry.kind == EntryKind::Command {
            self.live.begin(entry.index);
            for (part, opened) in (0..).zip(entry::open(&entry.payload).unwrap()) {
                let (stamp, command) = opened.unwrap();
                let applied = self.live.command(&stamp, &command);
                let items = applied.items.iter().map(|&(room, position, seq)| crate::log::ItemRef {
                    room,
                    position,
                    seq,
                    group: ROOT,
                    index: entry.index,
                    part: Part(part),
                });
                self.reader.index(&items.collect::<Vec<_>>());
                answers.push(applied.result);
            }
        } else {
            self.live.skip(entry.index);
        }
        self.digests.insert(entry.index, self.live.digest());
        answers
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
    fn enter(&mut self, kind: EntryKind, payload: Blob) {
        let index = self.live.applied().next();
        self.chain = chain(self.chain, TERM, index, kind, &payload);
        let entry = Entry { index, term: TERM, kind, payload };
        self.append(vec![Record::Entry { group: ROOT, entry: entry.clone(), chain: self.chain }]);
        for answer in self.apply(&entry) {
            let opened = matches!(answer, Reply::Opened { result: Ok(_), .. });
            let posted = matches!(answer, Reply::Act { fate: ActFate::Outcome(Outcome::Posted { .. }), .. });
            assert!(opened || posted, "{answer:?}");
        }
    }

    fn command(&mut self, command: &Command) {
        let age_ms = self.live.applied().0 * 10;
        let stamp = Stamp { lamport: Lamport(age_ms), time_ms: 1_000_000 + age_ms, age_ms };
        self.enter(EntryKind::Command, entry::payload(&stamp, &command::encode(command)));
    }

    /// Posts a message.
    fn say(&mut self, text: &str) {
        let id = SessionId(2);
        let last = self.live.session(id).unwrap().last;
        let head = Head {
            session: id,
            seq: ClientSeq(last.0 + 1),
            unacknowledged: ClientSeq(last.0 + 1),
            lamport: Lamport(0),
        };
        let (user, text) = ("ann".into(), text.into());
        self.command(&Command::Act(Numbered { head, user, act: Act::Post { room: RoomId::LOBBY, text, dedup: None } }));
    }

    /// Posts messages until `count` more segments are full.
    fn fill_segments(&mut self, count: u64) {
        let target = self.log.segment().base.0 + count * SEGMENT;
        while self.log.segment().base.0 < target {
            let text = format!("{} {}", self.live.applied().0, "x".repeat(700));
            self.say(&text);
        }
        self.say("one more");
    }

    /// Runs the worker until it is idle and returns its reports.
    fn work(&mut self) -> Vec<Kept> {
        let mut said = Vec::new();
        for _ in 0..10_000 {
            let step = self.keeper.step().unwrap();
            said.extend(std::iter::from_fn(|| self.keeper.answer()));
            if step != KeeperStep::More {
                return said;
            }
        }
        panic!("the worker never went idle");
    }

    fn job(&mut self, job: KeepJob) -> Vec<Kept> {
        self.keeper.take(job);
        self.work()
    }

    /// Requests a checkpoint at the last entry and returns the reports.
    fn try_make(&mut self) -> Vec<Kept> {
        let (index, digest) = (self.live.applied(), self.live.digest());
        self.job(KeepJob::Make { index, digest })
    }

    fn make(&mut self) -> CheckpointId {
        let said = self.try_make();
        let made = said.iter().find_map(|kept| match kept {
            Kept::Made { id } => Some(*id),
            _ => None,
        });
        made.unwrap_or_else(|| panic!("{said:?}"))
    }

    /// Reads the lobby's history starting at a position.
    fn history_from(&mut self, first: u64) -> Result<Vec<FoundItem>, String> {
        let mut all: Vec<FoundItem> = Vec::new();
        let mut next = Position(first);
        loop {
            let from = ReadFrom::Position(next);
            let request = ReadRequest::Items { token: 0, room: RoomId::LOBBY, from, bytes_max: 5000 };
            match self.reader.read(&request).unwrap() {
                ReadAnswer::Items { items, .. } if items.is_empty() => return Ok(all),
                ReadAnswer::Items { items, .. } => {
                    next = items.last().unwrap().position.next();
                    all.extend(items);
                }
                ReadAnswer::Damaged { what, .. } => return Err(what),
                other => panic!("{other:?}"),
            }
        }
    }

    fn history(&mut self) -> Vec<FoundItem> {
        self.history_from(1).unwrap()
    }

    fn log_files(&self, suffix: &str) -> Vec<Lsn> {
        let names = self.disk.list("log").unwrap();
        let bases = names.iter().filter_map(|name| name.strip_suffix(suffix)?.parse().ok());
        bases.map(Lsn).collect()
    }

    fn marks(&self) -> Vec<u64> {
        self.keeper.holdings().marks.iter().map(|mark| mark.index.0).collect()
    }

    /// Loads the state from a checkpoint file.
    fn stored(&self, id: &CheckpointId) -> State {
        let checkpoints = Checkpoints::open(self.disk.clone(), self.directory).unwrap();
        let info = checkpoints.list().iter().find(|info| info.id == *id).unwrap();
        load(&checkpoints, info).unwrap().state
    }
}

fn said_damaged(said: &[Kept]) -> Vec<LogIndex> {
    let damaged = said.iter().filter_map(|kept| match kept {
        Kept::Damaged { holes, .. } => Some(holes.iter().map(|hole| hole.index)),
        _ => None,
    });
    damaged.flatten().collect()
}

fn said_error(said: &[Kept], word: &str) -> bool {
    said.iter().any(|kept| matches!(kept, Kept::Said { level: Level::Error, text } if text.contains(word)))
}

#[test]
fn checkpoint_built_from_disk_equals_live_state() {
    let mut house = House::new(HERE);
    for round in 0..3 {
        house.fill_segments(round);
        let id = house.make();
        assert_eq!((id.at.index, id.at.term), (house.live.applied(), TERM));
        assert_eq!((id.digest, id.chain), (house.live.digest(), house.chain));
        assert_eq!(house.stored(&id), house.live);
    }
    let house = house.again();
    // The last checkpoint covers the whole log, so there was nothing to apply.
    assert_eq!(house.begun, house.recovered.last.index);
}

#[test]
fn checkpoint_at_earlier_entry_has_the_state_at_that_entry() {
    let mut house = House::new(HERE);
    house.fill_segments(2);
    let (index, digest) = house.digests.iter().nth(20).map(|(&index, &digest)| (index, digest)).unwrap();
    assert!(index < house.live.applied() && digest != house.live.digest());
    let said = house.job(KeepJob::Make { index, digest });
    assert!(said.iter().any(|kept| matches!(kept, Kept::Made { id } if (id.at.index, id.digest) == (index, digest))));
}

#[test]
fn digest_mismatch_is_reported_and_leaves_no_checkpoint() {
    let mut house = House::new(HERE);
    house.fill_segments(1);
    let (index, made) = (house.live.applied(), house.live.digest());
    let live = made ^ 1;
    let said = house.job(KeepJob::Make { index, digest: live });
    assert!(said.contains(&Kept::Differs { index, live, made }), "{said:?}");
    assert!(house.marks().is_empty());
    assert!(house.disk.list("checkpoint").unwrap().is_empty());
    // The next checkpoint with a matching digest succeeds.
    house.make();
    assert_eq!(house.marks(), [index.0]);
}

#[test]
fn failed_build_is_reported() {
    let mut house = House::new(HERE);
    let index = LogIndex(house.live.applied().0 + 5);
    let said = house.job(KeepJob::Make { index, digest: 1 });
    assert!(said.iter().any(|kept| matches!(kept, Kept::Unmade { index: at, .. } if *at == index)), "{said:?}");
}

#[test]
fn indexing_full_segments_preserves_history() {
    let mut house = House::new(HERE);
    house.fill_segments(3);
    let before = house.history();
    assert!(house.log_files(".idx").is_empty());
    house.make();
    let full: Vec<Lsn> = house.log_files(".seg").into_iter().filter(|&base| base < house.log.segment().base).collect();
    assert_eq!(house.log_files(".idx"), full);
    assert_eq!(house.history(), before);
    // After a restart, the indexed history can only come from the index files.
    let mut house = house.again();
    assert_eq!(house.history(), before);
    house.fill_segments(2);
    let before = house.history();
    house.make();
    assert_eq!(house.log_files(".idx").len(), full.len() + 2);
    assert_eq!(house.history(), before);
    assert_eq!(house.again().history(), before);
}

#[test]
fn trim_removes_only_data_before_the_base() {
    let mut house = House::with_checkpoints(5);
    let marks = house.marks();
    assert_eq!(marks.len(), 5);
    let (segments, history) = (house.log_files(".seg"), house.history());
    // Two checkpoints at or before the trim index must remain.
    house.job(KeepJob::Trim { index: LogIndex(marks[1] - 1) });
    assert_eq!((house.marks(), house.log_files(".seg")), (marks.clone(), segments.clone()));
    let index = LogIndex(marks[3] - 1);
    let said = house.job(KeepJob::Trim { index });
    assert_eq!(house.marks(), marks[1..]);
    assert!(said.contains(&Kept::Holdings(house.keeper.holdings())));
    let base = LogIndex(marks[1]);
    assert!(house.log_files(".seg").len() < segments.len());
    assert!(house.keeper.holdings().first <= base.next());
    assert_eq!(house.log_files(".idx")[0], house.log_files(".seg")[0]);
    let entries = house.entries(base.next());
    assert_eq!(entries.first().map(|entry| entry.index), Some(base.next()));
    // A checkpoint exactly at the trim index counts.
    house.job(KeepJob::Trim { index: LogIndex(marks[3]) });
    assert_eq!(house.marks(), marks[2..]);
    // No checkpoint is that old, so nothing is removed.
    let left = house.log_files(".seg");
    house.job(KeepJob::Trim { index: LogIndex(marks[1]) });
    assert_eq!((house.marks(), house.log_files(".seg")), (marks[2..].to_vec(), left));
    let live = house.live.clone();
    let held = house.keeper.holdings().first;
    let kept: Vec<_> = history.into_iter().filter(|item| item.entry.index >= held).collect();
    assert_eq!(house.history(), kept);
    let mut house = house.again();
    assert_eq!(house.live, live);
    assert_eq!(house.history(), kept);
    // The log keeps working afterwards.
    house.fill_segments(1);
    house.make();
}

#[test]
fn log_never_starts_after_an_overwritten_entry() {
    let mut house = House::with_checkpoints(1);
    house.fill_segments(1);
    // A segment ends with an uncommitted entry, which the next leader overwrites in the next segment.
    let full = house.log.segment().base;
    let (before, chain_before) = (house.live.applied(), house.chain);
    let mut index = before;
    let mut lonely = chain_before;
    while house.log.segment().base == full {
        index = index.next();
        let payload = Blob::new(&[b'x'; 3000]);
        lonely = chain(lonely, TERM, index, EntryKind::Command, &payload);
        let entry = Entry { index, term: TERM, kind: EntryKind::Command, payload };
        house.append(vec![Record::Entry { group: ROOT, entry, chain: lonely }]);
    }
    let void = house.log.segment().base;
    house.say("in the place of all these");
    let base = house.make().at.index;
    house.say("and another");
    let index = house.make().at.index;
    house.fill_segments(2);
    house.make();
    house.job(KeepJob::Trim { index });
    assert_eq!(house.marks()[0], base.0);
    assert_eq!(house.log_files(".seg")[0], full, "earlier segments are not needed, and the log can start here");
    let (live, history) = (house.live.clone(), house.history());
    let mut house = house.again();
    assert_eq!(house.live, live);
    assert_eq!(house.history(), history);

    // Simulate a crash halfway through a later removal.
    for base in house.log_files(".seg").into_iter().filter(|&base| base < void) {
        house.disk.remove(&crate::log::index::file::file_name(base)).unwrap();
        house.disk.remove(&crate::log::segment::file_name(base)).unwrap();
    }
    for indexed in [true, false] {
        if !indexed {
            house.disk.remove(&crate::log::index::file::file_name(void)).unwrap();
        }
        house = house.again();
        assert_eq!(house.live, live);
        assert!(house.keeper.holdings().first > base, "the segment that cannot start the log must be skipped");
    }
    house.work();
    assert!(house.log_files(".seg")[0] > void, "the skipped segment must be removed");
}

#[test]
fn old_segment_is_removed_even_if_its_index_file_is_lost() {
    let mut house = House::with_checkpoints(5);
    let marks = house.marks();
    // Everything before the third checkpoint is unneeded, but the process dies before removing the segments.
    for &older in &marks[..2] {
        house.disk.remove(&file_name(LogIndex(older))).unwrap();
    }
    let oldest = house.log_files(".idx")[0];
    house.disk.remove(&crate::log::index::file::file_name(oldest)).unwrap();
    // As in any trimmed log, the index files of these segments can no longer be rebuilt.
    house = house.again();
    let base = LogIndex(marks[2]);
    house.job(KeepJob::Trim { index: LogIndex(marks[3]) });
    assert!(house.log_files(".seg")[0] > oldest);
    assert!(house.keeper.holdings().first <= base.next());
    house.fill_segments(1);
    house.make();
    let history = house.history();
    let mut house = house.again();
    assert_eq!(house.history(), history);
}

#[test]
fn trimmed_log_survives_losing_any_one_checkpoint() {
    for lost in 0..2 {
        let mut house = House::with_checkpoints(3);
        let marks = house.marks();
        house.job(KeepJob::Trim { index: LogIndex(marks[2]) });
        assert_eq!(house.marks(), marks[1..]);
        let history = house.history();
        assert!(house.disk.flip_bit(&file_name(LogIndex(marks[1 + lost])), 200, 1));
        // Test both at runtime and at startup.
        house.fill_segments(1);
        house.make();
        house.say("more");
        let (live, after) = (house.live.clone(), house.history());
        assert_eq!(after[..history.len()], history[..]);
        let mut house = house.again();
        assert_eq!((house.live.clone(), house.history()), (live, after));
    }
}

#[test]
fn thinning_keeps_the_oldest_and_newest_checkpoints() {
    let mut house = House::new(HERE);
    house.make();
    let oldest = house.marks()[0];
    for _ in 0..30 {
        house.say("hello");
        house.make();
    }
    let marks = house.marks();
    assert_eq!(marks.len(), crate::limits::CHECKPOINTS_FEW);
    assert_eq!((marks[0], marks.last().copied()), (oldest, Some(house.live.applied().0)));
}
