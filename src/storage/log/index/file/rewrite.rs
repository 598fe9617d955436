//! Rewrites an index file after unreadable entries in its segment were restored. The new file combines the old file
//! with the new positions of those entries, which are kept in memory until then. A shortened segment gets its index
//! file in the same way.

use super::{EVENTS_PER_BLOCK, IndexFile, IndexFileWriter};
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::{IndexedSegment, Lookup, SharedIndex};
use crate::storage::log::segment::Segment;
use crate::types::{DirectoryId, LogIndex, Position, Seq};

/// Rewrites a segment's index file with the new positions of all restored entries, and updates the in-memory index.
///
/// # Errors
/// Returns a [`FileError`] if the old file cannot be read or the new file cannot be written. The old file is left
/// unchanged. If it is corrupt, the caller must rebuild it from the log.
pub fn rewrite_index_file<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    index: &SharedIndex,
    indexed: IndexedSegment,
) -> Result<(), FileError> {
    if let Some((written, as_of)) = copy_index_file(disk, directory, index, indexed, (indexed.segment, indexed.first))?
    {
        index.write().put_indexed(written, as_of);
    }
    Ok(())
}

/// Writes the index file of `segment`, which holds the entries of `indexed` from `first` on. Returns the arguments for
/// `put_indexed`, or `None` if the source has no entries or was removed.
pub(in crate::storage::log) fn copy_index_file<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    index: &SharedIndex,
    indexed: IndexedSegment,
    (segment, first): (Segment, LogIndex),
) -> Result<Option<(IndexedSegment, u64)>, FileError> {
    let (as_of, lookup) = {
        let index = index.read();
        let all = usize::MAX;
        (index.changes(), index.lookup(indexed.group, indexed.first, indexed.last, all))
    };
    let Lookup::InFile(_, changed) = lookup else {
        return Ok(None);
    };
    let mut file = IndexFile::open(disk, directory, indexed.segment)?;
    file.verify()?;
    let header = *file.header();
    let mut rows = Vec::new();
    for number in 0..header.rooms {
        let row = file.row(number)?;
        let skipped = file.events_up_to(&row, first.previous())?;
        rows.push((row, skipped, row.messages.0 + u64::from(file.messages_before(&row, skipped)?)));
    }
    let before = rows
        .iter()
        .map(|&(row, skipped, messages)| (row.room, Position(row.position.0 + u64::from(skipped)), Seq(messages)));
    let mut writer = IndexFileWriter::new(segment, indexed.group, first, before);
    let mut next = first;
    while next <= header.indexed.last {
        for lsn in file.positions(next, super::POSITIONS_PER_BLOCK as usize)? {
            // An unreadable entry keeps its position, since a later read may succeed.
            let filled = changed.get(&next).copied().flatten();
            writer.entry(next, filled.unwrap_or(lsn));
            next = next.next();
        }
    }
    for (row, mut at, mut messages) in rows {
        while at < row.items {
            for event in file.events(&row, at, EVENTS_PER_BLOCK as usize)? {
                at += 1;
                messages += u64::from(event.message);
                writer.event(&EventRef {
                    room: row.room,
                    position: Position(row.position.0 + u64::from(at)),
                    seq: Seq(if event.message { messages } else { 0 }),
                    group: indexed.group,
                    index: event.index,
                    part: event.part,
                });
            }
        }
    }
    let written = writer.finish(disk, directory, header.digest, header.age_ms);
    let written = written.map_err(|error| FileError::Io { file: file.blocks.name, error })?;
    Ok(Some((written, as_of)))
}
