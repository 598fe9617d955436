//! Valid inputs about room homes, which `samples` adds to those of each decoder.

use syncnet::model::{AccountRequest, Request, RoomRequest};
use syncnet::protocol::native;
use syncnet::protocol::wire::frame::LENGTH_BYTES;
use syncnet::types::ServerId;

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "request" => return vec![move_request()],
        // A list with one room.
        "response" => &["13 01 07 01 02 036f7073 00 010161 010161 00"],
        // A prepare, a vote, the header of a batch, and an abort.
        "command" => &[
            "300001000a000000 00 02 010161 0107 02 0161",
            "3000010007000000 01 02 09 0161 0104",
            "3100010006000000 04 0161 09 05 06",
            "3100010006000000 05 02 09 0161 00",
        ],
        // Readiness, submitted operations and a batch.
        "message" => &["0a00 010304", "0a01 0161 0161 01026162", "0a02 02 09 05 010161 01026162"],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}

fn move_request() -> Vec<u8> {
    let ask = AccountRequest::Rooms(RoomRequest::Move { room: "ops".to_string(), to: ServerId::UNNAMED }).into();
    let mut out = Vec::new();
    native::encode_request(&Request::Account { id: 1, once: 2, ask }, &mut out);
    out.split_off(LENGTH_BYTES)
}
