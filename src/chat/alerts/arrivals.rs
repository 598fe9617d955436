//! Remembers when a group's notifications have arrived, in order to tell whether another one is the newest.
//!
//! A notification has no time of its own, only those of its alerts. If it leaves out a firing alert, that alert is silenced, or
//! the notification is delayed and the silence has ended since. The alert stays firing unless the times rule that out.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::{AlertGroup, GroupMember};

/// The times are Unix times in milliseconds, by the cluster's clock. The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Arrivals {
    /// When the last notification with a firing alert has arrived.
    last_ms: u64,
    /// For each firing member, in the order of their fingerprints.
    omissions: Vec<Omission>,
    /// The unreported members that a notification has named as firing again, but which looked like a delayed copy.
    pub(super) doubted: Vec<u64>,
}

/// When the last notification with a firing alert has arrived that did not name a member as firing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Omission {
    fingerprint: u64,
    time_ms: u64,
}

impl Arrivals {
    fn omitted_ms(&self, fingerprint: u64) -> u64 {
        let at = self.omissions.binary_search_by_key(&fingerprint, |it| it.fingerprint);
        at.map_or(self.last_ms, |at| self.omissions[at].time_ms)
    }

    /// Returns whether a notification was written after all that have arrived with a firing alert.
    pub(super) fn are_older_than(&self, report: &AlertGroup, now_ms: u64) -> bool {
        // The second bound also holds if the sender's clock is far behind.
        let written_after =
            |alert: &GroupMember| alert.time_ms.max(now_ms.saturating_sub(limits::REPORT_DELAY_MAX.as_ms()));
        report.members.iter().any(|alert| {
            // A notification that names an alert as firing precedes its resolution, whenever it has arrived.
            written_after(alert) > if alert.is_firing { self.last_ms } else { self.omitted_ms(alert.fingerprint) }
        })
    }

    /// Records a notification. `firing` has the sorted fingerprints of the members that fire after it.
    pub(super) fn record(&mut self, report: &AlertGroup, firing: impl Iterator<Item = u64>, now_ms: u64) {
        let has_firing = report.is_firing || report.truncated > 0;
        let omission = |fingerprint: u64| {
            let at = report.members.binary_search_by_key(&fingerprint, |alert| alert.fingerprint);
            let is_omitted = has_firing && !at.is_ok_and(|at| report.members[at].is_firing);
            Omission { fingerprint, time_ms: if is_omitted { now_ms } else { self.omitted_ms(fingerprint) } }
        };
        self.omissions = firing.map(omission).collect();
        if has_firing {
            self.last_ms = now_ms;
        }
    }

    /// Adds the arrivals of a group that turned out to be at the same site. Each has omitted the members of the other.
    pub(super) fn absorb(&mut self, other: &Arrivals) {
        let fingerprints = self.omissions.iter().chain(&other.omissions).map(|it| it.fingerprint);
        let omission = |fingerprint| Omission {
            fingerprint,
            time_ms: self.omitted_ms(fingerprint).max(other.omitted_ms(fingerprint)),
        };
        let fingerprints = BTreeSet::from_iter(fingerprints).into_iter().take(limits::GROUP_MEMBERS_MAX);
        self.omissions = fingerprints.map(omission).collect();
        self.last_ms = self.last_ms.max(other.last_ms);
    }

    pub(super) fn is_valid(&self) -> bool {
        self.omissions.len().max(self.doubted.len()) <= limits::GROUP_MEMBERS_MAX
            && self.omissions.is_sorted_by_key(|it| it.fingerprint)
    }
}
