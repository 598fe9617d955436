//! Valid inputs about single sign-on and pairing, which `samples` adds to those of each decoder.

use serde_json::{Value, from_value, json};
use syncnet::chat::command::{AccountCommand, Actor, Change, Command};
use syncnet::model::{AccountRequest, AccountResponse, Request, Response};
use syncnet::protocol::native;
use syncnet::protocol::wire::command;

use crate::samples::body;

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    match decoder {
        "command" => {
            let change = Change::Identity(
                from_value(json!({"Link": {"account": 9, "id": {"issuer": "i", "subject": "s"}}})).unwrap(),
            );
            let command =
                AccountCommand { ticket: 7, by: Actor::Operator, author: "a".into(), name: "b".into(), change };
            vec![command::encode(&Command::Account(command.into())).to_vec()]
        }
        "request" => {
            let requests = [
                json!({"sso_start": {"key": "k", "base": "b", "link": ["ann", "p"]}}),
                json!({"sso_finish": {"key": "k", "label": "l", "base": "b", "code": "c", "state": "s", "iss": "i"}}),
                json!({"sso_confirm": {"key": "k", "label": "l", "offer": "o"}}),
                json!({"sync": {"name": "ann", "last_login": 5, "action": "suspend"}}),
            ];
            let requests = requests.map(|it| AccountRequest::Identity(from_value(it).unwrap()).into());
            requests
                .map(|ask| body(|out| native::encode_request(&Request::Account { id: 1, once: 2, ask }, out)))
                .into()
        }
        "response" => {
            let account =
                json!({"name": "ann", "issuer": "i", "subject": "s", "administrator": true, "suspended": false});
            let responses = [
                json!({"links": {"accounts": [account], "more": true}}),
                json!({"checks": [{"subject": "clock", "is_address": false, "result": {"failed": "x"}}]}),
                json!({"policy": {"issuer": "i", "sets_roles": true, "passwords": false, "emergency_accounts": ["a"]}}),
                json!({"qr_code": ["01", "10"]}),
            ];
            let responses = responses.map(|it| AccountResponse::Identity(from_value(it).unwrap()));
            responses.map(|told| body(|out| native::encode_response(2, &Response::Account { id: 1, told }, out))).into()
        }
        "invitation" => vec![b"https://a/#pair=0f&user=zo~C3~AB&server=a:8000&tls=system".to_vec()],
        "directory_export" => {
            vec![br#"{"issuer":"i","users":[{"subject":"a","admin":true},{"subject":"b"}]}"#.to_vec()]
        }
        "id_token" => {
            let cases: Value = serde_json::from_str(include_str!("../cases/id_tokens.json")).unwrap();
            let sample = |(key, name): (usize, &str)| {
                format!("{}\n{}", json!({"keys": [cases["keys"][key]]}), cases["tokens"][name].as_str().unwrap()).into()
            };
            [(0, "RS256"), (1, "ES256")].map(sample).into()
        }
        _ => Vec::new(),
    }
}
