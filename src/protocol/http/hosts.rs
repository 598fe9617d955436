//! Validates the `Host` and `Origin` headers, so that other sites cannot read or post through a user's browser, either
//! by cross-origin requests or by DNS rebinding.

use core::net::IpAddr;

use super::error::HttpError;
use super::request::HttpRequest;

/// The host names and origins of this cluster's servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AllowedHosts {
    /// Lowercase host names.
    names: Vec<String>,
    /// The `host:port` of each server's web UI. All are allowed origins, because the UI fails over to other servers.
    origins: Vec<String>,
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
        }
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
                "unknown host name {name}: add it to `names` in the [http] section of the server configuration, use \
                 an IP address, or send a valid token as `Authorization: Bearer TOKEN`"
            );
            return Err(HttpError::new(421, "unknown_name", &text));
        }
        let origin = request.header("Origin").unwrap_or_default();
        let is_own = origin.split_once("://").is_some_and(|(_, authority)| {
            authority.eq_ignore_ascii_case(&host) || self.origins.contains(&normalize_authority(authority))
        });
        let is_cross_site =
            request.header("Sec-Fetch-Site").is_some_and(|site| site == "cross-site" || site == "same-site");
        let is_navigation =
            request.header("Sec-Fetch-Mode").is_some_and(|mode| mode == "navigate") && request.method == "GET";
        if (!origin.is_empty() && !is_own) || (is_cross_site && !is_navigation && !is_own) {
            let text = "a cross-site request needs a valid token, as `Authorization: Bearer TOKEN` or `?token=TOKEN`";
            return Err(HttpError::new(403, "foreign_page", text));
        }
        Ok(())
    }

    fn is_allowed(&self, name: &str) -> bool {
        let name = name.trim_end_matches('.').to_lowercase();
        // A name without a dot is local to the network, such as a container name.
        let is_private = !name.contains('.') || PRIVATE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix));
        is_private || name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() || self.names.contains(&name)
    }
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
        let headers = headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect();
        let request = HttpRequest { method: "GET".to_string(), headers, ..HttpRequest::default() };
        AllowedHosts::new(["chat.Example.org"], ["127.0.0.1:8011", "chat2:8010"])
            .check(&request)
            .map_err(|rejection| rejection.status)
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
