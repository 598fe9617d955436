//! An `[[endpoint]]` table: a service that the operator lets the cluster send to.

use std::collections::BTreeMap;
use std::path::PathBuf;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use serde::Deserialize;
use toml::Spanned;

use super::super::{ConfigError, Invalid, Secret, secret};
use super::split_url;
use super::template::{Placeholder, Template};
use crate::limits;
use crate::model::DestinationKind;
use crate::util::shell;

/// How the values in a body are escaped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum BodyFormat {
    Json,
    Form,
    Text,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Endpoint {
    /// In lowercase.
    pub name: String,
    pub kind: DestinationKind,
    /// The scheme, host and port of the URL, which have no placeholders.
    pub origin: String,
    pub path: Template,
    pub headers: Vec<(String, Template)>,
    /// `None` for the fixed JSON body.
    pub body: Option<Template>,
    pub format: BodyFormat,
    /// The accounts that may attach their inbox, as typed. `*` stands for all.
    pub users: Vec<String>,
    pub summarizes: bool,
    secret_file: Option<PathBuf>,
    credential_file: Option<PathBuf>,
    /// The contents of those files, once they are loaded.
    pub secrets: Vec<Secret>,
    pub credential: Option<Secret>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum RawKind {
    Webhook,
    NtfyRelay,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(in crate::config) struct RawEndpoint {
    name: Spanned<String>,
    kind: Option<RawKind>,
    url: Spanned<String>,
    #[serde(default)]
    users: Vec<String>,
    secret_file: Option<PathBuf>,
    credential_file: Option<PathBuf>,
    #[serde(default)]
    headers: BTreeMap<String, Spanned<String>>,
    body: Option<Spanned<String>>,
    format: Option<BodyFormat>,
    summarize: Option<bool>,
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
        let (origin, path) = self.url().map_err(|problem| invalid(self.url.span(), &format!("url {problem}")))?;
        let headers = self.headers.iter().map(|(header, value)| {
            parse_header(header, value.get_ref())
                .map_err(|why| invalid(value.span(), &format!("header {header:?} {why}")))
        });
        let format = self.format.unwrap_or(BodyFormat::Json);
        let body = self.body.as_ref().map(|body| {
            parse_body(body.get_ref(), format).map_err(|problem| invalid(body.span(), &format!("body {problem}")))
        });
        let is_relay = matches!(self.kind, Some(RawKind::NtfyRelay));
        let endpoint = Endpoint {
            name: name.clone(),
            kind: if is_relay { DestinationKind::NtfyRelay } else { DestinationKind::Webhook },
            origin,
            path,
            headers: headers.collect::<Result<_, _>>()?,
            body: body.transpose()?,
            format,
            users: self.users.iter().map(|user| user.trim().trim_start_matches('@').to_string()).collect(),
            summarizes: self.summarize.unwrap_or(true),
            secret_file: self.secret_file.clone().map(resolve_path),
            credential_file: self.credential_file.clone().map(resolve_path),
            secrets: Vec::new(),
            credential: None,
        };
        endpoint.contradiction().map_or(Ok(()), |problem| Err(invalid(self.span(), problem))).map(|()| endpoint)
    }

    fn url(&self) -> Result<(String, Template), String> {
        let (origin, path) = split_url(self.url.get_ref().trim())?;
        Ok((origin, Template::parse(path)?))
    }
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

fn parse_body(text: &str, format: BodyFormat) -> Result<Template, String> {
    let template = Template::parse(text)?;
    // Only the priority is valid outside a string, so no other value can add to the structure.
    let sample = template.render(|placeholder| if placeholder == Placeholder::Priority { "1" } else { "x" }.into());
    match serde_json::from_str::<serde::de::IgnoredAny>(&sample) {
        Err(error) if format == BodyFormat::Json => {
            Err(format!("is not JSON ({error}); put placeholders in quotes, or set format to \"form\" or \"text\""))
        }
        _ => Ok(template),
    }
}

impl Endpoint {
    pub fn uses(&self, placeholder: Placeholder) -> bool {
        let mut templates = self.headers.iter().map(|(_, value)| value).chain(&self.body).chain([&self.path]);
        templates.any(|template| template.uses(placeholder))
    }

    fn contradiction(&self) -> Option<&'static str> {
        let is_relay = self.kind == DestinationKind::NtfyRelay;
        let has_text = Placeholder::all().any(|it| it != Placeholder::Credential && self.uses(it));
        if self.users.iter().any(|user| user.contains(|it: char| it == ',' || it.is_whitespace())) {
            Some("each name in users needs its own quotes, as in [\"ann\", \"bob\"]")
        } else if is_relay && (self.body.is_some() || self.secret_file.is_some() || has_text) {
            Some("a relay sends no text, so it takes no body, no secret_file, and no placeholder but {{credential}}")
        } else if !is_relay && self.secret_file.is_none() {
            Some("secret_file is missing; create one with `syncnetctl secret FILE`, and copy it to every server")
        } else if self.body.is_none() && self.format != BodyFormat::Json {
            Some("format applies to body, which is missing")
        } else if self.uses(Placeholder::Credential) != self.credential_file.is_some() {
            Some("credential_file and the placeholder {{credential}} must be used together")
        } else {
            None
        }
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &std::path::Path> {
        self.secret_file.as_deref().into_iter().chain(self.credential_file.as_deref())
    }

    pub(super) fn load_files(&mut self, cluster_secrets: &[Secret]) -> Result<(), ConfigError> {
        if let Some(file) = &self.secret_file {
            let parse = |text: &str| Ok((secret::secrets(text).unwrap_or_default(), signing_secrets(text)));
            let error = |text| ConfigError { file: file.clone(), line: None, text };
            let hint = secret::secret_hint(file);
            let (as_cluster_secrets, secrets) = secret::load(file, &hint, parse)?;
            if as_cluster_secrets.iter().any(|it| cluster_secrets.contains(it)) {
                let cause = "has the cluster secret, which no receiver may know; give it a secret of its own";
                return Err(error(format!("the secret_file of the endpoint {} {cause}", self.name)));
            }
            self.secrets = secrets.map_err(|cause| error(format!("{cause}; {hint}")))?;
        }
        if let Some(file) = &self.credential_file {
            let hint =
                format!("put the service's token or key into {}, and copy it to every server", shell::quote(file));
            self.credential = Some(secret::load(file, &hint, credential)?);
        }
        Ok(())
    }
}

/// Parses one secret per line, as the libraries of Standard Webhooks do: base64, with an optional prefix.
fn signing_secrets(text: &str) -> Result<Vec<Secret>, String> {
    let min = limits::SIGNING_SECRET_BYTES_MIN;
    let decode = |word: &str| {
        let bytes = STANDARD_NO_PAD.decode(word.strip_prefix("whsec_").unwrap_or(word).trim_end_matches('='));
        bytes.ok().filter(|bytes| bytes.len() >= min).map(Secret)
    };
    let secrets: Option<Vec<_>> = text.trim_start_matches('\u{FEFF}').split_whitespace().map(decode).collect();
    secrets.filter(|all| !all.is_empty()).ok_or_else(|| format!("each line must be {min} or more bytes in base64"))
}

fn credential(text: &str) -> Result<Secret, String> {
    let text = text.trim_start_matches('\u{FEFF}').trim();
    let is_valid = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ');
    is_valid.then(|| Secret(text.into())).ok_or_else(|| "the credential must be one line of ASCII".to_string())
}
