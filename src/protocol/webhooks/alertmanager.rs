//! Alertmanager webhooks. Grafana webhooks extend this format and reuse this code. Each request describes a group of
//! alerts. A group is posted as one notice, which is updated in place as its alerts fire and resolve.

use std::collections::BTreeMap;

use super::Post;
use super::members::{Members, member};
use super::payload::{first, list, scalar, text};
use super::text::{SUMMARY_BYTES_MAX, duration, key, line, link, priority, seconds_between};
use crate::model::{Notice, Report};
use crate::protocol::json::Json;

/// Maximum alerts listed individually. More would push other messages out of view.
const ALERTS_SHOWN: usize = 5;
/// Maximum number of labels shown per alert, and maximum length of each label in bytes.
const LABELS_SHOWN: usize = 5;
const LABEL_BYTES_MAX: usize = 80;

/// The names of annotations that hold human-readable text, ordered from typically shortest to longest.
const TEXT_ANNOTATIONS: [&str; 4] = ["summary", "title", "description", "message"];
/// Labels that are shown elsewhere in the notice or say nothing about the problem.
const HIDDEN: [&str; 3] = ["severity", "grafana_folder", "prometheus"];

/// Converts an alert group into a notice. Returns `None` if the group is empty.
///
/// # Errors
/// Fails if the payload is not an alert group.
pub fn read(json: Json<'_>) -> Result<Option<Post>, String> {
    if !json.get("alerts").is_array() {
        return Err("missing `alerts` field: expected an Alertmanager webhook payload".to_string());
    }
    let group = Group::new(json);
    let mut members = Members::default();
    for alert in list(json, "alerts") {
        members.add(alert, member(alert, !is_resolved(json, alert)));
    }
    Ok((group.count > 0).then(|| Post { notice: group.notice(), report: Some(Report::Alerts(members.finish(json))) }))
}

/// The labels or annotations that all alerts have in common. Non-string values are stored as empty strings.
type Common<'a> = BTreeMap<&'a str, &'a str>;

/// Returns the labels or annotations common to all alerts, as listed in the group's field `of_group`. If the sender
/// omits that field (Alertmanager never does), computes them by comparing the field `of_alert` of each alert.
fn common<'a>(json: Json<'a>, of_group: &str, of_alert: &str) -> Common<'a> {
    let (given, alerts) = (json.get(of_group), list(json, "alerts").map(|alert| alert.get(of_alert)));
    let candidates = if given.is_object() { Some(given) } else { alerts.clone().next() };
    // Skip null values. A missing member also reads as null, so the comparison would not stop early and could scan a
    // long list of alerts once per null.
    let is_common = |(name, value): &(&str, Json<'a>)| {
        !value.is_null() && (given.is_object() || alerts.clone().all(|alert| alert.get(name) == *value))
    };
    let common = candidates.into_iter().flat_map(Json::members).filter(is_common);
    common.map(|(name, value)| (name, value.as_str().unwrap_or_default())).collect()
}

/// Returns the resolved alerts if `resolved` is true, and the firing alerts otherwise.
fn alerts(json: Json<'_>, resolved: bool) -> impl Iterator<Item = Json<'_>> {
    list(json, "alerts").filter(move |alert| is_resolved(json, *alert) == resolved)
}

fn is_resolved(json: Json<'_>, alert: Json<'_>) -> bool {
    let status = alert.get("status").as_str().filter(|status| !status.is_empty());
    status.unwrap_or(text(json, "status")).eq_ignore_ascii_case("resolved")
}

struct Group<'a> {
    json: Json<'a>,
    labels: Common<'a>,
    annotations: Common<'a>,
    /// The alerts to list in the notice text, with firing alerts first.
    listed: Vec<Json<'a>>,
    count: usize,
    firing: usize,
    /// The number of alerts that the sender left out of the payload.
    truncated: usize,
}

impl<'a> Group<'a> {
    fn new(json: Json<'a>) -> Group<'a> {
        Group {
            json,
            labels: common(json, "commonLabels", "labels"),
            annotations: common(json, "commonAnnotations", "annotations"),
            listed: alerts(json, false).chain(alerts(json, true)).take(ALERTS_SHOWN).collect(),
            count: list(json, "alerts").count(),
            firing: alerts(json, false).count(),
            truncated: usize::try_from(json.get("truncatedAlerts").as_u64().unwrap_or(0)).unwrap_or(usize::MAX),
        }
    }

    fn annotation(&self, name: &str) -> &'a str {
        self.annotations.get(name).copied().unwrap_or_default()
    }

    /// Senders compute `status` after truncation, so a truncated group may be firing whatever its status.
    fn is_firing(&self) -> bool {
        self.firing > 0 || self.truncated > 0 || text(self.json, "status").eq_ignore_ascii_case("firing")
    }

    fn notice(&self) -> Notice<'static> {
        let is_firing = self.is_firing();
        let severities = alerts(self.json, self.firing == 0)
            .map(|alert| alert.get("labels").get("severity").as_str().unwrap_or_default());
        let severity = severities.max_by_key(|severity| priority(severity)).unwrap_or_default();
        let state = if is_firing { "firing" } else { "resolved" };
        let priority = if is_firing { priority(severity) } else { priority(severity).min(Notice::DEFAULT_PRIORITY) };
        let tags =
            if severity.is_empty() { state.to_string() } else { format!("{state},{}", severity.replace(',', " ")) };
        // Grafana groups in different organizations can have the same key.
        let organization = scalar(self.json, "orgId");
        let key = match (text(self.json, "groupKey"), self.json.get("groupLabels")) {
            ("", labels) if labels.members().next().is_some() => {
                key(&["labels", &serde_json::to_string(&labels).unwrap_or_default(), &organization])
            }
            ("", _) => {
                let names = list(self.json, "alerts").map(|alert| text(alert, "labels.alertname"));
                key(&["name", names.min().unwrap_or_default(), &organization])
            }
            (group, _) => key(&["alerts", group, &organization]),
        };
        Notice {
            title: self.title().into(),
            text: self.text().into(),
            link: self.link().to_string().into(),
            tags: tags.into(),
            key: key.into(),
            priority,
        }
    }

    /// Returns a title such as `FIRING: DiskFull (3, 1 resolved)` or `RESOLVED: DiskFull (4), after 12m`.
    fn title(&self) -> String {
        let name = self.name();
        let resolved = self.count - self.firing;
        // The state of the alerts that the sender left out is unknown, so mark the count as a lower bound.
        let more = if self.truncated > 0 { "+" } else { "" };
        let count = match (self.firing, resolved) {
            (0, resolved) if self.is_firing() => format!(" ({resolved} resolved, others not listed)"),
            (1, 0) | (0, 1) if more.is_empty() => String::new(),
            (firing, 0) => format!(" ({firing}{more})"),
            (0, resolved) => format!(" ({resolved})"),
            (firing, resolved) => format!(" ({firing}{more}, {resolved} resolved)"),
        };
        if self.is_firing() {
            return format!("FIRING: {name}{count}");
        }
        let after = self.duration().map(|seconds| format!(", after {}", duration(seconds))).unwrap_or_default();
        format!("RESOLVED: {name}{count}{after}")
    }

    /// Returns the display name of the group.
    fn name(&self) -> String {
        let common = self.labels.get("alertname").copied().filter(|name| !name.trim().is_empty());
        let common = common.unwrap_or_else(|| first(self.json, &["groupLabels.alertname"]));
        if !common.is_empty() {
            return line(common, LABEL_BYTES_MAX);
        }
        // The alerts have different names and are grouped by other labels.
        let place: Vec<&str> =
            labels(self.json.get("groupLabels")).map(|(_, value)| value).take(LABELS_SHOWN).collect();
        match (place.join(" "), self.listed.first().copied().map(|alert| text(alert, "labels.alertname"))) {
            (place, _) if !place.is_empty() => line(&place, LABEL_BYTES_MAX),
            (_, Some(name)) if !name.is_empty() => line(name, LABEL_BYTES_MAX),
            _ => "alert".to_string(),
        }
    }

    /// Returns the duration of the longest alert, in seconds.
    fn duration(&self) -> Option<u64> {
        list(self.json, "alerts")
            .filter_map(|alert| seconds_between(alert.get("startsAt").as_str()?, alert.get("endsAt").as_str()?))
            .filter(|seconds| *seconds > 0)
            .max()
    }

    /// Returns the body: what the alerts have in common, then how they differ.
    fn text(&self) -> String {
        let mut lines: Vec<String> = Vec::new();
        for annotation in TEXT_ANNOTATIONS.map(|name| self.annotation(name)) {
            let annotation = line(annotation, SUMMARY_BYTES_MAX);
            if !annotation.is_empty() && !lines.iter().any(|existing| existing.contains(&annotation)) {
                lines.push(annotation);
            }
        }
        let is_single = self.count == 1 && self.truncated == 0;
        let mut details = self.common_labels(&format!("{} {}", self.name(), lines.join(" ")));
        details.extend(self.listed.first().copied().filter(|_| is_single).and_then(values));
        let details = details.join(", ");
        match lines.last_mut() {
            Some(last) if !details.is_empty() => *last = format!("{last} ({details})"),
            None => lines.push(details),
            _ => {}
        }
        lines.extend((!is_single).then(|| self.differences()));
        lines.extend(
            (self.truncated > 0)
                .then(|| format!("The sender left out {} more, which may still be firing.", self.truncated)),
        );
        let runbook = ["runbook_url", "runbook"].map(|name| self.annotation(name));
        let runbook = link(runbook.into_iter().find(|runbook| !runbook.trim().is_empty()));
        lines.extend((self.firing > 0 && !runbook.is_empty()).then(|| format!("runbook: {runbook}")));
        lines.retain(|line| !line.is_empty());
        lines.join("\n")
    }

    /// Returns the common labels that show where the problem is: the grouping labels and `instance`. If no alert has a
    /// description, returns all common labels. Values that already occur in `existing` are omitted.
    fn common_labels(&self, existing: &str) -> Vec<String> {
        let common = self.labels.iter().map(|(name, value)| (*name, *value)).filter(is_shown);
        let mut annotations = list(self.json, "alerts").flat_map(|alert| alert.get("annotations").members());
        let lacks_description = annotations
            .all(|(name, value)| !TEXT_ANNOTATIONS.contains(&name) || value.as_str().is_none_or(str::is_empty));
        let is_relevant =
            |name: &str| name == "instance" || lacks_description || !self.json.get("groupLabels").get(name).is_null();
        format_labels(common.filter(|(name, _)| *name != "alertname" && is_relevant(name)), existing)
    }

    /// Describes how the alerts differ. Uses one line per alert if any alert has its own description, and a single line
    /// otherwise.
    fn differences(&self) -> String {
        let mut has_description = false;
        let mut alerts: Vec<String> = Vec::new();
        for (n, alert) in self.listed.iter().copied().enumerate() {
            let mut own = TEXT_ANNOTATIONS.iter().filter(|name| !self.annotations.contains_key(*name));
            let own = own.find_map(|name| Some(text(alert.get("annotations"), name)).filter(|own| !own.is_empty()));
            let own = line(own.unwrap_or_default(), SUMMARY_BYTES_MAX);
            let mut words =
                format_labels(labels(alert.get("labels")).filter(|(name, _)| !self.labels.contains_key(name)), &own);
            words.extend(values(alert));
            has_description |= !own.is_empty();
            let colon = if own.is_empty() || words.is_empty() { "" } else { ": " };
            let state = if n >= self.firing && self.is_firing() { "resolved: " } else { "" };
            alerts.push(format!("{state}{}{colon}{own}", words.join(", ")));
        }
        let more = self.count - alerts.len();
        alerts.retain(|alert| !alert.is_empty());
        alerts.extend((more > 0).then(|| format!("and {more} more")));
        alerts.join(if has_description { "\n" } else { "; " })
    }

    /// Returns the best link: the panel or dashboard, the generating query, or the sender's UI.
    fn link(&self) -> &'a str {
        let pages = ["panelURL", "dashboardURL", "generatorURL"];
        let of_alert = self.listed.first().copied().map(|alert| pages.map(|page| text(alert, page)));
        link(of_alert.into_iter().flatten().chain([text(self.json, "externalURL")]))
    }
}

/// Returns the labels to display.
fn labels(labels: Json<'_>) -> impl Iterator<Item = (&str, &str)> {
    labels.members().map(|(name, value)| (name, value.as_str().unwrap_or_default())).filter(is_shown)
}

fn is_shown((name, value): &(&str, &str)) -> bool {
    !value.is_empty() && !name.starts_with("__") && !HIDDEN.contains(name)
}

/// Formats labels, such as `db1` or `mountpoint=/var`. Omits values that already occur in `existing`.
fn format_labels<'a>(labels: impl Iterator<Item = (&'a str, &'a str)>, existing: &str) -> Vec<String> {
    let is_name = |name: &str| matches!(name, "alertname" | "instance");
    // Always keep values of one or two characters, because they occur in almost any text by chance.
    let mut labels: Vec<(&str, &str)> =
        labels.filter(|(_, value)| value.len() < 3 || !existing.contains(value)).collect();
    labels.sort_by_key(|(name, _)| !is_name(name));
    let shown = labels.into_iter().take(LABELS_SHOWN);
    shown
        .map(|(name, value)| {
            line(&if is_name(name) { value.to_string() } else { format!("{name}={value}") }, LABEL_BYTES_MAX)
        })
        .collect()
}

/// Formats Grafana's measured values, such as `B=93.25`. Omits 0 and 1, which are usually the results of boolean
/// expressions and add no information.
fn values(alert: Json<'_>) -> Option<String> {
    let values = alert.get("values").members().filter_map(|(name, value)| Some((name, value.as_f64()?)));
    let shown: Vec<String> = values
        .filter(|(_, value)| *value != 0.0 && *value != 1.0)
        .take(LABELS_SHOWN)
        .map(|(name, value)| format!("{}={}", line(name, LABEL_BYTES_MAX), rounded(value)))
        .collect();
    (!shown.is_empty()).then(|| shown.join(", "))
}

/// Rounds to four significant digits, keeping the integer part: 0.004123, 93.25, 14151.
fn rounded(value: f64) -> f64 {
    let places = (3.0 - value.abs().log10().floor()).clamp(0.0, 12.0);
    let scale = 10_f64.powf(places);
    (value * scale).round() / scale
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn null_labels_are_not_compared_across_alerts() {
        let alerts = [json!({"labels": {"a": null, "b": "x", "c": "y"}}), json!({"labels": {"b": "x"}}), json!(0)];
        let parse =
            |alerts: &[_]| super::super::payload::parse(json!({"alerts": alerts}).to_string().as_bytes()).unwrap();
        assert_eq!(common(parse(&alerts[..2]).root(), "commonLabels", "labels"), [("b", "x")].into());
        assert!(common(parse(&alerts).root(), "commonLabels", "labels").is_empty());
    }
}
