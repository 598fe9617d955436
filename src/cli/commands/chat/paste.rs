//! Removes terminal control sequences from pasted text before the line editor reads it. Does no I/O.
//!
//! The editor takes a sequence for a key, gives up in the middle of those that it does not know, such as most color
//! codes, and inserts the rest as text.

use crate::util::plain_text::without_sequences;

const ESCAPE: u8 = 0x1b;
const BELL: u8 = 0x07;
const CTRL_C: u8 = 0x03;
/// More than this many bytes do not arrive at once by typing, even over a slow link.
const TYPED_BYTES_MAX: usize = 32;
const PASTE_START: &[u8] = b"\x1b[200~";
const PASTE_END: &[u8] = b"\x1b[201~";

/// A filter for the bytes that the terminal sends.
#[derive(Default)]
pub(crate) struct PasteFilter {
    /// The start of a control sequence whose final byte has not arrived.
    sequence: Vec<u8>,
    /// The text so far, while the terminal is sending a bracketed paste.
    pasted: Option<Vec<u8>>,
}

impl PasteFilter {
    /// Consumes input, and returns what the editor should read. A bracketed paste is returned when it is complete.
    pub fn feed(&mut self, input: &[u8]) -> Vec<u8> {
        let mut output = Vec::new();
        for &byte in input {
            match (self.sequence.as_slice(), byte) {
                ([], _) => self.on_byte(byte, &mut output),
                // A character set, as from `tput sgr0`, or a hyperlink. `end_paste` removes those in a bracketed paste.
                ([ESCAPE], b'(' | b')' | b']') if self.pasted.is_none() => self.sequence.push(byte),
                ([_, b'(' | b')'], b' '..=b'~') | ([_, b']'], BELL) | ([_, b']', ESCAPE], b'\\') => {
                    self.sequence.clear()
                }
                ([_, b']'], ESCAPE) => self.sequence.push(byte),
                ([_, b']'], b' '..) => {}
                ([_, b']', ESCAPE], _) => {
                    self.sequence.truncate(1);
                    output.extend(self.feed(&[byte]));
                }
                // rxvt ends some keys with bytes that are not final bytes in ECMA-48.
                ([_, _, _], b'$' | 0x1e) | ([_, _, ..], b'@'..=b'~') => self.end_sequence(byte, &mut output),
                ([ESCAPE], b'[') | ([_, _, ..], b' '..=b'?') => self.sequence.push(byte),
                _ => {
                    // This is Alt and a key, another kind of sequence, or one that was cut off and is dropped.
                    if std::mem::take(&mut self.sequence) == [ESCAPE] {
                        self.pasted.as_mut().unwrap_or(&mut output).push(ESCAPE);
                    }
                    self.on_byte(byte, &mut output);
                }
            }
        }
        output
    }

    /// Returns whether the last bytes are either a key, such as Escape or Alt-], or the start of a sequence.
    pub fn holds_escape(&self) -> bool {
        self.pasted.is_none() && matches!(self.sequence[..], [ESCAPE] | [ESCAPE, b'(' | b')' | b']', ..])
    }

    /// Returns the held Escape key, once it is clear that no sequence follows. The other held keys have no function.
    pub fn release_escape(&mut self) -> Vec<u8> {
        Some(std::mem::take(&mut self.sequence)).filter(|held| *held == [ESCAPE]).unwrap_or_default()
    }

    fn on_byte(&mut self, byte: u8, output: &mut Vec<u8>) {
        match byte {
            ESCAPE => self.sequence.push(byte),
            // The way out if the terminal never ends the paste.
            CTRL_C if self.pasted.is_some() => self.end_paste(output),
            _ => self.pasted.as_mut().unwrap_or(output).push(byte),
        }
    }

    fn end_sequence(&mut self, final_byte: u8, output: &mut Vec<u8>) {
        let mut sequence = std::mem::take(&mut self.sequence);
        sequence.push(final_byte);
        match sequence.as_slice() {
            PASTE_START => self.pasted = Some(Vec::new()),
            PASTE_END => self.end_paste(output),
            // Not every terminal brackets a paste, so sequences are also dropped outside of one.
            [.., b'm' | b'K'] => {}
            [_, _, parameters @ .., _] if self.pasted.is_none() && may_be_key(parameters) => output.extend(&sequence),
            _ => {}
        }
    }

    fn end_paste(&mut self, output: &mut Vec<u8>) {
        let Some(pasted) = self.pasted.take() else { return };
        output.extend(PASTE_START);
        for chunk in pasted.utf8_chunks() {
            let text = without_sequences(chunk.valid()).replace(|c: char| c.is_control() && !"\r\n\t".contains(c), "");
            output.extend(text.bytes());
            // The editor reports invalid UTF-8.
            output.extend(chunk.invalid());
        }
        output.extend(PASTE_END);
    }
}

/// Brackets the tabs that were pasted. As keys, they would complete a word and vanish. `filtered` is the filter's output for
/// the bytes that have arrived together. A tab at their end is the Tab key, unless the bytes before it show a paste.
pub(super) fn with_pasted_tabs(filtered: &[u8]) -> Vec<u8> {
    let last = filtered.iter().rposition(|byte| *byte != b'\t').unwrap_or(0);
    let is_paste =
        (last > TYPED_BYTES_MAX && !filtered[..=last].ends_with(PASTE_END)) || filtered[..last].contains(&b'\t');
    let text_end = if is_paste { filtered.len() } else { last };
    let (mut output, mut is_bracketed) = (Vec::new(), false);
    for (at, &byte) in filtered.iter().enumerate() {
        is_bracketed =
            (is_bracketed || filtered[at..].starts_with(PASTE_START)) && !filtered[at..].starts_with(PASTE_END);
        if byte == b'\t' && at < text_end && !is_bracketed {
            output.extend([PASTE_START, b"\t", PASTE_END].concat());
        } else {
            output.push(byte);
        }
    }
    output
}

/// Returns whether a sequence has the parameters of a key: none, or a key number and an optional modifier. The editor
/// reads such a sequence to its end, even if it does not know the key.
fn may_be_key(parameters: &[u8]) -> bool {
    let ([number @ .., b';', b'0'..=b'9'] | number) = parameters;
    parameters.is_empty() || matches!(number, [b'1'..=b'8'] | [b'1'..=b'8', b'0'..=b'9'])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Filters the input, and checks that the result does not depend on how the reads split it.
    fn filtered(input: &str) -> String {
        let whole = PasteFilter::default().feed(input.as_bytes());
        let mut filter = PasteFilter::default();
        assert_eq!(input.bytes().flat_map(|byte| filter.feed(&[byte])).collect::<Vec<_>>(), whole, "{input:?}");
        String::from_utf8(whole).unwrap()
    }

    #[test]
    fn keys_pass_unchanged() {
        for key in
            ["é\r\x03", "\x1b[A", "\x1b[1;5D", "\x1b[15;5~", "\x1b[7$", "\x1b[[A", "\x1bOH", "\x1bb", "\x1b\x1b[C"]
        {
            assert_eq!(filtered(key), key);
        }
    }

    #[test]
    fn colors_are_dropped_with_or_without_brackets() {
        for color in ["0m", "01;34m", "1;31;40m", "38;5;196m", "38:5:1m", "91m", "?25l", "m", "31;1m", "2K", "m\x1b(B"]
        {
            assert_eq!(filtered(&format!("a\x1b[{color}5m")), "a5m");
            assert_eq!(filtered(&format!("\x1b[200~a\x1b[{color}5m\x1b[A\x1b[201~")), "\x1b[200~a5m\x1b[201~");
        }
    }

    #[test]
    fn hyperlinks_leave_only_their_text() {
        for end in ["\x07", "\x1b\\", "\x1b[0m"] {
            assert_eq!(filtered(&format!("a \x1b]8;;file:///é{end}b\x1b]8;;{end} c")), "a b c");
        }
        let mut filter = PasteFilter::default();
        assert!(filter.feed(b"\x1b]").is_empty() && filter.holds_escape() && filter.release_escape().is_empty());
        assert_eq!(filter.feed(b"typed"), b"typed");
    }

    #[test]
    fn a_paste_ends_within_a_sequence_and_at_ctrl_c() {
        for end in ["\x1b\x1b[201~", "\x1b[\x1b[201~", "\x1b[31;\x1b[201~", "\x03", "\x1b[3\x03"] {
            assert_eq!(filtered(&format!("\x1b[200~a\r\tb\x15{end}c")), "\x1b[200~a\r\tb\x1b[201~c");
        }
    }

    #[test]
    fn a_tab_is_a_key_only_after_what_could_have_been_typed() {
        let text = |input: &str| String::from_utf8(with_pasted_tabs(input.as_bytes())).unwrap();
        for keys in ["\t", "bo\t\t", "/search disk from:an\t"] {
            assert_eq!(text(keys), keys);
        }
        for pasted in ["a\tb", "a\tb\t", "this is more than anyone types at once: bo\t"] {
            let bracketed = pasted.replace('\t', "\x1b[200~\t\x1b[201~");
            assert_eq!([text(pasted), text(&bracketed)], [bracketed.as_str(); 2]);
        }
    }

    #[test]
    fn escape_is_a_key_only_outside_a_paste() {
        let mut filter = PasteFilter::default();
        assert!(filter.feed(b"\x1b").is_empty() && filter.holds_escape());
        assert_eq!(filter.release_escape(), [ESCAPE]);
        assert!(filter.feed(b"\x1b[200~\x1b").is_empty() && !filter.holds_escape());
    }
}
