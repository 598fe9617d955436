//! Tests of the file store on a simulated disk.

use super::copy::CopyReader;
use super::*;
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{FileContent, FileHash};
use crate::protocol::wire::files::PieceRequest;
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::disk::{Disk, DiskFile};
use crate::types::Blob;
use crate::util::rng::Rng;

const PIECE: usize = FILE_PIECE_BYTES as usize;
const SEGMENT: u64 = 1 << 20;
const FOOTER: usize = 164;
const FILE: FileId = FileId(7);
const PATH: &str = "files/7";

/// Returns bytes in which no two pages are equal.
fn sample(seed: u64, size: usize) -> Vec<u8> {
    let mut rng = Rng::new(seed);
    let block: Vec<u8> = (0..4099).map(|_| rng.draw() as u8).collect();
    let mut bytes = block.repeat(size / block.len() + 1);
    bytes.truncate(size);
    bytes
}

struct TestStore {
    disk: SimDisk,
    store: FileStore<SimDisk>,
    /// The files that reads have reported as corrupt.
    corrupt: Vec<FileId>,
}

impl TestStore {
    fn new() -> TestStore {
        TestStore::start(&SimDisk::new()).0
    }

    /// Starts a process on a disk, and returns what its first scan finds.
    fn start(disk: &SimDisk) -> (TestStore, Vec<(FileId, Option<FileContent>)>) {
        let mut store = FileStore::new(disk.clone(), SEGMENT);
        let Some(FileReport::Scanned { found, .. }) = store.run(FileJob::Scan).pop() else { panic!("no scan") };
        (TestStore { disk: disk.clone(), store, corrupt: Vec::new() }, found)
    }

    fn run(&mut self, job: FileJob) -> Result<Vec<FileReport>, StoreError> {
        let reports = self.store.run(job);
        match reports.first() {
            Some(FileReport::Failed { error, .. }) => Err(error.clone()),
            _ => Ok(reports),
        }
    }

    fn begin(&mut self, file: FileId, size: usize) -> Result<(), StoreError> {
        self.run(FileJob::Begin { file, token: 1, size: size as u64 }).map(drop)
    }

    fn write(&mut self, file: FileId, offset: usize, bytes: &[u8]) -> Result<(), StoreError> {
        self.run(FileJob::Write { file, offset: offset as u64, bytes: Blob::new(bytes), hash: None }).map(drop)
    }

    fn finish(&mut self, file: FileId, expected: Option<FileHash>) -> Result<FileContent, StoreError> {
        match self.run(FileJob::Finish { file, expected })?.pop() {
            Some(FileReport::Finished { content, .. }) => Ok(content),
            other => panic!("{other:?}"),
        }
    }

    fn store_in_steps(&mut self, file: FileId, bytes: &[u8], step: usize) -> Result<FileContent, StoreError> {
        self.begin(file, bytes.len())?;
        bytes.chunks(step).enumerate().try_for_each(|(n, chunk)| self.write(file, n * step, chunk))?;
        self.finish(file, None)
    }

    fn store(&mut self, file: FileId, bytes: &[u8]) -> Result<FileContent, StoreError> {
        self.store_in_steps(file, bytes, PIECE)
    }

    fn read(&mut self, index: usize, content: Option<FileHash>) -> Option<(FileHash, Blob)> {
        let piece = PieceRequest { file: FILE, index: index as u64, content, is_verified: true };
        let mut result = None;
        for report in self.store.run(FileJob::Read { token: 1, piece }) {
            match report {
                FileReport::Piece { piece, .. } => result = piece,
                FileReport::Corrupt { file, .. } => self.corrupt.push(file),
                _ => {}
            }
        }
        result
    }

    /// Checks that no verified read returns anything but `bytes`. Returns the pieces that cannot be read.
    #[track_caller]
    fn unreadable(&mut self, bytes: &[u8], content: &FileContent) -> Vec<usize> {
        assert_eq!(self.read(bytes.len().div_ceil(PIECE), Some(content.hash)), None);
        let mut unreadable = Vec::new();
        for (index, expected) in bytes.chunks(PIECE).enumerate() {
            match self.read(index, Some(content.hash)) {
                Some((_, piece)) => assert!(*piece == *expected, "piece {index} has wrong bytes"),
                None => unreadable.push(index),
            }
        }
        unreadable
    }

    fn names(&self) -> Vec<String> {
        self.disk.list(FILES_DIR).unwrap_or_default()
    }
}

#[test]
fn files_round_trip_around_piece_boundaries_however_they_are_written() {
    for size in [0, 1, PIECE - 1, PIECE, PIECE + 1, 2 * PIECE - 1, 2 * PIECE, 2 * PIECE + 1] {
        let bytes = sample(size as u64, size);
        let contents = [100_003, PIECE - 1, PIECE].map(|step| {
            let mut store = TestStore::new();
            let content = store.store_in_steps(FILE, &bytes, step).unwrap();
            store.disk.lose_unsynced();
            let (mut store, found) = TestStore::start(&store.disk);
            assert_eq!(found, [(FILE, Some(content.clone()))]);
            assert!(store.unreadable(&bytes, &content).is_empty(), "{size} bytes in steps of {step}");
            content
        });
        assert!(contents.iter().all(|content| *content == contents[0] && content.size == size as u64));
    }
}

#[test]
fn repeated_bytes_are_skipped_and_a_gap_fails_the_copy() {
    let (mut store, bytes) = (TestStore::new(), sample(1, PIECE + 100));
    store.begin(FILE, 0).unwrap();
    for (from, to) in [(0, 1000), (0, 500), (900, PIECE + 1)] {
        store.write(FILE, from, &bytes[from..to]).unwrap();
    }
    assert!(*store.read(0, None).unwrap().1 == bytes[..PIECE]);
    assert_eq!(store.read(1, None), None, "an incomplete copy has only its whole pieces");
    assert_eq!(store.write(FILE, PIECE + 2, &bytes[PIECE + 2..]), Err(StoreError::Mismatch));
    assert!(store.names().is_empty());
}

#[test]
fn a_copy_with_other_bytes_than_its_source_is_never_published() {
    let (mut source, bytes) = (TestStore::new(), sample(1, PIECE + 100));
    let content = source.store(FILE, &bytes).unwrap();
    for at in [5, PIECE + 5] {
        let (mut store, mut changed) = (TestStore::new(), bytes.clone());
        changed[at] ^= 1;
        store.begin(FILE, bytes.len()).unwrap();
        let copied = changed.chunks(PIECE).enumerate().try_for_each(|(index, piece)| {
            let (offset, hash) = ((index * PIECE) as u64, source.read(index, None).map(|(hash, _)| hash));
            store.run(FileJob::Write { file: FILE, offset, bytes: Blob::new(piece), hash }).map(drop)
        });
        assert_eq!(copied.is_err(), at < PIECE);
        assert_eq!(copied.and_then(|()| store.finish(FILE, Some(content.hash))), Err(StoreError::Mismatch));
        assert!(store.names().is_empty());
    }
}

/// The hashes and checksums were computed from syncnet-protocol(7) with Python's `hashlib` and a bitwise CRC-32C.
#[test]
fn golden_bytes() {
    let image = [&b"GIF89a\x03\0\x02\0"[..], &vec![0; PIECE]].concat();
    let cases = [
        (
            &[][..],
            "53594e46494c4531 0700000000000000 0000000000000000 \
             af5570f5a1810b7af78caf4bc70a660f0df51e42baf91d4de5b2328de0e83dfc 00000000 00000000",
            "text/plain; charset=utf-8",
            "9eaae41b",
        ),
        (
            &image[..],
            "f77caedf900abedfde6da19c6de2cefb771f0ddda9d96ca4c23adb818e8ec690 \
             4d00c37303e2674dbb4590ee53c919518ce6a0d75ac38b35c8343175add6f24e \
             53594e46494c4531 0700000000000000 0a00040000000000 \
             7c0374e69a81cc0f6e04e28b9abae65f8e5fa24c12f965d565ec64e87857fb23 03000000 02000000",
            "image/gif",
            "d9f73326",
        ),
    ];
    for (bytes, fields, media_type, checksum) in cases {
        let mut store = TestStore::new();
        store.store(FILE, bytes).unwrap();
        let copy = store.disk.contents(PATH).unwrap();
        assert!(copy.starts_with(bytes));
        let expected = format!("{}{:0<192}{checksum}", fields.replace(' ', ""), hex::encode(media_type));
        assert_eq!(hex::encode(&copy[bytes.len()..]), expected);
    }
}

#[test]
fn a_crash_at_any_step_leaves_a_whole_copy_or_none() {
    let bytes = sample(1, PIECE + 5000);
    let mut intact = TestStore::new();
    let content = intact.store(FILE, &bytes).unwrap();
    // The second disk has a corrupt copy, which the new one replaces.
    assert!(intact.disk.flip_bit(PATH, 0, 0) && intact.read(0, None).is_none());
    for (before, is_repair) in [(SimDisk::new(), false), (intact.disk, true)] {
        let mut outcomes = [0; 2];
        for (steps, seed) in (0..10).flat_map(|steps| (0..6).map(move |seed| (steps, seed))) {
            let (mut store, _) = TestStore::start(&before.copy());
            store.disk.stop_after(steps);
            let is_reported = store.store(FILE, &bytes).is_ok();
            outcomes[usize::from(is_reported)] += 1;
            match seed {
                0 => store.disk.kill(),
                1 => _ = (store.disk.kill(), store.disk.lose_unsynced()),
                _ => store.disk.power_cut(&mut Rng::new(steps * 100 + seed)),
            }
            let (store, found) = TestStore::start(&store.disk);
            if found == [(FILE, Some(content.clone()))] {
                assert_eq!(store.names(), ["7"]);
                // What a scan finds is reported to the log, so it must be durable too.
                store.disk.lose_unsynced();
                assert!(TestStore::start(&store.disk).0.unreadable(&bytes, &content).is_empty(), "{steps} {seed}");
            } else {
                assert!(!is_reported, "lost after {steps} steps with seed {seed}");
                assert_eq!(found, Vec::from_iter(is_repair.then_some((FILE, None))), "{steps} {seed}");
                assert_eq!(store.names(), Vec::from_iter(is_repair.then_some("7.corrupt")), "{steps} {seed}");
            }
        }
        assert!(outcomes.iter().all(|count| *count > 0), "{outcomes:?}");
    }
}

#[test]
fn a_failed_sync_fails_the_copy() {
    let bytes = sample(1, limits::FILE_SYNC_BYTES as usize);
    for size in [100, bytes.len()] {
        let mut store = TestStore::new();
        store.disk.fail_syncs(1);
        assert!(matches!(store.store(FILE, &bytes[..size]), Err(StoreError::Io(_))));
        assert!(store.names().is_empty());
    }
}

#[test]
fn no_corruption_is_returned_by_a_verified_read() {
    const SIZE: usize = 2 * PIECE + 5000;
    const HASHES: usize = SIZE;
    let (mut intact, bytes) = (TestStore::new(), sample(1, SIZE));
    let content = intact.store(FILE, &bytes).unwrap();
    intact.store(FileId(8), &sample(2, SIZE)).unwrap();
    let (own, other) = (intact.disk.contents(PATH).unwrap(), intact.disk.contents("files/8").unwrap());
    let overwrite =
        |disk: &SimDisk, at: usize, bytes: &[u8]| disk.open(PATH).unwrap().write_at(bytes, at as u64).unwrap();
    let flip = |disk: &SimDisk, at: usize| assert!(disk.flip_bit(PATH, at as u64, 3));
    let resize = |disk: &SimDisk, size: usize| disk.open(PATH).unwrap().set_size(size as u64).unwrap();
    let misplace = |disk: &SimDisk, source: &[u8], from: usize, to: usize| {
        overwrite(disk, to * PIECE, &source[from * PIECE..][..PIECE]);
        overwrite(disk, HASHES + to * 32, &source[HASHES + from * 32..][..32]);
    };
    type Case<'a> = (&'a str, &'a dyn Fn(&SimDisk), &'a [usize]);
    let cases: &[Case<'_>] = &[
        ("the first byte", &|disk| flip(disk, 0), &[0]),
        ("the last byte of a piece", &|disk| flip(disk, 2 * PIECE - 1), &[1]),
        ("the last byte", &|disk| flip(disk, SIZE - 1), &[2]),
        ("a hash", &|disk| flip(disk, HASHES + 40), &[1]),
        ("the footer", &|disk| flip(disk, own.len() - 50), &[0, 1, 2]),
        ("a page of zeros", &|disk| overwrite(disk, PIECE + 4096, &[0; 4096]), &[1]),
        ("an unreadable page", &|disk| assert!(disk.lose_page(PATH, 9000)), &[0]),
        ("an unreadable footer", &|disk| assert!(disk.lose_page(PATH, own.len() as u64 - 1)), &[0, 1, 2]),
        ("a piece and its hash in the wrong place", &|disk| misplace(disk, &own, 0, 1), &[1]),
        ("a piece and its hash from another file", &|disk| misplace(disk, &other, 1, 1), &[1]),
        ("another file", &|disk| overwrite(disk, 0, &other), &[0, 1, 2]),
        ("truncated by a byte", &|disk| resize(disk, own.len() - 1), &[0, 1, 2]),
        ("emptied", &|disk| resize(disk, 0), &[0, 1, 2]),
        ("extended by its own footer", &|disk| overwrite(disk, own.len(), &own[own.len() - FOOTER..]), &[0, 1, 2]),
    ];
    for (what, corrupt, unreadable) in cases {
        let (mut store, _) = TestStore::start(&intact.disk.copy());
        corrupt(&store.disk);
        store.disk.write_back();
        assert_eq!(store.unreadable(&bytes, &content), *unreadable, "{what}");
        assert_eq!(store.corrupt, [FILE], "{what}");

        store.disk.lose_unsynced();
        let (mut store, found) = TestStore::start(&store.disk);
        assert_eq!(found[0], (FILE, None), "{what}");
        assert_eq!(store.unreadable(&bytes, &content), *unreadable, "{what}");
        assert_eq!(store.store(FILE, &bytes).as_ref(), Ok(&content));
        assert!(store.unreadable(&bytes, &content).is_empty() && store.names() == ["7", "8"], "{what}");
    }
}

#[test]
fn an_intact_copy_of_other_bytes_is_not_returned() {
    let content = TestStore::new().store(FILE, b"listed").unwrap();
    let mut store = TestStore::new();
    store.store(FILE, b"others").unwrap();
    assert_eq!(store.unreadable(b"listed", &content), [0]);
}

#[test]
fn a_scan_reports_deleted_copies_and_ignores_foreign_names() {
    let mut store = TestStore::new();
    store.store(FILE, b"a").unwrap();
    store.disk.remove(PATH).unwrap();
    let foreign = ["+8", "08", "8.part.old", "notes"];
    foreign.iter().for_each(|name| drop(store.disk.create(&format!("files/{name}")).unwrap()));
    assert_eq!(store.store.run(FileJob::Scan), [FileReport::Scanned { found: Vec::new(), missing: vec![FILE] }]);
    assert_eq!(store.names(), foreign);
}

/// The space that files leave to the log: four segments and twice the margin.
const RESERVE: u64 = 20 << 20;

#[test]
fn the_hashes_and_the_footer_of_a_copy_leave_the_reserve_too() {
    for size in [0, 1, PIECE, PIECE + 1] {
        let (mut unlimited, bytes) = (TestStore::new(), sample(1, size));
        unlimited.store(FILE, &bytes).unwrap();
        let needed = unlimited.disk.open(PATH).unwrap().size().unwrap();
        for space in [needed - 1, needed] {
            let mut store = TestStore::new();
            store.disk.set_space(Some(RESERVE + space));
            // The size is not announced, so that each write has to check the space.
            let result = store.begin(FILE, 0).and_then(|()| store.write(FILE, 0, &bytes));
            assert_eq!(result.is_ok(), space == needed, "{size} bytes in {space}");
        }
    }
}

#[test]
fn files_leave_the_reserve_for_the_log() {
    let (mut store, bytes) = (TestStore::new(), sample(1, PIECE));
    let full = |available| Err(StoreError::Full { available });
    let [one_piece, three_pieces] = [1, 3].map(|pieces| pieces * (FILE_PIECE_BYTES + 32) + 164);
    store.disk.set_space(Some(RESERVE + three_pieces + one_piece));
    // A fifth piece can use the second footer's space, less its own hash.
    assert_eq!(store.begin(FILE, 4 * PIECE + 164 - 32 + 1), full(three_pieces + one_piece));
    store.begin(FILE, 3 * PIECE).unwrap();
    assert_eq!(store.begin(FileId(8), PIECE + 1), full(one_piece), "the space of the first copy is set aside");

    // A copy of unknown size fails when it gets there.
    store.begin(FileId(8), 0).unwrap();
    store.write(FileId(8), 0, &bytes).unwrap();
    assert_eq!(store.write(FileId(8), PIECE, b"x"), full(0));
    assert_eq!(store.names(), ["7.part"]);

    // The log takes what was set aside.
    store.write(FILE, 0, &bytes).unwrap();
    store.disk.create("segment").unwrap().set_size(one_piece + 1).unwrap();
    assert_eq!(store.write(FILE, PIECE, &bytes), full(0));
    assert!(store.names().is_empty());
    assert_eq!(limits::file_disk_reserve(5 << 30, SEGMENT), 512 << 20);
    assert_eq!(limits::file_disk_reserve(1 << 40, SEGMENT), 1 << 30);
}

#[test]
fn media_types_and_dimensions_follow_from_the_bytes() {
    const TEXT: &str = "text/plain; charset=utf-8";
    let png = |size: &[u8]| [b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR", size, b"\x08\x02\0\0\0"].concat();
    let jpeg = b"\xff\xd8\xff\xe0\0\x10JFIF\0\x01\x01\0\0\x01\0\x01\0\0\xff\xc0\0\x11\x08\x01\xe0\x02\x80\x03";
    let webp = b"RIFF\x16\0\0\0WEBPVP8X\x0a\0\0\0\0\0\0\0\x09\0\0\x04\0\0";
    let cases = [
        (png(b"\0\0\x07\x80\0\0\x04\x38"), "image/png", Some((1920, 1080))),
        (png(&[0; 8]), "image/png", None),
        (b"\x89PNG\r\n\x1a\n\0\0".to_vec(), "image/png", None),
        (jpeg.to_vec(), "image/jpeg", Some((640, 480))),
        (webp.to_vec(), "image/webp", Some((10, 5))),
        (b"%PDF-1.7\n".to_vec(), "application/pdf", None),
        (b"\x1f\x8b\x08\0\0\0".to_vec(), "application/gzip", None),
        (b"\0\x01\x02\x03".to_vec(), "application/octet-stream", None),
        (b"\xff\xfeh\0i\0".to_vec(), "text/plain; charset=utf-16", None),
        (b"BM and MZ start this \x1b[1mlog\x1b[0m\r\n".to_vec(), TEXT, None),
        // The sample ends within a character.
        ("日".repeat(5000).into_bytes(), TEXT, None),
        (b"<!DOCTYPE html><script>alert(1)</script>".to_vec(), TEXT, None),
        (b"<svg xmlns='http://www.w3.org/2000/svg'/>".to_vec(), TEXT, None),
        (b"<html><script>\0</script>".to_vec(), "application/octet-stream", None),
    ];
    for (bytes, media_type, dimensions) in cases {
        let content = TestStore::new().store(FILE, &bytes).unwrap();
        assert_eq!((&*content.media_type, content.dimensions), (media_type, dimensions), "{}", bytes.escape_ascii());
    }
}

#[test]
fn a_modified_footer_is_rejected_or_describes_the_file() {
    let mut store = TestStore::new();
    let content = store.store(FILE, &sample(1, 100)).unwrap();
    let (original, mut accepted) = (store.disk.contents(PATH).unwrap(), 0);
    for seed in 0..3000 {
        let (mut rng, mut copy) = (Rng::new(seed), original.clone());
        let start = copy.len() - FOOTER;
        for _ in 0..rng.between(1, 3) {
            let at = start + rng.below(FOOTER as u64 - 8) as usize;
            match rng.below(4) {
                0 => copy[start + 16..][..8].copy_from_slice(&(u64::MAX >> rng.below(64)).to_le_bytes()),
                1 => copy[at..][..8].copy_from_slice(&rng.draw().to_le_bytes()),
                _ => copy[at] ^= 1 << rng.below(8),
            }
        }
        // With a valid checksum, the other checks are reached.
        let has_checksum = rng.chance(70);
        if has_checksum {
            let (fields, checksum) = copy[start..].split_at_mut(FOOTER - 4);
            checksum.copy_from_slice(&crc32c::crc32c(fields).to_le_bytes());
        }
        if rng.chance(10) {
            copy.drain(..rng.below(original.len() as u64) as usize);
        }
        let file = SimDisk::new().create("copy").unwrap();
        file.write_at(&copy, 0).unwrap();
        let Ok(reader) = CopyReader::open(FILE, file) else { continue };
        accepted += 1;
        let parsed = reader.content();
        assert!(has_checksum || *parsed == content, "seed {seed}");
        assert_eq!(parsed.size + parsed.pieces() * 32 + FOOTER as u64, copy.len() as u64, "seed {seed}");
        assert_eq!(copy[copy.len() - FOOTER..][..16], original[start..][..16], "seed {seed}");
        assert!(parsed.media_type.len() <= limits::MEDIA_TYPE_BYTES_MAX, "seed {seed}");
        assert!(reader.read_piece(0, &mut Vec::new()).is_ok(), "seed {seed}");
    }
    assert!((100..2000).contains(&accepted), "{accepted}");
}

/// Returns the jobs that copy these small files, each of which contains its id.
fn small_copies(files: impl Iterator<Item = u64> + Clone) -> Vec<FileJob> {
    let begin = |id| FileJob::Begin { file: FileId(id), token: id, size: 8 };
    let write =
        |id: u64| FileJob::Write { file: FileId(id), offset: 0, bytes: Blob::new(&id.to_le_bytes()), hash: None };
    let rest = |id| [write(id), FileJob::Finish { file: FileId(id), expected: None }];
    files.clone().map(begin).chain(files.flat_map(rest)).collect()
}

#[test]
fn every_copy_of_a_batch_is_durable_when_it_is_reported_wherever_the_disk_fails() {
    let mut finished = Vec::new();
    for operations in 0.. {
        let TestStore { disk, mut store, .. } = TestStore::new();
        disk.stop_after(operations);
        finished.clear();
        store.run_batch(small_copies(1..=5), |reports| {
            for report in reports {
                let FileReport::Finished { file, .. } = report else { continue };
                let path = CopyKind::Complete.path(file);
                assert!(
                    disk.is_durable(&path, disk.size_of(&path).unwrap()),
                    "file {file} after {operations} operations"
                );
                finished.push(file.0);
            }
        });
        if finished.len() == 5 {
            assert_eq!(disk.syncs(), 5 + 1, "one sync for each copy, and one for the directory");
            break;
        }
    }
}

#[test]
fn a_later_job_of_a_batch_sees_the_copies_before_it() {
    let (mut store, mut reports) = (TestStore::new(), Vec::new());
    let piece = PieceRequest { file: FileId(1), index: 0, content: None, is_verified: true };
    let jobs =
        small_copies(1..=2).into_iter().chain([FileJob::Read { token: 1, piece }, FileJob::Remove { file: FileId(2) }]);
    store.store.run_batch(jobs, |new| reports.extend(new));
    assert!(reports.iter().any(|report| matches!(report, FileReport::Piece { piece: Some(_), .. })));
    assert_eq!(store.disk.list("files").unwrap(), ["1"]);
}
