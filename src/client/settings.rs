//! Client settings, in order of precedence: command line, environment, client configuration file, and defaults for a
//! local cluster. They are resolved once by a pure function. Only [`Environment::from_process`] and reading the file
//! perform I/O. [`super::target`] completes them from remembered logins and the cluster configuration.

use serde::Deserialize;
use std::fmt;
use std::net::Ipv6Addr;
use std::path::{Path, PathBuf};

use crate::config::{decode_utf8, toml_error};
use crate::model::{KeySecret, SecretString};
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::types::Span;
use crate::util::address::{split_port, strip_brackets};

/// The servers of `conf/cluster.toml`, used by default so that a freshly started local cluster just works.
pub const LOCAL_SERVERS: [&str; 3] = ["127.0.0.1:8000", "127.0.0.1:8001", "127.0.0.1:8002"];

/// The client port of an address that has none.
const DEFAULT_PORT: u16 = 8000;

/// The settings given on the command line, through the options that all `syncnet` subcommands share.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExplicitSettings {
    /// `host:port` of servers to try first.
    pub servers: Vec<String>,
    /// Do not use discovered servers.
    pub only: bool,
    /// User name from `--user`.
    pub user: Option<String>,
    /// Whether `--json` was given, which selects JSON output.
    pub json: bool,
    /// Value of `--timeout`; 0 means no timeout.
    pub timeout: Option<Span>,
    /// Server verification mode from `--tls`.
    pub tls: Option<TlsMode>,
    /// Client config file from `--config`.
    pub config: Option<PathBuf>,
}

/// The resolved settings of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The initial servers, as `host:port`. Never empty.
    pub servers: Vec<String>,
    /// Whether the servers were given on the command line, in which case they are tried first and in order.
    pub explicit: bool,
    /// Whether no servers were configured, so that `servers` holds the local defaults.
    pub is_local: bool,
    /// Whether to use only these servers and ignore discovered ones.
    pub only: bool,
    /// The user name. `None` if none is configured and there is no login name.
    pub user: Option<String>,
    /// Whether no user name was configured, so `user` is the OS login name.
    pub is_guess: bool,
    /// An account token, used instead of the key file.
    pub token: Option<KeySecret>,
    /// The path of the client key file. `None` if no path is configured and there is no home directory.
    pub key_file: Option<PathBuf>,
    /// How servers are verified.
    pub tls: TlsMode,
}

/// Which of the [`Settings`] the user chose, where their values do not tell.
#[derive(Clone, Copy, Debug)]
pub(super) struct Configured {
    pub tls: bool,
    pub key_file: bool,
    /// Whether `SYNCNET_SERVERS` names any.
    pub servers_in_environment: bool,
}

/// The relevant parts of the process environment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// `SYNCNET_SERVERS`.
    pub servers: Option<String>,
    /// `SYNCNET_USER`.
    pub user: Option<String>,
    /// `SYNCNET_KEY_FILE`.
    pub key_file: Option<PathBuf>,
    /// `SYNCNET_TOKEN`.
    pub token: Option<SecretString>,
    /// `SYNCNET_TLS`.
    pub tls: Option<String>,
    /// The user's configuration directory: `XDG_CONFIG_HOME`, or else `~/.config`.
    pub config_home: Option<PathBuf>,
    /// The user's state directory: `XDG_STATE_HOME`, or else `~/.local/state`.
    pub state_home: Option<PathBuf>,
    /// The home directory.
    pub home: Option<PathBuf>,
    /// The login name.
    pub login: Option<String>,
}

impl Environment {
    /// Reads the environment of this process. Empty variables count as unset.
    #[must_use]
    pub fn from_process() -> Environment {
        let var = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty());
        let text = |name: &str| var(name).and_then(|value| value.into_string().ok());
        let home = var("HOME").map(PathBuf::from);
        // The XDG specification requires ignoring relative paths.
        let resolve_path = |name: &str, relative: &str| {
            let named = var(name).map(PathBuf::from).filter(|path| path.is_absolute());
            named.or_else(|| home.as_ref().map(|home| home.join(relative)))
        };
        Environment {
            servers: text("SYNCNET_SERVERS"),
            user: text("SYNCNET_USER"),
            key_file: var("SYNCNET_KEY_FILE").map(PathBuf::from),
            token: text("SYNCNET_TOKEN").map(SecretString),
            tls: text("SYNCNET_TLS"),
            config_home: resolve_path("XDG_CONFIG_HOME", ".config"),
            state_home: resolve_path("XDG_STATE_HOME", ".local/state"),
            login: text("USER").or_else(|| text("LOGNAME")).or_else(login_name),
            home,
        }
    }

    /// Returns a warning if `SYNCNET_TOKEN` is set but empty, as it is when a script has failed to read its secret.
    pub(crate) fn empty_token_warning() -> Option<&'static str> {
        let is_empty = std::env::var_os("SYNCNET_TOKEN").is_some_and(|token| token.is_empty());
        is_empty
            .then_some("warning: SYNCNET_TOKEN is empty, so this command runs as this machine's login, or as a guest")
    }
}

/// Looks up the login name in `/etc/passwd`, for processes without `USER` or `LOGNAME`, such as scheduled jobs.
fn login_name() -> Option<String> {
    let own = rustix::process::getuid().as_raw();
    crate::util::machine::users().into_iter().find_map(|(name, uid)| (uid == own).then_some(name))
}

/// Invalid settings. This is a usage error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingsError(pub String);

impl fmt::Display for SettingsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for SettingsError {}

/// The contents of the client configuration file.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawClientConfig {
    #[serde(default)]
    servers: Vec<String>,
    user: Option<String>,
    key_file: Option<PathBuf>,
    tls: Option<String>,
}

impl Settings {
    /// Resolves the settings, reading the client configuration file if one is given or the default one exists.
    ///
    /// # Errors
    /// Fails if the file cannot be read or a setting is invalid.
    pub fn resolve(given: &ExplicitSettings, environment: &Environment) -> Result<Settings, SettingsError> {
        Settings::resolve_configured(given, environment).map(|(settings, _)| settings)
    }

    pub(super) fn resolve_configured(
        given: &ExplicitSettings,
        environment: &Environment,
    ) -> Result<(Settings, Configured), SettingsError> {
        let default_path = environment.config_home.as_ref().map(|home| home.join("syncnet/client.toml"));
        let file = given.config.as_ref().or(default_path.as_ref());
        let raw = match file {
            None => None,
            Some(path) => match std::fs::read(path) {
                Ok(bytes) => {
                    let text = decode_utf8(bytes, path).map_err(|error| SettingsError(error.to_string()))?;
                    Some((path.as_path(), text))
                }
                // The default file is optional, and a service may have a home directory that it cannot enter.
                Err(_) if given.config.is_none() && !path.exists() => None,
                Err(e) => {
                    return Err(SettingsError(format!(
                        "{}: cannot read the client configuration: {e}",
                        path.display()
                    )));
                }
            },
        };
        let file = raw.as_ref().map(|(path, text)| (*path, text.as_str()));
        Settings::combine_configured(given, environment, file)
    }

    /// Builds the TLS configuration, loading the CA certificates that it needs.
    ///
    /// # Errors
    /// Fails if no usable CA certificate is found.
    pub fn trust(&self) -> Result<TlsConnector, SettingsError> {
        TlsConnector::new(&self.tls).map_err(SettingsError)
    }

    /// Like [`Settings::resolve`], but takes the path and contents of the client configuration file.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn combine(
        given: &ExplicitSettings,
        environment: &Environment,
        file: Option<(&Path, &str)>,
    ) -> Result<Settings, SettingsError> {
        Settings::combine_configured(given, environment, file).map(|(settings, _)| settings)
    }

    fn combine_configured(
        given: &ExplicitSettings,
        environment: &Environment,
        file: Option<(&Path, &str)>,
    ) -> Result<(Settings, Configured), SettingsError> {
        let (mut raw, mut file_tls) = (RawClientConfig::default(), None);
        if let Some((path, text)) = file {
            raw = toml::from_str(text).map_err(|e| SettingsError(toml_error(text, path, &e).to_string()))?;
            for server in &mut raw.servers {
                *server =
                    server_address(server).map_err(|e| SettingsError(format!("{}: servers: {e}", path.display())))?;
            }
            let base_dir = path.parent().unwrap_or(Path::new(""));
            let resolve_path = |file: PathBuf| match file.strip_prefix("~") {
                Ok(relative) => environment.home.as_deref().unwrap_or(base_dir).join(relative),
                Err(_) => base_dir.join(file),
            };
            raw.key_file = raw.key_file.map(resolve_path);
            let verify = raw.tls.as_deref().map(TlsMode::parse).transpose();
            let verify = verify.map_err(|e| SettingsError(format!("{}: tls: {e}", path.display())))?;
            file_tls = verify.map(|verify| match verify {
                TlsMode::Authorities(file) => TlsMode::Authorities(resolve_path(file)),
                verify => verify,
            });
        }
        let mut from_environment = Vec::new();
        let listed = environment.servers.as_deref().unwrap_or_default();
        for server in listed.split([',', ' ', '\t', '\r', '\n']).filter(|word| !word.is_empty()) {
            from_environment.push(server_address(server).map_err(|e| SettingsError(format!("SYNCNET_SERVERS: {e}")))?);
        }
        let local = LOCAL_SERVERS.map(str::to_string).to_vec();
        let explicit = !given.servers.is_empty();
        let servers_in_environment = !from_environment.is_empty();
        let named = [given.servers.clone(), from_environment, raw.servers];
        let named = named.into_iter().find(|servers| !servers.is_empty());
        let (is_local, servers) = (named.is_none(), named.unwrap_or(local));
        let named = given.user.clone().or_else(|| environment.user.clone()).or(raw.user);
        let token = environment.token.as_ref().map(|token| {
            let invalid = || {
                "SYNCNET_TOKEN is not a valid token: tokens start with syncnet_ and are created by `syncnet \
                     token new`"
                    .to_string()
            };
            KeySecret::from_token(&token.0).ok_or_else(|| SettingsError(invalid()))
        });
        let state = environment.state_home.as_ref();
        let tls = environment.tls.as_deref().filter(|_| given.tls.is_none()).map(TlsMode::parse).transpose();
        let tls = tls.map_err(|e| SettingsError(format!("SYNCNET_TLS: {e}")))?;
        let tls = given.tls.clone().or(tls).or(file_tls);
        let key_file = environment.key_file.clone().or(raw.key_file);
        let configured = Configured { tls: tls.is_some(), key_file: key_file.is_some(), servers_in_environment };
        let settings = Settings {
            servers,
            explicit,
            is_local,
            only: given.only,
            is_guess: named.is_none(),
            user: named.or_else(|| environment.login.clone()),
            token: token.transpose()?,
            key_file: key_file.or_else(|| state.map(|home| home.join("syncnet/key"))),
            tls: tls.unwrap_or_default(),
        };
        Ok((settings, configured))
    }
}

/// Validates a server address as the user gives it, `HOST[:PORT]`, and returns it as `host:port`.
pub(crate) fn server_address(text: &str) -> Result<String, String> {
    let is_ipv6 = |host: &str| host.parse::<Ipv6Addr>().is_ok();
    let is_port = |text: &str| text.parse::<u16>().is_ok_and(|port| port >= 1024);
    // `::1:8000` is a valid IPv6 address, but not what the user means.
    let lacks_brackets = text.rsplit_once(':').is_some_and(|(host, port)| is_ipv6(host) && is_port(port));
    // A number is a port without a host, although resolvers would take it for an IPv4 address.
    let is_name = text.chars().all(|c| c.is_alphanumeric() || ".-_".contains(c)) && !text.chars().all(char::is_numeric);
    if is_ipv6(text) && !lacks_brackets {
        Ok(format!("[{text}]:{DEFAULT_PORT}"))
    } else if is_name || strip_brackets(text).is_some_and(is_ipv6) {
        Ok(format!("{text}:{DEFAULT_PORT}"))
    } else {
        host_port(text).map(|_| text.to_string())
    }
}

/// Validates and splits `host:port`. An IPv6 address must be in brackets.
///
/// # Errors
/// Returns a message that quotes the input and shows the expected form.
pub fn host_port(text: &str) -> Result<(&str, u16), String> {
    let invalid = || {
        let advice = match text.rsplit_once(':') {
            _ if text.contains("://") => "; omit the scheme and path",
            _ if text.contains([',', ' ']) => "; specify each address separately",
            Some((host, _)) if host.parse::<Ipv6Addr>().is_ok() => "; put the IPv6 address in brackets",
            _ => "",
        };
        format!("{text:?} is not HOST:PORT, such as 127.0.0.1:8000{advice}")
    };
    let (host, Some(port)) = split_port(text) else { return Err(invalid()) };
    let host = match strip_brackets(host) {
        Some(host) => host,
        None if host.contains(':') => return Err(invalid()),
        None => host,
    };
    let clean = !host.is_empty() && !host.chars().any(|c| c.is_whitespace() || c.is_control());
    match port.parse() {
        Ok(port) if port != 0 && clean => Ok((host, port)),
        _ => Err(invalid()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config;

    fn environment() -> Environment {
        Environment {
            servers: Some("env:1, env:2".to_string()),
            user: Some("env".to_string()),
            key_file: Some("env-key".into()),
            token: None,
            tls: Some("system".to_string()),
            config_home: Some("/c".into()),
            state_home: Some("/s".into()),
            home: Some("/h".into()),
            login: Some("login".to_string()),
        }
    }

    const FILE: &str = "servers = [\"file:1\"]\nuser = \"file\"\nkey_file = \"key\"\ntls = \"ca.crt\"\n";

    fn combine(given: &ExplicitSettings, environment: &Environment, file: Option<&str>) -> Result<Settings, String> {
        let file = file.map(|text| (Path::new("/c/syncnet/client.toml"), text));
        Settings::combine(given, environment, file).map_err(|e| e.to_string())
    }

    #[test]
    fn precedence_is_command_line_environment_file_defaults() {
        let given = ExplicitSettings {
            servers: vec!["b:2".to_string(), "a:1".to_string()],
            user: Some("given".to_string()),
            only: true,
            tls: Some(TlsMode::Off),
            ..ExplicitSettings::default()
        };
        let all = combine(&given, &environment(), Some(FILE)).unwrap();
        assert_eq!(all.servers, ["b:2", "a:1"]);
        assert_eq!((all.explicit, all.only, all.user.as_deref()), (true, true, Some("given")));
        assert_eq!((all.key_file, all.tls), (Some("env-key".into()), TlsMode::Off));

        let given = ExplicitSettings::default();
        let all = combine(&given, &environment(), Some(FILE)).unwrap();
        assert_eq!(all.tls, TlsMode::System);
        assert_eq!(all.servers, ["env:1", "env:2"]);
        assert_eq!((all.explicit, all.only, all.user.as_deref()), (false, false, Some("env")));

        let mut environment = environment();
        (environment.servers, environment.user, environment.key_file) = (None, None, None);
        environment.tls = None;
        let all = combine(&given, &environment, Some(FILE)).unwrap();
        assert_eq!((all.servers.as_slice(), all.user.as_deref()), (["file:1".to_string()].as_slice(), Some("file")));
        assert_eq!(all.key_file, Some("/c/syncnet/key".into()));
        assert_eq!(all.tls, TlsMode::Authorities("/c/syncnet/ca.crt".into()));
        let all = combine(&given, &environment, Some("key_file = \"~/k\"")).unwrap();
        assert_eq!(all.key_file, Some("/h/k".into()));

        let all = combine(&given, &environment, None).unwrap();
        assert_eq!((all.servers, all.user.as_deref()), (LOCAL_SERVERS.map(String::from).to_vec(), Some("login")));
        assert_eq!((all.key_file, all.tls), (Some("/s/syncnet/key".into()), TlsMode::Off));
        assert_eq!(combine(&given, &Environment::default(), None).unwrap().key_file, None);
    }

    #[test]
    fn the_port_has_a_default() {
        for (text, address) in [
            ("chat.example.org", "chat.example.org:8000"),
            ("10.0.0.1", "10.0.0.1:8000"),
            ("10.0.0.1:9", "10.0.0.1:9"),
            ("::1", "[::1]:8000"),
            ("fd00::1:2", "[fd00::1:2]:8000"),
            ("[fd00::1]", "[fd00::1]:8000"),
        ] {
            let environment = Environment { servers: Some(text.to_string()), ..Environment::default() };
            assert_eq!(combine(&ExplicitSettings::default(), &environment, None).unwrap().servers, [address]);
            let file = format!("servers = [{text:?}]");
            let from_file = combine(&ExplicitSettings::default(), &Environment::default(), Some(&file));
            assert_eq!(from_file.unwrap().servers, [address]);
        }
        for bad in ["", "8000", "::1:8000", "host/", "a,b", "https://host", "[host]", "host:"] {
            assert!(server_address(bad).unwrap_err().contains(&format!("{bad:?}")), "{bad}");
        }
    }

    #[test]
    fn default_servers_match_the_shipped_configuration() {
        let shipped = config::parse(include_str!("../../conf/cluster.toml"), Path::new("cluster.toml")).unwrap();
        let addresses: Vec<String> = shipped.config.servers.iter().map(|s| s.address(s.client_port)).collect();
        assert_eq!(addresses, LOCAL_SERVERS);
    }

    #[test]
    fn errors_name_the_source_of_the_setting() {
        let given = ExplicitSettings::default();
        let error = combine(&given, &environment(), Some("usr = \"x\"")).unwrap_err();
        assert!(error.starts_with("/c/syncnet/client.toml:1: ") && error.contains("did you mean `user`?"), "{error}");
        let error = combine(&given, &environment(), Some("servers = \"host:1\"")).unwrap_err();
        assert!(error.contains("expected a list such as"), "{error}");
        let error = combine(&given, &environment(), Some("servers = [\"host:\"]")).unwrap_err();
        assert!(error.contains("client.toml: servers: \"host:\""), "{error}");
        let bad = Environment { servers: Some("host:".to_string()), ..Environment::default() };
        assert!(combine(&given, &bad, None).unwrap_err().contains("SYNCNET_SERVERS"));
    }

    #[test]
    fn only_an_explicit_configuration_file_must_exist() {
        let dir = tempfile::tempdir().unwrap();
        let environment = Environment { config_home: Some(dir.path().to_path_buf()), ..Environment::default() };
        let mut given = ExplicitSettings::default();
        assert!(Settings::resolve(&given, &environment).is_ok());
        given.config = Some(dir.path().join("mine.toml"));
        assert!(Settings::resolve(&given, &environment).unwrap_err().0.contains("mine.toml"));
        std::fs::create_dir(dir.path().join("syncnet")).unwrap();
        std::fs::write(dir.path().join("syncnet/client.toml"), FILE).unwrap();
        given.config = None;
        assert_eq!(Settings::resolve(&given, &environment).unwrap().servers, ["file:1"]);
    }
}
