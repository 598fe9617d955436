//! Valid inputs about bots and the issuers of invitations, which `samples` adds to those of each decoder.

use syncnet::chat::command::{AccountCommand, Actor, Change, Command, NewKey};
use syncnet::model::{AccountRequest, AccountResponse, AdminRequest, KeySpec, Request, Response, TokenScope};
use syncnet::protocol::native;
use syncnet::protocol::wire::{auth, command};
use syncnet::types::AccountId;

use crate::samples::body;

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let detail = || Some("ci [bot]".to_string());
    match decoder {
        "command" => {
            let key =
                NewKey { id: auth::key_id(&[1; 32]), label: "ci".into(), reach: TokenScope::default(), expires_ms: 0 };
            let change = Change::AddBot { account: AccountId(9), key, name: "ci [bot]".into() };
            let request =
                AccountCommand { ticket: 7, by: Actor::Invited, author: "a".into(), name: "b".into(), change };
            vec![command::encode(&Command::Account(request.into())).to_vec()]
        }
        "request" => {
            let (keys, invitations) =
                (AccountRequest::KeyDetails { name: "ann".into() }, AdminRequest::InvitationDetails);
            let requests = [AccountRequest::AddBot(KeySpec::default()), keys, AccountRequest::Administer(invitations)];
            let requests = requests.map(|ask| Request::Account { id: 1, once: 2, ask: ask.into() });
            requests.map(|request| body(|out| native::encode_request(&request, out))).into()
        }
        "response" => {
            let keys = AccountResponse::KeyDetails(vec![(Default::default(), detail())]);
            let responses = [keys, AccountResponse::InvitationDetails(vec![(Default::default(), detail())])];
            responses.map(|told| body(|out| native::encode_response(2, &Response::Account { id: 1, told }, out))).into()
        }
        _ => Vec::new(),
    }
}
