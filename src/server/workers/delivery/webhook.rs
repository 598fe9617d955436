//! Builds the requests to the operator's endpoints: webhooks, which are signed as Standard Webhooks, and wake-up calls
//! through ntfy's relay. Every value is escaped for the place that it is put in.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::{digest, hmac};
use serde_json::{Value, json};

use super::client::Post;
use crate::config::{BodyFormat, Endpoint, Placeholder};
use crate::model::{Notification, Subject};
use crate::protocol::http::{PollId, TEST_ITEM};
use crate::util::json_line;
use crate::util::percent::percent_encode;
use crate::util::plain_text::repair_line;
use crate::util::truncate::shorten;

/// Servers reject long URLs and headers, so the values in them are cut.
const SHORT_VALUE_BYTES: usize = 1024;

/// Returns the link that opens a notification's message in the web UI.
pub(super) fn link(notification: &Notification) -> String {
    match notification.item() {
        Some(item) if !notification.base_url.is_empty() => {
            format!("{}#{}/{}", notification.base_url, percent_encode(&item.room), item.position)
        }
        _ => notification.base_url.clone(),
    }
}

fn value(placeholder: Placeholder, endpoint: &Endpoint, recipient: &str, notification: &Notification) -> String {
    let item = notification.item();
    match placeholder {
        Placeholder::Id => notification.id.clone(),
        Placeholder::Type => notification.type_name().to_string(),
        Placeholder::Title => notification.title(),
        Placeholder::Text => notification.text(),
        Placeholder::Url => link(notification),
        Placeholder::Priority => notification.priority().to_string(),
        Placeholder::Room => item.map_or(String::new(), |item| item.room.clone()),
        Placeholder::User => item.map_or(String::new(), |item| item.user.clone()),
        Placeholder::Account => notification.account.clone(),
        Placeholder::Recipient => recipient.to_string(),
        Placeholder::Cluster => notification.cluster.clone(),
        Placeholder::Credential => endpoint.credential.iter().map(|it| String::from_utf8_lossy(&it.0)).collect(),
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
fn addressed(endpoint: &Endpoint, value: &impl Fn(Placeholder) -> String) -> Post {
    // The credential is the operator's own, and may be long or have several path segments.
    let escaped = |escape: fn(&str) -> String| {
        move |it| if it == Placeholder::Credential { value(it) } else { escape(&value(it)) }
    };
    let headers =
        endpoint.headers.iter().map(|(name, template)| (name.clone(), template.render(escaped(header_value))));
    let url = endpoint.origin.clone() + &endpoint.path.render(escaped(path_value));
    Post { url, headers: headers.collect(), body: Vec::new() }
}

fn default_body(recipient: &str, notification: &Notification) -> String {
    let time = jiff::Timestamp::from_millisecond(notification.time_ms as i64).unwrap_or_default();
    let range = if let Subject::Items { first, last, .. } = notification.subject { Some((first, last)) } else { None };
    let body: Value = json!({
        "type": notification.type_name(),
        "timestamp": time.to_string(),
        "data": {
            "id": notification.id,
            "cluster": notification.cluster,
            "account": notification.account,
            "recipient": recipient,
            "title": notification.title(),
            "text": notification.text(),
            "url": link(notification),
            "priority": notification.priority(),
            "count": notification.count(),
            "range": range,
            "item": notification.item(),
        },
    });
    json_line::to_string(&body)
}

/// Builds a webhook. `now` is the Unix time in seconds.
pub(super) fn signed(endpoint: &Endpoint, recipient: &str, notification: &Notification, now: u64) -> Post {
    let value = |placeholder| value(placeholder, endpoint, recipient, notification);
    let (content_type, escape): (_, fn(&str) -> String) = match endpoint.format {
        BodyFormat::Json => ("application/json", |text| {
            let quoted = json_line::to_string(&text);
            quoted[1..quoted.len() - 1].to_string()
        }),
        BodyFormat::Form => ("application/x-www-form-urlencoded", percent_encode),
        BodyFormat::Text => ("text/plain; charset=utf-8", str::to_string),
    };
    let body = match &endpoint.body {
        Some(template) => template.render(|placeholder| escape(&value(placeholder))),
        None => default_body(recipient, notification),
    };
    let content = format!("{}.{now}.{body}", notification.id);
    let sign = |secret: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), content.as_bytes());
    let signatures: Vec<_> = endpoint.secrets.iter().map(|it| format!("v1,{}", STANDARD.encode(sign(&it.0)))).collect();
    let mut post = Post { body: body.into_bytes(), ..addressed(endpoint, &value) };
    if post.headers.iter().all(|(name, _)| name != "content-type") {
        post.headers.push(("content-type".into(), content_type.into()));
    }
    post.headers.extend([
        ("webhook-id".into(), notification.id.clone()),
        ("webhook-timestamp".into(), now.to_string()),
        ("webhook-signature".into(), signatures.join(" ")),
    ]);
    post
}

/// Builds the request that makes ntfy's iOS app fetch an item from the cluster. It has only a poll id and a hash.
pub(super) fn relayed(endpoint: &Endpoint, topic_url: &str, notification: &Notification) -> Post {
    let mut post = addressed(endpoint, &|placeholder| value(placeholder, endpoint, "", notification));
    let topic = hex::encode(digest::digest(&digest::SHA256, topic_url.as_bytes()));
    post.url = format!("{}/{topic}", post.url.trim_end_matches('/'));
    let item = notification.item().map_or(TEST_ITEM, |item| item.id);
    let id = PollId { item, more: notification.count().saturating_sub(1) };
    post.headers.push(("x-poll-id".into(), id.to_string()));
    post
}

#[cfg(test)]
mod tests;
