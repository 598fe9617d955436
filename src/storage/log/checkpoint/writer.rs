//! Writes a checkpoint file: the snapshot block by block, then the pending events, and finally the header.

use std::io;

use super::{BLOCK_HEADER_BYTES, CheckpointHeader, CheckpointInfo, HEADER_BYTES, VERSION, file_name};
use crate::consensus::message::{CheckpointId, LogPosition};
use crate::limits::CHECKPOINT_BLOCK_BYTES;
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::{self, put_u32};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::index::packed::write_varint;
use crate::types::{DirectoryId, FeatureLevel, LogIndex};

/// The metadata stored in a checkpoint's header.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct CheckpointSummary {
    pub at: LogPosition,
    /// The running checksum of the log up to and including `at`.
    pub chain: u32,
    pub digest: u64,
    /// The timestamp of the checkpoint's last entry on the log's monotonic clock (the log age), in milliseconds.
    pub age_ms: u64,
    /// The last entry covered by an index file.
    pub indexed: LogIndex,
    /// Whether the checkpoint was received from another server and the log restarts after it.
    pub begins: bool,
}

/// An unfinished checkpoint. Dropping it removes its file.
#[derive(Debug)]
pub struct CheckpointWriter<D: Disk> {
    disk: D,
    directory: DirectoryId,
    index: LogIndex,
    file: D::File,
    temporary: String,
    block: Vec<u8>,
    number: u64,
    written: u64,
    bytes: u64,
    checksum: u32,
    version: u32,
    finished: bool,
}

impl<D: Disk> CheckpointWriter<D> {
    pub(super) fn new(disk: &D, directory: DirectoryId, index: LogIndex) -> io::Result<CheckpointWriter<D>> {
        let temporary = format!("{}.tmp", file_name(index));
        let file = checked_file::create_or_replace(disk, &temporary)?;
        Ok(CheckpointWriter {
            disk: disk.clone(),
            directory,
            index,
            file,
            temporary,
            block: Vec::new(),
            number: 1,
            written: HEADER_BYTES as u64,
            bytes: 0,
            checksum: 0,
            version: VERSION,
            finished: false,
        })
    }

    /// Records the level of the snapshot in the header. An older server then refuses to start, instead of quarantining
    /// a snapshot that it cannot decode.
    pub(crate) fn at_level(mut self, level: FeatureLevel) -> CheckpointWriter<D> {
        self.version = level.format_version().map_or(VERSION, u32::from);
        self
    }

    /// Appends snapshot bytes.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.bytes += bytes.len() as u64;
        self.checksum = crc32c::crc32c_append(self.checksum, bytes);
        self.fill(bytes)
    }

    fn fill(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            let free = CHECKPOINT_BLOCK_BYTES - self.block.len();
            let (now, later) = bytes.split_at(free.min(bytes.len()));
            self.block.extend_from_slice(now);
            bytes = later;
            if self.block.len() == CHECKPOINT_BLOCK_BYTES {
                self.end_block()?;
            }
        }
        Ok(())
    }

    fn end_block(&mut self) -> io::Result<()> {
        if self.block.is_empty() {
            return Ok(());
        }
        let mut bytes = vec![0; BLOCK_HEADER_BYTES];
        put_u32(&mut bytes, 4, self.block.len() as u32);
        bytes.append(&mut self.block);
        let checksum = checked_file::checksum(self.directory, self.index.0, self.number, &bytes[4..]);
        put_u32(&mut bytes, 0, checksum);
        self.file.write_at(&bytes, self.written)?;
        self.written += bytes.len() as u64;
        self.number += 1;
        Ok(())
    }

    pub(super) fn finish(mut self, summary: &CheckpointSummary, pending: &[EventRef]) -> io::Result<CheckpointInfo> {
        if summary.at.index != self.index {
            return Err(io::Error::other("cannot finish checkpoint: it was started at a different index"));
        }
        self.end_block()?;
        let mut pending_bytes = 0;
        let mut bytes = Vec::new();
        for event in pending {
            bytes.clear();
            for number in [
                event.room.0,
                event.position.0,
                event.seq.0,
                u64::from(event.group.0),
                event.index.0,
                u64::from(event.part.0),
            ] {
                write_varint(&mut bytes, number);
            }
            pending_bytes += bytes.len() as u64;
            self.fill(&bytes)?;
        }
        self.end_block()?;
        let info = CheckpointInfo {
            id: CheckpointId {
                at: summary.at,
                chain: summary.chain,
                digest: summary.digest,
                bytes: self.bytes,
                check: self.checksum,
            },
            age_ms: summary.age_ms,
            indexed: summary.indexed,
            begins: summary.begins,
        };
        let header = CheckpointHeader { info, pending_bytes, pending: pending.len() as u64, version: self.version };
        self.file.write_at(&header.encode(self.directory), 0)?;
        checked_file::commit_file(&self.disk, &self.file, &self.temporary, &file_name(self.index))?;
        self.finished = true;
        Ok(info)
    }
}

impl<D: Disk> Drop for CheckpointWriter<D> {
    fn drop(&mut self) {
        if !self.finished {
            // Free the space in case the disk is full. If this fails, the next startup removes the file.
            let _ = self.disk.remove(&self.temporary);
        }
    }
}
