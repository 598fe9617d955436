//! `/api/v1/destinations`: lists, adds, removes and tests the destinations of the caller's account.

use crate::model::{AccountRequest, DestinationRequest, ErrorCode, NewDestination, Request};
use crate::protocol::ClientMessage;
use crate::protocol::http::error::parse_settings;
use crate::protocol::http::routes::DestinationAction;
use crate::protocol::http::{Call, Credential, HttpError, HttpStage, Outgoing, PendingResponse, parameter};

const USAGE: &str = "GET /api/v1/destinations lists destinations, and POST adds one; DELETE /api/v1/destinations/ID \
                     removes one, and POST /api/v1/destinations/ID/test tests it";

/// `path` is what follows `/api/v1/destinations`.
pub(crate) fn serve(call: &Call<'_>, path: &[String], outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
    if call.credential != Credential::Key {
        return Err(HttpError::from_code(ErrorCode::LoginNeeded, "destinations need the token of an account"));
    }
    let request = match DestinationAction::of(&call.request.method, path) {
        Some(DestinationAction::List) => DestinationRequest::List,
        Some(DestinationAction::Add) => read(&call.request.body)?,
        Some(DestinationAction::Remove(id)) => DestinationRequest::Remove(id),
        Some(DestinationAction::Test(id)) => DestinationRequest::test(id, is_emergency(call)?),
        None => return Err(HttpError::new(404, "no_such_path", USAGE)),
    };
    let request = Request::Account { id: 0, once: 0, ask: AccountRequest::Destinations(request).into() };
    Ok(call.wait_for(ClientMessage::Ask(request), PendingResponse::Destinations, outgoing))
}

/// Rejects an unknown value, because an ordinary test would say nothing about how an emergency rings.
fn is_emergency(call: &Call<'_>) -> Result<bool, HttpError> {
    match parameter(call.request, &["emergency"]).map(|value| value.to_lowercase()).as_deref() {
        None | Some("0" | "no" | "false") => Ok(false),
        Some("1" | "yes" | "true") => Ok(true),
        Some(_) => Err(HttpError::new(400, "bad_parameter", "emergency takes 1 or 0, as in emergency=1")),
    }
}

fn read(body: &[u8]) -> Result<DestinationRequest, HttpError> {
    let invalid = |cause: String| {
        let text = format!(r#"{cause}; send JSON such as {{"endpoint":"pager","recipient":"+15550100"}}"#);
        HttpError::from_code(ErrorCode::BadDestination, &text)
    };
    let new: NewDestination = parse_settings(body).map_err(invalid)?;
    new.into_request().map_err(invalid)
}
