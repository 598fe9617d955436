//! `GET /api/v1/messages`: one page of a room's history, of a thread, of the pinned messages, or of messages by number.

use crate::limits;
use crate::model::{
    ErrorCode, EventKind, HistoryAnchor, HistoryRange, MessagePage, MessageQuery, Request, Response, Selection,
};
use crate::protocol::ClientMessage;
use crate::protocol::http::{
    HttpError, HttpRequest, HttpStage, Outgoing, Responder, parameter, stage_after, subscribe,
};
use crate::types::{RoomId, Seq};

/// A request that is waiting for its room, and then for its messages.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct MessageList {
    pub responder: Responder,
    room: String,
    query: MessageQuery,
    /// The room's latest message.
    last: Seq,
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
        let room = parameter(request, &["room"]).ok_or_else(|| invalid("specify a room, as in ?room=ops&pinned=1"))?;
        let query = parse_query(request)?;
        outgoing.push_back(ClientMessage::Ask(Request::Lookup { id: 0, name: room.clone(), fresh: true }));
        Ok(HttpStage::ListingMessages(MessageList { responder, room, query, last: Seq(0), base_url }.into()))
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
                (self.query.room, self.last) = (info.room, info.seq);
                outgoing.push_back(ClientMessage::Ask(Request::Messages { id: 0, query: self.query.clone() }));
            }
            Response::Room { fresh: false, .. } => return Err(HttpError::unconfirmed("the room does not exist")),
            Response::Room { .. } => {
                return Err(HttpError::from_code(ErrorCode::NoSuchRoom, ErrorCode::NoSuchRoom.message()));
            }
            Response::Messages { page, .. } => {
                if self.skip_page(page) {
                    outgoing.push_back(ClientMessage::Ask(Request::Messages { id: 0, query: self.query.clone() }));
                    return Ok(None);
                }
                self.responder.json(200, &self.json(page), out);
                return Ok(Some(stage_after(self.responder)));
            }
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            _ => {}
        }
        Ok(None)
    }

    /// Moves the query past a page of history without messages, from which a client could not continue.
    fn skip_page(&mut self, page: &MessagePage) -> bool {
        let Selection::History(range) = &mut self.query.selection else { return false };
        let next = if range.after > 0 { page.newer() } else { page.older() };
        let Some(at) = next.filter(|_| page.numbers().next().is_none()) else { return false };
        *range = HistoryRange::new(at, if range.after > 0 { 0 } else { range.before }, range.after);
        true
    }

    fn json(&self, page: &MessagePage) -> String {
        let cursor = |seq: Option<Seq>| seq.map_or("null".to_string(), |seq| seq.to_string());
        let (messages, more, older) = match self.query.selection {
            Selection::History(range) => {
                let older = format!(r#","older":{}"#, cursor(page.older().and(page.numbers().next())));
                (self.objects(&page.to_list(range)), page.numbers().last().filter(|seq| *seq < self.last), older)
            }
            _ => (self.objects(page), page.more, String::new()),
        };
        format!(r#"{{"messages":[{messages}],"more":{}{older},"fresh":{}}}"#, cursor(more), page.fresh)
    }

    fn objects(&self, page: &MessagePage) -> String {
        let messages = page.messages().map(|(mut message, editor)| {
            if let (EventKind::File(file), Some(base_url)) = (&mut message.what, &self.base_url) {
                file.url = format!("{base_url}{}", file.attachment.path());
            }
            subscribe::stream_json(&self.room, &message, page.presentation_at(message.position), editor)
        });
        Vec::from_iter(messages).join(",")
    }
}

fn invalid(text: &str) -> HttpError {
    HttpError::new(400, "bad_parameter", text)
}

/// Parses a query, whose room is not known yet.
fn parse_query(request: &HttpRequest) -> Result<MessageQuery, HttpError> {
    let get = |name| parameter(request, &[name]);
    let number = |text: &str| {
        let error = |_| invalid("thread, seq, before, after and around take message numbers, such as 12");
        text.trim().parse().map(Seq).map_err(error)
    };
    let is_pinned = request.query.iter().any(|(name, value)| name == "pinned" && !matches!(&**value, "0" | "false"));
    let after = get("after").map(|after| number(&after)).transpose()?;
    let ambiguous =
        || invalid("specify one of before=SEQ, after=SEQ, around=SEQ, thread=SEQ, seq=SEQ,SEQ and pinned=1");
    let selection = match (get("thread"), get("seq"), is_pinned) {
        (Some(parent), None, false) => Selection::Thread(number(&parent)?),
        (None, Some(list), false) => Selection::Numbers(list.split(',').map(number).collect::<Result<_, _>>()?),
        (None, None, true) => Selection::Pinned,
        (None, None, false) => {
            let max = limits::HTTP_HISTORY_MESSAGES_MAX;
            let limit = get("limit").map_or(Some(limits::MESSAGES_PER_PAGE as u32), |limit| limit.parse().ok());
            let limit = limit.filter(|limit| (1..=max).contains(limit));
            let limit = limit.ok_or_else(|| invalid(&format!("limit takes a number from 1 to {max}")))?;
            Selection::History(match (get("before").as_deref(), after, get("around")) {
                (Some("end"), None, None) => HistoryRange::new(HistoryAnchor::End, limit, 0),
                (Some(seq), None, None) => HistoryRange::new(HistoryAnchor::Message(number(seq)?), limit, 0),
                (None, Some(seq), None) => {
                    HistoryRange::new(HistoryAnchor::Message(Seq(seq.0.saturating_add(1))), 0, limit)
                }
                (None, None, Some(seq)) => HistoryRange::around(number(&seq)?, limit),
                _ => return Err(ambiguous()),
            })
        }
        _ => return Err(ambiguous()),
    };
    Ok(MessageQuery { room: RoomId(0), selection, after: after.unwrap_or_default() })
}
