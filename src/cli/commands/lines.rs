//! Reads stdin as lines or as one text, with limits on length and read-ahead.

use std::io::{self, Read};

use crossbeam_channel::{Receiver, Sender, bounded};

use crate::limits;
use crate::util::plain_text::{InvalidText, PlainText, is_blank};

/// A line of input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputLine {
    /// Line number, starting at 1 and counting blank lines.
    pub number: u64,
    /// The text, or the reason it cannot be sent.
    pub text: Result<PlainText, InvalidText>,
}

/// Splits bytes into lines. Oversized lines are discarded as they are read, so memory use stays bounded.
#[derive(Clone, Debug, Default)]
pub struct LineSplitter {
    line: Vec<u8>,
    too_long: bool,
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
            self.append(line);
            if !self.end_line(emit) {
                return false;
            }
            bytes = rest.get(1..).unwrap_or_default();
        }
        self.append(bytes);
        true
    }

    /// Flushes the last line, which may lack a newline.
    pub fn finish(&mut self, emit: &mut impl FnMut(u64, Result<PlainText, InvalidText>) -> bool) {
        if self.too_long || !self.line.is_empty() {
            self.end_line(emit);
        }
    }

    fn append(&mut self, bytes: &[u8]) {
        // Allow one extra byte for the carriage return of a CRLF.
        if self.too_long || self.line.len() + bytes.len() > limits::MESSAGE_BYTES_CEILING + 1 {
            self.too_long = true;
            self.line.clear();
        } else {
            self.line.extend_from_slice(bytes);
        }
    }

    fn end_line(&mut self, emit: &mut impl FnMut(u64, Result<PlainText, InvalidText>) -> bool) -> bool {
        self.number += 1;
        let line = std::mem::take(&mut self.line);
        if std::mem::take(&mut self.too_long) {
            return emit(self.number, Err(InvalidText::TooLong));
        }
        let text = PlainText::read(line);
        text.as_ref().is_ok_and(PlainText::is_blank) || emit(self.number, text)
    }
}

/// Reads all of stdin, and returns at least as much of its end as a monitor keeps.
pub(super) fn end_of_stdin() -> io::Result<Vec<u8>> {
    let (kept, mut end) = (4 * limits::MONITOR_OUTPUT_BYTES_MAX, Vec::new());
    while io::stdin().take(kept as u64).read_to_end(&mut end)? > 0 {
        end.drain(..end.len().saturating_sub(kept));
    }
    Ok(end)
}

/// Reads stdin on a separate thread. The channel closes at end of input or after delivering an error.
///
/// # Errors
/// Fails if the thread cannot be spawned.
pub fn stdin() -> io::Result<Receiver<io::Result<InputLine>>> {
    let (lines, received) = bounded(limits::CLIENT_LINES_AHEAD_MAX);
    std::thread::Builder::new().name("syncnet-stdin".to_string()).spawn(move || read(io::stdin().lock(), &lines))?;
    Ok(received)
}

/// Like [`stdin`], but delivers all of the input as line 1, unless it is blank.
pub(super) fn whole_stdin() -> io::Result<Receiver<io::Result<InputLine>>> {
    let (lines, received) = bounded(1);
    let read = move || read_whole(io::stdin().lock()).transpose().map(|line| lines.send(line));
    std::thread::Builder::new().name("syncnet-stdin".to_string()).spawn(read)?;
    Ok(received)
}

fn read_whole(reader: impl Read) -> io::Result<Option<InputLine>> {
    let mut bytes = Vec::new();
    if reader.take(limits::CLIENT_MULTILINE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?
        > limits::CLIENT_MULTILINE_BYTES_MAX
    {
        return Ok(Some(InputLine { number: 1, text: Err(InvalidText::TooLong) }));
    }
    bytes.truncate(bytes.trim_ascii_end().len());
    // The first line keeps its indentation.
    let trim = |text: &str| text.trim_end().split_inclusive('\n').skip_while(|line| is_blank(line)).collect();
    let text = PlainText::read(bytes).map(|plain| PlainText { text: trim(&plain.text), ..plain });
    Ok((!text.as_ref().is_ok_and(PlainText::is_blank)).then_some(InputLine { number: 1, text }))
}

fn read(mut reader: impl Read, lines: &Sender<io::Result<InputLine>>) {
    let mut splitter = LineSplitter::default();
    let mut buffer = vec![0; 64 * 1024];
    let mut emit = |number, text| lines.send(Ok(InputLine { number, text })).is_ok();
    loop {
        match reader.read(&mut buffer) {
            Ok(0) => return splitter.finish(&mut emit),
            Ok(count) => {
                if !splitter.feed(buffer.get(..count).unwrap_or_default(), &mut emit) {
                    return;
                }
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => {
                // Drop the buffered line, which may be incomplete.
                let _ = lines.send(Err(error));
                return;
            }
        }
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
        let whole = |input: &[u8]| read_whole(input).unwrap().map(|line| line.text.map(|plain| plain.text));
        for input in ["  a\n\nb", "\u{FEFF} \r\n  a\r\n\r\nb\r\n", "\x1b[1m\n  a\n\nb\n\x1b[0m\n"] {
            assert_eq!(whole(input.as_bytes()), Some(Ok("  a\n\nb".to_string())), "{input:?}");
        }
        assert_eq!((whole(b""), whole(b" \r\n")), (None, None));
        assert_eq!(whole(b"\xff\xfea\0\n\0"), Some(Err(InvalidText::Utf16)));
        assert_eq!(read_whole(io::repeat(b'x')).unwrap().unwrap().text, Err(InvalidText::TooLong));
    }

    #[test]
    fn blank_lines_are_skipped() {
        let lines = split(&["\u{FEFF}Traceback:\n    \n\u{200B}\n  line 3\n".as_bytes()]);
        assert_eq!(lines, [ok(1, "Traceback:"), ok(4, "  line 3")]);
    }

    #[test]
    fn invalid_or_oversized_line_does_not_affect_the_next() {
        let long = vec![b'x'; limits::MESSAGE_BYTES_CEILING * 3];
        let lines = split(&[b"\xff\n", &long, b"\nnext\n"]);
        assert_eq!(lines, [(1, Err(InvalidText::NotUtf8)), (2, Err(InvalidText::TooLong)), ok(3, "next")]);
    }

    #[test]
    fn read_error_is_not_treated_as_end_of_input() {
        let (lines, received) = bounded(9);
        // A directory can be opened, but reading it fails.
        let broken = std::fs::File::open("/").unwrap();
        read(b"whole\nhal".chain(broken), &lines);
        assert_eq!(received.recv().unwrap().unwrap().text, Ok(plain("whole")));
        assert!(received.recv().unwrap().is_err());
        assert!(received.try_recv().is_err(), "a partial line must not be delivered");
    }
}
