//! Tests of one connection that uploads or downloads a file, with the test in place of the proxy session and the node.

use core::net::Ipv4Addr;
use std::sync::Arc;

use crate::config::Secret;
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{
    Ack, Attachment, AuthMode, ErrorCode, FileRequest, FileResponse, NewFile, Outcome, Request, Response, UploadStep,
};
use crate::protocol::http::{Gate, HttpAccess, HttpError, HttpProtocol, RequestSource, Tokens};
use crate::protocol::webhooks::WebhookReader;
use crate::protocol::{ClientMessage, DecodeResult, TimeoutAction};
use crate::types::{Blob, ClientSeq, FileId, Origin};
use crate::util::rng::Rng;

const TOKEN: &str = "0123456789abcdef";

struct StoresFiles;

impl Gate for StoresFiles {
    fn admit(&mut self, _: &RequestSource) -> Result<(), HttpError> {
        Ok(())
    }
    fn requires_host(&self) -> bool {
        false
    }
    fn stores_files(&self) -> bool {
        true
    }
    fn token_rejected(&mut self, _: Origin) {}
    fn begin_upload(&mut self, _: WebhookReader, _: (Origin, bool), _: u64) -> Result<(), HttpError> {
        panic!("a file is not a webhook")
    }
    fn continue_upload(&mut self, _: usize, _: u64) -> Option<&mut WebhookReader> {
        None
    }
    fn end_upload(&mut self) -> Option<WebhookReader> {
        None
    }
}

struct Connection {
    http: HttpProtocol,
    input: Vec<u8>,
    output: Vec<u8>,
    steps: Vec<UploadStep>,
    messages: Vec<ClientMessage<'static>>,
}

impl Connection {
    fn new(auth: AuthMode, head: &str) -> Connection {
        let access = HttpAccess { tokens: Tokens(vec![Secret(TOKEN.into())]), ..HttpAccess::default() };
        let http = HttpProtocol::new(Arc::new(access), (Ipv4Addr::LOCALHOST.into(), Origin(0)), auth);
        let mut connection = Connection { http, input: vec![], output: vec![], steps: vec![], messages: vec![] };
        connection.send(format!("{head}\r\n\r\n").as_bytes());
        connection
    }

    fn send(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
        while (!self.input.is_empty() || self.http.has_pending())
            && let DecodeResult::Complete(message, used) =
                self.http.next_gated(&self.input, 0, &mut StoresFiles, &mut self.output)
        {
            match message {
                Some(ClientMessage::Ask(request)) => self.messages.push(ClientMessage::Ask(request)),
                Some(ClientMessage::Post(message)) => self.messages.push(ClientMessage::Post(message)),
                _ => {}
            }
            self.input.drain(..used);
            self.steps.extend(self.http.take_upload_steps());
        }
    }

    fn respond(&mut self, response: &Response) {
        self.http.write_response(response, &mut self.output);
        self.send(b"");
    }

    fn respond_with(&mut self, response: FileResponse) {
        self.respond(&Response::File { id: 0, response: response.into() });
    }

    fn reserve(&mut self) {
        let outcome = Outcome::Reserved { file: FileId(7), size_max: u64::MAX };
        self.respond(&Response::Acks(vec![Ack { seq: ClientSeq(1), outcome }]));
    }

    fn written(&self) -> Vec<u8> {
        let writes = self.steps.iter().map(|step| if let UploadStep::Write(bytes) = step { &bytes[..] } else { &[] });
        writes.collect::<Vec<_>>().concat()
    }

    fn text(&self) -> String {
        String::from_utf8_lossy(&self.output).into_owned()
    }
}

#[test]
fn the_body_is_invited_and_read_only_after_the_reservation() {
    for length in ["Content-Length: 2", "Transfer-Encoding: chunked"] {
        let head = format!("PUT /ops?f=a HTTP/1.1\r\nExpect: 100-continue\r\n{length}");
        let mut connection = Connection::new(AuthMode::Open, &head);
        connection.send(b"1");
        assert!(matches!(&connection.steps[..], [UploadStep::Start(..)]));
        assert_eq!((connection.text().as_str(), connection.input.len()), ("", 1));
        connection.reserve();
        assert_eq!(connection.text(), "HTTP/1.1 100 Continue\r\n\r\n");

        let rejected = Connection::new(AuthMode::Closed, &head);
        assert!(rejected.text().starts_with("HTTP/1.1 401 ") && rejected.steps.is_empty());
    }
}

#[test]
fn an_unverified_signature_starts_no_upload() {
    let head = format!("PUT /ops?f=a HTTP/1.1\r\nContent-Length: 1\r\nX-Hub-Signature-256: sha256={}", "0".repeat(64));
    let mut connection = Connection::new(AuthMode::Closed, &head);
    connection.send(b"x");
    assert!(connection.text().starts_with("HTTP/1.1 401 ") && connection.steps.is_empty());
}

#[test]
fn a_body_is_passed_on_in_whole_pieces_within_the_window() {
    let mut rng = Rng::new(1);
    for (target, is_chunked) in [("/ops?f=a", false), ("/ops?f=a", true), ("/ops", false), ("/ops", true)] {
        let file = b"0123456789\n".repeat(300_000);
        let (mut body, mut rest) = (Vec::new(), &file[..]);
        while is_chunked && !rest.is_empty() {
            let chunk = rest.split_off(..rest.len().min(1 + rng.below(400_000) as usize)).unwrap();
            body.extend([format!("{:x}\r\n", chunk.len()).as_bytes(), chunk, b"\r\n"].concat());
        }
        body.extend_from_slice(if is_chunked { b"0\r\n\r\n" } else { &file });
        let length =
            if is_chunked { "Transfer-Encoding: chunked".into() } else { format!("Content-Length: {}", file.len()) };
        let mut connection = Connection::new(AuthMode::Open, &format!("PUT {target} HTTP/1.1\r\n{length}"));
        let mut reads = body.chunks(60_001);
        while connection.steps.is_empty() {
            connection.send(reads.next().unwrap());
        }
        connection.reserve();
        reads.for_each(|read| connection.send(read));
        let passed = connection.written().len() as u64;
        assert!(passed <= limits::FILE_WINDOW_BYTES && !connection.input.is_empty(), "{passed}");
        connection.respond_with(FileResponse::Written { offset: passed });
        assert!(connection.written() == file && connection.input.is_empty());
        assert_eq!(connection.steps.len(), 2 + file.len().div_ceil(FILE_PIECE_BYTES as usize));
        assert_eq!(connection.steps.last(), Some(&UploadStep::Finish));
    }
}

#[test]
fn a_body_is_a_file_if_it_is_named_binary_or_too_long() {
    let file = |target: &str, body: &[u8]| {
        let head = format!("POST {target} HTTP/1.1\r\nContent-Length: {}", body.len());
        let mut connection = Connection::new(AuthMode::Open, &head);
        connection.send(body);
        match (&connection.steps[..], &connection.messages[..]) {
            ([UploadStep::Start(message, file)], []) => Some((message.notice.text.to_string(), file.clone())),
            ([], [ClientMessage::Post(_)]) => None,
            other => panic!("{other:?}"),
        }
    };
    let expected = |text: &str, name: &str, size: usize| {
        Some((text.to_string(), NewFile { name: name.to_string(), size: Some(size as u64) }))
    };
    let longest = limits::MESSAGE_BYTES_DEFAULT;
    assert_eq!(file("/ops?f=a+b&m=hi", b"text"), expected("hi", "a b", 4));
    assert_eq!(file("/ops?f=a", b""), expected("", "a", 0));
    assert_eq!(file("/ops?m=hi", b"\xff\xd8\0"), expected("hi", "", 3));
    assert_eq!(file("/ops", &vec![b'x'; longest + 1]), expected("", "", longest + 1));
    let colored = "\u{1b}[31mx".repeat(longest / 2);
    for text in [&b""[..], b"Gr\xf6\xdfe", &vec![b'x'; longest], colored.as_bytes()] {
        assert_eq!(file("/ops", text), None);
    }
    assert_eq!(file("/ops?f=a&attach=http://a/b", b"text"), None);
}

#[test]
fn only_the_clients_delays_count_toward_the_minimum_rate() {
    let ticks_until_timeout = |is_reserved: bool, bytes_per_tick: usize| {
        let mut connection = Connection::new(AuthMode::Open, "PUT /ops?f=a HTTP/1.1\r\nContent-Length: 99999999");
        if is_reserved {
            connection.reserve();
        }
        (1..60).find(|_| {
            connection.send(&vec![0; bytes_per_tick]);
            connection.http.keepalive_tick(0, &mut connection.output);
            connection.text().starts_with("HTTP/1.1 408 ") && connection.http.is_finished()
        })
    };
    assert_eq!([0, 10_240, 20_480].map(|bytes| ticks_until_timeout(true, bytes)), [Some(13), Some(24), None]);
    assert_eq!(ticks_until_timeout(false, 0), None);
}

#[test]
fn a_revoked_cluster_token_ends_its_transfers() {
    for request in ["PUT /ops?f=a HTTP/1.1\r\nContent-Length: 9", "GET /api/v1/files/7 HTTP/1.1"] {
        let mut connection = Connection::new(AuthMode::Closed, &format!("{request}\r\nAuthorization: Bearer {TOKEN}"));
        assert!(connection.http.reconfigure(Arc::default(), AuthMode::Closed).is_err(), "{request}");
    }
}

#[test]
fn rejections_have_the_status_that_tells_whether_to_retry() {
    use ErrorCode::{FileDiskFull, FileQuotaExceeded, FileTooLarge, FilesFull, TooManyUploads};
    for (code, status) in
        [(FileTooLarge, 413), (FileQuotaExceeded, 413), (FilesFull, 413), (FileDiskFull, 507), (TooManyUploads, 503)]
    {
        let mut connection = Connection::new(AuthMode::Open, "PUT /ops?f=a HTTP/1.1\r\nContent-Length: 9");
        connection.respond(&Response::Refused { id: 0, code, text: "why".into() });
        let text = connection.text();
        assert!(text.starts_with(&format!("HTTP/1.1 {status} ")) && text.contains("why"), "{text}");
        assert!(connection.http.is_finished() && connection.http.linger_timeout() == limits::UPLOAD_LINGER_TIMEOUT);
    }
}

fn download(name: &str, media_type: &str) -> Connection {
    let mut connection = Connection::new(AuthMode::Open, "GET /api/v1/files/7 HTTP/1.1");
    let (name, media_type) = (name.to_string(), media_type.to_string());
    connection.respond_with(FileResponse::Info(Attachment { name, media_type, size: 4, ..Attachment::default() }));
    connection
}

#[test]
fn a_failed_download_gets_an_error_status_or_stays_short() {
    let unavailable = Response::Refused { id: 0, code: ErrorCode::FileUnavailable, text: String::new() };
    let mut connection = download("a", "");
    connection.respond(&unavailable);
    assert!(connection.text().starts_with("HTTP/1.1 503 "));

    let mut connection = download("a", "");
    connection.respond_with(FileResponse::Data { offset: 0, bytes: Blob::new(b"abc") });
    let request = FileRequest::Read { file: FileId(7), offset: 3, length: 1 };
    assert_eq!(connection.messages.last(), Some(&ClientMessage::Ask(Request::File { id: 0, request })));
    assert!(connection.http.awaits_client() && matches!(connection.http.on_timeout(), TimeoutAction::End(_)));
    connection.respond(&unavailable);
    let text = connection.text();
    assert!(text.contains("Content-Length: 4\r\n") && text.ends_with("\r\n\r\nabc") && connection.http.is_finished());
}

#[test]
fn no_name_or_type_makes_a_file_active_or_adds_a_header() {
    for media_type in ["text/html", "image/svg+xml", "application/pdf", "text/xml", "image/png\r\nA: b"] {
        let mut connection = download("a\"\r\nA: b;日", media_type);
        connection.respond_with(FileResponse::Data { offset: 0, bytes: Blob::new(b"abcd") });
        let text = connection.text();
        let name = r#"filename="a___A: b__"; filename*=UTF-8''a%22%0D%0AA%3A%20b%3B%E6%97%A5"#;
        let headers = format!("Content-Type: application/octet-stream\r\nContent-Disposition: attachment; {name}\r\n");
        assert!(text.contains(&headers) && connection.http.is_idle(), "{text}");
    }
}

#[test]
fn a_part_of_a_file_is_not_stored_as_the_file() {
    for (range, is_accepted) in
        [("bytes 2-3/4", false), ("bytes 0-1/4", false), ("bytes 0-1/*", false), ("bytes 0-1/2", true)]
    {
        let head = format!("PUT /ops?f=a HTTP/1.1\r\nContent-Length: 2\r\nContent-Range: {range}");
        let connection = Connection::new(AuthMode::Open, &head);
        assert_eq!(connection.steps.len(), usize::from(is_accepted), "{range}");
        assert_eq!(connection.text().starts_with("HTTP/1.1 400 "), !is_accepted, "{range}");
    }
}

#[test]
fn a_download_needs_a_strong_match_of_if_match() {
    let tag = format!("\"7-{}\"", "0".repeat(24));
    for (conditions, status) in [
        (format!("If-Match: \"a\", {tag}"), "200"),
        (format!("If-Match: \"a\"\r\nIf-Match: {tag}"), "200"),
        ("If-Match: *".to_string(), "200"),
        (format!("If-Match: {tag}\r\nIf-None-Match: {tag}"), "304"),
        (format!("If-Match: W/{tag}"), "412"),
        (format!("If-Match: \"a\"\r\nIf-None-Match: {tag}"), "412"),
    ] {
        let mut connection = Connection::new(AuthMode::Open, &format!("HEAD /api/v1/files/7 HTTP/1.1\r\n{conditions}"));
        connection.respond_with(FileResponse::Info(Attachment { id: FileId(7), size: 3, ..Attachment::default() }));
        assert_eq!(connection.text().split(' ').nth(1), Some(status), "{conditions}");
    }
}

#[test]
fn file_urls_start_with_the_address_that_the_client_used() {
    let (public, direct) = ("https://www.example.org/chat", "http://10.0.0.1:8010");
    for (headers, expected) in [
        (&[("Host", "10.0.0.1:8010")][..], direct),
        (&[("Host", "www.example.org:8010")], "http://www.example.org:8010"),
        (&[("Host", "www.example.org")], public),
        (&[("Host", "10.0.0.1:8010"), ("X-Forwarded-For", "192.0.2.7")], public),
        (&[("Host", "10.0.0.1:8010"), ("X-Forwarded-Proto", "https")], public),
        (&[("Host", "a\"b")], public),
        (&[], public),
    ] {
        let headers = headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect();
        let request = super::HttpRequest { headers, is_modern: true, ..Default::default() };
        let base_url = super::base_url(&request, format!("{public}/").parse().ok().as_ref());
        assert_eq!(base_url.as_deref(), Some(expected), "{request:?}");
    }
}
