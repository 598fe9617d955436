//! Writes responses: text, JSON, a minimal HTML page for browsers, or the head of a stream.

use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimePrinter;

use super::assets::Generated;
use super::subscribe::{POLL, StreamFormat};
use super::{HttpError, HttpRequest, parameter, take_page};

/// The methods that a page of another origin may use.
const CROSS_ORIGIN_METHODS: &str = "GET, HEAD, POST, PUT, OPTIONS";
/// All supported methods.
pub(super) const METHODS: [&str; 6] = ["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS"];

const HTML: &str = "text/html; charset=utf-8";
const NO_STORE: (&str, &str) = ("Cache-Control", "no-store");

/// Writes a response in the format that the request's method, HTTP version and headers require.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Responder {
    /// Whether to omit the body because the method was `HEAD`.
    is_head: bool,
    /// Whether the connection is kept alive.
    pub keep_alive: bool,
    /// Whether the client uses HTTP/1.0, where keep-alive must be explicit.
    is_http_10: bool,
    /// Whether the client is a browser that accepts HTML.
    pub(super) wants_html: bool,
    /// Whether the URL is a credential. Any page may then read the response, but none may learn the URL from it.
    pub(super) is_take_link: bool,
    is_options: bool,
    /// Which of [`METHODS`] the path has. Set only if the response lists them.
    pub(super) allowed: [bool; METHODS.len()],
    /// Whether a page has sent the request. A Basic challenge would make the browser ask for a password on that page.
    is_from_page: bool,
    /// Whether the client is an `EventSource` that is reconnecting.
    is_sse_reconnect: bool,
    /// Whether a page of any origin may read the response. Set only for a request with an explicit valid token.
    pub is_cross_origin: bool,
    /// The size of the file whose range is unsatisfiable.
    pub file_size: Option<u64>,
    /// The file that a browser without a credential has requested, and the number of directories in its path.
    pub(super) linked_file: Option<(u64, u8)>,
    /// The time of the request, in Unix milliseconds.
    pub now_ms: u64,
}

impl Responder {
    /// Returns a responder for input that is not a valid request. It closes the connection.
    #[must_use]
    pub fn without_request(now_ms: u64) -> Responder {
        Responder { now_ms, ..Responder::default() }
    }

    #[must_use]
    pub fn for_request(request: &HttpRequest, now_ms: u64) -> Responder {
        let accepts = request.header("Accept").unwrap_or_default();
        Responder {
            is_head: request.method == "HEAD",
            keep_alive: request.stays,
            is_http_10: !request.is_modern,
            wants_html: accepts.contains("text/html"),
            is_take_link: false,
            is_options: request.method == "OPTIONS",
            allowed: Default::default(),
            is_from_page: is_from_page(request),
            is_sse_reconnect: accepts == "text/event-stream"
                && request.method == "GET"
                && request.header("Last-Event-ID").is_some()
                && parameter(request, POLL).is_none(),
            is_cross_origin: false,
            file_size: None,
            linked_file: linked_file(request),
            now_ms,
        }
    }

    /// Returns the value of the header `Allow`.
    pub(super) fn allow(self) -> String {
        let methods =
            METHODS.into_iter().zip(self.allowed).filter_map(|(method, is_allowed)| is_allowed.then_some(method));
        Vec::from_iter(methods).join(", ")
    }

    pub fn text(self, status: u16, text: &str, out: &mut Vec<u8>) {
        if self.wants_html {
            let text = text.replace('&', "&amp;").replace('<', "&lt;");
            let page = format!(
                "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content=\"width=device-width\">\
                 <title>SyncNet</title><style>body{{font:16px/1.5 monospace;margin:2em;white-space:pre-wrap}}</style>{text}\n"
            );
            return self.write(status, HTML, &page, out);
        }
        self.write(status, super::PLAIN, &format!("{text}\n"), out);
    }

    pub(super) fn take_page(self, status: u16, page: &str, out: &mut Vec<u8>) {
        self.write_with_policy(take_page::POLICY, (status, HTML), page, out);
    }

    pub fn json(self, status: u16, json: &str, out: &mut Vec<u8>) {
        self.write(status, "application/json", &format!("{json}\n"), out);
    }

    /// Writes a web UI file with its content type and content security policy.
    pub fn file(self, (content_type, body): (&str, &str), policy: &str, out: &mut Vec<u8>) {
        self.write_with_policy(policy, (200, content_type), body, out);
    }

    /// Writes a web UI file whose content never changes, compressed if the client accepts that.
    pub(super) fn immutable_file(self, request: &HttpRequest, file: &Generated, out: &mut Vec<u8>) {
        let is_gzip = request.header_list("Accept-Encoding").is_some_and(|codings| accepts_gzip(&codings));
        let body = if is_gzip { file.gzip } else { file.text.as_bytes() };
        let headers = [
            ("Content-Type", file.content_type),
            ("Cache-Control", "max-age=31536000, immutable"),
            ("Vary", "Accept-Encoding"),
            ("Content-Length", &body.len().to_string()),
        ];
        self.start(200, &headers, out);
        if is_gzip {
            write_header("Content-Encoding", "gzip", out);
        }
        self.end_head(out);
        out.extend_from_slice(if self.is_head { &[] } else { body });
    }

    /// Writes a 200 response with exactly this body.
    pub fn bytes(self, content_type: &str, body: &str, out: &mut Vec<u8>) {
        self.write(200, content_type, body, out);
    }

    pub fn error(self, rejection: &HttpError, out: &mut Vec<u8>) {
        // An `EventSource` gives up for good after any error status, but reconnects after an empty stream.
        if self.is_sse_reconnect && rejection.status == 503 {
            let body = format!(": {}\nretry: 1000\n\n", rejection.json());
            return self.write(200, StreamFormat::Sse.content_type(), &body, out);
        }
        // A browser's login is known only to the web UI, which then downloads the file or says why it cannot.
        if let Some((file, depth)) =
            self.linked_file.filter(|_| self.wants_html && matches!(rejection.status, 401 | 403 | 404))
        {
            let location = format!("{}?file={file}", "../".repeat(depth.into()));
            return self.head(
                303,
                &[("Location", location), ("Content-Length", "0".into()), (NO_STORE.0, NO_STORE.1.into())],
                out,
            );
        }
        if self.wants_html && self.is_take_link {
            return self.take_page(rejection.status, &take_page::rejected(rejection.status, &rejection.text), out);
        }
        if self.wants_html {
            return self.text(rejection.status, &rejection.text, out);
        }
        self.json(rejection.status, &rejection.json(), out);
    }

    fn write(self, status: u16, content_type: &str, body: &str, out: &mut Vec<u8>) {
        self.write_with_policy("default-src 'none'; style-src 'unsafe-inline'", (status, content_type), body, out);
    }

    /// Writes the head of a response whose length is unknown. For HTTP/1.0, the body ends with the connection.
    pub fn stream_head(self, content_type: &str, out: &mut Vec<u8>) {
        self.start(200, &[("Content-Type", content_type), NO_STORE], out);
        if !self.is_http_10 {
            write_header("Transfer-Encoding", "chunked", out);
        }
        out.extend_from_slice(b"X-Accel-Buffering: no\r\nConnection: close\r\n\r\n");
    }

    /// Writes the head of a response whose body the caller sends.
    pub fn head(self, status: u16, headers: &[(&str, String)], out: &mut Vec<u8>) {
        self.start(status, headers, out);
        self.end_head(out);
    }

    fn end_head(self, out: &mut Vec<u8>) {
        match (self.keep_alive, self.is_http_10) {
            (false, _) => write_header("Connection", "close", out),
            (true, true) => write_header("Connection", "keep-alive", out),
            (true, false) => {}
        }
        out.extend_from_slice(b"\r\n");
    }

    /// Writes the status line, `headers`, and the headers that every response has.
    fn start(self, status: u16, headers: &[(&str, impl AsRef<str>)], out: &mut Vec<u8>) {
        out.extend_from_slice(format!("HTTP/1.1 {status} {}\r\n", reason(status)).as_bytes());
        let now = Timestamp::from_second((self.now_ms / 1000).cast_signed());
        if let Ok(date) = now.and_then(|now| DateTimePrinter::new().timestamp_to_rfc9110_string(&now)) {
            write_header("Date", &date, out);
        }
        headers.iter().for_each(|(name, value)| write_header(name, value.as_ref(), out));
        write_header("X-Content-Type-Options", "nosniff", out);
        if self.is_take_link {
            write_header("Referrer-Policy", "no-referrer", out);
        }
        if self.is_cross_origin || self.is_take_link {
            // Browsers do not apply these wildcards to requests with cached credentials.
            write_header("Access-Control-Allow-Origin", "*", out);
            if self.is_options {
                write_header("Access-Control-Allow-Methods", CROSS_ORIGIN_METHODS, out);
                write_header("Access-Control-Allow-Headers", "*, Authorization", out);
            }
        }
    }

    fn write_with_policy(self, policy: &str, (status, content_type): (u16, &str), body: &str, out: &mut Vec<u8>) {
        self.start(status, &[("Content-Type", content_type), NO_STORE], out);
        let mut header = |name: &str, value: &str| write_header(name, value, out);
        header("Content-Length", &body.len().to_string());
        header("Content-Security-Policy", policy);
        if self.is_options || status == 405 {
            header("Allow", &self.allow());
        }
        if let Some(size) = self.file_size {
            header("Content-Range", &format!("bytes */{size}"));
        }
        match status {
            401 if self.is_from_page => header("WWW-Authenticate", "Bearer realm=\"SyncNet\""),
            401 => header("WWW-Authenticate", "Basic realm=\"SyncNet\""),
            426 => {
                header("Upgrade", "websocket");
                header("Connection", "Upgrade");
                header("Sec-WebSocket-Version", "13");
            }
            // Keep the delay short, because alerting tools give up after a few attempts.
            503 => header("Retry-After", "1"),
            _ => {}
        }
        self.end_head(out);
        if !self.is_head {
            out.extend_from_slice(body.as_bytes());
        }
    }
}

fn linked_file(request: &HttpRequest) -> Option<(u64, u8)> {
    let ([api, v1, files, id] | [api, v1, files, id, _]) = &request.path[..] else { return None };
    let has_credential = request.header("Authorization").is_some() || parameter(request, &["auth"]).is_some();
    let depth = request.path.len() as u8 - u8::from(!request.has_trailing_slash);
    ([api, v1, files] == ["api", "v1", "files"] && !has_credential).then_some((id.parse().ok()?, depth))
}

fn accepts_gzip(codings: &str) -> bool {
    codings.split(',').any(|coding| {
        let (name, weight) = coding.split_once(";").unwrap_or((coding, ""));
        let is_refused = weight.trim().get(2..).and_then(|number| number.parse().ok()) == Some(0.0);
        name.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}

/// Returns true for a browser's request for a script or an element, as opposed to one that opens a URL.
fn is_from_page(request: &HttpRequest) -> bool {
    match request.header("Sec-Fetch-Dest") {
        Some(destination) => destination != "document",
        // Browsers send that header only over HTTPS and to loopback addresses, and not always for a WebSocket.
        None => {
            (request.header("Origin").is_some() || request.header("Referer").is_some())
                && request.header("User-Agent").is_some_and(|agent| agent.starts_with("Mozilla/"))
                && !request.header("Accept").is_some_and(|kinds| kinds.contains("text/html"))
        }
    }
}

fn write_header(name: &str, value: &str, out: &mut Vec<u8>) {
    [name, ": ", value, "\r\n"].iter().for_each(|part| out.extend_from_slice(part.as_bytes()));
}

/// Returns the reason phrase, which may be empty.
fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        206 => "Partial Content",
        303 => "See Other",
        304 => "Not Modified",
        400 => "Bad Request",
        401 => "Unauthorized",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        408 => "Request Timeout",
        409 => "Conflict",
        410 => "Gone",
        412 => "Precondition Failed",
        413 => "Content Too Large",
        415 => "Unsupported Media Type",
        416 => "Range Not Satisfiable",
        421 => "Misdirected Request",
        426 => "Upgrade Required",
        431 => "Request Header Fields Too Large",
        501 => "Not Implemented",
        503 => "Service Unavailable",
        505 => "HTTP Version Not Supported",
        507 => "Insufficient Storage",
        _ => "",
    }
}
