//! Handles the node's responses, according to what the connection is waiting for.

use super::admission::Authenticating;
use super::error::HttpError;
use super::pending::PendingResponse;
use super::reply::Responder;
use super::routes::route;
use super::subscribe::HttpSubscriber;
use super::{HttpProtocol, HttpStage, rejected, stage_after};
use crate::model::Response;
use crate::protocol::ClientMessage;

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
                        .and_then(|route| self.serve(request, route, (*key, account), *responder, out))
                        .unwrap_or_else(|rejection| self.reject(*responder, rejection, out))
                }
                Err(rejection) => self.abort(waiting.responder, rejection, out),
            },
            (HttpStage::Authorizing(mut waiting), _) => match waiting.record(response, &mut self.outgoing) {
                Ok(false) => HttpStage::Authorizing(waiting),
                Ok(true) => waiting.accept(out),
                Err(rejection) => self.abort(waiting.responder, rejection, out),
            },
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
            (stage @ (HttpStage::Idle | HttpStage::Finished), _) => stage,
        };
    }

    fn continue_stream(&mut self, mut subscriber: HttpSubscriber, response: &Response, out: &mut Vec<u8>) -> HttpStage {
        let (requests, is_done) = subscriber.on_response(response);
        self.outgoing.extend(requests.into_iter().map(ClientMessage::Ask));
        if let Response::Refused { code, text, .. } = response {
            self.record(HttpError::new(rejected::NO_STATUS, code.name(), text));
        }
        // After a rejected subscription request, the stream would silently miss messages. Close the connection so that
        // the client reconnects.
        if is_done || matches!(response, Response::Fatal { .. } | Response::Refused { .. }) {
            subscriber.encoding.write_end(is_done, out);
            return HttpStage::Finished;
        }
        HttpStage::Streaming(subscriber)
    }
}
