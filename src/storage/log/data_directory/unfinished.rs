//! A data directory that a restore is writing. It is filled in place, because it may be a mount point, which cannot be
//! renamed into. A marker file keeps servers out until the directory is complete.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::lchown;
use std::path::{Path, PathBuf};

use super::identity::replace_file;
use super::restored::FORMER_MEMBERS;
use super::{DirError, DirectoryIdentity, IDENTITY, LOCK, create_and_lock, random_id};
use crate::storage::log::disk::{Disk, RealDisk};
use crate::storage::log::{FILES_DIR, checkpoint, segment};
use crate::types::{Boot, DirectoryId, Lsn, ServerId};

const MARKER: &str = "restore-unfinished";
/// Everything that a restore writes while the marker exists.
const CONTENTS: [&str; 7] = [
    IDENTITY,
    "identity.tmp",
    FORMER_MEMBERS,
    "former-members.tmp",
    segment::DIR_NAME,
    checkpoint::DIR_NAME,
    FILES_DIR,
];
/// Names that a directory can have and still count as empty. A new ext4 file system has the second one.
const IGNORED: [&str; 2] = [LOCK, "lost+found"];

/// Fails if a command has started to write the directory or to replace its contents, and has not finished.
pub(crate) fn check_finished(path: &Path) -> Result<(), DirError> {
    let error = io::Error::other(if path.join(MARKER).exists() {
        "the restore into this directory has not finished; run `syncnetctl restore` again"
    } else if super::replacement::is_interrupted(path) {
        "`syncnetctl restore --take-over` or `syncnetctl rejoin` has not finished; run it again"
    } else {
        return Ok(());
    });
    Err(DirError::NotPermitted { path: path.to_path_buf(), error })
}

/// A locked, incomplete data directory. Dropping it before [`UnfinishedDirectory::finish`] removes what was written.
#[derive(Debug)]
pub(crate) struct UnfinishedDirectory {
    pub id: DirectoryId,
    pub disk: RealDisk,
    path: PathBuf,
    /// The directory and those of its ancestors that did not exist, innermost first.
    created: Vec<PathBuf>,
    is_finished: bool,
    _lock: File,
}

impl UnfinishedDirectory {
    /// Takes over the directory at an absolute path, which must be missing, empty, or left by an interrupted restore.
    pub fn create(path: &Path) -> io::Result<UnfinishedDirectory> {
        let created = path.ancestors().take_while(|dir| !dir.exists()).map(Path::to_path_buf).collect();
        // The first check keeps the lock file out of a foreign directory, and the second one is reliable.
        check_empty(path)?;
        let lock = create_and_lock(path).map_err(|error| match error {
            DirError::Taken { .. } => io::Error::other("a server or another restore is using the directory"),
            DirError::NotPermitted { error, .. } | DirError::Io { error, .. } => error,
            other => io::Error::other(other),
        })?;
        check_empty(path)?;
        let (disk, path) = (RealDisk::new(path), path.to_path_buf());
        let directory = UnfinishedDirectory { id: random_id()?, disk, path, created, is_finished: false, _lock: lock };
        match directory.disk.create(MARKER) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => directory.remove_contents()?,
            marker => drop(marker?),
        }
        directory.disk.sync_dir("")?;
        Ok(directory)
    }

    /// Completes the directory, whose log must be durable. If `owner` is given, all new files and directories get that
    /// user and group id.
    pub fn finish(
        mut self,
        server: ServerId,
        log_end: Lsn,
        former_members: &[u8],
        owner: Option<(u32, u32)>,
    ) -> io::Result<()> {
        let identity = DirectoryIdentity { server, directory: self.id, boot: Boot(0), log_end, replaced: false };
        replace_file(&self.disk, FORMER_MEMBERS, former_members)?;
        replace_file(&self.disk, IDENTITY, identity.to_text().as_bytes())?;
        if let Some((user, group)) = owner {
            // Each directory comes after its contents, so that the new owner cannot swap them for links meanwhile.
            let mut paths = Vec::new();
            let files = self.path.join(FILES_DIR).exists().then_some(FILES_DIR);
            for dir in [segment::DIR_NAME, checkpoint::DIR_NAME].into_iter().chain(files) {
                paths.extend(self.disk.list(dir)?.iter().map(|name| self.path.join(dir).join(name)));
                paths.push(self.path.join(dir));
            }
            paths.extend([IDENTITY, FORMER_MEMBERS, LOCK].map(|name| self.path.join(name)));
            paths.push(self.path.canonicalize()?);
            paths.iter().chain(&self.created).try_for_each(|path| lchown(path, Some(user), Some(group)))?;
        }
        self.disk.remove(MARKER)?;
        self.disk.sync_dir("")?;
        self.is_finished = true;
        Ok(())
    }

    fn remove_contents(&self) -> io::Result<()> {
        for path in CONTENTS.map(|name| self.path.join(name)) {
            match path.symlink_metadata() {
                Ok(file) if file.is_dir() => fs::remove_dir_all(path)?,
                Ok(_) => fs::remove_file(path)?,
                Err(_) => {}
            }
        }
        self.disk.sync_dir("")
    }
}

impl Drop for UnfinishedDirectory {
    fn drop(&mut self) {
        // If the contents cannot be removed, the marker has to stay.
        if !self.is_finished && self.remove_contents().is_ok() {
            let _ = [MARKER, LOCK].map(|name| self.disk.remove(name));
            let _ = self.created.iter().try_for_each(fs::remove_dir);
        }
    }
}

fn check_empty(path: &Path) -> io::Result<()> {
    let entries = match fs::read_dir(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        entries => entries?,
    };
    let is_leftover = path.join(MARKER).exists();
    for entry in entries {
        let name = entry?.file_name();
        let is_in = |names: &[&str]| names.iter().any(|known| name == *known);
        if !(is_in(&IGNORED) || (is_leftover && (name == MARKER || is_in(&CONTENTS)))) {
            return Err(io::Error::other(format!(
                "the directory is not empty (it contains {name:?}); stop its server and move it away, or choose \
                 another directory"
            )));
        }
    }
    Ok(())
}
