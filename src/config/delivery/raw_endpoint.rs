//! Parses and validates an `[[endpoint]]` table.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Deserialize;
use toml::Spanned;

use super::super::Invalid;
use super::endpoint::{BodyFormat, Endpoint, RequestTemplate};
use super::replies::{RawReplyRule, ReplyRules, parse_delay};
use super::split_url;
use super::template::{Placeholder, Template};
use crate::limits;
use crate::model::DestinationKind;
use crate::types::Span;

#[derive(Clone, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RawKind {
    Webhook,
    NtfyRelay,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(in crate::config) struct RawEndpoint {
    pub(super) name: Spanned<String>,
    pub(super) kind: Option<RawKind>,
    pub(super) preset: Option<Spanned<String>>,
    pub(super) url: Option<Spanned<String>>,
    #[serde(default)]
    pub(super) users: Vec<String>,
    pub(super) secret_file: Option<PathBuf>,
    pub(super) credential_file: Option<PathBuf>,
    #[serde(default)]
    pub(super) headers: BTreeMap<String, Spanned<String>>,
    pub(super) body: Option<Spanned<String>>,
    pub(super) take_body: Option<Spanned<String>>,
    pub(super) format: Option<BodyFormat>,
    pub(super) summarize: Option<bool>,
    pub(super) ordered: Option<bool>,
    pub(super) sender: Option<String>,
    pub(super) levels: Option<[String; 5]>,
    pub(super) emergency_level: Option<String>,
    pub(super) on_taken: Option<RawEvent>,
    pub(super) on_resolved: Option<RawEvent>,
    pub(super) on_withdrawn: Option<RawEvent>,
    pub(super) replies: Option<Vec<RawReplyRule>>,
    pub(super) error_fields: Option<Vec<String>>,
    pub(super) retry_min: Option<String>,
    pub(super) concurrency: Option<usize>,
}

/// How the request for an event differs from the endpoint's usual one.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with an optional path and body, such as {}")]
pub(super) struct RawEvent {
    path: Option<String>,
    body: Option<String>,
}

/// The headers that the sender sets itself.
const RESERVED_HEADERS: [&str; 6] =
    ["host", "content-length", "transfer-encoding", "webhook-id", "webhook-timestamp", "webhook-signature"];

impl RawEndpoint {
    pub(super) fn span(&self) -> std::ops::Range<usize> {
        self.name.span()
    }

    pub(super) fn validate(&self, resolve_path: &impl Fn(PathBuf) -> PathBuf) -> Result<Endpoint, Invalid> {
        let name = self.name.get_ref().trim().to_ascii_lowercase();
        let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
        let max = limits::DESTINATION_NAME_BYTES_MAX;
        if !is_name || !(1..=max).contains(&name.len()) {
            let text = format!("an endpoint's name must be 1 to {max} ASCII letters, digits, '-', '_' or '.'");
            return Err((self.span(), text));
        }
        let invalid = |at, problem: &str| (at, format!("endpoint {name}: {problem}"));
        let url =
            self.url.as_ref().ok_or_else(|| invalid(self.span(), "url is missing; set it, or choose a preset"))?;
        let (origin, path) =
            parse_url(url.get_ref()).map_err(|problem| invalid(url.span(), &format!("url {problem}")))?;
        let headers = self.headers.iter().map(|(header, value)| {
            parse_header(header, value.get_ref())
                .map_err(|why| invalid(value.span(), &format!("header {header:?} {why}")))
        });
        let format = self.format.unwrap_or(BodyFormat::Json);
        let body = |key: &str, text: &Option<Spanned<String>>| {
            let parse = |text: &Spanned<String>| {
                self.parse_body(text.get_ref(), format)
                    .map_err(|problem| invalid(text.span(), &format!("{key} {problem}")))
            };
            text.as_ref().map(parse).transpose()
        };
        let request = RequestTemplate { path, body: body("body", &self.body)? };
        let with_take_link =
            body("take_body", &self.take_body)?.map(|it| RequestTemplate { body: Some(it), ..request.clone() });
        let event = |key: &str, raw: &Option<RawEvent>| {
            let parsed = raw.as_ref().map(|raw| self.parse_event(raw, (&origin, &request), format)).transpose();
            parsed.map_err(|problem| invalid(self.span(), &format!("{key}.{problem}")))
        };
        let (on_taken, on_resolved) = (event("on_taken", &self.on_taken)?, event("on_resolved", &self.on_resolved)?);
        let on_withdrawn = event("on_withdrawn", &self.on_withdrawn)?;
        let is_relay = matches!(self.kind, Some(RawKind::NtfyRelay));
        let in_table = |problem: String| invalid(self.span(), &problem);
        let endpoint = Endpoint {
            name: name.clone(),
            kind: if is_relay { DestinationKind::NtfyRelay } else { DestinationKind::Webhook },
            origin,
            request,
            with_take_link,
            on_taken,
            on_resolved,
            on_withdrawn,
            headers: headers.collect::<Result<_, _>>()?,
            format,
            users: self.users.iter().map(|user| user.trim().trim_start_matches('@').to_string()).collect(),
            summarizes: self.summarize.unwrap_or(true),
            is_ordered: self.ordered.unwrap_or_default(),
            has_preset: self.preset.is_some(),
            sender: self.sender.as_ref().map(|sender| sender.trim().to_string()),
            levels: self.levels.clone(),
            emergency_level: self.emergency_level.clone(),
            replies: self.parse_replies().map_err(in_table)?,
            retry_min: self.parse_retry_min().map_err(in_table)?,
            concurrency: self.parse_concurrency().map_err(in_table)?,
            unreleased_keys: Vec::new(),
            secret_file: self.secret_file.clone().map(resolve_path),
            credential_file: self.credential_file.clone().map(resolve_path),
            secrets: Vec::new(),
            credential: None,
        };
        endpoint.contradiction().map_or(Ok(()), |problem| Err(invalid(self.span(), problem))).map(|()| endpoint)
    }

    /// Returns the keys and placeholders of this table that release 0.4.0 rejects. Call it before adding a preset's defaults.
    pub(super) fn unreleased_keys(&self) -> Vec<&'static str> {
        let events = self.on_taken.iter().chain(&self.on_resolved).flat_map(|it| it.path.iter().chain(&it.body));
        let usual = self.url.iter().chain(&self.body).chain(self.headers.values()).map(Spanned::get_ref);
        let templates = Vec::from_iter(usual.chain(events).filter_map(|text| Template::parse(text).ok()));
        let uses = |placeholder| templates.iter().any(|template| template.uses(placeholder));
        let keys = [
            self.replies.as_ref().map(|_| "replies"),
            self.error_fields.as_ref().map(|_| "error_fields"),
            self.retry_min.as_ref().map(|_| "retry_min"),
            self.concurrency.map(|_| "concurrency"),
            self.on_withdrawn.as_ref().map(|_| "on_withdrawn"),
            self.take_body.as_ref().map(|_| "take_body"),
            uses(Placeholder::TakeUrl).then_some("{{take_url}}"),
            uses(Placeholder::Sms).then_some("{{sms}}"),
            uses(Placeholder::Destination).then_some("{{destination}}"),
        ];
        keys.into_iter().flatten().collect()
    }

    fn parse_replies(&self) -> Result<ReplyRules, String> {
        ReplyRules::validate(
            self.replies.as_deref().unwrap_or_default(),
            self.error_fields.as_deref().unwrap_or_default(),
        )
    }

    fn parse_retry_min(&self) -> Result<Option<Span>, String> {
        let (_, longest) = limits::DELIVERY_BACKOFF;
        self.retry_min.as_deref().map(|text| parse_delay("retry_min", text, longest)).transpose()
    }

    fn parse_concurrency(&self) -> Result<Option<usize>, String> {
        match self.concurrency {
            Some(0) => Err("concurrency must be 1 or more".into()),
            concurrency => Ok(concurrency),
        }
    }

    fn parse_event(
        &self,
        raw: &RawEvent,
        (origin, usual): (&str, &RequestTemplate),
        format: BodyFormat,
    ) -> Result<RequestTemplate, String> {
        let path = match &raw.path {
            Some(path) if !path.starts_with('/') => return Err("path must start with /".into()),
            Some(path) => parse_url(&format!("{origin}{path}")).map_err(|problem| format!("path {problem}"))?.1,
            None => usual.path.clone(),
        };
        let body =
            raw.body.as_ref().map(|body| self.parse_body(body, format).map_err(|problem| format!("body {problem}")));
        Ok(RequestTemplate { path, body: body.transpose()?.or_else(|| usual.body.clone()) })
    }

    fn parse_body(&self, text: &str, format: BodyFormat) -> Result<Template, String> {
        let template = Template::parse(text)?;
        let levels = self.levels.iter().flatten().chain(&self.emergency_level).map(String::as_str);
        for level in levels.chain(["1"]).filter(|_| format == BodyFormat::Json) {
            // Only the priority and the operator's levels are valid outside a string, so no user can add to the structure.
            let sample = |placeholder, _| match placeholder {
                Placeholder::Priority => "1".to_string(),
                Placeholder::Level => level.to_string(),
                _ => "x".to_string(),
            };
            if let Err(error) =
                serde_json::from_str::<serde::de::IgnoredAny>(&template.render(sample, |_, text| text.into()))
            {
                return Err(format!(
                    "is not JSON ({error}); put placeholders in quotes, or set format to \"form\" or \"text\""
                ));
            }
        }
        Ok(template)
    }
}

fn parse_url(url: &str) -> Result<(String, Template), String> {
    let (origin, path) = split_url(url.trim())?;
    Ok((origin, Template::parse(path)?))
}

fn parse_header(name: &str, value: &str) -> Result<(String, Template), String> {
    let name = name.to_ascii_lowercase();
    if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte)) {
        return Err("is not a header name".into());
    }
    if RESERVED_HEADERS.contains(&&*name) {
        return Err("is set by the server; remove it".into());
    }
    if value.contains(char::is_control) {
        return Err("has a control character".into());
    }
    Ok((name, Template::parse(value)?))
}
