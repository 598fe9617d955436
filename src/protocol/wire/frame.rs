//! Stream framing: a 4-byte little-endian length followed by the body.

/// The size of the length prefix.
pub const LENGTH_BYTES: usize = 4;

/// The result of looking for a frame at the start of a buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Split<'a> {
    /// A complete frame.
    Complete {
        /// The frame body.
        body: &'a [u8],
        /// The size of the frame, including the length prefix.
        consumed: usize,
    },
    /// More bytes are needed.
    Incomplete,
    /// The length prefix exceeds the limit. The rest of the stream cannot be parsed.
    TooLong(u32),
}

/// Parses the frame at the start of `bytes`. The body may be at most `max` bytes long.
#[must_use]
pub fn split(bytes: &[u8], max: usize) -> Split<'_> {
    let Some((length, rest)) = bytes.split_first_chunk::<LENGTH_BYTES>() else {
        return Split::Incomplete;
    };
    let length = u32::from_le_bytes(*length);
    if length as usize > max {
        return Split::TooLong(length);
    }
    match rest.get(..length as usize) {
        Some(body) => Split::Complete { body, consumed: LENGTH_BYTES + length as usize },
        None => Split::Incomplete,
    }
}

/// Appends a frame to `out`, calling `write` to produce the body.
pub fn frame(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    let start = out.len();
    out.extend_from_slice(&[0; LENGTH_BYTES]);
    write(out);
    let length = (out.len() - start - LENGTH_BYTES) as u32;
    out[start..start + LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partial_frame_is_incomplete() {
        let mut bytes = Vec::new();
        frame(&mut bytes, |out| out.extend_from_slice(b"hello"));
        assert_eq!(bytes, b"\x05\0\0\0hello");
        for end in 0..bytes.len() {
            assert_eq!(split(&bytes[..end], 5), Split::Incomplete);
        }
        bytes.extend_from_slice(b"next");
        assert_eq!(split(&bytes, 5), Split::Complete { body: b"hello", consumed: 9 });
    }

    #[test]
    fn length_prefix_is_checked_before_the_body_arrives() {
        assert_eq!(split(&[6, 0, 0, 0], 5), Split::TooLong(6));
        assert_eq!(split(&[255; 4], 5), Split::TooLong(u32::MAX));
        assert_eq!(split(&[0, 0, 0, 0], 5), Split::Complete { body: b"", consumed: 4 });
    }
}
