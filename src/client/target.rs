//! Decides which cluster a client talks to, how it verifies the servers, and which credential it presents. Each setting
//! comes from the first source that has it: the user's [`Settings`], a remembered login, the cluster configuration on
//! this machine, the defaults.

mod cluster_ids;
mod login;
mod operator;
mod refresh;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

pub(crate) use cluster_ids::ClusterIds;
pub use operator::{ChannelTarget, Operator};
pub(crate) use refresh::RememberedEntry;

use super::core::calls::Options;
use super::key::{self, Key, StoredKey};
use super::local_cluster::LocalCluster;
use super::remembered::{RememberedCluster, StateDirectory, contains};
use super::settings::{Configured, Environment, ExplicitSettings, Settings, SettingsError, host_port};
use crate::config::{self, SYSTEM_CONFIG};
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::util::rng::Rng;

/// The cluster that a client talks to.
#[derive(Clone)]
#[non_exhaustive]
pub struct Target {
    /// The settings, completed from the other sources. `token` is also set if the key file holds a token.
    pub settings: Settings,
    /// Problems that do not stop the client, but that the user should see.
    pub warnings: Vec<String>,
    configured: Configured,
    /// The servers that the user named.
    named: Vec<String>,
    /// Whether `settings.servers` are in the order in which to try them.
    in_order: bool,
    /// The key in the key file, if it exists, or why the file is unusable.
    stored_key: Result<Option<Key>, String>,
    state: Option<StateDirectory>,
    clusters: Vec<RememberedCluster>,
    /// The remembered cluster that this is.
    cluster: Option<RememberedCluster>,
    /// Whether the file of remembered clusters is unusable.
    has_lost_clusters: bool,
}

impl Target {
    /// Finds the cluster for `syncnet` and the library.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn resolve(given: &ExplicitSettings, environment: &Environment) -> Result<Target, SettingsError> {
        Target::resolve_with(given, environment, Path::new(SYSTEM_CONFIG))
    }

    fn resolve_with(
        given: &ExplicitSettings,
        environment: &Environment,
        config: &Path,
    ) -> Result<Target, SettingsError> {
        let mut target = Target::start(given, environment)?;
        target.select_cluster(true);
        if let Err(problem) = target.use_local_cluster(config)
            && target.is_default()
        {
            target.warnings.push(format!("ignoring the cluster configuration: {problem}"));
        }
        target.finish()
    }

    /// Finds the servers for a benchmark. It puts its load only on servers that the user named, or on the default ones.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn for_benchmark(given: &ExplicitSettings, environment: &Environment) -> Result<Target, SettingsError> {
        let mut target = Target::start(&ExplicitSettings { only: true, ..given.clone() }, environment)?;
        target.select_cluster(false);
        target.finish()
    }

    /// Reads the settings and the remembered clusters.
    fn start(given: &ExplicitSettings, environment: &Environment) -> Result<Target, SettingsError> {
        let (settings, configured) = Settings::resolve_configured(given, environment)?;
        let state = StateDirectory::of(environment);
        let loaded = state.as_ref().map_or(Ok(Vec::new()), StateDirectory::load);
        let warning = |error| format!("ignoring the remembered servers and TLS settings: {error}; log in again");
        let mut target = Target {
            warnings: loaded.as_ref().err().map(warning).into_iter().collect(),
            configured,
            named: if settings.is_local { Vec::new() } else { settings.servers.clone() },
            in_order: settings.explicit,
            stored_key: Ok(None),
            state,
            has_lost_clusters: loaded.is_err(),
            clusters: loaded.unwrap_or_default(),
            cluster: None,
            settings,
        };
        target.read_key_file();
        Ok(target)
    }

    fn read_key_file(&mut self) {
        let Some(path) = self.settings.key_file.as_deref().filter(|_| self.settings.token.is_none()) else { return };
        self.stored_key = key::stored(path, self.configured.key_file).map(|stored| match stored? {
            StoredKey::Key(key) => Some(key),
            StoredKey::Token(token) => Some(self.settings.token.insert(token).0),
        });
    }

    /// Returns whether nothing but the defaults says where the cluster is.
    fn is_default(&self) -> bool {
        self.named.is_empty() && self.cluster.is_none()
    }

    /// Returns whether this client's credential is the one that was used with a cluster. A script with its own key file
    /// or token must not follow the user's logins to other clusters.
    fn has_credential_of(&self, cluster: &RememberedCluster) -> bool {
        match &self.settings.token {
            Some(token) => cluster.has_token(&token.0),
            None if self.configured.key_file => self.absolute_key_file().as_ref() == Some(&cluster.key_file),
            None => !cluster.custom_key_file,
        }
    }

    fn absolute_key_file(&self) -> Option<PathBuf> {
        let path = self.settings.key_file.as_ref()?;
        path.canonicalize().or_else(|_| std::path::absolute(path)).ok()
    }

    /// Returns the remembered cluster that has one of the addresses. Several may have it, under different credentials.
    fn find_cluster(&self, addresses: &[String]) -> Option<RememberedCluster> {
        addresses.iter().find_map(|address| {
            let rank = |cluster: &&RememberedCluster| {
                (!self.has_credential_of(cluster), !contains(&cluster.servers, address), cluster.tls == TlsMode::Off)
            };
            self.clusters.iter().filter(|cluster| cluster.has_address(address)).min_by_key(rank).cloned()
        })
    }

    /// Applies the remembered cluster that the named servers belong to, or else the last login.
    fn select_cluster(&mut self, use_last_login: bool) {
        self.cluster = match self.named.is_empty() {
            true => self.clusters.iter().find(|cluster| use_last_login && self.has_credential_of(cluster)).cloned(),
            false => self.find_cluster(&self.named),
        };
        let Some(cluster) = self.cluster.clone() else { return };
        if !self.configured.tls {
            self.settings.tls = cluster.tls;
        }
        if self.named.is_empty() {
            self.set_servers(Vec::new());
        }
        // An address that no server advertises, such as a mapped port, may be the only kind that is reachable from here.
        self.add_fallbacks(cluster.servers.into_iter().filter(|address| !contains(&cluster.advertised, address)));
        self.add_fallbacks(cluster.advertised);
    }

    fn set_servers(&mut self, servers: Vec<String>) {
        (self.settings.servers, self.settings.is_local, self.in_order) = (servers, false, false);
    }

    /// Appends servers in random order, which spreads the clients over them.
    fn add_fallbacks(&mut self, addresses: impl IntoIterator<Item = String>) {
        if self.settings.only && !self.named.is_empty() {
            return;
        }
        let servers = &mut self.settings.servers;
        let mut added: Vec<String> = addresses.into_iter().filter(|address| !contains(servers, address)).collect();
        let mut rng = Rng::new(getrandom::u64().unwrap_or(0));
        if !std::mem::replace(&mut self.in_order, true) {
            rng.shuffle(servers);
        }
        rng.shuffle(&mut added);
        servers.append(&mut added);
    }

    fn is_at(&self, local: &LocalCluster) -> bool {
        let is_named =
            self.named.is_empty() || self.named.iter().any(|address| local.inner_address_of(address).is_some());
        is_named && self.cluster.as_ref().is_none_or(|cluster| local.is(cluster))
    }

    /// Takes the servers and the pin from this machine's configuration. They also replace a remembered pin, so that the
    /// users of a server need not log in again after its key or its addresses have changed.
    fn use_local_cluster(&mut self, config: &Path) -> Result<(), String> {
        if self.cluster.as_ref().is_some_and(|cluster| matches!(cluster.tls, TlsMode::System | TlsMode::Authorities(_)))
        {
            return Ok(());
        }
        let local = LocalCluster::read(config, false).map_err(|error| error.to_string())?;
        let Some(local) = local.filter(|local| self.is_at(local)) else { return Ok(()) };
        if !self.configured.tls {
            self.settings.tls = local.tls()?;
        }
        if self.named.is_empty() {
            self.set_servers(local.inner_addresses());
        }
        Ok(())
    }

    /// Selects the key, and makes sure that TLS was not lost with the remembered clusters.
    fn finish(mut self) -> Result<Target, SettingsError> {
        if let Some(path) = self.cluster_key_file().filter(|path| Some(path) != self.settings.key_file.as_ref()) {
            self.settings.key_file = Some(path);
            self.read_key_file();
        }
        let may_be_downgraded = self.has_lost_clusters && !self.configured.tls && self.settings.tls == TlsMode::Off;
        if may_be_downgraded && !self.named.iter().all(|address| is_loopback(address)) {
            let cause = self.warnings.join("; ");
            return Err(SettingsError(format!("{cause}, and specify --tls (--tls off connects without encryption)")));
        }
        Ok(self)
    }

    /// Returns the remembered cluster, unless its login used TLS and the user has turned that off.
    fn logged_in_cluster(&self) -> Option<&RememberedCluster> {
        self.cluster.as_ref().filter(|cluster| cluster.tls == TlsMode::Off || self.settings.tls != TlsMode::Off)
    }

    /// Returns the key file for this cluster, unless the user chose the credential. A key is a bearer secret, so one that
    /// is logged in over TLS is presented only to servers that pass the same verification.
    fn cluster_key_file(&self) -> Option<PathBuf> {
        let state = self.state.as_ref().filter(|_| !self.configured.key_file && self.settings.token.is_none())?;
        let is_own = |cluster: &&RememberedCluster| !cluster.custom_key_file;
        if let Some(cluster) = self.logged_in_cluster().filter(is_own) {
            return Some(cluster.key_file.clone());
        }
        let mut verified = self.clusters.iter().filter(is_own).filter(|cluster| cluster.tls != TlsMode::Off);
        // The same pin at another address is a tunnel, or a server that has moved. A CA may vouch for many clusters.
        let has_same_pin =
            |cluster: &&RememberedCluster| matches!(cluster.tls, TlsMode::Key(_)) && cluster.tls == self.settings.tls;
        if let Some(cluster) = verified.clone().find(has_same_pin) {
            return Some(cluster.key_file.clone());
        }
        verified.any(|cluster| cluster.key_file == state.file("key")).then(|| state.file("key-guest"))
    }

    /// Builds the TLS configuration.
    ///
    /// # Errors
    /// Fails if no usable CA certificate is found.
    pub fn trust(&self) -> Result<TlsConnector, SettingsError> {
        self.settings.trust()
    }

    /// Returns the token or the stored key, without creating one.
    ///
    /// # Errors
    /// Fails if the key file exists but holds neither.
    pub fn existing_key(&self) -> Result<Option<Key>, SettingsError> {
        match self.settings.token {
            Some(token) => Ok(Some(token.0)),
            None => self.stored_key.clone().map_err(SettingsError),
        }
    }

    /// Like [`Target::existing_key`], but creates a missing key. If it cannot be saved, returns a temporary key and a
    /// warning.
    ///
    /// # Errors
    /// Fails if the key file exists but is unusable.
    pub fn key(&self) -> Result<(Key, Option<String>), SettingsError> {
        Ok(self.existing_key()?.map_or_else(|| key::load(self.settings.key_file.as_deref()), |key| (key, None)))
    }

    /// Returns the options for a client of this cluster that authenticates with `key`.
    #[must_use]
    pub fn options(&self, key: Key, program: &str) -> Options {
        Options {
            servers: self.settings.servers.clone(),
            in_order: self.in_order,
            only: self.settings.only,
            name: self.settings.user.clone().unwrap_or_default(),
            is_guess: self.settings.is_guess,
            key,
            shows_key: true,
            secret: key::session_secret(),
            agent: format!("{program} {}", env!("CARGO_PKG_VERSION")),
        }
    }
}

fn is_loopback(address: &str) -> bool {
    host_port(address).is_ok_and(|(host, _)| config::is_loopback(host))
}
