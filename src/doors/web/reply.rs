//! Writes fixed-length responses: text, JSON, or a minimal HTML page for browsers.

use super::refusal::Refusal;
use super::request::Request;

/// Writes a response in the form that the request calls for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Manner {
    /// Whether to omit the body because the method was `HEAD`.
    is_bare: bool,
    /// Whether the connection is kept alive.
    pub stays: bool,
    /// Whether the client uses HTTP/1.0, where keep-alive must be explicit.
    is_old: bool,
    /// Whether the client is a browser that accepts HTML.
    is_seen: bool,
}

impl Manner {
    #[must_use]
    pub fn of(request: &Request) -> Manner {
        let accepts = request.header("Accept").unwrap_or_default();
        Manner {
            is_bare: request.method == "HEAD",
            stays: request.stays,
            is_old: !request.is_modern,
            is_seen: accepts.contains("text/html"),
        }
    }

    pub fn text(self, status: u16, text: &str, out: &mut Vec<u8>) {
        if self.is_seen {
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
    pub fn file(self, (kind, body): (&str, &str), policy: &str, out: &mut Vec<u8>) {
        self.write_under(policy, (200, kind), body, out);
    }

    /// Writes a 200 response with exactly this body.
    pub fn bytes(self, kind: &str, body: &str, out: &mut Vec<u8>) {
        self.write(200, kind, body, out);
    }

    pub fn refuse(self, refusal: &Refusal, out: &mut Vec<u8>) {
        if self.is_seen {
            return self.text(refusal.status, &refusal.text, out);
        }
        self.json(refusal.status, &refusal.json(), out);
    }

    fn write(self, status: u16, kind: &str, body: &str, out: &mut Vec<u8>) {
        self.write_under("default-src 'none'; style-src 'unsafe-inline'", (status, kind), body, out);
    }

    fn write_under(self, policy: &str, (status, kind): (u16, &str), body: &str, out: &mut Vec<u8>) {
        out.extend_from_slice(format!("HTTP/1.1 {status} {}\r\n", reason(status)).as_bytes());
        let mut header = |name: &str, value: &str| out.extend_from_slice(format!("{name}: {value}\r\n").as_bytes());
        header("Content-Type", kind);
        header("Content-Length", &body.len().to_string());
        header("Cache-Control", "no-store");
        header("X-Content-Type-Options", "nosniff");
        header("Content-Security-Policy", policy);
        match status {
            401 => header("WWW-Authenticate", "Basic realm=\"SyncNet\""),
            405 => header("Allow", super::METHODS),
            // Keep it short, because alert senders give up after a few attempts.
            503 => header("Retry-After", "1"),
            _ => {}
        }
        match (self.stays, self.is_old) {
            (false, _) => header("Connection", "close"),
            (true, true) => header("Connection", "keep-alive"),
            (true, false) => {}
        }
        out.extend_from_slice(b"\r\n");
        if !self.is_bare {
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
