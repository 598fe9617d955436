//! Converts webhooks from monitoring and code hosting services into notices. This module does no I/O and knows nothing
//! about rooms or connections.
//!
//! `reader` drives the conversion: `body` unwraps forms, and `splitter` hands out alerts and commits one at a time.
//! There is one submodule per service, which decides which events are worth posting. All of them use `payload` to read
//! untrusted JSON and `text` to sanitize and truncate text. GitHub and GitLab also share `code_host` and
//! `builds`. `monitor` pairs the failures and recoveries of tools that have no format of their own.

mod alerts;
mod body;
mod builds;
mod code_host;
mod github;
mod gitlab;
mod monitor;
mod payload;
mod reader;
mod slack;
mod splitter;
mod text;

#[cfg(test)]
mod tests;

pub(in crate::protocol) use self::monitor::{MonitorState, restrict_key};
pub(in crate::protocol) use self::payload::repair as repair_json;
pub(crate) use self::reader::WebhookReader;
pub(in crate::protocol) use self::text::is_unrated;
use crate::model::{Notice, Report};

/// The service that sends a webhook. Its name is the path segment after `/hooks/` and the author of its notices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum WebhookSender {
    Alertmanager,
    Grafana,
    Github,
    Gitlab,
    /// Any sender that uses the format of Slack's incoming webhooks.
    Slack,
}

impl WebhookSender {
    pub const ALL: [WebhookSender; 5] = [
        WebhookSender::Alertmanager,
        WebhookSender::Grafana,
        WebhookSender::Github,
        WebhookSender::Gitlab,
        WebhookSender::Slack,
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            WebhookSender::Alertmanager => "alertmanager",
            WebhookSender::Grafana => "grafana",
            WebhookSender::Github => "github",
            WebhookSender::Gitlab => "gitlab",
            WebhookSender::Slack => "slack",
        }
    }
}

/// A parsed webhook request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WebhookDelivery {
    /// `None` if there is nothing to post, as for a ping.
    pub notice: Option<Notice<'static>>,
    /// The idempotency key. Retries of this delivery have the same key, and every other delivery has a different one.
    pub once: Option<String>,
    /// The alerts that the notice describes, or its version.
    pub report: Option<Box<Report>>,
}

/// The result of converting an event.
struct Post {
    notice: Notice<'static>,
    report: Option<Report>,
}

impl From<Notice<'static>> for Post {
    fn from(notice: Notice<'static>) -> Post {
        Post { notice, report: None }
    }
}

/// Parses a webhook request. `header` looks up a header case-insensitively, and `bytes_max` is the message size limit.
///
/// # Errors
/// Returns an error message intended for the user who configured the webhook.
pub fn read(
    sender: WebhookSender,
    header: &dyn Fn(&str) -> Option<String>,
    body: &[u8],
    bytes_max: usize,
) -> Result<WebhookDelivery, String> {
    WebhookReader::new(sender, header, bytes_max).read(body)
}
