//! Validates the `Host` and `Origin` headers, so that other sites cannot read or post through a user's browser, either
//! by cross-origin requests or by DNS rebinding.

use core::net::IpAddr;

use super::proxy::is_proxied;
use crate::config::PublicUrl;
use crate::protocol::http::{HttpError, HttpRequest};

/// The host names and origins of this cluster's servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AllowedHosts {
    /// Lowercase host names.
    names: Vec<String>,
    /// The `host:port` of each server's web UI. All are allowed origins, because the UI fails over to other servers.
    origins: Vec<String>,
    /// The origin of `public_url`, with its scheme. It is allowed whatever `Host` header the proxy sends.
    public_origin: Option<String>,
    /// The name that has the addresses of several servers, if one is known.
    pub(crate) shared: Option<String>,
}

/// Domain suffixes that cannot be registered publicly.
const PRIVATE_SUFFIXES: &[&str] =
    &[".localhost", ".local", ".lan", ".internal", ".home.arpa", ".intranet", ".corp", ".home", ".test"];

impl AllowedHosts {
    #[must_use]
    pub fn new<'a>(
        names: impl IntoIterator<Item = &'a str>,
        origins: impl IntoIterator<Item = &'a str>,
    ) -> AllowedHosts {
        AllowedHosts {
            names: names.into_iter().map(str::to_lowercase).collect(),
            origins: origins.into_iter().map(normalize_authority).collect(),
            public_origin: None,
            shared: None,
        }
    }

    /// Also allows the host and the origin of the public URL, if there is one.
    pub(crate) fn with_public_url(mut self, url: Option<&PublicUrl>) -> AllowedHosts {
        self.names.extend(url.map(|url| url.host().to_string()));
        AllowedHosts { public_origin: url.map(|url| url.origin().to_string()), ..self }
    }

    /// Checks the request's host and origin.
    ///
    /// # Errors
    /// Fails if the request may have been made by a browser on behalf of another site.
    pub fn check(&self, request: &HttpRequest) -> Result<(), HttpError> {
        // These endpoints are public. Web UIs loaded from other servers probe them cross-origin, and load balancers use
        // any host name.
        if request.path == ["livez"] || request.path == ["readyz"] {
            return Ok(());
        }
        let host = request.header("Host").unwrap_or_default();
        if !host.is_empty() && !self.is_allowed(without_port(&host)) {
            let name = without_port(&host);
            let text = format!(
                "unknown host name {name}: set `public_url` or add it to `names` in the [http] section of the server \
                 configuration, use an IP address, or send a valid token as `Authorization: Bearer TOKEN`"
            );
            return Err(HttpError::new(421, "unknown_name", &text));
        }
        let origin = request.header("Origin").unwrap_or_default();
        let is_own = self.is_own_origin(&origin, &host);
        let is_cross_site =
            request.header("Sec-Fetch-Site").is_some_and(|site| site == "cross-site" || site == "same-site");
        let is_navigation =
            request.header("Sec-Fetch-Mode").is_some_and(|mode| mode == "navigate") && request.method == "GET";
        if (!origin.is_empty() && !is_own) || (is_cross_site && !is_navigation && !is_own) {
            if !is_cross_site && self.is_host_rewritten(request, &origin, &host) {
                let text = format!(
                    "a proxy sent `Host: {host}` for a page at {origin}: if that page is SyncNet's, set `public_url` \
                     in [http] to its URL, or have the proxy pass on the Host header with its port"
                );
                return Err(HttpError::new(403, "proxy_host", &text));
            }
            let text = "a cross-site request needs a valid token, as `Authorization: Bearer TOKEN` or `?token=TOKEN`";
            return Err(HttpError::new(403, "foreign_page", text));
        }
        Ok(())
    }

    fn is_own_origin(&self, origin: &str, host: &str) -> bool {
        let Some((scheme, authority)) = origin.split_once("://") else { return false };
        let default_port = if scheme == "https" { ":443" } else { ":80" };
        let port = if without_port(authority) == authority { default_port } else { "" };
        authority.eq_ignore_ascii_case(host)
            || self.origins.contains(&normalize_authority(&format!("{authority}{port}")))
            || self.public_origin.as_ref().is_some_and(|public| public.eq_ignore_ascii_case(origin))
    }

    /// Returns true if `origin` probably differs from `host` because a proxy has removed the port, or has substituted
    /// a server's name or address. This only selects the error message.
    fn is_host_rewritten(&self, request: &HttpRequest, origin: &str, host: &str) -> bool {
        let Some((_, authority)) = origin.split_once("://") else { return false };
        let is_internal = is_private(without_port(host)) || self.origins.contains(&normalize_authority(host));
        request.header("Sec-Fetch-Site").is_some_and(|site| site == "same-origin")
            || without_port(authority).eq_ignore_ascii_case(host)
            || (is_internal && is_proxied(request))
    }

    fn is_allowed(&self, name: &str) -> bool {
        let name = name.trim_end_matches('.').to_lowercase();
        is_private(&name) || self.names.contains(&name)
    }
}

/// Returns true if a lowercase name is an IP address, or cannot be registered publicly.
fn is_private(name: &str) -> bool {
    // A name without a dot is local to the network, such as a container name.
    !name.contains('.')
        || PRIVATE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
        || name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
}

/// Normalizes a `host:port` string: lowercases it and replaces `localhost` and `[::1]` with `127.0.0.1`.
fn normalize_authority(authority: &str) -> String {
    let authority = authority.to_lowercase();
    match authority.rsplit_once(':') {
        Some(("localhost" | "[::1]", port)) => format!("127.0.0.1:{port}"),
        _ => authority,
    }
}

fn without_port(host: &str) -> &str {
    let (name, port) = host.rsplit_once(':').unwrap_or((host, ""));
    if port.contains(']') { host } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(headers: &[(&str, &str)]) -> Result<(), u16> {
        rejection(headers).map_or(Ok(()), |rejection| Err(rejection.status))
    }

    fn rejection(headers: &[(&str, &str)]) -> Option<HttpError> {
        let headers = headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect();
        let request = HttpRequest { method: "GET".to_string(), headers, ..HttpRequest::default() };
        AllowedHosts::new(["chat.Example.org"], ["127.0.0.1:8011", "chat2:8010", "chat3:443"])
            .with_public_url("https://www.example.org:8444/chat/".parse().ok().as_ref())
            .check(&request)
            .err()
    }

    #[test]
    fn accepts_exactly_the_public_origin_whatever_the_proxy_sends_as_host() {
        for host in ["www.example.org:8444", "www.example.org", "syncnet", "10.0.0.1:8010"] {
            assert_eq!(check(&[("Host", host), ("Origin", "https://www.example.org:8444")]), Ok(()), "{host}");
        }
        for origin in ["http://www.example.org:8444", "https://www.example.org", "https://a.www.example.org:8444"] {
            assert_eq!(check(&[("Host", "syncnet"), ("Origin", origin)]), Err(403), "{origin}");
        }
        assert_eq!(check(&[("Host", "evil.example"), ("Origin", "https://www.example.org:8444")]), Err(421));
    }

    #[test]
    fn an_origin_without_a_port_has_the_port_of_its_scheme() {
        assert_eq!(check(&[("Host", "chat2:8010"), ("Origin", "https://chat3")]), Ok(()));
        assert_eq!(check(&[("Host", "chat2:8010"), ("Origin", "http://chat3")]), Err(403));
    }

    #[test]
    fn tells_a_rewritten_host_from_a_cross_site_request() {
        let (origin, forwarded) = (("Origin", "https://chat.example.org:1"), ("X-Forwarded-For", "192.0.2.7"));
        for (headers, code) in [
            (&[("Host", "chat.example.org"), origin][..], "proxy_host"),
            (&[("Host", "syncnet"), origin, forwarded], "proxy_host"),
            (&[("Host", "syncnet"), origin, ("Sec-Fetch-Site", "same-origin")], "proxy_host"),
            (&[("Host", "syncnet"), origin], "foreign_page"),
            (&[("Host", "syncnet"), origin, forwarded, ("Sec-Fetch-Site", "cross-site")], "foreign_page"),
            (&[("Host", "www.example.org:8444"), origin, forwarded], "foreign_page"),
        ] {
            assert_eq!(rejection(headers).unwrap().code, code, "{headers:?}");
        }
    }

    #[test]
    fn accepts_addresses_and_private_or_configured_names() {
        for host in [
            "127.0.0.1:8010",
            "[::1]:8010",
            "[::1]",
            "localhost",
            "chat1:8010",
            "nas.local",
            "CHAT.example.org:1",
            "10.0.0.1",
        ] {
            assert_eq!(check(&[("Host", host)]), Ok(()), "{host}");
        }
        assert_eq!(check(&[]), Ok(()));
        assert_eq!(check(&[("Host", "evil.example:8010")]), Err(421));
        assert_eq!(check(&[("Host", "127.0.0.1.evil.example")]), Err(421));
    }

    #[test]
    fn rejects_cross_site_requests() {
        let host = ("Host", "10.0.0.1:8010");
        assert_eq!(check(&[host, ("Origin", "http://10.0.0.1:8010"), ("Sec-Fetch-Site", "same-origin")]), Ok(()));
        for header in [("Origin", "http://evil.example"), ("Origin", "null"), ("Sec-Fetch-Site", "cross-site")] {
            assert_eq!(check(&[host, header]), Err(403), "{header:?}");
        }
        // Another server's web UI may fail over to this one, but another application on that machine may not connect.
        for (origin, is_ours) in
            [("http://localhost:8011", true), ("https://chat2:8010", true), ("http://localhost:3000", false)]
        {
            let found = check(&[host, ("Origin", origin), ("Sec-Fetch-Site", "same-site")]);
            assert_eq!(found.is_ok(), is_ours, "{origin}");
        }
        // Links from other sites are allowed.
        assert_eq!(check(&[host, ("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Mode", "navigate")]), Ok(()));
    }
}
