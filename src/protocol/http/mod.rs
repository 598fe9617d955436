//! The HTTP/1.1 API for scripts, alerts and monitoring. Messages arrive in the formats of the ntfy notification service
//! or as [webhooks], and the server posts them on the client's behalf through a proxy session. Subscribers receive room
//! events through the same mechanism as all other clients.
//!
//! The `request` module parses requests, and `routes` maps them to endpoints. `publish` and `subscribe` interpret their
//! parameters. `reply` and `stream` write the responses.

pub mod assets;
mod authorizing;
mod error;
mod hosts;
mod monitoring;
mod pending;
mod publish;
mod reply;
mod request;
mod routes;
mod source;
mod stream;
mod subscribe;
mod tokens;
mod upgrade;

pub(crate) use error::HttpError;
pub use hosts::AllowedHosts;
pub(crate) use publish::AUTHOR;
pub(crate) use source::{Gate, RequestSource};
pub use stream::StreamFormat;
pub use tokens::Tokens;

use core::net::IpAddr;
use std::collections::VecDeque;
use std::sync::Arc;

use crate::client::core::proxy_session::ProxyMessage;
use crate::config::HttpTrust;
use crate::limits;
use crate::model::{AccountInfo, AccountRequest, AccountResponse, AuthMode, ErrorCode, KeySecret, Request, Response};
use crate::protocol::websocket::frame::{self, Incoming};
use crate::protocol::websocket::{WebSocketState, requests, responses};
use crate::protocol::{ClientMessage, Codec, DecodeResult, TimeoutAction, webhooks};
use crate::types::{Origin, ServerId};
use authorizing::Authorizing;
use pending::PendingResponse;
use reply::Responder;
use request::{HttpParser, HttpRequest, ParseResult};
use routes::{METHODS, Route, route};
use subscribe::HttpSubscriber;
use tokens::TokenId;

/// Access control settings and the message size limit of the HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpAccess {
    pub names: AllowedHosts,
    pub tokens: Tokens,
    pub message_bytes_max: usize,
    /// The servers' HTTP addresses, as `host:port`.
    pub servers: Vec<(ServerId, String)>,
    /// Whether the web UI is available to remote clients.
    pub has_remote_page: bool,
    pub trust: HttpTrust,
}

impl Default for HttpAccess {
    fn default() -> HttpAccess {
        let message_bytes_max = limits::MESSAGE_BYTES_DEFAULT;
        HttpAccess {
            names: AllowedHosts::default(),
            tokens: Tokens::default(),
            message_bytes_max,
            servers: Vec::new(),
            has_remote_page: false,
            trust: HttpTrust::default(),
        }
    }
}

/// The server side of an HTTP connection.
#[derive(Clone, Debug)]
pub struct HttpProtocol {
    access: Arc<HttpAccess>,
    /// The address and network of the TCP peer, which may be a proxy.
    peer: (IpAddr, Origin),
    /// The network of the client that sent the current request.
    origin: Origin,
    auth: AuthMode,
    /// The credential that authorized the current request.
    credential: Credential,
    /// Whether the node may still associate this connection with the identity from an earlier request.
    is_known_to_node: bool,
    parser: HttpParser,
    stage: HttpStage,
    /// Messages queued for the node.
    outgoing: VecDeque<ClientMessage<'static>>,
    /// Whether the deadline for the incomplete request has already been extended.
    was_extended: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Credential {
    /// No credential was needed, because the route is public or the client is local.
    None,
    ClusterToken(TokenId),
    /// An account key, which the node verifies.
    Key,
}

#[derive(Clone, Debug, Default)]
enum HttpStage {
    /// Waiting for a request.
    #[default]
    Idle,
    /// Waiting for the node to verify the request's account key.
    Authenticating(Box<Authenticating>),
    Authorizing(Box<Authorizing>),
    /// Waiting for the node's response.
    Waiting(Responder, PendingResponse),
    Streaming(HttpSubscriber),
    /// Upgraded to the WebSocket chat protocol.
    Chatting(Box<WebSocketState>),
    /// The connection closes once its output is sent.
    Finished,
}

/// A request whose account key is being verified.
#[derive(Clone, Debug)]
struct Authenticating {
    request: HttpRequest,
    responder: Responder,
    key: KeySecret,
    now_ms: u64,
    /// The number of `Welcome` responses received so far. The node sends the first in reply to the hello, and the
    /// second once it has accepted the key.
    welcomes: u8,
}

impl HttpProtocol {
    #[must_use]
    pub fn new(access: Arc<HttpAccess>, (from, origin): (IpAddr, Origin), auth: AuthMode) -> HttpProtocol {
        let (parser, stage, outgoing) = (HttpParser::default(), HttpStage::Idle, VecDeque::new());
        HttpProtocol {
            access,
            peer: (from, origin),
            origin,
            auth,
            credential: Credential::None,
            is_known_to_node: false,
            parser,
            stage,
            outgoing,
            was_extended: false,
        }
    }

    /// Returns the network of the client that sent the current request. Behind a trusted proxy, this comes from the
    /// forwarding headers instead of the socket address.
    #[must_use]
    pub fn origin(&self) -> Origin {
        self.origin
    }

    /// Applies new settings. Call it whenever the cluster tokens or the node's effective `auth` change.
    ///
    /// # Errors
    /// Returns the reason if an open stream is no longer authorized. The caller must then close the connection.
    pub fn reconfigure(&mut self, access: Arc<HttpAccess>, auth: AuthMode) -> Result<(), &'static str> {
        (self.access, self.auth) = (access, auth);
        match self.credential {
            _ if !matches!(self.stage, HttpStage::Authorizing(_) | HttpStage::Streaming(_)) => Ok(()),
            Credential::None if auth == AuthMode::Closed => Err("this cluster now requires authentication"),
            Credential::ClusterToken(id) if !self.access.tokens.contains(id) => Err("the cluster token was revoked"),
            Credential::None | Credential::ClusterToken(_) | Credential::Key => Ok(()),
        }
    }

    /// Returns true if [`HttpProtocol::next`] will yield a message without further input.
    #[must_use]
    pub fn has_pending(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Returns true if the client is still waiting for a response. An endless subscription stream does not count.
    #[must_use]
    pub fn awaits_response(&self) -> bool {
        match &self.stage {
            HttpStage::Authenticating(_) | HttpStage::Authorizing(_) | HttpStage::Waiting(..) => true,
            HttpStage::Streaming(subscriber) => subscriber.is_poll(),
            HttpStage::Idle | HttpStage::Chatting(_) | HttpStage::Finished => false,
        }
    }

    /// Returns the size of the request body that will be parsed once the node accepts the request's token, or 0 if no
    /// request is waiting for authentication.
    pub(crate) fn deferred_bytes(&self) -> usize {
        if let HttpStage::Authenticating(authenticating) = &self.stage { authenticating.request.body.len() } else { 0 }
    }

    /// Returns true if the connection is waiting for a request.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        matches!(self.stage, HttpStage::Idle)
    }

    /// Returns true if the connection should close once its responses are sent.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        matches!(self.stage, HttpStage::Finished)
    }

    pub fn on_timeout(&mut self) -> TimeoutAction {
        match self.stage {
            HttpStage::Idle if !self.parser.has_started() => TimeoutAction::End(None),
            HttpStage::Idle if self.was_extended => {
                TimeoutAction::End(Some("timed out waiting for a complete request".to_string()))
            }
            HttpStage::Idle => {
                self.was_extended = true;
                TimeoutAction::Wait
            }
            _ => TimeoutAction::Busy,
        }
    }

    /// Handles a timer tick: sends keepalives to subscribers and looks up subscribed rooms that did not exist yet.
    pub fn keepalive_tick(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        if let HttpStage::Chatting(state) = &mut self.stage
            && state.keepalive_tick()
        {
            frame::ping(out);
        }
        let HttpStage::Streaming(subscriber) = &mut self.stage else { return };
        if subscriber.keepalive_tick() {
            subscriber.form.encode_control("keepalive", &subscriber.rooms, now_ms, out);
            if subscriber.form == StreamFormat::Socket {
                frame::ping(out);
            }
        }
        self.outgoing.extend(subscriber.next_lookups().into_iter().map(ClientMessage::Ask));
    }

    pub fn next<'a>(&mut self, bytes: &'a [u8], now_ms: u64, out: &mut Vec<u8>) -> DecodeResult<'a> {
        self.next_gated(bytes, now_ms, &mut source::NoGate, out)
    }

    /// Like [`HttpProtocol::next`], but calls `gate` to admit or reject each request before serving it.
    pub(crate) fn next_gated<'a>(
        &mut self,
        bytes: &'a [u8],
        now_ms: u64,
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> DecodeResult<'a> {
        if let Some(message) = self.outgoing.pop_front() {
            if self.outgoing.is_empty() {
                // Free the queue's memory, because thousands of subscriptions may stay open for days.
                self.outgoing = VecDeque::new();
            }
            return DecodeResult::Complete(Some(message), 0);
        }
        match &mut self.stage {
            HttpStage::Idle => match self.parser.read(bytes) {
                Ok(ParseResult::Incomplete) => DecodeResult::Incomplete,
                Ok(ParseResult::ExpectsContinue) => {
                    out.extend_from_slice(b"HTTP/1.1 100 Continue\r\n\r\n");
                    DecodeResult::Incomplete
                }
                Ok(ParseResult::Complete(request, used)) => {
                    self.was_extended = false;
                    let responder = Responder::for_request(&request);
                    self.stage =
                        self.handle_request(&request, responder, now_ms, gate, out).unwrap_or_else(|rejection| {
                            responder.error(&rejection, out);
                            stage_after(responder)
                        });
                    DecodeResult::Complete(None, used)
                }
                Err(rejection) => {
                    Responder::default().error(&rejection, out);
                    self.stage = HttpStage::Finished;
                    DecodeResult::Complete(None, bytes.len())
                }
            },
            // Pipelined requests wait for the current response.
            HttpStage::Authenticating(_) | HttpStage::Authorizing(_) | HttpStage::Waiting(..) => DecodeResult::Busy,
            HttpStage::Streaming(subscriber) if subscriber.form == StreamFormat::Socket => {
                match frame::read_control(bytes) {
                    Ok(Incoming::Incomplete) => DecodeResult::Incomplete,
                    Ok(Incoming::Ignored(used) | Incoming::Text(_, used)) => DecodeResult::Complete(None, used),
                    Ok(Incoming::Ping(payload, used)) => {
                        frame::pong(&payload, out);
                        DecodeResult::Complete(None, used)
                    }
                    Ok(Incoming::Close) => {
                        out.extend_from_slice(&frame::close_frame(frame::NORMAL));
                        self.stage = HttpStage::Finished;
                        DecodeResult::Complete(None, bytes.len())
                    }
                    Err(close_frame) => {
                        out.extend_from_slice(&close_frame);
                        self.stage = HttpStage::Finished;
                        DecodeResult::Complete(None, bytes.len())
                    }
                }
            }
            HttpStage::Chatting(state) => match frame::read_message(bytes) {
                Ok(Incoming::Incomplete) => DecodeResult::Incomplete,
                Ok(Incoming::Text(text, used)) => match requests::read(&text, state) {
                    Ok(message) => {
                        state.on_request(&message);
                        DecodeResult::Complete(Some(message), used)
                    }
                    Err(text) => {
                        let refused = Response::Refused { id: 0, code: ErrorCode::Malformed, text };
                        responses::encode_response(&refused, &[], out);
                        DecodeResult::Complete(None, used)
                    }
                },
                Ok(Incoming::Ping(payload, used)) => {
                    frame::pong(&payload, out);
                    DecodeResult::Complete(None, used)
                }
                Ok(Incoming::Ignored(used)) => DecodeResult::Complete(None, used),
                Ok(Incoming::Close) => {
                    out.extend_from_slice(&frame::close_frame(frame::NORMAL));
                    self.stage = HttpStage::Finished;
                    DecodeResult::Complete(None, bytes.len())
                }
                Err(close_frame) => {
                    out.extend_from_slice(&close_frame);
                    self.stage = HttpStage::Finished;
                    DecodeResult::Complete(None, bytes.len())
                }
            },
            // Input on a one-way stream is ignored.
            HttpStage::Streaming(_) | HttpStage::Finished => DecodeResult::Complete(None, bytes.len()),
        }
    }

    /// Authenticates and routes a request, then responds or forwards it to the node.
    fn handle_request(
        &mut self,
        request: &HttpRequest,
        responder: Responder,
        now_ms: u64,
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> Result<HttpStage, HttpError> {
        let source = RequestSource::of(request, self.peer, &self.access.trust);
        gate.admit(&source)?;
        self.origin = source.origin;
        self.access.names.check(request)?;
        if request.header("Content-Encoding").is_some_and(|encoding| !matches!(&*encoding, "" | "identity")) {
            return Err(HttpError::new(415, "compressed", "compressed bodies are not supported: disable compression"));
        }
        let route = route(request)?;
        let is_local = source.is_local;
        // By default, only local clients can load the web UI, because its content security policy reveals the addresses
        // of all servers.
        if matches!(route, Route::WebUi | Route::File(_) | Route::Chat) && !is_local && !self.access.has_remote_page {
            let text = "the web UI is only available on the server's own machine: to allow remote browsers, set \
                        `remote_page = true` in the [http] section of the server configuration";
            return Err(HttpError::new(403, "local_page", text));
        }
        // If the request includes an account key, use it even if authentication is optional.
        let is_open = route.is_public(is_local, self.auth);
        let uses_credentials = !is_open || route.accesses_rooms();
        let hello = ClientMessage::Hello(Codec::Web(if let Route::Subscribe(form, _) = route {
            form
        } else {
            StreamFormat::LAST
        }));
        if let Some(key) = tokens::key(request).filter(|_| uses_credentials) {
            (self.credential, self.is_known_to_node) = (Credential::Key, true);
            self.outgoing.extend([hello, ClientMessage::Ask(Request::Identify { key })]);
            let authenticating = Authenticating { request: request.clone(), responder, key, now_ms, welcomes: 0 };
            return Ok(HttpStage::Authenticating(authenticating.into()));
        }
        self.credential = match uses_credentials.then(|| self.access.tokens.find(request)).flatten() {
            Some(id) => Credential::ClusterToken(id),
            None if is_open && !(uses_credentials && tokens::claims_account(request)) => Credential::None,
            None => {
                if tokens::is_presented(request) {
                    gate.token_rejected(self.origin);
                }
                return Err(self.access.tokens.rejection());
            }
        };
        let stage = self.serve(request, route, (KeySecret::default(), ""), responder, now_ms, out)?;
        // Send a hello to reset the connection's identity on the node. A proxy can send requests from different users
        // over the same connection.
        if matches!(stage, HttpStage::Authorizing(_))
            || (self.is_known_to_node && matches!(stage, HttpStage::Waiting(..)))
        {
            self.is_known_to_node = true;
            self.outgoing.push_front(hello);
        }
        Ok(stage)
    }

    /// Serves an authenticated request. `key` is the client's account key and `account` is the account name. Both are
    /// empty if the client is not using an account.
    fn serve(
        &mut self,
        request: &HttpRequest,
        route: Route<'_>,
        (key, account): (KeySecret, &str),
        responder: Responder,
        now_ms: u64,
        out: &mut Vec<u8>,
    ) -> Result<HttpStage, HttpError> {
        // All requests that use the same cluster token share one quota, regardless of the client address.
        let origin = if let Credential::ClusterToken(id) = self.credential { id.origin() } else { self.origin };
        match route {
            Route::Text(text) => responder.text(200, text, out),
            Route::WebUi => responder.file(assets::document(), &assets::policy(&self.access.servers), out),
            // Files need the policy too, because browsers apply the policy that a service worker was served with, not
            // the page's policy.
            Route::File(file) => responder.file(file, &assets::policy(&self.access.servers), out),
            Route::Chat => {
                out.extend_from_slice(upgrade::accept(request)?.as_bytes());
                self.outgoing.push_back(ClientMessage::Hello(Codec::WebUi));
                return Ok(HttpStage::Chatting(Box::default()));
            }
            Route::Json(json) => responder.json(200, json, out),
            Route::Options => responder.text(200, METHODS, out),
            Route::Status(page) => {
                self.outgoing.push_back(ClientMessage::Ask(Request::Status { id: 0 }));
                return Ok(HttpStage::Waiting(responder, page));
            }
            Route::Metrics => {
                self.outgoing.push_back(ClientMessage::Metrics);
                return Ok(HttpStage::Waiting(responder, PendingResponse::Metrics));
            }
            Route::CheckAccess(rooms) => return Ok(self.authorize(Authorizing::probe(responder, rooms)?)),
            Route::Publish(room, of) => {
                let posting = ProxyMessage { key, origin, ..publish::read(request, room, of)? };
                return Ok(self.post(responder, posting, account));
            }
            Route::PublishJson => {
                let posting = ProxyMessage { key, origin, ..publish::read_json(request)? };
                return Ok(self.post(responder, posting, account));
            }
            Route::Webhook(sender, room) => {
                let bytes_max = self.access.message_bytes_max;
                let read = webhooks::read(sender, &|name| request.header(name), &request.body, bytes_max);
                let delivery = read.map_err(|text| HttpError::new(400, "bad_hook", &text))?;
                let Some(notice) = delivery.notice else {
                    responder.bytes(PLAIN, OK, out);
                    return Ok(stage_after(responder));
                };
                let dedup = delivery.once.map(|once| publish::idempotency_key(&[sender.name(), room, &once]));
                let posting = ProxyMessage {
                    author: sender.name(),
                    room: publish::room(room)?,
                    notice,
                    report: delivery.report,
                    dedup,
                    key,
                    origin,
                };
                self.outgoing.push_back(ClientMessage::Post(posting.into()));
                return Ok(HttpStage::Waiting(responder, PendingResponse::Webhook));
            }
            Route::Subscribe(form, rooms) => {
                return Ok(self.authorize(Authorizing::stream(request, form, rooms, now_ms)?));
            }
        }
        Ok(stage_after(responder))
    }

    fn authorize(&mut self, (authorizing, lookups): (Authorizing, Vec<Request>)) -> HttpStage {
        self.outgoing.extend(lookups.into_iter().map(ClientMessage::Ask));
        HttpStage::Authorizing(authorizing.into())
    }

    /// Rejects a request and closes the connection, because more node responses for it may still arrive.
    fn abort(&mut self, mut responder: Responder, rejection: &HttpError, out: &mut Vec<u8>) -> HttpStage {
        responder.keep_alive = false;
        responder.error(rejection, out);
        self.outgoing.clear();
        HttpStage::Finished
    }

    fn post(&mut self, responder: Responder, posting: ProxyMessage, account: &str) -> HttpStage {
        let author = if account.is_empty() { posting.author } else { account };
        let page = PendingResponse::Message(posting.clone().into(), author.into());
        self.outgoing.push_back(ClientMessage::Post(posting.into()));
        HttpStage::Waiting(responder, page)
    }

    /// Appends an error response telling the client that TLS is required.
    pub fn reject_plaintext(&mut self, out: &mut Vec<u8>) {
        let text = "this server requires TLS for remote clients: use https:// or wss://";
        Responder::default().error(&HttpError::new(403, "tls_only", text), out);
        self.stage = HttpStage::Finished;
    }

    /// Appends the response to a metrics request.
    pub fn write_metrics(&mut self, metrics: &str, out: &mut Vec<u8>) {
        if let HttpStage::Waiting(responder, PendingResponse::Metrics) = self.stage {
            responder.bytes(PROMETHEUS_TEXT, metrics, out);
            self.stage = stage_after(responder);
        }
    }

    pub fn write_response(&mut self, response: &Response, out: &mut Vec<u8>) {
        match std::mem::take(&mut self.stage) {
            HttpStage::Authenticating(mut authenticating) => {
                let responder = authenticating.responder;
                self.stage = match response {
                    Response::Account { told: AccountResponse::Account(AccountInfo { name, .. }), .. } => {
                        let Authenticating { request, key, now_ms, .. } = *authenticating;
                        let served = route(&request)
                            .and_then(|route| self.serve(&request, route, (key, name), responder, now_ms, out));
                        served.unwrap_or_else(|rejection| {
                            responder.error(&rejection, out);
                            stage_after(responder)
                        })
                    }
                    Response::Refused { code, text, .. } => {
                        self.abort(responder, &HttpError::from_code(*code, text), out)
                    }
                    Response::Fatal { text } => {
                        self.abort(Responder::default(), &HttpError::new(503, "busy", text), out)
                    }
                    Response::Welcome { .. } => {
                        authenticating.welcomes += 1;
                        if authenticating.welcomes == 2 {
                            self.outgoing.push_back(ClientMessage::Ask(Request::Account {
                                id: 0,
                                once: 0,
                                ask: AccountRequest::Whoami.into(),
                            }));
                        }
                        HttpStage::Authenticating(authenticating)
                    }
                    _ => HttpStage::Authenticating(authenticating),
                };
            }
            HttpStage::Authorizing(mut authorizing) => match authorizing.record(response) {
                Ok(false) => self.stage = HttpStage::Authorizing(authorizing),
                Ok(true) => {
                    let (stage, rooms) = authorizing.accept(out);
                    self.stage = stage;
                    rooms.iter().for_each(|room| self.write_response(room, out));
                }
                Err(rejection) => self.stage = self.abort(authorizing.responder, &rejection, out),
            },
            HttpStage::Waiting(responder, page) => {
                self.stage = match response {
                    Response::Fatal { text } => {
                        Responder::default().error(&HttpError::new(503, "busy", text), out);
                        HttpStage::Finished
                    }
                    _ if page.respond(responder, response, out) => stage_after(responder),
                    _ => HttpStage::Waiting(responder, page),
                };
            }
            HttpStage::Streaming(mut subscriber) => {
                let (requests, is_done) = subscriber.on_response(response);
                self.outgoing.extend(requests.into_iter().map(ClientMessage::Ask));
                // After a rejected subscription request, the stream would silently miss messages. Close the connection
                // so that the client reconnects.
                let is_broken = matches!(response, Response::Fatal { .. } | Response::Refused { .. });
                match subscriber.form {
                    StreamFormat::Socket if is_done || is_broken => {
                        out.extend_from_slice(&frame::close_frame(frame::NORMAL))
                    }
                    _ if is_done => out.extend_from_slice(stream::END),
                    _ => {}
                }
                self.stage = if is_done || is_broken { HttpStage::Finished } else { HttpStage::Streaming(subscriber) };
            }
            HttpStage::Chatting(mut state) => {
                state.on_response(response);
                responses::encode_response(response, &self.access.servers, out);
                let is_finished = matches!(response, Response::Fatal { .. });
                if is_finished {
                    out.extend_from_slice(&frame::close_frame(frame::NORMAL));
                }
                self.stage = if is_finished { HttpStage::Finished } else { HttpStage::Chatting(state) };
            }
            HttpStage::Idle => {
                if let Response::Fatal { text } = response {
                    let status = if self.parser.has_started() { 408 } else { 503 };
                    Responder::default().error(&HttpError::new(status, "closed", text), out);
                    self.stage = HttpStage::Finished;
                }
            }
            HttpStage::Finished => self.stage = HttpStage::Finished,
        }
    }
}

const PLAIN: &str = "text/plain; charset=utf-8";
/// The Prometheus text format.
const PROMETHEUS_TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The exact body that Alertmanager and Slack clients expect on success.
const OK: &str = "ok";

fn stage_after(responder: Responder) -> HttpStage {
    if responder.keep_alive { HttpStage::Idle } else { HttpStage::Finished }
}

#[cfg(test)]
mod tests;
