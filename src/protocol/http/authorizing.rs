//! Delays the response to a read request until the node has checked access to every requested room, so that a rejection
//! can still be reported with an HTTP error status.

use super::error::HttpError;
use super::reply::Responder;
use super::request::HttpRequest;
use super::stream::StreamFormat;
use super::subscribe::{self, HttpSubscriber};
use super::{HttpStage, stage_after, upgrade};
use crate::model::{Request, Response};

/// An HTTP request that is waiting for the node to look up its rooms.
#[derive(Clone, Debug)]
pub(super) struct Authorizing {
    pub responder: Responder,
    /// The HTTP response to send if no lookup is rejected.
    response: Vec<u8>,
    /// The stage that the connection enters after sending `response`.
    next: HttpStage,
    lookups: usize,
    /// The lookup results received so far. They are replayed to the next stage.
    rooms: Vec<Response>,
}

impl Authorizing {
    /// Prepares the response to a subscription request. Also returns the room lookups to send to the node.
    pub fn stream(
        request: &HttpRequest,
        format: StreamFormat,
        rooms: &str,
        now_ms: u64,
    ) -> Result<(Authorizing, Vec<Request>), HttpError> {
        let mut subscriber = HttpSubscriber::new(request, format, rooms)?;
        let mut response = stream_head(request, format)?.into_bytes();
        let has_body = format == StreamFormat::Socket || request.method != "HEAD";
        if has_body && !subscriber.is_poll() {
            format.encode_control("open", rooms, now_ms, &mut response);
        }
        let lookups = subscriber.next_lookups();
        let next = if has_body { HttpStage::Streaming(subscriber) } else { HttpStage::Finished };
        let responder = Responder::for_request(request);
        Ok((Authorizing { responder, response, next, lookups: lookups.len(), rooms: Vec::new() }, lookups))
    }

    /// Prepares the response to `/ROOMS/auth`. Also returns the room lookups to send to the node.
    pub fn probe(responder: Responder, rooms: &str) -> Result<(Authorizing, Vec<Request>), HttpError> {
        let lookups = subscribe::count_rooms(rooms)?;
        let mut response = Vec::new();
        responder.json(200, r#"{"success":true}"#, &mut response);
        let requests =
            subscribe::room_names(rooms).map(|name| Request::Lookup { id: 0, name: name.to_string(), fresh: false });
        Ok((
            Authorizing { responder, response, next: stage_after(responder), lookups, rooms: Vec::new() },
            requests.collect(),
        ))
    }

    /// Records a response from the node. Returns true once all rooms are authorized. A room that does not exist counts
    /// as authorized. So does a room that is hidden from the client, because the node reports it as nonexistent.
    pub fn record(&mut self, response: &Response) -> Result<bool, HttpError> {
        match response {
            Response::Room { .. } => self.rooms.push(response.clone()),
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            _ => {}
        }
        Ok(self.rooms.len() == self.lookups)
    }

    /// Writes the HTTP response. Returns the next stage and the node responses to replay to it.
    pub fn accept(self, out: &mut Vec<u8>) -> (HttpStage, Vec<Response>) {
        out.extend_from_slice(&self.response);
        (self.next, self.rooms)
    }
}

fn stream_head(request: &HttpRequest, format: StreamFormat) -> Result<String, HttpError> {
    if format == StreamFormat::Socket {
        return upgrade::accept(request);
    }
    if !request.is_modern {
        let text = "streaming needs HTTP/1.1. For nginx, set `proxy_http_version 1.1` and `proxy_set_header \
                    X-Forwarded-For $proxy_add_x_forwarded_for`: without that header, all clients of a local proxy \
                    count as local";
        return Err(HttpError::new(505, "old_http", text));
    }
    Ok(format!(
        "HTTP/1.1 200 OK\r\nContent-Type: {}\r\nTransfer-Encoding: chunked\r\nCache-Control: no-store\r\n\
         X-Accel-Buffering: no\r\nConnection: close\r\n\r\n",
        format.content_type()
    ))
}
