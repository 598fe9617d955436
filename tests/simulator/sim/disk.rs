//! A server's view of the simulated disk. Wraps [`SimDisk`] to count failed syncs and, for one sabotage test, to report
//! syncs as successful without performing them.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use syncnet::storage::log::disk::simulated::{SimDisk, SimFile};
use syncnet::storage::log::disk::{Disk, DiskFile, Space};

#[derive(Clone, Debug, Default)]
pub struct ServerDisk {
    pub disk: SimDisk,
    pub skips_syncs: Arc<AtomicBool>,
    /// The number of failed file and directory syncs.
    pub failed: Arc<AtomicU64>,
}

#[derive(Debug)]
pub struct ServerFile {
    file: SimFile,
    pub skips_syncs: Arc<AtomicBool>,
    failed: Arc<AtomicU64>,
}

/// Counts `outcome` if it is a failure.
fn count_failure(failed: &AtomicU64, outcome: io::Result<()>) -> io::Result<()> {
    if outcome.is_err() {
        failed.fetch_add(1, Ordering::Relaxed);
    }
    outcome
}

impl ServerDisk {
    /// Replaces the disk with an empty one.
    pub fn replace_with_empty(&mut self) {
        self.disk = SimDisk::new();
    }

    /// Makes all later file syncs succeed without doing anything.
    pub fn skip_syncs(&self) {
        self.skips_syncs.store(true, Ordering::Relaxed);
    }

    pub fn failed_syncs(&self) -> u64 {
        self.failed.load(Ordering::Relaxed)
    }

    fn file(&self, file: SimFile) -> ServerFile {
        let (skips_syncs, failed) = (Arc::clone(&self.skips_syncs), Arc::clone(&self.failed));
        ServerFile { file, skips_syncs, failed }
    }
}

impl Disk for ServerDisk {
    type File = ServerFile;

    fn list(&self, folder: &str) -> io::Result<Vec<String>> {
        self.disk.list(folder)
    }

    fn create_folder(&self, folder: &str) -> io::Result<()> {
        self.disk.create_folder(folder)
    }

    fn create(&self, name: &str) -> io::Result<ServerFile> {
        Ok(self.file(self.disk.create(name)?))
    }

    fn open(&self, name: &str) -> io::Result<ServerFile> {
        Ok(self.file(self.disk.open(name)?))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.disk.remove(name)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.disk.rename(from, to)
    }

    fn rename_folder(&self, from: &str, to: &str) -> io::Result<()> {
        self.disk.rename_folder(from, to)
    }

    fn sync_dir(&self, folder: &str) -> io::Result<()> {
        count_failure(&self.failed, self.disk.sync_dir(folder))
    }

    fn space(&self) -> io::Result<Space> {
        self.disk.space()
    }
}

impl DiskFile for ServerFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_at(buffer, offset)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_at(bytes, offset)
    }

    fn sync_data(&self) -> io::Result<()> {
        if self.skips_syncs.load(Ordering::Relaxed) {
            return Ok(());
        }
        count_failure(&self.failed, self.file.sync_data())
    }

    fn size(&self) -> io::Result<u64> {
        self.file.size()
    }

    fn set_size(&self, size: u64) -> io::Result<()> {
        self.file.set_size(size)
    }
}
