//! The body of a hook as JSON, and what stands where in it. A field that is missing, null or of another type reads as empty: senders leave
//! out what they please, and a notice with a gap is better than none.

use crate::doors::web::json::{Document, Json};
use crate::limits;

/// Reads a body: JSON, or a form with JSON in its field `payload`. Its first character tells which; the content type that scripts announce
/// is often wrong.
///
/// # Errors
/// Why there is no JSON in it.
pub fn parse(body: &[u8]) -> Result<Document, String> {
    // A wrong byte in a name costs that name, not the notice.
    let body = String::from_utf8_lossy(body);
    let body = body.trim_start_matches('\u{FEFF}').trim();
    if body.is_empty() {
        return Err("the body is empty: send the notice as JSON in it".to_string());
    }
    let is_field = |before: &str| before.is_empty() || before.ends_with('&');
    match body.split_once("payload=") {
        Some((before, rest)) if !body.starts_with('{') && is_field(before) => form(rest),
        _ => json(body),
    }
}

/// The JSON of a field that begins here.
fn form(rest: &str) -> Result<Document, String> {
    // `curl -d 'payload={…}'` encodes nothing: `&`, `+` and `%` mean themselves then.
    if rest.starts_with('{')
        && let Ok(value) = Document::parse(rest.as_bytes(), limits::JSON_VALUES_MAX)
    {
        return Ok(value);
    }
    json(&decoded(rest.split('&').next().unwrap_or(rest)))
}

/// A field of a form without its encoding. What isn't encoded well stays as it is.
fn decoded(field: &str) -> String {
    percent_encoding::percent_decode_str(&field.replace('+', " ")).decode_utf8_lossy().into_owned()
}

fn json(text: &str) -> Result<Document, String> {
    let parse = |text: &str| Document::parse(text.as_bytes(), limits::JSON_VALUES_MAX);
    let read = match parse(text) {
        Err(error) if error.is_data() => {
            return Err(format!("the JSON body is too large ({error}): send less at once"));
        }
        Err(error) if text.contains("\\u") => parse(&without_halves(text)).map_err(|_| error),
        read => read,
    };
    let hint = "if a script or template makes it, look for a quotation mark without `\\`";
    read.map_err(|error| format!("the body isn't JSON ({error}): {hint}"))
}

/// The same with a mark for each half of a character. Scripts leave one where they cut a text within an emoji, and a strict reader refuses
/// all of the JSON for it.
fn without_halves(text: &str) -> String {
    let unit = |escape: &str| u16::from_str_radix(escape.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let mut whole = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find('\\') {
        let (before, escape) = rest.split_at(at);
        whole.push_str(before);
        let is_pair = || matches!(escape.get(6..).and_then(unit), Some(0xDC00..=0xDFFF));
        let (kept, taken) = match unit(escape) {
            Some(0xD800..=0xDBFF) if is_pair() => (&escape[..12], 12),
            Some(0xD800..=0xDFFF) => ("\u{FFFD}", 6),
            // A backslash and what it escapes, which may be another.
            _ => escape.char_indices().nth(2).map_or((escape, escape.len()), |(end, _)| (&escape[..end], end)),
        };
        whole.push_str(kept);
        rest = &escape[taken..];
    }
    whole + rest
}

/// The value at a path of names with dots between them.
pub fn at<'a>(json: Json<'a>, path: &str) -> Json<'a> {
    path.split('.').fold(json, Json::get)
}

/// The text at a path.
pub fn text<'a>(json: Json<'a>, path: &str) -> &'a str {
    at(json, path).as_str().unwrap_or_default()
}

/// The first of these texts that isn't empty.
pub fn first<'a>(json: Json<'a>, paths: &[&str]) -> &'a str {
    paths.iter().map(|path| text(json, path)).find(|text| !text.trim().is_empty()).unwrap_or_default()
}

/// The list at a path.
pub fn list<'a>(json: Json<'a>, path: &str) -> impl Iterator<Item = Json<'a>> + Clone + use<'a> {
    at(json, path).elements()
}

/// A number or text at a path, as people write it. Empty for anything else.
pub fn word(json: Json<'_>, path: &str) -> String {
    let value = at(json, path);
    match value.as_str() {
        Some(text) => text.to_string(),
        None if value.is_null() || value.is_array() || value.is_object() => String::new(),
        None => serde_json::to_string(&value).unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(body: &[u8]) -> Result<serde_json::Value, String> {
        super::parse(body).map(|document| json!(document.root()))
    }

    #[test]
    fn json_is_found_in_a_form_whoever_encoded_it() {
        let text = |body: &str| parse(body.as_bytes()).map(|json| json["text"].as_str().unwrap().to_string());
        for (body, wanted) in [
            (r#"{"text": "a payload=1 & b"}"#, "a payload=1 & b"),
            ("\u{FEFF} {\"text\": \"a\"}\r\n", "a"),
            ("payload=%7B%22text%22%3A+%22a+%26+b%2Bc%22%7D", "a & b+c"),
            ("token=x&payload=%7b%22text%22:%22%C3%A9%22%7d&more=y", "é"),
            (r#"payload={"text": "100% & 1+1"}"#, "100% & 1+1"),
            (r#"payload={"text": "a"}&token=x"#, "a"),
        ] {
            assert_eq!(text(body).as_deref(), Ok(wanted), "{body}");
        }
        assert_eq!(parse(b"{\"text\": \"Gr\xF6\xDFe\"}"), Ok(json!({"text": "Gr\u{FFFD}\u{FFFD}e"})));
    }

    #[test]
    fn half_an_emoji_costs_no_notice() {
        let read = |text: &str| parse(format!(r#"{{"text": "{text}"}}"#).as_bytes()).map(|json| json["text"].clone());
        assert_eq!(read(r"cut \ud83d"), Ok(json!("cut \u{FFFD}")));
        assert_eq!(read(r"\udce4 \ud83d\ude80 \ud83d\n\\ud83d"), Ok(json!("\u{FFFD} 🚀 \u{FFFD}\n\\ud83d")));
        assert!(read(r"\ud83d \").is_err());
    }

    #[test]
    fn what_is_no_json_is_said_with_its_place() {
        for (body, wanted) in [("", "empty"), (" \n", "empty"), ("hello", "line 1 column 1"), ("payload=%7B", "line 1")]
        {
            let error = parse(body.as_bytes()).unwrap_err();
            assert!(error.contains(wanted), "{body}: {error}");
        }
    }

    #[test]
    fn a_gap_reads_as_empty() {
        let document = super::parse(br#"{"a": {"b": null, "c": "text", "d": 7, "e": [1, 2]}}"#).unwrap();
        let json = document.root();
        assert_eq!(
            (text(json, "a.c"), text(json, "a.b"), text(json, "x.y.z"), text(json, "a.c.d")),
            ("text", "", "", "")
        );
        assert_eq!((word(json, "a.c"), word(json, "a.d"), word(json, "a.e")), ("text".into(), "7".into(), "".into()));
        assert_eq!((list(json, "a.e").count(), list(json, "a.d").count()), (2, 0));
        assert_eq!(first(json, &["a.b", "a.c"]), "text");
    }
}
