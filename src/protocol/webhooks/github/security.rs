//! GitHub's security alerts about code, dependencies and leaked secrets.

use super::repository::{is_default_branch, key_in, place};
use crate::limits::WEBHOOK_SUMMARY_BYTES_MAX;
use crate::model::{Notice, RESOLVED_TAG, Report};
use crate::protocol::json::Json;
use crate::protocol::webhooks::Post;
use crate::protocol::webhooks::builds::latest;
use crate::protocol::webhooks::payload::{first, scalar, text};
use crate::protocol::webhooks::text::{line, priority};

/// Reports a security alert as one notice, which is updated in place when GitHub closes or reopens it.
pub fn alert(json: Json<'_>, event: &str) -> Option<Post> {
    // Code scanning reports each branch and pull request separately. Only the default branch affects the whole team.
    let reference = text(json, "ref");
    let is_shared = reference.is_empty() || is_default_branch(json, reference.trim_start_matches("refs/heads/"));
    let outcome = match text(json, "action") {
        "created" | "reopened" | "reopened_by_user" | "auto_reopened" | "reintroduced" => "",
        "appeared_in_branch" if is_shared => "",
        "fixed" => " fixed",
        "dismissed" | "auto_dismissed" | "closed_by_user" => " dismissed",
        "resolved" | "revoked" => " resolved",
        _ => return None,
    };
    let alert = json.get("alert");
    let what =
        first(alert, &["security_advisory.summary", "rule.description", "secret_type_display_name", "secret_type"]);
    let severity = first(alert, &["security_advisory.severity", "rule.security_severity_level", "rule.severity"]);
    let details = [
        "dependency.package.name",
        "dependency.manifest_path",
        "most_recent_instance.location.path",
        "security_advisory.cve_id",
    ];
    let details: Vec<&str> = details.iter().map(|path| text(alert, path)).filter(|text| !text.is_empty()).collect();
    // Priority 4 opens an alert. Priority 5 is left to outages.
    let urgency = if severity.is_empty() { 4 } else { priority(severity) }.min(if is_shared { 4 } else { 3 });
    let (tags, priority) = match outcome {
        "" => (severity.replace(',', " "), urgency),
        _ => (RESOLVED_TAG.to_string(), urgency.min(2)),
    };
    let number = scalar(alert, "number");
    let key = key_in(json, &[event, &number, if is_shared { "" } else { reference }]);
    let notice = Notice {
        title: format!("{}: {}{outcome}: {what}", place(json), event.replace('_', " ")).into(),
        text: line(&details.join(", "), WEBHOOK_SUMMARY_BYTES_MAX).into(),
        link: first(json, &["alert.html_url", "repository.html_url"]).to_string().into(),
        tags: tags.into(),
        key: if number.is_empty() { String::new() } else { key }.into(),
        priority,
    };
    Some(Post { notice, report: latest(alert, &["updated_at"]).map(Report::Version) })
}
