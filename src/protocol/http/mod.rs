//! The HTTP/1.1 API for scripts, alerts and monitoring. Messages arrive in the formats of the ntfy notification service
//! or as webhooks, and the server posts them on the client's behalf through a proxy session. Subscribers receive room
//! events through the same mechanism as all other clients.
//!
//! This file holds the state of a connection, which `input` and `output` advance. A request passes through these
//! modules:
//!
//! - `parser`, `chunked`: from bytes to a `request`.
//! - `routes`: from the path to an endpoint.
//! - `admission`: whether it is served, based on its source, host and token.
//! - `endpoints`: what each endpoint does with a `call`. `publish`, `subscribe` and `files` have the largest ones.
//! - `pending`: waiting for the node. `reply`, `take_page`: the response. `chat`: a connection that has become a
//!   WebSocket.
//! - `rejected`: what is counted and logged about a rejection.

mod admission;
pub mod assets;
mod call;
mod chat;
mod chunked;
mod endpoints;
mod error;
mod files;
mod input;
mod monitoring;
mod output;
mod parser;
mod pending;
mod publish;
mod rejected;
mod reply;
mod request;
mod routes;
mod subscribe;
mod take_page;

pub use admission::{AllowedHosts, Tokens};
pub(crate) use admission::{Gate, RequestSource};
pub(crate) use error::HttpError;
pub use files::FileBody;
pub(crate) use publish::AUTHOR;
pub(crate) use rejected::RejectedRequest;
pub use subscribe::StreamFormat;
pub(crate) use subscribe::{PollId, TEST_ITEM};

use core::net::IpAddr;
use std::collections::VecDeque;
use std::sync::Arc;

use crate::config::{HttpTrust, PublicUrl};
use crate::limits;
use crate::model::{AuthMode, UploadStep};
use crate::protocol::websocket::frame::MessageReader;
use crate::protocol::{ClientMessage, TimeoutAction};
use crate::tls::trust::TlsMode;
use crate::types::{Origin, RoomId, ServerId, Span};
use admission::{Authenticating, Credential};
use call::Call;
use chat::ChatSocket;
use chunked::BodyStream;
use endpoints::{AlertAction, AlertList, Authorizing, MessageList, SettingsRequest, Upload};
use files::{FileDownload, FileUpload};
use parser::HttpParser;
use pending::PendingResponse;
use publish::parameter;
use reply::Responder;
use request::HttpRequest;
use routes::Route;
use subscribe::{HttpSubscriber, Rewriter};

/// Messages queued for the node.
type Outgoing = VecDeque<ClientMessage<'static>>;

/// Access control settings and the message size limit of the HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpAccess {
    pub names: AllowedHosts,
    pub tokens: Tokens,
    pub message_bytes_max: usize,
    /// The servers' public HTTP addresses, as `host:port`.
    pub servers: Vec<(ServerId, String)>,
    /// Whether the web UI is available to remote clients.
    pub has_remote_page: bool,
    pub trust: HttpTrust,
    pub public_url: Option<PublicUrl>,
    /// The servers' public client addresses and how to verify this server, for the web UI's invitation links.
    pub client_addresses: Vec<String>,
    pub client_tls: TlsMode,
}

impl HttpAccess {
    /// By default, only local clients can load the web UI, because its content security policy reveals the addresses of all
    /// servers.
    fn serves_web_ui(&self, source: &RequestSource) -> bool {
        source.is_local || self.has_remote_page
    }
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
            public_url: None,
            client_addresses: Vec::new(),
            client_tls: TlsMode::Off,
        }
    }
}

/// The server side of an HTTP connection.
#[derive(Clone, Debug)]
pub struct HttpProtocol {
    access: Arc<HttpAccess>,
    /// The address and network of the TCP peer, which may be a proxy.
    peer: (IpAddr, Origin),
    /// The address that the TCP peer connected from. It differs from `peer` for a client in `local_addresses`.
    socket_address: IpAddr,
    /// The network of the client that sent the current request.
    origin: Origin,
    auth: AuthMode,
    /// The credential that authorized the current request.
    credential: Credential,
    /// The lineage of the account key, if the credential is one.
    lineage: Option<u64>,
    /// Whether the node may still associate this connection with the identity from an earlier request.
    is_known_to_node: bool,
    parser: HttpParser,
    frames: MessageReader,
    stage: HttpStage,
    outgoing: Outgoing,
    /// Steps of the current file upload that the server has not collected yet.
    upload_steps: Vec<UploadStep>,
    /// Whether the deadline for the incomplete request has already been extended.
    was_extended: bool,
    has_timed_out: bool,
    /// Whether the client may still be sending the body of the current request.
    is_body_unread: bool,
    /// The latest known time, in Unix milliseconds.
    now_ms: u64,
    /// The name of the current request's endpoint, for the log.
    endpoint: &'static str,
    /// Rejections that the server has not collected yet.
    rejected: Vec<RejectedRequest>,
}

#[derive(Clone, Debug, Default)]
enum HttpStage {
    /// Waiting for a request.
    #[default]
    Idle,
    /// Waiting for the node to verify the request's account key.
    Authenticating(Box<Authenticating>),
    Authorizing(Box<Authorizing>),
    /// Reading a large webhook body.
    Uploading(Box<Upload>),
    ListingAlerts(Box<AlertList>),
    HandlingAlert(Box<AlertAction>),
    AlertSettings(Box<SettingsRequest>),
    ListingMessages(Box<MessageList>),
    ReceivingFile(Box<FileUpload>),
    SendingFile(Box<FileDownload>),
    /// Waiting for the node's response.
    Waiting(Responder, PendingResponse),
    Streaming(HttpSubscriber),
    /// Upgraded to the WebSocket chat protocol.
    Chatting(Box<ChatSocket>),
    /// The connection closes once its output is sent.
    Finished,
}

impl HttpStage {
    /// Returns whether the stage reads as the request's user. It then needs that identity on the node, and ends if it is revoked.
    fn is_read(&self) -> bool {
        use HttpStage::*;
        match self {
            Authorizing(_) | Streaming(_) | SendingFile(_) => true,
            AlertSettings(_) | HandlingAlert(_) | ListingAlerts(_) | ListingMessages(_) => true,
            Idle | Authenticating(_) | Waiting(..) | Uploading(_) | ReceivingFile(_) | Chatting(_) | Finished => false,
        }
    }
}

impl HttpProtocol {
    #[must_use]
    pub fn new(access: Arc<HttpAccess>, (from, origin): (IpAddr, Origin), auth: AuthMode) -> HttpProtocol {
        let (parser, stage, outgoing) = (HttpParser::default(), HttpStage::Idle, VecDeque::new());
        HttpProtocol {
            access,
            peer: (from, origin),
            socket_address: from,
            origin,
            auth,
            credential: Credential::None,
            lineage: None,
            is_known_to_node: false,
            parser,
            stage,
            outgoing,
            upload_steps: Vec::new(),
            frames: MessageReader::default(),
            was_extended: false,
            has_timed_out: false,
            is_body_unread: false,
            now_ms: 0,
            endpoint: NO_ENDPOINT,
            rejected: Vec::new(),
        }
    }

    /// Records the address that the TCP peer connected from, so that `trusted_proxies` can match it.
    pub(crate) fn set_socket_address(&mut self, address: IpAddr) {
        self.socket_address = address;
    }

    /// Records whether the connection uses TLS, for the scheme of URLs.
    pub(crate) fn set_tls(&mut self, is_tls: bool) {
        self.parser.is_tls = is_tls;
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
        let is_upload = matches!(self.stage, HttpStage::Uploading(_) | HttpStage::ReceivingFile(_));
        match self.credential {
            _ if !self.stage.is_read() && !is_upload => Ok(()),
            Credential::None if auth == AuthMode::Closed || (is_upload && auth != AuthMode::Open) => {
                Err("this cluster now requires authentication")
            }
            Credential::ClusterToken(id) if !self.access.tokens.contains(id) => Err("the cluster token was revoked"),
            Credential::None | Credential::ClusterToken(_) | Credential::Key | Credential::UnverifiedSignature => {
                Ok(())
            }
        }
    }

    /// Returns true if [`HttpProtocol::next`] will make progress without further input.
    #[must_use]
    pub fn has_pending(&self) -> bool {
        !self.outgoing.is_empty()
            || matches!(&self.stage, HttpStage::Uploading(upload) if !upload.has_started)
            || matches!(&self.stage, HttpStage::ReceivingFile(upload) if upload.has_pending())
    }

    /// Returns true if the client is still waiting for a response. An endless subscription stream does not count.
    #[must_use]
    pub fn awaits_response(&self) -> bool {
        match &self.stage {
            HttpStage::Authenticating(_)
            | HttpStage::Authorizing(_)
            | HttpStage::Waiting(..)
            | HttpStage::AlertSettings(_)
            | HttpStage::ListingAlerts(_)
            | HttpStage::HandlingAlert(_)
            | HttpStage::ListingMessages(_)
            | HttpStage::SendingFile(_) => true,
            HttpStage::ReceivingFile(upload) => !upload.awaits_body(),
            HttpStage::Streaming(subscriber) => subscriber.is_poll(),
            HttpStage::Idle | HttpStage::Uploading(_) | HttpStage::Chatting(_) | HttpStage::Finished => false,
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

    /// Returns true if the client must send a request or the rest of one, or read a file, within `HTTP_TIMEOUT`. The
    /// upload of a file has a minimum rate instead.
    pub(crate) fn awaits_client(&self) -> bool {
        matches!(self.stage, HttpStage::Idle | HttpStage::Uploading(_) | HttpStage::SendingFile(_))
    }

    /// Returns how long to discard input after the last response. Many clients read a rejection only after they have
    /// sent the whole body.
    pub(crate) fn linger_timeout(&self) -> Span {
        if self.is_body_unread { limits::UPLOAD_LINGER_TIMEOUT } else { limits::LINGER_TIMEOUT }
    }

    /// Returns true if the connection should close once its responses are sent.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        matches!(self.stage, HttpStage::Finished)
    }

    pub fn on_timeout(&mut self) -> TimeoutAction {
        match self.stage {
            HttpStage::Idle if !self.parser.has_started() => TimeoutAction::End(None),
            HttpStage::Idle if !self.was_extended => {
                self.was_extended = true;
                TimeoutAction::Wait
            }
            HttpStage::Idle | HttpStage::Uploading(_) => {
                self.has_timed_out = true;
                TimeoutAction::End(Some(TIMED_OUT.to_string()))
            }
            HttpStage::SendingFile(_) => TimeoutAction::End(Some("the download made no progress".to_string())),
            // The client has not read the end of a file.
            HttpStage::Finished => TimeoutAction::End(None),
            _ => TimeoutAction::Busy,
        }
    }

    /// Sets the time for responses that precede the first request.
    pub(crate) fn set_time(&mut self, now_ms: u64) {
        self.now_ms = now_ms;
    }

    /// Handles a timer tick: sends keepalives to subscribers and looks up subscribed rooms that were not found.
    pub fn keepalive_tick(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        self.now_ms = now_ms;
        match &mut self.stage {
            HttpStage::Chatting(chat) => chat.keepalive_tick(out),
            HttpStage::Streaming(subscriber) => {
                subscriber.keepalive_tick(now_ms, out);
                self.look_up_missing_rooms();
            }
            HttpStage::ReceivingFile(_) => self.check_upload_rate(out),
            _ => {}
        }
    }

    /// Returns the subscription, if the current request is one.
    pub(crate) fn subscriber(&mut self) -> Option<&mut HttpSubscriber> {
        match &mut self.stage {
            HttpStage::Authorizing(authorizing) => authorizing.subscriber(),
            HttpStage::Streaming(subscriber) => Some(subscriber),
            _ => None,
        }
    }

    /// Returns true if the current request is a subscription that waits for new messages.
    pub(crate) fn is_live_subscription(&mut self) -> bool {
        self.subscriber().is_some_and(|subscriber| !subscriber.is_poll())
    }

    pub(crate) fn look_up_missing_rooms(&mut self) {
        let lookups = self.subscriber().map(HttpSubscriber::next_lookups).unwrap_or_default();
        self.outgoing.extend(lookups.into_iter().map(ClientMessage::Ask));
    }

    /// Returns a rewriter unless a room's shared `events` can be sent unchanged. `name` is the room name that they were
    /// encoded with.
    pub(crate) fn rewriter<'a>(&'a self, (room, name): (RoomId, &'a str), events: &[u8]) -> Option<Rewriter<'a>> {
        let HttpStage::Streaming(subscriber) = &self.stage else { return None };
        subscriber.rewriter((room, name), events)
    }

    /// Writes an error response. Every HTTP error passes through here, so that it is counted and logged.
    fn reject(&mut self, responder: Responder, rejection: HttpError, out: &mut Vec<u8>) -> HttpStage {
        responder.error(&rejection, out);
        self.record(rejection);
        stage_after(responder)
    }

    /// Rejects a request and closes the connection, because more input or node responses for it may still arrive.
    fn abort(&mut self, mut responder: Responder, rejection: HttpError, out: &mut Vec<u8>) -> HttpStage {
        responder.keep_alive = false;
        self.outgoing.clear();
        self.reject(responder, rejection, out)
    }

    fn record(&mut self, error: HttpError) {
        self.rejected.push(RejectedRequest::new(error, self.endpoint, self.origin, Arc::clone(&self.access)));
    }

    /// Records that the connection ends because of a TLS error, such as an unsupported version.
    pub(crate) fn record_tls_failure(&mut self, error: &str) {
        self.record(HttpError::new(rejected::NO_STATUS, "tls_failed", error));
    }

    /// Removes and returns the requests that were rejected since the last call.
    pub(crate) fn take_rejected(&mut self) -> Vec<RejectedRequest> {
        std::mem::take(&mut self.rejected)
    }

    /// Appends an error response telling the client that TLS is required.
    pub fn reject_plaintext(&mut self, out: &mut Vec<u8>) {
        self.reject_unencrypted("this server requires TLS for remote clients: use https:// or wss://", out);
    }

    pub(super) fn reject_as_busy(&mut self, text: &str, out: &mut Vec<u8>) {
        self.stage = self.abort(Responder::without_request(self.now_ms), HttpError::new(503, "busy", text), out);
    }

    pub(super) fn reject_unencrypted(&mut self, text: &str, out: &mut Vec<u8>) {
        self.stage = self.abort(Responder::without_request(self.now_ms), HttpError::new(403, "tls_only", text), out);
    }
}

/// The endpoint name of a request that has no route.
const NO_ENDPOINT: &str = "none";

const TIMED_OUT: &str = "timed out waiting for a complete request";

const CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";

const PLAIN: &str = "text/plain; charset=utf-8";

/// The exact body that Alertmanager and Slack clients expect on success.
const OK: &str = "ok";

fn stage_after(responder: Responder) -> HttpStage {
    if responder.keep_alive { HttpStage::Idle } else { HttpStage::Finished }
}

#[cfg(test)]
mod tests;
