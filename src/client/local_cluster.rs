//! The cluster whose configuration is on this machine. The configuration and the certificate are readable by every user;
//! the secret is not.

use std::fs::File;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::Path;

use super::key::Key;
use super::remembered::{RememberedCluster, contains};
use crate::config::{self, ConfigError, ParsedConfig, Secret, ServerConfig};
use crate::protocol::wire::auth::operator_key;
use crate::tls::pin::Pin;
use crate::tls::trust::{TlsMode, is_from_public_ca, pins_in};

pub(super) struct LocalCluster(ParsedConfig);

impl LocalCluster {
    /// Reads a configuration. Unless it is required, it is left out if it is missing, or if this user may not read it
    /// or its certificate.
    pub fn read(path: &Path, is_required: bool) -> Result<Option<LocalCluster>, ConfigError> {
        if !is_required && (!path.exists() || is_denied(path)) {
            return Ok(None);
        }
        let parsed = config::read(path)?;
        let is_closed = parsed.config.tls.files.as_ref().is_some_and(|files| is_denied(&files.certificate));
        Ok((is_required || !is_closed).then_some(LocalCluster(parsed)))
    }

    /// Returns the addresses that the servers have among themselves. Their public addresses may be unreachable from here.
    /// If the servers accept only local clients, returns the loopback addresses of those on this machine instead.
    pub fn inner_addresses(&self) -> Vec<String> {
        let config = &self.0.config;
        config::loopback_addresses(config).unwrap_or_else(|| config.servers.iter().map(inner_address).collect())
    }

    /// Returns the inner addresses, except for the servers that only a public CA can vouch for, which has certified only their
    /// public addresses. This machine's pin verifies the others.
    pub fn verifiable_addresses(&self) -> Vec<String> {
        let (servers, inner) = (&self.0.config.servers, self.inner_addresses());
        let public: Vec<_> = servers.iter().map(ServerConfig::public_client_address).collect();
        if public == self.member_addresses() || self.is_certified_for(&inner) || !self.is_certified_for(&public) {
            return inner;
        }
        let choose = |(server, public)| {
            if self.is_certified_for(std::slice::from_ref(&public)) { inner_address(server) } else { public }
        };
        servers.iter().zip(public).map(choose).collect()
    }

    /// Returns the inner addresses of all servers, even if they accept only local clients.
    pub fn member_addresses(&self) -> Vec<String> {
        self.0.config.servers.iter().map(inner_address).collect()
    }

    /// Returns the inner address of the server that has this inner or public address.
    pub fn inner_address_of(&self, address: &str) -> Option<String> {
        let is_match =
            |server: &&ServerConfig| contains(&[inner_address(server), server.public_client_address()], address);
        self.0.config.servers.iter().find(is_match).map(inner_address)
    }

    /// Returns whether a remembered cluster is this one.
    pub fn is(&self, cluster: &RememberedCluster) -> bool {
        let is_ours = |address: &String| self.inner_address_of(address).is_some();
        let advertises_ours = !cluster.advertised.is_empty() && cluster.advertised.iter().all(is_ours);
        let has_our_pin = || matches!(self.pins(), Ok(Some((pin, _))) if cluster.is_pinned_by(&TlsMode::Key(pin)));
        let claims_ours = cluster.servers.iter().any(is_ours) || advertises_ours;
        (cluster.verified.iter().any(is_ours) || (claims_ours && (!cluster.is_checked || has_our_pin())))
            && (cluster.tls == TlsMode::Off || self.0.config.tls.files.is_some())
    }

    /// Returns every address of the servers.
    pub fn all_addresses(&self) -> Vec<String> {
        let public = self.0.config.servers.iter().map(ServerConfig::public_client_address);
        public.chain(self.member_addresses()).chain(self.inner_addresses()).collect()
    }

    /// Returns the pin of the servers' certificate, if they have one, and that of their next key.
    pub fn pins(&self) -> Result<Option<(Pin, Option<Pin>)>, String> {
        self.0.config.tls.files.as_ref().map(|files| pins_in(&files.certificate)).transpose()
    }

    /// Returns whether `--tls system` verifies the other servers at their [addresses](Self::verifiable_addresses), judging by
    /// this machine's certificate.
    pub fn has_public_ca(&self) -> bool {
        let inner = self.inner_addresses();
        self.is_certified_for(&inner) || self.verifiable_addresses() != inner
    }

    /// Returns whether a public CA has issued this machine's certificate for one of the addresses.
    fn is_certified_for(&self, addresses: &[String]) -> bool {
        let files = self.0.config.tls.files.as_ref();
        files.is_some_and(|files| is_from_public_ca(&files.certificate, addresses.iter().map(String::as_str)))
    }

    /// Derives the operator key. Returns `None` if this user may not read the secret.
    pub fn operator_key(&self) -> Result<Option<Key>, ConfigError> {
        let secrets = match &self.0.secret_file {
            Some(file) if is_denied(file) => return Ok(None),
            Some(file) => config::load_secrets(file)?,
            None => Vec::new(),
        };
        Ok(Some(operator_key(&self.0.config.name, secrets.first())))
    }

    pub fn own_listener(&self) -> Option<(String, SocketAddr)> {
        config::own_listener(&self.0.config)
    }

    pub fn name(&self) -> &str {
        &self.0.config.name
    }

    /// Loads the secrets. Returns none if the configuration has no `secret_file`.
    pub fn secrets(&self) -> Result<Vec<Secret>, ConfigError> {
        self.0.secret_file.as_deref().map_or(Ok(Vec::new()), config::load_secrets)
    }

    /// Checks the token file, if this user may read it. No server would start with a broken one.
    pub fn check_tokens(&self) -> Result<(), ConfigError> {
        let readable = self.0.token_file.as_deref().filter(|file| !is_denied(file));
        readable.map_or(Ok(()), |file| config::load_tokens(file).map(drop))
    }
}

fn inner_address(server: &ServerConfig) -> String {
    server.address(server.client_port)
}

fn is_denied(path: &Path) -> bool {
    // Opening a pipe would consume it.
    let opened = path.metadata().and_then(|file| if file.is_file() { File::open(path).map(drop) } else { Ok(()) });
    opened.is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)
}
