//! Converts piped, pasted or command-line input into message text. Byte order marks, Windows line endings and terminal
//! control sequences are removed. What remains must be valid UTF-8 without control characters other than tabs and
//! newlines.

use std::borrow::Cow;
use std::fmt;

use crate::limits;
use crate::model::ErrorCode;

/// The signs that start a mention. A Japanese input method types the full-width one.
pub(crate) const AT_SIGNS: [char; 2] = ['@', '＠'];

/// Sanitized message text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlainText {
    pub text: String,
    /// Whether terminal control sequences, such as colors, were removed.
    pub had_sequences: bool,
}

/// The reason why input cannot be sent as a message. The causes are distinguished so that each error message can
/// suggest a specific fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvalidText {
    TooLong,
    NotUtf8,
    Utf16,
    CarriageReturn,
    Control(char),
}

impl InvalidText {
    /// Returns the error code that a server would respond with.
    #[must_use]
    pub fn code(self) -> ErrorCode {
        match self {
            InvalidText::TooLong => ErrorCode::TextTooLong,
            InvalidText::NotUtf8 | InvalidText::Utf16 | InvalidText::CarriageReturn | InvalidText::Control(_) => {
                ErrorCode::BadText
            }
        }
    }
}

/// Describes the problem and how to fix it.
impl fmt::Display for InvalidText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            InvalidText::TooLong => ErrorCode::TextTooLong.fmt(f),
            InvalidText::NotUtf8 => {
                f.write_str("the text is not valid UTF-8; if it is Latin-1, convert it with: iconv -f LATIN1 -t UTF-8")
            }
            InvalidText::Utf16 => {
                f.write_str("the text contains NUL bytes and may be UTF-16; convert it with: iconv -f UTF-16 -t UTF-8")
            }
            InvalidText::CarriageReturn => f.write_str(
                "the text contains carriage returns, possibly from a progress bar; convert them to newlines \
                 with: tr '\\r' '\\n'",
            ),
            InvalidText::Control(c) => {
                write!(f, "the text contains the control character U+{:04X}; remove it", u32::from(*c))
            }
        }
    }
}

impl PlainText {
    /// Sanitizes a single line without its terminator, or a multi-line text.
    ///
    /// # Errors
    /// Fails if the input cannot be a message. Blank input is not an error here.
    pub fn read(bytes: Vec<u8>) -> Result<PlainText, InvalidText> {
        if bytes.contains(&0) {
            return Err(InvalidText::Utf16);
        }
        let text = String::from_utf8(bytes).map_err(|_| InvalidText::NotUtf8)?;
        let had_sequences = text.contains(SEQUENCE_STARTS);
        let mut text = if had_sequences { without_sequences(&text) } else { text };
        if text.contains('\r') {
            text = text.trim_end_matches('\r').replace("\r\n", "\n");
        }
        if let Some(stripped) = text.strip_prefix(BYTE_ORDER_MARK) {
            text = stripped.to_string();
        }
        // Text this long would not fit in a frame. The server would close the connection, and the client would resend
        // the same text after every reconnect.
        if text.len() > limits::MESSAGE_BYTES_CEILING {
            return Err(InvalidText::TooLong);
        }
        match text.chars().find(|&c| c.is_control() && c != '\t' && c != '\n') {
            Some('\r') => Err(InvalidText::CarriageReturn),
            Some(c) => Err(InvalidText::Control(c)),
            None => Ok(PlainText { text, had_sequences }),
        }
    }

    /// Returns whether the text has no visible characters.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        is_blank(&self.text)
    }
}

/// Returns whether the text consists only of whitespace and zero-width characters.
#[must_use]
pub fn is_blank(text: &str) -> bool {
    text.chars().all(|c| c.is_whitespace() || matches!(c, '\u{200B}'..='\u{200F}' | '\u{2060}' | BYTE_ORDER_MARK))
}

/// Converts any text into valid message text, for senders that cannot act on an error. Terminal control sequences and
/// control characters are removed, every kind of line break becomes a newline, and the result is trimmed.
pub(crate) fn repair(text: &str) -> Cow<'_, str> {
    let is_invalid = |c: char| c.is_control() && c != '\t' && c != '\n';
    let trimmed = text.trim_start_matches(BYTE_ORDER_MARK).trim();
    if !trimmed.contains(is_invalid) {
        return trimmed.into();
    }
    let text = without_sequences(trimmed);
    let mut repaired = String::with_capacity(text.len());
    let mut chars = text.trim().chars();
    while let Some(c) = chars.next() {
        match c {
            '\r' if chars.as_str().starts_with(['\r', '\n']) => {}
            '\r' | '\x0b' | '\x0c' | '\u{85}' => repaired.push('\n'),
            _ if is_invalid(c) => {}
            _ => repaired.push(c),
        }
    }
    repaired.trim().to_string().into()
}

/// Converts any text into a single line, like [`repair`]. Line breaks and tabs become spaces.
pub(crate) fn repair_line(text: &str) -> Cow<'_, str> {
    let text = repair(text);
    if !text.contains(['\n', '\t']) {
        return text;
    }
    let mut line = String::with_capacity(text.len() + 1);
    for part in text.split(['\n', '\t']).map(str::trim).filter(|part| !part.is_empty()) {
        line.extend([part, " "]);
    }
    line.pop();
    line.into()
}

/// Returns the length of the code at the start of `text`: a fenced block, or a span within one line. If the code is
/// never closed, only the backticks are skipped, so that a stray one cannot hide a mention.
pub(crate) fn code_length(text: &str) -> usize {
    let ticks = text.len() - text.trim_start_matches('`').len();
    let rest = &text[ticks..];
    let end = if ticks >= 3 {
        rest.find("```").map(|at| at + 3)
    } else {
        rest.find(['`', '\n']).filter(|at| rest[*at..].starts_with(&text[..ticks])).map(|at| at + ticks)
    };
    ticks + end.unwrap_or(0)
}

/// The warning to print if control sequences were removed. It is printed only once, regardless of how many lines are
/// affected.
pub const SEQUENCES_REMOVED: &str = "colors and other terminal control sequences were removed from the text";

const BYTE_ORDER_MARK: char = '\u{FEFF}';

/// Characters that start a control sequence or form one by themselves (bell, shift out and shift in).
const SEQUENCE_STARTS: [char; 5] = ['\x1b', '\u{9b}', '\x07', '\x0e', '\x0f'];

/// Removes colors and other terminal control sequences.
#[must_use]
pub fn without_sequences(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, sequence)) = rest.find(SEQUENCE_STARTS).and_then(|at| rest.split_at_checked(at)) {
        plain.push_str(before);
        rest = after_sequence(sequence).unwrap_or_else(|| {
            // The sequence is incomplete, so its extent is unknown. Keep the control character, which causes the text
            // to be rejected.
            let mut chars = sequence.chars();
            plain.extend(chars.next());
            chars.as_str()
        });
    }
    plain + rest
}

/// Returns the text after the leading control sequence (ECMA-48, 5.3 to 5.6).
fn after_sequence(text: &str) -> Option<&str> {
    if let Some(parameters) = text.strip_prefix('\u{9b}').or_else(|| text.strip_prefix("\x1b[")) {
        let intermediate = parameters.trim_start_matches(|c| ('0'..='?').contains(&c));
        return intermediate.trim_start_matches(IS_INTERMEDIATE).strip_prefix(|c| ('@'..='~').contains(&c));
    }
    let Some(escaped) = text.strip_prefix('\x1b') else {
        return text.strip_prefix(SEQUENCE_STARTS);
    };
    // This is a control string, such as a window title or hyperlink. Skip to its terminator.
    if let Some(string) = escaped.strip_prefix([']', 'P', 'X', '^', '_']) {
        let (_, end) = string.split_at_checked(string.find(['\x07', '\x1b', '\u{9c}'])?)?;
        return ["\x07", "\x1b\\", "\u{9c}"].iter().find_map(|terminator| end.strip_prefix(terminator));
    }
    escaped.trim_start_matches(IS_INTERMEDIATE).strip_prefix(|c| ('0'..='~').contains(&c))
}

const IS_INTERMEDIATE: fn(char) -> bool = |c| (' '..='/').contains(&c);

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<String, InvalidText> {
        PlainText::read(text.into()).map(|plain| plain.text)
    }

    #[test]
    fn removes_terminal_control_sequences() {
        for (input, plain) in [
            ("\x1b[31mFAILED \x1b[0mdb1", "FAILED db1"),
            ("\x1b[01;31m\x1b[Kmatch\x1b[m\x1b[K", "match"),
            ("\u{9b}1mbold\x1b(B\x1b[m\x0f", "bold"),
            ("\x1b]0;a title\x07\x1b]8;;http://x\x1b\\link\x1b]8;;\x1b\\", "link"),
            ("\x1b[38:2::255:0:0mré\x1b[0m", "ré"),
            ("done\x07", "done"),
        ] {
            assert_eq!(read(input), Ok(plain.to_string()), "{input:?}");
            assert!(PlainText::read(input.into()).unwrap().had_sequences);
        }
        assert!(!PlainText::read("[31m is text".into()).unwrap().had_sequences);
        // An incomplete sequence is rejected, because its end is unknown.
        for broken in ["a\x1b", "a\x1b[31", "\x1b]0;title"] {
            assert_eq!(read(broken), Err(InvalidText::Control('\x1b')), "{broken:?}");
        }
    }

    #[test]
    fn removes_byte_order_mark_and_windows_line_endings() {
        assert_eq!(read("\u{FEFF}disk full\r"), Ok("disk full".to_string()));
        assert_eq!(read("one\r\ntwo\r\n"), Ok("one\ntwo\n".to_string()));
        for blank in ["", "  \t", "\u{FEFF}", "\u{200B}", "\x1b[0m \x1b[K"] {
            assert!(PlainText::read(blank.into()).unwrap().is_blank(), "{blank:?}");
        }
    }

    #[test]
    fn repair_keeps_every_visible_character() {
        let text = "\u{FEFF} 10%\r50%\r\r\n\x1b[1mC:\x08ackup\x1b[0m\x0c\tend\0\x1b";
        assert_eq!(repair(text), "10%\n50%\nC:ackup\n\tend");
        assert_eq!(repair_line(text), "10% 50% C:ackup end");
    }

    #[test]
    fn each_error_suggests_a_remedy() {
        let remedy = |bytes: &[u8]| PlainText::read(bytes.to_vec()).unwrap_err().to_string();
        assert!(remedy(b"gr\xfc\xdfe").contains("LATIN1"));
        assert!(remedy(b"\xff\xfed\0i\0").contains("UTF-16"));
        assert!(remedy(b"10%\r50%\r100%").contains("tr '\\r' '\\n'"));
        assert!(remedy(b"a\x08b").contains("U+0008"));
    }
}
