//! Command-line parsing for `syncnet`: the interactive chat and its subcommands.

use std::ffi::OsString;
use std::path::PathBuf;

use super::accounts::{self, AccountCommand};
use super::message::MessageOptions;
use super::{CLIENT_NOTES, CLIENT_OPTIONS, Matches, Opt, Parsed, Table, UsageError};
use crate::client::settings::ExplicitSettings;
use crate::limits;
use crate::model::{HistoryRange, Selection};
use crate::types::Seq;

released_paths!(cli::args::syncnet);

/// `syncnet` without a subcommand: the chat.
pub static CHAT: Table = Table {
    name: "syncnet",
    summary: "Chat interactively, or send each line of stdin if it is not a terminal",
    usage: &[
        "[OPTIONS] [ROOM]",
        "[OPTIONS] --rooms",
        "send [OPTIONS] ROOM [TEXT...]",
        "tail [OPTIONS] ROOM",
        "tail [OPTIONS] --inbox",
        "search [OPTIONS] WORD...",
        "login|logout|password [OPTIONS]",
        "token new|list|revoke [OPTIONS]",
    ],
    options: &[
        &[
            Opt::flag("rooms", "List the rooms that you can read, and exit"),
            Opt::flag("no-bell", "Do not ring the terminal's bell for mentions, direct messages and alerts"),
        ],
        CLIENT_OPTIONS,
    ],
    subcommands: &[
        ("send", "Send TEXT, or each line of stdin"),
        ("tail", "Print a room's recent messages and follow new ones"),
        ("search", "Search all rooms that you can read"),
        ("login", "Log in on this machine, or create an account"),
        ("logout", "Log out on this machine"),
        ("password", "Change your password"),
        ("token", "Manage tokens for scripts and other machines"),
    ],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet send`.
pub static SEND: Table = Table {
    name: "syncnet send",
    summary: "Send TEXT or each line of stdin, or report a job; options precede ROOM and --to",
    usage: &[
        "[OPTIONS] ROOM [TEXT...]",
        "[OPTIONS] --to NAME [TEXT...]",
        "[OPTIONS] --file FILE ROOM [TEXT...]",
        "[OPTIONS] --monitor NAME ROOM [TEXT...]",
        "[OPTIONS] --run [--monitor NAME] ROOM -- COMMAND...",
    ],
    options: &[
        &[
            Opt::value("title", "TEXT", "Title of each message").or('t'),
            Opt::value("priority", "LEVEL", "1 to 5, or min, low, default, high, urgent; 4 and 5 open an alert")
                .or('p'),
            Opt::value("tag", "TAG", "Add a tag (repeatable); resolved closes the alert with the same --replace KEY"),
            Opt::value("link", "URL", "Link to more information"),
            Opt::value("replace", "KEY", "Replace your last message with the same KEY, for alerts and status updates"),
            Opt::value("reply-to", "SEQ", "Reply to message number SEQ"),
            Opt::flag("multiline", "Post all of stdin as one message"),
            Opt::flag("tee", "Copy all of stdin to stdout, even if it cannot be sent"),
            Opt::value("file", "FILE", "Post one message with FILE attached, or stdin for -"),
            Opt::value("filename", "NAME", "Name of the attached file [default: its own name, or stdin]"),
            Opt::flag("no-create", "Fail if the room does not exist instead of creating it"),
            Opt::value("to", "NAME", "Send a direct message to NAME, or to several users: ann,bob"),
            Opt::value("id", "KEY", "Idempotency key: a rerun with the same KEY never posts a line twice"),
            Opt::flag("run", "Run COMMAND, report its result, and exit with its exit code"),
            Opt::flag("quiet", "With --run: print the output of COMMAND only if it fails"),
            Opt::value("monitor", "NAME", "Report to the job monitor NAME instead of posting a message"),
            Opt::value(
                "every",
                "TIME",
                "How often the monitored job runs, such as 24h; creates its job monitor if needed",
            ),
            Opt::value(
                "schedule",
                "CRON",
                "When the monitored job runs, such as '30 2 * * 1-5' or @daily (instead of --every)",
            ),
            Opt::value("tz", "ZONE", "Time zone of the schedule, such as Europe/Berlin [default: yours]"),
            Opt::value(
                "grace",
                "TIME",
                "Time a job may be overdue or run before an alert [default: 10% of its period, 1m to 1h]",
            ),
            Opt::value(
                "exit-code",
                "N",
                "Report a monitored job's exit code; any but 0 opens an alert with the message text",
            ),
            Opt::flag(
                "start",
                "Report that a monitored job has started; an alert opens if it runs longer than --grace",
            ),
        ],
        CLIENT_OPTIONS,
    ],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet tail`.
pub static TAIL: Table = Table {
    name: "syncnet tail",
    summary: "Print the last 10 messages of a room or direct conversation, and follow new ones",
    usage: &["[OPTIONS] ROOM", "[OPTIONS] 'NAME & NAME'", "[OPTIONS] --inbox"],
    options: &[
        &[
            Opt::value("after", "SEQ", "Start after message number SEQ; 0 starts at the beginning"),
            Opt::value("last", "N", "Start with the last N messages [default: 10]").or('n'),
            Opt::value(
                "since",
                "TIME",
                "Start at TIME, such as 02:10, yesterday, 2026-12-20, or 10m for ten minutes ago",
            ),
            Opt::value("until", "TIME", "Stop at the end of the day, minute or second TIME (implies --no-follow)"),
            Opt::value("count", "N", "Exit after N messages"),
            Opt::flag("follow", "Keep printing new messages [default]").or('f'),
            Opt::flag("no-follow", "Exit after printing the existing messages, instead of waiting for new ones"),
            Opt::flag("wait", "Wait for the room to be created if it does not exist"),
            Opt::flag("stale", "Read the server's local copy without checking that it is up to date"),
            Opt::flag("events", "Also print joins, topic changes and other room events"),
            Opt::flag("markdown", "Print a Markdown timeline for an incident report"),
            Opt::value("around", "SEQ", "Print message number SEQ and ten messages on each side, and exit"),
            Opt::value("thread", "SEQ", "Print message number SEQ and its replies, and exit"),
            Opt::flag("pinned", "Print the pinned messages, and exit"),
            Opt::flag("export", "Print all messages with their current text, without deleted and replaced ones"),
            Opt::value("download", "DIR", "Save attached files in DIR, without overwriting any"),
            Opt::flag("inbox", "Print your mentions, direct messages and alerts from all rooms, instead of a room"),
        ],
        CLIENT_OPTIONS,
    ],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet search`.
pub static SEARCH: Table = Table {
    name: "syncnet search",
    summary: "Search all rooms that you can read, newest message first",
    usage: &["[OPTIONS] WORD... [contains:TEXT] [from:NAME] [in:ROOM] [after:TIME] [before:TIME]"],
    options: &[&[Opt::value("count", "N", "Print at most N messages [default: 20]")], CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// Parsed `syncnet` arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// Options shared by all subcommands.
    pub common: ExplicitSettings,
    /// The subcommand and its arguments.
    pub command: Command,
    /// The subcommand's options about files.
    pub files: FileArgs,
    /// The message that `send` replies to.
    pub reply_to: Option<Seq>,
    /// A list to print instead of running the subcommand.
    pub listing: Option<Listing>,
}

/// What to list.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Listing {
    /// The rooms that the user can read.
    Rooms,
    /// Selected messages of the named room.
    Messages(String, Selection),
    /// All messages of the named room, in their current state.
    Export { room: String, markdown: bool },
}

/// The options of `send` and `tail` about files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileArgs {
    /// The file to attach, or `-` for stdin.
    pub file: Option<PathBuf>,
    /// The name to give it.
    pub name: Option<String>,
    /// The directory for downloads.
    pub download: Option<PathBuf>,
}

/// A `syncnet` subcommand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// The interactive chat.
    Chat {
        /// The room to join first.
        room: Option<String>,
    },
    /// A command for the user's own account.
    Own(AccountCommand),
    /// `syncnet send`.
    Send {
        /// The room name or, for a direct message, the unparsed value of `--to`.
        room: String,
        /// Recipients of a direct message; empty when posting to a room.
        to: Vec<String>,
        /// The message; if `None`, each line of stdin is a message.
        text: Option<String>,
        /// Idempotency key.
        id: Option<String>,
        /// The `--replace` key. The new message replaces the sender's last message with the same key.
        replace: Option<String>,
        /// Whether to create a missing room.
        create: bool,
    },
    /// `syncnet search`.
    Search {
        /// The search terms, not yet parsed.
        words: Vec<String>,
        /// Maximum number of results.
        count: u64,
    },
    /// `syncnet tail`.
    Tail {
        /// The room name, or `--inbox` for the inbox.
        room: String,
        /// Where to start reading.
        from: TailStart,
        /// Exit after this many messages.
        count: Option<u64>,
        /// Keep printing new messages.
        follow: bool,
        /// Wait for the room to be created.
        wait: bool,
        /// Read from the server's local state, even if it may be out of date.
        stale: bool,
        /// Also print room events other than messages.
        events: bool,
        /// The unparsed value of `--until`.
        until: Option<String>,
        markdown: bool,
    },
}

/// Where `tail` starts reading.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TailStart {
    /// Start after the message with this sequence number.
    After(Seq),
    /// Start with the last N messages.
    Last(u32),
    /// Start at the time given by the unparsed value of `--since`.
    Since(String),
}

/// Stands for the inbox in place of the room of `tail`. No room name starts with a dash.
pub(crate) const INBOX: &str = "--inbox";

/// Default for `tail --last`.
pub const LAST_DEFAULT: u32 = 10;

/// Default for `search --count`.
pub const SEARCH_COUNT_DEFAULT: u64 = 20;

/// A parsed command line.
#[derive(Debug)]
pub(crate) struct CommandLine {
    pub args: Args,
    pub message: MessageOptions,
    /// Whether the chat may ring the bell.
    pub rings: bool,
}

/// Parses the arguments that follow the program name.
///
/// # Errors
/// Returns a usage error if they are invalid.
pub(crate) fn parse_line(args: impl IntoIterator<Item = OsString>) -> Result<Parsed<CommandLine>, UsageError> {
    let (table, line) = CHAT.scan(args, |table, word| match word {
        "send" if table == &CHAT => Some(&SEND),
        "tail" if table == &CHAT => Some(&TAIL),
        "search" if table == &CHAT => Some(&SEARCH),
        _ => accounts::account_table(table, word),
    })?;
    let mut matches = match line {
        Parsed::Print(text) => return Ok(Parsed::Print(text)),
        Parsed::Run(matches) => matches,
    };
    let common = ExplicitSettings {
        servers: table.servers(&matches)?,
        only: matches.flag("only"),
        user: table.option_text(&matches, "user")?,
        json: matches.flag("json"),
        timeout: table.seconds(&matches, "timeout")?,
        tls: table.tls(&matches)?,
        config: matches.last("config").map(PathBuf::from),
    };
    let reply_to = message_number(table, &matches, "reply-to")?;
    let mut message =
        if table == &SEND { MessageOptions::parse(table, &mut matches, reply_to)? } else { MessageOptions::default() };
    let command = if let Some(account) = accounts::parse_account(table, &matches)? {
        Command::Own(account)
    } else if table == &SEND {
        parse_send(table, &matches)?
    } else if table == &TAIL {
        parse_tail(table, &matches)?
    } else if table == &SEARCH {
        let count = table.number(&matches, "count")?.unwrap_or(SEARCH_COUNT_DEFAULT);
        Command::Search { words: table.positionals(&matches)?, count }
    } else {
        let mut rest = table.positionals(&matches)?.into_iter();
        let room = rest.next();
        table.reject_extra(rest.map(OsString::from))?;
        Command::Chat { room }
    };
    let listing = parse_listing(table, &matches, &command)?;
    let args = Args { common, command, files: parse_files(table, &matches)?, reply_to, listing };
    message.hints.extend(super::ignored::warnings(table, &matches));
    Ok(Parsed::Run(CommandLine { args, message, rings: !matches.flag("no-bell") }))
}

fn message_number(table: &Table, matches: &Matches, name: &str) -> Result<Option<Seq>, UsageError> {
    match table.number(matches, name)? {
        Some(0) => Err(table.usage_error(format!("--{name} takes a message number, and the first is 1"))),
        number => Ok(number.map(Seq)),
    }
}

fn parse_listing(table: &Table, matches: &Matches, command: &Command) -> Result<Option<Listing>, UsageError> {
    let Command::Tail { room, .. } = command else {
        if matches.flag("rooms") && !matches.positional.is_empty() {
            return Err(table.usage_error("--rooms takes no ROOM"));
        }
        return Ok(matches.flag("rooms").then_some(Listing::Rooms));
    };
    let messages = |selection| Listing::Messages(room.clone(), selection);
    let around = |seq| Selection::History(HistoryRange::around(seq, limits::CLIENT_CONTEXT_MESSAGES));
    let (name, listing) = match (message_number(table, matches, "thread")?, message_number(table, matches, "around")?) {
        (Some(parent), _) => ("thread", messages(Selection::Thread(parent))),
        (None, Some(seq)) => ("around", messages(around(seq))),
        _ if matches.flag("pinned") => ("pinned", messages(Selection::Pinned)),
        _ if matches.flag("export") => {
            ("export", Listing::Export { room: room.clone(), markdown: matches.flag("markdown") })
        }
        _ => return Ok(None),
    };
    let is_own = |long| [name, "no-follow"].contains(&long) || (name, long) == ("export", "markdown");
    match matches.options.iter().map(|(opt, _)| *opt).find(|opt| !is_own(opt.long) && !CLIENT_OPTIONS.contains(opt)) {
        Some(other) => Err(table.usage_error(format!("--{name} cannot be used with --{}", other.long))),
        None => Ok(Some(listing)),
    }
}

fn parse_files(table: &Table, matches: &Matches) -> Result<FileArgs, UsageError> {
    if matches.all("file").count() > 1 {
        return Err(table.usage_error("--file can be given only once: a message has one file"));
    }
    if matches.flag("filename") && !matches.flag("file") {
        return Err(table.usage_error("--filename requires --file"));
    }
    let is_empty = |name: &&str| matches.last(name).is_some_and(|value| value.is_empty());
    if let Some(name) = ["file", "filename", "download"].into_iter().find(is_empty) {
        return Err(table.usage_error(format!("--{name} must not be empty")));
    }
    let name = table.option_text(matches, "filename")?;
    Ok(FileArgs {
        file: matches.last("file").map(PathBuf::from),
        name,
        download: matches.last("download").map(PathBuf::from),
    })
}

fn parse_send(table: &Table, matches: &Matches) -> Result<Command, UsageError> {
    let mut rest = table.positionals(matches)?.into_iter();
    let recipients = table.option_text(matches, "to")?;
    let to: Vec<String> =
        recipients.iter().flat_map(|recipients| recipients.split(',')).map(|name| name.trim().into()).collect();
    if to.iter().any(String::is_empty) {
        return Err(table.usage_error("--to requires a comma-separated list of names"));
    }
    let room = recipients.or_else(|| rest.next()).ok_or_else(|| table.usage_error("ROOM is missing"))?;
    let text: Vec<String> = rest.collect();
    let id = table.option_text(matches, "id")?;
    if id.as_deref() == Some("") {
        return Err(table.usage_error("--id must not be empty: unrelated messages would share the key"));
    }
    let replace = table.option_text(matches, "replace")?;
    if replace.as_deref() == Some("") {
        return Err(table.usage_error("--replace must not be empty: use a key that identifies what is being updated"));
    }
    let text = (!text.is_empty()).then(|| text.join(" "));
    let create = !matches.flag("no-create") || !to.is_empty();
    Ok(Command::Send { room, to, text, id, replace, create })
}

fn parse_tail(table: &Table, matches: &Matches) -> Result<Command, UsageError> {
    let mut rest = table.positionals(matches)?.into_iter();
    let room = match (rest.next(), matches.flag("inbox")) {
        (Some(room), false) => room,
        (None, true) => INBOX.to_string(),
        (None, false) => return Err(table.usage_error("ROOM is missing")),
        (Some(_), true) => return Err(table.usage_error("--inbox covers all rooms and takes no ROOM")),
    };
    table.reject_extra(rest.map(OsString::from))?;
    let room_option = ["wait", "stale", "events", "markdown", "download"].into_iter().find(|name| matches.flag(name));
    if let Some(name) = room_option.filter(|_| room == INBOX) {
        return Err(table.usage_error(format!("--{name} applies to a room and cannot be used with --inbox")));
    }
    let time_arg = |name: &str| table.option_text(matches, name);
    let until = time_arg("until")?;
    if let Some(name) = ["no-follow", "until"].into_iter().find(|name| matches.flag("follow") && matches.flag(name)) {
        return Err(table.usage_error(format!("--follow and --{name} are mutually exclusive")));
    }
    let from = match (table.number(matches, "after")?, table.number(matches, "last")?, time_arg("since")?) {
        (Some(_), Some(_), None) => {
            return Err(table.usage_error("--after and --last are mutually exclusive"));
        }
        (Some(_), _, Some(_)) | (_, Some(_), Some(_)) => {
            return Err(table.usage_error("--since, --after and --last are mutually exclusive"));
        }
        (None, None, Some(since)) => TailStart::Since(since),
        (Some(seq), None, None) => TailStart::After(Seq(seq)),
        // `--until` alone prints everything up to that time.
        (None, None, None) if until.is_some() => TailStart::After(Seq(0)),
        (None, last, None) => {
            let last = last.unwrap_or(u64::from(LAST_DEFAULT));
            // Clamp a larger value to `u32::MAX`, which in practice selects all messages.
            TailStart::Last(u32::try_from(last).unwrap_or(u32::MAX))
        }
    };
    Ok(Command::Tail {
        room,
        from,
        count: table.number(matches, "count")?,
        follow: !matches.flag("no-follow") && until.is_none(),
        wait: matches.flag("wait"),
        stale: matches.flag("stale"),
        events: matches.flag("events"),
        until,
        markdown: matches.flag("markdown"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::trust::TlsMode;
    use crate::types::Span;

    fn run(line: &str) -> Args {
        match parse_line(line.split_whitespace().map(OsString::from)) {
            Ok(Parsed::Run(parsed)) => parsed.args,
            other => panic!("{line}: {other:?}"),
        }
    }

    fn usage_error(line: &str) -> String {
        match parse_line(line.split_whitespace().map(OsString::from)) {
            Err(error) if error.code == 2 => error.text,
            other => panic!("{line}: {other:?}"),
        }
    }

    #[test]
    fn chat_accepts_one_room() {
        assert_eq!(run("").command, Command::Chat { room: None });
        assert_eq!(run("ops").command, Command::Chat { room: Some("ops".to_string()) });
        assert!(usage_error("ops dev").contains("\"dev\""));
    }

    #[test]
    fn common_options_parse_before_and_after_the_subcommand() {
        let options = "-s a:1 --server b:2 --only -u ann --json --timeout 1.5 --tls system --config f";
        let common = ExplicitSettings {
            servers: vec!["a:1".to_string(), "b:2".to_string()],
            only: true,
            user: Some("ann".to_string()),
            json: true,
            timeout: Some(Span::from_ms(1500)),
            tls: Some(TlsMode::System),
            config: Some("f".into()),
        };
        for line in [
            options.to_string(),
            format!("send {options} ops"),
            format!("{options} send ops"),
            format!("tail ops {options}"),
        ] {
            assert_eq!(run(&line).common, common, "{line}");
        }
    }

    #[test]
    fn send_joins_its_words() {
        let send = |text: Option<&str>, id: Option<&str>, create| Command::Send {
            room: "ops".to_string(),
            to: Vec::new(),
            text: text.map(str::to_string),
            id: id.map(str::to_string),
            replace: None,
            create,
        };
        assert_eq!(run("send ops").command, send(None, None, true));
        assert_eq!(run("send ops disk is full").command, send(Some("disk is full"), None, true));
        assert_eq!(run("send ops -- --help me").command, send(Some("--help me"), None, true));
        assert_eq!(run("send --id k --no-create ops x").command, send(Some("x"), Some("k"), false));
        assert_eq!(run("send ops send").command, send(Some("send"), None, true));
        match run("send --to ann,bob disk full").command {
            Command::Send { to, text, .. } => assert_eq!((to.len(), text.as_deref()), (2, Some("disk full"))),
            other => panic!("{other:?}"),
        }
        assert!(usage_error("send --to ann, x").contains("--to"));
        assert!(usage_error("send").contains("ROOM is missing; see syncnet send --help"));
        assert!(usage_error("send --id= ops x").contains("--id"));
        assert!(usage_error("send --replace= ops x").contains("--replace"));
        assert!(usage_error("send --after 1 ops").contains("--after"));
    }

    #[test]
    fn text_may_start_with_a_dash() {
        let send = |args: &[&str]| match parse_line(["send", "ops"].iter().chain(args).map(OsString::from)) {
            Ok(Parsed::Run(CommandLine {
                args: Args { common, command: Command::Send { text, id, .. }, .. }, ..
            })) => (text, common.user, id),
            other => panic!("{args:?}: {other:?}"),
        };
        for text in ["-uplink of site 2 is down", "- db1 is full", "-5 °C", "--- build ---", "--user=x can't log in"] {
            assert_eq!(send(&[text]), (Some(text.to_string()), None, None));
        }
        assert_eq!(send(&["load", "-5", "--jsonl"]).0.as_deref(), Some("load -5 --jsonl"));
        assert_eq!(send(&["--", "-u", "ann"]).0.as_deref(), Some("-u ann"));
        // Standalone options are recognized in any position.
        let with_options = (Some("disk full".to_string()), Some("ann".to_string()), Some("a b".to_string()));
        assert_eq!(send(&["disk", "-u", "ann", "full", "--id=a b"]), with_options);
        assert_eq!(send(&["--user=ann", "--id", "a b", "disk full"]), with_options);
    }

    #[test]
    fn text_never_selects_a_file() {
        let args = run("send --file a.log --filename b ops --file=/etc/passwd");
        assert_eq!((args.files.file, args.files.name.as_deref()), (Some("a.log".into()), Some("b")));
        assert_eq!(run("send ops tar --file x failed").files, FileArgs::default());
        assert!(usage_error("send --to ann --file=/etc/passwd").contains("--file must precede --to"));
        assert_eq!(run("send --file a.log --to ann").files.file, Some("a.log".into()));
        assert!(usage_error("send --file a --file b ops").contains("only once"));
        assert!(usage_error("send --filename a ops").contains("requires --file"));
        assert!(usage_error("tail --inbox --download d").contains("--download applies to a room"));
    }

    #[test]
    fn tail_parses_its_start_position() {
        let tail = |from, count, follow, wait, stale, events| Command::Tail {
            room: "ops".to_string(),
            from,
            count,
            follow,
            wait,
            stale,
            events,
            until: None,
            markdown: false,
        };
        assert_eq!(run("tail ops").command, tail(TailStart::Last(10), None, true, false, false, false));
        assert_eq!(
            run("tail ops --after 0 --count 5 --no-follow --wait --stale --events").command,
            tail(TailStart::After(Seq(0)), Some(5), false, true, true, true)
        );
        assert_eq!(
            run("tail ops --last 99999999999").command,
            tail(TailStart::Last(u32::MAX), None, true, false, false, false)
        );
        match run("tail ops --since 02:10 --until 04:00 --markdown").command {
            Command::Tail { from, until, follow: false, markdown: true, .. } => {
                assert_eq!((from, until.as_deref()), (TailStart::Since("02:10".to_string()), Some("04:00")));
            }
            other => panic!("{other:?}"),
        }
        assert_eq!(run("tail -n 3 -f ops").command, tail(TailStart::Last(3), None, true, false, false, false));
        assert!(usage_error("tail ops -f --until 10m").contains("--follow and --until"));
        assert!(usage_error("tail ops --thread 3 --pinned").contains("--thread cannot be used with --pinned"));
        assert_eq!(run("send ops a --reply-to 3").reply_to, None, "the option is part of the text");
        assert!(usage_error("tail ops --since 10m --last 2").contains("--since"));
        assert!(usage_error("tail ops --after 1 --last 2").contains("--after and --last"));
        assert!(usage_error("tail ops --last -1").contains("--last"));
        assert!(usage_error("tail ops more").contains("\"more\""));
        assert!(usage_error("--after 1 tail").contains("--after"));
    }

    #[test]
    fn inbox_takes_no_room_and_no_room_options() {
        let command = run("tail --inbox --last 3 --no-follow").command;
        assert!(
            matches!(command, Command::Tail { room, from: TailStart::Last(3), follow: false, .. } if room == INBOX)
        );
        assert!(usage_error("tail --inbox ops").contains("takes no ROOM"));
        for option in ["--wait", "--stale", "--events", "--markdown"] {
            assert!(usage_error(&format!("tail --inbox {option}")).contains(&format!("{option} applies to a room")));
        }
    }

    #[test]
    fn search_keeps_its_terms_verbatim() {
        let words = vec!["disk".to_string(), "from:ann".to_string()];
        assert_eq!(run("search disk from:ann --count 3").command, Command::Search { words, count: 3 });
    }

    #[test]
    fn usage_errors_name_the_invalid_argument() {
        assert!(usage_error("--tiemout 3").contains("did you mean --timeout?"));
        for line in ["--host a", "send --port=1 ops", "--server-host a", "tail --server-port 1 ops"] {
            assert!(usage_error(line).contains("use -s HOST:PORT"), "{line}");
        }
        assert!(usage_error("-s localhost:").contains("\"localhost:\""));
        assert!(usage_error("--timeout soon").contains("\"soon\""));
        assert!(usage_error("--timeout -1").contains("--timeout"));
        assert!(usage_error("--timeout nan").contains("--timeout"));
    }

    #[test]
    fn each_subcommand_has_its_help() {
        for (line, what) in
            [("--help", "syncnet tail [OPTIONS] ROOM"), ("send -h", "--no-create"), ("tail --help", "--no-follow")]
        {
            let Ok(Parsed::Print(help)) = parse_line(line.split(' ').map(OsString::from)) else { panic!("{line}") };
            assert!(help.contains(what), "{help}");
        }
    }
}
