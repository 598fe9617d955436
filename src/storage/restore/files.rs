//! Verifies and copies the files that the restored table lists. A backup and a data directory keep them in the same way.

use std::fs;
use std::io::{self, ErrorKind};

use super::{Plan, RestoreError};
use crate::chat::State;
use crate::chat::files::Post;
use crate::limits;
use crate::model::{FileContent, format_bytes};
use crate::storage::files::copy::CopyWriter;
use crate::storage::files::{CopyKind, FILES_DIR, VerifiedReader, is_corruption};
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::log::disk::{Disk, RealDisk};
use crate::types::{FileId, Seq};

/// The files of a restore.
#[derive(Clone, Debug, Default)]
pub(crate) struct RestoredFiles {
    pub count: u64,
    pub bytes: u64,
    /// The files of which the source has no intact copy. Their messages remain.
    pub absent: Vec<AbsentFile>,
}

#[derive(Clone, Debug)]
pub(crate) struct AbsentFile {
    pub id: FileId,
    pub name: String,
    pub room: String,
    /// The number of its message.
    pub seq: Seq,
    pub problem: String,
}

/// Durably copies the posted files, or only reads them if there is no `target`. `progress` receives the bytes that are done, and
/// their total number.
pub(super) fn restore_files(
    state: &State,
    plan: &Plan<'_>,
    target: Option<&RealDisk>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<RestoredFiles, RestoreError> {
    let source = &ReadOnlyDisk::new(plan.source);
    let is_present = |file: FileId| source.open(&CopyKind::Complete.path(file)).is_ok();
    let present = state.files().posted().filter(|(file, _)| is_present(*file));
    let total = present.fold(0u64, |sum, (_, content)| sum.saturating_add(content.size));
    let mut restored = RestoredFiles::default();
    if state.files().posted().next().is_none() {
        return Ok(restored);
    }
    if let Some(target) = target {
        check_space(target, if plan.takes_over { 0 } else { total }, plan.log.segment_size)?;
        target.create_folder(FILES_DIR)?;
    }
    for (id, record) in state.files().after(FileId(0)) {
        let (Some(Post { seq, name, .. }), Some(content)) = (record.post(), &record.content) else { continue };
        let before = restored.bytes;
        let mut report = |done: u64| progress((before + done).min(total), total);
        // A takeover stays on the same disk, which may have no space for a second copy. Servers never change a complete file.
        let path = CopyKind::Complete.path(id);
        let link =
            |_: &&RealDisk| plan.takes_over && fs::hard_link(plan.source.join(&path), plan.target.join(&path)).is_ok();
        let linked = target.filter(link);
        let result = copy_file(source, target.filter(|_| linked.is_none()), id, content, &mut report)?;
        if let (Err(_), Some(target)) = (&result, linked) {
            target.remove(&path)?;
        }
        match result {
            Ok(()) => (restored.count, restored.bytes) = (restored.count + 1, before + content.size),
            Err(problem) => {
                let room = state.room(record.room).map_or(String::new(), |room| room.name.shown.to_string());
                restored.absent.push(AbsentFile { id, name: name.to_string(), room, seq: *seq, problem });
            }
        }
    }
    target.map_or(Ok(()), |target| target.sync_dir(FILES_DIR))?;
    Ok(restored)
}

/// Fails unless the files fit beside what the new server needs for its log.
fn check_space(target: &impl Disk, bytes: u64, segment_size: u64) -> io::Result<()> {
    let (needed, free) = (bytes.saturating_add(limits::file_disk_reserve(0, segment_size)), target.space()?.free);
    if bytes == 0 || needed <= free {
        return Ok(());
    }
    let (needed, free) = (format_bytes(needed), format_bytes(free));
    Err(io::Error::new(ErrorKind::StorageFull, format!("the files need {needed}, but the disk has {free} left")))
}

/// Verifies a file, and copies it if there is a `target`. The inner error says why the source has no intact copy.
fn copy_file(
    source: &ReadOnlyDisk,
    target: Option<&RealDisk>,
    id: FileId,
    content: &FileContent,
    progress: &mut dyn FnMut(u64),
) -> Result<Result<(), String>, RestoreError> {
    let path = CopyKind::Complete.path(id);
    // A file must not be given up because of an error that the operator can fix, such as a missing permission.
    let unusable = |error: io::Error| match error.kind() {
        ErrorKind::NotFound => Ok(Err("the source has no copy".to_owned())),
        _ if is_corruption(&error) => Ok(Err(format!("the copy is corrupt: {error}"))),
        _ => Err(RestoreError::Source(format!("{path}: {error}"))),
    };
    let open = |kind| VerifiedReader::open(source, id, kind, Some(content.hash));
    // A server also calls a copy corrupt if its disk has failed to read it once.
    let opened = open(CopyKind::Complete)
        .or_else(|error| if error.kind() == ErrorKind::NotFound { open(CopyKind::Corrupt) } else { Err(error) });
    let mut reader = match opened {
        Ok(reader) => reader,
        Err(error) => return unusable(error),
    };
    // The directory is marked as unfinished, so the copy needs no temporary name.
    let mut writer = target.map(|target| target.create(&path)).transpose()?.map(|file| CopyWriter::new(id, file));
    let mut done = 0;
    loop {
        match reader.next_piece() {
            Ok(Some(piece)) => {
                done += piece.len() as u64;
                writer.as_mut().map_or(Ok(()), |writer| writer.append(piece))?;
            }
            Ok(None) => break,
            Err(error) => {
                target.map_or(Ok(()), |target| target.remove(&path))?;
                return unusable(error);
            }
        }
        progress(done);
    }
    if let Some(writer) = writer {
        writer.finish(Some(content.hash)).map_err(|error| io::Error::other(format!("{path}: {error}")))?;
    }
    Ok(Ok(()))
}
