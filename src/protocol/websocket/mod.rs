//! The WebSocket protocol used by the web UI and by bots. Messages are JSON objects. Sessions, sequence numbers,
//! positions and permissions work as in the native protocol. [`requests`] decodes requests and [`responses`] encodes
//! responses. Only the bytes of files are binary messages, which `files` defines.

mod accounts;
pub(crate) mod files;
pub(crate) mod frame;
mod markup;
mod members;
mod operations;
pub mod requests;
pub mod responses;

use crate::model::{ErrorCode, Operation, Outcome, Response};
use crate::protocol::ClientMessage;
use crate::types::{ClientSeq, ServerId, SessionId};

/// Timer ticks between keepalives. Proxies drop connections that are idle for a minute.
const KEEPALIVE_TICKS: u8 = 9;

/// The state of a WebSocket protocol connection.
#[derive(Clone, Debug, Default)]
pub struct WebSocketState {
    /// The client's session. The server adds this ID and the username in `name` to every operation.
    session: SessionId,
    name: Box<str>,
    /// A rename that has not been acknowledged yet: its sequence number, and the new username to use for later
    /// operations.
    pending_rename: Option<(ClientSeq, Box<str>)>,
    /// The explanations whose acknowledgments have yet to be written. Those follow in the same iteration.
    explanations: Vec<Explanation>,
    ticks: u8,
}

/// Why an operation was rejected, in more detail than its error code has.
#[derive(Clone, Debug)]
struct Explanation {
    seq: ClientSeq,
    code: ErrorCode,
    text: String,
}

impl WebSocketState {
    /// Updates the state from a response, and appends its frame. An explanation becomes the text of its acknowledgment.
    pub(crate) fn write_response(&mut self, response: &Response, servers: &[(ServerId, String)], out: &mut Vec<u8>) {
        self.on_response(response);
        responses::encode_explained(response, servers, &self.explanations, out);
        match *response {
            Response::Explanation { seq, code, ref text } => {
                self.explanations.push(Explanation { seq, code, text: text.clone() })
            }
            Response::Acks(ref acks) => self.explanations.retain(|it| acks.iter().all(|ack| ack.seq != it.seq)),
            _ => {}
        }
    }

    /// Updates the session and name from a response.
    pub fn on_response(&mut self, response: &Response) {
        match response {
            Response::Opened { session, name, .. } => {
                (self.session, self.name, self.pending_rename) = (*session, name.as_str().into(), None);
            }
            Response::Acks(acks) => {
                let Some((seq, _)) = &self.pending_rename else { return };
                let Some(ack) = acks.iter().find(|ack| ack.seq == *seq) else { return };
                let is_rejected = matches!(ack.outcome, Outcome::Refused(_));
                if let Some((_, name)) = self.pending_rename.take().filter(|_| !is_rejected) {
                    self.name = name;
                }
            }
            _ => {}
        }
    }

    /// Records the new username if `message` is a rename operation.
    pub fn on_request(&mut self, message: &ClientMessage<'_>) {
        if let ClientMessage::Act(operation, _) = message
            && let Operation::Rename { name } = &operation.act
        {
            self.pending_rename = Some((operation.head.seq, (&*name.shown).into()));
        }
    }

    /// Returns the username for the operation with this sequence number.
    fn name_at(&self, seq: ClientSeq) -> &str {
        let pending_rename = self.pending_rename.as_ref().filter(|(rename_seq, _)| seq > *rename_seq);
        pending_rename.map_or(&self.name, |(_, name)| name)
    }

    /// Counts a timer tick. Returns true if a keepalive is due.
    pub fn keepalive_tick(&mut self) -> bool {
        self.ticks = if self.ticks == KEEPALIVE_TICKS { 1 } else { self.ticks + 1 };
        self.ticks == KEEPALIVE_TICKS
    }
}
