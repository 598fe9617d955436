//! An in-memory disk with realistic failure modes, for the simulator and for tests. In a power cut, each unsynced page
//! is independently lost, kept or torn, and each unsynced directory change is lost or kept. After a failed sync, pages
//! can be read back but are not on disk. The same calls and the same random seed always give the same result.

mod test_controls;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use rustix::io::Errno;

use crate::storage::log::disk::{Disk, DiskFile, FileStamp, Space};
use crate::util::rng::Rng;

/// The page size: the unit in which the OS caches and writes data.
const PAGE: usize = 4096;
static ZEROS: [u8; PAGE] = [0; PAGE];
/// The sector size: the unit that a disk writes atomically.
const SECTOR: usize = 512;

/// A simulated disk. Clones refer to the same disk.
#[derive(Clone, Debug, Default)]
pub struct SimDisk {
    state: Arc<Mutex<DiskState>>,
}

/// An open file of a [`SimDisk`].
#[derive(Clone, Debug)]
pub struct SimFile {
    state: Arc<Mutex<DiskState>>,
    inode: u64,
}

#[derive(Clone, Debug, Default)]
struct DiskState {
    inodes: BTreeMap<u64, Inode>,
    next_inode: u64,
    dirs: BTreeSet<String>,
    /// Directory entries as the running system sees them.
    names: BTreeMap<String, u64>,
    /// The directory entries that would remain after a worst-case power cut.
    durable_names: BTreeMap<String, u64>,
    /// Directory changes since the last sync of their directory.
    name_changes: Vec<NameChange>,
    syncs_to_fail: u32,
    /// Scheduled read failures: how many more reads will succeed, and how many reads will fail after that.
    reads_to_fail: (u32, u32),
    /// How many more modifications will succeed before all of them start to fail. `None` if no crash is scheduled.
    changes_left: Option<u64>,
    stopped: bool,
    space: Option<u64>,
    syncs: u64,
    bytes_written: u64,
    /// The peak number of handles: open files plus clones of the disk.
    handles_max: usize,
}

#[derive(Clone, Debug)]
enum NameChange {
    Created(String, u64),
    Removed(String),
    Renamed(String, String, u64),
}

/// The contents of a page. Empty if all zeros, which is true of most pages in a log.
type Page = Vec<u8>;

#[derive(Clone, Debug, Default)]
struct Inode {
    size: u64,
    durable_size: u64,
    /// All-zero pages are omitted.
    durable: BTreeMap<u64, Page>,
    /// Pages that may differ from `durable`.
    cached: BTreeMap<u64, Cached>,
    /// Pages that fail with `EIO` when read.
    unreadable: BTreeSet<u64>,
}

#[derive(Clone, Debug)]
struct Cached {
    bytes: Page,
    /// Whether the next sync writes this page. False after a failed sync, because the OS marks the page as clean even
    /// though it was not written.
    dirty: bool,
}

impl SimDisk {
    /// Creates an empty disk.
    #[must_use]
    pub fn new() -> SimDisk {
        SimDisk::default()
    }

    /// Simulates a process crash: written bytes stay in the cache but do not become durable. Clears scheduled faults.
    pub fn kill(&self) {
        self.lock().clear_faults();
    }

    /// Simulates a power cut. Each non-durable page is lost, kept or torn, and each name or size change is lost or
    /// kept. Existing handles must not be used afterwards.
    pub fn power_cut(&self, rng: &mut Rng) {
        let mut state = self.lock();
        state.clear_faults();
        for change in std::mem::take(&mut state.name_changes) {
            if rng.chance(50) {
                change.apply(&mut state.durable_names);
            }
        }
        state.names = state.durable_names.clone();
        let named: BTreeSet<u64> = state.names.values().copied().collect();
        state.inodes.retain(|inode, _| named.contains(inode));
        for inode in state.inodes.values_mut() {
            inode.power_cut(rng);
        }
    }

    /// Makes the next `count` file or directory syncs fail. Their pages are marked clean without being written.
    pub fn fail_syncs(&self, count: u32) {
        self.lock().syncs_to_fail = count;
    }

    /// Simulates a crash at a chosen point. The next `changes` modifications (writes, syncs or directory changes)
    /// succeed, and all later ones fail until [`kill`](SimDisk::kill) or [`power_cut`](SimDisk::power_cut) is called.
    /// If the first failing modification is a write, half of its data is written.
    pub fn stop_after(&self, changes: u64) {
        self.lock().changes_left = Some(changes);
    }

    /// Limits the total size of all files; `None` for no limit.
    pub fn set_space(&self, bytes: Option<u64>) {
        self.lock().space = bytes;
    }

    /// Returns the total size of all files.
    #[must_use]
    pub fn used(&self) -> u64 {
        self.lock().used()
    }

    /// Returns the number of file and directory syncs so far.
    #[must_use]
    pub fn syncs(&self) -> u64 {
        self.lock().syncs
    }

    /// Returns the number of bytes written so far.
    #[must_use]
    pub fn bytes_written(&self) -> u64 {
        self.lock().bytes_written
    }

    /// Returns a file's contents as a running process would read them, including unsynced writes.
    #[must_use]
    pub fn contents(&self, name: &str) -> Option<Vec<u8>> {
        let state = self.lock();
        let inode = state.inodes.get(state.names.get(name)?)?;
        let mut bytes = vec![0; inode.size as usize];
        inode.read(&mut bytes, 0);
        Some(bytes)
    }

    /// Returns an independent disk with the same contents, both synced and unsynced.
    #[must_use]
    pub fn copy(&self) -> SimDisk {
        let mut state = self.lock().clone();
        state.handles_max = 0;
        SimDisk { state: Arc::new(Mutex::new(state)) }
    }

    fn lock(&self) -> MutexGuard<'_, DiskState> {
        lock(&self.state)
    }

    fn file(&self, inode: u64) -> SimFile {
        SimFile { state: Arc::clone(&self.state), inode }
    }
}

fn lock(state: &Mutex<DiskState>) -> MutexGuard<'_, DiskState> {
    state.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

fn parent_dir(name: &str) -> &str {
    name.rsplit_once('/').map_or("", |(dir, _)| dir)
}

fn not_found(name: &str) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("{name}: no such file"))
}

/// Expands a page to its full size for modification.
fn expand(page: &mut Page) -> &mut Page {
    if page.is_empty() {
        page.resize(PAGE, 0);
    }
    page
}

impl NameChange {
    fn dir(&self) -> &str {
        match self {
            NameChange::Created(name, _) | NameChange::Removed(name) | NameChange::Renamed(_, name, _) => {
                parent_dir(name)
            }
        }
    }

    fn apply(self, names: &mut BTreeMap<String, u64>) {
        match self {
            NameChange::Created(name, inode) => {
                names.insert(name, inode);
            }
            NameChange::Removed(name) => {
                names.remove(&name);
            }
            NameChange::Renamed(from, to, inode) => {
                names.remove(&from);
                names.insert(to, inode);
            }
        }
    }
}

impl DiskState {
    fn clear_faults(&mut self) {
        (self.syncs_to_fail, self.reads_to_fail) = (0, (0, 0));
        self.changes_left = None;
        self.stopped = false;
    }

    /// Counts a modification, and fails if the crash scheduled by `stop_after` has happened.
    fn begin_change(&mut self) -> io::Result<()> {
        if let Some(left) = &mut self.changes_left {
            self.stopped = *left == 0;
            *left = left.saturating_sub(1);
        }
        if self.stopped {
            return Err(io::Error::other("stopped (simulated)"));
        }
        Ok(())
    }

    /// Counts a sync, and fails if a failure is scheduled.
    fn begin_sync(&mut self) -> io::Result<()> {
        self.begin_change()?;
        self.syncs += 1;
        if self.syncs_to_fail > 0 {
            self.syncs_to_fail -= 1;
            return Err(io::Error::other("input/output error (simulated)"));
        }
        Ok(())
    }

    fn change(&mut self, change: NameChange) -> io::Result<()> {
        self.begin_change()?;
        change.clone().apply(&mut self.names);
        self.name_changes.push(change);
        Ok(())
    }

    /// Renames a directory, immediately and durably. The durability of its files is unchanged.
    fn rename_folder(&mut self, from: &str, to: &str) {
        let inside = format!("{from}/");
        let moved = |name: &String| match name.strip_prefix(&inside) {
            Some(rest) => format!("{to}/{rest}"),
            None if name == from => to.to_owned(),
            None => name.clone(),
        };
        self.dirs = self.dirs.iter().map(moved).collect();
        for names in [&mut self.names, &mut self.durable_names] {
            *names = names.iter().map(|(name, &inode)| (moved(name), inode)).collect();
        }
        for change in &mut self.name_changes {
            *change = match change {
                NameChange::Created(name, inode) => NameChange::Created(moved(name), *inode),
                NameChange::Removed(name) => NameChange::Removed(moved(name)),
                NameChange::Renamed(old, new, inode) => NameChange::Renamed(moved(old), moved(new), *inode),
            };
        }
    }

    fn used(&self) -> u64 {
        let sizes = self.names.values().filter_map(|inode| self.inodes.get(inode));
        sizes.map(|inode| inode.size).sum()
    }

    fn grow(&self, by: u64) -> io::Result<()> {
        match self.space {
            Some(space) if by > 0 && self.used() + by > space => {
                Err(io::Error::new(io::ErrorKind::StorageFull, "no space left (simulated)"))
            }
            _ => Ok(()),
        }
    }
}

impl Inode {
    /// Returns `None` for an all-zero page.
    fn page(&self, page: u64) -> Option<&Page> {
        let cached = self.cached.get(&page).map(|c| &c.bytes);
        cached.or_else(|| self.durable.get(&page)).filter(|bytes| !bytes.is_empty())
    }

    /// Copies the contents, even from unreadable pages.
    fn read(&self, buffer: &mut [u8], offset: u64) {
        let mut done = 0;
        for (page, from, to) in pages(offset, buffer.len()) {
            let part = &mut buffer[done..done + to - from];
            match self.page(page) {
                Some(bytes) => part.copy_from_slice(&bytes[from..to]),
                None => part.fill(0),
            }
            done += to - from;
        }
    }

    /// Writes part of a page to the cache.
    fn write(&mut self, page: u64, from: usize, bytes: &[u8]) {
        let durable = self.durable.get(&page);
        let cached = self
            .cached
            .entry(page)
            .or_insert_with(|| Cached { bytes: durable.cloned().unwrap_or_default(), dirty: true });
        cached.dirty = true;
        let zeros = bytes == &ZEROS[..bytes.len()];
        if zeros && (cached.bytes.is_empty() || bytes.len() == PAGE) {
            cached.bytes = Page::new();
        } else {
            expand(&mut cached.bytes)[from..from + bytes.len()].copy_from_slice(bytes);
        }
    }

    fn make_durable(&mut self, page: u64, bytes: Page) {
        if bytes.is_empty() || bytes == ZEROS {
            self.durable.remove(&page);
        } else {
            self.durable.insert(page, bytes);
        }
    }

    fn sync(&mut self) {
        self.durable_size = self.size;
        let dirty: Vec<u64> = self.cached.iter().filter(|(_, c)| c.dirty).map(|(&page, _)| page).collect();
        for page in dirty {
            if let Some(cached) = self.cached.remove(&page) {
                self.make_durable(page, cached.bytes);
            }
        }
    }

    fn power_cut(&mut self, rng: &mut Rng) {
        if self.size != self.durable_size && rng.chance(50) {
            self.durable_size = self.size;
        }
        self.size = self.durable_size;
        for (page, mut cached) in std::mem::take(&mut self.cached) {
            match rng.below(3) {
                0 => {}
                1 => self.make_durable(page, cached.bytes),
                _ => {
                    let kept = SECTOR * rng.between(1, (PAGE / SECTOR) as u64 - 1) as usize;
                    let mut bytes = self.durable.get(&page).cloned().unwrap_or_default();
                    expand(&mut bytes)[..kept].copy_from_slice(&expand(&mut cached.bytes)[..kept]);
                    self.make_durable(page, bytes);
                }
            }
        }
        let size = self.size;
        self.durable.retain(|&page, _| page * (PAGE as u64) < size);
    }
}

impl Disk for SimDisk {
    type File = SimFile;

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let state = self.lock();
        if !dir.is_empty() && !state.dirs.contains(dir) {
            return Err(not_found(dir));
        }
        let names = state.names.keys().filter(|name| parent_dir(name) == dir);
        let base_names = names.map(|name| name.rsplit('/').next().unwrap_or(name).to_owned());
        Ok(base_names.collect())
    }

    fn create_folder(&self, dir: &str) -> io::Result<()> {
        let mut state = self.lock();
        if !state.dirs.contains(dir) {
            state.grow(PAGE as u64)?;
            state.dirs.insert(dir.to_owned());
        }
        Ok(())
    }

    fn create(&self, name: &str) -> io::Result<SimFile> {
        let mut state = self.lock();
        let dir = parent_dir(name);
        if !dir.is_empty() && !state.dirs.contains(dir) {
            return Err(not_found(dir));
        }
        if state.names.contains_key(name) {
            return Err(io::Error::new(io::ErrorKind::AlreadyExists, format!("{name}: exists")));
        }
        let inode = state.next_inode;
        state.next_inode += 1;
        state.inodes.insert(inode, Inode::default());
        state.change(NameChange::Created(name.to_owned(), inode))?;
        Ok(self.file(inode))
    }

    fn open(&self, name: &str) -> io::Result<SimFile> {
        let inode = self.lock().names.get(name).copied();
        let file = inode.map(|inode| self.file(inode)).ok_or_else(|| not_found(name))?;
        let mut state = self.lock();
        state.handles_max = state.handles_max.max(Arc::strong_count(&self.state));
        Ok(file)
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        let mut state = self.lock();
        if !state.names.contains_key(name) {
            return Err(not_found(name));
        }
        state.change(NameChange::Removed(name.to_owned()))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut state = self.lock();
        let Some(inode) = state.names.get(from).copied() else {
            return Err(not_found(from));
        };
        state.change(NameChange::Renamed(from.to_owned(), to.to_owned(), inode))
    }

    fn rename_folder(&self, from: &str, to: &str) -> io::Result<()> {
        let mut state = self.lock();
        if !state.dirs.contains(from) {
            return Err(not_found(from));
        }
        state.begin_change()?;
        state.rename_folder(from, to);
        Ok(())
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        let mut state = self.lock();
        state.begin_sync()?;
        for change in std::mem::take(&mut state.name_changes) {
            if change.dir() == dir {
                change.apply(&mut state.durable_names);
            } else {
                state.name_changes.push(change);
            }
        }
        Ok(())
    }

    fn space(&self) -> io::Result<Space> {
        let state = self.lock();
        let all = state.space.unwrap_or(u64::MAX);
        Ok(Space { free: all - state.space.map_or(0, |space| state.used().min(space)), all })
    }

    fn stamp(&self, name: &str) -> io::Result<FileStamp> {
        if let Some(&inode) = self.lock().names.get(name) {
            return Ok(FileStamp { inode: (0, inode), ..FileStamp::default() });
        }
        let entries = crc32c::crc32c(self.list(name)?.join("/").as_bytes());
        Ok(FileStamp { modified: (0, entries.into()), ..FileStamp::default() })
    }
}

impl SimFile {
    fn with<T>(&self, f: impl FnOnce(&mut Inode) -> T) -> io::Result<T> {
        let mut state = lock(&self.state);
        let inode = state.inodes.get_mut(&self.inode);
        inode.map(f).ok_or_else(|| io::Error::other("file handle was opened before the power cut"))
    }

    fn reserve(&self, size: u64) -> io::Result<()> {
        let by = self.with(|inode| size.saturating_sub(inode.size))?;
        lock(&self.state).grow(by)
    }
}

/// Splits a byte range by page, yielding (page, from, to) with offsets relative to the page.
fn pages(offset: u64, length: usize) -> impl Iterator<Item = (u64, usize, usize)> {
    let end = offset + length as u64;
    let mut at = offset;
    std::iter::from_fn(move || {
        if at >= end {
            return None;
        }
        let (page, from) = (at / PAGE as u64, at as usize % PAGE);
        let to = PAGE.min(from + (end - at) as usize);
        at += (to - from) as u64;
        Some((page, from, to))
    })
}

impl DiskFile for SimFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        lock(&self.state).begin_read()?;
        self.with(|inode| {
            if offset + buffer.len() as u64 > inode.size {
                return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "unexpected end of file"));
            }
            if pages(offset, buffer.len()).any(|(page, _, _)| inode.unreadable.contains(&page)) {
                return Err(io::Error::from(Errno::IO));
            }
            inode.read(buffer, offset);
            Ok(())
        })?
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.reserve(offset + bytes.len() as u64)?;
        let (running, outcome) = {
            let mut state = lock(&self.state);
            let running = !state.stopped;
            (running, state.begin_change())
        };
        let bytes = match (running, &outcome) {
            (true, Ok(())) => bytes,
            // The crash happens here: write half of the data, not counting trailing padding.
            (true, Err(_)) => {
                let end = bytes.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
                &bytes[..end / 2]
            }
            (false, _) => return outcome,
        };
        lock(&self.state).bytes_written += bytes.len() as u64;
        self.with(|inode| {
            let mut done = 0;
            for (page, from, to) in pages(offset, bytes.len()) {
                // A partial page write makes the OS read the page first, which fails. A full write succeeds, because
                // the disk remaps the bad sector.
                if to - from < PAGE && inode.unreadable.contains(&page) {
                    return Err(io::Error::from(Errno::IO));
                }
                inode.unreadable.remove(&page);
                inode.write(page, from, &bytes[done..done + to - from]);
                done += to - from;
            }
            inode.size = inode.size.max(offset + bytes.len() as u64);
            Ok(())
        })??;
        outcome
    }

    fn sync_data(&self) -> io::Result<()> {
        let outcome = lock(&self.state).begin_sync();
        self.with(|inode| match outcome {
            Ok(()) => {
                inode.sync();
                Ok(())
            }
            Err(error) => {
                // Like Linux, keep the pages in the cache and never retry writing them.
                inode.cached.values_mut().for_each(|cached| cached.dirty = false);
                Err(error)
            }
        })?
    }

    fn size(&self) -> io::Result<u64> {
        self.with(|inode| inode.size)
    }

    fn stamp(&self) -> io::Result<FileStamp> {
        Ok(FileStamp { inode: (0, self.inode), ..FileStamp::default() })
    }

    fn set_size(&self, size: u64) -> io::Result<()> {
        self.reserve(size)?;
        lock(&self.state).begin_change()?;
        self.with(|inode| {
            if size < inode.size {
                let first = size / PAGE as u64;
                let touched: BTreeSet<u64> = inode.cached.keys().chain(inode.durable.keys()).copied().collect();
                for page in touched.into_iter().filter(|&page| page >= first) {
                    let from = if page == first { size as usize % PAGE } else { 0 };
                    inode.write(page, from, &ZEROS[from..]);
                }
            }
            inode.size = size;
        })
    }
}

#[cfg(test)]
mod tests;
