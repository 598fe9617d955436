//! Client-facing protocols, without I/O. A protocol decodes bytes into [`Request`]s and operations, and encodes
//! [`Response`]s and room events. It contains no chat logic. A new protocol needs a directory here and a variant of
//! [`ClientProtocol`]. If its clients read rooms, it also needs a variant of [`Codec`].

pub mod http;
pub(crate) mod json;
pub mod native;
pub mod webhooks;
pub mod websocket;
pub mod wire;

use std::borrow::Cow;

use crate::limits;
use crate::model::{EventDetails, ProxyMessage, Request, Response, RoomEvent, SequencedOperation, Submission};
use crate::types::Span;

/// The encoding of room events for one kind of client. Each event is encoded once for all readers with the same codec.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Codec {
    /// Native frames of the given protocol version.
    Native(u16),
    Web(http::StreamFormat),
    /// JSON for the web UI's WebSocket protocol.
    WebUi,
}

impl Codec {
    /// The smallest value in the `Ord` order.
    pub const FIRST: Codec = Codec::Native(0);
    /// The largest value in the `Ord` order.
    pub const LAST: Codec = Codec::WebUi;

    /// Returns true if clients of this kind resume all their rooms from a single cursor. Events from different rooms
    /// must then be delivered in the order in which they were created.
    #[must_use]
    pub fn is_merged(self) -> bool {
        matches!(self, Codec::Web(_))
    }

    /// Appends the encoded event to `out`, unless this kind of client does not receive such events. `room` is the
    /// room's name.
    pub(crate) fn encode_presented(
        self,
        room: &str,
        event: &RoomEvent<'_>,
        details: EventDetails<'_>,
        out: &mut Vec<u8>,
    ) {
        match self {
            Codec::Native(version) => {
                native::encode_identity(version, event, details.folding(event), out);
                native::encode_event(version, event, out);
            }
            Codec::Web(form) => form.encode_presented(room, event, details.presentation, out),
            Codec::WebUi => websocket::responses::encode_presented(event, details, out),
        }
    }

    /// Appends a response that must be delivered in order with the room events, such as `Response::Gap`.
    pub fn write_response(self, response: &Response, out: &mut Vec<u8>) {
        match self {
            Codec::Native(version) => native::encode_response(version, response, out),
            // HTTP streams have no way to report gaps.
            Codec::Web(_) => {}
            Codec::WebUi => websocket::responses::encode_response(response, &[], out),
        }
    }
}

/// The result of decoding the start of a client's input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecodeResult<'a> {
    /// More bytes are needed.
    Incomplete,
    /// A decoded message and the number of bytes consumed. The message is `None` if the protocol handled the input
    /// itself.
    Complete(Option<ClientMessage<'a>>, usize),
    /// The previous request must be answered first.
    Busy,
    /// A protocol violation. The connection is closed with this reason.
    Invalid(String),
}

/// A decoded client message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientMessage<'a> {
    /// Starts the connection and selects the codec for its room events.
    Hello(Codec),
    /// An operation, both decoded and in the encoded form that is stored in the log.
    Act(SequencedOperation<'a>, Cow<'a, [u8]>),
    Ask(Request),
    /// A message from a client that has no session of its own. The server posts it through a proxy session.
    Post(Box<ProxyMessage>),
    /// A request for the server's metrics, to be answered through [`ClientProtocol::write_metrics`].
    Metrics,
    /// Like `Post`, for a message with a presentation for ntfy clients or with extensions, or for another operation.
    Submit(Box<Submission>),
}

/// The action to take when a client has not completed a request in time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimeoutAction {
    /// Do nothing, because a request is being processed.
    Busy,
    /// Extend the deadline.
    Wait,
    /// Close the connection, with this error message if there is one.
    End(Option<String>),
}

/// The server-side protocol state of one client connection.
#[derive(Clone, Debug)]
pub enum ClientProtocol {
    Native(native::NativeProtocol),
    Web(Box<http::HttpProtocol>),
}

/// How the rejection of a connection beyond the limit starts. No release sends a code with it.
pub(crate) const SERVER_FULL: &str = "this server is full";
/// Starts the error for a native client that must use TLS. Clients recognize it, so it must not change.
pub(crate) const TLS_REQUIRED: &str = "this server requires TLS for remote clients";

impl ClientProtocol {
    /// Decodes the next message from the client's unconsumed input. Immediate responses are appended to `out`. `now_ms`
    /// is the Unix time in milliseconds.
    pub fn next<'a>(&mut self, bytes: &'a [u8], now_ms: u64, out: &mut Vec<u8>) -> DecodeResult<'a> {
        match self {
            ClientProtocol::Native(native) => native.next(bytes, out),
            ClientProtocol::Web(web) => web.next(bytes, now_ms, out),
        }
    }

    /// Encodes a response into `out`.
    pub fn write_response(&mut self, response: &Response, out: &mut Vec<u8>) {
        match self {
            ClientProtocol::Native(native) => native.write_response(response, out),
            ClientProtocol::Web(web) => web.write_response(response, out),
        }
    }

    /// Appends an error telling the client that TLS is required. Nothing may be sent after this error.
    pub fn reject_plaintext(&mut self, out: &mut Vec<u8>) {
        match self {
            ClientProtocol::Native(native) => {
                let text = format!(
                    "{TLS_REQUIRED}: add --tls FILE with the cluster's ca.crt, or --tls system for a public CA, \
                     or set SYNCNET_TLS"
                );
                native.write_response(&Response::Fatal { text }, out);
            }
            ClientProtocol::Web(web) => web.reject_plaintext(out),
        }
    }

    /// Like [`ClientProtocol::reject_plaintext`], for a server that has no certificate, where TLS would not help.
    pub(crate) fn reject_remote(&mut self, out: &mut Vec<u8>) {
        let text = "this server has no TLS certificate, so it accepts only clients on its own machine; its operator \
                    must configure one in [tls]";
        match self {
            ClientProtocol::Native(native) => native.write_response(&Response::Fatal { text: text.to_string() }, out),
            ClientProtocol::Web(web) => web.reject_unencrypted(text, out),
        }
    }

    /// Like [`ClientProtocol::reject_plaintext`], for a server that may accept plaintext once it has joined.
    pub(crate) fn reject_until_joined(&mut self, out: &mut Vec<u8>) {
        let text = "this server is waiting to join its cluster: use another server, or retry later";
        match self {
            ClientProtocol::Native(native) => native.write_response(&Response::Fatal { text: text.to_string() }, out),
            ClientProtocol::Web(web) => web.reject_as_busy(text, out),
        }
    }

    /// Appends the response to a metrics request.
    pub fn write_metrics(&mut self, metrics: &str, out: &mut Vec<u8>) {
        match self {
            // Native clients never request metrics.
            ClientProtocol::Native(_) => {}
            ClientProtocol::Web(web) => web.write_metrics(metrics, out),
        }
    }

    /// Returns true if [`ClientProtocol::next`] will make progress without further input.
    #[must_use]
    pub fn has_pending(&self) -> bool {
        match self {
            ClientProtocol::Native(_) => false,
            ClientProtocol::Web(web) => web.has_pending(),
        }
    }

    /// Returns true if a client that has closed its sending side is still waiting for output. `is_flushed` is whether
    /// all responses so far have been sent.
    #[must_use]
    pub fn expects_output(&self, is_flushed: bool) -> bool {
        match self {
            // A native client waits for all its acknowledgments before it closes the connection.
            ClientProtocol::Native(_) => false,
            ClientProtocol::Web(web) => !is_flushed || web.awaits_response(),
        }
    }

    /// Returns the timeout for the client's next request, or `None` if it may stay idle indefinitely.
    #[must_use]
    pub fn request_timeout(&self) -> Option<Span> {
        match self {
            ClientProtocol::Native(native) => (!native.has_hello()).then_some(limits::HELLO_TIMEOUT),
            ClientProtocol::Web(web) => web.awaits_client().then_some(limits::HTTP_TIMEOUT),
        }
    }

    /// Decides what to do when the [`ClientProtocol::request_timeout`] expires.
    pub fn on_timeout(&mut self) -> TimeoutAction {
        match self {
            ClientProtocol::Native(native) if native.has_hello() => TimeoutAction::Busy,
            ClientProtocol::Native(_) => TimeoutAction::End(Some(
                "timed out waiting for a hello; this port uses SyncNet's native protocol".to_string(),
            )),
            ClientProtocol::Web(web) => web.on_timeout(),
        }
    }

    /// Runs periodic work such as keepalives. Call it every [`limits::KEEPALIVE_TICK`].
    pub fn keepalive_tick(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        match self {
            ClientProtocol::Native(_) => {}
            ClientProtocol::Web(web) => web.keepalive_tick(now_ms, out),
        }
    }

    /// Returns true if the connection should close once all responses are sent.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        match self {
            ClientProtocol::Native(_) => false,
            ClientProtocol::Web(web) => web.is_finished(),
        }
    }
}
