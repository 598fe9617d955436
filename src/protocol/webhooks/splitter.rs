//! Splits a JSON object that arrives in pieces into parts that are small enough to parse at once.
//!
//! The elements of one top-level array are parsed and handed out one at a time. Everything else is collected as the
//! envelope. Long strings are truncated, and arrays below the top level, such as the files of a commit, are emptied,
//! because no notice shows them. The splitter only tracks strings and brackets; the JSON parser checks the syntax.

use std::ops::Range;

use super::payload;
use crate::limits::{
    WEBHOOK_ELEMENT_BYTES_MIN, WEBHOOK_PART_BYTES_MAX, WEBHOOK_SMALL_ELEMENTS_MAX, WEBHOOK_STRING_BYTES_MAX,
};
use crate::protocol::json::{Document, Json};

#[derive(Default)]
pub struct Splitter {
    /// The name of the array to split.
    name: &'static str,
    envelope: Vec<u8>,
    /// The position of the latest top-level string in `envelope`, including its quotes.
    last_string: Range<usize>,
    /// Whether the input is inside the array.
    is_in_array: bool,
    element: Vec<u8>,
    /// Holds the buffers that all elements reuse.
    document: Document,
    elements: usize,
    /// Whether `element` follows a comma, and so must not be empty.
    is_after_comma: bool,
    bytes: usize,
    /// The number of open brackets.
    depth: usize,
    /// The depth outside of the array that is being emptied.
    skipping: Option<usize>,
    string: Option<OpenString>,
}

#[derive(Clone, Copy, Default)]
struct OpenString {
    bytes: usize,
    escape: Escape,
    is_truncated: bool,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Escape {
    #[default]
    None,
    AfterBackslash,
    /// The number of hex digits that are still missing.
    Digits(u8),
}

impl Splitter {
    pub fn new(name: &'static str) -> Splitter {
        Splitter { name, ..Splitter::default() }
    }

    /// Consumes the next bytes, and calls `each` for every element that they complete.
    ///
    /// # Errors
    /// Fails if an element is invalid or a part is too large.
    pub fn feed(&mut self, mut bytes: &[u8], each: &mut dyn FnMut(Json<'_>)) -> Result<(), String> {
        while let Some(&byte) = bytes.first() {
            let used = match self.string {
                Some(string) => self.continue_string(string, bytes),
                None => self.outside_string(byte, each).map(|()| 1)?,
            };
            self.bytes += used;
            bytes = &bytes[used..];
            if self.envelope.len().max(self.element.len()) > WEBHOOK_PART_BYTES_MAX {
                let part = if self.is_in_array { "an element of" } else { "the payload without" };
                let kib = WEBHOOK_PART_BYTES_MAX / 1024;
                return Err(format!("{part} `{}` is larger than {kib} KiB: send a smaller payload", self.name));
            }
        }
        Ok(())
    }

    /// Parses the envelope, in which the array is empty.
    ///
    /// # Errors
    /// Fails if the envelope is invalid or incomplete.
    pub fn finish(mut self) -> Result<Document, String> {
        payload::parse(&self.envelope, &mut self.document).map_err(|error| match self.elements {
            0 => format!("the body {error}"),
            _ => format!("the body, not counting the contents of `{}`, {error}", self.name),
        })?;
        if self.document.root().get(self.name).elements().next().is_some() {
            return Err(format!("the field name `{}` is written with escapes: write it literally", self.name));
        }
        Ok(self.document)
    }

    fn write(&mut self, bytes: &[u8]) {
        if self.skipping.is_none() {
            if self.is_in_array { &mut self.element } else { &mut self.envelope }.extend_from_slice(bytes);
        }
    }

    /// Consumes a nonempty prefix of `bytes` and returns its length.
    fn continue_string(&mut self, mut string: OpenString, bytes: &[u8]) -> usize {
        let byte = bytes[0];
        if string.escape == Escape::None && byte == b'"' {
            self.write(b"\"");
            self.last_string.end = self.envelope.len();
            self.string = None;
            return 1;
        }
        // Do not truncate inside an escape or a character.
        let bytes_max = WEBHOOK_STRING_BYTES_MAX + if byte & 0xC0 == 0x80 { 3 } else { 0 };
        if !string.is_truncated && string.escape == Escape::None && string.bytes >= bytes_max {
            self.write("…".as_bytes());
            string.is_truncated = true;
        }
        let mut used = 1;
        string.escape = match string.escape {
            Escape::AfterBackslash if byte == b'u' => Escape::Digits(4),
            Escape::AfterBackslash | Escape::Digits(..=1) => Escape::None,
            Escape::Digits(missing) => Escape::Digits(missing - 1),
            Escape::None if byte == b'\\' => Escape::AfterBackslash,
            Escape::None => {
                let room = WEBHOOK_STRING_BYTES_MAX.saturating_sub(string.bytes).clamp(1, bytes.len());
                let run = if string.is_truncated { bytes } else { &bytes[..room] };
                used = run.iter().position(|byte| matches!(byte, b'"' | b'\\')).unwrap_or(run.len());
                Escape::None
            }
        };
        if !string.is_truncated {
            self.write(&bytes[..used]);
            string.bytes += used;
        }
        self.string = Some(string);
        used
    }

    fn outside_string(&mut self, byte: u8, each: &mut dyn FnMut(Json<'_>)) -> Result<(), String> {
        if self.is_in_array && self.depth == 2 && matches!(byte, b',' | b']' | b'}') {
            self.end_element(byte == b',', each)?;
            if byte == b',' {
                return Ok(());
            }
            self.is_in_array = false;
        }
        if matches!(byte, b']' | b'}') {
            self.depth = self.depth.saturating_sub(1);
            self.skipping = self.skipping.filter(|outside| *outside < self.depth);
        }
        if byte == b'"' {
            self.last_string.start = self.envelope.len();
            self.string = Some(OpenString::default());
        }
        self.write(&[byte]);
        if byte == b'[' && self.depth == 1 {
            let name = self.envelope.get(self.last_string.start + 1..self.last_string.end.saturating_sub(1));
            self.is_in_array = name == Some(self.name.as_bytes());
        } else if byte == b'[' && self.depth > 1 {
            self.skipping.get_or_insert(self.depth);
        }
        self.depth += usize::from(matches!(byte, b'[' | b'{'));
        Ok(())
    }

    fn end_element(&mut self, is_comma: bool, each: &mut dyn FnMut(Json<'_>)) -> Result<(), String> {
        if is_comma || self.is_after_comma || !self.element.trim_ascii().is_empty() {
            self.elements += 1;
            if self.elements > WEBHOOK_SMALL_ELEMENTS_MAX + self.bytes / WEBHOOK_ELEMENT_BYTES_MIN {
                return Err(format!("`{}` has too many empty elements: check the sender's template", self.name));
            }
            payload::parse(&self.element, &mut self.document)
                .map_err(|error| format!("element {} of `{}` {error}", self.elements, self.name))?;
            each(self.document.root());
        }
        self.element.clear();
        self.is_after_comma = is_comma;
        Ok(())
    }
}
