//! An incremental parser for HTTP/1.1 requests.

use std::ops::Range;

use super::chunked::{ChunkedBody, ChunkedProgress};
use super::error::too_long;
use super::routes::route;
use super::{BodyStream, HttpError, HttpRequest, Route, admission, publish};
use crate::limits;

/// The result of parsing the input so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParseResult {
    /// More bytes are needed.
    Incomplete,
    /// More bytes are needed, and the client is waiting for `100 Continue`.
    ExpectsContinue,
    /// A request and the number of bytes consumed.
    Complete(HttpRequest, usize),
}

/// Parser state for the request at the start of the input. It remembers its progress, so input that arrives in small
/// pieces is not rescanned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HttpParser {
    /// The number of bytes already scanned for the blank line that ends the headers.
    scanned: usize,
    head: Option<Head>,
    /// The values of these fields in the next request.
    pub(super) stores_files: bool,
    pub(super) stores_presentations: bool,
    pub(super) is_tls: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Head {
    request: HttpRequest,
    body: Body,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Body {
    Sized(Range<usize>),
    /// A chunked body, and the size above which it becomes `Unread`.
    Chunked(ChunkedBody, Option<usize>),
    /// A body that is not buffered, and its offset.
    Unread(BodyStream, usize),
}

impl HttpParser {
    /// Returns true if part of a request has been received.
    #[must_use]
    pub fn has_started(&self) -> bool {
        self.scanned > 0 || self.head.is_some()
    }

    /// Parses the unconsumed input.
    ///
    /// # Errors
    /// Returns the error response to send. The connection must then be closed, because the start of the next request
    /// cannot be determined.
    pub fn read(&mut self, bytes: &[u8]) -> Result<ParseResult, HttpError> {
        if self.head.is_none() {
            let Some(mut head) = self.read_head(bytes)? else { return Ok(ParseResult::Incomplete) };
            let expects_continue = head.request.expects_continue() && head.body.is_awaited(bytes);
            head.request.awaits_continue = matches!(head.body, Body::Unread(..)) && head.request.expects_continue();
            self.head = Some(head);
            if expects_continue {
                return Ok(ParseResult::ExpectsContinue);
            }
        }
        let Some(head) = &mut self.head else { return Ok(ParseResult::Incomplete) };
        let Some(end) = head.body.read(bytes)? else { return Ok(ParseResult::Incomplete) };
        let mut request = std::mem::take(&mut head.request);
        match &head.body {
            Body::Sized(range) => request.body = bytes[range.clone()].to_vec(),
            Body::Chunked(body, _) => request.body = body.join(bytes),
            Body::Unread(body, _) => request.unread_body = Some(*body),
        }
        (self.scanned, self.head) = (0, None);
        Ok(ParseResult::Complete(request, end))
    }

    fn read_head(&mut self, bytes: &[u8]) -> Result<Option<Head>, HttpError> {
        let is_first_read = self.scanned == 0;
        let unscanned = &bytes[self.scanned.saturating_sub(3)..];
        let has_end =
            unscanned.windows(2).any(|pair| pair == b"\n\n") || unscanned.windows(3).any(|three| three == b"\n\r\n");
        self.scanned = bytes.len();
        if !has_end && bytes.len() > limits::HTTP_HEAD_BYTES_MAX {
            return Err(head_too_large("the request headers are too large"));
        }
        if !has_end && !is_first_read {
            return Ok(None);
        }
        let mut headers = [httparse::EMPTY_HEADER; limits::HTTP_HEADERS_MAX];
        let mut request = httparse::Request::new(&mut headers);
        let length = match request.parse(bytes) {
            Ok(httparse::Status::Complete(length)) if length <= limits::HTTP_HEAD_BYTES_MAX => length,
            // Empty lines may precede a request.
            Ok(httparse::Status::Partial) if bytes.len() <= limits::HTTP_HEAD_BYTES_MAX => return Ok(None),
            Ok(_) => return Err(head_too_large("the request headers are too large")),
            Err(httparse::Error::TooManyHeaders) => return Err(head_too_large("the request has too many headers")),
            Err(error) => return Err(HttpError::new(400, "not_http", &format!("not an HTTP request: {error}"))),
        };
        let (path, query) =
            request.path.unwrap_or_default().split_once('?').unwrap_or((request.path.unwrap_or(""), ""));
        // Proxies may send an absolute URL.
        let absolute = path.split_once("://").filter(|_| !path.starts_with('/'));
        let absolute = absolute.map(|(_, rest)| rest.split_once('/').unwrap_or((rest, "")));
        let path = absolute.map_or(path, |(_, path)| path);
        let decode = |part: &str| {
            percent_encoding::percent_decode_str(part).decode_utf8().map(String::from).map_err(|_| {
                HttpError::new(400, "not_utf8", &format!("path segment \"{part}\" does not decode to valid UTF-8"))
            })
        };
        let is_http_11 = request.version == Some(1);
        let mut parsed = HttpRequest {
            method: request.method.unwrap_or_default().to_string(),
            path: path.split('/').filter(|part| !part.is_empty()).map(decode).collect::<Result<_, _>>()?,
            has_trailing_slash: path.ends_with('/'),
            query: form_urlencoded::parse(query.as_bytes()).into_owned().collect(),
            headers: request.headers.iter().map(|header| (header.name.to_string(), header.value.to_vec())).collect(),
            body: Vec::new(),
            unread_body: None,
            awaits_continue: false,
            stores_files: self.stores_files,
            stores_presentations: self.stores_presentations,
            is_tls: self.is_tls,
            is_modern: is_http_11,
            stays: is_http_11,
        };
        parsed.stays = if is_http_11 {
            !parsed.header_contains("Connection", "close")
        } else {
            parsed.header_contains("Connection", "keep-alive")
        };
        resolve_host(&mut parsed, absolute.map(|(authority, _)| authority))?;
        let body = body_of(&parsed, length)?;
        Ok(Some(Head { request: parsed, body }))
    }
}

/// Validates the `Host` header. The `authority` of an absolute URL replaces it (RFC 9112, section 3.2).
fn resolve_host(request: &mut HttpRequest, authority: Option<&str>) -> Result<(), HttpError> {
    let mut hosts = request.headers.iter_mut().filter(|(name, _)| name.eq_ignore_ascii_case("Host"));
    let Some((_, host)) = hosts.next() else { return Ok(()) };
    if hosts.next().is_some() {
        return Err(HttpError::new(400, "bad_host", "the request has more than one Host header"));
    }
    if let Some(authority) = authority {
        *host = authority.into();
    }
    if host.trim_ascii().iter().any(|byte| byte.is_ascii_whitespace() || b"/\\?#@\"<>".contains(byte)) {
        return Err(HttpError::new(400, "bad_host", "the Host header must be a host name or address, and a port"));
    }
    Ok(())
}

/// Determines where the body ends, from `Content-Length` or `Transfer-Encoding`. Ambiguous headers are rejected to
/// prevent request smuggling.
fn body_of(request: &HttpRequest, head: usize) -> Result<Body, HttpError> {
    let ambiguous = |text: &str| HttpError::new(400, "bad_length", text);
    let all = |name: &str| -> Vec<&[u8]> {
        let found = request.headers.iter().filter(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| &**value).collect()
    };
    let (encodings, lengths) = (all("Transfer-Encoding"), all("Content-Length"));
    match (&encodings[..], &lengths[..]) {
        ([], []) => Ok(Body::Sized(head..head)),
        ([encoding], []) if request.is_modern && encoding.trim_ascii().eq_ignore_ascii_case(b"chunked") => {
            Ok(match streamed_above(request) {
                Some(0) => Body::Unread(BodyStream::ChunkSize, head),
                above => Body::Chunked(ChunkedBody::starting_at(head), above),
            })
        }
        ([], [length]) => {
            let length = length.trim_ascii();
            let digits = std::str::from_utf8(length).ok().filter(|text| text.bytes().all(|byte| byte.is_ascii_digit()));
            let digits = digits.filter(|text| !text.is_empty());
            let digits = digits.ok_or_else(|| ambiguous("Content-Length must be a number"))?;
            // Treat a length that overflows `usize` as too large.
            let length = digits.parse().unwrap_or(usize::MAX);
            match length {
                _ if streamed_above(request).is_some_and(|above| length > above) => {
                    Ok(Body::Unread(BodyStream::Sized(length), head))
                }
                ..=limits::HTTP_BODY_BYTES_MAX => Ok(Body::Sized(head..head + length)),
                _ => Err(too_long(limits::HTTP_BODY_BYTES_MAX)),
            }
        }
        ([], _) => Err(ambiguous("the request has more than one Content-Length")),
        (_, []) => Err(HttpError::new(501, "unknown_encoding", "only chunked Transfer-Encoding is supported")),
        _ => Err(ambiguous("the request has both Content-Length and Transfer-Encoding")),
    }
}

/// Returns the size above which the body is left in the input, or `None` if it must be buffered.
fn streamed_above(request: &HttpRequest) -> Option<usize> {
    if !matches!(&*request.method, "POST" | "PUT") {
        return None;
    }
    if matches!(&request.path[..], [first, _, _] if first == "hooks") {
        return Some(limits::HTTP_BODY_BYTES_MAX);
    }
    // A signature authenticates a request only once its whole body is known.
    let may_be_file = request.stores_files && request.header(admission::SIGNATURE).is_none();
    (may_be_file && matches!(route(request), Ok(Route::Publish(..)))).then(|| publish::text_bytes_max(request))
}

fn head_too_large(text: &str) -> HttpError {
    HttpError::new(431, "head_too_long", text)
}

impl Body {
    /// Returns true if the client should be invited to send the body now.
    fn is_awaited(&self, bytes: &[u8]) -> bool {
        match self {
            Body::Sized(range) => bytes.len() < range.end,
            Body::Chunked(body, _) => !body.has_started(bytes),
            Body::Unread(..) => false,
        }
    }

    /// Returns the end offset of the request once it is complete.
    fn read(&mut self, bytes: &[u8]) -> Result<Option<usize>, HttpError> {
        match self {
            Body::Sized(range) => Ok((bytes.len() >= range.end).then_some(range.end)),
            Body::Chunked(body, above) => match body.read(bytes, above.unwrap_or(limits::HTTP_BODY_BYTES_MAX))? {
                ChunkedProgress::Incomplete => Ok(None),
                ChunkedProgress::Complete(end) => Ok(Some(end)),
                ChunkedProgress::TooLong if above.is_some() => {
                    let start = body.start;
                    *self = Body::Unread(BodyStream::ChunkSize, start);
                    Ok(Some(start))
                }
                ChunkedProgress::TooLong => Err(too_long(limits::HTTP_BODY_BYTES_MAX)),
            },
            Body::Unread(_, start) => Ok(Some(*start)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    fn parse_complete(text: &str) -> Result<(HttpRequest, usize), u16> {
        match HttpParser::default().read(text.as_bytes()) {
            Ok(ParseResult::Complete(request, used)) => Ok((request, used)),
            Ok(other) => panic!("{other:?}"),
            Err(rejection) => Err(rejection.status),
        }
    }

    #[test]
    fn parses_a_request() {
        let text = "PUT /o%20ps//x?a=1+2&b=%C3%A9 HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhelloGET / ";
        let (request, used) = parse_complete(text).unwrap();
        assert_eq!((request.method.as_str(), used), ("PUT", text.len() - 6));
        assert_eq!(request.path, ["o ps", "x"]);
        assert_eq!(request.query, [("a".to_string(), "1 2".to_string()), ("b".to_string(), "é".to_string())]);
        assert_eq!((&*request.body, request.header("host")), (&b"hello"[..], Some("x".to_string())));
        assert!(request.stays);
        assert!(!parse_complete("GET / HTTP/1.0\r\n\r\n").unwrap().0.stays);
        assert!(!parse_complete("GET / HTTP/1.1\r\nConnection: Close\r\n\r\n").unwrap().0.stays);
        assert_eq!(parse_complete("GET http://x:1/ops?a HTTP/1.1\r\n\r\n").unwrap().0.path, ["ops"]);
    }

    #[test]
    fn reassembles_a_chunked_body_from_arbitrary_splits() {
        let text = "POST /ops HTTP/1.1\r\ntransfer-encoding: Chunked\r\n\r\n5;x=y\r\nhello\r\n1\r\n \r\n006\r\nworld!\r\n0\r\nA: b\r\n\r\n";
        let mut rng = Rng::new(1);
        for _ in 0..200 {
            let (mut parser, mut end) = (HttpParser::default(), 0);
            loop {
                end = (end + 1 + rng.below(20) as usize).min(text.len());
                match parser.read(&text.as_bytes()[..end]).unwrap() {
                    ParseResult::Complete(request, used) => {
                        assert_eq!((&*request.body, used), (&b"hello world!"[..], text.len()));
                        break;
                    }
                    _ => assert!(end < text.len()),
                }
            }
        }
    }

    #[test]
    fn a_message_may_arrive_one_byte_per_chunk() {
        let post = |chunks: &str| format!("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n{chunks}0\r\n\r\n");
        let (request, _) = parse_complete(&post(&"1\r\nx\r\n".repeat(limits::MESSAGE_BYTES_DEFAULT))).unwrap();
        assert_eq!(request.body, vec![b'x'; limits::MESSAGE_BYTES_DEFAULT]);
        let padded = format!("1;{}\r\nx\r\n", "e".repeat(1000)).repeat(1000);
        for chunks in ["1\r\nx\r\n".repeat(limits::HTTP_CHUNKS_MAX + 1), padded] {
            let error = HttpParser::default().read(post(&chunks).as_bytes()).unwrap_err();
            assert!(error.status == 413 && error.text.contains("larger chunks"), "{error:?}");
        }
    }

    #[test]
    fn the_host_is_unambiguous() {
        for hosts in ["Host: a\r\nhost: a", "Host: a b", "Host: evil.example/.local"] {
            assert_eq!(parse_complete(&format!("GET / HTTP/1.1\r\n{hosts}\r\n\r\n")).unwrap_err(), 400, "{hosts}");
        }
        let (request, _) = parse_complete("GET http://a:1/ops HTTP/1.1\r\nHost: b\r\n\r\n").unwrap();
        assert_eq!(request.header("Host").unwrap(), "a:1");
        assert_eq!(parse_complete("GET /ops/a://b HTTP/1.1\r\n\r\n").unwrap().0.path, ["ops", "a:", "b"]);
    }

    #[test]
    fn rejects_ambiguous_framing() {
        let with = |headers: &str| parse_complete(&format!("POST /ops HTTP/1.1\r\n{headers}\r\n0\r\n\r\n")).map(|_| ());
        for (headers, status) in [
            ("Content-Length: 5\r\nContent-Length: 5\r\n", 400),
            ("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n", 400),
            ("Content-Length: +5\r\n", 400),
            ("Content-Length: 5, 5\r\n", 400),
            ("Content-Length: \r\n", 400),
            ("Content-Length: 99999999999999999999999\r\n", 413),
            ("Transfer-Encoding: gzip, chunked\r\n", 501),
            ("Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n", 501),
        ] {
            assert_eq!(with(headers), Err(status), "{headers}");
        }
        assert_eq!(with("Transfer-Encoding: chunked\r\n"), Ok(()));
        assert_eq!(
            parse_complete("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello0\r\n\r\n").unwrap_err(),
            400
        );
        assert_eq!(parse_complete("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n").unwrap_err(), 400);
    }

    #[test]
    fn rejects_oversized_requests() {
        let long = format!("GET / HTTP/1.1\r\nX: {}", "x".repeat(limits::HTTP_HEAD_BYTES_MAX));
        assert_eq!(parse_complete(&long).unwrap_err(), 431);
        assert_eq!(parse_complete(&format!("{long}\r\n\r\n")).unwrap_err(), 431);
        let many = format!("GET / HTTP/1.1\r\n{}\r\n", "X: y\r\n".repeat(limits::HTTP_HEADERS_MAX + 1));
        assert_eq!(parse_complete(&many).unwrap_err(), 431);
        let chunks = "1\r\nx\r\n".repeat(limits::HTTP_CHUNKS_MAX + 1);
        assert_eq!(
            parse_complete(&format!("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n{chunks}")).unwrap_err(),
            413
        );
        assert_eq!(parse_complete("\u{1}\u{2}\u{3}\r\n\r\n").unwrap_err(), 400);
    }

    #[test]
    fn sends_100_continue_once() {
        let head = "POST /ops HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n";
        assert_eq!(HttpParser::default().read(head.replace("1.1", "1.0").as_bytes()), Ok(ParseResult::Incomplete));
        let mut parser = HttpParser::default();
        assert_eq!(parser.read(head.as_bytes()), Ok(ParseResult::ExpectsContinue));
        assert_eq!(parser.read(head.as_bytes()), Ok(ParseResult::Incomplete));
        assert!(matches!(parser.read(format!("{head}hi").as_bytes()), Ok(ParseResult::Complete(..))));
        assert!(matches!(HttpParser::default().read(format!("{head}hi").as_bytes()), Ok(ParseResult::Complete(..))));
    }
}
