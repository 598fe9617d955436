//! An `[[endpoint]]` table: a service that the operator lets the cluster send to.

use std::path::PathBuf;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use serde::Deserialize;

use super::super::{ConfigError, Secret, secret};
use super::replies::ReplyRules;
use super::template::{Placeholder, Template};
use crate::config::secret::credential;
use crate::limits;
use crate::model::DestinationKind;
use crate::types::Span;
use crate::util::text::shell;

/// How the values in a body are escaped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum BodyFormat {
    Json,
    Form,
    Text,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RequestTemplate {
    pub path: Template,
    /// `None` for the fixed JSON body.
    pub body: Option<Template>,
}

/// What a destination is sent, and in which order. The default is that of Web Push.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EndpointRules {
    pub summarizes: bool,
    pub is_ordered: bool,
    pub gets_taken: bool,
    pub gets_resolved: bool,
    pub gets_withdrawn: bool,
    /// Whether the incidents that messages open are resolved after a while.
    pub resolves_messages: bool,
    /// The least time from a temporary failure to the next request.
    pub retry_min: Option<Span>,
}

impl EndpointRules {
    /// Returns whether each request opens an incident of its own, which stays open until it is resolved.
    pub fn opens_incidents(self) -> bool {
        self.gets_resolved && !self.summarizes
    }
}

impl Default for EndpointRules {
    fn default() -> EndpointRules {
        EndpointRules {
            summarizes: true,
            is_ordered: false,
            gets_taken: false,
            gets_resolved: false,
            gets_withdrawn: false,
            resolves_messages: false,
            retry_min: None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Endpoint {
    /// In lowercase.
    pub name: String,
    pub kind: DestinationKind,
    /// The scheme, host and port of the URL, which have no placeholders.
    pub origin: String,
    pub request: RequestTemplate,
    /// The request for a page with a take link, if that differs.
    pub with_take_link: Option<RequestTemplate>,
    /// `None` unless the endpoint gets that event.
    pub on_taken: Option<RequestTemplate>,
    pub on_resolved: Option<RequestTemplate>,
    pub on_withdrawn: Option<RequestTemplate>,
    pub headers: Vec<(String, Template)>,

    pub format: BodyFormat,
    /// The accounts that may attach their inbox, as typed. `*` stands for all.
    pub users: Vec<String>,
    pub(super) summarizes: bool,
    pub(super) is_ordered: bool,
    pub has_preset: bool,
    pub sender: Option<String>,
    /// The values of `{{level}}` for the priorities 1 to 5, and for an emergency.
    pub(super) levels: Option<[String; 5]>,
    pub(super) emergency_level: Option<String>,
    pub replies: ReplyRules,
    pub(super) retry_min: Option<Span>,
    pub(super) concurrency: Option<usize>,
    /// What its table in the file has that the latest release rejects.
    pub(super) unreleased_keys: Vec<&'static str>,
    pub(super) secret_file: Option<PathBuf>,
    pub(super) credential_file: Option<PathBuf>,
    /// The contents of those files, once they are loaded.
    pub secrets: Vec<Secret>,
    pub credential: Option<Secret>,
}

impl Endpoint {
    pub fn rules(&self) -> EndpointRules {
        let (gets_taken, gets_resolved) = (self.on_taken.is_some(), self.on_resolved.is_some());
        EndpointRules {
            summarizes: self.summarizes,
            is_ordered: self.is_ordered,
            gets_taken,
            gets_resolved,
            gets_withdrawn: self.on_withdrawn.is_some(),
            // The service behind an operator's own template may not expect that.
            resolves_messages: self.has_preset && gets_resolved && !self.summarizes,
            retry_min: self.retry_min,
        }
    }

    pub fn level(&self, priority: u8, is_emergency: bool) -> Option<&String> {
        let ordinary = self.levels.as_ref()?.get(usize::from(priority.clamp(1, 5)) - 1);
        self.emergency_level.as_ref().filter(|_| is_emergency).or(ordinary)
    }

    fn templates(&self) -> impl Iterator<Item = &Template> {
        let requests = [&self.request]
            .into_iter()
            .chain(&self.with_take_link)
            .chain(&self.on_taken)
            .chain(&self.on_resolved)
            .chain(&self.on_withdrawn);
        requests.flat_map(|it| it.body.iter().chain([&it.path])).chain(self.headers.iter().map(|(_, value)| value))
    }

    pub fn uses(&self, placeholder: Placeholder) -> bool {
        self.templates().any(|template| template.uses(placeholder))
    }

    /// Returns whether its requests have a place for a take link.
    pub fn sends_take_links(&self) -> bool {
        let has_default_body = self.kind == DestinationKind::Webhook && self.request.body.is_none();
        has_default_body || self.uses(Placeholder::TakeUrl) || self.uses(Placeholder::Sms)
    }

    /// Removes the separators from a phone number, because the presets' services expect E.164.
    pub(crate) fn normalize_recipient(&self, recipient: &str) -> String {
        let is_part_of_number = |c: char| c.is_ascii_digit() || c.is_whitespace() || "-./()".contains(c);
        match recipient.strip_prefix('+').filter(|it| self.has_preset && it.chars().all(is_part_of_number)) {
            // The trunk prefix in "+44 (0)20" is not dialed from abroad.
            Some(number) => format!("+{}", number.replace("(0)", "").replace(|c: char| !c.is_ascii_digit(), "")),
            None => recipient.to_string(),
        }
    }

    fn has_events(&self) -> bool {
        self.on_taken.is_some() || self.on_resolved.is_some() || self.on_withdrawn.is_some()
    }

    pub(super) fn contradiction(&self) -> Option<&'static str> {
        let is_relay = self.kind == DestinationKind::NtfyRelay;
        let has_text = Placeholder::all().any(|it| !it.is_credential() && self.uses(it));
        let uses_credential = Placeholder::all().any(|it| it.is_credential() && self.uses(it));
        if self.users.iter().any(|user| user.contains(|it: char| it == ',' || it.is_whitespace())) {
            Some("each name in users needs its own quotes, as in [\"ann\", \"bob\"]")
        } else if is_relay
            && (self.request.body.is_some()
                || self.with_take_link.is_some()
                || self.has_events()
                || self.secret_file.is_some()
                || has_text)
        {
            Some("a relay sends no text, so it takes no body, no secret_file, and no placeholder but {{credential}}")
        } else if !is_relay && !self.has_preset && self.secret_file.is_none() {
            Some("secret_file is missing; create one with `syncnetctl secret FILE`, and copy it to every server")
        } else if self.request.body.is_none() && self.format != BodyFormat::Json {
            Some("format applies to body, which is missing")
        } else if self.uses(Placeholder::Sender) && self.sender.is_none() {
            Some("sender is missing; set it to the number or name from which the service sends")
        } else if self.uses(Placeholder::Level) && self.levels.is_none() {
            Some("the placeholder {{level}} needs levels, with a value for each of the five priorities")
        } else if self.has_preset && uses_credential && self.credential_file.is_none() {
            Some("credential_file is missing; put the service's token into a file with mode 600")
        } else if self.has_preset && !uses_credential && self.credential_file.is_some() {
            Some("this preset takes no credential_file, because each user gives their key as the recipient")
        } else if uses_credential != self.credential_file.is_some() {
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
            let needs_user = self.uses(Placeholder::CredentialUser);
            let parse = |text: &str| match credential(text)? {
                token if needs_user && !token.0.contains(&b':') => {
                    Err("the credential must have the form ACCOUNT:TOKEN".into())
                }
                token => Ok(token),
            };
            self.credential = Some(secret::load(file, &hint, parse)?);
        }
        Ok(())
    }
}

/// Parses one secret per line, as the libraries of Standard Webhooks do: base64, with an optional prefix.
fn signing_secrets(text: &str) -> Result<Vec<Secret>, String> {
    let min = limits::SIGNING_SECRET_BYTES_MIN;
    let decode = |word: &str| {
        let bytes = STANDARD_NO_PAD.decode(word.trim_prefix("whsec_").trim_end_matches('='));
        bytes.ok().filter(|bytes| bytes.len() >= min).map(Secret)
    };
    let secrets: Option<Vec<_>> = text.trim_start_matches('\u{FEFF}').split_whitespace().map(decode).collect();
    secrets.filter(|all| !all.is_empty()).ok_or_else(|| format!("each line must be {min} or more bytes in base64"))
}
