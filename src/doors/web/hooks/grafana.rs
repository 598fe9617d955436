//! Grafana's webhook contact point. Since version 9 it sends what Alertmanager sends and more; the alerting before that sent one rule at a time.

use super::alertmanager;
use super::payload::{list, text, word};
use super::text::{SAYING_BYTES_MAX, key, line, priority};
use crate::doors::web::json::Json;
use crate::talk::Notice;

/// Series of an old alert that are told.
const SERIES_TOLD: usize = 5;

/// Reads a notification.
///
/// # Errors
/// That it isn't one.
pub fn read(json: Json<'_>) -> Result<Option<Notice<'static>>, String> {
    if !json.get("alerts").is_array() {
        let rule = text(json, "ruleName");
        if rule.is_empty() {
            return Err(
                "neither `alerts` nor `ruleName` in it: is this a webhook contact point of Grafana?".to_string()
            );
        }
        return Ok(Some(of_rule(json, rule)));
    }
    let Some(mut notice) = alertmanager::read(json)? else { return Ok(None) };
    // What Grafana writes by itself repeats each label on a line of its own. What somebody wrote for this contact point is wanted.
    let (title, message) = (text(json, "title").trim(), text(json, "message").trim());
    if !title.is_empty() && !["[FIRING", "[RESOLVED"].iter().any(|usual| title.starts_with(usual)) {
        notice.title = title.to_string().into();
    }
    if !message.is_empty() && !["**Firing**", "**Resolved**"].iter().any(|usual| message.starts_with(usual)) {
        notice.text = message.to_string().into();
    }
    Ok(Some(notice))
}

/// A notification of the alerting before version 9.
fn of_rule(json: Json<'_>, rule: &str) -> Notice<'static> {
    let (state, tag) = match text(json, "state") {
        "ok" => ("RESOLVED".to_string(), "resolved"),
        "alerting" | "" => ("FIRING".to_string(), "firing"),
        // `no_data`, `pending`, `paused`.
        other => (line(other, 20).replace('_', " ").to_uppercase(), ""),
    };
    let series = list(json, "evalMatches").take(SERIES_TOLD).filter(|series| !series.get("metric").is_null());
    let series: Vec<String> = series
        .map(|series| line(&format!("{}={}", word(series, "metric"), word(series, "value")), SAYING_BYTES_MAX))
        .collect();
    let said = [text(json, "message").trim().to_string(), series.join(", ")];
    let said: Vec<String> = said.into_iter().filter(|said| !said.is_empty()).collect();
    let severity = priority(text(json, "tags.severity"));
    Notice {
        title: format!("{state}: {rule}").into(),
        text: said.join("\n").into(),
        link: text(json, "ruleUrl").to_string().into(),
        tags: tag.into(),
        key: key(&["rule", &word(json, "orgId"), &word(json, "ruleId")]).into(),
        priority: if tag == "resolved" { severity.min(Notice::ORDINARY) } else { severity },
    }
}
