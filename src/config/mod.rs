//! The cluster configuration, one TOML file shared by all servers. `schema` defines its syntax and validation. The
//! rest of the program sees only the validated [`Config`]. [`parse`] is pure, and [`load`] reads the files.

mod capacity;
mod delivery;
mod files;
mod http;
mod implicit;
mod keys;
mod local;
mod member;
mod oidc;
mod public;
mod quantity;
mod schema;
mod secret;
mod setting;
mod this_machine;
mod tls;

released_paths!(config);

#[cfg(test)]
mod tests;

use std::fmt;
use std::net::IpAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::{AuthMode, FileLimits, RoomOrdering};
use crate::types::{GroupId, RingPosition, ServerId, Span};

pub(crate) use capacity::Capacity;
pub(crate) use delivery::{
    BodyFormat, DeliveryConfig, Endpoint, EndpointRules, Placeholder, Proxy, ReplyResult, ReplyRule, RequestTemplate,
};
pub use http::HttpTrust;
pub(crate) use implicit::{check_implicit, find_trusted_config};
pub use keys::OmittedKeys;
pub use local::LocalConfig;
pub(crate) use oidc::{ClaimRule, OidcConfig, SignOnRules};
pub(crate) use public::parse_host;
pub use public::{PublicAddresses, PublicUrl};
pub(crate) use quantity::duration as parse_duration;
use quantity::format_duration;
pub use schema::{ParsedConfig, parse};
pub(crate) use schema::{decode_utf8, toml_error};
pub(crate) use secret::add_secret_hint;
pub(crate) use secret::load as load_secret;
pub use secret::secrets as decode_secrets;
pub use setting::{Setting, SettingSet};
pub use this_machine::{find_own_server, own_server};
pub(crate) use this_machine::{loopback_addresses, own_listener, required_loopback};
pub use tls::{PlainFrom, TlsConfig, TlsFiles};

/// A validated cluster configuration.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    pub name: String,
    /// The cluster secrets: normally one, or two during rotation. Two servers can connect if they have a secret in
    /// common. May be empty only if all servers are on one machine.
    pub secrets: Vec<Secret>,
    pub election: Election,
    pub leader: LeaderMode,
    pub routing: Routing,
    pub ordering: RoomOrdering,
    pub timing: Timing,
    /// The multicast group for heartbeats. `None` means unicast.
    pub multicast: Option<std::net::SocketAddrV4>,
    /// The multicast interface. `None` means the interface of the server's own host.
    pub interface: Option<std::net::Ipv4Addr>,
    pub log: LogConfig,
    pub chat: ChatConfig,
    pub files: FileLimits,
    pub http: HttpConfig,
    pub tls: TlsConfig,
    pub local: LocalConfig,
    /// The servers, sorted by id.
    pub servers: Vec<ServerConfig>,
    /// The keys that the file does not set. For some of them, the log then provides the value.
    pub omitted: OmittedKeys,
}

/// How a server joins an existing cluster. These are options of `syncnetd`, not keys of the file, which servers share.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct JoinOptions {
    /// The client addresses of members, as `host:port`. Never empty.
    pub addresses: Vec<String>,
    /// Whether the server stays a non-voting replica.
    pub is_replica: bool,
}

/// A cluster secret or token. Its `Debug` output is redacted.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Secret(pub Vec<u8>);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(secret)")
    }
}

/// How the cluster chooses which server becomes a candidate first in an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Election {
    /// The eligible server with the highest ring position.
    Highest,
    /// A ring election (Le Lann, Chang and Roberts).
    Lcr,
}

/// Whether leadership moves back to the server with the highest ring position when that server is available.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum LeaderMode {
    /// The leader transfers leadership to a server with a higher ring position once that server has caught up.
    Preferred,
    /// The leader stays until it fails or stops.
    Sticky,
}

/// How a follower handles its clients' commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Routing {
    /// Forwards them to the leader.
    Forward,
    /// Redirects the client to the leader.
    Redirect,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Timing {
    /// The interval between heartbeats.
    pub heartbeat_interval: Span,
    /// A server is suspected of having failed if nothing is received from it for this long.
    pub failure_timeout: Span,
    /// A leader steps down after this long without responses from a majority. Before becoming a candidate, a server
    /// waits this long for each server that has a higher priority.
    pub election_timeout: Span,
    /// The timeout for establishing a peer link.
    pub connect_timeout: Span,
}

impl Timing {
    /// Returns warnings for timeouts that are valid but so short that a healthy server may be suspected.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let recommended = self.heartbeat_interval.times(limits::TIMEOUT_HEARTBEATS_RECOMMENDED);
        let timeouts = [("failure_timeout", self.failure_timeout), ("election_timeout", self.election_timeout)];
        let short = timeouts.into_iter().filter(|&(_, span)| span < recommended);
        let warning = |(name, span)| {
            format!(
                "{name} = \"{}\" is less than three heartbeats, so a lost heartbeat plus a late one would look \
                     like a server failure; \"{}\" or more is safer",
                format_duration(span),
                format_duration(recommended)
            )
        };
        short.map(warning).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LogConfig {
    pub segment_size: u64,
    /// The number of commands between checkpoints.
    pub checkpoint_every: u64,
    /// The number of log entries between comparisons of the replicas' state digests. Always `limits::DIGEST_INTERVAL`,
    /// except in tests.
    pub digest_every: u64,
    pub retention: Retention,
}

/// How much of the log is retained.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Retention {
    Forever,
    /// Keep entries that are younger than this.
    Age(Span),
    /// Keep the newest entries, up to this many bytes.
    Size(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ChatConfig {
    /// The authentication mode, which determines what clients may do without an account.
    pub auth: AuthMode,
    /// How long a server keeps serving reads after losing the quorum. `None` means no limit.
    pub read_without_quorum: Option<Span>,
    /// The maximum message size in bytes.
    pub message_size_max: usize,
    /// The average number of messages per second allowed from each client network. 0 means unlimited.
    pub messages_per_second: u32,
    /// How long an inactive session is kept, measured on the log's monotonic clock.
    pub session_expiry: Span,
    /// How long an inactive session keeps its user name reserved, measured on the log's monotonic clock. Always
    /// `limits::NAME_RELEASE`, except in tests.
    pub name_release: Span,
    /// How often a server reports its active sessions. Always `limits::TOUCH_INTERVAL`, except in tests, where it must
    /// be less than half of `name_release`.
    pub touch_interval: Span,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HttpConfig {
    /// Host names that the servers accept in addition to their own hosts and addresses.
    pub names: Vec<String>,
    /// Tokens that allow remote clients to post and read.
    pub tokens: Vec<Secret>,
    /// Whether remote browsers may use the web UI.
    pub remote_page: bool,
    pub trust: HttpTrust,
    /// The URL of the whole cluster, typically that of a reverse proxy.
    pub public_url: Option<PublicUrl>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerConfig {
    pub id: ServerId,
    pub ring: RingPosition,
    /// The IP address or host name that other servers connect to. Clients use it too, unless `public` overrides it.
    pub host: String,
    /// The address to bind. `None` means the address of `host`.
    pub listen: Option<String>,
    pub client_port: u16,
    /// `None` disables HTTP.
    pub http_port: Option<u16>,
    pub heartbeat_port: u16,
    pub peer_port: u16,
    pub public: PublicAddresses,
}

impl Config {
    /// Returns warnings for settings that are valid but probably unintended.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        self.timing
            .warnings()
            .into_iter()
            .chain(self.tls.warning(&self.servers))
            .chain(http::missing_secret_warning(self))
            .collect()
    }

    pub(crate) fn delivery(&self) -> &DeliveryConfig {
        &self.local.delivery
    }

    pub(crate) fn oidc(&self) -> Option<&OidcConfig> {
        self.local.oidc.as_ref()
    }

    #[must_use]
    pub fn server(&self, id: ServerId) -> Option<&ServerConfig> {
        self.servers.iter().find(|s| s.id == id)
    }

    /// Returns the port on which a server receives heartbeats: the multicast group's, or its own.
    #[must_use]
    pub fn heartbeat_port(&self, server: &ServerConfig) -> u16 {
        self.multicast.map_or(server.heartbeat_port, |group| group.port())
    }
}

/// Returns a server's priority in leader elections. Higher values are preferred. The group parameter is unused for now;
/// it exists so that different groups can prefer different servers in the future.
#[must_use]
pub fn rank(_group: GroupId, ring: RingPosition) -> u64 {
    u64::from(ring.0)
}

impl ServerConfig {
    /// Returns the TCP ports with their configuration keys.
    pub fn tcp_ports(&self) -> impl Iterator<Item = (&'static str, u16)> + Clone + use<> {
        let http = self.http_port.map(|port| ("http_port", port));
        [Some(("client_port", self.client_port)), http, Some(("peer_port", self.peer_port))].into_iter().flatten()
    }

    /// Formats `host:port` for one of the server's ports.
    #[must_use]
    pub fn address(&self, port: u16) -> String {
        join_host_port(&self.host, port)
    }
}

/// A configuration error. `text` describes the problem and how to fix it.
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

/// Reads and validates a configuration without loading the secret files that it refers to.
///
/// # Errors
/// Fails if the file cannot be read or is invalid.
pub fn read(path: &Path) -> Result<ParsedConfig, ConfigError> {
    let error = |text: String| ConfigError { file: path.to_path_buf(), line: None, text };
    let bytes = std::fs::read(path)
        .map_err(|e| error(format!("cannot read the configuration: {e}; specify another file with --config FILE")))?;
    parse(&decode_utf8(bytes, path)?, path)
}

/// Reads and validates a configuration and loads its secrets and tokens.
///
/// # Errors
/// Fails if a file cannot be read or is invalid.
pub fn load(path: &Path) -> Result<Config, ConfigError> {
    let ParsedConfig { mut config, secret_file, token_file } = read(path)?;
    if let Some(file) = secret_file {
        config.secrets = load_secrets(&file)?;
    }
    if let Some(file) = token_file {
        config.http.tokens = load_tokens(&file)?;
    }
    config.local.delivery.load_files(&config.secrets)?;
    config.local.oidc.iter_mut().try_for_each(|oidc| oidc.load_files(&config.secrets))?;
    Ok(config)
}

pub(crate) fn load_secrets(file: &Path) -> Result<Vec<Secret>, ConfigError> {
    secret::load(file, &secret::secret_hint(file), secret::secrets)
}

pub(crate) fn load_tokens(file: &Path) -> Result<Vec<Secret>, ConfigError> {
    secret::load(file, &secret::token_hint(file), secret::tokens)
}

/// The configuration path of a local cluster, relative to the working directory.
pub const LOCAL_CONFIG: &str = "conf/cluster.toml";
/// The configuration path of an installed server.
pub const SYSTEM_CONFIG: &str = "/etc/syncnet/cluster.toml";

/// The directory with the data directories of installed servers.
pub(crate) const SYSTEM_DATA: &str = "/var/lib/syncnet";

/// Returns the configuration path: `given` if set, otherwise [`LOCAL_CONFIG`] if that file exists, otherwise
/// [`SYSTEM_CONFIG`].
#[must_use]
pub fn find_config(given: Option<&Path>) -> PathBuf {
    match given {
        Some(path) => path.to_path_buf(),
        None if Path::new(LOCAL_CONFIG).exists() => PathBuf::from(LOCAL_CONFIG),
        None => PathBuf::from(SYSTEM_CONFIG),
    }
}

/// Returns a server's data directory. The default is `/var/lib/syncnet/ID` with the system configuration, and `data/ID`
/// in the working directory otherwise.
#[must_use]
pub fn data_dir(config: &Path, given: Option<&Path>, id: ServerId) -> PathBuf {
    let root = match given {
        Some(path) => return path.to_path_buf(),
        None if config == Path::new(SYSTEM_CONFIG) => Path::new(SYSTEM_DATA),
        None => Path::new("data"),
    };
    root.join(id.as_str())
}

/// A byte range in the file and an error message.
type Invalid = (Range<usize>, String);

pub(crate) fn join_host_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// Parses a CIDR range or a single address.
fn parse_range(text: &str) -> Option<IpNet> {
    text.parse().or_else(|_| text.parse().map(|address: IpAddr| IpNet::from(address.to_canonical()))).ok()
}

pub(crate) fn is_loopback(address: &str) -> bool {
    address.eq_ignore_ascii_case("localhost") || address.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
