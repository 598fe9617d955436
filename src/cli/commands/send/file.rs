//! The `syncnet send --file` command.

use std::path::Path;
use std::time::{Duration, Instant};

use super::{POSTED_ELSEWHERE, SendOptions};
use crate::cli::args::message::MessageOptions;
use crate::cli::commands::connection::{Failure, ProgressLine, TransferConnection, rejection_of};
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{
    EXIT_INTERRUPTED, EXIT_OK, EXIT_REJECTED, HISTORY_CHANGED, Output, json, print_error, report,
};
use crate::client::core::calls::{Event, Options, Query};
use crate::client::core::files::{TransferError, Upload};
use crate::client::files::{self, FileFailure, FileSource, Uploaded};
use crate::client::key::idempotency_key;
use crate::limits;
use crate::model::{ErrorCode, Outcome};
use crate::tls::trust::TlsConnector;
use crate::types::RoomId;
use crate::util::plain_text::SEQUENCES_REMOVED;
use crate::util::text::ends::Ends;

/// The name of a file from stdin.
const STDIN_NAME: &str = "stdin";

type Connection = TransferConnection<ProgressLine>;

/// Posts a message with the file at `path`, or with stdin if that is `-`. Returns the exit code, and the cause if it was
/// the file that could not be read or was rejected.
pub(crate) fn post_file(
    options: Options,
    trust: TlsConnector,
    send: &SendOptions,
    message: &MessageOptions,
    path: &Path,
    name: Option<&str>,
) -> (u8, Option<String>) {
    let is_stdin = path == Path::new("-");
    let own_name = path.file_name().filter(|_| !is_stdin).map_or(STDIN_NAME.into(), |name| name.to_string_lossy());
    let name = name.unwrap_or(&own_name);
    let source = if is_stdin { FileSource::stdin() } else { FileSource::open(path) };
    let mut source = match source.map_err(|error| sanitize(&error.to_string())) {
        Ok(source) => source,
        Err(cause) => return (report((EXIT_REJECTED, cause.clone())), Some(cause)),
    };
    let mut connection = match Connection::start(options, trust, ProgressLine { file: None, catches_signals: true }) {
        Ok(connection) => connection,
        Err(failure) => return (report(failure), None),
    };
    connection.ui.start(name);
    let mut has_room = false;
    let result = upload(&mut connection, &mut source, (send, message), name, &mut has_room);
    let cause = match &result {
        Err(FileFailure::Local(error)) => Some(sanitize(&error.to_string())),
        Err(FileFailure::Transfer(TransferError::Rejected { text, .. })) if has_room => Some(sanitize(text)),
        _ => None,
    };
    connection.ui.file = None;
    let code = match result {
        Ok((room, Uploaded { outcome: Outcome::Posted { room: stored_in, seq, lamport, .. }, attachment }))
            if stored_in == room =>
        {
            let line = send.json.then(|| json::sent_line(1, &send.room, (seq, lamport), attachment.as_ref()));
            line.map_or(EXIT_OK, |line| print(&line))
        }
        Ok(_) => reject(send, "posted_elsewhere", (EXIT_REJECTED, POSTED_ELSEWHERE.to_string())),
        Err(failure) => match rejection_of(&failure) {
            Some(code) => reject(send, code.name(), connection.explain(failure)),
            None => report(connection.explain(failure)),
        },
    };
    // After an outage or a timeout, do not wait to close the session; it will expire.
    if matches!(code, EXIT_OK | EXIT_REJECTED | EXIT_INTERRUPTED) {
        connection.close();
    }
    (code, cause)
}

fn upload(
    connection: &mut Connection,
    source: &mut FileSource,
    (send, message): (&SendOptions, &MessageOptions),
    name: &str,
    has_room: &mut bool,
) -> Result<(RoomId, Uploaded), FileFailure<Failure>> {
    let notice =
        Ends::of(send.text.as_deref().unwrap_or_default().as_bytes()).into_text(message.is_alert()).and_then(|plain| {
            if plain.had_sequences {
                print_error(SEQUENCES_REMOVED);
            }
            message.notice(plain.text, send.replace.as_deref(), limits::MESSAGE_BYTES_CEILING)
        });
    let notice = notice.map_err(|error| {
        FileFailure::Transfer(TransferError::Rejected { code: error.code(), text: error.to_string() })
    })?;
    let dedup = send.id.as_deref().map(|id| idempotency_key(id, 1));
    let _ = connection.client.open();
    loop {
        let room = resolve_room(connection, send)?;
        *has_room = true;
        let upload = Upload { notice: notice.clone(), dedup, ..Upload::new(room, name.to_string(), 0) };
        match files::upload(connection, source, upload, send.timeout) {
            // Nothing was posted. The file goes to the room that now has this name.
            Err(failure) if rejection_of(&failure) == Some(ErrorCode::HistoryChanged) => print_error(HISTORY_CHANGED),
            result => return result.map(|uploaded| (room, uploaded)),
        }
    }
}

/// Finds or creates the room. Repeating that is safe, so it is repeated until its result is certain.
fn resolve_room(connection: &mut Connection, send: &SendOptions) -> Result<RoomId, FileFailure<Failure>> {
    let deadline = send.timeout.and_then(|timeout| Instant::now().checked_add(timeout));
    let rejected = |code: ErrorCode| {
        Err(FileFailure::Transfer(TransferError::Rejected {
            code,
            text: format!("{}: {}", send.room, send.explain(code)),
        }))
    };
    loop {
        let sent = match send.create {
            true => connection.client.submit(send.room_operation(), None),
            false => connection.client.query(Query::Lookup { name: send.room.clone(), fresh: true }),
        };
        let is_own = |ticket| sent == Ok(ticket);
        loop {
            match connection.next_event(deadline).map_err(FileFailure::Connection)? {
                None => return Err(FileFailure::Transfer(TransferError::Cancelled)),
                Some(Event::Done { ticket, outcome, .. }) if is_own(ticket) => match outcome {
                    Outcome::Room { room, created, .. } => {
                        send.report_new_room(created);
                        return Ok(room);
                    }
                    Outcome::Refused(ErrorCode::HistoryChanged) => break,
                    Outcome::Refused(code) => return rejected(code),
                    _ => return rejected(ErrorCode::Malformed),
                },
                Some(Event::Room { ticket, room, fresh: true }) if is_own(ticket) => {
                    return room.map_or_else(|| rejected(ErrorCode::NoSuchRoom), |info| Ok(info.room));
                }
                Some(Event::Room { ticket, .. } | Event::Unknown { ticket }) if is_own(ticket) => break,
                Some(Event::AskRefused { ticket, code, .. }) if is_own(ticket) => return rejected(code),
                Some(_) => {}
            }
        }
        std::thread::sleep(Duration::from_micros(limits::CLIENT_BUSY_RETRY_DELAY.0));
    }
}

fn reject(send: &SendOptions, error: &str, (code, text): Failure) -> u8 {
    if send.json { code.max(print(&json::rejected(1, &send.room, error, &text))) } else { report((code, text)) }
}

fn print(line: &str) -> u8 {
    let mut out = Output::default();
    out.line(line).and_then(|()| out.flush()).map_or_else(|stop| stop.code(), |()| EXIT_OK)
}
