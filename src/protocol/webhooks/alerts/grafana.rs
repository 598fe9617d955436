//! Grafana's webhook contact point. Since version 9, it sends a superset of Alertmanager's format. Legacy alerting sent
//! one rule per request.

use std::collections::BTreeSet;

use super::AlertFold;
use super::alert::Fields;
use crate::limits::{ALERT_ANNOTATION_BYTES_MAX, ALERT_LABEL_BYTES_MAX, WEBHOOK_ITEMS_SHOWN};
use crate::model::{AlertGroup, GroupMember, Notice, Report};
use crate::protocol::json::Json;
use crate::protocol::webhooks::Post;
use crate::protocol::webhooks::payload::{list, scalar, text};
use crate::protocol::webhooks::text::{and_more, hash, key, line, link, priority};

/// Converts a notification into a notice.
///
/// # Errors
/// Fails if the payload is not a Grafana notification.
pub fn read(json: Json<'_>, fold: AlertFold) -> Result<Option<Post>, String> {
    if !json.get("alerts").is_array() {
        let rule = text(json, "ruleName");
        if rule.is_empty() {
            return Err("missing `alerts` or `ruleName` field: expected a Grafana webhook payload".to_string());
        }
        return Ok(Some(legacy_notice(json, rule)));
    }
    let Some(group) = fold.finish(json) else { return Ok(None) };
    // Use the title and message only if they are customized. Grafana's default template repeats every label on its own
    // line.
    let title = Some(text(json, "title").trim()).filter(|title| !is_default_title(title, json));
    let message = Some(text(json, "message").trim()).filter(|message| !is_default_message(message));
    let (title, parts) = if group.hides_firing() {
        // Templates see only the listed alerts, so they announce that the group is resolved.
        let custom: Vec<&str> = title.into_iter().chain(message).collect();
        let custom = (!custom.is_empty()).then(|| format!("About the resolved alerts: {}", custom.join("\n")));
        (group.title(), [group.text(true), custom.unwrap_or_default()])
    } else {
        // A custom message need not say where the alerts fire. If it is long, it goes last, where it can be truncated.
        let parts = match message {
            Some(message) if message.len() > ALERT_ANNOTATION_BYTES_MAX => [group.text(false), message.to_string()],
            Some(message) => [message.to_string(), group.text(false)],
            None => [group.text(true), String::new()],
        };
        (title.map_or_else(|| group.title(), str::to_string), parts)
    };
    Ok(Some(group.post_with(title, parts.join("\n"))))
}

/// Returns whether a title consists of the state and label values only, like `[FIRING:2, RESOLVED:1] Load (db1)`.
fn is_default_title(title: &str, json: Json<'_>) -> bool {
    fn words(text: &str) -> impl Iterator<Item = &str> {
        text.split(|c: char| c.is_whitespace() || c == '(' || c == ')').filter(|word| !word.is_empty())
    }
    let Some((state, rest)) = title.strip_prefix('[').and_then(|title| title.split_once(']')) else {
        return title.is_empty();
    };
    let state: String = state.chars().filter(|c| !c.is_ascii_digit()).collect();
    let labels = ["groupLabels", "commonLabels"].map(|name| Fields::labels(json.get(name)));
    let known: BTreeSet<&str> = labels.iter().flat_map(Fields::iter).flat_map(|(_, value)| words(value)).collect();
    matches!(state.as_str(), "FIRING:" | "FIRING:, RESOLVED:" | "RESOLVED")
        && words(rest).all(|word| known.contains(word))
}

/// Returns whether a message starts and ends like the default template. The lines in between can hold any annotation.
fn is_default_message(message: &str) -> bool {
    let Some(rest) = message.strip_prefix("**Firing**\n").or_else(|| message.strip_prefix("**Resolved**\n")) else {
        return message.is_empty();
    };
    let fields = ["Value: ", "Labels:", " - ", "Annotations:", "Source: ", "Silence: ", "Dashboard: ", "Panel: "];
    let is_field = |line: &str| fields.iter().any(|field| line.starts_with(field));
    // The splitter truncates the message of a large group.
    is_field(rest.trim_start()) && (rest.ends_with('…') || rest.lines().next_back().is_some_and(is_field))
}

/// Converts a legacy notification (before version 9).
fn legacy_notice(json: Json<'_>, rule: &str) -> Post {
    let (state, tag) = match text(json, "state") {
        "ok" => ("RESOLVED".to_string(), "resolved"),
        "alerting" | "" => ("FIRING".to_string(), "firing"),
        "no_data" => ("NO DATA".to_string(), "firing"),
        // `pending`, `paused`.
        other => (line(other, 20).replace('_', " ").to_uppercase(), ""),
    };
    let format = |series: Json<'_>| {
        let mut labels =
            vec![line(&format!("{}={}", scalar(series, "metric"), scalar(series, "value")), ALERT_LABEL_BYTES_MAX)];
        labels.extend(Fields::labels(series.get("tags")).format_labels(text(series, "metric")));
        labels.join(", ")
    };
    let series = list(json, "evalMatches").filter(|series| series.is_object());
    let mut parts = vec![text(json, "message").trim().to_string()];
    parts.push(Fields::labels(json.get("tags")).without(|name| name == "severity").format_labels("").join(", "));
    parts.extend(series.clone().take(WEBHOOK_ITEMS_SHOWN).map(format));
    parts.extend(and_more(series.count().saturating_sub(WEBHOOK_ITEMS_SHOWN)));
    parts.extend(Some(link([text(json, "imageUrl")])).filter(|url| !url.is_empty()).map(|url| format!("image: {url}")));
    parts.retain(|part| !part.is_empty());
    let severity = priority(text(json, "tags.severity"));
    let id = Some(scalar(json, "ruleId")).filter(|id| !id.is_empty()).unwrap_or_else(|| rule.to_string());
    // Other states have their own key, so that they do not replace a firing alert.
    let key = key(&[if tag.is_empty() { "rule state" } else { "rule" }, &scalar(json, "orgId"), &id]);
    // Rule IDs are only unique per Grafana server.
    let site = hash(text(json, "ruleUrl").split('/').take(3));
    let is_firing = tag == "firing";
    let group = AlertGroup {
        members: vec![GroupMember { fingerprint: hash([&key, &site.to_string()]), is_firing, time_ms: 0 }],
        firing: is_firing.into(),
        resolved: (!is_firing).into(),
        is_firing,
        site,
        ..AlertGroup::default()
    };
    let notice = Notice {
        title: format!("{state}: {rule}").into(),
        text: parts.join("\n").into(),
        link: text(json, "ruleUrl").to_string().into(),
        tags: tag.into(),
        key: key.into(),
        priority: if tag == "resolved" { severity.min(Notice::DEFAULT_PRIORITY) } else { severity },
    };
    Post { notice, report: (!tag.is_empty()).then_some(Report::Alerts(group)) }
}
