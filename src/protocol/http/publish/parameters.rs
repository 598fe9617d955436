//! Reads ntfy's parameters from headers and the query string.

use super::actions;
use super::draft::Draft;
use crate::protocol::http::publish::presented;
use crate::protocol::http::{HttpError, HttpRequest};
use crate::util::plain_text;
use crate::util::text::charset;

/// The names that ntfy clients use for each parameter, header names first.
pub const TITLE: &[&str] = &["x-title", "title", "t"];
pub const MESSAGE: &[&str] = &["x-message", "message", "m"];
pub const PRIORITY: &[&str] = &["x-priority", "priority", "prio", "p"];
pub const TAGS: &[&str] = &["x-tags", "tags", "tag", "ta"];
pub const CLICK: &[&str] = &["x-click", "click"];
const ACTIONS: &[&str] = &["x-actions", "actions", "action"];
const ATTACH: &[&str] = &["x-attach", "attach", "a"];
const ICON: &[&str] = &["x-icon", "icon"];
const MARKDOWN: &[&str] = &["x-markdown", "markdown", "md"];
const CONTENT_TYPE: &[&str] = &["content-type", "content_type"];
const FILENAME: &[&str] = &["x-filename", "filename", "file", "f"];
const REPLY_TO: &[&str] = &["x-reply-to", "reply-to", "reply_to"];
pub const SEQUENCE: &[&str] = &["x-sequence-id", "sequence-id", "sequence_id", "sid"];

/// An ntfy feature that changes what is delivered, when or to whom. A request that uses one is rejected, because the
/// sender relies on it. Features that only change how a message looks or is stored are ignored instead.
pub struct Unsupported {
    names: &'static [&'static str],
    /// The feature's field in a JSON message, if it has one.
    pub field: Option<&'static str>,
    description: &'static str,
}

pub const UNSUPPORTED: [Unsupported; 6] = [
    Unsupported {
        names: &["x-email", "x-e-mail", "email", "e-mail", "mail", "e"],
        field: Some("email"),
        description: "email",
    },
    Unsupported { names: &["x-call", "call"], field: Some("call"), description: "phone calls" },
    Unsupported {
        names: &["x-delay", "delay", "x-at", "at", "x-in", "in"],
        field: Some("delay"),
        description: "delayed messages",
    },
    Unsupported { names: &["x-template", "template", "tpl"], field: None, description: "templates" },
    Unsupported { names: &["x-poll-id", "poll-id"], field: None, description: "poll requests" },
    Unsupported { names: &["x-unifiedpush", "unifiedpush", "up"], field: None, description: "UnifiedPush" },
];

impl Unsupported {
    /// Fails if `value` turns the feature on.
    pub fn check(&self, value: &str) -> Result<(), HttpError> {
        if ["", "0", "no", "false"].iter().any(|off| value.trim().eq_ignore_ascii_case(off)) {
            return Ok(());
        }
        let text = format!("SyncNet does not support {}: remove that option and retry", self.description);
        Err(HttpError::new(400, "not_offered", &text))
    }
}

/// Reads the parameters of a publish request.
///
/// # Errors
/// Fails if the request uses an unsupported feature, or has only a part of its body.
pub fn read(request: &HttpRequest) -> Result<Draft, HttpError> {
    if request.header("Content-Range").is_some_and(|range| !is_whole(&range)) {
        let text = "an upload cannot be resumed or sent in parts: remove Content-Range, and send the whole body";
        return Err(HttpError::new(400, "bad_range", text));
    }
    let get = |names: &[&str]| parameter(request, names).unwrap_or_default();
    for feature in &UNSUPPORTED {
        feature.check(&get(feature.names))?;
    }
    let is_markdown_type = get(CONTENT_TYPE).eq_ignore_ascii_case(presented::MARKDOWN);
    Ok(Draft {
        title: get(TITLE),
        message: get(MESSAGE).replace("\\n", "\n"),
        priority: get(PRIORITY),
        tags: get(TAGS),
        click: get(CLICK),
        key: get(SEQUENCE),
        reply_to: get(REPLY_TO),
        actions: actions::parse(&get(ACTIONS)),
        icon: get(ICON),
        markdown: if is_markdown_type { "yes".to_string() } else { get(MARKDOWN) },
        attach: get(ATTACH),
        filename: get(FILENAME),
        has_file: false,
    })
}

/// Returns true for a `Content-Range` from the first to the last byte, which `curl -C -` sends for a new upload.
fn is_whole(range: &str) -> bool {
    let Some((last, size)) = range.strip_prefix("bytes 0-").and_then(|rest| rest.split_once('/')) else { return false };
    last.parse::<u64>().is_ok_and(|last| size.parse::<u64>().is_ok_and(|size| size.checked_sub(1) == Some(last)))
}

/// Returns true if the request has a name for its body. With `Attach`, the name belongs to that URL.
pub fn names_file(request: &HttpRequest) -> bool {
    let name = parameter(request, FILENAME).unwrap_or_default();
    request.method != "GET" && !plain_text::repair_line(&name).is_empty() && parameter(request, ATTACH).is_none()
}

/// Returns the value of the first nonempty header named in `names`, or else of the first such query parameter.
#[must_use]
pub fn parameter(request: &HttpRequest, names: &[&str]) -> Option<String> {
    let in_headers = names.iter().flat_map(|name| {
        let found = request.headers.iter().filter(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| charset::decode_header(value))
    });
    let in_query = names.iter().flat_map(|name| {
        let found = request.query.iter().filter(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.trim().to_string())
    });
    in_headers.chain(in_query).find(|value| !(value.is_empty() || names == PRIORITY && is_request_priority(value)))
}

/// Returns true for an RFC 9218 request priority, such as `u=4, i`, which browsers and CDNs add as a `Priority` header.
fn is_request_priority(value: &str) -> bool {
    let first = value.split([',', ';']).next().unwrap_or_default().trim();
    first == "i" || first.starts_with("u=") || first.starts_with("i=")
}
