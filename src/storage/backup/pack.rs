//! Packs, which hold consecutive entries in blocks:
//!
//! ```text
//! (length u32, entries, SHA-256 of the previous block's hash and the entries)*
//! ```
//!
//! Each hash covers all earlier blocks, so the last one identifies the pack. A run can therefore append to a pack without
//! reading it, and a reader can check each block before it uses the entries.

use sha2::{Digest, Sha256};

use super::BackupError;
use super::manifest::{FileInfo, FileKind, Generation};
use crate::consensus::message::Entry;
use crate::limits;
use crate::protocol::wire::backup::decode_entries;
use crate::protocol::wire::frame::{self, LENGTH_BYTES};
use crate::storage::log::disk::{Disk, DiskFile, read_with_retry};
use crate::types::{ClusterId, LogIndex};

const HASH_BYTES: usize = 32;

/// Returns what takes the place of the previous hash in a pack's first block. It ties the pack to its place in the log.
fn seed(cluster: ClusterId, first: LogIndex) -> [u8; HASH_BYTES] {
    let mut seed = [0; HASH_BYTES];
    seed[..8].copy_from_slice(&cluster.0.to_le_bytes());
    seed[8..16].copy_from_slice(&first.0.to_le_bytes());
    seed
}

fn block_hash(previous: &[u8; HASH_BYTES], entries: &[u8]) -> [u8; HASH_BYTES] {
    Sha256::new().chain_update(previous).chain_update(entries).finalize().into()
}

/// Appends blocks to a pack. They are durable only after [`PackWriter::sync`].
#[derive(Debug)]
pub(super) struct PackWriter<F> {
    file: F,
    /// Describes the blocks written so far.
    pub info: FileInfo,
}

impl<F: DiskFile> PackWriter<F> {
    /// Creates a pack whose first entry will be `first`.
    pub fn create(
        disk: &impl Disk<File = F>,
        number: u32,
        (cluster, first): (ClusterId, LogIndex),
    ) -> Result<Self, BackupError> {
        let info =
            FileInfo { kind: FileKind::Pack, number, last: first.previous(), bytes: 0, sha256: seed(cluster, first) };
        Ok(PackWriter { file: disk.create(&info.name()).map_err(BackupError::io(&info.name()))?, info })
    }

    /// Opens a pack to continue it.
    pub fn open(disk: &impl Disk<File = F>, info: FileInfo) -> Result<Self, BackupError> {
        Ok(PackWriter { file: disk.open(&info.name()).map_err(BackupError::read(&info.name()))?, info })
    }

    /// Appends a block with encoded entries, the last of which is `last`.
    pub fn append(&mut self, entries: &[u8], last: LogIndex) -> Result<(), BackupError> {
        let sha256 = block_hash(&self.info.sha256, entries);
        let mut block = Vec::with_capacity(LENGTH_BYTES + entries.len() + HASH_BYTES);
        frame::frame(&mut block, |out| out.extend_from_slice(entries));
        block.extend_from_slice(&sha256);
        self.file.write_at(&block, self.info.bytes).map_err(BackupError::io(&self.info.name()))?;
        self.info = FileInfo { last, sha256, bytes: self.info.bytes + block.len() as u64, ..self.info };
        Ok(())
    }

    pub fn sync(&self) -> Result<(), BackupError> {
        self.file.sync_data().map_err(BackupError::io(&self.info.name()))
    }
}

/// Checks that a pack ends with the hash that the manifest lists, without reading its blocks.
pub(super) fn check_last_hash(disk: &impl Disk, info: &FileInfo) -> Result<(), BackupError> {
    let (name, mut hash) = (info.name(), [0; HASH_BYTES]);
    let offset = info.bytes.saturating_sub(HASH_BYTES as u64);
    disk.open(&name).and_then(|file| read_with_retry(&file, &mut hash, offset)).map_err(BackupError::read(&name))?;
    if hash == info.sha256 { Ok(()) } else { Err(BackupError::corrupt(&name, "the file does not match the manifest")) }
}

/// Reads a pack block by block.
#[derive(Debug)]
pub(super) struct PackReader<F> {
    file: F,
    info: FileInfo,
    offset: u64,
    next: LogIndex,
    hash: [u8; HASH_BYTES],
}

impl<F: DiskFile> PackReader<F> {
    /// Opens a pack whose first entry is `first`.
    pub fn open(
        disk: &impl Disk<File = F>,
        info: FileInfo,
        (cluster, first): (ClusterId, LogIndex),
    ) -> Result<Self, BackupError> {
        let file = disk.open(&info.name()).map_err(BackupError::read(&info.name()))?;
        Ok(PackReader { file, info, offset: 0, next: first, hash: seed(cluster, first) })
    }

    /// Continues after the block that ends at `offset` with the entry `last`.
    fn seek(&mut self, last: LogIndex, offset: u64) -> Result<(), BackupError> {
        (self.next, self.offset) = (last.next(), offset);
        let read = read_with_retry(&self.file, &mut self.hash, offset.saturating_sub(HASH_BYTES as u64));
        read.map_err(BackupError::read(&self.info.name()))
    }

    /// Returns the verified entries of the next block, or `None` at the end of the pack.
    pub fn next_block(&mut self) -> Result<Option<Vec<Entry>>, BackupError> {
        let (name, offset) = (self.info.name(), self.offset);
        let corrupt = |problem: &str| BackupError::corrupt(&name, format!("{problem} in the block at offset {offset}"));
        if offset == self.info.bytes {
            if self.next != self.info.last.next() || self.hash != self.info.sha256 {
                return Err(BackupError::corrupt(&name, "the file does not match the manifest"));
            }
            return Ok(None);
        }
        let mut length = [0; LENGTH_BYTES];
        read_with_retry(&self.file, &mut length, offset).map_err(BackupError::read(&name))?;
        let length = u32::from_le_bytes(length) as usize;
        let end = offset + (LENGTH_BYTES + HASH_BYTES) as u64 + length as u64;
        if length > limits::BACKUP_BLOCK_BYTES_MAX || end > self.info.bytes {
            return Err(corrupt("invalid length"));
        }
        let mut block = vec![0; length + HASH_BYTES];
        read_with_retry(&self.file, &mut block, offset + LENGTH_BYTES as u64).map_err(BackupError::read(&name))?;
        let (encoded, stored) = block.split_at(length);
        let hash = block_hash(&self.hash, encoded);
        if hash != stored {
            return Err(corrupt("SHA-256 mismatch"));
        }
        let entries = decode_entries(self.next, encoded).map_err(|error| corrupt(&error.to_string()))?;
        self.next = entries.last().map_or(self.next, |entry| entry.index.next());
        (self.offset, self.hash) = (end, hash);
        Ok(Some(entries))
    }
}

/// The entries of a block, with the number of its pack and the offset at which it ends.
pub(super) type Block = (Vec<Entry>, (u32, u64));

/// Returns the blocks of a generation, or those after the one with this last entry and end offset. The first error ends the
/// iteration.
pub(super) fn blocks<'a, D: Disk>(
    disk: &'a D,
    generation: &'a Generation,
    after: Option<(LogIndex, u64)>,
) -> impl Iterator<Item = Result<Block, BackupError>> + 'a {
    let (last, offset) = after.unwrap_or_default();
    let mut packs = generation.packs_with_first().filter(move |(_, pack)| pack.last > last);
    let mut current: Option<PackReader<D::File>> = None;
    let mut next_block = move || loop {
        if let Some(reader) = &mut current
            && let Some(entries) = reader.next_block()?
        {
            return Ok(Some((entries, (reader.info.number, reader.offset))));
        }
        let Some((first, pack)) = packs.next() else { return Ok(None) };
        let reader = current.insert(PackReader::open(disk, *pack, (generation.head.cluster, first))?);
        if first <= last {
            reader.seek(last, offset)?;
        }
    };
    let mut has_failed = false;
    std::iter::from_fn(
        move || if has_failed { None } else { next_block().inspect_err(|_| has_failed = true).transpose() },
    )
}
