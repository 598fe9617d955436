//! The backup directory: its locks, reading and committing the manifest, and removing what the manifest does not list.
//!
//! A writer locks the file `lock`. A reader takes a shared lock on the directory itself, which works on read-only media.
//! Only pruning removes files that a reader may need, so only pruning also locks the directory.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

use super::manifest::{FILE_NAME, FileKind, Manifest};
use super::{BackupError, checkpoints, files};
use crate::limits;
use crate::storage::log::checked_file::{commit_file, create_or_replace};
use crate::storage::log::disk::{Disk, DiskFile, RealDisk, read_with_retry};

const LOCK: &str = "lock";
const COPY: &str = "manifest.copy";
const TEMPORARY: &str = "manifest.tmp";

/// Returns whether a directory is meant to be a backup, which does not mean that it is intact.
pub(crate) fn is_backup(path: &Path) -> bool {
    path.join(FILE_NAME).exists() || path.join(COPY).exists()
}

/// The right to change a backup directory, until this is dropped.
#[derive(Debug)]
pub(crate) struct WriteLock {
    pub disk: RealDisk,
    _files: Vec<File>,
}

impl WriteLock {
    /// Locks a backup, or prepares a new or empty directory for one.
    pub fn for_create(path: &Path) -> Result<WriteLock, BackupError> {
        if !is_backup(path) {
            prepare(path)?;
        }
        WriteLock::new(path, Vec::new())
    }

    /// Locks a backup against writers and readers.
    pub fn for_prune(path: &Path) -> Result<WriteLock, BackupError> {
        let directory = lock_directory(path, File::try_lock)?;
        if !is_backup(path) {
            return Err(BackupError::Unusable("not a backup: there is no manifest".to_owned()));
        }
        WriteLock::new(path, vec![directory])
    }

    fn new(path: &Path, mut files: Vec<File>) -> Result<WriteLock, BackupError> {
        let file = OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(path.join(LOCK));
        let file = file.map_err(BackupError::io(LOCK))?;
        file.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => in_use(),
            TryLockError::Error(error) => BackupError::io(LOCK)(error),
        })?;
        files.push(file);
        let disk = RealDisk::new(path);
        check_owner(path, &disk)?;
        Ok(WriteLock { disk, _files: files })
    }
}

fn in_use() -> BackupError {
    BackupError::Unusable("another process is using this backup; try again when it has finished".to_owned())
}

fn directory_error(action: &str) -> impl Fn(io::Error) -> BackupError {
    move |error| BackupError::Unusable(format!("cannot {action} the directory: {error}"))
}

/// Durably creates a private directory, or checks that an existing one is empty.
fn prepare(path: &Path) -> Result<(), BackupError> {
    let absolute = std::path::absolute(path).map_err(directory_error("find"))?;
    let missing = absolute.ancestors().take_while(|ancestor| !ancestor.exists()).count();
    // Only the backup is private. Private parents would keep out a user to whom it is given later.
    absolute.parent().map_or(Ok(()), std::fs::create_dir_all).map_err(directory_error("create"))?;
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(directory_error("create"))?;
    for parent in absolute.ancestors().skip(1).take(missing) {
        File::open(parent).and_then(|parent| parent.sync_all()).map_err(directory_error("create"))?;
    }
    for entry in fs::read_dir(path).map_err(directory_error("read"))? {
        let name = entry.map_err(directory_error("read"))?.file_name();
        // Another run may have created the manifest in the meantime.
        if ![LOCK, TEMPORARY, "lost+found"].iter().any(|allowed| name == *allowed) && !is_backup(path) {
            return Err(BackupError::Unusable(format!(
                "the directory contains {name:?} but no manifest; specify an empty directory or an existing backup"
            )));
        }
    }
    // This fails for a mount point that belongs to another user. The files are private in any case.
    let _ = fs::set_permissions(path, Permissions::from_mode(0o700));
    Ok(())
}

/// Fails if new files would get another owner than the manifest has. One run with `sudo` would otherwise lock out the
/// user who makes the scheduled backups. Creating a file also gives the right answer on file systems that map users.
fn check_owner(path: &Path, disk: &RealDisk) -> Result<(), BackupError> {
    let Ok(owner) = path.join(FILE_NAME).metadata().map(|manifest| manifest.uid()) else { return Ok(()) };
    // Pruning must be able to start on a full disk.
    let Ok(probe) = create_or_replace(disk, TEMPORARY).and_then(|file| file.metadata()) else { return Ok(()) };
    disk.remove(TEMPORARY).map_err(BackupError::io(TEMPORARY))?;
    if probe.uid() == owner {
        return Ok(());
    }
    Err(BackupError::Unusable(format!(
        "the backup belongs to another user; run this command with `sudo -u '#{owner}'`, or change the owner of its files"
    )))
}

pub(super) fn lock_for_reading(path: &Path) -> Result<File, BackupError> {
    lock_directory(path, File::try_lock_shared)
}

fn lock_directory(path: &Path, lock: fn(&File) -> Result<(), TryLockError>) -> Result<File, BackupError> {
    fs::read_dir(path).map_err(directory_error("read"))?;
    let directory = File::open(path).map_err(directory_error("read"))?;
    match lock(&directory) {
        Err(TryLockError::WouldBlock) => Err(in_use()),
        // Some network file systems cannot lock directories. At worst, a reader then reports a missing file.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(directory),
    }
}

/// Reads the manifest. Returns `None` if there is none, and no other file of a backup either.
pub(super) fn read_manifest(disk: &impl Disk) -> Result<Option<Manifest>, BackupError> {
    read_manifest_from(disk, FILE_NAME).map_err(|error| match error {
        BackupError::Corrupt { file, problem } if read_manifest_copy(disk).is_ok_and(|copy| copy.is_some()) => {
            BackupError::Corrupt { file, problem: format!("{problem} ({COPY} is intact)") }
        }
        other => other,
    })
}

pub(super) fn read_manifest_copy(disk: &impl Disk) -> Result<Option<Manifest>, BackupError> {
    read_manifest_from(disk, COPY)
}

fn read_manifest_from(disk: &impl Disk, name: &str) -> Result<Option<Manifest>, BackupError> {
    let file = match disk.open(name) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && data_files(disk)?.is_empty() => return Ok(None),
        file => file.map_err(BackupError::read(name))?,
    };
    let size = file.size().map_err(BackupError::read(name))?;
    if size > limits::BACKUP_MANIFEST_BYTES_MAX {
        return Err(BackupError::corrupt(name, "the file is too large"));
    }
    let mut bytes = vec![0; size as usize];
    read_with_retry(&file, &mut bytes, 0).map_err(BackupError::read(name))?;
    Manifest::parse(&bytes)
        .map(Some)
        .map_err(|problem| BackupError::undecodable(name, problem, Manifest::is_too_new(&bytes)))
}

/// Replaces the manifest. The contents of the files that it lists must be durable.
pub(super) fn commit(disk: &impl Disk, manifest: &Manifest) -> Result<(), BackupError> {
    write_manifest_to(disk, manifest, FILE_NAME)
}

pub(super) fn write_manifest_copy(disk: &impl Disk, manifest: &Manifest) -> Result<(), BackupError> {
    write_manifest_to(disk, manifest, COPY)
}

fn write_manifest_to(disk: &impl Disk, manifest: &Manifest, name: &str) -> Result<(), BackupError> {
    let text = manifest.encode();
    if text.len() as u64 > limits::BACKUP_MANIFEST_BYTES_MAX {
        return Err(BackupError::Unusable(
            "the backup has too many files; prune it, or use a new directory".to_owned(),
        ));
    }
    let write = || {
        disk.sync_dir("")?;
        let file = create_or_replace(disk, TEMPORARY)?;
        file.write_at(text.as_bytes(), 0)?;
        commit_file(disk, &file, TEMPORARY, name)
    };
    write().map_err(BackupError::io(name))
}

fn data_files(disk: &impl Disk) -> Result<Vec<String>, BackupError> {
    let names = disk.list("").map_err(directory_error("read"))?;
    Ok(names.into_iter().filter(|name| FileKind::is_file_name(name)).collect())
}

/// Removes the copies of posted files that the manifest does not list, and returns their size.
pub(super) fn remove_unlisted_copies(disk: &impl Disk) -> Result<u64, BackupError> {
    let Some(manifest) = read_manifest(disk)? else { return Ok(0) };
    disk.sync_dir("").map_err(directory_error("sync"))?;
    files::remove_copies(disk, |file| manifest.posted_files.contains_key(&file))
}

/// Removes the bases, packs and ends of packs that the manifest does not list, with their checkpoints, and returns their
/// size. It reads the manifest again, because a commit that reports an error may still have replaced it.
pub(super) fn remove_unlisted(disk: &impl Disk) -> Result<u64, BackupError> {
    let Some(manifest) = read_manifest(disk)? else { return Ok(0) };
    // An interrupted commit may not be durable yet, and the previous manifest may need these files.
    disk.sync_dir("").map_err(directory_error("sync"))?;
    let listed: BTreeMap<String, u64> = manifest.files().map(|file| (file.name(), file.bytes)).collect();
    let mut freed = 0;
    // Usually there is none.
    let _ = disk.remove(checkpoints::TEMPORARY);
    for checkpoint in checkpoints::list(disk, |it| !manifest.generations.iter().any(|other| it.is_in(other)))? {
        freed += checkpoint.size(disk);
        checkpoint.remove(disk)?;
    }
    for name in data_files(disk)? {
        let mut shrink = || {
            let file = disk.open(&name)?;
            let (size, needed) = (file.size()?, listed.get(&name).copied());
            freed += size.saturating_sub(needed.unwrap_or(0));
            match needed {
                None => disk.remove(&name),
                Some(bytes) if bytes < size => file.set_size(bytes),
                Some(_) => Ok(()),
            }
        };
        shrink().map_err(BackupError::io(&name))?;
    }
    Ok(freed)
}
