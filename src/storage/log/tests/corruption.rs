//! Randomized corruption tests. No matter how synced data is corrupted, recovery must either reject the whole log as
//! untrusted, or ensure that every entry is correct or reported as a hole.

use crate::consensus::message::EntryKind;
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::recovery::{LogOptions, OpenError, OpenedLog};
use crate::storage::log::segment::record::{self, ParsedHeader, ParsedRecord, RecordKind};
use crate::storage::log::segment::{DIR_NAME, base_of, file_name};
use crate::storage::log::tests::{DIRECTORY, LogModel, ROOT, SEGMENT, TestLog};
use crate::storage::log::writer::Log;
use crate::storage::log::{Append, ReadRequest, ReadResponse, Record, Recovered};
use crate::types::{AppendId, LogIndex, Lsn, Term};
use crate::util::rng::Rng;
use crate::util::test_length::scaled;

struct CorruptionTest {
    rng: Rng,
    disk: SimDisk,
    segment_size: u64,
    model: LogModel,
    commit: LogIndex,
    /// The recorded end of the log, which makes corruption after the last seal detectable.
    reached: Lsn,
    appends: u64,
    /// Whether corrupted pages become unreadable instead of being zeroed. A test uses only one of the two faults,
    /// because combining them could erase all evidence that the data existed.
    loses_pages: bool,
}

#[derive(Debug, Default)]
struct Counts {
    opened: u64,
    holes: u64,
    untrusted: u64,
    filled: u64,
}

impl CorruptionTest {
    fn new(seed: u64) -> CorruptionTest {
        let mut rng = Rng::new(seed);
        CorruptionTest {
            segment_size: 4096 * rng.between(2, 4),
            rng,
            disk: SimDisk::new(),
            model: LogModel::default(),
            commit: LogIndex(0),
            reached: Lsn(0),
            appends: 0,
            loses_pages: seed.is_multiple_of(2),
        }
    }

    fn open(&self) -> Result<OpenedLog<SimDisk>, OpenError> {
        let options =
            LogOptions { segment_size: self.segment_size, groups: vec![ROOT], reached: self.reached, checkpoint: None };
        Log::open(self.disk.clone(), DIRECTORY, &options)
    }

    /// Durably appends a few records that leave committed entries untouched.
    fn write(&mut self, log: &mut Log<SimDisk>) {
        let mut records = Vec::new();
        for _ in 0..self.rng.between(1, 4) {
            let model = &mut self.model;
            let last = model.last();
            if self.rng.chance(20) {
                records.push(model.vote());
                continue;
            }
            let overwriting = last > self.commit.0 && self.rng.chance(15);
            let index = if overwriting { self.rng.between(self.commit.0 + 1, last) } else { last + 1 };
            let term = Term(model.term.0.max(1) + u64::from(overwriting || self.rng.chance(5)));
            let kind = match (index, self.rng.below(20)) {
                (1, _) | (_, 0) => EntryKind::Members,
                _ => EntryKind::Command,
            };
            let payload: Vec<u8> = (0..self.rng.below(300)).map(|i| (i + index + term.0) as u8).collect();
            records.push(model.entry(LogIndex(index), term, kind, &payload));
        }
        if self.rng.chance(30) {
            let last = self.model.last();
            self.commit = LogIndex(self.rng.between(self.commit.0.min(last), last)).max(self.commit);
        }
        self.append_durably(log, records);
        if self.rng.chance(10) {
            log.seal().unwrap();
        }
    }

    fn append_durably(&mut self, log: &mut Log<SimDisk>, records: Vec<Record>) {
        self.appends += 1;
        let append =
            Append { id: AppendId(self.appends), records, commits: vec![(ROOT, self.commit)], sync: true, items: 0 };
        log.append(&append).unwrap();
        log.flush().unwrap();
        log.sync().unwrap();
    }

    fn bases(&self) -> Vec<Lsn> {
        let names = self.disk.list(DIR_NAME).unwrap();
        names.iter().filter_map(|name| base_of(name)).collect()
    }

    /// Returns the ranges proven to be synced, as (segment, length).
    fn synced_ranges(&self) -> Vec<(Lsn, u64)> {
        let (mut synced, mut ends) = (self.reached, Vec::new());
        for base in self.bases() {
            let bytes = self.disk.contents(&file_name(base)).unwrap();
            let mut at = 0;
            loop {
                let lsn = Lsn(base.0 + at as u64);
                match record::parse(&bytes[at.min(bytes.len())..], lsn, DIRECTORY) {
                    ParsedRecord::Record(header, _, size) | ParsedRecord::BadBody(header, size) => {
                        synced = synced.max(header.synced);
                        at += size;
                    }
                    // Skip corruption from an earlier round.
                    ParsedRecord::BadHeader | ParsedRecord::Unknown | ParsedRecord::Short(_) => at += 8,
                    ParsedRecord::Nothing => {
                        let good = |at: &usize| {
                            let lsn = Lsn(base.0 + *at as u64);
                            matches!(record::parse_header(&bytes[*at..], lsn, DIRECTORY), ParsedHeader::Good(..))
                        };
                        match (at..bytes.len()).step_by(8).find(good) {
                            Some(next) => at = next,
                            None => break,
                        }
                    }
                }
            }
            ends.push((base, at as u64));
        }
        ends.retain_mut(|(base, end)| {
            *end = (*end).min(synced.0.saturating_sub(base.0));
            *end > 0
        });
        ends
    }

    fn corrupt(&mut self) {
        let ranges = self.synced_ranges();
        let flip = |test: &mut CorruptionTest| {
            let (base, end) = ranges[test.rng.below(ranges.len() as u64) as usize];
            let (at, bit) = (test.rng.below(end), test.rng.below(8) as u32);
            assert!(test.disk.flip_bit(&file_name(base), at, bit));
        };
        match self.rng.below(10) {
            0..=4 => flip(self),
            5 | 6 => {
                flip(self);
                flip(self);
            }
            7 | 8 => {
                let (base, end) = ranges[self.rng.below(ranges.len() as u64) as usize];
                let page = self.rng.below(end) / 4096 * 4096;
                if self.loses_pages {
                    assert!(self.disk.lose_page(&file_name(base), page));
                    return;
                }
                let length = 4096.min(end - page);
                let file = self.disk.open(&file_name(base)).unwrap();
                file.write_at(&vec![0; length as usize], page).unwrap();
                file.sync_data().unwrap();
            }
            _ => {
                let (base, _) = ranges[self.rng.below(ranges.len() as u64) as usize];
                if self.bases().last() != Some(&base) {
                    self.disk.remove(&file_name(base)).unwrap();
                    self.disk.sync_dir(DIR_NAME).unwrap();
                }
            }
        }
    }

    /// Checks that every recovered entry is correct, unless it is reported as a hole.
    fn check(&mut self, opened: &mut OpenedLog<SimDisk>) -> Recovered {
        let found = opened.groups[0].1.clone();
        let expected = self.model.recovered(LogIndex(0));
        assert_eq!((found.state.term, found.state.vote), (expected.state.term, expected.state.vote));
        assert_eq!(found.last, expected.last);
        assert!(found.last_chain == 0 || found.last_chain == expected.last_chain);
        assert!(found.state.commit <= self.commit);
        assert_eq!(opened.report.cut_bytes, 0);
        let is_hole = |index: LogIndex| found.holes.iter().any(|hole| hole.index == index);
        for entry in &self.model.entries {
            let request =
                ReadRequest::Entries { token: 1, group: ROOT, from: entry.index, to: entry.index, bytes_max: 5000 };
            let read = match opened.reader.read(&request).unwrap_or_else(|error| panic!("{error}")) {
                ReadResponse::Entries { mut entries, .. } => entries.pop(),
                _ => None,
            };
            if is_hole(entry.index) {
                assert_eq!(read, None, "a hole must not be served");
                continue;
            }
            assert_eq!(read.as_ref(), Some(entry));
            let run = found.terms.partition_point(|&(first, _)| first <= entry.index);
            assert_eq!(found.terms[run - 1].1, entry.term, "of {}", entry.index);
        }
        for hole in &found.holes {
            let entry = self.model.get(hole.index).expect("a hole must be within the log");
            assert!(hole.term.is_none_or(|term| term == entry.term));
        }
        for members in &found.members {
            assert_eq!(self.model.get(members.index), Some(members));
        }
        found
    }

    fn run(&mut self, counts: &mut Counts) {
        let mut opened = self.open().unwrap();
        for _ in 0..self.rng.between(5, 60) {
            self.write(&mut opened.log);
        }
        for _ in 0..4 {
            if self.rng.chance(60) {
                opened.log.close().unwrap();
            }
            if self.rng.chance(30) {
                self.reached = opened.log.end();
            }
            drop(opened);
            self.disk.kill();
            if !self.synced_ranges().is_empty() {
                self.corrupt();
            }
            let before = self.disk.copy();
            opened = match self.open() {
                Ok(opened) => opened,
                Err(OpenError::Untrusted { .. }) => {
                    for base in self.bases() {
                        let name = file_name(base);
                        assert_eq!(
                            before.contents(&name),
                            self.disk.contents(&name),
                            "an untrusted log must not be modified"
                        );
                    }
                    counts.untrusted += 1;
                    return;
                }
                Err(error) => panic!("{error}"),
            };
            counts.opened += 1;
            let found = self.check(&mut opened);
            self.commit = self.commit.max(found.state.commit);
            counts.holes += found.holes.len() as u64;
            // A second recovery gives the same result. Then fill some or all holes, as peers would.
            drop(opened);
            opened = self.open().unwrap();
            assert_eq!(self.check(&mut opened), found);
            for hole in &found.holes {
                if self.rng.chance(80) {
                    let fill = self.model.fill(hole.index);
                    self.append_durably(&mut opened.log, vec![fill]);
                    counts.filled += 1;
                }
            }
            for _ in 0..self.rng.below(6) {
                self.write(&mut opened.log);
            }
            drop(opened);
            opened = self.open().unwrap();
            self.check(&mut opened);
        }
    }
}

#[test]
fn corrupted_entries_are_correct_or_holes_or_log_is_untrusted() {
    let mut counts = Counts::default();
    let seeds = std::env::var("SYNCNET_DAMAGE_SEEDS").ok().and_then(|text| text.parse().ok());
    for seed in 0..seeds.unwrap_or(scaled(2000)) {
        let mut seed_counts = Counts::default();
        let outcome =
            std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| CorruptionTest::new(seed).run(&mut seed_counts)));
        assert!(outcome.is_ok(), "with seed {seed}");
        counts.opened += seed_counts.opened;
        counts.holes += seed_counts.holes;
        counts.untrusted += seed_counts.untrusted;
        counts.filled += seed_counts.filled;
    }
    println!("{counts:?}");
    // Make sure that both outcomes occur and that most corruption is repairable.
    assert!(counts.opened > 3 * counts.untrusted && counts.untrusted > scaled(20), "{counts:?}");
    assert!(counts.holes > counts.opened && counts.filled > scaled(500), "{counts:?}");
}

#[test]
fn fill_replaces_only_its_hole() {
    let mut test = CorruptionTest::new(3);
    let mut opened = test.open().unwrap();
    let mut records = vec![test.model.entry(LogIndex(1), Term(1), EntryKind::Members, b"members")];
    records.extend((0..9).map(|at| test.model.post(format!("text {at}").as_bytes())));
    test.append_durably(&mut opened.log, records);
    opened.log.close().unwrap();
    let lsn = opened.log.index().read().find(ROOT, LogIndex(5)).unwrap();
    drop(opened);
    test.disk.flip_bit(&file_name(Lsn(0)), lsn.0 + 66, 1);
    let mut opened = test.open().unwrap();
    let found = test.check(&mut opened);
    assert_eq!(found.holes.len(), 1);
    assert_eq!((found.holes[0].index, found.holes[0].term), (LogIndex(5), Some(Term(1))));
    let fill = test.model.fill(LogIndex(5));
    test.append_durably(&mut opened.log, vec![fill]);
    let found = test.check(&mut test.open().unwrap());
    assert_eq!(found, test.model.recovered(LogIndex(0)));
    // Like any other entry, a restored entry is overwritten by a later record with the same or a lower index.
    let mut opened = test.open().unwrap();
    let other = test.model.entry(LogIndex(4), Term(2), EntryKind::Command, b"other");
    test.append_durably(&mut opened.log, vec![other]);
    let found = test.check(&mut test.open().unwrap());
    assert_eq!((found.last.index, found.holes.len()), (LogIndex(4), 0));
    // If the fill record itself is corrupted, the entry becomes a hole again.
    let mut opened = test.open().unwrap();
    let fill = test.model.fill(LogIndex(2));
    test.append_durably(&mut opened.log, vec![fill]);
    opened.log.close().unwrap();
    let lsn = opened.log.index().read().find(ROOT, LogIndex(2)).unwrap();
    let bytes = test.disk.contents(&file_name(Lsn(0))).unwrap();
    let parsed = record::parse(&bytes[lsn.0 as usize..], lsn, DIRECTORY);
    assert!(matches!(parsed, ParsedRecord::Record(header, ..) if header.kind == RecordKind::Fill));
    test.disk.flip_bit(&file_name(Lsn(0)), lsn.0 + 66, 1);
    let found = test.check(&mut test.open().unwrap());
    assert_eq!(found.holes.len(), 1);
    assert_eq!(found.holes[0].index, LogIndex(2));
}

#[test]
fn entry_with_unknown_running_checksum_is_not_corruption() {
    let mut fixture = TestLog::new();
    fixture.post(&["one", "two", "three"]);
    // Write two entries with an unknown running checksum, then one entry with the checksum that the leader supplied.
    let unknown = [4, 5].map(|index| {
        let record = fixture.model.entry(LogIndex(index), Term(3), EntryKind::Command, b"unknown");
        let Record::Entry { group, entry, .. } = record else { panic!("expected an entry record") };
        Record::Entry { group, entry, chain: 0 }
    });
    let known = fixture.model.entry(LogIndex(6), Term(3), EntryKind::Command, b"known");
    fixture.append([&unknown[..], &[known]].concat(), 0);
    fixture.log.flush().unwrap();
    fixture.log.sync().unwrap();
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.texts(), ["one", "two", "three", "unknown", "unknown", "known"]);
    fixture.post(&["seven"]);
    // Start a new segment while the checksum is unknown.
    let long = "y".repeat(SEGMENT as usize / 3);
    for index in 8..=11 {
        let record = fixture.model.entry(LogIndex(index), Term(4), EntryKind::Command, long.as_bytes());
        let Record::Entry { group, entry, .. } = record else { panic!("expected an entry record") };
        fixture.append(vec![Record::Entry { group, entry, chain: 0 }], 0);
    }
    fixture.log.flush().unwrap();
    fixture.log.sync().unwrap();
    assert!(fixture.log.segment().base > Lsn(0));
    assert_eq!(fixture.reopen().found.last.index, LogIndex(11));
}
