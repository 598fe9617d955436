//! Extracts a file from a `multipart/form-data` body (RFC 7578) that has no other field, as `curl -F` and Apprise 1.2 send.

use memchr::memmem::find;

use crate::limits;
use crate::protocol::http::HttpError;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FormStage {
    Head,
    Content,
    End,
}

#[derive(Clone, Debug)]
pub(super) struct FormReader {
    /// What follows the content: a line break, two hyphens and the boundary.
    delimiter: Vec<u8>,
    stage: FormStage,
    /// The bytes of the body that [`FormReader::extract`] has not consumed.
    pub input: Vec<u8>,
}

impl FormReader {
    /// Returns `None` unless the type is that of a form.
    pub fn for_type(content_type: &str) -> Option<FormReader> {
        let mut parts = content_type.split(';').map(str::trim);
        parts.next().filter(|name| name.eq_ignore_ascii_case("multipart/form-data"))?;
        let mut parameters = parts.filter_map(|parameter| parameter.split_once('='));
        let (_, boundary) = parameters.find(|(name, _)| name.eq_ignore_ascii_case("boundary"))?;
        let delimiter = format!("\r\n--{}", boundary.trim_matches('"')).into_bytes();
        Some(FormReader { delimiter, stage: FormStage::Head, input: Vec::new() })
    }

    /// Moves the bytes that are certain to be content to `file`. `is_complete` is whether the body has ended.
    pub fn extract(&mut self, file: &mut Vec<u8>, is_complete: bool) -> Result<(), HttpError> {
        let invalid = || HttpError::new(400, "bad_form", "a form must have exactly one field, which is the file");
        if self.stage == FormStage::Head {
            match find(&self.input, b"\r\n\r\n") {
                Some(end) if self.input.starts_with(&self.delimiter[2..]) => {
                    self.input.drain(..end + 4);
                    self.stage = FormStage::Content;
                }
                None if self.input.len() <= limits::HTTP_HEAD_BYTES_MAX => {}
                _ => return Err(invalid()),
            }
        }
        if self.stage == FormStage::Content {
            let found = find(&self.input, &self.delimiter);
            let end = found.unwrap_or(self.input.len().saturating_sub(self.delimiter.len()));
            file.extend_from_slice(&self.input[..end]);
            self.input.drain(..end);
            match self.input.get(self.delimiter.len()..).and_then(<[u8]>::first_chunk) {
                Some(b"--") => self.stage = FormStage::End,
                Some(_) => return Err(invalid()),
                None => {}
            }
        }
        match self.stage {
            FormStage::End => self.input.clear(),
            _ if is_complete => return Err(invalid()),
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn extract(body: &str, step: usize) -> Option<Vec<u8>> {
        let (mut form, mut file) = (FormReader::for_type("Multipart/Form-Data; boundary=\"ab\"")?, Vec::new());
        for bytes in body.as_bytes().chunks(step) {
            form.input.extend_from_slice(bytes);
            form.extract(&mut file, false).ok()?;
        }
        form.extract(&mut file, true).ok().map(|()| file)
    }

    #[test]
    fn the_file_does_not_depend_on_how_the_form_arrives() {
        for step in 1..60 {
            for content in ["", "x", "--ab\r\n\r\n--a\r\n-", "\r\n"] {
                let field = format!("--ab\r\nA: b\r\n\r\n{content}\r\n");
                assert_eq!(extract(&format!("{field}--ab--\r\n"), step), Some(content.into()));
                for invalid in [format!("{field}--ab"), format!("{field}{field}--ab--"), format!("x{field}--ab--")] {
                    assert_eq!(extract(&invalid, step), None, "{invalid:?}");
                }
            }
        }
    }
}
