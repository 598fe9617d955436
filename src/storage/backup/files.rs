//! Copies the posted files into a backup. They are kept as on a server, as `files/ID`, and shared by all generations. A
//! copy gets its name only once it is verified and synced, so a later run can adopt those of an interrupted one.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};

use super::manifest::{Absence, Manifest};
use super::source::unexpected_response;
use super::{BackupError, CopyError, Progress, Source};
use crate::limits;
use crate::model::{BackupHead, BackupRequest, BackupResponse, FileContent};
use crate::storage::files::copy::CopyWriter;
use crate::storage::files::{CopyKind, FILES_DIR, StoreError, VerifiedReader, is_corruption};
use crate::storage::log::checked_file::create_or_replace;
use crate::storage::log::disk::{Disk, DiskFile, is_full};
use crate::types::FileId;

/// The files that are posted at the end of a backup, without content if they have been deleted since.
pub(super) type Listing = Vec<(FileId, Option<FileContent>)>;

/// Lists the posted files, and returns the head of the state that has them. Returns `None` if the server's version has no
/// files.
pub(super) fn list(source: &mut impl Source) -> Result<Option<(BackupHead, Listing)>, CopyError> {
    let mut listing = Listing::new();
    loop {
        let offset = listing.len() as u64;
        match source.request_if_supported(BackupRequest::Files { offset }).map_err(CopyError::Source)? {
            Some(BackupResponse::Files { head, files, total }) if !files.is_empty() || total == 0 => {
                listing.extend(files);
                if listing.len() as u64 >= total {
                    return Ok(Some((head, listing)));
                }
            }
            None if offset == 0 => return Ok(None),
            _ => return Err(unexpected_response()),
        }
    }
}

/// The files' part of a run. It keeps its progress when the run continues at another server.
#[derive(Debug)]
pub(super) struct FileCopier<D: Disk> {
    disk: D,
    /// The size of each file that the backup has.
    pub stored: BTreeMap<FileId, u64>,
    /// The size of each file that this run has copied or adopted.
    pub added: BTreeMap<FileId, u64>,
    /// The listed files that could not be copied.
    pub absent: BTreeMap<FileId, Absence>,
    /// Those of them that did not fit on the disk.
    pub too_large: Vec<FileId>,
    /// The copy that is being written.
    partial: Option<(FileId, CopyWriter<D::File>)>,
    /// The number of bytes that servers have sent.
    pub received: u64,
}

impl<D: Disk> FileCopier<D> {
    pub fn new(disk: D, manifest: &Manifest) -> FileCopier<D> {
        let (added, absent, too_large) = Default::default();
        FileCopier { disk, stored: manifest.posted_files.clone(), added, absent, too_large, partial: None, received: 0 }
    }

    /// Copies the listed files that the backup lacks, and makes them durable. The progress is in bytes.
    pub fn copy(
        &mut self,
        source: &mut impl Source,
        listing: &Listing,
        progress: Progress<'_>,
    ) -> Result<(), CopyError> {
        self.absent.clear();
        self.too_large.clear();
        if listing.is_empty() {
            return Ok(());
        }
        self.disk.create_folder(FILES_DIR).map_err(BackupError::io(FILES_DIR))?;
        let mut wanted = Vec::new();
        for (file, content) in listing {
            match content {
                Some(content) if self.has_copy(*file, content)? => {
                    if self.stored.insert(*file, content.size).is_none() {
                        self.added.insert(*file, content.size);
                    }
                }
                Some(content) => wanted.push((*file, content)),
                None if self.stored.contains_key(file) => {}
                None => _ = self.absent.insert(*file, Absence::Deleted),
            }
        }
        source.expect_files(wanted.iter().map(|(file, content)| (*file, content.size)));
        let total = wanted.iter().fold(0u64, |sum, (_, content)| sum.saturating_add(content.size));
        let mut done = 0u64;
        for (file, content) in wanted {
            match self.fetch(source, file, content, &mut |length| progress(done.saturating_add(length), total)) {
                Ok(Ok(())) => {
                    self.stored.insert(file, content.size);
                    self.added.insert(file, content.size);
                }
                Ok(Err(absence)) => _ = self.absent.insert(file, absence),
                // One file must not keep the messages and the smaller files out of the backup.
                Err(CopyError::Backup(BackupError::Io { error, .. }))
                    if is_full(&error) || error.kind() == ErrorKind::FileTooLarge =>
                {
                    self.partial = None;
                    // The copy may not have been created.
                    let _ = self.disk.remove(&CopyKind::Partial.path(file));
                    self.absent.insert(file, Absence::Unavailable);
                    self.too_large.push(file);
                }
                Err(error) => return Err(error),
            }
            done = done.saturating_add(content.size);
        }
        Ok(self.disk.sync_dir(FILES_DIR).map_err(BackupError::io(FILES_DIR))?)
    }

    /// Returns whether there is a copy with the right length and footer. Only `verify` reads its pieces.
    fn has_copy(&self, file: FileId, content: &FileContent) -> Result<bool, BackupError> {
        match VerifiedReader::open(&self.disk, file, CopyKind::Complete, Some(content.hash)) {
            Ok(_) => Ok(true),
            Err(error) if error.kind() == ErrorKind::NotFound || is_corruption(&error) => Ok(false),
            Err(error) => Err(BackupError::io(&CopyKind::Complete.path(file))(error)),
        }
    }

    fn has_space_for(&self, content: &FileContent) -> bool {
        // Some network file systems report no size.
        let space = self.disk.space().ok().filter(|space| space.all > 0);
        space.is_none_or(|space| content.size.saturating_add(limits::backup_disk_reserve(space.all)) <= space.free)
    }

    fn fetch(
        &mut self,
        source: &mut impl Source,
        file: FileId,
        content: &FileContent,
        progress: &mut dyn FnMut(u64),
    ) -> Result<Result<(), Absence>, CopyError> {
        let name = CopyKind::Partial.path(file);
        let failed = BackupError::io(&name);
        let mut writer = match self.partial.take_if(|(partial, _)| *partial == file) {
            Some((_, writer)) => writer,
            None if !self.has_space_for(content) => return Err(failed(ErrorKind::StorageFull.into()).into()),
            None => CopyWriter::new(file, create_or_replace(&self.disk, &name).map_err(&failed)?),
        };
        let absence = loop {
            if writer.length() >= content.size {
                match writer.finish(Some(content.hash)) {
                    Ok(_) => {
                        return Ok(Ok(self.disk.rename(&name, &CopyKind::Complete.path(file)).map_err(&failed)?));
                    }
                    Err(StoreError::Full { .. }) => return Err(failed(ErrorKind::StorageFull.into()).into()),
                    Err(StoreError::Mismatch) => break Absence::Unavailable,
                    Err(error) => return Err(failed(io::Error::other(error.to_string())).into()),
                }
            }
            match source.read_file(file, writer.length()) {
                Ok(Ok(bytes)) if bytes.is_empty() => break Absence::Unavailable,
                Ok(Ok(bytes)) => {
                    writer.append(&bytes).map_err(&failed)?;
                    self.received += bytes.len() as u64;
                    progress(writer.length());
                }
                Ok(Err(absence)) => break absence,
                Err(text) => {
                    self.partial = Some((file, writer));
                    return Err(CopyError::Source(text));
                }
            }
        };
        self.disk.remove(&name).map_err(&failed)?;
        Ok(Err(absence))
    }
}

/// Removes the incomplete copies, and the complete ones for which `is_kept` returns false. Returns their size.
pub(super) fn remove_copies(disk: &impl Disk, is_kept: impl Fn(FileId) -> bool) -> Result<u64, BackupError> {
    let names = match disk.list(FILES_DIR) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(0),
        names => names.map_err(BackupError::io(FILES_DIR))?,
    };
    let mut freed = 0;
    for (file, kind) in names.iter().filter_map(|name| CopyKind::parse(name)) {
        if kind != CopyKind::Complete || !is_kept(file) {
            let name = kind.path(file);
            freed += disk.open(&name).and_then(|copy| copy.size()).unwrap_or(0);
            disk.remove(&name).map_err(BackupError::io(&name))?;
        }
    }
    Ok(freed)
}
