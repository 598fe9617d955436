//! The server side of a native protocol connection.

use super::{RequestFrame, decode_request, encode_response};
use crate::limits;
use crate::model::{ErrorCode, Response};
use crate::protocol::wire::frame::{Split, split};
use crate::protocol::{ClientMessage, Codec, DecodeResult};

/// Protocol state of a native connection. Version 1 is used until the client's hello has been accepted, so that clients
/// of any version can decode a rejection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NativeProtocol {
    version: u16,
    has_hello: bool,
}

impl Default for NativeProtocol {
    fn default() -> NativeProtocol {
        NativeProtocol { version: 1, has_hello: false }
    }
}

impl NativeProtocol {
    /// Returns true once the client has sent its hello.
    #[must_use]
    pub fn has_hello(&self) -> bool {
        self.has_hello
    }

    pub fn next<'a>(&mut self, bytes: &'a [u8], out: &mut Vec<u8>) -> DecodeResult<'a> {
        const HINT: &str = "this port uses SyncNet's native protocol";
        // The hello frame is small, so apply a much lower size limit until it has been received.
        let max = if self.has_hello { limits::CLIENT_FRAME_BYTES_MAX } else { limits::HELLO_BYTES_MAX };
        let (body, consumed) = match split(bytes, max) {
            Split::Incomplete => return DecodeResult::Incomplete,
            Split::TooLong(n) => {
                return DecodeResult::Invalid(format!("frame of {n} bytes exceeds the limit of {max}; {HINT}"));
            }
            Split::Complete { body, consumed } => (body, consumed),
        };
        let message = match decode_request(self.version, body) {
            Ok(RequestFrame::Hello { version, .. }) => {
                (self.version, self.has_hello) = (version, true);
                ClientMessage::Hello(Codec::Native(version))
            }
            Ok(_) if !self.has_hello => {
                return DecodeResult::Invalid(format!("the first frame must be a hello; {HINT}"));
            }
            Ok(RequestFrame::Act(operation, bytes)) => ClientMessage::Act(operation, bytes.into()),
            Ok(RequestFrame::Ask(request)) => ClientMessage::Ask(request),
            Ok(RequestFrame::Unknown(kind)) if self.version == 1 => {
                return DecodeResult::Invalid(format!("unknown request type {kind}; {HINT}"));
            }
            Ok(RequestFrame::Unknown(kind)) => {
                let text = format!("this server does not support request type {kind}: upgrade the server");
                self.write_response(&Response::Refused { id: 0, code: ErrorCode::Malformed, text }, out);
                return DecodeResult::Complete(None, consumed);
            }
            Err(error) => return DecodeResult::Invalid(format!("{error}; {HINT}")),
        };
        DecodeResult::Complete(Some(message), consumed)
    }

    pub fn write_response(&self, response: &Response, out: &mut Vec<u8>) {
        encode_response(self.version, response, out);
    }
}
