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

use super::request::HttpRequest;
use crate::config::PublicUrl;

/// Returns the start of the file URLs for this client: `public_url`, or else the address that it sent its request to.
pub(super) fn base_url(request: &HttpRequest, public_url: Option<&PublicUrl>) -> Option<String> {
    if let Some(url) = public_url {
        return Some(url.to_string().trim_end_matches('/').to_string());
    }
    // These headers need no trust, because only their sender gets the result. It is inserted into JSON as it is.
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
    let host = request.header("Host").filter(|host| !host.is_empty() && host.bytes().all(is_plain))?;
    let is_https = request.header("X-Forwarded-Proto").map_or(request.is_tls, |scheme| scheme.starts_with("https"));
    Some(format!("{}://{host}", if is_https { "https" } else { "http" }))
}
