//! Reads the body of a request to `/ROOM`, which is either the message text or an uploaded file. Files are not stored.

use super::charset;
use super::draft::{self, Draft};
use crate::limits;
use crate::protocol::http::error::HttpError;
use crate::protocol::http::request::HttpRequest;
use crate::util::plain_text::{self, InvalidText};

/// Adds the body to the draft's message. If the body is a file, adds a note that it was not stored.
///
/// # Errors
/// Fails if the body cannot be shown as text, and there is no message, title or file name to post instead.
pub fn read(request: &HttpRequest, draft: &mut Draft, bytes_max: usize) -> Result<(), HttpError> {
    // With `Attach`, the file name belongs to that URL.
    let filename = if draft.attach.is_empty() { plain_text::repair_line(&draft.filename) } else { "".into() };
    let (is_named, has_message) = (!filename.is_empty(), !draft.message.trim().is_empty());
    if request.body.is_empty() && !is_named {
        return Ok(());
    }
    let name = if is_named { format!(" \"{filename}\"") } else { String::new() };
    let note = || format!("[The attached file{name} ({} bytes) was not stored.]", request.body.len());
    let addition = match text(request) {
        Ok(text) if !is_named && (!has_message || text == draft.message || text.is_empty()) => {
            if has_message {
                String::new()
            } else {
                text
            }
        }
        Ok(text) if !draft.has_room_for(text.len() + note().len(), bytes_max) => note(),
        // Some clients upload a long message as a file.
        Ok(text) if !is_named || !has_message && !text.is_empty() => text,
        Ok(text) => format!("{}\n{text}", note()),
        Err(_) if is_named || has_message => note(),
        Err(InvalidText::NotUtf8 | InvalidText::Utf16) if !draft.title.is_empty() => note(),
        Err(invalid) => return Err(draft::rejection(invalid)),
    };
    if has_message {
        draft.message.push('\n');
    }
    draft.message += &addition;
    Ok(())
}

fn text(request: &HttpRequest) -> Result<String, InvalidText> {
    let body = &request.body;
    if body.len() > limits::PUBLISH_TEXT_BYTES_MAX {
        return Err(InvalidText::TooLong);
    }
    match charset::decode_body(body, &request.header("Content-Type").unwrap_or_default()) {
        Some(text) => Ok(plain_text::repair(&text).into_owned()),
        None if body.contains(&0) => Err(InvalidText::Utf16),
        None => Err(InvalidText::NotUtf8),
    }
}
