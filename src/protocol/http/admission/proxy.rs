//! Recognizes requests from a reverse proxy, and the mistakes in a proxy's configuration that concern the path.
//!
//! A proxy that serves the cluster below a path must remove that path. The server cannot do it, because the first
//! segment is a room name: `POST /chat/ops` also means "replace the message `ops` in the room `chat`".

use super::source::has_forwarding_header;
use crate::config::PublicUrl;
use crate::protocol::http::{HttpError, HttpRequest, Route};

/// Returns true if the request appears to come from a proxy. This grants nothing, because any client can claim it.
pub(super) fn is_proxied(request: &HttpRequest) -> bool {
    // By default nginx sends no forwarding header, but this combination, which is redundant in HTTP/1.0.
    has_forwarding_header(request) || (!request.is_modern && request.header_contains("Connection", "close"))
}

/// Returns `public_url` if it has a path and the request appears to have been sent to it.
pub(crate) fn sub_path_url<'a>(request: &HttpRequest, public_url: Option<&'a PublicUrl>) -> Option<&'a PublicUrl> {
    public_url.filter(|url| url.path() != "/" && is_sent_to(request, url))
}

/// Returns true if the request appears to have been sent to `url`, and not directly to this server.
pub(in crate::protocol::http) fn is_sent_to(request: &HttpRequest, url: &PublicUrl) -> bool {
    let host = request.header("Host").unwrap_or_default().to_lowercase();
    is_proxied(request) || host == url.host() || url.origin().ends_with(&format!("//{host}"))
}

/// Rejects a request that still seems to have the public URL's path, instead of posting it to the wrong room.
pub(in crate::protocol::http) fn check_path<'a>(
    request: &HttpRequest,
    route: Result<Route<'a>, HttpError>,
    public_url: Option<&PublicUrl>,
) -> Result<Route<'a>, HttpError> {
    let is_unknown = route.as_ref().is_err_and(|error| error.status == 404);
    // With this header, a proxy states that it has removed the path.
    if request.header("X-Forwarded-Prefix").is_some() {
        return route;
    }
    let Some(url) = sub_path_url(request, public_url) else {
        return route.map_err(|mut error| {
            if is_unknown && is_proxied(request) {
                error.text += "; a proxy that serves SyncNet below a path must remove that path from each request";
            }
            error
        });
    };
    let prefix: Vec<&str> = url.path().split('/').filter(|segment| !segment.is_empty()).collect();
    let has_prefix = request.path.get(..prefix.len()).is_some_and(|start| start == prefix);
    let is_base = request.path.len() == prefix.len() && request.has_trailing_slash;
    if has_prefix && (is_base || is_unknown || matches!(route, Ok(Route::Publish(_, Some(_))))) {
        let text = format!(
            "the proxy did not remove the path of public_url: it must forward {path}ROOM as /ROOM. If it does, and \
             this request is for a room of that name, the proxy must also set X-Forwarded-Prefix",
            path = url.path()
        );
        return Err(HttpError::new(404, "proxy_path", &text));
    }
    route
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::http::parser::{HttpParser, ParseResult};
    use crate::protocol::http::routes::route;

    const FORWARDED: &str = "HTTP/1.1\r\nHost: upstream\r\nX-Forwarded-For: 192.0.2.7";

    /// Returns the error code, or "ok".
    fn check(public_url: &str, target: &str, rest: &str) -> String {
        let text = format!("{target} {rest}\r\n\r\n");
        let Ok(ParseResult::Complete(request, _)) = HttpParser::default().read(text.as_bytes()) else { panic!() };
        let checked = check_path(&request, route(&request), public_url.parse().ok().as_ref());
        checked.map_or_else(|error| error.code, |_| "ok".to_string())
    }

    #[test]
    fn a_path_that_the_proxy_did_not_remove_is_rejected() {
        let proxies = [
            FORWARDED,
            "HTTP/1.0\r\nHost: 127.0.0.1:8010\r\nConnection: close",
            "HTTP/1.1\r\nHost: Example.org:8443",
            "HTTP/1.1\r\nHost: example.org",
        ];
        for proxy in proxies {
            for target in
                ["GET /chat/", "POST /chat/", "POST /chat/ops", "GET /chat/ops/json", "GET /chat/app/mark.svg"]
            {
                assert_eq!(check("https://example.org:8443/chat/", target, proxy), "proxy_path", "{target} {proxy}");
            }
        }
        assert_eq!(check("https://example.org/a/b/", "POST /a/b/ops", FORWARDED), "proxy_path");
    }

    #[test]
    fn a_room_may_have_the_name_of_the_path() {
        let url = "https://example.org/chat/";
        for target in ["POST /chat", "GET /chat", "GET /chat/json", "GET /chat/publish", "POST /ops/chat", "GET /"] {
            assert_eq!(check(url, target, FORWARDED), "ok", "{target}");
        }
        let with_prefix = format!("{FORWARDED}\r\nX-Forwarded-Prefix: /chat");
        for sender in [&with_prefix, "HTTP/1.1\r\nHost: example.org:8010", "HTTP/1.0"] {
            assert_eq!(check(url, "POST /chat/key", sender), "ok", "{sender}");
            assert_eq!(check(url, "POST /chat/", sender), "ok", "{sender}");
            assert_eq!(check(url, "GET /chat/ops/json", sender), "no_such_path", "{sender}");
        }
        assert_eq!(check("https://example.org/", "POST /chat/key", FORWARDED), "ok");
        assert_eq!(check("https://example.org/app/", "GET /app/mark.svg", FORWARDED), "ok");
    }
}
