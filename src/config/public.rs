//! The addresses at which clients reach the cluster through port mapping, NAT or a reverse proxy:
//! `public_client_address` and `public_http_address` in `[[server]]`, and `public_url` in `[http]`.

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use toml::Spanned;

use super::{Config, Invalid, ServerConfig, join_host_port};
use crate::limits;
use crate::types::ServerId;
use crate::util::address::{is_host, parse_ip, split_port};

/// A server's configured public addresses. [`ServerConfig`] has the accessors, which apply the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct PublicAddresses {
    client: Option<Authority>,
    http: Option<Authority>,
}

impl PublicAddresses {
    pub(super) fn validate(
        client: Option<&Spanned<String>>,
        http: Option<&Spanned<String>>,
        http_port: Option<u16>,
    ) -> Result<PublicAddresses, Invalid> {
        if let (Some(http), None) = (http, http_port) {
            return Err((http.span(), "public_http_address requires http_port, which enables HTTP".to_string()));
        }
        let parse = |key: &str, raw: &Spanned<String>| {
            let text = raw.get_ref();
            Authority::parse(text.trim()).map_err(|problem| {
                let usage = "use HOST or HOST:PORT, such as \"chat.example.org:9001\"";
                (raw.span(), format!("{key} = {text:?} {problem}; {usage}"))
            })
        };
        Ok(PublicAddresses {
            client: client.map(|raw| parse("public_client_address", raw)).transpose()?,
            http: http.map(|raw| parse("public_http_address", raw)).transpose()?,
        })
    }

    /// Parses the result of [`to_texts`](PublicAddresses::to_texts).
    pub(super) fn from_texts(client: Option<&str>, http: Option<&str>) -> Result<PublicAddresses, String> {
        let parse = |text| Authority::parse(text).map_err(|problem| format!("public address {text:?} {problem}"));
        Ok(PublicAddresses { client: client.map(parse).transpose()?, http: http.map(parse).transpose()? })
    }

    /// Returns the client and the HTTP address as they would be configured.
    pub(super) fn to_texts(&self) -> (Option<String>, Option<String>) {
        let text =
            |public: &Authority| public.port.map_or(public.host.clone(), |port| join_host_port(&public.host, port));
        (self.client.as_ref().map(text), self.http.as_ref().map(text))
    }

    /// Returns the configured public hosts, without ports or brackets.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        self.client.iter().chain(&self.http).map(|address| address.host.as_str())
    }
}

impl Config {
    /// Returns the address at which users open the web UI: the public URL, or else that of the server `preferred` or of
    /// another one with HTTP. A name that the servers share replaces that server's.
    pub(crate) fn web_url(&self, preferred: ServerId, shared_name: Option<&str>) -> Option<String> {
        if let Some(url) = &self.http.public_url {
            return Some(url.to_string());
        }
        let address =
            self.server(preferred).into_iter().chain(&self.servers).find_map(ServerConfig::public_http_address)?;
        Some(self.url_at(&address, shared_name))
    }

    /// Returns the addresses of the web UI to which an identity provider may redirect. None sends a code over the network
    /// without TLS.
    pub(crate) fn redirect_urls(&self) -> Vec<String> {
        let addresses = Vec::from_iter(self.servers.iter().filter_map(ServerConfig::public_http_address));
        let names = self.http.names.iter().map(|name| Some(name.as_str())).chain([None]);
        let direct = names.flat_map(|name| addresses.iter().filter_map(move |it| self.url_at(it, name).parse().ok()));
        let all = self.http.public_url.clone().into_iter().chain(direct);
        let safe = all.filter(|url| url.origin().starts_with("https:") || super::is_loopback(url.host()));
        let mut seen = BTreeSet::new();
        safe.map(|url| url.to_string()).filter(|url| seen.insert(url.clone())).collect()
    }

    /// Returns the URL of the web UI at a server's HTTP address, or at its port of another name.
    fn url_at(&self, address: &str, name: Option<&str>) -> String {
        let (host, port) = split_port(address);
        let scheme = if self.tls.files.is_some() { "https" } else { "http" };
        let port =
            port.filter(|port| (scheme, *port) != ("https", "443")).map_or(String::new(), |port| format!(":{port}"));
        format!("{scheme}://{}{port}/", name.unwrap_or(host))
    }
}

impl ServerConfig {
    /// Returns the `host:port` that native clients connect to. The default is `host` and `client_port`.
    #[must_use]
    pub fn public_client_address(&self) -> String {
        self.public_address(self.public.client.as_ref(), self.client_port)
    }

    /// Returns the `host:port` that HTTP clients connect to, or `None` if HTTP is disabled. The default is `host` and
    /// `http_port`.
    #[must_use]
    pub fn public_http_address(&self) -> Option<String> {
        Some(self.public_address(self.public.http.as_ref(), self.http_port?))
    }

    /// Describes the public addresses for the log and `--check-config`. Returns `None` if none is configured.
    #[must_use]
    pub fn describe_public_addresses(&self) -> Option<String> {
        let http = self.public_http_address().unwrap_or_else(|| "none".to_string());
        (self.public != PublicAddresses::default())
            .then(|| format!("public addresses: clients {}, HTTP {http}", self.public_client_address()))
    }

    /// Returns the hosts for which this server's certificate must be valid. With a public client address, `host` is an
    /// inner name, which a public CA would not certify.
    pub(crate) fn certificate_hosts(&self) -> Vec<String> {
        let inner = self.public.client.is_none().then_some(self.host.as_str());
        let is_destination = |host: &&str| !host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified());
        let mut hosts: Vec<&str> = inner.into_iter().chain(self.public.hosts()).filter(is_destination).collect();
        hosts.dedup();
        hosts.into_iter().map(str::to_string).collect()
    }

    fn public_address(&self, public: Option<&Authority>, port: u16) -> String {
        match public {
            Some(public) => join_host_port(&public.host, public.port.unwrap_or(port)),
            None => self.address(port),
        }
    }
}

/// Returns an error message if clients could not tell two servers apart by their addresses.
pub(super) fn public_collision(one: &ServerConfig, two: &ServerConfig) -> Option<String> {
    let address = one.public_client_address();
    address
        .eq_ignore_ascii_case(&two.public_client_address())
        .then(|| format!("{} and {} have the same public client address {address}; they must differ", one.id, two.id))
}

/// A host and an optional port.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Authority {
    /// A lowercase name, or an IP address in canonical form without brackets.
    host: String,
    port: Option<u16>,
}

impl Authority {
    /// Parses `HOST`, `HOST:PORT`, `[IPV6]`, `[IPV6]:PORT` or a bare IPv6 address. An error completes a sentence whose
    /// subject is the text.
    fn parse(text: &str) -> Result<Authority, &'static str> {
        if text.contains('/') {
            return Err("must not have a scheme or a path");
        }
        let (host, port) = split_port(text);
        let number = |port: &str| port.parse::<u16>().ok().filter(|&number| number != 0 && !port.starts_with('+'));
        let port = port.map(|port| number(port).ok_or("has a port that is not between 1 and 65535")).transpose()?;
        let host = match parse_ip(host) {
            Some(ip) if ip.is_unspecified() || ip.is_multicast() => return Err("is not an address to connect to"),
            Some(ip) => ip.to_string(),
            None => host_name(host)?,
        };
        Ok(Authority { host, port })
    }
}

/// Returns the canonical spelling of an IP address or host name without a port. Errors are as for [`Authority::parse`].
pub(crate) fn parse_host(text: &str) -> Result<String, &'static str> {
    match Authority::parse(text.trim())? {
        Authority { host, port: None } => Ok(host.parse::<IpAddr>().map_or(host, |ip| ip.to_canonical().to_string())),
        Authority { .. } => Err("must not have a port"),
    }
}

fn host_name(text: &str) -> Result<String, &'static str> {
    if !text.is_ascii() {
        return Err("has non-ASCII characters (write an international name in its xn-- form)");
    }
    let name = text.trim_suffix('.');
    // A name that ends in a number is a mistyped IPv4 address, or a port without a host.
    let is_numeric = name.rsplit('.').next().is_some_and(|label| label.bytes().all(|b| b.is_ascii_digit()));
    if !is_host(name) || name.contains(':') || is_numeric || name.split('.').any(str::is_empty) {
        return Err("has no valid host name or IP address");
    }
    Ok(name.to_ascii_lowercase())
}

/// The URL at which browsers and HTTP clients reach the cluster, in normalized form. It contains no character that
/// needs escaping in HTML, JSON or an HTTP header.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct PublicUrl {
    host: String,
    origin: String,
    path: String,
}

impl PublicUrl {
    pub(super) fn validate(raw: &Spanned<String>) -> Result<PublicUrl, Invalid> {
        let text = raw.get_ref();
        text.parse().map_err(|problem| {
            let usage = "use a URL such as \"https://chat.example.org/\" or \"https://example.org:8443/chat/\"";
            (raw.span(), format!("public_url = {text:?} {problem}; {usage}"))
        })
    }

    /// Returns the lowercase host, without a port or brackets.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Returns `scheme://host[:port]` as a browser sends it in the `Origin` header, without the scheme's default port.
    #[must_use]
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// Returns the path, which starts and ends with a slash.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }
}

impl FromStr for PublicUrl {
    /// Completes a sentence whose subject is the text.
    type Err = &'static str;

    fn from_str(text: &str) -> Result<PublicUrl, &'static str> {
        if text.len() > limits::PUBLIC_URL_BYTES_MAX {
            return Err("is too long");
        }
        let (scheme, rest) = text.trim().split_once("://").unwrap_or_default();
        let scheme = scheme.to_ascii_lowercase();
        let default_port = match scheme.as_str() {
            "http" => 80,
            "https" => 443,
            _ => return Err("must start with http:// or https://"),
        };
        if rest.contains(['?', '#']) {
            return Err("must not have a query or a fragment");
        }
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        if authority.contains('@') {
            return Err("must not have a user name or a password");
        }
        let Authority { host, port } = Authority::parse(authority)?;
        if host.contains(':') && !authority.starts_with('[') {
            return Err("must have its IPv6 address in brackets");
        }
        let address = join_host_port(&host, port.unwrap_or(default_port));
        let address = address.strip_suffix(&format!(":{default_port}")).unwrap_or(&address);
        Ok(PublicUrl { origin: format!("{scheme}://{address}"), host, path: normalize_path(path)? })
    }
}

fn normalize_path(path: &str) -> Result<String, &'static str> {
    let mut normalized = "/".to_string();
    for segment in path.split('/').filter(|segment| !segment.is_empty()) {
        if !segment.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'.' | b'_' | b'~')) {
            return Err("may have only ASCII letters, digits, '-', '.', '_' and '~' in its path");
        }
        if matches!(segment, "." | "..") {
            return Err("must not have . or .. in its path");
        }
        normalized.extend([segment, "/"]);
    }
    Ok(normalized)
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.origin, self.path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::tests::{accepted, rejected};
    use crate::util::rng::Rng;

    const PORT: &str = "client_port = 8000";

    #[test]
    fn public_addresses_default_to_the_host_and_its_ports() {
        for (settings, client, http) in [
            ("", "127.0.0.1:8000", "127.0.0.1:8010"),
            ("public_client_address = ' GW.Example.org. '", "gw.example.org:8000", "127.0.0.1:8010"),
            ("public_client_address = 'gw:9001'\npublic_http_address = '192.0.2.1'", "gw:9001", "192.0.2.1:8010"),
            ("public_client_address = 'FD00::1'\npublic_http_address = '[::1]:80'", "[fd00::1]:8000", "[::1]:80"),
            ("public_client_address = '[fd00:0::1]'", "[fd00::1]:8000", "127.0.0.1:8010"),
        ] {
            let server = &accepted(PORT, &format!("{PORT}\n{settings}")).servers[0];
            assert_eq!((&*server.public_client_address(), &*server.public_http_address().unwrap()), (client, http));
        }
        assert_eq!(accepted("http_port = 8010", "").servers[0].public_http_address(), None);
    }

    #[test]
    fn an_invalid_public_address_is_rejected_with_the_cause() {
        for (address, cause) in [
            ("", "no valid host"),
            ("9001", "no valid host"),
            (":9001", "no valid host"),
            ("10.0.0.256", "no valid host"),
            ("a..b", "no valid host"),
            ("[gw]:1", "no valid host"),
            ("gw:1:2", "no valid host"),
            ("gw:0", "port"),
            ("gw:65536", "port"),
            ("gw:", "port"),
            ("0.0.0.0:9001", "not an address to connect to"),
            ("https://gw", "scheme"),
            ("bücher.example", "xn--"),
            ("127.0.0.1:8001", "server1 and server2 have the same public client address"),
        ] {
            let error = rejected(PORT, &format!("{PORT}\npublic_client_address = '{address}'"));
            assert!(error.contains(cause), "{error}");
        }
        assert!(rejected("http_port = 8010", "public_http_address = 'gw'").contains("requires http_port"));
    }

    #[test]
    fn a_public_url_is_normalized() {
        for (text, host, origin, path) in [
            ("HTTPS://Chat.Example.org:443", "chat.example.org", "https://chat.example.org", "/"),
            ("http://example.org:443/Ops//chat", "example.org", "http://example.org:443", "/Ops/chat/"),
            (" http://[FD00::80]:80/chat/ ", "fd00::80", "http://[fd00::80]", "/chat/"),
            ("http://10.0.0.1:8080/", "10.0.0.1", "http://10.0.0.1:8080", "/"),
        ] {
            let url = accepted("# [http]", &format!("[http]\npublic_url = '{text}'")).http.public_url.unwrap();
            assert_eq!((url.host(), url.origin(), url.path()), (host, origin, path));
        }
    }

    #[test]
    fn an_invalid_public_url_is_rejected_with_the_cause() {
        for (url, cause) in [
            ("chat.example.org", "must start with"),
            ("wss://example.org", "must start with"),
            ("https://", "no valid host"),
            ("https://ann:pw@example.org", "user name"),
            ("https://example.org/?a", "query"),
            ("https://example.org#a", "fragment"),
            ("https://example.org/a/../b", ". or .."),
            ("https://example.org/a%20b", "only ASCII letters"),
            ("https://fd00::1/", "brackets"),
            (&format!("https://example.org/{}", "a".repeat(limits::PUBLIC_URL_BYTES_MAX)), "too long"),
        ] {
            let error = rejected("# [http]", &format!("[http]\npublic_url = '{url}'"));
            assert!(error.contains(cause), "{error}");
        }
    }

    #[test]
    fn an_accepted_url_needs_no_escaping_and_parses_to_itself() {
        let pieces =
            ["a", "B", "/", "/", ".", ":", "443", "[", "]", "[::1]", "\"", "<", " ", "\n", "%", "\\", "é", ";"];
        let (mut rng, mut accepted) = (Rng::new(31), 0);
        for _ in 0..20_000 {
            let rest: String = (0..rng.below(7)).map(|_| pieces[rng.below(pieces.len() as u64) as usize]).collect();
            let Ok(url) = format!("https://{rest}").parse::<PublicUrl>() else { continue };
            let text = url.to_string();
            assert!(text.chars().all(|c| c.is_ascii_alphanumeric() || ":/[].".contains(c)), "{rest:?}");
            assert_eq!(text.parse(), Ok(url), "{rest:?}");
            accepted += 1;
        }
        assert!(accepted > 500, "{accepted}");
    }
}
