//! Command-line parsing for `syncnetctl room`.

use super::bench::COMMON;
use super::{CONFIG as CONFIG_FILE, Matches, Opt, Table, UsageError};
use crate::model::RoomRequest;
use crate::types::{RoomId, ServerId};

const OPTIONS: &[&[Opt]] = &[&[Opt::flag("json", "Print one JSON object per room"), CONFIG_FILE], COMMON];
const NOTES: &str = "A private room is only visible with the token or login of one of its members.\n\
    The exit codes are those of syncnet.\n\
            If `room move` or `room delete` cannot be completed, it exits with 1, and you can run it again.";

/// `syncnetctl room`, which requires a subcommand.
pub static ROOM: Table = Table {
    name: "syncnetctl room",
    summary: "List, move or delete rooms",
    usage: &["list [OPTIONS]", "move [OPTIONS] ROOM SERVER", "delete [OPTIONS] ROOM"],
    options: OPTIONS,
    subcommands: &[
        ("list", "List the rooms, and the server that numbers each one's messages"),
        ("move", "Choose the server that numbers a room's new messages"),
        ("delete", "Delete a room with all its messages and files"),
    ],
    notes: NOTES,
    misuse: 2,
};

/// `syncnetctl room list`.
pub static LIST: Table = Table {
    name: "syncnetctl room list",
    summary: "List the rooms, and the server that numbers each one's messages",
    usage: &["[OPTIONS]"],
    subcommands: &[],
    ..ROOM
};

/// `syncnetctl room move`.
pub static MOVE: Table = Table {
    name: "syncnetctl room move",
    summary: "Choose the server that numbers a room's messages (if ordering = \"home\")",
    usage: &["[OPTIONS] ROOM SERVER"],
    ..LIST
};

/// `syncnetctl room delete`.
pub static DELETE: Table = Table {
    name: "syncnetctl room delete",
    summary: "Delete a room with all its messages and files; this cannot be undone",
    usage: &["[OPTIONS] ROOM"],
    ..LIST
};

/// The arguments of `syncnetctl room`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RoomCommand {
    pub request: RoomRequest,
    /// Print JSON.
    pub json: bool,
}

/// Returns the table of a subcommand.
pub(super) fn table(word: &str) -> Option<&'static Table> {
    [("list", &LIST), ("move", &MOVE), ("delete", &DELETE)].into_iter().find(|(name, _)| *name == word).map(|it| it.1)
}

/// Parses a subcommand of `room` and removes its positional arguments from `matches`. Returns `None` for other commands.
pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<RoomCommand>, UsageError> {
    if ![&LIST, &MOVE, &DELETE].contains(&table) {
        return Ok(None);
    }
    let mut words = table.positionals(matches)?.into_iter();
    matches.positional.clear();
    let mut next = |missing: &str| words.next().ok_or_else(|| table.usage_error(missing));
    let request = if table == &LIST {
        RoomRequest::List { after: RoomId(0) }
    } else if table == &DELETE {
        RoomRequest::Delete { room: next("ROOM is missing; specify the room to delete")? }
    } else {
        let room = next("ROOM and SERVER are missing; for example, specify `ops server2`")?;
        let server = next("SERVER is missing; specify the new home")?;
        let to =
            ServerId::new(&server).ok_or_else(|| table.usage_error(format!("{server:?} is not a valid server ID")))?;
        RoomRequest::Move { room, to }
    };
    table.reject_extra(words.map(Into::into))?;
    Ok(Some(RoomCommand { request, json: matches.flag("json") }))
}
