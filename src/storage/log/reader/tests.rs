//! Tests for reading from memory and from index files.

use super::*;
use crate::limits::READ_BYTES_MAX;
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::index::file::{self, IndexFileWriter};
use crate::storage::log::segment::file_name;
use crate::storage::log::segment::record::{self, ParsedRecord, RecordKind};
use crate::storage::log::tests::{DIRECTORY, LogModel, ROOT, TestLog, read_all};
use crate::storage::log::{FoundEvent, ReadFrom};
use crate::types::{Lamport, Part};
use crate::util::rng::Rng;
use crate::util::test_length::scaled;

const ROOM: RoomId = RoomId(1);

fn entries(from: u64, to: u64, bytes_max: usize) -> ReadRequest {
    ReadRequest::Entries { token: 9, group: ROOT, from: LogIndex(from), to: LogIndex(to), bytes_max }
}

fn events(room: RoomId, from: ReadFrom, bytes_max: usize) -> ReadRequest {
    ReadRequest::Items { token: 9, room, from, bytes_max }
}

/// Returns the event as the reader should report it.
fn expected_event(event: &EventRef, model: &LogModel) -> FoundEvent {
    FoundEvent {
        position: event.position,
        seq: event.seq,
        entry: model.entries[event.index.0 as usize - 1].clone(),
        part: event.part,
    }
}

fn indexes(response: &ReadResponse) -> Vec<u64> {
    match response {
        ReadResponse::Entries { entries, .. } => entries.iter().map(|entry| entry.index.0).collect(),
        ReadResponse::Items { items: events, .. } => events.iter().map(|event| event.entry.index.0).collect(),
        ReadResponse::Found { found, .. } => found.iter().map(|(_, event)| event.entry.index.0).collect(),
        ReadResponse::Damaged { what: description, .. } => panic!("{description}"),
        ReadResponse::Links { result, .. } => panic!("{result:?}"),
    }
}

/// Returns a log of several segments with entries of varying lengths.
fn fixture() -> TestLog<SimDisk> {
    let (mut fixture, mut rng) = (TestLog::new(), Rng::new(3));
    for _ in 0..150 {
        let length = if rng.chance(5) { 8000 } else { rng.below(400) as usize };
        fixture.post(&["x".repeat(length).as_str(), "short"]);
    }
    fixture
}

#[test]
fn range_reads_respect_their_bounds() {
    let (mut fixture, mut rng) = (fixture(), Rng::new(4));
    let all = fixture.model.entries.clone();
    for _ in 0..500 {
        let (from, to) = (rng.between(1, 300), rng.between(1, 400));
        let bytes_max = rng.below(20_000) as usize;
        let response = fixture.reader.read(&entries(from, to, bytes_max)).unwrap();
        let ReadResponse::Entries { token: 9, entries, .. } = response else {
            panic!("{response:?}");
        };
        let wanted = all.get(from as usize - 1..(to as usize).min(all.len())).unwrap_or(&[]);
        assert_eq!(entries, wanted[..entries.len()]);
        let bytes: usize = entries.iter().map(|entry| entry.payload.len()).sum();
        assert!(bytes <= bytes_max || entries.len() == 1);
        match wanted.get(entries.len()) {
            Some(next) => assert!(
                !entries.is_empty() && bytes + next.payload.len() > bytes_max.min(READ_BYTES_MAX) || bytes >= bytes_max
            ),
            None => assert_eq!(entries.len(), wanted.len()),
        }
    }
}

#[test]
fn missing_data_yields_an_empty_response() {
    let mut fixture = fixture();
    for request in [entries(301, 310, 100), entries(0, 10, 100), entries(20, 10, 100), entries(u64::MAX, u64::MAX, 1)] {
        assert!(indexes(&fixture.reader.read(&request).unwrap()).is_empty(), "{request:?}");
    }
    let unknown = fixture.reader.read(&events(RoomId(8), ReadFrom::AfterSeq(Seq(4)), 100)).unwrap();
    let nothing =
        ReadResponse::Items { token: 9, room: RoomId(8), start: Position(1), before: Seq(0), items: Vec::new() };
    assert_eq!(unknown, nothing);
}

#[test]
fn serves_only_written_entries() {
    let mut fixture = TestLog::new();
    let record = fixture.model.post(b"one");
    fixture.append(vec![record], 0);
    assert!(read_all(&mut fixture.reader).is_empty());
    fixture.log.flush().unwrap();
    assert_eq!(read_all(&mut fixture.reader), fixture.model.entries);
}

#[test]
fn reads_room_by_position_and_message_number() {
    let mut fixture = fixture();
    // Every third entry is an event in the room, and every second event is a message.
    let refs: Vec<EventRef> = (1..=100)
        .map(|position| EventRef {
            room: ROOM,
            position: Position(position),
            seq: Seq(if position % 2 == 0 { position / 2 } else { 0 }),
            group: ROOT,
            index: LogIndex(position * 3),
            part: Part(0),
        })
        .collect();
    fixture.reader.index(&refs[..60]);
    fixture.reader.index(&refs[40..]);
    let mut next = Position(1);
    let mut seen = Vec::new();
    loop {
        let response = fixture.reader.read(&events(ROOM, ReadFrom::Position(next), 3000)).unwrap();
        let ReadResponse::Items { start, items: events, .. } = response else {
            panic!("{response:?}");
        };
        assert_eq!(start, next);
        let Some(last) = events.last() else { break };
        next = last.position.next();
        seen.extend(events);
    }
    assert_eq!((next, seen.len()), (Position(101), 100));
    for (event, found) in refs.iter().zip(&seen) {
        assert_eq!(*found, expected_event(event, &fixture.model));
    }
    let after = fixture.reader.read(&events(ROOM, ReadFrom::AfterSeq(Seq(49)), 1 << 20)).unwrap();
    assert_eq!(indexes(&after), [297, 300]);
}

#[test]
fn reads_room_since_any_time() {
    let mut fixture = TestLog::new();
    // Mimic the little-endian timestamps that the leader puts before each command.
    let number = |n: u64| format!("{n:08}").chars().rev().collect::<String>();
    let value = |n: u64| u64::from_le_bytes(number(n).as_bytes().try_into().unwrap());
    for n in 1..=200 {
        fixture.post(&[&format!("{}{}{}", number(10 * n), number(n / 2), "x".repeat(n as usize * 7 % 900))]);
    }
    let event =
        |n| EventRef { room: ROOM, position: Position(n), seq: Seq(n), group: ROOT, index: LogIndex(n), part: Part(0) };
    fixture.reader.index(&(1..=200).map(event).collect::<Vec<_>>());
    let mut first = |lamport: u64, time: u64| {
        let from = ReadFrom::Since(Lamport(value(lamport)), value(time));
        let response = fixture.reader.read(&events(ROOM, from, 1)).unwrap();
        let ReadResponse::Items { start, .. } = response else { panic!("{response:?}") };
        start.0
    };
    for n in 1..=200 {
        assert_eq!(first(10 * n, 0), n + 1);
        assert_eq!(first(10 * n - 1, 0), n);
        assert_eq!(first(0, n / 2), (n & !1).max(1), "time {}", n / 2);
    }
    assert_eq!((first(0, 0), first(0, 101)), (1, 201));
}

#[test]
fn events_stop_at_unwritten_entries() {
    let mut fixture = fixture();
    let event = |position, index| EventRef {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        group: ROOT,
        index: LogIndex(index),
        part: Part(0),
    };
    fixture.reader.index(&[event(1, 299), event(2, 300), event(3, 301)]);
    let response = fixture.reader.read(&events(ROOM, ReadFrom::AfterSeq(Seq(0)), 1 << 20)).unwrap();
    assert_eq!(indexes(&response), [299, 300]);
}

#[test]
fn reports_unreadable_record() {
    let mut fixture = fixture();
    let lsn = fixture.reader.entries.read().find(ROOT, LogIndex(200)).unwrap();
    let segment = fixture.reader.entries.read().segment_of(lsn).unwrap();
    assert!(segment.base > Lsn(0));
    let offset = lsn.0 - segment.base.0;
    fixture.disk.flip_bit(&segment.file(), offset + 65, 1);
    let begin = format!("{} at offset {offset}: entry 200", file_name(segment.base));
    let response = fixture.reader.read(&entries(200, 210, 1 << 20)).unwrap();
    let ReadResponse::Damaged { token: 9, holes, what: description, .. } = response else {
        panic!("{response:?}");
    };
    let hole = Hole { index: LogIndex(200), term: Some(crate::types::Term(1)) };
    assert_eq!(holes, [hole]);
    assert!(description.starts_with(&begin), "{description}");
    // A read that starts earlier stops at the corrupt entry.
    assert_eq!(indexes(&fixture.reader.read(&entries(197, 210, 1 << 20)).unwrap()), [197, 198, 199]);
    // The neighboring entries are still readable.
    assert_eq!(indexes(&fixture.reader.read(&entries(198, 199, 1 << 20)).unwrap()), [198, 199]);
}

#[test]
fn many_segments_are_read_with_few_open_files() {
    let mut fixture = TestLog::new();
    let long = "x".repeat(9000);
    for _ in 0..2 * READ_FILES_MAX + 5 {
        fixture.post(&[&long]);
    }
    assert_eq!(read_all(&mut fixture.reader), fixture.model.entries);
    assert_eq!(read_all(&mut fixture.reader), fixture.model.entries);
    assert_eq!(fixture.reader.files.len(), READ_FILES_MAX);
}

/// A log with rooms, and a simple reference model of their events.
struct Rooms {
    fixture: TestLog<SimDisk>,
    events: Vec<EventRef>,
    /// The full segments, in ascending order.
    full: Vec<Segment>,
}

impl Rooms {
    /// Builds a log of about `count` entries that are indexed in memory. Each entry has events in a random subset of
    /// five rooms, and a fifth of the entries have several commands.
    fn new(seed: u64, count: usize) -> Rooms {
        let (mut fixture, mut rng) = (TestLog::new(), Rng::new(seed));
        let (mut events, mut ends) = (Vec::new(), [(0, 0); 5]);
        for _ in 0..count / 10 {
            let texts: Vec<String> = (0..10).map(|_| "x".repeat(rng.below(120) as usize)).collect();
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            fixture.post(&texts);
        }
        for index in 1..=fixture.model.entries.len() as u64 {
            let parts = if rng.chance(20) { rng.between(2, 9) as u8 } else { 1 };
            for (part, room) in (0..parts).flat_map(|part| (0..5).map(move |room| (part, room))) {
                // One room is busy, and one is active only at the start.
                let chance = [90, 30, 30, 3, if index < 200 { 50 } else { 0 }][room];
                if !rng.chance(chance) {
                    continue;
                }
                let end = &mut ends[room];
                let message = rng.chance(80);
                *end = (end.0 + 1, end.1 + u64::from(message));
                events.push(EventRef {
                    room: RoomId(room as u64 * 7 + 1),
                    position: Position(end.0),
                    seq: Seq(if message { end.1 } else { 0 }),
                    group: ROOT,
                    index: LogIndex(index),
                    part: Part(part),
                });
            }
        }
        fixture.reader.index(&events);
        let full = fixture.reader.entries.read().segments();
        let last = fixture.reader.entries.read().find(ROOT, LogIndex(fixture.model.entries.len() as u64));
        let full: Vec<Segment> = full.into_iter().filter(|segment| segment.end() <= last.unwrap()).collect();
        assert!(full.len() > 3, "{} segments", full.len());
        Rooms { fixture, events, full }
    }

    /// Returns each room's last position and message number before an entry.
    fn ends(&self, index: LogIndex) -> Vec<(RoomId, Position, Seq)> {
        let mut ends = BTreeMap::new();
        for event in self.events.iter().filter(|event| event.index < index) {
            let end = ends.entry(event.room).or_insert((Position(0), Seq(0)));
            *end = (event.position, event.seq.max(end.1));
        }
        ends.into_iter().map(|(room, (position, seq))| (room, position, seq)).collect()
    }

    /// Writes a segment's index file. Older segments must already have theirs.
    fn write_index(&mut self, segment: Segment) -> IndexedSegment {
        let shared = self.fixture.reader.entries.clone();
        let as_of = shared.read().changes();
        let last = self.fixture.model.entries.len() as u64;
        let positions =
            (1..=last).filter_map(|index| Some((LogIndex(index), shared.read().find(ROOT, LogIndex(index))?)));
        let positions: Vec<_> = positions.filter(|(_, lsn)| *lsn >= segment.base && *lsn < segment.end()).collect();
        let (first, last) = (positions[0].0, positions[positions.len() - 1].0);
        let mut writer = IndexFileWriter::new(segment, ROOT, first, self.ends(first));
        positions.iter().for_each(|&(index, lsn)| writer.entry(index, lsn));
        let within = self.events.iter().filter(|event| (first..=last).contains(&event.index));
        within.for_each(|event| writer.event(event));
        let indexed = writer.finish(&self.fixture.disk, DIRECTORY, 5, 6).unwrap();
        shared.write().put_indexed(indexed, as_of);
        indexed
    }

    /// Reads every room at every position and compares the result with the model.
    fn check(&mut self, hidden: LogIndex) {
        for room in (0..6).map(|room| RoomId(room * 7 + 1)) {
            let all: Vec<EventRef> = self.events.iter().filter(|event| event.room == room).copied().collect();
            let trimmed = all.iter().take_while(|event| event.index <= hidden).count();
            let messages = |events: &[EventRef]| Seq(events.iter().filter(|event| event.seq != Seq(0)).count() as u64);
            for at in 0..=all.len() + 1 {
                let positions = (ReadFrom::Position(Position(at as u64)), at.saturating_sub(1));
                let after = all.iter().position(|event| at > 0 && event.seq == Seq(at as u64));
                let after = if at == 0 { 0 } else { after.map_or(all.len(), |after| after + 1) };
                for (from, wanted) in [positions, (ReadFrom::AfterSeq(Seq(at as u64)), after)] {
                    let start = wanted.max(trimmed).min(all.len());
                    let response = self.fixture.reader.read(&events(room, from, 900)).unwrap();
                    let ReadResponse::Items { start: first, before, items: events, .. } = response else {
                        panic!("{response:?}");
                    };
                    assert_eq!(first, Position(start as u64 + 1), "{room:?} {from:?} hidden {hidden}");
                    assert_eq!(before, messages(&all[..start]), "{room:?} {from:?}");
                    assert!(!events.is_empty() || start == all.len(), "{room:?} {from:?}");
                    for (event, found) in all[start..].iter().zip(&events) {
                        assert_eq!(*found, expected_event(event, &self.fixture.model));
                    }
                }
            }
        }
        let first = self.fixture.reader.entries.read().first(ROOT);
        for from in (1..=self.fixture.model.entries.len() as u64).step_by(17) {
            let response = self.fixture.reader.read(&entries(from, from + 40, 2000)).unwrap();
            let ReadResponse::Entries { entries, .. } = response else {
                panic!("{response:?}");
            };
            assert_eq!(entries.is_empty(), LogIndex(from) < first, "{from}");
            let wanted = &self.fixture.model.entries[from as usize - 1..];
            assert_eq!(entries, wanted[..entries.len()]);
        }
    }
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn history_is_identical_from_memory_and_index_files() {
    for seed in 0..scaled(2) {
        let mut rooms = Rooms::new(seed, 700);
        rooms.check(LogIndex(0));
        for segment in rooms.full.clone() {
            rooms.write_index(segment);
            rooms.check(LogIndex(0));
        }
        // Seed the reader as after a restart, with each room's last indexed position and the events that are not in any
        // index file.
        let indexed = rooms.fixture.reader.entries.read().last_indexed(ROOT).unwrap();
        let rest: Vec<EventRef> = rooms.events.iter().filter(|event| event.index > indexed).copied().collect();
        let ends = rooms.ends(indexed.next());
        rooms.fixture.reader.seed(ends, &rest);
        rooms.check(LogIndex(0));
        // Seeding with events that are already indexed changes nothing.
        let (ends, all) = (rooms.ends(LogIndex(300)), rooms.events.clone());
        let later: Vec<EventRef> = all.into_iter().filter(|event| event.index >= LogIndex(300)).collect();
        rooms.fixture.reader.seed(ends, &later);
        rooms.check(LogIndex(0));
    }
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn reads_of_trimmed_history_start_at_the_first_retained_event() {
    let mut rooms = Rooms::new(7, 700);
    let full = rooms.full.clone();
    rooms.fixture.reader.trim(LogIndex(20));
    rooms.check(LogIndex(20));
    let indexed: Vec<IndexedSegment> = full.iter().map(|&segment| rooms.write_index(segment)).collect();
    for hidden in [indexed[0].last, indexed[1].first, LogIndex(indexed[1].first.0 + 50)] {
        rooms.fixture.reader.trim(hidden);
        rooms.check(hidden);
    }
    // Remove segments beyond the trim point. The reader must close the files of the removed segments.
    rooms.fixture.reader.entries.write().remove_before(full[2].base);
    for segment in &full[..2] {
        rooms.fixture.disk.remove(&segment.file()).unwrap();
        rooms.fixture.disk.remove(&file::file_name(segment.base)).unwrap();
    }
    rooms.check(indexed[1].last);
    assert!(rooms.fixture.reader.files.iter().all(|(segment, _)| *segment >= full[2]));
    // Trim past the last index file.
    let hidden = LogIndex(indexed[indexed.len() - 1].last.0 + 3);
    rooms.fixture.reader.trim(hidden);
    rooms.check(hidden);
}

#[test]
fn concurrent_segment_removal_is_not_an_error() {
    let mut rooms = Rooms::new(8, 700);
    let full = rooms.full.clone();
    for &segment in &full {
        rooms.write_index(segment);
    }
    rooms.fixture.reader.read(&events(RoomId(1), ReadFrom::Position(Position(1)), 100)).unwrap();
    // Remove the files while the reader still has a stale copy of the index.
    rooms.fixture.disk.remove(&full[0].file()).unwrap();
    rooms.fixture.disk.remove(&file::file_name(full[0].base)).unwrap();
    rooms.fixture.reader.files.clear();
    rooms.fixture.reader.indexes.clear();
    let stale = rooms.fixture.reader.indexed.clone();
    rooms.fixture.reader.entries.write().remove_before(full[1].base);
    rooms.fixture.reader.generation = rooms.fixture.reader.entries.read().generation();
    rooms.fixture.reader.indexed = stale;
    let hidden = rooms.fixture.reader.entries.read().first(ROOT).previous();
    rooms.check(hidden);
}

#[test]
fn reports_hole_until_filled() {
    let mut rooms = Rooms::new(9, 700);
    let indexed = rooms.write_index(rooms.full[0]);
    let shared = rooms.fixture.reader.entries.clone();
    let last = rooms.fixture.model.entries.len() as u64;
    for index in [LogIndex(indexed.first.0 + 5), LogIndex(last - 5)] {
        let lsn = record_at(&rooms.fixture, index);
        shared.write().mark_lost(ROOT, index);
        shared.write().mark_lost(ROOT, index.next());
        let response = rooms.fixture.reader.read(&entries(index.0, last, 100_000)).unwrap();
        let ReadResponse::Damaged { holes, what: description, .. } = response else {
            panic!("{response:?}");
        };
        let indexes: Vec<LogIndex> = holes.iter().map(|hole| hole.index).collect();
        assert_eq!(indexes, [index, index.next()]);
        assert!(description.starts_with("log/"), "{description}");
        let busy: Vec<EventRef> = rooms.events.iter().filter(|event| event.room == RoomId(1)).copied().collect();
        if let Some(event) = busy.iter().find(|event| event.index == index) {
            let from = ReadFrom::Position(event.position);
            let response = rooms.fixture.reader.read(&events(RoomId(1), from, 100_000)).unwrap();
            assert!(matches!(response, ReadResponse::Damaged { .. }), "{response:?}");
            let from = ReadFrom::Position(event.position.previous());
            let response = rooms.fixture.reader.read(&events(RoomId(1), from, 100_000)).unwrap();
            assert!(
                matches!(&response, ReadResponse::Items { items: events, .. } if events.len() == 1),
                "{response:?}"
            );
        }
        shared.write().fill(ROOT, index, lsn);
        let next = record_at(&rooms.fixture, index.next());
        shared.write().fill(ROOT, index.next(), next);
        rooms.check(LogIndex(0));
    }
}

#[test]
fn rewritten_index_file_includes_fills() {
    let mut rooms = Rooms::new(13, 700);
    let indexed = rooms.write_index(rooms.full[0]);
    let shared = rooms.fixture.reader.entries.clone();
    let other = record_at(&rooms.fixture, LogIndex(indexed.last.0 + 20));
    let index = LogIndex(indexed.first.0 + 5);
    let position = record_at(&rooms.fixture, index);
    shared.write().mark_lost(ROOT, index);
    // Temporarily point the entry elsewhere, to show that the file is updated.
    shared.write().fill(ROOT, index, other);
    assert_eq!(shared.read().stale(), [indexed]);
    file::rewrite_index_file(&rooms.fixture.disk, DIRECTORY, &shared, indexed).unwrap();
    assert!(shared.read().stale().is_empty());
    let mut file = IndexFile::open(&rooms.fixture.disk, DIRECTORY, indexed.segment).unwrap();
    file.verify().unwrap();
    assert_eq!(file.positions(index, 1).unwrap(), [other]);
    shared.write().fill(ROOT, index, position);
    file::rewrite_index_file(&rooms.fixture.disk, DIRECTORY, &shared, indexed).unwrap();
    rooms.check(LogIndex(0));
}

/// Finds an entry's record by scanning the segments.
fn record_at(fixture: &TestLog<SimDisk>, index: LogIndex) -> Lsn {
    for segment in fixture.reader.entries.read().segments() {
        let bytes = fixture.disk.contents(&segment.file()).unwrap();
        let mut at = 0;
        while let ParsedRecord::Record(header, _, size) =
            record::parse(&bytes[at as usize..], Lsn(segment.base.0 + at), DIRECTORY)
        {
            if header.kind == RecordKind::Entry && header.index == index {
                return header.lsn;
            }
            at += size as u64;
        }
    }
    panic!("entry {index} not found");
}

#[test]
fn corrupt_index_file_is_reported_and_can_be_replaced() {
    let mut rooms = Rooms::new(10, 700);
    let indexed: Vec<IndexedSegment> =
        rooms.full.clone().into_iter().map(|segment| rooms.write_index(segment)).collect();
    rooms.check(LogIndex(0));
    let name = file::file_name(indexed[1].segment.base);
    rooms.fixture.disk.flip_bit(&name, 4096 + 100, 3);
    rooms.fixture.reader.indexes.clear();
    let response = rooms.fixture.reader.read(&entries(indexed[1].first.0, indexed[1].last.0, 1000)).unwrap();
    let ReadResponse::Damaged { holes, what: description, .. } = response else {
        panic!("{response:?}");
    };
    assert!(holes.is_empty() && description.starts_with(&format!("{name} at offset 4096: ")), "{description}");
    assert_eq!(rooms.fixture.reader.entries.lost_indexes(), [indexed[1].segment]);
    // Earlier entries are still readable.
    let before = indexed[1].first.0 - 3;
    let response = rooms.fixture.reader.read(&entries(before, indexed[1].last.0, 100_000)).unwrap();
    assert_eq!(indexes(&response), [before, before + 1, before + 2]);
    rooms.fixture.disk.flip_bit(&name, 4096 + 100, 3);
    rooms.fixture.reader.entries.write().put_indexed(indexed[1], 0);
    assert!(rooms.fixture.reader.entries.lost_indexes().is_empty());
    rooms.check(LogIndex(0));
    // A missing index file is handled the same way.
    rooms.fixture.disk.remove(&name).unwrap();
    rooms.fixture.reader.indexes.clear();
    let response = rooms.fixture.reader.read(&entries(indexed[1].first.0, indexed[1].last.0, 1000)).unwrap();
    assert!(matches!(response, ReadResponse::Damaged { .. }), "{response:?}");
    assert_eq!(rooms.fixture.reader.entries.lost_indexes(), [indexed[1].segment]);
}

#[test]
fn io_error_is_not_reported_as_corruption() {
    let mut rooms = Rooms::new(11, 700);
    let indexed = rooms.write_index(rooms.full[0]);
    rooms.fixture.reader.files.clear();
    rooms.fixture.disk.remove(&indexed.segment.file()).unwrap();
    let error = rooms.fixture.reader.read(&entries(1, 9, 100)).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::NotFound);
}

#[test]
fn room_index_memory_does_not_grow_with_history() {
    let mut rooms = Rooms::new(12, 4000);
    let before = rooms.fixture.reader.rooms.memory_usage();
    for segment in rooms.full.clone() {
        rooms.write_index(segment);
    }
    rooms.fixture.reader.index(&[]);
    let after = rooms.fixture.reader.rooms.memory_usage();
    assert!(after < 4000 && after * 2 < before, "{before} bytes before, {after} after");
}
