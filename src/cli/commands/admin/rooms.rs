//! Runs `syncnetctl room`.

use std::time::Duration;

use serde::Serialize;

use crate::cli::args::rooms::RoomCommand;
use crate::cli::commands::accounts::format_rooms;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::json::to_json;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_AUTH, rejection_code};
use crate::client::core::calls::{Event, Query};
use crate::client::target::Operator;
use crate::model::{AccountRequest, AccountResponse, ErrorCode, RoomRequest};
use crate::tls::trust::TlsConnector;
use crate::types::{FeatureLevel, ServerId};

/// Runs the command, and returns what it prints. The timeout applies to each request.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn run(
    operator: &Operator,
    trust: TlsConnector,
    RoomCommand { mut request, json }: RoomCommand,
    timeout: Duration,
) -> Result<String, Failure> {
    let options = operator.options().map_err(|error| (EXIT_AUTH, error.0))?;
    let mut requester = Requester::start(options, trust, Some(timeout))?;
    requester.require_level(FeatureLevel::HOMES, "syncnetctl room")?;
    let mut rooms = Vec::new();
    loop {
        requester.reset_timeout(timeout);
        let response = requester.try_query(Query::Account(AccountRequest::Rooms(request.clone())))?;
        let response =
            response.map_err(|(code, text)| (rejection_code(code), advice(code).map_or(text, str::to_string)))?;
        let Event::Account { told: AccountResponse::Rooms(page, more), .. } = response else { break };
        let Some(last) = page.last().map(|room| room.id) else { break };
        rooms.extend(page);
        if !more {
            break;
        }
        request = RoomRequest::List { after: last };
    }
    let lines = match request {
        RoomRequest::List { .. } => format_rooms(&rooms, json),
        RoomRequest::Move { room, to } if json => {
            vec![to_json(&JsonChange { name: &room, home: Some(to), deleted: false })]
        }
        RoomRequest::Move { room, to } => vec![format!("the home of {} is now {to}", sanitize(&room))],
        RoomRequest::Delete { room } if json => vec![to_json(&JsonChange { name: &room, home: None, deleted: true })],
        RoomRequest::Delete { room } => vec![format!("deleted the room {}", sanitize(&room))],
    };
    Ok(lines.iter().map(|line| format!("{line}\n")).collect())
}

/// Replaces the messages whose advice is meant for chat users.
fn advice(code: ErrorCode) -> Option<&'static str> {
    match code {
        ErrorCode::NoSuchRoom => Some("no such room; `syncnetctl room list` shows the rooms that you can see"),
        ErrorCode::LoginNeeded => {
            Some("authentication required: run `syncnet login`, or name the cluster's configuration with --config FILE")
        }
        _ => None,
    }
}

#[derive(Serialize)]
struct JsonChange<'a> {
    name: &'a str,
    home: Option<ServerId>,
    deleted: bool,
}
