//! Tests that corruption is detected and reported, and that corrupt files are quarantined or rebuilt.

use super::*;
use crate::types::Span;

#[test]
fn startup_quarantines_corrupt_checkpoint_and_uses_the_previous_one() {
    let house = House::with_checkpoints(3);
    let marks = house.marks();
    let newest = file_name(LogIndex(marks[2]));
    let size = house.disk.contents(&newest).unwrap().len() as u64;
    let live = house.live.clone();
    house.disk.kill();
    for (offset, readable) in [0, 13, 40, 130, size / 2, size - 1].map(|at| (at, true)).into_iter().chain([(0, false)])
    {
        let disk = house.disk.copy();
        if readable {
            assert!(disk.flip_bit(&newest, offset, 3));
        } else {
            assert!(disk.lose_page(&newest, offset));
        }
        let mut house = House::open(&disk, HERE);
        assert_eq!(house.notes.len(), 1, "{offset}: {:?}", house.notes);
        assert!(house.notes[0].contains(&newest), "{:?}", house.notes);
        assert_eq!(house.begun, LogIndex(marks[1]), "{offset}");
        assert_eq!((house.live.clone(), house.marks()), (live.clone(), marks[..2].to_vec()));
        house.make();
        assert_eq!(house.marks(), marks);
    }
}

#[test]
fn build_quarantines_corrupt_checkpoint_and_uses_the_previous_one() {
    let mut house = House::with_checkpoints(3);
    let marks = house.marks();
    assert!(house.disk.flip_bit(&file_name(LogIndex(marks[2])), 150, 0));
    house.say("after it");
    let said = house.try_make();
    assert!(said_error(&said, "ckpt"), "{said:?}");
    assert!(said.iter().any(|kept| matches!(kept, Kept::Made { .. })), "{said:?}");
    assert_eq!(house.marks(), [marks[0], marks[1], house.live.applied().0]);
}

#[test]
fn lost_or_corrupt_index_file_is_rebuilt_from_the_segment() {
    let mut house = House::with_checkpoints(4);
    let (history, live) = (house.history(), house.live.clone());
    let indexes = house.log_files(".idx");
    assert!(indexes.len() >= 4);
    let entries = house.entries(LogIndex(1)).len();
    house.disk.kill();
    for which in 0..indexes.len() {
        let file = format!("log/{:020}.idx", indexes[which].0);
        let size = house.disk.contents(&file).unwrap().len() as u64;
        for damage in [None, Some(0), Some(20), Some(size / 2), Some(size - 1), Some(size)] {
            let disk = house.disk.copy();
            match damage {
                None => disk.remove(&file).unwrap(),
                Some(offset) if offset == size => assert!(disk.lose_page(&file, 5000)),
                Some(offset) => assert!(disk.flip_bit(&file, offset, 1)),
            }
            let what = format!("{file} {damage:?}");
            let mut other = House::open(&disk, HERE);
            assert_eq!(other.live, live, "{what}");
            // A read may trigger the rebuild. Otherwise the scrub finds the problem.
            let _ = other.history_from(1);
            for _ in 0..indexes.len() + other.marks().len() + 3 {
                other.work();
            }
            other.say("so that there is something new");
            other.make();
            assert_eq!(other.log_files(".idx"), indexes, "{what}");
            let found = other.history();
            assert_eq!(found[..history.len()], history, "{what}");
            let mut other = other.again();
            assert_eq!(other.history(), found, "{what}");
            assert_eq!(other.entries(LogIndex(1)).len(), entries + 1, "{what}");
            other.work();
            assert!(
                crate::log::index::file::IndexFile::open(&disk, HERE, segment(indexes[which]))
                    .unwrap()
                    .verify()
                    .is_ok()
            );
        }
    }
}

#[test]
fn lost_old_index_files_do_not_lengthen_the_recovery_walk() {
    let house = House::with_checkpoints(6);
    let indexes = house.log_files(".idx");
    house.disk.kill();
    let start = |lost: &[usize]| {
        let disk = house.disk.copy();
        for &which in lost {
            let file = format!("log/{:020}.idx", indexes[which].0);
            assert!(disk.flip_bit(&file, 50, 1));
        }
        let opened = try_open(&disk, HERE).unwrap();
        let wrong = opened.reader.shared().indexes_lost();
        assert_eq!(wrong, lost.iter().map(|&which| segment(indexes[which])).collect::<Vec<_>>());
        (opened.report.records, opened.state.applied(), opened.recovered)
    };
    let whole = start(&[]);
    assert_eq!(whole.1, house.live.applied());
    for which in 0..indexes.len() - 1 {
        assert_eq!(start(&[which]), whole, "{which}");
    }
    assert_eq!(start(&[0, 2, 3]), whole);
}

fn segment(base: Lsn) -> crate::log::segment::Segment {
    crate::log::segment::Segment { base, size: SEGMENT }
}

/// Returns the fills that peers would send for `lost`. `entries` is the whole log.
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
fn look(house: &mut House) -> Vec<Kept> {
    (0..200).flat_map(|_| house.work()).collect()
}

#[test]
fn scrub_reports_the_entry_hit_by_a_bit_flip() {
    for indexed in [false, true] {
        let mut house = House::new(HERE);
        house.fill_segments(3);
        let index = LogIndex(30);
        let place = house.log.index().read().find(ROOT, index).unwrap();
        let file = house.log.index().read().segment_of(place).unwrap();
        assert!(file.base > Lsn(0) && file.base < house.log.segment().base);
        let (history, entries) = (house.history(), house.entries(LogIndex(1)));
        let chains = entries.iter().scan(0, |so_far, e| {
            *so_far = chain(*so_far, e.term, e.index, e.kind, &e.payload);
            Some(*so_far)
        });
        let chains: Vec<u32> = chains.collect();
        if indexed {
            house.make();
        }
        assert!(said_damaged(&look(&mut house)).is_empty());
        assert!(house.disk.flip_bit(&file.file(), place.0 - file.base.0 + 200, 5));
        let said = look(&mut house);
        assert_eq!(said_damaged(&said), [index], "indexed: {indexed}, {said:?}");
        assert!(house.history_from(1).is_err());
        // A fill from another server restores the history permanently.
        let entry = entries[index.0 as usize - 1].clone();
        let chain = chains[index.0 as usize - 1];
        house.append(vec![Record::Fill { group: ROOT, entry, chain }]);
        house.work();
        assert_eq!(house.history(), history);
        house.make();
        assert_eq!(house.history(), history);
        let mut house = house.again();
        assert_eq!(house.history(), history);
        assert!(said_damaged(&look(&mut house)).is_empty());
    }
}

#[test]
fn unreadable_page_is_not_fatal_and_is_repaired_by_peers() {
    for start in [false, true] {
        let mut house = House::new(HERE);
        house.fill_segments(3);
        house.make();
        let (history, entries) = (house.history(), house.entries(LogIndex(1)));
        let old = segment(Lsn(SEGMENT));
        assert!(house.disk.lose_page(&old.file(), SEGMENT / 2));
        if start {
            house = house.again();
        }
        assert!(house.history_from(1).is_err());
        let lost = said_damaged(&look(&mut house));
        assert!(lost.len() > 2, "{lost:?}");
        house.append(fills(&entries, &lost));
        house.work();
        assert_eq!(house.history(), history);
        let mut house = house.again();
        assert_eq!(house.history(), history);
        assert!(said_damaged(&look(&mut house)).is_empty());
    }
}

#[test]
fn scrub_finds_bit_flip_in_unused_checkpoint() {
    let mut house = House::with_checkpoints(3);
    let marks = house.marks();
    assert!(house.disk.flip_bit(&file_name(LogIndex(marks[1])), 150, 5));
    let said = look(&mut house);
    assert!(said_error(&said, "ckpt"), "{said:?}");
    assert_eq!(house.marks(), [marks[0], marks[2]]);
    let told = said.iter().rev().find_map(|kept| match kept {
        Kept::Holdings(Holdings { marks, .. }) => Some(marks.len()),
        _ => None,
    });
    assert_eq!(told, Some(2));
}

#[test]
fn scrub_of_many_short_segments_finishes_within_its_period() {
    const PERIOD: Span = Span::from_ms(60_000);
    let mut house = House::new(HERE);
    house.fill_segments(20);
    house.make();
    let last = *house.log_files(".idx").last().unwrap();
    house.keeper.scrub_within(PERIOD);
    assert!(house.disk.flip_bit(&segment(last).file(), SEGMENT / 2, 5));
    let mut rested = 0;
    while rested <= 2 * PERIOD.0 {
        if let KeeperStep::Rest(span) = house.keeper.step().unwrap() {
            rested += span.0;
        }
        let said: Vec<Kept> = std::iter::from_fn(|| house.keeper.answer()).collect();
        if !said_damaged(&said).is_empty() {
            break;
        }
    }
    // The scrub starts with the first step and reaches this segment last.
    assert!(rested > PERIOD.0 / 2 && rested <= PERIOD.0, "corruption was found after {rested} of {}", PERIOD.0);
}

/// Appends an entry after `index` that will never be committed. `check` is the running checksum.
fn lone(house: &mut House, index: &mut LogIndex, check: &mut u32) {
    let (kind, payload) = (EntryKind::Command, Blob::new(&[b'x'; 3000]));
    *index = index.next();
    *check = chain(*check, TERM, *index, kind, &payload);
    let entry = Entry { index: *index, term: TERM, kind, payload };
    house.append(vec![Record::Entry { group: ROOT, entry, chain: *check }]);
}

/// Appends uncommitted entries up to the first of the next segment, plus `more`. Returns that segment's base.
fn lonely(house: &mut House, more: u64) -> Lsn {
    let full = house.log.segment().end();
    let (mut index, mut check, mut left) = (house.live.applied(), house.chain, more + 1);
    while left > 0 {
        lone(house, &mut index, &mut check);
        left -= u64::from(house.log.segment().base == full);
    }
    full
}

#[test]
fn index_rebuild_never_restores_overwritten_entries() {
    // The overwriting records are corrupted, with or without their segment's head record, and restored by fills.
    for more in [0, 3] {
        let mut house = House::with_checkpoints(2);
        let old = house.log.segment();
        let next = segment(lonely(&mut house, more));
        let void = house.live.applied().next();
        house.say("in their place");
        let place = house.log.index().read().find(ROOT, void).unwrap();
        while house.log.index().read().find(ROOT, house.live.applied()).unwrap().0 < next.base.0 + SEGMENT {
            house.say(&"y".repeat(700));
        }
        house.fill_segments(1);
        house.make();
        let (history, entries) = (house.history(), house.all_entries());
        for file in [old, next].map(|full| crate::log::index::file::file_name(full.base)) {
            house.disk.remove(&file).unwrap();
        }
        assert!(house.disk.lose_page(&next.file(), place.0 - next.base.0));
        house.disk.kill();
        let mut opened = try_open(&house.disk, HERE).unwrap();
        let holes: Vec<LogIndex> = opened.recovered.holes.iter().map(|hole| hole.index).collect();
        assert!(holes.contains(&void), "{holes:?}");
        let filled =
            Append { id: AppendId(1), records: fills(&entries, &holes), commits: Vec::new(), sync: true, items: 0 };
        opened.log.append(&filled).unwrap();
        opened.log.close().unwrap();
        let mut house = house.again();
        assert_eq!(house.history(), history);

        // Test both at startup and at runtime, with the fills in a full segment.
        for start in [true, false] {
            house.fill_segments(1);
            house.make();
            house.disk.remove(&crate::log::index::file::file_name(old.base)).unwrap();
            if start {
                house = house.again();
            }
            let _ = house.history_from(1);
            // The fills reveal that the entries before them were overwritten.
            for _ in 0..3 {
                let mut lost = said_damaged(&look(&mut house));
                lost.sort_unstable();
                lost.dedup();
                assert!(lost.is_empty() || !start, "startup must find the fills: {lost:?}");
                house.append(fills(&entries, &lost));
            }
            assert_eq!(house.history()[..history.len()], history, "{more} {start}");
            assert_eq!(house.all_entries()[..entries.len()], entries);
        }
    }
}

#[test]
fn overwritten_entry_is_not_restored_if_its_replacement_is_corrupt() {
    let mut house = House::with_checkpoints(2);
    let full = house.log.segment();
    let (mut index, mut check) = (house.live.applied(), house.chain);
    (0..2).for_each(|_| lone(&mut house, &mut index, &mut check));
    let void = house.live.applied().next();
    (0..4).for_each(|n| house.say(&format!("in their place {n}")));
    let place = house.log.index().read().find(ROOT, void).unwrap();
    assert!(place.0 < full.end().0);
    house.fill_segments(1);
    house.make();
    let (history, entries) = (house.history(), house.all_entries());
    house.disk.remove(&crate::log::index::file::file_name(full.base)).unwrap();
    assert!(house.disk.flip_bit(&full.file(), place.0 - full.base.0 + 70, 1));
    let _ = house.history_from(1);
    let lost = said_damaged(&look(&mut house));
    assert!(lost.contains(&void), "{lost:?}");
    house.append(fills(&entries, &lost));
    house.work();
    let made = crate::log::index::file::IndexFile::open(&house.disk, HERE, full);
    assert!(made.is_ok(), "the index file must be rebuilt for waiting readers");
    assert_eq!(house.history()[..history.len()], history);
    assert_eq!(house.all_entries()[..entries.len()], entries);
}

#[test]
fn adjacent_index_files_are_rebuilt_without_a_checkpoint_between_them() {
    let mut house = House::with_checkpoints(2);
    let before = house.log.segment().base;
    house.fill_segments(4);
    house.make();
    let (history, full) = (house.history(), house.log_files(".idx"));
    let lost: Vec<_> = full.into_iter().filter(|&base| base > before).take(2).collect();
    for &base in &lost {
        house.disk.remove(&crate::log::index::file::file_name(base)).unwrap();
    }
    let _ = house.history_from(1);
    look(&mut house);
    for base in lost {
        assert!(crate::log::index::file::IndexFile::open(&house.disk, HERE, segment(base)).is_ok());
    }
    assert_eq!(house.history()[..history.len()], history);
}

#[test]
fn transient_read_errors_are_not_corruption() {
    let mut house = House::with_checkpoints(3);
    let last = house.live.applied();
    house.fill_segments(1);
    let (live, marks, entries) = (house.live.clone(), house.marks(), house.entries(last));
    house.disk.fail_reads(0, 3);
    assert_eq!(house.entries(last), entries);
    house.disk.kill();
    for first in 0..100 {
        let disk = house.disk.copy();
        disk.fail_reads(first, 3);
        let opened = House::open(&disk, HERE);
        assert_eq!((&opened.live, opened.marks()), (&live, marks.clone()), "{first}");
        assert_eq!((opened.notes, opened.recovered.holes), (Vec::new(), Vec::new()), "{first}");
    }
}

#[test]
fn worker_goes_idle_when_several_index_rebuilds_fail() {
    let mut house = House::with_checkpoints(6);
    for base in house.log_files(".idx").into_iter().take(3) {
        assert!(house.disk.lose_page(&segment(base).file(), 8192));
        house.disk.remove(&crate::log::index::file::file_name(base)).unwrap();
    }
    let _ = house.history_from(1);
    assert!(!said_damaged(&look(&mut house)).is_empty());
}

#[test]
fn corrupt_checkpoint_on_a_full_disk_is_not_fatal() {
    let mut house = House::with_checkpoints(3);
    let file = file_name(LogIndex(house.marks()[1]));
    assert!(house.disk.flip_bit(&file, 200, 1));
    house.disk.set_space(Some(0));
    look(&mut house);
    assert_eq!(house.marks().len(), 3);
    house.disk.set_space(None);
    let said = look(&mut house);
    assert!(said_error(&said, "ckpt"), "{said:?}");
    assert_eq!(house.marks().len(), 2);
}

#[test]
fn failed_index_rebuild_does_not_block_other_work() {
    // The segment's lost entries are either still needed or covered by the oldest checkpoint.
    for needed in [true, false] {
        let mut house = House::new(HERE);
        for _ in 0..6 {
            house.fill_segments(1);
            (0..10).for_each(|_| house.say(&"x".repeat(700)));
            house.make();
        }
        let marks = house.marks();
        house.job(KeepJob::Trim { index: LogIndex(marks[3]) });
        let base = LogIndex(house.marks()[0]);
        let full = house.log_files(".idx");
        let (first, other, last) = (segment(full[0]), segment(full[1]), segment(full[2]));
        assert!(house.keeper.holdings().first < base);
        let kept = house.entries(base.next());
        assert!(house.disk.lose_page(&first.file(), if needed { 12_288 } else { 4096 }));
        for lost in [first, other] {
            let file = crate::log::index::file::file_name(lost.base);
            assert!(house.disk.flip_bit(&file, 20, 1));
        }
        assert!(house.disk.flip_bit(&last.file(), 5000, 1));
        let _ = house.history_from(1);
        let said = look(&mut house);
        let is_made = |of| crate::log::index::file::IndexFile::open(&house.disk, HERE, of).is_ok();
        assert_eq!((is_made(first), is_made(other)), (!needed, true));
        let damaged = said_damaged(&said);
        let known = house.log.index().read().indexed_segment(last).unwrap();
        assert!(damaged.iter().any(|&index| index >= known.first), "{damaged:?}");
        if !needed {
            assert_eq!(house.entries(base.next())[..20], kept[..20]);
            assert!(house.history_from(1).is_err());
        }
    }
}
