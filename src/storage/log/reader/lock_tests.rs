//! Tests that slow reader operations do not block the writer.

use std::io;
use std::sync::{Arc, Mutex, OnceLock};

use crate::storage::log::disk::simulated::{SimDisk, SimFile};
use crate::storage::log::disk::{Disk, DiskFile, Space};
use crate::storage::log::index::entries::SharedIndex;
use crate::storage::log::tests::{LogModel, ROOT, SEGMENT, TestLog, read_from};
use crate::types::{LogIndex, Lsn};

/// A disk that records, whenever a file is closed, whether the index lock is held.
#[derive(Clone, Debug, Default)]
struct WatchedDisk {
    disk: SimDisk,
    index: Arc<OnceLock<SharedIndex>>,
    /// For each closed file, whether the index was unlocked.
    closed: Arc<Mutex<Vec<bool>>>,
}

#[derive(Debug)]
struct WatchedFile {
    file: SimFile,
    watched: WatchedDisk,
}

impl Drop for WatchedFile {
    fn drop(&mut self) {
        if let Some(index) = self.watched.index.get() {
            self.watched.closed.lock().unwrap().push(index.is_unlocked());
        }
    }
}

impl WatchedDisk {
    fn file(&self, file: SimFile) -> WatchedFile {
        let watched = self.clone();
        WatchedFile { file, watched }
    }
}

impl Disk for WatchedDisk {
    type File = WatchedFile;

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        self.disk.list(dir)
    }

    fn create_folder(&self, dir: &str) -> io::Result<()> {
        self.disk.create_folder(dir)
    }

    fn create(&self, name: &str) -> io::Result<WatchedFile> {
        self.disk.create(name).map(|file| self.file(file))
    }

    fn open(&self, name: &str) -> io::Result<WatchedFile> {
        self.disk.open(name).map(|file| self.file(file))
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

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        self.disk.sync_dir(dir)
    }

    fn space(&self) -> io::Result<Space> {
        self.disk.space()
    }
}

impl DiskFile for WatchedFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_at(buffer, offset)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_at(bytes, offset)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn size(&self) -> io::Result<u64> {
        self.file.size()
    }

    fn set_size(&self, size: u64) -> io::Result<()> {
        self.file.set_size(size)
    }
}

#[test]
fn files_of_removed_segments_are_closed_outside_the_index_lock() {
    let disk = WatchedDisk::default();
    let mut fixture = TestLog::open(&disk, LogModel::default());
    let long = "x".repeat(3000);
    while fixture.log.end().0 < 3 * SEGMENT {
        fixture.post(&[&long]);
    }
    let index = fixture.log.index();
    assert_eq!(read_from(&mut fixture.reader, LogIndex(1)), fixture.model.entries);
    disk.index.set(index.clone()).unwrap();
    index.write().remove_before(Lsn(2 * SEGMENT));
    let first = index.read().first(ROOT);
    assert!(first > LogIndex(1));
    read_from(&mut fixture.reader, first);
    assert_eq!(*disk.closed.lock().unwrap(), [true, true]);
}
