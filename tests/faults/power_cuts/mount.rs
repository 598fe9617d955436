//! Exposes the disks through FUSE. Every file operation reaches the [`Machine`] without kernel caching.

use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use fuser::{
    BackgroundSession, Config, Errno, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, Generation, INodeNo,
    LockOwner, Mode, MountOption, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCreate, ReplyData, ReplyDirectory,
    ReplyEmpty, ReplyEntry, ReplyOpen, ReplyStatfs, ReplyWrite, Request, SecurityContext, Session, SetAttr, WriteFlags,
};

use super::disk::{Directory, Disk, File, Node, PAGE};
use super::machine::{DiskOperation, Machine};
use crate::support::skip::{Skip, skip};

/// Disables kernel caching, which would return stale data after a power cut.
const TTL: Duration = Duration::ZERO;
const GENERATION: Generation = Generation(0);

/// One of the machine's disks as a FUSE file system.
struct FuseDisk {
    machine: Arc<Machine>,
    drive: usize,
}

/// Mounts a disk until the result is dropped. Prints a message and returns `None` if this machine cannot mount FUSE file
/// systems.
///
/// # Panics
/// If mounting fails although it should be possible.
pub fn mount(machine: &Arc<Machine>, drive: usize, path: &Path) -> Option<BackgroundSession> {
    let mounted = FuseDisk { machine: Arc::clone(machine), drive };
    let mut config = Config::default();
    config.mount_options = vec![MountOption::FSName("syncnet-test".to_owned()), MountOption::NoAtime];
    match Session::new(mounted, path, &config).and_then(Session::spawn) {
        Ok(session) => Some(session),
        Err(error) => {
            let reason = skip_reason();
            assert!(reason.is_some(), "mount failed although FUSE is available: {error}");
            println!("{}: {error}", reason.unwrap_or_default());
            skip(Skip::NoFuse);
            None
        }
    }
}

/// Returns the reason why FUSE file systems cannot be mounted here, if there is one.
fn skip_reason() -> Option<String> {
    let opened = std::fs::OpenOptions::new().read(true).write(true).open("/dev/fuse");
    if let Err(error) = opened {
        return Some(format!("cannot open /dev/fuse ({error})"));
    }
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    // Mounting requires CAP_SYS_ADMIN.
    let capable = |set: &str| {
        let hex = status.lines().find_map(|line| line.strip_prefix(set));
        let bits = hex.and_then(|hex| u64::from_str_radix(hex.trim(), 16).ok());
        bits.is_none_or(|bits| bits & (1 << 21) != 0)
    };
    if !capable("CapBnd:") {
        return Some("mounting is not permitted, as in many containers".to_owned());
    }
    if capable("CapEff:") {
        return None;
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let helper = |name| std::env::split_paths(&path).any(|directory| directory.join(name).exists());
    if helper("fusermount3") || helper("fusermount") {
        return None;
    }
    Some("not running as root, and fusermount3 is not installed".to_owned())
}

fn name_of(name: &OsStr) -> Result<&str, Errno> {
    name.to_str().ok_or(Errno::EINVAL)
}

fn attributes(disk: &Disk, ino: u64) -> Result<FileAttr, Errno> {
    let (kind, size, perm) = match disk.node(ino)? {
        Node::File(file) => (FileType::RegularFile, file.bytes.len() as u64, 0o600),
        Node::Directory(_) => (FileType::Directory, 0, 0o700),
    };
    Ok(FileAttr {
        ino: INodeNo(ino),
        size,
        blocks: size.div_ceil(512),
        atime: UNIX_EPOCH,
        mtime: UNIX_EPOCH,
        ctime: UNIX_EPOCH,
        crtime: UNIX_EPOCH,
        kind,
        perm,
        nlink: 1,
        uid: rustix::process::geteuid().as_raw(),
        gid: rustix::process::getegid().as_raw(),
        rdev: 0,
        blksize: PAGE as u32,
        flags: 0,
    })
}

impl FuseDisk {
    fn inspect<T>(&self, read: impl FnOnce(&mut Disk) -> Result<T, Errno>) -> Result<T, Errno> {
        self.machine.inspect(self.drive, read)
    }

    fn change<T>(
        &self,
        change: &DiskOperation<'_>,
        operation: impl FnOnce(&mut Disk) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        self.machine.change(self.drive, change, operation)
    }

    fn add(&self, directory: INodeNo, name: &OsStr, file: bool) -> Result<FileAttr, Errno> {
        let name = name_of(name)?;
        let node = if file { Node::File(File::named(name)) } else { Node::Directory(Directory::default()) };
        self.change(&DiskOperation::DirEntry, |disk| {
            let ino = disk.add(directory.0, name, node)?;
            attributes(disk, ino)
        })
    }

    fn remove(&self, directory: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        done(
            reply,
            name_of(name).and_then(|name| self.change(&DiskOperation::DirEntry, |disk| disk.remove(directory.0, name))),
        );
    }
}

fn done(reply: ReplyEmpty, outcome: Result<(), Errno>) {
    match outcome {
        Ok(()) => reply.ok(),
        Err(error) => reply.error(error),
    }
}

fn entry(reply: ReplyEntry, outcome: Result<FileAttr, Errno>) {
    match outcome {
        Ok(attributes) => reply.entry(&TTL, &attributes, GENERATION),
        Err(error) => reply.error(error),
    }
}

fn attr(reply: ReplyAttr, outcome: Result<FileAttr, Errno>) {
    match outcome {
        Ok(attributes) => reply.attr(&TTL, &attributes),
        Err(error) => reply.error(error),
    }
}

impl Filesystem for FuseDisk {
    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let found = name_of(name).and_then(|name| {
            self.inspect(|disk| {
                let ino = disk.find(parent.0, name)?;
                attributes(disk, ino)
            })
        });
        entry(reply, found);
    }

    fn getattr(&self, _: &Request, ino: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        attr(reply, self.inspect(|disk| attributes(disk, ino.0)));
    }

    fn setattr(&self, _: &Request, ino: INodeNo, changes: SetAttr, _: Option<FileHandle>, _: bool, reply: ReplyAttr) {
        let sized = match changes.size {
            Some(size) => self.change(&DiskOperation::Size(ino.0), |disk| {
                disk.file(ino.0)?.set_size(size as usize);
                Ok(())
            }),
            None => Ok(()),
        };
        attr(reply, sized.and_then(|()| self.inspect(|disk| attributes(disk, ino.0))));
    }

    fn mkdir(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        _mode: Mode,
        _umask: Mode,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        entry(reply, self.add(parent, name, false));
    }

    fn unlink(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        self.remove(parent, name, reply);
    }

    fn rmdir(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        self.remove(parent, name, reply);
    }

    fn rename(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        new_parent: INodeNo,
        new_name: &OsStr,
        flags: RenameFlags,
        _: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        let renamed = match (name_of(name), name_of(new_name)) {
            _ if !flags.is_empty() => Err(Errno::EINVAL),
            (Ok(name), Ok(new_name)) => {
                self.change(&DiskOperation::DirEntry, |disk| disk.rename((parent.0, name), (new_parent.0, new_name)))
            }
            (Err(error), _) | (_, Err(error)) => Err(error),
        };
        done(reply, renamed);
    }

    fn create(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        _mode: Mode,
        _umask: Mode,
        _: OpenFlags,
        _kill_suid_gid: bool,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        match self.add(parent, name, true) {
            Ok(attributes) => {
                reply.created(&TTL, &attributes, GENERATION, FileHandle(0), FopenFlags::FOPEN_DIRECT_IO);
            }
            Err(error) => reply.error(error),
        }
    }

    fn open(&self, _: &Request, ino: INodeNo, _: OpenFlags, _kill_suid_gid: bool, reply: ReplyOpen) {
        match self.inspect(|disk| disk.file(ino.0).map(|_| ())) {
            Ok(()) => reply.opened(FileHandle(0), FopenFlags::FOPEN_DIRECT_IO),
            Err(error) => reply.error(error),
        }
    }

    fn read(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        size: u32,
        _flags: OpenFlags,
        _lock_owner: Option<LockOwner>,
        reply: ReplyData,
    ) {
        match self.inspect(|disk| Ok(disk.file(ino.0)?.read(offset, size as usize).to_vec())) {
            Ok(bytes) => reply.data(&bytes),
            Err(error) => reply.error(error),
        }
    }

    fn write(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        bytes: &[u8],
        _write_flags: WriteFlags,
        _flags: OpenFlags,
        _lock_owner: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let written = self.change(&DiskOperation::Write(ino.0, offset, bytes), |disk| {
            disk.file(ino.0)?.write(offset, bytes);
            Ok(())
        });
        match written {
            Ok(()) => reply.written(bytes.len() as u32),
            Err(error) => reply.error(error),
        }
    }

    fn fsync(&self, _: &Request, ino: INodeNo, _: FileHandle, _datasync: bool, reply: ReplyEmpty) {
        let synced = self.change(&DiskOperation::Sync(ino.0), |disk| {
            disk.file(ino.0)?.sync();
            Ok(())
        });
        done(reply, synced);
    }

    fn fsyncdir(&self, _: &Request, ino: INodeNo, _: FileHandle, _datasync: bool, reply: ReplyEmpty) {
        done(reply, self.change(&DiskOperation::DirSync, |disk| disk.sync_directory(ino.0)));
    }

    fn readdir(&self, _: &Request, ino: INodeNo, _: FileHandle, offset: u64, mut reply: ReplyDirectory) {
        let listed = self.inspect(|disk| {
            let mut all = vec![(ino.0, FileType::Directory, ".".to_owned())];
            all.push((ino.0, FileType::Directory, "..".to_owned()));
            for (name, &ino) in &disk.directory(ino.0)?.names {
                let kind = match disk.node(ino)? {
                    Node::File(_) => FileType::RegularFile,
                    Node::Directory(_) => FileType::Directory,
                };
                all.push((ino, kind, name.clone()));
            }
            Ok(all)
        });
        match listed {
            Ok(all) => {
                for (at, (ino, kind, name)) in all.into_iter().enumerate().skip(offset as usize) {
                    if reply.add(INodeNo(ino), at as u64 + 1, kind, name) {
                        break;
                    }
                }
                reply.ok();
            }
            Err(error) => reply.error(error),
        }
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        // 16 GiB, all of it free.
        let blocks = 1 << 22;
        reply.statfs(blocks, blocks, blocks, blocks, blocks, PAGE as u32, 255, PAGE as u32);
    }

    fn flush(&self, _: &Request, _: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        // Closing a file does not sync it. After ENOSYS, the kernel stops sending flushes.
        reply.error(Errno::ENOSYS);
    }
}
