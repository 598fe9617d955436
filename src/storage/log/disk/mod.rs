//! The file system abstraction used by the log. It lets the simulator run the log on [simulated] disks, and lets
//! offline tools use a [read-only](read_only) disk. File and directory names are relative to the data directory, and
//! `""` names the data directory itself.

pub mod read_only;
pub mod simulated;

use std::any::Any;
use std::fs::{File, OpenOptions};
use std::io;
use std::num::NonZeroU64;
use std::os::fd::AsFd;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rustix::fs::{Advice, AtFlags, FallocateFlags, OFlags, StatxFlags, fadvise, fallocate, fcntl_getfl, fcntl_setfl};
use rustix::io::Errno;

use crate::limits::{BLOCK_BYTES, DESCRIPTORS_RETRY, DESCRIPTORS_TIMEOUT, PREWRITE_STEP_BYTES, READ_RETRY, READ_TRIES};

/// The maximum number of zero bytes per write.
const ZEROS_BYTES: u64 = 1 << 20;

/// A data directory. Clones refer to the same directory.
pub trait Disk: std::fmt::Debug + Send + Sync + Clone + 'static {
    /// An open file.
    type File: DiskFile;

    /// Returns the sorted names of the files in a directory, without the directory prefix.
    ///
    /// # Errors
    /// `NotFound` if the directory does not exist.
    fn list(&self, dir: &str) -> io::Result<Vec<String>>;

    /// Durably creates a directory if it does not exist.
    ///
    /// # Errors
    /// Returns any I/O error.
    fn create_folder(&self, dir: &str) -> io::Result<()>;

    /// Creates an empty file and opens it for reading and writing.
    ///
    /// # Errors
    /// `AlreadyExists` if the name is taken.
    fn create(&self, name: &str) -> io::Result<Self::File>;

    /// Opens a file for reading and writing.
    ///
    /// # Errors
    /// `NotFound` if there is no such file.
    fn open(&self, name: &str) -> io::Result<Self::File>;

    /// Removes a file. The removal is durable only after `sync_dir`.
    ///
    /// # Errors
    /// `NotFound` if there is no such file.
    fn remove(&self, name: &str) -> io::Result<()>;

    /// Renames a file, possibly into another directory, replacing any existing file. The rename is durable only after
    /// `sync_dir` is called on the target directory.
    ///
    /// # Errors
    /// `NotFound` if there is no such file.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Durably renames a directory with its contents. After a crash it has either the old or the new name.
    ///
    /// # Errors
    /// `NotFound` if the directory does not exist.
    fn rename_folder(&self, from: &str, to: &str) -> io::Result<()>;

    /// Makes a directory's entries durable.
    ///
    /// # Errors
    /// Returns any I/O error. After an error, it is unknown which entries are durable.
    fn sync_dir(&self, dir: &str) -> io::Result<()>;

    /// Returns the free and total disk space.
    ///
    /// # Errors
    /// Returns any I/O error.
    fn space(&self) -> io::Result<Space>;

    /// Returns the stamp of a file without opening it. The default suits disks that nothing else modifies.
    ///
    /// # Errors
    /// `NotFound` if there is no such name.
    fn stamp(&self, _name: &str) -> io::Result<FileStamp> {
        Ok(FileStamp::default())
    }

    /// Returns the stamp of a directory, which changes with its entries.
    ///
    /// # Errors
    /// `NotFound` if there is no such directory.
    fn dir_stamp(&self, dir: &str) -> io::Result<FileStamp> {
        self.stamp(dir)
    }
}

/// Tells files, and versions of a directory, apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct FileStamp {
    /// The device and inode number.
    pub(crate) inode: (u64, u64),
    /// For a directory, a value that changes with its entries.
    pub(crate) modified: (i64, i64),
}

impl FileStamp {
    /// Identifies a file without asking for its timestamps. Since Linux 6.13, reading them makes the next write store a
    /// new time, and the next sync may then have to write the inode too.
    fn of_file(base: impl AsFd, path: &Path, flags: AtFlags) -> io::Result<FileStamp> {
        let inode = match rustix::fs::statx(&base, path, flags, StatxFlags::INO) {
            Ok(stat) => (rustix::fs::makedev(stat.stx_dev_major, stat.stx_dev_minor), stat.stx_ino),
            // Old kernels and some sandboxes have no statx.
            Err(Errno::NOSYS) => rustix::fs::statat(&base, path, flags).map(|stat| (stat.st_dev, stat.st_ino))?,
            Err(error) => return Err(error.into()),
        };
        Ok(FileStamp { inode, modified: (0, 0) })
    }
}

/// Disk space in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Space {
    /// The space still available for files.
    pub free: u64,
    /// The total capacity.
    pub all: u64,
}

/// Returns whether an operation failed only because of insufficient space or quota, which means that it can be retried.
/// This does not apply to syncs. A failed sync must never be retried, because there is no way to know what it wrote.
#[must_use]
pub fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Returns whether a read failed with `EIO`. Such a failure is treated as corruption, which can be repaired from other
/// servers. Use this only for reads, because after `EIO` from a write or sync the file's contents are unknown.
#[must_use]
pub fn is_unreadable(error: &io::Error) -> bool {
    Errno::from_io_error(error) == Some(Errno::IO)
}

/// Like [`DiskFile::read_at`], but retries on `EIO` for a while in case the disk is briefly unavailable. This blocks,
/// so avoid calling it repeatedly for the same range.
///
/// # Errors
/// Returns the error of the last attempt.
pub fn read_with_retry<F: DiskFile>(file: &F, buffer: &mut [u8], offset: u64) -> io::Result<()> {
    for _ in 1..READ_TRIES {
        match file.read_at(buffer, offset) {
            Err(error) if is_unreadable(&error) => file.rest(),
            read => return read,
        }
    }
    file.read_at(buffer, offset)
}

/// Returns whether a file has an unreadable block.
pub fn has_unreadable<D: Disk>(disk: &D, name: &str) -> bool {
    let read_all = || -> io::Result<()> {
        let file = disk.open(name)?;
        let (size, mut bytes) = (file.size()?, vec![0; 1 << 20]);
        for offset in (0..size).step_by(bytes.len()) {
            let length = bytes.len().min((size - offset) as usize);
            file.read_at(&mut bytes[..length], offset)?;
        }
        Ok(())
    };
    read_all().is_err_and(|error| is_unreadable(&error))
}

/// Zeroes the range `from..to`. Writes end on block boundaries, because an unreadable block can only be overwritten as
/// a whole.
///
/// # Errors
/// Returns any I/O error.
pub fn write_zeros<F: DiskFile>(file: &F, from: u64, to: u64) -> io::Result<()> {
    let zeros = vec![0; (to.saturating_sub(from)).min(ZEROS_BYTES) as usize];
    let mut at = from;
    while at < to {
        let step = (to - at).min(ZEROS_BYTES - at % ZEROS_BYTES);
        file.write_at(&zeros[..step as usize], at)?;
        at += step;
    }
    Ok(())
}

/// Advises the OS to drop the synced range `from..to` of a real file from its cache.
pub(crate) fn release_cache<F: DiskFile>(file: &F, from: u64, to: u64) {
    // A length of zero would mean the rest of the file.
    if let Some((file, length)) =
        (file as &dyn Any).downcast_ref::<File>().zip(NonZeroU64::new(to.saturating_sub(from)))
    {
        let _ = fadvise(file, from, Some(length), Advice::DontNeed);
    }
}

/// Has the OS start to write a real file's unsynced pages, without waiting for them. It drops the others from its cache.
pub(crate) fn start_writeback<F: DiskFile>(file: &F) {
    if let Some(file) = (file as &dyn Any).downcast_ref::<File>() {
        let _ = fadvise(file, 0, None, Advice::DontNeed);
    }
}

/// Wraps a sync error so that it is never mistaken for a retryable disk-full error.
pub(super) fn sync_error(error: io::Error) -> io::Error {
    if is_full(&error) { io::Error::other(error) } else { error }
}

/// An open file in a data directory. Every call takes an offset, so threads can share one handle.
pub trait DiskFile: std::fmt::Debug + Send + Sync + 'static {
    /// Fills the whole buffer, starting at `offset`.
    ///
    /// # Errors
    /// `UnexpectedEof` if the file is too short.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;

    /// Waits briefly before a read is retried. The default, for in-memory disks, does nothing.
    fn rest(&self) {}

    /// Writes all of `bytes` at `offset`.
    ///
    /// # Errors
    /// Returns any I/O error. After an error, the data may have been partially written.
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;

    /// Zero-fills a new range of the file. The caller must still call `sync_data` afterwards. The page cache is
    /// bypassed if possible, which makes that sync cheap.
    ///
    /// # Errors
    /// Returns any I/O error. After an error, the range may have been partially written.
    fn prewrite(&self, from: u64, to: u64) -> io::Result<()>
    where
        Self: Sized,
    {
        write_zeros(self, from, to)
    }

    /// Makes the file's bytes durable (`fdatasync`).
    ///
    /// # Errors
    /// Returns any I/O error. After an error, it is unknown which bytes are durable, even if a later sync succeeds.
    fn sync_data(&self) -> io::Result<()>;

    /// Returns the file size in bytes.
    ///
    /// # Errors
    /// Returns any I/O error.
    fn size(&self) -> io::Result<u64>;

    /// Truncates the file or extends it with zeros.
    ///
    /// # Errors
    /// Returns any I/O error.
    fn set_size(&self, size: u64) -> io::Result<()>;

    /// Returns the file's stamp, even if it no longer has a name. See [`Disk::stamp`].
    ///
    /// # Errors
    /// Returns any I/O error.
    fn stamp(&self) -> io::Result<FileStamp> {
        Ok(FileStamp::default())
    }
}

/// A zero buffer, aligned as direct I/O requires.
#[repr(align(4096))]
struct Zeros([u8; PREWRITE_STEP_BYTES]);

static ZEROS: Zeros = Zeros([0; PREWRITE_STEP_BYTES]);

const _: () = assert!(align_of::<Zeros>() == BLOCK_BYTES);

/// A directory on the real file system.
#[derive(Clone, Debug)]
pub struct RealDisk {
    root: PathBuf,
}

impl RealDisk {
    /// Creates a disk rooted at `root`, which must exist.
    #[must_use]
    pub fn new(root: &Path) -> RealDisk {
        RealDisk { root: root.to_path_buf() }
    }

    fn path(&self, name: &str) -> PathBuf {
        if name.is_empty() { self.root.clone() } else { self.root.join(name) }
    }
}

/// Retries `open` for a while if the process or the system is out of file descriptors. This is safe because the failed
/// call did not touch the disk. Writes and syncs are never retried.
fn open_with_retry<T>(mut open: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    let started = Instant::now();
    loop {
        let error = match open() {
            Ok(opened) => return Ok(opened),
            Err(error) => error,
        };
        let out_of_descriptors = matches!(Errno::from_io_error(&error), Some(Errno::MFILE | Errno::NFILE));
        if !out_of_descriptors || started.elapsed() >= Duration::from_micros(DESCRIPTORS_TIMEOUT.0) {
            return Err(error);
        }
        std::thread::sleep(Duration::from_micros(DESCRIPTORS_RETRY.0));
    }
}

/// Keeps reads from updating the file's access time. The writer reads the active segment after every sync, and each
/// update would modify the inode. Only the file's owner may do this; for others it has no effect.
fn skip_access_times(file: &File) {
    let _ = fcntl_setfl(file, OFlags::NOATIME);
}

impl Disk for RealDisk {
    type File = File;

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in open_with_retry(|| std::fs::read_dir(self.path(dir)))? {
            let entry = entry?;
            // Our file names are always UTF-8, so skip any others.
            if entry.file_type()?.is_file()
                && let Ok(name) = entry.file_name().into_string()
            {
                names.push(name);
            }
        }
        names.sort();
        Ok(names)
    }

    fn create_folder(&self, dir: &str) -> io::Result<()> {
        // Chat messages are private, so only the OS user that runs the server may access the directory.
        match std::fs::DirBuilder::new().mode(0o700).create(self.path(dir)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            other => other?,
        }
        self.sync_dir(parent(dir))
    }

    fn create(&self, name: &str) -> io::Result<File> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create_new(true).mode(0o600);
        open_with_retry(|| options.open(self.path(name))).inspect(skip_access_times)
    }

    fn open(&self, name: &str) -> io::Result<File> {
        open_with_retry(|| OpenOptions::new().read(true).write(true).open(self.path(name))).inspect(skip_access_times)
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        std::fs::remove_file(self.path(name))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        std::fs::rename(self.path(from), self.path(to))
    }

    fn rename_folder(&self, from: &str, to: &str) -> io::Result<()> {
        std::fs::rename(self.path(from), self.path(to))?;
        // Sync the new parent first, so that a crash in between leaves the directory with two names rather than none.
        self.sync_dir(parent(to))?;
        self.sync_dir(parent(from))
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        open_with_retry(|| File::open(self.path(dir)))?.sync_all()
    }

    fn space(&self) -> io::Result<Space> {
        let stat = rustix::fs::statvfs(&self.root)?;
        let bytes = |blocks: u64| blocks.saturating_mul(stat.f_frsize);
        Ok(Space { free: bytes(stat.f_bavail), all: bytes(stat.f_blocks) })
    }

    fn stamp(&self, name: &str) -> io::Result<FileStamp> {
        FileStamp::of_file(rustix::fs::CWD, &self.path(name), AtFlags::empty())
    }

    fn dir_stamp(&self, dir: &str) -> io::Result<FileStamp> {
        let found = std::fs::metadata(self.path(dir))?;
        Ok(FileStamp { inode: (found.dev(), found.ino()), modified: (found.ctime(), found.ctime_nsec()) })
    }
}

/// Like [`DiskFile::prewrite`], but only reserves the space of a real file instead of writing zeros. Each sync of a later
/// write to the range must then also update the file's metadata.
pub(super) fn reserve(file: &impl DiskFile, from: u64, to: u64) -> io::Result<()> {
    match (file as &dyn Any).downcast_ref::<File>() {
        // Some file systems do not support this. Any other cause of an error also affects the writes.
        Some(real) if fallocate(real, FallocateFlags::empty(), from, to - from).is_ok() => Ok(()),
        _ => file.prewrite(from, to),
    }
}

/// Returns the parent directory of a file or directory.
fn parent(name: &str) -> &str {
    name.rsplit_once('/').map_or("", |(dir, _)| dir)
}

impl DiskFile for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.read_exact_at(buffer, offset)
    }

    fn rest(&self) {
        std::thread::sleep(Duration::from_micros(READ_RETRY.0));
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.write_all_at(bytes, offset)
    }

    /// Uses direct I/O, because writing zeros through the page cache accounts for about 10% of a fully loaded server's
    /// work. If the file system does not support direct I/O, each chunk is synced instead, so that no single sync is
    /// large.
    fn prewrite(&self, from: u64, to: u64) -> io::Result<()> {
        let flags = fcntl_getfl(self)?;
        let is_direct = fcntl_setfl(self, flags | OFlags::DIRECT).is_ok();
        let mut at = from;
        let mut written = Ok(());
        while is_direct && at < to && written.is_ok() {
            let step = (to - at).min(ZEROS.0.len() as u64);
            written = self.write_all_at(&ZEROS.0[..step as usize], at);
            at += step;
        }
        fcntl_setfl(self, flags)?;
        let is_unsupported = |error: &io::Error| Errno::from_io_error(error) == Some(Errno::INVAL);
        match written {
            Ok(()) if is_direct => return Ok(()),
            Err(error) if !is_unsupported(&error) => return Err(error),
            _ => {}
        }
        write_zeros(self, from, to)?;
        self.sync_data().map_err(sync_error)
    }

    fn sync_data(&self) -> io::Result<()> {
        File::sync_data(self)
    }

    fn size(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn set_size(&self, size: u64) -> io::Result<()> {
        self.set_len(size)
    }

    fn stamp(&self) -> io::Result<FileStamp> {
        FileStamp::of_file(self, Path::new(""), AtFlags::EMPTY_PATH)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::disk::simulated::SimDisk;

    #[test]
    fn stamps_identify_files_and_reads_leave_the_inode_alone() {
        let dir = tempfile::tempdir().unwrap();
        let disk = RealDisk::new(dir.path());
        let (file, other) = (disk.create("a").unwrap(), disk.create("b").unwrap());
        let (stamp, found) = (file.stamp().unwrap(), file.metadata().unwrap());
        assert_eq!(stamp.inode, (found.dev(), found.ino()));
        assert_ne!(other.stamp().unwrap(), stamp);
        assert_eq!(disk.stamp("c").unwrap_err().kind(), io::ErrorKind::NotFound);

        DiskFile::write_at(&file, b"hello", 0).unwrap();
        file.set_times(std::fs::FileTimes::new().set_accessed(std::time::UNIX_EPOCH)).unwrap();
        for reader in [&file, &disk.open("a").unwrap()] {
            DiskFile::read_at(reader, &mut [0; 5], 0).unwrap();
        }
        assert_eq!(file.metadata().unwrap().atime(), 0);
        assert_eq!(disk.stamp("a").unwrap(), stamp);
    }

    #[test]
    fn real_disk_follows_the_trait_contract() {
        let dir = tempfile::tempdir().unwrap();
        let disk = RealDisk::new(dir.path());
        assert_eq!(disk.list("log").unwrap_err().kind(), io::ErrorKind::NotFound);
        disk.create_folder("log").unwrap();
        disk.create_folder("log").unwrap();
        let file = disk.create("log/b").unwrap();
        assert_eq!(disk.create("log/b").unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        DiskFile::write_at(&file, b"hello", 3).unwrap();
        assert_eq!(file.size().unwrap(), 8);
        let mut bytes = [1; 8];
        DiskFile::read_at(&file, &mut bytes, 0).unwrap();
        assert_eq!(&bytes, b"\0\0\0hello");
        assert_eq!(DiskFile::read_at(&file, &mut bytes, 1).unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
        file.set_size(4).unwrap();
        DiskFile::sync_data(&file).unwrap();
        disk.create("log/a").unwrap();
        disk.rename("log/b", "log/c").unwrap();
        disk.sync_dir("log").unwrap();
        assert_eq!(disk.list("log").unwrap(), ["a", "c"]);
        disk.remove("log/a").unwrap();
        assert_eq!(disk.open("log/a").unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(disk.open("log/c").unwrap().size().unwrap(), 4);
        disk.create_folder("old").unwrap();
        disk.create_folder("old/1").unwrap();
        disk.rename_folder("log", "old/1/log").unwrap();
        assert_eq!(disk.list("old/1/log").unwrap(), ["c"]);
        let error = disk.rename_folder("log", "old/1/log").unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::NotFound);
        let space = disk.space().unwrap();
        assert!(0 < space.free && space.free <= space.all);
    }

    #[test]
    fn prewrite_zero_fills_and_leaves_the_file_usable() {
        // The second size ends mid-block, which direct I/O does not allow.
        for size in [3 * PREWRITE_STEP_BYTES as u64, PREWRITE_STEP_BYTES as u64 + 100] {
            let dir = tempfile::tempdir().unwrap();
            let disk = RealDisk::new(dir.path());
            let file = disk.create("a").unwrap();
            let before = fcntl_getfl(&file).unwrap();
            for from in (0..size).step_by(PREWRITE_STEP_BYTES) {
                let to = (from + PREWRITE_STEP_BYTES as u64).min(size);
                DiskFile::prewrite(&file, from, to).unwrap();
                assert_eq!(file.size().unwrap(), to);
                assert_eq!(fcntl_getfl(&file).unwrap(), before);
            }
            DiskFile::write_at(&file, b"hello", 7).unwrap();
            let mut bytes = vec![1; size as usize];
            DiskFile::read_at(&file, &mut bytes, 0).unwrap();
            assert_eq!(&bytes[7..12], b"hello");
            bytes[7..12].fill(0);
            assert!(bytes.iter().all(|&byte| byte == 0));
        }
    }

    #[test]
    fn a_reserved_range_is_allocated_and_reads_as_zeros() {
        let dir = tempfile::tempdir().unwrap();
        let file = RealDisk::new(dir.path()).create("a").unwrap();
        let (written, size) = (PREWRITE_STEP_BYTES as u64, 4 * PREWRITE_STEP_BYTES as u64);
        file.prewrite(0, written).unwrap();
        let blocks = file.metadata().unwrap().blocks();
        reserve(&file, written, size).unwrap();
        // A file system that compresses zeros allocates nothing either way.
        assert!(blocks * 512 < written || file.metadata().unwrap().blocks() * 512 >= size);
        assert_eq!(std::fs::read(dir.path().join("a")).unwrap(), vec![0; size as usize]);
    }

    #[test]
    fn open_is_retried_only_when_out_of_descriptors() {
        let dir = tempfile::tempdir().unwrap();
        let mut errors = vec![Errno::MFILE, Errno::NFILE, Errno::MFILE];
        let opened = open_with_retry(|| match errors.pop() {
            Some(errno) => Err(errno.into()),
            None => File::open(dir.path()),
        });
        assert!(opened.is_ok() && errors.is_empty());
        let mut tries = 0;
        let result: io::Result<File> = open_with_retry(|| {
            tries += 1;
            Err(Errno::IO.into())
        });
        assert!(result.is_err());
        assert_eq!(tries, 1);
    }

    #[test]
    fn finds_unreadable_block_at_any_offset() {
        let disk = SimDisk::new();
        assert!(!has_unreadable(&disk, "a"), "the file does not exist");
        let file = disk.create("a").unwrap();
        file.write_at(&vec![1; 3 << 20], 0).unwrap();
        assert!(!has_unreadable(&disk, "a"));
        assert!(disk.lose_page("a", (3 << 20) - 1));
        assert!(has_unreadable(&disk, "a"));
    }
}
