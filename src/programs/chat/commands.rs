//! Parses a line of chat input: a message or a slash command.

use crate::limits;
use crate::plain::is_blank;
use crate::talk::{Amendment, Standing};
use crate::types::Span;

/// A parsed line of input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Typed {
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
    Place(String, Option<Standing>),
    /// `/rename ROOM`
    Title(String),
    /// `/archive` and `/reopen`
    Archive(bool),
    /// `/delete ROOM`
    Delete(String),
    /// `/edit`, `/undo`, `/react`, `/take`, `/settle` or `/remind`, with optional words that select the target message.
    Amend(Amendment<'static>, String),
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

impl Typed {
    /// Returns true if the input's meaning depends on the current room.
    #[must_use]
    pub fn needs_room(&self) -> bool {
        match self {
            Typed::Text(_)
            | Typed::Create(_)
            | Typed::Private(_)
            | Typed::Join(_)
            | Typed::Leave(_)
            | Typed::Who(_)
            | Typed::History(_)
            | Typed::Since(_)
            | Typed::Reply(_)
            | Typed::Search(_)
            | Typed::Topic(_)
            | Typed::Place(..)
            | Typed::Title(_)
            | Typed::Archive(_)
            | Typed::Delete(_)
            | Typed::Amend(..) => true,
            // Must stay in order with the other lines, because `/edit` refers to the last one.
            Typed::Tell(..) => true,
            Typed::Nothing
            | Typed::Rooms
            | Typed::WhereAmI
            | Typed::Name(_)
            | Typed::Ping
            | Typed::Status
            | Typed::Help
            | Typed::Quit
            | Typed::Wrong(_) => false,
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
/since [TIME]         Show unread messages, or the last TIME, such as 10m
/search WORDS         Search; filter by from:ann in:ops after:10m before:02:10
/msg NAME [TEXT]      Send a direct message to ann or ann,bob, or open it
/edit TEXT            Edit your last message
/undo [WORDS]         Delete your last message, or the one with WORDS
/reply TEXT           Reply to the last message from another user
/take [WORDS]         Take on the last message, or the last one with WORDS
/ack [WORDS]          Same as /take
/settle [WORDS]       Mark a message as resolved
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
pub fn parse(line: &str) -> Typed {
    let line = line.trim_end_matches(['\r', '\n']);
    if is_blank(line) {
        return Typed::Nothing;
    }
    let Some(command) = line.strip_prefix('/') else {
        return Typed::Text(line.to_string());
    };
    if command.starts_with('/') {
        return Typed::Text(command.to_string());
    }
    let (word, rest) = command.split_once(char::is_whitespace).unwrap_or((command, ""));
    let rest = rest.trim();
    let (first, more) =
        rest.split_once(char::is_whitespace).map_or((rest, ""), |(first, more)| (first, more.trim_start()));
    let given = || (!rest.is_empty()).then(|| rest.to_string());
    let needs = |what: &str| Typed::Wrong(format!("usage: /{word} {what}"));
    match word.to_ascii_lowercase().as_str() {
        "create" => given().map_or_else(|| needs("ROOM"), Typed::Create),
        "join" => given().map_or_else(|| needs("ROOM"), Typed::Join),
        "leave" => Typed::Leave(given()),
        "rooms" => Typed::Rooms,
        "who" => Typed::Who(given()),
        "whereami" => Typed::WhereAmI,
        "history" if rest.is_empty() => Typed::History(HISTORY_DEFAULT),
        "history" => rest.parse().map_or_else(
            |_| Typed::Wrong(format!("/history: {rest} is not a valid number of messages")),
            Typed::History,
        ),
        "topic" => Typed::Topic(given()),
        "private" => given().map_or_else(|| needs("ROOM"), Typed::Private),
        "msg" | "tell" if rest.is_empty() => needs("NAME"),
        "msg" | "tell" => {
            let people = first.split(',').filter(|name| !name.is_empty()).map(str::to_string);
            Typed::Tell(people.collect(), more.to_string())
        }
        "invite" => given().map_or_else(|| needs("NAME"), |name| Typed::Place(name, Some(Standing::Member))),
        "remove" => given().map_or_else(|| needs("NAME"), |name| Typed::Place(name, None)),
        "set" => match Standing::named(more) {
            Some(standing) => Typed::Place(first.to_string(), Some(standing)),
            None => needs("NAME owner|moderator|member|muted|banned"),
        },
        "rename" => given().map_or_else(|| needs("ROOM"), Typed::Title),
        "archive" => Typed::Archive(true),
        "reopen" => Typed::Archive(false),
        "delete" => given().map_or_else(|| needs("ROOM"), Typed::Delete),
        "edit" => {
            given().map_or_else(|| needs("TEXT"), |text| Typed::Amend(Amendment::Text(text.into()), String::new()))
        }
        "undo" => Typed::Amend(Amendment::Deleted, rest.to_string()),
        "reply" => given().map_or_else(|| needs("TEXT"), Typed::Reply),
        "react" if rest.is_empty() => needs("EMOJI"),
        "react" => Typed::Amend(Amendment::Reaction(first.to_string().into(), true), more.to_string()),
        "take" | "ack" => Typed::Amend(Amendment::Taken, rest.to_string()),
        "settle" => Typed::Amend(Amendment::Settled, rest.to_string()),
        "since" => match Span::read(rest) {
            Some(ago) => Typed::Since(Some(ago)),
            None if rest.is_empty() => Typed::Since(None),
            None => needs("TIME (such as 10m or 2h)"),
        },
        "remind" => {
            let (least, most) = limits::REMINDER_EVERY;
            match Span::read(first).filter(|every| (least..=most).contains(every)) {
                Some(every) => {
                    Typed::Amend(Amendment::Reminder { text: "".into(), every_ms: every.as_ms() }, more.to_string())
                }
                None => needs("TIME (1m to 24h)"),
            }
        }
        "search" if rest.is_empty() => needs("WORDS"),
        "search" => Typed::Search(rest.to_string()),
        "name" | "nick" => given().map_or_else(|| needs("NAME"), Typed::Name),
        "ping" => Typed::Ping,
        "status" => Typed::Status,
        "help" | "" => Typed::Help,
        "quit" | "exit" => Typed::Quit,
        _ => Typed::Wrong(format!("unknown command /{word}; /help lists the commands, //{word} sends it as a message")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_slash_starts_a_command_and_two_escape_it() {
        assert_eq!(parse("hello /join"), Typed::Text("hello /join".into()));
        assert_eq!(parse("//etc is full"), Typed::Text("/etc is full".into()));
        assert_eq!(parse("/join  ops "), Typed::Join("ops".into()));
        assert_eq!(parse("/JOIN ops"), Typed::Join("ops".into()));
        assert_eq!(parse("/history 5"), Typed::History(5));
        assert_eq!(parse("/history"), Typed::History(20));
        assert_eq!(parse("/topic"), Typed::Topic(None));
        assert_eq!(parse("/topic new plan"), Typed::Topic(Some("new plan".into())));
        assert_eq!(parse("  "), Typed::Nothing);
        assert!(matches!(parse("/join"), Typed::Wrong(_)));
        assert!(matches!(parse("/history x"), Typed::Wrong(_)));
        assert!(matches!(parse("/jion ops"), Typed::Wrong(text) if text.contains("/help")));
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
            assert!(!matches!(parse(&format!("/{command}")), Typed::Wrong(_)), "{command}");
        }
        for wrong in ["/msg", "/set ann king", "/remind", "/remind 59s", "/search", "/since soon", "/edit", "/delete"] {
            assert!(matches!(parse(wrong), Typed::Wrong(_)), "{wrong}");
        }
        assert_eq!(parse("/msg ann,bob  hello you"), Typed::Tell(vec!["ann".into(), "bob".into()], "hello you".into()));
    }
}
