//! The identity file of a data directory, and helpers to read and atomically replace small files.

use std::io;

use crate::storage::log::disk::{Disk, DiskFile, read_with_retry};
use crate::types::{Boot, DirectoryId, Lsn, ServerId};

pub(crate) const IDENTITY: &str = "identity";
const FIRST_LINE: &str = "syncnet identity 1\n";
/// The read limit for small files. Identity and quarantine plan files are shorter than this.
const FILE_BYTES_MAX: u64 = 4096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct DirectoryIdentity {
    pub server: ServerId,
    pub directory: DirectoryId,
    /// How many times the server has started.
    pub boot: Boot,
    /// The position where the log ended when it was last opened, or 0 if no segment has been created yet.
    pub log_end: Lsn,
    /// Whether this directory replaces a quarantined one.
    pub replaced: bool,
}

impl DirectoryIdentity {
    pub(super) fn to_text(self) -> String {
        let text = format!(
            "{FIRST_LINE}server {}\ndirectory {:016x}\nboot {}\nlog {}\nreplaced {}\n",
            self.server,
            self.directory.0,
            self.boot,
            self.log_end,
            if self.replaced { "yes" } else { "no" }
        );
        with_checksum(&text)
    }

    /// Returns `None` unless `text` is exactly what `to_text` produces.
    pub(super) fn parse(text: &str) -> Option<DirectoryIdentity> {
        let mut lines = text.lines().skip(1);
        let mut field = |name: &str| lines.next()?.strip_prefix(name)?.strip_prefix(' ');
        let identity = DirectoryIdentity {
            server: ServerId::new(field("server")?)?,
            directory: DirectoryId(u64::from_str_radix(field("directory")?, 16).ok()?),
            boot: Boot(field("boot")?.parse().ok()?),
            log_end: Lsn(field("log")?.parse().ok()?),
            replaced: field("replaced")? == "yes",
        };
        (identity.to_text() == text && identity.directory.0 != 0).then_some(identity)
    }
}

/// Reads the identity file. Fails with `Unsupported` if it is intact, but has the format of a newer version.
pub(super) fn read_identity_file<D: Disk>(disk: &D) -> io::Result<Vec<u8>> {
    let bytes = read_file(disk, IDENTITY)?;
    let text = std::str::from_utf8(&bytes).unwrap_or_default();
    let is_intact = text.rsplit_once("check ").is_some_and(|(fields, _)| with_checksum(fields) == text);
    if is_intact && !text.starts_with(FIRST_LINE) {
        let text = "written by a newer version of this program; upgrade to read it";
        return Err(io::Error::new(io::ErrorKind::Unsupported, text));
    }
    Ok(bytes)
}

pub(super) fn with_checksum(text: &str) -> String {
    format!("{text}check {:08x}\n", crc32c::crc32c(text.as_bytes()))
}

pub(super) fn read_file<D: Disk>(disk: &D, name: &str) -> io::Result<Vec<u8>> {
    let file = disk.open(name)?;
    let mut bytes = vec![0; file.size()?.min(FILE_BYTES_MAX) as usize];
    read_with_retry(&file, &mut bytes, 0)?;
    Ok(bytes)
}

/// Replaces a file atomically and durably: a crash leaves either the old or the new contents.
pub(super) fn replace_file<D: Disk>(disk: &D, name: &str, bytes: &[u8]) -> io::Result<()> {
    let temporary = format!("{name}.tmp");
    remove_if_exists(disk, &temporary)?;
    let file = disk.create(&temporary)?;
    file.write_at(bytes, 0)?;
    file.sync_data()?;
    disk.rename(&temporary, name)?;
    disk.sync_dir(name.rsplit_once('/').map_or("", |(dir, _)| dir))
}

fn remove_if_exists<D: Disk>(disk: &D, name: &str) -> io::Result<()> {
    match disk.remove(name) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
