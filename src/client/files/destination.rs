//! The local side of a download. A file gets its name only when it is complete, by an operation that fails if the name
//! exists. So whatever a server sends, nothing is overwritten and no symbolic link is followed.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::{Path, PathBuf};

use rustix::fs::{AtFlags, CWD, Mode, OFlags, RenameFlags, linkat, openat, renameat_with, unlinkat};
use rustix::io::Errno;

use super::{in_context, temporary_name};
use crate::limits;
use crate::util::text::file_name::safe_file_name;

/// Before the umask.
const FILE_MODE: Mode = Mode::from_raw_mode(0o666);

/// A directory for downloads.
#[derive(Debug)]
pub(crate) struct DownloadDirectory {
    path: PathBuf,
    handle: OwnedFd,
}

/// An incomplete download. Dropping it removes it.
#[derive(Debug)]
pub(super) struct PartialFile<'a> {
    directory: &'a DownloadDirectory,
    file: File,
    /// Its temporary name, if the file system has no anonymous files.
    name: Option<String>,
}

impl DownloadDirectory {
    /// Opens a directory, creating it if necessary, and checks that it is writable.
    pub fn open(path: &Path) -> io::Result<DownloadDirectory> {
        std::fs::create_dir_all(path).map_err(|error| in_context("create the directory", path.display(), error))?;
        let handle = openat(CWD, path, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty());
        let handle = handle.map_err(|error| in_context("open the directory", path.display(), error))?;
        let directory = DownloadDirectory { path: path.to_path_buf(), handle };
        directory.create_file()?;
        Ok(directory)
    }

    /// Creates an anonymous file if possible, because it disappears even if the process is killed.
    pub(super) fn create_file(&self) -> io::Result<PartialFile<'_>> {
        let anonymous = openat(&self.handle, ".", OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC, FILE_MODE);
        match anonymous.map(File::from) {
            Ok(file) if path_of(&file).exists() => Ok(PartialFile { directory: self, file, name: None }),
            _ => self.create_named_file(),
        }
    }

    fn create_named_file(&self) -> io::Result<PartialFile<'_>> {
        let (name, flags) = (temporary_name()?, OFlags::CREATE | OFlags::EXCL | OFlags::WRONLY | OFlags::CLOEXEC);
        let file = openat(&self.handle, &name, flags, FILE_MODE).map_err(|error| self.error(error))?;
        Ok(PartialFile { directory: self, file: file.into(), name: Some(name) })
    }

    fn error(&self, error: impl Into<io::Error>) -> io::Error {
        in_context("write a file in", self.path.display(), error)
    }
}

impl PartialFile<'_> {
    pub fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes).map_err(|error| self.directory.error(error))
    }

    /// Gives the file a safe and unused name that resembles `name`, and returns its path.
    pub fn finish(self, name: &str) -> io::Result<PathBuf> {
        // Otherwise a crash could leave an incomplete file under the final name.
        self.file.sync_data().map_err(|error| self.directory.error(error))?;
        let name = local_name(name);
        for number in 0..=limits::CLIENT_FILE_NUMBER_MAX {
            let candidate = numbered(&name, number);
            match self.link(&candidate) {
                Ok(()) => return Ok(self.directory.path.join(candidate)),
                Err(Errno::EXIST) => {}
                Err(error) => return Err(self.directory.error(error)),
            }
        }
        Err(self.directory.error(io::Error::other(format!("too many files are named like {name}"))))
    }

    fn link(&self, name: &str) -> Result<(), Errno> {
        let directory = &self.directory.handle;
        let Some(temporary) = &self.name else {
            return linkat(CWD, path_of(&self.file), directory, name, AtFlags::SYMLINK_FOLLOW);
        };
        // FAT has no hard links, and NFS lacks this flag.
        match renameat_with(directory, temporary, directory, name, RenameFlags::NOREPLACE) {
            Err(Errno::INVAL | Errno::NOSYS) => linkat(directory, temporary, directory, name, AtFlags::empty()),
            result => result,
        }
    }
}

impl Drop for PartialFile<'_> {
    fn drop(&mut self) {
        if let Some(name) = &self.name {
            let _ = unlinkat(&self.directory.handle, name, AtFlags::empty());
        }
    }
}

fn path_of(file: &File) -> PathBuf {
    format!("/proc/self/fd/{}", file.as_raw_fd()).into()
}

/// Returns a safe name that is neither hidden, like the files that configure programs, nor taken for an option.
fn local_name(name: &str) -> String {
    let name = safe_file_name(name);
    if name.starts_with(['.', '-']) { safe_file_name(&format!("_{name}")) } else { name }
}

/// Inserts a number before the extension, as in `logs-2.tar.gz`, and shortens the rest if necessary.
fn numbered(name: &str, number: u32) -> String {
    if number == 0 {
        return name.to_string();
    }
    let dot = name.rfind('.').filter(|at| name.len() - at <= limits::FILE_EXTENSION_BYTES_MAX).unwrap_or(name.len());
    let (stem, extension) = name.split_at(name[..dot].strip_suffix(".tar").map_or(dot, str::len));
    let end = format!("-{number}{extension}");
    format!("{}{end}", &stem[..stem.floor_char_boundary(limits::FILE_NAME_BYTES_MAX - end.len())])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(directory: &Path) -> Vec<String> {
        let entries = std::fs::read_dir(directory).unwrap();
        let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    #[test]
    fn a_hostile_name_stays_in_the_directory() {
        let root = tempfile::tempdir().unwrap();
        let directory = DownloadDirectory::open(&root.path().join("in")).unwrap();
        let absolute = root.path().join("absolute").display().to_string();
        for name in ["../up", &absolute, "..", "", "a/.profile", " -rf", "\u{200B}.x", "a\0\x1b[2Jb"] {
            directory.create_file().unwrap().finish(name).unwrap();
        }
        assert_eq!(names(root.path()), ["in"]);
        let expected = ["_-rf", "_.profile", "_.x", "a[2Jb", "absolute", "file", "file-1", "up"];
        assert_eq!(names(&root.path().join("in")), expected);
    }

    #[test]
    fn both_kinds_of_partial_file_replace_nothing_and_leave_nothing() {
        for is_named in [false, true] {
            let root = tempfile::tempdir().unwrap();
            let directory = DownloadDirectory::open(root.path()).unwrap();
            let create = || if is_named { directory.create_named_file() } else { directory.create_file() }.unwrap();
            std::os::unix::fs::symlink("target", root.path().join("a.tar.gz")).unwrap();
            create().write(b"abandoned").unwrap();
            let mut partial = create();
            partial.write(b"new").unwrap();
            assert_eq!(std::fs::read(partial.finish("a.tar.gz").unwrap()).unwrap(), b"new");
            assert_eq!(names(root.path()), ["a-1.tar.gz", "a.tar.gz"]);
        }
    }

    #[test]
    fn a_numbered_name_fits_the_file_system() {
        assert_eq!(numbered(&format!("{}.png", "日".repeat(83)), 12), format!("{}-12.png", "日".repeat(82)));
        assert_eq!(numbered(&format!("a.{}", "x".repeat(253)), 1), format!("a.{}-1", "x".repeat(251)));
        assert_eq!(local_name(&".".repeat(254).replacen("..", ".a", 1)).len(), 255);
    }
}
