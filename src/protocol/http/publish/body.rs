//! Reads the body of a request to `/ROOM`, which is either the message text or an uploaded file.

use super::draft::{self, Draft};
use super::parameters;
use crate::limits;
use crate::model::{NewFile, Notice};
use crate::protocol::http::{HttpError, HttpRequest};
use crate::util::plain_text::{self, InvalidText};
use crate::util::text::charset;

/// Returns the message, and the file if the body is one. As in ntfy, it is if it has a name, is binary or is too long for
/// a message.
///
/// # Errors
/// Fails if the message is invalid.
pub fn read(
    request: &HttpRequest,
    draft: &mut Draft,
    bytes_max: usize,
) -> Result<(Notice<'static>, Option<NewFile>), HttpError> {
    let is_named = parameters::names_file(request);
    let name = if is_named { plain_text::repair_line(&draft.filename).into_owned() } else { String::new() };
    if !request.stores_files || (!is_named && request.body.is_empty() && request.unread_body.is_none()) {
        add_body(request, draft, &name, bytes_max)?;
        return Ok((draft.to_notice()?, None));
    }
    if !is_named && request.unread_body.is_none() {
        let mut with_text = draft.clone();
        if add_body(request, &mut with_text, "", bytes_max) == Ok(true)
            && let Ok(notice) = with_text.to_notice()
            && notice.len() <= bytes_max
        {
            return Ok((notice, None));
        }
    }
    draft.has_file = true;
    let notice = draft.to_notice()?;
    // The node would reject the message only after the upload.
    if notice.len() > bytes_max {
        return Err(draft::rejection(InvalidText::TooLong));
    }
    let size = request.unread_body.map_or(Some(request.body.len()), |body| body.length());
    Ok((notice, Some(NewFile { name, size: size.map(|size| size as u64) })))
}

/// Adds the body to the draft's message. If the body is a file, adds a note that it was not stored. Returns false if the
/// message has only that note.
///
/// # Errors
/// Fails if the body cannot be shown as text, and there is no message, title or file name to post instead.
fn add_body(request: &HttpRequest, draft: &mut Draft, filename: &str, bytes_max: usize) -> Result<bool, HttpError> {
    let (is_named, has_message) = (!filename.is_empty(), !draft.message.trim().is_empty());
    if request.body.is_empty() && !is_named {
        return Ok(true);
    }
    let name = if is_named { format!(" \"{filename}\"") } else { String::new() };
    let note = || format!("[The attached file{name} ({} bytes) was not stored.]", request.body.len());
    let addition = match text(request) {
        Ok(text) if !is_named && (!has_message || text == draft.message || text.is_empty()) => {
            Some(if has_message { String::new() } else { text })
        }
        Ok(text) if !draft.has_room_for(text.len() + note().len(), bytes_max) => None,
        // Some clients upload a long message as a file.
        Ok(text) if !is_named || !has_message && !text.is_empty() => Some(text),
        Ok(text) => Some(format!("{}\n{text}", note())),
        Err(_) if is_named || has_message => None,
        Err(InvalidText::NotUtf8 | InvalidText::Utf16) if !draft.title.is_empty() => None,
        Err(invalid) => return Err(draft::rejection(invalid)),
    };
    if has_message {
        draft.message.push('\n');
    }
    let has_text = addition.is_some();
    draft.message += &addition.unwrap_or_else(note);
    Ok(has_text)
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
