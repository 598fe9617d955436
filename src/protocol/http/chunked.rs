//! The chunked transfer coding of request bodies (RFC 9112, section 7.1).

use std::ops::Range;

use super::HttpError;
use crate::limits;

/// Progress through a chunked body. The chunks stay in the input until the body is complete, so this has a fixed size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ChunkedBody {
    /// The offset of the first chunk.
    pub start: usize,
    /// The offset of the first chunk that is not complete.
    next: usize,
    /// The number of complete chunks, and the total length of their data.
    chunks: usize,
    length: usize,
}

pub(super) enum ChunkedProgress {
    Incomplete,
    /// The request ends at this offset.
    Complete(usize),
    /// The data exceeds the limit.
    TooLong,
}

impl ChunkedBody {
    pub fn starting_at(start: usize) -> ChunkedBody {
        ChunkedBody { start, next: start, chunks: 0, length: 0 }
    }

    pub fn has_started(&self, bytes: &[u8]) -> bool {
        bytes.len() > self.start
    }

    /// Reads the chunks that have arrived. `bytes_max` limits the length of the data.
    pub fn read(&mut self, bytes: &[u8], bytes_max: usize) -> Result<ChunkedProgress, HttpError> {
        while let Some(data) = chunk_at(bytes, self.next)? {
            if data.is_empty() {
                return Ok(
                    trailers_end(bytes, data.start)?.map_or(ChunkedProgress::Incomplete, ChunkedProgress::Complete)
                );
            }
            if data.len() > bytes_max - self.length {
                return Ok(ChunkedProgress::TooLong);
            }
            let framing = data.start - self.start - self.length;
            if self.chunks >= limits::HTTP_CHUNKS_MAX || framing > limits::HTTP_CHUNK_FRAMING_BYTES_MAX {
                let (chunks, kib) = (limits::HTTP_CHUNKS_MAX, limits::HTTP_CHUNK_FRAMING_BYTES_MAX / 1024);
                let text =
                    format!("the body exceeds {chunks} chunks or {kib} KiB of chunk headers: send larger chunks");
                return Err(HttpError::new(413, "body_too_long", &text));
            }
            match bytes.get(data.end..).and_then(<[u8]>::first_chunk) {
                Some(b"\r\n") => {}
                Some(_) => return Err(bad_chunk()),
                None => break,
            }
            (self.next, self.chunks, self.length) = (data.end + 2, self.chunks + 1, self.length + data.len());
        }
        Ok(ChunkedProgress::Incomplete)
    }

    /// Returns the data of the chunks that [`ChunkedBody::read`] has accepted.
    pub fn join(&self, bytes: &[u8]) -> Vec<u8> {
        let (mut body, mut at) = (Vec::with_capacity(self.length), self.start);
        while at < self.next
            && let Ok(Some(data)) = chunk_at(bytes, at)
        {
            at = data.end + 2;
            body.extend_from_slice(&bytes[data]);
        }
        body
    }
}

/// Progress through a body that is consumed as it arrives. The numbers are the bytes that remain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BodyStream {
    Sized(usize),
    ChunkSize,
    ChunkData(usize),
    Trailers,
    Complete,
}

impl BodyStream {
    /// Returns the remaining length, unless the body is chunked.
    pub fn length(self) -> Option<usize> {
        if let BodyStream::Sized(length) = self { Some(length) } else { None }
    }

    pub fn is_complete(self) -> bool {
        self == BodyStream::Complete
    }

    /// Appends the content at the start of `bytes` to `data`. Returns the number of bytes consumed.
    pub fn read(&mut self, bytes: &[u8], data: &mut Vec<u8>) -> Result<usize, HttpError> {
        let mut at = 0;
        loop {
            let rest = &bytes[at..];
            let mut copy = |remaining: usize| {
                let length = remaining.min(rest.len());
                data.extend_from_slice(&rest[..length]);
                (at + length, remaining - length)
            };
            (at, *self) = match *self {
                BodyStream::Sized(0) => (at, BodyStream::Complete),
                _ if rest.is_empty() => return Ok(at),
                BodyStream::Sized(remaining) => {
                    let (end, remaining) = copy(remaining);
                    (end, BodyStream::Sized(remaining))
                }
                BodyStream::ChunkSize => match chunk_at(bytes, at)? {
                    Some(chunk) if chunk.is_empty() => (chunk.start, BodyStream::Trailers),
                    Some(chunk) => (chunk.start, BodyStream::ChunkData(chunk.len())),
                    None => return Ok(at),
                },
                BodyStream::ChunkData(0) => match rest.first_chunk() {
                    Some(b"\r\n") => (at + 2, BodyStream::ChunkSize),
                    Some(_) => return Err(bad_chunk()),
                    None => return Ok(at),
                },
                BodyStream::ChunkData(remaining) => {
                    let (end, remaining) = copy(remaining);
                    (end, BodyStream::ChunkData(remaining))
                }
                BodyStream::Trailers => match trailers_end(bytes, at)? {
                    Some(end) => (end, BodyStream::Complete),
                    None => return Ok(at),
                },
                BodyStream::Complete => return Ok(at),
            };
        }
    }
}

/// Parses the chunk-size line at `at`, if it is complete. Returns the range of the data, which may not have arrived.
fn chunk_at(bytes: &[u8], at: usize) -> Result<Option<Range<usize>>, HttpError> {
    let rest = &bytes[at..];
    let line = &rest[..rest.len().min(limits::HTTP_CHUNK_HEAD_BYTES_MAX)];
    match httparse::parse_chunk_size(line) {
        Ok(httparse::Status::Complete((used, size))) if line[0].is_ascii_hexdigit() => {
            Ok(Some(at + used..(at + used).saturating_add(usize::try_from(size).unwrap_or(usize::MAX))))
        }
        Ok(httparse::Status::Partial) if line.len() < limits::HTTP_CHUNK_HEAD_BYTES_MAX => Ok(None),
        _ => Err(bad_chunk()),
    }
}

fn bad_chunk() -> HttpError {
    HttpError::new(400, "bad_chunk", "invalid chunk size in the request body")
}

/// Returns the end offset of the trailers, which are ignored.
fn trailers_end(bytes: &[u8], mut at: usize) -> Result<Option<usize>, HttpError> {
    let start = at;
    while let Some(end) = bytes[at..].iter().position(|byte| *byte == b'\n') {
        let line = &bytes[at..at + end];
        at += end + 1;
        if line.is_empty() || line == b"\r" {
            return Ok(Some(at));
        }
    }
    if bytes.len() - start > limits::HTTP_HEAD_BYTES_MAX {
        return Err(HttpError::new(431, "head_too_long", "the request trailers are too large"));
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn a_streamed_body_does_not_depend_on_how_it_arrives() {
        let mut rng = Rng::new(3);
        for _ in 0..300 {
            let chunks: Vec<String> = (0..rng.below(6)).map(|_| "0\r\n".repeat(1 + rng.below(9) as usize)).collect();
            let framed: String = chunks.iter().map(|chunk| format!("{:x};a=b\r\n{chunk}\r\n", chunk.len())).collect();
            let content = chunks.concat();
            let sized = (BodyStream::Sized(content.len()), content.clone());
            for (mut body, text) in [(BodyStream::ChunkSize, framed + "0\r\nA: b\r\n\r\n"), sized] {
                let (input, mut data, mut start, mut end) = (text.clone() + "GET /", Vec::new(), 0, 0);
                while !body.is_complete() {
                    assert!(end < input.len());
                    end = (end + rng.below(12) as usize).min(input.len());
                    start += body.read(&input.as_bytes()[start..end], &mut data).unwrap();
                }
                assert_eq!((start, &data[..]), (text.len(), content.as_bytes()));
            }
        }
    }
}
