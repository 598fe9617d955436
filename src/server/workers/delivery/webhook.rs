//! Builds the requests to the operator's endpoints: webhooks, which are signed as Standard Webhooks, and wake-up calls
//! through ntfy's relay. Every value is escaped for the place that it is put in.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::{digest, hmac};
use serde_json::{Value, json};

use super::client::Post;
use crate::config::{BodyFormat, Endpoint, Placeholder, RequestTemplate};
use crate::limits;
use crate::model::{InboxItem, IncidentEvent, Notification, Subject};
use crate::protocol::http::{PollId, TEST_ITEM};
use crate::util::plain_text::repair_line;
use crate::util::text::json_line;
use crate::util::text::percent::percent_encode;
use crate::util::text::truncate::shorten;

/// Servers reject long URLs and headers, so the values in them are cut.
const SHORT_VALUE_BYTES: usize = 1024;

/// Returns the value of a placeholder. The template cuts the end of one that exceeds `limit`.
fn value(
    placeholder: Placeholder,
    limit: usize,
    endpoint: &Endpoint,
    recipient: &str,
    notification: &Notification,
) -> String {
    let item = notification.item();
    let credential = || String::from_utf8_lossy(endpoint.credential.as_ref().map_or(&[], |it| &it.0));
    let keep_error =
        |text: String| if notification.is_job_report() { notification.shorten(&text, limit) } else { text };
    match placeholder {
        Placeholder::Id => notification.id.clone(),
        Placeholder::Type => notification.type_name().to_string(),
        Placeholder::Title => notification.title(),
        Placeholder::Text => keep_error(notification.text()),
        Placeholder::Url => notification.link(),
        Placeholder::TakeUrl => notification.take_url().unwrap_or_default(),
        Placeholder::Priority => notification.priority().to_string(),
        Placeholder::Room => item.map_or(String::new(), |item| item.room.clone()),
        Placeholder::User => item.map_or(String::new(), |item| item.user.clone()),
        Placeholder::Account => notification.account.clone(),
        Placeholder::Recipient => recipient.to_string(),
        Placeholder::Cluster => notification.cluster.clone(),
        Placeholder::Credential => credential().into_owned(),
        Placeholder::CredentialUser => credential().split(':').take(1).collect(),
        Placeholder::CredentialBase64 => STANDARD.encode(&*credential()),
        Placeholder::Summary => keep_error(notification.summary()),
        Placeholder::Sms => notification.sms(limit.min(limits::SMS_LENGTH_MAX)),
        Placeholder::Key => notification.key().to_string(),
        Placeholder::Event => notification.event().name().to_string(),
        Placeholder::Level => {
            endpoint.level(notification.priority(), notification.incident.is_emergency).cloned().unwrap_or_default()
        }
        Placeholder::Destination => notification.incident.destination.to_string(),
        Placeholder::Sender => endpoint.sender.clone().unwrap_or_default(),
    }
}

/// Returns text that is one line of ASCII, as an encoded word of RFC 2047 if it needs to be or looks like one.
fn header_value(text: &str) -> String {
    let line = shorten(&repair_line(text), SHORT_VALUE_BYTES);
    let is_plain = line.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ') && !line.contains("=?");
    if is_plain { line } else { format!("=?UTF-8?B?{}?=", STANDARD.encode(line)) }
}

fn path_value(text: &str) -> String {
    // A segment of dots would lead to another path, even if they were percent-encoded.
    percent_encode(&shorten(if matches!(text, "." | "..") { "…" } else { text }, SHORT_VALUE_BYTES))
}

/// Builds the URL and the configured headers.
fn addressed(endpoint: &Endpoint, request: &RequestTemplate, value: &impl Fn(Placeholder, usize) -> String) -> Post {
    let value = |placeholder, limit: usize| value(placeholder, limit.min(SHORT_VALUE_BYTES));
    // The credential is the operator's own, and may be long or have several path segments.
    let escaped = |escape: fn(&str) -> String| {
        move |it: Placeholder, text: &str| if it.is_credential() { text.to_string() } else { escape(text) }
    };
    let headers =
        endpoint.headers.iter().map(|(name, template)| (name.clone(), template.render(value, escaped(header_value))));
    let url = endpoint.origin.clone() + &request.path.render(value, escaped(path_value));
    Post { url, headers: headers.collect(), body: Vec::new() }
}

fn default_body(recipient: &str, notification: &Notification) -> String {
    let time = jiff::Timestamp::from_millisecond(notification.time_ms as i64).unwrap_or_default();
    let range = if let Subject::Items { first, last, .. } = notification.subject { Some((first, last)) } else { None };
    let item = notification.item().cloned().map(|item| match notification.is_brief {
        true => InboxItem { text: notification.text(), ..item },
        false => item,
    });
    let mut body: Value = json!({
        "type": notification.type_name(),
        "timestamp": time.to_string(),
        "data": {
            "id": notification.id,
            "key": notification.key(),
            "event": notification.event().name(),
            "cluster": notification.cluster,
            "account": notification.account,
            "recipient": recipient,
            "title": notification.title(),
            "text": notification.text(),
            "url": notification.link(),
            "priority": notification.priority(),
            "count": notification.count(),
            "range": range,
            "item": item,
        },
    });
    if let Some(url) = notification.take_url() {
        body["data"]["take_url"] = url.into();
    }
    json_line::to_string(&body)
}

/// Builds a webhook. `now` is the Unix time in seconds.
pub(super) fn signed(endpoint: &Endpoint, recipient: &str, notification: &Notification, now: u64) -> Post {
    let value = |placeholder, limit| value(placeholder, limit, endpoint, recipient, notification);
    let (content_type, escape): (_, fn(&str) -> String) = match endpoint.format {
        BodyFormat::Json => ("application/json", |text| {
            let quoted = json_line::to_string(&text);
            quoted[1..quoted.len() - 1].to_string()
        }),
        BodyFormat::Form => ("application/x-www-form-urlencoded", percent_encode),
        BodyFormat::Text => ("text/plain; charset=utf-8", str::to_string),
    };
    let of_event = match notification.event() {
        IncidentEvent::Triggered => notification.take_url().and(endpoint.with_take_link.as_ref()),
        IncidentEvent::Taken => endpoint.on_taken.as_ref(),
        IncidentEvent::Resolved => endpoint.on_resolved.as_ref(),
        IncidentEvent::Withdrawn => endpoint.on_withdrawn.as_ref(),
    };
    let request = of_event.unwrap_or(&endpoint.request);
    let body = match &request.body {
        Some(template) => template.render(value, |_, text| escape(text)),
        None => default_body(recipient, notification),
    };
    let content = format!("{}.{now}.{body}", notification.id);
    let sign = |secret: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), content.as_bytes());
    let signatures: Vec<_> = endpoint.secrets.iter().map(|it| format!("v1,{}", STANDARD.encode(sign(&it.0)))).collect();
    let mut post = Post { body: body.into_bytes(), ..addressed(endpoint, request, &value) };
    if post.headers.iter().all(|(name, _)| name != "content-type") {
        post.headers.push(("content-type".into(), content_type.into()));
    }
    post.headers
        .extend([("webhook-id".into(), notification.id.clone()), ("webhook-timestamp".into(), now.to_string())]);
    post.headers.extend((!signatures.is_empty()).then(|| ("webhook-signature".into(), signatures.join(" "))));
    post
}

/// Builds the request that makes ntfy's iOS app fetch an item from the cluster. It has only a poll id and a hash.
pub(super) fn relayed(endpoint: &Endpoint, topic_url: &str, notification: &Notification) -> Post {
    let mut post = addressed(endpoint, &endpoint.request, &|placeholder, limit| {
        value(placeholder, limit, endpoint, "", notification)
    });
    let topic = hex::encode(digest::digest(&digest::SHA256, topic_url.as_bytes()));
    post.url = format!("{}/{topic}", post.url.trim_end_matches('/'));
    let item = notification.item().map_or(TEST_ITEM, |item| item.id);
    let id = PollId { item, more: notification.count().saturating_sub(1) };
    post.headers.push(("x-poll-id".into(), id.to_string()));
    post
}

#[cfg(test)]
mod tests;
