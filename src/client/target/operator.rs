//! How `syncnetctl` finds the cluster and its credential.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::Target;
use crate::client::core::calls::Options;
use crate::client::key::Key;
use crate::client::local_cluster::LocalCluster;
use crate::client::operator_channel::{ChannelError, OperatorChannel};
use crate::client::settings::{Environment, ExplicitSettings, SettingsError};
use crate::config::{Secret, find_config};
use crate::tls::trust::TlsMode;

/// The cluster that `syncnetctl` talks to. The cluster configuration is used only if it describes that cluster, because
/// the operator key must never be sent to another.
#[non_exhaustive]
pub struct Operator {
    pub target: Target,
    config: PathBuf,
    operator_key: Option<Key>,
}

/// What is needed to open the operator channel to the servers of a cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ChannelTarget {
    pub cluster: String,
    /// Never empty.
    pub secrets: Vec<Secret>,
    /// The client addresses to try, in order.
    pub addresses: Vec<String>,
}

impl ChannelTarget {
    /// Opens the channel to one server.
    ///
    /// # Errors
    /// Fails if the server is unreachable or belongs to another cluster.
    pub fn connect(&self, address: &str, timeout: Duration) -> Result<OperatorChannel, ChannelError> {
        OperatorChannel::connect(address, &self.cluster, &self.secrets, timeout)
    }
}

impl Operator {
    /// Finds the cluster. `config` is the value of `--config`.
    ///
    /// # Errors
    /// Fails if a setting is invalid, or if the configuration is broken and nothing else says where the cluster is.
    pub fn resolve(
        given: &ExplicitSettings,
        environment: &Environment,
        config: Option<&Path>,
    ) -> Result<Operator, SettingsError> {
        Operator::resolve_with(given, environment, find_config(config), config.is_some())
    }

    pub(super) fn resolve_with(
        given: &ExplicitSettings,
        environment: &Environment,
        config: PathBuf,
        is_given: bool,
    ) -> Result<Operator, SettingsError> {
        let mut target = Target::start(given, environment)?;
        target.select_cluster(!is_given);
        let mut operator = Operator { target, config, operator_key: None };
        match operator.use_configuration(is_given) {
            Err(problem) if is_given || operator.target.is_default() => return Err(SettingsError(problem)),
            Err(problem) => operator.target.warnings.push(problem),
            Ok(()) => {}
        }
        Ok(Operator { target: operator.target.finish()?, ..operator })
    }

    fn use_configuration(&mut self, is_given: bool) -> Result<(), String> {
        let target = &mut self.target;
        let local = LocalCluster::read(&self.config, is_given).map_err(|error| error.to_string())?;
        let Some(local) = local.filter(|local| is_given || target.is_at(local)) else { return Ok(()) };
        if !target.configured.tls || target.settings.tls == TlsMode::Off {
            // A configuration without a certificate does not turn remembered TLS off.
            target.settings.tls =
                Some(local.tls()?).filter(|tls| *tls != TlsMode::Off).unwrap_or(target.settings.tls.clone());
        }
        if target.named.is_empty() {
            target.set_servers(local.inner_addresses());
            if is_given {
                // The user's login is needed if the secret is unreadable.
                target.cluster =
                    target.clusters.iter().find(|it| target.has_credential_of(it) && local.is(it)).cloned();
            }
        } else {
            // The remembered fallbacks are only what some server has claimed, so they get no operator key.
            target.settings.servers.clone_from(&target.named);
            let inner: Vec<String> = target.named.iter().filter_map(|named| local.inner_address_of(named)).collect();
            let is_known = target.cluster.is_some() && !inner.is_empty();
            target.add_fallbacks(if is_known { local.inner_addresses() } else { inner });
        }
        self.operator_key = local.operator_key().map_err(|error| error.to_string())?;
        local.check_tokens().map_err(|error| error.to_string())
    }

    /// Returns the token, or else the operator key, or else the user's key.
    ///
    /// # Errors
    /// Fails if the user's key is needed and its file is unusable.
    pub fn key(&self) -> Result<Option<Key>, SettingsError> {
        match self.operator_key {
            Some(key) if self.target.settings.token.is_none() => Ok(Some(key)),
            _ => self.target.existing_key(),
        }
    }

    /// Returns the cluster's name and secrets from the configuration, and the servers that the user named, or else the
    /// configured ones. The handshake does not reveal the secret, so unlike the operator key it may go to any address.
    ///
    /// # Errors
    /// Fails if the configuration or its secret cannot be read, or if it has no secret.
    pub fn channel_target(&self) -> Result<ChannelTarget, SettingsError> {
        let error = |cause: String| SettingsError(format!("this command needs the cluster secret: {cause}"));
        let local = LocalCluster::read(&self.config, true).map_err(|cause| error(cause.to_string()))?;
        let local = local.ok_or_else(|| error(format!("cannot read {}", self.config.display())))?;
        let secrets = local.secrets().map_err(|cause| error(cause.to_string()))?;
        if secrets.is_empty() {
            return Err(error(format!(
                "{} has no secret_file; create one with `syncnetctl secret cluster.secret`, set secret_file in \
                 [cluster] on every server, and restart them",
                self.config.display()
            )));
        }
        let target = &self.target;
        let addresses =
            if target.named.is_empty() { local.member_addresses() } else { target.settings.servers.clone() };
        Ok(ChannelTarget { cluster: local.name().to_owned(), secrets, addresses })
    }

    /// Returns the options for an administration command.
    ///
    /// # Errors
    /// Fails if there is no credential.
    pub fn options(&self) -> Result<Options, SettingsError> {
        let key = self.key()?.ok_or_else(|| {
            SettingsError(format!(
                "authentication required: run `syncnet login`, or run this command as a user who can read {} and its \
                 secret",
                self.config.display()
            ))
        })?;
        Ok(Options { name: String::new(), is_guess: true, ..self.target.options(key, "syncnetctl") })
    }
}
