//! Tests that corruption is detected and reported, and that corrupt files are quarantined or rebuilt.

use std::time::{Duration, Instant};

use super::*;
use crate::storage::log::disk::DiskFile;
use crate::types::Span;

#[test]
fn startup_quarantines_corrupt_checkpoint_and_uses_the_previous_one() {
    let fixture = Fixture::with_checkpoints(3);
    let checkpoints = fixture.checkpoint_indexes();
    let newest = file_name(LogIndex(checkpoints[2]));
    let size = fixture.disk.contents(&newest).unwrap().len() as u64;
    let live = fixture.live.clone();
    fixture.disk.kill();
    for (offset, readable) in [0, 13, 40, 130, size / 2, size - 1].map(|at| (at, true)).into_iter().chain([(0, false)])
    {
        let disk = fixture.disk.copy();
        if readable {
            assert!(disk.flip_bit(&newest, offset, 3));
        } else {
            assert!(disk.lose_page(&newest, offset));
        }
        let mut fixture = Fixture::open(&disk, LOCAL);
        assert_eq!(fixture.notes.len(), 1, "{offset}: {:?}", fixture.notes);
        assert!(fixture.notes[0].contains(&newest), "{:?}", fixture.notes);
        assert_eq!(fixture.started_at, LogIndex(checkpoints[1]), "{offset}");
        assert_eq!((fixture.live.clone(), fixture.checkpoint_indexes()), (live.clone(), checkpoints[..2].to_vec()));
        fixture.checkpoint();
        assert_eq!(fixture.checkpoint_indexes(), checkpoints);
    }
}

#[test]
fn build_quarantines_corrupt_checkpoint_and_uses_the_previous_one() {
    let mut fixture = Fixture::with_checkpoints(3);
    let checkpoints = fixture.checkpoint_indexes();
    assert!(fixture.disk.flip_bit(&file_name(LogIndex(checkpoints[2])), 150, 0));
    fixture.post("after it");
    let reports = fixture.try_checkpoint();
    assert!(reported_error(&reports, "ckpt"), "{reports:?}");
    assert!(reports.iter().any(|report| matches!(report, MaintenanceReport::Made { .. })), "{reports:?}");
    assert_eq!(fixture.checkpoint_indexes(), [checkpoints[0], checkpoints[1], fixture.live.applied().0]);
}

#[test]
fn lost_or_corrupt_index_file_is_rebuilt_from_the_segment() {
    let mut fixture = Fixture::with_checkpoints(4);
    let (history, live) = (fixture.history(), fixture.live.clone());
    let indexes = fixture.log_files(".idx");
    assert!(indexes.len() >= 4);
    let entries = fixture.entries(LogIndex(1)).len();
    fixture.disk.kill();
    for which in 0..indexes.len() {
        let file = format!("log/{:020}.idx", indexes[which].0);
        let size = fixture.disk.contents(&file).unwrap().len() as u64;
        for damage in [None, Some(0), Some(20), Some(size / 2), Some(size - 1), Some(size)] {
            let disk = fixture.disk.copy();
            match damage {
                None => disk.remove(&file).unwrap(),
                Some(offset) if offset == size => assert!(disk.lose_page(&file, 5000)),
                Some(offset) => assert!(disk.flip_bit(&file, offset, 1)),
            }
            let context = format!("{file} {damage:?}");
            let mut other = Fixture::open(&disk, LOCAL);
            assert_eq!(other.live, live, "{context}");
            // A read may trigger the rebuild. Otherwise the scrub finds the problem.
            let _ = other.history_from(1);
            for _ in 0..indexes.len() + other.checkpoint_indexes().len() + 3 {
                other.work();
            }
            other.post("so that there is something new");
            other.checkpoint();
            assert_eq!(other.log_files(".idx"), indexes, "{context}");
            let found = other.history();
            assert_eq!(found[..history.len()], history, "{context}");
            let mut other = other.reopen();
            assert_eq!(other.history(), found, "{context}");
            assert_eq!(other.entries(LogIndex(1)).len(), entries + 1, "{context}");
            other.work();
            assert!(
                crate::storage::log::index::file::IndexFile::open(&disk, LOCAL, segment(indexes[which]))
                    .unwrap()
                    .verify()
                    .is_ok()
            );
        }
    }
}

#[test]
fn lost_old_index_files_do_not_lengthen_the_recovery_walk() {
    let fixture = Fixture::with_checkpoints(6);
    let indexes = fixture.log_files(".idx");
    fixture.disk.kill();
    let start = |lost: &[usize]| {
        let disk = fixture.disk.copy();
        for &which in lost {
            let file = format!("log/{:020}.idx", indexes[which].0);
            assert!(disk.flip_bit(&file, 50, 1));
        }
        let opened = try_open(&disk, LOCAL).unwrap();
        let lost_indexes = opened.reader.shared().lost_indexes();
        assert_eq!(lost_indexes, lost.iter().map(|&which| segment(indexes[which])).collect::<Vec<_>>());
        (opened.report.records, opened.state.applied(), opened.recovered)
    };
    let baseline = start(&[]);
    assert_eq!(baseline.1, fixture.live.applied());
    for which in 0..indexes.len() - 1 {
        assert_eq!(start(&[which]), baseline, "{which}");
    }
    assert_eq!(start(&[0, 2, 3]), baseline);
}

fn segment(base: Lsn) -> crate::storage::log::segment::Segment {
    crate::storage::log::segment::Segment { base, size: SEGMENT }
}

/// Returns the `Fill` records that would repair the entries in `lost`. `entries` is the whole log.
fn fills(entries: &[Entry], lost: &[LogIndex]) -> Vec<Record> {
    let mut chains = vec![0];
    for e in entries {
        chains.push(chain(chains[chains.len() - 1], e.term, e.index, e.kind, &e.payload));
    }
    let fill = |index: &LogIndex| Record::Fill {
        group: ROOT,
        entry: entries[index.0 as usize - 1].clone(),
        chain: chains[index.0 as usize],
    };
    lost.iter().map(fill).collect()
}

/// Runs the worker long enough for a full scrub.
fn run_scrub(fixture: &mut Fixture) -> Vec<MaintenanceReport> {
    (0..200).flat_map(|_| fixture.work()).collect()
}

#[test]
fn scrub_reports_the_entry_hit_by_a_bit_flip() {
    for indexed in [false, true] {
        let mut fixture = Fixture::new(LOCAL);
        fixture.fill_segments(3);
        let index = LogIndex(30);
        let position = fixture.log.index().read().find(ROOT, index).unwrap();
        let file = fixture.log.index().read().segment_of(position).unwrap();
        assert!(file.base > Lsn(0) && file.base < fixture.log.segment().base);
        let (history, entries) = (fixture.history(), fixture.entries(LogIndex(1)));
        let chains = entries.iter().scan(0, |so_far, e| {
            *so_far = chain(*so_far, e.term, e.index, e.kind, &e.payload);
            Some(*so_far)
        });
        let chains: Vec<u32> = chains.collect();
        if indexed {
            fixture.checkpoint();
        }
        assert!(reported_holes(&run_scrub(&mut fixture)).is_empty());
        assert!(fixture.disk.flip_bit(&file.file(), position.0 - file.base.0 + 200, 5));
        let reports = run_scrub(&mut fixture);
        assert_eq!(reported_holes(&reports), [index], "indexed: {indexed}, {reports:?}");
        assert!(fixture.history_from(1).is_err());
        // Rewriting the entry with a copy from another server restores the history permanently.
        let entry = entries[index.0 as usize - 1].clone();
        let chain = chains[index.0 as usize - 1];
        fixture.append(vec![Record::Fill { group: ROOT, entry, chain }]);
        fixture.work();
        assert_eq!(fixture.history(), history);
        fixture.checkpoint();
        assert_eq!(fixture.history(), history);
        let mut fixture = fixture.reopen();
        assert_eq!(fixture.history(), history);
        assert!(reported_holes(&run_scrub(&mut fixture)).is_empty());
    }
}

#[test]
fn unreadable_page_is_not_fatal_and_is_repaired_by_peers() {
    for start in [false, true] {
        let mut fixture = Fixture::new(LOCAL);
        fixture.fill_segments(3);
        fixture.checkpoint();
        let (history, entries) = (fixture.history(), fixture.entries(LogIndex(1)));
        let old = segment(Lsn(SEGMENT));
        assert!(fixture.disk.lose_page(&old.file(), SEGMENT / 2));
        if start {
            fixture = fixture.reopen();
        }
        assert!(fixture.history_from(1).is_err());
        let lost = reported_holes(&run_scrub(&mut fixture));
        assert!(lost.len() > 2, "{lost:?}");
        fixture.append(fills(&entries, &lost));
        fixture.work();
        assert_eq!(fixture.history(), history);
        let mut fixture = fixture.reopen();
        assert_eq!(fixture.history(), history);
        assert!(reported_holes(&run_scrub(&mut fixture)).is_empty());
    }
}

#[test]
fn scrub_finds_bit_flip_in_unused_checkpoint() {
    let mut fixture = Fixture::with_checkpoints(3);
    let checkpoints = fixture.checkpoint_indexes();
    assert!(fixture.disk.flip_bit(&file_name(LogIndex(checkpoints[1])), 150, 5));
    let reports = run_scrub(&mut fixture);
    assert!(reported_error(&reports, "ckpt"), "{reports:?}");
    assert_eq!(fixture.checkpoint_indexes(), [checkpoints[0], checkpoints[2]]);
    let reported = reports.iter().rev().find_map(|report| match report {
        MaintenanceReport::Holdings(RetentionStatus { marks: checkpoints, .. }) => Some(checkpoints.len()),
        _ => None,
    });
    assert_eq!(reported, Some(2));
}

#[test]
fn scrub_of_many_short_segments_finishes_within_its_period() {
    const PERIOD: Span = Span::from_ms(60_000);
    let mut fixture = Fixture::new(LOCAL);
    fixture.fill_segments(20);
    fixture.checkpoint();
    let last = *fixture.log_files(".idx").last().unwrap();
    fixture.worker.set_scrub_period(PERIOD);
    assert!(fixture.disk.flip_bit(&segment(last).file(), SEGMENT / 2, 5));
    let mut slept = 0;
    while slept <= 2 * PERIOD.0 {
        if let MaintenanceStep::Rest(span) = fixture.worker.step().unwrap() {
            slept += span.0;
        }
        let reports: Vec<MaintenanceReport> = std::iter::from_fn(|| fixture.worker.next_report()).collect();
        if !reported_holes(&reports).is_empty() {
            break;
        }
    }
    // The scrub starts immediately and checks this segment last.
    assert!(slept > PERIOD.0 / 2 && slept <= PERIOD.0, "corruption was found after {slept} of {}", PERIOD.0);
}

/// Appends an entry after `index` that will never be committed. Advances `index` and the chain `checksum`.
fn append_uncommitted(fixture: &mut Fixture, index: &mut LogIndex, checksum: &mut u32) {
    let (kind, payload) = (EntryKind::Command, Blob::new(&[b'x'; 3000]));
    *index = index.next();
    *checksum = chain(*checksum, TERM, *index, kind, &payload);
    let entry = Entry { index: *index, term: TERM, kind, payload };
    fixture.append(vec![Record::Entry { group: ROOT, entry, chain: *checksum }]);
}

/// Appends uncommitted entries until one lands in the next segment, and then `more` additional entries. Returns the
/// start position of that segment.
fn fill_with_uncommitted(fixture: &mut Fixture, more: u64) -> Lsn {
    let full = fixture.log.segment().end();
    let (mut index, mut checksum, mut left) = (fixture.live.applied(), fixture.chain, more + 1);
    while left > 0 {
        append_uncommitted(fixture, &mut index, &mut checksum);
        left -= u64::from(fixture.log.segment().base == full);
    }
    full
}

#[test]
fn index_rebuild_never_restores_overwritten_entries() {
    // Corrupt the records that overwrote the uncommitted entries, then repair them with `Fill` records. Depending on
    // `more`, the head record of their segment is corrupted too.
    for more in [0, 3] {
        let mut fixture = Fixture::with_checkpoints(2);
        let old = fixture.log.segment();
        let next = segment(fill_with_uncommitted(&mut fixture, more));
        let overwritten = fixture.live.applied().next();
        fixture.post("in their place");
        let position = fixture.log.index().read().find(ROOT, overwritten).unwrap();
        while fixture.log.index().read().find(ROOT, fixture.live.applied()).unwrap().0 < next.base.0 + SEGMENT {
            fixture.post(&"y".repeat(700));
        }
        fixture.fill_segments(1);
        fixture.checkpoint();
        let (history, entries) = (fixture.history(), fixture.all_entries());
        for file in [old, next].map(|full| crate::storage::log::index::file::file_name(full.base)) {
            fixture.disk.remove(&file).unwrap();
        }
        assert!(fixture.disk.lose_page(&next.file(), position.0 - next.base.0));
        fixture.disk.kill();
        let mut opened = try_open(&fixture.disk, LOCAL).unwrap();
        let holes: Vec<LogIndex> = opened.recovered.holes.iter().map(|hole| hole.index).collect();
        assert!(holes.contains(&overwritten), "{holes:?}");
        let filled =
            Append { id: AppendId(1), records: fills(&entries, &holes), commits: Vec::new(), sync: true, items: 0 };
        opened.log.append(&filled).unwrap();
        opened.log.close().unwrap();
        let mut fixture = fixture.reopen();
        assert_eq!(fixture.history(), history);

        // Test both at startup and at runtime, after the segment that holds the `Fill` records has become full.
        for start in [true, false] {
            fixture.fill_segments(1);
            fixture.checkpoint();
            fixture.disk.remove(&crate::storage::log::index::file::file_name(old.base)).unwrap();
            if start {
                fixture = fixture.reopen();
            }
            let _ = fixture.history_from(1);
            // The `Fill` records reveal that the entries before them were overwritten.
            for _ in 0..3 {
                let mut lost = reported_holes(&run_scrub(&mut fixture));
                lost.sort_unstable();
                lost.dedup();
                assert!(lost.is_empty() || !start, "startup must find the `Fill` records: {lost:?}");
                fixture.append(fills(&entries, &lost));
            }
            assert_eq!(fixture.history()[..history.len()], history, "{more} {start}");
            assert_eq!(fixture.all_entries()[..entries.len()], entries);
        }
    }
}

#[test]
fn overwritten_entry_is_not_restored_if_its_replacement_is_corrupt() {
    let mut fixture = Fixture::with_checkpoints(2);
    let full = fixture.log.segment();
    let (mut index, mut checksum) = (fixture.live.applied(), fixture.chain);
    (0..2).for_each(|_| append_uncommitted(&mut fixture, &mut index, &mut checksum));
    let overwritten = fixture.live.applied().next();
    (0..4).for_each(|n| fixture.post(&format!("in their place {n}")));
    let position = fixture.log.index().read().find(ROOT, overwritten).unwrap();
    assert!(position.0 < full.end().0);
    fixture.fill_segments(1);
    fixture.checkpoint();
    let (history, entries) = (fixture.history(), fixture.all_entries());
    fixture.disk.remove(&crate::storage::log::index::file::file_name(full.base)).unwrap();
    assert!(fixture.disk.flip_bit(&full.file(), position.0 - full.base.0 + 70, 1));
    let _ = fixture.history_from(1);
    let lost = reported_holes(&run_scrub(&mut fixture));
    assert!(lost.contains(&overwritten), "{lost:?}");
    fixture.append(fills(&entries, &lost));
    fixture.work();
    let rebuilt = crate::storage::log::index::file::IndexFile::open(&fixture.disk, LOCAL, full);
    assert!(rebuilt.is_ok(), "the index file must be rebuilt for waiting readers");
    assert_eq!(fixture.history()[..history.len()], history);
    assert_eq!(fixture.all_entries()[..entries.len()], entries);
}

#[test]
fn adjacent_index_files_are_rebuilt_without_a_checkpoint_between_them() {
    let mut fixture = Fixture::with_checkpoints(2);
    let before = fixture.log.segment().base;
    fixture.fill_segments(4);
    fixture.checkpoint();
    let (history, full) = (fixture.history(), fixture.log_files(".idx"));
    let lost: Vec<_> = full.into_iter().filter(|&base| base > before).take(2).collect();
    for &base in &lost {
        fixture.disk.remove(&crate::storage::log::index::file::file_name(base)).unwrap();
    }
    let _ = fixture.history_from(1);
    run_scrub(&mut fixture);
    for base in lost {
        assert!(crate::storage::log::index::file::IndexFile::open(&fixture.disk, LOCAL, segment(base)).is_ok());
    }
    assert_eq!(fixture.history()[..history.len()], history);
}

#[test]
fn transient_read_errors_are_not_corruption() {
    let mut fixture = Fixture::with_checkpoints(3);
    let last = fixture.live.applied();
    fixture.fill_segments(1);
    let (live, checkpoints, entries) = (fixture.live.clone(), fixture.checkpoint_indexes(), fixture.entries(last));
    fixture.disk.fail_reads(0, 3);
    assert_eq!(fixture.entries(last), entries);
    fixture.disk.kill();
    for first in 0..100 {
        let disk = fixture.disk.copy();
        disk.fail_reads(first, 3);
        let opened = Fixture::open(&disk, LOCAL);
        assert_eq!((&opened.live, opened.checkpoint_indexes()), (&live, checkpoints.clone()), "{first}");
        assert_eq!((opened.notes, opened.recovered.holes), (Vec::new(), Vec::new()), "{first}");
    }
}

#[test]
fn recovery_removes_the_index_file_of_a_segment_that_is_active_again() {
    let mut full = Fixture::with_checkpoints(1);
    let (disk, active) = (full.disk.copy(), full.log.segment());
    full.fill_segments(1);
    full.checkpoint();
    // A power cut has lost the end of the segment, but not its index file.
    let file = crate::storage::log::index::file::file_name(active.base);
    disk.create(&file).unwrap().write_at(&full.disk.contents(&file).unwrap(), 0).unwrap();

    let mut fixture = Fixture::open(&disk, LOCAL);
    assert_eq!(disk.contents(&file), None);
    fixture.post("in place of a lost entry");
    fixture.fill_segments(1);
    let (entries, live) = (fixture.all_entries(), fixture.live.clone());
    let mut fixture = fixture.reopen();
    assert_eq!((fixture.all_entries(), fixture.live), (entries, live));
}

#[test]
fn a_reader_that_misses_an_index_file_wakes_the_resting_worker() {
    let mut fixture = Fixture::with_checkpoints(3);
    run_scrub(&mut fixture);
    let file = crate::storage::log::index::file::file_name(fixture.log_files(".idx")[0]);
    let Fixture { disk, mut reader, worker, .. } = fixture;
    let thread =
        crate::storage::maintenance::thread::start(worker, std::sync::Arc::new(|| {}), Default::default()).unwrap();
    std::thread::sleep(Duration::from_millis(200));

    disk.remove(&file).unwrap();
    let from = ReadFrom::Position(Position(1));
    reader.read(&ReadRequest::Items { token: 0, room: RoomId::LOBBY, from, bytes_max: 5000 }).unwrap();
    let deadline = Instant::now() + Duration::from_micros(crate::limits::SCRUB_DELAY_MAX.0 / 2);
    while disk.contents(&file).is_none() {
        assert!(Instant::now() < deadline, "the worker is still resting");
        std::thread::sleep(Duration::from_millis(10));
    }
    thread.stop();
}

#[test]
fn worker_goes_idle_when_several_index_rebuilds_fail() {
    let mut fixture = Fixture::with_checkpoints(6);
    for base in fixture.log_files(".idx").into_iter().take(3) {
        assert!(fixture.disk.lose_page(&segment(base).file(), 8192));
        fixture.disk.remove(&crate::storage::log::index::file::file_name(base)).unwrap();
    }
    let _ = fixture.history_from(1);
    assert!(!reported_holes(&run_scrub(&mut fixture)).is_empty());
}

#[test]
fn corrupt_checkpoint_on_a_full_disk_is_not_fatal() {
    let mut fixture = Fixture::with_checkpoints(3);
    let file = file_name(LogIndex(fixture.checkpoint_indexes()[1]));
    assert!(fixture.disk.flip_bit(&file, 200, 1));
    fixture.disk.set_space(Some(0));
    run_scrub(&mut fixture);
    assert_eq!(fixture.checkpoint_indexes().len(), 3);
    fixture.disk.set_space(None);
    let reports = run_scrub(&mut fixture);
    assert!(reported_error(&reports, "ckpt"), "{reports:?}");
    assert_eq!(fixture.checkpoint_indexes().len(), 2);
}

#[test]
fn failed_index_rebuild_does_not_block_other_work() {
    // Test two cases: the segment's unreadable entries are still needed, or the oldest checkpoint covers them.
    for needed in [true, false] {
        let mut fixture = Fixture::new(LOCAL);
        for _ in 0..6 {
            fixture.fill_segments(1);
            (0..10).for_each(|_| fixture.post(&"x".repeat(700)));
            fixture.checkpoint();
        }
        let checkpoints = fixture.checkpoint_indexes();
        fixture.job(MaintenanceJob::Trim { index: LogIndex(checkpoints[3]) });
        let base = LogIndex(fixture.checkpoint_indexes()[0]);
        let full = fixture.log_files(".idx");
        let (first, other, last) = (segment(full[0]), segment(full[1]), segment(full[2]));
        assert!(fixture.worker.retention_status().first < base);
        let kept = fixture.entries(base.next());
        assert!(fixture.disk.lose_page(&first.file(), if needed { 12_288 } else { 4096 }));
        for lost in [first, other] {
            let file = crate::storage::log::index::file::file_name(lost.base);
            assert!(fixture.disk.flip_bit(&file, 20, 1));
        }
        assert!(fixture.disk.flip_bit(&last.file(), 5000, 1));
        let _ = fixture.history_from(1);
        let reports = run_scrub(&mut fixture);
        let is_rebuilt = |of| crate::storage::log::index::file::IndexFile::open(&fixture.disk, LOCAL, of).is_ok();
        assert_eq!((is_rebuilt(first), is_rebuilt(other)), (!needed, true));
        let damaged = reported_holes(&reports);
        let known = fixture.log.index().read().indexed_segment(last).unwrap();
        assert!(damaged.iter().any(|&index| index >= known.first), "{damaged:?}");
        if !needed {
            assert_eq!(fixture.entries(base.next())[..20], kept[..20]);
            assert!(fixture.history_from(1).is_err());
        }
    }
}
