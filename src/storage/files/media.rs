//! Derives a file's media type and an image's dimensions from its first bytes. The file's name and what its uploader
//! claims play no part.

use std::panic::catch_unwind;

use crate::limits;

/// The bytes that decide whether a file is text.
const TEXT_SAMPLE_BYTES: usize = 8 * 1024;

const BINARY: &str = "application/octet-stream";

/// Returns the media type and the dimensions. Every server runs other crates' parsers on the same untrusted bytes, so a
/// panic in one of them must not end the file thread.
pub(super) fn describe(start: &[u8]) -> (&'static str, Option<(u32, u32)>) {
    let media_type = catch_unwind(|| media_type(start)).unwrap_or(BINARY);
    (media_type, catch_unwind(|| dimensions(media_type, start)).unwrap_or(None))
}

fn media_type(start: &[u8]) -> &'static str {
    let sample = &start[..start.len().min(TEXT_SAMPLE_BYTES)];
    // Text comes first, because some signatures are two letters, with which a log file may start too.
    if is_utf8_text(sample) && !sample.starts_with(b"%PDF-") {
        return "text/plain; charset=utf-8";
    }
    if sample.starts_with(&[0xff, 0xfe]) || sample.starts_with(&[0xfe, 0xff]) {
        return "text/plain; charset=utf-16";
    }
    let detected = infer::get(start).filter(|kind| kind.matcher_type() != infer::MatcherType::Text);
    detected.map(|kind| kind.mime_type()).filter(|name| name.len() <= limits::MEDIA_TYPE_BYTES_MAX).unwrap_or(BINARY)
}

/// Returns whether the bytes are UTF-8, possibly cut off, without control characters that text does not have.
fn is_utf8_text(sample: &[u8]) -> bool {
    let is_valid = std::str::from_utf8(sample).map_or_else(|error| error.error_len().is_none(), |_| true);
    is_valid && !sample.iter().any(|byte| matches!(byte, 0..=6 | 0x10..=0x19 | 0x1c..=0x1f))
}

fn dimensions(media_type: &str, start: &[u8]) -> Option<(u32, u32)> {
    let size = media_type.starts_with("image/").then(|| imagesize::blob_size(start).ok())??;
    Some((u32::try_from(size.width).ok()?, u32::try_from(size.height).ok()?)).filter(|size| size.0 > 0 && size.1 > 0)
}
