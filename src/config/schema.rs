//! The schema of the configuration file, and the validation that turns it into a [`Config`].

use serde::Deserialize;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::path::{Path, PathBuf};
use toml::Spanned;

use super::delivery::{RawDelivery, RawEndpoint, RawHealth};
use super::files::RawFiles;
use super::http::RawHttp;
use super::oidc::RawOidc;
use super::public::public_collision;
use super::quantity::{self, Duration, Size, format_duration, format_size};
use super::secret::add_secret_hint;
use super::tls::{RawTls, lockout};
use super::{
    ChatConfig, Config, ConfigError, Election, LeaderMode, LocalConfig, LogConfig, OmittedKeys, PublicAddresses,
    Retention, Routing, ServerConfig, Setting, Timing, is_loopback,
};
use crate::limits;
use crate::model::{AuthMode, RoomOrdering};
use crate::types::{RingPosition, ServerId, Span};
use crate::util::address::is_host;
use crate::util::text::spelling::edit_distance;

/// A validated configuration whose secrets have not been loaded yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParsedConfig {
    pub config: Config,
    pub secret_file: Option<PathBuf>,
    pub token_file: Option<PathBuf>,
}

/// Parses and validates a configuration. `file` is used in errors and as the base for relative paths.
///
/// # Errors
/// Fails if the configuration is invalid.
pub fn parse(text: &str, file: &Path) -> Result<ParsedConfig, ConfigError> {
    let validator = Validator { text, file };
    let raw: RawConfig = toml::from_str(text).map_err(|e| toml_error(text, file, &e))?;
    validator.validate(raw)
}

impl Config {
    /// Parses a value for a cluster-wide setting as if it stood in a file with the other values of this configuration.
    /// Quotes are optional.
    ///
    /// # Errors
    /// Describes what is wrong with the key or the value.
    pub fn parse_setting(&self, key: &str, value: &str) -> Result<Setting, String> {
        let current = self.find_setting(key)?;
        let (key, value) = (current.key(), value.trim());
        let unquote = |quote| value.strip_circumfix(quote, quote);
        let value = unquote('"').or_else(|| unquote('\'')).unwrap_or(value);
        if value.len() > limits::SETTING_TEXT_BYTES_MAX || value.contains(|c: char| c == '\'' || c.is_control()) {
            return Err(format!("invalid value for {key}: it is too long, or has a quote or a control character"));
        }
        if let Setting::Capacity(capacity, _) = current {
            return capacity.parse(value).map(|count| Setting::Capacity(capacity, count));
        }
        let flag =
            || value.to_ascii_lowercase().parse().map_err(|_| format!("invalid value for {key}: use true or false"));
        match current {
            Setting::ExplicitRooms(_) => return flag().map(Setting::ExplicitRooms),
            Setting::DeliveryPaused(_) => return flag().map(Setting::DeliveryPaused),
            Setting::Passwords(_) => return flag().map(Setting::Passwords),
            _ => {}
        }
        if let Setting::EditWindow(_) = current {
            let window = (!value.eq_ignore_ascii_case("forever")).then(|| super::quantity::duration(value)).transpose();
            return window.map(Setting::EditWindow).map_err(|error| format!("invalid value for {key}: {error}"));
        }
        let is_integer = matches!(current, Setting::MessagesPerSecond(_))
            && !value.is_empty()
            && value.bytes().all(|b| b.is_ascii_digit() || b == b'_');
        let mut text = if is_integer { format!("{key} = {value}\n") } else { format!("{key} = '{value}'\n") };
        // Add the values that this one is validated against.
        if current.is_timing() {
            let others = self.settings().filter(|other| other.is_timing() && *other != current);
            text.extend(others.map(|other| format!("{} = '{other}'\n", other.key())));
        }
        let segment_size = format_size(self.log.segment_size.max(limits::SEGMENT_BYTES_MIN));
        text += &format!(
            "log.segment_size = '{segment_size}'\ncluster.name = 'x'\n[[server]]\nid = 'x'\nring_position = 0\n\
             host = 'localhost'\nclient_port = 1\nheartbeat_port = 2\npeer_port = 3\n"
        );
        // Only the file needs quotes.
        let parsed = parse(&text, Path::new(""))
            .map_err(|error| format!("invalid value for {key}: {}", error.text.replace("a quoted ", "a ")))?;
        parsed.config.find_setting(key)
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    cluster: RawCluster,
    #[serde(default)]
    timing: RawTiming,
    #[serde(default)]
    heartbeat: RawHeartbeat,
    #[serde(default)]
    log: RawLog,
    #[serde(default)]
    chat: RawChat,
    #[serde(default)]
    files: RawFiles,
    #[serde(default)]
    http: RawHttp,
    #[serde(default)]
    tls: RawTls,
    #[serde(default)]
    delivery: RawDelivery,
    #[serde(default)]
    health: RawHealth,
    oidc: Option<RawOidc>,
    #[serde(default)]
    endpoint: Vec<RawEndpoint>,
    #[serde(default)]
    server: Vec<Spanned<RawServer>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawCluster {
    name: Spanned<String>,
    secret_file: Option<PathBuf>,
    election: Option<RawElection>,
    leader: Option<RawLeader>,
    routing: Option<RawRouting>,
    #[serde(default)]
    ordering: RoomOrdering,
    #[serde(default)]
    local_addresses: Vec<Spanned<String>>,
    listen_loopback: Option<bool>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum RawElection {
    Highest,
    Lcr,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum RawLeader {
    Preferred,
    Sticky,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum RawRouting {
    Forward,
    Redirect,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawTiming {
    heartbeat_interval: Option<Spanned<Duration>>,
    failure_timeout: Option<Spanned<Duration>>,
    election_timeout: Option<Spanned<Duration>>,
    connect_timeout: Option<Spanned<Duration>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawHeartbeat {
    multicast: Option<Spanned<String>>,
    interface: Option<Spanned<String>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawLog {
    segment_size: Option<Spanned<Size>>,
    checkpoint_every: Option<Spanned<u64>>,
    retention: Option<Spanned<String>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawChat {
    message_size_max: Option<Spanned<Size>>,
    session_expiry: Option<Spanned<Duration>>,
    messages_per_second: Option<u32>,
    read_without_quorum: Option<Spanned<String>>,
    #[serde(default)]
    auth: AuthMode,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawServer {
    id: Spanned<String>,
    ring_position: u16,
    host: Spanned<String>,
    listen: Option<Spanned<String>>,
    client_port: u16,
    http_port: Option<u16>,
    heartbeat_port: u16,
    peer_port: u16,
    public_client_address: Option<Spanned<String>>,
    public_http_address: Option<Spanned<String>>,
}

/// A value and its byte range in the file. The range is `None` for a default value.
type Located<T> = (T, Option<Range<usize>>);

struct Validator<'a> {
    text: &'a str,
    file: &'a Path,
}

impl Validator<'_> {
    fn error<T>(&self, span: Option<Range<usize>>, text: String) -> Result<T, ConfigError> {
        Err(ConfigError { file: self.file.to_path_buf(), line: line(self.text, span), text })
    }

    fn validate(&self, raw: RawConfig) -> Result<ParsedConfig, ConfigError> {
        let RawCluster { name, secret_file, election, leader, routing, ordering, local_addresses, listen_loopback } =
            raw.cluster;
        let is_valid = !name.get_ref().trim().is_empty() && !name.get_ref().chars().any(char::is_control);
        if !is_valid || name.get_ref().len() > limits::CLUSTER_NAME_BYTES_MAX {
            let max = limits::CLUSTER_NAME_BYTES_MAX;
            let text = format!("[cluster] name must be 1 to {max} bytes long and contain no control characters");
            return self.error(Some(name.span()), text);
        }
        let servers = self.servers(raw.server)?;
        if secret_file.is_none() {
            self.require_loopback(&servers)?;
        }
        let log = self.log(&raw.log)?;
        let resolve_path = |file| self.file.parent().unwrap_or(Path::new("")).join(file);
        let tls = raw.tls.validate(raw.chat.auth, resolve_path).or_else(|(at, text)| self.error(Some(at), text))?;
        let mut config = Config {
            name: name.into_inner(),
            secrets: Vec::new(),
            files: raw.files.validate().or_else(|(at, text)| self.error(Some(at), text))?,
            election: match election {
                None | Some(RawElection::Highest) => Election::Highest,
                Some(RawElection::Lcr) => Election::Lcr,
            },
            leader: match leader {
                None | Some(RawLeader::Preferred) => LeaderMode::Preferred,
                Some(RawLeader::Sticky) => LeaderMode::Sticky,
            },
            routing: match routing {
                None | Some(RawRouting::Forward) => Routing::Forward,
                Some(RawRouting::Redirect) => Routing::Redirect,
            },
            ordering,
            timing: self.timing(&raw.timing)?,
            multicast: self.multicast(raw.heartbeat.multicast.as_ref())?,
            interface: self.interface(raw.heartbeat.interface.as_ref())?,
            log,
            chat: self.chat(&raw.chat)?,
            http: raw.http.validate().or_else(|(at, text)| self.error(Some(at), text))?,
            tls,
            local: LocalConfig::validate(&local_addresses, listen_loopback, secret_file.is_some())
                .or_else(|(at, text)| self.error(Some(at), text))?,
            servers: servers.into_iter().map(|(server, _)| server).collect(),
            omitted: OmittedKeys::default(),
        };
        config.local.delivery =
            raw.delivery.validate(&raw.endpoint, resolve_path).or_else(|(at, text)| self.error(Some(at), text))?;
        config.local.delivery.notifies_of_problems = raw.health.notify.unwrap_or_default();
        let oidc = raw.oidc.map(|oidc| oidc.validate(raw.chat.auth, resolve_path)).transpose();
        config.local.oidc = oidc.or_else(|(at, text)| self.error(Some(at), text))?;
        config.omitted = OmittedKeys::find(self.text, &config);
        if let Some(text) = lockout(&config) {
            return self.error(None, text);
        }
        let token_file = raw.http.token_file.map(resolve_path);
        Ok(ParsedConfig { config, secret_file: secret_file.map(resolve_path), token_file })
    }

    fn timing(&self, raw: &RawTiming) -> Result<Timing, ConfigError> {
        let get = |name: &str, raw: &Option<Spanned<Duration>>, default_ms: u64| {
            let (span, at) = or_default(raw.as_ref(), |d: &Duration| d.0, Span::from_ms(default_ms));
            if span.as_ms() == 0 || span > limits::TIMING_MAX {
                let max = format_duration(limits::TIMING_MAX);
                let formatted = format_duration(span);
                return self.error(at, format!("{name} = \"{formatted}\" must be between 1ms and {max}"));
            }
            Ok((span, at))
        };
        let (heartbeat_interval, at) = get("heartbeat_interval", &raw.heartbeat_interval, 100)?;
        if heartbeat_interval < limits::HEARTBEAT_INTERVAL_MIN {
            let min = format_duration(limits::HEARTBEAT_INTERVAL_MIN);
            return self.error(
                at,
                format!(
                    "heartbeat_interval = \"{}\" must be at least {min}: shorter intervals add load without \
                         noticeably improving failure detection",
                    format_duration(heartbeat_interval)
                ),
            );
        }
        let minimum = heartbeat_interval.times(limits::TIMEOUT_HEARTBEATS_MIN);
        let long_enough = |name: &str, (span, at): Located<Span>| {
            if span >= minimum {
                return Ok(span);
            }
            let (formatted, heartbeat, minimum) =
                (format_duration(span), format_duration(heartbeat_interval), format_duration(minimum));
            // If the timeout has its default value, point to the line that sets the heartbeat interval instead.
            let at = at.or_else(|| raw.heartbeat_interval.as_ref().map(Spanned::span));
            self.error(
                at,
                format!(
                    "{name} = \"{formatted}\" is less than two heartbeats (heartbeat_interval = \
                         \"{heartbeat}\"), so one late heartbeat would look like a server failure; set it to \
                         \"{minimum}\" or more"
                ),
            )
        };
        Ok(Timing {
            heartbeat_interval,
            failure_timeout: long_enough("failure_timeout", get("failure_timeout", &raw.failure_timeout, 500)?)?,
            election_timeout: long_enough("election_timeout", get("election_timeout", &raw.election_timeout, 500)?)?,
            connect_timeout: get("connect_timeout", &raw.connect_timeout, 3_000)?.0,
        })
    }

    fn multicast(&self, raw: Option<&Spanned<String>>) -> Result<Option<SocketAddrV4>, ConfigError> {
        let Some(raw) = raw else {
            return Ok(None);
        };
        let text = raw.get_ref();
        match text.parse::<SocketAddrV4>() {
            Ok(group) if group.ip().is_multicast() && group.port() != 0 => Ok(Some(group)),
            _ => self.error(
                Some(raw.span()),
                format!(
                    "multicast = {text:?} is not an IPv4 multicast address and port such as \
                         \"239.255.83.78:8020\"; remove the setting to use unicast heartbeats"
                ),
            ),
        }
    }

    fn interface(&self, raw: Option<&Spanned<String>>) -> Result<Option<Ipv4Addr>, ConfigError> {
        let Some(raw) = raw else {
            return Ok(None);
        };
        let text = raw.get_ref();
        match text.parse() {
            Ok(address) => Ok(Some(address)),
            Err(_) => self.error(
                Some(raw.span()),
                format!("interface = {text:?} must be an IPv4 address of this machine, such as \"10.0.0.5\""),
            ),
        }
    }

    fn read_without_quorum(&self, raw: Option<&Spanned<String>>) -> Result<Option<Span>, ConfigError> {
        let Some(raw) = raw else { return Ok(Some(limits::READ_WITHOUT_QUORUM_DEFAULT)) };
        match raw.get_ref().as_str() {
            "forever" => Ok(None),
            text => quantity::duration(text).map(Some).or_else(|_| {
                let text = format!(
                    "read_without_quorum = {text:?} must be \"forever\" or a duration with a unit, such as \"24h\""
                );
                self.error(Some(raw.span()), text)
            }),
        }
    }

    fn log(&self, raw: &RawLog) -> Result<LogConfig, ConfigError> {
        let (segment_size, at) = or_default(raw.segment_size.as_ref(), |s: &Size| s.0, limits::SEGMENT_BYTES_DEFAULT);
        if !(limits::SEGMENT_BYTES_MIN..=limits::SEGMENT_BYTES_MAX).contains(&segment_size) {
            let (min, max) = (format_size(limits::SEGMENT_BYTES_MIN), format_size(limits::SEGMENT_BYTES_MAX));
            let formatted = format_size(segment_size);
            return self.error(at, format!("segment_size = \"{formatted}\" must be between {min} and {max}"));
        }
        let (checkpoint_every, at) = or_default(raw.checkpoint_every.as_ref(), |n: &u64| *n, 100_000);
        if checkpoint_every == 0 {
            return self.error(at, "checkpoint_every must be at least 1 (the default is 100000)".to_string());
        }
        let retention = match &raw.retention {
            None => Retention::Forever,
            Some(raw) => self.retention(raw, segment_size)?,
        };
        Ok(LogConfig { segment_size, checkpoint_every, digest_every: limits::DIGEST_INTERVAL, retention })
    }

    fn retention(&self, raw: &Spanned<String>, segment_size: u64) -> Result<Retention, ConfigError> {
        let text = raw.get_ref();
        let at = Some(raw.span());
        if text == "forever" {
            return Ok(Retention::Forever);
        }
        if let Ok(size) = quantity::size(text) {
            // Retention deletes whole segments and always keeps the newest one, so a smaller limit could leave almost
            // nothing.
            let minimum = segment_size.saturating_mul(limits::RETENTION_SEGMENTS_MIN);
            if size < minimum {
                let minimum = format_size(minimum);
                let segments = limits::RETENTION_SEGMENTS_MIN;
                return self.error(
                    at,
                    format!("retention = {text:?} must be at least {segments} segments: {minimum} or more"),
                );
            }
            return Ok(Retention::Size(size));
        }
        match quantity::duration(text) {
            Ok(age) if age >= limits::RETENTION_AGE_MIN => Ok(Retention::Age(age)),
            Ok(_) => {
                let minimum = format_duration(limits::RETENTION_AGE_MIN);
                self.error(at, format!("retention = {text:?} must be {minimum} or more"))
            }
            _ => self.error(
                at,
                format!(
                    "retention = {text:?} must be \"forever\" or a number with a unit, such as \"90d\" or \"20GiB\"{}",
                    quantity::unit_hint(text)
                ),
            ),
        }
    }

    fn chat(&self, raw: &RawChat) -> Result<ChatConfig, ConfigError> {
        let default = limits::MESSAGE_BYTES_DEFAULT as u64;
        let (bytes, at) = or_default(raw.message_size_max.as_ref(), |s: &Size| s.0, default);
        let message_size_max = match usize::try_from(bytes) {
            Ok(bytes) if (1..=limits::MESSAGE_BYTES_CEILING).contains(&bytes) => bytes,
            _ => {
                let max = format_size(limits::MESSAGE_BYTES_CEILING as u64);
                let formatted = format_size(bytes);
                return self.error(at, format!("message_size_max = \"{formatted}\" must be between 1B and {max}"));
            }
        };
        let default = limits::SESSION_EXPIRY_DEFAULT;
        let (session_expiry, at) = or_default(raw.session_expiry.as_ref(), |d: &Duration| d.0, default);
        if session_expiry < limits::NAME_RELEASE {
            let min = format_duration(limits::NAME_RELEASE);
            let formatted = format_duration(session_expiry);
            return self.error(
                at,
                format!(
                    "session_expiry = \"{formatted}\" must be at least {min}, the time after which an inactive \
                         client's name is released"
                ),
            );
        }
        Ok(ChatConfig {
            auth: raw.auth,
            read_without_quorum: self.read_without_quorum(raw.read_without_quorum.as_ref())?,
            message_size_max,
            messages_per_second: raw.messages_per_second.unwrap_or(limits::MESSAGES_PER_SECOND_DEFAULT),
            session_expiry,
            name_release: limits::NAME_RELEASE,
            touch_interval: limits::TOUCH_INTERVAL,
        })
    }

    /// Validates the servers and returns them sorted by id.
    fn servers(&self, raw: Vec<Spanned<RawServer>>) -> Result<Vec<Located<ServerConfig>>, ConfigError> {
        let max = limits::SERVERS_MAX;
        if raw.is_empty() {
            return self.error(
                None,
                "no [[server]] is configured; a cluster needs at least 1, and 3 or 5 are recommended".to_string(),
            );
        }
        if raw.len() > max {
            let n = raw.len();
            return self.error(
                raw.last().map(Spanned::span),
                format!(
                    "{n} servers are configured, but the maximum is {max}, because each additional server \
                     slows down writes"
                ),
            );
        }
        let mut servers: Vec<Located<ServerConfig>> = Vec::new();
        for server in raw {
            let at = server.span();
            let server = self.server(server.into_inner(), &at)?;
            if let Some(text) = servers
                .iter()
                .find_map(|(other, _)| collision(other, &server).or_else(|| public_collision(other, &server)))
            {
                return self.error(Some(at), text);
            }
            servers.push((server, Some(at)));
        }
        servers.sort_by_key(|(server, _)| server.id);
        Ok(servers)
    }

    fn server(&self, raw: RawServer, at: &Range<usize>) -> Result<ServerConfig, ConfigError> {
        let Some(id) = ServerId::new(raw.id.get_ref()) else {
            return self.error(
                Some(raw.id.span()),
                format!(
                    "id = {:?} must be 1 to {} ASCII letters, digits, '-', '_' or '.', such as \"server1\"",
                    raw.id.get_ref(),
                    limits::SERVER_ID_BYTES_MAX
                ),
            );
        };
        let host = raw.host.get_ref();
        let wildcard = host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified() || ip.is_multicast());
        if wildcard || !is_host(host) {
            return self.error(
                Some(raw.host.span()),
                format!(
                    "host = {host:?} must be the address or name used to reach this server, such as \
                         \"10.0.0.5\"; use listen to bind a different address"
                ),
            );
        }
        if let Some(listen) = &raw.listen
            && listen.get_ref().parse::<IpAddr>().is_err()
        {
            return self.error(
                Some(listen.span()),
                format!(
                    "listen = {:?} must be an IP address of the server, \"0.0.0.0\" for all IPv4 addresses, \
                         or \"::\" for all addresses",
                    listen.get_ref()
                ),
            );
        }
        let (client, http) = (raw.public_client_address.as_ref(), raw.public_http_address.as_ref());
        let public =
            PublicAddresses::validate(client, http, raw.http_port).or_else(|(at, text)| self.error(Some(at), text))?;
        let server = ServerConfig {
            id,
            ring: RingPosition(raw.ring_position),
            host: raw.host.into_inner(),
            listen: raw.listen.map(Spanned::into_inner),
            client_port: raw.client_port,
            http_port: raw.http_port,
            heartbeat_port: raw.heartbeat_port,
            peer_port: raw.peer_port,
            public,
        };
        let mut tcp = server.tcp_ports();
        let all = tcp.clone().chain([("heartbeat_port", server.heartbeat_port)]);
        if let Some((name, _)) = all.into_iter().find(|(_, port)| *port == 0) {
            let text =
                format!("{id}: {name} must be between 1 and 65535; 0 (automatic port selection) is not supported");
            return self.error(Some(at.clone()), text);
        }
        while let Some((name, port)) = tcp.next() {
            if let Some((other, _)) = tcp.clone().find(|(_, other)| *other == port) {
                let text = format!("{id}: {name} and {other} are both {port}; they must differ");
                return self.error(Some(at.clone()), text);
            }
        }
        Ok(server)
    }

    fn require_loopback(&self, servers: &[Located<ServerConfig>]) -> Result<(), ConfigError> {
        for (server, at) in servers {
            let addresses = [("host", Some(&server.host)), ("listen", server.listen.as_ref())];
            for (name, address) in addresses {
                if let Some(address) = address.filter(|address| !is_loopback(address)) {
                    return self.error(
                        at.clone(),
                        format!(
                            "{}: {name} = {address:?} is reachable from other machines, but the cluster \
                                 has no secret, so anyone could join it; {}",
                            server.id,
                            add_secret_hint(self.file)
                        ),
                    );
                }
            }
        }
        Ok(())
    }
}

fn line(text: &str, span: Option<Range<usize>>) -> Option<usize> {
    let before = text.get(..span?.start)?;
    Some(before.matches('\n').count() + 1)
}

/// Decodes a configuration file as UTF-8, with a helpful error if it was saved in another encoding.
pub(crate) fn decode_utf8(bytes: Vec<u8>, file: &Path) -> Result<String, ConfigError> {
    let error = |line, text: &str| ConfigError { file: file.to_path_buf(), line, text: text.to_string() };
    if bytes.contains(&0) {
        return Err(error(None, "the file contains NUL bytes and may be UTF-16; save it as UTF-8"));
    }
    String::from_utf8(bytes).map_err(|e| {
        let valid = e.as_bytes().iter().take(e.utf8_error().valid_up_to());
        let line = valid.filter(|byte| **byte == b'\n').count() + 1;
        error(Some(line), "invalid UTF-8 on this line; save the file as UTF-8")
    })
}

/// Converts a `toml` error to a [`ConfigError`]. Replaces Rust type names with plain descriptions, and suggests the
/// closest match for a misspelled key or value.
pub(crate) fn toml_error(text: &str, file: &Path, error: &toml::de::Error) -> ConfigError {
    let mut message = error.message().trim().replace('\n', " ");
    if message == "invalid type: map, expected a sequence" {
        message = "expected a list; a table that can be repeated has double brackets, as in [[server]]".to_string();
    }
    for (type_name, description) in [
        ("u16", "an integer up to 65535, without quotes"),
        ("u32", "an integer, without quotes"),
        ("a sequence", "a list such as [\"one\", \"two\"]"),
        ("a string", "a quoted string"),
        ("path string", "a quoted path"),
    ] {
        if let Some(found) = message.strip_suffix(&format!(", expected {type_name}")) {
            message = format!("{found}, expected {description}");
            break;
        }
    }
    if let Some(duplicate) = error.span().filter(|_| message == "duplicate key").and_then(|at| duplicate(text, at)) {
        message = duplicate;
    }
    if let Some(lookalike) = error.span().and_then(|at| lookalike(text, at.start)) {
        message = format!("{message}; {lookalike}");
    }
    let hint = closest_match(&message).map(|word| format!("; did you mean `{word}`?"));
    ConfigError { file: file.to_path_buf(), line: line(text, error.span()), text: message + &hint.unwrap_or_default() }
}

/// Names a character on the line at `offset` that looks like a space or a quote, as in text from a web page or a word
/// processor.
fn lookalike(text: &str, offset: usize) -> Option<String> {
    let start = text.get(..offset)?.rfind('\n').map_or(0, |at| at + 1);
    let code = text[start..].split(['\n', '#']).next()?;
    code.chars().filter(|c| !c.is_ascii()).find_map(|c| {
        let (kind, advice) = match c {
            '‘' | '’' | '“' | '”' | '„' => ("a typographic quote", "replace it with \""),
            '\u{200B}' | '\u{FEFF}' => ("an invisible character", "remove it"),
            c if c.is_whitespace() => ("a no-break or other special space", "replace it with a normal one"),
            _ => return None,
        };
        Some(format!("this line has {kind} (U+{:04X}): {advice}", u32::from(c)))
    })
}

/// Describes the repeated key or table name at `span`.
fn duplicate(text: &str, span: Range<usize>) -> Option<String> {
    let before = text.get(..span.start)?.rsplit('\n').next()?;
    let name = text.get(span)?.escape_debug();
    Some(if before.trim_start().starts_with('[') {
        format!("duplicate key: the table [{name}] is defined twice; move these settings to the first [{name}]")
    } else {
        format!("duplicate key: `{name}` is set twice in this table; remove one of the lines")
    })
}

/// Returns the value of an optional key, or its default.
fn or_default<W, T>(raw: Option<&Spanned<W>>, value: impl Fn(&W) -> T, default: T) -> Located<T> {
    match raw {
        Some(raw) => (value(raw.get_ref()), Some(raw.span())),
        None => (default, None),
    }
}

/// Returns an error message if two servers have conflicting settings.
pub(super) fn collision(one: &ServerConfig, two: &ServerConfig) -> Option<String> {
    if one.id == two.id {
        return Some(format!("two servers have the id \"{}\"; they must differ", one.id));
    }
    if one.ring == two.ring {
        return Some(format!("{} and {} have the same ring_position {}; they must differ", one.id, two.id, one.ring));
    }
    if !one.host.eq_ignore_ascii_case(&two.host) {
        return None;
    }
    let both = |(a, port): (&str, u16), (b, _)| {
        let (one, two, host) = (one.id, two.id, &one.host);
        format!("{a} of {one} and {b} of {two} are both {port} on {host}; they must differ")
    };
    for a in one.tcp_ports() {
        if let Some(b) = two.tcp_ports().find(|b| a.1 == b.1) {
            return Some(both(a, b));
        }
    }
    let port = "heartbeat_port";
    (one.heartbeat_port == two.heartbeat_port).then(|| both((port, one.heartbeat_port), (port, two.heartbeat_port)))
}

/// Suggests a correction for a misspelled key or value. Given a message such as "unknown field `a`, expected one of
/// `b`, `c`", returns the expected word that is closest to the unknown word, if it is close enough.
fn closest_match(message: &str) -> Option<&str> {
    if !message.starts_with("unknown ") {
        return None;
    }
    let mut words = message.split('`').skip(1).step_by(2);
    let unknown = words.next()?;
    let (distance, word) = words.map(|word| (edit_distance(unknown, word), word)).min()?;
    (distance <= word.len() / 3 + 1).then_some(word)
}
