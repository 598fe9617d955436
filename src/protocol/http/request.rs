//! A parsed HTTP request.

use super::BodyStream;

/// An HTTP request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HttpRequest {
    pub method: String,
    /// The percent-decoded path segments.
    pub path: Vec<String>,
    pub(super) has_trailing_slash: bool,
    pub query: Vec<(String, String)>,
    pub headers: Vec<(String, Vec<u8>)>,
    pub body: Vec<u8>,
    /// Present instead of `body` for a file, or a webhook that is too large to buffer. The body is still in the input.
    pub(super) unread_body: Option<BodyStream>,
    /// Whether the client waits for `100 Continue` before it sends `unread_body`.
    pub(super) awaits_continue: bool,
    /// Whether the cluster stored files when the request arrived.
    pub(super) stores_files: bool,
    /// Whether it stored presentations then.
    pub(super) stores_presentations: bool,
    pub(super) is_tls: bool,
    /// Whether the request is HTTP/1.1, which allows a chunked response.
    pub is_modern: bool,
    /// Whether the connection may be kept alive after the response.
    pub stays: bool,
}

impl HttpRequest {
    /// Returns true if the client waits for `100 Continue`. HTTP/1.0 has no interim responses.
    pub(super) fn expects_continue(&self) -> bool {
        self.is_modern && self.header_contains("Expect", "100-continue")
    }

    /// Returns the value of a header. The name is case-insensitive.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<String> {
        let found = self.headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| String::from_utf8_lossy(value).trim().to_string())
    }

    /// Returns the value of a comma-separated header, which may have several lines.
    pub(super) fn header_list(&self, name: &str) -> Option<String> {
        let lines = self.headers.iter().filter(|(other, _)| other.eq_ignore_ascii_case(name));
        let values = Vec::from_iter(lines.map(|(_, value)| String::from_utf8_lossy(value)));
        (!values.is_empty()).then(|| values.join(","))
    }

    /// Returns true if a comma-separated header contains `word`.
    #[must_use]
    pub fn header_contains(&self, name: &str, word: &str) -> bool {
        self.header_list(name).is_some_and(|list| list.split(',').any(|found| found.trim().eq_ignore_ascii_case(word)))
    }
}
