//! The `[tls]` section: the server certificate, and which clients may connect without TLS.

use std::net::IpAddr;
use std::ops::Range;
use std::path::PathBuf;

use serde::Deserialize;
use toml::Spanned;

use super::{Config, ServerConfig, is_loopback};
use crate::model::AuthMode;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TlsConfig {
    /// `None` disables TLS.
    pub files: Option<TlsFiles>,
    pub plain: PlainFrom,
}

/// The paths of the server certificate and its private key, both in PEM format.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TlsFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

/// Where plaintext connections are accepted from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PlainFrom {
    Anywhere,
    /// Only the server's own machine.
    Loopback,
}

impl PlainFrom {
    #[must_use]
    pub fn allows(self, client: IpAddr) -> bool {
        self == PlainFrom::Anywhere || client.to_canonical().is_loopback()
    }
}

/// Returns the default for `plain`. Open clusters accept plaintext from anywhere, as they did before TLS support.
/// Clusters that use credentials accept it only from loopback.
pub(super) fn plain_by_default(auth: AuthMode) -> PlainFrom {
    if auth == AuthMode::Open { PlainFrom::Anywhere } else { PlainFrom::Loopback }
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawTls {
    certificate_file: Option<Spanned<PathBuf>>,
    key_file: Option<Spanned<PathBuf>>,
    plain: Option<PlainFrom>,
}

impl RawTls {
    /// Validates the section. `resolve_path` resolves relative paths. An error includes its byte range in the file.
    pub(super) fn validate(
        self,
        auth: AuthMode,
        resolve_path: impl Fn(PathBuf) -> PathBuf,
    ) -> Result<TlsConfig, (Range<usize>, String)> {
        let incomplete = |present: &str, file: &Spanned<PathBuf>, missing: &str| {
            let text = format!(
                "{present} requires {missing}: the certificate and its private key must be set together; create \
                     both with `syncnetctl cert`"
            );
            Err((file.span(), text))
        };
        let files = match (self.certificate_file, self.key_file) {
            (Some(certificate), Some(key)) => Some(TlsFiles {
                certificate: resolve_path(certificate.into_inner()),
                key: resolve_path(key.into_inner()),
            }),
            (None, None) => None,
            (Some(certificate), None) => return incomplete("certificate_file", &certificate, "key_file"),
            (None, Some(key)) => return incomplete("key_file", &key, "certificate_file"),
        };
        Ok(TlsConfig { files, plain: self.plain.unwrap_or_else(|| plain_by_default(auth)) })
    }
}

impl Default for TlsConfig {
    fn default() -> TlsConfig {
        TlsConfig { files: None, plain: PlainFrom::Anywhere }
    }
}

/// Returns an error message if no server would accept any client.
pub(super) fn lockout(config: &Config) -> Option<String> {
    let local = &config.local;
    let has_local_clients = local.listen_loopback
        || local.gateway
        || !local.ranges.is_empty()
        || config.servers.iter().any(|server| server.bound_host().is_none_or(is_loopback));
    (config.tls.rejects_remote_clients() && !has_local_clients).then(|| {
        format!(
            "no client could connect: without a certificate the servers accept only local clients, and \
             listen_loopback = false shuts those out; {CERTIFICATE_HINT}"
        )
    })
}

const CERTIFICATE_HINT: &str = "create a certificate with `syncnetctl cert` and configure it in [tls]";

impl TlsConfig {
    /// Returns whether remote clients may not use plaintext and cannot use TLS either.
    pub(crate) fn rejects_remote_clients(&self) -> bool {
        self.files.is_none() && self.plain == PlainFrom::Loopback
    }

    /// Returns a warning if a server is reachable from other machines but TLS is not configured. In that case, remote
    /// clients either connect unencrypted or cannot connect at all.
    #[must_use]
    pub fn warning(&self, servers: &[ServerConfig]) -> Option<String> {
        let address = |server: &ServerConfig| server.listen.clone().unwrap_or_else(|| server.host.clone());
        let exposed = servers.iter().find(|server| !is_loopback(&address(server)))?;
        if self.files.is_some() {
            return None;
        }
        let text = match self.plain {
            PlainFrom::Anywhere => "client traffic is not encrypted",
            PlainFrom::Loopback => {
                "it rejects all remote clients, and serves only its own machine and proxies there (plain = \
                 \"anywhere\" would admit them unencrypted)"
            }
        };
        Some(format!(
            "{} is reachable from other machines at {} without TLS: {text}; {CERTIFICATE_HINT}",
            exposed.id,
            address(exposed)
        ))
    }
}
