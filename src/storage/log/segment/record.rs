//! Encodes and parses records, without I/O. A record is a 64-byte header and a payload, padded to a multiple of 8
//! bytes. Integers are little-endian.
//!
//! ```text
//!  0 u32 payload length      16 u64 lsn: the record's own position        40 u64 index   (entries, states)
//!  4 u32 header checksum     24 u64 batch                                 48 u64 term    (entries, states)
//!  8 u32 body checksum       32 u32 unsynced: lsn − what was synced       56 u32 chain   (entries, states)
//! 12 u8  kind, u8 version, u8 entry kind, u8 flags    36 u32 group        60 u32 reserved
//! ```
//!
//! In a state record, the index, term and chain fields describe the group's last entry. The record therefore shows
//! where the log ends even if earlier records are corrupt.
//!
//! Both checksums are CRC-32C. They are seeded with the directory id, so records from another data directory fail
//! verification. The header has its own checksum because a trustworthy length is needed to find the next record. The
//! header also stores the record's own position, which makes it possible to reject bytes that only look like a record,
//! such as a stale record or a copy embedded in a message.

use crate::consensus::message::{EntryKind, LogPosition};
use crate::limits::{RECORD_HEADER_BYTES, RECORD_PAYLOAD_BYTES_MAX};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Term};

/// The current record format version.
pub const VERSION: u8 = 1;

/// Records start at multiples of this.
pub const ALIGNMENT: u64 = 8;

/// The type of a record. The discriminants are part of the file format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RecordKind {
    /// The first record of a segment: the state of every group at that point.
    Head = 1,
    /// A group's hard state.
    State = 2,
    /// An entry of a group.
    Entry = 3,
    /// Written when the writer goes idle. Proves that all earlier records are synced, and repeats each group's state.
    Seal = 4,
    /// Restores an unreadable entry with a copy from another server. Unlike `Entry`, it does not overwrite later
    /// entries.
    Fill = 5,
}

/// A record header, without the length and checksums, which are computed on encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Header {
    pub kind: RecordKind,
    /// The kind of the entry in an `Entry` or `Fill` record; `Noop` for other records.
    pub entry_kind: EntryKind,
    /// The position of the record.
    pub lsn: Lsn,
    /// The sequence number of the batch that the record was written in.
    pub batch: u64,
    /// Everything before this position was synced when the batch was written.
    pub synced: Lsn,
    /// The group, or 0 for head and seal records.
    pub group: GroupId,
    /// The entry's index for an `Entry` or `Fill` record, or the index of the group's last entry for a `State` record.
    /// Otherwise 0.
    pub index: LogIndex,
    /// The term of the entry at `index`.
    pub term: Term,
    /// The running checksum of the group's log up to and including the entry at `index`, or 0 if unknown.
    pub chain: u32,
}

impl Header {
    /// Returns the term and index of the entry that the record refers to.
    #[must_use]
    pub fn position(&self) -> LogPosition {
        LogPosition { term: self.term, index: self.index }
    }
}

/// The result of parsing a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ParsedRecord<'a> {
    /// A valid record: header, payload and total size.
    Record(Header, &'a [u8], usize),
    /// The header is valid but the input is incomplete. Holds the total size of the record.
    Short(usize),
    /// Zeros where a header would be: nothing was written here.
    Nothing,
    /// No record starts here.
    BadHeader,
    /// The header is valid but the payload is not. Holds the total size of the record.
    BadBody(Header, usize),
    /// A valid header with an unknown version or kind.
    Unknown,
}

/// The result of parsing a record header.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ParsedHeader {
    /// A valid header and the payload length.
    Good(Header, usize),
    /// All zeros: nothing was written here.
    Nothing,
    /// An invalid header.
    Bad,
    /// The checksum matches, but the version or kind is unknown.
    Unknown,
}

/// Returns the total size of a record with a payload of this length.
#[must_use]
pub const fn size(payload: usize) -> usize {
    (RECORD_HEADER_BYTES + payload).next_multiple_of(ALIGNMENT as usize)
}

/// Appends a record to `out`.
///
/// # Panics
/// If the payload exceeds [`RECORD_PAYLOAD_BYTES_MAX`], or if `header.synced` is 4 GiB or more behind `header.lsn`. The
/// writer prevents both cases.
pub fn encode(out: &mut Vec<u8>, header: &Header, payload: &[u8], directory: DirectoryId) {
    assert!(payload.len() <= RECORD_PAYLOAD_BYTES_MAX, "record payload is too long");
    let unsynced = u32::try_from(header.lsn.0 - header.synced.0).expect("a batch must be smaller than 4 GiB");
    let body = crc32c::crc32c_append(seed(directory), payload);
    let start = out.len();
    out.extend_from_slice(&(payload.len() as u32).to_le_bytes());
    out.extend_from_slice(&[0; 4]);
    out.extend_from_slice(&body.to_le_bytes());
    out.extend_from_slice(&[header.kind as u8, VERSION, header.entry_kind.number(), 0]);
    out.extend_from_slice(&header.lsn.0.to_le_bytes());
    out.extend_from_slice(&header.batch.to_le_bytes());
    out.extend_from_slice(&unsynced.to_le_bytes());
    out.extend_from_slice(&header.group.0.to_le_bytes());
    out.extend_from_slice(&header.index.0.to_le_bytes());
    out.extend_from_slice(&header.term.0.to_le_bytes());
    out.extend_from_slice(&header.chain.to_le_bytes());
    out.extend_from_slice(&[0; 4]);
    let checksum = header_checksum(&out[start..], directory);
    out[start + 4..start + 8].copy_from_slice(&checksum.to_le_bytes());
    out.extend_from_slice(payload);
    out.resize(start + size(payload.len()), 0);
}

/// Parses the record at position `at`. If `bytes` is too short to hold a header, the result is `Nothing` if it is all
/// zeros and `BadHeader` otherwise.
#[must_use]
pub fn parse(bytes: &[u8], at: Lsn, directory: DirectoryId) -> ParsedRecord<'_> {
    let (header, length) = match parse_header(bytes, at, directory) {
        ParsedHeader::Good(header, length) => (header, length),
        ParsedHeader::Nothing => return ParsedRecord::Nothing,
        ParsedHeader::Bad => return ParsedRecord::BadHeader,
        ParsedHeader::Unknown => return ParsedRecord::Unknown,
    };
    let record_size = size(length);
    let Some(record) = bytes.get(..record_size) else {
        return ParsedRecord::Short(record_size);
    };
    let (payload, padding) = record[RECORD_HEADER_BYTES..].split_at(length);
    let body = crc32c::crc32c_append(seed(directory), payload);
    if body != read_le(&record[8..12]) as u32 || padding.iter().any(|&b| b != 0) {
        return ParsedRecord::BadBody(header, record_size);
    }
    ParsedRecord::Record(header, payload, record_size)
}

/// Parses the first 64 bytes as the header of a record at position `at`.
#[must_use]
pub fn parse_header(bytes: &[u8], at: Lsn, directory: DirectoryId) -> ParsedHeader {
    let Some(bytes) = bytes.get(..RECORD_HEADER_BYTES) else {
        let zeros = bytes.iter().all(|&b| b == 0);
        return if zeros { ParsedHeader::Nothing } else { ParsedHeader::Bad };
    };
    if bytes.iter().all(|&b| b == 0) {
        return ParsedHeader::Nothing;
    }
    // Compare the position first: it is the cheapest test, and it fails at nearly every offset of a scan.
    let lsn = Lsn(read_le(&bytes[16..24]));
    if lsn != at || header_checksum(bytes, directory) != read_le(&bytes[4..8]) as u32 {
        return ParsedHeader::Bad;
    }
    let length = read_le(&bytes[0..4]) as usize;
    let synced = lsn.0.checked_sub(read_le(&bytes[32..36]));
    let (Some(synced), true) = (synced, length <= RECORD_PAYLOAD_BYTES_MAX) else {
        return ParsedHeader::Bad;
    };
    let kind = match bytes[12] {
        1 => RecordKind::Head,
        2 => RecordKind::State,
        3 => RecordKind::Entry,
        4 => RecordKind::Seal,
        5 => RecordKind::Fill,
        _ => return ParsedHeader::Unknown,
    };
    let Some(entry_kind) = EntryKind::from_number(bytes[14]) else {
        return ParsedHeader::Unknown;
    };
    if bytes[13] != VERSION || bytes[15] != 0 {
        return ParsedHeader::Unknown;
    }
    let header = Header {
        kind,
        entry_kind,
        lsn,
        batch: read_le(&bytes[24..32]),
        synced: Lsn(synced),
        group: GroupId(read_le(&bytes[36..40]) as u32),
        index: LogIndex(read_le(&bytes[40..48])),
        term: Term(read_le(&bytes[48..56])),
        chain: read_le(&bytes[56..60]) as u32,
    };
    ParsedHeader::Good(header, length)
}

fn seed(directory: DirectoryId) -> u32 {
    crc32c::crc32c(&directory.0.to_le_bytes())
}

/// Computes the checksum of a header, excluding the checksum field.
fn header_checksum(header: &[u8], directory: DirectoryId) -> u32 {
    let checksum = crc32c::crc32c_append(seed(directory), &header[..4]);
    crc32c::crc32c_append(checksum, &header[8..RECORD_HEADER_BYTES])
}

/// Reads a little-endian integer of up to 8 bytes.
fn read_le(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |value, &byte| value << 8 | u64::from(byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DIRECTORY: DirectoryId = DirectoryId(0x0123_4567_89AB_CDEF);

    fn header(kind: RecordKind) -> Header {
        let entry = matches!(kind, RecordKind::Entry | RecordKind::Fill);
        let placed = entry || kind == RecordKind::State;
        Header {
            kind,
            entry_kind: if entry { EntryKind::Command } else { EntryKind::Noop },
            lsn: Lsn(0x1000),
            batch: 7,
            synced: Lsn(0xF00),
            group: GroupId(if placed { 3 } else { 0 }),
            index: LogIndex(if placed { 5 } else { 0 }),
            term: Term(if placed { 2 } else { 0 }),
            chain: if placed { 0xAABB_CCDD } else { 0 },
        }
    }

    fn encoded(kind: RecordKind, payload: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode(&mut bytes, &header(kind), payload, DIRECTORY);
        bytes
    }

    #[test]
    fn every_kind_matches_golden_bytes() {
        // Generated by an independent program from the format description. The lines are: length, checksums and kinds;
        // position, batch and unsynced; group, index, term and chain; payload and padding.
        let golden = [
            (
                RecordKind::Head,
                concat!(
                    "05000000073783b69cd7b9e801010000",
                    "0010000000000000070000000000000000010000",
                    "00000000000000000000000000000000000000000000000000000000",
                    "68656c6c6f000000",
                ),
            ),
            (
                RecordKind::State,
                concat!(
                    "05000000e0972e2c9cd7b9e802010000",
                    "0010000000000000070000000000000000010000",
                    "0300000005000000000000000200000000000000ddccbbaa00000000",
                    "68656c6c6f000000",
                ),
            ),
            (
                RecordKind::Entry,
                concat!(
                    "0500000029f9554e9cd7b9e803010200",
                    "0010000000000000070000000000000000010000",
                    "0300000005000000000000000200000000000000ddccbbaa00000000",
                    "68656c6c6f000000",
                ),
            ),
            (
                RecordKind::Seal,
                concat!(
                    "05000000e7fc8e889cd7b9e804010000",
                    "0010000000000000070000000000000000010000",
                    "00000000000000000000000000000000000000000000000000000000",
                    "68656c6c6f000000",
                ),
            ),
            (
                RecordKind::Fill,
                concat!(
                    "05000000c65907999cd7b9e805010200",
                    "0010000000000000070000000000000000010000",
                    "0300000005000000000000000200000000000000ddccbbaa00000000",
                    "68656c6c6f000000",
                ),
            ),
        ];
        for (kind, bytes) in golden {
            assert_eq!(hex::encode(encoded(kind, b"hello")), bytes, "{kind:?}");
        }
    }

    #[test]
    fn round_trips() {
        for kind in [RecordKind::Head, RecordKind::State, RecordKind::Entry, RecordKind::Seal, RecordKind::Fill] {
            for length in [0, 1, 7, 8, 9, 300] {
                let payload = vec![b'x'; length];
                let bytes = encoded(kind, &payload);
                assert_eq!(bytes.len(), size(length));
                assert_eq!(
                    parse(&bytes, Lsn(0x1000), DIRECTORY),
                    ParsedRecord::Record(header(kind), &payload, bytes.len())
                );
            }
        }
    }

    #[test]
    fn detects_every_bit_flip() {
        let good = encoded(RecordKind::Entry, b"hello");
        for bit in 0..good.len() * 8 {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            match parse(&bytes, Lsn(0x1000), DIRECTORY) {
                ParsedRecord::BadHeader => assert!(bit < 64 * 8),
                ParsedRecord::BadBody(found, record_size) => {
                    assert!(bit >= 64 * 8);
                    assert_eq!((found, record_size), (header(RecordKind::Entry), good.len()));
                }
                other => panic!("bit {bit}: {other:?}"),
            }
        }
    }

    #[test]
    fn record_is_valid_only_at_its_position_and_in_its_directory() {
        let bytes = encoded(RecordKind::Entry, b"hello");
        assert_eq!(parse(&bytes, Lsn(0x1008), DIRECTORY), ParsedRecord::BadHeader);
        assert_eq!(parse(&bytes, Lsn(0x1000), DirectoryId(1)), ParsedRecord::BadHeader);
    }

    #[test]
    fn distinguishes_zeros_from_truncated_records() {
        let bytes = encoded(RecordKind::Entry, b"hello");
        assert_eq!(parse(&[0; 64], Lsn(0x1000), DIRECTORY), ParsedRecord::Nothing);
        assert_eq!(parse(&[0; 8], Lsn(0x1000), DIRECTORY), ParsedRecord::Nothing);
        assert_eq!(parse(&[], Lsn(0x1000), DIRECTORY), ParsedRecord::Nothing);
        assert_eq!(parse(&bytes[..63], Lsn(0x1000), DIRECTORY), ParsedRecord::BadHeader);
        assert_eq!(parse(&bytes[..64], Lsn(0x1000), DIRECTORY), ParsedRecord::Short(72));
    }

    #[test]
    fn unknown_kind_is_not_reported_as_corrupt() {
        for (at, value) in [(12, 6), (12, 9), (13, 2), (14, 3), (15, 1)] {
            let mut bytes = encoded(RecordKind::Entry, b"hello");
            bytes[at] = value;
            let checksum = header_checksum(&bytes, DIRECTORY);
            bytes[4..8].copy_from_slice(&checksum.to_le_bytes());
            assert_eq!(parse(&bytes, Lsn(0x1000), DIRECTORY), ParsedRecord::Unknown, "byte {at}");
        }
    }
}
