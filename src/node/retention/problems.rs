//! Reports messages that have outlived the retention age.

use super::erasure::ErasureSchedule;
use crate::config::Setting;
use crate::model::{Problem, Severity};
use crate::node::{AgePolicy, View};
use crate::types::FeatureLevel;

const DAY_MS: u64 = 86_400_000;

pub(in crate::node) fn overdue_history(view: &View, erasure: &ErasureSchedule) -> Option<Problem> {
    if AgePolicy::enforced(&view.config, &view.state).is_none() {
        return unconfirmed(view);
    }
    let policy = view.survey.settled_policy(view.now.tick)?;
    still_readable(view, policy).or_else(|| still_stored(view, policy, erasure))
}

/// Only the leader's value counts while the servers follow their files.
fn is_leader(view: &View) -> bool {
    view.cluster.leader() == Some(view.me)
}

fn expired_messages(view: &View) -> String {
    format!("messages older than log.retention ({})", Setting::Retention(view.config.log.retention))
}

fn unconfirmed(view: &View) -> Option<Problem> {
    let policy = AgePolicy::of(view.config.log.retention).filter(|_| is_leader(view))?;
    let expiry_ms = policy.expiry_of(view.survey.oldest_readable()?.age_ms);
    let extent = match view.survey.estimated_age(view.now, &view.state).checked_sub(expiry_ms)? / DAY_MS {
        0 => "less than a day".to_string(),
        days => format!("up to {} days", days + 1),
    };
    let (messages, value) = (expired_messages(view), Setting::Retention(view.config.log.retention));
    let cause = format!("{messages} are overdue by {extent}, because that retention was set before an upgrade");
    let first = if view.state.level() < FeatureLevel::TIMED_RETENTION { "upgrade all servers, and " } else { "" };
    let remedy =
        format!("to delete them, {first}confirm it with `syncnetctl config set log.retention {value} --force`");
    Some(Problem::new("retention_unconfirmed", Severity::Note, [], cause, remedy))
}

fn still_readable(view: &View, policy: AgePolicy) -> Option<Problem> {
    let oldest = view.survey.oldest_readable().filter(|_| is_leader(view))?;
    (policy.deadline_of(oldest.age_ms) < view.state.clock().age_ms).then(|| {
        let cause = format!("{} are still readable, because {} has not trimmed them", expired_messages(view), view.me);
        let remedy = format!("check the server log of {} for corruption and disk errors", view.me);
        Problem::new("retention_overdue", Severity::Warning, [view.me], cause, remedy)
    })
}

fn still_stored(view: &View, policy: AgePolicy, erasure: &ErasureSchedule) -> Option<Problem> {
    let (oldest, now_ms) = (view.survey.oldest_stored()?, view.state.clock().age_ms);
    if oldest.index > view.state.trimmed() || now_ms <= policy.deadline_of(oldest.age_ms) {
        return None;
    }
    let (messages, me) = (expired_messages(view), view.me);
    if erasure.is_running() {
        let cause = format!("{messages} cannot be read, and {me} is erasing them from its disk");
        return Some(Problem::new("retention_pending", Severity::Note, [me], cause, "wait a few minutes"));
    }
    let reason = erasure.failure().map(|reason| format!(" ({reason})")).unwrap_or_default();
    let cause = format!("{messages} are still on the disk of {me}{reason}");
    let remedy = format!("check {me} for low disk space, and its server log for corruption or a differing state");
    Some(Problem::new("retention_overdue", Severity::Warning, [me], cause, remedy))
}
