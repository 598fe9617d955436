//! Reads a webhook's body, either at once or as it arrives.

use super::alerts::{self, AlertFold};
use super::code_host::{Commits, remove_mentions};
use super::splitter::Splitter;
use super::text::{self, KeyHasher};
use super::{Post, WebhookDelivery, WebhookSender, body, github, gitlab, payload, slack};
use crate::limits::{WEBHOOK_PART_BYTES_MAX, WEBHOOK_STREAM_BYTES_MAX};
use crate::model::Notice;
use crate::protocol::json::{Document, Json};

/// An incremental [`read`](super::read). The result does not depend on how the body is split.
///
/// Memory use does not depend on the number of alerts or commits, and the work of `feed` is proportional to the bytes
/// fed. Forms and Slack messages are buffered, and rejected if they exceed `WEBHOOK_PART_BYTES_MAX`.
pub(crate) struct WebhookReader {
    sender: WebhookSender,
    /// The `X-GitHub-Event` header.
    event: String,
    message_bytes_max: usize,
    id: DeliveryId,
    input: Input,
    splitter: Splitter,
    elements: Elements,
}

enum Input {
    /// There has only been whitespace so far.
    Blank,
    Streamed,
    Buffered(Vec<u8>),
    Failed(String),
}

/// What is kept of the payload's long array.
enum Elements {
    Alerts(Box<AlertFold>),
    Commits(Commits),
}

impl Elements {
    fn add(&mut self, element: Json<'_>) {
        match self {
            Elements::Alerts(alerts) => alerts.add(element),
            Elements::Commits(commits) => commits.add(element),
        }
    }
}

impl WebhookReader {
    /// Returns the size above which a body should be rejected without reading it.
    pub(crate) fn body_bytes_max(sender: WebhookSender) -> usize {
        if sender == WebhookSender::Slack { WEBHOOK_PART_BYTES_MAX } else { WEBHOOK_STREAM_BYTES_MAX }
    }

    /// Consumes the next part of the body. After an error, the rest is ignored, and `finish` returns the error.
    pub(crate) fn feed(&mut self, mut bytes: &[u8]) {
        self.id.update(bytes);
        if matches!(self.input, Input::Blank) {
            bytes = body::trim_start(bytes);
            self.input = match bytes.first() {
                None => return,
                Some(b'{') if self.sender != WebhookSender::Slack => Input::Streamed,
                Some(_) => Input::Buffered(Vec::new()),
            };
        }
        match &mut self.input {
            Input::Streamed => {
                if let Err(error) = self.split(bytes) {
                    self.input = Input::Failed(error);
                }
            }
            // One byte beyond the limit is enough to reject the body.
            Input::Buffered(buffer) => {
                buffer.extend_from_slice(&bytes[..bytes.len().min(WEBHOOK_PART_BYTES_MAX + 1 - buffer.len())]);
            }
            Input::Blank | Input::Failed(_) => {}
        }
    }

    /// Ends the body.
    ///
    /// # Errors
    /// Returns an error message intended for the user who configured the webhook.
    pub(crate) fn finish(mut self) -> Result<WebhookDelivery, String> {
        match std::mem::replace(&mut self.input, Input::Blank) {
            Input::Blank => self.finish_buffered(&[]),
            Input::Buffered(buffer) => self.finish_buffered(&buffer),
            Input::Streamed => self.finish_streamed(),
            Input::Failed(error) => Err(error),
        }
    }

    /// Starts reading a request. The arguments are those of [`read`](super::read).
    pub(crate) fn new(sender: WebhookSender, header: &dyn Fn(&str) -> Option<String>, bytes_max: usize) -> Self {
        let (array, elements) = match sender {
            WebhookSender::Alertmanager | WebhookSender::Grafana => ("alerts", Elements::Alerts(Box::default())),
            _ => ("commits", Elements::Commits(Commits::default())),
        };
        WebhookReader {
            sender,
            event: header("X-GitHub-Event").unwrap_or_default(),
            message_bytes_max: bytes_max,
            id: DeliveryId::new(sender, header),
            input: Input::Blank,
            splitter: Splitter::new(array),
            elements,
        }
    }

    /// Reads a complete body without copying it.
    pub(super) fn read(mut self, bytes: &[u8]) -> Result<WebhookDelivery, String> {
        self.id.update(bytes);
        let bytes = body::trim_start(bytes);
        if bytes.starts_with(b"{") && self.sender != WebhookSender::Slack {
            self.split(bytes)?;
            return self.finish_streamed();
        }
        self.finish_buffered(bytes)
    }

    fn split(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.splitter.feed(bytes, &mut |element| self.elements.add(element))
    }

    fn finish_buffered(mut self, bytes: &[u8]) -> Result<WebhookDelivery, String> {
        let json = body::json_text(bytes)?;
        if self.sender != WebhookSender::Slack {
            self.split(&json)?;
            return self.finish_streamed();
        }
        let mut document = Document::default();
        payload::parse(&json, &mut document).map_err(|error| format!("the body {error}"))?;
        deliver(Some(slack::read(document.root())?.into()), self.id, self.message_bytes_max)
    }

    fn finish_streamed(self) -> Result<WebhookDelivery, String> {
        let envelope = self.splitter.finish()?;
        let json = envelope.root();
        let is_code_host = matches!(self.elements, Elements::Commits(_));
        let mut post = match (self.elements, self.sender) {
            (Elements::Alerts(fold), WebhookSender::Grafana) => alerts::grafana::read(json, *fold)?,
            (Elements::Alerts(fold), _) => alerts::read(json, *fold)?,
            (Elements::Commits(commits), WebhookSender::Github) => github::read(&self.event, json, &commits)?,
            (Elements::Commits(commits), _) => gitlab::read(json, &commits)?,
        };
        if let Some(post) = post.as_mut().filter(|_| is_code_host) {
            remove_mentions(&mut post.notice);
        }
        deliver(post, self.id, self.message_bytes_max)
    }
}

fn deliver(post: Option<Post>, id: DeliveryId, bytes_max: usize) -> Result<WebhookDelivery, String> {
    let notice = post.as_ref().map(|post| text::fit(&post.notice, bytes_max));
    if notice.as_ref().is_some_and(Notice::is_empty) {
        return Err("the payload has no displayable content: check the sender's template".to_string());
    }
    Ok(WebhookDelivery { notice, once: id.finish(), report: post.and_then(|post| post.report).map(Box::new) })
}

/// The unique ID of a delivery. Monitoring services deliberately resend identical payloads as reminders, so the body
/// alone cannot identify one.
enum DeliveryId {
    Header(Option<String>),
    HeaderAndBody(Box<KeyHasher>),
}

impl DeliveryId {
    fn new(sender: WebhookSender, header: &dyn Fn(&str) -> Option<String>) -> DeliveryId {
        let named = |name: &str| header(name).filter(|value| !value.is_empty());
        match (named("Idempotency-Key"), sender) {
            (None, WebhookSender::Github) => DeliveryId::Header(named("X-GitHub-Delivery")),
            // Before version 17.4, GitLab only sends an ID that is shared by all events caused by the same request.
            (None, WebhookSender::Gitlab) => named("X-Gitlab-Event-UUID")
                .map_or(DeliveryId::Header(None), |event| DeliveryId::HeaderAndBody(Box::new(KeyHasher::new([event])))),
            (key, _) => DeliveryId::Header(key),
        }
    }

    fn update(&mut self, body: &[u8]) {
        if let DeliveryId::HeaderAndBody(hasher) = self {
            hasher.update(body);
        }
    }

    fn finish(self) -> Option<String> {
        match self {
            DeliveryId::Header(id) => id,
            DeliveryId::HeaderAndBody(mut hasher) => {
                hasher.end_name();
                Some(hasher.key())
            }
        }
    }
}
