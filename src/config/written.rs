//! The schema of the configuration file, and the validation that turns it into a [`Config`].

use serde::Deserialize;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::path::{Path, PathBuf};
use toml::Spanned;

use super::http::WrittenHttp;
use super::quantity::{self, Duration, Size, show_duration, show_size};
use super::secret::HOW_TO_MAKE;
use super::tls::WrittenTls;
use super::{
    ChatConfig, Config, ConfigError, Election, LeaderMode, LogConfig, Retention, Routing, ServerConfig, Timing,
    is_loopback,
};
use crate::limits;
use crate::talk::Auth;
use crate::types::{RingPosition, ServerId, Span};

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
    let checker = Checker { text, file };
    let written: WrittenConfig = toml::from_str(text).map_err(|e| unreadable(text, file, &e))?;
    checker.check(written)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenConfig {
    cluster: WrittenCluster,
    #[serde(default)]
    timing: WrittenTiming,
    #[serde(default)]
    heartbeat: WrittenHeartbeat,
    #[serde(default)]
    log: WrittenLog,
    #[serde(default)]
    chat: WrittenChat,
    #[serde(default)]
    http: WrittenHttp,
    #[serde(default)]
    tls: WrittenTls,
    #[serde(default)]
    server: Vec<Spanned<WrittenServer>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenCluster {
    name: Spanned<String>,
    secret_file: Option<PathBuf>,
    election: Option<WrittenElection>,
    leader: Option<WrittenLeader>,
    routing: Option<WrittenRouting>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum WrittenElection {
    Highest,
    Lcr,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum WrittenLeader {
    Preferred,
    Sticky,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum WrittenRouting {
    Forward,
    Redirect,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenTiming {
    heartbeat_interval: Option<Spanned<Duration>>,
    failure_timeout: Option<Spanned<Duration>>,
    election_timeout: Option<Spanned<Duration>>,
    connect_timeout: Option<Spanned<Duration>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenHeartbeat {
    multicast: Option<Spanned<String>>,
    interface: Option<Spanned<String>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenLog {
    segment_size: Option<Spanned<Size>>,
    checkpoint_every: Option<Spanned<u64>>,
    retention: Option<Spanned<String>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenChat {
    message_size_max: Option<Spanned<Size>>,
    session_expiry: Option<Spanned<Duration>>,
    messages_per_second: Option<u32>,
    read_without_quorum: Option<Spanned<String>>,
    #[serde(default)]
    auth: Auth,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenServer {
    id: Spanned<String>,
    ring_position: u16,
    host: Spanned<String>,
    listen: Option<Spanned<String>>,
    client_port: u16,
    http_port: Option<u16>,
    heartbeat_port: u16,
    peer_port: u16,
}

/// A value and its byte range in the file. The range is `None` for a default value.
type Located<T> = (T, Option<Range<usize>>);

struct Checker<'a> {
    text: &'a str,
    file: &'a Path,
}

impl Checker<'_> {
    fn error<T>(&self, span: Option<Range<usize>>, text: String) -> Result<T, ConfigError> {
        Err(ConfigError { file: self.file.to_path_buf(), line: line(self.text, span), text })
    }

    fn check(&self, written: WrittenConfig) -> Result<ParsedConfig, ConfigError> {
        let WrittenCluster { name, secret_file, election, leader, routing } = written.cluster;
        let clean = !name.get_ref().trim().is_empty() && !name.get_ref().chars().any(char::is_control);
        if !clean || name.get_ref().len() > limits::CLUSTER_NAME_BYTES_MAX {
            let max = limits::CLUSTER_NAME_BYTES_MAX;
            let text = format!("[cluster] name must be 1 to {max} bytes long and contain no control characters");
            return self.error(Some(name.span()), text);
        }
        let servers = self.servers(written.server)?;
        if secret_file.is_none() {
            self.all_loopback(&servers)?;
        }
        let log = self.log(&written.log)?;
        let beside = |file| self.file.parent().unwrap_or(Path::new("")).join(file);
        let tls = written.tls.check(written.chat.auth, beside).or_else(|(at, text)| self.error(Some(at), text))?;
        let config = Config {
            name: name.into_inner(),
            secrets: Vec::new(),
            election: match election {
                None | Some(WrittenElection::Highest) => Election::Highest,
                Some(WrittenElection::Lcr) => Election::Lcr,
            },
            leader: match leader {
                None | Some(WrittenLeader::Preferred) => LeaderMode::Preferred,
                Some(WrittenLeader::Sticky) => LeaderMode::Sticky,
            },
            routing: match routing {
                None | Some(WrittenRouting::Forward) => Routing::Forward,
                Some(WrittenRouting::Redirect) => Routing::Redirect,
            },
            timing: self.timing(&written.timing)?,
            multicast: self.multicast(written.heartbeat.multicast.as_ref())?,
            interface: self.interface(written.heartbeat.interface.as_ref())?,
            log,
            chat: self.chat(&written.chat)?,
            http: written.http.check().or_else(|(at, text)| self.error(Some(at), text))?,
            tls,
            servers: servers.into_iter().map(|(server, _)| server).collect(),
        };
        let token_file = written.http.token_file.map(beside);
        Ok(ParsedConfig { config, secret_file: secret_file.map(beside), token_file })
    }

    fn timing(&self, written: &WrittenTiming) -> Result<Timing, ConfigError> {
        let get = |name: &str, written: &Option<Spanned<Duration>>, default_ms: u64| {
            let (span, at) = or_default(written.as_ref(), |d: &Duration| d.0, Span::from_ms(default_ms));
            if span.as_ms() == 0 || span > limits::TIMING_MAX {
                let max = show_duration(limits::TIMING_MAX);
                let shown = show_duration(span);
                return self.error(at, format!("{name} = \"{shown}\" must be between 1ms and {max}"));
            }
            Ok((span, at))
        };
        let (heartbeat_interval, at) = get("heartbeat_interval", &written.heartbeat_interval, 100)?;
        if heartbeat_interval < limits::HEARTBEAT_INTERVAL_MIN {
            let min = show_duration(limits::HEARTBEAT_INTERVAL_MIN);
            return self.error(
                at,
                format!(
                    "heartbeat_interval = \"{}\" must be at least {min}: shorter intervals add load without \
                         useful gains in failure detection",
                    show_duration(heartbeat_interval)
                ),
            );
        }
        let least = heartbeat_interval.times(limits::TIMEOUT_HEARTBEATS_MIN);
        let long_enough = |name: &str, (span, at): Located<Span>| {
            if span >= least {
                return Ok(span);
            }
            let (shown, heartbeat, least) =
                (show_duration(span), show_duration(heartbeat_interval), show_duration(least));
            // If only the heartbeat interval was set, report that line.
            let at = at.or_else(|| written.heartbeat_interval.as_ref().map(Spanned::span));
            self.error(
                at,
                format!(
                    "{name} = \"{shown}\" is less than two heartbeats (heartbeat_interval = \
                         \"{heartbeat}\"), so one late heartbeat would look like a server failure; set it to \
                         \"{least}\" or more"
                ),
            )
        };
        Ok(Timing {
            heartbeat_interval,
            failure_timeout: long_enough("failure_timeout", get("failure_timeout", &written.failure_timeout, 500)?)?,
            election_timeout: long_enough(
                "election_timeout",
                get("election_timeout", &written.election_timeout, 500)?,
            )?,
            connect_timeout: get("connect_timeout", &written.connect_timeout, 3_000)?.0,
        })
    }

    fn multicast(&self, written: Option<&Spanned<String>>) -> Result<Option<SocketAddrV4>, ConfigError> {
        let Some(written) = written else {
            return Ok(None);
        };
        let text = written.get_ref();
        match text.parse::<SocketAddrV4>() {
            Ok(group) if group.ip().is_multicast() && group.port() != 0 => Ok(Some(group)),
            _ => self.error(
                Some(written.span()),
                format!(
                    "multicast = {text:?} is not an IPv4 multicast address and port such as \
                         \"239.255.83.78:8020\"; remove the setting to use unicast heartbeats"
                ),
            ),
        }
    }

    fn interface(&self, written: Option<&Spanned<String>>) -> Result<Option<Ipv4Addr>, ConfigError> {
        let Some(written) = written else {
            return Ok(None);
        };
        let text = written.get_ref();
        match text.parse() {
            Ok(address) => Ok(Some(address)),
            Err(_) => self.error(
                Some(written.span()),
                format!("interface = {text:?} must be an IPv4 address of this machine, such as \"10.0.0.5\""),
            ),
        }
    }

    fn read_without_quorum(&self, written: Option<&Spanned<String>>) -> Result<Option<Span>, ConfigError> {
        let Some(written) = written else { return Ok(Some(limits::READ_WITHOUT_QUORUM_DEFAULT)) };
        match written.get_ref().as_str() {
            "forever" => Ok(None),
            text => quantity::duration(text).map(Some).or_else(|_| {
                let text = format!("read_without_quorum = {text:?} must be \"forever\" or a duration such as \"24h\"");
                self.error(Some(written.span()), text)
            }),
        }
    }

    fn log(&self, written: &WrittenLog) -> Result<LogConfig, ConfigError> {
        let (segment_size, at) =
            or_default(written.segment_size.as_ref(), |s: &Size| s.0, limits::SEGMENT_BYTES_DEFAULT);
        if !(limits::SEGMENT_BYTES_MIN..=limits::SEGMENT_BYTES_MAX).contains(&segment_size) {
            let (min, max) = (show_size(limits::SEGMENT_BYTES_MIN), show_size(limits::SEGMENT_BYTES_MAX));
            let shown = show_size(segment_size);
            return self.error(at, format!("segment_size = \"{shown}\" must be between {min} and {max}"));
        }
        let (checkpoint_every, at) = or_default(written.checkpoint_every.as_ref(), |n: &u64| *n, 100_000);
        if checkpoint_every == 0 {
            return self.error(at, "checkpoint_every = 0 must be at least 1, for example 100000".to_string());
        }
        let retention = match &written.retention {
            None => Retention::Forever,
            Some(written) => self.retention(written, segment_size)?,
        };
        Ok(LogConfig { segment_size, checkpoint_every, digest_every: limits::DIGEST_EVERY, retention })
    }

    fn retention(&self, written: &Spanned<String>, segment_size: u64) -> Result<Retention, ConfigError> {
        let text = written.get_ref();
        let at = Some(written.span());
        if text == "forever" {
            return Ok(Retention::Forever);
        }
        if let Ok(size) = quantity::size(text) {
            // Retention removes whole segments and never the newest, so a smaller limit would retain almost nothing.
            let least = segment_size.saturating_mul(limits::RETENTION_SEGMENTS_MIN);
            if size < least {
                let least = show_size(least);
                let segments = limits::RETENTION_SEGMENTS_MIN;
                return self
                    .error(at, format!("retention = {text:?} must be at least {segments} segments: {least} or more"));
            }
            return Ok(Retention::Size(size));
        }
        match quantity::duration(text) {
            Ok(age) if age >= limits::RETENTION_AGE_MIN => Ok(Retention::Age(age)),
            Ok(_) => {
                let least = show_duration(limits::RETENTION_AGE_MIN);
                self.error(at, format!("retention = {text:?} must be {least} or more"))
            }
            _ => self.error(
                at,
                format!(
                    "retention = {text:?} must be \"forever\", an age such as \"90d\", or a size such as \"20GiB\""
                ),
            ),
        }
    }

    fn chat(&self, written: &WrittenChat) -> Result<ChatConfig, ConfigError> {
        let default = limits::MESSAGE_BYTES_DEFAULT as u64;
        let (bytes, at) = or_default(written.message_size_max.as_ref(), |s: &Size| s.0, default);
        let message_size_max = match usize::try_from(bytes) {
            Ok(bytes) if (1..=limits::MESSAGE_BYTES_CEILING).contains(&bytes) => bytes,
            _ => {
                let max = show_size(limits::MESSAGE_BYTES_CEILING as u64);
                let shown = show_size(bytes);
                return self.error(at, format!("message_size_max = \"{shown}\" must be between 1B and {max}"));
            }
        };
        let default = limits::SESSION_EXPIRY_DEFAULT;
        let (session_expiry, at) = or_default(written.session_expiry.as_ref(), |d: &Duration| d.0, default);
        if session_expiry < limits::NAME_RELEASE {
            let min = show_duration(limits::NAME_RELEASE);
            let shown = show_duration(session_expiry);
            return self.error(
                at,
                format!(
                    "session_expiry = \"{shown}\" must be at least {min}, the time after which an inactive \
                         client's name is released"
                ),
            );
        }
        Ok(ChatConfig {
            auth: written.auth,
            read_without_quorum: self.read_without_quorum(written.read_without_quorum.as_ref())?,
            message_size_max,
            messages_per_second: written.messages_per_second.unwrap_or(limits::MESSAGES_PER_SECOND_DEFAULT),
            session_expiry,
            name_release: limits::NAME_RELEASE,
            touch_interval: limits::TOUCH_INTERVAL,
        })
    }

    /// Validates the servers and returns them sorted by id.
    fn servers(&self, written: Vec<Spanned<WrittenServer>>) -> Result<Vec<Located<ServerConfig>>, ConfigError> {
        let max = limits::SERVERS_MAX;
        if written.is_empty() {
            return self.error(
                None,
                "no [[server]] is configured; a cluster needs at least 1, and 3 or 5 are recommended".to_string(),
            );
        }
        if written.len() > max {
            let n = written.len();
            return self.error(
                written.last().map(Spanned::span),
                format!(
                    "{n} servers are configured, but the maximum is {max}: more servers make every message wait \
                     for more disks"
                ),
            );
        }
        let mut servers: Vec<Located<ServerConfig>> = Vec::new();
        for server in written {
            let at = server.span();
            let server = self.server(server.into_inner(), &at)?;
            if let Some(text) = servers.iter().find_map(|(other, _)| collision(other, &server)) {
                return self.error(Some(at), text);
            }
            servers.push((server, Some(at)));
        }
        servers.sort_by_key(|(server, _)| server.id);
        Ok(servers)
    }

    fn server(&self, written: WrittenServer, at: &Range<usize>) -> Result<ServerConfig, ConfigError> {
        let Some(id) = ServerId::new(written.id.get_ref()) else {
            return self.error(
                Some(written.id.span()),
                format!(
                    "id = {:?} must be 1 to {} ASCII letters, digits, '-', '_' or '.', such as \"server1\"",
                    written.id.get_ref(),
                    limits::SERVER_ID_BYTES_MAX
                ),
            );
        };
        let host = written.host.get_ref();
        let wildcard = host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified() || ip.is_multicast());
        if wildcard || !is_host(host) {
            return self.error(
                Some(written.host.span()),
                format!(
                    "host = {host:?} must be the address or name that others connect to, such as \
                         \"10.0.0.5\"; use listen to bind a different address"
                ),
            );
        }
        if let Some(listen) = &written.listen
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
        let server = ServerConfig {
            id,
            ring: RingPosition(written.ring_position),
            host: written.host.into_inner(),
            listen: written.listen.map(Spanned::into_inner),
            client_port: written.client_port,
            http_port: written.http_port,
            heartbeat_port: written.heartbeat_port,
            peer_port: written.peer_port,
        };
        let mut tcp = server.tcp_ports();
        let all = tcp.clone().chain([("heartbeat_port", server.heartbeat_port)]);
        if let Some((name, _)) = all.into_iter().find(|(_, port)| *port == 0) {
            let text =
                format!("{name} = 0 of {id} must be between 1 and 65535: others need a fixed port to connect to");
            return self.error(Some(at.clone()), text);
        }
        while let Some((name, port)) = tcp.next() {
            if let Some((other, _)) = tcp.clone().find(|(_, other)| *other == port) {
                let text = format!("{name} and {other} of {id} are both {port}; they must differ");
                return self.error(Some(at.clone()), text);
            }
        }
        Ok(server)
    }

    fn all_loopback(&self, servers: &[Located<ServerConfig>]) -> Result<(), ConfigError> {
        for (server, at) in servers {
            let addresses = [("host", Some(&server.host)), ("listen", server.listen.as_ref())];
            for (name, address) in addresses {
                if let Some(address) = address.filter(|address| !is_loopback(address)) {
                    return self.error(
                        at.clone(),
                        format!(
                            "{name} = {address:?} of {} is reachable from other machines, but the cluster \
                                 has no secret, so anyone could join it. Set secret_file = \"cluster.secret\" \
                                 in [cluster]; {HOW_TO_MAKE}",
                            server.id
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
pub(crate) fn text_of(bytes: Vec<u8>, file: &Path) -> Result<String, ConfigError> {
    let error = |line, text: &str| ConfigError { file: file.to_path_buf(), line, text: text.to_string() };
    if bytes.contains(&0) {
        return Err(error(None, "the file contains NUL bytes and may be UTF-16; save it as UTF-8"));
    }
    String::from_utf8(bytes).map_err(|e| {
        let good = e.as_bytes().iter().take(e.utf8_error().valid_up_to());
        let line = good.filter(|byte| **byte == b'\n').count() + 1;
        error(Some(line), "invalid UTF-8 on this line; save the file as UTF-8")
    })
}

/// Converts a `toml` error, replacing Rust type names and suggesting the closest match for a misspelled word.
pub(crate) fn unreadable(text: &str, file: &Path, error: &toml::de::Error) -> ConfigError {
    let mut message = error.message().trim().replace('\n', " ");
    for (type_name, form) in [
        ("u16", "an integer up to 65535, without quotes"),
        ("u32", "an integer, without quotes"),
        ("a sequence", "a list such as [\"one\", \"two\"]"),
        ("a string", "a quoted string"),
        ("path string", "a quoted path"),
    ] {
        if let Some(found) = message.strip_suffix(&format!(", expected {type_name}")) {
            message = format!("{found}, expected {form}");
            break;
        }
    }
    let hint = nearest(&message).map(|word| format!("; did you mean `{word}`?"));
    ConfigError { file: file.to_path_buf(), line: line(text, error.span()), text: message + &hint.unwrap_or_default() }
}

/// Returns the value of an optional key, or its default.
fn or_default<W, T>(written: Option<&Spanned<W>>, value: impl Fn(&W) -> T, default: T) -> Located<T> {
    match written {
        Some(written) => (value(written.get_ref()), Some(written.span())),
        None => (default, None),
    }
}

/// Returns an error message if two servers have conflicting settings.
fn collision(one: &ServerConfig, two: &ServerConfig) -> Option<String> {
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

fn is_host(text: &str) -> bool {
    let is_name = |text: &str| {
        !text.is_empty()
            && text.len() <= 253
            && text.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'.' | b'_'))
    };
    text.parse::<IpAddr>().is_ok() || is_name(text)
}

/// Returns the expected word closest to the unknown one in a message such as "unknown field `a`, expected one of `b`,
/// `c`", if any is close enough.
fn nearest(message: &str) -> Option<&str> {
    if !message.starts_with("unknown ") {
        return None;
    }
    let mut words = message.split('`').skip(1).step_by(2);
    let unknown = words.next()?;
    let (distance, word) = words.map(|word| (distance(unknown, word), word)).min()?;
    (distance <= word.len() / 3 + 1).then_some(word)
}

/// Returns the Levenshtein distance between two strings.
pub(crate) fn distance(one: &str, two: &str) -> usize {
    let two: Vec<char> = two.chars().take(100).collect();
    let mut row: Vec<usize> = (0..=two.len()).collect();
    for (i, a) in one.chars().take(100).enumerate() {
        let mut next = vec![i + 1];
        for ((above_left, above), b) in row.iter().zip(row.iter().skip(1)).zip(&two) {
            let left = next.last().copied().unwrap_or(0);
            let change = above_left + usize::from(a != *b);
            next.push(change.min(above + 1).min(left + 1));
        }
        row = next;
    }
    row.last().copied().unwrap_or(0)
}
