//! Tests of posted files in backups.

use std::collections::BTreeMap;

use super::*;
use crate::chat::command::ServerCommand;
use crate::chat::{LeaderFileCommand, ServerFileCommand};
use crate::storage::files::copy::CopyWriter;
use crate::storage::files::{CopyKind, FILES_DIR};
use crate::types::{DirectoryId, FeatureLevel};

/// A server that lists two files per page, and sends 100 bytes per read.
#[derive(Clone)]
struct FileServer {
    log: Server,
    /// What a read of each file returns.
    bytes: BTreeMap<FileId, Result<Vec<u8>, Absence>>,
    /// The server fails after this many reads.
    reads_left: usize,
}

impl FileServer {
    fn with_files<const N: usize>(sizes: [usize; N]) -> (FileServer, [FileId; N]) {
        let mut server = FileServer { log: Server::with_messages(0), bytes: BTreeMap::new(), reads_left: usize::MAX };
        server.log.push(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::FILES }));
        let files = sizes.map(|size| server.post(size));
        (server, files)
    }

    fn post(&mut self, size: usize) -> FileId {
        let (room, log) = (RoomId::LOBBY, &mut self.log);
        log.operate(Operation::ReserveFile { room, size: Some(size as u64), dedup: None });
        let (file, bytes) = (FileId(log.log.len() as u64), vec![log.log.len() as u8; size]);
        let mut writer = CopyWriter::new(file, SimDisk::new().create("copy").unwrap());
        writer.append(&bytes).unwrap();
        let content = writer.finish(None).unwrap();
        let attachment = content.attachment(file, "a.bin").into();
        let stored = ServerFileCommand::Stored { directory: DirectoryId(1), copies: vec![(file, content)] };
        log.push(&Command::Server(ServerCommand::Files(stored)));
        let durable = LeaderFileCommand::Durable { as_of: LogIndex(log.log.len() as u64), files: vec![file] };
        log.push(&Command::Leader(LeaderCommand::Files(durable)));
        log.operate(Operation::PostFile { room, notice: Box::default(), attachment, dedup: None });
        self.bytes.insert(file, Ok(bytes));
        file
    }

    fn delete(&mut self, file: FileId) {
        self.log.push(&Command::Leader(LeaderCommand::Files(LeaderFileCommand::Remove { files: vec![file] })));
    }

    fn back_up(&mut self, disk: &SimDisk) -> Result<Created, CopyError> {
        Run::begin(disk.clone())?.copy(self, &mut |_, _, _| ())
    }
}

impl Source for FileServer {
    fn request(&mut self, request: BackupRequest) -> Result<BackupResponse, String> {
        self.log.request(request)
    }

    fn request_if_supported(&mut self, request: BackupRequest) -> Result<Option<BackupResponse>, String> {
        let (BackupRequest::Files { offset }, BackupResponse::Head { head, .. }) =
            (request, self.request(BackupRequest::Head)?)
        else {
            panic!("{request:?}")
        };
        let state = self.log.replay(self.log.log.len()).state;
        let page = state.files().posted().skip(offset as usize).take(2);
        let files = page.map(|(file, content)| (file, Some(content.clone()))).collect();
        Ok(Some(BackupResponse::Files { head, files, total: state.files().posted().count() as u64 }))
    }

    fn read_file(&mut self, file: FileId, offset: u64) -> Result<Result<Blob, Absence>, String> {
        self.reads_left = self.reads_left.checked_sub(1).ok_or("killed")?;
        Ok(self.bytes[&file].clone().map(|bytes| Blob::new(bytes[offset as usize..].chunks(100).next().unwrap())))
    }
}

fn copies(disk: &SimDisk) -> Vec<FileId> {
    let names = disk.list(FILES_DIR).unwrap().into_iter().map(|name| FileId(name.parse().unwrap()));
    names.collect::<std::collections::BTreeSet<_>>().into_iter().collect()
}

#[test]
fn a_run_continues_within_a_file_and_the_next_run_with_the_next_file() {
    let (server, files) = FileServer::with_files([200, 300, 0]);
    let disk = SimDisk::new();
    let mut run = Run::begin(disk.clone()).unwrap();
    assert!(run.copy(&mut FileServer { reads_left: 3, ..server.clone() }, &mut |_, _, _| ()).is_err());
    assert_eq!(run.copy(&mut FileServer { reads_left: 2, ..server.clone() }, &mut |_, _, _| ()).unwrap().files, 3);
    assert_eq!((copies(&disk), problems(&disk)), (files.to_vec(), vec![]));

    let disk = SimDisk::new();
    assert!(FileServer { reads_left: 3, ..server.clone() }.back_up(&disk).is_err());
    assert_eq!(copies(&disk), files[..1]);
    assert_eq!(FileServer { reads_left: 3, ..server.clone() }.back_up(&disk).unwrap().files, 3);
    assert_eq!(FileServer { reads_left: 0, ..server }.back_up(&disk).unwrap().files, 0);
    assert_eq!(problems(&disk), [""; 0]);
}

#[test]
fn a_power_cut_never_leaves_a_manifest_without_its_files() {
    let (mut server, [first]) = FileServer::with_files([150]);
    let old = SimDisk::new();
    server.back_up(&old).unwrap();
    let second = server.post(250);
    let interrupt = |steps: u64, seed: u64| {
        let disk = old.copy();
        disk.stop_after(steps);
        let has_succeeded = server.clone().back_up(&disk).is_ok();
        disk.power_cut(&mut Rng::new(steps * 100 + seed));
        assert_eq!(problems(&disk), [""; 0]);
        assert!(!has_succeeded || Backup::on(disk.clone()).unwrap().posted_files() == 2);
        server.clone().back_up(&disk).unwrap();
        assert_eq!((copies(&disk), problems(&disk)), (vec![first, second], vec![]));
        has_succeeded
    };
    let steps = (0..).take_while(|&steps| (0..8).filter(|&seed| !interrupt(steps, seed)).count() > 0).count();
    assert!(steps > 10, "{steps}");
}

#[test]
fn files_that_cannot_be_copied_are_recorded_and_do_not_stop_the_others() {
    let (intact, [deleted, unavailable, wrong, other]) = FileServer::with_files([10, 10, 10, 10]);
    let (disk, mut server) = (SimDisk::new(), intact.clone());
    server.bytes.extend([(deleted, Err(Absence::Deleted)), (unavailable, Err(Absence::Unavailable))]);
    server.bytes.insert(wrong, Ok(vec![0; 10]));
    let created = server.back_up(&disk).unwrap();
    assert_eq!((created.deleted, created.unavailable), (vec![deleted], vec![unavailable, wrong]));
    assert_eq!((copies(&disk), problems(&disk)), (vec![other], vec![]));
    let manifest = String::from_utf8(disk.contents("manifest").unwrap()).unwrap();
    let lines = "\ndeleted id=5\nunavailable id=9\nunavailable id=13\nfile id=17 size=10\nend ";
    assert!(manifest.starts_with("syncnet backup 2\n") && manifest.contains(lines), "{manifest}");

    server.bytes = intact.bytes;
    server.delete(deleted);
    assert_eq!(server.back_up(&disk).unwrap().files, 2);
    assert!(Backup::on(disk).unwrap().generation().absent.is_empty());
}

#[test]
fn verify_compares_the_copies_with_the_log() {
    let (mut server, [file]) = FileServer::with_files([10]);
    let (disk, path) = (SimDisk::new(), CopyKind::Complete.path(file));
    create(&disk, &mut server.log).unwrap();
    assert_eq!(problems(&disk), [format!("{path}: the log lists this file, but it was not backed up")]);

    server.back_up(&disk).unwrap();
    server.delete(file);
    server.back_up(&disk).unwrap();
    for offset in 0..disk.size_of(&path).unwrap() {
        disk.flip_bit(&path, offset, 0);
        assert!(problems(&disk)[0].starts_with(&path), "offset {offset}");
        disk.flip_bit(&path, offset, 0);
    }
    disk.remove(&path).unwrap();
    let mut other = CopyWriter::new(file, disk.create(&path).unwrap());
    other.append(&[0; 10]).unwrap();
    other.finish(None).unwrap();
    assert_eq!(problems(&disk), [format!("{path}: its checksum differs from that in the log")]);
}

#[test]
fn pruning_keeps_a_file_while_any_remaining_entry_has_it() {
    // The files are posted by entries 8 and 12, and deleted by entries 13 and 18.
    let (mut server, [first, second]) = FileServer::with_files([10, 10]);
    let disk = SimDisk::new();
    server.back_up(&disk).unwrap();
    server.delete(first);
    let third = server.post(10);
    server.delete(second);
    server.back_up(&disk).unwrap();
    for (start, kept) in
        [(3, &[first, second, third][..]), (12, &[first, second, third]), (13, &[second, third]), (18, &[third])]
    {
        prune(disk.clone(), Some(start * 1000 + 1), &mut |_, _| ()).unwrap();
        assert_eq!((copies(&disk), problems(&disk)), (kept.to_vec(), vec![]), "from entry {start}");
    }
}

#[test]
fn a_file_that_does_not_fit_keeps_nothing_else_out() {
    let (mut server, [large, small]) = FileServer::with_files([30_000, 10]);
    let disk = SimDisk::new();
    disk.set_space(Some(20_000));
    server.log.post(1, "new");
    let created = server.back_up(&disk).unwrap();
    assert_eq!((created.too_large, created.unavailable, copies(&disk)), (vec![large], vec![large], vec![small]));
    assert_eq!(range(&disk, &server.log), (0, server.log.log.len()));
    disk.set_space(None);
    assert_eq!((server.back_up(&disk).unwrap().unavailable, copies(&disk)), (vec![], vec![large, small]));
}

#[test]
fn a_missing_copy_is_a_problem_only_until_its_file_is_deleted() {
    let (mut server, [file]) = FileServer::with_files([10]);
    let disk = SimDisk::new();
    server.back_up(&disk).unwrap();
    disk.remove(&CopyKind::Complete.path(file)).unwrap();
    assert_eq!(problems(&disk).len(), 1);
    server.delete(file);
    server.back_up(&disk).unwrap();
    let verified = verify(&Backup::on(disk).unwrap(), &mut |_, _, _| ());
    assert!(verified.problems.is_empty() && verified.missing_deleted == [file], "{verified:?}");
}
