//! A read-only data directory for offline tools. Files are opened for reading and every modification is rejected, so
//! tools can safely reuse all of the log's read paths.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use crate::storage::log::disk::{Disk, DiskFile, RealDisk, Space};

/// A read-only view of a directory.
#[derive(Clone, Debug)]
pub struct ReadOnlyDisk {
    root: PathBuf,
    inner: RealDisk,
}

#[derive(Debug)]
pub struct ReadOnlyFile(File);

impl ReadOnlyDisk {
    #[must_use]
    pub fn new(root: &Path) -> ReadOnlyDisk {
        ReadOnlyDisk { root: root.to_path_buf(), inner: RealDisk::new(root) }
    }
}

fn read_only_error<T>() -> io::Result<T> {
    let text = "the data directory is open read-only";
    Err(io::Error::new(io::ErrorKind::ReadOnlyFilesystem, text))
}

impl Disk for ReadOnlyDisk {
    type File = ReadOnlyFile;

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        self.inner.list(dir)
    }

    fn create_folder(&self, _: &str) -> io::Result<()> {
        read_only_error()
    }

    fn create(&self, _: &str) -> io::Result<ReadOnlyFile> {
        read_only_error()
    }

    fn open(&self, name: &str) -> io::Result<ReadOnlyFile> {
        File::open(self.root.join(name)).map(ReadOnlyFile)
    }

    fn remove(&self, _: &str) -> io::Result<()> {
        read_only_error()
    }

    fn rename(&self, _: &str, _: &str) -> io::Result<()> {
        read_only_error()
    }

    fn rename_folder(&self, _: &str, _: &str) -> io::Result<()> {
        read_only_error()
    }

    fn sync_dir(&self, _: &str) -> io::Result<()> {
        read_only_error()
    }

    fn space(&self) -> io::Result<Space> {
        self.inner.space()
    }
}

impl DiskFile for ReadOnlyFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        DiskFile::read_at(&self.0, buffer, offset)
    }

    fn rest(&self) {
        DiskFile::rest(&self.0);
    }

    fn write_at(&self, _: &[u8], _: u64) -> io::Result<()> {
        read_only_error()
    }

    fn sync_data(&self) -> io::Result<()> {
        read_only_error()
    }

    fn size(&self) -> io::Result<u64> {
        DiskFile::size(&self.0)
    }

    fn set_size(&self, _: u64) -> io::Result<()> {
        read_only_error()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allows_reads_and_rejects_writes() {
        let dir = tempfile::tempdir().unwrap();
        let real = RealDisk::new(dir.path());
        real.create_folder("log").unwrap();
        real.create("log/a").unwrap().write_at(b"hello", 0).unwrap();
        let disk = ReadOnlyDisk::new(dir.path());
        assert_eq!(disk.list("log").unwrap(), ["a"]);
        let file = disk.open("log/a").unwrap();
        let mut bytes = [0; 4];
        file.read_at(&mut bytes, 1).unwrap();
        assert_eq!((&bytes, file.size().unwrap()), (b"ello", 5));
        let results = [
            file.write_at(b"x", 0),
            file.set_size(0),
            file.sync_data(),
            disk.create("log/b").map(drop),
            disk.create_folder("x"),
            disk.remove("log/a"),
            disk.rename("log/a", "log/b"),
            disk.rename_folder("log", "old"),
            disk.sync_dir("log"),
        ];
        for result in results {
            assert_eq!(result.unwrap_err().kind(), io::ErrorKind::ReadOnlyFilesystem);
        }
        assert_eq!(std::fs::read(dir.path().join("log/a")).unwrap(), b"hello");
    }
}
