//! Tests of a proxy session against a fake node.

use super::*;
use crate::model::{AuthMode, FileRequest, FileResponse, Notice, SequencedOperation};
use crate::types::{Blob, FileId, Lamport, Position, Seq, SessionId};

const REQUESTER: ConnId = ConnId(9);
const FILE: FileId = FileId(40);

/// A proxy session and a fake node, which acknowledges operations only if `acknowledges` is set.
struct ProxyFixture {
    proxy: ProxySession,
    conns: u64,
    acknowledges: bool,
    /// The sequence number and text of every operation sent to the node.
    operations: Vec<(u64, String)>,
    responses: Vec<Response>,
    /// The errors with which to reject upcoming requests. The flag is `true` for an open and `false` for an
    /// operation.
    rejections: VecDeque<(bool, ErrorCode)>,
    /// The names under which sessions were opened.
    names: Vec<String>,
    /// The file requests, which the node does not answer by itself, with their ids.
    file_requests: Vec<(u64, FileRequest)>,
}

impl ProxyFixture {
    fn run(&mut self, now: Tick) {
        while let Some(action) = self.proxy.poll() {
            let response = match action {
                ProxyAction::Connect(_) => {
                    self.conns += 1;
                    self.proxy.connected(now, ConnId(self.conns));
                    let server = crate::types::ServerId::new("s1").unwrap();
                    let (cluster, servers) = ("c".to_string(), Vec::new());
                    let leader = Some(server);
                    let auth = Some(AuthMode::Closed);
                    Response::Welcome { cluster, server, servers, leader, quorum: true, message_bytes_max: 100, auth }
                }
                ProxyAction::Ask(_, Request::Lookup { id, .. }) => Response::Room { id, room: None, fresh: true },
                ProxyAction::Ask(_, Request::Open { .. }) if self.next_rejection(true).is_some() => {
                    let code = self.rejections.pop_front().unwrap().1;
                    Response::OpenRefused { code, text: String::new() }
                }
                ProxyAction::Ask(_, Request::Open { name, .. }) => {
                    self.names.push(name.clone());
                    Response::Opened { session: SessionId(5), last: ClientSeq(0), name }
                }
                ProxyAction::Ask(_, Request::Attach { session, .. }) => {
                    Response::Opened { session, last: ClientSeq(0), name: "web".to_string() }
                }
                ProxyAction::Ask(_, Request::Act(SequencedOperation { head, act: operation, .. })) => {
                    let (room, seq) = (RoomId(7), head.seq);
                    let rejection = self.next_rejection(false);
                    let (text, outcome) = match operation {
                        _ if rejection.is_some() => {
                            self.rejections.pop_front();
                            (String::new(), Outcome::Refused(rejection.unwrap()))
                        }
                        Operation::Create { .. } => {
                            let (name, topic, position) = ("ops".into(), "".into(), Position(1));
                            ("create".to_string(), Outcome::Room { room, name, topic, position, created: true })
                        }
                        Operation::Post { text, .. } => {
                            let (position, lamport) = (Position(2), Lamport(3));
                            (text.into_owned(), Outcome::Posted { room, seq: Seq(1), position, lamport, time_ms: 4 })
                        }
                        Operation::ReserveFile { .. } => {
                            ("reserve".to_string(), Outcome::Reserved { file: FILE, size_max: 9 })
                        }
                        Operation::PostFile { attachment, .. } => (attachment.name, Outcome::Refused(ErrorCode::Muted)),
                        Operation::CancelFile { file: FILE } => ("cancel".to_string(), Outcome::Done),
                        other => panic!("{other:?}"),
                    };
                    self.operations.push((seq.0, text));
                    if !self.acknowledges {
                        continue;
                    }
                    Response::Acks(vec![Ack { seq, outcome }])
                }
                ProxyAction::Ask(_, Request::Ping { id }) => Response::Pong { id },
                ProxyAction::Ask(_, Request::File { id, request }) => {
                    self.file_requests.push((id, request));
                    continue;
                }
                ProxyAction::Ask(_, other) => panic!("{other:?}"),
                ProxyAction::Disconnect(_) => continue,
                ProxyAction::Tell(REQUESTER, response) => {
                    self.responses.push(response);
                    continue;
                }
                ProxyAction::Tell(other, _) => panic!("{other:?}"),
            };
            self.proxy.on_response(now, response);
        }
    }
}

impl ProxyFixture {
    fn new(acknowledges: bool, rejections: &[(bool, ErrorCode)]) -> ProxyFixture {
        let proxy = ProxySession::new("web", KeySecret::default(), Origin(0), [2; 16], 1);
        let (operations, responses, names, rejections) =
            (Vec::new(), Vec::new(), Vec::new(), rejections.iter().copied().collect());
        ProxyFixture {
            proxy,
            conns: 0,
            acknowledges,
            operations,
            responses,
            rejections,
            names,
            file_requests: Vec::new(),
        }
    }

    fn next_rejection(&self, open: bool) -> Option<ErrorCode> {
        self.rejections.front().filter(|(is_open, _)| *is_open == open).map(|(_, code)| *code)
    }

    fn post(&mut self, text: &'static str) {
        self.proxy.post_or_submit(Tick(0), REQUESTER, message(text).into());
        self.run(Tick(0));
    }

    /// Returns the outcome of the last message.
    fn outcome(&self) -> Option<&Outcome> {
        match self.responses.last() {
            Some(Response::Acks(acks)) => Some(&acks[0].outcome),
            _ => None,
        }
    }
}

fn posted(acknowledges: bool) -> ProxyFixture {
    let mut fixture = ProxyFixture::new(acknowledges, &[]);
    fixture.post("hello");
    fixture
}

#[test]
fn picks_another_name_if_a_user_has_taken_its_own() {
    let mut fixture = ProxyFixture::new(true, &[(true, ErrorCode::NameTaken)]);
    fixture.post("hello");
    assert!(
        matches!(fixture.outcome(), Some(Outcome::Posted { .. })) && fixture.responses.len() == 1,
        "{:?}",
        fixture.responses
    );
    assert_eq!(fixture.names, ["web+"]);
    // A user takes the name while the session is cut off for a long time.
    fixture.rejections.push_back((false, ErrorCode::NameTaken));
    fixture.post("two");
    assert_eq!(fixture.outcome(), Some(&Outcome::Refused(ErrorCode::NameTaken)), "the client must resend");
    fixture.post("two");
    assert!(matches!(fixture.outcome(), Some(Outcome::Posted { .. })), "{:?}", fixture.responses);
    assert_eq!(fixture.names, ["web+", "web++"]);
}

#[test]
fn retries_a_rejected_open_at_the_next_message() {
    let mut fixture = ProxyFixture::new(true, &[(true, ErrorCode::SessionsFull)]);
    fixture.post("hello");
    assert!(
        matches!(&fixture.responses[..], [Response::Refused { code: ErrorCode::Busy, .. }]),
        "{:?}",
        fixture.responses
    );
    fixture.post("hello");
    assert!(matches!(fixture.outcome(), Some(Outcome::Posted { .. })), "{:?}", fixture.responses);
}

#[test]
fn acknowledges_a_message_once_it_is_stored() {
    let fixture = posted(true);
    assert_eq!(fixture.operations, [(1, "create".to_string()), (2, "hello".to_string())]);
    assert!(
        matches!(&fixture.responses[..], [Response::Acks(acks)] if matches!(acks[0].outcome, Outcome::Posted { .. }))
    );
}

#[test]
fn resends_with_the_same_sequence_number() {
    let mut fixture = posted(false);
    fixture.acknowledges = true;
    fixture.proxy.on_response(Tick(5), Response::Resend { from: ClientSeq(1) });
    fixture.run(Tick(5));
    let numbers: Vec<u64> = fixture.operations.iter().map(|(seq, _)| *seq).collect();
    assert_eq!(numbers, [1, 1, 2], "the create is sent twice with the same number");
    assert_eq!(fixture.responses.len(), 1);
}

#[test]
fn reports_a_timeout_once() {
    let mut fixture = posted(false);
    let mut now = Tick(0);
    while fixture.responses.is_empty() {
        now = fixture.proxy.deadline().expect("a client is waiting").max(Tick(now.0 + 1));
        fixture.proxy.timer(now);
        fixture.run(now);
    }
    assert!(now <= Tick(0).after(limits::PROXY_TIMEOUT), "{now:?}");
    assert!(
        matches!(&fixture.responses[..], [Response::Refused { code: ErrorCode::Busy, .. }]),
        "{:?}",
        fixture.responses
    );
}

fn message(text: &'static str) -> ProxyMessage {
    let notice = Notice { text: text.into(), ..Notice::default() };
    ProxyMessage {
        report: None,
        author: "web",
        room: "ops".to_string(),
        notice,
        dedup: None,
        key: KeySecret::default(),
        origin: Origin(0),
    }
}

impl ProxyFixture {
    /// Returns a fixture whose client has started an upload, and sent the bytes `ab` and `c`.
    fn uploading() -> ProxyFixture {
        let mut fixture = ProxyFixture::new(true, &[]);
        fixture.upload(UploadStep::Start(Box::new(message("").into()), NewFile { name: String::new(), size: None }));
        assert!(matches!(fixture.outcome(), Some(Outcome::Reserved { .. })), "{:?}", fixture.responses);
        fixture.upload(UploadStep::Write(Blob::new(b"ab")));
        fixture.upload(UploadStep::Write(Blob::new(b"c")));
        fixture
    }

    fn upload(&mut self, step: UploadStep) {
        self.proxy.upload(Tick(0), REQUESTER, step);
        self.run(Tick(0));
    }

    fn answer_file_request(&mut self, response: FileResponse) {
        self.proxy.on_response(Tick(0), Response::File { id: self.file_requests[0].0, response: response.into() });
        self.run(Tick(0));
    }

    /// Runs the timers until `is_done`, and returns the time.
    fn run_until(&mut self, is_done: impl Fn(&ProxyFixture) -> bool) -> Tick {
        let mut now = Tick(0);
        while !is_done(self) {
            now = self.proxy.deadline().expect("a client is waiting").max(Tick(now.0 + 1));
            self.proxy.timer(now);
            self.run(now);
        }
        now
    }

    fn operation_names(&self) -> Vec<&str> {
        self.operations.iter().map(|(_, name)| name.as_str()).collect()
    }
}

#[test]
fn an_upload_keeps_its_session_busy_without_delaying_messages() {
    let mut fixture = ProxyFixture::uploading();
    fixture.post("hello");
    assert!(matches!(fixture.outcome(), Some(Outcome::Posted { .. })) && fixture.proxy.idle_since().is_none());
    fixture.upload(UploadStep::Cancel);
    assert_eq!(fixture.operation_names(), ["create", "reserve", "hello", "cancel"]);
    assert!(fixture.proxy.idle_since().is_some());
}

#[test]
fn an_upload_continues_on_a_new_connection_and_is_cancelled_if_its_message_is_rejected() {
    let mut fixture = ProxyFixture::uploading();
    fixture.upload(UploadStep::Finish);
    fixture.answer_file_request(FileResponse::Written { offset: 2 });
    fixture.proxy.on_response(Tick(0), Response::Fatal { text: String::new() });
    fixture.run(Tick(0));
    fixture.run_until(|fixture| fixture.file_requests.len() > 3);
    let repeated: Vec<_> = fixture.file_requests[3..].iter().map(|(_, request)| request.clone()).collect();
    let write = FileRequest::Write { file: FILE, offset: 2, bytes: Blob::new(b"c") };
    assert_eq!(repeated, [write, FileRequest::Finish { file: FILE, size: 3 }]);
    let stored = Attachment { id: FILE, media_type: "image/jpeg".into(), ..Attachment::default() };
    fixture.answer_file_request(FileResponse::Stored(stored));
    assert_eq!(fixture.operation_names(), ["create", "reserve", "attachment.jpg", "cancel"]);
}

#[test]
fn an_upload_without_progress_fails_and_is_cancelled() {
    let mut fixture = ProxyFixture::uploading();
    let now = fixture.run_until(|fixture| matches!(fixture.responses.last(), Some(Response::Refused { .. })));
    assert_eq!((now, fixture.operation_names().pop()), (Tick(0).after(limits::PROXY_UPLOAD_TIMEOUT), Some("cancel")));
}

#[test]
fn a_reservation_is_cancelled_if_its_client_has_left() {
    let mut fixture = posted(true);
    let start = UploadStep::Start(Box::new(message("").into()), NewFile { name: "a".into(), size: Some(1) });
    fixture.proxy.upload(Tick(0), REQUESTER, start);
    fixture.upload(UploadStep::Cancel);
    assert_eq!((&fixture.operation_names()[2..], fixture.responses.len()), (&["reserve", "cancel"][..], 1));
}
