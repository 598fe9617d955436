//! Copies the files that the restored table lists. A backup and a data directory keep them in the same way.

use std::io::{self, ErrorKind};

use super::RestoreError;
use crate::chat::State;
use crate::chat::files::Post;
use crate::limits;
use crate::model::{FileContent, format_bytes};
use crate::storage::files::copy::CopyWriter;
use crate::storage::files::{CopyKind, FILES_DIR, VerifiedReader, is_corruption};
use crate::storage::log::disk::Disk;
use crate::types::{FileId, Seq};

/// The files of a restore.
#[derive(Clone, Debug, Default)]
pub(crate) struct RestoredFiles {
    pub count: u64,
    pub bytes: u64,
    /// The files of which the source has no intact copy. Their messages remain.
    pub removed: Vec<RemovedFile>,
}

#[derive(Clone, Debug)]
pub(crate) struct RemovedFile {
    pub id: FileId,
    pub name: String,
    pub room: String,
    /// The number of its message.
    pub seq: Seq,
    pub problem: String,
}

/// Durably copies the posted files. `progress` receives the bytes that are done, and their total number.
pub(super) fn copy_files(
    state: &State,
    (source, target): (&impl Disk, &impl Disk),
    segment_size: u64,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<RestoredFiles, RestoreError> {
    let is_present = |file: FileId| source.open(&CopyKind::Complete.path(file)).is_ok();
    let present = state.files().posted().filter(|(file, _)| is_present(*file));
    let total = present.fold(0u64, |sum, (_, content)| sum.saturating_add(content.size));
    let mut restored = RestoredFiles::default();
    if state.files().posted().next().is_none() {
        return Ok(restored);
    }
    check_space(target, total, segment_size)?;
    target.create_folder(FILES_DIR)?;
    for (id, record) in state.files().after(FileId(0)) {
        let (Some(Post { seq, name, .. }), Some(content)) = (record.post(), &record.content) else { continue };
        let before = restored.bytes;
        let mut report = |done: u64| progress((before + done).min(total), total);
        match copy_file((source, target), id, content, &mut report)? {
            Ok(()) => (restored.count, restored.bytes) = (restored.count + 1, before + content.size),
            Err(problem) => {
                let room = state.room(record.room).map_or(String::new(), |room| room.name.shown.to_string());
                restored.removed.push(RemovedFile { id, name: name.to_string(), room, seq: *seq, problem });
            }
        }
    }
    target.sync_dir(FILES_DIR)?;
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

/// Copies a file. The inner error says why the source has no intact copy.
fn copy_file(
    (source, target): (&impl Disk, &impl Disk),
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
    let mut writer = CopyWriter::new(id, target.create(&path)?);
    loop {
        match reader.next_piece() {
            Ok(Some(piece)) => writer.append(piece)?,
            Ok(None) => break,
            Err(error) => {
                target.remove(&path)?;
                return unusable(error);
            }
        }
        progress(writer.length());
    }
    writer.finish(Some(content.hash)).map_err(|error| io::Error::other(format!("{path}: {error}")))?;
    Ok(Ok(()))
}
