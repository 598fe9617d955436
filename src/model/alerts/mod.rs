//! Alerts, escalation, on-call and job monitors. It may use `messages` and `notifications`. Start at `alert`.

pub(super) mod alert;
pub(crate) mod alert_settings;
pub(super) mod handovers;
pub(crate) mod monitor;
pub(super) mod report;
pub(crate) mod rotation;
pub(crate) mod schedule;
pub(super) mod urgency;
