//! Randomized crash tests on a simulated disk. After any crash, recovery must return everything that was durable and
//! must not return anything that was never written. Whatever it returns must also survive later crashes.

use crate::consensus::message::{Entry, EntryKind, LogPosition};
use crate::storage::log::disk::Disk;
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::recovery::{LogOptions, OpenError, OpenedLog};
use crate::storage::log::segment::DIR_NAME;
use crate::storage::log::segment_removal::remove_segments;
use crate::storage::log::tests::{DIRECTORY, LogModel, ROOT, read_from};
use crate::storage::log::writer::Log;
use crate::storage::log::{Append, Record, Recovered};
use crate::types::{AppendId, Blob, LogIndex, Lsn, Term};
use crate::util::rng::Rng;
use crate::util::test_length::scaled;

/// Tracks what was appended to the log and how much of it must survive.
struct CrashTest {
    rng: Rng,
    disk: SimDisk,
    segment_size: u64,
    history: Vec<Record>,
    /// The state that results from `history`.
    model: LogModel,
    /// The length of the prefix of `history` that must survive.
    durable: usize,
    /// The highest commit index passed to the log.
    commit: LogIndex,
    /// The commit index that must survive a crash, unless the surviving log ends before it.
    commit_durable: LogIndex,
    /// The log is known to start at or after this position, so earlier segments can be removed.
    base_lsn: Lsn,
    /// The latest durable checkpoint.
    checkpoint: Option<LogPosition>,
    appends: u64,
    cuts: u32,
    restarts: u32,
}

impl CrashTest {
    fn new(seed: u64) -> CrashTest {
        let mut rng = Rng::new(seed);
        CrashTest {
            disk: SimDisk::new(),
            segment_size: 4096 * rng.between(2, 10),
            rng,
            history: Vec::new(),
            model: LogModel::default(),
            durable: 0,
            commit: LogIndex(0),
            commit_durable: LogIndex(0),
            base_lsn: Lsn(0),
            checkpoint: None,
            appends: 0,
            cuts: 0,
            restarts: 0,
        }
    }

    fn open(&self) -> Result<OpenedLog<SimDisk>, OpenError> {
        let options = LogOptions {
            segment_size: self.segment_size,
            groups: vec![ROOT],
            reached: crate::types::Lsn(0),
            checkpoint: self.checkpoint,
        };
        Log::open(self.disk.clone(), DIRECTORY, &options)
    }

    /// Runs one cycle: open, check, write, crash.
    fn run_cycle(&mut self) {
        if self.rng.chance(30) {
            // Possibly crash during recovery.
            self.disk.stop_after(self.rng.below(12));
            if let Ok(opened) = self.open() {
                drop(opened);
            }
            self.crash();
        }
        if self.rng.chance(10) {
            self.disk.fail_syncs(1);
            drop(self.open());
            self.crash();
        }
        let mut opened = self.open().unwrap_or_else(|error| panic!("{error}"));
        self.check(&mut opened);
        if self.rng.chance(20) {
            drop(opened);
            let before = files(&self.disk);
            let again = self.open().unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(before, files(&self.disk), "a second recovery must change nothing");
            assert_eq!(again.report.cut_bytes, 0);
            opened = again;
            self.check(&mut opened);
        }
        if self.rng.chance(50) {
            self.disk.stop_after(self.rng.below(150));
        } else if self.rng.chance(20) {
            self.disk.fail_syncs(1);
        }
        let mut log = opened.log;
        for _ in 0..self.rng.below(40) {
            if self.random_operation(&mut log).is_err() {
                assert!(log.flush().is_err(), "the log must reject writes after an error");
                break;
            }
        }
        self.crash();
    }

    fn crash(&mut self) {
        self.disk.kill();
        if self.rng.chance(60) {
            self.disk.power_cut(&mut self.rng);
        }
    }

    fn random_operation(&mut self, log: &mut Log<SimDisk>) -> std::io::Result<()> {
        match self.rng.below(10) {
            0 => log.seal().inspect(|()| self.commit_durable = self.commit_durable.max(LogIndex(0))),
            1 => {
                let prewriter = log.prewriter();
                // A failure here is harmless.
                let _ = prewriter.step();
                Ok(())
            }
            2 if self.rng.chance(30) => self.restart_after_checkpoint(log),
            3 => {
                // Segments before the start of the log are obsolete. A failure here is harmless.
                let _ = remove_segments(&self.disk, &log.index(), self.base_lsn);
                Ok(())
            }
            _ => {
                let length = self.rng.between(1, 4);
                for _ in 0..length {
                    let append = self.random_append();
                    self.history.extend(append.records.iter().cloned());
                    log.append(&append)?;
                }
                let (written, commit) = (self.history.len(), self.commit);
                log.flush()?;
                if self.rng.chance(80) {
                    assert_eq!(log.sync()?, Some(AppendId(self.appends)));
                    (self.durable, self.commit_durable) = (written, commit);
                }
                Ok(())
            }
        }
    }

    /// Replaces the log with a checkpoint from another server. The same append has other records before and after the
    /// restart.
    fn restart_after_checkpoint(&mut self, log: &mut Log<SimDisk>) -> std::io::Result<()> {
        let mut append = self.random_append();
        append.items = 0; // the code below assumes that the restart's segment is the last one
        let at = LogPosition {
            term: self.model.term.max(Term(1)),
            index: LogIndex(self.rng.between(self.commit.0, self.model.last() + 5).max(1)),
        };
        self.checkpoint = Some(at);
        let members = Entry {
            index: LogIndex(1),
            term: Term(1),
            kind: EntryKind::Members,
            payload: Blob::new(b"members of the checkpoint"),
        };
        append.records.push(Record::Base { group: ROOT, at, chain: self.rng.below(1 << 30) as u32 + 1, members });
        self.model.apply(&append.records[append.records.len() - 1]);
        append.records.push(self.model.post(b"after it"));
        self.commit = self.commit.max(at.index);
        self.history.extend(append.records.iter().cloned());
        log.append(&append)?;
        let (written, commit) = (self.history.len(), self.commit);
        log.flush()?;
        let base = log.segment().base;
        log.sync()?;
        (self.durable, self.commit_durable, self.base_lsn) = (written, commit, base);
        self.restarts += 1;
        Ok(())
    }

    fn random_append(&mut self) -> Append {
        let model = &mut self.model;
        let mut records = Vec::new();
        for _ in 0..self.rng.between(1, 5) {
            let last = model.last();
            if !model.entries.is_empty() && self.rng.chance(5) {
                let index = self.rng.between(model.base.index.0 + 1, last);
                records.push(model.fill(LogIndex(index)));
                continue;
            }
            if self.rng.chance(15) {
                records.push(model.vote());
                continue;
            }
            let overwriting = last > self.commit.0 && self.rng.chance(10);
            let index = if overwriting { self.rng.between(self.commit.0 + 1, last) } else { last + 1 };
            let term = Term(model.term.0.max(1) + u64::from(overwriting));
            let kind = match (index, self.rng.below(20)) {
                (1, _) | (_, 0) => EntryKind::Members,
                (_, 1) => EntryKind::Noop,
                _ => EntryKind::Command,
            };
            let long = if self.rng.chance(5) { 3000 } else { 300 };
            let payload: Vec<u8> = (0..self.rng.below(long)).map(|i| (i + index) as u8).collect();
            records.push(model.entry(LogIndex(index), term, kind, &payload));
        }
        if self.rng.chance(40) {
            let last = model.last();
            self.commit = LogIndex(self.rng.between(self.commit.0.min(last), last)).max(self.commit);
        }
        self.appends += 1;
        Append {
            id: AppendId(self.appends),
            records,
            commits: vec![(ROOT, self.commit)],
            sync: true,
            // Occasionally report enough events to end the segment early.
            items: if self.rng.chance(3) { 1_000_000 } else { 1 },
        }
    }

    /// Checks that the recovered state matches a prefix of the history that includes everything durable.
    fn check(&mut self, opened: &mut OpenedLog<SimDisk>) {
        let found = &opened.groups[0].1;
        self.cuts += u32::from(opened.report.cut_bytes > 0);
        let commit = found.state.commit;
        let same = |records: &[Record]| LogModel::of(records).recovered(commit) == *found;
        let kept = (self.durable..=self.history.len()).rev().find(|&n| same(&self.history[..n]));
        let Some(kept) = kept else {
            panic!("found {found:?}, durable was {:?}", self.durable_state());
        };
        self.history.truncate(kept);
        self.model = LogModel::of(&self.history);
        let from = self.model.base.index.next();
        assert_eq!(read_from(&mut opened.reader, from), self.model.entries);
        assert_eq!(opened.report.damages, 0);
        let least = self.commit_durable.min(found.last.index);
        assert!(least <= commit && commit <= self.commit, "{least} <= {commit} <= {}", self.commit);
        // Everything recovered is durable from here on.
        self.durable = kept;
        (self.commit, self.commit_durable) = (commit, commit);
        self.appends = 0;
    }

    fn durable_state(&self) -> Recovered {
        LogModel::of(&self.history[..self.durable]).recovered(LogIndex(0))
    }
}

fn files(disk: &SimDisk) -> Vec<(String, Option<Vec<u8>>)> {
    let names = disk.list(DIR_NAME).unwrap();
    let contents = names.into_iter().map(|name| {
        let bytes = disk.contents(&format!("{DIR_NAME}/{name}"));
        (name, bytes)
    });
    contents.collect()
}

#[test]
fn durable_data_survives_any_crash() {
    let (mut cuts, mut records, mut restarts) = (0, 0, 0);
    for seed in 0..scaled(300) {
        let outcome = std::panic::catch_unwind(|| {
            let mut test = CrashTest::new(seed);
            for _ in 0..12 {
                test.run_cycle();
            }
            (test.cuts, test.history.len(), test.restarts)
        });
        let Ok((cut, length, restart_count)) = outcome else {
            panic!("with seed {seed}");
        };
        cuts += u64::from(cut);
        records += length as u64;
        restarts += u64::from(restart_count);
    }
    // Make sure that the faults were actually exercised.
    assert!(cuts > scaled(200), "{cuts} torn tails");
    assert!(records > scaled(20_000), "{records} records");
    assert!(restarts > scaled(200), "{restarts} log restarts");
}
