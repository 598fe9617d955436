//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `protocol`.

use crate::model::{Response, RoomEvent};
use crate::protocol::http::{HttpProtocol, StreamFormat};
use crate::protocol::native::{NativeProtocol, ResponseFrame};
use crate::protocol::websocket::WebSocketState;
use crate::protocol::wire::search::PreparedQuery;
use crate::protocol::{ClientMessage, ClientProtocol, Codec, TimeoutAction};
use crate::types::Span;

#[doc(hidden)]
impl ClientMessage<'_> {
    pub const Figures: Self = Self::Metrics;
}

#[doc(hidden)]
impl ClientProtocol {
    pub fn answer(&mut self, response: &Response, out: &mut Vec<u8>) {
        self.write_response(response, out)
    }

    pub fn bar(&mut self, out: &mut Vec<u8>) {
        self.reject_plaintext(out)
    }

    pub fn show(&mut self, metrics: &str, out: &mut Vec<u8>) {
        self.write_metrics(metrics, out)
    }

    pub fn has_wishes(&self) -> bool {
        self.has_pending()
    }

    pub fn is_owed(&self, is_flushed: bool) -> bool {
        self.expects_output(is_flushed)
    }

    pub fn patience(&self) -> Option<Span> {
        self.request_timeout()
    }

    pub fn late(&mut self) -> TimeoutAction {
        self.on_timeout()
    }

    pub fn pulse(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        self.keepalive_tick(now_ms, out)
    }

    pub fn is_over(&self) -> bool {
        self.is_finished()
    }
}

#[doc(hidden)]
impl Codec {
    pub fn encode_event(self, room: &str, event: &RoomEvent<'_>, out: &mut Vec<u8>) {
        self.encode_presented(room, event, Default::default(), out)
    }

    pub fn item(self, room: &str, event: &RoomEvent<'_>, out: &mut Vec<u8>) {
        self.encode_event(room, event, out)
    }

    pub fn answer(self, response: &Response, out: &mut Vec<u8>) {
        self.write_response(response, out)
    }

    pub const Page: Self = Self::WebUi;
}

#[doc(hidden)]
impl HttpProtocol {
    pub fn has_wishes(&self) -> bool {
        self.has_pending()
    }

    pub fn is_asked(&self) -> bool {
        self.awaits_response()
    }

    pub fn is_over(&self) -> bool {
        self.is_finished()
    }

    pub fn late(&mut self) -> TimeoutAction {
        self.on_timeout()
    }

    pub fn pulse(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        self.keepalive_tick(now_ms, out)
    }

    pub fn bar(&mut self, out: &mut Vec<u8>) {
        self.reject_plaintext(out)
    }

    pub fn show(&mut self, metrics: &str, out: &mut Vec<u8>) {
        self.write_metrics(metrics, out)
    }

    pub fn answer(&mut self, response: &Response, out: &mut Vec<u8>) {
        self.write_response(response, out)
    }
}

#[doc(hidden)]
impl StreamFormat {
    pub fn encode_event(self, room: &str, event: &RoomEvent<'_>, out: &mut Vec<u8>) {
        self.encode_presented(room, event, None, out)
    }

    pub fn item(self, room: &str, item: &RoomEvent<'_>, out: &mut Vec<u8>) {
        self.encode_event(room, item, out)
    }

    pub fn event(self, event: &str, rooms: &str, now_ms: u64, out: &mut Vec<u8>) {
        self.encode_control(event, rooms, now_ms, out)
    }
}

#[doc(hidden)]
impl NativeProtocol {
    pub fn is_greeted(&self) -> bool {
        self.has_hello()
    }

    pub fn answer(&self, response: &Response, out: &mut Vec<u8>) {
        self.write_response(response, out)
    }
}

#[doc(hidden)]
impl ResponseFrame {
    pub fn answer(self) -> Option<Response> {
        self.into_response()
    }
}

#[doc(hidden)]
impl WebSocketState {
    pub fn hear(&mut self, response: &Response) {
        self.on_response(response)
    }

    pub fn say(&mut self, message: &ClientMessage<'_>) {
        self.on_request(message)
    }

    pub fn pulse(&mut self) -> bool {
        self.keepalive_tick()
    }
}

#[doc(hidden)]
impl PreparedQuery {
    pub fn is_later(&self, payload: &[u8]) -> bool {
        self.is_too_new(payload)
    }

    pub fn is_earlier(&self, payload: &[u8]) -> bool {
        self.is_too_old(payload)
    }
}
