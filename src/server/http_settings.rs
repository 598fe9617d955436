//! The settings of HTTP connections. They come from the configuration, the token file, the certificate and the node,
//! and each of these can change while the server runs.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use super::LoopContext;
use super::clients::Clients;
use crate::config::{Config, ServerConfig, join_host_port};
use crate::model::AuthMode;
use crate::protocol::http;
use crate::tls::trust::TlsMode;
use crate::types::Origin;
use crate::util::address::split_port;

pub(super) struct HttpSettings {
    access: Arc<http::HttpAccess>,
    /// The authentication mode that was last applied to the open connections.
    auth: AuthMode,
}

impl HttpSettings {
    pub fn new<'a>(
        config: &'a Config,
        unadvertised: impl Iterator<Item = &'a ServerConfig> + Clone,
        auth: AuthMode,
    ) -> HttpSettings {
        HttpSettings { access: Arc::new(http_access(config, unadvertised)), auth }
    }

    /// Takes everything but the tokens, the TLS mode and the shared name from a new configuration.
    pub fn set_config<'a>(&mut self, config: &'a Config, unadvertised: impl Iterator<Item = &'a ServerConfig> + Clone) {
        let (tokens, client_tls) = (self.access.tokens.clone(), self.access.client_tls.clone());
        let mut access = http::HttpAccess { tokens, client_tls, ..http_access(config, unadvertised) };
        access.names.shared.clone_from(&self.access.names.shared);
        self.access = Arc::new(access);
    }

    /// Returns whether the name has changed.
    pub fn set_shared_name(&mut self, name: &Option<String>) -> bool {
        let has_changed = self.access.names.shared != *name;
        if has_changed {
            Arc::make_mut(&mut self.access).names.shared.clone_from(name);
        }
        has_changed
    }

    pub fn set_tokens(&mut self, tokens: http::Tokens) {
        Arc::make_mut(&mut self.access).tokens = tokens;
    }

    pub fn set_client_tls(&mut self, client_tls: TlsMode) {
        Arc::make_mut(&mut self.access).client_tls = client_tls;
    }

    pub fn applied_auth(&self) -> AuthMode {
        self.auth
    }

    /// Applies the settings and `auth` to the open connections.
    pub fn apply(&mut self, auth: AuthMode, clients: &mut Clients, context: &mut LoopContext<'_>) {
        self.auth = auth;
        clients.reconfigure_http(&self.access, auth, context);
    }

    /// Returns the protocol state for a new connection.
    pub fn protocol(&self, from: (IpAddr, Origin), auth: AuthMode) -> http::HttpProtocol {
        http::HttpProtocol::new(Arc::clone(&self.access), from, auth)
    }
}

/// Returns the HTTP settings of a configuration. The names and origins of the `unadvertised` servers are allowed too.
fn http_access<'a>(
    config: &'a Config,
    unadvertised: impl Iterator<Item = &'a ServerConfig> + Clone,
) -> http::HttpAccess {
    let servers = || config.servers.iter();
    let allowed = servers().chain(unadvertised);
    let hosts = allowed.clone().flat_map(|server| server.public.hosts().chain([&*server.host]));
    let origins = allowed.flat_map(|it| [it.public_http_address(), it.http_port.map(|port| it.address(port))]);
    let mut origins: Vec<_> = origins.flatten().collect();
    // A page that was loaded by a shared name fails over to the servers' own names.
    let ports: BTreeSet<u16> = origins.iter().filter_map(|origin| split_port(origin).1?.parse().ok()).collect();
    origins.extend(config.http.names.iter().flat_map(|name| ports.iter().map(|port| join_host_port(name, *port))));
    let public: Vec<_> = servers().filter_map(|server| Some((server.id, server.public_http_address()?))).collect();
    let names = http::AllowedHosts::new(
        hosts.chain(config.http.names.iter().map(String::as_str)),
        origins.iter().map(String::as_str),
    );
    http::HttpAccess {
        names: names.with_public_url(config.http.public_url.as_ref()),
        tokens: http::Tokens(config.http.tokens.clone()),
        message_bytes_max: config.chat.message_size_max,
        servers: public,
        has_remote_page: config.http.remote_page,
        trust: config.http.trust.clone(),
        public_url: config.http.public_url.clone(),
        client_addresses: servers().map(ServerConfig::public_client_address).collect(),
        // The event loop sets it whenever a certificate is loaded.
        client_tls: TlsMode::Off,
    }
}
