//! Tests of backups on simulated disks, with a server that is only a list of entries.

mod files;
mod newer;
mod redundancy;

use std::fs;
use std::os::unix::fs::{MetadataExt, chown};

use super::manifest::Manifest;
use super::*;
use crate::chat::command::{Command, LeaderCommand, OpenCommand, Stamp};
use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, EntryKind};
use crate::model::{BackupHead, BackupRequest, BackupResponse, Operation, OperationHeader, SequencedOperation};
use crate::protocol::wire::backup::encode_entry;
use crate::protocol::wire::checkpoint::{self, TransferHeader};
use crate::protocol::wire::{command, entry};
use crate::storage::log::disk::simulated::SimDisk;
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::maintenance::replay::Replay;
use crate::types::{Blob, ClientSeq, ClusterId, FileId, GroupId, Lamport, LogIndex, RoomId, SessionId, Term};
use crate::util::rng::Rng;

/// Entry `n` has the time `n` seconds. Entries 1 to 3 hold no messages.
#[derive(Clone)]
struct Server {
    cluster: ClusterId,
    log: Vec<Entry>,
    /// The last entry that the server no longer has.
    base: usize,
    /// How much later than `base` its checkpoint is.
    checkpoint_offset: usize,
    operations: u64,
    /// The end of the last backup that the server knows of.
    recorded: u64,
    /// The server fails after this many requests.
    requests_left: usize,
}

impl Server {
    fn with_messages(count: usize) -> Server {
        let members = Entry { index: LogIndex(1), term: Term(1), kind: EntryKind::Members, payload: Blob::new(b"m") };
        let mut server = Server {
            cluster: ClusterId(7),
            log: vec![members],
            base: 0,
            checkpoint_offset: 0,
            operations: 0,
            recorded: 0,
            requests_left: usize::MAX,
        };
        server.push(&Command::Open(OpenCommand { name: "ann".into(), ..OpenCommand::default() }));
        server.operate(Operation::Join { room: "lobby".into() });
        server.post(count, "hello");
        server
    }

    fn push(&mut self, command: &Command<'_>) {
        let n = self.log.len() as u64 + 1;
        let stamp = Stamp { lamport: Lamport(n), time_ms: n * 1000, age_ms: n };
        let payload = entry::payload(&stamp, &command::encode(command));
        self.log.push(Entry { index: LogIndex(n), term: Term(2), kind: EntryKind::Command, payload });
    }

    fn operate(&mut self, act: Operation<'_>) {
        self.operations += 1;
        let seq = ClientSeq(self.operations);
        let head = OperationHeader { session: SessionId(2), seq, unacknowledged: seq, lamport: Lamport(0) };
        self.push(&Command::Act(SequencedOperation { head, user: "ann".into(), act }));
    }

    fn post(&mut self, count: usize, text: &str) {
        (0..count).for_each(|_| self.operate(Operation::Post { room: RoomId::LOBBY, text: text.into(), dedup: None }));
    }

    fn trim(&mut self, index: u64) {
        self.push(&Command::Leader(LeaderCommand::Trim { index: LogIndex(index) }));
    }

    fn replay(&self, entries: usize) -> Replay {
        let mut replay = Replay::new();
        for entry in &self.log[..entries] {
            if let Err(error) = replay.apply_unindexed(entry) {
                // The server stands for a newer version, which can apply the entry.
                assert!(error.is_too_new, "{error:?}");
                replay.chain = chain(replay.chain, entry.term, entry.index, entry.kind, &entry.payload);
                replay.at.index = entry.index;
            }
        }
        replay
    }
}

impl Source for Server {
    fn request(&mut self, request: BackupRequest) -> Result<BackupResponse, String> {
        self.requests_left = self.requests_left.checked_sub(1).ok_or("killed")?;
        let mut bytes = Vec::new();
        Ok(match request {
            BackupRequest::Head => {
                let Replay { state, at, chain, .. } = self.replay(self.log.len());
                let (digest, messages, trimmed) = (state.digest(), state.messages(), state.trimmed());
                let (cluster, index, time_ms) = (self.cluster, at.index, state.clock().time_ms);
                let head = BackupHead { cluster, index, chain, digest, time_ms, messages, trimmed };
                BackupResponse::Head { head, first: LogIndex(self.base as u64 + 1), recorded: LogIndex(self.recorded) }
            }
            BackupRequest::Entries { from, to } => {
                assert!(from.0 > self.base as u64);
                let entries = self.log[from.0 as usize - 1..to.0 as usize].iter().take(4);
                entries.for_each(|entry| encode_entry(entry, &mut bytes));
                BackupResponse::Entries(Blob::new(&bytes))
            }
            BackupRequest::Checkpoint { offset } => {
                let Replay { state, at, chain, .. } = self.replay(self.base + self.checkpoint_offset);
                let (digest, members) = (state.digest(), self.log[0].clone());
                let header = TransferHeader { group: GroupId::ROOT, at, chain, digest, members };
                checkpoint::write(&header, &state, |part| std::io::Write::write_all(&mut bytes, part)).unwrap();
                let chunk = bytes[offset as usize..].chunks(100).next().unwrap();
                BackupResponse::Checkpoint { chunk: Blob::new(chunk), size: bytes.len() as u64 }
            }
            BackupRequest::Record { .. } => BackupResponse::Proposed,
            BackupRequest::Files { .. } | BackupRequest::Standing => return Err("unknown request".to_owned()),
        })
    }

    fn request_if_supported(&mut self, _: BackupRequest) -> Result<Option<BackupResponse>, String> {
        Ok(None)
    }

    fn read_file(&mut self, _: FileId, _: u64) -> Result<Result<Blob, Absence>, String> {
        Err("unknown request".to_owned())
    }
}

fn create(disk: &SimDisk, server: &mut Server) -> Result<Created, CopyError> {
    let mut run = Run::begin(disk.clone())?;
    (run.pack_bytes, run.incomplete_sources) = (500, crate::limits::SERVERS_MAX);
    run.copy(server, &mut |_, _, _| ())
}

fn problems(disk: &SimDisk) -> Vec<String> {
    let problems =
        Backup::on(disk.clone()).map_or_else(|error| vec![error], |it| verify(&it, &mut |_, _, _| ()).problems);
    problems.iter().map(ToString::to_string).collect()
}

/// Checks that a backup is intact and has the server's entries. Returns the index of its base and of its last entry.
#[track_caller]
fn range(disk: &SimDisk, server: &Server) -> (usize, usize) {
    assert_eq!(problems(disk), [""; 0]);
    let backup = Backup::on(disk.clone()).unwrap();
    let (start, end) = (backup.start().0 as usize, backup.end().index.0 as usize);
    assert_eq!(Replay::from_base(backup.base().unwrap()).state.digest(), server.replay(start).state.digest());
    assert_eq!(backup.entries().map(Result::unwrap).collect::<Vec<_>>(), server.log[start..end]);
    (start, end)
}

fn files(disk: &SimDisk) -> Vec<(String, Vec<u8>)> {
    disk.list("").unwrap().into_iter().map(|name| (name.clone(), disk.contents(&name).unwrap())).collect()
}

/// Returns a backup up to entry 13, and a server that has 34 entries and has trimmed 20 of them.
fn outdated_backup() -> (SimDisk, Server) {
    let (disk, mut server) = (SimDisk::new(), Server::with_messages(10));
    server.recorded = create(&disk, &mut server).unwrap().head.index.0;
    server.post(20, "more");
    server.trim(20);
    (disk, server)
}

/// Makes `change` fail at every step and with every amount of free space. The backup must stay in one of the allowed
/// ranges, the last of which is the result of a successful change. `None` stands for a backup that is still empty.
fn assert_atomic(
    disk: &SimDisk,
    server: &Server,
    allowed: [Option<(usize, usize)>; 2],
    change: impl Fn(&SimDisk) -> bool,
) {
    let expected = disk.copy();
    assert!(change(&expected));
    let check = |disk: &SimDisk, has_succeeded: bool| {
        let found = match Backup::on(disk.clone()) {
            Err(BackupError::Unusable(_)) => None,
            _ => Some(range(disk, server)),
        };
        assert!(allowed[usize::from(has_succeeded)..].contains(&found), "{found:?}");
        assert!(change(disk), "the next attempt must succeed");
        let is_data = |(name, _): &(String, _)| name != "manifest.tmp";
        assert!(files(disk).into_iter().filter(is_data).eq(files(&expected)), "no leftovers remain");
    };
    let interrupt = |steps: u64, seed: u64| {
        let disk = disk.copy();
        disk.stop_after(steps);
        let has_succeeded = change(&disk);
        match seed {
            0 => disk.kill(),
            _ => disk.power_cut(&mut Rng::new(steps * 100 + seed)),
        }
        check(&disk, has_succeeded);
        has_succeeded
    };
    let steps = (0..).take_while(|&steps| (0..5).filter(|&seed| !interrupt(steps, seed)).count() > 0).count();
    assert!(steps > 6, "{steps}");
    for free in (0..).step_by(150) {
        let full = disk.copy();
        full.set_space(Some(disk.used() + free));
        let has_succeeded = change(&full);
        full.set_space(None);
        check(&full, has_succeeded);
        if has_succeeded {
            return assert!(free > 0);
        }
    }
}

#[test]
fn an_interrupted_run_or_a_full_disk_leaves_the_previous_backup_valid() {
    let (disk, mut server) = outdated_backup();
    assert_atomic(&SimDisk::new(), &server, [None, Some((0, 34))], |disk| create(disk, &mut server.clone()).is_ok());
    assert_atomic(&disk, &server, [Some((0, 13)), Some((0, 34))], |disk| create(disk, &mut server.clone()).is_ok());
    server.base = 20;
    assert_atomic(&disk, &server, [Some((0, 13)), Some((20, 34))], |disk| create(disk, &mut server.clone()).is_ok());
}

#[test]
fn interrupted_pruning_leaves_the_backup_valid() {
    let (disk, mut server) = outdated_backup();
    create(&disk, &mut server).unwrap();
    let change = |disk: &SimDisk| prune(disk.clone(), None, &mut |_, _| ()).is_ok();
    assert_atomic(&disk, &server, [Some((0, 34)), Some((20, 34))], change);
}

#[test]
fn a_failed_run_frees_its_space_at_once() {
    let (disk, mut server) = outdated_backup();
    let before = files(&disk);
    server.requests_left = 5;
    assert!(matches!(create(&disk, &mut server), Err(CopyError::Source(_))));
    assert_eq!(files(&disk), before);
}

#[test]
fn a_run_continues_at_another_server_after_any_request() {
    for (first_base, second_base) in [(0, 0), (0, 20), (18, 0), (18, 20)] {
        for requests_left in 0..7 {
            let (disk, server) = outdated_backup();
            let mut run = Run::begin(disk.clone()).unwrap();
            let failed = run.copy(&mut Server { requests_left, base: first_base, ..server.clone() }, &mut |_, _, _| ());
            if matches!(failed, Err(CopyError::Source(_))) {
                run.copy(&mut Server { base: second_base, ..server.clone() }, &mut |_, _, _| ()).unwrap();
            }
            assert_eq!(range(&disk, &server).1, 34);
        }
    }
}

#[test]
fn a_base_must_not_hide_messages_that_the_cluster_still_has() {
    let (disk, server) = outdated_backup();
    let create_at = |checkpoint_offset| create(&disk, &mut Server { base: 18, checkpoint_offset, ..server.clone() });
    assert!(matches!(create_at(3), Err(CopyError::Source(_))));
    assert_eq!(create_at(2).unwrap().start, LogIndex(20));
}

#[test]
fn a_server_whose_log_starts_too_late_is_the_last_resort() {
    let mut server = Server { base: 18, ..Server::with_messages(30) };
    let mut run = Run::begin(SimDisk::new()).unwrap();
    for _ in 0..crate::limits::SERVERS_MAX {
        assert!(matches!(run.copy(&mut server, &mut |_, _, _| ()), Err(CopyError::Source(_))));
    }
    assert_eq!(run.copy(&mut server, &mut |_, _, _| ()).unwrap().start, LogIndex(18));
}

#[test]
fn the_blocks_before_the_end_of_a_short_pack_are_readable() {
    let disk = SimDisk::new();
    Run::begin(disk.clone()).unwrap().copy(&mut Server::with_messages(30), &mut |_, _, _| ()).unwrap();
    let (name, bytes) = files(&disk).into_iter().find(|(name, _)| name != "manifest").unwrap();
    disk.open(&name).unwrap().set_size(bytes.len() as u64 - 1).unwrap();
    let entries: Vec<_> = Backup::on(disk).unwrap().entries().collect();
    assert!(entries.len() > 25 && entries.last().unwrap().is_err());
}

#[test]
fn frequent_runs_write_only_what_is_new_and_add_no_files() {
    let (disk, mut server) = (SimDisk::new(), Server::with_messages(100));
    for run in 0..20 {
        server.post(1, "hello");
        let before = disk.bytes_written();
        let created = Run::begin(disk.clone()).unwrap().copy(&mut server, &mut |_, _, _| ()).unwrap();
        if run > 0 {
            assert_eq!((created.entries, created.superseded), (1, None));
            assert_eq!(disk.bytes_written() - before, created.bytes + disk.size_of("manifest").unwrap());
            assert!(created.bytes < 100);
        }
    }
    assert_eq!(disk.list("").unwrap(), ["00000001.pack", "manifest"]);
    assert_eq!(range(&disk, &server), (0, 123));
}

#[test]
fn another_cluster_or_history_is_rejected_without_a_change() {
    let (disk, server) = outdated_backup();
    let before = files(&disk);
    let forked = |messages| {
        let mut forked = Server::with_messages(5);
        forked.post(messages, "other");
        forked
    };
    let other = Server { cluster: ClusterId(8), ..server };
    let differs = "history differs";
    for (mut server, cause) in
        [(other, "new cluster"), (forked(0), differs), (forked(5), differs), (forked(30), differs)]
    {
        let error = create(&disk, &mut server).unwrap_err();
        assert!(matches!(&error, CopyError::Backup(BackupError::Unusable(text)) if text.contains(cause)), "{error:?}");
        assert_eq!(files(&disk), before);
    }
}

#[test]
fn a_superseded_generation_is_kept_until_it_is_pruned() {
    let (disk, mut server) = outdated_backup();
    server.base = 20;
    let created = create(&disk, &mut server).unwrap();
    assert_eq!((created.superseded, created.start, created.entries), (Some(LogIndex(13)), LogIndex(20), 14));
    for (until_ms, end) in [(0, 13), (19_999, 13), (20_000, 34)] {
        let mut backup = Backup::on(disk.clone()).unwrap();
        backup.select(until_ms).unwrap();
        assert_eq!(backup.entries().last().unwrap().unwrap().index, LogIndex(end));
    }
    assert_eq!(prune(disk.clone(), Some(13_000), &mut |_, _| ()).unwrap().generations, 0);

    let corrupt = disk.copy();
    corrupt.flip_bit(&disk.list("").unwrap().into_iter().rfind(|name| name.ends_with(".pack")).unwrap(), 9, 0);
    let before = files(&corrupt);
    assert!(prune(corrupt.clone(), None, &mut |_, _| ()).is_err());
    assert_eq!(files(&corrupt), before, "the only intact generation must not be dropped");

    let pruned = prune(disk.clone(), None, &mut |_, _| ()).unwrap();
    assert_eq!((pruned.generations, pruned.entries, pruned.messages), (1, 0, 0));
    assert_eq!(range(&disk, &server), (20, 34));
}

#[test]
fn pruning_drops_only_trimmed_messages_unless_it_is_given_a_time() {
    let (disk, mut server) = outdated_backup();
    let drop_before = |time_ms| {
        let Pruned { start, messages, until_ms, .. } = prune(disk.clone(), time_ms, &mut |_, _| ()).unwrap();
        (start.0, messages, until_ms)
    };
    assert_eq!(drop_before(None), (0, 0, 0));
    create(&disk, &mut server).unwrap();
    assert_eq!(drop_before(Some(6_000)), (5, 2, 5_000), "a time also keeps what retention has trimmed");
    assert_eq!(drop_before(None), (20, 15, 20_000));
    assert_eq!(drop_before(None), (20, 0, 0));
    assert_eq!(range(&disk, &server), (20, 34));
    assert!(!files(&disk).iter().any(|(_, bytes)| bytes.windows(5).any(|text| text == b"hello")));
    assert_eq!(drop_before(Some(u64::MAX)), (34, 13, 34_000));
    server.post(1, "last");
    assert_eq!(create(&disk, &mut server).unwrap().superseded, None);
    assert_eq!(range(&disk, &server), (34, 35));
}

#[test]
fn verify_names_every_corrupt_or_missing_file() {
    let (disk, mut server) = outdated_backup();
    server.base = 18;
    create(&disk, &mut server).unwrap();
    let named = |disk: &SimDisk| -> Vec<String> {
        problems(disk).iter().map(|problem| problem.split(':').next().unwrap().to_owned()).collect()
    };
    let all = disk.copy();
    for (name, bytes) in files(&disk) {
        for offset in (0..bytes.len() as u64).filter(|offset| *offset < 8 || offset % 23 == 0) {
            disk.flip_bit(&name, offset, offset as u32);
            assert_eq!(named(&disk), [&*name], "offset {offset}");
            disk.flip_bit(&name, offset, offset as u32);
        }
        let (short, missing) = (disk.copy(), disk.copy());
        short.open(&name).unwrap().set_size(bytes.len() as u64 - 1).unwrap();
        missing.remove(&name).unwrap();
        assert_eq!([named(&short), named(&missing)], [[&*name]; 2]);
        all.flip_bit(&name, if name == "manifest" { u64::MAX } else { 20 }, 0);
    }
    assert_eq!(named(&all), disk.list("").unwrap().split_last().unwrap().1);
}

#[test]
fn verify_compares_the_chain_and_the_digest() {
    for change in [(1, 0), (0, 1)] {
        let (disk, _) = outdated_backup();
        let mut manifest = directory::read_manifest(&disk).unwrap().unwrap();
        manifest.generations[0].head.chain ^= change.0;
        manifest.generations[0].head.digest ^= change.1;
        directory::commit(&disk, &manifest).unwrap();
        assert!(problems(&disk)[0].starts_with("manifest: replaying to entry 13 gives"));
    }
}

#[test]
fn a_backup_that_has_lost_a_file_is_neither_continued_nor_overwritten() {
    let (disk, mut server) = outdated_backup();
    for name in disk.list("").unwrap() {
        let disk = disk.copy();
        disk.remove(&name).unwrap();
        let before = files(&disk);
        let error = create(&disk, &mut server).unwrap_err();
        assert!(matches!(&error, CopyError::Backup(BackupError::Corrupt { file, .. }) if *file == name), "{error:?}");
        assert_eq!(files(&disk), before);
    }
}

#[test]
fn a_manifest_that_cannot_be_read_names_the_cause() {
    let text = Manifest::default().encode();
    for (text, cause) in [
        (text.replace('\n', "\r\n"), "CRLF"),
        (format!("\u{feff}{text}"), "byte order mark"),
        (text.replace("backup 1", "backup 4"), "SHA-256"),
        (text.replace("end", "\nend"), "SHA-256"),
        (String::new(), "not the manifest"),
    ] {
        assert!(Manifest::parse(text.as_bytes()).unwrap_err().contains(cause), "{cause}");
    }
}

/// The files of a backup in format version 1. They must stay readable, so never change them.
const VERSION_1: [(&str, &[u8]); 3] = [
    ("00000001.base", include_bytes!("../../../tests/cases/backup/00000001.base")),
    ("00000002.pack", include_bytes!("../../../tests/cases/backup/00000002.pack")),
    ("manifest", include_bytes!("../../../tests/cases/backup/manifest")),
];

#[test]
fn the_format_is_stable() {
    let (written, mut server) = (SimDisk::new(), Server { base: 4, ..Server::with_messages(6) });
    create(&written, &mut server).unwrap();
    assert_eq!(files(&written), VERSION_1.map(|(name, bytes)| (name.to_owned(), bytes.to_vec())));
    let recorded = SimDisk::new();
    for (name, bytes) in VERSION_1 {
        recorded.create(name).unwrap().write_at(bytes, 0).unwrap();
    }
    assert_eq!(range(&recorded, &server), (4, 9));
}

#[test]
fn writers_exclude_each_other_and_pruning_excludes_readers() {
    let parent = tempfile::tempdir().unwrap();
    let path = parent.path().join("new/backup/");
    let is_busy = |result: Result<(), BackupError>| result.is_err_and(|it| it.to_string().contains("another process"));
    let lock = WriteLock::for_create(&path).unwrap();
    Run::begin(lock.disk.clone()).unwrap().copy(&mut Server::with_messages(1), &mut |_, _, _| ()).unwrap();
    assert!(is_busy(WriteLock::for_create(&path).map(drop)) && is_busy(WriteLock::for_prune(&path).map(drop)));
    let reader = Backup::open(&path).unwrap();
    drop(lock);
    assert!(is_busy(WriteLock::for_prune(&path).map(drop)));
    drop(reader);
    let _pruning = WriteLock::for_prune(&path).unwrap();
    assert!(is_busy(Backup::open(&path).map(drop)) && is_busy(WriteLock::for_create(&path).map(drop)));
}

#[test]
fn only_the_backup_itself_is_created_as_a_private_directory() {
    let directory = tempfile::tempdir().unwrap();
    let mode = |name| directory.path().join(name).metadata().unwrap().mode() & 0o777;
    fs::create_dir(directory.path().join("ordinary")).unwrap();
    WriteLock::for_create(&directory.path().join("parent/backup")).unwrap();
    assert_eq!([mode("parent"), mode("parent/backup")], [mode("ordinary"), 0o700]);
}

#[test]
fn foreign_directories_are_left_alone() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    fs::write(path.join("notes"), "").unwrap();
    assert!(WriteLock::for_create(path).unwrap_err().to_string().contains("\"notes\""));
    assert!(WriteLock::for_prune(path).unwrap_err().to_string().contains("no manifest"));
    assert_eq!(fs::read_dir(path).unwrap().count(), 1);
    fs::rename(path.join("notes"), path.join("manifest")).unwrap();
    // Only root can give a file away.
    if chown(path.join("manifest"), Some(path.metadata().unwrap().uid() + 1), None).is_ok() {
        assert!(WriteLock::for_create(path).unwrap_err().to_string().contains("another user"));
    }
}

#[test]
fn a_base_with_a_valid_hash_must_also_match_its_digest_and_the_manifest() {
    let server = Server::with_messages(5);
    let Replay { state, at, chain, .. } = server.replay(8);
    let load = |digest, last| {
        let disk = SimDisk::new();
        let header = TransferHeader { group: GroupId::ROOT, at, chain, digest, members: server.log[0].clone() };
        let mut writer = base::SnapshotWriter::create(&disk, "00000001.base".into()).unwrap();
        checkpoint::write(&header, &state, |bytes| writer.write(bytes)).unwrap();
        base::load(&disk, &writer.finish_base(1, last).unwrap()).map(|(_, loaded)| loaded.digest())
    };
    assert_eq!(load(state.digest(), at.index).unwrap(), state.digest());
    for (result, expected) in [
        (load(state.digest() ^ 1, at.index), "the state does not match the header"),
        (load(state.digest(), at.index.next()), "the file does not match the manifest"),
    ] {
        assert!(
            matches!(&result, Err(BackupError::Corrupt { problem, .. }) if problem.contains(expected)),
            "{result:?}"
        );
    }
}

#[test]
fn a_generation_that_the_cluster_does_not_know_is_pruned_only_by_time() {
    let (disk, _) = outdated_backup();
    let mut forked = Server { base: 20, ..Server::with_messages(5) };
    forked.post(25, "other");
    forked.trim(20);
    assert!(create(&disk, &mut forked).unwrap().is_unconfirmed);
    assert!(!create(&disk, &mut forked).unwrap().is_unconfirmed);
    let manifest = String::from_utf8(disk.contents("manifest").unwrap()).unwrap();
    assert!(
        manifest.starts_with("syncnet backup 3\n") && manifest.contains("\nunconfirmed\ngeneration "),
        "{manifest}"
    );
    assert_eq!(prune(disk.clone(), None, &mut |_, _| ()).unwrap().generations, 0);
    assert_eq!(prune(disk.clone(), Some(14_000), &mut |_, _| ()).unwrap().generations, 1);
}

#[test]
fn a_preview_matches_pruning_and_notices_the_loss_of_the_last_message() {
    let (disk, mut server) = outdated_backup();
    let check = |time_ms| {
        let (before, copy) = (files(&disk), disk.copy());
        let expected = preview(&Backup::on(disk.clone()).unwrap(), time_ms, &mut |_, _| ()).unwrap();
        let pruned = prune(copy.clone(), time_ms, &mut |_, _| ()).unwrap();
        assert_eq!((Pruned { bytes: pruned.bytes, ..expected.pruned }, before), (pruned, files(&disk)));
        assert_eq!(verify(&Backup::on(copy).unwrap(), &mut |_, _, _| ()).readable_messages, expected.kept_messages);
        (expected.kept_messages, expected.empties)
    };
    create(&disk, &mut server).unwrap();
    let times = [None, Some(0), Some(33_000), Some(34_000), Some(u64::MAX)];
    assert_eq!(times.map(check), [(13, false), (13, false), (1, false), (0, true), (0, true)]);
    server.trim(34);
    create(&disk, &mut server).unwrap();
    assert_eq!(times.map(check), [(0, false); 5], "the cluster has no message either");
}
