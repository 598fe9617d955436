//! A server's data directory. It is locked while the server runs. Each directory gets a random id when it is created.
//! As a result, a server that has lost its directory counts as a different voter, and records copied from one directory
//! are invalid in another. The `quarantine` module moves the contents of an untrusted directory out of the way.

pub(crate) mod copies;
mod identity;
pub(crate) mod quarantine;
pub(crate) mod replacement;
pub(crate) mod restored;
pub(crate) mod sizes;
pub(crate) mod succession;
pub(crate) mod unfinished;

pub use identity::DirectoryIdentity;
pub(crate) use identity::IDENTITY;

use std::fmt;
use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::{FlockOperation, flock};

use super::disk::{Disk, RealDisk, is_unreadable};
use super::segment::{self, DIR_NAME};
use crate::storage::log::CORRUPTION_PREFIX;
use crate::types::{Boot, DirectoryId, Lsn, ServerId};
use identity::{read_file, read_identity_file, replace_file};
use quarantine::{move_to_quarantine, quarantine_stray_files, resume_quarantine};

const LOCK: &str = "lock";
/// The file that exists while the end of an outage is still to be reported.
pub(crate) const OUTAGE: &str = "outage";

/// An open data directory, locked until this is dropped.
#[derive(Debug)]
pub struct DataDir {
    pub directory: DirectoryId,
    /// How many times the server has started, including this time.
    pub boot: Boot,
    /// The position where the log ended when it was last opened, or 0 if it has never been opened. If the log now ends
    /// earlier, records were lost.
    pub log_end: Lsn,
    /// Whether this directory replaces a quarantined one. If so, the server no longer knows which votes it cast or
    /// which entries it acknowledged before.
    pub replaced: bool,
    path: PathBuf,
    identity: DirectoryIdentity,
    disk: RealDisk,
    /// Closing this descriptor releases the lock.
    _lock: File,
}

/// An error opening a data directory.
#[derive(Debug)]
pub enum DirError {
    /// Another process holds the lock.
    Taken {
        path: PathBuf,
    },
    NotPermitted {
        path: PathBuf,
        error: io::Error,
    },
    OtherServer {
        path: PathBuf,
        theirs: ServerId,
        ours: ServerId,
    },
    /// The identity file is corrupt or missing.
    Damaged {
        path: PathBuf,
        text: String,
    },
    /// The identity file is unreadable although the log is readable.
    Unreadable {
        path: PathBuf,
    },
    Io {
        path: PathBuf,
        error: io::Error,
    },
}

impl fmt::Display for DirError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DirError::Taken { path } => {
                write!(f, "{}: another syncnetd is using this data directory", path.display())
            }
            DirError::NotPermitted { path, error } | DirError::Io { path, error } => {
                write!(f, "{}: {error}", path.display())
            }
            DirError::OtherServer { path, theirs, ours } => write!(
                f,
                "{}: this data directory belongs to server {theirs}, not {ours}; use a separate data \
                     directory for each server",
                path.display()
            ),
            DirError::Unreadable { path } => {
                write!(f, "{CORRUPTION_PREFIX} {} at offset 0: disk read error", path.display())
            }
            DirError::Damaged { path, text } => write!(f, "{CORRUPTION_PREFIX} {} at offset 0: {text}", path.display()),
        }
    }
}

impl std::error::Error for DirError {}

/// Returns a converter that attaches the path to an I/O error.
fn with_path(path: &Path) -> impl FnOnce(io::Error) -> DirError + use<> {
    let path = path.to_path_buf();
    move |error| match error.kind() {
        io::ErrorKind::PermissionDenied
        | io::ErrorKind::ReadOnlyFilesystem
        | io::ErrorKind::NotADirectory
        | io::ErrorKind::AlreadyExists => DirError::NotPermitted { path, error },
        _ => DirError::Io { path, error },
    }
}

impl DataDir {
    /// Opens or creates a server's data directory, locks it, and increments the boot counter.
    ///
    /// # Errors
    /// [`DirError`]. For any error other than `Io`, nothing but the lock file has been modified.
    ///
    /// After `Damaged` or `Unreadable`, the caller can recover with [`quarantine`](DataDir::quarantine).
    pub fn open(path: &Path, server: ServerId) -> Result<DataDir, DirError> {
        // A restore by root also leaves a lock file that the server cannot open, so its error comes first.
        let lock = create_and_lock(path);
        let lock = unfinished::check_finished(path).and(lock)?;
        let disk = RealDisk::new(path);
        let identity = open_identity(&disk, path, server)?;
        Ok(DataDir {
            directory: identity.directory,
            boot: identity.boot,
            log_end: identity.log_end,
            replaced: identity.replaced,
            path: path.to_path_buf(),
            identity,
            disk,
            _lock: lock,
        })
    }

    /// Records the end of the log, so that the next startup can detect lost records.
    ///
    /// # Errors
    /// [`DirError::Io`] or [`DirError::NotPermitted`].
    pub fn record_log_end(&mut self, end: Lsn) -> Result<(), DirError> {
        self.identity.log_end = end;
        let name = self.path.join(IDENTITY);
        replace_file(&self.disk, IDENTITY, self.identity.to_text().as_bytes()).map_err(with_path(&name))
    }

    /// Moves the contents of an untrusted directory to `quarantine/N` and stores the reason `why` there. The directory
    /// is left with a new identity and no log. Returns the quarantine path.
    ///
    /// The directory must not be open, and is created if it is gone. If the process dies midway, the next
    /// [`open`](DataDir::open) completes the move.
    ///
    /// # Errors
    /// [`DirError`].
    pub fn quarantine(path: &Path, server: ServerId, why: &str) -> Result<PathBuf, DirError> {
        let _lock = create_and_lock(path)?;
        let disk = RealDisk::new(path);
        let directory = random_id().map_err(with_path(path))?;
        let folder = move_to_quarantine(&disk, server, directory, why).map_err(with_path(path))?;
        Ok(path.join(folder))
    }

    /// Returns a handle to the directory's files.
    #[must_use]
    pub fn disk(&self) -> RealDisk {
        self.disk.clone()
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }
}

/// Durably creates the directory if it does not exist, and locks it.
fn create_and_lock(path: &Path) -> Result<File, DirError> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(with_path(path))?;
    let lock = take_lock(path)?;
    if !path.join(IDENTITY).exists() {
        sync_ancestors(path).map_err(with_path(path))?;
    }
    Ok(lock)
}

/// Syncs every ancestor directory up to the root of the file system, because the new directory would be lost if any
/// directory entry on its path were lost. Ancestors that already existed are synced too, because an earlier run may
/// have created them and died before syncing.
fn sync_ancestors(path: &Path) -> io::Result<()> {
    let path = path.canonicalize()?;
    let device = path.metadata()?.dev();
    for folder in path.ancestors().skip(1) {
        if folder.metadata()?.dev() != device {
            break;
        }
        match File::open(folder).and_then(|folder| folder.sync_all()) {
            // This process has no access to the directory, so it cannot have created anything there.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {}
            synced => synced?,
        }
    }
    Ok(())
}

fn take_lock(path: &Path) -> Result<File, DirError> {
    let name = path.join(LOCK);
    let mut options = OpenOptions::new();
    let file = options.write(true).create(true).truncate(false).mode(0o600).open(&name);
    let mut file = file.map_err(with_path(&name))?;
    match flock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => {}
        Err(rustix::io::Errno::WOULDBLOCK) => {
            return Err(DirError::Taken { path: path.to_path_buf() });
        }
        Err(error) => return Err(with_path(&name)(error.into())),
    }
    // The PID is informational only, to show who holds the lock.
    let _ = file.set_len(0).and_then(|()| writeln!(file, "{}", std::process::id()));
    Ok(file)
}

/// Returns whether a server has the data directory open. This does not write anything, but it briefly takes a shared
/// lock, so a server that starts at the same moment fails with [`DirError::Taken`].
///
/// # Errors
/// [`DirError::Io`] or [`DirError::NotPermitted`].
pub fn is_in_use(path: &Path) -> Result<bool, DirError> {
    match lock_for_reading(path) {
        Err(DirError::Taken { .. }) => Ok(true),
        lock => lock.map(|_| false),
    }
}

/// Keeps servers out of a data directory until the returned file is closed. Returns `None` if the directory has no lock
/// file. Does not write anything.
pub(crate) fn lock_for_reading(path: &Path) -> Result<Option<File>, DirError> {
    let name = path.join(LOCK);
    let file = match File::open(&name) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => file.map_err(with_path(&name))?,
    };
    match flock(&file, FlockOperation::NonBlockingLockShared) {
        Ok(()) => Ok(Some(file)),
        Err(rustix::io::Errno::WOULDBLOCK) => Err(DirError::Taken { path: path.to_path_buf() }),
        Err(error) => Err(with_path(&name)(error.into())),
    }
}

/// Reads a data directory's identity without modifying anything. Returns `None` if there is neither an identity nor a
/// log.
///
/// # Errors
/// [`DirError`]: `Damaged` if there is a log but no valid identity.
pub fn read_identity<D: Disk>(disk: &D, path: &Path) -> Result<Option<DirectoryIdentity>, DirError> {
    let name = path.join(IDENTITY);
    let damaged = |text: &str| DirError::Damaged { path: name.clone(), text: text.to_owned() };
    match read_identity_file(disk) {
        Ok(bytes) => {
            let identity = std::str::from_utf8(&bytes).ok().and_then(DirectoryIdentity::parse);
            identity.map(Some).ok_or_else(|| damaged("invalid identity file"))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let files = disk.list(DIR_NAME).unwrap_or_default();
            if files.iter().any(|file| segment::base_of(file).is_some()) {
                return Err(damaged("the identity file is missing, but a log exists"));
            }
            Ok(None)
        }
        Err(error) => Err(with_path(&name)(error)),
    }
}

/// Reads the identity, or creates one if the directory has no log, and increments the boot counter.
pub(super) fn open_identity<D: Disk>(disk: &D, path: &Path, server: ServerId) -> Result<DirectoryIdentity, DirError> {
    let name = path.join(IDENTITY);
    let damaged = |text: &str| DirError::Damaged { path: name.clone(), text: text.to_owned() };
    resume_quarantine(disk).map_err(with_path(path))?;
    let mut identity = match read_identity_file(disk) {
        Ok(bytes) => {
            let text = String::from_utf8(bytes).ok();
            let identity = text.as_deref().and_then(DirectoryIdentity::parse);
            identity.ok_or_else(|| damaged("invalid identity file"))?
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            // Do not generate a new id for an existing log. All its records would look torn, and recovery would
            // truncate them.
            let files = disk.list(DIR_NAME).unwrap_or_default();
            if files.iter().any(|file| segment::base_of(file).is_some()) {
                return Err(damaged("the identity file is missing, but a log exists"));
            }
            let directory = random_id().map_err(with_path(path))?;
            // `syncnetctl rejoin` has kept only the copies that the cluster lists, and may have the last one of a file.
            if !succession::JOIN.exists(path) {
                quarantine_stray_files(disk, directory).map_err(with_path(path))?;
            }
            DirectoryIdentity { server, directory, boot: Boot(0), log_end: Lsn(0), replaced: false }
        }
        // If the log is unreadable too, the whole disk is unavailable, and the directory must not be quarantined.
        Err(error) if is_unreadable(&error) && is_log_readable(disk) => {
            return Err(DirError::Unreadable { path: name });
        }
        Err(error) => return Err(with_path(&name)(error)),
    };
    if identity.server != server {
        return Err(DirError::OtherServer { path: path.to_path_buf(), theirs: identity.server, ours: server });
    }
    identity.boot = identity.boot.next();
    replace_file(disk, IDENTITY, identity.to_text().as_bytes()).map_err(with_path(&name))?;
    Ok(identity)
}

/// Returns whether the start of the last segment is readable.
fn is_log_readable<D: Disk>(disk: &D) -> bool {
    let files = disk.list(DIR_NAME).unwrap_or_default();
    let last = files.iter().filter_map(|file| segment::base_of(file)).next_back();
    last.is_some_and(|base| read_file(disk, &segment::file_name(base)).is_ok())
}

fn random_id() -> io::Result<DirectoryId> {
    loop {
        match getrandom::u64() {
            Ok(0) => {}
            Ok(id) => return Ok(DirectoryId(id)),
            Err(error) => return Err(io::Error::other(error.to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::util::rng::Rng;

    fn server(id: &str) -> ServerId {
        ServerId::new(id).unwrap()
    }

    #[test]
    fn keeps_id_and_counts_boots() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("data/server1");
        let first = DataDir::open(&path, server("server1")).unwrap();
        assert_eq!(first.boot, Boot(1));
        let directory = first.directory;
        assert_ne!(directory, DirectoryId(0));
        assert_eq!(first.disk().list("").unwrap(), ["identity", "lock"]);
        drop(first);
        let second = DataDir::open(&path, server("server1")).unwrap();
        assert_eq!((second.directory, second.boot), (directory, Boot(2)));
        let other = DataDir::open(&folder.path().join("data/server2"), server("server2")).unwrap();
        assert_ne!(other.directory, directory);
    }

    #[test]
    fn only_one_process_can_open_a_directory() {
        let folder = tempfile::tempdir().unwrap();
        let first = DataDir::open(folder.path(), server("server1")).unwrap();
        match DataDir::open(folder.path(), server("server1")) {
            Err(error @ DirError::Taken { .. }) => {
                let text = error.to_string();
                assert!(text.contains(&folder.path().display().to_string()) && text.contains("another syncnetd"));
            }
            other => panic!("{other:?}"),
        }
        drop(first);
        assert_eq!(DataDir::open(folder.path(), server("server1")).unwrap().boot, Boot(2));
    }

    #[test]
    fn rejects_directory_of_another_server() {
        let folder = tempfile::tempdir().unwrap();
        drop(DataDir::open(folder.path(), server("server1")).unwrap());
        let error = DataDir::open(folder.path(), server("server2")).unwrap_err();
        assert!(matches!(error, DirError::OtherServer { .. }));
        assert!(error.to_string().contains("belongs to server server1"), "{error}");
    }

    #[test]
    fn detects_any_change_to_the_identity() {
        let folder = tempfile::tempdir().unwrap();
        drop(DataDir::open(folder.path(), server("server1")).unwrap());
        let name = folder.path().join(IDENTITY);
        let good = std::fs::read(&name).unwrap();
        for at in 0..good.len() {
            let mut bytes = good.clone();
            bytes[at] ^= 1;
            std::fs::write(&name, &bytes).unwrap();
            let error = DataDir::open(folder.path(), server("server1")).unwrap_err();
            assert!(error.to_string().starts_with("damaged: "), "byte {at}: {error}");
        }
        std::fs::write(&name, b"").unwrap();
        assert!(DataDir::open(folder.path(), server("server1")).is_err());
        std::fs::write(&name, &good).unwrap();
        assert_eq!(DataDir::open(folder.path(), server("server1")).unwrap().boot, Boot(2));
    }

    #[test]
    fn does_not_create_identity_for_existing_log() {
        let folder = tempfile::tempdir().unwrap();
        let opened = DataDir::open(folder.path(), server("server1")).unwrap();
        opened.disk().create_folder(DIR_NAME).unwrap();
        opened.disk().create(&segment::file_name(crate::types::Lsn(0))).unwrap();
        drop(opened);
        std::fs::remove_file(folder.path().join(IDENTITY)).unwrap();
        let error = DataDir::open(folder.path(), server("server1")).unwrap_err();
        assert!(matches!(error, DirError::Damaged { .. }), "{error}");
    }

    #[test]
    fn quarantine_keeps_contents_and_reason_and_assigns_new_identity() {
        let folder = tempfile::tempdir().unwrap();
        let opened = DataDir::open(folder.path(), server("server1")).unwrap();
        assert!(!opened.replaced);
        let old = opened.directory;
        opened.disk().create_folder(DIR_NAME).unwrap();
        opened.disk().create(&segment::file_name(Lsn(0))).unwrap();
        assert!(matches!(DataDir::quarantine(folder.path(), server("server1"), "why"), Err(DirError::Taken { .. })));
        drop(opened);
        std::fs::write(folder.path().join(IDENTITY), b"nonsense").unwrap();
        let error = DataDir::open(folder.path(), server("server1")).unwrap_err();
        assert!(matches!(error, DirError::Damaged { .. }));
        let aside = DataDir::quarantine(folder.path(), server("server1"), "a vote\nis lost").unwrap();
        assert_eq!(aside, folder.path().join("quarantine/1"));
        assert_eq!(std::fs::read_to_string(aside.join("reason")).unwrap(), "a vote is lost\n");
        assert_eq!(std::fs::read(aside.join(IDENTITY)).unwrap(), b"nonsense");
        assert!(aside.join(segment::file_name(Lsn(0))).exists());
        let opened = DataDir::open(folder.path(), server("server1")).unwrap();
        assert!(opened.replaced && opened.boot == Boot(1) && opened.directory != old);
        assert_eq!(opened.log_end, Lsn(0));
        assert_eq!(opened.disk().list("").unwrap(), ["identity", "lock"]);
        drop(opened);
        // Quarantine again, this time without a log.
        let again = DataDir::quarantine(folder.path(), server("server1"), "again").unwrap();
        assert_eq!(again, folder.path().join("quarantine/2"));
        assert!(DataDir::open(folder.path(), server("server1")).unwrap().replaced);
    }

    #[test]
    fn error_names_a_path_that_is_not_a_directory() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        std::fs::write(&path, b"").unwrap();
        let error = DataDir::open(&path.join("data"), server("server1")).unwrap_err();
        assert!(error.to_string().contains("file/data"), "{error}");
    }

    #[test]
    fn crash_at_any_point_preserves_identity_and_boot_count() {
        for seed in 0..200 {
            let (disk, mut rng) = (SimDisk::new(), Rng::new(seed));
            let mut last: Option<(DirectoryId, Boot)> = None;
            for _ in 0..8 {
                disk.stop_after(rng.below(8));
                match open_identity(&disk, Path::new("data"), server("server1")) {
                    Ok(DirectoryIdentity { directory, boot, .. }) => {
                        if let Some((known, before)) = last {
                            assert_eq!(directory, known);
                            assert!(boot > before, "seed {seed}");
                        }
                        last = Some((directory, boot));
                    }
                    Err(DirError::Io { .. }) => {}
                    Err(other) => panic!("{other}"),
                }
                disk.power_cut(&mut rng);
            }
        }
    }

    #[test]
    fn the_identity_of_a_newer_version_is_not_corrupt() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join(IDENTITY), identity::with_checksum("syncnet identity 2\n")).unwrap();
        let error = DataDir::open(directory.path(), ServerId::new("a").unwrap()).unwrap_err();
        assert!(matches!(error, DirError::Io { .. }) && error.to_string().contains("newer version"), "{error}");
    }
}
