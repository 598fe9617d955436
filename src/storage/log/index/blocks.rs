//! The block format shared by a segment's index files: checksummed blocks of fixed-width rows. Block 0 is the file
//! header, with its checksum at byte 12. Every other block starts with its checksum and a `u32` whose meaning depends
//! on the file type.

use std::io;

use crate::limits::INDEX_BLOCKS_CACHED;
use crate::storage::log::checked_file::{self, FileError, put_u32, u32_at};
use crate::storage::log::disk::DiskFile;
use crate::types::{DirectoryId, Lsn};

pub const BLOCK: usize = 4096;
/// Size of a block header in bytes.
pub const BLOCK_HEADER_BYTES: usize = 8;
/// The number of bytes buffered per write.
const WRITE_BATCH_BYTES: usize = 64 * BLOCK;

#[must_use]
pub fn zeroed_block() -> Vec<u8> {
    vec![0; BLOCK]
}

/// Computes the checksum of a file header, treating its checksum field as zero.
#[must_use]
pub fn header_checksum(directory: DirectoryId, base: Lsn, header: &[u8]) -> u32 {
    let mut zeroed = header.to_vec();
    if let Some(checksum) = zeroed.get_mut(12..16) {
        checksum.fill(0);
    }
    checked_file::checksum(directory, base.0, 0, &zeroed)
}

/// A caching block reader for an open file.
#[derive(Debug)]
pub struct Blocks<F> {
    pub file: F,
    pub name: String,
    directory: DirectoryId,
    /// The base LSN of the file's segment.
    base: Lsn,
    /// Verified blocks, most recently used last.
    cache: Vec<(u64, Vec<u8>)>,
}

impl<F: DiskFile> Blocks<F> {
    pub fn new(file: F, name: String, directory: DirectoryId, base: Lsn) -> Blocks<F> {
        Blocks { file, name, directory, base, cache: Vec::new() }
    }

    /// Reads and verifies a block.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn get(&mut self, number: u64) -> Result<&[u8], FileError> {
        let at = self.cache.iter().rposition(|&(other, _)| other == number);
        match at {
            Some(at) if at + 1 == self.cache.len() => {}
            Some(at) => {
                let block = self.cache.remove(at);
                self.cache.push(block);
            }
            None => {
                let offset = number * BLOCK as u64;
                let mut bytes = zeroed_block();
                let read = self.file.read_at(&mut bytes, offset);
                read.map_err(FileError::io(&self.name, offset))?;
                if checked_file::checksum(self.directory, self.base.0, number, &bytes[4..]) != u32_at(&bytes, 0) {
                    return Err(self.corrupt(number, "block checksum mismatch"));
                }
                if self.cache.len() >= INDEX_BLOCKS_CACHED {
                    self.cache.remove(0);
                }
                self.cache.push((number, bytes));
            }
        }
        Ok(self.cache.last().map_or(&[], |(_, bytes)| bytes))
    }

    /// Returns the number of cached blocks.
    #[cfg(test)]
    pub fn count(&self) -> usize {
        self.cache.len()
    }

    #[must_use]
    pub fn corrupt(&self, number: u64, text: &str) -> FileError {
        FileError::damaged(&self.name, number * BLOCK as u64, text)
    }
}

/// Writes blocks to a file in batches.
pub struct BlockWriter<'f, F> {
    file: &'f F,
    directory: DirectoryId,
    base: Lsn,
    number: u64,
    written: u64,
    bytes: Vec<u8>,
}

impl<'f, F: DiskFile> BlockWriter<'f, F> {
    /// Starts a file with the given header, which must already contain its checksum.
    pub fn new(file: &'f F, directory: DirectoryId, base: Lsn, header: Vec<u8>) -> BlockWriter<'f, F> {
        BlockWriter { file, directory, base, number: 1, written: 0, bytes: header }
    }

    /// Sets a block's checksum and appends the block.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn block(&mut self, mut block: Vec<u8>) -> io::Result<()> {
        let checksum = checked_file::checksum(self.directory, self.base.0, self.number, &block[4..]);
        put_u32(&mut block, 0, checksum);
        self.bytes.append(&mut block);
        self.number += 1;
        if self.bytes.len() >= WRITE_BATCH_BYTES {
            self.flush()?;
        }
        Ok(())
    }

    /// Appends rows of one kind, starting in a new block.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn rows<const N: usize>(&mut self, rows: impl Iterator<Item = [u8; N]>) -> io::Result<()> {
        let (mut block, mut at) = (zeroed_block(), BLOCK_HEADER_BYTES);
        for row in rows {
            if at + N > BLOCK {
                self.block(std::mem::replace(&mut block, zeroed_block()))?;
                at = BLOCK_HEADER_BYTES;
            }
            block[at..at + N].copy_from_slice(&row);
            at += N;
        }
        if at > BLOCK_HEADER_BYTES {
            self.block(block)?;
        }
        Ok(())
    }

    /// # Errors
    /// Returns any disk error.
    pub fn flush(&mut self) -> io::Result<()> {
        self.file.write_at(&self.bytes, self.written)?;
        self.written += self.bytes.len() as u64;
        self.bytes.clear();
        Ok(())
    }
}
