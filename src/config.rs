//! The configuration: one TOML file for the whole cluster. `written` has its syntax and checks; the rest of the program sees only the checked
//! [`Config`]. [`parse`] is pure; [`load`] reads the files.

mod http;
mod quantity;
mod secret;
mod tls;
mod written;

#[cfg(test)]
mod tests;

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use crate::limits;
use crate::talk::Auth;
use crate::types::{GroupId, RingPosition, ServerId, Span};

pub use http::HttpTrust;
use quantity::show_duration;
pub(crate) use secret::load as load_secret;
pub use secret::{hex, secrets as decode_secrets};
pub use tls::{PlainFrom, TlsConfig, TlsFiles};
pub use written::{ParsedConfig, parse};
pub(crate) use written::{distance, text_of, unreadable};

/// A cluster's configuration, checked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    pub name: String,
    /// Servers that share one of these talk to each other. None only if all servers are on one machine; two while the first is exchanged for the
    /// second.
    pub secrets: Vec<Secret>,
    pub election: Election,
    pub leader: LeaderMode,
    pub routing: Routing,
    pub timing: Timing,
    /// `None`: heartbeats go by unicast.
    pub multicast: Option<std::net::SocketAddrV4>,
    /// The interface for multicast; `None`: that of the server's own host.
    pub interface: Option<std::net::Ipv4Addr>,
    pub log: LogConfig,
    pub chat: ChatConfig,
    pub http: HttpConfig,
    pub tls: TlsConfig,
    /// The servers, sorted by id.
    pub servers: Vec<ServerConfig>,
}

/// A secret of the cluster; never printed.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Secret(pub Vec<u8>);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(secret)")
    }
}

/// How the server that asks for votes first is found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Election {
    /// The eligible server with the highest ring position.
    Highest,
    /// A ring election (Le Lann, Chang and Roberts).
    Lcr,
}

/// Whether leadership returns to the highest ring position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LeaderMode {
    /// The leader hands over to a higher ring position once that server has caught up.
    Preferred,
    /// The leader stays until it fails or stops.
    Sticky,
}

/// What a follower does with commands of its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Routing {
    /// Forwards them to the leader.
    Forward,
    /// Sends the client to the leader.
    Redirect,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Timing {
    /// Between two heartbeats.
    pub heartbeat_interval: Span,
    /// After this long without a sign of life, a server is suspected.
    pub failure_timeout: Span,
    /// After this long without answers from a majority, a leader steps down. Candidates wait one such time-out for each better candidate.
    pub election_timeout: Span,
    /// For connections between servers.
    pub connect_timeout: Span,
}

impl Timing {
    /// Warnings about time-outs that are accepted, but so short that a server which works may be suspected.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let good = self.heartbeat_interval.times(limits::TIMEOUT_HEARTBEATS_GOOD);
        let timeouts = [("failure_timeout", self.failure_timeout), ("election_timeout", self.election_timeout)];
        let short = timeouts.into_iter().filter(|&(_, span)| span < good);
        let warning = |(name, span)| {
            format!(
                "{name} = \"{}\" is less than three heartbeats: one that is lost and one that is late look like a dead server; \
                 \"{}\" or more is safer",
                show_duration(span),
                show_duration(good)
            )
        };
        short.map(warning).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LogConfig {
    pub segment_size: u64,
    /// In commands.
    pub checkpoint_every: u64,
    /// Replicas compare digests of their state at every multiple of this log index. Always `limits::DIGEST_EVERY`, except in tests.
    pub digest_every: u64,
    pub retention: Retention,
}

/// Which part of the log is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Retention {
    Forever,
    /// Entries that are younger.
    Age(Span),
    /// The newest entries, up to so many bytes.
    Size(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ChatConfig {
    /// Who may talk without an account.
    pub auth: Auth,
    /// How long a server keeps serving reads after it lost the quorum. `None`: without limit.
    pub read_without_quorum: Option<Span>,
    /// In bytes.
    pub message_size_max: usize,
    /// What clients of one network may write, on average. 0: as much as they can.
    pub messages_per_second: u32,
    /// How long a silent session is kept, in log age.
    pub session_expiry: Span,
    /// How long a silent session keeps its name, in log age. Always `limits::NAME_RELEASE`, except in tests.
    pub name_release: Span,
    /// How often a server reports its live sessions: `limits::TOUCH_INTERVAL`, or less than half of a shorter `name_release`.
    pub touch_interval: Span,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HttpConfig {
    /// Names by which the servers may be called, beside their hosts and addresses.
    pub names: Vec<String>,
    /// With one of these a client of another machine may post and read.
    pub tokens: Vec<Secret>,
    /// Whether browsers of other machines may use the page.
    pub remote_page: bool,
    pub trust: HttpTrust,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerConfig {
    pub id: ServerId,
    pub ring: RingPosition,
    /// The address or name that others connect to.
    pub host: String,
    /// The address to bind; `None`: the host.
    pub listen: Option<String>,
    pub client_port: u16,
    /// `None`: no HTTP.
    pub http_port: Option<u16>,
    pub heartbeat_port: u16,
    pub peer_port: u16,
}

impl Config {
    /// What is accepted, but can hardly be meant.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        self.timing
            .warnings()
            .into_iter()
            .chain(self.tls.warning(&self.servers))
            .chain(http::missing_secret_warning(self))
            .collect()
    }

    #[must_use]
    pub fn server(&self, id: ServerId) -> Option<&ServerConfig> {
        self.servers.iter().find(|s| s.id == id)
    }

    /// The port that receives a server's heartbeats: the multicast group's, or the server's own.
    #[must_use]
    pub fn heartbeat_port(&self, server: &ServerConfig) -> u16 {
        self.multicast.map_or(server.heartbeat_port, |group| group.port())
    }
}

/// The preference of a server as leader of a group: the higher, the better. A function of the group, so that groups can later prefer
/// different servers.
#[must_use]
pub fn rank(_group: GroupId, ring: RingPosition) -> u64 {
    u64::from(ring.0)
}

impl ServerConfig {
    /// The TCP ports, under their names in the configuration.
    pub fn tcp_ports(&self) -> impl Iterator<Item = (&'static str, u16)> + Clone + use<> {
        let http = self.http_port.map(|port| ("http_port", port));
        [Some(("client_port", self.client_port)), http, Some(("peer_port", self.peer_port))].into_iter().flatten()
    }

    /// `host:port`, for one of its ports.
    #[must_use]
    pub fn address(&self, port: u16) -> String {
        if self.host.contains(':') { format!("[{}]:{port}", self.host) } else { format!("{}:{port}", self.host) }
    }
}

/// The text says what is wrong and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    pub file: PathBuf,
    pub line: Option<usize>,
    pub text: String,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.file.display())?;
        if let Some(line) = self.line {
            write!(f, ":{line}")?;
        }
        write!(f, ": {}", self.text)
    }
}

impl std::error::Error for ConfigError {}

/// Reads and checks a configuration, but not the secrets that it names.
///
/// # Errors
/// If the file can't be read or is invalid.
pub fn read(path: &Path) -> Result<ParsedConfig, ConfigError> {
    let error = |text: String| ConfigError { file: path.to_path_buf(), line: None, text };
    let bytes = std::fs::read(path)
        .map_err(|e| error(format!("can't read the configuration: {e}; name another with --config FILE")))?;
    parse(&text_of(bytes, path)?, path)
}

/// Reads and checks a configuration and the secret that it names.
///
/// # Errors
/// If a file can't be read or is invalid.
pub fn load(path: &Path) -> Result<Config, ConfigError> {
    let ParsedConfig { mut config, secret_file, token_file } = read(path)?;
    if let Some(file) = secret_file {
        config.secrets = secret::load(&file, secret::HOW_TO_MAKE, secret::secrets)?;
    }
    if let Some(file) = token_file {
        config.http.tokens = secret::load(&file, secret::HOW_TO_MAKE_TOKENS, secret::tokens)?;
    }
    Ok(config)
}

/// Where a cluster on this machine has its configuration, from the directory that a program is started in.
pub const LOCAL_CONFIG: &str = "conf/cluster.toml";
/// Where an installed server has its configuration.
pub const SYSTEM_CONFIG: &str = "/etc/syncnet/cluster.toml";

/// The given configuration, else the local one if it exists, else the system's.
#[must_use]
pub fn find_config(given: Option<&Path>) -> PathBuf {
    match given {
        Some(path) => path.to_path_buf(),
        None if Path::new(LOCAL_CONFIG).exists() => PathBuf::from(LOCAL_CONFIG),
        None => PathBuf::from(SYSTEM_CONFIG),
    }
}

/// The data directory of a server: the given one, else below `/var/lib/syncnet` with the system's configuration, else below `data` in the
/// current directory.
#[must_use]
pub fn data_dir(config: &Path, given: Option<&Path>, id: ServerId) -> PathBuf {
    let root = match given {
        Some(path) => return path.to_path_buf(),
        None if config == Path::new(SYSTEM_CONFIG) => Path::new("/var/lib/syncnet"),
        None => Path::new("data"),
    };
    root.join(id.as_str())
}

/// The id of this server: the given one, else the server whose id or host is this machine's name, with or without its domain.
///
/// # Errors
/// If there is no such server.
pub fn own_server(config: &Config, given: Option<&str>, machine: &str) -> Result<ServerId, String> {
    let short = machine.split('.').next().unwrap_or(machine);
    let all = || config.servers.iter().map(|s| s.id.as_str()).collect::<Vec<_>>().join(", ");
    let found = match given {
        Some(id) => config.servers.iter().find(|s| s.id.as_str() == id),
        None => config.servers.iter().find(|s| {
            let id = s.id.as_str();
            [machine, short].iter().any(|name| name.eq_ignore_ascii_case(id) || name.eq_ignore_ascii_case(&s.host))
        }),
    };
    match (found, given) {
        (Some(server), _) => Ok(server.id),
        (None, Some(id)) => Err(format!("the configuration has no server {id:?}; it has {}", all())),
        (None, None) => Err(format!(
            "this machine is called {machine:?}, and no server of the configuration is; say which one this is with \
             --server-id (one of {})",
            all()
        )),
    }
}

fn is_loopback(address: &str) -> bool {
    address.eq_ignore_ascii_case("localhost") || address.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
