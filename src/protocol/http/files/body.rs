//! Removes the framing of an upload as it arrives: the chunks of the transfer coding, and a form around the file.

use super::form::FormReader;
use crate::protocol::http::{BodyStream, HttpError};

/// Extracts a file from the body of a request. It is public for the fuzz target.
#[derive(Clone, Debug)]
#[doc(hidden)]
#[non_exhaustive]
pub struct FileBody {
    stream: BodyStream,
    form: Option<FormReader>,
}

impl FileBody {
    pub(super) fn new(stream: BodyStream, content_type: Option<&str>) -> FileBody {
        FileBody { stream, form: content_type.and_then(FormReader::for_type) }
    }

    /// Starts to read a body with `Transfer-Encoding: chunked`.
    #[must_use]
    pub fn chunked(content_type: &str) -> FileBody {
        FileBody::new(BodyStream::ChunkSize, Some(content_type))
    }

    pub(super) fn is_form(&self) -> bool {
        self.form.is_some()
    }

    /// Takes the start of the body, which the request parser has already decoded. Returns what is known to be the file.
    pub(super) fn start_with(&mut self, decoded: Vec<u8>) -> Vec<u8> {
        let Some(form) = &mut self.form else { return decoded };
        form.input = decoded;
        Vec::new()
    }

    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.stream.is_complete()
    }

    /// Appends the file's bytes at the start of `bytes` to `file`. Returns the number of bytes consumed.
    ///
    /// # Errors
    /// Fails if a chunk or the form is malformed.
    pub fn read(&mut self, bytes: &[u8], file: &mut Vec<u8>) -> Result<usize, HttpError> {
        let Some(form) = &mut self.form else { return self.stream.read(bytes, file) };
        let used = self.stream.read(bytes, &mut form.input)?;
        form.extract(file, self.stream.is_complete())?;
        Ok(used)
    }
}
