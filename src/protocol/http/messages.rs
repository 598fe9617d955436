//! `GET /api/v1/messages`: one page of a thread, of a room's pinned messages, or of messages by number.

use super::error::HttpError;
use super::publish::parameter;
use super::reply::Responder;
use super::request::HttpRequest;
use super::{HttpStage, Outgoing, stage_after, stream};
use crate::model::{ErrorCode, EventKind, MessagePage, MessageQuery, Request, Response, Selection};
use crate::protocol::ClientMessage;
use crate::types::{RoomId, Seq};

/// A request that is waiting for its room, and then for its messages.
#[derive(Clone, Debug)]
pub(super) struct MessageList {
    pub responder: Responder,
    room: String,
    query: MessageQuery,
    /// The start of the URLs of files.
    base_url: Option<String>,
}

impl MessageList {
    pub fn start(
        request: &HttpRequest,
        responder: Responder,
        base_url: Option<String>,
        outgoing: &mut Outgoing,
    ) -> Result<HttpStage, HttpError> {
        let invalid = |text: &str| HttpError::new(400, "bad_parameter", text);
        let get = |name| parameter(request, &[name]);
        let number = |text: &str| {
            text.trim().parse().map(Seq).map_err(|_| invalid("thread, seq and after take message numbers, such as 12"))
        };
        let is_pinned =
            request.query.iter().any(|(name, value)| name == "pinned" && !matches!(&**value, "0" | "false"));
        let room = get("room").ok_or_else(|| invalid("specify a room, as in ?room=ops&pinned=1"))?;
        let selection = match (get("thread"), get("seq"), is_pinned) {
            (Some(parent), None, false) => Selection::Thread(number(&parent)?),
            (None, Some(list), false) => Selection::Numbers(list.split(',').map(number).collect::<Result<_, _>>()?),
            (None, None, true) => Selection::Pinned,
            _ => return Err(invalid("specify one of thread=SEQ, seq=SEQ,SEQ and pinned=1")),
        };
        let after = get("after").map_or(Ok(Seq(0)), |after| number(&after))?;
        outgoing.push_back(ClientMessage::Ask(Request::Lookup { id: 0, name: room.clone(), fresh: true }));
        let query = MessageQuery { room: RoomId(0), selection, after };
        Ok(HttpStage::ListingMessages(MessageList { responder, room, query, base_url }.into()))
    }

    /// Records a response from the node. Returns the next stage once the page is written.
    pub fn record(
        &mut self,
        response: &Response,
        outgoing: &mut Outgoing,
        out: &mut Vec<u8>,
    ) -> Result<Option<HttpStage>, HttpError> {
        match response {
            Response::Room { room: Some(info), .. } => {
                self.query.room = info.room;
                outgoing.push_back(ClientMessage::Ask(Request::Messages { id: 0, query: self.query.clone() }));
            }
            Response::Room { fresh: false, .. } => return Err(HttpError::unconfirmed("the room does not exist")),
            Response::Room { .. } => {
                return Err(HttpError::from_code(ErrorCode::NoSuchRoom, ErrorCode::NoSuchRoom.message()));
            }
            Response::Messages { page, .. } => {
                self.responder.json(200, &self.json(page), out);
                return Ok(Some(stage_after(self.responder)));
            }
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            _ => {}
        }
        Ok(None)
    }

    fn json(&self, page: &MessagePage) -> String {
        let messages = page.messages().map(|(mut message, editor)| {
            if let (EventKind::File(file), Some(base_url)) = (&mut message.what, &self.base_url) {
                file.url = format!("{base_url}{}", file.attachment.path());
            }
            stream::json_with_editor(&self.room, &message, editor)
        });
        let more = page.more.map_or("null".to_string(), |after| after.to_string());
        format!(r#"{{"messages":[{}],"more":{more},"fresh":{}}}"#, Vec::from_iter(messages).join(","), page.fresh)
    }
}
