//! Delays the response to a read request until the node has checked access to every requested room, so that a rejection
//! can still be reported with an HTTP error status.

use super::error::HttpError;
use super::reply::Responder;
use super::request::HttpRequest;
use super::stream::StreamFormat;
use super::subscribe::{self, HttpSubscriber};
use super::{HttpStage, Outgoing, stage_after, upgrade};
use crate::model::{Request, Response};
use crate::protocol::ClientMessage;

/// An HTTP request that is waiting for the node to look up its rooms.
#[derive(Clone, Debug)]
pub(super) struct Authorizing {
    pub responder: Responder,
    /// The HTTP response, or the head of the stream, to send if no lookup is rejected.
    response: Vec<u8>,
    /// The stage that the connection enters after sending `response`.
    next: HttpStage,
    /// The number of lookups that have not been answered.
    lookups: usize,
    /// Whether the request is a poll that has no rooms to read.
    is_empty_poll: bool,
}

impl Authorizing {
    /// Starts the room lookups of a subscription request.
    pub fn stream(
        request: &HttpRequest,
        responder: Responder,
        format: StreamFormat,
        rooms: &str,
        outgoing: &mut Outgoing,
    ) -> Result<HttpStage, HttpError> {
        let mut subscriber = HttpSubscriber::new(request, format, rooms, responder.now_ms)?;
        let mut head = Vec::new();
        match format {
            StreamFormat::Socket => head = upgrade::accept(request)?.into_bytes(),
            _ => responder.stream_head(format.content_type(), &mut head),
        }
        let lookups = subscriber.next_lookups();
        let next = if request.method == "HEAD" { HttpStage::Finished } else { HttpStage::Streaming(subscriber) };
        Ok(Authorizing::start(responder, head, next, lookups, outgoing))
    }

    /// Starts the room lookups of `/ROOMS/auth`.
    pub fn probe(responder: Responder, rooms: &str, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
        subscribe::count_rooms(rooms)?;
        let mut response = Vec::new();
        responder.json(200, r#"{"success":true}"#, &mut response);
        let lookup = |name: &str| Request::Lookup { id: 0, name: name.to_string(), fresh: false };
        let lookups = subscribe::room_names(rooms).map(lookup).collect();
        Ok(Authorizing::start(responder, response, stage_after(responder), lookups, outgoing))
    }

    fn start(
        responder: Responder,
        response: Vec<u8>,
        next: HttpStage,
        lookups: Vec<Request>,
        outgoing: &mut Outgoing,
    ) -> HttpStage {
        let authorizing = Authorizing { responder, response, next, lookups: lookups.len(), is_empty_poll: false };
        outgoing.extend(lookups.into_iter().map(ClientMessage::Ask));
        HttpStage::Authorizing(authorizing.into())
    }

    pub fn subscriber(&mut self) -> Option<&mut HttpSubscriber> {
        if let HttpStage::Streaming(subscriber) = &mut self.next { Some(subscriber) } else { None }
    }

    /// Records a response from the node. Returns true once all rooms are authorized. A room that does not exist counts
    /// as authorized. So does a room that is hidden from the client, because the node reports it as nonexistent.
    pub fn record(&mut self, response: &Response, outgoing: &mut Outgoing) -> Result<bool, HttpError> {
        match response {
            Response::Room { .. } => self.lookups -= 1,
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            _ => return Ok(false),
        }
        if let HttpStage::Streaming(subscriber) = &mut self.next {
            let (requests, is_done) = subscriber.on_response(response);
            outgoing.extend(requests.into_iter().map(ClientMessage::Ask));
            self.is_empty_poll = is_done;
            if self.lookups == 0 && subscriber.is_poll() && !subscriber.is_initialized() {
                let text = "cannot confirm that a room does not exist, because this server has no quorum or is busy: \
                            use another server, or retry later";
                return Err(HttpError::new(503, "busy", text));
            }
        }
        Ok(self.lookups == 0)
    }

    /// Writes the HTTP response, and returns the next stage.
    pub fn accept(self, out: &mut Vec<u8>) -> HttpStage {
        out.extend_from_slice(&self.response);
        match &self.next {
            HttpStage::Streaming(subscriber) if self.is_empty_poll => {
                subscriber.encoding.write_end(true, out);
                return HttpStage::Finished;
            }
            HttpStage::Streaming(subscriber) if !subscriber.is_poll() => {
                subscriber.write_open(self.responder.now_ms, out);
            }
            _ => {}
        }
        self.next
    }
}
