//! Recognizes a data directory that a restore has written.

use std::path::Path;

use super::{IDENTITY, read_identity};
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::types::{Boot, Lsn};

/// The file with the payload of the source's last membership entry.
pub(crate) const FORMER_MEMBERS: &str = "former-members";

/// Returns whether the directory has a log although no server has ever opened it.
pub(crate) fn awaits_first_start(path: &Path) -> bool {
    let identity = read_identity(&ReadOnlyDisk::new(path), path).ok().flatten();
    identity.is_some_and(|identity| identity.boot == Boot(0) && identity.log_end > Lsn(0))
}

/// Fails if a server would start empty at `path` although restored data is one level above or below it.
pub(crate) fn check_level(path: &Path) -> Result<(), String> {
    if path.join(IDENTITY).exists() {
        return Ok(());
    }
    let above = path.parent().filter(|it| it.join(FORMER_MEMBERS).exists() || awaits_first_start(it));
    let mut below = path.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let Some(restored) = above.map(Path::to_path_buf).or_else(|| below.find(|it| awaits_first_start(it))) else {
        return Ok(());
    };
    let (path, restored) = (path.display(), restored.display());
    Err(format!(
        "the server would start empty in {path}, but the restored data is in {restored}; move the contents of \
         {restored} into {path}, or run syncnetd with --data-dir {restored}"
    ))
}
