//! Measures parts of a data directory. What cannot be read counts as empty.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::replacement::LOG_FOLDERS;
use crate::storage::log::disk::{Disk, RealDisk};

/// Returns the bytes that deleting a directory would free. A file with a second link stays.
pub(crate) fn unshared_bytes(path: &Path) -> u64 {
    let size = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => unshared_bytes(&entry.path()),
        Ok(metadata) if metadata.nlink() == 1 => metadata.len().min(metadata.blocks() * 512),
        _ => 0,
    };
    path.read_dir().into_iter().flatten().flatten().map(size).sum()
}

/// Returns the bytes of the log, with its indexes and checkpoints.
pub(crate) fn log_bytes(data: &Path) -> u64 {
    LOG_FOLDERS.iter().map(|folder| unshared_bytes(&data.join(folder))).sum()
}

/// Returns the bytes that are free on the directory's disk.
pub(crate) fn free_bytes(data: &Path) -> Option<u64> {
    RealDisk::new(data).space().ok().map(|space| space.free)
}
