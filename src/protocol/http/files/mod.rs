//! Files over HTTP.
//!
//! - `upload`: the body of a publish request that is a file. `body`, `form`: its framing.
//! - `download`: `GET /api/v1/files/ID`, with `range` and the `headers` that make a file safe to open in a browser.

mod body;
mod download;
mod form;
mod headers;
mod list;
mod range;
#[cfg(test)]
mod tests;
mod upload;

pub use body::FileBody;
pub(super) use download::FileDownload;
pub(super) use list::list;
pub(super) use upload::FileUpload;

use super::{HttpRequest, admission};
use crate::config::PublicUrl;

/// Headers that only a proxy sets, besides those that name the client.
const PROXY_HEADERS: [&str; 4] = ["X-Forwarded-Host", "X-Forwarded-Proto", "X-Forwarded-Prefix", "Via"];

/// Returns the start of the file URLs for this client, which is the address that it sent its request to. ntfy's apps
/// send their credentials only there. Behind a proxy, that is `public_url` if it is set.
pub(super) fn base_url(request: &HttpRequest, public_url: Option<&PublicUrl>) -> Option<String> {
    let has_proxy_header = PROXY_HEADERS.iter().any(|name| request.header(name).is_some());
    let is_direct = public_url.is_none_or(|url| !has_proxy_header && !admission::is_sent_to(request, url));
    let direct = is_direct.then(|| requested_origin(request)).flatten();
    direct.or_else(|| Some(public_url?.to_string().trim_end_matches('/').to_string()))
}

fn requested_origin(request: &HttpRequest) -> Option<String> {
    // These headers need no trust, because only their sender gets the result. It is inserted into JSON as it is.
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
    let host = request.header("Host").filter(|host| !host.is_empty() && host.bytes().all(is_plain))?;
    let is_https = request.header("X-Forwarded-Proto").map_or(request.is_tls, |scheme| scheme.starts_with("https"));
    Some(format!("{}://{host}", if is_https { "https" } else { "http" }))
}
