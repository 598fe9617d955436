//! Command-line parsing for the `syncnetctl` commands that set up a cluster.

use std::net::IpAddr;
use std::path::PathBuf;

use super::restore::{self, RESTORE, RestoreOptions};
use super::retirement::{self, OwnServerOptions, REJOIN, RETIRE};
use super::syncnetd::{JOIN, REPLICA, join_options};
use super::{Matches, Opt, SERVER_ID, Table, UsageError};
use crate::config::JoinOptions;

/// `syncnetctl init`.
pub static INIT: Table = Table {
    name: "syncnetctl init",
    summary: "Create the files for a new cluster that requires TLS and a login",
    usage: &["--out DIR [OPTIONS] HOST..."],
    options: &[&[
        Opt::value("out", "DIR", "Directory for the new files"),
        Opt::value("name", "NAME", "Cluster name [default: syncnet]"),
        Opt::value("cert-name", "HOST", "Another name or address that clients use for the servers (repeatable)"),
        Opt::value("public-url", "URL", "Address of the web UI behind a proxy or load balancer"),
        Opt::value("listen", "ADDRESS", "IP address to bind [default: HOST if it is an address, else all addresses]"),
        Opt::value("port", "PORT", "Client port; HTTP, heartbeats and peers use PORT+10, +20 and +30 [default: 8000]"),
        Opt::value("http-port", "PORT", "HTTP port, such as 443 [default: the client port + 10]"),
        Opt::value("web-push", "CONTACT", "Enable Web Push, with an email address or HTTPS URL for the push services"),
        Opt::flag(
            "multicast",
            "Let the servers check on each other by IPv4 multicast, which their network must deliver",
        ),
    ]],
    subcommands: &[],
    notes: "Each HOST is the IP address or DNS name of one server. Existing files are never replaced.\n\
            Exit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

/// `syncnetctl install`.
pub static INSTALL: Table = Table {
    name: "syncnetctl install",
    summary: "Copy a server's files to /etc/syncnet, and enable and start the service",
    usage: &["[OPTIONS] DIR"],
    options: &[&[
        SERVER_ID,
        JOIN,
        REPLICA,
        Opt::value("root", "DIR", "Install below this directory instead of /, and start nothing"),
    ]],
    subcommands: &[],
    notes: "DIR contains cluster.toml and the files that it names. Existing files are never replaced.\n\
            Exit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

/// `syncnetctl secret`.
pub static SECRET: Table = Table {
    name: "syncnetctl secret",
    summary: "Create a cluster secret, unless the file exists",
    usage: &["FILE"],
    options: &[],
    subcommands: &[],
    notes: "Exit codes: 0 FILE contains a valid secret, 1 failure, 2 usage error.",
    misuse: 2,
};

/// A command that sets up a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SetupCommand {
    /// Create the files of a new cluster.
    Init(InitOptions),
    /// Install a server's files on this machine.
    Install(InstallOptions),
    /// Create a cluster secret in this file.
    Secret(PathBuf),
    /// Create a cluster from a backup or a data directory.
    Restore(RestoreOptions),
    /// Announce the next server key or, if `is_final` is set, switch to it.
    #[non_exhaustive]
    RotateKey { config: Option<PathBuf>, out: Option<PathBuf>, json: bool, is_final: bool },
    /// Retire a server in favor of a second cluster.
    Retire(OwnServerOptions),
    /// Let a retired server run again.
    UndoRetirement(OwnServerOptions),
    /// Set a server's data aside, and join the cluster that has taken over.
    Rejoin(OwnServerOptions),
}

/// Describes a new cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InitOptions {
    /// Where the files are written. It is created if it is missing, and may contain other files.
    pub directory: PathBuf,
    /// The IP address or DNS name of each server.
    pub hosts: Vec<String>,
    /// The cluster name.
    pub name: String,
    /// Further names and addresses for the certificate and for `[http] names`.
    pub extra_names: Vec<String>,
    /// The value of `[http] public_url`.
    pub public_url: Option<String>,
    /// The address that every server binds.
    pub listen: Option<IpAddr>,
    /// The client port of the first server on each host. The other ports are derived from it.
    pub port: u16,
    /// Whether heartbeats use multicast.
    pub(crate) multicast: bool,
    pub(crate) http_port: Option<u16>,
    /// The value of `[delivery] web_push`.
    pub(crate) web_push: Option<String>,
}

impl InitOptions {
    /// Returns the default options for the given hosts.
    #[must_use]
    pub fn new(directory: PathBuf, hosts: Vec<String>) -> InitOptions {
        let name = "syncnet".to_string();
        InitOptions {
            directory,
            hosts,
            name,
            extra_names: Vec::new(),
            public_url: None,
            listen: None,
            port: 8000,
            multicast: false,
            http_port: None,
            web_push: None,
        }
    }
}

/// The arguments of `syncnetctl install`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InstallOptions {
    /// The directory that contains `cluster.toml`.
    pub directory: PathBuf,
    /// The server from `--server-id`.
    pub server_id: Option<String>,
    /// The directory that replaces `/`.
    pub root: Option<PathBuf>,
    /// The cluster that the server joins, instead of forming one.
    pub join: Option<JoinOptions>,
}

/// Returns the table of a setup command.
pub(super) fn table(word: &str) -> Option<&'static Table> {
    match word {
        "init" => Some(&INIT),
        "install" => Some(&INSTALL),
        "secret" => Some(&SECRET),
        "restore" => Some(&RESTORE),
        "retire" => Some(&RETIRE),
        "rejoin" => Some(&REJOIN),
        _ => None,
    }
}

/// Parses a setup command and removes its positional arguments from `matches`. Returns `None` for other commands.
pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<SetupCommand>, UsageError> {
    let mut path = |missing: &str| match matches.positional.first() {
        Some(path) if !path.is_empty() => Ok(PathBuf::from(matches.positional.remove(0))),
        _ => Err(table.usage_error(missing)),
    };
    Ok(Some(if table == &INIT {
        SetupCommand::Init(parse_init(matches)?)
    } else if table == &INSTALL {
        SetupCommand::Install(InstallOptions {
            directory: path("DIR is missing; specify the directory that contains cluster.toml")?,
            server_id: table.option_text(matches, "server-id")?,
            root: matches.last("root").map(PathBuf::from),
            join: join_options(table, matches, |_| None)?,
        })
    } else if table == &SECRET {
        SetupCommand::Secret(path("FILE is missing; specify where to store the secret")?)
    } else if table == &RESTORE {
        SetupCommand::Restore(restore::parse(matches)?)
    } else if table == &RETIRE && matches.flag("undo") {
        SetupCommand::UndoRetirement(retirement::parse(table, matches)?)
    } else if table == &RETIRE {
        SetupCommand::Retire(retirement::parse(table, matches)?)
    } else if table == &REJOIN {
        SetupCommand::Rejoin(retirement::parse(table, matches)?)
    } else {
        return Ok(None);
    }))
}

fn parse_init(matches: &mut Matches) -> Result<InitOptions, UsageError> {
    let words = INIT.positionals(matches)?.join(" ");
    matches.positional.clear();
    let hosts: Vec<String> = words.replace(',', " ").split_whitespace().map(str::to_string).collect();
    let directory = matches.last("out").filter(|directory| !directory.is_empty());
    let directory = directory.ok_or_else(|| INIT.usage_error("--out is missing; specify a directory for the files"))?;
    if hosts.is_empty() {
        return Err(INIT.usage_error("HOST is missing; specify the address or name of each server"));
    }
    let text = |long| INIT.option_text(matches, long);
    let invalid = |long, value: &str, what| INIT.usage_error(format!("--{long} {value:?} is not {what}"));
    let mut options = InitOptions::new(directory.into(), hosts);
    options.name = text("name")?.unwrap_or(options.name);
    options.multicast = matches.flag("multicast");
    options.public_url = text("public-url")?;
    options.web_push = text("web-push")?;
    for name in matches.all("cert-name") {
        options.extra_names.push(INIT.text("cert-name", name)?);
    }
    if let Some(address) = text("listen")? {
        options.listen = Some(address.parse().map_err(|_| invalid("listen", &address, "an IP address"))?);
    }
    if let Some(port) = text("port")? {
        options.port = port.parse().map_err(|_| invalid("port", &port, "a port number"))?;
    }
    if let Some(port) = text("http-port")? {
        options.http_port = Some(port.parse().map_err(|_| invalid("http-port", &port, "a port number"))?);
    }
    Ok(options)
}
