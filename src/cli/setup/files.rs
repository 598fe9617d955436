//! Creates files that appear complete or not at all, and that never replace another file.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

use super::SetupError;

/// The mode of secrets and keys.
pub(super) const PRIVATE: u32 = 0o600;
/// The mode of configurations and certificates, which clients on the same machine read too.
pub(super) const PUBLIC: u32 = 0o644;

/// Returns whether the name is taken, even by a dangling symbolic link.
pub(super) fn exists(path: &Path) -> bool {
    path.symlink_metadata().is_ok()
}

/// Durably creates a file with exactly this mode, regardless of the umask. Fails with `AlreadyExists` if it exists.
pub(super) fn create(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    // A process ID would not be unique in containers.
    let temporary = path.with_added_extension(format!("{:08x}.new", getrandom::u32().map_err(io::Error::other)?));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(PRIVATE).open(&temporary)?;
    let linked = file
        .write_all(content)
        .and_then(|()| file.set_permissions(Permissions::from_mode(mode)))
        .and_then(|()| file.sync_all())
        .and_then(|()| link(&temporary, path));
    linked.and(fs::remove_file(&temporary))
}

/// Durably gives a file a second name. Unlike renaming, this fails if the name is taken.
pub(super) fn link(from: &Path, to: &Path) -> io::Result<()> {
    fs::hard_link(from, to)?;
    let directory = to.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(directory.unwrap_or(Path::new(".")))?.sync_all()
}

/// Returns a function that describes the failure of `operation` on `path`.
pub(super) fn failed(operation: &str, path: &Path) -> impl FnOnce(io::Error) -> SetupError + use<> {
    let what = format!("cannot {operation} {}", path.display());
    move |error| SetupError::Failed(format!("{what}: {error}"))
}
