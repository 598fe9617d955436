//! Valid inputs about health, which `samples` adds to those of each decoder.

use syncnet::chat::command::{AccountCommand, Actor, Change, Command};
use syncnet::protocol::wire::{auth, command};
use syncnet::types::AccountId;

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "message" => &[
            // A leader's announcement, and a report of problems.
            "0b 05 01 02 01 0161 01 04 01 01 0162 01 0909090909090909",
            "0f 01 0163 02 01 0161 0178 0179 01",
            // The record of a takeover, a request to verify files, and its response.
            "10 02 01 03 04 05 06 01 0161 0162 01 07 01 01 01 0161 01 0163",
            "11 09",
            "12 09 05",
        ],
        "command" => return commands(),
        // The result of a scheduled backup, and an introduction.
        "request" => &["2f05 01 00 0168 01 0166", "2f05 00 0161 02 01 03 04 00 00 0162 01 0163"],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}

fn commands() -> Vec<Vec<u8>> {
    let revoke = Change::RevokeKeys { account: AccountId(9), keys: vec![auth::key_id(&[1; 32])] };
    let encode = |change| {
        let request = AccountCommand { ticket: 7, by: Actor::Operator, author: "a".into(), name: "b".into(), change };
        command::encode(&Command::Account(request.into())).to_vec()
    };
    let reset = Change::ResetPassword { account: AccountId(9), generation: 2, hash: None };
    let backup_result = hex::decode("4700010006000000010168010166").expect("hex digits");
    vec![encode(Change::ResetTime { to_ms: 9 }), encode(revoke), encode(reset), backup_result]
}
