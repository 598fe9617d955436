//! What is typed in the chat: a text, or a command that begins with a slash.

use crate::limits;
use crate::plain::is_blank;
use crate::talk::{Amendment, Standing};
use crate::types::Span;

/// What was typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Typed {
    /// Nothing.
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
    /// `/set NAME STANDING`; `None`: take out of the room.
    Place(String, Option<Standing>),
    /// `/rename ROOM`
    Title(String),
    /// `/archive` and `/reopen`
    Archive(bool),
    /// `/delete ROOM`
    Delete(String),
    /// `/edit TEXT`, `/undo`, `/react SIGN`, `/take`, `/settle` or `/remind TIME`; with words of the message that is meant, or none.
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
    /// None of these, and why.
    Wrong(String),
}

impl Typed {
    /// Whether it means another thing in another room.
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
            // It keeps its place among the lines, because `/edit` refers to the last of them.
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

/// Messages that `/history` shows if it isn't told.
const HISTORY_DEFAULT: u32 = 20;

/// What `/help` prints.
pub const HELP: &str = "\
/create ROOM          make a room and join it
/join ROOM            join a room, or go to one that you are in
/private ROOM         make a room that only its people know of
/leave [ROOM]         leave a room
/rooms                all rooms
/who [ROOM]           who is in the room
/whereami             your name, room and server
/history [N]          the last messages again (20)
/since [TIME]         what was said while you were away, or in the last 10m
/search WORDS         find them; also from:ann in:ops after:10m before:02:10
/msg NAME [TEXT]      talk to ann or ann,bob alone; without a text, go there
/edit TEXT            say your last message otherwise
/undo [WORDS]         delete it, or the message with these words
/reply TEXT           answer the last message of somebody else
/take [WORDS]         see to it, or to the last message with these words
/ack [WORDS]          the same
/settle [WORDS]       say that it is done
/react SIGN [WORDS]   mark it, or take your mark back
/remind TIME [WORDS]  repeat the last message every 10m until it is taken
/topic [TEXT]         the room's topic, or a new one
/invite NAME          let somebody into the room
/set NAME WHAT        make somebody owner, moderator, member, muted or banned
/remove NAME          take somebody out of the room
/rename ROOM          give the room another name
/archive              let nobody write there any more; /reopen ends that
/delete ROOM          delete the room, with all that was said there
/name NAME            take another name
/ping                 how far the server is away
/status               how the server is
/help                 this
/quit                 leave (so do Ctrl-D and Ctrl-C twice)
//TEXT                a message that begins with a slash";

/// Reads a line.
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
    let needs = |what: &str| Typed::Wrong(format!("/{word} needs {what}: /{word} {what}"));
    match word.to_ascii_lowercase().as_str() {
        "create" => given().map_or_else(|| needs("ROOM"), Typed::Create),
        "join" => given().map_or_else(|| needs("ROOM"), Typed::Join),
        "leave" => Typed::Leave(given()),
        "rooms" => Typed::Rooms,
        "who" => Typed::Who(given()),
        "whereami" => Typed::WhereAmI,
        "history" if rest.is_empty() => Typed::History(HISTORY_DEFAULT),
        "history" => {
            rest.parse().map_or_else(|_| Typed::Wrong(format!("{rest} is no number of messages")), Typed::History)
        }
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
        "react" if rest.is_empty() => needs("SIGN"),
        "react" => Typed::Amend(Amendment::Reaction(first.to_string().into(), true), more.to_string()),
        "take" | "ack" => Typed::Amend(Amendment::Taken, rest.to_string()),
        "settle" => Typed::Amend(Amendment::Settled, rest.to_string()),
        "since" => match Span::read(rest) {
            Some(ago) => Typed::Since(Some(ago)),
            None if rest.is_empty() => Typed::Since(None),
            None => needs("TIME, such as 10m or 2h"),
        },
        "remind" => {
            let (least, most) = limits::REMINDER_EVERY;
            match Span::read(first).filter(|every| (least..=most).contains(every)) {
                Some(every) => {
                    Typed::Amend(Amendment::Reminder { text: "".into(), every_ms: every.as_ms() }, more.to_string())
                }
                None => needs("TIME from 1m to 24h"),
            }
        }
        "search" if rest.is_empty() => needs("WORDS"),
        "search" => Typed::Search(rest.to_string()),
        "name" | "nick" => given().map_or_else(|| needs("NAME"), Typed::Name),
        "ping" => Typed::Ping,
        "status" => Typed::Status,
        "help" | "" => Typed::Help,
        "quit" | "exit" => Typed::Quit,
        _ => Typed::Wrong(format!("there is no command /{word}; /help lists them, //{word} says it")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slash_begins_a_command_and_two_a_text() {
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
    fn help_names_every_command() {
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
