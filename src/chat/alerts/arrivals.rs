//! Remembers when a group's notifications have arrived, in order to tell whether another one is the newest.
//!
//! A notification has no time of its own, only those of its alerts. If it leaves out a firing alert, that alert is silenced, or
//! the notification is delayed and the silence has ended since. The alert stays firing unless the times rule that out.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::{AlertGroup, GroupMember};

/// The times are Unix times in milliseconds, by the cluster's clock. The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Arrivals {
    /// When the last notification with a firing alert has arrived.
    last_ms: u64,
    /// For the fingerprint of each firing member, when the last of those has arrived that did not name it as firing.
    omitted_ms: BTreeMap<u64, u64>,
    /// The unreported members that a notification has named as firing again, but which looked like a delayed copy.
    pub(super) doubted: Vec<u64>,
}

impl Arrivals {
    /// Returns whether a notification was written after all that have arrived with a firing alert.
    pub(super) fn are_older_than(&self, report: &AlertGroup, now_ms: u64) -> bool {
        // The second bound also holds if the sender's clock is far behind.
        let written_after =
            |alert: &GroupMember| alert.time_ms.max(now_ms.saturating_sub(limits::REPORT_DELAY_MAX.as_ms()));
        report.members.iter().any(|alert| {
            // A notification that names an alert as firing precedes its resolution, whenever it has arrived.
            let omitted_ms = self.omitted_ms.get(&alert.fingerprint).filter(|_| !alert.is_firing);
            written_after(alert) > omitted_ms.copied().unwrap_or(self.last_ms)
        })
    }

    /// Records a notification. `firing` has the fingerprints of the members that fire after it.
    pub(super) fn record(&mut self, report: &AlertGroup, firing: impl Iterator<Item = u64>, now_ms: u64) {
        let has_firing = report.is_firing || report.truncated > 0;
        let omitted_ms = |fingerprint: u64| {
            let at = report.members.binary_search_by_key(&fingerprint, |alert| alert.fingerprint);
            let is_omitted = has_firing && !at.is_ok_and(|at| report.members[at].is_firing);
            let known_ms = self.omitted_ms.get(&fingerprint).copied().unwrap_or(self.last_ms);
            (fingerprint, if is_omitted { now_ms } else { known_ms })
        };
        self.omitted_ms = firing.map(omitted_ms).collect();
        if has_firing {
            self.last_ms = now_ms;
        }
    }

    /// Adds the arrivals of a group that turned out to be at the same site. Each has omitted the members of the other.
    pub(super) fn absorb(&mut self, other: &Arrivals) {
        self.last_ms = self.last_ms.max(other.last_ms);
        self.omitted_ms.clear();
    }

    pub(super) fn is_valid(&self) -> bool {
        self.omitted_ms.len().max(self.doubted.len()) <= limits::GROUP_MEMBERS_MAX
    }
}
