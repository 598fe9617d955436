//! The client side of a connection. It records the requests that it sends, and converts responses into `Read`s for the
//! checker.
//!
//! The client library is not used here, because the workload needs to reuse request ids and pipeline conflicting
//! requests, which the library never does.

use std::collections::BTreeMap;

use syncnet::model::{
    AccountRequest, AuthMode, FileRequest, Operation, OperationHeader, Request, RoomEvent, SequencedOperation,
};
use syncnet::protocol::native::encode_request;
use syncnet::types::{ClientSeq, FileId, Lamport, LogIndex, RoomId};

use super::codecs::{self, Decoded, Session};
use super::model::{Context, Credential, KeyNumber};
use super::reads::{Disclosure, Read};
use super::requests::{Requests, Sender, SentText, Target};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Native,
    WebSocket,
    Http,
}

/// Pending requests that share a request id. They are dropped once all of them have received a response.
#[derive(Default)]
struct Pending {
    requests: Vec<(LogIndex, Request)>,
    responses: usize,
    /// The server's time when the first request was sent.
    sent_ms: Option<u64>,
}

pub struct Client {
    pub protocol: Protocol,
    pub sender: Sender,
    /// The key that the client uses to open its session, together with `secret`.
    pub key: KeyNumber,
    pub secret: [u8; 16],
    pub session: Option<Session>,
    pub has_session_failed: bool,
    /// Whether it has presented a credential for the connection itself, before its first request.
    pub is_identified: bool,
    /// Whether its only request is a download over HTTP.
    pub is_download: bool,
    /// The server's time at the client's latest step.
    pub time_ms: u64,
    /// Bytes that the server has not consumed yet.
    pub sent: Vec<u8>,
    pending: BTreeMap<u64, Pending>,
    /// All requests with an id since it was first used for a stream, whose responses cannot be counted.
    streams: BTreeMap<u64, Vec<(LogIndex, Request)>>,
    histories: BTreeMap<RoomId, Vec<RoomEvent<'static>>>,
}

impl Client {
    pub fn new(protocol: Protocol, sender: Sender, key: KeyNumber, secret: [u8; 16]) -> Client {
        let mut sent = Vec::new();
        match protocol {
            Protocol::Native => encode_request(&Request::Hello { agent: "simulator".to_string() }, &mut sent),
            Protocol::WebSocket => {
                sent =
                    format!("GET /api/v1/chat HTTP/1.1\r\nHost: localhost\r\n{}\r\n", codecs::UPGRADE_HEADERS).into();
            }
            Protocol::Http => {}
        }
        let (pending, streams, histories) = Default::default();
        Client {
            protocol,
            sender,
            key,
            secret,
            session: None,
            has_session_failed: false,
            is_identified: false,
            is_download: false,
            time_ms: 0,
            sent,
            pending,
            streams,
            histories,
        }
    }

    pub fn present(&mut self, credential: Credential) {
        if !self.sender.credentials.contains(&credential) {
            self.sender.credentials.push(credential);
        }
    }

    /// Sends a request. Returns false if the client's protocol does not support the request.
    pub fn send(&mut self, request: &Request) -> bool {
        if self.protocol == Protocol::Native {
            encode_request(request, &mut self.sent);
            return true;
        }
        codecs::encode_websocket(request).map(|frame| self.sent.extend(frame)).is_some()
    }

    /// Sends a request and records it under `id`, the request id that the response will carry.
    pub fn query(&mut self, id: u64, request: Request, requests: &mut Requests) {
        if !self.send(&request) {
            return;
        }
        let mut since = self.sender.applied;
        if let Request::Account { once, ask, .. } = &request {
            if let AccountRequest::Login { key, .. } | AccountRequest::Register { key, .. } = &**ask {
                self.present(Credential::Key(key.secret.0[0]));
            }
            since = requests.record_account_request(&self.sender, *once, ask);
        }
        let is_stream = match request {
            Request::Alerts { watch, .. } | Request::AlertChunks { watch, .. } | Request::Inbox { watch, .. } => watch,
            Request::Unread { query, .. } => query.watch,
            _ => matches!(request, Request::Subscribe { .. }),
        };
        let Pending { requests: pending, sent_ms, .. } = self.pending.entry(id).or_default();
        sent_ms.get_or_insert(self.time_ms);
        let sent = (since, request);
        if is_stream || self.streams.contains_key(&id) {
            self.streams.entry(id).or_insert_with(|| pending.clone()).push(sent.clone());
        }
        pending.push(sent);
    }

    pub fn expect_download(&mut self, file: FileId) {
        self.is_download = true;
        let request = Request::File { id: 0, request: FileRequest::Info { file } };
        self.pending.entry(0).or_default().requests.push((self.sender.applied, request));
    }

    /// Sends an operation if a session is open. The author name is `user` if given, and the session's user name
    /// otherwise.
    pub fn operate(&mut self, operation: Operation<'static>, user: Option<&str>, requests: &mut Requests) {
        let Some(session) = self.session.clone() else { return };
        if let Operation::Post { room, .. }
        | Operation::Notify { room, .. }
        | Operation::Report { room, .. }
        | Operation::PostFile { room, .. }
        | Operation::Amend { room, .. } = &operation
            && let Some(text) = operation.event_kind().text()
        {
            let key = match &operation {
                Operation::Notify { notice, .. } | Operation::Report { notice, .. } => &*notice.key,
                _ => "",
            };
            let sent = SentText { sender: self.sender.clone(), target: Target::Id(*room), replacement_key: key.into() };
            requests.texts.insert(text.to_string(), sent);
        }
        if let Operation::Change { room, .. } = operation {
            requests.changing_room = Some(room);
        }
        let seq = session.last.next();
        let unacknowledged = ClientSeq(seq.0.saturating_sub(8).max(1));
        let head = OperationHeader { session: session.id, seq, unacknowledged, lamport: Lamport(0) };
        let user = user.unwrap_or(&session.name).to_string().into();
        if self.send(&Request::Act(SequencedOperation { head, user, act: operation })) {
            self.session = Some(Session { last: seq, ..session });
        }
    }

    pub fn receive(
        &mut self,
        bytes: &[u8],
        applied: (LogIndex, LogIndex),
        time_ms: u64,
        heard_auth: AuthMode,
    ) -> Vec<Read> {
        let responses = match self.protocol {
            Protocol::Native => codecs::decode_native(bytes),
            Protocol::WebSocket => codecs::decode_websocket(bytes),
            Protocol::Http if self.is_download => codecs::decode_download(bytes),
            Protocol::Http => codecs::decode_http_stream(bytes),
        };
        let context = Context { file_auth: self.sender.file_auth, time_ms };
        let mut reads = Vec::new();
        for response in responses {
            let (id, disclosures) = self.handle(response);
            let pending = self.pending.entry(id).or_default();
            reads.extend(disclosures.into_iter().map(|disclosure| {
                let (mut credentials, mut requests) = (self.sender.credentials.clone(), pending.requests.clone());
                if let Disclosure::Denial = disclosure {
                    credentials.retain(|it| {
                        !self.is_identified || !matches!(it, Credential::Anonymous | Credential::SecretProof)
                    });
                    requests = self.streams.get(&id).cloned().unwrap_or(requests);
                }
                let sent_ms = pending.sent_ms.unwrap_or(time_ms);
                Read { disclosure, credentials, context, heard_auth, applied, requests, sent_ms }
            }));
            pending.responses += 1;
            if pending.responses >= pending.requests.len() {
                self.pending.remove(&id);
            }
        }
        reads
    }

    fn handle(&mut self, response: Decoded) -> (u64, Vec<Disclosure>) {
        match response {
            Decoded::Opened(session) => self.session = Some(session),
            Decoded::SessionFailed => self.has_session_failed = true,
            Decoded::Data(id, disclosures) => return (id, disclosures),
            Decoded::Event(item) => {
                let disclosure = codecs::event_disclosure(&item, false);
                let history = self.histories.entry(item.room).or_default();
                history.truncate(item.position.0 as usize - 1);
                if item.position.0 == history.len() as u64 + 1 {
                    history.push(item);
                }
                return (0, vec![disclosure]);
            }
            Decoded::End(room) => {
                return (0, self.histories.remove(&room).map(|it| Disclosure::History(room, it)).into_iter().collect());
            }
        }
        (0, Vec::new())
    }
}
