//! The `[delivery]` section and the `[[endpoint]]` tables: what may leave the cluster, and where to.

mod endpoint;
mod preset;
mod proxy;
mod raw_endpoint;
mod replies;
mod template;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use toml::Spanned;

pub(crate) use endpoint::{BodyFormat, Endpoint, EndpointRules, RequestTemplate};
pub(crate) use proxy::Proxy;
pub(super) use raw_endpoint::RawEndpoint;
pub(crate) use replies::{ReplyResult, ReplyRule};
pub(crate) use template::Placeholder;

use super::{ConfigError, Invalid, PublicUrl, Secret};
use crate::limits;
use crate::model::DestinationKind;
use crate::util::address::{split_port, strip_brackets};

/// The push services of Chrome, Chromium, Firefox, Safari and Edge.
const PUSH_HOSTS: [&str; 5] = [
    "fcm.googleapis.com",
    "jmt17.google.com",
    "*.push.services.mozilla.com",
    "*.push.apple.com",
    "*.notify.windows.com",
];

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct DeliveryConfig {
    /// The contact that push services are given. Web Push is off without one.
    pub web_push: Option<String>,
    /// Hosts with their ports, unless that is 443. A leading `*` matches one or more labels. `None` for the default.
    pub push_hosts: Option<Vec<String>>,
    pub ca_file: Option<PathBuf>,
    /// The certificates in that file, once it is loaded.
    pub ca_certificates: Vec<Vec<u8>>,
    pub outage_endpoint: Option<String>,
    pub outage_recipient: String,
    pub heartbeat_endpoint: Option<String>,
    pub endpoints: Vec<Endpoint>,
    pub proxy: Option<Proxy>,
    /// The value of `notify` in `[health]`.
    pub notifies_of_problems: bool,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawHealth {
    pub notify: Option<bool>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawDelivery {
    web_push: Option<Spanned<String>>,
    push_hosts: Option<Vec<Spanned<String>>>,
    ca_file: Option<PathBuf>,
    outage_endpoint: Option<Spanned<String>>,
    outage_recipient: Option<Spanned<String>>,
    heartbeat_endpoint: Option<Spanned<String>>,
    proxy: Option<Spanned<String>>,
    #[serde(default)]
    no_proxy: Vec<Spanned<String>>,
    proxy_credential_file: Option<Spanned<PathBuf>>,
}

impl RawDelivery {
    pub fn validate(
        self,
        raw_endpoints: &[RawEndpoint],
        resolve_path: impl Fn(PathBuf) -> PathBuf,
    ) -> Result<DeliveryConfig, Invalid> {
        let mut endpoints: Vec<Endpoint> = Vec::new();
        for raw in raw_endpoints {
            let endpoint =
                Endpoint { unreleased_keys: raw.unreleased_keys(), ..raw.with_preset()?.validate(&resolve_path)? };
            if endpoints.iter().any(|other| other.name == endpoint.name) {
                return Err((raw.span(), format!("two endpoints have the name {}; they must differ", endpoint.name)));
            }
            if endpoints.len() == limits::ENDPOINTS_MAX {
                return Err((raw.span(), format!("at most {} endpoints are allowed", limits::ENDPOINTS_MAX)));
            }
            endpoints.push(endpoint);
        }
        let webhook = |key: &str, raw: &Spanned<String>, recipient: &str| {
            let name = raw.get_ref().trim().to_ascii_lowercase();
            let problem = match endpoints.iter().find(|it| it.name == name && it.kind == DestinationKind::Webhook) {
                None => "is not the name of an [[endpoint]] of the kind \"webhook\"",
                Some(it) if it.uses(Placeholder::Recipient) && recipient.is_empty() => {
                    "uses {{recipient}}, which only outage_recipient can supply"
                }
                Some(_) => return Ok(name),
            };
            Err((raw.span(), format!("{key} = {name:?} {problem}")))
        };
        if let (None, Some(recipient)) = (&self.outage_endpoint, &self.outage_recipient) {
            return Err((recipient.span(), "outage_recipient has no effect without outage_endpoint".to_string()));
        }
        let outage_recipient = self.outage_recipient.map(Spanned::into_inner).unwrap_or_default();
        let outage = self.outage_endpoint.map(|raw| webhook("outage_endpoint", &raw, &outage_recipient));
        let heartbeat = self.heartbeat_endpoint.map(|raw| webhook("heartbeat_endpoint", &raw, ""));
        let of_proxy =
            self.no_proxy.first().map(Spanned::span).or(self.proxy_credential_file.as_ref().map(Spanned::span));
        if let (None, Some(span)) = (&self.proxy, of_proxy) {
            return Err((span, "this key has no effect without proxy".to_string()));
        }
        let credential_file = self.proxy_credential_file.map(|file| resolve_path(file.into_inner()));
        Ok(DeliveryConfig {
            proxy: self.proxy.map(|url| Proxy::validate(&url, &self.no_proxy, credential_file)).transpose()?,
            notifies_of_problems: false,
            web_push: self.web_push.as_ref().map(contact).transpose()?,
            push_hosts: self.push_hosts.map(|hosts| hosts.iter().map(push_host).collect()).transpose()?,
            ca_file: self.ca_file.map(resolve_path),
            ca_certificates: Vec::new(),
            outage_endpoint: outage.transpose()?,
            outage_recipient,
            heartbeat_endpoint: heartbeat.transpose()?,
            endpoints,
        })
    }
}

/// Accepts an email address, with or without `mailto:`, or an HTTPS URL.
fn contact(raw: &Spanned<String>) -> Result<String, Invalid> {
    let text = raw.get_ref().trim();
    let address = text.split_once(':').filter(|(it, _)| it.eq_ignore_ascii_case("mailto")).map_or(text, |it| it.1);
    let found = match address.split_once('@') {
        _ if !text.bytes().all(|byte| byte.is_ascii_graphic()) => None,
        Some((user, host)) if !user.is_empty() && !user.contains(':') => {
            Some((format!("mailto:{address}"), host.into()))
        }
        _ => (text.parse::<PublicUrl>().ok())
            .filter(|url| url.origin().starts_with("https:"))
            .map(|url| (url.to_string(), url.host().to_string())),
    };
    // Apple rejects a contact at a name that is not public.
    found.filter(|(_, host)| host.contains('.')).map(|(contact, _)| contact).ok_or_else(|| {
        let usage =
            "a public email address or HTTPS URL at which push services can reach you, such as \"ops@example.org\"";
        (raw.span(), format!("web_push = {text:?} must be {usage}"))
    })
}

fn push_host(raw: &Spanned<String>) -> Result<String, Invalid> {
    let text = raw.get_ref().trim();
    let (wildcard, host) = text.strip_prefix("*.").map_or(("", text), |host| ("*.", host));
    match split_url(&format!("https://{host}")) {
        Ok((origin, "")) => Ok(format!("{wildcard}{}", origin.trim_start_matches("https://"))),
        _ => {
            let usage = "\"push.example.org\", \"push.example.org:8443\" or \"*.push.example.org\"";
            Err((raw.span(), format!("push_hosts: {text:?} is not a host such as {usage}")))
        }
    }
}

/// Splits a URL into its normalized origin and the rest. Requests are built from these two, so the host that was checked
/// is the one that is contacted. The error completes a sentence about the URL.
fn split_url(url: &str) -> Result<(String, &str), &'static str> {
    let start = url.find("://").map_or(0, |at| at + "://".len());
    let (origin, rest) = url.split_at(url[start..].find(['/', '?']).map_or(url.len(), |at| start + at));
    if !rest.bytes().all(|byte| byte.is_ascii_graphic() && !b"#\\\"<>`".contains(&byte)) {
        return Err("has a space, a # or another character that must be percent-encoded");
    }
    Ok((origin.parse::<PublicUrl>()?.origin().to_string(), rest))
}

fn matches_host(pattern: &str, host: &str) -> bool {
    pattern.strip_prefix('*').map_or(host == pattern, |end| host.ends_with(end))
}

impl DeliveryConfig {
    /// Returns the proxy for requests to a host, if they use one.
    pub fn proxy_for(&self, host: &str) -> Option<&Proxy> {
        self.proxy.as_ref().filter(|proxy| proxy.serves(host))
    }

    /// Returns the hosts that this server contacts for its endpoints, each with whether a wrong address would be harmless.
    pub fn hosts(&self) -> impl Iterator<Item = (&str, bool)> {
        let direct = self.endpoints.iter().filter_map(|endpoint| {
            let (scheme, authority) = endpoint.origin.split_once("://")?;
            let host = split_port(authority).0;
            let host = strip_brackets(host).unwrap_or(host);
            self.proxy_for(host).is_none().then_some((host, scheme == "https"))
        });
        let is_harmless = |proxy: &Proxy| proxy.credential.is_none() || proxy.url.origin().starts_with("https:");
        direct.chain(self.proxy.iter().map(move |proxy| (proxy.url.host(), is_harmless(proxy))))
    }

    /// Returns the files that the settings name, each with whether it is secret.
    pub fn files(&self) -> impl Iterator<Item = (&Path, bool)> {
        let of_proxy = self.proxy.iter().filter_map(|proxy| proxy.credential_file.as_deref());
        let secret = self.endpoints.iter().flat_map(Endpoint::files).chain(of_proxy);
        secret.map(|file| (file, true)).chain(self.ca_file.as_deref().map(|file| (file, false)))
    }

    pub fn endpoint(&self, name: &str) -> Option<&Endpoint> {
        self.endpoints.iter().find(|endpoint| endpoint.name == name)
    }

    /// Returns the most requests that may be in flight to an origin. Its endpoints share the lowest of their limits.
    pub fn concurrency(&self, origin: &str) -> Option<usize> {
        self.endpoints.iter().filter(|it| it.origin == origin).filter_map(|it| it.concurrency).min()
    }

    /// Returns the keys and placeholders in the file that the latest release rejects.
    pub fn unreleased_keys(&self) -> BTreeSet<&'static str> {
        self.endpoints.iter().flat_map(|endpoint| endpoint.unreleased_keys.iter().copied()).collect()
    }

    /// Checks that a subscription may be sent to, and splits its URL like [`split_url`].
    pub fn push_url<'a>(&self, url: &'a str) -> Result<(String, &'a str), String> {
        if self.web_push.is_none() {
            return Err("Web Push is not enabled; an operator can set web_push in [delivery]".into());
        }
        let (origin, rest) = split_url(url).map_err(|problem| format!("the subscription's URL {problem}"))?;
        let host = origin.strip_prefix("https://").ok_or("the subscription's URL must start with https://")?;
        let is_match = |pattern: &str| matches_host(pattern, host);
        let is_listed = match &self.push_hosts {
            Some(hosts) => hosts.iter().map(String::as_str).any(is_match),
            None => PUSH_HOSTS.into_iter().any(is_match),
        };
        if !is_listed {
            return Err(format!(
                "{host} is not a known push service; an operator can add it to push_hosts in [delivery]"
            ));
        }
        Ok((origin, rest))
    }

    pub(super) fn load_files(&mut self, cluster_secrets: &[Secret]) -> Result<(), ConfigError> {
        if let Some(file) = &self.ca_file {
            let error = |text| ConfigError { file: file.clone(), line: None, text };
            self.ca_certificates = crate::tls::read_ca_certificates(file).map_err(error)?;
        }
        self.proxy.iter_mut().try_for_each(Proxy::load_credential)?;
        self.endpoints.iter_mut().try_for_each(|endpoint| endpoint.load_files(cluster_secrets))
    }
}
