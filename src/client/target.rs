//! Decides which cluster a client talks to, how it verifies the servers, and which credential it presents. Each setting
//! comes from the first source that has it: the user's [`Settings`], a remembered login, the cluster configuration on
//! this machine, the defaults.

mod cluster_ids;
mod credential;
mod login;
mod login_key;
mod logins;
mod operator;
mod refresh;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) use cluster_ids::ClusterIds;
pub(crate) use login::Login;
pub(crate) use login_key::LoginKey;
pub(crate) use logins::Logins;
pub use operator::{ChannelTarget, Operator};
pub(crate) use refresh::RememberedEntry;

use super::core::calls::Options;
use super::key::{self, Key, StoredKey};
use super::local_cluster::LocalCluster;
use super::remembered::{RememberedCluster, StateDirectory, contains};
use super::settings::{Configured, Environment, ExplicitSettings, Settings, SettingsError, host_port};
use crate::config::{self, SYSTEM_CONFIG};
use crate::tls::pin::Pin;
use crate::tls::trust::{ClusterIdentity, OperatorSecrets, TlsConnector, TlsMode};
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
    purpose: Purpose,
    /// Whether the command has both `-s` and `--tls`.
    is_explicit: bool,
    /// The key file that the user chose, as an absolute path.
    chosen_key_file: Option<PathBuf>,
    /// The remembered cluster whose credential is presented.
    owner: Option<RememberedCluster>,
    /// Why the chosen credential must not go to these servers.
    refusal: Option<String>,
    /// What servers must prove in addition to `settings.tls`.
    required_identity: Option<ClusterIdentity>,
    /// The pinned key and the next one, if they come from the cluster configuration.
    local_pins: Option<(Pin, Option<Pin>)>,
    /// Whether the certificate in that configuration is from a public CA, so that the other servers may have other keys.
    has_public_ca: bool,
    operator: Option<Arc<OperatorSecrets>>,
    /// The cluster configuration that `syncnetctl` has taken the servers from, unless it is the installed one.
    config_file: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Command,
    /// Sends a password.
    Login,
    /// Registers with an invitation code at servers that the user chose.
    InvitationCode,
    /// Registers at servers that the author of a link chose.
    InvitationLink,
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
        Target::start(given, environment)?.locate(config).finish()
    }

    /// Completes the servers and their verification.
    fn locate(mut self, config: &Path) -> Target {
        self.select_cluster(true);
        if let Err(problem) = self.use_local_cluster(config)
            && self.is_default()
        {
            self.warnings.push(format!("ignoring the cluster configuration: {problem}"));
        }
        self
    }

    /// Finds the servers that the user named, or else the default ones. It ignores the last login.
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
            purpose: Purpose::Command,
            is_explicit: settings.explicit && given.tls.is_some(),
            chosen_key_file: settings.key_file.as_deref().filter(|_| configured.key_file).and_then(absolute),
            owner: None,
            refusal: None,
            required_identity: None,
            local_pins: None,
            has_public_ca: false,
            operator: None,
            config_file: None,
            settings,
        };
        target.read_key_file();
        let empty_token = Environment::empty_token_warning().filter(|_| target.settings.token.is_none());
        target.warnings.extend(empty_token.map(str::to_string));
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
            None if self.configured.key_file => self.chosen_key_file.as_ref() == Some(&cluster.key_file),
            None => !cluster.custom_key_file,
        }
    }

    /// Returns whether the servers are verified as they were at the login to this cluster.
    fn has_tls_of(&self, cluster: &RememberedCluster) -> bool {
        let tls = self.state.as_ref().and_then(|state| state.remembered_tls(&self.settings.tls, false).ok());
        tls.as_ref() == Some(&cluster.tls) || cluster.is_pinned_by(&self.settings.tls)
    }

    /// Returns whether naming the address means this cluster. An entry that has no record of that keeps working with its own
    /// credential.
    fn is_verified(&self, cluster: &RememberedCluster, address: &str) -> bool {
        let is_assumed = !cluster.is_checked && self.purpose == Purpose::Command && self.has_credential_of(cluster);
        cluster.has_verified(address) || (is_assumed && cluster.has_address(address))
    }

    /// Returns the remembered cluster that has one of the addresses. Several may have it, under different credentials.
    fn find_cluster(&self, addresses: &[String]) -> Option<RememberedCluster> {
        addresses.iter().find_map(|address| {
            let has_other_pin = |it: &RememberedCluster| {
                matches!((&it.tls, &self.settings.tls), (TlsMode::Key(_), TlsMode::Key(_))) && !self.has_tls_of(it)
            };
            // Two logins to one cluster may have reached different servers.
            let is_verified = |it: &RememberedCluster| {
                let is_same = |other: &&RememberedCluster| (&other.tls, &other.id) == (&it.tls, &it.id);
                self.clusters.iter().filter(is_same).any(|other| self.is_verified(other, address))
            };
            let rank = |it: &&RememberedCluster| {
                let is_own = self.has_credential_of(it);
                (
                    has_other_pin(it),
                    !is_verified(it),
                    !is_own,
                    !it.has_verified(address),
                    !contains(&it.servers, address),
                    it.tls == TlsMode::Off,
                )
            };
            let found =
                self.clusters.iter().filter(|it| it.has_address(address) && (is_verified(it) || !has_other_pin(it)));
            found.min_by_key(rank).cloned()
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
            self.settings.tls = cluster.tls.clone();
        }
        if self.named.is_empty() {
            self.set_servers(Vec::new());
        } else if !self.named.iter().any(|address| self.is_verified(&cluster, address)) {
            // The user may mean another cluster, whose address this one has claimed.
            return;
        }
        // Only the login's verification keeps out the other clusters whose addresses this one may have listed.
        if !self.has_tls_of(&cluster) && cluster.is_checked {
            let count = cluster.verified.len().max(1);
            return self.add_fallbacks(cluster.verified.into_iter().chain(cluster.servers).take(count));
        }
        // An address that no server advertises, such as a mapped port, may be the only kind that is reachable from here.
        self.add_fallbacks(cluster.servers.into_iter().filter(|address| !contains(&cluster.advertised, address)));
        self.add_fallbacks(cluster.advertised);
        self.add_fallbacks(cluster.former);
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
        let is_claimed = |cluster| !self.named.is_empty() && !self.named.iter().any(|it| self.is_verified(cluster, it));
        is_named && self.cluster.as_ref().is_none_or(|cluster| local.is(cluster) || is_claimed(cluster))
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
        self.cluster.take_if(|cluster| !local.is(cluster));
        if !self.configured.tls {
            (self.local_pins, self.has_public_ca) = (local.pins()?, local.has_public_ca());
            self.settings.tls = match self.local_pins {
                // A login outlasts the key.
                Some(_) if self.has_public_ca && self.purpose != Purpose::Command => TlsMode::System,
                Some((pin, _)) => TlsMode::Key(pin),
                None => TlsMode::Off,
            };
        }
        if self.named.is_empty() {
            self.set_servers(local.verifiable_addresses());
        }
        Ok(())
    }

    /// Selects the key, and makes sure that TLS was not lost with the remembered clusters.
    fn finish(mut self) -> Result<Target, SettingsError> {
        self.select_credential();
        let may_be_downgraded = self.has_lost_clusters && !self.configured.tls && self.settings.tls == TlsMode::Off;
        if may_be_downgraded && !self.named.iter().all(|address| is_loopback(address)) {
            let cause = self.warnings.join("; ");
            return Err(SettingsError(format!("{cause}, and specify --tls (--tls off connects without encryption)")));
        }
        Ok(self)
    }

    /// Says where the servers' addresses came from, and what to do if none responds.
    pub(crate) fn advice_if_unreachable(&self) -> String {
        let check = "check that a server runs there, and that the port is its client port (8000 by default)";
        match &self.cluster {
            _ if self.settings.explicit => format!("the address comes from -s; {check}"),
            _ if self.configured.servers_in_environment => format!("the addresses come from SYNCNET_SERVERS; {check}"),
            _ if !self.named.is_empty() => format!("the addresses come from client.toml; {check}"),
            Some(cluster) => format!(
                "the addresses come from your login to {}; start its servers or, if they have moved, run \
                 `syncnet login -s HOST:PORT{}`",
                cluster.title(),
                if cluster.tls == TlsMode::Off { "" } else { " --tls MODE" }
            ),
            None if self.settings.is_local => {
                "by default, ports 8000 to 8002 of this machine are used; start those servers, name another with \
                 -s HOST:PORT, or start a trial cluster with `syncnetctl demo`"
                    .to_string()
            }
            None if let Some(file) = &self.config_file => {
                format!(
                    "the addresses come from {}; start its servers, or name others with -s HOST:PORT",
                    file.display()
                )
            }
            None => {
                format!("the addresses come from {SYSTEM_CONFIG}; check `systemctl status syncnetd` on the servers")
            }
        }
    }

    /// Fails if the chosen token or key file belongs to another cluster.
    pub(crate) fn check_credential(&self) -> Result<(), SettingsError> {
        self.refusal.clone().map_or(Ok(()), |text| Err(SettingsError(text)))
    }

    /// Builds the TLS configuration.
    ///
    /// # Errors
    /// Fails if no usable CA certificate is found, or if the credential belongs to another cluster.
    pub fn trust(&self) -> Result<TlsConnector, SettingsError> {
        self.check_credential()?;
        let connector =
            TlsConnector::restricted_to((&self.settings.tls, self.has_public_ca), self.required_identity.as_ref());
        let mut connector = connector.map_err(SettingsError)?;
        let remembered = self.clusters.iter().filter_map(RememberedCluster::rotation);
        for (current, next) in remembered.chain(self.local_pins.and_then(|(current, next)| Some((current, next?)))) {
            connector.add_next_pin(current, next);
        }
        connector.operator.clone_from(&self.operator);
        Ok(connector)
    }

    /// Returns the token or the stored key, without creating one.
    ///
    /// # Errors
    /// Fails if the key file exists but holds neither, or if the credential belongs to another cluster.
    pub fn existing_key(&self) -> Result<Option<Key>, SettingsError> {
        self.check_credential()?;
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

    /// Like [`Target::key`], but prefers the key of a service to a temporary one, unless the user chose the key file.
    pub(crate) fn lasting_key(&self) -> Result<(Key, Option<String>), SettingsError> {
        let (key, warning) = self.key()?;
        let of_service = (warning.is_some() && !self.configured.key_file).then(key::of_service).flatten();
        Ok(of_service.map_or((key, warning), |key| (key, None)))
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

fn absolute(path: &Path) -> Option<PathBuf> {
    path.canonicalize().or_else(|_| std::path::absolute(path)).ok()
}

fn is_loopback(address: &str) -> bool {
    host_port(address).is_ok_and(|(host, _)| config::is_loopback(host))
}
