//! Valid inputs about presentations for ntfy clients, which `samples` adds to those of each decoder.

use syncnet::chat::command::Command;
use syncnet::internals::presentation;
use syncnet::model::{Operation, OperationHeader, SequencedOperation};
use syncnet::protocol::wire::command;
use syncnet::types::RoomId;

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    if decoder != "command" {
        return Vec::new();
    }
    let post = Operation::Post { room: RoomId(1), text: "see".into(), dedup: None }.into();
    let act = Operation::Presented { post, presentation: presentation() };
    let operation = SequencedOperation { head: OperationHeader::default(), user: "ann".into(), act };
    vec![command::encode(&Command::Act(operation)).to_vec()]
}
