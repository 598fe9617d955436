//! Command-line parsing for `syncnetctl alert`, `monitor` and `oncall`.

use super::ping::{self, Timing};
use super::{Matches, Opt, TLS, Table, UsageError};
use crate::model::{
    AlertChange, Amendment, ErrorCode, MonitorChange, Name, OverridePlan, RotationPlan, duration_warning,
    is_take_duration, parse_duration, split_names,
};
use crate::util::plain_text::AT_SIGNS;

/// Unlike the other subcommands, these act as a user, so they take no cluster configuration.
const CONNECTION: &[Opt] = &[
    Opt::flag("json", "Print one JSON object per line"),
    Opt::value("server", "HOST[:PORT]", "Server to try first (repeatable)").or('s'),
    Opt::value("timeout", "SECS", "Timeout in seconds [default: 30]"),
    TLS,
];

pub(super) static ALERT: Table = Table {
    name: "syncnetctl alert",
    summary: "List, acknowledge or close open alerts",
    usage: &[
        "list [OPTIONS] [ROOM]",
        "take|release|done [OPTIONS] ROOM NUMBER|KEY",
        "paging [OPTIONS] ROOM [threshold N | take TIME|off]",
    ],
    options: &[
        &[Opt::value("for", "DURATION", "With `alert take`: silence the alert, and let it page again after this time")],
        CONNECTION,
    ],
    subcommands: &[
        ("list", "List the open alerts of one room, or of all that you can read"),
        ("take", "Acknowledge an alert, which stops its escalation"),
        ("release", "Give a taken alert back, so that it pages people again"),
        ("done", "Mark an alert as done"),
        ("paging", "Show or set which alerts ring, and when acknowledgments expire"),
    ],
    notes: "The command uses your login or token. Its exit codes are those of the syncnet program.",
    misuse: 2,
};

pub(super) static MONITOR: Table = Table {
    name: "syncnetctl monitor",
    summary: "List or change job monitors",
    usage: &[
        "list [OPTIONS] [ROOM]",
        "set|pause|resume|remove [OPTIONS] ROOM NAME",
        "senders [OPTIONS] ROOM NAME USER...|all",
    ],
    options: &[
        &[
            Opt::value("every", "DURATION", "With `monitor set`: how often the monitored job runs, such as 24h"),
            Opt::value(
                "schedule",
                "CRON",
                "With `monitor set`: when the monitored job runs, such as '30 2 * * 1-5' or @daily",
            ),
            Opt::value("tz", "ZONE", "With `monitor set`: time zone of the schedule [default: unchanged, or yours]"),
            Opt::value(
                "grace",
                "DURATION",
                "With `monitor set`: how long the job may be overdue or run before an alert opens",
            ),
        ],
        CONNECTION,
    ],
    subcommands: &[
        ("list", "List the monitors of one room, or of all that you can read"),
        ("set", "Create a monitor, or change its schedule"),
        ("pause", "Open no alert until the job reports again"),
        ("resume", "End a pause, so that a silent job opens an alert again"),
        ("remove", "Remove a monitor"),
        ("senders", "Choose which users and bots may report the job's result"),
    ],
    ..ALERT
};

pub(super) static ON_CALL: Table = Table {
    name: "syncnetctl oncall",
    summary: "Show or change who is on call",
    usage: &[
        "list [OPTIONS] [ROOM]",
        "set [OPTIONS] ROOM NAME...",
        "clear [OPTIONS] ROOM",
        "rotation [OPTIONS] ROOM [NAME... SCHEDULE | off]",
        "override [OPTIONS] ROOM NAME... on DAY",
        "override [OPTIONS] ROOM NAME... [from TIME] to TIME",
        "override [OPTIONS] ROOM remove N",
    ],
    options: &[CONNECTION],
    subcommands: &[
        ("list", "Show who is on call in one room, or in all that you can read"),
        ("set", "Replace the users on call"),
        ("clear", "Take everyone off call"),
        ("rotation", "Show the shifts, or set them, as in: ann bob weekly mon 09:00 Europe/Berlin"),
        ("override", "Put users on call for a while, as in: bob from fri 18:00 to mon 09:00"),
    ],
    ..ALERT
};

/// The arguments of `syncnetctl alert`, `monitor` or `oncall`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AlertCommand {
    /// Only a list may lack its room.
    pub(crate) room: Option<String>,
    pub(crate) action: AlertAction,
    pub(crate) json: bool,
    /// Warnings about the command line.
    pub(crate) hints: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AlertAction {
    ListAlerts,
    ListMonitors,
    ListOnCall,
    /// Amends the alert with this message number or key.
    Amend(String, Amendment<'static>),
    /// Takes it for this many milliseconds.
    Snooze(String, u64),
    ShowPaging,
    ShowRotation,
    SetMonitor(String, Timing),
    Configure(AlertChange),
}

pub(super) fn table(word: &str) -> Option<&'static Table> {
    [&ALERT, &MONITOR, &ON_CALL].into_iter().find(|table| table.name.strip_prefix("syncnetctl ") == Some(word))
}

/// Parses `threshold N`, `take TIME` or `take off`, for `alert paging` and the chat's `/paging`. The caller checks the range.
pub(crate) fn paging_change(text: &str) -> Option<AlertChange> {
    let (setting, value) = text.trim().split_once(char::is_whitespace)?;
    match (&*setting.to_ascii_lowercase(), value.trim_start()) {
        ("threshold", priority) => priority.parse().ok().map(AlertChange::Threshold),
        ("take", off) if off.eq_ignore_ascii_case("off") => Some(AlertChange::TakeLimit(None)),
        ("take", limit) => parse_duration(limit).map(|limit| AlertChange::TakeLimit(Some(limit.as_ms()))),
        _ => None,
    }
}

/// Parses `NAME... weekly|daily ...` or `off`, for `oncall rotation` and the chat's `/rotation`. The server parses the schedule.
pub(crate) fn rotation_change(text: &str) -> Option<AlertChange> {
    let words = split_names(text);
    if matches!(&words[..], [word] if is_any(word, &["off"])) {
        return Some(AlertChange::Rotation(None));
    }
    let (users, schedule) = words.split_at(words.iter().position(|word| is_any(word, &["weekly", "daily"]))?);
    let plan = RotationPlan::new(users.iter().map(|word| user(word)).collect(), &schedule.join(" "), "");
    (!users.is_empty()).then(|| AlertChange::Rotation(Some(plan.into())))
}

/// Parses `NAME... [from|on TIME] [to|until|for TIME]` or `remove N`, for `oncall override` and the chat's `/override`. The
/// server parses the times.
pub(crate) fn override_change(text: &str) -> Option<AlertChange> {
    const ENDS: &[&str] = &["to", "until", "for"];
    let words = split_names(text);
    if let [verb, number] = &words[..]
        && is_any(verb, &["remove"])
    {
        return number.parse().ok().map(AlertChange::RemoveOverride);
    }
    let (users, times) =
        words.split_at(words.iter().position(|word| is_any(word, &["from", "on"]) || is_any(word, ENDS))?);
    let (start, end) = times.split_at(times.iter().position(|word| is_any(word, ENDS)).unwrap_or(times.len()));
    let [from, to] = [start, end].map(|words| words.get(1..).unwrap_or_default().join(" "));
    let plan = OverridePlan::new(users.iter().map(|word| user(word)).collect(), &from, &to);
    (!users.is_empty() && start.len() != 1 && end.len() != 1).then(|| AlertChange::Override(plan.into()))
}

fn is_any(word: &str, keywords: &[&str]) -> bool {
    keywords.iter().any(|keyword| word.eq_ignore_ascii_case(keyword))
}

/// Returns the user that a word names, with or without an `@`.
pub(crate) fn user(word: &str) -> Name {
    word.trim_prefix(AT_SIGNS).into()
}

fn paging(table: &Table, words: &[String], hints: &mut Vec<String>) -> Result<AlertAction, UsageError> {
    let Some(value) = words.last() else { return Ok(AlertAction::ShowPaging) };
    hints.extend(duration_warning(value).map(|warning| format!("warning: {warning}")));
    let change = paging_change(&words.join(" ")).map(AlertAction::Configure);
    change.ok_or_else(|| table.usage_error("expected threshold 3|4|5, or take with a time such as 8h, or take off"))
}

/// Parses one of the commands and removes its positional arguments from `matches`. Returns `None` for other commands.
pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<AlertCommand>, UsageError> {
    if ![&ALERT, &MONITOR, &ON_CALL].contains(&table) {
        return Ok(None);
    }
    let mut words = table.positionals(matches)?.into_iter();
    matches.positional.clear();
    let verbs = Vec::from_iter(table.subcommands.iter().map(|(verb, _)| *verb));
    let verb = words.next().filter(|verb| verbs.contains(&verb.as_str()));
    let verb = verb.ok_or_else(|| table.usage_error(format!("expected one of {}", verbs.join(", "))))?;
    if let Some(name) = ping::SCHEDULE_OPTIONS.iter().find(|name| verb != "set" && matches.flag(name)) {
        return Err(table.usage_error(format!("--{name} applies only to set")));
    }
    if verb != "take" && matches.flag("for") {
        return Err(table.usage_error("--for applies only to take"));
    }
    let (room, mut hints) = (words.next(), Vec::new());
    if room.is_none() && verb != "list" {
        return Err(table.usage_error("ROOM is missing"));
    }
    let mut next = |name: &str| words.next().ok_or_else(|| table.usage_error(format!("{name} is missing")));
    let monitor = |name: String, change| AlertAction::Configure(AlertChange::Monitor(name.as_str().into(), change));
    let action = match verb.as_str() {
        "list" if table == &ALERT => AlertAction::ListAlerts,
        "list" if table == &MONITOR => AlertAction::ListMonitors,
        "list" => AlertAction::ListOnCall,
        "take" => match ping::duration(table, matches, "for", &mut hints)? {
            Some(ms) if is_take_duration(ms) => AlertAction::Snooze(next("NUMBER or KEY")?, ms),
            Some(_) => return Err(table.usage_error(ErrorCode::BadTakeDuration)),
            None => AlertAction::Amend(next("NUMBER or KEY")?, Amendment::Taken),
        },
        "paging" => paging(table, &Vec::from_iter(words.by_ref()), &mut hints)?,
        "rotation" => match Vec::from_iter(words.by_ref()).join(" ") {
            text if text.is_empty() => AlertAction::ShowRotation,
            text => AlertAction::Configure(rotation_change(&text).ok_or_else(|| {
                table.usage_error("expected users and a schedule, as in: ann bob weekly mon 09:00; or off")
            })?),
        },
        "override" => AlertAction::Configure(
            override_change(&Vec::from_iter(words.by_ref()).join(" "))
                .ok_or_else(|| table.usage_error("expected users and times, as in: bob on sat; or remove N"))?,
        ),
        "release" => AlertAction::Amend(next("NUMBER or KEY")?, Amendment::Released),
        "done" => AlertAction::Amend(next("NUMBER or KEY")?, Amendment::Settled),
        "senders" => {
            let change = AlertChange::senders(&next("NAME")?, &Vec::from_iter(words.by_ref()).join(" "));
            AlertAction::Configure(change.ok_or_else(|| table.usage_error("USER is missing; all allows every sender"))?)
        }
        "pause" => monitor(next("NAME")?, MonitorChange::Pause),
        "resume" => monitor(next("NAME")?, MonitorChange::Resume),
        "remove" => monitor(next("NAME")?, MonitorChange::Remove),
        "set" if table == &MONITOR => AlertAction::SetMonitor(next("NAME")?, ping::timing(table, matches, &mut hints)?),
        "set" => {
            let list = Vec::from_iter(words.by_ref()).join(",");
            let names = list.split(|c: char| c == ',' || c.is_whitespace()).filter(|name| !name.is_empty());
            let users: Vec<Name> = names.map(|name| name.trim_prefix('@').into()).collect();
            // An empty variable in a rotation script must not take everyone off call.
            if users.is_empty() {
                return Err(table.usage_error("NAME is missing; clear takes everyone off call"));
            }
            AlertAction::Configure(AlertChange::OnCall(users))
        }
        _ => AlertAction::Configure(AlertChange::OnCall(Vec::new())),
    };
    table.reject_extra(words.map(Into::into))?;
    Ok(Some(AlertCommand { room, action, json: matches.flag("json"), hints }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::Parsed;
    use crate::cli::args::syncnetctl::{Command, parse_invocation};

    #[test]
    fn parses_snoozes_and_the_paging_policy() {
        let configure = |change| Some(AlertAction::Configure(change));
        for (line, expected) in [
            ("alert take --for 8h ops 12", Some(AlertAction::Snooze("12".into(), 28_800_000))),
            ("alert take ops 12", Some(AlertAction::Amend("12".into(), Amendment::Taken))),
            ("alert take ops 12 8h", None),
            ("alert take --for 8 ops 12", None),
            ("alert take --for 31d ops 12", None),
            ("alert done --for 8h ops 12", None),
            ("oncall set --for 8h ops ann", None),
            ("alert paging ops", Some(AlertAction::ShowPaging)),
            ("alert paging ops threshold 5", configure(AlertChange::Threshold(5))),
            ("alert paging ops take 1s", configure(AlertChange::TakeLimit(Some(1000)))),
            ("alert paging ops take off", configure(AlertChange::TakeLimit(None))),
            ("alert paging ops take", None),
            ("alert paging", None),
        ] {
            let action =
                parse_invocation(line.split(' ').map(std::ffi::OsString::from)).ok().map(|parsed| match parsed {
                    Parsed::Run(args) => match args.args.command {
                        Command::Alerts(command) => command.action,
                        other => panic!("{line}: {other:?}"),
                    },
                    _ => panic!("{line}"),
                });
            assert_eq!(action, expected, "{line}");
        }
    }
}
