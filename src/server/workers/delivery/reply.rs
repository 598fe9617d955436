//! Decides what a service's reply means, by the rules of its endpoint or else by its status.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use serde_json::Value;

use crate::config::{Endpoint, ReplyResult, ReplyRule};
use crate::limits;
use crate::model::{DeliveryError, FailedReply, FailureKind};
use crate::types::Span;
use crate::util::plain_text::repair_line;
use crate::util::text::percent::percent_encode;
use crate::util::text::redact::redact;
use crate::util::text::truncate::shorten;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Acceptance {
    Accepted,
    /// The service has yet to find out whether it can deliver.
    Queued,
}

#[derive(Debug)]
pub(crate) struct Reply {
    pub status: u16,
    pub retry_after: Option<Span>,
    /// The start of the body.
    pub body: Vec<u8>,
}

impl Reply {
    /// Returns the result without reading the body.
    pub fn by_status(&self) -> Result<Acceptance, DeliveryError> {
        match (self.status, self.retry_after) {
            (200..300, _) => Ok(Acceptance::Accepted),
            (status @ 400.., Some(delay)) => Err(DeliveryError::Throttled(status, delay)),
            (status, _) => Err(DeliveryError::Status(status)),
        }
    }

    /// Returns the result of a request to `recipient` at `endpoint`.
    pub fn by_rules(&self, endpoint: &Endpoint, recipient: &str) -> Result<Acceptance, DeliveryError> {
        if endpoint.replies.is_empty() {
            return self.by_status();
        }
        let body = Body::parse(&self.body);
        let rule =
            endpoint.replies.rules.iter().find(|rule| rule.statuses.contains(&self.status) && body.matches(rule));
        let delay = self.retry_after.filter(|_| self.status >= 400).max(rule.and_then(|rule| rule.delay));
        let kind = match rule.map(|rule| rule.result) {
            None if (200..300).contains(&self.status) => return Ok(Acceptance::Accepted),
            None => FailureKind::of_status(self.status),
            Some(ReplyResult::Accepted) => return Ok(Acceptance::Accepted),
            Some(ReplyResult::Queued) => return Ok(Acceptance::Queued),
            Some(ReplyResult::Retry) => FailureKind::Temporary,
            Some(ReplyResult::TooLong) => FailureKind::TooLong,
            Some(ReplyResult::Rejected) => FailureKind::Rejected,
        };
        // The order matters: removing control characters can join the parts of a secret, and a cut can leave half of one.
        let reason = body.reason(&endpoint.replies.error_fields, rule);
        let reason = redact(&repair_line(&reason), &private_values(endpoint, recipient));
        Err(DeliveryError::Reply(FailedReply {
            status: self.status,
            // A service that names a time for the retry knows better than a rule.
            kind: delay.map_or(kind, FailureKind::Throttled),
            reason: shorten(&reason, limits::REPLY_REASON_BYTES_MAX),
        }))
    }
}

struct Body<'a> {
    text: Cow<'a, str>,
    /// A line of plain text counts as a JSON string. Any other body that is not JSON counts as `null`.
    json: Value,
}

impl Body<'_> {
    fn parse(bytes: &[u8]) -> Body<'_> {
        let text = String::from_utf8_lossy(bytes);
        let line = text.trim_start_matches('\u{FEFF}').trim();
        // Markup is no reason, and truncated JSON may repeat the whole notification.
        let is_plain = !line.is_empty() && !line.starts_with(['{', '[', '<']) && !line.contains('\n');
        let json = serde_json::from_str(line).unwrap_or_else(|_| if is_plain { line.into() } else { Value::Null });
        Body { text, json }
    }

    fn field(&self, pointer: &str) -> Option<&Value> {
        self.json.pointer(pointer).filter(|value| !value.is_null())
    }

    /// Returns a field that is a string, a number or a Boolean.
    fn scalar(&self, pointer: &str) -> Option<String> {
        match self.field(pointer)? {
            Value::String(text) => Some(text.clone()),
            Value::Array(_) | Value::Object(_) => None,
            other => Some(other.to_string()),
        }
    }

    fn matches(&self, rule: &ReplyRule) -> bool {
        let contains = |text: &str, wanted: &str| text.to_ascii_lowercase().contains(wanted);
        match (&rule.field, &rule.contains) {
            (Some(field), Some(wanted)) => self.scalar(field).is_some_and(|text| contains(&text, wanted)),
            (Some(field), None) => self.field(field).is_some(),
            (None, Some(wanted)) => contains(&self.text, wanted),
            (None, None) => true,
        }
    }

    /// Joins the error fields. If the reply has none, it names the field that the rule has matched.
    fn reason(&self, error_fields: &[String], rule: Option<&ReplyRule>) -> String {
        let parts = error_fields.iter().filter_map(|field| self.scalar(field)).filter(|text| !text.trim().is_empty());
        let reason = Vec::from_iter(parts).join(": ");
        let matched = || {
            let field = rule?.field.as_deref()?;
            Some(format!("{} {}", field.trim_start_matches('/'), self.scalar(field)?))
        };
        if reason.is_empty() { matched().unwrap_or_default() } else { reason }
    }
}

/// Returns the values of a request that no reason may repeat, with their parts, in each form in which they are sent.
fn private_values(endpoint: &Endpoint, recipient: &str) -> Vec<String> {
    let credential = String::from_utf8_lossy(endpoint.credential.as_ref().map_or(&[], |it| &it.0));
    let values = [&*credential, recipient, endpoint.sender.as_deref().unwrap_or_default()];
    let parts = values.into_iter().flat_map(|value| value.split([':', ',', ' ', '\t']));
    let forms = values.into_iter().chain(parts).flat_map(|value| [value.to_string(), percent_encode(value)]);
    forms.chain([STANDARD_NO_PAD.encode(&*credential)]).filter(|value| !value.is_empty()).collect()
}

#[cfg(test)]
mod tests;
