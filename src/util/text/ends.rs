//! Keeps the start and the end of a program's output, however long it is.

use std::io;

use super::charset;
use super::truncate::OMISSION;
use crate::limits;
use crate::util::plain_text::{InvalidText, PlainText, repair};

const KEPT: usize = limits::CLIENT_MULTILINE_BYTES_MAX;

/// Stands for output of which nothing is left after its control characters are removed.
const UNPRINTABLE: &str = "(unprintable output)";

#[derive(Clone, Debug, Default)]
pub(crate) struct Ends {
    head: Vec<u8>,
    /// The last bytes after `head`. Once any were discarded, it has at least `KEPT`.
    tail: Vec<u8>,
    /// Whether bytes between `head` and `tail` were discarded.
    is_cut: bool,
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
            self.is_cut = true;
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

    /// Returns what was kept of the output, with a mark in place of a discarded middle.
    pub fn into_bytes(self) -> Vec<u8> {
        [self.head, if self.is_cut { OMISSION.into() } else { Vec::new() }, self.tail].concat()
    }

    /// Returns the output as message text. Other encodings and control characters are cleaned as they are over HTTP. Text
    /// that is too long or binary is rejected, unless it is that of an alert, which may then still have to be cut.
    pub fn into_text(self, is_alert: bool) -> Result<PlainText, InvalidText> {
        if !self.tail.is_empty() {
            return if is_alert { Ok(repaired(&[self.head, self.tail])) } else { Err(InvalidText::TooLong) };
        }
        match PlainText::read(self.head.clone()) {
            Err(_) if is_alert => Ok(repaired(&[self.head])),
            Err(InvalidText::NotUtf8 | InvalidText::CarriageReturn | InvalidText::Control(_)) => {
                let text = charset::decode(&self.head);
                // A repair also removes the indentation, which a text in another encoding keeps.
                PlainText::read(text.as_bytes().to_vec())
                    .or_else(|_| PlainText::read(repair(&text).as_bytes().to_vec()))
            }
            result => result,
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
