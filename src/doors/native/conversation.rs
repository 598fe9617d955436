//! The server side of a native protocol connection.

use super::{Frame, decode_ask, encode_answer};
use crate::doors::{Codec, Next, Said};
use crate::limits;
use crate::talk::{Answer, Code};
use crate::wire::frame::{Split, split};

/// Protocol state of a native connection. It uses version 1 until the hello, so that every client can read a rejection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conversation {
    version: u16,
    is_greeted: bool,
}

impl Default for Conversation {
    fn default() -> Conversation {
        Conversation { version: 1, is_greeted: false }
    }
}

impl Conversation {
    /// Returns true once the client has sent its hello.
    #[must_use]
    pub fn is_greeted(&self) -> bool {
        self.is_greeted
    }

    pub fn next<'a>(&mut self, bytes: &'a [u8], out: &mut Vec<u8>) -> Next<'a> {
        const OURS: &str = "this port uses SyncNet's native protocol";
        // The hello is small, so a client that has not sent one gets only a small buffer.
        let max = if self.is_greeted { limits::CLIENT_FRAME_BYTES_MAX } else { limits::HELLO_BYTES_MAX };
        let (body, consumed) = match split(bytes, max) {
            Split::Incomplete => return Next::Incomplete,
            Split::TooLong(n) => {
                return Next::Invalid(format!("frame of {n} bytes exceeds the limit of {max}; {OURS}"));
            }
            Split::Complete { body, consumed } => (body, consumed),
        };
        let said = match decode_ask(self.version, body) {
            Ok(Frame::Hello { version, .. }) => {
                (self.version, self.is_greeted) = (version, true);
                Said::Hello(Codec::Native(version))
            }
            Ok(_) if !self.is_greeted => return Next::Invalid(format!("the first frame must be a hello; {OURS}")),
            Ok(Frame::Act(act, bytes)) => Said::Act(act, bytes.into()),
            Ok(Frame::Ask(ask)) => Said::Ask(ask),
            Ok(Frame::Unknown(kind)) if self.version == 1 => {
                return Next::Invalid(format!("unknown request type {kind}; {OURS}"));
            }
            Ok(Frame::Unknown(kind)) => {
                let text = format!("this server does not support request type {kind}: upgrade the server");
                self.answer(&Answer::Refused { id: 0, code: Code::Malformed, text }, out);
                return Next::Complete(None, consumed);
            }
            Err(error) => return Next::Invalid(format!("{error}; {OURS}")),
        };
        Next::Complete(Some(said), consumed)
    }

    pub fn answer(&self, answer: &Answer, out: &mut Vec<u8>) {
        encode_answer(self.version, answer, out);
    }
}
