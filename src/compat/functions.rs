//! Released functions that a more general one has replaced. `paths` exports each under its released name.

use std::ffi::OsString;
use std::io;
use std::path::Path;

use crate::cli::args::accounts::{AccountCommand, AdminCommand};
use crate::cli::args::message::MessageOptions;
use crate::cli::args::{Parsed, UsageError, syncnet, syncnetctl, syncnetd};
use crate::cli::commands::connection::Failure;
use crate::cli::commands::send::{SendOptions, post_file, post_messages};
use crate::cli::commands::tail::{TailOptions, print_room};
use crate::cli::commands::{accounts, json};
use crate::cli::status::query::{Endpoint, QueryError, StatusClient, query_usage_at};
use crate::client::core::calls::Options;
use crate::config::JoinOptions;
use crate::model::{AccountRequest, KeySecret, RoomEvent};
use crate::protocol::websocket;
use crate::protocol::wire::search::{SearchTerm, terms_by_room};
use crate::storage::log::data_loss::WorstLoss;
use crate::storage::log::disk::Disk;
use crate::storage::log::reader::LogReader;
use crate::storage::log::threads::{self, LogThreads, Notify};
use crate::storage::log::writer::Log;
use crate::storage::maintenance::thread::{self, MaintenanceHandle};
use crate::storage::maintenance::worker::MaintenanceWorker;
use crate::tls::trust::TlsConnector;
use crate::types::{Lamport, Seq, Span, Usage};

pub fn parse_syncnet(args: impl IntoIterator<Item = OsString>) -> Result<Parsed<syncnet::Args>, UsageError> {
    Ok(syncnet::parse_line(args)?.map(|line| line.args))
}

pub fn parse_syncnetctl(args: impl IntoIterator<Item = OsString>) -> Result<Parsed<syncnetctl::Args>, UsageError> {
    Ok(syncnetctl::parse_invocation(args)?.map(|invocation| invocation.args))
}

pub fn parse_syncnetd(args: impl IntoIterator<Item = OsString>) -> Result<Parsed<syncnetd::Args>, UsageError> {
    Ok(syncnetd::parse_line(args, |_| None)?.map(|line| line.args))
}

pub fn parse_with_join(
    args: impl IntoIterator<Item = OsString>,
    variable: impl Fn(&str) -> Option<OsString>,
) -> Result<Parsed<(syncnetd::Args, Option<JoinOptions>)>, UsageError> {
    Ok(syncnetd::parse_line(args, variable)?.map(|line| (line.args, line.join)))
}

fn replying_to(parent: Option<Seq>) -> MessageOptions {
    let mut message = MessageOptions::default();
    message.parent = parent;
    message
}

#[must_use]
pub fn send(options: Options, trust: TlsConnector, send: SendOptions) -> u8 {
    send_reply(options, trust, send, None)
}

#[must_use]
pub fn send_reply(options: Options, trust: TlsConnector, send: SendOptions, parent: Option<Seq>) -> u8 {
    post_messages((options, trust), send, replying_to(parent))
}

#[must_use]
pub fn send_file(
    options: Options,
    trust: TlsConnector,
    send: &SendOptions,
    parent: Option<Seq>,
    path: &Path,
    name: Option<&str>,
) -> u8 {
    post_file(options, trust, send, &replying_to(parent), path, name).0
}

#[must_use]
pub fn tail(options: Options, trust: TlsConnector, tail: TailOptions) -> u8 {
    print_room(options, trust, tail, None)
}

#[must_use]
pub fn tail_with_downloads(options: Options, trust: TlsConnector, tail: TailOptions, directory: &Path) -> u8 {
    print_room(options, trust, tail, Some(directory))
}

#[must_use]
pub fn sent(line: u64, room: &str, seq: Seq, lamport: Lamport) -> String {
    json::sent_line(line, room, (seq, lamport), None)
}

#[must_use]
pub fn room_event(room: &str, event: &RoomEvent) -> String {
    json::event_line(room, event, None)
}

pub fn account_request(
    command: AccountCommand,
    key: KeySecret,
    user: Option<&str>,
    machine: &str,
) -> Result<(AccountRequest, String), Failure> {
    accounts::request_for(command, key, user, machine, "")
}

pub fn admin_request(command: AdminCommand) -> Result<Option<(AccountRequest, String)>, Failure> {
    accounts::admin_request_for(command, "")
}

pub fn query_usage(address: &str, timeout: Span, client: &StatusClient) -> Result<Usage, QueryError> {
    query_usage_at(&Endpoint::named(address), timeout, client)
}

pub fn encode_websocket_event(event: &RoomEvent<'_>, out: &mut Vec<u8>) {
    websocket::responses::encode_presented(event, Default::default(), out);
}

pub fn terms(payload: &[u8], mut add: impl FnMut(SearchTerm)) {
    terms_by_room(payload, |_, term| add(term));
}

pub fn spawn_log<D: Disk>(log: Log<D>, reader: LogReader<D>, notify: Notify) -> io::Result<LogThreads> {
    threads::start(log, reader, notify, WorstLoss::default())
}

pub fn spawn_maintenance<D: Disk>(worker: MaintenanceWorker<D>, notify: Notify) -> io::Result<MaintenanceHandle> {
    thread::start(worker, notify, WorstLoss::default())
}
