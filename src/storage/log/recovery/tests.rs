//! Tests for the guarantees of recovery.

use super::{LogOptions, OpenError};
use crate::consensus::message::EntryKind;
use crate::limits::{RECORD_HEADER_BYTES, SEGMENT_BYTES_PER_EVENT};
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::disk::{Disk, DiskFile, RealDisk};
use crate::storage::log::segment::payload;
use crate::storage::log::segment::record::{self, Header, ParsedRecord, RecordKind};
use crate::storage::log::segment::{DIR_NAME, base_of, file_name};
use crate::storage::log::tests::{DIRECTORY, LogModel, ROOT, SEGMENT, TestLog, read_all, try_open};
use crate::storage::log::writer::Log;
use crate::storage::log::{Append, HardState, Record};
use crate::types::{AppendId, DirectoryId, LogIndex, Lsn, ServerId, Term};
use crate::util::rng::Rng;

fn vote(term: u64) -> Record {
    Record::State {
        group: ROOT,
        state: HardState {
            term: Term(term),
            vote: ServerId::new("server2").map(|server| (server, DIRECTORY)),
            commit: LogIndex(0),
        },
    }
}

/// Returns a segment's valid records as (offset, header, record size).
fn records(disk: &SimDisk, base: Lsn) -> Vec<(u64, Header, usize)> {
    let bytes = disk.contents(&file_name(base)).unwrap();
    let (mut found, mut offset) = (Vec::new(), 0);
    while let ParsedRecord::Record(header, _, size) =
        record::parse(&bytes[offset..], Lsn(base.0 + offset as u64), DIRECTORY)
    {
        found.push((offset as u64, header, size));
        offset += size;
    }
    found
}

fn bases(disk: &SimDisk) -> Vec<Lsn> {
    disk.list(DIR_NAME).unwrap().iter().filter_map(|name| base_of(name)).collect()
}

/// Returns a sealed log of three segments that ends with a vote.
fn three_segments() -> TestLog<SimDisk> {
    let mut fixture = TestLog::new();
    let members = fixture.model.entry(LogIndex(1), Term(1), EntryKind::Members, b"members");
    fixture.append(vec![members], 0);
    let mut count = 0;
    while fixture.log.end().0 < 2 * SEGMENT + 3000 {
        count += 1;
        let text = format!("{count} {}", "x".repeat(count % 700));
        fixture.post(&[&text, "short"]);
    }
    fixture.append(vec![vote(4)], 3);
    fixture.model.apply(&vote(4));
    fixture.log.flush().unwrap();
    fixture.log.sync().unwrap();
    fixture.log.seal().unwrap();
    fixture
}

#[test]
fn empty_directory_becomes_empty_log() {
    let fixture = TestLog::new();
    assert_eq!(fixture.found, LogModel::default().recovered(LogIndex(0)));
    assert_eq!(bases(&fixture.disk), [Lsn(0)]);
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.report.records, 2, "a head and a seal");
    fixture.post(&["one"]);
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.texts(), ["one"]);
}

#[test]
fn recovers_everything_written() {
    let fixture = three_segments();
    let model = fixture.model.clone();
    assert_eq!(bases(&fixture.disk), [Lsn(0), Lsn(SEGMENT), Lsn(2 * SEGMENT)]);
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.found, model.recovered(LogIndex(3)));
    assert_eq!(read_all(&mut fixture.reader), model.entries);
    assert_eq!((fixture.report.segments, fixture.report.cut_bytes), (3, 0));
    fixture.post(&["and on"]);
    assert_eq!(fixture.reopen().texts().last().unwrap(), "and on");
}

#[test]
fn entry_truncates_conflicting_suffix() {
    let mut fixture = TestLog::new();
    fixture.post(&["1", "2", "3", "4", "5 of term 1", "6", "7", "8"]);
    let entry = fixture.model.entry(LogIndex(5), Term(3), EntryKind::Command, b"5 of term 3");
    fixture.append(vec![entry], 0);
    fixture.log.close().unwrap();
    assert_eq!(fixture.texts(), ["1", "2", "3", "4", "5 of term 3"]);
    let model = fixture.model.clone();
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.found, model.recovered(LogIndex(0)));
    assert_eq!(fixture.found.last.index, LogIndex(5));
    assert_eq!(fixture.found.terms, [(LogIndex(1), Term(1)), (LogIndex(5), Term(3))]);
    assert_eq!(fixture.texts(), ["1", "2", "3", "4", "5 of term 3"]);
}

#[test]
fn overwriting_membership_restores_the_previous_one() {
    let mut fixture = TestLog::new();
    let first = fixture.model.entry(LogIndex(1), Term(1), EntryKind::Members, b"old members");
    let second = fixture.model.entry(LogIndex(2), Term(1), EntryKind::Members, b"new members");
    fixture.append(vec![first, second], 0);
    fixture.log.close().unwrap();
    let mut fixture = fixture.reopen();
    assert_eq!(&*fixture.found.members.last().unwrap().payload, b"new members");
    let other = fixture.model.entry(LogIndex(2), Term(2), EntryKind::Noop, b"");
    fixture.append(vec![other], 0);
    fixture.log.close().unwrap();
    assert_eq!(&*fixture.reopen().found.members.last().unwrap().payload, b"old members");
}

#[test]
fn reports_any_bit_flip_before_the_seal_as_corruption() {
    let fixture = three_segments();
    let mut rng = Rng::new(5);
    let (mut opened, mut rejected) = (0, 0);
    for base in bases(&fixture.disk) {
        let found = records(&fixture.disk, base);
        let last = bases(&fixture.disk).last() == Some(&base);
        for (offset, header, size) in found {
            if last && header.kind == RecordKind::Seal && offset > 100 {
                continue;
            }
            for _ in 0..4 {
                let disk = fixture.disk.copy();
                let at = offset + rng.below(size as u64);
                assert!(disk.flip_bit(&file_name(base), at, rng.below(8) as u32));
                let before = disk.contents(&file_name(base)).unwrap();
                match try_open(&disk) {
                    Err(error @ OpenError::Untrusted { .. }) => {
                        let text = error.to_string();
                        let begin = format!("damaged: {} at offset {offset}: ", file_name(base));
                        assert!(text.starts_with(&begin), "{text}, not {begin}");
                        rejected += 1;
                    }
                    Ok(found) => {
                        // Without a head record, the end of the previous segment is unknown, which is also reported.
                        let (file, at, _) = found.report.damaged.last().unwrap();
                        assert_eq!((file, *at), (&file_name(base), offset));
                        let places = 1 + u64::from(header.kind == RecordKind::Head && base > Lsn(0));
                        assert_eq!((found.report.damages, found.report.cut_bytes), (places, 0));
                        let holes = &found.groups[0].1.holes;
                        match header.kind {
                            RecordKind::Entry => assert!(holes.iter().any(|hole| hole.index == header.index)),
                            _ => assert!(holes.is_empty(), "{holes:?}"),
                        }
                        opened += 1;
                    }
                    other => panic!("byte {at} of {base}: {other:?}"),
                }
                let after = disk.contents(&file_name(base)).unwrap();
                let record = offset as usize..offset as usize + size;
                assert_eq!(before[record.clone()], after[record], "corrupt bytes must be left untouched");
            }
        }
    }
    assert!(opened > 20 * rejected, "{opened} opened, {rejected} rejected");
}

#[test]
fn bit_flip_in_unsealed_last_batch_is_a_torn_write() {
    let mut fixture = TestLog::new();
    fixture.post(&["kept", "kept too"]);
    let end = fixture.log.end().0;
    fixture.post(&["last", "of all"]);
    for at in end..fixture.log.end().0 {
        let disk = fixture.disk.copy();
        assert!(disk.flip_bit(&file_name(Lsn(0)), at, 3));
        let mut after = TestLog::open(&disk, LogModel::default());
        let texts = after.texts();
        assert!(texts.starts_with(&["kept".to_owned(), "kept too".to_owned()]));
        assert!(texts.len() < 4, "byte {at}: {texts:?}");
        let (file, offset) = after.report.cut_at.clone().unwrap();
        assert!(file == file_name(Lsn(0)) && end <= offset && offset <= at);
        after.model = LogModel::of(&[]);
    }
}

#[test]
fn zeroed_record_in_synced_range_is_corruption() {
    let mut fixture = TestLog::new();
    fixture.post(&["one"]);
    fixture.post(&["two"]);
    fixture.post(&["three"]);
    let two = records(&fixture.disk, Lsn(0))[3];
    let file = fixture.disk.open(&file_name(Lsn(0))).unwrap();
    file.write_at(&vec![0; two.2], two.0).unwrap();
    match try_open(&fixture.disk) {
        Err(OpenError::Untrusted { offset, .. }) => assert_eq!(offset, two.0),
        other => panic!("{other:?}"),
    }
}

#[test]
fn missing_segment_is_corruption() {
    for (missing, base) in [(0, 0), (1, SEGMENT)] {
        let fixture = three_segments();
        fixture.disk.remove(&file_name(Lsn(base))).unwrap();
        match try_open(&fixture.disk) {
            Err(OpenError::Untrusted { file, .. }) => {
                // If the first segment is missing, the error names the first remaining segment instead.
                let named = if missing == 0 { SEGMENT } else { base };
                assert_eq!(file, file_name(Lsn(named)), "segment {missing}");
            }
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn wrong_segment_size_is_corruption() {
    for size in [SEGMENT - 4096, SEGMENT - 8, SEGMENT + 4096] {
        for base in [0, 2 * SEGMENT] {
            let fixture = three_segments();
            let file = fixture.disk.open(&file_name(Lsn(base))).unwrap();
            file.set_size(size).unwrap();
            match try_open(&fixture.disk) {
                Err(OpenError::Untrusted { .. }) => {}
                other => panic!("{size} bytes at {base}: {other:?}"),
            }
        }
    }
}

#[test]
fn log_of_another_directory_is_rejected_and_not_wiped() {
    let fixture = three_segments();
    let options = LogOptions { segment_size: SEGMENT, groups: vec![ROOT], reached: Lsn(0), checkpoint: None };
    match Log::open(fixture.disk.clone(), DirectoryId(78), &options) {
        Err(OpenError::Untrusted { offset: 0, .. }) => {}
        other => panic!("{other:?}"),
    }
    let model = fixture.model.clone();
    assert_eq!(fixture.reopen().found, model.recovered(LogIndex(3)));
}

#[test]
fn newer_records_are_not_reported_as_corrupt() {
    let mut fixture = TestLog::new();
    fixture.post(&["one"]);
    let one = records(&fixture.disk, Lsn(0))[2];
    let file = fixture.disk.open(&file_name(Lsn(0))).unwrap();
    let mut bytes = vec![0; one.2];
    file.read_at(&mut bytes, one.0).unwrap();
    bytes[13] = 2;
    let seed = crc32c::crc32c(&DIRECTORY.0.to_le_bytes());
    let checksum = crc32c::crc32c_append(crc32c::crc32c_append(seed, &bytes[..4]), &bytes[8..RECORD_HEADER_BYTES]);
    bytes[4..8].copy_from_slice(&checksum.to_le_bytes());
    file.write_at(&bytes, one.0).unwrap();
    match try_open(&fixture.disk) {
        Err(error @ OpenError::Newer { .. }) => assert!(error.to_string().contains("upgrade")),
        other => panic!("{other:?}"),
    }
}

#[test]
fn recovered_entries_are_made_durable() {
    for seed in 0..40 {
        let mut fixture = TestLog::new();
        fixture.post(&["synced"]);
        // Make the message long enough to span pages that no other write touches.
        let text = "only written ".repeat(1000);
        let record = fixture.model.post(text.as_bytes());
        fixture.append(vec![record], 0);
        fixture.log.flush().unwrap();
        if seed % 2 == 0 {
            // After this, the page is cached and marked clean but is not on disk.
            fixture.disk.fail_syncs(1);
            assert!(fixture.log.sync().is_err());
        }
        fixture.disk.kill();
        let mut fixture = fixture.reopen();
        assert_eq!(fixture.texts(), ["synced", &text]);
        fixture.disk.power_cut(&mut Rng::new(seed));
        let mut fixture = fixture.reopen();
        assert_eq!(fixture.texts(), ["synced", &text], "seed {seed}");
    }
}

#[test]
fn recovered_entries_are_sealed() {
    let mut fixture = TestLog::new();
    fixture.post(&["acknowledged"]);
    let (offset, _, _) = *records(&fixture.disk, Lsn(0)).last().unwrap();
    fixture.disk.kill();
    // The entry is not sealed yet, so a bit flip would look like a torn write. Recovery must seal it, because after the
    // restart this server tells its peers that it has the entry.
    let fixture = fixture.reopen();
    fixture.disk.flip_bit(&file_name(Lsn(0)), offset + 70, 1);
    let opened = try_open(&fixture.disk).unwrap();
    let found = &opened.groups[0].1;
    assert_eq!((found.last.index, opened.report.cut_bytes), (LogIndex(1), 0));
    assert_eq!(found.holes.len(), 1, "{found:?}");
}

#[test]
fn records_lost_from_the_end_of_a_full_segment_are_holes() {
    let fixture = three_segments();
    let (offset, header, size) = *records(&fixture.disk, Lsn(0)).last().unwrap();
    let file = fixture.disk.open(&file_name(Lsn(0))).unwrap();
    file.write_at(&vec![0; size], offset).unwrap();
    let opened = try_open(&fixture.disk).unwrap();
    let (file, at, _) = &opened.report.damaged[0];
    assert_eq!((file, *at), (&file_name(Lsn(0)), offset));
    assert_eq!(header.kind, RecordKind::Entry);
    // The entries after the commit index cannot be validated, and the segment's last entry is lost.
    let holes: Vec<LogIndex> = opened.groups[0].1.holes.iter().map(|hole| hole.index).collect();
    assert_eq!(holes.last(), Some(&header.index));
}

/// Returns a message sized so that the next record starts at `offset` in the first segment.
fn up_to(offset: u64, fixture: &mut TestLog<SimDisk>) -> Record {
    let length = offset - fixture.log.end().0 - RECORD_HEADER_BYTES as u64;
    fixture.model.post(&vec![b'x'; length as usize])
}

#[test]
fn truncated_records_never_reappear() {
    for seed in 0..60 {
        let mut fixture = TestLog::new();
        fixture.post(&["kept"]);
        let end = fixture.log.end().0;
        // A torn batch: its first record is invalid, and those from offset 4096 on are valid.
        let mut ghosts = vec![up_to(4096, &mut fixture)];
        ghosts.extend((0..20).map(|_| fixture.model.post(b"ghost")));
        fixture.append(ghosts, 0);
        fixture.log.flush().unwrap();
        fixture.log.sync().unwrap();
        fixture.disk.flip_bit(&file_name(Lsn(0)), end + 70, 1);
        let mut rng = Rng::new(seed);
        // Interrupt recovery with crashes, power cuts and failed syncs.
        for _ in 0..3 {
            match rng.below(3) {
                0 => fixture.disk.fail_syncs(1),
                _ => fixture.disk.stop_after(rng.below(8)),
            }
            drop(try_open(&fixture.disk));
            fixture.disk.kill();
            if rng.chance(50) {
                fixture.disk.power_cut(&mut rng);
            }
        }
        let disk = fixture.disk.clone();
        let mut fixture = TestLog::open(&disk, LogModel::default());
        assert_eq!(fixture.texts(), ["kept"]);
        // Write a record that ends where a truncated one starts, then cut the power. The old record must not reappear.
        fixture.model.post(b"kept");
        let record = up_to(4096, &mut fixture);
        fixture.append(vec![record], 0);
        fixture.log.flush().unwrap();
        fixture.log.sync().unwrap();
        disk.power_cut(&mut rng);
        assert_eq!(fixture.reopen().texts().len(), 2, "seed {seed}");
    }
}

#[test]
fn record_embedded_in_a_message_is_not_parsed() {
    let mut fixture = TestLog::new();
    fixture.post(&["one"]);
    fixture.post(&["two"]);
    let (offset, _, size) = *records(&fixture.disk, Lsn(0)).last().unwrap();
    let bytes = fixture.disk.contents(&file_name(Lsn(0))).unwrap();
    let record_bytes = &bytes[offset as usize..offset as usize + size];
    let end = fixture.log.end().0;
    let mut payload = record_bytes.repeat(3);
    payload.extend_from_slice(b"more");
    let message = fixture.model.post(&payload);
    fixture.append(vec![message], 0);
    fixture.log.flush().unwrap();
    fixture.log.sync().unwrap();
    // If the header is torn, the search for valid records scans the message text. It must not accept the embedded
    // copies.
    let torn = fixture.disk.copy();
    torn.flip_bit(&file_name(Lsn(0)), end + 1, 1);
    assert_eq!(TestLog::open(&torn, LogModel::default()).texts(), ["one", "two"]);
    // If the header is intact, the entry is read back as an ordinary message.
    let model = fixture.model.clone();
    assert_eq!(read_all(&mut fixture.reopen().reader), model.entries);
}

#[test]
fn segments_are_self_contained() {
    let mut fixture = three_segments();
    let texts = ["y"; 2].map(|y| y.repeat(9000));
    fixture.post(&[&texts[0], &texts[1]]);
    let base = *bases(&fixture.disk).last().unwrap();
    let bytes = fixture.disk.contents(&file_name(base)).unwrap();
    let ParsedRecord::Record(header, payload, _) = record::parse(&bytes, base, DIRECTORY) else {
        panic!("a segment must start with a record");
    };
    assert_eq!(header.kind, RecordKind::Head);
    let head = payload::decode_head(payload).unwrap();
    let group = &head.groups[0];
    // The vote was recorded in the previous segment.
    assert_eq!(group.state.term, Term(4));
    assert_eq!(group.state.vote.map(|(server, _)| server), ServerId::new("server2"));
    assert_eq!(group.state.commit, LogIndex(3));
    assert!(group.last.index > LogIndex(3));
}

#[test]
fn failed_sync_is_fatal() {
    let mut fixture = TestLog::new();
    let record = fixture.model.post(b"one");
    fixture.append(vec![record], 0);
    fixture.log.flush().unwrap();
    fixture.disk.fail_syncs(1);
    let error = fixture.log.sync().unwrap_err().to_string();
    assert!(error.contains(&file_name(Lsn(0))), "{error}");
    assert!(fixture.log.sync().is_err());
    assert!(fixture.log.flush().is_err());
    assert!(fixture.log.seal().is_err());
    assert!(fixture.log.close().is_err());
}

#[test]
fn commit_index_is_piggybacked_on_other_records() {
    let mut fixture = TestLog::new();
    fixture.post(&["one", "two", "three"]);
    let before = records(&fixture.disk, Lsn(0)).len();
    // A new commit index is not written on its own. It waits for the next records.
    fixture.append(Vec::new(), 2);
    fixture.log.flush().unwrap();
    fixture.log.sync().unwrap();
    assert_eq!(records(&fixture.disk, Lsn(0)).len(), before);
    let record = fixture.model.post(b"four");
    fixture.append(vec![record], 2);
    fixture.log.flush().unwrap();
    fixture.log.sync().unwrap();
    let found = records(&fixture.disk, Lsn(0));
    assert_eq!(found.len(), before + 2, "an entry and a state");
    // An unchanged commit index is not written again.
    fixture.post(&["five"]);
    assert_eq!(records(&fixture.disk, Lsn(0)).len(), before + 3);
    fixture.disk.power_cut(&mut Rng::new(1));
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.found.state.commit, LogIndex(2));
    // A commit index learned after the last batch goes into the seal.
    fixture.append(Vec::new(), 5);
    fixture.log.close().unwrap();
    assert!(!fixture.log.wants_seal());
    assert_eq!(fixture.reopen().found.state.commit, LogIndex(5));
}

#[test]
fn one_sync_covers_all_buffered_appends() {
    let mut fixture = TestLog::new();
    let before = fixture.disk.syncs();
    for _ in 0..10 {
        let record = fixture.model.post(b"text");
        fixture.append(vec![record], 0);
    }
    fixture.log.flush().unwrap();
    assert_eq!(fixture.log.sync().unwrap().map(|id| id.0), Some(10));
    assert_eq!(fixture.disk.syncs(), before + 1);
    // Nothing was written, so nothing needs a sync.
    fixture.append(Vec::new(), 4);
    fixture.log.flush().unwrap();
    assert_eq!(fixture.log.sync().unwrap().map(|id| id.0), Some(11));
    fixture.log.seal().unwrap();
    fixture.log.sync().unwrap();
    assert_eq!(fixture.disk.syncs(), before + 1);
}

#[test]
fn a_test_write_syncs_without_changing_the_log() {
    let mut fixture = TestLog::new();
    let record = fixture.model.post(b"text");
    fixture.append(vec![record], 0);
    fixture.log.seal().unwrap();
    let (syncs, file) = (fixture.disk.syncs(), fixture.log.segment().file());
    let contents = fixture.disk.contents(&file);
    fixture.log.append(&Append { id: AppendId(2), records: vec![], commits: vec![], sync: true, items: 0 }).unwrap();
    fixture.log.seal().unwrap();
    assert_eq!(fixture.disk.syncs(), syncs + 1);
    assert!(fixture.disk.contents(&file) == contents);
}

#[test]
fn changed_segment_size_applies_to_new_segments() {
    let fixture = three_segments();
    let options = LogOptions { segment_size: 3 * SEGMENT, groups: vec![ROOT], reached: Lsn(0), checkpoint: None };
    let (disk, model) = (fixture.disk.clone(), fixture.model.clone());
    let opened = Log::open(disk.clone(), DIRECTORY, &options).unwrap();
    let mut fixture = TestLog { log: opened.log, reader: opened.reader, appends: 0, ..fixture };
    let long = "z".repeat(12_000);
    fixture.post(&[&long, &long, &long]);
    assert_eq!(bases(&disk).last(), Some(&Lsn(3 * SEGMENT)));
    assert_eq!(disk.open(&file_name(Lsn(3 * SEGMENT))).unwrap().size().unwrap(), 3 * SEGMENT);
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.texts().len(), model.entries.len() + 3);
}

#[test]
fn segment_ends_early_after_too_many_events() {
    let mut fixture = TestLog::new();
    let limit = (SEGMENT / SEGMENT_BYTES_PER_EVENT) as usize;
    let mut append = Append {
        id: AppendId(1),
        records: vec![fixture.model.post(b"one")],
        commits: Vec::new(),
        sync: true,
        items: limit,
    };
    fixture.log.append(&append).unwrap();
    append = Append { id: AppendId(2), records: vec![fixture.model.post(b"two")], items: 1, ..append };
    fixture.log.append(&append).unwrap();
    assert_eq!(bases(&fixture.disk), [Lsn(0)], "the segment is exactly at its limit");
    fixture.appends = 2;
    fixture.post(&["three", "four"]);
    assert_eq!(bases(&fixture.disk)[..2], [Lsn(0), Lsn(SEGMENT)]);
    assert_eq!(fixture.log.segment().base, Lsn(SEGMENT), "only one segment must be added");
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.texts(), ["one", "two", "three", "four"]);
}

#[test]
fn open_file_count_at_startup_is_independent_of_segment_count() {
    let start = |segments: u64| {
        let mut fixture = TestLog::new();
        let long = "z".repeat(SEGMENT as usize / 2);
        while fixture.log.end().0 < segments * SEGMENT {
            fixture.post(&[&long]);
        }
        // Copy the disk so that existing handles are not counted.
        let disk = fixture.disk.copy();
        let opened = try_open(&disk).unwrap();
        assert!(opened.report.segments as u64 >= segments);
        disk.handles_max()
    };
    assert_eq!(start(3), start(40));
}

#[test]
fn full_disk_fails_the_append_and_loses_nothing() {
    let mut fixture = TestLog::new();
    fixture.post(&["one"]);
    fixture.disk.set_space(Some(SEGMENT + 8000));
    let long = "z".repeat(10_000);
    let records = [fixture.model.post(long.as_bytes()), fixture.model.post(long.as_bytes())];
    let append = Append { id: AppendId(9), records: records.to_vec(), commits: Vec::new(), sync: true, items: 0 };
    let error = fixture.log.append(&append).unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::StorageFull);
    fixture.disk.set_space(None);
    assert_eq!(fixture.reopen().texts()[0], "one");
}

#[test]
fn works_on_a_real_disk() {
    let dir = tempfile::tempdir().unwrap();
    let mut fixture = TestLog::open(&RealDisk::new(dir.path()), LogModel::default());
    for round in 0..60 {
        let text = format!("{round} {}", "x".repeat(round * 20));
        fixture.post(&[&text, "short"]);
        let _ = fixture.log.prewriter().step().unwrap();
    }
    fixture.append(Vec::new(), 100);
    fixture.log.close().unwrap();
    let model = fixture.model.clone();
    let mut fixture = fixture.reopen();
    assert_eq!(fixture.found, model.recovered(LogIndex(100)));
    assert_eq!(read_all(&mut fixture.reader), model.entries);
    assert!(fixture.report.segments > 3);
}

#[test]
fn log_shorter_than_its_recorded_end_is_corrupt() {
    let fixture = three_segments();
    let end = fixture.log.end();
    let options = LogOptions { segment_size: SEGMENT, groups: vec![ROOT], reached: end, checkpoint: None };
    let disk = fixture.disk.copy();
    assert!(Log::open(disk, DIRECTORY, &options).is_ok());
    // The last segment is missing, and the rest looks intact.
    let disk = fixture.disk.copy();
    disk.remove(&file_name(Lsn(2 * SEGMENT))).unwrap();
    let error = Log::open(disk, DIRECTORY, &options).unwrap_err();
    assert!(matches!(error, OpenError::Untrusted { .. }), "{error}");
    // With all segments missing, no new log is created.
    let disk = fixture.disk.copy();
    for base in bases(&disk) {
        disk.remove(&file_name(base)).unwrap();
    }
    let error = Log::open(disk.clone(), DIRECTORY, &options).unwrap_err();
    assert!(error.to_string().starts_with("damaged: log/00000000000000000000.seg"), "{error}");
    assert!(bases(&disk).is_empty());
}

#[test]
fn one_append_can_commit_more_membership_entries_than_a_segment_holds() {
    let (mut fixture, count) = (TestLog::new(), 3 * SEGMENT / 500);
    let members =
        (1..=count).map(|n| fixture.model.entry(LogIndex(n), Term(1), EntryKind::Members, &[b'm'; 500])).collect();
    fixture.append(members, count);
    fixture.log.close().unwrap();
    assert_eq!(fixture.reopen().found.members.last().unwrap().index, LogIndex(count));
}
