//! Decides whether `syncnetctl` may use a configuration that the user has not named. The file says which servers to trust
//! and which secret to read, so its author could otherwise act with the caller's rights.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{StatVfsMountFlags, statvfs};

use super::{SYSTEM_CONFIG, find_config};
use crate::util::machine::users;

/// Like [`find_config`], but fails instead of returning an implicit file that another user controls.
pub(crate) fn find_trusted_config(given: Option<&Path>) -> Result<PathBuf, String> {
    let path = find_config(given);
    if given.is_none() {
        check_implicit(&path)?;
    }
    Ok(path)
}

pub(crate) fn check_implicit(path: &Path) -> Result<(), String> {
    let Ok(file) = fs::metadata(path) else { return Ok(()) };
    // In a container, this file has the owner that it has on the host. Only root can mount it there.
    if path == Path::new(SYSTEM_CONFIG) && statvfs(path).is_ok_and(|it| it.f_flag.contains(StatVfsMountFlags::RDONLY)) {
        return Ok(());
    }
    let sudo = std::env::var("SUDO_UID").ok().and_then(|uid| uid.parse().ok());
    let service = users().into_iter().find_map(|(name, uid)| (name == "syncnet").then_some(uid));
    let trusted = [Some(0), Some(rustix::process::geteuid().as_raw()), sudo, service];
    // The owner of a link could redirect it after this check.
    let links = path.ancestors().filter_map(|part| fs::symlink_metadata(part).ok()).filter(|it| it.is_symlink());
    let cause = match links.map(|link| link.uid()).chain([file.uid()]).find(|uid| !trusted.contains(&Some(*uid))) {
        Some(uid) => format!("it belongs to another user (uid {uid})"),
        None if file.mode() & 0o002 != 0 => "it is world-writable".to_string(),
        None => return Ok(()),
    };
    Err(format!("refusing to use {}: {cause}; name a configuration that you trust with --config", path.display()))
}
