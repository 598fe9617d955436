//! The fields that a presentation adds to a message in ntfy's JSON format.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::model::{Button, ButtonKind, ExternalFile, Presentation};

pub(super) const MARKDOWN: &str = "text/markdown";

#[derive(Serialize)]
pub(in crate::protocol::http) struct PresentedFields<'a> {
    #[serde(skip_serializing_if = "str::is_empty")]
    icon: &'a str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    actions: Vec<NtfyAction<'a>>,
    /// Its first field is the name, so `rewrite` does not take its URL for that of a stored file.
    #[serde(skip_serializing_if = "Option::is_none")]
    attachment: Option<&'a ExternalFile>,
    #[serde(skip_serializing_if = "Option::is_none")]
    content_type: Option<&'static str>,
}

impl<'a> PresentedFields<'a> {
    /// `id` is the message's. A message has one attachment, and a stored file takes precedence.
    pub fn new(presentation: &'a Presentation, id: &str, has_file: bool) -> PresentedFields<'a> {
        let buttons = (1..).zip(&presentation.buttons);
        PresentedFields {
            icon: &presentation.icon,
            actions: buttons.map(|(n, button): (usize, _)| NtfyAction::new(format!("{id}a{n}"), button)).collect(),
            attachment: presentation.attachment.as_ref().filter(|_| !has_file),
            content_type: presentation.is_markdown.then_some(MARKDOWN),
        }
    }
}

#[derive(Serialize)]
struct NtfyAction<'a> {
    /// The same on every server. The apps record under it whether a button's request has succeeded.
    id: String,
    action: ButtonKind,
    label: &'a str,
    clear: bool,
    #[serde(skip_serializing_if = "str::is_empty")]
    url: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    method: &'a str,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    headers: BTreeMap<&'a str, &'a str>,
    #[serde(skip_serializing_if = "str::is_empty")]
    body: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    intent: &'a str,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    extras: BTreeMap<&'a str, &'a str>,
    #[serde(skip_serializing_if = "str::is_empty")]
    value: &'a str,
}

impl<'a> NtfyAction<'a> {
    fn new(id: String, button: &'a Button) -> NtfyAction<'a> {
        let Button { kind, label, clear, url, method, headers, body, intent, extras, value } = button;
        let [headers, extras] =
            [headers, extras].map(|pairs| pairs.iter().map(|(name, value)| (&**name, &**value)).collect());
        NtfyAction { id, action: *kind, label, clear: *clear, url, method, headers, body, intent, extras, value }
    }
}
