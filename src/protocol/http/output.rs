//! Handles the node's responses, according to what the connection is waiting for.

use super::admission::Authenticating;
use super::routes::route;
use super::subscribe::HttpSubscriber;
use super::{HttpError, HttpProtocol, HttpStage, PendingResponse, Responder, rejected, stage_after};
use crate::model::{Request, Response};
use crate::protocol::ClientMessage;
use crate::types::RoomId;

/// The Prometheus text format.
const PROMETHEUS_TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";

impl HttpProtocol {
    /// Appends the response to a metrics request.
    pub fn write_metrics(&mut self, metrics: &str, out: &mut Vec<u8>) {
        if let HttpStage::Waiting(responder, PendingResponse::Metrics) = self.stage {
            responder.bytes(PROMETHEUS_TEXT, metrics, out);
            self.stage = stage_after(responder);
        }
    }

    pub fn write_response(&mut self, response: &Response, out: &mut Vec<u8>) {
        self.stage = match (std::mem::take(&mut self.stage), response) {
            (HttpStage::Authenticating(mut waiting), _) => match waiting.record(response, &mut self.outgoing) {
                Ok(None) => HttpStage::Authenticating(waiting),
                Ok(Some(account)) => {
                    let Authenticating { request, responder, key, .. } = &*waiting;
                    route(request)
                        .and_then(|route| waiting.check_scope(route, account))
                        .and_then(|route| self.serve(request, route, (*key, account), *responder, out))
                        .unwrap_or_else(|rejection| self.reject(*responder, rejection, out))
                }
                Err(rejection) => self.abort(waiting.responder, rejection, out),
            },
            (HttpStage::Authorizing(mut waiting), _) => match waiting.record(response, &mut self.outgoing) {
                Ok(false) => HttpStage::Authorizing(waiting),
                Ok(true) => match waiting.accept(out) {
                    HttpStage::Streaming(subscriber) => self.advance_stream(subscriber, Vec::new(), out),
                    stage => stage,
                },
                Err(rejection) => self.abort(waiting.responder, rejection, out),
            },
            (HttpStage::ListingAlerts(mut list), _) => match list.record(response, &mut self.outgoing, out) {
                Ok(next) => next.unwrap_or(HttpStage::ListingAlerts(list)),
                // The body stays incomplete, so it cannot be mistaken for the whole list.
                Err(rejection) if list.is_streaming => {
                    self.record(rejection);
                    HttpStage::Finished
                }
                Err(rejection) => self.abort(list.responder, rejection, out),
            },
            (HttpStage::AlertSettings(request), _) => match request.record(response, &mut self.outgoing, out) {
                Ok(next) => next.unwrap_or(HttpStage::AlertSettings(request)),
                Err(rejection) => self.abort(request.responder, rejection, out),
            },
            (HttpStage::HandlingAlert(mut action), _) => match action.record(response, &mut self.outgoing, out) {
                Ok(next) => next.unwrap_or(HttpStage::HandlingAlert(action)),
                Err(rejection) => self.abort(action.responder, rejection, out),
            },
            (HttpStage::ListingMessages(mut list), _) => match list.record(response, &mut self.outgoing, out) {
                Ok(next) => next.unwrap_or(HttpStage::ListingMessages(list)),
                Err(rejection) => self.abort(list.responder, rejection, out),
            },
            (HttpStage::ReceivingFile(upload), _) => self.continue_file_upload(upload, response, out),
            (HttpStage::SendingFile(download), _) => self.continue_download(download, response, out),
            (HttpStage::Uploading(upload), Response::Fatal { text }) => {
                let status = if self.has_timed_out { 408 } else { 503 };
                self.abort(upload.responder, HttpError::new(status, "closed", text), out)
            }
            (HttpStage::Waiting(responder, _), Response::Fatal { text }) => {
                self.abort(responder, HttpError::new(503, "busy", text), out)
            }
            (HttpStage::Waiting(responder, pending), _) => match pending.respond(responder, response, out) {
                Ok(false) => HttpStage::Waiting(responder, pending),
                Ok(true) => stage_after(responder),
                Err(rejection) => self.reject(responder, rejection, out),
            },
            (HttpStage::Streaming(subscriber), _) => self.continue_stream(subscriber, response, out),
            (HttpStage::Chatting(mut chat), _) => {
                chat.write(response, &self.access.servers, out).into_iter().for_each(|error| self.record(error));
                if matches!(response, Response::Fatal { .. }) { HttpStage::Finished } else { HttpStage::Chatting(chat) }
            }
            (HttpStage::Idle, Response::Fatal { text }) => {
                let status = if self.parser.has_started() { 408 } else { 503 };
                self.abort(Responder::without_request(self.now_ms), HttpError::new(status, "closed", text), out)
            }
            (stage @ (HttpStage::Idle | HttpStage::Uploading(_) | HttpStage::Finished), _) => stage,
        };
    }

    fn continue_stream(&mut self, mut subscriber: HttpSubscriber, response: &Response, out: &mut Vec<u8>) -> HttpStage {
        let (requests, is_done) = subscriber.on_response(response);
        if let Response::Refused { code, text, .. } = response {
            self.record(HttpError::new(rejected::NO_STATUS, code.name(), text));
        }
        // After a rejected subscription request, the stream would silently miss messages. Close the connection so that
        // the client reconnects.
        if is_done || matches!(response, Response::Fatal { .. } | Response::Refused { .. }) {
            subscriber.encoding.write_end(is_done, out);
            return HttpStage::Finished;
        }
        self.advance_stream(subscriber, requests, out)
    }

    /// Queues `requests`, and writes the inbox items that are due.
    fn advance_stream(
        &mut self,
        mut subscriber: HttpSubscriber,
        requests: Vec<Request>,
        out: &mut Vec<u8>,
    ) -> HttpStage {
        let (more, is_done) = subscriber.advance_inbox(out);
        self.outgoing.extend(requests.into_iter().chain(more).map(ClientMessage::Ask));
        if is_done {
            subscriber.encoding.write_end(true, out);
            return HttpStage::Finished;
        }
        HttpStage::Streaming(subscriber)
    }

    /// Returns true if room events must pass through [`HttpProtocol::merge_events`].
    pub(crate) fn merges_inbox(&self) -> bool {
        matches!(&self.stage, HttpStage::Streaming(subscriber) if subscriber.merges_inbox())
    }

    /// Appends the first few of a room's shared events, merged with inbox items, and returns the number of bytes
    /// consumed. If that is 0, the events must wait for the node.
    pub(crate) fn merge_events(&mut self, room: (RoomId, &str), events: &[u8], out: &mut Vec<u8>) -> usize {
        let HttpStage::Streaming(subscriber) = &mut self.stage else { return 0 };
        let used = subscriber.merge_events(room, events, out);
        self.stage = match std::mem::take(&mut self.stage) {
            HttpStage::Streaming(subscriber) => self.advance_stream(subscriber, Vec::new(), out),
            stage => stage,
        };
        used
    }
}
