//! The command line of `syncnet`: the chat itself, and its subcommands `send`, `tail` and `search`.

use std::ffi::OsString;
use std::path::PathBuf;

use super::accounts::{self, Own};
use super::{CLIENT_NOTES, CLIENT_OPTIONS, Found, Line, Misuse, Opt, Table};
use crate::tls::trust::Verify;
use crate::types::{Seq, Span};

/// `syncnet` without a subcommand: the chat.
pub static CHAT: Table = Table {
    name: "syncnet",
    summary: "chat; at a terminal a prompt, else each line of stdin is a message",
    usage: &[
        "[OPTIONS] [ROOM]",
        "send [OPTIONS] ROOM [TEXT...]",
        "tail [OPTIONS] ROOM",
        "search [OPTIONS] WORD...",
        "login|logout|password [OPTIONS]",
        "token new|list|revoke [OPTIONS]",
    ],
    options: &[CLIENT_OPTIONS],
    subcommands: &[
        ("send", "send TEXT, or each line of stdin"),
        ("tail", "print the last messages of a room and follow"),
        ("search", "find messages in all rooms that you may read"),
        ("login", "let this machine speak for your account, or make one"),
        ("logout", "let it speak for the account no more"),
        ("password", "change the password"),
        ("token", "keys for scripts and other machines"),
    ],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// `syncnet send`.
pub static SEND: Table = Table {
    name: "syncnet send",
    summary: "send TEXT, or each line of stdin; ends with 0 only when all are acknowledged",
    usage: &["[OPTIONS] ROOM [TEXT...]", "[OPTIONS] --to NAME [TEXT...]"],
    options: &[
        &[
            Opt::value("id", "KEY", "makes the whole repeatable: the same KEY and line are never posted twice"),
            Opt::value("replace", "KEY", "takes the place of your last message with this KEY: for progress and states"),
            Opt::flag("no-create", "don't create a missing room"),
            Opt::value("to", "NAME", "say it to somebody alone instead of in a room; or to ann,bob"),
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
    summary: "print the last 10 messages of a room and follow",
    usage: &["[OPTIONS] ROOM"],
    options: &[
        &[
            Opt::value("after", "SEQ", "begin after the message of this number; 0 is the beginning"),
            Opt::value("last", "N", "begin with the last N messages (10)"),
            Opt::value("since", "TIME", "begin with what was said at 02:10, on 2026-12-20, or 10m ago"),
            Opt::value("until", "TIME", "end with what was said then"),
            Opt::value("count", "N", "end after N messages"),
            Opt::flag("no-follow", "end after what was committed when it began"),
            Opt::flag("wait", "wait for a missing room"),
            Opt::flag("stale", "show what the server has, without asking whether there is newer"),
            Opt::flag("events", "print joins, topics and the like too"),
            Opt::flag("markdown", "print a timeline for a report"),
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
    summary: "find messages in all rooms that you may read, the newest first",
    usage: &["[OPTIONS] WORD... [from:NAME] [in:ROOM] [after:TIME] [before:TIME]"],
    options: &[&[Opt::value("count", "N", "print at most N messages (20)")], CLIENT_OPTIONS],
    subcommands: &[],
    notes: CLIENT_NOTES,
    misuse: 2,
};

/// What `syncnet` was asked to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// What all its subcommands have.
    pub common: Common,
    /// Which subcommand.
    pub command: Command,
}

/// What all subcommands have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Common {
    /// `host:port` of servers to try first.
    pub servers: Vec<String>,
    /// Whether to use no others.
    pub only: bool,
    /// The name, if it was given.
    pub user: Option<String>,
    /// Whether to print JSON.
    pub json: bool,
    /// How long to wait, if it was given; a span of 0 is for ever.
    pub timeout: Option<Span>,
    /// Whom to trust, if it was given.
    pub tls: Option<Verify>,
    /// The client file, if it was named.
    pub config: Option<PathBuf>,
}

/// A subcommand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// The chat.
    Chat {
        /// The room to begin in.
        room: Option<String>,
    },
    /// Something about the own account.
    Own(Own),
    /// Send.
    Send {
        /// The room, or what the people are called together.
        room: String,
        /// To whom alone it is said, instead of in a room.
        to: Vec<String>,
        /// The one message; each line of stdin if `None`.
        text: Option<String>,
        /// The key that makes it repeatable.
        id: Option<String>,
        /// The key of the message that it replaces.
        replace: Option<String>,
        /// Whether to create a missing room.
        create: bool,
    },
    /// Find.
    Search {
        /// As they were typed.
        words: Vec<String>,
        /// How many messages at most.
        count: u64,
    },
    /// Read.
    Tail {
        /// The room.
        room: String,
        /// Where to begin.
        from: Begin,
        /// How many messages at most.
        count: Option<u64>,
        /// Whether to follow.
        follow: bool,
        /// Whether to wait for a missing room.
        wait: bool,
        /// Whether not to ask for freshness.
        stale: bool,
        /// Whether to print events too.
        events: bool,
        /// A moment to end at, as it was written.
        until: Option<String>,
        markdown: bool,
    },
}

/// Where reading begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Begin {
    /// After the message of this number.
    After(Seq),
    /// With the last so many.
    Last(u32),
    /// At a moment, as it was written.
    Since(String),
}

/// Messages that `tail` begins with if it isn't told.
pub const LAST_DEFAULT: u32 = 10;

/// Messages that `search` prints if it isn't told.
pub const FOUND_DEFAULT: u64 = 20;

/// Reads the arguments, without the program's name.
///
/// # Errors
/// If they can't be used.
pub fn parse(args: impl IntoIterator<Item = OsString>) -> Result<Line<Args>, Misuse> {
    let (table, line) = CHAT.walk(args, |table, word| match word {
        "send" if table == &CHAT => Some(&SEND),
        "tail" if table == &CHAT => Some(&TAIL),
        "search" if table == &CHAT => Some(&SEARCH),
        _ => accounts::own_table(table, word),
    })?;
    let found = match line {
        Line::Print(text) => return Ok(Line::Print(text)),
        Line::Run(found) => found,
    };
    let common = Common {
        servers: table.servers(&found)?,
        only: found.flag("only"),
        user: found.last("user").map(|value| table.text("user", value)).transpose()?,
        json: found.flag("json"),
        timeout: table.seconds(&found, "timeout")?,
        tls: table.tls(&found)?,
        config: found.last("config").map(PathBuf::from),
    };
    let command = if let Some(own) = accounts::own(table, &found)? {
        Command::Own(own)
    } else if table == &SEND {
        send(table, &found)?
    } else if table == &TAIL {
        tail(table, &found)?
    } else if table == &SEARCH {
        let count = table.number(&found, "count")?.unwrap_or(FOUND_DEFAULT);
        Command::Search { words: table.words(&found)?, count }
    } else {
        let mut rest = table.words(&found)?.into_iter();
        let room = rest.next();
        table.no_more(rest.map(OsString::from))?;
        Command::Chat { room }
    };
    Ok(Line::Run(Args { common, command }))
}

fn send(table: &Table, found: &Found) -> Result<Command, Misuse> {
    let mut rest = table.words(found)?.into_iter();
    let people = found.last("to").map(|value| table.text("to", value)).transpose()?;
    let to: Vec<String> = people.iter().flat_map(|people| people.split(',')).map(|name| name.trim().into()).collect();
    if to.iter().any(String::is_empty) {
        return Err(table.misuse("--to needs names with commas between them"));
    }
    let room = people.or_else(|| rest.next()).ok_or_else(|| table.misuse("ROOM is missing"))?;
    let text: Vec<String> = rest.collect();
    let id = found.last("id").map(|value| table.text("id", value)).transpose()?;
    if id.as_deref() == Some("") {
        return Err(table.misuse("--id \"\" is empty, and would be the same key for everything"));
    }
    let replace = found.last("replace").map(|value| table.text("replace", value)).transpose()?;
    if replace.as_deref() == Some("") {
        return Err(table.misuse("--replace \"\" is empty: give what the message is about a name"));
    }
    let text = (!text.is_empty()).then(|| text.join(" "));
    let create = !found.flag("no-create") || !to.is_empty();
    Ok(Command::Send { room, to, text, id, replace, create })
}

fn tail(table: &Table, found: &Found) -> Result<Command, Misuse> {
    let mut rest = table.words(found)?.into_iter();
    let room = rest.next().ok_or_else(|| table.misuse("ROOM is missing"))?;
    table.no_more(rest.map(OsString::from))?;
    let moment = |name: &str| found.last(name).map(|value| table.text(name, value)).transpose();
    let until = moment("until")?;
    let from = match (table.number(found, "after")?, table.number(found, "last")?, moment("since")?) {
        (Some(_), Some(_), None) => {
            return Err(table.misuse("--after and --last both say where to begin; give one of them"));
        }
        (Some(_), _, Some(_)) | (_, Some(_), Some(_)) => {
            return Err(table.misuse("--since, --after and --last all say where to begin; give one of them"));
        }
        (None, None, Some(since)) => Begin::Since(since),
        (Some(seq), None, None) => Begin::After(Seq(seq)),
        // All of it, up to then.
        (None, None, None) if until.is_some() => Begin::After(Seq(0)),
        (None, last, None) => {
            let last = last.unwrap_or(u64::from(LAST_DEFAULT));
            // More than there can be of is all of them.
            Begin::Last(u32::try_from(last).unwrap_or(u32::MAX))
        }
    };
    Ok(Command::Tail {
        room,
        from,
        count: table.number(found, "count")?,
        follow: !found.flag("no-follow") && until.is_none(),
        wait: found.flag("wait"),
        stale: found.flag("stale"),
        events: found.flag("events"),
        until,
        markdown: found.flag("markdown"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(line: &str) -> Args {
        match parse(line.split_whitespace().map(OsString::from)) {
            Ok(Line::Run(args)) => args,
            other => panic!("{line}: {other:?}"),
        }
    }

    fn misuse(line: &str) -> String {
        match parse(line.split_whitespace().map(OsString::from)) {
            Err(misuse) if misuse.code == 2 => misuse.text,
            other => panic!("{line}: {other:?}"),
        }
    }

    #[test]
    fn the_chat_takes_a_room() {
        assert_eq!(run("").command, Command::Chat { room: None });
        assert_eq!(run("ops").command, Command::Chat { room: Some("ops".to_string()) });
        assert!(misuse("ops dev").contains("\"dev\""));
    }

    #[test]
    fn all_common_options_arrive_before_and_behind_the_subcommand() {
        let options = "-s a:1 --server b:2 --only -u ann --json --timeout 1.5 --tls system --config f";
        let common = Common {
            servers: vec!["a:1".to_string(), "b:2".to_string()],
            only: true,
            user: Some("ann".to_string()),
            json: true,
            timeout: Some(Span::from_ms(1500)),
            tls: Some(Verify::System),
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
        assert!(misuse("send --to ann, x").contains("--to"));
        assert!(misuse("send").contains("ROOM is missing; see syncnet send --help"));
        assert!(misuse("send --id= ops x").contains("--id"));
        assert!(misuse("send --replace= ops x").contains("--replace"));
        assert!(misuse("send --after 1 ops").contains("--after"));
    }

    #[test]
    fn a_text_may_begin_with_a_dash() {
        let send = |args: &[&str]| match parse(["send", "ops"].iter().chain(args).map(OsString::from)) {
            Ok(Line::Run(Args { common, command: Command::Send { text, id, .. } })) => (text, common.user, id),
            other => panic!("{args:?}: {other:?}"),
        };
        for text in ["-uplink of site 2 is down", "- db1 is full", "-5 °C", "--- build ---", "--user=x can't log in"] {
            assert_eq!(send(&[text]), (Some(text.to_string()), None, None));
        }
        assert_eq!(send(&["load", "-5", "--jsonl"]).0.as_deref(), Some("load -5 --jsonl"));
        assert_eq!(send(&["--", "-u", "ann"]).0.as_deref(), Some("-u ann"));
        // Whole options are options wherever they stand.
        let with_options = (Some("disk full".to_string()), Some("ann".to_string()), Some("a b".to_string()));
        assert_eq!(send(&["disk", "-u", "ann", "full", "--id=a b"]), with_options);
        assert_eq!(send(&["--user=ann", "--id", "a b", "disk full"]), with_options);
    }

    #[test]
    fn tail_knows_where_to_begin() {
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
        assert_eq!(run("tail ops").command, tail(Begin::Last(10), None, true, false, false, false));
        assert_eq!(
            run("tail ops --after 0 --count 5 --no-follow --wait --stale --events").command,
            tail(Begin::After(Seq(0)), Some(5), false, true, true, true)
        );
        assert_eq!(
            run("tail ops --last 99999999999").command,
            tail(Begin::Last(u32::MAX), None, true, false, false, false)
        );
        match run("tail ops --since 02:10 --until 04:00 --markdown").command {
            Command::Tail { from, until, follow: false, markdown: true, .. } => {
                assert_eq!((from, until.as_deref()), (Begin::Since("02:10".to_string()), Some("04:00")));
            }
            other => panic!("{other:?}"),
        }
        assert!(misuse("tail ops --since 10m --last 2").contains("--since"));
        assert!(misuse("tail ops --after 1 --last 2").contains("--after and --last"));
        assert!(misuse("tail ops --last -1").contains("--last"));
        assert!(misuse("tail ops more").contains("\"more\""));
        assert!(misuse("--after 1 tail").contains("--after"));
    }

    #[test]
    fn search_takes_its_words_as_they_are() {
        let words = vec!["disk".to_string(), "from:ann".to_string()];
        assert_eq!(run("search disk from:ann --count 3").command, Command::Search { words, count: 3 });
    }

    #[test]
    fn what_is_misspelt_is_named() {
        assert!(misuse("--tiemout 3").contains("did you mean --timeout?"));
        assert!(misuse("-s localhost").contains("\"localhost\""));
        assert!(misuse("--timeout soon").contains("\"soon\""));
        assert!(misuse("--timeout -1").contains("--timeout"));
        assert!(misuse("--timeout nan").contains("--timeout"));
    }

    #[test]
    fn each_subcommand_has_its_help() {
        for (line, what) in
            [("--help", "syncnet tail [OPTIONS] ROOM"), ("send -h", "--no-create"), ("tail --help", "--no-follow")]
        {
            let Ok(Line::Print(help)) = parse(line.split(' ').map(OsString::from)) else { panic!("{line}") };
            assert!(help.contains(what), "{help}");
        }
    }
}
