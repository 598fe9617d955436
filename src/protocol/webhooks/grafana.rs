//! Grafana's webhook contact point. Since version 9, it sends a superset of Alertmanager's format. Legacy alerting sent
//! one rule per request.

use super::payload::{list, scalar, text};
use super::text::{SUMMARY_BYTES_MAX, hash, key, line, priority};
use super::{Post, alertmanager};
use crate::model::{AlertGroup, GroupMember, Notice, Report};
use crate::protocol::json::Json;

/// Maximum series shown for a legacy alert.
const SERIES_SHOWN: usize = 5;

/// Converts a notification into a notice.
///
/// # Errors
/// Fails if the payload is not a Grafana notification.
pub fn read(json: Json<'_>) -> Result<Option<Post>, String> {
    if !json.get("alerts").is_array() {
        let rule = text(json, "ruleName");
        if rule.is_empty() {
            return Err("missing `alerts` or `ruleName` field: expected a Grafana webhook payload".to_string());
        }
        return Ok(Some(legacy_notice(json, rule)));
    }
    let Some(Post { mut notice, report }) = alertmanager::read(json)? else { return Ok(None) };
    // Templates see only the listed alerts, so they would announce that a truncated group is resolved.
    if matches!(&report, Some(Report::Alerts(group)) if group.firing == 0 && (group.is_firing || group.truncated > 0)) {
        return Ok(Some(Post { notice, report }));
    }
    // Use the title and message only if they are customized. Grafana's default template repeats every label on its own
    // line.
    let (title, message) = (text(json, "title").trim(), text(json, "message").trim());
    if !title.is_empty() && !["[FIRING", "[RESOLVED"].iter().any(|usual| title.starts_with(usual)) {
        notice.title = title.to_string().into();
    }
    if !message.is_empty() && !["**Firing**", "**Resolved**"].iter().any(|usual| message.starts_with(usual)) {
        notice.text = message.to_string().into();
    }
    Ok(Some(Post { notice, report }))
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
    let series = list(json, "evalMatches").take(SERIES_SHOWN).filter(|series| !series.get("metric").is_null());
    let series: Vec<String> = series
        .map(|series| line(&format!("{}={}", scalar(series, "metric"), scalar(series, "value")), SUMMARY_BYTES_MAX))
        .collect();
    let parts = [text(json, "message").trim().to_string(), series.join(", ")];
    let parts: Vec<String> = parts.into_iter().filter(|parts| !parts.is_empty()).collect();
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
