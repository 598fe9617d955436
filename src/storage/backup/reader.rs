//! Reads a backup without changing it.

use std::fs::File;
use std::path::Path;

use super::manifest::{Absence, Generation, Manifest};
use super::pack::PackReader;
use super::{BackupError, base, directory};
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
}

impl<D: Disk> Backup<D> {
    pub(super) fn on(disk: D) -> Result<Backup<D>, BackupError> {
        let manifest = directory::read_manifest(&disk)?;
        let manifest =
            manifest.ok_or_else(|| BackupError::Unusable("not a backup: there is no manifest".to_owned()))?;
        let Some(selected) = manifest.generations.len().checked_sub(1) else {
            return Err(BackupError::Unusable("the backup is empty, because no run has completed yet".to_owned()));
        };
        Ok(Backup { disk, manifest, selected, _lock: None })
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

    /// Returns the entries after the base, each verified before it is returned. The first error ends the iteration.
    pub fn entries(&self) -> impl Iterator<Item = Result<Entry, BackupError>> + '_ {
        let (mut packs, mut reader) = (self.generation().packs_with_first(), None);
        let mut next_block = move || loop {
            if let Some(entries) = reader.as_mut().map(PackReader::next_block).transpose()?.flatten() {
                return Ok(Some(entries));
            }
            let Some((first, pack)) = packs.next() else { return Ok(None) };
            reader = Some(PackReader::open(&self.disk, *pack, (self.end().cluster, first))?);
        };
        let (mut block, mut has_failed) = (Vec::new().into_iter(), false);
        std::iter::from_fn(move || {
            if block.len() == 0 && !has_failed {
                match next_block() {
                    Ok(entries) => block = entries?.into_iter(),
                    Err(error) => {
                        has_failed = true;
                        return Some(Err(error));
                    }
                }
            }
            block.next().map(Ok)
        })
    }
}
