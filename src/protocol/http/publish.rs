//! Parses publish requests in ntfy's two formats. Either the body is the message text and the parameters are in headers
//! or the query string, or the body is a JSON object that contains both.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

use super::error::HttpError;
use super::request::HttpRequest;
use crate::client::core::proxy_session::ProxyMessage;
use crate::limits;
use crate::model::{IdempotencyKey, KeySecret, Notice};
use crate::protocol::json::{Document, Json};
use crate::types::Origin;
use crate::util::plain_text::PlainText;

/// The author of messages posted without an account.
pub(crate) const AUTHOR: &str = "web";

/// The text that is substituted for an empty message, as in ntfy.
const TRIGGERED: &str = "triggered";

/// The names that ntfy clients use for each parameter, header names first.
pub(super) const TITLE: &[&str] = &["x-title", "title", "t"];
pub(super) const MESSAGE: &[&str] = &["x-message", "message", "m"];
pub(super) const PRIORITY: &[&str] = &["x-priority", "priority", "prio", "p"];
pub(super) const TAGS: &[&str] = &["x-tags", "tags", "tag", "ta"];
const CLICK: &[&str] = &["x-click", "click"];
const FILE: &[&str] = &["x-filename", "filename", "file", "f"];
const CACHE: &[&str] = &["x-cache", "cache"];
const SEQUENCE: &[&str] = &["x-sequence-id", "sequence-id", "sequence_id", "sid"];

/// Unsupported ntfy features, as (parameter names, description). Requests that use them are rejected, because ignoring
/// them would silently drop something that the sender relies on. Cosmetic features, such as icons and formatting, are
/// not listed and are ignored.
const UNSUPPORTED: &[(&[&str], &str)] = &[
    (&["x-email", "x-e-mail", "email", "e-mail", "mail", "e"], "email"),
    (&["x-call", "call"], "phone calls"),
    (&["x-delay", "delay", "x-at", "at", "x-in", "in"], "delayed messages"),
    (&["x-attach", "attach", "a"], "attachments"),
    (&["x-actions", "actions", "action"], "action buttons"),
    (&["x-template", "template", "tpl"], "templates"),
    (&["x-poll-id", "poll-id"], "poll requests"),
    (&["x-unifiedpush", "unifiedpush", "up"], "UnifiedPush"),
];

/// Parses a message to post to `room`. `key` is the optional replacement key from the URL path: a message replaces an
/// earlier one with the same key.
///
/// # Errors
/// Fails if the message is invalid or uses an unsupported feature.
pub fn read(request: &HttpRequest, room: &str, key: Option<&str>) -> Result<ProxyMessage, HttpError> {
    let get = |names: &[&str]| parameter(request, names).unwrap_or_default();
    for (names, what) in UNSUPPORTED {
        if !matches!(&*get(names).to_lowercase(), "" | "0" | "no" | "false") {
            return Err(unsupported(what));
        }
    }
    if matches!(&*get(CACHE).to_lowercase(), "0" | "no" | "false") {
        return Err(unsupported("uncached messages"));
    }
    // Some clients upload long messages as file attachments, so an attachment is accepted if it is text.
    let body = plain(request.body.clone())
        .map_err(|rejection| if get(FILE).is_empty() { rejection } else { unsupported("non-text attachments") })?;
    let text = match body.trim() {
        "" => plain(get(MESSAGE).replace("\\n", "\n").into_bytes())?,
        body => body.to_string(),
    };
    let sequence = get(SEQUENCE);
    let notice = Notice {
        title: plain(get(TITLE).into_bytes())?.into(),
        text: text.into(),
        link: get(CLICK).into(),
        tags: get(TAGS).into(),
        key: key.map_or(sequence, str::to_string).into(),
        priority: priority(&get(PRIORITY))?,
    };
    posting(request, room, notice)
}

/// Parses a JSON message, which includes its room. Parameters missing from the JSON may be given as headers.
///
/// # Errors
/// Fails if the message is invalid or uses an unsupported feature.
pub fn read_json(request: &HttpRequest) -> Result<ProxyMessage, HttpError> {
    let bad = |text: &str| HttpError::new(400, "bad_json", text);
    let form = r#"{"topic": "ROOM", "message": "TEXT"}"#;
    let document = Document::parse(&request.body, limits::JSON_VALUES_MAX)
        .map_err(|error| bad(&format!("post to /ROOM, or send a JSON body like {form}: {error}")))?;
    let fields = document.root();
    let (room, body) = (header_value(fields.get("topic")), header_value(fields.get("message")).into());
    if room.is_empty() {
        return Err(bad(&format!("`topic` is missing: set it to the room name, as in {form}")));
    }
    let parameters = fields.members().filter(|(name, _)| is_parameter(name));
    let query = parameters.map(|(name, value)| (name.to_string(), header_value(value))).collect();
    read(&HttpRequest { headers: request.headers.clone(), query, body, ..HttpRequest::default() }, &room, None)
}

/// Returns true if `name` is a parameter that [`read`] checks.
fn is_parameter(name: &str) -> bool {
    let supported = [TITLE, MESSAGE, PRIORITY, TAGS, CLICK, FILE, CACHE, SEQUENCE];
    let mut names = supported.into_iter().chain(UNSUPPORTED.iter().map(|(names, _)| *names)).flatten();
    names.any(|known| known.eq_ignore_ascii_case(name))
}

/// Formats a JSON value as a header value.
fn header_value(value: Json<'_>) -> String {
    let mut word = Vec::new();
    append_header_value(value, &mut word);
    String::from_utf8(word).unwrap_or_default()
}

fn append_header_value(value: Json<'_>, out: &mut Vec<u8>) {
    if let Some(text) = value.as_str() {
        out.extend_from_slice(text.as_bytes());
    } else if value.is_array() {
        for (n, element) in value.elements().enumerate() {
            out.extend((n > 0).then_some(b','));
            append_header_value(element, out);
        }
    } else if !value.is_null() && value != false {
        // Writing to a vector cannot fail.
        let _ = serde_json::to_writer(out, &value);
    }
}

fn posting(request: &HttpRequest, room: &str, mut notice: Notice<'static>) -> Result<ProxyMessage, HttpError> {
    if notice.is_empty() {
        notice.text = TRIGGERED.into();
    }
    let (line, link, key) =
        (limits::NOTICE_LINE_BYTES_MAX, limits::NOTICE_LINK_BYTES_MAX, limits::NOTICE_KEY_BYTES_MAX);
    let parts = [("title", &notice.title, line), ("tags", &notice.tags, line), ("click", &notice.link, link)];
    for (what, text, most) in parts.into_iter().chain([("key", &notice.key, key)]) {
        if text.len() > most {
            let text = format!("`{what}` is {} bytes long, which exceeds the limit of {most}", text.len());
            return Err(HttpError::new(413, "text_too_long", &text));
        }
    }
    let key = request.header("Idempotency-Key").filter(|key| !key.is_empty());
    // Include the content, so that a key reused for a different message is not mistaken for a retry.
    let dedup = key.map(|key| idempotency_key(&["request", &key, room, &notice.key, &notice.plain()]));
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

fn unsupported(what: &str) -> HttpError {
    HttpError::new(400, "not_offered", &format!("SyncNet does not support {what}: remove that option and retry"))
}

fn plain(bytes: Vec<u8>) -> Result<String, HttpError> {
    let plain = PlainText::read(bytes).map_err(|error| HttpError::from_code(error.code(), &error.to_string()))?;
    Ok(plain.text)
}

fn priority(text: &str) -> Result<u8, HttpError> {
    Ok(match text.trim().to_lowercase().as_str() {
        "" | "0" | "3" | "default" => 3,
        "1" | "min" => 1,
        "2" | "low" => 2,
        "4" | "high" => 4,
        "5" | "max" | "urgent" => 5,
        // This is an RFC 9218 request priority, which browsers and proxies also send in a `Priority` header. Ignore it.
        rfc if rfc.starts_with("u=") => 3,
        _ => {
            let text = format!("invalid priority \"{text}\": use 1 to 5, min, low, default, high or urgent");
            return Err(HttpError::new(400, "bad_priority", &text));
        }
    })
}

/// Returns the value of the first nonempty header named in `names`, or else of the first such query parameter.
#[must_use]
pub fn parameter(request: &HttpRequest, names: &[&str]) -> Option<String> {
    let in_query = |name: &&str| {
        let found = request.query.iter().find(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.trim().to_string())
    };
    let in_headers = names.iter().filter_map(|name| request.header(name)).find(|value| !value.is_empty());
    in_headers.map(|value| decode_rfc2047(&value).into_owned()).or_else(|| names.iter().find_map(in_query))
}

/// Decodes RFC 2047 encoded words (`=?UTF-8?B?...?=`) in a header value.
fn decode_rfc2047(text: &str) -> Cow<'_, str> {
    if !text.contains("=?") {
        return text.into();
    }
    let (mut plain, mut rest) = (String::new(), text);
    while let Some((before, word)) = rest.split_once("=?") {
        let parts: Vec<&str> = word.splitn(4, '?').collect();
        let decoded = match parts[..] {
            [charset, "B" | "b", text, after] if charset.eq_ignore_ascii_case("utf-8") && after.starts_with('=') => {
                STANDARD.decode(text).ok().map(|bytes| (bytes, after))
            }
            [charset, "Q" | "q", text, after] if charset.eq_ignore_ascii_case("utf-8") && after.starts_with('=') => {
                let text = text.replace('%', "%25").replace('=', "%").replace('_', " ");
                Some((percent_encoding::percent_decode_str(&text).collect(), after))
            }
            _ => None,
        };
        let decoded = decoded.and_then(|(bytes, after)| Some((String::from_utf8(bytes).ok()?, after)));
        let Some((word, after)) = decoded else { return text.into() };
        // Whitespace between two encoded words is dropped.
        if plain.is_empty() || !before.trim().is_empty() {
            plain += before;
        }
        plain += &word;
        rest = &after[1..];
    }
    (plain + rest).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(headers: &[(&str, &str)], query: &[(&str, &str)], body: &str) -> HttpRequest {
        HttpRequest {
            headers: headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect(),
            query: query.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
            body: body.as_bytes().to_vec(),
            ..HttpRequest::default()
        }
    }

    #[test]
    fn headers_query_and_json_are_equivalent() {
        let wanted = Notice {
            title: "Füll".into(),
            text: "disk\nfull".into(),
            link: "http://db1/".into(),
            tags: "warning,db".into(),
            key: "k".into(),
            priority: 5,
        };
        let headers = [
            ("X-Title", "=?UTF-8?B?RsO8bGw=?="),
            ("Prio", "urgent"),
            ("Tags", "warning,db"),
            ("Click", "http://db1/"),
            ("SID", "k"),
        ];
        let posted = read(&request(&headers, &[], "disk\r\nfull\n"), "ops", None).unwrap();
        assert_eq!((posted.room.as_str(), &posted.notice), ("ops", &wanted));
        let query =
            [("title", "Füll"), ("p", "5"), ("ta", "warning,db"), ("click", "http://db1/"), ("message", "disk\\nfull")];
        assert_eq!(read(&request(&[], &query, ""), "ops", Some("k")).unwrap().notice, wanted);
        let json = r#"{"topic":"ops","title":"Füll","message":"disk\nfull","priority":5,"tags":["warning","db"],
            "click":"http://db1/","sequence_id":"k","icon":"http://x/","actions":[],"delay":""}"#;
        assert_eq!(read_json(&request(&[], &[], json)).unwrap(), posted);
        // Apprise sends some parameters as headers.
        let json = r#"{"topic":"ops","title":"Füll","message":"disk\nfull","click":"http://db1/"}"#;
        let headers = [("X-Priority", "5"), ("X-Tags", "warning,db"), ("X-Sequence-ID", "k")];
        assert_eq!(read_json(&request(&headers, &[], json)).unwrap(), posted);
    }

    #[test]
    fn an_empty_message_becomes_triggered() {
        assert_eq!(read(&request(&[], &[], " \n"), "ops", None).unwrap().notice.text, "triggered");
        assert_eq!(read(&request(&[("Title", "x")], &[], ""), "ops", None).unwrap().notice.text, "");
    }

    #[test]
    fn rejects_unsupported_and_invalid_parameters() {
        let code = |headers: &[(&str, &str)]| read(&request(headers, &[], "x"), "ops", None).unwrap_err().code;
        for header in ["Email", "X-Call", "In", "Attach", "Actions", "Template"] {
            assert_eq!(code(&[(header, "yes")]), "not_offered", "{header}");
        }
        assert_eq!(code(&[("Cache", "no")]), "not_offered");
        let long = "x".repeat(limits::NOTICE_LINE_BYTES_MAX + 1);
        let rejection = read(&request(&[("Title", &long)], &[], "x"), "ops", None).unwrap_err();
        assert!(rejection.status == 413 && rejection.text.starts_with("`title` is 1025 bytes"), "{rejection:?}");
        assert_eq!(read(&request(&[], &[], "x"), "a,b", None).unwrap_err().code, "bad_room_name");
        let picture = HttpRequest { body: vec![0xFF, 0xD8], ..request(&[("Filename", "a.jpg")], &[], "") };
        assert_eq!(read(&picture, "ops", None).unwrap_err().code, "not_offered");
        assert_eq!(read(&request(&[("Filename", "a.txt")], &[], "long"), "ops", None).unwrap().notice.text, "long");
        assert_eq!(code(&[("Priority", "soon")]), "bad_priority");
        assert!(read(&request(&[("Priority", "u=1, i"), ("Cache", "yes")], &[], "x"), "ops", None).is_ok());
        let json = |body: &str| read_json(&request(&[], &[], body)).unwrap_err();
        assert_eq!(json(r#"{"topic":"ops","email":"a@example.org"}"#).code, "not_offered");
        assert!(json(r#"{"message":"x"}"#).text.contains("`topic` is missing"));
        assert!(json("hello").text.contains("post to /ROOM"));
    }

    #[test]
    fn the_idempotency_key_covers_room_and_content() {
        let key = |room: &str, text: &str| {
            read(&request(&[("Idempotency-Key", "backup")], &[], text), room, None).unwrap().dedup
        };
        assert_eq!(key("ops", "done"), key("ops", "done"));
        assert!(key("ops", "done") != key("ops", "failed") && key("ops", "done") != key("dev", "done"));
    }

    #[test]
    fn bodies_are_normalized_to_plain_text() {
        let body = |body: &[u8]| read(&HttpRequest { body: body.to_vec(), ..HttpRequest::default() }, "ops", None);
        assert_eq!(body(b"\xEF\xBB\xBF\x1b[31mred\x1b[0m\r\n").unwrap().notice.text, "red");
        assert!(body(b"gr\xfc\xdfe").unwrap_err().text.contains("LATIN1"));
    }

    #[test]
    fn encoded_headers_are_decoded_or_left_unchanged() {
        for (given, text) in [
            ("=?UTF-8?B?w6k=?= =?utf-8?Q?_50%_=C3=A9?=!", "é 50% é!"),
            ("a =?x", "a =?x"),
            ("=?latin1?Q?x?=", "=?latin1?Q?x?="),
            ("plain", "plain"),
        ] {
            assert_eq!(decode_rfc2047(given), text);
        }
    }
}
