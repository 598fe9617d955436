//! Client-facing protocols, without I/O. A protocol decodes bytes into [`Ask`]s and operations, and encodes [`Answer`]s
//! and room events. It contains no chat logic. To add one, add a directory here, a variant of [`Conversation`] and, if
//! its clients read rooms, a variant of [`Codec`].

pub mod native;
pub mod web;

use std::borrow::Cow;

use crate::agent::resident::Posting;
use crate::limits;
use crate::talk::{Answer, Ask, Item, Numbered};
use crate::types::Span;

/// The encoding of room events for one kind of client. Each event is encoded once for all readers with the same codec.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Codec {
    /// Native frames of the given protocol version.
    Native(u16),
    Web(web::Form),
    /// JSON for the web UI's WebSocket protocol.
    Page,
}

impl Codec {
    /// The smallest value in the `Ord` order.
    pub const FIRST: Codec = Codec::Native(0);
    /// The largest value in the `Ord` order.
    pub const LAST: Codec = Codec::Page;

    /// Returns true if a reader of several rooms uses one cursor for all of them, so events must be merged in creation
    /// order.
    #[must_use]
    pub fn is_merged(self) -> bool {
        matches!(self, Codec::Web(_))
    }

    /// Appends an event, unless this kind of client does not receive it. `room` is the name of its room.
    pub fn item(self, room: &str, item: &Item<'_>, out: &mut Vec<u8>) {
        match self {
            Codec::Native(version) => native::encode_item(version, item, out),
            Codec::Web(form) => form.item(room, item, out),
            Codec::Page => web::page::told::item(item, out),
        }
    }

    /// Appends a response that is ordered with the events, such as a gap.
    pub fn answer(self, answer: &Answer, out: &mut Vec<u8>) {
        match self {
            Codec::Native(version) => native::encode_answer(version, answer, out),
            // HTTP streams have no way to report gaps.
            Codec::Web(_) => {}
            Codec::Page => web::page::told::answer(answer, &[], out),
        }
    }
}

/// The result of decoding the start of a client's input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next<'a> {
    /// More bytes are needed.
    Incomplete,
    /// A decoded message and the number of bytes consumed. `None` if the protocol handled it internally.
    Complete(Option<Said<'a>>, usize),
    /// The previous request must be answered first.
    Busy,
    /// A protocol violation. The connection is closed with this reason.
    Invalid(String),
}

/// A decoded client message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Said<'a> {
    /// Starts the connection and selects the codec for its room events.
    Hello(Codec),
    /// An operation and its log encoding.
    Act(Numbered<'a>, Cow<'a, [u8]>),
    Ask(Ask),
    /// A message from a client without an outbox, to be posted through a proxy session.
    Post(Box<Posting>),
    /// A request for the server's metrics, to be answered through [`Conversation::show`].
    Figures,
}

/// The action to take when a client has not completed a request in time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Late {
    /// None, because a request is being processed.
    Busy,
    /// Extend the deadline.
    Wait,
    /// Close the connection, with this error message if there is one.
    End(Option<String>),
}

/// The server-side protocol state of one client connection.
#[derive(Clone, Debug)]
pub enum Conversation {
    Native(native::Conversation),
    Web(Box<web::Conversation>),
}

impl Conversation {
    /// Decodes the next message from the client's unconsumed input. Immediate responses are appended to `out`. `now_ms`
    /// is the Unix time in milliseconds.
    pub fn next<'a>(&mut self, bytes: &'a [u8], now_ms: u64, out: &mut Vec<u8>) -> Next<'a> {
        match self {
            Conversation::Native(native) => native.next(bytes, out),
            Conversation::Web(web) => web.next(bytes, now_ms, out),
        }
    }

    /// Encodes a response into `out`.
    pub fn answer(&mut self, answer: &Answer, out: &mut Vec<u8>) {
        match self {
            Conversation::Native(native) => native.answer(answer, out),
            Conversation::Web(web) => web.answer(answer, out),
        }
    }

    /// Appends the error that TLS is required. Nothing may be sent after it.
    pub fn bar(&mut self, out: &mut Vec<u8>) {
        match self {
            Conversation::Native(native) => {
                let text = "this server requires TLS for remote clients: add --tls FILE with the cluster's ca.crt, \
                            or set SYNCNET_TLS";
                native.answer(&Answer::Fatal { text: text.to_string() }, out);
            }
            Conversation::Web(web) => web.bar(out),
        }
    }

    /// Appends the response to a metrics request.
    pub fn show(&mut self, figures: &str, out: &mut Vec<u8>) {
        match self {
            // Native clients never request metrics.
            Conversation::Native(_) => {}
            Conversation::Web(web) => web.show(figures, out),
        }
    }

    /// Returns true if [`Conversation::next`] will yield a message without further input.
    #[must_use]
    pub fn has_wishes(&self) -> bool {
        match self {
            Conversation::Native(_) => false,
            Conversation::Web(web) => web.has_wishes(),
        }
    }

    /// Returns true if a client that has closed its sending side is still waiting for output. `is_flushed` is whether
    /// all responses so far have been sent.
    #[must_use]
    pub fn is_owed(&self, is_flushed: bool) -> bool {
        match self {
            // A native client drains its outbox before it closes.
            Conversation::Native(_) => false,
            Conversation::Web(web) => !is_flushed || web.is_asked(),
        }
    }

    /// Returns the timeout for the client's next request, or `None` if it may stay idle indefinitely.
    #[must_use]
    pub fn patience(&self) -> Option<Span> {
        match self {
            Conversation::Native(native) => (!native.is_greeted()).then_some(limits::HELLO_TIMEOUT),
            Conversation::Web(web) => web.is_idle().then_some(limits::HTTP_TIMEOUT),
        }
    }

    /// Handles the expiry of that timeout.
    pub fn late(&mut self) -> Late {
        match self {
            Conversation::Native(native) if native.is_greeted() => Late::Busy,
            Conversation::Native(_) => {
                Late::End(Some("timed out waiting for a hello; this port uses SyncNet's native protocol".to_string()))
            }
            Conversation::Web(web) => web.late(),
        }
    }

    /// Runs periodic work such as keepalives. Call it every [`limits::PULSE`].
    pub fn pulse(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        match self {
            Conversation::Native(_) => {}
            Conversation::Web(web) => web.pulse(now_ms, out),
        }
    }

    /// Returns true if the connection should close once all responses are sent.
    #[must_use]
    pub fn is_over(&self) -> bool {
        match self {
            Conversation::Native(_) => false,
            Conversation::Web(web) => web.is_over(),
        }
    }
}
