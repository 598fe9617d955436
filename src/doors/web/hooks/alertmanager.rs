//! Alertmanager's webhook, and what Grafana's has in common with it. A request is about a group of alerts, and a group is one notice: it
//! changes from firing to resolved in place.

use std::collections::BTreeMap;

use super::payload::{first, list, text, word};
use super::text::{SAYING_BYTES_MAX, duration, key, line, link, priority, seconds_between};
use crate::doors::web::json::Json;
use crate::talk::Notice;

/// Alerts of a group that the text tells apart. More would push out of sight what else is in the room.
const ALERTS_TOLD: usize = 5;
/// Labels told of one alert, and bytes of each.
const LABELS_TOLD: usize = 5;
const LABEL_BYTES_MAX: usize = 80;

/// Annotations that are written for people, the shortest first.
const SAYINGS: [&str; 4] = ["summary", "title", "description", "message"];
/// Labels that the notice shows in another way, or that say nothing of what is wrong.
const HIDDEN: [&str; 3] = ["severity", "grafana_folder", "prometheus"];

/// Reads a group of alerts. Nothing, if there are none in it.
///
/// # Errors
/// That it isn't one.
pub fn read(json: Json<'_>) -> Result<Option<Notice<'static>>, String> {
    if !json.get("alerts").is_array() {
        return Err("no `alerts` in it: is this Alertmanager's webhook?".to_string());
    }
    let group = Group::new(json);
    Ok((group.count > 0).then(|| group.notice()))
}

/// The labels or annotations that all alerts have in common. Values other than strings are empty.
type Common<'a> = BTreeMap<&'a str, &'a str>;

/// Reads them from a field of the group. Alertmanager always sends it; for other senders the alerts are compared.
fn common<'a>(json: Json<'a>, of_group: &str, of_alert: &str) -> Common<'a> {
    let (given, alerts) = (json.get(of_group), list(json, "alerts").map(|alert| alert.get(of_alert)));
    let candidates = if given.is_object() { Some(given) } else { alerts.clone().next() };
    // What isn't there reads as null, too: it would be compared with every alert of a long list.
    let is_common = |(name, value): &(&str, Json<'a>)| {
        !value.is_null() && (given.is_object() || alerts.clone().all(|alert| alert.get(name) == *value))
    };
    let common = candidates.into_iter().flat_map(Json::members).filter(is_common);
    common.map(|(name, value)| (name, value.as_str().unwrap_or_default())).collect()
}

/// Returns the alerts that are resolved, or those that are not.
fn alerts(json: Json<'_>, resolved: bool) -> impl Iterator<Item = Json<'_>> {
    let default = text(json, "status");
    list(json, "alerts").filter(move |alert| {
        let status = alert.get("status").as_str().filter(|status| !status.is_empty());
        (status.unwrap_or(default) == "resolved") == resolved
    })
}

struct Group<'a> {
    json: Json<'a>,
    labels: Common<'a>,
    annotations: Common<'a>,
    /// The alerts that the text lists. Those that fire come first.
    listed: Vec<Json<'a>>,
    count: usize,
    firing: usize,
    /// Alerts of the group that the sender has left out.
    left_out: usize,
}

impl<'a> Group<'a> {
    fn new(json: Json<'a>) -> Group<'a> {
        Group {
            json,
            labels: common(json, "commonLabels", "labels"),
            annotations: common(json, "commonAnnotations", "annotations"),
            listed: alerts(json, false).chain(alerts(json, true)).take(ALERTS_TOLD).collect(),
            count: list(json, "alerts").count(),
            firing: alerts(json, false).count(),
            left_out: usize::try_from(json.get("truncatedAlerts").as_u64().unwrap_or(0)).unwrap_or(usize::MAX),
        }
    }

    fn annotation(&self, name: &str) -> &'a str {
        self.annotations.get(name).copied().unwrap_or_default()
    }

    fn notice(&self) -> Notice<'static> {
        let is_firing = self.firing > 0;
        let severities =
            alerts(self.json, !is_firing).map(|alert| alert.get("labels").get("severity").as_str().unwrap_or_default());
        let severity = severities.max_by_key(|severity| priority(severity)).unwrap_or_default();
        let state = if is_firing { "firing" } else { "resolved" };
        let priority = if is_firing { priority(severity) } else { priority(severity).min(Notice::ORDINARY) };
        let tags =
            if severity.is_empty() { state.to_string() } else { format!("{state},{}", severity.replace(',', " ")) };
        // Without a key of the sender's there is nothing by which the next request could be known as the same group's. Grafana has
        // organisations, whose groups may be called alike.
        let group = text(self.json, "groupKey");
        let key = if group.is_empty() { String::new() } else { key(&["alerts", group, &word(self.json, "orgId")]) };
        Notice {
            title: self.title().into(),
            text: self.text().into(),
            link: self.link().to_string().into(),
            tags: tags.into(),
            key: key.into(),
            priority,
        }
    }

    /// `FIRING: DiskFull (3, 1 resolved)`, `RESOLVED: DiskFull (4), after 12m`.
    fn title(&self) -> String {
        let name = self.name();
        let resolved = self.count - self.firing;
        // What the alerts that are left out do, nobody says.
        let more = if self.left_out > 0 { "+" } else { "" };
        let count = match (self.firing, resolved) {
            (1, 0) | (0, 1) if more.is_empty() => String::new(),
            (firing, 0) => format!(" ({firing}{more})"),
            (0, resolved) => format!(" ({resolved}{more})"),
            (firing, resolved) => format!(" ({firing}{more}, {resolved} resolved)"),
        };
        if self.firing > 0 {
            return format!("FIRING: {name}{count}");
        }
        let after = self.duration().map(|seconds| format!(", after {}", duration(seconds))).unwrap_or_default();
        format!("RESOLVED: {name}{count}{after}")
    }

    /// What the alerts of the group are called.
    fn name(&self) -> String {
        let common = self.labels.get("alertname").copied().filter(|name| !name.trim().is_empty());
        let common = common.unwrap_or_else(|| first(self.json, &["groupLabels.alertname"]));
        if !common.is_empty() {
            return line(common, LABEL_BYTES_MAX);
        }
        // Alerts of several names, gathered by where they are.
        let place: Vec<&str> = labels(self.json.get("groupLabels")).map(|(_, value)| value).take(LABELS_TOLD).collect();
        match (place.join(" "), self.listed.first().copied().map(|alert| text(alert, "labels.alertname"))) {
            (place, _) if !place.is_empty() => line(&place, LABEL_BYTES_MAX),
            (_, Some(name)) if !name.is_empty() => line(name, LABEL_BYTES_MAX),
            _ => "alert".to_string(),
        }
    }

    /// How many seconds the longest of the alerts lasted.
    fn duration(&self) -> Option<u64> {
        list(self.json, "alerts")
            .filter_map(|alert| seconds_between(alert.get("startsAt").as_str()?, alert.get("endsAt").as_str()?))
            .filter(|seconds| *seconds > 0)
            .max()
    }

    /// What the alerts have in common, then what tells them apart.
    fn text(&self) -> String {
        let mut lines: Vec<String> = Vec::new();
        for saying in SAYINGS.map(|name| self.annotation(name)) {
            let saying = line(saying, SAYING_BYTES_MAX);
            if !saying.is_empty() && !lines.iter().any(|said| said.contains(&saying)) {
                lines.push(saying);
            }
        }
        let is_single = self.count == 1 && self.left_out == 0;
        let mut details = self.common_place(&format!("{} {}", self.name(), lines.join(" ")));
        details.extend(self.listed.first().copied().filter(|_| is_single).and_then(values));
        let details = details.join(", ");
        match lines.last_mut() {
            Some(last) if !details.is_empty() => *last = format!("{last} ({details})"),
            None => lines.push(details),
            _ => {}
        }
        lines.extend((!is_single).then(|| self.apart()));
        let runbook = ["runbook_url", "runbook"].map(|name| self.annotation(name));
        let runbook = link(runbook.into_iter().find(|runbook| !runbook.trim().is_empty()));
        lines.extend((self.firing > 0 && !runbook.is_empty()).then(|| format!("runbook: {runbook}")));
        lines.retain(|line| !line.is_empty());
        lines.join("\n")
    }

    /// Where all of the alerts are: by what they were gathered, and the machine. If nobody has written what is wrong, all that is known.
    fn common_place(&self, said: &str) -> Vec<String> {
        let common = self.labels.iter().map(|(name, value)| (*name, *value)).filter(is_shown);
        let mut annotations = list(self.json, "alerts").flat_map(|alert| alert.get("annotations").members());
        let is_untold =
            annotations.all(|(name, value)| !SAYINGS.contains(&name) || value.as_str().is_none_or(str::is_empty));
        let tells = |name: &str| name == "instance" || is_untold || !self.json.get("groupLabels").get(name).is_null();
        place(common.filter(|(name, _)| *name != "alertname" && tells(name)), said)
    }

    /// What tells the alerts apart: a line for each that has something to say of itself, else one line for all.
    fn apart(&self) -> String {
        let mut is_told = false;
        let mut alerts: Vec<String> = Vec::new();
        for (n, alert) in self.listed.iter().copied().enumerate() {
            let mut own = SAYINGS.iter().filter(|name| !self.annotations.contains_key(*name));
            let own = own.find_map(|name| Some(text(alert.get("annotations"), name)).filter(|own| !own.is_empty()));
            let own = line(own.unwrap_or_default(), SAYING_BYTES_MAX);
            let mut words =
                place(labels(alert.get("labels")).filter(|(name, _)| !self.labels.contains_key(name)), &own);
            words.extend(values(alert));
            is_told |= !own.is_empty();
            let colon = if own.is_empty() || words.is_empty() { "" } else { ": " };
            let state = if n >= self.firing && self.firing > 0 { "resolved: " } else { "" };
            alerts.push(format!("{state}{}{colon}{own}", words.join(", ")));
        }
        let more = (self.count - alerts.len()).saturating_add(self.left_out);
        alerts.retain(|alert| !alert.is_empty());
        alerts.extend((more > 0).then(|| format!("and {more} more")));
        alerts.join(if is_told { "\n" } else { "; " })
    }

    /// The panel that shows it, the query that found it, or the sender's own page.
    fn link(&self) -> &'a str {
        let pages = ["panelURL", "dashboardURL", "generatorURL"];
        let of_alert = self.listed.first().copied().map(|alert| pages.map(|page| text(alert, page)));
        link(of_alert.into_iter().flatten().chain([text(self.json, "externalURL")]))
    }
}

/// The labels that people are shown.
fn labels(labels: Json<'_>) -> impl Iterator<Item = (&str, &str)> {
    labels.members().map(|(name, value)| (name, value.as_str().unwrap_or_default())).filter(is_shown)
}

fn is_shown((name, value): &(&str, &str)) -> bool {
    !value.is_empty() && !name.starts_with("__") && !HIDDEN.contains(name)
}

/// Labels as people say them: `db1`, `mountpoint=/var`. What stands in `said` already is left out.
fn place<'a>(labels: impl Iterator<Item = (&'a str, &'a str)>, said: &str) -> Vec<String> {
    let is_name = |name: &str| matches!(name, "alertname" | "instance");
    // A value of one or two characters is found in any text.
    let mut labels: Vec<(&str, &str)> = labels.filter(|(_, value)| value.len() < 3 || !said.contains(value)).collect();
    labels.sort_by_key(|(name, _)| !is_name(name));
    let told = labels.into_iter().take(LABELS_TOLD);
    told.map(|(name, value)| {
        line(&if is_name(name) { value.to_string() } else { format!("{name}={value}") }, LABEL_BYTES_MAX)
    })
    .collect()
}

/// What Grafana has measured: `B=93.25`. An expression that only says yes or no tells nothing new.
fn values(alert: Json<'_>) -> Option<String> {
    let values = alert.get("values").members().filter_map(|(name, value)| Some((name, value.as_f64()?)));
    let told: Vec<String> = values
        .filter(|(_, value)| *value != 0.0 && *value != 1.0)
        .take(LABELS_TOLD)
        .map(|(name, value)| format!("{}={}", line(name, LABEL_BYTES_MAX), rounded(value)))
        .collect();
    (!told.is_empty()).then(|| told.join(", "))
}

/// A number with the four digits that count: 0.004123, 93.25, 14151.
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
    fn a_label_that_says_nothing_is_not_looked_for_in_every_alert() {
        let alerts = [json!({"labels": {"a": null, "b": "x", "c": "y"}}), json!({"labels": {"b": "x"}}), json!(0)];
        let parse =
            |alerts: &[_]| super::super::payload::parse(json!({"alerts": alerts}).to_string().as_bytes()).unwrap();
        assert_eq!(common(parse(&alerts[..2]).root(), "commonLabels", "labels"), [("b", "x")].into());
        assert!(common(parse(&alerts).root(), "commonLabels", "labels").is_empty());
    }
}
