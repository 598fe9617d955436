//! Parses a line of chat input: a message or a slash command.

use super::table::{ALIASES, COMMANDS, HISTORY_DEFAULT};
use super::{alert_input, help, paths};
use crate::chat::admission::check_take_duration;
use crate::cli::commands::search;
use crate::cli::commands::time::time_warning;
use crate::limits;
use crate::model::{
    AlertChange, Amendment, DestinationRequest, NotificationLevel, RoomRole, bot_label, duration_warning,
    is_direct_name, parse_duration,
};
use crate::types::{Seq, Span};
use crate::util::plain_text::{AT_SIGNS, is_blank};
use crate::util::text::spelling::edit_distance;

/// How a guest who is chatting gets an account. The chat then continues with that login.
pub(super) const LOG_IN: &str = "run `syncnet login NAME` in another terminal, or add --new to create the account";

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
    /// `/alerts`, `/inbox`, `/notify`, `/escalate`, `/oncall`, `/paging`, `/monitor`, or `/take` with a duration
    Notifications(NotificationCommand),
    /// `/upload`, `/download` or `/cancel`
    File(FileCommand),
    /// `/reply TEXT`
    Reply(String),
    /// `/reply-to`, `/thread`, `/pin`, `/unpin`, `/pins`, or a command about older messages
    Messages(MessageCommand),
    /// `/me TEXT`
    Me(String),
    /// `/users`
    Users,
    /// `/since [DURATION]`
    Since(Option<Span>),
    /// `/since TIME`, with a time that is not parsed yet.
    SinceTime(String),
    /// `/search WORDS`
    Search(String),
    /// `/ping`
    Ping,
    /// `/status`
    Status,
    /// `/help`
    Help,
    /// `/help COMMAND` or `/help all`, with the text to show.
    HelpOn(&'static str),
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
    /// `/done-all ROOM`
    CloseAlerts(String),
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
    /// `/escalate` with several steps or a repeat, `/oncall NAME...`, `/paging` or `/rotation` with a setting, `/override`, or
    /// `/monitor`
    Configure(AlertChange),
    /// `/oncall`
    ShowOnCall,
    /// `/monitors`
    Monitors,
    /// `/destinations` or `/destination`
    Destinations(DestinationRequest),
    /// Warns of users without a destination, after the escalation or the users on call have changed.
    CheckDestinations,
    /// `/reopen WORDS`
    Reopen(String),
    /// The same, once the words have selected the message with this number and subject.
    ReopenMessage(Seq, String),
    /// `/take [N|WORDS] TIME`
    Snooze(String, Span),
    /// `/paging`
    ShowPaging,
    /// `/rotation`
    ShowRotation,
    /// Names the monitors that remain paused, after a room was reopened.
    CheckMonitors,
}

/// A command about threads, pins or older messages. Words select the last displayed message that contains them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MessageCommand {
    /// `/reply-to WORDS TEXT`
    ReplyTo { words: String, text: String },
    /// `/thread [WORDS]`
    Thread(String),
    /// `/pin [WORDS]`
    Pin(String),
    /// `/unpin [WORDS]`
    Unpin(String),
    /// `/pins`
    Pins,
    /// `/history more`
    Older,
    /// `/history newer`
    Newer,
    /// `/history #N`
    Around(Seq),
    /// `/undo #N`
    Delete(Seq),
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
    /// `/files`
    List,
    /// `/files more`
    ListMore,
    /// `/files delete ID...`
    Delete(Vec<u64>),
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
            | ChatInput::SinceTime(_)
            | ChatInput::Me(_)
            | ChatInput::Messages(_)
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
            ChatInput::Notifications(command) => !matches!(
                command,
                NotificationCommand::Alerts
                    | NotificationCommand::Inbox
                    | NotificationCommand::Monitors
                    | NotificationCommand::Destinations(_)
            ),
            ChatInput::Nothing
            | ChatInput::Rooms
            | ChatInput::WhereAmI
            | ChatInput::Name(_)
            | ChatInput::Ping
            | ChatInput::Status
            | ChatInput::Users
            | ChatInput::Help
            | ChatInput::HelpOn(_)
            | ChatInput::Quit
            | ChatInput::Wrong(_) => false,
        }
    }

    /// Describes where later lines go, if the input switches rooms.
    pub(super) fn destination(&self) -> Option<String> {
        let prefix = if let ChatInput::Tell(..) = self { "the conversation with " } else { "" };
        self.target().map(|target| format!("{prefix}{target}"))
    }

    /// Returns the room or the users that the input switches to.
    pub(super) fn target(&self) -> Option<String> {
        match self {
            ChatInput::Tell(to, text) if text.is_empty() => Some(to.join(",")),
            ChatInput::Create(room) | ChatInput::Private(room) | ChatInput::Join(room) => Some(room.clone()),
            _ => None,
        }
    }
}

/// One line per command, in the order of `/help`.
pub const HELP: &str = help::LINES;

/// Parses the arguments of `/set`. Only a bot's name has two words.
fn user_and_role(arguments: &str) -> Option<(String, RoomRole)> {
    let (user, role) = arguments.rsplit_once(char::is_whitespace)?;
    let user = without_sign(user.trim_end(), &AT_SIGNS)
        .filter(|user| !bot_label(user).unwrap_or(user).contains(char::is_whitespace));
    user.zip(RoomRole::from_name(role))
}

/// Parses one line of input.
#[must_use]
pub fn parse(line: &str) -> ChatInput {
    let line = line.trim_end_matches(['\r', '\n']);
    if is_blank(line) {
        return ChatInput::Nothing;
    }
    let line = if is_direct_message(line.trim_start()) { line.trim_start() } else { line };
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
    let (new_room, user) = (without_sign(rest, &['#']), without_sign(rest, &AT_SIGNS));
    let name = canonical(word);
    if let Some(error) = extra_words(&name, rest) {
        return ChatInput::Wrong(error);
    }
    match name.as_str() {
        "create" => new_room.map_or_else(|| usage("ROOM"), ChatInput::Create),
        "join" => argument().map_or_else(|| usage("ROOM"), ChatInput::Join),
        "leave" => ChatInput::Leave(argument()),
        "rooms" => ChatInput::Rooms,
        "who" => ChatInput::Who(argument()),
        "whereami" => ChatInput::WhereAmI,
        "history" => parse_history(rest),
        "topic" => ChatInput::Topic(argument()),
        "private" => new_room.map_or_else(|| usage("ROOM"), ChatInput::Private),
        // IRC clients take `/q NAME` for a query, and editors take `/q` alone for quitting.
        "msg" if rest.is_empty() && word.eq_ignore_ascii_case("q") => ChatInput::Quit,
        "msg" if rest.is_empty() => usage("NAME"),
        "msg" => match parse_recipients(first, more) {
            Some(recipients) => ChatInput::Tell(recipients, more.to_string()),
            None => usage("NAME[,NAME] [TEXT], without spaces between names"),
        },
        "invite" => user.map_or_else(|| usage("NAME"), |name| ChatInput::Place(name, Some(RoomRole::Member))),
        "remove" => user.map_or_else(|| usage("NAME"), |name| ChatInput::Place(name, None)),
        "set" => match user_and_role(rest) {
            Some((user, role)) => ChatInput::Place(user, Some(role)),
            None => usage("NAME owner|moderator|member|muted|banned"),
        },
        "rename" => new_room.map_or_else(|| usage("ROOM"), ChatInput::Title),
        "archive" => ChatInput::Archive(true),
        "reopen" => {
            argument().map(NotificationCommand::Reopen).map_or(ChatInput::Archive(false), ChatInput::Notifications)
        }
        "delete" => argument().map_or_else(|| usage("ROOM (to delete a message, use /undo)"), ChatInput::Delete),
        "edit" => argument()
            .map_or_else(|| usage("TEXT"), |text| ChatInput::Amend(Amendment::Text(text.into()), String::new())),
        "undo" => match message_number(rest) {
            Some(seq) => ChatInput::Messages(MessageCommand::Delete(seq)),
            None => ChatInput::Amend(Amendment::Deleted, rest.to_string()),
        },
        "reply" => argument().map_or_else(|| usage("TEXT"), ChatInput::Reply),
        "reply-to" => parse_reply_to(rest).map_or_else(|| usage("WORD TEXT, or \"WORDS\" TEXT"), ChatInput::Messages),
        "thread" => ChatInput::Messages(MessageCommand::Thread(rest.to_string())),
        "pin" => ChatInput::Messages(MessageCommand::Pin(rest.to_string())),
        "unpin" => ChatInput::Messages(MessageCommand::Unpin(rest.to_string())),
        "pins" => ChatInput::Messages(MessageCommand::Pins),
        "me" => argument().map_or_else(|| usage("TEXT"), ChatInput::Me),
        "users" => ChatInput::Users,
        "react" if rest.is_empty() => usage("EMOJI"),
        "react" => ChatInput::Amend(Amendment::Reaction(first.to_string().into(), true), more.to_string()),
        "take" | "ack" => parse_take(rest),
        "release" | "done" | "settle" if alert_input::split_duration(rest).1.is_some() => {
            ChatInput::Wrong(format!("nothing was done: /{name} takes no duration; /take with one snoozes an alert"))
        }
        "release" => ChatInput::Amend(Amendment::Released, rest.to_string()),
        "done" | "settle" => ChatInput::Amend(Amendment::Settled, rest.to_string()),
        "upload" => parse_upload(rest).map_or_else(|| usage("PATH [TEXT] (close all quotes in PATH)"), ChatInput::File),
        "download" => parse_download(rest).map_or_else(|| usage("[NUMBER] [DIR]"), ChatInput::File),
        "cancel" => ChatInput::File(FileCommand::Cancel),
        "files" => parse_files(first, more).map_or_else(|| usage("[more | delete ID...]"), ChatInput::File),
        "done-all" => {
            argument().map(NotificationCommand::CloseAlerts).map_or_else(|| usage("ROOM"), ChatInput::Notifications)
        }
        "alerts" => ChatInput::Notifications(NotificationCommand::Alerts),
        "inbox" => ChatInput::Notifications(NotificationCommand::Inbox),
        "notify" => {
            parse_notify(rest).map_or_else(|| usage("[all|mentions|left|muted|default]"), ChatInput::Notifications)
        }
        "mute" => parse("/notify muted"),
        "unmute" => parse("/notify default"),
        "escalate" if rest.is_empty() => ChatInput::Notifications(NotificationCommand::ShowEscalation),
        "escalate" => configure(alert_input::escalation(rest)),
        "oncall" if rest.is_empty() => ChatInput::Notifications(NotificationCommand::ShowOnCall),
        "oncall" => configure(alert_input::on_call(rest)),
        "rotation" if rest.is_empty() => ChatInput::Notifications(NotificationCommand::ShowRotation),
        "rotation" => configure(alert_input::rotation(rest)),
        "override" => configure(alert_input::shift_override(rest)),
        "paging" if rest.is_empty() => ChatInput::Notifications(NotificationCommand::ShowPaging),
        "paging" => configure(alert_input::paging(rest)),
        "destinations" => ChatInput::Notifications(NotificationCommand::Destinations(DestinationRequest::List)),
        "destination" => alert_input::destination(rest).map_or_else(
            || usage("add ENDPOINT [RECIPIENT] [duty] [take] [resolved] [priority N]; or test N [emergency]; or remove N"),
            |request| ChatInput::Notifications(NotificationCommand::Destinations(request)),
        ),
        "monitors" => ChatInput::Notifications(NotificationCommand::Monitors),
        "monitor" => configure(alert_input::monitor(rest)),
        "since" => match parse_duration(rest) {
            Some(ago) => ChatInput::Since(Some(ago)),
            None if rest.is_empty() => ChatInput::Since(None),
            None => ChatInput::SinceTime(rest.to_string()),
        },
        "remind" => {
            let (min, max) = limits::REMINDER_INTERVAL_RANGE;
            match parse_duration(first).filter(|interval| (min..=max).contains(interval)) {
                Some(interval) => ChatInput::Amend(
                    Amendment::Reminder { text: "".into(), every_ms: interval.as_ms() },
                    more.to_string(),
                ),
                None => usage("TIME [WORDS], where TIME has a unit and is from 1m to 24h, as in /remind 5m"),
            }
        }
        "search" if rest.is_empty() => usage("WORDS"),
        "search" => ChatInput::Search(rest.to_string()),
        "name" => argument().map_or_else(|| usage("NAME"), ChatInput::Name),
        "ping" => ChatInput::Ping,
        "status" => ChatInput::Status,
        "help" if rest.eq_ignore_ascii_case("all") => ChatInput::HelpOn(help::complete()),
        "help" if !rest.is_empty() => help_on(first.trim_start_matches('/')),
        "help" | "" => ChatInput::Help,
        "quit" => ChatInput::Quit,
        "login" | "register" | "identify" => ChatInput::Wrong(format!("the chat has no /{word}; {LOG_IN}")),
        _ => ChatInput::Wrong(format!("{} (//{word} sends it as a message)", unknown_command(word))),
    }
}

/// Returns an error if more words follow a command than it takes. The name of a bot or a conversation counts as one.
fn extra_words(name: &str, arguments: &str) -> Option<String> {
    let command = COMMANDS.iter().find(|command| command.name == name)?;
    let words = arguments.split_whitespace().filter(|word| *word != "[bot]");
    let count = if is_direct_name(arguments) { 1 } else { words.count() };
    (count > command.words_max(command.terminal)?).then(|| match command.terminal.arguments {
        "" => format!("nothing was done: /{name} takes no arguments ({})", command.terminal.description.to_lowercase()),
        expected => format!("nothing was done: too many words; usage: /{name} {expected}"),
    })
}

fn unknown_command(word: &str) -> String {
    let typed = word.to_lowercase();
    let is_anagram =
        |name: &str| name.len() == typed.len() && name.chars().all(|c| name.matches(c).eq(typed.matches(c)));
    // Swapped letters are the most common typo, but count as two edits.
    let distance = |name: &str| if is_anagram(name) { 0 } else { edit_distance(&typed, name) };
    let names = COMMANDS.iter().map(|command| command.name);
    let closest = names.clone().min_by_key(|name| distance(name)).filter(|name| distance(name) <= name.len() / 3);
    match closest.or_else(|| names.clone().find(|name| name.starts_with(&typed))) {
        Some(name) => format!("unknown command /{word}; did you mean /{name}?"),
        None => format!("unknown command /{word}; /help lists the commands"),
    }
}

/// Returns true for `/msg`. It is the one command that may follow spaces, because its text must not be posted to the room.
fn is_direct_message(line: &str) -> bool {
    let word = line.strip_prefix('/').and_then(|command| command.split(char::is_whitespace).next());
    word.is_some_and(|word| canonical(word) == "msg")
}

/// Returns the command that a message probably stands for: any command after a backslash, or `msg` after any other
/// punctuation, since its text is private.
pub(super) fn mistyped_command(line: &str) -> Option<String> {
    let word = line.split_whitespace().next().filter(|word| !word.starts_with(['/', '`', '"', '\'', '(']))?;
    let (prefix, name) = word.split_at(word.find(char::is_alphanumeric)?);
    // A single letter after a sign is more likely an option, as in `-m`, or an escape, as in `\t`.
    let name = Some(name).filter(|name| name.len() > 1).map(canonical)?;
    let is_command = prefix == "\\" && matches!(help_on(&name), ChatInput::HelpOn(_));
    (is_command || (name == "msg" && !prefix.is_empty())).then_some(name)
}

/// Returns a warning if a duration in a command may not mean what the user expects.
pub(super) fn unit_warning(line: &str) -> Option<String> {
    let (word, rest) = line.strip_prefix('/')?.split_once(char::is_whitespace)?;
    let mut words = rest.split(|c: char| c.is_whitespace() || c == ',').filter(|word| !word.is_empty());
    match canonical(word).as_str() {
        "since" => time_warning(rest),
        "search" => search::query_warning(&search::split(rest)),
        "remind" => words.next().and_then(duration_warning),
        "take" | "ack" => words.next_back().and_then(duration_warning),
        "escalate" | "paging" | "override" => words.find_map(duration_warning),
        "monitor" => words.skip(1).find_map(duration_warning),
        _ => None,
    }
}

/// Returns a command's name in lower case, and resolves the aliases that the help does not list.
pub(super) fn canonical(word: &str) -> String {
    let word = word.to_ascii_lowercase();
    ALIASES.into_iter().find(|(alias, _)| *alias == word).map_or(word, |(_, name)| name.to_string())
}

/// Removes one `@` or `#` before a name. Returns `None` if there is no name.
fn without_sign(name: &str, signs: &[char]) -> Option<String> {
    Some(name.trim_prefix(signs).to_string()).filter(|name| !name.is_empty())
}

/// Parses the first word of a `/msg`. Fails if a space next to a comma, or between two mentions, makes it unclear where
/// the names end and `text` starts.
fn parse_recipients(names: &str, text: &str) -> Option<Vec<String>> {
    let is_ambiguous =
        names.ends_with(',') || text.starts_with(',') || (names.starts_with(AT_SIGNS) && text.starts_with(AT_SIGNS));
    let recipients: Vec<String> = names.split(',').filter_map(|name| without_sign(name, &AT_SIGNS)).collect();
    (!is_ambiguous && !recipients.is_empty()).then_some(recipients)
}

fn help_on(word: &str) -> ChatInput {
    let start = format!("/{} ", canonical(word));
    let unknown = || ChatInput::Wrong(unknown_command(word));
    HELP.lines().find(|line| line.starts_with(&start)).map_or_else(unknown, ChatInput::HelpOn)
}

fn message_number(argument: &str) -> Option<Seq> {
    argument.strip_prefix('#')?.parse().ok().filter(|number| *number > 0).map(Seq)
}

fn parse_history(argument: &str) -> ChatInput {
    match (argument, argument.parse(), message_number(argument)) {
        ("", ..) => ChatInput::History(HISTORY_DEFAULT),
        ("more", ..) => ChatInput::Messages(MessageCommand::Older),
        ("newer", ..) => ChatInput::Messages(MessageCommand::Newer),
        (_, Ok(count), _) => ChatInput::History(count),
        (.., Some(seq)) => ChatInput::Messages(MessageCommand::Around(seq)),
        _ => ChatInput::Wrong(format!(
            "/history: {argument} is not a valid number of messages, `more`, `newer` or #NUMBER"
        )),
    }
}

fn parse_take(arguments: &str) -> ChatInput {
    match alert_input::split_duration(arguments) {
        (_, None) => ChatInput::Amend(Amendment::Taken, arguments.to_string()),
        (words, Some(duration)) => match check_take_duration(Some(duration.as_ms())) {
            Ok(()) => ChatInput::Notifications(NotificationCommand::Snooze(words, duration)),
            Err(code) => ChatInput::Wrong(format!("nothing was done: {code}")),
        },
    }
}

fn parse_reply_to(arguments: &str) -> Option<MessageCommand> {
    let (words, text) = match arguments.strip_prefix('"') {
        Some(quoted) => quoted.split_once('"')?,
        None => arguments.split_once(char::is_whitespace)?,
    };
    let (words, text) = (words.to_string(), text.trim().to_string());
    (!words.is_empty() && !text.is_empty()).then_some(MessageCommand::ReplyTo { words, text })
}

fn parse_upload(arguments: &str) -> Option<FileCommand> {
    let (path, text) = paths::split(arguments).filter(|(path, _)| !path.is_empty())?;
    Some(FileCommand::Upload { path, text: text.to_string() })
}

fn parse_files(action: &str, ids: &str) -> Option<FileCommand> {
    let ids: Vec<u64> = ids.split_whitespace().map(|id| id.parse().ok()).collect::<Option<_>>()?;
    match (action, ids.is_empty()) {
        ("", _) => Some(FileCommand::List),
        ("more", true) => Some(FileCommand::ListMore),
        ("delete", false) => Some(FileCommand::Delete(ids)),
        _ => None,
    }
}

fn parse_download(arguments: &str) -> Option<FileCommand> {
    let (first, rest) = arguments.split_once(char::is_whitespace).unwrap_or((arguments, ""));
    let number = first.parse().ok();
    let (directory, extra) = paths::split(if number.is_some() { rest.trim_start() } else { arguments })?;
    let directory = if directory.is_empty() { ".".to_string() } else { directory };
    extra.is_empty().then_some(FileCommand::Download { number, directory })
}

fn parse_notify(argument: &str) -> Option<NotificationCommand> {
    let levels =
        [NotificationLevel::All, NotificationLevel::Mentions, NotificationLevel::Left, NotificationLevel::Muted];
    Some(match argument.to_ascii_lowercase().as_str() {
        "" => NotificationCommand::ShowLevel,
        "default" => NotificationCommand::SetLevel(None),
        name => NotificationCommand::SetLevel(Some(levels.into_iter().find(|level| level.name() == name)?)),
    })
}

/// Returns the input for a change of the alert settings. At most one step has an operation that earlier releases know.
fn configure(parsed: Result<AlertChange, String>) -> ChatInput {
    ChatInput::Notifications(match parsed {
        Ok(AlertChange::Escalation { mut steps, repeat_ms: None }) if steps.len() <= 1 => {
            let (after_ms, users) = steps.pop().unwrap_or_default();
            NotificationCommand::SetEscalation(
                Span::from_ms(after_ms),
                users.iter().map(|it| it.shown.to_string()).collect(),
            )
        }
        Ok(change) => NotificationCommand::Configure(change),
        Err(text) => return ChatInput::Wrong(text),
    })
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
    }

    #[test]
    fn an_unknown_command_gets_a_suggestion() {
        for (line, expected) in [
            ("/jion ops", "/join?"),
            ("/mgs bob hi", "/msg?"),
            ("/ALERT", "/alerts?"),
            ("/hist", "/history?"),
            ("/help tkae", "/take?"),
            ("/etc/passwd is odd", "/help lists"),
        ] {
            assert!(matches!(parse(line), ChatInput::Wrong(text) if text.contains(expected)), "{line}");
        }
        assert_eq!([parse("/q"), parse("/q bob")], [ChatInput::Quit, parse("/msg bob")]);
    }

    #[test]
    fn no_command_ignores_a_word() {
        for (line, is_extra) in shared_cases()["extra_words"].as_object().unwrap() {
            assert_eq!(matches!(parse(line), ChatInput::Wrong(_)), is_extra.as_bool().unwrap(), "{line}");
        }
        for command in COMMANDS {
            for start in ["", " 1", " ann", " 5m", " more", " off", " ann muted", " 5m ann", " job 1h", " test 1"] {
                let line = format!("/{}{start}", command.name);
                let (before, after) = (parse(&line), parse(&format!("{line} extra")));
                assert!(before != after || matches!(after, ChatInput::Wrong(_)), "{line}");
            }
        }
    }

    #[test]
    fn a_take_with_a_duration_is_a_snooze() {
        for (line, expected) in shared_cases()["takes"].as_object().unwrap() {
            let parsed = match parse(line) {
                ChatInput::Amend(_, words) => serde_json::json!({"words": words, "for_ms": null}),
                ChatInput::Notifications(NotificationCommand::Snooze(words, duration)) => {
                    serde_json::json!({"words": words, "for_ms": duration.as_ms()})
                }
                ChatInput::Wrong(_) => serde_json::Value::Null,
                other => panic!("{line}: {other:?}"),
            };
            assert_eq!(&parsed, expected, "{line}");
        }
    }

    fn shared_cases() -> serde_json::Value {
        serde_json::from_str(include_str!("../../../../tests/cases/commands.json")).unwrap()
    }

    #[test]
    fn handles_every_command_of_the_table() {
        let names = COMMANDS.iter().map(|command| command.name);
        for name in names.chain(ALIASES.map(|(alias, _)| alias)) {
            assert!(
                !matches!(parse(&format!("/{name}")), ChatInput::Wrong(text) if text.contains("unknown")),
                "{name}"
            );
            assert!(matches!(parse(&format!("/help /{name}")), ChatInput::HelpOn(_)), "{name}");
        }
    }

    #[test]
    fn warns_where_the_unit_m_means_minutes() {
        for (line, is_warned) in shared_cases()["unit_warnings"].as_object().unwrap() {
            assert_eq!(unit_warning(line).is_some(), is_warned.as_bool().unwrap(), "{line}");
        }
    }

    #[test]
    fn names_may_have_their_sign() {
        for (typed, plain) in [
            ("/msg @ann,@bob hi", "/msg ann,bob hi"),
            ("/invite @bob", "/invite bob"),
            ("/remove @bob", "/remove bob"),
            ("/set @bob muted", "/set bob muted"),
            ("/create #ops", "/create ops"),
            ("/private #ops", "/private ops"),
        ] {
            assert_eq!(parse(typed), parse(plain));
        }
        assert_eq!(parse("/create ##ops"), ChatInput::Create("#ops".into()));
    }

    #[test]
    fn a_mistyped_direct_message_reaches_no_other_reader() {
        for line in [" /msg bob secret", "\t/TELL bob secret", "\u{a0}/msg bob secret"] {
            assert_eq!(parse(line), ChatInput::Tell(vec!["bob".into()], "secret".into()), "{line}");
        }
        for case in shared_cases()["direct_messages"].as_array().unwrap() {
            let parsed = match parse(&format!("/msg {}", case[0].as_str().unwrap())) {
                ChatInput::Tell(recipients, text) => serde_json::json!({ "recipients": recipients, "text": text }),
                ChatInput::Wrong(_) => serde_json::Value::Null,
                other => panic!("{case}: {other:?}"),
            };
            assert_eq!(parsed, case[1], "{case}");
        }
        for line in ["  /delete ops", " /msgpack/lib.rs"] {
            assert_eq!(parse(line), ChatInput::Text(line.into()));
        }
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
        for invalid in [
            "/msg",
            "/set ann king",
            "/remind",
            "/remind 59s",
            "/search",
            "/me",
            "/reply-to disk",
            "/help nothing",
            "/invite @",
            "/edit",
            "/delete",
        ] {
            assert!(matches!(parse(invalid), ChatInput::Wrong(_)), "{invalid}");
        }
        assert_eq!(
            parse("/msg ann,bob  hello you"),
            ChatInput::Tell(vec!["ann".into(), "bob".into()], "hello you".into())
        );
    }
}
