//! The headers that describe a file. Files share the web UI's origin, so a browser must never run one.

use crate::model::Attachment;

/// The types that a browser may display. None of them can contain a script.
const INLINE_TYPES: [&str; 4] = ["image/png", "image/jpeg", "image/gif", "image/webp"];

/// The other types that are passed on. All remaining files are sent as plain bytes.
const TEXT_TYPES: [&str; 2] = ["text/plain; charset=utf-8", "text/plain; charset=utf-16"];

/// Browsers need the inline styles to display an image.
pub(super) const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; sandbox";

pub(super) fn content_type(file: &Attachment) -> &'static str {
    let mut safe = INLINE_TYPES.into_iter().chain(TEXT_TYPES);
    safe.find(|safe| *safe == file.media_type).unwrap_or("application/octet-stream")
}

/// Returns `Content-Disposition` (RFC 6266), with an ASCII name for clients that do not read `filename*`.
pub(super) fn disposition(file: &Attachment) -> String {
    let kind = if INLINE_TYPES.contains(&&*file.media_type) { "inline" } else { "attachment" };
    let is_plain = |c: char| matches!(c, ' '..='~') && !matches!(c, '"' | '\\' | '/' | '%' | ';');
    let ascii: String = file.name.chars().map(|c| if is_plain(c) { c } else { '_' }).collect();
    format!("{kind}; filename=\"{ascii}\"; filename*=UTF-8''{}", file.percent_encoded_name())
}
