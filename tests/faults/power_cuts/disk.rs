//! A disk model that tracks both the visible and the durable state of files and directories. A power cut keeps, loses
//! or tears each unsynced page, size change and directory entry change, as chosen by a seeded random generator.

use std::collections::{BTreeMap, BTreeSet};

use fuser::Errno;
use syncnet::util::rng::Rng;

/// Page size in bytes: the unit of the page cache.
pub const PAGE: usize = 4096;
/// Sector size in bytes: the unit that a disk writes atomically.
const SECTOR: usize = 512;
/// Inode number of the root directory.
pub const ROOT: u64 = 1;

/// Counts what power cuts did to unsynced data.
#[derive(Clone, Copy, Debug, Default)]
pub struct LossStats {
    pub pages_kept: u64,
    pub pages_lost: u64,
    pub pages_torn: u64,
    pub sizes_kept: u64,
    pub sizes_lost: u64,
    pub names_kept: u64,
    pub names_lost: u64,
}

#[derive(Debug)]
pub struct Disk {
    nodes: BTreeMap<u64, Node>,
    last_inode: u64,
    /// Unsynced changes to directory entries, in order.
    changes: Vec<EntryChange>,
}

#[derive(Debug)]
pub enum Node {
    File(File),
    Directory(Directory),
}

#[derive(Debug, Default)]
pub struct File {
    /// The file's most recent name.
    pub name: String,
    /// The contents as processes see them.
    pub bytes: Vec<u8>,
    durable_size: usize,
    /// The durable contents of each page that may differ from `bytes`.
    old: BTreeMap<usize, DurablePage>,
}

#[derive(Debug)]
struct DurablePage {
    bytes: Vec<u8>,
    /// Whether the next sync writes the page. False after a failed sync, because the kernel then marks the page clean.
    dirty: bool,
}

#[derive(Debug, Default)]
pub struct Directory {
    pub names: BTreeMap<String, u64>,
    durable: BTreeMap<String, u64>,
}

#[derive(Clone, Debug)]
struct DirEntry {
    directory: u64,
    name: String,
}

#[derive(Clone, Debug)]
enum EntryChange {
    Added(DirEntry, u64),
    Removed(DirEntry, u64),
    Moved(DirEntry, DirEntry, u64),
}

/// What a power cut does to unsynced data.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Survival {
    /// Everything is lost.
    None,
    /// Everything is kept.
    Full,
    /// Each page, file size and directory change is kept or lost independently.
    Mixed,
    /// Like `Mixed`, except that directory changes are kept in order up to a random point, as in a journaling file
    /// system.
    Journal,
}

impl Disk {
    pub fn new() -> Disk {
        Disk {
            nodes: BTreeMap::from([(ROOT, Node::Directory(Directory::default()))]),
            last_inode: ROOT,
            changes: Vec::new(),
        }
    }

    pub fn node(&self, ino: u64) -> Result<&Node, Errno> {
        self.nodes.get(&ino).ok_or(Errno::ENOENT)
    }

    pub fn file(&mut self, ino: u64) -> Result<&mut File, Errno> {
        match self.nodes.get_mut(&ino) {
            Some(Node::File(file)) => Ok(file),
            Some(Node::Directory(_)) => Err(Errno::EISDIR),
            None => Err(Errno::ENOENT),
        }
    }

    pub fn directory(&self, ino: u64) -> Result<&Directory, Errno> {
        match self.node(ino)? {
            Node::Directory(directory) => Ok(directory),
            Node::File(_) => Err(Errno::ENOTDIR),
        }
    }

    fn directory_mut(&mut self, ino: u64) -> Option<&mut Directory> {
        match self.nodes.get_mut(&ino) {
            Some(Node::Directory(directory)) => Some(directory),
            _ => None,
        }
    }

    pub fn find(&self, directory: u64, name: &str) -> Result<u64, Errno> {
        self.directory(directory)?.names.get(name).copied().ok_or(Errno::ENOENT)
    }

    /// Checks whether a path exists.
    pub fn exists(&self, path: &str) -> bool {
        let found = path.split('/').try_fold(ROOT, |directory, name| self.find(directory, name));
        found.is_ok()
    }

    pub fn add(&mut self, directory: u64, name: &str, node: Node) -> Result<u64, Errno> {
        if self.directory(directory)?.names.contains_key(name) {
            return Err(Errno::EEXIST);
        }
        self.last_inode += 1;
        let ino = self.last_inode;
        self.nodes.insert(ino, node);
        let place = DirEntry::new(directory, name);
        self.change(EntryChange::Added(place, ino));
        Ok(ino)
    }

    pub fn remove(&mut self, directory: u64, name: &str) -> Result<(), Errno> {
        let ino = self.find(directory, name)?;
        if self.directory(ino).is_ok_and(|directory| !directory.names.is_empty()) {
            return Err(Errno::ENOTEMPTY);
        }
        self.change(EntryChange::Removed(DirEntry::new(directory, name), ino));
        Ok(())
    }

    pub fn rename(&mut self, from: (u64, &str), to: (u64, &str)) -> Result<(), Errno> {
        let ino = self.find(from.0, from.1)?;
        self.directory(to.0)?;
        if self.find(to.0, to.1).is_ok_and(|taken| self.directory(taken).is_ok()) {
            return Err(Errno::EEXIST);
        }
        self.change(EntryChange::Moved(DirEntry::new(from.0, from.1), DirEntry::new(to.0, to.1), ino));
        if let Ok(file) = self.file(ino) {
            file.name = to.1.to_owned();
        }
        Ok(())
    }

    fn change(&mut self, change: EntryChange) {
        self.apply(&change, |directory| &mut directory.names);
        self.changes.push(change);
    }

    fn apply(&mut self, change: &EntryChange, names: impl Fn(&mut Directory) -> &mut BTreeMap<String, u64>) {
        let (removed, added, ino) = match change {
            EntryChange::Added(place, ino) => (None, Some(place), *ino),
            EntryChange::Removed(place, ino) => (Some(place), None, *ino),
            EntryChange::Moved(from, to, ino) => (Some(from), Some(to), *ino),
        };
        // Keep the entry if it now refers to a different inode.
        if let Some(place) = removed
            && let Some(directory) = self.directory_mut(place.directory)
            && names(directory).get(&place.name) == Some(&ino)
        {
            names(directory).remove(&place.name);
        }
        if let Some(place) = added
            && let Some(directory) = self.directory_mut(place.directory)
        {
            names(directory).insert(place.name.clone(), ino);
        }
    }

    /// Makes a directory's entries durable. A move between directories becomes durable when the destination is synced.
    pub fn sync_directory(&mut self, ino: u64) -> Result<(), Errno> {
        self.directory(ino)?;
        let (done, left) =
            std::mem::take(&mut self.changes).into_iter().partition(|change| change.owning_directory() == ino);
        self.changes = left;
        let done: Vec<EntryChange> = done;
        for change in &done {
            self.apply(change, |directory| &mut directory.durable);
        }
        Ok(())
    }

    /// Checks whether a power cut could lose anything now, ignoring the lock file, whose contents do not matter.
    pub fn is_unsynced(&self) -> bool {
        let unsynced = |node: &Node| matches!(node, Node::File(file) if file.is_unsynced() && file.name != "lock");
        let of_lock = |change: &EntryChange| matches!(change, EntryChange::Added(place, _) if place.name == "lock");
        !self.changes.iter().all(of_lock) || self.nodes.values().any(unsynced)
    }

    /// Simulates a power cut. Whatever survives becomes both the visible and the durable state.
    pub fn power_cut(&mut self, rng: &mut Rng, stats: &mut LossStats) {
        let survival = match rng.below(10) {
            0..=2 => Survival::None,
            3 => Survival::Full,
            4..=6 => Survival::Mixed,
            _ => Survival::Journal,
        };
        let changes = std::mem::take(&mut self.changes);
        let up_to = rng.below(changes.len() as u64 + 1) as usize;
        for (at, change) in changes.iter().enumerate() {
            let kept = match survival {
                Survival::None => false,
                Survival::Full => true,
                Survival::Mixed => rng.chance(50),
                Survival::Journal => at < up_to,
            };
            if kept {
                self.apply(change, |directory| &mut directory.durable);
                stats.names_kept += 1;
            } else {
                stats.names_lost += 1;
            }
        }
        let mut left = BTreeMap::new();
        let mut reached = BTreeSet::from([ROOT]);
        while let Some(ino) = reached.pop_first() {
            let Some(mut node) = self.nodes.remove(&ino) else {
                continue;
            };
            match &mut node {
                Node::File(file) => file.power_cut(survival, rng, stats),
                Node::Directory(directory) => {
                    directory.names = directory.durable.clone();
                    reached.extend(directory.names.values());
                }
            }
            left.insert(ino, node);
        }
        self.nodes = left;
    }
}

impl DirEntry {
    fn new(directory: u64, name: &str) -> DirEntry {
        DirEntry { directory, name: name.to_owned() }
    }
}

impl EntryChange {
    /// Returns the directory whose sync makes this change durable.
    fn owning_directory(&self) -> u64 {
        match self {
            EntryChange::Added(place, _) | EntryChange::Removed(place, _) | EntryChange::Moved(_, place, _) => {
                place.directory
            }
        }
    }
}

impl File {
    pub fn named(name: &str) -> File {
        File { name: name.to_owned(), ..File::default() }
    }

    pub fn is_unsynced(&self) -> bool {
        !self.old.is_empty() || self.bytes.len() != self.durable_size
    }

    /// Reads a range, which is cut short at the end of the file.
    pub fn read(&self, offset: u64, size: usize) -> &[u8] {
        let from = (offset as usize).min(self.bytes.len());
        &self.bytes[from..(from + size).min(self.bytes.len())]
    }

    pub fn write(&mut self, offset: u64, bytes: &[u8]) {
        let (from, to) = (offset as usize, offset as usize + bytes.len());
        self.touch(from, to);
        if to > self.bytes.len() {
            self.bytes.resize(to, 0);
        }
        self.bytes[from..to].copy_from_slice(bytes);
    }

    pub fn set_size(&mut self, size: usize) {
        self.touch(size, self.bytes.len());
        self.bytes.resize(size, 0);
    }

    /// Saves the durable contents of the pages that overlap `from..to`, before they change.
    fn touch(&mut self, from: usize, to: usize) {
        for page in from / PAGE..to.div_ceil(PAGE) {
            let old = self
                .old
                .entry(page)
                .or_insert_with(|| DurablePage { bytes: padded_page(&self.bytes, page), dirty: true });
            old.dirty = true;
        }
    }

    pub fn sync(&mut self) {
        self.old.retain(|_, old| !old.dirty);
        self.durable_size = self.bytes.len();
    }

    /// Simulates a failed sync: the kernel reports the error once and marks the pages clean.
    pub fn fail_to_sync(&mut self) {
        self.old.values_mut().for_each(|old| old.dirty = false);
    }

    fn power_cut(&mut self, survival: Survival, rng: &mut Rng, stats: &mut LossStats) {
        let mut size = self.bytes.len();
        if size != self.durable_size {
            let kept = survival == Survival::Full || survival != Survival::None && rng.chance(50);
            if kept {
                stats.sizes_kept += 1;
            } else {
                stats.sizes_lost += 1;
                size = self.durable_size;
            }
        }
        let pages = self.bytes.len().max(size).div_ceil(PAGE);
        self.bytes.resize(pages * PAGE, 0);
        for (page, old) in std::mem::take(&mut self.old) {
            let Some(bytes) = self.bytes.get_mut(page * PAGE..(page + 1) * PAGE) else {
                continue;
            };
            let outcome = match survival {
                Survival::None => 0,
                Survival::Full => 1,
                Survival::Mixed | Survival::Journal => rng.below(3),
            };
            match outcome {
                0 => {
                    bytes.copy_from_slice(&old.bytes);
                    stats.pages_lost += 1;
                }
                1 => stats.pages_kept += 1,
                _ => {
                    // Sectors are usually written in order, but a disk may reorder them.
                    let in_order = rng.chance(50);
                    let up_to = rng.between(1, (PAGE / SECTOR) as u64 - 1) as usize;
                    for sector in 0..PAGE / SECTOR {
                        if if in_order { sector >= up_to } else { rng.chance(50) } {
                            let range = sector * SECTOR..(sector + 1) * SECTOR;
                            bytes[range.clone()].copy_from_slice(&old.bytes[range]);
                        }
                    }
                    stats.pages_torn += 1;
                }
            }
        }
        self.bytes.truncate(size);
        self.durable_size = size;
    }
}

/// Returns a page of a file, padded with zeros.
fn padded_page(bytes: &[u8], page: usize) -> Vec<u8> {
    let from = (page * PAGE).min(bytes.len());
    let mut copy = bytes[from..bytes.len().min(from + PAGE)].to_vec();
    copy.resize(PAGE, 0);
    copy
}
