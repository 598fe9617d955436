//! Log segments. A segment is a fixed-size file of records that starts with a head record. [`record`] defines the
//! record format, [`payload`] the payloads of the log's own records, and [`visit`] iterates over a segment. Depends
//! only on the [disk](super::disk).

pub(super) mod next_record;
pub mod payload;
pub mod record;
pub mod visit;

use std::io;
use std::ops::Range;

use super::disk::{Disk, DiskFile, is_unreadable, read_with_retry, sync_error, write_zeros};
use crate::consensus::message::EntryKind;
use crate::limits::BLOCK_BYTES;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Term};

/// The segment subdirectory of the data directory.
pub const DIR_NAME: &str = "log";
const SUFFIX: &str = ".seg";
const TEMPORARY_SUFFIX: &str = ".tmp";
/// The read size for scans of a whole segment.
pub(super) const READ_STEP: u64 = 1 << 20;
/// The byte that is substituted for unreadable data. It is not 0, because zeros mean that nothing was ever written.
const UNREADABLE: u8 = 0xE1;

/// A segment's position in the log and its file size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Segment {
    /// The position of its first byte.
    pub base: Lsn,
    /// The file size in bytes. The whole file is written when the segment is created.
    pub size: u64,
}

impl Segment {
    #[must_use]
    pub fn end(self) -> Lsn {
        Lsn(self.base.0 + self.size)
    }

    /// Returns the file's path relative to the data directory.
    #[must_use]
    pub fn file(self) -> String {
        file_name(self.base)
    }
}

/// Returns the path, relative to the data directory, of the segment at `base`.
#[must_use]
pub fn file_name(base: Lsn) -> String {
    format!("{DIR_NAME}/{:020}{SUFFIX}", base.0)
}

/// Returns the path of an unfinished segment.
#[must_use]
pub fn temporary_name(base: Lsn) -> String {
    format!("{DIR_NAME}/{:020}{TEMPORARY_SUFFIX}", base.0)
}

/// Parses the segment's base position from a file name without its directory. Returns `None` if it is not a segment
/// name.
#[must_use]
pub fn base_of(name: &str) -> Option<Lsn> {
    let digits = name.strip_suffix(SUFFIX)?;
    let is_valid = digits.len() == 20 && digits.bytes().all(|b| b.is_ascii_digit());
    if is_valid { digits.parse().ok().map(Lsn) } else { None }
}

/// Returns whether a file name (without its directory) belongs to an unfinished segment.
#[must_use]
pub fn is_temporary(name: &str) -> bool {
    name.ends_with(TEMPORARY_SUFFIX)
}

/// Encodes the head record of a segment at which the log starts.
pub(super) fn head_record(directory: DirectoryId, base: Lsn, batch: u64, head: &payload::SegmentHead) -> Vec<u8> {
    let header = record::Header {
        kind: record::RecordKind::Head,
        entry_kind: EntryKind::Noop,
        lsn: base,
        batch,
        synced: base,
        group: GroupId(0),
        index: LogIndex(0),
        term: Term(0),
        chain: 0,
    };
    let mut bytes = Vec::new();
    record::encode(&mut bytes, &header, &payload::encode_head(head), directory);
    bytes
}

/// Durably creates a segment that contains `first` followed by zeros.
///
/// # Errors
/// Returns any I/O error.
pub fn create<D: Disk>(disk: &D, segment: Segment, first: &[u8]) -> io::Result<D::File> {
    let temporary = temporary_name(segment.base);
    let file = disk.create(&temporary)?;
    file.write_at(first, 0)?;
    write_zeros(&file, first.len() as u64, segment.size)?;
    file.sync_data()?;
    disk.rename(&temporary, &segment.file())?;
    disk.sync_dir(DIR_NAME).map_err(sync_error)?;
    Ok(file)
}

/// Reads into `buffer` starting at `offset`, and returns the file ranges that were unreadable. In the buffer, those
/// ranges are replaced with bytes that fail checksum verification, so callers handle them like any other corruption. If
/// `retry` is set, a failed read is first retried several times, which may take a second.
///
/// # Errors
/// Returns any I/O error other than `EIO`.
pub fn read<F: DiskFile>(file: &F, buffer: &mut [u8], offset: u64, retry: bool) -> io::Result<Vec<Range<u64>>> {
    let result = match retry {
        true => read_with_retry(file, buffer, offset),
        false => file.read_at(buffer, offset),
    };
    match result {
        Err(error) if is_unreadable(&error) => {}
        read => return read.map(|()| Vec::new()),
    }
    let (mut unreadable, mut at, mut rest) = (Vec::new(), offset, buffer);
    while !rest.is_empty() {
        let left = BLOCK_BYTES - at as usize % BLOCK_BYTES;
        let (block, after) = rest.split_at_mut(left.min(rest.len()));
        let next = at + block.len() as u64;
        match file.read_at(block, at) {
            Err(error) if is_unreadable(&error) => {
                block.fill(UNREADABLE);
                unreadable.push(at..next);
            }
            read => read?,
        }
        (at, rest) = (next, after);
    }
    Ok(unreadable)
}

/// A buffered, forward-moving window over a file.
#[derive(Debug)]
pub struct FileWindow<'f, F> {
    file: &'f F,
    size: u64,
    step: u64,
    start: u64,
    bytes: Vec<u8>,
    /// The unreadable ranges in the window.
    unreadable: Vec<Range<u64>>,
    /// Whether a read has already failed despite retries. Later reads are not retried.
    retries_exhausted: bool,
}

impl<'f, F: DiskFile> FileWindow<'f, F> {
    /// Creates a window over a file of `size` bytes that reads at least `step` bytes at a time.
    pub fn new(file: &'f F, size: u64, step: u64) -> FileWindow<'f, F> {
        FileWindow { file, size, step, start: 0, bytes: Vec::new(), unreadable: Vec::new(), retries_exhausted: false }
    }

    /// Returns at least `need` bytes starting at `offset`, or the rest of the file if that is shorter. Unreadable
    /// blocks are handled as in [`read`].
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn at(&mut self, offset: u64, need: usize) -> io::Result<&[u8]> {
        let offset = offset.min(self.size);
        let end = (offset + need as u64).min(self.size);
        let have = self.start + self.bytes.len() as u64;
        if offset < self.start || end > have {
            let length = (need as u64).max(self.step).min(self.size - offset);
            self.bytes.resize(length as usize, 0);
            self.start = offset;
            self.unreadable = read(self.file, &mut self.bytes, offset, !self.retries_exhausted)?;
            self.retries_exhausted |= !self.unreadable.is_empty();
        }
        Ok(&self.bytes[(offset - self.start) as usize..])
    }

    /// Returns whether the `length` bytes at `offset` were all readable. The range must be inside the current window.
    pub fn is_readable(&self, offset: u64, length: usize) -> bool {
        let end = offset + length as u64;
        self.unreadable.iter().all(|gap| gap.end <= offset || gap.start >= end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_round_trip() {
        assert_eq!(file_name(Lsn(4096)), "log/00000000000000004096.seg");
        assert_eq!(base_of("00000000000000004096.seg"), Some(Lsn(4096)));
        for other in ["4096.seg", "00000000000000004096.tmp", "+0000000000000004096.seg", "99999999999999999999.seg"] {
            assert_eq!(base_of(other), None, "{other}");
        }
    }
}
