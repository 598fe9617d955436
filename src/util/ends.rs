//! Keeps the start and the end of a program's output, however long it is.

use std::io;

use super::charset;
use super::plain_text::{InvalidText, PlainText, repair};
use super::truncate::OMISSION;
use crate::limits;

const KEPT: usize = limits::CLIENT_MULTILINE_BYTES_MAX;

/// Stands for output of which nothing is left after its control characters are removed.
const UNPRINTABLE: &str = "(unprintable output)";

#[derive(Clone, Debug, Default)]
pub(crate) struct Ends {
    head: Vec<u8>,
    /// The last bytes after `head`. Once any were discarded, it has at least `KEPT`.
    tail: Vec<u8>,
}

impl Ends {
    pub fn of(bytes: &[u8]) -> Ends {
        let mut ends = Ends::default();
        ends.push(bytes);
        ends
    }

    pub fn push(&mut self, bytes: &[u8]) {
        let (start, rest) = bytes.split_at(bytes.len().min(KEPT - self.head.len()));
        self.head.extend_from_slice(start);
        self.tail.extend_from_slice(rest);
        if self.tail.len() > 2 * KEPT {
            self.tail.drain(..self.tail.len() - KEPT);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.head.is_empty()
    }

    /// Removes trailing whitespace, unless the output is too long anyway.
    pub fn trim_end(mut self) -> Ends {
        if self.tail.is_empty() {
            self.head.truncate(self.head.trim_ascii_end().len());
        }
        self
    }

    /// Returns bytes that end as the output does.
    pub fn into_end(self) -> Vec<u8> {
        if self.tail.len() < KEPT { [self.head, self.tail].concat() } else { self.tail }
    }

    /// Returns the output as message text. With `repairs`, this never fails: invalid text is cleaned as it is over HTTP,
    /// and may still have to be cut.
    pub fn into_text(self, repairs: bool) -> Result<PlainText, InvalidText> {
        match (self.tail.is_empty(), repairs) {
            (true, false) => PlainText::read(self.head),
            (false, false) => Err(InvalidText::TooLong),
            (true, true) => PlainText::read(self.head.clone()).or_else(|_| Ok(repaired(&[self.head]))),
            (false, true) => Ok(repaired(&[self.head, self.tail])),
        }
    }
}

fn repaired(parts: &[Vec<u8>]) -> PlainText {
    let parts = parts.iter().map(|part| repair(&charset::decode(part)).into_owned()).filter(|part| !part.is_empty());
    let text = Vec::from_iter(parts).join(OMISSION);
    PlainText { text: if text.is_empty() { UNPRINTABLE.to_string() } else { text }, had_sequences: false }
}

impl io::Write for Ends {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.push(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::admission::check_text;
    use crate::util::rng::Rng;
    use crate::util::test_length::scaled;

    #[test]
    fn any_output_becomes_valid_text_with_its_start_and_end() {
        let long = vec![b'x'; KEPT / 2];
        let pieces: [&[u8]; 9] =
            [b"word ", b"\r", b"\x1b[1m", b"\xFF", "é".as_bytes(), b"\0", b"\x08", b"\xC2\x85", &long];
        for seed in 0..scaled(60) {
            let (mut rng, mut ends) = (Rng::new(seed), Ends::of(b"start "));
            (0..rng.below(80)).for_each(|_| ends.push(pieces[rng.below(9) as usize]));
            ends.push(b" end");
            assert!(ends.head.len() + ends.tail.len() <= 3 * KEPT, "seed {seed}");
            assert!(ends.clone().into_end().ends_with(b" end"), "seed {seed}");
            let text = ends.into_text(true).unwrap().text;
            assert_eq!(check_text(&text, usize::MAX), Ok(()), "seed {seed}");
            assert!(text.starts_with("start") && text.ends_with("end"), "seed {seed}");
        }
        assert_eq!(Ends::of(b"gr\xfc\xdfe").into_text(true).unwrap().text, "grüße");
        assert_eq!(Ends::of(b"\0\0").into_text(true).unwrap().text, UNPRINTABLE);
    }
}
