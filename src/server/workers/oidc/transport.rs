//! Calls one of the provider's endpoints over HTTPS, and bounds the response.

use std::io::Read;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use ureq::http::HeaderMap;

use super::{failure, quote, unavailable};
use crate::limits;
use crate::node::interface::ProviderError;
use crate::server::workers::http_client::HttpClient;

/// A request. It is a POST request if it has a form.
pub(super) struct Call<'a> {
    /// What the endpoint is, for error messages.
    pub name: &'static str,
    pub url: &'a str,
    pub authorization: Option<String>,
    pub form: Option<String>,
}

pub(super) struct Reply {
    name: &'static str,
    pub status: u16,
    headers: HeaderMap,
    body: Vec<u8>,
}

/// An error response of OAuth.
#[derive(Default, Deserialize)]
pub(super) struct OauthError {
    pub error: String,
    pub error_description: Option<String>,
}

impl OauthError {
    pub fn describe(&self) -> String {
        quote(&self.error_description.as_ref().map_or(self.error.clone(), |text| format!("{}: {text}", self.error)))
    }
}

impl<'a> Call<'a> {
    pub fn get(name: &'static str, url: &'a str) -> Call<'a> {
        Call { name, url, authorization: None, form: None }
    }

    pub fn send(self, http: &HttpClient) -> Result<Reply, ProviderError> {
        let Call { name, url, authorization, form } = self;
        check_https(name, url)?;
        let headers = [
            ("accept", Some("application/json, application/jwt;q=0.9".to_string())),
            ("authorization", authorization),
            ("content-type", form.as_ref().map(|_| "application/x-www-form-urlencoded".to_string())),
        ];
        let headers = Vec::from_iter(headers.into_iter().filter_map(|(name, value)| Some((name.to_string(), value?))));
        let unreachable = |cause: String| {
            let hint = if cause.contains("UnknownIssuer") { "; for a private CA, set ca_file in [oidc]" } else { "" };
            unavailable(&format!("its {name} at {}: {cause}{hint}", quote(url.split('/').nth(2).unwrap_or_default())))
        };
        let response = http.send(url, &headers, form.as_deref().map(str::as_bytes));
        let (head, content) = response.map_err(|error| unreachable(error.to_string()))?.into_parts();
        let (status, max, mut body) = (head.status.as_u16(), limits::PROVIDER_RESPONSE_BYTES_MAX, Vec::new());
        if status >= 500 || status == 429 {
            return Err(unreachable(format!("status {status}")));
        }
        content.into_reader().take(max + 1).read_to_end(&mut body).map_err(|error| unreachable(error.to_string()))?;
        if body.len() as u64 > max {
            return Err(failure(format!("the response of the provider's {name} is larger than {} KiB", max / 1024)));
        }
        Ok(Reply { name, status, headers: head.headers, body })
    }
}

pub(super) fn check_https(name: &str, url: &str) -> Result<(), ProviderError> {
    if url.starts_with("https://") {
        Ok(())
    } else {
        Err(failure(format!("the provider's {name} {} does not use HTTPS", quote(url))))
    }
}

impl Reply {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Parses a successful response. The error does not quote it, because it may contain tokens.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, ProviderError> {
        let problem = match serde_json::from_slice(&self.body) {
            _ if self.status != 200 => format!("has the status {}", self.status),
            Ok(value) => return Ok(value),
            Err(error) if error.to_string().starts_with("missing field") => format!("is incomplete: {error}"),
            Err(_) => "is not the expected JSON".to_string(),
        };
        Err(failure(format!("the response of the provider's {} {problem}", self.name)))
    }

    /// Returns the body of a successful response that is a JSON Web Token.
    pub fn jwt(&self) -> Option<&str> {
        let media_type = self.header("content-type")?.split(';').next()?.trim();
        let is_jwt = self.status == 200 && media_type.eq_ignore_ascii_case("application/jwt");
        str::from_utf8(&self.body).ok().filter(|_| is_jwt).map(str::trim)
    }

    pub fn error(&self) -> OauthError {
        let status = |_| OauthError { error: format!("status {}", self.status), error_description: None };
        serde_json::from_slice(&self.body).unwrap_or_else(status)
    }
}
