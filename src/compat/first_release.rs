//! Backward-compatible wrappers for functions that have gained a parameter since the first release, `655b252`. That
//! release had no TLS, no accounts and only version 1 of the client protocol.

use std::path::PathBuf;

use crate::cli::args::bench::Bench;
use crate::cli::benchmark;
use crate::cli::commands::chat::terminal;
use crate::cli::commands::render::Style;
use crate::cli::commands::send::{self, SendOptions};
use crate::cli::commands::tail::{self, TailOptions};
use crate::cli::status::query::{self, QueryError, StatusClient, StatusResponse, Survey};
use crate::client::core::calls::Options;
use crate::client::settings::Settings;
use crate::model::{Response, RoomEvent};
use crate::protocol::native;
use crate::tls::trust::TlsConnector;
use crate::types::{Span, Usage};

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
