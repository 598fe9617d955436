//! The `Range` header (RFC 9110, section 14). A server may ignore it, which happens if it has several ranges or is invalid.

use std::ops::Range;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ByteRange {
    /// The offsets of the first and the last byte.
    Between(u64, u64),
    /// This many bytes at the end.
    Suffix(u64),
}

impl ByteRange {
    pub fn parse(header: &str) -> Option<ByteRange> {
        let (_, list) = header.split_once('=').filter(|(unit, _)| unit.eq_ignore_ascii_case("bytes"))?;
        let mut ranges = list.split(',').map(str::trim_ascii).filter(|range| !range.is_empty());
        let (Some(range), None) = (ranges.next(), ranges.next()) else { return None };
        match range.split_once('-')? {
            ("", length) => Some(ByteRange::Suffix(number(length)?)),
            (first, "") => Some(ByteRange::Between(number(first)?, u64::MAX)),
            (first, last) => {
                let (first, last) = (number(first)?, number(last)?);
                (first <= last).then_some(ByteRange::Between(first, last))
            }
        }
    }

    /// Returns the part of a file of this size, or `None` if the range is unsatisfiable. Only a suffix of an empty file is
    /// empty.
    pub fn within(self, size: u64) -> Option<Range<u64>> {
        match self {
            ByteRange::Between(first, last) => (first < size).then(|| first..size.min(last.saturating_add(1))),
            ByteRange::Suffix(length) => (length > 0).then(|| size.saturating_sub(length)..size),
        }
    }
}

/// Parses digits. A number that overflows is beyond the end of every file.
fn number(text: &str) -> Option<u64> {
    (!text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())).then(|| text.parse().unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn reads_the_examples_of_the_rfc() {
        let select = |header: &str| ByteRange::parse(header).map(|range| range.within(10_000));
        for (header, part) in [("bytes=0-499", 0..500), ("bytes=-500", 9500..10_000), ("Bytes=9500-", 9500..10_000)] {
            assert_eq!(select(header), Some(Some(part)), "{header}");
        }
        assert_eq!(select("bytes= 1-99999999999999999999999 ,"), Some(Some(1..10_000)));
        for header in ["bytes=10000-", "bytes=-0", "bytes=99999999999999999999999-"] {
            assert_eq!(select(header), Some(None), "{header}");
        }
        for header in ["bytes=0-0,-1", "bytes=5-4", "bytes=-", "bytes=+1-2", "bytes=1--2", "lines=1-2", "bytes", ""] {
            assert_eq!(select(header), None, "{header}");
        }
    }

    #[test]
    fn selects_the_same_bytes_as_a_filter_over_all_offsets() {
        let mut rng = Rng::new(1);
        for _ in 0..20_000 {
            let (size, a, b) = (rng.below(12), rng.below(14), rng.below(14));
            let (header, is_selected): (String, &dyn Fn(&u64) -> bool) = match rng.below(3) {
                0 => (format!("bytes={a}-{:03}", a + b), &|offset| (a..=a + b).contains(offset)),
                1 => (format!("bytes={a}-"), &|offset| *offset >= a),
                _ => (format!("bytes=-{a}"), &|offset| size - offset <= a),
            };
            let selected = ByteRange::parse(&header).unwrap().within(size).unwrap_or_default();
            assert!(selected.eq((0..size).filter(is_selected)), "{header} of {size} bytes");
        }
    }

    #[test]
    fn no_header_selects_bytes_outside_the_file() {
        let (mut rng, mut selections) = (Rng::new(2), 0);
        let words = ["-", "-", ",", " ", "0", "7", "18446744073709551615", "18446744073709551616", "+", "=", "é"];
        for _ in 0..20_000 {
            let list: String = (0..rng.below(6)).map(|_| words[rng.below(words.len() as u64) as usize]).collect();
            let size = [1, 8, u64::MAX][rng.below(3) as usize];
            if let Some(part) = ByteRange::parse(&format!("bytes={list}")).and_then(|range| range.within(size)) {
                assert!(part.start < part.end && part.end <= size, "{list} of {size} bytes");
                selections += 1;
            }
        }
        assert!(selections > 200, "{selections}");
    }
}
