//! Examines the data after the point where recovery stopped reading records. A valid record in that data can prove that
//! the log was synced past the stopping point, in which case recovery must keep reading.

use super::report::{LogEnd, OpenError, in_file, open};
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::disk::Disk;
use crate::storage::log::segment::next_record::{ZEROS, ZEROS_STEP};
use crate::storage::log::segment::record::{self, ALIGNMENT, ParsedHeader};
use crate::storage::log::segment::{FileWindow, READ_STEP, Segment};
use crate::types::{DirectoryId, Lsn};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Leftover {
    /// The highest position up to which the log must be treated as synced. It comes from valid records, and from
    /// unreadable bytes that may have held a valid record.
    pub synced: Lsn,
    pub batch: u64,
    /// The offset in the log's last segment after which every byte is readable and zero.
    pub used: u64,
    /// The number of bytes that recovery will truncate, summed over all segments. Trailing zeros are not counted.
    pub cut_bytes: u64,
}

/// Searches for valid records after `stop`, at every aligned offset.
pub(super) fn find_leftover<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segments: &[Segment],
    stop: &LogEnd,
) -> Result<Leftover, OpenError> {
    let (mut leftover, mut stop_is_blank) = (Leftover::default(), false);
    for (at, segment) in segments.iter().enumerate().skip(stop.at) {
        let file = open(disk, *segment)?;
        let is_stop_segment = at == stop.at;
        let start = if is_stop_segment { stop.offset } else { 0 };
        let (mut offset, mut used, mut cut) = (start, start, start);
        let mut window = FileWindow::new(&file, segment.size, READ_STEP);
        while offset < segment.size {
            let bytes = window.at(offset, ZEROS.len());
            let bytes = bytes.map_err(|error| in_file(&segment.file())(error))?;
            if is_stop_segment && offset == start {
                stop_is_blank = bytes.iter().take(RECORD_HEADER_BYTES).all(|&byte| byte == 0);
            }
            // Fast path for the zeros of a partly filled segment.
            if bytes.starts_with(&ZEROS) {
                offset += ZEROS_STEP;
                continue;
            }
            let lsn = Lsn(segment.base.0 + offset);
            let blank = bytes.iter().take(ALIGNMENT as usize).all(|&byte| byte == 0);
            let mut step = ALIGNMENT;
            if let ParsedHeader::Good(header, length) = record::parse_header(bytes, lsn, directory) {
                leftover.synced = leftover.synced.max(header.synced);
                leftover.batch = leftover.batch.max(header.batch);
                // The header is valid, so its length can be trusted. Skip the payload, because a message could contain
                // bytes that look like a record.
                step = record::size(length) as u64;
                (used, cut) = (offset + step, offset + step);
            } else if !blank {
                used = offset + step;
                // Unreadable bytes may never have been written, so they do not count as truncated.
                if window.is_readable(offset, ALIGNMENT as usize) {
                    cut = used;
                } else if !stop_is_blank || offset == 0 {
                    // These unreadable bytes may have held a record that proves the earlier data was synced, so assume
                    // that they did. This cannot be the case if nothing was ever written at `stop`. The exception is
                    // the start of a later segment, because `stop` may simply be the end of a full segment.
                    leftover.synced = leftover.synced.max(Lsn(lsn.0 + 1));
                }
            }
            offset += step;
        }
        used = used.min(segment.size);
        leftover.cut_bytes += cut.min(segment.size) - start;
        if is_stop_segment {
            leftover.used = used;
        }
    }
    Ok(leftover)
}
