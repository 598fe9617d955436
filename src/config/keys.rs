//! The table of configuration keys: which are cluster-wide, and which of the others a running server can reload. It
//! drives `syncnetctl config`, the effective configuration, reloads and the comparison of files.

use super::tls::plain_by_default;
use super::{Capacity, Config, Setting, SettingSet};
use crate::limits;
use crate::model::AuthMode;
use crate::util::text::spelling::edit_distance;

/// Reads each cluster-wide setting.
const CLUSTER_WIDE: [fn(&Config) -> Setting; 17] = [
    |config| Setting::Auth(config.chat.auth),
    |config| Setting::MessageSizeMax(config.chat.message_size_max),
    |config| Setting::MessagesPerSecond(config.chat.messages_per_second),
    |config| Setting::SessionExpiry(config.chat.session_expiry),
    |config| Setting::ReadWithoutQuorum(config.chat.read_without_quorum),
    |config| Setting::Retention(config.log.retention),
    |config| Setting::FileSizeMax(config.files.size_max),
    |config| Setting::FileUserQuota(config.files.user_quota),
    |config| Setting::FileTotalQuota(config.files.total_quota),
    |config| Setting::FileRetention(config.files.retention),
    |config| Setting::Election(config.election),
    |config| Setting::Leader(config.leader),
    |config| Setting::Routing(config.routing),
    |config| Setting::Ordering(config.ordering),
    |config| Setting::HeartbeatInterval(config.timing.heartbeat_interval),
    |config| Setting::FailureTimeout(config.timing.failure_timeout),
    |config| Setting::ElectionTimeout(config.timing.election_timeout),
];

impl Setting {
    /// Returns the defaults of the settings that the file does not have.
    pub(crate) fn log_only() -> impl Iterator<Item = Setting> {
        let capacities = Capacity::ALL.map(|capacity| Setting::Capacity(capacity, capacity.by_default()));
        let chat =
            [Setting::ExplicitRooms(false), Setting::EditWindow(Some(limits::EDIT_WINDOW)), Setting::Passwords(true)];
        chat.into_iter().chain(capacities).chain([Setting::DeliveryPaused(false)])
    }
}

impl SettingSet {
    /// Returns whether every cluster-wide setting of the file has a value.
    pub(crate) fn is_complete(&self) -> bool {
        self.iter().count() == CLUSTER_WIDE.len() + Setting::log_only().filter_map(|setting| self.get(setting)).count()
    }
}

/// A key that each server takes from its own file.
struct LocalKey {
    name: &'static str,
    needs_restart: bool,
    /// Copies the value from the second configuration to the first.
    copy: fn(&mut Config, &Config),
}

const fn reloadable(name: &'static str, copy: fn(&mut Config, &Config)) -> LocalKey {
    LocalKey { name, needs_restart: false, copy }
}

const fn fixed(name: &'static str, copy: fn(&mut Config, &Config)) -> LocalKey {
    LocalKey { name, needs_restart: true, copy }
}

const PLAIN: &str = "tls.plain";

/// The keys of the proxy mean nothing without each other.
fn copy_proxy(to: &mut Config, from: &Config) {
    to.local.delivery.proxy.clone_from(&from.delivery().proxy);
}

const LOCAL: [LocalKey; 30] = [
    fixed("cluster.name", |to, from| to.name.clone_from(&from.name)),
    reloadable("cluster.secret_file", |to, from| to.secrets.clone_from(&from.secrets)),
    reloadable("cluster.local_addresses", |to, from| {
        (to.local.ranges, to.local.gateway) = (from.local.ranges.clone(), from.local.gateway);
    }),
    fixed("cluster.listen_loopback", |to, from| to.local.listen_loopback = from.local.listen_loopback),
    reloadable("timing.connect_timeout", |to, from| to.timing.connect_timeout = from.timing.connect_timeout),
    fixed("heartbeat.multicast", |to, from| to.multicast = from.multicast),
    fixed("heartbeat.interface", |to, from| to.interface = from.interface),
    fixed("log.segment_size", |to, from| to.log.segment_size = from.log.segment_size),
    reloadable("log.checkpoint_every", |to, from| to.log.checkpoint_every = from.log.checkpoint_every),
    reloadable("http.names", |to, from| to.http.names.clone_from(&from.http.names)),
    reloadable("http.public_url", |to, from| to.http.public_url.clone_from(&from.http.public_url)),
    reloadable("http.token_file", |to, from| to.http.tokens.clone_from(&from.http.tokens)),
    reloadable("http.remote_page", |to, from| to.http.remote_page = from.http.remote_page),
    reloadable("http.trusted_proxies", |to, from| to.http.trust.proxies.clone_from(&from.http.trust.proxies)),
    reloadable("http.trust_loopback", |to, from| to.http.trust.loopback = from.http.trust.loopback),
    fixed("tls.certificate_file", |to, from| match (&mut to.tls.files, &from.tls.files) {
        (Some(to), Some(from)) => to.certificate.clone_from(&from.certificate),
        (to, from) => to.clone_from(from),
    }),
    fixed("tls.key_file", |to, from| match (&mut to.tls.files, &from.tls.files) {
        (Some(to), Some(from)) => to.key.clone_from(&from.key),
        (to, from) => to.clone_from(from),
    }),
    reloadable(PLAIN, |to, from| to.tls.plain = from.tls.plain),
    reloadable("delivery.web_push", |to, from| to.local.delivery.web_push.clone_from(&from.delivery().web_push)),
    reloadable("delivery.push_hosts", |to, from| to.local.delivery.push_hosts.clone_from(&from.delivery().push_hosts)),
    reloadable("delivery.outage_endpoint", |to, from| {
        to.local.delivery.outage_endpoint.clone_from(&from.delivery().outage_endpoint)
    }),
    reloadable("delivery.outage_recipient", |to, from| {
        to.local.delivery.outage_recipient.clone_from(&from.delivery().outage_recipient)
    }),
    reloadable("delivery.heartbeat_endpoint", |to, from| {
        to.local.delivery.heartbeat_endpoint.clone_from(&from.delivery().heartbeat_endpoint)
    }),
    reloadable("delivery.ca_file", |to, from| {
        to.local.delivery.ca_file.clone_from(&from.delivery().ca_file);
        to.local.delivery.ca_certificates.clone_from(&from.delivery().ca_certificates);
    }),
    reloadable("delivery.proxy", copy_proxy),
    reloadable("delivery.no_proxy", copy_proxy),
    reloadable("delivery.proxy_credential_file", copy_proxy),
    reloadable("health.notify", |to, from| {
        to.local.delivery.notifies_of_problems = from.delivery().notifies_of_problems
    }),
    reloadable("oidc", |to, from| to.local.oidc.clone_from(&from.local.oidc)),
    reloadable("endpoint", |to, from| to.local.delivery.endpoints.clone_from(&from.delivery().endpoints)),
];

/// The keys that a file leaves to their defaults, of those for which that makes a difference.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct OmittedKeys(Vec<&'static str>);

impl OmittedKeys {
    /// Finds the omitted keys in `text`, the file that `config` was parsed from.
    pub(super) fn find(text: &str, config: &Config) -> OmittedKeys {
        let file: toml::Table = toml::from_str(text).unwrap_or_default();
        let is_set = |key: &str| key.split_once('.').and_then(|(section, name)| file.get(section)?.get(name)).is_some();
        OmittedKeys(config.settings().map(Setting::key).chain([PLAIN]).filter(|key| !is_set(key)).collect())
    }

    pub(crate) fn contains(&self, key: &str) -> bool {
        self.0.contains(&key)
    }
}

impl Config {
    /// Returns the values of all cluster-wide settings.
    pub(crate) fn settings(&self) -> impl Iterator<Item = Setting> + '_ {
        CLUSTER_WIDE.iter().map(|read| read(self))
    }

    /// Like [`Config::settings`], followed by the defaults of the settings that only the log has.
    pub(crate) fn all_settings(&self) -> impl Iterator<Item = Setting> + '_ {
        self.settings().chain(Setting::log_only())
    }

    /// Returns the values of the cluster-wide settings that the file sets.
    pub(crate) fn written_settings(&self) -> impl Iterator<Item = Setting> + '_ {
        self.settings().filter(|setting| !self.omitted.contains(setting.key()))
    }

    /// Returns what is in force on a server with this file, given the settings that are recorded in the log.
    pub(crate) fn with_recorded(&self, recorded: &SettingSet) -> Config {
        let (mut config, written) = (self.clone(), self.written_settings().collect::<SettingSet>());
        for logged in recorded.iter() {
            logged.in_force(&written).write_to(&mut config);
        }
        config.set_default_plain(config.chat.auth);
        // The interval and the timeouts may come from different places, which were validated separately.
        let minimum = config.timing.heartbeat_interval.times(limits::TIMEOUT_HEARTBEATS_MIN);
        for timeout in [&mut config.timing.failure_timeout, &mut config.timing.election_timeout] {
            *timeout = minimum.max(*timeout);
        }
        config
    }

    /// Sets `tls.plain` to the default for `auth`, unless the file has a value.
    pub(crate) fn set_default_plain(&mut self, auth: AuthMode) {
        if self.omitted.contains(PLAIN) {
            self.tls.plain = plain_by_default(auth);
        }
    }

    /// Returns the configuration of a running server after it has reloaded its file and found `new`.
    #[must_use]
    pub fn reloaded(&self, new: &Config) -> Config {
        let mut config = Config { omitted: new.omitted.clone(), ..self.clone() };
        new.settings().for_each(|setting| setting.write_to(&mut config));
        LOCAL.iter().filter(|key| !key.needs_restart).for_each(|key| (key.copy)(&mut config, new));
        config
    }

    /// Returns the local keys that have another value in `other`.
    pub(crate) fn changed_local_keys<'a>(&'a self, other: &'a Config) -> impl Iterator<Item = &'static str> + 'a {
        let is_changed = move |key: &&LocalKey| {
            let mut copy = self.clone();
            (key.copy)(&mut copy, other);
            copy != *self
        };
        LOCAL.iter().filter(is_changed).map(|key| key.name)
    }

    /// Returns the cluster-wide setting that a user means by `key`, in which the section is optional.
    ///
    /// # Errors
    /// Says why there is none, and suggests the closest key.
    pub(crate) fn find_setting(&self, key: &str) -> Result<Setting, String> {
        let typed: String = key.trim().chars().take(limits::SETTING_TEXT_BYTES_MAX).collect();
        let wanted = typed.to_ascii_lowercase().replace('-', "_");
        let short = |name: &'static str| name.split_once('.').map_or(name, |(_, short)| short);
        let is_wanted = |name: &'static str| wanted == name || wanted == short(name);
        if let Some(setting) = self.all_settings().find(|setting| is_wanted(setting.key())) {
            return Ok(setting);
        }
        if let Some(LocalKey { name, needs_restart, .. }) = LOCAL.iter().find(|key| is_wanted(key.name)) {
            let step = if *needs_restart { "restart the server" } else { "send SIGHUP" };
            return Err(format!(
                "{name} is a local setting: change it in each server's configuration file, and {step}"
            ));
        }
        let last_part = wanted.rsplit('.').next().unwrap_or_default();
        let distance = |name| match short(name) {
            short if last_part.len() >= 4 && (short.contains(last_part) || last_part.ends_with(short)) => 1,
            short if last_part.len() > 3 * short.len() / 2 + 1 => usize::MAX,
            short => edit_distance(last_part, short),
        };
        let names = self.all_settings().map(Setting::key).chain(LOCAL.iter().map(|key| key.name));
        let hint = match names.min_by_key(|name| distance(name)) {
            Some(name) if distance(name) <= short(name).len() / 3 + 1 => format!("did you mean {name}?"),
            _ => "`syncnetctl config get` lists the settings".to_string(),
        };
        Err(format!("unknown setting {typed:?}; {hint}"))
    }
}

impl Setting {
    /// Given a value in the log, returns the one in force on a server whose file sets `written`.
    pub(crate) fn in_force(self, written: &SettingSet) -> Setting {
        let Some(own) = written.get(self) else { return self };
        match (self, own) {
            (Setting::Auth(logged), Setting::Auth(own)) => Setting::Auth(logged.max(own)),
            // The log could not correct a timeout that prevents elections.
            _ if self.is_timing() => own,
            _ => self,
        }
    }

    pub(super) fn is_timing(self) -> bool {
        self.key().starts_with("timing.")
    }
}

#[cfg(test)]
mod tests;
