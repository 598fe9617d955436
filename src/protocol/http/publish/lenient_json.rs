//! Reads JSON as leniently as ntfy's clients expect.

use crate::limits;
use crate::protocol::json::{Document, Json};
use crate::protocol::webhooks::repair_json;
use crate::util::text::charset;

/// Parses JSON. Tolerates other encodings, unpaired surrogates and raw line breaks, unless the text is too long to scan
/// again.
pub fn parse(text: &[u8]) -> serde_json::Result<Document> {
    let parse = |text: &[u8]| Document::parse(text, limits::JSON_VALUES_MAX);
    match parse(text) {
        Err(error) if !error.is_data() && text.len() <= limits::PUBLISH_TEXT_BYTES_MAX => {
            parse(repair_json(&charset::decode(text)).as_bytes())
        }
        result => result,
    }
}

/// Returns a member of an object. An exact match of the name is preferred to one in another case.
pub fn field<'a>(object: Json<'a>, name: &str) -> Json<'a> {
    let exact = object.get(name);
    if !exact.is_null() {
        return exact;
    }
    object.members().find(|(other, _)| other.eq_ignore_ascii_case(name)).map_or(exact, |(_, value)| value)
}
