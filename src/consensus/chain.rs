//! The chain checksum: each entry's checksum also covers the checksum of the previous entry. If two logs diverge, all
//! their later checksums differ, so the next append detects the divergence before a reader sees it.

use crate::consensus::message::EntryKind;
use crate::types::{LogIndex, Term};

/// Computes the chain checksum up to and including an entry. `prev` is the previous entry's checksum, or 0 for the
/// first entry. The result is the CRC-32C of the term, the index, one byte for the kind and the payload, seeded with
/// `prev`. Numbers are little-endian.
#[must_use]
pub fn chain(prev: u32, term: Term, index: LogIndex, kind: EntryKind, payload: &[u8]) -> u32 {
    let mut head = [0; 17];
    head[..8].copy_from_slice(&term.0.to_le_bytes());
    head[8..16].copy_from_slice(&index.0.to_le_bytes());
    head[16] = kind.number();
    crc32c::crc32c_append(crc32c::crc32c_append(prev, &head), payload)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksum_covers_every_field_and_the_previous_checksum() {
        let base = chain(7, Term(2), LogIndex(3), EntryKind::Command, b"x");
        assert_ne!(base, chain(8, Term(2), LogIndex(3), EntryKind::Command, b"x"));
        assert_ne!(base, chain(7, Term(3), LogIndex(3), EntryKind::Command, b"x"));
        assert_ne!(base, chain(7, Term(2), LogIndex(4), EntryKind::Command, b"x"));
        assert_ne!(base, chain(7, Term(2), LogIndex(3), EntryKind::Noop, b"x"));
        assert_ne!(base, chain(7, Term(2), LogIndex(3), EntryKind::Command, b"y"));
    }

    #[test]
    fn checksum_is_stable() {
        assert_eq!(chain(0, Term(1), LogIndex(1), EntryKind::Members, b"members"), 0x82D7_BC9C);
    }
}
