//! Alertmanager webhooks, and Grafana's extension of their format. Each request describes a group of alerts. A group is
//! posted as one notice, which is updated in place as its alerts fire and resolve.
//!
//! A group can have any number of alerts, so they are folded one at a time into a summary of bounded size.

mod alert;
pub mod grafana;
mod members;
mod notice;
mod tally;

use self::alert::{Alert, Fields};
use self::members::Members;
use self::notice::Group;
use self::tally::Tally;
use super::Post;
use super::payload::text;
use super::text::{known_priority, priority, seconds_between};
use crate::limits::{ALERT_LABEL_BYTES_MAX, ALERTS_LISTED_MAX};
use crate::protocol::json::Json;
use crate::util::text::truncate::cut;

/// Converts an alert group into a notice. `payload` holds the fields other than the alerts. Returns `None` if the group
/// is empty.
///
/// # Errors
/// Fails if the payload is not an alert group.
pub fn read(payload: Json<'_>, fold: AlertFold) -> Result<Option<Post>, String> {
    if !payload.get("alerts").is_array() {
        return Err("missing `alerts` field: expected an Alertmanager webhook payload".to_string());
    }
    Ok(fold.finish(payload).map(Group::post))
}

/// The alerts of a payload so far.
#[derive(Default)]
pub struct AlertFold {
    summary: Summary,
    /// An alert without a `status` has the payload's, which may arrive after it. From the first such alert on,
    /// `summary` assumes that the payload is firing, and this one that it is resolved.
    if_resolved: Option<Summary>,
}

impl AlertFold {
    pub fn add(&mut self, alert: Json<'_>) {
        let status = text(alert, "status");
        if status.is_empty() && self.if_resolved.is_none() {
            self.if_resolved = Some(self.summary.clone());
        }
        self.summary.add(alert, !is_resolved(status));
        if let Some(summary) = &mut self.if_resolved {
            summary.add(alert, !is_resolved(status) && !status.is_empty());
        }
    }

    fn finish(self, payload: Json<'_>) -> Option<Group<'_>> {
        let summary = self.if_resolved.filter(|_| is_resolved(text(payload, "status"))).unwrap_or(self.summary);
        (summary.count() > 0).then(|| Group::new(payload, summary))
    }
}

fn is_resolved(status: &str) -> bool {
    status.eq_ignore_ascii_case("resolved")
}

#[derive(Clone, Default)]
struct Summary {
    firing: Subset,
    resolved: Subset,
    /// The labels and annotations that all alerts have in common.
    labels: Fields,
    annotations: Fields,
    /// The first `alertname` in alphabetical order.
    first_name: String,
    /// The duration of the longest resolved alert.
    seconds: u64,
    members: Members,
}

/// The alerts in one state.
#[derive(Clone, Default)]
struct Subset {
    count: usize,
    /// The first alerts, at most `ALERTS_LISTED_MAX`.
    listed: Vec<Alert>,
    /// The `severity` label with the highest priority.
    severity: String,
    tally: Tally,
}

impl Summary {
    fn count(&self) -> usize {
        self.firing.count + self.resolved.count
    }

    fn add(&mut self, alert: Json<'_>, is_firing: bool) {
        let is_first = self.count() == 0;
        if is_first {
            (self.labels, self.annotations) =
                (Fields::labels(alert.get("labels")), Fields::annotations(alert.get("annotations")));
        } else {
            self.labels.keep_common(alert.get("labels"));
            self.annotations.keep_common(alert.get("annotations"));
        }
        let name = cut(text(alert, "labels.alertname").into(), ALERT_LABEL_BYTES_MAX);
        if is_first || *name < *self.first_name {
            self.first_name = name.into_owned();
        }
        if !is_firing {
            let seconds = seconds_between(text(alert, "startsAt"), text(alert, "endsAt"));
            self.seconds = self.seconds.max(seconds.unwrap_or(0));
        }
        self.members.add(alert, is_firing);
        if is_firing { &mut self.firing } else { &mut self.resolved }.add(alert);
    }
}

impl Subset {
    fn add(&mut self, alert: Json<'_>) {
        let severity = text(alert, "labels.severity");
        // An unknown severity outranks a warning, because it rings in every room.
        let rank = |severity: &str| (priority(severity), known_priority(severity).is_none(), !severity.is_empty());
        if self.count == 0 || severity != self.severity && rank(severity) > rank(&self.severity) {
            self.severity = cut(severity.into(), ALERT_LABEL_BYTES_MAX).into_owned();
        }
        self.count += 1;
        if self.listed.len() < ALERTS_LISTED_MAX {
            self.listed.push(Alert::new(alert));
        }
        self.tally.add(alert.get("labels"));
    }
}
