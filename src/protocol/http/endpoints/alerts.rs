//! `GET /api/v1/alerts`: joins the node's pages of open alerts into one JSON response.

use crate::limits;
use crate::model::{OpenAlert, Request, Response};
use crate::protocol::ClientMessage;
use crate::protocol::http::subscribe::StreamEncoding;
use crate::protocol::http::{
    HttpError, HttpRequest, HttpStage, Outgoing, Responder, StreamFormat, parameter, stage_after,
};
use crate::types::{RoomId, Seq};
use crate::util::text::json_line;

/// A list of alerts that is being read. A long list is sent as it is read, at the pace of the client.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct AlertList {
    pub responder: Responder,
    /// Whether the head of the response has been written, so that an error can only end the connection.
    pub is_streaming: bool,
    is_head: bool,
    encoding: StreamEncoding,
    /// The room to list, if there is a filter. The inner value is `None` unless the room has been found.
    room: Option<Option<RoomId>>,
    /// The part of the body that has not been written.
    json: String,
    is_empty: bool,
}

impl AlertList {
    pub fn start(request: &HttpRequest, responder: Responder, outgoing: &mut Outgoing) -> HttpStage {
        let name = parameter(request, &["room"]).filter(|name| !name.is_empty());
        let list = AlertList {
            responder,
            is_streaming: false,
            is_head: request.method == "HEAD",
            encoding: StreamEncoding::for_request(request, StreamFormat::Raw),
            room: name.as_ref().map(|_| None),
            json: r#"{"alerts":["#.to_string(),
            is_empty: true,
        };
        outgoing.push_back(match name {
            Some(name) => ClientMessage::Ask(Request::Lookup { id: 0, name, fresh: true }),
            None => page_after((RoomId(0), Seq(0))),
        });
        HttpStage::ListingAlerts(list.into())
    }

    /// Records a response from the node. Returns the next stage once the list is complete.
    pub fn record(
        &mut self,
        response: &Response,
        outgoing: &mut Outgoing,
        out: &mut Vec<u8>,
    ) -> Result<Option<HttpStage>, HttpError> {
        match response {
            Response::Room { fresh: false, .. } | Response::Alerts { fresh: false, .. } => {
                return Err(HttpError::unconfirmed("the list of alerts is current"));
            }
            // Ask even if the room is missing, so that a cluster that does not track alerts says so.
            Response::Room { room, .. } => {
                let id = room.as_ref().map(|info| info.room);
                self.room = Some(id);
                outgoing.push_back(page_after((id.unwrap_or(RoomId(0)), Seq(0))));
            }
            Response::Alerts { alerts, more, .. } => {
                let Some(last) = self.append(alerts).filter(|_| *more) else { return Ok(Some(self.finish(out))) };
                if self.json.len() > limits::ALERT_LIST_BUFFER_BYTES {
                    if !std::mem::replace(&mut self.is_streaming, true) {
                        self.responder.stream_head("application/json", out);
                    }
                    if self.is_head {
                        return Ok(Some(HttpStage::Finished));
                    }
                    self.encoding.write(std::mem::take(&mut self.json).as_bytes(), out);
                }
                outgoing.push_back(page_after(last));
            }
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            _ => {}
        }
        Ok(None)
    }

    /// Appends the alerts that match the filter. Returns the id of the last alert if later ones can match.
    fn append(&mut self, alerts: &[OpenAlert]) -> Option<(RoomId, Seq)> {
        for alert in alerts {
            // Alerts are ordered by room.
            if self.room.is_some_and(|room| room != Some(alert.room_id)) {
                return None;
            }
            if !std::mem::take(&mut self.is_empty) {
                self.json.push(',');
            }
            self.json += &json_line::to_string(alert);
        }
        alerts.last().map(|alert| (alert.room_id, alert.first_seq))
    }

    fn finish(&mut self, out: &mut Vec<u8>) -> HttpStage {
        self.json += "]}";
        if !self.is_streaming {
            self.responder.json(200, &self.json, out);
            return stage_after(self.responder);
        }
        self.json.push('\n');
        self.encoding.write(self.json.as_bytes(), out);
        self.encoding.write_end(true, out);
        HttpStage::Finished
    }
}

pub(super) fn page_after(after: (RoomId, Seq)) -> ClientMessage<'static> {
    ClientMessage::Ask(Request::Alerts { id: 0, after, watch: false })
}
