//! Handles what the client sends: HTTP requests and, after an upgrade, WebSocket frames.

use super::admission::{self, Authenticating, Gate, RequestSource};
use super::endpoints::serve;
use super::parser::ParseResult;
use super::routes::{allowed_methods, route};
use super::{
    Call, HttpError, HttpProtocol, HttpRequest, HttpStage, NO_ENDPOINT, Outgoing, PendingResponse, Responder, Route,
    StreamFormat,
};
use crate::limits;
use crate::model::{KeySecret, Request};
use crate::protocol::websocket::files;
use crate::protocol::websocket::frame::{self, Incoming, Violation};
use crate::protocol::{ClientMessage, Codec, DecodeResult};

impl HttpProtocol {
    pub fn next<'a>(&mut self, bytes: &'a [u8], now_ms: u64, out: &mut Vec<u8>) -> DecodeResult<'a> {
        self.next_gated(bytes, now_ms, &mut admission::NoGate, out)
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
            // The last message of this stage follows the node's acceptance of the key.
            if let HttpStage::Authenticating(authenticating) = &mut self.stage {
                authenticating.is_read_only = gate.is_read_only();
                self.lineage = gate.token_lineage();
            }
            if self.outgoing.is_empty() {
                // Free the queue's memory, because thousands of subscriptions may stay open for days.
                self.outgoing = Outgoing::new();
            }
            return DecodeResult::Complete(Some(message), 0);
        }
        self.now_ms = now_ms;
        match &self.stage {
            HttpStage::Idle => self.read_request(bytes, gate, out),
            HttpStage::Uploading(_) => self.read_upload(bytes, gate, out),
            HttpStage::ReceivingFile(_) => self.read_file(bytes, out),
            // Pipelined requests wait for the current response.
            HttpStage::Authenticating(_)
            | HttpStage::Authorizing(_)
            | HttpStage::Waiting(..)
            | HttpStage::AlertSettings(_)
            | HttpStage::ListingAlerts(_)
            | HttpStage::HandlingAlert(_)
            | HttpStage::ListingMessages(_)
            | HttpStage::SendingFile(_) => DecodeResult::Busy,
            HttpStage::Chatting(_) => self.read_frames(bytes, limits::CLIENT_FRAME_BYTES_MAX, out),
            HttpStage::Streaming(subscriber) if subscriber.encoding.format == StreamFormat::Socket => {
                self.read_frames(bytes, limits::WEBSOCKET_FRAME_BYTES_MAX, out)
            }
            // Input on a one-way stream is ignored.
            HttpStage::Streaming(_) | HttpStage::Finished => DecodeResult::Complete(None, bytes.len()),
        }
    }

    fn read_request(&mut self, bytes: &[u8], gate: &mut dyn Gate, out: &mut Vec<u8>) -> DecodeResult<'static> {
        (self.endpoint, self.parser.stores_files) = (NO_ENDPOINT, gate.stores_files());
        self.parser.stores_presentations = gate.stores_presentations();
        match self.parser.read(bytes) {
            Ok(ParseResult::Incomplete) => DecodeResult::Incomplete,
            Ok(ParseResult::ExpectsContinue) => {
                out.extend_from_slice(super::CONTINUE);
                DecodeResult::Incomplete
            }
            Ok(ParseResult::Complete(request, used)) => {
                self.was_extended = false;
                let mut responder = Responder::for_request(&request, self.now_ms);
                responder.allowed = allowed_methods(&request).unwrap_or_default();
                self.is_body_unread = request.unread_body.is_some();
                responder.keep_alive &= !self.is_body_unread;
                let handled = self.handle_request(request, &mut responder, gate, out);
                self.stage = handled.unwrap_or_else(|rejection| self.reject(responder, rejection, out));
                DecodeResult::Complete(None, used)
            }
            Err(rejection) => {
                self.is_body_unread = rejection.status == 413;
                self.stage = self.abort(Responder::without_request(self.now_ms), rejection, out);
                DecodeResult::Complete(None, bytes.len())
            }
        }
    }

    fn read_frames(&mut self, bytes: &[u8], bytes_max: usize, out: &mut Vec<u8>) -> DecodeResult<'static> {
        let ending = match (self.frames.read(bytes, bytes_max, out), &mut self.stage) {
            (Ok(Incoming::Incomplete), _) => return DecodeResult::Incomplete,
            (Ok(Incoming::Text(text, used)), HttpStage::Chatting(chat)) => {
                let message = chat.read(&text, out).map_err(|rejection| self.record(rejection));
                return DecodeResult::Complete(message.ok(), used);
            }
            (Ok(Incoming::Binary(message, used)), HttpStage::Chatting(_)) => match files::read_write(&message) {
                Some(request) => return DecodeResult::Complete(Some(ClientMessage::Ask(request)), used),
                None => {
                    let reason = "requests must be text messages, except for the bytes of a file";
                    Err(Violation { status: frame::UNSUPPORTED_DATA, reason })
                }
            },
            // A subscriber's messages are ignored.
            (Ok(Incoming::Control(used) | Incoming::Text(_, used) | Incoming::Binary(_, used)), _) => {
                return DecodeResult::Complete(None, used);
            }
            (Ok(Incoming::Close(status)), _) => Ok(status),
            (Err(violation), _) => Err(violation),
        };
        match ending {
            Ok(status) => out.extend_from_slice(&frame::close_frame(status)),
            Err(violation) => {
                violation.write(out);
                self.record(HttpError::new(violation.status, "bad_frame", violation.reason));
            }
        }
        self.stage = HttpStage::Finished;
        DecodeResult::Complete(None, bytes.len())
    }

    /// Authenticates and routes a request, then responds or forwards it to the node.
    fn handle_request(
        &mut self,
        request: HttpRequest,
        responder: &mut Responder,
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> Result<HttpStage, HttpError> {
        let source = RequestSource::of(&request, self.peer, self.socket_address, &self.access.trust);
        let route = admission::check_path(&request, route(&request), self.access.public_url.as_ref());
        (self.origin, self.endpoint) = (source.origin, route.as_ref().map_or(NO_ENDPOINT, Route::name));
        responder.linked_file.take_if(|_| !self.access.serves_web_ui(&source));
        responder.is_take_link = matches!(route, Ok(Route::TakeLink(_)));
        let admitted = admission::admit(&request, route, &source, (&self.access, self.auth), gate)?;
        (self.origin, self.credential) = (admitted.origin, admitted.credential);
        let format = if let Route::Subscribe(format, _) = admitted.route { format } else { StreamFormat::LAST };
        let hello = ClientMessage::Hello(Codec::Web(format));
        if let Some(key) = admitted.key {
            self.is_known_to_node = true;
            self.outgoing.extend([hello, ClientMessage::Ask(Request::Identify { key })]);
            let guard = admitted.guard;
            let authenticating = Authenticating::new(request, *responder, key, guard);
            return Ok(HttpStage::Authenticating(authenticating.into()));
        }
        responder.is_cross_origin = admitted.guard.is_some();
        let stage = self.serve(&request, admitted.route, (KeySecret::default(), ""), *responder, out)?;
        // Send a hello to reset the connection's identity on the node. A proxy can send requests from different users
        // over the same connection.
        if stage.is_read()
            || matches!(stage, HttpStage::Waiting(_, PendingResponse::TakeLink))
            || (self.is_known_to_node
                && matches!(stage, HttpStage::Waiting(..) | HttpStage::Uploading(_) | HttpStage::ReceivingFile(_)))
        {
            self.is_known_to_node = true;
            self.outgoing.push_front(hello);
        }
        Ok(stage)
    }

    /// Serves an authenticated request. `key` and `account` are empty if the client is not using an account.
    pub(super) fn serve(
        &mut self,
        request: &HttpRequest,
        route: Route<'_>,
        (key, account): (KeySecret, &str),
        responder: Responder,
        out: &mut Vec<u8>,
    ) -> Result<HttpStage, HttpError> {
        let (access, credential, origin) = (&*self.access, self.credential, self.origin);
        serve(
            &Call { request, responder, access, credential, key, lineage: self.lineage, account, origin },
            route,
            &mut self.outgoing,
            out,
        )
    }
}
