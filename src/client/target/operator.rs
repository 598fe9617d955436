//! How `syncnetctl` finds the cluster and its credential.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use super::Target;
use crate::client::core::calls::Options;
use crate::client::key::Key;
use crate::client::local_cluster::LocalCluster;
use crate::client::operator_channel::{ChannelError, OperatorChannel};
use crate::client::settings::{Environment, ExplicitSettings, SettingsError};
use crate::config::{SYSTEM_CONFIG, Secret, add_secret_hint, find_trusted_config};
use crate::tls::trust::{OperatorSecrets, TlsConnector, TlsMode};

/// The cluster that `syncnetctl` talks to. The cluster configuration is used only if it describes that cluster. If it
/// has a secret, connections that use [`Target::trust`] prove it on the operator channel instead of sending the operator key.
#[non_exhaustive]
pub struct Operator {
    pub target: Target,
    /// `None` if the implicit configuration was refused.
    config: Option<PathBuf>,
    operator_key: Option<Key>,
    own_server: Option<(String, SocketAddr)>,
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
        match find_trusted_config(config) {
            Ok(path) => Operator::resolve_with(given, environment, path, config.is_some()),
            // Without the file, the command could act on another cluster than the user expects.
            Err(problem) if given.servers.is_empty() => Err(SettingsError(problem)),
            Err(problem) => {
                let mut target = Target::start(given, environment)?;
                target.select_cluster(false);
                target.warnings.push(problem);
                Ok(Operator { target: target.finish()?, config: None, operator_key: None, own_server: None })
            }
        }
    }

    pub(super) fn resolve_with(
        given: &ExplicitSettings,
        environment: &Environment,
        config: PathBuf,
        is_given: bool,
    ) -> Result<Operator, SettingsError> {
        let mut target = Target::start(given, environment)?;
        target.select_cluster(!is_given);
        let mut operator = Operator { target, config: Some(config.clone()), operator_key: None, own_server: None };
        match operator.use_configuration(&config, is_given) {
            Err(problem) if is_given || operator.target.is_default() => return Err(SettingsError(problem)),
            Err(problem) => operator.target.warnings.push(problem),
            Ok(()) => {}
        }
        if operator.uses_operator_key() {
            return Ok(operator);
        }
        Ok(Operator { target: operator.target.finish()?, ..operator })
    }

    fn use_configuration(&mut self, config: &Path, is_given: bool) -> Result<(), String> {
        let target = &mut self.target;
        let local = LocalCluster::read(config, is_given).map_err(|error| error.to_string())?;
        let Some(local) = local.filter(|local| is_given || target.is_at(local)) else { return Ok(()) };
        target.cluster.take_if(|cluster| !local.is(cluster));
        if !target.configured.tls || target.settings.tls == TlsMode::Off {
            // A configuration without a certificate does not turn remembered TLS off.
            (target.local_pins, target.has_public_ca) = (local.pins()?, local.has_public_ca());
            if let Some((pin, _)) = target.local_pins {
                target.settings.tls = TlsMode::Key(pin);
            }
        }
        if target.named.is_empty() {
            target.set_servers(local.verifiable_addresses());
            target.config_file = (config != Path::new(SYSTEM_CONFIG)).then(|| config.to_path_buf());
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
            target.add_fallbacks(if is_known { local.verifiable_addresses() } else { inner });
        }
        self.own_server = local.own_listener();
        self.operator_key = local.operator_key().map_err(|error| error.to_string())?;
        let secrets = local.secrets().unwrap_or_default();
        if !secrets.is_empty() && target.settings.token.is_none() {
            let (cluster, rejection) = (local.name().to_owned(), OnceLock::new());
            let key_addresses = target.local_pins.is_none().then(|| local.all_addresses());
            target.operator = Some(OperatorSecrets { cluster, secrets, key_addresses, rejection }.into());
        }
        local.check_tokens().map_err(|error| error.to_string())
    }

    /// Like [`Target::trust`], but status queries reach this machine's server even behind NAT.
    pub(crate) fn connector(&self) -> Result<TlsConnector, SettingsError> {
        let mut connector = self.target.trust()?;
        connector.own_server = self.own_server.clone().map(Into::into);
        Ok(connector)
    }

    /// Returns the same cluster with the user's credential, for what the operator may not do.
    pub(crate) fn user(&self) -> Result<Target, SettingsError> {
        let target = Target { operator: None, ..self.target.clone() };
        if self.uses_operator_key() { target.finish() } else { Ok(target) }
    }

    fn uses_operator_key(&self) -> bool {
        self.operator_key.is_some() && self.target.settings.token.is_none()
    }

    /// Returns the token, or else the operator key, or else the user's key.
    ///
    /// # Errors
    /// Fails if the user's key is needed and its file is unusable.
    pub fn key(&self) -> Result<Option<Key>, SettingsError> {
        if self.uses_operator_key() { Ok(self.operator_key) } else { self.target.existing_key() }
    }

    /// Returns the cluster's name and secrets from the configuration, and the servers that the user named, or else the
    /// configured ones. The handshake does not reveal the secret, so unlike the operator key it may go to any address.
    ///
    /// # Errors
    /// Fails if the configuration or its secret cannot be read, or if it has no secret.
    pub fn channel_target(&self) -> Result<ChannelTarget, SettingsError> {
        let error = |cause: String| SettingsError(format!("this command needs the cluster secret: {cause}"));
        let config = self.config.as_ref().ok_or_else(|| error("name its configuration with --config".to_string()))?;
        let local = LocalCluster::read(config, true).map_err(|cause| error(cause.to_string()))?;
        let local = local.ok_or_else(|| error(format!("cannot read {}", config.display())))?;
        let secrets = local.secrets().map_err(|cause| error(cause.to_string()))?;
        if secrets.is_empty() {
            return Err(error(format!(
                "{} has no secret_file; {}; then stop all servers and start them again",
                config.display(),
                add_secret_hint(config)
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
                 secret, or name another configuration with --config FILE",
                self.config.as_ref().map_or("the configuration".into(), |path| path.to_string_lossy())
            ))
        })?;
        Ok(Options { name: String::new(), is_guess: true, ..self.target.options(key, "syncnetctl") })
    }
}
