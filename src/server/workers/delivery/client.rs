//! Sends one POST request, and returns the reply.

use std::io::Read;

use super::reply::Reply;
use super::vapid::TokenCache;
use crate::config::DeliveryConfig;
use crate::limits;
use crate::model::DeliveryError;
use crate::server::workers::http_client::HttpClient;
use crate::types::Span;

#[derive(Debug)]
pub(super) struct Post {
    pub url: String,
    /// With lowercase names.
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

pub(super) struct Client {
    pub config: DeliveryConfig,
    pub tokens: TokenCache,
    http: HttpClient,
}

impl Client {
    pub fn new(config: DeliveryConfig) -> Client {
        let http = HttpClient::new(config.proxy.clone(), config.ca_certificates.clone(), limits::DELIVERY_TIMEOUT);
        Client { config, tokens: TokenCache::default(), http }
    }

    /// `now_ms` is the Unix time.
    pub fn send(&self, post: Post, now_ms: u64) -> Result<Reply, DeliveryError> {
        let response = self.http.send(&post.url, &post.headers, Some(&post.body))?;
        let status = response.status().as_u16();
        let delay = response.headers().get("retry-after").and_then(|value| retry_after(value.to_str().ok()?, now_ms));
        let mut body = Vec::new();
        // The status counts even if the body does not arrive.
        let _ = response.into_body().into_reader().take(limits::DELIVERY_RESPONSE_BYTES_MAX).read_to_end(&mut body);
        Ok(Reply { status, retry_after: delay, body })
    }
}

/// Parses the value of `Retry-After`, which is in seconds or a date.
fn retry_after(value: &str, now_ms: u64) -> Option<Span> {
    let until_date = || {
        let date = jiff::fmt::rfc2822::parse(value.trim()).ok()?;
        Some(u64::try_from(date.timestamp().as_millisecond()).ok()?.saturating_sub(now_ms))
    };
    let ms = value.trim().parse::<u64>().ok().map(|seconds| seconds.saturating_mul(1000)).or_else(until_date)?;
    Some(Span::from_ms(ms.min(limits::RETRY_AFTER_MAX.as_ms())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_in_seconds_or_a_date_and_at_most_an_hour() {
        let seconds = |value| retry_after(value, 1_800_000_000_000).map(|delay| delay.as_ms() / 1000);
        assert_eq!([" 60", "0", "18446744073709551615"].map(seconds), [60, 0, 3600].map(Some));
        assert_eq!(["Fri, 15 Jan 2027 08:02:00 GMT", "Thu, 14 Jan 2027 08:02:00 GMT"].map(seconds), [120, 0].map(Some));
        assert_eq!(["", "-1", "soon"].map(seconds), [None; 3]);
    }
}
