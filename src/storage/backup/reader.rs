//! Reads a backup without changing it.

use std::fs::File;
use std::path::Path;

use super::checkpoints::{self, Checkpoint};
use super::manifest::{Absence, Generation, Manifest};
use super::{BackupError, base, directory, pack};
use crate::chat::State;
use crate::consensus::message::Entry;
use crate::model::BackupHead;
use crate::protocol::wire::checkpoint::TransferHeader;
use crate::storage::log::disk::Disk;
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::types::{FileId, LogIndex};

/// A backup as of the moment when it was opened. Later runs do not disturb it, and it cannot be pruned while it is open.
#[derive(Debug)]
pub(crate) struct Backup<D = ReadOnlyDisk> {
    pub(super) disk: D,
    pub(super) manifest: Manifest,
    /// The checkpoints of all generations, oldest first.
    pub(super) checkpoints: Vec<Checkpoint>,
    /// The index of the generation that is read.
    selected: usize,
    _lock: Option<File>,
}

impl Backup {
    /// Opens a backup and selects its latest generation.
    pub fn open(path: &Path) -> Result<Backup, BackupError> {
        let lock = directory::lock_for_reading(path)?;
        Ok(Backup { _lock: Some(lock), ..Backup::on(ReadOnlyDisk::new(path))? })
    }

    /// Like [`Backup::open`], but reads the copy of the manifest.
    pub fn open_by_copy(path: &Path) -> Result<Backup, BackupError> {
        let (lock, disk) = (directory::lock_for_reading(path)?, ReadOnlyDisk::new(path));
        let manifest = directory::read_manifest_copy(&disk)?;
        Ok(Backup { _lock: Some(lock), ..Backup::with_manifest(disk, manifest)? })
    }
}

impl<D: Disk> Backup<D> {
    pub fn on(disk: D) -> Result<Backup<D>, BackupError> {
        let manifest = directory::read_manifest(&disk)?;
        Backup::with_manifest(disk, manifest)
    }

    fn with_manifest(disk: D, manifest: Option<Manifest>) -> Result<Backup<D>, BackupError> {
        let manifest =
            manifest.ok_or_else(|| BackupError::Unusable("not a backup: there is no manifest".to_owned()))?;
        let Some(selected) = manifest.generations.len().checked_sub(1) else {
            return Err(BackupError::Unusable("the backup is empty, because no run has completed yet".to_owned()));
        };
        let checkpoints = checkpoints::list(&disk, |it| manifest.generations.iter().any(|other| it.is_in(other)))?;
        Ok(Backup { disk, manifest, checkpoints, selected, _lock: None })
    }

    pub(super) fn generation(&self) -> &Generation {
        &self.manifest.generations[self.selected]
    }

    /// Selects the latest generation that starts at or before a Unix time in milliseconds, or else the oldest one.
    pub fn select(&mut self, until_ms: u64) -> Result<(), BackupError> {
        // The base is not read if the previous generation reaches that time, so it cannot be in the way if it is corrupt.
        while self.selected > 0
            && (self.manifest.generations[self.selected - 1].head.time_ms > until_ms
                || self.base()?.is_some_and(|(_, state)| state.clock().time_ms > until_ms))
        {
            self.selected -= 1;
        }
        Ok(())
    }

    /// Describes the last entry. A replay must arrive at its chain checksum and digest.
    pub fn end(&self) -> &BackupHead {
        &self.generation().head
    }

    /// Returns the entry that the base covers last, or 0 if there is no base.
    pub fn start(&self) -> LogIndex {
        self.generation().start()
    }

    /// Returns the number of generations.
    pub fn generations(&self) -> usize {
        self.manifest.generations.len()
    }

    /// Returns the size of all generations in bytes.
    pub fn bytes(&self) -> u64 {
        self.manifest.bytes()
    }

    /// Returns the number of posted files of which the backup has a copy.
    pub fn posted_files(&self) -> usize {
        self.manifest.posted_files.len()
    }

    /// Returns the files that the last entry needs, and that were not copied for this reason.
    pub fn absent(&self, absence: Absence) -> Vec<FileId> {
        self.generation().absent(absence)
    }

    /// Loads the checkpoint that precedes the entries. Returns `None` if they start at entry 1.
    pub fn base(&self) -> Result<Option<(TransferHeader, State)>, BackupError> {
        self.generation().base.map(|info| base::load(&self.disk, &info)).transpose()
    }

    /// Loads the oldest intact checkpoint that covers the entry `covered`, or without one, the newest.
    pub fn checkpoint(&self, covered: Option<LogIndex>) -> Result<Option<(TransferHeader, State)>, BackupError> {
        let mut candidates: Vec<_> = self.checkpoints().filter(|it| Some(it.last) >= covered).collect();
        if covered.is_none() {
            candidates.reverse();
        }
        let mut loaded = candidates.into_iter().filter_map(|it| it.load(&self.disk).transpose());
        loaded.find(|result| !matches!(result, Err(BackupError::Corrupt { .. }))).transpose()
    }

    fn checkpoints(&self) -> impl Iterator<Item = &Checkpoint> {
        self.checkpoints.iter().filter(|it| it.is_in(self.generation()))
    }

    /// Returns the entries after the base, each verified before it is returned. The first error ends the iteration.
    pub fn entries(&self) -> impl Iterator<Item = Result<Entry, BackupError>> + '_ {
        self.entries_after(self.start())
    }

    /// Like [`Backup::entries`], for the base or checkpoint that ends with the entry `index`.
    pub fn entries_after(&self, index: LogIndex) -> impl Iterator<Item = Result<Entry, BackupError>> + '_ {
        let after = self.checkpoints().find(|it| it.last == index).map(|it| (it.last, it.offset));
        pack::blocks(&self.disk, self.generation(), after).flat_map(|block| {
            let (entries, error) = block.map_or_else(|error| (Vec::new(), Some(error)), |(entries, _)| (entries, None));
            entries.into_iter().map(Ok).chain(error.map(Err))
        })
    }
}
