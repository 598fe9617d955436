//! Rewrites an index file after unreadable entries in its segment were restored. The new file combines the old file
//! with the new positions of those entries, which are kept in memory until then.

use super::{EVENTS_PER_BLOCK, IndexFile, IndexFileWriter};
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::{IndexedSegment, Lookup, SharedIndex};
use crate::types::{DirectoryId, Position, Seq};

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
    let segment = indexed.segment;
    let (as_of, lookup) = {
        let index = index.read();
        let all = usize::MAX;
        (index.changes(), index.lookup(indexed.group, indexed.first, indexed.last, all))
    };
    let Lookup::InFile(_, changed) = lookup else {
        // The segment has no entries, or was removed.
        return Ok(());
    };
    let mut file = IndexFile::open(disk, directory, segment)?;
    file.verify()?;
    let header = *file.header();
    let mut rows = Vec::new();
    for number in 0..header.rooms {
        rows.push(file.row(number)?);
    }
    let before = rows.iter().map(|row| (row.room, row.position, row.messages));
    let mut writer = IndexFileWriter::new(segment, indexed.group, header.indexed.first, before);
    let mut next = header.indexed.first;
    while next <= header.indexed.last {
        for lsn in file.positions(next, super::POSITIONS_PER_BLOCK as usize)? {
            // An unreadable entry keeps its position, since a later read may succeed.
            let filled = changed.get(&next).copied().flatten();
            writer.entry(next, filled.unwrap_or(lsn));
            next = next.next();
        }
    }
    for row in &rows {
        let (mut at, mut messages) = (0, row.messages.0);
        while at < row.items {
            for event in file.events(row, at, EVENTS_PER_BLOCK as usize)? {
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
    index.write().put_indexed(written, as_of);
    Ok(())
}
