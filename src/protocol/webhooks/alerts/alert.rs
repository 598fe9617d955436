//! The part of one alert that a notice can show, and its formatting.

use std::borrow::Cow;

use crate::limits::{ALERT_ANNOTATION_BYTES_MAX, ALERT_FIELDS_MAX, ALERT_LABEL_BYTES_MAX};
use crate::protocol::json::Json;
use crate::protocol::webhooks::payload::text;
use crate::protocol::webhooks::text::{and_more, line, link};
use crate::util::text::truncate::cut;

/// The annotations that describe the problem, from typically shortest to longest. They are shown without their names.
const DESCRIPTIONS: [&str; 4] = ["summary", "title", "description", "message"];
/// The labels that commonly say where an alert fires, from most to least specific.
pub const HOST_LABELS: [&str; 6] = ["pod", "instance", "host", "hostname", "node", "service"];
pub const SITE_LABELS: [&str; 7] = ["env", "environment", "cluster", "site", "datacenter", "region", "namespace"];

#[derive(Clone)]
pub struct Alert {
    pub labels: Fields,
    pub annotations: Fields,
    /// Grafana's measured values, such as `A=0, B=93.25`.
    pub values: String,
    /// Pairs of a name and a URL, best first.
    pub links: Vec<(&'static str, String)>,
}

impl Alert {
    pub fn new(alert: Json<'_>) -> Alert {
        let pages = [
            ("panel", "panelURL"),
            ("dashboard", "dashboardURL"),
            ("source", "generatorURL"),
            ("image", "imageURL"),
            ("silence", "silenceURL"),
        ];
        let links = pages.into_iter().map(|(name, field)| (name, link([text(alert, field)]).to_string()));
        Alert {
            labels: Fields::labels(alert.get("labels")),
            annotations: Fields::annotations(alert.get("annotations")),
            values: values(alert),
            links: links.filter(|(_, url)| !url.is_empty()).collect(),
        }
    }
}

/// Labels or annotations, without empty and internal ones.
#[derive(Clone, Default)]
pub struct Fields {
    pairs: Vec<(String, String)>,
    /// The number of fields beyond `ALERT_FIELDS_MAX`.
    omitted: usize,
    bytes_max: usize,
}

impl Fields {
    pub fn labels(json: Json<'_>) -> Fields {
        Fields::new(json, ALERT_LABEL_BYTES_MAX)
    }

    pub fn annotations(json: Json<'_>) -> Fields {
        Fields::new(json, ALERT_ANNOTATION_BYTES_MAX)
    }

    fn new(json: Json<'_>, bytes_max: usize) -> Fields {
        // If there are too many, keep the important ones.
        let mut all: Vec<_> = shown(json).collect();
        all.sort_by_key(|(name, _)| rank(name));
        let omitted = all.len().saturating_sub(ALERT_FIELDS_MAX);
        let own = |(name, value): (&str, Cow<'_, str>)| {
            (cut(name.into(), ALERT_LABEL_BYTES_MAX).into_owned(), cut(value, bytes_max).into_owned())
        };
        Fields { pairs: all.into_iter().take(ALERT_FIELDS_MAX).map(own).collect(), omitted, bytes_max }
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.pairs.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.iter().find(|(own, _)| *own == name).map(|(_, value)| value)
    }

    /// Removes the fields that `other` lacks or has with another value.
    pub fn keep_common(&mut self, other: Json<'_>) {
        self.pairs.retain(|(name, value)| cut(other.get(name).to_text(), self.bytes_max) == *value);
        self.omitted = 0;
    }

    /// Adds the fields of `other` whose names are new.
    pub fn extend(&mut self, other: Fields) {
        self.pairs.extend(other.without(|name| self.get(name).is_some()).pairs);
        self.pairs.sort_by_key(|(name, _)| rank(name));
    }

    #[must_use]
    pub fn without(&self, is_removed: impl Fn(&str) -> bool) -> Fields {
        Fields { pairs: self.pairs.iter().filter(|(name, _)| !is_removed(name)).cloned().collect(), ..*self }
    }

    /// Formats labels, such as `db1` and `mountpoint=/var`. Omits a bare value that is already a word of `context`.
    pub fn format_labels(&self, context: &str) -> Vec<String> {
        let is_word =
            |value: &str| context.split(' ').any(|word| word.trim_matches([',', '.', ':', '(', ')']) == value);
        let format = |(name, value): (&str, &str)| match name {
            "alertname" | "instance" => (!is_word(value)).then(|| line(value, usize::MAX)),
            _ => Some(line(&format!("{name}={value}"), usize::MAX)),
        };
        self.iter().filter_map(format).chain(and_more(self.omitted).map(|more| more + " labels")).collect()
    }

    /// Formats annotations, one per element. `is_measured` is false if the rule could not be evaluated, in which case
    /// its descriptions are not facts.
    pub fn format_annotations(&self, is_measured: bool) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        for (name, value) in self.iter() {
            let text = match name {
                _ if DESCRIPTIONS.contains(&name) && is_measured => value.to_string(),
                _ if DESCRIPTIONS.contains(&name) => format!("rule {name}: {value}"),
                "runbook_url" => format!("runbook: {value}"),
                _ => format!("{name}: {value}"),
            };
            let text = line(&text, usize::MAX);
            if !lines.contains(&text) {
                lines.push(text);
            }
        }
        lines.extend(and_more(self.omitted).map(|more| more + " annotations"));
        lines
    }
}

/// Returns the fields that are meant for users.
pub fn shown(json: Json<'_>) -> impl Iterator<Item = (&str, Cow<'_, str>)> {
    let fields =
        json.members().filter(|(name, _)| !name.starts_with("__")).map(|(name, value)| (name, value.to_text()));
    fields.filter(|(_, value)| !value.trim().is_empty())
}

/// Orders fields for display. `Error` is the annotation in which Grafana reports a failed query.
fn rank(name: &str) -> usize {
    let first = ["alertname", "instance", "Error"].iter().chain(&DESCRIPTIONS).chain(&SITE_LABELS).chain(&HOST_LABELS);
    first.into_iter().position(|first| *first == name).unwrap_or(usize::MAX)
}

fn values(alert: Json<'_>) -> String {
    let values = || alert.get("values").members().filter(|(_, value)| !value.is_null());
    let format = |(name, value): (&str, Json<'_>)| {
        let value = value.as_f64().map_or_else(|| value.to_text(), |number| rounded(number).to_string().into());
        line(&format!("{name}={value}"), ALERT_LABEL_BYTES_MAX)
    };
    let more = and_more(values().count().saturating_sub(ALERT_FIELDS_MAX));
    let shown: Vec<String> = values().take(ALERT_FIELDS_MAX).map(format).chain(more).collect();
    // Classic conditions and early versions have only the preformatted text.
    if shown.is_empty() { line(text(alert, "valueString"), ALERT_ANNOTATION_BYTES_MAX) } else { shown.join(", ") }
}

/// Rounds to four significant digits, keeping the integer part: 0.004123, 93.25, 14151.
fn rounded(value: f64) -> f64 {
    let places = (3.0 - value.abs().log10().floor()).clamp(0.0, 300.0);
    let scale = 10_f64.powf(places);
    (value * scale).round() / scale
}
