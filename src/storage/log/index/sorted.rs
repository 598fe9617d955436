//! A file of fixed-width rows in ascending order of their bytes: the format of the amendment and author indexes.
//!
//! ```text
//! block 0, 4096 bytes:
//!  0 8 bytes magic     16 u64 first entry     32 u64 rows
//!  8 u32 version: 1    24 u64 last entry
//! 12 u32 checksum
//! then blocks of 4096 bytes, each: u32 checksum, u32 0, as many rows as fit
//! ```

use std::io;

use super::blocks::{BLOCK, BLOCK_HEADER_BYTES, BlockWriter, Blocks, header_checksum, zeroed_block};
use crate::storage::log::checked_file::{self, FileError, put_u32, put_u64, u64_at};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::types::{DirectoryId, LogIndex, Lsn};

const VERSION: u32 = 1;

/// Identifies a file. A file with another identity counts as corrupt.
pub(super) struct Identity {
    pub name: String,
    pub magic: &'static [u8; 8],
    pub directory: DirectoryId,
    /// The first and last entry that the file covers.
    pub entries: (LogIndex, LogIndex),
}

impl Identity {
    /// Returns the value that makes the checksums of this file differ from those of others.
    fn salt(&self) -> Lsn {
        Lsn(self.entries.0.0 ^ u64::from_le_bytes(*self.magic))
    }

    fn header(&self, rows: u64) -> Vec<u8> {
        let mut header = zeroed_block();
        header[..8].copy_from_slice(self.magic);
        put_u32(&mut header, 8, VERSION);
        for (at, value) in [(16, self.entries.0.0), (24, self.entries.1.0), (32, rows)] {
            put_u64(&mut header, at, value);
        }
        let checksum = header_checksum(self.directory, self.salt(), &header);
        put_u32(&mut header, 12, checksum);
        header
    }

    /// Writes the file, replacing an older one.
    pub fn write<const N: usize>(
        &self,
        disk: &impl Disk,
        rows: impl ExactSizeIterator<Item = [u8; N]>,
    ) -> io::Result<()> {
        let temporary = format!("{}.tmp", self.name);
        let file = checked_file::create_or_replace(disk, &temporary)?;
        let mut out = BlockWriter::new(&file, self.directory, self.salt(), self.header(rows.len() as u64));
        out.rows(rows)?;
        out.flush()?;
        checked_file::commit_file(disk, &file, &temporary, &self.name)
    }

    pub fn open<D: Disk, const N: usize>(self, disk: &D) -> Result<SortedFile<D::File, N>, FileError> {
        let file = disk.open(&self.name).map_err(FileError::io(&self.name, 0))?;
        let mut header = zeroed_block();
        file.read_at(&mut header, 0).map_err(FileError::io(&self.name, 0))?;
        let (rows, salt) = (u64_at(&header, 32), self.salt());
        if header != self.header(rows) {
            return Err(FileError::damaged(&self.name, 0, "invalid header"));
        }
        Ok(SortedFile { rows, blocks: Blocks::new(file, self.name, self.directory, salt) })
    }
}

pub(super) struct SortedFile<F, const N: usize> {
    rows: u64,
    blocks: Blocks<F>,
}

impl<F: DiskFile, const N: usize> SortedFile<F, N> {
    const ROWS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / N) as u64;

    /// Returns a row, or `None` after the last one.
    pub fn row(&mut self, number: u64) -> Result<Option<[u8; N]>, FileError> {
        if number >= self.rows {
            return Ok(None);
        }
        let block = self.blocks.get(1 + number / Self::ROWS_PER_BLOCK)?;
        let at = BLOCK_HEADER_BYTES + (number % Self::ROWS_PER_BLOCK) as usize * N;
        Ok(block.get(at..).and_then(<[u8]>::first_chunk).copied())
    }

    /// Returns the number of the first row that is not below `key`.
    pub fn seek(&mut self, key: &[u8]) -> Result<u64, FileError> {
        let (mut low, mut high) = (0, self.rows);
        while low < high {
            let middle = low.midpoint(high);
            if self.row(middle)?.is_some_and(|row| row[..] < *key) { low = middle + 1 } else { high = middle }
        }
        Ok(low)
    }
}

/// Concatenates the fields of a row.
pub(super) fn join<const N: usize>(fields: &[&[u8]]) -> [u8; N] {
    let mut bytes = fields.iter().copied().flatten();
    std::array::from_fn(|_| bytes.next().copied().unwrap_or_default())
}

/// Returns the field of a row that starts at byte `at`.
pub(super) fn field<const N: usize>(row: &[u8], at: usize) -> [u8; N] {
    row.get(at..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}
