//! What a login adds to the remembered clusters.

use std::io;

use super::{Target, is_loopback};
use crate::client::key::Key;
use crate::client::remembered::{RememberedCluster, StateDirectory, contains};
use crate::client::settings::{Environment, ExplicitSettings, SettingsError, host_port};
use crate::limits;
use crate::tls::trust::TlsMode;

impl Target {
    /// Finds the cluster of an invitation link, whose servers are in `given`. Anybody can write a link that names the
    /// address of a remembered cluster, so a link gets no remembered key and cannot turn TLS off.
    pub(crate) fn for_invitation(
        mut given: ExplicitSettings,
        tls: Option<TlsMode>,
        environment: &Environment,
    ) -> Result<Target, SettingsError> {
        given.tls = given.tls.or(tls.filter(|tls| *tls != TlsMode::Off));
        let mut target = Target::resolve(&given, environment)?;
        target.cluster = None;
        target.set_servers(given.servers);
        Ok(target)
    }

    /// Selects the key for a login to a cluster that is not remembered yet. The default key serves only if that gives no
    /// other cluster access to this one. Returns whether it selected a new file, which is useless if the login fails.
    pub(crate) fn select_login_key(&mut self) -> bool {
        let is_remembered = self.logged_in_cluster().is_some_and(|cluster| self.has_credential_of(cluster));
        let is_chosen = self.configured.key_file || self.settings.token.is_some();
        let Some(state) = self.state.as_ref().filter(|_| !is_chosen && !is_remembered) else { return false };
        let default = state.file("key");
        let is_taken = self.clusters.iter().any(|cluster| cluster.key_file == default);
        // An existing key may have been presented to any server, and without encryption.
        let is_new = is_taken || (self.settings.tls != TlsMode::Off && default.exists());
        let own = || state.file(&format!("key-{:016x}", getrandom::u64().unwrap_or(0)));
        self.settings.key_file = Some(if is_new { own() } else { default });
        self.stored_key = Ok(None);
        self.read_key_file();
        is_new
    }

    /// Remembers a login through the server at `address` as the most recent one. An error is a warning for the user.
    pub(crate) fn remember_login(&self, address: &str, mut advertised: Vec<String>) -> Result<(), String> {
        let is_replaced = |cluster: &RememberedCluster| {
            self.has_credential_of(cluster) && (self.cluster.as_ref() == Some(cluster) || cluster.has_address(address))
        };
        // The loopback addresses of another machine mean something else here.
        advertised.retain(|other| host_port(other).is_ok() && (is_loopback(address) || !is_loopback(other)));
        advertised.truncate(limits::SERVERS_MAX);
        let previous = self.clusters.iter().find(|cluster| is_replaced(cluster));
        let mut servers = match (&self.named, &self.cluster) {
            (named, _) if !named.is_empty() => named.clone(),
            // Forget the addresses that the servers used to advertise.
            (_, Some(old)) => old.servers.iter().filter(|server| !contains(&old.advertised, server)).cloned().collect(),
            (_, None) if self.settings.is_local => Vec::new(),
            (_, None) => self.settings.servers.clone(),
        };
        // An invitation link or a server can list any address. Those of another cluster stay with that cluster.
        let others = || self.clusters.iter().filter(|cluster| !is_replaced(cluster));
        for addresses in [&mut servers, &mut advertised] {
            addresses
                .retain(|address| !others().any(|other| self.has_credential_of(other) && other.has_address(address)));
        }
        if !contains(&servers, address) {
            servers.push(address.to_string());
        }
        let key_file = if self.configured.key_file { self.absolute_key_file() } else { self.settings.key_file.clone() };
        let saved = self.save(|state| {
            let cluster = RememberedCluster {
                servers,
                advertised,
                id: None,
                tls: state.remembered_tls(&self.settings.tls, true)?,
                key_file: key_file.unwrap_or_default(),
                custom_key_file: self.configured.key_file,
                tokens: previous.map(|previous| previous.tokens.clone()).unwrap_or_default(),
            };
            state.update(|clusters| {
                clusters.retain(|cluster| !is_replaced(cluster));
                clusters.insert(0, cluster);
            })
        });
        saved.map_err(|cause| {
            let key = self.settings.key_file.clone().unwrap_or_default();
            format!(
                "cannot remember this cluster: {cause}; later commands need -s, --tls and SYNCNET_KEY_FILE={}",
                key.display()
            )
        })
    }

    /// Remembers that a new token belongs to this cluster, so that it needs no other setting on this machine. An error is
    /// a warning for the user.
    pub(crate) fn remember_token(&self, token: &Key) -> Result<(), String> {
        let Some(own) = &self.cluster else { return Ok(()) };
        let is_own =
            |cluster: &&mut RememberedCluster| cluster.key_file == own.key_file && cluster.servers == own.servers;
        let add = |clusters: &mut Vec<RememberedCluster>| {
            clusters.iter_mut().filter(is_own).for_each(|cluster| cluster.add_token(token));
        };
        self.save(|state| state.update(add)).map_err(|cause| format!("cannot remember the token's cluster: {cause}"))
    }

    fn save(&self, write: impl FnOnce(&StateDirectory) -> io::Result<()>) -> Result<(), String> {
        let state = self.state.as_ref().ok_or("there is no home directory")?;
        write(state).map_err(|error| format!("{}: {error}", state.clusters_file().display()))
    }

    /// Returns whether the environment or `client.toml` would keep a command without options from using this login.
    pub(crate) fn is_overridden(environment: &Environment) -> bool {
        let Ok(next) = Target::resolve(&ExplicitSettings::default(), environment) else { return false };
        let Some(last) = next.clusters.first().filter(|last| next.has_credential_of(last)) else { return false };
        let tls = next.state.as_ref().and_then(|state| state.remembered_tls(&next.settings.tls, false).ok());
        next.cluster.as_ref() != Some(last) || (next.configured.tls && tls.as_ref() != Some(&last.tls))
    }
}
