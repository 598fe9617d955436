//! Writes the notice for a group of alerts.

use super::alert::{Alert, Fields, HOST_LABELS, SITE_LABELS};
use super::{Subset, Summary};
use crate::limits::{ALERT_ANNOTATION_BYTES_MAX, ALERT_EXAMPLES_SHOWN, ALERTS_LISTED_MAX};
use crate::model::{AlertGroup, Notice, Report};
use crate::protocol::json::Json;
use crate::protocol::webhooks::Post;
use crate::protocol::webhooks::payload::{scalar, text};
use crate::protocol::webhooks::text::{and_more, duration, key, line, link, priority};

/// The maximum length of the alert name and of each location in a title, in bytes, so that the counts always fit.
const NAME_BYTES_MAX: usize = crate::limits::WEBHOOK_TITLE_BYTES_MAX / 4;

pub struct Group<'a> {
    /// The fields of the payload other than the alerts.
    payload: Json<'a>,
    summary: Summary,
    report: AlertGroup,
}

impl<'a> Group<'a> {
    pub(super) fn new(payload: Json<'a>, mut summary: Summary) -> Group<'a> {
        let report = std::mem::take(&mut summary.members).finish(payload);
        summary.labels.extend(Fields::labels(payload.get("commonLabels")));
        summary.annotations.extend(Fields::annotations(payload.get("commonAnnotations")));
        let mut group = Group { payload, summary, report };
        let hides_firing = group.hides_firing();
        let Summary { labels, annotations, .. } = &mut group.summary;
        // What the resolved alerts have in common, such as their host, does not describe the firing ones.
        if hides_firing {
            *labels = labels.without(|name| !matches!(name, "alertname" | "severity"));
            *annotations = Fields::default();
        }
        labels.extend(Fields::labels(payload.get("groupLabels")));
        group
    }

    /// Senders compute `status` after truncation, so a truncated group may be firing whatever its status.
    fn is_firing(&self) -> bool {
        self.report.is_firing || self.report.truncated > 0
    }

    /// Returns whether the group counts as firing although all alerts in the payload are resolved.
    pub fn hides_firing(&self) -> bool {
        self.is_firing() && self.summary.firing.count == 0
    }

    /// Returns the firing alerts, or the resolved ones if there are none.
    fn main(&self) -> &Subset {
        if self.summary.firing.count > 0 { &self.summary.firing } else { &self.summary.resolved }
    }

    pub(super) fn post(self) -> Post {
        let (title, text) = (self.title(), self.text(true));
        self.post_with(title, text)
    }

    pub(super) fn post_with(self, title: String, text: String) -> Post {
        let severity = &self.main().severity;
        let state = if self.is_firing() { "firing" } else { "resolved" };
        let tags = if severity.is_empty() { state.into() } else { format!("{state},{}", severity.replace(',', " ")) };
        let notice = Notice {
            title: title.into(),
            text: text.into(),
            link: self.link().to_string().into(),
            tags: tags.into(),
            key: self.key().into(),
            priority: priority(severity).min(if self.is_firing() { u8::MAX } else { Notice::DEFAULT_PRIORITY }),
        };
        Post { notice, report: Some(Report::Alerts(self.report)) }
    }

    fn key(&self) -> String {
        // Grafana groups in different organizations can have the same key.
        let organization = scalar(self.payload, "orgId");
        match (text(self.payload, "groupKey"), self.payload.get("groupLabels")) {
            ("", labels) if labels.members().next().is_some() => {
                key(&["labels", &serde_json::to_string(&labels).unwrap_or_default(), &organization])
            }
            ("", _) => key(&["name", &self.summary.first_name, &organization]),
            (group, _) => key(&["alerts", group, &organization]),
        }
    }

    /// Returns a title such as `FIRING: DiskFull in eu (3, 1 resolved)` or `RESOLVED: DiskFull on db1, after 12m`.
    pub fn title(&self) -> String {
        let name = self.name();
        // The state of the alerts that the sender left out is unknown, so mark the count as a lower bound.
        let more = if self.report.truncated > 0 { "+" } else { "" };
        let count = match (self.summary.firing.count, self.summary.resolved.count) {
            (0, resolved) if self.is_firing() => format!(" ({resolved} resolved, others not listed)"),
            (1, 0) | (0, 1) if more.is_empty() => String::new(),
            (count, 0) | (0, count) => format!(" ({count}{more})"),
            (firing, resolved) => format!(" ({firing}{more}, {resolved} resolved)"),
        };
        match self.summary.seconds {
            _ if self.is_firing() => format!("FIRING: {name}{count}"),
            0 => format!("RESOLVED: {name}{count}"),
            seconds => format!("RESOLVED: {name}{count}, after {}", duration(seconds)),
        }
    }

    /// Returns the name of the group, with the host and the site if all alerts share them.
    fn name(&self) -> String {
        let labels = &self.summary.labels;
        let grouping = Fields::labels(self.payload.get("groupLabels"));
        // The alerts that the sender left out are only known to share the grouping labels.
        let shared = if self.report.truncated > 0 { &grouping } else { labels };
        let grouping: Vec<&str> = grouping.iter().map(|(_, value)| value).collect();
        let name = match (labels.get("alertname"), labels.get("rulename")) {
            (Some(name), Some(rule)) if !is_measured(labels) => format!("{name} for {rule}"),
            (Some(name), _) => name.to_string(),
            // The alerts have different names and are grouped by other labels.
            _ if !grouping.is_empty() => return line(&grouping.join(" "), 2 * NAME_BYTES_MAX),
            _ => self.main().listed.iter().find_map(|alert| alert.labels.get("alertname")).unwrap_or("alert").into(),
        };
        let place = |preposition: &str, names: &[&str]| {
            let value = names.iter().find_map(|name| shared.get(name));
            value.map(|value| format!(" {preposition} {}", line(value, NAME_BYTES_MAX * 3 / 4))).unwrap_or_default()
        };
        format!("{}{}{}", line(&name, NAME_BYTES_MAX * 3 / 2), place("on", &HOST_LABELS), place("in", &SITE_LABELS))
    }

    /// Returns the body: what the alerts have in common, then how they differ. Without `has_annotations`, it only says
    /// which alerts the group has, unless their rule could not be evaluated.
    pub fn text(&self, has_annotations: bool) -> String {
        let Summary { labels, annotations, .. } = &self.summary;
        let has_annotations = has_annotations || !is_measured(labels);
        let mut lines = if has_annotations { annotations.format_annotations(is_measured(labels)) } else { Vec::new() };
        let single = self.main().listed.first().filter(|_| self.summary.count() == 1 && !self.hides_firing());
        // The name and the severity are in the title and the tags.
        let is_elsewhere = |name: &str| name == "severity" || name == "alertname";
        let mut details = labels.without(is_elsewhere).format_labels(lines.first().map_or("", String::as_str));
        details.extend(single.map(|alert| alert.values.clone()).filter(|values| !values.is_empty()));
        let details = details.join(", ");
        match lines.first_mut() {
            Some(first) if !details.is_empty() => *first = format!("{first} ({details})"),
            None => lines.push(details),
            _ => {}
        }
        if single.is_none() {
            lines.extend(self.differences(has_annotations));
        }
        let truncated = self.report.truncated;
        lines.extend(
            (truncated > 0).then(|| format!("The sender left out {truncated} more, which may still be firing.")),
        );
        if let Some(alert) = single.filter(|_| has_annotations && self.is_firing()) {
            let others = alert.links.iter().filter(|(name, url)| *name != "dashboard" && url != self.link());
            lines.extend(others.map(|(name, url)| format!("{name}: {url}")));
        }
        lines.retain(|line| !line.is_empty());
        lines.join("\n")
    }

    /// Describes how the alerts differ: all of them, or a few examples and the most common label values.
    fn differences(&self, has_annotations: bool) -> Vec<String> {
        let Summary { firing, resolved, labels, .. } = &self.summary;
        let is_large = self.summary.count() > ALERTS_LISTED_MAX;
        // Firing alerts are all listed if there are few, however many are resolved.
        let shown = match firing.count {
            _ if !is_large => ALERTS_LISTED_MAX,
            ..=ALERTS_LISTED_MAX => firing.count.max(ALERT_EXAMPLES_SHOWN),
            _ => ALERT_EXAMPLES_SHOWN,
        };
        let mut has_own_text = false;
        let mut items: Vec<String> = Vec::new();
        for (n, alert) in firing.listed.iter().chain(&resolved.listed).take(shown).enumerate() {
            let own = if has_annotations { self.own_annotations(alert) } else { String::new() };
            let mut words = alert.labels.without(|name| labels.get(name).is_some()).format_labels(&own);
            words.extend((!alert.values.is_empty()).then(|| alert.values.clone()));
            has_own_text |= !own.is_empty();
            let state = if n >= firing.count && self.is_firing() { "resolved" } else { "" };
            let parts = [state, &words.join(", "), &own];
            items.push(parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(": "));
        }
        let more = and_more(self.summary.count() - items.len());
        items.retain(|item| !item.is_empty());
        items.extend(more);
        let is_short = !has_own_text && items.iter().all(|item| !item.contains(", "));
        let mut lines = vec![items.join(if is_short { "; " } else { "\n" })];
        if self.main().count > shown {
            lines.extend(self.main().tally.lines(|name| labels.get(name).is_none()));
        }
        lines
    }

    fn own_annotations(&self, alert: &Alert) -> String {
        let own = alert.annotations.without(|name| self.summary.annotations.get(name).is_some());
        line(&own.format_annotations(is_measured(&alert.labels)).join("; "), ALERT_ANNOTATION_BYTES_MAX)
    }

    /// Returns the best link: the panel or dashboard, the generating query, or the sender's UI.
    fn link(&self) -> &str {
        let of_alert = self.main().listed.iter().take(1).flat_map(|alert| &alert.links);
        let pages = of_alert.filter(|(name, _)| !matches!(*name, "image" | "silence")).map(|(_, url)| url.as_str());
        link(pages.chain([text(self.payload, "externalURL")]))
    }
}

/// Returns false for the alerts with which Grafana reports that it could not evaluate a rule. They carry the rule's
/// annotations.
fn is_measured(labels: &Fields) -> bool {
    !matches!(labels.get("alertname"), Some("DatasourceError" | "DatasourceNoData"))
}
