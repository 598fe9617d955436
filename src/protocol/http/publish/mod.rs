//! Parses publish requests in ntfy's two formats. Either the body is the message text and the parameters are in headers
//! or the query string, or the body is a JSON object that contains both.
//!
//! A message is never rejected for its decoration, and its content is never dropped silently. `parameters`, `json` and
//! `body` read the request into a `Draft`, which `draft` converts to a notice. `presentation` adds what only ntfy clients
//! show.

mod actions;
mod body;
mod draft;
mod json;
mod lenient_json;
pub(super) mod monitors;
mod parameters;
mod presentation;
mod presented;
#[cfg(test)]
mod tests;

pub(super) use presented::PresentedFields;

use sha2::{Digest, Sha256};

use super::{HttpError, HttpRequest};
use crate::limits;
use crate::model::{IdempotencyKey, KeySecret, NewFile, Notice, ProxyMessage, Submission};
use crate::types::Origin;
use draft::Draft;
pub(super) use parameters::{MESSAGE, PRIORITY, TAGS, TITLE, parameter};

/// The author of messages posted without an account.
pub(crate) const AUTHOR: &str = "web";

/// Parses a message to post to `room`. `key` is the optional replacement key from the URL path: a message replaces an
/// earlier one with the same key. `bytes_max` is the message size limit. Also returns the file, if the body is one.
///
/// # Errors
/// Fails if the message is invalid or uses an unsupported feature.
pub fn read(
    request: &HttpRequest,
    room: &str,
    key: Option<&str>,
    bytes_max: usize,
) -> Result<(Submission, Option<NewFile>), HttpError> {
    let mut draft = parameters::read(request)?;
    if let Some(key) = key {
        draft.key = key.to_string();
    }
    let (notice, file) = body::read(request, &mut draft, bytes_max)?;
    let message = posting(request, room, notice, file.as_ref())?;
    Ok((present(request, message, draft)?, file))
}

/// Returns the size above which the body of a request to `/ROOM` is certain to be a file.
pub fn text_bytes_max(request: &HttpRequest) -> usize {
    if parameters::names_file(request) { 0 } else { limits::PUBLISH_TEXT_BYTES_MAX }
}

/// Parses a JSON message, which includes its room. Headers and query parameters supply the fields that it lacks.
///
/// # Errors
/// Fails if the message is invalid or uses an unsupported feature.
pub fn read_json(request: &HttpRequest) -> Result<Submission, HttpError> {
    let mut draft = parameters::read(request)?;
    let room = json::read(&request.body, &mut draft)?;
    let message = posting(request, &room, draft.to_notice()?, None)?;
    present(request, message, draft)
}

fn present(request: &HttpRequest, message: ProxyMessage, draft: Draft) -> Result<Submission, HttpError> {
    if !request.stores_presentations {
        return Ok(message.into());
    }
    Ok(Submission { presentation: presentation::build(draft, &message.notice)?, ..message.into() })
}

fn posting(
    request: &HttpRequest,
    room: &str,
    notice: Notice<'static>,
    file: Option<&NewFile>,
) -> Result<ProxyMessage, HttpError> {
    let key = request.header("Idempotency-Key").filter(|key| !key.is_empty());
    // Include the content, so that a key reused for a different message is not mistaken for a retry. Of a file,
    // only the name and the size are known in time.
    let dedup = key.map(|key| match file {
        None => idempotency_key(&["request", &key, room, &notice.key, &notice.plain()]),
        Some(NewFile { name, size }) => {
            let size = size.map_or(String::new(), |size| size.to_string());
            idempotency_key(&["file", &key, room, &notice.key, &notice.plain(), name, &size])
        }
    });
    Ok(ProxyMessage {
        report: None,
        author: AUTHOR,
        room: self::room(room)?,
        notice,
        dedup,
        key: KeySecret::default(),
        origin: Origin(0),
    })
}

/// Validates the name of a room to post to.
///
/// # Errors
/// Fails if the name contains a comma, because such a room could not be read over HTTP.
pub fn room(name: &str) -> Result<String, HttpError> {
    if name.contains(',') {
        let text = format!("cannot post to several rooms at once (\"{name}\"): send one request per room");
        return Err(HttpError::new(400, "bad_room_name", &text));
    }
    Ok(name.to_string())
}

/// Derives an idempotency key from `parts`. The result is the same on every server.
#[must_use]
pub fn idempotency_key(parts: &[&str]) -> IdempotencyKey {
    let mut hash = Sha256::new_with_prefix(b"syncnet idempotency ");
    for part in parts {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let hash = hash.finalize();
    IdempotencyKey(std::array::from_fn(|n| hash[n]))
}
