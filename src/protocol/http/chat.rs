//! A connection that was upgraded to the WebSocket chat protocol.

use super::HttpError;
use super::rejected::NO_STATUS;
use crate::model::{ErrorCode, Outcome, Response};
use crate::protocol::ClientMessage;
use crate::protocol::websocket::{WebSocketState, frame, requests, responses};
use crate::types::ServerId;

#[derive(Clone, Debug, Default)]
pub(super) struct ChatSocket(WebSocketState);

impl ChatSocket {
    /// Decodes a request.
    ///
    /// # Errors
    /// Returns the rejection of a malformed request, after appending it to `out`.
    pub fn read(&mut self, text: &str, out: &mut Vec<u8>) -> Result<ClientMessage<'static>, HttpError> {
        let message = requests::read(text.as_bytes(), &self.0).map_err(|text| {
            let code = ErrorCode::Malformed;
            responses::encode_response(&Response::Refused { id: 0, code, text }, &[], out);
            // The parser's message can quote a password or a key, so it is not logged.
            rejection(code)
        })?;
        self.0.on_request(&message);
        Ok(message)
    }

    /// Appends a response, and returns the rejections in it.
    pub fn write(&mut self, response: &Response, servers: &[(ServerId, String)], out: &mut Vec<u8>) -> Vec<HttpError> {
        self.0.write_response(response, servers, out);
        let mut rejections = Vec::new();
        match response {
            Response::Fatal { .. } => out.extend_from_slice(&frame::close_frame(frame::NORMAL)),
            // These rejections are reported again as the operation's outcome.
            Response::Refused {
                code:
                    ErrorCode::NotYet
                    | ErrorCode::FileTooLarge
                    | ErrorCode::FileQuotaExceeded
                    | ErrorCode::FilesFull
                    | ErrorCode::TooManyUploads,
                ..
            } => {}
            Response::Refused { code, .. } | Response::OpenRefused { code, .. } => rejections.push(rejection(*code)),
            Response::Acks(acks) => rejections.extend(acks.iter().filter_map(|ack| match ack.outcome {
                Outcome::Refused(code) => Some(rejection(code)),
                _ => None,
            })),
            _ => {}
        }
        rejections
    }

    pub fn keepalive_tick(&mut self, out: &mut Vec<u8>) {
        if self.0.keepalive_tick() {
            frame::ping(out);
        }
    }
}

fn rejection(code: ErrorCode) -> HttpError {
    HttpError::new(NO_STATUS, code.name(), &code.to_string())
}
