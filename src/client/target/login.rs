//! What a login adds to the remembered clusters.

use std::io;
use std::path::Path;

use super::{Purpose, Target, absolute, is_loopback};
use crate::client::invitation::Invitation;
use crate::client::key::{self, Key};
use crate::client::probe;
use crate::client::remembered::{RememberedCluster, StateDirectory, contains, title};
use crate::client::settings::{Environment, ExplicitSettings, SettingsError, host_port};
use crate::config::SYSTEM_CONFIG;
use crate::limits;
use crate::model::KeyPins;
use crate::protocol::wire::auth::key_id;
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::types::ClusterId;

/// What a successful login has found out.
#[derive(Clone, Debug, Default)]
pub(crate) struct Login {
    pub user: String,
    pub cluster: String,
    /// 0 if the server reports none.
    pub id: ClusterId,
    pub pins: Option<KeyPins>,
    /// The address of the server that accepted it.
    pub address: String,
    pub advertised: Vec<String>,
    /// The other addresses at which it is valid.
    pub verified: Vec<String>,
    pub has_new_key: bool,
}

impl Login {
    pub fn title(&self) -> String {
        title(&self.cluster, &self.address)
    }

    /// Tries the login at the other addresses that the link or the server has listed.
    pub fn verify(&mut self, target: &Target, trust: &TlsConnector, key: Key) {
        let mut addresses = [target.settings.servers.clone(), self.usable_addresses()].concat();
        addresses.sort();
        addresses.dedup();
        addresses.retain(|address| *address != self.address && !target.settings.only);
        self.verified = probe::accepting(&addresses, trust, self.id, key);
    }

    fn usable_addresses(&self) -> Vec<String> {
        // The loopback addresses of another machine mean something else here.
        let is_usable = |it: &&String| host_port(it).is_ok() && (is_loopback(&self.address) || !is_loopback(it));
        self.advertised.iter().filter(is_usable).take(limits::SERVERS_MAX).cloned().collect()
    }
}

impl Target {
    /// Finds the cluster to log in to. The parts of an invitation link rank below the options and above all other settings.
    /// Anybody can write a link that names the address of a remembered cluster, so it cannot turn TLS off.
    pub(crate) fn for_login(
        given: &ExplicitSettings,
        invitation: &Invitation,
        environment: &Environment,
    ) -> Result<Target, SettingsError> {
        let mut given = given.clone();
        let mut purpose = if invitation.code.is_empty() { Purpose::Login } else { Purpose::InvitationCode };
        if !invitation.servers.is_empty() {
            purpose = Purpose::InvitationLink;
            given.tls = given.tls.or(invitation.tls.clone().filter(|tls| *tls != TlsMode::Off));
            if given.servers.is_empty() {
                given.servers.clone_from(&invitation.servers);
            }
        }
        let mut target = Target { purpose, ..Target::start(&given, environment)? }.locate(Path::new(SYSTEM_CONFIG));
        if purpose == Purpose::InvitationLink {
            target.cluster = None;
            target.set_servers(given.servers);
        }
        target.finish()
    }

    pub(crate) fn has_chosen_key_file(&self) -> bool {
        self.configured.key_file
    }

    /// Names the cluster for the user, before a server has been reached.
    pub(crate) fn title(&self) -> String {
        match self.cluster.as_ref().filter(|cluster| self.named.iter().all(|address| cluster.has_verified(address))) {
            Some(cluster) => cluster.title(),
            None if self.named.is_empty() => self.settings.servers.join(", "),
            None => self.named.join(", "),
        }
    }

    /// Returns whether a login is to the cluster of this entry, with the same choice of key file.
    fn replaces(&self, login: &Login, cluster: &RememberedCluster) -> bool {
        // A link must not take over a cluster's addresses, even if its author can intercept connections to them.
        let may_replace = self.purpose != Purpose::InvitationLink || self.has_tls_of(cluster);
        let is_there =
            cluster.has_verified(&login.address) || (!cluster.is_checked && cluster.has_address(&login.address));
        // The old file was deleted, and its name now holds the key of this login.
        let is_orphan = login.has_new_key
            && self.settings.key_file.as_deref().and_then(absolute) == absolute(cluster.login_key_file());
        is_orphan
            || (self.has_credential_of(cluster) && (self.owner.as_ref() == Some(cluster) || (may_replace && is_there)))
    }

    /// Returns the default cluster if it is another one than that of this login.
    pub(crate) fn other_default(&self, login: &Login) -> Option<&RememberedCluster> {
        self.clusters.iter().find(|it| self.has_credential_of(it)).filter(|it| !self.replaces(login, it))
    }

    /// Returns the short ids of the keys that a login with the key `current` replaces on this machine.
    pub(crate) fn replaced_key_ids(&self, login: &Login, current: Key) -> Vec<String> {
        let files = self.clusters.iter().filter(|old| self.replaces(login, old)).map(|old| old.login_key_file());
        let keys = files.filter(|file| file.is_file()).filter_map(|file| key::existing(Some(file)));
        keys.filter(|key| *key != current).map(|key| key_id(&key).short()).collect()
    }

    /// Returns the entry for a login, with only its addresses filled in.
    fn addresses_of(&self, login: &Login) -> RememberedCluster {
        let servers = match (&self.named, &self.cluster) {
            (named, _) if !named.is_empty() => named.clone(),
            // Forget the addresses that the servers used to advertise.
            (_, Some(old)) => old.servers.iter().filter(|server| !contains(&old.advertised, server)).cloned().collect(),
            (_, None) if self.settings.is_local => Vec::new(),
            (_, None) => self.settings.servers.clone(),
        };
        let mut entry = RememberedCluster { servers, advertised: login.usable_addresses(), ..Default::default() };
        // An invitation link or a server can list any address. Those of another cluster stay with that cluster.
        let is_link = self.purpose == Purpose::InvitationLink;
        let is_other = |it: &&RememberedCluster| {
            !self.replaces(login, it) && if is_link { !self.has_tls_of(it) } else { self.has_credential_of(it) }
        };
        let is_taken = |address: &str| {
            let has_it =
                |it: &RememberedCluster| it.has_verified(address) || (!it.is_checked && it.has_address(address));
            self.clusters.iter().filter(is_other).any(has_it)
        };
        for addresses in [&mut entry.servers, &mut entry.advertised] {
            addresses.retain(|address| contains(&login.verified, address) || !is_taken(address));
        }
        // An address that was only listed must stay under the verification that it was listed with.
        let old = self.cluster.as_ref().filter(|old| self.named.is_empty() && old.is_checked && !self.has_tls_of(old));
        if old.is_some() || (is_link && self.settings.tls == TlsMode::Off) {
            entry.servers.retain(|it| contains(&login.verified, it) || old.is_some_and(|old| old.has_verified(it)));
        }
        if !contains(&entry.servers, &login.address) {
            entry.servers.push(login.address.clone());
        }
        let is_verified = |address: &String| {
            *address == login.address
                || contains(&login.verified, address)
                || (!is_link && contains(&self.named, address))
                || self.owner.as_ref().is_some_and(|old| old.has_verified(address))
        };
        entry.verified = entry.addresses().into_iter().filter(|it| is_verified(it) && !is_taken(it)).collect();
        // Another entry has the address, which is still the only one that has accepted this login.
        if entry.verified.is_empty() {
            entry.servers.sort_by_key(|address| *address != login.address);
        }
        entry
    }

    /// Remembers a login as the most recent one. An error is a warning for the user.
    pub(crate) fn remember_login(&self, login: &Login) -> Result<(), String> {
        let file = self.settings.key_file.clone().unwrap_or_default();
        let chosen = self.chosen_key_file.as_deref().and_then(absolute);
        let saved = self.save(|state| {
            let mut cluster = RememberedCluster {
                name: login.cluster.clone(),
                user: Some(login.user.clone()),
                is_checked: true,
                id: (login.id.0 != 0).then(|| format!("{:016x}", login.id.0)),
                tls: state.remembered_tls(&self.settings.tls, true)?,
                replacement: chosen.as_ref().and_then(|chosen| absolute(&file).filter(|file| file != chosen)),
                key_file: chosen.unwrap_or(file),
                custom_key_file: self.configured.key_file,
                has_own_key: login.has_new_key
                    || self
                        .owner
                        .as_ref()
                        .is_some_and(|old| old.has_own_key || (!old.is_checked && old.tls != TlsMode::Off)),
                ..self.addresses_of(login)
            };
            // Another cluster may have taken over the addresses.
            let is_same =
                |old: &RememberedCluster| self.owner.as_ref() == Some(old) || old.id.is_none() || old.id == cluster.id;
            let replaced: Vec<_> = self.clusters.iter().filter(|old| self.replaces(login, old)).collect();
            for old in replaced.iter().rev().filter(|old| is_same(old)) {
                cluster.tokens.extend_from_slice(&old.tokens);
                cluster.next_pin = old.next_pin.clone().filter(|_| old.tls == cluster.tls);
            }
            // These keys may still be valid, so they must not pass for guest keys once their entries are gone.
            let unused = replaced
                .iter()
                .map(|old| old.login_key_file())
                .filter(|it| *it != cluster.login_key_file() && it.is_file());
            unused.filter_map(|file| key::existing(Some(file))).try_for_each(|key| state.retire(&key))?;
            login.pins.into_iter().for_each(|pins| cluster.learn_next_pin(pins));
            state.update(|clusters| {
                clusters.retain(|cluster| !replaced.iter().any(|old| old.is_entry(cluster)));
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
        self.change_own_entry(|cluster| cluster.add_token(token))
            .map_err(|cause| format!("cannot remember the token's cluster: {cause}"))
    }

    /// Remembers that the key must not log in again. An error is a warning for the user.
    pub(crate) fn remember_logout(&self, key: &Key) -> Result<(), String> {
        let saved = self
            .save(|state| state.retire(key))
            .and_then(|()| self.change_own_entry(|it| it.user = Some(String::new())));
        saved.map_err(|cause| format!("cannot remember the logout: {cause}; delete the key file before the next login"))
    }

    fn change_own_entry(&self, change: impl Fn(&mut RememberedCluster)) -> Result<(), String> {
        let Some(own) = self.owner.as_ref().or(self.cluster.as_ref().filter(|it| self.has_tls_of(it))) else {
            return Ok(());
        };
        self.save(|state| state.update(|clusters| clusters.iter_mut().filter(|it| it.is_entry(own)).for_each(change)))
    }

    /// Returns the key of the latest login to this cluster, which may be newer than this process.
    pub(crate) fn latest_key(&self) -> Option<Key> {
        let servers = &self.settings.servers;
        let is_this = |it: &&RememberedCluster| {
            let is_there = match self.owner.as_ref().filter(|owner| !owner.verified.is_empty()) {
                Some(owner) => owner.verified.iter().any(|address| it.has_verified(address)),
                None => {
                    servers.iter().all(|address| it.has_address(address))
                        && servers.iter().any(|address| it.has_verified(address))
                }
            };
            self.has_credential_of(it) && (it.is_pinned_by(&self.settings.tls) || (self.has_tls_of(it) && is_there))
        };
        let clusters = self.state.as_ref().filter(|_| self.settings.token.is_none())?.load().ok()?;
        key::existing(clusters.iter().find(is_this).map(|it| it.login_key_file().as_path()).filter(|it| it.is_file()))
    }

    fn save(&self, write: impl FnOnce(&StateDirectory) -> io::Result<()>) -> Result<(), String> {
        let state = self.state.as_ref().ok_or("there is no home directory")?;
        write(state).map_err(|error| format!("{}: {error}", state.clusters_file().display()))
    }

    /// Returns whether the environment or `client.toml` would keep a command without options from using this login.
    pub(crate) fn is_overridden(environment: &Environment) -> bool {
        let Ok(next) = Target::resolve(&ExplicitSettings::default(), environment) else { return false };
        let Some(last) = next.clusters.first().filter(|last| next.has_credential_of(last)) else { return false };
        next.cluster.as_ref() != Some(last) || (next.configured.tls && !next.has_tls_of(last))
    }
}
