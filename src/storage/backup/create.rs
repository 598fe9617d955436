//! One run of `backup create`: copies what a server has after the end of the backup, and commits it.

use super::base::SnapshotWriter;
use super::files::{self, FileCopier};
use super::manifest::{Absence, FileInfo, FileKind, Generation, Manifest};
use super::pack::{self, PackWriter};
use super::source::{CopyError, Source, unexpected_response};
use super::{Backup, BackupError, Progress, checkpoints, directory};
use crate::consensus::chain::chain;
use crate::limits;
use crate::model::{BackupHead, BackupRequest, BackupResponse};
use crate::protocol::wire::backup::decode_entries;
use crate::protocol::wire::checkpoint::{CheckpointPart, Decoder, Parsed};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::types::{ClusterId, FileId, LogIndex};

/// The result of a successful run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Created {
    pub head: BackupHead,
    /// The last entry that the base covers, or 0 if there is no base.
    pub start: LogIndex,
    /// The end of the previous generation, if this run had to start a new one.
    pub superseded: Option<LogIndex>,
    /// Whether the cluster may have another history than that generation.
    pub is_unconfirmed: bool,
    /// Whether that generation is of the cluster from which this one has taken over.
    pub follows_takeover: bool,
    /// Whether this run had to start at a base that leaves out messages which retention has not removed.
    pub lacks_history: bool,
    /// The number of entries that this run has added.
    pub entries: u64,
    /// The number of bytes that this run has added, including those of files.
    pub bytes: u64,
    /// The number of files that this run has added.
    pub files: u64,
    /// The files that were deleted before they could be copied.
    pub deleted: Vec<FileId>,
    /// The files that could not be copied. The next run tries them again.
    pub unavailable: Vec<FileId>,
    /// Those of them that did not fit on the disk.
    pub too_large: Vec<FileId>,
}

/// A run in progress. Dropping it removes everything that it has not committed, except for complete copies of files.
#[derive(Debug)]
pub(crate) struct Run<D: Disk> {
    disk: D,
    committed: Manifest,
    /// The generation that is being extended. Its `head` is updated at the end.
    draft: Generation,
    /// Whether `draft` continues the last committed generation.
    continues: bool,
    /// The chain checksum at the last entry of `draft`.
    chain: u32,
    /// The last pack of `draft`, if it has unsynced blocks.
    pack: Option<PackWriter<D::File>>,
    files: FileCopier<D>,
    last_number: u32,
    /// How often a server was passed over because its log starts later than retention requires. Once every server has
    /// had its turn, such a log is accepted.
    pub(super) incomplete_sources: usize,
    /// The size at which a pack is closed.
    pub(super) pack_bytes: u64,
}

impl<D: Disk> Run<D> {
    /// Prepares a run. The caller must hold the write lock.
    pub fn begin(disk: D) -> Result<Run<D>, BackupError> {
        let committed = match directory::read_manifest(&disk).map_err(with_advice)? {
            Some(manifest) => manifest,
            // With an empty manifest, the packs of an interrupted first run cannot be mistaken for those of a backup
            // that has lost its manifest.
            None => directory::commit(&disk, &Manifest::default()).map(|()| Manifest::default())?,
        };
        let current = committed.generations.last().cloned();
        current.iter().flat_map(Generation::files).try_for_each(|file| check_end(&disk, file)).map_err(with_advice)?;
        directory::remove_unlisted(&disk)?;
        let (continues, draft) = (current.is_some(), current.unwrap_or_default());
        let (chain, last_number, pack_bytes) = (draft.head.chain, committed.last_number(), limits::BACKUP_PACK_BYTES);
        let files = FileCopier::new(disk.clone(), &committed);
        Ok(Run {
            disk,
            committed,
            draft,
            continues,
            chain,
            pack: None,
            files,
            last_number,
            incomplete_sources: 0,
            pack_bytes,
        })
    }

    /// Returns the last entry that has been copied.
    fn position(&self) -> LogIndex {
        self.draft.last()
    }

    /// Returns a value that grows whenever something has been copied.
    pub fn progress(&self) -> (LogIndex, u64) {
        (self.position(), self.files.received)
    }

    /// Copies everything that the cluster has committed by now, and commits the backup. `progress` also receives the unit.
    pub fn copy(
        &mut self,
        source: &mut impl Source,
        progress: &mut dyn FnMut(u64, u64, &str),
    ) -> Result<Created, CopyError> {
        let BackupResponse::Head { head, first, recorded } =
            source.request(BackupRequest::Head).map_err(CopyError::Source)?
        else {
            return Err(unexpected_response());
        };
        // The listing has a head of its own, which is at least as recent.
        let (head, listing) = files::list(source)?.unwrap_or((head, Vec::new()));
        if self.position() > LogIndex(0) && head.cluster != self.draft.head.cluster {
            self.follow_takeover(source, head.cluster)?;
        }
        self.draft.head.cluster = head.cluster;
        if self.position().next() < first && self.position() < head.index {
            if first.previous() > head.trimmed && self.incomplete_sources < limits::SERVERS_MAX {
                self.incomplete_sources += 1;
                return Err(CopyError::Source("the server lacks messages that others may still have".to_owned()));
            }
            self.copy_base(source, head.trimmed.max(first.previous()).min(head.index))?;
        }
        let start = self.position();
        while self.position() < head.index {
            self.copy_entries(source, head.index)?;
            progress(self.position().0 - start.0, head.index.0 - start.0, "entries");
        }
        // The checksum covers all earlier entries, so this also shows that the old part of the backup is the server's.
        if (self.position(), self.chain) != (head.index, head.chain) {
            return Err(CopyError::Backup(BackupError::Unusable(
                "the cluster's history differs from this backup, for example because copies of its data directories \
                 were put back; keep this backup, and back up to a new directory"
                    .to_owned(),
            )));
        }
        self.files.copy(source, &listing, &mut |done, total| progress(done, total, "bytes of files"))?;
        Ok(self.commit(head, recorded)?)
    }

    /// Replaces the draft with an empty generation if the server's cluster has taken over from the backup's. Any other cluster
    /// may be a drill or a mistake, and must not supersede the backup.
    fn follow_takeover(&mut self, source: &mut impl Source, cluster: ClusterId) -> Result<(), CopyError> {
        let former = self.draft.head.cluster;
        match source.request_if_supported(BackupRequest::Standing).map_err(CopyError::Source)? {
            Some(BackupResponse::Standing(standing)) if standing.takeover_from(former).is_some() => {
                (self.draft, self.continues, self.chain, self.pack) = (Generation::default(), false, 0, None);
                Ok(())
            }
            _ => Err(CopyError::Backup(BackupError::Unusable(format!(
                "this is a backup of cluster {:016x}, but the servers belong to cluster {:016x} (a restore creates a \
                 new cluster); back up to a new directory",
                former.0, cluster.0
            )))),
        }
    }

    /// Replaces the draft with a new generation that starts at the server's checkpoint. A checkpoint after `latest` would
    /// leave out messages that the cluster still has. A server offers one if its older checkpoints are corrupt.
    fn copy_base(&mut self, source: &mut impl Source, latest: LogIndex) -> Result<(), CopyError> {
        let number = next_number(&mut self.last_number);
        let mut writer = SnapshotWriter::create(&self.disk, FileKind::Base.file_name(number))?;
        let (mut offset, mut header) = (0, None);
        loop {
            let response = source.request(BackupRequest::Checkpoint { offset }).map_err(CopyError::Source)?;
            let BackupResponse::Checkpoint { chunk, size } = response else { return Err(unexpected_response()) };
            if offset == 0
                && let Parsed::Complete { part: CheckpointPart::Head(found), .. } = Decoder::new().next(&chunk)
            {
                header = Some(found);
            }
            let Some(header) = header.as_ref().filter(|header| header.at.index <= latest && !chunk.is_empty()) else {
                return Err(CopyError::Source("the server has no checkpoint for the start of its log".to_owned()));
            };
            writer.write(&chunk)?;
            offset += chunk.len() as u64;
            if offset >= size {
                let base = Some(writer.finish_base(number, header.at.index)?);
                self.draft = Generation { head: self.draft.head, base, ..Generation::default() };
                (self.continues, self.chain, self.pack) = (false, header.chain, None);
                return Ok(());
            }
        }
    }

    fn copy_entries(&mut self, source: &mut impl Source, to: LogIndex) -> Result<(), CopyError> {
        let from = self.position().next();
        let response = source.request(BackupRequest::Entries { from, to }).map_err(CopyError::Source)?;
        let BackupResponse::Entries(encoded) = response else { return Err(unexpected_response()) };
        let entries = decode_entries(from, &encoded).map_err(|error| CopyError::Source(error.to_string()))?;
        let last =
            entries.last().map(|entry| entry.index).filter(|last| *last <= to).ok_or_else(unexpected_response)?;
        let unfinished = self.draft.packs.pop_if(|pack| pack.bytes < self.pack_bytes);
        let mut pack = match (self.pack.take(), unfinished) {
            (Some(pack), _) => pack,
            (None, Some(info)) => PackWriter::open(&self.disk, info)?,
            (None, None) => {
                PackWriter::create(&self.disk, next_number(&mut self.last_number), (self.draft.head.cluster, from))?
            }
        };
        pack.append(&encoded, last)?;
        self.draft.packs.push(pack.info);
        self.chain = entries.iter().fold(self.chain, |prev, it| chain(prev, it.term, it.index, it.kind, &it.payload));
        if pack.info.bytes < self.pack_bytes {
            self.pack = Some(pack);
        } else {
            pack.sync()?;
        }
        Ok(())
    }

    /// `recorded` is the end of the latest backup that the cluster knows of.
    fn commit(&mut self, head: BackupHead, recorded: LogIndex) -> Result<Created, BackupError> {
        self.pack.take().map_or(Ok(()), |pack| pack.sync())?;
        (self.draft.head, self.draft.absent) = (head, self.files.absent.clone());
        let mut manifest = Manifest { posted_files: self.files.stored.clone(), ..self.committed.clone() };
        let superseded = manifest.generations.last().map(Generation::last).filter(|_| !self.continues);
        // The chain checksum cannot be followed across the gap. But a history that has lost the end of the backup has also
        // lost the record of it.
        let follows_takeover = manifest.generations.last().is_some_and(|last| last.head.cluster != head.cluster);
        let is_unconfirmed = follows_takeover || superseded.is_some_and(|end| recorded < end);
        if let Some(last) = manifest.generations.last_mut() {
            last.is_unconfirmed = is_unconfirmed;
        }
        let previous = manifest.generations.pop_if(|_| self.continues);
        manifest.generations.push(self.draft.clone());
        directory::commit(&self.disk, &manifest)?;
        // An interrupted run may have copied files that have been deleted since. If this fails, the next run does it.
        let _ = files::remove_copies(&self.disk, |file| manifest.posted_files.contains_key(&file));
        let bytes = |generation: &Generation| generation.files().map(|file| file.bytes).sum::<u64>();
        let start = self.draft.start();
        Ok(Created {
            head,
            start,
            superseded,
            is_unconfirmed,
            follows_takeover,
            lacks_history: !self.continues && start > head.trimmed,
            too_large: self.files.too_large.clone(),
            entries: head.index.0 - previous.as_ref().map_or(start, Generation::last).0,
            bytes: bytes(&self.draft) - previous.as_ref().map_or(0, bytes) + self.files.added.values().sum::<u64>(),
            files: self.files.added.len() as u64,
            deleted: self.draft.absent(Absence::Deleted),
            unavailable: self.draft.absent(Absence::Unavailable),
        })
    }
}

impl<D: Disk> Drop for Run<D> {
    fn drop(&mut self) {
        // Free the space in case the disk is full. If this fails, the next run does it.
        let _ = directory::remove_unlisted(&self.disk);
        let _ = files::remove_copies(&self.disk, |_| true);
    }
}

/// Updates what a restore needs if a part of the backup becomes corrupt: the copy of the manifest, and the checkpoints. The
/// caller must hold the write lock.
pub(crate) fn add_redundancy(disk: impl Disk, progress: Progress<'_>) -> Result<(), BackupError> {
    let backup = Backup::on(disk)?;
    directory::write_manifest_copy(&backup.disk, &backup.manifest)?;
    checkpoints::update(&backup.disk, backup.generation(), progress).map_err(with_advice)
}

pub(super) fn next_number(last: &mut u32) -> u32 {
    *last = last.saturating_add(1);
    *last
}

/// Checks that a file exists and is complete, so that a run does not report success for a backup that has lost a part.
fn check_end(disk: &impl Disk, info: &FileInfo) -> Result<(), BackupError> {
    if info.kind == FileKind::Pack {
        return pack::check_last_hash(disk, info);
    }
    let last_byte = disk.open(&info.name()).and_then(|file| file.read_at(&mut [0], info.bytes.saturating_sub(1)));
    last_byte.map_err(BackupError::read(&info.name()))
}

fn with_advice(error: BackupError) -> BackupError {
    match error {
        BackupError::Corrupt { file, problem } => {
            let problem = format!("{problem}; replace the file with a copy, or back up to a new directory");
            BackupError::Corrupt { file, problem }
        }
        other => other,
    }
}
