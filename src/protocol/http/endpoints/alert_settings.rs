//! `/api/v1/oncall` and `/api/v1/monitors`: reads and changes a room's alert settings.

use serde::Deserialize;
use serde_json::json;

use crate::limits;
use crate::model::{
    AlertChange, ErrorCode, MonitorChange, MonitorCursor, Name, Outcome, OverridePlan, ProxyMessage, ProxyOperation,
    Request, Response, RotationPlan, Submission,
};
use crate::protocol::ClientMessage;
use crate::protocol::http::error::{check_settings_size, parse_settings};
use crate::protocol::http::{
    Call, HttpError, HttpStage, OK, Outgoing, PLAIN, PendingResponse, Responder, parameter, stage_after,
};
use crate::protocol::json::Document;
use crate::types::RoomId;
use crate::util::plain_text::repair_line;

/// What to do once the room is found.
#[derive(Clone, Debug)]
enum Action {
    ShowOnCall,
    ListMonitors(Option<MonitorCursor>),
    Change(Box<ProxyMessage>, AlertChange),
    /// The users on call or their shifts are being changed. The response needs the settings after that.
    Confirm(RoomId, AlertChange),
}

/// A request that is waiting for its room, or for the settings.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct SettingsRequest {
    pub responder: Responder,
    action: Action,
}

/// Handles `/api/v1/oncall/ROOM`.
pub(super) fn on_call(call: &Call<'_>, room: &str, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
    let action = match &*call.request.method {
        "GET" | "HEAD" => Action::ShowOnCall,
        "DELETE" => change(call, room, AlertChange::OnCall(Vec::new()))?,
        _ => change(call, room, AlertChange::OnCall(read_users(&call.request.body)?))?,
    };
    Ok(SettingsRequest::start(call, Some(room.to_string()), action, outgoing))
}

/// The body that sets a rotation.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RotationBody {
    users: Vec<String>,
    schedule: String,
    #[serde(default)]
    tz: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OverrideBody {
    users: Vec<String>,
    #[serde(default)]
    from: String,
    #[serde(default)]
    to: String,
}

/// Handles `/api/v1/oncall/ROOM/rotation`.
pub(super) fn rotation(call: &Call<'_>, room: &str, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
    let read = || {
        let RotationBody { users, schedule, tz } = parse_settings(&call.request.body).map_err(|cause| {
            let example = r#"{"users":["ann","bob"],"schedule":"weekly mon 09:00","tz":"Europe/Berlin"}"#;
            HttpError::from_code(ErrorCode::BadRotation, &format!("{cause}; send JSON such as {example}"))
        })?;
        Ok(RotationPlan::new(users.iter().map(|it| user(it)).collect(), &schedule, "").in_zone(&tz).into())
    };
    let plan = (call.request.method != "DELETE").then(read).transpose()?;
    let action = change(call, room, AlertChange::Rotation(plan))?;
    Ok(SettingsRequest::start(call, Some(room.to_string()), action, outgoing))
}

/// Handles `/api/v1/oncall/ROOM/overrides`, and with a number removes that override.
pub(super) fn change_overrides(
    call: &Call<'_>,
    room: &str,
    number: Option<u32>,
    outgoing: &mut Outgoing,
) -> Result<HttpStage, HttpError> {
    let read = || {
        let OverrideBody { users, from, to } = parse_settings(&call.request.body).map_err(|cause| {
            let example = r#"{"users":["bob"],"from":"2027-01-08 18:00","to":"2027-01-11 09:00"}"#;
            HttpError::from_code(ErrorCode::BadOverride, &format!("{cause}; send JSON such as {example}"))
        })?;
        Ok(AlertChange::Override(OverridePlan::new(users.iter().map(|it| user(it)).collect(), &from, &to).into()))
    };
    let action = change(call, room, number.map_or_else(read, |number| Ok(AlertChange::RemoveOverride(number)))?)?;
    Ok(SettingsRequest::start(call, Some(room.to_string()), action, outgoing))
}

pub(super) fn change_monitor(
    call: &Call<'_>,
    (room, name): (&str, &str),
    monitor_change: MonitorChange,
    outgoing: &mut Outgoing,
) -> Result<HttpStage, HttpError> {
    let action = change(call, room, AlertChange::Monitor(name.into(), monitor_change))?;
    Ok(SettingsRequest::start(call, Some(room.to_string()), action, outgoing))
}

pub(super) fn list_monitors(call: &Call<'_>, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
    let cursor = |text: String| {
        let cursor = text.split_once(',').and_then(|(room, name)| Some((RoomId(room.parse().ok()?), name.to_string())));
        cursor.ok_or_else(|| {
            HttpError::new(400, "bad_parameter", "after takes the previous page's `more`, as in after=7,backup")
        })
    };
    let after = parameter(call.request, &["after"]).map(cursor).transpose()?;
    let room = parameter(call.request, &["room"]).filter(|name| !name.is_empty());
    Ok(SettingsRequest::start(call, room, Action::ListMonitors(after), outgoing))
}

fn change(call: &Call<'_>, room: &str, change: AlertChange) -> Result<Action, HttpError> {
    Ok(Action::Change(call.empty_message(room)?.into(), change))
}

fn user(name: &str) -> Name {
    name.trim_prefix('@').into()
}

/// Reads names that are separated by commas or white space, or a JSON object like that of the response.
fn read_users(body: &[u8]) -> Result<Vec<Name>, HttpError> {
    let invalid = || {
        let text = r#"send user names in UTF-8 as the body, or {"on_call":["NAME"]}; DELETE takes everyone off call"#;
        HttpError::new(400, "bad_parameter", text)
    };
    let too_many = |text: &str| HttpError::from_code(ErrorCode::TooManyOnCall, text);
    check_settings_size(body).map_err(|cause| too_many(&format!("{cause}: {}", ErrorCode::TooManyOnCall.message())))?;
    let text = repair_line(str::from_utf8(body).map_err(|_| invalid())?);
    let enough = limits::ESCALATION_USERS_MAX + 1;
    let users: Option<Vec<Name>> = if text.starts_with('{') {
        let document = Document::parse(text.as_bytes(), limits::JSON_VALUES_MAX).map_err(|_| invalid())?;
        let list = Some(document.root().get("on_call")).filter(|list| list.is_array());
        list.and_then(|list| list.elements().take(enough).map(|name| name.as_str().map(user)).collect())
    } else {
        let names = text.split([' ', ',']).filter(|name| !name.is_empty());
        // A script whose lookup has failed must not leave the room without anyone on call.
        Some(Vec::from_iter(names.take(enough).map(user))).filter(|users| !users.is_empty())
    };
    match users {
        Some(users) if users.len() == enough => Err(too_many(ErrorCode::TooManyOnCall.message())),
        users => users.ok_or_else(invalid),
    }
}

impl SettingsRequest {
    fn start(call: &Call<'_>, room: Option<String>, action: Action, outgoing: &mut Outgoing) -> HttpStage {
        let request = SettingsRequest { responder: call.responder, action };
        outgoing.push_back(ClientMessage::Ask(match room {
            Some(name) => Request::Lookup { id: 0, name, fresh: true },
            None => request.query(None),
        }));
        HttpStage::AlertSettings(request.into())
    }

    fn query(&self, room: Option<RoomId>) -> Request {
        let after = if let Action::ListMonitors(after) = &self.action { after.clone() } else { None };
        Request::AlertSettings { id: 0, room, after }
    }

    /// Records a response from the node. Returns the next stage once this one is complete.
    pub fn record(
        &self,
        response: &Response,
        outgoing: &mut Outgoing,
        out: &mut Vec<u8>,
    ) -> Result<Option<HttpStage>, HttpError> {
        match (response, &self.action) {
            (Response::Room { fresh: false, .. }, _) => return Err(HttpError::unconfirmed("the room exists")),
            (Response::Room { room: None, .. }, _) => {
                return Err(HttpError::from_code(ErrorCode::NoSuchRoom, ErrorCode::NoSuchRoom.message()));
            }
            (Response::Room { room: Some(info), .. }, Action::Change(message, change)) => {
                let operation = ProxyOperation::ConfigureAlerts(info.room, change.clone());
                outgoing.push_back(ClientMessage::Submit(
                    Submission::of_operation(ProxyMessage::clone(message), operation).into(),
                ));
                if matches!(change, AlertChange::OnCall(_)) || change.changes_shifts() {
                    let action = Action::Confirm(info.room, change.clone());
                    return Ok(Some(HttpStage::AlertSettings(SettingsRequest { action, ..*self }.into())));
                }
                let pending = PendingResponse::AlertChange(change.clone().into());
                return Ok(Some(HttpStage::Waiting(self.responder, pending)));
            }
            (Response::Room { room: Some(info), .. }, _) => {
                outgoing.push_back(ClientMessage::Ask(self.query(Some(info.room))))
            }
            (Response::Acks(acks), Action::Confirm(room, change)) => match acks.first().map(|ack| &ack.outcome) {
                Some(Outcome::Refused(code)) => return Err(HttpError::from_code(*code, &change.rejection(*code))),
                _ => outgoing.push_back(ClientMessage::Ask(self.query(Some(*room)))),
            },
            (Response::AlertSettings { settings, .. }, Action::Confirm(_, AlertChange::OnCall(_))) => {
                let mut settings = settings.clone();
                settings.no_destination.retain(|user| settings.on_call.contains(user));
                let warnings: String = settings.warnings().map(|text| format!("\nwarning: {text}\n")).collect();
                self.responder.bytes(PLAIN, &format!("{OK}{warnings}"), out);
                return Ok(Some(stage_after(self.responder)));
            }
            // After a change, this server has at least that change.
            (Response::AlertSettings { settings, .. }, Action::ShowOnCall | Action::ListMonitors(_))
                if !settings.fresh =>
            {
                return Err(HttpError::unconfirmed("the settings are current"));
            }
            (Response::AlertSettings { settings, .. }, action) => {
                let mut body = match action {
                    Action::ListMonitors(_) => json!({"monitors": settings.monitors, "more": settings.more}),
                    _ => json!({"on_call": settings.on_call, "no_destination": settings.no_destination}),
                };
                if let Some(rotation) =
                    settings.rotation.as_ref().filter(|_| !matches!(action, Action::ListMonitors(_)))
                {
                    body["rotation"] = json!(rotation);
                }
                self.responder.json(200, &body.to_string(), out);
                return Ok(Some(stage_after(self.responder)));
            }
            (Response::Refused { code, text, .. }, _) => return Err(HttpError::from_code(*code, text)),
            (Response::Fatal { text }, _) => return Err(HttpError::new(503, "busy", text)),
            _ => {}
        }
        Ok(None)
    }
}
