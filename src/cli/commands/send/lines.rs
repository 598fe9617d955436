//! Reads stdin as lines or as one text, with limits on length and read-ahead.

use std::io::{self, Read};

use crossbeam_channel::{Receiver, bounded};

use crate::limits;
use crate::util::plain_text::{InvalidText, PlainText, is_blank};
use crate::util::text::ends::Ends;

/// A line of input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputLine {
    /// Line number, starting at 1 and counting blank lines.
    pub number: u64,
    /// The text, or the reason it cannot be sent.
    pub text: Result<PlainText, InvalidText>,
}

/// Splits bytes into lines. The middle of an oversized line is discarded as it is read, so memory use stays bounded.
#[derive(Clone, Debug, Default)]
pub struct LineSplitter {
    line: Ends,
    /// Whether the lines are alerts, which are never rejected.
    is_alert: bool,
    number: u64,
}

impl LineSplitter {
    /// Consumes `bytes` and calls `emit` for each complete, non-blank line. Stops and returns false if `emit` returns
    /// false.
    pub fn feed(
        &mut self,
        mut bytes: &[u8],
        emit: &mut impl FnMut(u64, Result<PlainText, InvalidText>) -> bool,
    ) -> bool {
        while let Some(end) = bytes.iter().position(|&byte| byte == b'\n') {
            let (line, rest) = bytes.split_at(end);
            self.line.push(line);
            if !self.end_line(emit) {
                return false;
            }
            bytes = rest.get(1..).unwrap_or_default();
        }
        self.line.push(bytes);
        true
    }

    /// Flushes the last line, which may lack a newline.
    pub fn finish(&mut self, emit: &mut impl FnMut(u64, Result<PlainText, InvalidText>) -> bool) {
        if !self.line.is_empty() {
            self.end_line(emit);
        }
    }

    fn end_line(&mut self, emit: &mut impl FnMut(u64, Result<PlainText, InvalidText>) -> bool) -> bool {
        self.number += 1;
        let text = std::mem::take(&mut self.line).into_text(self.is_alert);
        text.as_ref().is_ok_and(PlainText::is_blank) || emit(self.number, text)
    }
}

/// Reads stdin on a separate thread. The channel closes at end of input or after delivering an error.
///
/// # Errors
/// Fails if the thread cannot be spawned.
#[cfg_attr(no_compat, expect(dead_code, reason = "only released programs use it"))]
pub fn stdin() -> io::Result<Receiver<io::Result<InputLine>>> {
    let (lines, received) = bounded(limits::CLIENT_LINES_AHEAD_MAX);
    std::thread::Builder::new().name("syncnet-stdin".to_string()).spawn(move || {
        let result = read(io::stdin().lock(), false, |number, text| lines.send(Ok(InputLine { number, text })).is_ok());
        result.map_err(|error| lines.send(Err(error)))
    })?;
    Ok(received)
}

/// Reads one text, or `None` if it is blank. Even a text that is too long is read to its end, so that its producer can finish.
pub(super) fn read_whole(reader: impl Read, is_alert: bool) -> io::Result<Option<Result<PlainText, InvalidText>>> {
    let mut bytes = Ends::default();
    io::copy(&mut reader.take(limits::CLIENT_DISCARDED_BYTES_MAX), &mut bytes)?;
    // The first line keeps its indentation.
    let trim = |text: &str| text.trim_end().split_inclusive('\n').skip_while(|line| is_blank(line)).collect();
    let text = bytes.trim_end().into_text(is_alert).map(|plain| PlainText { text: trim(&plain.text), ..plain });
    Ok((!text.as_ref().is_ok_and(PlainText::is_blank)).then_some(text))
}

/// Passes each line to `emit`, until that returns false. After an error, the incomplete line is dropped.
pub(in crate::cli::commands) fn read(
    mut reader: impl Read,
    is_alert: bool,
    mut emit: impl FnMut(u64, Result<PlainText, InvalidText>) -> bool,
) -> io::Result<()> {
    let mut splitter = LineSplitter { is_alert, ..LineSplitter::default() };
    let mut buffer = vec![0; 64 * 1024];
    loop {
        match reader.read(&mut buffer) {
            Ok(0) => splitter.finish(&mut emit),
            Ok(count) if splitter.feed(buffer.get(..count).unwrap_or_default(), &mut emit) => continue,
            Ok(_) => {}
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        }
        return Ok(());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(parts: &[&[u8]]) -> Vec<(u64, Result<PlainText, InvalidText>)> {
        let mut splitter = LineSplitter::default();
        let mut lines = Vec::new();
        let mut emit = |number, text| {
            lines.push((number, text));
            true
        };
        for part in parts {
            splitter.feed(part, &mut emit);
        }
        splitter.finish(&mut emit);
        lines
    }

    fn plain(text: &str) -> PlainText {
        PlainText { text: text.to_string(), had_sequences: false }
    }

    fn ok(number: u64, text: &str) -> (u64, Result<PlainText, InvalidText>) {
        (number, Ok(plain(text)))
    }

    #[test]
    fn lines_do_not_depend_on_read_boundaries() {
        let expected = [ok(1, "one"), ok(3, "two"), ok(4, "three")];
        assert_eq!(split(&[b"one\r\n\ntwo\nthree"]), expected);
        let bytes: Vec<&[u8]> = b"one\r\n\ntwo\nthree".chunks(1).collect();
        assert_eq!(split(&bytes), expected);
        assert_eq!(split(&[b"one\n"]), [ok(1, "one")]);
        assert_eq!(split(&[b"\r\n\n"]), []);
    }

    #[test]
    fn whole_input_keeps_its_layout() {
        let whole = |input: &[u8]| read_whole(input, false).unwrap().map(|text| text.map(|plain| plain.text));
        for input in ["  a\n\nb", "\u{FEFF} \r\n  a\r\n\r\nb\r\n", "\x1b[1m\n  a\n\nb\n\x1b[0m\n"] {
            assert_eq!(whole(input.as_bytes()), Some(Ok("  a\n\nb".to_string())), "{input:?}");
        }
        assert_eq!((whole(b""), whole(b" \r\n")), (None, None));
        assert_eq!(whole(b"\xff\xfea\0\n\0"), Some(Err(InvalidText::Utf16)));
        assert_eq!(read_whole(io::repeat(b'x'), false).unwrap().unwrap(), Err(InvalidText::TooLong));
    }

    #[test]
    fn blank_lines_are_skipped() {
        let lines = split(&["\u{FEFF}Traceback:\n    \n\u{200B}\n  line 3\n".as_bytes()]);
        assert_eq!(lines, [ok(1, "Traceback:"), ok(4, "  line 3")]);
    }

    #[test]
    fn progress_bars_and_latin_1_are_cleaned() {
        let lines = split(&[b"10%\rfatal: early EOF\n  M\xfcller\r\n \r \r \n\x08back\n"]);
        assert_eq!(lines, [ok(1, "10%\nfatal: early EOF"), ok(2, "  Müller"), ok(4, "back")]);
    }

    #[test]
    fn invalid_or_oversized_line_does_not_affect_the_next() {
        let long = vec![b'x'; limits::MESSAGE_BYTES_CEILING * 3];
        let lines = split(&[b"a\0\n", &long, b"\nnext\n"]);
        assert_eq!(lines, [(1, Err(InvalidText::Utf16)), (2, Err(InvalidText::TooLong)), ok(3, "next")]);
    }

    #[test]
    fn read_error_is_not_treated_as_end_of_input() {
        let mut lines = Vec::new();
        // A directory can be opened, but reading it fails.
        let broken = std::fs::File::open("/").unwrap();
        let result = read(b"whole\nhal".chain(broken), false, |_, text| {
            lines.push(text);
            true
        });
        assert!(result.is_err());
        assert_eq!(lines, [Ok(plain("whole"))], "a partial line must not be delivered");
    }
}
