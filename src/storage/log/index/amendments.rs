//! The amendment index of a full segment, `log/<LSN>.amd`: the [links](Link) of its events, as a [sorted](super::sorted)
//! file. It is rebuilt from the log if it is lost. Until then, the reader scans the segment.
//!
//! A row is big-endian: u64 room, u128 reference, u64 position, u64 message number, u64 detail, u8 kind.

use std::io;
use std::ops::RangeInclusive;

use super::entries::IndexedSegment;
use super::sorted::{Identity, field, join};
use crate::protocol::wire::links::{Link, LinkKind, Reference};
use crate::storage::log::checked_file::FileError;
use crate::storage::log::disk::Disk;
use crate::storage::log::segment::DIR_NAME;
use crate::types::{DirectoryId, Lsn, Position, RoomId, Seq};

const SUFFIX: &str = ".amd";
const ROW_BYTES: usize = 49;

/// The links to look up.
pub(crate) type LinkRange = RangeInclusive<(RoomId, Reference)>;

pub(crate) fn file_name(base: Lsn) -> String {
    format!("{DIR_NAME}/{:020}{SUFFIX}", base.0)
}

/// Parses the segment's base position from a file name without its directory.
pub(crate) fn base_of(name: &str) -> Option<Lsn> {
    name.strip_suffix(SUFFIX).filter(|digits| digits.len() == 20)?.parse().ok().map(Lsn)
}

fn identity(directory: DirectoryId, indexed: IndexedSegment) -> Identity {
    let name = file_name(indexed.segment.base);
    Identity { name, magic: b"SYNCAMD\n", directory, entries: (indexed.first, indexed.last) }
}

pub(crate) fn write(
    disk: &impl Disk,
    directory: DirectoryId,
    indexed: IndexedSegment,
    links: &[Link],
) -> io::Result<()> {
    identity(directory, indexed).write(disk, links.iter().map(encode))
}

/// Returns the links in `ranges`, which must be ascending and disjoint.
pub(crate) fn find(
    disk: &impl Disk,
    directory: DirectoryId,
    indexed: IndexedSegment,
    mut ranges: &[LinkRange],
) -> Result<Vec<Link>, FileError> {
    let mut file = identity(directory, indexed).open::<_, ROW_BYTES>(disk)?;
    let mut found = Vec::new();
    // Rows and ranges skip each other in turn, so the cost depends on the fewer of them.
    while let Some(&(room, to)) = ranges.first().map(LinkRange::start) {
        for number in file.seek(&encode(&Link { room, to, ..Link::default() }))?.. {
            let Some(row) = file.row(number)? else { return Ok(found) };
            let invalid = || FileError::damaged(&file_name(indexed.segment.base), 0, "invalid row");
            let link = decode(&row).filter(|link| (link.room, link.to) >= (room, to)).ok_or_else(invalid)?;
            ranges = &ranges[ranges.partition_point(|range| *range.end() < (link.room, link.to))..];
            if !ranges.first().is_some_and(|range| range.contains(&(link.room, link.to))) {
                break;
            }
            found.push(link);
        }
    }
    Ok(found)
}

fn encode(link: &Link) -> [u8; ROW_BYTES] {
    let [room, position, seq, detail] = [link.room.0, link.position.0, link.seq.0, link.detail].map(u64::to_be_bytes);
    join(&[&room, &link.to.0.to_be_bytes(), &position, &seq, &detail, &[link.kind as u8]])
}

fn decode(row: &[u8; ROW_BYTES]) -> Option<Link> {
    let [room, position, seq, detail] = [0, 24, 32, 40].map(|at| u64::from_be_bytes(field(row, at)));
    let (to, kind) = (Reference(u128::from_be_bytes(field(row, 8))), LinkKind::from_number(row[48])?);
    Some(Link { room: RoomId(room), to, position: Position(position), seq: Seq(seq), detail, kind })
}
