//! Converts webhooks from monitoring and code hosting services into notices. This module does no I/O and knows nothing
//! about rooms or connections.
//!
//! There is one submodule per service, which decides which events are worth posting. All of them use `payload` to read
//! untrusted JSON and `text` to sanitize and truncate text. GitHub and GitLab also share `code_host`.

mod alertmanager;
mod code_host;
mod github;
mod gitlab;
mod grafana;
mod members;
mod payload;
mod slack;
mod text;

#[cfg(test)]
mod tests;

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
    let document = payload::parse(body)?;
    let json = document.root();
    let post = match sender {
        WebhookSender::Alertmanager => alertmanager::read(json)?,
        WebhookSender::Grafana => grafana::read(json)?,
        WebhookSender::Github => github::read(&header("X-GitHub-Event").unwrap_or_default(), json)?,
        WebhookSender::Gitlab => gitlab::read(json)?,
        WebhookSender::Slack => Some(slack::read(json)?.into()),
    };
    let notice = post.as_ref().map(|post| text::fit(&post.notice, bytes_max));
    let report = post.and_then(|post| post.report).map(Box::new);
    if notice.as_ref().is_some_and(Notice::is_empty) {
        return Err("the payload has no displayable content: check the sender's template".to_string());
    }
    Ok(WebhookDelivery { notice, once: delivery_id(sender, header, body), report })
}

/// Returns the unique ID of a delivery, if the sender provides one.
fn delivery_id(sender: WebhookSender, header: &dyn Fn(&str) -> Option<String>, body: &[u8]) -> Option<String> {
    let named = |name: &str| header(name).filter(|value| !value.is_empty());
    match sender {
        WebhookSender::Github => named("Idempotency-Key").or_else(|| named("X-GitHub-Delivery")),
        // GitLab sends `Idempotency-Key` since version 17.4. Older versions only send an ID that is shared by all
        // events caused by the same request, so combine that ID with the body.
        WebhookSender::Gitlab => named("Idempotency-Key").or_else(|| {
            let event = named("X-Gitlab-Event-UUID")?;
            Some(text::key(&[&event, &String::from_utf8_lossy(body)]))
        }),
        // These services deliberately resend identical payloads as reminders, so the body cannot identify a delivery.
        WebhookSender::Alertmanager | WebhookSender::Grafana | WebhookSender::Slack => named("Idempotency-Key"),
    }
}
