//! Delays the response to a read request until the node has checked access to every requested topic, so that a
//! rejection can still be reported with an HTTP error status.

use super::upgrade;
use crate::model::{Request, Response};
use crate::protocol::ClientMessage;
use crate::protocol::http::subscribe::{self, HttpSubscriber, StreamFormat};
use crate::protocol::http::{HttpError, HttpRequest, HttpStage, Outgoing, Responder, stage_after};

/// An HTTP request that is waiting for the node to look up its rooms.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct Authorizing {
    pub responder: Responder,
    /// The HTTP response, or the head of the stream, to send if no lookup is rejected.
    response: Vec<u8>,
    /// The stage that the connection enters after sending `response`.
    next: HttpStage,
    /// The number of lookups that have not been answered.
    lookups: usize,
    /// Whether the request is a poll that has no rooms to read.
    is_empty_poll: bool,
    /// The requested inbox topics, which must all be the caller's.
    inbox_topics: Vec<String>,
    /// The lookups that have not been sent, because the inbox comes first.
    unsent: Vec<Request>,
}

impl Authorizing {
    /// Starts the room lookups of a subscription request.
    pub fn stream(
        request: &HttpRequest,
        responder: Responder,
        (format, rooms): (StreamFormat, &str),
        base_url: Option<String>,
        outgoing: &mut Outgoing,
    ) -> Result<HttpStage, HttpError> {
        let mut subscriber = HttpSubscriber::new(request, format, rooms, responder.now_ms)?;
        if let Some(base_url) = base_url {
            subscriber.set_base_url(&base_url);
        }
        let mut head = Vec::new();
        match format {
            StreamFormat::Socket => head = upgrade::accept(request)?.into_bytes(),
            _ => responder.stream_head(format.content_type(), &mut head),
        }
        let lookups = subscriber.next_lookups();
        let next = if request.method == "HEAD" { HttpStage::Finished } else { HttpStage::Streaming(subscriber) };
        Ok(Authorizing::start(responder, head, next, (rooms, lookups), outgoing))
    }

    /// Starts the room lookups of `/ROOMS/auth`.
    pub fn probe(responder: Responder, rooms: &str, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
        subscribe::check_room_count(rooms)?;
        let mut response = Vec::new();
        responder.json(200, r#"{"success":true}"#, &mut response);
        let lookup = |name: &str| Request::Lookup { id: 0, name: name.to_string(), fresh: false };
        let lookups =
            subscribe::room_names(rooms).filter(|name| !subscribe::is_inbox_topic(name)).map(lookup).collect();
        Ok(Authorizing::start(responder, response, stage_after(responder), (rooms, lookups), outgoing))
    }

    fn start(
        responder: Responder,
        response: Vec<u8>,
        next: HttpStage,
        (topics, unsent): (&str, Vec<Request>),
        outgoing: &mut Outgoing,
    ) -> HttpStage {
        let inbox_topics = subscribe::inbox_topics(topics).map(str::to_string).collect();
        let mut authorizing = Authorizing {
            responder,
            response,
            next,
            lookups: unsent.len(),
            is_empty_poll: false,
            inbox_topics,
            unsent,
        };
        if authorizing.inbox_topics.is_empty() {
            authorizing.send_lookups(outgoing);
        } else {
            outgoing.push_back(ClientMessage::Ask(Request::NotificationSettings { id: 0, room: None }));
        }
        HttpStage::Authorizing(authorizing.into())
    }

    /// Returns true if there is nothing to look up.
    fn send_lookups(&mut self, outgoing: &mut Outgoing) -> bool {
        outgoing.extend(self.unsent.drain(..).map(ClientMessage::Ask));
        self.lookups == 0
    }

    /// Checks that the inbox topics are the caller's. Returns true if that completes the authorization.
    fn check_inbox(&mut self, own: Option<&str>, outgoing: &mut Outgoing) -> Result<bool, HttpError> {
        if !self.inbox_topics.iter().all(|topic| own.is_some_and(|own| own.eq_ignore_ascii_case(topic))) {
            let text = "this topic is not the inbox of the token's account: find yours in the web UI's settings, or \
                        with /notify in the terminal";
            return Err(HttpError::new(403, "not_permitted", text));
        }
        let Some(read) = self.subscriber().and_then(|subscriber| subscriber.first_inbox_request()) else {
            return Ok(self.send_lookups(outgoing));
        };
        outgoing.push_back(ClientMessage::Ask(read));
        Ok(false)
    }

    pub fn subscriber(&mut self) -> Option<&mut HttpSubscriber> {
        if let HttpStage::Streaming(subscriber) = &mut self.next { Some(subscriber) } else { None }
    }

    /// Records a response from the node. Returns true once all rooms are authorized. A room that does not exist counts
    /// as authorized. So does a room that is hidden from the client, because the node reports it as nonexistent.
    pub fn record(&mut self, response: &Response, outgoing: &mut Outgoing) -> Result<bool, HttpError> {
        match response {
            Response::NotificationSettings { settings, .. } => {
                return self.check_inbox(settings.topic.as_deref(), outgoing);
            }
            Response::Inbox { page, .. } if !page.fresh => return Err(HttpError::unconfirmed("the inbox is current")),
            Response::Inbox { page, .. } => {
                self.send_lookups(outgoing);
                if let Some(subscriber) = self.subscriber() {
                    subscriber.start_inbox(page.cursor);
                }
            }
            Response::Changed(_) => {}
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
                return Err(HttpError::unconfirmed("a room does not exist"));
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
