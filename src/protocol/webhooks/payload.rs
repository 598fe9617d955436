//! Parses webhook bodies and looks up their fields. A field that is missing, null or of the wrong type reads as empty,
//! because senders omit fields freely and an incomplete notice is better than none.

use crate::limits;
use crate::protocol::json::{Document, Json};

/// Parses a body as JSON, or as a form with JSON in its `payload` field. The format is detected from the content,
/// because scripts often send the wrong content type.
///
/// # Errors
/// Fails if the body contains no valid JSON.
pub fn parse(body: &[u8]) -> Result<Document, String> {
    // Decode lossily, so that an invalid byte garbles one value instead of causing the whole notice to be rejected.
    let body = String::from_utf8_lossy(body);
    let body = body.trim_start_matches('\u{FEFF}').trim();
    if body.is_empty() {
        return Err("the body is empty: send a JSON payload".to_string());
    }
    let is_field = |before: &str| before.is_empty() || before.ends_with('&');
    match body.split_once("payload=") {
        Some((before, rest)) if !body.starts_with('{') && is_field(before) => form(rest),
        _ => json(body),
    }
}

/// Parses the JSON in the form field at the start of `rest`.
fn form(rest: &str) -> Result<Document, String> {
    // `curl -d 'payload={…}'` does not encode anything, so `&`, `+` and `%` are literal.
    if rest.starts_with('{')
        && let Ok(value) = Document::parse(rest.as_bytes(), limits::JSON_VALUES_MAX)
    {
        return Ok(value);
    }
    json(&decoded(rest.split('&').next().unwrap_or(rest)))
}

/// Decodes a form field. Invalid escapes are left unchanged.
fn decoded(field: &str) -> String {
    percent_encoding::percent_decode_str(&field.replace('+', " ")).decode_utf8_lossy().into_owned()
}

fn json(text: &str) -> Result<Document, String> {
    let parse = |text: &str| Document::parse(text.as_bytes(), limits::JSON_VALUES_MAX);
    let read = match parse(text) {
        Err(error) if error.is_data() => {
            return Err(format!("the JSON body is too large ({error}): send a smaller payload"));
        }
        Err(error) if text.contains("\\u") => parse(&replace_lone_surrogates(text)).map_err(|_| error),
        read => read,
    };
    let hint = "if it comes from a script or template, check for unescaped quotes";
    read.map_err(|error| format!("the body is not valid JSON ({error}): {hint}"))
}

/// Replaces unpaired surrogates with U+FFFD. Scripts produce them by truncating text inside an emoji, and a strict
/// parser then rejects the whole document.
fn replace_lone_surrogates(text: &str) -> String {
    let unit = |escape: &str| u16::from_str_radix(escape.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let mut repaired = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find('\\') {
        let (before, escape) = rest.split_at(at);
        repaired.push_str(before);
        let is_pair = || matches!(escape.get(6..).and_then(unit), Some(0xDC00..=0xDFFF));
        let (kept, taken) = match unit(escape) {
            Some(0xD800..=0xDBFF) if is_pair() => (&escape[..12], 12),
            Some(0xD800..=0xDFFF) => ("\u{FFFD}", 6),
            // A backslash and the escaped character, which may be another backslash.
            _ => escape.char_indices().nth(2).map_or((escape, escape.len()), |(end, _)| (&escape[..end], end)),
        };
        repaired.push_str(kept);
        rest = &escape[taken..];
    }
    repaired + rest
}

/// Returns the value at a dot-separated path.
pub fn at<'a>(json: Json<'a>, path: &str) -> Json<'a> {
    path.split('.').fold(json, Json::get)
}

/// Returns the string at a path.
pub fn text<'a>(json: Json<'a>, path: &str) -> &'a str {
    at(json, path).as_str().unwrap_or_default()
}

/// Returns the first nonblank string at any of these paths.
pub fn first<'a>(json: Json<'a>, paths: &[&str]) -> &'a str {
    paths.iter().map(|path| text(json, path)).find(|text| !text.trim().is_empty()).unwrap_or_default()
}

/// Returns the elements of the array at a path.
pub fn list<'a>(json: Json<'a>, path: &str) -> impl Iterator<Item = Json<'a>> + Clone + use<'a> {
    at(json, path).elements()
}

/// Formats the scalar at a path as text. Returns an empty string for anything else.
pub fn scalar(json: Json<'_>, path: &str) -> String {
    at(json, path).to_text().into_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(body: &[u8]) -> Result<serde_json::Value, String> {
        super::parse(body).map(|document| json!(document.root()))
    }

    #[test]
    fn parses_json_in_encoded_and_unencoded_forms() {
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
    fn tolerates_unpaired_surrogates() {
        let read = |text: &str| parse(format!(r#"{{"text": "{text}"}}"#).as_bytes()).map(|json| json["text"].clone());
        assert_eq!(read(r"cut \ud83d"), Ok(json!("cut \u{FFFD}")));
        assert_eq!(read(r"\udce4 \ud83d\ude80 \ud83d\n\\ud83d"), Ok(json!("\u{FFFD} 🚀 \u{FFFD}\n\\ud83d")));
        assert!(read(r"\ud83d \").is_err());
    }

    #[test]
    fn syntax_errors_include_their_position() {
        for (body, wanted) in [("", "empty"), (" \n", "empty"), ("hello", "line 1 column 1"), ("payload=%7B", "line 1")]
        {
            let error = parse(body.as_bytes()).unwrap_err();
            assert!(error.contains(wanted), "{body}: {error}");
        }
    }

    #[test]
    fn missing_fields_read_as_empty() {
        let document = super::parse(br#"{"a": {"b": null, "c": "text", "d": 7, "e": [1, 2]}}"#).unwrap();
        let json = document.root();
        assert_eq!(
            (text(json, "a.c"), text(json, "a.b"), text(json, "x.y.z"), text(json, "a.c.d")),
            ("text", "", "", "")
        );
        assert_eq!(
            (scalar(json, "a.c"), scalar(json, "a.d"), scalar(json, "a.e")),
            ("text".into(), "7".into(), "".into())
        );
        assert_eq!((list(json, "a.e").count(), list(json, "a.d").count()), (2, 0));
        assert_eq!(first(json, &["a.b", "a.c"]), "text");
    }
}
