//! Command-line parsing. Each command has one option table that drives both the parser and `--help`, so the two cannot
//! disagree. The typed arguments of each program are in its own submodule.

pub mod accounts;
pub(crate) mod alerts;
pub mod backup;
pub mod bench;
mod completions;
pub(crate) mod endpoint;
pub(crate) mod help;
pub(crate) mod identity;
mod ignored;
mod job;
mod late_options;
pub mod member;
pub(crate) mod message;
pub(crate) mod ownership;
pub(crate) mod ping;
pub mod restore;
pub(crate) mod retirement;
pub mod rooms;
pub mod settings;
pub mod setup;
pub mod syncnet;
pub mod syncnetctl;
pub mod syncnetd;

use lexopt::{Arg, Parser};
use std::ffi::{OsStr, OsString};
use std::fmt;

use crate::client::settings::server_address;
use crate::tls::trust::TlsMode;
use crate::types::Span;
use crate::util::build;
use crate::util::text::spelling::edit_distance;

/// A command-line option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opt {
    /// Long name, without the leading dashes.
    pub long: &'static str,
    /// Single-letter alias.
    pub short: Option<char>,
    /// Value placeholder shown in the help; `None` for a flag.
    pub value: Option<&'static str>,
    /// One-line description shown in the help.
    pub help: &'static str,
}

impl Opt {
    /// Defines an option that takes no value.
    #[must_use]
    pub const fn flag(long: &'static str, help: &'static str) -> Opt {
        Opt { long, short: None, value: None, help }
    }

    /// Defines an option that takes a value.
    #[must_use]
    pub const fn value(long: &'static str, value: &'static str, help: &'static str) -> Opt {
        Opt { long, short: None, value: Some(value), help }
    }

    /// Adds a short alias.
    #[must_use]
    pub const fn or(self, short: char) -> Opt {
        Opt { short: Some(short), ..self }
    }
}

/// The `--tls` option, shared by all client programs.
const TLS: Opt =
    Opt::value("tls", "MODE", "TLS trust: system, a CA file, sha256:HEX or off [default: as at login, else off]");

const CONFIG: Opt = Opt::value("config", "FILE", "Cluster configuration; its secret authenticates you as the operator");

const SERVER_ID: Opt = Opt::value(
    "server-id",
    "ID",
    "ID of the server that runs on this machine [default: found by host name or address]",
);

/// Options shared by all `syncnet` subcommands.
const CLIENT_OPTIONS: &[Opt] = &[
    Opt::value("server", "HOST[:PORT]", "Server to try first (repeatable) [default port: 8000]").or('s'),
    Opt::flag("only", "Use only the given servers, not others discovered from them"),
    Opt::value("user", "NAME", "User name [default: SYNCNET_USER, client config, or login name]").or('u'),
    Opt::flag("json", "Print one JSON object per line"),
    Opt::value("timeout", "SECS", "Timeout in seconds, 0 for none [default: 60; none when chatting or following]"),
    TLS,
    Opt::value("config", "FILE", "Client config file [default: $XDG_CONFIG_HOME/syncnet/client.toml]"),
];

/// Options that count only before the text can begin. A message that a script passes on must never upload a file, or
/// lose words to an option that its release did not have.
const LEADING_OPTIONS: &[&str] = &[
    "file",
    "filename",
    "reply-to",
    "title",
    "priority",
    "tag",
    "link",
    "multiline",
    "monitor",
    "every",
    "schedule",
    "tz",
    "grace",
    "exit-code",
    "start",
    "run",
    "quiet",
    "tee",
];

/// The options with which other programs select a server.
const SERVER_SYNONYMS: [&str; 6] = ["--host", "--hostname", "--address", "--port", "--server-host", "--server-port"];

/// Help footer shared by all `syncnet` subcommands.
const CLIENT_NOTES: &str = "\
Environment: SYNCNET_SERVERS (like -s; comma- or space-separated), SYNCNET_USER, SYNCNET_KEY_FILE,
SYNCNET_TOKEN, SYNCNET_TLS.
Exit codes: 0 success, 1 request rejected, 2 usage error, 3 no server reachable, 4 no quorum, 5 name or
password rejected, 6 outcome unknown (sent but not acknowledged in time).";

/// Options that every command accepts.
pub const GLOBAL_OPTIONS: &[Opt] = &[
    Opt::flag("help", "Print help; on a terminal, --help all prints the long version").or('h'),
    Opt::flag("version", "Print version").or('V'),
];

/// The option tables of each program, top-level command first, so that tests can check all of them.
pub static PROGRAMS: [&[&Table]; 3] = [
    &[&syncnetd::TABLE],
    &[
        &syncnet::CHAT,
        &syncnet::SEND,
        &syncnet::TAIL,
        &syncnet::SEARCH,
        &accounts::LOGIN,
        &accounts::LOGOUT,
        &accounts::PASSWORD,
        &accounts::TOKEN,
        &accounts::TOKEN_NEW,
        &accounts::TOKEN_LIST,
        &accounts::TOKEN_REVOKE,
    ],
    &[
        &syncnetctl::MAIN,
        &syncnetctl::STATUS,
        &syncnetctl::CHECK,
        &syncnetctl::READY,
        &syncnetctl::WATCH,
        &alerts::ALERT,
        &alerts::MONITOR,
        &alerts::ON_CALL,
        &syncnetctl::LEAD,
        &syncnetctl::RESET_TIME,
        &member::MEMBER,
        &member::SET_ADDRESS,
        &syncnetctl::DEMO,
        &syncnetctl::LOG,
        &syncnetctl::VERIFY,
        &syncnetctl::DUMP,
        &backup::BACKUP,
        &backup::CREATE,
        &backup::VERIFY,
        &backup::PRUNE,
        &accounts::USER,
        &accounts::USER_ADD,
        &accounts::USER_PASSWORD,
        &ownership::SUSPEND,
        &ownership::DELETE,
        &identity::LINK,
        &identity::UNLINK,
        &identity::SYNC,
        &identity::EMERGENCY,
        &identity::TEST_SSO,
        &ownership::INTEGRATION,
        &accounts::INVITE,
        &accounts::INVITE_NEW,
        &accounts::BAN,
        &accounts::BAN_ADD,
        &accounts::KEYS,
        &accounts::KEYS_LIST,
        &accounts::AUDIT,
        &restore::RESTORE,
        &endpoint::TEST_ENDPOINT,
        &retirement::RETIRE,
        &retirement::REJOIN,
        &rooms::ROOM,
        &rooms::LIST,
        &rooms::MOVE,
        &rooms::DELETE,
        &settings::CONFIG,
        &settings::GET,
        &settings::SET,
        &setup::INIT,
        &setup::INSTALL,
        &setup::SECRET,
        &syncnetctl::CERT,
        &bench::BENCH,
        &bench::PUBLISH,
        &bench::FANOUT,
        &bench::FAILOVER,
        &bench::IDLE,
        &completions::COMPLETIONS,
    ],
];

/// Describes a program or subcommand: its options and its help text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Table {
    /// Full command name, such as `syncnet token new`.
    pub name: &'static str,
    /// One-line description.
    pub summary: &'static str,
    /// Usage lines, without the command name.
    pub usage: &'static [&'static str],
    /// Option groups.
    pub options: &'static [&'static [Opt]],
    /// Subcommands as (name, description).
    pub subcommands: &'static [(&'static str, &'static str)],
    /// Text printed at the end of the help.
    pub notes: &'static str,
    /// Exit code for usage errors.
    pub misuse: u8,
}

/// The result of parsing a valid command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Parsed<A> {
    /// Run the program with these arguments.
    Run(A),
    /// Print this help or version text to stdout and exit with 0.
    Print(String),
}

#[cfg(any(test, not(no_compat)))]
impl<A> Parsed<A> {
    pub(crate) fn map<B>(self, convert: impl FnOnce(A) -> B) -> Parsed<B> {
        match self {
            Parsed::Run(args) => Parsed::Run(convert(args)),
            Parsed::Print(text) => Parsed::Print(text),
        }
    }
}

/// An invalid command line. Its text is meant for stderr.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsageError {
    /// Names the offending argument and points to `--help`.
    pub text: String,
    /// Exit code.
    pub code: u8,
}

impl fmt::Display for UsageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for UsageError {}

/// The options and positional arguments of a command line, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Matches {
    options: Vec<(&'static Opt, Option<OsString>)>,
    positional: Vec<OsString>,
    /// The positional arguments that start with a dash, except those after `--`.
    dashed_text: Vec<OsString>,
    /// How many positional arguments precede `--`, if it is given.
    separator: Option<usize>,
}

impl Matches {
    fn flag(&self, long: &str) -> bool {
        self.options.iter().any(|(opt, _)| opt.long == long)
    }

    /// Returns all values of a repeatable option.
    fn all(&self, long: &str) -> impl Iterator<Item = &OsString> {
        let long = long.to_string();
        self.options.iter().filter(move |(opt, _)| opt.long == long).filter_map(|(_, value)| value.as_ref())
    }

    /// Returns an option's value; the last occurrence wins.
    fn last(&self, long: &str) -> Option<&OsString> {
        self.all(long).last()
    }
}

impl Table {
    /// Returns all options, including `--help` and `--version`.
    pub fn all_options(&self) -> impl Iterator<Item = &'static Opt> {
        self.options.iter().copied().chain([GLOBAL_OPTIONS]).flatten()
    }

    /// Renders the `--help` text.
    #[must_use]
    pub fn help(&self) -> String {
        help::complete(self)
    }

    /// Turns `help COMMAND` into `COMMAND --help`. Without a command, `syncnet help` names a room.
    fn without_help_command(&self, mut args: Vec<OsString>) -> Vec<OsString> {
        let is_command = |word: &OsString| self.subcommands.iter().any(|(name, _)| word == name);
        if args.first().is_some_and(|word| word == "help") && args.get(1).map_or(self.name == "syncnetctl", is_command)
        {
            args.remove(0);
            args.push("--help".into());
        }
        args
    }

    fn usage_error(&self, message: impl fmt::Display) -> UsageError {
        let program = self.name.split(' ').next().unwrap_or(self.name);
        UsageError { text: format!("{program}: {message}; see {} --help", self.name), code: self.misuse }
    }

    fn option(&self, arg: &Arg) -> Result<&'static Opt, UsageError> {
        let (option, flag) = match arg {
            Arg::Short(c) => (self.all_options().find(|o| o.short == Some(*c)), format!("-{c}")),
            Arg::Long(name) => (self.all_options().find(|o| o.long == *name), format!("--{name}")),
            Arg::Value(_) => (None, String::new()),
        };
        option.ok_or_else(|| {
            if SERVER_SYNONYMS.contains(&flag.as_str()) && self.all_options().any(|opt| opt.long == "server") {
                return self.usage_error(format!("unknown option {flag}; to select a server, use -s HOST:PORT"));
            }
            let closest = self
                .all_options()
                .map(|opt| (edit_distance(flag.trim_start_matches('-'), opt.long), opt.long))
                .min()
                .filter(|(distance, long)| flag.len() > 2 && *distance <= long.len() / 3 + 1);
            let hint = closest.map_or(String::new(), |(_, long)| format!("; did you mean --{long}?"));
            self.usage_error(format!("unknown option {flag}{hint}"))
        })
    }

    /// Returns true if the command's trailing arguments are free text.
    fn takes_text(&self) -> bool {
        self.usage.iter().any(|usage| usage.ends_with("[TEXT...]"))
    }

    /// Returns true if `arg` starts with a dash but should be treated as message text. Once the text has begun, only
    /// the forms `-u`, `--user` and `--user=ann` count as options. The attached form `-uann` does not, because it
    /// cannot be distinguished from text such as `-uplink is down`.
    fn is_text(&self, arg: &OsStr) -> bool {
        let arg = arg.to_string_lossy();
        let Some(name) = arg.strip_prefix('-').filter(|name| !matches!(*name, "" | "-")) else {
            return false;
        };
        let is_option = |opt: &Opt| match (name.strip_prefix('-'), opt.value) {
            (None, _) => opt.short.is_some_and(|short| name.chars().eq([short])),
            (Some(long), None) => long == opt.long,
            (Some(long), Some(value)) => match long.split_once('=') {
                None => long == opt.long,
                // A value with spaces is treated as text, unless the option takes a key or a file name.
                Some((long, given)) => {
                    long == opt.long && (matches!(value, "KEY" | "FILE") || !given.contains(char::is_whitespace))
                }
            },
        };
        !self.all_options().filter(|opt| !LEADING_OPTIONS.contains(&opt.long)).any(is_option)
    }

    /// Scans the arguments and returns the table of the selected command, along with either the matched arguments or
    /// the help or version text to print. Each leading positional argument is passed to `subcommand`, which returns a
    /// nested table if the argument names a subcommand.
    fn scan(
        &'static self,
        args: impl IntoIterator<Item = OsString>,
        subcommand: impl Fn(&'static Table, &str) -> Option<&'static Table>,
    ) -> Result<(&'static Table, Parsed<Matches>), UsageError> {
        let mut table = self;
        let mut matches = Matches::default();
        let mut parser = Parser::from_args(self.without_help_command(args.into_iter().collect()));
        loop {
            if parser.try_raw_args().is_some_and(|args| args.peek() == Some(OsStr::new("--"))) {
                matches.separator.get_or_insert(matches.positional.len());
            }
            if table.takes_text()
                && !matches.positional.is_empty()
                && let Some(mut args) = parser.try_raw_args()
                && let Some(text) = args.next_if(|arg| table.is_text(arg))
            {
                matches.dashed_text.extend(matches.separator.is_none().then(|| text.clone()));
                matches.positional.push(text);
                continue;
            }
            let arg = match parser.next() {
                Ok(Some(arg)) => arg,
                Ok(None) => break,
                Err(e) => return Err(table.usage_error(e)),
            };
            if let Arg::Value(word) = arg {
                let first = matches.positional.is_empty();
                match word.to_str().filter(|_| first).and_then(|word| subcommand(table, word)) {
                    Some(other) => {
                        table = other;
                        // Options given before the subcommand must also be valid for the subcommand.
                        for (opt, _) in &matches.options {
                            table.option(&Arg::Long(opt.long))?;
                        }
                    }
                    None => matches.positional.push(word),
                }
                continue;
            }
            let opt = table.option(&arg)?;
            match opt.long {
                "help" => {
                    let wants_all = parser.value().is_ok_and(|word| word == "all");
                    return Ok((table, Parsed::Print(help::for_reader(table, wants_all))));
                }
                "version" => {
                    let program = table.name.split(' ').next().unwrap_or(table.name);
                    let text = format!("{program} {}\n", build::version());
                    return Ok((table, Parsed::Print(text)));
                }
                _ => {}
            }
            // The text can begin right after `--to NAME`.
            if LEADING_OPTIONS.contains(&opt.long) && matches.options.iter().any(|(earlier, _)| earlier.long == "to") {
                return Err(table.usage_error(format!("--{} must precede --to", opt.long)));
            }
            let value = match opt.value {
                None => None,
                Some(name) => {
                    let missing =
                        |_| table.usage_error(format!("--{} requires a value: --{} {name}", opt.long, opt.long));
                    Some(parser.value().map_err(missing)?)
                }
            };
            matches.options.push((opt, value));
        }
        Ok((table, Parsed::Run(matches)))
    }

    fn text(&self, long: &str, value: &OsString) -> Result<String, UsageError> {
        let text = value.to_str().map(str::to_string);
        text.ok_or_else(|| self.usage_error(format!("--{long} {value:?} is not valid UTF-8")))
    }

    /// Returns the last value of an option, which must be UTF-8.
    fn option_text(&self, matches: &Matches, long: &str) -> Result<Option<String>, UsageError> {
        matches.last(long).map(|value| self.text(long, value)).transpose()
    }

    /// Returns the positional arguments, which must be UTF-8.
    fn positionals(&self, matches: &Matches) -> Result<Vec<String>, UsageError> {
        let words = matches.positional.iter().map(|word| {
            let text = word.to_str().map(str::to_string);
            text.ok_or_else(|| self.usage_error(format!("{word:?} is not valid UTF-8")))
        });
        words.collect()
    }

    fn number(&self, matches: &Matches, long: &str) -> Result<Option<u64>, UsageError> {
        let Some(value) = matches.last(long) else {
            return Ok(None);
        };
        match value.to_str().and_then(|text| text.parse().ok()) {
            Some(number) => Ok(Some(number)),
            None => Err(self.usage_error(format!("--{long} {value:?} is not a non-negative integer"))),
        }
    }

    /// Parses a duration, or a number of seconds.
    fn seconds(&self, matches: &Matches, long: &str) -> Result<Option<Span>, UsageError> {
        let Some(value) = matches.last(long) else {
            return Ok(None);
        };
        let invalid =
            || self.usage_error(format!("--{long} {value:?} is not a duration, such as 30s, or 0.5 for seconds"));
        value.to_str().and_then(Span::parse_timeout).map(Some).ok_or_else(invalid)
    }

    /// Parses `--tls`.
    fn tls(&self, matches: &Matches) -> Result<Option<TlsMode>, UsageError> {
        let read =
            |value| TlsMode::parse(&self.text("tls", value)?).map_err(|e| self.usage_error(format!("--tls: {e}")));
        matches.last("tls").map(read).transpose()
    }

    /// Returns the validated `--server` values.
    fn servers(&self, matches: &Matches) -> Result<Vec<String>, UsageError> {
        let servers = matches.all("server").map(|value| {
            server_address(&self.text("server", value)?).map_err(|e| self.usage_error(format!("--server {e}")))
        });
        servers.collect()
    }

    fn reject_extra(&self, mut rest: impl Iterator<Item = OsString>) -> Result<(), UsageError> {
        match rest.next() {
            None => Ok(()),
            Some(word) => Err(self.usage_error(format!("unexpected argument {word:?}"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::settings::host_port;

    #[test]
    fn help_lists_every_option_and_parser_accepts_it() {
        for table in PROGRAMS.into_iter().flatten() {
            let help = table.help();
            for opt in table.all_options() {
                let value = opt.value.map_or(String::new(), |value| format!(" {value}"));
                assert!(help.contains(&format!("--{}{value}  ", opt.long)), "{}\n{help}", table.name);
                assert_eq!(table.option(&Arg::Long(opt.long)), Ok(opt));
                if let Some(short) = opt.short {
                    assert!(help.contains(&format!("-{short}, --{}", opt.long)));
                    assert_eq!(table.option(&Arg::Short(short)), Ok(opt));
                }
            }
            assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
        }
    }

    #[test]
    fn option_names_are_unique_per_table() {
        for table in PROGRAMS.into_iter().flatten() {
            let mut seen: Vec<String> = Vec::new();
            for opt in table.all_options() {
                for form in [Some(opt.long.to_string()), opt.short.map(String::from)].into_iter().flatten() {
                    assert!(!seen.contains(&form), "{} {form}", table.name);
                    seen.push(form);
                }
            }
        }
    }

    #[test]
    fn parses_host_and_port() {
        assert_eq!(host_port("127.0.0.1:8000"), Ok(("127.0.0.1", 8000)));
        assert_eq!(host_port("chat.example:1"), Ok(("chat.example", 1)));
        assert_eq!(host_port("[::1]:8000"), Ok(("::1", 8000)));
        for bad in ["", "host", "host:", ":8000", "host:0", "host:65536", "::1:8000", "ho st:1", "host:http"] {
            let error = host_port(bad).unwrap_err();
            assert!(error.contains(&format!("{bad:?}")) && error.contains("127.0.0.1:8000"), "{error}");
        }
        for (bad, advice) in
            [("::1:8000", "brackets"), ("http://a:8000/", "scheme and path"), ("a:1,b:1", "separately")]
        {
            assert!(host_port(bad).unwrap_err().contains(advice), "{bad}");
        }
    }
}
