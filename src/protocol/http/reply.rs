//! Writes fixed-length responses: text, JSON, or a minimal HTML page for browsers.

use super::error::HttpError;
use super::request::HttpRequest;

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
    wants_html: bool,
}

impl Responder {
    #[must_use]
    pub fn for_request(request: &HttpRequest) -> Responder {
        let accepts = request.header("Accept").unwrap_or_default();
        Responder {
            is_head: request.method == "HEAD",
            keep_alive: request.stays,
            is_http_10: !request.is_modern,
            wants_html: accepts.contains("text/html"),
        }
    }

    pub fn text(self, status: u16, text: &str, out: &mut Vec<u8>) {
        if self.wants_html {
            let text = text.replace('&', "&amp;").replace('<', "&lt;");
            let page = format!(
                "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content=\"width=device-width\">\
                 <title>SyncNet</title><style>body{{font:16px/1.5 monospace;margin:2em;white-space:pre-wrap}}</style>{text}\n"
            );
            return self.write(status, "text/html; charset=utf-8", &page, out);
        }
        self.write(status, super::PLAIN, &format!("{text}\n"), out);
    }

    pub fn json(self, status: u16, json: &str, out: &mut Vec<u8>) {
        self.write(status, "application/json", &format!("{json}\n"), out);
    }

    /// Writes a web UI file with its content type and content security policy.
    pub fn file(self, (content_type, body): (&str, &str), policy: &str, out: &mut Vec<u8>) {
        self.write_with_policy(policy, (200, content_type), body, out);
    }

    /// Writes a 200 response with exactly this body.
    pub fn bytes(self, content_type: &str, body: &str, out: &mut Vec<u8>) {
        self.write(200, content_type, body, out);
    }

    pub fn error(self, rejection: &HttpError, out: &mut Vec<u8>) {
        if self.wants_html {
            return self.text(rejection.status, &rejection.text, out);
        }
        self.json(rejection.status, &rejection.json(), out);
    }

    fn write(self, status: u16, content_type: &str, body: &str, out: &mut Vec<u8>) {
        self.write_with_policy("default-src 'none'; style-src 'unsafe-inline'", (status, content_type), body, out);
    }

    fn write_with_policy(self, policy: &str, (status, content_type): (u16, &str), body: &str, out: &mut Vec<u8>) {
        out.extend_from_slice(format!("HTTP/1.1 {status} {}\r\n", reason(status)).as_bytes());
        let mut header = |name: &str, value: &str| out.extend_from_slice(format!("{name}: {value}\r\n").as_bytes());
        header("Content-Type", content_type);
        header("Content-Length", &body.len().to_string());
        header("Cache-Control", "no-store");
        header("X-Content-Type-Options", "nosniff");
        header("Content-Security-Policy", policy);
        match status {
            401 => header("WWW-Authenticate", "Basic realm=\"SyncNet\""),
            405 => header("Allow", super::METHODS),
            // Keep the delay short, because alerting tools give up after a few attempts.
            503 => header("Retry-After", "1"),
            _ => {}
        }
        match (self.keep_alive, self.is_http_10) {
            (false, _) => header("Connection", "close"),
            (true, true) => header("Connection", "keep-alive"),
            (true, false) => {}
        }
        out.extend_from_slice(b"\r\n");
        if !self.is_head {
            out.extend_from_slice(body.as_bytes());
        }
    }
}

fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        401 => "Unauthorized",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        408 => "Request Timeout",
        413 => "Content Too Large",
        415 => "Unsupported Media Type",
        421 => "Misdirected Request",
        426 => "Upgrade Required",
        431 => "Request Header Fields Too Large",
        501 => "Not Implemented",
        503 => "Service Unavailable",
        505 => "HTTP Version Not Supported",
        _ => "Bad Request",
    }
}
