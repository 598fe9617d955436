//! Adapters for functions of the first release, `655b252`, that have since been replaced or have gained a parameter. That
//! release had no TLS, no accounts and only version 1 of the client protocol.

use std::path::PathBuf;

use crate::chat::command::{Command, Stamp};
use crate::cli::args::bench::Bench;
use crate::cli::benchmark;
use crate::cli::commands::chat::terminal;
use crate::cli::commands::render::Style;
use crate::cli::commands::send::{self, SendOptions};
use crate::cli::commands::tail::{self, TailOptions};
use crate::cli::commands::time::rfc3339;
use crate::cli::status::query::{self, QueryError, StatusClient, StatusResponse, Survey};
use crate::client::core::calls::Options;
use crate::client::settings::Settings;
use crate::config::{self, Secret};
use crate::model::{EventKind, Operation, OperationHeader, Request, Response, RoomEvent, SequencedOperation};
use crate::protocol::native::{self, RequestFrame, ResponseFrame};
use crate::protocol::wire::{Error, varint};
use crate::tls::trust::TlsConnector;
use crate::types::{ClientSeq, Position, RoomId, Seq, SessionId, Span, Usage};

fn guest() -> StatusClient {
    StatusClient::guest(TlsConnector::off())
}

pub fn ask(address: &str, timeout: Span) -> Result<StatusResponse, QueryError> {
    query::query_status(address, timeout, &guest())
}

pub fn ask_usage(address: &str, timeout: Span) -> Result<Usage, QueryError> {
    query::query_usage(address, timeout, &guest())
}

pub fn survey(addresses: &[String], timeout: Span) -> Survey {
    query::survey(addresses, timeout, &guest())
}

pub fn run_bench(bench: &Bench, settings: &Settings, timeout: Span) -> u8 {
    benchmark::run(bench, settings, timeout, TlsConnector::off())
}

pub fn run_chat(options: Options, room: String, style: Style, history: Option<PathBuf>) -> u8 {
    terminal::run(options, TlsConnector::off(), room, style, history)
}

pub fn run_send(options: Options, send: SendOptions) -> u8 {
    send::run(options, TlsConnector::off(), send)
}

pub fn run_tail(options: Options, tail: TailOptions) -> u8 {
    tail::run(options, TlsConnector::off(), tail)
}

pub fn encode_response(response: &Response, out: &mut Vec<u8>) {
    native::encode_response(1, response, out);
}

pub fn encode_item(event: &RoomEvent<'_>, out: &mut Vec<u8>) {
    native::encode_event(1, event, out);
}

pub fn decode_request(body: &[u8]) -> Result<Request, Error> {
    match native::decode_request(1, body)? {
        RequestFrame::Hello { agent, .. } => Ok(Request::Hello { agent }),
        RequestFrame::Act(SequencedOperation { head, user, act }, _) => {
            Ok(Request::Act(SequencedOperation { head, user: user.into_owned().into(), act: into_owned(act)? }))
        }
        RequestFrame::Ask(request) => Ok(request),
        RequestFrame::Unknown(tag) => Err(unknown_frame("request", tag)),
    }
}

/// Copies the texts of an operation. Like the first release, rejects the operations that were added later.
fn into_owned(operation: Operation<'_>) -> Result<Operation<'static>, Error> {
    Ok(match operation {
        Operation::Post { room, text, dedup } => Operation::Post { room, text: text.into_owned().into(), dedup },
        Operation::Topic { room, text } => Operation::Topic { room, text: text.into_owned().into() },
        Operation::Create { room, or_find } => Operation::Create { room, or_find },
        Operation::Join { room } => Operation::Join { room },
        Operation::Leave { room } => Operation::Leave { room },
        Operation::Rename { name } => Operation::Rename { name },
        Operation::Close => Operation::Close,
        _ => return Err(Error::Malformed { what: "operation", why: "not part of protocol version 1".to_string() }),
    })
}

pub fn decode_response(body: &[u8]) -> Result<Response, Error> {
    match native::decode_response(1, body)? {
        ResponseFrame::Welcome(_, response) | ResponseFrame::Answer(response) => Ok(response),
        ResponseFrame::Unknown(tag) => Err(unknown_frame("response", tag)),
    }
}

fn unknown_frame(what: &'static str, tag: u8) -> Error {
    Error::Malformed { what, why: format!("unknown frame type {tag}") }
}

/// Returns the encoded operation in a request frame, without validating it.
pub fn command_in(body: &[u8]) -> Option<&[u8]> {
    const OPERATION: u8 = 3;
    let mut rest = body.strip_prefix(&[OPERATION])?;
    varint::take_bytes(&mut rest).filter(|_| rest.is_empty())
}

/// Returns the kind of event that a command produces, if it produces any.
pub fn content<'a>(command: &'a Command<'_>) -> Option<EventKind<'a>> {
    Some(command.event(&Stamp::default(), (RoomId(0), Position(0), Seq(0)))?.what)
}

pub fn head<'a>(command: &'a Command<'_>) -> Option<&'a OperationHeader> {
    command.head()
}

pub fn user<'a>(command: &'a Command<'_>) -> Option<&'a str> {
    Some(&command.operation()?.user)
}

/// Returns the session and number of a command, or zeros if no session submitted it.
pub fn origin(command: &Command<'_>) -> (SessionId, ClientSeq) {
    command.head().map_or((SessionId(0), ClientSeq(0)), |head| (head.session, head.seq))
}

/// Formats milliseconds since the Unix epoch as a UTC date, such as `2026-11-20`.
pub fn date(ms: u64) -> String {
    rfc3339(ms).chars().take_while(|&c| c != 'T').collect()
}

pub fn decode_secret(text: &str) -> Result<Secret, String> {
    let secrets = <[Secret; 1]>::try_from(config::decode_secrets(text)?);
    secrets.map(|[secret]| secret).map_err(|_| "expected one secret; use decode_secrets during a rotation".to_string())
}
