//! Runs the jobs of the file store.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};

use super::copy::{CopyReader, CopyWriter, is_piece, stored_size};
use super::publish::{Published, Unpublished, publish};
use super::{CopyKind, FILES_DIR, FileJob, FileReport, StoreError};
use crate::limits;
use crate::model::{FileContent, FileHash};
use crate::protocol::wire::files::PieceRequest;
use crate::storage::log::disk::{Disk, DiskFile, is_unreadable};
use crate::types::{Blob, FileId};

/// A server's copies of files.
#[derive(Debug)]
#[non_exhaustive]
pub struct FileStore<D: Disk> {
    disk: D,
    /// The size of a log segment, which determines the space that files must leave free.
    segment_size: u64,
    /// The complete and corrupt copies that have been reported.
    known: BTreeMap<FileId, CopyKind>,
    partial: BTreeMap<FileId, PartialCopy<D::File>>,
    /// Empty between batches.
    unpublished: Vec<Unpublished<D::File>>,
    /// Whether the directory has been durably created since the last scan.
    has_directory: bool,
    buffer: Vec<u8>,
    reports: Vec<FileReport>,
}

#[derive(Debug)]
struct PartialCopy<F> {
    token: u64,
    /// The announced size of the content. An upload of unknown size grows beyond it.
    size: u64,
    writer: CopyWriter<F>,
}

impl<F: DiskFile> PartialCopy<F> {
    /// Returns the size that the complete copy will have on disk, as far as it is known.
    fn final_size(&self) -> u64 {
        stored_size(self.size.max(self.writer.length()))
    }
}

/// Returns whether a failed read shows that the copy is bad, rather than that the process lacks a resource.
pub(crate) fn is_corruption(error: &io::Error) -> bool {
    is_unreadable(error) || matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof)
}

impl<D: Disk> FileStore<D> {
    /// Creates the store of a data directory, without touching the disk.
    #[must_use]
    pub fn new(disk: D, segment_size: u64) -> FileStore<D> {
        let (known, partial, unpublished, buffer, reports) = Default::default();
        FileStore { disk, segment_size, known, partial, unpublished, has_directory: false, buffer, reports }
    }

    /// Runs a job, and returns its reports in order.
    pub fn run(&mut self, job: FileJob) -> Vec<FileReport> {
        let mut reports = Vec::new();
        self.run_batch([job], |new| reports.extend(new));
        reports
    }

    /// Runs jobs, and passes on their reports as they arise. The copies that they finish are published together, so those
    /// reports may follow the reports about other files.
    pub(crate) fn run_batch(
        &mut self,
        jobs: impl IntoIterator<Item = FileJob>,
        mut report: impl FnMut(Vec<FileReport>),
    ) {
        for job in jobs {
            if !self.may_precede_publication(&job) {
                self.publish();
            }
            self.start(job);
            report(std::mem::take(&mut self.reports));
        }
        if !self.unpublished.is_empty() {
            self.publish();
            report(std::mem::take(&mut self.reports));
        }
    }

    /// Returns whether a job is one of the three that copy a small file, and is about none of the unpublished copies.
    fn may_precede_publication(&self, job: &FileJob) -> bool {
        let (FileJob::Begin { file, .. } | FileJob::Write { file, offset: 0, .. } | FileJob::Finish { file, .. }) = job
        else {
            return false;
        };
        self.unpublished.iter().all(|copy| copy.file != *file)
    }

    fn start(&mut self, job: FileJob) {
        match job {
            FileJob::Scan => self.scan(),
            FileJob::Begin { file, token, size } => {
                self.abort(file);
                if let Err(error) = self.begin(file, token, size) {
                    self.fail(file, token, error);
                }
            }
            FileJob::Write { file, offset, bytes, hash } => {
                if let Err(error) = self.write(file, offset, &bytes, hash) {
                    self.fail_partial(file, error);
                }
                let copy = self.partial.get(&file).map(|copy| (copy.token, copy.writer.length()));
                self.reports.push(FileReport::Written { file, bytes: bytes.len() as u64, copy });
            }
            FileJob::Finish { file, expected } => {
                if let Some(PartialCopy { token, writer, .. }) = self.partial.remove(&file) {
                    match writer.write_trailer(expected) {
                        Ok(copy) => self.unpublished.push(Unpublished { file, token, copy }),
                        Err(error) => self.fail(file, token, error),
                    }
                }
            }
            FileJob::Abort { file } => self.abort(file),
            FileJob::Read { token, piece } => {
                let piece = self.read(piece).map(|hash| (hash, Blob::new(&self.buffer)));
                self.reports.push(FileReport::Piece { token, piece });
            }
            FileJob::Remove { file } => {
                // If this fails or a crash undoes it, a scan finds the copy again.
                if let Some(kind) = self.known.remove(&file) {
                    let _ = self.disk.remove(&kind.path(file));
                }
                self.reports.push(FileReport::Removed { file });
            }
        }
    }

    fn scan(&mut self) {
        self.has_directory = false;
        let (mut found, mut missing) = (Vec::new(), Vec::new());
        let mut unreadable = None;
        if let Ok(listed) = self.list().map_err(|error| unreadable = Some(error)) {
            let gone = self.known.extract_if(.., |file, kind| listed.get(file) != Some(kind));
            missing.extend(gone.map(|(file, _)| file));
            let new: Vec<_> = listed.into_iter().filter(|(file, _)| !self.known.contains_key(file)).collect();
            // A process that was killed may have renamed a copy without syncing the directory.
            if !new.is_empty() && self.disk.sync_dir(FILES_DIR).map_err(|error| unreadable = Some(error)).is_ok() {
                for (file, kind) in new {
                    match self.load(file, kind) {
                        Ok(content) => found.push((file, content)),
                        Err(error) => unreadable = Some(error),
                    }
                }
            }
        }
        self.reports.extend(unreadable.map(|error| FileReport::Unreadable { cause: error.to_string() }));
        self.reports.push(FileReport::Scanned { found, missing });
    }

    /// Lists the complete and corrupt copies, and removes leftovers.
    fn list(&self) -> io::Result<BTreeMap<FileId, CopyKind>> {
        let names = match self.disk.list(FILES_DIR) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            names => names?,
        };
        let mut copies: Vec<_> = names.iter().filter_map(|name| CopyKind::parse(name)).collect();
        // A complete copy comes before a corrupt one of the same file, and supersedes it.
        copies.sort_unstable_by(|a, b| b.cmp(a));
        let mut listed = BTreeMap::new();
        for (file, kind) in copies {
            let is_used = match kind {
                CopyKind::Partial => self.partial.contains_key(&file),
                CopyKind::Corrupt | CopyKind::Complete => *listed.entry(file).or_insert(kind) == kind,
            };
            if !is_used {
                let _ = self.disk.remove(&kind.path(file));
            }
        }
        Ok(listed)
    }

    /// Returns the content of a copy that a scan has found, or `None` if it is corrupt.
    fn load(&mut self, file: FileId, kind: CopyKind) -> io::Result<Option<FileContent>> {
        let opened = match (kind == CopyKind::Complete).then(|| self.open(file, kind)) {
            Some(Err(error)) if !is_corruption(&error) => return Err(error),
            opened => opened,
        };
        self.known.insert(file, kind);
        let reader = opened.and_then(|opened| opened.map_err(|error| self.mark_corrupt(file, &error)).ok());
        Ok(reader.map(|reader| reader.content().clone()))
    }

    fn open(&self, file: FileId, kind: CopyKind) -> io::Result<CopyReader<D::File>> {
        CopyReader::open(file, self.disk.open(&kind.path(file))?)
    }

    fn begin(&mut self, file: FileId, token: u64, size: u64) -> Result<(), StoreError> {
        self.check_space(stored_size(size))?;
        let path = CopyKind::Partial.path(file);
        let created = match self.has_directory.then(|| self.disk.create(&path)) {
            Some(created) if !created.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotFound) => created,
            _ => {
                // This also syncs the data directory, in case a killed process has created the folder.
                let result = self.disk.create_folder(FILES_DIR);
                self.has_directory = result.is_ok();
                result.and_then(|()| self.disk.create(&path))
            }
        };
        let writer = CopyWriter::new(file, created?);
        self.partial.insert(file, PartialCopy { token, size, writer });
        Ok(())
    }

    /// Checks that `more` bytes fit beside the log's reserve and the rest of all incomplete copies.
    fn check_space(&self, more: u64) -> Result<(), StoreError> {
        let space = self.disk.space()?;
        let promised: u64 = self.partial.values().map(|copy| copy.final_size() - copy.writer.length()).sum();
        let reserve = limits::file_disk_reserve(space.all, self.segment_size);
        match space.free.checked_sub(reserve.saturating_add(promised)) {
            Some(available) if available >= more => Ok(()),
            available => Err(StoreError::Full { available: available.unwrap_or(0) }),
        }
    }

    fn write(&mut self, file: FileId, offset: u64, bytes: &[u8], hash: Option<FileHash>) -> Result<(), StoreError> {
        let Some(copy) = self.partial.get(&file) else { return Ok(()) };
        let (length, end) = (copy.writer.length(), offset.saturating_add(bytes.len() as u64));
        let skipped = length.checked_sub(offset).ok_or(StoreError::Mismatch)?;
        // The log and other programs use the disk too, so what was set aside may be gone.
        self.check_space(stored_size(end).saturating_sub(copy.final_size()))?;
        let Some(PartialCopy { writer, .. }) = self.partial.get_mut(&file) else { return Ok(()) };
        writer.append(bytes.get(skipped as usize..).unwrap_or_default())?;
        // A short last piece is verified with the hash of the whole file.
        match hash.zip(writer.hash_of(offset / limits::FILE_PIECE_BYTES)) {
            Some((expected, written)) if expected != written => Err(StoreError::Mismatch),
            _ => Ok(()),
        }
    }

    fn publish(&mut self) {
        for Published { file, token, result } in publish(&self.disk, std::mem::take(&mut self.unpublished)) {
            match result {
                Ok(content) => {
                    if self.known.insert(file, CopyKind::Complete) == Some(CopyKind::Corrupt) {
                        let _ = self.disk.remove(&CopyKind::Corrupt.path(file));
                    }
                    self.reports.push(FileReport::Finished { file, content });
                }
                Err(error) => self.fail(file, token, error),
            }
        }
    }

    fn abort(&mut self, file: FileId) {
        self.partial.remove(&file);
        // If this fails, the next scan tries again.
        let _ = self.disk.remove(&CopyKind::Partial.path(file));
    }

    fn fail(&mut self, file: FileId, token: u64, error: StoreError) {
        self.abort(file);
        self.reports.push(FileReport::Failed { file, token, error });
    }

    fn fail_partial(&mut self, file: FileId, error: StoreError) {
        if let Some(token) = self.partial.get(&file).map(|copy| copy.token) {
            self.fail(file, token, error);
        }
    }

    /// Reads a piece into the buffer, and returns its hash.
    fn read(&mut self, request: PieceRequest) -> Option<FileHash> {
        let PieceRequest { file, index, content, is_verified } = request;
        let verify = |hash: Option<FileHash>, bytes: &[u8]| match hash {
            Some(hash) if is_verified && !is_piece(file, index, bytes, hash) => {
                Err(io::Error::new(ErrorKind::InvalidData, format!("piece {index} does not match its checksum")))
            }
            hash => Ok(hash),
        };
        if let Some(copy) = self.partial.get(&file).filter(|_| content.is_none()) {
            let read = copy.writer.read_piece(index, &mut self.buffer).and_then(|hash| verify(hash, &self.buffer));
            return read.map_err(|error| self.fail_partial(file, error.into())).ok()?;
        }
        let read = self.open(file, *self.known.get(&file)?).and_then(|reader| {
            if content.is_some_and(|hash| hash != reader.content().hash) {
                return Ok(None);
            }
            verify(reader.read_piece(index, &mut self.buffer)?, &self.buffer)
        });
        match &read {
            Err(error) if error.kind() == ErrorKind::NotFound => self.scan(),
            Err(error) if is_corruption(error) => self.mark_corrupt(file, error),
            Err(error) => {
                self.known.remove(&file);
                self.reports
                    .extend([FileReport::Unreadable { cause: error.to_string() }, FileReport::Removed { file }]);
            }
            Ok(_) => {}
        }
        read.ok()?
    }

    fn mark_corrupt(&mut self, file: FileId, cause: &io::Error) {
        if self.known.get(&file) != Some(&CopyKind::Complete) {
            return;
        }
        // The new name makes the next process remember it.
        if self.disk.rename(&CopyKind::Complete.path(file), &CopyKind::Corrupt.path(file)).is_ok() {
            self.known.insert(file, CopyKind::Corrupt);
            let _ = self.disk.sync_dir(FILES_DIR);
        }
        self.reports.push(FileReport::Corrupt { file, cause: cause.to_string() });
    }
}
