//! Configures and connects a [`Client`].

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::client::Client;
use super::connection::Connector;
use super::error::Error;
use crate::client::settings::{Environment, ExplicitSettings, server_address};
use crate::client::target::Target;
use crate::model::{KeySecret, SecretString};
use crate::tls::trust::TlsMode;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

/// Settings for a [`Client`].
///
/// Settings that are not set here are read from the same sources that `syncnet` uses: the `SYNCNET_*` environment
/// variables, then `~/.config/syncnet/client.toml`, then what `syncnet login` has remembered. With no settings at
/// all, the client connects as the current user to the cluster on this machine.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ClientBuilder {
    servers: Vec<String>,
    name: Option<String>,
    token: Option<SecretString>,
    key_file: Option<PathBuf>,
    tls: Option<String>,
    timeout: Option<Duration>,
}

impl Client {
    /// Returns a builder with the default settings.
    pub fn builder() -> ClientBuilder {
        ClientBuilder::default()
    }
}

impl ClientBuilder {
    /// Adds a server as `host` or `host:port`; the default port is 8000. The client discovers the other servers once
    /// connected. Still, list all of them so that the client can start even if one is down.
    pub fn server(mut self, address: impl Into<String>) -> Self {
        self.servers.push(address.into());
        self
    }

    /// Sets the name to post under. Defaults to the account name or, for a guest, the OS login name.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Authenticates with a token from `syncnet token new` instead of the key file.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(SecretString(token.into()));
        self
    }

    /// Sets the path of the key file that identifies this client. The file is created if it does not exist.
    pub fn key_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.key_file = Some(path.into());
        self
    }

    /// Sets how servers are verified, as `syncnet --tls` does: `system`, the path of a CA certificate, a
    /// `sha256:HEX` pin, or `off`.
    pub fn tls(mut self, trust: impl Into<String>) -> Self {
        self.tls = Some(trust.into());
        self
    }

    /// Sets how long a call may take, including failover. The default is 60 seconds.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Connects to a server and, if there is a token, verifies it.
    ///
    /// # Errors
    /// [`Error::Config`] for an invalid setting, [`Error::Unreachable`] if no trusted server responds in time, and
    /// [`Error::Rejected`] for an unknown, expired or revoked token.
    pub fn connect(self) -> Result<Client, Error> {
        let timeout = self.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let target = self.target()?;
        target.warnings.iter().for_each(|warning| log::warn!("{warning}"));
        let trust = target.trust().map_err(|error| Error::Config(error.0))?;
        let key = match target.key().map_err(|error| Error::Config(error.0))? {
            (key, None) => key,
            // Do not fall back to a temporary key. Idempotency keys are scoped to the client key, so deduplication
            // would not work across restarts.
            (_, Some(problem)) => return Err(Error::Config(format!("{problem}; set a key file or a token"))),
        };
        let options = target.options(key, "syncnet library");
        let login = target.remembered_entry().map(|entry| Arc::new(Mutex::new(entry)));
        Client::connect(Connector { options, trust, timeout, login }, target.settings.token.is_some())
    }

    fn target(self) -> Result<Target, Error> {
        let servers: Result<_, _> = self.servers.iter().map(|server| server_address(server)).collect();
        let servers = servers.map_err(|error| Error::Config(format!("invalid server: {error}")))?;
        if self.token.as_ref().is_some_and(|token| KeySecret::from_token(&token.0).is_none()) {
            return Err(Error::Config("invalid token: create one with `syncnet token new`".to_string()));
        }
        let tls = self.tls.as_deref().map(TlsMode::parse).transpose();
        let tls = tls.map_err(|error| Error::Config(format!("invalid TLS setting: {error}")))?;
        let mut environment = Environment::from_process();
        if self.token.is_some() || self.key_file.is_some() {
            (environment.token, environment.key_file) = (self.token, self.key_file);
        }
        let explicit = ExplicitSettings { servers, user: self.name, tls, ..ExplicitSettings::default() };
        Target::resolve(&explicit, &environment).map_err(|error| Error::Config(error.0))
    }
}
