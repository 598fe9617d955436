//! Tests the adapters for functions of release 655b252, through that release's paths and signatures. The frames come
//! from its recorded conversation.

use syncnet::chat::command::{Code, Command, Content, Head, LeaderCommand, ServerCommand};
use syncnet::chat::content::{head, user};
use syncnet::chat::{content, origin};
use syncnet::client::render::date;
use syncnet::config::{Secret, decode_secret};
use syncnet::types::{ClientSeq, SessionId};
use syncnet::wire::client::{Request, Response, command_in, decode_request, decode_response};
use syncnet::wire::{Error, peer};

const _: for<'a> fn(&'a Command<'_>) -> Option<Content<'a>> = content::content;
const _: for<'a> fn(&'a Command<'_>) -> Option<&'a Head> = head;
const _: for<'a> fn(&'a Command<'_>) -> Option<&'a str> = user;
const _: fn(&Command<'_>) -> (SessionId, ClientSeq) = content::origin;
const _: fn(u64) -> String = date;
const _: fn(&str) -> Result<Secret, String> = decode_secret;
const _: fn(&[u8]) -> Result<Request, Error> = decode_request;
const _: fn(&[u8]) -> Result<Response, Error> = decode_response;
const _: fn(&[u8]) -> Option<&[u8]> = command_in;
const _: () = assert!(peer::SHARED_ENTRIES == 2_u16 && peer::LINK_HEARTBEATS == 3_u16);

/// Command 1 of session 7, in which `ann` creates the room `Ops`.
const CREATE: &str = "031902000100110000000701010103616e6e034f7073036f707300";

fn bytes(digits: &str) -> Vec<u8> {
    hex::decode(digits).expect("valid hex")
}

#[test]
fn frames_are_decoded_as_version_1() {
    let hello = decode_request(&bytes("00fc53594e4301010d73796e636e657420302e312e30"));
    assert_eq!(hello, Ok(Request::Hello { agent: "syncnet 0.1.0".into() }));
    let lookup = decode_request(&bytes("0401036f707301"));
    assert_eq!(lookup, Ok(Request::Lookup { id: 1, name: "ops".into(), fresh: true }));
    let who = decode_response(&bytes("09010103616e6e"));
    assert_eq!(who, Ok(Response::Who { id: 1, users: vec!["ann".into()], away: Vec::new() }));
    for invalid in ["", "07", "f0"] {
        assert!(matches!(decode_request(&bytes(invalid)), Err(Error::Malformed { .. })), "{invalid}");
        assert!(matches!(decode_response(&bytes(invalid)), Err(Error::Malformed { .. })), "{invalid}");
    }
}

#[test]
fn a_command_is_borrowed_only_from_a_complete_command_frame() {
    let frame = bytes(CREATE);
    assert_eq!(command_in(&frame), Some(&frame[2..]));
    for other in ["", "0302ff", "0301ffff", "0401ff"] {
        assert_eq!(command_in(&bytes(other)), None, "{other}");
    }
}

#[test]
fn commands_report_their_content_user_and_origin() {
    let Ok(Request::Act(operation)) = decode_request(&bytes(CREATE)) else { panic!("expected an operation") };
    let header = operation.head;
    let (own, none) = ((SessionId(7), ClientSeq(1)), (SessionId(0), ClientSeq(0)));
    let skip = ServerCommand::Skip { head: header, code: Code::BadText };
    let release = LeaderCommand::Release { session: SessionId(7), user: "ann".into() };
    for (command, expected) in [
        (Command::Act(operation), (Some(Content::Created), Some(&header), Some("ann"), own)),
        (Command::Server(skip), (None, Some(&header), None, own)),
        (Command::Leader(release), (Some(Content::Left), None, None, none)),
        (Command::Leader(LeaderCommand::ForgetKeys), (None, None, None, none)),
    ] {
        assert_eq!((content(&command), head(&command), user(&command), origin(&command)), expected);
    }
}

#[test]
fn dates_change_at_midnight_utc() {
    assert_eq!([date(86_399_999), date(86_400_000)], ["1970-01-01", "1970-01-02"]);
}

#[test]
fn exactly_one_secret_is_decoded() {
    let digits = "ff".repeat(33);
    for valid in [format!("{digits}\n"), "/".repeat(44)] {
        assert_eq!(decode_secret(&valid).map(|secret| secret.0), Ok(vec![255; 33]));
    }
    for invalid in ["ffff", "?", &format!("{digits}\nnext: {digits}")] {
        assert!(decode_secret(invalid).is_err(), "{invalid}");
    }
}
