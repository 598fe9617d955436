//! Parses a line of chat input: a message or a slash command.

use super::paths;
use crate::limits;
use crate::model::{Amendment, NotificationLevel, RoomRole};
use crate::types::Span;
use crate::util::plain_text::is_blank;

/// A parsed line of input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChatInput {
    /// A blank line.
    Nothing,
    /// A message.
    Text(String),
    /// `/create ROOM`
    Create(String),
    /// `/join ROOM`
    Join(String),
    /// `/leave [ROOM]`
    Leave(Option<String>),
    /// `/rooms`
    Rooms,
    /// `/who [ROOM]`
    Who(Option<String>),
    /// `/whereami`
    WhereAmI,
    /// `/history [N]`
    History(u32),
    /// `/topic [TEXT]`
    Topic(Option<String>),
    /// `/name NAME`
    Name(String),
    /// `/private ROOM`
    Private(String),
    /// `/msg NAMES [TEXT]`
    Tell(Vec<String>, String),
    /// `/set NAME ROLE`, `/invite NAME`, or `/remove NAME` if the role is `None`.
    Place(String, Option<RoomRole>),
    /// `/rename ROOM`
    Title(String),
    /// `/archive` and `/reopen`
    Archive(bool),
    /// `/delete ROOM`
    Delete(String),
    /// `/edit`, `/undo`, `/react`, `/take`, `/release`, `/done` or `/remind`, with optional words that select the target
    /// message.
    Amend(Amendment<'static>, String),
    /// `/alerts`, `/inbox`, `/notify` or `/escalate`
    Notifications(NotificationCommand),
    /// `/upload`, `/download` or `/cancel`
    File(FileCommand),
    /// `/reply TEXT`
    Reply(String),
    /// `/since [TIME]`
    Since(Option<Span>),
    /// `/search WORDS`
    Search(String),
    /// `/ping`
    Ping,
    /// `/status`
    Status,
    /// `/help`
    Help,
    /// `/quit`
    Quit,
    /// An invalid command, with the error message.
    Wrong(String),
}

/// A command about alerts or notifications.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NotificationCommand {
    /// `/alerts`
    Alerts,
    /// `/inbox`
    Inbox,
    /// `/notify`
    ShowLevel,
    /// `/notify LEVEL`. `None` restores the default.
    SetLevel(Option<NotificationLevel>),
    /// `/escalate`
    ShowEscalation,
    /// `/escalate DELAY USER...`, or `/escalate off` if there are no users.
    SetEscalation(Span, Vec<String>),
}

/// A command about files. Paths have no quotes, but may start with `~`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileCommand {
    /// `/upload PATH [TEXT]`
    Upload { path: String, text: String },
    /// `/download [NUMBER] [DIR]`
    Download { number: Option<u64>, directory: String },
    /// `/cancel`
    Cancel,
}

impl ChatInput {
    /// Returns true if the input's meaning depends on the current room.
    #[must_use]
    pub fn needs_room(&self) -> bool {
        match self {
            ChatInput::Text(_)
            | ChatInput::Create(_)
            | ChatInput::Private(_)
            | ChatInput::Join(_)
            | ChatInput::Leave(_)
            | ChatInput::Who(_)
            | ChatInput::History(_)
            | ChatInput::Since(_)
            | ChatInput::Reply(_)
            | ChatInput::Search(_)
            | ChatInput::Topic(_)
            | ChatInput::Place(..)
            | ChatInput::Title(_)
            | ChatInput::Archive(_)
            | ChatInput::Delete(_)
            | ChatInput::Amend(..) => true,
            // `/msg` does not use the current room, but it must not overtake earlier lines, because `/edit` applies to
            // the last message sent.
            ChatInput::Tell(..) => true,
            ChatInput::File(command) => matches!(command, FileCommand::Upload { .. }),
            ChatInput::Notifications(command) => {
                !matches!(command, NotificationCommand::Alerts | NotificationCommand::Inbox)
            }
            ChatInput::Nothing
            | ChatInput::Rooms
            | ChatInput::WhereAmI
            | ChatInput::Name(_)
            | ChatInput::Ping
            | ChatInput::Status
            | ChatInput::Help
            | ChatInput::Quit
            | ChatInput::Wrong(_) => false,
        }
    }
}

/// Default number of messages for `/history`.
const HISTORY_DEFAULT: u32 = 20;

/// The output of `/help`.
pub const HELP: &str = "\
/create ROOM          Create a room and join it
/join ROOM            Join a room, or switch to one you have joined
/private ROOM         Create a private room, visible only to its members
/leave [ROOM]         Leave a room
/rooms                List rooms
/who [ROOM]           List the users in a room
/whereami             Show your name, room and server
/history [N]          Show the last N messages [default: 20]
/since [TIME]         Show unread messages, or all from the past TIME (10m)
/search WORDS         Search; filter by from:ann in:ops after:10m before:02:10
/msg NAME [TEXT]      Message ann or ann,bob; without TEXT, open the chat
/edit TEXT            Edit your last message
/undo [WORDS]         Delete your last message, or the one matching WORDS
/reply TEXT           Reply to the last message from another user
/upload PATH [TEXT]   Post a file; quote a PATH that has spaces
/download [N] [DIR]   Save file number N, or the last one shown
/cancel               Cancel your uploads and downloads
/alerts               List the open alerts of all rooms
/take [N|WORDS]       Take alert N, the one matching WORDS, or the last message
/ack [N|WORDS]        Same as /take
/release [N|WORDS]    Release an alert, so that it is untaken again
/done [N|WORDS]       Mark an alert or a message as done
/settle [N|WORDS]     Same as /done
/inbox                Show your latest mentions, direct messages and alerts
/notify [LEVEL]       Show or set notifications: all, mentions, muted, default
/escalate TIME NAME   Notify NAME of alerts left untaken; /escalate off ends it
/react EMOJI [WORDS]  Add or remove a reaction
/remind TIME [WORDS]  Repeat a message every TIME until it is taken
/topic [TEXT]         Show or set the room's topic
/invite NAME          Add a user to the room
/set NAME ROLE        Set a role: owner, moderator, member, muted or banned
/remove NAME          Remove a user from the room
/rename ROOM          Rename the room
/archive              Make the room read-only; /reopen undoes this
/delete ROOM          Delete the room and all its messages
/name NAME            Change your name
/ping                 Measure the round-trip time to the server
/status               Show server status
/help                 Show this help
/quit                 Exit (or press Ctrl-D, or Ctrl-C twice)
//TEXT                Send a message that starts with a slash";

/// Parses one line of input.
#[must_use]
pub fn parse(line: &str) -> ChatInput {
    let line = line.trim_end_matches(['\r', '\n']);
    if is_blank(line) {
        return ChatInput::Nothing;
    }
    let Some(command) = line.strip_prefix('/') else {
        return ChatInput::Text(line.to_string());
    };
    if command.starts_with('/') {
        return ChatInput::Text(command.to_string());
    }
    let (word, rest) = command.split_once(char::is_whitespace).unwrap_or((command, ""));
    let rest = rest.trim();
    let (first, more) =
        rest.split_once(char::is_whitespace).map_or((rest, ""), |(first, more)| (first, more.trim_start()));
    let argument = || (!rest.is_empty()).then(|| rest.to_string());
    let usage = |arguments: &str| ChatInput::Wrong(format!("usage: /{word} {arguments}"));
    match word.to_ascii_lowercase().as_str() {
        "create" => argument().map_or_else(|| usage("ROOM"), ChatInput::Create),
        "join" => argument().map_or_else(|| usage("ROOM"), ChatInput::Join),
        "leave" => ChatInput::Leave(argument()),
        "rooms" => ChatInput::Rooms,
        "who" => ChatInput::Who(argument()),
        "whereami" => ChatInput::WhereAmI,
        "history" if rest.is_empty() => ChatInput::History(HISTORY_DEFAULT),
        "history" => rest.parse().map_or_else(
            |_| ChatInput::Wrong(format!("/history: {rest} is not a valid number of messages")),
            ChatInput::History,
        ),
        "topic" => ChatInput::Topic(argument()),
        "private" => argument().map_or_else(|| usage("ROOM"), ChatInput::Private),
        "msg" | "tell" if rest.is_empty() => usage("NAME"),
        "msg" | "tell" => {
            let recipients = first.split(',').filter(|name| !name.is_empty()).map(str::to_string);
            ChatInput::Tell(recipients.collect(), more.to_string())
        }
        "invite" => argument().map_or_else(|| usage("NAME"), |name| ChatInput::Place(name, Some(RoomRole::Member))),
        "remove" => argument().map_or_else(|| usage("NAME"), |name| ChatInput::Place(name, None)),
        "set" => match RoomRole::from_name(more) {
            Some(role) => ChatInput::Place(first.to_string(), Some(role)),
            None => usage("NAME owner|moderator|member|muted|banned"),
        },
        "rename" => argument().map_or_else(|| usage("ROOM"), ChatInput::Title),
        "archive" => ChatInput::Archive(true),
        "reopen" => ChatInput::Archive(false),
        "delete" => argument().map_or_else(|| usage("ROOM"), ChatInput::Delete),
        "edit" => argument()
            .map_or_else(|| usage("TEXT"), |text| ChatInput::Amend(Amendment::Text(text.into()), String::new())),
        "undo" => ChatInput::Amend(Amendment::Deleted, rest.to_string()),
        "reply" => argument().map_or_else(|| usage("TEXT"), ChatInput::Reply),
        "react" if rest.is_empty() => usage("EMOJI"),
        "react" => ChatInput::Amend(Amendment::Reaction(first.to_string().into(), true), more.to_string()),
        "take" | "ack" => ChatInput::Amend(Amendment::Taken, rest.to_string()),
        "release" => ChatInput::Amend(Amendment::Released, rest.to_string()),
        "done" | "settle" => ChatInput::Amend(Amendment::Settled, rest.to_string()),
        "upload" => parse_upload(rest).map_or_else(|| usage("PATH [TEXT] (close all quotes in PATH)"), ChatInput::File),
        "download" => parse_download(rest).map_or_else(|| usage("[NUMBER] [DIR]"), ChatInput::File),
        "cancel" => ChatInput::File(FileCommand::Cancel),
        "alerts" => ChatInput::Notifications(NotificationCommand::Alerts),
        "inbox" => ChatInput::Notifications(NotificationCommand::Inbox),
        "notify" => parse_notify(rest).map_or_else(|| usage("[all|mentions|muted|default]"), ChatInput::Notifications),
        "escalate" => parse_escalate(rest)
            .map_or_else(|| usage("TIME NAME... (TIME is 1s to 24h), or /escalate off"), ChatInput::Notifications),
        "since" => match Span::parse(rest) {
            Some(ago) => ChatInput::Since(Some(ago)),
            None if rest.is_empty() => ChatInput::Since(None),
            None => usage("TIME (such as 10m or 2h)"),
        },
        "remind" => {
            let (min, max) = limits::REMINDER_INTERVAL_RANGE;
            match Span::parse(first).filter(|interval| (min..=max).contains(interval)) {
                Some(interval) => ChatInput::Amend(
                    Amendment::Reminder { text: "".into(), every_ms: interval.as_ms() },
                    more.to_string(),
                ),
                None => usage("TIME (1m to 24h)"),
            }
        }
        "search" if rest.is_empty() => usage("WORDS"),
        "search" => ChatInput::Search(rest.to_string()),
        "name" | "nick" => argument().map_or_else(|| usage("NAME"), ChatInput::Name),
        "ping" => ChatInput::Ping,
        "status" => ChatInput::Status,
        "help" | "" => ChatInput::Help,
        "quit" | "exit" => ChatInput::Quit,
        _ => ChatInput::Wrong(format!(
            "unknown command /{word}; /help lists the commands, //{word} sends it as a message"
        )),
    }
}

fn parse_upload(arguments: &str) -> Option<FileCommand> {
    let (path, text) = paths::split(arguments).filter(|(path, _)| !path.is_empty())?;
    Some(FileCommand::Upload { path, text: text.to_string() })
}

fn parse_download(arguments: &str) -> Option<FileCommand> {
    let (first, rest) = arguments.split_once(char::is_whitespace).unwrap_or((arguments, ""));
    let number = first.parse().ok();
    let (directory, extra) = paths::split(if number.is_some() { rest.trim_start() } else { arguments })?;
    let directory = if directory.is_empty() { ".".to_string() } else { directory };
    extra.is_empty().then_some(FileCommand::Download { number, directory })
}

fn parse_notify(argument: &str) -> Option<NotificationCommand> {
    let levels = [NotificationLevel::All, NotificationLevel::Mentions, NotificationLevel::Muted];
    Some(match argument.to_ascii_lowercase().as_str() {
        "" => NotificationCommand::ShowLevel,
        "default" => NotificationCommand::SetLevel(None),
        name => NotificationCommand::SetLevel(Some(levels.into_iter().find(|level| level.name() == name)?)),
    })
}

fn parse_escalate(arguments: &str) -> Option<NotificationCommand> {
    let mut words = arguments.split(|c: char| c.is_whitespace() || c == ',').filter(|word| !word.is_empty());
    let Some(first) = words.next().map(str::to_ascii_lowercase) else {
        return Some(NotificationCommand::ShowEscalation);
    };
    let users: Vec<String> = words.map(|user| user.strip_prefix('@').unwrap_or(user).to_string()).collect();
    if users.is_empty() {
        return (first == "off").then_some(NotificationCommand::SetEscalation(Span(0), users));
    }
    let (min, max) = limits::ESCALATION_DELAY_RANGE;
    let delay = Span::parse(&first).filter(|delay| (min..=max).contains(delay))?;
    Some(NotificationCommand::SetEscalation(delay, users))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_slash_starts_a_command_and_two_escape_it() {
        assert_eq!(parse("hello /join"), ChatInput::Text("hello /join".into()));
        assert_eq!(parse("//etc is full"), ChatInput::Text("/etc is full".into()));
        assert_eq!(parse("/join  ops "), ChatInput::Join("ops".into()));
        assert_eq!(parse("/JOIN ops"), ChatInput::Join("ops".into()));
        assert_eq!(parse("/history 5"), ChatInput::History(5));
        assert_eq!(parse("/history"), ChatInput::History(20));
        assert_eq!(parse("/topic"), ChatInput::Topic(None));
        assert_eq!(parse("/topic new plan"), ChatInput::Topic(Some("new plan".into())));
        assert_eq!(parse("  "), ChatInput::Nothing);
        assert!(matches!(parse("/join"), ChatInput::Wrong(_)));
        assert!(matches!(parse("/history x"), ChatInput::Wrong(_)));
        assert!(matches!(parse("/jion ops"), ChatInput::Wrong(text) if text.contains("/help")));
    }

    #[test]
    fn escalation_accepts_mentions_and_commas() {
        let set = |ms, users: &[&str]| {
            let users = users.iter().map(ToString::to_string).collect();
            ChatInput::Notifications(NotificationCommand::SetEscalation(Span::from_ms(ms), users))
        };
        for line in ["/escalate 10m ann bob", "/escalate 10M @ann, @bob", "/escalate  10m ann,bob,"] {
            assert_eq!(parse(line), set(600_000, &["ann", "bob"]), "{line}");
        }
        assert_eq!(parse("/escalate OFF"), set(0, &[]));
        for line in ["/escalate 10m", "/escalate ann", "/escalate off ann", "/escalate 25h ann", "/notify loud"] {
            assert!(matches!(parse(line), ChatInput::Wrong(_)), "{line}");
        }
    }

    #[test]
    fn help_lists_every_command() {
        for command in [
            "create x",
            "private x",
            "join x",
            "leave",
            "rooms",
            "who",
            "whereami",
            "history 5",
            "since 5m",
            "msg ann hi",
            "edit x",
            "undo",
            "react +1",
            "take",
            "ack disk",
            "reply yes",
            "remind 10m disk",
            "settle",
            "done 2",
            "release",
            "upload a.log",
            "download",
            "cancel",
            "alerts",
            "inbox",
            "notify Muted",
            "escalate",
            "topic",
            "set ann muted",
            "invite ann",
            "remove ann",
            "rename x",
            "archive",
            "delete x",
            "name x",
            "ping",
            "status",
            "help",
            "quit",
        ] {
            let word = command.split(' ').next().unwrap_or_default();
            assert!(HELP.contains(&format!("/{word} ")), "{command}");
            assert!(!matches!(parse(&format!("/{command}")), ChatInput::Wrong(_)), "{command}");
        }
        for invalid in ["/msg", "/set ann king", "/remind", "/remind 59s", "/search", "/since soon", "/edit", "/delete"]
        {
            assert!(matches!(parse(invalid), ChatInput::Wrong(_)), "{invalid}");
        }
        assert_eq!(
            parse("/msg ann,bob  hello you"),
            ChatInput::Tell(vec!["ann".into(), "bob".into()], "hello you".into())
        );
    }
}
