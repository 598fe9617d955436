//! Test-only access to a simulated disk: inspecting its durable contents and injecting rare faults.

use std::io;

use rustix::io::Errno;

use super::{Cached, DiskState, Inode, PAGE, Page, SimDisk, ZEROS, expand};
use crate::util::rng::Rng;

impl SimDisk {
    /// Returns a file's current size, including unsynced changes.
    #[must_use]
    pub fn size_of(&self, name: &str) -> Option<u64> {
        let state = self.lock();
        let inode = state.names.get(name)?;
        Some(state.inodes.get(inode)?.size)
    }

    /// Returns whether the file's name and its first `bytes` bytes would survive a power cut now.
    #[must_use]
    pub fn is_durable(&self, name: &str, bytes: u64) -> bool {
        let state = self.lock();
        let named = state.names.get(name);
        let inode = named.and_then(|inode| state.inodes.get(inode));
        named == state.durable_names.get(name) && inode.is_some_and(|inode| inode.is_durable(bytes))
    }

    /// Returns whether a file has non-zero bytes at or after `offset`, in the cache or on disk.
    #[must_use]
    pub fn has_data_from(&self, name: &str, offset: u64) -> bool {
        let state = self.lock();
        let inode = state.names.get(name).and_then(|inode| state.inodes.get(inode));
        inode.is_some_and(|inode| inode.has_data_from(offset))
    }

    /// Returns the peak number of handles: open files plus clones of this disk.
    #[must_use]
    pub fn handles_max(&self) -> usize {
        self.lock().handles_max
    }

    /// Simulates memory pressure: evicts some of the pages that a failed sync left in the cache, exposing the old
    /// bytes.
    pub fn forget_unwritten(&self, rng: &mut Rng) {
        for inode in self.lock().inodes.values_mut() {
            inode.cached.retain(|_, cached| cached.dirty || rng.chance(50));
        }
    }

    /// Simulates background writeback of all file data.
    pub fn write_back(&self) {
        self.lock().inodes.values_mut().for_each(Inode::sync);
    }

    /// Discards everything unsynced, as a worst-case power cut would.
    pub fn lose_unsynced(&self) {
        let mut state = self.lock();
        state.name_changes.clear();
        state.names = state.durable_names.clone();
        for inode in state.inodes.values_mut() {
            inode.cached.clear();
            inode.size = inode.durable_size;
        }
    }

    /// Flips one bit of the byte at `offset`, on disk and in the cache. Returns false if there is no such byte.
    pub fn flip_bit(&self, name: &str, offset: u64, bit: u32) -> bool {
        let mut state = self.lock();
        let inode = state.names.get(name).copied();
        let Some(inode) = inode.and_then(|inode| state.inodes.get_mut(&inode)) else {
            return false;
        };
        if offset >= inode.size {
            return false;
        }
        let (page, at) = (offset / PAGE as u64, offset as usize % PAGE);
        inode.durable.entry(page).or_insert_with(|| vec![0; PAGE])[at] ^= 1 << (bit % 8);
        if let Some(cached) = inode.cached.get_mut(&page) {
            expand(&mut cached.bytes)[at] ^= 1 << (bit % 8);
        }
        true
    }

    /// Makes the page containing `offset` unreadable until it is fully overwritten. Returns false if there is no such
    /// byte.
    pub fn lose_page(&self, name: &str, offset: u64) -> bool {
        let mut state = self.lock();
        let inode = state.names.get(name).copied();
        let Some(inode) = inode.and_then(|inode| state.inodes.get_mut(&inode)) else {
            return false;
        };
        let page = offset / PAGE as u64;
        inode.cached.remove(&page);
        inode.make_durable(page, vec![0xBD; PAGE]);
        inode.unreadable.insert(page);
        offset < inode.size
    }

    /// Lets `first` reads succeed, then fails the next `count` with `EIO`.
    pub fn fail_reads(&self, first: u32, count: u32) {
        self.lock().reads_to_fail = (first, count);
    }

    /// Discards the first unsynced page of each file and makes the remaining unsynced pages durable.
    pub fn lose_first_pages(&self) {
        for inode in self.lock().inodes.values_mut() {
            inode.cached.pop_first();
            for (page, cached) in std::mem::take(&mut inode.cached) {
                inode.make_durable(page, cached.bytes);
            }
        }
    }
}

impl DiskState {
    /// Counts a read, and fails if a failure is scheduled.
    pub(super) fn begin_read(&mut self) -> io::Result<()> {
        let (first, count) = &mut self.reads_to_fail;
        if *first > 0 || *count == 0 {
            *first = first.saturating_sub(1);
            return Ok(());
        }
        *count -= 1;
        Err(io::Error::from(Errno::IO))
    }
}

impl Inode {
    fn is_durable(&self, bytes: u64) -> bool {
        let same = |(page, cached): (&u64, &Cached)| {
            let used = (bytes - page * PAGE as u64).min(PAGE as u64) as usize;
            let durable = self.durable.get(page).map_or(&ZEROS[..], |bytes| &bytes[..]);
            let seen = if cached.bytes.is_empty() { &ZEROS[..] } else { &cached.bytes };
            seen[..used] == durable[..used]
        };
        bytes <= self.durable_size && self.cached.range(..bytes.div_ceil(PAGE as u64)).all(same)
    }

    fn has_data_from(&self, offset: u64) -> bool {
        let first = offset / PAGE as u64;
        let data = |page: u64, bytes: &Page| {
            let from = if page == first { offset as usize % PAGE } else { 0 };
            bytes.iter().skip(from).any(|&byte| byte != 0)
        };
        let durable = self.durable.range(first..).any(|(&page, bytes)| data(page, bytes));
        let mut cached = self.cached.range(first..);
        durable || cached.any(|(&page, cached)| data(page, &cached.bytes))
    }
}
