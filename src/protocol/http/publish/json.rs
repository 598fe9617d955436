//! Reads a message that is posted as a JSON object.

use super::actions;
use super::draft::{self, Draft};
use super::lenient_json::{field, parse};
use super::parameters::{CLICK, MESSAGE, PRIORITY, SEQUENCE, TAGS, TITLE, UNSUPPORTED};
use crate::limits;
use crate::protocol::http::HttpError;
use crate::protocol::json::Json;

const EXAMPLE: &str = r#"{"topic": "ROOM", "message": "TEXT"}"#;

/// Overwrites the parts of `draft` that the JSON sets, and returns the room name. As in ntfy, field names are
/// case-insensitive and ignored if unknown. Unlike there, the names of the corresponding headers work too, because
/// earlier releases accepted them.
///
/// # Errors
/// Fails if the body is not JSON, names no room, or uses an unsupported feature.
pub fn read(body: &[u8], draft: &mut Draft) -> Result<String, HttpError> {
    let bad = |text: &str| HttpError::new(400, "bad_json", text);
    let document =
        parse(body).map_err(|error| bad(&format!("post to /ROOM, or send a JSON body like {EXAMPLE}: {error}")))?;
    let message = document.root();
    let room = text(field(message, "topic"));
    if room.is_empty() {
        return Err(bad(&format!("`topic` is missing: set it to the room name, as in {EXAMPLE}")));
    }
    if !is_name(field(message, "topic")) {
        return Err(bad(&format!("`topic` must be a string with the name of one room, as in {EXAMPLE}")));
    }
    for feature in &UNSUPPORTED {
        feature.field.map_or(Ok(()), |name| feature.check(&text(field(message, name))))?;
    }
    for (name, aliases, part) in [
        ("title", TITLE, &mut draft.title),
        ("message", MESSAGE, &mut draft.message),
        ("priority", PRIORITY, &mut draft.priority),
        ("tags", TAGS, &mut draft.tags),
        ("click", CLICK, &mut draft.click),
        ("sequence_id", SEQUENCE, &mut draft.key),
        ("reply_to", &[], &mut draft.reply_to),
        ("icon", &[], &mut draft.icon),
        ("markdown", &[], &mut draft.markdown),
        ("attach", &[], &mut draft.attach),
        ("filename", &[], &mut draft.filename),
    ] {
        // A short key may be the sender's own data, which must not cause a rejection.
        let is_usable = |value: &String| match name {
            "priority" => draft::priority(value).is_ok(),
            "sequence_id" => value.len() <= limits::NOTICE_KEY_BYTES_MAX,
            _ => true,
        };
        let aliased = aliases.iter().map(|alias| text(field(message, alias))).filter(is_usable);
        let mut values = [text(field(message, name))].into_iter().chain(aliased);
        // Senders that always write every field use priority 0 for "not set".
        if let Some(value) = values.find(|value| !(value.trim().is_empty() || name == "priority" && value == "0")) {
            *part = value;
        }
    }
    let given = field(message, "actions");
    let given = given.as_str().map_or_else(|| actions::from_json(given), actions::parse);
    if !given.links.is_empty() || !given.buttons.is_empty() {
        draft.actions = given;
    }
    Ok(room)
}

/// Returns whether a value is a string or a number, possibly as the only element of an array.
fn is_name(value: Json<'_>) -> bool {
    if value.is_array() {
        let mut elements = value.elements();
        return elements.next().is_some_and(is_name) && elements.next().is_none();
    }
    value.as_str().is_some() || text(value).parse::<f64>().is_ok()
}

/// Formats a value as it would be written in a header: an array is a comma-separated list.
fn text(value: Json<'_>) -> String {
    let mut text = Vec::new();
    append_text(value, &mut text);
    String::from_utf8(text).unwrap_or_default()
}

fn append_text(value: Json<'_>, out: &mut Vec<u8>) {
    if let Some(text) = value.as_str() {
        out.extend_from_slice(text.as_bytes());
    } else if value.is_array() {
        for (n, element) in value.elements().enumerate() {
            out.extend((n > 0).then_some(b','));
            append_text(element, out);
        }
    } else if !value.is_null() && value != false {
        // Writing to a vector cannot fail.
        let _ = serde_json::to_writer(out, &value);
    }
}
