//! Command-line parsing for `syncnetctl`.

use std::ffi::OsString;
use std::path::PathBuf;

use super::accounts::{self, AdminCommand};
use super::alerts::{self, AlertCommand};
use super::backup::{self, BackupCommand};
use super::bench::{self, Bench, COMMON};
use super::completions::{self, COMPLETIONS};
use super::endpoint::{self, EndpointTest};
use super::identity::TEST_SSO;
use super::member::{self, MemberCommand};
use super::rooms::{self, RoomCommand};
use super::settings::{self, ConfigCommand};
use super::setup::{self, SetupCommand};
use super::{CONFIG, Opt, Parsed, SERVER_ID, Table, UsageError};
use crate::tls::trust::TlsMode;
use crate::types::{LogIndex, ServerId, Span};

released_paths!(cli::args::syncnetctl);

/// `syncnetctl`, which requires a subcommand.
pub static MAIN: Table = Table {
    name: "syncnetctl",
    summary: "Monitor and administer a SyncNet cluster",
    usage: &["status [OPTIONS]", "COMMAND [OPTIONS] [ARGUMENT...]", "help [COMMAND]"],
    options: &[COMMON],
    subcommands: &[
        ("status", "Show cluster status"),
        ("check", "Run a health check for monitoring systems: one line with status, cause and metrics"),
        ("ready", "Check whether the server on this machine can serve clients"),
        ("watch", "Show cluster status and refresh it periodically"),
        ("alert", "List, acknowledge or close open alerts"),
        ("monitor", "List or change job monitors"),
        ("oncall", "Show or change who is on call"),
        ("test-endpoint", "Send a test to a paging service from every server"),
        ("test-sso", "Test single sign-on, and list the redirect URLs for the provider"),
        ("user", "Manage user accounts"),
        ("invite", "Manage invitations for new accounts"),
        ("integration", "Manage the tools that post for the team"),
        ("token", "Manage an account's logins and tokens"),
        ("ban", "Block connections from IP addresses or networks"),
        ("audit", "Show the audit log"),
        ("room", "List, move or delete rooms"),
        ("lead", "Choose the server that coordinates the cluster (its leader)"),
        ("member", "List and change the servers of the cluster"),
        ("config", "Show or change cluster-wide settings"),
        ("reset-time", "Set the cluster's time back from the future"),
        ("backup", "Create, verify or prune a backup"),
        ("restore", "Create a new cluster from a backup or a surviving data directory"),
        ("retire", "Keep this server stopped, because another server has taken over"),
        ("rejoin", "Join the server that has taken over, and set the old data aside"),
        ("log", "Inspect a server's data directory"),
        ("init", "Create the files for a new cluster that requires TLS and a login"),
        ("install", "Install a server's files on this machine and start it"),
        ("secret", "Create a cluster secret"),
        ("cert", "Create or renew TLS certificates"),
        ("demo", "Run a temporary local cluster"),
        ("bench", "Benchmark the cluster"),
        ("completions", "Print a shell completion script"),
    ],
    notes: "Environment: SYNCNET_SERVERS (like -s; comma- or space-separated), SYNCNET_TOKEN, SYNCNET_TLS.",
    misuse: 2,
};

/// `syncnetctl status`.
pub static STATUS: Table = Table {
    name: "syncnetctl status",
    summary: "Show cluster status",
    usage: &["[--json | --simple] [OPTIONS]"],
    options: &[
        &[
            Opt::flag("json", "Print one JSON object"),
            Opt::flag("simple", "Print one line per server; the exit code reports cluster health"),
            CONFIG,
        ],
        COMMON,
    ],
    subcommands: &[],
    notes: "Exit codes: 0 healthy, 1 degraded, 2 critical (such as no quorum), 3 unknown (unreachable) or usage error.",
    // Monitoring systems treat exit code 2 as CRITICAL, so usage errors exit with 3 (UNKNOWN) instead.
    misuse: 3,
};

/// `syncnetctl check`.
pub static CHECK: Table = Table {
    name: "syncnetctl check",
    summary: "Check cluster health as a Nagios-compatible monitoring plugin",
    usage: &["[--http] [OPTIONS]"],
    options: &[&[Opt::flag("http", "Also warn if a server's HTTP port is unreachable from here"), CONFIG], COMMON],
    subcommands: &[],
    notes: "Exit codes: 0 OK, 1 WARNING, 2 CRITICAL (such as no quorum), 3 UNKNOWN (unreachable) or usage error.",
    misuse: 3,
};

/// `syncnetctl ready`.
pub static READY: Table = Table {
    name: "syncnetctl ready",
    summary: "Check whether the server on this machine can serve clients",
    usage: &["[--config FILE] [--server-id ID]"],
    options: &[&[CONFIG, SERVER_ID]],
    subcommands: &[],
    notes: "Exit codes: 0 ready, 1 not ready or unknown, 2 usage error.",
    misuse: 2,
};

/// `syncnetctl demo`.
pub static DEMO: Table = Table {
    name: "syncnetctl demo",
    summary: "Run a temporary three-server cluster on this machine until Ctrl-C",
    usage: &["[OPTIONS]"],
    options: &[&[Opt::flag("samples", "Post a sample thread and a sample alert to the lobby")]],
    subcommands: &[],
    notes: "The clients find these servers without configuration. All data is deleted on exit.",
    misuse: 2,
};

/// `syncnetctl watch`.
pub static WATCH: Table = Table {
    name: "syncnetctl watch",
    summary: "Show cluster status and refresh it periodically",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value("interval", "SECS", "Refresh interval in seconds [default: 5]").or('i'),
            Opt::flag("json", "Print one JSON object per refresh"),
            CONFIG,
        ],
        COMMON,
    ],
    subcommands: &[],
    notes: "On a terminal, it is a dashboard, which q or Ctrl-C closes.\n\
            In a pipe or a file, each change of the cluster's status is printed as a line.",
    misuse: 2,
};

/// `syncnetctl lead`.
pub static LEAD: Table = Table {
    name: "syncnetctl lead",
    summary: "Choose the server that coordinates the cluster (its leader)",
    usage: &["[OPTIONS] SERVER"],
    options: &[&[CONFIG], COMMON],
    subcommands: &[],
    notes: "Writes pause for a few milliseconds.\n\
            With the setting leader = \"preferred\", the highest-ranked server leads again after a minute.\n\
            Exit codes: 0 SERVER is now the leader, 1 request rejected, 2 usage error, 3 no server reachable.",
    misuse: 2,
};

pub(super) static RESET_TIME: Table = Table {
    name: "syncnetctl reset-time",
    summary: "Set the cluster's time back from the future to the servers' clocks",
    usage: &["[--force] [OPTIONS]"],
    options: &[&[Opt::flag("force", "Confirm that the servers' clocks are correct"), CONFIG], COMMON],
    subcommands: &[],
    notes: "Without --force, the time is not reset, and the command only describes the reset.\n\
            The exit codes are those of syncnet.",
    misuse: 2,
};

const AS_JSON: Opt = Opt::flag("json", "Print one JSON object per line");

/// `syncnetctl log`, which requires a subcommand.
pub static LOG: Table = Table {
    name: "syncnetctl log",
    summary: "Inspect a server's data directory without modifying it",
    usage: &["verify [--json] DIR", "dump [--json] [--from INDEX] [--to INDEX] DIR"],
    options: &[],
    subcommands: &[("verify", "Check the directory for corruption"), ("dump", "Print every log record")],
    notes: "",
    misuse: 2,
};

/// `syncnetctl log verify`.
pub static VERIFY: Table = Table {
    name: "syncnetctl log verify",
    summary: "Check a server's data directory for corruption",
    usage: &["[--json] DIR"],
    options: &[&[AS_JSON]],
    subcommands: &[],
    notes: "Exit codes: 0 intact, 1 corruption found, 2 usage error, 3 read error.",
    misuse: 2,
};

/// `syncnetctl log dump`.
pub static DUMP: Table = Table {
    name: "syncnetctl log dump",
    summary: "Print every log record in a server's data directory",
    usage: &["[--json] [--from INDEX] [--to INDEX] DIR"],
    options: &[&[
        AS_JSON,
        Opt::value("from", "INDEX", "Start at stored change number INDEX, and omit the server's bookkeeping records"),
        Opt::value("to", "INDEX", "Stop at stored change number INDEX, and omit the server's bookkeeping records"),
    ]],
    subcommands: &[],
    notes: "Exit codes: 0 printed (even if records are corrupt), 1 corrupt identity file, 2 usage error, 3 read \
         error.",
    misuse: 2,
};

/// `syncnetctl cert`.
pub static CERT: Table = Table {
    name: "syncnetctl cert",
    summary: "Create or renew the cluster's TLS certificate",
    usage: &["[--config FILE] [--out DIR] [--next-key | --rotate-key] [--json]"],
    options: &[&[
        Opt::value(
            "config",
            "FILE",
            "Cluster configuration [default: conf/cluster.toml, or /etc/syncnet/cluster.toml]",
        ),
        Opt::value(
            "out",
            "DIR",
            "Output directory [default: tls/ beside the configuration, or where `init` put the files]",
        ),
        Opt::flag("next-key", "Create a future TLS private key, so that clients learn to trust it before you switch"),
        Opt::flag("rotate-key", "Switch to the server key that --next-key has created"),
        Opt::flag("json", "Print one JSON object"),
    ]],
    subcommands: &[],
    notes: "Existing keys are reused unless you rotate them.\nExit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

/// Parsed `syncnetctl` arguments.
#[derive(Clone, Debug, PartialEq)]
pub struct Args {
    /// `host:port` of the servers to contact.
    pub servers: Vec<String>,
    /// Response timeout.
    pub timeout: Span,
    /// Server verification mode from `--tls`.
    pub tls: Option<TlsMode>,
    /// The subcommand and its arguments.
    pub command: Command,
}

/// [`Args`], and the arguments that it has no field for.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Invocation {
    pub args: Args,
    /// Cluster configuration from `--config`.
    pub config: Option<PathBuf>,
    /// Whether `--json` was given, which [`Command::Watch`] has no field for.
    pub(crate) json: bool,
    /// Whether `check` probes the HTTP ports.
    pub(crate) http: bool,
    /// Whether `--timeout` was left out.
    pub(crate) has_default_timeout: bool,
    /// Warnings about words that have no effect.
    pub(crate) warnings: Vec<String>,
}

/// A `syncnetctl` subcommand.
#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    /// Print the cluster status once.
    Status {
        /// Output format.
        form: StatusFormat,
    },
    /// Print the cluster status periodically.
    Watch {
        /// Refresh interval.
        interval: Span,
    },
    /// Transfer leadership.
    Lead {
        /// The new leader.
        server: ServerId,
    },
    /// List or change the members.
    Member(MemberCommand),
    /// Run a temporary local cluster.
    Demo,
    /// Like `Demo`, with a sample thread and a sample alert in the lobby.
    DemoWithSamples,
    /// Check a data directory for corruption.
    Verify {
        /// The data directory.
        directory: PathBuf,
        /// Print JSON.
        json: bool,
    },
    /// Print the log records in a data directory.
    Dump {
        /// The data directory.
        directory: PathBuf,
        /// Print JSON.
        json: bool,
        /// The index of the first log entry to print.
        from: Option<LogIndex>,
        /// The index of the last log entry to print.
        to: Option<LogIndex>,
    },
    /// Administer accounts, invitations and bans.
    Admin {
        /// The administration command.
        admin: AdminCommand,
        /// Print JSON.
        json: bool,
        /// Cluster configuration from `--config`.
        config: Option<PathBuf>,
    },
    /// Show or change cluster-wide settings.
    Config(ConfigCommand),
    /// List, move or delete rooms.
    Room(RoomCommand),
    /// Create or renew TLS certificates.
    Cert {
        /// Cluster configuration from `--config`.
        config: Option<PathBuf>,
        /// Output directory from `--out`.
        out: Option<PathBuf>,
        /// Print JSON.
        json: bool,
    },
    /// Create, verify or prune a backup.
    Backup(BackupCommand),
    /// Run a benchmark.
    Bench(Bench),
    /// Create or install the files of a cluster.
    Setup(SetupCommand),
    /// Check whether this machine's server is ready.
    Ready {
        /// The server from `--server-id`.
        server_id: Option<String>,
    },
    /// Set the cluster's time back.
    ResetTime {
        /// Whether the operator has confirmed the clocks.
        force: bool,
    },
    /// List or change alerts, monitors or the users on call.
    Alerts(AlertCommand),
    /// Send a test to a paging service from every server.
    TestEndpoint(EndpointTest),
    /// Try the identity provider from every server.
    TestSso,
}

/// Output format of the cluster status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusFormat {
    /// A human-readable table.
    Table,
    /// One JSON object.
    Json,
    /// One line per server.
    Simple,
    /// Monitoring plugin output.
    Check,
}

const TIMEOUT_DEFAULT: Span = Span::from_ms(3_000);
/// `user add` is the first command after an installation, when the servers may still be forming the cluster. A scheduled
/// backup, or a script that changes alerts, should outlast a restart.
const LONG_TIMEOUT_DEFAULT: Span = Span::from_ms(30_000);
const INTERVAL_DEFAULT: Span = Span::from_ms(5_000);

/// Parses the arguments that follow the program name.
///
/// # Errors
/// Returns a usage error if they are invalid.
pub fn parse_invocation(args: impl IntoIterator<Item = OsString>) -> Result<Parsed<Invocation>, UsageError> {
    let (table, line) = MAIN.scan(args, |table, word| match word {
        "status" if table == &MAIN => Some(&STATUS),
        "check" if table == &MAIN => Some(&CHECK),
        "ready" if table == &MAIN => Some(&READY),
        "watch" if table == &MAIN => Some(&WATCH),
        "lead" if table == &MAIN => Some(&LEAD),
        "member" if table == &MAIN => Some(&member::MEMBER),
        "set-address" if table == &member::MEMBER => Some(&member::SET_ADDRESS),
        "room" if table == &MAIN => Some(&rooms::ROOM),
        _ if table == &rooms::ROOM => rooms::table(word),
        "reset-time" if table == &MAIN => Some(&RESET_TIME),
        "test-endpoint" if table == &MAIN => Some(&endpoint::TEST_ENDPOINT),
        "test-sso" if table == &MAIN => Some(&TEST_SSO),
        "demo" if table == &MAIN => Some(&DEMO),
        "log" if table == &MAIN => Some(&LOG),
        "verify" if table == &LOG => Some(&VERIFY),
        "dump" if table == &LOG => Some(&DUMP),
        "backup" if table == &MAIN => Some(&backup::BACKUP),
        _ if table == &backup::BACKUP => backup::table(word),
        "cert" if table == &MAIN => Some(&CERT),
        "config" if table == &MAIN => Some(&settings::CONFIG),
        "get" if table == &settings::CONFIG => Some(&settings::GET),
        "set" if table == &settings::CONFIG => Some(&settings::SET),
        "bench" if table == &MAIN => Some(&bench::BENCH),
        "publish" if table == &bench::BENCH => Some(&bench::PUBLISH),
        "fanout" if table == &bench::BENCH => Some(&bench::FANOUT),
        "failover" if table == &bench::BENCH => Some(&bench::FAILOVER),
        "idle" if table == &bench::BENCH => Some(&bench::IDLE),
        "completions" if table == &MAIN => Some(&COMPLETIONS),
        _ if table == &MAIN => {
            setup::table(word).or(alerts::table(word)).or_else(|| accounts::admin_table(table, word))
        }
        _ => accounts::admin_table(table, word),
    })?;
    let mut matches = match line {
        Parsed::Print(text) => return Ok(Parsed::Print(text)),
        Parsed::Run(matches) if table == &COMPLETIONS => return completions::script(&matches).map(Parsed::Print),
        Parsed::Run(matches) => matches,
    };
    let admin = accounts::parse_admin(table, &mut matches)?;
    let config = settings::parse(table, &mut matches)?;
    let room = rooms::parse(table, &mut matches)?;
    let setup = setup::parse(table, &mut matches)?;
    let backup = backup::parse(table, &mut matches)?;
    let member = member::parse(table, &mut matches)?;
    let alerts = alerts::parse(table, &mut matches)?;
    let test = endpoint::parse(table, &mut matches)?;
    let mut rest = std::mem::take(&mut matches.positional).into_iter();
    let positive = |long, default| match table.seconds(&matches, long)? {
        Some(Span(0)) => Err(table.usage_error(format!("--{long} must be greater than 0"))),
        span => Ok(span.unwrap_or(default)),
    };
    let number = |long| Ok(table.number(&matches, long)?.map(LogIndex));
    let command = if let Some(admin) = admin {
        let (json, config) = (matches.flag("json"), matches.last("config").map(PathBuf::from));
        Command::Admin { admin, json, config }
    } else if let Some(config) = config {
        Command::Config(config)
    } else if let Some(room) = room {
        Command::Room(room)
    } else if let Some(setup) = setup {
        Command::Setup(setup)
    } else if let Some(backup) = backup {
        Command::Backup(backup)
    } else if let Some(alerts) = alerts {
        Command::Alerts(alerts)
    } else if let Some(member) = member {
        Command::Member(member)
    } else if let Some(test) = test {
        Command::TestEndpoint(test)
    } else if table == &TEST_SSO {
        Command::TestSso
    } else if table == &STATUS {
        let form = match (matches.flag("json"), matches.flag("simple")) {
            (true, true) => return Err(table.usage_error("--json and --simple are mutually exclusive")),
            (true, false) => StatusFormat::Json,
            (false, true) => StatusFormat::Simple,
            (false, false) => StatusFormat::Table,
        };
        Command::Status { form }
    } else if table == &CHECK {
        Command::Status { form: StatusFormat::Check }
    } else if table == &READY {
        Command::Ready { server_id: table.option_text(&matches, "server-id")? }
    } else if table == &LEAD {
        let name = rest.next().ok_or_else(|| table.usage_error("SERVER is missing; specify the new leader"))?;
        let server = name
            .to_str()
            .and_then(ServerId::new)
            .ok_or_else(|| table.usage_error(format!("{name:?} is not a valid server ID")))?;
        Command::Lead { server }
    } else if table == &RESET_TIME {
        Command::ResetTime { force: matches.flag("force") }
    } else if table == &DEMO {
        if matches.flag("samples") { Command::DemoWithSamples } else { Command::Demo }
    } else if table == &CERT {
        let path = |long| matches.last(long).map(PathBuf::from);
        let (config, out, json) = (path("config"), path("out"), matches.flag("json"));
        match (matches.flag("next-key"), matches.flag("rotate-key")) {
            (false, false) => Command::Cert { config, out, json },
            (true, true) => return Err(table.usage_error("--next-key and --rotate-key are separate steps")),
            (_, is_final) => Command::Setup(SetupCommand::RotateKey { config, out, json, is_final }),
        }
    } else if table == &WATCH {
        Command::Watch { interval: positive("interval", INTERVAL_DEFAULT)? }
    } else if table == &VERIFY || table == &DUMP {
        let (from, to) = (number("from")?, number("to")?);
        if from.zip(to).is_some_and(|(from, to)| from > to) {
            return Err(table.usage_error("--from must not be greater than --to"));
        }
        let directory = rest.next().map(PathBuf::from);
        let directory =
            directory.ok_or_else(|| table.usage_error("DIR is missing; specify a server's data directory"))?;
        let json = matches.flag("json");
        if table == &VERIFY { Command::Verify { directory, json } } else { Command::Dump { directory, json, from, to } }
    } else if ![&MAIN, &LOG, &settings::CONFIG, &rooms::ROOM, &bench::BENCH].contains(&table) {
        Command::Bench(bench::parse(table, &matches)?)
    } else {
        let words: Vec<&str> = table.subcommands.iter().map(|(name, _)| *name).collect();
        let (last, before) = words.split_last().unwrap_or((&"", &[]));
        let choice = |conjunction: &str| format!("{} {conjunction} {last}", before.join(", "));
        return Err(match rest.next() {
            Some(word) => {
                table.usage_error(format!("unknown command {word:?}; available commands are {}", choice("and")))
            }
            None => table.usage_error(format!("missing command: expected {}", choice("or"))),
        });
    };
    let args = Args {
        servers: table.servers(&matches)?,
        timeout: positive(
            "timeout",
            if table == &accounts::USER_ADD || table == &backup::CREATE || matches!(command, Command::Alerts(_)) {
                LONG_TIMEOUT_DEFAULT
            } else {
                TIMEOUT_DEFAULT
            },
        )?,
        tls: table.tls(&matches)?,
        command,
    };
    table.reject_extra(rest)?;
    let (config, json, http) = (matches.last("config").map(PathBuf::from), matches.flag("json"), matches.flag("http"));
    let (has_default_timeout, warnings) = (!matches.flag("timeout"), super::ignored::warnings(table, &matches));
    Ok(Parsed::Run(Invocation { args, config, json, http, has_default_timeout, warnings }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(line: &str) -> Result<Parsed<Args>, UsageError> {
        Ok(parse_invocation(line.split_whitespace().map(OsString::from))?.map(|invocation| invocation.args))
    }

    fn args(servers: &[&str], timeout_ms: u64, command: Command) -> Result<Parsed<Args>, UsageError> {
        Ok(Parsed::Run(Args {
            servers: servers.iter().map(|s| (*s).to_string()).collect(),
            timeout: Span::from_ms(timeout_ms),
            tls: None,
            command,
        }))
    }

    #[test]
    fn parses_all_options() {
        let form = StatusFormat::Table;
        assert_eq!(run("status"), args(&[], 3000, Command::Status { form }));
        let form = StatusFormat::Json;
        let line = "status --json -s a:1 -s b:2 --timeout 0.5";
        assert_eq!(run(line), args(&["a:1", "b:2"], 500, Command::Status { form }));
        let form = StatusFormat::Simple;
        assert_eq!(run("-s a:1 status --simple"), args(&["a:1"], 3000, Command::Status { form }));
        assert_eq!(run("check -s a:1"), args(&["a:1"], 3000, Command::Status { form: StatusFormat::Check }));
        let interval = Span::from_ms(5000);
        assert_eq!(run("watch"), args(&[], 3000, Command::Watch { interval }));
        let interval = Span::from_ms(200);
        assert_eq!(run("watch -i 0.2"), args(&[], 3000, Command::Watch { interval }));
        let (directory, json) = (PathBuf::from("data/server1"), true);
        let command = Command::Verify { directory, json };
        assert_eq!(run("log verify data/server1 --json"), args(&[], 3000, command));
        let command = Command::Cert { config: None, out: Some("tls".into()), json: true };
        assert_eq!(run("cert --json --out tls"), args(&[], 3000, command));
        let command = Command::Dump { directory: "log".into(), json: false, from: Some(LogIndex(3)), to: None };
        assert_eq!(run("log dump log --from 3"), args(&[], 3000, command));
    }

    #[test]
    fn status_usage_errors_do_not_use_the_alarm_exit_code() {
        for (line, code) in [
            ("status --jsn", 3),
            ("status --json --simple", 3),
            ("status more", 3),
            ("status --timeout 0", 3),
            ("status -s nowhere:", 3),
            ("check --json", 3),
            ("demo -s a:1", 2),
            ("lead", 2),
            ("lead a/b", 2),
            ("lead server1 server2", 2),
            ("watch -i 0", 2),
            ("watch --simple", 2),
            ("", 2),
            ("stauts", 2),
            ("log", 2),
            ("log verfy data", 2),
            ("log verify", 2),
            ("log verify data more", 2),
            ("log verify --from 1 data", 2),
            ("log verify -s a:1 data", 2),
            ("log dump --from x data", 2),
            ("log dump --from 2 --to 1 data", 2),
            ("verify data", 2),
            ("backup", 2),
            ("backup make dir", 2),
            ("backup create", 2),
            ("backup create dir more", 2),
            ("backup create --every 10 dir", 2),
            ("backup create --every 10ms dir", 2),
            ("backup verify --keep 1d dir", 2),
            ("backup prune --keep forever dir", 2),
        ] {
            assert_eq!(run(line).map_err(|error| error.code), Err(code), "{line}");
        }
    }
}
