//! Takes, releases and closes alerts: `/api/v1/alerts/ROOM/NUMBER/ACTION` with a token, and `/api/v1/take/TOKEN` without one.

use crate::model::{
    AccountRequest, Amendment, DestinationRequest, ErrorCode, HandledAlert, OpenAlert, Outcome, ProxyMessage,
    ProxyOperation, Request, Response, SecretString, Submission, is_take_duration, parse_duration,
};
use crate::protocol::ClientMessage;
use crate::protocol::http::error::check_settings_size;
use crate::protocol::http::{
    Call, HttpError, HttpRequest, HttpStage, Outgoing, PendingResponse, Responder, stage_after,
};
use crate::types::{RoomId, Seq};
use crate::util::text::json_line;

use super::alerts::page_after;

pub(super) fn use_link(call: &Call<'_>, token: &str, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
    let take = DestinationRequest::Take {
        token: SecretString(token.to_string()),
        snooze_ms: snooze_ms(call.request, OtherFields::Ignored)?,
    };
    let request = Request::Account { id: 0, once: 0, ask: AccountRequest::Destinations(take).into() };
    Ok(call.wait_for(ClientMessage::Ask(request), PendingResponse::TakeLink, outgoing))
}

/// What happens to the fields of a body other than `for`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OtherFields {
    /// A paging service adds its own.
    Ignored,
    Rejected,
}

/// Reads `for` from the query, a form or a JSON object. A body that may hide it must not turn a snooze into a take.
fn snooze_ms(request: &HttpRequest, others: OtherFields) -> Result<Option<u64>, HttpError> {
    let invalid = |cause: &str| {
        HttpError::from_code(
            ErrorCode::BadTakeDuration,
            &format!("{cause}; give `for` a time from 1s to 30d, as in for=8h"),
        )
    };
    check_settings_size(&request.body).map_err(|cause| invalid(&cause))?;
    let body = request.body.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(&request.body).trim_ascii();
    let in_body: Vec<(String, String)> = match serde_json::from_slice::<serde_json::Map<_, _>>(body) {
        Ok(object) => {
            object.into_iter().map(|(name, value)| (name, value.as_str().unwrap_or_default().into())).collect()
        }
        Err(_) if body.starts_with(b"{") => return Err(invalid("the body is not valid JSON")),
        Err(_) if body.starts_with(b"--") || !(body.is_empty() || body.contains(&b'=')) => {
            return Err(invalid("the body is neither JSON nor a URL-encoded form"));
        }
        Err(_) => form_urlencoded::parse(body).into_owned().collect(),
    };
    if others == OtherFields::Rejected && in_body.iter().any(|(name, _)| !name.eq_ignore_ascii_case("for")) {
        return Err(invalid("the body has a field other than `for`"));
    }
    let Some((_, text)) = request.query.iter().chain(&in_body).find(|(name, _)| name.eq_ignore_ascii_case("for"))
    else {
        return Ok(None);
    };
    let ms = parse_duration(text).map(|span| span.as_ms()).filter(|ms| is_take_duration(*ms));
    ms.map(Some).ok_or_else(|| invalid("invalid duration"))
}

/// A script's request, which finds its room and its alert, and then amends that.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct AlertAction {
    pub responder: Responder,
    /// The alert's number or key.
    name: String,
    amendment: Amendment<'static>,
    snooze_ms: Option<u64>,
    message: ProxyMessage,
    step: Step,
}

#[derive(Clone, Debug)]
enum Step {
    FindingRoom,
    /// With the room's alerts that have the name, so far.
    FindingAlert(RoomId, Vec<OpenAlert>),
    Amending(Box<OpenAlert>),
    /// The take is stored. The response says when it ends, if the server can tell.
    ReadingTake(Box<OpenAlert>),
}

impl AlertAction {
    pub fn start(
        call: &Call<'_>,
        room: &str,
        name: &str,
        amendment: Amendment<'static>,
        outgoing: &mut Outgoing,
    ) -> Result<HttpStage, HttpError> {
        let snooze_ms = snooze_ms(call.request, OtherFields::Rejected)?;
        if snooze_ms.is_some() && amendment != Amendment::Taken {
            return Err(HttpError::new(400, "bad_parameter", "`for` applies only to take"));
        }
        let (responder, name, message) = (call.responder, name.to_string(), call.empty_message(room)?);
        outgoing.push_back(ClientMessage::Ask(Request::Lookup { id: 0, name: room.to_string(), fresh: true }));
        let action = AlertAction { responder, name, amendment, snooze_ms, message, step: Step::FindingRoom };
        Ok(HttpStage::HandlingAlert(action.into()))
    }

    /// Records a response from the node. Returns the next stage once the request is answered.
    pub fn record(
        &mut self,
        response: &Response,
        outgoing: &mut Outgoing,
        out: &mut Vec<u8>,
    ) -> Result<Option<HttpStage>, HttpError> {
        match (response, &mut self.step) {
            (Response::Alerts { .. } | Response::Refused { .. }, Step::ReadingTake(alert)) => {
                let mut handled = HandledAlert::new(alert, &self.amendment);
                if let Response::Alerts { alerts, .. } = response {
                    let same =
                        alerts.first().filter(|it| (it.room_id, it.first_seq) == (alert.room_id, alert.first_seq));
                    handled.take = same.and_then(|it| it.paging.as_ref()?.take);
                }
                return Ok(Some(self.finish(&handled, out)));
            }
            (Response::Room { fresh: false, .. } | Response::Alerts { fresh: false, .. }, _) => {
                return Err(HttpError::unconfirmed("the alert is open"));
            }
            (Response::Room { room, .. }, Step::FindingRoom) => {
                let missing = || HttpError::from_code(ErrorCode::NoSuchRoom, ErrorCode::NoSuchRoom.message());
                let room = room.as_ref().ok_or_else(missing)?.room;
                self.step = Step::FindingAlert(room, Vec::new());
                outgoing.push_back(page_after((room, Seq(0))));
            }
            (Response::Alerts { alerts, more, .. }, Step::FindingAlert(room, found)) => {
                found.extend(alerts.iter().filter(|it| it.room_id == *room && it.has_name(&self.name)).cloned());
                if let Some(last) = alerts.last().filter(|last| *more && last.room_id == *room) {
                    outgoing.push_back(page_after((*room, last.first_seq)));
                    return Ok(None);
                }
                let alert = OpenAlert::select(found, &self.name).map_err(|cause| {
                    HttpError::from_code(
                        ErrorCode::NoOpenAlert,
                        &format!("{cause}; GET /api/v1/alerts shows their numbers"),
                    )
                })?;
                let operation = ProxyOperation::Amend(room.at(alert.seq), self.amendment.clone());
                let mut submission = Submission::of_operation(self.message.clone(), operation);
                submission.extensions.snooze_ms = self.snooze_ms;
                outgoing.push_back(ClientMessage::Submit(submission.into()));
                self.step = Step::Amending(alert.clone().into());
            }
            (Response::Acks(acks), Step::Amending(alert)) => match acks.first().map(|ack| &ack.outcome) {
                Some(Outcome::Refused(code)) => return Err(HttpError::from_code(*code, code.message())),
                _ if self.amendment == Amendment::Taken => {
                    outgoing.push_back(page_after((alert.room_id, alert.first_seq.previous())));
                    self.step = Step::ReadingTake(alert.clone());
                }
                _ => {
                    let handled = HandledAlert::new(alert, &self.amendment);
                    return Ok(Some(self.finish(&handled, out)));
                }
            },
            (Response::Refused { code, text, .. }, _) => return Err(HttpError::from_code(*code, text)),
            (Response::Fatal { text }, _) => return Err(HttpError::new(503, "busy", text)),
            _ => {}
        }
        Ok(None)
    }

    fn finish(&self, handled: &HandledAlert, out: &mut Vec<u8>) -> HttpStage {
        self.responder.json(200, &json_line::to_string(handled), out);
        stage_after(self.responder)
    }
}
