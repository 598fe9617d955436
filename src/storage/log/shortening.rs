//! Replaces a full segment with a copy that lacks its first entries.
//!
//! The copy is an ordinary segment. It ends where the original ends, so the remaining records keep their positions and
//! checksums, and a new head record directly precedes them. That record restarts the log, which makes all earlier
//! segments obsolete. If a crash leaves both files, the shorter one counts.

use std::io;

use super::HardState;
use super::checked_file::FileError;
use super::disk::Disk;
use super::index::entries::{IndexedSegment, SharedIndex};
use super::index::file::{IndexFile, copy_index_file};
use super::recovery::starting_point::read_head;
use super::segment::payload::{self, GroupHead, SegmentHead};
use super::segment::record::{self, ALIGNMENT, Header, ParsedHeader, RecordKind};
use super::segment::{self, Segment};
use super::segment_removal::remove_segment_files;
use crate::consensus::message::{Entry, LogPosition};
use crate::limits::RECORD_HEADER_BYTES;
use crate::types::{DirectoryId, LogIndex, Lsn};

/// The place at which a segment can be cut.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SegmentCut {
    directory: DirectoryId,
    original: IndexedSegment,
    /// The first record that remains.
    first: Header,
    /// The hard state at the end of the segment. The records that led to it may not remain.
    state: HardState,
}

impl SegmentCut {
    /// Locates the entry `first` in its segment. Changes nothing.
    pub fn before<D: Disk>(
        disk: &D,
        directory: DirectoryId,
        index: &SharedIndex,
        original: IndexedSegment,
        first: LogIndex,
    ) -> Result<SegmentCut, FileError> {
        let (segment, name) = (original.segment, original.segment.file());
        let positions = IndexFile::open(disk, directory, segment)
            .and_then(|mut file| file.verify().and_then(|()| file.positions(first, 1)))
            .inspect_err(|_| index.mark_index_lost(segment))?;
        let lsn = positions.first().copied().filter(|lsn| (segment.base..segment.end()).contains(lsn));
        let lsn = lsn.unwrap_or(segment.base);
        let (mut bytes, offset) = ([0; RECORD_HEADER_BYTES], lsn.0 - segment.base.0);
        let read = disk.open(&name).and_then(|file| segment::read(&file, &mut bytes, offset, true));
        read.map_err(FileError::io(&name, offset))?;
        let first = match record::parse_header(&bytes, lsn, directory) {
            ParsedHeader::Good(header, _) if (header.kind, header.index) == (RecordKind::Entry, first) => header,
            _ => return Err(FileError::damaged(&name, offset, format!("entry {first} is corrupt or was repaired"))),
        };
        let next = index.read().segment_of(segment.end());
        let head = next.and_then(|next| read_head(disk, directory, next).ok()?);
        match head.and_then(|head| head.groups.into_iter().find(|head| head.group == original.group)) {
            Some(head) => Ok(SegmentCut { directory, original, first, state: head.state }),
            None => Err(FileError::damaged(&segment::file_name(segment.end()), 0, "the head record is unreadable")),
        }
    }

    /// Replaces the segment. The arguments describe a durable checkpoint at the entry before the cut. Memory use is
    /// bounded by the size of the segment.
    pub fn apply<D: Disk>(
        self,
        disk: &D,
        index: &SharedIndex,
        (last, chain, members): (LogPosition, u32, Entry),
    ) -> Result<(), FileError> {
        let (original, name) = (self.original.segment, self.original.segment.file());
        let (state, offset) = (HardState { commit: last.index, ..self.state }, self.first.lsn.0 - original.base.0);
        let group = GroupHead { group: self.original.group, state, members: vec![members], last, chain, anew: true };
        let (copy, mut bytes) =
            self.head(group).ok_or_else(|| FileError::damaged(&name, offset, "no room for a head record"))?;
        let head_bytes = bytes.len();
        bytes.resize(copy.size as usize, 0);
        let read = disk.open(&name).and_then(|file| segment::read(&file, &mut bytes[head_bytes..], offset, true));
        read.map_err(FileError::io(&name, offset))?;

        let (indexed, as_of) = copy_index_file(disk, self.directory, index, self.original, (copy, self.first.index))?
            .ok_or_else(|| FileError::io(&name, 0)(io::ErrorKind::NotFound.into()))?;
        if let Err(error) = segment::create(disk, copy, &bytes) {
            // The next start removes the file if this fails.
            let _ = disk.remove(&segment::temporary_name(copy.base));
            return Err(FileError::io(&copy.file(), 0)(error));
        }
        index.write().shorten(original, indexed, as_of);
        remove_segment_files(disk, original.base).map_err(FileError::io(&name, 0))
    }

    /// Returns the copy and its head record. The record contains its own position, on which its size can depend.
    fn head(&self, group: GroupHead) -> Option<(Segment, Vec<u8>)> {
        let (original, end) = (self.original.segment, self.first.lsn);
        let mut head = SegmentHead { segment_size: original.size, previous_end: end, groups: vec![group] };
        let size_max =
            (record::size(payload::encode_head(&head).len()) as u64).min(end.0 - original.base.0 - ALIGNMENT);
        (1..=size_max / ALIGNMENT).rev().find_map(|units| {
            let base = Lsn(end.0 - units * ALIGNMENT);
            let copy = Segment { base, size: original.end().0 - base.0 };
            (head.segment_size, head.previous_end) = (copy.size, base);
            let bytes = segment::head_record(self.directory, base, self.first.batch, &head);
            (base.0 + bytes.len() as u64 == end.0).then_some((copy, bytes))
        })
    }
}
