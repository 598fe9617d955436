//! The `[http]` section: host names, tokens, and which peers are trusted.

use std::net::IpAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use serde::Deserialize;
use toml::Spanned;

use super::{Config, HttpConfig, Invalid, PublicUrl, parse_range};
use crate::model::AuthMode;

/// Which HTTP peers are trusted as proxies or as local users.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct HttpTrust {
    /// The address ranges of trusted proxies. `None` trusts any proxy on the server's own machine.
    pub(crate) proxies: Option<Vec<IpNet>>,
    /// Whether a loopback request without forwarding headers comes from a local user.
    pub(crate) loopback: bool,
}

impl Default for HttpTrust {
    fn default() -> HttpTrust {
        HttpTrust { proxies: None, loopback: true }
    }
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawHttp {
    #[serde(default)]
    names: Vec<Spanned<String>>,
    pub token_file: Option<PathBuf>,
    #[serde(default)]
    remote_page: bool,
    trusted_proxies: Option<Vec<Spanned<String>>>,
    trust_loopback: Option<bool>,
    public_url: Option<Spanned<String>>,
}

impl RawHttp {
    pub fn validate(&self) -> Result<HttpConfig, Invalid> {
        let proxies = self.trusted_proxies.as_ref().map(|all| all.iter().map(proxy_range).collect()).transpose()?;
        Ok(HttpConfig {
            names: self.names.iter().map(host_name).collect::<Result<_, _>>()?,
            tokens: Vec::new(),
            remote_page: self.remote_page,
            trust: HttpTrust { proxies, loopback: self.trust_loopback.unwrap_or(true) },
            public_url: self.public_url.as_ref().map(PublicUrl::validate).transpose()?,
        })
    }
}

fn host_name(raw: &Spanned<String>) -> Result<String, Invalid> {
    let name = raw.get_ref();
    if name.parse::<IpAddr>().is_err() && (name.is_empty() || name.contains(['/', ':', ' ', '*'])) {
        let text = format!("names: {name:?} is not a host name such as \"chat.example.org\" (no http://, port or `*`)");
        return Err((raw.span(), text));
    }
    Ok(name.to_lowercase())
}

fn proxy_range(raw: &Spanned<String>) -> Result<IpNet, Invalid> {
    let text = raw.get_ref();
    let problem = match parse_range(text) {
        Some(range) if range.prefix_len() > 0 => return Ok(range),
        Some(_) => "would let every client spoof its address; list only the proxies",
        None => "is not an address or range such as \"10.0.0.5\" or \"10.0.0.0/24\"",
    };
    Err((raw.span(), format!("trusted_proxies: {text:?} {problem}")))
}

/// Returns a warning if the cluster has no secret but is configured to restrict access or to serve remote clients.
/// Without a secret, anyone can derive the operator key.
pub(super) fn missing_secret_warning(config: &Config) -> Option<String> {
    let is_local_and_open = config.chat.auth == AuthMode::Open && config.http == HttpConfig::default();
    (config.secrets.is_empty() && !is_local_and_open).then(|| {
        "the cluster has no secret, so any local user can administer it; this includes remote clients that \
         connect through a tunnel, or through a proxy that does not set X-Forwarded-For; set secret_file in \
         [cluster]"
            .to_string()
    })
}
