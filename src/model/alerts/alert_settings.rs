//! A room's alert settings: its escalation steps, the users on call and its job monitors.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::monitor::{MonitorChange, MonitorInfo};
use super::rotation::{OverridePlan, RotationInfo, RotationPlan};
use super::schedule::{CronSchedule, NextRun};
use super::urgency::Threshold;
use crate::limits;
use crate::model::bot::split_names;
use crate::model::duration::format_period;
use crate::model::error_code::ErrorCode;
use crate::model::name::Name;
use crate::model::notifications::destination::no_destination_warning;
use crate::model::notifications::inbox::{Escalation, format_delay};
use crate::model::warnings::{NO_ONE_ON_CALL, ON_CALL_SHADOWED};
use crate::types::{FeatureLevel, RoomId};

/// Stands for the users on call in a mention or an escalation step, unless an account has this name.
pub(crate) const ON_CALL_NAME: &str = "oncall";

/// A change to a room's alert settings. The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AlertChange {
    /// Each step notifies its users once an alert has been untaken for its time in milliseconds. After the last one, all
    /// of them are notified again every `repeat_ms`. No steps turn escalation off.
    Escalation {
        steps: Vec<(u64, Vec<Name>)>,
        repeat_ms: Option<u64>,
    },
    /// Sets whom `@oncall` means. With a rotation, that lasts until its next handover.
    OnCall(Vec<Name>),
    Monitor(Name, MonitorChange),
    /// Creates a monitor with a cron schedule, or gives one that schedule. Admission sets `next`. Requires feature level 9.
    MonitorCron {
        name: Name,
        schedule: CronSchedule,
        grace_ms: Option<u64>,
        next: Option<NextRun>,
    },
    /// What admission substitutes for `MonitorChange::Resume` if the monitor has a cron schedule. Requires feature level 9.
    ResumeMonitor(Name, NextRun),
    /// Limits the pings of a monitor to these users and bots. No names allow all. Requires feature level 9.
    MonitorSenders(Name, Vec<Name>),
    /// Sets the lowest priority at which an alert is an emergency, from 3 to 5. Requires feature level 10.
    Threshold(u8),
    /// Sets for how many milliseconds a take keeps an alert quiet. `None` removes the limit. Requires feature level 10.
    TakeLimit(Option<u64>),
    /// Sets or removes the room's rotation. Requires feature level 10, as do the rest.
    Rotation(Option<Box<RotationPlan>>),
    Override(Box<OverridePlan>),
    /// Removes the override with this number.
    RemoveOverride(u32),
}

/// Which alerts of a room ring, and for how long a take lasts. The field names are those of the JSON APIs, and their order is
/// part of the native protocol and the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct PagingPolicy {
    pub threshold: Threshold,
    pub take_limit_ms: Option<u64>,
}

impl PagingPolicy {
    pub fn is_valid(self) -> bool {
        self.threshold.is_valid() && self.take_limit_ms.is_none_or(is_take_duration)
    }
}

/// Returns whether a snooze or a take may last for this many milliseconds.
pub(crate) fn is_take_duration(ms: u64) -> bool {
    let (min, max) = limits::TAKE_DURATION_RANGE;
    (min.as_ms()..=max.as_ms()).contains(&ms)
}

impl AlertChange {
    /// Returns the change that gives a monitor a cron schedule.
    #[must_use]
    pub fn cron(monitor: &str, schedule: CronSchedule, grace_ms: Option<u64>) -> AlertChange {
        AlertChange::MonitorCron { name: monitor.into(), schedule, grace_ms, next: None }
    }

    /// Returns the change for a typed list of a monitor's senders, or for `all`. Returns `None` if the list is empty.
    pub(crate) fn senders(monitor: &str, list: &str) -> Option<AlertChange> {
        let senders = match &split_names(list)[..] {
            [] => return None,
            [all] if all.eq_ignore_ascii_case("all") => Vec::new(),
            names => names.iter().map(|name| name.trim_prefix('@').into()).collect(),
        };
        Some(AlertChange::MonitorSenders(monitor.into(), senders))
    }

    /// Returns the feature level that the cluster needs for this change. A server of a lower level cannot decode it.
    pub(crate) fn level(&self) -> FeatureLevel {
        match self {
            AlertChange::Escalation { .. } | AlertChange::OnCall(_) | AlertChange::Monitor(..) => {
                FeatureLevel::ALERTING
            }
            AlertChange::MonitorCron { .. } | AlertChange::ResumeMonitor(..) => FeatureLevel::SCHEDULES,
            AlertChange::MonitorSenders(..) => FeatureLevel::OWNERSHIP,
            AlertChange::Threshold(_) | AlertChange::TakeLimit(_) => FeatureLevel::PAGING_POLICIES,
            AlertChange::Rotation(_) | AlertChange::Override(_) | AlertChange::RemoveOverride(_) => {
                FeatureLevel::ROTATIONS
            }
        }
    }

    /// Returns whether it applies to every alert of the room, so that only a moderator may make it.
    pub(crate) fn is_policy(&self) -> bool {
        matches!(
            self,
            AlertChange::Escalation { .. }
                | AlertChange::Threshold(_)
                | AlertChange::TakeLimit(_)
                | AlertChange::Rotation(_)
        )
    }

    /// Returns the users whom it gives shifts.
    pub(crate) fn scheduled_users(&self) -> &[Name] {
        match self {
            AlertChange::Rotation(Some(plan)) => &plan.users,
            AlertChange::Override(plan) => &plan.users,
            _ => &[],
        }
    }

    /// Returns whether the rotation must be shown after it, because only the server knows the result.
    pub(crate) fn changes_shifts(&self) -> bool {
        matches!(self, AlertChange::Rotation(_) | AlertChange::Override(_) | AlertChange::RemoveOverride(_))
    }

    pub(crate) fn next_run(&self) -> Option<NextRun> {
        match self {
            AlertChange::Escalation { .. }
            | AlertChange::OnCall(_)
            | AlertChange::Monitor(..)
            | AlertChange::MonitorSenders(..)
            | AlertChange::Threshold(_)
            | AlertChange::TakeLimit(_)
            | AlertChange::Rotation(_)
            | AlertChange::Override(_)
            | AlertChange::RemoveOverride(_) => None,
            AlertChange::MonitorCron { next, .. } => *next,
            AlertChange::ResumeMonitor(_, next) => Some(*next),
        }
    }

    /// Returns a consequence that the author of the change may not expect.
    pub(crate) fn warning(&self) -> Option<&'static str> {
        matches!(self, AlertChange::OnCall(users) if users.is_empty()).then_some(NO_ONE_ON_CALL)
    }

    /// Returns the message that the change posts. It is part of the replicated history, so it must not change.
    pub(crate) fn text(&self) -> String {
        let list = |users: &[Name]| users.iter().map(|user| &*user.shown).collect::<Vec<_>>().join(", ");
        match self {
            AlertChange::Escalation { steps, .. } if steps.is_empty() => "turned off the escalation of alerts".into(),
            AlertChange::Escalation { steps, repeat_ms } => {
                let steps = steps.iter().map(|(after_ms, users)| (*after_ms, list(users)));
                format!("set untaken alerts to escalate {}", describe_steps(steps, *repeat_ms))
            }
            AlertChange::OnCall(users) if users.is_empty() => "took everyone off call".into(),
            AlertChange::OnCall(users) => format!("put {} on call", list(users)),
            AlertChange::Monitor(Name { shown: name, .. }, change) => match change {
                MonitorChange::Schedule { every_ms, .. } => {
                    format!("set the monitor {name} to expect a ping every {}", format_period(*every_ms))
                }
                MonitorChange::Pause => format!("paused the monitor {name}"),
                MonitorChange::Resume => format!("resumed the monitor {name}"),
                MonitorChange::Remove => format!("removed the monitor {name}"),
            },
            AlertChange::MonitorCron { name, schedule, .. } => {
                format!("set the monitor {} to expect a ping on the schedule {schedule}", name.shown)
            }
            AlertChange::ResumeMonitor(name, _) => AlertChange::Monitor(name.clone(), MonitorChange::Resume).text(),
            AlertChange::MonitorSenders(name, users) if users.is_empty() => {
                format!("let all who can post here ping the monitor {}", name.shown)
            }
            AlertChange::MonitorSenders(name, users) => {
                format!("let only {} ping the monitor {}", list(users), name.shown)
            }
            AlertChange::Threshold(priority) => format!("set alerts to ring from priority {priority}"),
            AlertChange::TakeLimit(Some(ms)) => format!("set takes to end after {}", format_period(*ms)),
            AlertChange::TakeLimit(None) => "removed the time limit of takes".into(),
            AlertChange::Rotation(Some(plan)) => format!("set {} to rotate {}", list(&plan.users), plan.describe()),
            AlertChange::Rotation(None) => "ended the rotation".into(),
            AlertChange::Override(plan) => format!("put {} on call {}", list(&plan.users), plan.describe()),
            AlertChange::RemoveOverride(number) => format!("removed override {number} from the rotation"),
        }
    }

    /// Describes the rejection of the change, which the error code alone does not explain.
    pub(crate) fn rejection(&self, code: ErrorCode) -> String {
        let users: BTreeSet<&str> = match self {
            AlertChange::Escalation { .. } if code == ErrorCode::NotPermitted => {
                return "permission denied; only a logged-in moderator of the room can change its escalation".into();
            }
            AlertChange::Threshold(_) | AlertChange::TakeLimit(_) if code == ErrorCode::NotPermitted => {
                return "permission denied; only a moderator of the room can change how it pages".into();
            }
            AlertChange::Rotation(_) if code == ErrorCode::NotPermitted => {
                return "permission denied; only a moderator of the room can change its rotation".into();
            }
            AlertChange::Threshold(_) | AlertChange::TakeLimit(_) | AlertChange::RemoveOverride(_) => BTreeSet::new(),
            AlertChange::Rotation(_) | AlertChange::Override(_) => {
                self.scheduled_users().iter().map(|user| &*user.shown).collect()
            }
            AlertChange::Escalation { steps, .. } => {
                let users = steps.iter().flat_map(|(_, users)| users).map(|user| &*user.shown);
                users.filter(|user| !user.eq_ignore_ascii_case(ON_CALL_NAME)).collect()
            }
            AlertChange::OnCall(users) | AlertChange::MonitorSenders(_, users) => {
                users.iter().map(|user| &*user.shown).collect()
            }
            AlertChange::Monitor(..) | AlertChange::MonitorCron { .. } | AlertChange::ResumeMonitor(..) => {
                BTreeSet::new()
            }
        };
        code.message_for_users(&Vec::from_iter(users))
    }

    pub(crate) fn text_bytes(&self) -> usize {
        let bytes = |users: &[Name]| users.iter().map(|user| user.shown.len()).sum::<usize>();
        match self {
            AlertChange::Escalation { steps, .. } => steps.iter().map(|(_, users)| bytes(users)).sum(),
            AlertChange::OnCall(users) => bytes(users),
            AlertChange::MonitorSenders(name, users) => name.shown.len() + bytes(users),
            AlertChange::Monitor(name, _) | AlertChange::ResumeMonitor(name, _) => name.shown.len(),
            AlertChange::MonitorCron { name, schedule, .. } => name.shown.len() + schedule.text_bytes(),
            AlertChange::Rotation(Some(plan)) => bytes(&plan.users) + plan.schedule.len() + plan.zone.len(),
            AlertChange::Override(plan) => bytes(&plan.users) + plan.from.len() + plan.to.len(),
            AlertChange::Threshold(_)
            | AlertChange::TakeLimit(_)
            | AlertChange::Rotation(None)
            | AlertChange::RemoveOverride(_) => 0,
        }
    }
}

/// Describes escalation steps, as in `to ann after 5m, then to bob after 15m, and again every 15m`.
pub(crate) fn describe_steps(steps: impl Iterator<Item = (u64, String)>, repeat_ms: Option<u64>) -> String {
    // The users of a step may have been deleted.
    let steps =
        steps.map(|(after_ms, users)| (after_ms, if users.is_empty() { "everyone in the room".into() } else { users }));
    let steps: Vec<_> = steps.map(|(after_ms, users)| format!("to {users} after {}", format_delay(after_ms))).collect();
    let repeat = repeat_ms.map(|every_ms| format!(", and again every {}", format_delay(every_ms)));
    steps.join(", then ") + &repeat.unwrap_or_default()
}

/// The room and the case-folded name of a monitor.
pub(crate) type MonitorCursor = (RoomId, String);

/// The alert settings of a room, with one page of its monitors. Without a room, it has only the monitors of all rooms. The
/// field names are those of the JSON APIs, and the order of the fields is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AlertSettings {
    pub steps: Vec<Escalation>,
    pub repeat_ms: Option<u64>,
    pub on_call: Vec<String>,
    /// The users in `steps`, `on_call` and the rotation who have no working destination.
    pub no_destination: Vec<String>,
    /// In order of room id and name.
    pub monitors: Vec<MonitorInfo>,
    /// The monitor after which the next page starts, if there is one.
    pub more: Option<(RoomId, String)>,
    /// False if the settings may be out of date.
    pub fresh: bool,
    /// Whether an account has the name `oncall`. The native protocol sends this after the monitors' schedules.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub shadowed: bool,
    /// `None` without a room, and below feature level 10. The native protocol sends this after the monitors' senders.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub(crate) paging: Option<PagingPolicy>,
    /// The native protocol sends this after `paging`.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub(crate) rotation: Option<RotationInfo>,
}

impl AlertSettings {
    /// Returns why a page or a mention may not reach the users on call and those of the steps.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> + use<> {
        no_destination_warning(&self.no_destination)
            .into_iter()
            .chain(self.shadowed.then(|| ON_CALL_SHADOWED.to_string()))
    }
}
