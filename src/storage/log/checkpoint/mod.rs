//! A server's checkpoint files, `checkpoint/<index of the last included entry>.ckpt`.
//!
//! A file holds a snapshot of the state, which is byte-identical on every server. The snapshot is followed by the
//! *pending events*, which are the room events from segments that did not have an index file yet. Both are stored in
//! blocks whose checksums are seeded with the directory id. This module treats the snapshot as opaque bytes.
//!
//! ```text
//! header, 128 bytes:
//!  0 8 bytes "SYNCCKP\n"    24 u64 index of the last entry       48 u64 snapshot length
//!  8 u32 version            32 u32 chain                         56 u64 log age in ms
//! 12 u32 checksum           36 u32 CRC-32C of the snapshot       64 u64 length of the pending events
//! 16 u64 term of the entry  40 u64 digest of the state           72 u64 number of pending events
//! 80 u64 last entry covered by an index file; events of later entries are pending
//! 88 u32 1 if received from another server and the log starts after it; then zeros
//! then blocks: u32 checksum, u32 length, up to 64 KiB of data; first the snapshot, then the pending events
//! ```
//!
//! A pending event is encoded as six LEB128 varints: room, position, message number (or 0), group, entry index, and
//! command number within the entry. A file is renamed to its final name only after it is fully durable.

mod partial;
mod spare;
mod writer;

#[cfg(test)]
mod tests;

pub(crate) use spare::create_spare;
pub use writer::{CheckpointSummary, CheckpointWriter};

use std::io;

use super::EventRef;
use super::checked_file::{self, FileError, u32_at, u64_at};
use super::disk::{Disk, DiskFile, read_with_retry};
use crate::consensus::message::{CheckpointId, LogPosition};
use crate::limits::{CHECKPOINT_BLOCK_BYTES, CHECKPOINT_CHUNK_BYTES_MAX, ENTRY_COMMANDS_MAX};
use crate::types::{DirectoryId, FeatureLevel, GroupId, LogIndex, Part, Position, RoomId, Seq, Term};

/// The checkpoint subdirectory of the data directory.
pub const DIR_NAME: &str = "checkpoint";
/// The file format version up to feature level 8. From level 9 on, the version is the level of the snapshot.
pub const VERSION: u32 = 2;
/// The previous format version, which can still be read. It stores no command numbers, so each pending event belongs to
/// the first command of its entry.
const VERSION_1: u32 = 1;

const MAGIC: &[u8; 8] = b"SYNCCKP\n";
const SUFFIX: &str = ".ckpt";
const HEADER_BYTES: usize = 128;
/// Size of a block header in bytes.
const BLOCK_HEADER_BYTES: usize = 8;
const BLOCK: u64 = CHECKPOINT_BLOCK_BYTES as u64;

/// Metadata of a complete checkpoint.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct CheckpointInfo {
    pub id: CheckpointId,
    /// The timestamp of the checkpoint's last entry on the log's monotonic clock (the log age), in milliseconds.
    pub age_ms: u64,
    /// The last entry covered by an index file. Events from later entries are pending.
    pub indexed: LogIndex,
    /// Whether the checkpoint was received from another server and the log restarts after it.
    pub begins: bool,
}

/// The checkpoints of one server.
#[derive(Clone, Debug)]
pub struct Checkpoints<D> {
    disk: D,
    directory: DirectoryId,
    list: Vec<CheckpointInfo>,
    invalid: Vec<(String, u64, String)>,
    /// The path of a checkpoint file that was written by a newer version of this program, if there is one.
    newer: Option<String>,
}

/// Returns the path, relative to the data directory, of the checkpoint whose last entry is `index`.
#[must_use]
pub fn file_name(index: LogIndex) -> String {
    format!("{DIR_NAME}/{:020}{SUFFIX}", index.0)
}

/// Parses the index of the checkpoint's last entry from a file name without its directory. Returns `None` if it is not
/// a checkpoint file name.
#[must_use]
pub fn index_of(name: &str) -> Option<LogIndex> {
    let digits = name.strip_suffix(SUFFIX)?;
    let is_valid = digits.len() == 20 && digits.bytes().all(|b| b.is_ascii_digit());
    if is_valid { digits.parse().ok().map(LogIndex) } else { None }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct CheckpointHeader {
    info: CheckpointInfo,
    pending_bytes: u64,
    pending: u64,
    version: u32,
}

impl CheckpointHeader {
    fn encode(&self, directory: DirectoryId) -> [u8; HEADER_BYTES] {
        let mut bytes = [0; HEADER_BYTES];
        let CheckpointInfo { id, age_ms, indexed, begins } = self.info;
        bytes[..8].copy_from_slice(MAGIC);
        checked_file::put_u32(&mut bytes, 8, self.version);
        checked_file::put_u64(&mut bytes, 16, id.at.term.0);
        checked_file::put_u64(&mut bytes, 24, id.at.index.0);
        checked_file::put_u32(&mut bytes, 32, id.chain);
        checked_file::put_u32(&mut bytes, 36, id.check);
        checked_file::put_u64(&mut bytes, 40, id.digest);
        checked_file::put_u64(&mut bytes, 48, id.bytes);
        checked_file::put_u64(&mut bytes, 56, age_ms);
        checked_file::put_u64(&mut bytes, 64, self.pending_bytes);
        checked_file::put_u64(&mut bytes, 72, self.pending);
        checked_file::put_u64(&mut bytes, 80, indexed.0);
        checked_file::put_u32(&mut bytes, 88, u32::from(begins));
        let checksum = checked_file::checksum(directory, id.at.index.0, 0, &bytes);
        checked_file::put_u32(&mut bytes, 12, checksum);
        bytes
    }

    fn parse(
        bytes: &[u8; HEADER_BYTES],
        directory: DirectoryId,
        index: LogIndex,
        size: u64,
    ) -> Result<CheckpointHeader, FileError> {
        let name = file_name(index);
        let bad = |offset, text: &str| Err(FileError::damaged(&name, offset, text));
        if bytes[..8] != MAGIC[..] {
            return bad(0, "not a checkpoint file");
        }
        let mut zeroed = *bytes;
        checked_file::put_u32(&mut zeroed, 12, 0);
        if checked_file::checksum(directory, index.0, 0, &zeroed) != u32_at(bytes, 12) {
            return bad(0, "invalid header");
        }
        let version = u32_at(bytes, 8);
        if !(VERSION_1..=VERSION).contains(&version) && !FeatureLevel::is_format_version(version) {
            return Err(FileError::Newer { file: name });
        }
        let header = CheckpointHeader {
            info: CheckpointInfo {
                id: CheckpointId {
                    at: LogPosition { term: Term(u64_at(bytes, 16)), index: LogIndex(u64_at(bytes, 24)) },
                    chain: u32_at(bytes, 32),
                    digest: u64_at(bytes, 40),
                    bytes: u64_at(bytes, 48),
                    check: u32_at(bytes, 36),
                },
                age_ms: u64_at(bytes, 56),
                indexed: LogIndex(u64_at(bytes, 80)),
                begins: u32_at(bytes, 88) != 0,
            },
            pending_bytes: u64_at(bytes, 64),
            pending: u64_at(bytes, 72),
            version,
        };
        if header.info.id.at.index != index {
            return bad(24, "the checkpoint is for a different log index");
        }
        // Each field of an event takes at least one byte.
        let numbers = if version == VERSION_1 { 5 } else { 6 };
        if header.pending > header.pending_bytes / numbers || header.size() != Some(size) {
            return bad(size, "the file length does not match the header");
        }
        Ok(header)
    }

    fn blocks(bytes: u64) -> u64 {
        bytes.div_ceil(BLOCK)
    }

    fn size(&self) -> Option<u64> {
        let contents = self.info.id.bytes.checked_add(self.pending_bytes)?;
        let blocks = CheckpointHeader::blocks(self.info.id.bytes) + CheckpointHeader::blocks(self.pending_bytes);
        contents.checked_add(blocks * BLOCK_HEADER_BYTES as u64 + HEADER_BYTES as u64)
    }
}

impl<D: Disk> Checkpoints<D> {
    /// Lists the checkpoints, creating the directory if needed. Removes unfinished files, except for a partial download
    /// from another server.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn open(disk: D, directory: DirectoryId) -> io::Result<Checkpoints<D>> {
        disk.create_folder(DIR_NAME)?;
        for name in disk.list(DIR_NAME)?.iter().filter(|name| name.ends_with(".tmp")) {
            disk.remove(&format!("{DIR_NAME}/{name}"))?;
        }
        spare::promote_spares(&disk)?;
        Checkpoints::open_read_only(disk, directory)
    }

    /// Lists the checkpoints without modifying the disk.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn open_read_only(disk: D, directory: DirectoryId) -> io::Result<Checkpoints<D>> {
        let mut checkpoints = Checkpoints { disk, directory, list: Vec::new(), invalid: Vec::new(), newer: None };
        let names = match checkpoints.disk.list(DIR_NAME) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            names => names?,
        };
        names.iter().filter_map(|name| index_of(name)).try_for_each(|index| checkpoints.add(index))?;
        Ok(checkpoints)
    }

    fn add(&mut self, index: LogIndex) -> io::Result<()> {
        match self.open_file(index) {
            Ok((_, header)) => {
                self.list.insert(self.list.partition_point(|info| info.id.at.index < index), header.info)
            }
            Err(FileError::Io { error, .. }) => return Err(error),
            Err(FileError::Damaged { file, offset, text }) => self.invalid.push((file, offset, text)),
            Err(error @ FileError::Newer { .. }) => {
                self.invalid.push((file_name(index), 0, error.to_string()));
                self.newer = Some(file_name(index));
            }
        }
        Ok(())
    }

    /// Returns the checkpoints with valid headers, in ascending order.
    #[must_use]
    pub fn list(&self) -> &[CheckpointInfo] {
        &self.list
    }

    /// Returns the files with invalid headers as (file, offset, description).
    #[must_use]
    pub fn bad(&self) -> &[(String, u64, String)] {
        &self.invalid
    }

    /// Returns the path of a checkpoint file that cannot be read because a newer version of this program wrote it, if
    /// there is one.
    #[must_use]
    pub fn newer(&self) -> Option<&str> {
        self.newer.as_deref()
    }

    /// Starts writing a checkpoint. The checkpoint does not exist until [`Checkpoints::finish`] returns.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn create(&self, index: LogIndex) -> io::Result<CheckpointWriter<D>> {
        CheckpointWriter::new(&self.disk, self.directory, index)
    }

    /// Appends the pending events and completes the checkpoint. It is durable when this returns.
    ///
    /// # Errors
    /// Returns any disk error. The checkpoint is not created in that case.
    pub fn finish(
        &mut self,
        writer: CheckpointWriter<D>,
        summary: &CheckpointSummary,
        pending: &[EventRef],
    ) -> io::Result<CheckpointId> {
        let info = writer.finish(summary, pending)?;
        let name = file_name(info.id.at.index);
        self.invalid.retain(|(file, _, _)| *file != name);
        self.list.retain(|other| other.id.at.index != info.id.at.index);
        let at = self.list.partition_point(|other| other.id.at.index < info.id.at.index);
        self.list.insert(at, info);
        Ok(info.id)
    }

    /// Reads and verifies a chunk of the snapshot starting at `offset`. The chunk is at most `bytes_max` bytes and at
    /// most 1 MiB. It is empty if `offset` is past the end.
    ///
    /// # Errors
    /// [`FileError`]; `NotFound` if there is no such checkpoint.
    pub fn read(&self, id: &CheckpointId, offset: u64, bytes_max: usize) -> Result<Vec<u8>, FileError> {
        let contents = self.open_checkpoint(id)?;
        let length = (bytes_max.min(CHECKPOINT_CHUNK_BYTES_MAX) as u64).min(id.bytes.saturating_sub(offset));
        let mut chunk = Vec::with_capacity(length as usize);
        while (chunk.len() as u64) < length {
            let at = offset + chunk.len() as u64;
            let block = contents.block(at / BLOCK)?;
            let rest = block.get((at % BLOCK) as usize..).unwrap_or(&[]);
            let left = (length - chunk.len() as u64) as usize;
            chunk.extend_from_slice(&rest[..rest.len().min(left)]);
        }
        Ok(chunk)
    }

    /// Streams the snapshot block by block. Each block is verified, and the last one is yielded only if the checksum of
    /// the whole snapshot matches.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn open_stream(&self, id: &CheckpointId) -> Result<CheckpointStream<D::File>, FileError> {
        Ok(CheckpointStream { source: StreamSource::Blocks(self.open_checkpoint(id)?), id: *id, next: 0, check: 0 })
    }

    /// Reads the pending events.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn pending(&self, id: &CheckpointId) -> Result<Vec<EventRef>, FileError> {
        let contents = self.open_checkpoint(id)?;
        let header = contents.header;
        let (first, count) = (CheckpointHeader::blocks(id.bytes), CheckpointHeader::blocks(header.pending_bytes));
        let mut bytes = Vec::new();
        for number in first..first + count {
            bytes.extend(contents.block(number)?);
        }
        let (mut rest, mut events) = (bytes.as_slice(), Vec::new());
        while let Some(event) = take_event(&mut rest, header.version) {
            events.push(event);
        }
        if !rest.is_empty() || events.len() as u64 != header.pending {
            let text = "invalid pending events";
            return Err(FileError::damaged(&contents.name, contents.block_location(first).0, text));
        }
        Ok(events)
    }

    /// Reads and verifies a whole checkpoint.
    ///
    /// # Errors
    /// [`FileError`]: the first error found.
    pub fn verify(&self, id: &CheckpointId) -> Result<(), FileError> {
        for block in self.open_stream(id)? {
            block?;
        }
        self.pending(id).map(|_| ())
    }

    /// Durably removes a checkpoint. A missing file is not an error.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn remove(&mut self, index: LogIndex) -> io::Result<()> {
        self.list.retain(|info| info.id.at.index != index);
        for name in [spare::spare_name(index), file_name(index)] {
            match self.disk.remove(&name) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        self.disk.sync_dir(DIR_NAME)
    }

    /// Quarantines a file (relative to the data directory) and returns its new path. A spare takes its place.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn quarantine(&mut self, file: &str) -> io::Result<String> {
        let path = checked_file::quarantine_file(&self.disk, file)?;
        self.list.retain(|info| file_name(info.id.at.index) != file);
        self.invalid.retain(|(bad, _, _)| bad != file);
        spare::promote_spares(&self.disk)?.into_iter().try_for_each(|index| self.add(index))?;
        Ok(path)
    }

    fn open_file(&self, index: LogIndex) -> Result<(D::File, CheckpointHeader), FileError> {
        let name = file_name(index);
        let file = self.disk.open(&name).map_err(FileError::io(&name, 0))?;
        let size = file.size().map_err(FileError::io(&name, 0))?;
        let mut bytes = [0; HEADER_BYTES];
        read_with_retry(&file, &mut bytes, 0).map_err(FileError::io(&name, 0))?;
        let header = CheckpointHeader::parse(&bytes, self.directory, index, size)?;
        Ok((file, header))
    }

    fn open_checkpoint(&self, id: &CheckpointId) -> Result<CheckpointFile<D::File>, FileError> {
        let (file, header) = self.open_file(id.at.index)?;
        let name = file_name(id.at.index);
        if header.info.id != *id {
            let error = io::Error::new(io::ErrorKind::NotFound, "a different checkpoint exists at this index");
            return Err(FileError::Io { file: name, error });
        }
        Ok(CheckpointFile { file, name, directory: self.directory, header })
    }
}

/// An open checkpoint file.
#[derive(Debug)]
struct CheckpointFile<F> {
    file: F,
    name: String,
    directory: DirectoryId,
    header: CheckpointHeader,
}

impl<F: DiskFile> CheckpointFile<F> {
    /// Returns a block's file offset and data length.
    fn block_location(&self, number: u64) -> (u64, u64) {
        let (bytes, stride) = (self.header.info.id.bytes, BLOCK + BLOCK_HEADER_BYTES as u64);
        let first_pending = CheckpointHeader::blocks(bytes);
        if number < first_pending {
            return (HEADER_BYTES as u64 + number * stride, BLOCK.min(bytes - number * BLOCK));
        }
        let number = number - first_pending;
        let start = HEADER_BYTES as u64 + bytes + first_pending * BLOCK_HEADER_BYTES as u64;
        let left = self.header.pending_bytes.saturating_sub(number * BLOCK);
        (start + number * stride, BLOCK.min(left))
    }

    fn block(&self, number: u64) -> Result<Vec<u8>, FileError> {
        let (offset, length) = self.block_location(number);
        let mut bytes = vec![0; BLOCK_HEADER_BYTES + length as usize];
        let read = read_with_retry(&self.file, &mut bytes, offset);
        read.map_err(FileError::io(&self.name, offset))?;
        let checksum = checked_file::checksum(self.directory, self.header.info.id.at.index.0, number + 1, &bytes[4..]);
        if checksum != u32_at(&bytes, 0) || u64::from(u32_at(&bytes, 4)) != length {
            return Err(FileError::damaged(&self.name, offset, "block checksum mismatch"));
        }
        Ok(bytes.split_off(BLOCK_HEADER_BYTES))
    }
}

/// An iterator over the blocks of a checkpoint's snapshot.
#[derive(Debug)]
pub struct CheckpointStream<F> {
    source: StreamSource<F>,
    id: CheckpointId,
    next: u64,
    check: u32,
}

#[derive(Debug)]
enum StreamSource<F> {
    Blocks(CheckpointFile<F>),
    /// The raw snapshot without block framing, as received from another server.
    Raw(F, String),
}

impl<F: DiskFile> CheckpointStream<F> {
    fn block(&self) -> Result<Vec<u8>, FileError> {
        match &self.source {
            StreamSource::Blocks(contents) => contents.block(self.next),
            StreamSource::Raw(file, name) => {
                let offset = self.next * BLOCK;
                let mut bytes = vec![0; BLOCK.min(self.id.bytes - offset) as usize];
                read_with_retry(file, &mut bytes, offset).map_err(FileError::io(name, offset))?;
                Ok(bytes)
            }
        }
    }
}

impl<F: DiskFile> Iterator for CheckpointStream<F> {
    type Item = Result<Vec<u8>, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        let blocks = CheckpointHeader::blocks(self.id.bytes);
        if self.next >= blocks {
            return None;
        }
        let block = self.block();
        self.next = if block.is_ok() { self.next + 1 } else { blocks };
        if let Ok(bytes) = &block {
            self.check = crc32c::crc32c_append(self.check, bytes);
            if self.next == blocks && self.check != self.id.check {
                let name = match &self.source {
                    StreamSource::Blocks(contents) => &contents.name,
                    StreamSource::Raw(_, name) => name,
                };
                return Some(Err(FileError::damaged(name, 0, "whole-file checksum mismatch")));
            }
        }
        Some(block)
    }
}

/// Decodes and consumes the next pending event from `bytes`.
fn take_event(bytes: &mut &[u8], version: u32) -> Option<EventRef> {
    let mut rest = *bytes;
    let part = |rest: &mut &[u8]| match version {
        VERSION_1 => Some(0),
        _ => take_varint(rest).filter(|&part| part < ENTRY_COMMANDS_MAX as u64),
    };
    let event = EventRef {
        room: RoomId(take_varint(&mut rest)?),
        position: Position(take_varint(&mut rest)?),
        seq: Seq(take_varint(&mut rest)?),
        group: GroupId(u32::try_from(take_varint(&mut rest)?).ok()?),
        index: LogIndex(take_varint(&mut rest)?),
        part: Part(part(&mut rest)? as u8),
    };
    *bytes = rest;
    Some(event)
}

fn take_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (&byte, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u64::from(byte & 0x7F) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}
