//! The keys of an endpoint that say how its service's replies are read: `replies` and `error_fields`.

use std::ops::RangeInclusive;

use serde::Deserialize;

use crate::config::parse_duration;
use crate::limits;
use crate::types::Span;

/// What a reply means.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ReplyResult {
    Accepted,
    /// Accepted, but the service has yet to find out whether it can deliver.
    Queued,
    Retry,
    TooLong,
    Rejected,
}

/// A rule matches a reply that meets all of its conditions.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ReplyRule {
    pub statuses: RangeInclusive<u16>,
    /// A JSON pointer to a value that must exist.
    pub field: Option<String>,
    /// In ASCII lowercase. That value, or without `field` the body, must contain it.
    pub contains: Option<String>,
    pub result: ReplyResult,
    /// The least time until the destination's next request. Only a `Retry` has one.
    pub delay: Option<Span>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct ReplyRules {
    /// The first one that matches decides.
    pub rules: Vec<ReplyRule>,
    /// JSON pointers to the parts of the service's reason for a failure.
    pub error_fields: Vec<String>,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { status = \"4xx\", result = \"rejected\" }")]
pub(super) struct RawReplyRule {
    status: RawStatus,
    field: Option<String>,
    contains: Option<String>,
    result: ReplyResult,
    delay: Option<String>,
}

#[derive(Clone, Deserialize)]
#[serde(untagged, expecting = "status must be a code such as \"429\", or a class such as \"4xx\"")]
enum RawStatus {
    Number(u16),
    Text(String),
}

impl ReplyRules {
    /// The error starts with the key that it is about.
    pub(super) fn validate(rules: &[RawReplyRule], error_fields: &[String]) -> Result<ReplyRules, String> {
        if rules.len().max(error_fields.len()) > limits::REPLY_RULES_MAX {
            return Err(format!("replies and error_fields can each have at most {} entries", limits::REPLY_RULES_MAX));
        }
        let rules = rules
            .iter()
            .zip(1..)
            .map(|(rule, number)| rule.validate().map_err(|problem| format!("replies, rule {number}: {problem}")));
        let error_fields =
            error_fields.iter().map(|field| pointer(field).map_err(|problem| format!("error_fields: {problem}")));
        Ok(ReplyRules {
            rules: rules.collect::<Result<_, _>>()?,
            error_fields: error_fields.collect::<Result<_, _>>()?,
        })
    }

    pub fn is_empty(&self) -> bool {
        self.rules.is_empty() && self.error_fields.is_empty()
    }
}

impl RawReplyRule {
    fn validate(&self) -> Result<ReplyRule, String> {
        if self.delay.is_some() && self.result != ReplyResult::Retry {
            return Err("delay has no effect unless result is \"retry\"".into());
        }
        if self.contains.as_deref() == Some("") {
            return Err("contains is empty; remove it to match any text".into());
        }
        let delay = self.delay.as_deref().map(|text| parse_delay("delay", text, limits::RETRY_AFTER_MAX));
        Ok(ReplyRule {
            statuses: self.status.validate()?,
            field: self.field.as_deref().map(pointer).transpose()?,
            contains: self.contains.as_deref().map(str::to_ascii_lowercase),
            result: self.result,
            delay: delay.transpose()?,
        })
    }
}

impl RawStatus {
    fn validate(&self) -> Result<RangeInclusive<u16>, String> {
        let text = match self {
            RawStatus::Number(number) => number.to_string(),
            RawStatus::Text(text) => text.trim().to_ascii_lowercase(),
        };
        let range = match text.strip_suffix("xx") {
            Some(class) => class.parse::<u8>().map(|class| u16::from(class) * 100).map(|first| first..=first + 99),
            None => text.parse().map(|status| status..=status),
        };
        let valid = range.ok().filter(|range| (200..600).contains(range.start()));
        valid.ok_or_else(|| format!("status {text:?} must be a code from 200 to 599, or a class such as \"4xx\""))
    }
}

fn pointer(text: &str) -> Result<String, String> {
    if text.is_empty() || text.starts_with('/') {
        Ok(text.to_string())
    } else {
        Err(format!("{text:?} must be a JSON pointer, such as \"/errors/0\""))
    }
}

pub(super) fn parse_delay(key: &str, text: &str, max: Span) -> Result<Span, String> {
    match parse_duration(text) {
        Ok(delay) if delay <= max => Ok(delay),
        Ok(_) => Err(format!("{key} must be at most {} seconds", max.as_ms() / 1000)),
        Err(problem) => Err(format!("{key}: {problem}")),
    }
}
