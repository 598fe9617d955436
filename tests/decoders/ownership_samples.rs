//! Valid inputs about team integrations, offboarding and reset links, which `samples` adds to those of each decoder.

use serde_json::{from_value, json};
use syncnet::chat::command::{AccountCommand, Actor, Change, Command, KeyId, LeaderCommand, ServerCommand};
use syncnet::internals::OwnershipChange;
use syncnet::model::{AccountRequest, AccountResponse, Request, Response};
use syncnet::protocol::native;
use syncnet::protocol::wire::command;
use syncnet::types::{AccountId, RoomId, Seq};

use crate::samples::body;

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    match decoder {
        "command" => {
            let (account, successor) = (AccountId(9), Some((AccountId(4), "bob".into())));
            let change = Change::Ownership(OwnershipChange::Offboard {
                account,
                successor,
                pass_rooms: true,
                revoke_keys: false,
            });
            let commands = [
                Command::Account(
                    AccountCommand { ticket: 7, by: Actor::Operator, author: "a".into(), name: "b".into(), change }
                        .into(),
                ),
                Command::Server(ServerCommand::TokenRejected(KeyId([1; 16]))),
                Command::Leader(LeaderCommand::ReleaseAlert { room: RoomId(1), alert: Seq(2), seq: Seq(3) }),
            ];
            commands.map(|command| command::encode(&command).to_vec()).into()
        }
        "request" => {
            let requests = [
                json!({"dependents": {"name": "ann", "change": {"revoke_key": "ci"}}}),
                json!({"add_integration": {"bot": "ci", "token": "t", "rooms": ["ops"]}}),
                json!({"use_reset_link": {"name": "ann", "code": "c", "password": "p"}}),
            ];
            let requests = requests.map(|it| AccountRequest::Ownership(from_value(it).unwrap()).into());
            requests
                .map(|ask| body(|out| native::encode_request(&Request::Account { id: 1, once: 2, ask }, out)))
                .into()
        }
        "response" => {
            let entry = json!({
                "kind": "bot", "effect": "ended", "id": "", "rooms": ["ops"], "private_rooms": 1, "subject": "s", "consequence": "",
            });
            let token =
                json!({"key": "k", "name": "ci", "state": "exposed", "rooms": [], "private_rooms": 0, "lost_rooms": 2});
            let responses = [
                json!({"dependents": {"entries": [entry], "omitted": 1}}),
                json!({"integrations": {"tokens": [token], "more": "00"}}),
                json!({"departures": [{"room": 3, "users": ["lee"], "alone": true}]}),
            ];
            let responses = responses.map(|it| AccountResponse::Ownership(from_value(it).unwrap()));
            responses.map(|told| body(|out| native::encode_response(2, &Response::Account { id: 1, told }, out))).into()
        }
        _ => Vec::new(),
    }
}
