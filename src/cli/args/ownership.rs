//! Command-line parsing for `syncnetctl integration`, and for the handover options of `syncnetctl user`.

use super::{CONFIG, Matches, Opt, Table, UsageError, bench};
use crate::model::{Name, bot_label, bot_name};
use crate::util::quantity::{DAY_MS, duration_ms};

pub(super) const AS_JSON: Opt = Opt::flag("json", "Print one JSON object per line");
const HANDOVER: &[Opt] = &[
    Opt::flag("keep-bots", "Keep the account's bots posting, as shared bots that the administrators manage"),
    Opt::value(
        "successor",
        "NAME",
        "Give NAME the account's on-call shifts, and the rooms that only this account owns",
    ),
    Opt::flag("pass-rooms", "Pass the rooms that only this account owns to another member"),
    Opt::flag("revoke-keys", "Revoke the account's logins and tokens, and the shared tools' tokens that it was given"),
    Opt::flag("dry-run", "Only list the bots, rooms and on-call shifts that would be affected; change nothing"),
];

pub(super) static SUSPEND: Table = Table {
    name: "syncnetctl user suspend",
    summary: "Block an account until restored, and list the affected bots and shifts",
    usage: &["[OPTIONS] NAME"],
    options: &[HANDOVER, &[AS_JSON, CONFIG], bench::COMMON],
    subcommands: &[],
    notes: "You can hand over bots, rooms and on-call shifts even if the account is already suspended.",
    misuse: 2,
};

pub(super) static DELETE: Table = Table {
    name: "syncnetctl user delete",
    summary: "Delete an account, free its name, and list the affected bots and shifts",
    ..SUSPEND
};

pub(super) static INTEGRATION: Table = Table {
    name: "syncnetctl integration",
    summary: "Manage the tools that post for the team",
    usage: &[
        "list [OPTIONS]",
        "add|adopt|suspend|restore|delete [OPTIONS] NAME",
        "rotate [OPTIONS] NAME [ID]",
        "revoke [OPTIONS] NAME ID",
        "dismiss [OPTIONS] ID",
    ],
    options: &[
        &[
            Opt::value(
                "room",
                "ROOM",
                "With `integration add`: let the new tool's token post only in ROOM (repeatable)",
            ),
            Opt::value(
                "overlap",
                "DURATION",
                "With `integration rotate`: how long the old token still works [default: 24h]",
            ),
            AS_JSON,
            CONFIG,
        ],
        bench::COMMON,
    ],
    subcommands: &[
        ("list", "List shared and personal bots, and tokens that failed to post"),
        ("add", "Create a team integration or another token, and print it once"),
        ("adopt", "Make a personal bot a team integration, keeping its tokens"),
        ("rotate", "Replace a token, and print the new one once"),
        ("revoke", "Revoke a token immediately"),
        ("dismiss", "Stop reporting that a token was rejected"),
        ("suspend", "Reject an integration's posts until it is restored"),
        ("restore", "Lift a suspension"),
        ("delete", "Delete a team integration and its tokens"),
    ],
    notes: "Requires an administrator account or read access to the cluster secret.",
    misuse: 2,
};

/// A command that needs feature level 9.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OwnershipCommand {
    Show { name: String },
    Offboard { name: String, deletes: bool, handover: Handover },
    ResetLink { name: String, revokes_keys: bool },
    RemoveDestination { name: String, destination: u64 },
    Integrations,
    AddIntegration { bot: String, rooms: Vec<String> },
    Adopt { bot: String },
    Rotate { bot: String, key: Option<String>, overlap_ms: u64 },
    Dismiss { key: String },
}

impl OwnershipCommand {
    /// Returns the part of the command line that an older server does not support.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            OwnershipCommand::Show { .. } => "syncnetctl user show",
            OwnershipCommand::Offboard { .. } => "--keep-bots, --successor, --pass-rooms, --revoke-keys or --dry-run",
            OwnershipCommand::ResetLink { .. } => "--link",
            OwnershipCommand::RemoveDestination { .. } => "syncnetctl user detach",
            _ => "syncnetctl integration",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Handover {
    pub keeps_bots: bool,
    pub successor: Option<String>,
    pub passes_rooms: bool,
    pub revokes_keys: bool,
    pub is_dry_run: bool,
}

/// Parses the options of `user suspend` or `user delete`. Returns `None` if there are none.
pub(super) fn handover(table: &Table, matches: &Matches) -> Result<Option<Handover>, UsageError> {
    let handover = Handover {
        keeps_bots: matches.flag("keep-bots"),
        successor: table.option_text(matches, "successor")?,
        passes_rooms: matches.flag("pass-rooms") || matches.flag("successor"),
        revokes_keys: matches.flag("revoke-keys"),
        is_dry_run: matches.flag("dry-run"),
    };
    Ok(Some(handover).filter(|it| *it != Handover::default()))
}

/// Returns the account name of an integration, whose marker may have been typed.
pub(super) fn account_name(label: String) -> String {
    bot_name(&Name::from(bot_label(&label).unwrap_or(&label))).shown.to_string()
}

/// Parses a subcommand of `integration`. Returns `None` if it is unknown, or one that every account has.
pub(super) fn integration(
    verb: &str,
    matches: &Matches,
    mut word: impl FnMut(&str) -> Result<String, UsageError>,
) -> Result<Option<OwnershipCommand>, UsageError> {
    let table = &INTEGRATION;
    for (option, only) in [("room", "add"), ("overlap", "rotate")] {
        if matches.flag(option) && verb != only {
            return Err(table.usage_error(format!("--{option} applies only to {only}")));
        }
    }
    let mut bot = || word("NAME").map(account_name);
    Ok(Some(match verb {
        "list" => OwnershipCommand::Integrations,
        "add" => {
            let rooms = matches.all("room").map(|value| table.text("room", value)).collect::<Result<_, _>>()?;
            OwnershipCommand::AddIntegration { bot: bot()?, rooms }
        }
        "adopt" => OwnershipCommand::Adopt { bot: bot()? },
        "rotate" => {
            let parse = |text: String| {
                let ms = duration_ms(&text, f64::trunc).or((text.trim() == "0").then_some(0));
                ms.ok_or_else(|| table.usage_error(format!("--overlap {text:?} must be a duration such as 24h, or 0")))
            };
            let overlap_ms = table.option_text(matches, "overlap")?.map_or(Ok(DAY_MS), parse)?;
            OwnershipCommand::Rotate { bot: bot()?, key: word("ID").ok(), overlap_ms }
        }
        "dismiss" => OwnershipCommand::Dismiss { key: word("ID")? },
        _ => return Ok(None),
    }))
}
