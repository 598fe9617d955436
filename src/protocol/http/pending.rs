//! Builds the HTTP response to a pending request once the node has responded.

use super::HttpError;
use super::{OK, PLAIN, Responder, monitoring, subscribe, take_page};
use crate::model::{
    AccountResponse, AlertChange, Attachment, ErrorCode, EventKind, FileMessage, Notice, Outcome, Presentation,
    Response, RoomEvent, StatusRow, Submission,
};
use crate::types::{ClientSeq, SessionId};
use crate::util::text::json_line;

/// The ntfy CLI reads at most this many bytes of a response and treats a longer one as a failure.
const RESPONSE_BYTES_MAX: usize = 4096;

/// The kind of HTTP response to build from the node's response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PendingResponse {
    Ready,
    /// A fixed text, if the server is ready. Health checks are often aimed at paths that were not meant for them.
    TextIfReady(&'static str),
    /// The methods of the path, if the server is ready.
    MethodsIfReady,
    Health,
    /// A health check in ntfy's format.
    Healthy,
    /// Prometheus metrics.
    Metrics,
    /// The posted message and its author's name.
    Message(Box<Submission>, Box<str>),
    /// The fixed body that webhook senders expect.
    Webhook,
    /// The body that Healthchecks clients expect, followed by any warnings.
    Ping(Box<str>),
    OwnFiles,
    Destinations,
    AlertChange(Box<AlertChange>),
    TakeLink,
}

impl PendingResponse {
    /// Writes the HTTP response if `response` completes the request. Returns false for unsolicited messages.
    ///
    /// # Errors
    /// Returns the error response if the request was rejected.
    pub(super) fn respond(
        &self,
        responder: Responder,
        response: &Response,
        out: &mut Vec<u8>,
    ) -> Result<bool, HttpError> {
        match response {
            Response::Status { row, .. } => Ok(self.write_health(responder, row, out)),
            Response::Acks(acks) => match acks.first().map(|ack| &ack.outcome) {
                Some(Outcome::Refused(code)) if let PendingResponse::Message(message, _) = self => {
                    Err(HttpError::from_code(*code, &code.message_for_room(&message.room)))
                }
                Some(Outcome::Refused(code)) if let PendingResponse::AlertChange(change) = self => {
                    Err(HttpError::from_code(*code, &change.rejection(*code)))
                }
                Some(Outcome::Refused(code)) => Err(HttpError::from_code(*code, &code.to_string())),
                outcome => Ok(outcome.is_some_and(|outcome| self.write_post_result(responder, outcome, out))),
            },
            Response::OwnFiles { page, .. } if *self == PendingResponse::OwnFiles => {
                responder.json(200, &json_line::to_string(page), out);
                Ok(true)
            }
            Response::Account { told, .. } if *self == PendingResponse::Destinations => {
                match told {
                    AccountResponse::Destinations(list) => responder.json(200, &json_line::to_string(list), out),
                    _ => responder.bytes(PLAIN, OK, out),
                }
                Ok(true)
            }
            Response::Account { told: AccountResponse::Taken(outcome), .. } if *self == PendingResponse::TakeLink => {
                match responder.wants_html {
                    true => responder.take_page(200, &take_page::taken(outcome), out),
                    false => responder.json(200, &json_line::to_string(outcome), out),
                }
                Ok(true)
            }
            Response::Refused { code: code @ ErrorCode::Busy, .. } if *self == PendingResponse::TakeLink => {
                let text = "this server cannot reach enough other servers to store the take, or is overloaded; try again in a moment";
                Err(HttpError::from_code(*code, text))
            }
            Response::Refused { code, text, .. } => Err(HttpError::from_code(*code, text)),
            _ => Ok(false),
        }
    }

    /// Writes the response to a health check. Returns false if the pending request is not a health check.
    fn write_health(&self, responder: Responder, row: &StatusRow, out: &mut Vec<u8>) -> bool {
        let problem = monitoring::not_ready_reason(row);
        let status = if problem.is_none() { 200 } else { 503 };
        let if_ready = |text: &str| problem.map_or(text.to_string(), |why| format!("not ready: {why}"));
        match self {
            PendingResponse::Ready => responder.text(status, &if_ready("ready"), out),
            PendingResponse::TextIfReady(text) => responder.text(status, &if_ready(text), out),
            PendingResponse::MethodsIfReady => responder.text(status, &if_ready(&responder.allow()), out),
            PendingResponse::Health => responder.json(status, &monitoring::health(row), out),
            PendingResponse::Healthy => responder.json(status, &format!(r#"{{"healthy":{}}}"#, problem.is_none()), out),
            PendingResponse::Metrics
            | PendingResponse::AlertChange(_)
            | PendingResponse::Message(..)
            | PendingResponse::OwnFiles
            | PendingResponse::Destinations
            | PendingResponse::Ping(_)
            | PendingResponse::TakeLink
            | PendingResponse::Webhook => return false,
        }
        true
    }

    /// Writes the result of posting a message. Returns false if `outcome` does not answer this request.
    fn write_post_result(&self, responder: Responder, outcome: &Outcome, out: &mut Vec<u8>) -> bool {
        match (outcome, self) {
            // `Done` means that the notice was outdated, and that a newer one is stored.
            (Outcome::Posted { .. } | Outcome::Done, PendingResponse::Webhook) => responder.bytes(PLAIN, OK, out),
            (Outcome::Done, PendingResponse::AlertChange(_)) => responder.bytes(PLAIN, OK, out),
            (Outcome::Done, PendingResponse::Ping(body)) => responder.bytes(PLAIN, body, out),
            (_, PendingResponse::Message(message, author)) => {
                return write_message(responder, (message, author), outcome, None, out);
            }
            _ => return false,
        }
        true
    }
}

/// Writes a posted message as the response to its publish request. `file` is its attachment and the start of that
/// file's URL. Returns false if `outcome` is not that of a posted message.
pub(super) fn write_message(
    responder: Responder,
    (message, author): (&Submission, &str),
    outcome: &Outcome,
    file: Option<(&Attachment, &str)>,
    out: &mut Vec<u8>,
) -> bool {
    let &Outcome::Posted { room, seq, position, lamport, time_ms } = outcome else { return false };
    let to_json = |notice: Notice<'_>, presentation: Option<&Presentation>| {
        let (session, client_seq, user) = (SessionId(0), ClientSeq(0), author.into());
        let what = match file {
            Some((attachment, base_url)) => {
                let url = format!("{base_url}{}", attachment.path());
                EventKind::File(FileMessage { notice, attachment: attachment.clone(), url }.into())
            }
            None => EventKind::Notice(notice.into()),
        };
        let event = RoomEvent { room, position, seq, lamport, time_ms, session, client_seq, user, what };
        subscribe::stream_json(&message.room, &event, presentation, None)
    };
    let presentation = message.presentation.as_deref();
    let mut json = to_json(message.notice.by_ref(), presentation);
    if json.len() >= RESPONSE_BYTES_MAX {
        // Truncate the echoed text, which the client already has.
        let text: String = message.notice.text.chars().take(200).chain(['…']).collect();
        let short = Notice { text: text.into(), ..message.notice.by_ref() };
        json = to_json(short.by_ref(), presentation);
        if json.len() >= RESPONSE_BYTES_MAX {
            json = to_json(short, None);
        }
    }
    responder.json(200, &json, out);
    true
}
