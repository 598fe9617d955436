//! `GET /api/v1/files`: one page of the files of the caller's account.

use super::super::{HttpStage, Outgoing};
use crate::model::{ErrorCode, FileCursor, Request};
use crate::protocol::ClientMessage;
use crate::protocol::http::{Call, Credential, HttpError, PendingResponse, parameter};
use crate::types::FileId;

pub(in crate::protocol::http) fn list(call: &Call<'_>, outgoing: &mut Outgoing) -> Result<HttpStage, HttpError> {
    if call.credential != Credential::Key {
        return Err(HttpError::from_code(ErrorCode::LoginNeeded, "listing files needs the token of an account"));
    }
    let invalid = || HttpError::new(400, "bad_parameter", "after takes the previous page's `more`, as in after=512,40");
    let after = parameter(call.request, &["after"]).map(|text| parse_cursor(&text).ok_or_else(invalid)).transpose()?;
    Ok(call.wait_for(ClientMessage::Ask(Request::OwnFiles { id: 0, after }), PendingResponse::OwnFiles, outgoing))
}

fn parse_cursor(text: &str) -> Option<FileCursor> {
    let (size, id) = text.split_once(',')?;
    Some((size.parse().ok()?, FileId(id.parse().ok()?)))
}
