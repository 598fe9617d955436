//! Parses webhook bodies and looks up their fields. A field that is missing, null or of the wrong type reads as empty,
//! because senders omit fields freely and an incomplete notice is better than none.

use std::borrow::Cow;
use std::fmt::Write;

use crate::limits;
use crate::protocol::json::{Document, Json};

/// Parses JSON into `document`, tolerating the mistakes that scripts commonly make.
///
/// # Errors
/// Returns a message without a subject, such as `is not valid JSON`.
pub fn parse(text: &[u8], document: &mut Document) -> Result<(), String> {
    let mut result = document.replace(text, limits::JSON_VALUES_MAX);
    if result.as_ref().is_err_and(serde_json::Error::is_syntax) {
        result = document.replace(repair(&decode(text)).as_bytes(), limits::JSON_VALUES_MAX);
    }
    result.map_err(|error| match error.is_data() {
        true => format!("is too large ({error}): send a smaller payload"),
        false => {
            format!("is not valid JSON ({error}): if it comes from a script or template, check for unescaped quotes")
        }
    })
}

/// Decodes UTF-8, and reads any invalid bytes as Latin-1.
pub fn decode(bytes: &[u8]) -> Cow<'_, str> {
    str::from_utf8(bytes).map_or_else(
        |_| {
            let mut text = String::with_capacity(bytes.len());
            for chunk in bytes.utf8_chunks() {
                text.push_str(chunk.valid());
                text.extend(chunk.invalid().iter().copied().map(char::from));
            }
            text.into()
        },
        Cow::Borrowed,
    )
}

/// Escapes control characters in strings, where shell scripts put raw line breaks. Also replaces unpaired surrogates
/// with U+FFFD, which scripts produce by truncating text inside an emoji.
pub fn repair(text: &str) -> String {
    let unit = |escape: &str| u16::from_str_radix(escape.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let mut repaired = String::with_capacity(text.len());
    let (mut rest, mut is_in_string) = (text, false);
    while let Some(at) = rest.bytes().position(|byte| byte == b'"' || is_in_string && (byte == b'\\' || byte < b' ')) {
        let (before, special) = rest.split_at(at);
        repaired.push_str(before);
        let is_pair = || matches!(special.get(6..).and_then(unit), Some(0xDC00..=0xDFFF));
        let (kept, taken) = match (special.as_bytes()[0], unit(special)) {
            (b'"', _) => {
                is_in_string = !is_in_string;
                ("\"", 1)
            }
            (b'\n', _) => ("\\n", 1),
            (control @ ..b' ', _) => {
                let _ = write!(repaired, "\\u{control:04x}");
                ("", 1)
            }
            (_, Some(0xD800..=0xDBFF)) if is_pair() => (&special[..12], 12),
            (_, Some(0xD800..=0xDFFF)) => ("\u{FFFD}", 6),
            // A backslash and the escaped character, which may be another backslash.
            _ => special.char_indices().nth(2).map_or((special, special.len()), |(end, _)| (&special[..end], end)),
        };
        repaired.push_str(kept);
        rest = &special[taken..];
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
    use crate::protocol::webhooks::body::{json_text, trim_start};

    fn parse(body: &[u8]) -> Result<serde_json::Value, String> {
        let mut document = Document::default();
        super::parse(&json_text(trim_start(body))?, &mut document)?;
        Ok(json!(document.root()))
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
            (r#"payload={"text":"a+%26+b"}"#, "a & b"),
            (r#"payload={"text": "a %26 b"}"#, "a & b"),
            (r#"payload={"text":"disk+full"}"#, "disk full"),
            (r#"payload={"text":"a&b"}"#, "a&b"),
            (r#"payload={"text":"http://db1/?q=%22a%22"}"#, "http://db1/?q=%22a%22"),
            ("{\n\"text\": \"a\r\n\tb \\\" c\n\"\n}", "a\r\n\tb \" c\n"),
            ("payload={\"text\": \"a\n& b\"}", "a\n& b"),
            (
                "--x\r\nContent-Disposition: form-data; name=\"other\"; filename=\"payload\"\r\n\r\n1\r\n\
                 --x\r\nContent-Disposition: form-data; name=\"payload\"\r\n\r\n{\"text\": \"1+1 --x\"}\r\n--x--\r\n",
                "1+1 --x",
            ),
        ] {
            assert_eq!(text(body).as_deref(), Ok(wanted), "{body}");
        }
        assert_eq!(parse(b"{\"text\": \"Gr\xF6\xDFe\"}"), Ok(json!({"text": "Größe"})));
        let utf16: Vec<u8> = "\u{FEFF}{\"text\": \"🚀\"}".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(parse(&utf16), Ok(json!({"text": "🚀"})));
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
        let document = Document::parse(br#"{"a": {"b": null, "c": "text", "d": 7, "e": [1, 2]}}"#, 99).unwrap();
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
