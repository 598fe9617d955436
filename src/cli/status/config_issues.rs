//! Merges what the servers report about their configuration files.

use std::collections::BTreeMap;

use super::rows::{ServerRow, online};
use crate::model::{ConfigIssue, ConfigIssueKind, Problem, StatusRow};
use crate::types::ServerId;

/// Lists the issues that make the cluster degraded.
pub(super) fn problems(rows: &[ServerRow]) -> Vec<Problem> {
    // Every server reports a difference, but some may not know the values of all others.
    let mut differences: BTreeMap<&str, &str> = BTreeMap::new();
    for (_, issue) in reported(rows, ConfigIssueKind::Difference) {
        let longest = differences.entry(&issue.key).or_default();
        if issue.text.len() > longest.len() {
            *longest = &issue.text;
        }
    }
    let differences = differences.into_values().map(|text| (Vec::new(), text.to_string()));
    differences.chain(by_text(rows, ConfigIssueKind::Problem)).map(|(ids, cause)| Problem::config(ids, cause)).collect()
}

/// Lists the harmless disagreements between the files and the log.
pub(super) fn notes(rows: &[ServerRow]) -> Vec<String> {
    by_text(rows, ConfigIssueKind::Note).into_iter().map(|(_, line)| line).collect()
}

fn reported(rows: &[ServerRow], kind: ConfigIssueKind) -> impl Iterator<Item = (&StatusRow, &ConfigIssue)> {
    let online = online(rows);
    let all = online.flat_map(|row| row.health.config.iter().map(move |issue| (row, issue)));
    all.filter(move |(_, issue)| issue.kind == kind)
}

/// Returns one line for each distinct issue, with the servers that have it.
fn by_text(rows: &[ServerRow], kind: ConfigIssueKind) -> Vec<(Vec<ServerId>, String)> {
    let mut servers: BTreeMap<&str, Vec<ServerId>> = BTreeMap::new();
    for (row, issue) in reported(rows, kind) {
        servers.entry(&issue.text).or_default().push(row.id);
    }
    servers.iter().map(|(text, ids)| (ids.clone(), format!("{}: {text}", ServerId::list(ids)))).collect()
}
