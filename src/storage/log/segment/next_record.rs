//! Finds the next record after an invalid range.

use std::io;

use super::record::{self, ALIGNMENT, ParsedHeader};
use super::{FileWindow, READ_STEP, Segment};
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::disk::DiskFile;
use crate::types::{DirectoryId, Lsn};

/// How many bytes a search skips when the data matches [`ZEROS`]. No header can start in the skipped range.
pub(in crate::storage::log) const ZEROS_STEP: u64 = 4096;
/// A run of zeros that covers one step, plus the length of a header that starts at the end of that step.
pub(in crate::storage::log) const ZEROS: [u8; ZEROS_STEP as usize + RECORD_HEADER_BYTES] =
    [0; ZEROS_STEP as usize + RECORD_HEADER_BYTES];
const _: () = assert!(ZEROS_STEP.is_multiple_of(ALIGNMENT));

/// Returns the offset of the first record header at or after `from` in a segment.
///
/// # Errors
/// Returns any disk error.
pub(in crate::storage::log) fn next_header<F: DiskFile>(
    directory: DirectoryId,
    segment: Segment,
    file: &F,
    from: u64,
) -> io::Result<Option<u64>> {
    let mut window = FileWindow::new(file, segment.size, READ_STEP);
    let mut offset = from;
    while offset < segment.size {
        let bytes = window.at(offset, ZEROS.len())?;
        if bytes.starts_with(&ZEROS) {
            offset += ZEROS_STEP;
            continue;
        }
        let lsn = Lsn(segment.base.0 + offset);
        match record::parse_header(bytes, lsn, directory) {
            // Return headers of an unknown version or kind too, so that the caller can report them.
            ParsedHeader::Good(..) | ParsedHeader::Unknown => return Ok(Some(offset)),
            ParsedHeader::Nothing | ParsedHeader::Bad => offset += ALIGNMENT,
        }
    }
    Ok(None)
}
