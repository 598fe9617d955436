//! Iterates over the raw records of a segment, including corrupt ones. Used by offline tools and for segments whose
//! index file is lost.

use std::io;

use super::next_record::next_header;
use super::record::{self, ALIGNMENT, Header, ParsedRecord};
use super::{FileWindow, READ_STEP, Segment};
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::disk::Disk;
use crate::types::{DirectoryId, Lsn};

/// A record or an invalid range in a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Visited<'a> {
    /// A valid record and its offset.
    Record(Segment, u64, Header, &'a [u8]),
    /// An invalid range: the segment, the offset, the length, and the record header if the header is valid. At the end
    /// of the log, this may be a torn write.
    Damaged(Segment, u64, u64, Option<Header>),
    /// A record written by a newer version of this program. Iteration stops here.
    Newer(Segment, u64),
}

/// Calls `visit` for each record and each invalid range in a segment, in order, until `visit` returns false.
///
/// # Errors
/// Returns any disk error.
pub fn visit_records<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segment: Segment,
    visit: &mut dyn FnMut(Visited<'_>) -> bool,
) -> io::Result<()> {
    let file = disk.open(&segment.file())?;
    let mut window = FileWindow::new(&file, segment.size, READ_STEP);
    let (mut offset, mut need) = (0, RECORD_HEADER_BYTES);
    loop {
        let bytes = window.at(offset, need)?;
        let lsn = Lsn(segment.base.0 + offset);
        let (visited, length) = match record::parse(bytes, lsn, directory) {
            ParsedRecord::Record(header, payload, size) => {
                (Visited::Record(segment, offset, header, payload), size as u64)
            }
            ParsedRecord::Short(record_size) if offset + record_size as u64 <= segment.size => {
                need = record_size;
                continue;
            }
            ParsedRecord::BadBody(header, size) => {
                let size = size as u64;
                (Visited::Damaged(segment, offset, size, Some(header)), size)
            }
            ParsedRecord::Unknown => {
                visit(Visited::Newer(segment, offset));
                return Ok(());
            }
            parsed => {
                let is_blank = parsed == ParsedRecord::Nothing;
                let next = next_header(directory, segment, &file, offset + ALIGNMENT)?;
                if next.is_none() && is_blank {
                    return Ok(());
                }
                let length = next.unwrap_or(segment.size) - offset;
                (Visited::Damaged(segment, offset, length, None), length)
            }
        };
        if !visit(visited) || offset + length >= segment.size {
            return Ok(());
        }
        (offset, need) = (offset + length, RECORD_HEADER_BYTES);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::segment::file_name;
    use crate::storage::log::segment::record::RecordKind;
    use crate::storage::log::tests::{DIRECTORY, SEGMENT, TestLog};

    #[test]
    fn visits_all_records_and_corrupt_ranges() {
        let mut fixture = TestLog::new();
        let long = "x".repeat(3000);
        while fixture.log.end().0 < 2 * SEGMENT + 100 {
            fixture.post(&[&long, "short"]);
        }
        let before = fixture.disk.bytes_written();
        let mut entries = Vec::new();
        let segments = fixture.log.index().read().segments();
        let each = |visit: &mut dyn FnMut(Visited<'_>)| {
            for segment in &segments {
                let visit = &mut |visited: Visited<'_>| {
                    visit(visited);
                    true
                };
                visit_records(&fixture.disk, DIRECTORY, *segment, visit).unwrap();
            }
        };
        each(&mut |visited| match visited {
            Visited::Record(segment, offset, header, payload) if header.kind == RecordKind::Entry => {
                assert_eq!(header.lsn, Lsn(segment.base.0 + offset));
                entries.push((header.index, payload.to_vec()));
            }
            Visited::Record(..) => {}
            other => panic!("{other:?}"),
        });
        let model = fixture.model.entries.iter();
        let expected: Vec<_> = model.map(|entry| (entry.index, entry.payload.to_vec())).collect();
        assert_eq!(entries, expected);
        assert_eq!(segments.len(), 3);

        let lsn = fixture.log.index().read().find(crate::storage::log::tests::ROOT, entries[2].0).unwrap();
        fixture.disk.flip_bit(&file_name(Lsn(0)), lsn.0 + 70, 1);
        fixture.disk.flip_bit(&file_name(Lsn(SEGMENT)), 20, 1);
        let mut damaged = Vec::new();
        each(&mut |visited| {
            if let Visited::Damaged(segment, offset, _, header) = visited {
                damaged.push((segment.base.0 + offset, header.is_some()));
            }
        });
        assert_eq!(damaged, [(lsn.0, true), (SEGMENT, false)]);
        assert_eq!(fixture.disk.bytes_written(), before);
    }
}
