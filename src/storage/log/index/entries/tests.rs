//! Tests for the entry index.

use super::*;

const ROOT: GroupId = GroupId::ROOT;

#[test]
fn entry_overwrites_its_index_and_later_ones() {
    let mut index = EntryIndex::default();
    for i in 1..=8 {
        index.put(ROOT, LogIndex(i), Lsn(i * 80));
    }
    index.put(GroupId(1), LogIndex(1), Lsn(1000));
    index.put(ROOT, LogIndex(5), Lsn(2000));
    assert_eq!(index.find(ROOT, LogIndex(4)), Some(Lsn(320)));
    assert_eq!(index.find(ROOT, LogIndex(5)), Some(Lsn(2000)));
    assert_eq!(index.find(ROOT, LogIndex(6)), None);
    assert_eq!(index.find(GroupId(1), LogIndex(1)), Some(Lsn(1000)));
}

#[test]
fn range_is_contiguous_and_bounded() {
    let mut index = EntryIndex::default();
    for i in 1..=300 {
        index.put(ROOT, LogIndex(i), Lsn(i * 80));
    }
    let range = |from, to, count| index.range(ROOT, LogIndex(from), LogIndex(to), count);
    assert_eq!(range(299, 310, 50), [Lsn(299 * 80), Lsn(300 * 80)]);
    assert_eq!(range(10, 100, 2), [Lsn(800), Lsn(880)]);
    assert!(range(0, 100, 50).is_empty());
    assert!(range(301, 400, 50).is_empty());
    assert!(range(20, 10, 50).is_empty());
    assert!(index.range(GroupId(9), LogIndex(1), LogIndex(2), 9).is_empty());
    assert_eq!(range(300, u64::MAX - 1, 50), [Lsn(300 * 80)]);
}

#[test]
fn finds_segment_containing_a_position() {
    let mut index = EntryIndex::default();
    let (a, b) = (Segment { base: Lsn(0), size: 100 }, Segment { base: Lsn(200), size: 50 });
    index.put_segment(a);
    index.put_segment(b);
    assert_eq!(index.segment_of(Lsn(99)), Some(a));
    assert_eq!(index.segment_of(Lsn(100)), None);
    assert_eq!(index.segment_of(Lsn(200)), Some(b));
    assert_eq!(index.segment_of(Lsn(250)), None);
}

fn segment(number: u64) -> Segment {
    Segment { base: Lsn(number * 10_000), size: 10_000 }
}

fn segment_with(number: u64, first: u64, last: u64) -> IndexedSegment {
    IndexedSegment { segment: segment(number), group: ROOT, first: LogIndex(first), last: LogIndex(last) }
}

/// Returns an index of three segments with 100 entries each.
fn three_segments() -> EntryIndex {
    let mut index = EntryIndex::default();
    for number in 0..3 {
        index.put_segment(segment(number));
        for i in 1..=100 {
            index.put(ROOT, LogIndex(number * 100 + i), Lsn(number * 10_000 + i * 80));
        }
    }
    index
}

#[test]
fn next_unindexed_segment_follows_the_last_indexed() {
    // Positions are evicted in chunks, and no segment here ends on a chunk boundary.
    let mut index = three_segments();
    assert_eq!(index.next_unindexed(ROOT), Some((segment(0), LogIndex(1), LogIndex(100))));
    index.put_indexed(segment_with(0, 1, 100), 0);
    assert_eq!(index.next_unindexed(ROOT), Some((segment(1), LogIndex(101), LogIndex(200))));
    index.put_indexed(segment_with(1, 101, 200), 0);
    assert_eq!(index.next_unindexed(ROOT), None);
}

fn lookup(index: &EntryIndex, from: u64, count: usize) -> Lookup {
    index.lookup(ROOT, LogIndex(from), LogIndex(u64::MAX), count)
}

#[test]
fn indexed_segment_is_evicted_and_found_via_its_file() {
    let mut index = three_segments();
    index.put_indexed(segment_with(0, 1, 100), 0);
    index.put_indexed(segment_with(1, 101, 200), 0);
    assert_eq!(lookup(&index, 7, 9), Lookup::InFile(segment_with(0, 1, 100), BTreeMap::new()));
    assert_eq!(lookup(&index, 101, 9), Lookup::InFile(segment_with(1, 101, 200), BTreeMap::new()));
    assert_eq!(lookup(&index, 299, 9), Lookup::Places(vec![Lsn(27_920), Lsn(28_000)]));
    assert_eq!(lookup(&index, 301, 9), Lookup::Nothing);
    assert_eq!(lookup(&index, 0, 9), Lookup::Nothing);
    assert_eq!((index.first(ROOT), index.last_indexed(ROOT)), (LogIndex(1), Some(LogIndex(200))));
    // Use the same order as recovery: first the indexed segments, then the entries read from the remaining segments.
    let mut recovered = EntryIndex::default();
    recovered.put_indexed(segment_with(0, 1, 100), 0);
    recovered.put_indexed(segment_with(1, 101, 200), 0);
    recovered.put(ROOT, LogIndex(201), Lsn(20_080));
    assert_eq!(lookup(&recovered, 200, 9), Lookup::InFile(segment_with(1, 101, 200), BTreeMap::new()));
    assert_eq!(lookup(&recovered, 201, 9), Lookup::Places(vec![Lsn(20_080)]));
    assert_eq!(recovered.segments(), [segment(0), segment(1)]);
    assert_eq!(recovered.indexed_after(ROOT, LogIndex(99)), [segment_with(0, 1, 100), segment_with(1, 101, 200)]);
    assert_eq!(recovered.indexed_after(ROOT, LogIndex(100)), [segment_with(1, 101, 200)]);
}

#[test]
fn fill_replaces_one_position_and_hole_ends_a_range() {
    let mut index = three_segments();
    index.mark_lost(ROOT, LogIndex(210));
    index.mark_lost(ROOT, LogIndex(211));
    index.mark_lost(ROOT, LogIndex(213));
    assert_eq!(lookup(&index, 209, 9), Lookup::Places(vec![Lsn(20_720)]));
    assert_eq!(lookup(&index, 210, 9), Lookup::Holes(vec![LogIndex(210), LogIndex(211)], Lsn(20_800)));
    assert_eq!(lookup(&index, 210, 1), Lookup::Holes(vec![LogIndex(210)], Lsn(20_800)));
    index.fill(ROOT, LogIndex(211), Lsn(29_000));
    assert_eq!(lookup(&index, 211, 9), Lookup::Places(vec![Lsn(29_000), Lsn(20_960)]));
    assert_eq!(SharedIndex::new(index.clone()).holes(ROOT), [LogIndex(210), LogIndex(213)]);
    // Overwriting an entry also discards any record that it, or a later entry, was restored or unreadable.
    index.put(ROOT, LogIndex(210), Lsn(29_104));
    assert_eq!(lookup(&index, 210, 9), Lookup::Places(vec![Lsn(29_104)]));
    assert_eq!(lookup(&index, 213, 9), Lookup::Nothing);
    // A hole at the end, as recovery would find it.
    index.mark_lost(ROOT, LogIndex(211));
    index.put(ROOT, LogIndex(212), Lsn(29_200));
    assert_eq!(lookup(&index, 211, 9), Lookup::Holes(vec![LogIndex(211)], Lsn(29_104)));
    assert_eq!(lookup(&index, 212, 9), Lookup::Places(vec![Lsn(29_200)]));
}

#[test]
fn fill_stays_in_memory_until_the_index_file_has_it() {
    let mut index = three_segments();
    index.put_indexed(segment_with(0, 1, 100), 0);
    index.mark_lost(ROOT, LogIndex(5));
    index.fill(ROOT, LogIndex(7), Lsn(29_000));
    let changed = BTreeMap::from([(LogIndex(5), None), (LogIndex(7), Some(Lsn(29_000)))]);
    assert_eq!(lookup(&index, 1, 300), Lookup::InFile(segment_with(0, 1, 100), changed));
    assert_eq!(index.stale(), [segment_with(0, 1, 100)]);
    let as_of = index.changes();
    index.fill(ROOT, LogIndex(5), Lsn(29_104));
    index.put_indexed(segment_with(0, 1, 100), as_of);
    // This fill happened after the positions for the file were read.
    let changed = BTreeMap::from([(LogIndex(5), Some(Lsn(29_104)))]);
    assert_eq!(lookup(&index, 1, 300), Lookup::InFile(segment_with(0, 1, 100), changed));
    index.put_indexed(segment_with(0, 1, 100), index.changes());
    assert_eq!(lookup(&index, 1, 300), Lookup::InFile(segment_with(0, 1, 100), BTreeMap::new()));
    assert!(index.stale().is_empty());
}

#[test]
fn removed_entries_are_not_found() {
    let mut index = three_segments();
    index.put_indexed(segment_with(0, 1, 100), 0);
    index.remove_before(Lsn(10_000));
    assert_eq!(index.first(ROOT), LogIndex(101));
    assert_eq!(lookup(&index, 100, 9), Lookup::Nothing);
    assert_eq!(lookup(&index, 101, 1), Lookup::Places(vec![Lsn(10_080)]));
    assert_eq!(index.segments(), [segment(1), segment(2)]);
    // Removal also works without an index file.
    index.remove_before(Lsn(20_000));
    assert_eq!(index.first(ROOT), LogIndex(201));
    assert_eq!(lookup(&index, 200, 9), Lookup::Nothing);
    assert_eq!(lookup(&index, 201, 1), Lookup::Places(vec![Lsn(20_080)]));
    index.remove_before(Lsn(30_000));
    assert_eq!(index.first(ROOT), LogIndex(301));
    assert_eq!(lookup(&index, 300, 9), Lookup::Nothing);
    index.put(ROOT, LogIndex(301), Lsn(30_000));
    assert_eq!(lookup(&index, 301, 9), Lookup::Places(vec![Lsn(30_000)]));
}

#[test]
fn entries_repaired_at_the_start_of_a_segment_outlive_the_segment_before() {
    for is_obsolete in [false, true] {
        let mut index = EntryIndex::default();
        index.put_indexed(segment_with(0, 1, 100), 0);
        index.put_segment(segment(1));
        if is_obsolete {
            index.restart(ROOT, LogIndex(100));
            index.set_log_start(segment(1).base);
        }
        index.mark_lost(ROOT, LogIndex(101));
        index.put(ROOT, LogIndex(102), Lsn(10_160));
        index.fill(ROOT, LogIndex(101), Lsn(10_240));
        index.remove_before(segment(1).base);
        assert_eq!(index.first(ROOT), LogIndex(101));
        assert_eq!(lookup(&index, 101, 9), Lookup::Places(vec![Lsn(10_240), Lsn(10_160)]));
    }
}

#[test]
fn restart_after_checkpoint_drops_earlier_entries() {
    let mut index = three_segments();
    index.put_indexed(segment_with(0, 1, 100), 0);
    index.restart(ROOT, LogIndex(5000));
    assert_eq!((index.first(ROOT), index.last_indexed(ROOT)), (LogIndex(5001), None));
    assert_eq!(lookup(&index, 50, 9), Lookup::Nothing);
    // An index file that finishes after the restart is ignored.
    index.put_indexed(segment_with(1, 101, 200), 0);
    assert_eq!((index.first(ROOT), index.last_indexed(ROOT)), (LogIndex(5001), None));
    index.put(ROOT, LogIndex(5001), Lsn(30_000));
    index.remove_before(Lsn(30_000));
    assert_eq!(lookup(&index, 5001, 9), Lookup::Places(vec![Lsn(30_000)]));
    assert_eq!(index.first(ROOT), LogIndex(5001));
}

#[test]
fn a_segment_without_live_entries_changes_nothing() {
    let mut index = three_segments();
    index.put_indexed(segment_with(0, 1, 100), 0);
    index.put_indexed(segment_with(1, 101, 100), 0);
    assert_eq!(lookup(&index, 100, 9), Lookup::InFile(segment_with(0, 1, 100), BTreeMap::new()));
    assert_eq!(index.last_indexed(ROOT), Some(LogIndex(100)));
    assert_eq!(index.find(ROOT, LogIndex(300)), Some(Lsn(28_000)));
    index.remove_before(Lsn(20_000));
    assert_eq!(index.find(ROOT, LogIndex(300)), Some(Lsn(28_000)));
}

#[test]
fn lost_index_file_is_tracked_until_rebuilt() {
    let shared = SharedIndex::new(three_segments());
    shared.mark_index_lost(segment(0));
    assert!(shared.lost_indexes().is_empty(), "the segment has no index file");
    shared.write().put_indexed(segment_with(0, 1, 100), 0);
    shared.mark_index_lost(segment(0));
    assert_eq!(shared.lost_indexes(), [segment(0)]);
    shared.write().put_indexed(segment_with(0, 1, 100), 0);
    assert!(shared.lost_indexes().is_empty());
}

#[test]
fn memory_does_not_grow_with_history() {
    let mut index = EntryIndex::default();
    let mut first = 1;
    for number in 0..1000 {
        index.put_segment(segment(number));
        for i in 0..1000 {
            index.put(ROOT, LogIndex(first + i), Lsn(number * 10_000 + i * 8));
        }
        index.put_indexed(segment_with(number, first, first + 999), 0);
        first += 1000;
    }
    // A million entries in a thousand segments.
    assert!(index.memory_usage() < 150_000, "{} bytes", index.memory_usage());
}

#[test]
fn next_unindexed_segment_starts_where_the_indexed_ones_end() {
    let mut index = EntryIndex::default();
    let segments = [0, 800, 1600, 2400].map(|base| Segment { base: Lsn(base), size: 800 });
    segments.iter().for_each(|&segment| index.put_segment(segment));
    for i in 1..=35 {
        index.put(ROOT, LogIndex(i), Lsn(i * 80 - 80));
    }
    for (number, first, last) in [(0, 1, 10), (1, 11, 20), (2, 21, 30)] {
        let next = index.next_unindexed(ROOT);
        assert_eq!(next, Some((segments[number], LogIndex(first), LogIndex(last))));
        let indexed =
            IndexedSegment { segment: segments[number], group: ROOT, first: LogIndex(first), last: LogIndex(last) };
        index.put_indexed(indexed, 0);
    }
    assert_eq!(index.next_unindexed(ROOT), None);
}
